//! Announcements from organizers to all ticket holders.
//!
//! | table | key | value |
//! |---|---|---|
//! | `messages_announcements` | account id, time, announcement id | [`Announcement`] |
//! | `messages_announcing` | account id, time, announcement id | none; indexes those not yet fanned out |
//!
//! An announcement is stored in its author's shard, and fanned out from there to the shards of all ticket
//! holders. The fan-out can be restarted at any time, because message ids are derived from the announcement.
//! Each account's latest [`KEPT_MAX`] announcements are kept.

use marquee_ledger::record::{decode, encode};
use marquee_ledger::{AccountId, Broken, EventId, PerformanceId, TableVisitor};
use marquee_schema::Stored;
use redb::{ReadTransaction, ReadableTable, Table, TableDefinition, WriteTransaction};
use serde::Deserialize;

use crate::accounts::EmailAddress;
use crate::tables::read_table;

/// The maximum length of the text, in characters.
pub const TEXT_CHARS_MAX: usize = 1_000;
/// The maximum number of performances per announcement.
pub const PERFORMANCES_MAX: usize = 500;
/// The maximum number of announcements per organizer per day.
pub const PER_DAY_MAX: usize = 20;
/// The maximum number of announcements per performance per day.
pub const PER_PERFORMANCE_MAX: usize = 3;
const DAY_MS: u64 = 24 * 60 * 60 * 1_000;
/// The number of announcements kept per account.
pub const KEPT_MAX: usize = 200;

/// The content and audience of an announcement.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 5, fields = 4)]
pub struct Announced {
    /// The event that the announcement is about.
    pub event: EventId,
    /// The performances whose ticket holders receive it, at most [`PERFORMANCES_MAX`].
    pub performances: Vec<PerformanceId>,
    /// The message text, at most [`TEXT_CHARS_MAX`] characters.
    pub text: String,
    /// The e-mail address for replies.
    pub reply_to: EmailAddress,
}

/// A stored announcement.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 5, fields = 5)]
pub struct Announcement {
    /// The id, chosen by the submitter and identical on retries.
    pub id: u128,
    /// The author's account.
    pub by: AccountId,
    /// The creation time, in Unix milliseconds.
    pub at_ms: u64,
    /// The content and audience.
    pub announced: Announced,
    /// The number of recipients; `None` until the fan-out has finished.
    pub recipients: Option<u32>,
}

/// The table key: account id, creation time, announcement id.
type Key = (u128, u64, u128);

/// The table names for one group.
#[derive(Debug, Clone)]
pub(super) struct Names {
    all: String,
    under_way: String,
}

impl Names {
    pub(super) fn new(namespace: &str) -> Self {
        let name = |table: &str| format!("{namespace}/messages_{table}");
        Self { all: name("announcements"), under_way: name("announcing") }
    }

    fn all(&self) -> TableDefinition<'_, Key, &'static [u8]> {
        TableDefinition::new(&self.all)
    }

    fn under_way(&self) -> TableDefinition<'_, Key, ()> {
        TableDefinition::new(&self.under_way)
    }

    pub(super) fn visit<V: TableVisitor>(&self, visitor: &mut V) -> Result<(), V::Error> {
        visitor.table(self.all())?;
        visitor.table(self.under_way())
    }
}

/// The tables, open for writing.
pub(super) struct Announcements<'t> {
    all: Table<'t, Key, &'static [u8]>,
    under_way: Table<'t, Key, ()>,
}

impl<'t> Announcements<'t> {
    pub(super) fn open(state: &'t WriteTransaction, names: &Names) -> Result<Self, Broken> {
        Ok(Self { all: state.open_table(names.all())?, under_way: state.open_table(names.under_way())? })
    }

    /// Stores an announcement unless it already exists. Returns `false` if the author has reached a daily
    /// limit.
    pub(super) fn add(
        &mut self,
        by: AccountId,
        id: u128,
        announced: &Announced,
        at_ms: u64,
    ) -> Result<bool, Broken> {
        let known = all_of(&self.all, by)?;
        if known.iter().any(|announcement| announcement.id == id) {
            return Ok(true);
        }
        let today: Vec<_> = known.iter().filter(|known| known.at_ms.saturating_add(DAY_MS) > at_ms).collect();
        let is_enough = |performance: &PerformanceId| {
            let about_it = today.iter().filter(|known| known.announced.performances.contains(performance));
            about_it.count() >= PER_PERFORMANCE_MAX
        };
        if today.len() >= PER_DAY_MAX || announced.performances.iter().any(is_enough) {
            return Ok(false);
        }
        for old in known.iter().take((known.len() + 1).saturating_sub(KEPT_MAX)) {
            self.remove(old)?;
        }
        let announcement = Announcement { id, by, at_ms, announced: announced.clone(), recipients: None };
        self.all.insert((by.0, at_ms, id), encode(&announcement).as_slice())?;
        self.under_way.insert((by.0, at_ms, id), ())?;
        Ok(true)
    }

    /// Marks the fan-out as finished, and records the number of recipients.
    pub(super) fn finish(&mut self, by: AccountId, id: u128, recipients: u32) -> Result<(), Broken> {
        for announcement in all_of(&self.all, by)?.into_iter().filter(|announcement| announcement.id == id) {
            let key = (by.0, announcement.at_ms, id);
            if self.under_way.remove(key)?.is_some() {
                let finished = Announcement { recipients: Some(recipients), ..announcement };
                self.all.insert(key, encode(&finished).as_slice())?;
            }
        }
        Ok(())
    }

    /// Deletes an account's announcements, which also stops any unfinished fan-out.
    pub(super) fn forget(&mut self, by: AccountId) -> Result<(), Broken> {
        all_of(&self.all, by)?.iter().try_for_each(|announcement| self.remove(announcement))
    }

    fn remove(&mut self, announcement: &Announcement) -> Result<(), Broken> {
        let key = (announcement.by.0, announcement.at_ms, announcement.id);
        self.all.remove(key)?;
        self.under_way.remove(key)?;
        Ok(())
    }
}

/// Returns an account's announcements, oldest first.
fn all_of(
    table: &impl ReadableTable<Key, &'static [u8]>,
    by: AccountId,
) -> Result<Vec<Announcement>, Broken> {
    table.range((by.0, 0, 0)..=(by.0, u64::MAX, u128::MAX))?.map(|row| decode(row?.1.value())).collect()
}

/// Returns an account's announcements, newest first.
pub(super) fn written(
    state: &ReadTransaction,
    names: &Names,
    by: AccountId,
) -> Result<Vec<Announcement>, Broken> {
    let Some(table) = read_table::<Key, &'static [u8]>(state, &names.all)? else { return Ok(Vec::new()) };
    let mut written = all_of(&table, by)?;
    written.reverse();
    Ok(written)
}

/// Returns up to `limit` announcements whose fan-out is unfinished.
pub(super) fn under_way(
    state: &ReadTransaction,
    names: &Names,
    limit: usize,
) -> Result<Vec<Announcement>, Broken> {
    let Some(under_way) = read_table::<Key, ()>(state, &names.under_way)? else { return Ok(Vec::new()) };
    let Some(all) = read_table::<Key, &'static [u8]>(state, &names.all)? else { return Ok(Vec::new()) };
    let mut found = Vec::new();
    for row in under_way.iter()?.take(limit) {
        if let Some(record) = all.get(row?.0.value())? {
            found.push(decode(record.value())?);
        }
    }
    Ok(found)
}
