//! A test cluster: several nodes in one process, on an in-memory network.

use std::collections::{BTreeMap, BTreeSet};
use std::future::Future;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;

use bytes::Bytes;
use futures_util::FutureExt;
use futures_util::future::BoxFuture;
use marquee_replication::testing::{Disk, Power};
use marquee_replication::transport::{Link, MemoryNetwork, MemoryTransport, Switch, Weather};
use marquee_replication::{
    Group, GroupId, GroupNetwork, GroupOptions, HandOverError, HomeView, NodeId, Pace, ProposeError,
    Sabotage, Standing, Step, Store, StoreOptions, Tasks, timeouts,
};
use tempfile::TempDir;

use crate::journal::{Journal, Line, Written, read_lines};

pub(crate) const GROUP: GroupId = GroupId(1);

/// The timeout that keeps a test from hanging. Far longer than any operation takes.
pub(crate) const GUARD: Duration = Duration::from_secs(60);

/// Awaits a future, and panics on a timeout instead of hanging.
pub(crate) async fn guarded<T>(what: &str, wait: impl Future<Output = T>) -> T {
    match tokio::time::timeout(GUARD, wait).await {
        Ok(done) => done,
        Err(_elapsed) => panic!("timed out: {what}"),
    }
}

/// A [`Pace`] implementation that never delays the commit pipeline.
struct AtOnce;

impl Pace for AtOnce {
    fn reached(&self, _step: Step) -> BoxFuture<'static, ()> {
        futures_util::future::ready(()).boxed()
    }
}

/// A node with one group.
pub(crate) struct Node {
    pub(crate) id: NodeId,
    pub(crate) store: Store,
    pub(crate) network: Arc<GroupNetwork>,
    pub(crate) group: Group<Journal>,
    transport: Arc<MemoryTransport>,
    _switch: Arc<Switch>,
}

/// A set of nodes, each either running or stopped.
pub(crate) struct Cluster {
    pub(crate) links: MemoryNetwork,
    folder: TempDir,
    log_entries_kept: u64,
    nodes: BTreeMap<NodeId, Node>,
    /// Per-node flags that make the state machine corrupt its next command, so that the node's state
    /// diverges.
    misreads: BTreeMap<NodeId, Arc<AtomicBool>>,
}

impl Cluster {
    pub(crate) fn new() -> Self {
        Self::keeping(256)
    }

    /// Creates a cluster whose nodes retain this many log entries behind their durable state.
    pub(crate) fn keeping(log_entries_kept: u64) -> Self {
        let folder = tempfile::tempdir().unwrap();
        let misreads = (1..=5).map(|id| (NodeId(id), Arc::default())).collect();
        Self { links: MemoryNetwork::new(), folder, log_entries_kept, nodes: BTreeMap::new(), misreads }
    }

    /// Makes this node's state diverge at its next command.
    pub(crate) fn misread(&self, id: u64) {
        self.misreads[&NodeId(id)].store(true, Ordering::SeqCst);
    }

    fn journal(&self, id: u64) -> Journal {
        Journal::misreading(GROUP, &self.misreads[&NodeId(id)])
    }

    /// Creates a cluster with this one-way delay between nodes.
    pub(crate) fn apart(delay: Duration) -> Self {
        let links = MemoryNetwork::with_weather(Weather::new(1, Link { delay, ..Link::default() }));
        Self { links, ..Self::new() }
    }

    /// Starts `count` voters. Node 1 founds the group and the others join.
    pub(crate) async fn of(count: u64) -> Self {
        let mut cluster = Self::new();
        cluster.grow(count).await;
        cluster
    }

    pub(crate) async fn grow(&mut self, count: u64) {
        self.found(1).await;
        for node in 2..=count {
            self.open(node).await;
        }
        self.set_voters(1, 1..=count).await;
    }

    fn store_options(&self, id: u64) -> StoreOptions {
        StoreOptions {
            cache_bytes: 8 << 20,
            sync_interval: Duration::from_millis(20),
            ..StoreOptions::new(self.folder.path().join(id.to_string()))
        }
    }

    pub(crate) fn options(&self, id: u64) -> GroupOptions {
        let clock = AtomicU64::new(0);
        GroupOptions {
            log_entries_kept: self.log_entries_kept,
            // Allow for a heavily loaded machine, which is as slow as a real network.
            timeouts: timeouts(Duration::from_millis(100)),
            ..GroupOptions::new(GROUP, NodeId(id), Arc::new(move || clock.fetch_add(1, Ordering::SeqCst)))
        }
    }

    fn join(&self, id: u64) -> (Arc<MemoryTransport>, Arc<Switch>, Arc<GroupNetwork>) {
        let switch = Switch::new();
        let transport = self.links.join(NodeId(id), Arc::clone(&switch));
        let network = GroupNetwork::new(Arc::clone(&transport) as _, &switch);
        (transport, switch, network)
    }

    pub(crate) async fn found(&mut self, id: u64) {
        let store = Store::open(self.store_options(id)).unwrap();
        let (transport, switch, network) = self.join(id);
        let group = Group::found(&store, &network, self.options(id), self.journal(id)).await.unwrap();
        let id = NodeId(id);
        self.nodes.insert(id, Node { id, store, network, group, transport, _switch: switch });
    }

    /// Starts a node from its existing files.
    pub(crate) async fn open(&mut self, id: u64) {
        let store = Store::open(self.store_options(id)).unwrap();
        self.open_over(id, store).await;
    }

    /// Starts a node with empty storage and an injected bug.
    pub(crate) async fn open_sabotaged(&mut self, id: u64, sabotage: Sabotage) {
        let disk = || Disk::new(Vec::new(), &Power::default());
        let tasks = Tasks { pace: Arc::new(AtOnce), sabotage };
        let store = Store::simulate(disk(), disk(), self.store_options(id), tasks).unwrap();
        self.open_over(id, store).await;
    }

    async fn open_over(&mut self, id: u64, store: Store) {
        let (transport, switch, network) = self.join(id);
        let group = Group::open(&store, &network, self.options(id), self.journal(id)).await.unwrap();
        let id = NodeId(id);
        self.nodes.insert(id, Node { id, store, network, group, transport, _switch: switch });
    }

    /// Deletes a stopped node's state file and keeps its log.
    pub(crate) fn lose_state(&self, id: u64) {
        std::fs::remove_file(self.folder.path().join(id.to_string()).join("state.redb")).unwrap();
    }

    pub(crate) fn node(&self, id: u64) -> &Node {
        &self.nodes[&NodeId(id)]
    }

    pub(crate) fn running(&self) -> impl Iterator<Item = &Node> {
        self.nodes.values()
    }

    /// Disconnects a node abruptly, then closes its files.
    pub(crate) async fn kill(&mut self, id: u64) {
        self.links.leave(NodeId(id));
        self.stop(id).await;
    }

    /// Stops a node gracefully.
    pub(crate) async fn stop(&mut self, id: u64) {
        let node = self.nodes.remove(&NodeId(id)).unwrap();
        guarded("closing a group", node.group.close()).await;
        self.links.leave(NodeId(id));
        drop(node.transport);
        node.store.close().await.unwrap();
    }

    pub(crate) async fn stop_all(mut self) {
        for id in self.nodes.keys().map(|id| id.0).collect::<Vec<_>>() {
            self.stop(id).await;
        }
    }

    pub(crate) async fn set_voters(&self, home: u64, voters: impl IntoIterator<Item = u64>) {
        let voters = voters.into_iter().map(NodeId).collect();
        let set = self.node(home).group.set_members(voters, BTreeSet::new());
        guarded("changing the members", set).await.unwrap();
    }

    /// Transfers leadership, retrying until the target has caught up.
    pub(crate) async fn hand_over(&self, home: u64, to: u64) {
        let hand_over = async {
            while let Err(error) = self.node(home).group.hand_over(NodeId(to)).await {
                assert!(matches!(error, HandOverError::Behind { .. }), "{error}");
                tokio::task::yield_now().await;
            }
        };
        guarded("a leadership transfer", hand_over).await;
    }

    /// Waits until a node is the leader and returns its id.
    pub(crate) async fn home(&self) -> u64 {
        let waits = self.running().map(|node| Box::pin(node.home_when(|view| view.is_home)));
        guarded("an election", futures_util::future::select_all(waits)).await.0.home.unwrap().0
    }

    /// Waits until one of these nodes is the leader and returns its id.
    pub(crate) async fn home_among(&self, among: &[u64]) -> u64 {
        let waits = among.iter().map(|id| Box::pin(self.node(*id).home_when(|view| view.is_home)));
        guarded("an election", futures_util::future::select_all(waits)).await.0.home.unwrap().0
    }

    /// Proposes like a client: sends the command to the current leader, and retries until it is acknowledged.
    pub(crate) async fn write(&self, command: &str) -> Written {
        let write = async {
            loop {
                let home = self.home().await;
                match self.node(home).propose(command).await {
                    Ok(written) => return written,
                    Err(ProposeError::NotHome { .. } | ProposeError::OutcomeUnknown) => {
                        tokio::task::yield_now().await;
                    }
                    Err(error) => panic!("{error}"),
                }
            }
        };
        guarded("a write", write).await
    }

    /// Waits until all running nodes have caught up with the leader, then asserts that their states are
    /// equal.
    pub(crate) async fn same_everywhere(&self) -> Vec<Line> {
        let home = self.home().await;
        let upto = self.node(home).group.metrics().last_index;
        for node in self.running() {
            node.applied(upto).await;
        }
        let lines = self.node(home).lines();
        for node in self.running() {
            assert_eq!(node.lines(), lines, "{} should have the same state as {home}", node.id);
        }
        lines
    }
}

impl Node {
    fn other_options(&self, id: GroupId) -> GroupOptions {
        GroupOptions {
            timeouts: timeouts(Duration::from_millis(100)),
            ..GroupOptions::new(id, self.id, Arc::new(|| 0))
        }
    }

    /// Founds an additional group on this node.
    pub(crate) async fn found_group(&self, id: GroupId) -> Group<Journal> {
        let options = self.other_options(id);
        Group::found(&self.store, &self.network, options, Journal::new(id)).await.unwrap()
    }

    /// Opens an additional group, which waits for a leader to add this node.
    pub(crate) async fn open_group(&self, id: GroupId) -> Group<Journal> {
        let options = self.other_options(id);
        Group::open(&self.store, &self.network, options, Journal::new(id)).await.unwrap()
    }

    pub(crate) async fn propose(&self, command: &str) -> Result<Written, ProposeError> {
        self.group.propose(Bytes::copy_from_slice(command.as_bytes())).await
    }

    pub(crate) fn lines(&self) -> Vec<Line> {
        read_lines(&self.group.snapshot().unwrap(), GROUP)
    }

    pub(crate) async fn home_when(&self, is_it: impl Fn(&HomeView) -> bool) -> HomeView {
        let mut home = self.group.home();
        let view = guarded("waiting for a leader", home.wait_for(is_it)).await.unwrap();
        *view
    }

    /// Waits until the replica's divergence status satisfies `is_it`.
    pub(crate) async fn standing_when(&self, is_it: impl Fn(Standing) -> bool) -> Standing {
        let wait = async {
            loop {
                let standing = self.group.metrics().standing;
                if is_it(standing) {
                    return standing;
                }
                tokio::time::sleep(Duration::from_millis(1)).await;
            }
        };
        guarded("comparing", wait).await
    }

    /// Waits until the replica has set one diverged state aside and agrees with the others up to index
    /// `upto`.
    pub(crate) async fn renewed(&self, upto: u64) {
        let agrees = |standing| matches!(standing, Standing::Agrees { upto: so_far } if so_far >= upto);
        self.standing_when(|standing| agrees(standing) && self.group.leftovers().unwrap().len() == 1).await;
    }

    /// Waits until this node has applied `index`.
    pub(crate) async fn applied(&self, index: u64) {
        let mut applied = self.group.applied();
        guarded("waiting for a replica to catch up", applied.wait_for(|applied| *applied >= index))
            .await
            .unwrap();
    }
}
