//! Tests of the load generator against a mock node with injected faults, and of the cluster simulator.

#![allow(clippy::unwrap_used, reason = "tests fail by panicking")]

mod benchmarks;
mod clusters;
mod crowds;
mod offices;
mod playhouse;
mod wire;
