//! The names on an order's tickets.
//!
//! An attendee has only a name, and no rights: the ticket stays with its holder. The ledger may lack the event, so the
//! node decides whether a buyer may enter names, and until when.

use marquee_schema::Stored;
use serde::Deserialize;

use crate::ids::{OrderId, PerformanceId, TicketId};
use crate::orders::order::{Order, TicketStatus};
use crate::store::error::FatalError;
use crate::store::read::Reader;

/// The attendees of one order. The record stays when its last name is removed, so that an older history cannot bring
/// the name back.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 22, fields = 4)]
pub struct Attendees {
    /// A copy from the order, for indexes that read this record alone.
    pub performance: PerformanceId,
    /// A copy from the order, in Unix milliseconds.
    pub placed_at_ms: u64,
    /// Time of the last change, in Unix milliseconds. It is 0 if no ticket ever had a name.
    pub(crate) changed_at_ms: u64,
    /// By ticket index. A ticket without an attendee has an empty name, or none if no later ticket has one.
    names: Vec<String>,
}

/// Arguments of [`Command::NameTickets`](crate::Command::NameTickets).
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 22, fields = 3)]
pub struct NameChange {
    pub(crate) venue: u32,
    pub(crate) names: Vec<(TicketId, String)>,
    pub(crate) is_by_staff: bool,
}

/// The reason why a ticket cannot get a name.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize, thiserror::Error)]
pub enum NamingRefusal {
    /// A checkout lists more names than its hold has tickets.
    #[error("there are more attendee names than tickets")]
    #[stored(since = 22)]
    TooManyNames,
    /// The ticket is canceled, exchanged or unpaid, or is a gift card.
    #[error("the ticket is not valid")]
    #[stored(since = 22)]
    NotValid,
    /// The ticket was scanned.
    #[error("the ticket was already used")]
    #[stored(since = 22)]
    Used,
    /// The buyer has given the ticket away.
    #[error("the ticket was transferred")]
    #[stored(since = 22)]
    Transferred,
}

impl Default for Attendees {
    fn default() -> Self {
        Self::NONE
    }
}

impl Attendees {
    /// The default, for constant functions.
    pub(crate) const NONE: Self =
        Self { performance: PerformanceId(0), placed_at_ms: 0, changed_at_ms: 0, names: Vec::new() };

    /// Returns the name to show on the ticket at `index`: its attendee's, or else its holder's. It may be empty.
    #[must_use]
    pub fn ticket_name<'a>(&'a self, order: &'a Order, index: usize) -> &'a str {
        let holder = || order.tickets.get(index).map(|ticket| order.holder(ticket).name.as_str());
        self.get(index).or_else(holder).unwrap_or_default()
    }

    /// Returns the attendee of the ticket at `index`, if it has one.
    #[must_use]
    pub fn get(&self, index: usize) -> Option<&str> {
        self.names.get(index).map(String::as_str).filter(|name| !name.is_empty())
    }

    /// Returns each attendee with the index of their ticket.
    pub fn named(&self) -> impl Iterator<Item = (u8, &str)> {
        (0..=u8::MAX).zip(self.names.iter().map(String::as_str)).filter(|(_index, name)| !name.is_empty())
    }

    /// Returns whether no ticket has an attendee.
    #[must_use]
    pub const fn is_empty(&self) -> bool {
        self.names.is_empty()
    }

    /// Sets a name, or removes it if `name` is empty. Returns whether that changes anything.
    pub(crate) fn set(&mut self, order: &Order, index: usize, name: &str, now_ms: u64) -> bool {
        if self.get(index).unwrap_or_default() == name {
            return false;
        }
        if self.names.len() <= index {
            self.names.resize(index + 1, String::new());
        }
        name.clone_into(&mut self.names[index]);
        while self.names.pop_if(|last| last.is_empty()).is_some() {}
        self.performance = order.performance;
        self.placed_at_ms = order.placed_at_ms;
        self.changed_at_ms = now_ms;
        true
    }
}

impl NameChange {
    /// Creates the request for tickets at the venue with this number. An empty name removes the attendee.
    #[must_use]
    pub const fn new(venue: u32, names: Vec<(TicketId, String)>, is_by_staff: bool) -> Self {
        Self { venue, names, is_by_staff }
    }

    /// Returns the part of the request that erases names, if any.
    pub(crate) fn erasures(&self) -> Option<Self> {
        let mut erasures = self.clone();
        erasures.names.retain(|(_ticket, name)| self.erases(name));
        (!erasures.names.is_empty()).then_some(erasures)
    }

    /// Staff can remove the name from any ticket, because the attendee may ask for that at any time.
    pub(crate) const fn erases(&self, name: &str) -> bool {
        self.is_by_staff && name.is_empty()
    }
}

impl Order {
    /// Checks that the ticket at `index` can get another name.
    ///
    /// # Errors
    /// If the ticket is invalid or was used, or if the buyer asks and no longer holds it.
    pub fn check_naming(&self, index: usize, is_by_staff: bool, is_used: bool) -> Result<(), NamingRefusal> {
        let ticket = self.tickets.get(index).ok_or(NamingRefusal::NotValid)?;
        if !self.kind().is_admission()
            || !self.is_booked_or_awaits_transfer()
            || ticket.status == TicketStatus::Cancelled
        {
            Err(NamingRefusal::NotValid)
        } else if is_used {
            Err(NamingRefusal::Used)
        } else if ticket.transferred.is_some() && !is_by_staff {
            Err(NamingRefusal::Transferred)
        } else {
            Ok(())
        }
    }
}

impl Reader<'_> {
    /// Returns the names on an order's tickets.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn attendees(&self, order: OrderId) -> Result<Attendees, FatalError> {
        Ok(self.order_supplement(order)?.attendees)
    }
}
