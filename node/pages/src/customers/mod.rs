//! A seller's customers, and their consent.

pub(crate) mod consent;
pub(crate) mod customer;
pub(crate) mod email_change;
pub(crate) mod email_confirmation;
mod filters;
pub(crate) mod list;
pub(crate) mod merge;
pub(crate) mod withdrawals;
