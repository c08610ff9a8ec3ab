//! Writes named records, and the records that a recovery brings back.

use std::sync::Arc;

use bytes::Bytes;
use marquee_ledger::FatalError;

use super::{ApplyContext, ApplyError};
use crate::directory::{Change, NamedRecord, Outcome, Refusal};

impl ApplyContext<'_, '_> {
    /// Checks that a named record has this version, and that the other records have these values.
    pub(super) fn check_unchanged(
        &self,
        name: &str,
        version: u64,
        records: &[Change],
    ) -> Result<(), ApplyError> {
        let mut is_current = self.tables.named_record(name)?.version == version;
        for record in records {
            is_current &= self.is_unchanged(record)?;
        }
        if is_current { Ok(()) } else { Err(Refusal::VersionConflict.into()) }
    }

    pub(super) fn recover_record(&mut self, record: &Change) -> Result<(), FatalError> {
        match record {
            Change::Node(node) => self.tables.nodes.put(node.id.0, &**node)?,
            Change::Group(group) => self.tables.groups.put(group.id.0, &**group)?,
            Change::Placement(placement) => {
                self.tables.placements.put(u64::from(placement.venue), placement)?
            }
            Change::Shards(shards) => return self.put_shards((**shards).clone()),
            Change::Rules(rules) => self.tables.rules.put(0, &**rules)?,
            Change::Office(office) => self.tables.offices.put(office.node.0, &**office)?,
            Change::EdgeCredential(edge) => self.tables.edges.put(edge.id(), &**edge)?,
            Change::Retired(group) => self.tables.retired.put(group.0, group)?,
            Change::SigningKey(key) => self.tables.keys.put(key.kind.record_id(key.number), key)?,
        }
        self.changes.push(record.clone());
        Ok(())
    }

    fn is_unchanged(&self, record: &Change) -> Result<bool, FatalError> {
        let tables = &self.tables;
        let stored = match record {
            Change::Node(node) => tables.nodes.get(node.id.0)?.map(Arc::new).map(Change::Node),
            Change::Group(group) => tables.groups.get(group.id.0)?.map(Arc::new).map(Change::Group),
            Change::Placement(placement) => {
                tables.placements.get(placement.venue.into())?.map(Change::Placement)
            }
            Change::Shards(_) => Some(Change::Shards(Arc::new(tables.shards()?))),
            Change::Rules(_) => Some(Change::Rules(Arc::new(tables.rules.get(0)?.unwrap_or_default()))),
            Change::Office(_) | Change::EdgeCredential(_) | Change::Retired(_) | Change::SigningKey(_) => {
                None
            }
        };
        Ok(stored.as_ref() == Some(record))
    }

    pub(super) fn put_named_record(
        &mut self,
        name: &str,
        expected_version: u64,
        value: &Bytes,
    ) -> Result<Outcome, ApplyError> {
        let current = self.tables.named_record(name)?;
        let version = expected_version.saturating_add(1);
        if current.version == expected_version {
            let record = NamedRecord { version, changed_ms: self.now_ms, value: value.clone() };
            self.tables.put_named_record(name, &record)?;
        } else if current.version != version || current.value != *value {
            return Err(Refusal::VersionConflict.into());
        }
        Ok(Outcome::Done)
    }
}
