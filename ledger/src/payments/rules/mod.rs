//! Payments through the gateway and by bank transfer, disputes and debts.

pub(crate) mod bank_payments;
mod bank_transfers;
pub(crate) mod debts;
mod gateway_calls;
pub(crate) mod gateway_updates;
pub(crate) mod payment_results;
