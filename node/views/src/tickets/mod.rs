//! Tickets as JSON, PDF, QR code, calendar entry and wallet pass.

pub mod apple_pass;
pub mod body;
pub mod calendar;
pub(crate) mod embedded_tickets;
pub mod pdf;
pub mod wallet_pass;
