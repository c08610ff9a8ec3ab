//! The check in front of every request that creates a hold, and the unscheduled room that it starts under overload.
//!
//! The ledger enforces the passes of a scheduled room again, so the gate only spares the log there. An unscheduled
//! room exists only in the leader's memory, and the gate alone enforces it.

use std::collections::BTreeMap;
use std::sync::Arc;

use marquee_ledger::PerformanceId;
use marquee_ledger::command::Secret;
use marquee_ledger::holds::hold::CustomerKey;
use marquee_ledger::waiting_room::{Admissions, PASS_LIFETIME_MS, RoomPass, RoomSettings, WaitingRoom};

use super::leader::{ActiveRoom, count_unscheduled, measure_pressure, read_priced_sale};
use crate::load::WorkClass;
use crate::replica::{Failure, Replica, SnapshotId};
use crate::waiting_room::queue::{Pressure, QueueKey, RoomMode, Sale, Token, arrival_place};

/// An unscheduled room ends after it has been empty and without overload for this long.
const LINGER_MS: u64 = 15_000;
/// The number of rejected requests whose place an unscheduled room remembers. Beyond it, the room remembers only
/// one place per client, so that one IP address cannot displace all others. Beyond twice it, clients need their token.
const RETRIES_MAX: usize = 50_000;
/// An admitted place that no retry has used is forgotten after one to two of these periods.
const RETRY_RETENTION_MS: u64 = 60_000;
/// Time added to the estimated wait for the report and the next threshold, so that the first retry succeeds.
const RETRY_MARGIN_SECONDS: u64 = 2;
const RETRY_SECONDS_MAX: u64 = 60;
/// Unclaimed admissions carry over for this many seconds.
const SPARE_SECONDS_MAX: f64 = 0.25;
/// Admitted clients return in bursts. A burst uses up the admissions of at most this many later seconds.
const DEBT_SECONDS_MAX: f64 = 3.0;

/// A request that would create a hold.
#[derive(Debug, Clone, Copy)]
pub struct GateRequest<'r> {
    /// The performance of the seats.
    pub performance: PerformanceId,
    /// The pass, as the client sent it.
    pub pass: Option<&'r str>,
    /// The account or guest. It is random for a guest without a cookie.
    pub owner: CustomerKey,
    /// A value that is the same in a retry: the owner, or else the client's IP address.
    pub client: u128,
}

/// The gate's decision.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Verdict {
    /// Submit the request to the ledger, with this pass.
    Allow(Option<RoomPass>),
    /// The room is scheduled, and the client must join its queue.
    PassRequired,
    /// The client now has a place in an unscheduled room.
    Wait {
        /// The signed token of that place.
        token: String,
        /// The estimated position in the queue.
        position: u64,
        /// The time after which a retry is expected to be admitted.
        retry_seconds: u64,
    },
}

/// A room that the leader started because of overload. It has no draw.
pub(super) struct UnscheduledRoom {
    pub(super) room: WaitingRoom,
    /// The tokens of rejected requests by client and place, for clients that retry without a token.
    retries: BTreeMap<(u128, u64), Token>,
    /// The highest place that the gate has given out.
    last_place: u64,
    /// The time of the last cleanup of `retries`, and the threshold at that time.
    cleaned: (u64, u64),
    /// The last time at which the room was needed.
    needed_ms: u64,
    /// The node's rate of holds when the room started.
    pub(super) initial_holds_per_second: f64,
    spare: SpareAdmissions,
    /// The last snapshot in which the performance had free seats and no scheduled room. The end of sales changes no
    /// snapshot, so the gate may learn of it only at the room's next step.
    selling_in: Option<SnapshotId>,
}

/// The part of the admission rate that admitted clients do not use, because they have given up. A token bucket.
struct SpareAdmissions {
    /// Negative after a burst of admitted clients.
    balance: f64,
    refilled_ms: u64,
}

impl SpareAdmissions {
    fn refill(&mut self, per_second: f64, now_ms: u64) {
        let added = per_second * now_ms.saturating_sub(self.refilled_ms) as f64 / 1_000.0;
        let balance = self.balance.max(-per_second * DEBT_SECONDS_MAX) + added;
        self.balance = balance.min((per_second * SPARE_SECONDS_MAX).max(1.0));
        self.refilled_ms = now_ms;
    }

    /// Counts a request of an admitted client.
    fn claim(&mut self) {
        self.balance -= 1.0;
    }

    /// Takes an unclaimed admission, if there is one.
    fn take(&mut self) -> bool {
        let is_available = self.balance >= 1.0;
        if is_available {
            self.claim();
        }
        is_available
    }
}

impl UnscheduledRoom {
    fn new(performance: PerformanceId, initial_holds_per_second: f64, now_ms: u64) -> Self {
        let mut room = empty_room(performance);
        room.admissions.advance(arrival_place(now_ms, 0), now_ms);
        // Recent tokens stay valid, such as those of the previous leader's room.
        room.admissions.expired_below = arrival_place(now_ms.saturating_sub(PASS_LIFETIME_MS), 0);
        Self {
            room,
            retries: BTreeMap::new(),
            last_place: 0,
            cleaned: (now_ms, 0),
            needed_ms: now_ms,
            initial_holds_per_second,
            spare: SpareAdmissions { balance: 0.0, refilled_ms: now_ms },
            selling_in: None,
        }
    }

    /// Applies the controller's threshold. Returns whether the room should continue.
    pub(super) fn step(&mut self, threshold: Option<u64>, is_needed: bool, now_ms: u64) -> bool {
        self.room.admissions.advance(threshold.unwrap_or(0), now_ms);
        let (cleaned_ms, unused_below) = self.cleaned;
        if now_ms.abs_diff(cleaned_ms) >= RETRY_RETENTION_MS {
            self.retries.retain(|(_client, place), _token| *place >= unused_below);
            self.cleaned = (now_ms, self.room.admissions.threshold);
        }
        if is_needed {
            self.needed_ms = now_ms;
        }
        now_ms.abs_diff(self.needed_ms) < LINGER_MS
    }
}

/// Returns whether a request without a pass needs [`check_gate`]. This is one lookup in memory.
#[must_use]
pub fn is_gate_active(replica: &Replica, performance: PerformanceId) -> bool {
    should_start_room(replica, performance)
        || replica
            .context()
            .spread
            .rooms
            .cached(performance)
            .is_some_and(|status| status.mode != RoomMode::Open)
}

/// Decides whether a request may create a hold. Call it on the venue's leader. A request that the ledger will reject
/// anyway, for example because no seat is free, is allowed, so that the client learns the real reason.
///
/// # Errors
/// If storage fails.
pub fn check_gate(replica: &Replica, key: &QueueKey, request: GateRequest<'_>) -> Result<Verdict, Failure> {
    let performance = request.performance;
    let state = replica.snapshot()?;
    let now_ms = replica.now_ms();
    let pass = request.pass.and_then(|text| key.verify_pass(text));
    let context = replica.context();
    let id = (replica.id(), performance.0);
    // Under overload, thousands of requests see the same snapshot, and only the first needs to read the ledger.
    let is_selling = |active: &ActiveRoom| {
        active.unscheduled.as_ref().is_some_and(|room| room.selling_in == Some(state.id()))
    };
    if !context.rooms.active.lock().get(&id).is_some_and(is_selling) {
        let ledger = state.ledger()?;
        let scheduled = ledger.waiting_room(performance)?;
        if let Some(pass) = pass.filter(|pass| scheduled.as_ref().is_some_and(|room| admits(room, pass))) {
            return Ok(Verdict::Allow(Some(pass)));
        }
        let Some(sale) =
            read_priced_sale(replica, &ledger, &[performance], now_ms)?.filter(|sale| sale.free_seats > 0)
        else {
            return Ok(Verdict::Allow(None));
        };
        if scheduled.is_some() {
            // Nobody has a pass before the public sale. The ledger rejects every hold that has no presale code.
            let is_in_presale = ledger.is_in_presale(performance, now_ms)?;
            return Ok(if is_in_presale { Verdict::Allow(None) } else { Verdict::PassRequired });
        }
        if should_start_room(replica, performance) && now_ms >= sale.opens_at_ms {
            start_room(replica, performance, sale, now_ms)?;
        }
        let mut rooms = context.rooms.active.lock();
        if let Some(ActiveRoom { unscheduled: Some(room), .. }) = rooms.get_mut(&id) {
            room.selling_in = Some(state.id());
        }
    }
    Ok(check_unscheduled_room(replica, key, request, pass, now_ms))
}

fn admits(room: &WaitingRoom, pass: &RoomPass) -> bool {
    pass.room == room.id && room.admissions.admits(pass.place)
}

/// Returns whether the gateway has enough work, so that an unclaimed admission wastes nothing.
fn is_gateway_busy(replica: &Replica) -> bool {
    replica.context().rooms.gateway.backlog_ms() >= Pressure::GATEWAY_BUSY_MS
}

/// Starts an unscheduled room, unless the performance has a room.
fn start_room(replica: &Replica, performance: PerformanceId, sale: Sale, now_ms: u64) -> Result<(), Failure> {
    let context = replica.context();
    let id = (replica.id(), performance.0);
    let is_gateway_busy = is_gateway_busy(replica);
    let mut rooms = context.rooms.active.lock();
    if rooms.contains_key(&id) {
        return Ok(());
    }
    tracing::warn!(%performance, "started an unscheduled waiting room: the node or the gateway is overloaded");
    let holds_per_second = context.rooms.holds.peak_per_second();
    let unscheduled = UnscheduledRoom::new(performance, holds_per_second, now_ms);
    let mut active = ActiveRoom::new(performance, now_ms);
    if !is_gateway_busy {
        active.controller.raise_rate(holds_per_second / (count_unscheduled(&rooms) + 1) as f64);
    }
    active.published = Some(Arc::new(active.status(RoomMode::Unscheduled, &unscheduled.room, sale, now_ms)));
    active.unscheduled = Some(unscheduled);
    rooms.insert(id, active);
    drop(rooms);
    super::publish_status(replica, performance).map(drop)
}

/// Admits the request, or gives it a place in the performance's unscheduled room. `pass` has a valid signature.
fn check_unscheduled_room(
    replica: &Replica,
    key: &QueueKey,
    GateRequest { performance, owner, client, .. }: GateRequest<'_>,
    pass: Option<RoomPass>,
    now_ms: u64,
) -> Verdict {
    let context = replica.context();
    let id = (replica.id(), performance.0);
    let is_overloaded = should_start_room(replica, performance);
    let is_gateway_busy = is_gateway_busy(replica);
    let mut rooms = context.rooms.active.lock();
    let Some(ActiveRoom { unscheduled: Some(unscheduled), published: Some(status), .. }) = rooms.get_mut(&id)
    else {
        return Verdict::Allow(None);
    };
    unscheduled.spare.refill(f64::from(status.per_minute) / 60.0, now_ms);
    if let Some(pass) = pass.filter(|pass| admits(&unscheduled.room, pass)) {
        unscheduled.spare.claim();
        unscheduled.retries.remove(&(client, pass.place));
        return Verdict::Allow(Some(pass));
    }
    let threshold = unscheduled.room.admissions.threshold;
    let first = unscheduled.retries.range((client, 0)..=(client, u64::MAX)).next();
    let first = first.map(|((_client, place), token)| (*place, *token));
    if let Some((place, _token)) = first.filter(|(place, _token)| *place < threshold) {
        unscheduled.spare.claim();
        unscheduled.retries.remove(&(client, place));
        return Verdict::Allow(None);
    }
    if !is_overloaded && status.waiting == 0 && unscheduled.last_place < threshold {
        return Verdict::Allow(None);
    }
    // Guests without a cookie can share an IP address, so each of their requests gets a place of its own.
    let known = first.map(|(_place, token)| token).filter(|token| token.owner == owner);
    if !is_gateway_busy && !context.load.has_enough_purchases() && unscheduled.spare.take() {
        if let Some(token) = known {
            unscheduled.retries.remove(&(client, arrival_place(token.joined_ms, token.visitor)));
        }
        return Verdict::Allow(None);
    }
    let token = known.unwrap_or_else(|| key.token(performance.0, performance, owner, now_ms));
    let place = arrival_place(token.joined_ms, token.visitor);
    unscheduled.last_place = unscheduled.last_place.max(place);
    let retries_max = if first.is_some() { RETRIES_MAX } else { 2 * RETRIES_MAX };
    if unscheduled.retries.len() < retries_max {
        unscheduled.retries.insert((client, place), token);
    }
    let status = Arc::clone(status);
    drop(rooms);
    let board = &context.spread.rooms;
    let answer = board
        .with_sample(&status, performance, |local| key.answer(&status, local, performance, token, now_ms));
    match answer {
        Ok(answer) if answer.pass.is_none() => Verdict::Wait {
            token: answer.token,
            position: answer.position,
            retry_seconds: answer
                .wait_seconds
                .unwrap_or(1)
                .saturating_add(RETRY_MARGIN_SECONDS)
                .min(RETRY_SECONDS_MAX),
        },
        // The clock went back, or the status does not show the free seats yet.
        Ok(_) | Err(_) => Verdict::Allow(None),
    }
}

/// Returns whether the measured load calls for an unscheduled room. An armed performance needs less load.
pub(super) fn should_start_room(replica: &Replica, performance: PerformanceId) -> bool {
    let context = replica.context();
    let Pressure { is_overloaded, gateway_backlog_ms: backlog_ms, .. } = measure_pressure(context);
    let is_busy = context.load.is_shedding(WorkClass::Browsing) || backlog_ms >= Pressure::GATEWAY_BUSY_MS;
    is_overloaded
        || backlog_ms >= Pressure::GATEWAY_OVERLOADED_MS
        || (is_busy && context.rooms.is_armed(performance, replica.now_ms()))
}

/// Returns the record of a room that is not scheduled and has admitted nobody.
pub(super) fn empty_room(performance: PerformanceId) -> WaitingRoom {
    WaitingRoom {
        id: performance.0,
        performances: vec![performance],
        settings: RoomSettings { admissions_per_minute: None, require_account: false },
        seed: Secret(0),
        is_drawn: false,
        is_paused: false,
        message: String::new(),
        admissions: Admissions::default(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn new_clients_get_only_the_admissions_that_nobody_claims() {
        for (claimed_per_second, expected) in [(0, 10_000_usize), (600, 4_000), (1_000, 0)] {
            let mut spare = SpareAdmissions { balance: 0.0, refilled_ms: 0 };
            let mut taken = 0;
            for now_ms in 0..10_000 {
                spare.refill(1_000.0, now_ms);
                if now_ms.is_multiple_of(1_000) {
                    (0..claimed_per_second).for_each(|_client| spare.claim());
                }
                taken += usize::from(spare.take());
            }
            assert!(expected.abs_diff(taken) <= 10, "{taken} taken, expected {expected}");
        }
    }
}
