//! Tests with three nodes on an in-memory network and virtual time. Each test scripts the leadership.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicU32, Ordering};

use futures_util::FutureExt;
use marquee_replication::transport::{Dispatcher, MemoryNetwork, MemoryTransport};
use marquee_state::directory::{Change, GroupKind, GroupRecord};

use super::super::server;
use super::*;
use crate::queries::Query;

const GROUP: GroupId = GroupId(7);
const VOTE: ObservedVote = ObservedVote { leader: NodeId(2), term: 5 };

/// How a mock node responds to requests.
#[derive(Clone, Copy, PartialEq, Eq)]
enum MockBehavior {
    /// Answers as the leader.
    Answers,
    /// Answers as the leader, after three seconds.
    AnswersSlowly,
    /// Was just elected, and becomes ready after this many requests.
    TakesOverAfter(u32),
    /// Is the leader, but is transferring leadership to this node.
    HandsOverTo(u64),
    /// Is a follower, and redirects to this leader and term.
    Names(Option<u64>, u64),
    /// Never responds.
    Nothing,
}

struct MockNode {
    node: NodeId,
    does: Mutex<MockBehavior>,
    asked: AtomicU32,
    /// The witness of the last request.
    witness: Mutex<Option<read_witness::ReadWitness>>,
}

impl LocalHandler for MockNode {
    fn is_home(&self, _group: GroupId) -> bool {
        matches!(*self.does.lock(), MockBehavior::Answers | MockBehavior::HandsOverTo(_))
    }

    fn run(&self, _group: GroupId, request: RpcRequest) -> BoxFuture<'_, RpcResponse> {
        let asked = if matches!(request, RpcRequest::WhoIsHome) {
            0
        } else {
            self.asked.fetch_add(1, Ordering::Relaxed)
        };
        let names = |home: Option<u64>, term| Reply::NotHome { home: home.map(NodeId), term };
        let reply = match *self.does.lock() {
            MockBehavior::Answers => Reply::Answer(Bytes::copy_from_slice(&self.node.0.to_le_bytes())),
            MockBehavior::AnswersSlowly => {
                return tokio::time::sleep(Duration::from_secs(3)).map(|()| Reply::Nothing.into()).boxed();
            }
            MockBehavior::TakesOverAfter(times) if asked >= times => {
                Reply::Answer(Bytes::copy_from_slice(&self.node.0.to_le_bytes()))
            }
            MockBehavior::TakesOverAfter(_times) => names(Some(self.node.0), 5),
            MockBehavior::HandsOverTo(other) => names(Some(other), 5),
            MockBehavior::Names(home, term) => names(home, term),
            MockBehavior::Nothing => return std::future::pending().boxed(),
        };
        async move {
            *self.witness.lock() = read_witness::take(GROUP);
            reply.into()
        }
        .boxed()
    }

    fn observe_vote(&self, _group: GroupId) -> BoxFuture<'_, Option<ObservedVote>> {
        std::future::ready(Some(VOTE)).boxed()
    }
}

struct TestCluster {
    home_client: Arc<LeaderClient>,
    posts: BTreeMap<u64, Arc<MockNode>>,
    _nodes: Vec<(Arc<MemoryTransport>, Arc<Dispatcher>)>,
}

/// Sets up three nodes, with the client on node 1.
fn test_cluster(does: [MockBehavior; 3]) -> TestCluster {
    let network = MemoryNetwork::new();
    let views = Arc::<SharedDirectoryView>::default();
    let replicas = vec![NodeId(1), NodeId(2), NodeId(3)];
    let group = GroupRecord { id: GROUP, kind: GroupKind::Shared, preferred: NodeId(1), replicas };
    views.apply_changes(&[Change::Group(Arc::new(group))]);
    let mut posts = BTreeMap::new();
    let mut nodes = Vec::new();
    for (node, does) in (1..).map(NodeId).zip(does) {
        let switch = Dispatcher::new();
        let post = Arc::new(MockNode {
            node,
            does: Mutex::new(does),
            asked: AtomicU32::new(0),
            witness: Mutex::new(None),
        });
        server::serve(&switch, Arc::clone(&post) as _);
        nodes.push((network.join(node, Arc::clone(&switch)), switch));
        posts.insert(node.0, post);
    }
    let transport = Arc::clone(&nodes[0].0) as Arc<dyn Transport>;
    let home_client = LeaderClient::new(NodeId(1), Some(transport), views);
    home_client.set_local_handler(Arc::clone(&posts[&1]) as _);
    TestCluster { home_client, posts, _nodes: nodes }
}

impl TestCluster {
    /// Sends a request. Returns the node that answered and the elapsed milliseconds.
    async fn send(&self, again: bool) -> Result<(u64, u128), RpcError> {
        let begun = Instant::now();
        let request = RpcRequest::Query(Query::GROUP_STATUS);
        let response = self.home_client.send(GROUP, &request, begun + Duration::from_secs(5), again).await?;
        let Reply::Answer(by) = response.reply else { panic!("{:?}", response.reply) };
        Ok((u64::from_le_bytes(by.as_ref().try_into().unwrap()), begun.elapsed().as_millis()))
    }
}

#[tokio::test(start_paused = true)]
async fn forwarded_read_carries_the_senders_vote_and_a_write_does_not() {
    let follows = MockBehavior::Names(Some(2), 5);
    let cluster = test_cluster([follows, MockBehavior::Answers, follows]);
    let witness = read_witness::ReadWitness { group: GROUP, node: NodeId(1), vote: VOTE };
    for (method, expected) in [("GET", Some(witness)), ("POST", None)] {
        let request = RpcRequest::Http(rpc::HttpRequest {
            method: method.to_owned(),
            target: "/".to_owned(),
            headers: Vec::new(),
            body: Bytes::new(),
            client: std::net::Ipv4Addr::LOCALHOST.into(),
        });
        let deadline = Instant::now() + Duration::from_secs(5);
        assert!(cluster.home_client.send(GROUP, &request, deadline, true).await.is_ok());
        assert_eq!(*cluster.posts[&2].witness.lock(), expected, "{method}");
    }
}

#[tokio::test(start_paused = true)]
async fn newly_elected_leader_is_retried_until_ready() {
    let stage = test_cluster([
        MockBehavior::Names(Some(2), 5),
        MockBehavior::TakesOverAfter(4),
        MockBehavior::Nothing,
    ]);
    stage.home_client.record_hint(GROUP, NodeId(2), 5);
    assert_eq!(stage.send(true).await, Ok((2, 40)), "four pauses of ten milliseconds");
    assert_eq!(stage.posts[&3].asked.load(Ordering::Relaxed), 0, "no other node should be tried");
}

#[tokio::test(start_paused = true)]
async fn node_that_becomes_leader_answers_its_own_pending_request() {
    let stage =
        Arc::new(test_cluster([MockBehavior::Names(None, 4), MockBehavior::Nothing, MockBehavior::Nothing]));
    stage.home_client.record_hint(GROUP, NodeId(2), 3);
    let sending = tokio::spawn({
        let stage = Arc::clone(&stage);
        async move { stage.send(true).await }
    });
    tokio::time::sleep(Duration::from_millis(100)).await;
    // Node 1 is elected and becomes ready a moment later.
    stage.home_client.record_hint(GROUP, NodeId(1), 4);
    tokio::time::sleep(Duration::from_millis(35)).await;
    *stage.posts[&1].does.lock() = MockBehavior::Answers;
    stage.home_client.notify_leader_change();
    assert_eq!(sending.await.unwrap(), Ok((1, 140)));
    assert_eq!(stage.posts[&3].asked.load(Ordering::Relaxed), 0, "no other node should be tried");
}

#[tokio::test(start_paused = true)]
async fn retries_pause_during_a_leadership_transfer() {
    let stage =
        Arc::new(test_cluster([MockBehavior::HandsOverTo(2), MockBehavior::Answers, MockBehavior::Nothing]));
    let sending = tokio::spawn({
        let stage = Arc::clone(&stage);
        async move { stage.send(true).await }
    });
    tokio::time::sleep(Duration::from_millis(35)).await;
    *stage.posts[&1].does.lock() = MockBehavior::Names(Some(2), 5);
    assert_eq!(sending.await.unwrap(), Ok((2, 40)));
    assert_eq!(stage.posts[&1].asked.load(Ordering::Relaxed), 4, "one initial attempt and three retries");
}

#[tokio::test(start_paused = true)]
async fn unresponsive_guess_is_abandoned_early() {
    let stage = test_cluster([MockBehavior::Names(None, 3), MockBehavior::Nothing, MockBehavior::Answers]);
    let (by, after_ms) = stage.send(true).await.unwrap();
    assert!(by == 3 && after_ms <= 320, "{by} after {after_ms} ms");
}

#[tokio::test(start_paused = true)]
async fn non_idempotent_request_is_not_retried_elsewhere() {
    let stage = test_cluster([MockBehavior::Names(None, 3), MockBehavior::Nothing, MockBehavior::Answers]);
    assert_eq!(stage.send(false).await, Err(RpcError::Unknown));
    assert_eq!(stage.posts[&3].asked.load(Ordering::Relaxed), 0, "no other node should be tried");
}

#[tokio::test(start_paused = true)]
async fn search_deadline_ends_the_search_for_a_leader_but_not_the_wait_for_its_reply() {
    let leaderless = MockBehavior::Names(None, 3);
    for (second_node, expected) in
        [(MockBehavior::AnswersSlowly, (None, 3)), (leaderless, (Some(RpcError::NobodyHome(GROUP)), 2))]
    {
        let cluster = test_cluster([leaderless, second_node, leaderless]);
        let start = Instant::now();
        let request = RpcRequest::Query(Query::GROUP_STATUS);
        let [search, reply] = [2, 60].map(|seconds| start + Duration::from_secs(seconds));
        let result = cluster.home_client.send_with_deadlines(GROUP, &request, search, reply, false).await;
        assert_eq!((result.err(), start.elapsed().as_secs()), expected);
    }
}
