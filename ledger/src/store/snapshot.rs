//! A snapshot that many readers share, with the tables and records that they have already read.
//!
//! A snapshot never changes, so nothing in its cache is ever invalidated.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, OnceLock, PoisonError};

use redb::{Key, ReadOnlyTable, ReadTransaction, TableDefinition, TableError};

use crate::ids::PerformanceId;
use crate::store::command_log::ChainLink;
use crate::store::error::FatalError;
use crate::store::read::Reader;
use crate::store::rows::{OfficeRecord, OfficeRows};
use crate::store::tables::{IdKey, InventoryCounts, PairKey, PerformanceRecord, TableNames};
use crate::store::{command_log, tables};

/// Maximum number of cached records of one kind. Further ones are decoded on every read.
const CACHED_RECORDS_MAX: usize = 256;

type Table<K> = ReadOnlyTable<K, &'static [u8]>;
pub(crate) type IdTable = Table<&'static IdKey>;
pub(crate) type OfficeTable = Table<&'static PairKey>;

/// A ledger's namespace with the names of its tables. Create it once per ledger; it is cheap to clone.
#[derive(Clone)]
pub struct LedgerNamespace {
    name: Arc<str>,
    tables: Arc<TableNames>,
}

/// A read transaction whose [`Reader`]s share one cache.
pub struct LedgerSnapshot {
    state: ReadTransaction,
    namespace: LedgerNamespace,
    cache: Arc<ReadCache>,
}

/// The tables that purchases read, opened on first use, and the records that many purchases have in common.
#[derive(Default)]
pub(crate) struct ReadCache {
    performances: OnceLock<IdTable>,
    holds: OnceLock<IdTable>,
    orders: OnceLock<IdTable>,
    migration_states: OnceLock<Table<u32>>,
    sales_totals: OnceLock<Option<IdTable>>,
    offices: OnceLock<Option<OfficeTable>>,
    performance_records: RecordCache<PerformanceId, Option<Arc<PerformanceRecord>>>,
    inventory_counts: RecordCache<PerformanceId, Option<Arc<InventoryCounts>>>,
    chain_links: RecordCache<u64, Option<ChainLink>>,
    /// Whether the record table has records, by scope and kind.
    office_scopes: RecordCache<(u128, u8), bool>,
}

struct RecordCache<K, V>(Mutex<BTreeMap<K, V>>);

impl LedgerNamespace {
    /// Builds the table names of the ledger in the namespace `name`.
    #[must_use]
    pub fn new(name: &str) -> Self {
        Self { name: name.into(), tables: Arc::new(TableNames::new(name)) }
    }
}

impl LedgerSnapshot {
    /// Wraps a transaction without reading anything.
    #[must_use]
    pub fn new(state: ReadTransaction, namespace: LedgerNamespace) -> Self {
        Self { state, namespace, cache: Arc::default() }
    }

    /// Returns a reader. Unlike [`Reader::open`], this allocates nothing.
    ///
    /// # Errors
    /// Fails on a storage error or if no ledger exists in the namespace.
    pub fn reader(&self) -> Result<Reader<'_>, FatalError> {
        Reader::with_cache(&self.state, Arc::clone(&self.namespace.tables), Arc::clone(&self.cache))
    }

    /// Returns the transaction, for reading tables that are not the ledger's.
    #[must_use]
    pub const fn transaction(&self) -> &ReadTransaction {
        &self.state
    }

    /// Returns the prefix of the table names.
    #[must_use]
    pub fn namespace(&self) -> &str {
        &self.namespace.name
    }
}

impl<'t> Reader<'t> {
    /// Creates a reader, and checks that the ledger exists. `cache` must belong to `state` and `names`.
    pub(crate) fn with_cache(
        state: &'t ReadTransaction,
        names: Arc<TableNames>,
        cache: Arc<ReadCache>,
    ) -> Result<Self, FatalError> {
        let reader = Self { state, names, cache };
        reader.performances_table()?;
        Ok(reader)
    }

    pub(crate) fn performances_table(&self) -> Result<&IdTable, FatalError> {
        get_or_open(&self.cache.performances, || {
            Ok(self.state.open_table(self.names.performances_table())?)
        })
    }

    pub(crate) fn holds_table(&self) -> Result<&IdTable, FatalError> {
        get_or_open(&self.cache.holds, || Ok(self.state.open_table(self.names.holds())?))
    }

    pub(crate) fn orders_table(&self) -> Result<&IdTable, FatalError> {
        get_or_open(&self.cache.orders, || Ok(self.state.open_table(self.names.orders())?))
    }

    pub(crate) fn migration_states_table(&self) -> Result<&Table<u32>, FatalError> {
        get_or_open(&self.cache.migration_states, || {
            Ok(self.state.open_table(self.names.migration_states())?)
        })
    }

    /// Returns the table of sales totals, or `None` if the database predates that table.
    pub(crate) fn sales_totals_table(&self) -> Result<Option<&IdTable>, FatalError> {
        let table = get_or_open(&self.cache.sales_totals, || self.open_if_exists(self.names.sales_totals()))?;
        Ok(table.as_ref())
    }

    /// Returns the record table, or `None` if the database predates that table.
    pub(crate) fn open_office_table(&self) -> Result<Option<&OfficeTable>, FatalError> {
        Ok(get_or_open(&self.cache.offices, || self.open_if_exists(self.names.offices()))?.as_ref())
    }

    pub(crate) fn open_if_exists<K: Key + 'static>(
        &self,
        definition: TableDefinition<'_, K, &'static [u8]>,
    ) -> Result<Option<Table<K>>, FatalError> {
        match self.state.open_table(definition) {
            Err(TableError::TableDoesNotExist(_)) => Ok(None),
            table => Ok(Some(table?)),
        }
    }

    pub(crate) fn performance_record(
        &self,
        id: PerformanceId,
    ) -> Result<Option<Arc<PerformanceRecord>>, FatalError> {
        self.cache.performance_records.get_or_read(id, || {
            Ok(tables::read_record::<PerformanceRecord>(self.performances_table()?, id.0)?.map(Arc::new))
        })
    }

    pub(crate) fn inventory_counts(
        &self,
        id: PerformanceId,
    ) -> Result<Option<Arc<InventoryCounts>>, FatalError> {
        self.cache.inventory_counts.get_or_read(id, || {
            let table = self.state.open_table(self.names.inventory_counts())?;
            Ok(tables::read_record::<InventoryCounts>(&table, id.0)?.map(Arc::new))
        })
    }

    /// Returns whether a scope has an office record of this kind. The result is cached, so it saves each order of an
    /// on-sale the lookup of a record that none of them has yet.
    pub(crate) fn has_office_records<T: OfficeRecord>(&self, scope: u128) -> Result<bool, FatalError> {
        let read = || self.with_office_table(|rows| rows.has_any::<T>(scope));
        self.cache.office_scopes.get_or_read((scope, T::KIND), read)
    }

    /// Returns the link of the journal's hash chain at exactly this log index. A client can save it as a
    /// receipt to prove later what the ledger recorded.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn chain_link_at(&self, index: u64) -> Result<Option<ChainLink>, FatalError> {
        self.cache
            .chain_links
            .get_or_read(index, || command_log::link_at(self.state, &self.names.journal, index))
    }
}

impl<K, V> Default for RecordCache<K, V> {
    fn default() -> Self {
        Self(Mutex::new(BTreeMap::new()))
    }
}

impl<K: Ord, V: Clone> RecordCache<K, V> {
    /// Returns the cached record, or calls `read` without holding the lock.
    fn get_or_read(&self, key: K, read: impl FnOnce() -> Result<V, FatalError>) -> Result<V, FatalError> {
        let lock = || self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let cached = lock().get(&key).cloned();
        if let Some(record) = cached {
            return Ok(record);
        }
        let record = read()?;
        let mut records = lock();
        if records.len() < CACHED_RECORDS_MAX {
            records.insert(key, record.clone());
        }
        Ok(record)
    }
}

fn get_or_open<T>(
    slot: &OnceLock<T>,
    open: impl FnOnce() -> Result<T, FatalError>,
) -> Result<&T, FatalError> {
    if let Some(table) = slot.get() {
        return Ok(table);
    }
    let table = open()?;
    Ok(slot.get_or_init(|| table))
}
