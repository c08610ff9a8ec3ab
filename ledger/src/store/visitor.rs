//! A visitor over table definitions.

use redb::{Key, TableDefinition, Value};

/// Receives the definition of each table of a ledger or journal.
pub trait TableVisitor {
    /// Error that stops the traversal.
    type Error;

    /// Visits one table.
    ///
    /// # Errors
    /// Defined by the implementation.
    fn table<K: Key + 'static, V: Value + 'static>(
        &mut self,
        definition: TableDefinition<'_, K, V>,
    ) -> Result<(), Self::Error>;
}
