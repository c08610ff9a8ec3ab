//! International bank account numbers (ISO 13616).

use std::fmt;
use std::str::FromStr;

use marquee_schema::Stored;
use serde::Deserialize;

/// An IBAN. Parsing ignores spaces and letter case, and verifies the check digits. It is displayed in groups of four.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 15)]
pub struct Iban(String);

/// Error for text that is not an [`Iban`].
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("must be an IBAN with correct check digits, such as DE89 3704 0044 0532 0130 00")]
pub struct NotAnIban;

impl Iban {
    /// Returns the electronic format: upper case, without spaces.
    #[must_use]
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

impl FromStr for Iban {
    type Err = NotAnIban;

    fn from_str(text: &str) -> Result<Self, NotAnIban> {
        let compact = text.split_whitespace().collect::<String>().to_ascii_uppercase();
        if !has_shape(&compact) || matches!(&compact[2..4], "00" | "01" | "99") {
            return Err(NotAnIban);
        }
        let (head, account) = compact.split_at(4);
        let remainder = account.chars().chain(head.chars()).try_fold(0_u32, |remainder, character| {
            let value = character.to_digit(36)?;
            Some((remainder * if value < 10 { 10 } else { 100 } + value) % 97)
        });
        (remainder == Some(1)).then_some(Self(compact)).ok_or(NotAnIban)
    }
}

impl fmt::Display for Iban {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.char_indices().try_for_each(|(index, character)| {
            write!(f, "{}{character}", if index > 0 && index.is_multiple_of(4) { " " } else { "" })
        })
    }
}

/// Returns whether free text has a mistyped IBAN, written as one word or in groups of four.
#[must_use]
pub fn contains_mistyped_iban(text: &str) -> bool {
    let text = text.to_ascii_uppercase();
    let words: Vec<&str> = text
        .split(|character: char| !character.is_ascii_alphanumeric())
        .filter(|word| !word.is_empty())
        .collect();
    (0..words.len()).any(|start| {
        let mut compact = String::new();
        let mut is_mistyped = false;
        // An IBAN has at most nine groups. The word after it may look like one more.
        for word in words[start..].iter().take(9) {
            compact.push_str(word);
            if compact.parse::<Iban>().is_ok() {
                return false;
            }
            is_mistyped |= has_shape(&compact) && word.bytes().any(|byte| byte.is_ascii_digit());
            if word.len() != 4 {
                break;
            }
        }
        is_mistyped
    })
}

fn has_shape(compact: &str) -> bool {
    (15..=34).contains(&compact.len())
        && matches!(compact.as_bytes(), [b'A'..=b'Z', b'A'..=b'Z', b'0'..=b'9', b'0'..=b'9', ..])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_mistyped_iban_is_found_in_free_text() {
        for (text, expected) in [
            ("IBAN: DE89 3704 0044 0532 0130 00, BIC COBADEFF", false),
            ("BE68 5390 0754 7034 with VAT number DE123456789", false),
            ("IBAN: DE89 3704 0044 0523 0130 00, BIC COBADEFF", true),
            ("Überweisung an de89370400440523013000.", true),
        ] {
            assert_eq!(contains_mistyped_iban(text), expected, "{text}");
        }
    }

    #[test]
    fn an_iban_is_normalized_and_checked() {
        let iban: Iban = " gb82 west\u{a0}12345698765432".parse().unwrap();
        assert_eq!(iban.as_str(), "GB82WEST12345698765432");
        assert_eq!(iban.to_string(), "GB82 WEST 1234 5698 7654 32");
        for text in
            ["", "DE89", "GB82WEST12345698765423", "GB8äWEST12345698765432", "GB82-WEST12345698765432"]
        {
            assert_eq!(text.parse::<Iban>(), Err(NotAnIban), "{text}");
        }
    }
}
