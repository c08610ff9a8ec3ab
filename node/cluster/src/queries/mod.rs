//! Read queries that any node can send to a group's leader.
//!
//! A query is a type that implements [`Ask`], which defines its result and how a replica reads it.
//! [`NodeContext::query`] sends it to the leader. To add one, define the type and list it in `queries!`
//! below. The names in that list are sent between nodes of different versions and must not change.
//!
//! [`NodeContext::query`]: crate::context::NodeContext::query

pub mod accounts;
pub mod branches;
pub mod messages;
pub mod orders;
pub mod payments;
pub mod sales;
pub mod support;
pub mod venues;
pub mod webhooks;

use accounts::{AccountByEmail, AccountById, Follows, ListsOf, OrdersOf, ReviewsBy};
use branches::{AllottedTo, BranchNews, BranchesOf};
use marquee_ledger::Order;
use marquee_ledger::calls::Call;
use marquee_ledger::journal::ChainLink;
use marquee_ledger::migration::Standing;
use marquee_ledger::office::allotment::Branch;
use marquee_ledger::{AccountId, Broken, OfficeId, OrderId};
use marquee_state::accounts::lists::EventList;
use marquee_state::accounts::{Account, Follow};
use marquee_state::catalog::migration::ItemName;
use marquee_state::messages::{Message, Unwanted};
use marquee_state::reviews::Review;
use marquee_state::webhooks::Kinds;
use messages::{GuestOrders, LanguageOf, MessagesAbout, OrdersAt, UnwantedAt, WaitsStill, WantReminder};
use orders::{OrderNumbered, Orders, TakingsOf};
use payments::{CallsOf, OpenPayment, OpenPayments, PaidAfter};
use sales::{SalesOf, SoldPlacesOf};
use serde::{Deserialize, Serialize};
use support::{ConversationById, ConversationWish, ConversationsFound, ConversationsOf, Said};
use venues::{ConflictList, Conflicts, SeatOwners, VenueItems, VenueMove, VenueStanding};
use webhooks::KindsWanted;

use crate::books::finding::{OrderWish, OrdersFound};
use crate::books::sales::{SalesSum, SoldPlaces};
use crate::books::takings::Takings;
use crate::migration::progress::Progress;
use crate::replica::{Failure, Replica, Snapshot};
use crate::rpc::GroupStatus;

/// A read query.
pub trait Ask {
    /// The query's result.
    type Answer;

    /// Whether the query is slow enough to need a blocking thread.
    const READS_MANY: bool = false;

    /// Returns the venues that the answering group must currently own. Any other group's data about them may
    /// be stale.
    fn sold(&self) -> Vec<u32> {
        Vec::new()
    }

    /// Runs the query on a replica's state.
    ///
    /// # Errors
    /// If reading the state fails.
    fn read(self, replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure>;
}

/// A query that can be sent to another node.
pub trait Travels: Ask + Into<Query> {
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
            /// See [`Ask::READS_MANY`].
            pub(crate) const fn reads_many(&self) -> bool {
                match self {
                    $($(Self::$name(_) => <$query>::READS_MANY,)+)*
                    Self::CopyStatus | Self::GroupStatus => false,
                }
            }

            /// See [`Ask::sold`].
            pub(crate) fn sold(&self) -> Vec<u32> {
                match self {
                    $($(Self::$name(query) => query.sold(),)+)*
                    Self::CopyStatus | Self::GroupStatus => Vec::new(),
                }
            }

            /// See [`Ask::read`].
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

            impl Travels for $query {
                fn answer(found: Found) -> Result<$answer, Failure> {
                    if let Found::$found(answer) = found { Ok(answer) } else { Err(misplaced(&found)) }
                }
            }
        )+)*
    };
}

queries! {
    /// An account, if there is one.
    Account(Option<Box<Account>>) { Account(AccountById), AccountByEmail(AccountByEmail) }
    /// Account ids.
    AccountIds(Vec<AccountId>) { WantReminder(WantReminder) }
    /// Order ids.
    OrderIds(Vec<OrderId>) {
        OrdersOf(OrdersOf), OrderNumbered(OrderNumbered), GuestOrders(GuestOrders), OrdersAt(OrdersAt)
    }
    /// The events, venues and performers that an account follows.
    Follows(Vec<Follow>) { Follows(Follows) }
    /// An account's event lists.
    Lists(Vec<EventList>) { ListsOf(ListsOf) }
    /// Reviews.
    Reviews(Vec<Review>) { ReviewsBy(ReviewsBy) }
    /// Orders, each with the journal's hash chain link for its last change.
    Orders(Vec<(Order, Option<ChainLink>)>) { Orders(Orders), PaidAfter(PaidAfter) }
    /// A venue's catalog entities, each with the hash of its record.
    VenueItems(Vec<(ItemName, u128)>) { VenueItems(VenueItems) }
    /// A venue's epoch and migration stage.
    VenueStanding(Standing) { VenueStanding(VenueStanding) }
    /// Progress of a venue's move.
    VenueMove(Option<Progress>) { VenueMove(VenueMove) }
    /// Conflicting orders after a takeover.
    Conflicts(Option<ConflictList>) { Conflicts(Conflicts) }
    /// A branch's allotments.
    BranchNews(BranchNews) { AllottedTo(AllottedTo) }
    /// A venue's branches.
    Branches(Vec<(OfficeId, Branch)>) { BranchesOf(BranchesOf) }
    /// The status and holder of each seat.
    SeatOwners(Vec<Option<Vec<(u8, u128)>>>) { SeatOwners(SeatOwners) }
    /// Order search results.
    PerformanceOrders(OrdersFound) { PerformanceOrders(OrderWish) }
    /// Revenue totals of performances.
    Takings(Box<Takings>) { Takings(TakingsOf) }
    /// Pending payments and refunds.
    OpenPayments(Vec<OpenPayment>) { OpenPayments(OpenPayments) }
    /// Recorded gateway calls, by order.
    Calls(Vec<(OrderId, Vec<Call>)>) { CallsOf(CallsOf) }
    /// Sales statistics.
    Sales(Vec<SalesSum>) { Sales(SalesOf) }
    /// How often each seat and area was sold.
    SoldPlaces(SoldPlaces) { SoldPlaces(SoldPlacesOf) }
    /// Messages sent to a recipient.
    Messages(Vec<Message>) { MessagesAbout(MessagesAbout) }
    /// A support conversation.
    Conversation(Option<Box<Said>>) { ConversationById(ConversationById) }
    /// A page of support conversations.
    Conversations(ConversationsFound) { ConversationsOf(ConversationsOf), ConversationWish(ConversationWish) }
    /// The topics that a recipient has unsubscribed from.
    Unwanted(Unwanted) { UnwantedAt(UnwantedAt) }
    /// A recipient's language.
    Language(Option<String>) { LanguageOf(LanguageOf) }
    /// The result of a yes-or-no query.
    Holds(bool) { WaitsStill(WaitsStill) }
    /// The event types that an account's webhook endpoints subscribe to.
    KindsWanted(Kinds) { KindsWanted(KindsWanted) }
}

fn misplaced(found: &Found) -> Failure {
    Failure::Broken(Broken::Contradiction { what: format!("unexpected query result: {found:?}") })
}

impl Replica {
    /// Answers a query from this replica's state.
    ///
    /// # Errors
    /// If reading the state fails, or the group no longer sells one of the venues.
    pub fn find(&self, query: Query) -> Result<Found, Failure> {
        let state = self.snapshot()?;
        for venue in query.sold() {
            if !state.ledger()?.standing(venue)?.sells() {
                return Err(Failure::Moved { group: self.id() });
            }
        }
        query.read(self, &state)
    }
}

/// Sorts and deduplicates venue numbers.
fn venues_of(ids: impl Iterator<Item = u32>) -> Vec<u32> {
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
        let orders = sent(OrdersOf { account: AccountId(7), before: None, limit: 20 }.into());
        let orders: BTreeMap<String, BTreeMap<String, IgnoredAny>> = rmp_serde::from_slice(&orders).unwrap();
        assert!(orders["OrdersOf"].keys().eq(["account", "before", "limit"]));
        let unit: String = rmp_serde::from_slice(&sent(Query::CopyStatus)).unwrap();
        assert_eq!(unit, "CopyStatus");
    }
}
