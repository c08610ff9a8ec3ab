//! Transferring a ticket to another person.

pub mod offers;
pub mod use_cases;
