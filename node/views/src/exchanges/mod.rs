//! Exchanges of tickets.

pub mod body;
