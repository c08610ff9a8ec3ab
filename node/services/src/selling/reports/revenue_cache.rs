//! A cache of revenue totals for programs that compute their own. The node reads its totals from the sales index.
//!
//! Only one computation per key runs at a time. A caller waits
//! briefly for it and otherwise gets the previous result, if any. A result is cached for a multiple of its
//! computation time, so recomputing it takes only a small share of a core.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use marquee_cluster::replica::Failure;
use marquee_ledger::{EventId, PerformanceId};
use parking_lot::Mutex;
use tokio::sync::watch;
use tokio::time::Instant;

use super::revenue::RevenueTotals;

/// The minimum time that a result is cached.
const MIN_TTL: Duration = Duration::from_secs(1);
/// How long a caller waits for a fresh result when a stale one is available.
const FRESH_RESULT_TIMEOUT: Duration = Duration::from_millis(100);
/// The ratio of a result's cache lifetime to its computation time.
const TTL_PER_COMPUTE_TIME: u32 = 20;
/// The maximum number of cached results.
const MAX_ENTRIES: usize = 2_000;

/// The scope of a revenue total.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum RevenueScope {
    /// One performance.
    Performance(PerformanceId),
    /// All performances of an event.
    Event(EventId),
}

/// The cache of revenue totals.
#[derive(Default)]
pub(crate) struct RevenueCache(Mutex<HashMap<RevenueScope, CacheEntry>>);

struct CacheEntry {
    told: watch::Receiver<Option<Arc<RevenueTotals>>>,
    /// The result's expiry time; `None` while it is being computed.
    good_until: Arc<Mutex<Option<Instant>>>,
}

impl RevenueCache {
    /// Returns the total computed within `wait`, or else the previous total. Returns `None` if there is
    /// neither.
    pub(crate) async fn get(
        &self,
        of: RevenueScope,
        wait: Duration,
        count: impl Future<Output = Result<RevenueTotals, Failure>> + Send + 'static,
    ) -> Option<Arc<RevenueTotals>> {
        let (mut told, is_under_way) = self.refresh_if_stale(of, count);
        if told.borrow().is_none() {
            _ = tokio::time::timeout(wait, told.wait_for(Option::is_some)).await;
        } else if is_under_way {
            // Prefer the fresh result if it arrives soon.
            _ = tokio::time::timeout(wait.min(FRESH_RESULT_TIMEOUT), told.changed()).await;
        }
        told.borrow().clone()
    }

    /// Starts a computation unless one is running or the result is still valid. Returns a receiver that
    /// reports only later results as changes, and whether a computation is running.
    fn refresh_if_stale(
        &self,
        of: RevenueScope,
        count: impl Future<Output = Result<RevenueTotals, Failure>> + Send + 'static,
    ) -> (watch::Receiver<Option<Arc<RevenueTotals>>>, bool) {
        let mut counts = self.0.lock();
        let now = Instant::now();
        let before = match counts.get(&of) {
            Some(known) => {
                let good_until = *known.good_until.lock();
                if good_until.is_none_or(|until| now < until) {
                    return (known.told.clone(), good_until.is_none());
                }
                known.told.borrow().clone()
            }
            None => None,
        };
        if counts.len() >= MAX_ENTRIES {
            // Keep the running computations, because callers are waiting for them.
            counts.retain(|_of, count| count.good_until.lock().is_none());
        }
        let (tell, mut told) = watch::channel(before);
        told.mark_unchanged();
        let good_until = Arc::new(Mutex::new(None));
        counts.insert(of, CacheEntry { told: told.clone(), good_until: Arc::clone(&good_until) });
        drop(counts);
        tokio::spawn(async move {
            let counted = count.await;
            let kept = (now.elapsed() * TTL_PER_COMPUTE_TIME).max(MIN_TTL);
            match counted {
                Ok(takings) => _ = tell.send(Some(Arc::new(takings))),
                Err(error) => tracing::debug!(?of, %error, "failed to compute a revenue total"),
            }
            *good_until.lock() = Some(Instant::now() + kept);
        });
        (told, true)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn revenue_with_tickets(tickets: u64) -> RevenueTotals {
        RevenueTotals { tickets, ..RevenueTotals::default() }
    }

    const EVENT: RevenueScope = RevenueScope::Event(EventId(1));

    #[tokio::test(start_paused = true)]
    async fn one_computation_runs_and_stale_total_is_served_meanwhile() {
        let counts = RevenueCache::default();
        let slow = |tickets, ms| async move {
            tokio::time::sleep(Duration::from_millis(ms)).await;
            Ok(revenue_with_tickets(tickets))
        };
        let wait = Duration::from_millis(250);
        let none = counts.get(EVENT, wait, slow(1, 1_000)).await;
        assert_eq!(none, None, "the computation takes longer than the wait");
        let first = counts
            .get(EVENT, Duration::from_secs(2), async { panic!("a computation is already running") })
            .await;
        assert_eq!(first.as_deref(), Some(&revenue_with_tickets(1)));
        // It took one second, so it is cached for twenty.
        tokio::time::sleep(Duration::from_secs(19)).await;
        let kept = counts.get(EVENT, wait, async { panic!("the cached total is still valid") }).await;
        assert_eq!(kept.as_deref(), Some(&revenue_with_tickets(1)));
        tokio::time::sleep(Duration::from_secs(2)).await;
        let before = counts.get(EVENT, wait, slow(2, 1_000)).await;
        assert_eq!(
            before.as_deref(),
            Some(&revenue_with_tickets(1)),
            "the stale total is served during recomputation"
        );
        tokio::time::sleep(Duration::from_secs(1)).await;
        assert_eq!(counts.get(EVENT, wait, slow(3, 0)).await.as_deref(), Some(&revenue_with_tickets(2)));
    }

    #[tokio::test(start_paused = true)]
    async fn failed_computation_is_retried() {
        let counts = RevenueCache::default();
        let wait = Duration::from_millis(250);
        assert_eq!(counts.get(EVENT, wait, async { Err(Failure::Stopping) }).await, None);
        tokio::time::sleep(Duration::from_secs(2)).await;
        assert_eq!(
            counts.get(EVENT, wait, async { Ok(revenue_with_tickets(4)) }).await.as_deref(),
            Some(&revenue_with_tickets(4))
        );
    }
}
