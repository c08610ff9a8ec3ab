//! Caches the data of an account that personalizes feeds and searches: its location, follows and bookings.
//!
//! Data is used for [`MAX_AGE`], and only if it was read after the account's last write through this node. The node
//! does not look at what a request writes, so no route can forget to invalidate the cache.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use marquee_ledger::{AccountId, EventId, OrderId, PerformanceId};
use marquee_search::places::Point;
use marquee_state::accounts::FollowTarget;
use moka::policy::EvictionPolicy;
use moka::sync::Cache;
use tokio::time::Instant;

use super::use_cases::account_location;
use crate::NodeServices;
use crate::orders::account_lists::GROUP_TIMEOUT;

/// How long a write through another node can go unnoticed.
pub(super) const MAX_AGE: Duration = Duration::from_secs(55);
/// An order of another group reaches its account after the response. Data that was read this soon after a write may lack it.
const INDEXING_DELAY: Duration = Duration::from_secs(10);
/// Number of recent bookings used to infer the caller's taste.
const RECENT_BOOKINGS_LIMIT: usize = 30;
/// The limit of the locations and of the writes. Each takes about 30 MB at this size.
const ACCOUNTS_MAX: u64 = 100_000;
const ACTIVITY_BYTES_MAX: u64 = 32 << 20;

/// An account's follows and bookings. The default is that of a guest.
#[derive(Debug, Default)]
pub(super) struct Activity {
    /// Unique within the process, or 0 if there is neither a follow nor a booking.
    pub(super) id: u64,
    pub(super) follows: Vec<FollowTarget>,
    pub(super) booked: Vec<(EventId, PerformanceId)>,
    /// The recent orders, whatever their status.
    orders: Vec<OrderId>,
}

#[derive(Clone)]
struct CachedActivity {
    activity: Arc<Activity>,
    /// The time at which reading began.
    read_at: Instant,
    /// The last time at which the account had these recent orders.
    checked_at: Instant,
}

pub(super) struct AccountCache {
    /// Each location has the time at which reading it began.
    locations: Cache<AccountId, (Instant, Option<Point>)>,
    activities: Cache<AccountId, CachedActivity>,
    writes: Cache<AccountId, Instant>,
    next_id: AtomicU64,
}

impl AccountCache {
    pub(super) fn new() -> Self {
        let weigh = |_account: &AccountId, CachedActivity { activity, .. }: &CachedActivity| {
            // A follow can own a performer's name.
            (512 + 256 * activity.follows.len() + 64 * activity.orders.len()) as u32
        };
        let activities = Cache::builder().weigher(weigh).max_capacity(ACTIVITY_BYTES_MAX);
        // The default policy may reject a new entry, and so lose a write.
        let writes = Cache::builder().eviction_policy(EvictionPolicy::lru()).max_capacity(ACCOUNTS_MAX);
        Self {
            locations: Cache::builder().max_capacity(ACCOUNTS_MAX).time_to_live(MAX_AGE).build(),
            activities: activities.time_to_live(MAX_AGE).build(),
            writes: writes.time_to_live(MAX_AGE + INDEXING_DELAY).build(),
            next_id: AtomicU64::new(1),
        }
    }

    pub(super) fn record_write(&self, account: AccountId) {
        self.writes.insert(account, Instant::now());
    }

    /// Returns the location of the account's postal code, or `None` if its leader does not respond.
    pub(super) async fn location(&self, node: &dyn NodeServices, account: AccountId) -> Option<Point> {
        let written_at = self.writes.get(&account);
        if let Some((read_at, point)) = self.locations.get(&account)
            && is_current(read_at, written_at)
        {
            return point;
        }
        let read_at = Instant::now();
        let found = node.replica().context().account(node.replica().id(), account).await.ok()?;
        let point = found.and_then(|found| account_location(node, &found));
        self.locations.insert(account, (read_at, point));
        point
    }

    /// Returns the account's activity. If a leader does not respond, the result lacks its part and is not cached.
    pub(super) async fn activity(&self, node: &dyn NodeServices, account: AccountId) -> Arc<Activity> {
        let context = node.replica().context();
        let here = node.replica().id();
        let read_orders = || context.account_order_ids(here, account, None, RECENT_BOOKINGS_LIMIT);
        let written_at = self.writes.get(&account);
        let now = Instant::now();
        if let Some(cached) =
            self.activities.get(&account).filter(|cached| is_current(cached.read_at, written_at))
        {
            if written_at.is_none_or(|written_at| written_at + INDEXING_DELAY < cached.checked_at) {
                return cached.activity;
            }
            if read_orders().await.is_ok_and(|orders| orders == cached.activity.orders) {
                self.activities.insert(account, CachedActivity { checked_at: now, ..cached.clone() });
                return cached.activity;
            }
        }
        let (follows, orders) = tokio::join!(context.account_follows(here, account), read_orders());
        let mut is_complete = follows.is_ok() && orders.is_ok();
        let mut activity = Activity { orders: orders.unwrap_or_default(), ..Activity::default() };
        activity.follows.extend(follows.into_iter().flatten().map(|follow| follow.what));
        for of_group in context.ordered_performances(here, &activity.orders, GROUP_TIMEOUT).await {
            is_complete &= of_group.is_some();
            activity.booked.extend(of_group.into_iter().flatten());
        }
        if !activity.follows.is_empty() || !activity.booked.is_empty() {
            activity.id = self.next_id.fetch_add(1, Ordering::Relaxed);
        }
        let activity = Arc::new(activity);
        if is_complete {
            self.activities.insert(
                account,
                CachedActivity { activity: Arc::clone(&activity), read_at: now, checked_at: now },
            );
        }
        activity
    }
}

fn is_current(read_at: Instant, written_at: Option<Instant>) -> bool {
    read_at.elapsed() < MAX_AGE && written_at.is_none_or(|written_at| written_at < read_at)
}

#[cfg(test)]
mod tests {
    use tokio::time::advance;

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn data_is_outdated_by_a_write_during_its_read_and_within_a_minute() {
        let earlier = Instant::now();
        advance(Duration::from_millis(1)).await;
        let read_at = Instant::now();
        advance(Duration::from_secs(30)).await;
        assert!(is_current(read_at, None) && is_current(read_at, Some(earlier)));
        assert!(!is_current(read_at, Some(read_at + Duration::from_millis(1))));
        advance(Duration::from_secs(30)).await;
        assert!(!is_current(read_at, None));
    }

    #[test]
    fn accounts_with_many_follows_stay_within_the_memory_limit() {
        let cache = AccountCache::new();
        let follows = vec![FollowTarget::Event(EventId(1)); 500];
        let bytes = size_of_val(follows.as_slice()) as u64;
        let activity = Arc::new(Activity { follows, ..Activity::default() });
        let cached = CachedActivity { activity, read_at: Instant::now(), checked_at: Instant::now() };
        for account in 0..4_000 {
            cache.activities.insert(AccountId(account), cached.clone());
        }
        cache.activities.run_pending_tasks();
        assert!((1..=ACTIVITY_BYTES_MAX / bytes).contains(&cache.activities.entry_count()));
    }
}
