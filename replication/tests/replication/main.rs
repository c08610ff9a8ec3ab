//! Integration tests of the commit pipeline, groups, transports, membership, gossip and feed.

#![allow(clippy::unwrap_used, reason = "tests panic on failure")]

mod box_offices;
mod cluster;
mod compaction;
mod corruption;
mod crash;
mod disaster_recovery;
mod divergence;
mod encryption_at_rest;
mod erasure;
mod feature_levels;
mod feed;
mod gossip;
mod gossip_cluster;
mod groups;
mod groups_malformed_input;
mod groups_members;
mod groups_snapshot;
mod journal;
mod membership;
mod memory_network;
mod pipeline;
mod restart;
mod starvation;
mod state_recovery;
mod state_replacement;
mod transport_connections;
mod transport_hostile_input;
mod transport_networks;
mod transport_suite;
mod trust;

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use marquee_replication::{GroupId, GroupOptions, NodeId, StoreOptions};

/// A manual clock that only changes when it is set.
#[derive(Clone, Default)]
struct ManualClock(Arc<AtomicU64>);

impl ManualClock {
    fn set(&self, now_ms: u64) {
        self.0.store(now_ms, Ordering::SeqCst);
    }
}

fn group_options(clock: &ManualClock) -> GroupOptions {
    let clock = Arc::clone(&clock.0);
    GroupOptions::new(GroupId(1), NodeId(7), Arc::new(move || clock.load(Ordering::SeqCst)))
}

fn store_options(data_dir: &std::path::Path) -> StoreOptions {
    StoreOptions {
        cache_bytes: 16 << 20,
        sync_interval: Duration::from_millis(20),
        ..StoreOptions::new(data_dir)
    }
}
