//! Routes that import schedules, orders and subscribers.

pub(crate) mod orders;
pub(crate) mod schedule;
pub(crate) mod subscribers;
mod unfinished;
