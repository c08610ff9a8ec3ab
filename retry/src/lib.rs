//! Decides when a failed call is retried: [`Backoff`] schedules and a circuit [`Breaker`].
//!
//! Nothing here sleeps, reads a clock or draws random numbers. Callers pass in the time and the randomness, so simulations stay
//! deterministic.

mod backoff;
mod breaker;

pub use backoff::{Backoff, Delays, jitter};
pub use breaker::{Breaker, BreakerPolicy, BreakerState, CallOutcome, Permit};
