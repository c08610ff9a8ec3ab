//! Gossip of per-node key-value pairs, implemented by chitchat (Scuttlebutt).
//!
//! Each node sets its own keys and can read those of every node. Two nodes compare digests and exchange what
//! the other lacks, in [`TrafficKind::Gossip`](crate::transport::TrafficKind::Gossip) messages.
//!
//! * **This module picks the peers and the timing**, from the seed and the [`Membership`]. Exchanges started
//!   by chitchat's own loop, which uses unseeded randomness, are dropped. (chitchat still uses it in one
//!   case: to order nodes whose changes do not all fit in one message.)
//! * **Liveness comes from the membership protocol.** chitchat's own failure detector only decides when to
//!   forget a node that has been gone for a day.
//! * chitchat identifies peers by socket address, so it gets synthetic addresses that encode node ids; see
//!   `addresses`.
//! * A digest lists every node, so exchanges grow with the cluster. The interval between them grows
//!   accordingly, starting at [`GossipOptions::interval`] (see `exchange_interval`). Bandwidth per node thus stays
//!   constant, and values spread more slowly in a large cluster. Nothing urgent depends on gossip: failures
//!   spread through the membership protocol, the catalog through the feed, and leadership through the groups.
//!   Gossip is how the rest of the cluster eventually learns about them.
//! * An uncompressed digest must fit in 65,507 bytes, which is enough for about 1,400 nodes. Digests are sent
//!   compressed.
//!
//! If chitchat's task exits unexpectedly, it is restarted with the next generation.

mod addresses;
mod leader_hint;
mod socket;
mod task;

use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use parking_lot::Mutex;
use tokio::sync::{Notify, watch};
use tokio_util::sync::CancellationToken;
use tokio_util::task::AbortOnDropHandle;

pub use self::leader_hint::{LeaderHint, find_leader_hint, leader_hint_key, leader_hint_value};
use self::socket::GossipTransport;
use self::task::GossipTask;
use crate::identity::NodeId;
use crate::membership::{Members, Membership};
use crate::transport::{Dispatcher, Transport};

/// The gossiped key-value pairs of each node.
pub type GossipValues = BTreeMap<NodeId, BTreeMap<String, String>>;

/// A node's gossip settings.
#[derive(Clone, Debug)]
pub struct GossipOptions {
    /// The cluster name. Nodes of other clusters are ignored.
    pub cluster: String,
    /// This node's id.
    pub node: NodeId,
    /// The node's restart counter. It must be higher than in any earlier run, so take it from a counter on
    /// disk. At most 2⁴⁰.
    pub generation: u64,
    /// The interval between exchanges in a cluster of up to 30 nodes. 300 ms is recommended.
    pub interval: Duration,
    /// The seed for all randomness in this module.
    pub seed: u64,
}

/// Returns the delay between the gossip exchanges that a node starts: `interval`, or 10 ms per node if that
/// is longer.
#[must_use]
pub(crate) fn exchange_interval(interval: Duration, nodes: usize) -> Duration {
    interval.max(Duration::from_millis(10).saturating_mul(u32::try_from(nodes).unwrap_or(u32::MAX)))
}

/// Counters of the gossip protocol.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct GossipMetrics {
    /// Messages rejected because they had another version or were malformed.
    pub refused: u64,
    /// Incoming and outgoing messages dropped because a queue was full.
    pub dropped: u64,
    /// Messages that could not be sent to their peer.
    pub unsent: u64,
    /// The number of times chitchat was restarted.
    pub restarts: u64,
}

#[derive(Debug, Default)]
pub(crate) struct GossipCounters {
    refused: AtomicU64,
    dropped: AtomicU64,
    unsent: AtomicU64,
    restarts: AtomicU64,
}

/// This node's own values, and the changes not yet passed to chitchat. A pending `None` removes the key.
#[derive(Default)]
struct LocalValues {
    own: Mutex<BTreeMap<String, String>>,
    pending: Mutex<BTreeMap<String, Option<String>>>,
    woken: Notify,
}

/// A handle to the running gossip protocol. Clones share one instance, which stops when the last is dropped.
#[derive(Clone)]
pub struct Gossip {
    node: NodeId,
    wishes: Arc<LocalValues>,
    members: watch::Receiver<Arc<Members>>,
    values: watch::Receiver<Arc<GossipValues>>,
    counts: Arc<GossipCounters>,
    stop: CancellationToken,
    task: Arc<tokio::sync::Mutex<Option<AbortOnDropHandle<()>>>>,
}

impl fmt::Debug for Gossip {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Gossip({})", self.node)
    }
}

impl Gossip {
    /// Registers a handler for [`TrafficKind::Gossip`](crate::transport::TrafficKind::Gossip) and starts gossiping.
    #[must_use]
    pub fn start(
        transport: Arc<dyn Transport>,
        switch: &Dispatcher,
        options: GossipOptions,
        membership: &Membership,
    ) -> Self {
        let node = options.node;
        let counts = Arc::<GossipCounters>::default();
        let wishes = Arc::<LocalValues>::default();
        let (sender, values) = watch::channel(Arc::new(GossipValues::from([(node, BTreeMap::new())])));
        let stop = CancellationToken::new();
        let post = GossipTransport::new(transport, switch, Arc::clone(&counts));
        let task = GossipTask {
            options,
            post,
            members: membership.members(),
            wishes: Arc::clone(&wishes),
            values: sender,
            counts: Arc::clone(&counts),
            stop: stop.clone(),
        };
        let task = AbortOnDropHandle::new(tokio::spawn(task.run()));
        let task = Arc::new(tokio::sync::Mutex::new(Some(task)));
        Self { node, wishes, members: membership.members(), values, counts, stop, task }
    }

    /// Sets one of this node's keys.
    pub fn set(&self, key: &str, value: String) {
        let mut own = self.wishes.own.lock();
        if own.get(key) != Some(&value) {
            self.wishes.pending.lock().insert(key.to_owned(), Some(value.clone()));
            own.insert(key.to_owned(), value);
            self.wishes.woken.notify_one();
        }
    }

    /// Removes one of this node's keys.
    pub fn remove(&self, key: &str) {
        let mut own = self.wishes.own.lock();
        if own.remove(key).is_some() {
            self.wishes.pending.lock().insert(key.to_owned(), None);
            self.wishes.woken.notify_one();
        }
    }

    /// Returns a watch on the values of all active members, including this node.
    #[must_use]
    pub fn watch_values(&self) -> watch::Receiver<Arc<GossipValues>> {
        self.values.clone()
    }

    /// Returns the current member list.
    pub(crate) fn members(&self) -> Arc<Members> {
        Arc::clone(&self.members.borrow())
    }

    /// Returns the current counters.
    #[must_use]
    pub fn metrics(&self) -> GossipMetrics {
        let read = |count: &AtomicU64| count.load(Ordering::Relaxed);
        GossipMetrics {
            refused: read(&self.counts.refused),
            dropped: read(&self.counts.dropped),
            unsent: read(&self.counts.unsent),
            restarts: read(&self.counts.restarts),
        }
    }

    /// Stops gossiping and waits for the task to exit.
    pub async fn close(&self) {
        self.stop.cancel();
        if let Some(task) = self.task.lock().await.take() {
            // The runtime has already reported any panic in the task.
            let _ = task.await;
        }
    }
}
