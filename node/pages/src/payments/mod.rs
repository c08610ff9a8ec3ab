//! Paying by bank transfer, the notices about payments, and settling open balances.

pub(crate) mod balances;
pub(crate) mod bank_transfer;
pub(crate) mod notices;
pub(crate) mod options;
pub(crate) mod settlement;
