//! The link to a transferred ticket.

use marquee_state::messages::HeldTickets;

/// Returns the path of the booking page, or of the ticket page for a transferred ticket.
#[must_use]
pub(crate) fn ticket_page_path(held: &HeldTickets) -> String {
    match held.transferred {
        None => format!("/bookings/{}", held.order),
        Some(index) => format!("/tickets/{}", held.order.ticket(index)),
    }
}
