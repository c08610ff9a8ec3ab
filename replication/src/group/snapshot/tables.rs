//! Type-erased access to the tables of a state machine.

use std::marker::PhantomData;
use std::ops::Bound;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;

use bytes::{Buf, BufMut, Bytes, BytesMut};
use redb::{
    Key, ReadTransaction, ReadableTableMetadata, TableDefinition, TableError, Value, WriteTransaction,
};

use super::TableHeader;
use crate::machine::{Machine, MachineError, TableVisitor};
use crate::store::{Pause, Store, StoreError};

/// The name suffix of the staging table that receives a snapshot's rows.
const STAGING_SUFFIX: &str = ".incoming";

/// All tables of a state machine, in the order in which it visits them.
pub(in crate::group) type SnapshotTables = Arc<[Arc<dyn SnapshotTable>]>;

/// A table whose rows are read and written as raw bytes.
pub(in crate::group) trait SnapshotTable: Send + Sync {
    fn name(&self) -> &str;

    fn head(&self) -> TableHeader;

    /// Returns whether the table exists and has rows. Empty tables are treated as absent, because a replica
    /// on an older version may not know them.
    fn has_rows(&self, state: &ReadTransaction) -> Result<bool, MachineError>;

    /// Appends the rows after key `after` until `rows` holds about `bytes_max` bytes. Returns the last key if
    /// more rows may follow.
    fn read(
        &self,
        state: &ReadTransaction,
        after: Option<&[u8]>,
        rows: &mut RowBuffer,
        bytes_max: usize,
    ) -> Result<Option<Vec<u8>>, MachineError>;

    /// Returns whether these bytes decode as a row of this table.
    fn takes(&self, key: &[u8], value: &[u8]) -> bool;

    /// Deletes the staging table. Returns whether it existed.
    fn clear_incoming(&self, state: &WriteTransaction) -> Result<bool, MachineError>;

    /// Inserts rows into the staging table. Each must have passed [`takes`](Self::takes).
    fn insert_incoming(&self, state: &WriteTransaction, rows: Bytes) -> Result<(), MachineError>;

    /// Renames the table to `name`. Returns whether the table existed.
    fn put_aside(&self, state: &WriteTransaction, name: &str) -> Result<bool, MachineError>;

    /// Replaces the table with its staging table, or deletes it if nothing was staged.
    fn replace(&self, state: &WriteTransaction) -> Result<(), MachineError>;

    /// Moves the table's rows to new pages. Blocks.
    fn rewrite(&self, store: &Store, pause: Pause<'_>) -> Result<(), StoreError>;
}

/// A buffer of encoded rows.
#[derive(Default)]
pub(in crate::group) struct RowBuffer {
    pub(in crate::group) bytes: BytesMut,
    pub(in crate::group) count: u64,
}

impl RowBuffer {
    fn push(&mut self, key: &[u8], value: &[u8]) {
        // redb's keys and values are shorter than 4 GiB.
        self.bytes.put_u32_le(u32::try_from(key.len()).expect("a key is shorter than 4 GiB"));
        self.bytes.put_u32_le(u32::try_from(value.len()).expect("a value is shorter than 4 GiB"));
        self.bytes.put_slice(key);
        self.bytes.put_slice(value);
        self.count += 1;
    }
}

/// Decodes the next row written by [`RowBuffer`]. Returns `None` if the input is truncated.
pub(super) fn next_row(rows: &mut Bytes) -> Option<(Bytes, Bytes)> {
    if rows.len() < 8 {
        return None;
    }
    let key_length = rows.get_u32_le() as usize;
    let value_length = rows.get_u32_le() as usize;
    if rows.len() < key_length.checked_add(value_length)? {
        return None;
    }
    let key = rows.split_to(key_length);
    Some((key, rows.split_to(value_length)))
}

/// The tables of a state machine, in the form that snapshots and backups use.
pub struct TableSet(pub(in crate::group) SnapshotTables);

impl TableSet {
    /// Collects the tables of a state machine.
    ///
    /// # Errors
    /// Those of [`Machine::visit_tables`].
    pub fn collect<M: Machine + ?Sized>(machine: &M) -> Result<Self, MachineError> {
        let mut collector = TableCollector(Vec::new());
        machine.visit_tables(&mut collector)?;
        Ok(Self(collector.0.into()))
    }
}

struct TableCollector(Vec<Arc<dyn SnapshotTable>>);

impl TableVisitor for TableCollector {
    fn table<K: Key + 'static, V: Value + 'static>(
        &mut self,
        definition: TableDefinition<'_, K, V>,
    ) -> Result<(), MachineError> {
        let name = redb::TableHandle::name(&definition).to_owned();
        let incoming = format!("{name}{STAGING_SUFFIX}");
        self.0.push(Arc::new(TypedTable::<K, V> { name, incoming, types: PhantomData }));
        Ok(())
    }
}

struct TypedTable<K, V> {
    name: String,
    incoming: String,
    types: PhantomData<fn() -> (K, V)>,
}

impl<K: Key + 'static, V: Value + 'static> TypedTable<K, V> {
    fn live_table(&self) -> TableDefinition<'_, K, V> {
        TableDefinition::new(&self.name)
    }

    fn staging_table(&self) -> TableDefinition<'_, K, V> {
        TableDefinition::new(&self.incoming)
    }
}

impl<K: Key + 'static, V: Value + 'static> SnapshotTable for TypedTable<K, V> {
    fn name(&self) -> &str {
        &self.name
    }

    fn head(&self) -> TableHeader {
        TableHeader {
            name: self.name.clone(),
            key: K::type_name().name().to_owned(),
            value: V::type_name().name().to_owned(),
        }
    }

    fn has_rows(&self, state: &ReadTransaction) -> Result<bool, MachineError> {
        match state.open_table(self.live_table()) {
            Err(TableError::TableDoesNotExist(_)) => Ok(false),
            table => Ok(!table?.is_empty()?),
        }
    }

    fn read(
        &self,
        state: &ReadTransaction,
        after: Option<&[u8]>,
        rows: &mut RowBuffer,
        bytes_max: usize,
    ) -> Result<Option<Vec<u8>>, MachineError> {
        let table = match state.open_table(self.live_table()) {
            Err(TableError::TableDoesNotExist(_)) => return Ok(None),
            table => table?,
        };
        let after = after.map_or(Bound::Unbounded, |key| Bound::Excluded(K::from_bytes(key)));
        for row in table.range::<K::SelfType<'_>>((after, Bound::Unbounded))? {
            let (key, value) = row?;
            let key = key.value();
            let value = value.value();
            let key = K::as_bytes(&key);
            rows.push(key.as_ref(), V::as_bytes(&value).as_ref());
            if rows.bytes.len() >= bytes_max {
                return Ok(Some(key.as_ref().to_vec()));
            }
        }
        Ok(None)
    }

    fn takes(&self, key: &[u8], value: &[u8]) -> bool {
        let fits = |width: Option<usize>, bytes: &[u8]| width.is_none_or(|width| width == bytes.len());
        // Key and value types only expect bytes that they encoded, and may panic on anything else.
        let reads = || {
            drop(K::from_bytes(key));
            drop(V::from_bytes(value));
        };
        fits(K::fixed_width(), key)
            && fits(V::fixed_width(), value)
            && catch_unwind(AssertUnwindSafe(reads)).is_ok()
    }

    fn clear_incoming(&self, state: &WriteTransaction) -> Result<bool, MachineError> {
        Ok(state.delete_table(self.staging_table())?)
    }

    fn insert_incoming(&self, state: &WriteTransaction, mut rows: Bytes) -> Result<(), MachineError> {
        let mut table = state.open_table(self.staging_table())?;
        while let Some((key, value)) = next_row(&mut rows) {
            table.insert(K::from_bytes(&key), V::from_bytes(&value))?;
        }
        Ok(())
    }

    fn put_aside(&self, state: &WriteTransaction, name: &str) -> Result<bool, MachineError> {
        match state.rename_table(self.live_table(), TableDefinition::<K, V>::new(name)) {
            Err(TableError::TableDoesNotExist(_)) => Ok(false),
            renamed => Ok(renamed.map(|()| true)?),
        }
    }

    fn replace(&self, state: &WriteTransaction) -> Result<(), MachineError> {
        state.delete_table(self.live_table())?;
        match state.rename_table(self.staging_table(), self.live_table()) {
            Err(TableError::TableDoesNotExist(_)) => Ok(()),
            renamed => Ok(renamed?),
        }
    }

    fn rewrite(&self, store: &Store, pause: Pause<'_>) -> Result<(), StoreError> {
        store.rewrite_state_table(self.live_table(), pause)
    }
}

#[cfg(test)]
mod tests {
    use redb::backends::InMemoryBackend;
    use redb::{Database, ReadableDatabase as _};

    use super::*;

    #[test]
    fn a_table_without_rows_is_not_sent() {
        const NAME: TableDefinition<'_, u64, u64> = TableDefinition::new("later");
        let state = Database::builder().create_with_backend(InMemoryBackend::new()).unwrap();
        let mut collector = TableCollector(Vec::new());
        collector.table(NAME).unwrap();
        let has_rows = || collector.0[0].has_rows(&state.begin_read().unwrap()).unwrap();
        let write = |row: Option<u64>| {
            let write = state.begin_write().unwrap();
            let mut table = write.open_table(NAME).unwrap();
            if let Some(row) = row {
                table.insert(row, 1).unwrap();
            }
            drop(table);
            write.commit().unwrap();
        };
        assert!(!has_rows(), "the table does not exist");
        write(None);
        assert!(!has_rows(), "the table is empty");
        write(Some(1));
        assert!(has_rows());
    }
}
