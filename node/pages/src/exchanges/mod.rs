//! Exchanges by buyers and by staff.

pub(crate) mod buyer_exchange;
pub(crate) mod review;
pub(crate) mod staff_exchange;
mod targets;
