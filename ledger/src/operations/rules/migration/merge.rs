//! Applying a [`MergeStep`] at a venue's new owner.

use crate::apply::{ApplyError, CommandResult, LedgerEntry};
use crate::box_office::till::DoorNote;
use crate::command::Outcome;
use crate::door::MAX_PASSAGES_PER_TICKET;
use crate::exchanges::ExchangeRefusal;
use crate::operations::migration::{MergeStep, RemainingRecords};
use crate::privacy::rules::erased_tables::Erased;
use crate::store::rows::OfficeRows;
use crate::store::tables;

impl LedgerEntry<'_> {
    pub(crate) fn apply_merge_step(&mut self, venue: u32, step: &MergeStep) -> CommandResult {
        match step {
            MergeStep::ClaimSeats(claims) => self.add_seat_claims(venue, claims),
            MergeStep::Returns { orders, record, rows } => {
                self.merge_returns(venue, orders, record.as_deref(), rows)
            }
            MergeStep::Finish(records) => self.finish_merge(venue, records),
            MergeStep::CheckOrders { orders, rows } => self.check_new_orders(venue, orders, rows),
            MergeStep::EndClaims => self.end_seat_claims(venue),
        }
    }

    fn finish_merge(&mut self, venue: u32, records: &RemainingRecords) -> CommandResult {
        let RemainingRecords { order, scans, note, erasures, contact, attendees, customer } = records;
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
        self.adopt_contact(&stored, &order.buyer, contact)?;
        self.adopt_customer(&stored, &order.buyer, customer.as_deref())?;
        self.adopt_names(&stored, &order.buyer, attendees)?;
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
