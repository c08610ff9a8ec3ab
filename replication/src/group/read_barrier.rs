//! Read barriers, which confirm that this node is still the leader.
//!
//! One quorum check serves all readers that arrived before it was sent. Readers that arrive while it is in
//! flight wait for the next one, because an earlier check proves nothing about a later moment.

use std::sync::Arc;

use openraft::errors::{LinearizableReadError, RaftError};
use openraft::{Raft, ReadPolicy};
use tokio::sync::{Notify, mpsc, oneshot};

use super::consensus::Consensus;
use super::error::ProposeError;
use super::state::GroupState;
use crate::identity::NodeId;

/// The maximum number of readers that wait for one quorum check.
pub(super) const READERS_MAX: usize = 65_536;

/// The response channel of a waiting reader.
pub(super) type BarrierWaiter = oneshot::Sender<Result<(), ProposeError>>;

/// Serves readers until their channel or the group closes.
pub(super) async fn serve_read_barriers(
    raft: Raft<Consensus, GroupState>,
    node: NodeId,
    mut readers: mpsc::Receiver<BarrierWaiter>,
    closing: Arc<Notify>,
) {
    let mut waiting = Vec::new();
    loop {
        let count = tokio::select! {
            biased;
            () = closing.notified() => return,
            count = readers.recv_many(&mut waiting, READERS_MAX) => count,
        };
        if count == 0 {
            return;
        }
        let answer = confirm_leadership(&raft, node).await;
        for reader in waiting.drain(..) {
            // The reader may have stopped waiting.
            let _ = reader.send(answer);
        }
    }
}

/// Confirms leadership with a quorum, then waits until everything committed by then is applied.
async fn confirm_leadership(raft: &Raft<Consensus, GroupState>, node: NodeId) -> Result<(), ProposeError> {
    let linearizer = raft.get_read_linearizer(ReadPolicy::ReadIndex).await.map_err(|error| match error {
        RaftError::APIError(LinearizableReadError::ForwardToLeader(to)) => {
            ProposeError::NotHome { home: to.leader_id.filter(|home| *home != node) }
        }
        RaftError::APIError(LinearizableReadError::QuorumNotEnough(_)) => {
            ProposeError::NotHome { home: None }
        }
        RaftError::Fatal(_) => ProposeError::Stopped,
    })?;
    linearizer.await_ready(raft).await.map_err(|_stopped| ProposeError::Stopped)?;
    Ok(())
}
