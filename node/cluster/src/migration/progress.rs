//! Progress of venue moves, for operators. The coordinating leader keeps it in memory, so it resets on
//! failover.

use std::collections::BTreeMap;
use std::time::Duration;

use parking_lot::Mutex;
use serde::{Deserialize, Serialize};

/// Number of tracked moves above which finished ones are evicted.
const REMEMBERED_MAX: usize = 1_000;

/// Progress of one move.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Progress {
    /// The venue's epoch after the move.
    pub epoch: u64,
    /// The current phase.
    pub phase: Phase,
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
pub enum Phase {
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

impl Phase {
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
pub struct Moves(Mutex<BTreeMap<u32, Progress>>);

impl Moves {
    /// Returns the progress of a venue's latest move.
    #[must_use]
    pub fn of(&self, venue: u32) -> Option<Progress> {
        self.0.lock().get(&venue).cloned()
    }

    pub(super) fn begin(&self, venue: u32, epoch: u64, attempt: u64) {
        let mut moves = self.0.lock();
        let earlier = moves.get(&venue).filter(|earlier| earlier.epoch == epoch);
        let halted = earlier.and_then(|earlier| earlier.halted.clone());
        // A venue frozen by an earlier attempt stays frozen, but the duration so far is lost.
        moves.insert(venue, Progress { epoch, attempt, halted, ..Progress::default() });
        if moves.len() > REMEMBERED_MAX {
            let over = moves.iter().find(|(known, progress)| {
                **known != venue && matches!(progress.phase, Phase::Done | Phase::CalledOff)
            });
            if let Some(over) = over.map(|(venue, _progress)| *venue) {
                moves.remove(&over);
            }
        }
    }

    pub(super) fn enter(&self, venue: u32, phase: Phase) {
        self.change(venue, |progress| progress.phase = phase);
    }

    pub(super) fn sent(&self, venue: u32, count: u64, is_round: bool) {
        self.change(venue, |progress| {
            progress.sent += count;
            progress.rounds += u32::from(is_round);
        });
    }

    pub(super) fn thawed(&self, venue: u32, frozen: Duration) {
        let frozen_ms = u64::try_from(frozen.as_millis()).unwrap_or(u64::MAX);
        self.change(venue, |progress| progress.frozen_ms = Some(frozen_ms));
    }

    pub(super) fn halted(&self, venue: u32, why: &str) {
        self.change(venue, |progress| progress.halted = Some(why.to_owned()));
    }

    fn change(&self, venue: u32, change: impl FnOnce(&mut Progress)) {
        if let Some(progress) = self.0.lock().get_mut(&venue) {
            change(progress);
        }
    }
}
