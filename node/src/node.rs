//! A node's lifecycle: open, serve and shut down without losing data.
//!
//! [`Node::open`] starts everything below HTTP: keys, storage, replicas and the outbox. CLI commands use it
//! too. [`Node::serve`] serves HTTP until shutdown is requested or the storage fails. Shutdown runs in
//! reverse order. In-flight requests finish first, because buyers may be waiting for payments in the outbox.
//! [`Node::close`] then stops the outbox, and closes the log and the state.

use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::os::unix::fs::PermissionsExt;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::{Duration, SystemTime};
use std::{fs, io};

use marquee_cluster::context::NodeContext;
pub use marquee_cluster::geo::public_url;
use marquee_cluster::geo::{Alone, Candidates, Geo, Geography, own_candidate};
use marquee_cluster::home_client::HomeClient;
use marquee_cluster::identity::{Barring, Belonging, BelongingError};
use marquee_cluster::net::{Net, NetError};
use marquee_cluster::peers::Peers;
use marquee_cluster::pictures::PictureStore;
use marquee_cluster::replica::{Clock, Failure, Replica};
use marquee_cluster::spread::Spread;
use marquee_cluster::timekeeper::{self, Timekeeper};
use marquee_cluster::{confinement, joining, serving};
use marquee_config::{
    Encryption, GatewayKind, ListenAddress, Mail, NodeGroup, Payments, SecretError, SecretSource, Settings,
};
use marquee_http::cluster::CLOCK_KEY;
use marquee_http::distant_maps::DistantMaps;
use marquee_http::drawn_halls::DrawnHalls;
use marquee_http::group_servers::GroupServer;
use marquee_http::limits::Limits;
use marquee_http::monitor::{self, Answered};
use marquee_http::siblings::Siblings;
use marquee_http::staleness::Staleness;
use marquee_http::tls::{self, TlsError};
use marquee_http::webhook_endpoints::reach;
use marquee_http::{App, Shared, server};
use marquee_mail::{InvalidMailbox, Post, PostOptions, ServerOptions};
use marquee_payments::sandbox::{self, Client, ClientOptions};
use marquee_payments::stripe::{self, Stripe, StripeOptions};
use marquee_payments::{GuardOptions, Guarded, InvalidOptions, PaymentGateway, Secret};
use marquee_replication::gossip::Gossip;
use marquee_replication::transport::{Barred, Refusal};
use marquee_replication::{
    GroupId, GroupNetwork, NodeId, StorageKey, Store, StoreError, StoreFailure, StoreOptions, WeakKey,
};
use marquee_retry::Backoff;
use marquee_search::index::IndexError;
use marquee_services::finding::{Finder, indexer};
use marquee_services::outbox::Gateways;
use marquee_services::pictures::Pictures;
use marquee_services::selling::mirror::Mirror;
use marquee_state::accounts::passwords::HashingFailed;
use marquee_state::accounts::{Passwords, Revocations};
use marquee_state::catalog::CatalogCopy;
use marquee_state::directory::{Command, NodeFacts, NodeStatus, Point, Views};
use marquee_state::keys::{KeyError, KeyFolder};
use marquee_webhooks::{Downloader, InvalidRelay, Relay, Sender};
use serde::{Deserialize, Serialize};
use tokio::net::TcpListener;
use tokio::task::JoinHandle;
use tokio_util::sync::CancellationToken;
use zeroize::Zeroizing;

use crate::backup::Source;
use crate::groups::{BuildError, GroupManager, Resources};
use crate::secrets::Secrets;
use crate::{control, dns};

/// Backoff between retries of a write to the cluster directory.
const RETRY: Backoff = Backoff::exponential(Duration::from_millis(100), Duration::from_secs(5));
/// Interval at which a node gossips its clock offset.
const TELL_CLOCK: Duration = Duration::from_secs(1);
/// Default URL of the sandbox gateway.
const SANDBOX_URL: &str = "http://127.0.0.1:8081";

/// A running node with its storage, replicas and background workers. It accepts requests only during
/// [`Node::serve`].
pub struct Node {
    front: GroupServer,
    groups: Arc<GroupManager>,
    net: Option<Arc<Net>>,
    keeper: Arc<Timekeeper>,
    /// The task that keeps the search index in sync with the catalog.
    indexing: JoinHandle<()>,
    /// The task that fetches and garbage-collects image files.
    upkeep: JoinHandle<Option<()>>,
}

/// Error returned when a node fails to open.
#[derive(Debug, thiserror::Error)]
pub enum OpenError {
    /// The keys in the data directory are unusable.
    #[error(transparent)]
    Keys(#[from] KeyError),
    /// Password hashing fails with the configured cost.
    #[error("invalid settings in cluster.accounts.password")]
    Passwords(#[from] HashingFailed),
    /// The storage key cannot be loaded.
    #[error(transparent)]
    StorageKey(#[from] marquee_config::KeyError),
    /// The storage key is too weak.
    #[error(transparent)]
    WeakKey(#[from] WeakKey),
    /// The storage failed to open.
    #[error(transparent)]
    Store(#[from] StoreError),
    /// The node's own group failed to open.
    #[error(transparent)]
    Build(#[from] BuildError),
    /// The cluster membership files are unusable.
    #[error(transparent)]
    Belonging(#[from] BelongingError),
    /// Cluster networking failed to start.
    #[error(transparent)]
    Net(#[from] NetError),
    /// The configuration has a `[network]` section, but the data directory belongs to no cluster.
    #[error(
        "the configuration has a [network] section, but {} belongs to no cluster; create one with \
         `marquee cluster init`, or join one with `marquee cluster join`",
        folder.display()
    )]
    NotJoined {
        /// The data directory.
        folder: PathBuf,
    },
    /// The data directory belongs to a cluster, but the configuration has no `[network]` section.
    #[error("{} belongs to a cluster, but the configuration has no [network] section; add one so that peers can \
     reach this node", folder.display())]
    NoNetwork {
        /// The data directory.
        folder: PathBuf,
    },
    /// The search index is unusable.
    #[error(transparent)]
    Index(#[from] IndexError),
    /// A configured secret cannot be read.
    #[error(transparent)]
    Secret(#[from] SecretError),
    /// The e-mail settings are invalid.
    #[error("invalid settings in cluster.mail")]
    Mail(#[from] InvalidMailbox),
    /// The relay settings are invalid.
    #[error("invalid settings in cluster.relay")]
    Relay(#[from] InvalidRelay),
    /// The wallet settings are invalid.
    #[error("invalid settings in cluster.wallets")]
    Wallets(#[from] marquee_wallets::SetupError),
    /// The payment gateway settings are invalid.
    #[error("invalid settings in cluster.payments")]
    Gateway(#[from] InvalidOptions),
}

/// The reason a node failed to start serving, or stopped.
#[derive(Debug, thiserror::Error)]
pub enum ServeError {
    /// The TLS certificate is unusable.
    #[error(transparent)]
    Tls(#[from] TlsError),
    /// The OpenAPI document cannot be serialized.
    #[error("cannot generate the OpenAPI document")]
    Documentation(#[from] serde_json::Error),
    /// The DNS zone is invalid.
    #[error(transparent)]
    Zone(#[from] dns::ZoneError),
    /// The DNS port cannot be bound.
    #[error(transparent)]
    Dns(#[from] dns::BindError),
    /// The monitoring port cannot be bound.
    #[error("http.monitor: cannot listen on {address}")]
    Monitor {
        /// The configured listen address.
        address: SocketAddr,
        /// The underlying I/O error.
        source: io::Error,
    },
    /// The other nodes permanently reject this one.
    #[error(transparent)]
    Barred(BelongingError),
    /// The same node is already running elsewhere.
    #[error(
        "{by} rejected this node: it is already running from another copy of its data directory. Stop \
         one of the two permanently"
    )]
    Twin {
        /// The peer that detected the duplicate.
        by: NodeId,
    },
    /// The storage failed while the node was serving.
    #[error("stopping because of a storage failure; acknowledged writes are safe")]
    Storage(#[from] StoreFailure),
}

impl Node {
    /// Opens a node on its configured data directory. `address` is used for its public URL if none is
    /// configured.
    ///
    /// # Errors
    /// If the keys or the storage are unusable. Nothing is left running.
    pub async fn open(settings: Settings, address: SocketAddr) -> Result<Self, OpenError> {
        let options = store_options(&settings)?;
        Self::open_over(settings, address, options).await
    }

    /// Like [`open`](Self::open), but with explicit store options. The caller can keep a clone of them to
    /// check later whether the store detected corruption.
    pub(crate) async fn open_over(
        settings: Settings,
        address: SocketAddr,
        options: StoreOptions,
    ) -> Result<Self, OpenError> {
        let folder = &settings.storage.data_dir;
        let belonging = belonging(&settings)?;
        let node = belonging.as_ref().map_or(NodeId(1), |belonging| belonging.node());
        let keys = KeyFolder::open(folder)?;
        if ["log.redb", "state.redb"].iter().any(|file| folder.join(file).exists()) {
            keys.must_have("ticket")?;
        }
        let accounts = &settings.cluster.accounts;
        let revocations = Arc::new(Revocations::default());
        let (copy, views) = (Arc::<CatalogCopy>::default(), Arc::<Views>::default());
        let Secrets { tokens, request_secret, form_secret, ticket_keys, office_key } =
            Secrets::open(&settings, &keys, belonging.as_deref(), &revocations, &views)?;
        let passwords = Passwords::new(&accounts.password, settings.limits.passwords_waiting)?;
        let gateways = gateways(&settings.cluster.payments)?;
        let post = post(&settings.cluster.mail)?;
        let relay = relay(&settings.cluster.relay)?;
        let wallets = Arc::new(marquee_wallets::Providers::new(&settings.cluster.wallets)?);
        let mail_secret =
            settings.cluster.mail.webhook_secret.as_ref().map(SecretSource::read).transpose()?;
        let webhooks = &settings.cluster.webhooks;
        let sender = reach(webhooks.receivers).map(|reach| Arc::new(Sender::new(reach, webhooks.timeout)));
        let downloader = reach(webhooks.receivers).map(|reach| Downloader::new(reach, webhooks.timeout));
        let key = options.key.clone();
        let has_peers = belonging.as_ref().is_some_and(|belonging| !belonging.peers().is_empty());
        let has_parity = !is_kept_elsewhere(&settings, belonging.as_deref());
        let store = Store::open(StoreOptions { has_parity, ..options.clone() })?;
        if let Some(belonging) = &belonging
            && let Err(error) = check_files(belonging, &store)
        {
            // Release the files so that a retry can open them. The original error is the one to report.
            let _ = store.close().await;
            return Err(error);
        }

        let keeper = Timekeeper::new(system_clock(), has_peers);
        let clock = keeper.clock();
        let spread =
            Spread::new(Arc::clone(&copy), Arc::clone(&views), Arc::clone(&revocations), Arc::clone(&clock));
        if let Err(error) = marquee_search::places::geonames::load(&settings.storage.data_dir) {
            tracing::warn!(?error, "failed to load the imported place names; continuing without them");
        }
        let finder =
            Finder::open(&settings.storage.data_dir.join("search"), Arc::clone(&copy), Arc::clone(&spread))?;
        let net = match belonging.zip(settings.network.as_ref()) {
            Some((belonging, network)) => {
                let net = Net::start(&settings, network, belonging, key, &views)?;
                spread.connect(net.feed.clone());
                Some(Arc::new(net))
            }
            None => None,
        };
        let transport = net.as_ref().map(|net| Arc::clone(&net.transport) as _);
        let home_client = HomeClient::new(node, transport, Arc::clone(&views));
        let context =
            NodeContext::new(copy, Arc::clone(&views), revocations, spread, Arc::clone(&home_client));
        if settings.cluster.payments.gateway == GatewayKind::Stripe {
            context.set_price_rule(stripe::check_price);
            let missing = marquee_pages::seller::missing(&settings.cluster.seller);
            if !missing.is_empty() {
                let missing = missing.join(", ");
                tracing::warn!(
                    missing,
                    "seller details or legal pages are missing, so buyers cannot see them; complete cluster.seller"
                );
            }
        }
        let candidates: Arc<dyn Candidates> = match &net {
            Some(net) => Arc::new(Peers::new(
                Arc::clone(net),
                Arc::clone(&views),
                own_candidate(node, &settings, address),
            )),
            None => Arc::new(Alone::new(node, &settings, address)),
        };
        let pictures = PictureStore::open(&options, Arc::clone(&context), net.clone());
        let stopping = CancellationToken::new();
        let shared = Arc::new(Shared {
            mirror: Mirror::new(Arc::clone(&context), GroupId(node.0), stopping.clone()),
            distant_maps: DistantMaps::default(),
            drawn_halls: DrawnHalls::default(),
            pictures: Pictures::new(Arc::clone(&pictures), downloader),
            finder: Arc::clone(&finder),
            tokens,
            passwords,
            request_secret,
            form_secret,
            mail_secret,
            wallets,
            stopping,
            limits: Limits::new(&settings.limits, &settings.http.trusted_proxies),
            geo: Arc::new(Geo::new(Geography::new(&settings), candidates)),
            siblings: Siblings::new(marquee_pages::sheets::sources()),
            net: net.clone(),
            answered: Answered::default(),
            keeper: Arc::clone(&keeper),
            violations: Arc::default(),
            staleness: Staleness::default(),
            public_url: public_url(&settings, address),
            settings,
        });
        let groups = GroupManager::new(Resources {
            node,
            store,
            network: net.as_ref().map_or_else(GroupNetwork::alone, |net| Arc::clone(&net.network)),
            context,
            keeper: Arc::clone(&keeper),
            gateways,
            post,
            sender,
            relay,
            ticket_keys,
            shared: Arc::clone(&shared),
        });
        home_client.employ(Arc::clone(groups.servers()) as _);
        let front = groups.build(GroupId(node.0), true, net.as_ref()).await?;
        if !has_peers {
            keeper.go_alone();
        }
        if let Some(net) = &net {
            let (servers, transport) = (Arc::clone(groups.servers()), Arc::clone(&net.transport));
            serving::serve_admitted(&net.switch, servers, transport, Arc::clone(&views));
            let lifetime = shared.settings.cluster.trust.certificate_lifetime;
            joining::welcome_newcomers(net, front.app.replica.clone(), keys, lifetime);
            let (context, gossip) = (Arc::clone(front.app.replica.context()), net.gossip.clone());
            net.spawn(async move { context.workers.gossip_failing(&gossip).await });
            let gossip = net.gossip.clone();
            net.spawn(supervised(&front.app, "leader-hints", move || {
                follow_hints(gossip.clone(), Arc::clone(&home_client))
            }));
            timekeeper::tell_time(&net.switch, system_clock());
            let (synced, peers) = (Arc::clone(&keeper), Arc::clone(net));
            net.spawn(supervised(&front.app, "clock-sync", move || {
                let peers = Arc::clone(&peers);
                timekeeper::keep(Arc::clone(&synced), Arc::clone(&peers.transport), move || peers.others())
            }));
            let (reported, gossip) = (Arc::clone(&keeper), net.gossip.clone());
            net.spawn(supervised(&front.app, "clock-report", move || {
                tell_clock(Arc::clone(&reported), gossip.clone())
            }));
            groups.follow(net);
            let facts = facts(&shared.settings, address, net.address);
            net.spawn(introduce(front.app.replica.clone(), node, facts));
            match office_key {
                Some(own) => {
                    let (worker, peers) = (
                        front.app.replica.context().workers.register(None, "certificate-renewal"),
                        Arc::clone(net),
                    );
                    net.spawn(async move {
                        worker.run(|| confinement::renew_certificate(&peers, &views, &own)).await
                    });
                }
                None => net.spawn(write_off(front.app.replica.clone(), net.belonging.lost())),
            }
        }
        let (context, stopping) = (Arc::clone(front.app.replica.context()), shared.stopping.clone());
        let indexing = tokio::spawn(async move {
            indexer::follow_supervised(&context.workers, finder, clock, stopping).await
        });
        let upkeep = supervised(&front.app, "image-upkeep", move || Arc::clone(&pictures).keep_up());
        let upkeep = tokio::spawn(shared.stopping.clone().run_until_cancelled_owned(upkeep));
        Ok(Self { front, groups, net, keeper, indexing, upkeep })
    }

    /// Returns the application state that request handlers use.
    #[must_use]
    pub const fn app(&self) -> &App {
        &self.front.app
    }

    /// Returns the node's clock.
    #[must_use]
    pub const fn keeper(&self) -> &Arc<Timekeeper> {
        &self.keeper
    }

    /// Returns the cluster networking, or `None` on a standalone node.
    #[must_use]
    pub const fn net(&self) -> Option<&Arc<Net>> {
        self.net.as_ref()
    }

    /// Serves HTTP, and DNS if a zone is configured, until the app's `stopping` token is cancelled and
    /// in-flight requests have finished.
    ///
    /// # Errors
    /// If the certificate is unusable, a port cannot be bound, the storage fails, or peers reject the node.
    pub async fn serve(&self, listener: TcpListener) -> Result<(), ServeError> {
        let app = self.app();
        let http = &app.settings.http;
        let tls = http.tls.as_ref().map(|tls| tls::server_config(&tls.cert, &tls.key)).transpose()?;
        if let Some(zone) = dns::Zone::new(&app.settings)? {
            let responder = dns::Responder::bind(&app.settings.dns, zone, Arc::clone(&app.geo)).await?;
            // The task needs no cleanup and ends with `stopping`.
            tokio::spawn(responder.serve(app.stopping.clone()));
        }
        if let Some(address) = http.monitor.map(ListenAddress::socket_addr) {
            let listener = TcpListener::bind(address).await;
            let listener = listener.map_err(|source| ServeError::Monitor { address, source })?;
            let stopping = app.stopping.clone().cancelled_owned();
            let serving =
                axum::serve(listener, monitor::router(app.clone())).with_graceful_shutdown(stopping);
            tokio::spawn(async move { serving.await });
        }
        let _listening = control::listen(app, &self.keeper).inspect_err(
            |error| tracing::warn!(%error, "failed to open the control socket; backups are unavailable while this node runs"),
        );
        let servers = Arc::clone(self.groups.servers());
        let mut serving = std::pin::pin!(server::serve(listener, tls, self.front.clone(), servers));
        tokio::select! {
            () = serving.as_mut() => Ok(()),
            failure = self.groups.store().failed() => {
                // Waiting requests get a "node is stopping" error.
                app.stopping.cancel();
                serving.await;
                Err(failure.into())
            }
            error = barred(self.net.as_deref()) => {
                app.stopping.cancel();
                serving.await;
                Err(error)
            }
        }
    }

    /// Shuts down everything below HTTP. Acknowledged writes are durable.
    ///
    /// # Errors
    /// If the storage failed. The next start then replays the missing state from the log.
    pub async fn close(self) -> Result<(), StoreError> {
        self.app().stopping.cancel();
        if let Some(net) = &self.net {
            net.stop().await;
        }
        // Wait for the indexer to release its lock on the search index. Ignore a panic: the next start
        // repairs the index.
        let _ = self.indexing.await;
        let _ = self.upkeep.await;
        self.groups.close().await;
        if let Some(net) = &self.net {
            net.close().await;
        }
        self.groups.store().clone().close().await
    }
}

/// Returns a future that runs the loop created by `start` as a supervised worker, which restarts the loop if
/// it fails.
fn supervised<S, F>(app: &App, name: &'static str, start: S) -> impl Future<Output = ()> + use<S, F>
where
    S: FnMut() -> F,
    F: Future<Output = ()>,
{
    let worker = app.replica.context().workers.register(None, name);
    async move { worker.run(start).await }
}

/// Resolves when the other nodes reject this one.
async fn barred(net: Option<&Net>) -> ServeError {
    let Some(net) = net else { return std::future::pending().await };
    let mut barred = net.quic.barred();
    let Ok(Some(Barred { by, why })) = barred.wait_for(Option::is_some).await.map(|barred| *barred) else {
        // The transport has closed, so the node is already shutting down.
        return std::future::pending().await;
    };
    if why == Refusal::Twin {
        return ServeError::Twin { by };
    }
    let why = if why == Refusal::Outdated { Barring::Outdated } else { Barring::Removed };
    if let Err(error) = net.belonging.bar(why) {
        tracing::error!(%error, "failed to record that the cluster rejects this node");
    }
    ServeError::Barred(net.belonging.barred(why))
}

/// Marks the `lost` nodes as removed, as soon as the directory has a leader.
async fn write_off(replica: Replica, lost: BTreeSet<NodeId>) {
    for node in lost {
        let mut delays = RETRY.delays();
        loop {
            let command = Command::SetStatus { node, status: NodeStatus::Removed };
            match replica.directory(None, command).await {
                Ok(_written_or_unknown) => break,
                Err(failure) => {
                    tracing::debug!(%node, %failure, "failed to mark a lost node as removed; will retry")
                }
            }
            tokio::time::sleep(delays.advance()).await;
        }
    }
}

/// Loads the cluster membership from the data directory, and checks that it matches the configuration.
fn belonging(settings: &Settings) -> Result<Option<Arc<Belonging>>, OpenError> {
    let folder = settings.storage.data_dir.clone();
    match (Belonging::read(&folder)?, &settings.network) {
        (None, None) => Ok(None),
        (Some(belonging), Some(_network)) => {
            belonging.check_barred()?;
            Ok(Some(Arc::new(belonging)))
        }
        (None, Some(_network)) => Err(OpenError::NotJoined { folder }),
        (Some(_belonging), None) => Err(OpenError::NoNetwork { folder }),
    }
}

/// Returns whether other nodes have all of this node's state and can restore it after corruption.
pub(crate) fn is_kept_elsewhere(settings: &Settings, belonging: Option<&Belonging>) -> bool {
    settings.node.group != NodeGroup::Solo
        && settings.cluster.replication.replicas >= 2
        && belonging.is_some_and(|belonging| !belonging.is_confined() && !belonging.peers().is_empty())
}

/// Checks that a cluster member's database files are the ones that it created at its first start, and were
/// not deleted or replaced.
fn check_files(belonging: &Belonging, store: &Store) -> Result<(), OpenError> {
    let files = store.files_id(u64::from_be_bytes(marquee_state::keys::random()))?;
    Ok(belonging.check_files(files)?)
}

/// The effect of a clock confirmation on one group.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct TimeSet {
    /// The group's id.
    pub group: String,
    /// How far the group's time was ahead of the clock, in milliseconds.
    pub was_ahead_ms: u64,
}

/// Applies an operator's confirmation that this machine's clock is correct. A standalone node resumes sales,
/// and the groups that this node leads reset their time to the clock.
///
/// # Errors
/// If a group does not respond.
pub async fn confirm_clock(app: &App, keeper: &Timekeeper) -> Result<Vec<TimeSet>, Failure> {
    keeper.confirm();
    let mut set = Vec::new();
    // A standalone node that was just opened is about to become the leader.
    let is_home = |replica: &Replica| app.net.is_none() || replica.is_home();
    for replica in app.replica.context().replicas().into_iter().filter(is_home) {
        if app.net.is_none() {
            replica.raise(replica.first_limits()).await?;
        }
        let was_ahead_ms = replica.set_time().await?;
        tracing::info!(group = %replica.id(), was_ahead_ms, "operator confirmed the clock");
        set.push(TimeSet { group: replica.id().to_string(), was_ahead_ms });
    }
    Ok(set)
}

/// Returns the data that a backup of this node copies.
///
/// # Errors
/// If the node's keys cannot be read.
pub fn backup_source(app: &App) -> Result<Source, KeyError> {
    let context = app.replica.context();
    let view = context.views.now();
    let cluster = |net: &Arc<Net>| {
        let members = view.members().map(|node| node.id).collect();
        (net.belonging.cluster().to_owned(), members, view.groups().keys().copied().collect())
    };
    Ok(Source {
        node: app.geo.own(),
        cluster: app.net.as_ref().map(cluster),
        replicas: context.replicas(),
        pictures: Arc::clone(&app.pictures.store),
        keys: KeyFolder::open(&app.settings.storage.data_dir)?,
        now_ms: app.replica.now_ms(),
    })
}

/// Builds the node's entry for the cluster directory: its name, location and network addresses.
#[must_use]
pub fn facts(settings: &Settings, http: SocketAddr, quic: SocketAddr) -> NodeFacts {
    let own = &settings.node;
    let region = settings.cluster.regions.get(&own.region);
    let location = own.location.or_else(|| region.map(|region| region.location));
    NodeFacts {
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
pub async fn introduce(replica: Replica, node: NodeId, facts: NodeFacts) {
    let mut delays = RETRY.delays();
    loop {
        let command = match node {
            NodeId(1) if replica.context().views.now().nodes().is_empty() => Command::Found(facts.clone()),
            node => Command::Describe { node, facts: facts.clone() },
        };
        match replica.directory(None, command).await {
            Ok(Ok(_known)) => return,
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

/// Gossips this machine's clock offset while it differs from the other nodes.
async fn tell_clock(keeper: Arc<Timekeeper>, gossip: Gossip) {
    loop {
        match keeper.correction_ms() {
            0 => gossip.remove(CLOCK_KEY),
            correction_ms => gossip.set(CLOCK_KEY, (-correction_ms / 1_000).to_string()),
        }
        tokio::time::sleep(TELL_CLOCK).await;
    }
}

/// Watches gossip for nodes that claim to lead a group, and passes each claim to `home_client` as a routing
/// hint.
pub async fn follow_hints(gossip: Gossip, home_client: Arc<HomeClient>) {
    let mut told = gossip.nodes();
    loop {
        let nodes = told.borrow_and_update().clone();
        for (node, said) in nodes.iter() {
            for (key, value) in said {
                let group = key.strip_prefix("home/g").and_then(|group| group.parse().ok());
                let term = value.split('.').next().and_then(|term| term.parse().ok());
                if let (Some(group), Some(term)) = (group, term) {
                    home_client.hint(GroupId(group), *node, term);
                }
            }
        }
        if told.changed().await.is_err() {
            return;
        }
    }
}

/// Builds the store options from the configuration.
///
/// # Errors
/// If the storage key is unusable.
pub fn store_options(settings: &Settings) -> Result<StoreOptions, OpenError> {
    let storage = &settings.storage;
    if let Encryption::KeyFile(file) = &storage.encryption
        && fs::metadata(file).is_ok_and(|known| known.permissions().mode() & 0o077 != 0)
    {
        tracing::warn!(
            file = %file.display(),
            "the storage key file is accessible to other users; set its mode to 600"
        );
    }
    let key = storage.encryption.read_key()?.map(|key| StorageKey::new(*key.bytes())).transpose()?;
    Ok(StoreOptions {
        cache_bytes: storage.cache.as_usize(),
        key,
        sync_interval: storage.sync_interval,
        ..StoreOptions::new(&storage.data_dir)
    })
}

/// Builds the e-mail sender, if e-mail is configured.
pub(crate) fn post(settings: &Mail) -> Result<Option<Arc<Post>>, OpenError> {
    if !settings.is_sent() {
        return Ok(None);
    }
    let mut servers = Vec::with_capacity(settings.servers.len());
    for server in &settings.servers {
        let password = server.password.as_ref().map(SecretSource::read).transpose()?;
        let password = password.map(|password| Zeroizing::new(password.expose().to_owned()));
        let (url, credentials) = (server.url.clone(), server.user.clone().zip(password));
        servers.push(ServerOptions { url, credentials, per_second: server.per_second });
    }
    let dkim = settings.dkim.as_ref().map(|dkim| -> Result<_, SecretError> {
        Ok((dkim.selector.clone(), Zeroizing::new(dkim.key.read()?.expose().to_owned())))
    });
    let dkim = dkim.transpose()?;
    let (from, timeout, connections) = (settings.from.clone(), settings.timeout, settings.connections);
    Ok(Some(Arc::new(Post::new(&PostOptions { from, servers, timeout, connections, dkim })?)))
}

/// Builds the SMS and push relay, if one is configured.
fn relay(settings: &marquee_config::Relay) -> Result<Option<Arc<Relay>>, OpenError> {
    let Some((url, secret)) = settings.url.as_ref().zip(settings.secret.as_ref()) else { return Ok(None) };
    Ok(Some(Arc::new(Relay::new(url, &Secret::new(secret.read()?.expose()), settings.timeout)?)))
}

fn system_clock() -> Clock {
    Arc::new(|| {
        let since = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default();
        u64::try_from(since.as_millis()).unwrap_or(u64::MAX)
    })
}

/// Builds the configured payment gateway, wraps it with rate limits and a circuit breaker, and registers it
/// under its name.
fn gateways(payments: &Payments) -> Result<Gateways, OpenError> {
    let read = |source: &Option<SecretSource>, usual: &str| -> Result<Secret, SecretError> {
        source
            .as_ref()
            .map_or_else(|| Ok(Secret::new(usual)), |source| Ok(Secret::new(source.read()?.expose())))
    };
    let url = payments.url.as_ref().map(|url| url.as_str().to_owned());
    let (name, gateway): (&str, Arc<dyn PaymentGateway>) = match payments.gateway {
        GatewayKind::Sandbox => {
            let client = Client::new(&ClientOptions {
                base_url: url.unwrap_or_else(|| SANDBOX_URL.to_owned()),
                public_url: payments.public_url.as_ref().map(|url| url.as_str().to_owned()),
                api_key: read(&payments.api_key, sandbox::USUAL_API_KEY)?,
                webhook_secret: read(&payments.webhook_secret, sandbox::USUAL_WEBHOOK_SECRET)?,
                deadline: payments.timeout,
            })?;
            ("sandbox", Arc::new(client))
        }
        GatewayKind::Stripe => {
            // Configuration validation guarantees that both secrets are set.
            let mut options =
                StripeOptions::new(read(&payments.api_key, "")?, read(&payments.webhook_secret, "")?);
            options.deadline = payments.timeout;
            options.publishable_key.clone_from(&payments.publishable_key);
            options.base_url = url.unwrap_or(options.base_url);
            ("stripe", Arc::new(Stripe::new(&options)?))
        }
    };
    let guard = GuardOptions { in_flight_max: payments.calls_in_flight as usize, ..GuardOptions::default() };
    let guarded: Arc<dyn PaymentGateway> = Arc::new(Guarded::new(gateway, guard));
    Ok(Gateways::from([(name.to_owned(), guarded)]))
}
