//! Keeping the seats of a conflicting order off sale at the venue's new owner.
//!
//! A claim kills the order's numbered seats and counts its admissions as held. It takes a contested seat at the end of
//! the command that frees it, before the waitlist or another buyer can.

use crate::apply::state_updates::FREE_SEAT;
use crate::apply::{ApplyError, CommandResult, LedgerEntry};
use crate::catalog::rules::setup::killed_by;
use crate::change::SeatStatus;
use crate::command::{Outcome, PricedSeat, SeatOrArea};
use crate::exchanges::ExchangeRefusal;
use crate::holds::inventory::{NO_OWNER, SeatOwner};
use crate::ids::{OfficeId, OrderId, PerformanceId};
use crate::levels;
use crate::operations::migration::{ClaimRecord, SEAT_CLAIMS_MAX, SeatClaim};
use crate::orders::order::Order;
use crate::refusal::Refusal;
use crate::store::error::FatalError;
use crate::store::rows::OfficeRows;
use crate::store::tables;
use crate::store::tables::KillRecord;

/// The reason of the kill that has an order's claimed seats.
const CLAIM_REASON: &str = "Sold in an order that is in conflict after a takeover";
/// The id of that kill is the order's id with this ordinal. The ordinal of every other kill's id is zero.
const KILL_ORDINAL: u128 = 1;
const CLAIMED_ADMISSION: (SeatStatus, SeatOwner) = (SeatStatus::Held, NO_OWNER);

impl LedgerEntry<'_> {
    pub(super) fn add_seat_claims(&mut self, venue: u32, claims: &[SeatClaim]) -> CommandResult {
        if claims.len() > SEAT_CLAIMS_MAX || !claims.iter().all(|claim| claim.is_valid_at(venue)) {
            return Err(ExchangeRefusal::NotImportable.into());
        }
        for claim in claims {
            self.inventory(claim.performance)?;
        }
        // All checks passed; no rejection past this point.
        for claim in claims {
            self.add_seat_claim(claim)?;
        }
        Ok(Outcome::Done)
    }

    /// Gives the seats that the last command freed to the claims that wait for them, oldest order first.
    pub(crate) fn fill_seat_claims(&mut self) -> Result<(), FatalError> {
        for performance in std::mem::take(&mut self.contested) {
            if !self.memory.sells_venue(performance.partition()) {
                continue;
            }
            // A performance that is not cached was withdrawn.
            let Some(inventory) = self.memory.cached_inventory(performance) else { continue };
            let orders = inventory.waiting_claims.clone();
            for order in orders {
                if let Some(mut record) = self.read_seat_claim(performance, order)?
                    && self.take_missing_seats(order, &mut record)?
                {
                    record.has_new_seats = true;
                    self.save_seat_claim(order, &record)?;
                }
            }
        }
        // Filling claims frees no seats.
        self.contested.clear();
        Ok(())
    }

    /// Returns those of an order's `seats` that must be free for it to be booked.
    pub(crate) fn unclaimed_seats(
        &self,
        order: &Order,
        seats: &[PricedSeat],
    ) -> Result<Vec<PricedSeat>, FatalError> {
        let mut seats = seats.to_vec();
        let Some(record) = self.read_seat_claim(order.performance, order.id)? else { return Ok(seats) };
        let killed = self.claim_kill(order.performance, order.id)?.seats.into_iter().map(SeatOrArea::Seat);
        for claimed in killed.chain(record.admissions()) {
            if let Some(index) = seats.iter().position(|seat| seat.place == claimed) {
                seats.remove(index);
            }
        }
        Ok(seats)
    }

    pub(crate) fn release_claimed_seats(&mut self, order: &Order) -> Result<(), FatalError> {
        let Some(record) = self.read_seat_claim(order.performance, order.id)? else { return Ok(()) };
        let id = order.id.0 | KILL_ORDINAL;
        let mut kill = self.claim_kill(order.performance, order.id)?;
        let seats = std::mem::take(&mut kill.seats).into_iter().map(SeatOrArea::Seat);
        self.inventory_mut(order.performance)?.transition_seats(seats, killed_by(id), FREE_SEAT)?;
        self.save_kill(id, &kill)?;
        self.delete_seat_claim(order.id, &record)
    }

    pub(super) fn end_seat_claims(&mut self, venue: u32) -> CommandResult {
        let office = OfficeId::for_venue(venue);
        for (order, record) in self.tables.offices.some::<ClaimRecord>(office.0, 0, SEAT_CLAIMS_MAX)? {
            self.delete_seat_claim(OrderId(order), &record)?;
        }
        Ok(Outcome::Done)
    }

    /// Rejects releasing the seats of a kill that belongs to a claim.
    pub(crate) fn check_kill_unclaimed(
        &self,
        performance: PerformanceId,
        kill: u128,
    ) -> Result<(), ApplyError> {
        if self.read_seat_claim(performance, OrderId(kill ^ KILL_ORDINAL))?.is_some() {
            return Err(Refusal::InConflict.into());
        }
        Ok(())
    }

    fn add_seat_claim(&mut self, claim: &SeatClaim) -> Result<(), FatalError> {
        let SeatClaim { order, performance, .. } = *claim;
        if let Some(known) = self.tables.offices.one::<ClaimRecord>(performance.office().0, order.0)? {
            return self.save_seat_claim(order, &ClaimRecord { has_new_seats: false, ..known });
        }
        // A delayed claim can follow the order's adoption.
        if !SeatClaim::is_needed(tables::read_order(&*self.tables.orders, order)?.as_ref())
            || self.claim_kill(performance, order)?.performance != performance
        {
            return Ok(());
        }
        // This group's copy of the order's hold, such as a reservation that was picked up, is obsolete.
        if let Some(hold) = tables::read_hold(&*self.tables.holds, claim.hold.0)?
            && hold.performance == performance
            && hold.order.is_none()
        {
            self.free_hold(claim.hold, &hold)?;
        }
        let mut record = ClaimRecord {
            performance,
            missing: claim.seats.clone(),
            areas: Vec::new(),
            has_new_seats: false,
        };
        self.take_missing_seats(order, &mut record)?;
        self.save_seat_claim(order, &record)
    }

    /// Returns whether any missing seat was free. The caller must then save the record.
    fn take_missing_seats(&mut self, order: OrderId, record: &mut ClaimRecord) -> Result<bool, FatalError> {
        let id = order.0 | KILL_ORDINAL;
        let missing_before = record.missing.len();
        let mut killed = Vec::new();
        let inventory = self.inventory_mut(record.performance)?;
        for place in std::mem::take(&mut record.missing) {
            match place {
                SeatOrArea::Seat(seat) if inventory.status(seat) == Some(SeatStatus::Free) => {
                    inventory.transition_seats([place], FREE_SEAT, killed_by(id))?;
                    killed.push(seat);
                }
                SeatOrArea::Area(area)
                    if inventory
                        .area_counts()
                        .get(usize::from(area))
                        .is_some_and(|count| count.unsold() > 0) =>
                {
                    inventory.transition_seats([place], FREE_SEAT, CLAIMED_ADMISSION)?;
                    record.areas.push(area);
                }
                SeatOrArea::Seat(_) | SeatOrArea::Area(_) => record.missing.push(place),
            }
        }
        if !killed.is_empty() {
            let mut kill = self.claim_kill(record.performance, order)?;
            kill.seats.extend(killed);
            kill.seats.sort_unstable();
            self.save_kill(id, &kill)?;
        }
        Ok(record.missing.len() < missing_before)
    }

    /// Returns the kill that has an order's claimed seats, or an empty one.
    fn claim_kill(&self, performance: PerformanceId, order: OrderId) -> Result<KillRecord, FatalError> {
        let stored = tables::read_record::<KillRecord>(&*self.tables.kills, order.0 | KILL_ORDINAL)?;
        Ok(stored.unwrap_or_else(|| KillRecord {
            performance,
            reason: CLAIM_REASON.to_owned(),
            at_ms: self.at.now_ms,
            seats: Vec::new(),
        }))
    }

    fn read_seat_claim(
        &self,
        performance: PerformanceId,
        order: OrderId,
    ) -> Result<Option<ClaimRecord>, FatalError> {
        if self.level < levels::TAKEOVER_MERGE {
            return Ok(None);
        }
        let record = self.tables.offices.one::<ClaimRecord>(performance.office().0, order.0)?;
        Ok(record.filter(|record| record.performance == performance))
    }

    fn save_seat_claim(&mut self, order: OrderId, record: &ClaimRecord) -> Result<(), FatalError> {
        let waiting = &mut self.inventory_mut(record.performance)?.waiting_claims;
        if record.missing.is_empty() {
            waiting.remove(&order);
        } else {
            waiting.insert(order);
        }
        self.tables.offices.put_record(record.performance.office().0, order.0, record)
    }

    /// Frees the claim's admissions, and leaves its kill.
    fn delete_seat_claim(&mut self, order: OrderId, record: &ClaimRecord) -> Result<(), FatalError> {
        let inventory = self.inventory_mut(record.performance)?;
        inventory.waiting_claims.remove(&order);
        inventory.transition_seats(record.admissions(), CLAIMED_ADMISSION, FREE_SEAT)?;
        self.tables.offices.delete_record::<ClaimRecord>(record.performance.office().0, order.0)
    }
}
