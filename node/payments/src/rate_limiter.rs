//! An adaptive rate limiter that learns a gateway's limit from its rejections.
//!
//! Gateways limit the calls per second of an account, and other software may use the same account. The rate is
//! therefore not configured. A node starts limiting after the first rejection, lowers its estimate of the limit
//! with each further one, and raises it with each accepted call.
//!
//! The nodes of a cluster exchange their [`Demand`]. They average their estimates, and each uses the part of the
//! limit that matches its part of the demand.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use tokio::time::Instant;

/// The rate after the first rejection, in calls per second.
const INITIAL_RATE: f64 = 100.0;
const RATE_MIN: f64 = 1.0;
/// Once the rate reaches this many calls per second, limiting is switched off.
const RATE_MAX: f64 = 1_000.0;
/// The factor by which a rejection lowers the rate.
const RATE_DECREASE_FACTOR: f64 = 0.7;
/// The rate increase per accepted call, which adds up to about 10 % per second.
const RATE_INCREASE: f64 = 0.1;
/// After the rate is lowered, further rejections do not lower it again for this long, because those calls
/// started at the old rate.
const DECREASE_COOLDOWN: Duration = Duration::from_secs(1);
/// The longest `Retry-After` from a gateway or proxy that is honored. Longer ones are capped, because buyers
/// are waiting.
const RETRY_AFTER_MAX: Duration = Duration::from_secs(60);
/// The longest time that a call waits for the rate limiter. A call that would wait longer fails immediately,
/// because its result might no longer be needed by then.
const WAIT_MAX: Duration = Duration::from_secs(5);

/// One node's use of a gateway endpoint.
#[derive(Debug, Clone, Copy, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct Demand {
    /// Calls requested since the previous exchange, plus calls that wait for their start time.
    pub(super) calls: u32,
    /// The node's estimate of the account's limit, in calls per second.
    limit: Option<f64>,
}

/// An adaptive rate limiter that assigns each gateway call a start time.
#[derive(Debug)]
pub(super) struct AdaptiveRateLimiter {
    /// The estimated limit of the whole account.
    per_second: Option<f64>,
    /// Calls requested since the last exchange.
    calls: u32,
    /// The demand of this node and of all others at the last exchange.
    own_demand: u32,
    peer_demand: f64,
    /// The earliest start of the next call.
    next: Instant,
    deaf_until: Instant,
}

impl AdaptiveRateLimiter {
    pub(super) fn new(now: Instant) -> Self {
        Self { per_second: None, calls: 0, own_demand: 0, peer_demand: 0.0, next: now, deaf_until: now }
    }

    /// Reserves a start time for a call. If the wait would exceed `WAIT_MAX`, returns the wait as an error.
    pub(super) fn reserve_slot(&mut self, now: Instant) -> Result<Instant, Duration> {
        self.calls = self.calls.saturating_add(1);
        let turn = self.next.max(now);
        if turn - now > WAIT_MAX {
            return Err(turn - now);
        }
        if let Some(per_second) = self.own_rate() {
            self.next = turn + Duration::from_secs_f64(1.0 / per_second);
        }
        Ok(turn)
    }

    /// Records an accepted call.
    pub(super) fn record_success(&mut self) {
        // This node sees only its own part of the accepted calls.
        let raised =
            self.per_second.zip(self.own_rate()).map(|(limit, own)| limit + RATE_INCREASE * limit / own);
        self.per_second = raised.filter(|per_second| *per_second < RATE_MAX);
    }

    /// Takes in the other nodes' latest demand and returns this node's. Call it at the same interval on all nodes.
    pub(super) fn exchange_demand(&mut self, now: Instant, peers: &[Demand]) -> Demand {
        let waiting = self.next.saturating_duration_since(now).min(WAIT_MAX).as_secs_f64()
            * self.own_rate().unwrap_or(0.0);
        self.own_demand = std::mem::take(&mut self.calls).saturating_add(waiting as u32);
        self.peer_demand = peers.iter().map(|peer| f64::from(peer.calls)).sum();
        // A busier node has tested the limit more often, so its estimate weighs more.
        let own = Demand { calls: self.own_demand, limit: self.per_second };
        let mut sum = 0.0_f64;
        let mut weight = 0.0_f64;
        for demand in peers.iter().chain([&own]) {
            if let Some(limit) = demand.limit {
                sum += limit * f64::from(demand.calls);
                weight += f64::from(demand.calls);
            }
        }
        if 2.0 * weight < f64::from(own.calls) + self.peer_demand {
            // Most calls pass without a limit, so an estimate is outdated unless a recent rejection supports it.
            self.per_second = self.per_second.filter(|_limit| now < self.deaf_until + WAIT_MAX);
        } else if weight > 0.0 {
            self.per_second = Some((sum / weight).clamp(RATE_MIN, RATE_MAX));
        }
        own
    }

    /// Returns this node's part of the limit. Calls since the last exchange count, so that a node that was idle
    /// gets its part at once.
    fn own_rate(&self) -> Option<f64> {
        let own = f64::from(self.own_demand.max(self.calls).max(1));
        self.per_second.map(|limit| (limit * (own / (own + self.peer_demand))).max(RATE_MIN))
    }

    /// Records a rate-limit rejection and its optional `Retry-After`.
    pub(super) fn record_rejection(&mut self, now: Instant, retry_after: Option<Duration>) {
        self.next = self.next.max(now + retry_after.unwrap_or_default().min(RETRY_AFTER_MAX));
        if now >= self.deaf_until {
            self.per_second = Some(
                (self.per_second.map_or(INITIAL_RATE, |pace| pace * RATE_DECREASE_FACTOR)).max(RATE_MIN),
            );
            self.deaf_until = now + DECREASE_COOLDOWN;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Simulates one minute of overload against a gateway that allows `allowed` calls per second. Returns the
    /// accepted and rejected counts.
    fn simulate_minute(allowed: u32) -> (u32, u32) {
        let begin = Instant::now();
        let mut pace = AdaptiveRateLimiter::new(begin);
        let mut taken = 0;
        let mut refused = 0;
        let mut second = 0;
        let mut in_second = 0;
        let mut now = begin;
        while now < begin + Duration::from_secs(60) {
            now = pace.reserve_slot(now).unwrap() + Duration::from_micros(500);
            if (now - begin).as_secs() != second {
                second = (now - begin).as_secs();
                in_second = 0;
            }
            in_second += 1;
            if in_second > allowed {
                refused += 1;
                pace.record_rejection(now, None);
            } else {
                taken += 1;
                pace.record_success();
            }
        }
        (taken, refused)
    }

    #[test]
    fn rate_approaches_gateway_limit_with_few_rejections() {
        for allowed in [25, 100, 400] {
            let (taken, refused) = simulate_minute(allowed);
            assert!(taken > allowed * 60 * 6 / 10, "{allowed}: {taken} taken");
            assert!(refused < taken / 4, "{allowed}: {refused} refused, {taken} taken");
        }
        let (taken, refused) = simulate_minute(u32::MAX);
        assert!(taken > 100_000 && refused == 0, "no limit should apply without a rejection");
    }

    /// Returns each node's rate after the first node was rejected and the nodes have exchanged their demand.
    fn divided_rates(calls: [u32; 3]) -> [f64; 3] {
        let now = Instant::now();
        let mut nodes = calls.map(|_calls| AdaptiveRateLimiter::new(now));
        nodes[0].record_rejection(now, None);
        let mut published = [Demand::default(); 3];
        for _round in 0..2 {
            for (index, node) in nodes.iter_mut().enumerate() {
                node.calls = calls[index];
                let peers = [published[(index + 1) % 3], published[(index + 2) % 3]];
                published[index] = node.exchange_demand(now, &peers);
            }
        }
        nodes.map(|node| node.own_rate().unwrap().round())
    }

    #[test]
    fn nodes_divide_the_limit_by_demand() {
        assert_eq!(divided_rates([300, 150, 50]), [60.0, 30.0, 10.0]);
        assert_eq!(divided_rates([200, 0, 0]), [INITIAL_RATE, RATE_MIN, RATE_MIN]);
    }

    #[test]
    fn outdated_estimate_of_a_quiet_node_slows_nobody() {
        let start = Instant::now();
        let mut quiet = AdaptiveRateLimiter::new(start);
        let mut busy = AdaptiveRateLimiter::new(start);
        quiet.record_rejection(start, None);
        let now = start + Duration::from_secs(3_600);
        quiet.calls = 1;
        busy.calls = 500;
        let outdated = quiet.exchange_demand(now, &[]);
        let unlimited = busy.exchange_demand(now, &[outdated]);
        quiet.exchange_demand(now, &[unlimited]);
        assert_eq!((quiet.own_rate(), busy.own_rate()), (None, None));
    }

    #[test]
    fn retry_after_is_honored_and_capped() {
        let now = Instant::now();
        let mut pace = AdaptiveRateLimiter::new(now);
        pace.record_rejection(now, Some(Duration::from_secs(3)));
        assert_eq!(pace.reserve_slot(now), Ok(now + Duration::from_secs(3)));
        pace.record_rejection(now, Some(Duration::from_secs(86_400)));
        assert_eq!(pace.reserve_slot(now), Err(Duration::from_secs(60)));
        let later = now + Duration::from_secs(61);
        assert_eq!(pace.reserve_slot(later), Ok(later));
    }
}
