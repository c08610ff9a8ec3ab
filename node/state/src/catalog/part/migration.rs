//! Applies the steps of a venue migration; see [`migration`](crate::catalog::migration).

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use marquee_ledger::migration::{Act, Stage, Standing};
use marquee_ledger::{AccountId, Broken, HallId, record};

use super::{Step, Stop};
use crate::catalog::command::{Change, Outcome, Refusal};
use crate::catalog::entity::{Hall, Performance, Stamp, Venue};
use crate::catalog::migration::{
    self, Item, ItemKind, ItemName, Manifest, Migration, MigrationStage, hash_of, owner_in,
};
use crate::catalog::seat_map::SeatMap;
use crate::catalog::tables::EntityKind;

impl Step<'_, '_> {
    pub(super) fn transfer(&mut self, step: &migration::Step) -> Result<Outcome, Stop> {
        let venue = step.ledger.venue;
        match &step.ledger.act {
            Act::Prepare | Act::Depart { .. } | Act::Stay | Act::Yield { .. } => self.follow(step),
            // These steps affect only orders, not catalog entities.
            Act::Judge { .. }
            | Act::Late { .. }
            | Act::Withdraw { .. }
            | Act::Close { .. }
            | Act::Adopt(_) => self.follow(step),
            Act::Await { .. } => {
                let is_left = match self.migrations.get(&venue).map(|migration| migration.stage) {
                    Some(MigrationStage::Gone) | None => !self.tables.items(venue)?.is_empty(),
                    Some(MigrationStage::Owned | MigrationStage::Frozen | MigrationStage::Arriving) => false,
                };
                if is_left {
                    return Err(left_over());
                }
                self.follow(step)
            }
            Act::Arrive(piece) => {
                check_items(venue, &step.items)?;
                let outcome = self.follow(step)?;
                // Ignore a redelivered earlier chunk, which could overwrite newer records.
                if let Outcome::Transferred(marquee_ledger::Outcome::Stands(Standing {
                    stage: Stage::Arriving(arrival),
                    ..
                })) = &outcome
                    && arrival.pieces == piece.number + 1
                {
                    self.put_items(&step.items)?;
                }
                Ok(outcome)
            }
            Act::Settle(_) => self.settle(step),
            Act::Forget { limit } | Act::Discard { limit } => self.clear(step, *limit),
        }
    }

    /// Applies the step to the ledger, and mirrors the ledger's resulting migration status.
    fn follow(&mut self, step: &migration::Step) -> Result<Outcome, Stop> {
        let outcome = self.sales.ask(marquee_ledger::Command::Transfer(Box::new(step.ledger.clone())))?;
        let outcome = outcome.map_err(Refusal::Sale)?;
        if let marquee_ledger::Outcome::Stands(standing) = &outcome {
            self.stand(step.ledger.venue, migration_of(*standing))?;
        }
        Ok(Outcome::Transferred(outcome))
    }

    fn stand(&mut self, venue: u32, migration: Migration) -> Result<(), Broken> {
        let before = self.migrations.insert(venue, migration);
        if before != Some(migration) {
            self.tables.put_migration(venue, migration)?;
        }
        if before.is_some_and(|before| before.stage == MigrationStage::Frozen)
            && migration.stage == MigrationStage::Owned
        {
            // The venue stays here. Republish it, because replicas opened during the freeze did not publish
            // it.
            for name in self.tables.items(venue)? {
                self.tell_item(name)?;
            }
        }
        Ok(())
    }

    fn settle(&mut self, step: &migration::Step) -> Result<Outcome, Stop> {
        let venue = step.ledger.venue;
        let is_arriving =
            self.migrations.get(&venue).is_some_and(|migration| migration.stage == MigrationStage::Arriving);
        let Some(manifest) = step.manifest.as_ref().filter(|_manifest| is_arriving) else {
            // An arriving venue needs a manifest. In any other stage, this group has already taken ownership
            // or never will, and the ledger's answer distinguishes the two cases.
            if is_arriving {
                return Err(incomplete());
            }
            return self.follow(step);
        };
        check_items(venue, &step.items)?;
        self.check_manifest(manifest, &step.items)?;
        let outcome = self.follow(step)?;
        // No refusals past this point.
        self.put_items(&step.items)?;
        let wanted: BTreeSet<ItemName> = manifest.items.iter().map(|(name, _hash)| *name).collect();
        for name in self.tables.items(venue)? {
            if !wanted.contains(&name) {
                self.remove_item(name)?;
            }
        }
        self.tables.raise_counter(manifest.counter)?;
        // Give future change events higher sequence numbers than any from the venue's previous group.
        let lead = (manifest.stamp + 1).saturating_sub(self.at_index);
        if lead > *self.news_lead {
            *self.news_lead = lead;
            self.tables.put_news_lead(lead)?;
        }
        for (name, _hash) in &manifest.items {
            self.tell_item(*name)?;
        }
        Ok(outcome)
    }

    /// Refuses unless every record in the manifest is already stored or is included in `along`.
    fn check_manifest(&self, manifest: &Manifest, along: &[Item]) -> Result<(), Stop> {
        let along: BTreeMap<ItemName, &Item> = along.iter().map(|item| (item.name, item)).collect();
        for (name, hash) in &manifest.items {
            let has_it = match along.get(name) {
                Some(item) => name.kind == ItemKind::Map || hash_of(&item.record.0) == *hash,
                None => {
                    let record = self.tables.item(*name)?;
                    record.is_some_and(|record| name.kind == ItemKind::Map || hash_of(&record) == *hash)
                }
            };
            if !has_it {
                return Err(incomplete());
            }
        }
        Ok(())
    }

    /// Deletes up to `limit` of a venue's rows, starting with the ledger's. If the result counts fewer than
    /// `limit` rows, none remain.
    fn clear(&mut self, step: &migration::Step, limit: u32) -> Result<Outcome, Stop> {
        let ledger = self.sales.ask(marquee_ledger::Command::Transfer(Box::new(step.ledger.clone())))?;
        let marquee_ledger::Outcome::Treated { count } = ledger.map_err(Refusal::Sale)? else {
            return Err(Broken::Contradiction {
                what: "rows go, and the ledger answers otherwise".to_owned(),
            }
            .into());
        };
        let venue = step.ledger.venue;
        self.stand(venue, Migration { epoch: step.ledger.epoch, stage: MigrationStage::Gone })?;
        let left = limit.saturating_sub(count) as usize;
        let items = self.tables.items(venue)?;
        let removed = items.len().min(left);
        for name in items.into_iter().take(left) {
            self.remove_item(name)?;
        }
        Ok(Outcome::Transferred(marquee_ledger::Outcome::Treated { count: count + removed as u32 }))
    }

    fn put_items(&mut self, items: &[Item]) -> Result<(), Broken> {
        for Item { name, record } in items {
            self.unlink_item(*name)?;
            self.tables.put_item(*name, Some(&record.0))?;
            self.link_item(*name)?;
        }
        Ok(())
    }

    fn remove_item(&mut self, name: ItemName) -> Result<(), Broken> {
        self.unlink_item(name)?;
        self.tables.put_item(name, None)
    }

    /// Indexes a record under its parents, and under its external key unless that key is already taken in
    /// this group.
    fn link_item(&mut self, name: ItemName) -> Result<(), Broken> {
        let Some((kind, stamp, parents)) = self.relations(name)? else { return Ok(()) };
        for parent in parents {
            self.tables.link(parent, name.id)?;
        }
        let (owner, key) = owner_key(&stamp);
        if let Some(key) = key
            && self.tables.keyed(owner, kind, key)?.is_none()
        {
            self.tables.put_key(owner, kind, Some(key), name.id)?;
        }
        Ok(())
    }

    fn unlink_item(&mut self, name: ItemName) -> Result<(), Broken> {
        let Some((kind, stamp, parents)) = self.relations(name)? else { return Ok(()) };
        for parent in parents {
            self.tables.unlink(parent, name.id)?;
        }
        let (owner, key) = owner_key(&stamp);
        if let Some(key) = key
            && self.tables.keyed(owner, kind, key)? == Some(name.id)
        {
            self.tables.remove_key(owner, kind, Some(key))?;
        }
        Ok(())
    }

    /// Returns a stored record's kind, metadata and parent ids.
    fn relations(&self, name: ItemName) -> Result<Option<(EntityKind, Stamp, Vec<u128>)>, Broken> {
        let Some(item) = self.tables.item(name)? else { return Ok(None) };
        Ok(Some(match name.kind {
            ItemKind::Map => return Ok(None),
            ItemKind::Venue => (EntityKind::Venue, record::decode::<Venue>(&item)?.stamp, Vec::new()),
            ItemKind::Hall => {
                let hall: Hall = record::decode(&item)?;
                (EntityKind::Hall, hall.stamp, vec![hall.venue.0])
            }
            ItemKind::Performance => {
                let shown: Performance = record::decode(&item)?;
                (EntityKind::Performance, shown.stamp, vec![shown.event.0, shown.hall.0])
            }
        }))
    }

    fn tell_item(&mut self, name: ItemName) -> Result<(), Broken> {
        let Some(item) = self.tables.item(name)? else { return Ok(()) };
        self.changes.push(match name.kind {
            ItemKind::Venue => Change::Venue(Arc::new(record::decode(&item)?)),
            ItemKind::Hall => Change::Hall(Arc::new(record::decode(&item)?)),
            ItemKind::Map => {
                let map: SeatMap = record::decode(&item)?;
                Change::SeatMap(HallId(name.id), name.version, Arc::new(map))
            }
            ItemKind::Performance => Change::Performance(Arc::new(record::decode(&item)?)),
        });
        Ok(())
    }
}

/// Refuses records that are malformed or belong to another venue.
fn check_items(venue: u32, items: &[Item]) -> Result<(), Refusal> {
    for Item { name, record } in items {
        let bytes = &record.0;
        let is_sound = match name.kind {
            ItemKind::Venue => record::decode::<Venue>(bytes).is_ok_and(|venue| venue.id.0 == name.id),
            ItemKind::Hall => record::decode::<Hall>(bytes).is_ok_and(|hall| hall.id.0 == name.id),
            ItemKind::Map => record::decode::<SeatMap>(bytes).is_ok(),
            ItemKind::Performance => {
                record::decode::<Performance>(bytes).is_ok_and(|shown| shown.id.0 == name.id)
            }
        };
        if !is_sound || owner_in(name.id) != venue {
            return Err(Refusal::Invalid("a record on the move is not one of the venue's".to_owned()));
        }
    }
    Ok(())
}

const fn migration_of(standing: Standing) -> Migration {
    let stage = match standing.stage {
        Stage::Owned | Stage::Copied(_) => MigrationStage::Owned,
        Stage::Departed(_) => MigrationStage::Frozen,
        Stage::Arriving(_) => MigrationStage::Arriving,
        Stage::Leaving | Stage::Gone | Stage::Yielded(_) => MigrationStage::Gone,
    };
    let epoch = match standing.owned_at() {
        Some(epoch) => epoch,
        None => standing.epoch,
    };
    Migration { epoch, stage }
}

fn owner_key(stamp: &Stamp) -> (AccountId, Option<&str>) {
    (stamp.owner, stamp.key.as_deref())
}

fn incomplete() -> Stop {
    Refusal::Sale(marquee_ledger::Refusal::Incomplete).into()
}

fn left_over() -> Stop {
    Refusal::Sale(marquee_ledger::Refusal::LeftOver).into()
}
