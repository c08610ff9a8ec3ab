//! The guest list of a performance: its [comps](crate::checkout::comps) that still have a valid ticket, one order per
//! guest.

use marquee_schema::Stored;
use serde::Deserialize;

use crate::command::Secret;
use crate::ids::{AccountId, OrderId, PerformanceId};
use crate::orders::order::{Buyer, Order};

/// Maximum number of guests in one [`GuestAddition`], which bounds the work of its log entry.
pub const MAX_GUESTS: usize = 200;
/// Maximum number of tickets in one [`GuestAddition`].
pub const MAX_GUEST_TICKETS: u32 = 2_000;

/// Arguments of [`Command::AddGuests`](crate::Command::AddGuests).
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 22, fields = 6)]
pub struct GuestAddition {
    /// The performance, which need not be on sale.
    pub performance: PerformanceId,
    /// The part of the hall that the tickets are for.
    pub placement: GuestPlacement,
    /// The guests that the caller did not find on the list.
    pub guests: Vec<Guest>,
    /// The performance's newest order when the caller read the list. The ledger skips guests that a later order lists.
    pub checked_until: Option<OrderId>,
    /// Free text that only staff see.
    pub reason: String,
    /// The account that issues the tickets.
    pub by: AccountId,
}

impl GuestAddition {
    /// Creates an addition without guests.
    #[must_use]
    pub const fn new(
        performance: PerformanceId,
        placement: GuestPlacement,
        reason: String,
        by: AccountId,
    ) -> Self {
        Self { performance, placement, guests: Vec::new(), checked_until: None, reason, by }
    }
}

/// The part of a hall where guests get their tickets, always of the default concession.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
pub enum GuestPlacement {
    /// The general-admission area with this index.
    #[stored(since = 22)]
    Area(u16),
    /// The best available seats, optionally in one section. A party is split if it cannot sit together.
    #[stored(since = 22)]
    Seats(Option<u16>),
}

/// One entry of a [`GuestAddition`].
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 22, fields = 3)]
pub struct Guest {
    /// The order's buyer, who needs only a name.
    pub person: Buyer,
    /// Number of tickets, including the guest's own.
    pub quantity: u16,
    /// Secret that gives the guest access to the order.
    pub secret: Secret,
}

impl Guest {
    /// Creates an entry.
    #[must_use]
    pub const fn new(person: Buyer, quantity: u16, secret: Secret) -> Self {
        Self { person, quantity, secret }
    }
}

/// Returns whether two entries mean the same guest: their names differ at most in case, and they do not have different
/// e-mail addresses. The ledger applies this rule, so changing it needs a feature level.
#[must_use]
pub fn is_same_guest(one: &Buyer, other: &Buyer) -> bool {
    let has_same_name =
        one.name.chars().flat_map(char::to_lowercase).eq(other.name.chars().flat_map(char::to_lowercase));
    has_same_name
        && (one.email.is_empty() || other.email.is_empty() || one.email.eq_ignore_ascii_case(&other.email))
}

impl Order {
    /// Returns whether the order is an entry of its performance's guest list.
    #[must_use]
    pub fn is_on_guest_list(&self) -> bool {
        self.is_comp() && self.valid_tickets().next().is_some()
    }
}
