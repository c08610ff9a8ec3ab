//! Online backups of a whole cluster, and restoring them.
//!
//! The backup command reaches a running node through its [control socket](crate::control). For a stopped
//! node, it opens the data directory itself. In both cases the node opens a snapshot of every group, its own or
//! a peer's (`selection`, `group_copy`). Low-priority threads then read one group after the other, audit its
//! ledger, and emit [`BackupRecord`]s. Sales continue meanwhile, and the database files grow by the pages that
//! they change.
//!
//! ```text
//! copy ──pieces──► encrypt ──► FOLDER/state.sealed, FOLDER/backup.json ──► read back and verified
//!                                         │
//!                                         └──pieces──► restore ──► log.redb, state.redb, keys/, cluster/, pictures/
//! ```
//!
//! Continuous backup (`archive`) uses the same records, encryption and restore.
//!
//! A backup contains personal data and the ticket signing keys, so it is encrypted with a key stored outside
//! its directory.
//!
//! A restored node is the only voter in its groups, because it may have forgotten votes and entries that it
//! had acknowledged. A former cluster member starts a new cluster with new certificates, so nodes of the old
//! cluster cannot connect to it.

mod archive;
mod confirmation;
mod copy;
mod decisions;
mod discarded;
mod erasures;
mod folder;
mod group_copy;
mod loading;
mod offline;
mod restore;
mod selection;
mod temporary;
mod verify;

pub use marquee_state::backup::BackupRecord;
use marquee_state::backup::encryption;
pub(crate) use marquee_state::backup::{
    BackupCoverage, BackupPreamble, BackupSummary, FORMAT_VERSION, GroupAudit, GroupAudits,
};

pub(crate) use self::archive::ArchiveError;
pub(crate) use self::archive::{
    ArchiveSource, ArchiveStore, ArchiveSupervisor, RestorePoint, is_archived_here, probe_archive,
};
pub use self::confirmation::confirm_restore;
pub(crate) use self::confirmation::is_restore_unconfirmed;
pub(crate) use self::copy::BackupSource;
pub use self::copy::start_backup;
pub(crate) use self::decisions::{DecisionList, DecisionReport, RestoredPositions, WithDecisions};
pub(crate) use self::folder::{BackupManifest, StaleCopy, read_manifest};
pub use self::folder::{BackupWriter, FolderError, KeyFile, read_records};
pub(crate) use self::group_copy::serve_group_copies;
pub(crate) use self::loading::BackupFolders;
pub(crate) use self::offline::OfflineCluster;
pub use self::restore::restore;
pub(crate) use self::restore::{RestoreBackupError, RestoreSummary};
pub(crate) use self::restore::{RestoreOptions, RestoreSource, restore_from};
pub(crate) use self::temporary::{TemporaryDir, TemporaryRestore};
pub(crate) use self::verify::verify;

/// The steps of a backup and a restore that need no files or threads. The cluster simulator runs them.
pub mod steps {
    pub use super::group_copy::CopyInfo;
    pub use super::restore::{adopt_box_offices, new_machine, read_holdings, resolve_restored_moves};
    pub use super::selection::{Selection, Selector, SnapshotOpener};
}
