//! Tests of cancellations and refunds.

mod cancellations;
mod reschedule_and_cancel;
