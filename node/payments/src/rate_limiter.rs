//! An adaptive rate limiter that learns a gateway's limit from its rejections.
//!
//! Gateways limit the calls per second of an account, and the nodes share that limit without coordinating.
//! The rate is therefore not configured. A node starts limiting after the first rejection, slows down with
//! each further one, and speeds up with each accepted call.

use std::time::Duration;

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

/// An adaptive rate limiter that assigns each gateway call a start time.
#[derive(Debug)]
pub(super) struct AdaptiveRateLimiter {
    per_second: Option<f64>,
    /// The earliest start of the next call.
    next: Instant,
    deaf_until: Instant,
}

impl AdaptiveRateLimiter {
    pub(super) fn new(now: Instant) -> Self {
        Self { per_second: None, next: now, deaf_until: now }
    }

    /// Reserves a start time for a call. If the wait would exceed `WAIT_MAX`, returns the wait as an error.
    pub(super) fn reserve_slot(&mut self, now: Instant) -> Result<Instant, Duration> {
        let turn = self.next.max(now);
        if turn - now > WAIT_MAX {
            return Err(turn - now);
        }
        if let Some(per_second) = self.per_second {
            self.next = turn + Duration::from_secs_f64(1.0 / per_second);
        }
        Ok(turn)
    }

    /// Records an accepted call.
    pub(super) fn record_success(&mut self) {
        self.per_second =
            self.per_second.map(|pace| pace + RATE_INCREASE).filter(|per_second| *per_second < RATE_MAX);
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
        let (mut taken, mut refused) = (0, 0);
        let (mut second, mut in_second) = (0, 0);
        let mut now = begin;
        while now < begin + Duration::from_secs(60) {
            now = pace.reserve_slot(now).unwrap() + Duration::from_micros(500);
            if (now - begin).as_secs() != second {
                (second, in_second) = ((now - begin).as_secs(), 0);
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
