//! The status that the leader publishes, and the answers that any node derives from it.

use marquee_ledger::PerformanceId;
use marquee_ledger::holds::hold::CustomerKey;
use marquee_ledger::waiting_room::{DRAW_DELAY_MS, RoomPass, RoomSettings, WaitingRoom};
use serde::{Deserialize, Serialize};

use super::{DRAW_END, QueueKey, RollingSample, Sample, Token, arrival_place, seed_commitment};

/// Bounds of the interval between a visitor's polls, in seconds.
const POLL_SECONDS_MIN: u64 = 1;
const POLL_SECONDS_MAX: u64 = 30;
/// The target rate of polls right after the draw, in the whole cluster.
const DRAW_POLLS_PER_SECOND: u64 = 10_000;

/// The kind of room that a performance has.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum RoomMode {
    /// There is no room, and every visitor is admitted.
    Open,
    /// The leader started a room because of overload. It exists only in the leader's memory.
    Unscheduled,
    /// The organizer scheduled a room, and passes are mandatory.
    Scheduled,
}

/// Whether a room's performances can still be sold.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum SaleState {
    /// Seats are free or held. The sale may not have started yet.
    Selling,
    /// No seat is free or held.
    SoldOut,
    /// The sale has ended.
    Over,
    /// The performances are canceled.
    Canceled,
}

/// The state of the sale, summed over a room's performances.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Sale {
    /// The state of the performance that is furthest from ending.
    pub state: SaleState,
    /// The earliest start of sales, in Unix milliseconds.
    pub opens_at_ms: u64,
    /// Seats and standing places that are available.
    pub free_seats: u64,
    /// Seats and standing places that are held, and may become available again.
    pub held_seats: u64,
}

/// The public state of a room. Its size is bounded, whatever the length of the queue.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RoomStatus {
    /// The kind of room.
    pub mode: RoomMode,
    /// The id of a scheduled room, or else of the performance.
    pub room: u128,
    /// The performances that share the room.
    pub performances: Vec<PerformanceId>,
    /// The organizer's settings.
    pub settings: RoomSettings,
    /// The state of the sale.
    pub sale: Sale,
    /// The hash of a scheduled room's seed.
    pub commitment: Option<[u8; 32]>,
    /// A scheduled room's seed, after the draw.
    pub seed: Option<u128>,
    /// Whether the organizer has stopped admissions.
    pub is_paused: bool,
    /// The organizer's message, or an empty string.
    pub message: String,
    /// Places below this value are admitted.
    pub threshold: u64,
    /// The tokens and passes of places below this value have expired.
    pub expired_below: u64,
    /// The estimated number of waiting visitors.
    pub waiting: u64,
    /// A uniform sample of their places, in ascending order. It is complete for a short queue.
    pub places: Vec<u64>,
    /// The waiting visitors of a short queue, so that every node gives an owner the same place. Empty for a long one.
    pub known: Sample,
    /// The current limit on admissions per minute. The leader sets it from its `Controller`.
    pub per_minute: u32,
}

/// The response to a visitor who joins or polls.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct QueueAnswer {
    /// The signed token for the next poll.
    pub token: String,
    /// The signed pass, once the visitor is admitted.
    pub pass: Option<String>,
    /// The estimated position, counted from 1, or 0 once the visitor is admitted.
    pub position: u64,
    /// The estimated wait. `None` while nobody is being admitted.
    pub wait_seconds: Option<u64>,
    /// The time after which the visitor should poll again.
    pub poll_seconds: u64,
}

/// The reason why a visitor gets neither a position nor a pass.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum QueueError {
    /// The token belongs to another room, or to a room that was replaced.
    #[error("the token belongs to another waiting room")]
    OtherRoom,
    /// The visitor was admitted, and the pass has expired.
    #[error("the token has expired")]
    Expired,
    /// Waiting is pointless. The state is never [`SaleState::Selling`].
    #[error("no tickets are left for sale")]
    Closed(SaleState),
}

impl RoomStatus {
    /// Builds the status of `room`. `waiting` must not contain admitted visitors.
    #[must_use]
    pub fn new(mode: RoomMode, room: &WaitingRoom, sale: Sale, waiting: &Sample) -> Self {
        let has_draw = mode == RoomMode::Scheduled;
        let seed = (has_draw && room.is_drawn).then_some(room.seed.0);
        Self {
            mode,
            room: room.id,
            performances: room.performances.clone(),
            settings: room.settings,
            sale,
            commitment: has_draw.then(|| seed_commitment(room.seed.0)),
            seed,
            is_paused: room.is_paused,
            message: room.message.clone(),
            threshold: room.admissions.threshold,
            expired_below: room.admissions.expired_below,
            waiting: waiting.count(),
            places: waiting.places(seed),
            known: if waiting.is_exact() { waiting.clone() } else { Sample::default() },
            per_minute: 0,
        }
    }

    /// Returns whether the room has a draw whose seed is still secret.
    #[must_use]
    pub fn awaits_draw(&self) -> bool {
        self.mode == RoomMode::Scheduled && self.seed.is_none()
    }

    /// Returns whether the threshold may rise.
    #[must_use]
    pub fn is_admitting(&self, now_ms: u64) -> bool {
        !self.is_paused && !self.awaits_draw() && now_ms >= self.sale.opens_at_ms && self.sale.free_seats > 0
    }

    /// Returns when a visitor should poll for the draw's result. The polls of a crowd are spread out.
    fn seconds_until_draw_poll(&self, visitor: u64, now_ms: u64) -> u64 {
        let until_draw_ms = self.sale.opens_at_ms.saturating_add(DRAW_DELAY_MS).saturating_sub(now_ms);
        let spread_seconds = (self.waiting / DRAW_POLLS_PER_SECOND + 1).min(POLL_SECONDS_MAX);
        until_draw_ms / 1_000 + 1 + visitor % spread_seconds
    }

    /// Returns the number of visitors that each sampled place stands for.
    pub(super) fn weight(&self) -> f64 {
        if self.places.is_empty() { 1.0 } else { self.waiting as f64 / self.places.len() as f64 }
    }

    /// Returns the estimated number of waiting visitors in the draw, if the sample is not exact and has any. Their
    /// places are uniform between the threshold and [`DRAW_END`].
    pub(super) fn sampled_draw_count(&self) -> Option<f64> {
        let sampled = self.places.partition_point(|place| *place < DRAW_END);
        (sampled > 0 && self.waiting > self.places.len() as u64).then(|| sampled as f64 * self.weight())
    }

    /// Estimates the position of a waiting visitor. `local` has the arrivals that the leader does not know yet.
    fn position(&self, place: Option<u64>, local: &RollingSample) -> u64 {
        // Before the draw, everybody can expect to end up in the middle.
        let Some(place) = place else { return self.waiting / 2 + 1 };
        let ahead = match self.sampled_draw_count() {
            Some(count) if place < DRAW_END => {
                count * (place - self.threshold) as f64 / (DRAW_END - self.threshold) as f64
            }
            Some(_) | None if self.awaits_draw() => self.waiting as f64,
            Some(_) | None => self.places.partition_point(|other| *other < place) as f64 * self.weight(),
        };
        let unreported = self.places.last().map_or(self.threshold, |last| last.saturating_add(1));
        let unreported = if unreported < place { local.count_arrivals(unreported..place) } else { 0 };
        (ahead.round() as u64).saturating_add(unreported + 1)
    }
}

impl QueueKey {
    /// Creates the token of a visitor who has none. The caller must enforce
    /// [`require_account`](RoomSettings::require_account). `local` is this node's sample of the room.
    #[must_use]
    pub fn join(
        &self,
        status: &RoomStatus,
        local: &RollingSample,
        performance: PerformanceId,
        owner: CustomerKey,
        now_ms: u64,
    ) -> Token {
        let is_in_draw = status.awaits_draw() && now_ms < status.sale.opens_at_ms;
        let token = self.token(status.room, performance, owner, if is_in_draw { 0 } else { now_ms });
        // An owner who joins again keeps the earlier place, if this node has it in its sample.
        let earlier = local.joined_ms(token.visitor).map(|joined_ms| Token { joined_ms, ..token });
        let is_waiting =
            |earlier: &Token| earlier.place(status.seed).is_none_or(|place| place >= status.threshold);
        earlier.filter(is_waiting).unwrap_or(token)
    }

    /// Answers the holder of a verified token, and adds a waiting visitor to this node's sample.
    ///
    /// # Errors
    /// If the token is not valid for the room of `performance`, or if no tickets are left for a waiting visitor.
    pub fn answer(
        &self,
        status: &RoomStatus,
        local: &mut RollingSample,
        performance: PerformanceId,
        mut token: Token,
        now_ms: u64,
    ) -> Result<QueueAnswer, QueueError> {
        if token.room != status.room {
            if status.mode == RoomMode::Scheduled || token.performance != performance {
                return Err(QueueError::OtherRoom);
            }
            // The organizer deleted the room in which the visitor was waiting.
            token = self.join(status, local, performance, token.owner, now_ms);
        }
        // The owner may have joined at another node first.
        let earlier_ms = status.known.joined_ms(token.visitor).unwrap_or(u64::MAX);
        token.joined_ms = token.joined_ms.min(earlier_ms);
        let place = match status.mode {
            RoomMode::Open => Some(arrival_place(token.joined_ms, token.visitor)),
            RoomMode::Unscheduled | RoomMode::Scheduled => token.place(status.seed),
        };
        let signed = self.sign_token(&token);
        if let Some(place) = place.filter(|place| status.mode == RoomMode::Open || *place < status.threshold)
        {
            if place < status.expired_below {
                return Err(QueueError::Expired);
            }
            let pass = Some(self.sign_pass(&RoomPass { room: status.room, owner: token.owner, place }));
            return Ok(QueueAnswer {
                token: signed,
                pass,
                position: 0,
                wait_seconds: Some(0),
                poll_seconds: 0,
            });
        }
        if status.sale.state != SaleState::Selling {
            return Err(QueueError::Closed(status.sale.state));
        }
        local.insert(token.visitor, token.joined_ms);
        let position = status.position(place, local);
        let seconds = position.saturating_mul(60).div_ceil(status.per_minute.max(1).into());
        let until_poll = match status.sale.opens_at_ms.checked_sub(now_ms) {
            _ if status.awaits_draw() => status.seconds_until_draw_poll(token.visitor, now_ms),
            Some(until_open_ms) => until_open_ms / 1_000,
            None => seconds / 2,
        };
        Ok(QueueAnswer {
            token: signed,
            pass: None,
            position,
            wait_seconds: status.is_admitting(now_ms).then_some(seconds),
            poll_seconds: until_poll.clamp(POLL_SECONDS_MIN, POLL_SECONDS_MAX),
        })
    }
}
