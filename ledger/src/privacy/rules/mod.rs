//! Removing personal data from orders and tables.

pub(crate) mod anonymization;
pub(crate) mod erased_tables;
