//! The list of queries, and their wire forms.
//!
//! A query with an encoded result travels in [`RpcRequest::Command`], behind a prefix that no command has. A leader that
//! does not know it rejects it with [`Failure::TooNew`], like an unknown command. No query enters the log. A query with
//! a named result travels in [`RpcRequest::Query`].

use bytes::Bytes;
use marquee_ledger::accounting::AccountingPeriod;
use marquee_ledger::codec::PREFIX;
use marquee_ledger::gateway_calls::GatewayCall;
use marquee_ledger::journal::ChainLink;
use marquee_ledger::migration::MigrationState;
use marquee_ledger::office::allotment::Branch;
use marquee_ledger::waitlist::EntryStatus;
use marquee_ledger::{AccountId, FatalError, OfficeId, Order, OrderId, TicketId};
use marquee_state::accounts::event_lists::EventList;
use marquee_state::accounts::{Account, Follow};
use marquee_state::audit::AuditPage;
use marquee_state::catalog::migration::RecordId;
use marquee_state::messages::{Message, OptOuts};
use marquee_state::reviews::Review;
use marquee_state::webhooks::WebhookEventTypes;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use super::ReadQuery;
use super::accounting::{JournalPage, JournalQuery, JournalTotals, JournalTotalsQuery, PeriodsQuery};
use super::accounts::{
    AccountByEmail, AccountById, AccountOrdersQuery, AccountReviewsQuery, EventListsQuery, FollowsQuery,
};
use super::audit::AuditQuery;
use super::branches::{AllotmentsQuery, AllotmentsResponse, VenueBranchesQuery};
use super::dashboard::{AdmissionsQuery, HasFailingWebhookQuery};
use super::debts::{DebtsQuery, LegacyFaultsQuery, LegacyScan, OpenDebt};
use super::demand::{DemandInputs, DemandQuery};
use super::kills::{SeatKills, SeatKillsQuery};
use super::messages::{
    GuestOrdersQuery, OptOutsQuery, OrderMessagesQuery, OrdersByEmailQuery, RecipientLanguageQuery,
    ReminderOptInQuery, StillWaitlistedQuery,
};
use super::orders::{
    FirstEntriesQuery, HasOpenBalanceQuery, OrderByNumberQuery, OrdersByIdQuery, RevenueQuery,
};
use super::payments::{GatewayCallsQuery, PaidOrdersQuery, PendingPayment, PendingPaymentsQuery};
use super::promo_codes::{PromoCodesQuery, StoredCodes};
use super::rebalancing::{ActiveRoomsQuery, RemainingWorkQuery};
use super::sales::{SalesQuery, SeatSalesQuery};
use super::support::{
    AccountConversationsQuery, ConversationById, ConversationSearchPage, ConversationSearchQuery,
    ConversationThread,
};
use super::venues::{
    ConflictList, ConflictsQuery, MoveProgressQuery, SeatOwnersQuery, VenueManifestQuery, VenueStateQuery,
};
use super::waitlist::{WaitlistEntryQuery, WaitlistMessagesQuery};
use super::webhooks::SubscribedEventsQuery;
use crate::migration::progress::MoveProgress;
use crate::placement_check::{GroupHoldings, HoldingsQuery};
use crate::replica::{Failure, Replica, Snapshot};
use crate::reports::order_search::{OrderSearchPage, OrderSearchQuery};
use crate::reports::revenue::RevenueTotals;
use crate::reports::sales::{SalesSummary, SeatSalesCounts};
use crate::rpc::{GroupStatus, Reply, RpcRequest, decode_message, encode_message};
use crate::waiting_room::{RoomQuery, StatusUpdate};

const QUERY_PREFIX: &[u8] = &[PREFIX; 2];

/// A query that can be sent to another node.
pub trait RemoteQuery: ReadQuery + Into<Query> {
    /// Extracts the typed result from a response.
    ///
    /// # Errors
    /// If the response is of another type.
    fn answer(result: QueryResult) -> Result<Self::Answer, Failure>;
}

/// A query's result as it travels. The query determines the form.
#[derive(Debug)]
pub enum QueryResult {
    /// The result of a query with a named result.
    Found(Found),
    /// The encoded result of any other query.
    Encoded(Bytes),
}

impl QueryResult {
    fn decode<T: DeserializeOwned>(self) -> Result<T, Failure> {
        let Self::Encoded(bytes) = &self else { return Err(unexpected_result(&self)) };
        decode_message(bytes)
            .ok_or_else(|| Failure::Broken(FatalError::Damaged { what: "a query's result".to_owned() }))
    }
}

impl From<QueryResult> for Reply {
    fn from(result: QueryResult) -> Self {
        match result {
            QueryResult::Found(found) => Self::Found(found),
            QueryResult::Encoded(bytes) => Self::Answer(bytes),
        }
    }
}

macro_rules! queries {
    (
        encoded { $($plain:ident($plain_query:ty),)* }
        named { $($(#[$about:meta])* $found:ident($answer:ty) { $($name:ident($query:ty)),+ })* }
    ) => {
        /// The wire form of a query.
        #[derive(Debug, Clone, Serialize, Deserialize)]
        pub enum Query {
            $(
                #[doc = concat!("See [`", stringify!($plain_query), "`].")]
                $plain($plain_query),
            )*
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
                    $(Self::$plain(_) => <$plain_query>::READS_MANY,)*
                    $($(Self::$name(_) => <$query>::READS_MANY,)+)*
                    Self::CopyStatus | Self::GroupStatus => false,
                }
            }

            /// See [`ReadQuery::sold`].
            pub(crate) fn sold(&self) -> Vec<u32> {
                match self {
                    $(Self::$plain(query) => query.sold(),)*
                    $($(Self::$name(query) => query.sold(),)+)*
                    Self::CopyStatus | Self::GroupStatus => Vec::new(),
                }
            }

            /// See [`ReadQuery::shards`].
            pub(crate) fn shards(&self) -> Vec<u32> {
                match self {
                    $(Self::$plain(query) => query.shards(),)*
                    $($(Self::$name(query) => query.shards(),)+)*
                    Self::CopyStatus | Self::GroupStatus => Vec::new(),
                }
            }

            /// See [`ReadQuery::read`].
            pub(crate) fn read(self, replica: &Replica, state: &Snapshot) -> Result<QueryResult, Failure> {
                let found = match self {
                    $(Self::$plain(query) => return Ok(QueryResult::Encoded(encode_message(&query.read(replica, state)?))),)*
                    $($(Self::$name(query) => Found::$found(query.read(replica, state)?),)+)*
                    Self::CopyStatus => {
                        let head = state.ledger()?.chain_head()?;
                        let (index, at_ms) = head.map_or((0, 0), |head| (head.index, head.now_ms));
                        Found::CopyStatus { index, at_ms }
                    }
                    Self::GroupStatus => Found::GroupStatus(Box::new(replica.status())),
                };
                Ok(QueryResult::Found(found))
            }

            /// Returns the request that carries the query.
            pub(crate) fn into_request(self) -> RpcRequest {
                if matches!(self, $(Self::$plain(_))|*) {
                    RpcRequest::Command([QUERY_PREFIX, &encode_message(&self)[..]].concat().into())
                } else {
                    RpcRequest::Query(self)
                }
            }
        }

        $(
            impl From<$plain_query> for Query {
                fn from(query: $plain_query) -> Self {
                    Self::$plain(query)
                }
            }

            impl RemoteQuery for $plain_query {
                fn answer(result: QueryResult) -> Result<Self::Answer, Failure> {
                    result.decode()
                }
            }
        )*

        $($(
            impl From<$query> for Query {
                fn from(query: $query) -> Self {
                    Self::$name(query)
                }
            }

            impl RemoteQuery for $query {
                fn answer(result: QueryResult) -> Result<$answer, Failure> {
                    if let QueryResult::Found(Found::$found(answer)) = result { Ok(answer) } else { Err(unexpected_result(&result)) }
                }
            }
        )+)*
    };
}

// The names are sent between nodes of different versions and must not change. Add a query to the first part.
queries! {
    encoded {
        SalesPauses(super::venues::SalesPausesQuery),
        Chargebacks(super::debts::ChargebacksQuery),
        PaymentPage(super::payment_list::PaymentPageQuery),
        OpenDisputes(super::disputes::IndexedOpenDisputes),
        NotificationList(super::waitlist::NotificationListQuery),
        ScheduledMessageIds(super::messages::ScheduledMessageIdsQuery),
        Extras(super::extras::IndexedExtras),
        CustomerCandidates(crate::reports::customer_list::IndexedCandidates),
        AudienceMembers(super::audiences::IndexedAudienceMembers),
        AudienceMatches(super::audiences::IndexedAudienceMatches),
        PackageNames(super::audiences::IndexedPackageNames),
        Buyers(super::listed_details::IndexedBuyers),
        ListedDetails(super::listed_details::IndexedListedDetails),
        Withdrawals(super::withdrawals::IndexedWithdrawals),
        EmailCustomers(super::email_records::IndexedEmailCustomers),
        AccountRecords(super::email_records::IndexedAccountRecords),
        CustomerOrders(super::customers::IndexedCustomerOrders),
        Contacts(super::contacts::IndexedContacts),
        Person(super::people::IndexedPerson),
        FindPerson(super::customer_lookup::FindPersonQuery),
        CustomerSearch(super::customer_lookup::IndexedCustomerSearch),
        BuyerData(super::customer_lookup::IndexedBuyerData),
        AccountDetails(super::account_details::IndexedAccountDetails),
        CustomerTotals(super::customers::IndexedCustomerTotals),
        SessionCredential(super::accounts::SessionCredentialQuery),
        ClerkOffices(super::branches::ClerkOfficesQuery),
        DoorRules(super::door_rules::DoorRulesQuery),
        Cards(super::cards::CardsQuery),
        Books(super::books::BooksQuery),
        GuestPeriods(super::books::GuestPeriodsQuery),
        Donations(super::journal_items::DonationsQuery),
        TicketRevenue(super::journal_items::TicketRevenueQuery),
        PerformanceRefunds(super::orders::PerformanceRefundsQuery),
        LatestReviews(super::reviews::LatestReviewsQuery),
        ImportPreview(super::order_imports::ImportPreviewQuery),
        Imports(super::order_imports::ImportsQuery),
        EarlierOrders(super::order_imports::EarlierOrdersQuery),
        KnownDetails(super::order_imports::KnownDetailsQuery),
        ImportedSubscribers(super::order_imports::ImportedSubscribersQuery),
        TouchedOrders(super::order_imports::TouchedOrdersQuery),
        OrderList(super::order_list::IndexedOrderList),
        OrderRecords(super::order_records::OrderRecordsQuery),
        Inventory(super::sales::InventoryQuery),
        Stock(super::sales::StockQuery),
        SalesReport(super::totals::IndexedSalesReport),
        Attendance(super::attendance::IndexedAttendance),
        CampaignReport(super::campaigns::IndexedCampaignReport),
        OrderCampaigns(super::campaigns::OrderCampaignsQuery),
        EventRevenue(super::totals::IndexedEventRevenue),
        BalanceAlerts(super::totals::IndexedBalanceAlerts),
        Packages(super::packages::PackagesQuery),
        Renewals(super::packages::RenewalsQuery),
        SeasonSales(super::packages::IndexedSeasonSales),
        Subscriber(super::packages::IndexedSubscriber),
        SeriesBarcodes(super::packages::SeriesBarcodesQuery),
        CodePage(super::promo_codes::IndexedCodePage),
        OrderedPerformances(super::orders::OrderedPerformancesQuery),
        OrderPayments(super::orders::OrderPaymentsQuery),
        PhoneOrder(super::phone_orders::PhoneOrderQuery),
        RetainedData(super::erasure::RetainedDataQuery),
        Providers(crate::provider_lookup::ProvidersQuery),
        Arrival(crate::migration::standby::ArrivalQuery),
        HasGatewayPayments(crate::payment_mode::HasGatewayPaymentsQuery),
        HasStatement(super::statements::HasStatementQuery),
        Statements(super::statements::StatementsQuery),
        HasVenue(crate::migration::takeover::HasVenueQuery),
        UnclaimedSeats(super::venues::UnclaimedSeatsQuery),
        UnmergedRecords(super::venues::UnmergedRecordsQuery),
        RecordDifferences(super::venues::RecordDifferencesQuery),
        DiscardedChanges(super::discarded::DiscardedChangesQuery),
        IsDiscardedOrder(super::discarded::IsDiscardedOrderQuery),
        HasDiscardedOrders(super::discarded::HasDiscardedOrdersQuery),
        OrderSeller(crate::placeholder_events::OrderSellerQuery),
        CardSales(super::card_sales::CardSalesQuery),
        ReplicaProgress(crate::migration::pacing::ReplicaProgressQuery),
        VenueSecrets(crate::venue_secrets::VenueSecretsQuery),
        RestorePoint(crate::reenrollment::RestorePointQuery),
        EndpointCreators(super::webhooks::EndpointCreatorsQuery),
        Settings(crate::settings::SettingsQuery),
        NamedRecord(crate::named_records::NamedRecordQuery),
        OfficeMembers(super::branches::OfficeMembersQuery),
        ObserveGroup(crate::self_repair::ObserveGroupQuery),
        RepairReport(crate::self_repair::RepairReportQuery),
        WaitingInvoices(super::invoices::IndexedWaitingInvoices),
        ReservationSearch(super::reservations::IndexedReservations),
        Lookup(super::lookup::LookupQuery),
        OperatorEmails(super::accounts::OperatorEmailsQuery),
        Assignments(crate::assignments::AssignmentsQuery),
        VenueActivity(crate::assignments::VenueActivityQuery),
        AllottingVenues(super::allotments::AllottingVenuesQuery),
    }
    named {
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
}

impl Query {
    /// Returns whether a [`RpcRequest::Command`] carries a query.
    pub(crate) fn is_in(command: &[u8]) -> bool {
        command.starts_with(QUERY_PREFIX)
    }

    /// Returns the query in a [`RpcRequest::Command`], or `None` for a command and for a query that this version lacks.
    pub(crate) fn decode(command: &Bytes) -> Option<Self> {
        if Self::is_in(command) { decode_message(&command.slice(QUERY_PREFIX.len()..)) } else { None }
    }
}

fn unexpected_result(result: &QueryResult) -> Failure {
    Failure::Broken(FatalError::Contradiction { what: format!("unexpected query result: {result:?}") })
}
