//! Ticket codes, the names on tickets, and wallet passes.

pub mod attendee_use_cases;
mod attendees;
pub mod codes;
pub mod wallets;
