//! Tests of gateway payments, bank transfers and payouts.

mod bank_transfers;
mod basket_money;
mod declined_payments;
pub(crate) mod gateway_changes;
mod gateway_jobs;
mod payment_rehearsal;
pub(crate) mod payouts;
mod stripe_endpoints;
pub(crate) mod without_gateway;
