//! Disaster recovery: one replica continues as a group's sole voter after the others are permanently lost.
//!
//! An operator must start the recovery, after making sure that no other replica is still selling tickets. The
//! recovery appends the membership entry that a leader would have written to make this node the only voter.
//! When the node starts, it needs no other vote, and everything in its log is committed.
//!
//! The recovery first discards the entries that this replica does not know to be committed. A later leader may
//! have replaced them, and applying them would then issue the same identifiers for different commands.
//!
//! **Possible data loss**: a command is acknowledged once a majority of the voters has it, so the lost
//! replicas may have had commands that this one lacks or discards.

use std::collections::{BTreeMap, BTreeSet};

use openraft::{BasicNode, EntryPayload, Membership, StoredMembership};

use super::consensus::{
    ConsensusEntry, ConsensusLeaderId, ConsensusVote, decode_membership, decode_vote, encode_vote,
    entry_from_record, entry_to_record, to_log_id,
};
use super::members::Members;
use super::offline_log::OfflineEntry;
use super::state_recovery;
use crate::identity::{GroupId, Level, NodeId};
use crate::store::log::LogChange;
use crate::store::progress::ApplyProgress;
use crate::store::record::{LogPoint, RecordCorruption};
use crate::store::{OfflineFiles, StoreError, StoreOptions};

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
                let last = log.last.map_or(0, |last| last.index);
                // A log of format 13 or earlier has no commit index. Discarding would lose seconds of sales.
                let committed = if log.committed == 0 { last } else { log.committed.min(last) };
                widowed.push(StrandedGroup {
                    group: GroupId(group),
                    index: committed.max(progress.applied.map_or(0, |applied| applied.index)),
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
        let vote = found.vote.as_deref().map(decode_vote).transpose();
        let vote =
            vote.map_err(|damage| self.corruption_error("the vote of a group", &damage.to_string()))?;
        let last_term = found.last.map_or(0, |last| last.term);
        // Use a new term, as if this node had won another election.
        let term = vote.map_or(0, |vote| vote.leader_id.term).max(last_term) + 1;
        let nodes = BTreeMap::from([(self.node, BasicNode::new(""))]);
        let members = Membership::new(vec![BTreeSet::from([self.node])], nodes)
            .map_err(|error| self.corruption_error("the membership of a group", &error.to_string()))?;
        let at = LogPoint { term, index: of.index + 1 };
        let entry = ConsensusEntry { log_id: to_log_id(at), payload: EntryPayload::Membership(members) };
        let leader_id = ConsensusLeaderId { term, voted_for: self.node };
        let vote = encode_vote(&ConsensusVote { leader_id, committed: false });
        let mut records = vec![entry_to_record(&entry)];
        records.extend(next.map(|next| next.to_record_after(at)));
        self.files.write_log_changes(&[
            (group, LogChange::Vote(vote)),
            (group, LogChange::Truncate { from: at.index }),
            (group, LogChange::Append { records, committed: of.index }),
        ])
    }

    fn corruption_error(&self, what: &str, why: &str) -> StoreError {
        self.files.corruption_error(&format!("{what} cannot be read: {why}"))
    }
}
