//! The task that drives chitchat.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use chitchat::{
    Chitchat, ChitchatConfig, ChitchatHandle, ChitchatId, FailureDetectorConfig, NodeState, spawn_chitchat,
};
use rand::rngs::Xoshiro256PlusPlus;
use rand::{RngExt, SeedableRng};
use tokio::sync::{Notify, watch};
use tokio::time::{Instant, sleep_until};
use tokio_util::sync::CancellationToken;

use super::socket::GossipTransport;
use super::{GossipCounters, GossipOptions, GossipValues, LocalValues, addresses, exchange_interval};
use crate::identity::NodeId;
use crate::membership::{Members, reachable_peers};

/// The number of low bits of a generation that count chitchat restarts since the process started.
const RESTART_COUNTER_BITS: u32 = 16;
/// The interval of chitchat's own round, which is only used for garbage collection.
const GC_INTERVAL: Duration = Duration::from_secs(30);
/// How long removed keys and the state of departed nodes are retained.
const TOMBSTONE_RETENTION: Duration = Duration::from_secs(24 * 3_600);
/// The minimum time for which changes are batched before they are published.
const PUBLISH_DELAY: Duration = Duration::from_millis(100);
/// The delay before restarting chitchat after a failure.
const RESTART_DELAY: Duration = Duration::from_secs(1);
/// The number of heartbeat intervals that chitchat's failure detector stores per peer. Its default takes 8 kB
/// per peer, and deciding when to forget a node needs no such precision.
const HEARTBEAT_SAMPLES: usize = 16;

/// The generation and chitchat versions of each node's published values. Every change to a node's values
/// changes one of them.
type PublishedVersions = BTreeMap<NodeId, (u64, (u64, u64))>;

pub(super) struct GossipTask {
    pub(super) options: GossipOptions,
    pub(super) post: GossipTransport,
    pub(super) members: watch::Receiver<Arc<Members>>,
    pub(super) wishes: Arc<LocalValues>,
    pub(super) values: watch::Sender<Arc<GossipValues>>,
    pub(super) counts: Arc<GossipCounters>,
    pub(super) stop: CancellationToken,
}

/// The reason the task stopped driving a chitchat instance.
enum StopReason {
    Stopped,
    Broken,
}

impl GossipTask {
    pub(super) async fn run(mut self) {
        let mut random =
            Xoshiro256PlusPlus::seed_from_u64(self.options.seed ^ self.options.node.0.rotate_left(16));
        let mut restarts = 0;
        loop {
            let generation = (self.options.generation << RESTART_COUNTER_BITS) + restarts;
            match self.start_chitchat(generation).await {
                Ok(chitchat) => {
                    let changed = Arc::new(Notify::new());
                    let end = self.drive_chitchat(&chitchat, &changed, &mut random).await;
                    if let StopReason::Stopped = end {
                        // Shutdown errors no longer matter.
                        let _ = chitchat.shutdown().await;
                        return;
                    }
                    chitchat.abort();
                }
                Err(error) => tracing::warn!(%error, "failed to start gossip"),
            }
            tracing::error!("gossip stopped unexpectedly; restarting it");
            restarts += 1;
            self.counts.restarts.fetch_add(1, Ordering::Relaxed);
            tokio::select! {
                biased;
                () = self.stop.cancelled() => return,
                () = tokio::time::sleep(RESTART_DELAY) => {}
            }
        }
    }

    async fn start_chitchat(&self, generation: u64) -> anyhow::Result<ChitchatHandle> {
        let node = self.options.node;
        let address = addresses::advertised_address(node);
        let config = ChitchatConfig {
            chitchat_id: ChitchatId::new(node.0.to_string(), generation, address),
            cluster_id: self.options.cluster.clone(),
            gossip_interval: GC_INTERVAL,
            listen_addr: address,
            seed_nodes: Vec::new(),
            failure_detector_config: FailureDetectorConfig {
                dead_node_grace_period: TOMBSTONE_RETENTION,
                max_interval: GC_INTERVAL * 10,
                initial_interval: GC_INTERVAL,
                sampling_window_size: HEARTBEAT_SAMPLES,
                ..FailureDetectorConfig::default()
            },
            marked_for_deletion_grace_period: TOMBSTONE_RETENTION,
            catchup_callback: None,
            // This only filters chitchat's watch of live nodes, which is unused and would copy every node's values.
            extra_liveness_predicate: Some(Box::new(|_state: &NodeState| false)),
        };
        let own = self.wishes.own.lock().clone();
        self.wishes.pending.lock().clear();
        spawn_chitchat(config, own.into_iter().collect(), &self.post).await
    }

    async fn drive_chitchat(
        &mut self,
        chitchat: &ChitchatHandle,
        changed: &Arc<Notify>,
        random: &mut Xoshiro256PlusPlus,
    ) -> StopReason {
        let shared = chitchat.chitchat();
        let _listening = {
            let changed = Arc::clone(changed);
            shared.lock().await.subscribe_event("", move |_change| changed.notify_one())
        };
        let broken = chitchat.termination_watcher();
        tokio::pin!(broken);
        let first = random.random_range(0..=self.options.interval.as_millis() as u64);
        let mut exchange_at = Instant::now() + Duration::from_millis(first);
        let mut publish_at = Some(Instant::now());
        let mut versions = PublishedVersions::new();
        loop {
            let due = publish_at.map_or(exchange_at, |at| at.min(exchange_at));
            let mut is_news = false;
            tokio::select! {
                biased;
                () = self.stop.cancelled() => return StopReason::Stopped,
                _result = &mut broken => return StopReason::Broken,
                () = self.wishes.woken.notified() => {
                    self.apply_local_changes(&mut *shared.lock().await);
                    is_news = true;
                }
                result = self.members.changed() => {
                    if result.is_err() {
                        // The membership protocol has stopped, so there are no peers.
                        self.stop.cancelled().await;
                        return StopReason::Stopped;
                    }
                    is_news = true;
                }
                () = changed.notified() => is_news = true,
                () = sleep_until(due) => {}
            }
            let now = Instant::now();
            if is_news {
                let nodes = self.members.borrow().len();
                publish_at.get_or_insert(
                    now + PUBLISH_DELAY.max(exchange_interval(self.options.interval, nodes) / 10),
                );
            }
            if publish_at.is_some_and(|at| at <= now) {
                publish_at = None;
                self.publish_values(&*shared.lock().await, &mut versions);
            }
            if exchange_at <= now {
                exchange_at = now + self.start_exchange(chitchat, random);
                // chitchat emits no event when another node removes a key, so publish again after every
                // exchange.
                publish_at.get_or_insert(now + PUBLISH_DELAY);
            }
        }
    }

    fn apply_local_changes(&self, chitchat: &mut Chitchat) {
        let own = chitchat.self_node_state();
        for (key, value) in std::mem::take(&mut *self.wishes.pending.lock()) {
            match value {
                Some(value) => own.set(key, value),
                None => own.delete(&key),
            }
        }
    }

    /// Starts an exchange with a random reachable peer, and returns the delay until the next one.
    fn start_exchange(&self, chitchat: &ChitchatHandle, random: &mut Xoshiro256PlusPlus) -> Duration {
        let members = Arc::clone(&self.members.borrow());
        let peers: Vec<NodeId> =
            reachable_peers(&members, self.options.node).map(|member| member.id).collect();
        if !peers.is_empty() {
            let peer = peers[random.random_range(0..peers.len())];
            // This fails only if chitchat has exited, which the termination watcher detects.
            let _ = chitchat.gossip(addresses::chosen_peer_address(peer));
        }
        let active = members.values().filter(|member| member.state.is_active()).count();
        let pause = exchange_interval(self.options.interval, active.saturating_sub(1));
        // Add jitter so that nodes that started together do not stay synchronized.
        pause.mul_f64(random.random_range(0.9..1.1))
    }

    /// Updates the published values in place. They are copied only if an observer still holds the previous ones.
    fn publish_values(&self, chitchat: &Chitchat, versions: &mut PublishedVersions) {
        let members = Arc::clone(&self.members.borrow());
        let mut states: Vec<(NodeId, u64, &NodeState)> = Vec::new();
        for (id, state) in chitchat.node_states() {
            let (node, _chosen) = addresses::decode_address(id.gossip_advertise_addr);
            let is_active = members.get(&node).is_some_and(|member| member.state.is_active());
            if is_active || node == self.options.node {
                states.push((node, id.generation_id, state));
            }
        }
        // Keep only each node's latest generation.
        states.sort_by_key(|&(node, generation, _state)| (node, Reverse(generation)));
        states.dedup_by_key(|entry| entry.0);
        self.values.send_if_modified(|published| {
            let mut is_changed = false;
            for &(node, generation, state) in &states {
                let version = (generation, state.monotonic_property());
                if versions.insert(node, version) != Some(version)
                    && !published.get(&node).is_some_and(|values| is_up_to_date(values, state))
                {
                    update_values(Arc::make_mut(published).entry(node).or_default(), state);
                    is_changed = true;
                }
            }
            // Every node in `states` is published now, so any further entries are for inactive nodes.
            if published.len() > states.len() {
                let is_listed = |node: &NodeId| states.binary_search_by_key(node, |entry| entry.0).is_ok();
                Arc::make_mut(published).retain(|node, _values| is_listed(node));
                versions.retain(|node, _version| is_listed(node));
                is_changed = true;
            }
            is_changed
        });
    }
}

fn is_up_to_date(values: &BTreeMap<String, String>, state: &NodeState) -> bool {
    values.iter().map(|(key, value)| (key.as_str(), value.as_str())).eq(state.key_values())
}

/// Makes `values` equal to those of `state`, reusing their allocations.
fn update_values(values: &mut BTreeMap<String, String>, state: &NodeState) {
    values.retain(|key, _value| state.contains_key(key));
    for (key, value) in state.key_values() {
        if let Some(known) = values.get_mut(key) {
            value.clone_into(known);
        } else {
            values.insert(key.to_owned(), value.to_owned());
        }
    }
}
