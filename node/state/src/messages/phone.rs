//! An account's mobile number, which takes effect once it is verified with a code sent by SMS.

use std::fmt;
use std::str::FromStr;

use marquee_schema::Stored;
use serde::Deserialize;

/// The lifetime of a verification code, in milliseconds.
pub const CODE_LIFETIME_MS: u64 = 10 * 60_000;
/// The exclusive upper bound of verification codes, which have six digits.
pub const CODE_UPPER_BOUND: u32 = 1_000_000;
/// The number of wrong attempts after which a code is invalid.
const CODE_ATTEMPTS_MAX: u8 = 5;
/// The minimum time between two verification codes to the same phone number, in milliseconds.
const CODE_RESEND_INTERVAL_MS: u64 = 60_000;

/// A phone number in E.164 format: `+` and 7 to 15 digits, starting with the country code.
#[derive(Clone, PartialEq, Eq, Stored, Deserialize)]
#[serde(transparent)]
#[stored(since = 6)]
pub struct PhoneNumber(String);

/// The error for an invalid phone number, or one without a country code.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("must be a mobile number with its country code, such as +1 202 555 0143")]
pub struct NotAPhoneNumber;

impl PhoneNumber {
    /// Returns the number without spaces, such as `+12025550143`.
    #[must_use]
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

impl FromStr for PhoneNumber {
    type Err = NotAPhoneNumber;

    fn from_str(text: &str) -> Result<Self, NotAPhoneNumber> {
        // A zero in parentheses is a trunk prefix, dialed only within the country.
        let mut text = crate::sanitize::normalize_to_ascii(text).replace("(0)", "");
        text.retain(|sign| !sign.is_whitespace() && !"-./()".contains(sign));
        let digits = text.strip_prefix('+').or_else(|| text.strip_prefix("00")).ok_or(NotAPhoneNumber)?;
        let is_number = (7..=15).contains(&digits.len())
            && !digits.starts_with('0')
            && digits.bytes().all(|digit| digit.is_ascii_digit());
        is_number.then(|| Self(format!("+{digits}"))).ok_or(NotAPhoneNumber)
    }
}

impl fmt::Debug for PhoneNumber {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        // Keep personal data out of logs.
        f.write_str("PhoneNumber(..)")
    }
}

/// An account's phone number and its verification state.
#[derive(Debug, Clone, Default, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 6, fields = 2)]
pub struct PhoneState {
    /// The most recently verified number.
    pub number: Option<PhoneNumber>,
    /// The most recently sent code. It is kept after verification, so that a retried request gets the same
    /// answer.
    challenge: Option<VerificationCode>,
}

/// A verification code and the number it was sent to.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 6, fields = 4)]
pub struct VerificationCode {
    /// The number being verified.
    pub number: PhoneNumber,
    /// The code, less than [`CODE_UPPER_BOUND`].
    pub code: u32,
    /// The time it was requested, in Unix milliseconds.
    pub at_ms: u64,
    guesses: u8,
}

impl VerificationCode {
    const fn is_valid(&self, now_ms: u64) -> bool {
        self.guesses < CODE_ATTEMPTS_MAX && now_ms < self.at_ms.saturating_add(CODE_LIFETIME_MS)
    }
}

impl PhoneState {
    /// Returns the code that is waiting to be entered, if it is still valid.
    #[must_use]
    pub fn pending_code(&self, now_ms: u64) -> Option<&VerificationCode> {
        self.challenge.as_ref().filter(|sent| sent.is_valid(now_ms) && self.unverified_number().is_some())
    }

    /// Returns the most recently entered number if it is unverified, even if its code has expired.
    #[must_use]
    pub fn unverified_number(&self) -> Option<&PhoneNumber> {
        self.challenge.as_ref().map(|sent| &sent.number).filter(|named| Some(*named) != self.number.as_ref())
    }

    /// Returns `false` if `number` is already verified or has just been sent a code.
    #[must_use]
    pub fn needs_code(&self, number: &PhoneNumber, now_ms: u64) -> bool {
        let just_sent = self
            .pending_code(now_ms)
            .filter(|sent| now_ms < sent.at_ms.saturating_add(CODE_RESEND_INTERVAL_MS));
        self.number.iter().chain(just_sent.map(|sent| &sent.number)).all(|known| known != number)
    }

    pub(super) fn start_verification(&mut self, number: PhoneNumber, code: u32, now_ms: u64) {
        self.challenge = Some(VerificationCode { number, code, at_ms: now_ms, guesses: 0 });
    }

    /// Checks a code and returns whether it is correct. Marks the number as verified, or counts the wrong
    /// attempt.
    pub(super) fn verify_code(&mut self, code: u32, now_ms: u64) -> bool {
        let Some(sent) = self.challenge.as_mut().filter(|sent| sent.is_valid(now_ms)) else { return false };
        if sent.code == code {
            self.number = Some(sent.number.clone());
        } else {
            sent.guesses += 1;
        }
        sent.code == code
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn common_number_formats_are_parsed() {
        for (typed, read) in [
            ("+1 (202) 555-0143", Some("+12025550143")),
            ("\u{202a}+1\u{a0}202\u{2011}555\u{2011}0143\u{202c}", Some("+12025550143")),
            ("0049 171 / 39 200 12", Some("+491713920012")),
            ("+44 (0)7700 900123", Some("+447700900123")),
            ("202 555 0143", None),
            ("0171 3920012", None),
            ("+0171 3920012", None),
            ("+1 202", None),
            ("+1234567890123456", None),
            ("+1 202 555 0143 ext. 2", None),
        ] {
            assert_eq!(typed.parse().ok().as_ref().map(PhoneNumber::as_str), read, "{typed}");
        }
    }

    #[test]
    fn code_is_valid_for_ten_minutes_and_five_attempts() {
        for (wrong, at_ms, is_proved) in
            [(0, 0, true), (4, CODE_LIFETIME_MS - 1, true), (5, 0, false), (0, CODE_LIFETIME_MS, false)]
        {
            let mut phone = PhoneState::default();
            phone.start_verification("+12025550143".parse().unwrap(), 7, 0);
            assert!((0..wrong).all(|_nth| !phone.verify_code(8, 0)));
            assert_eq!(
                [phone.verify_code(7, at_ms), phone.verify_code(7, at_ms)],
                [is_proved; 2],
                "{wrong} {at_ms}"
            );
            assert_eq!((phone.number.is_some(), phone.pending_code(at_ms)), (is_proved, None));
        }
    }
}
