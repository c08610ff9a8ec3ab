//! The controller's record in the directory. Field and variant names are stored, and must not change.

use std::collections::{BTreeSet, VecDeque};

use bytes::Bytes;
use marquee_compile_once::compile_once;
use marquee_ledger::FatalError;
use marquee_replication::{GroupId, NodeId};
use marquee_state::directory::{Command, DirectoryView, GroupKind, NamedRecord};
use serde::{Deserialize, Serialize};

use crate::replica::{Failure, Replica};

pub(super) const RECORD_NAME: &str = "repair";
/// Older decisions are dropped.
const DECISIONS_MAX: usize = 200;
/// An operator's change fails as overloaded after it has lost this many races against the controller.
const UPDATE_ATTEMPTS_MAX: usize = 20;

/// Pauses or resumes the controller. Changes that it has already started still complete.
///
/// # Errors
/// If the directory's leader does not respond.
#[compile_once]
pub async fn set_paused(replica: &Replica, is_paused: bool) -> Result<(), Failure> {
    update(replica, |state| state.is_paused = is_paused).await
}

/// Keeps balancing from undoing an operator's move or replica list. Call it before submitting `command`.
///
/// # Errors
/// If the directory's leader does not respond.
#[compile_once]
pub async fn pin_manual_change(replica: &Replica, command: &Command) -> Result<(), Failure> {
    pin_manual_changes(replica, std::slice::from_ref(command)).await
}

/// Like [`pin_manual_change`], with one write for all `commands`.
///
/// # Errors
/// If the directory's leader does not respond.
#[compile_once]
pub async fn pin_manual_changes(replica: &Replica, commands: &[Command]) -> Result<(), Failure> {
    let view = replica.context().views.current();
    update(replica, |state| commands.iter().for_each(|command| state.pin(&view, command))).await
}

async fn update(replica: &Replica, change: impl Fn(&mut RepairState) + Send) -> Result<(), Failure> {
    for _attempt in 0..UPDATE_ATTEMPTS_MAX {
        let record = replica.context().named_record(RECORD_NAME).await?;
        let mut state = RepairState::decode(&record)?;
        change(&mut state);
        if replica.put_named_record(RECORD_NAME, record.version, state.encode()).await? {
            return Ok(());
        }
    }
    Err(Failure::Overloaded)
}

/// The state that the controller keeps across changes of leader.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct RepairState {
    pub(crate) is_paused: bool,
    /// The nodes that were declared dead and have not returned.
    pub(crate) dead: BTreeSet<NodeId>,
    /// The nodes that have received their share. Any other live node starts balancing.
    pub(crate) balanced: BTreeSet<NodeId>,
    /// The groups whose founder's replica was replaced, and moves back when the founder returns.
    pub(crate) displaced: BTreeSet<GroupId>,
    /// The groups whose replicas an operator has chosen.
    pub(crate) pinned_groups: BTreeSet<GroupId>,
    manual_moves: ManualMoves,
    /// Oldest first.
    pub(crate) decisions: VecDeque<Decision>,
}

/// The venues and account shards that an operator has moved. They stay until another node joins.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub(crate) struct ManualMoves {
    newest_group: Option<GroupId>,
    pub(crate) venues: BTreeSet<u32>,
    pub(crate) shards: BTreeSet<u32>,
}

#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct Decision {
    pub(crate) at_ms: u64,
    pub(crate) step: Step,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Step {
    DeclareDead { node: NodeId, down_seconds: u64 },
    Readmit { node: NodeId },
    MoveReplica { group: GroupId, from: NodeId, to: NodeId, replicas: Vec<NodeId>, reason: ReplicaReason },
    MoveShard { shard: u32, from: GroupId, to: GroupId, reason: MoveReason },
    MoveVenue { venue: u32, from: GroupId, to: GroupId, reason: MoveReason },
    FinishBalancing { nodes: BTreeSet<NodeId> },
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum ReplicaReason {
    NodeDead,
    FounderReturned,
    Uneven,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum MoveReason {
    FounderGone,
    Uneven,
}

impl RepairState {
    pub(super) fn decode(record: &NamedRecord) -> Result<Self, Failure> {
        if record.version == 0 {
            return Ok(Self::default());
        }
        rmp_serde::from_slice(&record.value).map_err(|error| {
            Failure::Broken(FatalError::Damaged { what: format!("self-repair record: {error}") })
        })
    }

    pub(super) fn encode(&self) -> Bytes {
        rmp_serde::to_vec_named(self).expect("encoding plain data cannot fail").into()
    }

    pub(crate) fn record(&mut self, step: Step, at_ms: u64) {
        match &step {
            Step::DeclareDead { node, .. } => {
                self.dead.insert(*node);
                self.balanced.remove(node);
            }
            Step::Readmit { node } => _ = self.dead.remove(node),
            Step::MoveReplica { group, reason: ReplicaReason::FounderReturned, .. } => {
                self.displaced.remove(group);
            }
            Step::MoveReplica { group, from, .. } if from.0 == group.0 => _ = self.displaced.insert(*group),
            Step::MoveReplica { .. } | Step::MoveShard { .. } | Step::MoveVenue { .. } => {}
            Step::FinishBalancing { nodes } => self.balanced.extend(nodes),
        }
        self.decisions.push_back(Decision { at_ms, step });
        if self.decisions.len() > DECISIONS_MAX {
            self.decisions.pop_front();
        }
    }

    pub(crate) fn pin(&mut self, view: &DirectoryView, command: &Command) {
        self.manual_moves = self.manual_moves(view);
        if let Command::SetReplicas { group, .. } = command {
            self.pinned_groups.insert(*group);
            self.displaced.remove(group);
        } else if let Command::BeginMove { venue, .. } = command {
            self.manual_moves.venues.insert(*venue);
        } else if let Command::BeginShardMove { shard, .. } = command {
            self.manual_moves.shards.insert(*shard);
        }
    }

    /// Returns the manual moves since the latest node joined.
    pub(crate) fn manual_moves(&self, view: &DirectoryView) -> ManualMoves {
        let newest_group =
            view.groups().values().rfind(|group| group.kind == GroupKind::Shared).map(|group| group.id);
        if newest_group > self.manual_moves.newest_group {
            return ManualMoves { newest_group, ..ManualMoves::default() };
        }
        self.manual_moves.clone()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn stored_history_keeps_the_newest_decisions() {
        let mut state = RepairState::default();
        for at_ms in 0..250 {
            state.record(Step::Readmit { node: NodeId(2) }, at_ms);
        }
        let record = NamedRecord { version: 1, value: state.encode(), ..NamedRecord::default() };
        let decisions = RepairState::decode(&record).unwrap().decisions;
        assert_eq!((decisions.len(), decisions[0].at_ms), (200, 50));
    }
}
