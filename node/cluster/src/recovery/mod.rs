//! Recovery from diverged replicas, rollbacks and lost events.

pub mod divergence_repair;
pub mod divergence_resolution;
pub mod paused_sales;
pub mod placeholder_events;
