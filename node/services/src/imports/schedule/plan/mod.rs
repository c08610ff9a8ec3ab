//! Plans an import by comparing it with the catalog, and applies the plan.

mod actions;
mod changes;
mod durations;
mod performances;
mod preview;

use std::fmt;
use std::sync::Arc;

use futures_util::{StreamExt, TryStreamExt, stream};
use jiff::tz::TimeZone;
use marquee_cluster::replica::{Failure, Replica};
use marquee_compile_once::compile_once;
use marquee_config::SalesDefaults;
use marquee_formats::import::check::CheckedImport;
use marquee_formats::import::fields::ImportField;
use marquee_ledger::{AccountId, EventId, HallId, PerformanceId, VenueId};
use marquee_state::catalog::command::{Action, EVENT_BATCH_MAX, PerformanceOffer, PerformanceSetup};
use marquee_state::catalog::entity::{Event, Hall, Performance, Schedule, Venue};
use marquee_state::catalog::terms::RecordSupplement;
use marquee_state::catalog::validation::FieldFault;
use marquee_state::catalog::{CreatedEntity, EntityKind, Outcome, Refusal};
use marquee_state::quoted::QuotedText;

pub(crate) use self::changes::MissingPerformance;
pub use self::changes::{PerformanceChange, PlannedChange};
pub use self::preview::PerformancePreview;
use crate::catalog::{CatalogWriter, WriteError};

/// Maximum number of commands in flight.
const CONCURRENT_WRITES_MAX: usize = 64;

/// The changes that an import would make.
#[derive(Debug)]
pub struct Plan<'c> {
    checked: &'c CheckedImport,
    update: bool,
    as_drafts: bool,
    venues: Vec<CatalogComparison<VenueId>>,
    halls: Vec<CatalogComparison<HallId>>,
    events: Vec<CatalogComparison<EventId>>,
    performances: Vec<PlannedPerformance>,
    /// The time zone of each venue.
    zones: Vec<TimeZone>,
    /// The changed fields of the venues, halls and events, in this order.
    record_fields: Vec<Vec<ImportField>>,
}

/// Result of comparing an imported object with the catalog.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum CatalogComparison<Id> {
    Missing,
    Same(Id),
    Differs(Id),
}

impl<Id: Copy> CatalogComparison<Id> {
    const fn id(self) -> Option<Id> {
        match self {
            Self::Missing => None,
            Self::Same(id) | Self::Differs(id) => Some(id),
        }
    }
}

#[derive(Debug)]
struct PlannedPerformance {
    standing: CatalogComparison<PerformanceId>,
    key: String,
    schedule: Schedule,
    /// An error if the file's terms do not fit the stored or inherited ones.
    offer: Result<PerformanceOffer, Vec<FieldFault>>,
    /// The inheritance to store, if the performance is new or gets another price list.
    supplement: Option<Arc<RecordSupplement>>,
    /// The capacities and withheld tickets that the file changes.
    setup: PerformanceSetup,
    fields: Arc<[ImportField]>,
    /// Start of the existing performance.
    stored_start_ms: Option<u64>,
    stored_version: Option<u64>,
    /// The existing performance's currency code and formatted prices, if the file has others.
    previous_prices: Option<(String, Vec<String>)>,
    has_sales: bool,
    needs_confirmation: bool,
}

/// The action planned for one object.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum PlannedAction {
    /// The object is created.
    Create,
    /// The object is overwritten.
    Update,
    /// The object differs from the document but is left unchanged.
    Leave,
    /// The object already matches the document.
    Nothing,
}

/// Numbers of objects by kind.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct ObjectCounts {
    /// Venues.
    pub venues: usize,
    /// Halls.
    pub halls: usize,
    /// Events.
    pub events: usize,
    /// Performances.
    pub performances: usize,
}

/// Progress of an import.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Progress {
    /// Number of objects processed.
    pub done: usize,
    /// Total number of objects.
    pub total: usize,
}

/// Summary of an import.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Report {
    /// Objects that were created.
    pub created: ObjectCounts,
    /// Objects that were overwritten.
    pub updated: ObjectCounts,
    /// Objects that differ from the documents but were left unchanged.
    pub left: ObjectCounts,
    /// Objects that already matched the documents.
    pub unchanged: ObjectCounts,
}

/// Error that interrupted an import. Completed writes are kept, so running the import again resumes it.
#[derive(Debug, thiserror::Error)]
#[error("{what}: {error}")]
pub struct ImportError {
    /// The object that could not be written.
    pub what: String,
    /// The cause.
    #[source]
    pub error: Box<WriteError>,
}

impl ImportError {
    /// Describes a rejection of the whole file, before its first write.
    pub(super) fn for_file(error: WriteError) -> Self {
        Self { what: "the file".to_owned(), error: Box::new(error) }
    }
}

impl<'c> Plan<'c> {
    /// Compares validated documents with `owner`'s objects in the catalog. With `update`, objects that differ
    /// will be overwritten.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn new(
        checked: &'c CheckedImport,
        replica: &Replica,
        owner: AccountId,
        now_ms: u64,
        selling: &SalesDefaults,
        update: bool,
    ) -> Result<Self, Failure> {
        let known = CatalogLookup { replica, owner, now_ms, selling };
        let mut plan = Self {
            checked,
            update,
            as_drafts: false,
            venues: Vec::with_capacity(checked.venues.len()),
            halls: Vec::with_capacity(checked.halls.len()),
            events: Vec::with_capacity(checked.events.len()),
            performances: Vec::with_capacity(checked.performances.len()),
            zones: Vec::with_capacity(checked.venues.len()),
            record_fields: Vec::new(),
        };
        for venue in &checked.venues {
            let found = venue.known.is_none().then(|| known.venue_by_key(&venue.key)).flatten();
            let found = found.as_deref();
            let zone = found.and_then(|found| TimeZone::get(&venue.patch(found).time_zone).ok());
            plan.zones.push(zone.unwrap_or_else(|| venue.zone.clone()));
            let fields = found.map(|found| venue.changed_fields(found)).unwrap_or_default();
            plan.venues.push(comparison_unless_resolved(
                venue.known,
                found.map(|found| (found.id, fields.is_empty())),
            ));
            plan.record_fields.push(fields);
        }
        for hall in &checked.halls {
            let found = hall.known.is_none().then(|| known.hall_by_key(&hall.key)).flatten();
            let mut fields = Vec::new();
            if let Some(found) = &found {
                if found.name != hall.name {
                    fields.push(ImportField::changed("name", found.name.clone(), hall.name.clone()));
                }
                let version = found.latest_map_version();
                if replica.seat_map(found.id, version)?.as_ref() != Some(&*hall.map) {
                    fields.push(ImportField::changed(
                        "seat_map_version",
                        version.to_string(),
                        (version + 1).to_string(),
                    ));
                }
            }
            plan.halls.push(comparison_unless_resolved(
                hall.known,
                found.map(|found| (found.id, fields.is_empty())),
            ));
            plan.record_fields.push(fields);
        }
        for event in &checked.events {
            let found =
                event.known.map_or_else(|| known.event_by_key(&event.key), |id| known.event_by_id(id));
            let fields = found.as_deref().map(|found| event.changed_fields(found)).unwrap_or_default();
            plan.events.push(to_comparison(found.map(|found| (found.id, fields.is_empty()))));
            plan.record_fields.push(fields);
        }
        for performance in &checked.performances {
            let planned = known.plan_performance(&plan, performance);
            plan.performances.push(planned);
        }
        Ok(plan)
    }

    /// Returns the changed fields of each object, in the order of [`Self::steps`]. For a new performance, returns its
    /// terms.
    pub fn fields(&self) -> impl Iterator<Item = &[ImportField]> {
        let performances = self.performances.iter().map(|planned| &*planned.fields);
        self.record_fields.iter().map(Vec::as_slice).chain(performances)
    }

    /// Returns whether the plan writes a capacity or withheld tickets.
    pub(super) fn sets_capacity(&self) -> bool {
        self.performances.iter().any(|planned| {
            !planned.setup.is_empty()
                && matches!(
                    self.action_for_performance(planned),
                    PlannedAction::Create | PlannedAction::Update
                )
        })
    }

    /// Fails if the plan would write a performance with invalid terms.
    pub(super) fn check_offers(&self) -> Result<(), ImportError> {
        for planned in &self.performances {
            self.offer_to_write(planned)?;
        }
        Ok(())
    }

    fn offer_to_write<'p>(
        &self,
        planned: &'p PlannedPerformance,
    ) -> Result<Option<&'p PerformanceOffer>, ImportError> {
        if matches!(self.action_for_performance(planned), PlannedAction::Leave | PlannedAction::Nothing) {
            return Ok(None);
        }
        let target = WriteTarget("performance", &planned.key);
        planned
            .offer
            .as_ref()
            .map(Some)
            .map_err(|faults| target.import_error(WriteError::Invalid(faults.clone())))
    }

    /// Changes the plan to create its events as drafts.
    ///
    /// # Errors
    /// Returns a message if the plan writes to a published event or its performances, because that change
    /// would be public immediately.
    pub fn into_drafts(self, replica: &Replica) -> Result<Self, String> {
        let catalog = replica.catalog_cache().read();
        let events = self.events.iter().map(|standing| self.action_for(*standing)).enumerate();
        let dates = self.checked.performances.iter().zip(&self.performances);
        let dates = dates.map(|(checked, planned)| (checked.event, self.action_for_performance(planned)));
        for (event, step) in events.chain(dates) {
            if let PlannedAction::Create | PlannedAction::Update = step
                && let CatalogComparison::Same(id) | CatalogComparison::Differs(id) = self.events[event]
                && let Some(public) = catalog.event(id)
            {
                let title = QuotedText(&public.facts.title);
                return Err(format!(
                    "{title} is already public, so the imported changes would be public too"
                ));
            }
        }
        Ok(Self { as_drafts: true, ..self })
    }

    /// Returns the kind, key and planned action of each object.
    pub fn steps(&self) -> impl Iterator<Item = (&'static str, &str, PlannedAction)> {
        let checked = self.checked;
        let venues = checked.venues.iter().zip(&self.venues);
        let venues =
            venues.map(|(venue, standing)| ("venue", venue.key.as_str(), self.action_for(*standing)));
        let halls = checked.halls.iter().zip(&self.halls);
        let halls = halls.map(|(hall, standing)| ("hall", hall.key.as_str(), self.action_for(*standing)));
        let events = checked.events.iter().zip(&self.events);
        let events =
            events.map(|(event, standing)| ("event", event.key.as_str(), self.action_for(*standing)));
        let performances = self.performances.iter();
        let performances = performances
            .map(|planned| ("performance", planned.key.as_str(), self.action_for_performance(planned)));
        venues.chain(halls).chain(events).chain(performances)
    }

    /// Returns the report that [`execute`](Self::execute) would produce.
    #[must_use]
    pub fn preview(&self) -> Report {
        let mut report = Report::default();
        for (kind, _key, step) in self.steps() {
            let counts = match step {
                PlannedAction::Create => &mut report.created,
                PlannedAction::Update => &mut report.updated,
                PlannedAction::Leave => &mut report.left,
                PlannedAction::Nothing => &mut report.unchanged,
            };
            match kind {
                "venue" => counts.venues += 1,
                "hall" => counts.halls += 1,
                "event" => counts.events += 1,
                _performance => counts.performances += 1,
            }
        }
        report
    }

    /// Creates missing objects and, if updates were requested, overwrites those that differ. Calls `progress`
    /// after every step.
    ///
    /// # Errors
    /// Writes nothing if the plan exceeds a quota. Otherwise stops at the first object that cannot be written.
    /// Earlier writes are kept, and the next import recognizes them.
    #[compile_once]
    pub async fn execute(
        &self,
        writer: &CatalogWriter,
        progress: &(dyn Fn(Progress) + Send + Sync),
    ) -> Result<Report, ImportError> {
        self.check_offers()?;
        let writer = &self.check_quotas(writer).map_err(ImportError::for_file)?;
        let total = self.steps().count();
        let done = std::sync::atomic::AtomicUsize::new(0);
        let notify = |count: usize| {
            let before = done.fetch_add(count, std::sync::atomic::Ordering::Relaxed);
            progress(Progress { done: before + count, total });
        };
        let venues: Vec<VenueId> = stream::iter(0..self.venues.len())
            .map(|nth| async move { self.write_venue(writer, nth).await })
            .buffered(CONCURRENT_WRITES_MAX)
            .inspect(|_venue| notify(1))
            .try_collect()
            .await?;
        let venues = &venues;
        let notify = &notify;
        let halls: Vec<HallId> = stream::iter(0..self.halls.len())
            .map(|nth| async move { self.write_hall(writer, nth, venues).await })
            .buffered(CONCURRENT_WRITES_MAX)
            .inspect(|_hall| notify(1))
            .try_collect()
            .await?;
        let events = self.write_events(writer, notify).await?;
        let halls = &halls;
        let events = &events;
        stream::iter(0..self.performances.len())
            .map(|nth| async move { self.write_performance(writer, nth, halls, events).await })
            .buffered(CONCURRENT_WRITES_MAX)
            .inspect(|_performance| notify(1))
            .try_for_each(|()| std::future::ready(Ok(())))
            .await?;
        self.complete_durations(writer).await?;
        Ok(self.preview())
    }

    fn action_for<Id: Copy>(&self, standing: CatalogComparison<Id>) -> PlannedAction {
        match standing {
            CatalogComparison::Missing => PlannedAction::Create,
            CatalogComparison::Same(_) => PlannedAction::Nothing,
            CatalogComparison::Differs(_) if self.update => PlannedAction::Update,
            CatalogComparison::Differs(_) => PlannedAction::Leave,
        }
    }

    async fn write_venue(&self, writer: &CatalogWriter, nth: usize) -> Result<VenueId, ImportError> {
        let what = WriteTarget("venue", &self.checked.venues[nth].key);
        let actions = Vec::from_iter(self.venue_action(writer.replica(), nth));
        what.write(writer, self.venues[nth].id(), actions, CreatedEntity::venue).await
    }

    async fn write_hall(
        &self,
        writer: &CatalogWriter,
        nth: usize,
        venues: &[VenueId],
    ) -> Result<HallId, ImportError> {
        let hall = &self.checked.halls[nth];
        let what = WriteTarget("hall", &hall.key);
        let actions = self.hall_actions(writer.replica(), nth, venues[hall.venue]);
        let actions = actions.map_err(|failure| what.import_error(failure.into()))?;
        what.write(writer, self.halls[nth].id(), actions, CreatedEntity::hall).await
    }

    async fn write_events(
        &self,
        writer: &CatalogWriter,
        notify: &(dyn Fn(usize) + Send + Sync),
    ) -> Result<Vec<EventId>, ImportError> {
        for (nth, event) in self.checked.events.iter().enumerate() {
            if let Some(action) = self.event_update(writer.replica(), nth) {
                WriteTarget("event", &event.key).update(writer, action).await?;
            }
        }
        let mut ids: Vec<Option<EventId>> = self.events.iter().map(|standing| standing.id()).collect();
        let missing = self.missing_events();
        notify(self.events.len() - missing.len());
        for batch in missing.chunks(EVENT_BATCH_MAX) {
            let what = WriteTarget("event", &self.checked.events[batch[0]].key);
            let action = self.event_creation(batch);
            let Outcome::Created(made) =
                writer.write(None, action).await.map_err(|error| what.import_error(error))?
            else {
                continue;
            };
            for (nth, made) in batch.iter().zip(made) {
                ids[*nth] = made.event();
            }
            notify(batch.len());
        }
        let whole = |(nth, id): (usize, Option<EventId>)| {
            id.ok_or_else(|| WriteTarget("event", &self.checked.events[nth].key).missing_id_error())
        };
        ids.into_iter().enumerate().map(whole).collect()
    }

    async fn write_performance(
        &self,
        writer: &CatalogWriter,
        nth: usize,
        halls: &[HallId],
        events: &[EventId],
    ) -> Result<(), ImportError> {
        let planned = &self.performances[nth];
        let checked = &self.checked.performances[nth];
        let Some(action) = self.performance_action(nth, halls[checked.hall], events[checked.event])? else {
            return Ok(());
        };
        let what = WriteTarget("performance", &planned.key);
        // The capacity changes first, because the update may start the sale.
        if let Some(id) = planned.standing.id().filter(|_id| !planned.setup.is_empty()) {
            writer.change_setup(id, &planned.setup).await.map_err(|error| what.import_error(error))?;
        }
        let result = match &planned.supplement {
            Some(supplement) if planned.standing == CatalogComparison::Missing => {
                let supplement = RecordSupplement::clone(supplement);
                writer.create_with_setup(None, action, supplement, planned.setup.clone()).await
            }
            Some(supplement) => {
                writer.write_with_terms(None, action, RecordSupplement::clone(supplement)).await
            }
            None => writer.write(None, action).await,
        };
        match result {
            // The key is taken if a concurrent import has created the performance.
            Ok(_) | Err(WriteError::Refused(Refusal::KeyTaken { .. })) => Ok(()),
            Err(error) => Err(what.import_error(error)),
        }
    }
}

/// Looks up the owner's existing objects in the catalog.
struct CatalogLookup<'k> {
    replica: &'k Replica,
    owner: AccountId,
    now_ms: u64,
    selling: &'k SalesDefaults,
}

impl CatalogLookup<'_> {
    fn venue_by_key(&self, key: &str) -> Option<Arc<Venue>> {
        let index = self.replica.catalog_cache().read();
        index.venue(VenueId(index.id_by_external_key(self.owner, EntityKind::Venue, key)?)).cloned()
    }

    fn hall_by_key(&self, key: &str) -> Option<Arc<Hall>> {
        let index = self.replica.catalog_cache().read();
        index.hall(HallId(index.id_by_external_key(self.owner, EntityKind::Hall, key)?)).cloned()
    }

    fn event_by_key(&self, key: &str) -> Option<Arc<Event>> {
        let index = self.replica.catalog_cache().read();
        index.event_or_draft(EventId(index.id_by_external_key(self.owner, EntityKind::Event, key)?)).cloned()
    }

    fn event_by_id(&self, id: EventId) -> Option<Arc<Event>> {
        self.replica.catalog_cache().read().event_or_draft(id).cloned()
    }

    fn performance_by_id(&self, id: PerformanceId) -> Option<Arc<Performance>> {
        self.replica.catalog_cache().read().performance_or_draft(id).cloned()
    }

    fn performance_by_key(&self, key: &str) -> Option<Arc<Performance>> {
        let index = self.replica.catalog_cache().read();
        index
            .performance_or_draft(PerformanceId(index.id_by_external_key(
                self.owner,
                EntityKind::Performance,
                key,
            )?))
            .cloned()
    }
}

/// Classifies an imported object. If the file only refers to an existing object (`known`), it counts as
/// unchanged. Otherwise `found` decides: it has the id of the object with the same key, and whether the two
/// are equal.
fn comparison_unless_resolved<Id>(known: Option<Id>, found: Option<(Id, bool)>) -> CatalogComparison<Id> {
    known.map_or_else(|| to_comparison(found), CatalogComparison::Same)
}

fn to_comparison<Id>(found: Option<(Id, bool)>) -> CatalogComparison<Id> {
    match found {
        None => CatalogComparison::Missing,
        Some((id, true)) => CatalogComparison::Same(id),
        Some((id, false)) => CatalogComparison::Differs(id),
    }
}

/// Kind and key of the object being written, for error messages.
#[derive(Clone, Copy)]
struct WriteTarget<'k>(&'static str, &'k str);

impl WriteTarget<'_> {
    /// Applies an object's actions, and returns its id. Without a `stored` id, the first action creates it.
    async fn write<Id: Copy>(
        self,
        writer: &CatalogWriter,
        stored: Option<Id>,
        actions: Vec<Action>,
        id_of: fn(CreatedEntity) -> Option<Id>,
    ) -> Result<Id, ImportError> {
        let mut id = stored;
        for action in actions {
            if id.is_some() {
                self.update(writer, action).await?;
            } else {
                let made = self.create(writer, action).await?;
                id = Some(id_of(made).ok_or_else(|| self.unexpected_result_error(made))?);
            }
        }
        id.ok_or_else(|| self.missing_id_error())
    }

    /// Creates the object. If a concurrent import has already created one with the same key, returns that
    /// one.
    async fn create(self, writer: &CatalogWriter, action: Action) -> Result<CreatedEntity, ImportError> {
        match writer.create(None, action).await {
            Err(WriteError::Refused(Refusal::KeyTaken { by, .. })) => Ok(by),
            made => made.map_err(|error| self.import_error(error)),
        }
    }

    async fn update(self, writer: &CatalogWriter, action: Action) -> Result<(), ImportError> {
        writer.write(None, action).await.map(|_outcome| ()).map_err(|error| self.import_error(error))
    }

    fn import_error(self, error: WriteError) -> ImportError {
        ImportError { what: self.to_string(), error: Box::new(error) }
    }

    fn unexpected_result_error(self, made: CreatedEntity) -> ImportError {
        self.import_error(internal_error(format!("creating {self} returned the unexpected result {made:?}")))
    }

    fn missing_id_error(self) -> ImportError {
        self.import_error(internal_error(format!("creating {self} returned no id")))
    }
}

impl fmt::Display for WriteTarget<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "the {} {}", self.0, QuotedText(self.1))
    }
}

fn internal_error(what: String) -> WriteError {
    WriteError::Failed(Failure::Broken(marquee_ledger::FatalError::Contradiction { what }))
}
