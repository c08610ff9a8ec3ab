//! The leader's side of a room: merging reports, advancing the threshold and publishing the status.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join_all;
use marquee_ledger::catalog::terms::{PerformanceStatus, Terms};
use marquee_ledger::store::read::Reader;
use marquee_ledger::waiting_room::{DRAW_DELAY_MS, RoomCommand, WaitingRoom};
use marquee_ledger::{Command, PerformanceId, Request};
use marquee_replication::GroupId;
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};

use super::gate::{UnscheduledRoom, empty_room, should_start_room};
use super::recent_rate::RecentRate;
use super::{GatewayQueue, StatusUpdate};
use crate::context::NodeContext;
use crate::load::WorkClass;
use crate::public_cache::{SeatAvailability, ephemeral_term};
use crate::queries::ReadQuery;
use crate::remote_query;
use crate::replica::{Failure, Replica, Snapshot};
use crate::waiting_room::queue::{
    Controller, LEADER_SAMPLE_PERIOD_MS, Pressure, RollingSample, RoomMode, RoomStatus, Sale, SaleState,
    Sample,
};

/// Interval at which a room with waiting visitors is checked.
const TICK: Duration = Duration::from_millis(200);
/// Interval at which an empty room is checked.
const IDLE_CHECK_MS: u64 = 4_000;
/// Timeout for committing a threshold. The controller's next threshold supersedes a lost one.
const COMMIT_TIMEOUT: Duration = Duration::from_secs(2);
/// The share of the node's current rate of purchases that its unscheduled rooms keep together. It is below 1, so that
/// a backlog drains.
const PURCHASE_FLOOR_SHARE: f64 = 0.85;
/// The share of the node's earlier rate of holds that they keep while buyers are still choosing seats or paying. A
/// hold costs much less than a purchase, so the node cannot sustain a large share.
const HOLD_FLOOR_SHARE: f64 = 0.25;

/// The rooms of the groups that this node leads.
#[derive(Default)]
pub struct LeaderRooms {
    /// This node's queue at the payment gateway.
    pub gateway: GatewayQueue,
    pub(super) active: Mutex<BTreeMap<(GroupId, u128), ActiveRoom>>,
    /// The armed performances, each with the Unix millisecond at which that ends.
    armed: Mutex<BTreeMap<PerformanceId, u64>>,
    pub(super) holds: RecentRate,
    purchases: RecentRate,
}

/// The leader's memory of a room. A new leader rebuilds it from the ledger and the reports.
pub struct ActiveRoom {
    /// A performance through which the room is read.
    performance: PerformanceId,
    pub(super) controller: Controller,
    reports: RollingSample,
    pub(super) unscheduled: Option<UnscheduledRoom>,
    pub(super) published: Option<Arc<RoomStatus>>,
    next_check_ms: u64,
}

/// Reports a node's waiting visitors to the leader, and fetches the status of a performance's room. The result is
/// `None` if the performance does not exist.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct RoomQuery {
    /// Any performance of the room.
    pub performance: PerformanceId,
    /// The id of the room, and the node's sample of it.
    pub report: Option<(u128, Sample)>,
}

impl LeaderRooms {
    /// Counts a placed hold. An unscheduled room starts at the recent rate of holds.
    pub fn record_hold(&self) {
        self.holds.record();
    }

    /// Counts a committed checkout, however many orders it has. Unscheduled rooms admit at least nearly that rate.
    pub fn record_purchase(&self) {
        self.purchases.record();
    }

    /// Returns the lowest admission rate of all unscheduled rooms together, however long the node is overloaded.
    fn rate_floor(&self, initial_holds_per_second: f64) -> f64 {
        (self.purchases.mean_per_second() * PURCHASE_FLOOR_SHARE)
            .max(initial_holds_per_second * HOLD_FLOOR_SHARE)
    }

    /// Makes a performance's unscheduled room start at a lower load until `until_ms`, because a rush is expected.
    /// This affects only the node on which it is called, so call it on the venue's leader.
    pub fn arm(&self, performance: PerformanceId, until_ms: u64, now_ms: u64) {
        let mut armed = self.armed.lock();
        armed.retain(|_performance, end_ms| *end_ms > now_ms);
        armed.insert(performance, until_ms);
    }

    /// Returns whether [`arm`](Self::arm) is in effect for a performance.
    #[must_use]
    pub fn is_armed(&self, performance: PerformanceId, now_ms: u64) -> bool {
        self.armed.lock().get(&performance).is_some_and(|end_ms| *end_ms > now_ms)
    }

    /// Returns the venues of a group for which an overload has started a room.
    pub(crate) fn venues_with_unscheduled_room(&self, group: GroupId) -> BTreeSet<u32> {
        let active = self.active.lock();
        let rooms = active.range((group, 0)..=(group, u128::MAX)).map(|(_key, room)| room);
        rooms.filter(|room| room.unscheduled.is_some()).map(|room| room.performance.partition()).collect()
    }

    /// Returns whether visitors were waiting in a room when its status was last published.
    pub(crate) fn has_queue(&self, group: GroupId, room: u128) -> bool {
        let active = self.active.lock();
        active
            .get(&(group, room))
            .and_then(|room| room.published.as_ref())
            .is_some_and(|status| status.waiting > 0)
    }

    /// Returns the last published status of each room that this node leads.
    #[must_use]
    pub fn statuses(&self) -> Vec<Arc<RoomStatus>> {
        self.active.lock().values().filter_map(|room| room.published.clone()).collect()
    }
}

impl ActiveRoom {
    /// Creates the memory of a room for which no node has reported yet.
    #[must_use]
    pub fn new(performance: PerformanceId, now_ms: u64) -> Self {
        Self {
            performance,
            controller: Controller::new(now_ms),
            reports: RollingSample::default(),
            unscheduled: None,
            published: None,
            next_check_ms: 0,
        }
    }

    /// Builds the room's status from the recent reports.
    pub fn status(&mut self, mode: RoomMode, room: &WaitingRoom, sale: Sale, now_ms: u64) -> RoomStatus {
        let waiting = self.reports.collect(
            public_seed(room),
            room.admissions.threshold,
            LEADER_SAMPLE_PERIOD_MS,
            now_ms,
        );
        let mut status = RoomStatus::new(mode, room, sale, &waiting);
        status.per_minute = self.controller.per_minute(&status);
        status
    }

    /// Adds a node's sample of `room`.
    pub fn merge_report(&mut self, room: &WaitingRoom, mut sample: Sample) {
        sample.remove_admitted(public_seed(room), room.admissions.threshold);
        self.reports.merge(&sample);
        self.next_check_ms = 0;
    }

    /// Returns whether the room needs a step.
    #[must_use]
    pub const fn is_due(&self, now_ms: u64) -> bool {
        // The second condition applies after the group's time was set back.
        self.next_check_ms <= now_ms || self.next_check_ms > now_ms + IDLE_CHECK_MS
    }

    /// Runs the controller of a scheduled room, and returns the threshold to commit. A threshold of 0 only closes the
    /// draw or advances room time.
    pub fn plan_advance(
        &mut self,
        status: &RoomStatus,
        room: &WaitingRoom,
        pressure: Pressure,
        now_ms: u64,
    ) -> Option<u64> {
        let threshold = self.controller.next_threshold(status, pressure, now_ms);
        let is_due = match status.awaits_draw() {
            true => now_ms >= status.sale.opens_at_ms.saturating_add(DRAW_DELAY_MS),
            // Room time also stops while the sale is postponed.
            false => now_ms >= status.sale.opens_at_ms && room.admissions.is_heartbeat_due(now_ms),
        };
        threshold.or(is_due.then_some(0))
    }

    /// Schedules the next step. Returns whether `status` has changed and must be published.
    pub fn finish_step(&mut self, status: &RoomStatus, now_ms: u64) -> bool {
        let is_changed = self.published.as_deref() != Some(status);
        if is_changed {
            self.published = Some(Arc::new(status.clone()));
        }
        let is_draw_near = status.awaits_draw() && status.sale.opens_at_ms < now_ms + IDLE_CHECK_MS;
        let is_busy = is_draw_near || (status.waiting > 0 && !status.awaits_draw());
        self.next_check_ms = if is_busy { 0 } else { now_ms + IDLE_CHECK_MS };
        is_changed
    }
}

remote_query!(WaitingRoom(RoomQuery) -> WaitingRoom);

impl ReadQuery for RoomQuery {
    type Answer = Option<Box<StatusUpdate>>;

    fn sold(&self) -> Vec<u32> {
        vec![self.performance.partition()]
    }

    fn read(self, replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        Ok(read_status(replica, state, self)?.map(|(update, _room)| Box::new(update)))
    }
}

/// Sends the current status of a performance to all nodes, and returns it. Call it on the leader after a command
/// has changed the room.
///
/// # Errors
/// If storage fails.
pub fn publish_status(replica: &Replica, performance: PerformanceId) -> Result<Option<RoomStatus>, Failure> {
    let query = RoomQuery { performance, report: None };
    let Some((update, _room)) = read_status(replica, &replica.snapshot()?, query)? else { return Ok(None) };
    replica.context().spread.publish_room(replica.id(), &update);
    Ok(Some(update.status))
}

/// Advances and publishes the group's rooms while this node is its leader.
pub async fn run_room_worker(replica: Replica) {
    let worker = replica.register_worker("waiting-rooms");
    let lead = || async {
        let _reset = ResetOnDrop(&replica);
        if let Err(failure) = worker.record_result(activate_scheduled_rooms(&replica)) {
            tracing::warn!(%failure, "failed to list the waiting rooms; each starts with its first visitor");
        }
        loop {
            tokio::time::sleep(TICK).await;
            let due = due_rooms(&replica);
            if !due.is_empty() {
                let steps = due.into_iter().map(|(room, performance)| step_room(&replica, room, performance));
                worker.run_round(join_all(steps)).await;
            }
        }
    };
    worker.run_on_leader(lead).await;
}

/// Forgets a group's rooms when its leadership ends.
struct ResetOnDrop<'r>(&'r Replica);

impl Drop for ResetOnDrop<'_> {
    fn drop(&mut self) {
        self.0.context().rooms.active.lock().retain(|(group, _room), _active| *group != self.0.id());
    }
}

fn activate_scheduled_rooms(replica: &Replica) -> Result<(), Failure> {
    let rooms = replica.snapshot()?.ledger()?.waiting_rooms()?;
    let now_ms = replica.now_ms();
    let mut active = replica.context().rooms.active.lock();
    for room in rooms {
        if let Some(performance) = room.performances.first() {
            active.entry((replica.id(), room.id)).or_insert_with(|| ActiveRoom::new(*performance, now_ms));
        }
    }
    Ok(())
}

fn due_rooms(replica: &Replica) -> Vec<(u128, PerformanceId)> {
    let group = replica.id();
    let now_ms = replica.now_ms();
    let active = replica.context().rooms.active.lock();
    let rooms = active.range((group, 0)..=(group, u128::MAX));
    let due = rooms.filter(|(_key, room)| room.is_due(now_ms));
    due.map(|((_group, id), room)| (*id, room.performance)).collect()
}

async fn step_room(replica: &Replica, room: u128, performance: PerformanceId) {
    let stepped = async {
        if let Some(threshold) = plan_step(replica, room, performance)? {
            let command = Command::Room(performance, Box::new(RoomCommand::Advance { room, threshold }));
            let submitted = replica.submit_ledger(Request { key: None, command });
            // The ledger rejects the command only if the room is gone, which the next step notices.
            tokio::time::timeout(COMMIT_TIMEOUT, submitted).await.unwrap_or(Err(Failure::OutcomeUnknown))?;
        }
        publish_if_changed(replica, room, performance)
    };
    if let Err(failure) = stepped.await {
        tracing::debug!(%performance, %failure, "failed to advance a waiting room; will retry");
    }
}

/// Runs a room's controller. Advances an unscheduled room in memory, and returns the threshold to commit for a
/// scheduled one.
fn plan_step(replica: &Replica, id: u128, performance: PerformanceId) -> Result<Option<u64>, Failure> {
    let query = RoomQuery { performance, report: None };
    let Some((StatusUpdate { status, .. }, room)) = read_status(replica, &replica.snapshot()?, query)? else {
        return Ok(None);
    };
    let context = replica.context();
    let now_ms = replica.now_ms();
    let is_overloaded = should_start_room(replica, performance);
    let mut rooms = context.rooms.active.lock();
    let unscheduled_rooms = count_unscheduled(&rooms);
    let Some(active) = rooms.get_mut(&(replica.id(), id)).filter(|_active| room.id == id) else {
        return Ok(None);
    };
    let pressure = measure_pressure(context);
    if let Some(unscheduled) = &mut active.unscheduled {
        let threshold = active.controller.next_threshold(&status, pressure, now_ms);
        // Rejecting a crowd can keep the node overloaded, however few visitors it admits.
        if pressure.gateway_backlog_ms < Pressure::GATEWAY_BUSY_MS {
            let floor = context.rooms.rate_floor(unscheduled.initial_holds_per_second);
            active.controller.raise_rate(floor / unscheduled_rooms as f64);
        } else {
            // The gateway cannot sustain the earlier rate, so do not return to it when the backlog has drained.
            unscheduled.initial_holds_per_second = 0.0;
        }
        if !unscheduled.step(threshold, is_overloaded || status.waiting > 0, now_ms) {
            tracing::info!(%performance, "closed the unscheduled waiting room: the overload has ended");
            active.unscheduled = None;
        }
        return Ok(None);
    }
    Ok(active.plan_advance(&status, &room, pressure, now_ms))
}

/// Publishes a room's status if it has changed, and forgets a room that has ended.
fn publish_if_changed(replica: &Replica, id: u128, performance: PerformanceId) -> Result<(), Failure> {
    let query = RoomQuery { performance, report: None };
    let read = read_status(replica, &replica.snapshot()?, query)?;
    let context = replica.context();
    let key = (replica.id(), id);
    let now_ms = replica.now_ms();
    let mut rooms = context.rooms.active.lock();
    let Some((update, _room)) = read else {
        rooms.remove(&key);
        return Ok(());
    };
    let Some(active) = rooms.get_mut(&key) else { return Ok(()) };
    let status = &update.status;
    let is_changed = active.finish_step(status, now_ms);
    if status.room != id || status.mode == RoomMode::Open || status.sale.state >= SaleState::Over {
        rooms.remove(&key);
    }
    drop(rooms);
    if is_changed {
        context.spread.publish_room(replica.id(), &update);
    } else {
        context.spread.rooms.store(performance, update, true);
    }
    Ok(())
}

/// Merges the query's report, and returns the status with the room's record. Returns `None` if this group does not
/// sell the performance.
fn read_status(
    replica: &Replica,
    state: &Snapshot,
    RoomQuery { performance, report }: RoomQuery,
) -> Result<Option<(StatusUpdate, WaitingRoom)>, Failure> {
    let ledger = state.ledger()?;
    let now_ms = replica.now_ms();
    let migration = ledger.migration_state(performance.partition())?;
    if !migration.is_selling() {
        return Ok(None);
    }
    let scheduled = ledger.waiting_room(performance)?;
    let performances = scheduled.as_ref().map_or_else(|| vec![performance], |room| room.performances.clone());
    let Some(sale) = read_priced_sale(replica, &ledger, &performances, now_ms)? else { return Ok(None) };
    let term = ephemeral_term(migration.ownership_epoch().unwrap_or(0), replica.watch_leader().borrow().term);
    let version = (term, state.index()?, now_ms);

    let mut rooms = replica.context().rooms.active.lock();
    let (mode, room, active) = if let Some(room) = scheduled {
        let active =
            rooms.entry((replica.id(), room.id)).or_insert_with(|| ActiveRoom::new(performance, now_ms));
        (RoomMode::Scheduled, room, active)
    } else {
        let active = rooms.get_mut(&(replica.id(), performance.0));
        let room = active.as_ref().and_then(|active| Some(active.unscheduled.as_ref()?.room.clone()));
        let (Some(active), Some(room)) = (active, room) else {
            let room = empty_room(performance);
            let status = RoomStatus::new(RoomMode::Open, &room, sale, &Sample::default());
            return Ok(Some((StatusUpdate { version, status }, room)));
        };
        (RoomMode::Unscheduled, room, active)
    };
    if let Some((_id, sample)) = report.filter(|(id, _sample)| *id == room.id) {
        active.merge_report(&room, sample);
    }
    let status = active.status(mode, &room, sale, now_ms);
    Ok(Some((StatusUpdate { version, status }, room)))
}

/// Sums up the sale of `performances`, counting every free seat. Returns `None` if none of them exists.
///
/// # Errors
/// If storage fails.
pub fn read_sale(
    ledger: &Reader<'_>,
    performances: &[PerformanceId],
    now_ms: u64,
) -> Result<Option<Sale>, Failure> {
    sum_sale(ledger, performances, now_ms, &|_id, _terms| Ok(0))
}

/// Like [`read_sale`], without the seats that have no price. Wheelchair spaces and seats that need a promo code count,
/// because their buyers need a pass too.
pub(super) fn read_priced_sale(
    replica: &Replica,
    ledger: &Reader<'_>,
    performances: &[PerformanceId],
    now_ms: u64,
) -> Result<Option<Sale>, Failure> {
    sum_sale(ledger, performances, now_ms, &|id, terms| replica.unpriced_free_seats(ledger, id, terms))
}

fn sum_sale(
    ledger: &Reader<'_>,
    performances: &[PerformanceId],
    now_ms: u64,
    excluded_seats: &dyn Fn(PerformanceId, &Terms) -> Result<u32, Failure>,
) -> Result<Option<Sale>, Failure> {
    let mut total: Option<Sale> = None;
    for id in performances {
        let Some(performance) = ledger.performance(*id)? else { continue };
        let sale = total.get_or_insert(Sale {
            state: SaleState::Canceled,
            opens_at_ms: u64::MAX,
            free_seats: 0,
            held_seats: 0,
        });
        if performance.status == PerformanceStatus::Cancelled {
            continue;
        }
        sale.opens_at_ms = sale.opens_at_ms.min(performance.terms.on_sale_from_ms);
        if now_ms >= performance.terms.sales_end_ms() {
            sale.state = sale.state.min(SaleState::Over);
            continue;
        }
        let free = SeatAvailability::from(&performance).free;
        sale.free_seats += u64::from(free.saturating_sub(excluded_seats(*id, &performance.terms)?));
        let held = performance.areas.iter().map(|area| area.held).chain([performance.seats.held]);
        sale.held_seats += held.map(u64::from).sum::<u64>();
        sale.state =
            if sale.free_seats + sale.held_seats > 0 { SaleState::Selling } else { SaleState::SoldOut };
    }
    Ok(total)
}

pub(super) fn count_unscheduled(rooms: &BTreeMap<(GroupId, u128), ActiveRoom>) -> usize {
    rooms.values().filter(|room| room.unscheduled.is_some()).count()
}

fn public_seed(room: &WaitingRoom) -> Option<u128> {
    room.is_drawn.then_some(room.seed.0)
}

pub(super) fn measure_pressure(context: &NodeContext) -> Pressure {
    Pressure {
        is_overloaded: context.load.is_shedding(WorkClass::NewHolds) || context.load.is_over_purchase_limit(),
        gateway_backlog_ms: context.rooms.gateway.backlog_ms(),
        gateway_per_second: context.rooms.gateway.per_second(),
    }
}

#[cfg(test)]
mod tests {
    use tokio::time::advance;

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn the_floor_stays_just_below_the_rate_of_purchases_and_falls_with_it() {
        let rooms = LeaderRooms::default();
        let initial_holds_per_second = 1_800.0;
        assert!((300.0..600.0).contains(&rooms.rate_floor(initial_holds_per_second)));
        for per_second in [1_000_u32, 700] {
            // Each second's purchases complete in one batch.
            for _second in 0..3 {
                advance(Duration::from_secs(1)).await;
                (0..per_second).for_each(|_purchase| rooms.record_purchase());
            }
            let share = rooms.rate_floor(initial_holds_per_second) / f64::from(per_second);
            assert!((0.8..0.95).contains(&share), "{share} of {per_second}");
        }
    }
}
