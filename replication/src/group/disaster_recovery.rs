//! Disaster recovery: one replica continues as a group's sole voter after the others are permanently lost.
//!
//! An operator must start the recovery, after making sure that no other replica is still selling tickets. The
//! recovery appends the membership entry that a leader would have written to make this node the only voter.
//! When Raft starts again, it needs no other vote, and everything in its log is committed. [`SurvivingNode`] does this
//! on a stopped node, and [`Group::force_sole_voter`] on a running one.
//!
//! The recovery first discards the entries that this replica does not know to be committed. A later leader may
//! have replaced them, and applying them would then issue the same identifiers for different commands.
//!
//! **Possible data loss**: a command is acknowledged once a majority of the voters has it, so the lost
//! replicas may have had commands that this one lacks or discards.

use std::collections::{BTreeMap, BTreeSet};

use futures_util::future::BoxFuture;
use openraft::async_runtime::watch::WatchReceiver;
use openraft::{BasicNode, EntryPayload, Membership, StoredMembership};
use serde::{Deserialize, Serialize};

use super::consensus::{
    ConsensusEntry, ConsensusLeaderId, ConsensusVote, decode_membership, decode_vote, encode_vote,
    entry_from_record, entry_to_record, to_log_id,
};
use super::members::Members;
use super::offline_log::OfflineEntry;
use super::{Group, GroupError, GroupInner, Quorum, startup, state_recovery};
use crate::identity::{GroupId, Level, NodeId};
use crate::machine::Machine;
use crate::store::log::{LogChange, LogMetadata};
use crate::store::progress::ApplyProgress;
use crate::store::record::{LogPoint, RecordCorruption};
use crate::store::{OfflineFiles, StoreError, StoreOptions};

/// The number of terms that a recovery skips. The lost nodes may have held elections that no surviving replica saw.
/// Other nodes remember those terms, and ignore leader hints and seat availability from earlier ones.
const TERM_GAP: u64 = 1 << 20;

/// A group in which this node is one of several voters, and so cannot form a quorum alone.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StrandedGroup {
    /// The group's id.
    pub group: GroupId,
    /// The index of the last entry that this replica knows to be committed. A recovery discards later ones.
    pub index: u64,
    /// The other voters.
    pub others: BTreeSet<NodeId>,
}

/// The files of a stopped node whose peers are lost.
pub struct SurvivingNode {
    files: OfflineFiles,
    node: NodeId,
}

impl SurvivingNode {
    /// Opens the files of a stopped node.
    ///
    /// # Errors
    /// Same as [`inspect_state`](crate::inspect_state).
    pub fn open(options: &StoreOptions, node: NodeId) -> Result<Self, StoreError> {
        Ok(Self { files: OfflineFiles::open(options)?, node })
    }

    /// Like [`open`](Self::open), on backends instead of files, for simulation.
    ///
    /// # Errors
    /// Fails if the databases cannot be opened.
    #[cfg(feature = "testing")]
    pub fn open_with(
        log: impl redb::StorageBackend,
        state: impl redb::StorageBackend,
        options: &StoreOptions,
        node: NodeId,
    ) -> Result<Self, StoreError> {
        Ok(Self { files: OfflineFiles::open_with(log, state, options)?, node })
    }

    /// Returns the groups in which this node is one of several voters.
    ///
    /// # Errors
    /// Fails if the files cannot be read, or if a group's state is missing, since no replica could supply it
    /// once the others are removed.
    pub fn stranded_groups(&self) -> Result<Vec<StrandedGroup>, StoreError> {
        let state = self.files.begin_state_read()?;
        let all = ApplyProgress::read_all(&state)
            .map_err(|error| self.corruption_error("the progress of a group", &error.format_chain()))?;
        let mut all: BTreeMap<u64, ApplyProgress> = all.into_iter().collect();
        for group in self.files.group_ids()? {
            all.entry(group).or_default();
        }
        let mut widowed = Vec::new();
        for (group, progress) in all {
            let log = self.files.log_metadata(group)?;
            // The replica was deleted, although a crash may have left its log behind.
            if progress.applied.is_none() && log.deleted >= log.last {
                continue;
            }
            if state_recovery::is_needed(&progress, &log) {
                return Err(self.files.corruption_error(&format!(
                    "the state of group g{group} is missing or older than its log; recover from another \
                     node, or restore a backup"
                )));
            }
            let mut others = self.members(group, &progress)?.voters;
            if others.remove(&self.node) && !others.is_empty() {
                widowed.push(StrandedGroup {
                    group: GroupId(group),
                    index: committed_index(&log, progress.applied.map_or(0, |applied| applied.index)),
                    others,
                });
            }
        }
        Ok(widowed)
    }

    /// Returns a group's members according to the latest membership entry in the log or the state.
    fn members(&self, group: u64, progress: &ApplyProgress) -> Result<Members, StoreError> {
        let damaged = |damage: RecordCorruption| {
            self.corruption_error("the membership of a group", &damage.to_string())
        };
        let mut members = Members::new(&decode_membership(progress).map_err(damaged)?);
        let first = progress.applied.map_or(0, |applied| applied.index + 1);
        let end = self.files.log_metadata(group)?.last.map_or(0, |last| last.index + 1);
        if first < end {
            for record in self.files.read_log(group, first, end)? {
                let entry = entry_from_record(record).map_err(damaged)?;
                if let EntryPayload::Membership(changed) = entry.payload {
                    members = Members::new(&StoredMembership::new(None, changed));
                }
            }
        }
        Ok(members)
    }

    /// Makes this node the only voter of a group.
    ///
    /// # Errors
    /// Fails if the files cannot be read or written.
    pub fn force_sole_voter(&self, of: &StrandedGroup) -> Result<(), StoreError> {
        self.write_recovery(of, None)
    }

    /// Makes this node the only voter of a group and appends an entry, atomically. `entry` gets the feature level of
    /// the group's state.
    ///
    /// # Errors
    /// Fails if the files cannot be read or written.
    pub fn force_sole_voter_and_append(
        &self,
        of: &StrandedGroup,
        entry: impl FnOnce(Level) -> OfflineEntry,
    ) -> Result<(), StoreError> {
        let progress = ApplyProgress::read_from_snapshot(&self.files.begin_state_read()?, of.group.0)
            .map_err(|error| self.corruption_error("the progress of a group", &error.format_chain()))?;
        self.write_recovery(of, Some(&entry(progress.level)))
    }

    fn write_recovery(&self, of: &StrandedGroup, next: Option<&OfflineEntry>) -> Result<(), StoreError> {
        let group = of.group.0;
        let found = self.files.log_metadata(group)?;
        let changes = recovery_changes(&found, self.node, of.index, &BTreeMap::new(), next)
            .map_err(|why| self.corruption_error("the Raft state of a group", &why))?;
        self.files.write_log_changes(&changes.map(|change| (group, change)))
    }

    fn corruption_error(&self, what: &str, why: &str) -> StoreError {
        self.files.corruption_error(&format!("{what} cannot be read: {why}"))
    }
}

/// The state of a running replica's log, from which a recovery chooses the replica to continue with.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RecoveryPosition {
    /// The index of the last entry that the replica knows to be committed, or 0 if it is empty.
    pub committed: u64,
    /// The term of the last entry, committed or not.
    pub last_term: u64,
    /// The index of that entry.
    pub last_index: u64,
    /// The replica's current term.
    pub term: u64,
    /// The voters, regardless of whether they respond.
    pub quorum: Quorum,
    /// Whether the replica's state is known to be wrong.
    pub is_diverged: bool,
}

impl<M: Machine> Group<M> {
    /// Returns the state of this replica's log. It needs no leader.
    ///
    /// # Errors
    /// Fails if the log cannot be read.
    pub fn recovery_position(&self) -> Result<RecoveryPosition, StoreError> {
        read_position(&self.inner)
    }

    /// Makes this node the only voter and the other `survivors` learners, and applies `entry` before any command.
    /// All survivors must have banned the lost voters, and none may have committed more than this node. Dropping
    /// the future leaves the group stopped.
    ///
    /// Returns `false`, and changes nothing, if another leader has written to the log since this node's position in
    /// `survivors` was read.
    ///
    /// # Errors
    /// Fails if the group is closed or the store fails.
    pub async fn force_sole_voter(
        &self,
        survivors: &BTreeMap<NodeId, RecoveryPosition>,
        entry: &OfflineEntry,
    ) -> Result<bool, GroupError> {
        force_running_replica(&self.inner, survivors, entry).await
    }
}

fn read_position(inner: &GroupInner) -> Result<RecoveryPosition, StoreError> {
    let engine = inner.engine.load_full();
    let metrics = engine.raft.metrics().borrow_watched().clone();
    let log = inner.lasting.store.log_metadata(engine.options.id.0)?;
    let (last_term, last_index) = log.last.map_or((0, 0), |last| (last.term, last.index));
    let applied = *inner.lasting.marks.applied.borrow();
    let committed = metrics.local_committed.as_ref().map_or(0, |at| at.index).min(last_index);
    Ok(RecoveryPosition {
        committed: committed_index(&log, applied.max(committed)),
        last_term,
        last_index,
        term: metrics.vote.leader_id.term,
        quorum: Quorum::from_membership(&metrics),
        is_diverged: inner.lasting.marks.accord.is_diverged(),
    })
}

/// This is a plain function, so that this crate compiles Raft and no caller does.
#[inline(never)]
fn force_running_replica<'a>(
    inner: &'a GroupInner,
    survivors: &'a BTreeMap<NodeId, RecoveryPosition>,
    entry: &'a OfflineEntry,
) -> BoxFuture<'a, Result<bool, GroupError>> {
    Box::pin(async move {
        let _changing = inner.changing.lock().await;
        let engine = inner.engine.load_full();
        let lasting = &inner.lasting;
        let group = engine.options.id;
        let node = engine.options.node;
        let store_error = |source| GroupError::Store { group, source };
        if lasting.home_sender.lock().is_none() {
            return Err(GroupError::Stopped { group, reason: "the group is closed".to_owned() });
        }
        let position = read_position(inner).map_err(store_error)?;
        if survivors.get(&node).is_none_or(|planned| planned.last_term != position.last_term) {
            return Ok(false);
        }
        let _restart = inner.restarts.begin();
        startup::stop_engine(&engine).await?;
        let found = lasting.store.log_metadata(group.0).map_err(store_error)?;
        let index = position.committed.max(*lasting.marks.applied.borrow());
        let changes = recovery_changes(&found, node, index, survivors, Some(entry))
            .map_err(|reason| GroupError::Stopped { group, reason })?;
        // Only the last change forces the membership, so a crash before it leaves a group that can be recovered again.
        for change in changes {
            startup::write_log_change(&lasting.store, group, change).await?;
        }
        startup::resume_engine(inner, engine.options.clone(), Some(startup::OpenMode::Empty)).await?;
        Ok(true)
    })
}

/// Returns the index of the last entry that is known to be committed, which is at least `applied`.
fn committed_index(log: &LogMetadata, applied: u64) -> u64 {
    let last = log.last.map_or(0, |last| last.index);
    // A log of format 13 or earlier has no commit index. Discarding would lose seconds of sales.
    let committed = if log.committed == 0 { last } else { log.committed.min(last) };
    committed.max(applied)
}

/// Returns the changes that end a log at `index`, make `node` the only voter, and append `next`.
fn recovery_changes(
    found: &LogMetadata,
    node: NodeId,
    index: u64,
    survivors: &BTreeMap<NodeId, RecoveryPosition>,
    next: Option<&OfflineEntry>,
) -> Result<[LogChange; 3], String> {
    let vote = found.vote.as_deref().map(decode_vote).transpose().map_err(|damage| damage.to_string())?;
    let own_term = vote.map_or(0, |vote| vote.leader_id.term).max(found.last.map_or(0, |last| last.term));
    // Use a term that no survivor has seen, so that the new entries replace their uncommitted ones.
    let term = survivors.values().map(|survivor| survivor.term).fold(own_term, u64::max) + TERM_GAP;
    let nodes: BTreeMap<NodeId, BasicNode> =
        survivors.keys().copied().chain([node]).map(|member| (member, BasicNode::new(""))).collect();
    let members = Membership::new(vec![BTreeSet::from([node])], nodes).map_err(|error| error.to_string())?;
    let at = LogPoint { term, index: index + 1 };
    let entry = ConsensusEntry { log_id: to_log_id(at), payload: EntryPayload::Membership(members) };
    let leader_id = ConsensusLeaderId { term, voted_for: node };
    let mut records = vec![entry_to_record(&entry)];
    records.extend(next.map(|next| next.to_record_after(at)));
    Ok([
        LogChange::Vote(encode_vote(&ConsensusVote { leader_id, committed: false })),
        LogChange::Truncate { from: at.index },
        LogChange::Append { records, committed: index },
    ])
}
