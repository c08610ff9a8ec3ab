//! Tracks the times at which this node could not run, so that it does not mistake them for a failed leader.
//!
//! A stall is a late wakeup of the heartbeat timer. Stalls postpone only pre-votes, so they cannot affect Raft's safety.

use std::collections::VecDeque;
use std::time::Duration;

use parking_lot::Mutex;
use tokio::time::Instant;

/// The longest time by which stalls postpone an election.
pub(super) const ALLOWANCE_MAX: Duration = Duration::from_secs(3);
/// Shorter delays fit within the shortest lease.
const STALL_MIN: Duration = Duration::from_millis(100);
/// How long a stall is remembered.
const WINDOW: Duration = Duration::from_secs(30);

/// A node's recent stalls. There are none until it is enabled.
#[derive(Default)]
pub(super) struct StallTracker(Mutex<History>);

#[derive(Default)]
struct History {
    is_enabled: bool,
    /// When the sleeping timer should wake up.
    due: Option<Instant>,
    stalls: VecDeque<Stall>,
}

#[derive(Clone, Copy)]
struct Stall {
    end: Instant,
    length: Duration,
}

impl StallTracker {
    pub(super) fn enable(&self) {
        self.0.lock().is_enabled = true;
    }

    pub(super) fn is_enabled(&self) -> bool {
        self.0.lock().is_enabled
    }

    pub(super) fn expect_wakeup(&self, due: Instant) {
        let mut history = self.0.lock();
        history.due = history.is_enabled.then(|| due.max(Instant::now()));
    }

    pub(super) fn record_wakeup(&self) {
        let mut history = self.0.lock();
        let stalls = history.recent().collect();
        history.stalls = stalls;
        history.due = None;
    }

    /// Returns the length of the second longest recent stall. A single stall predicts no other.
    pub(super) fn recurring(&self) -> Duration {
        let mut lengths: Vec<Duration> = self.0.lock().recent().map(|stall| stall.length).collect();
        lengths.sort_unstable();
        lengths.into_iter().nth_back(1).unwrap_or_default()
    }

    /// Returns how much of a peer's `silence` starvation can explain: this node's stalls during it, and two more at
    /// the peer, which may share the cause.
    pub(super) fn allowance(&self, silence: Duration) -> Duration {
        let stalled: Duration = self
            .0
            .lock()
            .recent()
            .filter(|stall| stall.end.elapsed() < silence)
            .map(|stall| stall.length)
            .sum();
        (stalled + self.recurring() * 2).min(ALLOWANCE_MAX)
    }

    /// Returns whether there were stalls, and `silence` is within the lease if they are allowed for.
    pub(super) fn explains(&self, silence: Duration, lease: Duration) -> bool {
        let allowance = self.allowance(silence);
        !allowance.is_zero() && silence < lease + allowance
    }
}

impl History {
    /// Includes a wakeup that is overdue now, because other tasks can run before the timer after a stall.
    fn recent(&self) -> impl Iterator<Item = Stall> {
        let current = self.due.map(|due| Stall { end: Instant::now(), length: due.elapsed() });
        let stalls = self.stalls.iter().copied().chain(current);
        stalls.filter(|stall| stall.length >= STALL_MIN && stall.end.elapsed() < WINDOW)
    }
}

#[cfg(test)]
mod tests {
    use tokio::time::advance;

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn only_recurring_stalls_have_a_lasting_effect() {
        let tracker = StallTracker::default();
        let second = Duration::from_secs(1);
        tracker.enable();
        for (during, afterward) in [(second, Duration::ZERO), (ALLOWANCE_MAX, second * 2)] {
            tracker.expect_wakeup(Instant::now());
            advance(second).await;
            assert_eq!(tracker.allowance(second), during);
            tracker.record_wakeup();
            advance(second * 2).await;
            assert_eq!(tracker.allowance(second), afterward);
        }
        assert_eq!(tracker.allowance(WINDOW), ALLOWANCE_MAX);
        advance(WINDOW).await;
        assert_eq!(tracker.allowance(WINDOW * 2), Duration::ZERO);
    }
}
