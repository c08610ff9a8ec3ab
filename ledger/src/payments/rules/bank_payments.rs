//! Recording the payments of invoices and [bank transfers](crate::payments::bank_transfer), and issuing a transfer's
//! tickets.

use super::debts::{INVOICE_MAX, invalid_payment};
use super::payment_results::{CARD_REASON, CaptureTiming, SeatAvailability, ordered_seats, set_unfulfilled};
use crate::accounting::rules::documents::DAY_MS;
use crate::apply::{ApplyError, CommandResult, LedgerEntry};
use crate::change::OrderNotice;
use crate::command::Outcome;
use crate::money::commit::SeatRelease;
use crate::money::{PaymentReversal, Plan, PurchaseChange, Tender, TransactionCause};
use crate::orders::history::{Actor, MAX_REMARKS};
use crate::orders::order::{Order, PaymentStatus, RefundId};
use crate::orders::purchase::TillPayment;
use crate::orders::rules::history::Cause;
use crate::payments::bank_transfer::{BankPayment, PaymentEvent, PaymentEventKind, PaymentEvents};
use crate::refusal::Refusal;
use crate::store::error::FatalError;
use crate::store::rows::OfficeRows;

/// A deposit can precede its order, but a value date before this is a typing error.
const VALUE_DATE_BEFORE_ORDER_MAX_MS: u64 = 90 * DAY_MS;

/// Where the payment of an invoice or bank transfer arrived.
#[derive(Clone, Copy)]
pub(crate) enum PaymentSource {
    /// The bank account, with the value date in Unix milliseconds if there is one.
    Bank(Option<u64>),
    /// A till, which takes at most the open amount.
    Till(TillPayment),
}

impl LedgerEntry<'_> {
    pub(crate) fn reverse_payment(&mut self, reversal: &PaymentReversal) -> CommandResult {
        let mut order = self.payer_of(self.load_order(reversal.order)?)?;
        let max = self.load_purchase(&order)?.reversible_payment(&order, self.steps);
        let amount = reversal.amount.unwrap_or(max);
        if !(1..=max).contains(&amount) {
            return Err(Refusal::InvalidReversal(max).into());
        }
        self.check_history_length(&order, MAX_REMARKS)?;
        let cause = Cause { reason: &reversal.reason, actor: Actor::Account(reversal.by) };
        let plan = self.plan(&order, PurchaseChange::ReversePayment(amount), &cause)?;
        // All checks passed; no rejection past this point.
        let plan = with_value_date(plan, self.value_dates_ms(&order)?.pop());
        self.commit(&mut order, plan, SeatRelease::All, &cause)?;
        self.report_payment_event(&order, PaymentEventKind::Reversed, amount, OrderNotice::PaymentDue)?;
        self.save_order(&mut order)?;
        Ok(Outcome::Done)
    }

    pub(crate) fn record_dated_payment(&mut self, payment: &BankPayment) -> CommandResult {
        let order = self.load_order(payment.order)?;
        let earliest_ms = order.placed_at_ms.saturating_sub(VALUE_DATE_BEFORE_ORDER_MAX_MS);
        if !(earliest_ms..=self.at.now_ms).contains(&payment.value_at_ms) {
            return Err(Refusal::InvalidValueDate.into());
        }
        let cause = Cause { reason: &payment.reason, actor: Actor::Account(payment.by) };
        let outcome = self.record_bank_payment(
            order,
            payment.amount,
            PaymentSource::Bank(Some(payment.value_at_ms)),
            &cause,
        )?;
        Ok(outcome)
    }

    pub(crate) fn record_bank_payment(
        &mut self,
        order: Order,
        amount: Option<i64>,
        source: PaymentSource,
        cause: &Cause<'_>,
    ) -> CommandResult {
        let mut order = self.payer_of(order)?;
        if order.is_unpaid_transfer() {
            self.check_history_length(&order, MAX_REMARKS)?;
            self.receive_transfer(&mut order, amount, source, CaptureTiming::Now, cause)?;
        } else {
            let amount = self.check_bank_payment(&order, amount)?;
            // All checks passed; no rejection past this point.
            self.commit_bank_payment(&mut order, amount, source, cause)?;
        }
        self.save_order(&mut order)?;
        Ok(Outcome::Done)
    }

    pub(crate) fn commit_transfer(
        &mut self,
        order: &mut Order,
        amount: Option<i64>,
        timing: CaptureTiming,
        cause: &Cause<'_>,
    ) -> Result<(), ApplyError> {
        self.receive_transfer(order, amount, PaymentSource::Bank(None), timing, cause)
    }

    /// Writes off the rest of a partly paid transfer, and issues its tickets.
    pub(super) fn write_off_transfer(&mut self, order: Order, cause: &Cause<'_>) -> CommandResult {
        let mut order = self.payer_of(order)?;
        let seats = self.transfer_seats(&order, CaptureTiming::Now)?;
        if order.transfer_received() == 0 || order.transfer_shortfall() <= 0 {
            return Err(Refusal::NoDebt.into());
        }
        if matches!(seats, SeatAvailability::Gone(_)) {
            return Err(Refusal::SeatsTaken { seats: Vec::new() }.into());
        }
        // All checks passed; no rejection past this point.
        self.commit_unbooked(&mut order, PurchaseChange::Sale, cause)?;
        self.commit_unbooked(&mut order, PurchaseChange::WriteOff, cause)?;
        self.complete_transfer(&mut order, seats)?;
        self.save_order(&mut order)?;
        Ok(Outcome::Done)
    }

    /// Stores an event, and enqueues the notification that delivers it.
    pub(super) fn report_payment_event(
        &mut self,
        order: &Order,
        kind: PaymentEventKind,
        amount: i64,
        notice: OrderNotice,
    ) -> Result<(), FatalError> {
        let mut events = self.payment_events(order)?;
        let index = self.notification_index(order.id.partition());
        events.0.push(PaymentEvent { kind, amount, at_ms: self.at.now_ms, index });
        self.tables.offices.put_record(order.performance.office().0, order.id.0, &events)?;
        self.notify_buyer(order, notice)
    }

    /// Returns the latest value date of the order's recorded payments.
    pub(crate) fn last_value_date_ms(&self, order: &Order) -> Result<Option<u64>, FatalError> {
        Ok(self.value_dates_ms(order)?.into_iter().max())
    }

    /// Returns the value dates in the sequence in which the payments were recorded. A reversal takes back the newest ones.
    fn value_dates_ms(&self, order: &Order) -> Result<Vec<u64>, FatalError> {
        let mut payments: Vec<(u64, i64)> = Vec::new();
        for PaymentEvent { kind, mut amount, at_ms, .. } in self.payment_events(order)?.0 {
            match kind {
                PaymentEventKind::Recorded(value_at_ms) => {
                    payments.push((value_at_ms.unwrap_or(at_ms), amount))
                }
                PaymentEventKind::Reversed => {
                    while let Some((_value_at_ms, paid)) = payments.pop_if(|payment| payment.1 <= amount) {
                        amount -= paid;
                    }
                }
                PaymentEventKind::Requested | PaymentEventKind::Ended => {}
            }
        }
        Ok(payments.into_iter().map(|(value_at_ms, _amount)| value_at_ms).collect())
    }

    fn payment_events(&self, order: &Order) -> Result<PaymentEvents, FatalError> {
        let events = self.tables.offices.one::<PaymentEvents>(order.performance.office().0, order.id.0)?;
        Ok(events.unwrap_or_default())
    }

    /// Records a payment for an order that has no tickets yet. The caller must save the order.
    fn receive_transfer(
        &mut self,
        order: &mut Order,
        amount: Option<i64>,
        source: PaymentSource,
        timing: CaptureTiming,
        cause: &Cause<'_>,
    ) -> Result<(), ApplyError> {
        let shortfall = order.transfer_shortfall();
        let amount = amount.unwrap_or(shortfall);
        if !(1..=INVOICE_MAX.max(shortfall)).contains(&amount) {
            return Err(invalid_payment().into());
        }
        let seats = self.transfer_seats(order, timing)?;
        // All checks passed; no rejection past this point.
        let are_seats_gone = matches!(seats, SeatAvailability::Gone(_));
        let gets_tickets = amount >= shortfall && !are_seats_gone;
        if gets_tickets || order.awaits_transfer() {
            // The sale is missing if the order has ended, or was placed below feature level 15.
            self.commit_unbooked(order, PurchaseChange::Sale, cause)?;
        }
        let refund = self.commit_bank_payment(order, amount, source, cause)?;
        if gets_tickets || are_seats_gone {
            self.complete_transfer(order, seats)?;
        } else if order.has_missed_transfer() {
            self.notify_buyer(order, OrderNotice::Expired)?;
        }
        if let Some(refund) = refund.filter(|_refund| gets_tickets) {
            self.notify_buyer(order, OrderNotice::Refunded { refund })?;
        }
        Ok(())
    }

    /// Commits a positive payment. Returns the refund of the part that the buyer did not owe.
    fn commit_bank_payment(
        &mut self,
        order: &mut Order,
        amount: i64,
        source: PaymentSource,
        cause: &Cause<'_>,
    ) -> Result<Option<RefundId>, FatalError> {
        let (change, value_at_ms) = match source {
            PaymentSource::Bank(value_at_ms) => {
                (PurchaseChange::Payment { tender: Tender::Bank, amount }, value_at_ms)
            }
            PaymentSource::Till(payment) => (PurchaseChange::SettleAtTill(payment), None),
        };
        let mut plan = self.plan_checked(order, change, cause)?;
        if self.steps.may_lack_repayment(self, order) {
            // The excess is a debt until the reconciliation books the chargeback or the refund that explains it.
            plan = plan.without_sending_refunds();
        }
        let refund = plan.refund_of(order.id);
        self.commit(order, with_value_date(plan, value_at_ms), SeatRelease::All, cause)?;
        self.report_payment_event(
            order,
            PaymentEventKind::Recorded(value_at_ms),
            amount,
            OrderNotice::PaymentDue,
        )?;
        Ok(refund)
    }

    fn transfer_seats(
        &mut self,
        order: &Order,
        timing: CaptureTiming,
    ) -> Result<SeatAvailability, ApplyError> {
        if order.awaits_transfer() {
            return Ok(SeatAvailability::Held(self.pending_hold(order)?));
        }
        // The cards got their parts back when the order ended.
        if order.paid_by_cards() > 0 {
            return Ok(SeatAvailability::Gone(CARD_REASON));
        }
        if let Some(reason) =
            self.member_seats(order, timing)?.iter().find_map(|(_member, seats)| seats.obstacle())
        {
            return Ok(SeatAvailability::Gone(reason));
        }
        self.seat_availability(order, &ordered_seats(order), timing)
    }

    /// Issues the tickets of the order and its basket, or marks them as unfulfilled if seats are gone.
    fn complete_transfer(&mut self, order: &mut Order, seats: SeatAvailability) -> Result<(), FatalError> {
        order.payment = PaymentStatus::Captured { at_ms: self.at.now_ms };
        if seats.obstacle().is_some() {
            set_unfulfilled(order);
            self.fail_members(order)?;
            return self.notify_buyer(order, OrderNotice::Unfulfilled);
        }
        self.take_seats(order, seats)?;
        for mut member in self.basket_members(order)? {
            let seats = if member.awaits_transfer() {
                SeatAvailability::Held(self.pending_hold(&member)?)
            } else {
                SeatAvailability::Free
            };
            member.payment.clone_from(&order.payment);
            self.take_seats(&mut member, seats)?;
            self.notify_buyer(&member, OrderNotice::Booked)?;
            self.save_order(&mut member)?;
        }
        self.notify_buyer(order, OrderNotice::Booked)
    }
}

fn with_value_date(mut plan: Plan, value_at_ms: Option<u64>) -> Plan {
    for transaction in &mut plan.transactions {
        if transaction.cause == TransactionCause::Payment {
            transaction.value_at_ms = value_at_ms;
        }
    }
    plan
}
