//! In-memory seat and area state of one performance.
//!
//! An inventory is loaded from the tables on first use, updated by commands and written back once per log
//! entry. It holds everything needed to select seats without reading a table: seat statuses, seat owners and
//! the lengths of the vacant runs in each row.

use std::collections::BTreeSet;
use std::sync::Arc;

use crate::broken::Broken;
use crate::change::{SeatChange, SeatStatus};
use crate::command::{Place, PricedPlace};
use crate::ids::PerformanceId;
use crate::layout::{SeatIndex, SeatKind};
use crate::plan::Plan;
use crate::record;
use crate::tables::{self, AreaCount, BLOCK_SEATS, Header, Offer, SeatBlock, Tables};

/// Owner of a seat: the id of a hold, order or kill, or [`NOBODY`].
pub(crate) type Owner = u128;

/// The owner of a free seat.
pub(crate) const NOBODY: Owner = 0;

/// The seats and areas of one performance.
#[derive(Debug)]
pub(crate) struct Inventory {
    pub(crate) offer: Offer,
    pub(crate) plan: Arc<Plan>,
    /// Price by category and concession.
    prices: Vec<Option<i64>>,
    header: Header,
    statuses: Vec<SeatStatus>,
    owners: Vec<Owner>,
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
    touched: Touched,
    /// Log index of the last use, for LRU eviction.
    pub(crate) used_at: u64,
}

/// The seats and areas changed by the log entry being applied.
#[derive(Debug, Default)]
struct Touched {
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
        offer: Offer,
        plan: Arc<Plan>,
    ) -> Result<Self, Broken> {
        let seat_count = plan.seats.len();
        let mut statuses = vec![SeatStatus::Free; seat_count];
        let mut owners = vec![NOBODY; seat_count];
        tables::for_each_block(&*tables.seats, performance, |block, content| {
            let first = block as usize * BLOCK_SEATS;
            for (seat, (status, owner)) in (first..).zip(content.seats) {
                if let (Some(known), Some(holder)) = (statuses.get_mut(seat), owners.get_mut(seat)) {
                    (*known, *holder) = (status, owner);
                } else if status != SeatStatus::Free {
                    return Err(Broken::contradiction(format!(
                        "{performance} has no seat {seat}, but it is sold"
                    )));
                }
            }
            Ok(())
        })?;
        let header: Option<Header> = tables::record_of(&*tables.headers, performance.0)?;
        let header = header
            .ok_or_else(|| Broken::contradiction(format!("the counts of {performance} are missing")))?;
        let counted = Header::of(&plan, &statuses);
        if header.seats != counted.seats {
            let (counts, found) = (header.seats, counted.seats);
            return Err(Broken::contradiction(format!(
                "{performance} counts {counts:?} seats by status, and has {found:?}"
            )));
        }
        let rows = plan.rows.len();
        let mut inventory = Self {
            prices: price_list(&offer, &plan),
            offer,
            header,
            statuses,
            owners,
            runs: vec![0; rows],
            clear_runs: vec![0; rows],
            vacant: vec![0; rows],
            first_vacant_row: 0,
            plan,
            touched: Touched::default(),
            used_at: 0,
        };
        (0..rows).for_each(|row| inventory.measure(row));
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

    pub(crate) fn owner(&self, seat: SeatIndex) -> Option<Owner> {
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

    /// Returns the remaining capacity of an area.
    pub(crate) fn area_free(&self, area: u16) -> u32 {
        self.header.areas[usize::from(area)].free()
    }

    pub(crate) fn area_counts(&self) -> &[AreaCount] {
        &self.header.areas
    }

    /// Returns one bit mask per row. Bit `n` is set if the row has a run of exactly `n` adjacent vacant
    /// seats.
    pub(crate) fn runs(&self) -> &[u64] {
        &self.runs
    }

    pub(crate) fn clear_runs_in_row(&self, row: usize) -> u64 {
        self.clear_runs[row]
    }

    pub(crate) fn vacant_in_row(&self, row: usize) -> u32 {
        u32::from(self.vacant[row])
    }

    pub(crate) const fn first_vacant_row(&self) -> usize {
        self.first_vacant_row
    }

    /// Returns the seats that are not free, with status and owner, in index order.
    pub(crate) fn taken(&self) -> impl Iterator<Item = (SeatIndex, SeatStatus, Owner)> + '_ {
        let seats = (0..).zip(&self.statuses).zip(&self.owners);
        seats.filter(|((_seat, status), _owner)| **status != SeatStatus::Free).map(|((s, t), o)| (s, *t, *o))
    }

    /// Marks the performance as changed, so that its sequence number advances and views refresh.
    pub(crate) const fn touch(&mut self) {
        self.touched.any = true;
    }

    /// Replaces the terms and status, and rebuilds the price list.
    pub(crate) fn set_offer(&mut self, offer: Offer) {
        self.prices = price_list(&offer, &self.plan);
        self.offer = offer;
        self.touch();
    }

    /// Returns whether any seat or area admission is held, booked or killed.
    pub(crate) fn is_in_use(&self) -> bool {
        self.taken().next().is_some() || self.header.areas.iter().any(|count| count.taken() > 0)
    }

    /// Replaces the layout. Every taken seat and occupied area must keep its index in the new plan. Call
    /// [`set_offer`](Self::set_offer) afterwards.
    pub(crate) fn set_plan(&mut self, plan: Arc<Plan>) {
        self.statuses.resize(plan.seats.len(), SeatStatus::Free);
        self.owners.resize(plan.seats.len(), NOBODY);
        self.header.fit(&plan, &self.statuses);
        self.runs = vec![0; plan.rows.len()];
        self.clear_runs = vec![0; plan.rows.len()];
        self.vacant = vec![0; plan.rows.len()];
        self.first_vacant_row = 0;
        self.plan = plan;
        (0..self.plan.rows.len()).for_each(|row| self.measure(row));
    }

    /// Changes the status and owner of `places`. Fails if a seat is not currently in the `from` state.
    pub(crate) fn pass(
        &mut self,
        places: impl IntoIterator<Item = Place>,
        from: (SeatStatus, Owner),
        to: (SeatStatus, Owner),
    ) -> Result<(), Broken> {
        self.touch();
        let mut row = None;
        for place in places {
            match place {
                Place::Seat(seat) => {
                    let index = seat as usize;
                    if (self.statuses[index], self.owners[index]) != from {
                        let is = (self.statuses[index], self.owners[index]);
                        return Err(Broken::contradiction(format!("seat {seat} is {is:?}, not {from:?}")));
                    }
                    (self.statuses[index], self.owners[index]) = to;
                    self.header.seats[from.0 as usize] -= 1;
                    self.header.seats[to.0 as usize] += 1;
                    self.touched.seats.insert(seat);
                    // Seats arrive sorted, so each row is recounted only once.
                    let of = self.plan.row_of[index] as usize;
                    if let Some(done) = row.replace(of).filter(|done| *done != of) {
                        self.measure(done);
                    }
                }
                Place::Area(area) => {
                    let count = &mut self.header.areas[usize::from(area)];
                    shift_count(count, from.0, to.0)?;
                    self.touched.areas.insert(area);
                }
            }
        }
        if let Some(last) = row {
            self.measure(last);
        }
        Ok(())
    }

    /// Returns whether all of `places` are available. Admissions to the same area must fit its remaining
    /// capacity together.
    pub(crate) fn are_free(&self, places: &[PricedPlace]) -> bool {
        let seats_free = places.iter().all(|place| match place.place {
            Place::Seat(seat) => self.status(seat) == Some(SeatStatus::Free),
            Place::Area(area) => usize::from(area) < self.plan.areas.len(),
        });
        let in_area = |area| places.iter().filter(|place| place.place == Place::Area(area)).count();
        seats_free
            && places.iter().all(|place| match place.place {
                Place::Seat(_) => true,
                Place::Area(area) => in_area(area) <= self.area_free(area) as usize,
            })
    }

    /// Writes the current entry's changes to the tables and returns the change event, if any.
    pub(crate) fn store(
        &mut self,
        tables: &mut Tables<'_>,
        performance: PerformanceId,
    ) -> Result<Option<SeatChange>, Broken> {
        if !self.touched.any {
            return Ok(None);
        }
        let touched = std::mem::take(&mut self.touched);
        self.header.seq += 1;
        let mut written = None;
        for seat in &touched.seats {
            let block = *seat as usize / BLOCK_SEATS;
            if written.replace(block) != Some(block) {
                let bytes = self.block(block).encode();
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
                .map(|area| (*area, self.area_free(*area)))
                .collect(),
        }))
    }

    fn block(&self, block: usize) -> SeatBlock {
        let first = (block * BLOCK_SEATS).min(self.statuses.len());
        let end = (first + BLOCK_SEATS).min(self.statuses.len());
        let mut content = SeatBlock::FREE;
        let seats = self.statuses[first..end].iter().zip(&self.owners[first..end]);
        for (slot, (status, owner)) in content.seats.iter_mut().zip(seats) {
            *slot = (*status, *owner);
        }
        content
    }

    /// Recomputes a row's vacant seat count and run lengths.
    fn measure(&mut self, position: usize) {
        let (lengths, vacant) = self.runs_of(position, |seat| self.is_vacant(seat));
        if self.plan.has_restricted {
            let is_clear = |seat| self.is_vacant(seat) && !self.plan.seats[seat as usize].is_restricted;
            let (clear, _count) = self.runs_of(position, is_clear);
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
    fn runs_of(&self, position: usize, is_open: impl Fn(SeatIndex) -> bool) -> (u64, u16) {
        let row = self.plan.rows[position];
        let (mut lengths, mut run, mut open) = (0u64, 0u32, 0u16);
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

impl Header {
    /// Builds the counts for a plan with these seat statuses and empty areas.
    pub(crate) fn of(plan: &Plan, statuses: &[SeatStatus]) -> Self {
        let mut header = Self::default();
        header.fit(plan, statuses);
        header
    }

    /// Copies the area capacities from `plan` and recounts the seats.
    fn fit(&mut self, plan: &Plan, statuses: &[SeatStatus]) {
        self.areas.resize(plan.areas.len(), AreaCount::default());
        for (count, area) in self.areas.iter_mut().zip(&plan.areas) {
            count.capacity = area.capacity;
        }
        self.seats = [0; 4];
        statuses.iter().for_each(|status| self.seats[*status as usize] += 1);
    }
}

fn price_list(offer: &Offer, plan: &Plan) -> Vec<Option<i64>> {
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

fn shift_count(count: &mut AreaCount, from: SeatStatus, to: SeatStatus) -> Result<(), Broken> {
    let taken = |number: &mut u32| {
        *number = number.checked_sub(1).ok_or_else(|| Broken::contradiction("an area counts below zero"))?;
        Ok::<_, Broken>(())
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
    Ok(())
}
