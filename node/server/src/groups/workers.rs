//! Starts a group's background workers, on real and on simulated nodes.

use std::sync::Arc;

use futures_util::FutureExt;
use futures_util::future::BoxFuture;
use marquee_cluster::box_office::assignments;
use marquee_cluster::box_office::confinement::is_remote_box_office;
use marquee_cluster::membership::identity::ClusterMembership;
use marquee_cluster::membership::net::PeerLiveness;
use marquee_cluster::migration;
use marquee_cluster::migration::pending_cancellations;
use marquee_cluster::placement::{rebalancer, self_repair};
use marquee_cluster::recovery::{divergence_repair, placeholder_events};
use marquee_cluster::replica::{Failure, Replica};
use marquee_ledger::store::rows_read;
use marquee_replication::NodeId;
use marquee_replication::feed::Feed;
use marquee_replication::gossip::Gossip;
use marquee_services::box_office::branches;
use marquee_services::catalog::venue_updates;
use marquee_services::outbox::Outbox;
use marquee_services::pricing::{promo_codes, terms};
use marquee_services::waitlist::offers;
use marquee_state::directory::DIRECTORY_GROUP;
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

use super::{AvailabilityChanges, run_availability_feed, run_leadership_worker, run_state_feed};

/// The background workers of one replica. Dropping this value leaves them running.
pub struct GroupWorkers {
    node: NodeId,
    replica: Replica,
    cluster: Option<ClusterServices>,
    /// The stored list of box offices, which is available before the directory.
    pub(super) membership: Option<Arc<ClusterMembership>>,
    is_simulated: bool,
    has_offices: bool,
    has_commerce: bool,
    pub(super) tasks: TaskTracker,
    pub(super) stopping: CancellationToken,
}

struct ClusterServices {
    peers: Arc<dyn PeerLiveness>,
    gossip: Gossip,
    feed: Feed,
    replicas_wanted: usize,
}

impl GroupWorkers {
    /// Prepares the workers of a replica on a standalone node. They run until `stopping` is canceled.
    #[must_use]
    pub fn new(node: NodeId, replica: Replica, stopping: CancellationToken) -> Self {
        Self {
            node,
            replica,
            cluster: None,
            membership: None,
            is_simulated: false,
            has_offices: true,
            has_commerce: true,
            tasks: TaskTracker::new(),
            stopping,
        }
    }

    /// Adds the workers that only a cluster needs.
    #[must_use]
    pub fn in_cluster(
        self,
        peers: Arc<dyn PeerLiveness>,
        gossip: Gossip,
        feed: Feed,
        replicas_wanted: usize,
    ) -> Self {
        Self { cluster: Some(ClusterServices { peers, gossip, feed, replicas_wanted }), ..self }
    }

    /// Keeps all work on the runtime's thread, and omits the workers for box offices or for promo codes and
    /// waitlists if the scenario has none. Even idle workers draw random numbers, which changes every seed's trace.
    #[must_use]
    pub fn simulated(self, has_offices: bool, has_commerce: bool) -> Self {
        Self { is_simulated: true, has_offices, has_commerce, ..self }
    }

    /// Starts the workers on the current runtime. Their order is part of a simulation's trace.
    #[inline(never)]
    pub fn start(&self, outbox: Outbox, availability: Arc<AvailabilityChanges>, sends_email: bool) {
        let replica = &self.replica;
        let cluster = self.cluster.as_ref();
        let gossip = cluster.map(|cluster| cluster.gossip.clone());
        // This worker is not canceled. It watches the token itself, so that it can stop the outbox first.
        let leadership = run_leadership_worker(replica.clone(), outbox, gossip, self.stopping.clone());
        self.tasks.spawn(self.once_trusted(leadership.boxed()));
        self.spawn(run_availability_feed(replica.clone(), availability));
        if let Some(ClusterServices { gossip, feed, .. }) = cluster {
            let is_inline = self.is_simulated;
            self.spawn(run_state_feed(replica.clone(), feed.clone(), move |replica| {
                publish(replica, is_inline)
            }));
            self.spawn_for_leader(migration::run_move_worker(replica.clone()));
            self.spawn(divergence_repair::run_repair_worker(replica.clone(), gossip.clone()));
        }
        if self.has_offices {
            self.spawn_for_leader(branches::run_branch_sync_worker(replica.clone()));
            if cluster.is_some() {
                self.spawn(migration::takeover::run_takeover_worker(replica.clone(), self.node));
            }
        }
        if !self.is_simulated {
            self.spawn_for_leader(venue_updates::run_venue_update_worker(replica.clone()));
            self.spawn_for_leader(terms::run_terms_update_worker(replica.clone()));
            if cluster.is_some() && replica.id() == DIRECTORY_GROUP {
                self.spawn_for_leader(placeholder_events::run_placeholder_worker(replica.clone()));
            }
        }
        if self.has_commerce {
            self.spawn_for_leader(promo_codes::run_code_copy_worker(replica.clone()));
            self.spawn_for_leader(offers::run_offer_worker(replica.clone(), sends_email));
        }
        if let Some(ClusterServices { peers, replicas_wanted, .. }) = cluster {
            self.spawn_for_leader(rebalancer::run_rebalancer(
                Arc::clone(peers),
                replica.clone(),
                *replicas_wanted,
            ));
        }
        if let Some(ClusterServices { peers, .. }) = cluster
            && replica.id() == DIRECTORY_GROUP
            && self.has_offices
        {
            self.spawn(pending_cancellations::run_cancellation_worker(Arc::clone(peers), replica.clone()));
            self.spawn(assignments::run_opening_worker(Arc::clone(peers), replica.clone()));
        }
        // A simulated node runs the controller only if its scenario enables it from the start.
        if let Some(ClusterServices { peers, .. }) = cluster
            && replica.id() == DIRECTORY_GROUP
            && (!self.is_simulated || replica.context().settings().cluster.repair.enabled)
        {
            self.spawn(self_repair::run_repair_controller(Arc::clone(peers), replica.clone()));
        }
    }

    /// Stops the workers and waits for them.
    pub async fn stop(&self) {
        self.stopping.cancel();
        self.tasks.close();
        self.tasks.wait().await;
    }

    /// Runs a worker until the group closes.
    pub fn spawn(&self, worker: impl Future<Output = ()> + Send + 'static) {
        self.tasks.spawn(self.stopping.clone().run_until_cancelled_owned(worker.boxed()));
    }

    /// Like [`spawn`](Self::spawn), for a worker that acts on behalf of the group while this node leads it.
    pub(super) fn spawn_for_leader(&self, worker: impl Future<Output = ()> + Send + 'static) {
        self.spawn(self.once_trusted(worker.boxed()));
    }

    /// Holds a worker back for as long as the group belongs to a confined box office elsewhere. That box office is
    /// untrusted, and could make this replica the leader to have it execute payments and send e-mails from a forged
    /// log. A restore ends that state, but the replica may open before the directory shows it.
    fn once_trusted(&self, worker: BoxFuture<'static, ()>) -> BoxFuture<'static, ()> {
        let node = self.node;
        let group = self.replica.id();
        let membership = self.membership.clone();
        let views = Arc::clone(&self.replica.context().views);
        let stopping = self.stopping.clone();
        Box::pin(async move {
            let mut changes = views.subscribe();
            while is_remote_box_office(&views.current(), membership.as_deref(), node, group) {
                let Some(Ok(())) = stopping.run_until_cancelled(changes.changed()).await else { return };
            }
            worker.await;
        })
    }
}

/// Publishes a replica's public state to the feed.
async fn publish(replica: Replica, is_inline: bool) -> Result<(), Failure> {
    if is_inline {
        return replica.publish_all();
    }
    tokio::task::spawn_blocking(rows_read::inherit(move || replica.publish_all()))
        .await
        .unwrap_or(Err(Failure::Stopping))
}
