//! Read access to the tables of the state machine's parts.

use marquee_ledger::FatalError;
use redb::{Key, ReadOnlyTable, ReadTransaction, TableDefinition, TableError, Value};

/// Opens a table as of one commit. Returns `None`, to be treated as empty, if the table has not been created
/// yet.
///
/// # Errors
/// Fails on a storage error.
pub(crate) fn read_table<K: Key + 'static, V: Value + 'static>(
    state: &ReadTransaction,
    name: &str,
) -> Result<Option<ReadOnlyTable<K, V>>, FatalError> {
    match state.open_table(TableDefinition::<K, V>::new(name)) {
        Ok(table) => Ok(Some(table)),
        Err(TableError::TableDoesNotExist(_)) => Ok(None),
        Err(error) => Err(error.into()),
    }
}
