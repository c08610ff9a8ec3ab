//! Tests of customers.

mod actions;
pub(crate) mod audiences;
mod contacts;
mod find_anyone;
mod list;
