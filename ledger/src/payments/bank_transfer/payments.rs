//! Recording money that arrived at the seller's bank, for a bank transfer or a till's invoice.

use marquee_schema::Stored;
use serde::Deserialize;

use crate::ids::{AccountId, OrderId};
use crate::orders::order::Order;
use crate::store::error::FatalError;
use crate::store::read::Reader;

/// [`DebtAction::InvoicePaid`](crate::payments::debts::DebtAction::InvoicePaid) with a value date.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 15, fields = 5)]
pub struct BankPayment {
    pub(crate) order: OrderId,
    pub(crate) amount: Option<i64>,
    pub(crate) value_at_ms: u64,
    pub(crate) reason: String,
    pub(crate) by: AccountId,
}

/// A step of an order's payment that the seller's webhook endpoints receive. Its log entry also enqueues
/// [`PaymentDue`](crate::change::OrderNotice::PaymentDue) or [`Expired`](crate::change::OrderNotice::Expired), which
/// cannot carry these fields.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 15, fields = 4)]
pub struct PaymentEvent {
    /// The step.
    pub kind: PaymentEventKind,
    /// The amount that is requested, received, reversed or owed back, in minor units.
    pub amount: i64,
    /// The time of the log entry, in Unix milliseconds.
    pub at_ms: u64,
    /// The `index` of the notification's outbox task.
    pub index: u64,
}

/// See [`PaymentEvent`].
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
pub enum PaymentEventKind {
    /// The order was placed, or its due date moved.
    #[stored(since = 15)]
    Requested,
    /// A payment was recorded, with its value date in Unix milliseconds if it has one.
    #[stored(since = 15)]
    Recorded(Option<u64>),
    /// The order expired or was withdrawn.
    #[stored(since = 15)]
    Ended,
    /// Staff took back a recorded payment.
    #[stored(since = 20)]
    Reversed,
}

/// An order's events, oldest first. The limit on remarks bounds the number of payments.
#[derive(Default, Stored, Deserialize)]
#[stored(since = 15)]
pub(crate) struct PaymentEvents(pub(crate) Vec<PaymentEvent>);

impl BankPayment {
    /// `amount` is in minor units, or `None` for all that is open. `value_at_ms` is the start of the venue's day on which
    /// the bank credited it.
    #[must_use]
    pub const fn new(
        order: OrderId,
        amount: Option<i64>,
        value_at_ms: u64,
        reason: String,
        by: AccountId,
    ) -> Self {
        Self { order, amount, value_at_ms, reason, by }
    }
}

impl Reader<'_> {
    /// Returns the order's payment events from feature level 15 on, oldest first.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn payment_events(&self, order: &Order) -> Result<Vec<PaymentEvent>, FatalError> {
        let events = self.read_office_record::<PaymentEvents>(order.performance.office().0, order.id.0)?;
        Ok(events.unwrap_or_default().0)
    }
}
