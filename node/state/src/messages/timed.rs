//! What organizers write to who has tickets at a set time before or after each date.
//!
//! | table | key | value |
//! |---|---|---|
//! | `messages_timed` | account id, message id | [`TimedMessage`] |
//! | `messages_timed_sent` | account id, message id, performance id | to how many people it was written |
//!
//! Like announcements, they are kept in the shard of who wrote them, whose home brings them to people when it is time. When that is
//! follows from the dates as the catalog has them: nothing is planned ahead that a date which is moved or called off would make wrong.

use marquee_ledger::record::{decode, encode};
use marquee_ledger::{AccountId, Broken, EventId, PerformanceId, TableVisitor};
use marquee_schema::Stored;
use redb::{ReadTransaction, ReadableTable, Table, TableDefinition, WriteTransaction};
use serde::Deserialize;

use super::announcements::TEXT_CHARS_MAX;
use super::command::Refusal;
use crate::accounts::EmailAddress;
use crate::tables::read_table;

/// How many days before a date they go out at the earliest, and how many after it at the latest.
pub const DAYS: std::ops::RangeInclusive<i16> = -365..=60;
/// How many price categories one names.
pub const CATEGORIES_MAX: usize = 50;
/// How many an account has.
pub const KEPT_MAX: usize = 200;
/// How many of them go out on the same day before or after the dates of an event.
pub const PER_DAY_MAX: usize = 3;
const DAY_MINUTES: u16 = 24 * 60;

/// Who reads it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
pub enum Readers {
    /// Who has tickets: the buyer, and whoever was given one.
    #[stored(since = 6)]
    Holders,
    /// Who bought tickets that are valid, whoever has them.
    #[stored(since = 6)]
    Buyers,
}

/// What is said, to whom and when.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 6, fields = 8)]
pub struct Timed {
    /// What is shown.
    pub event: EventId,
    /// For one date of it only; for all if none is named, also those that are added later.
    pub performance: Option<PerformanceId>,
    /// How many days after the date; less than 0 is before it.
    pub days: i16,
    /// The minute of the day, by the clock of the venue.
    pub minute: u16,
    /// Who reads it.
    pub readers: Readers,
    /// The keys of the price categories of their tickets; all if none is named.
    pub categories: Vec<String>,
    /// What is said.
    pub text: String,
    /// Where answers go.
    pub reply_to: EmailAddress,
}

impl Timed {
    /// Whether it keeps to what one may say, and when.
    fn is_within_bounds(&self) -> bool {
        self.text.chars().count() <= TEXT_CHARS_MAX
            && self.categories.len() <= CATEGORIES_MAX
            && DAYS.contains(&self.days)
            && self.minute < DAY_MINUTES
    }

    /// Whether it goes out at the same times as another one.
    fn is_when(&self, other: &Self) -> bool {
        (self.event, self.performance, self.days, self.minute)
            == (other.event, other.performance, other.days, other.minute)
    }
}

/// A message with a set time.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 6, fields = 6)]
pub struct TimedMessage {
    /// Made by who writes it; the same when that is repeated.
    pub id: u128,
    /// Whose account wrote it.
    pub by: AccountId,
    /// Since when it goes out at these times, in milliseconds since 1970: what was due before is not made up for.
    pub since_ms: u64,
    /// What is said, to whom and when.
    pub timed: Timed,
    /// For how many dates it went out.
    pub dates: u32,
    /// To how many people, each counted once for a date.
    pub recipients: u32,
}

/// Account, message.
type Key = (u128, u128);
/// Account, message, performance.
type Sent = (u128, u128, u128);

/// The names of the tables of one group.
#[derive(Debug, Clone)]
pub(super) struct Names {
    all: String,
    sent: String,
}

impl Names {
    pub(super) fn new(namespace: &str) -> Self {
        let name = |table: &str| format!("{namespace}/messages_{table}");
        Self { all: name("timed"), sent: name("timed_sent") }
    }

    fn all(&self) -> TableDefinition<'_, Key, &'static [u8]> {
        TableDefinition::new(&self.all)
    }

    fn sent(&self) -> TableDefinition<'_, Sent, u32> {
        TableDefinition::new(&self.sent)
    }

    pub(super) fn visit<V: TableVisitor>(&self, visitor: &mut V) -> Result<(), V::Error> {
        visitor.table(self.all())?;
        visitor.table(self.sent())
    }
}

/// The tables, open for writing.
pub(super) struct TimedMessages<'t> {
    all: Table<'t, Key, &'static [u8]>,
    sent: Table<'t, Sent, u32>,
}

impl<'t> TimedMessages<'t> {
    /// Opens the tables and creates those that are missing. Below level 6 there are none.
    pub(super) fn open(state: &'t WriteTransaction, names: &Names) -> Result<Self, Broken> {
        Ok(Self { all: state.open_table(names.all())?, sent: state.open_table(names.sent())? })
    }

    /// Takes one in, or changes it. What it was sent for stays so.
    pub(super) fn put(
        &mut self,
        by: AccountId,
        id: u128,
        timed: &Timed,
        now_ms: u64,
    ) -> Result<Result<(), Refusal>, Broken> {
        if !timed.is_within_bounds() {
            return Ok(Err(Refusal::BeyondBounds));
        }
        let mut others = all_of(&self.all, by)?;
        let before = others.iter().position(|known| known.id == id).map(|known| others.remove(known));
        let same_day = others.iter().filter(|other| {
            (other.timed.event, other.timed.days) == (timed.event, timed.days)
                && (other.timed.performance.is_none()
                    || timed.performance.is_none()
                    || other.timed.performance == timed.performance)
        });
        if others.len() >= KEPT_MAX || same_day.count() >= PER_DAY_MAX {
            return Ok(Err(Refusal::EnoughTimed));
        }
        let since_ms = before.as_ref().filter(|before| before.timed.is_when(timed));
        let since_ms = since_ms.map_or(now_ms, |before| before.since_ms);
        let (dates, recipients) = before.map_or((0, 0), |before| (before.dates, before.recipients));
        let message = TimedMessage { id, by, since_ms, timed: timed.clone(), dates, recipients };
        self.all.insert((by.0, id), encode(&message).as_slice())?;
        Ok(Ok(()))
    }

    /// Notes that one was written to so many people for a date.
    pub(super) fn finish(
        &mut self,
        by: AccountId,
        id: u128,
        performance: PerformanceId,
        recipients: u32,
    ) -> Result<(), Broken> {
        let known = self.all.get((by.0, id))?.map(|record| decode::<TimedMessage>(record.value()));
        let Some(mut message) = known.transpose()? else { return Ok(()) };
        if self.sent.insert((by.0, id, performance.0), recipients)?.is_none() {
            message.dates = message.dates.saturating_add(1);
            message.recipients = message.recipients.saturating_add(recipients);
            self.all.insert((by.0, id), encode(&message).as_slice())?;
        }
        Ok(())
    }

    pub(super) fn remove(&mut self, by: AccountId, id: u128) -> Result<(), Broken> {
        self.all.remove((by.0, id))?;
        self.sent.retain_in((by.0, id, 0)..=(by.0, id, u128::MAX), |_sent, _recipients| false)?;
        Ok(())
    }

    /// Forgets what an account wrote. Nothing of it goes out any more.
    pub(super) fn forget(&mut self, by: AccountId) -> Result<(), Broken> {
        self.all.retain_in((by.0, 0)..=(by.0, u128::MAX), |_key, _record| false)?;
        self.sent.retain_in((by.0, 0, 0)..=(by.0, u128::MAX, u128::MAX), |_sent, _recipients| false)?;
        Ok(())
    }
}

fn all_of(
    table: &impl ReadableTable<Key, &'static [u8]>,
    by: AccountId,
) -> Result<Vec<TimedMessage>, Broken> {
    table.range((by.0, 0)..=(by.0, u128::MAX))?.map(|row| decode(row?.1.value())).collect()
}

/// What an account wrote.
pub(super) fn written(
    state: &ReadTransaction,
    names: &Names,
    by: AccountId,
) -> Result<Vec<TimedMessage>, Broken> {
    let table = read_table::<Key, &'static [u8]>(state, &names.all)?;
    table.map_or_else(|| Ok(Vec::new()), |table| all_of(&table, by))
}

/// At most `limit` of all accounts, after one of them.
pub(super) fn some(
    state: &ReadTransaction,
    names: &Names,
    after: Option<(AccountId, u128)>,
    limit: usize,
) -> Result<Vec<TimedMessage>, Broken> {
    let Some(table) = read_table::<Key, &'static [u8]>(state, &names.all)? else { return Ok(Vec::new()) };
    let from = after.map_or(std::ops::Bound::Unbounded, |(by, id)| std::ops::Bound::Excluded((by.0, id)));
    let rows = table.range((from, std::ops::Bound::Unbounded))?.take(limit);
    rows.map(|row| decode(row?.1.value())).collect()
}

/// To how many people one was written for a date; none if it was not yet.
pub(super) fn sent(
    state: &ReadTransaction,
    names: &Names,
    message: &TimedMessage,
    performance: PerformanceId,
) -> Result<Option<u32>, Broken> {
    let Some(table) = read_table::<Sent, u32>(state, &names.sent)? else { return Ok(None) };
    Ok(table.get((message.by.0, message.id, performance.0))?.map(|recipients| recipients.value()))
}
