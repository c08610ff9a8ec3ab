//! Signed ticket codes, which a scanner can verify offline.
//!
//! A code is `MQ1.` followed by these bytes in base64url: version (1), key number (4), ticket (16),
//! performance (16), serial (4), performance start in Unix milliseconds (6), and the Ed25519 signature over
//! `SIGNATURE_DOMAIN` and all of these (64). All numbers are big-endian.
//!
//! A scanner needs the public keys and its performance's id. It admits each code once, and only the code with
//! a ticket's highest serial, because a transfer changes the code. A code does not show whether the ticket
//! was canceled later.
//!
//! The cluster's keys are valid for every venue. A confined box office has its own key, whose number has the
//! top bit set and which is valid only for the venues that the directory lists for it. Full nodes derive that
//! key and use it for the venues placed on that box office, so a ticket has the same code on its page and in
//! its e-mail.
//!
//! A ticket is signed with the cluster key that was active when it was ordered, so a rotation changes no code.

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;

use data_encoding::BASE64URL_NOPAD;
use ed25519_dalek::{Signature, Signer, SigningKey, VerifyingKey};
use marquee_ledger::box_office::closing::default_closing_ms;
use marquee_ledger::{PerformanceId, TicketId};
use marquee_replication::NodeId;
use marquee_state::directory::{ConfinedOffice, KeyKind, SharedDirectoryView};
use marquee_state::key_ring::KeyRing;
use marquee_state::keys::{KeyError, KeyFolder, PublicKeys, office_ticket_key};
use marquee_state::levels;
use parking_lot::Mutex;

/// The domain separation prefix, which keeps any other Marquee signature from passing as a ticket.
const SIGNATURE_DOMAIN: &[u8] = b"marquee ticket v1\0";
const PREFIX: &str = "MQ1.";
const VERSION: u8 = 1;
const CLAIMS_BYTES: usize = 1 + 4 + 16 + 16 + 4 + 6;
const SIGNATURE_BYTES: usize = 64;
/// How long after a box office was reported stolen its tickets are still accepted, in milliseconds. This
/// allows for clock skew.
const STOLEN_KEY_GRACE_MS: u64 = 24 * 3_600_000;
/// The time at which ticket keys are looked up. They never expire, and a retirement is immediate.
const ANY_TIME_MS: u64 = 0;
/// The cache of recent codes is emptied when it has this many entries.
const RECENT_CODES_MAX: usize = 256;

/// The encoded claims and the public key, which together determine a code.
type CodeInputs = ([u8; CLAIMS_BYTES], [u8; 32]);

/// Returns when a code expires if only the code is known, in Unix milliseconds. A code does not contain the
/// performance's end, so doors ignore this time and apply the admission rules instead.
#[must_use]
pub(crate) const fn code_expiry_ms(starts_at_ms: u64) -> u64 {
    default_closing_ms(starts_at_ms, None, levels::LATEST)
}

/// The claims in a ticket code.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct TicketClaims {
    /// The ticket's id.
    pub ticket: TicketId,
    /// The performance that it admits to.
    pub performance: PerformanceId,
    /// The ticket's serial number, which increases with each transfer.
    pub serial: u32,
    /// The performance's start, in Unix milliseconds.
    pub starts_at_ms: u64,
}

/// The reason a ticket code is rejected.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum CodeError {
    /// The code is malformed, forged or altered.
    #[error("this is not one of our tickets")]
    Invalid,
    /// The code was signed with an unknown or retired key. Fetch the keys again.
    #[error("this ticket was signed with an unknown key")]
    UnknownKey,
    /// The performance started more than a day ago.
    #[error("the performance for this ticket is over")]
    Over,
}

/// Signs and verifies ticket codes.
pub struct TicketKeys {
    keys: KeyRing,
    views: Arc<SharedDirectoryView>,
    /// A cache of box offices' signing keys; `None` for those that this node cannot derive. Each entry has
    /// the number of cluster keys that were tried, because a rotation can add the missing one.
    derived: Mutex<BTreeMap<(NodeId, usize), Option<SigningKey>>>,
    /// The booking page, the confirmation e-mail and its PDF need the same codes within moments.
    recent: Mutex<HashMap<CodeInputs, String>>,
}

impl TicketKeys {
    /// Loads the keys from a data directory, or generates the first one.
    ///
    /// # Errors
    /// If the keys cannot be read or generated.
    pub fn open(folder: &KeyFolder) -> Result<Self, KeyError> {
        Ok(Self {
            keys: KeyRing::open(folder, KeyKind::Ticket)?,
            views: Arc::default(),
            derived: Mutex::default(),
            recent: Mutex::default(),
        })
    }

    /// Adds the keys of the box offices in the cluster directory, and the cluster's public keys that are not
    /// stored locally.
    #[must_use]
    pub fn with_cluster_keys(mut self, views: Arc<SharedDirectoryView>, of_cluster: &PublicKeys) -> Self {
        self.keys = self.keys.with_public_keys(of_cluster).with_directory(Arc::clone(&views));
        Self { views, ..self }
    }

    /// Returns the cluster's ticket keys, or on a confined box office its own key and the cluster's public keys.
    #[must_use]
    pub const fn key_ring(&self) -> &KeyRing {
        &self.keys
    }

    /// Returns a ticket's signed code.
    #[must_use]
    pub fn sign_code(&self, claims: &TicketClaims) -> String {
        let view = self.views.current();
        let venue = claims.performance.partition();
        let office = view.office_of(view.group_of_venue(venue));
        let office = office.filter(|office| office.stolen_ms.is_none() && may_sign(office, claims));
        let derived = office.and_then(|office| self.office_signing_key(office));
        match derived {
            Some(signer) => self.sign_cached(claims, &signer),
            None => self.sign_cached(claims, &self.keys.signer(claims.ticket.millis())),
        }
    }

    /// Returns every code that may have been issued for a ticket and that this node can produce. A confined
    /// box office produces only its own.
    #[must_use]
    pub fn all_possible_codes(&self, claims: &TicketClaims) -> Vec<String> {
        let view = self.views.current();
        let offices = view.offices().values().filter(|office| may_sign(office, claims));
        let derived: Vec<_> = offices.filter_map(|office| self.office_signing_key(office)).collect();
        let signers = self.keys.signers();
        let accepted = signers.iter().filter(|signer| self.keys.public_key(signer.0, ANY_TIME_MS).is_some());
        accepted.map(|signer| &**signer).chain(&derived).map(|signer| claims.sign(signer)).collect()
    }

    /// Verifies a code and returns its claims, unless it has expired at `now_ms`. A stolen box office's key
    /// stays valid for tickets that it may have sold, so the caller must also check that the ledger has the
    /// ticket.
    ///
    /// # Errors
    /// [`CodeError`] gives the reason for the rejection.
    pub fn verify(&self, code: &str, now_ms: u64) -> Result<TicketClaims, CodeError> {
        let text = code.strip_prefix(PREFIX).ok_or(CodeError::Invalid)?;
        let bytes = BASE64URL_NOPAD.decode(text.as_bytes()).map_err(|_garbage| CodeError::Invalid)?;
        let (payload, signature) = bytes.split_first_chunk::<CLAIMS_BYTES>().ok_or(CodeError::Invalid)?;
        let signature: [u8; SIGNATURE_BYTES] = signature.try_into().map_err(|_length| CodeError::Invalid)?;
        let (claims, number) = TicketClaims::from_bytes(payload).ok_or(CodeError::Invalid)?;
        let signature = Signature::from_bytes(&signature);
        let message = signing_payload(payload);
        let check =
            |key: VerifyingKey| key.verify_strict(&message, &signature).map_err(|_forged| CodeError::Invalid);
        if let Err(error) = self.verifying_key(number, &claims).and_then(check)
            && (number < ConfinedOffice::PARTITION_FLAG
                || !self.former_office_keys(&claims).into_iter().any(|key| check(key).is_ok()))
        {
            return Err(error);
        }
        if now_ms > code_expiry_ms(claims.starts_at_ms) { Err(CodeError::Over) } else { Ok(claims) }
    }

    /// Returns the numbered public keys of all venues for scanners, excluding those of stolen box offices.
    pub fn public_keys(&self) -> impl Iterator<Item = (u32, [u8; 32])> {
        self.trusted_keys(|_office| true).into_iter()
    }

    /// Returns the numbered public keys that a venue's scanner may trust offline.
    #[must_use]
    pub fn public_keys_for_venue(&self, venue: u32) -> Vec<(u32, [u8; 32])> {
        self.trusted_keys(|office| office.covers_partition(venue)).into_iter().collect()
    }

    fn sign_cached(&self, claims: &TicketClaims, signer: &(u32, SigningKey)) -> String {
        let inputs = (claims.to_bytes(signer.0), signer.1.verifying_key().to_bytes());
        if let Some(code) = self.recent.lock().get(&inputs) {
            return code.clone();
        }
        let code = claims.sign(signer);
        let mut recent = self.recent.lock();
        if recent.len() >= RECENT_CODES_MAX {
            recent.clear();
        }
        recent.insert(inputs, code.clone());
        code
    }

    fn trusted_keys(&self, is_wanted: impl Fn(&ConfinedOffice) -> bool) -> PublicKeys {
        let view = self.views.current();
        let offices =
            view.offices().values().filter(|office| office.stolen_ms.is_none() && is_wanted(office));
        let offices =
            offices.map(|office| (ConfinedOffice::partition_for_node(office.node), office.keys.ticket));
        self.keys.public_keys(ANY_TIME_MS).into_iter().chain(offices).collect()
    }

    /// Returns the key with this number, if it is valid for these claims.
    fn verifying_key(&self, number: u32, claims: &TicketClaims) -> Result<VerifyingKey, CodeError> {
        if let Some(key) = self.keys.public_key(number, ANY_TIME_MS) {
            return self.keys.verifying_key(&key).ok_or(CodeError::Invalid);
        }
        let view = self.views.current();
        let node = number.checked_sub(ConfinedOffice::PARTITION_FLAG).map(|node| NodeId(node.into()));
        let office = node.and_then(|node| view.offices().get(&node)).ok_or(CodeError::UnknownKey)?;
        let key = VerifyingKey::from_bytes(&office.keys.ticket).ok();
        key.filter(|_key| may_sign(office, claims)).ok_or(CodeError::Invalid)
    }

    /// Returns the former keys of re-enrolled box offices that a restore had forgotten. Another node may have taken
    /// the id that their tickets name.
    fn former_office_keys(&self, claims: &TicketClaims) -> Vec<VerifyingKey> {
        let view = self.views.current();
        let offices = view.offices().values().filter(|office| {
            may_sign(office, claims)
                && view.nodes().contains_key(&office.node)
                && !view.is_box_office(office.node)
        });
        offices.filter_map(|office| VerifyingKey::from_bytes(&office.keys.ticket).ok()).collect()
    }

    fn office_signing_key(&self, office: &ConfinedOffice) -> Option<(u32, SigningKey)> {
        // Include retired keys: a box office keeps the key that it got when it joined.
        let signers = self.keys.signers();
        let derive = || {
            let secrets =
                signers.iter().map(|signer| office_ticket_key(signer.1.as_bytes(), &office.keys.salt));
            secrets
                .map(|secret| SigningKey::from_bytes(&secret))
                .find(|key| key.verifying_key().to_bytes() == office.keys.ticket)
        };
        let signer =
            self.derived.lock().entry((office.node, signers.len())).or_insert_with(derive).clone()?;
        Some((ConfinedOffice::partition_for_node(office.node), signer))
    }
}

/// Returns whether a box office's key is valid for a ticket.
fn may_sign(office: &ConfinedOffice, claims: &TicketClaims) -> bool {
    office.covers_partition(claims.performance.partition())
        && office.covers_partition(claims.ticket.partition())
        && office.stolen_ms.is_none_or(|stolen_ms| claims.ticket.millis() <= stolen_ms + STOLEN_KEY_GRACE_MS)
}

impl TicketClaims {
    /// Parses a code without verifying it, which is enough to route a request.
    #[must_use]
    pub fn parse_unverified(code: &str) -> Option<Self> {
        Self::parse_with_key(code).map(|(claims, _key)| claims)
    }

    /// Returns whether a code names a key of the cluster, and not that of a confined box office. It is not verified.
    #[must_use]
    pub(crate) fn names_cluster_key(code: &str) -> bool {
        Self::parse_with_key(code).is_some_and(|(_claims, key)| key < ConfinedOffice::PARTITION_FLAG)
    }

    fn parse_with_key(code: &str) -> Option<(Self, u32)> {
        let bytes = BASE64URL_NOPAD.decode(code.strip_prefix(PREFIX)?.as_bytes()).ok()?;
        Self::from_bytes(bytes.first_chunk()?)
    }

    fn sign(&self, (number, signer): &(u32, SigningKey)) -> String {
        let payload = self.to_bytes(*number);
        let mut bytes = [0; CLAIMS_BYTES + SIGNATURE_BYTES];
        bytes[..CLAIMS_BYTES].copy_from_slice(&payload);
        bytes[CLAIMS_BYTES..].copy_from_slice(&signer.sign(&signing_payload(&payload)).to_bytes());
        let mut code = String::with_capacity(PREFIX.len() + BASE64URL_NOPAD.encode_len(bytes.len()));
        code.push_str(PREFIX);
        BASE64URL_NOPAD.encode_append(&bytes, &mut code);
        code
    }

    fn to_bytes(self, key: u32) -> [u8; CLAIMS_BYTES] {
        let mut bytes = [0; CLAIMS_BYTES];
        bytes[0] = VERSION;
        bytes[1..5].copy_from_slice(&key.to_be_bytes());
        bytes[5..21].copy_from_slice(&self.ticket.0.to_be_bytes());
        bytes[21..37].copy_from_slice(&self.performance.0.to_be_bytes());
        bytes[37..41].copy_from_slice(&self.serial.to_be_bytes());
        // 48 bits of milliseconds last for 8,900 years.
        bytes[41..].copy_from_slice(&self.starts_at_ms.to_be_bytes()[2..]);
        bytes
    }

    fn from_bytes(bytes: &[u8; CLAIMS_BYTES]) -> Option<(Self, u32)> {
        let (version, rest) = bytes.split_first()?;
        let (key, rest) = rest.split_first_chunk::<4>()?;
        let (ticket, rest) = rest.split_first_chunk::<16>()?;
        let (performance, rest) = rest.split_first_chunk::<16>()?;
        let (serial, start) = rest.split_first_chunk::<4>()?;
        let mut starts_at_ms = [0; 8];
        starts_at_ms[2..].copy_from_slice(start);
        let claims = Self {
            ticket: TicketId(u128::from_be_bytes(*ticket)),
            performance: PerformanceId(u128::from_be_bytes(*performance)),
            serial: u32::from_be_bytes(*serial),
            starts_at_ms: u64::from_be_bytes(starts_at_ms),
        };
        (*version == VERSION).then_some((claims, u32::from_be_bytes(*key)))
    }
}

fn signing_payload(payload: &[u8; CLAIMS_BYTES]) -> [u8; SIGNATURE_DOMAIN.len() + CLAIMS_BYTES] {
    let mut message = [0; SIGNATURE_DOMAIN.len() + CLAIMS_BYTES];
    message[..SIGNATURE_DOMAIN.len()].copy_from_slice(SIGNATURE_DOMAIN);
    message[SIGNATURE_DOMAIN.len()..].copy_from_slice(payload);
    message
}

#[cfg(test)]
mod tests {
    use marquee_ledger::OrderId;

    use super::*;

    const START_MS: u64 = 1_764_000_000_000;

    fn claims() -> TicketClaims {
        TicketClaims {
            ticket: OrderId::from_parts(START_MS - 5, 7, 41).ticket(2),
            performance: PerformanceId::from_parts(START_MS - 9, 7, 3),
            serial: 1,
            starts_at_ms: START_MS,
        }
    }

    #[test]
    fn code_is_valid_until_a_day_after_the_start() {
        let folder = tempfile::tempdir().unwrap();
        let keys = TicketKeys::open(&KeyFolder::open(folder.path()).unwrap()).unwrap();
        let code = keys.sign_code(&claims());
        assert_eq!(code.len(), 152);
        assert_eq!(keys.verify(&code, 0), Ok(claims()));
        assert_eq!(keys.verify(&code, START_MS + 86_400_000), Ok(claims()));
        assert_eq!(keys.verify(&code, START_MS + 86_400_001), Err(CodeError::Over));
    }

    #[test]
    fn cached_code_is_not_reused_for_another_serial_or_key() {
        let folder = tempfile::tempdir().unwrap();
        let keys = TicketKeys::open(&KeyFolder::open(folder.path()).unwrap()).unwrap();
        for (serial, secret) in [(1, 1), (2, 1), (1, 2), (1, 1)] {
            let ticket = TicketClaims { serial, ..claims() };
            let signer = (1, SigningKey::from_bytes(&[secret; 32]));
            assert_eq!(keys.sign_cached(&ticket, &signer), ticket.sign(&signer));
        }
    }

    #[test]
    fn altered_or_truncated_code_is_rejected() {
        let folder = tempfile::tempdir().unwrap();
        let keys = TicketKeys::open(&KeyFolder::open(folder.path()).unwrap()).unwrap();
        let code = keys.sign_code(&claims());
        let bytes = BASE64URL_NOPAD.decode(&code.as_bytes()[PREFIX.len()..]).unwrap();
        for bit in 0..bytes.len() * 8 {
            let mut forged = bytes.clone();
            forged[bit / 8] ^= 1 << (bit % 8);
            let forged = format!("{PREFIX}{}", BASE64URL_NOPAD.encode(&forged));
            // Flipping a bit of the key number selects an unknown key.
            let expected = if (8..40).contains(&bit) { CodeError::UnknownKey } else { CodeError::Invalid };
            assert_eq!(keys.verify(&forged, 0), Err(expected), "bit {bit}");
        }
        for letter in 0..code.len() {
            let mut forged = code.clone().into_bytes();
            forged[letter] ^= 1;
            let forged = String::from_utf8(forged).unwrap();
            assert!(keys.verify(&forged, 0).is_err(), "character {letter}");
        }
        for end in 0..code.len() {
            assert_eq!(keys.verify(&code[..end], 0), Err(CodeError::Invalid));
        }
        assert_eq!(keys.verify(&format!("{code}A"), 0), Err(CodeError::Invalid));
        assert_eq!(keys.verify(&format!("{code}="), 0), Err(CodeError::Invalid));
    }

    #[test]
    fn rotated_key_signs_and_old_key_still_verifies() {
        let folder = tempfile::tempdir().unwrap();
        let folder = KeyFolder::open(folder.path()).unwrap();
        let first = TicketKeys::open(&folder).unwrap();
        let old = first.sign_code(&claims());
        let other = tempfile::tempdir().unwrap();
        let stranger = TicketKeys::open(&KeyFolder::open(other.path()).unwrap()).unwrap();
        assert_eq!(stranger.verify(&old, 0), Err(CodeError::Invalid));
        let path = other.path().join("keys/ticket-2.key");
        std::fs::write(path, "2a".repeat(32)).unwrap();
        std::fs::write(other.path().join("keys/ticket-1.key"), {
            let secret = folder.numbered_secrets("ticket").unwrap().remove(0).1;
            data_encoding::HEXLOWER.encode(&*secret)
        })
        .unwrap();
        let both = TicketKeys::open(&KeyFolder::open(other.path()).unwrap()).unwrap();
        assert_eq!(both.verify(&old, 0), Ok(claims()));
        let fresh = both.sign_code(&claims());
        assert_eq!(first.verify(&fresh, 0), Err(CodeError::UnknownKey));
        assert_eq!(both.public_keys().map(|key| key.0).collect::<Vec<_>>(), [1, 2]);
    }
}
