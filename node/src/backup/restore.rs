//! Restores a node's data directory from backups.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};

use marquee_cluster::identity::{Belonging, BelongingError};
use marquee_cluster::pictures;
use marquee_replication::{
    GroupId, GroupRestoration, NodeId, Restoration, RestoreError, StoreError, StoreOptions,
};
use marquee_state::catalog::showcase::PictureHash;
use marquee_state::directory::DIRECTORY;
use marquee_state::keys::{KeyError, KeyFolder};
use marquee_state::machine::{Audience, Machine};

use super::folder::{self, FolderError, KeyFile};
use super::{Beginning, FoundAll, Piece};

/// Staging subdirectory in which the files are built before they are moved into place.
const DRAFT: &str = "restoring";
/// The restored files and directories, in the order in which they are moved from the staging directory into
/// place. If a restore is interrupted in between, a starting node finds the log without the state and reports
/// the mismatch.
const PARTS: [&str; 5] = ["log.redb", "keys", "cluster", pictures::KEPT, "state.redb"];

/// The file that is moved last.
const LAST: &str = "state.redb";

/// Error returned when a restore fails.
#[derive(Debug, thiserror::Error)]
pub enum RestoreFailed {
    /// The backup cannot be read.
    #[error(transparent)]
    Folder(#[from] FolderError),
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
    Belonging(#[from] BelongingError),
    /// No backup contains the cluster directory, the replicated record of which group owns each venue.
    #[error(
        "none of these backups contains the cluster's directory (group {DIRECTORY}); add the backup of a \
         node that holds it (--from can be repeated)"
    )]
    NoDirectory,
    /// The backups come from different clusters.
    #[error("these backups are from different clusters")]
    Strangers,
}

/// Summary of a restore.
#[derive(Debug, Clone, PartialEq)]
pub struct Restored {
    /// The restored node's id, which is unchanged.
    pub node: NodeId,
    /// The name of the newly started cluster, or `None` for a standalone node.
    pub cluster: Option<String>,
    /// Each group's audit result from backup time.
    pub found: FoundAll,
    /// The former cluster's other nodes, which are now locked out.
    pub lost: BTreeSet<NodeId>,
    /// The cluster's groups that are in none of the backups.
    pub missing: BTreeSet<GroupId>,
}

/// Restores a node's data directory, given in `options`, from one or more backups and their keys. If several
/// backups contain the same Raft group, the newest copy is used.
///
/// # Errors
/// If a backup is corrupt or the directory already has a node's data. The directory is then left unchanged.
pub fn restore(
    from: &[(PathBuf, KeyFile)],
    options: &StoreOptions,
    certificate_lifetime: Duration,
) -> Result<Restored, RestoreFailed> {
    let data_dir = &options.data_dir;
    let draft = data_dir.join(DRAFT);
    // If the last file is still staged, the files in place are from an interrupted restore.
    if draft.join(LAST).exists() && !data_dir.join(LAST).exists() {
        remove_parts(data_dir);
    }
    if PARTS.iter().any(|part| data_dir.join(part).exists()) {
        return Err(RestoreFailed::Taken(data_dir.clone()));
    }
    let io_error = |path: &Path| {
        let path = path.to_owned();
        move |source| RestoreFailed::Io { path, source }
    };
    // Remove the staging directory of an earlier attempt.
    if draft.exists() {
        fs::remove_dir_all(&draft).map_err(io_error(&draft))?;
    }
    fs::create_dir_all(&draft).map_err(io_error(&draft))?;
    let made = make(from, &StoreOptions { data_dir: draft.clone(), ..options.clone() }, certificate_lifetime);
    let placed = made.and_then(|restored| {
        for part in PARTS.iter().filter(|part| draft.join(part).exists()) {
            fs::rename(draft.join(part), data_dir.join(part)).map_err(io_error(&data_dir.join(part)))?;
        }
        fs::File::open(data_dir).and_then(|folder| folder.sync_all()).map_err(io_error(data_dir))?;
        Ok(restored)
    });
    if placed.is_err() {
        remove_parts(data_dir);
    }
    // Ignore errors: a leftover staging directory is harmless.
    let _ = fs::remove_dir_all(&draft);
    placed
}

/// Deletes the files that a restore moved into place. The next restore detects any that remain.
fn remove_parts(data_dir: &Path) {
    for part in PARTS {
        let part = data_dir.join(part);
        let _ = if part.is_dir() { fs::remove_dir_all(&part) } else { fs::remove_file(&part) };
    }
}

fn make(
    from: &[(PathBuf, KeyFile)],
    options: &StoreOptions,
    certificate_lifetime: Duration,
) -> Result<Restored, RestoreFailed> {
    let chosen = choose(from)?;
    let mut first: Option<Beginning> = None;
    let (mut found, mut members, mut missing) = (FoundAll::new(), BTreeSet::new(), BTreeSet::new());
    let restoration = Restoration::begin(options)?;
    let masters = pictures::kept_folder(options);
    let since_1970 = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default();
    let now_ms = u64::try_from(since_1970.as_millis()).unwrap_or(u64::MAX);
    for (place, (folder, key)) in from.iter().enumerate() {
        let is_chosen = |group: GroupId| chosen.get(&group) == Some(&place);
        let mut group: Option<GroupRestoration<'_, Machine>> = None;
        let contents = folder::read(folder, key, &mut |piece| {
            match piece {
                Piece::Beginning(beginning) => {
                    if first.get_or_insert_with(|| beginning.clone()).cluster != beginning.cluster {
                        return Err(RestoreFailed::Strangers);
                    }
                    members.extend(beginning.members.iter().copied());
                    missing.extend(beginning.groups.iter().copied());
                }
                Piece::Group(head) if is_chosen(head.group) => {
                    let machine =
                        Machine::new(head.group, marquee_ledger::Options::default(), Audience::nobody());
                    group = Some(restoration.group(head.clone(), machine)?);
                }
                Piece::Rows(rows) => {
                    if let Some(group) = &mut group {
                        group.take(rows.clone())?;
                    }
                }
                Piece::GroupEnd(_) => {
                    if let (Some(group), Some(first)) = (group.take(), &first) {
                        group.finish(first.node, now_ms)?;
                    }
                }
                Piece::Picture(master) => {
                    let path = options.data_dir.join(pictures::KEPT);
                    let written = masters.write(&PictureHash::of(master).to_string(), master);
                    written.map_err(|source| RestoreFailed::Io { path, source })?;
                }
                Piece::Group(_) | Piece::End | Piece::Failed(_) => {}
            }
            Ok::<(), RestoreFailed>(())
        })?;
        found.extend(contents.found.into_iter().filter(|(group, _)| is_chosen(*group)));
    }
    let Some(beginning) = first else { return Err(RestoreFailed::NoDirectory) };
    KeyFolder::open(&options.data_dir)?.adopt(&beginning.keys)?;
    members.remove(&beginning.node);
    if let Some(cluster) = &beginning.cluster {
        Belonging::begin_anew(&options.data_dir, cluster, beginning.node, &members, certificate_lifetime)?;
    }
    missing.retain(|group| !found.contains_key(group));
    Ok(Restored { node: beginning.node, cluster: beginning.cluster, found, lost: members, missing })
}

/// Returns, for each group, the index of the backup with its newest state.
fn choose(from: &[(PathBuf, KeyFile)]) -> Result<BTreeMap<GroupId, usize>, RestoreFailed> {
    let mut latest: BTreeMap<GroupId, (u64, usize)> = BTreeMap::new();
    for (place, (folder, _key)) in from.iter().enumerate() {
        for (group, described) in folder::describe(folder)?.groups {
            let Some(group) = group.trim_start_matches('g').parse().ok().map(GroupId) else { continue };
            let known = latest.entry(group).or_insert((described.entry, place));
            if described.entry > known.0 {
                *known = (described.entry, place);
            }
        }
    }
    if !latest.contains_key(&DIRECTORY) {
        return Err(RestoreFailed::NoDirectory);
    }
    Ok(latest.into_iter().map(|(group, (_entry, place))| (group, place)).collect())
}
