//! Storage settings.

use std::fmt;
use std::path::PathBuf;
use std::time::Duration;

use serde::Deserialize;
use zeroize::Zeroizing;

use crate::ByteSize;
use crate::error::{ValidationRule, rule};
use crate::secret::{SecretError, SecretSource};

/// Storage settings.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Storage {
    /// Directory for this node's log, state and keys. Must not be shared with another node. Default: `data`.
    pub data_dir: PathBuf,
    /// Encryption at rest and the source of its key. Default: off, which suits hosts with full-disk
    /// encryption.
    pub encryption: Encryption,
    /// How often the state is synced to disk. This only bounds how much of the log is replayed after a
    /// restart. It does not affect durability, because the log is always synced before a response is sent.
    /// Default: 1 s.
    #[serde(with = "crate::duration")]
    pub sync_interval: Duration,
    /// Total cache size of the two databases. Default: 96 MiB, or 16 MiB on a box office node.
    pub cache: ByteSize,
    /// Age of the last `marquee backup` at which monitoring reports it. Zero turns the check off. Default: 26 hours.
    #[serde(with = "crate::duration")]
    pub backup_max_age: Duration,
    /// Time within which erased data leaves this node's database files. Log entries are purged after half of it.
    /// Zero turns this off. Default: 24 hours.
    #[serde(with = "crate::duration")]
    pub erase_within: Duration,
}

impl Default for Storage {
    fn default() -> Self {
        Self {
            data_dir: PathBuf::from("data"),
            encryption: Encryption::Off,
            sync_interval: Duration::from_secs(1),
            // redb caches every page that it writes, so an import can fill a large cache. The kernel caches the
            // files as well, in memory that it can reclaim.
            cache: ByteSize::mib(96),
            backup_max_age: Duration::from_hours(26),
            erase_within: Duration::from_hours(24),
        }
    }
}

impl Storage {
    pub(crate) fn validation_rules(&self) -> [ValidationRule; 4] {
        let interval = Duration::from_millis(10)..=Duration::from_secs(60);
        [
            rule("storage.data_dir", !self.data_dir.as_os_str().is_empty(), "must specify a directory"),
            rule("storage.sync_interval", interval.contains(&self.sync_interval), "must be from 10ms to 60s"),
            rule("storage.cache", self.cache >= ByteSize::mib(16), "must be at least 16MiB"),
            rule(
                "storage.erase_within",
                self.erase_within.is_zero() || self.erase_within >= Duration::from_secs(1),
                "must be 0s or at least 1s",
            ),
        ]
    }
}

/// Encryption at rest and the source of its key. In TOML: `"off"`, `{ key_file = "…" }` or
/// `{ key_env = "…" }`.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Encryption {
    /// Files are not encrypted.
    Off,
    /// The key is in a file: 128 hexadecimal digits (`openssl rand -hex 64`).
    KeyFile(PathBuf),
    /// The key is in an environment variable, in the same format.
    KeyEnv(String),
}

impl Encryption {
    /// Reads the key. Returns `None` if encryption is off.
    ///
    /// # Errors
    /// [`KeyError`] if the key cannot be read or is malformed.
    pub fn read_key(&self) -> Result<Option<StorageKey>, KeyError> {
        let source = match self {
            Self::Off => return Ok(None),
            Self::KeyFile(file) => SecretSource::File(file.clone()),
            Self::KeyEnv(name) => SecretSource::Env(name.clone()),
        };
        StorageKey::from_hex(source.read()?.expose()).map(Some)
    }
}

/// The 64-byte key that encrypts a node's files: the two keys of AES-256-XTS. Zeroed on drop.
#[derive(Clone, PartialEq, Eq)]
pub struct StorageKey(Zeroizing<[u8; 64]>);

/// Error returned when the storage key cannot be loaded.
#[derive(Debug, thiserror::Error)]
pub enum KeyError {
    /// The key could not be read.
    #[error("cannot read the storage key")]
    Unreadable(#[from] SecretError),
    /// The key is not 128 hexadecimal digits.
    #[error("the storage key must be 128 hexadecimal digits; generate one with: openssl rand -hex 64")]
    NotAKey,
}

impl StorageKey {
    /// Returns the raw key.
    #[must_use]
    pub fn bytes(&self) -> &[u8; 64] {
        &self.0
    }

    fn from_hex(text: &str) -> Result<Self, KeyError> {
        let bytes = data_encoding::HEXLOWER_PERMISSIVE.decode(text.as_bytes()).map(Zeroizing::new);
        let bytes = bytes.map_err(|_digits| KeyError::NotAKey)?;
        let bytes = bytes.as_slice().try_into().map_err(|_length| KeyError::NotAKey)?;
        Ok(Self(Zeroizing::new(bytes)))
    }
}

impl fmt::Debug for StorageKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("StorageKey(…)")
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Settings;

    #[test]
    fn key_is_read_from_the_configured_source() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("storage.key");
        std::fs::write(&file, format!("{}\n", "0aF1".repeat(32))).unwrap();
        let text = format!("[storage]\nencryption = {{ key_file = {:?} }}", file.display().to_string());
        let settings = Settings::parse(&text, "x").unwrap();
        let key = settings.storage.encryption.read_key().unwrap().unwrap();
        assert_eq!(key.bytes()[..2], [0x0a, 0xf1]);
        assert!(!format!("{key:?}").contains("10"));

        std::fs::write(&file, "00".repeat(63)).unwrap();
        assert!(matches!(settings.storage.encryption.read_key(), Err(KeyError::NotAKey)));
        assert!(Encryption::Off.read_key().unwrap().is_none());
    }
}
