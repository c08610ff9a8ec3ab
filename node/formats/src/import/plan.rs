//! Plans an import by comparing it with the catalog, and applies the plan.

mod changes;
mod preview;

use std::fmt;
use std::sync::Arc;

use futures_util::{StreamExt, TryStreamExt, stream};
use jiff::Timestamp;
use marquee_cluster::replica::{Failure, Replica};
use marquee_compile_once::compile_once;
use marquee_config::SalesDefaults;
use marquee_ledger::{AccountId, EventId, HallId, PerformanceId, VenueId};
use marquee_services::catalog::{CatalogWriter, WriteError};
use marquee_state::catalog::command::{Action, EVENT_BATCH_MAX, OfferedPrice, PerformanceOffer};
use marquee_state::catalog::entity::{
    Event, EventDetails, Hall, Performance, Schedule, SeatMapSummary, Venue,
};
use marquee_state::catalog::rules::RuleChange;
use marquee_state::catalog::{CreatedEntity, EntityKind, Outcome, Refusal};
use marquee_state::quoted::QuotedText;

pub use self::changes::{MissingPerformance, PerformanceChange, PlannedChange};
pub use self::preview::PerformancePreview;
use super::check::{CheckedImport, CheckedPerformance};
use crate::forms::TermsForm;

/// Maximum number of commands in flight.
const CONCURRENT_WRITES_MAX: usize = 64;
/// A hall counts as occupied if another performance starts within this interval before or after.
const HALL_OCCUPIED_WINDOW_MS: u64 = 2 * 60 * 60 * 1_000;
const MINUTE_MS: u64 = 60 * 1_000;
const DAY_MS: u64 = 24 * 60 * MINUTE_MS;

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
}

/// Result of comparing an imported object with the catalog.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum CatalogComparison<Id> {
    Missing,
    Same(Id),
    Differs(Id),
}

#[derive(Debug)]
struct PlannedPerformance {
    standing: CatalogComparison<PerformanceId>,
    key: String,
    offer: PerformanceOffer,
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
        };
        for venue in &checked.venues {
            let found = venue.known.is_none().then(|| known.venue_by_key(&venue.key)).flatten();
            let compared = found
                .map(|found| (found.id, found.facts == venue.facts.with_tax_resolved(found.facts.tax())));
            plan.venues.push(comparison_unless_resolved(venue.known, compared));
        }
        for hall in &checked.halls {
            let found = hall.known.is_none().then(|| known.hall_by_key(&hall.key)).flatten();
            let compare = |found: Arc<Hall>| -> Result<_, Failure> {
                let map = replica.seat_map(found.id, found.latest_map_version())?;
                Ok((found.id, found.name == hall.name && map.as_ref() == Some(&*hall.map)))
            };
            plan.halls.push(comparison_unless_resolved(hall.known, found.map(compare).transpose()?));
        }
        for event in &checked.events {
            let found =
                event.known.map_or_else(|| known.event_by_key(&event.key), |id| known.event_by_id(id));
            let compared = found.map(|found| {
                (found.id, !event.is_told || found.facts == keep_existing_settings(&event.facts, &found))
            });
            plan.events.push(to_comparison(compared));
        }
        let summaries: Vec<SeatMapSummary> = checked.halls.iter().map(|hall| hall.map.summary()).collect();
        for performance in &checked.performances {
            plan.performances.push(known.plan_performance(
                checked,
                performance,
                &summaries[performance.hall],
            )?);
        }
        Ok(plan)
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
    /// Stops at the first object that cannot be written. Earlier writes are kept, and the next import
    /// recognizes them.
    #[compile_once]
    pub async fn execute(
        &self,
        writer: &CatalogWriter,
        progress: &(dyn Fn(Progress) + Send + Sync),
    ) -> Result<Report, ImportError> {
        let total = self.steps().count();
        let done = std::sync::atomic::AtomicUsize::new(0);
        let tell = |count: usize| {
            let before = done.fetch_add(count, std::sync::atomic::Ordering::Relaxed);
            progress(Progress { done: before + count, total });
        };
        let venues: Vec<VenueId> = stream::iter(0..self.venues.len())
            .map(|nth| async move { self.write_venue(writer, nth).await })
            .buffered(CONCURRENT_WRITES_MAX)
            .inspect(|_venue| tell(1))
            .try_collect()
            .await?;
        let (venues, tell) = (&venues, &tell);
        let halls: Vec<HallId> = stream::iter(0..self.halls.len())
            .map(|nth| async move { self.write_hall(writer, nth, venues).await })
            .buffered(CONCURRENT_WRITES_MAX)
            .inspect(|_hall| tell(1))
            .try_collect()
            .await?;
        let events = self.write_events(writer, tell).await?;
        let (halls, events) = (&halls, &events);
        stream::iter(0..self.performances.len())
            .map(|nth| async move { self.write_performance(writer, nth, halls, events).await })
            .buffered(CONCURRENT_WRITES_MAX)
            .inspect(|_performance| tell(1))
            .try_for_each(|()| std::future::ready(Ok(())))
            .await?;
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
        let venue = &self.checked.venues[nth];
        let facts = venue.facts.clone();
        let what = WriteTarget("venue", &venue.key);
        match self.venues[nth] {
            CatalogComparison::Missing => {
                let action = Action::CreateVenue { number: None, key: Some(venue.key.clone()), facts };
                let made = what.create(writer, action).await?;
                made.venue().ok_or_else(|| what.unexpected_result_error(made))
            }
            CatalogComparison::Differs(id) if self.update => {
                what.update(writer, Action::UpdateVenue { venue: id, version: None, facts }).await?;
                Ok(id)
            }
            CatalogComparison::Same(id) | CatalogComparison::Differs(id) => Ok(id),
        }
    }

    async fn write_hall(
        &self,
        writer: &CatalogWriter,
        nth: usize,
        venues: &[VenueId],
    ) -> Result<HallId, ImportError> {
        let hall = &self.checked.halls[nth];
        let seat_map = || Box::new((*hall.map).clone());
        let what = WriteTarget("hall", &hall.key);
        match self.halls[nth] {
            CatalogComparison::Missing => {
                let (key, name) = (Some(hall.key.clone()), hall.name.clone());
                let venue = venues[hall.venue];
                let action = Action::CreateHall { venue, key, name, seat_map: seat_map() };
                let made = what.create(writer, action).await?;
                made.hall().ok_or_else(|| what.unexpected_result_error(made))
            }
            CatalogComparison::Differs(id) if self.update => {
                let known = writer.replica().catalog_cache().read().hall(id).cloned();
                if known.is_none_or(|known| known.name != hall.name) {
                    let name = hall.name.clone();
                    what.update(writer, Action::RenameHall { hall: id, version: None, name }).await?;
                }
                if !has_same_seat_map(writer.replica(), id, &hall.map)
                    .map_err(|failure| what.import_error(failure.into()))?
                {
                    let seat_map = seat_map();
                    what.update(writer, Action::PutSeatMap { hall: id, version: None, seat_map }).await?;
                }
                Ok(id)
            }
            CatalogComparison::Same(id) | CatalogComparison::Differs(id) => Ok(id),
        }
    }

    async fn write_events(
        &self,
        writer: &CatalogWriter,
        tell: &(dyn Fn(usize) + Send + Sync),
    ) -> Result<Vec<EventId>, ImportError> {
        let mut ids: Vec<Option<EventId>> = Vec::with_capacity(self.events.len());
        let mut missing = Vec::new();
        for (nth, (event, standing)) in self.checked.events.iter().zip(&self.events).enumerate() {
            ids.push(match *standing {
                CatalogComparison::Missing => {
                    missing.push(nth);
                    None
                }
                CatalogComparison::Differs(id) if self.update => {
                    let known = writer.replica().catalog_cache().read().event_or_draft(id).cloned();
                    let facts = known.map_or_else(
                        || event.facts.clone(),
                        |known| keep_existing_settings(&event.facts, &known),
                    );
                    let action = Action::UpdateEvent { event: id, version: None, facts };
                    WriteTarget("event", &event.key).update(writer, action).await?;
                    Some(id)
                }
                CatalogComparison::Same(id) | CatalogComparison::Differs(id) => Some(id),
            });
        }
        tell(self.events.len() - missing.len());
        for batch in missing.chunks(EVENT_BATCH_MAX) {
            let event = |nth: &usize| {
                let event = &self.checked.events[*nth];
                (Some(event.key.clone()), event.facts.clone())
            };
            let what = WriteTarget("event", &self.checked.events[batch[0]].key);
            let action = Action::create_events(batch.iter().map(event).collect(), self.as_drafts);
            let Outcome::Created(made) =
                writer.write(None, action).await.map_err(|error| what.import_error(error))?
            else {
                continue;
            };
            for (nth, made) in batch.iter().zip(made) {
                ids[*nth] = made.event();
            }
            tell(batch.len());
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
        let offer = planned.offer.clone();
        let what = WriteTarget("performance", &planned.key);
        match planned.standing {
            CatalogComparison::Missing => {
                let (key, event, hall) =
                    (Some(planned.key.clone()), events[checked.event], halls[checked.hall]);
                what.create(writer, Action::CreatePerformance { key, event, event_owner: None, hall, offer })
                    .await
                    .map(|_made| ())
            }
            CatalogComparison::Differs(performance) if self.update && !planned.needs_confirmation => {
                let action = Action::UpdatePerformance { performance, version: None, offer };
                what.update(writer, action).await
            }
            CatalogComparison::Same(_) | CatalogComparison::Differs(_) => Ok(()),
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

    fn plan_performance(
        &self,
        checked: &CheckedImport,
        performance: &CheckedPerformance,
        summary: &SeatMapSummary,
    ) -> Result<PlannedPerformance, Failure> {
        let hall = &checked.halls[performance.hall];
        let zone = &checked.venues[hall.venue].zone;
        let now = i64::try_from(self.now_ms).ok().and_then(|ms| Timestamp::from_millisecond(ms).ok());
        let today = zone.to_datetime(now.unwrap_or(Timestamp::UNIX_EPOCH)).date();
        // The start time and the terms were already validated.
        let starts_at_ms = performance.start.to_unix_ms(today, zone).unwrap_or(self.now_ms);
        let mut key = performance.key.clone();
        let made = || performance.made_key.as_ref().and_then(|key| self.performance_by_key(key));
        let mut found = performance
            .known
            .and_then(|id| self.performance_by_id(id))
            .or_else(|| self.performance_by_key(&key))
            .or_else(made);
        let mut offer = build_offer(
            performance,
            starts_at_ms,
            self.now_ms,
            self.selling,
            found.as_deref().map(|it| (it, summary)),
        );
        if performance.start.is_relative() {
            if found.as_ref().is_some_and(|found| found.schedule.starts_at_ms <= self.now_ms) {
                key = format!("{key}@{today}");
                found = self
                    .performance_by_key(&key)
                    .or_else(|| self.is_hall_taken(&hall.key, starts_at_ms).then_some(found).flatten());
            }
            if let Some(found) = &found {
                offer.schedule = found.schedule;
            }
        }
        let stored_start_ms = found.as_ref().map(|found| found.schedule.starts_at_ms);
        let stored_version = found.as_ref().map(|found| found.stamp.version);
        let previous_prices = found.as_deref().and_then(|found| {
            let (currency, prices) = (found.sale.currency, self.stored_prices(found, summary));
            (currency != offer.currency || prices != offer.prices)
                .then(|| (currency.code().to_owned(), preview::format_prices(&prices, currency)))
        });
        let compared = found.map(|found| (found.id, self.is_offer_unchanged(&offer, &found, summary)));
        Ok(PlannedPerformance {
            standing: to_comparison(compared),
            key,
            offer,
            stored_start_ms,
            stored_version,
            previous_prices,
            has_sales: false,
            needs_confirmation: false,
        })
    }

    /// Returns whether another performance occupies the hall around that time.
    fn is_hall_taken(&self, hall: &str, starts_at_ms: u64) -> bool {
        let Some(hall) = self.hall_by_key(hall) else { return false };
        let window =
            (starts_at_ms.saturating_sub(HALL_OCCUPIED_WINDOW_MS), starts_at_ms + HALL_OCCUPIED_WINDOW_MS);
        self.replica.catalog_cache().read().is_hall_taken(&hall, window.0, window.1)
    }

    fn stored_prices(&self, found: &Performance, document: &SeatMapSummary) -> Vec<OfferedPrice> {
        let hall = self.replica.catalog_cache().read().hall(found.hall).cloned();
        // Price categories are indexes into the seat map version that the performance uses.
        let summary =
            hall.as_ref().and_then(|hall| hall.map_summary(found.seat_map_version)).unwrap_or(document);
        let sale = &found.sale;
        let named = |price: &marquee_ledger::terms::Price| {
            let category = summary.categories.get(usize::from(price.category));
            let concession = sale.concessions.get(usize::from(price.concession));
            OfferedPrice {
                category: category.map(|category| category.key.clone()).unwrap_or_default(),
                concession: concession.cloned().unwrap_or_default(),
                amount: price.amount,
            }
        };
        sale.prices.iter().map(named).collect()
    }

    fn is_offer_unchanged(
        &self,
        offer: &PerformanceOffer,
        found: &Performance,
        document: &SeatMapSummary,
    ) -> bool {
        let sale = &found.sale;
        let when = |schedule: &Schedule| Schedule { occupancy: None, ..*schedule };
        when(&found.schedule) == when(&offer.schedule)
            && found.schedule.shares_hall() == offer.schedule.shares_hall()
            && sale.currency == offer.currency
            && sale.concessions == offer.concessions
            && sale.refund == offer.refund
            && sale.ticket_limit == offer.ticket_limit
            && self.stored_prices(found, document) == offer.prices
            && found.accessibility == offer.accessibility
            && offer.formats.as_ref().is_none_or(|formats| *formats == found.formats)
    }
}

/// Builds the offer for a performance starting at `starts_at_ms`. Values missing from the file are taken from
/// the existing performance, or from the settings for a new one.
fn build_offer(
    performance: &CheckedPerformance,
    starts_at_ms: u64,
    now_ms: u64,
    selling: &SalesDefaults,
    known: Option<(&Performance, &SeatMapSummary)>,
) -> PerformanceOffer {
    let before = |ms: u64| starts_at_ms.saturating_sub(ms);
    let schedule = known.map(|(known, _summary)| known.schedule);
    let until_start = |schedule: Schedule, ms: u64| schedule.starts_at_ms.saturating_sub(ms);
    let usual = || before(u64::try_from(selling.sale_ends_before.as_millis()).unwrap_or(0));
    let until =
        schedule.map_or_else(usual, |schedule| before(until_start(schedule, schedule.on_sale_until_ms)));
    let until = until.max(1);
    let said = performance.on_sale_from_ms;
    let said = said.or_else(|| performance.on_sale_days.map(|days| before(u64::from(days) * DAY_MS)));
    // Files have one-second precision, so keep the stored value if it is in the same second.
    let is_same = |from: &u64, schedule: Schedule| from / 1_000 == schedule.on_sale_from_ms / 1_000;
    let kept = schedule.filter(|schedule| said.as_ref().is_none_or(|from| is_same(from, *schedule)));
    let from = kept.map(|schedule| schedule.on_sale_from_ms).or(said).unwrap_or(now_ms);
    let doors = performance.doors_minutes.map(|minutes| before(u64::from(minutes) * MINUTE_MS));
    let moved = |schedule: Schedule| Some(before(until_start(schedule, schedule.doors_at_ms?)));
    let schedule = Schedule {
        starts_at_ms,
        doors_at_ms: doors.or_else(|| schedule.and_then(moved)),
        // The sale must begin before it ends, even for a past performance.
        on_sale_from_ms: from.min(until - 1),
        on_sale_until_ms: until,
        occupancy: None,
    };
    let terms = match known {
        Some((known, summary)) => {
            let mut terms =
                performance.terms.with_defaults_from(&TermsForm::from_performance(known, summary));
            // The terms may be copied from another performance, whose rules must not replace this one's. Only a
            // ticket type that is new here takes its visibility along.
            terms.rules.retain(|change| {
                matches!(change, RuleChange::Visibility { concession, .. } if !known.sale.concessions.contains(concession))
            });
            terms
        }
        None => TermsForm::clone(&performance.terms),
    };
    let mut faults = marquee_state::catalog::validation::FieldFaults::default();
    let offer = terms.to_offer(schedule, None, selling, &mut faults);
    // `offer` returns `None` only for an invalid currency, which validation has ruled out.
    offer.unwrap_or_else(|| unreachable!("checked terms have an offer"))
}

/// Returns the imported event details, keeping the event's trailer and waitlist offers if the file has none.
fn keep_existing_settings(told: &EventDetails, known: &Event) -> EventDetails {
    let trailer = if told.trailer.is_empty() { &known.facts.trailer } else { &told.trailer };
    let waitlist_offers = told.waitlist_offers || known.facts.waitlist_offers;
    EventDetails { trailer: trailer.clone(), waitlist_offers, ..told.clone() }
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

fn has_same_seat_map(
    replica: &Replica,
    id: HallId,
    map: &marquee_state::catalog::SeatMap,
) -> Result<bool, Failure> {
    let latest = replica.catalog_cache().read().hall(id).map(|hall| hall.latest_map_version());
    let known = replica.seat_map(id, latest.unwrap_or_default())?;
    let mut map = map.clone();
    marquee_services::catalog::downgrade_seat_map(replica, id.partition(), &mut map);
    Ok(known == Some(map))
}

/// Kind and key of the object being written, for error messages.
#[derive(Clone, Copy)]
struct WriteTarget<'k>(&'static str, &'k str);

impl WriteTarget<'_> {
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
