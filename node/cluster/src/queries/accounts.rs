//! Account queries, answered by the leader of the account's shard.

use marquee_ledger::{AccountId, EventId, OrderId};
use marquee_state::accounts::lists::EventList;
use marquee_state::accounts::{Account, Follow};
use marquee_state::reviews::Review;
use serde::{Deserialize, Serialize};

use super::Ask;
use crate::replica::{Failure, Replica, Snapshot};

/// Looks up an account by id.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct AccountById(pub AccountId);

impl Ask for AccountById {
    type Answer = Option<Box<Account>>;

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        Ok(state.accounts().account(self.0)?.map(Box::new))
    }
}

/// Looks up an account by its normalized e-mail address.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct AccountByEmail(pub String);

impl Ask for AccountByEmail {
    type Answer = Option<Box<Account>>;

    fn read(self, replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        Ok(state.accounts().account_by_email(&self.0, replica.now_ms())?.map(Box::new))
    }
}

/// Lists an account's order ids, newest first.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct OrdersOf {
    /// The account.
    pub account: AccountId,
    /// Pagination cursor: return only orders before this one.
    pub before: Option<OrderId>,
    /// Maximum number of results.
    pub limit: usize,
}

impl Ask for OrdersOf {
    type Answer = Vec<OrderId>;

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        Ok(state.accounts().orders(self.account, self.before, self.limit)?)
    }
}

/// Lists everything that an account follows.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Follows(pub AccountId);

impl Ask for Follows {
    type Answer = Vec<Follow>;

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        Ok(state.accounts().follows(self.0)?)
    }
}

/// Fetches an account's event lists.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct ListsOf(pub AccountId);

impl Ask for ListsOf {
    type Answer = Vec<EventList>;

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        Ok(state.accounts().lists(self.0)?)
    }
}

/// Fetches an account's reviews of some events. Events without a review are skipped.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct ReviewsBy {
    /// The reviewer.
    pub account: AccountId,
    /// The events to look up.
    pub events: Vec<EventId>,
}

impl Ask for ReviewsBy {
    type Answer = Vec<Review>;

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        let reviews = state.reviews();
        let own = self.events.into_iter().map(|event| reviews.review_by(event, self.account));
        Ok(own.filter_map(Result::transpose).collect::<Result<_, _>>()?)
    }
}
