//! Paces the copy to a box office by its standby replicas.
//!
//! The box office commits a batch alone, and then sends it to each standby over its uplink, which is usually the slowest
//! link. Without pacing, the standbys would fall behind the end of its log, and their backlog would delay the handover.

use std::time::Duration;

use futures_util::future::join_all;
use marquee_ledger::operations::migration::{MigrationPhase, MigrationState};
use marquee_replication::{GroupId, NodeId};
use serde::{Deserialize, Serialize};
use tokio::time::Instant;

use super::standby::standbys_of;
use crate::queries::{ConfinedAccess, ReadQuery, RemoteQuery as _};
use crate::remote_query;
use crate::replica::{Failure, Replica, Snapshot};
use crate::rpc::{Reply, decode_message};

/// How many batches a standby may lack when the next one is sent. With none, the uplink would idle between batches.
pub(super) const LAG_BATCHES_MAX: u64 = 1;
/// A standby that applies nothing for this long no longer holds the copy back.
const STALL_TIMEOUT: Duration = Duration::from_secs(10);
const QUERY_TIMEOUT: Duration = Duration::from_secs(3);
const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// Fetches a venue's migration state. Any replica answers for itself.
#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
pub struct ReplicaProgressQuery {
    pub(crate) venue: u32,
}

remote_query!(ReplicaProgress(ReplicaProgressQuery));

impl ReadQuery for ReplicaProgressQuery {
    type Answer = MigrationState;

    const CONFINED_ACCESS: ConfinedAccess<Self> = Some(|query, sender| sender.is_moving_here(query.venue));

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        Ok(state.ledger()?.migration_state(self.venue)?)
    }
}

/// A position in a move. Later positions compare as greater.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct CopyPosition {
    pub(super) epoch: u64,
    pub(super) attempt: u64,
    pub(super) batches: u64,
}

/// The standbys that keep up with one attempt to move a venue.
pub(super) struct StandbyPacer<'r> {
    source: &'r Replica,
    venue: u32,
    to: GroupId,
    standbys: Vec<NodeId>,
}

impl<'r> StandbyPacer<'r> {
    pub(super) fn new(source: &'r Replica, venue: u32, to: GroupId) -> Self {
        Self { source, venue, to, standbys: standbys_of(&source.context().views.current(), to) }
    }

    /// Waits until every standby has reached `target`, and gives up on those that stall or do not respond. Their
    /// progress restarts the move's timeout.
    pub(super) async fn wait_for(&mut self, target: CopyPosition) {
        let waits = self.standbys.iter().map(|node| self.follow(*node, target));
        self.standbys = join_all(waits).await.into_iter().flatten().collect();
    }

    /// Returns the standby if it reaches `target`.
    async fn follow(&self, node: NodeId, target: CopyPosition) -> Option<NodeId> {
        let mut last = self.fetch_state(node).await?;
        let mut changed_at = Instant::now();
        while CopyPosition::of(last) < target {
            if changed_at.elapsed() >= STALL_TIMEOUT {
                tracing::info!(venue = self.venue, %node, "a standby does not keep up with a move; no longer waiting for it");
                return None;
            }
            tokio::time::sleep(POLL_INTERVAL).await;
            let state = self.fetch_state(node).await?;
            if state != last {
                self.source.context().moves.record_progress(self.venue);
                last = state;
                changed_at = Instant::now();
            }
        }
        Some(node)
    }

    async fn fetch_state(&self, node: NodeId) -> Option<MigrationState> {
        let query = ReplicaProgressQuery { venue: self.venue };
        let request = query.to_request();
        let deadline = Instant::now() + QUERY_TIMEOUT;
        let reply = self.source.context().home_client.send_to_node(node, self.to, &request, deadline);
        let Ok(Some(Reply::Answer(answer))) = tokio::time::timeout_at(deadline, reply).await else {
            return None;
        };
        decode_message(&answer)
    }
}

impl CopyPosition {
    const fn of(state: MigrationState) -> Self {
        if let MigrationPhase::Arriving(arrival) = state.stage {
            Self { epoch: state.epoch, attempt: arrival.attempt, batches: arrival.pieces }
        } else {
            // The move of this epoch has ended.
            Self { epoch: state.epoch, attempt: u64::MAX, batches: 0 }
        }
    }
}
