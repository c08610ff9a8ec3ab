//! Former names of public items, so that programs written for earlier releases still compile. Do not use them in
//! new code.

#![doc(hidden)]

pub(crate) mod admission {
    pub use crate::admission::{
        admit_request as admit, is_order_trusted as may_have, is_response_trusted as may_answer,
    };
}

pub mod answering {
    pub use crate::rpc_handlers::*;
    pub use crate::rpc_handlers::{
        failure_reply as failed, handle_command as command, handle_drill as drill, handle_query as query,
        handle_reconcile as reconcile, not_leader_reply as not_home,
    };
}

pub mod books {
    pub use crate::reports::MAX_SCANNED_ORDERS as LOOKED_MAX;
    pub use crate::reports::*;

    pub mod finding {
        pub use crate::reports::order_search::*;
        pub use crate::reports::order_search::{
            Keywords as Words, OrderSearchPage as OrdersFound, OrderSearchQuery as OrderWish,
            START_CURSOR as FROM_FIRST, search_orders as find,
        };
    }

    pub mod minutes {
        pub use crate::reports::order_rate::*;
        pub use crate::reports::order_rate::{WINDOW_MINUTES as MINUTES, orders_per_minute as placed};
    }

    pub mod sales {
        pub use crate::reports::sales::*;
        pub use crate::reports::sales::{
            DayRange as Period, SalesSummary as SalesSum, SeatSalesCounts as SoldPlaces,
            count_seat_sales as sold_places, sum_sales as add_up,
        };
    }

    pub mod takings {
        pub use crate::reports::revenue::*;
        pub use crate::reports::revenue::{
            CategoryRevenue as CategoryTakings, RevenueAmounts as Sums, RevenueTotals as Takings,
            compute_revenue as count, seller_refund_amount as back_from_seller,
        };
    }
}

pub(crate) mod revenue {
    use marquee_ledger::Order;
    use marquee_ledger::quote::full_refund_quote;

    /// Returns the refund if the seller cancels valid tickets worth `price`. Prefer
    /// [`PurchaseView`](marquee_ledger::commerce::PurchaseView), which takes the tickets.
    #[must_use]
    pub fn seller_refund_amount(order: &Order, price: i64) -> i64 {
        (price - order.receivable()).clamp(0, full_refund_quote(order).amount)
    }
}

pub(crate) mod confinement {
    pub use crate::confinement::{
        ClusterPublicKeys as ClusterKeys, FORM_KEY_NAME as FORM_KEY,
        run_certificate_renewal as keep_reporting,
    };
}

pub(crate) mod context {
    pub use crate::context::PriceValidator as PriceRule;
}

pub mod following {
    pub use crate::move_retry::*;
    pub use crate::move_retry::{
        AttemptOutcome as Asked, default_deadline as deadline, retry_while_moving as follow,
    };
}

pub(crate) mod geo {
    pub use crate::geo::{
        CandidateNode as Candidate, CandidateSource as Candidates, ClientLocation as Origin,
        GeoRouter as Geo, IpPrefix as Sight, LocationSource as OriginKind, NodeList as Nodes,
        RankedNode as Ranked, StandaloneNode as Alone, local_candidate as own_candidate, rank_nodes as rank,
    };
}

pub mod home_client {
    pub use crate::leader_client::*;
    pub use crate::leader_client::{LeaderClient as HomeClient, LocalHandler as Local};
}

pub(crate) mod identity {
    pub use crate::identity::{
        BanReason as Barring, ClusterMembership as Belonging, MembershipFileError as BelongingError,
        StartRecord as KeptStart,
    };
}

pub mod joining {
    pub use crate::join_protocol::*;
    pub use crate::join_protocol::{serve_join_requests as welcome_newcomers, single_use_key as once};
}

pub(crate) mod limits {
    pub use crate::limits::{LimitsChangeError as Unchanged, change_limits as change};
}

pub(crate) mod migration {
    pub use crate::migration::run_move_worker as look_after;

    pub(crate) mod drill {
        pub use crate::migration::drill::{DrillReport as Played, run_drill as play};
    }

    pub(crate) mod progress {
        pub use crate::migration::progress::{
            MovePhase as Phase, MoveProgress as Progress, MoveTracker as Moves,
        };
    }

    pub mod reconciling {
        pub use crate::migration::conflicts::*;
        pub use crate::migration::conflicts::{
            OwningLedger as Books, ledger_for_order as books_of, unmerged_changes as differing,
        };
    }

    pub(crate) mod takeover {
        pub use crate::migration::takeover::run_takeover_worker as look_after;
    }
}

pub(crate) mod net {
    pub use crate::net::{
        ClusterNetwork as Net, PeerLiveness as Presence, advertised_address as reached_at,
        is_peer_alive as answers,
    };
}

pub mod newcomer {
    pub use crate::join_key::*;
    pub use crate::join_key::{JoinKey as Newcomer, JoinProof as Proof};
}

pub mod pace {
    pub use crate::adaptive_timeouts::*;
    pub use crate::adaptive_timeouts::{RoundTripTracker as Pace, run_timeout_tuner as keep};
}

pub mod parted {
    pub use crate::divergence_repair::*;
    pub use crate::divergence_repair::{
        diverged_gossip_key as parted_key, no_majority_gossip_key as split_key,
        run_repair_worker as look_after,
    };
}

pub(crate) mod peers {
    pub use crate::peers::RoutablePeers as Peers;
}

pub mod pictures {
    pub use crate::images::*;
    pub use crate::images::{
        ImageStore as PictureStore, MASTERS_DIRECTORY as KEPT, masters_folder as kept_folder,
    };
}

pub(crate) mod planning {
    pub use crate::planning::{
        ClusterPlanner as Situation, PlanError as Objection, PlanStep as Step, PlanWarning as Warning,
        ReplicaPosition as CopyState, ReplicaPositions as Copies, TakeoverTarget as Succession,
        format_node as called,
    };
}

pub(crate) mod queries {
    pub use crate::queries::{ReadQuery as Ask, RemoteQuery as Travels};

    pub(crate) mod accounts {
        pub use crate::queries::accounts::{
            AccountOrdersQuery as OrdersOf, AccountReviewsQuery as ReviewsBy, EventListsQuery as ListsOf,
            FollowsQuery as Follows,
        };
    }

    pub(crate) mod branches {
        pub use crate::queries::branches::{
            AllotmentsQuery as AllottedTo, AllotmentsResponse as BranchNews, TermsVersion as KnownTerms,
            VenueBranchesQuery as BranchesOf, return_deadline_ms as due_back_ms,
            terms_fingerprint as fingerprint,
        };
    }

    pub(crate) mod messages {
        pub use crate::queries::messages::{
            GuestOrdersQuery as GuestOrders, OptOutsQuery as UnwantedAt, OrderMessagesQuery as MessagesAbout,
            OrdersByEmailQuery as OrdersAt, RecipientLanguageQuery as LanguageOf,
            ReminderOptInQuery as WantReminder, StillWaitlistedQuery as WaitsStill,
        };
    }

    pub(crate) mod orders {
        pub use crate::queries::orders::{
            OrderByNumberQuery as OrderNumbered, OrdersByIdQuery as Orders, RevenueQuery as TakingsOf,
        };
    }

    pub(crate) mod payments {
        pub use crate::queries::payments::{
            GatewayCallsQuery as CallsOf, PaidOrdersQuery as PaidAfter, PendingPayment as OpenPayment,
            PendingPaymentsQuery as OpenPayments,
        };
    }

    pub(crate) mod sales {
        pub use crate::queries::sales::{SalesQuery as SalesOf, SeatSalesQuery as SoldPlacesOf};
    }

    pub(crate) mod support {
        pub use crate::queries::support::{
            AccountConversationsQuery as ConversationsOf, ConversationSearchPage as ConversationsFound,
            ConversationSearchQuery as ConversationWish, ConversationThread as Said,
        };
    }

    pub(crate) mod venues {
        pub use crate::queries::venues::{
            ConflictsQuery as Conflicts, MoveProgressQuery as VenueMove, SeatOwnersQuery as SeatOwners,
            VenueManifestQuery as VenueItems, VenueStateQuery as VenueStanding, order_seats as seats_of,
        };
    }

    pub(crate) mod webhooks {
        pub use crate::queries::webhooks::SubscribedEventsQuery as KindsWanted;
    }
}

pub mod reconciling {
    pub use crate::divergence_resolution::ReconcileError as Undecided;
    pub use crate::divergence_resolution::*;
}

pub(crate) mod rpc {
    pub use crate::rpc::{SeatUpdate as SeatNews, decode_message as read, encode_message as write};
}

pub mod serving {
    pub use crate::rpc_server::serve_with_admission as serve_admitted;
    pub use crate::rpc_server::*;
}

pub mod spread {
    pub use crate::public_cache::*;
    pub use crate::public_cache::{
        PublicCache as Spread, PublicState as Told, ReplicaOpened as Opening, SeatAvailability as Free,
    };
}

pub mod steward {
    pub use crate::rebalancer::run_rebalancer as look_after;
    pub use crate::rebalancer::*;
}

pub(crate) mod timekeeper {
    pub use crate::timekeeper::{run_clock_sync as keep, serve_time as tell_time};
}

pub(crate) mod wan {
    pub use crate::wan::DelayedTransport as Distant;
}

pub(crate) mod workers {
    pub use crate::workers::{BusyGuard as Busy, PanicError as Panicked};
}

mod methods {
    use std::collections::{BTreeMap, BTreeSet};
    use std::net::{IpAddr, SocketAddr};
    use std::path::Path;
    use std::sync::Arc;
    use std::time::Duration;

    use bytes::Bytes;
    use marquee_ledger::journal::ChainLink;
    use marquee_ledger::{
        AccountId, Limits, Order, OrderId, PerformanceId, Request, RequestKey, SalesTotals,
    };
    use marquee_pictures::FileStore;
    use marquee_replication::feed::Feed;
    use marquee_replication::trust::{Fingerprint, JoinToken, NodeIdentity, Validity};
    use marquee_replication::{ClockStatus, GroupId, LeaderView, Level, NodeId, NodeStart, Store, Timeouts};
    use marquee_search::places::Point;
    use marquee_state::accounts::event_lists::EventList;
    use marquee_state::accounts::{Account, EmailAddress, Follow};
    use marquee_state::catalog::presentation::ImageHash;
    use marquee_state::catalog::{CatalogCache, Outcome};
    use marquee_state::directory::{DirectoryView, JoiningNodeKey, TokenHash};
    use marquee_state::keys::KeyError;
    use marquee_state::machine::{Answer, PublicChange, RegisteredPart};
    use marquee_state::part::CommandResult;
    use marquee_state::partition::Partition;
    use marquee_state::{accounts, catalog, directory, messages, reviews, support, webhooks};
    use tokio::sync::watch;
    use tokio::time::Instant;
    use tokio_util::sync::CancellationToken;

    use crate::adaptive_timeouts::RoundTripTracker;
    use crate::context::{NodeContext, PriceValidator};
    use crate::geo::{
        CandidateSource, ClientLocation, GeoRouter, Geography, IpPrefix, LocationSource, NodeList,
    };
    use crate::identity::{BanReason, ClusterMembership, MembershipFileError, StartRecord};
    use crate::images::ImageStore;
    use crate::join_key::{JoinKey, JoinProof};
    use crate::leader_client::{LeaderClient, LocalHandler};
    use crate::limits::LimitsChange;
    use crate::migration::progress::{MoveProgress, MoveTracker};
    use crate::net::ClusterNetwork;
    use crate::planning::{ClusterPlanner, Plan, PlanError, PlanStep, PlanWarning};
    use crate::public_cache::{PublicCache, ReplicaOpened, SeatAvailability};
    use crate::queries::{Found, Query};
    use crate::replica::{Clock, Failure, Replica, Snapshot};
    use crate::reports::order_search::Keywords;
    use crate::reports::revenue::RevenueTotals;
    use crate::reports::sales::DayRange;
    use crate::rpc::{GroupStatus, Reply, RpcRequest};
    use crate::timekeeper::Timekeeper;
    use crate::workers::{BusyGuard, PanicError, Worker};

    impl ClusterMembership {
        pub fn found(
            data_dir: &Path,
            cluster: &str,
            lifetime: Duration,
        ) -> Result<Self, MembershipFileError> {
            Self::create_cluster(data_dir, cluster, lifetime)
        }
        pub fn begin_anew(
            data_dir: &Path,
            cluster: &str,
            node: NodeId,
            lost: &BTreeSet<NodeId>,
            lifetime: Duration,
        ) -> Result<Self, MembershipFileError> {
            Self::recreate_cluster(data_dir, cluster, node, lost, lifetime)
        }
        pub fn adopt(
            data_dir: &Path,
            authority_pem: &str,
            node: NodeId,
            peers: &[(NodeId, SocketAddr)],
            lifetime: Duration,
        ) -> Result<Self, MembershipFileError> {
            Self::join_cluster(data_dir, authority_pem, node, peers, lifetime)
        }
        pub fn cluster(&self) -> &str {
            self.cluster_name()
        }
        pub fn knows_office(&self, node: NodeId) -> bool {
            self.is_confined_office(node)
        }
        pub fn count_start(&self) -> Result<u64, MembershipFileError> {
            self.increment_start_count()
        }
        pub fn identify(&self, nonce: u64, lifetime: Duration) -> Result<NodeIdentity, MembershipFileError> {
            self.issue_startup_certificate(nonce, lifetime)
        }
        pub fn count_on(&self) -> Result<Option<NodeStart>, MembershipFileError> {
            self.advance_start_number()
        }
        pub fn note_known(&self) -> Result<(), MembershipFileError> {
            self.mark_start_seen()
        }
        pub fn met(&self) -> BTreeMap<NodeId, NodeStart> {
            self.peer_starts()
        }
        pub fn remember_met(&self, met: &BTreeMap<NodeId, NodeStart>) -> Result<(), MembershipFileError> {
            self.save_peer_starts(met)
        }
        pub fn check_barred(&self) -> Result<(), MembershipFileError> {
            self.check_not_banned()
        }
        pub fn bar(&self, why: BanReason) -> Result<(), MembershipFileError> {
            self.record_ban(why)
        }
        pub fn barred(&self, why: BanReason) -> MembershipFileError {
            self.ban_error(why)
        }
        pub fn check_files(&self, files: u64) -> Result<(), MembershipFileError> {
            self.check_storage_id(files)
        }
        pub fn lost(&self) -> BTreeSet<NodeId> {
            self.lost_nodes()
        }
        pub fn lose(&self, nodes: &BTreeSet<NodeId>) -> Result<(), MembershipFileError> {
            self.mark_lost(nodes)
        }
        pub fn remember(&self, peers: &[(NodeId, SocketAddr)]) -> Result<(), MembershipFileError> {
            self.save_peers(peers)
        }
        pub fn remember_round_trips(
            &self,
            took: &BTreeMap<NodeId, Duration>,
        ) -> Result<(), MembershipFileError> {
            self.save_round_trips(took)
        }
        pub fn renew(&self, validity: Validity) -> Result<NodeIdentity, MembershipFileError> {
            self.renew_certificate(validity)
        }
    }

    impl ClusterNetwork {
        pub fn others(&self) -> Vec<NodeId> {
            self.live_peers()
        }
    }

    impl ClusterPlanner<'_> {
        pub fn shut_out(&self, node: NodeId) -> Result<Plan, PlanError> {
            self.lock_out_office(node)
        }
    }

    impl DayRange {
        pub const ALWAYS: Self = Self::ALL_TIME;
    }

    impl GeoRouter {
        pub fn follow(&self, candidates: Arc<dyn CandidateSource>) {
            self.set_node_source(candidates)
        }
        pub fn own(&self) -> NodeId {
            self.local_node_id()
        }
        pub fn all(&self) -> NodeList {
            self.all_nodes()
        }
    }

    impl Geography {
        pub const fn at_point(point: Point) -> ClientLocation {
            Self::locate_point(point)
        }
        pub const fn at_zip(point: Point) -> ClientLocation {
            Self::locate_zip(point)
        }
        pub fn at_address(&self, sight: IpPrefix) -> ClientLocation {
            self.locate_ip(sight)
        }
        pub fn here(&self) -> ClientLocation {
            self.default_location()
        }
    }

    impl ImageStore {
        pub const fn kept(&self) -> &FileStore {
            self.masters()
        }
        pub fn is_named(&self, hash: ImageHash) -> bool {
            self.is_referenced(hash)
        }
        pub async fn master(self: &Arc<Self>, hash: ImageHash) -> Option<Bytes> {
            self.load_master(hash).await
        }
        pub async fn keep_up(self: Arc<Self>) {
            self.run_maintenance().await
        }
        pub async fn replenish(self: &Arc<Self>) -> usize {
            self.fetch_missing().await
        }
    }

    impl IpPrefix {
        pub fn whole(address: IpAddr) -> Self {
            Self::from_ip(address)
        }
        pub fn prefix(address: IpAddr, known_bits: u8) -> Self {
            Self::from_prefix(address, known_bits)
        }
    }

    impl JoinKey {
        pub fn prove(&self, token: &JoinToken) -> JoinProof {
            self.sign_token(token)
        }
        pub fn forget(self) -> Result<(), KeyError> {
            self.delete()
        }
    }

    impl JoinProof {
        pub fn check(&self, cluster: Fingerprint, token: &TokenHash) -> Option<JoiningNodeKey> {
            self.verify(cluster, token)
        }
    }

    impl Keywords {
        pub const fn are_none(&self) -> bool {
            self.is_empty()
        }
        pub fn are_in(&self, text: &str) -> bool {
            self.matches(text)
        }
    }

    impl LeaderClient {
        pub const fn is_lone(&self) -> bool {
            self.is_standalone()
        }
        pub fn employ(&self, local: Arc<dyn LocalHandler>) {
            self.set_local_handler(local)
        }
        pub fn hint(&self, group: GroupId, home: NodeId, term: u64) {
            self.record_hint(group, home, term)
        }
        pub fn look_again(&self) {
            self.notify_leader_change()
        }
        pub fn changes(&self) -> watch::Receiver<u64> {
            self.watch_hints()
        }
        pub fn home_of(&self, group: GroupId) -> Option<(NodeId, u64)> {
            self.leader_of(group)
        }
        pub fn is_home(&self, group: GroupId) -> bool {
            self.is_leader(group)
        }
        pub async fn ask(
            &self,
            node: NodeId,
            group: GroupId,
            request: &RpcRequest,
            deadline: Instant,
        ) -> Option<Reply> {
            self.send_to_node(node, group, request, deadline).await
        }
    }

    impl LimitsChange {
        pub fn of(self, limits: Limits) -> Limits {
            self.apply_to(limits)
        }
    }

    impl LocationSource {
        pub const fn word(self) -> &'static str {
            self.as_str()
        }
    }

    impl MoveTracker {
        pub fn of(&self, venue: u32) -> Option<MoveProgress> {
            self.progress(venue)
        }
    }

    impl NodeContext {
        pub fn set_price_rule(&self, rule: PriceValidator) {
            self.set_price_validator(rule)
        }
        pub fn alone(clock: Clock) -> Arc<Self> {
            Self::standalone(clock)
        }
        pub fn remove(&self, group: GroupId) {
            self.remove_replica(group)
        }
        pub fn group(&self, owner: Partition, here: GroupId) -> GroupId {
            self.owning_group(owner, here)
        }
        pub async fn command(&self, group: GroupId, command: Bytes, again: bool) -> Result<Answer, Failure> {
            self.send_command(group, command, again).await
        }
        pub async fn account_elsewhere(
            &self,
            here: GroupId,
            email: &EmailAddress,
        ) -> Result<Option<Account>, Failure> {
            self.find_account_in_other_groups(here, email).await
        }
        pub async fn account_known_as(
            &self,
            here: GroupId,
            forms: &[EmailAddress],
        ) -> Result<Option<Account>, Failure> {
            self.account_by_any_email(here, forms).await
        }
        pub async fn follows(&self, here: GroupId, account: AccountId) -> Result<Vec<Follow>, Failure> {
            self.account_follows(here, account).await
        }
        pub async fn lists(&self, here: GroupId, account: AccountId) -> Result<Vec<EventList>, Failure> {
            self.event_lists(here, account).await
        }
        pub async fn orders_of(
            &self,
            here: GroupId,
            account: AccountId,
            before: Option<OrderId>,
            limit: usize,
        ) -> Result<Vec<(Order, Option<ChainLink>)>, Failure> {
            self.account_orders(here, account, before, limit).await
        }
        pub async fn await_copy(&self, outcome: &Outcome) {
            self.await_catalog_update(outcome).await
        }
    }

    impl PlanStep {
        pub fn words(&self, view: &DirectoryView) -> String {
            self.describe(view)
        }
    }

    impl PlanWarning {
        pub fn words(&self, view: &DirectoryView) -> String {
            self.describe(view)
        }
    }

    impl PublicCache {
        pub fn connect(self: &Arc<Self>, feed: Feed) {
            self.connect_feed(feed)
        }
        pub fn set_home(&self, group: GroupId, is_home: bool) {
            self.set_leader(group, is_home)
        }
        pub fn openings(&self) -> watch::Receiver<BTreeMap<GroupId, ReplicaOpened>> {
            self.watch_replica_opens()
        }
        pub fn free(&self, performance: PerformanceId) -> Option<SeatAvailability> {
            self.availability(performance)
        }
        pub fn tell_free(
            &self,
            group: GroupId,
            performance: PerformanceId,
            term: u64,
            seq: u64,
            free: SeatAvailability,
        ) {
            self.publish_availability(group, performance, term, seq, free)
        }
    }

    impl Replica {
        pub fn watch(&self) -> watch::Receiver<LeaderView> {
            self.watch_leader()
        }
        pub fn is_home(&self) -> bool {
            self.is_leader()
        }
        pub fn worker(&self, name: &'static str) -> Worker {
            self.register_worker(name)
        }
        pub async fn ledger(&self, request: Request) -> Result<marquee_ledger::Answer, Failure> {
            self.submit_ledger(request).await
        }
        pub async fn ask<P: RegisteredPart>(
            &self,
            key: Option<RequestKey>,
            command: P::Command,
        ) -> Result<CommandResult<P>, Failure> {
            self.submit::<P>(key, command).await
        }
        pub async fn catalog(
            &self,
            key: Option<RequestKey>,
            command: catalog::Command,
        ) -> Result<Result<Outcome, catalog::Refusal>, Failure> {
            self.submit_catalog(key, command).await
        }
        pub async fn accounts(
            &self,
            key: Option<RequestKey>,
            command: accounts::Command,
        ) -> Result<Result<accounts::Outcome, accounts::Refusal>, Failure> {
            self.submit_accounts(key, command).await
        }
        pub async fn directory(
            &self,
            key: Option<RequestKey>,
            command: directory::Command,
        ) -> Result<Result<directory::Outcome, directory::Refusal>, Failure> {
            self.submit_directory(key, command).await
        }
        pub async fn reviews(
            &self,
            command: reviews::Command,
        ) -> Result<Result<reviews::Outcome, reviews::Refusal>, Failure> {
            self.submit_reviews(command).await
        }
        pub async fn messages(
            &self,
            command: messages::Command,
        ) -> Result<Result<messages::Outcome, messages::Refusal>, Failure> {
            self.submit_messages(command).await
        }
        pub async fn support(
            &self,
            key: Option<RequestKey>,
            command: support::Command,
        ) -> Result<Result<support::Outcome, support::Refusal>, Failure> {
            self.submit_support(key, command).await
        }
        pub async fn webhooks(
            &self,
            command: webhooks::Command,
        ) -> Result<Result<webhooks::Outcome, webhooks::Refusal>, Failure> {
            self.submit_webhooks(command).await
        }
        pub fn sells(&self, venue: u32) -> Result<bool, Failure> {
            self.sells_venue(venue)
        }
        pub async fn propose_sent(&self, command: Bytes) -> Result<Answer, Failure> {
            self.propose_forwarded(command).await
        }
        pub async fn raise(&self, limits: Limits) -> Result<(), Failure> {
            self.raise_feature_level(limits).await
        }
        pub fn level_max(&self) -> Level {
            self.max_feature_level()
        }
        pub async fn ledger_of(
            &self,
            group: GroupId,
            command: marquee_ledger::Command,
        ) -> Result<marquee_ledger::Answer, Failure> {
            self.submit_ledger_to_group(group, command).await
        }
        pub async fn status_of(&self, group: GroupId) -> Result<GroupStatus, Failure> {
            self.fetch_group_status(group).await
        }
        pub fn limits_now(&self) -> Limits {
            self.current_limits()
        }
        pub fn first_limits(&self) -> Limits {
            self.initial_limits()
        }
        pub async fn propose_here(&self, command: Bytes) -> Result<Answer, Failure> {
            self.propose_locally(command).await
        }
        pub fn decided_ms(&self) -> u64 {
            self.last_command_ms()
        }
        pub async fn set_time(&self) -> Result<u64, Failure> {
            self.reset_time_to_clock().await
        }
        pub fn catalog_copy(&self) -> &Arc<CatalogCache> {
            self.catalog_cache()
        }
        pub async fn in_memory_at(clock: Clock) -> (Self, Store) {
            Self::in_memory_with_clock(clock).await
        }
        pub fn find(&self, query: Query) -> Result<Found, Failure> {
            self.run_query(query)
        }
    }

    impl Reply {
        pub const fn is_open(&self) -> bool {
            self.has_more_frames()
        }
    }

    impl RevenueTotals {
        pub fn add_turnover(&mut self, turnover: &SalesTotals) {
            self.add_sales_totals(turnover)
        }
    }

    impl RoundTripTracker {
        pub fn look(&self, peers: impl IntoIterator<Item = NodeId>) {
            self.sample(peers)
        }
        pub fn at_first(&self, others: &[NodeId]) -> Timeouts {
            self.initial_timeouts(others)
        }
        pub fn better(&self, than: Timeouts, others: &[NodeId]) -> Option<Timeouts> {
            self.suggest_timeouts(than, others)
        }
        pub fn remembered(&self) -> BTreeMap<NodeId, Duration> {
            self.min_round_trips()
        }
    }

    impl Snapshot {
        pub fn news(&self) -> Result<Vec<PublicChange>, Failure> {
            self.public_changes()
        }
    }

    impl StartRecord {
        pub const fn after(last: Option<Self>, first: u64, nonce: u64) -> Self {
            Self::next_after(last, first, nonce)
        }
    }

    impl Timekeeper {
        pub fn timing(&self) -> watch::Receiver<ClockStatus> {
            self.watch_status()
        }
        pub fn is_doubted(&self) -> bool {
            self.needs_confirmation()
        }
        pub fn note_entry(&self, decided_ms: u64) {
            self.record_entry_time(decided_ms)
        }
        pub fn go_alone(&self) {
            self.check_without_peers()
        }
    }

    impl Worker {
        pub fn until(self, stopping: CancellationToken) -> Self {
            self.with_stop_token(stopping)
        }
        pub fn round<T>(&self, work: impl Future<Output = T>) -> impl Future<Output = T> {
            self.run_round(work)
        }
        pub fn leader_round<T>(&self, work: impl Future<Output = T>) -> impl Future<Output = Option<T>> {
            self.run_round_if_leader(work)
        }
        pub fn isolate<T>(
            &self,
            work: impl Future<Output = T>,
        ) -> impl Future<Output = Result<T, PanicError>> {
            self.catch_panic(work)
        }
        pub fn record<T, E>(&self, result: Result<T, E>) -> Result<T, E> {
            self.record_result(result)
        }
        pub fn succeeded(&self) {
            self.record_success()
        }
        pub fn failed(&self) {
            self.record_error()
        }
        pub async fn admit(&self) -> BusyGuard<'_> {
            self.begin_work().await
        }
        pub fn busy(&self) -> BusyGuard<'_> {
            self.mark_busy()
        }
    }
}
