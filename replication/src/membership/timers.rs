//! The queue of timers requested by foca. Every timer is delivered.

use std::collections::BTreeMap;

use foca::Timer;
use tokio::time::Instant;

use super::identity::Identity;

/// Timers ordered by deadline, then by insertion order.
#[derive(Default)]
pub(super) struct Timers {
    waiting: BTreeMap<(Instant, u64), Timer<Identity>>,
    asked: u64,
}

impl Timers {
    pub(super) fn add(&mut self, due: Instant, timer: Timer<Identity>) {
        self.asked += 1;
        self.waiting.insert((due, self.asked), timer);
    }

    /// Returns the earliest deadline.
    pub(super) fn next(&self) -> Option<Instant> {
        self.waiting.first_key_value().map(|((due, _asked), _timer)| *due)
    }

    /// Removes and returns the earliest timer if it is due.
    pub(super) fn take(&mut self, now: Instant) -> Option<Timer<Identity>> {
        let first = self.waiting.first_entry()?;
        (first.key().0 <= now).then(|| first.remove())
    }
}
