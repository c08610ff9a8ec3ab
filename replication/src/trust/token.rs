//! Join tokens, which admit new nodes to a cluster.

use std::fmt;
use std::str::FromStr;

use data_encoding::BASE32_NOPAD;
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};
use zeroize::{Zeroize, Zeroizing};

use super::Fingerprint;
use crate::identity::NodeId;

/// The prefix of every token: Marquee token, version 1.
const PREFIX: &str = "mqt1";
const FINGERPRINT_BYTES: usize = 32;
const SECRET_BYTES: usize = 16;
const CHECKSUM_BYTES: usize = 4;
const TOKEN_BYTES: usize = FINGERPRINT_BYTES + SECRET_BYTES + CHECKSUM_BYTES;

/// A credential for joining a cluster: the fingerprint of the authority to trust, and a single-use secret.
///
/// Its text form is `mqt1` followed by 84 letters and digits: the base32 encoding of the fingerprint, the
/// secret and a checksum. [`fmt::Display`] writes the full text, including the secret; [`fmt::Debug`] omits
/// the secret.
#[derive(Clone, PartialEq, Eq)]
pub struct JoinToken {
    authority: Fingerprint,
    secret: JoinSecret,
}

impl JoinToken {
    /// Generates a token for this authority's cluster, with a random secret from the operating system.
    ///
    /// # Errors
    /// Fails if the operating system provides no randomness.
    pub fn generate(authority: Fingerprint) -> Result<Self, TokenError> {
        let mut secret = JoinSecret([0; SECRET_BYTES]);
        getrandom::fill(&mut secret.0).map_err(TokenError::Randomness)?;
        Ok(Self { authority, secret })
    }

    /// Returns the fingerprint of the authority that the joining node must trust.
    #[must_use]
    pub const fn fingerprint(&self) -> Fingerprint {
        self.authority
    }

    /// Returns the secret, which the joining node must reveal only to the cluster.
    #[must_use]
    pub const fn secret(&self) -> &JoinSecret {
        &self.secret
    }

    /// Returns the hash of the secret, which the cluster stores.
    #[must_use]
    pub fn secret_hash(&self) -> [u8; 32] {
        self.secret.hash()
    }
}

impl fmt::Display for JoinToken {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut bytes = Zeroizing::new([0; TOKEN_BYTES]);
        bytes[..FINGERPRINT_BYTES].copy_from_slice(&self.authority.0);
        bytes[FINGERPRINT_BYTES..TOKEN_BYTES - CHECKSUM_BYTES].copy_from_slice(&self.secret.0);
        let checksum = crc32c::crc32c(&bytes[..TOKEN_BYTES - CHECKSUM_BYTES]);
        bytes[TOKEN_BYTES - CHECKSUM_BYTES..].copy_from_slice(&checksum.to_be_bytes());
        let mut text = Zeroizing::new(BASE32_NOPAD.encode(&*bytes));
        text.make_ascii_lowercase();
        write!(f, "{PREFIX}{}", *text)
    }
}

impl FromStr for JoinToken {
    type Err = TokenError;

    /// Parses a token, ignoring letter case and whitespace.
    fn from_str(text: &str) -> Result<Self, TokenError> {
        let mut letters = Zeroizing::new(text.chars().filter(|c| !c.is_whitespace()).collect::<String>());
        if let Some(letter) = letters.chars().find(|c| !c.is_ascii_alphanumeric()) {
            return Err(TokenError::Letter { letter });
        }
        letters.make_ascii_uppercase();
        let body = letters.strip_prefix(&PREFIX.to_ascii_uppercase()).ok_or(TokenError::Prefix)?;
        let expected = BASE32_NOPAD.encode_len(TOKEN_BYTES);
        if body.len() != expected {
            return Err(TokenError::Length {
                found: body.len() + PREFIX.len(),
                expected: expected + PREFIX.len(),
            });
        }
        if let Some(letter) = body.chars().find(|c| matches!(c, '0' | '1' | '8' | '9')) {
            return Err(TokenError::Letter { letter });
        }
        let bytes = BASE32_NOPAD.decode(body.as_bytes()).map(Zeroizing::new);
        let bytes = bytes.map_err(|_odd_bits| TokenError::Checksum)?;
        let (body, checksum) = bytes.split_at(TOKEN_BYTES - CHECKSUM_BYTES);
        if crc32c::crc32c(body).to_be_bytes() != checksum {
            return Err(TokenError::Checksum);
        }
        let (authority, secret) = body.split_at(FINGERPRINT_BYTES);
        let mut token = Self { authority: Fingerprint([0; 32]), secret: JoinSecret([0; SECRET_BYTES]) };
        token.authority.0.copy_from_slice(authority);
        token.secret.0.copy_from_slice(secret);
        Ok(token)
    }
}

impl fmt::Debug for JoinToken {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "JoinToken({}, ..)", self.authority)
    }
}

/// The secret part of a token. Zeroized on drop.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct JoinSecret([u8; SECRET_BYTES]);

impl JoinSecret {
    /// Returns the hash that the cluster stores. The 128 random bits cannot be recovered from it.
    #[must_use]
    pub fn hash(&self) -> [u8; 32] {
        Sha256::digest(self.0).into()
    }
}

impl Drop for JoinSecret {
    fn drop(&mut self) {
        self.0.zeroize();
    }
}

impl fmt::Debug for JoinSecret {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("JoinSecret(..)")
    }
}

/// An error parsing or generating a join token.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum TokenError {
    /// The text does not start with the token prefix.
    #[error("a join token begins with {PREFIX}; create one with `marquee cluster token`")]
    Prefix,
    /// The text is too short or too long.
    #[error("a join token has {expected} letters and digits, but this one has {found}; copy the whole token")]
    Length {
        /// The actual number of characters.
        found: usize,
        /// The required number of characters.
        expected: usize,
    },
    /// The text contains an invalid character.
    #[error("{letter:?} is not a valid character in a join token; it was mistyped")]
    Letter {
        /// The first invalid character.
        letter: char,
    },
    /// The checksum does not match, so the token was mistyped.
    #[error("the join token was mistyped: its checksum is wrong; copy it again")]
    Checksum,
    /// The operating system provided no randomness for the secret.
    #[error("the operating system's random number generator failed")]
    Randomness(#[source] getrandom::Error),
}

/// The cluster's record of an issued token.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct TokenRecord {
    /// The value of [`JoinToken::secret_hash`].
    pub secret_hash: [u8; 32],
    /// The expiry time, in milliseconds since the Unix epoch. The token is invalid from this instant on.
    pub expires_at_ms: u64,
    /// The node that joined with this token.
    #[serde(default)]
    pub used_by: Option<NodeId>,
}

impl TokenRecord {
    /// Checks whether a secret is valid at `now_ms`. To enforce single use, the caller must record the node
    /// in [`used_by`](Self::used_by) atomically with this check.
    ///
    /// # Errors
    /// Returns the reason for the rejection.
    pub fn verify(&self, secret_hash: &[u8; 32], now_ms: u64) -> Result<(), TokenRefusal> {
        if self.secret_hash != *secret_hash {
            return Err(TokenRefusal::Unknown);
        }
        if let Some(node) = self.used_by {
            return Err(TokenRefusal::Used { node });
        }
        if now_ms >= self.expires_at_ms {
            return Err(TokenRefusal::Expired);
        }
        Ok(())
    }
}

/// The reason a join token was rejected. Nothing was changed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error, Serialize, Deserialize)]
pub enum TokenRefusal {
    /// The cluster never issued this token.
    #[error("the cluster does not know this join token; make one with `marquee cluster token`")]
    Unknown,
    /// The token has expired.
    #[error("the join token has expired; make another with `marquee cluster token`")]
    Expired,
    /// The token has already been used.
    #[error("the join token was used by {node}; make another with `marquee cluster token`")]
    Used {
        /// The node that used it.
        node: NodeId,
    },
}

impl TokenRefusal {
    /// Returns the rejection's numeric code. These codes must never change.
    #[must_use]
    pub const fn number(self) -> u8 {
        match self {
            Self::Unknown => 1,
            Self::Expired => 2,
            Self::Used { .. } => 3,
        }
    }
}
