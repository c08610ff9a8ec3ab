//! In-memory seat and area state of one performance.
//!
//! An inventory is loaded from the tables on first use, updated by commands and written back once per log
//! entry. It holds everything needed to select seats without reading a table: seat statuses, seat owners and
//! the lengths of the vacant runs in each row.

use std::collections::BTreeSet;
use std::sync::Arc;

use crate::catalog::compiled_layout::{CompiledArea, CompiledLayout, CompiledSeat};
use crate::catalog::layout::{SeatIndex, SeatKind};
use crate::change::{SeatChange, SeatStatus};
use crate::command::{PricedSeat, SeatOrArea};
use crate::holds::category_counts::{CategoryCount, CategoryCounts, count_numbered_seats};
use crate::ids::{OrderId, PerformanceId};
use crate::operations::migration::ClaimRecord;
use crate::pricing::stock::Stock;
use crate::store::error::FatalError;
use crate::store::rows::OfficeRows;
use crate::store::tables::{
    AreaCount, InventoryCounts, PerformanceRecord, SEATS_PER_BLOCK, SeatBlock, Tables,
};
use crate::store::{record, tables};
use crate::waitlist::{Waitlist, read_waitlist};

/// Owner of a seat: the id of a hold, order or kill, or [`NO_OWNER`].
pub(crate) type SeatOwner = u128;

/// The owner of a free seat.
pub(crate) const NO_OWNER: SeatOwner = 0;

/// The seats and areas of one performance.
#[derive(Debug, Clone)]
pub(crate) struct Inventory {
    pub(crate) offer: PerformanceRecord,
    pub(crate) plan: Arc<CompiledLayout>,
    /// Price by category and concession.
    prices: Vec<Option<i64>>,
    header: InventoryCounts,
    statuses: Vec<SeatStatus>,
    owners: Vec<SeatOwner>,
    /// Counts of the numbered seats, by category index.
    categories: Vec<CategoryCount>,
    /// One bit mask per row of `plan`. Bit `n` is set if the row has a run of exactly `n` adjacent vacant
    /// seats. Bit 63 stands for 63 or more.
    runs: Vec<u64>,
    /// Like `runs`, but only for seats with a clear view. Maintained only if the hall has restricted-view
    /// seats.
    clear_runs: Vec<u64>,
    /// Number of vacant seats in each row of `plan`.
    vacant: Vec<u16>,
    /// Search start: the rows of `plan` before this index have no vacant seat.
    first_vacant_row: usize,
    touched: PendingChanges,
    /// Log index of the last use, for LRU eviction.
    pub(crate) used_at: u64,
    /// A copy of the stored state, so that a hold needs no table read.
    pub(crate) waitlist: Waitlist,
    /// The orders whose stored [`ClaimRecord`] lacks seats.
    pub(crate) waiting_claims: BTreeSet<OrderId>,
    /// Whether the performance has quantity limits.
    pub(crate) has_stock: bool,
    /// Whether the current command may have made room for a waiting party. Always false between commands.
    pub(crate) has_new_seats: bool,
}

/// The seats and areas changed by the log entry being applied.
#[derive(Debug, Clone, Default)]
struct PendingChanges {
    any: bool,
    seats: BTreeSet<SeatIndex>,
    areas: BTreeSet<u16>,
}

impl Inventory {
    /// Loads a performance's seats and areas.
    ///
    /// The counts are written with every seat change. Missing or mismatched counts mean that a row was lost,
    /// and taken seats could be sold again, so loading fails.
    pub(crate) fn load(
        tables: &Tables<'_>,
        performance: PerformanceId,
        offer: PerformanceRecord,
        plan: Arc<CompiledLayout>,
    ) -> Result<Self, FatalError> {
        let seat_count = plan.seats.len();
        let mut statuses = vec![SeatStatus::Free; seat_count];
        let mut owners = vec![NO_OWNER; seat_count];
        tables::for_each_block(&*tables.seats, performance, |block, content| {
            let first = block as usize * SEATS_PER_BLOCK;
            for (seat, (status, owner)) in (first..).zip(content.seats) {
                if let (Some(known), Some(holder)) = (statuses.get_mut(seat), owners.get_mut(seat)) {
                    *known = status;
                    *holder = owner;
                } else if status != SeatStatus::Free {
                    return Err(FatalError::contradiction(format!(
                        "{performance} has no seat {seat}, but it is sold"
                    )));
                }
            }
            Ok(())
        })?;
        let header: Option<InventoryCounts> = tables::read_record(&*tables.headers, performance.0)?;
        let header = header
            .ok_or_else(|| FatalError::contradiction(format!("the counts of {performance} are missing")))?;
        let found = count_statuses(&statuses);
        if header.seats != found {
            let counts = header.seats;
            return Err(FatalError::contradiction(format!(
                "{performance} counts {counts:?} seats by status, and has {found:?}"
            )));
        }
        let mut claims = ClaimRecord::read_all(&*tables.offices, performance)?;
        claims.retain(|_order, claim| !claim.missing.is_empty());
        let rows = plan.rows.len();
        let mut inventory = Self {
            prices: price_list(&offer, &plan),
            categories: count_numbered_seats(&plan, &statuses),
            offer,
            header,
            statuses,
            owners,
            runs: vec![0; rows],
            clear_runs: vec![0; rows],
            vacant: vec![0; rows],
            first_vacant_row: 0,
            plan,
            touched: PendingChanges::default(),
            used_at: 0,
            waitlist: read_waitlist(&*tables.offices, performance)?,
            waiting_claims: claims.into_keys().collect(),
            has_stock: tables.offices.one::<Stock>(performance.0, 0)?.is_some(),
            has_new_seats: false,
        };
        (0..rows).for_each(|row| inventory.recount_row(row));
        Ok(inventory)
    }

    /// Returns the ticket price, or `None` if this category and concession are not sold together.
    pub(crate) fn price(&self, category: u8, concession: u8) -> Option<i64> {
        let concessions = self.offer.terms.concessions.len();
        if usize::from(concession) >= concessions {
            return None;
        }
        self.prices.get(usize::from(category) * concessions + usize::from(concession)).copied().flatten()
    }

    pub(crate) fn status(&self, seat: SeatIndex) -> Option<SeatStatus> {
        self.statuses.get(seat as usize).copied()
    }

    pub(crate) fn owner(&self, seat: SeatIndex) -> Option<SeatOwner> {
        self.owners.get(seat as usize).copied()
    }

    /// Returns whether the seat is free and neither a wheelchair space nor a companion seat, so that it can
    /// be offered to any customer.
    pub(crate) fn is_vacant(&self, seat: SeatIndex) -> bool {
        let seat = seat as usize;
        self.statuses[seat] == SeatStatus::Free && self.plan.seats[seat].kind == SeatKind::Standard
    }

    pub(crate) fn is_free(&self, seat: SeatIndex) -> bool {
        self.statuses[seat as usize] == SeatStatus::Free
    }

    /// Returns the number of an area's tickets that are for sale.
    pub(crate) fn area_capacity_left(&self, area: u16) -> u32 {
        self.header.areas[usize::from(area)].free()
    }

    pub(crate) fn area_counts(&self) -> &[AreaCount] {
        &self.header.areas
    }

    /// Returns an area's counts for a change, which the entry's change event then reports.
    pub(crate) fn area_mut(&mut self, area: u16) -> &mut AreaCount {
        self.mark_changed();
        self.touched.areas.insert(area);
        &mut self.header.areas[usize::from(area)]
    }

    pub(crate) fn category_counts(&self) -> CategoryCounts {
        CategoryCounts::new(&self.offer.terms, &self.plan, self.categories.clone(), &self.header.areas)
    }

    /// Returns the performance's sequence number, as of the last [`write_changes`](Self::write_changes).
    pub(crate) const fn seq(&self) -> u64 {
        self.header.seq
    }

    /// Returns one bit mask per row. Bit `n` is set if the row has a run of exactly `n` adjacent vacant
    /// seats.
    pub(crate) fn vacant_run_masks(&self) -> &[u64] {
        &self.runs
    }

    pub(crate) fn clear_view_run_mask(&self, row: usize) -> u64 {
        self.clear_runs[row]
    }

    pub(crate) fn vacant_in_row(&self, row: usize) -> u32 {
        u32::from(self.vacant[row])
    }

    pub(crate) const fn first_vacant_row(&self) -> usize {
        self.first_vacant_row
    }

    /// Returns the seats that are not free, with status and owner, in index order.
    pub(crate) fn taken_seats(&self) -> impl Iterator<Item = (SeatIndex, SeatStatus, SeatOwner)> + '_ {
        let seats = (0..).zip(&self.statuses).zip(&self.owners);
        seats.filter(|((_seat, status), _owner)| **status != SeatStatus::Free).map(|((s, t), o)| (s, *t, *o))
    }

    /// Returns the ids of the performance's kills, including allotments. A stored kill owns at least one seat.
    pub(crate) fn kills(&self) -> BTreeSet<SeatOwner> {
        let killed = self.taken_seats().filter(|(_seat, status, _owner)| *status == SeatStatus::Killed);
        killed.map(|(_seat, _status, kill)| kill).collect()
    }

    /// Marks the performance as changed, so that its sequence number advances and views refresh.
    pub(crate) const fn mark_changed(&mut self) {
        self.touched.any = true;
    }

    /// Requests offers to the waiting parties, if any, when the current command ends.
    pub(crate) const fn flag_new_seats(&mut self) {
        self.has_new_seats = self.waitlist.waiting > 0;
    }

    /// Replaces the terms and status, and rebuilds the price list.
    pub(crate) fn set_performance(&mut self, offer: PerformanceRecord) {
        self.prices = price_list(&offer, &self.plan);
        self.offer = offer;
        self.flag_new_seats();
        self.mark_changed();
    }

    /// Returns whether any seat or area admission is held, booked or killed.
    pub(crate) fn is_in_use(&self) -> bool {
        self.taken_seats().next().is_some() || self.header.areas.iter().any(|count| count.taken() > 0)
    }

    /// Replaces the layout. Every taken seat and occupied area must keep its index in the new plan. Call
    /// [`set_performance`](Self::set_performance) afterwards.
    pub(crate) fn set_layout(&mut self, plan: Arc<CompiledLayout>, areas: Vec<AreaCount>) {
        self.statuses.resize(plan.seats.len(), SeatStatus::Free);
        self.owners.resize(plan.seats.len(), NO_OWNER);
        self.header.seats = count_statuses(&self.statuses);
        self.header.areas = areas;
        self.categories = count_numbered_seats(&plan, &self.statuses);
        self.runs = vec![0; plan.rows.len()];
        self.clear_runs = vec![0; plan.rows.len()];
        self.vacant = vec![0; plan.rows.len()];
        self.first_vacant_row = 0;
        self.plan = plan;
        (0..self.plan.rows.len()).for_each(|row| self.recount_row(row));
    }

    /// Changes the status and owner of `places`. Fails if a seat is not currently in the `from` state.
    pub(crate) fn transition_seats(
        &mut self,
        places: impl IntoIterator<Item = SeatOrArea>,
        from: (SeatStatus, SeatOwner),
        to: (SeatStatus, SeatOwner),
    ) -> Result<(), FatalError> {
        self.mark_changed();
        if to.0 == SeatStatus::Free {
            self.flag_new_seats();
        }
        let mut row = None;
        for place in places {
            match place {
                SeatOrArea::Seat(seat) => {
                    let index = seat as usize;
                    if (self.statuses[index], self.owners[index]) != from {
                        let is = (self.statuses[index], self.owners[index]);
                        return Err(FatalError::contradiction(format!(
                            "seat {seat} is {is:?}, not {from:?}"
                        )));
                    }
                    (self.statuses[index], self.owners[index]) = to;
                    self.header.seats[from.0 as usize] -= 1;
                    self.header.seats[to.0 as usize] += 1;
                    let CompiledSeat { category, kind, .. } = self.plan.seats[index];
                    let free = self.categories[usize::from(category)].free_mut(kind);
                    *free -= u32::from(from.0 == SeatStatus::Free);
                    *free += u32::from(to.0 == SeatStatus::Free);
                    self.touched.seats.insert(seat);
                    // Seats arrive sorted, so each row is recounted only once.
                    let of = self.plan.row_of[index] as usize;
                    if let Some(done) = row.replace(of).filter(|done| *done != of) {
                        self.recount_row(done);
                    }
                }
                SeatOrArea::Area(area) => move_area_admission(self.area_mut(area), from.0, to.0)?,
            }
        }
        if let Some(last) = row {
            self.recount_row(last);
        }
        Ok(())
    }

    /// Returns whether all of `places` are available. Admissions to the same area must fit its remaining
    /// capacity together.
    pub(crate) fn are_free(&self, places: &[PricedSeat]) -> bool {
        self.have_room(places, AreaCount::free)
    }

    /// Like [`are_free`](Self::are_free), but also accepts withheld tickets. This is for recovered orders.
    pub(crate) fn are_unsold(&self, places: &[PricedSeat]) -> bool {
        self.have_room(places, AreaCount::unsold)
    }

    fn have_room(&self, places: &[PricedSeat], room: fn(AreaCount) -> u32) -> bool {
        let seats_free = places.iter().all(|place| match place.place {
            SeatOrArea::Seat(seat) => self.status(seat) == Some(SeatStatus::Free),
            SeatOrArea::Area(area) => usize::from(area) < self.plan.areas.len(),
        });
        let in_area = |area| places.iter().filter(|place| place.place == SeatOrArea::Area(area)).count();
        seats_free
            && places.iter().all(|place| match place.place {
                SeatOrArea::Seat(_) => true,
                SeatOrArea::Area(area) => {
                    in_area(area) <= room(self.header.areas[usize::from(area)]) as usize
                }
            })
    }

    /// Writes the current entry's changes to the tables and returns the change event, if any.
    pub(crate) fn write_changes(
        &mut self,
        tables: &mut Tables<'_>,
        performance: PerformanceId,
    ) -> Result<Option<SeatChange>, FatalError> {
        if !self.touched.any {
            return Ok(None);
        }
        let touched = std::mem::take(&mut self.touched);
        self.header.seq += 1;
        let mut written = None;
        for seat in &touched.seats {
            let block = *seat as usize / SEATS_PER_BLOCK;
            if written.replace(block) != Some(block) {
                let bytes = self.seat_block(block).encode();
                tables.seats.insert(&tables::block_key(performance, block as u32), bytes.as_slice())?;
            }
        }
        let header = record::encode(&self.header);
        tables.headers.insert(&tables::id_key(performance.0), header.as_slice())?;
        Ok(Some(SeatChange {
            performance,
            seq: self.header.seq,
            // Omit seats that this entry both freed and removed from the layout.
            seats: touched.seats.iter().filter_map(|seat| Some((*seat, self.status(*seat)?))).collect(),
            areas: touched
                .areas
                .iter()
                .filter(|area| usize::from(**area) < self.plan.areas.len())
                .map(|area| (*area, self.area_capacity_left(*area)))
                .collect(),
        }))
    }

    fn seat_block(&self, block: usize) -> SeatBlock {
        let first = (block * SEATS_PER_BLOCK).min(self.statuses.len());
        let end = (first + SEATS_PER_BLOCK).min(self.statuses.len());
        let mut content = SeatBlock::FREE;
        let seats = self.statuses[first..end].iter().zip(&self.owners[first..end]);
        for (slot, (status, owner)) in content.seats.iter_mut().zip(seats) {
            *slot = (*status, *owner);
        }
        content
    }

    /// Recomputes a row's vacant seat count and run lengths.
    fn recount_row(&mut self, position: usize) {
        let (lengths, vacant) = self.scan_row_runs(position, |seat| self.is_vacant(seat));
        if self.plan.has_restricted {
            let is_clear = |seat| self.is_vacant(seat) && !self.plan.seats[seat as usize].is_restricted;
            let (clear, _count) = self.scan_row_runs(position, is_clear);
            self.clear_runs[position] = clear;
        }
        self.runs[position] = lengths;
        self.vacant[position] = vacant;
        if vacant > 0 {
            self.first_vacant_row = self.first_vacant_row.min(position);
        } else if self.first_vacant_row == position {
            let next = self.runs[position..].iter().position(|lengths| *lengths != 0);
            self.first_vacant_row = next.map_or(self.runs.len(), |ahead| position + ahead);
        }
    }

    /// Scans a row for seats that satisfy `is_open`. Returns a bit mask of the lengths of their adjacent
    /// runs, and the number of those seats.
    fn scan_row_runs(&self, position: usize, is_open: impl Fn(SeatIndex) -> bool) -> (u64, u16) {
        let row = self.plan.rows[position];
        let mut lengths = 0u64;
        let mut run = 0u32;
        let mut open = 0u16;
        let close = |lengths: &mut u64, run: u32| {
            if run > 0 {
                *lengths |= 1 << run.min(63);
            }
        };
        for seat in row.seats() {
            if is_open(seat) {
                if self.plan.seats[seat as usize].apart {
                    close(&mut lengths, std::mem::take(&mut run));
                }
                run += 1;
                open += 1;
            } else {
                close(&mut lengths, std::mem::take(&mut run));
            }
        }
        close(&mut lengths, run);
        (lengths, open)
    }
}

impl InventoryCounts {
    /// Builds the counts of a performance in which nothing is taken.
    pub(crate) fn empty(plan: &CompiledLayout) -> Self {
        let empty = |area: &CompiledArea| AreaCount { capacity: area.capacity, ..AreaCount::default() };
        Self {
            seq: 0,
            seats: count_statuses(&vec![SeatStatus::Free; plan.seats.len()]),
            areas: plan.areas.iter().map(empty).collect(),
        }
    }
}

/// Returns the number of seats, indexed by [`SeatStatus`].
fn count_statuses(statuses: &[SeatStatus]) -> [u32; 4] {
    let mut counts = [0; 4];
    statuses.iter().for_each(|status| counts[*status as usize] += 1);
    counts
}

fn price_list(offer: &PerformanceRecord, plan: &CompiledLayout) -> Vec<Option<i64>> {
    let concessions = offer.terms.concessions.len();
    let mut prices = vec![None; usize::from(plan.categories) * concessions];
    for price in &offer.terms.prices {
        if let Some(slot) =
            prices.get_mut(usize::from(price.category) * concessions + usize::from(price.concession))
        {
            *slot = Some(price.amount);
        }
    }
    prices
}

fn move_area_admission(count: &mut AreaCount, from: SeatStatus, to: SeatStatus) -> Result<(), FatalError> {
    let taken = |number: &mut u32| {
        *number =
            number.checked_sub(1).ok_or_else(|| FatalError::contradiction("an area counts below zero"))?;
        Ok::<_, FatalError>(())
    };
    match from {
        SeatStatus::Held => taken(&mut count.held)?,
        SeatStatus::Booked => taken(&mut count.booked)?,
        SeatStatus::Free | SeatStatus::Killed => {}
    }
    match to {
        SeatStatus::Held => count.held += 1,
        SeatStatus::Booked => count.booked += 1,
        SeatStatus::Free | SeatStatus::Killed => {}
    }
    // A recovered order takes withheld tickets once the free ones are gone.
    count.withheld = count.withheld.min(count.unsold());
    Ok(())
}
