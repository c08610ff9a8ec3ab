//! Ticket downloads, wallet buttons and the names on tickets.

pub(crate) mod attendees;
pub(crate) mod downloads;
pub(crate) mod staff_attendees;
pub(crate) mod wallets;
