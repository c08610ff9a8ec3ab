//! Returning a promo code's uses and budget when the seller cancels tickets.

use super::promo_codes::code_use;
use crate::apply::LedgerEntry;
use crate::orders::order::{Order, TicketStatus};
use crate::orders::rows::OrderRows;
use crate::pricing::promo_codes::{CodeUsage, ReturnedUses};
use crate::store::error::FatalError;
use crate::store::rows::OfficeRows;

impl LedgerEntry<'_> {
    /// Returns the uses of a booked order's tickets, and of the tickets that they replaced in exchanges. Idempotent.
    pub(crate) fn return_code_uses(&mut self, order: &Order, tickets: &[usize]) -> Result<(), FatalError> {
        let shares = self.steps.budget_shares(self, order)?;
        self.return_own_uses(order, tickets, shares)?;
        let Some(replacement) = order.replacement() else { return Ok(()) };
        let old = self.load_linked_order(replacement.order)?;
        let origins = order.ticket_origins(&old);
        let replaced: Vec<usize> =
            tickets.iter().filter_map(|index| origins.get(*index).copied()).map(usize::from).collect();
        self.return_code_uses(&old, &replaced)
    }

    /// Returns the part of the code's budget that each ticket of an exchange took. Empty for another order.
    pub(crate) fn budget_shares(&self, order: &Order) -> Result<Vec<i64>, FatalError> {
        let has_shares = order.replacement().is_some()
            && code_use(order.pricing.as_deref()).is_some_and(|taken| taken.discount > 0);
        Ok(if has_shares {
            self.load_purchase(order)?.code_discount_growth(order, self.steps)
        } else {
            Vec::new()
        })
    }

    /// Returns the uses that another history has returned, for the tickets that are canceled here too. Idempotent.
    pub(crate) fn import_returned_uses(&mut self, order: &Order, rows: &OrderRows) -> Result<(), FatalError> {
        let known: ReturnedUses =
            self.tables.offices.one(order.performance.office().0, order.id.0)?.unwrap_or_default();
        let missing = (0..=u8::MAX).zip(&order.tickets).filter(|(index, ticket)| {
            ticket.status == TicketStatus::Cancelled
                && rows.returned_uses.contains(index)
                && !known.tickets.contains(index)
        });
        let tickets: Vec<usize> = missing.map(|(index, _ticket)| usize::from(index)).collect();
        if tickets.is_empty() || !order.was_booked() {
            return Ok(());
        }
        self.return_own_uses(order, &tickets, rows.budget_shares.clone())
    }

    fn return_own_uses(
        &mut self,
        order: &Order,
        tickets: &[usize],
        budget_shares: Vec<i64>,
    ) -> Result<(), FatalError> {
        if code_use(order.pricing.as_deref()).is_some_and(|taken| taken.tickets > 0 || taken.discount > 0) {
            let office = order.performance.office().0;
            let mut returned: ReturnedUses = self.tables.offices.one(office, order.id.0)?.unwrap_or_default();
            let before = returned.remaining(order);
            if returned.budget_shares.is_empty() {
                returned.budget_shares = budget_shares;
            }
            // The cast is safe: an order has at most 200 tickets.
            returned.tickets.extend(tickets.iter().map(|index| *index as u8));
            if let Some((mut freed, after)) = before.zip(returned.remaining(order)) {
                freed.tickets -= after.tickets;
                freed.discount -= after.discount;
                self.update_usage(order.performance, &freed, CodeUsage::give_back)?;
            }
            self.tables.offices.put_record(office, order.id.0, &returned)?;
        }
        Ok(())
    }
}
