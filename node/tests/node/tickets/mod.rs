//! Tests of tickets and wallet passes.

mod attendees;
pub(crate) mod wallets;
