//! A circuit breaker: it opens after consecutive failures, and after a while one probe decides whether it closes.

use std::time::Duration;

use tokio::time::Instant;

use crate::Backoff;

/// When a breaker opens, and for how long.
#[derive(Debug, Clone, Copy)]
pub struct BreakerPolicy {
    /// The number of consecutive failures that opens the breaker.
    pub failures_to_open: u32,
    /// How long the breaker stays open. Each failed probe call advances to the next delay of the schedule.
    pub open_for: Backoff,
    /// How long a probe blocks other calls. With `None`, it blocks them until its outcome is reported.
    pub probe_timeout: Option<Duration>,
}

/// The state of a breaker, for metrics and operators.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum BreakerState {
    /// Calls pass.
    Closed,
    /// Calls are rejected until the delay is over.
    Open,
    /// One call tests whether the service has recovered; the others are rejected.
    Probing,
}

/// How a permitted call ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CallOutcome {
    /// The service responded, even if with a rejection.
    Answered,
    /// The service failed or did not respond.
    Failed,
    /// The call was cancelled before the outcome was known.
    Abandoned,
}

/// Permission for one call. Return it with [`Breaker::end`].
#[derive(Clone, Copy, Debug)]
pub struct Permit {
    generation: u64,
}

/// Stops calls to a service that keeps failing.
#[derive(Debug)]
pub struct Breaker {
    policy: BreakerPolicy,
    phase: BreakerPhase,
    /// Counts changes of phase, so that calls permitted in an earlier phase can be ignored.
    generation: u64,
}

#[derive(Debug, Clone, Copy)]
enum BreakerPhase {
    Closed { failures: u32 },
    Open { until: Instant, failed_probes: u32 },
    Probing { until: Option<Instant>, failed_probes: u32 },
}

impl Breaker {
    /// Creates a closed breaker, which permits calls.
    #[must_use]
    pub const fn new(policy: BreakerPolicy) -> Self {
        Self { policy, phase: BreakerPhase::Closed { failures: 0 }, generation: 0 }
    }

    /// Returns the current state. A breaker reports `Open` even after its delay has passed, until the next
    /// call starts as the probe.
    #[must_use]
    pub const fn state(&self) -> BreakerState {
        match self.phase {
            BreakerPhase::Closed { .. } => BreakerState::Closed,
            BreakerPhase::Open { .. } => BreakerState::Open,
            BreakerPhase::Probing { .. } => BreakerState::Probing,
        }
    }

    /// How long a caller should wait, or `None` if a call would be permitted now.
    #[must_use]
    pub fn retry_after(&self, now: Instant) -> Option<Duration> {
        match self.phase {
            BreakerPhase::Closed { .. } => None,
            BreakerPhase::Open { until, .. } | BreakerPhase::Probing { until: Some(until), .. } => {
                (now < until).then(|| until - now)
            }
            BreakerPhase::Probing { until: None, failed_probes } => {
                Some(self.policy.open_for.delay(failed_probes))
            }
        }
    }

    /// Requests permission for a call. If the breaker is not closed, the permitted call becomes the probe
    /// that tests whether the service has recovered.
    ///
    /// # Errors
    /// Returns how long to wait if the breaker is open or a probe is in progress.
    pub fn begin(&mut self, now: Instant) -> Result<Permit, Duration> {
        if let Some(wait) = self.retry_after(now) {
            return Err(wait);
        }
        if let BreakerPhase::Open { failed_probes, .. } | BreakerPhase::Probing { failed_probes, .. } =
            self.phase
        {
            let until = self.policy.probe_timeout.map(|timeout| now + timeout);
            self.enter_phase(BreakerPhase::Probing { until, failed_probes });
        }
        Ok(Permit { generation: self.generation })
    }

    /// Records the outcome of a call, unless the state has changed since the call was permitted.
    pub fn end(&mut self, permit: Permit, outcome: CallOutcome, now: Instant) {
        if permit.generation == self.generation {
            self.record(outcome, now);
        }
    }

    /// Records an outcome for a caller that does not keep its permit. An open breaker ignores it.
    pub fn record(&mut self, outcome: CallOutcome, now: Instant) {
        let BreakerPolicy { failures_to_open, open_for, .. } = self.policy;
        let open =
            |failed_probes| BreakerPhase::Open { until: now + open_for.delay(failed_probes), failed_probes };
        match (self.phase, outcome) {
            (BreakerPhase::Closed { .. }, CallOutcome::Answered) => {
                self.phase = BreakerPhase::Closed { failures: 0 }
            }
            (BreakerPhase::Closed { failures }, CallOutcome::Failed) if failures + 1 < failures_to_open => {
                self.phase = BreakerPhase::Closed { failures: failures + 1 };
            }
            (BreakerPhase::Closed { .. }, CallOutcome::Failed) => self.enter_phase(open(0)),
            (BreakerPhase::Probing { .. }, CallOutcome::Answered) => {
                self.enter_phase(BreakerPhase::Closed { failures: 0 })
            }
            (BreakerPhase::Probing { failed_probes, .. }, CallOutcome::Failed) => {
                self.enter_phase(open(failed_probes.saturating_add(1)));
            }
            // The probe gave no result, so reopen without a delay and let the next call be the probe.
            (BreakerPhase::Probing { failed_probes, .. }, CallOutcome::Abandoned) => {
                self.enter_phase(BreakerPhase::Open { until: now, failed_probes });
            }
            (BreakerPhase::Closed { .. }, CallOutcome::Abandoned) | (BreakerPhase::Open { .. }, _) => {}
        }
    }

    const fn enter_phase(&mut self, phase: BreakerPhase) {
        self.phase = phase;
        self.generation += 1;
    }
}

#[cfg(test)]
mod tests {
    use super::CallOutcome::{Abandoned, Answered, Failed};
    use super::*;

    const OPEN_DURATION: Duration = Duration::from_secs(2);
    const POLICY: BreakerPolicy = BreakerPolicy {
        failures_to_open: 3,
        open_for: Backoff::exponential(OPEN_DURATION, OPEN_DURATION),
        probe_timeout: None,
    };

    fn tripped_breaker(policy: BreakerPolicy, now: Instant) -> Breaker {
        let mut breaker = Breaker::new(policy);
        (0..policy.failures_to_open).for_each(|_failure| breaker.record(Failed, now));
        breaker
    }

    #[test]
    fn only_consecutive_failures_open_it() {
        let now = Instant::now();
        let mut breaker = Breaker::new(POLICY);
        for outcome in [Failed, Failed, Answered, Failed, Abandoned, Failed, Failed] {
            assert_eq!(breaker.state(), BreakerState::Closed);
            let permit = breaker.begin(now).unwrap();
            breaker.end(permit, outcome, now);
        }
        assert_eq!(breaker.state(), BreakerState::Open);
        assert_eq!(breaker.begin(now + OPEN_DURATION / 2).unwrap_err(), OPEN_DURATION / 2);
    }

    #[test]
    fn one_probe_decides() {
        let now = Instant::now();
        for (outcome, state) in
            [(Answered, BreakerState::Closed), (Failed, BreakerState::Open), (Abandoned, BreakerState::Open)]
        {
            let mut breaker = tripped_breaker(POLICY, now);
            let later = now + OPEN_DURATION;
            let probe = breaker.begin(later).unwrap();
            assert_eq!(
                breaker.begin(later + 9 * OPEN_DURATION).unwrap_err(),
                OPEN_DURATION,
                "a call during the probe"
            );
            breaker.end(probe, outcome, later);
            assert_eq!(breaker.state(), state);
            assert_eq!(breaker.begin(later).is_ok(), outcome != Failed, "{outcome:?}");
        }
    }

    #[test]
    fn calls_permitted_before_it_opened_are_ignored() {
        let now = Instant::now();
        let mut breaker = Breaker::new(BreakerPolicy { failures_to_open: 1, ..POLICY });
        let first = breaker.begin(now).unwrap();
        let second = breaker.begin(now).unwrap();
        breaker.end(first, Failed, now);
        breaker.end(second, Answered, now);
        assert_eq!(breaker.state(), BreakerState::Open);
        let probe = breaker.begin(now + OPEN_DURATION).unwrap();
        breaker.end(second, Failed, now + OPEN_DURATION);
        assert_eq!(breaker.state(), BreakerState::Probing);
        breaker.end(probe, Answered, now + OPEN_DURATION);
        assert_eq!(breaker.state(), BreakerState::Closed);
    }

    #[test]
    fn failed_probes_lengthen_the_delay_and_lost_probes_time_out() {
        let start = Instant::now();
        let seconds = Duration::from_secs;
        let at = |after| start + seconds(after);
        let open_for = Backoff::exponential(seconds(30), seconds(100));
        let mut breaker =
            tripped_breaker(BreakerPolicy { open_for, probe_timeout: Some(seconds(10)), ..POLICY }, start);
        breaker.record(Failed, at(1));
        breaker.record(Answered, at(1));
        assert_eq!(breaker.retry_after(at(29)), Some(seconds(1)), "an open breaker ignores outcomes");
        breaker.begin(at(30)).unwrap();
        assert_eq!(breaker.retry_after(at(31)), Some(seconds(9)), "the probe blocks other calls");
        for (failed_at, delay) in [(32, 60), (92, 100)] {
            breaker.record(Failed, at(failed_at));
            assert_eq!(breaker.retry_after(at(failed_at)), Some(seconds(delay)));
            breaker.begin(at(failed_at + delay)).unwrap();
        }
        breaker.begin(at(202)).expect("the probe has timed out");
        breaker.record(Answered, at(203));
        assert_eq!(breaker.state(), BreakerState::Closed);
    }
}
