//! Exchanges: replacing tickets with the same number of other tickets of one venue, seller and currency.
//!
//! [`Command::Exchange`](crate::Command::Exchange) places a hold that carries a [`Replacement`]. Ordering that hold
//! creates a new order in the same [purchase](crate::orders::purchase). The command that books the new order also
//! cancels the replaced tickets, so either the old or the new tickets are valid. If a replaced ticket has changed by
//! the time the difference is captured, that payment is refunded instead.
//!
//! | order | Gateway | Exchange | Sales | Fees | Goodwill | Owed |
//! |---|---|---|---|---|---|---|
//! | old | | −credit | +price | −fee | −already returned | −refund |
//! | new | +amount due | +credit | −total | | | |

mod eligibility;
mod entitlements;
pub(crate) mod lines;
pub(crate) mod pricing;
mod refusal;
mod rules;
pub(crate) mod source;

use marquee_schema::Stored;
pub use refusal::ExchangeRefusal;
use serde::Deserialize;

use crate::command::HoldRequest;
use crate::holds::hold::Hold;
use crate::ids::{AccountId, OrderId, TicketId};
use crate::money::currency::PostingAccount;
use crate::orders::history::Actor;
use crate::orders::order::{Order, OrderStatus, PaymentStatus};
use crate::waiting_room::RoomPass;

/// Arguments of [`Command::Exchange`](crate::Command::Exchange).
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 12, fields = 6)]
pub struct ExchangeRequest {
    /// The order that has the tickets to replace.
    pub order: OrderId,
    /// The tickets to replace. An empty list means all valid tickets that were not transferred.
    pub tickets: Vec<TicketId>,
    /// The new seats. Its options must be `None`.
    pub hold: HoldRequest,
    /// The buyer's pass, if the new performance has a waiting room.
    pub pass: Option<RoomPass>,
    /// The account that acts for the seller, or `None` for the buyer.
    pub by: Option<AccountId>,
    /// Whether the seller discounts the new tickets so that nothing is due.
    pub waives_difference: bool,
}

/// The tickets that a hold or order replaces, and what happens to their money. Amounts are in minor units.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 12, fields = 7)]
pub struct Replacement {
    /// The order that has the replaced tickets.
    pub order: OrderId,
    /// The replaced tickets, as they were when the exchange was priced. Each has the position of the new ticket that
    /// replaces it. Below feature level 15, they are in ascending order.
    pub tickets: Vec<ReplacedTicket>,
    /// The person who asked for the exchange.
    pub by: Actor,
    /// The price of the replaced tickets, with the extras that move or end with them. It exceeds the sum of
    /// the other amounts by what earlier refunds have returned.
    pub price: i64,
    /// The part of `price` that pays for the new order.
    pub credit: i64,
    /// The part of `price` that is refunded, because the new tickets are cheaper.
    pub refund: i64,
    /// The part of `price` that the seller keeps under the refund policy.
    pub fee: i64,
}

/// The state of a ticket that an exchange relies on.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 12, fields = 3)]
pub struct ReplacedTicket {
    /// Index of the ticket in its order.
    pub index: u8,
    /// The version of its code, which a transfer or a buyer change increments.
    pub serial: u32,
    /// Whether it was used for entry.
    pub is_used: bool,
}

/// A completed exchange, as the old order records it.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 12, fields = 3)]
pub struct Successor {
    /// The order that has the new tickets.
    pub order: OrderId,
    /// Indices of the tickets that it replaced.
    pub tickets: Vec<u8>,
    /// See [`Replacement::credit`].
    pub credit: i64,
}

impl Replacement {
    /// Returns the indices of the replaced tickets, in ascending order.
    #[must_use]
    pub fn indices(&self) -> Vec<usize> {
        let mut indices: Vec<usize> = self.tickets.iter().map(|ticket| ticket.index.into()).collect();
        indices.sort_unstable();
        indices
    }

    /// Returns the replaced tickets in the order of their indices, instead of that of the new seats.
    pub(crate) fn tickets_by_index(&self) -> Vec<ReplacedTicket> {
        let mut tickets = self.tickets.clone();
        tickets.sort_by_key(|ticket| ticket.index);
        tickets
    }

    /// Returns what the buyer pays for new tickets that cost `total`. It is negative for a refund.
    #[must_use]
    pub const fn difference(&self, total: i64) -> i64 {
        total - self.credit - self.refund
    }
}

impl Hold {
    /// Returns the part of the total that the buyer must pay, in minor units.
    #[must_use]
    pub fn amount_due(&self) -> i64 {
        self.total() - self.exchange.as_ref().map_or(0, |replacement| replacement.credit)
    }
}

impl Order {
    /// Returns the part of the total that the order's own payment covers, in minor units. Replaced tickets pay for the
    /// rest. Once a [basket](crate::checkout::basket) is sold, the payment of its first order also covers its members.
    #[must_use]
    pub fn amount_due(&self) -> i64 {
        if self.other_payer().is_some() {
            return 0;
        }
        self.total + self.paid_for_members() - self.replacement().map_or(0, |replacement| replacement.credit)
    }

    /// Returns the exchange that the order was placed for, even if it is pending or has failed.
    #[must_use]
    pub fn replacement(&self) -> Option<&Replacement> {
        self.purchase.as_ref()?.replaces.as_ref()
    }

    /// Returns the exchange that the order was placed for, if the tickets were swapped.
    #[must_use]
    pub fn completed_replacement(&self) -> Option<&Replacement> {
        self.replacement().filter(|_| matches!(self.status, OrderStatus::Booked | OrderStatus::Cancelled))
    }

    /// Returns the exchanges that replaced tickets of this order, oldest first.
    #[must_use]
    pub fn successors(&self) -> &[Successor] {
        self.purchase.as_ref().map_or(&[], |part| &part.successors)
    }

    /// Returns whether a completed exchange links the order to another one.
    #[must_use]
    pub fn has_exchanges(&self) -> bool {
        self.completed_replacement().is_some() || !self.successors().is_empty()
    }

    /// Returns the order that replaced the ticket at `index`. Such a ticket has the status `Cancelled`.
    #[must_use]
    pub fn exchanged_for(&self, index: usize) -> Option<OrderId> {
        let has_ticket =
            |later: &&Successor| later.tickets.iter().any(|ticket| usize::from(*ticket) == index);
        self.successors().iter().find(has_ticket).map(|later| later.order)
    }

    /// Returns the number of tickets that exchanges have replaced.
    #[must_use]
    pub fn exchanged_ticket_count(&self) -> usize {
        self.successors().iter().map(|later| later.tickets.len()).sum()
    }

    /// Returns the part of the total that exchanges moved to later orders, in minor units.
    #[must_use]
    pub fn exchanged_amount(&self) -> i64 {
        // A successor's credit can include another order's add-ons, but the posting of each reversal has only its own part.
        let is_reversal = |line: &(PostingAccount, i64)| line.0 == PostingAccount::Sales && line.1 > 0;
        let mut reversals =
            self.postings.iter().filter(|posting| posting.lines.iter().any(is_reversal)).peekable();
        if reversals.peek().is_none() {
            return self.successors().iter().map(|later| later.credit).sum();
        }
        let lines = reversals.flat_map(|posting| &posting.lines);
        lines.filter(|line| line.0 == PostingAccount::Exchange).map(|line| -line.1).sum()
    }

    /// Returns when the order's exchange was completed. A rebooked exchange keeps the time of the lost history.
    pub(crate) const fn exchanged_at_ms(&self) -> u64 {
        if let PaymentStatus::Captured { at_ms } = self.payment { at_ms } else { self.placed_at_ms }
    }
}
