//! The tickets that one scanned code can check in: the valid ones of its booking that the buyer still holds.

use marquee_services::door::tickets::GroupRun;
use serde::Serialize;
use utoipa::ToSchema;

/// Consecutive tickets of a booking that a door treats alike. The last byte of a ticket's id is its index plus one.
#[derive(Debug, Serialize, ToSchema)]
pub(super) struct TicketRun {
    /// Index of the first ticket.
    from: u8,
    /// Index of the last ticket.
    to: u8,
    /// Index of the price category, as used in the door manifest's `bars`.
    category: u8,
    /// The serial number of the tickets' codes, as used in the door manifest's `revoked`.
    serial: u32,
}

impl From<&GroupRun> for TicketRun {
    fn from(&GroupRun { from, to, category, serial }: &GroupRun) -> Self {
        Self { from, to, category, serial }
    }
}
