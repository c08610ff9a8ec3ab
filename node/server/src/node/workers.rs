//! Background tasks that keep the cluster directory and gossip current, and the wrapper that supervises a
//! node's workers.

use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use marquee_cluster::geo::public_url;
use marquee_cluster::replica::Replica;
use marquee_cluster::rpc::leader_client::LeaderClient;
use marquee_cluster::timekeeper::Timekeeper;
use marquee_compile_once::compile_once;
use marquee_config::Settings;
use marquee_http::App;
use marquee_replication::gossip::Gossip;
use marquee_replication::{GroupId, NodeId};
use marquee_retry::Backoff;
use marquee_services::operations::CLOCK_OFFSET_GOSSIP_KEY;
use marquee_state::directory::{Command, NodeDescription, NodeStatus, Point};
use tokio::sync::watch;

/// Backoff between retries of a write to the cluster directory.
const DIRECTORY_BACKOFF: Backoff = Backoff::exponential(Duration::from_millis(100), Duration::from_secs(5));
/// Interval at which a node gossips its clock offset.
const CLOCK_GOSSIP_INTERVAL: Duration = Duration::from_secs(1);

/// Builds the node's entry for the cluster directory: its name, location and network addresses.
#[must_use]
pub fn describe_node(settings: &Settings, http: SocketAddr, quic: SocketAddr) -> NodeDescription {
    let own = &settings.node;
    let region = settings.cluster.regions.get(&own.region);
    let location = own.location.or_else(|| region.map(|region| region.location));
    NodeDescription {
        name: own.name.to_string(),
        region: own.region.to_string(),
        zone: own.zone.to_string(),
        location: location.map(|at| Point { latitude: at.lat_deg(), longitude: at.lon_deg() }),
        http: public_url(settings, http),
        quic,
    }
}

/// Registers this node in the cluster directory, retrying until it succeeds. The first node creates the
/// directory. Other nodes update their entry, because their network addresses may have changed.
#[compile_once]
pub async fn register_node(replica: Replica, node: NodeId, facts: NodeDescription) {
    register_latest(&replica, node, || facts.clone()).await;
}

/// Calls `describe` before each attempt, and returns the description that was registered.
async fn register_latest(
    replica: &Replica,
    node: NodeId,
    describe: impl Fn() -> NodeDescription,
) -> NodeDescription {
    let mut delays = DIRECTORY_BACKOFF.delays();
    loop {
        let facts = describe();
        let command = match node {
            NodeId(1) if replica.context().views.current().nodes().is_empty() => {
                Command::Found(facts.clone())
            }
            node => Command::Describe { node, facts: facts.clone() },
        };
        match replica.submit_directory(None, command).await {
            Ok(Ok(_known)) => return facts,
            Ok(Err(refusal)) => {
                tracing::error!(%refusal, "the directory rejected this node's registration; will retry")
            }
            Err(failure) => {
                tracing::debug!(%failure, "failed to register this node in the directory; will retry")
            }
        }
        tokio::time::sleep(delays.advance()).await;
    }
}

/// Registers this node, and again whenever its IP address changes or `cluster.regions` moves its location.
pub(super) async fn keep_node_registered(
    replica: Replica,
    node: NodeId,
    http: SocketAddr,
    quic: watch::Receiver<SocketAddr>,
) {
    let mut settings_changes = replica.context().watch_settings();
    let mut address_changes = quic.clone();
    let describe = || {
        let mut address = *quic.borrow();
        // Without a route, the last registered IP address is the best guess.
        if address.ip().is_unspecified()
            && let Some(known) = replica.context().views.current().nodes().get(&node)
        {
            address.set_ip(known.facts.quic.ip());
        }
        describe_node(&replica.context().settings(), http, address)
    };
    loop {
        let registered = register_latest(&replica, node, &describe).await;
        while describe() == registered {
            tokio::select! {
                Ok(()) = settings_changes.changed() => {}
                Ok(()) = address_changes.changed() => {}
                else => return,
            }
        }
    }
}

/// Marks the `lost` nodes as removed, as soon as the directory has a leader.
#[compile_once]
pub async fn remove_lost_nodes(replica: Replica, lost: BTreeSet<NodeId>) {
    for node in lost {
        let mut delays = DIRECTORY_BACKOFF.delays();
        loop {
            let command = Command::SetStatus { node, status: NodeStatus::Removed };
            match replica.submit_directory(None, command).await {
                Ok(_written_or_unknown) => break,
                Err(failure) => {
                    tracing::debug!(%node, %failure, "failed to mark a lost node as removed; will retry")
                }
            }
            tokio::time::sleep(delays.advance()).await;
        }
    }
}

/// Watches gossip for nodes that claim to lead a group, and passes each claim to `home_client` as a routing
/// hint.
#[compile_once]
pub async fn follow_leader_hints(gossip: Gossip, home_client: Arc<LeaderClient>) {
    let mut reported = gossip.watch_values();
    loop {
        let nodes = reported.borrow_and_update().clone();
        for (node, said) in nodes.iter() {
            for (key, value) in said {
                let group = key.strip_prefix("home/g").and_then(|group| group.parse().ok());
                let term = value.split('.').next().and_then(|term| term.parse().ok());
                if let (Some(group), Some(term)) = (group, term) {
                    home_client.record_hint(GroupId(group), *node, term);
                }
            }
        }
        if reported.changed().await.is_err() {
            return;
        }
    }
}

/// Gossips this machine's clock offset while it differs from the other nodes.
pub(super) async fn gossip_clock_offset(keeper: Arc<Timekeeper>, gossip: Gossip) {
    loop {
        match keeper.correction_ms() {
            0 => gossip.remove(CLOCK_OFFSET_GOSSIP_KEY),
            correction_ms => gossip.set(CLOCK_OFFSET_GOSSIP_KEY, (-correction_ms / 1_000).to_string()),
        }
        tokio::time::sleep(CLOCK_GOSSIP_INTERVAL).await;
    }
}

/// Returns a future that runs the loop created by `start` as a supervised worker, which restarts the loop if
/// it fails.
pub(super) fn run_supervised<S, F>(
    app: &App,
    name: &'static str,
    start: S,
) -> impl Future<Output = ()> + use<S, F>
where
    S: FnMut() -> F,
    F: Future<Output = ()>,
{
    let worker = app.replica.context().workers.register(None, name);
    async move { worker.run(start).await }
}
