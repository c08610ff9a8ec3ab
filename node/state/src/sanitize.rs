//! Normalization of typed and pasted values: one function per kind of field, for forms, imports and the API.
//!
//! Invisible characters slip in unnoticed when text is pasted from a chat, spreadsheet or web page. They make
//! identical-looking names differ, break lookups by e-mail address, and, in the case of directional marks,
//! reverse the text next to a title.
//!
//! Text is cleaned on input. Text in the log stays as it was written, so this module must never be used while
//! applying a command.

use marquee_ledger::pricing::promo_codes::normalize_unicode_code;
use marquee_ledger::pricing::{NotAPercent, Percent};
use unicode_normalization::UnicodeNormalization;

/// Returns the text without invisible characters, with line breaks normalized to `\n` and tabs replaced by
/// spaces. Keeps those that affect rendering: joiners in Persian and Hindi, and characters that are part of
/// an emoji or ideograph sequence.
#[must_use]
pub fn strip_invisible(text: &str) -> String {
    if text.bytes().all(|byte| matches!(byte, b' '..=b'~' | b'\n')) {
        return text.to_owned();
    }
    let mut seen = String::with_capacity(text.len());
    let mut before = None;
    for letter in text.replace("\r\n", "\n").chars() {
        let letter = match letter {
            // Word processors use many different line break characters.
            '\r' | '\u{b}' | '\u{c}' | '\u{85}' | '\u{2028}' | '\u{2029}' => '\n',
            // U+2800 is the blank braille pattern.
            '\t' | '\u{2800}' => ' ',
            other => other,
        };
        if !affects_rendering(letter, before) {
            continue;
        }
        if letter.is_whitespace() {
            trim_non_joiner(&mut seen);
        }
        seen.push(letter);
        before = Some(letter);
    }
    trim_non_joiner(&mut seen);
    seen
}

/// Removes invisible characters in place.
pub fn strip_invisible_in_place(text: &mut String) {
    *text = strip_invisible(text);
}

/// Normalizes a number, date or code. Converts full-width forms, dashes and non-Latin digits to ASCII,
/// collapses whitespace and trims both ends. Not for names. Unlike NFKC, it does not turn `45⁵⁰` into `4550`.
#[must_use]
pub fn normalize_to_ascii(text: &str) -> String {
    let text: String = strip_invisible(text).chars().map(normalize_char).collect();
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}

/// Normalizes a name, key or other text: removes invisible characters, and whitespace at both ends. Inner line
/// breaks remain, so that a single-line field can reject them.
#[must_use]
pub fn normalize_text(text: &str) -> String {
    let text = strip_invisible(text);
    if text.trim().len() == text.len() { text } else { text.trim().to_owned() }
}

/// Joins the lines of a street address with commas.
pub(crate) fn normalize_street_address(text: &str) -> String {
    let text = strip_invisible(text);
    let lines = text.lines().map(|line| line.trim().trim_end_matches([',', ' ']));
    lines.filter(|line| !line.is_empty()).collect::<Vec<_>>().join(", ")
}

/// Extracts the e-mail address from `Name <address>` or a `mailto:` link. A list of recipients stays invalid.
pub(crate) fn normalize_email_address(text: &str) -> String {
    // Full-width input has no ASCII `@`.
    let text = if text.contains('@') { normalize_text(text) } else { normalize_to_ascii(text) };
    let named = text.strip_suffix('>').and_then(|rest| rest.split_once('<'));
    let address =
        named.filter(|(name, _address)| !name.contains(['@', '\n'])).map(|(_name, address)| address);
    let address = address.or_else(|| text.strip_prefix("mailto:")).map(str::to_owned);
    address.unwrap_or(text)
}

/// Normalizes a code from an authenticator app, a text message or a list of recovery codes.
#[must_use]
pub fn normalize_one_time_code(text: &str) -> String {
    normalize_to_ascii(text).replace([' ', '-'], "").to_ascii_lowercase()
}

/// Normalizes all or part of a promo code, without validating it. Accents are significant, and case is not.
#[must_use]
pub fn normalize_promo_code(text: &str) -> String {
    let text = normalize_text(text);
    if text.is_ascii() {
        return text.to_ascii_uppercase();
    }
    let has_kana = text.chars().any(|letter| matches!(letter, 'ぁ'..='ヺ'));
    let letters = text.chars().map(|letter| match letter {
        // In a Japanese word, this is a long vowel and not a dash.
        'ー' if has_kana => letter,
        space if space.is_whitespace() => ' ',
        other => normalize_char(other),
    });
    letters.collect::<String>().to_uppercase().as_str().nfc().collect()
}

/// Returns a promo code as the ledger stores it, or `None` if no code can have this text.
#[must_use]
pub fn parse_promo_code(text: &str) -> Option<String> {
    normalize_unicode_code(&normalize_promo_code(text))
}

/// Normalizes a number that has no thousands separators, and a point or comma before its decimals.
#[must_use]
pub fn normalize_decimal(text: &str) -> String {
    normalize_to_ascii(text).replace(',', ".")
}

/// Parses a percentage such as `19`, `7,7 %` or `１０％`.
///
/// # Errors
/// If it is not a number from 0 to 100 with at most four decimals.
pub fn parse_percent(text: &str) -> Result<Percent, NotAPercent> {
    let text = normalize_decimal(text);
    text.strip_suffix(['%', '\u{66a}']).unwrap_or(&text).trim_end().parse()
}

fn normalize_char(letter: char) -> char {
    /// The digit zero in Arabic, Persian, Devanagari, Bengali, Thai and Myanmar.
    const ZEROS: [u32; 6] = [0x660, 0x6f0, 0x966, 0x9e6, 0xe50, 0x1040];
    let code = u32::from(letter);
    match letter {
        ascii if ascii.is_ascii() => ascii,
        '！'..='～' => char::from_u32(code - u32::from('！') + u32::from('!')).unwrap_or(letter),
        '\u{2010}'..='\u{2015}' | '−' | 'ー' => '-',
        '￥' => '¥',
        '￦' => '₩',
        '。' | '\u{66b}' => '.',
        _ => ZEROS.iter().find_map(|zero| char::from_digit(code.checked_sub(*zero)?, 10)).unwrap_or(letter),
    }
}

const ZERO_WIDTH_NON_JOINER: char = '\u{200c}';
const ZERO_WIDTH_JOINER: char = '\u{200d}';

/// Removes a trailing non-joiner, which has no effect at the end of a word.
fn trim_non_joiner(seen: &mut String) {
    if seen.ends_with(ZERO_WIDTH_NON_JOINER) {
        seen.pop();
    }
}

/// Returns whether a character is visible or changes how the previous one is rendered.
fn affects_rendering(letter: char, before: Option<char>) -> bool {
    let follows = |fits: fn(char) -> bool| before.is_some_and(fits);
    match letter {
        '\n' => true,
        ZERO_WIDTH_NON_JOINER | ZERO_WIDTH_JOINER => follows(accepts_joiner),
        // Variation selectors for Mongolian letters, for emoji and digits, and for ideographs (used in
        // Japanese names).
        '\u{180b}'..='\u{180f}' => {
            follows(|before| matches!(before, '\u{1800}'..='\u{180a}' | '\u{1820}'..='\u{18aa}'))
        }
        '\u{fe00}'..='\u{fe0f}' => follows(|before| {
            !matches!(before, '\u{fe00}'..='\u{fe0f}')
                && (accepts_joiner(before) || before.is_ascii_digit() || has_emoji_variant(before))
        }),
        '\u{e0100}'..='\u{e01ef}' => follows(
            |before| matches!(before, '\u{2e80}'..='\u{9fff}' | '\u{f900}'..='\u{faff}' | '\u{20000}'..='\u{3ffff}'),
        ),
        // The flags of England, Scotland and Wales are a black flag followed by invisible tag characters.
        '\u{e0020}'..='\u{e007f}' => {
            follows(|before| matches!(before, '\u{1f3f4}' | '\u{e0020}'..='\u{e007e}'))
        }
        letter => !letter.is_control() && !is_format_char(letter),
    }
}

/// Returns whether a character is an emoji or belongs to a script that uses joiners, unlike Latin, Greek or
/// Cyrillic.
const fn accepts_joiner(letter: char) -> bool {
    matches!(letter, '\u{590}'..='\u{1dff}' | '\u{2190}'..) && !is_format_char(letter)
}

/// Returns whether a symbol has an emoji variant.
const fn has_emoji_variant(letter: char) -> bool {
    matches!(letter, '#' | '*' | '©' | '®' | '‼' | '⁉' | '™' | 'ℹ')
}

/// Returns whether a character is invisible on its own (mostly Unicode's default ignorable code points) or
/// changes the text direction.
const fn is_format_char(letter: char) -> bool {
    matches!(
        letter,
        '\u{ad}'
            | '\u{34f}'
            | '\u{61c}'
            | '\u{115f}'..='\u{1160}'
            | '\u{17b4}'..='\u{17b5}'
            | '\u{200b}'..='\u{200f}'
            | '\u{202a}'..='\u{202e}'
            | '\u{2060}'..='\u{206f}'
            | '\u{3164}'
            | '\u{feff}'
            | '\u{ffa0}'
            | '\u{fff0}'..='\u{fffb}'
            | '\u{1bca0}'..='\u{1bca3}'
            | '\u{1d173}'..='\u{1d17a}'
            | '\u{e0000}'..='\u{e0fff}'
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn full_width_and_non_latin_digits_are_normalized() {
        use crate::accounts::{EmailAddress, ZipCode};
        use crate::messages::phone::PhoneNumber;

        assert_eq!(normalize_to_ascii("\u{200e} ７：３０\u{202f}ＰＭ\u{3000} ۴۵⁵⁰ "), "7:30 PM 45⁵⁰");
        assert_eq!(
            "ａｎｎ＠ｅｘａｍｐｌｅ．ｊｐ".parse::<EmailAddress>().unwrap(),
            "ann@example.jp".parse().unwrap()
        );
        assert_eq!("１０７ー８４０３".parse::<ZipCode>().unwrap(), "107-8403".parse().unwrap());
        assert_eq!(
            "＋８１ ３－００００－００００".parse::<PhoneNumber>().unwrap(),
            "+81300000000".parse().unwrap()
        );
    }

    #[test]
    fn ordinary_input_is_accepted() {
        for (text, code) in [
            ("fru\u{308}hling", Some("FRÜHLING")),
            ("otoño２５\n", Some("OTOÑO25")),
            ("25%off\u{200b}", Some("25%OFF")),
            ("early\u{2011}bird", Some("EARLY-BIRD")),
            ("Spaß", Some("SPASS")),
            ("セール", Some("セール")),
            ("two\u{3000}words", None),
            ("a/b", None),
            ("\u{200b}", None),
        ] {
            assert_eq!(parse_promo_code(text).as_deref(), code, "{text:?}");
        }
        for text in ["7.7", " 7,7\u{a0}%", "７．７％"] {
            assert_eq!(parse_percent(text).ok(), Some(Percent(77_000)), "{text}");
        }
        for text in ["", "%", "7%%", "7 7", "1,000.5", "101"] {
            assert!(parse_percent(text).is_err(), "{text}");
        }
        for text in ["Lee, Ann <ann@example.org>\n", "<ann@example.org>", "mailto:ann@example.org"] {
            assert_eq!(normalize_email_address(text), "ann@example.org");
        }
        assert_eq!(normalize_one_time_code("１２３\u{3000}４５６\u{200b}"), "123456");
        assert_eq!(normalize_street_address("1 Main St,\r\n\r\n Evanston\n"), "1 Main St, Evanston");
        assert_eq!(normalize_text("\u{feff} Hamlet\r\n"), "Hamlet");
    }

    #[test]
    fn invisible_characters_are_removed() {
        for (text, seen) in [
            ("Lea\u{200b}", "Lea"),
            ("\u{202a}Omar\u{202c}", "Omar"),
            ("\u{feff}Twelfth\u{ad} Night\u{2060}", "Twelfth Night"),
            ("evil\u{202e}gpj.exe", "evilgpj.exe"),
            ("a\u{200d}b\u{200c}c\u{fe0f}", "abc"),
            ("a\u{7}\u{0}b", "ab"),
            ("A\tB", "A B"),
            ("one\r\ntwo\u{b}three\u{2028}four", "one\ntwo\nthree\nfour"),
            ("\u{200b}\u{200d}\u{3164}\u{200e}", ""),
            ("\u{2800}", " "),
            ("می\u{200c} \u{200c}", "می "),
        ] {
            assert_eq!(strip_invisible(text), seen, "{text:?}");
        }
    }

    #[test]
    fn characters_that_affect_rendering_are_kept() {
        for text in [
            "Twelfth Night",
            "Zoë – “Ünter”\u{a0}…",
            "می\u{200c}خواهم",
            "ه\u{200d}.ق",
            "क्\u{200d}ष, क्\u{200c}ष",
            "ශ්\u{200d}රී",
            "👩\u{200d}🔬 ❤\u{fe0f}\u{200d}🔥 1\u{fe0f}\u{20e3} ™\u{fe0f}",
            "🏴\u{e0067}\u{e0062}\u{e0065}\u{e006e}\u{e0067}\u{e007f}",
            "葛\u{e0100}城",
            "שלום",
            "李小龍",
            "two\nlines",
        ] {
            assert_eq!(strip_invisible(text), text, "{text:?}");
        }
    }
}
