//! Reads the data for one copy round of a venue move, in batches of bounded size.
//!
//! Reads block, and a venue may be too large for memory. A separate thread therefore reads one snapshot and
//! stays at most a few batches ahead of the sender. On a single-threaded runtime, as in simulations,
//! everything is read inline to keep the timing deterministic.

use std::collections::BTreeMap;
use std::sync::Arc;

use marquee_ledger::operations::migration::{Blob, Digest, HandoverPoint, RowUpdate, StoredAnswer};
use marquee_ledger::store::command_log;
use marquee_state::catalog::migration::{CatalogRecord, Manifest, RecordId};
use tokio::sync::{Semaphore, mpsc};

use super::MoveError;
use crate::blocking::is_single_threaded;
use crate::replica::{Failure, Replica, Snapshot};

/// Approximate size of a batch. A larger row gets its own batch.
const BATCH_BYTES: usize = 256 << 10;
/// Number of batches read ahead.
const READ_AHEAD_BATCHES: usize = 2;
/// Maximum age of the idempotency records that move with the venue. Clients retry well within this time.
const IDEMPOTENCY_MAX_AGE_MS: u64 = 3_600_000;
/// Maximum number of idempotency records that move with the venue. The newest are kept.
const MAX_IDEMPOTENCY_RECORDS: usize = 200_000;

/// The source that a venue is read from.
#[derive(Clone)]
pub(super) struct SnapshotSource {
    replica: Replica,
    /// A fixed snapshot to read from. If `None`, each read takes a new snapshot.
    copy: Option<Arc<Snapshot>>,
}

impl SnapshotSource {
    /// Reads the live state of the leader that owns the venue.
    pub(super) fn from_replica(replica: &Replica) -> Self {
        Self { replica: replica.clone(), copy: None }
    }

    /// Reads a fixed snapshot of `replica`, taken now.
    pub(super) fn from_fixed_snapshot(replica: &Replica) -> Result<Self, Failure> {
        Ok(Self { replica: replica.clone(), copy: Some(Arc::new(replica.snapshot()?)) })
    }

    pub(super) fn snapshot(&self) -> Result<Arc<Snapshot>, Failure> {
        match &self.copy {
            Some(copy) => Ok(Arc::clone(copy)),
            None => Ok(Arc::new(self.replica.snapshot()?)),
        }
    }
}

/// The payload of one command in the destination's log.
#[derive(Debug, Default)]
pub(super) struct Batch {
    pub(super) rows: Vec<RowUpdate>,
    pub(super) answers: Vec<StoredAnswer>,
    pub(super) items: Vec<CatalogRecord>,
    /// Idempotency records of the state parts other than the ledger.
    pub(super) part_answers: Vec<StoredAnswer>,
    /// The source log index that the destination reaches with this batch. Set only on a round's last batch.
    pub(super) through: Option<u64>,
    bytes: usize,
}

/// The data that the destination group of a venue move already has.
#[derive(Debug, Clone, Default)]
pub(super) struct DestinationState {
    /// The destination has all ledger changes up to this log index. 0 until the first full copy is done.
    pub(super) through: u64,
    /// Catalog entities, with the hash of each record.
    pub(super) items: BTreeMap<RecordId, u128>,
}

/// The venue's final state in the source group, which the destination group must match before it takes
/// ownership.
#[derive(Debug)]
pub(super) struct SourceState {
    pub(super) digest: Digest,
    pub(super) departure: HandoverPoint,
    pub(super) manifest: Manifest,
}

impl Batch {
    /// Returns a batch without ledger data.
    pub(super) fn of_catalog(items: Vec<CatalogRecord>, part_answers: Vec<StoredAnswer>) -> Self {
        Self { items, part_answers, ..Self::default() }
    }

    pub(super) fn count(&self) -> u64 {
        (self.rows.len() + self.items.len()) as u64
    }
}

/// Streams the data that the destination lacks, in batches. The last batch has `through` set.
pub(super) fn stream_batches(
    origin: &SnapshotSource,
    venue: u32,
    known: DestinationState,
) -> mpsc::Receiver<Result<Batch, MoveError>> {
    let is_here = is_single_threaded();
    let (loaded, crates) = mpsc::channel(if is_here { Semaphore::MAX_PERMITS } else { READ_AHEAD_BATCHES });
    let origin = origin.clone();
    let reading = move || {
        let mut dock = BatchWriter { loaded, is_here, next: Batch::default() };
        if let Err(ReadAbort::Broke(halt)) = read_missing_data(&origin, venue, &known, &mut dock) {
            // If the receiver is gone, nobody needs the error either.
            _ = dock.send(Err(halt));
        }
    };
    if is_here {
        reading();
    } else {
        tokio::task::spawn_blocking(reading);
    }
    crates
}

/// Reads the checksums and counters that the destination must match. Sales of the venue must be frozen.
pub(super) async fn read_source_state(origin: &SnapshotSource, venue: u32) -> Result<SourceState, MoveError> {
    let origin = origin.clone();
    let reading = move || {
        let snapshot = origin.snapshot()?;
        let ledger = snapshot.ledger()?;
        let catalog = snapshot.catalog();
        let counter = catalog.last_id_counter()?;
        let stamp = snapshot.index()? + catalog.change_stamp_offset()?;
        let manifest = Manifest { items: catalog.manifest(venue)?, counter, stamp };
        Ok(SourceState { digest: ledger.venue_digest(venue)?, departure: ledger.handover_point()?, manifest })
    };
    if is_single_threaded() {
        return reading();
    }
    // A panic has already been logged. The leader will retry the move.
    tokio::task::spawn_blocking(reading).await.unwrap_or(Err(MoveError::Overtaken))
}

/// Collects rows into batches and sends them.
struct BatchWriter {
    loaded: mpsc::Sender<Result<Batch, MoveError>>,
    /// Whether reading runs inline. The channel is then effectively unbounded, and sending must not block.
    is_here: bool,
    next: Batch,
}

/// The reason reading stopped early.
enum ReadAbort {
    /// The receiver was dropped.
    Alone,
    Broke(MoveError),
}

impl<E: Into<MoveError>> From<E> for ReadAbort {
    fn from(error: E) -> Self {
        Self::Broke(error.into())
    }
}

impl BatchWriter {
    /// Reserves `bytes` in the current batch, sending it first if it is full.
    fn reserve(&mut self, bytes: usize) -> Result<(), ReadAbort> {
        if self.next.bytes > 0 && self.next.bytes + bytes > BATCH_BYTES {
            self.flush()?;
        }
        self.next.bytes += bytes;
        Ok(())
    }

    fn flush(&mut self) -> Result<(), ReadAbort> {
        let full = std::mem::take(&mut self.next);
        self.send(Ok(full))
    }

    fn send(&self, loaded: Result<Batch, MoveError>) -> Result<(), ReadAbort> {
        match self.is_here {
            true => self.loaded.try_send(loaded).map_err(|_closed| ReadAbort::Alone),
            false => self.loaded.blocking_send(loaded).map_err(|_closed| ReadAbort::Alone),
        }
    }

    fn push_row(&mut self, row: RowUpdate) -> Result<(), ReadAbort> {
        let value_len = row.value.as_ref().map_or(0, |value| value.0.len());
        self.reserve(row.name.key.0.len() + value_len)?;
        self.next.rows.push(row);
        Ok(())
    }
}

fn read_missing_data(
    origin: &SnapshotSource,
    venue: u32,
    known: &DestinationState,
    dock: &mut BatchWriter,
) -> Result<(), ReadAbort> {
    let snapshot = origin.snapshot()?;
    let ledger = snapshot.ledger()?;
    let through = ledger.last_index()?;
    read_catalog_items(&snapshot, venue, known, dock)?;
    if known.through == 0 {
        ledger.each_row::<ReadAbort>(venue, |name, value| {
            dock.push_row(RowUpdate { name, value: Some(Blob(value)) })
        })?;
    }
    for name in ledger.changed_row_keys(venue, known.through)? {
        let row = ledger.row(name)?;
        // After a full copy, only rows deleted since an earlier attempt still need to be sent.
        if known.through > 0 || row.value.is_none() {
            dock.push_row(row)?;
        }
    }
    let since_ms = origin.replica.now_ms().saturating_sub(IDEMPOTENCY_MAX_AGE_MS);
    for answer in ledger.venue_answers(venue, known.through, since_ms, MAX_IDEMPOTENCY_RECORDS)? {
        dock.reserve(answer.answer.0.len() + 32)?;
        dock.next.answers.push(answer);
    }
    let (state, table) = snapshot.parts_journal();
    for answer in
        command_log::venue_answers(state, &table, venue, known.through, since_ms, MAX_IDEMPOTENCY_RECORDS)?
    {
        dock.reserve(answer.answer.0.len() + 32)?;
        dock.next.part_answers.push(answer);
    }
    dock.next.through = Some(through);
    dock.flush()
}

fn read_catalog_items(
    snapshot: &Snapshot,
    venue: u32,
    known: &DestinationState,
    dock: &mut BatchWriter,
) -> Result<(), ReadAbort> {
    let catalog = snapshot.catalog();
    for (name, hash) in catalog.manifest(venue)? {
        if known.items.get(&name) == Some(&hash) {
            continue;
        }
        if let Some(record) = catalog.raw_record(name)? {
            dock.reserve(record.len() + 32)?;
            dock.next.items.push(CatalogRecord { name, record: Blob(record) });
        }
    }
    Ok(())
}
