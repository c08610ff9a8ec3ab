//! Opens and closes this node's replicas as the directory assigns them, and runs their background workers.
//!
//! A [`GroupServer`] is a replica together with the services built on it. Its outbox runs only while this
//! node is the group's leader.

mod assignments;
mod feeds;
mod leadership;
mod provider_workers;
pub mod router;
mod workers;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use futures_util::future::BoxFuture;
use marquee_api::box_office::devices;
use marquee_cluster::blocking::run_in_place;
use marquee_cluster::context::NodeContext;
use marquee_cluster::membership::adaptive_timeouts;
use marquee_cluster::membership::net::ClusterNetwork;
use marquee_cluster::placement::shard_moves::run_shard_move_worker;
use marquee_cluster::replica::{Failure, Replica, ReplicaOptions};
use marquee_cluster::rpc::dead_leaders;
use marquee_cluster::timekeeper::Timekeeper;
use marquee_cluster::waiting_room;
use marquee_http::holds::seat_map_cache::SeatMapCache;
use marquee_http::pipeline::group_servers::{GroupServer, GroupServers};
use marquee_http::{App, AppState, NodeState};
use marquee_ledger::Limits;
use marquee_mail::Mailer;
use marquee_replication::{
    GroupError, GroupId, GroupNetwork, GroupOptions, NodeId, Store, groups_with_voter,
};
use marquee_services::ProviderClients;
use marquee_services::accounting::waiting_invoices;
use marquee_services::catalog::publishing::run_publishing_worker;
use marquee_services::holds::live::LiveUpdates;
use marquee_services::holds::unpaid_limit::UnpaidSeatLimiter;
use marquee_services::messaging::email_delivery::MessageSignal;
use marquee_services::operations::consistency_check;
use marquee_services::organizations::applications::run_application_worker;
use marquee_services::outbox::{Gateways, Outbox, TaskChannel};
use marquee_services::packages::renewal_notices;
use marquee_services::privacy::retention;
use marquee_services::reports::sales_totals::ChangedPerformances;
use marquee_services::reports::{sales_totals, view_counts};
use marquee_services::sales::SalesService;
use marquee_services::support::emails::SupportEmailSignal;
use marquee_services::tickets::codes::TicketKeys;
use marquee_services::webhooks::delivery;
use marquee_state::directory::DirectoryView;
use marquee_state::levels;
use marquee_state::machine::CommitListener;
use marquee_webhooks::{SmsPushRelay, WebhookClient};
use parking_lot::Mutex;
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

pub use self::assignments::{ReplicaAssignments, ReplicaHost};
pub use self::feeds::AvailabilityChanges;
pub(crate) use self::feeds::{run_availability_feed, run_state_feed};
pub(crate) use self::leadership::run_leadership_worker;
use self::router::{complete_router, pending_router};
pub use self::workers::GroupWorkers;

/// The number of synced log entries that a replica keeps if there is no archive.
const LOG_ENTRIES_KEPT: u64 = 256;

/// The dependencies shared by all group servers. A change of settings replaces the providers' clients.
pub struct GroupResources {
    /// This node's id.
    pub node: NodeId,
    /// The node's storage.
    pub store: Store,
    /// The network for Raft traffic.
    pub network: Arc<GroupNetwork>,
    /// State shared by the node's replicas.
    pub context: Arc<NodeContext>,
    /// State shared by the HTTP apps of all groups.
    pub shared: Arc<NodeState>,
    /// The node's clock, which is checked against the clocks of its peers.
    pub keeper: Arc<Timekeeper>,
    /// The payment gateways.
    pub gateways: Gateways,
    /// The e-mail sender, or `None` if e-mail is disabled.
    pub post: Option<Arc<Mailer>>,
    /// The sender of webhooks to organizers' endpoints, or `None` if they are disabled.
    pub sender: Option<Arc<WebhookClient>>,
    /// The SMS and push relay, or `None` if there is none.
    pub relay: Option<Arc<SmsPushRelay>>,
    /// The ticket signing keys.
    pub ticket_keys: Arc<TicketKeys>,
}

/// Owns this node's group servers and their background workers.
pub struct GroupManager {
    resources: GroupResources,
    providers: watch::Sender<Arc<ProviderClients>>,
    servers: Arc<GroupServers>,
    /// The workers of each open group, and the token that stops them.
    workers: Mutex<BTreeMap<GroupId, (TaskTracker, CancellationToken)>>,
    /// Read-locked while a group opens, so that it is not closed or deleted meanwhile.
    opening: tokio::sync::RwLock<()>,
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
#[derive(Clone, Default)]
struct WorkerWakers {
    /// Availability changed.
    sold: Arc<AvailabilityChanges>,
    /// Orders arrived from another group.
    arrived: Arc<ChangedPerformances>,
    /// Orders or performances changed.
    retention: Arc<retention::RetentionChanges>,
    /// A support agent replied.
    answered: Arc<SupportEmailSignal>,
    /// Webhooks are queued.
    reported: Arc<delivery::WebhookSignal>,
    /// E-mails are queued.
    written: Arc<MessageSignal>,
    /// Organizer announcements are queued.
    announced: Arc<MessageSignal>,
    /// SMS or push messages are queued.
    relayed: Arc<MessageSignal>,
}

impl GroupManager {
    /// Creates a manager with no open groups.
    #[must_use]
    pub fn new(resources: GroupResources) -> Arc<Self> {
        let GroupResources { context, shared, .. } = &resources;
        if !context.has_settings() {
            context.replace_settings(shared.settings.clone());
        }
        let mut providers = ProviderClients::default();
        providers.gateways.clone_from(&resources.gateways);
        providers.sends_email = resources.post.is_some();
        providers.mailer.clone_from(&resources.post);
        providers.bounce_secret.clone_from(&shared.mail_secret);
        providers.relay.clone_from(&resources.relay);
        providers.webhooks.clone_from(&resources.sender);
        providers.wallets = Arc::clone(&shared.wallets);
        Arc::new(Self {
            resources,
            providers: watch::Sender::new(Arc::new(providers)),
            servers: Arc::default(),
            workers: Mutex::default(),
            opening: tokio::sync::RwLock::default(),
            stopping: CancellationToken::new(),
        })
    }

    /// Applies the settings in effect and `providers` to all groups, including those that open later.
    pub(crate) fn reconfigure(&self, providers: ProviderClients) {
        let providers = Arc::new(providers);
        self.providers.send_replace(Arc::clone(&providers));
        for server in self.servers.all() {
            configure_group(&server.app, &providers);
        }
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
    pub async fn open_group(
        &self,
        group: GroupId,
        founds: bool,
        net: Option<&Arc<ClusterNetwork>>,
    ) -> Result<GroupServer, BuildError> {
        let _opening = self.opening.read().await;
        let resources = &self.resources;
        let shared = &resources.shared;
        let settings = resources.context.settings();
        let door = Arc::<TaskChannel>::default();
        let live = Arc::new(LiveUpdates::new(&resources.context.workers, Some(group)));
        let unpaid = Arc::new(UnpaidSeatLimiter::new(settings.cluster.selling.places_per_address));
        let bells = WorkerWakers::default();
        let mut options = GroupOptions::new(group, resources.node, resources.keeper.clock());
        options.timing = resources.keeper.watch_status();
        options.checked_clocks = Some(resources.keeper.watch_checked_clocks());
        options.commit_observer = Some(shared.metrics.commit_observer(group));
        options.commands_waiting_max = settings.limits.commands_waiting as usize;
        // `configure_group` sets a limit that can change while Raft runs.
        options.log_entries_kept = u64::MAX;
        if let Some(net) = net {
            let view = resources.context.views.current();
            let replicas = view.replicas(group).iter().copied();
            let others: Vec<_> = replicas.filter(|replica| *replica != resources.node).collect();
            options.timeouts = net.pace.initial_timeouts(&others);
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
        let listeners: Vec<Arc<dyn CommitListener>> = vec![
            // `unpaid` must be notified before `door`, which wakes the outbox. A buyer who learns that an
            // order is paid may place a new hold immediately, and the paid seats must no longer count toward
            // the unpaid-seat limit by then.
            Arc::clone(&unpaid) as _,
            Arc::clone(&door) as _,
            Arc::clone(&live) as _,
            Arc::clone(&bells.sold) as _,
            Arc::clone(&bells.written) as _,
            Arc::clone(&bells.arrived) as _,
            Arc::clone(&bells.retention) as _,
            Arc::clone(&bells.answered) as _,
            Arc::clone(&bells.announced) as _,
            Arc::clone(&bells.reported) as _,
            Arc::clone(&bells.relayed) as _,
        ];
        let replica = Replica::open(&resources.store, options, listeners).await?;
        resources.keeper.record_entry_time(replica.last_command_ms());
        if net.is_none() {
            let voters = replica.group().members().voters;
            if voters.len() > 1 {
                return Err(BuildError::OthersVote {
                    voters: voters.iter().map(ToString::to_string).collect(),
                });
            }
            resources.keeper.check_without_peers();
            if !resources.keeper.needs_confirmation() {
                // A standalone node has no peers to wait for, so raise the feature level before the first
                // sale.
                replica.raise_feature_level().await?;
            }
        }
        warn_on_limit_mismatch(&replica);
        let outbox = Outbox::new(replica.clone(), Gateways::new(), door);
        outbox.set_metadata_secret(resources.shared.request_secret.as_slice());
        outbox.set_cluster_tag(resources.shared.form_secret.as_slice());
        let ticket_keys = Arc::clone(&resources.ticket_keys);
        let app = App::new(AppState {
            shared: Arc::clone(shared),
            outbox: outbox.clone(),
            selling: SalesService::new(replica.clone(), live, unpaid, ticket_keys, &settings.cluster),
            seat_maps: SeatMapCache::default(),
            views: Arc::default(),
            devices: Arc::default(),
            replica,
        });
        outbox.set_sales_service(app.selling.clone());
        // The replica already takes part in Raft, so it must answer other nodes while its router is built.
        let (finished, router) = pending_router();
        {
            // The borrow blocks `reconfigure` until it can find this server.
            let providers = self.providers.borrow();
            configure_group(&app, &providers);
            self.servers.add(GroupServer { router, app: app.clone() });
        }
        self.start_workers(&app, outbox, &bells, net);
        // Unlike `spawn_blocking`, this cannot be canceled while the group is half open.
        let router = run_in_place(|| complete_router(&app))?;
        let server = GroupServer { router, app };
        self.servers.add(server.clone());
        _ = finished.send(server.router.clone());
        Ok(server)
    }

    /// Starts a group's background workers: those that the simulator runs too, and then the rest. This is a separate
    /// function because each future is built on the stack, which would overflow if combined with opening the group.
    fn start_workers(
        &self,
        app: &App,
        outbox: Outbox,
        bells: &WorkerWakers,
        net: Option<&Arc<ClusterNetwork>>,
    ) {
        let resources = &self.resources;
        let replica = &app.replica;
        let settings = app.settings();
        let mut workers = GroupWorkers::new(resources.node, replica.clone(), self.stopping.child_token());
        if let Some(net) = net {
            let wanted = settings.cluster.replication.replicas.into();
            workers = workers.in_cluster(Arc::clone(net) as _, net.gossip.clone(), net.feed.clone(), wanted);
            workers.membership = Some(Arc::clone(&net.belonging));
        }
        workers.start(outbox, Arc::clone(&bells.sold), settings.cluster.mail.is_enabled());
        workers.spawn(consistency_check::run_consistency_worker(
            replica.clone(),
            Arc::clone(&resources.shared.violations),
        ));
        workers.spawn_for_leader(sales_totals::run_sales_count_worker(
            replica.clone(),
            Arc::clone(&bells.arrived),
        ));
        workers.spawn_for_leader(retention::run_incremental_retention_worker(
            replica.clone(),
            settings.cluster.retention,
            Arc::clone(&bells.retention),
        ));
        workers.spawn_for_leader(run_application_worker(replica.clone(), settings.cluster.mail.is_enabled()));
        workers.spawn_for_leader(marquee_cluster::limits::follow_settings(replica.clone()));
        workers.spawn_for_leader(waiting_invoices::run_invoice_worker(app.selling.clone()));
        workers.spawn_for_leader(renewal_notices::run_renewal_worker(app.selling.clone()));
        workers.spawn_for_leader(waiting_room::run_room_worker(replica.clone()));
        if replica.id().0 == resources.node.0 {
            // The node's own group stays open for as long as the node runs.
            workers.spawn(replica.clone().follow_leader_while_replaced());
            let context = Arc::clone(&resources.context);
            workers.spawn_for_leader(waiting_room::run_report_worker(
                context,
                replica.id(),
                resources.keeper.clock(),
            ));
        }
        workers.spawn_for_leader(devices::run_device_workers(app.clone()));
        workers.spawn_for_leader(view_counts::run_view_count_worker(replica.clone(), Arc::clone(&app.views)));
        workers.spawn_for_leader(run_publishing_worker(replica.clone()));
        provider_workers::start(&workers, app, &self.providers.subscribe(), bells);
        workers.spawn(feeds::run_availability_backfill(replica.clone(), Arc::clone(&bells.sold)));
        if net.is_some() {
            workers.spawn_for_leader(run_shard_move_worker(replica.clone()));
        }
        self.workers.lock().insert(replica.id(), (workers.tasks, workers.stopping));
    }

    /// Starts the background tasks that adapt the Raft timeouts, detect dead leaders, and open and close
    /// replicas. A replica is opened when the cluster directory assigns its group to this node, or when a peer
    /// sends a Raft message for that group.
    pub(crate) fn watch_assignments(self: &Arc<Self>, net: &Arc<ClusterNetwork>) {
        let servers = Arc::clone(&self.servers);
        let homes = move || servers.all().into_iter().map(|server| server.app.replica.clone()).collect();
        let worker = self.resources.context.workers.register(None, "raft-timeouts");
        let paced = Arc::clone(net);
        net.spawn(async move {
            worker.run(|| adaptive_timeouts::run_timeout_tuner(Arc::clone(&paced), &homes)).await
        });
        let context = Arc::clone(&self.resources.context);
        let watched = Arc::clone(net);
        let worker = context.workers.register(None, "dead-leaders");
        net.spawn(async move {
            worker
                .run(|| dead_leaders::run_dead_leader_detector(Arc::clone(&watched), Arc::clone(&context)))
                .await
        });
        let GroupResources { node, store, network, context, .. } = &self.resources;
        let host = Arc::new(ServerHost { groups: Arc::clone(self), net: Arc::clone(net) });
        let assignments = ReplicaAssignments::new(*node, store.clone(), Arc::clone(context), host);
        for worker in assignments.into_workers(network) {
            net.spawn(worker);
        }
    }

    async fn stop_workers(&self, group: GroupId) {
        let Some((tasks, stopping)) = self.workers.lock().get(&group).cloned() else { return };
        stopping.cancel();
        tasks.close();
        tasks.wait().await;
    }

    /// Stops the workers, then closes the groups.
    pub async fn close(&self) {
        self.resources.context.workers.drain_groups().await;
        self.stopping.cancel();
        for server in self.servers.all() {
            self.stop_workers(server.app.replica.id()).await;
        }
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

/// Runs each replica with its HTTP server.
struct ServerHost {
    groups: Arc<GroupManager>,
    net: Arc<ClusterNetwork>,
}

impl ReplicaHost for ServerHost {
    fn replicas(&self) -> Vec<Replica> {
        self.groups.servers.all().into_iter().map(|server| server.app.replica.clone()).collect()
    }

    fn is_open(&self, group: GroupId) -> bool {
        self.groups.servers.server(group).is_some()
    }

    fn opening_lock(&self) -> &tokio::sync::RwLock<()> {
        &self.groups.opening
    }

    fn open(&self, group: GroupId) -> BoxFuture<'_, Result<(), String>> {
        Box::pin(async move {
            let server = self.groups.open_group(group, false, Some(&self.net)).await;
            server.map(drop).map_err(|error| error.to_string())
        })
    }

    fn close(&self, replica: Replica) -> BoxFuture<'_, ()> {
        Box::pin(async move {
            let group = replica.id();
            self.groups.stop_workers(group).await;
            // Remove the server last, so that the group cannot be reopened while it is closing.
            replica.close().await;
            self.groups.servers.remove(group);
        })
    }
}

/// Applies the settings in effect and `providers` to a group's services.
fn configure_group(app: &App, providers: &Arc<ProviderClients>) {
    let settings = app.settings();
    let cluster = &settings.cluster;
    let archive = &settings.cluster.archive;
    let log_entries = if archive.location.is_some() { archive.log_entries } else { LOG_ENTRIES_KEPT };
    app.replica.group().limit_log_entries(log_entries);
    if app.net.as_ref().is_some_and(|net| net.belonging.is_confined()) {
        app.outbox.relay_gateway_calls(cluster.payments.via_full_node);
    }
    app.outbox.set_providers(Arc::clone(providers));
    app.selling.apply_settings(cluster, providers);
}

/// Logs a warning if the hold limits in the configuration file differ from those stored in the group. The
/// file's values apply only when a cluster is created.
fn warn_on_limit_mismatch(replica: &Replica) {
    if marquee_cluster::settings::SettingsFile::exists(&replica.context().settings().storage.data_dir) {
        // The leader applies the replicated limits.
        return;
    }
    let group = replica.status().limits;
    let named = replica.initial_limits();
    let named = Limits { ahead_ms: group.map_or(0, |group| group.ahead_ms), ..named };
    if let Some(group) = group.filter(|group| *group != named) {
        tracing::warn!(
            group = %replica.id(),
            places_per_hold = group.places_per_hold_max,
            holds_per_buyer = group.holds_per_holder_max,
            "the limits in cluster.selling differ from the cluster's and are ignored: they only apply \
             when a cluster is created; change them with `marquee cluster set NAME=NUMBER`"
        );
    }
}

/// Returns the Raft groups that a node must open: those that the cluster directory assigns to it, and those
/// in which it was a voter at startup (`votes`). The second set is needed because the group that stores the
/// directory must elect a leader before the directory is up to date, and because a group's membership may lag
/// behind the directory.
#[must_use]
pub fn groups_to_open(view: &DirectoryView, votes: &BTreeSet<GroupId>, node: NodeId) -> BTreeSet<GroupId> {
    let groups = view.groups().values().filter(|group| group.replicas.contains(&node));
    let votes = votes.iter().copied().filter(|group| !view.is_written_off(*group));
    groups.map(|group| group.id).chain(votes).collect()
}

/// Returns the groups in which a node is a voter, according to its storage.
#[must_use]
pub fn voter_groups(store: &Store, node: NodeId) -> BTreeSet<GroupId> {
    groups_with_voter(store, node).unwrap_or_else(|error| {
        tracing::error!(%error, "failed to read the groups in which this node is a voter");
        BTreeSet::new()
    })
}

/// Returns whether this node should open a group for which a peer sent a message. True unless the directory
/// assigns the group only to other nodes, or has written it off.
#[must_use]
pub fn should_open_group(view: &DirectoryView, group: GroupId, node: NodeId) -> bool {
    !view.is_written_off(group)
        && view.groups().get(&group).is_none_or(|known| known.replicas.contains(&node))
}

#[cfg(test)]
mod tests {
    use marquee_state::directory::DIRECTORY_GROUP;

    use super::*;

    #[tokio::test]
    async fn voter_opens_its_replica_without_a_directory() {
        let (_home, store) = Replica::in_memory().await;
        let votes = voter_groups(&store, NodeId(1));
        assert_eq!(
            groups_to_open(&DirectoryView::default(), &votes, NodeId(1)),
            BTreeSet::from([DIRECTORY_GROUP])
        );
        assert_eq!(voter_groups(&store, NodeId(2)), BTreeSet::new(), "node 2 is not a voter");
    }
}
