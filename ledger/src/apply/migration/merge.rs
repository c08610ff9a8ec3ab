//! Applying a [`MergeStep`] at a venue's new owner.

use super::order_adoption::valid_seats;
use crate::apply::erased_tables::Erased;
use crate::apply::performances::killed_by;
use crate::apply::state_updates::FREE_SEAT;
use crate::apply::{ApplyError, CommandResult, LedgerEntry};
use crate::change::SeatStatus;
use crate::command::{Outcome, PricedSeat, SeatOrArea};
use crate::error::FatalError;
use crate::exchange::ExchangeRefusal;
use crate::ids::OrderId;
use crate::levels;
use crate::migration::{MergeStep, RemainingRecords, SEAT_CLAIMS_MAX, SeatClaim};
use crate::office::door::MAX_PASSAGES_PER_TICKET;
use crate::office::rows::OfficeRows;
use crate::office::till::DoorNote;
use crate::order::Order;
use crate::tables::{self, KillRecord};

/// The reason of the kill that has an order's claimed seats.
const CLAIM_REASON: &str = "Sold in an order that is in conflict after a takeover";

impl LedgerEntry<'_> {
    pub(in crate::apply) fn apply_merge_step(&mut self, venue: u32, step: &MergeStep) -> CommandResult {
        match step {
            MergeStep::ClaimSeats(claims) => self.claim_seats_for_orders(venue, claims),
            MergeStep::Returns { orders, record, rows } => {
                self.merge_returns(venue, orders, record.as_deref(), rows)
            }
            MergeStep::Finish(records) => self.finish_merge(venue, records),
        }
    }

    /// Returns the seats that must be free for the order's adoption.
    pub(super) fn unclaimed_seats(&self, order: &Order) -> Result<Vec<PricedSeat>, FatalError> {
        let mut seats = valid_seats(order);
        for claimed in self.read_seat_claim(order)?.into_iter().flat_map(|kill| kill.seats) {
            if let Some(index) = seats.iter().position(|seat| seat.place == SeatOrArea::Seat(claimed)) {
                seats.remove(index);
            }
        }
        Ok(seats)
    }

    pub(super) fn release_claimed_seats(&mut self, order: &Order) -> Result<(), FatalError> {
        let Some(mut kill) = self.read_seat_claim(order)? else { return Ok(()) };
        let id = kill_id(order.id);
        let seats = std::mem::take(&mut kill.seats).into_iter().map(SeatOrArea::Seat);
        self.inventory_mut(order.performance)?.transition_seats(seats, killed_by(id), FREE_SEAT)?;
        self.save_kill(id, &kill)
    }

    fn read_seat_claim(&self, order: &Order) -> Result<Option<KillRecord>, FatalError> {
        if self.level < levels::TAKEOVER_MERGE {
            return Ok(None);
        }
        let kill: Option<KillRecord> = tables::read_record(&*self.tables.kills, kill_id(order.id))?;
        Ok(kill.filter(|kill| kill.performance == order.performance))
    }

    fn claim_seats_for_orders(&mut self, venue: u32, claims: &[SeatClaim]) -> CommandResult {
        if claims.len() > SEAT_CLAIMS_MAX || !claims.iter().all(|claim| claim.is_for_venue(venue)) {
            return Err(ExchangeRefusal::NotImportable.into());
        }
        for claim in claims {
            self.inventory(claim.performance)?;
        }
        // All checks passed; no rejection past this point.
        for claim in claims {
            self.kill_claimed_seats(claim)?;
        }
        Ok(Outcome::Done)
    }

    fn kill_claimed_seats(&mut self, claim: &SeatClaim) -> Result<(), FatalError> {
        let id = kill_id(claim.order);
        let mut kill = tables::read_record(&*self.tables.kills, id)?.unwrap_or_else(|| KillRecord {
            performance: claim.performance,
            reason: CLAIM_REASON.to_owned(),
            at_ms: self.at.now_ms,
            seats: Vec::new(),
        });
        // A delayed claim can follow the order's adoption.
        if kill.performance != claim.performance
            || !SeatClaim::is_needed(tables::read_order(&*self.tables.orders, claim.order)?.as_ref())
        {
            return Ok(());
        }
        if let Some(hold) = tables::read_hold(&*self.tables.holds, claim.hold.0)?
            && claim.supersedes(&hold)
        {
            self.free_hold(claim.hold, &hold)?;
        }
        let inventory = self.inventory_mut(claim.performance)?;
        for &seat in &claim.seats {
            if inventory.status(seat) == Some(SeatStatus::Free) {
                inventory.transition_seats([SeatOrArea::Seat(seat)], FREE_SEAT, killed_by(id))?;
                kill.seats.push(seat);
            }
        }
        kill.seats.sort_unstable();
        self.save_kill(id, &kill)
    }

    fn finish_merge(&mut self, venue: u32, records: &RemainingRecords) -> CommandResult {
        let RemainingRecords { order, scans, note, erasures } = records;
        self.check_remaining_records(venue, records)?;
        // All checks passed; no rejection past this point.
        self.release_claimed_seats(order)?;
        self.adopt_scans(order.performance, scans)?;
        let Some(stored) = tables::read_order(&*self.tables.orders, order.id)? else {
            return Ok(Outcome::Done);
        };
        // An erasure or a later note in this history prevails.
        if stored.people().eq(order.people()) && order.postings.starts_with(&stored.postings) {
            let known: Option<DoorNote> = self.tables.offices.one(stored.performance.0, stored.id.0)?;
            if known.unwrap_or_default() != *note {
                self.tables.offices.put_record(stored.performance.0, stored.id.0, note)?;
                self.note_erased(Erased::OfficeRow);
            }
            for request in erasures {
                self.set_deferred(&stored, *request, true)?;
            }
        }
        Ok(Outcome::Done)
    }

    fn check_remaining_records(&mut self, venue: u32, records: &RemainingRecords) -> Result<(), ApplyError> {
        let order = &records.order;
        let are_scans_valid = records.scans.iter().all(|(ticket, scans)| {
            ticket.order() == order.id && scans.passages.len() <= MAX_PASSAGES_PER_TICKET
        });
        if !are_scans_valid || [order.id.partition(), order.performance.partition()] != [venue; 2] {
            return Err(ExchangeRefusal::NotImportable.into());
        }
        self.inventory(order.performance)?;
        Ok(())
    }
}

/// Returns the id of the kill that has an order's claimed seats. The ordinal of every other kill's id is zero.
const fn kill_id(order: OrderId) -> u128 {
    order.0 | 1
}
