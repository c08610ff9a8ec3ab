//! Keeps the search index in sync with the catalog: indexes changes, periodically refreshes the events with upcoming
//! performances, and compares everything at startup and after failures.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::Arc;
use std::time::Duration;

use marquee_cluster::load::{LoadShedder, WorkClass};
use marquee_cluster::workers::{self, Workers};
use marquee_ledger::store::rows_read;
use marquee_ledger::{EventId, PerformanceId, VenueId};
use marquee_search::document::{Document, DocumentKey, DocumentSupplement, EntityClass};
use marquee_search::fold::fold;
use marquee_search::index::IndexError;
use marquee_search::writer::{IndexRebuild, Writer};
use marquee_state::catalog::cache::{CatalogIndex, DirtyEntities};
use tokio::sync::watch;
use tokio::task::JoinError;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

use super::documents::{
    document_supplement, documents_expiry_ms, event_documents, performer_document, performer_key,
    venue_document,
};
use super::nearby::{GridSquare, grid_square_of};
use super::{IndexingProgress, SearchService, help};

/// How long changes are batched before indexing.
const DEBOUNCE_DELAY: Duration = Duration::from_millis(150);
/// While changes keep arriving, the delay is repeated up to this many times in all, because each commit syncs several
/// files on the disk that sales use. A change is still searchable within a second.
const DEBOUNCE_ROUNDS_MAX: u32 = 4;
/// Replaces [`DEBOUNCE_DELAY`] while the node sheds background work.
const SHEDDING_DELAY: Duration = Duration::from_secs(5);
/// The interval between refreshes, which update popularity and remove past performances.
const REFRESH_INTERVAL: Duration = Duration::from_secs(600);
/// The delay between a failure and the next full comparison.
const RETRY_DELAY: Duration = Duration::from_secs(5);
/// The number of events read at a time, so that the catalog lock is held briefly.
const READ_BATCH_SIZE: usize = 256;
/// The same for changed venues, each of which counts up to 1,000 performances.
const VENUE_BATCH_SIZE: usize = 4;

/// A source of the current time, in Unix milliseconds.
pub type Clock = Arc<dyn Fn() -> u64 + Send + Sync>;

/// Indexes catalog changes until `stopping` is canceled, and less often while `load` sheds background work.
pub async fn run_yielding_indexer(
    workers: &Workers,
    load: &LoadShedder,
    finder: Arc<SearchService>,
    clock: Clock,
    stopping: CancellationToken,
) {
    let supervisor = workers.register(None, "search-index").with_stop_token(stopping.clone());
    supervisor.run(|| keep_indexed(&supervisor, load, &finder, Arc::clone(&clock), &stopping)).await;
}

async fn keep_indexed(
    supervisor: &workers::Worker,
    load: &LoadShedder,
    finder: &Arc<SearchService>,
    clock: Clock,
    stopping: &CancellationToken,
) {
    let mut changes = finder.spread.changes();
    let mut worker = Indexer::new(Arc::clone(finder), clock);
    let mut wanted = IndexJob::Compare;
    let mut swept = Instant::now();
    loop {
        let busy = supervisor.mark_busy();
        let changes_before = *changes.borrow();
        let done = tokio::task::spawn_blocking(rows_read::inherit(move || {
            let outcome = worker.run_job(wanted);
            (worker, outcome)
        }));
        let (back, outcome) = match done.await.map_err(JoinError::try_into_panic) {
            Ok(done) => done,
            // The restart compares the whole index, which recovers the changes that were lost.
            Err(Ok(panic)) => std::panic::resume_unwind(panic),
            Err(Err(_runtime_is_stopping)) => return,
        };
        worker = back;
        let outcome = supervisor.record_result(outcome);
        drop(busy);
        if let Err(error) = outcome {
            tracing::error!(%error, "search indexing failed; will retry with a full comparison against the catalog");
            wanted = IndexJob::Heal;
            tokio::select! {
                () = tokio::time::sleep(RETRY_DELAY) => continue,
                () = stopping.cancelled() => return,
            }
        }
        *finder.indexed_changes.lock() = Some(changes_before);
        if swept.elapsed() >= REFRESH_INTERVAL {
            swept = Instant::now();
            wanted = IndexJob::Refresh;
            continue;
        }
        let idle = worker.time_until_next_expiry().min(REFRESH_INTERVAL);
        tokio::select! {
            changed = changes.changed() => {
                if changed.is_err() {
                    return;
                }
                wanted = IndexJob::Changes;
                if load.is_shedding(WorkClass::Background) {
                    _ = tokio::time::timeout(SHEDDING_DELAY, stopping.cancelled()).await;
                } else {
                    stopping.run_until_cancelled(debounce(&mut changes)).await;
                }
                changes.mark_unchanged();
            }
            () = finder.rebuild.notified() => wanted = IndexJob::Whole,
            () = tokio::time::sleep(idle) => wanted = IndexJob::Changes,
            () = stopping.cancelled() => return,
        }
    }
}

/// Waits for a pause in the changes, or for [`DEBOUNCE_ROUNDS_MAX`] delays.
async fn debounce(changes: &mut watch::Receiver<u64>) {
    for _round in 0..DEBOUNCE_ROUNDS_MAX {
        changes.mark_unchanged();
        tokio::time::sleep(DEBOUNCE_DELAY).await;
        if !changes.has_changed().unwrap_or(false) {
            return;
        }
    }
}

/// The worker's next job.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum IndexJob {
    /// Index the changed events and venues.
    Changes,
    /// Index the documents that time or sales have changed.
    Refresh,
    /// Compare the index with the catalog and fix differences.
    Compare,
    /// Reopen the writer, then compare.
    Heal,
    /// Rebuild the index from scratch.
    Whole,
}

/// The single writer of the search index.
struct Indexer {
    finder: Arc<SearchService>,
    clock: Clock,
    writer: Option<Writer>,
    people: PerformerIndex,
    /// The one-degree grid squares that have had events indexed since the last commit.
    put: BTreeSet<GridSquare>,
    /// The [`documents_expiry_ms`] of events.
    expiries: BTreeSet<(u64, EventId)>,
    /// The combined fingerprints of the events that had upcoming performances when their documents were last built.
    upcoming_events: BTreeMap<EventId, u64>,
    venue_fingerprints: BTreeMap<VenueId, u64>,
}

impl Indexer {
    fn new(finder: Arc<SearchService>, clock: Clock) -> Self {
        Self {
            finder,
            clock,
            writer: None,
            people: PerformerIndex::default(),
            put: BTreeSet::new(),
            expiries: BTreeSet::new(),
            upcoming_events: BTreeMap::new(),
            venue_fingerprints: BTreeMap::new(),
        }
    }

    fn time_until_next_expiry(&self) -> Duration {
        let first = self.expiries.first();
        first.map_or(Duration::MAX, |(ends_ms, _event)| {
            Duration::from_millis(ends_ms.saturating_sub((self.clock)()))
        })
    }

    fn run_job(&mut self, wanted: IndexJob) -> Result<(), IndexError> {
        let done = match wanted {
            IndexJob::Changes => self.index_changes(self.finder.copy.drain_dirty()),
            IndexJob::Refresh => self.refresh(),
            IndexJob::Compare => self.sync_with_catalog(),
            IndexJob::Heal => {
                self.writer = None;
                self.sync_with_catalog()
            }
            IndexJob::Whole => self.rebuild(),
        };
        *self.finder.progress.lock() = None;
        done
    }

    fn writer(&mut self) -> Result<&mut Writer, IndexError> {
        if self.writer.is_none() {
            self.writer = Some(self.finder.index.writer()?);
        }
        self.writer.as_mut().ok_or(IndexError::Busy)
    }

    /// The catalog may have changed since the document was built, but its event is then indexed again.
    fn supplement(&self, document: &Document) -> DocumentSupplement {
        document_supplement(&self.finder.copy.read(), document.key, (self.clock)())
    }

    fn put_document(&mut self, document: &Document) -> Result<(), IndexError> {
        self.put.extend(document_grid_square(document));
        let supplement = self.supplement(document);
        self.writer()?.put_with(document, &supplement)
    }

    fn commit(&mut self) -> Result<(), IndexError> {
        self.writer()?.commit(&[])?;
        self.publish_commit();
        Ok(())
    }

    /// Invalidates the cached results for the changed grid squares, then notifies subscribers of the commit.
    fn publish_commit(&mut self) {
        let commit = self.finder.generation() + 1;
        self.finder.nearby.invalidate(std::mem::take(&mut self.put), commit);
        self.finder.commits.send_replace(commit);
    }

    fn refresh(&mut self) -> Result<(), IndexError> {
        let mut dirty = self.finder.copy.drain_dirty();
        for (event, indexed) in std::mem::take(&mut self.upcoming_events) {
            self.build_documents(&[event], &[]);
            if self.upcoming_events.get(&event) != Some(&indexed) {
                dirty.events.insert(event);
            }
        }
        for (venue, indexed) in std::mem::take(&mut self.venue_fingerprints) {
            self.build_documents(&[], &[venue]);
            if self.venue_fingerprints.get(&venue) != Some(&indexed) {
                dirty.venues.insert(venue);
            }
        }
        self.index_changes(dirty)
    }

    fn index_changes(
        &mut self,
        DirtyEntities { mut events, venues }: DirtyEntities,
    ) -> Result<(), IndexError> {
        while self.time_until_next_expiry().is_zero() {
            events.extend(self.expiries.pop_first().map(|(_ends_ms, event)| event));
        }
        if events.is_empty() && venues.is_empty() {
            return Ok(());
        }
        let mut people = BTreeSet::new();
        let events: Vec<EventId> = events.into_iter().collect();
        for chunk in events.chunks(READ_BATCH_SIZE) {
            let read = self.build_documents(chunk, &[]);
            for event in chunk {
                self.writer()?.remove_all_of(EntityClass::Event, event.0)?;
            }
            for EventDocuments { event, documents } in read.events {
                people.extend(self.people.update_event(event, &documents));
                for document in &documents {
                    self.put_document(document)?;
                }
            }
        }
        let venues: Vec<VenueId> = venues.into_iter().collect();
        for chunk in venues.chunks(VENUE_BATCH_SIZE) {
            for (venue, document) in self.build_documents(&[], chunk).venues {
                match document {
                    Some(document) => self.writer()?.put(&document)?,
                    None => self.writer()?.remove(DocumentKey::standalone(EntityClass::Venue, venue.0))?,
                }
            }
        }
        for name in people {
            match self.people.document(&name) {
                Some(document) => self.writer()?.put(&document)?,
                None => self.writer()?.remove(performer_key(&name))?,
            }
        }
        self.commit()
    }

    /// Indexes missing and outdated documents, and removes obsolete ones.
    fn sync_with_catalog(&mut self) -> Result<(), IndexError> {
        let mut held = self.finder.index.fingerprints()?;
        let mut changed = 0_u64;
        // Changes from here on are marked dirty again.
        _ = self.finder.copy.drain_dirty();
        self.people = PerformerIndex::default();
        self.writer()?;
        self.for_each_document(false, |worker, document| {
            if held.remove(&document.key) != Some(document.fingerprint_with(&worker.supplement(document))) {
                changed += 1;
                worker.put_document(document)?;
            }
            Ok(())
        })?;
        let gone = held.len() as u64;
        for key in held.into_keys() {
            self.writer()?.remove(key)?;
        }
        if changed + gone > 0 {
            self.commit()?;
            tracing::info!(changed, gone, "search index synchronized with the catalog");
        }
        Ok(())
    }

    fn rebuild(&mut self) -> Result<(), IndexError> {
        let began = std::time::Instant::now();
        self.writer = None;
        _ = self.finder.copy.drain_dirty();
        self.people = PerformerIndex::default();
        let mut rebuild: IndexRebuild = self.finder.index.rebuild(|_documents| {})?;
        self.for_each_document(true, |worker, document| {
            worker.put.extend(document_grid_square(document));
            rebuild.put_with(document, &worker.supplement(document))
        })?;
        self.writer = Some(rebuild.finish(&[])?);
        self.publish_commit();
        let documents = self.finder.index.document_count();
        tracing::info!(documents, took = ?began.elapsed(), "search index rebuilt");
        Ok(())
    }

    /// Builds every document that the index should contain and passes it to `take`.
    fn for_each_document(
        &mut self,
        is_rebuild: bool,
        mut take: impl FnMut(&mut Self, &Document) -> Result<(), IndexError>,
    ) -> Result<(), IndexError> {
        let (events, venues): (Vec<EventId>, Vec<VenueId>) = {
            let catalog = self.finder.copy.read();
            let venues = catalog.venues_all().map(|venue| venue.id).collect();
            (catalog.events_all().map(|event| event.id).collect(), venues)
        };
        let total = (events.len() + venues.len()) as u64;
        let mut done = 0;
        let finder = Arc::clone(&self.finder);
        let mut report_progress = |count: usize| {
            done += count as u64;
            *finder.progress.lock() = Some(IndexingProgress { is_rebuild, done, total });
        };
        for chunk in events.chunks(READ_BATCH_SIZE) {
            for EventDocuments { event, documents } in self.build_documents(chunk, &[]).events {
                _ = self.people.update_event(event, &documents);
                for document in &documents {
                    take(self, document)?;
                }
            }
            report_progress(chunk.len());
        }
        for chunk in venues.chunks(READ_BATCH_SIZE) {
            for document in
                self.build_documents(&[], chunk).venues.into_iter().filter_map(|(_venue, document)| document)
            {
                take(self, &document)?;
            }
            report_progress(chunk.len());
        }
        for document in self.people.documents().chain(help::documents()).collect::<Vec<_>>() {
            take(self, &document)?;
        }
        Ok(())
    }

    /// Builds the documents of some events and venues from one consistent view of the catalog, and records their
    /// fingerprints.
    fn build_documents(&mut self, events: &[EventId], venues: &[VenueId]) -> DocumentBatch {
        let now_ms = (self.clock)();
        let spread = &self.finder.spread;
        let catalog: &CatalogIndex = &self.finder.copy.read();
        let sold = |id: PerformanceId| {
            let Some(performance) = catalog.performance(id) else { return 0 };
            let availability = spread.public_availability(performance, now_ms);
            availability.left().map_or(0, |left| u64::from(availability.capacity().saturating_sub(left)))
        };
        for event in events {
            self.expiries
                .extend(documents_expiry_ms(catalog, *event, now_ms).map(|ends_ms| (ends_ms, *event)));
        }
        let of = |event: &EventId| EventDocuments {
            event: *event,
            documents: event_documents(catalog, *event, &sold, now_ms),
        };
        let batch = DocumentBatch {
            events: events.iter().map(of).collect(),
            venues: venues.iter().map(|venue| (*venue, venue_document(catalog, *venue, now_ms))).collect(),
        };
        for EventDocuments { event, documents } in &batch.events {
            if catalog.next_performance(*event, now_ms).is_some() {
                let fingerprint = documents.iter().map(Document::fingerprint).fold(0, u64::wrapping_add);
                self.upcoming_events.insert(*event, fingerprint);
            }
        }
        for (venue, document) in &batch.venues {
            self.venue_fingerprints
                .extend(document.as_ref().map(|document| (*venue, document.fingerprint())));
        }
        batch
    }
}

/// Returns the grid square of an event's document. Other documents never appear in feeds.
fn document_grid_square(document: &Document) -> Option<GridSquare> {
    let is_event = document.key.class == EntityClass::Event;
    let point = document.place.as_ref().filter(|_place| is_event)?.point?;
    Some(grid_square_of(point))
}

struct DocumentBatch {
    events: Vec<EventDocuments>,
    venues: Vec<(VenueId, Option<Document>)>,
}

struct EventDocuments {
    event: EventId,
    documents: Vec<Document>,
}

/// The performers and their events. A performer's popularity is the sum of their events' popularity.
#[derive(Default)]
struct PerformerIndex {
    /// Performers by normalized name.
    known: HashMap<String, Performer>,
    names: HashMap<EventId, Vec<String>>,
}

struct Performer {
    name: String,
    events: BTreeMap<EventId, u64>,
}

impl PerformerIndex {
    /// Records an event's performers. Returns the display names of the affected performers.
    fn update_event(&mut self, event: EventId, documents: &[Document]) -> BTreeSet<String> {
        let popularity = 1 + documents.iter().map(|document| document.popularity).sum::<u64>();
        let names = documents.first().map(|document| document.people.clone()).unwrap_or_default();
        let mut changed = BTreeSet::new();
        for folded in self.names.remove(&event).unwrap_or_default() {
            if let Some(person) = self.known.get_mut(&folded) {
                person.events.remove(&event);
                changed.insert(person.name.clone());
            }
        }
        let mut folded_names = Vec::new();
        for name in names {
            let folded = fold(&name);
            if folded.is_empty() {
                continue;
            }
            let person = self
                .known
                .entry(folded.clone())
                .or_insert_with(|| Performer { name, events: BTreeMap::new() });
            person.events.insert(event, popularity);
            changed.insert(person.name.clone());
            folded_names.push(folded);
        }
        if !folded_names.is_empty() {
            self.names.insert(event, folded_names);
        }
        changed
    }

    /// Returns a performer's document. If they have no events left, removes them and returns `None`.
    fn document(&mut self, name: &str) -> Option<Document> {
        let folded = fold(name);
        let person = self.known.get(&folded)?;
        if person.events.is_empty() {
            self.known.remove(&folded);
            return None;
        }
        Some(performer_document(&person.name, person.events.values().sum()))
    }

    fn documents(&self) -> impl Iterator<Item = Document> {
        let people = self.known.values().filter(|person| !person.events.is_empty());
        people.map(|person| performer_document(&person.name, person.events.values().sum()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn continuous_changes_extend_the_delay_up_to_a_limit() {
        let (sender, mut changes) = watch::channel(0);
        let started = Instant::now();
        let delays = || started.elapsed().as_millis() / DEBOUNCE_DELAY.as_millis();
        debounce(&mut changes).await;
        assert_eq!(delays(), 1);
        tokio::spawn(async move {
            while sender.send(1).is_ok() {
                tokio::time::sleep(DEBOUNCE_DELAY / 3).await;
            }
        });
        debounce(&mut changes).await;
        assert_eq!(delays(), u128::from(1 + DEBOUNCE_ROUNDS_MAX));
    }
}
