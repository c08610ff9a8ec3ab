//! Opens this node's replicas as the directory assigns them, and runs their background workers.
//!
//! A [`GroupServer`] is a replica together with the services built on it. Its outbox runs only while this
//! node is the group's leader.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use marquee_cluster::context::NodeContext;
use marquee_cluster::net::Net;
use marquee_cluster::replica::{Failure, Replica, ReplicaOptions};
use marquee_cluster::timekeeper::Timekeeper;
use marquee_cluster::workers::Worker;
use marquee_cluster::{migration, pace, parted, steward};
use marquee_http::group_servers::{GroupServer, GroupServers};
use marquee_http::office::devices;
use marquee_http::seats::SeatMaps;
use marquee_http::{App, Parts, Shared};
use marquee_ledger::migration::Standing;
use marquee_ledger::{Change, Limits, PerformanceId};
use marquee_mail::Post;
use marquee_pages::letters::Letters;
use marquee_replication::feed::Feed;
use marquee_replication::{GroupError, GroupId, GroupNetwork, GroupOptions, NodeId, Store, votes_of};
use marquee_services::counting::{self, Arrivals};
use marquee_services::office::branches;
use marquee_services::outbox::{Door, Gateways, Outbox};
use marquee_services::posting::{self, Slot};
use marquee_services::selling::Selling;
use marquee_services::selling::codes::TicketKeys;
use marquee_services::selling::live::Live;
use marquee_services::selling::unpaid::Unpaid;
use marquee_services::support::letters::{self, Answers};
use marquee_services::wallets::updating;
use marquee_services::webhooks::delivering;
use marquee_services::{announcing, news, patrolling, relaying, reminding, timing, viewing, waiting};
use marquee_state::directory::View;
use marquee_state::levels;
use marquee_state::machine::Listener;
use marquee_webhooks::{Relay, Sender};
use parking_lot::Mutex;
use tokio::sync::mpsc;
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

/// Interval at which a group's leader publishes seat availability to the other nodes.
const TELL_FREE: Duration = Duration::from_secs(1);
/// Left shift that packs a venue's epoch and a Raft term into one number for ordering availability updates.
/// Terms stay far below 2^40.
const EPOCH_SHIFT: u32 = 40;
/// Retry delay after a group fails to open.
const OPEN_AGAIN: Duration = Duration::from_secs(2);

/// The dependencies shared by all group servers.
pub struct Resources {
    /// This node's id.
    pub node: NodeId,
    /// The node's storage.
    pub store: Store,
    /// The network for Raft traffic.
    pub network: Arc<GroupNetwork>,
    /// State shared by the node's replicas.
    pub context: Arc<NodeContext>,
    /// State shared by the HTTP apps of all groups.
    pub shared: Arc<Shared>,
    /// The node's clock, which is checked against the clocks of its peers.
    pub keeper: Arc<Timekeeper>,
    /// The payment gateways.
    pub gateways: Gateways,
    /// The e-mail sender, or `None` if e-mail is disabled.
    pub post: Option<Arc<Post>>,
    /// The sender of webhooks to organizers' endpoints, or `None` if they are disabled.
    pub sender: Option<Arc<Sender>>,
    /// The SMS and push relay, or `None` if there is none.
    pub relay: Option<Arc<Relay>>,
    /// The ticket signing keys.
    pub ticket_keys: Arc<TicketKeys>,
}

/// Owns this node's group servers and their background workers.
pub struct GroupManager {
    resources: Resources,
    servers: Arc<GroupServers>,
    /// The workers of all groups.
    tasks: TaskTracker,
    stopping: CancellationToken,
}

/// Error returned when a group's server cannot be built.
#[derive(Debug, thiserror::Error)]
pub enum BuildError {
    /// The group failed to open.
    #[error(transparent)]
    Group(#[from] GroupError),
    /// The data belongs to a cluster member, but the membership files are missing.
    #[error(
        "the data directory belongs to a cluster member (voters: {}), but its cluster/ subdirectory is \
         missing; restore it",
        voters.join(", ")
    )]
    OthersVote {
        /// The group's voters.
        voters: Vec<String>,
    },
    /// The group opened, but a command failed.
    #[error(transparent)]
    Failed(#[from] Failure),
    /// The OpenAPI document cannot be serialized.
    #[error("cannot generate the OpenAPI document")]
    Documentation(#[from] serde_json::Error),
}

/// Commit listeners that wake the background workers.
#[derive(Default)]
struct Bells {
    /// Availability changed.
    sold: Arc<Dirty>,
    /// Orders arrived from another group.
    arrived: Arc<Arrivals>,
    /// A support agent replied.
    answered: Arc<Answers>,
    /// Webhooks are queued.
    reported: Arc<delivering::Slot>,
    /// E-mails are queued.
    written: Arc<Slot>,
    /// Organizer announcements are queued.
    announced: Arc<Slot>,
    /// SMS or push messages are queued.
    relayed: Arc<Slot>,
}

impl GroupManager {
    /// Creates a manager with no open groups.
    #[must_use]
    pub fn new(resources: Resources) -> Arc<Self> {
        Arc::new(Self {
            resources,
            servers: Arc::default(),
            tasks: TaskTracker::new(),
            stopping: CancellationToken::new(),
        })
    }

    /// Returns the servers of all open groups.
    #[must_use]
    pub const fn servers(&self) -> &Arc<GroupServers> {
        &self.servers
    }

    /// Opens a group's replica, builds its server and starts its workers. If `founds` is true and the group
    /// has no members yet, this node creates the group as its first member.
    ///
    /// # Errors
    /// If the group fails to open.
    pub async fn build(
        &self,
        group: GroupId,
        founds: bool,
        net: Option<&Arc<Net>>,
    ) -> Result<GroupServer, BuildError> {
        let resources = &self.resources;
        let shared = &resources.shared;
        let settings = &shared.settings;
        let door = Arc::<Door>::default();
        let live = Arc::new(Live::new(&resources.context.workers, Some(group)));
        let unpaid = Arc::new(Unpaid::new(settings.cluster.selling.places_per_address));
        let bells = Bells::default();
        let mut options = GroupOptions::new(group, resources.node, resources.keeper.clock());
        options.timing = resources.keeper.timing();
        options.commands_waiting_max = settings.limits.commands_waiting as usize;
        if let Some(net) = net {
            let view = resources.context.views.now();
            let replicas = view.replicas(group).iter().copied();
            let others: Vec<_> = replicas.filter(|replica| *replica != resources.node).collect();
            options.timeouts = net.pace.at_first(&others);
        }
        let options = ReplicaOptions {
            group: options,
            network: Arc::clone(&resources.network),
            founds,
            ledger: marquee_ledger::Options {
                places_per_hold_max: settings.cluster.selling.places_per_hold.into(),
                holds_per_holder_max: settings.cluster.selling.holds_per_buyer.into(),
                ..marquee_ledger::Options::default()
            },
            level_max: levels::LATEST,
            clock: resources.keeper.clock(),
            context: Arc::clone(&resources.context),
        };
        let listeners: Vec<Arc<dyn Listener>> = vec![
            // `unpaid` must be notified before `door`, which wakes the outbox. A buyer who learns that an
            // order is paid may place a new hold immediately, and the paid seats must no longer count toward
            // the unpaid-seat limit by then.
            Arc::clone(&unpaid) as _,
            Arc::clone(&door) as _,
            Arc::clone(&live) as _,
            Arc::clone(&bells.sold) as _,
            Arc::clone(&bells.written) as _,
            Arc::clone(&bells.arrived) as _,
            Arc::clone(&bells.answered) as _,
            Arc::clone(&bells.announced) as _,
            Arc::clone(&bells.reported) as _,
            Arc::clone(&bells.relayed) as _,
        ];
        let replica = Replica::open(&resources.store, options, listeners).await?;
        resources.keeper.note_entry(replica.decided_ms());
        if net.is_none() {
            let voters = replica.group().members().voters;
            if voters.len() > 1 {
                return Err(BuildError::OthersVote {
                    voters: voters.iter().map(ToString::to_string).collect(),
                });
            }
            resources.keeper.go_alone();
            if !resources.keeper.is_doubted() {
                // A standalone node has no peers to wait for, so raise the feature level before the first
                // sale.
                replica.raise(replica.first_limits()).await?;
            }
        }
        tell_other_limits(&replica);
        let outbox = Outbox::new(replica.clone(), resources.gateways.clone(), door);
        if resources.post.is_some() {
            outbox.write_to_organizers();
        }
        let ticket_keys = Arc::clone(&resources.ticket_keys);
        let app = App::new(Parts {
            shared: Arc::clone(shared),
            outbox: outbox.clone(),
            selling: Selling::new(replica.clone(), live, unpaid, ticket_keys, &settings.cluster),
            seat_maps: SeatMaps::default(),
            views: Arc::default(),
            devices: Arc::default(),
            replica: replica.clone(),
        });
        let composer = Arc::new(Letters(app.clone()));
        let server = GroupServer { router: marquee_pages::router(app.clone())?, app };
        self.servers.add(server.clone());
        self.start(&replica, outbox, composer, bells, net);
        Ok(server)
    }

    /// Starts a group's background workers. This is a separate function because each future is built on the
    /// stack, which would overflow if combined with opening the group.
    fn start(
        &self,
        replica: &Replica,
        outbox: Outbox,
        composer: Arc<Letters>,
        bells: Bells,
        net: Option<&Arc<Net>>,
    ) {
        let (resources, app) = (&self.resources, composer.0.clone());
        self.spawn(tell_free(replica.clone(), bells.sold));
        self.spawn(patrolling::patrol_all(replica.clone(), Arc::clone(&resources.shared.violations)));
        if let Some(net) = net {
            self.spawn(parted::look_after(replica.clone(), net.gossip.clone()));
            self.spawn(migration::takeover::look_after(replica.clone(), resources.node));
            self.spawn(keep_published(replica.clone(), net.feed.clone(), publish_aside));
        }
        // The remaining workers act only on a group's leader. Do not start them for the group of a confined
        // box office elsewhere: that box office is untrusted, and could make this replica the leader to have
        // it execute payments and send e-mails from a forged log.
        if app.is_office_elsewhere(replica.id()) {
            return;
        }
        let gossip = net.map(|net| net.gossip.clone());
        // Bypass `Self::spawn`, which would cancel this task at shutdown. The task watches the shutdown token
        // itself, so that it can stop the outbox first.
        self.tasks.spawn(live_on(replica.clone(), outbox, gossip, self.stopping.clone()));
        self.spawn(counting::count_all(replica.clone(), bells.arrived));
        if let Some(sender) = resources.sender.clone() {
            self.spawn(delivering::deliver_all(replica.clone(), sender, bells.reported));
        }
        self.spawn(branches::tend_all(replica.clone()));
        self.spawn(devices::serve_all(app.clone()));
        self.spawn(viewing::count_all(replica.clone(), Arc::clone(&app.views)));
        self.spawn(updating::update_all(
            replica.clone(),
            Arc::clone(&resources.shared.wallets),
            Arc::new(app),
        ));
        self.spawn(marquee_services::publishing::publish_all(replica.clone()));
        if let Some(relay) = resources.relay.clone() {
            self.spawn(relaying::relay_all(
                replica.clone(),
                relay,
                Arc::clone(&composer) as _,
                bells.relayed,
            ));
        }
        if let Some(post) = resources.post.clone() {
            self.spawn(posting::post_all(replica.clone(), post, composer, bells.written));
            self.spawn(letters::write_all(replica.clone(), bells.answered));
            self.spawn(reminding::remind_all(replica.clone()));
            self.spawn(announcing::bring_all(replica.clone(), bells.announced));
            self.spawn(news::tell_all(replica.clone()));
            self.spawn(timing::write_all(replica.clone()));
            self.spawn(waiting::call_all(replica.clone()));
        }
        if let Some(net) = net {
            let wanted = resources.shared.settings.cluster.replication.replicas.into();
            self.spawn(steward::look_after(Arc::clone(net) as _, replica.clone(), wanted));
            self.spawn(migration::look_after(replica.clone()));
        }
    }

    /// Runs a background service until the groups close. The service runs its loop in a [`Worker`], which
    /// restarts the loop and reports its health.
    fn spawn(&self, service: impl Future<Output = ()> + Send + 'static) {
        self.tasks.spawn(self.stopping.clone().run_until_cancelled_owned(Box::pin(service)));
    }

    /// Starts the background tasks that adapt the Raft timeouts and open replicas. A replica is opened when
    /// the cluster directory assigns its group to this node, or when a peer sends a Raft message for that
    /// group.
    pub fn follow(self: &Arc<Self>, net: &Arc<Net>) {
        let (called, calls) = mpsc::channel::<GroupId>(64);
        self.resources.network.on_unknown_group(move |group, _from| {
            // If the queue is full, drop the notification. Peers will send more messages soon.
            let _ = called.try_send(group);
        });
        let servers = Arc::clone(&self.servers);
        let homes = move || servers.all().into_iter().map(|server| server.app.replica.clone()).collect();
        let (worker, paced) =
            (self.resources.context.workers.register(None, "raft-timeouts"), Arc::clone(net));
        net.spawn(async move { worker.run(|| pace::keep(Arc::clone(&paced), &homes)).await });
        let (groups, building) = (Arc::clone(self), Arc::clone(net));
        let (worker, calls) =
            (self.resources.context.workers.register(None, "group-opener"), tokio::sync::Mutex::new(calls));
        net.spawn(async move {
            worker
                .run(|| async { groups.open_groups(&worker, &building, &mut *calls.lock().await).await })
                .await;
        });
    }

    async fn open_groups(&self, worker: &Worker, net: &Arc<Net>, calls: &mut mpsc::Receiver<GroupId>) {
        let context = Arc::clone(&self.resources.context);
        let mut changes = context.views.changes();
        let votes = votes(&self.resources.store, self.resources.node);
        loop {
            let mut wanted = held(&context.views.now(), &votes, self.resources.node);
            while let Ok(group) = calls.try_recv() {
                if is_ours(&context.views.now(), group, self.resources.node) {
                    wanted.insert(group);
                }
            }
            let mut failed = false;
            for group in wanted {
                if self.servers.server(group).is_none() {
                    if let Err(error) = self.build(group, false, Some(net)).await {
                        tracing::error!(%group, %error, "failed to open the group's replica; will retry");
                        failed = true;
                    } else {
                        tracing::info!(%group, "opened a replica of the group");
                    }
                }
            }
            if failed {
                worker.failed();
            } else {
                worker.succeeded();
            }
            let again = if failed { OPEN_AGAIN } else { Duration::from_secs(60) };
            tokio::select! {
                changed = changes.changed() => if changed.is_err() { return },
                call = calls.recv() => match call {
                    Some(group) if is_ours(&context.views.now(), group, self.resources.node) => {
                        if self.servers.server(group).is_none()
                            && let Err(error) = self.build(group, false, Some(net)).await
                        {
                            tracing::error!(%group, %error, "failed to open the group's replica; will retry");
                        }
                    }
                    Some(_) => {}
                    None => return,
                },
                () = tokio::time::sleep(again) => {}
            }
        }
    }

    /// Stops the workers, then closes the groups.
    pub async fn close(&self) {
        self.resources.context.workers.drain_groups().await;
        self.stopping.cancel();
        self.tasks.close();
        self.tasks.wait().await;
        for server in self.servers.all() {
            let replica = server.app.replica.clone();
            self.servers.remove(replica.id());
            replica.close().await;
        }
    }

    /// Returns the node's storage.
    #[must_use]
    pub const fn store(&self) -> &Store {
        &self.resources.store
    }
}

/// Logs a warning if the hold limits in the configuration file differ from those stored in the group. The
/// file's values apply only when a cluster is created.
fn tell_other_limits(replica: &Replica) {
    let (group, named) = (replica.status().limits, replica.first_limits());
    let named = Limits { ahead_ms: group.map_or(0, |group| group.ahead_ms), ..named };
    if let Some(group) = group.filter(|group| *group != named) {
        tracing::warn!(
            group = %replica.id(),
            places_per_hold = group.places_per_hold_max,
            holds_per_buyer = group.holds_per_holder_max,
            "the limits in cluster.selling differ from the cluster's and are ignored: they only apply \
             when a cluster is created; change them with `marquee cluster set`"
        );
    }
}

/// Returns the Raft groups that a node must open: those that the cluster directory assigns to it, and those
/// in which it was a voter at startup (`votes`). The second set is needed because the group that stores the
/// directory must elect a leader before the directory is up to date, and because a group's membership may lag
/// behind the directory.
#[must_use]
pub fn held(view: &View, votes: &BTreeSet<GroupId>, node: NodeId) -> BTreeSet<GroupId> {
    let groups = view.groups().values().filter(|group| group.replicas.contains(&node));
    groups.map(|group| group.id).chain(votes.iter().copied()).collect()
}

/// Returns the groups in which a node is a voter, according to its storage.
#[must_use]
pub fn votes(store: &Store, node: NodeId) -> BTreeSet<GroupId> {
    votes_of(store, node).unwrap_or_else(|error| {
        tracing::error!(%error, "failed to read the groups in which this node is a voter");
        BTreeSet::new()
    })
}

/// Returns whether this node should open a group for which a peer sent a message. True unless the directory
/// assigns the group only to other nodes.
#[must_use]
pub fn is_ours(view: &View, group: GroupId, node: NodeId) -> bool {
    view.groups().get(&group).is_none_or(|known| known.replicas.contains(&node))
}

/// Reacts to a group's leadership changes: tells other nodes about the leader through gossip, and runs the
/// outbox while this node is the leader.
pub async fn live_on(
    replica: Replica,
    outbox: Outbox,
    gossip: Option<marquee_replication::gossip::Gossip>,
    stopping: CancellationToken,
) {
    let worker = replica.worker("leadership").until(stopping.clone());
    // Whether the outbox is running. The flag lives outside the loop because the outbox keeps running when
    // the loop restarts.
    let works = AtomicBool::new(false);
    worker.run(|| follow_leadership(&worker, &replica, (&outbox, &works), gossip.as_ref(), &stopping)).await;
    if works.into_inner() {
        outbox.rest().await;
    }
}

async fn follow_leadership(
    worker: &Worker,
    replica: &Replica,
    (outbox, works): (&Outbox, &AtomicBool),
    gossip: Option<&marquee_replication::gossip::Gossip>,
    stopping: &CancellationToken,
) {
    let (id, context) = (replica.id(), Arc::clone(replica.context()));
    let key = marquee_replication::gossip::home_key(id);
    let mut views = replica.watch();
    loop {
        let view = *views.borrow_and_update();
        if let Some(known) = view.home {
            context.home_client.hint(id, known, view.term);
        }
        context.spread.set_home(id, view.is_home);
        if let Some(gossip) = gossip {
            match view.is_home {
                true => gossip.set(&key, marquee_replication::gossip::home_value(view.term, 0)),
                false => gossip.remove(&key),
            }
        }
        if view.is_home != works.load(Ordering::Relaxed) {
            context.home_client.look_again();
            if view.is_home {
                tracing::info!(group = %id, term = view.term, "this node became the leader");
                outbox.begin();
            } else {
                tracing::info!(group = %id, "this node is no longer the leader");
                outbox.rest().await;
            }
            works.store(view.is_home, Ordering::Relaxed);
        }
        worker.succeeded();
        tokio::select! {
            changed = views.changed() => if changed.is_err() { break },
            () = stopping.cancelled() => break,
        }
    }
}

/// Performances whose availability has changed since it was last published.
#[derive(Default)]
pub struct Dirty(Mutex<BTreeSet<PerformanceId>>);

impl Listener for Dirty {
    fn ledger_changed(&self, changes: &[Change]) {
        let mut dirty = self.0.lock();
        for change in changes {
            match change {
                Change::Seats(seats) => _ = dirty.insert(seats.performance),
                Change::Performance(performance) => _ = dirty.insert(*performance),
                Change::Task { .. } | Change::NextExpiry(_) | Change::Order { .. } | Change::Venue { .. } => {
                }
            }
        }
    }
}

/// Publishes changed seat availability to all nodes once a second, while this node is the group's leader. A
/// confined box office is not trusted to publish, so the other replicas of its group do that on its behalf.
pub async fn tell_free(replica: Replica, dirty: Arc<Dirty>) {
    let worker = replica.worker("availability-feed");
    worker.run(|| publish_availability(&worker, &replica, &dirty)).await;
}

async fn publish_availability(worker: &Worker, replica: &Replica, dirty: &Dirty) {
    let spread = Arc::clone(&replica.context().spread);
    loop {
        tokio::time::sleep(TELL_FREE).await;
        let changed = std::mem::take(&mut *dirty.0.lock());
        let view = *replica.watch().borrow();
        let tells = view.is_home || replica.context().views.now().office_of(replica.id()).is_some();
        if changed.is_empty() || !tells {
            continue;
        }
        let Ok(snapshot) = replica.snapshot() else { return };
        let Ok(ledger) = snapshot.ledger() else { continue };
        for performance in changed {
            if let Ok(Some(sold)) = ledger.performance(performance) {
                let free = marquee_services::selling::free_of(&sold);
                // Include the epoch, so that updates from the venue's previous group are older regardless of
                // their term.
                let standing = ledger.standing(performance.partition()).ok();
                let epoch = standing.and_then(Standing::owned_at).unwrap_or(0);
                let term = (epoch << EPOCH_SHIFT) | view.term;
                spread.tell_free(replica.id(), performance, term, sold.seq, free);
            }
        }
        worker.succeeded();
    }
}

/// Publishes a replica's public state to the feed, on a blocking thread.
async fn publish_aside(replica: Replica) -> Result<(), Failure> {
    tokio::task::spawn_blocking(move || replica.publish_all()).await.unwrap_or(Err(Failure::Stopping))
}

/// Calls `publish` to republish a replica's public state whenever the state is opened or replaced, or the
/// feed loses its data.
pub async fn keep_published<P>(replica: Replica, feed: Feed, publish: impl Fn(Replica) -> P)
where
    P: Future<Output = Result<(), Failure>>,
{
    let worker = replica.worker("state-feed");
    worker.run(|| publish_state(&worker, &replica, &feed, &publish)).await;
}

async fn publish_state<P>(worker: &Worker, replica: &Replica, feed: &Feed, publish: &impl Fn(Replica) -> P)
where
    P: Future<Output = Result<(), Failure>>,
{
    let (mut openings, mut lost) = (replica.context().spread.openings(), feed.rebuild());
    let mut published = None;
    loop {
        let opening = openings.borrow_and_update().get(&replica.id()).copied();
        let wanted = (opening, *lost.borrow_and_update());
        if let (Some(opening), _) = wanted
            && published != Some(wanted)
        {
            // A newly installed state is announced before it can be read, so wait until its log index has
            // been applied.
            let mut applied = replica.group().applied();
            if applied.wait_for(|applied| *applied >= opening.index).await.is_err() {
                return;
            }
            match worker.try_round(publish(replica.clone())).await {
                Ok(()) => published = Some(wanted),
                Err(failure) => {
                    tracing::error!(%failure, "failed to read the state for the feed; will retry");
                    return;
                }
            }
        }
        tokio::select! {
            changed = openings.changed() => if changed.is_err() { return },
            changed = lost.changed() => if changed.is_err() { return },
        }
    }
}

#[cfg(test)]
mod tests {
    use marquee_state::directory::DIRECTORY;

    use super::*;

    #[tokio::test]
    async fn voter_opens_its_replica_without_a_directory() {
        let (_home, store) = Replica::in_memory().await;
        let votes = votes(&store, NodeId(1));
        assert_eq!(held(&View::default(), &votes, NodeId(1)), BTreeSet::from([DIRECTORY]));
        assert_eq!(super::votes(&store, NodeId(2)), BTreeSet::new(), "node 2 is not a voter");
    }
}
