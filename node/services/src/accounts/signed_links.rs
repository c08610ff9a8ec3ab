//! Stateless signed links in e-mails that authorize an action on an account.
//!
//! A link contains the account, a hash of the recipient's e-mail address and its purpose, signed with the
//! cluster's secret. The account's state makes it single-use: a new password has a new credential number, and
//! a verified address is no longer pending.

use data_encoding::BASE64URL_NOPAD;
use marquee_ledger::AccountId;
use marquee_state::accounts::EmailAddress;
use marquee_state::accounts::email_state::REVERT_WINDOW_MS;
use marquee_state::keys::SecretKey;
use subtle::ConstantTimeEq;

const HOUR_MS: u64 = 3_600_000;
const PAYLOAD_BYTES: usize = 16 + 8 + 8 + 8;
const MAC_BYTES: usize = 16;

/// The action that a link authorizes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum LinkAction {
    /// Reset the password that has this credential number.
    Password(u64),
    /// Verify the e-mail address, while signed in to the account.
    ProveAddress,
    /// Revert or stop an e-mail address change, and set a new password.
    KeepAddress,
    /// Finish a sign-in with a one-time code, after the password with this credential number was verified. The
    /// token is part of a form, and is never e-mailed.
    SignIn(u64),
}

impl LinkAction {
    /// Returns how long a link is valid after its e-mail was queued, in milliseconds.
    const fn lifetime_ms(self) -> u64 {
        match self {
            Self::Password(_) => HOUR_MS,
            Self::SignIn(_) => 5 * 60_000,
            Self::ProveAddress => 7 * 24 * HOUR_MS,
            // The new address may be verified on the last possible day, and the period for reverting starts
            // then.
            Self::KeepAddress => Self::ProveAddress.lifetime_ms() + REVERT_WINDOW_MS,
        }
    }

    /// Returns the key derivation context, which keeps a link for one action from being valid for another.
    const fn key_context(self) -> &'static str {
        match self {
            Self::Password(_) => "marquee 2026 link to choose a password",
            Self::SignIn(_) => "marquee 2026 second step of a sign-in",
            Self::ProveAddress => "marquee 2026 link to prove an address",
            Self::KeepAddress => "marquee 2026 link to keep an address",
        }
    }

    const fn credential_number(self) -> u64 {
        match self {
            Self::Password(number) | Self::SignIn(number) => number,
            Self::ProveAddress | Self::KeepAddress => 0,
        }
    }
}

/// A signed authorization for one action on an account.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct AccountLink {
    /// The account to act on.
    pub account: AccountId,
    /// The authorized action.
    pub right: LinkAction,
    /// A hash of the recipient's e-mail address.
    address: u64,
    /// The expiry time, in Unix milliseconds.
    pub until_ms: u64,
}

impl AccountLink {
    /// Creates a link for a message queued at `written_ms`.
    #[must_use]
    pub fn new(account: AccountId, right: LinkAction, to: &EmailAddress, written_ms: u64) -> Self {
        Self {
            account,
            right,
            address: hash_email(to),
            until_ms: written_ms.saturating_add(right.lifetime_ms()),
        }
    }

    /// Returns whether the link was sent to this e-mail address.
    #[must_use]
    pub(crate) fn was_sent_to(&self, address: &EmailAddress) -> bool {
        self.address == hash_email(address)
    }

    /// Returns the link's token, signed with the cluster's `secret`.
    #[must_use]
    pub fn token(&self, secret: &SecretKey) -> String {
        let mut bytes = [0; PAYLOAD_BYTES + MAC_BYTES];
        let body = self.payload();
        bytes[..PAYLOAD_BYTES].copy_from_slice(&body);
        bytes[PAYLOAD_BYTES..].copy_from_slice(&mac(secret, self.right, &body));
        BASE64URL_NOPAD.encode(&bytes)
    }

    /// Returns the account id in a token, without verifying the token.
    #[must_use]
    pub fn unverified_account_id(token: &str) -> Option<AccountId> {
        let (body, _mac) = decode_token(token)?;
        Some(AccountId(u128::from_be_bytes(*body.first_chunk()?)))
    }

    /// Parses a password reset token. Returns `None` if it is forged or expired.
    #[must_use]
    pub fn parse_reset_token(token: &str, secret: &SecretKey, now_ms: u64) -> Option<Self> {
        Self::parse_token(token, LinkAction::Password, secret, now_ms)
    }

    /// Parses the token for the second step of a sign-in. Returns `None` if it is forged or expired.
    #[must_use]
    pub(crate) fn parse_sign_in_token(token: &str, secret: &SecretKey, now_ms: u64) -> Option<Self> {
        Self::parse_token(token, LinkAction::SignIn, secret, now_ms)
    }

    /// Parses a token for verifying or keeping an e-mail address. Returns `None` if it is forged or expired.
    #[must_use]
    pub fn parse_email_token(
        token: &str,
        right: LinkAction,
        secret: &SecretKey,
        now_ms: u64,
    ) -> Option<Self> {
        Self::parse_token(token, |_number| right, secret, now_ms)
    }

    fn parse_token(
        token: &str,
        right: impl Fn(u64) -> LinkAction,
        secret: &SecretKey,
        now_ms: u64,
    ) -> Option<Self> {
        let (body, signed) = decode_token(token)?;
        let number =
            |from: usize| body[from..from + 8].iter().fold(0, |sum: u64, byte| sum << 8 | u64::from(*byte));
        let account = Self::unverified_account_id(token)?;
        let right = right(number(16));
        let link = Self { account, right, address: number(24), until_ms: number(32) };
        (bool::from(mac(secret, right, &body).ct_eq(&signed)) && now_ms < link.until_ms).then_some(link)
    }

    fn payload(&self) -> [u8; PAYLOAD_BYTES] {
        let mut body = [0; PAYLOAD_BYTES];
        body[..16].copy_from_slice(&self.account.0.to_be_bytes());
        body[16..24].copy_from_slice(&self.right.credential_number().to_be_bytes());
        body[24..32].copy_from_slice(&self.address.to_be_bytes());
        body[32..].copy_from_slice(&self.until_ms.to_be_bytes());
        body
    }
}

fn hash_email(address: &EmailAddress) -> u64 {
    let mut half = [0; 8];
    blake3::Hasher::new().update(address.folded().as_bytes()).finalize_xof().fill(&mut half);
    u64::from_be_bytes(half)
}

fn decode_token(token: &str) -> Option<([u8; PAYLOAD_BYTES], [u8; MAC_BYTES])> {
    let bytes = BASE64URL_NOPAD.decode(token.as_bytes()).ok()?;
    let (body, mac) = bytes.split_first_chunk::<PAYLOAD_BYTES>()?;
    Some((*body, mac.try_into().ok()?))
}

fn mac(secret: &SecretKey, right: LinkAction, body: &[u8; PAYLOAD_BYTES]) -> [u8; MAC_BYTES] {
    let key = blake3::derive_key(right.key_context(), &**secret);
    let mut mac = [0; MAC_BYTES];
    mac.copy_from_slice(&blake3::keyed_hash(&key, body).as_bytes()[..MAC_BYTES]);
    mac
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn link_expires_and_cannot_be_forged() {
        let ours = SecretKey::new([7; 32]);
        let others = SecretKey::new([8; 32]);
        let address = "ann@example.com".parse().unwrap();
        let link = AccountLink::new(AccountId(u128::MAX - 9), LinkAction::Password(3), &address, 1_000);
        let token = link.token(&ours);
        assert_eq!(AccountLink::parse_reset_token(&token, &ours, 1_000 + HOUR_MS - 1), Some(link));
        assert_eq!(AccountLink::unverified_account_id(&token), Some(link.account));
        assert!(link.was_sent_to(&"Ann@example.com".parse().unwrap()));
        assert!(!link.was_sent_to(&"ann@example.org".parse().unwrap()));
        assert_eq!(AccountLink::parse_reset_token(&token, &ours, 1_000 + HOUR_MS), None);
        assert_eq!(AccountLink::parse_reset_token(&token, &others, 1_000), None);
        let other = AccountLink { right: LinkAction::Password(4), ..link }.token(&others);
        for wrong in ["", "x", &token[1..], &other, &format!("{token}AAAA")] {
            assert_eq!(AccountLink::parse_reset_token(wrong, &ours, 1_000), None, "{wrong}");
        }
    }

    #[test]
    fn link_is_valid_only_for_its_purpose() {
        let secret = SecretKey::new([7; 32]);
        let address = "ann@example.com".parse().unwrap();
        let rights = [
            LinkAction::Password(0),
            LinkAction::SignIn(0),
            LinkAction::ProveAddress,
            LinkAction::KeepAddress,
        ];
        for right in rights {
            let token = AccountLink::new(AccountId(7), right, &address, 1).token(&secret);
            for read_as in rights {
                let read = AccountLink::parse_email_token(&token, read_as, &secret, 1);
                assert_eq!(read.is_some(), read_as == right, "{right:?} as {read_as:?}");
            }
        }
    }
}
