//! Account queries, answered by the leader of the account's shard.

use crate::queries::ConfinedAccess;
use crate::remote_query;
use marquee_ledger::{AccountId, EventId, OrderId};
use marquee_state::accounts::event_lists::EventList;
use marquee_state::accounts::passwords::PasswordHash;
use marquee_state::accounts::{Account, Follow, SessionId};
use marquee_state::reviews::Review;
use serde::{Deserialize, Serialize};

use super::ReadQuery;
use crate::replica::{Failure, Replica, Snapshot};

/// Looks up an account by id.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct AccountById(pub AccountId);

remote_query!(Account(AccountById) -> Account);

impl ReadQuery for AccountById {
    type Answer = Option<Box<Account>>;

    const CONFINED_ACCESS: ConfinedAccess<Self> = Some(|_query, _sender| true);

    fn shards(&self) -> Vec<u32> {
        vec![self.0.partition()]
    }

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        Ok(state.accounts().account(self.0)?.map(Box::new))
    }
}

/// Returns the number of an account's password while one of its sessions is active.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct SessionCredentialQuery {
    account: AccountId,
    session: SessionId,
}

impl SessionCredentialQuery {
    /// Creates the query.
    #[must_use]
    pub const fn new(account: AccountId, session: SessionId) -> Self {
        Self { account, session }
    }
}

remote_query!(SessionCredential(SessionCredentialQuery));

impl ReadQuery for SessionCredentialQuery {
    type Answer = Option<u64>;

    fn shards(&self) -> Vec<u32> {
        vec![self.account.partition()]
    }

    fn read(self, replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        let sessions = state.accounts().sessions(self.account)?;
        if !sessions.iter().any(|session| session.id == self.session && session.expires_ms > replica.now_ms())
        {
            return Ok(None);
        }
        Ok(state.accounts().credential(self.account)?.map(|credential| credential.number))
    }
}

/// Returns an account's password hash, for a check that must run on the requesting full node.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct PasswordHashQuery(pub AccountId);

remote_query!(PasswordHash(PasswordHashQuery));

impl ReadQuery for PasswordHashQuery {
    type Answer = Option<PasswordHash>;

    fn shards(&self) -> Vec<u32> {
        vec![self.0.partition()]
    }

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        Ok(state.accounts().credential(self.0)?.map(|credential| credential.password))
    }
}

/// Lists the e-mail addresses of the operators whose accounts are in the group.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct OperatorEmailsQuery;

remote_query!(OperatorEmails(OperatorEmailsQuery));

impl ReadQuery for OperatorEmailsQuery {
    type Answer = Vec<String>;

    const READS_MANY: bool = true;

    fn read(self, replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        let mut emails = Vec::new();
        for id in replica.operators()? {
            emails.extend(state.accounts().account(id)?.map(|account| account.email.as_str().to_owned()));
        }
        Ok(emails)
    }
}

/// Like [`OperatorEmailsQuery`], for the operators who have no second factor.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct UnprotectedOperatorsQuery;

remote_query!(UnprotectedOperators(UnprotectedOperatorsQuery));

impl ReadQuery for UnprotectedOperatorsQuery {
    type Answer = Vec<String>;

    const READS_MANY: bool = true;

    fn read(self, replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        let mut emails = Vec::new();
        for id in replica.operators()? {
            let account = state.accounts().account(id)?.filter(|account| !account.has_second_factor);
            emails.extend(account.map(|account| account.email.as_str().to_owned()));
        }
        Ok(emails)
    }
}

/// Looks up an account by its normalized e-mail address.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct AccountByEmail(pub String);

remote_query!(AccountByEmail(AccountByEmail) -> Account);

impl ReadQuery for AccountByEmail {
    type Answer = Option<Box<Account>>;

    fn read(self, replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        let account = state.accounts().account_by_email(&self.0, replica.now_ms())?;
        // An account keeps its shard when its e-mail address changes, so only the result identifies the shard.
        if let Some(account) = &account
            && !state.shards()?.is_readable(account.id.partition())
        {
            return Err(Failure::Moved { group: replica.id() });
        }
        Ok(account.map(Box::new))
    }
}

/// Lists an account's order ids, newest first.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct AccountOrdersQuery {
    /// The account.
    pub account: AccountId,
    /// Pagination cursor: return only orders before this one.
    pub before: Option<OrderId>,
    /// Maximum number of results.
    pub limit: usize,
}

remote_query!(OrdersOf(AccountOrdersQuery) -> OrderIds);

impl ReadQuery for AccountOrdersQuery {
    type Answer = Vec<OrderId>;

    fn shards(&self) -> Vec<u32> {
        vec![self.account.partition()]
    }

    fn read(self, replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        replica.account_order_ids(state, self.account, self.before, self.limit)
    }
}

/// Lists everything that an account follows.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct FollowsQuery(pub AccountId);

remote_query!(Follows(FollowsQuery) -> Follows);

impl ReadQuery for FollowsQuery {
    type Answer = Vec<Follow>;

    fn shards(&self) -> Vec<u32> {
        vec![self.0.partition()]
    }

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        Ok(state.accounts().follows(self.0)?)
    }
}

/// Fetches an account's event lists.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct EventListsQuery(pub AccountId);

remote_query!(ListsOf(EventListsQuery) -> Lists);

impl ReadQuery for EventListsQuery {
    type Answer = Vec<EventList>;

    fn shards(&self) -> Vec<u32> {
        vec![self.0.partition()]
    }

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        Ok(state.accounts().lists(self.0)?)
    }
}

/// Fetches an account's reviews of some events. Events without a review are skipped.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct AccountReviewsQuery {
    /// The reviewer.
    pub account: AccountId,
    /// The events to look up.
    pub events: Vec<EventId>,
}

remote_query!(ReviewsBy(AccountReviewsQuery) -> Reviews);

impl ReadQuery for AccountReviewsQuery {
    type Answer = Vec<Review>;

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        let reviews = state.reviews();
        let own = self.events.into_iter().map(|event| reviews.review_by(event, self.account));
        Ok(own.filter_map(Result::transpose).collect::<Result<_, _>>()?)
    }
}
