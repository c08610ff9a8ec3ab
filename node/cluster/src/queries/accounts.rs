//! What is read of accounts, at the home of each one's shard.

use marquee_ledger::{AccountId, EventId, OrderId};
use marquee_state::accounts::lists::EventList;
use marquee_state::accounts::{Account, Follow};
use marquee_state::reviews::Review;
use serde::{Deserialize, Serialize};

use super::Ask;
use crate::replica::{Failure, Replica, Snapshot};

/// An account.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct AccountById(pub AccountId);

impl Ask for AccountById {
    type Answer = Option<Box<Account>>;

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        Ok(state.accounts().account(self.0)?.map(Box::new))
    }
}

/// The account that has an e-mail address, folded.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct AccountByEmail(pub String);

impl Ask for AccountByEmail {
    type Answer = Option<Box<Account>>;

    fn read(self, replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        Ok(state.accounts().account_by_email(&self.0, replica.now_ms())?.map(Box::new))
    }
}

/// At most `limit` ids of an account's orders, the latest first, before one of them.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct OrdersOf {
    /// Whose.
    pub account: AccountId,
    /// Before which.
    pub before: Option<OrderId>,
    /// How many.
    pub limit: usize,
}

impl Ask for OrdersOf {
    type Answer = Vec<OrderId>;

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        Ok(state.accounts().orders(self.account, self.before, self.limit)?)
    }
}

/// What an account follows.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Follows(pub AccountId);

impl Ask for Follows {
    type Answer = Vec<Follow>;

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        Ok(state.accounts().follows(self.0)?)
    }
}

/// An account's lists of events.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct ListsOf(pub AccountId);

impl Ask for ListsOf {
    type Answer = Vec<EventList>;

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        Ok(state.accounts().lists(self.0)?)
    }
}

/// An account's reviews of some events; events that it has not reviewed are left out.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct ReviewsBy {
    /// Whose.
    pub account: AccountId,
    /// Of which events.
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
