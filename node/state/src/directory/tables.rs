//! The directory's tables.

use std::ops::Bound;
use std::sync::Arc;

use marquee_ledger::store::record::{decode, encode};
use marquee_ledger::{FatalError, OrganizationId};
use marquee_replication::{GroupId, NodeId};
use redb::{ReadTransaction, ReadableTable, Table};
use serde::Serialize;
use serde::de::DeserializeOwned;

use super::command::Change;
use super::entity::{GroupRecord, JoinTokenRecord, NodeRecord, Placement, ShardMap, TokenHash};
use super::erased_people::ErasedPersonRecord;
use super::named_record::NamedRecord;
use crate::tables::{RecordBytes, TableName, tables};

const LAST_NODE_KEY: &str = "last_node";
const LAST_VENUE_KEY: &str = "last_venue";

tables! {
    TableNames, Tables;

    /// Node id → [`NodeRecord`].
    pub(super) nodes: "directory_nodes", u64 => RecordBytes, as RecordTable;
    /// Group id → [`GroupRecord`].
    pub(super) groups: "directory_groups", u64 => RecordBytes, as RecordTable;
    /// Venue number → [`Placement`].
    pub(super) placements: "directory_placements", u64 => RecordBytes, as RecordTable;
    /// 0 → [`ShardMap`].
    shards: "directory_shards", u64 => RecordBytes, as RecordTable;
    /// Node id → [`ConfinedOffice`](super::ConfinedOffice).
    pub(super) offices: "directory_offices", u64 => RecordBytes, as RecordTable;
    /// Credential id → [`EdgeCredentialRecord`](super::EdgeCredentialRecord).
    pub(super) edges: "directory_edges", u64 => RecordBytes, as RecordTable;
    /// 0 → [`PlacementRules`](super::PlacementRules).
    pub(super) rules: "directory_rules", u64 => RecordBytes, as RecordTable;
    /// Group id → the same id.
    pub(super) retired: "directory_retired", u64 => RecordBytes, as RecordTable;
    /// Kind and number → [`SigningKeyRecord`](super::SigningKeyRecord).
    pub(super) keys: "directory_keys", u64 => RecordBytes, as RecordTable;
    /// Hash of the secret → [`JoinTokenRecord`].
    tokens: "directory_tokens", &'static [u8; 32] => RecordBytes;
    /// `last_node`, `last_venue` → the last number issued.
    meta: "directory_meta", &'static str => u64;
    /// Name → [`NamedRecord`]. Only commands from feature level 14 on open it.
    records: "directory_records", &'static str => RecordBytes, on demand;
}

impl Tables<'_> {
    pub(super) fn named_record(&self, name: &str) -> Result<NamedRecord, FatalError> {
        read_named_record(&self.records.open()?, name)
    }

    pub(super) fn put_named_record(&mut self, name: &str, record: &NamedRecord) -> Result<(), FatalError> {
        self.records.open()?.insert(name, encode(record).as_slice())?;
        Ok(())
    }

    pub(super) fn next_node_id(&mut self) -> Result<NodeId, FatalError> {
        Ok(NodeId(self.increment_counter(LAST_NODE_KEY)?))
    }

    pub(super) fn skip_node_ids(&mut self, through: NodeId) -> Result<(), FatalError> {
        let last = self.meta.get(LAST_NODE_KEY)?.map_or(0, |last| last.value());
        self.meta.insert(LAST_NODE_KEY, last.max(through.0))?;
        Ok(())
    }

    pub(super) fn next_venue_number(&mut self) -> Result<u32, FatalError> {
        // The number of venues will never exceed 32 bits.
        Ok(self.increment_counter(LAST_VENUE_KEY)? as u32)
    }

    pub(super) fn skip_venue_numbers(&mut self, through: u32) -> Result<(), FatalError> {
        let last = self.meta.get(LAST_VENUE_KEY)?.map_or(0, |last| last.value());
        self.meta.insert(LAST_VENUE_KEY, last.max(through.into()))?;
        Ok(())
    }

    fn increment_counter(&mut self, name: &'static str) -> Result<u64, FatalError> {
        let last = self.meta.get(name)?.map_or(0, |last| last.value());
        self.meta.insert(name, last + 1)?;
        Ok(last + 1)
    }

    pub(super) fn token(&self, hash: &TokenHash) -> Result<Option<JoinTokenRecord>, FatalError> {
        self.tokens.get(hash)?.map(|record| decode(record.value())).transpose()
    }

    pub(super) fn put_token(&mut self, hash: &TokenHash, token: &JoinTokenRecord) -> Result<(), FatalError> {
        self.tokens.insert(hash, encode(token).as_slice())?;
        Ok(())
    }

    /// Deletes tokens that expired before `before_ms`.
    pub(super) fn remove_expired_tokens(&mut self, before_ms: u64) -> Result<(), FatalError> {
        let mut broken = None;
        self.tokens.retain(|_hash, record| match decode::<JoinTokenRecord>(record) {
            Ok(token) => token.expires_ms >= before_ms,
            Err(error) => {
                broken = Some(error);
                true
            }
        })?;
        broken.map_or(Ok(()), Err)
    }

    /// Clears the key that lets a node retry its join.
    pub(super) fn clear_join_retry_key(&mut self, node: NodeId) -> Result<(), FatalError> {
        let mut joined = None;
        for row in self.tokens.range::<&TokenHash>(..)? {
            let (hash, record) = row?;
            let token: JoinTokenRecord = decode(record.value())?;
            if token.used_by == Some(node) && token.newcomer.is_some() {
                joined = Some((*hash.value(), token));
            }
        }
        let Some((hash, token)) = joined else { return Ok(()) };
        self.put_token(&hash, &JoinTokenRecord { newcomer: None, ..token })
    }

    pub(super) fn shards(&self) -> Result<ShardMap, FatalError> {
        Ok(self.shards.get(0)?.unwrap_or_default())
    }

    pub(super) fn put_shards(&mut self, shards: &ShardMap) -> Result<(), FatalError> {
        self.shards.put(0, shards)
    }
}

/// A table of records by number.
pub(super) struct RecordTable<'t>(Table<'t, u64, RecordBytes>);

impl RecordTable<'_> {
    pub(super) fn get<T: DeserializeOwned>(&self, id: u64) -> Result<Option<T>, FatalError> {
        self.0.get(id)?.map(|record| decode(record.value())).transpose()
    }

    pub(super) fn put<T: Serialize>(&mut self, id: u64, record: &T) -> Result<(), FatalError> {
        self.0.insert(id, encode(record).as_slice())?;
        Ok(())
    }

    pub(super) fn all<T: DeserializeOwned>(&self) -> Result<Vec<T>, FatalError> {
        read_records(&self.0)
    }
}

fn read_named_record(
    table: &impl ReadableTable<&'static str, RecordBytes>,
    name: &str,
) -> Result<NamedRecord, FatalError> {
    table.get(name)?.map_or_else(|| Ok(NamedRecord::default()), |record| decode(record.value()))
}

fn read_records<T: DeserializeOwned>(
    table: &impl ReadableTable<u64, RecordBytes>,
) -> Result<Vec<T>, FatalError> {
    let mut records = Vec::new();
    for row in table.range::<u64>(..)? {
        records.push(decode(row?.1.value())?);
    }
    Ok(records)
}

/// A read-only view of the directory as of one commit.
pub struct Snapshot<'t> {
    state: &'t ReadTransaction,
    names: TableNames,
}

impl<'t> Snapshot<'t> {
    /// Creates a view of the directory in the group with this namespace.
    #[must_use]
    pub fn new(state: &'t ReadTransaction, namespace: &str) -> Self {
        Self { state, names: TableNames::new(namespace) }
    }

    /// Looks up a node by id.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn node(&self, id: NodeId) -> Result<Option<NodeRecord>, FatalError> {
        self.read_record(&self.names.nodes, id.0)
    }

    /// Looks up a group by id.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn group(&self, id: GroupId) -> Result<Option<GroupRecord>, FatalError> {
        self.read_record(&self.names.groups, id.0)
    }

    /// Looks up a named record. One that does not exist has version 0.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn named_record(&self, name: &str) -> Result<NamedRecord, FatalError> {
        let table = self.names.records.read(self.state)?;
        table.map_or_else(|| Ok(NamedRecord::default()), |table| read_named_record(&table, name))
    }

    /// Returns up to `limit` of a seller's erased people that follow `after`, in the order of their records' names.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn erased_people(
        &self,
        seller: OrganizationId,
        after: Option<ErasedPersonRecord>,
        limit: usize,
    ) -> Result<Vec<ErasedPersonRecord>, FatalError> {
        let mut records = Vec::new();
        let Some(table) = self.names.records.read(self.state)? else { return Ok(records) };
        let start = after.unwrap_or(ErasedPersonRecord { seller, hash: 0, day: 0 }).name();
        let end = ErasedPersonRecord { seller, hash: u128::MAX, day: u64::MAX }.name();
        for row in
            table.range::<&str>((Bound::Excluded(start.as_str()), Bound::Included(end.as_str())))?.take(limit)
        {
            records.extend(ErasedPersonRecord::from_name(row?.0.value()));
        }
        Ok(records)
    }

    /// Returns all records as change events.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn all_as_changes(&self) -> Result<Vec<Change>, FatalError> {
        let mut all = Vec::new();
        self.for_each_record(&self.names.offices, |office| all.push(Change::Office(Arc::new(office))))?;
        self.for_each_record(&self.names.edges, |edge| all.push(Change::EdgeCredential(Arc::new(edge))))?;
        self.for_each_record(&self.names.rules, |rules| all.push(Change::Rules(Arc::new(rules))))?;
        self.for_each_record(&self.names.retired, |group| all.push(Change::Retired(group)))?;
        self.for_each_record(&self.names.keys, |key| all.push(Change::SigningKey(key)))?;
        self.for_each_record(&self.names.nodes, |node| all.push(Change::Node(Arc::new(node))))?;
        self.for_each_record(&self.names.groups, |group| all.push(Change::Group(Arc::new(group))))?;
        self.for_each_record(&self.names.placements, |placement| all.push(Change::Placement(placement)))?;
        self.for_each_record(&self.names.shards, |shards| all.push(Change::Shards(Arc::new(shards))))?;
        Ok(all)
    }

    fn for_each_record<T: DeserializeOwned>(
        &self,
        table: &TableName<u64, RecordBytes>,
        take: impl FnMut(T),
    ) -> Result<(), FatalError> {
        let Some(table) = table.read(self.state)? else { return Ok(()) };
        read_records(&table)?.into_iter().for_each(take);
        Ok(())
    }

    /// Returns a venue's placement.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn placement(&self, venue: u32) -> Result<Option<Placement>, FatalError> {
        self.read_record(&self.names.placements, u64::from(venue))
    }

    /// Returns the owners of the account shards.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn shards(&self) -> Result<ShardMap, FatalError> {
        Ok(self.read_record(&self.names.shards, 0)?.unwrap_or_default())
    }

    // Treat a missing table as empty: the group has never been opened.
    fn read_record<T: DeserializeOwned>(
        &self,
        table: &TableName<u64, RecordBytes>,
        id: u64,
    ) -> Result<Option<T>, FatalError> {
        let Some(table) = table.read(self.state)? else { return Ok(None) };
        table.get(id)?.map(|record| decode(record.value())).transpose()
    }
}
