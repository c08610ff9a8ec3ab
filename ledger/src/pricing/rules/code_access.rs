//! The seats that only a [promo code](crate::pricing::promo_codes) can hold: those of a presale, and held-back seats.
//!
//! Held-back seats are killed seats. A hold takes them out of their kill, and returns them unless it is booked.

use std::collections::BTreeMap;

use super::hold_prices::PriceRequest;
use super::promo_codes::code_use;
use crate::apply::state_updates::FREE_SEAT;
use crate::apply::{ApplyError, LedgerEntry};
use crate::catalog::layout::{SeatIndex, SeatKind};
use crate::catalog::rules::setup::killed_by;
use crate::change::SeatStatus;
use crate::command::{BestAvailable, HoldRequest, PricedSeat, SeatOrArea, Selection};
use crate::holds::hold::Hold;
use crate::holds::inventory::{Inventory, SeatOwner};
use crate::holds::rules::lifecycle::ValidatedHold;
use crate::holds::rules::seat_selection;
use crate::ids::{HoldId, PerformanceId};
use crate::levels;
use crate::operations::sandbox::SoldKilledSeats;
use crate::pricing::promo_codes::{HeldBackSeats, PromoCode, PromoRefusal};
use crate::pricing::{Pricing, SaleKind};
use crate::refusal::Refusal;
use crate::store::error::FatalError;
use crate::store::rows::{AllotmentIndexEntry, OfficeRows};
use crate::store::tables;
use crate::store::tables::KillRecord;

impl LedgerEntry<'_> {
    /// Selects the seats of a request that has a promo code. Returns `None` if it has none.
    pub(crate) fn select_with_code(
        &mut self,
        request: &HoldRequest,
    ) -> Result<Option<Vec<PricedSeat>>, ApplyError> {
        let performance = request.performance;
        let options = request.options.as_deref();
        let priced = PriceRequest { performance, kind: SaleKind::Online, options, previous: None };
        let Some(code) = self.entered_code(priced)? else { return Ok(None) };
        let held_back = self.held_back_seats(performance, &code)?;
        let now_ms = self.at.now_ms;
        let seats_max = self.limits.max_seats_per_hold();
        let inventory = self.scheduled_inventory(performance)?;
        let terms = &inventory.offer.terms;
        let from_ms = code.presale_from_ms.unwrap_or(u64::MAX).min(terms.on_sale_from_ms);
        if now_ms < from_ms {
            return Err(Refusal::NotOnSaleYet { from_ms }.into());
        }
        if now_ms >= terms.sales_end_ms() {
            return Err(Refusal::SaleOver.into());
        }
        seat_selection::check_quantity(&request.selection, seats_max)?;
        let exact = match &request.selection {
            Selection::Seats(seats) => Some(seat_selection::sort_distinct_seats(seats)?),
            Selection::BestAvailable(wish) => best_held_back(inventory, &held_back, wish),
            Selection::Areas(_) => None,
        };
        let places = match exact {
            Some(seats) => select_exact(inventory, &held_back, &seats)?,
            None => seat_selection::select_seats(inventory, &request.selection, seats_max)?,
        };
        // Otherwise tickets that count as no use would get the code's access.
        let needs_access =
            now_ms < terms.on_sale_from_ms || places.iter().any(|seat| kill_of(inventory, seat).is_some());
        let covered = code.discount(terms)?.concessions.unwrap_or_default();
        if needs_access && !places.iter().all(|seat| covered.contains(&seat.concession)) {
            return Err(PromoRefusal::NotCovered.into());
        }
        Ok(Some(places))
    }

    /// Returns the indices of the seats that an online hold has only through its code: all seats in a presale,
    /// held-back seats and hidden ticket types. `hold` is `None` for a new hold.
    pub(crate) fn unlocked_seats(
        &mut self,
        hold: Option<HoldId>,
        request: PriceRequest<'_>,
        seats: &[PricedSeat],
    ) -> Result<Vec<usize>, ApplyError> {
        let mut held_back = Vec::new();
        if let Some(id) = hold
            && let Some(HeldBackSeats(kills)) = self.tables.offices.one(request.performance.0, id.0)?
        {
            held_back.extend(kills.into_iter().flat_map(|(_id, kill)| kill.seats).map(SeatOrArea::Seat));
        }
        let at_ms = request.previous.map_or(self.at.now_ms, |pricing| pricing.priced_at_ms);
        let inventory = &*self.inventory(request.performance)?;
        let terms = &inventory.offer.terms;
        let is_unlocked = |seat: &PricedSeat| {
            at_ms < terms.on_sale_from_ms
                || terms.rules().hidden_concessions.contains(&seat.concession)
                || held_back.contains(&seat.place)
                || kill_of(inventory, seat).is_some()
        };
        Ok((0..seats.len()).filter(|index| is_unlocked(&seats[*index])).collect())
    }

    /// Rejects a repricing that would keep the seats of a presale or held-back seats without using their code.
    pub(super) fn check_access_kept(
        &mut self,
        id: HoldId,
        hold: &Hold,
        repriced: Option<&Pricing>,
    ) -> Result<(), ApplyError> {
        let Some(before) = hold.pricing.as_deref() else { return Ok(()) };
        let Some(own) = before.code.as_deref() else { return Ok(()) };
        let is_presale = before.priced_at_ms < self.inventory(hold.performance)?.offer.terms.on_sale_from_ms;
        if !is_presale && self.tables.offices.one::<HeldBackSeats>(hold.performance.0, id.0)?.is_none() {
            return Ok(());
        }
        let after =
            code_use(repriced).filter(|after| after.code == own.code).ok_or(PromoRefusal::Required)?;
        Ok(self.steps.check_legacy_code_uses(own, after)?)
    }

    /// Returns whether a validated hold does not compete with the public sale, and so needs no waiting room pass.
    pub(crate) fn skips_waiting_room(&self, performance: PerformanceId, granted: &ValidatedHold) -> bool {
        // Validating the hold has loaded the inventory.
        code_use(granted.pricing.as_deref()).is_some()
            && self.memory.peek_inventory(performance).is_some_and(|inventory| {
                self.at.now_ms < inventory.offer.terms.on_sale_from_ms
                    || granted.places.iter().all(|seat| kill_of(inventory, seat).is_some())
            })
    }

    /// Frees the killed seats among those of a new hold, and records their kills.
    pub(crate) fn take_held_back(&mut self, id: HoldId, hold: &Hold) -> Result<(), FatalError> {
        if code_use(hold.pricing.as_deref()).is_none() {
            return Ok(());
        }
        let inventory = self.inventory_mut(hold.performance)?;
        let mut by_kill = BTreeMap::<SeatOwner, Vec<SeatIndex>>::new();
        for (seat, kill) in hold.places.iter().filter_map(|seat| kill_of(inventory, seat)) {
            by_kill.entry(kill).or_default().push(seat);
        }
        let mut taken = Vec::new();
        for (kill_id, seats) in by_kill {
            let mut kill: KillRecord = tables::read_record(&*self.tables.kills, kill_id)?
                .ok_or_else(|| FatalError::contradiction(format!("the kill of seats of {id} is missing")))?;
            kill.seats.retain(|seat| !seats.contains(seat));
            self.save_kill(kill_id, &kill)?;
            let places = seats.iter().copied().map(SeatOrArea::Seat);
            self.inventory_mut(hold.performance)?.transition_seats(places, killed_by(kill_id), FREE_SEAT)?;
            taken.push((kill_id, KillRecord { seats, ..kill }));
        }
        if taken.is_empty() {
            return Ok(());
        }
        self.tables.offices.put_record(hold.performance.0, id.0, &HeldBackSeats(taken))
    }

    /// Kills a hold's held-back seats again. The caller has freed them.
    pub(crate) fn return_held_back(&mut self, id: HoldId, hold: &Hold) -> Result<(), FatalError> {
        if code_use(hold.pricing.as_deref()).is_none() {
            return Ok(());
        }
        let Some(HeldBackSeats(taken)) = self.tables.offices.one(hold.performance.0, id.0)? else {
            return Ok(());
        };
        if self.level >= levels::GOING_LIVE {
            self.tables.offices.delete_record::<HeldBackSeats>(hold.performance.0, id.0)?;
        }
        self.restore_kills(hold.performance, taken)
    }

    /// Returns free seats to the kills that they were taken from.
    pub(crate) fn restore_kills(
        &mut self,
        performance: PerformanceId,
        taken: Vec<(u128, KillRecord)>,
    ) -> Result<(), FatalError> {
        for (kill_id, mut kill) in taken {
            let places = kill.seats.iter().copied().map(SeatOrArea::Seat);
            self.inventory_mut(performance)?.transition_seats(places, FREE_SEAT, killed_by(kill_id))?;
            if let Some(rest) = tables::read_record::<KillRecord>(&*self.tables.kills, kill_id)? {
                kill.seats.extend(rest.seats);
                kill.seats.sort_unstable();
            }
            self.save_kill(kill_id, &kill)?;
        }
        Ok(())
    }

    /// Keeps a hold's held-back seats from returning to their kills.
    pub(crate) fn forget_held_back(&mut self, id: HoldId, hold: &Hold) -> Result<(), FatalError> {
        if code_use(hold.pricing.as_deref()).is_none() {
            return Ok(());
        }
        if self.level >= levels::GOING_LIVE
            && let Some(HeldBackSeats(taken)) = self.tables.offices.one(hold.performance.0, id.0)?
        {
            self.tables.offices.put_record(hold.performance.0, id.0, &SoldKilledSeats(taken))?;
        }
        self.tables.offices.delete_record::<HeldBackSeats>(hold.performance.0, id.0)
    }

    /// Returns the killed seats that a code unlocks, sorted. An allotment is stored as a kill, but is never unlocked.
    fn held_back_seats(
        &mut self,
        performance: PerformanceId,
        code: &PromoCode,
    ) -> Result<Vec<SeatIndex>, ApplyError> {
        if code.kill_reason.is_none() {
            return Ok(Vec::new());
        }
        let kills = self.inventory(performance)?.kills();
        let mut seats = Vec::new();
        for id in kills {
            if let Some(kill) = tables::read_record::<KillRecord>(&*self.tables.kills, id)?
                && code.unlocks_kill(&kill.reason)
                && self.tables.offices.one::<AllotmentIndexEntry>(performance.0, id)?.is_none()
            {
                seats.extend(kill.seats);
            }
        }
        seats.sort_unstable();
        Ok(seats)
    }
}

/// Returns the seat's index and its kill, if it is killed.
fn kill_of(inventory: &Inventory, seat: &PricedSeat) -> Option<(SeatIndex, SeatOwner)> {
    let SeatOrArea::Seat(seat) = seat.place else { return None };
    inventory
        .owner(seat)
        .filter(|_owner| inventory.status(seat) == Some(SeatStatus::Killed))
        .map(|kill| (seat, kill))
}

fn select_exact(
    inventory: &Inventory,
    held_back: &[SeatIndex],
    seats: &[(SeatIndex, u8)],
) -> Result<Vec<PricedSeat>, Refusal> {
    let mut places = Vec::new();
    let mut taken = Vec::new();
    for &(seat, concession) in seats {
        let known = inventory.plan.seats.get(seat as usize).ok_or(Refusal::UnknownSeat(seat))?;
        places.push(seat_selection::price_seat(
            inventory,
            SeatOrArea::Seat(seat),
            known.category,
            concession,
        )?);
        if !inventory.is_free(seat) && held_back.binary_search(&seat).is_err() {
            taken.push(seat);
        }
    }
    if taken.is_empty() { Ok(places) } else { Err(Refusal::SeatsTaken { seats: taken }) }
}

/// Returns the first adjacent held-back seats in the best row that has any. `wish` must ask for at least one seat.
fn best_held_back(
    inventory: &Inventory,
    held_back: &[SeatIndex],
    wish: &BestAvailable,
) -> Option<Vec<(SeatIndex, u8)>> {
    let plan = &inventory.plan;
    let seat_at = |seat: SeatIndex| plan.seats[seat as usize];
    let row_of = |seat: SeatIndex| plan.row_of[seat as usize];
    let fits = |(seat, concession): (&SeatIndex, &u8)| {
        let known = seat_at(*seat);
        wish.section.is_none_or(|section| section == plan.rows[row_of(*seat) as usize].section)
            && wish.category.is_none_or(|category| category == known.category)
            && (wish.accessible || known.kind == SeatKind::Standard)
            && inventory.price(known.category, *concession).is_some()
    };
    let best = held_back
        .chunk_by(|seat, next| seat + 1 == *next && !seat_at(*next).apart)
        .flat_map(|run| run.windows(wish.concessions.len()))
        .filter(|seats| seats.iter().zip(&wish.concessions).all(fits))
        .filter(|seats| {
            !wish.accessible || seats.iter().any(|seat| seat_at(*seat).kind == SeatKind::Accessible)
        })
        .min_by_key(|seats| row_of(seats[0]))?;
    Some(best.iter().copied().zip(wish.concessions.iter().copied()).collect())
}
