//! Tests of restores, rollbacks and takeovers.

mod order_recovery;
pub(crate) mod rollbacks;
pub(crate) mod takeover;
pub(crate) mod two_histories;
