//! Validates catalog documents, producing either all errors or data that is ready for planning.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use jiff::civil::Date;
use jiff::tz::TimeZone;
use marquee_config::SalesDefaults;
use marquee_ledger::catalog::hall_schedule::HallSchedule;
use marquee_ledger::{EventId, HallId, PerformanceId, VenueId};
use marquee_state::catalog::SeatMap;
use marquee_state::catalog::entity::{EventDetails, Schedule, VenueDetails};
use marquee_state::catalog::validation::{FieldFault, FieldFaults};
use marquee_state::quoted::QuotedText;
use marquee_state::sanitize::strip_invisible_in_place;
use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::Value;

use super::diagnostic::{Diagnostic, ErrorCollector};
use super::document::{HallEntry, PerformanceEntry, TOP_LEVEL_LISTS, VERSION};
use super::images::{ImageUrls, ImportedItem, extract_image_url};
use super::patch::{PriceScope, TermsPatch};
use super::source::SourceFile;
use super::start_time::StartTime;
use crate::drawing::build_seat_map;
use crate::forms::{EventForm, TermsForm, VenueForm, deserialize};
use crate::json_document::{JsonDocument, JsonLimits, JsonValue};

/// Maximum number of performances per import.
const PERFORMANCES_MAX: usize = 100_000;

/// The validated contents of an import.
#[derive(Debug, Default)]
pub struct CheckedImport {
    /// The venues that the file defines or refers to.
    pub venues: Vec<CheckedVenue>,
    /// The halls that the file defines or refers to.
    pub halls: Vec<CheckedHall>,
    /// The events that the file defines or refers to.
    pub events: Vec<CheckedEvent>,
    /// The images to download for the events and venues.
    pub images: ImageUrls,
    /// One entry for each start time, with recurrences expanded.
    pub performances: Vec<CheckedPerformance>,
    /// Remarks that do not prevent the import, such as entries that were skipped.
    pub notes: Vec<Diagnostic>,
    /// Existing performances that were matched to a new date by proximity, not by an identifier.
    pub inferred_moves: BTreeSet<PerformanceId>,
}

/// A validated venue of an import.
#[derive(Debug)]
pub struct CheckedVenue {
    /// The owner's key, which matches the venue with a stored one.
    pub key: String,
    /// The details of a new venue. A stored one gets only the [stated fields](Self::patch).
    pub facts: VenueDetails,
    /// The time zone in which the file's local times are interpreted.
    pub zone: TimeZone,
    /// Id of the venue if it already exists in the catalog. It takes precedence over `key`.
    pub known: Option<VenueId>,
    /// The names of the fields that the file states, or `None` if `facts` is complete.
    pub(super) stated: Option<BTreeSet<String>>,
}

/// A validated hall of an import.
#[derive(Debug)]
pub struct CheckedHall {
    /// Index into the venues.
    pub venue: usize,
    /// The owner's key, which matches the hall with a stored one.
    pub key: String,
    /// The name that buyers see.
    pub name: String,
    /// The seat map, whose price categories the performances' prices refer to.
    pub map: Arc<SeatMap>,
    /// Id of the hall if it already exists in the catalog. It takes precedence over `key`.
    pub known: Option<HallId>,
}

/// A validated event of an import.
#[derive(Debug)]
pub struct CheckedEvent {
    /// The owner's key, which matches the event with a stored one.
    pub key: String,
    /// The details of a new event. A stored one gets only the [stated fields](Self::patch).
    pub facts: EventDetails,
    /// Id of the event if it already exists in the catalog. It takes precedence over `key`.
    pub known: Option<EventId>,
    /// Whether `facts` came from the file rather than from the catalog.
    pub(super) is_from_file: bool,
    /// The names of the fields that the file states, or `None` if `facts` is complete.
    pub(super) stated: Option<BTreeSet<String>>,
}

/// A validated performance of an import.
#[derive(Debug)]
pub struct CheckedPerformance {
    /// The owner's key. It defaults to a combination of event, hall and start.
    pub key: String,
    /// Index into the events.
    pub event: usize,
    /// Index into the halls.
    pub hall: usize,
    /// The terms that the file states. All others are kept or inherited.
    pub terms: Arc<TermsPatch>,
    /// The start, which is fixed or relative to the day of the import.
    pub start: StartTime,
    /// Minutes before the start at which the doors open.
    pub doors_minutes: Option<u32>,
    /// Days before the start at which the sale begins.
    pub on_sale_days: Option<u32>,
    /// The start of the sale, in Unix milliseconds. It overrides `on_sale_days`.
    pub on_sale_from_ms: Option<u64>,
    /// Id of the performance if it already exists in the catalog. It takes precedence over `key`.
    pub known: Option<PerformanceId>,
}

impl CheckedImport {
    /// Returns the name and seat map of each hall.
    pub fn halls(&self) -> impl Iterator<Item = (&str, &SeatMap)> {
        self.halls.iter().map(|hall| (hall.name.as_str(), &*hall.map))
    }

    /// Returns the title of the event with this key.
    #[must_use]
    pub fn event_title(&self, key: &str) -> Option<&str> {
        self.events.iter().find(|event| event.key == key).map(|event| event.facts.title.as_str())
    }

    /// Returns the notes for the user, such as entries that were skipped.
    #[must_use]
    pub fn notes(&self) -> &[Diagnostic] {
        &self.notes
    }
}

/// Validates documents as one catalog. Omitted fields are filled in when the import is planned.
///
/// # Errors
/// Returns all errors, up to [`DIAGNOSTICS_MAX`](super::diagnostic::DIAGNOSTICS_MAX), in document order.
pub fn check(sources: &[SourceFile], selling: &SalesDefaults) -> Result<CheckedImport, Vec<Diagnostic>> {
    let mut validator = DocumentValidator {
        mistakes: ErrorCollector::new(sources),
        warnings: ErrorCollector::new(sources),
        selling,
        names: BTreeMap::new(),
        offers: Vec::new(),
        times: HallSchedule::default(),
        is_cut: false,
        checked: CheckedImport::default(),
    };
    let mut documents: Vec<(usize, JsonDocument)> = Vec::new();
    for (index, source) in sources.iter().enumerate() {
        documents.extend(validator.parse_document(index, source).map(|document| (index, document)));
    }
    // Read the venues of all documents first, then all offers, and so on, so that every object is known
    // before it is referenced.
    for list in TOP_LEVEL_LISTS {
        for (index, document) in &documents {
            let at = ItemPath { source: *index, pointer: String::new() };
            validator.read_list(&at, document.root(), list, |validator, at, entry| match list {
                "venues" => validator.read_venue(at, entry),
                "offers" => validator.read_offer(at, entry),
                "events" => validator.read_event(at, entry),
                _performances => validator.read_performance(at, entry),
            });
        }
    }
    validator.mistakes.finish()?;
    validator.checked.notes.extend(validator.warnings.finish().err().unwrap_or_default());
    Ok(validator.checked)
}

/// Validation state shared by all documents of an import.
struct DocumentValidator<'s> {
    mistakes: ErrorCollector<'s>,
    warnings: ErrorCollector<'s>,
    selling: &'s SalesDefaults,
    /// Index of each object by kind and key. `None` if the object is defined but invalid.
    names: BTreeMap<(&'static str, String), Option<usize>>,
    offers: Vec<Arc<TermsPatch>>,
    /// The times at which the imported performances occupy each hall. Relative and fixed start times cannot
    /// be compared, so they are tracked separately.
    times: HallSchedule<(usize, bool), usize>,
    /// Whether `PERFORMANCES_MAX` was exceeded.
    is_cut: bool,
    checked: CheckedImport,
}

impl DocumentValidator<'_> {
    /// Returns `None` if the text is not a catalog document.
    fn parse_document(&mut self, index: usize, source: &SourceFile) -> Option<JsonDocument> {
        // Lists of seats are too dense for limits on the whole text. Each entry is counted instead.
        let document = match JsonDocument::parse(&source.text, JsonLimits::NONE) {
            Ok(document) => document,
            Err(error) => {
                self.mistakes.add_syntax_error(index, &error);
                return None;
            }
        };
        let root = document.root();
        if !root.is_object() {
            self.mistakes.add_at_pointer(index, "", "a catalog document must be a JSON object");
            return None;
        }
        match root.get("marquee_catalog").and_then(|version| version.to_tree(None).ok()) {
            Some(version) if version == VERSION => {}
            Some(version) => {
                let words =
                    format!("only version {VERSION} of catalog documents is supported, not {version}");
                self.mistakes.add_at_pointer(index, "/marquee_catalog", words);
                return None;
            }
            None => {
                let words =
                    format!("this is not a catalog document: it must have \"marquee_catalog\": {VERSION}");
                self.mistakes.add_at_pointer(index, "", words);
                return None;
            }
        }
        let names = root.members().map(|(name, _value)| name);
        for name in names.filter(|name| *name != "marquee_catalog" && !TOP_LEVEL_LISTS.contains(name)) {
            let words = format!("unknown field; expected one of: {}", TOP_LEVEL_LISTS.join(", "));
            self.mistakes.add_at_pointer(index, &format!("/{}", escape_pointer_segment(name)), words);
        }
        Some(document)
    }

    /// Calls `read` for each entry of the list `name` in `parent`, if there is one.
    fn read_list(
        &mut self,
        at: &ItemPath,
        parent: JsonValue<'_>,
        name: &str,
        read: impl Fn(&mut Self, &ItemPath, JsonValue<'_>),
    ) {
        let Some(list) = parent.get(name) else { return };
        let at = at.join(&format!("/{name}"));
        if !list.is_list() {
            self.mistakes.add_at_pointer(at.source, &at.pointer, "must be a list");
        }
        for (nth, entry) in list.items().enumerate() {
            if self.mistakes.is_full() {
                return;
            }
            read(self, &at.join(&format!("/{nth}")), entry);
        }
    }

    fn read_venue(&mut self, at: &ItemPath, entry: JsonValue<'_>) {
        let Some(mut item) = self.expand(at, entry, Some("halls")) else { return };
        self.read_image(at, ImportedItem::Venue(self.checked.venues.len()), &mut item);
        let stated = member_names(&item);
        let form = self.deserialize_form::<VenueForm>(at, item);
        let key = form.as_ref().and_then(|form| self.require_key(at, form.key.clone()));
        let facts = form.and_then(|form| self.run_validation(at, |faults| form.validate(faults)));
        // An invalid time zone was already reported while validating the facts.
        let zone = facts.as_ref().and_then(|facts| TimeZone::get(&facts.time_zone).ok());
        let index = self.checked.venues.len();
        let whole = key.clone().zip(facts).zip(zone);
        let is_whole = whole.is_some();
        if let Some(key) = key {
            self.register_key(at, "venue", &key, is_whole.then_some(index));
        }
        if let Some(((key, facts), zone)) = whole {
            self.checked.venues.push(CheckedVenue { key, facts, zone, known: None, stated: Some(stated) });
        }
        self.read_list(at, entry, "halls", |validator, at, hall| {
            validator.read_hall(at, hall, is_whole.then_some(index));
        });
    }

    fn read_hall(&mut self, at: &ItemPath, entry: JsonValue<'_>, venue: Option<usize>) {
        let Some(item) = self.expand(at, entry, None) else { return };
        let Some(mut entry) = self.deserialize_form::<HallEntry>(at, item) else { return };
        strip_invisible_in_place(&mut entry.name);
        let map = self.run_validation(at, |faults| {
            faults.check_external_key(Some(&entry.key));
            faults.check_line("/name", &entry.name);
            build_seat_map(&entry.seat_map, "/seat_map", faults)
        });
        let index = self.checked.halls.len();
        let whole = venue.zip(map);
        self.register_key(at, "hall", &entry.key, whole.is_some().then_some(index));
        if let Some((venue, map)) = whole {
            let map = Arc::new(map);
            let hall = CheckedHall { venue, key: entry.key, name: entry.name, map, known: None };
            self.checked.halls.push(hall);
        }
    }

    fn read_offer(&mut self, at: &ItemPath, entry: JsonValue<'_>) {
        let Some(mut item) = self.expand(at, entry, None) else { return };
        let key = item.as_object_mut().and_then(|item| item.remove("key"));
        let key = key.and_then(|key| key.as_str().map(str::to_owned));
        let key = self.require_key(at, key);
        let stated = member_names(&item);
        let form = self.deserialize_form::<TermsForm>(at, item);
        // Validate the terms with a placeholder schedule: the real times come with each performance.
        let time = Schedule::PLACEHOLDER;
        let selling = self.selling;
        let form = form.and_then(|form| {
            self.run_validation(at, |faults| form.to_offer(time, None, selling, faults).map(|_offer| form))
        });
        let index = self.offers.len();
        if let Some(key) = key {
            self.register_key(at, "offer", &key, form.is_some().then_some(index));
            self.offers.extend(form.map(|form| {
                let mut patch = TermsPatch::from_form(&form, PriceScope::WholeTable);
                patch.shares_hall = stated.contains("shares_hall").then_some(form.shares_hall);
                patch.set_accessibility(stated.contains("accessibility").then_some(form.accessibility));
                for warning in patch.warnings() {
                    self.warnings.add_at_pointer(at.source, &at.pointer, warning);
                }
                Arc::new(patch)
            }));
        }
    }

    fn read_image(&mut self, at: &ItemPath, of: ImportedItem, item: &mut Value) {
        let image = item.as_object_mut().and_then(|item| item.remove("image")).unwrap_or_default();
        let document = JsonDocument::deserialize(&image).ok();
        match document.as_ref().and_then(|document| extract_image_url(document.root())) {
            Some(url) => self.checked.images.add(of, url),
            None if image.is_null() => {}
            None => {
                self.mistakes.add_at_pointer(at.source, &format!("{}/image", at.pointer), "must be a URL")
            }
        }
    }

    fn read_event(&mut self, at: &ItemPath, entry: JsonValue<'_>) {
        let Some(mut item) = self.expand(at, entry, None) else { return };
        self.read_image(at, ImportedItem::Event(self.checked.events.len()), &mut item);
        let stated = member_names(&item);
        let Some(form) = self.deserialize_form::<EventForm>(at, item) else { return };
        let key = self.require_key(at, form.key.clone());
        let facts = self.run_validation(at, |faults| form.validate(None, faults));
        let Some(key) = key else { return };
        let index = self.checked.events.len();
        self.register_key(at, "event", &key, facts.is_some().then_some(index));
        self.checked.events.extend(facts.map(|facts| CheckedEvent {
            key,
            facts,
            known: None,
            is_from_file: true,
            stated: Some(stated),
        }));
    }

    fn read_performance(&mut self, at: &ItemPath, entry: JsonValue<'_>) {
        let Some(item) = self.expand(at, entry, None) else { return };
        let Some(entry) = self.deserialize_form::<PerformanceEntry>(at, item) else { return };
        let event = self.resolve_key(at, "event", &entry.event);
        let hall = self.resolve_key(at, "hall", &entry.hall);
        let offer = self.resolve_key(at, "offer", &entry.offer);
        let starts = match entry.expand_starts() {
            Ok(starts) => starts,
            Err((pointer, words)) => {
                return self.mistakes.add_at_pointer(at.source, &format!("{}{pointer}", at.pointer), words);
            }
        };
        let (Some(event), Some(hall), Some(offer)) = (event, hall, offer) else { return };
        let mut terms = Arc::clone(&self.offers[offer]);
        if entry.formats.is_some() {
            Arc::make_mut(&mut terms).set_formats(entry.formats.clone());
            let form = TermsForm { formats: entry.formats.clone(), ..TermsForm::default() };
            self.run_validation(at, |faults| form.parse_formats(faults));
        }
        self.check_prices(at, &entry, hall, &terms);
        if self.checked.performances.len() + starts.len() > PERFORMANCES_MAX {
            // Report the limit only once.
            if !std::mem::replace(&mut self.is_cut, true) {
                let words = format!(
                    "at most {PERFORMANCES_MAX} performances can be imported at once: import the rest separately"
                );
                self.mistakes.add_at_pointer(at.source, &at.pointer, words);
            }
            return;
        }
        for (written, start) in starts {
            // Any import date works here: a fixed time does not depend on it, and a relative time is always
            // valid.
            let zone = &self.checked.venues[self.checked.halls[hall].venue].zone;
            if let Err(words) = start.to_unix_ms(Date::constant(2000, 1, 1), zone) {
                self.mistakes.add_at_pointer(
                    at.source,
                    &format!("{}/starts", at.pointer),
                    format!("{written}: {words}"),
                );
                continue;
            }
            let key = format!("{}/{}/{written}", entry.event, entry.hall);
            self.check_hall_overlap(at, (event, hall), &start, &terms);
            self.register_key(at, "performance", &key, Some(self.checked.performances.len()));
            self.checked.performances.push(CheckedPerformance {
                key,
                event,
                hall,
                terms: Arc::clone(&terms),
                start,
                doors_minutes: entry.doors_minutes,
                on_sale_days: entry.on_sale_days,
                on_sale_from_ms: None,
                known: None,
            });
        }
    }

    /// Reports an overlap with another imported performance in the same hall. Relative times are compared as
    /// if all were imported on the same day.
    fn check_hall_overlap(
        &mut self,
        at: &ItemPath,
        (event, hall): (usize, usize),
        start: &StartTime,
        terms: &TermsPatch,
    ) {
        let zone = &self.checked.venues[self.checked.halls[hall].venue].zone;
        let Ok(at_ms) = start.to_unix_ms(Date::constant(2000, 1, 1), zone) else { return };
        let until_ms = at_ms + self.checked.events[event].facts.length_ms();
        let place = (hall, start.is_relative());
        let other = self
            .times
            .find_overlap(None, place, at_ms, until_ms)
            .filter(|_other| !terms.allows_overlap(None));
        if let Some(other) = other {
            let words = format!(
                "the hall is in use by {} at that time: choose another time, or set \"shares_hall\": \
                 true in the offer",
                QuotedText(&self.checked.performances[other].key)
            );
            self.mistakes.add_at_pointer(at.source, &format!("{}/starts", at.pointer), words);
        }
        self.times.put(self.checked.performances.len(), place, at_ms, until_ms);
    }

    fn check_prices(&mut self, at: &ItemPath, entry: &PerformanceEntry, hall: usize, terms: &TermsPatch) {
        let has =
            |key: &str| self.checked.halls[hall].map.categories.iter().any(|category| category.key == key);
        let mut categories = terms.terms.prices.iter().filter_map(|price| price.category.as_deref());
        if let Some(category) = categories.find(|key| !has(key)) {
            let words = format!(
                "the offer {} has a price for {}, which is not a price category of the hall {}",
                QuotedText(&entry.offer),
                QuotedText(category),
                QuotedText(&entry.hall)
            );
            self.mistakes.add_at_pointer(at.source, &format!("{}/offer", at.pointer), words);
        }
    }

    // Helpers shared by all lists.

    /// Builds the tree of one entry. That of a whole document could take gigabytes.
    fn expand(&mut self, at: &ItemPath, entry: JsonValue<'_>, omitted: Option<&str>) -> Option<Value> {
        entry
            .to_tree(omitted)
            .map_err(|error| self.mistakes.add_at_pointer(at.source, &at.pointer, error.to_string()))
            .ok()
    }

    fn deserialize_form<T: DeserializeOwned>(&mut self, at: &ItemPath, item: Value) -> Option<T> {
        deserialize::deserialize_form(item).map_err(|fault| self.report_error(at, &fault)).ok()
    }

    fn run_validation<T>(
        &mut self,
        at: &ItemPath,
        check: impl FnOnce(&mut FieldFaults) -> Option<T>,
    ) -> Option<T> {
        let mut faults = FieldFaults::default();
        let checked = check(&mut faults);
        match faults.finish() {
            Ok(()) => checked,
            Err(list) => {
                list.iter().for_each(|fault| self.report_error(at, fault));
                None
            }
        }
    }

    fn report_error(&mut self, at: &ItemPath, fault: &FieldFault) {
        self.mistakes.add_at_pointer(at.source, &format!("{}{}", at.pointer, fault.pointer), &*fault.detail);
    }

    fn require_key(&mut self, at: &ItemPath, key: Option<String>) -> Option<String> {
        if key.is_none() {
            self.mistakes.add_at_pointer(at.source, &format!("{}/key", at.pointer), "must have a key");
        }
        key
    }

    /// Registers a key and reports it if it is a duplicate.
    fn register_key(&mut self, at: &ItemPath, kind: &'static str, key: &str, index: Option<usize>) {
        let before = self.names.insert((kind, key.to_owned()), index);
        if before.is_some() {
            let words = format!("there is another {kind} with the key {}", QuotedText(key));
            self.mistakes.add_at_pointer(at.source, &format!("{}/key", at.pointer), words);
        }
    }

    fn resolve_key(&mut self, at: &ItemPath, kind: &'static str, key: &str) -> Option<usize> {
        match self.names.get(&(kind, key.to_owned())) {
            Some(found) => *found,
            None => {
                let words = format!("there is no {kind} with the key {} in these documents", QuotedText(key));
                self.mistakes.add_at_pointer(at.source, &format!("{}/{kind}", at.pointer), words);
                None
            }
        }
    }
}

/// Position of an item: document index and JSON pointer.
struct ItemPath {
    source: usize,
    pointer: String,
}

impl ItemPath {
    fn join(&self, pointer: &str) -> Self {
        Self { source: self.source, pointer: format!("{}{pointer}", self.pointer) }
    }
}

fn member_names(item: &Value) -> BTreeSet<String> {
    item.as_object().map(|members| members.keys().cloned().collect()).unwrap_or_default()
}

fn escape_pointer_segment(name: &str) -> String {
    name.replace('~', "~0").replace('/', "~1")
}

#[cfg(test)]
mod tests;
