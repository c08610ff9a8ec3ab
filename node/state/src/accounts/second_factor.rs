//! Two-factor authentication: time-based one-time passwords (TOTP, RFC 6238) and recovery codes.
//!
//! Codes are checked while a command is applied, against the time of its log entry. The account's log therefore
//! decides which of two requests gets to use a code, and counts the wrong guesses made at all nodes.

use std::fmt;

use data_encoding::BASE32_NOPAD;
use marquee_schema::Stored;
use ring::hmac;
use serde::Deserialize;

use super::tokens::SessionId;
use crate::sanitize::normalize_one_time_code;

/// The number of recovery codes in a set.
pub const RECOVERY_CODES: u8 = 10;
const STEP_MS: u64 = 30_000;
/// The number of consecutive wrong codes after which the account is locked for a while.
const FAILURES_BEFORE_LOCK: u32 = 5;
/// The length of the first lock. Each further wrong code doubles it.
const FIRST_LOCK_MS: u64 = 60_000;
const LOCK_DOUBLINGS_MAX: u32 = 10;

/// The key that an account shares with its authenticator app.
#[derive(Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 11)]
pub struct TotpSecret(pub [u8; 20]);

impl TotpSecret {
    /// Returns the key as an authenticator app accepts it.
    #[must_use]
    pub fn to_base32(&self) -> String {
        BASE32_NOPAD.encode(&self.0)
    }

    /// Returns the six digits that an authenticator app shows at this time.
    #[must_use]
    pub fn code_at(&self, now_ms: u64) -> String {
        format!("{:06}", self.code_for_step(now_ms / STEP_MS))
    }

    /// Computes the HOTP value of RFC 4226, section 5.3.
    fn code_for_step(&self, step: u64) -> u32 {
        let key = hmac::Key::new(hmac::HMAC_SHA1_FOR_LEGACY_USE_ONLY, &self.0);
        let tag = hmac::sign(&key, &step.to_be_bytes());
        let tag = tag.as_ref();
        let at = usize::from(tag[19] & 0x0f);
        u32::from_be_bytes([tag[at] & 0x7f, tag[at + 1], tag[at + 2], tag[at + 3]]) % 1_000_000
    }
}

impl fmt::Debug for TotpSecret {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("TotpSecret(..)")
    }
}

/// The hash of a recovery code. A code has 80 random bits, so a fast hash is enough.
#[derive(Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 11)]
pub struct RecoveryHash([u8; 32]);

impl fmt::Debug for RecoveryHash {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("RecoveryHash(..)")
    }
}

/// Derives a set of recovery codes from a random seed. Returns the codes to show and the hashes to store.
#[must_use]
pub fn recovery_codes(seed: &[u8; 32]) -> (Vec<String>, Vec<RecoveryHash>) {
    let derive = |nth: u8| {
        let text =
            BASE32_NOPAD.encode(&blake3::keyed_hash(seed, &[nth]).as_bytes()[..10]).to_ascii_lowercase();
        ([&text[..4], &text[4..8], &text[8..12], &text[12..]].join("-"), hash_recovery_code(&text))
    };
    (0..RECOVERY_CODES).map(derive).unzip()
}

fn hash_recovery_code(normalized: &str) -> RecoveryHash {
    RecoveryHash(blake3::derive_key("marquee 2026 recovery code", normalized.as_bytes()))
}

/// A code that a person entered.
#[derive(Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
pub enum OneTimeCode {
    /// Six digits from an authenticator app.
    #[stored(since = 11)]
    Totp(u32),
    /// Any other text, which may be a recovery code.
    #[stored(since = 11)]
    Recovery(RecoveryHash),
}

impl OneTimeCode {
    /// Parses a code, ignoring case, spaces and hyphens. Returns `None` if nothing else remains.
    #[must_use]
    pub fn parse(text: &str) -> Option<Self> {
        let text = normalize_one_time_code(text);
        if text.len() == 6 && text.bytes().all(|byte| byte.is_ascii_digit()) {
            return text.parse().ok().map(Self::Totp);
        }
        (!text.is_empty()).then(|| Self::Recovery(hash_recovery_code(&text)))
    }

    /// Returns a hash of `data` that also depends on this code.
    #[must_use]
    pub fn mix_into(&self, data: &[u8]) -> [u8; 32] {
        let mut hasher = blake3::Hasher::new_derive_key("marquee 2026 request with a one-time code");
        match self {
            Self::Totp(digits) => hasher.update(&digits.to_be_bytes()),
            Self::Recovery(hash) => hasher.update(&hash.0),
        };
        *hasher.update(data).finalize().as_bytes()
    }
}

impl fmt::Debug for OneTimeCode {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("OneTimeCode(..)")
    }
}

/// An account's second factor.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 11, fields = 5)]
pub struct SecondFactor {
    secret: TotpSecret,
    /// The time step of the last accepted code. Only later steps are accepted.
    last_step: u64,
    /// The hashes of the unused recovery codes.
    pub(super) recovery: Vec<RecoveryHash>,
    /// The number of wrong codes since the last correct one.
    failures: u32,
    /// Until this time, in Unix milliseconds, only recovery codes are accepted.
    locked_until_ms: u64,
}

/// The result of [`SecondFactor::consume`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum CodeCheck {
    Accepted,
    /// The code is wrong or was used before, and counts as a failure.
    Wrong,
    /// Nothing was changed.
    Locked {
        until_ms: u64,
    },
}

impl SecondFactor {
    pub(super) const fn new(secret: TotpSecret) -> Self {
        Self { secret, last_step: 0, recovery: Vec::new(), failures: 0, locked_until_ms: 0 }
    }

    /// Returns the number of unused recovery codes.
    #[must_use]
    pub fn recovery_codes_left(&self) -> usize {
        self.recovery.len()
    }

    /// Uses up a code. Recovery codes cannot be guessed, so they also work during a lock. Otherwise anyone who
    /// knows the password could keep the owner out.
    pub(super) fn consume(&mut self, code: OneTimeCode, now_ms: u64) -> CodeCheck {
        let is_locked = now_ms < self.locked_until_ms;
        let is_accepted = match code {
            OneTimeCode::Totp(digits) => !is_locked && self.consume_step(digits, now_ms / STEP_MS),
            OneTimeCode::Recovery(hash) => {
                let before = self.recovery.len();
                self.recovery.retain(|unused| *unused != hash);
                self.recovery.len() < before
            }
        };
        if is_accepted {
            self.failures = 0;
            self.locked_until_ms = 0;
            return CodeCheck::Accepted;
        }
        if is_locked {
            return CodeCheck::Locked { until_ms: self.locked_until_ms };
        }
        self.failures = self.failures.saturating_add(1);
        if let Some(doublings) = self.failures.checked_sub(FAILURES_BEFORE_LOCK) {
            self.locked_until_ms = now_ms.saturating_add(FIRST_LOCK_MS << doublings.min(LOCK_DOUBLINGS_MAX));
        }
        CodeCheck::Wrong
    }

    /// Accepts the code of the current time step or an adjacent one, because the phone's clock may differ.
    fn consume_step(&mut self, digits: u32, current: u64) -> bool {
        let first = current.saturating_sub(1).max(self.last_step + 1);
        let found = (first..=current + 1).rfind(|step| self.secret.code_for_step(*step) == digits);
        self.last_step = found.unwrap_or(self.last_step);
        found.is_some()
    }
}

/// The action of [`Command::SecondFactor`](super::Command::SecondFactor). Each `code` is used up.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum SecondFactorAction {
    /// Enables two-factor authentication, and ends the other sessions.
    #[stored(since = 11, fields = 5)]
    Enable {
        /// The version number of the password that the caller verified.
        credential: u64,
        /// The key that the authenticator app received.
        secret: TotpSecret,
        /// A code that shows that the app has the key.
        code: OneTimeCode,
        /// The hashes of the first recovery codes.
        recovery: Vec<RecoveryHash>,
        /// The enrolling session, which stays signed in.
        keep: SessionId,
    },
    /// Confirms a sensitive change.
    #[stored(since = 11)]
    Confirm(OneTimeCode),
    /// Replaces all recovery codes.
    #[stored(since = 11, fields = 2)]
    ReplaceRecoveryCodes {
        /// The owner's confirmation.
        code: OneTimeCode,
        /// The hashes of the new recovery codes.
        recovery: Vec<RecoveryHash>,
    },
    /// Disables two-factor authentication, and ends the other sessions.
    #[stored(since = 11, fields = 3)]
    Disable {
        /// The version number of the password that the caller verified.
        credential: u64,
        /// The owner's confirmation.
        code: OneTimeCode,
        /// The session that stays signed in.
        keep: SessionId,
    },
    /// Removes a lost second factor for an operator, and ends all sessions.
    #[stored(since = 11)]
    Reset,
}

/// An event of which an account's owner is notified by e-mail.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
pub enum SecondFactorNotice {
    /// Two-factor authentication was enabled.
    #[stored(since = 11)]
    Enabled,
    /// Two-factor authentication was disabled by the owner or reset by an operator.
    #[stored(since = 11)]
    Disabled,
    /// The recovery codes were replaced.
    #[stored(since = 11)]
    RecoveryCodesReplaced,
    /// A recovery code was used to sign in.
    #[stored(since = 11)]
    RecoveryCodeUsed,
}

#[cfg(test)]
mod tests {
    use super::*;

    const SECRET: TotpSecret = TotpSecret(*b"12345678901234567890");
    const NOW_MS: u64 = 1_111_111_111_000;

    fn code_at(now_ms: u64) -> OneTimeCode {
        OneTimeCode::parse(&SECRET.code_at(now_ms)).unwrap()
    }

    #[test]
    fn codes_match_the_vectors_of_rfc_6238() {
        // Appendix B lists eight digits, of which a six-digit code is the end.
        for (seconds, digits) in [
            (59, "94287082"),
            (1_111_111_109, "07081804"),
            (1_111_111_111, "14050471"),
            (1_234_567_890, "89005924"),
            (2_000_000_000, "69279037"),
            (20_000_000_000, "65353130"),
        ] {
            assert_eq!(SECRET.code_at(seconds * 1_000), &digits[2..]);
        }
    }

    #[test]
    fn adjacent_steps_are_accepted_once() {
        let mut factor = SecondFactor::new(SECRET);
        for (at_ms, expected) in [
            (NOW_MS - 2 * STEP_MS, CodeCheck::Wrong),
            (NOW_MS + 2 * STEP_MS, CodeCheck::Wrong),
            (NOW_MS - STEP_MS, CodeCheck::Accepted),
            (NOW_MS - STEP_MS, CodeCheck::Wrong),
            (NOW_MS + STEP_MS, CodeCheck::Accepted),
            (NOW_MS, CodeCheck::Wrong),
        ] {
            assert_eq!(factor.consume(code_at(at_ms), NOW_MS), expected, "{at_ms}");
        }
    }

    #[test]
    fn wrong_codes_lock_the_account_except_for_recovery_codes() {
        let (codes, recovery) = recovery_codes(&[7; 32]);
        let mut factor = SecondFactor { recovery, ..SecondFactor::new(SECRET) };
        for _guess in 0..FAILURES_BEFORE_LOCK {
            assert_eq!(factor.consume(OneTimeCode::Totp(0), NOW_MS), CodeCheck::Wrong);
        }
        let later_ms = NOW_MS + 60_000;
        assert_eq!(factor.consume(code_at(NOW_MS), NOW_MS), CodeCheck::Locked { until_ms: later_ms });
        assert_eq!(factor.consume(OneTimeCode::Totp(0), later_ms), CodeCheck::Wrong);
        let locked = CodeCheck::Locked { until_ms: later_ms + 120_000 };
        assert_eq!(factor.consume(code_at(later_ms), later_ms), locked);

        let typed = OneTimeCode::parse(&codes[3].to_uppercase().replace('-', " ")).unwrap();
        assert_eq!(factor.consume(typed, later_ms), CodeCheck::Accepted);
        assert_eq!((factor.consume(typed, later_ms), factor.recovery_codes_left()), (CodeCheck::Wrong, 9));
        assert_eq!(factor.consume(code_at(later_ms), later_ms), CodeCheck::Accepted);
    }
}
