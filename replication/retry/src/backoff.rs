//! Delays between retries.

use std::time::Duration;

/// A retry schedule. It has no state, so it also suits work whose failure count is stored elsewhere.
#[derive(Debug, Clone, Copy)]
pub enum Backoff {
    /// The delay doubles with each retry.
    Exponential {
        /// The delay before the first retry.
        first: Duration,
        /// The upper limit of every delay.
        max: Duration,
    },
    /// One delay for each retry. The last one repeats.
    Steps(&'static [Duration]),
}

impl Backoff {
    /// Creates a schedule whose delay starts at `first` and doubles with each retry, up to `max`.
    #[must_use]
    pub const fn exponential(first: Duration, max: Duration) -> Self {
        Self::Exponential { first, max }
    }

    /// The delay before a retry. The first retry has the number 0.
    #[must_use]
    pub fn delay(self, retry: u32) -> Duration {
        match self {
            Self::Exponential { first, max } => first.saturating_mul(2_u32.saturating_pow(retry)).min(max),
            Self::Steps(steps) => steps.get(retry as usize).or(steps.last()).copied().unwrap_or_default(),
        }
    }

    /// The same as [`delay`](Self::delay), in milliseconds.
    #[must_use]
    pub fn delay_ms(self, retry: u32) -> u64 {
        u64::try_from(self.delay(retry).as_millis()).unwrap_or(u64::MAX)
    }

    /// Returns a cursor over the schedule's delays, for a retry loop that does not count its failures itself.
    #[must_use]
    pub const fn delays(self) -> Delays {
        Delays { backoff: self, retry: 0 }
    }
}

/// A position in a [`Backoff`] schedule.
#[derive(Debug, Clone, Copy)]
pub struct Delays {
    backoff: Backoff,
    retry: u32,
}

impl Delays {
    /// Returns the next delay and advances.
    pub fn advance(&mut self) -> Duration {
        let delay = self.peek();
        self.retry = self.retry.saturating_add(1);
        delay
    }

    /// Returns the next delay without advancing.
    #[must_use]
    pub fn peek(&self) -> Duration {
        self.backoff.delay(self.retry)
    }

    /// Returns to the first delay, usually after a success.
    pub const fn reset(&mut self) {
        self.retry = 0;
    }
}

/// Shortens a delay by up to `fraction` (0 to 1) of its length, so that calls that failed together are not retried together.
#[must_use]
pub fn jitter(delay: Duration, fraction: f64, [random]: [u8; 1]) -> Duration {
    delay.mul_f64(1.0 - fraction + fraction * f64::from(random) / 256.0)
}

#[cfg(test)]
mod tests {
    use super::*;

    const SECOND: Duration = Duration::from_secs(1);

    #[test]
    fn exponential_delays_double_up_to_the_limit() {
        let backoff = Backoff::exponential(SECOND, 5 * SECOND);
        let mut delays = backoff.delays();
        assert_eq!([(); 5].map(|()| delays.advance().as_secs()), [1, 2, 4, 5, 5]);
        delays.reset();
        assert_eq!(delays.peek(), SECOND);
        assert_eq!(backoff.delay_ms(u32::MAX), 5_000);
    }

    #[test]
    fn the_last_step_repeats() {
        let backoff = Backoff::Steps(&[SECOND, Duration::MAX]);
        assert_eq!([0, 1, 2].map(|retry| backoff.delay_ms(retry)), [1_000, u64::MAX, u64::MAX]);
    }

    #[test]
    fn jitter_only_shortens() {
        let shortened = [0, 128, 255].map(|random| jitter(1_024 * SECOND, 0.25, [random]).as_secs());
        assert_eq!(shortened, [768, 896, 1_023]);
    }
}
