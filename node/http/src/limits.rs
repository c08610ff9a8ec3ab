//! Rate limits per IP address, account and e-mail address.
//!
//! Each limit is a token bucket, stored as the *theoretical arrival time* of the generic cell rate algorithm
//! (ITU-T I.371). One number describes the bucket, so a bucket is one atomic word and taking a token is one
//! compare-and-swap. The words live in a fixed-size, eight-way set-associative table. When a set is full, a
//! new client evicts the fullest bucket. Memory is therefore bounded, and the least active clients are
//! evicted first.

use std::hash::{BuildHasher, Hash, RandomState};
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use axum::http::{HeaderMap, HeaderName, HeaderValue};
use marquee_config::RateLimit;
use marquee_services::accounts as service;
pub use marquee_services::selling::unpaid::Network;
use marquee_state::accounts::Roles;

use super::extract::Caller;
use super::kinds;
use super::problem::Problem;
use super::shares::{Share, Shares};

const X_FORWARDED_FOR: HeaderName = HeaderName::from_static("x-forwarded-for");

/// Factor by which the per-network and per-account sign-in limits exceed the limit for one account on one
/// network. A whole office mistypes passwords more often than one person does.
const MANY: u32 = 5;

/// `Retry-After` for a client whose network has too many open connections or streams.
const SHARE_WAIT: Duration = Duration::from_secs(5);

/// Multiplier of the per-IP limit for image requests, because one page loads dozens of images.
const PICTURES_PER_REQUEST: u32 = 30;
/// Rate limit for one box office clerk, scanner or reseller. It is high because a row of turnstiles may share
/// one key.
const MEMBER: RateLimit = RateLimit { per_minute: 12_000, burst: 1_000 };

/// The state of all rate and concurrency limits.
#[derive(Debug)]
pub struct Limits {
    addresses: Buckets,
    pictures: Buckets,
    accounts: Buckets,
    members: Buckets,
    guesses: Buckets,
    guesses_by_network: Buckets,
    guesses_by_person: Buckets,
    sign_ups: Buckets,
    connections: Arc<Shares>,
    streams: Arc<Shares>,
    loopback_exempt: bool,
    trusted_proxies: Vec<marquee_config::Network>,
}

impl Limits {
    /// Creates the limits with every bucket full.
    #[must_use]
    pub fn new(limits: &marquee_config::Limits, trusted_proxies: &[marquee_config::Network]) -> Self {
        let RateLimit { per_minute, burst } = limits.sign_in;
        let many =
            RateLimit { per_minute: per_minute.saturating_mul(MANY), burst: burst.saturating_mul(MANY) };
        let pictures = RateLimit {
            per_minute: limits.per_address.per_minute.saturating_mul(PICTURES_PER_REQUEST),
            burst: limits.per_address.burst.saturating_mul(PICTURES_PER_REQUEST),
        };
        Self {
            addresses: Buckets::new("address", limits.per_address),
            pictures: Buckets::new("pictures", pictures),
            accounts: Buckets::new("account", limits.per_account),
            members: Buckets::new("member", MEMBER),
            guesses: Buckets::new("sign-in", limits.sign_in),
            guesses_by_network: Buckets::new("network", many),
            guesses_by_person: Buckets::new("email", many),
            sign_ups: Buckets::new("sign-up", many),
            connections: Shares::new(limits.connections_per_address, limits.connections),
            streams: Shares::new(limits.streams_per_address, limits.streams),
            loopback_exempt: limits.loopback_exempt,
            trusted_proxies: trusted_proxies.to_vec(),
        }
    }

    /// Counts a request against the limit of its IP address.
    ///
    /// # Errors
    /// `rate-limited` if the limit is exceeded.
    pub(crate) fn request(&self, address: IpAddr) -> Result<Option<Standing>, Problem> {
        self.count(&self.addresses, Network::of(address), address)
    }

    /// Counts an image request against a separate per-IP limit.
    pub(crate) fn picture(&self, address: IpAddr) -> Result<(), Problem> {
        self.count(&self.pictures, Network::of(address), address).map(drop)
    }

    /// Counts a request against the limit of its account.
    ///
    /// # Errors
    /// `rate-limited` if the limit is exceeded.
    pub(crate) fn account(&self, account: u128, address: IpAddr) -> Result<Option<Standing>, Problem> {
        self.count(&self.accounts, account, address)
    }

    /// Counts a request against the limit of a box office member.
    pub(crate) fn member(&self, member: (u128, u64)) -> Result<(), Problem> {
        self.members
            .take(member, self.members.started.elapsed())
            .map(drop)
            .map_err(|wait| self.members.refused(wait))
    }

    /// Removes one request from the per-IP count. Used for box office staff: all scanners of a venue share
    /// one IP address, so each is limited by its member key instead.
    pub(crate) fn excuse(&self, address: IpAddr) {
        self.addresses.give_back(self.addresses.hasher.hash_one(Network::of(address)));
    }

    /// Counts an authentication attempt for `who`, a normalized e-mail address or an account id. The attempt
    /// stays counted unless it succeeds. Three limits apply: one per pair of network and account, and higher
    /// ones per network and per account. A browser that has signed in to the account before (`is_known`) uses
    /// a separate bucket, so that other clients cannot lock it out.
    ///
    /// # Errors
    /// `rate-limited` after too many failed attempts.
    pub fn attempt(&self, who: &str, address: IpAddr, is_known: bool) -> Result<Attempt<'_>, Problem> {
        let mut attempt = Attempt { taken: Vec::new() };
        if self.is_exempt(address) {
            return Ok(attempt);
        }
        let network = Network::of(address);
        if is_known {
            attempt.take(&self.guesses, (who, None::<Network>))?;
            return Ok(attempt);
        }
        attempt.take(&self.guesses, (who, Some(network)))?;
        attempt.take(&self.guesses_by_network, network)?;
        attempt.take(&self.guesses_by_person, who)?;
        Ok(attempt)
    }

    /// Counts a sign-up.
    ///
    /// # Errors
    /// `rate-limited` after too many sign-ups from the network.
    pub fn sign_up(&self, address: IpAddr) -> Result<(), Problem> {
        self.count(&self.sign_ups, Network::of(address), address).map(drop)
    }

    /// Returns the network whose unpaid-seat limit applies to the caller, or `None` if the caller is exempt.
    /// Accounts with a role are exempt because they sell on behalf of others, at a counter or in a call
    /// center.
    pub fn buyer(&self, caller: &Caller, address: IpAddr) -> Option<Network> {
        let sells = caller.account().is_ok_and(|signed| signed.roles != Roles::default());
        (!sells && !self.is_exempt(address)).then(|| Network::of(address))
    }

    /// Counts a connection from `peer` until the returned guard is dropped. Trusted proxies are exempt
    /// because they carry the connections of all their clients.
    ///
    /// # Errors
    /// `rate-limited` if the network has too many open connections.
    pub(crate) fn connection(&self, peer: IpAddr) -> Result<Option<Share>, Problem> {
        match self.is_trusted(peer) {
            true => Ok(None),
            false => self.share(&self.connections, peer, "connections"),
        }
    }

    /// Counts a live seat map stream from this IP address until the returned guard is dropped.
    ///
    /// # Errors
    /// `rate-limited` if the network has too many open streams.
    pub(crate) fn stream(&self, address: IpAddr) -> Result<Option<Share>, Problem> {
        self.share(&self.streams, address, "live seat maps")
    }

    fn share(&self, shares: &Arc<Shares>, address: IpAddr, what: &str) -> Result<Option<Share>, Problem> {
        if self.is_exempt(address) {
            return Ok(None);
        }
        shares.take(address).map(Some).ok_or_else(|| {
            Problem::new(kinds::RATE_LIMITED)
                .detail(format!("at most {} concurrent {what} are allowed per network", shares.max()))
                .with("limit", what)
                .retry_after(SHARE_WAIT)
        })
    }

    fn is_trusted(&self, address: IpAddr) -> bool {
        self.trusted_proxies.iter().any(|network| network.contains(address))
    }

    fn is_exempt(&self, address: IpAddr) -> bool {
        self.loopback_exempt && address.is_loopback()
    }

    fn count(&self, buckets: &Buckets, who: impl Hash, address: IpAddr) -> Result<Option<Standing>, Problem> {
        if self.is_exempt(address) {
            return Ok(None);
        }
        buckets.take(who, buckets.started.elapsed()).map(Some).map_err(|wait| buckets.refused(wait))
    }

    /// Returns the client's IP address: the TCP peer or, behind a trusted proxy, an `X-Forwarded-For` entry.
    /// The last entry that is not a trusted proxy is used, across all header lines, because the client can
    /// forge the entries before it.
    pub(crate) fn client(&self, peer: IpAddr, headers: &HeaderMap) -> IpAddr {
        if !self.is_trusted(peer) {
            return peer;
        }
        let lines: Vec<&str> =
            headers.get_all(X_FORWARDED_FOR).iter().map(|line| line.to_str().unwrap_or_default()).collect();
        let mut client = peer;
        for hop in lines.iter().rev().flat_map(|line| line.rsplit(',')).map_while(hop) {
            client = hop;
            if !self.is_trusted(hop) {
                break;
            }
        }
        client
    }
}

/// An authentication attempt. It counts against the limits as a failure until [`judge`](Self::judge) records
/// a result other than wrong credentials.
#[derive(Debug)]
#[must_use]
pub struct Attempt<'l> {
    taken: Vec<(&'l Buckets, u64)>,
}

impl<'l> Attempt<'l> {
    fn take(&mut self, buckets: &'l Buckets, who: impl Hash) -> Result<(), Problem> {
        let who = buckets.hasher.hash_one(who);
        match buckets.take_one(who, buckets.started.elapsed()) {
            Ok(_standing) => {
                self.taken.push((buckets, who));
                Ok(())
            }
            Err(wait) => {
                // An attempt that was rate-limited is not a failed attempt.
                self.give_back();
                Err(buckets.refused(wait))
            }
        }
    }

    /// Records the result of the attempt. Only wrong credentials count against the limits.
    ///
    /// # Errors
    /// The error in `result`.
    pub fn judge<T>(mut self, result: Result<T, service::Error>) -> Result<T, Problem> {
        if !matches!(result, Err(service::Error::CredentialsWrong | service::Error::PasswordWrong)) {
            self.give_back();
        }
        Ok(result?)
    }

    fn give_back(&mut self) {
        self.taken.drain(..).for_each(|(buckets, who)| buckets.give_back(who));
    }
}

/// Parses one `X-Forwarded-For` entry. Some proxies add the port, or brackets around IPv6 addresses.
fn hop(text: &str) -> Option<IpAddr> {
    let text = text.trim().trim_matches('"');
    let with_port = || text.parse::<SocketAddr>().map(|address| address.ip());
    let in_brackets = || text.trim_start_matches('[').trim_end_matches(']').parse();
    text.parse().or_else(|_no_address| with_port()).ok().or_else(|| in_brackets().ok())
}

/// A client's remaining quota, for the `RateLimit` header.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Standing {
    name: &'static str,
    rate: RateLimit,
    /// Number of requests left in the burst.
    remaining: u32,
}

impl Standing {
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

const SETS: usize = 1 << 13;
const WAYS: usize = 8;
const TICKS_PER_SECOND: u64 = 100_000;
/// Width of the timestamp in a bucket's 64-bit word; 44 bits of ticks are enough for five years of uptime.
/// The other 20 bits are a tag that identifies the client within its set.
const TICK_BITS: u32 = 44;
const TICK_MASK: u64 = (1 << TICK_BITS) - 1;

/// Per-client token buckets that all have the same rate.
#[derive(Debug)]
pub struct Buckets {
    name: &'static str,
    rate: RateLimit,
    words: Box<[AtomicU64]>,
    hasher: RandomState,
    started: Instant,
}

impl Buckets {
    /// Creates the table with every bucket full.
    pub fn new(name: &'static str, rate: RateLimit) -> Self {
        let words = std::iter::repeat_with(AtomicU64::default).take(SETS * WAYS).collect();
        Self { name, rate, words, hasher: RandomState::new(), started: Instant::now() }
    }

    /// Takes a token from the bucket of `who`. Returns false if the bucket is empty.
    pub fn grants(&self, who: impl Hash) -> bool {
        self.take(who, self.started.elapsed()).is_ok()
    }

    /// Takes a token from the bucket of `who` at time `since_start`, or returns how long to wait.
    fn take(&self, who: impl Hash, since_start: Duration) -> Result<Standing, Duration> {
        self.take_one(self.hasher.hash_one(who), since_start)
    }

    /// Like `take`, for a client key that is already hashed.
    fn take_one(&self, hash: u64, since_start: Duration) -> Result<Standing, Duration> {
        let now = ticks(since_start).max(1);
        let step = self.step();
        let depth = step * u64::from(self.rate.burst.max(1));
        let (set, tag) = self.set_of(hash);
        loop {
            let Some((word, seen)) = find(set, tag) else { return Err(Duration::from_secs(1)) };
            let full_again = if seen & !TICK_MASK == tag { seen & TICK_MASK } else { 0 };
            let next = full_again.max(now) + step;
            let over = (next - now).saturating_sub(depth);
            if over > 0 {
                return Err(Duration::from_micros(over * (1_000_000 / TICKS_PER_SECOND)));
            }
            if word.compare_exchange_weak(seen, tag | next, Ordering::Relaxed, Ordering::Relaxed).is_ok() {
                let remaining = (depth - (next - now)) / step;
                let remaining = u32::try_from(remaining).unwrap_or(u32::MAX);
                return Ok(Standing { name: self.name, rate: self.rate, remaining });
            }
        }
    }

    /// Returns a token to its bucket, unless the bucket has been evicted.
    fn give_back(&self, hash: u64) {
        let (set, tag) = self.set_of(hash);
        let step = self.step();
        for word in set {
            let less =
                |seen: u64| (seen & !TICK_MASK == tag).then(|| tag | (seen & TICK_MASK).saturating_sub(step));
            if word.fetch_update(Ordering::Relaxed, Ordering::Relaxed, less).is_ok() {
                return;
            }
        }
    }

    /// Returns the number of ticks needed to refill one token.
    fn step(&self) -> u64 {
        (60 * TICKS_PER_SECOND / u64::from(self.rate.per_minute.max(1))).max(1)
    }

    /// Returns the set of table slots for a client's hash, and the tag that identifies the client within it.
    fn set_of(&self, hash: u64) -> (&[AtomicU64], u64) {
        let set = usize::try_from(hash % SETS as u64).unwrap_or(0) * WAYS;
        (&self.words[set..set + WAYS], hash & !TICK_MASK)
    }

    fn refused(&self, wait: Duration) -> Problem {
        let Self { name, rate: RateLimit { per_minute, burst }, .. } = self;
        Problem::new(kinds::RATE_LIMITED)
            .detail(format!(
                "the {name} limit allows a burst of {burst} requests and {per_minute} per minute"
            ))
            .with("limit", *name)
            .retry_after(wait)
    }
}

/// Returns the bucket in `set` that has this client tag, with its current value. If there is none, returns
/// the fullest bucket, which the caller evicts.
fn find(set: &[AtomicU64], tag: u64) -> Option<(&AtomicU64, u64)> {
    let seen = set.iter().map(|word| (word, word.load(Ordering::Relaxed)));
    seen.min_by_key(|(_word, seen)| if seen & !TICK_MASK == tag { 0 } else { 1 + (seen & TICK_MASK) })
}

fn ticks(time: Duration) -> u64 {
    let ticks = time.as_nanos() * u128::from(TICKS_PER_SECOND) / 1_000_000_000;
    u64::try_from(ticks).map_or(TICK_MASK, |ticks| ticks & TICK_MASK)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn bucket_allows_a_burst_and_refills() {
        let buckets = Buckets::new("test", RateLimit { per_minute: 120, burst: 10 });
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
        let buckets = Buckets::new("test", RateLimit { per_minute: 600, burst: 100 });
        let now = Duration::from_secs(1);
        while buckets.take("busy", now).is_ok() {}
        for newcomer in 0..SETS * WAYS * 2 {
            assert!(buckets.take(newcomer, now).is_ok());
        }
        assert!(buckets.take("busy", now).is_err());
    }

    #[test]
    fn forwarded_for_is_used_only_from_trusted_proxies() {
        let address = |text: &str| text.parse::<IpAddr>().unwrap();
        let limits = Limits::new(&marquee_config::Limits::default(), &["10.0.0.0/8".parse().unwrap()]);
        let headers = |lines: &[&'static str]| -> HeaderMap {
            lines.iter().map(|line| (X_FORWARDED_FOR, HeaderValue::from_static(line))).collect()
        };
        let (proxy, client) = (address("10.0.0.1"), address("203.0.113.9"));
        assert_eq!(limits.client(client, &headers(&["1.2.3.4"])), client);
        for lines in [
            &["1.2.3.4, 203.0.113.9"][..],
            &["203.0.113.9, 10.0.0.1"],
            // Some proxies append a separate header line to the client's.
            &["1.2.3.4", "203.0.113.9"],
            &["10.0.0.1", "203.0.113.9:4711", "10.0.0.1:443"],
        ] {
            assert_eq!(limits.client(proxy, &headers(lines)), client, "{lines:?}");
        }
        assert_eq!(limits.client(proxy, &headers(&["[2001:db8::1]:443"])), address("2001:db8::1"));
        assert_eq!(limits.client(proxy, &headers(&["[2001:db8::1]"])), address("2001:db8::1"));
        assert_eq!(limits.client(proxy, &headers(&["nonsense"])), proxy);
        assert_eq!(limits.client(proxy, &headers(&[])), proxy);
    }

    #[test]
    fn only_failed_sign_ins_count_and_known_browsers_are_not_locked_out() {
        let sign_in = RateLimit { per_minute: 1, burst: 2 };
        let limits = marquee_config::Limits { sign_in, ..marquee_config::Limits::default() };
        let limits = Limits::new(&limits, &[]);
        let address = |last: u8| IpAddr::from([192, 0, 2, last]);
        let is_let = |who: &str, last, is_known, error: Option<service::Error>| {
            let attempt = limits.attempt(who, address(last), is_known);
            attempt.map(|attempt| _ = attempt.judge(error.map_or(Ok(()), Err))).is_ok()
        };
        let wrong = || Some(service::Error::CredentialsWrong);
        assert!(
            (0..99).all(|nth| is_let(&format!("{nth}"), 1, false, None)),
            "successful sign-ins are not limited"
        );
        assert!(is_let("ann", 2, false, wrong()) && is_let("ann", 2, false, wrong()));
        assert!(!is_let("ann", 2, false, None), "repeated failures are blocked");
        assert!(
            is_let("bob", 2, false, None) && is_let("ann", 3, false, None),
            "other accounts and networks are not blocked"
        );
        // An attacker with many networks hits the per-account limit, but cannot lock out Ann's known browser.
        let tries = (4..99).filter(|last| is_let("ann", *last, false, wrong())).count();
        assert_eq!((tries, is_let("ann", 100, false, None)), (8, false));
        assert!(is_let("ann", 100, true, wrong()) && is_let("ann", 101, true, wrong()));
        assert!(!is_let("ann", 102, true, None), "a known browser is limited too");
        let many = (0..99).filter(|nth| is_let(&format!("{nth}"), 103, false, wrong())).count();
        assert_eq!(many, 10, "a network that tries many accounts is limited");
    }

    #[test]
    fn loopback_can_be_exempt() {
        let per_address = RateLimit { per_minute: 1, burst: 1 };
        let settings = marquee_config::Limits {
            per_address,
            loopback_exempt: true,
            ..marquee_config::Limits::default()
        };
        let limits = Limits::new(&settings, &[]);
        let (here, there) = ("127.0.0.1".parse().unwrap(), "192.0.2.1".parse().unwrap());
        assert!((0..3).all(|_again| matches!(limits.request(here), Ok(None))));
        assert!(matches!(limits.request(there), Ok(Some(_))));
        assert_eq!(limits.request(there).unwrap_err().code(), "rate-limited");
    }
}
