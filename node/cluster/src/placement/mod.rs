//! The placement of replicas and account shards on nodes: its rules, checks, plans and repair.

pub mod check;
pub mod planning;
pub mod rebalancer;
pub mod rules;
pub mod self_repair;
pub mod shard_moves;
