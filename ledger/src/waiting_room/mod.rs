//! Scheduled waiting rooms.
//!
//! The ledger stores nothing about a waiting visitor. Each visitor has a *place*, a number that orders the queue, and
//! the room has one threshold: places below it are admitted. A performance with a room accepts a hold only with a
//! [`RoomPass`] for an admitted place. Tills and resellers use other commands and need no pass.
//!
//! The rows are in the record table, so they move with their venue.

pub mod on_sales;
pub(crate) mod rules;

use marquee_schema::Stored;
use serde::Deserialize;

use crate::command::Secret;
use crate::holds::hold::CustomerKey;
use crate::ids::{HoldId, PerformanceId};
use crate::recovery::rollback;
use crate::store::error::FatalError;
use crate::store::read::Reader;
use crate::store::rows::{OfficeRows, group_scope};

/// Delay between the start of the sale and the draw. It covers clock differences between nodes, so that nobody can
/// enter the draw after seeing its seed.
pub const DRAW_DELAY_MS: u64 = 3_000;
/// Minimum lifetime of a pass, in milliseconds of room time.
pub const PASS_LIFETIME_MS: u64 = 10 * 60_000;
/// Maximum number of performances that can share the room of another performance.
pub const SHARING_PERFORMANCES_MAX: usize = 20;
/// Maximum length of the organizer's message, in characters.
pub const MESSAGE_CHARS_MAX: usize = 300;
/// Valid values of [`RoomSettings::admissions_per_minute`].
pub const ADMISSIONS_PER_MINUTE_RANGE: std::ops::RangeInclusive<u32> = 1..=1_000_000;

/// Expiry times are rounded up to a multiple of this, which bounds the size of a room's record.
const EXPIRY_STEP_MS: u64 = 30_000;
/// Interval at which the leader advances room time while a pass is valid.
const HEARTBEAT_MS: u64 = 10_000;
/// The most room time that one command adds. A longer gap means that the group could not sell.
const ROOM_TIME_STEP_MS_MAX: u64 = 15_000;

/// A waiting room for performances of one venue.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 10, fields = 8)]
pub struct WaitingRoom {
    /// Unique id. A room that is deleted and scheduled again gets another id, which invalidates its tokens.
    pub id: u128,
    /// The performances that need a pass, in ascending order. Never empty.
    pub performances: Vec<PerformanceId>,
    /// The organizer's settings.
    pub settings: RoomSettings,
    /// The seed of the draw. Only its hash may be published until `is_drawn` is set.
    pub seed: Secret,
    /// Whether the draw is closed and its seed is public.
    pub is_drawn: bool,
    /// Whether the organizer has stopped admissions. Existing passes stay valid.
    pub is_paused: bool,
    /// The organizer's message to waiting visitors, or an empty string.
    pub message: String,
    /// The places that are admitted.
    pub admissions: Admissions,
}

/// The organizer's settings for a room.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 10, fields = 2)]
pub struct RoomSettings {
    /// Upper limit on the admission rate. `None` leaves the rate to the leader.
    pub admissions_per_minute: Option<u32>,
    /// Whether joining requires an account with a confirmed e-mail address.
    pub require_account: bool,
}

/// The range of places that have a valid pass. Both ends only increase.
#[derive(Debug, Clone, Default, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 10, fields = 5)]
pub struct Admissions {
    /// Places below this value have been admitted.
    pub threshold: u64,
    /// The passes of places below this value have expired.
    pub expired_below: u64,
    /// Room time in milliseconds. It advances only with commands, so it stops while the group has no quorum.
    room_ms: u64,
    /// Time of the last advance, in Unix milliseconds.
    advanced_at_ms: u64,
    /// Future values of `expired_below`, each preceded by the room time at which it takes effect.
    expiries: Vec<(u64, u64)>,
}

impl Admissions {
    /// Raises the threshold to `threshold` if that is higher, advances room time and expires passes.
    pub fn advance(&mut self, threshold: u64, now_ms: u64) {
        self.room_ms += now_ms.saturating_sub(self.advanced_at_ms).min(ROOM_TIME_STEP_MS_MAX);
        self.advanced_at_ms = now_ms;
        let due = self.expiries.partition_point(|(at_ms, _below)| *at_ms <= self.room_ms);
        if let Some((_at_ms, below)) = self.expiries.drain(..due).next_back() {
            self.expired_below = below;
        }
        if threshold > self.threshold {
            self.threshold = threshold;
            let expires_ms = (self.room_ms + PASS_LIFETIME_MS).next_multiple_of(EXPIRY_STEP_MS);
            self.expiries.retain(|(at_ms, _below)| *at_ms != expires_ms);
            self.expiries.push((expires_ms, threshold));
        }
    }

    /// Returns whether room time must be advanced. It is never due once all passes have expired.
    #[must_use]
    pub fn is_heartbeat_due(&self, now_ms: u64) -> bool {
        !self.expiries.is_empty() && now_ms.abs_diff(self.advanced_at_ms) >= HEARTBEAT_MS
    }

    /// Returns whether `place` is admitted and its pass has not expired.
    #[must_use]
    pub fn admits(&self, place: u64) -> bool {
        (self.expired_below..self.threshold).contains(&place)
    }
}

/// The contents of a pass. The node verifies the pass's signature before it submits the command.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 10, fields = 3)]
pub struct RoomPass {
    /// The id of the room that issued the pass.
    pub room: u128,
    /// The visitor who joined the queue. Every hold with this pass counts toward that visitor's limits.
    pub owner: CustomerKey,
    /// The visitor's place in the queue.
    pub place: u64,
}

/// An operation on the room of a performance.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum RoomCommand {
    /// Creates the room, or changes its settings. An existing room keeps its seed and its queue.
    #[stored(since = 10, fields = 3)]
    Schedule {
        /// The new settings.
        settings: RoomSettings,
        /// The other performances that share the room. `None` keeps the current ones.
        shared_with: Option<Vec<PerformanceId>>,
        /// The seed for a new room.
        seed: Secret,
    },
    /// Pauses or resumes admissions, or replaces the message. `None` keeps the current value.
    #[stored(since = 10, fields = 2)]
    Control {
        /// Whether admissions are stopped.
        is_paused: Option<bool>,
        /// The message to waiting visitors.
        message: Option<String>,
    },
    /// Closes the draw if it is due, advances room time and raises the threshold. The threshold stays where it is
    /// before the draw, while the room is paused, and if the new value is lower.
    #[stored(since = 10, fields = 2)]
    Advance {
        /// The id of the room for which the threshold was computed.
        room: u128,
        /// The new threshold.
        threshold: u64,
    },
    /// Deletes the room for all of its performances.
    #[stored(since = 10)]
    Close,
}

/// The id of a performance's room.
#[derive(Stored, Deserialize)]
#[stored(since = 10)]
pub(crate) struct RoomLink(pub(crate) u128);

/// The holds that were placed with one visitor's pass. Holds that have ended are removed when the next one is added.
#[derive(Default, Stored, Deserialize)]
#[stored(since = 10)]
pub(crate) struct PassHolds(pub(crate) Vec<HoldId>);

pub(crate) fn read_room(
    rows: &impl OfficeRows,
    performance: PerformanceId,
) -> Result<Option<WaitingRoom>, FatalError> {
    let Some(RoomLink(id)) = rows.one(performance.0, 0)? else { return Ok(None) };
    rows.one(group_scope(performance.partition()), id)
}

impl Reader<'_> {
    /// Returns the scheduled room of a performance.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn waiting_room(&self, performance: PerformanceId) -> Result<Option<WaitingRoom>, FatalError> {
        self.open_office_table()?.map_or(Ok(None), |rows| read_room(rows, performance))
    }

    /// Returns the scheduled rooms of all venues. Reads at least one row per venue that has a box office.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn waiting_rooms(&self) -> Result<Vec<WaitingRoom>, FatalError> {
        let Some(rows) = self.open_office_table()? else { return Ok(Vec::new()) };
        let mut rooms = Vec::new();
        for venue in rollback::office_partitions(rows)? {
            rooms.extend(rows.all::<WaitingRoom>(group_scope(venue))?.into_iter().map(|(_id, room)| room));
        }
        Ok(rooms)
    }
}
