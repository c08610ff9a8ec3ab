//! Orders and money after a restore, a rollback or a takeover.

pub mod discarded;
pub mod lost_payments;
pub mod rollback;
pub(crate) mod rules;
pub mod unmerged;
