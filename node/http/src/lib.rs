//! The rim: HTTP, JSON, paths and status codes. Nothing below knows of them.
//!
//! A connection is accepted by the [`server`], which speaks HTTP/1.1 and HTTP/2, with TLS if it has a certificate. Each
//! request passes the `front` once: it gets an id, is counted against its address's [`limits`], has a deadline, and
//! a panic in its handler becomes an answer. [`routing`] finds its route among the [`routes`], and `dispatch` brings it to
//! the home that decides, on this node or another, where its handler waits behind what the route says. A handler *extracts* what it needs
//! (`extract`), asks one service, and converts the answer; whatever goes wrong is a [`Problem`] of one of the
//! [`kinds`], and says what to do.
//!
//! The router is built from one `router()` per resource, made of handlers with their documentation; `openapi` is
//! therefore exactly what is served, and `docs` is that document for people.
//!
//! **Architecture invariant**: nothing here decides anything about seats, money or rights on data; it asks.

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

/// What every handler can reach: what the node has, and one of its groups. Cheap to clone.
#[derive(Clone)]
pub struct App(Arc<Parts>);

/// What an [`App`] is made of.
pub struct Parts {
    /// What all groups of the node share.
    pub shared: Arc<Shared>,
    /// The group that requests are answered from.
    pub replica: Replica,
    /// Carries out what the ledger decided.
    pub outbox: Outbox,
    /// Sells.
    pub selling: Selling,
    /// Seat maps as they are served.
    pub seat_maps: SeatMaps,
    /// Views of seat maps that the ledger has not counted yet.
    pub views: Arc<Views>,
    /// How the devices of tills do.
    pub devices: Arc<office::devices::Devices>,
}

/// What all groups of a node share.
pub struct Shared {
    /// What the node was told.
    pub settings: Settings,
    /// Issues and checks access tokens.
    pub tokens: Tokens,
    /// Hashes and checks passwords.
    pub passwords: Passwords,
    /// The cluster's secret of hashes of requests, of form tokens and of the exchange of refresh tokens.
    pub request_secret: SecretKey,
    /// The secret of form tokens that confined box offices have too, whose `request_secret` is their own.
    pub form_secret: SecretKey,
    /// The password of who tells which letters came back; without one, nobody does.
    pub mail_secret: Option<Secret>,
    /// The wallets that tickets are offered for.
    pub wallets: Arc<marquee_wallets::Providers>,
    /// Cancelled when the node stops: streams that have no end of their own end then.
    pub stopping: CancellationToken,
    /// Who asks too much.
    pub limits: Limits,
    /// Which nodes are nearest to a customer.
    pub geo: Arc<Geo>,
    /// The other nodes' pages, which may ask this one.
    pub siblings: Siblings,
    /// The node's connection to its cluster; none if it is alone.
    pub net: Option<Arc<Net>>,
    /// What was answered, and refused.
    pub answered: Answered,
    /// Whether the clock is believed.
    pub keeper: Arc<Timekeeper>,
    /// How often the patrol found records that contradict each other.
    pub violations: Arc<AtomicU64>,
    /// How old this node's news are.
    pub staleness: Staleness,
    /// Seats that are sold where this node has no replica.
    pub mirror: Arc<Mirror>,
    /// Seat maps of homes elsewhere.
    pub distant_maps: DistantMaps,
    /// Halls as they are written down.
    pub drawn_halls: DrawnHalls,
    /// Pictures of events and venues.
    pub pictures: Pictures,
    /// Search, and the feed.
    pub finder: Arc<Finder>,
    /// The address that customers know this node by, without a slash at its end.
    pub public_url: String,
}

impl Deref for Parts {
    type Target = Shared;

    fn deref(&self) -> &Shared {
        &self.shared
    }
}

impl App {
    /// Puts an app together.
    #[must_use]
    pub fn new(parts: Parts) -> Self {
        Self(Arc::new(parts))
    }

    /// Accounts and sessions.
    #[must_use]
    pub fn accounts(&self) -> Service<'_> {
        let settings = &self.settings.cluster.accounts;
        Service::new(&self.replica, &self.tokens, &self.passwords, &self.request_secret, settings)
    }

    /// Milliseconds since 1970, by the clock that the node's homes go by.
    #[must_use]
    pub fn now_ms(&self) -> u64 {
        self.replica.clock_ms()
    }

    /// Whether this node is a box office without the cluster's secrets.
    pub(crate) fn is_confined(&self) -> bool {
        self.net.as_ref().is_some_and(|net| net.belonging.is_confined())
    }

    /// Whether a group is that of a confined box office on another node.
    #[must_use]
    pub fn is_office_elsewhere(&self, group: GroupId) -> bool {
        let founder = NodeId(group.0);
        founder != self.geo.own()
            && (self.replica.context().views.now().office_of(group).is_some()
                || self.net.as_ref().is_some_and(|net| net.belonging.knows_office(founder)))
    }

    /// Whether a node is another one, and alive as far as this one knows: a suspicion passes.
    pub(crate) fn hears(&self, node: NodeId) -> bool {
        node != self.geo.own()
            && self.net.as_ref().is_some_and(|net| net.liveness(node).is_some_and(Liveness::is_active))
    }

    /// Whether a venue is sold by a box office's node that this one does not hear: its seats can be had at the counter only.
    #[must_use]
    pub fn is_box_office_only(&self, venue: u32) -> bool {
        let view = self.replica.context().views.now();
        let node = NodeId(view.group_of_venue(venue).0);
        view.is_box_office(node) && node != self.geo.own() && !self.hears(node)
    }

    /// Whether more than half of a group's voters are alive as far as this node knows. A home that is cut off stays home, so that
    /// having one does not tell.
    pub(crate) fn hears_quorum(&self, replica: &Replica) -> bool {
        let voters = replica.group().members().voters;
        2 * voters.iter().filter(|voter| **voter == self.geo.own() || self.hears(**voter)).count()
            > voters.len()
    }

    /// 128 random bits, for secrets.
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
