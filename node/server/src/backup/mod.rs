//! Online backups of a whole cluster, and restoring them.
//!
//! The backup command reaches a running node through its [control socket](crate::control). For a stopped
//! node, it opens the data directory itself. In both cases the node opens a snapshot of every group, its own or
//! a peer's (`selection`, `group_copy`). Low-priority threads then read one group after the other, audit its
//! ledger, and emit [`BackupRecord`](marquee_state::backup::BackupRecord)s. Sales continue meanwhile, and the database
//! files grow by the pages that they change.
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
pub mod group_copy;
mod loading;
mod offline;
pub mod restore;
pub mod selection;
mod temporary;
pub mod verify;

pub(crate) use self::archive::{ArchiveError, ArchiveSupervisor, is_archived_here};
pub use self::archive::{ArchiveSource, ArchiveStore, RestorePoint, probe_archive};
pub use self::confirmation::{confirm_restore, is_restore_unconfirmed};
pub(crate) use self::copy::BackupSource;
pub use self::copy::start_backup;
pub use self::decisions::{DecisionList, DecisionReport, RestoredPositions, WithDecisions};
pub use self::folder::{
    BackupManifest, BackupWriter, FolderError, KeyFile, StaleCopy, read_manifest, read_records,
};
pub(crate) use self::group_copy::serve_group_copies;
pub use self::loading::BackupFolders;
pub use self::offline::OfflineCluster;
pub(crate) use self::restore::RestoreBackupError;
pub use self::restore::{RestoreOptions, RestoreSource, RestoreSummary, restore, restore_from};
pub use self::temporary::{TemporaryDir, TemporaryRestore};
pub use self::verify::verify;

/// The steps of a backup and a restore that need no files or threads. The cluster simulator runs them.
pub mod steps {}
