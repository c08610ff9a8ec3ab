//! The rows that make up a shard, and untyped access to them.
//!
//! Most tables are not ordered by shard, so finding a shard's rows takes a scan of the whole table. The leader
//! scans a snapshot, outside the log. Commands carry only the rows that it found.

use std::collections::{BTreeMap, BTreeSet};
use std::convert::Infallible;
use std::ops::Bound;
use std::sync::Arc;

use marquee_ledger::operations::migration::Blob;
use marquee_ledger::store::record::decode;
use marquee_ledger::{AccountId, FatalError, TableVisitor};
use marquee_schema::Level;
use redb::{Key, ReadTransaction, ReadableTable, TableDefinition, TableHandle, Value, WriteTransaction};

use super::command::ShardBatch;
use crate::accounts::{Account, Accounts};
use crate::audit::Audit;
use crate::component::Component;
use crate::levels;
use crate::messages::Messages;
use crate::messages::quotas::{FIRST_RECIPIENT_KIND, QUOTA_SHARD};
use crate::support::Support;
use crate::tables::TableName;
use crate::webhooks::Webhooks;

/// The maximum number of rows in a batch.
const BATCH_ROWS_MAX: usize = 1_000;
/// A batch ends with the row that takes it past this size.
const BATCH_BYTES_MAX: usize = 512 << 10;

const ACCOUNTS_TABLE: &str = "accounts_accounts";
const ENDPOINTS_TABLE: &str = "webhooks_endpoints";
/// The offset of the endpoint id in a key of [`ENDPOINTS_TABLE`].
const ENDPOINT_ID_OFFSET: usize = 20;

/// How to find a row's shard. Numbers are byte offsets into the key, whose fields redb stores in order and
/// little-endian.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Owner {
    /// The key has the shard's number.
    Shard(usize),
    /// The key has the id of an account or conversation.
    Id(usize),
    /// The key has the id of a webhook endpoint.
    Endpoint(usize),
    /// The key has the kind of a quota counter. Per-recipient counters do not identify their shard, so they stay
    /// behind and expire.
    Quota(usize),
    /// The key is an e-mail address, and the value is an account id.
    Email,
    /// The rows belong to the whole group. They are copied, and the source keeps them.
    Group,
    /// Like `Group`, but the value is an id counter, so the destination keeps the higher one.
    Counter,
}

/// Every table of the sharded components. Tables are copied in this order and deleted in reverse.
///
/// Writes to other shards sweep expired records, even those of a shard that is arriving. The index that drives a
/// sweep must therefore come after all tables that the sweep changes.
pub(super) const TABLES: &[(&str, Owner)] = &[
    (ACCOUNTS_TABLE, Owner::Id(0)),
    ("accounts_credentials", Owner::Id(0)),
    ("accounts_emails", Owner::Email),
    ("accounts_sessions", Owner::Id(0)),
    ("accounts_expiries", Owner::Id(8)),
    ("accounts_ended", Owner::Group),
    ("accounts_orders", Owner::Id(0)),
    ("accounts_follows", Owner::Id(0)),
    ("accounts_reviews", Owner::Id(0)),
    ("accounts_lists", Owner::Id(0)),
    ("accounts_deletions", Owner::Id(0)),
    ("accounts_meta", Owner::Counter),
    ("messages_messages", Owner::Shard(0)),
    ("messages_waiting", Owner::Shard(8)),
    ("messages_orders", Owner::Shard(0)),
    ("messages_ages", Owner::Shard(8)),
    ("messages_notifications", Owner::Id(0)),
    ("messages_read", Owner::Id(0)),
    ("messages_choices", Owner::Shard(0)),
    ("messages_announcements", Owner::Id(0)),
    ("messages_announcing", Owner::Id(0)),
    ("messages_timed", Owner::Id(0)),
    ("messages_timed_sent", Owner::Id(0)),
    ("messages_profiles", Owner::Id(0)),
    ("messages_short", Owner::Id(0)),
    ("messages_short_waiting", Owner::Id(9)),
    ("messages_wishes", Owner::Shard(0)),
    ("messages_wishers", Owner::Shard(0)),
    ("messages_calls", Owner::Shard(0)),
    ("messages_quotas", Owner::Quota(0)),
    ("messages_quota_expiries", Owner::Quota(8)),
    ("support_conversations", Owner::Id(0)),
    ("support_lines", Owner::Id(0)),
    ("support_people", Owner::Shard(0)),
    ("support_letters", Owner::Shard(0)),
    ("support_queue", Owner::Id(9)),
    (ENDPOINTS_TABLE, Owner::Shard(0)),
    ("webhooks_extensions", Owner::Shard(0)),
    ("webhooks_deliveries", Owner::Endpoint(0)),
    ("webhooks_waiting", Owner::Endpoint(0)),
    ("webhooks_log", Owner::Endpoint(0)),
    ("webhooks_ages", Owner::Endpoint(8)),
    ("audit_entries", Owner::Id(0)),
    ("audit_ids", Owner::Id(0)),
    ("audit_ages", Owner::Id(8)),
];

/// Returns the feature level that a destination needs for a table's rows. The source's level can rise after the
/// destination has checked it.
pub(super) fn table_level(table: &str) -> Level {
    match table {
        "webhooks_extensions" => levels::EXTENSIONS,
        _ => Level::FIRST,
    }
}

fn field<const N: usize>(bytes: &[u8], offset: usize) -> Option<[u8; N]> {
    bytes.get(offset..)?.first_chunk().copied()
}

fn shard_of_id(bytes: &[u8], offset: usize) -> Option<u32> {
    field(bytes, offset).map(|id| AccountId(u128::from_le_bytes(id)).partition())
}

fn owner_of(table: &str) -> Option<Owner> {
    TABLES.iter().find(|(name, _owner)| *name == table).map(|(_name, owner)| *owner)
}

/// Receives a key and a value, and returns whether to continue.
type RowVisitor<'v> = &'v mut dyn FnMut(&[u8], &[u8]) -> bool;

/// A table whose keys and values are accessed as stored.
pub(crate) trait RawTable: Send + Sync {
    /// Returns whether a key, and a value if there is one, have the lengths that the table's types require.
    fn fits(&self, key: &[u8], value: Option<&[u8]>) -> bool;
    fn scan(
        &self,
        state: &ReadTransaction,
        after: Option<&[u8]>,
        visit: RowVisitor<'_>,
    ) -> Result<(), FatalError>;
    fn get(&self, state: &WriteTransaction, key: &[u8]) -> Result<Option<Vec<u8>>, FatalError>;
    /// Writes a row, or deletes it if `value` is `None`.
    fn set(&self, state: &WriteTransaction, key: &[u8], value: Option<&[u8]>) -> Result<(), FatalError>;
}

impl<K: Key + 'static, V: Value + 'static> RawTable for TableName<K, V> {
    fn fits(&self, key: &[u8], value: Option<&[u8]>) -> bool {
        K::fixed_width().is_none_or(|width| width == key.len())
            && V::fixed_width().zip(value).is_none_or(|(width, value)| width == value.len())
    }

    fn scan(
        &self,
        state: &ReadTransaction,
        after: Option<&[u8]>,
        visit: RowVisitor<'_>,
    ) -> Result<(), FatalError> {
        let Some(table) = self.read(state)? else { return Ok(()) };
        let start = match after {
            Some(key) => Bound::Excluded(K::from_bytes(key)),
            None => Bound::Unbounded,
        };
        for row in table.range::<K::SelfType<'_>>((start, Bound::Unbounded))? {
            let row = row?;
            let key = row.0.value();
            let value = row.1.value();
            if !visit(K::as_bytes(&key).as_ref(), V::as_bytes(&value).as_ref()) {
                break;
            }
        }
        Ok(())
    }

    fn get(&self, state: &WriteTransaction, key: &[u8]) -> Result<Option<Vec<u8>>, FatalError> {
        let table = self.open(state)?;
        let Some(row) = table.get(K::from_bytes(key))? else { return Ok(None) };
        let value = row.value();
        let bytes = V::as_bytes(&value).as_ref().to_vec();
        Ok(Some(bytes))
    }

    fn set(&self, state: &WriteTransaction, key: &[u8], value: Option<&[u8]>) -> Result<(), FatalError> {
        let mut table = self.open(state)?;
        match value {
            Some(value) => table.insert(K::from_bytes(key), V::from_bytes(value))?,
            None => table.remove(K::from_bytes(key))?,
        };
        Ok(())
    }
}

/// The tables of a group's sharded components, by their names without the namespace.
#[derive(Default)]
pub(crate) struct ShardTables(pub(super) BTreeMap<String, Box<dyn RawTable>>);

impl TableVisitor for ShardTables {
    type Error = Infallible;

    fn table<K: Key + 'static, V: Value + 'static>(
        &mut self,
        definition: TableDefinition<'_, K, V>,
    ) -> Result<(), Infallible> {
        let name = definition.name();
        let short = name.rsplit('/').next().unwrap_or(name).to_owned();
        self.0.insert(short, Box::new(TableName::from(definition)));
        Ok(())
    }
}

impl ShardTables {
    pub(crate) fn new(namespace: &str) -> Self {
        let mut tables = Self::default();
        let Ok(()) = Accounts::new(namespace, Arc::default()).visit_tables(&mut tables);
        let Ok(()) = Audit::new(namespace).visit_tables(&mut tables);
        let Ok(()) = Messages::new(namespace).visit_tables(&mut tables);
        let Ok(()) = Support::new(namespace).visit_tables(&mut tables);
        let Ok(()) = Webhooks::new(namespace).visit_tables(&mut tables);
        tables
    }

    pub(crate) fn table(&self, name: &str) -> Result<&dyn RawTable, FatalError> {
        match self.0.get(name) {
            Some(table) => Ok(&**table),
            None => Err(FatalError::Contradiction { what: format!("no sharded part has the table {name}") }),
        }
    }

    /// Stores a batch's rows. Returns `false`, and changes nothing, if the batch is malformed.
    pub(super) fn store(
        &self,
        state: &WriteTransaction,
        batch: &ShardBatch,
        now_ms: u64,
    ) -> Result<bool, FatalError> {
        let Some(owner) = owner_of(&batch.table) else { return Ok(batch.rows.is_empty()) };
        let table = self.table(&batch.table)?;
        if !batch.rows.iter().all(|(key, value)| table.fits(&key.0, Some(value.0.as_slice()))) {
            return Ok(false);
        }
        let counter = |bytes: &[u8]| field(bytes, 0).map(u64::from_le_bytes);
        for (Blob(key), Blob(value)) in &batch.rows {
            let known =
                if matches!(owner, Owner::Email | Owner::Counter) { table.get(state, key)? } else { None };
            let keeps_known = match known {
                Some(account) if owner == Owner::Email => self.holds_email(state, &account, key, now_ms)?,
                Some(known) => counter(&known) > counter(value),
                None => false,
            };
            if !keeps_known {
                table.set(state, key, Some(value.as_slice()))?;
            }
        }
        Ok(true)
    }

    /// Returns whether an account of this group still holds an e-mail address that the index maps to it.
    fn holds_email(
        &self,
        state: &WriteTransaction,
        id: &[u8],
        email: &[u8],
        now_ms: u64,
    ) -> Result<bool, FatalError> {
        let Some(record) = self.table(ACCOUNTS_TABLE)?.get(state, id)? else { return Ok(false) };
        Ok(!decode::<Account>(&record)?.has_released_email(&String::from_utf8_lossy(email), now_ms))
    }

    /// Deletes rows of a shard. Returns `false`, and changes nothing, if the table or a key is invalid.
    pub(super) fn delete(
        &self,
        state: &WriteTransaction,
        shard: u32,
        name: &str,
        keys: &[Blob],
    ) -> Result<bool, FatalError> {
        let Some(owner) = owner_of(name) else { return Ok(false) };
        let table = self.table(name)?;
        if !keys.iter().all(|key| table.fits(&key.0, None)) {
            return Ok(false);
        }
        for Blob(key) in keys {
            // An account of another shard may have taken the e-mail address since the leader's scan.
            let is_taken = owner == Owner::Email
                && table.get(state, key)?.is_some_and(|id| shard_of_id(&id, 0) != Some(shard));
            if !is_taken {
                table.set(state, key, None)?;
            }
        }
        Ok(true)
    }
}

/// Reads a shard's rows in batches. Every call must get the same snapshot.
pub struct RowReader {
    tables: ShardTables,
    shard: u32,
    /// The tables that remain, with the current one last.
    remaining: Vec<(&'static str, Owner)>,
    /// The last key returned from the current table.
    after: Option<Vec<u8>>,
    /// The ids of the shard's webhook endpoints, loaded by the first call.
    endpoints: Option<BTreeSet<[u8; 16]>>,
}

impl RowReader {
    /// Creates a reader for the rows that the destination needs.
    #[must_use]
    pub fn for_copy(namespace: &str, shard: u32) -> Self {
        let remaining = TABLES.iter().rev().copied().collect();
        Self { tables: ShardTables::new(namespace), shard, remaining, after: None, endpoints: None }
    }

    /// Creates a reader for the rows that a group deletes when it gives up the shard.
    #[must_use]
    pub fn for_deletion(namespace: &str, shard: u32) -> Self {
        let own = TABLES.iter().filter(|(_name, owner)| !matches!(owner, Owner::Group | Owner::Counter));
        Self { remaining: own.copied().collect(), ..Self::for_copy(namespace, shard) }
    }

    /// Returns the next batch, or `None` after the last one. This can scan whole tables, so it may block for long.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn next_batch(&mut self, state: &ReadTransaction) -> Result<Option<ShardBatch>, FatalError> {
        let shard = self.shard;
        let has_shard = |key: &[u8], offset: usize| field::<4>(key, offset) == Some(shard.to_le_bytes());
        if self.endpoints.is_none() {
            let mut ids = BTreeSet::new();
            self.tables.table(ENDPOINTS_TABLE)?.scan(state, None, &mut |key, _value| {
                ids.extend(field::<16>(key, ENDPOINT_ID_OFFSET).filter(|_id| has_shard(key, 0)));
                true
            })?;
            self.endpoints = Some(ids);
        }
        while let Some(&(name, owner)) = self.remaining.last() {
            let endpoints = self.endpoints.as_ref();
            let mut rows = Vec::new();
            let mut bytes = 0;
            let mut is_full = false;
            self.tables.table(name)?.scan(state, self.after.as_deref(), &mut |key, value| {
                let is_included = match owner {
                    Owner::Shard(offset) => has_shard(key, offset),
                    Owner::Id(offset) => shard_of_id(key, offset) == Some(shard),
                    Owner::Endpoint(offset) => {
                        endpoints.zip(field::<16>(key, offset)).is_some_and(|(ids, id)| ids.contains(&id))
                    }
                    Owner::Quota(offset) => {
                        shard == QUOTA_SHARD
                            && key.get(offset).is_some_and(|kind| *kind < FIRST_RECIPIENT_KIND)
                    }
                    Owner::Email => shard_of_id(value, 0) == Some(shard),
                    Owner::Group | Owner::Counter => true,
                };
                if is_included {
                    rows.push((Blob(key.to_vec()), Blob(value.to_vec())));
                    bytes += key.len() + value.len();
                    is_full = rows.len() == BATCH_ROWS_MAX || bytes >= BATCH_BYTES_MAX;
                }
                !is_full
            })?;
            self.after = rows.last().filter(|_last| is_full).map(|(key, _value)| key.0.clone());
            if !is_full {
                self.remaining.pop();
            }
            if !rows.is_empty() {
                return Ok(Some(ShardBatch { table: name.to_owned(), rows, answers: Vec::new() }));
            }
        }
        Ok(None)
    }
}
