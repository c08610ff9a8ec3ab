//! Waitlists for sold-out performances.
//!
//! | table | key | value |
//! |---|---|---|
//! | `messages_wishes` | shard, performance id, position | [`Wish`] |
//! | `messages_wishers` | shard, performance id, hash of the account or e-mail address | position |
//! | `messages_calls` | shard, performance id | [`Calls`] |
//!
//! A performance's whole waitlist is stored in one shard, so that it has a single order. The shard is derived
//! from the performance id. The waitlist stays in that shard when the venue moves, because every node knows
//! the seat availability.

use std::collections::BTreeSet;

use marquee_ledger::record::{decode, encode};
use marquee_ledger::{AccountId, Broken, PerformanceId, TableVisitor};
use marquee_schema::Stored;
use redb::{ReadTransaction, ReadableTable, Table, TableDefinition, TableHandle, WriteTransaction};
use serde::Deserialize;

use super::choices::Mailbox;
use crate::accounts::EmailAddress;
use crate::directory::SHARDS;
use crate::tables::read_table;

/// The maximum length of a waitlist.
pub const LINE_MAX: u64 = 10_000;

/// A person on a waitlist.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum Wisher {
    /// An account, notified at whatever e-mail address it has at that time.
    #[stored(since = 6)]
    Account(AccountId),
    /// A guest, identified by e-mail address.
    #[stored(since = 6)]
    Guest(EmailAddress),
}

impl Wisher {
    fn hash(&self) -> u64 {
        match self {
            Self::Account(account) => {
                let hash = blake3::hash(&account.0.to_be_bytes());
                hash.as_bytes().iter().take(8).fold(0, |sum, byte| sum << 8 | u64::from(*byte))
            }
            Self::Guest(address) => Mailbox::of(address).hash,
        }
    }
}

/// A waitlist entry.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 6, fields = 3)]
pub struct Wish {
    /// The person waiting.
    pub who: Wisher,
    /// The language for notifications.
    pub language: String,
    /// The time they joined, in Unix milliseconds.
    pub since_ms: u64,
}

/// The notification progress of a waitlist. A round starts when seats become available, and ends when none is
/// left.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Stored, Deserialize)]
#[stored(since = 6, fields = 4)]
pub struct Calls {
    /// The round number.
    pub round: u32,
    /// The position of the last person notified in this round; 0 before the first.
    pub place: u64,
    /// The number of available seats that people have been notified about; 0 while sold out.
    pub seats: u32,
    /// The time this was recorded, in Unix milliseconds.
    pub at_ms: u64,
}

/// Returns the shard that holds a performance's waitlist.
#[must_use]
pub fn shard_of_line(performance: PerformanceId) -> u32 {
    let hash = blake3::hash(&performance.0.to_be_bytes());
    let [first, second, ..] = *hash.as_bytes();
    u32::from(u16::from_be_bytes([first, second])) % SHARDS
}

/// The key of a waitlist row: shard, performance id, and either a position or the hash that identifies a
/// person.
type Key = (u32, u128, u64);
/// The key of a whole waitlist: shard, performance id.
type Line = (u32, u128);

fn line_of(performance: PerformanceId) -> Line {
    (shard_of_line(performance), performance.0)
}

fn all_of((shard, performance): Line) -> std::ops::RangeInclusive<Key> {
    (shard, performance, 0)..=(shard, performance, u64::MAX)
}

/// The table names for one group.
#[derive(Debug, Clone)]
pub(super) struct Names {
    wishes: String,
    wishers: String,
    calls: String,
}

impl Names {
    pub(super) fn new(namespace: &str) -> Self {
        let name = |table: &str| format!("{namespace}/messages_{table}");
        Self { wishes: name("wishes"), wishers: name("wishers"), calls: name("calls") }
    }

    fn wishes(&self) -> TableDefinition<'_, Key, &'static [u8]> {
        TableDefinition::new(&self.wishes)
    }

    fn wishers(&self) -> TableDefinition<'_, Key, u64> {
        TableDefinition::new(&self.wishers)
    }

    fn calls(&self) -> TableDefinition<'_, Line, &'static [u8]> {
        TableDefinition::new(&self.calls)
    }

    pub(super) fn visit<V: TableVisitor>(&self, visitor: &mut V) -> Result<(), V::Error> {
        visitor.table(self.wishes())?;
        visitor.table(self.wishers())?;
        visitor.table(self.calls())
    }

    /// Returns the shards that contain a waitlist entry.
    pub(super) fn shards(&self, state: &WriteTransaction) -> Result<BTreeSet<u32>, Broken> {
        if !state.list_tables()?.any(|table| table.name() == self.wishes) {
            return Ok(BTreeSet::new());
        }
        let mut shards = BTreeSet::new();
        let table = state.open_table(self.wishes())?;
        let mut next = Some(0);
        while let Some(from) = next {
            let found = table.range((from, 0, 0)..)?.next().transpose()?.map(|row| row.0.value().0);
            shards.extend(found);
            next = found.and_then(|shard| shard.checked_add(1));
        }
        Ok(shards)
    }
}

/// The tables, open for writing.
pub(super) struct Wishes<'t> {
    wishes: Table<'t, Key, &'static [u8]>,
    wishers: Table<'t, Key, u64>,
    calls: Table<'t, Line, &'static [u8]>,
}

impl<'t> Wishes<'t> {
    /// Opens the tables, creating missing ones. Must not be called below feature level 6.
    pub(super) fn open(state: &'t WriteTransaction, names: &Names) -> Result<Self, Broken> {
        Ok(Self {
            wishes: state.open_table(names.wishes())?,
            wishers: state.open_table(names.wishers())?,
            calls: state.open_table(names.calls())?,
        })
    }

    /// Appends a person to the waitlist unless they are already on it. Returns `false` if it is full.
    pub(super) fn add(&mut self, performance: PerformanceId, wish: &Wish) -> Result<bool, Broken> {
        let line = line_of(performance);
        let who = (line.0, line.1, wish.who.hash());
        if self.wishers.get(who)?.is_some() {
            return Ok(true);
        }
        let first = self.wishes.range(all_of(line))?.next().transpose()?.map(|row| row.0.value().2);
        let last = self.wishes.range(all_of(line))?.next_back().transpose()?.map(|row| row.0.value().2);
        // Positions can have gaps, so the distance from first to last is an upper bound on the waitlist's
        // length. Count the entries only if that bound reaches the limit.
        let is_long = first.zip(last).is_some_and(|(first, last)| last - first >= LINE_MAX - 1);
        if is_long && self.wishes.range(all_of(line))?.count() as u64 >= LINE_MAX {
            return Ok(false);
        }
        // Never reuse a position that has already been notified in this round.
        let called = self.calls.get(line)?.map(|record| decode::<Calls>(record.value())).transpose()?;
        let place = last.max(called.map(|calls| calls.place)).unwrap_or(0) + 1;
        self.wishes.insert((line.0, line.1, place), encode(wish).as_slice())?;
        self.wishers.insert(who, place)?;
        Ok(true)
    }

    pub(super) fn remove(&mut self, performance: PerformanceId, who: &Wisher) -> Result<(), Broken> {
        let (shard, performance) = line_of(performance);
        let place = self.wishers.remove((shard, performance, who.hash()))?.map(|place| place.value());
        if let Some(place) = place {
            self.wishes.remove((shard, performance, place))?;
        }
        Ok(())
    }

    /// Deletes a performance's waitlist.
    pub(super) fn end(&mut self, performance: PerformanceId) -> Result<(), Broken> {
        let line = line_of(performance);
        self.wishes.retain_in(all_of(line), |_key, _wish| false)?;
        self.wishers.retain_in(all_of(line), |_key, _place| false)?;
        self.calls.remove(line)?;
        Ok(())
    }

    /// Records the notification progress, unless the stored progress is further along.
    pub(super) fn note(&mut self, performance: PerformanceId, calls: &Calls) -> Result<(), Broken> {
        let line = line_of(performance);
        let known = self.calls.get(line)?.map(|record| decode::<Calls>(record.value())).transpose()?;
        if known.is_none_or(|known| (known.round, known.place) <= (calls.round, calls.place)) {
            self.calls.insert(line, encode(calls).as_slice())?;
        }
        Ok(())
    }
}

/// Returns up to `limit` performances that have a waitlist, starting after `after`.
pub(super) fn wished(
    state: &ReadTransaction,
    names: &Names,
    after: Option<PerformanceId>,
    limit: usize,
) -> Result<Vec<PerformanceId>, Broken> {
    let Some(table) = read_table::<Key, &'static [u8]>(state, &names.wishes)? else { return Ok(Vec::new()) };
    let mut found = Vec::new();
    let mut last = after.map(line_of);
    while found.len() < limit {
        let row = match last {
            Some((shard, performance)) => table.range((shard, performance, u64::MAX)..)?.next(),
            None => table.iter()?.next(),
        };
        let Some((shard, performance, _place)) = row.transpose()?.map(|row| row.0.value()) else { break };
        last = Some((shard, performance));
        found.push(PerformanceId(performance));
    }
    Ok(found)
}

/// Returns up to `limit` waitlist entries after position `place`, with their positions.
pub(super) fn behind(
    state: &ReadTransaction,
    names: &Names,
    performance: PerformanceId,
    place: u64,
    limit: usize,
) -> Result<Vec<(u64, Wish)>, Broken> {
    let Some(table) = read_table::<Key, &'static [u8]>(state, &names.wishes)? else { return Ok(Vec::new()) };
    let (shard, performance) = line_of(performance);
    let rows = table.range((shard, performance, place.saturating_add(1))..=(shard, performance, u64::MAX))?;
    let wish =
        |row: Result<(redb::AccessGuard<'_, Key>, redb::AccessGuard<'_, &[u8]>), redb::StorageError>| {
            let (key, wish) = row?;
            Ok((key.value().2, decode(wish.value())?))
        };
    rows.take(limit).map(wish).collect()
}

/// Returns the position up to which the people on a performance's waitlist have been notified.
pub(super) fn calls(
    state: &ReadTransaction,
    names: &Names,
    performance: PerformanceId,
) -> Result<Calls, Broken> {
    let Some(table) = read_table::<Line, &'static [u8]>(state, &names.calls)? else {
        return Ok(Calls::default());
    };
    let calls = table.get(line_of(performance))?.map(|record| decode(record.value())).transpose()?;
    Ok(calls.unwrap_or_default())
}
