//! Resolves data from third-party formats against the existing catalog.
//!
//! A CSV or iCalendar file refers to existing events and halls by their owner's key or by id. The result is a
//! [`CheckedImport`], as for native catalog documents, so the same `Plan` compares and applies it.

mod performances;

use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::sync::Arc;

use jiff::tz::TimeZone;
use jiff::{Timestamp, ZonedDateTime};
use marquee_config::SalesDefaults;
use marquee_ledger::catalog::hall_schedule::HallSchedule;
use marquee_ledger::catalog::terms::PerformanceStatus;
use marquee_ledger::plural::counted;
use marquee_ledger::{AccountId, EventId, HallId, OrganizationId, PerformanceId, VenueId};
use marquee_search::fold::fold;
use marquee_state::catalog::cache::EventScope;
use marquee_state::catalog::entity::EventDetails;
use marquee_state::catalog::seat_map::SeatColumns;
use marquee_state::catalog::validation::{self};
use marquee_state::catalog::{CatalogSource, EntityKind, SeatMap};
use marquee_state::quoted::{MESSAGE_BYTES_MAX, QuotedText, abbreviate};
use marquee_state::sanitize::normalize_to_ascii;

use super::check::{CheckedEvent, CheckedHall, CheckedImport, CheckedVenue};
use super::diagnostic::{DIAGNOSTICS_MAX, Diagnostic};
use super::images::ImportedItem;
use super::upload::{UPLOAD_ITEMS_MAX, UploadScope};
use crate::{datetime, pretix};

/// Maximum length of a performance key, in characters.
const KEY_CHARS_MAX: usize = 200;
/// Maximum number of performances per file.
pub(crate) const PERFORMANCES_MAX: usize = 100_000;

/// Context of an import.
#[derive(Clone, Copy)]
pub struct ImportContext<'k> {
    /// The replica that provides the catalog.
    pub replica: &'k dyn CatalogSource,
    /// The account that will own the imported objects.
    pub owner: AccountId,
    /// Current Unix time in milliseconds. Performances that start by then are skipped.
    pub now_ms: u64,
    /// Default sale settings.
    pub selling: &'k SalesDefaults,
}

/// A position in a file.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct FilePosition {
    /// Line number, starting at 1.
    pub line: usize,
    /// Column number, starting at 1.
    pub column: usize,
    /// Column name, property name or JSON pointer.
    pub field: String,
}

/// A performance as parsed from a file, before validation.
#[derive(Debug, Clone, Default)]
pub(crate) struct ParsedPerformance {
    /// Id of the performance, if the file contains it.
    pub id: Option<PerformanceId>,
    /// The owner's key for the performance. Defaults to a combination of event, hall and start.
    pub key: Option<String>,
    /// Index returned by [`ImportBuilder::resolve_event`] or [`ImportBuilder::add_event`].
    pub event: usize,
    /// Index returned by [`ImportBuilder::resolve_hall`].
    pub hall: usize,
    /// Start time, either with a UTC offset or as local time at the venue.
    pub starts_at: String,
    /// Minutes before the start at which the doors open.
    pub doors_minutes: Option<u32>,
    /// Days before the start at which the sale begins. By default it begins immediately.
    pub on_sale_days: Option<u32>,
    /// Time at which the sale begins. Takes precedence over `on_sale_days`.
    pub on_sale_from: Option<String>,
}

/// An existing performance that has one of the owner's keys.
#[derive(Debug)]
pub(crate) struct StoredPerformance {
    pub(crate) id: PerformanceId,
    pub(crate) key: String,
    pub(crate) at_ms: u64,
    /// Whether it is upcoming and not cancelled.
    pub(crate) is_on_sale: bool,
}

/// Collects and validates the contents of one file.
pub struct ImportBuilder<'k> {
    reader: ImportContext<'k>,
    scope: UploadScope<'k>,
    file: String,
    checked: CheckedImport,
    venues: BTreeMap<VenueId, usize>,
    halls: BTreeMap<HallId, usize>,
    events: BTreeMap<String, usize>,
    keys: BTreeSet<String>,
    /// The existing performances that the file has listed so far.
    matched: BTreeSet<PerformanceId>,
    /// Hall occupancy by the performances in the file.
    times: HallSchedule<usize, usize>,
    mistakes: Vec<Diagnostic>,
    /// Number of performances skipped because they are in the past.
    over: usize,
    /// Number of notes dropped after the limit was reached.
    unreported: usize,
    /// Whether the file has too many performances.
    is_cut: bool,
}

impl<'k> ImportBuilder<'k> {
    /// Creates an empty collector for one imported file. `file` is the name used in messages.
    #[must_use]
    pub(crate) fn new(reader: ImportContext<'k>, file: &str) -> Self {
        Self::with_scope(reader, file, UploadScope::default())
    }

    pub(super) fn with_scope(reader: ImportContext<'k>, file: &str, scope: UploadScope<'k>) -> Self {
        Self {
            reader,
            scope,
            file: file.to_owned(),
            checked: CheckedImport::default(),
            venues: BTreeMap::new(),
            halls: BTreeMap::new(),
            events: BTreeMap::new(),
            keys: BTreeSet::new(),
            matched: BTreeSet::new(),
            times: HallSchedule::default(),
            mistakes: Vec::new(),
            over: 0,
            unreported: 0,
            is_cut: false,
        }
    }

    fn diagnostic_at(&self, spot: &FilePosition, detail: &str) -> Diagnostic {
        Diagnostic {
            file: self.file.clone(),
            line: spot.line,
            column: spot.column,
            pointer: abbreviate(&spot.field, MESSAGE_BYTES_MAX).into_owned(),
            detail: abbreviate(detail, MESSAGE_BYTES_MAX).into_owned(),
        }
    }

    /// Returns the time of the import, in Unix milliseconds.
    #[must_use]
    pub(crate) const fn now_ms(&self) -> u64 {
        self.reader.now_ms
    }

    /// Records an error.
    pub fn add_error(&mut self, spot: &FilePosition, detail: impl Into<String>) {
        if !self.is_at_error_limit() {
            let mistake = self.diagnostic_at(spot, &detail.into());
            self.mistakes.push(mistake);
        }
    }

    /// Records a note for the user about input that was skipped or may have been misinterpreted.
    pub(crate) fn add_note(&mut self, spot: &FilePosition, detail: impl Into<String>) {
        if self.has_room_for_notes() {
            let note = self.diagnostic_at(spot, &detail.into());
            self.checked.notes.push(note);
        } else {
            self.unreported += 1;
        }
    }

    /// Returns whether another note would be stored rather than only counted.
    pub(crate) const fn has_room_for_notes(&self) -> bool {
        self.checked.notes.len() < DIAGNOSTICS_MAX
    }

    /// Returns whether the error limit has been reached.
    #[must_use]
    pub(crate) const fn is_at_error_limit(&self) -> bool {
        self.mistakes.len() >= DIAGNOSTICS_MAX
    }

    /// Returns whether the import has failed so that reading more of the file is pointless.
    pub(crate) fn should_stop(&self) -> bool {
        self.is_at_error_limit() || self.is_cut || self.is_over_upload_limit()
    }

    fn is_over_upload_limit(&self) -> bool {
        self.scope.exceeded_limit(self.checked.events.len()).is_some()
    }

    pub(crate) const fn is_upload(&self) -> bool {
        self.scope.is_upload()
    }

    pub(crate) const fn performances_max(&self) -> usize {
        if self.is_upload() { UPLOAD_ITEMS_MAX } else { PERFORMANCES_MAX }
    }

    pub(crate) fn too_many_performances(&self) -> String {
        format!("at most {} performances can be imported at once: split the file", self.performances_max())
    }

    /// Counts data that a parser keeps toward the size to which an upload may expand.
    pub(crate) fn charge(&mut self, data: &dyn fmt::Debug) {
        self.scope.charge(data);
    }

    /// Resolves an existing venue by key or id and returns its index.
    ///
    /// # Errors
    /// Returns a message if there is no such venue.
    pub(crate) fn resolve_venue(&mut self, word: &str) -> Result<usize, String> {
        let catalog = self.reader.replica.catalog().read();
        let keyed = catalog.id_by_external_key(self.reader.owner, EntityKind::Venue, word).map(VenueId);
        let venue = keyed.or_else(|| word.parse().ok()).and_then(|id| catalog.venue(id)).cloned();
        drop(catalog);
        let venue = venue.ok_or_else(|| not_found_message("venue", word))?;
        Ok(match self.venues.entry(venue.id) {
            Entry::Occupied(known) => *known.get(),
            Entry::Vacant(unknown) => {
                let key = venue.stamp.key.clone().unwrap_or_else(|| venue.id.to_string());
                // Time zones in the catalog are always valid.
                let zone = TimeZone::get(&venue.facts.time_zone).unwrap_or(TimeZone::UTC);
                self.checked.venues.push(CheckedVenue {
                    key,
                    facts: venue.facts.clone(),
                    zone,
                    known: Some(venue.id),
                    stated: None,
                });
                *unknown.insert(self.checked.venues.len() - 1)
            }
        })
    }

    /// Resolves an existing hall by key or id, loads its latest seat map and returns its index.
    ///
    /// # Errors
    /// Returns a message if there is no such hall or its seat map cannot be read.
    pub(crate) fn resolve_hall(&mut self, word: &str) -> Result<usize, String> {
        let catalog = self.reader.replica.catalog().read();
        let keyed = catalog.id_by_external_key(self.reader.owner, EntityKind::Hall, word).map(HallId);
        let hall = keyed.or_else(|| word.parse().ok()).and_then(|id| catalog.hall(id)).cloned();
        let hall = hall.filter(|hall| self.scope.allows_hall(&catalog, hall.id));
        drop(catalog);
        let hall = hall.ok_or_else(|| not_found_message("hall", word))?;
        if let Some(known) = self.halls.get(&hall.id) {
            return Ok(*known);
        }
        let map = self.reader.replica.stored_seat_map(hall.id, hall.latest_map_version())?;
        let mut map = map.ok_or_else(|| {
            format!(
                "the seat map of {} is not on this node: run the import on a node that sells its venue",
                QuotedText(word)
            )
        })?;
        if self.is_upload() {
            // An upload never writes a hall, and can refer to hundreds of stadiums.
            map = SeatMap {
                stage: None,
                sections: Vec::new(),
                rows: Vec::new(),
                seats: SeatColumns::default(),
                drawing: None,
                ..map
            };
            for area in &mut map.areas {
                area.outline = Vec::new();
            }
            self.charge(&(&hall.name, &map));
        }
        let venue = self.resolve_venue(&hall.venue.to_string())?;
        let key = hall.stamp.key.clone().unwrap_or_else(|| hall.id.to_string());
        let known = Some(hall.id);
        self.checked.halls.push(CheckedHall {
            venue,
            key,
            name: hall.name.clone(),
            map: Arc::new(map),
            known,
        });
        self.halls.insert(hall.id, self.checked.halls.len() - 1);
        Ok(self.checked.halls.len() - 1)
    }

    /// Resolves the only hall of the owner's venue with this name.
    ///
    /// # Errors
    /// Returns a message if there is no such hall or more than one.
    pub(crate) fn resolve_hall_by_venue(&mut self, venue: &str) -> Result<usize, String> {
        let name = QuotedText(venue);
        match self.halls_of_venue(venue).as_slice() {
            [hall] => self.resolve_hall(&hall.to_string()),
            [] => Err(format!("you have no venue {name} with a hall: create it first, or specify a hall")),
            _several => Err(format!("{name} has several halls: specify which one to use")),
        }
    }

    fn halls_of_venue(&self, venue: &str) -> Vec<HallId> {
        let catalog = self.reader.replica.catalog().read();
        let venues = catalog.organization_venues(OrganizationId::from_owner(self.reader.owner));
        let venues = venues.filter(|known| names_match(&known.facts.name, venue));
        let halls = venues.flat_map(|venue| catalog.halls_of(venue.id).map(|hall| hall.id));
        halls.filter(|hall| self.scope.allows_hall(&catalog, *hall)).collect()
    }

    /// Resolves a hall by key, id or name, or by the name of a venue that has only one hall.
    ///
    /// # Errors
    /// Returns a message if there is no match or the name is ambiguous.
    pub(crate) fn resolve_hall_by_name(&mut self, word: &str) -> Result<usize, String> {
        let unknown = match self.resolve_hall(word) {
            Ok(hall) => return Ok(hall),
            Err(unknown) => unknown,
        };
        let named: Vec<HallId> = {
            let catalog = self.reader.replica.catalog().read();
            let own = catalog.halls().filter(|hall| self.scope.lists_hall(&catalog, hall, self.reader.owner));
            own.filter(|hall| names_match(&hall.name, word)).map(|hall| hall.id).collect()
        };
        let [hall] = named.as_slice() else {
            if !self.halls_of_venue(word).is_empty() {
                return self.resolve_hall_by_venue(word);
            }
            if named.is_empty() {
                return self.resolve_hall(&normalize_key(word)).or(Err(unknown));
            }
            return Err(format!("several halls are called {}: use the hall's key instead", QuotedText(word)));
        };
        self.resolve_hall(&hall.to_string())
    }

    /// Resolves an event by key, id or title.
    ///
    /// # Errors
    /// Returns a message if there is no match or the title is ambiguous.
    pub(crate) fn resolve_event_by_title(&mut self, word: &str) -> Result<usize, String> {
        let unknown = match self.resolve_event(word) {
            Ok(event) => return Ok(event),
            Err(unknown) => unknown,
        };
        let titled: Vec<EventId> = {
            let catalog = self.reader.replica.catalog().read();
            let own = catalog
                .events_in(EventScope::title(word), None)
                .filter(|event| event.stamp.owner == self.reader.owner);
            own.filter(|event| names_match(&event.facts.title, word)).map(|event| event.id).collect()
        };
        match titled.as_slice() {
            [event] => self.resolve_event(&event.to_string()),
            [] => self.resolve_event(&normalize_key(word)).or(Err(unknown)),
            _several => {
                Err(format!("several events are called {}: use the event's key instead", QuotedText(word)))
            }
        }
    }

    /// Resolves an existing event by key or id and returns its index.
    ///
    /// # Errors
    /// Returns a message if there is no such event.
    pub(crate) fn resolve_event(&mut self, word: &str) -> Result<usize, String> {
        if let Some(known) = self.events.get(word) {
            return Ok(*known);
        }
        let catalog = self.reader.replica.catalog().read();
        let keyed = catalog.id_by_external_key(self.reader.owner, EntityKind::Event, word).map(EventId);
        let event = keyed.or_else(|| word.parse().ok()).and_then(|id| catalog.event_or_draft(id)).cloned();
        drop(catalog);
        let event = event.filter(|event| self.scope.allows_event(event));
        let event = event.ok_or_else(|| not_found_message("event", word))?;
        let key = event.stamp.key.clone().unwrap_or_else(|| event.id.to_string());
        let names = [word.to_owned(), key.clone(), event.id.to_string()];
        let index = self.events.get(&key).copied().unwrap_or(self.checked.events.len());
        if index == self.checked.events.len() {
            self.charge(&event.facts);
            let known = Some(event.id);
            self.checked.events.push(CheckedEvent {
                key,
                facts: event.facts.clone(),
                known,
                is_from_file: false,
                stated: None,
            });
        }
        names.into_iter().for_each(|name| _ = self.events.insert(name, index));
        Ok(index)
    }

    /// Adds an event that the file defines and returns its index. If the key repeats, the first definition
    /// wins.
    pub(crate) fn add_event(&mut self, key: &str, facts: EventDetails) -> usize {
        match self.events.entry(key.to_owned()) {
            Entry::Occupied(known) => *known.get(),
            Entry::Vacant(unknown) => {
                self.scope.charge(&facts);
                let event = CheckedEvent {
                    key: key.to_owned(),
                    facts,
                    known: None,
                    is_from_file: true,
                    stated: None,
                };
                self.checked.events.push(event);
                *unknown.insert(self.checked.events.len() - 1)
            }
        }
    }

    /// Records the URL of an event's image. The first non-empty URL wins.
    pub(crate) fn add_image_url(&mut self, event: usize, url: &str) {
        self.checked.images.add(ImportedItem::Event(event), url);
    }

    /// Returns the details of the event with index `event`, such as its title and duration.
    #[must_use]
    pub(crate) fn event_facts(&self, event: usize) -> &EventDetails {
        &self.checked.events[event].facts
    }

    /// Replaces the details of an existing event with those from the file. Only the first call for an event
    /// has an effect.
    pub(crate) fn set_event_facts(&mut self, event: usize, facts: EventDetails) {
        let stored = &self.checked.events[event];
        let may_edit = |id| self.scope.may_edit_event(&self.reader.replica.catalog().read(), id);
        if stored.facts != facts && !stored.known.is_none_or(may_edit) {
            let title = QuotedText(&stored.facts.title);
            let words = format!(
                "the details of {title} stay unchanged: it may also play at venues that you cannot edit"
            );
            return self.add_note(&FilePosition { line: 1, column: 1, field: String::new() }, words);
        }
        let event = &mut self.checked.events[event];
        if !event.is_from_file {
            event.facts = facts;
            event.is_from_file = true;
        }
    }

    /// Looks up an existing, non-cancelled performance by id or by the owner's key.
    #[must_use]
    pub(crate) fn find_scheduled_performance(&self, word: &str) -> Option<PerformanceId> {
        let catalog = self.reader.replica.catalog().read();
        let keyed =
            catalog.id_by_external_key(self.reader.owner, EntityKind::Performance, word).map(PerformanceId);
        let known = catalog.performance_or_draft(keyed.or_else(|| word.parse().ok())?)?;
        (known.status == PerformanceStatus::Scheduled && self.scope.allows_performance(&catalog, known.id))
            .then_some(known.id)
    }

    /// Looks up a non-cancelled performance by event, hall and start time.
    #[must_use]
    pub(crate) fn performance_at(&self, event: usize, hall: usize, starts_at: &str) -> Option<PerformanceId> {
        let event = self.checked.events[event].known?;
        let known = self.checked.halls[hall].known?;
        let at_ms = datetime::parse_instant_ms(starts_at, self.time_zone(hall)).ok()?;
        let catalog = self.reader.replica.catalog().read();
        let mut then =
            catalog.upcoming_for_event(event, at_ms).take_while(|other| other.schedule.starts_at_ms == at_ms);
        then.find(|other| other.hall == known && other.status == PerformanceStatus::Scheduled)
            .map(|found| found.id)
    }

    /// Returns the owner's keyed performances of an event in a hall, by start time.
    pub(crate) fn stored_performances(&self, event: usize, hall: usize) -> Vec<StoredPerformance> {
        let Some(event) = self.checked.events[event].known else { return Vec::new() };
        let catalog = self.reader.replica.catalog().read();
        let Some(hall) = self.checked.halls[hall].known.and_then(|id| catalog.hall(id)) else {
            return Vec::new();
        };
        let own = catalog
            .run_schedule(event, hall.venue, 0..u64::MAX)
            .filter(|stored| stored.hall == hall.id && stored.stamp.owner == self.reader.owner);
        own.filter_map(|stored| {
            let at_ms = stored.schedule.starts_at_ms;
            let is_on_sale = stored.status == PerformanceStatus::Scheduled && at_ms > self.reader.now_ms;
            Some(StoredPerformance { id: stored.id, key: stored.stamp.key.clone()?, at_ms, is_on_sale })
        })
        .collect()
    }

    /// Records that a performance was matched to its new date by a guess.
    pub(crate) fn mark_inferred_move(&mut self, id: PerformanceId) {
        self.checked.inferred_moves.insert(id);
    }

    /// Counts a performance that was skipped because it is in the past.
    pub(crate) const fn count_past_performance(&mut self) {
        self.over += 1;
    }

    /// Adds a hall that the file defines.
    pub(crate) fn add_hall(&mut self, venue: usize, key: String, name: String, map: SeatMap) {
        self.checked.halls.push(CheckedHall { venue, key, name, map: Arc::new(map), known: None });
    }

    /// Resolves the venue's hall of this name if its pretix export reads as `map`, and returns whether there is one.
    /// The stored map cannot be compared directly, because a plan lacks keys, standing areas and seat kinds.
    pub(crate) fn resolve_exported_hall(&mut self, venue: usize, name: &str, map: &SeatMap) -> bool {
        let (replica, Some(venue)) = (self.reader.replica, self.checked.venues[venue].known) else {
            return false;
        };
        let halls: Vec<_> =
            replica.catalog().read().halls_of(venue).filter(|hall| hall.name == name).cloned().collect();
        let round_trip = |hall: HallId, version: u32| {
            let stored = replica.stored_seat_map(hall, version).ok()??;
            let text = String::from_utf8(serde_json::to_vec(&pretix::write(name, &stored)).ok()?).ok()?;
            let plan = serde_json::from_str::<pretix::PlanDocument>(&text).ok()?.read().ok()?;
            Some(plan.map)
        };
        let found =
            halls.iter().find(|hall| round_trip(hall.id, hall.latest_map_version()).as_ref() == Some(map));
        found.is_some_and(|hall| self.resolve_hall(&hall.id.to_string()).is_ok())
    }

    /// Returns the time zone of a hall's venue.
    #[must_use]
    pub(crate) fn time_zone(&self, hall: usize) -> &TimeZone {
        &self.checked.venues[self.checked.halls[hall].venue].zone
    }

    /// Returns the country of a hall's venue.
    #[must_use]
    pub(crate) fn country(&self, hall: usize) -> &str {
        &self.checked.venues[self.checked.halls[hall].venue].facts.country
    }

    /// Returns the seat map used for a hall's performances.
    #[must_use]
    pub(crate) fn seat_map(&self, hall: usize) -> &SeatMap {
        &self.checked.halls[hall].map
    }

    /// Returns the validated contents of the file.
    ///
    /// # Errors
    /// Returns all errors in file order.
    pub(crate) fn finish(mut self) -> Result<CheckedImport, Vec<Diagnostic>> {
        if let Some(words) = self.scope.exceeded_limit(self.checked.events.len()) {
            self.add_error(&FilePosition { line: 1, column: 1, field: String::new() }, words);
        }
        if self.mistakes.is_empty() {
            let warnings: BTreeSet<String> = self
                .checked
                .performances
                .iter()
                .flat_map(|performance| performance.terms.warnings())
                .collect();
            for warning in warnings {
                self.add_note(&FilePosition { line: 1, column: 1, field: String::new() }, warning);
            }
            if self.over > 0 {
                let words =
                    format!("skipped {} in the past", counted(self.over, "performance", "performances"));
                let note =
                    self.diagnostic_at(&FilePosition { line: 1, column: 1, field: String::new() }, &words);
                self.checked.notes.push(note);
            }
            if self.unreported > 0 {
                let words = format!("additional notes not shown: {}", self.unreported);
                let note =
                    self.diagnostic_at(&FilePosition { line: 1, column: 1, field: String::new() }, &words);
                self.checked.notes.push(note);
            }
            return Ok(self.checked);
        }
        self.mistakes.sort_by_key(|mistake| (mistake.line, mistake.column));
        Err(self.mistakes)
    }
}

fn not_found_message(kind: &str, word: &str) -> String {
    format!("there is no {kind} {}: use one of your keys, or an id", QuotedText(word))
}

/// Normalizes a key by undoing a phone keyboard's automatic capital letter and trailing period.
fn normalize_key(word: &str) -> String {
    normalize_to_ascii(word).trim_end_matches('.').to_lowercase()
}

/// Compares two names, ignoring case, accents and punctuation.
pub(super) fn names_match(name: &str, word: &str) -> bool {
    let folded = fold(word);
    if folded.is_empty() { name.trim() == word.trim() } else { fold(name) == folded }
}

/// Formats a timestamp as local time in the format that [`validation::parse_instant`] parses. Adds the UTC offset if
/// the local time is ambiguous.
pub fn format_local_time(at_ms: u64, zone: &TimeZone) -> String {
    let at = i64::try_from(at_ms).ok().and_then(|ms| Timestamp::from_millisecond(ms).ok());
    let at = ZonedDateTime::new(at.unwrap_or(Timestamp::MAX), zone.clone());
    let seconds = if at.second() == 0 { "" } else { ":%S" };
    let text = at.strftime(&format!("%Y-%m-%dT%H:%M{seconds}")).to_string();
    if validation::parse_instant(&text, zone) == Ok(at_ms) {
        text
    } else {
        at.strftime("%Y-%m-%dT%H:%M:%S%:z").to_string()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ambiguous_local_times_round_trip() {
        let york = TimeZone::get("America/New_York").unwrap();
        for (text, written) in [
            ("2026-12-05T19:30", "2026-12-05T19:30"),
            ("2026-12-05T19:30:07", "2026-12-05T19:30:07"),
            ("2026-11-01T01:30-04:00", "2026-11-01T01:30:00-04:00"),
            ("2026-11-01T01:30-05:00", "2026-11-01T01:30:00-05:00"),
        ] {
            let at_ms = validation::parse_instant(text, &york).unwrap();
            assert_eq!(format_local_time(at_ms, &york), written);
            assert_eq!(validation::parse_instant(&format_local_time(at_ms, &york), &york), Ok(at_ms));
        }
    }
}
