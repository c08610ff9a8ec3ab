//! Limits on the rate, size and concurrency of requests, and load shedding.

pub(crate) mod body_budget;
pub mod concurrency_limits;
pub(crate) mod large_bodies;
pub mod rate_limits;
pub(crate) mod shedding;
