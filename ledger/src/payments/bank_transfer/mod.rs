//! Online orders that are paid later, by bank transfer.
//!
//! Such an order is a sale on a receivable that awaits payment without a charge task. Its hold first runs until the
//! reminder, and is then extended through the grace period. If the order expires or is withdrawn, it is
//! [declined](OrderStatus::Declined), the sale is reversed, and the money received is owed back.
//!
//! [`DebtAction::InvoicePaid`](crate::payments::debts::DebtAction) records a payment. The tickets are issued once the
//! total has arrived or the rest is written off. From then on the order is a paid invoice, so its refunds are debts
//! that the seller pays.

mod deadlines;
mod payments;

use std::collections::BTreeSet;

use marquee_schema::Stored;
use serde::Deserialize;

pub use self::deadlines::TransferDeadlines;
pub(crate) use self::payments::PaymentEvents;
pub use self::payments::{BankPayment, PaymentEvent, PaymentEventKind};
use crate::accounting::documents::BankDetails;
use crate::holds::hold::CustomerKey;
use crate::ids::{AccountId, OrderId, PerformanceId};
use crate::money::currency::Money;
use crate::orders::history::OrderAction;
use crate::orders::order::{BANK_TRANSFER_GATEWAY, Order, OrderStatus, PaymentStatus};
use crate::pricing::PayLater;
use crate::refusal::Refusal;
use crate::store::error::FatalError;
use crate::store::read::Reader;
use crate::store::rows::OfficeRows;

/// Maximum number of one [person](crate::holds::person)'s orders that may await a transfer at one venue.
pub(crate) const MAX_OPEN_PER_ACCOUNT: usize = 3;
/// Maximum number of orders that may await a transfer at one venue. Each new one reads them all.
pub(crate) const MAX_OPEN_PER_VENUE: usize = 5_000;
/// Decline code of an order whose seats were released without the buyer's or the seller's request.
pub(crate) const EXPIRED_CODE: &str = "transfer_expired";
/// Decline code of an order that the buyer or the seller withdrew.
pub(crate) const WITHDRAWN_CODE: &str = "withdrawn";

const DAY_MS: u64 = 86_400_000;
/// A payment is due at least this long before the start, so that unpaid seats can still be sold.
pub(crate) const DUE_BEFORE_START_MS: u64 = 2 * DAY_MS;
/// The shortest time that a buyer gets to pay.
pub(crate) const MIN_PAYMENT_PERIOD_MS: u64 = DAY_MS;

/// The reason why an order cannot be paid by bank transfer, or its payment cannot be recorded.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize, thiserror::Error)]
pub enum BankTransferRefusal {
    /// The performance has no rule for paying later or starts too soon, or the order is an exchange.
    #[error("this order cannot be paid by bank transfer")]
    #[stored(since = 12)]
    NotOffered,
    /// Too many of the performance's tickets, or of the venue's orders, await a transfer.
    #[error("too many tickets await a bank transfer")]
    #[stored(since = 12)]
    CapReached,
    /// The buyer has `MAX_OPEN_PER_ACCOUNT` unpaid orders at the venue.
    #[error("the buyer has too many orders that await a bank transfer")]
    #[stored(since = 12)]
    TooManyOpenOrders,
    /// The order's e-mail address is not the verified one of the buyer's account. The leader returns this without
    /// submitting a command.
    #[error("paying by bank transfer requires an account with a verified e-mail address")]
    #[stored(since = 12)]
    EmailNotVerified,
    /// The payment is less than the order's total, which this variant carries. Only below feature level 15.
    #[error("the payment is less than the order's total")]
    #[stored(since = 12)]
    Underpaid(Money),
}

/// The payment that an order awaits. Its reference is the order's booking number.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct TransferDue<'o> {
    /// Time by which the money must arrive, in Unix milliseconds.
    pub due_at_ms: u64,
    /// The performance's instructions when the order was placed.
    pub instructions: &'o str,
}

/// Index entry for an order that awaits a transfer.
#[derive(Stored, Deserialize)]
#[stored(since = 12, fields = 3)]
pub(crate) struct OpenTransfer {
    pub(crate) performance: PerformanceId,
    pub(crate) tickets: u32,
    pub(crate) account: Option<AccountId>,
    /// `None` below feature level 13.
    #[stored(since = 13)]
    #[serde(default)]
    pub(crate) mailbox: Option<CustomerKey>,
    /// A basket counts as one of its buyer's open orders.
    #[stored(since = 20)]
    #[serde(default)]
    pub(crate) is_basket_member: bool,
}

impl TransferDue<'_> {
    /// Returns the seller's bank account, if any, followed by the instructions, as lines of text.
    #[must_use]
    pub fn instructions_with(&self, bank: Option<&BankDetails>) -> String {
        bank.map_or_else(
            || self.instructions.to_owned(),
            |bank| format!("{}\n{}", bank.to_text(), self.instructions),
        )
    }
}

impl BankTransferRefusal {
    /// See [`Refusal::code`].
    #[must_use]
    pub const fn code(&self) -> u16 {
        match self {
            Self::NotOffered => 160,
            Self::CapReached => 161,
            Self::TooManyOpenOrders => 162,
            Self::EmailNotVerified => 163,
            Self::Underpaid(_) => 164,
        }
    }
}

impl From<BankTransferRefusal> for Refusal {
    fn from(refusal: BankTransferRefusal) -> Self {
        Self::BankTransfer(refusal)
    }
}

impl PayLater {
    /// Returns the due date of an order placed at `now_ms`, or `None` if the performance starts too soon.
    /// From feature level 15 on, [`TransferDeadlines`] moves it to the end of a day.
    #[must_use]
    pub fn due_at_ms(&self, now_ms: u64, starts_at_ms: u64) -> Option<u64> {
        let default_due_ms = now_ms.saturating_add(u64::from(self.days) * DAY_MS);
        let due_at_ms = default_due_ms.min(starts_at_ms.saturating_sub(DUE_BEFORE_START_MS));
        (due_at_ms >= now_ms.saturating_add(MIN_PAYMENT_PERIOD_MS)).then_some(due_at_ms)
    }
}

impl Order {
    /// Returns whether the buyer chose to pay by bank transfer, whether or not the money has arrived.
    #[must_use]
    pub fn is_paid_by_transfer(&self) -> bool {
        self.choice.gateway == BANK_TRANSFER_GATEWAY
            && self.payment != PaymentStatus::Free
            && (self.amount_due() > 0 || self.is_basket_member())
    }

    /// Returns whether no gateway has the order's money, so that a person must pay its refunds.
    #[must_use]
    pub fn is_paid_without_gateway(&self) -> bool {
        self.is_paid_at_counter() || self.is_paid_by_transfer() || self.is_imported()
    }

    /// Returns whether the order holds its seats until a bank transfer arrives.
    #[must_use]
    pub fn awaits_transfer(&self) -> bool {
        self.status == OrderStatus::AwaitingPayment && self.is_paid_by_transfer()
    }

    /// Returns whether the order has released its seats, and has not been paid in full since.
    #[must_use]
    pub fn has_missed_transfer(&self) -> bool {
        self.status == OrderStatus::Declined && self.is_paid_by_transfer()
    }

    /// Returns whether the order awaits or has missed its transfer, so that a payment may still book it.
    #[must_use]
    pub fn is_unpaid_transfer(&self) -> bool {
        self.awaits_transfer() || self.has_missed_transfer()
    }

    /// Returns the money that has arrived for a transfer without tickets and has not been returned, in minor units.
    #[must_use]
    pub fn transfer_received(&self) -> i64 {
        if self.awaits_transfer() { self.invoice_payments() } else { self.owed() }
    }

    /// Returns the payment that would complete an [unpaid transfer](Self::is_unpaid_transfer), in minor units.
    #[must_use]
    pub fn transfer_shortfall(&self) -> i64 {
        self.amount_due() - self.paid_by_cards() - self.transfer_received()
    }

    /// Returns the amount that the buyer has yet to transfer for this order or its invoice, in minor units.
    #[must_use]
    pub fn open_amount(&self) -> i64 {
        if self.awaits_transfer() { self.transfer_shortfall() } else { self.receivable() }
    }

    /// Returns the due date and bank details if the order [awaits a transfer](Self::awaits_transfer).
    #[must_use]
    pub fn transfer_due(&self) -> Option<TransferDue<'_>> {
        if !self.awaits_transfer() {
            return None;
        }
        let requests = self.remarks().filter_map(|(_at_ms, remark)| {
            let OrderAction::PaymentRequested { due_at_ms } = remark.action else { return None };
            Some(TransferDue { due_at_ms, instructions: &remark.reason })
        });
        requests.last()
    }

    /// Records why the transfer is no longer expected.
    pub(crate) fn decline_transfer(&mut self, code: &str) {
        self.payment = PaymentStatus::Declined { code: code.to_owned(), message: String::new() };
    }
}

impl Reader<'_> {
    /// Counts the baskets that await a transfer for both `performance` and another one. Canceling it ends them.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn count_unpaid_baskets(&self, performance: PerformanceId) -> Result<usize, FatalError> {
        let open = self.with_office_table(|rows| rows.all::<OpenTransfer>(performance.office().0))?;
        let mut baskets = BTreeSet::new();
        for (id, _row) in open.iter().filter(|(_id, row)| row.performance == performance) {
            let order = self.linked_order(OrderId(*id))?;
            if self.checkout_orders(&order)?.iter().any(|other| other.performance != performance) {
                baskets.insert(order.purchase_id());
            }
        }
        Ok(baskets.len())
    }
}
