//! The queries that the exhaustive [`Query`](super::Query) lacks.
//!
//! They travel in [`RpcRequest::Command`](crate::rpc::RpcRequest::Command), with a prefix that no command has. A leader
//! that does not know a query rejects it with [`Failure::TooNew`], like an unknown command. No query enters the log.

use bytes::Bytes;
use marquee_ledger::record::EXTENSION_MARKER;
use marquee_state::partition::Partition;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use super::ReadQuery;
use crate::replica::{Failure, Replica};
use crate::rpc::{decode_message, encode_message};

const PREFIX: &[u8] = &[EXTENSION_MARKER; 2];

macro_rules! extended_queries {
    ($($name:ident($query:ty),)*) => {
        /// The wire form of a query for [`NodeContext::query_extended`](crate::context::NodeContext::query_extended).
        #[derive(Debug, Clone, Serialize, Deserialize)]
        pub enum ExtendedQuery {
            $(
                #[doc = concat!("See [`", stringify!($query), "`].")]
                $name($query),
            )*
        }

        impl ExtendedQuery {
            /// See [`ReadQuery::READS_MANY`].
            pub(crate) const fn reads_many(&self) -> bool {
                match self {
                    $(Self::$name(_) => <$query>::READS_MANY,)*
                }
            }

            /// See [`ReadQuery::sold`].
            pub(crate) fn sold(&self) -> Vec<u32> {
                match self {
                    $(Self::$name(query) => query.sold(),)*
                }
            }

            /// Runs the query on a replica's state, and encodes its result.
            pub(crate) fn run(self, replica: &Replica) -> Result<Bytes, Failure> {
                match self {
                    $(Self::$name(query) => {
                        let state = replica.snapshot_owning(query.sold(), query.shards())?;
                        Ok(encode_message(&query.read(replica, &state)?))
                    })*
                }
            }
        }

        $(impl From<$query> for ExtendedQuery {
            fn from(query: $query) -> Self {
                Self::$name(query)
            }
        })*
    };
}

// The names are sent between nodes of different versions and must not change.
extended_queries! {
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

impl ExtendedQuery {
    pub(crate) fn encode(&self) -> Bytes {
        [PREFIX, &encode_message(self)[..]].concat().into()
    }

    pub(crate) fn is_query(request: &[u8]) -> bool {
        request.starts_with(PREFIX)
    }

    /// Returns `None` for a command, and for a query that this version lacks.
    pub(crate) fn decode(request: &Bytes) -> Option<Self> {
        if Self::is_query(request) { decode_message(&request.slice(PREFIX.len()..)) } else { None }
    }
}

impl Replica {
    /// Runs a query on this node's replica of the group that owns `partition`, which may lag, or else on that
    /// group's leader.
    ///
    /// # Errors
    /// See [`NodeContext::query_extended`](crate::context::NodeContext::query_extended).
    pub async fn query_nearest<Q>(&self, partition: Partition, query: Q) -> Result<Q::Answer, Failure>
    where
        Q: ReadQuery<Answer: DeserializeOwned> + Into<ExtendedQuery>,
    {
        if let Some(local) = self.replica_for(partition)
            && let Ok(state) = local.snapshot_owning(query.sold(), query.shards())
        {
            return query.read(&local, &state);
        }
        self.context().query_extended(self.id(), partition, query).await
    }
}
