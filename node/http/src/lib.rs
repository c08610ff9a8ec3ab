//! The HTTP layer: listener, routing, JSON API and status codes. The services that it calls know nothing
//! about HTTP.
//!
//! The [`server`] accepts connections and speaks HTTP/1.1 and HTTP/2, with TLS if a certificate is
//! configured. Every request first passes `front`, which assigns a request id, applies the rate [`limits`] of
//! the client's IP address, sets a deadline, and turns a handler panic into an error response. [`routing`]
//! looks the request up in the [`routes`] table, and `dispatch` forwards it to the leader of the responsible
//! group, on this node or another. There the route's role check runs before the handler. A handler parses the
//! request with extractors (`extract`), calls a service or submits a command, and converts the result. Every
//! failure is a [`Problem`] of one of the [`kinds`], with advice for the client.
//!
//! Each resource has a `router()` that registers its handlers together with their documentation. The OpenAPI
//! document (`openapi`) is generated from the same handlers, and `docs` renders it as HTML.
//!
//! **Architecture invariant**: decisions about seats and money belong to the ledger, never to this crate.
//! Authorization is split: the route table checks roles, and the services and the state machine check most
//! ownership. Some modules here also check ownership or permissions themselves, among them `analytics`,
//! `announcements`, `bookings`, `kills`, `programme`, `support`, `timed_messages` and `office::staff`.

pub mod account_letters;
pub mod accounts;
pub mod analytics;
pub mod announcements;
pub mod bookings;
mod bounds;
pub mod cluster;
pub mod codings;
pub mod cookies;
pub mod csrf;
mod dispatch;
pub mod distant_maps;
mod docs;
pub mod drawn_halls;
mod events;
pub mod export;
pub mod extract;
pub mod follows;
mod front;
pub mod group_servers;
mod halls;
pub mod hashed_text;
mod holds;
pub mod instant;
mod kills;
pub mod kinds;
pub mod limits;
pub mod lists;
pub mod long;
pub mod monitor;
mod nearest;
pub mod notifications;
pub mod office;
mod openapi;
pub mod organizing;
pub mod page_session;
pub mod payments;
mod performances;
mod pictures;
pub mod places;
mod plans;
pub mod preferences;
pub mod printing;
pub mod problem;
pub mod programme;
mod references;
mod refusals;
pub mod returns;
pub mod reviews;
pub mod router;
pub mod routes;
pub mod routing;
pub mod search;
pub mod seats;
mod selection;
pub mod server;
pub mod sessions;
mod shared_cache;
mod shares;
pub mod siblings;
pub mod staleness;
pub mod support;
pub mod tickets;
pub mod timed_messages;
pub mod tls;
pub mod tokens;
pub mod told;
mod venues;
pub mod wallets;
pub mod webhook_endpoints;
mod webhooks;
pub mod wording;
mod written;

use std::ops::Deref;
use std::sync::Arc;
use std::sync::atomic::AtomicU64;

use distant_maps::DistantMaps;
use drawn_halls::DrawnHalls;
use limits::Limits;
use marquee_cluster::geo::Geo;
use marquee_cluster::net::Net;
use marquee_cluster::replica::Replica;
use marquee_cluster::timekeeper::Timekeeper;
use marquee_config::{Secret, Settings};
use marquee_replication::membership::Liveness;
use marquee_replication::{GroupId, NodeId};
use marquee_services::accounts::Service;
use marquee_services::finding::Finder;
use marquee_services::outbox::Outbox;
use marquee_services::pictures::Pictures;
use marquee_services::selling::Selling;
use marquee_services::selling::mirror::Mirror;
use marquee_services::viewing::Views;
use marquee_state::accounts::{Passwords, Tokens};
use marquee_state::keys::SecretKey;
use monitor::Answered;
pub use problem::Problem;
use seats::SeatMaps;
use siblings::Siblings;
use staleness::Staleness;
use tokio_util::sync::CancellationToken;

/// State available to every handler: the node-wide state, plus the replica and services of one Raft group.
/// Cheap to clone.
#[derive(Clone)]
pub struct App(Arc<Parts>);

/// The contents of an [`App`].
pub struct Parts {
    /// State shared by all groups of the node.
    pub shared: Arc<Shared>,
    /// The local replica of the group that serves the requests.
    pub replica: Replica,
    /// Runs the side effects of committed ledger commands, such as charges and refunds.
    pub outbox: Outbox,
    /// The service for holds, orders and tickets.
    pub selling: Selling,
    /// Cache of encoded seat maps.
    pub seat_maps: SeatMaps,
    /// Seat map page views not yet recorded in the ledger.
    pub views: Arc<Views>,
    /// Status of the tills' printers, drawers and signing devices.
    pub devices: Arc<office::devices::Devices>,
}

/// State shared by all groups of a node.
pub struct Shared {
    /// The node's configuration.
    pub settings: Settings,
    /// Issues and verifies access tokens.
    pub tokens: Tokens,
    /// Hashes and verifies passwords.
    pub passwords: Passwords,
    /// The cluster secret that keys request hashes, CSRF tokens and refresh token rotation.
    pub request_secret: SecretKey,
    /// The cluster-wide key for CSRF tokens. Confined box offices (venue nodes without the cluster's secrets)
    /// need it because each has a different `request_secret`.
    pub form_secret: SecretKey,
    /// Password of the e-mail bounce webhook; `None` disables the webhook.
    pub mail_secret: Option<Secret>,
    /// The configured wallet providers (Apple Wallet, Google Wallet).
    pub wallets: Arc<marquee_wallets::Providers>,
    /// Cancelled on shutdown, which ends open-ended streams.
    pub stopping: CancellationToken,
    /// Rate and concurrency limits.
    pub limits: Limits,
    /// Ranks nodes by distance from a customer.
    pub geo: Arc<Geo>,
    /// Origins of the other nodes, whose pages may send requests to this one.
    pub siblings: Siblings,
    /// The node's cluster networking; `None` on a standalone node.
    pub net: Option<Arc<Net>>,
    /// Response and error counters for the metrics.
    pub answered: Answered,
    /// Tracks whether the system clock is trusted.
    pub keeper: Arc<Timekeeper>,
    /// Number of ledger inconsistencies found by the background consistency check.
    pub violations: Arc<AtomicU64>,
    /// Tracks how far this node's copy of the catalog may be behind.
    pub staleness: Staleness,
    /// Live seat status for venues of which this node has no replica.
    pub mirror: Arc<Mirror>,
    /// Cache of seat maps fetched from remote leaders.
    pub distant_maps: DistantMaps,
    /// Cache of serialized hall layouts.
    pub drawn_halls: DrawnHalls,
    /// Images of events and venues.
    pub pictures: Pictures,
    /// Search and recommendations.
    pub finder: Arc<Finder>,
    /// The node's public base URL, without a trailing slash.
    pub public_url: String,
}

impl Deref for Parts {
    type Target = Shared;

    fn deref(&self) -> &Shared {
        &self.shared
    }
}

impl App {
    /// Creates the handler state from its parts.
    #[must_use]
    pub fn new(parts: Parts) -> Self {
        Self(Arc::new(parts))
    }

    /// Returns the service for accounts and sessions.
    #[must_use]
    pub fn accounts(&self) -> Service<'_> {
        let settings = &self.settings.cluster.accounts;
        Service::new(&self.replica, &self.tokens, &self.passwords, &self.request_secret, settings)
    }

    /// Returns the current Unix time in milliseconds, from the same clock that timestamps this node's
    /// commands.
    #[must_use]
    pub fn now_ms(&self) -> u64 {
        self.replica.clock_ms()
    }

    /// Returns whether this node is a confined box office, which lacks the cluster's secrets.
    pub(crate) fn is_confined(&self) -> bool {
        self.net.as_ref().is_some_and(|net| net.belonging.is_confined())
    }

    /// Returns whether `group` belongs to another node that is a confined box office, meaning a venue's node
    /// that is not trusted with the cluster's secrets.
    #[must_use]
    pub fn is_office_elsewhere(&self, group: GroupId) -> bool {
        let founder = NodeId(group.0);
        founder != self.geo.own()
            && (self.replica.context().views.now().office_of(group).is_some()
                || self.net.as_ref().is_some_and(|net| net.belonging.knows_office(founder)))
    }

    /// Returns whether `node` is a live peer. A peer that is only suspected of having failed counts as live.
    /// Returns false for this node's own id.
    pub(crate) fn hears(&self, node: NodeId) -> bool {
        node != self.geo.own()
            && self.net.as_ref().is_some_and(|net| net.liveness(node).is_some_and(Liveness::is_active))
    }

    /// Returns whether a venue is owned by an unreachable box office node, so that its seats are sold only at
    /// the counter.
    #[must_use]
    pub fn is_box_office_only(&self, venue: u32) -> bool {
        let view = self.replica.context().views.now();
        let node = NodeId(view.group_of_venue(venue).0);
        view.is_box_office(node) && node != self.geo.own() && !self.hears(node)
    }

    /// Returns whether a majority of the group's voters appear live. A partitioned leader does not step down,
    /// so having a leader does not prove that there is a quorum.
    pub(crate) fn hears_quorum(&self, replica: &Replica) -> bool {
        let voters = replica.group().members().voters;
        2 * voters.iter().filter(|voter| **voter == self.geo.own() || self.hears(**voter)).count()
            > voters.len()
    }

    /// Returns 128 random bits, suitable for secrets.
    #[must_use]
    pub fn random(&self) -> u128 {
        u128::from_be_bytes(marquee_state::keys::random())
    }
}

impl Deref for App {
    type Target = Parts;

    fn deref(&self) -> &Parts {
        &self.0
    }
}
