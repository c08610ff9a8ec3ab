//! The pages that import schedules and orders.

pub(crate) mod orders;
pub(crate) mod schedule;
