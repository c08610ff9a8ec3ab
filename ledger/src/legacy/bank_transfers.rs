//! Bank transfers, which are sold only once their whole total is recorded, and expire when they are due.
//!
//! | event | Bank | Receivable | Sales | Owed |
//! |---|---|---|---|---|
//! | payment recorded, seats booked | | +total | −total | |
//! | followed by | +amount | −total | | −overpayment |
//! | payment recorded, seats unavailable | +amount | | | −amount |

use crate::apply::state_updates::{FREE_SEAT, held_by};
use crate::apply::{ApplyError, CommandResult, LedgerEntry};
use crate::change::OrderNotice;
use crate::command::{Outcome, PricedSeat};
use crate::ids::{OrderId, PerformanceId};
use crate::money::currency::Money;
use crate::money::currency::PostingAccount::{Bank, Owed, Receivable};
use crate::orders::history::{Actor, OrderAction};
use crate::orders::order::{Order, OrderStatus, PaymentStatus, TicketStatus};
use crate::orders::rules::history::Cause;
use crate::payments::bank_transfer::{
    BankTransferRefusal, DUE_BEFORE_START_MS, EXPIRED_CODE, MIN_PAYMENT_PERIOD_MS, OpenTransfer,
    WITHDRAWN_CODE,
};
use crate::payments::debts::OVERPAID_REASON;
use crate::payments::rules::debts::{INVOICE_MAX, invalid_payment};
use crate::payments::rules::payment_results::{CaptureTiming, SeatAvailability};
use crate::store::error::FatalError;
use crate::store::rows::OfficeRows;
use crate::store::tables;

impl LedgerEntry<'_> {
    pub(crate) fn post_transfer_request(&mut self, order: &mut Order) -> Result<Option<u64>, FatalError> {
        if !order.is_paid_by_transfer() {
            return Ok(None);
        }
        let now_ms = self.at.now_ms;
        let terms = &self.inventory_mut(order.performance)?.offer.terms;
        let Some(rule) = &terms.rules().pay_later else { return Ok(None) };
        let Some(due_at_ms) = rule.due_at_ms(now_ms, terms.starts_at_ms) else { return Ok(None) };
        let instructions = rule.instructions.clone();
        // The booking page shows the instructions.
        order.payment = PaymentStatus::ActionRequired {
            url: [order.choice.return_url.clone(), order.id.to_string()].concat(),
        };
        self.add_remark(order, OrderAction::PaymentRequested { due_at_ms }, &Cause::system(&instructions));
        self.notify_buyer(order, OrderNotice::PaymentDue)?;
        Ok(Some(due_at_ms))
    }

    pub(super) fn move_due_times(
        &mut self,
        performance: PerformanceId,
        starts_at_ms: u64,
    ) -> Result<(), FatalError> {
        let open = self.tables.offices.all::<OpenTransfer>(performance.office().0)?;
        for (id, _row) in open.into_iter().filter(|(_id, row)| row.performance == performance) {
            let Some(mut order) = tables::read_order(&*self.tables.orders, OrderId(id))? else { continue };
            let Some(due) = order.transfer_due() else { continue };
            let due_at_ms = rescheduled_due_ms(due.due_at_ms, self.at.now_ms, starts_at_ms);
            if due_at_ms != due.due_at_ms {
                let instructions = due.instructions.to_owned();
                let mut hold = self.pending_hold(&order)?;
                self.set_expiry(order.hold, &mut hold, due_at_ms);
                self.save_hold(order.hold, &hold)?;
                self.add_remark(
                    &mut order,
                    OrderAction::PaymentRequested { due_at_ms },
                    &Cause::system(&instructions),
                );
                self.save_order(&mut order)?;
            }
            self.notify_buyer(&order, OrderNotice::PaymentDue)?;
        }
        Ok(())
    }

    pub(super) fn post_withdrawal(&mut self, mut order: Order, cause: &Cause<'_>) -> CommandResult {
        let hold = self.pending_hold(&order)?;
        order.decline_transfer(WITHDRAWN_CODE);
        // The cast is safe: an order has at most 200 tickets.
        let tickets = order.tickets.len() as u16;
        self.add_remark(&mut order, OrderAction::Cancelled { tickets }, cause);
        if cause.actor != Actor::Buyer {
            self.notify_buyer(&order, OrderNotice::Expired)?;
        }
        self.save_order(&mut order)?;
        self.free_hold(order.hold, &hold)?;
        Ok(Outcome::Refunding { refund: None, amount: Money { amount: 0, currency: order.currency } })
    }

    pub(super) fn post_transfer_end(&mut self, order: &mut Order) -> Result<(), FatalError> {
        order.status = OrderStatus::Declined;
        if !matches!(order.payment, PaymentStatus::Declined { .. }) {
            order.decline_transfer(EXPIRED_CODE);
            self.notify_buyer(order, OrderNotice::Expired)?;
        }
        Ok(())
    }

    pub(super) fn post_transfer(
        &mut self,
        order: &mut Order,
        amount: Option<i64>,
        came: CaptureTiming,
        cause: &Cause<'_>,
    ) -> Result<(), ApplyError> {
        let total = order.total;
        let amount = amount.unwrap_or(order.total);
        if !(1..=INVOICE_MAX.max(total)).contains(&amount) {
            return Err(invalid_payment().into());
        }
        let places: Vec<PricedSeat> = order.tickets.iter().map(|ticket| ticket.place).collect();
        let seats = match order.awaits_transfer() {
            true => SeatAvailability::Held(self.pending_hold(order)?),
            false => self.seat_availability(order, &places, came)?,
        };
        // If the seats are gone, any amount is returned.
        if amount < total && !matches!(seats, SeatAvailability::Gone(_)) {
            return Err(
                BankTransferRefusal::Underpaid(Money { amount: total, currency: order.currency }).into()
            );
        }
        // All checks passed; no rejection past this point.
        order.payment = PaymentStatus::Captured { at_ms: self.at.now_ms };
        let (settled, reason, notice) = match seats {
            SeatAvailability::Held(hold) => {
                self.remove_hold(order.hold, &hold)?;
                self.book_seats(order, &places, held_by(order.hold), &[])?;
                self.book_sale(order, false)?;
                (total, OVERPAID_REASON, OrderNotice::Booked)
            }
            SeatAvailability::Free => {
                let customers = order.customers.clone();
                self.book_seats(order, &places, FREE_SEAT, &customers)?;
                self.book_sale(order, false)?;
                (total, OVERPAID_REASON, OrderNotice::Booked)
            }
            SeatAvailability::Gone(reason) => {
                order.status = OrderStatus::Unfulfilled;
                order.tickets.iter_mut().for_each(|ticket| ticket.status = TicketStatus::Cancelled);
                (0, reason, OrderNotice::Unfulfilled)
            }
        };
        self.add_posting(order, &[(Bank, amount), (Receivable, -settled), (Owed, settled - amount)]);
        self.add_remark(order, OrderAction::InvoicePaid(amount), cause);
        let refund = self.request_refund(order, amount - settled, &Cause { reason, ..cause.clone() })?;
        self.notify_buyer(order, notice)?;
        if let Some(refund) = refund.filter(|_refund| settled > 0) {
            self.notify_buyer(order, OrderNotice::Refunded { refund })?;
        }
        Ok(())
    }
}

/// Returns the due date after a rescheduling. It never moves later, and leaves the buyer a day if the start allows.
fn rescheduled_due_ms(due_at_ms: u64, now_ms: u64, starts_at_ms: u64) -> u64 {
    let earliest_ms = now_ms.saturating_add(MIN_PAYMENT_PERIOD_MS).min(starts_at_ms);
    due_at_ms.min(starts_at_ms.saturating_sub(DUE_BEFORE_START_MS).max(earliest_ms))
}
