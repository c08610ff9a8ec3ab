//! The tables of `feed.redb`, and the rules for which version of an object wins.
//!
//! | table | key | value |
//! |---|---|---|
//! | objects | kind, id | the object, or its tombstone |
//! | order | group, index, key | – |
//! | graves | group, index, key of tombstones | – |
//! | heads | group | the group's head and watermark |
//! | closed | 0 | –; present if the file was closed cleanly and so lost no writes |
//! | overwritten | 0, 1 | –; present if nothing was erased since the last overwrite began (0), and it finished (1) |
//!
//! `order` and `graves` are indexes. Their rows only count if they match the stored object, so stale rows are
//! harmless.

use std::collections::{BTreeMap, BTreeSet};

use redb::{ReadableTable, Table, TableDefinition, WriteTransaction};

use super::error::FeedStoreError;
use super::object::{FeedKey, FeedObject, FeedState, FeedVersion};
use super::record::{HeadRecord, decode_object, encode_object};
use crate::identity::GroupId;

pub(super) type LogOrderKey = (u64, u64, &'static [u8]);

pub(super) const OBJECTS_TABLE: TableDefinition<'static, &'static [u8], &'static [u8]> =
    TableDefinition::new("objects");
pub(super) const LOG_ORDER_TABLE: TableDefinition<'static, LogOrderKey, ()> = TableDefinition::new("order");
const TOMBSTONES_TABLE: TableDefinition<'static, LogOrderKey, ()> = TableDefinition::new("graves");
pub(super) const CLEAN_SHUTDOWN_TABLE: TableDefinition<'static, u64, ()> = TableDefinition::new("closed");
pub(super) const HEADS_TABLE: TableDefinition<'static, u64, &'static [u8]> = TableDefinition::new("heads");
pub(super) const OVERWRITTEN_TABLE: TableDefinition<'static, u64, ()> = TableDefinition::new("overwritten");
pub(super) const OVERWRITE_BEGUN: u64 = 0;
pub(super) const OVERWRITE_FINISHED: u64 = 1;

pub(super) type GroupHeads = BTreeMap<GroupId, HeadRecord>;

/// The tables, open for writing.
pub(super) struct FeedTables<'t> {
    objects: Table<'t, &'static [u8], &'static [u8]>,
    order: Table<'t, LogOrderKey, ()>,
    graves: Table<'t, LogOrderKey, ()>,
    heads: Table<'t, u64, &'static [u8]>,
    /// The groups' head records that were written in this transaction.
    pub(super) come: GroupHeads,
    /// Whether a corrupt record was found.
    pub(super) is_rotten: bool,
    /// Decides whether replacing the first object by the second erases data. With `None`, every change does.
    pub(super) erases: Option<fn(&FeedObject, &FeedObject) -> bool>,
    /// Whether this transaction erased data.
    pub(super) has_erased: bool,
}

impl<'t> FeedTables<'t> {
    pub(super) fn open(write: &'t WriteTransaction) -> Result<Self, FeedStoreError> {
        Ok(Self {
            objects: write.open_table(OBJECTS_TABLE)?,
            order: write.open_table(LOG_ORDER_TABLE)?,
            graves: write.open_table(TOMBSTONES_TABLE)?,
            heads: write.open_table(HEADS_TABLE)?,
            come: GroupHeads::new(),
            is_rotten: false,
            erases: None,
            has_erased: false,
        })
    }

    fn find_object(&mut self, key: &[u8]) -> Result<Option<FeedObject>, FeedStoreError> {
        let Some(record) = self.objects.get(key)? else { return Ok(None) };
        match decode_object(key, record.value()) {
            Ok(object) => Ok(Some(object)),
            Err(_damaged) => {
                self.is_rotten = true;
                self.has_erased = true;
                Ok(None)
            }
        }
    }

    pub(super) fn group_head(&self, group: GroupId) -> Result<HeadRecord, FeedStoreError> {
        let record = self.heads.get(group.0)?;
        Ok(record.map(|record| HeadRecord::decode(group.0, record.value())).transpose()?.unwrap_or_default())
    }

    pub(super) fn set_head(&mut self, group: GroupId, head: HeadRecord) -> Result<(), FeedStoreError> {
        self.heads.insert(group.0, head.encode(group.0).as_slice())?;
        self.come.insert(group, head);
        Ok(())
    }

    /// Stores an object if it is newer than the stored one. Returns it if sinks must be notified.
    pub(super) fn put_if_newer(&mut self, object: FeedObject) -> Result<Option<FeedObject>, FeedStoreError> {
        let key = object.key.encode();
        let stored = self.find_object(&key)?;
        if stored.as_ref().is_some_and(|stored| object.version <= stored.version) {
            return Ok(None);
        }
        self.put(&key, stored, object)
    }

    fn put(
        &mut self,
        key: &[u8],
        stored: Option<FeedObject>,
        object: FeedObject,
    ) -> Result<Option<FeedObject>, FeedStoreError> {
        if let Some(stored) = &stored {
            self.has_erased |= stored.body.is_some()
                && stored.body != object.body
                && self.erases.is_none_or(|erases| erases(stored, &object));
            let place = (stored.group.0, stored.version.index, key);
            self.order.remove(place)?;
            self.graves.remove(place)?;
        }
        let place = (object.group.0, object.version.index, key);
        self.order.insert(place, ())?;
        if object.body.is_none() {
            self.graves.insert(place, ())?;
        }
        self.objects.insert(key, encode_object(key, &object).as_slice())?;
        let is_same = stored.is_some_and(|stored| stored.group == object.group && stored.body == object.body);
        Ok((!is_same).then_some(object))
    }

    /// Replaces the group's objects with a replica's state as of its head. Objects newer than the head are
    /// kept. An unchanged object keeps its version, unless the copy may have lost writes (`has_lost`). In
    /// that case it gets a new version, because a lost write may have changed the object, and another node
    /// may still hold that content under a higher version.
    pub(super) fn replace_group(
        &mut self,
        group: GroupId,
        state: FeedState,
        has_lost: bool,
    ) -> Result<Vec<FeedObject>, FeedStoreError> {
        let FeedState { head, objects, kept } = state;
        let mut changes = Vec::new();
        let mut there: BTreeSet<_> = kept.iter().map(FeedKey::encode).collect();
        for object in objects {
            there.insert(object.key.encode());
            changes.extend(self.replace_object(head, object, has_lost)?);
        }
        let is_other_log = head.epoch > self.group_head(group)?.head.epoch;
        let index_max = if is_other_log { u64::MAX } else { head.index };
        let gone = self.live_keys(group, index_max)?;
        for key in gone.into_iter().filter(|key| !there.contains(key)) {
            changes.extend(self.write_tombstone(group, &key, head.index)?);
        }
        Ok(changes)
    }

    /// Returns whether all these objects exist, in any group.
    pub(super) fn has_all(&mut self, keys: &[FeedKey]) -> Result<bool, FeedStoreError> {
        for key in keys {
            if self.find_object(&key.encode())?.is_none_or(|object| object.body.is_none()) {
                return Ok(false);
            }
        }
        Ok(true)
    }

    fn replace_object(
        &mut self,
        head: FeedVersion,
        mut object: FeedObject,
        has_lost: bool,
    ) -> Result<Option<FeedObject>, FeedStoreError> {
        let key = object.key.encode();
        let stored = self.find_object(&key)?;
        if let Some(stored) = &stored {
            let is_elsewhere = stored.version.epoch > object.version.epoch
                || (stored.group != object.group && stored.version > object.version);
            let is_newer = stored.version.epoch == object.version.epoch
                && stored.version.index > head.index.max(object.version.index);
            let is_equal = stored.group == object.group
                && stored.version.epoch == object.version.epoch
                && stored.body == object.body;
            if is_elsewhere || is_newer || (is_equal && !has_lost) {
                return Ok(None);
            }
            tracing::trace!(target: "probe", unchanged_record_republished = is_equal && stored.version < head);
            if object.version <= stored.version {
                // The full state has the current content but not the index at which it changed, so use the
                // state's log position as the version.
                object.version.index = head.index;
            }
        }
        self.put(&key, stored, object)
    }

    /// Returns the keys of the group's live objects up to `index_max`.
    fn live_keys(&mut self, group: GroupId, index_max: u64) -> Result<Vec<Vec<u8>>, FeedStoreError> {
        let mut keys = Vec::new();
        for row in self.order.range((group.0, 0, [].as_slice())..)? {
            let row = row?.0;
            let (row_group, index, key) = row.value();
            if row_group != group.0 || index > index_max {
                break;
            }
            keys.push((index, key.to_vec()));
        }
        let mut live = Vec::new();
        for (index, key) in keys {
            let is_live = self.find_object(&key)?.is_some_and(|object| {
                object.group == group && object.version.index == index && object.body.is_some()
            });
            if is_live {
                live.push(key);
            }
        }
        Ok(live)
    }

    /// Replaces a group's object with a tombstone.
    fn write_tombstone(
        &mut self,
        group: GroupId,
        key: &[u8],
        index: u64,
    ) -> Result<Option<FeedObject>, FeedStoreError> {
        let stored = self.find_object(key)?;
        let Some(object) = stored.clone().filter(|stored| stored.group == group && stored.body.is_some())
        else {
            return Ok(None);
        };
        let version = FeedVersion { epoch: object.version.epoch, index };
        self.put(key, stored, FeedObject { version, body: None, ..object })
    }

    /// Replaces objects that were missing from a snapshot with tombstones.
    pub(super) fn tombstone_missing(
        &mut self,
        group: GroupId,
        keys: &[FeedKey],
        complete_to: FeedVersion,
    ) -> Result<Vec<FeedObject>, FeedStoreError> {
        let is_other_log = complete_to.epoch > self.group_head(group)?.head.epoch;
        let mut changes = Vec::new();
        for key in keys {
            let key = key.encode();
            let is_old = self
                .find_object(&key)?
                .is_some_and(|stored| is_other_log || stored.version.index <= complete_to.index);
            if is_old {
                changes.extend(self.write_tombstone(group, &key, complete_to.index)?);
            }
        }
        Ok(changes)
    }

    /// Deletes the tombstones below an index, and records the highest deleted index as the group's watermark.
    /// Returns whether there were any.
    pub(super) fn prune_tombstones(&mut self, group: GroupId, below: u64) -> Result<bool, FeedStoreError> {
        let mut rows = Vec::new();
        for row in self.graves.range((group.0, 0, [].as_slice())..(group.0, below, [].as_slice()))? {
            let row = row?.0;
            let (_group, index, key) = row.value();
            rows.push((index, key.to_vec()));
        }
        let mut watermark = 0;
        let has_tombstones = !rows.is_empty();
        for (index, key) in rows {
            let place = (group.0, index, key.as_slice());
            self.graves.remove(place)?;
            let is_tombstone = self.find_object(&key)?.is_some_and(|object| {
                object.group == group && object.version.index == index && object.body.is_none()
            });
            if is_tombstone {
                self.order.remove(place)?;
                self.objects.remove(key.as_slice())?;
                watermark = index;
            }
        }
        let head = self.group_head(group)?;
        if watermark > head.watermark {
            self.set_head(group, HeadRecord { watermark, ..head })?;
        }
        Ok(has_tombstones)
    }

    /// Marks every group's local copy as incomplete, so that all objects are pulled again.
    pub(super) fn reset_heads(&mut self) -> Result<(), FeedStoreError> {
        let mut groups = Vec::new();
        for row in self.heads.iter()? {
            groups.push(GroupId(row?.0.value()));
        }
        for group in groups {
            let watermark = self.group_head(group).map(|head| head.watermark).unwrap_or_default();
            self.set_head(group, HeadRecord { head: FeedVersion::default(), watermark })?;
        }
        Ok(())
    }
}
