//! Announcements from organizers to all ticket holders.
//!
//! An announcement is stored in its author's shard, and fanned out from there to the shards of all ticket
//! holders. The fan-out can be restarted at any time, because message ids are derived from the announcement.
//! Each account's latest [`RETAINED_PER_ACCOUNT_MAX`] announcements are kept.

use marquee_ledger::store::record::{decode, encode};
use marquee_ledger::{AccountId, EventId, FatalError, PerformanceId};
use marquee_schema::Stored;
use redb::{ReadTransaction, ReadableTable};
use serde::Deserialize;

use crate::accounts::EmailAddress;
use crate::tables::{RecordBytes, tables};

/// The maximum length of the text, in characters.
pub const TEXT_CHARS_MAX: usize = 1_000;
/// The maximum number of performances per announcement.
pub const PERFORMANCES_MAX: usize = 500;
/// The maximum number of announcements per organizer per day.
pub(crate) const PER_ORGANIZER_DAILY_MAX: usize = 20;
/// The maximum number of announcements per performance per day.
pub(crate) const PER_PERFORMANCE_DAILY_MAX: usize = 3;
const DAY_MS: u64 = 24 * 60 * 60 * 1_000;
/// The number of announcements kept per account.
pub const RETAINED_PER_ACCOUNT_MAX: usize = 200;

/// The content and audience of an announcement.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 5, fields = 4)]
pub struct AnnouncementContent {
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
    pub announced: AnnouncementContent,
    /// The number of recipients; `None` until the fan-out has finished.
    pub recipients: Option<u32>,
}

/// The table key: account id, creation time, announcement id.
type AnnouncementKey = (u128, u64, u128);

tables! {
    AnnouncementTableNames, AnnouncementTables;

    /// Account id, time, announcement id → [`Announcement`].
    all: "messages_announcements", AnnouncementKey => RecordBytes;
    /// Account id, time, announcement id. Indexes those not yet fanned out.
    under_way: "messages_announcing", AnnouncementKey => ();
}

impl AnnouncementTables<'_> {
    /// Stores an announcement unless it already exists. Returns `false` if the author has reached a daily
    /// limit.
    pub(super) fn add(
        &mut self,
        by: AccountId,
        id: u128,
        announced: &AnnouncementContent,
        at_ms: u64,
    ) -> Result<bool, FatalError> {
        let known = read_by_author(&self.all, by)?;
        if known.iter().any(|announcement| announcement.id == id) {
            return Ok(true);
        }
        let today: Vec<_> = known.iter().filter(|known| known.at_ms.saturating_add(DAY_MS) > at_ms).collect();
        let is_enough = |performance: &PerformanceId| {
            let about_it = today.iter().filter(|known| known.announced.performances.contains(performance));
            about_it.count() >= PER_PERFORMANCE_DAILY_MAX
        };
        if today.len() >= PER_ORGANIZER_DAILY_MAX || announced.performances.iter().any(is_enough) {
            return Ok(false);
        }
        for old in known.iter().take((known.len() + 1).saturating_sub(RETAINED_PER_ACCOUNT_MAX)) {
            self.remove(old)?;
        }
        let announcement = Announcement { id, by, at_ms, announced: announced.clone(), recipients: None };
        self.all.insert((by.0, at_ms, id), encode(&announcement).as_slice())?;
        self.under_way.insert((by.0, at_ms, id), ())?;
        Ok(true)
    }

    /// Marks the fan-out as finished, and records the number of recipients.
    pub(super) fn finish_fan_out(
        &mut self,
        by: AccountId,
        id: u128,
        recipients: u32,
    ) -> Result<(), FatalError> {
        for announcement in
            read_by_author(&self.all, by)?.into_iter().filter(|announcement| announcement.id == id)
        {
            let key = (by.0, announcement.at_ms, id);
            if self.under_way.remove(key)?.is_some() {
                let finished = Announcement { recipients: Some(recipients), ..announcement };
                self.all.insert(key, encode(&finished).as_slice())?;
            }
        }
        Ok(())
    }

    /// Deletes an account's announcements, which also stops any unfinished fan-out.
    pub(super) fn remove_by_author(&mut self, by: AccountId) -> Result<(), FatalError> {
        read_by_author(&self.all, by)?.iter().try_for_each(|announcement| self.remove(announcement))
    }

    fn remove(&mut self, announcement: &Announcement) -> Result<(), FatalError> {
        let key = (announcement.by.0, announcement.at_ms, announcement.id);
        self.all.remove(key)?;
        self.under_way.remove(key)?;
        Ok(())
    }
}

/// Returns an account's announcements, oldest first.
fn read_by_author(
    table: &impl ReadableTable<AnnouncementKey, RecordBytes>,
    by: AccountId,
) -> Result<Vec<Announcement>, FatalError> {
    table.range((by.0, 0, 0)..=(by.0, u64::MAX, u128::MAX))?.map(|row| decode(row?.1.value())).collect()
}

/// Returns an account's announcements, newest first.
pub(super) fn list_newest_first(
    state: &ReadTransaction,
    names: &AnnouncementTableNames,
    by: AccountId,
) -> Result<Vec<Announcement>, FatalError> {
    let Some(table) = names.all.read(state)? else {
        return Ok(Vec::new());
    };
    let mut written = read_by_author(&table, by)?;
    written.reverse();
    Ok(written)
}

/// Returns up to `limit` announcements whose fan-out is unfinished.
pub(super) fn list_pending(
    state: &ReadTransaction,
    names: &AnnouncementTableNames,
    limit: usize,
) -> Result<Vec<Announcement>, FatalError> {
    let Some(under_way) = names.under_way.read(state)? else {
        return Ok(Vec::new());
    };
    let Some(all) = names.all.read(state)? else {
        return Ok(Vec::new());
    };
    let mut found = Vec::new();
    for row in under_way.iter()?.take(limit) {
        if let Some(record) = all.get(row?.0.value())? {
            found.push(decode(record.value())?);
        }
    }
    Ok(found)
}
