//! The feed: replicates the objects that groups publish to every node.
//!
//! Every object has a single writer, its group, so no merging is needed: whole objects are sent, and the
//! higher [`FeedVersion`] wins. A node keeps its copy in a [`FeedStore`], from which it serves everything
//! that stays available while it is disconnected.
//!
//! ```text
//! commit ─► publish ─► copy ─► sinks (search, lists, pages)
//!              │ on the leader
//!              ▼
//!          broadcast ─► a few peers ─► each forwards what was new to it ─► copy ─► sinks
//!
//! every second, with one peer: compare summaries ─► the lagging node pulls ─► copy ─► sinks
//! ```
//!
//! # Heads
//!
//! A group's *head* on a node is the log position up to which the local copy has every public change of the
//! group. Only these advance it:
//!
//! * a [`publish`](Feed::publish) by a replica on this node, after a [`replace_all`](Feed::replace_all);
//! * a complete broadcast that starts at the head;
//! * a pull, up to the position that the response declares complete.
//!
//! A broadcast that starts beyond the head leaves a gap. Its objects are stored (the higher version wins),
//! the head does not move, and a pull fills the gap. Commits without public objects do not advance heads, so
//! a busy group causes no pulls.
//!
//! # Deletion
//!
//! A deleted object becomes a tombstone, which is retained for at least
//! [`tombstone_steps`](FeedOptions::tombstone_steps) entries of its group's log and for at least
//! [`tombstone_age`](FeedOptions::tombstone_age). The *watermark* is the index up to which tombstones may
//! have been pruned. A node that requests a range starting below it must fetch a snapshot instead. It then
//! deletes the objects that are not in the snapshot and that the peer does not have under any other group.
//!
//! # Confined nodes
//!
//! A [confined](crate::trust) node receives the whole feed, but no feed data is accepted from it. The other
//! replicas of its group publish its objects.
//!
//! # Limits
//!
//! Publishers never block, and only the newest version of each object is queued. Broadcasts that overflow
//! their queue are dropped and counted; pulls recover them. Large bodies are pulled instead of broadcast. A
//! slow sink blocks nothing, and gets a full resend instead of an unbounded queue. A node serves a few pulls
//! at a time and responds to further ones that it is busy.
//!
//! **Architecture invariant**: the feed only handles keys, versions and bytes. All randomness comes from the
//! seed and all time from tokio's clock. With an in-memory store, everything runs on the caller's thread.

mod ephemeral;
mod error;
#[cfg(feature = "testing")]
pub(crate) mod fuzz;
mod inbox;
mod object;
mod pull;
mod record;
mod sinks;
mod store;
mod summary;
mod tables;
mod task;
mod wire;

use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use bytes::Bytes;
use parking_lot::Mutex;
use tokio::sync::{Semaphore, mpsc, watch};
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;
use tokio_util::task::AbortOnDropHandle;

pub use self::error::FeedStoreError;
use self::inbox::FeedInbox;
pub use self::object::{
    BODY_BYTES_MAX, EphemeralObject, FeedKey, FeedObject, FeedSink, FeedState, FeedVersion,
};
pub use self::store::{FeedStore, FeedStoreOptions};
use self::task::FeedTask;
use crate::gossip::Gossip;
use crate::identity::{GroupId, NodeId};
use crate::store::Pause;
use crate::transport::{Dispatcher, TrafficKind, Transport};

/// The capacity of the queue of incoming messages.
const MESSAGE_QUEUE_CAPACITY: usize = 512;

/// A node's feed settings.
#[derive(Clone, Debug)]
pub struct FeedOptions {
    /// The seed for all randomness.
    pub seed: u64,
    /// The interval at which a node compares its copy with a peer's.
    pub interval: Duration,
    /// The number of peers to which each node forwards a new change.
    pub fanout: usize,
    /// The minimum number of its group's log entries for which a tombstone is retained.
    pub tombstone_steps: u64,
    /// The minimum time for which a tombstone is retained, counted while the node runs.
    pub tombstone_age: Duration,
}

impl Default for FeedOptions {
    fn default() -> Self {
        Self {
            seed: 0,
            interval: Duration::from_secs(1),
            fanout: 4,
            tombstone_steps: 100_000,
            tombstone_age: Duration::from_secs(3_600),
        }
    }
}

/// Counters of the feed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct FeedMetrics {
    /// Messages, requests and objects rejected because they were malformed, of another version, or too large.
    pub refused: u64,
    /// Incoming and outgoing messages dropped because a queue was full.
    pub dropped: u64,
    /// Received broadcasts that were new to this node.
    pub broadcasts: u64,
    /// Pulls (requests for missing objects from a peer) that completed.
    pub pulls: u64,
    /// Pulls (requests for missing objects from a peer) that failed.
    pub pulls_failed: u64,
    /// Snapshots received.
    pub snapshots: u64,
    /// The number of times the local copy was found corrupt or failed, and had to be pulled again.
    pub rebuilds: u64,
}

#[derive(Debug, Default)]
pub(crate) struct FeedCounters {
    refused: AtomicU64,
    dropped: AtomicU64,
    broadcasts: AtomicU64,
    pulls: AtomicU64,
    pulls_failed: AtomicU64,
    snapshots: AtomicU64,
    rebuilds: AtomicU64,
}

impl FeedCounters {
    fn increment(count: &AtomicU64) {
        count.fetch_add(1, Ordering::Relaxed);
    }
}

/// For each group, the last time this node was known to be up to date with the leader.
type LastSyncTimes = Arc<Mutex<BTreeMap<GroupId, Instant>>>;

/// A handle to the running feed. Clones share one instance, which stops when the last is dropped.
#[derive(Clone)]
pub struct Feed {
    node: NodeId,
    desk: Arc<FeedInbox>,
    store: FeedStore,
    heard: LastSyncTimes,
    counts: Arc<FeedCounters>,
    rebuild: watch::Receiver<u64>,
    stop: CancellationToken,
    task: Arc<tokio::sync::Mutex<Option<AbortOnDropHandle<()>>>>,
}

impl fmt::Debug for Feed {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Feed({})", self.node)
    }
}

impl Feed {
    /// Registers handlers for [`TrafficKind::FeedBroadcast`] and [`TrafficKind::FeedPull`] and starts the feed.
    #[must_use]
    pub fn start(
        transport: Arc<dyn Transport>,
        switch: &Dispatcher,
        store: FeedStore,
        gossip: Gossip,
        options: FeedOptions,
    ) -> Self {
        let node = transport.node();
        let (messages, incoming) = mpsc::channel(MESSAGE_QUEUE_CAPACITY);
        let counts = Arc::<FeedCounters>::default();
        let desk = Arc::<FeedInbox>::default();
        let heard = LastSyncTimes::default();
        let stop = CancellationToken::new();
        let (rebuild_wanted, rebuild) = watch::channel(0);
        switch.on_message(TrafficKind::FeedBroadcast, {
            let counts = Arc::clone(&counts);
            move |from, payload| {
                if messages.try_send((from, payload)).is_err() {
                    FeedCounters::increment(&counts.dropped);
                }
            }
        });
        serve_pulls(switch, &store, &counts, &stop);
        let task = FeedTask::new(
            transport,
            store.clone(),
            gossip,
            options,
            Arc::clone(&desk),
            Arc::clone(&heard),
            Arc::clone(&counts),
            rebuild_wanted,
        );
        let task = AbortOnDropHandle::new(tokio::spawn(task.run(incoming, stop.clone())));
        let task = Arc::new(tokio::sync::Mutex::new(Some(task)));
        Self { node, desk, store, heard, counts, rebuild, stop, task }
    }

    /// Publishes the objects that a commit changed. Every replica calls this after every commit, in order,
    /// but only the leader broadcasts. Never blocks.
    ///
    /// Until [`replace_all`](Self::replace_all) has been called for the group, its objects are stored, but
    /// its head (the log position up to which the local copy is complete) does not advance.
    pub fn publish(&self, group: GroupId, head: FeedVersion, objects: Vec<FeedObject>, is_home: bool) {
        let objects = self.drop_oversized(objects);
        self.desk.publish(group, head, objects, is_home);
    }

    /// Publishes a replica's full state. Call this at startup, whenever [`watch_rebuilds`](Self::watch_rebuilds) changes,
    /// and after [`mark_state_replaced`](Self::mark_state_replaced). Unchanged objects keep their version. The group's objects up to
    /// the head that are missing from the state become tombstones. Nothing is broadcast: peers see the higher
    /// head and pull. Objects published in the meantime that are newer than the head are kept.
    pub fn replace_all(&self, group: GroupId, state: FeedState, is_home: bool) {
        let state = FeedState { objects: self.drop_oversized(state.objects), ..state };
        self.desk.replace_all(group, state, is_home);
    }

    /// Signals that the group's state was replaced by a snapshot, so changes may be missing between the last
    /// publication and the next. Publications do not advance the head until the next
    /// [`replace_all`](Self::replace_all).
    pub fn mark_state_replaced(&self, group: GroupId) {
        self.desk.mark_state_replaced(group);
    }

    /// Publishes an ephemeral value, which is not stored on disk. `seq` must increase. An empty body means
    /// that there is no value.
    pub fn publish_ephemeral(&self, group: GroupId, key: FeedKey, seq: (u64, u64), body: Bytes) {
        self.desk.publish_ephemeral(group, key, seq, body);
    }

    /// Sets whether this node is a group's leader. Call this when leadership changes without a commit.
    pub fn set_leader(&self, group: GroupId, is_home: bool) {
        self.desk.set_leader(group, is_home);
    }

    /// Adds a sink, which receives all stored objects and then every change.
    pub fn subscribe(&self, sink: Arc<dyn FeedSink>) {
        self.desk.subscribe(sink);
    }

    /// Returns the stored object or tombstone for a key.
    #[must_use]
    pub fn object(&self, key: &FeedKey) -> Option<FeedObject> {
        let object = self.store.reader().and_then(|reader| reader.object(key));
        object.unwrap_or_else(|error| {
            tracing::error!(%error, "failed to read an object from the local feed copy");
            None
        })
    }

    /// Returns whether `feed.redb` has bytes for [`overwrite_deleted_objects`](Self::overwrite_deleted_objects) to remove.
    ///
    /// # Errors
    /// Fails if the feed is closed, or if the file cannot be read.
    pub fn has_erased_bytes(&self) -> Result<bool, FeedStoreError> {
        self.store.has_erased_bytes()
    }

    /// Removes the bytes of deleted and replaced objects from `feed.redb`. Blocks.
    ///
    /// # Errors
    /// Fails if the feed is closed, or if the file cannot be read or written.
    pub fn overwrite_deleted_objects(&self, pause: Pause<'_>) -> Result<(), FeedStoreError> {
        self.store.overwrite_deleted_objects(pause)
    }

    /// Returns the id of the local node.
    #[must_use]
    pub const fn node(&self) -> NodeId {
        self.node
    }

    /// Returns each group's head: the log position up to which the local copy has all of the group's changes.
    #[must_use]
    pub fn heads(&self) -> BTreeMap<GroupId, FeedVersion> {
        self.store.group_heads().into_iter().map(|(group, record)| (group, record.head)).collect()
    }

    /// Returns the time since this node was last known to be up to date with the group's leader, or `None` if
    /// it has not been since startup.
    #[must_use]
    pub fn staleness(&self, group: GroupId) -> Option<Duration> {
        self.heard.lock().get(&group).map(Instant::elapsed)
    }

    /// Returns a watch on a counter that increases when the local copy is lost at runtime. The caller must
    /// then call [`replace_all`](Self::replace_all) for every locally replicated group. Other groups are
    /// pulled again automatically.
    #[must_use]
    pub fn watch_rebuilds(&self) -> watch::Receiver<u64> {
        self.rebuild.clone()
    }

    /// Returns the current counters.
    #[must_use]
    pub fn metrics(&self) -> FeedMetrics {
        let read = |count: &AtomicU64| count.load(Ordering::Relaxed);
        let counts = &self.counts;
        FeedMetrics {
            refused: read(&counts.refused),
            dropped: read(&counts.dropped),
            broadcasts: read(&counts.broadcasts),
            pulls: read(&counts.pulls),
            pulls_failed: read(&counts.pulls_failed),
            snapshots: read(&counts.snapshots),
            rebuilds: read(&counts.rebuilds),
        }
    }

    /// Stops the feed and syncs the local copy to disk.
    pub async fn close(&self) {
        self.stop.cancel();
        if let Some(task) = self.task.lock().await.take() {
            // The runtime has already reported any panic in the task.
            let _ = task.await;
        }
        self.store.close().await;
    }

    fn drop_oversized(&self, mut objects: Vec<FeedObject>) -> Vec<FeedObject> {
        objects.retain(|object| {
            let is_within = object.is_within_limits();
            if !is_within {
                FeedCounters::increment(&self.counts.refused);
                tracing::error!(key = ?object.key, bytes = object.size_bytes(), "object is too large for the feed and was not published");
            }
            is_within
        });
        objects
    }
}

fn serve_pulls(switch: &Dispatcher, store: &FeedStore, counts: &Arc<FeedCounters>, stop: &CancellationToken) {
    let answers = Arc::new(Semaphore::new(pull::SERVED_PULLS_MAX));
    let store = store.clone();
    let counts = Arc::clone(counts);
    let stop = stop.clone();
    switch.on_stream(TrafficKind::FeedPull, move |from, stream| {
        let served = pull::serve_pull(stream, store.clone(), Arc::clone(&answers));
        let counts = Arc::clone(&counts);
        let stop = stop.clone();
        tokio::spawn(async move {
            tokio::select! {
                biased;
                () = stop.cancelled() => {}
                is_sense = served => if !is_sense {
                    FeedCounters::increment(&counts.refused);
                    tracing::debug!(%from, "rejected a malformed feed pull request");
                }
            }
        });
    });
}
