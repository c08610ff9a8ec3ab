//! What is read at the home of who decides about it, from whatever node.
//!
//! A query is a type that says what comes back and how a replica reads it ([`Ask`]); [`NodeContext::query`] brings it to a
//! group's home. A new one is that type and a place in the list below. The names there travel between nodes of several
//! versions: they stay.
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

/// Something to read.
pub trait Ask {
    /// What comes back.
    type Answer;

    /// Whether it takes longer than others who wait for the same thread should wait.
    const READS_MANY: bool = false;

    /// The venues that it is about, if only the group that sells them may answer: what another one has of them may be old.
    fn sold(&self) -> Vec<u32> {
        Vec::new()
    }

    /// Reads it from a replica's state.
    ///
    /// # Errors
    /// When the storage failed.
    fn read(self, replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure>;
}

/// Something to read that can travel.
pub trait Travels: Ask + Into<Query> {
    /// The answer, out of what came back.
    ///
    /// # Errors
    /// When something else came back.
    fn answer(found: Found) -> Result<Self::Answer, Failure>;
}

macro_rules! queries {
    ($($(#[$about:meta])* $found:ident($answer:ty) { $($name:ident($query:ty)),+ })*) => {
        /// Something to read, on its way.
        #[derive(Debug, Clone, Serialize, Deserialize)]
        pub enum Query {
            $($(
                #[doc = concat!("See [`", stringify!($query), "`].")]
                $name($query),
            )+)*
            /// How far a replica's copy of the group is. Any replica answers for itself.
            CopyStatus,
            /// How the group does. It is answered by a home that has lost its quorum as well.
            GroupStatus,
        }

        /// What was read, on its way.
        #[derive(Debug, Clone, Serialize, Deserialize)]
        pub enum Found {
            $($(#[$about])* $found($answer),)*
            /// To [`Query::CopyStatus`]: the last entry of its ledger, and when that was applied, in milliseconds since 1970.
            CopyStatus {
                /// The entry.
                index: u64,
                /// When.
                at_ms: u64,
            },
            /// To [`Query::GroupStatus`].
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
    /// Ids of accounts.
    AccountIds(Vec<AccountId>) { WantReminder(WantReminder) }
    /// Ids of orders.
    OrderIds(Vec<OrderId>) {
        OrdersOf(OrdersOf), OrderNumbered(OrderNumbered), GuestOrders(GuestOrders), OrdersAt(OrdersAt)
    }
    /// What somebody follows.
    Follows(Vec<Follow>) { Follows(Follows) }
    /// An account's lists of events.
    Lists(Vec<EventList>) { ListsOf(ListsOf) }
    /// Reviews.
    Reviews(Vec<Review>) { ReviewsBy(ReviewsBy) }
    /// Orders with their receipts.
    Orders(Vec<(Order, Option<ChainLink>)>) { Orders(Orders), PaidAfter(PaidAfter) }
    /// What the catalog has of a venue, each with the hash of its record.
    VenueItems(Vec<(ItemName, u128)>) { VenueItems(VenueItems) }
    /// Where a venue stands.
    VenueStanding(Standing) { VenueStanding(VenueStanding) }
    /// How far a venue's move is.
    VenueMove(Option<Progress>) { VenueMove(VenueMove) }
    /// Orders in conflict.
    Conflicts(Option<ConflictList>) { Conflicts(Conflicts) }
    /// What a venue tells its branch.
    BranchNews(BranchNews) { AllottedTo(AllottedTo) }
    /// A venue's branches.
    Branches(Vec<(OfficeId, Branch)>) { BranchesOf(BranchesOf) }
    /// Who has seats.
    SeatOwners(Vec<Option<Vec<(u8, u128)>>>) { SeatOwners(SeatOwners) }
    /// Orders that were looked for.
    PerformanceOrders(OrdersFound) { PerformanceOrders(OrderWish) }
    /// What performances brought.
    Takings(Box<Takings>) { Takings(TakingsOf) }
    /// Payments that are under way.
    OpenPayments(Vec<OpenPayment>) { OpenPayments(OpenPayments) }
    /// What gateways said of orders' money.
    Calls(Vec<(OrderId, Vec<Call>)>) { CallsOf(CallsOf) }
    /// How sales went.
    Sales(Vec<SalesSum>) { Sales(SalesOf) }
    /// How often places were sold.
    SoldPlaces(SoldPlaces) { SoldPlaces(SoldPlacesOf) }
    /// What people were written.
    Messages(Vec<Message>) { MessagesAbout(MessagesAbout) }
    /// A conversation with support.
    Conversation(Option<Box<Said>>) { ConversationById(ConversationById) }
    /// Conversations with support.
    Conversations(ConversationsFound) { ConversationsOf(ConversationsOf), ConversationWish(ConversationWish) }
    /// What somebody does not want to be written about.
    Unwanted(Unwanted) { UnwantedAt(UnwantedAt) }
    /// In which language somebody is written to.
    Language(Option<String>) { LanguageOf(LanguageOf) }
    /// Whether it is so.
    Holds(bool) { WaitsStill(WaitsStill) }
    /// What somebody's programs hear of.
    KindsWanted(Kinds) { KindsWanted(KindsWanted) }
}

fn misplaced(found: &Found) -> Failure {
    Failure::Broken(Broken::Contradiction { what: format!("something else was found: {found:?}") })
}

impl Replica {
    /// Answers a query from this replica's state.
    ///
    /// # Errors
    /// When the storage failed, or the group does not sell the venues any more.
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

/// The venues of some ids, each once.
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
    fn nodes_of_earlier_versions_find_the_names_that_they_know() {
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
