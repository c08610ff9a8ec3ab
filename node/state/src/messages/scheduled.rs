//! Scheduled messages from organizers to ticket holders, sent at a set time before or after each performance.
//!
//! Like announcements, they are stored in the author's shard, whose leader fans them out when they are due.
//! Due times are computed from the current catalog rather than stored, so rescheduling or canceling a
//! performance cannot make them stale.

use std::collections::BTreeSet;

use marquee_ledger::store::record::{decode, encode};
use marquee_ledger::store::rows_read::count_key;
use marquee_ledger::{AccountId, EventId, FatalError, PerformanceId};
use marquee_schema::Stored;
use redb::{ReadTransaction, ReadableTable};
use serde::Deserialize;

use super::announcements::TEXT_CHARS_MAX;
use super::command::Refusal;
use crate::accounts::EmailAddress;
use crate::tables::{RecordBytes, tables};

/// The allowed offset from the performance, in days; negative is before it.
pub const DAY_OFFSET_RANGE: std::ops::RangeInclusive<i16> = -365..=60;
/// The maximum number of price categories per message.
pub const PRICE_CATEGORIES_MAX: usize = 50;
/// The maximum number of scheduled messages per account.
pub(crate) const PER_ACCOUNT_MAX: usize = 200;
/// The maximum number of scheduled messages with the same day offset for the same performances.
pub(crate) const SAME_DAY_MAX: usize = 3;
/// The maximum number of send records that one removal deletes, from feature level 16 on.
pub(super) const REMOVAL_BATCH_MAX: u32 = 250;
const MINUTES_PER_DAY: u16 = 24 * 60;

/// The audience of a scheduled message.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
pub enum MessageAudience {
    /// Current ticket holders: the buyer and the recipients of transfers.
    #[stored(since = 6)]
    Holders,
    /// Buyers of valid tickets, even if they have transferred them.
    #[stored(since = 6)]
    Buyers,
}

/// The content, audience and schedule of a scheduled message.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 6, fields = 8)]
pub struct ScheduledMessageSpec {
    /// The event that the message is about.
    pub event: EventId,
    /// A single performance, or `None` for all of the event's performances, including those added later.
    pub performance: Option<PerformanceId>,
    /// The offset from the performance, in days; negative is before it.
    pub days: i16,
    /// The time of day in minutes, in the venue's time zone.
    pub minute: u16,
    /// The audience.
    pub readers: MessageAudience,
    /// Restricts the audience to tickets with these price category keys; empty for all.
    pub categories: Vec<String>,
    /// The message text.
    pub text: String,
    /// The e-mail address for replies.
    pub reply_to: EmailAddress,
}

impl ScheduledMessageSpec {
    /// Returns whether the content and schedule are within the limits.
    fn is_within_bounds(&self) -> bool {
        self.text.chars().count() <= TEXT_CHARS_MAX
            && self.categories.len() <= PRICE_CATEGORIES_MAX
            && DAY_OFFSET_RANGE.contains(&self.days)
            && self.minute < MINUTES_PER_DAY
    }

    /// Returns whether both messages have the same schedule.
    fn has_same_schedule(&self, other: &Self) -> bool {
        (self.event, self.performance, self.days, self.minute)
            == (other.event, other.performance, other.days, other.minute)
    }
}

/// A stored scheduled message.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 6, fields = 6)]
pub struct ScheduledMessage {
    /// The id, chosen by the submitter and identical on retries.
    pub id: u128,
    /// The author's account.
    pub by: AccountId,
    /// When the current schedule took effect, in Unix milliseconds. Sends that would have been due earlier
    /// are skipped.
    pub since_ms: u64,
    /// The content, audience and schedule.
    pub timed: ScheduledMessageSpec,
    /// The number of performances for which the message has been sent.
    pub dates: u32,
    /// The total number of recipients, counted once per performance.
    pub recipients: u32,
}

/// The key of the message table: account id, message id.
type ScheduledKey = (u128, u128);
/// The key of the table of completed sends: account id, message id, performance id.
type SentKey = (u128, u128, u128);

tables! {
    ScheduledTableNames, ScheduledTables;

    /// Account id, message id → [`ScheduledMessage`].
    all: "messages_timed", ScheduledKey => RecordBytes;
    /// Account id, message id, performance id → the number of recipients.
    sent: "messages_timed_sent", SentKey => u32;
}

impl ScheduledTables<'_> {
    /// Creates or updates a scheduled message, keeping its send history.
    pub(super) fn put(
        &mut self,
        by: AccountId,
        id: u128,
        timed: &ScheduledMessageSpec,
        now_ms: u64,
    ) -> Result<Result<(), Refusal>, FatalError> {
        if !timed.is_within_bounds() {
            return Ok(Err(Refusal::BeyondBounds));
        }
        let mut others = read_by_author(&self.all, by)?;
        let before = others.iter().position(|known| known.id == id).map(|known| others.remove(known));
        let same_day = others.iter().filter(|other| {
            (other.timed.event, other.timed.days) == (timed.event, timed.days)
                && (other.timed.performance.is_none()
                    || timed.performance.is_none()
                    || other.timed.performance == timed.performance)
        });
        if others.len() >= PER_ACCOUNT_MAX || same_day.count() >= SAME_DAY_MAX {
            return Ok(Err(Refusal::EnoughTimed));
        }
        let since_ms = before.as_ref().filter(|before| before.timed.has_same_schedule(timed));
        let since_ms = since_ms.map_or(now_ms, |before| before.since_ms);
        let (dates, recipients) = before.map_or((0, 0), |before| (before.dates, before.recipients));
        let message = ScheduledMessage { id, by, since_ms, timed: timed.clone(), dates, recipients };
        self.all.insert((by.0, id), encode(&message).as_slice())?;
        Ok(Ok(()))
    }

    /// Records that a message was sent for a performance, and to how many recipients.
    pub(super) fn mark_sent(
        &mut self,
        by: AccountId,
        id: u128,
        performance: PerformanceId,
        recipients: u32,
    ) -> Result<(), FatalError> {
        let known = self.all.get((by.0, id))?.map(|record| decode::<ScheduledMessage>(record.value()));
        let Some(mut message) = known.transpose()? else { return Ok(()) };
        if self.sent.insert((by.0, id, performance.0), recipients)?.is_none() {
            message.dates = message.dates.saturating_add(1);
            message.recipients = message.recipients.saturating_add(recipients);
            self.all.insert((by.0, id), encode(&message).as_slice())?;
        }
        Ok(())
    }

    /// Deletes a message and up to `limit` of its send records. Returns whether more remain.
    pub(super) fn remove(&mut self, by: AccountId, id: u128, limit: u32) -> Result<bool, FatalError> {
        self.all.remove((by.0, id))?;
        let first: SentKey = (by.0, id, 0);
        let last: SentKey = (by.0, id, u128::MAX);
        let kept = self.sent.range(first..=last)?.nth(limit as usize).transpose()?.map(|row| row.0.value().2);
        let last = kept.map_or(last, |performance| (by.0, id, performance.saturating_sub(1)));
        self.sent.retain_in(first..=last, |_sent, _recipients| false)?;
        Ok(kept.is_some())
    }

    /// Deletes an account's scheduled messages, so that none is sent.
    pub(super) fn remove_by_author(&mut self, by: AccountId) -> Result<(), FatalError> {
        self.all.retain_in((by.0, 0)..=(by.0, u128::MAX), |_key, _record| false)?;
        self.sent.retain_in((by.0, 0, 0)..=(by.0, u128::MAX, u128::MAX), |sent, _recipients| {
            count_key(&sent);
            false
        })?;
        Ok(())
    }
}

fn read_by_author(
    table: &impl ReadableTable<ScheduledKey, RecordBytes>,
    by: AccountId,
) -> Result<Vec<ScheduledMessage>, FatalError> {
    table.range((by.0, 0)..=(by.0, u128::MAX))?.map(|row| decode(row?.1.value())).collect()
}

/// Returns an account's scheduled messages.
pub(super) fn list_by_author(
    state: &ReadTransaction,
    names: &ScheduledTableNames,
    by: AccountId,
) -> Result<Vec<ScheduledMessage>, FatalError> {
    let table = names.all.read(state)?;
    table.map_or_else(|| Ok(Vec::new()), |table| read_by_author(&table, by))
}

/// Returns the ids of an account's scheduled messages, and of deleted ones whose send records remain.
pub(super) fn stored_ids(
    state: &ReadTransaction,
    names: &ScheduledTableNames,
    by: AccountId,
) -> Result<BTreeSet<u128>, FatalError> {
    let mut ids: BTreeSet<u128> =
        list_by_author(state, names, by)?.iter().map(|message| message.id).collect();
    let Some(sent) = names.sent.read(state)? else { return Ok(ids) };
    let mut next = Some(0_u128);
    while let Some(from) = next {
        let first: SentKey = (by.0, from, 0);
        let last: SentKey = (by.0, u128::MAX, u128::MAX);
        let found = sent.range(first..=last)?.next().transpose()?.map(|row| row.0.value().1);
        ids.extend(found);
        next = found.and_then(|id| id.checked_add(1));
    }
    Ok(ids)
}

/// Returns up to `limit` scheduled messages of all accounts, starting after `after`.
pub(super) fn list_page(
    state: &ReadTransaction,
    names: &ScheduledTableNames,
    after: Option<(AccountId, u128)>,
    limit: usize,
) -> Result<Vec<ScheduledMessage>, FatalError> {
    let Some(table) = names.all.read(state)? else {
        return Ok(Vec::new());
    };
    let from = after.map_or(std::ops::Bound::Unbounded, |(by, id)| std::ops::Bound::Excluded((by.0, id)));
    let rows = table.range((from, std::ops::Bound::Unbounded))?.take(limit);
    rows.map(|row| decode(row?.1.value())).collect()
}

/// Returns the number of recipients for one performance, or `None` if the message has not been sent for it
/// yet.
pub(super) fn recipient_count(
    state: &ReadTransaction,
    names: &ScheduledTableNames,
    message: &ScheduledMessage,
    performance: PerformanceId,
) -> Result<Option<u32>, FatalError> {
    let Some(table) = names.sent.read(state)? else { return Ok(None) };
    Ok(table.get((message.by.0, message.id, performance.0))?.map(|recipients| recipients.value()))
}
