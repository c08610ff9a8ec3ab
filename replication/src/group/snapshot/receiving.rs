//! The receiving side of a snapshot transfer.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use bytes::{Buf, Bytes};
use openraft::Raft;
use openraft::storage::{Snapshot, SnapshotMeta};
use parking_lot::Mutex;
use redb::WriteTransaction;
use tokio::sync::oneshot;

use super::super::consensus::{
    CommittedLeaderId, Consensus, ConsensusMembers, ConsensusVote, decode_membership, to_log_point,
};
use super::super::network::wire::{InvalidMessage, PeerRejection, WireVote};
use super::super::state::{GroupState, GroupStatus, RunningMachine};
use super::sending::{SendError, SnapshotExport, send_snapshot};
use super::tables::{SnapshotTable, SnapshotTables, next_row};
use super::{CHUNK_TIMEOUT, END_CHUNK_TAG, GroupSnapshot, ROWS_CHUNK_TAG, SnapshotHeader, SnapshotResult};
use crate::identity::{GroupId, Level, NodeId};
use crate::machine::MachineError;
use crate::store::progress::ApplyProgress;
use crate::store::state::{GroupProgress, StateJob};
use crate::store::{ErasureMarks, Store, StoreError};
use crate::transport::{DuplexStream, FrameReceiver, Transport, TransportError};

/// Receives snapshots for a group, one at a time.
pub(in crate::group) struct SnapshotReceiver {
    pub(in crate::group) store: Store,
    pub(in crate::group) group: GroupId,
    pub(in crate::group) tables: SnapshotTables,
    pub(in crate::group) running: Arc<Mutex<RunningMachine>>,
    /// Held from the first chunk of a snapshot until it is installed or abandoned.
    pub(in crate::group) busy: Arc<tokio::sync::Mutex<()>>,
    /// The peer from which a replacement state was requested, and the channel that signals the start of the
    /// transfer.
    pub(in crate::group) expected:
        Mutex<Option<(NodeId, oneshot::Sender<oneshot::Receiver<StagedSnapshot>>)>>,
}

/// A complete snapshot, which stays staged next to the group's state while this value is alive.
pub(in crate::group) struct StagedSnapshot {
    pub(in crate::group) progress: ApplyProgress,
    _busy: tokio::sync::OwnedMutexGuard<()>,
}

/// An error receiving a snapshot. The group's state is unchanged.
#[derive(Debug, thiserror::Error)]
enum ReceiveError {
    #[error(transparent)]
    Garbage(#[from] InvalidMessage),
    #[error(transparent)]
    Transport(#[from] TransportError),
    #[error("table {0} is unknown to this version or has different key or value types")]
    Table(String),
    #[error(
        "the snapshot is at feature level {0}, which this version does not support: install the version that \
     the sender runs"
    )]
    TooNew(Level),
    #[error("received {came} of {announced} rows")]
    Incomplete { came: u64, announced: u64 },
    #[error(transparent)]
    Store(#[from] StoreError),
    #[error("timed out waiting for the log to be synced up to the snapshot")]
    NotDurable,
    #[error("Raft has stopped")]
    Stopped,
}

impl SnapshotReceiver {
    /// Sends the group's state to a peer that requested it to replace its own.
    pub(in crate::group) async fn send_replacement(
        &self,
        transport: &dyn Transport,
        node: NodeId,
        to: NodeId,
        deadline: Duration,
    ) -> Result<(), SendError> {
        let state = self.store.snapshot().map_err(|closed| SendError::State(closed.to_string()))?;
        let export = SnapshotExport::new(state, self.group, &self.tables)?;
        let Some(export) = export else { return Ok(()) };
        let (export, vote) = export.into_replacement(node);
        send_snapshot(transport, to, self.group, &vote, export, deadline).await?;
        Ok(())
    }

    /// Allows `from` to send a replacement state. The returned channel resolves when the transfer starts, and
    /// yields another that resolves when it completes.
    pub(in crate::group) fn expect_replacement(
        &self,
        from: NodeId,
    ) -> oneshot::Receiver<oneshot::Receiver<StagedSnapshot>> {
        let (begins, begun) = oneshot::channel();
        *self.expected.lock() = Some((from, begins));
        begun
    }

    /// Stops accepting replacement states.
    pub(in crate::group) fn stop_expecting(&self) {
        *self.expected.lock() = None;
    }

    /// Receives a replacement state from the peer that was asked for it, and stages it next to the group's
    /// state.
    pub(in crate::group) async fn receive_replacement(
        &self,
        from: NodeId,
        head: SnapshotHeader,
        stream: &mut DuplexStream,
    ) -> SnapshotResult {
        let expected = self.expected.lock().take_if(|(peer, _)| *peer == from);
        let Some((_, begins)) = expected else { return SnapshotResult::Refused(PeerRejection::Stopped) };
        let busy = Arc::clone(&self.busy).lock_owned().await;
        let (whole, arriving) = oneshot::channel();
        if begins.send(arriving).is_err() {
            return SnapshotResult::Refused(PeerRejection::Stopped);
        }
        let taken = async {
            let vote = head.vote.to_peer_vote(from)?;
            let (progress, _meta) = decode_header(&head, &vote)?;
            self.stage_tables(&head, stream.receiver.as_mut()).await?;
            // The requester may have stopped waiting.
            let _ = whole.send(StagedSnapshot { progress, _busy: busy });
            Ok(vote)
        };
        self.build_response(from, taken.await)
    }

    /// Receives the snapshot whose header is `head`, and installs it if it is newer than the local state.
    /// `parted` is the index at which the local state diverged from the sender's.
    pub(in crate::group) async fn receive(
        &self,
        raft: &Raft<Consensus, GroupState>,
        status: &GroupStatus,
        from: NodeId,
        head: SnapshotHeader,
        stream: &mut DuplexStream,
        diverged: Option<u64>,
    ) -> SnapshotResult {
        let _busy = self.busy.lock().await;
        let taken =
            self.stage_and_install(raft, status, from, head, stream.receiver.as_mut(), diverged).await;
        self.build_response(from, taken)
    }

    fn build_response(&self, from: NodeId, taken: Result<ConsensusVote, ReceiveError>) -> SnapshotResult {
        match taken {
            Ok(vote) => SnapshotResult::Done(WireVote::new(&vote)),
            Err(error) => {
                tracing::warn!(group = %self.group, %from, %error, "failed to receive a snapshot; the local state is unchanged");
                SnapshotResult::Refused(match error {
                    ReceiveError::Store(_) | ReceiveError::NotDurable | ReceiveError::Stopped => {
                        PeerRejection::Stopped
                    }
                    ReceiveError::Garbage(_)
                    | ReceiveError::Transport(_)
                    | ReceiveError::Table(_)
                    | ReceiveError::TooNew(_)
                    | ReceiveError::Incomplete { .. } => PeerRejection::Unreadable,
                })
            }
        }
    }

    async fn stage_and_install(
        &self,
        raft: &Raft<Consensus, GroupState>,
        status: &GroupStatus,
        from: NodeId,
        head: SnapshotHeader,
        pieces: &mut dyn FrameReceiver,
        diverged: Option<u64>,
    ) -> Result<ConsensusVote, ReceiveError> {
        let vote = head.vote.to_peer_vote(from)?;
        let (progress, meta) = decode_header(&head, &vote)?;
        let known = raft.with_raft_state(|state| (*state.vote_ref(), state.local_committed().copied()));
        let (own_vote, committed) = known.await.map_err(|_stopped| ReceiveError::Stopped)?;
        if own_vote > vote {
            return Ok(own_vote);
        }
        if meta.last_log_id > committed {
            self.stage_tables(&head, pieces).await?;
            let snapshot = Snapshot { meta, snapshot: GroupSnapshot::Arrived(progress, diverged) };
            let installed = raft.install_full_snapshot(vote, snapshot).await;
            let response = installed.map_err(|_stopped| ReceiveError::Stopped)?;
            // Raft may have ignored the snapshot because it received the entries in the meantime.
            self.run_import(ImportStep::Clear).await?;
            if response.vote != vote {
                return Ok(response.vote);
            }
        }
        // The leader takes the response as proof that these entries are durable here. If the snapshot was skipped,
        // they are committed, but possibly by other replicas alone. An entry is applied only once it is durable.
        let index = head.at.to_log_id().index;
        let mut applied = status.applied.subscribe();
        // `status` owns the sender, so the channel never closes.
        let durable = async { _ = applied.wait_for(|applied| *applied >= index).await };
        tokio::time::timeout(CHUNK_TIMEOUT, durable).await.map_err(|_elapsed| ReceiveError::NotDurable)?;
        Ok(vote)
    }

    /// Writes the sender's tables to staging tables. Discards them all on failure.
    async fn stage_tables(
        &self,
        head: &SnapshotHeader,
        pieces: &mut dyn FrameReceiver,
    ) -> Result<(), ReceiveError> {
        if head.level > self.running.lock().machine.level_max() {
            return Err(ReceiveError::TooNew(head.level));
        }
        let tables = self.resolve_tables(head)?;
        self.run_import(ImportStep::Clear).await?;
        let result = self.receive_chunks(&tables, pieces).await;
        if result.is_err() {
            self.run_import(ImportStep::Clear).await?;
        }
        result
    }

    /// Returns this node's tables in the sender's order.
    fn resolve_tables(&self, head: &SnapshotHeader) -> Result<Vec<Arc<dyn SnapshotTable>>, ReceiveError> {
        let own: BTreeMap<String, _> = self.tables.iter().map(|table| (table.head().name, table)).collect();
        let tables = head.tables.iter().map(|wanted| {
            let table = own.get(&wanted.name).filter(|table| table.head() == *wanted);
            table.map(|table| Arc::clone(table)).ok_or_else(|| ReceiveError::Table(wanted.name.clone()))
        });
        tables.collect()
    }

    async fn receive_chunks(
        &self,
        tables: &[Arc<dyn SnapshotTable>],
        pieces: &mut dyn FrameReceiver,
    ) -> Result<(), ReceiveError> {
        let mut came = 0;
        loop {
            let piece = tokio::time::timeout(CHUNK_TIMEOUT, pieces.receive()).await;
            let piece = piece.map_err(|_elapsed| InvalidMessage::Short)??;
            let mut piece = piece.ok_or(InvalidMessage::Short)?;
            match piece.first() {
                Some(&ROWS_CHUNK_TAG) if piece.len() >= 5 => {
                    piece.advance(1);
                    let table =
                        tables.get(piece.get_u32_le() as usize).ok_or(InvalidMessage::Contradiction)?;
                    came += check_rows(table.as_ref(), piece.clone())?;
                    self.run_import(ImportStep::Rows { table: Arc::clone(table), rows: piece }).await?;
                }
                Some(&END_CHUNK_TAG) if piece.len() == 9 => {
                    piece.advance(1);
                    let announced = piece.get_u64_le();
                    let is_whole = came == announced;
                    return is_whole.then_some(()).ok_or(ReceiveError::Incomplete { came, announced });
                }
                Some(_) | None => return Err(InvalidMessage::Unreadable.into()),
            }
        }
    }

    async fn run_import(&self, import: ImportStep) -> Result<(), StoreError> {
        let (done, imported) = oneshot::channel();
        let running = Arc::clone(&self.running);
        let tables = Arc::clone(&self.tables);
        self.store.submit_state_job(Box::new(ImportJob {
            group: self.group,
            running,
            tables,
            import,
            done,
        }))?;
        imported.await.map_err(|_dropped| self.store.stopped_error())
    }
}

/// Decodes the header and checks what Raft assumes about a snapshot.
fn decode_header(
    head: &SnapshotHeader,
    vote: &ConsensusVote,
) -> Result<(ApplyProgress, RaftSnapshotMeta), InvalidMessage> {
    let at = head.at.to_log_id();
    if at.leader_id.term > vote.leader_id.term || !vote.committed {
        return Err(InvalidMessage::Contradiction);
    }
    let applied = Some(to_log_point(&at));
    let progress = ApplyProgress {
        applied,
        now_ms: head.now_ms,
        level: head.level,
        membership: head.membership.clone(),
        arrived: applied,
        answered: 0,
    };
    let last_membership = decode_membership(&progress).map_err(|_damage| InvalidMessage::Unreadable)?;
    if last_membership.log_id().is_some_and(|changed| changed > at) {
        return Err(InvalidMessage::Contradiction);
    }
    Ok((progress, SnapshotMeta { last_log_id: Some(at), last_membership }))
}

type RaftSnapshotMeta = SnapshotMeta<CommittedLeaderId, ConsensusMembers>;

/// Validates encoded rows against a table's types and returns their count.
pub(in crate::group) fn check_rows(
    table: &dyn SnapshotTable,
    mut rows: Bytes,
) -> Result<u64, InvalidMessage> {
    let mut count = 0;
    while !rows.is_empty() {
        let (key, value) = next_row(&mut rows).ok_or(InvalidMessage::Short)?;
        if !table.takes(&key, &value) {
            return Err(InvalidMessage::Unreadable);
        }
        count += 1;
    }
    Ok(count)
}

enum ImportStep {
    Clear,
    Rows { table: Arc<dyn SnapshotTable>, rows: Bytes },
}

/// A job that writes to the staging tables and leaves the group's own tables unchanged.
struct ImportJob {
    group: GroupId,
    running: Arc<Mutex<RunningMachine>>,
    tables: SnapshotTables,
    import: ImportStep,
    done: oneshot::Sender<()>,
}

impl StateJob for ImportJob {
    fn apply(&mut self, state: &WriteTransaction) -> Result<GroupProgress, MachineError> {
        match &mut self.import {
            ImportStep::Clear => {
                for table in self.tables.iter() {
                    table.clear_incoming(state)?;
                }
            }
            ImportStep::Rows { table, rows } => table.insert_incoming(state, std::mem::take(rows))?,
        }
        let progress = self.running.lock().progress.clone();
        Ok(GroupProgress { group: self.group.0, progress })
    }

    fn mark_erasures(&self, state: &WriteTransaction) -> Result<(), redb::Error> {
        match self.import {
            ImportStep::Clear => ErasureMarks::update(state, self.group.0, &|marks| marks.mark(&[])),
            ImportStep::Rows { .. } => Ok(()),
        }
    }

    fn committed(self: Box<Self>) {
        // The receiving task may have been dropped.
        let _ = self.done.send(());
    }
}
