//! An event's rules for names on tickets and for transfers.

use marquee_schema::Stored;
use serde::Deserialize;

/// The earliest deadline for names, in hours before the start: one year.
pub const NAME_DEADLINE_HOURS_MAX: u16 = 8_760;

/// Restricts buyers and ticket holders. Staff can always correct names and transfer tickets.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 22, fields = 3)]
pub struct TicketPolicy {
    /// Whether the shop's checkout requires a name for each ticket.
    pub asks_for_names: bool,
    /// Buyers can change names until this many hours before the start.
    pub name_deadline_hours: u16,
    /// Whether only staff can start a transfer.
    pub forbids_transfers: bool,
}

impl TicketPolicy {
    /// Returns whether the policy is that of an event that has none.
    #[must_use]
    pub const fn is_default(&self) -> bool {
        let Self { asks_for_names, name_deadline_hours, forbids_transfers } = *self;
        !asks_for_names && name_deadline_hours == 0 && !forbids_transfers
    }

    /// Returns the time until which buyers can change names, or `None` if the event asks for none. Both times are in Unix
    /// milliseconds.
    #[must_use]
    pub fn name_deadline_ms(&self, starts_at_ms: u64) -> Option<u64> {
        let before_ms = u64::from(self.name_deadline_hours) * 3_600_000;
        self.asks_for_names.then_some(starts_at_ms.saturating_sub(before_ms))
    }
}
