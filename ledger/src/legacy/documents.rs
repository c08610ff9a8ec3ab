//! The amounts of documents, derived from an order's postings.

use crate::accounting::documents::amounts::{
    GOODWILL_POSITION, RETAINED_POSITION, line_of, negate, original_lines, sold_lines, total,
};
use crate::accounting::documents::{DocumentItem, DocumentLine, TicketLabel, read_order_documents};
use crate::accounting::rules::documents::is_plain_sale;
use crate::apply::LedgerEntry;
use crate::levels;
use crate::money::currency::PostingAccount;
use crate::orders::order::{Order, RefundStatus, TicketStatus};
use crate::store::error::FatalError;

impl Order {
    /// Returns the amount that the order's documents sum to, in minor units: its sold items and retained amounts,
    /// minus goodwill refunds. This is the frozen rule below feature level 15.
    #[must_use]
    pub(crate) fn billable_amount(&self) -> i64 {
        total(&billable_lines(self, &[]))
    }
}

impl LedgerEntry<'_> {
    pub(crate) fn bill_postings(&mut self, order: &Order) -> Result<(), FatalError> {
        if self.level < levels::ORDER_LINES || is_plain_sale(order) {
            return Ok(());
        }
        let Some(known) = read_order_documents(&*self.tables.offices, order.id)? else { return Ok(()) };
        let billable = billable_lines(order, &known.tickets);
        if total(&billable) == total(&known.billed) {
            return Ok(());
        }
        self.amend_documents(order, known, billable)
    }
}

/// Returns the items that are not reversed, the amounts retained from the others, and goodwill refunds.
fn billable_lines(order: &Order, labels: &[TicketLabel]) -> Vec<DocumentLine> {
    if order.awaits_transfer() {
        return original_lines(order, labels);
    }
    let has_ticket = order.valid_tickets().next().is_some();
    let is_valid =
        |index: usize| order.tickets.get(index).is_some_and(|ticket| ticket.status == TicketStatus::Valid);
    let live = sold_lines(order, labels).into_iter().filter(|sold| sold.ticket.map_or(has_ticket, is_valid));
    let mut lines: Vec<DocumentLine> = live.map(|sold| sold.line).collect();
    let retained = order.retained_by_rate((-order.balance(PostingAccount::Fees)).max(0));
    lines.extend(retained.iter().map(|part| line_of(part, RETAINED_POSITION, DocumentItem::Retained)));
    let goodwill = order.goodwill_by_rate(granted_goodwill(order).min(total(&lines)).max(0), &retained);
    lines
        .extend(goodwill.iter().map(|part| negate(line_of(part, GOODWILL_POSITION, DocumentItem::Goodwill))));
    lines
}

/// Returns the refunds that canceled no ticket. Write-offs share their account, but do not change the price.
fn granted_goodwill(order: &Order) -> i64 {
    let written_off = order.refunds.iter().filter(|refund| refund.status == RefundStatus::WrittenOff);
    order.balance(PostingAccount::Goodwill) - order.written_off_invoice()
        + written_off.map(|refund| refund.amount).sum::<i64>()
}
