//! Operator routes for takeovers, conflicts, and the sales that a restore lost.

pub(crate) mod conflicts;
pub mod discarded;
pub mod lost_payments;
pub mod paused_sales;
pub(crate) mod reconciliation;
pub(crate) mod takeover;
pub(crate) mod takeover_drill;
pub(crate) mod write_off;
