//! Routes for pending payments, debts and reconciliation.

pub(crate) mod balances;
pub mod comparison_job;
pub mod debts;
pub mod gateway;
