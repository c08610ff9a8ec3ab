//! A group's side of moving an account shard to another group.
//!
//! The directory holds the one [move](crate::directory::ShardMove) in progress and gives it an epoch. Each group
//! stores a [`ShardState`] for every shard that it has sent or received. A shard without a state has never moved
//! in or out of the group.
//!
//! | | source | destination | directory |
//! |---|---|---|---|
//! | 1 | | deletes leftover rows: `Deleting`, `Absent` | |
//! | 2 | stops its workers: `Draining` | | |
//! | 3 | rejects writes: `Frozen` | stores batches: `Receiving` | |
//! | 4 | | verifies their hash: `Received` | |
//! | 5 | | | switches the owner |
//! | 6 | rejects reads: `Deleting` | | |
//! | 7 | | `Serving` | |
//! | 8 | deletes its rows: `Absent` | | ends the move |
//!
//! Step 5 is the commit point. Before it, the directory can end the move, and the source serves again. The
//! destination serves only after step 6, so two groups never answer for one shard.
//!
//! `rows` lists the tables that move, and a test fails if a table is missing there.

mod command;
mod component;
mod rows;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;

pub use command::{Command, Refusal, ShardBatch, ShardPhase, ShardState, Step};
pub use component::Shards;
use marquee_ledger::FatalError;
use marquee_ledger::store::record::decode;
use redb::{ReadTransaction, ReadableTable};
pub use rows::RowReader;
pub(crate) use rows::ShardTables;

use crate::directory::SHARD_COUNT;
use crate::tables::{RecordBytes, TableName};

/// Returns the owner under which the journal stores a shard's idempotency records. No venue has this number.
#[must_use]
pub const fn journal_owner(shard: u32) -> u32 {
    if shard < SHARD_COUNT { u32::MAX - shard } else { 0 }
}

fn table_name(namespace: &str) -> TableName<u32, RecordBytes> {
    TableName::new(namespace, "shards_states")
}

/// The states of a group's shards as of one commit.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ShardStates(pub BTreeMap<u32, ShardState>);

impl ShardStates {
    /// Reads the states of the group with this namespace.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn read(state: &ReadTransaction, namespace: &str) -> Result<Self, FatalError> {
        let table = table_name(namespace).read(state)?;
        table.map_or_else(|| Ok(Self::default()), |table| Self::from_table(&table))
    }

    fn from_table(table: &impl ReadableTable<u32, &'static [u8]>) -> Result<Self, FatalError> {
        let mut states = BTreeMap::new();
        for row in table.range::<u32>(..)? {
            let (shard, record) = row?;
            states.insert(shard.value(), decode(record.value())?);
        }
        Ok(Self(states))
    }

    /// Returns a shard's state, which is `Serving` at epoch 0 if the shard never moved in or out.
    #[must_use]
    pub fn get(&self, shard: u32) -> ShardState {
        self.0.get(&shard).copied().unwrap_or_default()
    }

    /// Returns whether the group's rows of a shard are complete and current.
    #[must_use]
    pub fn is_readable(&self, shard: u32) -> bool {
        matches!(self.get(shard).phase, ShardPhase::Serving | ShardPhase::Draining | ShardPhase::Frozen)
    }

    /// Returns whether background workers must leave a shard's rows alone.
    #[must_use]
    pub fn is_paused(&self, shard: u32) -> bool {
        self.get(shard).phase != ShardPhase::Serving
    }
}
