//! Tests of customers.

mod actions;
pub(crate) mod audiences;
pub(crate) mod consent;
mod contacts;
mod find_anyone;
mod list;
mod merges;
mod payers;
mod people;
mod shared_emails;
