//! Ticket transfers that staff start or cancel for the holder.

use marquee_schema::Stored;
use serde::Deserialize;

use crate::ids::{AccountId, OrderId, TicketId};
use crate::orders::order::Buyer;

/// Arguments of [`Command::TransferTickets`](crate::Command::TransferTickets).
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 21, fields = 4)]
pub struct StaffTransfer {
    pub(crate) order: OrderId,
    pub(crate) tickets: Vec<TicketId>,
    pub(crate) to: Option<Buyer>,
    pub(crate) by: AccountId,
}

impl StaffTransfer {
    /// Offers tickets of `order` to the recipient `to`. Without a recipient, cancels their pending transfers.
    #[must_use]
    pub const fn new(order: OrderId, tickets: Vec<TicketId>, to: Option<Buyer>, by: AccountId) -> Self {
        Self { order, tickets, to, by }
    }
}
