//! Placing, reminding and ending orders that await a [bank transfer](crate::payments::bank_transfer).

use std::collections::BTreeSet;

use crate::apply::{ApplyError, CommandResult, LedgerEntry};
use crate::change::OrderNotice;
use crate::command::{CancellingParty, Outcome, PaymentChoice};
use crate::holds::hold::{CustomerKey, Hold};
use crate::ids::{OrderId, PerformanceId};
use crate::levels;
use crate::money::PurchaseChange;
use crate::money::commit::SeatRelease;
use crate::money::currency::Money;
use crate::orders::history::{Actor, OrderAction};
use crate::orders::order::{BANK_TRANSFER_GATEWAY, Buyer, Order, OrderStatus, PaymentStatus, RefundId};
use crate::orders::rules::history::Cause;
use crate::payments::bank_transfer::{
    BankTransferRefusal, EXPIRED_CODE, MAX_OPEN_PER_ACCOUNT, MAX_OPEN_PER_VENUE, OpenTransfer,
    PaymentEventKind, TransferDeadlines, WITHDRAWN_CODE,
};
use crate::refusal::Refusal;
use crate::store::error::FatalError;
use crate::store::rows::OfficeRows;
use crate::store::tables;

impl LedgerEntry<'_> {
    /// Checks the rules for paying `total` for `tickets` by bank transfer. Accepts every other payment method.
    pub(crate) fn check_transfer(
        &mut self,
        performance: PerformanceId,
        (tickets, total): (usize, i64),
        buyer: &Buyer,
        payment: &PaymentChoice,
    ) -> Result<(), ApplyError> {
        if payment.gateway != BANK_TRANSFER_GATEWAY || total == 0 || self.level < levels::ORDER_LINES {
            return Ok(());
        }
        let now_ms = self.at.now_ms;
        let terms = &self.inventory(performance)?.offer.terms;
        let rule = terms.rules().pay_later.as_ref();
        let rule = rule.filter(|rule| rule.due_at_ms(now_ms, terms.starts_at_ms).is_some());
        let max_tickets = rule.ok_or(BankTransferRefusal::NotOffered)?.max_tickets as usize;
        let open = self.tables.offices.all::<OpenTransfer>(performance.office().0)?;
        let rows = || open.iter().map(|(_order, row)| row);
        let mailbox = self.mailbox_key(buyer);
        let mut own = 0;
        for (id, row) in &open {
            if row.is_basket_member {
                continue;
            }
            let mut other = row.mailbox;
            if mailbox.is_some() && other.is_none() {
                let order = tables::read_order(&*self.tables.orders, OrderId(*id))?;
                other = order.and_then(|order| self.mailbox_key(&order.buyer));
            }
            let has_account = buyer.account.is_some() && row.account == buyer.account;
            own += usize::from(has_account || (mailbox.is_some() && other == mailbox));
        }
        if own >= MAX_OPEN_PER_ACCOUNT {
            return Err(BankTransferRefusal::TooManyOpenOrders.into());
        }
        let unpaid: usize =
            rows().filter(|row| row.performance == performance).map(|row| row.tickets as usize).sum();
        if unpaid + tickets > max_tickets || open.len() >= MAX_OPEN_PER_VENUE {
            return Err(BankTransferRefusal::CapReached.into());
        }
        Ok(())
    }

    /// Asks the buyer of a new order for a transfer, and returns the expiry time of its hold. Returns `None` if the order
    /// is paid another way. The caller must save the order.
    pub(crate) fn request_transfer(&mut self, order: &mut Order) -> Result<Option<u64>, FatalError> {
        if self.level < levels::TRANSACTIONS {
            return self.post_transfer_request(order);
        }
        if !order.is_paid_by_transfer() {
            return Ok(None);
        }
        let terms = &self.inventory_mut(order.performance)?.offer.terms;
        let Some(mut rule) = terms.rules().pay_later.clone() else { return Ok(None) };
        let starts_at_ms = terms.starts_at_ms;
        for member in self.basket_members(order)? {
            if let Some(other) = &self.inventory_mut(member.performance)?.offer.terms.rules().pay_later {
                rule.days = rule.days.min(other.days);
            }
        }
        let deadlines = self.transfer_deadlines(order, starts_at_ms)?;
        let Some(due_at_ms) = deadlines.due_at_ms(&rule, self.at.now_ms) else { return Ok(None) };
        // The booking page shows the instructions.
        order.payment =
            PaymentStatus::ActionRequired { url: format!("{}{}", order.choice.return_url, order.id) };
        self.commit_unbooked(order, PurchaseChange::Sale, &Cause::by(Actor::Buyer))?;
        self.set_due_date(order, due_at_ms, &rule.instructions)?;
        Ok(Some(deadlines.reminder_or_expiry_ms(due_at_ms, self.at.now_ms)))
    }

    /// If an expired hold has only reached the reminder of its transfer, sends that and extends the hold through the
    /// grace period. Returns whether it did.
    pub(crate) fn remind_of_transfer(&mut self, hold: &Hold) -> Result<bool, FatalError> {
        let (Some(id), true) = (hold.order, self.is_held_for_transfer(hold)?) else { return Ok(false) };
        let order = self.payer_of(self.load_linked_order(id)?)?;
        let Some(due) = order.transfer_due().filter(|due| hold.expires_at_ms < due.due_at_ms) else {
            return Ok(false);
        };
        let starts_at_ms = self.inventory_mut(order.performance)?.offer.terms.starts_at_ms;
        let expiry_ms = self.transfer_deadlines(&order, starts_at_ms)?.expiry_ms(due.due_at_ms);
        self.set_payment_expiry(&order, expiry_ms)?;
        if self.at.now_ms < due.due_at_ms {
            self.notify_buyer(&order, OrderNotice::PaymentDue)?;
        }
        Ok(true)
    }

    /// Keeps the index of open transfers in step with an order that is paid by transfer.
    pub(super) fn index_open_transfer(&mut self, order: &Order) -> Result<(), FatalError> {
        let office = order.performance.office().0;
        if !order.awaits_transfer() {
            return self.tables.offices.delete_record::<OpenTransfer>(office, order.id.0);
        }
        let performance = order.performance;
        let tickets = order.tickets.len() as u32;
        let account = order.buyer.account;
        let row = OpenTransfer {
            performance,
            tickets,
            account,
            mailbox: self.mailbox_key(&order.buyer),
            is_basket_member: order.is_basket_member(),
        };
        self.tables.offices.put_record(office, order.id.0, &row)
    }

    /// Returns whether the hold follows the deadlines of a transfer.
    pub(crate) fn is_held_for_transfer(&self, hold: &Hold) -> Result<bool, FatalError> {
        let Some(order) = hold.order else { return Ok(false) };
        Ok(self.tables.offices.one::<OpenTransfer>(hold.performance.office().0, order.0)?.is_some())
    }

    pub(crate) fn move_transfer_deadlines(
        &mut self,
        performance: PerformanceId,
        starts_at_ms: u64,
    ) -> Result<(), FatalError> {
        let now_ms = self.at.now_ms;
        let mut moved = BTreeSet::new();
        let open = self.tables.offices.all::<OpenTransfer>(performance.office().0)?;
        for (id, _row) in open.into_iter().filter(|(_id, row)| row.performance == performance) {
            let order = self.load_linked_order(OrderId(id))?;
            let deadlines = self.transfer_deadlines(&order, starts_at_ms)?;
            let mut order = self.payer_of(order)?;
            let Some(due) = order.transfer_due().filter(|_due| moved.insert(order.id)) else { continue };
            let due_at_ms = deadlines.rescheduled_due_ms(due.due_at_ms, now_ms);
            let hold = self.pending_hold(&order)?;
            let expiry_ms = match hold.expires_at_ms < due.due_at_ms {
                true => deadlines.reminder_or_expiry_ms(due_at_ms, now_ms),
                false => deadlines.expiry_ms(due_at_ms),
            };
            self.set_payment_expiry(&order, expiry_ms)?;
            if due_at_ms == due.due_at_ms {
                self.notify_buyer(&order, OrderNotice::PaymentDue)?;
            } else {
                let instructions = due.instructions.to_owned();
                self.set_due_date(&mut order, due_at_ms, &instructions)?;
                self.save_order(&mut order)?;
            }
        }
        Ok(())
    }

    pub(crate) fn commit_withdrawal(&mut self, order: Order, cause: &Cause<'_>) -> CommandResult {
        let mut order = self.payer_of(order)?;
        let hold = self.pending_hold(&order)?;
        let refund = self.reverse_transfer(&mut order, WITHDRAWN_CODE, cause)?;
        if refund.is_none() {
            // The cast is safe: an order has at most 200 tickets.
            let tickets = order.tickets.len() as u16;
            self.add_remark(&mut order, OrderAction::Cancelled { tickets }, cause);
        }
        self.save_order(&mut order)?;
        self.free_hold(order.hold, &hold)?;
        Ok(Outcome::Refunding { refund, amount: Money { amount: order.owed(), currency: order.currency } })
    }

    pub(crate) fn commit_transfer_end(&mut self, order: &mut Order) -> Result<(), FatalError> {
        order.status = OrderStatus::Declined;
        // The first order of a basket reverses the whole sale.
        if !matches!(order.payment, PaymentStatus::Declined { .. }) && !order.is_basket_member() {
            self.reverse_transfer(order, EXPIRED_CODE, &Cause::by(Actor::System))?;
        }
        Ok(())
    }

    /// Commits a checked change to an order whose tickets are pending, and returns its refund. The caller must save
    /// the order.
    pub(super) fn commit_unbooked(
        &mut self,
        order: &mut Order,
        change: PurchaseChange<'_>,
        cause: &Cause<'_>,
    ) -> Result<Option<RefundId>, FatalError> {
        let plan = self.plan_checked(order, change, cause)?;
        let refund = plan.refund_of(order.id);
        self.commit(order, plan, SeatRelease::NeverBooked, cause)?;
        Ok(refund)
    }

    /// Reverses the sale and notifies the buyer. Returns the refund of the money received.
    fn reverse_transfer(
        &mut self,
        order: &mut Order,
        code: &str,
        cause: &Cause<'_>,
    ) -> Result<Option<RefundId>, FatalError> {
        order.decline_transfer(code);
        let tickets: Vec<usize> = (0..order.tickets.len()).collect();
        let change =
            PurchaseChange::Cancel { tickets: &tickets, party: CancellingParty::Seller, refund: None };
        // An order from below feature level 15 has no sale until its first payment.
        let refund = if order.receivable() > 0 { self.commit_unbooked(order, change, cause)? } else { None };
        self.report_payment_event(order, PaymentEventKind::Ended, order.owed(), OrderNotice::Expired)?;
        Ok(refund)
    }

    fn set_due_date(
        &mut self,
        order: &mut Order,
        due_at_ms: u64,
        instructions: &str,
    ) -> Result<(), FatalError> {
        self.add_remark(order, OrderAction::PaymentRequested { due_at_ms }, &Cause::system(instructions));
        self.report_payment_event(
            order,
            PaymentEventKind::Requested,
            order.open_amount(),
            OrderNotice::PaymentDue,
        )
    }

    /// Returns the deadlines for an order whose performance starts at `starts_at_ms`. In a basket, the earliest start counts.
    ///
    /// Uses the UTC offsets that also date documents. Until the log has them, days are those of UTC.
    fn transfer_deadlines(
        &mut self,
        order: &Order,
        mut starts_at_ms: u64,
    ) -> Result<TransferDeadlines, FatalError> {
        for other in self.basket_members(order)?.iter().filter(|other| other.performance != order.performance)
        {
            starts_at_ms = starts_at_ms.min(self.inventory_mut(other.performance)?.offer.terms.starts_at_ms);
        }
        let totals = self.memory.sales_totals_mut(&self.tables, order.performance)?;
        let offsets = totals.as_ref().map(|totals| totals.clock.clone()).unwrap_or_default();
        Ok(TransferDeadlines::new(offsets, starts_at_ms))
    }

    fn mailbox_key(&self, buyer: &Buyer) -> Option<CustomerKey> {
        (self.counts_people() && !buyer.email.is_empty()).then(|| CustomerKey::from_mailbox(&buyer.email))
    }

    pub(crate) fn pending_hold(&self, order: &Order) -> Result<Hold, FatalError> {
        tables::read_hold(&*self.tables.holds, order.hold.0)?
            .ok_or_else(|| FatalError::contradiction(format!("{} awaits payment without a hold", order.id)))
    }
}

impl From<BankTransferRefusal> for ApplyError {
    fn from(refusal: BankTransferRefusal) -> Self {
        Self::Refused(Refusal::BankTransfer(refusal))
    }
}
