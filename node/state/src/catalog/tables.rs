//! The catalog's tables.
//!
//! | table | key | value |
//! |---|---|---|
//! | `catalog_venues` | venue id | [`Venue`](super::Venue) |
//! | `catalog_halls` | hall id | [`Hall`](super::Hall) |
//! | `catalog_maps` | hall id, version | [`SeatMap`] |
//! | `catalog_events` | event id | [`Event`](super::Event) |
//! | `catalog_performances` | performance id | [`Performance`](super::Performance) |
//! | `catalog_children` | parent id, child id | none; links venues to halls, and halls and events to performances |
//! | `catalog_keys` | owner's account id, entity kind, external key | entity id |
//! | | owner's account id, 100, event id as text | id of a promoted event |
//! | `catalog_meta` | `last_counter`, `last_venue` | the last number issued |
//! | | `news_lead` | the offset between the log index and change event stamps |
//! | `catalog_passages` | venue number | [`Migration`]: the status of a venue that is moving or has moved |
//!
//! All table names are prefixed with the group's namespace. Values are checksummed records. Ids of all kinds
//! come from one counter and never collide, so one table of children serves every kind.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use marquee_ledger::record::{decode, encode};
use marquee_ledger::{AccountId, Broken, EventId, HallId, TableVisitor};
use redb::{ReadOnlyTable, ReadTransaction, ReadableTable, Table, TableDefinition, WriteTransaction};
use serde::Serialize;
use serde::de::DeserializeOwned;

use super::command::Change;
use super::entity::{Hall, Performance, Venue};
use super::migration::{ChangedItem, ItemKind, ItemName, Migration, hash_of, owner_in};
use super::seat_map::SeatMap;
use crate::tables::read_table;

type Records = &'static [u8];
type Keys = (u128, u8, &'static str);

const LAST_COUNTER: &str = "last_counter";
const LAST_VENUE: &str = "last_venue";
const NEWS_LEAD: &str = "news_lead";
/// Marks the rows of the `catalog_keys` table that list promoted events. It is stored in place of the
/// [`EntityKind`] byte.
const PROMOTED: u8 = 100;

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

/// The table names for one group.
#[derive(Debug, Clone)]
pub(super) struct Names {
    venues: String,
    halls: String,
    maps: String,
    events: String,
    performances: String,
    children: String,
    keys: String,
    meta: String,
    migrations: String,
}

impl Names {
    pub(super) fn new(namespace: &str) -> Self {
        let name = |table: &str| format!("{namespace}/catalog_{table}");
        Self {
            venues: name("venues"),
            halls: name("halls"),
            maps: name("maps"),
            events: name("events"),
            performances: name("performances"),
            children: name("children"),
            keys: name("keys"),
            meta: name("meta"),
            migrations: name("passages"),
        }
    }
}

impl Names {
    /// Visits all tables.
    pub(super) fn visit<V: TableVisitor>(&self, visitor: &mut V) -> Result<(), V::Error> {
        visitor.table::<u128, Records>(TableDefinition::new(&self.venues))?;
        visitor.table::<u128, Records>(TableDefinition::new(&self.halls))?;
        visitor.table::<u128, Records>(TableDefinition::new(&self.events))?;
        visitor.table::<u128, Records>(TableDefinition::new(&self.performances))?;
        visitor.table::<(u128, u32), Records>(TableDefinition::new(&self.maps))?;
        visitor.table::<(u128, u128), ()>(TableDefinition::new(&self.children))?;
        visitor.table::<Keys, u128>(TableDefinition::new(&self.keys))?;
        visitor.table::<&'static str, u64>(TableDefinition::new(&self.meta))?;
        visitor.table::<u32, Records>(TableDefinition::new(&self.migrations))
    }
}

/// The tables, open for writing.
pub(super) struct Tables<'t> {
    pub(super) venues: Entities<'t>,
    pub(super) halls: Entities<'t>,
    pub(super) events: Entities<'t>,
    pub(super) performances: Entities<'t>,
    maps: Table<'t, (u128, u32), Records>,
    children: Table<'t, (u128, u128), ()>,
    keys: Table<'t, Keys, u128>,
    meta: Table<'t, &'static str, u64>,
    migrations: Table<'t, u32, Records>,
}

impl<'t> Tables<'t> {
    /// Opens the tables, creating missing ones.
    pub(super) fn open(state: &'t WriteTransaction, names: &Names) -> Result<Self, Broken> {
        Ok(Self {
            venues: Entities(state.open_table(TableDefinition::new(&names.venues))?),
            halls: Entities(state.open_table(TableDefinition::new(&names.halls))?),
            events: Entities(state.open_table(TableDefinition::new(&names.events))?),
            performances: Entities(state.open_table(TableDefinition::new(&names.performances))?),
            maps: state.open_table(TableDefinition::new(&names.maps))?,
            children: state.open_table(TableDefinition::new(&names.children))?,
            keys: state.open_table(TableDefinition::new(&names.keys))?,
            meta: state.open_table(TableDefinition::new(&names.meta))?,
            migrations: state.open_table(TableDefinition::new(&names.migrations))?,
        })
    }

    /// Allocates the next counter value for an id.
    pub(super) fn next_counter(&mut self) -> Result<u64, Broken> {
        self.next(LAST_COUNTER)
    }

    /// Allocates the next venue number.
    pub(super) fn next_venue(&mut self) -> Result<u32, Broken> {
        // The number of venues will never exceed 32 bits.
        Ok(self.next(LAST_VENUE)? as u32)
    }

    fn next(&mut self, name: &'static str) -> Result<u64, Broken> {
        let last = self.meta.get(name)?.map_or(0, |last| last.value());
        self.meta.insert(name, last + 1)?;
        Ok(last + 1)
    }

    /// Raises the id counter to at least the value that another group has reached.
    pub(super) fn raise_counter(&mut self, reached: u64) -> Result<(), Broken> {
        let last = self.meta.get(LAST_COUNTER)?.map_or(0, |last| last.value());
        self.meta.insert(LAST_COUNTER, last.max(reached))?;
        Ok(())
    }

    pub(super) fn promoted_count(&self, owner: AccountId) -> Result<usize, Broken> {
        let mut rows = self.keys.range((owner.0, PROMOTED, "")..(owner.0, PROMOTED + 1, ""))?;
        Ok(rows.try_fold(0, |count, row| row.map(|_row| count + 1))?)
    }

    pub(super) fn put_promoted(
        &mut self,
        owner: AccountId,
        event: EventId,
        is_promoted: bool,
    ) -> Result<(), Broken> {
        let name = event.to_string();
        let key = (owner.0, PROMOTED, name.as_str());
        if is_promoted {
            self.keys.insert(key, event.0)?;
        } else {
            self.keys.remove(key)?;
        }
        Ok(())
    }

    pub(super) fn news_lead(&self) -> Result<u64, Broken> {
        Ok(self.meta.get(NEWS_LEAD)?.map_or(0, |lead| lead.value()))
    }

    pub(super) fn put_news_lead(&mut self, lead: u64) -> Result<(), Broken> {
        self.meta.insert(NEWS_LEAD, lead)?;
        Ok(())
    }

    /// Returns the migration status of each venue that is moving or has moved.
    pub(super) fn migrations(&self) -> Result<BTreeMap<u32, Migration>, Broken> {
        migrations_in(&self.migrations)
    }

    pub(super) fn put_migration(&mut self, venue: u32, migration: Migration) -> Result<(), Broken> {
        self.migrations.insert(venue, encode(&migration).as_slice())?;
        Ok(())
    }

    /// Returns an item's encoded record.
    pub(super) fn item(&self, name: ItemName) -> Result<Option<Vec<u8>>, Broken> {
        match name.kind {
            ItemKind::Venue => self.venues.record(name.id),
            ItemKind::Hall => self.halls.record(name.id),
            ItemKind::Performance => self.performances.record(name.id),
            ItemKind::Map => {
                Ok(self.maps.get((name.id, name.version))?.map(|record| record.value().to_vec()))
            }
        }
    }

    /// Stores an item's record, or deletes it if `record` is `None`.
    pub(super) fn put_item(&mut self, name: ItemName, record: Option<&[u8]>) -> Result<(), Broken> {
        match name.kind {
            ItemKind::Venue => self.venues.put_record(name.id, record),
            ItemKind::Hall => self.halls.put_record(name.id, record),
            ItemKind::Performance => self.performances.put_record(name.id, record),
            ItemKind::Map => {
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
    pub(super) fn items(&self, venue: u32) -> Result<Vec<ItemName>, Broken> {
        items_of(&self.venues.0, &self.halls.0, &self.performances.0, &self.maps, venue)
    }

    pub(super) fn put_map(&mut self, hall: HallId, version: u32, map: &SeatMap) -> Result<(), Broken> {
        self.maps.insert((hall.0, version), encode(map).as_slice())?;
        Ok(())
    }

    pub(super) fn remove_maps(&mut self, hall: HallId) -> Result<(), Broken> {
        self.maps.retain_in((hall.0, 0)..=(hall.0, u32::MAX), |_version, _map| false)?;
        Ok(())
    }

    pub(super) fn link(&mut self, parent: u128, child: u128) -> Result<(), Broken> {
        self.children.insert((parent, child), ())?;
        Ok(())
    }

    pub(super) fn unlink(&mut self, parent: u128, child: u128) -> Result<(), Broken> {
        self.children.remove((parent, child))?;
        Ok(())
    }

    pub(super) fn has_children(&self, parent: u128) -> Result<bool, Broken> {
        Ok(self.children.range((parent, 0)..=(parent, u128::MAX))?.next().transpose()?.is_some())
    }

    pub(super) fn children(&self, parent: u128) -> Result<Vec<u128>, Broken> {
        let mut children = Vec::new();
        for row in self.children.range((parent, 0)..=(parent, u128::MAX))? {
            children.push(row?.0.value().1);
        }
        Ok(children)
    }

    pub(super) fn keyed(
        &self,
        owner: AccountId,
        kind: EntityKind,
        key: &str,
    ) -> Result<Option<u128>, Broken> {
        Ok(self.keys.get((owner.0, kind as u8, key))?.map(|id| id.value()))
    }

    pub(super) fn put_key(
        &mut self,
        owner: AccountId,
        kind: EntityKind,
        key: Option<&str>,
        id: u128,
    ) -> Result<(), Broken> {
        if let Some(key) = key {
            self.keys.insert((owner.0, kind as u8, key), id)?;
        }
        Ok(())
    }

    pub(super) fn remove_key(
        &mut self,
        owner: AccountId,
        kind: EntityKind,
        key: Option<&str>,
    ) -> Result<(), Broken> {
        if let Some(key) = key {
            self.keys.remove((owner.0, kind as u8, key))?;
        }
        Ok(())
    }
}

/// A table of entities by id.
pub(super) struct Entities<'t>(Table<'t, u128, Records>);

impl Entities<'_> {
    pub(super) fn get<T: DeserializeOwned>(&self, id: u128) -> Result<Option<T>, Broken> {
        self.0.get(id)?.map(|record| decode(record.value())).transpose()
    }

    pub(super) fn put<T: Serialize>(&mut self, id: u128, entity: &T) -> Result<(), Broken> {
        self.0.insert(id, encode(entity).as_slice())?;
        Ok(())
    }

    pub(super) fn remove(&mut self, id: u128) -> Result<(), Broken> {
        self.0.remove(id)?;
        Ok(())
    }

    fn record(&self, id: u128) -> Result<Option<Vec<u8>>, Broken> {
        Ok(self.0.get(id)?.map(|record| record.value().to_vec()))
    }

    fn put_record(&mut self, id: u128, record: Option<&[u8]>) -> Result<(), Broken> {
        match record {
            Some(record) => drop(self.0.insert(id, record)?),
            None => drop(self.0.remove(id)?),
        }
        Ok(())
    }

    pub(super) fn all<T: DeserializeOwned>(&self) -> Result<Vec<T>, Broken> {
        entities(&self.0)
    }
}

fn migrations_in(table: &impl ReadableTable<u32, Records>) -> Result<BTreeMap<u32, Migration>, Broken> {
    let rows = table.range::<u32>(..)?.map(|row| {
        let (venue, record) = row?;
        Ok((venue.value(), decode(record.value())?))
    });
    rows.collect()
}

fn entities<T: DeserializeOwned>(table: &impl ReadableTable<u128, Records>) -> Result<Vec<T>, Broken> {
    let mut entities = Vec::new();
    for row in table.range::<u128>(..)? {
        entities.push(decode(row?.1.value())?);
    }
    Ok(entities)
}

/// A read-only view of the tables as of one commit, for data that the in-memory copy lacks.
pub struct Snapshot<'t> {
    state: &'t ReadTransaction,
    names: Names,
}

impl<'t> Snapshot<'t> {
    /// Creates a view of the catalog in the group with this namespace.
    #[must_use]
    pub fn new(state: &'t ReadTransaction, namespace: &str) -> Self {
        Self { state, names: Names::new(namespace) }
    }

    /// Loads one version of a hall's seat map.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn seat_map(&self, hall: HallId, version: u32) -> Result<Option<SeatMap>, Broken> {
        let Some(maps) = self.table::<(u128, u32), Records>(&self.names.maps)? else { return Ok(None) };
        maps.get((hall.0, version))?.map(|record| decode(record.value())).transpose()
    }

    /// Lists all records of a venue with their hashes. Seat maps are immutable, so their hash is 0.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn manifest(&self, venue: u32) -> Result<Vec<(ItemName, u128)>, Broken> {
        let tables = (
            self.table::<u128, Records>(&self.names.venues)?,
            self.table::<u128, Records>(&self.names.halls)?,
            self.table::<u128, Records>(&self.names.performances)?,
            self.table::<(u128, u32), Records>(&self.names.maps)?,
        );
        let (Some(venues), Some(halls), Some(performances), Some(maps)) = tables else {
            return Ok(Vec::new());
        };
        let mut manifest = Vec::new();
        for name in items_of(&venues, &halls, &performances, &maps, venue)? {
            let table = match name.kind {
                ItemKind::Venue => &venues,
                ItemKind::Hall => &halls,
                ItemKind::Performance => &performances,
                ItemKind::Map => {
                    manifest.push((name, 0));
                    continue;
                }
            };
            if let Some(record) = table.get(name.id)? {
                manifest.push((name, hash_of(record.value())));
            }
        }
        Ok(manifest)
    }

    /// Lists a venue's records modified after `after_ms`. Omits seat maps, since adding one also modifies its
    /// hall.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn changed_since(&self, venue: u32, after_ms: u64) -> Result<Vec<ChangedItem>, Broken> {
        let mut changed = Vec::new();
        for (name, hash) in self.manifest(venue)? {
            let Some(record) = self.item(name)? else { continue };
            let (label, updated_ms) = match name.kind {
                ItemKind::Map => continue,
                ItemKind::Venue => {
                    let venue: Venue = decode(&record)?;
                    (venue.facts.name, venue.stamp.updated_ms)
                }
                ItemKind::Hall => {
                    let hall: Hall = decode(&record)?;
                    (hall.name, hall.stamp.updated_ms)
                }
                ItemKind::Performance => {
                    let shown: Performance = decode(&record)?;
                    (String::new(), shown.stamp.updated_ms)
                }
            };
            if updated_ms > after_ms {
                changed.push(ChangedItem { name, hash, label, updated_ms });
            }
        }
        Ok(changed)
    }

    /// Returns an item's encoded record.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn item(&self, name: ItemName) -> Result<Option<Vec<u8>>, Broken> {
        let table = match name.kind {
            ItemKind::Venue => &self.names.venues,
            ItemKind::Hall => &self.names.halls,
            ItemKind::Performance => &self.names.performances,
            ItemKind::Map => {
                let Some(maps) = self.table::<(u128, u32), Records>(&self.names.maps)? else {
                    return Ok(None);
                };
                return Ok(maps.get((name.id, name.version))?.map(|record| record.value().to_vec()));
            }
        };
        let Some(table) = self.table::<u128, Records>(table)? else { return Ok(None) };
        Ok(table.get(name.id)?.map(|record| record.value().to_vec()))
    }

    /// Returns the offset between the log index and the sequence numbers of change events.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn news_lead(&self) -> Result<u64, Broken> {
        let Some(meta) = self.table::<&'static str, u64>(&self.names.meta)? else { return Ok(0) };
        Ok(meta.get(NEWS_LEAD)?.map_or(0, |lead| lead.value()))
    }

    /// Returns the last id counter value that this group issued.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn counter(&self) -> Result<u64, Broken> {
        let Some(meta) = self.table::<&'static str, u64>(&self.names.meta)? else { return Ok(0) };
        Ok(meta.get(LAST_COUNTER)?.map_or(0, |last| last.value()))
    }

    /// Returns all entities as change events, except seat maps and venues that are migrating or have left
    /// this group.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn all(&self) -> Result<Vec<Change>, Broken> {
        let away = self.away()?;
        let is_here = |owner: u32| !away.contains(&owner);
        let mut all = Vec::new();
        self.each(&self.names.venues, |venue: Venue| {
            if is_here(venue.id.partition()) {
                all.push(Change::Venue(Arc::new(venue)));
            }
        })?;
        self.each(&self.names.halls, |hall: Hall| {
            if is_here(hall.id.partition()) {
                all.push(Change::Hall(Arc::new(hall)));
            }
        })?;
        self.each(&self.names.events, |event| all.push(Change::Event(Arc::new(event))))?;
        self.each(&self.names.performances, |shown: Performance| {
            if is_here(shown.id.partition()) {
                all.push(Change::Performance(Arc::new(shown)));
            }
        })?;
        Ok(all)
    }

    /// Returns the numbers of the venues that are migrating or have left this group. Some of their records
    /// may be stored here.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn away(&self) -> Result<BTreeSet<u32>, Broken> {
        let Some(table) = self.table::<u32, Records>(&self.names.migrations)? else {
            return Ok(BTreeSet::new());
        };
        let migrations = migrations_in(&table)?.into_iter();
        Ok(migrations
            .filter(|(_venue, migration)| !migration.stage.is_told())
            .map(|(venue, _)| venue)
            .collect())
    }

    /// Lists the hall and version of every seat map in the venues that this group publishes.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn seat_maps(&self) -> Result<Vec<(HallId, u32)>, Broken> {
        let Some(maps) = self.table::<(u128, u32), Records>(&self.names.maps)? else { return Ok(Vec::new()) };
        let (away, mut all) = (self.away()?, Vec::new());
        for row in maps.range::<(u128, u32)>(..)? {
            let (hall, version) = row?.0.value();
            if !away.contains(&owner_in(hall)) {
                all.push((HallId(hall), version));
            }
        }
        Ok(all)
    }

    fn each<T: DeserializeOwned>(&self, name: &str, take: impl FnMut(T)) -> Result<(), Broken> {
        let Some(table) = self.table::<u128, Records>(name)? else { return Ok(()) };
        entities(&table)?.into_iter().for_each(take);
        Ok(())
    }

    fn table<K: redb::Key + 'static, V: redb::Value + 'static>(
        &self,
        name: &str,
    ) -> Result<Option<ReadOnlyTable<K, V>>, Broken> {
        read_table(self.state, name)
    }
}

/// Lists all records of a venue. Scans every entity key, because ids contain the venue number but are not
/// sorted by it.
fn items_of(
    venues: &impl ReadableTable<u128, Records>,
    halls: &impl ReadableTable<u128, Records>,
    performances: &impl ReadableTable<u128, Records>,
    maps: &impl ReadableTable<(u128, u32), Records>,
    venue: u32,
) -> Result<Vec<ItemName>, Broken> {
    let mut names = Vec::new();
    of_venue(venues, ItemKind::Venue, venue, &mut names)?;
    of_venue(halls, ItemKind::Hall, venue, &mut names)?;
    for hall in names.clone().iter().filter(|name| name.kind == ItemKind::Hall) {
        for row in maps.range((hall.id, 0)..=(hall.id, u32::MAX))? {
            let (id, version) = row?.0.value();
            names.push(ItemName { kind: ItemKind::Map, id, version });
        }
    }
    of_venue(performances, ItemKind::Performance, venue, &mut names)?;
    Ok(names)
}

fn of_venue(
    table: &impl ReadableTable<u128, Records>,
    kind: ItemKind,
    venue: u32,
    names: &mut Vec<ItemName>,
) -> Result<(), Broken> {
    for row in table.range::<u128>(..)? {
        let id = row?.0.value();
        if owner_in(id) == venue {
            names.push(ItemName { kind, id, version: 0 });
        }
    }
    Ok(())
}
