//! The payments, exchanges and erasures that a restore or a rollback lost.

pub mod discarded;
mod erased_buyers;
mod lost_exchanges;
pub mod lost_payments;
pub mod queries;
mod refund_clearance;
