//! Continuous backup to a directory or an S3-compatible store, and point-in-time restore.
//!
//! ```text
//! erasures/HISTORY-GROUP-FIRST-LAST-TIME     the ids that a segment erases; never deleted
//! revocations/GROUP/TIME-HISTORY-FIRST-LAST  the access that a segment revokes; never deleted
//! HISTORY/header                             the cluster's name and keys
//! HISTORY/images/HASH
//! HISTORY/GROUP/retired                      when the group was first seen without replicas
//! HISTORY/GROUP/CHAIN/mark                   how far the chain is known to reach
//! HISTORY/GROUP/CHAIN/log/LAST-FIRST         a segment of the committed log
//! HISTORY/GROUP/CHAIN/parts/TIME-INDEX/N     the backup records of a snapshot
//! HISTORY/GROUP/CHAIN/snapshots/TIME-INDEX   the number of parts; written last
//! ```
//!
//! A *history* is the life of a cluster between two restores. Its id derives from the cluster's certificate
//! authority or a standalone node's log file, both of which a restore replaces. A restore reads one history.
//!
//! A *chain* is an unbroken sequence of one group's entries, with snapshots along it. A leader continues the
//! newest chain only if its own log has that chain's last entry. Otherwise, because the entries were purged
//! during an outage or lost in a disaster recovery, it starts another chain. The time from the end of one chain
//! to the last entry in the first snapshot of the next is a *gap*.
//!
//! **Architecture invariant**: sales never wait for the archive. The archiver only reads what is already
//! committed, so two nodes that archive one group during a change of leader write the same entries, and need no
//! lock. Only a replica that is confirmed to be current starts a chain, writes a mark or completes a snapshot.

mod coverage;
mod decision_list;
mod directory;
#[cfg(test)]
mod fixture;
mod group_archiver;
mod layout;
mod node_archiver;
mod probe;
mod replay;
mod retention;
mod s3;
mod store;
mod supervisor;

use marquee_config::SecretError;
use marquee_services::operations::setup::archive::BucketFault;

pub(crate) use self::node_archiver::is_archived_here;
pub use self::probe::probe_archive;
pub use self::replay::{ArchiveSource, RestorePoint};
pub use self::store::ArchiveStore;
pub(crate) use self::supervisor::ArchiveSupervisor;
use super::FolderError;

/// Error returned when an archive cannot be written or read.
#[derive(Debug, thiserror::Error)]
pub enum ArchiveError {
    /// The settings are incomplete or invalid.
    #[error("cannot open the archive: {0}")]
    Settings(String),
    /// The encryption key cannot be read.
    #[error("cannot read the archive's key: {0}")]
    Key(#[from] FolderError),
    /// The S3 secret cannot be read.
    #[error(transparent)]
    Secret(#[from] SecretError),
    /// A request to the store failed.
    #[error("cannot access the archive: {0}")]
    Store(String),
    /// A request to the bucket failed for a common reason.
    #[error("cannot access the archive: {why}")]
    Bucket {
        /// The kind of failure.
        fault: BucketFault,
        /// The S3 client's message.
        why: String,
    },
    /// An object is missing, corrupt or cannot be decrypted.
    #[error("archive object {name}: {why}")]
    Damaged {
        /// The object's name within the archive.
        name: String,
        /// Description of the problem.
        why: String,
    },
    /// The node's own data cannot be read or encoded.
    #[error("cannot prepare the data for the archive: {0}")]
    Source(String),
    /// Two clusters use the same location.
    #[error("the archive contains another cluster's data; give each cluster its own location")]
    OtherCluster,
    /// The archive cannot restore the requested point in time.
    #[error("{0}")]
    Unavailable(String),
}

impl ArchiveError {
    /// Returns the reason for a failed request to the bucket, if it is a common one.
    #[must_use]
    pub const fn bucket_fault(&self) -> Option<BucketFault> {
        if let Self::Bucket { fault, .. } = self { Some(*fault) } else { None }
    }

    fn damaged(name: &str, why: impl std::fmt::Display) -> Self {
        Self::Damaged { name: name.to_owned(), why: why.to_string() }
    }

    fn from_source(error: impl std::fmt::Display) -> Self {
        Self::Source(error.to_string())
    }
}
