//! Personal data other than the e-mail address.

use std::fmt;
use std::str::FromStr;

use marquee_schema::Stored;
use serde::Deserialize;

use crate::sanitize::{normalize_to_ascii, strip_invisible};

/// The maximum length of a name, in characters.
pub const NAME_CHARS_MAX: usize = 200;
/// The maximum length of a postal code, in characters.
pub const ZIP_CHARS_MAX: usize = 20;

/// A person's name, as printed on tickets.
#[derive(Clone, PartialEq, Eq, Stored, Deserialize)]
#[serde(transparent)]
#[stored(since = 0)]
pub struct PersonName(String);

/// The error for an invalid name.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("must be one line of 1 to 200 characters")]
pub struct NotAName;

impl PersonName {
    /// Returns the name.
    #[must_use]
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

impl FromStr for PersonName {
    type Err = NotAName;

    fn from_str(text: &str) -> Result<Self, NotAName> {
        let text = strip_invisible(text);
        let text = text.trim();
        let fit = (1..=NAME_CHARS_MAX).contains(&text.chars().count()) && !text.chars().any(char::is_control);
        if fit { Ok(Self(text.to_owned())) } else { Err(NotAName) }
    }
}

/// A postal code, used to find nearby events.
#[derive(Clone, PartialEq, Eq, Stored, Deserialize)]
#[serde(transparent)]
#[stored(since = 0)]
pub struct ZipCode(String);

/// The error for an invalid postal code.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("must be a postal code of up to 20 letters, digits, blanks and hyphens")]
pub struct NotAZipCode;

impl ZipCode {
    /// Returns the postal code in uppercase.
    #[must_use]
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

impl FromStr for ZipCode {
    type Err = NotAZipCode;

    fn from_str(text: &str) -> Result<Self, NotAZipCode> {
        if text.trim().contains(char::is_control) {
            return Err(NotAZipCode);
        }
        let text = normalize_to_ascii(text);
        let is_fit = |letter: char| letter.is_ascii_alphanumeric() || letter == ' ' || letter == '-';
        let fit = (1..=ZIP_CHARS_MAX).contains(&text.len()) && text.chars().all(is_fit);
        if fit { Ok(Self(text.to_ascii_uppercase())) } else { Err(NotAZipCode) }
    }
}

macro_rules! private {
    ($($name:ident)*) => {
        $(impl fmt::Debug for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                // Keep personal data out of logs.
                f.write_str(concat!(stringify!($name), "(…)"))
            }
        })*
    };
}

private! { PersonName ZipCode }

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_are_single_lines_in_any_script() {
        for name in ["Ann", "O'Neill-Müller III.", "李小龍", "x"] {
            assert_eq!(name.parse::<PersonName>().unwrap().as_str(), name);
        }
        for text in [" Ann \n", "\u{feff}An\u{200b}n \u{202c}"] {
            assert_eq!(text.parse::<PersonName>().unwrap().as_str(), "Ann");
        }
        for text in ["", "  ", "\u{200b}\u{3164}", "a\nb", &"x".repeat(201)] {
            assert_eq!(text.parse::<PersonName>(), Err(NotAName), "{text:?}");
        }
    }

    #[test]
    fn zip_codes_are_normalized_and_validated() {
        for (text, code) in [("94612", "94612"), ("94612-1234", "94612-1234"), (" sw1a 1aa ", "SW1A 1AA")] {
            assert_eq!(text.parse::<ZipCode>().unwrap().as_str(), code);
        }
        for text in ["", " ", "946;12", "946\n12", "9461²", &"9".repeat(21)] {
            assert_eq!(text.parse::<ZipCode>(), Err(NotAZipCode), "{text:?}");
        }
    }
}
