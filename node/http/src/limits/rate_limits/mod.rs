//! Rate limits per IP address, account and e-mail address.
//!
//! Each limit is a table of token buckets (`buckets`). A node decides from its own tables alone. In a cluster, the
//! nodes also charge their tables with each other's use (`sharing`).

mod allowances;
mod buckets;
mod sharing;

use std::hash::Hash;
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use axum::http::{HeaderMap, HeaderName};
use marquee_config::RateLimit;
use marquee_services::holds::unpaid_limit::ClientNetwork;
use marquee_services::problem::{Problem, kinds};

pub(crate) use self::allowances::Allowance;
pub(crate) use self::buckets::RemainingQuota;
pub use self::buckets::TokenBuckets;
pub use self::sharing::UsageExchange;
use crate::limits::body_budget::{BodyBudget, BodyReservation};
use crate::limits::concurrency_limits::{ConcurrencyLimiter, ConcurrencyPermit};
use crate::limits::large_bodies::LargeBodyQueue;

const X_FORWARDED_FOR: HeaderName = HeaderName::from_static("x-forwarded-for");

/// Factor by which the per-network and per-account sign-in limits exceed the limit for one account on one
/// network. A whole office mistypes passwords more often than one person does.
const SIGN_IN_LIMIT_FACTOR: u32 = 5;

/// `Retry-After` for a client whose network has too many open connections or streams.
const CONCURRENCY_RETRY_AFTER: Duration = Duration::from_secs(5);

/// Multiplier of the per-IP limit for images and assets, because one page loads dozens of them.
const IMAGE_LIMIT_FACTOR: u32 = 30;
/// Rate limit for one box office clerk, scanner or reseller. It is high because a row of turnstiles may share
/// one key.
const STAFF_RATE_LIMIT: RateLimit = RateLimit { per_minute: 12_000, burst: 1_000 };

/// A rate limit that holds across the cluster. Nodes exchange the numbers, so the order is fixed.
#[derive(Debug, Clone, Copy)]
enum SharedLimit {
    Address,
    Images,
    Account,
    SignIn,
    SignInByNetwork,
    SignInByAccount,
    SignUp,
    QueueJoins,
}

/// The state of all rate and concurrency limits.
#[derive(Debug)]
pub struct RateLimiter {
    /// Indexed by [`SharedLimit`].
    shared: [TokenBuckets; 8],
    /// Not shared, because one leader handles all requests of a box office.
    members: TokenBuckets,
    connections: Arc<ConcurrencyLimiter>,
    streams: Arc<ConcurrencyLimiter>,
    bodies: Arc<BodyBudget>,
    pub(super) large_bodies: LargeBodyQueue,
    loopback_exempt: bool,
    trusted_proxies: Vec<marquee_config::Network>,
}

impl RateLimiter {
    /// Creates the limits with every bucket full.
    #[must_use]
    pub fn new(limits: &marquee_config::Limits, trusted_proxies: &[marquee_config::Network]) -> Self {
        let RateLimit { per_minute, burst } = limits.sign_in;
        let many = RateLimit {
            per_minute: per_minute.saturating_mul(SIGN_IN_LIMIT_FACTOR),
            burst: burst.saturating_mul(SIGN_IN_LIMIT_FACTOR),
        };
        let images = RateLimit {
            per_minute: limits.per_address.per_minute.saturating_mul(IMAGE_LIMIT_FACTOR),
            burst: limits.per_address.burst.saturating_mul(IMAGE_LIMIT_FACTOR),
        };
        // Each join is a chance in a draw, so this limit grows only if `per_address` exceeds its default.
        let queue_joins = RateLimit {
            per_minute: (limits.per_address.per_minute / 3).max(600),
            burst: (limits.per_address.burst / 20).max(200),
        };
        Self {
            shared: [
                TokenBuckets::new("address", limits.per_address),
                TokenBuckets::new("pictures", images),
                TokenBuckets::new("account", limits.per_account),
                TokenBuckets::new("sign-in", limits.sign_in),
                TokenBuckets::new("network", many),
                TokenBuckets::new("email", many),
                TokenBuckets::new("sign-up", many),
                TokenBuckets::new("queue", queue_joins),
            ],
            members: TokenBuckets::new("member", STAFF_RATE_LIMIT),
            connections: ConcurrencyLimiter::new(limits.connections_per_address, limits.connections),
            streams: ConcurrencyLimiter::new(limits.streams_per_address, limits.streams),
            bodies: BodyBudget::new(limits),
            large_bodies: LargeBodyQueue::new(),
            loopback_exempt: limits.loopback_exempt,
            trusted_proxies: trusted_proxies.to_vec(),
        }
    }

    /// Prepares the limits for a [`UsageExchange`] with the nodes that have the same secret. A standalone node
    /// passes `None`.
    #[must_use]
    pub fn with_cluster_secret(mut self, secret: Option<&[u8; 32]>) -> Self {
        if let Some(secret) = secret {
            let key = blake3::derive_key("marquee 2026 rate limits", secret);
            self.shared.iter_mut().for_each(|buckets| buckets.enable_sharing(key));
        }
        self
    }

    /// Counts a request as `cost` requests against one allowance of its IP address.
    ///
    /// # Errors
    /// `rate-limited` if the limit is exceeded.
    pub(crate) fn count_request(
        &self,
        address: IpAddr,
        allowance: Allowance,
        cost: u32,
    ) -> Result<Option<RemainingQuota>, Problem> {
        let network = ClientNetwork::from_ip(address);
        match allowance {
            Allowance::Visitors => self.take_tokens(SharedLimit::Address, network, address, cost),
            // Shared caches store files, so their responses report no quota.
            Allowance::Files => {
                self.take_tokens(SharedLimit::Images, network, address, cost).map(|_quota| None)
            }
            Allowance::Sessions
            | Allowance::UnverifiedStaff
            | Allowance::StaffAccounts
            | Allowance::OfficeKeys => {
                self.take_tokens(SharedLimit::Address, (network, allowance as u8), address, cost)
            }
        }
    }

    /// Counts a request as `cost` requests against the limit of its account.
    ///
    /// # Errors
    /// `rate-limited` if the limit is exceeded.
    pub(crate) fn count_account_request(
        &self,
        account: u128,
        address: IpAddr,
        cost: u32,
    ) -> Result<Option<RemainingQuota>, Problem> {
        self.take_tokens(SharedLimit::Account, account, address, cost)
    }

    /// Removes one request from an account's count.
    pub(crate) fn uncount_account_request(&self, account: u128, address: IpAddr) {
        self.return_token(SharedLimit::Account, account, address);
    }

    /// Counts a request against the limit of a box office member.
    pub(crate) fn count_staff_request(&self, member: (u128, u64)) -> Result<(), Problem> {
        self.members
            .take(member, self.members.now())
            .map(drop)
            .map_err(|wait| self.members.rate_limited_problem(wait))
    }

    /// Removes a successful request with a box office key from its IP address's count. The key's own limit has
    /// counted it instead.
    pub(crate) fn uncount_key_request(&self, address: IpAddr, allowance: Allowance) {
        self.return_token(SharedLimit::Address, (ClientNetwork::from_ip(address), allowance as u8), address);
    }

    /// Counts an authentication attempt for `who`, a normalized e-mail address or an account id. The attempt
    /// stays counted unless it succeeds. Three limits apply: one per pair of network and account, and higher
    /// ones per network and per account. A browser that has signed in to the account before (`is_known`) uses
    /// a separate bucket, so that other clients cannot lock it out.
    ///
    /// # Errors
    /// `rate-limited` after too many failed attempts.
    pub fn start_auth_attempt(
        &self,
        who: &str,
        address: IpAddr,
        is_known: bool,
    ) -> Result<AuthAttempt<'_>, Problem> {
        let mut attempt = AuthAttempt { taken: Vec::new() };
        if self.is_exempt(address) {
            return Ok(attempt);
        }
        let network = ClientNetwork::from_ip(address);
        // A previous holder of the account can empty this bucket, so fall back to the other limits.
        if is_known
            && attempt.take_token(self.buckets(SharedLimit::SignIn), (who, None::<ClientNetwork>)).is_ok()
        {
            return Ok(attempt);
        }
        attempt.take_token(self.buckets(SharedLimit::SignIn), (who, Some(network)))?;
        attempt.take_token(self.buckets(SharedLimit::SignInByNetwork), network)?;
        attempt.take_token(self.buckets(SharedLimit::SignInByAccount), who)?;
        Ok(attempt)
    }

    /// Counts a sign-up.
    ///
    /// # Errors
    /// `rate-limited` after too many sign-ups from the network.
    pub(crate) fn count_sign_up(&self, address: IpAddr) -> Result<(), Problem> {
        self.take_tokens(SharedLimit::SignUp, ClientNetwork::from_ip(address), address, 1).map(drop)
    }

    /// Counts a new place in a scheduled waiting room.
    ///
    /// # Errors
    /// `rate-limited` after too many joins from the network.
    pub(crate) fn count_queue_join(&self, network: ClientNetwork) -> Result<(), Problem> {
        let buckets = self.buckets(SharedLimit::QueueJoins);
        buckets.take(network, buckets.now()).map(drop).map_err(|wait| buckets.rate_limited_problem(wait))
    }

    /// Returns the network of an IP address, or `None` if it is exempt from the limits.
    #[must_use]
    pub fn limited_network(&self, address: IpAddr) -> Option<ClientNetwork> {
        (!self.is_exempt(address)).then(|| ClientNetwork::from_ip(address))
    }

    /// Counts a connection from `peer` until the returned guard is dropped. Trusted proxies are exempt
    /// because they carry the connections of all their clients.
    ///
    /// # Errors
    /// `rate-limited` if the network has too many open connections.
    pub(crate) fn acquire_connection_slot(&self, peer: IpAddr) -> Result<Option<ConcurrencyPermit>, Problem> {
        match self.is_trusted_proxy(peer) {
            true => Ok(None),
            false => self.acquire_slot(&self.connections, peer, "connections"),
        }
    }

    /// Counts a live seat map stream from this IP address until the returned guard is dropped.
    ///
    /// # Errors
    /// `rate-limited` if the network has too many open streams.
    pub fn acquire_stream_slot(&self, address: IpAddr) -> Result<Option<ConcurrencyPermit>, Problem> {
        self.acquire_slot(&self.streams, address, "live seat maps")
    }

    /// Reserves memory for a request body until the returned guard is dropped.
    ///
    /// # Errors
    /// `overloaded` if the node's budget or the network's share of it is used up.
    pub(crate) fn reserve_body(&self, address: IpAddr, bytes: usize) -> Result<BodyReservation, Problem> {
        self.bodies.reserve(self.limited_network(address), bytes).ok_or_else(Problem::overloaded)
    }

    fn acquire_slot(
        &self,
        shares: &Arc<ConcurrencyLimiter>,
        address: IpAddr,
        what: &str,
    ) -> Result<Option<ConcurrencyPermit>, Problem> {
        if self.is_exempt(address) {
            return Ok(None);
        }
        shares.try_acquire(address).map(Some).ok_or_else(|| {
            Problem::new(kinds::RATE_LIMITED)
                .detail(format!(
                    "at most {} concurrent {what} are allowed per network",
                    shares.max_per_network()
                ))
                .with_extension("limit", what)
                .retry_after(CONCURRENCY_RETRY_AFTER)
        })
    }

    fn is_trusted_proxy(&self, address: IpAddr) -> bool {
        self.trusted_proxies.iter().any(|network| network.contains(address))
    }

    fn is_exempt(&self, address: IpAddr) -> bool {
        self.loopback_exempt && address.is_loopback()
    }

    fn buckets(&self, limit: SharedLimit) -> &TokenBuckets {
        &self.shared[limit as usize]
    }

    fn return_token(&self, limit: SharedLimit, who: impl Hash, address: IpAddr) {
        if !self.is_exempt(address) {
            let buckets = self.buckets(limit);
            buckets.return_token(buckets.hash_client(who));
        }
    }

    fn take_tokens(
        &self,
        limit: SharedLimit,
        who: impl Hash,
        address: IpAddr,
        cost: u32,
    ) -> Result<Option<RemainingQuota>, Problem> {
        if self.is_exempt(address) {
            return Ok(None);
        }
        let buckets = self.buckets(limit);
        buckets
            .take_hashed(buckets.hash_client(who), cost, buckets.now())
            .map(Some)
            .map_err(|wait| buckets.rate_limited_problem(wait))
    }

    /// Returns the client's IP address: the TCP peer or, behind a trusted proxy, an `X-Forwarded-For` entry.
    /// The last entry that is not a trusted proxy is used, across all header lines, because the client can
    /// forge the entries before it.
    pub(crate) fn client_ip(&self, peer: IpAddr, headers: &HeaderMap) -> IpAddr {
        if !self.is_trusted_proxy(peer) {
            return peer;
        }
        let lines: Vec<&str> =
            headers.get_all(X_FORWARDED_FOR).iter().map(|line| line.to_str().unwrap_or_default()).collect();
        let mut client = peer;
        for hop in lines.iter().rev().flat_map(|line| line.rsplit(',')).map_while(parse_forwarded_ip) {
            client = hop;
            if !self.is_trusted_proxy(hop) {
                break;
            }
        }
        client
    }
}

/// An authentication attempt. It counts against the limits as a failure unless `return_tokens` is called.
#[derive(Debug)]
#[must_use]
pub struct AuthAttempt<'l> {
    taken: Vec<(&'l TokenBuckets, u64)>,
}

impl<'l> AuthAttempt<'l> {
    fn take_token(&mut self, buckets: &'l TokenBuckets, who: impl Hash) -> Result<(), Problem> {
        let who = buckets.hash_client(who);
        match buckets.take_hashed(who, 1, buckets.now()) {
            Ok(_standing) => {
                self.taken.push((buckets, who));
                Ok(())
            }
            Err(wait) => {
                // An attempt that was rate-limited is not a failed attempt.
                self.return_tokens();
                Err(buckets.rate_limited_problem(wait))
            }
        }
    }

    pub(crate) fn return_tokens(&mut self) {
        self.taken.drain(..).for_each(|(buckets, who)| buckets.return_token(who));
    }
}

/// Parses one `X-Forwarded-For` entry. Some proxies add the port, or brackets around IPv6 addresses.
fn parse_forwarded_ip(text: &str) -> Option<IpAddr> {
    let text = text.trim().trim_matches('"');
    let with_port = || text.parse::<SocketAddr>().map(|address| address.ip());
    let in_brackets = || text.trim_start_matches('[').trim_end_matches(']').parse();
    text.parse().or_else(|_no_address| with_port()).ok().or_else(|| in_brackets().ok())
}

#[cfg(test)]
mod tests {
    use axum::http::HeaderValue;

    use super::*;

    #[test]
    fn forwarded_for_is_used_only_from_trusted_proxies() {
        let address = |text: &str| text.parse::<IpAddr>().unwrap();
        let limits = RateLimiter::new(&marquee_config::Limits::default(), &["10.0.0.0/8".parse().unwrap()]);
        let headers = |lines: &[&'static str]| -> HeaderMap {
            lines.iter().map(|line| (X_FORWARDED_FOR, HeaderValue::from_static(line))).collect()
        };
        let proxy = address("10.0.0.1");
        let client = address("203.0.113.9");
        assert_eq!(limits.client_ip(client, &headers(&["1.2.3.4"])), client);
        for lines in [
            &["1.2.3.4, 203.0.113.9"][..],
            &["203.0.113.9, 10.0.0.1"],
            // Some proxies append a separate header line to the client's.
            &["1.2.3.4", "203.0.113.9"],
            &["10.0.0.1", "203.0.113.9:4711", "10.0.0.1:443"],
        ] {
            assert_eq!(limits.client_ip(proxy, &headers(lines)), client, "{lines:?}");
        }
        assert_eq!(limits.client_ip(proxy, &headers(&["[2001:db8::1]:443"])), address("2001:db8::1"));
        assert_eq!(limits.client_ip(proxy, &headers(&["[2001:db8::1]"])), address("2001:db8::1"));
        assert_eq!(limits.client_ip(proxy, &headers(&["nonsense"])), proxy);
        assert_eq!(limits.client_ip(proxy, &headers(&[])), proxy);
    }

    #[test]
    fn only_failed_sign_ins_count_and_known_browsers_are_not_locked_out() {
        let sign_in = RateLimit { per_minute: 1, burst: 2 };
        let limits = marquee_config::Limits { sign_in, ..marquee_config::Limits::default() };
        let limits = RateLimiter::new(&limits, &[]);
        let address = |last: u8| IpAddr::from([192, 0, 2, last]);
        let is_let = |who: &str, last, is_known, is_wrong: bool| {
            let attempt = limits.start_auth_attempt(who, address(last), is_known);
            attempt.map(|mut attempt| (!is_wrong).then(|| attempt.return_tokens())).is_ok()
        };
        assert!(
            (0..99).all(|nth| is_let(&format!("{nth}"), 1, false, false)),
            "successful sign-ins are not limited"
        );
        assert!(is_let("ann", 2, false, true) && is_let("ann", 2, false, true));
        assert!(!is_let("ann", 2, false, false), "repeated failures are blocked");
        assert!(
            is_let("bob", 2, false, false) && is_let("ann", 3, false, false),
            "other accounts and networks are not blocked"
        );
        // An attacker with many networks hits the per-account limit, but cannot lock out Ann's known browser.
        let tries = (4..99).filter(|last| is_let("ann", *last, false, true)).count();
        assert_eq!((tries, is_let("ann", 100, false, false)), (8, false));
        assert!(is_let("ann", 100, true, true) && is_let("ann", 101, true, true));
        assert!(!is_let("ann", 102, true, false), "a known browser is limited too");
        let many = (0..99).filter(|nth| is_let(&format!("{nth}"), 103, false, true)).count();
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
        let limits = RateLimiter::new(&settings, &[]);
        let here = "127.0.0.1".parse().unwrap();
        let there = "192.0.2.1".parse().unwrap();
        assert!((0..3).all(|_again| matches!(limits.count_request(here, Allowance::Visitors, 1), Ok(None))));
        assert!(matches!(limits.count_request(there, Allowance::Visitors, 1), Ok(Some(_))));
        assert_eq!(limits.count_request(there, Allowance::Visitors, 1).unwrap_err().code(), "rate-limited");
    }
}
