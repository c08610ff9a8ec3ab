//! Adopting the exchanges and returns that a venue's previous group made after a forced takeover.
//!
//! An exchange moves tickets and credit between orders, so its whole [purchase](crate::orders::purchase) is adopted at
//! once. An order that both groups have must not have changed here since the takeover.

use std::collections::BTreeSet;

use super::order_adoption::valid_seats;
use crate::apply::{ApplyError, CommandResult, LedgerEntry};
use crate::command::{Outcome, SeatOrArea};
use crate::exchanges::ExchangeRefusal;
use crate::ids::OrderId;
use crate::money::Purchase;
use crate::money::currency::PostingAccount;
use crate::operations::migration::OrderImport;
use crate::orders::order::{Order, Ticket, TicketStatus};
use crate::orders::purchase::{MAX_BASKET_ORDERS, MAX_ORDERS};
use crate::orders::rows::OrderRows;
use crate::recovery::rules::purchase_import::check_imported_record;
use crate::recovery::rules::seat_check::SeatCheck;
use crate::refusal::Refusal;
use crate::store::error::FatalError;
use crate::store::rows::{OfficeRows, ReportedOrder};
use crate::store::tables;

impl LedgerEntry<'_> {
    pub(crate) fn adopt_purchase(
        &mut self,
        venue: u32,
        imports: &[OrderImport],
        record: Option<&Purchase>,
        rows: &[OrderRows],
    ) -> CommandResult {
        check_rows(rows)?;
        let mut has_new_order = false;
        for import in imports {
            has_new_order |= tables::read_order(&*self.tables.orders, import.order.id)?.is_none();
        }
        let outcome = match imports {
            [only] if record.is_some() || !rows.is_empty() => {
                self.adopt_order(venue, only, record, rows.first())?
            }
            _ if !has_new_order && is_whole_purchase(venue, imports, record) => Outcome::Done,
            _ => self.adopt_later_version(venue, imports, record, rows)?,
        };
        for (import, rows) in imports.iter().zip(rows).filter(|_pair| has_new_order) {
            let order = self.load_linked_order(import.order.id)?;
            self.import_order_rows(&order, &import.order.buyer, rows)?;
        }
        Ok(outcome)
    }

    /// Like [`adopt_purchase`](Self::adopt_purchase), for a purchase that gains no ticket.
    pub(super) fn merge_returns(
        &mut self,
        venue: u32,
        imports: &[OrderImport],
        record: Option<&Purchase>,
        rows: &[OrderRows],
    ) -> CommandResult {
        check_rows(rows)?;
        let mut is_merged = true;
        for OrderImport { order, .. } in imports {
            let stored = tables::read_order(&*self.tables.orders, order.id)?;
            // A branch reports its voids to this group too, which would book them twice.
            let is_reported =
                self.tables.offices.one::<ReportedOrder>(order.performance.0, order.id.0)?.is_some();
            let is_return = match &stored {
                Some(stored) => {
                    stored.performance == order.performance
                        && stored.payment == order.payment
                        && is_earlier_version(stored, order)
                }
                // An exchange whose tickets were all returned.
                None => order.has_other_orders() && order.is_closed(),
            };
            if is_reported || !is_return {
                return Err(ExchangeRefusal::TicketsChanged.into());
            }
            is_merged &= stored.is_some_and(|stored| is_earlier_version(order, &stored));
        }
        if !is_merged {
            self.adopt_later_version(venue, imports, record, rows)?;
            for (import, rows) in imports.iter().zip(rows) {
                let order = self.load_linked_order(import.order.id)?;
                self.import_order_rows(&order, &import.order.buyer, rows)?;
            }
        }
        Ok(Outcome::Done)
    }

    /// Applies [`MergeStep::CheckOrders`](crate::operations::migration::MergeStep::CheckOrders).
    pub(super) fn check_new_orders(
        &mut self,
        venue: u32,
        imports: &[OrderImport],
        rows: &[OrderRows],
    ) -> CommandResult {
        if imports.len() > MAX_BASKET_ORDERS
            || imports.iter().any(|import| import.order.performance.partition() != venue)
        {
            return Err(ExchangeRefusal::NotImportable.into());
        }
        let mut check = SeatCheck::default();
        let mut clashing = Vec::new();
        for (index, import) in imports.iter().enumerate() {
            match self.check_adoptable(&mut check, import, rows.get(index)) {
                Err(ApplyError::Refused(_reason)) => clashing.push(import.order.id),
                result => result?,
            }
        }
        if clashing.is_empty() { Ok(Outcome::Done) } else { Err(Refusal::OrdersClash(clashing).into()) }
    }

    fn adopt_later_version(
        &mut self,
        venue: u32,
        imports: &[OrderImport],
        record: Option<&Purchase>,
        rows: &[OrderRows],
    ) -> CommandResult {
        if !is_whole_purchase(venue, imports, record) {
            return Err(ExchangeRefusal::NotImportable.into());
        }
        let mut shared = Vec::new();
        let mut new = Vec::new();
        for (index, import) in imports.iter().enumerate() {
            match tables::read_order(&*self.tables.orders, import.order.id)? {
                Some(stored) => shared.push((stored, &import.order)),
                None => new.push((import, rows.get(index))),
            }
        }
        let mut check = SeatCheck::default();
        for (stored, imported) in &shared {
            let canceled = canceled_tickets(stored, imported);
            if !is_earlier_version(stored, imported) || !self.used_among(stored, &canceled)?.is_empty() {
                return Err(ExchangeRefusal::TicketsChanged.into());
            }
            check.freed.extend(
                canceled.iter().map(|index| (stored.performance, stored.tickets[*index].place.place)),
            );
        }
        let mut numbered = BTreeSet::new();
        for (import, rows) in &new {
            for seat in self.unclaimed_seats(&import.order, &valid_seats(&import.order))? {
                let key = (import.order.performance, seat.place);
                if matches!(seat.place, SeatOrArea::Seat(_)) && !numbered.insert(key) {
                    return Err(ExchangeRefusal::NotImportable.into());
                }
            }
            self.check_adoptable(&mut check, import, *rows)?;
        }
        let orders: Vec<Order> = imports.iter().map(|import| import.order.clone()).collect();
        check_imported_record(record, &orders)?;
        // All checks passed; no rejection past this point.
        self.free_checked_seats(check)?;
        self.steps.import_purchase(self, record, &orders)?;
        for (mut stored, imported) in shared {
            let canceled = canceled_tickets(&stored, imported);
            if !canceled.is_empty() {
                self.revoke_tickets(&mut stored, &canceled, &[])?;
            }
            stored.refunds.clone_from(&imported.refunds);
            stored.postings.clone_from(&imported.postings);
            stored.purchase.clone_from(&imported.purchase);
            self.save_order(&mut stored)?;
        }
        for (import, _rows) in &new {
            self.insert_adopted_order(import.order.clone())?;
        }
        for (OrderImport { order, .. }, _rows) in new {
            let Some(replacement) = order.completed_replacement() else { continue };
            let old = self.load_linked_order(replacement.order)?;
            self.track_copy_of_buyer(&old, order)?;
            self.inherit_door_note(&old, order)?;
        }
        Ok(Outcome::Done)
    }
}

fn check_rows(rows: &[OrderRows]) -> Result<(), ApplyError> {
    if !rows.iter().flat_map(|rows| &rows.refund_tax).all(|(_refund, tax)| tax.is_in_range()) {
        return Err(ExchangeRefusal::NotImportable.into());
    }
    Ok(())
}

/// Returns whether the orders are the venue's, link to exactly each other, and have credit that sums to zero.
fn is_whole_purchase(venue: u32, imports: &[OrderImport], record: Option<&Purchase>) -> bool {
    let orders = || imports.iter().map(|import| &import.order);
    let load = |id: OrderId| {
        let found = orders().find(|order| order.id == id);
        found.cloned().ok_or_else(|| FatalError::contradiction(format!("{id} is not imported")))
    };
    // Only the record lists the members of a basket.
    let is_basket = orders().any(Order::is_in_basket);
    let is_complete = |order: &Order| {
        order.other_orders(load).is_ok_and(|others| {
            if is_basket {
                record.is_some_and(|record| record.accounts.len() == imports.len())
            } else {
                others.len() + 1 == imports.len()
            }
        })
    };
    let max_orders = if is_basket { MAX_BASKET_ORDERS } else { MAX_ORDERS };
    imports.len() <= max_orders
        && imports.is_sorted_by(|one, next| one.order.id < next.order.id)
        && orders().map(|order| i128::from(order.balance(PostingAccount::Exchange))).sum::<i128>() == 0
        && orders().all(|order| {
            [order.id.partition(), order.performance.partition()] == [venue; 2] && is_complete(order)
        })
}

/// Returns whether `imported` only adds exchanges, cancellations and finished refunds to `stored`.
fn is_earlier_version(stored: &Order, imported: &Order) -> bool {
    let is_same_or_canceled = |(before, after): (&Ticket, &Ticket)| {
        before == after || *after == Ticket { status: TicketStatus::Cancelled, ..before.clone() }
    };
    stored.was_booked()
        && !imported.has_pending_gateway_work()
        && stored.is_same_purchase(imported)
        && stored.buyer == imported.buyer
        && stored.completed_replacement() == imported.replacement()
        && stored.completed_replacement() == imported.completed_replacement()
        && imported.successors().starts_with(stored.successors())
        && imported.postings.starts_with(&stored.postings)
        && imported.refunds.starts_with(&stored.refunds)
        && stored.tickets.len() == imported.tickets.len()
        && stored.tickets.iter().zip(&imported.tickets).all(is_same_or_canceled)
}

/// Returns the indices of the tickets that are valid only in `stored`.
fn canceled_tickets(stored: &Order, imported: &Order) -> Vec<usize> {
    let mut tickets = stored.valid_ticket_indices();
    let remaining = imported.valid_ticket_indices();
    tickets.retain(|index| !remaining.contains(index));
    tickets
}
