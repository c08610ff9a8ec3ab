//! Canceling all remaining dates of a purchase in one step.

use crate::apply::{CommandResult, LedgerEntry};
use crate::change::OrderNotice;
use crate::command::{CancellingParty, Outcome};
use crate::ids::OrderId;
use crate::money::PurchaseChange;
use crate::money::commit::SeatRelease;
use crate::money::currency::Money;
use crate::money::quote::RefundQuote;
use crate::orders::order::{Order, RefundId};
use crate::orders::rules::history::Cause;
use crate::refunds::remaining_dates::PurchaseCancellation;
use crate::refusal::Refusal;
use crate::store::error::FatalError;

/// The result of canceling one order's tickets.
struct CanceledDate {
    notice: OrderNotice,
    refunds: Vec<(OrderId, RefundId)>,
    quote: RefundQuote,
}

impl LedgerEntry<'_> {
    pub(super) fn cancel_remaining_dates(&mut self, id: OrderId, cause: &Cause<'_>) -> CommandResult {
        let state = self.load_purchase(&self.load_order(id)?)?;
        let mut dates: Vec<(&Order, Vec<usize>)> = Vec::new();
        for order in &state.orders {
            let starts_at_ms = self.inventory(order.performance)?.offer.terms.starts_at_ms;
            let tickets = state.remaining_tickets(order, starts_at_ms, self.at.now_ms);
            if !tickets.is_empty() {
                self.check_sale_confirmed(order)?;
                self.check_refunds_open(order)?;
                dates.push((order, tickets));
            }
        }
        let first = &state.orders[0];
        let of_payer = dates.iter().find(|(order, _tickets)| has_same_buyer(order, first));
        let addressee = of_payer.or_else(|| dates.first()).ok_or(Refusal::NotBooked)?.0;
        // All checks passed; no rejection past this point.
        let is_addressed =
            |id: OrderId| state.orders.iter().any(|order| order.id == id && has_same_buyer(order, addressee));
        let mut record = PurchaseCancellation {
            tickets: Vec::new(),
            refunds: Vec::new(),
            credited: 0,
            ends_subscription: false,
            notice: (addressee.id, OrderNotice::Cancelled { refund: None }),
            index: self.notification_index(id.partition()),
        };
        let mut amount = 0;
        for (order, tickets) in &dates {
            let CanceledDate { notice, refunds, quote } = self.cancel_date(order.id, tickets, cause)?;
            amount += quote.amount;
            record.ends_subscription |= self.end_subscription(order.id)?;
            record.refunds.extend(refunds.into_iter().filter(|(payer, _refund)| is_addressed(*payer)));
            if is_addressed(order.id) {
                // The cast is safe: an order has at most 200 tickets.
                record.tickets.extend(tickets.iter().map(|index| order.id.ticket(*index as u8)));
                record.credited += quote.credited;
            }
            if order.id == addressee.id {
                record.notice.1 = notice;
            }
        }
        let mut supplement = self.load_supplement(first.id)?;
        supplement.cancellation = Some(record);
        self.save_supplement(first.id, &supplement)?;
        Ok(Outcome::Refunding { refund: None, amount: Money { amount, currency: first.currency } })
    }

    fn cancel_date(
        &mut self,
        id: OrderId,
        tickets: &[usize],
        cause: &Cause<'_>,
    ) -> Result<CanceledDate, FatalError> {
        // An earlier date may have refunded from this order's payment.
        let mut order = self.load_linked_order(id)?;
        let change = PurchaseChange::Cancel { tickets, party: CancellingParty::Seller, refund: None };
        let plan = self.plan_checked(&order, change, cause)?;
        let refund = plan.refund_of(id);
        let money = plan.refunds.iter().map(|part| (part.order, part.id));
        let to_cards = plan.card_refunds.iter().map(|part| (part.order, part.refund));
        let canceled = CanceledDate {
            notice: OrderNotice::Cancelled { refund },
            refunds: money.chain(to_cards).collect(),
            quote: plan.quote,
        };
        self.commit(&mut order, plan, SeatRelease::All, cause)?;
        if refund.is_none() {
            self.add_cancellation_remark(&mut order, tickets, cause);
        }
        self.notify_buyer(&order, canceled.notice)?;
        self.save_order(&mut order)?;
        Ok(canceled)
    }
}

fn has_same_buyer(order: &Order, other: &Order) -> bool {
    order.buyer.email.eq_ignore_ascii_case(&other.buyer.email)
}
