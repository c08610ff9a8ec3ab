//! Change tracking for venues that are migrating.
//!
//! All writes to a venue's rows go through [`TrackedTable`] and [`TrackedOutbox`], which record the row's key if
//! the venue is being copied. The keys written by one log entry are stored as one record, keyed by venue and
//! log index. The same writes feed the [`SourceChanges`].

use std::cell::{OnceCell, RefCell};
use std::collections::{BTreeMap, BTreeSet};
use std::ops::{Bound, Deref};
use std::rc::Rc;

use redb::{AccessGuard, CursorError, ReadableTable, Table};

use super::rows::{RowKey, TableKind};
use crate::change::OutboxTask;
use crate::store::error::FatalError;
use crate::store::record;
use crate::store::sources::SourceChanges;

type Bytes = &'static [u8];

/// Tasks whose numbers are at most this far apart are deleted in one scan. It bounds the rows scanned for each.
const TASK_RUN_GAP_MAX: u64 = 16;

/// The rows of migrating venues that the current entry has written.
#[derive(Default)]
pub(crate) struct ChangeTracker {
    migrating: RefCell<TrackedChanges>,
    sources: OnceCell<SourceChanges>,
}

#[derive(Default)]
struct TrackedChanges {
    venues: BTreeSet<u32>,
    rows: BTreeMap<u32, BTreeSet<RowKey>>,
}

impl ChangeTracker {
    pub(crate) fn new(venues: BTreeSet<u32>) -> Rc<Self> {
        let migrating = RefCell::new(TrackedChanges { venues, rows: BTreeMap::new() });
        Rc::new(Self { migrating, sources: OnceCell::new() })
    }

    pub(crate) fn collect_sources(&self) -> SourceChanges {
        self.sources.get_or_init(SourceChanges::default).clone()
    }

    fn record_write(&self, table: TableKind, key: &[u8], old: Option<&[u8]>, new: Option<&[u8]>) {
        if !self.is_empty() {
            self.record_change(venue_from_key(key), table, key);
        }
        if let Some(sources) = self.sources.get() {
            sources.record(table, key, old, new);
        }
    }

    /// Starts or stops tracking a venue's rows.
    pub(crate) fn set_tracking(&self, venue: u32, is_noted: bool) {
        let mut notes = self.migrating.borrow_mut();
        if is_noted {
            notes.venues.insert(venue);
        } else {
            notes.venues.remove(&venue);
            notes.rows.remove(&venue);
        }
    }

    /// Drains the tracked row keys, grouped by venue.
    pub(crate) fn take_changed_rows(&self) -> BTreeMap<u32, BTreeSet<RowKey>> {
        std::mem::take(&mut self.migrating.borrow_mut().rows)
    }

    fn is_empty(&self) -> bool {
        self.migrating.borrow().venues.is_empty()
    }

    fn record_change(&self, venue: u32, shelf: TableKind, key: &[u8]) {
        let mut notes = self.migrating.borrow_mut();
        if notes.venues.contains(&venue) {
            notes.rows.entry(venue).or_default().insert(RowKey::new(shelf, key));
        }
    }
}

/// A change-tracking table. Each key begins with an id that encodes the venue.
pub(crate) struct TrackedTable<'t, const N: usize> {
    rows: Table<'t, &'static [u8; N], Bytes>,
    shelf: TableKind,
    notebook: Rc<ChangeTracker>,
}

impl<'t, const N: usize> TrackedTable<'t, N> {
    pub(crate) const fn new(
        rows: Table<'t, &'static [u8; N], Bytes>,
        shelf: TableKind,
        notebook: Rc<ChangeTracker>,
    ) -> Self {
        Self { rows, shelf, notebook }
    }

    pub(crate) fn insert(&mut self, key: &[u8; N], record: &[u8]) -> Result<(), FatalError> {
        self.replace(key, record, |_replaced| Ok(())).map(drop)
    }

    /// Like [`insert`](Self::insert), and returns what `read` makes of the record that was replaced.
    pub(crate) fn replace<T>(
        &mut self,
        key: &[u8; N],
        record: &[u8],
        read: impl FnOnce(&[u8]) -> Result<T, FatalError>,
    ) -> Result<Option<T>, FatalError> {
        let replaced = self.rows.insert(key, record)?;
        let replaced = replaced.as_ref().map(AccessGuard::value);
        self.notebook.record_write(self.shelf, key, replaced, Some(record));
        replaced.map(read).transpose()
    }

    pub(crate) fn remove(&mut self, key: &[u8; N]) -> Result<(), FatalError> {
        let removed = self.rows.remove(key)?;
        self.notebook.record_write(self.shelf, key, removed.as_ref().map(AccessGuard::value), None);
        Ok(())
    }

    /// Removes the rows with keys in `first..=last`.
    pub(crate) fn remove_range(&mut self, first: &[u8; N], last: &[u8; N]) -> Result<(), FatalError> {
        let shelf = self.shelf;
        let notebook = &self.notebook;
        self.rows.retain_in::<&[u8; N], _>(first..=last, |key, record| {
            notebook.record_write(shelf, key, Some(record), None);
            false
        })?;
        Ok(())
    }

    /// Moves the last `count` rows with keys in `first..=last` to full pages. No row changes, so nothing is tracked.
    pub(crate) fn pack_range(
        &mut self,
        first: &[u8; N],
        last: &[u8; N],
        count: usize,
    ) -> Result<(), FatalError> {
        let mut rows: Vec<([u8; N], Vec<u8>)> = Vec::with_capacity(count);
        for row in self.rows.range::<&[u8; N]>(first..=last)?.rev().take(count) {
            let (key, bytes) = row?;
            rows.push((*key.value(), bytes.value().to_vec()));
        }
        let Some((start, _bytes)) = rows.last() else { return Ok(()) };
        self.rows.retain_in::<&[u8; N], _>(start..=last, |_key, _bytes| false)?;
        let mut cursor = self.rows.lower_bound_mut(Bound::Included(start))?;
        for (key, bytes) in rows.iter().rev() {
            match cursor.insert_before(key, bytes.as_slice()) {
                Ok(()) => {}
                Err(CursorError::Storage(error)) => return Err(error.into()),
                Err(error) => return Err(FatalError::damaged(error.to_string())),
            }
        }
        Ok(cursor.close()?)
    }
}

impl<'t, const N: usize> Deref for TrackedTable<'t, N> {
    type Target = Table<'t, &'static [u8; N], Bytes>;

    fn deref(&self) -> &Self::Target {
        &self.rows
    }
}

/// The change-tracking outbox table. The venue is read from the task, since the key is only a number.
pub(crate) struct TrackedOutbox<'t> {
    rows: Table<'t, u64, Bytes>,
    /// The removed tasks whose rows are not [deleted](Self::flush) yet.
    removed: BTreeSet<u64>,
    notebook: Rc<ChangeTracker>,
}

impl<'t> TrackedOutbox<'t> {
    pub(crate) const fn new(rows: Table<'t, u64, Bytes>, notebook: Rc<ChangeTracker>) -> Self {
        Self { rows, removed: BTreeSet::new(), notebook }
    }

    pub(crate) fn get(&self, number: u64) -> Result<Option<OutboxTask>, FatalError> {
        if self.removed.contains(&number) {
            return Ok(None);
        }
        self.rows.get(number)?.map(|bytes| record::decode(bytes.value())).transpose()
    }

    pub(crate) fn insert(&mut self, number: u64, task: &OutboxTask) -> Result<(), FatalError> {
        self.notebook.record_change(task.partition(), TableKind::Task, &number.to_be_bytes());
        self.removed.remove(&number);
        self.rows.insert(number, record::encode(task).as_slice())?;
        Ok(())
    }

    /// Removes a task. Does nothing if it does not exist.
    pub(crate) fn remove(&mut self, number: u64) -> Result<(), FatalError> {
        if !self.notebook.is_empty()
            && let Some(task) = self.get(number)?
        {
            self.notebook.record_change(task.partition(), TableKind::Task, &number.to_be_bytes());
        }
        self.removed.insert(number);
        Ok(())
    }

    /// Deletes the rows of the removed tasks and returns the table. Call it before the entry ends.
    ///
    /// An entry of an on-sale ends many neighboring tasks. Deleting them one by one would rebuild their pages repeatedly.
    pub(crate) fn flush(&mut self) -> Result<&Table<'t, u64, Bytes>, FatalError> {
        let removed = Vec::from_iter(std::mem::take(&mut self.removed));
        for run in removed.chunk_by(|one, next| next - one <= TASK_RUN_GAP_MAX) {
            if let [first, .., last] = *run {
                self.rows
                    .retain_in::<u64, _>(first..=last, |number, _task| run.binary_search(&number).is_err())?;
            } else {
                self.rows.remove(run[0])?;
            }
        }
        Ok(&self.rows)
    }
}

/// Extracts the venue number from the id at the start of a key.
pub(crate) fn venue_from_key(key: &[u8]) -> u32 {
    let mut venue = [0; 4];
    if let Some(bytes) = key.get(6..10) {
        venue.copy_from_slice(bytes);
    }
    u32::from_be_bytes(venue)
}

#[cfg(test)]
mod tests {
    use redb::backends::InMemoryBackend;
    use redb::{Database, TableDefinition};

    use super::*;
    use crate::ids::{OrderId, PerformanceId};

    #[test]
    fn removed_tasks_are_hidden_at_once_and_deleted_without_their_neighbors() {
        let database = Database::builder().create_with_backend(InMemoryBackend::new()).unwrap();
        let state = database.begin_write().unwrap();
        let table = state.open_table(TableDefinition::<u64, Bytes>::new("outbox")).unwrap();
        let mut outbox = TrackedOutbox::new(table, Rc::default());
        let task = OutboxTask::CancelOrders { performance: PerformanceId(1) };
        for number in [1, 2, 3, 4, 5, 6, 50, 100] {
            outbox.insert(number, &task).unwrap();
        }
        for number in [4, 2, 5, 100, 200] {
            outbox.remove(number).unwrap();
            assert_eq!(outbox.get(number).unwrap(), None);
        }
        outbox.insert(5, &task).unwrap();
        let rows = outbox.flush().unwrap().range::<u64>(..).unwrap();
        let numbers: Vec<u64> = rows.map(|row| row.unwrap().0.value()).collect();
        assert_eq!(numbers, [1, 3, 5, 6, 50]);
    }

    #[test]
    fn venue_number_is_extracted_from_a_key() {
        let order = OrderId::from_parts(1_764_000_000_000, 0x0102_0304, 41);
        assert_eq!(venue_from_key(&order.0.to_be_bytes()), 0x0102_0304);
        assert_eq!(venue_from_key(&[0; 4]), 0);
    }
}
