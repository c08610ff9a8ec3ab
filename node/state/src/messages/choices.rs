//! What people choose to be written about.
//!
//! | table | key | value |
//! |---|---|---|
//! | `messages_choices` | shard, hash of an address, account id or 0 | [`Unwanted`] |
//!
//! A choice is that of an account for its letters, or that of an address: for guests, and for accounts that chose nothing. Who follows
//! the link of a letter chooses for all who are written to at the address: they have its mailbox, which an account only claims.

use std::collections::BTreeSet;

use marquee_ledger::{AccountId, Broken, TableVisitor};
use marquee_schema::{Level, Stored};
use redb::{ReadTransaction, ReadableTable, Table, TableDefinition, TableHandle, WriteTransaction};
use serde::Deserialize;

use super::entity::MessageId;
use crate::accounts::{EmailAddress, shard_of};
use crate::tables::read_table;

/// What is written about only to who wants it. All else is about a purchase of one's own, or was asked for.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Stored, Deserialize)]
pub enum Topic {
    /// That a performance is near for which somebody has tickets.
    #[stored(since = 5)]
    Reminders,
    /// Dates of what somebody follows.
    #[stored(since = 5)]
    News,
    /// What organizers have to say to who has tickets.
    #[stored(since = 5)]
    Announcements,
    /// That tickets came back to a performance that was sold out. Of level 6.
    #[stored(since = 6)]
    Returns,
}

impl Topic {
    /// All of them.
    pub const ALL: [Self; 4] = [Self::Reminders, Self::News, Self::Announcements, Self::Returns];

    /// The word for it in addresses, forms and the API.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Reminders => "reminders",
            Self::News => "news",
            Self::Announcements => "announcements",
            Self::Returns => "returns",
        }
    }

    /// The one with this name.
    #[must_use]
    pub fn by_name(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|topic| topic.name() == name)
    }

    /// Its bit in [`Unwanted`] and in links, which stays.
    #[must_use]
    pub const fn bit(self) -> u8 {
        match self {
            Self::Reminders => 1,
            Self::News => 2,
            Self::Announcements => 4,
            Self::Returns => 8,
        }
    }
}

/// The topics that somebody does not want to be written about.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Stored, Deserialize)]
#[serde(transparent)]
#[stored(since = 5)]
pub struct Unwanted(#[stored(level = level_of_topics)] u8);

/// The highest feature level among the topics in a bit set.
fn level_of_topics(bits: &u8) -> Level {
    let topics = Topic::ALL.into_iter().filter(|topic| bits & topic.bit() != 0);
    topics.map(|topic| topic.required_level()).max().unwrap_or(Level::FIRST)
}

impl Unwanted {
    /// Whether it has a topic.
    #[must_use]
    pub const fn has(self, topic: Topic) -> bool {
        self.0 & topic.bit() != 0
    }

    /// The same with a topic, or without.
    #[must_use]
    pub const fn with(self, topic: Topic, is_unwanted: bool) -> Self {
        if is_unwanted { Self(self.0 | topic.bit()) } else { Self(self.0 & !topic.bit()) }
    }
}

/// An address, without saying it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 5, fields = 2)]
pub struct Mailbox {
    /// The shard that it belongs to.
    pub shard: u32,
    /// A hash of it.
    pub hash: u64,
}

impl Mailbox {
    /// That of an address.
    #[must_use]
    pub fn of(address: &EmailAddress) -> Self {
        // The upper half of the ids of all messages to it.
        let first = MessageId::all_to(address).start() >> 64;
        Self { shard: shard_of(address), hash: u64::try_from(first).unwrap_or_default() }
    }
}

/// Whose choice it is.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
pub enum Chooser {
    /// An account, for what it is written at its address.
    #[stored(since = 5)]
    Account(AccountId),
    /// Who reads what comes to the address: for everybody there.
    #[stored(since = 5)]
    Reader,
}

/// Shard, hash of an address, account or 0.
type Key = (u32, u64, u128);
/// In the place of an account: the address itself.
const NOBODY: u128 = 0;

/// The name of the table of one group.
#[derive(Debug, Clone)]
pub(super) struct Names(String);

impl Names {
    pub(super) fn new(namespace: &str) -> Self {
        Self(format!("{namespace}/messages_choices"))
    }

    fn choices(&self) -> TableDefinition<'_, Key, u8> {
        TableDefinition::new(&self.0)
    }

    pub(super) fn visit<V: TableVisitor>(&self, visitor: &mut V) -> Result<(), V::Error> {
        visitor.table(self.choices())
    }

    /// The shards of which anybody chose something.
    pub(super) fn shards(&self, state: &WriteTransaction) -> Result<BTreeSet<u32>, Broken> {
        let mut shards = BTreeSet::new();
        if !state.list_tables()?.any(|table| table.name() == self.0) {
            return Ok(shards);
        }
        let table = state.open_table(self.choices())?;
        let mut next = Some(0);
        while let Some(from) = next {
            let found = table.range((from, 0, 0)..)?.next().transpose()?.map(|row| row.0.value().0);
            shards.extend(found);
            next = found.and_then(|shard| shard.checked_add(1));
        }
        Ok(shards)
    }
}

/// The table, open for writing.
pub(super) struct Choices<'t>(Table<'t, Key, u8>);

impl<'t> Choices<'t> {
    pub(super) fn open(state: &'t WriteTransaction, names: &Names) -> Result<Self, Broken> {
        Ok(Self(state.open_table(names.choices())?))
    }

    /// What an account does not want to be written at an address, or a guest.
    pub(super) fn unwanted(&self, at: Mailbox, account: Option<AccountId>) -> Result<Unwanted, Broken> {
        unwanted(&self.0, at, account)
    }

    /// An account that chooses the same as its address needs no row of its own.
    pub(super) fn choose(&mut self, at: Mailbox, by: Chooser, unwanted: Unwanted) -> Result<(), Broken> {
        let whose = match by {
            Chooser::Account(account) if unwanted == self.unwanted(at, None)? => {
                return self.forget(at, account);
            }
            Chooser::Account(account) => account.0,
            Chooser::Reader => {
                self.0.retain_in(all_at(at), |_key, _unwanted| false)?;
                NOBODY
            }
        };
        self.0.insert((at.shard, at.hash, whose), unwanted.0)?;
        Ok(())
    }

    /// Nobody at an address is written about a topic any more.
    pub(super) fn refuse(&mut self, at: Mailbox, topic: Topic) -> Result<(), Broken> {
        let rows = self.0.range(all_at(at))?;
        let mut known: Vec<(Key, u8)> = rows
            .map(|row| row.map(|(key, unwanted)| (key.value(), unwanted.value())))
            .collect::<Result<_, _>>()?;
        if known.first().is_none_or(|((_shard, _hash, whose), _unwanted)| *whose != NOBODY) {
            known.push(((at.shard, at.hash, NOBODY), 0));
        }
        for (key, unwanted) in known {
            self.0.insert(key, Unwanted(unwanted).with(topic, true).0)?;
        }
        Ok(())
    }

    pub(super) fn forget(&mut self, at: Mailbox, account: AccountId) -> Result<(), Broken> {
        self.0.remove((at.shard, at.hash, account.0))?;
        Ok(())
    }
}

fn all_at(at: Mailbox) -> std::ops::RangeInclusive<Key> {
    (at.shard, at.hash, NOBODY)..=(at.shard, at.hash, u128::MAX)
}

/// See [`Choices::unwanted`].
pub(super) fn read(
    state: &ReadTransaction,
    names: &Names,
    at: Mailbox,
    account: Option<AccountId>,
) -> Result<Unwanted, Broken> {
    let table = read_table::<Key, u8>(state, &names.0)?;
    table.map_or_else(|| Ok(Unwanted::default()), |table| unwanted(&table, at, account))
}

fn unwanted(
    table: &impl ReadableTable<Key, u8>,
    at: Mailbox,
    account: Option<AccountId>,
) -> Result<Unwanted, Broken> {
    for whose in [account.map(|account| account.0), Some(NOBODY)].into_iter().flatten() {
        if let Some(unwanted) = table.get((at.shard, at.hash, whose))? {
            return Ok(Unwanted(unwanted.value()));
        }
    }
    Ok(Unwanted::default())
}
