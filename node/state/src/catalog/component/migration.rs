//! Applies the steps of a venue migration; see [`migration`](crate::catalog::migration).

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use marquee_ledger::operations::migration::{MigrationAction, MigrationPhase, MigrationState, MigrationStep};
use marquee_ledger::store::record;
use marquee_ledger::{AccountId, FatalError, HallId};

use super::{ApplyContext, ApplyError};
use crate::catalog::command::{Change, Outcome, Refusal};
use crate::catalog::entity::{EntityMetadata, Hall, Performance, Venue};
use crate::catalog::migration::{
    self, CatalogRecord, Manifest, MigrationStage, MigrationStatus, RecordId, RecordKind, hash_record,
    venue_number_of,
};
use crate::catalog::seat_map::SeatMap;
use crate::catalog::tables::EntityKind;

impl ApplyContext<'_, '_> {
    pub(super) fn apply_migration_step(
        &mut self,
        step: &migration::CatalogMigrationStep,
    ) -> Result<Outcome, ApplyError> {
        let venue = step.ledger.venue;
        match &step.ledger.act {
            MigrationAction::Prepare
            | MigrationAction::Depart { .. }
            | MigrationAction::Stay
            | MigrationAction::Yield { .. } => self.forward_step_to_ledger(step),
            // These steps affect only orders, not catalog entities.
            MigrationAction::Judge { .. }
            | MigrationAction::Late { .. }
            | MigrationAction::Withdraw { .. }
            | MigrationAction::Close { .. }
            | MigrationAction::Adopt(_) => self.forward_step_to_ledger(step),
            MigrationAction::Await { .. } => {
                let is_left = match self.migrations.get(&venue).map(|migration| migration.stage) {
                    Some(MigrationStage::Gone) | None => !self.tables.venue_record_ids(venue)?.is_empty(),
                    Some(MigrationStage::Owned | MigrationStage::Frozen | MigrationStage::Arriving) => false,
                };
                if is_left {
                    return Err(leftover_data_refusal());
                }
                self.forward_step_to_ledger(step)
            }
            MigrationAction::Arrive(piece) => {
                validate_records(venue, &step.items)?;
                let outcome = self.forward_step_to_ledger(step)?;
                // Ignore a redelivered earlier chunk, which could overwrite newer records.
                if let Outcome::Transferred(marquee_ledger::Outcome::Stands(MigrationState {
                    stage: MigrationPhase::Arriving(arrival),
                    ..
                })) = &outcome
                    && arrival.pieces == piece.number + 1
                {
                    self.put_records(&step.items)?;
                }
                Ok(outcome)
            }
            MigrationAction::Settle(_) => self.take_ownership(step),
            MigrationAction::Forget { limit } => {
                self.purge_venue(&step.ledger, *limit, |limit| MigrationAction::Forget { limit })
            }
            MigrationAction::Discard { limit } => {
                self.purge_venue(&step.ledger, *limit, |limit| MigrationAction::Discard { limit })
            }
        }
    }

    /// Applies the step to the ledger, and mirrors the ledger's resulting migration status.
    fn forward_step_to_ledger(
        &mut self,
        step: &migration::CatalogMigrationStep,
    ) -> Result<Outcome, ApplyError> {
        let outcome = self.sales.ask(marquee_ledger::Command::Transfer(Box::new(step.ledger.clone())))?;
        let outcome = outcome.map_err(Refusal::Sale)?;
        if let marquee_ledger::Outcome::Stands(standing) = &outcome {
            self.set_migration_status(step.ledger.venue, status_from_ledger(*standing))?;
        }
        Ok(Outcome::Transferred(outcome))
    }

    fn set_migration_status(&mut self, venue: u32, migration: MigrationStatus) -> Result<(), FatalError> {
        let before = self.migrations.insert(venue, migration);
        if before != Some(migration) {
            self.tables.put_migration(venue, migration)?;
        }
        if before.is_some_and(|before| before.stage == MigrationStage::Frozen)
            && migration.stage == MigrationStage::Owned
        {
            // The venue stays here. Republish it, because replicas opened during the freeze did not publish
            // it.
            for name in self.tables.venue_record_ids(venue)? {
                self.publish_record(name)?;
            }
        }
        Ok(())
    }

    fn take_ownership(&mut self, step: &migration::CatalogMigrationStep) -> Result<Outcome, ApplyError> {
        let venue = step.ledger.venue;
        let stage = self.migrations.get(&venue).map(|migration| migration.stage);
        if let (Some(MigrationStage::Frozen), Some(manifest)) = (stage, &step.manifest) {
            // The source takes the venue back, and still has all its records.
            let outcome = self.forward_step_to_ledger(step)?;
            self.continue_counters_from(manifest)?;
            return Ok(outcome);
        }
        let is_arriving = stage == Some(MigrationStage::Arriving);
        let Some(manifest) = step.manifest.as_ref().filter(|_manifest| is_arriving) else {
            // An arriving venue needs a manifest. In any other stage, this group has already taken ownership
            // or never will, and the ledger's answer distinguishes the two cases.
            if is_arriving {
                return Err(incomplete_refusal());
            }
            return self.forward_step_to_ledger(step);
        };
        validate_records(venue, &step.items)?;
        self.check_manifest(manifest, &step.items)?;
        let outcome = self.forward_step_to_ledger(step)?;
        // No refusals past this point.
        self.put_records(&step.items)?;
        let wanted: BTreeSet<RecordId> = manifest.items.iter().map(|(name, _hash)| *name).collect();
        for name in self.tables.venue_record_ids(venue)? {
            if !wanted.contains(&name) {
                self.remove_record(name)?;
            }
        }
        self.continue_counters_from(manifest)?;
        for (name, _hash) in &manifest.items {
            self.publish_record(*name)?;
        }
        Ok(outcome)
    }

    fn continue_counters_from(&mut self, manifest: &Manifest) -> Result<(), FatalError> {
        self.tables.raise_counter(manifest.counter)?;
        // Give future change events higher sequence numbers than any from the venue's previous group.
        let lead = (manifest.stamp + 1).saturating_sub(self.at_index);
        if lead > *self.news_lead {
            *self.news_lead = lead;
            self.tables.put_change_stamp_offset(lead)?;
        }
        Ok(())
    }

    /// Refuses unless every record in the manifest is already stored or is included in `along`.
    fn check_manifest(&self, manifest: &Manifest, along: &[CatalogRecord]) -> Result<(), ApplyError> {
        let along: BTreeMap<RecordId, &CatalogRecord> = along.iter().map(|item| (item.name, item)).collect();
        for (name, hash) in &manifest.items {
            let has_it = match along.get(name) {
                Some(item) => name.kind == RecordKind::Map || hash_record(&item.record.0) == *hash,
                None => {
                    let record = self.tables.raw_record(*name)?;
                    record.is_some_and(|record| name.kind == RecordKind::Map || hash_record(&record) == *hash)
                }
            };
            if !has_it {
                return Err(incomplete_refusal());
            }
        }
        Ok(())
    }

    /// Deletes or skips up to `limit` rows. If the result counts fewer, the venue has none left. `action` builds the
    /// step's action with another limit.
    fn purge_venue(
        &mut self,
        step: &MigrationStep,
        limit: u32,
        action: fn(u32) -> MigrationAction,
    ) -> Result<Outcome, ApplyError> {
        let venue = step.venue;
        let epoch = step.epoch;
        let with_limit = |limit| MigrationStep { venue, epoch, act: action(limit) };
        // With a limit of 0, the ledger only checks the step and marks the venue as leaving.
        let mut count = self.purge_ledger(with_limit(if self.bounds_cleanup { 0 } else { limit }))?;
        self.set_migration_status(venue, MigrationStatus { epoch, stage: MigrationStage::Gone })?;
        if self.bounds_cleanup {
            // The ledger finishes last, because a new leader resumes the deletion only while the ledger has not.
            count = self.purge_next_records(venue, limit)?;
            if count < limit {
                count += self.purge_ledger(with_limit(limit - count))?;
            }
        } else if count < limit {
            for name in self.tables.venue_record_ids(venue)?.into_iter().take((limit - count) as usize) {
                self.remove_record(name)?;
                count += 1;
            }
        }
        Ok(Outcome::Transferred(marquee_ledger::Outcome::Treated { count }))
    }

    fn purge_ledger(&mut self, step: MigrationStep) -> Result<u32, ApplyError> {
        let ledger = self.sales.ask(marquee_ledger::Command::Transfer(Box::new(step)))?;
        let marquee_ledger::Outcome::Treated { count } = ledger.map_err(Refusal::Sale)? else {
            return Err(FatalError::Contradiction {
                what: "rows go, and the ledger answers otherwise".to_owned(),
            }
            .into());
        };
        Ok(count)
    }

    /// Reads up to `limit` of the group's records from the venue's cursor on, and deletes those of the venue.
    /// Returns the number read.
    fn purge_next_records(&mut self, venue: u32, limit: u32) -> Result<u32, FatalError> {
        let start = RecordId { kind: RecordKind::Venue, id: 0, version: 0 };
        let mut cursor = self.tables.purge_cursor(venue)?.unwrap_or(start);
        let mut count = 0;
        while count < limit {
            let Some(name) = self.tables.next_record_id(cursor)? else { break };
            count += 1;
            if venue_number_of(name.id) == venue {
                self.remove_record(name)?;
                cursor = name;
            } else {
                cursor = RecordId { kind: name.kind, id: name.id.saturating_add(1), version: 0 };
            }
        }
        self.tables.put_purge_cursor(venue, cursor)?;
        Ok(count)
    }

    fn put_records(&mut self, items: &[CatalogRecord]) -> Result<(), FatalError> {
        for CatalogRecord { name, record } in items {
            self.unindex_record(*name)?;
            self.tables.put_raw_record(*name, Some(&record.0))?;
            self.index_record(*name)?;
        }
        Ok(())
    }

    fn remove_record(&mut self, name: RecordId) -> Result<(), FatalError> {
        self.unindex_record(name)?;
        self.tables.put_raw_record(name, None)
    }

    /// Indexes a record under its parents, and under its external key unless that key is already taken in
    /// this group.
    fn index_record(&mut self, name: RecordId) -> Result<(), FatalError> {
        let Some((kind, stamp, parents)) = self.record_relations(name)? else { return Ok(()) };
        for parent in parents {
            self.tables.link_child(parent, name.id)?;
        }
        let (owner, key) = owner_and_key(&stamp);
        if let Some(key) = key
            && self.tables.id_by_external_key(owner, kind, key)?.is_none()
        {
            self.tables.put_external_key(owner, kind, Some(key), name.id)?;
        }
        Ok(())
    }

    fn unindex_record(&mut self, name: RecordId) -> Result<(), FatalError> {
        let Some((kind, stamp, parents)) = self.record_relations(name)? else { return Ok(()) };
        for parent in parents {
            self.tables.unlink_child(parent, name.id)?;
        }
        let (owner, key) = owner_and_key(&stamp);
        if let Some(key) = key
            && self.tables.id_by_external_key(owner, kind, key)? == Some(name.id)
        {
            self.tables.remove_external_key(owner, kind, Some(key))?;
        }
        Ok(())
    }

    /// Returns a stored record's kind, metadata and parent ids.
    fn record_relations(
        &self,
        name: RecordId,
    ) -> Result<Option<(EntityKind, EntityMetadata, Vec<u128>)>, FatalError> {
        let Some(item) = self.tables.raw_record(name)? else { return Ok(None) };
        Ok(Some(match name.kind {
            RecordKind::Map => return Ok(None),
            RecordKind::Venue => (EntityKind::Venue, record::decode::<Venue>(&item)?.stamp, Vec::new()),
            RecordKind::Hall => {
                let hall: Hall = record::decode(&item)?;
                (EntityKind::Hall, hall.stamp, vec![hall.venue.0])
            }
            RecordKind::Performance => {
                let shown: Performance = record::decode(&item)?;
                (EntityKind::Performance, shown.stamp, vec![shown.event.0, shown.hall.0])
            }
        }))
    }

    fn publish_record(&mut self, name: RecordId) -> Result<(), FatalError> {
        let Some(item) = self.tables.raw_record(name)? else { return Ok(()) };
        self.changes.push(match name.kind {
            RecordKind::Venue => Change::Venue(Arc::new(record::decode(&item)?)),
            RecordKind::Hall => Change::Hall(Arc::new(record::decode(&item)?)),
            RecordKind::Map => {
                let map: SeatMap = record::decode(&item)?;
                Change::SeatMap(HallId(name.id), name.version, Arc::new(map))
            }
            RecordKind::Performance => Change::Performance(Arc::new(record::decode(&item)?)),
        });
        Ok(())
    }
}

/// Refuses records that are malformed or belong to another venue.
fn validate_records(venue: u32, items: &[CatalogRecord]) -> Result<(), Refusal> {
    for CatalogRecord { name, record } in items {
        let bytes = &record.0;
        let is_sound = match name.kind {
            RecordKind::Venue => record::decode::<Venue>(bytes).is_ok_and(|venue| venue.id.0 == name.id),
            RecordKind::Hall => record::decode::<Hall>(bytes).is_ok_and(|hall| hall.id.0 == name.id),
            RecordKind::Map => record::decode::<SeatMap>(bytes).is_ok(),
            RecordKind::Performance => {
                record::decode::<Performance>(bytes).is_ok_and(|shown| shown.id.0 == name.id)
            }
        };
        if !is_sound || venue_number_of(name.id) != venue {
            return Err(Refusal::Invalid("a record on the move is not one of the venue's".to_owned()));
        }
    }
    Ok(())
}

const fn status_from_ledger(standing: MigrationState) -> MigrationStatus {
    let stage = match standing.stage {
        MigrationPhase::Owned | MigrationPhase::Copied(_) => MigrationStage::Owned,
        MigrationPhase::Departed(_) => MigrationStage::Frozen,
        MigrationPhase::Arriving(_) => MigrationStage::Arriving,
        MigrationPhase::Leaving | MigrationPhase::Gone | MigrationPhase::Yielded(_) => MigrationStage::Gone,
    };
    let epoch = match standing.ownership_epoch() {
        Some(epoch) => epoch,
        None => standing.epoch,
    };
    MigrationStatus { epoch, stage }
}

fn owner_and_key(stamp: &EntityMetadata) -> (AccountId, Option<&str>) {
    (stamp.owner, stamp.key.as_deref())
}

fn incomplete_refusal() -> ApplyError {
    Refusal::Sale(marquee_ledger::Refusal::Incomplete).into()
}

fn leftover_data_refusal() -> ApplyError {
    Refusal::Sale(marquee_ledger::Refusal::LeftOver).into()
}
