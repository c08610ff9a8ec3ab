//! The sending side of a snapshot transfer.

use std::sync::Arc;
use std::time::Duration;

use bytes::{BufMut, Bytes, BytesMut};
use openraft::storage::SnapshotMeta;
use openraft::{BasicNode, StoredMembership};
use redb::ReadTransaction;

use super::super::consensus::{CommittedLeader, ConsensusVote, Leader, decode_membership, log_id};
use super::super::network::wire::{Garbage, VERSION, WirePoint, WireVote, message, read_message};
use super::tables::{Rows, SnapshotTable, Tables};
use super::{END, Head, INSTALL_PATIENCE, PIECE_PATIENCE, ROWS, SnapshotAnswer};
use crate::identity::{GroupId, NodeId};
use crate::machine::MachineError;
use crate::store::progress::Progress;
use crate::store::record::LogPoint;
use crate::transport::{Duplex, Kind, Transport, TransportError};

/// The approximate size of a chunk, in bytes. A larger row gets a chunk of its own.
const PIECE_BYTES: usize = 256 << 10;

/// A point-in-time view of a group's state.
pub(in crate::group) struct Export {
    state: ReadTransaction,
    tables: Tables,
    progress: Progress,
    applied: LogPoint,
    is_renewal: bool,
}

/// An error sending a snapshot.
#[derive(Debug, thiserror::Error)]
pub(in crate::group) enum SendError {
    #[error("cannot read the state: {0}")]
    State(String),
    #[error(transparent)]
    Transport(#[from] TransportError),
    #[error("invalid response from the peer: {0}")]
    Garbage(#[from] Garbage),
    #[error("the peer rejected the snapshot: {0}")]
    Refused(String),
}

impl From<MachineError> for SendError {
    fn from(error: MachineError) -> Self {
        Self::State(error.chain())
    }
}

impl Export {
    /// Captures the group's state as seen by this transaction. Returns `None` if no entry has been applied
    /// yet.
    pub(in crate::group) fn new(
        state: ReadTransaction,
        group: GroupId,
        tables: &Tables,
    ) -> Result<Option<Self>, MachineError> {
        let progress = Progress::read_at(&state, group.0)?;
        let Some(applied) = progress.applied else { return Ok(None) };
        let mut existing = Vec::with_capacity(tables.len());
        for table in tables.iter() {
            // Skip empty tables: a replica on an older version does not know the tables of later feature
            // levels.
            if table.has_rows(&state)? {
                existing.push(Arc::clone(table));
            }
        }
        Ok(Some(Self { state, tables: existing.into(), progress, applied, is_renewal: false }))
    }

    pub(in crate::group) fn meta(
        &self,
    ) -> Result<SnapshotMeta<CommittedLeader, NodeId, BasicNode>, MachineError> {
        let last_membership: StoredMembership<_, _, _> = decode_membership(&self.progress)?;
        Ok(SnapshotMeta { last_log_id: Some(log_id(self.applied)), last_membership })
    }

    /// Marks the export as a replacement state for a diverged replica. Also returns a synthetic vote for the
    /// header, since Raft is not involved.
    pub(in crate::group) fn for_renewal(self, node: NodeId) -> (Self, ConsensusVote) {
        let leader_id = Leader { term: self.applied.term, voted_for: node };
        (Self { is_renewal: true, ..self }, ConsensusVote { leader_id, committed: true })
    }

    fn head(&self, group: GroupId, vote: &ConsensusVote) -> Head {
        Head {
            group: group.0,
            vote: WireVote::new(vote),
            at: WirePoint::new(&log_id(self.applied)),
            now_ms: self.progress.now_ms,
            level: self.progress.level,
            membership: self.progress.membership.clone(),
            tables: self.tables.iter().map(|table| table.head()).collect(),
            renewal: self.is_renewal,
        }
    }
}

/// Sends the state to a peer and waits until the peer has installed it. Returns the peer's vote.
pub(in crate::group) async fn send(
    transport: &dyn Transport,
    peer: NodeId,
    group: GroupId,
    vote: &ConsensusVote,
    export: Export,
    deadline: Duration,
) -> Result<ConsensusVote, SendError> {
    let mut stream = transport.open(peer, Kind::Snapshot, deadline).await?;
    let mut head = vec![VERSION];
    head.extend_from_slice(&message(&export.head(group, vote)));
    if let Err(error) = send_all(&mut stream, peer, head.into(), &export).await {
        // A peer that rejects the snapshot sends the reason before it closes the stream.
        return read_answer(&mut stream, peer, deadline).await.map_err(|_silent| error);
    }
    drop(export);
    read_answer(&mut stream, peer, INSTALL_PATIENCE).await
}

async fn send_all(stream: &mut Duplex, peer: NodeId, head: Bytes, export: &Export) -> Result<(), SendError> {
    put(stream, peer, head).await?;
    let mut count = 0;
    for (number, table) in (0..).zip(export.tables.iter()) {
        let mut after = None;
        loop {
            let mut rows = Rows::default();
            rows.bytes.put_u8(ROWS);
            rows.bytes.put_u32_le(number);
            after = read_piece(table.as_ref(), export, after.as_deref(), &mut rows)?;
            if rows.count > 0 {
                count += rows.count;
                put(stream, peer, rows.bytes.freeze()).await?;
            }
            if after.is_none() {
                break;
            }
        }
    }
    let mut end = BytesMut::new();
    end.put_u8(END);
    end.put_u64_le(count);
    put(stream, peer, end.freeze()).await?;
    stream.sender.finish()?;
    Ok(())
}

/// Reads one chunk directly on this task, since a chunk is small and is read only once.
fn read_piece(
    table: &dyn SnapshotTable,
    export: &Export,
    after: Option<&[u8]>,
    rows: &mut Rows,
) -> Result<Option<Vec<u8>>, SendError> {
    Ok(table.read(&export.state, after, rows, PIECE_BYTES)?)
}

async fn put(stream: &mut Duplex, peer: NodeId, piece: Bytes) -> Result<(), TransportError> {
    let sent = tokio::time::timeout(PIECE_PATIENCE, stream.sender.send(piece)).await;
    sent.unwrap_or(Err(TransportError::Late { peer }))
}

async fn read_answer(
    stream: &mut Duplex,
    peer: NodeId,
    patience: Duration,
) -> Result<ConsensusVote, SendError> {
    let answer = tokio::time::timeout(patience, stream.receiver.receive()).await;
    let answer = answer.map_err(|_elapsed| TransportError::Late { peer })??;
    match read_message(&answer.ok_or(Garbage::Short)?)? {
        SnapshotAnswer::Done(vote) => Ok(vote.read()?),
        SnapshotAnswer::Refused(refusal) => Err(SendError::Refused(refusal.to_string())),
    }
}
