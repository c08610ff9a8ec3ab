//! Selects the rows that an audit reads: all of a ledger, or those of one arriving venue.

use redb::{AccessGuard, ReadTransaction, TableDefinition, TableError, Value};

use crate::change::OutboxTask;
use crate::operations::migration::venue_from_key;
use crate::store::error::FatalError;
use crate::store::record;
use crate::store::tables::{TableNames, id_key};

type Row<const N: usize, V> = (AccessGuard<'static, &'static [u8; N]>, AccessGuard<'static, V>);
type EncodedTask = (u64, AccessGuard<'static, &'static [u8]>);
type Rows<T> = Box<dyn Iterator<Item = Result<T, FatalError>>>;

#[derive(Clone, Copy)]
pub(super) struct Scope<'s> {
    pub(super) state: &'s ReadTransaction,
    pub(super) names: &'s TableNames,
    /// The only venue to read. Its tasks are staged under the source's numbers.
    pub(super) arriving: Option<u32>,
}

impl Scope<'_> {
    /// Returns the rows of a table whose keys start with an id. A table that the database predates is empty.
    pub(super) fn rows<const N: usize, V: Value + 'static>(
        self,
        table: TableDefinition<'_, &'static [u8; N], V>,
    ) -> Result<Rows<Row<N, V>>, FatalError> {
        let table = match self.state.open_table(table) {
            Err(TableError::TableDoesNotExist(_)) => return Ok(Box::new(std::iter::empty())),
            table => table?,
        };
        let mut rows = table.range::<&[u8; N]>(..)?;
        let arriving = self.arriving;
        let mut next = move || -> Result<Option<Row<N, V>>, FatalError> {
            while let Some(row) = rows.next().transpose()? {
                let mut key = *row.0.value();
                if arriving.is_none_or(|venue| venue == venue_from_key(&key)) {
                    return Ok(Some(row));
                }
                // Skip the other rows of this id. In the record table, its last byte is the kind of the record.
                let id = key.first_chunk().map_or(u128::MAX, |id| u128::from_be_bytes(*id));
                let Some(next_id) = (id | 0xff).checked_add(1) else { break };
                key.fill(0);
                key[..16].copy_from_slice(&id_key(next_id));
                rows = table.range::<&[u8; N]>(&key..)?;
            }
            Ok(None)
        };
        Ok(Box::new(std::iter::from_fn(move || next().transpose())))
    }

    /// Returns the encoded outbox tasks with their numbers.
    pub(super) fn tasks(self) -> Result<Rows<EncodedTask>, FatalError> {
        Ok(if let Some(venue) = self.arriving {
            let rows =
                self.state.open_table(self.names.staged_tasks())?.range((venue, 0)..=(venue, u64::MAX))?;
            Box::new(rows.map(|row| Ok(row.map(|(key, bytes)| (key.value().1, bytes))?)))
        } else {
            let rows = self.state.open_table(self.names.outbox())?.range::<u64>(..)?;
            Box::new(rows.map(|row| Ok(row.map(|(key, bytes)| (key.value(), bytes))?)))
        })
    }

    /// Returns an outbox task, or `None` if it is missing or corrupt.
    pub(super) fn task(self, number: u64) -> Result<Option<OutboxTask>, FatalError> {
        let bytes = match self.arriving {
            Some(venue) => self.state.open_table(self.names.staged_tasks())?.get((venue, number))?,
            None => self.state.open_table(self.names.outbox())?.get(number)?,
        };
        Ok(bytes.and_then(|bytes| record::decode(bytes.value()).ok()))
    }
}
