//! Conflicts: orders that a group sold or changed after another group took over the venue.

use marquee_schema::Stored;
use serde::Deserialize;

use crate::ids::OrderId;
use crate::orders::order;
use crate::orders::order::{Order, RefundStatus};

/// An order that the venue's new owner does not have, or has only in an older version.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 6)]
pub struct Conflict {
    /// The conflicting order.
    pub order: OrderId,
    /// Whether the order is new or was changed.
    pub origin: ConflictCause,
    /// The chosen resolution, if one has been chosen.
    pub verdict: Option<ConflictVerdict>,
    /// Number of times a resolution has been chosen. Requests to the venue's new owner include it, so that a
    /// response to an earlier choice is not mistaken for a response to the current one.
    pub verdicts: u32,
    /// The new owner's reason for rejecting a `Keep` verdict or a merge.
    pub objection: Option<String>,
    /// The final outcome, or `None` while the conflict is open.
    pub end: Option<ConflictOutcome>,
}

/// The cause of a conflict.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
pub enum ConflictCause {
    /// The order was placed after the takeover point, so the new owner does not have it.
    #[stored(since = 0)]
    Late,
    /// The order was changed after the takeover point, so the new owner has an older version.
    #[stored(since = 0)]
    Changed,
}

/// The resolution chosen for a conflict.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
pub enum ConflictVerdict {
    /// Cancel the tickets and refund the order. Only for orders that the new owner does not have.
    #[stored(since = 0)]
    Refund,
    /// Have the new owner adopt the order and its seats. Only for orders that are booked or have a debt,
    /// and that the new owner does not have.
    #[stored(since = 0)]
    Keep,
    /// Accept the new owner's version. Only for orders that the new owner has.
    #[stored(since = 0)]
    Leave,
}

/// The final outcome of a conflict.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
pub enum ConflictOutcome {
    /// The tickets were cancelled and no payment or refund is pending.
    #[stored(since = 0)]
    Refunded,
    /// The new owner adopted the order.
    #[stored(since = 0)]
    Kept,
    /// The new owner's version was accepted.
    #[stored(since = 0)]
    Left,
    /// The new owner has all changes to the order, by itself or through a merge.
    #[stored(since = 0)]
    Same,
    /// No action was needed: the order was never paid or was already cancelled.
    #[stored(since = 0)]
    Void,
}

impl Conflict {
    pub(crate) const fn new(order: OrderId, origin: ConflictCause) -> Self {
        Self { order, origin, verdict: None, verdicts: 0, objection: None, end: None }
    }

    /// Returns whether the conflict is unresolved.
    #[must_use]
    pub const fn is_open(&self) -> bool {
        self.end.is_none()
    }
}

impl Order {
    /// Returns whether a charge or gateway refund is pending. Refunds owed at a till do not count, because
    /// they wait for the customer to collect them.
    #[must_use]
    pub fn has_pending_gateway_work(&self) -> bool {
        let is_open = |refund: &order::Refund| refund.status == RefundStatus::Requested;
        self.charge_task.is_some() || (!self.is_paid_without_gateway() && self.refunds.iter().any(is_open))
    }

    /// Returns whether the order has no live tickets, no pending charge, and no refund that the gateway has yet to pay.
    #[must_use]
    pub fn is_closed(&self) -> bool {
        !self.occupies_seats()
            && self.valid_tickets().next().is_none()
            && !self.has_pending_gateway_work()
            && !self.refunds.iter().any(|refund| refund.status.is_unsent())
    }
}
