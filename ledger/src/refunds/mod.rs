//! Cancellations and refunds. Their amounts come from a [plan](fn@crate::money::plan).

pub mod command;
mod free_orders;
mod performance_refunds;
pub mod remaining_dates;
pub(crate) mod rules;
