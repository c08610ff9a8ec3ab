//! The feed task, which serializes all changes to the local copy.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use rand::rngs::Xoshiro256PlusPlus;
use rand::{RngExt, SeedableRng};
use tokio::sync::{Semaphore, mpsc, watch};
use tokio::time::{Instant, sleep_until};
use tokio_util::sync::CancellationToken;

use super::ephemeral::EphemeralObjects;
use super::inbox::{FeedInbox, PendingPublication};
use super::object::{EphemeralObject, FeedObject, FeedVersion};
use super::pull::{PullEvent, PullTask};
use super::sinks::Sinks;
use super::store::{CompleteRange, FeedStore, JobOutcome, StoreJob};
use super::summary::{self, UNSUMMARIZED_HEADS_MAX, group_bucket};
use super::wire::{
    Broadcast, EphemeralBroadcast, FeedMessage, HashSummary, HeadList, decode, encode, split_into_chunks,
};
use super::{FeedCounters, FeedOptions, LastSyncTimes};
use crate::gossip::{Gossip, GossipValues};
use crate::hash_buckets::is_in_mask;
use crate::identity::{GroupId, NodeId};
use crate::membership::reachable_peers;
use crate::transport::{TrafficKind, Transport};

/// The maximum size of the objects in a broadcast, in bytes. Larger changes are announced without objects,
/// and pulled.
const BROADCAST_BYTES_MAX: usize = 256 << 10;
/// The approximate size of a message of ephemeral objects, in bytes.
const EPHEMERAL_MESSAGE_BYTES: usize = 128 << 10;
/// The timeout for sending a message.
const SEND_TIMEOUT: Duration = Duration::from_secs(5);
/// The maximum number of outgoing messages in flight.
const OUTGOING_MESSAGES_MAX: usize = 64;
/// The maximum number of groups pulled concurrently.
const CONCURRENT_PULLS_MAX: usize = 4;
/// The capacity of the queue of pulled chunks.
const PULL_QUEUE_CAPACITY: usize = 4;
/// How long to wait for a late broadcast to fill a gap before pulling.
const PULL_DELAY: Duration = Duration::from_millis(200);
/// Ephemeral objects are compared with a peer's in one of this many anti-entropy rounds.
const EPHEMERAL_SYNC_ROUNDS: u64 = 5;
/// The interval at which the local copy is synced to disk.
const SYNC_INTERVAL: Duration = Duration::from_secs(10);
/// How many times per `tombstone_age` the groups' log positions are sampled, to estimate the age of
/// tombstones.
const HEAD_SAMPLE_COUNT: u32 = 8;

/// The peers that have newer changes of a group than this node, and from which it can pull them.
struct PendingPull {
    /// The earliest time to start the pull.
    due: Instant,
    peers: BTreeMap<NodeId, FeedVersion>,
}

pub(super) struct FeedTask {
    node: NodeId,
    transport: Arc<dyn Transport>,
    store: FeedStore,
    gossip: Gossip,
    options: FeedOptions,
    desk: Arc<FeedInbox>,
    heard: LastSyncTimes,
    counts: Arc<FeedCounters>,
    rebuild: watch::Sender<u64>,
    random: Xoshiro256PlusPlus,
    sinks: Sinks,
    fleeting: EphemeralObjects,
    outgoing: Arc<Semaphore>,
    /// For each locally replicated group, whether this node is its leader.
    homes: BTreeMap<GroupId, bool>,
    /// The groups whose local replica has published its full state.
    whole: BTreeSet<GroupId>,
    /// The highest log position announced by a broadcast, per group.
    announced: BTreeMap<GroupId, FeedVersion>,
    ahead: BTreeMap<GroupId, PendingPull>,
    pulls: BTreeMap<GroupId, NodeId>,
    to_feed: mpsc::Sender<PullEvent>,
    pulled: Option<mpsc::Receiver<PullEvent>>,
    /// The log position that this node last published through gossip, per group.
    reported: BTreeMap<GroupId, FeedVersion>,
    rounds: u64,
    /// Past samples of the groups' log positions, used to determine the age of tombstones.
    past_heads: Vec<(Instant, BTreeMap<GroupId, u64>)>,
}

impl FeedTask {
    #[expect(
        clippy::too_many_arguments,
        reason = "the feed's components are passed in once, at construction"
    )]
    pub(super) fn new(
        transport: Arc<dyn Transport>,
        store: FeedStore,
        gossip: Gossip,
        options: FeedOptions,
        desk: Arc<FeedInbox>,
        heard: LastSyncTimes,
        counts: Arc<FeedCounters>,
        rebuild: watch::Sender<u64>,
    ) -> Self {
        let node = transport.node();
        let (to_feed, pulled) = mpsc::channel(PULL_QUEUE_CAPACITY);
        Self {
            node,
            transport,
            store,
            gossip,
            random: Xoshiro256PlusPlus::seed_from_u64(options.seed ^ node.0.rotate_left(48)),
            options,
            desk,
            heard,
            counts,
            rebuild,
            sinks: Sinks::default(),
            fleeting: EphemeralObjects::default(),
            outgoing: Arc::new(Semaphore::new(OUTGOING_MESSAGES_MAX)),
            homes: BTreeMap::new(),
            whole: BTreeSet::new(),
            announced: BTreeMap::new(),
            ahead: BTreeMap::new(),
            pulls: BTreeMap::new(),
            to_feed,
            pulled: Some(pulled),
            reported: BTreeMap::new(),
            rounds: 0,
            past_heads: Vec::new(),
        }
    }

    pub(super) async fn run(
        mut self,
        mut messages: mpsc::Receiver<(NodeId, Bytes)>,
        stop: CancellationToken,
    ) {
        let Some(mut pulled) = self.pulled.take() else { return };
        let mut reported = self.gossip.watch_values();
        let mut gossiped = gossiped_heads(&reported.borrow());
        let start = Instant::now();
        let mut compare_at = start + self.next_round_delay();
        let mut sync_at = start + SYNC_INTERVAL;
        let desk = Arc::clone(&self.desk);
        loop {
            let due = self.next_deadline().map_or(compare_at, |due| due.min(compare_at)).min(sync_at);
            tokio::select! {
                biased;
                () = stop.cancelled() => {
                    // Store pending publications before the file is closed.
                    self.drain_inbox().await;
                    return;
                }
                () = desk.woken.notified() => self.drain_inbox().await,
                Some(pulled) = pulled.recv() => self.handle_pull_event(pulled).await,
                Some((from, payload)) = messages.recv() => self.handle_message(from, &payload).await,
                Ok(()) = reported.changed() => {
                    gossiped = gossiped_heads(&reported.borrow_and_update());
                    self.read_gossip(&gossiped);
                }
                () = sleep_until(due) => {}
            }
            let now = Instant::now();
            self.broadcast_ephemeral(now);
            self.sinks.resend_to_lagging(&self.store, || self.fleeting.all());
            if compare_at <= now {
                compare_at = now + self.next_round_delay();
                if reported.has_changed().unwrap_or(true) {
                    gossiped = gossiped_heads(&reported.borrow());
                }
                self.run_sync_round(&gossiped).await;
            }
            if sync_at <= now {
                sync_at = now + SYNC_INTERVAL;
                self.fleeting.remove_expired(now);
                self.prune_and_sync(now).await;
            }
            self.start_pulls(now);
        }
    }

    /// Returns the delay until the next round, with jitter so that nodes that started together do not stay
    /// synchronized.
    fn next_round_delay(&mut self) -> Duration {
        self.options.interval.mul_f64(self.random.random_range(0.8..1.2))
    }

    fn next_deadline(&mut self) -> Option<Instant> {
        let fleeting = self.fleeting.next_broadcast_at();
        let can_pull = self.pulls.len() < CONCURRENT_PULLS_MAX;
        let ahead = self.ahead.iter().filter(|(group, _ahead)| can_pull && !self.pulls.contains_key(group));
        ahead.map(|(_group, ahead)| ahead.due).chain(fleeting).min()
    }

    async fn run_store_job(&mut self, job: StoreJob) -> Option<JobOutcome> {
        match self.store.run_job(job).await {
            Ok(outcome) => Some(outcome),
            Err(error) => {
                tracing::error!(%error, "failed to update the local feed copy");
                None
            }
        }
    }

    // Local publications.

    async fn drain_inbox(&mut self) {
        let papers = self.desk.drain();
        for (group, is_home) in papers.homes {
            self.homes.insert(group, is_home);
        }
        for group in papers.reopened {
            self.whole.remove(&group);
        }
        for (group, publication) in papers.publications {
            self.publish(group, publication).await;
        }
        let fleeting = self.fleeting.publish(papers.fleeting.into_values().collect());
        self.sinks.send_ephemeral(fleeting);
        for sink in papers.sinks {
            self.fleeting.expire_by(Arc::clone(&sink));
            self.sinks.add(sink, &self.store);
        }
    }

    async fn publish(&mut self, group: GroupId, mut publication: PendingPublication) {
        if let Some(state) = publication.replace.take() {
            match self.store.run_job(StoreJob::Replace { group, state: state.clone() }).await {
                Ok(outcome) => {
                    self.sinks.send_changes(outcome.changes);
                    if outcome.is_gap {
                        self.rebuild.send_modify(|number| *number += 1);
                    } else {
                        self.whole.insert(group);
                    }
                }
                Err(_reported_by_the_store) => {
                    publication.replace = Some(state);
                    self.desk.requeue(group, publication);
                    return;
                }
            }
        }
        if publication.objects.is_empty() {
            return;
        }
        let objects: Vec<FeedObject> = publication.objects.values().cloned().collect();
        let from = self.store.group_head(group).head;
        let to = publication.head;
        let is_whole =
            self.whole.contains(&group) && (from.epoch == to.epoch || from == FeedVersion::default());
        let claim = is_whole.then_some(CompleteRange { group, from, to });
        match self.store.run_job(StoreJob::Accept { objects: objects.clone(), claim }).await {
            Ok(outcome) => self.sinks.send_changes(outcome.changes),
            Err(_reported_by_the_store) => {
                self.desk.requeue(group, publication);
                return;
            }
        }
        if self.homes.get(&group) == Some(&true) {
            let announced = self.announced.entry(group).or_default();
            *announced = to.max(*announced);
            self.broadcast(group, from, to, objects, is_whole);
        }
    }

    fn broadcast(
        &mut self,
        group: GroupId,
        from: FeedVersion,
        to: FeedVersion,
        objects: Vec<FeedObject>,
        is_whole: bool,
    ) {
        let bytes: usize = objects.iter().map(FeedObject::size_bytes).sum();
        let is_long = bytes > BROADCAST_BYTES_MAX;
        let objects = if is_long { Vec::new() } else { objects };
        // Mark the broadcast as partial if it omits the objects, or if this replica has not published its
        // full state and may therefore lack earlier changes.
        let is_partial = is_long || !is_whole;
        let hops = self.hop_limit();
        let head = self.store.group_head(group).head;
        let broadcast = Broadcast { origin: self.node, group, from, to, objects, is_partial, head, hops };
        self.fan_out(&FeedMessage::Broadcast(broadcast), &[]);
    }

    /// Returns how many times a broadcast may be forwarded. The limit has a margin for nodes that are reached
    /// only through their predecessor in node id order. A node that already has a broadcast does not forward
    /// it.
    fn hop_limit(&self) -> u8 {
        let members = self.gossip.members().len().max(2) as f64;
        let fanout = self.options.fanout.max(2) as f64;
        (2.0 * members.log(fanout)).ceil() as u8 + 8
    }

    fn broadcast_ephemeral(&mut self, now: Instant) {
        let due = self.fleeting.take_due_broadcasts(now);
        let hops = self.hop_limit();
        for objects in split_into_chunks(due, EphemeralObject::size_bytes, EPHEMERAL_MESSAGE_BYTES) {
            self.fan_out(&FeedMessage::Fleeting(EphemeralBroadcast { objects, hops }), &[]);
        }
    }

    /// Sends a message to `fanout` full nodes, which forward it, and to as many box offices. The other box offices
    /// get it by comparison with a full node, which covers ephemeral objects only every few seconds.
    fn fan_out(&mut self, message: &FeedMessage, except: &[NodeId]) {
        let payload = encode(message);
        let members = self.gossip.members();
        for is_box_office in [false, true] {
            let peers = reachable_peers(&members, self.node)
                .filter(|member| member.is_box_office == is_box_office && !except.contains(&member.id));
            self.send_to_some(peers.map(|member| member.id).collect(), &payload);
        }
    }

    /// Sends a message to `fanout` of these peers: the next one in node id order (the ring successor), and the rest
    /// at random. Random choice alone misses about one node in fifty. With the ring, a node is missed only if its
    /// predecessor was missed too.
    fn send_to_some(&mut self, mut peers: Vec<NodeId>, payload: &Bytes) {
        for nth in 0..self.options.fanout.min(peers.len()) {
            let chosen = if nth == 0 {
                peers.iter().position(|peer| *peer > self.node).unwrap_or_default()
            } else {
                self.random.random_range(0..peers.len())
            };
            let peer = peers.swap_remove(chosen);
            self.send(peer, payload.clone());
        }
    }

    fn send(&self, to: NodeId, payload: Bytes) {
        let Ok(permit) = Arc::clone(&self.outgoing).try_acquire_owned() else {
            FeedCounters::increment(&self.counts.dropped);
            return;
        };
        let sent = self.transport.send_message(to, TrafficKind::FeedBroadcast, payload, SEND_TIMEOUT);
        tokio::spawn(async move {
            if let Err(error) = sent.await {
                tracing::debug!(%to, %error, "failed to send a feed message");
            }
            drop(permit);
        });
    }

    // Messages from peers.

    async fn handle_message(&mut self, from: NodeId, payload: &[u8]) {
        match decode::<FeedMessage>(payload) {
            None => {
                FeedCounters::increment(&self.counts.refused);
                tracing::debug!(%from, "rejected a malformed feed message");
            }
            Some(FeedMessage::Broadcast(_) | FeedMessage::Fleeting(_))
                if self.transport.is_confined(from) => {}
            Some(FeedMessage::Broadcast(broadcast)) => self.handle_broadcast(from, broadcast).await,
            Some(FeedMessage::Fleeting(fleeting)) => self.handle_ephemeral(from, fleeting),
            Some(FeedMessage::Summary(summary)) => self.handle_summary(from, &summary),
            Some(FeedMessage::Heads(heads)) => self.handle_heads(from, &heads),
        }
    }

    async fn handle_broadcast(&mut self, sender: NodeId, mut broadcast: Broadcast) {
        let Broadcast { origin, group, from, to, .. } = broadcast;
        if !broadcast.objects.iter().all(FeedObject::is_within_limits) {
            FeedCounters::increment(&self.counts.refused);
            return;
        }
        let announced = self.announced.entry(group).or_default();
        let is_announced_first = to > *announced;
        *announced = to.max(*announced);
        let is_complete = !broadcast.is_partial && from.epoch == to.epoch;
        let claim = is_complete.then_some(CompleteRange { group, from, to });
        let job = StoreJob::Accept { objects: broadcast.objects.clone(), claim };
        let Some(outcome) = self.run_store_job(job).await else { return };
        let is_news = is_announced_first || !outcome.changes.is_empty();
        self.sinks.send_changes(outcome.changes);
        let head = self.store.group_head(group).head;
        if to > head {
            self.record_peer_ahead(group, origin, to);
            self.record_peer_ahead(group, sender, broadcast.head);
        } else if origin == sender {
            self.heard.lock().insert(group, Instant::now());
        }
        if is_news {
            FeedCounters::increment(&self.counts.broadcasts);
        }
        if is_news && broadcast.hops > 0 {
            broadcast.hops -= 1;
            broadcast.head = head;
            self.fan_out(&FeedMessage::Broadcast(broadcast), &[sender, origin]);
        }
    }

    fn handle_ephemeral(&mut self, sender: NodeId, fleeting: EphemeralBroadcast) {
        let objects = self.fleeting.insert_newer(fleeting.objects);
        self.sinks.send_ephemeral(objects.clone());
        if let Some(hops) = fleeting.hops.checked_sub(1).filter(|_hops| !objects.is_empty()) {
            self.fan_out(&FeedMessage::Fleeting(EphemeralBroadcast { objects, hops }), &[sender]);
        }
    }

    fn handle_summary(&mut self, from: NodeId, summary: &HashSummary) {
        let heads = self.store.group_heads();
        let Some(buckets) = summary::summarize_heads(&heads).diff_mask(&summary.heads) else {
            FeedCounters::increment(&self.counts.refused);
            return;
        };
        if buckets != 0 {
            self.send(from, encode(&FeedMessage::Heads(self.head_list(buckets, true))));
        }
        let fleeting =
            summary.fleeting.as_ref().and_then(|other| self.fleeting.bucket_hashes().diff_mask(other));
        if let Some(buckets) = fleeting.filter(|buckets| *buckets != 0) {
            let objects = self.fleeting.objects_in_buckets(buckets);
            for objects in split_into_chunks(objects, EphemeralObject::size_bytes, EPHEMERAL_MESSAGE_BYTES) {
                self.send(from, encode(&FeedMessage::Fleeting(EphemeralBroadcast { objects, hops: 0 })));
            }
        }
    }

    fn head_list(&self, buckets: u64, asks: bool) -> HeadList {
        let heads = self.store.group_heads().into_iter();
        let heads = heads.filter(|(group, record)| {
            is_in_mask(buckets, group_bucket(*group)) && record.head != FeedVersion::default()
        });
        let heads = heads.map(|(group, record)| (group.0, record.head.epoch, record.head.index)).collect();
        HeadList { buckets, heads, asks }
    }

    fn handle_heads(&mut self, from: NodeId, list: &HeadList) {
        let own = self.store.group_heads();
        let mut others: BTreeMap<GroupId, FeedVersion> = BTreeMap::new();
        for (group, epoch, index) in &list.heads {
            others.insert(GroupId(*group), FeedVersion { epoch: *epoch, index: *index });
        }
        for (group, head) in &others {
            self.record_peer_ahead(*group, from, *head);
        }
        let is_other_behind = own.iter().any(|(group, record)| {
            is_in_mask(list.buckets, group_bucket(*group))
                && record.head > others.get(group).copied().unwrap_or_default()
        });
        if list.asks && is_other_behind {
            self.send(from, encode(&FeedMessage::Heads(self.head_list(list.buckets, false))));
        }
    }

    fn read_gossip(&mut self, gossiped: &[GossipedHead]) {
        for &(node, group, head) in gossiped {
            self.record_peer_ahead(group, node, head);
        }
    }

    // Pulls.

    fn record_peer_ahead(&mut self, group: GroupId, peer: NodeId, head: FeedVersion) {
        if head > self.store.group_head(group).head && self.can_pull_from(peer) {
            let due = Instant::now() + PULL_DELAY;
            let ahead =
                self.ahead.entry(group).or_insert_with(|| PendingPull { due, peers: BTreeMap::new() });
            ahead.peers.insert(peer, head);
        }
    }

    fn can_pull_from(&self, peer: NodeId) -> bool {
        let members = self.gossip.members();
        let is_box_office = |node: NodeId| members.get(&node).is_some_and(|member| member.is_box_office);
        peer != self.node
            && !self.transport.is_confined(peer)
            && !(is_box_office(self.node) && is_box_office(peer))
    }

    fn start_pulls(&mut self, now: Instant) {
        let groups: Vec<GroupId> = self.ahead.keys().copied().collect();
        for group in groups {
            if self.pulls.len() >= CONCURRENT_PULLS_MAX {
                return;
            }
            let after = self.store.group_head(group).head;
            let Some(ahead) = self.ahead.get_mut(&group) else { continue };
            ahead.peers.retain(|_peer, head| *head > after);
            if ahead.peers.is_empty() {
                self.ahead.remove(&group);
                continue;
            }
            if ahead.due > now || self.pulls.contains_key(&group) {
                continue;
            }
            let members = self.gossip.members();
            let mut nearest = None;
            for peer in ahead.peers.keys() {
                let is_there = members.get(peer).is_none_or(|member| member.state.is_active());
                let round_trip = self.transport.round_trip(*peer).unwrap_or(Duration::MAX);
                // Break ties between equally near peers at random.
                let distance = (!is_there, round_trip, self.random.random::<u32>(), *peer);
                nearest = nearest.min(Some(distance)).or(Some(distance));
            }
            let Some((_gone, _round_trip, _chance, peer)) = nearest else { continue };
            // If this pull fails, the next attempt uses another peer.
            ahead.peers.remove(&peer);
            self.pulls.insert(group, peer);
            let pull = PullTask {
                transport: Arc::clone(&self.transport),
                store: self.store.clone(),
                peer,
                group,
                after,
                to_feed: self.to_feed.clone(),
            };
            tokio::spawn(pull.run());
        }
    }

    async fn handle_pull_event(&mut self, pulled: PullEvent) {
        match pulled {
            PullEvent::Piece { mut objects, claim } => {
                let count = objects.len();
                objects.retain(FeedObject::is_within_limits);
                // Do not trust the completeness claim of a peer that sent oversized objects.
                let claim = claim.filter(|_claim| objects.len() == count);
                if let Some(outcome) = self.run_store_job(StoreJob::Accept { objects, claim }).await {
                    self.sinks.send_changes(outcome.changes);
                }
            }
            PullEvent::Settled { group, forget, complete_to, watermark } => {
                FeedCounters::increment(&self.counts.snapshots);
                let job = StoreJob::Settle { group, forget, complete_to, watermark };
                if let Some(outcome) = self.run_store_job(job).await {
                    self.sinks.send_changes(outcome.changes);
                }
            }
            PullEvent::Ended { group, peer, failure } => {
                self.pulls.remove(&group);
                let count = if failure.is_some() { &self.counts.pulls_failed } else { &self.counts.pulls };
                FeedCounters::increment(count);
                if let Some(reason) = failure {
                    tracing::debug!(%group, %peer, reason, "failed to pull the feed from a peer");
                }
            }
        }
    }

    // Periodic work.

    /// Compares the local copy with a random peer's, and gossips the log positions of the groups that this
    /// node leads.
    async fn run_sync_round(&mut self, gossiped: &[GossipedHead]) {
        if self.store.take_corruption_flag() {
            FeedCounters::increment(&self.counts.rebuilds);
            self.whole.clear();
            self.run_store_job(StoreJob::Distrust).await;
            self.rebuild.send_modify(|number| *number += 1);
        }
        self.gossip_heads();
        self.update_sync_times(gossiped);
        self.read_gossip(gossiped);
        // Retry publications that could not be stored earlier.
        self.drain_inbox().await;
        let members = self.gossip.members();
        // Nothing is accepted from a confined box office, and it starts its own comparisons.
        let peers: Vec<NodeId> = reachable_peers(&members, self.node)
            .map(|member| member.id)
            .filter(|peer| !self.transport.is_confined(*peer))
            .collect();
        if peers.is_empty() {
            return;
        }
        let peer = peers[self.random.random_range(0..peers.len())];
        let heads = self.store.group_heads();
        let is_with_fleeting = self.rounds.is_multiple_of(EPHEMERAL_SYNC_ROUNDS);
        self.rounds += 1;
        if heads.len() <= UNSUMMARIZED_HEADS_MAX && !is_with_fleeting {
            self.send(peer, encode(&FeedMessage::Heads(self.head_list(u64::MAX, true))));
            return;
        }
        let fleeting = is_with_fleeting.then(|| self.fleeting.bucket_hashes().encode());
        let summary = HashSummary { heads: summary::summarize_heads(&heads).encode(), fleeting };
        self.send(peer, encode(&FeedMessage::Summary(summary)));
    }

    fn gossip_heads(&mut self) {
        for (group, is_home) in &self.homes {
            let head = self.store.group_head(*group).head;
            if !is_home {
                if self.reported.remove(group).is_some() {
                    self.gossip.remove(&head_gossip_key(*group));
                }
            } else if self.reported.get(group) != Some(&head) {
                self.reported.insert(*group, head);
                self.gossip.set(&head_gossip_key(*group), head.to_string());
            }
        }
    }

    /// Records the current time for each group whose local copy has reached the log position that its leader
    /// gossiped.
    fn update_sync_times(&self, gossiped: &[GossipedHead]) {
        let now = Instant::now();
        let mut heard = self.heard.lock();
        for (group, is_home) in &self.homes {
            if *is_home {
                heard.insert(*group, now);
            }
        }
        for &(_node, group, head) in gossiped {
            if head <= self.store.group_head(group).head {
                heard.insert(group, now);
            }
        }
    }

    /// Prunes old tombstones and syncs the local copy to disk.
    async fn prune_and_sync(&mut self, now: Instant) {
        let heads: BTreeMap<GroupId, u64> =
            self.store.group_heads().into_iter().map(|(group, record)| (group, record.head.index)).collect();
        let age = self.options.tombstone_age;
        let is_old = |at: Instant| now.saturating_duration_since(at) >= age;
        let old = self.past_heads.iter().rposition(|(at, _heads)| is_old(*at));
        if let Some(old) = old {
            self.past_heads.drain(..old);
            let below = self.past_heads[0].1.iter().filter_map(|(group, old_head)| {
                let kept = heads.get(group)?.saturating_sub(self.options.tombstone_steps);
                (kept > 0).then_some((*group, kept.min(*old_head)))
            });
            let below: Vec<_> = below.collect();
            self.run_store_job(StoreJob::Prune { below }).await;
        }
        let is_time = self.past_heads.last().is_none_or(|(at, _)| now >= *at + age / HEAD_SAMPLE_COUNT);
        if is_time {
            self.past_heads.push((now, heads));
        }
        self.run_store_job(StoreJob::Sync).await;
    }
}

fn head_gossip_key(group: GroupId) -> String {
    format!("feed/{group}")
}

/// A node, a group that it leads, and the log position that it gossiped for that group.
type GossipedHead = (NodeId, GroupId, FeedVersion);

fn gossiped_heads(nodes: &GossipValues) -> Vec<GossipedHead> {
    let mut heads = Vec::new();
    for (node, values) in nodes {
        let from_prefix = values.range::<str, _>((Bound::Included("feed/"), Bound::Unbounded));
        for (key, value) in from_prefix.take_while(|(key, _value)| key.starts_with("feed/")) {
            heads.extend(parse_gossiped_head(key, value).map(|(group, head)| (*node, group, head)));
        }
    }
    heads
}

fn parse_gossiped_head(key: &str, value: &str) -> Option<(GroupId, FeedVersion)> {
    let group = key.strip_prefix("feed/g")?.parse().ok()?;
    let (epoch, index) = value.split_once('.')?;
    Some((GroupId(group), FeedVersion { epoch: epoch.parse().ok()?, index: index.parse().ok()? }))
}
