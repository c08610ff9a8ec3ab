//! Opens, closes and deletes replicas as the directory assigns them, on real and on simulated nodes.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use futures_util::FutureExt;
use futures_util::future::BoxFuture;
use marquee_cluster::context::NodeContext;
use marquee_cluster::replica::Replica;
use marquee_cluster::workers::Worker;
use marquee_replication::{GroupId, GroupNetwork, NodeId, Store, delete_group, stored_groups};
use tokio::sync::{Mutex, RwLock, mpsc};

use super::{groups_to_open, should_open_group, voter_groups};
use crate::workers::replica_deletion::{is_unneeded, record_divergence, was_diverged};

/// Retry delay after a group fails to open.
const OPEN_RETRY_DELAY: Duration = Duration::from_secs(2);
/// Interval between checks for replicas that this node no longer holds.
const CLOSE_CHECK_INTERVAL: Duration = Duration::from_secs(2);

/// Runs a node's replicas with their services and workers.
pub trait ReplicaHost: Send + Sync {
    /// Returns the open replicas.
    fn replicas(&self) -> Vec<Replica>;

    /// Returns whether a group's replica is open or still closing.
    fn is_open(&self, group: GroupId) -> bool;

    /// Returns a lock that is read-locked while a group opens, so that it is not closed or deleted meanwhile.
    fn opening_lock(&self) -> &RwLock<()>;

    /// Opens a replica of an existing group and starts its workers. The error is the reason.
    fn open(&self, group: GroupId) -> BoxFuture<'_, Result<(), String>>;

    /// Stops a replica's workers and closes it.
    fn close(&self, replica: Replica) -> BoxFuture<'_, ()>;
}

/// Keeps a node's replicas in line with the directory.
pub struct ReplicaAssignments {
    node: NodeId,
    store: Store,
    context: Arc<NodeContext>,
    data_dir: PathBuf,
    host: Arc<dyn ReplicaHost>,
}

impl ReplicaAssignments {
    /// Prepares the workers. `context` must have the node's settings.
    #[must_use]
    pub fn new(node: NodeId, store: Store, context: Arc<NodeContext>, host: Arc<dyn ReplicaHost>) -> Self {
        let data_dir = context.settings().storage.data_dir.clone();
        Self { node, store, context, data_dir, host }
    }

    /// Returns the workers that close and open replicas. They run until dropped.
    #[must_use]
    #[inline(never)]
    pub fn into_workers(self, network: &GroupNetwork) -> Vec<BoxFuture<'static, ()>> {
        let (called, calls) = mpsc::channel::<GroupId>(64);
        network.on_unknown_group(move |group, _from| {
            // If the queue is full, drop the notification. Peers will send more messages soon.
            let _ = called.try_send(group);
        });
        let opener = Arc::new(self);
        let worker = opener.context.workers.register(None, "group-closer");
        let closer = Arc::clone(&opener);
        let closing = async move { worker.run(|| closer.close_dropped_groups()).await };
        let worker = opener.context.workers.register(None, "group-opener");
        let calls = Mutex::new(calls);
        let opening = async move {
            worker.run(|| async { opener.open_groups(&worker, &mut *calls.lock().await).await }).await;
        };
        vec![closing.boxed(), opening.boxed()]
    }

    async fn open_groups(&self, worker: &Worker, calls: &mut mpsc::Receiver<GroupId>) {
        let views = &self.context.views;
        let mut changes = views.subscribe();
        let mut votes = voter_groups(&self.store, self.node);
        loop {
            let mut wanted = groups_to_open(&views.current(), &votes, self.node);
            while let Ok(group) = calls.try_recv() {
                if should_open_group(&views.current(), group, self.node) {
                    wanted.insert(group);
                }
            }
            let mut failed = false;
            for group in wanted {
                if self.ensure_open(group).await {
                    // The stored membership of a dropped replica is outdated, and must not reopen it.
                    votes.remove(&group);
                } else {
                    failed = true;
                }
            }
            if failed {
                worker.record_error();
            } else {
                worker.record_success();
            }
            let again = if failed { OPEN_RETRY_DELAY } else { Duration::from_secs(60) };
            tokio::select! {
                changed = changes.changed() => if changed.is_err() { return },
                call = calls.recv() => match call {
                    Some(group) if should_open_group(&views.current(), group, self.node) => {
                        self.ensure_open(group).await;
                    }
                    Some(_) => {}
                    None => return,
                },
                () = tokio::time::sleep(again) => {}
            }
        }
    }

    /// Returns `false` if the replica failed to open.
    async fn ensure_open(&self, group: GroupId) -> bool {
        if self.host.is_open(group) {
            return true;
        }
        let result = self.host.open(group).await;
        match &result {
            Ok(()) => tracing::info!(%group, "opened a replica of the group"),
            Err(error) => tracing::error!(%group, %error, "failed to open the group's replica; will retry"),
        }
        result.is_ok()
    }

    /// Closes the replicas that were moved to other nodes. The node's own group stays open, because its server
    /// receives the node's HTTP requests.
    async fn close_dropped_groups(&self) {
        loop {
            tokio::time::sleep(CLOSE_CHECK_INTERVAL).await;
            for replica in self.host.replicas() {
                self.close_if_dropped(replica).await;
            }
            self.delete_unneeded_replicas().await;
        }
    }

    async fn close_if_dropped(&self, replica: Replica) {
        let group = replica.id();
        let is_dropped = group.0 != self.node.0 && self.is_dropped(&replica).await;
        // The host lists a replica before it has finished opening it, and would then register the closed one as open.
        let may_close = is_dropped && self.host.opening_lock().try_write().is_ok();
        if let Err(error) = record_divergence(&self.data_dir, group, replica.group().metrics().standing) {
            tracing::warn!(%group, %error, "failed to record whether the replica has diverged; will retry");
        } else if may_close {
            self.host.close(replica).await;
            tracing::info!(%group, "closed a replica that this node no longer holds");
        }
    }

    /// Deletes the closed replicas of groups that were retired or have moved to other nodes, also if that happened
    /// while this node was stopped. Only this task closes replicas, so one that is closed after the check has
    /// acknowledged nothing since the leader's response.
    async fn delete_unneeded_replicas(&self) {
        let Self { node, store, context, data_dir, host } = self;
        let stored = stored_groups(store).unwrap_or_else(|error| {
            tracing::warn!(%error, "failed to list the stored replicas; will retry");
            BTreeMap::new()
        });
        let is_in_use =
            |group: GroupId| host.is_open(group) || should_open_group(&context.views.current(), group, *node);
        for (group, applied) in stored {
            if is_in_use(group)
                || was_diverged(data_dir, group)
                || !is_unneeded(context, group, applied).await
            {
                continue;
            }
            let Ok(_exclusive) = host.opening_lock().try_write() else { return };
            if is_in_use(group) {
                continue;
            }
            match delete_group(store, group).await {
                Ok(()) => tracing::info!(%group, "deleted a replica that this node no longer holds"),
                Err(error) => tracing::warn!(%group, %error, "failed to delete a closed replica; will retry"),
            }
        }
    }

    /// Returns whether both the directory and the group's leader exclude this node. Until the leader does, a
    /// quorum may need this node's vote. The replica itself may never learn of its removal.
    async fn is_dropped(&self, replica: &Replica) -> bool {
        let context = &self.context;
        let node = self.node;
        let group = replica.id();
        if context.views.current().is_written_off(group) {
            return true;
        }
        if replica.is_leader() || should_open_group(&context.views.current(), group, node) {
            return false;
        }
        let status = context.confirmed_group_status(group).await;
        status.is_some_and(|status| !status.voters.contains(&node) && !status.learners.contains(&node))
    }
}

#[cfg(test)]
mod tests {
    use marquee_state::directory::{Change, GroupKind, GroupRecord};

    use super::*;

    /// Records its calls, and reports every replica as closed.
    #[derive(Default)]
    struct MockHost {
        opening: RwLock<()>,
        calls: parking_lot::Mutex<Vec<&'static str>>,
    }

    impl ReplicaHost for MockHost {
        fn replicas(&self) -> Vec<Replica> {
            Vec::new()
        }

        fn is_open(&self, _group: GroupId) -> bool {
            false
        }

        fn opening_lock(&self) -> &RwLock<()> {
            &self.opening
        }

        fn open(&self, _group: GroupId) -> BoxFuture<'_, Result<(), String>> {
            self.calls.lock().push("open");
            Box::pin(async { Ok(()) })
        }

        fn close(&self, _replica: Replica) -> BoxFuture<'_, ()> {
            self.calls.lock().push("close");
            Box::pin(async {})
        }
    }

    /// Returns the assignments of `node`, and a replica of group 1 whose only voter is node 1.
    async fn fixture(node: NodeId) -> (ReplicaAssignments, Arc<MockHost>, Replica) {
        let (replica, store) = Replica::in_memory().await;
        let context = Arc::clone(replica.context());
        let host = Arc::new(MockHost::default());
        let data_dir = PathBuf::from("missing");
        (ReplicaAssignments { node, store, context, data_dir, host: Arc::clone(&host) as _ }, host, replica)
    }

    fn assign(replica: &Replica, replicas: Vec<NodeId>) {
        let group = GroupRecord { id: replica.id(), kind: GroupKind::Shared, preferred: NodeId(3), replicas };
        replica.context().views.apply_changes(&[Change::Group(Arc::new(group))]);
    }

    #[tokio::test]
    async fn dropped_replica_is_closed_only_after_it_has_finished_opening() {
        let (assignments, host, replica) = fixture(NodeId(2)).await;
        assign(&replica, Vec::new());
        let opening = host.opening.read().await;
        assignments.close_if_dropped(replica.clone()).await;
        assert!(host.calls.lock().is_empty());
        drop(opening);
        assignments.close_if_dropped(replica).await;
        assert_eq!(*host.calls.lock(), ["close"]);
    }

    #[tokio::test]
    async fn stored_membership_opens_a_replica_only_once() {
        let (assignments, host, replica) = fixture(NodeId(1)).await;
        let worker = replica.register_worker("group-opener");
        let (_sender, mut calls) = mpsc::channel(1);
        let mut opener = Box::pin(assignments.open_groups(&worker, &mut calls));
        for _round in 0..2 {
            assign(&replica, vec![NodeId(3)]);
            assert!(opener.as_mut().now_or_never().is_none());
            assert_eq!(*host.calls.lock(), ["open"]);
        }
    }
}
