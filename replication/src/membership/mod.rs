//! Cluster membership and failure detection: SWIM over datagrams, implemented by foca.
//!
//! In each period, every node probes one peer, and asks other peers to probe it if it does not respond.
//! Suspicions and failures are piggybacked on the probes. The result is a list of [`Member`]s on which nodes
//! converge within seconds. The list is only a hint for routing, alerts and gossip; leadership is decided by
//! the log alone.
//!
//! [`MembershipOptions::wan`] selects one of two presets:
//!
//! | | probe | direct probe timeout | one of n peers suspects a dead node after | declared down after a further |
//! |---|---|---|---|---|
//! | region | every 350 ms | 120 ms | 0.9 s on average, n × 350 ms at worst | 2 s × log₁₀ of the members (at least 2 s) |
//! | WAN | every 1 s | 450 ms; a response within the period counts | 2.6 s on average, n × 1 s at worst | 3 s × log₁₀ of the members (at least 3 s) |
//!
//! In addition, a node monitors up to [`NEIGHBORS_MAX`] nearby peers, whose round-trip time as measured by
//! the transport is at most 60 ms. It pings them five times a second and reports a suspicion to foca after
//! 800 ms of silence. A dead neighbor is therefore suspected within a second, however widely the cluster is
//! spread, while slow links keep their longer timeouts. A live node refutes a suspicion and is not declared
//! down because of it.
//!
//! [Box offices](Membership::add_box_offices) cannot reach each other, so they and the full nodes monitor each other
//! with direct pings. See `box_offices`.
//!
//! A live node that was declared down, for example while partitioned or paused, rejoins automatically with a
//! new incarnation. The caller must supply a higher incarnation on every start, from a counter on disk.
//!
//! Every few seconds a node sends a peer a summary of its list and receives the differences. A new node thus
//! learns all members at once, and missed updates are recovered. The node also contacts seed nodes that it
//! has never met, so two parts of a cluster that started separately merge once they can reach each other.
//!
//! **Architecture invariant**: a single task owns foca. Its queue is bounded, and overflow is dropped and
//! counted, like packet loss. All randomness comes from the seed, and all time from tokio's clock.

mod anti_entropy;
mod box_offices;
mod identity;
mod neighbors;
mod runtime;
mod settings;
mod task;
#[cfg(test)]
mod tests;
mod timers;

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use bytes::Bytes;
use tokio::sync::{mpsc, oneshot, watch};
use tokio_util::task::AbortOnDropHandle;

use self::identity::MemberIdentity;
pub use self::neighbors::NEIGHBORS_MAX;
use self::task::{MembershipTask, TaskInput};
use crate::identity::NodeId;
use crate::transport::{Dispatcher, TrafficKind, Transport};

/// The capacity of the task's input queue.
const INPUT_QUEUE_CAPACITY: usize = 1_024;

/// All members known to this node, including itself.
pub type Members = BTreeMap<NodeId, Member>;

/// A cluster node, as seen by this node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Member {
    /// The member's node id.
    pub id: NodeId,
    /// The socket address that the member listens on.
    pub address: SocketAddr,
    /// Whether the failure detector considers the member alive.
    pub state: Liveness,
    /// Increases whenever the node starts or rejoins.
    pub incarnation: u64,
    /// Whether the member connects only to full nodes, and may accept no connections.
    pub is_box_office: bool,
}

/// Returns the active members that node `own` can contact. For a box office, these are only full nodes.
pub fn reachable_peers(members: &Members, own: NodeId) -> impl Iterator<Item = &Member> {
    let is_box_office = members.get(&own).is_some_and(|member| member.is_box_office);
    members.values().filter(move |member| {
        member.id != own && member.state.is_active() && !(is_box_office && member.is_box_office)
    })
}

/// The failure detector's view of a member.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Liveness {
    /// The member responds to probes.
    Alive,
    /// The member missed a probe and can still refute the suspicion. Treat it as alive.
    Suspect,
    /// The member did not refute the suspicion in time.
    Down,
    /// The member left gracefully.
    Left,
}

impl Liveness {
    /// Returns whether the member is alive or only suspected, and so worth contacting.
    #[must_use]
    pub const fn is_active(self) -> bool {
        match self {
            Self::Alive | Self::Suspect => true,
            Self::Down | Self::Left => false,
        }
    }
}

/// Options for joining the membership protocol.
#[derive(Clone, Copy, Debug)]
pub struct MembershipOptions {
    /// The socket address at which peers reach this node.
    pub address: SocketAddr,
    /// The node's restart counter. It must be higher than in any earlier run, so take it from a counter on
    /// disk. At most 2⁴⁰.
    pub incarnation: u64,
    /// The seed for all randomness.
    pub seed: u64,
    /// Whether the cluster spans regions, which selects longer timeouts.
    pub wan: bool,
}

/// Counters of the membership protocol.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct MembershipMetrics {
    /// Datagrams rejected because they had another version, were malformed, or claimed another sender.
    pub refused: u64,
    /// Datagrams dropped because the queue was full.
    pub dropped: u64,
    /// The number of times this node rejoined after being declared down.
    pub rejoined: u64,
}

#[derive(Debug, Default)]
pub(crate) struct MembershipCounters {
    refused: AtomicU64,
    dropped: AtomicU64,
    rejoined: AtomicU64,
}

/// A handle to the running membership protocol. Clones share one instance. Dropping the last handle stops it
/// without notifying peers.
#[derive(Clone)]
pub struct Membership {
    node: NodeId,
    inputs: mpsc::Sender<TaskInput>,
    members: watch::Receiver<Arc<Members>>,
    box_offices: watch::Sender<BTreeSet<NodeId>>,
    counts: Arc<MembershipCounters>,
    tolerates_stalls: Arc<AtomicBool>,
    _task: Arc<AbortOnDropHandle<()>>,
}

impl fmt::Debug for Membership {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Membership({})", self.node)
    }
}

impl Membership {
    /// Registers a handler for [`TrafficKind::Membership`] and starts the protocol. The node has no peers until it
    /// calls [`announce`](Self::announce) or another node announces itself to it.
    #[must_use]
    pub fn start(transport: Arc<dyn Transport>, switch: &Dispatcher, options: MembershipOptions) -> Self {
        let node = transport.node();
        let identity = MemberIdentity::initial(node, &options);
        let (inputs, receiver) = mpsc::channel(INPUT_QUEUE_CAPACITY);
        let counts = Arc::<MembershipCounters>::default();
        let own = BTreeMap::from([(node, identity.to_member(Liveness::Alive, false))]);
        let (sender, members) = watch::channel(Arc::new(own));
        switch.on_datagram(TrafficKind::Membership, {
            let inputs = inputs.clone();
            let counts = Arc::clone(&counts);
            move |from: NodeId, payload: Bytes| {
                if inputs.try_send(TaskInput::Datagram { from, payload }).is_err() {
                    counts.dropped.fetch_add(1, Ordering::Relaxed);
                }
            }
        });
        let task = MembershipTask::new(transport, identity, &options, sender, Arc::clone(&counts));
        let tolerates_stalls = Arc::clone(&task.tolerates_stalls);
        let box_offices = watch::Sender::new(BTreeSet::new());
        let task = AbortOnDropHandle::new(tokio::spawn(task.run(receiver, box_offices.subscribe())));
        Self { node, inputs, members, box_offices, counts, tolerates_stalls, _task: Arc::new(task) }
    }

    /// Joins the cluster through these seed nodes, replacing the previous seeds. Retries until one responds,
    /// and again whenever all peers are gone. After joining, occasionally contacts the seeds that it has not
    /// met yet.
    pub fn announce(&self, seeds: &[(NodeId, SocketAddr)]) {
        let seeds = seeds.iter().filter(|(id, _address)| *id != self.node).copied().collect();
        if self.inputs.try_send(TaskInput::Announce { seeds }).is_err() {
            self.counts.dropped.fetch_add(1, Ordering::Relaxed);
        }
    }

    /// Marks these nodes, which may include this one, as box offices. A node never stops being one.
    pub fn add_box_offices(&self, nodes: impl IntoIterator<Item = NodeId>) {
        self.box_offices.send_if_modified(|known| {
            let count = known.len();
            known.extend(nodes);
            known.len() > count
        });
    }

    /// Changes [`MembershipOptions::wan`]. The member list stays as it is.
    pub async fn set_wan(&self, wan: bool) {
        // An error means that the task has already stopped.
        let _ = self.inputs.send(TaskInput::SetWan(wan)).await;
    }

    /// Changes [`MembershipOptions::address`], and announces it to the peers.
    pub async fn set_address(&self, address: SocketAddr) {
        // An error means that the task has already stopped.
        let _ = self.inputs.send(TaskInput::SetAddress(address)).await;
    }

    /// Stops counting the time in which this node could not run as the silence of its peers.
    pub fn tolerate_stalls(&self) {
        self.tolerates_stalls.store(true, Ordering::Relaxed);
    }

    /// Returns a watch on the member list.
    #[must_use]
    pub fn members(&self) -> watch::Receiver<Arc<Members>> {
        self.members.clone()
    }

    /// Leaves the cluster gracefully and stops. Peers see the node as [`Liveness::Left`].
    pub async fn leave(&self) {
        let (said, heard) = oneshot::channel();
        if self.inputs.send(TaskInput::Leave { said }).await.is_ok() {
            // An error means that the task has already stopped.
            let _ = heard.await;
        }
    }

    /// Returns the current counters.
    #[must_use]
    pub fn metrics(&self) -> MembershipMetrics {
        let read = |count: &AtomicU64| count.load(Ordering::Relaxed);
        MembershipMetrics {
            refused: read(&self.counts.refused),
            dropped: read(&self.counts.dropped),
            rejoined: read(&self.counts.rejoined),
        }
    }
}
