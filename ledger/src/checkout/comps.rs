//! Complimentary tickets that an organizer issues without a till.

use marquee_schema::Stored;
use serde::Deserialize;

use crate::command::{Secret, Selection};
use crate::ids::{AccountId, PerformanceId};
use crate::orders::order::{Buyer, Order};

/// The [gateway](crate::command::PaymentChoice::gateway) of a complimentary order. It is never called.
pub(crate) const COMP_GATEWAY: &str = "comp";

/// Arguments of [`Command::IssueComps`](crate::Command::IssueComps).
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 12, fields = 6)]
pub struct CompRequest {
    /// The performance, which need not be on sale.
    pub performance: PerformanceId,
    /// The seats to book.
    pub selection: Selection,
    /// Secret that gives the recipient access to the order.
    pub secret: Secret,
    /// The person who receives the tickets, and becomes the order's buyer.
    pub recipient: Buyer,
    /// Free text that only staff see.
    pub reason: String,
    /// The account that issues the tickets.
    pub by: AccountId,
}

impl Order {
    /// Returns whether an organizer issued the order's tickets as comps, or they replace such tickets free of charge. It
    /// is false for a till's comps.
    #[must_use]
    pub fn is_comp(&self) -> bool {
        self.choice.gateway == COMP_GATEWAY || self.purchase.as_ref().is_some_and(|part| part.continues_comp)
    }

    /// Returns whether an organizer or a till gave the tickets away. Their lines are discounted to zero, and may be named
    /// after a price tier that is not the reason.
    #[must_use]
    pub fn is_complimentary(&self) -> bool {
        self.is_comp() || (self.is_paid_at_counter() && self.choice.method == "free")
    }
}
