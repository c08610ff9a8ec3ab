//! Quoting of user-supplied text in messages.

use std::borrow::Cow;
use std::fmt;

/// Text above this size is abbreviated in a message.
pub const MESSAGE_BYTES_MAX: usize = 2_000;

/// Displays text in double quotes, escaping only invisible characters. Very long text is abbreviated.
#[derive(Debug, Clone, Copy)]
pub struct QuotedText<'t>(pub &'t str);

/// Keeps at most `bytes_max` bytes of a text, by replacing its middle with an ellipsis.
#[must_use]
pub fn abbreviate(text: &str, bytes_max: usize) -> Cow<'_, str> {
    if text.len() <= bytes_max {
        return Cow::Borrowed(text);
    }
    let head = &text[..text.floor_char_boundary(bytes_max / 2)];
    let tail = &text[text.ceil_char_boundary(text.len() - bytes_max / 2)..];
    Cow::Owned([head, "…", tail].concat())
}

/// Returns whether a character is a control or zero-width character, or changes the text direction.
#[must_use]
pub fn is_invisible(letter: char) -> bool {
    letter.is_control()
        || matches!(letter, '\u{ad}' | '\u{200b}' | '\u{200e}' | '\u{200f}' | '\u{2028}'..='\u{202e}')
        || matches!(letter, '\u{2060}'..='\u{2069}' | '\u{feff}')
}

impl fmt::Display for QuotedText<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("\"")?;
        for letter in abbreviate(self.0, MESSAGE_BYTES_MAX).chars() {
            if is_invisible(letter) {
                write!(f, "{}", letter.escape_default())?;
            } else {
                write!(f, "{letter}")?;
            }
        }
        f.write_str("\"")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_invisible_characters_are_escaped() {
        let accents = "The\u{301}a\u{302}tre \"Ü\" ❤\u{fe0f} 👩\u{200d}👧";
        assert_eq!(QuotedText(accents).to_string(), format!("\"{accents}\""));
        assert_eq!(QuotedText("Ham\u{200b}let\n\u{202e}").to_string(), "\"Ham\\u{200b}let\\n\\u{202e}\"");
    }
}
