//! The tables of the messages part.
//!
//! | table | key | value |
//! |---|---|---|
//! | `messages_messages` | shard, message id | [`Message`] |
//! | `messages_waiting` | due time, shard, message id | none; the delivery queue, with bulk e-mail offset by `MANY_MS` |
//! | `messages_ages` | creation time, shard, message id | none; indexes messages by age |
//! | `messages_orders` | shard, first message id of an e-mail address, order id, message id | account id or 0; indexes an address's orders and the messages about them |
//!
//! Other tables are in [`notifications`], [`choices`] and [`announcements`], from feature level 5, and in
//! [`timed`] and [`wishes`], from feature level 6.
//!
//! All table names are prefixed with the group's namespace. Values are checksummed records. The tables are
//! created with the first message. A group below feature level 4 therefore has none, so older nodes can still
//! install its snapshots.

use std::collections::BTreeSet;

use marquee_ledger::change::Notice;
use marquee_ledger::record::{decode, encode};
use marquee_ledger::{AccountId, Broken, OrderId, PerformanceId, TableVisitor};
use marquee_replication::Level;
use redb::{
    ReadTransaction, ReadableTable, ReadableTableMetadata, Table, TableDefinition, TableHandle,
    WriteTransaction,
};

use super::announcements::{self, Announcement};
use super::choices::{self, Choices, Mailbox, Unwanted};
use super::entity::{About, Message, MessageId, State};
use super::notifications::{self, Note, Notification, Notifications};
use super::short::{self, ShortMessages};
use super::timed::{self, TimedMessage};
use super::wishes::{self, Calls, Wish};
use crate::accounts::{EmailAddress, shard_of};
use crate::levels;
use crate::tables::read_table;

type Records = &'static [u8];
/// The key of the message table: shard, message id.
type Name = (u32, u128);
/// The key of the delivery queue and of the age index: time, shard, message id.
type Due = (u64, u32, u128);
/// The key of the order index: shard, lowest possible message id for the e-mail address, order id, message
/// id.
type Booked = (u32, u128, u128, u128);

/// Added to the due time of bulk e-mail in the delivery queue, so that it cannot delay urgent messages such
/// as password reset links. No real timestamp is this large.
const MANY_MS: u64 = 1 << 62;
/// The maximum number of messages scanned to find a recipient's language.
const LANGUAGES_LOOKED: usize = 50;

/// Returns a message's sort key in the delivery queue, if it is pending.
fn queued_ms(message: &Message) -> Option<u64> {
    let State::Waiting { next_ms, .. } = message.state else { return None };
    let begins_ms = if message.draft.about.topic().is_some() { MANY_MS } else { 0 };
    Some(begins_ms + next_ms.min(MANY_MS - 1))
}

/// The table names for one group.
#[derive(Debug, Clone)]
pub(super) struct Names {
    messages: String,
    waiting: String,
    ages: String,
    orders: String,
    pub(super) notifications: notifications::Names,
    pub(super) choices: choices::Names,
    pub(super) announcements: announcements::Names,
    pub(super) short: short::Names,
    pub(super) timed: timed::Names,
    pub(super) wishes: wishes::Names,
}

impl Names {
    pub(super) fn new(namespace: &str) -> Self {
        let name = |table: &str| format!("{namespace}/messages_{table}");
        Self {
            messages: name("messages"),
            waiting: name("waiting"),
            ages: name("ages"),
            orders: name("orders"),
            notifications: notifications::Names::new(namespace),
            choices: choices::Names::new(namespace),
            announcements: announcements::Names::new(namespace),
            short: short::Names::new(namespace),
            timed: timed::Names::new(namespace),
            wishes: wishes::Names::new(namespace),
        }
    }

    pub(super) fn visit<V: TableVisitor>(&self, visitor: &mut V) -> Result<(), V::Error> {
        visitor.table::<Name, Records>(TableDefinition::new(&self.messages))?;
        visitor.table::<Due, ()>(TableDefinition::new(&self.waiting))?;
        visitor.table::<Due, ()>(TableDefinition::new(&self.ages))?;
        visitor.table::<Booked, u128>(TableDefinition::new(&self.orders))?;
        self.notifications.visit(visitor)?;
        self.choices.visit(visitor)?;
        self.announcements.visit(visitor)?;
        self.timed.visit(visitor)?;
        self.short.visit(visitor)?;
        self.wishes.visit(visitor)
    }

    /// Returns whether the tables have been created.
    pub(super) fn are_in(&self, state: &WriteTransaction) -> Result<bool, Broken> {
        Ok(state.list_tables()?.any(|table| table.name() == self.messages))
    }
}

/// The tables, open for writing.
pub(super) struct Tables<'t> {
    messages: Table<'t, Name, Records>,
    waiting: Table<'t, Due, ()>,
    ages: Table<'t, Due, ()>,
    orders: Table<'t, Booked, u128>,
}

impl<'t> Tables<'t> {
    /// Opens the tables, creating missing ones.
    pub(super) fn open(state: &'t WriteTransaction, names: &Names) -> Result<Self, Broken> {
        Ok(Self {
            messages: state.open_table(TableDefinition::new(&names.messages))?,
            waiting: state.open_table(TableDefinition::new(&names.waiting))?,
            ages: state.open_table(TableDefinition::new(&names.ages))?,
            orders: state.open_table(TableDefinition::new(&names.orders))?,
        })
    }

    pub(super) fn message(&self, shard: u32, id: MessageId) -> Result<Option<Message>, Broken> {
        self.messages.get((shard, id.0))?.map(|record| decode(record.value())).transpose()
    }

    /// Stores a message. `before` is the currently stored version, if any.
    pub(super) fn put(&mut self, message: &Message, before: Option<&Message>) -> Result<(), Broken> {
        let (shard, id) = (shard_of(&message.draft.to), message.draft.id.0);
        if let Some(queued_ms) = before.and_then(queued_ms) {
            self.waiting.remove((queued_ms, shard, id))?;
        }
        if let Some(queued_ms) = queued_ms(message) {
            self.waiting.insert((queued_ms, shard, id), ())?;
        }
        if before.is_none() {
            self.ages.insert((message.written_ms, shard, id), ())?;
        }
        if let Some(order) = message.draft.about.order() {
            let account = message.draft.account.map_or(0, |account| account.0);
            self.orders.insert((shard, first_to(&message.draft.to), order.0, id), account)?;
        }
        self.messages.insert((shard, id), encode(message).as_slice())?;
        Ok(())
    }

    fn remove(&mut self, shard: u32, message: &Message) -> Result<(), Broken> {
        let id = message.draft.id.0;
        if let Some(queued_ms) = queued_ms(message) {
            self.waiting.remove((queued_ms, shard, id))?;
        }
        self.ages.remove((message.written_ms, shard, id))?;
        self.messages.remove((shard, id))?;
        Ok(())
    }

    /// Deletes up to `max` of the oldest messages created before `before_ms`.
    pub(super) fn sweep(&mut self, before_ms: u64, max: usize) -> Result<(), Broken> {
        let mut old = Vec::new();
        for row in self.ages.range(..(before_ms, 0, 0))?.take(max) {
            let (_written_ms, shard, id) = row?.0.value();
            old.extend(self.message(shard, MessageId(id))?.map(|message| (shard, message)));
        }
        old.iter().try_for_each(|(shard, message)| self.remove(*shard, message))
    }

    /// Returns all messages to an e-mail address.
    pub(super) fn all_to(&self, to: &EmailAddress) -> Result<Vec<Message>, Broken> {
        let (shard, ids) = (shard_of(to), MessageId::all_to(to));
        let rows = self.messages.range((shard, *ids.start())..=(shard, *ids.end()))?;
        rows.map(|row| decode(row?.1.value())).collect()
    }

    /// Deletes an account's messages and order index entries for an e-mail address.
    pub(super) fn forget(&mut self, to: &EmailAddress, account: AccountId) -> Result<(), Broken> {
        let (shard, first) = (shard_of(to), first_to(to));
        let mut theirs = self.all_to(to)?;
        theirs.retain(|message| message.draft.account == Some(account));
        theirs.iter().try_for_each(|message| self.remove(shard, message))?;
        let all = (shard, first, 0, 0)..=(shard, first, u128::MAX, u128::MAX);
        self.orders.retain_in(all, |_order, whose| whose != account.0)?;
        Ok(())
    }

    /// Returns the shards that contain a message or an order index entry.
    pub(super) fn shards(&self) -> Result<BTreeSet<u32>, Broken> {
        let mut shards = BTreeSet::new();
        let mut next = Some(0);
        while let Some(from) = next {
            let message = self.messages.range((from, 0)..)?.next().transpose()?.map(|row| row.0.value().0);
            let order = self.orders.range((from, 0, 0, 0)..)?.next().transpose()?.map(|row| row.0.value().0);
            let found = [message, order].into_iter().flatten().min();
            shards.extend(found);
            next = found.and_then(|shard| shard.checked_add(1));
        }
        Ok(shards)
    }
}

/// The notification, opt-out and short message tables, open for writing.
pub(super) struct People<'t> {
    pub(super) notifications: Notifications<'t>,
    pub(super) choices: Choices<'t>,
    /// `None` below feature level 6.
    short: Option<ShortMessages<'t>>,
}

impl<'t> People<'t> {
    /// Opens the tables, creating missing ones. Must not be called below feature level 5.
    pub(super) fn open(state: &'t WriteTransaction, names: &Names, level: Level) -> Result<Self, Broken> {
        Ok(Self {
            notifications: Notifications::open(state, &names.notifications)?,
            choices: Choices::open(state, &names.choices)?,
            short: (level >= levels::PHONES).then(|| ShortMessages::open(state, &names.short)).transpose()?,
        })
    }

    /// Adds a notification unless it already exists. Returns `true` if this queued a short message.
    pub(super) fn tell(&mut self, note: &Note, now_ms: u64) -> Result<bool, Broken> {
        let is_first = self.notifications.add(note, now_ms)?;
        self.short.as_mut().filter(|_short| is_first).map_or(Ok(false), |short| short.forward(note, now_ms))
    }
}

fn first_to(to: &EmailAddress) -> u128 {
    *MessageId::all_to(to).start()
}

/// A read-only view of the tables as of one commit.
pub struct Snapshot<'t> {
    state: &'t ReadTransaction,
    names: Names,
}

impl<'t> Snapshot<'t> {
    /// Creates a view of the messages in the group with this namespace.
    #[must_use]
    pub fn new(state: &'t ReadTransaction, namespace: &str) -> Self {
        Self { state, names: Names::new(namespace) }
    }

    /// Returns up to `limit` messages due at `now_ms`, with bulk e-mail last, and the due time of the next
    /// remaining message.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn due(&self, now_ms: u64, limit: usize) -> Result<(Vec<Message>, Option<u64>), Broken> {
        let Some(waiting) = read_table::<Due, ()>(self.state, &self.names.waiting)? else {
            return Ok((Vec::new(), None));
        };
        let (mut due, mut next) = (Vec::new(), None);
        for begins_ms in [0, MANY_MS] {
            for row in waiting.range((begins_ms, 0, 0)..(begins_ms + MANY_MS, 0, 0))? {
                let (queued_ms, shard, id) = row?.0.value();
                let next_ms = queued_ms - begins_ms;
                if next_ms > now_ms || due.len() == limit {
                    next = Some(next.map_or(next_ms, |known: u64| known.min(next_ms)));
                    break;
                }
                due.extend(self.message(shard, MessageId(id))?);
            }
        }
        Ok((due, next))
    }

    /// Returns a reader for SMS and push messages.
    #[must_use]
    pub const fn short(&self) -> short::Reader<'_> {
        short::Reader { state: self.state, names: &self.names.short }
    }

    /// Returns the number of pending messages.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn waiting(&self) -> Result<u64, Broken> {
        Ok(read_table::<Due, ()>(self.state, &self.names.waiting)?.map_or(Ok(0), |waiting| waiting.len())?)
    }

    /// Looks up a message by id.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn message(&self, shard: u32, id: MessageId) -> Result<Option<Message>, Broken> {
        let Some(messages) = read_table::<Name, Records>(self.state, &self.names.messages)? else {
            return Ok(None);
        };
        messages.get((shard, id.0))?.map(|record| decode(record.value())).transpose()
    }

    /// Guesses a recipient's language: returns that of the newest among up to 50 messages to the e-mail
    /// address, or `None` if there are no messages.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn language_of(&self, to: &EmailAddress) -> Result<Option<String>, Broken> {
        let Some(messages) = read_table::<Name, Records>(self.state, &self.names.messages)? else {
            return Ok(None);
        };
        let (shard, ids) = (shard_of(to), MessageId::all_to(to));
        let mut last: Option<Message> = None;
        for row in messages.range((shard, *ids.start())..=(shard, *ids.end()))?.take(LANGUAGES_LOOKED) {
            let message: Message = decode(row?.1.value())?;
            if last.as_ref().is_none_or(|last| last.written_ms < message.written_ms) {
                last = Some(message);
            }
        }
        Ok(last.map(|last| last.draft.language))
    }

    /// Returns up to `limit` orders booked with an e-mail address, newest first.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn orders(&self, of: &EmailAddress, limit: usize) -> Result<Vec<OrderId>, Broken> {
        self.orders_that(of, limit, |_whose| true)
    }

    /// Returns up to `limit` guest orders booked with an e-mail address, newest first.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn orders_of_guests(&self, of: &EmailAddress, limit: usize) -> Result<Vec<OrderId>, Broken> {
        self.orders_that(of, limit, |whose| whose == 0)
    }

    fn orders_that(
        &self,
        of: &EmailAddress,
        limit: usize,
        is_meant: impl Fn(u128) -> bool,
    ) -> Result<Vec<OrderId>, Broken> {
        let Some(orders) = read_table::<Booked, u128>(self.state, &self.names.orders)? else {
            return Ok(Vec::new());
        };
        let (shard, first) = (shard_of(of), first_to(of));
        let mut found: Vec<OrderId> = Vec::new();
        for row in orders.range((shard, first, 0, 0)..=(shard, first, u128::MAX, u128::MAX))?.rev() {
            let (key, whose) = row?;
            let order = OrderId(key.value().2);
            if is_meant(whose.value()) && found.last() != Some(&order) {
                if found.len() == limit {
                    break;
                }
                found.push(order);
            }
        }
        Ok(found)
    }

    /// Returns the retained messages to an e-mail address about an order, oldest first.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn about(&self, to: &EmailAddress, order: OrderId) -> Result<Vec<Message>, Broken> {
        let Some(orders) = read_table::<Booked, u128>(self.state, &self.names.orders)? else {
            return Ok(Vec::new());
        };
        let (shard, first) = (shard_of(to), first_to(to));
        let mut messages = Vec::new();
        for row in orders.range((shard, first, order.0, 0)..=(shard, first, order.0, u128::MAX))? {
            messages.extend(self.message(shard, MessageId(row?.0.value().3))?);
        }
        messages.sort_by_key(|message| message.written_ms);
        Ok(messages)
    }

    /// Returns up to `limit` of an account's notifications before the cursor `before`, newest first.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn told(
        &self,
        account: AccountId,
        before: Option<(u64, u128)>,
        limit: usize,
    ) -> Result<Vec<Notification>, Broken> {
        notifications::told(self.state, &self.names.notifications, account, before, limit)
    }

    /// Counts an account's unread notifications.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn unread(&self, account: AccountId) -> Result<usize, Broken> {
        notifications::unread(self.state, &self.names.notifications, account)
    }

    /// Returns the opt-outs that apply to an account or guest at an e-mail address.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn unwanted(&self, at: Mailbox, account: Option<AccountId>) -> Result<Unwanted, Broken> {
        choices::read(self.state, &self.names.choices, at, account)
    }

    /// Returns an organizer's announcements, newest first.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn announcements(&self, by: AccountId) -> Result<Vec<Announcement>, Broken> {
        announcements::written(self.state, &self.names.announcements, by)
    }

    /// Returns up to `limit` announcements whose fan-out is unfinished.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn announcing(&self, limit: usize) -> Result<Vec<Announcement>, Broken> {
        announcements::under_way(self.state, &self.names.announcements, limit)
    }

    /// Returns an organizer's scheduled messages.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn timed(&self, by: AccountId) -> Result<Vec<TimedMessage>, Broken> {
        timed::written(self.state, &self.names.timed, by)
    }

    /// Returns up to `limit` scheduled messages of all organizers, starting after `after`.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn timed_all(
        &self,
        after: Option<(AccountId, u128)>,
        limit: usize,
    ) -> Result<Vec<TimedMessage>, Broken> {
        timed::some(self.state, &self.names.timed, after, limit)
    }

    /// Returns the number of recipients of a scheduled message for one performance, or `None` if it has not
    /// been sent yet.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn timed_sent(
        &self,
        message: &TimedMessage,
        performance: PerformanceId,
    ) -> Result<Option<u32>, Broken> {
        timed::sent(self.state, &self.names.timed, message, performance)
    }

    /// Returns up to `limit` performances that have a waitlist, starting after `after`.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn wished(&self, after: Option<PerformanceId>, limit: usize) -> Result<Vec<PerformanceId>, Broken> {
        wishes::wished(self.state, &self.names.wishes, after, limit)
    }

    /// Returns up to `limit` entries of a performance's waitlist after position `behind`, with their
    /// positions.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn wishes(
        &self,
        performance: PerformanceId,
        behind: u64,
        limit: usize,
    ) -> Result<Vec<(u64, Wish)>, Broken> {
        wishes::behind(self.state, &self.names.wishes, performance, behind, limit)
    }

    /// Returns the position up to which the people on a performance's waitlist have been notified.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn calls(&self, performance: PerformanceId) -> Result<Calls, Broken> {
        wishes::calls(self.state, &self.names.wishes, performance)
    }

    /// Returns whether the e-mail address or account has received a booking confirmation for the performance
    /// since `since_ms`.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn has_booked(
        &self,
        (to, account): (&EmailAddress, Option<AccountId>),
        performance: PerformanceId,
        since_ms: u64,
    ) -> Result<bool, Broken> {
        let is_booking = |about: &About, of: Option<PerformanceId>, at_ms: u64| {
            let is_booked = matches!(about, About::Order { notice: Notice::Booked, .. });
            is_booked && of == Some(performance) && at_ms >= since_ms
        };
        if let Some(account) = account {
            let told = self.told(account, None, notifications::KEPT_MAX)?;
            if told.iter().any(|told| is_booking(&told.noted.about, told.noted.performance, told.at_ms)) {
                return Ok(true);
            }
        }
        let Some(messages) = read_table::<Name, Records>(self.state, &self.names.messages)? else {
            return Ok(false);
        };
        let (shard, ids) = (shard_of(to), MessageId::all_to(to));
        for row in messages.range((shard, *ids.start())..=(shard, *ids.end()))? {
            let message: Message = decode(row?.1.value())?;
            if is_booking(&message.draft.about, message.draft.performance, message.written_ms) {
                return Ok(true);
            }
        }
        Ok(false)
    }
}
