//! The services that a node runs only in this scenario, and requests to them.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::BoxFuture;
use marquee_cluster::context::NodeContext;
use marquee_cluster::membership::net::PeerLiveness as _;
use marquee_cluster::placement::shard_moves::run_shard_move_worker;
use marquee_cluster::replica::Replica;
use marquee_cluster::settings::SettingsStore;
use marquee_replication::membership::Liveness;
use marquee_replication::{GroupId, NodeId};
use marquee_server::groups::{GroupWorkers, ReplicaAssignments, ReplicaHost};
use parking_lot::Mutex;
use tokio::runtime::Handle;
use tokio::sync::RwLock;

use super::Scenario;
use crate::cluster::sim_node::GroupManager;
use crate::cluster::trace::note;

const RETRY_DELAY: Duration = Duration::from_millis(100);

/// A running node.
pub(super) struct NodeServices {
    pub(super) id: NodeId,
    pub(super) runtime: Handle,
    pub(super) groups: Arc<GroupManager>,
    /// The replica of the node's own group, which receives its requests.
    pub(super) replica: Replica,
    pub(super) settings: Arc<SettingsStore>,
    workers: Mutex<BTreeMap<GroupId, Arc<GroupWorkers>>>,
    opening: RwLock<()>,
}

impl Scenario {
    /// Starts a node's services on the current runtime, once its own group is open.
    pub(in crate::cluster) fn start_services(
        self: &Arc<Self>,
        groups: &Arc<GroupManager>,
        replica: Replica,
        workers: GroupWorkers,
    ) {
        let node = Arc::new(NodeServices {
            id: groups.own(),
            runtime: Handle::current(),
            groups: Arc::clone(groups),
            replica: replica.clone(),
            settings: groups.context.settings_store().expect("the node has loaded its settings"),
            workers: Mutex::default(),
            opening: RwLock::default(),
        });
        groups.membership.tolerate_stalls();
        groups.network.tolerate_stalls();
        node.add_group(replica, workers);
        let store = groups.store.clone();
        let context = Arc::clone(&groups.context);
        let assignments = ReplicaAssignments::new(node.id, store, context, Arc::clone(&node) as _);
        for worker in assignments.into_workers(&groups.network) {
            tokio::spawn(worker);
        }
        tokio::spawn(Arc::clone(self).follow_settings(Arc::clone(&node)));
        self.nodes.lock().insert(node.id, node);
    }

    /// Stops sending requests to a node that crashes.
    pub(in crate::cluster) fn forget_node(&self, id: NodeId) {
        let node = self.nodes.lock().remove(&id);
        if node.is_some_and(|node| node.is_moving_shard()) {
            self.reach("crash-during-shard-move");
        }
    }

    pub(super) fn running_nodes(&self) -> Vec<Arc<NodeServices>> {
        self.nodes.lock().values().cloned().collect()
    }

    /// Runs a request on random nodes until it succeeds. Each attempt ends, or dies with its node, before the next one
    /// starts, so an abandoned attempt cannot undo a later request.
    pub(super) async fn request<T, E, F>(&self, attempt: impl Fn(Arc<NodeServices>) -> F + Send) -> T
    where
        T: Send + 'static,
        E: std::fmt::Display + Send + 'static,
        F: Future<Output = Result<T, E>> + Send + 'static,
    {
        loop {
            let node = self.pick(&self.running_nodes());
            if let Some(node) = node {
                let id = node.id;
                let runtime = node.runtime.clone();
                let task = runtime.spawn(attempt(node));
                match task.await {
                    Ok(Ok(response)) => return response,
                    Ok(Err(error)) => note!(self.clients.trace, "a request to {id} failed: {error}"),
                    Err(_crashed) => {}
                }
            }
            tokio::time::sleep(RETRY_DELAY).await;
        }
    }
}

impl NodeServices {
    pub(super) fn context(&self) -> &NodeContext {
        &self.groups.context
    }

    /// Returns this node and the peers that it considers alive or suspect.
    pub(super) fn reachable_nodes(&self) -> BTreeSet<NodeId> {
        let members = self.groups.membership.members();
        let members = members.borrow();
        let reachable =
            members.values().filter(|member| matches!(member.state, Liveness::Alive | Liveness::Suspect));
        reachable.map(|member| member.id).chain([self.id]).collect()
    }

    fn is_moving_shard(&self) -> bool {
        let leads = |group: GroupId| self.context().replica(group).is_some_and(|replica| replica.is_leader());
        self.context()
            .views
            .current()
            .shards()
            .moving
            .is_some_and(|moving| leads(moving.from) || leads(moving.to))
    }

    fn add_group(&self, replica: Replica, workers: GroupWorkers) {
        let group = replica.id();
        workers.spawn(run_shard_move_worker(replica));
        self.workers.lock().insert(group, Arc::new(workers));
    }
}

impl ReplicaHost for NodeServices {
    fn replicas(&self) -> Vec<Replica> {
        self.context().replicas()
    }

    fn is_open(&self, group: GroupId) -> bool {
        self.workers.lock().contains_key(&group)
    }

    fn opening_lock(&self) -> &RwLock<()> {
        &self.opening
    }

    fn open(&self, group: GroupId) -> BoxFuture<'_, Result<(), String>> {
        Box::pin(async move {
            let _opening = self.opening.read().await;
            let (replica, _outbox, workers) = self.groups.open_group(group, false).await?;
            self.add_group(replica, workers);
            Ok(())
        })
    }

    fn close(&self, replica: Replica) -> BoxFuture<'_, ()> {
        let group = replica.id();
        let workers = self.workers.lock().get(&group).cloned();
        Box::pin(async move {
            if let Some(workers) = workers {
                workers.stop().await;
            }
            replica.close().await;
            self.workers.lock().remove(&group);
        })
    }
}
