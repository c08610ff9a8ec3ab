//! Payments through the gateway and by bank transfer, disputes and debts.

pub(super) mod bank_payments;
mod bank_transfers;
pub(super) mod debts;
mod gateway_calls;
pub(super) mod gateway_updates;
pub(super) mod payment_results;
