//! Sales and exchanges.

use crate::apply::LedgerEntry;
use crate::change::OrderNotice;
use crate::exchanges::{Replacement, Successor};
use crate::money::EXCHANGE_REFUND_REASON;
use crate::money::currency::PostingAccount::{Exchange, Fees, Gateway, Goodwill, Owed, Receivable, Sales};
use crate::orders::history::OrderAction;
use crate::orders::order::{Order, PaymentStatus};
use crate::orders::rules::history::Cause;
use crate::store::error::FatalError;

impl LedgerEntry<'_> {
    pub(crate) fn post_sale(
        &mut self,
        order: &mut Order,
        frees_used_seats: bool,
    ) -> Result<OrderNotice, FatalError> {
        // An office's order arrives with a posting for its sale.
        if order.capture_posting().is_none() {
            let total = order.total;
            let due = order.amount_due();
            let is_invoiced = order.is_paid_by_transfer() || order.payment == PaymentStatus::Invoiced;
            let account = if is_invoiced { Receivable } else { Gateway };
            self.add_posting(order, &[(account, due), (Exchange, total - due), (Sales, -total)]);
        }
        let Some(replacement) = order.replacement().cloned() else { return Ok(OrderNotice::Booked) };
        let Replacement { price, credit, refund, fee, .. } = replacement;
        let mut old = self.load_linked_order(replacement.order)?;
        let tickets = replacement.indices();
        let cause = Cause::by(replacement.by.clone());
        let occupied = self.record_used_returns(&mut old, &tickets, frees_used_seats, &cause)?;
        self.revoke_tickets(&mut old, &tickets, &occupied)?;
        let returned = price - credit - refund - fee;
        let lines =
            [(Sales, price), (Exchange, -credit), (Fees, -fee), (Goodwill, -returned), (Owed, -refund)];
        self.add_posting(&mut old, &lines);
        self.add_remark(&mut old, OrderAction::ExchangedFor(order.id), &cause);
        self.add_remark(order, OrderAction::ExchangedFrom(old.id), &cause);

        // The new order is not linked yet, so the refund cannot draw on its outdated stored version.
        let cause = Cause { reason: EXCHANGE_REFUND_REASON, ..cause };
        let own = self.draw_on_purchase(&mut old, refund, &cause, false)?;
        self.request_refund(&mut old, own, &cause)?;
        let first_order = old.purchase_id();
        let tickets = replacement.tickets.iter().map(|ticket| ticket.index).collect();
        let part = old.purchase_part();
        part.first_order = first_order;
        part.successors.push(Successor { order: order.id, tickets, credit });

        self.inherit_door_note(&old, order)?;
        self.save_order(&mut old)?;
        Ok(OrderNotice::Exchanged)
    }

    pub(super) fn post_unfulfilled(
        &mut self,
        order: &mut Order,
        amount: i64,
        reason: &str,
    ) -> Result<(), FatalError> {
        self.add_posting(order, &[(Gateway, amount), (Owed, -amount)]);
        self.request_refund(order, amount, &Cause::system(reason)).map(drop)
    }
}
