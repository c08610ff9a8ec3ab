//! Measures how propagation scales with cluster size. Runs the production membership, gossip and feed code
//! for up to a thousand nodes on one thread and on virtual time, with real-world latencies.
//!
//! [`geography`] computes the latencies between nodes, [`network`] delivers and counts their messages,
//! [`cluster`] runs the measurements, and [`plot`] draws the results.

pub mod cluster;
pub mod geography;
pub mod network;
pub mod plot;
#[doc(hidden)]
pub use crate::compat::scale::*;
