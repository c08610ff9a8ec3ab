//! The HTTP server: everything that happens to a request before and after its handler.
//!
//! The [`listener`] accepts connections and speaks HTTP/1.1 and HTTP/2, with TLS if a certificate is configured. Every
//! request first passes the [`pipeline`], which assigns a request id, applies the [`limits`] of the client's IP address,
//! sets a deadline, and turns a handler's panic into an error response. [`routing`] looks the request up in the
//! [`routes`] table, and `pipeline::dispatch` forwards it to the leader of the responsible group, on this node or another.
//! There the route's role check runs before the handler, which is in `marquee-api` or `marquee-pages`. Every failure is a
//! [`Problem`](marquee_services::problem::Problem), with advice for the client.
//!
//! **Architecture invariant**: decisions about seats and money belong to the ledger, never to this crate. The route
//! table only rejects early: the services and the state machine check permissions and ownership.

pub mod audit;
pub mod box_office;
pub mod caches;
pub mod catalog;
pub mod credentials;
pub mod edge;
pub mod extract;
pub mod holds;
pub mod limits;
pub mod listener;
pub mod monitor;
pub mod pipeline;
pub mod responses;
pub mod routes;
pub mod routing;
pub mod waiting_room;

use std::collections::BTreeSet;
use std::ops::Deref;
use std::sync::Arc;
use std::sync::atomic::AtomicU64;

use box_office::devices;
use caches::page_cache::PageCache;
use catalog::layout_cache::HallLayoutCache;
use credentials::api_keys;
use holds::remote_seat_maps::RemoteSeatMapCache;
use holds::seat_map_cache::SeatMapCache;
use limits::rate_limits::RateLimiter;
use listener::tls;
use marquee_cluster::box_office::confinement::is_remote_box_office;
use marquee_cluster::geo::GeoRouter;
use marquee_cluster::membership::net::ClusterNetwork;
use marquee_cluster::opaque_arc::OpaqueArc;
use marquee_cluster::replica::Replica;
use marquee_cluster::timekeeper::Timekeeper;
use marquee_config::{GatewayKind, Secret, Settings};
use marquee_replication::membership::Liveness;
use marquee_replication::{GroupId, NodeId};
use marquee_services::accounts::AccountService;
use marquee_services::catalog::images::ImageService;
use marquee_services::holds::live::StreamPacer;
use marquee_services::holds::mirror::SeatMirror;
use marquee_services::operations::forecast::scaling::DemandPeaks;
use marquee_services::organizations::OrganizationService;
use marquee_services::outbox::Outbox;
use marquee_services::reports::view_counts::ViewCounter;
use marquee_services::sales::SalesService;
use marquee_services::search::SearchService;
use marquee_services::tickets::wallets::PassComposer;
use marquee_state::accounts::{AccessTokens, PasswordHasher};
use marquee_state::keys::SecretKey;
use monitor::{ResponseCounters, conditions};
use pipeline::siblings::PeerOrigins;
use pipeline::staleness::StalenessTracker;
use tokio_util::sync::CancellationToken;

/// State available to every handler: the node-wide state, plus the replica and services of one Raft group.
/// Cheap to clone.
#[derive(Clone)]
pub struct App(pub OpaqueArc<AppState>);

/// The contents of an [`App`].
pub struct AppState {
    /// State shared by all groups of the node.
    pub shared: Arc<NodeState>,
    /// The local replica of the group that serves the requests.
    pub replica: Replica,
    /// Runs the side effects of committed ledger commands, such as charges and refunds.
    pub outbox: Outbox,
    /// The service for holds, orders and tickets.
    pub selling: SalesService,
    /// Cache of encoded seat maps.
    pub seat_maps: SeatMapCache,
    /// Seat map page views not yet recorded in the ledger.
    pub views: Arc<ViewCounter>,
    /// Status of the tills' printers, drawers and signing devices.
    pub devices: Arc<devices::DeviceMonitor>,
}

/// State shared by all groups of a node.
pub struct NodeState {
    /// The node's configuration at start-up. Read `[cluster.*]` from [`AppState::settings`] instead.
    pub settings: Settings,
    /// Issues and verifies access tokens.
    pub tokens: AccessTokens,
    /// Cache of the access tokens that replace API keys.
    pub api_key_tokens: api_keys::ApiKeyTokenCache,
    /// Hashes and verifies passwords.
    pub passwords: PasswordHasher,
    /// The cluster secret that keys request hashes, CSRF tokens and refresh token rotation.
    pub request_secret: SecretKey,
    /// The cluster-wide key for CSRF tokens. Confined box offices (venue nodes without the cluster's secrets)
    /// need it because each has a different `request_secret`.
    pub form_secret: SecretKey,
    /// Password of the e-mail bounce webhook at start-up. [`Outbox::providers`] has the current one.
    pub mail_secret: Option<Secret>,
    /// The wallet providers at start-up. [`Outbox::providers`] has the current ones.
    pub wallets: Arc<marquee_wallets::Providers>,
    /// Creates the builder of wallet passes, whose wording belongs to a crate above this one.
    pub new_pass_composer: fn(App) -> Arc<dyn PassComposer>,
    /// Cancelled on shutdown, which ends open-ended streams.
    pub stopping: CancellationToken,
    /// The certificate that the HTTPS listener serves.
    pub public_certificate: Arc<tls::PublicCertificate>,
    /// Rate and concurrency limits.
    pub limits: RateLimiter,
    /// Ranks nodes by distance from a customer.
    pub geo: Arc<GeoRouter>,
    /// Origins of the other nodes, whose pages may send requests to this one.
    pub siblings: PeerOrigins,
    /// The node's cluster networking; `None` on a standalone node.
    pub net: Option<Arc<ClusterNetwork>>,
    /// Response and error counters for the metrics.
    pub answered: ResponseCounters,
    /// Latency histograms, and the metrics of the payment gateway and the SMTP servers.
    pub metrics: monitor::MetricsRecorder,
    /// The audit log entries that are waiting or were dropped.
    pub audit: audit::AuditQueue,
    /// The progress of continuous backup.
    pub archive: monitor::ArchiveStatus,
    /// The problems that this node has observed, for the cluster status.
    pub health: conditions::HealthBoard,
    /// The forecast or counted visitors of each group, which determine the nodes wanted.
    pub demand: DemandPeaks,
    /// Tracks whether the system clock is trusted.
    pub keeper: Arc<Timekeeper>,
    /// Number of ledger inconsistencies found by the background consistency check.
    pub violations: Arc<AtomicU64>,
    /// Tracks how far this node's copy of the catalog may be behind.
    pub staleness: StalenessTracker,
    /// Live seat status for venues of which this node has no replica.
    pub mirror: Arc<SeatMirror>,
    /// The budget of writes to seat map streams.
    pub stream_pacer: Arc<StreamPacer>,
    /// Cache of seat maps fetched from remote leaders.
    pub distant_maps: RemoteSeatMapCache,
    /// Cache of serialized hall layouts.
    pub drawn_halls: HallLayoutCache,
    /// Cache of the public pages that guests see.
    pub pages: PageCache,
    /// Images of events and venues.
    pub images: ImageService,
    /// Search and recommendations.
    pub finder: Arc<SearchService>,
    /// The node's public base URL, without a trailing slash.
    pub public_url: String,
}

impl AppState {
    /// Returns the settings in effect.
    #[must_use]
    pub fn settings(&self) -> Arc<Settings> {
        self.replica.context().settings()
    }

    /// Returns whether pages, tickets and e-mails say that every sale is a test.
    ///
    /// A node of a live cluster has the default sandbox if its own file names no gateway, as on a box office that takes
    /// only cash. Its sales are real.
    #[must_use]
    pub fn is_test_mode(&self) -> bool {
        let context = self.replica.context();
        let lacks_cluster_gateway = || {
            let settings = self.settings();
            settings.cluster.payments.gateway == GatewayKind::Sandbox
                && settings.cluster.payments.url.is_none()
                && context.settings_store().is_none_or(|store| store.version() == 0)
                && self.net.as_ref().is_some_and(|net| !net.belonging.peers().is_empty())
        };
        context.has_test_payments() && !lacks_cluster_gateway()
    }
}

impl Deref for AppState {
    type Target = NodeState;

    fn deref(&self) -> &NodeState {
        &self.shared
    }
}

impl App {
    /// Creates the handler state from its parts.
    #[must_use]
    pub fn new(parts: AppState) -> Self {
        Self(OpaqueArc::new(parts))
    }

    /// Returns the service for accounts and sessions.
    #[must_use]
    pub fn accounts(&self) -> AccountService<'_> {
        let settings = &self.settings().cluster.accounts;
        AccountService::new(&self.replica, &self.tokens, &self.passwords, &self.request_secret, settings)
    }

    /// Returns the service for organizations.
    #[must_use]
    pub fn organizations(&self) -> OrganizationService<'_> {
        OrganizationService::for_node(&self.replica, &self.request_secret)
    }

    /// Returns the current Unix time in milliseconds, from the same clock that timestamps this node's
    /// commands.
    #[must_use]
    pub fn now_ms(&self) -> u64 {
        self.replica.clock_ms()
    }

    /// Returns whether this node is a confined box office, which lacks the cluster's secrets.
    #[must_use]
    pub fn is_confined_box_office(&self) -> bool {
        self.net.as_ref().is_some_and(|net| net.belonging.is_confined())
    }

    /// Returns whether `group` belongs to another node that is a confined box office, meaning a venue's node
    /// that is not trusted with the cluster's secrets.
    #[must_use]
    pub fn is_remote_box_office(&self, group: GroupId) -> bool {
        let view = self.replica.context().views.current();
        let membership = self.net.as_ref().map(|net| &*net.belonging);
        is_remote_box_office(&view, membership, self.geo.local_node_id(), group)
    }

    /// Returns whether `node` is a live peer. A peer that is only suspected of having failed counts as live.
    /// Returns false for this node's own id.
    pub fn is_peer_alive(&self, node: NodeId) -> bool {
        node != self.geo.local_node_id()
            && self.net.as_ref().is_some_and(|net| net.liveness(node).is_some_and(Liveness::is_active))
    }

    /// Returns whether a venue is owned by an unreachable box office node, so that its seats are sold only at
    /// the counter.
    #[must_use]
    pub fn is_box_office_only(&self, venue: u32) -> bool {
        let view = self.replica.context().views.current();
        let group = view.group_of_venue(venue);
        let node = NodeId(group.0);
        view.is_box_office(node)
            && !view.is_adopted(group)
            && node != self.geo.local_node_id()
            && !self.is_peer_alive(node)
    }

    /// Returns whether a majority of the group's voters appear live. A partitioned leader does not step down,
    /// so having a leader does not prove that there is a quorum.
    pub(crate) fn has_live_quorum(&self, replica: &Replica) -> bool {
        let voters = replica.group().members().voters;
        2 * self.count_live_voters(&voters) > voters.len()
    }

    /// Returns how many of `voters` are this node or a live peer.
    pub(crate) fn count_live_voters(&self, voters: &BTreeSet<NodeId>) -> usize {
        voters
            .iter()
            .filter(|voter| **voter == self.geo.local_node_id() || self.is_peer_alive(**voter))
            .count()
    }

    /// Returns 128 random bits, suitable for secrets.
    #[must_use]
    pub fn random(&self) -> u128 {
        u128::from_be_bytes(marquee_state::keys::random_bytes())
    }
}

impl Deref for App {
    type Target = AppState;

    fn deref(&self) -> &AppState {
        &self.0
    }
}
