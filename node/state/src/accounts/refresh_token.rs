//! Refresh tokens: long-lived, single-use secrets.
//!
//! A token is `r1.` followed by these bytes in base64url: account (16), session (16) and a secret (32). The
//! account id lets any node route the request to the session's home node. Only a hash of the token is stored.
//!
//! A session's next token is a keyed hash of the presented one. A client that retries after a lost response
//! therefore gets the same token, and the node needs to store only its key.

use std::fmt;
use std::str::FromStr;

use data_encoding::BASE64URL_NOPAD;
use marquee_ledger::AccountId;
use marquee_schema::Stored;
use serde::Deserialize;

use super::tokens::SessionId;
use crate::keys::SecretKey;

const VERSION_PREFIX: &str = "r1.";
const TOKEN_BYTES: usize = 16 + 16 + 32;

/// A refresh token.
#[derive(Clone, PartialEq, Eq)]
pub struct RefreshToken {
    /// The account that owns the session.
    pub account: AccountId,
    /// The session that this token refreshes.
    pub session: SessionId,
    secret: [u8; 32],
}

/// The hash of a refresh token, which is stored in place of the token.
#[derive(Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0)]
pub struct RefreshHash([u8; 32]);

/// The error for a malformed refresh token.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("the refresh token is not one of ours")]
pub struct NotARefreshToken;

impl RefreshToken {
    /// Creates the first token of a session.
    #[must_use]
    pub const fn new(account: AccountId, session: SessionId, secret: [u8; 32]) -> Self {
        Self { account, session, secret }
    }

    /// Derives the token that replaces this one.
    #[must_use]
    pub fn next(&self, key: &SecretKey) -> Self {
        let mut hasher = blake3::Hasher::new_keyed(key);
        hasher.update(b"next refresh token\0").update(&self.to_bytes());
        Self { secret: *hasher.finalize().as_bytes(), ..self.clone() }
    }

    /// Returns the hash to store.
    #[must_use]
    pub fn hash(&self) -> RefreshHash {
        RefreshHash(blake3::derive_key("marquee 2026 refresh token", &self.to_bytes()))
    }

    /// Encodes the token for the client.
    #[must_use]
    pub fn encode(&self) -> String {
        format!("{VERSION_PREFIX}{}", BASE64URL_NOPAD.encode(&self.to_bytes()))
    }

    fn to_bytes(&self) -> [u8; TOKEN_BYTES] {
        let mut bytes = [0; TOKEN_BYTES];
        bytes[..16].copy_from_slice(&self.account.0.to_be_bytes());
        bytes[16..32].copy_from_slice(&self.session.0.to_be_bytes());
        bytes[32..].copy_from_slice(&self.secret);
        bytes
    }
}

impl FromStr for RefreshToken {
    type Err = NotARefreshToken;

    fn from_str(text: &str) -> Result<Self, NotARefreshToken> {
        let text = text.strip_prefix(VERSION_PREFIX).ok_or(NotARefreshToken)?;
        let bytes = BASE64URL_NOPAD.decode(text.as_bytes()).map_err(|_garbage| NotARefreshToken)?;
        let (ids, secret) = bytes.split_at_checked(32).ok_or(NotARefreshToken)?;
        let secret = secret.try_into().map_err(|_other_length| NotARefreshToken)?;
        let mut account = [0; 16];
        let mut session = [0; 16];
        account.copy_from_slice(&ids[..16]);
        session.copy_from_slice(&ids[16..]);
        let account = u128::from_be_bytes(account);
        let session = u128::from_be_bytes(session);
        Ok(Self { account: AccountId(account), session: SessionId(session), secret })
    }
}

impl fmt::Debug for RefreshToken {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "RefreshToken({:?}, …)", self.session)
    }
}

impl fmt::Debug for RefreshHash {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("RefreshHash(…)")
    }
}

#[cfg(test)]
impl RefreshHash {
    pub(crate) const fn from_repeated_byte(byte: u8) -> Self {
        Self([byte; 32])
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn text_round_trips_and_garbage_is_refused() {
        let token = RefreshToken::new(AccountId(7), SessionId(9), [3; 32]);
        let text = token.encode();
        assert_eq!(text.parse::<RefreshToken>(), Ok(token));
        for garbage in ["", "r1.", "r1.AAAA", &text[3..], &text[..text.len() - 2], &format!("{text}AAAA")] {
            assert_eq!(garbage.parse::<RefreshToken>(), Err(NotARefreshToken), "{garbage}");
        }
    }

    #[test]
    fn repeated_exchange_yields_the_same_token() {
        let ours = SecretKey::new([1; 32]);
        let theirs = SecretKey::new([2; 32]);
        let first = RefreshToken::new(AccountId(7), SessionId(9), [3; 32]);
        let second = first.next(&ours);
        assert_eq!(second, first.next(&ours));
        assert_eq!((second.account, second.session), (first.account, first.session));
        let all = [&first, &second, &second.next(&ours), &first.next(&theirs)].map(|token| token.hash());
        for (nth, hash) in all.iter().enumerate() {
            assert!(all[..nth].iter().all(|other| other != hash));
        }
    }
}
