//! Cancellations by buyers, refunds by staff, and canceling a performance.

pub(crate) mod buyer_cancellation;
pub(crate) mod performance_cancellation;
mod review;
pub(crate) mod staff_refund;
