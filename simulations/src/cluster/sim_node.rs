//! A running simulated node. It uses production code from storage and transport up to the services below
//! HTTP.
//!
//! Each node has its own runtime, and all follow one virtual clock. A crash cuts the node's power and then
//! drops its runtime with all tasks.

use std::collections::{BTreeMap, BTreeSet};
use std::future::Future;
use std::net::SocketAddr;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use marquee_cluster::context::NodeContext;
use marquee_cluster::membership::net::{PeerLiveness, follow_box_offices, is_peer_alive, live_peers};
use marquee_cluster::placement::shard_moves::run_shard_move_worker;
use marquee_cluster::public_cache::PublicCache;
use marquee_cluster::replica::{Clock, Replica, ReplicaOptions};
use marquee_cluster::rpc::leader_client::LeaderClient;
use marquee_cluster::rpc::server;
use marquee_cluster::timekeeper;
use marquee_cluster::timekeeper::Timekeeper;
use marquee_replication::feed::{Feed, FeedOptions, FeedStore};
use marquee_replication::gossip::{Gossip, GossipOptions};
use marquee_replication::membership::{Liveness, Membership, MembershipOptions};
use marquee_replication::testing::{PowerSupply, SimulatedDisk};
use marquee_replication::transport::{
    BanNotice, Dispatcher, MemoryNetwork, MemoryTransport, PeerStarts, RejectionReason, Transport,
};
use marquee_replication::{
    GroupError, GroupId, GroupNetwork, GroupOptions, InjectedBugs, Level, NodeId, NodeStart,
    SimulationOptions, Store, StoreOptions, timeouts_for_round_trip,
};
use marquee_server::groups::{
    AvailabilityChanges, GroupWorkers, groups_to_open, should_open_group, voter_groups,
};
use marquee_server::node::{follow_leader_hints, register_node};
use marquee_services::outbox::{Gateways, Outbox, TaskChannel};
use marquee_state::accounts::Revocations;
use marquee_state::catalog::CatalogCache;
use marquee_state::directory::{DirectoryView, NodeDescription, SharedDirectoryView};
use marquee_state::levels;
use marquee_state::machine::CommitListener;
use parking_lot::Mutex;
use tokio::runtime::Runtime;
use tokio::sync::{mpsc, watch};
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

use super::auditor::Auditor;
use super::frontend::{LocalRpcHandler, NodeEndpoints};
use super::identity_file::IdentityFile;
use super::pipeline_faults::PipelineFaults;
use super::self_repair::Scenario;
use super::situation::Situation;

/// Page cache size per node. Simulated files are small.
const CACHE_BYTES: usize = 4 << 20;
/// Length of a node's time slice.
const TIME_SLICE: Duration = Duration::from_millis(1);
/// Same as in production.
const GOSSIP_INTERVAL: Duration = Duration::from_millis(200);
/// Same as in production.
const FEED_INTERVAL: Duration = Duration::from_millis(500);
/// Round-trip time between regions that production nodes assume.
const WAN_ROUND_TRIP: Duration = Duration::from_millis(250);

/// Returns the round-trip time on which nodes base their timeouts, unless a fault overrides it.
#[must_use]
pub(crate) const fn default_round_trip(wan: bool) -> Duration {
    if wan { WAN_ROUND_TRIP } else { Duration::ZERO }
}
/// Delay before retrying a group that failed to open. Same as in production.
const REOPEN_DELAY: Duration = Duration::from_secs(2);

/// Startup settings of a node.
#[derive(Clone)]
pub(crate) struct Settings {
    /// The node's id.
    pub node: NodeId,
    /// Number of starts, including this one.
    pub starts: u64,
    /// Seed for all of the node's randomness.
    pub seed: u64,
    /// The other nodes. Empty for the node that founds the directory.
    pub peers: Vec<NodeId>,
    /// Target number of replicas per group.
    pub replicas: usize,
    /// Whether to use wide-area timeouts.
    pub wan: bool,
    /// Maximum time between syncs of the state to disk.
    pub sync_interval: Duration,
    /// Number of log entries retained for lagging replicas.
    pub log_entries_kept: u64,
    /// Bugs injected into the node.
    pub sabotage: InjectedBugs,
    /// Highest feature level that the node's version supports.
    pub level_max: Level,
    /// The node's local ledger options. Once a group has stored its own limits, these options must not affect
    /// how commands are applied.
    pub ledger: marquee_ledger::Options,
    /// Whether to run the background workers for box office branches and venue takeovers. Even idle workers
    /// draw random numbers and would change every seed's trace.
    pub has_offices: bool,
    /// Whether to run the background workers for waitlist offers and promo code copies.
    pub has_commerce: bool,
}

/// A node's simulated environment.
#[derive(Clone)]
pub(crate) struct NodeEnvironment {
    /// The simulated network.
    pub network: MemoryNetwork,
    /// Entry points for client requests.
    pub doors: NodeEndpoints,
    /// The payment gateways.
    pub gateways: Gateways,
    /// The auditor that observes commits.
    pub auditor: Auditor,
}

/// A node's simulated files.
#[derive(Clone)]
pub(crate) struct Disks {
    /// The disk for `log.redb`.
    pub log: SimulatedDisk,
    /// The disk for `state.redb`.
    pub state: SimulatedDisk,
    /// The disk for `feed.redb`.
    pub feed: SimulatedDisk,
    /// The simulated `cluster.json`, which stores restart counters.
    pub belonging: IdentityFile,
}

/// A running node.
pub(crate) struct SimNode {
    runtime: Runtime,
    /// The runtime's time when the node started.
    began: Instant,
    /// The simulation's time when the node started.
    born_ms: u64,
    /// State that the simulation driver can observe.
    pub seen: Arc<ObservedState>,
    /// The power supply of the node's disks.
    pub power: PowerSupply,
    /// The node's disks.
    pub disks: Disks,
    /// Speed and crash control for the node's commit pipeline.
    pub pace: PipelineFaults,
}

/// The parts of a node that the simulation driver can observe.
#[derive(Default)]
pub(crate) struct ObservedState {
    context: OnceLock<Arc<NodeContext>>,
    membership: OnceLock<Membership>,
    /// The outbox of the node's own group.
    outbox: OnceLock<Outbox>,
    is_open: AtomicBool,
    failure: Mutex<Option<String>>,
}

impl ObservedState {
    /// Returns the node's replicas.
    #[must_use]
    pub(crate) fn replicas(&self) -> Vec<Replica> {
        self.context.get().map(|context| context.replicas()).unwrap_or_default()
    }

    /// Returns the context shared by the node's replicas, once it exists.
    #[must_use]
    pub(crate) fn context(&self) -> Option<&Arc<NodeContext>> {
        self.context.get()
    }

    /// Returns the outbox of the node's own group, once that is open.
    pub(super) fn outbox(&self) -> Option<&Outbox> {
        self.outbox.get()
    }

    /// The nodes in this node's membership list, including itself and those that it considers down.
    pub(super) fn known_nodes(&self) -> BTreeSet<NodeId> {
        let known =
            self.membership.get().map(|membership| membership.members().borrow().keys().copied().collect());
        known.unwrap_or_default()
    }

    /// Returns a peer's state in this node's membership list.
    pub(super) fn liveness_of(&self, peer: NodeId) -> Option<Liveness> {
        Some(self.membership.get()?.members().borrow().get(&peer)?.state)
    }

    /// Returns whether the node has opened its own group.
    #[must_use]
    pub(crate) fn is_open(&self) -> bool {
        self.is_open.load(Ordering::Relaxed)
    }

    /// Returns the reason why the node failed to open or stopped.
    #[must_use]
    pub(crate) fn failure(&self) -> Option<String> {
        self.failure.lock().clone()
    }

    fn record_failure(&self, why: String) {
        self.failure.lock().get_or_insert(why);
    }
}

impl SimNode {
    /// Like [`Self::start`], optionally with the services of the self-repair scenario, or with only its controller.
    pub(super) fn start_with(
        settings: Settings,
        surroundings: NodeEnvironment,
        disks: Disks,
        (power, pace): (PowerSupply, PipelineFaults),
        (now_ms, clock): (u64, Clock),
        self_repair: Option<Arc<Scenario>>,
        runs_controller: bool,
    ) -> std::io::Result<Self> {
        let runtime =
            tokio::runtime::Builder::new_current_thread().enable_time().start_paused(true).build()?;
        let seen = Arc::<ObservedState>::default();
        let began = {
            let _inside = runtime.enter();
            Instant::now()
        };
        let parts = NodeStartup {
            settings,
            surroundings,
            disks: disks.clone(),
            pace: pace.clone(),
            clock,
            at: Duration::from_millis(now_ms),
            seen: Arc::clone(&seen),
            self_repair,
            runs_controller,
        };
        let seen_inside = Arc::clone(&seen);
        let living = runtime.spawn(parts.run());
        runtime.spawn(async move {
            match living.await {
                Ok(Ok(())) => {}
                Ok(Err(why)) => seen_inside.record_failure(why),
                Err(panicked) => seen_inside.record_failure(panicked.to_string()),
            }
        });
        Ok(Self { runtime, began, born_ms: now_ms, seen, power, disks, pace })
    }

    /// Runs the node until the simulation's clock reaches `now_ms`. After a pause, the node's clock jumps
    /// forward.
    pub(crate) fn run_until(&self, now_ms: u64) {
        let until = self.began + Duration::from_millis(now_ms.saturating_sub(self.born_ms));
        self.runtime.block_on(async {
            let missed = until.saturating_duration_since(Instant::now()).saturating_sub(TIME_SLICE);
            if missed > Duration::ZERO {
                tokio::time::advance(missed).await;
            }
            tokio::time::sleep_until(until).await;
        });
    }

    /// Runs a task on the node, as an operator's command does. A crash drops it.
    pub(super) fn spawn(&self, task: impl Future<Output = ()> + Send + 'static) {
        self.runtime.spawn(task);
    }

    /// Sets the timeouts of the node's follower replicas to suit the given round-trip time.
    pub(crate) fn assume_round_trip(&self, round_trip: Duration) {
        let fits = timeouts_for_round_trip(round_trip);
        for replica in self.seen.replicas().into_iter().filter(|replica| replica.group().timeouts() != fits) {
            let seen = Arc::clone(&self.seen);
            self.runtime.spawn(async move {
                match replica.group().set_timeouts(fits).await {
                    Ok(()) | Err(GroupError::NotFollowing { .. }) => {}
                    Err(error) => seen.record_failure(error.to_string()),
                }
            });
        }
    }

    /// Crashes the node immediately and returns its disks.
    #[must_use]
    pub(crate) fn crash(self) -> Disks {
        self.power.cut();
        let Self { runtime, seen, disks, .. } = self;
        // Drop the tasks first, then the replicas, which form reference cycles.
        drop(runtime);
        if let Some(context) = seen.context() {
            for replica in context.replicas() {
                context.remove_replica(replica.id());
            }
        }
        drop(seen);
        disks
    }
}

/// Returns a placeholder socket address for a node. The simulated network ignores it.
#[must_use]
pub(crate) fn node_address(node: NodeId) -> SocketAddr {
    let [.., high, low] = node.0.to_be_bytes();
    SocketAddr::from(([10, 0, high, low], 4_433))
}

/// Returns a node's entry for the directory.
#[must_use]
pub(crate) fn node_facts(node: NodeId, name: &str) -> NodeDescription {
    NodeDescription {
        name: name.to_owned(),
        region: format!("region-{}", node.0 % 3),
        zone: format!("zone-{}", node.0 % 2),
        location: None,
        http: format!("https://{name}.example"),
        quic: node_address(node),
    }
}

/// Returns a node's name.
#[must_use]
pub(crate) fn node_name(node: NodeId) -> String {
    format!("node-{}", node.0)
}

struct NodeStartup {
    settings: Settings,
    surroundings: NodeEnvironment,
    disks: Disks,
    pace: PipelineFaults,
    clock: Clock,
    at: Duration,
    self_repair: Option<Arc<Scenario>>,
    runs_controller: bool,
    seen: Arc<ObservedState>,
}

/// Everything needed to open a node's groups.
pub(super) struct GroupManager {
    settings: Settings,
    auditor: Auditor,
    gateways: Gateways,
    pub(super) store: Store,
    pub(super) network: Arc<GroupNetwork>,
    pub(super) context: Arc<NodeContext>,
    pub(super) gossip: Gossip,
    feed: Feed,
    pub(super) membership: Membership,
    keeper: Arc<Timekeeper>,
    compares_clocks: bool,
    runs_controller: bool,
}

impl NodeStartup {
    async fn run(self) -> Result<(), String> {
        let settings = &self.settings;
        let node = settings.node;
        let seed = settings.seed;
        let switch = Dispatcher::new();
        let memory = self.join_network(&switch);
        let mut barred = memory.watch_ban();
        let transport: Arc<dyn Transport> = Arc::clone(&memory) as _;
        let store = self.open_store()?;
        let keeper =
            Timekeeper::new(Arc::clone(&self.clock), self.compares_clocks() && !settings.peers.is_empty());

        let copy = Arc::<CatalogCache>::default();
        let views = Arc::<SharedDirectoryView>::default();
        let revocations = Arc::<Revocations>::default();
        let spread =
            PublicCache::new(Arc::clone(&copy), Arc::clone(&views), Arc::clone(&revocations), keeper.clock());
        let options = MembershipOptions {
            address: node_address(node),
            incarnation: settings.starts,
            seed,
            wan: settings.wan,
        };
        let membership = Membership::start(Arc::clone(&transport), &switch, options);
        let peers: Vec<_> = settings.peers.iter().map(|peer| (*peer, node_address(*peer))).collect();
        membership.announce(&peers);
        if settings.has_offices {
            tokio::spawn(follow_box_offices(membership.clone(), Arc::clone(&views)));
        }
        tokio::spawn(persist_peer_starts(self.disks.belonging.clone(), memory.peer_starts().watch()));
        tokio::spawn(mark_known_on_contact(node, self.disks.belonging.clone(), membership.clone()));
        let options = GossipOptions {
            cluster: "simulated".to_owned(),
            node,
            generation: settings.starts,
            interval: GOSSIP_INTERVAL,
            seed,
        };
        let gossip = Gossip::start(Arc::clone(&transport), &switch, options, &membership);
        gossip.set(levels::LEVEL_GOSSIP_KEY, settings.level_max.to_string());
        let options = FeedOptions { seed, interval: FEED_INTERVAL, ..FeedOptions::default() };
        let feed = Feed::start(Arc::clone(&transport), &switch, self.open_feed()?, gossip.clone(), options);
        spread.connect_feed(feed.clone());
        let network = GroupNetwork::new(Arc::clone(&transport), &switch);

        let home_client = LeaderClient::new(node, Some(Arc::clone(&transport)), Arc::clone(&views));
        let context = NodeContext::new(copy, views, revocations, spread, Arc::clone(&home_client));
        let local = Arc::new(LocalRpcHandler(Arc::downgrade(&context)));
        home_client.set_local_handler(Arc::clone(&local) as _);
        let seen = Arc::clone(&self.seen);
        // These cells are new, so setting them cannot fail.
        let _first = seen.context.set(Arc::clone(&context));
        let _first = seen.membership.set(membership.clone());
        let ground = Arc::new(GroupManager {
            settings: settings.clone(),
            auditor: self.surroundings.auditor.clone(),
            gateways: self.surroundings.gateways.clone(),
            store: store.clone(),
            network,
            context,
            gossip: gossip.clone(),
            feed,
            membership,
            keeper: Arc::clone(&keeper),
            compares_clocks: self.compares_clocks(),
            runs_controller: self.runs_controller,
        });
        if self.runs_controller {
            ground.enable_controller()?;
        }
        if let Some(scenario) = &self.self_repair {
            scenario
                .load_settings(&ground)
                .map_err(|error| format!("failed to load the settings: {error:#}"))?;
        }
        let (front, outbox, workers) = ground.open_group(GroupId(node.0), true).await?;
        let _first = seen.outbox.set(outbox);
        server::serve(&switch, local);
        timekeeper::serve_time(&switch, Arc::clone(&self.clock));
        if self.compares_clocks() {
            let others = Arc::clone(&ground);
            tokio::spawn(timekeeper::run_clock_sync(keeper, transport, move || {
                live_peers(&others.membership, node)
            }));
        }
        tokio::spawn(follow_leader_hints(gossip, home_client));
        if let Some(scenario) = &self.self_repair {
            scenario.start_services(&ground, front.clone(), workers);
        } else {
            tokio::spawn(Arc::clone(&ground).open_assigned_groups());
        }
        tokio::spawn(register_node(front.clone(), node, node_facts(node, &node_name(node))));
        tokio::spawn(self.surroundings.doors.clone().serve(node, front));
        seen.is_open.store(true, Ordering::Relaxed);
        // The message dispatcher (`switch`) must stay alive, or the node stops receiving messages.
        let failure = tokio::select! {
            biased;
            failure = store.wait_for_failure() => failure.to_string(),
            why = wait_for_rejection(&mut barred) => why,
        };
        drop(switch);
        Err(failure)
    }

    /// Connects the node to the network and announces its restart counter.
    fn join_network(&self, switch: &Arc<Dispatcher>) -> Arc<MemoryTransport> {
        let Settings { node, seed, sabotage, .. } = self.settings;
        let network = &self.surroundings.network;
        let switch = Arc::clone(switch);
        let belonging = &self.disks.belonging;
        let start = belonging.record_start(seed);
        if sabotage.starts_uncompared {
            return network.join_at(node, switch, self.at);
        }
        network.join_with_starts(node, switch, self.at, start, PeerStarts::new(belonging.peer_starts()))
    }

    /// Returns whether the node compares clocks with its peers.
    fn compares_clocks(&self) -> bool {
        !self.settings.sabotage.clock_uncompared
    }

    fn open_store(&self) -> Result<Store, String> {
        let options = StoreOptions {
            cache_bytes: CACHE_BYTES,
            sync_interval: self.settings.sync_interval,
            ..StoreOptions::new(node_name(self.settings.node))
        };
        let tasks = SimulationOptions { pace: Arc::new(self.pace.clone()), sabotage: self.settings.sabotage };
        Store::open_simulated(self.disks.log.clone(), self.disks.state.clone(), options, tasks)
            .map_err(|error| error.to_string())
    }

    /// Opens the feed store. A damaged one is discarded, as in production.
    fn open_feed(&self) -> Result<FeedStore, String> {
        FeedStore::open_with(self.disks.feed.clone())
            .or_else(|_damaged| FeedStore::in_memory())
            .map_err(|error| error.to_string())
    }
}

/// Persists the last restart counter seen from each peer.
async fn persist_peer_starts(belonging: IdentityFile, mut met: watch::Receiver<BTreeMap<NodeId, NodeStart>>) {
    while met.changed().await.is_ok() {
        belonging.store_peer_starts(met.borrow_and_update().clone());
    }
}

/// As soon as a peer responds, records that the node's current restart counter is known to the cluster.
async fn mark_known_on_contact(own: NodeId, belonging: IdentityFile, membership: Membership) {
    let mut members = membership.members();
    let is_met = members.wait_for(|members| {
        members.values().any(|member| member.id != own && member.state == Liveness::Alive)
    });
    if is_met.await.is_ok() {
        belonging.mark_start_known();
    }
}

/// Resolves with the reason when a peer rejects this node.
async fn wait_for_rejection(barred: &mut watch::Receiver<Option<BanNotice>>) -> String {
    match barred.wait_for(Option::is_some).await.map(|barred| *barred) {
        Ok(Some(BanNotice { by, why })) => {
            Situation::OutdatedDisksRejected.record_if(why == RejectionReason::Outdated);
            format!("rejected by {}: {}", node_name(by), why.name())
        }
        // The transport is gone, so the node is shutting down.
        Ok(None) | Err(_) => std::future::pending().await,
    }
}

impl PeerLiveness for GroupManager {
    fn own(&self) -> NodeId {
        self.settings.node
    }

    fn is_alive(&self, node: NodeId) -> bool {
        node == self.own() || is_peer_alive(&self.membership, node)
    }

    fn level_of(&self, node: NodeId) -> Option<Level> {
        if node == self.own() {
            Some(self.settings.level_max)
        } else {
            levels::announced_by_node(&self.gossip, node)
        }
    }
}

impl GroupManager {
    /// Turns self-repair on, with a grace period that many faults exceed.
    fn enable_controller(&self) -> Result<(), String> {
        let configuration = format!(
            "[cluster.repair]\nenabled = true\ndead_after = '1s'\n[cluster.replication]\nreplicas = {}\n",
            self.settings.replicas
        );
        let settings = marquee_config::Settings::parse(&configuration, "node.toml")
            .map_err(|error| error.to_string())?;
        self.context.replace_settings(settings);
        Ok(())
    }

    /// Opens a group's replica and starts its workers.
    pub(super) async fn open_group(
        self: &Arc<Self>,
        group: GroupId,
        founds: bool,
    ) -> Result<(Replica, Outbox, GroupWorkers), String> {
        let door = Arc::<TaskChannel>::default();
        let dirty = Arc::<AvailabilityChanges>::default();
        let mut options = GroupOptions::new(group, self.settings.node, self.keeper.clock());
        options.timing = self.keeper.watch_status();
        options.checked_clocks = self.compares_clocks.then(|| self.keeper.watch_checked_clocks());
        options.log_entries_kept = self.settings.log_entries_kept;
        options.timeouts = timeouts_for_round_trip(default_round_trip(self.settings.wan));
        let options = ReplicaOptions {
            group: options,
            network: Arc::clone(&self.network),
            founds,
            ledger: self.settings.ledger,
            level_max: self.settings.level_max,
            clock: self.keeper.clock(),
            context: Arc::clone(&self.context),
        };
        let witness = self.auditor.commit_listener(self.settings.node, group);
        let listeners: Vec<Arc<dyn CommitListener>> =
            vec![Arc::clone(&door) as _, Arc::clone(&dirty) as _, Arc::new(witness)];
        let replica =
            Replica::open(&self.store, options, listeners).await.map_err(|error| error.to_string())?;
        let outbox = Outbox::new(replica.clone(), self.gateways.clone(), door);
        let workers = GroupWorkers::new(self.settings.node, replica.clone(), CancellationToken::new())
            .in_cluster(Arc::clone(self) as _, self.gossip.clone(), self.feed.clone(), self.settings.replicas)
            .simulated(self.settings.has_offices, self.settings.has_commerce);
        workers.start(outbox.clone(), dirty, true);
        if self.runs_controller {
            workers.spawn(run_shard_move_worker(replica.clone()));
        }
        Ok((replica, outbox, workers))
    }

    /// Opens the groups that the directory assigns to this node and those that peers contact it about, like
    /// the production group manager.
    async fn open_assigned_groups(self: Arc<Self>) {
        let (called, mut calls) = mpsc::channel::<GroupId>(64);
        self.network.on_unknown_group(move |group, _from| {
            // If the queue is full, the peer will retry soon.
            let _ = called.try_send(group);
        });
        let views = Arc::clone(&self.context.views);
        let mut changes = views.subscribe();
        let votes = voter_groups(&self.store, self.settings.node);
        let mut called = BTreeSet::new();
        loop {
            let view = views.current();
            let mut failed = false;
            for group in self.groups_to_open(&view, &votes, &called) {
                if self.open_group(group, false).await.is_err() {
                    failed = true;
                }
            }
            called.clear();
            let again = if failed { REOPEN_DELAY } else { Duration::from_secs(60) };
            tokio::select! {
                biased;
                changed = changes.changed() => if changed.is_err() { return },
                call = calls.recv() => match call {
                    Some(group) => _ = called.insert(group),
                    None => return,
                },
                () = tokio::time::sleep(again) => {}
            }
        }
    }

    fn groups_to_open(
        &self,
        view: &DirectoryView,
        votes: &BTreeSet<GroupId>,
        called: &BTreeSet<GroupId>,
    ) -> BTreeSet<GroupId> {
        let node = self.settings.node;
        let mut wanted = groups_to_open(view, votes, node);
        wanted.extend(called.iter().filter(|group| should_open_group(view, **group, node)));
        wanted.retain(|group| self.context.replica(*group).is_none());
        let is_unlisted = |group: &GroupId| !view.replicas(*group).contains(&node) && !called.contains(group);
        Situation::UnlistedVoterReopens.record_if(wanted.iter().any(is_unlisted));
        wanted
    }
}

/// The runtime for simulated clients, which run outside any node.
pub(crate) struct ClientRuntime {
    runtime: Runtime,
    began: Instant,
}

impl ClientRuntime {
    /// Creates the runtime for simulated clients.
    ///
    /// # Errors
    /// Fails if the runtime cannot be created.
    pub(crate) fn new() -> std::io::Result<Self> {
        let runtime =
            tokio::runtime::Builder::new_current_thread().enable_time().start_paused(true).build()?;
        let began = {
            let _inside = runtime.enter();
            Instant::now()
        };
        Ok(Self { runtime, began })
    }

    /// Spawns a client task.
    pub(crate) fn spawn(&self, work: impl Future<Output = ()> + Send + 'static) {
        self.runtime.spawn(work);
    }

    /// Runs all client tasks until the simulation's clock reaches `now_ms`.
    pub(crate) fn run_until(&self, now_ms: u64) {
        let until = self.began + Duration::from_millis(now_ms);
        self.runtime.block_on(async { tokio::time::sleep_until(until).await });
    }
}
