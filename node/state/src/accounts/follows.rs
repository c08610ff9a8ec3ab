//! The events, venues and performers that an account follows, and the events it has reviewed.
//!
//! Their tables are opened only on demand, because most commands concern sessions and orders.

use std::collections::BTreeMap;
use std::fmt;
use std::str::FromStr;

use marquee_ledger::store::record::{decode, encode};
use marquee_ledger::{AccountId, EventId, FatalError, VenueId};
use marquee_schema::Stored;
use marquee_search::fold::fold;
use redb::{ReadableTable, Table};
use serde::Deserialize;

/// The maximum number of follows per account.
pub(crate) const FOLLOWS_MAX: usize = 500;
/// The maximum length of a performer's name, in characters.
pub const PERFORMER_CHARS_MAX: usize = 200;

/// The target of a follow.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Stored, Deserialize)]
pub enum FollowTarget {
    /// An event.
    #[stored(since = 0)]
    Event(EventId),
    /// A venue.
    #[stored(since = 0)]
    Venue(VenueId),
    /// A performer, identified by name.
    #[stored(since = 0)]
    Performer(Performer),
}

/// A performer's name. Comparisons ignore case and accents.
#[derive(Debug, Clone, Stored, Deserialize)]
#[serde(transparent)]
#[stored(since = 0)]
pub struct Performer(String);

/// The error for an invalid performer name.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("must be one line of 1 to 200 characters")]
pub struct InvalidPerformerName;

impl Performer {
    /// Returns the name as it was entered.
    #[must_use]
    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// Returns the name folded for comparison.
    #[must_use]
    pub fn folded(&self) -> String {
        fold(&self.0)
    }
}

impl FromStr for Performer {
    type Err = InvalidPerformerName;

    fn from_str(text: &str) -> Result<Self, InvalidPerformerName> {
        let text = text.trim();
        let fits =
            (1..=PERFORMER_CHARS_MAX).contains(&text.chars().count()) && !text.chars().any(char::is_control);
        if fits && !fold(text).is_empty() { Ok(Self(text.to_owned())) } else { Err(InvalidPerformerName) }
    }
}

impl PartialEq for Performer {
    fn eq(&self, other: &Self) -> bool {
        self.folded() == other.folded()
    }
}

impl Eq for Performer {}

impl PartialOrd for Performer {
    fn partial_cmp(&self, other: &Self) -> Option<std::cmp::Ordering> {
        Some(self.cmp(other))
    }
}

impl Ord for Performer {
    fn cmp(&self, other: &Self) -> std::cmp::Ordering {
        self.folded().cmp(&other.folded())
    }
}

impl fmt::Display for Performer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl FollowTarget {
    /// Returns the table key: a type byte followed by the id or the folded name.
    fn key(&self) -> Vec<u8> {
        match self {
            Self::Event(id) => [&[1], &id.0.to_be_bytes()[..]].concat(),
            Self::Venue(id) => [&[2], &id.0.to_be_bytes()[..]].concat(),
            Self::Performer(name) => [&[3], name.folded().as_bytes()].concat(),
        }
    }
}

/// An account's subscription to an event, venue or performer.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 2)]
pub struct Follow {
    /// The followed event, venue or performer.
    pub what: FollowTarget,
    /// When the account started following, in Unix milliseconds.
    pub since_ms: u64,
    /// The language for notifications as a BCP 47 tag; empty for no notifications. Added in feature level 5.
    #[stored(since = 5)]
    #[serde(default)]
    pub language: String,
}

pub(super) type FollowKey = (u128, &'static [u8]);

/// The follow and review tables, open for writing.
pub(super) struct FollowTables<'t> {
    pub(super) follows: Table<'t, FollowKey, &'static [u8]>,
    pub(super) reviews: Table<'t, (u128, u128), ()>,
}

impl FollowTables<'_> {
    /// Returns whether the account may follow `what`: it already does, or it has fewer than [`FOLLOWS_MAX`]
    /// follows.
    pub(super) fn can_follow(&self, account: AccountId, what: &FollowTarget) -> Result<bool, FatalError> {
        if self.follows.get((account.0, what.key().as_slice()))?.is_some() {
            return Ok(true);
        }
        Ok(read_follows(&self.follows, account)?.len() < FOLLOWS_MAX)
    }

    pub(super) fn put_follow(&mut self, account: AccountId, follow: &Follow) -> Result<(), FatalError> {
        let key = follow.what.key();
        let known = self.follows.get((account.0, key.as_slice()))?;
        let known: Option<Follow> = known.map(|known| decode(known.value())).transpose()?;
        // Keep the original start time.
        let follow = match known {
            Some(known) if follow.language.is_empty() || follow.language == known.language => return Ok(()),
            Some(known) => Follow { language: follow.language.clone(), ..known },
            None => follow.clone(),
        };
        let record = encode(&follow);
        self.follows.insert((account.0, key.as_slice()), record.as_slice())?;
        Ok(())
    }

    pub(super) fn remove_follow(
        &mut self,
        account: AccountId,
        what: &FollowTarget,
    ) -> Result<(), FatalError> {
        self.follows.remove((account.0, what.key().as_slice()))?;
        Ok(())
    }

    pub(super) fn remove_all_follows(&mut self, account: AccountId) -> Result<(), FatalError> {
        for follow in read_follows(&self.follows, account)? {
            self.remove_follow(account, &follow.what)?;
        }
        Ok(())
    }

    pub(super) fn record_review(&mut self, account: AccountId, event: EventId) -> Result<(), FatalError> {
        self.reviews.insert((account.0, event.0), ())?;
        Ok(())
    }

    pub(super) fn remove_review(&mut self, account: AccountId, event: EventId) -> Result<(), FatalError> {
        self.reviews.remove((account.0, event.0))?;
        Ok(())
    }

    pub(super) fn has_reviews(&self, account: AccountId) -> Result<bool, FatalError> {
        Ok(!read_reviewed_events(&self.reviews, account, 1)?.is_empty())
    }
}

pub(super) fn read_follows(
    table: &impl ReadableTable<FollowKey, &'static [u8]>,
    account: AccountId,
) -> Result<Vec<Follow>, FatalError> {
    let mut follows = Vec::new();
    for row in table.range((account.0, [0].as_slice())..(account.0, [255].as_slice()))? {
        follows.push(decode(row?.1.value())?);
    }
    Ok(follows)
}

/// Returns the follows with notifications enabled, for up to `limit` accounts after `after`.
pub(super) fn read_followers(
    table: &impl ReadableTable<FollowKey, &'static [u8]>,
    after: Option<AccountId>,
    limit: usize,
) -> Result<Vec<(AccountId, Vec<Follow>)>, FatalError> {
    let mut followers: Vec<(AccountId, Vec<Follow>)> = Vec::new();
    let first = after.map_or(0, |account| account.0.saturating_add(1));
    for row in table.range((first, [0].as_slice())..)? {
        let (key, follow) = row?;
        let account = AccountId(key.value().0);
        if followers.last().is_none_or(|(last, _follows)| *last != account) {
            if followers.len() == limit {
                break;
            }
            followers.push((account, Vec::new()));
        }
        let follow: Follow = decode(follow.value())?;
        if let Some((_account, follows)) = followers.last_mut().filter(|_last| !follow.language.is_empty()) {
            follows.push(follow);
        }
    }
    Ok(followers)
}

/// Counts the follows of each target, reading at most `rows_max` rows. The table is ordered by the age of the account,
/// so a larger table is sampled at both ends and the counts are extrapolated.
pub(super) fn count_follows(
    table: &impl ReadableTable<FollowKey, &'static [u8]>,
    targets: &[&FollowTarget],
    rows_max: usize,
) -> Result<Vec<u64>, FatalError> {
    let mut counts: BTreeMap<Vec<u8>, u64> = targets.iter().map(|target| (target.key(), 0)).collect();
    let mut rows = table.iter()?;
    let mut read = 0_u64;
    for turn in 0..rows_max {
        let Some(row) = (if turn.is_multiple_of(2) { rows.next() } else { rows.next_back() }) else { break };
        let (key, _follow) = row?;
        read += 1;
        if let Some(count) = counts.get_mut(key.value().1) {
            *count += 1;
        }
    }
    let total = table.len()?;
    Ok(targets.iter().map(|target| counts[&target.key()].saturating_mul(total) / read.max(1)).collect())
}

pub(super) fn read_reviewed_events(
    table: &impl ReadableTable<(u128, u128), ()>,
    account: AccountId,
    limit: usize,
) -> Result<Vec<EventId>, FatalError> {
    let rows = table.range((account.0, 0)..=(account.0, u128::MAX))?.take(limit);
    rows.map(|row| Ok(EventId(row?.0.value().1))).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::accounts::tables::{TableNames, Tables};

    #[test]
    fn follow_counts_are_exact_or_extrapolated_from_a_sample() {
        let database =
            redb::Builder::new().create_with_backend(redb::backends::InMemoryBackend::new()).unwrap();
        let state = database.begin_write().unwrap();
        let mut tables = Tables::open(&state, &TableNames::new("g1")).unwrap().open_follows().unwrap();
        let [oldest, rest, nobody] = [1, 2, 3].map(|id| FollowTarget::Event(EventId(id)));
        for account in 0..100 {
            let what = if account < 30 { oldest.clone() } else { rest.clone() };
            tables
                .put_follow(AccountId(account), &Follow { what, since_ms: 0, language: String::new() })
                .unwrap();
        }
        let count = |rows_max| count_follows(&tables.follows, &[&oldest, &rest, &nobody], rows_max).unwrap();
        assert_eq!(count(1_000), [30, 70, 0]);
        assert_eq!(count(10), [50, 50, 0]);
    }

    #[test]
    fn performer_names_ignore_case_and_accents() {
        let name = |text: &str| text.parse::<Performer>();
        assert_eq!(name("Beyoncé"), name("BEYONCE"));
        assert_ne!(name("Beyoncé"), name("Beyond"));
        for text in ["", "  ", "two\nlines", &"x".repeat(201)] {
            assert_eq!(name(text), Err(InvalidPerformerName), "{text:?}");
        }
    }
}
