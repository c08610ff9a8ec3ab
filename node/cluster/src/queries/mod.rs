//! Read queries that any node can send to a group's leader.
//!
//! A query is a type that implements [`ReadQuery`], which defines its result and how a replica reads it.
//! [`NodeContext::query`] sends it to the leader. To add one, define the type and list it in [`extended`].
//! The list in `queries!` below is closed. Its names are sent between nodes of different versions and must not change.
//!
//! [`NodeContext::query`]: crate::context::NodeContext::query

pub mod account_details;
pub mod accounting;
pub mod accounts;
pub mod allotments;
pub mod attendance;
pub mod audiences;
pub mod audit;
pub mod books;
pub mod branches;
pub mod campaigns;
pub mod card_sales;
pub mod cards;
pub mod contacts;
pub mod customer_lookup;
pub mod customers;
pub mod dashboard;
pub mod debts;
pub mod demand;
pub mod discarded;
pub mod disputes;
pub mod door_rules;
pub mod email_records;
pub mod erasure;
pub mod extended;
pub mod extras;
pub mod indexed;
pub mod invoices;
pub mod journal_items;
pub mod kills;
pub mod listed_details;
pub mod lookup;
pub mod messages;
pub mod order_imports;
pub mod order_list;
pub mod order_records;
pub mod orders;
pub mod packages;
pub mod payment_list;
pub mod payments;
pub mod people;
pub mod phone_orders;
pub mod promo_codes;
pub mod rebalancing;
pub mod reservations;
pub mod reviews;
pub mod sales;
pub mod statements;
pub mod support;
pub mod totals;
pub mod venues;
pub mod waitlist;
pub mod webhooks;
pub mod withdrawals;

use accounting::{JournalPage, JournalQuery, JournalTotals, JournalTotalsQuery, PeriodsQuery};
use accounts::{
    AccountByEmail, AccountById, AccountOrdersQuery, AccountReviewsQuery, EventListsQuery, FollowsQuery,
};
use audit::AuditQuery;
use branches::{AllotmentsQuery, AllotmentsResponse, VenueBranchesQuery};
use dashboard::{AdmissionsQuery, BalanceCauses, BalanceCausesQuery, HasFailingWebhookQuery};
use debts::{DebtsQuery, LegacyFaultsQuery, LegacyScan, OpenDebt};
use demand::{DemandInputs, DemandQuery};
use kills::{SeatKills, SeatKillsQuery};
use marquee_ledger::Order;
use marquee_ledger::accounting::AccountingPeriod;
use marquee_ledger::gateway_calls::GatewayCall;
use marquee_ledger::journal::ChainLink;
use marquee_ledger::migration::MigrationState;
use marquee_ledger::office::allotment::Branch;
use marquee_ledger::waitlist::EntryStatus;
use marquee_ledger::{AccountId, FatalError, OfficeId, OrderId, TicketId};
use marquee_state::accounts::event_lists::EventList;
use marquee_state::accounts::{Account, Follow};
use marquee_state::audit::AuditPage;
use marquee_state::catalog::migration::RecordId;
use marquee_state::directory::DIRECTORY_GROUP;
use marquee_state::messages::{Message, OptOuts};
use marquee_state::reviews::Review;
use marquee_state::webhooks::WebhookEventTypes;
use messages::{
    GuestOrdersQuery, OptOutsQuery, OrderMessagesQuery, OrdersByEmailQuery, RecipientLanguageQuery,
    ReminderOptInQuery, StillWaitlistedQuery,
};
use orders::{
    FirstEntriesQuery, HasOpenBalanceQuery, OrderByNumberQuery, OrdersByIdQuery, RevenueQuery,
    UsedTicketsQuery,
};
use payments::{GatewayCallsQuery, PaidOrdersQuery, PendingPayment, PendingPaymentsQuery};
use promo_codes::{PromoCodesQuery, StoredCodes};
use rebalancing::{ActiveRoomsQuery, RemainingWorkQuery};
use sales::{SalesQuery, SeatSalesQuery};
use serde::{Deserialize, Serialize};
use support::{
    AccountConversationsQuery, ConversationById, ConversationSearchPage, ConversationSearchQuery,
    ConversationThread,
};
use venues::{
    ConflictList, ConflictsQuery, MoveProgressQuery, SeatOwnersQuery, VenueManifestQuery, VenueStateQuery,
};
use waitlist::{WaitlistEntryQuery, WaitlistMessagesQuery};
use webhooks::SubscribedEventsQuery;

use crate::migration::progress::MoveProgress;
use crate::placement_check::{GroupHoldings, HoldingsQuery};
use crate::replica::{Failure, Replica, Snapshot};
use crate::reports::order_search::{OrderSearchPage, OrderSearchQuery};
use crate::reports::revenue::RevenueTotals;
use crate::reports::sales::{SalesSummary, SeatSalesCounts};
use crate::rpc::GroupStatus;
use crate::waiting_room::{RoomQuery, StatusUpdate};

/// A read query.
pub trait ReadQuery {
    /// The query's result.
    type Answer;

    /// Whether the query is slow enough to need a blocking thread.
    const READS_MANY: bool = false;

    /// Returns the venues that the answering group must currently own. Any other group's data about them may
    /// be stale.
    fn sold(&self) -> Vec<u32> {
        Vec::new()
    }

    /// Returns the account shards whose complete data the answering group must have.
    fn shards(&self) -> Vec<u32> {
        Vec::new()
    }

    /// Runs the query on a replica's state.
    ///
    /// # Errors
    /// If reading the state fails.
    fn read(self, replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure>;
}

/// A query that can be sent to another node.
pub trait RemoteQuery: ReadQuery + Into<Query> {
    /// Extracts the typed result from a response.
    ///
    /// # Errors
    /// If the response is of another type.
    fn answer(found: Found) -> Result<Self::Answer, Failure>;
}

macro_rules! queries {
    ($($(#[$about:meta])* $found:ident($answer:ty) { $($name:ident($query:ty)),+ })*) => {
        /// The wire form of a query.
        #[derive(Debug, Clone, Serialize, Deserialize)]
        pub enum Query {
            $($(
                #[doc = concat!("See [`", stringify!($query), "`].")]
                $name($query),
            )+)*
            /// Fetches a replica's log position. Any replica answers for itself.
            CopyStatus,
            /// Fetches the group's status. A leader answers even if it has lost its quorum.
            GroupStatus,
        }

        /// The wire form of a query result.
        #[derive(Debug, Clone, Serialize, Deserialize)]
        pub enum Found {
            $($(#[$about])* $found($answer),)*
            /// The result of [`Query::CopyStatus`].
            CopyStatus {
                /// Index of the last ledger entry.
                index: u64,
                /// Time of that entry, in Unix milliseconds.
                at_ms: u64,
            },
            /// The result of [`Query::GroupStatus`].
            GroupStatus(Box<GroupStatus>),
        }

        impl Query {
            /// See [`ReadQuery::READS_MANY`].
            pub(crate) const fn reads_many(&self) -> bool {
                match self {
                    $($(Self::$name(_) => <$query>::READS_MANY,)+)*
                    Self::CopyStatus | Self::GroupStatus => false,
                }
            }

            /// See [`ReadQuery::sold`].
            pub(crate) fn sold(&self) -> Vec<u32> {
                match self {
                    $($(Self::$name(query) => query.sold(),)+)*
                    Self::CopyStatus | Self::GroupStatus => Vec::new(),
                }
            }

            /// See [`ReadQuery::shards`].
            pub(crate) fn shards(&self) -> Vec<u32> {
                match self {
                    $($(Self::$name(query) => query.shards(),)+)*
                    Self::CopyStatus | Self::GroupStatus => Vec::new(),
                }
            }

            /// See [`ReadQuery::read`].
            pub(crate) fn read(self, replica: &Replica, state: &Snapshot) -> Result<Found, Failure> {
                Ok(match self {
                    $($(Self::$name(query) => Found::$found(query.read(replica, state)?),)+)*
                    Self::CopyStatus => {
                        let head = state.ledger()?.chain_head()?;
                        let (index, at_ms) = head.map_or((0, 0), |head| (head.index, head.now_ms));
                        Found::CopyStatus { index, at_ms }
                    }
                    Self::GroupStatus => Found::GroupStatus(Box::new(replica.status())),
                })
            }
        }

        $($(
            impl From<$query> for Query {
                fn from(query: $query) -> Self {
                    Self::$name(query)
                }
            }

            impl RemoteQuery for $query {
                fn answer(found: Found) -> Result<$answer, Failure> {
                    if let Found::$found(answer) = found { Ok(answer) } else { Err(unexpected_result(&found)) }
                }
            }
        )+)*
    };
}

queries! {
    /// An account, if there is one.
    Account(Option<Box<Account>>) { Account(AccountById), AccountByEmail(AccountByEmail) }
    /// Account ids.
    AccountIds(Vec<AccountId>) { WantReminder(ReminderOptInQuery) }
    /// Order ids.
    OrderIds(Vec<OrderId>) {
        OrdersOf(AccountOrdersQuery), OrderNumbered(OrderByNumberQuery), GuestOrders(GuestOrdersQuery), OrdersAt(OrdersByEmailQuery)
    }
    /// The events, venues and performers that an account follows.
    Follows(Vec<Follow>) { Follows(FollowsQuery) }
    /// An account's event lists.
    Lists(Vec<EventList>) { ListsOf(EventListsQuery) }
    /// Reviews.
    Reviews(Vec<Review>) { ReviewsBy(AccountReviewsQuery) }
    /// Orders, each with the journal's hash chain link for its last change.
    Orders(Vec<(Order, Option<ChainLink>)>) { Orders(OrdersByIdQuery), PaidAfter(PaidOrdersQuery) }
    /// Ticket ids.
    TicketIds(Vec<TicketId>) { UsedTickets(UsedTicketsQuery) }
    /// Used tickets, each with the time of its first entry.
    FirstEntries(Vec<(TicketId, Option<u64>)>) { FirstEntries(FirstEntriesQuery) }
    /// A venue's catalog entities, each with the hash of its record.
    VenueItems(Vec<(RecordId, u128)>) { VenueItems(VenueManifestQuery) }
    /// A venue's epoch and migration stage.
    VenueStanding(MigrationState) { VenueStanding(VenueStateQuery) }
    /// The venues and account shards that a group has data for.
    Holdings(Box<GroupHoldings>) { Holdings(HoldingsQuery) }
    /// Progress of a venue's move.
    VenueMove(Option<MoveProgress>) { VenueMove(MoveProgressQuery) }
    /// Conflicting orders after a takeover.
    Conflicts(Option<ConflictList>) { Conflicts(ConflictsQuery) }
    /// A branch's allotments.
    BranchNews(AllotmentsResponse) { AllottedTo(AllotmentsQuery) }
    /// A venue's branches.
    Branches(Vec<(OfficeId, Branch)>) { BranchesOf(VenueBranchesQuery) }
    /// The status and holder of each seat.
    SeatOwners(Vec<Option<Vec<(u8, u128)>>>) { SeatOwners(SeatOwnersQuery) }
    /// The killed and the free seats of a performance.
    SeatKills(SeatKills) { SeatKills(SeatKillsQuery) }
    /// An event's promo codes at one partition.
    PromoCodes(StoredCodes) { PromoCodes(PromoCodesQuery) }
    /// The status of a performance's waiting room.
    WaitingRoom(Option<Box<StatusUpdate>>) { WaitingRoom(RoomQuery) }
    /// A party's waitlist entry, unless it has ended.
    WaitlistEntry(Option<Box<EntryStatus>>) { WaitlistEntry(WaitlistEntryQuery) }
    /// The venues that have an active waiting room.
    ActiveRooms(std::collections::BTreeSet<u32>) { ActiveRooms(ActiveRoomsQuery) }
    /// The data and pending work that prevent a group's retirement.
    RemainingWork(Vec<String>) { RemainingWork(RemainingWorkQuery) }
    /// Order search results.
    PerformanceOrders(OrderSearchPage) { PerformanceOrders(OrderSearchQuery) }
    /// Revenue totals of performances.
    Takings(Box<RevenueTotals>) { Takings(RevenueQuery) }
    /// A page of an accounting journal.
    JournalEntries(JournalPage) { JournalEntries(JournalQuery) }
    /// The sums of a page of an accounting journal, and the next page's cursor.
    JournalTotals((JournalTotals, Option<u64>)) { JournalTotals(JournalTotalsQuery) }
    /// Closed accounting periods.
    AccountingPeriods(Vec<AccountingPeriod>) { AccountingPeriods(PeriodsQuery) }
    /// Pending payments and refunds.
    OpenPayments(Vec<PendingPayment>) { OpenPayments(PendingPaymentsQuery) }
    /// Refunds that are owed and not being paid.
    Debts(Vec<OpenDebt>) { Debts(DebtsQuery) }
    /// The urgent causes of a venue's open balances.
    BalanceCauses(BalanceCauses) { BalanceCauses(BalanceCausesQuery) }
    /// The number of admitted ticket holders of each performance.
    Admissions(Vec<u32>) { Admissions(AdmissionsQuery) }
    /// Whether a webhook endpoint is failing.
    HasFailingWebhook(bool) { HasFailingWebhook(HasFailingWebhookQuery) }
    /// Orders that earlier releases left wrong.
    LegacyFaults(LegacyScan) { LegacyFaults(LegacyFaultsQuery) }
    /// Recorded gateway calls, by order.
    Calls(Vec<(OrderId, Vec<GatewayCall>)>) { CallsOf(GatewayCallsQuery) }
    /// Sales statistics.
    Sales(Vec<SalesSummary>) { Sales(SalesQuery) }
    /// The inputs of the demand forecast.
    Demand(DemandInputs) { Demand(DemandQuery) }
    /// How often each seat and area was sold.
    SoldPlaces(SeatSalesCounts) { SoldPlaces(SeatSalesQuery) }
    /// Messages sent to a recipient.
    Messages(Vec<Message>) { MessagesAbout(OrderMessagesQuery), WaitlistMessages(WaitlistMessagesQuery) }
    /// A page of an audit log.
    AuditEntries(AuditPage) { AuditEntries(AuditQuery) }
    /// A support conversation.
    Conversation(Option<Box<ConversationThread>>) { ConversationById(ConversationById) }
    /// A page of support conversations.
    Conversations(ConversationSearchPage) { ConversationsOf(AccountConversationsQuery), ConversationWish(ConversationSearchQuery) }
    /// The topics that a recipient has unsubscribed from.
    Unwanted(OptOuts) { UnwantedAt(OptOutsQuery) }
    /// A recipient's language.
    Language(Option<String>) { LanguageOf(RecipientLanguageQuery) }
    /// The result of a yes-or-no query.
    Holds(bool) { WaitsStill(StillWaitlistedQuery), HasOpenBalance(HasOpenBalanceQuery) }
    /// The event types that an account's webhook endpoints subscribe to.
    KindsWanted(WebhookEventTypes) { KindsWanted(SubscribedEventsQuery) }
}

fn unexpected_result(found: &Found) -> Failure {
    Failure::Broken(FatalError::Contradiction { what: format!("unexpected query result: {found:?}") })
}

impl Replica {
    /// Answers a query from this replica's state.
    ///
    /// # Errors
    /// If reading the state fails, or the group no longer has one of the venues or account shards.
    pub(crate) fn run_query(&self, query: Query) -> Result<Found, Failure> {
        let state = self.snapshot_owning(query.sold(), query.shards())?;
        query.read(self, &state)
    }

    /// Returns a snapshot, unless the group lacks one of these venues or account shards in it.
    fn snapshot_owning(&self, venues: Vec<u32>, shards: Vec<u32>) -> Result<Snapshot, Failure> {
        let state = self.snapshot()?;
        for venue in venues {
            if !state.ledger()?.migration_state(venue)?.is_selling() {
                return Err(Failure::Moved { group: self.id() });
            }
        }
        if !shards.is_empty() && !self.can_read_shards(&state, shards)? {
            return Err(Failure::Moved { group: self.id() });
        }
        Ok(state)
    }

    /// Returns whether `state`, a snapshot of this replica, has the complete and current rows of these account shards.
    ///
    /// # Errors
    /// If reading the state fails.
    pub fn can_read_shards(
        &self,
        state: &Snapshot,
        shards: impl IntoIterator<Item = u32>,
    ) -> Result<bool, Failure> {
        let states = state.shards()?;
        // The directory's group gives empty shards to new groups without a move, which only the shard map records.
        // A node that has not received the map yet sends every request to that group.
        let owners = if self.id() == DIRECTORY_GROUP { Some(state.directory().shards()?) } else { None };
        Ok(shards.into_iter().all(|shard| {
            states.is_readable(shard)
                && owners.as_ref().is_none_or(|owners| owners.group(shard) == DIRECTORY_GROUP)
        }))
    }

    /// Runs a query on this replica, without a read barrier, if its group has `shard`. Otherwise, runs it on the
    /// leader of the group that does.
    ///
    /// # Errors
    /// If the request fails or times out.
    pub async fn query_shard<Q: RemoteQuery>(&self, shard: u32, query: Q) -> Result<Q::Answer, Failure> {
        let group = self.context().views.current().group_of_shard(shard);
        if group == self.id() {
            let state = self.snapshot()?;
            if self.can_read_shards(&state, [shard])? {
                return query.read(self, &state);
            }
        }
        self.context().query(group, query).await
    }
}

/// Sorts and deduplicates venue numbers.
fn distinct_venues(ids: impl Iterator<Item = u32>) -> Vec<u32> {
    ids.collect::<std::collections::BTreeSet<_>>().into_iter().collect()
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use marquee_ledger::AccountId;
    use serde::de::IgnoredAny;

    use super::*;

    #[test]
    fn query_wire_names_match_earlier_versions() {
        let sent = |query: Query| rmp_serde::encode::to_vec_named(&query).unwrap();
        let email = sent(AccountByEmail("ann@example.org".to_owned()).into());
        let email: BTreeMap<String, String> = rmp_serde::from_slice(&email).unwrap();
        assert_eq!(email, BTreeMap::from([("AccountByEmail".to_owned(), "ann@example.org".to_owned())]));
        let orders = sent(AccountOrdersQuery { account: AccountId(7), before: None, limit: 20 }.into());
        let orders: BTreeMap<String, BTreeMap<String, IgnoredAny>> = rmp_serde::from_slice(&orders).unwrap();
        assert!(orders["OrdersOf"].keys().eq(["account", "before", "limit"]));
        let unit: String = rmp_serde::from_slice(&sent(Query::CopyStatus)).unwrap();
        assert_eq!(unit, "CopyStatus");
    }
}
