//! Raft networking for all groups of a node, both client and server side.
//!
//! A group's appends to a peer are pipelined on a stream that stays open while the group has entries to send.
//! Votes and leadership transfers are single calls. Groups with the same interval send their heartbeats at
//! the same moment, and one frame carries all heartbeats to a peer, so the number of frames does not grow
//! with the number of groups.
//!
//! **Architecture invariant**: no input from a peer can stop a group. Messages that are malformed,
//! inconsistent, or claim another sender are rejected, counted, and logged at debug level.

mod appends;
mod client;
#[cfg(feature = "testing")]
pub(crate) mod fuzz;
mod heartbeats;
mod peer_requests;
mod replica;
mod server;
mod stateless_replica;
pub(super) mod wire;

use std::collections::BTreeMap;
use std::fmt;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Weak};
use std::time::Duration;

use bytes::Bytes;
use parking_lot::{Mutex, RwLock};
use tokio::sync::{Notify, mpsc};

pub(super) use self::client::PeerClientFactory;
use self::heartbeats::Heartbeat;
pub(super) use self::replica::{ActiveReplica, Replica};
pub(super) use self::stateless_replica::StatelessReplica;
use super::stalls::StallTracker;
use crate::identity::{GroupId, NodeId};
use crate::transport::{Dispatcher, TrafficKind, Transport, TransportError, call};

type UnknownGroupCallback = Arc<dyn Fn(GroupId, NodeId) + Send + Sync>;

/// Connects a node's groups to their peers. Each node has one.
pub struct GroupNetwork {
    transport: Option<Arc<dyn Transport>>,
    open: RwLock<BTreeMap<GroupId, RegisteredGroup>>,
    /// Notified when `open` changes.
    changed: Arc<Notify>,
    on_unknown: RwLock<Option<UnknownGroupCallback>>,
    /// The heartbeat queue of each peer.
    beats: Mutex<BTreeMap<NodeId, mpsc::Sender<Heartbeat>>>,
    is_beating: Mutex<bool>,
    pub(super) stalls: Arc<StallTracker>,
    refused: AtomicU64,
    beat_count: AtomicU64,
    beat_frames: AtomicU64,
    append_streams: AtomicU64,
    digests_asked: AtomicU64,
}

/// Counters of a node's Raft traffic.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct GroupNetworkMetrics {
    /// Peer messages rejected because they were malformed, inconsistent, or for a group that is not open.
    pub refused: u64,
    /// Heartbeats sent, counted per group and peer.
    pub beats: u64,
    /// Network frames sent for heartbeats. One frame carries the heartbeats of several groups.
    pub beat_frames: u64,
    /// Attempts to open an append stream. This stays low while peers respond.
    pub append_streams: u64,
    /// Digest requests sent to peers: a few while entries are being applied, otherwise none.
    pub digests_asked: u64,
}

#[derive(Clone)]
struct RegisteredGroup {
    replica: Arc<dyn Replica>,
    heartbeat_interval: Duration,
}

/// An error calling a peer.
#[derive(Clone, Debug, thiserror::Error)]
enum PeerCallError {
    #[error("this node has no cluster network")]
    Alone,
    #[error(transparent)]
    Transport(#[from] TransportError),
    #[error("invalid response from the peer: {0}")]
    Garbage(#[from] wire::InvalidMessage),
    #[error("the peer rejected the request: {0}")]
    Refused(#[from] wire::PeerRejection),
    #[error(
        "a replica lost log entries that it had acknowledged and is treated as unreachable; a node that \
         lost its files must rejoin under a new node id"
    )]
    Reverted,
}

impl GroupNetwork {
    /// Creates a node's group network. It registers for consensus and snapshot streams on `switch` and routes
    /// them to the open groups, which reach their peers through `transport`.
    #[must_use]
    pub fn new(transport: Arc<dyn Transport>, switch: &Dispatcher) -> Arc<Self> {
        let network = Arc::new(Self::from_transport(Some(transport)));
        // The switch outlives the node's components and must not keep them alive.
        let weak = Arc::downgrade(&network);
        switch.on_stream(TrafficKind::Consensus, move |from, stream| {
            if let Some(network) = Weak::upgrade(&weak) {
                tokio::spawn(server::serve_consensus(network, from, stream));
            }
        });
        let weak = Arc::downgrade(&network);
        switch.on_stream(TrafficKind::Snapshot, move |from, stream| {
            if let Some(network) = Weak::upgrade(&weak) {
                tokio::spawn(server::serve_snapshot(network, from, stream));
            }
        });
        network
    }

    /// Creates the network of a standalone node.
    #[must_use]
    pub fn standalone() -> Arc<Self> {
        Arc::new(Self::from_transport(None))
    }

    fn from_transport(transport: Option<Arc<dyn Transport>>) -> Self {
        Self {
            transport,
            open: RwLock::default(),
            changed: Arc::default(),
            on_unknown: RwLock::default(),
            beats: Mutex::default(),
            is_beating: Mutex::new(false),
            stalls: Arc::default(),
            refused: AtomicU64::new(0),
            beat_count: AtomicU64::new(0),
            beat_frames: AtomicU64::new(0),
            append_streams: AtomicU64::new(0),
            digests_asked: AtomicU64::new(0),
        }
    }

    /// Sets the callback for peer messages about a group that is not open on this node. It runs for every
    /// such message, which may be often, and must not block.
    pub fn on_unknown_group(&self, notify: impl Fn(GroupId, NodeId) + Send + Sync + 'static) {
        *self.on_unknown.write() = Some(Arc::new(notify));
    }

    /// Postpones elections by up to three seconds when this node could not run, as on a machine that is short of CPU.
    pub fn tolerate_stalls(&self) {
        self.stalls.enable();
    }

    /// Returns the longest time for which this node could not run at least twice in the last 30 seconds. It is zero
    /// without [`tolerate_stalls`](Self::tolerate_stalls).
    #[must_use]
    pub fn recurring_stall(&self) -> Duration {
        self.stalls.recurring()
    }

    /// Returns the current counters.
    #[must_use]
    pub fn metrics(&self) -> GroupNetworkMetrics {
        let read = |count: &AtomicU64| count.load(Ordering::Relaxed);
        GroupNetworkMetrics {
            refused: read(&self.refused),
            beats: read(&self.beat_count),
            beat_frames: read(&self.beat_frames),
            append_streams: read(&self.append_streams),
            digests_asked: read(&self.digests_asked),
        }
    }

    /// Returns whether this node has a transport to reach peers.
    pub(super) const fn has_peers(&self) -> bool {
        self.transport.is_some()
    }

    /// Registers a group's replica so that its peers can reach it.
    pub(super) fn register_group(
        self: &Arc<Self>,
        group: GroupId,
        replica: Arc<dyn Replica>,
        heartbeat_interval: Duration,
    ) {
        self.open.write().insert(group, RegisteredGroup { replica, heartbeat_interval });
        let mut is_beating = self.is_beating.lock();
        if !*is_beating {
            *is_beating = true;
            tokio::spawn(heartbeats::run_heartbeat_timer(
                Arc::downgrade(self),
                Arc::clone(&self.changed),
                Arc::clone(&self.stalls),
            ));
        }
        self.changed.notify_one();
    }

    /// Unregisters a group's replica.
    pub(super) fn unregister_group(&self, group: GroupId) {
        self.open.write().remove(&group);
        self.changed.notify_one();
    }

    fn find_replica(&self, group: GroupId, from: NodeId) -> Result<Arc<dyn Replica>, wire::PeerRejection> {
        let replica = self.open.read().get(&group).map(|open| Arc::clone(&open.replica));
        // A confined node (a box office node with restricted trust) may only send messages to the group that
        // it founded. Its messages never trigger the callback for unknown groups.
        if self.transport.as_ref().is_some_and(|transport| transport.is_confined(from)) {
            return replica.filter(|_open| group.0 == from.0).ok_or_else(|| {
                self.refused.fetch_add(1, Ordering::Relaxed);
                wire::PeerRejection::UnknownGroup
            });
        }
        replica.ok_or_else(|| {
            self.refused.fetch_add(1, Ordering::Relaxed);
            let notify = self.on_unknown.read().clone();
            if let Some(notify) = notify {
                notify(group, from);
            }
            wire::PeerRejection::UnknownGroup
        })
    }

    fn count_append_stream(&self) {
        self.append_streams.fetch_add(1, Ordering::Relaxed);
    }

    fn count_invalid_message(&self, from: NodeId, garbage: wire::InvalidMessage) {
        self.refused.fetch_add(1, Ordering::Relaxed);
        tracing::debug!(%from, %garbage, "rejected an invalid group message from a peer");
    }

    fn transport(&self) -> Result<&Arc<dyn Transport>, PeerCallError> {
        self.transport.as_ref().ok_or(PeerCallError::Alone)
    }

    async fn call(&self, peer: NodeId, question: Bytes, deadline: Duration) -> Result<Bytes, PeerCallError> {
        let transport = self.transport()?;
        Ok(call(transport.as_ref(), peer, TrafficKind::Consensus, question, deadline).await?)
    }
}

impl fmt::Debug for GroupNetwork {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("GroupNetwork")
    }
}
