//! Records where `state.redb` still has the bytes of erased data.
//!
//! ```text
//! table   replication.erasures      group (u64) → checksummed MessagePack
//! ```
//!
//! A mark is written in the transaction that erases, and removed after the bytes are overwritten. The table is local
//! to the node, and exists only in a store that is backed by files.

use std::collections::BTreeMap;
use std::sync::Arc;

use redb::{ReadTransaction, ReadableTable, TableDefinition, TableError, WriteTransaction};
use serde::{Deserialize, Serialize};

use super::record::{add_checksum, verify_checksum};
use super::{DatabaseFile, Pause, Store, StoreError};

const MARKS_TABLE: TableDefinition<'_, u64, &[u8]> = TableDefinition::new("replication.erasures");

/// The work that a group's erasures have left.
#[derive(Debug, Default, Serialize, Deserialize)]
pub(crate) struct ErasureMarks {
    /// The number of the latest mark. It distinguishes the marks that arrive during a pass.
    pub(crate) latest: u64,
    /// The number of the latest mark before the last complete pass over the free pages.
    overwritten: u64,
    /// The name prefixes of the tables to rewrite, each with the number of its latest mark.
    pub(crate) tables: BTreeMap<String, u64>,
}

impl ErasureMarks {
    /// Marks the free pages, and the tables whose names start with one of `prefixes`.
    pub(crate) fn mark(&mut self, prefixes: &[String]) {
        self.latest += 1;
        for prefix in prefixes {
            self.tables.insert(prefix.clone(), self.latest);
        }
    }

    /// Changes a group's marks. Without a readable row, as after a restore or an upgrade, every table is marked.
    pub(crate) fn update(
        state: &WriteTransaction,
        group: u64,
        change: &dyn Fn(&mut Self),
    ) -> Result<(), redb::Error> {
        let mut table = state.open_table(MARKS_TABLE)?;
        let mut marks = table.get(group)?.map_or_else(Self::unknown, |row| Self::decode(group, row.value()));
        change(&mut marks);
        table.insert(group, marks.encode(group).as_slice())?;
        Ok(())
    }

    /// Gives a group without any state an empty row, unless an earlier replica of it has left one.
    pub(crate) fn create(state: &WriteTransaction, group: u64) -> Result<(), redb::Error> {
        let mut table = state.open_table(MARKS_TABLE)?;
        if table.get(group)?.is_none() {
            table.insert(group, Self::default().encode(group).as_slice())?;
        }
        Ok(())
    }

    fn read_all(state: &ReadTransaction) -> Result<BTreeMap<u64, Self>, redb::Error> {
        let mut all = BTreeMap::new();
        let table = match state.open_table(MARKS_TABLE) {
            Err(TableError::TableDoesNotExist(_)) => return Ok(all),
            table => table?,
        };
        for row in table.iter()? {
            let (group, row) = row?;
            all.insert(group.value(), Self::decode(group.value(), row.value()));
        }
        Ok(all)
    }

    fn unknown() -> Self {
        let mut marks = Self::default();
        marks.mark(&[String::new()]);
        marks
    }

    fn encode(&self, group: u64) -> Vec<u8> {
        add_checksum(group, 0, &rmp_serde::to_vec(self).expect("numbers and strings always encode"))
    }

    fn decode(group: u64, row: &[u8]) -> Self {
        let bytes = verify_checksum(group, 0, row).unwrap_or_default();
        rmp_serde::from_slice(bytes).unwrap_or_else(|_unreadable| Self::unknown())
    }
}

impl Store {
    /// Overwrites the free pages of `state.redb` if they can contain erased data, and returns whether they could. If
    /// an open snapshot still needs some of them, the next call repeats the work. Call
    /// [`Group::rewrite_erased_tables`](crate::Group::rewrite_erased_tables) first. Blocks.
    ///
    /// # Errors
    /// Fails if the store is closed, or if the file cannot be read or written.
    pub fn overwrite_erased_pages(&self, pause: Pause<'_>) -> Result<bool, StoreError> {
        let mut pending = self.erasure_marks()?;
        pending.retain(|_group, marks| marks.latest > marks.overwritten);
        if !pending.is_empty() && self.overwrite_state_pages(pause)? {
            for (group, before) in &pending {
                self.update_erasure_marks(*group, &|marks| marks.overwritten = before.latest)?;
            }
        }
        Ok(!pending.is_empty())
    }

    pub(crate) fn erasure_marks(&self) -> Result<BTreeMap<u64, ErasureMarks>, StoreError> {
        ErasureMarks::read_all(&self.snapshot()?)
            .map_err(|error| self.database_error(DatabaseFile::State, error))
    }

    /// Changes a group's marks in a durable transaction of its own.
    pub(crate) fn update_erasure_marks(
        &self,
        group: u64,
        change: &dyn Fn(&mut ErasureMarks),
    ) -> Result<(), StoreError> {
        let database = self.with_databases(|open| Arc::clone(&open.state))?;
        let update = || -> Result<(), redb::Error> {
            let mut write = database.begin_write()?;
            write.set_quick_repair(true);
            ErasureMarks::update(&write, group, change)?;
            Ok(write.commit()?)
        };
        update().map_err(|error| self.database_error(DatabaseFile::State, error))
    }
}
