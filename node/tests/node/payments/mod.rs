//! Payments, payouts, invoices and accounting.

mod accounting;
mod bank_transfers;
mod basket_money;
mod daily_summary;
mod declined_payments;
pub(crate) mod donations;
pub(crate) mod gateway_changes;
mod gateway_jobs;
mod invoices;
mod payment_rehearsal;
pub(crate) mod payouts;
pub(crate) mod without_gateway;
