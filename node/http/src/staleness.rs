//! Reports how stale this node's data is when it cannot reach other groups' leaders.
//!
//! Catalog reads are served from the local copy, which the change feed normally keeps current. If a leader's
//! feed has been silent for too long, responses are marked: API clients get `Age` (RFC 9111) and `Warning`
//! headers, and pages show a banner. A read that is served from a replica because no leader is reachable is
//! marked in the same way.

use std::collections::BTreeSet;
use std::time::Duration;

use axum::extract::{Request, State};
use axum::http::{HeaderValue, Method, header};
use axum::middleware::Next;
use axum::response::Response;
use marquee_state::directory::DIRECTORY;
use parking_lot::Mutex;
use tokio::time::Instant;

use super::routing::{self, Decider};
use super::{App, dispatch};

/// Data up to this age counts as current.
const CURRENT: Duration = Duration::from_secs(5);
/// Minimum age reported for a read that fell back to a replica: the time that it waited for a leader.
const WAITED: Duration = Duration::from_secs(2);
/// How long a computed age is cached.
const LOOK: Duration = Duration::from_secs(1);

/// Caches the longest time since any group's change feed last reached this node.
pub struct Staleness {
    since: Instant,
    seen: Mutex<Option<(Instant, Duration)>>,
}

impl Default for Staleness {
    fn default() -> Self {
        Self { since: Instant::now(), seen: Mutex::new(None) }
    }
}

impl Staleness {
    /// Returns the node's uptime.
    #[must_use]
    pub fn since_start(&self) -> Duration {
        self.since.elapsed()
    }

    fn oldest(&self, look: impl FnOnce() -> Duration) -> Duration {
        // Do not hold the lock during `look`. It reads the catalog, and a catalog reader may be calling this
        // function.
        let seen = *self.seen.lock();
        match seen {
            Some((at, age)) if at.elapsed() < LOOK => age,
            Some(_) | None => {
                let age = look();
                *self.seen.lock() = Some((Instant::now(), age));
                age
            }
        }
    }
}

/// Returns the age of this node's data, or `None` if it is current.
pub fn behind(app: &App) -> Option<Duration> {
    let oldest = app.staleness.oldest(|| oldest_news(app));
    if dispatch::is_stale() {
        return Some(oldest.max(WAITED));
    }
    (oldest > CURRENT).then_some(oldest)
}

/// Returns the longest time since this node received the change feed of a group led by another node. Only the
/// directory group and groups that own venues count.
fn oldest_news(app: &App) -> Duration {
    let context = app.replica.context();
    let Some(feed) = context.spread.feed() else { return Duration::ZERO };
    let view = context.views.now();
    let index = context.copy.read();
    let telling: BTreeSet<_> = index
        .venues_all()
        .map(|venue| view.group_of_venue(venue.id.partition()))
        .chain(std::iter::once(DIRECTORY))
        .collect();
    drop(index);
    let others = telling.into_iter().filter(|group| !context.home_client.is_home(*group));
    let age = |group| feed.staleness(group).unwrap_or_else(|| app.staleness.since_start());
    others.map(age).max().unwrap_or_default()
}

/// Middleware that adds `Age` and `Warning` headers to stale responses.
pub(crate) async fn mark(State(app): State<App>, request: Request, next: Next) -> Response {
    let is_read = request.method().is_safe();
    let is_copy = is_read && is_answered_from_the_copy(request.method(), request.uri().path());
    let mut response = next.run(request).await;
    if is_read
        && (is_copy || dispatch::is_stale())
        && let Some(age) = behind(&app)
    {
        let headers = response.headers_mut();
        headers.insert(header::AGE, HeaderValue::from(age.as_secs()));
        headers.insert(dispatch::WARNING, dispatch::STALE);
    }
    response
}

fn is_answered_from_the_copy(method: &Method, path: &str) -> bool {
    routing::find(method, path).is_some_and(|found| found.route.decider == Decider::Copy)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn catalog_reads_are_served_from_the_local_copy() {
        for path in ["/v1/events", "/v1/movies/evt_1/details", "/v1/performances/prf_1"] {
            assert!(is_answered_from_the_copy(&Method::GET, path), "{path}");
        }
        for path in [
            "/v1/performances/prf_1/seats",
            "/v1/cluster",
            "/v1/bookings/ord_1",
            "/events/evt_1",
            "/v1",
            "/health",
        ] {
            assert!(!is_answered_from_the_copy(&Method::GET, path), "{path}");
        }
    }

    #[tokio::test(start_paused = true)]
    async fn age_is_recomputed_once_a_second() {
        let staleness = Staleness::default();
        assert_eq!(staleness.oldest(|| Duration::from_secs(7)), Duration::from_secs(7));
        assert_eq!(staleness.oldest(|| Duration::from_secs(9)), Duration::from_secs(7));
        tokio::time::advance(LOOK).await;
        assert_eq!(staleness.oldest(|| Duration::from_secs(9)), Duration::from_secs(9));
        assert_eq!(staleness.since_start(), LOOK);
    }

    #[test]
    fn lock_is_not_held_while_the_age_is_computed() {
        let staleness = Staleness::default();
        staleness.oldest(|| {
            assert!(!staleness.seen.is_locked());
            Duration::ZERO
        });
    }
}
