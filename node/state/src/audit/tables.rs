//! The tables of the audit log.
//!
//! The tables are created with the first command, so a group below feature level 11 has none.

use std::collections::BTreeSet;

use marquee_ledger::store::record::{decode, encode};
use marquee_ledger::{FatalError, OrganizationId};
use redb::{ReadTransaction, ReadableTable, WriteTransaction};

use super::RETENTION_MS;
use super::entity::{AuditCursor, AuditEntry, AuditFilter, AuditPage};
use crate::tables::{RecordBytes, tables};

/// The maximum number of entries that one search reads.
const SCANNED_MAX: usize = 10_000;

type EntryKey = (u128, u64, u128);
type IdKey = (u128, u128);
type AgeKey = (u64, u128, u128);

tables! {
    TableNames, Tables;

    /// Log, time, entry id → [`AuditEntry`].
    entries: "audit_entries", EntryKey => RecordBytes;
    /// Log, entry id. Detects replays.
    ids: "audit_ids", IdKey => ();
    /// Time, log, entry id. Indexes all entries by age, for expiry.
    ages: "audit_ages", AgeKey => ();
}

impl TableNames {
    /// Returns the shards that have entries, with one lookup per log. Creates no table.
    pub(super) fn shards(&self, state: &WriteTransaction) -> Result<BTreeSet<u32>, FatalError> {
        let mut shards = BTreeSet::new();
        if !self.ids.exists(state)? {
            return Ok(shards);
        }
        let ids = self.ids.open(state)?;
        let mut before = u128::MAX;
        while let Some(row) = ids.range(..(before, 0_u128))?.next_back() {
            before = row?.0.value().0;
            shards.insert(OrganizationId(before).partition());
        }
        Ok(shards)
    }
}

impl Tables<'_> {
    /// Adds an entry, unless the log has one with the same id.
    pub(super) fn add(&mut self, log: OrganizationId, entry: &AuditEntry) -> Result<(), FatalError> {
        let is_new = self.ids.insert((log.0, entry.id), ())?.is_none();
        if is_new {
            self.entries.insert((log.0, entry.at_ms, entry.id), encode(entry).as_slice())?;
            self.ages.insert((entry.at_ms, log.0, entry.id), ())?;
        }
        Ok(())
    }

    /// Deletes up to `limit` entries that are older than `cutoff_ms`. Returns whether there were any.
    pub(super) fn delete_before(&mut self, cutoff_ms: u64, limit: usize) -> Result<bool, FatalError> {
        let mut expired = Vec::new();
        for row in self.ages.range(..(cutoff_ms, 0_u128, 0_u128))?.take(limit) {
            expired.push(row?.0.value());
        }
        for &(at_ms, log, id) in &expired {
            self.entries.remove((log, at_ms, id))?;
            self.ids.remove((log, id))?;
            self.ages.remove((at_ms, log, id))?;
        }
        Ok(!expired.is_empty())
    }
}

/// A read-only view of a group's audit logs as of one commit.
pub struct Snapshot<'s> {
    state: &'s ReadTransaction,
    names: TableNames,
}

impl<'s> Snapshot<'s> {
    /// Creates a view of the group with this namespace.
    #[must_use]
    pub fn new(state: &'s ReadTransaction, namespace: &str) -> Self {
        Self { state, names: TableNames::new(namespace) }
    }

    /// Returns up to `limit` matching entries that precede `before` and have not expired, newest first.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn search(
        &self,
        log: OrganizationId,
        filter: &AuditFilter,
        before: Option<AuditCursor>,
        limit: usize,
        now_ms: u64,
    ) -> Result<AuditPage, FatalError> {
        let start: AuditCursor = (filter.from_ms.max(now_ms.saturating_sub(RETENTION_MS)), 0);
        let period_end: AuditCursor = (filter.until_ms.unwrap_or(u64::MAX), 0);
        let end = before.map_or(period_end, |before| before.min(period_end));
        let table = self.names.entries.read(self.state)?;
        let Some(table) = table.filter(|_table| start < end) else { return Ok(AuditPage::default()) };
        let mut entries = Vec::new();
        let mut last = end;
        for (scanned, row) in table.range((log.0, start.0, start.1)..(log.0, end.0, end.1))?.rev().enumerate()
        {
            if entries.len() >= limit || scanned == SCANNED_MAX {
                return Ok(AuditPage { entries, next: Some(last) });
            }
            let entry: AuditEntry = decode(row?.1.value())?;
            last = (entry.at_ms, entry.id);
            if filter.matches(&entry) {
                entries.push(entry);
            }
        }
        Ok(AuditPage { entries, next: None })
    }
}
