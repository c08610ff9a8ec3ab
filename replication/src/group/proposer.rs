//! Batches queued commands into entries, and delivers the responses.
//!
//! The *proposer* creates an entry whenever the limit on entries in flight allows one. It acquires the permit
//! first and drains the queue afterward, so the batch includes everything that arrived in the meantime. No
//! timer delays a single command. A second task, [`ResponseDispatcher`], delivers the responses in entry order. When
//! the queue is closed and empty, the proposer exits, followed by the second task, which shuts Raft down.

use std::collections::VecDeque;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use bytes::Bytes;
use openraft::async_runtime::watch::WatchReceiver;
use openraft::errors::{ClientWriteError, ForwardToLeader};
use openraft::impls::ProgressResponder;
use openraft::raft::ClientWriteResult;
use openraft::{Instant as _, Raft, ServerState};
use parking_lot::Mutex;
use tokio::sync::{Notify, OwnedSemaphorePermit, Semaphore, mpsc, oneshot, watch};
use tokio::time::Instant;

use super::GroupOptions;
use super::any_machine::{AnyAnswer, AnyAnswers};
use super::batch::{CommandBatch, EntryMetadata};
use super::consensus::Consensus;
use super::error::ProposeError;
use super::network::GroupNetwork;
use super::state::{GroupState, GroupStatus, WriteGate};
use crate::identity::{Level, NodeId};

/// The delay before resubmitting a batch while there is no leader.
const NO_LEADER_RETRY_DELAY: Duration = Duration::from_millis(2);
/// An entry with this many commands indicates a rush, in which larger batches save more than pipelining does.
const LARGE_ENTRY_COMMANDS: usize = 32;

/// A queued command with its response channel.
pub(super) struct QueuedCommand {
    pub(super) command: Bytes,
    /// The feature level to which the command raises the group. Such a command gets an entry of its own.
    pub(super) raises_to: Option<Level>,
    pub(super) answer: oneshot::Sender<Result<AnyAnswer, ProposeError>>,
}

/// An entry that has been proposed and has not completed yet.
pub(super) struct InFlightEntry {
    batch: CommandBatch,
    callers: Vec<oneshot::Sender<Result<AnyAnswer, ProposeError>>>,
    completion: WriteResultReceiver,
    permit: OwnedSemaphorePermit,
    since: Instant,
}

type WriteResultReceiver = oneshot::Receiver<ClientWriteResult<Consensus>>;

/// The proposer's counters.
#[derive(Debug, Default)]
pub(super) struct ProposerCounters {
    pub(super) entries: AtomicU64,
    /// The number of completed entries. `answering_us` is their total latency in microseconds.
    pub(super) answered: AtomicU64,
    pub(super) answering_us: AtomicU64,
    /// The number of commands accepted. A command is counted before it enters the queue.
    pub(super) commands_accepted: AtomicU64,
    /// The number of commands that got a response or an error. They finish in queue order.
    pub(super) commands_finished: watch::Sender<u64>,
    /// The time since which the oldest entry in flight has been the next one to complete.
    pub(super) awaited_since: Mutex<Option<Instant>>,
    /// The time at which an unverified clock was first seen to block commands.
    pub(super) untimed_since: Mutex<Option<Instant>>,
}

impl ProposerCounters {
    fn record_finished(&self, commands: usize) {
        self.commands_finished.send_modify(|finished| *finished += commands as u64);
    }
}

/// The task that batches commands into entries.
pub(super) struct Proposer {
    pub(super) raft: Raft<Consensus, GroupState>,
    pub(super) options: GroupOptions,
    pub(super) marks: Arc<GroupStatus>,
    pub(super) counts: Arc<ProposerCounters>,
    pub(super) queue: mpsc::Receiver<QueuedCommand>,
    pub(super) closing: Arc<Notify>,
    pub(super) in_flight: mpsc::UnboundedSender<InFlightEntry>,
}

impl Proposer {
    pub(super) async fn run(mut self) {
        let permits = Arc::new(Semaphore::new(self.options.entries_in_flight_max));
        // Commands taken from the queue that did not fit in the current entry. At most `entry_commands_max`
        // of them.
        let mut taken = VecDeque::new();
        let mut stamped_ms = 0;
        // The semaphore is never closed, so acquiring cannot fail.
        while let Ok(permit) = Arc::clone(&permits).acquire_owned().await {
            if taken.is_empty() && !self.drain_queue(&mut taken).await {
                return;
            }
            let waiting = self.take_batch(&mut taken);
            stamped_ms = self.next_timestamp(stamped_ms);
            let is_large = waiting.len() >= LARGE_ENTRY_COMMANDS;
            self.propose(waiting, stamped_ms, permit).await;
            // An entry that followed at once would pay for an fsync and two transactions with only a few commands.
            // With other voters it is worth that, because it overlaps the round trip to the quorum.
            if is_large && taken.is_empty() && self.commits_alone() {
                let all = u32::try_from(self.options.entries_in_flight_max).unwrap_or(u32::MAX);
                drop(permits.acquire_many(all).await);
            }
        }
    }

    fn commits_alone(&self) -> bool {
        !self.marks.has_replicas() || self.marks.is_sole_voter(self.options.node)
    }

    /// Waits for commands and takes all that are queued. Returns `false` when the queue is closed and empty.
    async fn drain_queue(&mut self, taken: &mut VecDeque<QueuedCommand>) -> bool {
        let mut commands = Vec::new();
        let count = tokio::select! {
            biased;
            () = self.closing.notified() => {
                self.queue.close();
                self.queue.recv_many(&mut commands, self.options.entry_commands_max).await
            }
            count = self.queue.recv_many(&mut commands, self.options.entry_commands_max) => count,
        };
        taken.extend(commands);
        count > 0
    }

    /// Takes the commands for the next entry: as many as the limits allow, but at least one. A command that
    /// raises the feature level gets an entry of its own.
    fn take_batch(&self, taken: &mut VecDeque<QueuedCommand>) -> Vec<QueuedCommand> {
        let mut bytes = 0;
        let mut count = 0;
        for waiting in taken.iter() {
            bytes += waiting.command.len();
            if count > 0 && (bytes > self.options.entry_bytes_max || waiting.raises_to.is_some()) {
                break;
            }
            count += 1;
            if waiting.raises_to.is_some() {
                break;
            }
        }
        taken.drain(..count).collect()
    }

    /// Returns the next entry's timestamp, which is never lower than one that this node has proposed or
    /// applied.
    fn next_timestamp(&self, stamped_ms: u64) -> u64 {
        let state_ms = self.marks.now_ms.load(Ordering::Acquire);
        self.marks.time.now_ms((self.options.clock)(), state_ms).max(stamped_ms)
    }

    async fn propose(&self, waiting: Vec<QueuedCommand>, now_ms: u64, permit: OwnedSemaphorePermit) {
        let raised = waiting.first().and_then(|waiting| waiting.raises_to);
        let level = raised.unwrap_or_else(|| self.marks.level());
        let stamp = EntryMetadata { now_ms, level, home: Some(self.options.node) };
        let batch = CommandBatch::new(stamp, waiting.iter().map(|waiting| &waiting.command));
        let callers: Vec<_> = waiting.into_iter().map(|waiting| waiting.answer).collect();
        let since = Instant::now();
        self.counts.entries.fetch_add(1, Ordering::Relaxed);
        match submit_batch(&self.raft, &self.marks, &batch).await {
            Some(completion) => {
                // This cannot fail: the receiving task exits only after the proposer.
                let _ = self.in_flight.send(InFlightEntry { batch, callers, completion, permit, since });
            }
            None => {
                self.counts.record_finished(callers.len());
                reject_all(callers, ProposeError::Stopped);
            }
        }
    }
}

/// Submits a batch to Raft. Returns `None` if Raft has stopped and did not accept it. If this node is the
/// leader but its state is not yet confirmed to match the majority, the batch is rejected as if there were no
/// leader.
async fn submit_batch(
    raft: &Raft<Consensus, GroupState>,
    marks: &GroupStatus,
    batch: &CommandBatch,
) -> Option<WriteResultReceiver> {
    if is_unconfirmed_leader(raft, marks) {
        let (refusal, completion) = oneshot::channel();
        // This cannot fail: the receiver is still in scope.
        let _ = refusal.send(Err(ClientWriteError::ForwardToLeader(ForwardToLeader::empty())));
        return Some(completion);
    }
    let (responder, completion) = ProgressResponder::complete_only();
    raft.client_write_ff(batch.clone(), Some(responder)).await.ok()?;
    Some(completion)
}

/// Returns whether this node is the leader but its state is not yet confirmed to match the majority.
fn is_unconfirmed_leader(raft: &Raft<Consensus, GroupState>, marks: &GroupStatus) -> bool {
    let server = raft.server_metrics();
    let server = server.borrow_watched();
    server.state == ServerState::Leader
        && !marks.accord.may_serve(server.vote.leader_id.term)
        && !marks.is_sole_voter(server.id)
}

fn reject_all(callers: Vec<oneshot::Sender<Result<AnyAnswer, ProposeError>>>, why: ProposeError) {
    for caller in callers {
        // The caller may have stopped waiting.
        let _ = caller.send(Err(why));
    }
}

/// The task that delivers responses in entry order.
pub(super) struct ResponseDispatcher {
    pub(super) raft: Raft<Consensus, GroupState>,
    pub(super) gate: Arc<WriteGate>,
    pub(super) marks: Arc<GroupStatus>,
    pub(super) counts: Arc<ProposerCounters>,
    pub(super) network: Arc<GroupNetwork>,
    pub(super) options: GroupOptions,
    pub(super) in_flight: mpsc::UnboundedReceiver<InFlightEntry>,
    pub(super) readers_closing: Arc<Notify>,
    pub(super) finished: watch::Sender<bool>,
}

impl ResponseDispatcher {
    pub(super) async fn run(mut self) {
        while let Some(in_flight) = self.in_flight.recv().await {
            self.deliver_responses(in_flight).await;
        }
        self.network.unregister_group(self.options.id);
        self.readers_closing.notify_one();
        if let Err(error) = self.raft.shutdown().await {
            tracing::warn!(group = %self.options.id, %error, "Raft did not shut down cleanly");
        }
        // Raft's shutdown does not wait for its state machine worker.
        self.gate.close().await;
        self.finished.send_replace(true);
    }

    async fn deliver_responses(&self, in_flight: InFlightEntry) {
        let InFlightEntry { batch, callers, completion, permit, since } = in_flight;
        *self.counts.awaited_since.lock() = Some(Instant::now());
        let outcome = self.wait_for_responses(&batch, completion).await;
        *self.counts.awaited_since.lock() = None;
        drop(permit);
        self.counts.record_finished(callers.len());
        match outcome {
            Ok(answers) => {
                debug_assert_eq!(answers.len(), callers.len());
                let took = since.elapsed();
                if let Some(observe) = &self.options.commit_observer {
                    observe(took);
                }
                let took_us = u64::try_from(took.as_micros()).unwrap_or(u64::MAX);
                self.counts.answered.fetch_add(1, Ordering::Relaxed);
                self.counts.answering_us.fetch_add(took_us, Ordering::Relaxed);
                for (caller, answer) in callers.into_iter().zip(answers) {
                    // The caller may have stopped waiting.
                    let _ = caller.send(Ok(answer));
                }
            }
            Err(why) => reject_all(callers, why),
        }
    }

    /// Waits for an entry's responses. While there is no leader, Raft rejects the batch without appending it,
    /// so the batch is resubmitted for as long as an election may take.
    async fn wait_for_responses(
        &self,
        batch: &CommandBatch,
        mut completion: WriteResultReceiver,
    ) -> Result<AnyAnswers, ProposeError> {
        let mut homeless_since: Option<Instant> = None;
        loop {
            let refusal = match self.wait_for_raft(&mut completion).await {
                Some(Ok(Ok(written))) if self.may_respond(written.log_id.leader_id.term) => {
                    return Ok(written.data.into_answers());
                }
                Some(Ok(Err(ClientWriteError::ForwardToLeader(refusal)))) => refusal,
                Some(Ok(Ok(_)))
                | Some(Ok(Err(
                    ClientWriteError::LogEntryDiscarded(_)
                    | ClientWriteError::ChangeMembershipError(_)
                    | ClientWriteError::PreconditionFailed(_),
                )))
                | Some(Err(_))
                | None => return Err(ProposeError::OutcomeUnknown),
            };
            let elsewhere: Option<NodeId> = refusal.leader_id.filter(|home| *home != self.options.node);
            let since = *homeless_since.get_or_insert_with(Instant::now);
            if elsewhere.is_some() || since.elapsed() > self.options.response_timeout() {
                return Err(ProposeError::NotHome { home: elsewhere });
            }
            tokio::time::sleep(NO_LEADER_RETRY_DELAY).await;
            completion = submit_batch(&self.raft, &self.marks, batch).await.ok_or(ProposeError::Stopped)?;
        }
    }

    /// Returns whether the responses to an entry of this term come from a state that matches the majority.
    /// The check is needed because an entry can be submitted just after this node is elected, before its
    /// state has been compared.
    fn may_respond(&self, term: u64) -> bool {
        self.marks.accord.may_serve(term) || self.marks.is_sole_voter(self.options.node)
    }

    /// Waits for Raft's result for an entry. Returns `None` on a timeout if no quorum acknowledges this node
    /// as leader. The entry then stays in the log, and may be applied once this node reaches its peers again.
    async fn wait_for_raft(
        &self,
        completion: &mut WriteResultReceiver,
    ) -> Option<Result<ClientWriteResult<Consensus>, oneshot::error::RecvError>> {
        loop {
            match tokio::time::timeout(self.options.response_timeout(), &mut *completion).await {
                Ok(completed) => return Some(completed),
                Err(_elapsed) if self.has_quorum() => {}
                Err(_elapsed) => return None,
            }
        }
    }

    /// Returns whether this node is the leader and a quorum has acknowledged it recently.
    fn has_quorum(&self) -> bool {
        if !self.marks.has_replicas() || self.marks.is_sole_voter(self.options.node) {
            return true;
        }
        let is_home = self.raft.server_metrics().borrow_watched().state == ServerState::Leader;
        let acked = self.raft.data_metrics().borrow_watched().last_quorum_acked;
        is_home && acked.is_some_and(|acked| acked.elapsed() < self.options.response_timeout())
    }
}
