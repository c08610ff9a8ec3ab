//! Restores a backup into a directory that is deleted after use.

use std::fs::{self, DirBuilder};
use std::io;
use std::os::unix::fs::DirBuilderExt;
use std::path::{Path, PathBuf};
use std::time::Duration;

use data_encoding::HEXLOWER;
use marquee_replication::{StorageKey, StoreOptions};
use marquee_state::keys::random_bytes;

use super::DecisionReport;
use super::restore::{RestoreBackupError, RestoreOptions, RestoreSource, RestoreSummary, restore_from};

/// The restored node never starts, so its certificate is never used.
const CERTIFICATE_LIFETIME: Duration = Duration::from_secs(24 * 3_600);

/// A new directory that only this user can read. It is deleted on drop.
pub struct TemporaryDir(PathBuf);

/// A restored data directory, whose personal data is encrypted with a key that is never stored.
pub struct TemporaryRestore {
    pub(crate) store: StoreOptions,
    /// The node and the groups that were restored.
    pub summary: RestoreSummary,
    pub(crate) decisions: DecisionReport,
    _directory: TemporaryDir,
}

impl TemporaryDir {
    /// Creates a directory whose path is `prefix` followed by random characters.
    pub fn create(prefix: &Path) -> io::Result<Self> {
        let mut path = prefix.as_os_str().to_owned();
        path.push(format!("-{}", HEXLOWER.encode(&random_bytes::<8>())));
        DirBuilder::new().mode(0o700).create(&path)?;
        Ok(Self(path.into()))
    }

    /// Returns the directory's path, which exists until this value is dropped.
    pub fn path(&self) -> &Path {
        &self.0
    }
}

impl Drop for TemporaryDir {
    fn drop(&mut self) {
        // Ignore errors: only this user can read leftovers.
        let _ = fs::remove_dir_all(&self.0);
    }
}

impl TemporaryRestore {
    /// Restores `source` into a new subdirectory of `parent`, even if groups are missing. `excluded` has the ids of the
    /// revocations that are not repeated.
    pub fn new(
        source: &dyn RestoreSource,
        parent: &Path,
        excluded: &[String],
    ) -> Result<Self, RestoreBackupError> {
        let directory = TemporaryDir::create(&parent.join("marquee-restore"))
            .map_err(|source| RestoreBackupError::Io { path: parent.to_owned(), source })?;
        let key = StorageKey::new(random_bytes()).ok();
        let store = StoreOptions { key, ..StoreOptions::new(directory.path()) };
        let options = RestoreOptions {
            certificate_lifetime: CERTIFICATE_LIFETIME,
            accept_loss: true,
            excluded,
            report_discarded: None,
        };
        let (summary, decisions) = restore_from(source, &store, options)?;
        Ok(Self { store, summary, decisions, _directory: directory })
    }
}
