//! `log.witness`: the number of `log.redb` commits that are known to be durable.
//!
//! After a crash, the database rolls back a last commit whose checksums do not match, assuming that the write
//! was torn. It cannot distinguish that from a complete, acknowledged commit that was corrupted later. The
//! witness file detects this case: it stores the commit count after each commit's fsync, so a log with a
//! lower count has lost a complete commit.
//!
//! The witness is not synced, since that would double the disk cost of a sale. After a power failure it may
//! be a few seconds behind, so the loss of commits from those seconds goes undetected. If the witness is
//! missing or corrupt, the check is skipped.

use std::fs::File;
use std::io;
use std::os::unix::fs::FileExt;

use super::error::StoreError;
use super::record::{add_checksum, read_u64, verify_checksum};
use super::{DatabaseFile, StoreOptions, open_path};

pub(super) struct CommitWitness(File);

impl CommitWitness {
    /// Opens `log.witness` and checks that the log has at least as many commits as that file records. The
    /// check is skipped if `commits` is 0, which means that the log is new or from an older version.
    ///
    /// # Errors
    /// [`StoreError::Damaged`] if the file records more commits than the log has.
    pub(super) fn open(options: &StoreOptions, commits: u64) -> Result<Self, StoreError> {
        let file = options.data_dir.join("log.witness");
        let failed = |source| StoreError::Io { file: file.clone(), source };
        let witness = Self(open_path(&file).map_err(failed)?);
        if commits > 0 && witness.read_count().is_some_and(|seen| seen > commits) {
            let damage = format!(
                "its most recent writes are missing, because of disk corruption or because it is an \
                 older copy. In a cluster, join this node again. On a standalone node, remove {} to \
                 continue without its last sales; `marquee payments reconcile` finds the buyers who paid \
                 for them",
                file.display()
            );
            return Err(StoreError::Damaged { file: options.file_path(DatabaseFile::Log), damage });
        }
        // Sync now, so that a count from a different log cannot reappear after a power failure.
        witness.write_count(commits).and_then(|()| witness.0.sync_data()).map_err(failed)?;
        Ok(witness)
    }

    /// Records that `commits` commits are durable.
    pub(super) fn write_count(&self, commits: u64) -> io::Result<()> {
        self.0.write_all_at(&encode_count(commits), 0)
    }

    fn read_count(&self) -> Option<u64> {
        let mut sealed = encode_count(0);
        self.0.read_exact_at(&mut sealed, 0).ok()?;
        decode_count(&sealed)
    }
}

/// Encodes a commit count, as stored in both the witness and the log.
pub(super) fn encode_count(commits: u64) -> Vec<u8> {
    add_checksum(0, 0, &commits.to_le_bytes())
}

/// Decodes a commit count. Returns `None` if the record is corrupt.
pub(super) fn decode_count(record: &[u8]) -> Option<u64> {
    verify_checksum(0, 0, record).and_then(read_u64).ok()
}
