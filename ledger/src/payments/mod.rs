//! Payments through the gateway and by bank transfer, and the money that is still owed.

pub mod bank_transfer;
pub mod connected_charge;
pub mod debts;
pub mod gateway_calls;
pub mod iban;
pub(crate) mod rules;
