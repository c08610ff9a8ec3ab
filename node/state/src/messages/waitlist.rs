//! Waitlists for sold-out performances.
//!
//! A performance's whole waitlist is stored in one shard, so that it has a single order. The shard is derived
//! from the performance id. The waitlist stays in that shard when the venue moves, because every node knows
//! the seat availability.

use std::collections::BTreeSet;

use marquee_ledger::holds::person;
use marquee_ledger::store::record::{decode, encode};
use marquee_ledger::{AccountId, FatalError, PerformanceId};
use marquee_replication::Level;
use marquee_schema::Stored;
use redb::{ReadTransaction, ReadableTable, WriteTransaction};
use serde::Deserialize;

use super::opt_outs::MailboxId;
use crate::accounts::EmailAddress;
use crate::directory::SHARD_COUNT;
use crate::levels;
use crate::tables::{RecordBytes, tables};

/// The maximum length of a waitlist.
pub(crate) const WAITLIST_LENGTH_MAX: u64 = 10_000;

/// A person on a waitlist.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum WaitlistMember {
    /// An account, notified at whatever e-mail address it has at that time.
    #[stored(since = 6)]
    Account(AccountId),
    /// A guest, identified by e-mail address.
    #[stored(since = 6)]
    Guest(EmailAddress),
}

impl WaitlistMember {
    fn hash(&self) -> u64 {
        match self {
            Self::Account(account) => short_hash(&account.0.to_be_bytes()),
            Self::Guest(address) => MailboxId::from_email(address).hash,
        }
    }

    /// Returns the hash that all aliases of a guest's [`person::mailbox`](marquee_ledger::holds::person::mailbox)
    /// share. The plain e-mail address has none: joining needs no confirmation, so a stranger could keep it off the
    /// list with an undeliverable alias.
    fn alias_hash(&self) -> Option<u64> {
        let Self::Guest(email) = self else { return None };
        let mailbox = person::mailbox(&email.folded());
        (mailbox != email.folded()).then(|| short_hash(format!("alias {mailbox}").as_bytes()))
    }
}

fn short_hash(bytes: &[u8]) -> u64 {
    blake3::hash(bytes).as_bytes().iter().take(8).fold(0, |sum, byte| sum << 8 | u64::from(*byte))
}

/// A waitlist entry.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 6, fields = 3)]
pub struct WaitlistEntry {
    /// The person waiting.
    pub who: WaitlistMember,
    /// The language for notifications.
    pub language: String,
    /// The time they joined, in Unix milliseconds.
    pub since_ms: u64,
}

/// The notification progress of a waitlist. A round starts when seats become available, and ends when none is
/// left.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Stored, Deserialize)]
#[stored(since = 6, fields = 4)]
pub struct WaitlistProgress {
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
pub fn waitlist_shard(performance: PerformanceId) -> u32 {
    let hash = blake3::hash(&performance.0.to_be_bytes());
    let [first, second, ..] = *hash.as_bytes();
    u32::from(u16::from_be_bytes([first, second])) % SHARD_COUNT
}

/// The key of a waitlist row: shard, performance id, and either a position or the hash that identifies a
/// person.
type EntryKey = (u32, u128, u64);
/// The key of a whole waitlist: shard, performance id.
type WaitlistKey = (u32, u128);

fn waitlist_key(performance: PerformanceId) -> WaitlistKey {
    (waitlist_shard(performance), performance.0)
}

fn entry_key_range((shard, performance): WaitlistKey) -> std::ops::RangeInclusive<EntryKey> {
    (shard, performance, 0)..=(shard, performance, u64::MAX)
}

tables! {
    WaitlistTableNames, WaitlistTables;

    /// Shard, performance id, position → [`WaitlistEntry`].
    wishes: "messages_wishes", EntryKey => RecordBytes;
    /// Shard, performance id, hash of the account, the e-mail address or an alias's mailbox → position.
    wishers: "messages_wishers", EntryKey => u64;
    /// Shard, performance id → [`WaitlistProgress`].
    calls: "messages_calls", WaitlistKey => RecordBytes;
}

impl WaitlistTableNames {
    /// Returns the shards that contain a waitlist entry.
    pub(super) fn shards(&self, state: &WriteTransaction) -> Result<BTreeSet<u32>, FatalError> {
        if !self.wishes.exists(state)? {
            return Ok(BTreeSet::new());
        }
        let mut shards = BTreeSet::new();
        let table = self.wishes.open(state)?;
        let mut next = Some(0);
        while let Some(from) = next {
            let found = table.range((from, 0, 0)..)?.next().transpose()?.map(|row| row.0.value().0);
            shards.extend(found);
            next = found.and_then(|shard| shard.checked_add(1));
        }
        Ok(shards)
    }
}

impl WaitlistTables<'_> {
    /// Appends a person to the waitlist unless they are already on it. Returns `false` if it is full.
    pub(super) fn add(
        &mut self,
        performance: PerformanceId,
        wish: &WaitlistEntry,
        level: Level,
    ) -> Result<bool, FatalError> {
        let line = waitlist_key(performance);
        let hashes = [Some(wish.who.hash()), wish.who.alias_hash().filter(|_hash| level >= levels::PEOPLE)];
        for hash in hashes.into_iter().flatten() {
            if self.wishers.get((line.0, line.1, hash))?.is_some() {
                return Ok(true);
            }
        }
        let first = self.wishes.range(entry_key_range(line))?.next().transpose()?.map(|row| row.0.value().2);
        let last =
            self.wishes.range(entry_key_range(line))?.next_back().transpose()?.map(|row| row.0.value().2);
        // Positions can have gaps, so the distance from first to last is an upper bound on the waitlist's
        // length. Count the entries only if that bound reaches the limit.
        let is_long = first.zip(last).is_some_and(|(first, last)| last - first >= WAITLIST_LENGTH_MAX - 1);
        if is_long && self.wishes.range(entry_key_range(line))?.count() as u64 >= WAITLIST_LENGTH_MAX {
            return Ok(false);
        }
        // Never reuse a position that has already been notified in this round.
        let called =
            self.calls.get(line)?.map(|record| decode::<WaitlistProgress>(record.value())).transpose()?;
        let place = last.max(called.map(|calls| calls.place)).unwrap_or(0) + 1;
        self.wishes.insert((line.0, line.1, place), encode(wish).as_slice())?;
        for hash in hashes.into_iter().flatten() {
            self.wishers.insert((line.0, line.1, hash), place)?;
        }
        Ok(true)
    }

    pub(super) fn remove(
        &mut self,
        performance: PerformanceId,
        who: &WaitlistMember,
    ) -> Result<(), FatalError> {
        self.remove_by_hash(performance, who.hash())
    }

    /// Removes a person by the hash that identifies them. A guest's hash is that of their exact e-mail address.
    pub(super) fn remove_by_hash(&mut self, performance: PerformanceId, hash: u64) -> Result<(), FatalError> {
        let (shard, performance) = waitlist_key(performance);
        let place = self.wishers.remove((shard, performance, hash))?.map(|place| place.value());
        let Some(place) = place else { return Ok(()) };
        let entry = self
            .wishes
            .remove((shard, performance, place))?
            .map(|record| decode::<WaitlistEntry>(record.value()))
            .transpose()?;
        if let Some(alias) = entry.and_then(|entry| entry.who.alias_hash()) {
            // An entry from below feature level 13 has no such row, but a later alias may.
            let indexed = self.wishers.get((shard, performance, alias))?.map(|place| place.value());
            if indexed == Some(place) {
                self.wishers.remove((shard, performance, alias))?;
            }
        }
        Ok(())
    }

    /// Deletes a performance's waitlist.
    pub(super) fn delete_waitlist(&mut self, performance: PerformanceId) -> Result<(), FatalError> {
        let line = waitlist_key(performance);
        self.wishes.retain_in(entry_key_range(line), |_key, _wish| false)?;
        self.wishers.retain_in(entry_key_range(line), |_key, _place| false)?;
        self.calls.remove(line)?;
        Ok(())
    }

    /// Records the notification progress, unless the stored progress is further along.
    pub(super) fn record_progress(
        &mut self,
        performance: PerformanceId,
        calls: &WaitlistProgress,
    ) -> Result<(), FatalError> {
        let line = waitlist_key(performance);
        let known =
            self.calls.get(line)?.map(|record| decode::<WaitlistProgress>(record.value())).transpose()?;
        if known.is_none_or(|known| (known.round, known.place) <= (calls.round, calls.place)) {
            self.calls.insert(line, encode(calls).as_slice())?;
        }
        Ok(())
    }
}

/// Returns up to `limit` performances that have a waitlist, starting after `after`.
pub(super) fn performances_with_waitlist(
    state: &ReadTransaction,
    names: &WaitlistTableNames,
    after: Option<PerformanceId>,
    limit: usize,
) -> Result<Vec<PerformanceId>, FatalError> {
    let Some(table) = names.wishes.read(state)? else {
        return Ok(Vec::new());
    };
    let mut found = Vec::new();
    let mut last = after.map(waitlist_key);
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

/// Returns a person's entries on all waitlists, with one lookup for each list.
pub(super) fn entries_of(
    state: &ReadTransaction,
    names: &WaitlistTableNames,
    who: &WaitlistMember,
) -> Result<Vec<(PerformanceId, WaitlistEntry)>, FatalError> {
    let mut found = Vec::new();
    let Some(positions) = names.wishers.read(state)? else { return Ok(found) };
    for performance in performances_with_waitlist(state, names, None, usize::MAX)? {
        if let Some(position) = positions.get((waitlist_shard(performance), performance.0, who.hash()))? {
            let entry =
                entries_after(state, names, performance, position.value().saturating_sub(1), 1)?.pop();
            found.extend(entry.map(|(_position, entry)| (performance, entry)));
        }
    }
    Ok(found)
}

pub(super) fn contains(
    state: &ReadTransaction,
    names: &WaitlistTableNames,
    performance: PerformanceId,
    who: &WaitlistMember,
) -> Result<bool, FatalError> {
    let Some(positions) = names.wishers.read(state)? else { return Ok(false) };
    let position = positions.get((waitlist_shard(performance), performance.0, who.hash()))?;
    Ok(position.is_some())
}

pub(super) fn length_bound(
    state: &ReadTransaction,
    names: &WaitlistTableNames,
    performance: PerformanceId,
) -> Result<u64, FatalError> {
    let Some(table) = names.wishes.read(state)? else { return Ok(0) };
    let mut rows = table.range(entry_key_range(waitlist_key(performance)))?;
    let Some(first) = rows.next().transpose()?.map(|row| row.0.value().2) else { return Ok(0) };
    let last = rows.next_back().transpose()?.map_or(first, |row| row.0.value().2);
    Ok((last - first + 1).min(WAITLIST_LENGTH_MAX))
}

/// Returns up to `limit` waitlist entries after position `place`, with their positions.
pub(super) fn entries_after(
    state: &ReadTransaction,
    names: &WaitlistTableNames,
    performance: PerformanceId,
    place: u64,
    limit: usize,
) -> Result<Vec<(u64, WaitlistEntry)>, FatalError> {
    let Some(table) = names.wishes.read(state)? else {
        return Ok(Vec::new());
    };
    let (shard, performance) = waitlist_key(performance);
    let rows = table.range((shard, performance, place.saturating_add(1))..=(shard, performance, u64::MAX))?;
    let wish =
        |row: Result<(redb::AccessGuard<'_, EntryKey>, redb::AccessGuard<'_, &[u8]>), redb::StorageError>| {
            let (key, wish) = row?;
            Ok((key.value().2, decode(wish.value())?))
        };
    rows.take(limit).map(wish).collect()
}

/// Returns the position up to which the people on a performance's waitlist have been notified.
pub(super) fn read_progress(
    state: &ReadTransaction,
    names: &WaitlistTableNames,
    performance: PerformanceId,
) -> Result<WaitlistProgress, FatalError> {
    let Some(table) = names.calls.read(state)? else {
        return Ok(WaitlistProgress::default());
    };
    let calls = table.get(waitlist_key(performance))?.map(|record| decode(record.value())).transpose()?;
    Ok(calls.unwrap_or_default())
}
