//! Continuous backup settings.

use std::path::PathBuf;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use serde::Deserialize;

use crate::error::{ValidationRule, rule};
use crate::secret::{Secret, SecretSource};

const DAY: Duration = Duration::from_secs(24 * 3_600);

/// The keys from replicated settings, which must not be written to a plain file. [`ArchiveSettings`] has
/// only a path for its key, so that path is [`REPLICATED_KEY_PREFIX`] and an index into this list.
static REPLICATED_KEYS: Mutex<Vec<Secret>> = Mutex::new(Vec::new());
const REPLICATED_KEY_PREFIX: &str = "replicated-key:";

/// The archive that receives each group's snapshots and committed log.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct ArchiveSettings {
    /// A directory, or `s3://BUCKET/PREFIX`. If unset, nothing is archived.
    pub location: Option<String>,
    /// The file with the encryption key: 64 hexadecimal digits. Read it through [`Self::key`].
    pub key_file: Option<PathBuf>,
    /// URL of an S3-compatible server. If unset, Amazon S3 is used.
    pub endpoint: Option<String>,
    /// The bucket's region. Default: `us-east-1`.
    pub region: String,
    /// The S3 access key id.
    pub access_key_id: Option<String>,
    /// The S3 secret access key.
    pub secret_access_key: Option<SecretSource>,
    /// Interval between two snapshots of a group. Default: 6 h.
    #[serde(with = "crate::duration")]
    pub snapshot_interval: Duration,
    /// How far back a restore can reach. Default: 7 days.
    #[serde(with = "crate::duration")]
    pub retention: Duration,
    /// Number of log entries that each replica retains, so that archiving can resume after an outage.
    /// Default: 50,000.
    pub log_entries: u64,
    /// The session token of temporary S3 credentials.
    pub session_token: Option<SecretSource>,
}

/// The encryption key of an archive.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ArchiveKey {
    /// A file on this node.
    File(PathBuf),
    /// The hexadecimal digits from the cluster's replicated settings.
    Replicated(Secret),
}

impl Default for ArchiveSettings {
    fn default() -> Self {
        Self {
            location: None,
            key_file: None,
            endpoint: None,
            region: "us-east-1".to_owned(),
            access_key_id: None,
            secret_access_key: None,
            snapshot_interval: DAY / 4,
            retention: DAY * 7,
            log_entries: 50_000,
            session_token: None,
        }
    }
}

impl ArchiveSettings {
    /// Decodes `key_file`, which is not a real path if the settings are replicated.
    #[must_use]
    pub fn key(&self) -> Option<ArchiveKey> {
        let path = self.key_file.as_ref()?;
        let index =
            path.to_str().and_then(|text| text.strip_prefix(REPLICATED_KEY_PREFIX)?.parse::<usize>().ok());
        let keys = REPLICATED_KEYS.lock().unwrap_or_else(PoisonError::into_inner);
        let key = index.and_then(|index| keys.get(index).cloned());
        Some(key.map_or_else(|| ArchiveKey::File(path.clone()), ArchiveKey::Replicated))
    }

    /// Returns the [key](Self::key) in the form that other secrets have.
    #[must_use]
    pub fn key_source(&self) -> Option<SecretSource> {
        Some(match self.key()? {
            ArchiveKey::File(path) => SecretSource::File(path),
            ArchiveKey::Replicated(digits) => SecretSource::Text(digits),
        })
    }

    /// Returns the bucket and the prefix if the location is an `s3://` URL.
    #[must_use]
    pub fn bucket(&self) -> Option<(&str, &str)> {
        let path = self.location.as_deref()?.strip_prefix("s3://")?;
        Some(path.split_once('/').unwrap_or((path, "")))
    }

    pub(crate) fn validation_rules(&self) -> [ValidationRule; 8] {
        let is_name = |name: &str| {
            !name.is_empty()
                && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-._".contains(&byte))
        };
        let is_location = |location: &str| match self.bucket() {
            Some((bucket, _prefix)) => is_name(bucket),
            None => !location.is_empty() && !location.contains("://"),
        };
        let is_endpoint = |url: &str| {
            let rest = url.strip_prefix("https://").or_else(|| url.strip_prefix("http://"));
            rest.is_some_and(|rest| !rest.is_empty() && rest.bytes().all(|byte| byte.is_ascii_graphic()))
        };
        let has_credentials = self.access_key_id.is_some() && self.secret_access_key.is_some();
        let location = "cluster.archive.location";
        let periods = Duration::from_secs(1)..=DAY * 3_650;
        [
            rule(
                location,
                self.location.as_deref().is_none_or(is_location),
                "must be a directory or s3://BUCKET/PREFIX",
            ),
            rule(location, self.location.is_none() || self.key_file.is_some(), "also requires a key_file"),
            rule(
                location,
                self.bucket().is_none() || has_credentials,
                "also requires access_key_id and secret_access_key",
            ),
            rule(
                "cluster.archive.endpoint",
                self.endpoint.as_deref().is_none_or(is_endpoint),
                "must be an https:// or http:// URL",
            ),
            rule("cluster.archive.region", is_name(&self.region), "must be a region such as us-east-1"),
            rule(
                "cluster.archive.snapshot_interval",
                periods.contains(&self.snapshot_interval),
                "must be from 1s to 3650d",
            ),
            rule("cluster.archive.retention", periods.contains(&self.retention), "must be from 1s to 3650d"),
            rule(
                "cluster.archive.log_entries",
                (256..=10_000_000).contains(&self.log_entries),
                "must be from 256 to 10000000",
            ),
        ]
    }
}

/// Keeps a key in memory, and returns the `key_file` that refers to it. Equal keys get equal paths.
pub(crate) fn register_key(digits: &str) -> String {
    let mut keys = REPLICATED_KEYS.lock().unwrap_or_else(PoisonError::into_inner);
    let index = keys.iter().position(|key| key.expose() == digits).unwrap_or(keys.len());
    if index == keys.len() {
        keys.push(Secret::new(digits.to_owned()));
    }
    format!("{REPLICATED_KEY_PREFIX}{index}")
}

#[cfg(test)]
mod tests {
    use crate::Settings;

    #[test]
    fn incomplete_archive_settings_are_rejected() {
        for (lines, expected) in [
            ("location = \"/archive\"", "key_file"),
            ("location = \"gs://bucket\"\nkey_file = \"k\"", "s3://BUCKET/PREFIX"),
            ("location = \"s3://bucket/prefix\"\nkey_file = \"k\"", "access_key_id"),
            ("log_entries = 1", "from 256"),
        ] {
            let error = Settings::parse(&format!("[cluster.archive]\n{lines}"), "x").unwrap_err().to_string();
            assert!(error.contains(expected), "{error}");
        }
    }
}
