//! `log.witness`: how many commits of `log.redb` are known to have reached the disk.
//!
//! After a crash the database undoes a last commit whose checksums do not fit, taking it for one that the power cut in two. It
//! cannot tell that from a whole commit of which a bit rotted later, and whose buyers were answered. The witness can: it is written
//! after each commit's fsync, so a log that counts fewer commits has lost one that was whole.
//!
//! It is not synced, which would double what a sale costs the disk. After a power cut it may be some seconds behind, and proves
//! nothing about those. One that is missing or damaged proves nothing at all.

use std::fs::File;
use std::io;
use std::os::unix::fs::FileExt;

use super::error::StoreError;
use super::record::{read_u64, seal, unseal};
use super::{StoreOptions, Volume, open_path};

pub(super) struct Witness(File);

impl Witness {
    /// Opens the witness of a log that counts so many commits. A log that counts none is new, or older than witnesses.
    ///
    /// # Errors
    /// [`StoreError::Damaged`] when the log had more.
    pub(super) fn open(options: &StoreOptions, commits: u64) -> Result<Self, StoreError> {
        let file = options.data_dir.join("log.witness");
        let failed = |source| StoreError::Io { file: file.clone(), source };
        let witness = Self(open_path(&file).map_err(failed)?);
        if commits > 0 && witness.seen().is_some_and(|seen| seen > commits) {
            let damage = format!(
                "it has lost what was written last: the disk rots, or it is an older copy. In a cluster, let this node join anew. \
                 If it stands alone, remove {} to go on without its last sales; `marquee payments reconcile` finds who paid for them",
                file.display()
            );
            return Err(StoreError::Damaged { file: options.file(Volume::Log), damage });
        }
        // What it saw of another log must not come back after a power cut.
        witness.note(commits).and_then(|()| witness.0.sync_data()).map_err(failed)?;
        Ok(witness)
    }

    /// So many commits are on the disk.
    pub(super) fn note(&self, commits: u64) -> io::Result<()> {
        self.0.write_all_at(&record(commits), 0)
    }

    fn seen(&self) -> Option<u64> {
        let mut sealed = record(0);
        self.0.read_exact_at(&mut sealed, 0).ok()?;
        commits_in(&sealed)
    }
}

/// A number of commits, as the witness and the log keep it.
pub(super) fn record(commits: u64) -> Vec<u8> {
    seal(0, 0, &commits.to_le_bytes())
}

/// None if it is damaged.
pub(super) fn commits_in(record: &[u8]) -> Option<u64> {
    unseal(0, 0, record).and_then(read_u64).ok()
}
