//! Test nodes that run membership, gossip and the feed, on an in-memory network with virtual time.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use marquee_replication::feed::{
    EphemeralObject, Feed, FeedKey, FeedObject, FeedOptions, FeedSink, FeedState, FeedStore, FeedVersion,
};
use marquee_replication::gossip::{Gossip, GossipOptions};
use marquee_replication::membership::{Liveness, Membership, MembershipOptions};
use marquee_replication::transport::{Dispatcher, MemoryNetwork, MemoryTransport};
use marquee_replication::{GroupId, NodeId};
use parking_lot::Mutex;
use tokio::time::Instant;

/// The group that the tests publish for.
pub(crate) const GROUP_ID: GroupId = GroupId(1);

pub(crate) struct Node {
    pub(crate) id: NodeId,
    pub(crate) switch: Arc<Dispatcher>,
    pub(crate) transport: Arc<MemoryTransport>,
    pub(crate) membership: Membership,
    pub(crate) gossip: Gossip,
    pub(crate) feed: Feed,
    pub(crate) sink: Arc<RecordingSink>,
}

/// Options for starting test nodes.
#[derive(Clone)]
pub(crate) struct NodeOptions {
    pub(crate) wan: bool,
    pub(crate) incarnation: u64,
    pub(crate) cluster: String,
    pub(crate) feed: FeedOptions,
}

impl Default for NodeOptions {
    fn default() -> Self {
        Self { wan: false, incarnation: 1, cluster: "test".to_owned(), feed: FeedOptions::default() }
    }
}

pub(crate) fn node_address(node: u64) -> SocketAddr {
    SocketAddr::from(([10, 0, 0, u8::try_from(node).unwrap()], 4_433))
}

pub(crate) fn start_node(network: &MemoryNetwork, number: u64, manner: &NodeOptions) -> Node {
    start_node_with_store(network, number, manner, FeedStore::in_memory().unwrap())
}

pub(crate) fn start_node_with_store(
    network: &MemoryNetwork,
    number: u64,
    manner: &NodeOptions,
    store: FeedStore,
) -> Node {
    let id = NodeId(number);
    let switch = Dispatcher::new();
    let transport = network.join(id, Arc::clone(&switch));
    let options = MembershipOptions {
        address: node_address(number),
        incarnation: manner.incarnation,
        seed: 7,
        wan: manner.wan,
    };
    let membership = Membership::start(transport.clone(), &switch, options);
    let options = GossipOptions {
        cluster: manner.cluster.clone(),
        node: id,
        generation: manner.incarnation,
        interval: Duration::from_millis(300),
        seed: 7,
    };
    let gossip = Gossip::start(transport.clone(), &switch, options, &membership);
    let feed = Feed::start(transport.clone(), &switch, store, gossip.clone(), manner.feed.clone());
    let sink = Arc::<RecordingSink>::default();
    feed.subscribe(sink.clone());
    Node { id, switch, transport, membership, gossip, feed, sink }
}

/// Starts nodes 1 to `count` and waits until they all know each other.
pub(crate) async fn start_cluster(
    network: &MemoryNetwork,
    count: u64,
    manner: &NodeOptions,
) -> BTreeMap<u64, Node> {
    let nodes: BTreeMap<u64, Node> =
        (1..=count).map(|number| (number, start_node(network, number, manner))).collect();
    for node in nodes.values() {
        node.membership.announce(&[(NodeId(1), node_address(1))]);
    }
    let everybody = |node: &Node| member_liveness(node).len() == nodes.len() && all_alive(node);
    wait_until("all nodes know each other", 60, || nodes.values().all(everybody)).await;
    nodes
}

pub(crate) fn member_liveness(node: &Node) -> BTreeMap<u64, Liveness> {
    let members = node.membership.members();
    let members = members.borrow();
    members.values().map(|member| (member.id.0, member.state)).collect()
}

pub(crate) fn all_alive(node: &Node) -> bool {
    member_liveness(node).values().all(|state| *state == Liveness::Alive)
}

/// Advances virtual time until the condition holds, and returns how long that took.
pub(crate) async fn wait_until(what: &str, seconds_max: u64, is_so: impl Fn() -> bool) -> Duration {
    let start = Instant::now();
    while !is_so() {
        assert!(start.elapsed() < Duration::from_secs(seconds_max), "not within {seconds_max} s: {what}");
        tokio::time::sleep(Duration::from_millis(10)).await;
    }
    start.elapsed()
}

/// A sink that stores what it receives and asserts that versions increase.
#[derive(Default)]
pub(crate) struct RecordingSink {
    pub(crate) objects: Mutex<BTreeMap<FeedKey, FeedObject>>,
    pub(crate) taken: Mutex<Vec<FeedObject>>,
    pub(crate) fleeting: Mutex<BTreeMap<FeedKey, EphemeralObject>>,
}

impl FeedSink for RecordingSink {
    fn take(&self, objects: &[FeedObject]) {
        let mut shelf = self.objects.lock();
        for object in objects {
            if let Some(before) = shelf.insert(object.key.clone(), object.clone()) {
                assert!(before.version < object.version, "{before:?} came before {object:?}");
            }
            self.taken.lock().push(object.clone());
        }
    }

    fn take_fleeting(&self, objects: &[EphemeralObject]) {
        let mut shelf = self.fleeting.lock();
        shelf.extend(objects.iter().map(|object| (object.key.clone(), object.clone())));
    }
}

impl RecordingSink {
    /// Returns the bodies of the live objects, by id.
    pub(crate) fn bodies(&self) -> BTreeMap<String, String> {
        let text = |bytes: &Bytes| String::from_utf8(bytes.to_vec()).unwrap();
        let objects = self.objects.lock();
        objects
            .values()
            .filter_map(|object| Some((text(&object.key.id), text(object.body.as_ref()?))))
            .collect()
    }
}

pub(crate) fn feed_key(id: &str) -> FeedKey {
    FeedKey { kind: 1, id: Bytes::from(id.to_owned()) }
}

pub(crate) const fn feed_version(epoch: u64, index: u64) -> FeedVersion {
    FeedVersion { epoch, index }
}

pub(crate) fn feed_object(group: GroupId, at: FeedVersion, id: &str, body: Option<&str>) -> FeedObject {
    let body = body.map(|body| Bytes::from(body.to_owned()));
    FeedObject { key: feed_key(id), group, version: at, body }
}

/// Publishes one object as the group's leader.
pub(crate) fn publish_object(node: &Node, index: u64, id: &str, body: Option<&str>) {
    let at = feed_version(0, index);
    node.feed.publish(GROUP_ID, at, vec![feed_object(GROUP_ID, at, id, body)], true);
}

/// Returns a state with these objects.
pub(crate) fn feed_state(head: FeedVersion, objects: Vec<FeedObject>) -> FeedState {
    FeedState { head, objects, kept: Vec::new() }
}

/// Makes the node the leader of the group, with an empty state.
pub(crate) fn become_leader(node: &Node) {
    node.feed.replace_all(GROUP_ID, feed_state(feed_version(0, 1), Vec::new()), true);
}
