//! The sentences that state what happens to an order's money.

pub mod refund_text;
pub(crate) mod split_refunds;
pub(crate) mod summed_refunds;
