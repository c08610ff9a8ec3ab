//! Progress of venue moves, for operators. The coordinating leader keeps it in memory, so it resets on
//! failover.

use std::collections::BTreeMap;
use std::time::Duration;

#[doc(hidden)]
pub use crate::compat::migration::progress::*;
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};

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

/// Current and recent moves coordinated by this node.
#[derive(Default)]
pub struct MoveTracker(Mutex<BTreeMap<u32, MoveProgress>>);

impl MoveTracker {
    /// Returns the progress of a venue's latest move.
    #[must_use]
    pub fn progress(&self, venue: u32) -> Option<MoveProgress> {
        self.0.lock().get(&venue).cloned()
    }

    pub(super) fn begin(&self, venue: u32, epoch: u64, attempt: u64) {
        let mut moves = self.0.lock();
        let earlier = moves.get(&venue).filter(|earlier| earlier.epoch == epoch);
        let halted = earlier.and_then(|earlier| earlier.halted.clone());
        // A venue frozen by an earlier attempt stays frozen, but the duration so far is lost.
        moves.insert(venue, MoveProgress { epoch, attempt, halted, ..MoveProgress::default() });
        if moves.len() > MAX_TRACKED_MOVES {
            let over = moves.iter().find(|(known, progress)| {
                **known != venue && matches!(progress.phase, MovePhase::Done | MovePhase::CalledOff)
            });
            if let Some(over) = over.map(|(venue, _progress)| *venue) {
                moves.remove(&over);
            }
        }
    }

    pub(super) fn set_phase(&self, venue: u32, phase: MovePhase) {
        self.update(venue, |progress| progress.phase = phase);
    }

    pub(super) fn record_sent(&self, venue: u32, count: u64, is_round: bool) {
        self.update(venue, |progress| {
            progress.sent += count;
            progress.rounds += u32::from(is_round);
        });
    }

    pub(super) fn record_freeze_duration(&self, venue: u32, frozen: Duration) {
        let frozen_ms = u64::try_from(frozen.as_millis()).unwrap_or(u64::MAX);
        self.update(venue, |progress| progress.frozen_ms = Some(frozen_ms));
    }

    pub(super) fn record_interruption(&self, venue: u32, why: &str) {
        self.update(venue, |progress| progress.halted = Some(why.to_owned()));
    }

    fn update(&self, venue: u32, change: impl FnOnce(&mut MoveProgress)) {
        if let Some(progress) = self.0.lock().get_mut(&venue) {
            change(progress);
        }
    }
}
