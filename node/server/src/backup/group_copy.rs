//! A snapshot of one group for a backup, on this node or on a peer.
//!
//! A peer's snapshot is served on a stream of [`TrafficKind::Backup`]:
//!
//! 1. The requester sends a `CopyRequest`.
//! 2. The peer opens a snapshot and replies with its [`CopyInfo`], or drops the stream.
//! 3. The requester sends any frame when it is ready for the rows, or drops the stream.
//! 4. The peer sends the group's backup records, one per frame.
//!
//! A confined box office takes part on neither side. Its group is copied from a replica on a full node.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use marquee_cluster::context::NodeContext;
use marquee_cluster::membership::net::ClusterNetwork;
use marquee_cluster::placement::check::{ACCOUNT_SAMPLE_SIZE, GroupHoldings};
use marquee_cluster::replica::Replica;
use marquee_cluster::rpc::{decode_message, encode_message};
use marquee_replication::transport::{DuplexStream, TrafficKind};
use marquee_replication::{DivergenceStatus, GroupId, NodeId, applied_index};
use redb::ReadTransaction;
use serde::{Deserialize, Serialize};
use tokio::sync::Semaphore;
use tokio::time::timeout;

use super::copy::{CopyError, RecordSender, copy_group, spawn_copy_thread};
use super::selection::SnapshotOpener;
use crate::recovery::SurvivorRequest;

/// How long a replica may take to apply the entries that its leader has applied.
const CATCH_UP_TIMEOUT: Duration = Duration::from_secs(5);
/// Timeout for opening a stream to a peer.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(3);
/// Timeout for a request or its reply. Includes [`CATCH_UP_TIMEOUT`].
const REQUEST_TIMEOUT: Duration = Duration::from_secs(15);
/// How long a peer keeps a snapshot open while the requester copies other groups. A requester that fails
/// breaks the stream much earlier.
const SNAPSHOT_LIFETIME: Duration = Duration::from_secs(12 * 3_600);
/// Timeout for one record. The last one follows the audit of the whole ledger.
const RECORD_TIMEOUT: Duration = Duration::from_secs(3_600);
/// Maximum number of snapshots that a node keeps open for its peers.
const MAX_SERVED_SNAPSHOTS: usize = 1_024;

#[derive(Serialize, Deserialize)]
struct CopyRequest {
    group: GroupId,
    /// The snapshot must include this log entry.
    min_index: u64,
}

/// Describes a snapshot.
#[derive(Serialize, Deserialize)]
pub struct CopyInfo {
    /// Index of the last log entry included.
    pub index: u64,
    /// Time of the last entry, in Unix milliseconds.
    pub last_entry_ms: u64,
    /// The venues and account shards in the snapshot.
    pub holdings: GroupHoldings,
}

/// Opens the snapshots of a node's own replicas and those of its peers.
#[derive(Clone)]
pub(super) struct NodeOpener {
    pub(super) node: NodeId,
    pub(super) context: Arc<NodeContext>,
    /// `None` on a standalone node.
    pub(super) net: Option<Arc<ClusterNetwork>>,
}

impl SnapshotOpener for NodeOpener {
    type Snapshot = GroupCopy;

    async fn open(&self, node: NodeId, group: GroupId, min_index: u64) -> Option<GroupCopy> {
        if node == self.node {
            return GroupCopy::open_local(self.context.replica(group)?, min_index).await;
        }
        let net = self.net.as_ref().filter(|net| !net.belonging.is_confined())?;
        GroupCopy::open_remote(net, node, group, min_index).await
    }

    fn info(snapshot: &GroupCopy) -> &CopyInfo {
        &snapshot.info
    }

    fn is_standalone(&self) -> bool {
        self.net.is_none()
    }

    fn is_confined(&self) -> bool {
        self.net.as_ref().is_some_and(|net| net.belonging.is_confined())
    }
}

/// An open snapshot. Its node's database retains replaced pages until this is dropped.
pub(super) struct GroupCopy {
    pub(super) info: CopyInfo,
    location: CopyLocation,
}

enum CopyLocation {
    Local(Replica, Box<ReadTransaction>),
    Remote(NodeId, DuplexStream),
}

impl GroupCopy {
    /// Opens a snapshot of a local replica that includes entry `min_index`. Returns `None` if the replica is
    /// empty, has diverged, cannot be read or does not catch up in time.
    pub(super) async fn open_local(replica: Replica, min_index: u64) -> Option<Self> {
        let mut applied = replica.group().watch_applied_index();
        let caught_up = async { applied.wait_for(|applied| *applied >= min_index).await.is_ok() };
        let is_caught_up = timeout(CATCH_UP_TIMEOUT, caught_up).await.unwrap_or(false);
        if !is_caught_up || matches!(replica.group().metrics().standing, DivergenceStatus::Diverged { .. }) {
            return None;
        }
        let group = replica.id();
        let opened = tokio::task::spawn_blocking(move || Self::read_info(replica)).await.ok()?;
        let opened = opened.inspect_err(
            |error| tracing::error!(%group, %error, "failed to read a replica for a backup; will try the others"),
        );
        opened.ok().filter(|copy| copy.info.index >= min_index.max(1))
    }

    fn read_info(replica: Replica) -> Result<Self, Box<dyn std::error::Error + Send + Sync>> {
        let last_entry_ms = replica.last_command_ms();
        let state = replica.group().snapshot()?;
        let index = applied_index(&state, replica.id())?;
        let holdings = GroupHoldings::read(&state, replica.id(), ACCOUNT_SAMPLE_SIZE)?;
        let info = CopyInfo { index, last_entry_ms, holdings };
        Ok(Self { info, location: CopyLocation::Local(replica, Box::new(state)) })
    }

    /// Like [`open_local`](Self::open_local), for the replica on `peer`.
    pub(super) async fn open_remote(
        net: &ClusterNetwork,
        peer: NodeId,
        group: GroupId,
        min_index: u64,
    ) -> Option<Self> {
        let mut stream = net.transport.open(peer, TrafficKind::Backup, CONNECT_TIMEOUT).await.ok()?;
        if net.transport.is_confined(peer) {
            return None;
        }
        let exchange = async {
            stream.sender.send(encode_message(&CopyRequest { group, min_index })).await.ok()?;
            decode_message::<CopyInfo>(&stream.receiver.receive().await.ok()??)
        };
        let info = timeout(REQUEST_TIMEOUT, exchange).await.ok()??;
        Some(Self { info, location: CopyLocation::Remote(peer, stream) })
    }

    /// Sends the group's records to `out`. Blocks.
    pub(super) fn copy_to(self, group: GroupId, out: &RecordSender) -> Result<(), CopyError> {
        let (peer, mut stream) = match self.location {
            CopyLocation::Local(replica, state) => return copy_group(&replica, &state, out),
            CopyLocation::Remote(peer, stream) => (peer, stream),
        };
        let failed = |error: &dyn std::error::Error| {
            CopyError::Failed(format!("the copy of {group} from {peer} was interrupted: {error}"))
        };
        let start =
            async { timeout(REQUEST_TIMEOUT, stream.sender.send(Bytes::from_static(b"start"))).await };
        out.runtime.block_on(start).map_err(|error| failed(&error))?.map_err(|error| failed(&error))?;
        loop {
            let next =
                out.runtime.block_on(async { timeout(RECORD_TIMEOUT, stream.receiver.receive()).await });
            match next.map_err(|error| failed(&error))?.map_err(|error| failed(&error))? {
                Some(record) => out.send_encoded(record)?,
                None => return Ok(()),
            }
        }
    }
}

/// Serves snapshots of this node's replicas to the backups of other full nodes, and the steps of their recoveries.
pub(crate) fn serve_group_copies(net: &Arc<ClusterNetwork>, context: &Arc<NodeContext>) {
    if net.belonging.is_confined() {
        return;
    }
    let weak_net = Arc::downgrade(net);
    let weak_context = Arc::downgrade(context);
    let permits = Arc::new(Semaphore::new(MAX_SERVED_SNAPSHOTS));
    net.switch.on_stream(TrafficKind::Backup, move |from, stream| {
        let Some((net, context)) = weak_net.upgrade().zip(weak_context.upgrade()) else { return };
        if net.transport.is_confined(from) {
            tracing::warn!(%from, "rejected a backup request: not permitted for a confined box office");
            return;
        }
        let Ok(permit) = Arc::clone(&permits).try_acquire_owned() else {
            tracing::warn!(%from, "rejected a backup request: too many snapshots are open");
            return;
        };
        let serving = Arc::clone(&net);
        net.spawn(async move {
            if serve_copy(&serving, &context, stream).await.is_none() {
                tracing::debug!(%from, "a peer's backup request ended without a complete copy");
            }
            drop(permit);
        });
    });
}

async fn serve_copy(net: &ClusterNetwork, context: &NodeContext, mut stream: DuplexStream) -> Option<()> {
    let request = timeout(REQUEST_TIMEOUT, stream.receiver.receive()).await.ok()?.ok()??;
    let Some(CopyRequest { group, min_index }) = decode_message(&request) else {
        let request: SurvivorRequest = decode_message(&request)?;
        let response = encode_message(&request.handle(net, context).await);
        timeout(REQUEST_TIMEOUT, stream.sender.send(response)).await.ok()?.ok()?;
        return stream.sender.finish().ok();
    };
    let copy = GroupCopy::open_local(context.replica(group)?, min_index).await?;
    let info = encode_message(&copy.info);
    timeout(REQUEST_TIMEOUT, stream.sender.send(info)).await.ok()?.ok()?;
    timeout(SNAPSHOT_LIFETIME, stream.receiver.receive()).await.ok()?.ok()??;
    let mut records = spawn_copy_thread(move |out| copy.copy_to(group, out)).ok()?;
    while let Some(record) = records.recv().await {
        timeout(RECORD_TIMEOUT, stream.sender.send(record)).await.ok()?.ok()?;
    }
    stream.sender.finish().ok()
}
