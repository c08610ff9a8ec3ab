//! E-mail opt-outs by topic.
//!
//! Opt-outs belong either to an account or to an e-mail address. The address's opt-outs apply to guests, and
//! to accounts that have none of their own. An unsubscribe link in an e-mail affects all recipients at that
//! address, because following the link proves access to the mailbox. An account may not have verified its
//! address.

use std::collections::BTreeSet;

use marquee_ledger::{AccountId, FatalError};
use marquee_schema::{Level, Stored};
use redb::{ReadTransaction, ReadableTable, WriteTransaction};
use serde::Deserialize;

use super::entity::MessageId;
use crate::accounts::{EmailAddress, shard_of};
use crate::tables::tables;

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

    /// Returns the topic's bit in [`OptOuts`] and in unsubscribe links. The values must never change.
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
pub struct OptOuts(#[stored(level = level_of_topics)] u8);

/// The highest feature level among the topics in a bit set.
fn level_of_topics(bits: &u8) -> Level {
    let topics = Topic::ALL.into_iter().filter(|topic| bits & topic.bit() != 0);
    topics.map(|topic| topic.required_level()).max().unwrap_or(Level::FIRST)
}

impl OptOuts {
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
pub struct MailboxId {
    /// The address's shard.
    pub shard: u32,
    /// The address's hash.
    pub hash: u64,
}

impl MailboxId {
    /// Returns the mailbox of an e-mail address.
    #[must_use]
    pub fn from_email(address: &EmailAddress) -> Self {
        // The hash is the upper half of the id of every message to this address.
        let first = MessageId::range_for_recipient(address).start() >> 64;
        Self { shard: shard_of(address), hash: u64::try_from(first).unwrap_or_default() }
    }
}

/// The scope of an opt-out choice.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
pub enum OptOutScope {
    /// The choice applies only to one account's messages to this e-mail address.
    #[stored(since = 5)]
    Account(AccountId),
    /// The choice was made by the owner of the mailbox, and applies to all recipients at the e-mail address.
    #[stored(since = 5)]
    Reader,
}

/// The table key: shard, e-mail address hash, and account id or 0 for the address itself.
type OptOutKey = (u32, u64, u128);
/// The placeholder account id for the e-mail address's own opt-outs.
const NO_ACCOUNT: u128 = 0;

tables! {
    OptOutTableName, OptOutTable;

    /// Shard, e-mail address hash, account id or 0 → [`OptOuts`].
    choices: "messages_choices", OptOutKey => u8;
}

impl OptOutTableName {
    /// Returns the shards that contain any opt-out record.
    pub(super) fn shards(&self, state: &WriteTransaction) -> Result<BTreeSet<u32>, FatalError> {
        let mut shards = BTreeSet::new();
        if !self.choices.exists(state)? {
            return Ok(shards);
        }
        let table = self.choices.open(state)?;
        let mut next = Some(0);
        while let Some(from) = next {
            let found = table.range((from, 0, 0)..)?.next().transpose()?.map(|row| row.0.value().0);
            shards.extend(found);
            next = found.and_then(|shard| shard.checked_add(1));
        }
        Ok(shards)
    }
}

impl OptOutTable<'_> {
    /// Returns the opt-outs that apply to an account or guest at an e-mail address.
    pub(super) fn opt_outs(&self, at: MailboxId, account: Option<AccountId>) -> Result<OptOuts, FatalError> {
        lookup_opt_outs(&self.choices, at, account)
    }

    /// Replaces the opt-outs of an account or of a whole mailbox. An account gets no row of its own if its
    /// opt-outs equal the mailbox's.
    pub(super) fn set_opt_outs(
        &mut self,
        at: MailboxId,
        by: OptOutScope,
        unwanted: OptOuts,
    ) -> Result<(), FatalError> {
        let whose = match by {
            OptOutScope::Account(account) if unwanted == self.opt_outs(at, None)? => {
                return self.remove_account(at, account);
            }
            OptOutScope::Account(account) => account.0,
            OptOutScope::Reader => {
                self.choices.retain_in(mailbox_key_range(at), |_key, _unwanted| false)?;
                NO_ACCOUNT
            }
        };
        self.choices.insert((at.shard, at.hash, whose), unwanted.0)?;
        Ok(())
    }

    /// Opts all recipients at an e-mail address out of a topic.
    pub(super) fn unsubscribe_mailbox(&mut self, at: MailboxId, topic: Topic) -> Result<(), FatalError> {
        let rows = self.choices.range(mailbox_key_range(at))?;
        let mut known: Vec<(OptOutKey, u8)> = rows
            .map(|row| row.map(|(key, unwanted)| (key.value(), unwanted.value())))
            .collect::<Result<_, _>>()?;
        if known.first().is_none_or(|((_shard, _hash, whose), _unwanted)| *whose != NO_ACCOUNT) {
            known.push(((at.shard, at.hash, NO_ACCOUNT), 0));
        }
        for (key, unwanted) in known {
            self.choices.insert(key, OptOuts(unwanted).with(topic, true).0)?;
        }
        Ok(())
    }

    pub(super) fn remove_account(&mut self, at: MailboxId, account: AccountId) -> Result<(), FatalError> {
        self.choices.remove((at.shard, at.hash, account.0))?;
        Ok(())
    }
}

fn mailbox_key_range(at: MailboxId) -> std::ops::RangeInclusive<OptOutKey> {
    (at.shard, at.hash, NO_ACCOUNT)..=(at.shard, at.hash, u128::MAX)
}

/// See [`OptOutTable::opt_outs`].
pub(super) fn read_opt_outs(
    state: &ReadTransaction,
    names: &OptOutTableName,
    at: MailboxId,
    account: Option<AccountId>,
) -> Result<OptOuts, FatalError> {
    let table = names.choices.read(state)?;
    table.map_or_else(|| Ok(OptOuts::default()), |table| lookup_opt_outs(&table, at, account))
}

fn lookup_opt_outs(
    table: &impl ReadableTable<OptOutKey, u8>,
    at: MailboxId,
    account: Option<AccountId>,
) -> Result<OptOuts, FatalError> {
    for whose in [account.map(|account| account.0), Some(NO_ACCOUNT)].into_iter().flatten() {
        if let Some(unwanted) = table.get((at.shard, at.hash, whose))? {
            return Ok(OptOuts(unwanted.value()));
        }
    }
    Ok(OptOuts::default())
}
