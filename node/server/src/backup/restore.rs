//! Restores a node's data directory.
//!
//! A [`RestoreSource`] loads groups and images into a staging directory. The remaining steps are the same for
//! every source: resolve the venue moves in progress, repeat the irreversible decisions, check the groups against the directory,
//! write the keys and the cluster membership, and move the files into place.

use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};
use std::{fs, io};

use bytes::Bytes;
use marquee_cluster::images;
use marquee_cluster::membership::identity::{ClusterMembership, MembershipFileError};
use marquee_cluster::migration::restored::resolve_moves;
use marquee_cluster::placement::check::{GroupHoldings, check_placements, directory_of};
use marquee_cluster::placement::shard_moves;
use marquee_cluster::settings::SettingsFile;
use marquee_ledger::FatalError;
use marquee_ledger::recovery::rollback::RollbackCause;
use marquee_replication::{
    GroupId, NodeId, OfflineEntry, Restoration, RestoreError, RestoredGroup, StoreError, StoreOptions,
};
use marquee_state::backup::{BackupPreamble, GroupAudits};
use marquee_state::catalog::presentation::ImageHash;
use marquee_state::directory::{self, DIRECTORY_GROUP, Directory, NodeStatus};
use marquee_state::keys::{KeyError, KeyFolder};
use marquee_state::machine::{Answer, GroupStateMachine, RegisteredComponent as _, Subscribers};
use marquee_state::rollback;
use marquee_state::secret_files::SecretFiles;

use super::confirmation;
use super::decisions::{DecisionList, DecisionReport, RestoredPositions, repeat_decisions};
use super::discarded::{DiscardedChanges, RestoredState};
use super::folder::{FolderError, KeyFile, StaleCopy};
use super::loading::BackupFolders;

/// Staging subdirectory in which the files are built before they are moved into place.
const STAGING_DIR: &str = "restoring";
/// The restored files and directories, in the order in which they are moved from the staging directory into
/// place. If a restore is interrupted in between, a starting node finds the log without the state and reports
/// the mismatch.
const RESTORED_FILES: [&str; 6] =
    [confirmation::MARKER_FILE, "log.redb", "keys", "cluster", images::MASTERS_DIRECTORY, "state.redb"];

/// The file that is moved last.
const LAST_MOVED_FILE: &str = "state.redb";

/// Error returned when a restore fails.
#[derive(Debug, thiserror::Error)]
pub enum RestoreBackupError {
    /// The backup cannot be read.
    #[error(transparent)]
    Folder(#[from] FolderError),
    /// The archive cannot be read, or does not cover the requested time.
    #[error(transparent)]
    Archive(#[from] super::ArchiveError),
    /// The data directory already contains a node's data.
    #[error("{} already contains a node's data; use a new directory", .0.display())]
    Taken(PathBuf),
    /// The data directory cannot be written.
    #[error("{}: {source}", path.display())]
    Io {
        /// The affected file or directory.
        path: PathBuf,
        /// The underlying I/O error.
        source: io::Error,
    },
    /// The databases cannot be created.
    #[error(transparent)]
    Store(#[from] StoreError),
    /// A group's state cannot be restored.
    #[error(transparent)]
    State(#[from] RestoreError),
    /// The keys cannot be written.
    #[error(transparent)]
    Keys(#[from] KeyError),
    /// The cluster membership files cannot be written.
    #[error(transparent)]
    Belonging(#[from] MembershipFileError),
    /// No backup contains the cluster directory, the replicated record of which group owns each venue.
    #[error(
        "none of these backups contains the cluster's directory (group {DIRECTORY_GROUP}); add the backup of a \
         node that holds it (--from can be repeated)"
    )]
    NoDirectory,
    /// The backups come from different clusters.
    #[error("these backups are from different clusters")]
    Strangers,
    /// The restored state cannot be read.
    #[error("cannot read the restored state: {0}")]
    Unreadable(#[from] FatalError),
    /// Venues or account shards are not where the directory places them. Each string describes one.
    #[error(
        "the groups do not fit together, so nothing was restored: {}. Restore one backup of the whole cluster, \
         or repeat the command with --accept-loss",
        .0.join("; ")
    )]
    Inconsistent(Vec<String>),
}

/// Summary of a restore.
#[derive(Debug, Clone, PartialEq)]
pub struct RestoreSummary {
    /// The restored node's id, which is unchanged.
    pub node: NodeId,
    /// The name of the newly started cluster, or `None` for a standalone node.
    pub cluster: Option<String>,
    /// The time at which the restored history ends, in Unix milliseconds.
    pub until_ms: u64,
    /// Each group's audit result from backup time.
    pub found: GroupAudits,
    /// The former cluster's other nodes, which are now locked out.
    pub lost: BTreeSet<NodeId>,
    /// The cluster's groups that are in none of the backups.
    pub missing: BTreeSet<GroupId>,
    /// The groups whose copy may lack changes made before its backup.
    pub stale: BTreeMap<GroupId, StaleCopy>,
    /// The owner of each venue whose move was completed or undone, by venue number.
    pub resolved_moves: BTreeMap<u32, GroupId>,
    /// Descriptions of the venues and account shards that are not where the directory places them.
    pub problems: Vec<String>,
}

/// Settings of a restore that apply to every source.
#[derive(Debug, Clone, Copy)]
pub struct RestoreOptions<'o> {
    /// Lifetime of the restored node's certificate.
    pub certificate_lifetime: Duration,
    /// Whether to restore even if venues or account shards are missing or misplaced.
    pub accept_loss: bool,
    /// The ids of the revocations that are not repeated.
    pub excluded: &'o [String],
    /// Prints the result of the search for discarded changes. `None` skips the search.
    pub report_discarded: Option<fn(&str)>,
}

/// Stored copies of a cluster's groups.
pub trait RestoreSource {
    /// Restores the groups, which must include the directory's, and the images into `target`. The node in the
    /// returned header must be each group's only voter, and no group's time may advance.
    fn load(&self, target: &RestoreTarget<'_>) -> Result<LoadedGroups, RestoreBackupError>;

    /// Returns the time at which the restored history ends, in Unix milliseconds. `None` means the time of the backup.
    fn until_ms(&self) -> Option<u64> {
        None
    }

    /// Returns the known irreversible decisions, including all that were made after `restored`.
    fn decisions(&self, _restored: &RestoredPositions) -> Result<DecisionList, RestoreBackupError> {
        Ok(DecisionList::default())
    }

    /// Loads the last state of the history that continues after the restored one. Returns `None` without an archive.
    fn load_final(
        &self,
        _restored: &BackupPreamble,
        _target: &RestoreTarget<'_>,
    ) -> Result<Option<FinalGroups>, RestoreBackupError> {
        Ok(None)
    }
}

/// The result of [`RestoreSource::load_final`].
pub struct FinalGroups {
    /// The groups that were loaded. Empty if the restored state is the archive's last one.
    pub(crate) loaded: Vec<GroupId>,
    /// The groups whose archive reaches the last time at which the cluster is known to have run.
    pub(crate) complete: Vec<GroupId>,
}

/// The staging directory that a [`RestoreSource`] fills.
pub struct RestoreTarget<'t> {
    pub(crate) restoration: &'t Restoration,
    pub(super) options: &'t StoreOptions,
}

impl RestoreTarget<'_> {
    pub(crate) fn write_image(&self, master: &[u8]) -> Result<(), RestoreBackupError> {
        let path = self.options.data_dir.join(images::MASTERS_DIRECTORY);
        let written =
            images::masters_folder(self.options).write(&ImageHash::from_content(master).to_string(), master);
        written.map_err(|source| RestoreBackupError::Io { path, source })
    }
}

/// The result of [`RestoreSource::load`].
pub struct LoadedGroups {
    /// The node to restore, with its keys and the former cluster's members and groups.
    pub(crate) preamble: BackupPreamble,
    /// One entry for each restored group.
    pub found: GroupAudits,
    /// See [`RestoreSummary::stale`].
    pub stale: BTreeMap<GroupId, StaleCopy>,
}

/// Restores a node's data directory, given in `options`, from one or more backups and their keys. If several
/// backups contain the same Raft group, the newest copy is used. The node changes nothing outside itself until
/// [`confirm_restore`](super::confirm_restore) is called.
///
/// # Errors
/// If a backup is corrupt, the groups do not fit together, or the directory already has a node's data. The
/// directory is then left unchanged.
pub fn restore(
    from: &[(PathBuf, KeyFile)],
    options: &StoreOptions,
    certificate_lifetime: Duration,
) -> Result<RestoreSummary, RestoreBackupError> {
    let restore_options =
        RestoreOptions { certificate_lifetime, accept_loss: false, excluded: &[], report_discarded: None };
    restore_from(&BackupFolders(from), options, restore_options).map(|(summary, _decisions)| summary)
}

/// Like [`restore`], from any source.
pub fn restore_from(
    source: &dyn RestoreSource,
    options: &StoreOptions,
    restore_options: RestoreOptions<'_>,
) -> Result<(RestoreSummary, DecisionReport), RestoreBackupError> {
    let data_dir = &options.data_dir;
    let draft = data_dir.join(STAGING_DIR);
    // If the last file is still staged, the files in place are from an interrupted restore.
    if draft.join(LAST_MOVED_FILE).exists() && !data_dir.join(LAST_MOVED_FILE).exists() {
        remove_restored_files(data_dir);
    }
    // A marker alone is left over from a rehearsal whose data was deleted.
    if RESTORED_FILES.iter().any(|part| *part != confirmation::MARKER_FILE && data_dir.join(part).exists()) {
        return Err(RestoreBackupError::Taken(data_dir.clone()));
    }
    let io_error = |path: &Path| {
        let path = path.to_owned();
        move |source| RestoreBackupError::Io { path, source }
    };
    // Remove the staging directory of an earlier attempt.
    if draft.exists() {
        fs::remove_dir_all(&draft).map_err(io_error(&draft))?;
    }
    fs::create_dir_all(&draft).map_err(io_error(&draft))?;
    let made =
        build_data_dir(source, &StoreOptions { data_dir: draft.clone(), ..options.clone() }, restore_options);
    let placed = made.and_then(|restored| {
        confirmation::write_marker(&draft).map_err(io_error(&draft))?;
        for part in RESTORED_FILES.iter().filter(|part| draft.join(part).exists()) {
            fs::rename(draft.join(part), data_dir.join(part)).map_err(io_error(&data_dir.join(part)))?;
        }
        fs::File::open(data_dir).and_then(|folder| folder.sync_all()).map_err(io_error(data_dir))?;
        Ok(restored)
    });
    if placed.is_err() {
        remove_restored_files(data_dir);
    }
    // Ignore errors: a leftover staging directory is harmless.
    let _ = fs::remove_dir_all(&draft);
    placed
}

/// Deletes the files that a restore moved into place. The next restore detects any that remain.
fn remove_restored_files(data_dir: &Path) {
    for part in RESTORED_FILES {
        let part = data_dir.join(part);
        let _ = if part.is_dir() { fs::remove_dir_all(&part) } else { fs::remove_file(&part) };
    }
}

fn build_data_dir(
    source: &dyn RestoreSource,
    options: &StoreOptions,
    RestoreOptions { certificate_lifetime, accept_loss, excluded, report_discarded }: RestoreOptions<'_>,
) -> Result<(RestoreSummary, DecisionReport), RestoreBackupError> {
    let restoration = Restoration::begin(options)?;
    let since_1970 = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default();
    let now_ms = u64::try_from(since_1970.as_millis()).unwrap_or(u64::MAX);
    let LoadedGroups { preamble: beginning, found, stale } =
        source.load(&RestoreTarget { restoration: &restoration, options })?;
    let groups = Vec::from_iter(found.keys().copied());
    let positions = RestoredPositions::read(&restoration, &groups)?;
    let resolved_moves = resolve_restored_moves(&restoration, &found)?;
    let files = SecretFiles::new(options.key.as_ref());
    let keys = KeyFolder::open(&options.data_dir)?.with_files(&files);
    keys.import_secrets(&beginning.keys)?;
    let decisions = source.decisions(&positions)?;
    let report = repeat_decisions(&restoration, &positions, &decisions, excluded, &keys)?;
    let state = RestoredState {
        restoration: &restoration,
        preamble: &beginning,
        groups: &groups,
        positions: &positions,
        decisions: &decisions,
    };
    let discarded = report_discarded
        .map(|report| DiscardedChanges::find(source, &state, &options.data_dir, report))
        .transpose()?
        .unwrap_or_default();
    // Advance the time last, so that the ledger's last entry still tells when the lost changes begin.
    for &group in found.keys() {
        let restored = restoration.open_group(group, new_machine(group))?;
        let mut entry = rollback::log_entry(group, RollbackCause::Restore, restored.level(), now_ms);
        restored.finish(beginning.node, now_ms)?;
        if group == DIRECTORY_GROUP {
            adopt_box_offices(&restoration, &|group| found.contains_key(&group), beginning.node, &mut entry)?;
            revoke_edge_credentials(&restoration, &mut entry)?;
        }
        // The group's log is now ahead of its state, so nothing else can be applied to it.
        restoration.append_entry(group, &entry)?;
        discarded.append(&restoration, group, &entry)?;
    }
    let holdings = read_holdings(&restoration, &found, usize::MAX)?;
    let problems: Vec<String> = check_placements(&holdings).iter().map(ToString::to_string).collect();
    if !problems.is_empty() && !accept_loss {
        return Err(RestoreBackupError::Inconsistent(problems));
    }
    let mut missing: BTreeSet<GroupId> = beginning.groups.iter().copied().collect();
    for (group, replicas) in directory_of(&holdings).into_iter().flat_map(|directory| &directory.replicas) {
        // A group without replicas was written off.
        _ = if replicas.is_empty() { missing.remove(group) } else { missing.insert(*group) };
    }
    missing.retain(|group| !found.contains_key(group));
    let mut members: BTreeSet<NodeId> = beginning.members.iter().copied().collect();
    members.remove(&beginning.node);
    if let Some(cluster) = &beginning.cluster {
        ClusterMembership::recreate_cluster_with(
            &options.data_dir,
            &files,
            cluster,
            beginning.node,
            &members,
            certificate_lifetime,
        )?;
        let state = restoration.snapshot()?;
        let directory = directory::Snapshot::new(&state, &DIRECTORY_GROUP.table_prefix());
        SettingsFile::new(&options.data_dir, &files).restore(&directory, &keys.secret("requests")?)?;
    }
    let BackupPreamble { node, cluster, made_ms, .. } = beginning;
    let until_ms = source.until_ms().unwrap_or(made_ms);
    let summary = RestoreSummary {
        node,
        cluster,
        until_ms,
        found,
        lost: members,
        missing,
        stale,
        resolved_moves,
        problems,
    };
    Ok((summary, report))
}

/// Adds commands to the directory's `entry` that give the restored groups of confined box offices to `node`. The node
/// must not conclude this from leading such a group, because a compromised box office can hand over its leadership. A
/// stolen box office's group is left out, because its log may be forged.
///
/// # Errors
/// If the restored directory cannot be read.
pub fn adopt_box_offices(
    restoration: &Restoration,
    is_restored: &dyn Fn(GroupId) -> bool,
    node: NodeId,
    entry: &mut OfflineEntry,
) -> Result<(), RestoreBackupError> {
    let state = restoration.snapshot()?;
    for change in directory::Snapshot::new(&state, &DIRECTORY_GROUP.table_prefix()).all_as_changes()? {
        let directory::Change::Office(office) = change else { continue };
        if office.node == node || office.stolen_ms.is_some() || !is_restored(office.group()) {
            continue;
        }
        for command in [
            directory::Command::SetStatus { node: office.node, status: NodeStatus::Removed },
            directory::Command::AdoptGroup { group: office.group(), node },
        ] {
            entry.commands.push(Directory::command(None, command).encode());
        }
    }
    Ok(())
}

/// Adds commands to the directory's `entry` that revoke all edge credentials. Each pins the former certificate
/// authority, so no edge node can use it.
fn revoke_edge_credentials(
    restoration: &Restoration,
    entry: &mut OfflineEntry,
) -> Result<(), RestoreBackupError> {
    let state = restoration.snapshot()?;
    for change in directory::Snapshot::new(&state, &DIRECTORY_GROUP.table_prefix()).all_as_changes()? {
        let directory::Change::EdgeCredential(credential) = change else { continue };
        let command = directory::Command::RevokeEdgeCredential { id: credential.id() };
        entry.commands.push(Directory::command(None, command).encode());
    }
    Ok(())
}

/// Returns a state machine for restoring a group. Nothing listens to its changes.
#[must_use]
pub fn new_machine(group: GroupId) -> GroupStateMachine {
    GroupStateMachine::new(group, marquee_ledger::Options::default(), Subscribers::empty())
}

/// Completes or undoes the venue and shard moves in progress, and returns the owner of each affected venue. The
/// keys of `groups` are the restored groups.
///
/// # Errors
/// If a restored group cannot be read or written.
pub fn resolve_restored_moves<T>(
    restoration: &Restoration,
    groups: &BTreeMap<GroupId, T>,
) -> Result<BTreeMap<u32, GroupId>, RestoreBackupError> {
    let mut open: BTreeMap<GroupId, RestoredGroup<'_, GroupStateMachine>> = BTreeMap::new();
    let mut apply = |group: GroupId, command: Bytes| -> Result<Answer, RestoreBackupError> {
        let restored = match open.entry(group) {
            Entry::Occupied(entry) => entry.into_mut(),
            Entry::Vacant(entry) => entry.insert(restoration.open_group(group, new_machine(group))?),
        };
        Ok(restored.apply(&[command])?.pop().unwrap_or(Answer::Unreadable))
    };
    let holdings = read_holdings(restoration, groups, 0)?;
    for (group, command) in shard_moves::commands_after_restore(&holdings) {
        apply(group, command.encode())?;
    }
    resolve_moves(&holdings, &mut apply)
}

/// Reads the holdings of the restored groups, which are the keys of `groups`.
///
/// # Errors
/// If a restored group cannot be read.
pub fn read_holdings<T>(
    restoration: &Restoration,
    groups: &BTreeMap<GroupId, T>,
    accounts_max: usize,
) -> Result<BTreeMap<GroupId, GroupHoldings>, RestoreBackupError> {
    let state = restoration.snapshot()?;
    groups.keys().map(|group| Ok((*group, GroupHoldings::read(&state, *group, accounts_max)?))).collect()
}
