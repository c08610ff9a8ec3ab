//! Offering and accepting ticket transfers.

pub(crate) mod buyer_transfer;
pub(crate) mod received_ticket;
pub(crate) mod remembered_tickets;
pub(crate) mod staff_transfer;
