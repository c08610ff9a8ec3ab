//! Ticket transfers from one person to another.

mod rules;
pub mod staff_transfer;
