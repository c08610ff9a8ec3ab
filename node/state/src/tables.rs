//! Declares and opens the tables of the state machine's components.

use std::marker::PhantomData;

use marquee_ledger::FatalError;
use redb::{
    Key, ReadOnlyTable, ReadTransaction, Table, TableDefinition, TableError, TableHandle as _, Value,
    WriteTransaction,
};

/// A checksummed record; see [`marquee_ledger::store::record`].
pub(crate) type RecordBytes = &'static [u8];

/// Declares tables that are opened together, and two types: one with their [`TableName`]s in a group, and one with the
/// tables open for writing.
///
/// ```text
/// tables! {
///     TableNames, Tables(Level);
///
///     queue: "support_queue", QueueKey => ();
///     slugs: "organizations_slugs", u128 => u128, since STOREFRONTS;
/// }
/// ```
///
/// A row has the field, the stored name without the namespace, and the key and value types. Never change the stored name
/// or the types of a released table, or the order of the rows, in which the tables are visited. A row can end with:
///
/// | Ending | The open table is |
/// |---|---|
/// | `since LEVEL` | An `Option`, which is `None` below that [feature level](crate::levels). `(Level)` in the first line makes `open` take the group's level. |
/// | `as Wrapper` | The only field of `Wrapper` |
/// | `on demand` | An [`OnDemandTable`] |
macro_rules! tables {
    (
        $names:ident, $tables:ident $(($level:ty))?;
        $($(#[$doc:meta])* $visibility:vis $field:ident: $name:literal, $key:ty => $value:ty $(, $how:ident $argument:ident)?;)+
    ) => {
        /// The table names for one group.
        pub(super) struct $names {
            $($(#[$doc])* pub(super) $field: $crate::tables::TableName<$key, $value>,)+
        }

        impl $names {
            pub(super) fn new(namespace: &str) -> Self {
                Self { $($field: $crate::tables::TableName::new(namespace, $name),)+ }
            }

            pub(super) fn visit_tables<V: marquee_ledger::TableVisitor>(&self, visitor: &mut V) -> Result<(), V::Error> {
                $(visitor.table(self.$field.definition())?;)+
                Ok(())
            }
        }

        /// The tables, open for writing.
        pub(super) struct $tables<'t> {
            $($visibility $field: tables!(@type $key, $value $(, $how $argument)?),)+
        }

        impl<'t> $tables<'t> {
            /// Opens the tables, creating missing ones.
            pub(super) fn open(
                state: &'t redb::WriteTransaction,
                names: &$names,
                $(level: $level,)?
            ) -> Result<Self, marquee_ledger::FatalError> {
                Ok(Self { $($field: tables!(@open names.$field, state, level $(, $how $argument)?),)+ })
            }
        }
    };

    (@type $key:ty, $value:ty) => { redb::Table<'t, $key, $value> };
    (@type $key:ty, $value:ty, since $since:ident) => { Option<redb::Table<'t, $key, $value>> };
    (@type $key:ty, $value:ty, as $wrapper:ident) => { $wrapper<'t> };
    (@type $key:ty, $value:ty, on demand) => { $crate::tables::OnDemandTable<'t, $key, $value> };

    (@open $name:expr, $state:ident, $level:ident) => { $name.open($state)? };
    (@open $name:expr, $state:ident, $level:ident, since $since:ident) => {
        ($level >= $crate::levels::$since).then(|| $name.open($state)).transpose()?
    };
    (@open $name:expr, $state:ident, $level:ident, as $wrapper:ident) => { $wrapper($name.open($state)?) };
    (@open $name:expr, $state:ident, $level:ident, on demand) => { $name.on_demand($state) };
}
pub(crate) use tables;

/// The name of one group's table, with its key and value types.
pub(crate) struct TableName<K, V>(String, PhantomData<fn() -> (K, V)>);

impl<K: Key + 'static, V: Value + 'static> TableName<K, V> {
    pub(crate) fn new(namespace: &str, name: &str) -> Self {
        Self([namespace, "/", name].concat(), PhantomData)
    }

    pub(crate) fn definition(&self) -> TableDefinition<'_, K, V> {
        TableDefinition::new(&self.0)
    }

    /// Opens the table as of one commit. Returns `None`, to be treated as empty, if it has not been created yet.
    pub(crate) fn read(&self, state: &ReadTransaction) -> Result<Option<ReadOnlyTable<K, V>>, FatalError> {
        match state.open_table(self.definition()) {
            Ok(table) => Ok(Some(table)),
            Err(TableError::TableDoesNotExist(_)) => Ok(None),
            Err(error) => Err(error.into()),
        }
    }

    /// Opens the table for writing, and creates it if it is missing.
    pub(crate) fn open<'t>(&self, state: &'t WriteTransaction) -> Result<Table<'t, K, V>, FatalError> {
        Ok(state.open_table(self.definition())?)
    }

    pub(crate) fn exists(&self, state: &WriteTransaction) -> Result<bool, FatalError> {
        Ok(state.list_tables()?.any(|table| table.name() == self.0))
    }

    pub(crate) fn on_demand<'t>(&self, state: &'t WriteTransaction) -> OnDemandTable<'t, K, V> {
        OnDemandTable { state, name: self.definition().into() }
    }
}

impl<K: Key + 'static, V: Value + 'static> From<TableDefinition<'_, K, V>> for TableName<K, V> {
    fn from(definition: TableDefinition<'_, K, V>) -> Self {
        Self(definition.name().to_owned(), PhantomData)
    }
}

/// A table that only the commands that use it open, and thereby create.
pub(crate) struct OnDemandTable<'t, K, V> {
    state: &'t WriteTransaction,
    name: TableName<K, V>,
}

impl<'t, K: Key + 'static, V: Value + 'static> OnDemandTable<'t, K, V> {
    /// Only one handle can be open at a time.
    pub(crate) fn open(&self) -> Result<Table<'t, K, V>, FatalError> {
        self.name.open(self.state)
    }
}
