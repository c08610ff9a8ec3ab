//! Signed tokens and passes. Both are base64url of big-endian fields, followed by a keyed BLAKE3 tag.

use data_encoding::BASE64URL_NOPAD;
use marquee_ledger::PerformanceId;
use marquee_ledger::holds::hold::CustomerKey;
use marquee_ledger::waiting_room::RoomPass;
use zeroize::Zeroizing;

const TAG_BYTES: usize = 32;
/// Longer text is rejected before it is decoded.
const TEXT_BYTES_MAX: usize = 128;

// The purpose is part of each hash, so that a token is never accepted as a pass.
const PURPOSE_TOKEN: u8 = 1;
const PURPOSE_PASS: u8 = 2;
const PURPOSE_VISITOR: u8 = 3;

/// The key that signs tokens and passes. It grants nothing else, so a node without the cluster's secrets may hold it.
#[derive(Clone)]
pub struct QueueKey {
    signing: Zeroizing<[u8; 32]>,
    /// A second key that only verifies.
    alternative: Option<Zeroizing<[u8; 32]>>,
}

/// A visitor's claim to a place in one room.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Token {
    /// The id of a scheduled room, or else of the performance.
    pub room: u128,
    /// The performance at which the visitor joined.
    pub performance: PerformanceId,
    /// The account or guest whose limits apply to the pass.
    pub owner: CustomerKey,
    /// A keyed hash of the room and the owner. It is the visitor's input to the draw.
    pub visitor: u64,
    /// Time of arrival in Unix milliseconds, or 0 for a visitor in the draw.
    pub joined_ms: u64,
}

impl Token {
    /// Reads a token without checking its signature.
    #[must_use]
    pub fn parse_unverified(text: &str) -> Option<Self> {
        Self::from_bytes(&split_tag(text)?.0)
    }

    /// Returns the visitor's place, or `None` if it depends on a seed that is still secret.
    #[must_use]
    pub fn place(&self, seed: Option<u128>) -> Option<u64> {
        super::place_of(seed, self.visitor, self.joined_ms)
    }

    fn from_bytes(bytes: &[u8]) -> Option<Self> {
        let ([room, performance, owner, rest], []) = bytes.as_chunks::<16>() else { return None };
        let rest = u128::from_be_bytes(*rest);
        Some(Self {
            room: u128::from_be_bytes(*room),
            performance: PerformanceId(u128::from_be_bytes(*performance)),
            owner: CustomerKey(u128::from_be_bytes(*owner)),
            visitor: (rest >> 64) as u64,
            joined_ms: rest as u64,
        })
    }
}

impl QueueKey {
    /// Derives the key from the cluster's request secret.
    #[must_use]
    pub fn derive(request_secret: &[u8; 32]) -> Self {
        Self::from_bytes(blake3::derive_key("marquee 2026 waiting room", request_secret))
    }

    /// Returns a key that signs like this one, and also accepts what `other` has signed.
    pub(crate) fn also_accepting(self, other: Self) -> Self {
        Self { alternative: Some(other.signing), ..self }
    }

    /// Wraps a key that [`to_bytes`](Self::to_bytes) returned.
    #[must_use]
    pub fn from_bytes(bytes: [u8; 32]) -> Self {
        Self { signing: Zeroizing::new(bytes), alternative: None }
    }

    /// Returns the key itself, for a node that cannot derive it.
    #[must_use]
    pub fn to_bytes(&self) -> [u8; 32] {
        *self.signing
    }

    /// Creates the token of `owner` in a room. The same owner always gets the same visitor id there.
    #[must_use]
    pub fn token(&self, room: u128, performance: PerformanceId, owner: CustomerKey, joined_ms: u64) -> Token {
        let hash =
            Self::hash(&self.signing, PURPOSE_VISITOR, [room, owner.0].map(u128::to_be_bytes).as_flattened());
        let mut visitor = [0; 8];
        visitor.copy_from_slice(&hash.as_bytes()[..8]);
        Token { room, performance, owner, visitor: u64::from_be_bytes(visitor), joined_ms }
    }

    /// Encodes and signs a token.
    #[must_use]
    pub fn sign_token(&self, token: &Token) -> String {
        let rest = (u128::from(token.visitor) << 64) | u128::from(token.joined_ms);
        self.sign(PURPOSE_TOKEN, &[token.room, token.performance.0, token.owner.0, rest])
    }

    /// Returns the token if this key signed it.
    #[must_use]
    pub fn verify_token(&self, text: &str) -> Option<Token> {
        Token::from_bytes(&self.verify(PURPOSE_TOKEN, text)?)
    }

    /// Encodes and signs a pass.
    #[must_use]
    pub fn sign_pass(&self, pass: &RoomPass) -> String {
        self.sign(PURPOSE_PASS, &[pass.room, pass.owner.0, pass.place.into()])
    }

    /// Returns the pass if this key signed it. The room decides whether it has expired.
    #[must_use]
    pub fn verify_pass(&self, text: &str) -> Option<RoomPass> {
        let bytes = self.verify(PURPOSE_PASS, text)?;
        let ([room, owner, place], []) = bytes.as_chunks::<16>() else { return None };
        Some(RoomPass {
            room: u128::from_be_bytes(*room),
            owner: CustomerKey(u128::from_be_bytes(*owner)),
            place: u128::from_be_bytes(*place) as u64,
        })
    }

    fn sign(&self, purpose: u8, fields: &[u128]) -> String {
        let mut bytes: Vec<u8> = fields.iter().flat_map(|field| field.to_be_bytes()).collect();
        let tag = Self::hash(&self.signing, purpose, &bytes);
        bytes.extend_from_slice(tag.as_bytes());
        BASE64URL_NOPAD.encode(&bytes)
    }

    fn verify(&self, purpose: u8, text: &str) -> Option<Vec<u8>> {
        let (bytes, tag) = split_tag(text)?;
        // `blake3::Hash` compares in constant time.
        let mut keys = std::iter::once(&self.signing).chain(&self.alternative);
        keys.any(|key| Self::hash(key, purpose, &bytes) == tag).then_some(bytes)
    }

    fn hash(key: &[u8; 32], purpose: u8, bytes: &[u8]) -> blake3::Hash {
        blake3::Hasher::new_keyed(key).update(&[purpose]).update(bytes).finalize()
    }
}

fn split_tag(text: &str) -> Option<(Vec<u8>, blake3::Hash)> {
    if text.len() > TEXT_BYTES_MAX {
        return None;
    }
    let bytes = BASE64URL_NOPAD.decode(text.as_bytes()).ok()?;
    let (fields, tag) = bytes.split_last_chunk::<TAG_BYTES>()?;
    Some((fields.to_vec(), blake3::Hash::from(*tag)))
}
