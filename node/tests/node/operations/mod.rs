//! Tests of clusters: membership, settings, moves, repair and status.

pub(crate) mod administration;
mod box_office_moves;
mod clocks;
mod cluster_settings;
mod confined_box_office;
mod confined_responses;
mod edge_nodes;
mod forecast;
mod forwarded_changes;
mod interrupted_moves;
mod key_rotation;
pub(crate) mod live_settings;
mod multi_node;
mod operator_alerts;
mod operator_setup;
mod peer_names;
mod rebalance;
mod release_assets;
mod self_repair;
mod shard_moves;
pub(crate) mod slow_commits;
pub(crate) mod status;
mod venue_move_levels;
pub(crate) mod venue_moves;
mod without_replicas;
pub(crate) mod workers;
