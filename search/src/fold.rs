//! Text folding: normalizes case, accents and punctuation for comparison.

use unicode_normalization::UnicodeNormalization;
use unicode_normalization::char::canonical_combining_class;

/// Returns `text` in lowercase without accents, with words separated by single spaces.
///
/// Compatibility forms are decomposed (`ﬁ` becomes `fi`). Letters that Unicode does not decompose are
/// replaced by their ASCII spelling (`ø` by `o`, `ß` by `ss`). Apostrophes are removed (`O'Neill` is one
/// word). Any other non-alphanumeric character separates words.
#[must_use]
pub fn fold(text: &str) -> String {
    if text.is_ascii() {
        // ASCII is already normalized.
        fold_lowercase(text.chars().map(|c| c.to_ascii_lowercase()), text.len())
    } else {
        fold_lowercase(text.nfkd().flat_map(char::to_lowercase), text.len())
    }
}

/// Folds characters that are already decomposed and in lowercase.
fn fold_lowercase(characters: impl Iterator<Item = char>, capacity: usize) -> String {
    let mut folded = String::with_capacity(capacity);
    let mut between_words = true;
    for c in characters {
        let is_accent = !c.is_ascii() && canonical_combining_class(c) != 0;
        if is_accent || matches!(c, '\'' | '’' | 'ʼ' | '‘' | '`') {
            continue;
        }
        if c.is_alphanumeric() {
            between_words = false;
            match ascii_spelling(c) {
                Some(letters) => folded.push_str(letters),
                None => folded.push(c),
            }
        } else if !between_words {
            between_words = true;
            folded.push(' ');
        }
    }
    folded.truncate(folded.trim_end().len());
    folded
}

/// Returns the ASCII spelling of a letter that has no canonical decomposition.
fn ascii_spelling(c: char) -> Option<&'static str> {
    Some(match c {
        'ß' => "ss",
        'æ' => "ae",
        'œ' => "oe",
        'ø' => "o",
        'đ' | 'ð' => "d",
        'ħ' => "h",
        'ı' => "i",
        'ł' => "l",
        'þ' => "th",
        _ => return None,
    })
}

#[cfg(test)]
mod tests {
    use super::fold;

    #[test]
    fn folding_ignores_case_accents_and_punctuation() {
        let cases = [
            ("", ""),
            (" – ", ""),
            ("Montréal", "montreal"),
            ("MONTRE\u{301}AL", "montreal"),
            ("Straße", "strasse"),
            ("STRASSE", "strasse"),
            ("Łódź & Øresund", "lodz oresund"),
            ("İstanbul", "istanbul"),
            ("Ænima", "aenima"),
            ("O'Neill’s", "oneills"),
            ("AC/DC — Live!", "ac dc live"),
            ("  12 Angry\tMen ", "12 angry men"),
            ("ﬁrst Ⅻ", "first xii"),
            ("東京 ドーム", "東京 トーム"),
        ];
        for (text, folded) in cases {
            assert_eq!(fold(text), folded, "for {text:?}");
        }
    }

    #[test]
    fn folding_is_idempotent() {
        for text in ["Montréal – O'Neill", "ŒUVRE ﬃ ½", "ΣΊΣΥΦΟΣ ς", "กรุงเทพ", "Ǆ ẞ"]
        {
            let once = fold(text);
            assert_eq!(fold(&once), once, "for {text:?}");
        }
    }
}
