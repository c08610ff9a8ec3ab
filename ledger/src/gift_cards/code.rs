//! Card codes, and the hashes that commands and queries carry instead of them.

use std::fmt;

use marquee_schema::Stored;
use serde::Deserialize;

use crate::command::Secret;
use crate::ids::CardId;

/// Crockford's base 32.
const ALPHABET: &[u8; 32] = b"0123456789ABCDEFGHJKMNPQRSTVWXYZ";
/// The length of a generated code, which has 80 random bits.
const GENERATED_CHARS: usize = 16;
const MAX_CHARS: usize = 64;
/// Shorter codes can be guessed, so they need a PIN online.
const SAFE_CHARS: usize = 12;
/// The same for a code that has only digits.
const SAFE_DIGITS: usize = 16;

/// A code in its normalized spelling. It has no `Display`, and `Debug` hides it.
#[derive(Clone, PartialEq, Eq)]
pub struct CardCode(String);

/// The hash of a code, under which a venue finds the card.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 20)]
pub(crate) struct CardKey(pub(crate) Secret);

/// A code and its PIN, as they are stored and compared.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 20, fields = 4)]
pub struct CardCredential {
    pub(crate) key: CardKey,
    pin: Option<Secret>,
    is_short: bool,
    pub(super) suffix: String,
}

impl CardCode {
    /// Reads a code of up to 64 ASCII letters and digits. Ignores case, whitespace, punctuation and invisible characters,
    /// and reads O as 0, and I and L as 1. A colon is invalid, because it separates a code from its PIN.
    #[must_use]
    pub fn parse(text: &str) -> Option<Self> {
        let typed = text.chars().filter(|character| character.is_alphanumeric() || *character == ':');
        let normalize = |character: char| match character.to_ascii_uppercase() {
            'O' => '0',
            'I' | 'L' => '1',
            other => other,
        };
        let code: String = typed.take(MAX_CHARS + 1).map(normalize).collect();
        let is_valid =
            (1..=MAX_CHARS).contains(&code.len()) && code.bytes().all(|byte| byte.is_ascii_alphanumeric());
        is_valid.then_some(Self(code))
    }

    /// Derives a code that reveals neither the secret nor the code of another card.
    pub(crate) fn generate(secret: Secret, id: CardId) -> Self {
        let bytes = hash("marquee card code", &secret.0.to_be_bytes(), &id.0.to_be_bytes()).0.to_be_bytes();
        let character = |byte: &u8| char::from(ALPHABET[usize::from(byte % 32)]);
        Self(bytes[..GENERATED_CHARS].iter().map(character).collect())
    }

    /// Returns the code in groups of four, such as `7K2M-9XQ4-B1TD-5RWE`.
    #[must_use]
    pub fn reveal(&self) -> String {
        self.0.as_bytes().chunks(4).map(String::from_utf8_lossy).collect::<Vec<_>>().join("-")
    }

    /// Returns whether the code works online only with a PIN.
    #[must_use]
    pub fn is_short(&self) -> bool {
        self.0.len() < if self.0.bytes().all(|byte| byte.is_ascii_digit()) { SAFE_DIGITS } else { SAFE_CHARS }
    }

    /// Hashes the code and its PIN, which may be empty.
    #[must_use]
    pub fn credential(&self, pin: &str) -> CardCredential {
        let pin = Some(pin.trim()).filter(|pin| !pin.is_empty());
        let shown = (self.0.len() / 2).clamp(1, 4);
        CardCredential {
            key: CardKey(hash("marquee card key", self.0.as_bytes(), &[])),
            pin: pin.map(|pin| hash("marquee card PIN", self.0.as_bytes(), pin.as_bytes())),
            is_short: self.is_short(),
            suffix: self.0[self.0.len() - shown..].to_owned(),
        }
    }
}

impl CardCredential {
    /// Returns the hash of the code alone.
    pub(crate) const fn key(&self) -> CardKey {
        self.key
    }

    /// Returns whether `entered` has the PIN that this stored credential needs online.
    pub(super) fn accepts_online(&self, entered: &Self) -> bool {
        if self.pin.is_some() { self.pin == entered.pin } else { !self.is_short }
    }
}

impl fmt::Debug for CardCode {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("CardCode(..)")
    }
}

/// Derives the secret of a sold card from that of its order, which the card must not reveal.
pub(crate) fn secret_of_sale(order: Secret, id: CardId) -> Secret {
    hash("marquee sold card", &order.0.to_be_bytes(), &id.0.to_be_bytes())
}

fn hash(purpose: &str, first: &[u8], second: &[u8]) -> Secret {
    let mut bytes = [0; 16];
    blake3::Hasher::new_derive_key(purpose).update(first).update(second).finalize_xof().fill(&mut bytes);
    Secret(u128::from_be_bytes(bytes))
}

#[cfg(test)]
mod tests {
    use super::CardCode;

    #[test]
    fn only_letters_and_digits_distinguish_codes() {
        let read = |text: &str| CardCode::parse(text).map(|code| code.reveal());
        for text in [
            "XMAS-2026-0017",
            "xmas.2026/oo17.",
            "XMAS\u{2013}2026_0017\u{200b}",
            "\u{feff}«XMAS 2026\u{ad}0017»",
        ] {
            assert_eq!(read(text).as_deref(), Some("XMAS-2026-0017"), "{text}");
        }
        for text in ["", "-./", "1001:42", "MÄRZ-2026", &"7".repeat(65)] {
            assert_eq!(read(text), None, "{text}");
        }
    }

    #[test]
    fn a_printed_number_needs_a_pin_online_however_it_is_padded() {
        for (text, suffix) in [("7", "7"), ("245", "5"), ("2026/017.........", "017")] {
            let stored = CardCode::parse(text).unwrap().credential("");
            assert!(!stored.accepts_online(&stored), "{text}");
            assert_eq!(stored.suffix, suffix);
        }
    }
}
