//! Leadership transfer to another voter.

use std::time::Duration;

use openraft::Raft;
use openraft::async_runtime::watch::WatchReceiver;
use tokio::sync::watch;

use super::consensus::Consensus;
use super::leader::LeaderView;
use super::members::{LeaderTransferError, Members, is_unresponsive, replica_lags};
use super::options::GroupOptions;
use super::state::GroupState;
use crate::identity::NodeId;

/// The maximum lag of the transfer target, in entries. Some lag is allowed because a follower always lags
/// slightly under load. The target receives the missing entries before it starts its election.
const TRANSFER_LAG_MAX: u64 = 64;

/// See [`Group::transfer_leadership`](crate::Group::transfer_leadership).
pub(super) async fn transfer_leadership(
    raft: &Raft<Consensus, GroupState>,
    options: &GroupOptions,
    mut home: watch::Receiver<LeaderView>,
    to: NodeId,
) -> Result<(), LeaderTransferError> {
    let before = *home.borrow_and_update();
    if before.home != Some(options.node) {
        return Err(LeaderTransferError::NotHome { home: before.home });
    }
    if to == options.node {
        return Ok(());
    }
    {
        let metrics = raft.metrics();
        let metrics = metrics.borrow_watched();
        if !Members::new(&metrics.membership_config).voters.contains(&to) {
            return Err(LeaderTransferError::NotVoter { to });
        }
        let lags =
            replica_lags(&metrics).ok_or(LeaderTransferError::NotHome { home: metrics.current_leader })?;
        let entries = lags.get(&to).copied().unwrap_or(u64::MAX);
        // Transferring leadership to an unresponsive node would stall the group until the next election.
        if entries > TRANSFER_LAG_MAX || is_unresponsive(&metrics, options.timeouts.election_max, to) {
            return Err(LeaderTransferError::Behind { to, entries });
        }
    }
    raft.trigger().transfer_leader(to).await.map_err(|_stopped| LeaderTransferError::Stopped)?;
    let patience: Duration = options.response_timeout();
    let taken = home.wait_for(|view| view.term > before.term && view.home.is_some());
    match tokio::time::timeout(patience, taken).await {
        Ok(Ok(view)) if view.home == Some(to) => Ok(()),
        Ok(Ok(_)) | Err(_) => Err(LeaderTransferError::NotTaken { to }),
        Ok(Err(_closed)) => Err(LeaderTransferError::Stopped),
    }
}
