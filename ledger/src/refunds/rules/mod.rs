//! Canceling tickets and refunding them.

pub(crate) mod cancellations;
mod remaining_dates;
