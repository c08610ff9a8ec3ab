//! Who wants to hear when tickets come back to a performance that is sold out.
//!
//! | table | key | value |
//! |---|---|---|
//! | `messages_wishes` | shard, performance id, place in the line | [`Wish`] |
//! | `messages_wishers` | shard, performance id, hash of who it is | place in the line |
//! | `messages_calls` | shard, performance id | [`Calls`] |
//!
//! A performance's line is in one shard, whoever stands in it, so that it has an order. The shard follows from the performance's id and
//! does not move with its venue: how many seats are free is known everywhere.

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

/// How many people stand in the line for a performance.
pub const LINE_MAX: u64 = 10_000;

/// Who wants to hear of it.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum Wisher {
    /// An account, at the address that it has then.
    #[stored(since = 6)]
    Account(AccountId),
    /// Whoever reads the mail at an address.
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

/// The wish to hear when tickets come back.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 6, fields = 3)]
pub struct Wish {
    /// Whose it is.
    pub who: Wisher,
    /// In which language they are written to.
    pub language: String,
    /// Since when, in milliseconds since 1970.
    pub since_ms: u64,
}

/// Who was written to of those who wait for tickets. A round lasts from when seats come back until none is free any more.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Stored, Deserialize)]
#[stored(since = 6, fields = 4)]
pub struct Calls {
    /// Counts the rounds.
    pub round: u32,
    /// The place of who was written to last in this round; 0 before the first.
    pub place: u64,
    /// For how many free seats people were written to; 0 while none is free.
    pub seats: u32,
    /// When that was noted, in milliseconds since 1970.
    pub at_ms: u64,
}

/// The shard that has the line for a performance.
#[must_use]
pub fn shard_of_line(performance: PerformanceId) -> u32 {
    let hash = blake3::hash(&performance.0.to_be_bytes());
    let [first, second, ..] = *hash.as_bytes();
    u32::from(u16::from_be_bytes([first, second])) % SHARDS
}

/// Shard, performance, place or hash.
type Key = (u32, u128, u64);
/// Shard, performance.
type Line = (u32, u128);

fn line_of(performance: PerformanceId) -> Line {
    (shard_of_line(performance), performance.0)
}

fn all_of((shard, performance): Line) -> std::ops::RangeInclusive<Key> {
    (shard, performance, 0)..=(shard, performance, u64::MAX)
}

/// The names of the tables of one group.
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

    /// The shards in which anybody waits.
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
    /// Opens the tables and creates those that are missing. Below level 6 there are none.
    pub(super) fn open(state: &'t WriteTransaction, names: &Names) -> Result<Self, Broken> {
        Ok(Self {
            wishes: state.open_table(names.wishes())?,
            wishers: state.open_table(names.wishers())?,
            calls: state.open_table(names.calls())?,
        })
    }

    /// Puts somebody at the end of the line, once; false if it is full.
    pub(super) fn add(&mut self, performance: PerformanceId, wish: &Wish) -> Result<bool, Broken> {
        let line = line_of(performance);
        let who = (line.0, line.1, wish.who.hash());
        if self.wishers.get(who)?.is_some() {
            return Ok(true);
        }
        let first = self.wishes.range(all_of(line))?.next().transpose()?.map(|row| row.0.value().2);
        let last = self.wishes.range(all_of(line))?.next_back().transpose()?.map(|row| row.0.value().2);
        // Who left in between has left a gap: only a long line has to be counted.
        let is_long = first.zip(last).is_some_and(|(first, last)| last - first >= LINE_MAX - 1);
        if is_long && self.wishes.range(all_of(line))?.count() as u64 >= LINE_MAX {
            return Ok(false);
        }
        // Nobody gets a place that somebody had before who was written to in this round.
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

    /// Lets all go who wait for a performance.
    pub(super) fn end(&mut self, performance: PerformanceId) -> Result<(), Broken> {
        let line = line_of(performance);
        self.wishes.retain_in(all_of(line), |_key, _wish| false)?;
        self.wishers.retain_in(all_of(line), |_key, _place| false)?;
        self.calls.remove(line)?;
        Ok(())
    }

    /// Notes who was written to; what is older than what is known changes nothing.
    pub(super) fn note(&mut self, performance: PerformanceId, calls: &Calls) -> Result<(), Broken> {
        let line = line_of(performance);
        let known = self.calls.get(line)?.map(|record| decode::<Calls>(record.value())).transpose()?;
        if known.is_none_or(|known| (known.round, known.place) <= (calls.round, calls.place)) {
            self.calls.insert(line, encode(calls).as_slice())?;
        }
        Ok(())
    }
}

/// At most `limit` performances that people wait for, after one of them.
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

/// At most `limit` of those who wait for a performance behind a place, with theirs.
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

/// Who was written to about a performance.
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
