//! A node's connection to its cluster: transport, membership, gossip and feed.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::net::{SocketAddr, ToSocketAddrs, UdpSocket};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock, Weak};
use std::time::{Duration, SystemTime};

use marquee_config::{ListenAddress, NodeNetwork, Settings, SettingsSource};
use marquee_replication::feed::{Feed, FeedOptions, FeedStore, FeedStoreError, FeedStoreOptions};
use marquee_replication::gossip::{Gossip, GossipOptions};
use marquee_replication::membership::{Liveness, Member, Membership, MembershipOptions, reachable_peers};
use marquee_replication::transport::{
    BindError, Dispatcher, PeerStarts, QuicOptions, QuicTransport, Transport,
};
use marquee_replication::trust::{IdentityStore, RenewalOptions, TrustError, renew_when_due};
use marquee_replication::{GroupNetwork, Level, NodeId, StorageKey};
use marquee_state::directory::{NodeStatus, SharedDirectoryView};
use marquee_state::keys::SecretKey;
use marquee_state::levels;
use parking_lot::Mutex;
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

use super::adaptive_timeouts::RoundTripTracker;
use super::identity::{ClusterMembership, MembershipFileError};
use super::own_address::{follow_routes, initial_address};
use super::release_assets::AssetBundle;
use super::wan::DelayedTransport;
use crate::box_office::certificates::OrderHandler;
use crate::key_rotation::OfferedCertificates;

/// Interval between gossip rounds.
const GOSSIP_INTERVAL: Duration = Duration::from_millis(200);
/// Interval between anti-entropy comparisons of the feed with a peer. New changes are broadcast immediately.
const FEED_SYNC_INTERVAL: Duration = Duration::from_millis(500);
/// Interval between load updates.
const LOAD_REPORT_INTERVAL: Duration = Duration::from_secs(5);
/// Interval between increments of the sequence number in this node's run id. The number distinguishes a
/// running node from copies of its data directory.
const START_NUMBER_INTERVAL: Duration = Duration::from_secs(60);
/// Gossip key for the id of the node's current run.
const START_GOSSIP_KEY: &str = "start";
/// Gossip key for the MAC of the node's run id. Gossip passes through confined box offices, and a forged run
/// id would permanently lock a node out.
const START_MAC_GOSSIP_KEY: &str = "start-proof";
/// Gossip key that a node sets when it begins a planned shutdown.
const SHUTDOWN_GOSSIP_KEY: &str = "shutdown";
/// Gossip key that a node sets while it keeps stalling for longer than a leader's lease.
pub(crate) const STARVED_GOSSIP_KEY: &str = "starved";
/// Gossip key for the MAC of the node's public IP addresses.
pub(crate) const ADDRESSES_MAC_GOSSIP_KEY: &str = "addresses-proof";
/// Cache size of the feed's database.
const FEED_CACHE_BYTES: usize = 64 << 20;

/// A node's running cluster networking.
pub struct ClusterNetwork {
    /// This node's cluster membership.
    pub belonging: Arc<ClusterMembership>,
    /// The certificate in use.
    pub identity: Arc<IdentityStore>,
    /// The transport to peers.
    pub transport: Arc<dyn Transport>,
    /// The underlying QUIC transport, for features that [`Transport`] does not expose.
    pub quic: Arc<QuicTransport>,
    /// Dispatches incoming messages and streams to their handlers.
    pub switch: Arc<Dispatcher>,
    /// Tracks which nodes are alive.
    pub membership: Membership,
    /// Key-value metadata that each node publishes about itself.
    pub gossip: Gossip,
    /// Replicates public data to all nodes.
    pub feed: Feed,
    /// The network for Raft traffic.
    pub network: Arc<GroupNetwork>,
    /// Measured round-trip times to peers.
    pub pace: RoundTripTracker,
    /// The IP address and port that this node advertised at startup. See [`Self::watch_address`].
    pub address: SocketAddr,
    current_address: watch::Sender<SocketAddr>,
    is_shutdown_announced: AtomicBool,
    pub(crate) assets: Mutex<Option<AssetBundle>>,
    certificate_lifetime: watch::Sender<Duration>,
    pub(crate) https_certificates: OfferedCertificates,
    pub(crate) order_handler: Mutex<Option<Weak<dyn OrderHandler>>>,
    /// The source of the cluster settings for joining nodes. Unset if the node has no configuration file.
    pub settings_source: Arc<OnceLock<SettingsSource>>,
    tasks: TaskTracker,
    stopping: CancellationToken,
}

/// This node's view of which nodes are alive. It is only a hint and never decides anything by itself.
pub trait PeerLiveness: Send + Sync {
    /// Returns this node's id.
    fn own(&self) -> NodeId;

    /// Returns whether a node is alive. Always true for this node.
    fn is_alive(&self, node: NodeId) -> bool;

    /// Returns whether a node has announced its shutdown, and should therefore lead no group.
    fn is_shutting_down(&self, _node: NodeId) -> bool {
        false
    }

    /// Returns whether a peer keeps stalling for so long that it would lose leadership.
    fn is_starved(&self, _peer: NodeId) -> bool {
        false
    }

    /// Returns the highest feature level that a node supports, or `None` if it has not been heard from.
    fn level_of(&self, node: NodeId) -> Option<Level>;
}

/// Error returned when cluster networking fails to start.
#[derive(Debug, thiserror::Error)]
pub enum NetError {
    /// The certificate in the data directory is unusable.
    #[error(transparent)]
    Trust(#[from] TrustError),
    /// The data directory cannot be written.
    #[error(transparent)]
    Belonging(#[from] MembershipFileError),
    /// The cluster port cannot be bound.
    #[error("{0}; choose another network.listen")]
    Bind(#[from] BindError),
    /// The address to advertise to peers cannot be determined. Never returned, because a node starts without a route.
    #[error("cannot determine an IP address that peers can reach: {source}; set network.advertise")]
    Unreachable {
        /// The underlying I/O error.
        source: io::Error,
    },
    /// The feed's file cannot be opened.
    #[error(transparent)]
    Feed(#[from] FeedStoreError),
}

impl ClusterNetwork {
    /// Starts cluster networking. Must be called within a Tokio runtime.
    ///
    /// # Errors
    /// If a component fails to start. Nothing is left running.
    pub fn start(
        settings: &Settings,
        network: &NodeNetwork,
        belonging: Arc<ClusterMembership>,
        key: Option<StorageKey>,
        views: &Arc<SharedDirectoryView>,
    ) -> Result<Self, NetError> {
        let node = belonging.node();
        let starts = belonging.increment_start_count()?;
        let nonce = u64::from_be_bytes(marquee_state::keys::random_bytes());
        let identity =
            belonging.issue_startup_certificate(nonce, settings.cluster.trust.certificate_lifetime)?;
        let identity = IdentityStore::new(identity)?;
        let switch = Dispatcher::new();
        let options = QuicOptions::new(network.listen.socket_addr());
        let met = PeerStarts::new(belonging.peer_starts());
        let transport =
            QuicTransport::bind_with_starts(options, Arc::clone(&switch), Arc::clone(&identity), met)?;
        let lost = belonging.lost_nodes();
        for lost in &lost {
            transport.forget(*lost);
        }
        let mut known = belonging.peers();
        known.retain(|(peer, _at)| !lost.contains(peer));
        let listen = transport.local_addr();
        let follows_routes = network.advertised_address().is_none() && listen.ip().is_unspecified();
        let has_name = belonging.advertised_name(node).is_some();
        let address = network.advertised_address().map_or_else(
            || initial_address(listen, known.iter().map(|(_peer, at)| *at).collect(), has_name),
            ListenAddress::socket_addr,
        );
        let near: Arc<dyn Transport> = Arc::clone(&transport) as _;
        let delays: BTreeMap<_, _> =
            network.delay.iter().map(|(region, delay)| (region.to_string(), *delay)).collect();
        let shared: Arc<dyn Transport> = match delays.is_empty() {
            true => near,
            false => Arc::new(DelayedTransport::new(near, Arc::clone(views), delays)),
        };

        for (peer, at) in &known {
            shared.set_address(*peer, *at);
        }
        let seed = u64::from_be_bytes(marquee_state::keys::random_bytes());
        let options =
            MembershipOptions { address, incarnation: starts, seed, wan: settings.cluster.replication.wan };
        let membership = Membership::start(Arc::clone(&shared), &switch, options);
        membership.tolerate_stalls();
        membership.add_box_offices(
            known.iter().map(|(peer, _at)| *peer).filter(|peer| belonging.is_confined_office(*peer)),
        );
        membership.add_box_offices(belonging.is_confined().then_some(node));
        membership.announce(&known);
        let options = GossipOptions {
            cluster: belonging.cluster_name().to_owned(),
            node,
            generation: starts,
            interval: GOSSIP_INTERVAL,
            seed,
        };
        let gossip = Gossip::start(Arc::clone(&shared), &switch, options, &membership);
        gossip.set("region", settings.node.region.to_string());
        gossip.set("zone", settings.node.zone.to_string());
        gossip.set("version", env!("CARGO_PKG_VERSION").to_owned());
        gossip.set(levels::LEVEL_GOSSIP_KEY, levels::LATEST.to_string());
        if !settings.http.public_addresses.is_empty() {
            let addresses: Vec<_> = settings.http.public_addresses.iter().map(ToString::to_string).collect();
            let addresses = addresses.join(",");
            if let Some(secret) = gossip_secret(&belonging) {
                gossip.set(ADDRESSES_MAC_GOSSIP_KEY, gossip_mac(&secret, belonging.node(), &addresses));
            }
            gossip.set("addresses", addresses);
        }
        let data_dir = settings.storage.data_dir.clone();
        // A node with a small `storage.cache` is short of memory.
        let cache_bytes = FEED_CACHE_BYTES.min(settings.storage.cache.as_usize() / 8);
        let store = FeedStore::open(&FeedStoreOptions { data_dir, cache_bytes, key })?;
        store.set_erasure_test(crate::public_cache::erases_personal_data);
        let options = FeedOptions { seed, interval: FEED_SYNC_INTERVAL, ..FeedOptions::default() };
        let feed = Feed::start(Arc::clone(&shared), &switch, store, gossip.clone(), options);
        let network = GroupNetwork::new(Arc::clone(&shared), &switch);
        network.tolerate_stalls();
        let pace = RoundTripTracker::new(
            Arc::clone(&shared),
            belonging.round_trips(),
            settings.cluster.replication.wan,
        )
        .with_election_timeout(settings.cluster.replication.election_timeout);

        let net = Self {
            belonging,
            identity,
            transport: shared,
            quic: transport,
            switch,
            membership,
            gossip,
            feed,
            network,
            pace,
            address,
            current_address: watch::Sender::new(address),
            assets: Mutex::default(),
            is_shutdown_announced: AtomicBool::new(false),
            certificate_lifetime: watch::Sender::new(settings.cluster.trust.certificate_lifetime),
            https_certificates: OfferedCertificates::default(),
            order_handler: Mutex::default(),
            settings_source: Arc::default(),
            tasks: TaskTracker::new(),
            stopping: CancellationToken::new(),
        };
        if !net.belonging.is_confined() {
            net.spawn_certificate_renewal();
        }
        net.spawn(follow_box_offices(net.membership.clone(), Arc::clone(views)));
        net.spawn(log_outdated_peers(net.gossip.clone(), Arc::clone(views)));
        net.spawn_address_sync(Arc::clone(views));
        net.spawn_restart_tracking(Arc::clone(views));
        net.spawn_load_reporter();
        if follows_routes {
            net.spawn(follow_routes(
                listen,
                net.current_address.clone(),
                Arc::clone(&net.belonging),
                Arc::clone(&net.transport),
                net.membership.clone(),
            ));
        }
        Ok(net)
    }

    /// Watches the IP address and port at which peers reach this node. The IP address is a wildcard until the node has
    /// had a route.
    #[must_use]
    pub fn watch_address(&self) -> watch::Receiver<SocketAddr> {
        self.current_address.subscribe()
    }

    /// Applies changes of `cluster.replication` and `cluster.trust`.
    pub async fn apply_settings(&self, settings: &Settings) {
        let replication = &settings.cluster.replication;
        self.certificate_lifetime.send_replace(settings.cluster.trust.certificate_lifetime);
        self.pace.configure(replication.wan, replication.election_timeout);
        self.membership.set_wan(replication.wan).await;
    }

    /// Spawns a background task that is cancelled when networking stops.
    pub fn spawn(&self, task: impl Future<Output = ()> + Send + 'static) {
        let stopping = self.stopping.clone();
        self.tasks.spawn(async move {
            tokio::select! {
                () = task => {}
                () = stopping.cancelled() => {}
            }
        });
    }

    /// Returns a node's liveness, or `None` if it has not been seen since startup. A node of an outdated version is down.
    #[must_use]
    pub fn liveness(&self, node: NodeId) -> Option<Liveness> {
        if node == self.belonging.node() {
            return Some(Liveness::Alive);
        }
        let state = self.membership.members().borrow().get(&node)?.state;
        Some(if state.is_active() && self.is_outdated(node) { Liveness::Down } else { state })
    }

    /// Returns whether a node is considered alive. Always true for this node.
    #[must_use]
    pub fn is_alive(&self, node: NodeId) -> bool {
        node == self.belonging.node() || (is_peer_alive(&self.membership, node) && !self.is_outdated(node))
    }

    /// Announces that this node is about to stop. It then transfers leadership of its groups, and neither it nor
    /// its peers direct customers to it.
    pub fn announce_shutdown(&self) {
        self.is_shutdown_announced.store(true, Ordering::Relaxed);
        self.gossip_authenticated(SHUTDOWN_GOSSIP_KEY, "planned");
    }

    /// Returns whether a node has called [`announce_shutdown`](Self::announce_shutdown) since its last start.
    #[must_use]
    pub fn is_shutting_down(&self, node: NodeId) -> bool {
        if node == self.belonging.node() {
            return self.is_shutdown_announced.load(Ordering::Relaxed);
        }
        let nodes = Arc::clone(&self.gossip.watch_values().borrow());
        // Check for the key first, which is much cheaper than verifying it.
        nodes.get(&node).is_some_and(|values| values.contains_key(SHUTDOWN_GOSSIP_KEY))
            && self.authenticated_gossip(SHUTDOWN_GOSSIP_KEY).iter().any(|(peer, _value)| *peer == node)
    }

    /// Returns the other live nodes that this one can contact.
    #[must_use]
    pub fn live_peers(&self) -> Vec<NodeId> {
        let mut peers = live_peers(&self.membership, self.belonging.node());
        peers.retain(|peer| !self.is_outdated(*peer));
        peers
    }

    fn is_outdated(&self, peer: NodeId) -> bool {
        self.gossip.watch_values().borrow().get(&peer).is_some_and(levels::is_outdated)
    }

    fn spawn_certificate_renewal(&self) {
        let belonging = Arc::clone(&self.belonging);
        let identity = Arc::clone(&self.identity);
        let mut lifetime = self.certificate_lifetime.subscribe();
        self.spawn(async move {
            let issue = |validity| {
                belonging.renew_certificate(validity).map_err(|error| match error {
                    MembershipFileError::Trust(error) => error,
                    other @ (MembershipFileError::Io { .. }
                    | MembershipFileError::Damaged { .. }
                    | MembershipFileError::ForeignFiles { .. }
                    | MembershipFileError::Barred { .. }
                    | MembershipFileError::Taken { .. }) => TrustError::Unwritten(other.to_string()),
                })
            };
            loop {
let options = RenewalOptions { lifetime: *lifetime.borrow_and_update(), ..RenewalOptions::default() };
                tokio::select! {
                    never = renew_when_due(Arc::clone(&identity), options, SystemTime::now, &issue) => match never {},
                    Ok(()) = lifetime.changed() => {}
                }
}
        });
    }

    /// Returns whether `shown` is the correct MAC for the gossip value `said`, which proves that a full node
    /// published the value. A box office could forge gossip for any node.
    pub(crate) fn verify_gossip_mac(&self, node: NodeId, said: &str, shown: Option<&String>) -> bool {
        gossip_secret(&self.belonging).is_some_and(|secret| shown == Some(&gossip_mac(&secret, node, said)))
    }

    /// Returns the MAC for [`verify_gossip_mac`](Self::verify_gossip_mac), or `None` on a confined box office.
    pub(crate) fn own_gossip_mac(&self, value: &str) -> Option<String> {
        gossip_secret(&self.belonging).map(|secret| gossip_mac(&secret, self.belonging.node(), value))
    }

    /// Gossips a value with a MAC, for [`authenticated_gossip`](Self::authenticated_gossip). Does nothing on a
    /// confined box office, which lacks the secret.
    pub fn gossip_authenticated(&self, key: &str, value: &str) {
        if let Some(secret) = gossip_secret(&self.belonging) {
            self.gossip.set(key, prepend_mac(&secret, self.belonging.node(), key, value));
        }
    }

    /// Returns the values that live peers have set with [`gossip_authenticated`](Self::gossip_authenticated). A
    /// confined box office can neither set such a value nor forge one that it relays.
    #[must_use]
    pub fn authenticated_gossip(&self, key: &str) -> Vec<(NodeId, String)> {
        let Some(secret) = gossip_secret(&self.belonging) else { return Vec::new() };
        let nodes = Arc::clone(&self.gossip.watch_values().borrow());
        let peers = nodes.iter().filter(|(node, _values)| **node != self.belonging.node());
        peers
            .filter_map(|(node, values)| {
                Some((*node, strip_valid_mac(&secret, *node, key, values.get(key)?)?.to_owned()))
            })
            .collect()
    }

    /// Starts the tasks that announce this node's run id and persist the run ids of its peers.
    fn spawn_restart_tracking(&self, views: Arc<SharedDirectoryView>) {
        let belonging = Arc::clone(&self.belonging);
        let mut met = self.quic.peer_starts().watch();
        self.spawn(record_start_seen(Arc::clone(&self.belonging), self.membership.clone()));
        self.spawn(advance_start_numbers(Arc::clone(&self.belonging), self.gossip.clone()));
        let secret = gossip_secret(&belonging);
        let quic = Arc::clone(&self.quic);
        let mut gossiped = self.gossip.watch_values();
        self.spawn(async move {
            loop {
                for (node, said) in gossiped.borrow_and_update().iter() {
                    let Some((start, secret)) = said.get(START_GOSSIP_KEY).zip(secret.as_ref()) else {
                        continue;
                    };
                    // Without a confined box office, every peer is trusted and needs no MAC.
                    let view = views.current();
                    let is_among_equals = !view.nodes().is_empty() && view.offices().is_empty();
                    if is_among_equals
                        || said.get(START_MAC_GOSSIP_KEY) == Some(&gossip_mac(secret, *node, start))
                    {
                        quic.peer_starts().record(*node, start.parse().ok());
                    }
                }
                if gossiped.changed().await.is_err() {
                    return;
                }
            }
        });
        self.spawn(async move {
            while met.changed().await.is_ok() {
                let met = met.borrow_and_update().clone();
                if let Err(error) = belonging.save_peer_starts(&met) {
                    tracing::warn!(%error, "failed to save the start numbers of peers");
                }
            }
        });
    }

    /// Periodically gossips this machine's load.
    fn spawn_load_reporter(&self) {
        let gossip = self.gossip.clone();
        self.spawn(async move {
            let mut gossiped = None;
            loop {
                let load = load_permille();
                if let Some(load) = load.filter(|_load| load != gossiped) {
                    gossip.set("load", load.to_string());
                    gossiped = Some(load);
                }
                tokio::time::sleep(LOAD_REPORT_INTERVAL).await;
            }
        });
    }

    /// Keeps the transport's peer addresses in sync with the directory, drops removed nodes, and persists the
    /// addresses for the next start.
    fn spawn_address_sync(&self, views: Arc<SharedDirectoryView>) {
        let belonging = Arc::clone(&self.belonging);
        let transport = Arc::clone(&self.transport);
        let membership = self.membership.clone();
        self.spawn(async move {
            let mut changes = views.subscribe();
            let mut gossiped: BTreeMap<NodeId, SocketAddr> = BTreeMap::new();
            loop {
                let view = views.current();
                let own = belonging.node();
                let members = view.members().filter(|node| node.id != own);
                let peers: Vec<_> = members.map(|node| (node.id, node.facts.quic)).collect();
                let mut has_news = false;
                for (peer, address) in &peers {
                    let is_news = gossiped.insert(*peer, *address).is_none_or(|before| before != *address);
                    if is_news && transport.address(*peer) != Some(*address) {
                        transport.set_address(*peer, *address);
                    }
                    has_news |= is_news;
                }
                let removed = view.nodes().values().filter(|node| node.status == NodeStatus::Removed);
                for gone in removed.filter(|node| node.id != own) {
                    has_news |= gossiped.remove(&gone.id).is_some() || transport.address(gone.id).is_some();
                    // Drop it even if its address is unknown, because it may connect to this node.
                    transport.forget(gone.id);
                }
                let is_removed =
                    |id: &NodeId| view.nodes().get(id).is_some_and(|node| node.status == NodeStatus::Removed);
                for office in view.offices().keys().filter(|node| **node != own) {
                    if let Err(error) = belonging.save_office(*office, is_removed(office)) {
                        tracing::warn!(%office, %error, "failed to save a box office's membership record");
                    }
                }
                if has_news && !peers.is_empty() {
                    membership.announce(&peers);
                }
                // A view without peers may only be behind, so it must list the stored ones as removed.
                if (!peers.is_empty() || belonging.peers().iter().all(|(peer, _address)| is_removed(peer)))
                    && let Err(error) = belonging.save_peers(&peers)
                {
                    tracing::warn!(%error, "failed to save peer addresses");
                }
                if changes.changed().await.is_err() {
                    return;
                }
            }
        });
    }

    /// Stops the background tasks and announces the departure to peers. Raft traffic continues.
    pub async fn stop(&self) {
        self.stopping.cancel();
        self.tasks.close();
        self.tasks.wait().await;
        self.membership.leave().await;
    }

    /// Closes the feed and the transport. Call it after closing the groups.
    pub async fn close(&self) {
        self.feed.close().await;
        self.gossip.close().await;
        self.transport.close().await;
        // Break the reference cycle: handlers hold state that holds the transport.
        self.switch.clear();
    }
}

impl PeerLiveness for ClusterNetwork {
    fn own(&self) -> NodeId {
        self.belonging.node()
    }

    fn is_alive(&self, node: NodeId) -> bool {
        Self::is_alive(self, node)
    }

    fn is_shutting_down(&self, node: NodeId) -> bool {
        Self::is_shutting_down(self, node)
    }

    fn is_starved(&self, peer: NodeId) -> bool {
        self.authenticated_gossip(STARVED_GOSSIP_KEY).iter().any(|(node, _value)| *node == peer)
    }

    fn level_of(&self, node: NodeId) -> Option<Level> {
        if node == self.own() { Some(levels::LATEST) } else { levels::announced_by_node(&self.gossip, node) }
    }
}

/// Periodically increments the sequence number in this node's run id and gossips the id. The id is written to
/// disk first, so peers never know a higher number than the data directory has.
async fn advance_start_numbers(belonging: Arc<ClusterMembership>, gossip: Gossip) {
    loop {
        tokio::time::sleep(START_NUMBER_INTERVAL).await;
        match belonging.advance_start_number() {
            Ok(start) => {
                if let Some((start, secret)) =
                    start.map(|start| start.to_string()).zip(gossip_secret(&belonging))
                {
                    gossip.set(START_MAC_GOSSIP_KEY, gossip_mac(&secret, belonging.node(), &start));
                    gossip.set(START_GOSSIP_KEY, start);
                }
            }
            Err(error) => {
                tracing::warn!(%error, "failed to save the start number; a stale copy of the data directory may go undetected")
            }
        }
    }
}

/// Returns the key with which full nodes authenticate their gossiped run ids and IP addresses.
fn gossip_secret(belonging: &ClusterMembership) -> Option<SecretKey> {
    let authority = belonging.authority()?.to_pem();
    Some(SecretKey::new(blake3::derive_key("marquee 2026 starts in gossip", authority.as_bytes())))
}

fn gossip_mac(secret: &SecretKey, node: NodeId, said: &str) -> String {
    blake3::keyed_hash(secret, format!("{node} {said}").as_bytes()).to_hex()[..32].to_owned()
}

fn prepend_mac(secret: &SecretKey, node: NodeId, key: &str, value: &str) -> String {
    format!("{} {value}", gossip_mac(secret, node, &format!("{key} {value}")))
}

/// Reverses [`prepend_mac`]. Returns `None` if the MAC is missing or wrong.
fn strip_valid_mac<'t>(secret: &SecretKey, node: NodeId, key: &str, text: &'t str) -> Option<&'t str> {
    let (mac, value) = text.split_once(' ')?;
    (mac == gossip_mac(secret, node, &format!("{key} {value}"))).then_some(value)
}

/// Waits until a peer is alive, then records that peers have seen this node's run id.
async fn record_start_seen(belonging: Arc<ClusterMembership>, membership: Membership) {
    let mut members = membership.members();
    let is_met = |members: &BTreeMap<NodeId, Member>| {
        members.iter().any(|(node, member)| *node != belonging.node() && member.state == Liveness::Alive)
    };
    if members.wait_for(|members| is_met(members)).await.is_ok()
        && let Err(error) = belonging.mark_start_seen()
    {
        tracing::warn!(%error, "failed to record that peers have seen this start");
    }
}

/// Registers the directory's box offices with the membership protocol. Runs until dropped.
pub async fn follow_box_offices(membership: Membership, views: Arc<SharedDirectoryView>) {
    let mut changes = views.subscribe();
    loop {
        let view = views.current();
        membership
            .add_box_offices(view.members().map(|node| node.id).filter(|node| view.is_box_office(*node)));
        if changes.changed().await.is_err() {
            return;
        }
    }
}

/// Names each peer that counts as down because of its version, once. Runs until the gossip stops.
async fn log_outdated_peers(gossip: Gossip, views: Arc<SharedDirectoryView>) {
    let mut values = gossip.watch_values();
    let mut logged = BTreeSet::new();
    while values.changed().await.is_ok() {
        for (node, announced) in values.borrow_and_update().iter() {
            if levels::is_outdated(announced) && logged.insert(*node) {
                let name = views.current().nodes().get(node).map(|record| record.facts.name.clone());
                tracing::error!(%node, name, "the node runs a version before 0.1.2, and counts as down until it is upgraded");
            }
        }
    }
}

/// Returns the live peers that node `own` can contact. For a box office, these are only full nodes.
#[must_use]
pub fn live_peers(membership: &Membership, own: NodeId) -> Vec<NodeId> {
    let members = Arc::clone(&membership.members().borrow());
    reachable_peers(&members, own)
        .filter(|member| member.state == Liveness::Alive)
        .map(|member| member.id)
        .collect()
}

/// Returns whether the membership protocol considers a peer alive.
#[must_use]
pub fn is_peer_alive(membership: &Membership, peer: NodeId) -> bool {
    membership.members().borrow().get(&peer).is_some_and(|member| match member.state {
        Liveness::Alive => true,
        Liveness::Suspect | Liveness::Down | Liveness::Left => false,
    })
}

/// Resolves a `host:port` string.
///
/// # Errors
/// If the string is malformed or the host name does not resolve.
pub fn resolve(address: &str) -> io::Result<SocketAddr> {
    address.to_socket_addrs()?.next().ok_or_else(|| io::Error::from(io::ErrorKind::NotFound))
}

/// Returns the address at which peers reach this node: `advertise` if set, otherwise `listen`. A wildcard IP
/// address is replaced by the source address of the route to `towards`.
///
/// # Errors
/// If there is no such route.
pub fn advertised_address(
    advertise: Option<ListenAddress>,
    mut listen: SocketAddr,
    towards: SocketAddr,
) -> io::Result<SocketAddr> {
    if let Some(said) = advertise {
        return Ok(said.socket_addr());
    }
    if listen.ip().is_unspecified() {
        // Connecting a UDP socket sends no packets; it only selects the source address.
        let any = if towards.is_ipv4() { "0.0.0.0:0" } else { "[::]:0" };
        let socket = UdpSocket::bind(any)?;
        socket.connect(towards)?;
        listen.set_ip(socket.local_addr()?.ip());
    }
    Ok(listen)
}

/// Returns the one-minute load average per processor in thousandths, or `None` if it is unavailable.
fn load_permille() -> Option<u16> {
    let text = std::fs::read_to_string("/proc/loadavg").ok()?;
    let waiting: f64 = text.split_whitespace().next()?.parse().ok()?;
    let processors = std::thread::available_parallelism().ok()?.get();
    Some((waiting * 1000.0 / processors as f64).clamp(0.0, 1000.0) as u16)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn gossip_with_a_wrong_mac_is_ignored() {
        let secret = SecretKey::new([1; 32]);
        let node = NodeId(1);
        let key = "rate-limits";
        let valid = prepend_mac(&secret, node, key, "a report");
        assert_eq!(strip_valid_mac(&secret, node, key, &valid), Some("a report"));
        for invalid in [
            prepend_mac(&SecretKey::new([2; 32]), node, key, "a report"),
            prepend_mac(&secret, NodeId(2), key, "a report"),
            prepend_mac(&secret, node, "gateway-demand", "a report"),
            valid.replace("a report", "another report"),
            " a report".to_owned(),
            "report".to_owned(),
        ] {
            assert_eq!(strip_valid_mac(&secret, node, key, &invalid), None, "{invalid}");
        }
    }
}
