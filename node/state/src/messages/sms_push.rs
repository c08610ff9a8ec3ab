//! Short messages: notifications sent to an account's phone by SMS or push.
//!
//! Short messages are stored in the account's shard. The commit that adds a notification also adds a short
//! message for each channel that the account has enabled for its kind. Notifications are deduplicated, so
//! short messages are too. The tables exist from feature level 6.

use marquee_ledger::store::record::{decode, encode};
use marquee_ledger::{AccountId, FatalError};
use marquee_schema::Stored;
use redb::{ReadTransaction, ReadableTable};
use serde::Deserialize;

use super::command::SendResult;
use super::component::status_after_attempt;
use super::entity::MessageStatus;
use super::notifications::{NewNotification, NotificationContent};
use super::phone::{PhoneNumber, PhoneState};
use super::preferences::{Channel, NotificationKind, Preferences};
use crate::shards::ShardStates;
use crate::tables::{RecordBytes, tables};

/// The maximum number of verification codes per account per day.
pub const CODES_PER_DAY_MAX: usize = 5;
/// The maximum number of messages per account, channel and priority per day. The operator pays for each one.
const MESSAGES_PER_DAY_MAX: usize = 10;
/// The number of messages kept per account. The daily limits are enforced by counting stored messages, so
/// this must exceed their sum.
const RETAINED_PER_ACCOUNT_MAX: u64 = 80;
const DAY_MS: u64 = 24 * 3_600_000;

/// An account's SMS and push settings.
#[derive(Debug, Clone, Default, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 6, fields = 2)]
pub struct PhoneProfile {
    /// The notification preferences.
    pub preferences: Preferences,
    /// The phone number for SMS.
    pub phone: PhoneState,
}

impl PhoneProfile {
    /// Returns whether a notification is enabled on a channel and can be delivered there.
    #[must_use]
    pub fn is_enabled(&self, channel: Channel, noted: &NotificationContent) -> bool {
        let is_reached = channel == Channel::Push || self.phone.number.is_some();
        is_reached
            && NotificationKind::from_subject(&noted.about)
                .is_some_and(|kind| self.preferences.wanted.contains(&(channel, kind)))
    }
}

/// An SMS or push message with its delivery status. The phone number and text are resolved at send time.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 6, fields = 7)]
pub struct PhoneMessage {
    /// The recipient's account.
    pub account: AccountId,
    /// The sequence number within the account.
    pub serial: u64,
    /// The delivery channel.
    pub channel: Channel,
    /// The subject matter.
    pub content: PhoneMessageContent,
    /// The time it was queued, in Unix milliseconds.
    pub written_ms: u64,
    /// The number of failed delivery attempts.
    pub failures: u16,
    /// The delivery status.
    pub state: MessageStatus,
}

/// The subject matter of a short message.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum PhoneMessageContent {
    /// A code to verify a phone number.
    #[stored(since = 6)]
    Code,
    /// A copy of an in-app notification.
    #[stored(since = 6)]
    Notification(NotificationContent),
}

/// A message's priority. More urgent messages are sent first, and each priority has its own daily limit.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Urgency {
    Code = 0,
    Change = 1,
    OwnPurchase = 2,
    Optional = 3,
}

impl PhoneMessageContent {
    /// Returns whether the message reports a cancellation or a time change.
    #[must_use]
    pub const fn is_about_change(&self) -> bool {
        matches!(self.urgency(), Urgency::Change)
    }

    const fn urgency(&self) -> Urgency {
        match self {
            Self::Code => Urgency::Code,
            Self::Notification(noted)
                if matches!(
                    NotificationKind::from_subject(&noted.about),
                    Some(NotificationKind::Changes)
                ) =>
            {
                Urgency::Change
            }
            Self::Notification(noted) if noted.about.topic().is_none() => Urgency::OwnPurchase,
            Self::Notification(_) => Urgency::Optional,
        }
    }
}

/// The key of the message table: account id, sequence number.
type MessageKey = (u128, u64);
/// The key of the delivery queue: priority, due time, account id, sequence number.
type QueueKey = (u8, u64, u128, u64);

tables! {
    PhoneTableNames, PhoneMessageTables;

    /// Account id → [`PhoneProfile`].
    profiles: "messages_profiles", u128 => RecordBytes;
    /// Account id, sequence number → [`PhoneMessage`].
    messages: "messages_short", MessageKey => RecordBytes;
    /// Priority, due time, account id, sequence number. The delivery queue.
    waiting: "messages_short_waiting", QueueKey => ();
}

impl PhoneMessageTables<'_> {
    pub(super) fn update_profile<T>(
        &mut self,
        account: AccountId,
        change: impl FnOnce(&mut PhoneProfile) -> T,
    ) -> Result<T, FatalError> {
        let mut profile = read_profile(&self.profiles, account)?;
        let result = change(&mut profile);
        self.profiles.insert(account.0, encode(&profile).as_slice())?;
        Ok(result)
    }

    /// Queues a verification code, unless the number is already verified or has just been sent one. Returns
    /// `false` if the daily limit is reached.
    pub(super) fn send_code(
        &mut self,
        account: AccountId,
        (number, code): (&PhoneNumber, u32),
        language: &str,
        now_ms: u64,
    ) -> Result<bool, FatalError> {
        if !read_profile(&self.profiles, account)?.phone.needs_code(number, now_ms) {
            return Ok(true);
        }
        if !self.enqueue(account, Channel::Sms, PhoneMessageContent::Code, now_ms)? {
            return Ok(false);
        }
        self.update_profile(account, |profile| {
            profile.phone.start_verification(number.clone(), code, now_ms);
            language.clone_into(&mut profile.preferences.language);
            true
        })
    }

    /// Queues a notification on each enabled channel. Returns whether anything was queued.
    pub(super) fn queue_notification(
        &mut self,
        note: &NewNotification,
        now_ms: u64,
    ) -> Result<bool, FatalError> {
        let profile = read_profile(&self.profiles, note.account)?;
        let mut waits = false;
        for channel in Channel::ALL.into_iter().filter(|channel| profile.is_enabled(*channel, &note.noted)) {
            waits |= self.enqueue(
                note.account,
                channel,
                PhoneMessageContent::Notification(note.noted.clone()),
                now_ms,
            )?;
        }
        Ok(waits)
    }

    /// Records the result of a delivery attempt, if the message is still pending.
    pub(super) fn record_send_result(
        &mut self,
        account: AccountId,
        serial: u64,
        result: &SendResult,
        now_ms: u64,
    ) -> Result<(), FatalError> {
        let Some(mut message) = self.remove((account.0, serial))? else { return Ok(()) };
        if matches!(message.state, MessageStatus::Waiting { .. }) {
            (message.state, message.failures) = status_after_attempt(result, message.failures, now_ms);
        }
        self.put(&message)
    }

    pub(super) fn remove_account(&mut self, account: AccountId) -> Result<(), FatalError> {
        for message in read_messages(&self.messages, account)? {
            self.remove((account.0, message.serial))?;
        }
        self.profiles.remove(account.0)?;
        Ok(())
    }

    /// Queues a message. Returns `false` if the daily limit for its channel and priority is reached.
    fn enqueue(
        &mut self,
        account: AccountId,
        channel: Channel,
        content: PhoneMessageContent,
        now_ms: u64,
    ) -> Result<bool, FatalError> {
        let known = read_messages(&self.messages, account)?;
        let urgency = content.urgency();
        let today = known.iter().filter(|known| known.written_ms.saturating_add(DAY_MS) > now_ms);
        let alike = today.filter(|known| known.channel == channel && known.content.urgency() == urgency);
        if alike.count() >= if urgency == Urgency::Code { CODES_PER_DAY_MAX } else { MESSAGES_PER_DAY_MAX } {
            return Ok(false);
        }
        let serial = known.first().map_or(0, |latest| latest.serial + 1);
        if let Some(oldest) = serial.checked_sub(RETAINED_PER_ACCOUNT_MAX) {
            self.remove((account.0, oldest))?;
        }
        let state = MessageStatus::Waiting { next_ms: now_ms, because: String::new() };
        self.put(&PhoneMessage {
            account,
            serial,
            channel,
            content,
            written_ms: now_ms,
            failures: 0,
            state,
        })?;
        Ok(true)
    }

    fn put(&mut self, message: &PhoneMessage) -> Result<(), FatalError> {
        if let Some(due) = queue_key(message) {
            self.waiting.insert(due, ())?;
        }
        self.messages.insert((message.account.0, message.serial), encode(message).as_slice())?;
        Ok(())
    }

    fn remove(&mut self, key: MessageKey) -> Result<Option<PhoneMessage>, FatalError> {
        let message = self.messages.remove(key)?.map(|record| decode(record.value())).transpose()?;
        if let Some(due) = message.as_ref().and_then(queue_key) {
            self.waiting.remove(due)?;
        }
        Ok(message)
    }
}

/// A read-only view of the tables as of one commit.
pub struct PhoneMessageReader<'t> {
    pub(super) namespace: &'t str,
    pub(super) state: &'t ReadTransaction,
    pub(super) names: &'t PhoneTableNames,
}

impl PhoneMessageReader<'_> {
    /// Returns an account's profile, or the default if it has none.
    pub fn profile(&self, account: AccountId) -> Result<PhoneProfile, FatalError> {
        let table = self.names.profiles.read(self.state)?;
        table.map_or_else(|| Ok(PhoneProfile::default()), |table| read_profile(&table, account))
    }

    /// Returns an account's stored messages, newest first.
    pub fn messages(&self, account: AccountId) -> Result<Vec<PhoneMessage>, FatalError> {
        let table = self.names.messages.read(self.state)?;
        table.map_or_else(|| Ok(Vec::new()), |table| read_messages(&table, account))
    }

    /// Returns up to `limit` messages due at `now_ms`, most urgent first, and the due time of the next one.
    pub fn due_messages(
        &self,
        now_ms: u64,
        limit: usize,
    ) -> Result<(Vec<PhoneMessage>, Option<u64>), FatalError> {
        let waiting = self.names.waiting.read(self.state)?;
        let messages = self.names.messages.read(self.state)?;
        let mut due = Vec::new();
        let mut later = Vec::new();
        let Some((waiting, messages)) = waiting.zip(messages) else { return Ok((due, None)) };
        let shards = ShardStates::read(self.state, self.namespace)?;
        for urgency in Urgency::Code as u8..=Urgency::Optional as u8 {
            for row in waiting.range((urgency, 0, 0, 0)..(urgency + 1, 0, 0, 0))? {
                let (_urgency, next_ms, account, serial) = row?.0.value();
                if next_ms <= now_ms && shards.is_paused(AccountId(account).partition()) {
                    continue;
                }
                if next_ms > now_ms || due.len() == limit {
                    later.push(next_ms);
                    break;
                }
                if let Some(record) = messages.get((account, serial))? {
                    due.push(decode(record.value())?);
                }
            }
        }
        Ok((due, later.into_iter().min()))
    }
}

fn queue_key(message: &PhoneMessage) -> Option<QueueKey> {
    let MessageStatus::Waiting { next_ms, .. } = message.state else { return None };
    Some((message.content.urgency() as u8, next_ms, message.account.0, message.serial))
}

fn read_profile(
    table: &impl ReadableTable<u128, RecordBytes>,
    account: AccountId,
) -> Result<PhoneProfile, FatalError> {
    table.get(account.0)?.map_or_else(|| Ok(PhoneProfile::default()), |record| decode(record.value()))
}

/// Returns an account's stored messages, newest first.
fn read_messages(
    table: &impl ReadableTable<MessageKey, RecordBytes>,
    account: AccountId,
) -> Result<Vec<PhoneMessage>, FatalError> {
    table.range((account.0, 0)..=(account.0, u64::MAX))?.rev().map(|row| decode(row?.1.value())).collect()
}
