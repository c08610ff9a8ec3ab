//! Removal of invisible characters from text.
//!
//! Invisible characters slip in unnoticed when text is pasted from a chat, spreadsheet or web page. They make
//! identical-looking names differ, break lookups by e-mail address, and, in the case of directional marks,
//! reverse the text next to a title.
//!
//! Text is cleaned on input. Text in the log stays as it was written, so this module must never be used while
//! applying a command.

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
