//! Tests of payments.

mod bank_transfers;
mod gateway_calls;
mod gateway_updates;
