//! Queries a node that holds the synthetic catalog over HTTP at a fixed rate.
//!
//! The catalog is injected directly into the node's catalog copy, where a cluster's feed would put it. The
//! ledger is bypassed because nothing is sold. Indexing and HTTP handling use the production code. Client and
//! node share the machine. Latency is measured from each request's scheduled time, including any wait for a
//! free connection.

use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use anyhow::Context as _;
use hdrhistogram::Histogram;
use jiff::Timestamp;
use marquee_config::Settings;
use marquee_ledger::catalog::terms::{PerformanceStatus, Price, RefundPolicy};
use marquee_ledger::{AccountId, EventId, HallId, PerformanceId, VenueId};
use marquee_replication::GroupId;
use marquee_server::node::Node;
use marquee_state::catalog::Change;
use marquee_state::catalog::entity::{
    EntityMetadata, Event, EventDetails, EventKind, HoldTimeouts, Performance, Point, Schedule, TermsOfSale,
    Venue, VenueDetails, VenueKind,
};
use marquee_state::machine::{ChangePublisher as _, PublicChange, PublicSupplements};
use tokio::net::TcpListener;
use tokio::task::JoinSet;
use tokio::time::Instant;

use super::catalog::{self, Catalog};
use super::queries::{RADIUS_KM, SearchQuery};
use crate::load::connection::Connection;
use crate::load::request::Request;

/// The group that nominally owns the catalog. The node has no replica of it.
const REMOTE_GROUP: GroupId = GroupId(1_000);
/// Number of client connections.
const CONNECTIONS: usize = 64;
/// Number of changes injected per batch.
const CHANGES_PER_BATCH: usize = 4_096;
/// How often to check whether the catalog is indexed.
const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// A kind of request.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RequestKind {
    /// A search by text, location and dates.
    Search,
    /// Suggestions for a name prefix.
    Suggest,
    /// The feed for a location.
    Feed,
}

impl RequestKind {
    /// All kinds of request.
    pub const ALL: [Self; 3] = [Self::Search, Self::Suggest, Self::Feed];

    /// Returns the label used in the results table.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Search => "text + location + date, over HTTP",
            Self::Suggest => "suggest, over HTTP",
            Self::Feed => "feed, over HTTP",
        }
    }

    fn path(self, question: &SearchQuery) -> String {
        let mut query = form_urlencoded::Serializer::new(String::new());
        let near = format!("{:.4},{:.4}", question.point.lat_deg(), question.point.lon_deg());
        match self {
            Self::Search => {
                query.append_pair("q", &question.words).append_pair("near", &near);
                query.append_pair("radius_km", &RADIUS_KM.to_string());
                query
                    .append_pair("from", &question.from.to_string())
                    .append_pair("to", &question.to.to_string());
                format!("/v1/search?{}", query.finish())
            }
            Self::Suggest => {
                query.append_pair("q", &question.beginning);
                format!("/v1/suggest?{}", query.finish())
            }
            Self::Feed => {
                query.append_pair("near", &near);
                format!("/v1/feed?{}", query.finish())
            }
        }
    }
}

/// Request latencies, measured from each request's scheduled time.
#[derive(Debug)]
pub struct RequestStats {
    /// Latencies in microseconds.
    pub took_us: Histogram<u64>,
    /// Number of responses with a status other than 200.
    pub wrong: usize,
}

/// A node loaded with the catalog.
pub struct SearchNode {
    node: Arc<Node>,
    address: SocketAddr,
    serving: tokio::task::JoinHandle<()>,
    /// Time until the catalog was indexed.
    pub filled_in: Duration,
}

impl SearchNode {
    /// Opens a node in `folder` and waits until it has indexed the catalog.
    ///
    /// # Errors
    /// Fails if the node cannot be opened.
    pub async fn open(folder: &Path, catalog: &Catalog) -> anyhow::Result<Self> {
        let mut settings = Settings::default();
        settings.storage.data_dir = folder.to_owned();
        settings.limits.loopback_exempt = true;
        let listener = TcpListener::bind("127.0.0.1:0").await.context("cannot listen")?;
        let address = listener.local_addr()?;
        let node = Arc::new(Node::open(settings, address).await.context("failed to open the node")?);
        let serving = {
            let node = Arc::clone(&node);
            tokio::spawn(async move { _ = node.serve(listener).await })
        };
        let begun = Instant::now();
        inject_catalog(&node, catalog)?;
        let changes = *node.app().replica.context().spread.changes().borrow();
        while !node.app().finder.has_indexed(changes) {
            tokio::time::sleep(POLL_INTERVAL).await;
        }
        Ok(Self { node, address, serving, filled_in: begun.elapsed() })
    }

    /// Sends `count` requests at `rate` per second.
    ///
    /// # Errors
    /// Fails if the node is unreachable.
    pub async fn send_requests(
        &self,
        way: RequestKind,
        questions: &[SearchQuery],
        rate: u32,
        count: usize,
    ) -> anyhow::Result<RequestStats> {
        let paths: Arc<Vec<String>> = Arc::new(questions.iter().map(|question| way.path(question)).collect());
        let next = Arc::new(AtomicUsize::new(0));
        let begun = Instant::now() + Duration::from_millis(100);
        let mut callers = JoinSet::new();
        for _caller in 0..CONNECTIONS {
            let mut connection = Connection::open(self.address).await?;
            let paths = Arc::clone(&paths);
            let next = Arc::clone(&next);
            callers.spawn(async move {
                let mut took_us = Histogram::<u64>::new(3)?;
                let mut wrong = 0;
                loop {
                    let nth = next.fetch_add(1, Ordering::Relaxed);
                    if nth >= count {
                        return anyhow::Ok(RequestStats { took_us, wrong });
                    }
                    let due = begun + Duration::from_secs(1) * u32::try_from(nth)? / rate;
                    tokio::time::sleep_until(due).await;
                    let path = &paths[nth % paths.len()];
                    let request =
                        Request { method: "GET", path, bearer: None, key: None, header: None, body: &[] };
                    let status = connection.exchange(&request).await?.status;
                    wrong += usize::from(status != 200);
                    took_us.record(u64::try_from(due.elapsed().as_micros())?)?;
                }
            });
        }
        let mut all = RequestStats { took_us: Histogram::new(3)?, wrong: 0 };
        while let Some(caller) = callers.join_next().await {
            let RequestStats { took_us, wrong } = caller??;
            all.took_us.add(took_us)?;
            all.wrong += wrong;
        }
        Ok(all)
    }

    /// Stops the node.
    ///
    /// # Errors
    /// Fails if its storage reports an error.
    pub async fn close(self) -> anyhow::Result<()> {
        self.node.app().stopping.cancel();
        self.serving.await?;
        if let Ok(node) = Arc::try_unwrap(self.node).map_err(|_shared| ()) {
            node.close().await?;
        }
        Ok(())
    }
}

/// Injects the whole catalog into the node.
fn inject_catalog(node: &Node, catalog: &Catalog) -> anyhow::Result<()> {
    let spread = Arc::clone(&node.app().replica.context().spread);
    let mut stamp = 0;
    let mut changes = Vec::new();
    let mut say = |change: Change, is_last: bool| {
        stamp += 1;
        changes.push((stamp, PublicChange::Catalog(change)));
        if changes.len() == CHANGES_PER_BATCH || is_last {
            spread.committed(REMOTE_GROUP, std::mem::take(&mut changes), &PublicSupplements::default());
        }
    };
    for shown in catalog.venues() {
        say(Change::Venue(Arc::new(to_catalog_venue(shown))), false);
    }
    let mut number = 0;
    for shown in catalog.events() {
        let sale = Arc::new(sale_terms(&shown)?);
        for performance in &shown.performances {
            let Some(at) = catalog.venues().get(performance.venue as usize) else { continue };
            number += 1;
            let performance = Performance {
                id: PerformanceId(5 << 96 | number),
                stamp: initial_stamp(),
                event: EventId(shown.id),
                venue: VenueId(at.id),
                hall: HallId(at.id),
                seat_map_version: 1,
                schedule: schedule_at(performance.starts)?,
                sale: Arc::clone(&sale),
                status: PerformanceStatus::Scheduled,
                cancelled_because: String::new(),
                moved_from_ms: None,
                earlier_starts_ms: Vec::new(),
                accessibility: BTreeSet::new(),
                formats: BTreeSet::new(),
            };
            say(Change::Performance(Arc::new(performance)), false);
        }
        say(Change::Event(Arc::new(to_catalog_event(shown))), false);
    }
    // Flush the last batch by resending an existing venue.
    if let Some(first) = catalog.venues().first() {
        say(Change::Venue(Arc::new(to_catalog_venue(first))), true);
    }
    Ok(())
}

const fn initial_stamp() -> EntityMetadata {
    EntityMetadata { version: 1, created_ms: 0, updated_ms: 0, owner: AccountId(1), key: None }
}

fn to_catalog_venue(venue: &catalog::Venue) -> Venue {
    let place = venue.document_place();
    let facts = VenueDetails {
        name: place.venue,
        kind: if venue.is_cinema { VenueKind::Cinema } else { VenueKind::ConcertHall },
        address: "1 Main Street".to_owned(),
        city: place.city,
        region: place.region,
        country: place.country,
        zip: place.zip,
        point: place.point.and_then(|point| Point::from_degrees(point.lat_deg(), point.lon_deg())),
        time_zone: "America/Chicago".to_owned(),
        tax: None,
    };
    Venue { id: VenueId(venue.id), stamp: initial_stamp(), facts, images: Vec::new(), relocated_ms: None }
}

fn to_catalog_event(event: catalog::Event) -> Event {
    let facts = EventDetails {
        kind: event.kind.word().parse().unwrap_or(EventKind::Other),
        title: event.title,
        description: event.description,
        performers: event.people,
        genres: event.genres.iter().map(|genre| (*genre).to_owned()).collect(),
        language: event.language.to_owned(),
        duration_min: Some(120),
        ..EventDetails::default()
    };
    Event { id: EventId(event.id), stamp: initial_stamp(), facts, showcase: Default::default() }
}

fn sale_terms(event: &catalog::Event) -> anyhow::Result<TermsOfSale> {
    let price = |category: u8, amount: u64| {
        anyhow::Ok(Price { category, concession: 0, amount: i64::try_from(amount)? })
    };
    Ok(TermsOfSale {
        currency: "USD".parse().map_err(|_never| anyhow::anyhow!("failed to parse the currency USD"))?,
        concessions: vec!["adult".to_owned()],
        prices: vec![price(0, event.price_min)?, price(1, event.price_max)?],
        refund: RefundPolicy { until_ms_before: 0, share_basis_points: 10_000, halves_up: false },
        ticket_limit: 0,
        pace: HoldTimeouts { hold_ms: 600_000, extension_ms: 0, payment_ms: 600_000 },
        rules: None,
        has_own_tax: false,
    })
}

fn schedule_at(starts: Timestamp) -> anyhow::Result<Schedule> {
    let starts_at_ms = u64::try_from(starts.as_millisecond())?;
    Ok(Schedule { starts_at_ms, on_sale_until_ms: starts_at_ms, ..Schedule::PLACEHOLDER })
}
