//! Decides whether a worker counts as failing, and when it last succeeded.

use std::time::Duration;

use tokio::time::Instant;

use super::{WorkerId, WorkerStatus};

/// The minimum number of consecutive failures before a worker is reported as failing.
const FAILURE_THRESHOLD: u32 = 3;
/// Errors are normal during an election, so they count only after this long without a success.
const ERROR_GRACE_PERIOD: Duration = Duration::from_secs(60);
/// Panics expire after this long without another one. Otherwise a worker with nothing left to do would never
/// recover.
const PANIC_EXPIRY: Duration = Duration::from_mins(5);

pub(super) struct Health {
    /// Rounds in progress.
    pub(super) rounds: u32,
    /// The node is shutting down.
    pub(super) is_closed: bool,
    /// The Raft leadership term in which the loop was started has ended.
    pub(super) is_deposed: bool,
    /// See [`Worker::sending_messages`](super::Worker::sending_messages).
    pub(super) sends_messages: bool,
    /// Leadership transfers in progress. Only workers that send messages count them.
    pub(super) transfers: u32,
    last_success: Instant,
    /// Consecutive errors.
    errors: u32,
    streak: Option<PanicStreak>,
    restarts: u64,
    panics: u64,
}

/// Consecutive panics and unexpected exits.
#[derive(Clone, Copy)]
struct PanicStreak {
    length: u32,
    last: Instant,
    /// Whether the panics came from single items rather than the whole loop. Such a streak ends only by
    /// expiring, because other items keep succeeding meanwhile.
    is_of_items: bool,
}

impl Default for Health {
    fn default() -> Self {
        Self {
            rounds: 0,
            is_closed: false,
            is_deposed: false,
            sends_messages: false,
            transfers: 0,
            last_success: Instant::now(),
            errors: 0,
            streak: None,
            restarts: 0,
            panics: 0,
        }
    }
}

impl Health {
    pub(super) fn status(&mut self, id: WorkerId) -> WorkerStatus {
        self.refresh();
        let since_success = self.last_success.elapsed();
        let is_failing = self.streak.is_some_and(|streak| streak.length >= FAILURE_THRESHOLD)
            || (self.errors >= FAILURE_THRESHOLD && since_success >= ERROR_GRACE_PERIOD);
        WorkerStatus { id, is_failing, since_success, restarts: self.restarts, panics: self.panics }
    }

    pub(super) fn begin_round(&mut self) {
        self.refresh();
        self.rounds += 1;
    }

    pub(super) fn record_success(&mut self) {
        self.refresh();
        self.errors = 0;
        self.streak = self.streak.filter(|streak| streak.is_of_items);
        if !self.is_crashing() {
            self.last_success = Instant::now();
        }
    }

    pub(super) fn record_error(&mut self) {
        self.refresh();
        self.errors = self.errors.saturating_add(1);
    }

    /// Records a crash of the loop. `crashes` counts recent crashes even if work succeeded in between, so
    /// that a crash loop is reported.
    pub(super) fn record_crash(&mut self, crashes: u32, is_panic: bool) {
        self.restarts += 1;
        self.panics += u64::from(is_panic);
        self.extend_streak(crashes, false);
    }

    pub(super) fn record_item_panic(&mut self) {
        self.panics += 1;
        self.extend_streak(1, true);
    }

    /// Returns whether recent panics are serious enough to stop `last_success` from advancing. One or two
    /// panics of single items are not.
    fn is_crashing(&self) -> bool {
        self.streak.is_some_and(|streak| !streak.is_of_items || streak.length >= FAILURE_THRESHOLD)
    }

    pub(super) const fn clear(&mut self) {
        self.errors = 0;
        self.streak = None;
    }

    fn extend_streak(&mut self, length_min: u32, is_of_items: bool) {
        self.refresh();
        let length = self.streak.map_or(0, |streak| streak.length).saturating_add(1).max(length_min);
        self.streak = Some(PanicStreak { length, last: Instant::now(), is_of_items });
    }

    /// Accounts for elapsed time: old panics expire, and idling without a failure counts as success.
    fn refresh(&mut self) {
        self.streak = self.streak.filter(|streak| streak.last.elapsed() < PANIC_EXPIRY);
        if self.rounds == 0 && self.errors == 0 && !self.is_crashing() {
            self.last_success = Instant::now();
        }
    }
}
