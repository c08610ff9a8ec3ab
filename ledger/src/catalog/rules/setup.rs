//! Commands for hall layouts, performances, sales terms and killed seats.

use std::collections::BTreeMap;
use std::sync::Arc;

use redb::ReadableTable;

use crate::apply::state_updates::FREE_SEAT;
use crate::apply::{ApplyError, CommandResult, LedgerEntry};
use crate::box_office::OfficeRefusal;
use crate::catalog::capacity::counts_after_layout_change;
use crate::catalog::compiled_layout;
use crate::catalog::compiled_layout::CompiledLayout;
use crate::catalog::layout::{Layout, Row, SeatIndex};
use crate::catalog::terms::{PerformanceStatus, Terms};
use crate::change::{Change, OutboxTask, SeatStatus, SellerEvent};
use crate::command::{Outcome, SeatOrArea};
use crate::holds::hold::{CustomerKey, Hold};
use crate::holds::inventory::{Inventory, SeatOwner};
use crate::ids::{HallId, HoldId, OrderId, PerformanceId};
use crate::levels;
use crate::operations::migration::ClaimRecord;
use crate::operations::sandbox::SoldKilledSeats;
use crate::privacy::rules::erased_tables::Erased;
use crate::refusal::Refusal;
use crate::store::error::FatalError;
use crate::store::read::has_only_undone_orders;
use crate::store::rows::{OfficeRows, group_scope};
use crate::store::tables::{
    AreaCount, CancellationProgress, InventoryCounts, KillRecord, PairKey, PerformanceRecord, block_key,
    customer_key, id_key, layout_key, order_key,
};
use crate::store::{record, tables};
use crate::waitlist::{PartyEntry, Waitlist};

impl LedgerEntry<'_> {
    pub(crate) fn define_layout(&mut self, hall: HallId, version: u32, layout: &Layout) -> CommandResult {
        if let Some(known) = tables::read_layout(&*self.tables.layouts, hall, version)? {
            return if known == *layout { Ok(Outcome::Done) } else { Err(Refusal::AlreadyExists.into()) };
        }
        compiled_layout::validate_layout(layout)?;
        // All checks passed; no rejection past this point.
        self.tables.layouts.insert(&layout_key(hall, version), record::encode(layout).as_slice())?;
        Ok(Outcome::Done)
    }

    pub(crate) fn open_performance(&mut self, performance: PerformanceId, terms: &Terms) -> CommandResult {
        if let Some(known) = tables::read_record::<PerformanceRecord>(&*self.tables.offers, performance.0)? {
            return if known.terms == *terms {
                Ok(Outcome::Done)
            } else {
                Err(Refusal::AlreadyExists.into())
            };
        }
        let plan = self.check_terms(terms)?;
        self.check_hall_overlap(performance, terms)?;
        // All checks passed; no rejection past this point.
        let status = PerformanceStatus::Scheduled;
        let offer = PerformanceRecord {
            terms: terms.clone(),
            status,
            called_off: None,
            coming: 0,
            card_product: None,
        };
        self.save_performance(performance, &offer)?;
        self.memory.index_performance(performance);
        let header = InventoryCounts::empty(&plan);
        self.tables.headers.insert(&id_key(performance.0), record::encode(&header).as_slice())?;
        // Advance the sequence number, as for any other change.
        self.inventory_mut(performance)?.mark_changed();
        if !terms.is_undated() {
            self.enqueue_webhook_event(SellerEvent::Opened(performance))?;
        }
        Ok(Outcome::Done)
    }

    pub(crate) fn amend_performance(
        &mut self,
        performance: PerformanceId,
        terms: &Terms,
        keeps_kinds: bool,
    ) -> CommandResult {
        let offer = self.scheduled_inventory(performance)?.offer.clone();
        if offer.terms == *terms {
            return Ok(Outcome::Done);
        }
        self.check_terms(terms)?;
        self.check_amendable(performance, &offer.terms, terms)?;
        // Check for overlaps only if the hall or start changes. Performances that overlapped before this
        // check existed can still change their prices.
        if (terms.hall, terms.starts_at_ms) != (offer.terms.hall, offer.terms.starts_at_ms) {
            self.check_hall_overlap(performance, terms)?;
        }
        let hall = terms.hall;
        let version = terms.layout_version;
        let replan = (hall, version) != (offer.terms.hall, offer.terms.layout_version);
        let mut renumbered =
            check_append_only("concessions", &offer.terms.concessions, &terms.concessions).err();
        let mut plan = None;
        let mut sold_kills = Vec::new();
        if replan {
            let before = self.load_layout(offer.terms.hall, offer.terms.layout_version)?;
            let after = self.load_layout(hall, version)?;
            let inventory = self.inventory(performance)?;
            let areas = counts_after_layout_change(inventory.area_counts(), &before, &after);
            check_taken_seats_kept(inventory, &before, &after, &areas)?;
            let categories = check_append_only("price categories", &before.categories, &after.categories);
            renumbered = renumbered.or(categories.err());
            plan = self.memory.compiled_layout(&self.tables, hall, version)?.map(|plan| (plan, areas));
            if self.level >= levels::GOING_LIVE {
                sold_kills = self.tables.offices.all::<SoldKilledSeats>(performance.0)?;
                renumber_sold_kills(&mut sold_kills, &before, &after);
            }
        }
        if let Some(refusal) = renumbered.filter(|_refusal| keeps_kinds)
            && (self.has_orders(performance)?
                || self.is_allotted(performance)?
                || self.memory.performance_holds(performance).next().is_some())
        {
            return Err(refusal.into());
        }
        if terms.currency != offer.terms.currency && self.inventory(performance)?.is_in_use() {
            return Err(Refusal::Invalid("the currency stays while places are taken".to_owned()).into());
        }
        // All checks passed; no rejection past this point.
        if terms.starts_at_ms != offer.terms.starts_at_ms {
            self.reschedule_reservations(performance, terms.starts_at_ms)?;
            self.reschedule_transfers(performance, terms.starts_at_ms)?;
        }
        for (hold, kills) in &sold_kills {
            self.tables.offices.put_record(performance.0, *hold, kills)?;
        }
        self.amend_stock(performance, &offer.terms, terms)?;
        self.record_limit_change(performance, offer.terms.ticket_limit, terms.ticket_limit)?;
        let coming =
            if terms.last_rescheduling() == offer.terms.last_rescheduling() { offer.coming } else { 0 };
        let offer = PerformanceRecord { terms: terms.clone(), coming, ..offer };
        self.save_performance(performance, &offer)?;
        if let Some((plan, areas)) = plan {
            self.memory.count_cached_seats(&plan);
            self.inventory_mut(performance)?.set_layout(plan, areas);
        }
        self.inventory_mut(performance)?.set_performance(offer);
        self.enqueue_webhook_event(SellerEvent::Amended(performance))?;
        Ok(Outcome::Done)
    }

    pub(crate) fn withdraw_performance(&mut self, performance: PerformanceId) -> CommandResult {
        let kills = self.inventory(performance)?.kills();
        if self.has_orders(performance)? {
            return Err(Refusal::HasOrders.into());
        }
        if self.is_allotted(performance)? {
            return Err(OfficeRefusal::Allotted.into());
        }
        if !ClaimRecord::read_all(&*self.tables.offices, performance)?.is_empty() {
            return Err(Refusal::InConflict.into());
        }
        // All checks passed; no rejection past this point.
        for (id, hold) in self.performance_holds(performance)? {
            self.remove_hold(id, &hold)?;
        }
        self.memory.evict_performance(performance);
        self.memory.unindex_performance(performance);
        self.leave_room(performance)?;
        if !self.tables.offices.some::<PartyEntry>(performance.0, 0, 1)?.is_empty() {
            self.note_erased(Erased::OfficeRow);
        }
        self.tables.offices.delete_scope(performance.0)?;
        self.tables.offices.delete_record::<Waitlist>(group_scope(performance.partition()), performance.0)?;
        self.tables.offers.remove(&id_key(performance.0))?;
        self.tables.headers.remove(&id_key(performance.0))?;
        // Remove the sales totals only if they exist. During a migration, every removal is sent to the
        // destination group, whose feature level may not include that table.
        if self.tables.turnovers.get(&id_key(performance.0))?.is_some() {
            self.tables.turnovers.remove(&id_key(performance.0))?;
        }
        let first = block_key(performance, 0);
        let last = block_key(performance, u32::MAX);
        self.tables.seats.remove_range(&first, &last)?;
        let first = customer_key(performance, CustomerKey(0));
        let last = customer_key(performance, CustomerKey(u128::MAX));
        self.tables.customers.remove_range(&first, &last)?;
        for id in kills {
            self.tables.kills.remove(&id_key(id))?;
        }
        self.changes.push(Change::Performance(performance));
        Ok(Outcome::Done)
    }

    /// Returns whether the orders of undone imports are all that prevents a performance's withdrawal.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn may_hide(&self, performance: PerformanceId) -> Result<bool, FatalError> {
        Ok(self.level >= levels::HIDDEN_PERFORMANCES
            && has_only_undone_orders(&self.tables.performance_orders, performance, &|id| {
                tables::read_order(&*self.tables.orders, id)
            })?
            && !self.is_allotted(performance)?
            && ClaimRecord::read_all(&*self.tables.offices, performance)?.is_empty())
    }

    /// Returns whether a performance has an order, or a box office may have sold tickets that it has not reported.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn may_have_tickets(&self, performance: PerformanceId) -> Result<bool, FatalError> {
        Ok(self.has_orders(performance)?
            || self.is_allotted(performance)?
            || !ClaimRecord::read_all(&*self.tables.offices, performance)?.is_empty())
    }

    pub(crate) fn cancel_performance(&mut self, performance: PerformanceId, reason: &str) -> CommandResult {
        let mut offer = self.inventory(performance)?.offer.clone();
        match offer.status {
            PerformanceStatus::Cancelled => return Ok(Outcome::Done),
            PerformanceStatus::Scheduled => {}
        }
        // All checks passed; no rejection past this point.
        for (id, hold) in self.performance_holds(performance)? {
            // An earlier hold of the same basket may have ended this one.
            let has_ended = hold.order.is_some() && tables::read_hold(&*self.tables.holds, id.0)?.is_none();
            if !has_ended && !self.outlasts_cancellation(&hold) {
                self.free_hold(id, &hold)?;
            }
        }
        if self.level >= levels::RESERVATION_NOTICES && self.has_payment_links(performance)? {
            self.add_task(OutboxTask::NotifyReservations { performance })?;
        }
        let task =
            self.has_orders(performance)?.then(|| self.add_task(OutboxTask::CancelOrders { performance }));
        offer.status = PerformanceStatus::Cancelled;
        offer.called_off = Some(CancellationProgress {
            reason: reason.to_owned(),
            through: OrderId(0),
            task: task.transpose()?,
            at_ms: (self.level >= levels::DONATIONS).then_some(self.at.now_ms),
        });
        self.save_performance(performance, &offer)?;
        self.inventory_mut(performance)?.set_performance(offer);
        self.enqueue_webhook_event(SellerEvent::CalledOff(performance))?;
        Ok(Outcome::Done)
    }

    fn has_payment_links(&self, performance: PerformanceId) -> Result<bool, FatalError> {
        for (id, hold) in self.performance_holds(performance)? {
            if self.load_payment_link(id, &hold)?.is_some() {
                return Ok(true);
            }
        }
        Ok(false)
    }

    pub(crate) fn kill_seats(
        &mut self,
        performance: PerformanceId,
        seats: &[SeatIndex],
        reason: &str,
    ) -> CommandResult {
        let seats = require_free_seats(self.scheduled_inventory(performance)?, seats)?;
        // All checks passed; no rejection past this point.
        let id = self.next_id(performance);
        let places = seats.iter().map(|seat| SeatOrArea::Seat(*seat));
        self.inventory_mut(performance)?.transition_seats(places, FREE_SEAT, killed_by(id))?;
        let kill = KillRecord { performance, reason: reason.to_owned(), at_ms: self.at.now_ms, seats };
        self.save_kill(id, &kill)?;
        Ok(Outcome::Done)
    }

    /// Puts killed seats back on sale. Seats that are already free are skipped.
    pub(crate) fn revive_seats(&mut self, performance: PerformanceId, seats: &[SeatIndex]) -> CommandResult {
        let inventory = self.scheduled_inventory(performance)?;
        let mut taken = Vec::new();
        let mut by_kill = BTreeMap::<SeatOwner, Vec<SeatIndex>>::new();
        for seat in distinct_seats(inventory, seats)? {
            match (inventory.status(seat), inventory.owner(seat)) {
                (Some(SeatStatus::Killed), Some(kill)) => by_kill.entry(kill).or_default().push(seat),
                (Some(SeatStatus::Held | SeatStatus::Booked), _) => taken.push(seat),
                (Some(SeatStatus::Free | SeatStatus::Killed) | None, _) => {}
            }
        }
        if !taken.is_empty() {
            return Err(Refusal::SeatsTaken { seats: taken }.into());
        }
        for kill in by_kill.keys() {
            self.check_revivable(performance, *kill)?;
            self.check_kill_unclaimed(performance, *kill)?;
        }
        // All checks passed; no rejection past this point.
        for (id, revived) in by_kill {
            let mut kill: KillRecord = tables::read_record(&*self.tables.kills, id)?.ok_or_else(|| {
                FatalError::contradiction(format!("seats of {performance} are killed by nobody"))
            })?;
            // `revived` is sorted. Binary search avoids quadratic time when a whole hall is revived.
            kill.seats.retain(|seat| revived.binary_search(seat).is_err());
            self.save_kill(id, &kill)?;
            let places = revived.iter().map(|seat| SeatOrArea::Seat(*seat));
            self.inventory_mut(performance)?.transition_seats(places, killed_by(id), FREE_SEAT)?;
        }
        Ok(Outcome::Done)
    }

    /// Stores a kill, or deletes it if it has no seats left.
    pub(crate) fn save_kill(&mut self, id: u128, kill: &KillRecord) -> Result<(), FatalError> {
        match kill.seats.is_empty() {
            true => self.tables.kills.remove(&id_key(id)),
            false => self.tables.kills.insert(&id_key(id), record::encode(kill).as_slice()),
        }
    }

    pub(crate) fn scheduled_inventory(
        &mut self,
        performance: PerformanceId,
    ) -> Result<&Inventory, ApplyError> {
        let inventory = self.inventory(performance)?;
        match inventory.offer.status {
            PerformanceStatus::Scheduled => Ok(inventory),
            PerformanceStatus::Cancelled => Err(Refusal::PerformanceCancelled.into()),
        }
    }

    pub(crate) fn load_layout(&self, hall: HallId, version: u32) -> Result<Layout, ApplyError> {
        let layout = tables::read_layout(&*self.tables.layouts, hall, version)?;
        layout.ok_or_else(|| Refusal::UnknownLayout.into())
    }

    /// Validates the terms against their layout and returns the compiled plan.
    fn check_terms(&mut self, terms: &Terms) -> Result<Arc<CompiledLayout>, ApplyError> {
        let plan = self.memory.compiled_layout(&self.tables, terms.hall, terms.layout_version)?;
        let plan = plan.ok_or(Refusal::UnknownLayout)?;
        terms.check(plan.categories)?;
        Ok(plan)
    }

    /// Rejects a performance that overlaps another in the same hall, since each seat would be sold twice.
    fn check_hall_overlap(&mut self, performance: PerformanceId, terms: &Terms) -> Result<(), ApplyError> {
        let Some(occupancy) = terms.occupancy.filter(|occupancy| !occupancy.is_shared) else { return Ok(()) };
        let halls = self.memory.hall_schedule(&self.tables, performance.partition())?;
        let other = halls.find_overlap(Some(performance), terms.hall, terms.starts_at_ms, occupancy.until_ms);
        other.map_or(Ok(()), |by| Err(Refusal::HallTaken { by }.into()))
    }

    pub(crate) fn has_orders(&self, performance: PerformanceId) -> Result<bool, FatalError> {
        let first = order_key(performance, OrderId(0));
        let last = order_key(performance, OrderId(u128::MAX));
        let first_order = self.tables.performance_orders.range::<&PairKey>(&first..=&last)?.next();
        Ok(first_order.transpose()?.is_some())
    }

    /// Returns a performance's open holds, oldest first.
    pub(crate) fn performance_holds(
        &self,
        performance: PerformanceId,
    ) -> Result<Vec<(HoldId, Hold)>, FatalError> {
        let mut holds = Vec::new();
        for id in self.memory.performance_holds(performance) {
            holds.extend(tables::read_hold(&*self.tables.holds, id.0)?.map(|hold| (id, hold)));
        }
        Ok(holds)
    }
}

pub(crate) const fn killed_by(kill: u128) -> (SeatStatus, SeatOwner) {
    (SeatStatus::Killed, kill)
}

/// Returns the seats sorted, or rejects them unless all are free.
pub(crate) fn require_free_seats(
    inventory: &Inventory,
    seats: &[SeatIndex],
) -> Result<Vec<SeatIndex>, Refusal> {
    let seats = distinct_seats(inventory, seats)?;
    let taken: Vec<_> = seats.iter().copied().filter(|seat| !inventory.is_free(*seat)).collect();
    if taken.is_empty() { Ok(seats) } else { Err(Refusal::SeatsTaken { seats: taken }) }
}

/// Returns the seats sorted. Rejects an empty list, duplicates and unknown seats.
fn distinct_seats(inventory: &Inventory, seats: &[SeatIndex]) -> Result<Vec<SeatIndex>, Refusal> {
    let mut seats = seats.to_vec();
    seats.sort_unstable();
    if seats.is_empty() || seats.windows(2).any(|pair| pair[0] == pair[1]) {
        return Err(Refusal::EmptySelection);
    }
    match seats.iter().find(|seat| inventory.status(**seat).is_none()) {
        Some(seat) => Err(Refusal::UnknownSeat(*seat)),
        None => Ok(seats),
    }
}

/// Rejects a new layout that would remove or change a taken seat or an occupied area. A seat is unchanged if
/// its index, section name, row label and seat label all match. `areas` are the counts in the new layout.
fn check_taken_seats_kept(
    inventory: &Inventory,
    before: &Layout,
    after: &Layout,
    areas: &[AreaCount],
) -> Result<(), Refusal> {
    let names_before = seat_names(before);
    let names_after = seat_names(after);
    let name_of = |names: &[_], seat: SeatIndex| names.get(seat as usize).copied();
    let lost: Vec<SeatIndex> = inventory
        .taken_seats()
        .map(|(seat, _status, _owner)| seat)
        .filter(|seat| name_of(&names_before, *seat) != name_of(&names_after, *seat))
        .collect();
    if let Some(first) = lost.first() {
        // The cast is safe: there are at most `SEATS_MAX` seats.
        return Err(Refusal::SeatsInUse { first: *first, count: lost.len() as u32 });
    }
    for (index, count) in
        inventory.area_counts().iter().enumerate().filter(|(_index, count)| count.taken() > 0)
    {
        let same = after.areas.get(index).filter(|area| area.name == before.areas[index].name);
        if same.is_none() || areas[index].capacity < count.taken() {
            let name = &before.areas[index].name;
            let taken = count.taken();
            return Err(Refusal::Invalid(format!("{taken} places of the area {name:?} are in use")));
        }
    }
    Ok(())
}

/// Gives each seat its index in `after`, and drops the seats that no longer exist. Only a canceled seat can move.
fn renumber_sold_kills(sold: &mut [(u128, SoldKilledSeats)], before: &Layout, after: &Layout) {
    if sold.is_empty() {
        return;
    }
    let names_before = seat_names(before);
    let names_after = seat_names(after);
    let renumber = |seat: &SeatIndex| {
        let name = names_before.get(*seat as usize)?;
        if names_after.get(*seat as usize) == Some(name) {
            return Some(*seat);
        }
        SeatIndex::try_from(names_after.iter().position(|other| other == name)?).ok()
    };
    for (_id, kill) in sold.iter_mut().flat_map(|(_hold, kills)| &mut kills.0) {
        kill.seats = kill.seats.iter().filter_map(renumber).collect();
        kill.seats.sort_unstable();
        kill.seats.dedup();
    }
}

/// Rejects any change to a category or concession list other than appending, because sold tickets refer to
/// entries by index.
fn check_append_only(what: &str, before: &[String], after: &[String]) -> Result<(), Refusal> {
    if after.starts_with(before) {
        return Ok(());
    }
    let known = before.join(", ");
    Err(Refusal::Invalid(format!(
        "places were held or ordered: the {what} stay as they are ({known}), and new ones come after them"
    )))
}

pub(crate) fn seat_names(layout: &Layout) -> Vec<(&str, &str, &str)> {
    let section = |row: &Row| layout.sections[usize::from(row.section)].as_str();
    let rows = layout.rows.iter();
    rows.flat_map(|row| {
        row.seats.iter().map(move |seat| (section(row), row.label.as_str(), seat.label.as_str()))
    })
    .collect()
}
