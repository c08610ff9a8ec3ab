//! E-mail opt-outs by topic.
//!
//! | table | key | value |
//! |---|---|---|
//! | `messages_choices` | shard, e-mail address hash, account id or 0 | [`Unwanted`] |
//!
//! Opt-outs belong either to an account or to an e-mail address. The address's opt-outs apply to guests, and
//! to accounts that have none of their own. An unsubscribe link in an e-mail affects all recipients at that
//! address, because following the link proves access to the mailbox. An account may not have verified its
//! address.

use std::collections::BTreeSet;

use marquee_ledger::{AccountId, Broken, TableVisitor};
use marquee_schema::{Level, Stored};
use redb::{ReadTransaction, ReadableTable, Table, TableDefinition, TableHandle, WriteTransaction};
use serde::Deserialize;

use super::entity::MessageId;
use crate::accounts::{EmailAddress, shard_of};
use crate::tables::read_table;

/// A topic that recipients can opt out of. All other messages concern the recipient's own purchase or were
/// requested.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Stored, Deserialize)]
pub enum Topic {
    /// Reminders of upcoming performances, for ticket holders.
    #[stored(since = 5)]
    Reminders,
    /// New performances of followed events, venues and performers.
    #[stored(since = 5)]
    News,
    /// Announcements from organizers to ticket holders.
    #[stored(since = 5)]
    Announcements,
    /// Tickets becoming available for a sold-out performance. Added in feature level 6.
    #[stored(since = 6)]
    Returns,
}

impl Topic {
    /// All topics.
    pub const ALL: [Self; 4] = [Self::Reminders, Self::News, Self::Announcements, Self::Returns];

    /// Returns the name used in URLs, forms and the API.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Reminders => "reminders",
            Self::News => "news",
            Self::Announcements => "announcements",
            Self::Returns => "returns",
        }
    }

    /// Looks up a topic by name.
    #[must_use]
    pub fn by_name(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|topic| topic.name() == name)
    }

    /// Returns the topic's bit in [`Unwanted`] and in unsubscribe links. The values must never change.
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

/// The set of topics that a recipient has opted out of.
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
    /// Returns whether the topic is opted out.
    #[must_use]
    pub const fn has(self, topic: Topic) -> bool {
        self.0 & topic.bit() != 0
    }

    /// Returns the set with the topic added or removed.
    #[must_use]
    pub const fn with(self, topic: Topic, is_unwanted: bool) -> Self {
        if is_unwanted { Self(self.0 | topic.bit()) } else { Self(self.0 & !topic.bit()) }
    }
}

/// Identifies an e-mail address without revealing it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 5, fields = 2)]
pub struct Mailbox {
    /// The address's shard.
    pub shard: u32,
    /// The address's hash.
    pub hash: u64,
}

impl Mailbox {
    /// Returns the mailbox of an e-mail address.
    #[must_use]
    pub fn of(address: &EmailAddress) -> Self {
        // The hash is the upper half of the id of every message to this address.
        let first = MessageId::all_to(address).start() >> 64;
        Self { shard: shard_of(address), hash: u64::try_from(first).unwrap_or_default() }
    }
}

/// The scope of an opt-out choice.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
pub enum Chooser {
    /// The choice applies only to one account's messages to this e-mail address.
    #[stored(since = 5)]
    Account(AccountId),
    /// The choice was made by the owner of the mailbox, and applies to all recipients at the e-mail address.
    #[stored(since = 5)]
    Reader,
}

/// The table key: shard, e-mail address hash, and account id or 0 for the address itself.
type Key = (u32, u64, u128);
/// The placeholder account id for the e-mail address's own opt-outs.
const NOBODY: u128 = 0;

/// The table name for one group.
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

    /// Returns the shards that contain any opt-out record.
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

    /// Returns the opt-outs that apply to an account or guest at an e-mail address.
    pub(super) fn unwanted(&self, at: Mailbox, account: Option<AccountId>) -> Result<Unwanted, Broken> {
        unwanted(&self.0, at, account)
    }

    /// Replaces the opt-outs of an account or of a whole mailbox. An account gets no row of its own if its
    /// opt-outs equal the mailbox's.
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

    /// Opts all recipients at an e-mail address out of a topic.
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
