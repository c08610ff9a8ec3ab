//! The catalog's tables.
//!
//! Ids of all kinds come from one counter and never collide, so one table of children serves every kind. The row of a
//! venue, event or performance can have a [`RecordSupplement`] as its trailer.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use marquee_ledger::store::codec::{decode_prefixed, encode_prefixed};
use marquee_ledger::store::record::{decode, encode, encode_without_checksum, join_trailer, split_trailer};
use marquee_ledger::store::rows_read::count_key;
use marquee_ledger::{AccountId, EventId, FatalError, HallId};
use redb::{ReadTransaction, ReadableTable, Table};
use serde::Serialize;
use serde::de::DeserializeOwned;

use super::command::Change;
use super::entity::{Hall, Performance, Venue};
use super::migration::{ChangedRecord, MigrationStatus, RecordId, RecordKind, hash_record, venue_number_of};
use super::seat_map::SeatMap;
use super::shared_terms::SharedTerms;
use super::terms::RecordSupplement;
use crate::machine::{PublicChange, PublicSupplements};
use crate::tables::{RecordBytes, TableName, tables};

type ExternalKeyIndexKey = (u128, u8, &'static str);

const LAST_COUNTER_KEY: &str = "last_counter";
const LAST_VENUE_KEY: &str = "last_venue";
const STAMP_OFFSET_KEY: &str = "news_lead";
/// Marks the rows of the `catalog_keys` table that list promoted events. It is stored in place of the
/// [`EntityKind`] byte.
const PROMOTED_KEY_TAG: u8 = 100;

/// A kind of entity that can have an external key.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
#[repr(u8)]
pub enum EntityKind {
    /// Venues.
    Venue = 1,
    /// Halls.
    Hall = 2,
    /// Events.
    Event = 3,
    /// Performances.
    Performance = 4,
}

tables! {
    TableNames, Tables;

    /// Venue id → [`Venue`](super::Venue).
    pub(super) venues: "catalog_venues", u128 => RecordBytes, as EntityTable;
    /// Hall id → [`Hall`](super::Hall).
    pub(super) halls: "catalog_halls", u128 => RecordBytes, as EntityTable;
    /// Event id → [`Event`](super::Event).
    pub(super) events: "catalog_events", u128 => RecordBytes, as EntityTable;
    /// Performance id → [`Performance`](super::Performance).
    pub(super) performances: "catalog_performances", u128 => RecordBytes, as EntityTable;
    /// Hall id, version → [`SeatMap`].
    maps: "catalog_maps", (u128, u32) => RecordBytes;
    /// Parent id, child id. Links venues to halls, and halls and events to performances.
    children: "catalog_children", (u128, u128) => ();
    /// Owner's account id, entity kind, external key → entity id.
    ///
    /// Owner's account id, 100, event id as text → id of a promoted event.
    keys: "catalog_keys", ExternalKeyIndexKey => u128;
    /// `last_counter`, `last_venue` → the last number issued.
    ///
    /// `news_lead` → the offset between the log index and change event stamps.
    meta: "catalog_meta", &'static str => u64;
    /// Venue number → [`MigrationStatus`]: the status of a venue that is moving or has moved. From feature level 19 on,
    /// its trailer is the [`RecordId`] at which the venue's deletion resumes.
    migrations: "catalog_passages", u32 => RecordBytes;
}

impl<'t> Tables<'t> {
    /// Visits all performances and their supplements in id order. Equal supplements are decoded once, and shared.
    pub(super) fn for_each_performance(
        &self,
        mut visit: impl FnMut(Arc<Performance>, Option<Arc<RecordSupplement>>),
    ) -> Result<(), FatalError> {
        let mut terms = SharedTerms::default();
        let mut supplements: BTreeMap<Vec<u8>, Arc<RecordSupplement>> = BTreeMap::new();
        for row in self.performances.0.range::<u128>(..)? {
            let (_id, record) = row?;
            let (_entity, trailer) = split_trailer(record.value())?;
            if !trailer.is_empty() && !supplements.contains_key(trailer) {
                supplements.insert(trailer.to_vec(), Arc::new(decode_prefixed(trailer)?));
            }
            visit(terms.share(decode(record.value())?), supplements.get(trailer).cloned());
        }
        Ok(())
    }

    /// Adds the supplements of the records in `changes`.
    pub(super) fn collect_supplements(
        &self,
        changes: &[Change],
        supplements: &mut PublicSupplements,
    ) -> Result<(), FatalError> {
        changes.iter().try_for_each(|change| {
            collect_supplement(&self.events.0, &self.performances.0, change, supplements)
        })
    }

    /// Allocates the next counter value for an id.
    pub(super) fn next_counter(&mut self) -> Result<u64, FatalError> {
        self.increment_counter(LAST_COUNTER_KEY)
    }

    /// Allocates the next venue number.
    pub(super) fn next_venue_number(&mut self) -> Result<u32, FatalError> {
        // The number of venues will never exceed 32 bits.
        Ok(self.increment_counter(LAST_VENUE_KEY)? as u32)
    }

    fn increment_counter(&mut self, name: &'static str) -> Result<u64, FatalError> {
        let last = self.meta.get(name)?.map_or(0, |last| last.value());
        self.meta.insert(name, last + 1)?;
        Ok(last + 1)
    }

    /// Raises the id counter to at least the value that another group has reached.
    pub(super) fn raise_counter(&mut self, reached: u64) -> Result<(), FatalError> {
        let last = self.meta.get(LAST_COUNTER_KEY)?.map_or(0, |last| last.value());
        self.meta.insert(LAST_COUNTER_KEY, last.max(reached))?;
        Ok(())
    }

    pub(super) fn promoted_count(&self, owner: AccountId) -> Result<usize, FatalError> {
        let mut rows =
            self.keys.range((owner.0, PROMOTED_KEY_TAG, "")..(owner.0, PROMOTED_KEY_TAG + 1, ""))?;
        Ok(rows.try_fold(0, |count, row| row.map(|_row| count + 1))?)
    }

    pub(super) fn put_promoted(
        &mut self,
        owner: AccountId,
        event: EventId,
        is_promoted: bool,
    ) -> Result<(), FatalError> {
        let name = event.to_string();
        let key = (owner.0, PROMOTED_KEY_TAG, name.as_str());
        if is_promoted {
            self.keys.insert(key, event.0)?;
        } else {
            self.keys.remove(key)?;
        }
        Ok(())
    }

    pub(super) fn change_stamp_offset(&self) -> Result<u64, FatalError> {
        Ok(self.meta.get(STAMP_OFFSET_KEY)?.map_or(0, |lead| lead.value()))
    }

    pub(super) fn put_change_stamp_offset(&mut self, lead: u64) -> Result<(), FatalError> {
        self.meta.insert(STAMP_OFFSET_KEY, lead)?;
        Ok(())
    }

    /// Returns the migration status of each venue that is moving or has moved.
    pub(super) fn migrations(&self) -> Result<BTreeMap<u32, MigrationStatus>, FatalError> {
        read_migrations(&self.migrations)
    }

    pub(super) fn put_migration(&mut self, venue: u32, migration: MigrationStatus) -> Result<(), FatalError> {
        self.migrations.insert(venue, encode(&migration).as_slice())?;
        Ok(())
    }

    /// Returns the record at which the deletion of a moved venue resumes. A change of the venue's status resets it.
    pub(super) fn purge_cursor(&self, venue: u32) -> Result<Option<RecordId>, FatalError> {
        let Some(row) = self.migrations.get(venue)? else { return Ok(None) };
        let (_status, trailer) = split_trailer(row.value())?;
        (!trailer.is_empty()).then(|| decode(trailer)).transpose()
    }

    /// Does nothing unless the venue has a migration status.
    pub(super) fn put_purge_cursor(&mut self, venue: u32, cursor: RecordId) -> Result<(), FatalError> {
        let Some(row) = self.migrations.get(venue)?.map(|row| row.value().to_vec()) else { return Ok(()) };
        let (status, _trailer) = split_trailer(&row)?;
        self.migrations.insert(venue, join_trailer(status, &encode(&cursor)).as_slice())?;
        Ok(())
    }

    /// Returns the first record of any venue that does not sort before `from`.
    pub(super) fn next_record_id(&self, from: RecordId) -> Result<Option<RecordId>, FatalError> {
        let first_key = |table: &EntityTable<'t>, id: u128| -> Result<Option<(u128, u32)>, FatalError> {
            let row = table.0.range::<u128>(id..)?.next().transpose()?;
            Ok(row.map(|row| (row.0.value(), 0)))
        };
        let kinds = [RecordKind::Venue, RecordKind::Hall, RecordKind::Map, RecordKind::Performance];
        for kind in kinds.into_iter().filter(|kind| *kind >= from.kind) {
            let start = if kind == from.kind { (from.id, from.version) } else { (0, 0) };
            let found = match kind {
                RecordKind::Venue => first_key(&self.venues, start.0)?,
                RecordKind::Hall => first_key(&self.halls, start.0)?,
                RecordKind::Map => {
                    self.maps.range::<(u128, u32)>(start..)?.next().transpose()?.map(|row| row.0.value())
                }
                RecordKind::Performance => first_key(&self.performances, start.0)?,
            };
            if let Some((id, version)) = found.inspect(count_key) {
                return Ok(Some(RecordId { kind, id, version }));
            }
        }
        Ok(None)
    }

    /// Returns an item's encoded record.
    pub(super) fn raw_record(&self, name: RecordId) -> Result<Option<Vec<u8>>, FatalError> {
        match name.kind {
            RecordKind::Venue => self.venues.get_raw(name.id),
            RecordKind::Hall => self.halls.get_raw(name.id),
            RecordKind::Performance => self.performances.get_raw(name.id),
            RecordKind::Map => {
                Ok(self.maps.get((name.id, name.version))?.map(|record| record.value().to_vec()))
            }
        }
    }

    /// Stores an item's record, or deletes it if `record` is `None`.
    pub(super) fn put_raw_record(&mut self, name: RecordId, record: Option<&[u8]>) -> Result<(), FatalError> {
        match name.kind {
            RecordKind::Venue => self.venues.put_raw(name.id, record),
            RecordKind::Hall => self.halls.put_raw(name.id, record),
            RecordKind::Performance => self.performances.put_raw(name.id, record),
            RecordKind::Map => {
                let key = (name.id, name.version);
                match record {
                    Some(record) => drop(self.maps.insert(key, record)?),
                    None => drop(self.maps.remove(key)?),
                }
                Ok(())
            }
        }
    }

    /// Lists all records of a venue.
    pub(super) fn venue_record_ids(&self, venue: u32) -> Result<Vec<RecordId>, FatalError> {
        list_venue_records(&self.venues.0, &self.halls.0, &self.performances.0, &self.maps, venue)
    }

    pub(super) fn put_map(&mut self, hall: HallId, version: u32, map: &SeatMap) -> Result<(), FatalError> {
        self.maps.insert((hall.0, version), encode(map).as_slice())?;
        Ok(())
    }

    pub(super) fn remove_maps(&mut self, hall: HallId) -> Result<(), FatalError> {
        self.maps.retain_in((hall.0, 0)..=(hall.0, u32::MAX), |_version, _map| false)?;
        Ok(())
    }

    pub(super) fn link_child(&mut self, parent: u128, child: u128) -> Result<(), FatalError> {
        self.children.insert((parent, child), ())?;
        Ok(())
    }

    pub(super) fn unlink_child(&mut self, parent: u128, child: u128) -> Result<(), FatalError> {
        self.children.remove((parent, child))?;
        Ok(())
    }

    pub(super) fn has_children(&self, parent: u128) -> Result<bool, FatalError> {
        Ok(self.children.range((parent, 0)..=(parent, u128::MAX))?.next().transpose()?.is_some())
    }

    pub(super) fn children(&self, parent: u128) -> Result<Vec<u128>, FatalError> {
        let mut children = Vec::new();
        for row in self.children.range((parent, 0)..=(parent, u128::MAX))?.inspect(count_key) {
            children.push(row?.0.value().1);
        }
        Ok(children)
    }

    pub(super) fn id_by_external_key(
        &self,
        owner: AccountId,
        kind: EntityKind,
        key: &str,
    ) -> Result<Option<u128>, FatalError> {
        Ok(self.keys.get((owner.0, kind as u8, key))?.map(|id| id.value()))
    }

    pub(super) fn put_external_key(
        &mut self,
        owner: AccountId,
        kind: EntityKind,
        key: Option<&str>,
        id: u128,
    ) -> Result<(), FatalError> {
        if let Some(key) = key {
            self.keys.insert((owner.0, kind as u8, key), id)?;
        }
        Ok(())
    }

    pub(super) fn remove_external_key(
        &mut self,
        owner: AccountId,
        kind: EntityKind,
        key: Option<&str>,
    ) -> Result<(), FatalError> {
        if let Some(key) = key {
            self.keys.remove((owner.0, kind as u8, key))?;
        }
        Ok(())
    }
}

/// A table of entities by id.
pub(super) struct EntityTable<'t>(Table<'t, u128, RecordBytes>);

impl EntityTable<'_> {
    pub(super) fn get<T: DeserializeOwned>(&self, id: u128) -> Result<Option<T>, FatalError> {
        self.0.get(id)?.map(|record| decode(record.value())).transpose()
    }

    /// Stores an entity, and keeps its supplement.
    pub(super) fn put<T: Serialize>(&mut self, id: u128, entity: &T) -> Result<(), FatalError> {
        let before = self.get_raw(id)?;
        let (_entity, trailer) = before.as_deref().map(split_trailer).transpose()?.unwrap_or_default();
        self.put_raw(id, Some(&join_trailer(&encode_without_checksum(entity), trailer)))
    }

    pub(super) fn supplement(&self, id: u128) -> Result<Option<RecordSupplement>, FatalError> {
        self.0.get(id)?.map_or(Ok(None), |record| read_supplement(record.value()))
    }

    /// Replaces the supplement of a stored entity.
    pub(super) fn put_supplement(
        &mut self,
        id: u128,
        supplement: &RecordSupplement,
    ) -> Result<(), FatalError> {
        let Some(before) = self.get_raw(id)? else { return Ok(()) };
        let trailer = if supplement.is_empty() { Vec::new() } else { encode_prefixed(supplement) };
        self.put_raw(id, Some(&join_trailer(split_trailer(&before)?.0, &trailer)))
    }

    pub(super) fn remove(&mut self, id: u128) -> Result<(), FatalError> {
        self.0.remove(id)?;
        Ok(())
    }

    fn get_raw(&self, id: u128) -> Result<Option<Vec<u8>>, FatalError> {
        Ok(self.0.get(id)?.map(|record| record.value().to_vec()))
    }

    fn put_raw(&mut self, id: u128, record: Option<&[u8]>) -> Result<(), FatalError> {
        match record {
            Some(record) => drop(self.0.insert(id, record)?),
            None => drop(self.0.remove(id)?),
        }
        Ok(())
    }

    pub(super) fn all<T: DeserializeOwned>(&self) -> Result<Vec<T>, FatalError> {
        read_entities(&self.0)
    }
}

fn read_supplement(record: &[u8]) -> Result<Option<RecordSupplement>, FatalError> {
    let (_entity, trailer) = split_trailer(record)?;
    (!trailer.is_empty()).then(|| decode_prefixed(trailer)).transpose()
}

/// Adds the stored supplement of the event or performance in `change`.
fn collect_supplement<T: ReadableTable<u128, RecordBytes>>(
    events: &T,
    performances: &T,
    change: &Change,
    supplements: &mut PublicSupplements,
) -> Result<(), FatalError> {
    let table = if matches!(change, Change::Event(_)) { events } else { performances };
    if let Some((id, _version)) = change.extensible_record()
        && let Some(record) = table.get(id)?
        && let Some(supplement) = read_supplement(record.value())?
    {
        supplements.set_record(change, supplement);
    }
    Ok(())
}

fn read_migrations(
    table: &impl ReadableTable<u32, RecordBytes>,
) -> Result<BTreeMap<u32, MigrationStatus>, FatalError> {
    let rows = table.range::<u32>(..)?.map(|row| {
        let (venue, record) = row?;
        Ok((venue.value(), decode(record.value())?))
    });
    rows.collect()
}

fn read_entities<T: DeserializeOwned>(
    table: &impl ReadableTable<u128, RecordBytes>,
) -> Result<Vec<T>, FatalError> {
    let mut entities = Vec::new();
    for row in table.range::<u128>(..)? {
        entities.push(decode(row?.1.value())?);
    }
    Ok(entities)
}

/// A read-only view of the tables as of one commit, for data that the in-memory copy lacks.
pub struct Snapshot<'t> {
    state: &'t ReadTransaction,
    names: TableNames,
}

impl<'t> Snapshot<'t> {
    /// Creates a view of the catalog in the group with this namespace.
    #[must_use]
    pub fn new(state: &'t ReadTransaction, namespace: &str) -> Self {
        Self { state, names: TableNames::new(namespace) }
    }

    /// Loads one version of a hall's seat map.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn seat_map(&self, hall: HallId, version: u32) -> Result<Option<SeatMap>, FatalError> {
        let Some(maps) = self.names.maps.read(self.state)? else {
            return Ok(None);
        };
        maps.get((hall.0, version))?.map(|record| decode(record.value())).transpose()
    }

    /// Lists all records of a venue with their hashes. Seat maps are immutable, so their hash is 0.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn manifest(&self, venue: u32) -> Result<Vec<(RecordId, u128)>, FatalError> {
        let tables = (
            self.names.venues.read(self.state)?,
            self.names.halls.read(self.state)?,
            self.names.performances.read(self.state)?,
            self.names.maps.read(self.state)?,
        );
        let (Some(venues), Some(halls), Some(performances), Some(maps)) = tables else {
            return Ok(Vec::new());
        };
        let mut manifest = Vec::new();
        for name in list_venue_records(&venues, &halls, &performances, &maps, venue)? {
            let table = match name.kind {
                RecordKind::Venue => &venues,
                RecordKind::Hall => &halls,
                RecordKind::Performance => &performances,
                RecordKind::Map => {
                    manifest.push((name, 0));
                    continue;
                }
            };
            if let Some(record) = table.get(name.id)? {
                manifest.push((name, hash_record(record.value())));
            }
        }
        Ok(manifest)
    }

    /// Lists a venue's records modified after `after_ms`. Omits seat maps, since adding one also modifies its
    /// hall.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn changed_since(&self, venue: u32, after_ms: u64) -> Result<Vec<ChangedRecord>, FatalError> {
        let mut changed = Vec::new();
        for (name, hash) in self.manifest(venue)? {
            let Some(record) = self.raw_record(name)? else { continue };
            let (label, updated_ms) = match name.kind {
                RecordKind::Map => continue,
                RecordKind::Venue => {
                    let venue: Venue = decode(&record)?;
                    (venue.facts.name, venue.stamp.updated_ms)
                }
                RecordKind::Hall => {
                    let hall: Hall = decode(&record)?;
                    (hall.name, hall.stamp.updated_ms)
                }
                RecordKind::Performance => {
                    let shown: Performance = decode(&record)?;
                    (String::new(), shown.stamp.updated_ms)
                }
            };
            if updated_ms > after_ms {
                changed.push(ChangedRecord { name, hash, label, updated_ms });
            }
        }
        Ok(changed)
    }

    /// Returns an item's encoded record.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn raw_record(&self, name: RecordId) -> Result<Option<Vec<u8>>, FatalError> {
        let table = match name.kind {
            RecordKind::Venue => &self.names.venues,
            RecordKind::Hall => &self.names.halls,
            RecordKind::Performance => &self.names.performances,
            RecordKind::Map => {
                let Some(maps) = self.names.maps.read(self.state)? else {
                    return Ok(None);
                };
                return Ok(maps.get((name.id, name.version))?.map(|record| record.value().to_vec()));
            }
        };
        let Some(table) = table.read(self.state)? else { return Ok(None) };
        Ok(table.get(name.id)?.map(|record| record.value().to_vec()))
    }

    /// Returns the offset between the log index and the sequence numbers of change events.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn change_stamp_offset(&self) -> Result<u64, FatalError> {
        let Some(meta) = self.names.meta.read(self.state)? else { return Ok(0) };
        Ok(meta.get(STAMP_OFFSET_KEY)?.map_or(0, |lead| lead.value()))
    }

    /// Returns the last id counter value that this group issued.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn last_id_counter(&self) -> Result<u64, FatalError> {
        let Some(meta) = self.names.meta.read(self.state)? else { return Ok(0) };
        Ok(meta.get(LAST_COUNTER_KEY)?.map_or(0, |last| last.value()))
    }

    /// Returns all entities as change events, except seat maps and venues that are migrating or have left
    /// this group.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn all_as_changes(&self) -> Result<Vec<Change>, FatalError> {
        let away = self.venues_elsewhere()?;
        let is_here = |owner: u32| !away.contains(&owner);
        let mut all = Vec::new();
        self.for_each_entity(&self.names.venues, |venue: Venue| {
            if is_here(venue.id.partition()) {
                all.push(Change::Venue(Arc::new(venue)));
            }
        })?;
        self.for_each_entity(&self.names.halls, |hall: Hall| {
            if is_here(hall.id.partition()) {
                all.push(Change::Hall(Arc::new(hall)));
            }
        })?;
        self.for_each_entity(&self.names.events, |event| all.push(Change::Event(Arc::new(event))))?;
        let mut terms = SharedTerms::default();
        self.for_each_entity(&self.names.performances, |shown: Performance| {
            if is_here(shown.id.partition()) {
                all.push(Change::Performance(terms.share(shown)));
            }
        })?;
        Ok(all)
    }

    /// Adds the supplements of the events and performances in `changes`, which must be from this snapshot.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn collect_supplements(
        &self,
        changes: &[PublicChange],
        supplements: &mut PublicSupplements,
    ) -> Result<(), FatalError> {
        let events = self.names.events.read(self.state)?;
        let performances = self.names.performances.read(self.state)?;
        let Some((events, performances)) = events.zip(performances) else { return Ok(()) };
        for change in changes {
            if let PublicChange::Catalog(change) = change {
                collect_supplement(&events, &performances, change, supplements)?;
            }
        }
        Ok(())
    }

    /// Returns the full id of the venue with this number, if it has a record here.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn venue_id(&self, number: u32) -> Result<Option<marquee_ledger::VenueId>, FatalError> {
        let Some(venues) = self.names.venues.read(self.state)? else { return Ok(None) };
        for row in venues.range::<u128>(..)?.inspect(count_key) {
            let id = row?.0.value();
            if venue_number_of(id) == number {
                return Ok(Some(marquee_ledger::VenueId(id)));
            }
        }
        Ok(None)
    }

    /// Returns this group's venues that have an unfinished `VenueUpdate`.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn updating_venues(&self) -> Result<Vec<marquee_ledger::VenueId>, FatalError> {
        let Some(venues) = self.names.venues.read(self.state)? else {
            return Ok(Vec::new());
        };
        let away = self.venues_elsewhere()?;
        let mut updating = Vec::new();
        for row in venues.range::<u128>(..)?.inspect(count_key) {
            let (id, record) = row?;
            if !away.contains(&venue_number_of(id.value()))
                && read_supplement(record.value())?
                    .is_some_and(|supplement| supplement.venue_update.is_some())
            {
                updating.push(marquee_ledger::VenueId(id.value()));
            }
        }
        Ok(updating)
    }

    /// Returns the numbers of all venues that have a record here, including those that are migrating.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn venue_numbers(&self) -> Result<BTreeSet<u32>, FatalError> {
        let Some(venues) = self.names.venues.read(self.state)? else {
            return Ok(BTreeSet::new());
        };
        let rows = venues.range::<u128>(..)?;
        rows.map(|row| Ok(venue_number_of(row?.0.value()))).collect()
    }

    /// Returns the numbers of the venues that are migrating or have left this group. Some of their records
    /// may be stored here.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn venues_elsewhere(&self) -> Result<BTreeSet<u32>, FatalError> {
        let Some(table) = self.names.migrations.read(self.state)? else {
            return Ok(BTreeSet::new());
        };
        let migrations = read_migrations(&table)?.into_iter();
        Ok(migrations
            .filter(|(_venue, migration)| !migration.stage.publishes_changes())
            .map(|(venue, _)| venue)
            .collect())
    }

    /// Lists the hall and version of every seat map in the venues that this group publishes.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn seat_maps(&self) -> Result<Vec<(HallId, u32)>, FatalError> {
        let Some(maps) = self.names.maps.read(self.state)? else {
            return Ok(Vec::new());
        };
        let away = self.venues_elsewhere()?;
        let mut all = Vec::new();
        for row in maps.range::<(u128, u32)>(..)? {
            let (hall, version) = row?.0.value();
            if !away.contains(&venue_number_of(hall)) {
                all.push((HallId(hall), version));
            }
        }
        Ok(all)
    }

    fn for_each_entity<T: DeserializeOwned>(
        &self,
        name: &TableName<u128, RecordBytes>,
        take: impl FnMut(T),
    ) -> Result<(), FatalError> {
        let Some(table) = name.read(self.state)? else { return Ok(()) };
        read_entities(&table)?.into_iter().for_each(take);
        Ok(())
    }
}

/// Lists all records of a venue. Scans every entity key, because ids contain the venue number but are not
/// sorted by it.
fn list_venue_records(
    venues: &impl ReadableTable<u128, RecordBytes>,
    halls: &impl ReadableTable<u128, RecordBytes>,
    performances: &impl ReadableTable<u128, RecordBytes>,
    maps: &impl ReadableTable<(u128, u32), RecordBytes>,
    venue: u32,
) -> Result<Vec<RecordId>, FatalError> {
    let mut names = Vec::new();
    collect_record_ids(venues, RecordKind::Venue, venue, &mut names)?;
    collect_record_ids(halls, RecordKind::Hall, venue, &mut names)?;
    for hall in names.clone().iter().filter(|name| name.kind == RecordKind::Hall) {
        for row in maps.range((hall.id, 0)..=(hall.id, u32::MAX))? {
            let (id, version) = row?.0.value();
            names.push(RecordId { kind: RecordKind::Map, id, version });
        }
    }
    collect_record_ids(performances, RecordKind::Performance, venue, &mut names)?;
    Ok(names)
}

fn collect_record_ids(
    table: &impl ReadableTable<u128, RecordBytes>,
    kind: RecordKind,
    venue: u32,
    names: &mut Vec<RecordId>,
) -> Result<(), FatalError> {
    for row in table.range::<u128>(..)? {
        let id = row?.0.value();
        if venue_number_of(id) == venue {
            names.push(RecordId { kind, id, version: 0 });
        }
    }
    Ok(())
}
