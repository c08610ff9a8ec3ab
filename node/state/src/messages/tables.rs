//! The tables of the messages component.
//!
//! Other tables are in [`notifications`], [`opt_outs`] and [`announcements`], from feature level 5, and in
//! [`scheduled`] and [`waitlist`], from feature level 6. Those in [`quotas`](super::quotas) exist from
//! feature level 9.
//!
//! The tables are created with the first message. A group below feature level 4 therefore has none, so older nodes
//! can still install its snapshots.

use std::collections::BTreeSet;

use marquee_ledger::change::OrderNotice;
use marquee_ledger::store::rows_read::count_key;
use marquee_ledger::{AccountId, FatalError, OrderId, PerformanceId, TableVisitor};
use marquee_replication::Level;
use redb::{ReadTransaction, ReadableTable, ReadableTableMetadata, WriteTransaction};

use super::announcements::{self, Announcement};
use super::entity::{Message, MessageId, MessageStatus, MessageSubject};
use super::notifications::{self, NewNotification, Notification, NotificationTables};
use super::opt_outs::{self, MailboxId, OptOutTable, OptOuts};
use super::quotas::QuotaTableNames;
use super::scheduled::{self, ScheduledMessage};
use super::sms_push::{self, PhoneMessageTables};
use super::stored::StoredMessage;
use super::waitlist::{self, WaitlistEntry, WaitlistProgress};
use crate::accounts::{EmailAddress, shard_of};
use crate::levels;
use crate::shards::ShardStates;
use crate::tables::{RecordBytes, tables};

/// The key of the message table: shard, message id.
type MessageKey = (u32, u128);
/// The key of the delivery queue and of the age index: time, shard, message id.
type TimeIndexKey = (u64, u32, u128);
/// The key of the order index: shard, lowest possible message id for the e-mail address, order id, message
/// id.
type OrderIndexKey = (u32, u128, u128, u128);

/// Added to the due time of bulk e-mail in the delivery queue, so that it cannot delay urgent messages such
/// as password reset links. No real timestamp is this large.
const BULK_QUEUE_OFFSET_MS: u64 = 1 << 62;
/// The same for [audience notices](MessageSubject::is_audience_notice), which go before bulk e-mail.
const AUDIENCE_QUEUE_OFFSET_MS: u64 = 1 << 61;
/// The number of messages after which one search for account e-mails stops.
const ACCOUNT_EMAIL_SCAN_MAX: usize = 4_096;
/// The maximum number of messages scanned to find a recipient's language.
const LANGUAGE_SCAN_MAX: usize = 50;

/// Returns a message's sort key in the delivery queue, if it is pending.
fn queue_sort_key(message: &StoredMessage) -> Option<u64> {
    let MessageStatus::Waiting { next_ms, .. } = *message.status() else { return None };
    let is_bulk = message.listed().is_some_and(|listed| listed.draft.about.topic().is_some());
    let begins_ms = if is_bulk { BULK_QUEUE_OFFSET_MS } else { 0 };
    Some(begins_ms + next_ms.min(BULK_QUEUE_OFFSET_MS - 1))
}

/// Returns the sort key of a pending audience notice from feature level 16 on.
fn audience_sort_key(message: &StoredMessage) -> Option<u64> {
    let about = &message.listed()?.draft.about;
    let due_ms = queue_sort_key(message).filter(|_due_ms| about.is_audience_notice())?;
    Some(AUDIENCE_QUEUE_OFFSET_MS + due_ms.min(AUDIENCE_QUEUE_OFFSET_MS - 1))
}

/// The names of all the component's tables in one group.
pub(super) struct TableNames {
    pub(super) email: EmailTableNames,
    pub(super) notifications: notifications::NotificationTableNames,
    pub(super) choices: opt_outs::OptOutTableName,
    pub(super) announcements: announcements::AnnouncementTableNames,
    pub(super) short: sms_push::PhoneTableNames,
    pub(super) timed: scheduled::ScheduledTableNames,
    pub(super) wishes: waitlist::WaitlistTableNames,
    pub(super) quotas: QuotaTableNames,
}

impl TableNames {
    pub(super) fn new(namespace: &str) -> Self {
        Self {
            email: EmailTableNames::new(namespace),
            notifications: notifications::NotificationTableNames::new(namespace),
            choices: opt_outs::OptOutTableName::new(namespace),
            announcements: announcements::AnnouncementTableNames::new(namespace),
            short: sms_push::PhoneTableNames::new(namespace),
            timed: scheduled::ScheduledTableNames::new(namespace),
            wishes: waitlist::WaitlistTableNames::new(namespace),
            quotas: QuotaTableNames::new(namespace),
        }
    }

    pub(super) fn visit_tables<V: TableVisitor>(&self, visitor: &mut V) -> Result<(), V::Error> {
        self.email.visit_tables(visitor)?;
        self.notifications.visit_tables(visitor)?;
        self.choices.visit_tables(visitor)?;
        self.announcements.visit_tables(visitor)?;
        self.timed.visit_tables(visitor)?;
        self.short.visit_tables(visitor)?;
        self.wishes.visit_tables(visitor)?;
        self.quotas.visit_tables(visitor)
    }
}

tables! {
    EmailTableNames, Tables;

    /// Shard, message id → [`StoredMessage`].
    messages: "messages_messages", MessageKey => RecordBytes;
    /// Due time, shard, message id. The delivery queue, with less urgent e-mail offset by `AUDIENCE_QUEUE_OFFSET_MS` or
    /// `BULK_QUEUE_OFFSET_MS`.
    waiting: "messages_waiting", TimeIndexKey => ();
    /// Creation time, shard, message id. Indexes messages by age.
    ages: "messages_ages", TimeIndexKey => ();
    /// Shard, first message id of an e-mail address, order id, message id → account id or 0; indexes an address's
    /// orders and the messages about them.
    orders: "messages_orders", OrderIndexKey => u128;
}

impl Tables<'_> {
    pub(super) fn message(&self, shard: u32, id: MessageId) -> Result<Option<StoredMessage>, FatalError> {
        self.messages.get((shard, id.0))?.map(|record| StoredMessage::decode(record.value())).transpose()
    }

    /// Stores a message. `before` is the currently stored version, if any.
    pub(super) fn put(
        &mut self,
        message: &StoredMessage,
        before: Option<&StoredMessage>,
        level: Level,
    ) -> Result<(), FatalError> {
        let shard = shard_of(message.recipient());
        let id = message.id().0;
        if let Some(before) = before {
            self.dequeue(shard, before)?;
        }
        let audience_key = audience_sort_key(message).filter(|_key| level >= levels::BOUNDED_WORK);
        if let Some(queued_ms) = audience_key.or_else(|| queue_sort_key(message)) {
            self.waiting.insert((queued_ms, shard, id), ())?;
        }
        if before.is_none() {
            self.ages.insert((message.written_ms(), shard, id), ())?;
        }
        if let (Some(order), Some(listed)) = (message.order(), message.listed()) {
            let account = listed.draft.account.map_or(0, |account| account.0);
            self.orders.insert((shard, first_message_id(message.recipient()), order.0, id), account)?;
        }
        self.messages.insert((shard, id), message.encode().as_slice())?;
        Ok(())
    }

    /// Adds an entry to the order index that belongs to no message.
    pub(super) fn register_order(
        &mut self,
        to: &EmailAddress,
        order: OrderId,
        account: Option<AccountId>,
    ) -> Result<(), FatalError> {
        let first = first_message_id(to);
        self.orders.insert((shard_of(to), first, order.0, first), account.map_or(0, |account| account.0))?;
        Ok(())
    }

    /// Removes a message from the delivery queue, whichever feature level it was queued at.
    fn dequeue(&mut self, shard: u32, message: &StoredMessage) -> Result<(), FatalError> {
        for queued_ms in queue_sort_key(message).into_iter().chain(audience_sort_key(message)) {
            self.waiting.remove((queued_ms, shard, message.id().0))?;
        }
        Ok(())
    }

    fn remove(&mut self, shard: u32, message: &StoredMessage) -> Result<(), FatalError> {
        let id = message.id().0;
        self.dequeue(shard, message)?;
        self.ages.remove((message.written_ms(), shard, id))?;
        self.messages.remove((shard, id))?;
        Ok(())
    }

    /// Deletes up to `max` of the oldest messages created before `before_ms`. Returns whether there were any.
    pub(super) fn sweep_expired(&mut self, before_ms: u64, max: usize) -> Result<bool, FatalError> {
        let mut old = Vec::new();
        for row in self.ages.range(..(before_ms, 0, 0))?.take(max) {
            let (_written_ms, shard, id) = row?.0.value();
            old.extend(self.message(shard, MessageId(id))?.map(|message| (shard, message)));
        }
        old.iter().try_for_each(|(shard, message)| self.remove(*shard, message))?;
        Ok(!old.is_empty())
    }

    /// Returns all messages to an e-mail address.
    pub(super) fn messages_to(&self, to: &EmailAddress) -> Result<Vec<StoredMessage>, FatalError> {
        let shard = shard_of(to);
        let ids = MessageId::range_for_recipient(to);
        let rows = self.messages.range((shard, *ids.start())..=(shard, *ids.end()))?;
        rows.map(|row| StoredMessage::decode(row?.1.value())).collect()
    }

    /// Deletes an account's messages and order index entries for an e-mail address.
    pub(super) fn remove_account_messages(
        &mut self,
        to: &EmailAddress,
        account: AccountId,
        level: Level,
    ) -> Result<(), FatalError> {
        let shard = shard_of(to);
        let first = first_message_id(to);
        let mut theirs = self.messages_to(to)?;
        // Invitations and direct e-mails name no account. An unsent one stays, because the account may not own the
        // e-mail address.
        theirs.retain(|message| {
            let is_sent = queue_sort_key(message).is_none();
            let Some(Message { draft, .. }) = message.listed() else { return is_sent };
            let is_invitation = matches!(draft.about, MessageSubject::Invitation { .. });
            draft.account == Some(account) || (level >= levels::PEOPLE && is_invitation && is_sent)
        });
        theirs.iter().try_for_each(|message| self.remove(shard, message))?;
        let all = (shard, first, 0, 0)..=(shard, first, u128::MAX, u128::MAX);
        self.orders.retain_in(all, |_order, whose| whose != account.0)?;
        Ok(())
    }

    /// Applies [`ForgetRecipient`](super::Command::ForgetRecipient).
    pub(super) fn remove_order_messages(
        &mut self,
        shard: u32,
        first: u128,
        order: Option<OrderId>,
    ) -> Result<(), FatalError> {
        if let Some(OrderId(order)) = order {
            let mut ids = Vec::new();
            for row in self.orders.range((shard, first, order, 0)..=(shard, first, order, u128::MAX))? {
                ids.push(row?.0.value().3);
            }
            // A box office may name only its own orders, and must not reach anybody but their recipients.
            if ids.is_empty() {
                return Ok(());
            }
            for id in ids {
                self.orders.remove((shard, first, order, id))?;
                if let Some(message) = self.message(shard, MessageId(id))? {
                    self.remove(shard, &message)?;
                }
            }
            for row in self.orders.range((shard, first, 0, 0)..=(shard, first, u128::MAX, u128::MAX))? {
                let is_guest_order = row?.1.value() == 0;
                if is_guest_order {
                    return Ok(());
                }
            }
        }
        let mut others: Vec<StoredMessage> = Vec::new();
        for row in self.messages.range((shard, first)..=(shard, first | u128::from(u64::MAX)))? {
            others.push(StoredMessage::decode(row?.1.value())?);
        }
        // Erasing one order must not cancel a pending e-mail about something else.
        others.retain(|message| {
            let is_other = message.listed().is_none_or(|listed| listed.draft.account.is_none())
                && message.order().is_none();
            is_other && (order.is_none() || queue_sort_key(message).is_none())
        });
        others.iter().try_for_each(|message| self.remove(shard, message))
    }

    /// Returns the shards that contain a message or an order index entry.
    pub(super) fn shards(&self) -> Result<BTreeSet<u32>, FatalError> {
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
pub(super) struct RecipientTables<'t> {
    pub(super) notifications: NotificationTables<'t>,
    pub(super) choices: OptOutTable<'t>,
    /// `None` below feature level 6.
    short: Option<PhoneMessageTables<'t>>,
}

impl<'t> RecipientTables<'t> {
    /// Opens the tables, creating missing ones. Must not be called below feature level 5.
    pub(super) fn open(
        state: &'t WriteTransaction,
        names: &TableNames,
        level: Level,
    ) -> Result<Self, FatalError> {
        Ok(Self {
            notifications: NotificationTables::open(state, &names.notifications)?,
            choices: OptOutTable::open(state, &names.choices)?,
            short: (level >= levels::SMS_AND_PUSH)
                .then(|| PhoneMessageTables::open(state, &names.short))
                .transpose()?,
        })
    }

    /// Adds a notification unless it already exists. Returns `true` if this queued a short message.
    pub(super) fn add_notification(
        &mut self,
        note: &NewNotification,
        now_ms: u64,
    ) -> Result<bool, FatalError> {
        let is_first = self.notifications.add(note, now_ms)?;
        self.short
            .as_mut()
            .filter(|_short| is_first)
            .map_or(Ok(false), |short| short.queue_notification(note, now_ms))
    }
}

fn first_message_id(to: &EmailAddress) -> u128 {
    *MessageId::range_for_recipient(to).start()
}

/// A read-only view of the tables as of one commit.
pub struct Snapshot<'t> {
    state: &'t ReadTransaction,
    names: TableNames,
    namespace: String,
}

impl<'t> Snapshot<'t> {
    /// Creates a view of the messages in the group with this namespace.
    #[must_use]
    pub fn new(state: &'t ReadTransaction, namespace: &str) -> Self {
        Self { state, names: TableNames::new(namespace), namespace: namespace.to_owned() }
    }

    /// Returns up to `limit` messages due at `now_ms`, most urgent kind first, and the due time of the next
    /// remaining message.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn due_emails(
        &self,
        now_ms: u64,
        limit: usize,
    ) -> Result<(Vec<StoredMessage>, Option<u64>), FatalError> {
        let Some(waiting) = self.names.email.waiting.read(self.state)? else {
            return Ok((Vec::new(), None));
        };
        let shards = ShardStates::read(self.state, &self.namespace)?;
        let mut due = Vec::new();
        let mut next = None;
        for begins_ms in [0, AUDIENCE_QUEUE_OFFSET_MS, BULK_QUEUE_OFFSET_MS] {
            for row in waiting.range((begins_ms, 0, 0)..(begins_ms + AUDIENCE_QUEUE_OFFSET_MS, 0, 0))? {
                let (queued_ms, shard, id) = row?.0.value();
                let next_ms = queued_ms - begins_ms;
                if next_ms <= now_ms && shards.is_paused(shard) {
                    continue;
                }
                if next_ms > now_ms || due.len() == limit {
                    next = Some(next.map_or(next_ms, |known: u64| known.min(next_ms)));
                    break;
                }
                due.extend(self.stored_message(shard, MessageId(id))?);
            }
        }
        Ok((due, next))
    }

    /// Returns the due e-mails that give access to an account, such as sign-in links, wherever they are in the
    /// queue. Scans the messages due from `from_ms` to `now_ms`, and stops at the end of the millisecond in which
    /// it has found `limit` e-mails or read `ACCOUNT_EMAIL_SCAN_MAX`. Also returns `from_ms` for the next call.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn due_account_emails(
        &self,
        from_ms: u64,
        now_ms: u64,
        limit: usize,
    ) -> Result<(Vec<Message>, u64), FatalError> {
        let mut found = Vec::new();
        let mut reached_ms = from_ms.min(now_ms);
        let Some(waiting) = self.names.email.waiting.read(self.state)? else {
            return Ok((found, reached_ms));
        };
        let shards = ShardStates::read(self.state, &self.namespace)?;
        for (scanned, row) in waiting.range((reached_ms, 0, 0)..=(now_ms, u32::MAX, u128::MAX))?.enumerate() {
            let (due_ms, shard, id) = row?.0.value();
            if due_ms > reached_ms && (found.len() >= limit || scanned >= ACCOUNT_EMAIL_SCAN_MAX) {
                return Ok((found, due_ms));
            }
            reached_ms = due_ms;
            let message = self.message(shard, MessageId(id))?;
            found.extend(
                message.filter(|message| message.draft.about.is_account_email() && !shards.is_paused(shard)),
            );
        }
        Ok((found, reached_ms))
    }

    /// Returns a reader for SMS and push messages.
    #[must_use]
    pub const fn phone_messages(&self) -> sms_push::PhoneMessageReader<'_> {
        sms_push::PhoneMessageReader {
            state: self.state,
            names: &self.names.short,
            namespace: self.namespace.as_str(),
        }
    }

    /// Returns the number of SMS counted toward the cluster's daily budget. It is 0 in groups that do not store
    /// the [quota counters](super::quotas).
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn sms_budget_used(&self, now_ms: u64) -> Result<u32, FatalError> {
        self.names.quotas.sms_count(self.state, now_ms)
    }

    /// Passes each pending message to `inspect`, one at a time.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn for_each_pending_email(&self, inspect: &mut dyn FnMut(&StoredMessage)) -> Result<(), FatalError> {
        let Some(waiting) = self.names.email.waiting.read(self.state)? else {
            return Ok(());
        };
        for row in waiting.range((0, 0, 0)..)? {
            let (_due_ms, shard, id) = row?.0.value();
            if let Some(message) = self.stored_message(shard, MessageId(id))? {
                inspect(&message);
            }
        }
        Ok(())
    }

    /// Returns the number of pending messages.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn pending_count(&self) -> Result<u64, FatalError> {
        Ok(self.names.email.waiting.read(self.state)?.map_or(Ok(0), |waiting| waiting.len())?)
    }

    /// Looks up a message with a released subject by id.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn message(&self, shard: u32, id: MessageId) -> Result<Option<Message>, FatalError> {
        Ok(self.stored_message(shard, id)?.and_then(StoredMessage::into_listed))
    }

    fn stored_message(&self, shard: u32, id: MessageId) -> Result<Option<StoredMessage>, FatalError> {
        let Some(messages) = self.names.email.messages.read(self.state)? else {
            return Ok(None);
        };
        messages.get((shard, id.0))?.map(|record| StoredMessage::decode(record.value())).transpose()
    }

    /// Returns the waitlist messages to the e-mail address from which `recipient` was derived.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn waitlist_messages(&self, shard: u32, recipient: MessageId) -> Result<Vec<Message>, FatalError> {
        let mut found = Vec::new();
        let Some(messages) = self.names.email.messages.read(self.state)? else {
            return Ok(found);
        };
        let cause = u128::from(u64::MAX);
        for row in messages.range((shard, recipient.0 & !cause)..=(shard, recipient.0 | cause))? {
            let StoredMessage::Listed(message) = StoredMessage::decode(row?.1.value())? else { continue };
            if matches!(message.draft.about, MessageSubject::Waitlist(_)) {
                found.push(message);
            }
        }
        Ok(found)
    }

    /// Guesses a recipient's language: returns that of the newest among up to 50 messages to the e-mail
    /// address, or `None` if there are no messages. A direct e-mail may be in its sender's language, so it counts only if
    /// there is no other message.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn recipient_language(&self, to: &EmailAddress) -> Result<Option<String>, FatalError> {
        let Some(messages) = self.names.email.messages.read(self.state)? else {
            return Ok(None);
        };
        let shard = shard_of(to);
        let ids = MessageId::range_for_recipient(to);
        let mut best: Option<((bool, u64), String)> = None;
        for row in messages.range((shard, *ids.start())..=(shard, *ids.end()))?.take(LANGUAGE_SCAN_MAX) {
            let (rank, language) = match StoredMessage::decode(row?.1.value())? {
                StoredMessage::Listed(message) => ((true, message.written_ms), message.draft.language),
                StoredMessage::Direct(message) => ((false, message.written_ms), message.draft.language),
            };
            if best.as_ref().is_none_or(|(best_rank, _language)| *best_rank < rank) {
                best = Some((rank, language));
            }
        }
        Ok(best.map(|(_rank, language)| language))
    }

    /// Returns the shard and the lowest possible message id of every e-mail address that has a message or an indexed
    /// order. Reads both tables completely.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn recipient_keys(&self) -> Result<BTreeSet<(u32, u128)>, FatalError> {
        let mut keys = BTreeSet::new();
        if let Some(messages) = self.names.email.messages.read(self.state)? {
            for row in messages.iter()? {
                let (shard, id) = row?.0.value();
                keys.insert((shard, id & !u128::from(u64::MAX)));
            }
        }
        if let Some(orders) = self.names.email.orders.read(self.state)? {
            for row in orders.iter()?.inspect(count_key) {
                let (shard, first, _order, _message) = row?.0.value();
                keys.insert((shard, first));
            }
        }
        Ok(keys)
    }

    /// Returns up to `limit` orders booked with an e-mail address, newest first.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn orders(&self, of: &EmailAddress, limit: usize) -> Result<Vec<OrderId>, FatalError> {
        self.filter_orders(of, limit, |_whose| true)
    }

    /// Returns up to `limit` guest orders booked with an e-mail address, newest first.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn orders_of_guests(&self, of: &EmailAddress, limit: usize) -> Result<Vec<OrderId>, FatalError> {
        self.filter_orders(of, limit, |whose| whose == 0)
    }

    fn filter_orders(
        &self,
        of: &EmailAddress,
        limit: usize,
        is_meant: impl Fn(u128) -> bool,
    ) -> Result<Vec<OrderId>, FatalError> {
        let Some(orders) = self.names.email.orders.read(self.state)? else {
            return Ok(Vec::new());
        };
        let shard = shard_of(of);
        let first = first_message_id(of);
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
    pub fn messages_about_order(
        &self,
        to: &EmailAddress,
        order: OrderId,
    ) -> Result<Vec<Message>, FatalError> {
        let Some(orders) = self.names.email.orders.read(self.state)? else {
            return Ok(Vec::new());
        };
        let shard = shard_of(to);
        let first = first_message_id(to);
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
    pub fn notifications(
        &self,
        account: AccountId,
        before: Option<(u64, u128)>,
        limit: usize,
    ) -> Result<Vec<Notification>, FatalError> {
        notifications::list_notifications(self.state, &self.names.notifications, account, before, limit)
    }

    /// Counts an account's unread notifications.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn unread_count(&self, account: AccountId) -> Result<usize, FatalError> {
        notifications::count_unread(self.state, &self.names.notifications, account)
    }

    /// Returns the opt-outs that apply to an account or guest at an e-mail address.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn opt_outs(&self, at: MailboxId, account: Option<AccountId>) -> Result<OptOuts, FatalError> {
        opt_outs::read_opt_outs(self.state, &self.names.choices, at, account)
    }

    /// Returns an organizer's announcements, newest first.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn announcements(&self, by: AccountId) -> Result<Vec<Announcement>, FatalError> {
        announcements::list_newest_first(self.state, &self.names.announcements, by)
    }

    /// Returns up to `limit` announcements whose fan-out is unfinished.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn pending_announcements(&self, limit: usize) -> Result<Vec<Announcement>, FatalError> {
        announcements::list_pending(self.state, &self.names.announcements, limit)
    }

    /// Returns an organizer's scheduled messages.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn scheduled_messages(&self, by: AccountId) -> Result<Vec<ScheduledMessage>, FatalError> {
        scheduled::list_by_author(self.state, &self.names.timed, by)
    }

    /// Returns the ids of an organizer's scheduled messages, including those whose deletion was interrupted.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn scheduled_message_ids(&self, by: AccountId) -> Result<BTreeSet<u128>, FatalError> {
        scheduled::stored_ids(self.state, &self.names.timed, by)
    }

    /// Returns up to `limit` scheduled messages of all organizers, starting after `after`.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn all_scheduled_messages(
        &self,
        after: Option<(AccountId, u128)>,
        limit: usize,
    ) -> Result<Vec<ScheduledMessage>, FatalError> {
        scheduled::list_page(self.state, &self.names.timed, after, limit)
    }

    /// Returns the number of recipients of a scheduled message for one performance, or `None` if it has not
    /// been sent yet.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn scheduled_recipient_count(
        &self,
        message: &ScheduledMessage,
        performance: PerformanceId,
    ) -> Result<Option<u32>, FatalError> {
        scheduled::recipient_count(self.state, &self.names.timed, message, performance)
    }

    /// Returns up to `limit` performances that have a waitlist, starting after `after`.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn performances_with_waitlist(
        &self,
        after: Option<PerformanceId>,
        limit: usize,
    ) -> Result<Vec<PerformanceId>, FatalError> {
        waitlist::performances_with_waitlist(self.state, &self.names.wishes, after, limit)
    }

    /// Returns up to `limit` entries of a performance's waitlist after position `behind`, with their
    /// positions.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn waitlist_entries(
        &self,
        performance: PerformanceId,
        behind: u64,
        limit: usize,
    ) -> Result<Vec<(u64, WaitlistEntry)>, FatalError> {
        waitlist::entries_after(self.state, &self.names.wishes, performance, behind, limit)
    }

    /// Returns a person's entries on all of the group's waitlists.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn waitlist_entries_of(
        &self,
        who: &waitlist::WaitlistMember,
    ) -> Result<Vec<(PerformanceId, WaitlistEntry)>, FatalError> {
        waitlist::entries_of(self.state, &self.names.wishes, who)
    }

    /// Returns whether a person is on a performance's waitlist.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn is_on_waitlist(
        &self,
        performance: PerformanceId,
        who: &waitlist::WaitlistMember,
    ) -> Result<bool, FatalError> {
        waitlist::contains(self.state, &self.names.wishes, performance, who)
    }

    /// Returns an upper bound on the length of a performance's waitlist, from its first and last positions.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn waitlist_length(&self, performance: PerformanceId) -> Result<u64, FatalError> {
        waitlist::length_bound(self.state, &self.names.wishes, performance)
    }

    /// Returns the position up to which the people on a performance's waitlist have been notified.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn waitlist_progress(&self, performance: PerformanceId) -> Result<WaitlistProgress, FatalError> {
        waitlist::read_progress(self.state, &self.names.wishes, performance)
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
    ) -> Result<bool, FatalError> {
        let is_booking = |about: &MessageSubject, of: Option<PerformanceId>, at_ms: u64| {
            let is_booked = matches!(about, MessageSubject::Order { notice: OrderNotice::Booked, .. });
            is_booked && of == Some(performance) && at_ms >= since_ms
        };
        if let Some(account) = account {
            let reported = self.notifications(account, None, notifications::RETAINED_PER_ACCOUNT_MAX)?;
            if reported
                .iter()
                .any(|reported| is_booking(&reported.noted.about, reported.noted.performance, reported.at_ms))
            {
                return Ok(true);
            }
        }
        let Some(messages) = self.names.email.messages.read(self.state)? else {
            return Ok(false);
        };
        let shard = shard_of(to);
        let ids = MessageId::range_for_recipient(to);
        for row in messages.range((shard, *ids.start())..=(shard, *ids.end()))? {
            let StoredMessage::Listed(message) = StoredMessage::decode(row?.1.value())? else { continue };
            if is_booking(&message.draft.about, message.draft.performance, message.written_ms) {
                return Ok(true);
            }
        }
        Ok(false)
    }
}
