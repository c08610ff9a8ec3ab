//! Text folding: normalizes case, accents and punctuation for comparison.

use unicode_normalization::UnicodeNormalization;
use unicode_normalization::char::canonical_combining_class;

/// The ASCII spellings of characters that Unicode does not decompose. An empty spelling removes the character.
///
/// The scanner page folds by the same table while it is offline, so the file is both Rust and JSON.
pub const SPELLINGS: &[[&str; 2]] = &include!("spellings.json");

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
        let spelling = ascii_spelling(c);
        if is_accent || spelling.is_some_and(str::is_empty) {
            continue;
        }
        if c.is_alphanumeric() {
            between_words = false;
            match spelling {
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

fn ascii_spelling(c: char) -> Option<&'static str> {
    // Most characters need no lookup.
    if c.is_ascii_alphanumeric() || c == ' ' {
        return None;
    }
    SPELLINGS
        .iter()
        .find(|[character, _spelling]| character.starts_with(c))
        .map(|[_character, spelling]| *spelling)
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
