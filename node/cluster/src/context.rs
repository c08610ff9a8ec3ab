//! State shared by a node's replicas: cached public data, the client for other leaders, and the replicas
//! themselves.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use bytes::Bytes;
use futures_util::future::join_all;
use marquee_compile_once::compile_once;
use marquee_config::{CatalogQuotas, Settings, SettingsSource, ShopNames};
use marquee_ledger::store::command_log::ChainLink;
use marquee_ledger::{AccountId, EventId, FatalError, Order, OrderId, PerformanceId};
use marquee_replication::{GroupId, Level, NodeId};
use marquee_state::accounts::event_lists::EventList;
use marquee_state::accounts::{Account, EmailAddress, Follow, Revocations, shard_of};
use marquee_state::catalog::cache::CatalogIndex;
use marquee_state::catalog::{CatalogCache, CreatedEntity, Outcome};
use marquee_state::directory::{DIRECTORY_GROUP, SHARD_COUNT, SharedDirectoryView};
use marquee_state::levels;
use marquee_state::machine::Answer;
use marquee_state::partition::Partition;
use marquee_state::reviews::Review;
use marquee_state::secret_files::SecretFiles;
use parking_lot::{Mutex, RwLock};
use tokio::sync::watch;
use tokio::time::Instant;

use super::migration::progress::MoveTracker;
use super::public_cache::PublicCache;
use super::queries::accounts::{
    AccountByEmail, AccountById, AccountOrdersQuery, AccountReviewsQuery, EventListsQuery, FollowsQuery,
};
use super::queries::stored_orders::{OrderedPerformancesQuery, OrdersByIdQuery};
use super::queries::venues::VenueStateQuery;
use super::queries::{Query, RemoteQuery};
use super::rpc::leader_client::{LeaderClient, RpcError};
use super::rpc::{GroupStatus, Reply, RpcRequest};
use crate::box_office::assignments::Assignments;
use crate::box_office::venue_secrets::VenueSecrets;
use crate::load::LoadShedder;
use crate::load::pacing::Pacer;
use crate::load::sales_rush::RushDetector;
use crate::payments::merchant_signals::MerchantSignals;
use crate::payments::provider_lookup::KnownProviders;
use crate::payments::webhook_secrets::CreatedWebhookSecrets;
use crate::placement::planning::repair::Wait;
use crate::placement::shard_moves::DeliveriesInFlight;
use crate::replica::{Clock, Failure, Replica};
use crate::rpc::move_retry;
use crate::rpc::move_retry::{AttemptOutcome, retry_while_moving};
use crate::settings::SettingsStore;
use crate::trace::OrderTraces;
use crate::waiting_room::LeaderRooms;
use crate::workers::Workers;

/// Timeout for a command or query sent to another group's leader.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(8);
/// Timeout for looking up an e-mail address in groups other than the one that it hashes to. Sign-ups wait for
/// this lookup, so a group without a leader must not block them.
const EMAIL_LOOKUP_TIMEOUT: Duration = Duration::from_secs(1);
/// Pause before a query for a moving account shard is retried.
const SHARD_RETRY_DELAY: Duration = Duration::from_millis(25);
/// How long to wait for a write made on another node to appear in the local cache.
const CACHE_SYNC_TIMEOUT: Duration = Duration::from_secs(3);

/// State shared by all replicas and services of a node.
pub struct NodeContext {
    /// The catalog in memory.
    pub copy: Arc<CatalogCache>,
    /// The directory in memory.
    pub views: Arc<SharedDirectoryView>,
    /// Revoked sessions.
    pub revocations: Arc<Revocations>,
    /// Keeps the cached catalog, directory and revoked sessions up to date.
    pub spread: Arc<PublicCache>,
    /// Client for requests to group leaders.
    pub home_client: Arc<LeaderClient>,
    /// Progress of the venue moves that this node coordinates.
    pub moves: MoveTracker,
    /// The deliveries that a shard move waits for.
    pub deliveries: DeliveriesInFlight,
    /// Detects a rush of sales on this node.
    pub rush: RushDetector,
    /// Limits the rate of bulk work on this node.
    pub pacer: Pacer,
    /// The signs that a seller cannot be paid.
    pub merchants: MerchantSignals,
    /// The waiting rooms of the groups that this node leads.
    pub rooms: LeaderRooms,
    /// The requests whose traces the background work of recent orders continues.
    pub traces: OrderTraces,
    /// The background workers of this node and its groups.
    pub workers: Workers,
    /// The work that this node is shedding.
    pub load: LoadShedder,
    /// The work that self-repair has postponed, while this node leads the directory.
    pub(crate) repair_waits: Mutex<Vec<Wait>>,
    pub(crate) venue_secrets: VenueSecrets,
    homes: RwLock<BTreeMap<GroupId, Replica>>,
    assignments: RwLock<Arc<Assignments>>,
    price_rule: RwLock<Option<PriceValidator>>,
    has_test_payments: AtomicBool,
    has_gateway: AtomicBool,
    created_webhook_secrets: Mutex<CreatedWebhookSecrets>,
    is_restore_unconfirmed: Arc<AtomicBool>,
    config_argument: OnceLock<String>,
    settings_source: OnceLock<SettingsSource>,
    secret_files: OnceLock<SecretFiles>,
    settings_store: OnceLock<Arc<SettingsStore>>,
    catalog_quotas: OnceLock<CatalogQuotas>,
    settings: RwLock<Arc<Settings>>,
    has_settings: AtomicBool,
    settings_changes: watch::Sender<()>,
    /// Locked before `settings`.
    pub(crate) providers: RwLock<KnownProviders>,
}

/// The result of [`NodeContext::reachable_orders`]. Both lists are sorted newest first.
#[derive(Debug, Default)]
pub struct ReachableOrders {
    /// The orders of the groups that responded.
    pub orders: Vec<(Order, Option<ChainLink>)>,
    /// The orders whose groups did not respond.
    pub unavailable: Vec<OrderId>,
}

/// Checks whether the payment gateway accepts a price, given in minor units of a currency. The error is the
/// reason.
pub type PriceValidator = fn(i64, &str) -> Result<(), String>;

impl NodeContext {
    /// Creates a context from its components.
    #[must_use]
    pub fn new(
        copy: Arc<CatalogCache>,
        views: Arc<SharedDirectoryView>,
        revocations: Arc<Revocations>,
        spread: Arc<PublicCache>,
        home_client: Arc<LeaderClient>,
    ) -> Arc<Self> {
        Arc::new(Self {
            copy,
            views,
            revocations,
            spread,
            home_client,
            moves: MoveTracker::default(),
            deliveries: DeliveriesInFlight::default(),
            rush: RushDetector::default(),
            pacer: Pacer::default(),
            merchants: MerchantSignals::default(),
            rooms: LeaderRooms::default(),
            traces: OrderTraces::default(),
            workers: Workers::default(),
            load: LoadShedder::default(),
            repair_waits: Mutex::default(),
            venue_secrets: VenueSecrets::default(),
            homes: RwLock::default(),
            assignments: RwLock::default(),
            price_rule: RwLock::default(),
            has_test_payments: AtomicBool::new(false),
            has_gateway: AtomicBool::new(true),
            created_webhook_secrets: Mutex::default(),
            is_restore_unconfirmed: Arc::default(),
            config_argument: OnceLock::new(),
            settings_source: OnceLock::new(),
            secret_files: OnceLock::new(),
            settings_store: OnceLock::new(),
            catalog_quotas: OnceLock::new(),
            settings: RwLock::default(),
            has_settings: AtomicBool::new(false),
            settings_changes: watch::Sender::new(()),
            providers: RwLock::default(),
        })
    }

    /// Returns this node's copy of the assignments of box offices. It lags by about a second, or for as long as the node is
    /// offline.
    #[must_use]
    pub fn assignments(&self) -> Arc<Assignments> {
        Arc::clone(&self.assignments.read())
    }

    pub(crate) fn replace_assignments(&self, assignments: Assignments) {
        *self.assignments.write() = Arc::new(assignments);
    }

    /// Sets the store of the replicated settings. Only the first call has an effect.
    pub fn set_settings_store(&self, store: Arc<SettingsStore>) {
        self.settings_store.get_or_init(|| store);
    }

    /// Returns the store of the replicated settings, which a cluster member has while it serves requests.
    #[must_use]
    pub fn settings_store(&self) -> Option<Arc<SettingsStore>> {
        self.settings_store.get().cloned()
    }

    pub(crate) fn has_replicated_settings(&self) -> bool {
        self.settings_store.get().is_some_and(|store| store.version() > 0)
    }

    /// Sets the result of [`config_argument`](Self::config_argument). Only the first call has an effect.
    pub fn set_config_argument(&self, argument: String) {
        self.config_argument.get_or_init(|| argument);
    }

    /// Returns the value of `--config` for commands that an operator should run on this node: the absolute path of its
    /// configuration file, quoted for a shell, or `FILE` if it has none.
    #[must_use]
    pub fn config_argument(&self) -> &str {
        self.config_argument.get().map_or("FILE", String::as_str)
    }

    /// Sets the result of [`settings_source`](Self::settings_source). Only the first call has an effect.
    pub fn set_settings_source(&self, source: SettingsSource) {
        self.settings_source.get_or_init(|| source);
    }

    /// Returns the configuration file as it was when the node started, if that is a regular file.
    #[must_use]
    pub fn settings_source(&self) -> Option<&SettingsSource> {
        self.settings_source.get()
    }

    /// Sets how the node reads and writes its secret files. Only the first call has an effect.
    pub fn set_secret_files(&self, files: SecretFiles) {
        self.secret_files.get_or_init(|| files);
    }

    /// Returns access to the secret files with the storage key that the node started with. The key's source may
    /// have changed or disappeared since then.
    #[must_use]
    pub fn secret_files(&self) -> SecretFiles {
        self.secret_files.get().cloned().unwrap_or_default()
    }

    /// Sets the gateway's price check. Until then, every price is accepted.
    pub fn set_price_validator(&self, rule: PriceValidator) {
        self.price_rule.write().get_or_insert(rule);
    }

    /// Replaces or removes the price check, after a change of gateway.
    pub fn replace_price_validator(&self, rule: Option<PriceValidator>) {
        *self.price_rule.write() = rule;
    }

    /// Returns whether the gateway in effect moves no money.
    #[must_use]
    pub fn has_test_payments(&self) -> bool {
        self.has_test_payments.load(Ordering::Relaxed)
    }

    /// Sets the result of [`has_test_payments`](Self::has_test_payments).
    pub fn set_test_payments(&self, is_test_mode: bool) {
        self.has_test_payments.store(is_test_mode, Ordering::Relaxed);
    }

    /// Returns whether this node's settings, or those that it inherits, turn the payment gateway off.
    #[must_use]
    pub fn is_gateway_turned_off(&self) -> bool {
        self.settings().cluster.payments.is_off() || self.providers.read().inherits_no_gateway()
    }

    /// Returns whether a payment gateway is in effect. It follows
    /// [`is_gateway_turned_off`](Self::is_gateway_turned_off) once the clients are replaced.
    #[must_use]
    pub fn has_gateway(&self) -> bool {
        self.has_gateway.load(Ordering::Relaxed)
    }

    /// Sets the result of [`has_gateway`](Self::has_gateway).
    pub fn set_has_gateway(&self, has_gateway: bool) {
        self.has_gateway.store(has_gateway, Ordering::Relaxed);
    }

    /// Checks that the payment gateway accepts a price.
    ///
    /// # Errors
    /// The reason, if the gateway would reject it.
    pub fn check_price(&self, minor: i64, currency: &str) -> Result<(), String> {
        self.price_rule.read().map_or(Ok(()), |rule| rule(minor, currency))
    }

    /// Returns the settings in effect, or the defaults until they are set. `[cluster.*]` can change at any
    /// time, so keep the result for one operation only.
    #[must_use]
    pub fn settings(&self) -> Arc<Settings> {
        Arc::clone(&self.settings.read())
    }

    /// Returns whether settings were ever put into effect. That is so on every real node.
    #[must_use]
    pub fn has_settings(&self) -> bool {
        self.has_settings.load(Ordering::Acquire)
    }

    /// Reads a setting in effect. Returns `fallback` in a context without settings, such as a simulated node's.
    pub fn setting_or<T>(&self, fallback: T, read: impl FnOnce(&marquee_config::Cluster) -> T) -> T {
        if self.has_settings() { read(&self.settings().cluster) } else { fallback }
    }

    /// Returns the shop's public host names under the settings in effect.
    #[must_use]
    pub fn shop_names(&self) -> ShopNames {
        ShopNames::new(&self.settings())
    }

    /// Returns the secrets of the webhook endpoints that the cluster has created, as far as this node has loaded them.
    #[must_use]
    pub fn created_webhook_secrets(&self) -> CreatedWebhookSecrets {
        self.created_webhook_secrets.lock().clone()
    }

    /// Sets [`Self::created_webhook_secrets`], and notifies the watchers of the settings if they have changed.
    pub fn set_created_webhook_secrets(&self, secrets: CreatedWebhookSecrets) {
        let mut current = self.created_webhook_secrets.lock();
        if *current != secrets {
            *current = secrets;
            self.settings_changes.send_replace(());
        }
    }

    /// Returns whether this node was restored, and no operator has confirmed that it replaces the old cluster. It may
    /// then be a rehearsal beside that cluster, so it must change nothing outside itself.
    #[must_use]
    pub fn is_restore_unconfirmed(&self) -> bool {
        self.is_restore_unconfirmed.load(Ordering::Relaxed)
    }

    /// Returns the flag behind [`Self::is_restore_unconfirmed`], for a client that has no context.
    #[must_use]
    pub fn unconfirmed_restore_flag(&self) -> Arc<AtomicBool> {
        Arc::clone(&self.is_restore_unconfirmed)
    }

    /// Sets [`Self::is_restore_unconfirmed`], and notifies the watchers of the settings.
    pub fn set_restore_unconfirmed(&self, is_unconfirmed: bool) {
        self.is_restore_unconfirmed.store(is_unconfirmed, Ordering::Relaxed);
        self.settings_changes.send_replace(());
    }

    /// Returns once this node may send messages to the outside, which is at once unless it was restored.
    pub async fn wait_for_restore_confirmation(&self) {
        // The sender lives as long as this context.
        _ = self.watch_settings().wait_for(|()| !self.is_restore_unconfirmed()).await;
    }

    /// Returns a receiver that is notified of every later replacement of the settings.
    #[must_use]
    pub fn watch_settings(&self) -> watch::Receiver<()> {
        self.settings_changes.subscribe()
    }

    /// Puts validated settings into effect. Only `[cluster.*]` may differ from the start-up values. Watchers
    /// are notified even if the settings are equal, because the content of a secret may have changed.
    pub fn replace_settings(&self, mut settings: Settings) {
        let mut providers = self.providers.write();
        providers.configure(&mut settings.cluster);
        *self.settings.write() = Arc::new(settings);
        self.has_settings.store(true, Ordering::Release);
        self.settings_changes.send_replace(());
    }

    /// Changes the known providers, and puts the settings that follow from them into effect.
    pub(crate) fn update_providers(&self, update: impl FnOnce(&mut KnownProviders)) {
        let mut providers = self.providers.write();
        update(&mut providers);
        providers.complete(&mut Arc::make_mut(&mut self.settings.write()).cluster);
        self.settings_changes.send_replace(());
    }

    /// Returns whether this node queues its venues' e-mails. It does unless it knows that no node sends them.
    #[must_use]
    pub fn queues_email(&self) -> bool {
        self.providers.read().queues_email()
    }

    /// Changes some of this node's own settings, and keeps those that it inherits.
    pub fn change_settings(&self, change: impl FnOnce(&mut Settings)) {
        let mut providers = self.providers.write();
        let mut settings = Settings::clone(&self.settings());
        providers.reset(&mut settings.cluster);
        change(&mut settings);
        providers.configure(&mut settings.cluster);
        *self.settings.write() = Arc::new(settings);
        self.settings_changes.send_replace(());
    }

    /// Overrides the quotas of `cluster.catalog`. Only the first call has an effect.
    pub fn set_catalog_quotas(&self, quotas: CatalogQuotas) {
        self.catalog_quotas.get_or_init(|| quotas);
    }

    /// Returns the quotas that catalog writes are checked against before they are proposed.
    #[must_use]
    pub fn catalog_quotas(&self) -> CatalogQuotas {
        self.catalog_quotas.get().copied().unwrap_or_else(|| self.settings().cluster.catalog)
    }

    /// Creates the context of a standalone node.
    #[must_use]
    pub fn standalone(clock: Clock) -> Arc<Self> {
        let copy = Arc::default();
        let views = Arc::default();
        let revocations = Arc::default();
        let spread = PublicCache::new(Arc::clone(&copy), Arc::clone(&views), Arc::clone(&revocations), clock);
        let home_client = LeaderClient::new(NodeId(1), None, Arc::clone(&views));
        Self::new(copy, views, revocations, spread, home_client)
    }

    /// Returns this node's replica of `group`, if it has one.
    #[must_use]
    pub fn replica(&self, group: GroupId) -> Option<Replica> {
        self.homes.read().get(&group).cloned()
    }

    /// Returns all replicas on this node.
    #[must_use]
    pub fn replicas(&self) -> Vec<Replica> {
        self.homes.read().values().cloned().collect()
    }

    pub(crate) fn add_replica(&self, replica: Replica) {
        self.homes.write().insert(replica.id(), replica);
    }

    /// Unregisters a replica. A registered replica keeps this context alive.
    pub fn remove_replica(&self, group: GroupId) {
        self.homes.write().remove(&group);
    }

    /// Returns the group that owns a partition (a venue or an account shard). `here` is the caller's own
    /// group.
    #[must_use]
    pub fn owning_group(&self, owner: Partition, here: GroupId) -> GroupId {
        owner.group(&self.views.current(), here)
    }

    /// Sends a command to a group's leader. Set `again` if the command is safe to retry.
    ///
    /// # Errors
    /// If the request fails or times out.
    #[compile_once]
    pub async fn send_command(&self, group: GroupId, command: Bytes, again: bool) -> Result<Answer, Failure> {
        self.send_slow_command(group, command, again, REQUEST_TIMEOUT).await
    }

    /// Like [`send_command`](Self::send_command), but a leader that has the command gets `timeout` to respond.
    pub(crate) async fn send_slow_command(
        &self,
        group: GroupId,
        command: Bytes,
        again: bool,
        timeout: Duration,
    ) -> Result<Answer, Failure> {
        let now = Instant::now();
        let request = RpcRequest::Command(command.clone());
        let sent = self.home_client.send_with_deadlines(
            group,
            &request,
            now + REQUEST_TIMEOUT,
            now + timeout,
            again,
        );
        let reply = sent.await?.reply;
        let Reply::Answer(answer) = reply else { return Err(reply_to_failure(group, reply)) };
        Answer::decode(&answer, &command).map_err(|error| {
            Failure::Broken(FatalError::Damaged { what: format!("response from group {group}: {error}") })
        })
    }

    /// Runs a query on a group's leader. A query about one account shard follows the shard if it moves.
    ///
    /// # Errors
    /// If the request fails or times out, or [`Failure::TooNew`] if the leader's version lacks the query.
    pub async fn query<Q: RemoteQuery>(&self, group: GroupId, query: Q) -> Result<Q::Answer, Failure> {
        let (group, reply) = self.send_query(group, query.to_request(), query.shards()).await?;
        self.trusted_answer::<Q>(group, &reply)
    }

    /// Like [`query`](Self::query), for the group that owns `partition`, and follows it if it moves.
    /// [`Partition::Here`] addresses the group `here`.
    ///
    /// # Errors
    /// See [`query`](Self::query).
    pub async fn query_owner<Q: RemoteQuery>(
        &self,
        here: GroupId,
        partition: Partition,
        query: Q,
    ) -> Result<Q::Answer, Failure> {
        let (group, reply) = self.send_to_owner(here, partition, query.to_request()).await?;
        self.trusted_answer::<Q>(group, &reply)
    }

    pub(crate) fn trusted_answer<Q: RemoteQuery>(
        &self,
        group: GroupId,
        reply: &Reply,
    ) -> Result<Q::Answer, Failure> {
        let answer = Q::decode_answer(reply)?;
        if Q::is_answer_trusted(&answer, &self.views.current(), group) {
            Ok(answer)
        } else {
            Err(reject_untrusted(group))
        }
    }

    #[compile_once]
    pub(crate) async fn send_to_owner(
        &self,
        here: GroupId,
        partition: Partition,
        request: RpcRequest,
    ) -> Result<(GroupId, Reply), Failure> {
        self.retry_during_move(|| {
            self.send_once(self.owning_group(partition, here), &request, Instant::now() + REQUEST_TIMEOUT)
        })
        .await
    }

    #[compile_once]
    async fn send_query(
        &self,
        mut group: GroupId,
        request: RpcRequest,
        shards: Vec<u32>,
    ) -> Result<(GroupId, Reply), Failure> {
        let deadline = Instant::now() + REQUEST_TIMEOUT;
        let move_deadline = move_retry::default_deadline();
        loop {
            let result = self.send_once(group, &request, deadline).await;
            if !matches!(result, Err(Failure::Moved { .. }))
                || shards.len() != 1
                || Instant::now() >= move_deadline
            {
                return result;
            }
            tokio::time::sleep(SHARD_RETRY_DELAY).await;
            group = self.views.current().group_of_shard(shards[0]);
        }
    }

    /// Returns the reply that has the query's result, and the group that gave it.
    async fn send_once(
        &self,
        group: GroupId,
        query: &RpcRequest,
        deadline: Instant,
    ) -> Result<(GroupId, Reply), Failure> {
        match self.home_client.send(group, query, deadline, true).await?.reply {
            result @ (Reply::Found(_) | Reply::Answer(_)) => Ok((group, result)),
            other @ (Reply::Http(_)
            | Reply::NotHome { .. }
            | Reply::Moved
            | Reply::Unknown
            | Reply::Overloaded
            | Reply::TooLarge
            | Reply::Failed(_)
            | Reply::Seats
            | Reply::Nothing) => Err(reply_to_failure(group, other)),
        }
    }

    /// Returns a group's status and whether it came from the leader. If the leader does not respond within
    /// `wait`, falls back to the local replica, if there is one.
    #[compile_once]
    pub async fn group_status(&self, group: GroupId, wait: Duration) -> Option<(GroupStatus, bool)> {
        let request = RpcRequest::Query(Query::GROUP_STATUS);
        let asked = self.home_client.send(group, &request, Instant::now() + wait, true);
        if let Ok(Ok(response)) = tokio::time::timeout(wait, asked).await
            && let Some(status) = GroupStatus::from_reply(&response.reply)
        {
            return Some((status, true));
        }
        self.replica(group).map(|replica| (replica.status(), false))
    }

    /// Returns a group's status from a leader that a quorum has just confirmed. A replica that has applied the
    /// status's `applied_index` has every write that was acknowledged before the call.
    pub async fn confirmed_group_status(&self, group: GroupId) -> Option<GroupStatus> {
        // Every query except the status passes a read barrier. Nodes of all versions know this one.
        self.query(group, VenueStateQuery(0)).await.ok()?;
        let (status, is_from_leader) = self.group_status(group, REQUEST_TIMEOUT).await?;
        is_from_leader.then_some(status)
    }

    /// Fetches an account from its group's leader.
    ///
    /// # Errors
    /// If the request fails or times out.
    pub async fn account(&self, here: GroupId, id: AccountId) -> Result<Option<Account>, Failure> {
        let group = self.owning_group(Partition::Shard(id.partition()), here);
        let account = self.query(group, AccountById(id)).await?;
        Ok(account.map(|account| *account))
    }

    /// Looks up an account by e-mail address.
    ///
    /// # Errors
    /// If a request fails or times out.
    #[compile_once]
    pub async fn account_by_email(
        &self,
        here: GroupId,
        email: &EmailAddress,
    ) -> Result<Option<Account>, Failure> {
        loop {
            let view = self.views.current();
            if let Some(account) = self.find_account_in_known_groups(here, email).await? {
                return Ok(Some(account));
            }
            // A query by e-mail address names no shard, so a group cannot tell that this node's shard map is outdated.
            // A query by id waits until the map has the shard's owner.
            self.account(here, AccountId::from_parts(0, shard_of(email), 0)).await?;
            if self.views.current().shards() == view.shards() {
                return Ok(None);
            }
        }
    }

    async fn find_account_in_known_groups(
        &self,
        here: GroupId,
        email: &EmailAddress,
    ) -> Result<Option<Account>, Failure> {
        let group = self.owning_group(Partition::Shard(shard_of(email)), here);
        let moved = match self.query(group, AccountByEmail(email.folded())).await {
            Ok(Some(account)) => return Ok(Some(*account)),
            Ok(None) => None,
            // The account's shard is moving, so another group may have the current copy.
            Err(moved @ Failure::Moved { .. }) => Some(moved),
            Err(failure) => return Err(failure),
        };
        match (self.find_account_in_other_groups(here, email).await?, moved) {
            (None, Some(moved)) => Err(moved),
            (account, _) => Ok(account),
        }
    }

    /// Looks up an account by e-mail address in all groups except the one that the e-mail address hashes to.
    /// An account stays in its original shard when its e-mail address changes.
    ///
    /// # Errors
    /// If no group has the account and at least one did not respond.
    #[compile_once]
    pub async fn find_account_in_other_groups(
        &self,
        here: GroupId,
        email: &EmailAddress,
    ) -> Result<Option<Account>, Failure> {
        let own = self.owning_group(Partition::Shard(shard_of(email)), here);
        let view = self.views.current();
        let mut all: BTreeSet<GroupId> = (0..SHARD_COUNT).map(|shard| view.group_of_shard(shard)).collect();
        all.extend(view.shards().moving.iter().flat_map(|moving| [moving.from, moving.to]));
        let ask = |group| async move {
            let asked = self.query(group, AccountByEmail(email.folded()));
            tokio::time::timeout(EMAIL_LOOKUP_TIMEOUT, asked).await.unwrap_or(Err(Failure::OutcomeUnknown))
        };
        let mut unheard = None;
        for answer in join_all(all.into_iter().filter(|group| *group != own).map(ask)).await {
            match answer {
                Ok(Some(account)) => return Ok(Some(*account)),
                Ok(None) => {}
                // `Moved` means that the account exists, so it outranks other failures.
                Err(_) if matches!(unheard, Some(Failure::Moved { .. })) => {}
                Err(failure) => unheard = Some(failure),
            }
        }
        unheard.map_or(Ok(None), Err)
    }

    /// Looks up an account by each of these forms of an e-mail address in turn ([`EmailAddress::lookup_forms`]).
    ///
    /// # Errors
    /// If a request fails or times out.
    #[compile_once]
    pub async fn account_by_any_email(
        &self,
        here: GroupId,
        forms: &[EmailAddress],
    ) -> Result<Option<Account>, Failure> {
        for form in forms {
            if let Some(account) = self.account_by_email(here, form).await? {
                return Ok(Some(account));
            }
        }
        Ok(None)
    }

    /// Fetches everything that an account follows.
    ///
    /// # Errors
    /// If the request fails or times out.
    pub async fn account_follows(&self, here: GroupId, account: AccountId) -> Result<Vec<Follow>, Failure> {
        let group = self.owning_group(Partition::Shard(account.partition()), here);
        self.query(group, FollowsQuery(account)).await
    }

    /// Fetches an account's event lists.
    ///
    /// # Errors
    /// If the request fails or times out.
    pub async fn event_lists(&self, here: GroupId, account: AccountId) -> Result<Vec<EventList>, Failure> {
        let group = self.owning_group(Partition::Shard(account.partition()), here);
        self.query(group, EventListsQuery(account)).await
    }

    /// Fetches an account's reviews of `events` from the group that stores all reviews.
    ///
    /// # Errors
    /// If the request fails or times out.
    pub async fn reviews_by(
        &self,
        here: GroupId,
        account: AccountId,
        events: Vec<EventId>,
    ) -> Result<Vec<Review>, Failure> {
        let group = self.owning_group(Partition::Venue(0), here);
        self.query(group, AccountReviewsQuery { account, events }).await
    }

    /// Fetches up to `limit` orders of an account, newest first, each from the group that owns it.
    ///
    /// # Errors
    /// If any leader does not respond.
    pub async fn account_orders(
        &self,
        here: GroupId,
        account: AccountId,
        before: Option<OrderId>,
        limit: usize,
    ) -> Result<Vec<(Order, Option<ChainLink>)>, Failure> {
        let ids = self.account_order_ids(here, account, before, limit).await?;
        self.orders(here, &ids).await
    }

    /// Fetches the ids of up to `limit` orders of an account, newest first.
    ///
    /// # Errors
    /// If the leader of the account's group does not respond.
    pub async fn account_order_ids(
        &self,
        here: GroupId,
        account: AccountId,
        before: Option<OrderId>,
        limit: usize,
    ) -> Result<Vec<OrderId>, Failure> {
        let group = self.owning_group(Partition::Shard(account.partition()), here);
        self.query(group, AccountOrdersQuery { account, before, limit }).await
    }

    /// Like [`orders`](Self::orders), but a group that does not respond within `wait` affects only its own
    /// orders.
    #[compile_once]
    pub async fn reachable_orders(&self, here: GroupId, ids: &[OrderId], wait: Duration) -> ReachableOrders {
        let asked = self.split_by_group(here, ids).into_iter().map(|(group, ids)| async move {
            let found = tokio::time::timeout(wait, self.orders(here, &ids)).await;
            (group, ids, found.unwrap_or(Err(Failure::OutcomeUnknown)))
        });
        let mut all = ReachableOrders::default();
        for (group, ids, found) in join_all(asked).await {
            match found {
                Ok(orders) => all.orders.extend(orders),
                Err(failure) => {
                    tracing::debug!(%group, %failure, "failed to read a group's orders; listing them as unavailable");
                    all.unavailable.extend(ids);
                }
            }
        }
        all.orders.sort_by_key(|(order, _)| std::cmp::Reverse(order.id));
        all.unavailable.sort_by_key(|id| std::cmp::Reverse(*id));
        all
    }

    /// Fetches the event and performance of those orders that have seats. The result has an element for each group,
    /// which is `None` if the group does not respond within `wait`.
    #[compile_once]
    pub async fn ordered_performances(
        &self,
        here: GroupId,
        ids: &[OrderId],
        wait: Duration,
    ) -> Vec<Option<Vec<(EventId, PerformanceId)>>> {
        let asked = self.split_by_group(here, ids).into_values().map(|ids| async move {
            let venue = Partition::Venue(ids.first()?.partition());
            let read = self.query_owner(here, venue, OrderedPerformancesQuery(ids));
            tokio::time::timeout(wait, read).await.ok()?.ok()
        });
        join_all(asked).await
    }

    /// Fetches orders, newest first, each from the group that owns it. Unknown ids are skipped.
    ///
    /// # Errors
    /// If any leader does not respond.
    pub async fn orders(
        &self,
        here: GroupId,
        ids: &[OrderId],
    ) -> Result<Vec<(Order, Option<ChainLink>)>, Failure> {
        let mut orders = self.retry_during_move(|| self.fetch_orders_by_group(here, ids)).await?;
        orders.sort_by_key(|(order, _)| std::cmp::Reverse(order.id));
        Ok(orders)
    }

    /// Runs a query about performances, following their venue if it moves. All performances must be in the
    /// same group as `first`.
    ///
    /// # Errors
    /// If the leader does not respond.
    pub async fn query_performances<Q: RemoteQuery + Clone>(
        &self,
        here: GroupId,
        first: PerformanceId,
        query: &Q,
    ) -> Result<Q::Answer, Failure> {
        self.query_venue(here, first.partition(), query).await
    }

    /// Runs a query on a venue's home node, following the venue if it moves.
    ///
    /// # Errors
    /// If the request fails or times out.
    pub async fn query_venue<Q: RemoteQuery + Clone>(
        &self,
        here: GroupId,
        venue: u32,
        query: &Q,
    ) -> Result<Q::Answer, Failure> {
        let ask = || self.query(self.owning_group(Partition::Venue(venue), here), query.clone());
        self.retry_during_move(ask).await
    }

    /// Runs `ask`, and retries it while a venue is moving.
    async fn retry_during_move<T, F: Future<Output = Result<T, Failure>>>(
        &self,
        ask: impl Fn() -> F,
    ) -> Result<T, Failure> {
        let ask = || async {
            match ask().await {
                Err(Failure::Moved { group }) => AttemptOutcome::Moved(Err(Failure::Moved { group })),
                answered => AttemptOutcome::Answered(answered),
            }
        };
        retry_while_moving(&self.views, move_retry::default_deadline(), ask).await
    }

    async fn fetch_orders_by_group(
        &self,
        here: GroupId,
        ids: &[OrderId],
    ) -> Result<Vec<(Order, Option<ChainLink>)>, Failure> {
        let by_group = self.split_by_group(here, ids);
        let asked = by_group.into_iter().map(|(group, ids)| self.query(group, OrdersByIdQuery(ids)));
        Ok(futures_util::future::try_join_all(asked).await?.into_iter().flatten().collect())
    }

    fn split_by_group(&self, here: GroupId, ids: &[OrderId]) -> BTreeMap<GroupId, Vec<OrderId>> {
        let mut by_group: BTreeMap<GroupId, Vec<OrderId>> = BTreeMap::new();
        for id in ids {
            by_group.entry(self.owning_group(Partition::Venue(id.partition()), here)).or_default().push(*id);
        }
        by_group.retain(|group, _ids| !self.views.current().is_written_off(*group));
        by_group
    }

    /// Waits until this node's directory has the venue's placement.
    ///
    /// # Errors
    /// If the placement does not arrive in time. Nothing has been done with the venue in that case.
    pub async fn await_placement(&self, venue: u32) -> Result<(), Failure> {
        let mut changes = self.views.subscribe();
        let known = async {
            while !self.views.current().placements().contains_key(&venue) {
                if changes.changed().await.is_err() {
                    return;
                }
            }
        };
        let home = None;
        tokio::time::timeout(CACHE_SYNC_TIMEOUT, known)
            .await
            .map_err(|_elapsed| Failure::NotHome { group: DIRECTORY_GROUP, home })
    }

    /// Waits until the local catalog contains the entities created on another node. Gives up after a short
    /// time, because the feed may be disconnected.
    #[compile_once]
    pub async fn await_catalog_update(&self, outcome: &Outcome) {
        let Outcome::Created(made) = outcome else { return };
        let has_all = |index: &CatalogIndex| {
            made.iter().all(|created| match created {
                CreatedEntity::Venue(id) => index.venue(*id).is_some(),
                CreatedEntity::Hall(id) => index.hall(*id).is_some(),
                CreatedEntity::Event(id) => index.event_or_draft(*id).is_some(),
                CreatedEntity::Performance(id) => index.performance_or_draft(*id).is_some(),
            })
        };
        self.await_catalog(&has_all).await;
    }

    /// Waits a short time for the local catalog to satisfy `condition`.
    #[compile_once]
    pub async fn await_catalog(&self, condition: &(dyn Fn(&CatalogIndex) -> bool + Sync)) {
        let mut changes = self.spread.changes();
        let has = || condition(&self.copy.read());
        let waited = tokio::time::timeout(CACHE_SYNC_TIMEOUT, async {
            while !has() {
                if changes.changed().await.is_err() {
                    return;
                }
            }
        });
        if waited.await.is_err() {
            tracing::debug!("timed out waiting for a remote write to reach the local catalog");
        }
    }
}

fn reject_untrusted(group: GroupId) -> Failure {
    tracing::warn!(%group, "rejected a box office's response: it contains orders of other venues");
    Failure::Confined
}

fn reply_to_failure(group: GroupId, reply: Reply) -> Failure {
    match reply {
        Reply::Unknown => Failure::OutcomeUnknown,
        Reply::Overloaded => Failure::Overloaded,
        Reply::TooLarge => Failure::TooLarge,
        Reply::NotHome { home, .. } => Failure::NotHome { group, home },
        Reply::Moved => Failure::Moved { group },
        Reply::Failed(why) if why == Failure::Confined.to_string() => Failure::Confined,
        Reply::Failed(why) => {
            // Every version sends this failure as text, so its wording is part of the protocol.
            let mut too_new =
                (0..=levels::LATEST.0).map(|level| Failure::TooNew { group, level: Level(level) });
            too_new.find(|failure| failure.to_string() == why).unwrap_or_else(|| {
                Failure::Broken(FatalError::Contradiction {
                    what: format!("group {group} returned an error: {why}"),
                })
            })
        }
        other @ (Reply::Answer(_) | Reply::Found(_) | Reply::Http(_) | Reply::Seats | Reply::Nothing) => {
            Failure::Broken(FatalError::Contradiction {
                what: format!("unexpected response from group {group}: {other:?}"),
            })
        }
    }
}

impl From<RpcError> for Failure {
    fn from(lost: RpcError) -> Self {
        match lost {
            RpcError::NobodyHome(group) => Self::NotHome { group, home: None },
            RpcError::Unknown | RpcError::Undecided(_) => Self::OutcomeUnknown,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn remote_feature_level_error_is_recognized_by_its_text() {
        let heard = |words: &str| reply_to_failure(GroupId(2), Reply::Failed(words.to_owned()));
        let released = "group g2 goes by the rules of level 5 until all nodes of the cluster are updated, and this takes a later one";
        assert!(matches!(heard(released), Failure::TooNew { level: Level(5), .. }));
        assert!(matches!(heard("the store is closed"), Failure::Broken(_)));
    }
}
