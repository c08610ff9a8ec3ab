//! The names on tickets.

pub mod attendees;
pub(crate) mod rules;
