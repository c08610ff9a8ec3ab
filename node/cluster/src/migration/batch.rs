//! Reads the data for one copy round of a venue move, in batches of bounded size.
//!
//! Reads block, and a venue may be too large for memory. A separate thread therefore reads one snapshot and
//! stays at most a few batches ahead of the sender. On a single-threaded runtime, as in simulations,
//! everything is read inline to keep the timing deterministic.

use std::collections::BTreeMap;
use std::sync::Arc;

use marquee_ledger::journal;
use marquee_ledger::migration::{Blob, Departure, Digest, KeptAnswer, Row};
use marquee_state::catalog::migration::{Item, ItemName, Manifest};
use tokio::runtime::{Handle, RuntimeFlavor};
use tokio::sync::{Semaphore, mpsc};

use super::Halt;
use crate::replica::{Failure, Replica, Snapshot};

/// Approximate size of a batch. A larger row gets its own batch.
const PIECE_BYTES: usize = 256 << 10;
/// Number of batches read ahead.
const PIECES_AHEAD: usize = 2;
/// Maximum age of the idempotency records that move with the venue. Clients retry well within this time.
const ANSWERS_MS: u64 = 3_600_000;
/// Maximum number of idempotency records that move with the venue. The newest are kept.
const ANSWERS_MAX: usize = 200_000;

/// The source that a venue is read from.
#[derive(Clone)]
pub(super) struct Origin {
    replica: Replica,
    /// A fixed snapshot to read from. If `None`, each read takes a new snapshot.
    copy: Option<Arc<Snapshot>>,
}

impl Origin {
    /// Reads the live state of the leader that owns the venue.
    pub(super) fn replica(replica: &Replica) -> Self {
        Self { replica: replica.clone(), copy: None }
    }

    /// Reads a fixed snapshot of `replica`, taken now.
    pub(super) fn copy_of(replica: &Replica) -> Result<Self, Failure> {
        Ok(Self { replica: replica.clone(), copy: Some(Arc::new(replica.snapshot()?)) })
    }

    pub(super) fn look(&self) -> Result<Arc<Snapshot>, Failure> {
        match &self.copy {
            Some(copy) => Ok(Arc::clone(copy)),
            None => Ok(Arc::new(self.replica.snapshot()?)),
        }
    }
}

/// The payload of one command in the destination's log.
#[derive(Debug, Default)]
pub(super) struct Batch {
    pub(super) rows: Vec<Row>,
    pub(super) answers: Vec<KeptAnswer>,
    pub(super) items: Vec<Item>,
    /// Idempotency records of the state parts other than the ledger.
    pub(super) part_answers: Vec<KeptAnswer>,
    /// The source log index that the destination reaches with this batch. Set only on a round's last batch.
    pub(super) through: Option<u64>,
    bytes: usize,
}

/// The data that the destination group of a venue move already has.
#[derive(Debug, Clone, Default)]
pub(super) struct Known {
    /// The destination has all ledger changes up to this log index. 0 until the first full copy is done.
    pub(super) through: u64,
    /// Catalog entities, with the hash of each record.
    pub(super) items: BTreeMap<ItemName, u128>,
}

/// The venue's final state in the source group, which the destination group must match before it takes
/// ownership.
#[derive(Debug)]
pub(super) struct SourceState {
    pub(super) digest: Digest,
    pub(super) departure: Departure,
    pub(super) manifest: Manifest,
}

impl Batch {
    pub(super) fn count(&self) -> u64 {
        (self.rows.len() + self.items.len()) as u64
    }
}

/// Streams the data that the destination lacks, in batches. The last batch has `through` set.
pub(super) fn read(origin: &Origin, venue: u32, known: Known) -> mpsc::Receiver<Result<Batch, Halt>> {
    let is_here = is_one_thread();
    let (loaded, crates) = mpsc::channel(if is_here { Semaphore::MAX_PERMITS } else { PIECES_AHEAD });
    let origin = origin.clone();
    let reading = move || {
        let mut dock = Dock { loaded, is_here, next: Batch::default() };
        if let Err(Left::Broke(halt)) = load(&origin, venue, &known, &mut dock) {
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

fn is_one_thread() -> bool {
    matches!(Handle::current().runtime_flavor(), RuntimeFlavor::CurrentThread)
}

/// Reads the checksums and counters that the destination must match. Sales of the venue must be frozen.
pub(super) async fn bill(origin: &Origin, venue: u32) -> Result<SourceState, Halt> {
    let origin = origin.clone();
    let reading = move || {
        let snapshot = origin.look()?;
        let ledger = snapshot.ledger()?;
        let catalog = snapshot.catalog();
        let (counter, stamp) = (catalog.counter()?, snapshot.index()? + catalog.news_lead()?);
        let manifest = Manifest { items: catalog.manifest(venue)?, counter, stamp };
        Ok(SourceState { digest: ledger.digest_of(venue)?, departure: ledger.departure()?, manifest })
    };
    if is_one_thread() {
        return reading();
    }
    // A panic has already been logged. The leader will retry the move.
    tokio::task::spawn_blocking(reading).await.unwrap_or(Err(Halt::Overtaken))
}

/// Collects rows into batches and sends them.
struct Dock {
    loaded: mpsc::Sender<Result<Batch, Halt>>,
    /// Whether reading runs inline. The channel is then effectively unbounded, and sending must not block.
    is_here: bool,
    next: Batch,
}

/// The reason reading stopped early.
enum Left {
    /// The receiver was dropped.
    Alone,
    Broke(Halt),
}

impl<E: Into<Halt>> From<E> for Left {
    fn from(error: E) -> Self {
        Self::Broke(error.into())
    }
}

impl Dock {
    /// Reserves `bytes` in the current batch, sending it first if it is full.
    fn room(&mut self, bytes: usize) -> Result<(), Left> {
        if self.next.bytes > 0 && self.next.bytes + bytes > PIECE_BYTES {
            self.ship()?;
        }
        self.next.bytes += bytes;
        Ok(())
    }

    fn ship(&mut self) -> Result<(), Left> {
        let full = std::mem::take(&mut self.next);
        self.send(Ok(full))
    }

    fn send(&self, loaded: Result<Batch, Halt>) -> Result<(), Left> {
        match self.is_here {
            true => self.loaded.try_send(loaded).map_err(|_closed| Left::Alone),
            false => self.loaded.blocking_send(loaded).map_err(|_closed| Left::Alone),
        }
    }

    fn row(&mut self, row: Row) -> Result<(), Left> {
        let value_len = row.value.as_ref().map_or(0, |value| value.0.len());
        self.room(row.name.key.0.len() + value_len)?;
        self.next.rows.push(row);
        Ok(())
    }
}

fn load(origin: &Origin, venue: u32, known: &Known, dock: &mut Dock) -> Result<(), Left> {
    let snapshot = origin.look()?;
    let ledger = snapshot.ledger()?;
    let through = ledger.last_index()?;
    load_items(&snapshot, venue, known, dock)?;
    if known.through == 0 {
        ledger.each_row::<Left>(venue, |name, value| dock.row(Row { name, value: Some(Blob(value)) }))?;
    }
    for name in ledger.noted(venue, known.through)? {
        let row = ledger.row(name)?;
        // After a full copy, only rows deleted since an earlier attempt still need to be sent.
        if known.through > 0 || row.value.is_none() {
            dock.row(row)?;
        }
    }
    let since_ms = origin.replica.now_ms().saturating_sub(ANSWERS_MS);
    for answer in ledger.answers_of(venue, known.through, since_ms, ANSWERS_MAX)? {
        dock.room(answer.answer.0.len() + 32)?;
        dock.next.answers.push(answer);
    }
    let (state, table) = snapshot.parts_journal();
    for answer in journal::answers_of(state, &table, venue, known.through, since_ms, ANSWERS_MAX)? {
        dock.room(answer.answer.0.len() + 32)?;
        dock.next.part_answers.push(answer);
    }
    dock.next.through = Some(through);
    dock.ship()
}

fn load_items(snapshot: &Snapshot, venue: u32, known: &Known, dock: &mut Dock) -> Result<(), Left> {
    let catalog = snapshot.catalog();
    for (name, hash) in catalog.manifest(venue)? {
        if known.items.get(&name) == Some(&hash) {
            continue;
        }
        if let Some(record) = catalog.item(name)? {
            dock.room(record.len() + 32)?;
            dock.next.items.push(Item { name, record: Blob(record) });
        }
    }
    Ok(())
}
