//! Tests of the load generator against a mock node with injected faults, and of the cluster simulator.

#![allow(clippy::unwrap_used, reason = "tests fail by panicking")]

mod benchmarks;
mod box_offices;
mod chain;
mod clusters;
mod commerce;
mod http_connection;
mod load_generator;
mod mock_node;
mod recovery;
mod self_repair;
mod waiting_room;
