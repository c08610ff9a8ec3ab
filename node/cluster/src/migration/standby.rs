//! Confirms that a box office's standby replica has a venue that is moving there.
//!
//! A box office commits alone, so its response proves only that one disk has the venue.

use std::time::Duration;

use futures_util::StreamExt;
use futures_util::stream::FuturesUnordered;
use marquee_ledger::operations::migration::{MigrationPhase, MigrationState};
use marquee_replication::{GroupId, NodeId};
use marquee_state::directory::{DirectoryView, GroupKind};
use serde::{Deserialize, Serialize};
use tokio::time::Instant;

use super::MoveError;
use crate::queries::{ConfinedAccess, ReadQuery, RemoteQuery as _};
use crate::remote_query;
use crate::replica::{Failure, Replica, Snapshot};
use crate::rpc::{Reply, RpcRequest, decode_message, encode_message};

/// How long one attempt waits for a standby. The group's other moves run before the next attempt.
const CONFIRMATION_TIMEOUT: Duration = Duration::from_secs(3);
const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// Checks whether a replica has durably applied a venue's move to its group. Any replica answers for itself.
#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
pub struct ArrivalQuery {
    pub(crate) venue: u32,
    pub(super) epoch: u64,
    /// If set, a copy up to this index of the source's log is enough. Otherwise, the cutover is required.
    pub(super) copied_through: Option<u64>,
}

remote_query!(Arrival(ArrivalQuery));

impl ReadQuery for ArrivalQuery {
    type Answer = bool;

    const CONFINED_ACCESS: ConfinedAccess<Self> = Some(|query, sender| sender.is_moving_here(query.venue));

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        Ok(self.is_satisfied_by(state.ledger()?.migration_state(self.venue)?))
    }
}

impl ArrivalQuery {
    /// Answers from the local state, and syncs that state before a confirmation.
    pub(crate) async fn answer(self, replica: &Replica) -> Result<Reply, Failure> {
        let has_arrived = self.read(replica, &replica.snapshot()?)?;
        if has_arrived {
            replica.group().sync_state().await?;
        }
        Ok(Reply::Answer(encode_message(&has_arrived)))
    }

    fn is_satisfied_by(self, state: MigrationState) -> bool {
        if let MigrationPhase::Arriving(arrival) = state.stage {
            return state.epoch == self.epoch
                && self.copied_through.is_some_and(|index| arrival.through >= index);
        }
        state.ownership_epoch() == Some(self.epoch)
    }
}

/// Returns whether the replica of group `to` on `node` has applied a move's cutover, or `None` if it does not respond.
pub async fn has_cutover(
    replica: &Replica,
    node: NodeId,
    to: GroupId,
    venue: u32,
    epoch: u64,
) -> Option<bool> {
    let query = ArrivalQuery { venue, epoch, copied_through: None };
    let request = query.to_request();
    let deadline = Instant::now() + CONFIRMATION_TIMEOUT;
    let reply = replica.context().home_client.send_to_node(node, to, &request, deadline);
    let Ok(Some(Reply::Answer(answer))) = tokio::time::timeout_at(deadline, reply).await else { return None };
    decode_message(&answer)
}

/// Waits until one standby of group `to` confirms `query`. Returns at once if the group has no standby.
pub(super) async fn wait_for_standby(
    source: &Replica,
    to: GroupId,
    query: ArrivalQuery,
) -> Result<(), MoveError> {
    let standbys = standbys_of(&source.context().views.current(), to);
    if standbys.is_empty() {
        return Ok(());
    }
    let request = query.to_request();
    let deadline = Instant::now() + CONFIRMATION_TIMEOUT;
    let mut polls: FuturesUnordered<_> =
        standbys.into_iter().map(|node| poll_until_confirmed(source, node, to, &request, deadline)).collect();
    let confirmed = tokio::time::timeout_at(deadline, polls.next()).await;
    confirmed.ok().flatten().ok_or(MoveError::NoStandbyCopy { to })
}

pub(super) fn standbys_of(view: &DirectoryView, group: GroupId) -> Vec<NodeId> {
    let Some(record) = view.groups().get(&group).filter(|record| record.kind == GroupKind::Solo) else {
        return Vec::new();
    };
    record.replicas.iter().copied().filter(|node| *node != record.preferred).collect()
}

async fn poll_until_confirmed(
    source: &Replica,
    node: NodeId,
    group: GroupId,
    request: &RpcRequest,
    deadline: Instant,
) {
    loop {
        let reply = source.context().home_client.send_to_node(node, group, request, deadline).await;
        if matches!(reply, Some(Reply::Answer(answer)) if decode_message::<bool>(&answer) == Some(true)) {
            return;
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

#[cfg(test)]
mod tests {
    use marquee_ledger::operations::migration::{DestinationProgress, Digest};

    use super::*;

    #[test]
    fn standby_confirms_only_the_requested_stage_of_the_same_move() {
        let progress = DestinationProgress { attempt: 1, pieces: 1, through: 40, digest: Digest::default() };
        let arriving = MigrationPhase::Arriving(progress);
        for (epoch, stage, copied_through, expected) in [
            (3, arriving, Some(40), true),
            (3, arriving, Some(41), false),
            (2, arriving, Some(40), false),
            (3, arriving, None, false),
            (3, MigrationPhase::Owned, None, true),
            (1, MigrationPhase::Owned, None, false),
            (3, MigrationPhase::Gone, None, false),
        ] {
            let query = ArrivalQuery { venue: 1, epoch: 3, copied_through };
            let state = MigrationState { epoch, stage };
            assert_eq!(query.is_satisfied_by(state), expected, "{query:?} in {state:?}");
        }
    }
}
