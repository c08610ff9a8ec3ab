//! Decides the money of every change to a purchase. Quotes show a plan, and the ledger commits it.
//!
//! 1. A reversal returns at most a line's open amount. A reduction lowers that amount.
//! 2. An exchange is a reversal plus a sale.
//! 3. Money that is due to the buyer first settles what the buyer has not paid, except for the separate invoices of other
//!    orders. The rest is refunded from the payments, starting with those that paid for the order, and among them with
//!    gift cards.
//! 4. A chargeback never causes a refund.
//!
//! Whether the party may make the change is decided by the [rules](crate::orders::eligibility).

mod disputes;
mod draft;
mod gift_cards;
mod groups;
mod lines;
mod recovery;
mod refunds;
mod sales;
mod settlements;

pub(crate) use self::draft::{Draft, LineId};
pub(crate) use self::lines::TicketIndex;
pub use self::sales::EXCHANGE_REFUND_REASON;
use super::{PurchaseState, Tender, Transaction, TransactionCause};
use crate::change::OrderNotice;
use crate::command::CancellingParty;
use crate::gift_cards::CardRefund;
use crate::ids::{CardId, OrderId};
use crate::legacy::Steps;
use crate::money::quote::{Payout, RefundQuote};
use crate::orders::history::Actor;
use crate::orders::order::{GatewayRefundState, RefundId};
use crate::orders::purchase::TillPayment;
use crate::pricing::Percent;
use crate::recovery::lost_payments::{GatewayRefund, PurchaseHistory};
use crate::refusal::Refusal;

/// A change to one order of a purchase. Amounts are in minor units, and tickets are indices in that order.
#[derive(Debug, Clone, Copy)]
pub enum PurchaseChange<'c> {
    /// Charges the order's lines, reverses the tickets that it replaces, and records its payment. An invoice or bank
    /// transfer becomes receivable. Changes nothing if the lines are already sold.
    Sale,
    /// Cancels tickets. Order fees and donations end with the purchase's last ticket, and add-ons with its last ticket
    /// for their performance. A [separate fee](super::Purchase::has_separate_fees) ends with its own tickets.
    Cancel {
        /// The tickets.
        tickets: &'c [usize],
        /// The buyer gets what the refund policy grants. The seller returns everything.
        party: CancellingParty,
        /// The amount to return instead.
        refund: Option<i64>,
    },
    /// Cancels tickets of an imported order without exchanges, and records that the other system returns their money.
    CancelElsewhere {
        /// The tickets.
        tickets: &'c [usize],
    },
    /// Lowers prices and refunds the difference.
    Reduce {
        /// `None` for as much as possible.
        amount: Option<i64>,
        /// The tickets, which may be canceled ones with a retained amount. Empty for the whole order.
        tickets: &'c [usize],
    },
    /// Records money that arrived without a sale. Whatever the buyer does not owe is refunded.
    Payment {
        /// The means of payment.
        tender: Tender,
        /// The amount.
        amount: i64,
    },
    /// Writes off what the buyer has not paid of an invoice or after a chargeback. If that is nothing, the seller keeps
    /// the chargeback's [remainder](super::OrderAccount::remainder).
    WriteOff,
    /// Records the gateway's result for a refund. A confirmed failure is final, because gateways never revive a refund.
    RefundResult(RefundId, &'c Result<(), String>),
    /// Replaces a failed refund with a new one, or resumes an unconfirmed one.
    RetryRefund(RefundId),
    /// Records that a refund was paid without the gateway or a till.
    RefundPaidOtherwise(RefundId),
    /// Records that a refund will never be paid.
    ForfeitRefund(RefundId),
    /// Records that a till or reseller paid refunds of the order's payment.
    PayOut {
        /// The refund, or `None` for all that are owed.
        refund: Option<RefundId>,
        /// The till's smallest cash amount, or 0.
        cash_increment: i64,
    },
    /// Records the refunds of the order's payment that a rollback lost, and cancels the tickets that they or the history
    /// name. If that is unclear, tickets are canceled only if the buyer has all money back. The list must also have
    /// the order's pending refunds that reached the gateway, because lost refunds can replace the others.
    LostRefunds(&'c [GatewayRefund], Option<&'c PurchaseHistory>),
    /// Records that a branch refunded the order's whole payment, after the payout of what the venue still owed. The
    /// rest is a bad debt. Repeating it changes nothing.
    BranchVoid,
    /// Converts a purchase from before feature level 15, if its journal rows need a correction.
    Convert,
    /// Records a refund or dispute that originated at the gateway. A stale or repeated report changes nothing.
    GatewayReport {
        /// The gateway's id for the refund or dispute.
        name: &'c str,
        /// Its amount.
        amount: i64,
        /// Its state.
        state: GatewayRefundState,
        /// The orders whose charged-back tickets can have their seats again.
        restorable: &'c [OrderId],
    },
    /// Lowers some lines and credits the difference. An add-on or donation that is refunded in full ends.
    RefundLines {
        /// `None` for the lines' whole open amount.
        amount: Option<i64>,
        /// Indices of the order's lines.
        lines: &'c [u16],
    },
    /// Takes back this much of the recorded bank payments. It drops owed refunds first, and the rest becomes receivable
    /// on the invoices that the payments settled.
    ReversePayment(i64),
    /// Records that a till took a payment for an invoice or bank transfer, or paid out the order's debts.
    SettleAtTill(TillPayment),
}

/// The actor, time and reason of a change.
#[derive(Debug, Clone, Copy)]
pub struct ChangeContext<'c> {
    /// The person or system that makes the change.
    pub actor: &'c Actor,
    /// The time, in Unix milliseconds.
    pub now_ms: u64,
    /// Free text for the order's history.
    pub reason: &'c str,
    /// The epoch of the venue's latest [rollback](crate::recovery::rollback), or 0.
    pub epoch: u64,
    /// Runs the steps that replay differently in older logs.
    pub(crate) steps: Steps,
    /// If the change exchanges imported tickets, the tax rate of their performance.
    pub(crate) imported_rate: Option<Percent>,
    /// The new card that takes refunds instead of money.
    pub(crate) credit: Option<CardId>,
}

/// The result of a change.
#[derive(Debug, Clone)]
pub struct Plan {
    /// The purchase afterward. Its tickets change only when the plan is committed.
    pub state: PurchaseState,
    /// One transaction for each order whose money or lines change.
    pub transactions: Vec<Transaction>,
    /// The refunds of money that the change grants, by payment.
    pub refunds: Vec<PlannedRefund>,
    /// The refunds that the change pays to cards. They count toward the quote's `amount`.
    pub card_refunds: Vec<CardRefund>,
    /// The totals of a cancellation, exchange or reduction.
    pub quote: RefundQuote,
    /// The indices of the orders that change, each with whether its tickets were blocked before.
    pub(crate) changed: Vec<(usize, bool)>,
    /// The steps that remain, each with the index of its order.
    pub(crate) effects: Vec<(usize, Effect)>,
    /// Whether `refunds` are the rest of a refund that was already queued for the gateway.
    requeues_refund: bool,
}

/// A refund from one order's payment.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct PlannedRefund {
    /// The order whose payment is refunded.
    pub order: OrderId,
    /// The refund's number in that order.
    pub id: RefundId,
    /// Minor units.
    pub amount: i64,
    /// How the amount reaches the buyer.
    pub payout: Payout,
}

/// A step of a plan that needs seats or the outbox.
#[derive(Debug, Clone)]
pub(crate) enum Effect {
    Cancel(Vec<usize>, CancellingParty),
    Replace(Vec<usize>),
    ChargeBack(Vec<usize>),
    Reissue(Vec<usize>),
    SendRefund(RefundId),
    Notify(OrderNotice),
    ReportDispute(RefundId),
}

/// Plans a change to `order`. For a cancellation by the buyer, the order needs its
/// current deadlines; see `Order::with_current_deadlines`.
///
/// # Errors
/// If the change names something that the purchase lacks, or an impossible amount.
pub fn plan(
    state: PurchaseState,
    order: OrderId,
    change: PurchaseChange<'_>,
    context: ChangeContext<'_>,
) -> Result<Plan, Refusal> {
    draft_change(state, order, change, context).map(|(draft, cause)| draft.finish(cause))
}

/// Returns the quote of the [`plan`], without building its transactions and postings.
pub(super) fn quote_change(
    state: PurchaseState,
    order: OrderId,
    change: PurchaseChange<'_>,
    context: ChangeContext<'_>,
) -> Result<RefundQuote, Refusal> {
    draft_change(state, order, change, context).map(|(draft, _cause)| draft.quote)
}

fn draft_change<'c>(
    state: PurchaseState,
    order: OrderId,
    change: PurchaseChange<'_>,
    context: ChangeContext<'c>,
) -> Result<(Draft<'c>, TransactionCause), Refusal> {
    use crate::money::TransactionCause::{Cancellation, Payment, Reduction, Refund, WriteOff};
    let index = state.orders.iter().position(|known| known.id == order).ok_or(Refusal::UnknownOrder)?;
    let mut draft = Draft::new(state, index, context);
    let cause = match change {
        PurchaseChange::Sale => draft.sell(index),
        PurchaseChange::Cancel { tickets, party, refund } => {
            draft.cancel(index, tickets, party, refund).and(Ok(Cancellation))
        }
        PurchaseChange::CancelElsewhere { tickets } => {
            draft.cancel_elsewhere(index, tickets).and(Ok(Cancellation))
        }
        PurchaseChange::Reduce { amount, tickets } => draft.reduce(index, amount, tickets).and(Ok(Reduction)),
        PurchaseChange::Payment { tender, amount } => draft.receive(index, tender, amount).and(Ok(Payment)),
        PurchaseChange::RefundLines { amount, lines } => {
            draft.refund_lines(index, amount, lines).and(Ok(Reduction))
        }
        PurchaseChange::ReversePayment(amount) => draft.reverse_payment(index, amount).and(Ok(Payment)),
        PurchaseChange::SettleAtTill(payment) => draft.settle_at_till(index, payment),
        PurchaseChange::WriteOff => draft.write_off(index).and(Ok(WriteOff)),
        PurchaseChange::RefundResult(id, result) => draft.finish_refund(index, id, result).and(Ok(Refund)),
        PurchaseChange::RetryRefund(id) => draft.retry_refund(index, id).and(Ok(Refund)),
        PurchaseChange::RefundPaidOtherwise(id) => draft.pay_otherwise(index, id).and(Ok(Refund)),
        PurchaseChange::ForfeitRefund(id) => draft.forfeit_refund(index, id).and(Ok(WriteOff)),
        PurchaseChange::PayOut { refund, cash_increment } => {
            draft.pay_out(index, refund, cash_increment).and(Ok(Refund))
        }
        PurchaseChange::LostRefunds(refunds, history) => draft.recover_refunds(index, refunds, history),
        PurchaseChange::Convert => {
            draft.convert();
            Ok(TransactionCause::Correction)
        }
        PurchaseChange::BranchVoid => {
            draft.pay_out_rest(index);
            Ok(Refund)
        }
        PurchaseChange::GatewayReport { name, amount, state, restorable } => {
            draft.record_report(index, name, amount, state, restorable)
        }
    }?;
    Ok((draft, cause))
}

impl<'c> ChangeContext<'c> {
    /// Creates a context without a reason, as for a quote.
    #[must_use]
    pub const fn new(actor: &'c Actor, now_ms: u64) -> Self {
        Self { actor, now_ms, reason: "", epoch: 0, steps: Steps::CURRENT, imported_rate: None, credit: None }
    }

    /// Creates the context of a quote or till receipt in a group that runs `steps`.
    pub(crate) fn for_quote(steps: Steps, now_ms: u64) -> Self {
        static SYSTEM: Actor = Actor::System;
        Self { steps: steps.for_quotes(), ..Self::new(&SYSTEM, now_ms) }
    }
}

impl Plan {
    /// Returns the new refund from the payment of `order`, if there is one. Money takes precedence over cards.
    #[must_use]
    pub(crate) fn refund_of(&self, order: OrderId) -> Option<RefundId> {
        let to_card =
            self.card_refunds.iter().rfind(|refund| refund.order == order).map(|refund| refund.refund);
        self.refunds.iter().find(|refund| refund.order == order).map(|refund| refund.id).or(to_card)
    }
}
