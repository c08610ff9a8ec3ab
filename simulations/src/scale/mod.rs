//! Measures how propagation scales with cluster size. Runs the production membership, gossip, feed and clock
//! code for up to a thousand nodes on one thread and on virtual time, with real-world latencies. Raft heartbeats
//! and QUIC [`connections`] are modeled.
//!
//! `geography` computes the latencies between nodes, [`network`] delivers and counts their messages,
//! [`cluster`] runs the measurements, and [`plot`] draws the results.

pub mod cluster;
pub mod connections;
pub(crate) mod geography;
pub mod network;
mod periodic;
pub mod plot;
