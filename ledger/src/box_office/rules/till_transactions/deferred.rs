//! A sale and an independent return on one receipt, which wait for the card payment as a [`PendingExchange`].

use super::{CheckedReturn, CheckedSale, ReturnTarget, SeatSource};
use crate::apply::LedgerEntry;
use crate::apply::state_updates::{FREE_SEAT, booked_by, held_by, without_prices};
use crate::box_office::allotment::CounterSale;
use crate::box_office::pending_exchange::PendingExchange;
use crate::box_office::till::{PendingCardPayment, Receipt, ReceiptEvent, ReceiptLines, Tender, Till};
use crate::box_office::till_exchange::PricedReturn;
use crate::box_office::till_tax::TaxShares;
use crate::exchanges::{ReplacedTicket, Replacement};
use crate::ids::{OrderId, TillId};
use crate::orders::history::Actor;
use crate::orders::order::Order;
use crate::orders::rules::history::Cause;
use crate::store::error::FatalError;
use crate::store::rows::OfficeRows;

/// A trade by card pays out no cash, so nothing is rounded.
const NO_ROUNDING: i64 = 0;

impl LedgerEntry<'_> {
    /// Returns whether a declined card would cost the customer tickets that are paid for.
    pub(crate) fn waits_for_card(&self, till: &Till, back: &CheckedReturn) -> bool {
        let ReturnTarget::Tickets(order, chosen) = &back.undo else { return false };
        !chosen.is_empty() && !till.unpaid.iter().any(|unpaid| unpaid.order == order.id && unpaid.amount > 0)
    }

    /// Holds the new seats and opens the card payment. Returns the sale's lines for the receipt.
    pub(super) fn defer_transaction(
        &mut self,
        id: TillId,
        till: &mut Till,
        checked: CheckedSale<'_>,
        back: &CheckedReturn,
        clerk: &Actor,
    ) -> Result<ReceiptLines, FatalError> {
        let ReturnTarget::Tickets(old, chosen) = &back.undo else {
            return Err(FatalError::contradiction(format!("a deferred trade at {id} returns no tickets")));
        };
        let CheckedSale { sale, priced, payments, source, .. } = checked;
        let performance = sale.performance;
        let credit = back.priced.lines.amount;
        let order = OrderId(self.next_id(performance));
        let receipt = till.receipts + 1;
        till.unpaid.push(PendingCardPayment { receipt, order, amount: priced.total() - credit });
        let sold = ReceiptLines::for_sale(order, performance, &priced, &payments);
        let reference = format!("{}/{receipt}", id.number());
        let mut sale = CounterSale {
            payments,
            ..self.build_counter_sale(order, sale, priced, Tender::Card.method(), reference, clerk)
        };
        if let SeatSource::Reserved(reserved, hold, name) = source {
            self.inherit_hold_contact(performance, reserved, order)?;
            self.remove_hold(reserved, &hold)?;
            self.inventory_mut(performance)?.transition_seats(
                without_prices(&hold.places),
                held_by(reserved),
                FREE_SEAT,
            )?;
            self.complete_collector(order, &mut sale.buyer, name)?;
        }
        self.store_returned_tax(id, receipt, &back.priced)?;
        let mut tax = TaxShares::of_lines(&sold.lines);
        tax.subtract(&self.tables.offices.one::<TaxShares>(id.0, receipt.into())?.unwrap_or_default());
        let tickets = self.ticket_states(old, chosen)?;
        let by = clerk.clone();
        let pending = PendingExchange {
            hold: self.hold_until_confirmed(&sale, performance, None)?,
            sale,
            performance,
            replacement: Replacement { order: old.id, tickets, by, price: credit, credit, refund: 0, fee: 0 },
            frees_used_seats: back.frees_used_seats,
            tax,
            is_paid: false,
            is_independent: true,
            cards: Vec::new(),
        };
        self.tables.offices.put_record(id.office().0, order.0, &pending)?;
        Ok(sold)
    }

    /// Returns the old order and its return, unless the tickets, the till's refund or its tax have changed since the
    /// receipt. The receipt may be signed already, so it cannot follow such a change.
    pub(super) fn reprice_deferred_return(
        &mut self,
        till: TillId,
        receipt: u64,
        pending: &PendingExchange,
    ) -> Result<Option<(Order, PricedReturn)>, FatalError> {
        let old = self.load_linked_order(pending.replacement.order)?;
        let chosen = pending.replacement.indices();
        let valid = old.valid_ticket_indices();
        if !chosen.iter().all(|index| valid.contains(index))
            || self.ticket_states(&old, &chosen)? != pending.replacement.tickets
        {
            return Ok(None);
        }
        let Ok(priced) = PricedReturn::new(&old, self.refund_source(&old)?, &chosen, NO_ROUNDING) else {
            return Ok(None);
        };
        let is_unchanged = priced.lines.amount == pending.replacement.credit
            && priced.method.as_ref().is_none_or(|method| *method == pending.sale.method)
            && self.tax_of_return(till, &priced)?
                == self.tables.offices.one::<TaxShares>(till.0, receipt.into())?;
        Ok(is_unchanged.then_some((old, priced)))
    }

    /// Books the return and the sale. The caller has checked both, and has removed the hold's record.
    pub(super) fn book_deferred_transaction(
        &mut self,
        till: TillId,
        receipt: u64,
        pending: PendingExchange,
    ) -> Result<(), FatalError> {
        let event = self.tables.offices.one::<Receipt>(till.0, receipt.into())?.map(|stored| stored.event);
        let (Some(ReceiptEvent::Transacted { reason, .. }), Some((mut old, priced))) =
            (event, self.reprice_deferred_return(till, receipt, &pending)?)
        else {
            return Err(FatalError::contradiction(format!(
                "receipt {receipt} of {till} has no pending return"
            )));
        };
        let PendingExchange { sale, performance, hold, replacement, frees_used_seats, .. } = pending;
        let cause = Cause { reason: &reason, actor: replacement.by.clone() };
        self.refund_at_till(&mut old, &replacement.indices(), frees_used_seats, NO_ROUNDING, &cause)?;
        self.pay_out_shares(&priced.payers, NO_ROUNDING, &cause.actor)?;

        let sale = CounterSale { at_ms: self.at.now_ms, ..sale };
        let inventory = self.inventory_mut(performance)?;
        inventory.transition_seats(without_prices(&sale.places), held_by(hold), booked_by(sale.order))?;
        let mut order = sale.to_order(performance, &inventory.offer.terms);
        self.count_order_hold(&order)?;
        self.consume_code(performance, order.pricing.as_deref())?;
        let notice = self.book_sale(&mut order, false)?;
        self.save_counter_order(&mut order, notice)
    }

    fn ticket_states(&self, order: &Order, tickets: &[usize]) -> Result<Vec<ReplacedTicket>, FatalError> {
        let used = self.used_among(order, tickets)?;
        // The cast is safe: an order has at most 200 tickets.
        let state = |index: &usize| ReplacedTicket {
            index: *index as u8,
            serial: order.tickets[*index].serial,
            is_used: used.contains(index),
        };
        Ok(tickets.iter().map(state).collect())
    }
}
