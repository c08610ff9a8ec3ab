//! Benchmarks the commit rate of three Marquee replicas in separate processes against etcd.
//!
//! Both systems run three members on this machine over loopback, and both fsync before responding. Marquee
//! runs either a recorder, which stores each command under a sequence number, or the real ledger ([`Workload`]).
//!
//! Callers run either inside the leader's process, like a node's HTTP layer, or in the measuring process.
//! From there they reach etcd over gRPC, like its own clients, and Marquee over one QUIC stream per command.

pub mod etcd;
pub mod measure;
pub mod member;

use clap::ValueEnum;
use serde::{Deserialize, Serialize};

/// Size of a command in bytes, equal to etcd's key and value combined.
pub(crate) const COMMAND_BYTES: usize = 64;

/// The workload that each command performs.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Workload {
    /// Store a record under the next sequence number.
    Record,
    /// Hold a stadium seat in the ledger.
    Hold,
}
