//! Tests of the load generator against a mock node with injected faults, and of the cluster simulator.

#![allow(clippy::unwrap_used, reason = "a test that cannot go on says so by a panic")]

mod benchmarks;
mod clusters;
mod crowds;
mod offices;
mod playhouse;
mod wire;
