//! Cancellations and refunds for which staff choose the amount or the tickets.

use marquee_schema::Stored;
use serde::Deserialize;

use crate::command::Cancellation;
use crate::ids::{AccountId, OrderId, TicketId};
use crate::orders::eligibility::{Party, Prohibition};
use crate::orders::order::Order;

/// Arguments of [`Command::Refund`](crate::Command::Refund). Amounts are in minor units.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum RefundCommand {
    /// Like [`Command::Cancel`](crate::Command::Cancel) by the seller, who retains the rest of the price.
    #[stored(since = 15, fields = 2)]
    Cancel {
        /// The tickets and the reason.
        cancellation: Cancellation,
        /// The amount to return, from zero to the tickets' open amount.
        refund: i64,
    },
    /// Like [`Command::RefundOrder`](crate::Command::RefundOrder), but lowers only the prices of some tickets.
    #[stored(since = 15, fields = 5)]
    Reduce {
        /// The order that contains the tickets.
        order: OrderId,
        /// Valid tickets, or canceled ones with a retained amount.
        tickets: Vec<TicketId>,
        /// `None` for the tickets' whole open amount.
        amount: Option<i64>,
        /// Free text that the buyer sees.
        reason: String,
        /// The account that grants the refund.
        by: Option<AccountId>,
    },
    /// See [`PurchaseChange::RefundLines`](crate::money::PurchaseChange::RefundLines).
    #[stored(since = 20, fields = 5)]
    Lines {
        /// The order that contains the lines.
        order: OrderId,
        /// Indices of the order's lines.
        lines: Vec<u16>,
        /// `None` for the lines' whole open amount.
        amount: Option<i64>,
        /// Free text that the buyer sees.
        reason: String,
        /// The account that grants the refund.
        by: Option<AccountId>,
    },
    /// Cancels and fully refunds a purchase's unused tickets for all performances that have not started, and ends the
    /// subscriptions that they belong to. Sold gift cards and passes stay valid.
    #[stored(since = 21, fields = 3)]
    Remaining {
        /// Any order of the purchase.
        order: OrderId,
        /// Free text that the buyer sees.
        reason: String,
        /// The account that grants the refund.
        by: Option<AccountId>,
    },
}

impl RefundCommand {
    /// Returns the order that the command changes.
    #[must_use]
    pub const fn order(&self) -> OrderId {
        match self {
            Self::Cancel { cancellation, .. } => cancellation.order,
            Self::Reduce { order, .. } | Self::Lines { order, .. } | Self::Remaining { order, .. } => *order,
        }
    }
}

impl Order {
    /// Like [`permits_refund`](Self::permits_refund) for the seller, who may also take a line off an unpaid invoice.
    pub(crate) fn permits_line_refund(&self) -> Result<(), Prohibition> {
        if self.has_unpaid_invoice() { Ok(()) } else { self.permits_refund(Party::Seller) }
    }
}
