//! The tables of the accounts component.

use std::collections::BTreeSet;

use marquee_ledger::store::record::{decode, encode};
use marquee_ledger::store::rows_read::count_key;
use marquee_ledger::{AccountId, EventId, FatalError, OrderId};
use marquee_schema::Level;
use redb::{ReadTransaction, ReadableTable};
use serde::de::DeserializeOwned;

use super::command::DELETION_BATCH_MAX;
use super::entity::{Account, Credential, Session};
use super::event_lists::{EventList, ListKey, ListTable, read_lists};
use super::follows::{self, Follow, FollowKey, FollowTables};
use super::tokens::SessionId;
use crate::levels;
use crate::shards::ShardStates;
use crate::tables::{RecordBytes, TableName, tables};

type IdPairKey = (u128, u128);

const LAST_COUNTER_KEY: &str = "last_counter";
const OPERATOR_VERSION_KEY: &str = "operator_version";

tables! {
    TableNames, Tables;

    /// Account id → [`Account`].
    accounts: "accounts_accounts", u128 => RecordBytes;
    /// Account id → [`Credential`].
    credentials: "accounts_credentials", u128 => RecordBytes;
    /// Case-folded e-mail address, current or previous → account id.
    emails: "accounts_emails", &'static str => u128;
    /// Account id, session id → [`Session`].
    sessions: "accounts_sessions", IdPairKey => RecordBytes;
    /// Expiry time, account id, session id. Indexes sessions by expiry.
    expiries: "accounts_expiries", (u64, u128, u128) => ();
    /// Time, session id. The ended session's tokens are rejected until that time.
    ended: "accounts_ended", (u64, u128) => ();
    /// Account id, order id. Indexes an account's orders.
    orders: "accounts_orders", IdPairKey => ();
    /// Account id → deletion time, while orders still identify the person.
    deletions: "accounts_deletions", u128 => u64;
    /// `last_counter` → the last id counter issued.
    ///
    /// `operator_version` → rises with each write to an operator's account, from feature level 16.
    meta: "accounts_meta", &'static str => u64;
    /// Account id, [`FollowTarget`](follows::FollowTarget) as bytes → [`Follow`].
    follows: "accounts_follows", FollowKey => RecordBytes, on demand;
    /// Account id, event id. The account has or had a review of the event.
    reviews: "accounts_reviews", (u128, u128) => (), on demand;
    /// Account id, name → [`EventList`].
    lists: "accounts_lists", ListKey => RecordBytes, on demand;
}

impl<'t> Tables<'t> {
    /// Opens the follow and review tables. Only one handle can be open at a time.
    pub(super) fn open_follows(&self) -> Result<FollowTables<'t>, FatalError> {
        Ok(FollowTables { follows: self.follows.open()?, reviews: self.reviews.open()? })
    }

    /// Opens the table of event lists. Only one handle can be open at a time.
    pub(super) fn open_lists(&self) -> Result<ListTable<'t>, FatalError> {
        Ok(ListTable(self.lists.open()?))
    }

    /// Allocates the next counter value for an id.
    pub(super) fn next_counter(&mut self) -> Result<u64, FatalError> {
        let last = self.meta.get(LAST_COUNTER_KEY)?.map_or(0, |last| last.value());
        self.meta.insert(LAST_COUNTER_KEY, last + 1)?;
        Ok(last + 1)
    }

    // Accounts.

    pub(super) fn account(&self, id: AccountId) -> Result<Option<Account>, FatalError> {
        self.accounts.get(id.0)?.map(|record| decode(record.value())).transpose()
    }

    pub(super) fn put_account(&mut self, account: &Account, level: Level) -> Result<(), FatalError> {
        if level >= levels::BOUNDED_WORK && account.roles.contains(super::Role::Operator) {
            let version = self.meta.get(OPERATOR_VERSION_KEY)?.map_or(0, |version| version.value());
            self.meta.insert(OPERATOR_VERSION_KEY, version + 1)?;
        }
        self.accounts.insert(account.id.0, encode(account).as_slice())?;
        Ok(())
    }

    /// Returns the shards that contain at least one account. Stops early once those found are `is_enough`.
    pub(super) fn shards(
        &self,
        is_enough: impl Fn(&BTreeSet<u32>) -> bool,
    ) -> Result<BTreeSet<u32>, FatalError> {
        let mut shards = BTreeSet::new();
        for row in self.accounts.range::<u128>(..)?.inspect(count_key) {
            if shards.insert(AccountId(row?.0.value()).partition()) && is_enough(&shards) {
                break;
            }
        }
        Ok(shards)
    }

    pub(super) fn credential(&self, id: AccountId) -> Result<Option<Credential>, FatalError> {
        self.credentials.get(id.0)?.map(|record| decode(record.value())).transpose()
    }

    pub(super) fn put_credential(
        &mut self,
        id: AccountId,
        credential: &Credential,
    ) -> Result<(), FatalError> {
        self.credentials.insert(id.0, encode(credential).as_slice())?;
        Ok(())
    }

    /// Returns the account that holds a case-folded e-mail address.
    pub(super) fn email_owner(&self, folded: &str) -> Result<Option<AccountId>, FatalError> {
        Ok(self.emails.get(folded)?.map(|id| AccountId(id.value())))
    }

    pub(super) fn put_email(&mut self, folded: &str, id: AccountId) -> Result<(), FatalError> {
        self.emails.insert(folded, id.0)?;
        Ok(())
    }

    /// Updates the e-mail index from an account's old addresses to its new ones. From feature level 13, a previous
    /// address stays with another account that has taken it.
    pub(super) fn reindex_emails(
        &mut self,
        before: &Account,
        after: &Account,
        level: Level,
    ) -> Result<(), FatalError> {
        self.remove_emails(before)?;
        for folded in indexed_emails(after) {
            if level < levels::UNCLAIMED_ACCOUNTS
                || folded == after.email.folded()
                || self.email_owner(&folded)?.is_none()
            {
                self.put_email(&folded, after.id)?;
            }
        }
        Ok(())
    }

    /// Removes an account's addresses from the index, except a previous address that another account now
    /// holds.
    fn remove_emails(&mut self, of: &Account) -> Result<(), FatalError> {
        for folded in indexed_emails(of) {
            if self.email_owner(&folded)? == Some(of.id) {
                self.emails.remove(folded.as_str())?;
            }
        }
        Ok(())
    }

    pub(super) fn remove_account(&mut self, account: &Account) -> Result<(), FatalError> {
        self.remove_emails(account)?;
        self.credentials.remove(account.id.0)?;
        self.accounts.remove(account.id.0)?;
        Ok(())
    }

    // Sessions.

    pub(super) fn session(&self, account: AccountId, id: SessionId) -> Result<Option<Session>, FatalError> {
        self.sessions.get((account.0, id.0))?.map(|record| decode(record.value())).transpose()
    }

    pub(super) fn sessions(&self, account: AccountId) -> Result<Vec<Session>, FatalError> {
        let rows = self.sessions.range((account.0, 0)..=(account.0, u128::MAX))?;
        rows.map(|row| decode(row?.1.value())).collect()
    }

    /// Stores a session. `before` is the currently stored version, if any.
    pub(super) fn put_session(
        &mut self,
        session: &Session,
        before: Option<&Session>,
    ) -> Result<(), FatalError> {
        if let Some(before) = before {
            self.expiries.remove((before.expires_ms, before.account.0, before.id.0))?;
        }
        self.expiries.insert((session.expires_ms, session.account.0, session.id.0), ())?;
        self.sessions.insert((session.account.0, session.id.0), encode(session).as_slice())?;
        Ok(())
    }

    pub(super) fn remove_session(&mut self, session: &Session) -> Result<(), FatalError> {
        self.expiries.remove((session.expires_ms, session.account.0, session.id.0))?;
        self.sessions.remove((session.account.0, session.id.0))?;
        Ok(())
    }

    /// Returns up to `max` expired sessions, earliest expiry first.
    pub(super) fn expired_sessions(&self, now_ms: u64, max: usize) -> Result<Vec<Session>, FatalError> {
        let mut expired = Vec::new();
        for row in self.expiries.range(..=(now_ms, u128::MAX, u128::MAX))?.take(max) {
            let (_, account, session) = row?.0.value();
            expired.extend(self.session(AccountId(account), SessionId(session))?);
        }
        Ok(expired)
    }

    pub(super) fn put_revocation(&mut self, session: SessionId, until_ms: u64) -> Result<(), FatalError> {
        self.ended.insert((until_ms, session.0), ())?;
        Ok(())
    }

    /// Deletes up to `max` revocations of sessions whose access tokens have expired.
    pub(super) fn sweep_revocations(&mut self, now_ms: u64, max: usize) -> Result<(), FatalError> {
        let mut over = Vec::new();
        for row in self.ended.range(..=(now_ms, u128::MAX))?.take(max) {
            over.push(row?.0.value());
        }
        for key in over {
            self.ended.remove(key)?;
        }
        Ok(())
    }

    /// Returns all revoked sessions, each with the time until which it must be remembered.
    pub(super) fn revocations(&self) -> Result<Vec<(SessionId, u64)>, FatalError> {
        let mut ended = Vec::new();
        for row in self.ended.range::<(u64, u128)>(..)? {
            let (until_ms, session) = row?.0.value();
            ended.push((SessionId(session), until_ms));
        }
        Ok(ended)
    }

    // Orders.

    pub(super) fn put_order(&mut self, account: AccountId, order: OrderId) -> Result<(), FatalError> {
        self.orders.insert((account.0, order.0), ())?;
        Ok(())
    }

    pub(super) fn remove_order(&mut self, account: AccountId, order: OrderId) -> Result<(), FatalError> {
        self.orders.remove((account.0, order.0))?;
        Ok(())
    }

    /// Returns whether any orders or reviews are recorded for the account.
    pub(super) fn has_orders_or_reviews(&self, account: AccountId) -> Result<bool, FatalError> {
        let first = self.orders.range((account.0, 0)..=(account.0, u128::MAX))?.next().transpose()?;
        Ok(first.is_some() || self.open_follows()?.has_reviews(account)?)
    }

    pub(super) fn put_deletion(&mut self, account: AccountId, now_ms: u64) -> Result<(), FatalError> {
        if self.deletions.get(account.0)?.is_none() {
            self.deletions.insert(account.0, now_ms)?;
        }
        Ok(())
    }

    pub(super) fn remove_deletion(&mut self, account: AccountId) -> Result<(), FatalError> {
        self.deletions.remove(account.0)?;
        Ok(())
    }
}

/// Returns the case-folded e-mail addresses that an account is indexed by: the current and the previous one.
fn indexed_emails(account: &Account) -> impl Iterator<Item = String> {
    let left = account.address.left.as_ref().map(|left| left.email.folded());
    std::iter::once(account.email.folded()).chain(left)
}

/// A deleted account whose orders or reviews still identify the person.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PendingDeletion {
    /// The deleted account.
    pub account: AccountId,
    /// The deletion time, in Unix milliseconds.
    pub deleted_ms: u64,
    /// The next orders to anonymize, at most [`DELETION_BATCH_MAX`].
    pub orders: Vec<OrderId>,
    /// The next events whose reviews must be removed, at most [`DELETION_BATCH_MAX`].
    pub reviews: Vec<EventId>,
}

/// The last scan of [`Snapshot::cached_operators`] in one group.
#[derive(Debug, Default)]
pub struct OperatorCache {
    /// Changes whenever the group may have gained an operator.
    version: Option<(u64, ShardStates)>,
    accounts: Vec<AccountId>,
}

/// A read-only view of the tables as of one commit.
pub struct Snapshot<'t> {
    state: &'t ReadTransaction,
    names: TableNames,
    namespace: String,
}

impl<'t> Snapshot<'t> {
    /// Creates a view of the accounts in the group with this namespace.
    #[must_use]
    pub fn new(state: &'t ReadTransaction, namespace: &str) -> Self {
        Self { state, names: TableNames::new(namespace), namespace: namespace.to_owned() }
    }

    /// Looks up an account by id.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn account(&self, id: AccountId) -> Result<Option<Account>, FatalError> {
        self.read_record(&self.names.accounts, id.0)
    }

    /// Returns the accounts with the operator role. Scans all accounts.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn operators(&self) -> Result<Vec<AccountId>, FatalError> {
        let mut operators = Vec::new();
        if let Some(accounts) = self.names.accounts.read(self.state)? {
            for row in accounts.range::<u128>(..)? {
                let account: Account = decode(row?.1.value())?;
                operators.extend(account.roles.contains(super::Role::Operator).then_some(account.id));
            }
        }
        Ok(operators)
    }

    /// Like [`operators`](Self::operators), but from feature level 16 on scans again only after an operator's account
    /// has changed or a shard has moved. Read the group's `level` before taking the snapshot.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn cached_operators(
        &self,
        cache: &mut OperatorCache,
        level: Level,
    ) -> Result<Vec<AccountId>, FatalError> {
        let meta = self.names.meta.read(self.state)?;
        let Some(meta) = meta.filter(|_meta| level >= levels::BOUNDED_WORK) else { return self.operators() };
        let writes = meta.get(OPERATOR_VERSION_KEY)?.map_or(0, |writes| writes.value());
        let version = Some((writes, ShardStates::read(self.state, &self.namespace)?));
        if cache.version != version {
            *cache = OperatorCache { version, accounts: self.operators()? };
        }
        let mut operators = Vec::new();
        for id in &cache.accounts {
            if self.account(*id)?.is_some_and(|account| account.roles.contains(super::Role::Operator)) {
                operators.push(*id);
            }
        }
        Ok(operators)
    }

    /// Returns the shards of the newest `accounts_max` accounts.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn shards(&self, accounts_max: usize) -> Result<BTreeSet<u32>, FatalError> {
        let mut shards = BTreeSet::new();
        if let Some(accounts) = self.names.accounts.read(self.state)? {
            for row in accounts.range::<u128>(..)?.rev().take(accounts_max).inspect(count_key) {
                shards.insert(AccountId(row?.0.value()).partition());
            }
        }
        Ok(shards)
    }

    /// Returns the account that has this e-mail address at `now_ms`, or can still revert to it. The address
    /// must be [folded](super::EmailAddress::folded).
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn account_by_email(&self, folded: &str, now_ms: u64) -> Result<Option<Account>, FatalError> {
        let Some(emails) = self.names.emails.read(self.state)? else {
            return Ok(None);
        };
        let Some(id) = emails.get(folded)?.map(|id| AccountId(id.value())) else { return Ok(None) };
        Ok(self.account(id)?.filter(|account| !account.has_released_email(folded, now_ms)))
    }

    /// Returns an account's password hash and the password's version number.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn credential(&self, id: AccountId) -> Result<Option<Credential>, FatalError> {
        self.read_record(&self.names.credentials, id.0)
    }

    /// Returns an account's sessions, oldest first, including expired ones.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn sessions(&self, account: AccountId) -> Result<Vec<Session>, FatalError> {
        let Some(sessions) = self.names.sessions.read(self.state)? else {
            return Ok(Vec::new());
        };
        let rows = sessions.range((account.0, 0)..=(account.0, u128::MAX))?;
        rows.map(|row| decode(row?.1.value())).collect()
    }

    /// Returns up to `limit` of an account's orders, newest first. If `before` is given, returns only older
    /// orders.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn orders(
        &self,
        account: AccountId,
        before: Option<OrderId>,
        limit: usize,
    ) -> Result<Vec<OrderId>, FatalError> {
        let Some(orders) = self.names.orders.read(self.state)? else {
            return Ok(Vec::new());
        };
        let first = (account.0, 0);
        let last = (account.0, u128::MAX);
        let rows = match before {
            Some(before) => orders.range(first..(account.0, before.0))?,
            None => orders.range(first..=last)?,
        };
        rows.rev().take(limit).inspect(count_key).map(|row| Ok(OrderId(row?.0.value().1))).collect()
    }

    /// Returns up to `limit` deleted accounts whose orders still identify the person. To finish one, have the
    /// ledger anonymize its orders, then submit [`Command::FinishDeletion`](super::Command::FinishDeletion).
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn unfinished_deletions(&self, limit: usize) -> Result<Vec<PendingDeletion>, FatalError> {
        let Some(deletions) = self.names.deletions.read(self.state)? else {
            return Ok(Vec::new());
        };
        let Some(orders) = self.names.orders.read(self.state)? else {
            return Ok(Vec::new());
        };
        let shards = ShardStates::read(self.state, &self.namespace)?;
        let mut unfinished = Vec::new();
        for row in deletions.range::<u128>(..)? {
            let (account, deleted_ms) = row?;
            let account = account.value();
            if unfinished.len() == limit {
                break;
            }
            if !shards.is_readable(AccountId(account).partition()) {
                continue;
            }
            let rows = orders.range((account, 0)..=(account, u128::MAX))?.take(DELETION_BATCH_MAX);
            let orders = rows.map(|row| Ok(OrderId(row?.0.value().1))).collect::<Result<_, FatalError>>()?;
            let account = AccountId(account);
            let reviews = self.reviewed_events(account, DELETION_BATCH_MAX)?;
            unfinished.push(PendingDeletion { account, deleted_ms: deleted_ms.value(), orders, reviews });
        }
        Ok(unfinished)
    }

    /// Returns the follows with notifications enabled, for up to `limit` accounts after `after`. Followers
    /// with no notifications enabled appear with an empty list.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn followers(
        &self,
        after: Option<AccountId>,
        limit: usize,
    ) -> Result<Vec<(AccountId, Vec<Follow>)>, FatalError> {
        let table = self.names.follows.read(self.state)?;
        table.map_or_else(|| Ok(Vec::new()), |table| follows::read_followers(&table, after, limit))
    }

    /// Counts the follows of each target. If there are more than `rows_max` follows in all, the counts are estimates.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn count_follows(
        &self,
        targets: &[&follows::FollowTarget],
        rows_max: usize,
    ) -> Result<Vec<u64>, FatalError> {
        let table = self.names.follows.read(self.state)?;
        table.map_or_else(
            || Ok(vec![0; targets.len()]),
            |table| follows::count_follows(&table, targets, rows_max),
        )
    }

    /// Returns an account's follows: events, then venues, then performers.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn follows(&self, account: AccountId) -> Result<Vec<Follow>, FatalError> {
        let table = self.names.follows.read(self.state)?;
        table.map_or_else(|| Ok(Vec::new()), |table| follows::read_follows(&table, account))
    }

    /// Returns an account's lists: the watchlist first, then the others by name.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn lists(&self, account: AccountId) -> Result<Vec<EventList>, FatalError> {
        let table = self.names.lists.read(self.state)?;
        table.map_or_else(|| Ok(Vec::new()), |table| read_lists(&table, account))
    }

    /// Returns up to `limit` events that an account has reviewed, including those whose review was deleted.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn reviewed_events(&self, account: AccountId, limit: usize) -> Result<Vec<EventId>, FatalError> {
        let table = self.names.reviews.read(self.state)?;
        table.map_or_else(|| Ok(Vec::new()), |table| follows::read_reviewed_events(&table, account, limit))
    }

    fn read_record<T: DeserializeOwned>(
        &self,
        table: &TableName<u128, RecordBytes>,
        id: u128,
    ) -> Result<Option<T>, FatalError> {
        let Some(table) = table.read(self.state)? else { return Ok(None) };
        table.get(id)?.map(|record| decode(record.value())).transpose()
    }
}
