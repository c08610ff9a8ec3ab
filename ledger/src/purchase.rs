//! Purchases: several orders or several payments of one customer, within one venue, seller and currency.
//!
//! Each order stores its own part of the purchase, so the record is migrated, restored and adopted with its orders.
//! An order with one payment and no exchange has no such part.

use marquee_schema::Stored;
use serde::Deserialize;

use crate::ids::OrderId;

/// An order's part of a purchase.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 12, fields = 2)]
pub struct PurchasePart {
    /// The purchase's first order, which identifies the purchase.
    pub first_order: OrderId,
    /// The money that tills took or paid out for this order, oldest first. The amounts sum to the order's
    /// [`Gateway`](crate::money::PostingAccount::Gateway) balance. Empty if all of it moved by the order's payment
    /// method and without rounding.
    pub till_payments: Vec<TillPayment>,
}

/// One movement of money through a till.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 12, fields = 3)]
pub struct TillPayment {
    /// The means of payment.
    pub method: TillMethod,
    /// The part of the order's price that was settled, in minor units. Negative for a payout.
    pub amount: i64,
    /// The cash that entered the drawer beyond `amount`, because of cash rounding. May be negative.
    pub rounding: i64,
}

/// A means of payment that can settle a part of an order at a till.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Stored, Deserialize)]
pub enum TillMethod {
    /// Cash, through the drawer.
    #[stored(since = 12)]
    Cash,
    /// Card, through a terminal.
    #[stored(since = 12)]
    Card,
}
