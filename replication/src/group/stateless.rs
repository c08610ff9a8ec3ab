//! Raft without a state, for a replica that is waiting for one. It votes and accepts the leader's appends.
//!
//! Voting and appending need only the log. A group of three can therefore make progress with this replica and
//! one healthy replica, which then sends its state.

use std::io;

use futures_util::{Stream, TryStreamExt};
use openraft::OptionalSend;
use openraft::storage::{EntryResponder, RaftStateMachine, Snapshot, SnapshotMeta};
use openraft::{BasicNode, StoredMembership};
use tokio::sync::watch;

use super::consensus::{CommittedLeader, Consensus, ConsensusLogId, ConsensusMembership, log_id, point};
use super::log::GroupLog;
use super::snapshot::GroupSnapshot;
use super::state::DurableTeller;
use crate::identity::NodeId;
use crate::store::progress::Progress;
use crate::store::record::LogPoint;

/// A state machine that reports entries as applied and discards them.
pub(super) struct Stateless {
    log: GroupLog,
    applied: Option<LogPoint>,
}

impl Stateless {
    /// Starts at the log's purge point, so that Raft finds no gap.
    pub(super) const fn new(log: GroupLog, purged: Option<LogPoint>) -> Self {
        Self { log, applied: purged }
    }
}

impl RaftStateMachine<Consensus> for Stateless {
    type SnapshotData = GroupSnapshot;
    type SnapshotBuilder = DurableTeller;

    async fn applied_state(&mut self) -> Result<(Option<ConsensusLogId>, ConsensusMembership), io::Error> {
        Ok((self.applied.map(log_id), StoredMembership::default()))
    }

    async fn apply<Strm>(&mut self, mut entries: Strm) -> Result<(), io::Error>
    where
        Strm: Stream<Item = Result<EntryResponder<Consensus>, io::Error>> + Unpin + OptionalSend,
    {
        while let Some((entry, _nobody)) = entries.try_next().await? {
            self.applied = Some(point(&entry.log_id));
            self.log.applied_upto(entry.log_id.index, true);
        }
        Ok(())
    }

    async fn try_create_snapshot_builder(&mut self, _force: bool) -> Option<DurableTeller> {
        Some(self.get_snapshot_builder().await)
    }

    async fn get_snapshot_builder(&mut self) -> DurableTeller {
        let progress = Progress { applied: self.applied, ..Progress::default() };
        DurableTeller(watch::channel(progress).1)
    }

    async fn install_snapshot(
        &mut self,
        meta: &SnapshotMeta<CommittedLeader, NodeId, BasicNode>,
        _snapshot: GroupSnapshot,
    ) -> Result<(), io::Error> {
        Err(io::Error::other(format!(
            "cannot install the snapshot at {meta}: this replica has no state to replace"
        )))
    }

    async fn get_current_snapshot(
        &mut self,
    ) -> Result<Option<Snapshot<CommittedLeader, NodeId, BasicNode, GroupSnapshot>>, io::Error> {
        Ok(None)
    }
}
