//! Token buckets for any number of clients, in bounded memory.
//!
//! Each limit is a token bucket, stored as the *theoretical arrival time* of the generic cell rate algorithm
//! (ITU-T I.371). One number describes the bucket, so a bucket is one atomic word and taking a token is one
//! compare-and-swap. The words live in a fixed-size, eight-way set-associative table. When a set is full, a
//! new client evicts the fullest bucket. Memory is therefore bounded, and the least active clients are
//! evicted first.

use std::collections::HashMap;
use std::hash::{Hash, Hasher};
use std::sync::OnceLock;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use axum::http::HeaderValue;
use marquee_config::RateLimit;
use marquee_ledger::plural::counted;
use marquee_services::problem::{Problem, kinds};
use parking_lot::Mutex;

/// A client's remaining quota, for the `RateLimit` header.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct RemainingQuota {
    name: &'static str,
    rate: RateLimit,
    /// Number of requests left in the burst.
    remaining: u32,
}

impl RemainingQuota {
    /// Returns the `RateLimit-Policy` and `RateLimit` values of draft-ietf-httpapi-ratelimit-headers.
    pub(crate) fn headers(&self) -> Option<(HeaderValue, HeaderValue)> {
        let Self { name, rate, remaining } = self;
        let RateLimit { per_minute, burst } = rate;
        // The time an empty bucket takes to refill.
        let seconds = (u64::from(*burst) * 60).div_ceil(u64::from(*per_minute).max(1));
        let policy = HeaderValue::try_from(format!("\"{name}\";q={burst};w={seconds}")).ok()?;
        let standing = HeaderValue::try_from(format!("\"{name}\";r={remaining};t={seconds}")).ok()?;
        Some((policy, standing))
    }
}

const BUCKET_SETS: usize = 1 << 13;
const BUCKETS_PER_SET: usize = 8;
/// Buckets are allocated in pages on first use, so a node with few clients needs little memory.
const BUCKETS_PER_PAGE: usize = 512;
const TICKS_PER_SECOND: u64 = 100_000;
/// Width of the timestamp in a bucket's 64-bit word; 44 bits of ticks are enough for five years of uptime.
/// The other 20 bits are a tag that identifies the client within its set.
const TICK_BITS: u32 = 44;
const TICK_MASK: u64 = (1 << TICK_BITS) - 1;
/// The longest time for which use on other nodes can block a client after its last request.
const DEBT_MAX: Duration = Duration::from_secs(600);
/// Maximum number of clients whose use is recorded between two reports. Heavy clients are recorded first, because
/// they send a request sooner.
const UNREPORTED_CLIENTS_MAX: usize = 8_192;

/// Per-client token buckets that all have the same rate.
pub struct TokenBuckets {
    name: &'static str,
    rate: RateLimit,
    pages: Box<[OnceLock<Box<[AtomicU64]>>]>,
    /// The key of the client hashes. Tables that share their use have the same key.
    key: [u8; 32],
    /// Tokens taken minus tokens returned since the last report, by client hash. `None` if the table is not shared.
    unreported: Option<Mutex<HashMap<u64, i32>>>,
    started: Instant,
}

impl std::fmt::Debug for TokenBuckets {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("TokenBuckets")
            .field("name", &self.name)
            .field("rate", &self.rate)
            .finish_non_exhaustive()
    }
}

impl TokenBuckets {
    /// Creates the table with every bucket full.
    pub fn new(name: &'static str, rate: RateLimit) -> Self {
        let pages = std::iter::repeat_with(OnceLock::new)
            .take(BUCKET_SETS * BUCKETS_PER_SET / BUCKETS_PER_PAGE)
            .collect();
        let key = marquee_state::keys::random_bytes();
        Self { name, rate, pages, key, unreported: None, started: Instant::now() }
    }

    /// Hashes clients with the cluster's `key`, and records their use for [`take_unreported`](Self::take_unreported).
    pub(super) fn enable_sharing(&mut self, key: [u8; 32]) {
        self.key = key;
        self.unreported = Some(Mutex::default());
    }

    /// Returns the time that the other methods expect as `since_start`.
    pub(super) fn now(&self) -> Duration {
        self.started.elapsed()
    }

    /// Returns the hash that identifies a client. It reveals nothing about the client without the key.
    pub(super) fn hash_client(&self, who: impl Hash) -> u64 {
        let mut hasher = KeyedHasher(blake3::Hasher::new_keyed(&self.key));
        who.hash(&mut hasher);
        hasher.finish()
    }

    /// Takes a token from the bucket of `who`. Returns false if the bucket is empty.
    pub fn try_acquire(&self, who: impl Hash) -> bool {
        self.take(who, self.now()).is_ok()
    }

    /// Takes a token from the bucket of `who` at time `since_start`, or returns how long to wait.
    pub(super) fn take(&self, who: impl Hash, since_start: Duration) -> Result<RemainingQuota, Duration> {
        self.take_hashed(self.hash_client(who), 1, since_start)
    }

    /// Like `take`, for `cost` tokens and a client that is already hashed. The cost is capped at the burst, so that
    /// every request is possible.
    pub(super) fn take_hashed(
        &self,
        hash: u64,
        cost: u32,
        since_start: Duration,
    ) -> Result<RemainingQuota, Duration> {
        let now = duration_to_ticks(since_start).max(1);
        let step = self.ticks_per_token();
        let depth = step * u64::from(self.rate.burst.max(1));
        let cost = cost.min(self.rate.burst.max(1));
        let (set, tag) = self.set_and_tag(hash);
        loop {
            let Some((word, seen)) = find_bucket(set, tag) else { return Err(Duration::from_secs(1)) };
            let full_again = if seen & !TICK_MASK == tag { seen & TICK_MASK } else { 0 };
            let next = full_again.max(now) + step * u64::from(cost);
            let over = (next - now).saturating_sub(depth);
            if over > 0 {
                return Err(Duration::from_micros(over * (1_000_000 / TICKS_PER_SECOND)));
            }
            if word.compare_exchange_weak(seen, tag | next, Ordering::Relaxed, Ordering::Relaxed).is_ok() {
                self.record_use(hash, i32::try_from(cost).unwrap_or(i32::MAX));
                let remaining = (depth - (next - now)) / step;
                let remaining = u32::try_from(remaining).unwrap_or(u32::MAX);
                return Ok(RemainingQuota { name: self.name, rate: self.rate, remaining });
            }
        }
    }

    /// Returns a token to its bucket, unless the bucket has been evicted.
    pub(super) fn return_token(&self, hash: u64) {
        self.record_use(hash, -1);
        self.refill(hash, self.ticks_per_token());
    }

    /// Takes the tokens that a client used on another node, or returns them if `tokens` is negative. The bucket
    /// may go into debt, which blocks the client until it has refilled.
    pub(super) fn charge_remote_use(&self, hash: u64, tokens: i32, since_start: Duration) {
        let step = self.ticks_per_token();
        let ticks = step * u64::from(tokens.unsigned_abs());
        if tokens <= 0 {
            return self.refill(hash, ticks);
        }
        let now = duration_to_ticks(since_start).max(1);
        let latest = now + step * u64::from(self.rate.burst) + duration_to_ticks(DEBT_MAX);
        let (set, tag) = self.set_and_tag(hash);
        while let Some((word, seen)) = find_bucket(set, tag) {
            let full_again = if seen & !TICK_MASK == tag { seen & TICK_MASK } else { 0 };
            let next = (full_again.max(now) + ticks).min(latest).min(TICK_MASK);
            if word.compare_exchange_weak(seen, tag | next, Ordering::Relaxed, Ordering::Relaxed).is_ok() {
                return;
            }
        }
    }

    /// Returns each client's use on this node since the previous call.
    pub(super) fn take_unreported(&self) -> HashMap<u64, i32> {
        self.unreported.as_ref().map(|unreported| std::mem::take(&mut *unreported.lock())).unwrap_or_default()
    }

    fn record_use(&self, hash: u64, tokens: i32) {
        let Some(unreported) = &self.unreported else { return };
        let mut unreported = unreported.lock();
        if unreported.len() < UNREPORTED_CLIENTS_MAX || unreported.contains_key(&hash) {
            let used = unreported.entry(hash).or_default();
            *used = used.saturating_add(tokens);
        }
    }

    fn refill(&self, hash: u64, ticks: u64) {
        let (set, tag) = self.set_and_tag(hash);
        for word in set {
            let less = |seen: u64| {
                (seen & !TICK_MASK == tag).then(|| tag | (seen & TICK_MASK).saturating_sub(ticks))
            };
            if word.fetch_update(Ordering::Relaxed, Ordering::Relaxed, less).is_ok() {
                return;
            }
        }
    }

    /// Returns the number of ticks needed to refill one token.
    pub(super) fn ticks_per_token(&self) -> u64 {
        (60 * TICKS_PER_SECOND / u64::from(self.rate.per_minute.max(1))).max(1)
    }

    /// Returns the set of table slots for a client's hash, and the tag that identifies the client within it.
    fn set_and_tag(&self, hash: u64) -> (&[AtomicU64], u64) {
        let set = usize::try_from(hash % BUCKET_SETS as u64).unwrap_or(0) * BUCKETS_PER_SET;
        let page = self.pages[set / BUCKETS_PER_PAGE]
            .get_or_init(|| std::iter::repeat_with(AtomicU64::default).take(BUCKETS_PER_PAGE).collect());
        (&page[set % BUCKETS_PER_PAGE..][..BUCKETS_PER_SET], hash & !TICK_MASK)
    }

    pub(super) fn rate_limited_problem(&self, wait: Duration) -> Problem {
        let Self { name, rate: RateLimit { per_minute, burst }, .. } = self;
        Problem::new(kinds::RATE_LIMITED)
            .detail(format!(
                "the {name} limit allows a burst of {} and {per_minute} per minute",
                counted(burst, "request", "requests")
            ))
            .with_extension("limit", *name)
            .retry_after(wait)
    }
}

/// Keyed BLAKE3. Unlike the standard library's hasher, it gives the same result in every process.
struct KeyedHasher(blake3::Hasher);

impl Hasher for KeyedHasher {
    fn write(&mut self, bytes: &[u8]) {
        self.0.update(bytes);
    }

    fn finish(&self) -> u64 {
        let hash = self.0.finalize();
        u64::from_le_bytes(std::array::from_fn(|index| hash.as_bytes()[index]))
    }
}

/// Returns the bucket in `set` that has this client tag, with its current value. If there is none, returns
/// the fullest bucket, which the caller evicts.
fn find_bucket(set: &[AtomicU64], tag: u64) -> Option<(&AtomicU64, u64)> {
    let seen = set.iter().map(|word| (word, word.load(Ordering::Relaxed)));
    seen.min_by_key(|(_word, seen)| if seen & !TICK_MASK == tag { 0 } else { 1 + (seen & TICK_MASK) })
}

fn duration_to_ticks(time: Duration) -> u64 {
    let ticks = time.as_nanos() * u128::from(TICKS_PER_SECOND) / 1_000_000_000;
    u64::try_from(ticks).map_or(TICK_MASK, |ticks| ticks & TICK_MASK)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn bucket_allows_a_burst_and_refills() {
        let buckets = TokenBuckets::new("test", RateLimit { per_minute: 120, burst: 10 });
        let at = Duration::from_millis;
        for left in (0..10).rev() {
            assert_eq!(buckets.take("ann", at(0)).map(|standing| standing.remaining), Ok(left));
        }
        let wait = buckets.take("ann", at(0)).unwrap_err();
        assert!(wait > at(490) && wait <= at(500), "{wait:?}");
        assert!(buckets.take("bob", at(0)).is_ok(), "each client has its own bucket");
        assert!(buckets.take("ann", at(499)).is_err());
        assert!(buckets.take("ann", at(501)).is_ok());
        assert!(buckets.take("ann", at(501)).is_err());
        assert_eq!(buckets.take("ann", at(20_000)).map(|standing| standing.remaining), Ok(9));
    }

    #[test]
    fn new_clients_do_not_evict_a_busy_bucket() {
        let buckets = TokenBuckets::new("test", RateLimit { per_minute: 600, burst: 100 });
        let now = Duration::from_secs(1);
        while buckets.take("busy", now).is_ok() {}
        for newcomer in 0..BUCKET_SETS * BUCKETS_PER_SET * 2 {
            assert!(buckets.take(newcomer, now).is_ok());
        }
        assert!(buckets.take("busy", now).is_err());
    }

    #[test]
    fn cost_takes_several_tokens_but_never_more_than_the_burst() {
        let buckets = TokenBuckets::new("test", RateLimit { per_minute: 60, burst: 10 });
        let take =
            |client, cost| buckets.take_hashed(client, cost, Duration::ZERO).map(|quota| quota.remaining);
        assert_eq!((take(1, 4), take(1, 4), take(1, 4)), (Ok(6), Ok(2), Err(Duration::from_secs(2))));
        assert_eq!(take(2, 50), Ok(0));
    }
}
