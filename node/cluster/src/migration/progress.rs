//! Progress of venue moves, for operators. The coordinating leader keeps it in memory, so it resets on
//! failover.

use std::collections::BTreeMap;
use std::time::Duration;

use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use tokio::time::Instant;

/// Number of tracked moves above which finished ones are evicted.
const MAX_TRACKED_MOVES: usize = 1_000;

/// Progress of one move.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct MoveProgress {
    /// The venue's epoch after the move.
    pub epoch: u64,
    /// The current phase.
    pub phase: MovePhase,
    /// The attempt number.
    pub attempt: u64,
    /// Rows and entities sent in all rounds of this attempt.
    pub sent: u64,
    /// Number of completed copy rounds.
    pub rounds: u32,
    /// How long sales were frozen, in milliseconds. Set when the freeze ends.
    pub frozen_ms: Option<u64>,
    /// The reason for the latest interruption.
    pub halted: Option<String>,
}

/// The phase of a move.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum MovePhase {
    /// The venue is being copied while it keeps selling.
    #[default]
    Copying,
    /// Sales are frozen while the remaining data is sent.
    Frozen,
    /// The venue sells at the destination, and its rows are being deleted at the source.
    Clearing,
    /// The move is complete.
    Done,
    /// The move was cancelled.
    CalledOff,
}

impl MovePhase {
    /// Returns the name shown to operators.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Copying => "copying",
            Self::Frozen => "frozen",
            Self::Clearing => "clearing",
            Self::Done => "done",
            Self::CalledOff => "called-off",
        }
    }
}

#[derive(Default)]
struct TrackedMove {
    progress: MoveProgress,
    /// When sales were first frozen. They stay frozen between attempts.
    frozen_at: Option<Instant>,
    /// The first interruption since the move last made progress or froze the venue.
    failing_since: Option<Instant>,
}

/// Current and recent moves coordinated by this node.
#[derive(Default)]
pub struct MoveTracker(Mutex<BTreeMap<u32, TrackedMove>>);

impl MoveTracker {
    /// Returns the progress of a venue's latest move.
    #[must_use]
    pub fn progress(&self, venue: u32) -> Option<MoveProgress> {
        self.0.lock().get(&venue).map(|tracked| tracked.progress.clone())
    }

    pub(super) fn begin(&self, venue: u32, epoch: u64, attempt: u64) {
        let mut moves = self.0.lock();
        let earlier =
            moves.remove(&venue).filter(|earlier| earlier.progress.epoch == epoch).unwrap_or_default();
        let progress =
            MoveProgress { epoch, attempt, halted: earlier.progress.halted, ..MoveProgress::default() };
        moves.insert(
            venue,
            TrackedMove { progress, frozen_at: earlier.frozen_at, failing_since: earlier.failing_since },
        );
        if moves.len() > MAX_TRACKED_MOVES {
            let over = moves.iter().find(|(_venue, tracked)| {
                matches!(tracked.progress.phase, MovePhase::Done | MovePhase::CalledOff)
            });
            if let Some(over) = over.map(|(venue, _tracked)| *venue) {
                moves.remove(&over);
            }
        }
    }

    pub(super) fn set_phase(&self, venue: u32, phase: MovePhase) {
        self.update(venue, |TrackedMove { progress, frozen_at, failing_since }| {
            progress.phase = phase;
            if phase == MovePhase::Frozen {
                if frozen_at.is_none() {
                    *frozen_at = Some(Instant::now());
                    *failing_since = None;
                }
            } else if let (Some(start), MovePhase::Clearing) = (frozen_at.take(), phase) {
                progress.frozen_ms = u64::try_from(start.elapsed().as_millis()).ok();
            }
        });
    }

    pub(super) fn record_sent(&self, venue: u32, count: u64, is_round: bool) {
        self.update(venue, |TrackedMove { progress, failing_since, .. }| {
            if count > 0 && progress.phase == MovePhase::Copying {
                *failing_since = None;
            }
            progress.sent += count;
            progress.rounds += u32::from(is_round);
        });
    }

    /// Restarts the timeout of a move that is waiting for other groups' work, as long as its venue sells.
    pub(super) fn record_progress(&self, venue: u32) {
        self.update(venue, |tracked| {
            if tracked.progress.phase == MovePhase::Copying {
                tracked.failing_since = None;
            }
        });
    }

    pub(super) fn record_interruption(&self, venue: u32, why: &str) {
        self.update(venue, |tracked| {
            tracked.progress.halted = Some(why.to_owned());
            tracked.failing_since.get_or_insert_with(Instant::now);
        });
    }

    /// Returns how long a move has been failing without progress.
    pub(super) fn failing_for(&self, venue: u32, epoch: u64) -> Duration {
        let moves = self.0.lock();
        let tracked = moves.get(&venue).filter(|tracked| tracked.progress.epoch == epoch);
        tracked.and_then(|tracked| tracked.failing_since).map_or(Duration::ZERO, |since| since.elapsed())
    }

    fn update(&self, venue: u32, change: impl FnOnce(&mut TrackedMove)) {
        if let Some(tracked) = self.0.lock().get_mut(&venue) {
            change(tracked);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn only_progress_restarts_the_timeout() {
        let moves = MoveTracker::default();
        for attempt in 1..=3 {
            moves.begin(7, 1, attempt);
            moves.record_sent(7, 0, true);
            moves.record_interruption(7, "no leader");
            tokio::time::advance(Duration::from_secs(1)).await;
        }
        assert_eq!(moves.failing_for(7, 1), Duration::from_secs(3));
        assert_eq!(moves.failing_for(7, 2), Duration::ZERO, "the next move has its own timeout");
        moves.record_sent(7, 1, false);
        assert_eq!(moves.failing_for(7, 1), Duration::ZERO);
    }

    #[tokio::test(start_paused = true)]
    async fn progress_elsewhere_restarts_the_timeout_unless_the_venue_is_frozen() {
        for (phase, failing) in
            [(MovePhase::Copying, Duration::ZERO), (MovePhase::Frozen, Duration::from_secs(1))]
        {
            let moves = MoveTracker::default();
            moves.begin(7, 1, 1);
            moves.set_phase(7, phase);
            moves.record_interruption(7, "no standby");
            tokio::time::advance(Duration::from_secs(1)).await;
            moves.record_progress(7);
            assert_eq!(moves.failing_for(7, 1), failing);
        }
    }

    #[tokio::test(start_paused = true)]
    async fn the_pause_includes_interrupted_attempts() {
        let moves = MoveTracker::default();
        for attempt in 1..=2 {
            moves.begin(7, 1, attempt);
            moves.set_phase(7, MovePhase::Frozen);
            tokio::time::advance(Duration::from_millis(100)).await;
        }
        // This attempt finds that the destination already owns the venue.
        moves.begin(7, 1, 3);
        assert_eq!(moves.progress(7).unwrap().frozen_ms, None);
        moves.set_phase(7, MovePhase::Clearing);
        moves.set_phase(7, MovePhase::Done);
        assert_eq!(moves.progress(7).unwrap().frozen_ms, Some(200));
    }
}
