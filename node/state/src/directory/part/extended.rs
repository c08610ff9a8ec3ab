//! Applies the directory's extended commands.

use std::sync::Arc;

use bytes::Bytes;
use marquee_ledger::FatalError;

use super::{ApplyContext, ApplyError, Directory};
use crate::apply_error::split_refusal;
use crate::directory::tables::Tables;
use crate::directory::{
    Change, ExtendedCommand, ExtendedOutcome, ExtendedRefusal, ExtendedResult, NamedRecord, Outcome,
};
use crate::part::EntryContext;

impl Directory {
    pub(crate) fn apply_extended(
        &self,
        entry: &EntryContext<'_>,
        command: &ExtendedCommand,
        changes: &mut Vec<Change>,
    ) -> Result<ExtendedResult, FatalError> {
        let EntryContext { state, at, level, residents, .. } = *entry;
        let tables = Tables::open(state, &self.names)?;
        let mut context = ApplyContext { tables, now_ms: at.now_ms, level, residents, changes };
        let result = split_refusal(context.apply_extended(command))?;
        Ok(result.map_err(ExtendedRefusal::Base).flatten())
    }
}

impl ApplyContext<'_, '_> {
    fn apply_extended(&mut self, command: &ExtendedCommand) -> Result<ExtendedResult, ApplyError> {
        match command {
            ExtendedCommand::PutRecord { name, expected_version, value } => {
                self.put_named_record(name, *expected_version, value)
            }
            ExtendedCommand::ApplyAndPutRecord { name, expected_version, value, unchanged, command } => {
                let mut is_current = self.tables.named_record(name)?.version == *expected_version;
                for record in unchanged {
                    is_current &= self.is_unchanged(record)?;
                }
                if !is_current {
                    return Ok(Err(ExtendedRefusal::VersionConflict));
                }
                self.apply(command)?;
                // No refusals past this point.
                self.put_named_record(name, *expected_version, value)
            }
            ExtendedCommand::IssueReenrollmentToken { hash, expires_ms, venues } => {
                Ok(Ok(ExtendedOutcome::Base(self.issue_office_token(hash, *expires_ms, venues)?)))
            }
            ExtendedCommand::ReenrollOffice { token, facts, keys, claims } => {
                self.reenroll_office(token, facts, *keys, claims)
            }
            ExtendedCommand::TakeBackVenue { venue, epoch, by, base } => {
                Ok(Ok(ExtendedOutcome::Base(self.take_back_venue(*venue, *epoch, *by, *base)?)))
            }
            ExtendedCommand::RecoverRecords { last_node, records } => {
                self.tables.skip_node_ids(*last_node)?;
                for record in records {
                    self.recover_record(record)?;
                }
                Ok(Ok(ExtendedOutcome::Base(Outcome::Done)))
            }
        }
    }

    fn recover_record(&mut self, record: &Change) -> Result<(), FatalError> {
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

    fn put_named_record(
        &mut self,
        name: &str,
        expected_version: u64,
        value: &Bytes,
    ) -> Result<ExtendedResult, ApplyError> {
        let current = self.tables.named_record(name)?;
        let version = expected_version.saturating_add(1);
        if current.version == expected_version {
            let record = NamedRecord { version, changed_ms: self.now_ms, value: value.clone() };
            self.tables.put_named_record(name, &record)?;
        } else if current.version != version || current.value != *value {
            return Ok(Err(ExtendedRefusal::VersionConflict));
        }
        Ok(Ok(ExtendedOutcome::Base(Outcome::Done)))
    }
}
