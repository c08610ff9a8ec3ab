//! Access tokens: signed, short-lived, and verifiable by any node without a network request.
//!
//! A token is `v1.` followed by these bytes in base64url: key number (4), account (16), session (16), expiry
//! in Unix milliseconds (8), roles (1), and an Ed25519 signature over a fixed prefix and all of the above
//! (64). Verified tokens are cached by hash, so later requests skip the signature check. The expiry, the key's
//! validity and [`Revocations`] are checked every time.
//!
//! A *scoped* token has the same layout, but its signature has another prefix and also covers the id of a confined box
//! office. Only that node accepts it.

use std::sync::Arc;
use std::time::Duration;

use data_encoding::BASE64URL_NOPAD;
use ed25519_dalek::{Signature, Signer};
use marquee_ledger::AccountId;
use marquee_replication::NodeId;
use marquee_schema::Stored;
use moka::sync::Cache;
use serde::Deserialize;

use super::revocations::Revocations;
use super::roles::Roles;
use crate::directory::{KeyKind, SharedDirectoryView};
use crate::key_ring::KeyRing;
use crate::keys::{KeyError, KeyFolder, PublicKeys};

/// The domain separation prefix, which keeps other signatures from being accepted as tokens.
const SIGNATURE_DOMAIN: &[u8] = b"marquee access token v1\0";
const SCOPED_SIGNATURE_DOMAIN: &[u8] = b"marquee scoped access token v1\0";
const VERSION_PREFIX: &str = "v1.";
const CLAIMS_BYTES: usize = 4 + 16 + 16 + 8 + 1;
const SIGNATURE_BYTES: usize = 64;
/// The capacity of the cache of verified tokens; each takes about 100 bytes.
const VERIFIED_CACHE_CAPACITY: u64 = 200_000;

/// An unguessable session id: a 48-bit timestamp in milliseconds and 80 random bits.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Stored, Deserialize)]
#[stored(since = 0)]
pub struct SessionId(pub u128);

impl SessionId {
    /// Generates an id for a session that starts at `now_ms`.
    #[must_use]
    pub fn random(now_ms: u64) -> Self {
        let random = u128::from_be_bytes(crate::keys::random_bytes()) >> 48;
        Self((u128::from(now_ms & 0xffff_ffff_ffff) << 80) | random)
    }

    /// Returns the session's start time, in Unix milliseconds.
    #[must_use]
    pub const fn began_ms(self) -> u64 {
        (self.0 >> 80) as u64
    }
}

impl std::fmt::Display for SessionId {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "ses_{:032x}", self.0)
    }
}

/// The error for an invalid session id.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("not the id of a session: `ses_` and 32 hexadecimal digits")]
pub struct InvalidSessionId;

impl std::str::FromStr for SessionId {
    type Err = InvalidSessionId;

    fn from_str(text: &str) -> Result<Self, InvalidSessionId> {
        let digits = text.strip_prefix("ses_").filter(|digits| digits.len() == 32).ok_or(InvalidSessionId)?;
        if digits.starts_with('+') {
            return Err(InvalidSessionId);
        }
        u128::from_str_radix(digits, 16).map(Self).map_err(|_error| InvalidSessionId)
    }
}

impl std::fmt::Debug for SessionId {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        // The full id is enough to end the session, so log only its timestamp.
        write!(f, "SessionId({}..)", self.0 >> 80)
    }
}

/// The claims in an access token.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Claims {
    /// The authenticated account.
    pub account: AccountId,
    /// The session that the token belongs to.
    pub session: SessionId,
    /// The account's roles.
    pub roles: Roles,
    /// The expiry time, in Unix milliseconds.
    pub expires_ms: u64,
}

impl Claims {
    /// Returns the claims of an API key. A key has no session, so the complement of its id marks the token.
    #[must_use]
    pub fn for_api_key(id: AccountId, expires_ms: u64) -> Self {
        Self { account: id, session: SessionId(!id.0), roles: Roles::default(), expires_ms }
    }

    /// Returns the claims of a Website key, which never count as a membership.
    #[must_use]
    pub fn for_website_key(id: AccountId, expires_ms: u64) -> Self {
        Self { roles: Roles::BUYER_ONLY, ..Self::for_api_key(id, expires_ms) }
    }

    /// Returns whether `account` is the id of a Website key.
    #[must_use]
    pub fn is_website_key(&self) -> bool {
        self.is_api_key() && self.roles == Roles::BUYER_ONLY
    }

    /// Returns whether `account` is the id of an API key.
    #[must_use]
    pub const fn is_api_key(&self) -> bool {
        self.session.0 == !self.account.0
    }
}

/// The reason why a token was rejected.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum TokenError {
    /// The token was not issued by this cluster, or was tampered with.
    #[error("the access token is not one of ours")]
    Invalid,
    /// The token has expired. Use the refresh token to get a new one.
    #[error("the access token has expired")]
    Expired,
    /// The token's session has ended.
    #[error("the session has ended")]
    Ended,
}

/// Issues and checks access tokens.
pub struct AccessTokens {
    keys: KeyRing,
    lifetime: Duration,
    /// The key number and the claims of verified tokens.
    verified: Cache<[u8; 16], (u32, Claims)>,
    revocations: Arc<Revocations>,
    /// This node's id, if it accepts scoped tokens.
    audience: Option<NodeId>,
}

impl AccessTokens {
    /// Loads the signing keys from the key directory, generating the first one if needed.
    ///
    /// # Errors
    /// Fails if the keys cannot be read or created.
    pub fn open(
        folder: &KeyFolder,
        lifetime: Duration,
        revocations: Arc<Revocations>,
    ) -> Result<Self, KeyError> {
        Ok(Self::new(KeyRing::open(folder, KeyKind::Token)?, lifetime, revocations))
    }

    /// Creates a verifier for a node that has only the cluster's public keys. It signs with a random
    /// throwaway key, so no node accepts the tokens that it issues.
    #[must_use]
    pub fn verify_only(keys: &PublicKeys, lifetime: Duration, revocations: Arc<Revocations>) -> Self {
        Self::new(KeyRing::verify_only(KeyKind::Token).with_public_keys(keys), lifetime, revocations)
    }

    fn new(keys: KeyRing, lifetime: Duration, revocations: Arc<Revocations>) -> Self {
        Self { keys, lifetime, verified: Cache::new(VERIFIED_CACHE_CAPACITY), revocations, audience: None }
    }

    /// Also accepts the tokens that are [scoped](Self::scope_to) to `node`.
    #[must_use]
    pub const fn with_audience(mut self, node: NodeId) -> Self {
        self.audience = Some(node);
        self
    }

    /// Follows the key rotations in the cluster directory.
    #[must_use]
    pub fn with_directory(mut self, views: Arc<SharedDirectoryView>) -> Self {
        self.keys = self.keys.with_directory(views);
        self
    }

    /// Returns the token keys.
    #[must_use]
    pub const fn key_ring(&self) -> &KeyRing {
        &self.keys
    }

    /// Returns the lifetime of an access token.
    #[must_use]
    pub const fn lifetime(&self) -> Duration {
        self.lifetime
    }

    /// Issues a token and returns it with its claims.
    #[must_use]
    pub fn issue(
        &self,
        account: AccountId,
        session: SessionId,
        roles: Roles,
        now_ms: u64,
    ) -> (String, Claims) {
        let lifetime_ms = u64::try_from(self.lifetime.as_millis()).unwrap_or(u64::MAX);
        let claims = Claims { account, session, roles, expires_ms: now_ms.saturating_add(lifetime_ms) };
        (self.sign(&claims), claims)
    }

    /// Returns a signed token with these claims.
    #[must_use]
    pub fn sign(&self, claims: &Claims) -> String {
        self.sign_for(None, claims)
    }

    /// Returns a token with the same claims that only `node` accepts, or `None` if `token` is another kind of
    /// credential. An invalid, expired or revoked token stays so, and `node` rejects it with the usual error.
    #[must_use]
    pub fn scope_to(&self, node: NodeId, token: &str, now_ms: u64) -> Option<String> {
        token.starts_with(VERSION_PREFIX).then(|| match self.verify_cached(token) {
            // The new signature must not revive a token whose key has expired.
            Some((key, claims)) if self.keys.has_expired(key, now_ms) => {
                self.sign_for(Some(node), &Claims { expires_ms: 0, ..claims })
            }
            Some((_key, claims)) => self.sign_for(Some(node), &claims),
            // It may be a valid token with a typo, or with a key that this node does not know yet.
            None => VERSION_PREFIX.to_owned(),
        })
    }

    fn sign_for(&self, audience: Option<NodeId>, claims: &Claims) -> String {
        let signer = self.keys.signer(u64::MAX);
        let mut bytes = encode_claims(signer.0, claims).to_vec();
        let signature = signer.1.sign(&signing_input(audience, &bytes));
        bytes.extend_from_slice(&signature.to_bytes());
        format!("{VERSION_PREFIX}{}", BASE64URL_NOPAD.encode(&bytes))
    }

    /// Verifies a token and returns its claims, including roles that were granted after it was issued.
    ///
    /// # Errors
    /// A [`TokenError`] if the token is invalid, expired or revoked.
    pub fn check(&self, token: &str, now_ms: u64) -> Result<Claims, TokenError> {
        let (key, claims) = self.verify_cached(token).ok_or(TokenError::Invalid)?;
        // A token expires with its key, so that the client refreshes it instead of signing in again.
        if claims.expires_ms <= now_ms || self.keys.has_expired(key, now_ms) {
            return Err(TokenError::Expired);
        }
        let roles = self.revocations.current_roles(&claims).ok_or(TokenError::Ended)?;
        Ok(Claims { roles, ..claims })
    }

    /// Returns the account in a token without verifying it. Only for routing the request.
    #[must_use]
    pub fn unverified_account(&self, token: &str) -> Option<AccountId> {
        let bytes = BASE64URL_NOPAD.decode(token.strip_prefix(VERSION_PREFIX)?.as_bytes()).ok()?;
        let (_key, claims) = decode_claims(bytes.get(..CLAIMS_BYTES)?.try_into().ok()?);
        Some(claims.account)
    }

    fn verify_cached(&self, token: &str) -> Option<(u32, Claims)> {
        let hash = short_hash(token);
        self.verified.get(&hash).or_else(|| {
            self.verify_signature(token).inspect(|verified| self.verified.insert(hash, *verified))
        })
    }

    fn verify_signature(&self, token: &str) -> Option<(u32, Claims)> {
        let bytes = BASE64URL_NOPAD.decode(token.strip_prefix(VERSION_PREFIX)?.as_bytes()).ok()?;
        let (said, signature) = bytes.split_at_checked(CLAIMS_BYTES)?;
        let signature: [u8; SIGNATURE_BYTES] = signature.try_into().ok()?;
        let (key, claims) = decode_claims(said.try_into().ok()?);
        let public_key = self.keys.verifying_key(&self.keys.known_key(key)?)?;
        let signature = Signature::from_bytes(&signature);
        let is_for = |audience| public_key.verify_strict(&signing_input(audience, said), &signature).is_ok();
        (is_for(self.audience) || (self.audience.is_some() && is_for(None))).then_some((key, claims))
    }
}

fn signing_input(audience: Option<NodeId>, claims: &[u8]) -> Vec<u8> {
    match audience {
        None => [SIGNATURE_DOMAIN, claims].concat(),
        Some(node) => [SCOPED_SIGNATURE_DOMAIN, &node.0.to_be_bytes(), claims].concat(),
    }
}

fn short_hash(token: &str) -> [u8; 16] {
    let mut short = [0; 16];
    short.copy_from_slice(&blake3::hash(token.as_bytes()).as_bytes()[..16]);
    short
}

fn encode_claims(key: u32, claims: &Claims) -> [u8; CLAIMS_BYTES] {
    let mut bytes = [0; CLAIMS_BYTES];
    bytes[..4].copy_from_slice(&key.to_be_bytes());
    bytes[4..20].copy_from_slice(&claims.account.0.to_be_bytes());
    bytes[20..36].copy_from_slice(&claims.session.0.to_be_bytes());
    bytes[36..44].copy_from_slice(&claims.expires_ms.to_be_bytes());
    bytes[44] = claims.roles.bits();
    bytes
}

fn decode_claims(bytes: &[u8; CLAIMS_BYTES]) -> (u32, Claims) {
    fn take<const N: usize>(bytes: &[u8], at: usize) -> [u8; N] {
        let mut part = [0; N];
        part.copy_from_slice(&bytes[at..at + N]);
        part
    }
    let claims = Claims {
        account: AccountId(u128::from_be_bytes(take(bytes, 4))),
        session: SessionId(u128::from_be_bytes(take(bytes, 20))),
        expires_ms: u64::from_be_bytes(take(bytes, 36)),
        roles: Roles::from_token_bits(bytes[44]),
    };
    (u32::from_be_bytes(take(bytes, 0)), claims)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::accounts::Role;

    const ACCOUNT: AccountId = AccountId(42);
    const NOW_MS: u64 = 1_764_000_000_000;

    fn open_tokens(dir: &std::path::Path) -> AccessTokens {
        let folder = KeyFolder::open(dir).unwrap();
        AccessTokens::open(&folder, Duration::from_secs(900), Arc::default()).unwrap()
    }

    #[test]
    fn token_yields_its_claims_until_it_expires() {
        let dir = tempfile::tempdir().unwrap();
        let tokens = open_tokens(dir.path());
        let roles = Roles::default().with(Role::Support).with_second_factor();
        let (token, claims) = tokens.issue(ACCOUNT, SessionId(7), roles, NOW_MS);
        assert_eq!(
            claims,
            Claims { account: ACCOUNT, session: SessionId(7), roles, expires_ms: NOW_MS + 900_000 }
        );
        for _first_and_remembered in 0..2 {
            assert_eq!(tokens.check(&token, NOW_MS + 899_999), Ok(claims));
            assert_eq!(tokens.check(&token, NOW_MS + 900_000), Err(TokenError::Expired));
        }
    }

    #[test]
    fn any_flipped_bit_invalidates_the_token() {
        let dir = tempfile::tempdir().unwrap();
        let tokens = open_tokens(dir.path());
        let (token, _claims) = tokens.issue(ACCOUNT, SessionId(7), Roles::default(), NOW_MS);
        let bytes = BASE64URL_NOPAD.decode(&token.as_bytes()[3..]).unwrap();
        for bit in 0..bytes.len() * 8 {
            let mut forged = bytes.clone();
            forged[bit / 8] ^= 1 << (bit % 8);
            let forged = format!("v1.{}", BASE64URL_NOPAD.encode(&forged));
            assert_eq!(tokens.check(&forged, NOW_MS), Err(TokenError::Invalid), "bit {bit}");
        }
        for garbage in ["", "v1.", "v1.AAAA", "v2.AAAA", &token[3..], &token[..token.len() - 1]] {
            assert_eq!(tokens.check(garbage, NOW_MS), Err(TokenError::Invalid), "{garbage}");
        }
    }

    #[test]
    fn foreign_key_is_rejected_and_rotated_key_is_accepted() {
        let dir = tempfile::tempdir().unwrap();
        let other = tempfile::tempdir().unwrap();
        let (stranger, _claims) =
            open_tokens(other.path()).issue(ACCOUNT, SessionId(1), Roles::default(), NOW_MS);
        assert_eq!(open_tokens(dir.path()).check(&stranger, NOW_MS), Err(TokenError::Invalid));

        let (old, _claims) = open_tokens(dir.path()).issue(ACCOUNT, SessionId(1), Roles::default(), NOW_MS);
        std::fs::write(dir.path().join("keys/access-2.key"), "07".repeat(32)).unwrap();
        let renewed = open_tokens(dir.path());
        assert!(renewed.check(&old, NOW_MS).is_ok());
        let (fresh, _claims) = renewed.issue(ACCOUNT, SessionId(1), Roles::default(), NOW_MS);
        assert_ne!(fresh, old);
        assert!(renewed.check(&fresh, NOW_MS).is_ok());
    }

    #[test]
    fn a_token_of_an_ended_session_is_refused() {
        let dir = tempfile::tempdir().unwrap();
        let tokens = open_tokens(dir.path());
        let (token, claims) = tokens.issue(ACCOUNT, SessionId(7), Roles::default(), NOW_MS);
        assert!(tokens.check(&token, NOW_MS).is_ok());
        tokens.revocations.add(claims.session, claims.expires_ms, NOW_MS);
        assert_eq!(tokens.check(&token, NOW_MS), Err(TokenError::Ended));
    }
}
