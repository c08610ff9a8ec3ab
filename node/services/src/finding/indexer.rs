//! Keeps the search index in sync with the catalog: indexes changes, and compares everything periodically and
//! after failures.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::Arc;
use std::time::Duration;

use marquee_cluster::workers::{self, Workers};
use marquee_ledger::{EventId, PerformanceId, VenueId};
use marquee_search::document::{Class, Document, Key};
use marquee_search::fold::fold;
use marquee_search::index::IndexError;
use marquee_search::writer::{Rebuild, Writer};
use marquee_state::catalog::copy::{CatalogIndex, Dirty};
use tokio::task::JoinError;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

use super::documents::{of_event, of_person, of_venue, person_key};
use super::nearby::{Degree, degree_of};
use super::{Finder, Progress, help};

/// How long changes are batched before indexing. A change is searchable within a second.
const GATHER: Duration = Duration::from_millis(150);
/// The interval between full comparisons, which refresh popularity and remove past performances.
const SWEEP: Duration = Duration::from_secs(600);
/// The delay between a failure and the next full comparison.
const HEAL_AFTER: Duration = Duration::from_secs(5);
/// The number of events read at a time, so that the catalog lock is held briefly.
const CHUNK: usize = 256;

/// A source of the current time, in Unix milliseconds.
pub type Clock = Arc<dyn Fn() -> u64 + Send + Sync>;

/// Indexes catalog changes until `stopping` is canceled.
pub async fn follow(finder: Arc<Finder>, clock: Clock, stopping: CancellationToken) {
    follow_supervised(&Workers::default(), finder, clock, stopping).await;
}

/// Like [`follow`], and reports the indexer's health to a node's `workers`.
pub async fn follow_supervised(
    workers: &Workers,
    finder: Arc<Finder>,
    clock: Clock,
    stopping: CancellationToken,
) {
    let supervisor = workers.register(None, "search-index").until(stopping.clone());
    supervisor.run(|| keep_indexed(&supervisor, &finder, Arc::clone(&clock), &stopping)).await;
}

async fn keep_indexed(
    supervisor: &workers::Worker,
    finder: &Arc<Finder>,
    clock: Clock,
    stopping: &CancellationToken,
) {
    let mut changes = finder.spread.changes();
    let mut worker = Worker::new(Arc::clone(finder), clock);
    let mut wanted = Wanted::Compare;
    let mut swept = Instant::now();
    loop {
        let busy = supervisor.busy();
        let done = tokio::task::spawn_blocking(move || {
            let outcome = worker.work(wanted);
            (worker, outcome)
        });
        let (back, outcome) = match done.await.map_err(JoinError::try_into_panic) {
            Ok(done) => done,
            // The restart compares the whole index, which recovers the changes that were lost.
            Err(Ok(panic)) => std::panic::resume_unwind(panic),
            Err(Err(_runtime_is_stopping)) => return,
        };
        worker = back;
        let outcome = supervisor.record(outcome);
        drop(busy);
        if let Err(error) = outcome {
            tracing::error!(%error, "search indexing failed; will retry with a full comparison against the catalog");
            wanted = Wanted::Heal;
            tokio::select! {
                () = tokio::time::sleep(HEAL_AFTER) => continue,
                () = stopping.cancelled() => return,
            }
        }
        if swept.elapsed() >= SWEEP {
            swept = Instant::now();
            wanted = Wanted::Compare;
            continue;
        }
        tokio::select! {
            changed = changes.changed() => {
                if changed.is_err() {
                    return;
                }
                wanted = Wanted::Changes;
                tokio::time::sleep(GATHER).await;
                changes.mark_unchanged();
            }
            () = finder.rebuild.notified() => wanted = Wanted::Whole,
            () = tokio::time::sleep(SWEEP) => {}
            () = stopping.cancelled() => return,
        }
    }
}

/// The worker's next job.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Wanted {
    /// Index the changed events and venues.
    Changes,
    /// Compare the index with the catalog and fix differences.
    Compare,
    /// Reopen the writer, then compare.
    Heal,
    /// Rebuild the index from scratch.
    Whole,
}

/// The single writer of the search index.
struct Worker {
    finder: Arc<Finder>,
    clock: Clock,
    writer: Option<Writer>,
    people: People,
    /// The one-degree grid squares that have had events indexed since the last commit.
    put: BTreeSet<Degree>,
}

impl Worker {
    fn new(finder: Arc<Finder>, clock: Clock) -> Self {
        Self { finder, clock, writer: None, people: People::default(), put: BTreeSet::new() }
    }

    fn work(&mut self, wanted: Wanted) -> Result<(), IndexError> {
        let done = match wanted {
            Wanted::Changes => self.put_changes(),
            Wanted::Compare => self.compare(),
            Wanted::Heal => {
                self.writer = None;
                self.compare()
            }
            Wanted::Whole => self.make_whole(),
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

    fn put(&mut self, document: &Document) -> Result<(), IndexError> {
        self.put.extend(degree_of_document(document));
        self.writer()?.put(document)
    }

    fn commit(&mut self) -> Result<(), IndexError> {
        self.writer()?.commit(&[])?;
        self.tell_of_commit();
        Ok(())
    }

    /// Invalidates the cached results for the changed grid squares, then notifies subscribers of the commit.
    fn tell_of_commit(&mut self) {
        let commit = self.finder.generation() + 1;
        self.finder.nearby.note(std::mem::take(&mut self.put), commit);
        self.finder.commits.send_replace(commit);
    }

    fn put_changes(&mut self) -> Result<(), IndexError> {
        let Dirty { events, venues } = self.finder.copy.drain();
        if events.is_empty() && venues.is_empty() {
            return Ok(());
        }
        let mut people = BTreeSet::new();
        let events: Vec<EventId> = events.into_iter().collect();
        for chunk in events.chunks(CHUNK) {
            let read = self.read(chunk, &[]);
            for event in chunk {
                self.writer()?.remove_all_of(Class::Event, event.0)?;
            }
            for Found { event, documents } in read.events {
                people.extend(self.people.set(event, &documents));
                for document in &documents {
                    self.put(document)?;
                }
            }
        }
        let venues: Vec<VenueId> = venues.into_iter().collect();
        for chunk in venues.chunks(CHUNK) {
            for (venue, document) in self.read(&[], chunk).venues {
                match document {
                    Some(document) => self.writer()?.put(&document)?,
                    None => self.writer()?.remove(Key::single(Class::Venue, venue.0))?,
                }
            }
        }
        for name in people {
            match self.people.document(&name) {
                Some(document) => self.writer()?.put(&document)?,
                None => self.writer()?.remove(person_key(&name))?,
            }
        }
        self.commit()
    }

    /// Indexes missing and outdated documents, and removes obsolete ones.
    fn compare(&mut self) -> Result<(), IndexError> {
        let mut held = self.finder.index.fingerprints()?;
        let mut changed = 0_u64;
        // Changes from here on are marked dirty again.
        _ = self.finder.copy.drain();
        self.people = People::default();
        self.writer()?;
        self.each(false, |worker, document| {
            if held.remove(&document.key) != Some(document.fingerprint()) {
                changed += 1;
                worker.put(document)?;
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

    fn make_whole(&mut self) -> Result<(), IndexError> {
        let began = std::time::Instant::now();
        self.writer = None;
        _ = self.finder.copy.drain();
        self.people = People::default();
        let mut rebuild: Rebuild = self.finder.index.rebuild(|_documents| {})?;
        self.each(true, |worker, document| {
            worker.put.extend(degree_of_document(document));
            rebuild.put(document)
        })?;
        self.writer = Some(rebuild.finish(&[])?);
        self.tell_of_commit();
        let documents = self.finder.index.documents();
        tracing::info!(documents, took = ?began.elapsed(), "search index rebuilt");
        Ok(())
    }

    /// Builds every document that the index should contain and passes it to `take`.
    fn each(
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
        let mut tell = |count: usize| {
            done += count as u64;
            *finder.progress.lock() = Some(Progress { is_rebuild, done, total });
        };
        for chunk in events.chunks(CHUNK) {
            for Found { event, documents } in self.read(chunk, &[]).events {
                _ = self.people.set(event, &documents);
                for document in &documents {
                    take(self, document)?;
                }
            }
            tell(chunk.len());
        }
        for chunk in venues.chunks(CHUNK) {
            for document in self.read(&[], chunk).venues.into_iter().filter_map(|(_venue, document)| document)
            {
                take(self, &document)?;
            }
            tell(chunk.len());
        }
        for document in self.people.documents().chain(help::documents()).collect::<Vec<_>>() {
            take(self, &document)?;
        }
        Ok(())
    }

    /// Builds the documents of some events and venues from one consistent view of the catalog.
    fn read(&self, events: &[EventId], venues: &[VenueId]) -> Read {
        let now_ms = (self.clock)();
        let spread = &self.finder.spread;
        let sold = |performance: PerformanceId| {
            spread.free(performance).map_or(0, |told| u64::from(told.capacity.saturating_sub(told.free)))
        };
        let catalog: &CatalogIndex = &self.finder.copy.read();
        let of =
            |event: &EventId| Found { event: *event, documents: of_event(catalog, *event, &sold, now_ms) };
        Read {
            events: events.iter().map(of).collect(),
            venues: venues.iter().map(|venue| (*venue, of_venue(catalog, *venue, now_ms))).collect(),
        }
    }
}

/// Returns the grid square of an event's document. Other documents never appear in feeds.
fn degree_of_document(document: &Document) -> Option<Degree> {
    let is_event = document.key.class == Class::Event;
    let point = document.place.as_ref().filter(|_place| is_event)?.point?;
    Some(degree_of(point))
}

struct Read {
    events: Vec<Found>,
    venues: Vec<(VenueId, Option<Document>)>,
}

struct Found {
    event: EventId,
    documents: Vec<Document>,
}

/// The performers and their events. A performer's popularity is the sum of their events' popularity.
#[derive(Default)]
struct People {
    /// Performers by normalized name.
    known: HashMap<String, Person>,
    names: HashMap<EventId, Vec<String>>,
}

struct Person {
    name: String,
    events: BTreeMap<EventId, u64>,
}

impl People {
    /// Records an event's performers. Returns the display names of the affected performers.
    fn set(&mut self, event: EventId, documents: &[Document]) -> BTreeSet<String> {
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
            let person =
                self.known.entry(folded.clone()).or_insert_with(|| Person { name, events: BTreeMap::new() });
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
        Some(of_person(&person.name, person.events.values().sum()))
    }

    fn documents(&self) -> impl Iterator<Item = Document> {
        let people = self.known.values().filter(|person| !person.events.is_empty());
        people.map(|person| of_person(&person.name, person.events.values().sum()))
    }
}
