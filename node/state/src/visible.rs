//! Text as people see it: without characters that show nothing.
//!
//! They come along when something is copied from a chat, a table or a page, and nobody notices. Then two names look the same
//! and are not, an address cannot be found again, and marks of direction turn around what stands beside a title.
//!
//! Texts are cleared where they come in. What is in the log stays as it was written: nothing here may be used to apply a command.

/// The text without what nobody sees. Lines end with `\n`, a tab is a blank. What is between letters for a reason stays: joiners of
/// Persian and Hindi, and what makes one emoji or ideograph out of several characters.
#[must_use]
pub fn visible(text: &str) -> String {
    if text.bytes().all(|byte| matches!(byte, b' '..=b'~' | b'\n')) {
        return text.to_owned();
    }
    let mut seen = String::with_capacity(text.len());
    let mut before = None;
    for letter in text.replace("\r\n", "\n").chars() {
        let letter = match letter {
            // Programs that set text break lines in many ways.
            '\r' | '\u{b}' | '\u{c}' | '\u{85}' | '\u{2028}' | '\u{2029}' => '\n',
            // The braille pattern without dots.
            '\t' | '\u{2800}' => ' ',
            other => other,
        };
        if !shows(letter, before) {
            continue;
        }
        if letter.is_whitespace() {
            part(&mut seen);
        }
        seen.push(letter);
        before = Some(letter);
    }
    part(&mut seen);
    seen
}

/// Clears a text in its place.
pub fn clear(text: &mut String) {
    *text = visible(text);
}

/// A number, day or code as a plain keyboard types it: ASCII for full-width forms, dashes and the digits of other scripts, single
/// blanks, and none at its ends. Not for names. Unlike NFKC, it does not make `4550` of `45⁵⁰`.
#[must_use]
pub fn plain(text: &str) -> String {
    let text: String = visible(text).chars().map(plain_letter).collect();
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}

fn plain_letter(letter: char) -> char {
    /// Arabic, Persian, Devanagari, Bengali, Thai, Myanmar.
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

const NON_JOINER: char = '\u{200c}';
const JOINER: char = '\u{200d}';

/// Takes a non-joiner away behind which nothing follows that could be joined.
fn part(seen: &mut String) {
    if seen.ends_with(NON_JOINER) {
        seen.pop();
    }
}

/// Whether a letter shows, or changes how the one before it does.
fn shows(letter: char, before: Option<char>) -> bool {
    let follows = |fits: fn(char) -> bool| before.is_some_and(fits);
    match letter {
        '\n' => true,
        NON_JOINER | JOINER => follows(can_join),
        // Variants of Mongolian letters, of emoji and digits, and of ideographs, as in Japanese names.
        '\u{180b}'..='\u{180f}' => {
            follows(|before| matches!(before, '\u{1800}'..='\u{180a}' | '\u{1820}'..='\u{18aa}'))
        }
        '\u{fe00}'..='\u{fe0f}' => follows(|before| {
            !matches!(before, '\u{fe00}'..='\u{fe0f}')
                && (can_join(before) || before.is_ascii_digit() || is_sign(before))
        }),
        '\u{e0100}'..='\u{e01ef}' => follows(
            |before| matches!(before, '\u{2e80}'..='\u{9fff}' | '\u{f900}'..='\u{faff}' | '\u{20000}'..='\u{3ffff}'),
        ),
        // The flags of England, Scotland and Wales are a black one with invisible letters.
        '\u{e0020}'..='\u{e007f}' => {
            follows(|before| matches!(before, '\u{1f3f4}' | '\u{e0020}'..='\u{e007e}'))
        }
        letter => !letter.is_control() && !is_format(letter),
    }
}

/// Letters of scripts that join, and emoji: not Latin, Greek or Cyrillic.
const fn can_join(letter: char) -> bool {
    matches!(letter, '\u{590}'..='\u{1dff}' | '\u{2190}'..) && !is_format(letter)
}

/// Signs that are an emoji in one of their variants.
const fn is_sign(letter: char) -> bool {
    matches!(letter, '#' | '*' | '©' | '®' | '‼' | '⁉' | '™' | 'ℹ')
}

/// Characters that show nothing by themselves (Unicode calls most of them default ignorable) or turn the direction of others.
const fn is_format(letter: char) -> bool {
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
    fn what_is_typed_in_full_width_or_other_digits_is_the_same() {
        use crate::accounts::{EmailAddress, ZipCode};
        use crate::messages::phone::PhoneNumber;

        assert_eq!(plain("\u{200e} ７：３０\u{202f}ＰＭ\u{3000} ۴۵⁵⁰ "), "7:30 PM 45⁵⁰");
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
    fn what_nobody_sees_is_left_out() {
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
            assert_eq!(visible(text), seen, "{text:?}");
        }
    }

    #[test]
    fn what_makes_letters_look_as_they_should_stays() {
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
            assert_eq!(visible(text), text, "{text:?}");
        }
    }
}
