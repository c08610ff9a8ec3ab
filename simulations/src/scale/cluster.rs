//! Measures a simulated cluster as it forms, idles, changes its catalog and loses a node.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use bytes::Bytes;
use marquee_replication::feed::{
    EphemeralObject, Feed, FeedKey, FeedObject, FeedOptions, FeedSink, FeedState, FeedStore, FeedVersion,
};
use marquee_replication::gossip::{Gossip, GossipOptions};
use marquee_replication::membership::{Liveness, Membership, MembershipOptions};
use marquee_replication::transport::{Dispatcher, TrafficKind, Transport};
use marquee_replication::{GroupId, NodeId};
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep};

use super::network::WorldNetwork;
use super::periodic;

/// Polling interval for conditions.
const POLL_INTERVAL: Duration = Duration::from_millis(10);
/// Timeout for each phase.
const PHASE_TIMEOUT: Duration = Duration::from_secs(600);
/// Time before the idle traffic measurement, in which the connections that formed the cluster close.
const SETTLE_DURATION: Duration = Duration::from_secs(12);
/// Duration of the idle traffic measurement.
const IDLE_DURATION: Duration = Duration::from_secs(30);
/// Number of changes published. `CHANGE_INTERVAL` is the minimum time between two.
const CHANGE_COUNT: u64 = 10;
const CHANGE_INTERVAL: Duration = Duration::from_secs(3);
/// Size of a change, roughly that of a performance with its prices.
const CHANGE_BYTES: usize = 1_024;
const GROUP: GroupId = GroupId(1);

/// Results for one cluster size. Times are in seconds, and traffic is in bytes per node per second.
#[derive(Clone, Debug)]
pub struct ScaleMeasurement {
    /// Number of nodes.
    pub nodes: u64,
    /// Time until all nodes knew each other, after a simultaneous start.
    pub formed_s: f64,
    /// Time until a value gossiped by one node reached all nodes.
    pub gossip_s: f64,
    /// Median time until a change published at the leader reached half of the nodes.
    pub half_s: f64,
    /// Like [`half_s`](Self::half_s), for 99 % of the nodes.
    pub most_s: f64,
    /// Like [`half_s`](Self::half_s), for all nodes.
    pub all_s: f64,
    /// Time until the slowest change reached all nodes.
    pub slowest_s: f64,
    /// Time from a node's failure until another node suspected it.
    pub suspected_s: f64,
    /// Time from a node's failure until 99 % of the others marked it as down.
    pub down_s: f64,
    /// Idle traffic by message kind.
    pub rest: BTreeMap<TrafficKind, f64>,
    /// Feed bytes per node and change, in addition to idle traffic.
    pub bytes_per_change: f64,
    /// The connections of an idle node.
    pub connections: IdleConnections,
}

/// The [modeled](super::connections) connections of an idle node.
#[derive(Clone, Copy, Debug, Default)]
pub struct IdleConnections {
    /// Mean number of open connections.
    pub mean: f64,
    /// Highest number of open connections at any node.
    pub max: u64,
    /// Connections that a node dials per second.
    pub dials_per_s: f64,
    /// Handshake bytes per second.
    pub handshake_bytes: f64,
    /// Keep-alive bytes per second.
    pub keep_alive_bytes: f64,
}

struct Node {
    transport: Arc<dyn Transport>,
    switch: Arc<Dispatcher>,
    membership: Membership,
    gossip: Gossip,
    feed: Feed,
}

/// Arrival times of each change at each node.
#[derive(Default)]
struct ArrivalTimes(Mutex<BTreeMap<FeedKey, Vec<Instant>>>);

impl FeedSink for ArrivalTimes {
    fn take(&self, objects: &[FeedObject]) {
        let mut arrivals = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        for object in objects {
            arrivals.entry(object.key.clone()).or_default().push(Instant::now());
        }
    }

    fn take_fleeting(&self, _objects: &[EphemeralObject]) {}
}

/// Measures a cluster of `nodes` nodes.
///
/// # Errors
/// Fails if a phase times out or a store cannot be created.
pub fn measure(nodes: u64, seed: u64, notify: impl Fn(&str)) -> anyhow::Result<ScaleMeasurement> {
    let mut runtime = tokio::runtime::Builder::new_current_thread();
    let runtime = runtime.enable_time().start_paused(true).build()?;
    runtime.block_on(measure_all(nodes, seed, notify))
}

async fn measure_all(count: u64, seed: u64, notify: impl Fn(&str)) -> anyhow::Result<ScaleMeasurement> {
    let network = WorldNetwork::new(seed);
    let delivery = tokio::spawn(network.clone().deliver());
    let arrivals = Arc::<ArrivalTimes>::default();
    let mut nodes = start_nodes(&network, count, seed, &arrivals)?;

    let knows_all = |node: &Node| node.membership.members().borrow().len() as u64 == count;
    let sees_all_active =
        |node: &Node| node.membership.members().borrow().values().all(|member| member.state.is_active());
    // Check the lengths first, because reading every member at every node takes quadratic time.
    let is_formed = || nodes.values().all(knows_all) && nodes.values().all(sees_all_active);
    let formed = wait_until("all nodes know each other", is_formed).await?;
    notify(&format!("{count} nodes know each other after {:.1} s", formed.as_secs_f64()));
    // Start the changes now: by the time that one value has reached every node, gossip is in its steady state.
    let mut exchanges = JoinSet::new();
    for (number, node) in &nodes {
        exchanges.spawn(periodic::change_gossip_values(NodeId(*number), node.gossip.clone()));
    }
    let gossiped = measure_gossip(&nodes).await?;
    notify(&format!("gossip reaches all nodes after {:.1} s", gossiped.as_secs_f64()));

    for (number, node) in &nodes {
        exchanges.spawn(periodic::send_heartbeats(network.clone(), NodeId(*number), count));
        exchanges.spawn(periodic::compare_clocks(
            Arc::clone(&node.transport),
            Arc::clone(&node.switch),
            count,
        ));
    }
    sleep(SETTLE_DURATION).await;
    let _until_now = (network.take_byte_counts(), network.take_connection_costs());
    sleep(IDLE_DURATION).await;
    let per_node = |bytes: u64, time: Duration| bytes as f64 / count as f64 / time.as_secs_f64();
    let rest: BTreeMap<TrafficKind, f64> = network
        .take_byte_counts()
        .into_iter()
        .map(|(kind, bytes)| (kind, per_node(bytes, IDLE_DURATION)))
        .collect();
    let costs = network.take_connection_costs();
    let open = network.connection_counts();
    let connections = IdleConnections {
        mean: open.values().sum::<u64>() as f64 / count as f64,
        max: open.values().copied().max().unwrap_or_default(),
        dials_per_s: per_node(costs.handshakes, IDLE_DURATION),
        handshake_bytes: per_node(costs.handshake_bytes, IDLE_DURATION),
        keep_alive_bytes: per_node(costs.keep_alive_bytes, IDLE_DURATION),
    };
    notify(&format!("an idle node has {:.0} connections", connections.mean));
    // The remaining phases do not depend on these exchanges, which take most of the simulation's CPU time.
    exchanges.shutdown().await;

    let changes_start = Instant::now();
    let spread = measure_changes(&nodes, &arrivals).await?;
    let busy = network.take_byte_counts();
    let time = changes_start.elapsed();
    let feed = |kind: TrafficKind| {
        let at_rest = rest.get(&kind).copied().unwrap_or_default();
        per_node(busy.get(&kind).copied().unwrap_or_default(), time) - at_rest
    };
    let bytes_per_change = (feed(TrafficKind::FeedBroadcast) + feed(TrafficKind::FeedPull))
        * time.as_secs_f64()
        / CHANGE_COUNT as f64;
    notify(&format!("a change reaches all nodes after {:.2} s", spread.all_s));

    let (suspected, down) = measure_failure_detection(&network, &mut nodes, count).await?;
    notify(&format!("a failed node is suspected after {suspected:?} and marked down after {down:?}"));
    delivery.abort();
    Ok(ScaleMeasurement {
        nodes: count,
        formed_s: formed.as_secs_f64(),
        gossip_s: gossiped.as_secs_f64(),
        half_s: spread.half_s,
        most_s: spread.most_s,
        all_s: spread.all_s,
        slowest_s: spread.slowest_s,
        suspected_s: suspected.as_secs_f64(),
        down_s: down.as_secs_f64(),
        rest,
        bytes_per_change,
        connections,
    })
}

fn start_nodes(
    network: &WorldNetwork,
    count: u64,
    seed: u64,
    arrivals: &Arc<ArrivalTimes>,
) -> anyhow::Result<BTreeMap<u64, Node>> {
    let mut nodes = BTreeMap::new();
    for number in 1..=count {
        let id = NodeId(number);
        let switch = Dispatcher::new();
        let transport = network.join(id, Arc::clone(&switch));
        let options = MembershipOptions { address: address(number), incarnation: 1, seed, wan: true };
        let membership = Membership::start(transport.clone(), &switch, options);
        let options = GossipOptions {
            cluster: "world".to_owned(),
            node: id,
            generation: 1,
            interval: Duration::from_millis(300),
            seed,
        };
        let gossip = Gossip::start(transport.clone(), &switch, options, &membership);
        let options = FeedOptions { seed, ..FeedOptions::default() };
        let feed = Feed::start(transport.clone(), &switch, FeedStore::in_memory()?, gossip.clone(), options);
        feed.subscribe(arrivals.clone());
        // Constant values cause no idle traffic, and each costs memory for every pair of nodes.
        gossip.set("region", "eu-west".to_owned());
        let seeds: Vec<_> = (1..=3).map(|seed| (NodeId(seed), address(seed))).collect();
        membership.announce(&seeds);
        nodes.insert(number, Node { transport, switch, membership, gossip, feed });
    }
    Ok(nodes)
}

fn address(node: u64) -> SocketAddr {
    let [.., high, low] = node.to_be_bytes();
    SocketAddr::from(([10, 0, high, low], 4_433))
}

/// Advances virtual time until `is_so` holds, and returns the elapsed time.
async fn wait_until(what: &str, is_so: impl Fn() -> bool) -> anyhow::Result<Duration> {
    let start = Instant::now();
    while !is_so() {
        anyhow::ensure!(
            start.elapsed() < PHASE_TIMEOUT,
            "timed out after {PHASE_TIMEOUT:?} waiting for: {what}"
        );
        sleep(POLL_INTERVAL).await;
    }
    Ok(start.elapsed())
}

async fn measure_gossip(nodes: &BTreeMap<u64, Node>) -> anyhow::Result<Duration> {
    let Some((number, notifier)) = nodes.last_key_value() else { anyhow::bail!("there are no nodes") };
    notifier.gossip.set("marker", "42".to_owned());
    let hears = |node: &Node| {
        let gossiped = node.gossip.watch_values();
        let gossiped = gossiped.borrow();
        gossiped.get(&NodeId(*number)).is_some_and(|values| values.contains_key("marker"))
    };
    wait_until("all nodes have the gossiped value", || nodes.values().all(hears)).await
}

struct PropagationTimes {
    half_s: f64,
    most_s: f64,
    all_s: f64,
    slowest_s: f64,
}

async fn measure_changes(
    nodes: &BTreeMap<u64, Node>,
    arrivals: &ArrivalTimes,
) -> anyhow::Result<PropagationTimes> {
    let Some(home) = nodes.get(&1) else { anyhow::bail!("there are no nodes") };
    home.feed.replace_all(
        GROUP,
        FeedState { head: FeedVersion { epoch: 0, index: 1 }, ..FeedState::default() },
        true,
    );
    let mut halves = Vec::new();
    let mut mosts = Vec::new();
    let mut alls = Vec::new();
    for change in 0..CHANGE_COUNT {
        let version = FeedVersion { epoch: 0, index: change + 2 };
        let key = FeedKey { kind: 1, id: Bytes::from(change.to_be_bytes().to_vec()) };
        let body = Some(Bytes::from(vec![b'x'; CHANGE_BYTES]));
        let published = Instant::now();
        home.feed.publish(
            GROUP,
            version,
            vec![FeedObject { key: key.clone(), group: GROUP, version, body }],
            true,
        );
        sleep(CHANGE_INTERVAL).await;
        let has_come = || {
            let arrivals = arrivals.0.lock().unwrap_or_else(PoisonError::into_inner);
            arrivals.get(&key).is_some_and(|arrivals| arrivals.len() == nodes.len())
        };
        wait_until("all nodes have the change", has_come).await?;
        let mut arrivals = arrivals.0.lock().unwrap_or_else(PoisonError::into_inner);
        let times = arrivals.entry(key).or_default();
        times.sort_unstable();
        let at = |share: f64| {
            let nth = ((times.len() as f64 * share).ceil() as usize).clamp(1, times.len());
            times[nth - 1].saturating_duration_since(published).as_secs_f64()
        };
        halves.push(at(0.5));
        mosts.push(at(0.99));
        alls.push(at(1.0));
    }
    let slowest_s = alls.iter().copied().fold(0.0, f64::max);
    Ok(PropagationTimes { half_s: median(halves), most_s: median(mosts), all_s: median(alls), slowest_s })
}

fn median(mut values: Vec<f64>) -> f64 {
    values.sort_unstable_by(f64::total_cmp);
    values.get(values.len() / 2).copied().unwrap_or_default()
}

async fn measure_failure_detection(
    network: &WorldNetwork,
    nodes: &mut BTreeMap<u64, Node>,
    count: u64,
) -> anyhow::Result<(Duration, Duration)> {
    let dead = NodeId(count / 2 + 1);
    network.leave(dead);
    drop(nodes.remove(&dead.0));
    let state = |node: &Node| node.membership.members().borrow().get(&dead).map(|member| member.state);
    let start = Instant::now();
    wait_until("a node suspects the failure", || {
        nodes.values().any(|node| state(node) != Some(Liveness::Alive))
    })
    .await?;
    let suspected = start.elapsed();
    let enough = (nodes.len() as f64 * 0.99).ceil() as usize;
    let knowing = || nodes.values().filter(|node| state(node) == Some(Liveness::Down)).count();
    wait_until("99 % of the nodes mark the failed node as down", || knowing() >= enough).await?;
    Ok((suspected, start.elapsed()))
}
