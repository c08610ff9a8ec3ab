//! The directory's record of the settings.

use crate::queries::ConfinedAccess;
use crate::remote_query;
use bytes::Bytes;
use marquee_config::SharedSettings;
use marquee_state::directory::NamedRecord;
use marquee_state::keys::SecretKey;
use marquee_state::secret_files::SecretFiles;
use serde::{Deserialize, Serialize};

use super::SettingsError;
use crate::queries::ReadQuery;
use crate::replica::{Failure, Replica, Snapshot};
use crate::rpc::{decode_message, encode_message};

pub(super) const RECORD_NAME: &str = marquee_state::directory::SETTINGS_RECORD;
const ENCRYPTION_CONTEXT: &str = "marquee 2026 cluster settings";
/// The oldest entries of a longer history are dropped.
const HISTORY_MAX: usize = 2_000;

/// Identifies a state of the record. The version alone repeats after a rollback.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Stamp {
    pub(super) version: u64,
    pub(super) changed_ms: u64,
}

impl Stamp {
    pub(super) const fn of(record: &NamedRecord) -> Self {
        Self { version: record.version, changed_ms: record.changed_ms }
    }
}

/// One version of the settings.
#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct Revision {
    pub(super) stamp: Stamp,
    pub(crate) values: SharedSettings,
    /// The keys and digests of current and earlier values. They tell an outdated file from an edited one.
    pub(super) history: Vec<(String, String)>,
}

/// The record's value: two encodings of a [`Revision`].
#[derive(Serialize, Deserialize)]
struct RecordValue {
    for_box_offices: Bytes,
    encrypted: Bytes,
}

impl Revision {
    pub(crate) fn for_box_office(&self) -> Self {
        let mut history = self.history.clone();
        history.retain(|(key, _digest)| SharedSettings::is_public(key));
        Self { stamp: self.stamp, values: self.values.for_box_office(), history }
    }

    pub(super) fn add_to_history(&mut self, values: &SharedSettings) {
        for entry in values.keys().filter_map(|key| Some((key.to_owned(), digest(values, key)?))) {
            self.history.retain(|known| *known != entry);
            self.history.push(entry);
        }
        self.history.drain(..self.history.len().saturating_sub(HISTORY_MAX));
    }

    pub(super) fn encode(&self, secret: &SecretKey) -> Result<Bytes, SettingsError> {
        let encrypted = SecretFiles::derived(ENCRYPTION_CONTEXT, secret).encrypt_value(&encode_message(self));
        let encrypted = encrypted.ok_or(SettingsError::Undecryptable)?.into();
        Ok(encode_message(&RecordValue {
            for_box_offices: encode_message(&self.for_box_office()),
            encrypted,
        }))
    }

    /// Decodes the result of [`record_part`]. A confined box office has no `secret`.
    pub(super) fn decode(stamp: Stamp, part: &Bytes, secret: Option<&SecretKey>) -> Option<Self> {
        let revision: Self = match secret {
            Some(secret) => {
                let decrypted = SecretFiles::derived(ENCRYPTION_CONTEXT, secret).decrypt_value(part)?;
                decode_message(&Bytes::from(decrypted))?
            }
            None => decode_message(part)?,
        };
        Some(Self { stamp, ..revision })
    }
}

/// Fetches the record's stamp, and one of its parts unless the sender already has it.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct SettingsQuery {
    pub(super) known: Option<Stamp>,
    pub(crate) with_secrets: bool,
}

remote_query!(Settings(SettingsQuery));

impl ReadQuery for SettingsQuery {
    type Answer = (Stamp, Option<Bytes>);

    const CONFINED_ACCESS: ConfinedAccess<Self> = Some(|query, _sender| !query.with_secrets);

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        let record = state.directory().named_record(RECORD_NAME)?;
        let stamp = Stamp::of(&record);
        Ok((stamp, if self.known == Some(stamp) { None } else { record_part(&record, self.with_secrets) }))
    }
}

pub(super) fn record_part(record: &NamedRecord, with_secrets: bool) -> Option<Bytes> {
    let value: RecordValue = decode_message(&record.value)?;
    Some(if with_secrets { value.encrypted } else { value.for_box_offices })
}

/// Hashes the value of `key`. The hash has no key, so it must be kept as secret as the value.
pub(super) fn digest(values: &SharedSettings, key: &str) -> Option<String> {
    Some(blake3::hash(values.canonical_value(key)?.as_bytes()).to_hex()[..24].to_owned())
}

/// Like [`digest`], but a default value counts as absent.
pub(super) fn effective_digest(values: &SharedSettings, key: &str) -> Option<String> {
    if values.is_default(key) { None } else { digest(values, key) }
}
