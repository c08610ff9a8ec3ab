//! Reports how stale this node's data is when it cannot reach other groups' leaders.
//!
//! Catalog reads are served from the local copy, which the change feed normally keeps current. If a leader's
//! feed has been silent for too long, responses are marked: API clients get `Age` (RFC 9111) and `Warning`
//! headers, and pages show a banner. A read that is served from a replica because no leader is reachable is
//! marked in the same way.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::OnceLock;
use std::time::Duration;

use axum::extract::{Request, State};
use axum::http::{HeaderValue, Method, header};
use axum::middleware::Next;
use axum::response::Response;
use marquee_state::catalog::cache::CatalogIndex;
use marquee_state::directory::{DIRECTORY_GROUP, GroupKind};
use parking_lot::Mutex;
use tokio::time::Instant;

use crate::App;
use crate::pipeline::dispatch;
use crate::routing::{self, RoutingRule};

/// Data up to this age counts as current.
const FRESH_AGE_MAX: Duration = Duration::from_secs(5);
/// Minimum age reported for a read that fell back to a replica: the time that it waited for a leader.
const STALE_READ_AGE_MIN: Duration = Duration::from_secs(2);
/// How long a computed age is cached.
const AGE_CACHE_TTL: Duration = Duration::from_secs(1);
/// How long a starting node waits for the leaders' catalog changes. A group that is down must not keep it unready.
const CATCH_UP_TIMEOUT: Duration = Duration::from_secs(10);
/// How long a starting node waits for its search index. It can sell tickets without one.
const INDEXING_TIMEOUT: Duration = Duration::from_secs(60);
/// The uptime after which a node assumes that the feed has delivered the events of its venues.
const NEW_NODE_AGE_MAX: Duration = Duration::from_secs(300);
/// How long a new node waits for the events of a venue.
const EVENT_TIMEOUT: Duration = Duration::from_secs(3);

/// Caches the longest time since any group's change feed last reached this node.
pub struct StalenessTracker {
    since: Instant,
    seen: Mutex<Option<(Instant, Duration)>>,
    /// The catalog's change counter when it was first found to be current after the start.
    caught_up_at: OnceLock<u64>,
    /// When [`await_events`] stops waiting, by venue. Requests share it, because each may be canceled and resent.
    event_deadlines: Mutex<BTreeMap<u32, Instant>>,
}

impl Default for StalenessTracker {
    fn default() -> Self {
        Self {
            since: Instant::now(),
            seen: Mutex::new(None),
            caught_up_at: OnceLock::new(),
            event_deadlines: Mutex::default(),
        }
    }
}

impl StalenessTracker {
    /// Returns the node's uptime.
    #[must_use]
    pub fn uptime(&self) -> Duration {
        self.since.elapsed()
    }

    fn cached_age(&self, look: impl FnOnce() -> Duration) -> Duration {
        // Do not hold the lock during `look`. It reads the catalog, and a catalog reader may be calling this
        // function.
        let seen = *self.seen.lock();
        match seen {
            Some((at, age)) if at.elapsed() < AGE_CACHE_TTL => age,
            Some(_) | None => {
                let age = look();
                *self.seen.lock() = Some((Instant::now(), age));
                age
            }
        }
    }
}

/// Returns the age of this node's data, or `None` if it is current.
pub fn stale_data_age(app: &App) -> Option<Duration> {
    let oldest = app.staleness.cached_age(|| oldest_feed_age(app));
    if dispatch::is_stale() {
        return Some(oldest.max(STALE_READ_AGE_MIN));
    }
    (oldest > FRESH_AGE_MAX).then_some(oldest)
}

/// Returns whether the directory's change feed has reached this node lately.
pub(crate) fn is_directory_current(app: &App) -> bool {
    let feed = app.replica.context().spread.feed();
    feed.and_then(|feed| feed.staleness(DIRECTORY_GROUP)).is_some_and(|age| age <= FRESH_AGE_MAX)
}

/// Returns why a node that has just started may still return 404 or incomplete search results, if it may. Once this
/// has returned `None`, it always does.
pub(crate) fn warm_up_reason(app: &App) -> Option<&'static str> {
    let uptime = app.staleness.uptime();
    let caught_up_at = &app.staleness.caught_up_at;
    if caught_up_at.get().is_none() && uptime < CATCH_UP_TIMEOUT && !has_caught_up_since_start(app) {
        return Some("the node has just started and is fetching catalog changes");
    }
    let changes = app.replica.context().spread.changes();
    let caught_up_at = *caught_up_at.get_or_init(|| *changes.borrow());
    (uptime < INDEXING_TIMEOUT && !app.finder.has_indexed(caught_up_at))
        .then_some("the node has just started and is updating its search index")
}

/// Waits briefly for the events of a venue's performances. They belong to other groups, so a new node can own the venue
/// before the feed has delivered them. Each venue waits once, because an event may be lost for good.
pub(crate) async fn await_events(app: &App, venue: u32) {
    let tracker = &app.staleness;
    let context = app.replica.context();
    let is_over = || tracker.event_deadlines.lock().get(&venue).is_some_and(|end| *end <= Instant::now());
    if venue == 0 || tracker.uptime() > NEW_NODE_AGE_MAX || is_over() {
        return;
    }
    let id = context.copy.read().venue_by_number(venue).map(|known| known.id);
    let Some(id) = id else { return };
    let has_events = |catalog: &CatalogIndex| {
        catalog.performance_ids_at(id).all(|(event, performance)| {
            catalog.event(event).is_some() || catalog.performance(performance).is_none()
        })
    };
    let deadline = *tracker.event_deadlines.lock().entry(venue).or_insert(Instant::now() + EVENT_TIMEOUT);
    _ = tokio::time::timeout_at(deadline, context.await_catalog(&has_events)).await;
    tracker.event_deadlines.lock().insert(venue, Instant::now());
}

/// Returns whether the feed has reached each group's leader. Box offices do not count, because they may be offline.
fn has_caught_up_since_start(app: &App) -> bool {
    let context = app.replica.context();
    let Some(feed) = context.spread.feed() else { return true };
    let view = context.views.current();
    let shared =
        view.groups().values().filter(|group| group.kind == GroupKind::Shared && !group.is_written_off());
    shared.map(|group| group.id).chain([DIRECTORY_GROUP]).all(|group| feed.staleness(group).is_some())
}

/// Returns the longest time since this node received the change feed of a group led by another node. Only the
/// directory group and groups that own venues count.
fn oldest_feed_age(app: &App) -> Duration {
    let context = app.replica.context();
    let Some(feed) = context.spread.feed() else { return Duration::ZERO };
    let view = context.views.current();
    let index = context.copy.read();
    let groups: BTreeSet<_> = index
        .venues_all()
        .map(|venue| view.group_of_venue(venue.id.partition()))
        .chain(std::iter::once(DIRECTORY_GROUP))
        .collect();
    drop(index);
    let others = groups.into_iter().filter(|group| !context.home_client.is_leader(*group));
    let age = |group| feed.staleness(group).unwrap_or_else(|| app.staleness.uptime());
    others.map(age).max().unwrap_or_default()
}

/// Middleware that adds `Age` and `Warning` headers to stale responses. For read routes only.
pub(crate) async fn add_staleness_headers(State(app): State<App>, request: Request, next: Next) -> Response {
    let is_copy = is_local_catalog_read(request.method(), request.uri().path());
    let mut response = next.run(request).await;
    if (is_copy || dispatch::is_stale())
        && let Some(age) = stale_data_age(&app)
    {
        let headers = response.headers_mut();
        headers.insert(header::AGE, HeaderValue::from(age.as_secs()));
        headers.insert(dispatch::WARNING_HEADER, dispatch::STALE_WARNING);
    }
    response
}

fn is_local_catalog_read(method: &Method, path: &str) -> bool {
    routing::find_route(method, path).is_some_and(|found| found.route.decider == RoutingRule::Copy)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn catalog_reads_are_served_from_the_local_copy() {
        for path in ["/v1/events", "/v1/movies/evt_1/details", "/v1/performances/prf_1"] {
            assert!(is_local_catalog_read(&Method::GET, path), "{path}");
        }
        for path in [
            "/v1/performances/prf_1/seats",
            "/v1/cluster",
            "/v1/bookings/ord_1",
            "/events/evt_1",
            "/v1",
            "/health",
        ] {
            assert!(!is_local_catalog_read(&Method::GET, path), "{path}");
        }
    }

    #[tokio::test(start_paused = true)]
    async fn age_is_recomputed_once_a_second() {
        let staleness = StalenessTracker::default();
        assert_eq!(staleness.cached_age(|| Duration::from_secs(7)), Duration::from_secs(7));
        assert_eq!(staleness.cached_age(|| Duration::from_secs(9)), Duration::from_secs(7));
        tokio::time::advance(AGE_CACHE_TTL).await;
        assert_eq!(staleness.cached_age(|| Duration::from_secs(9)), Duration::from_secs(9));
        assert_eq!(staleness.uptime(), AGE_CACHE_TTL);
    }

    #[test]
    fn lock_is_not_held_while_the_age_is_computed() {
        let staleness = StalenessTracker::default();
        staleness.cached_age(|| {
            assert!(!staleness.seen.is_locked());
            Duration::ZERO
        });
    }
}
