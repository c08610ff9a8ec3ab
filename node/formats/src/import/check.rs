//! Validates catalog documents, producing either all errors or data that is ready for planning.

use std::collections::BTreeMap;
use std::sync::Arc;

use jiff::civil::Date;
use jiff::tz::TimeZone;
use marquee_config::Selling;
use marquee_ledger::halls::HallTimes;
use marquee_ledger::{EventId, HallId, PerformanceId, VenueId};
use marquee_state::catalog::SeatMap;
use marquee_state::catalog::checks::{Fault, Faults};
use marquee_state::catalog::entity::{EventFacts, Schedule, VenueFacts};
use marquee_state::quoted::Quoted;
use marquee_state::visible::clear;
use serde::de::DeserializeOwned;
use serde_json::{Map, Value};

use super::document::{HallEntry, LISTS, PerformanceEntry, VERSION};
use super::mistake::{Mistake, Mistakes};
use super::pictures::{ImageOf, Images, address_in};
use super::source::Source;
use super::starts::Start;
use crate::drawing::draw;
use crate::forms::{EventForm, TermsForm, VenueForm, shape};

/// Maximum number of performances per import.
const PERFORMANCES_MAX: usize = 100_000;

/// The validated contents of an import.
#[derive(Debug, Default)]
pub struct Checked {
    pub(super) venues: Vec<CheckedVenue>,
    pub(super) halls: Vec<CheckedHall>,
    pub(super) events: Vec<CheckedEvent>,
    pub(super) images: Images,
    pub(super) performances: Vec<CheckedPerformance>,
    pub(super) notes: Vec<Mistake>,
}

#[derive(Debug)]
pub(super) struct CheckedVenue {
    pub(super) key: String,
    pub(super) facts: VenueFacts,
    pub(super) zone: TimeZone,
    /// Id of the venue if it already exists in the catalog. It takes precedence over `key`.
    pub(super) known: Option<VenueId>,
}

#[derive(Debug)]
pub(super) struct CheckedHall {
    /// Index into the venues.
    pub(super) venue: usize,
    pub(super) key: String,
    pub(super) name: String,
    pub(super) map: Arc<SeatMap>,
    pub(super) known: Option<HallId>,
}

#[derive(Debug)]
pub(super) struct CheckedEvent {
    pub(super) key: String,
    pub(super) facts: EventFacts,
    pub(super) known: Option<EventId>,
    /// Whether `facts` came from the file rather than from the catalog.
    pub(super) is_told: bool,
}

#[derive(Debug)]
pub(super) struct CheckedPerformance {
    pub(super) key: String,
    /// Index into the events.
    pub(super) event: usize,
    /// Index into the halls.
    pub(super) hall: usize,
    pub(super) terms: Arc<TermsForm>,
    pub(super) start: Start,
    pub(super) doors_minutes: Option<u32>,
    pub(super) on_sale_days: Option<u32>,
    pub(super) on_sale_from_ms: Option<u64>,
    pub(super) known: Option<PerformanceId>,
    /// The default key, used to find a performance that was earlier imported without an explicit key.
    pub(super) made_key: Option<String>,
}

impl Checked {
    /// Returns the name and seat map of each hall.
    pub fn halls(&self) -> impl Iterator<Item = (&str, &SeatMap)> {
        self.halls.iter().map(|hall| (hall.name.as_str(), &*hall.map))
    }

    /// Returns the notes for the user, such as entries that were skipped.
    #[must_use]
    pub fn notes(&self) -> &[Mistake] {
        &self.notes
    }
}

/// Validates documents as one catalog. Omitted sale terms default to the settings in `selling`.
///
/// # Errors
/// Returns all errors, up to [`MISTAKES_MAX`](super::mistake::MISTAKES_MAX), in document order.
pub fn check(sources: &[Source], selling: &Selling) -> Result<Checked, Vec<Mistake>> {
    let mut desk = Desk {
        mistakes: Mistakes::new(sources),
        selling,
        names: BTreeMap::new(),
        offers: Vec::new(),
        times: HallTimes::default(),
        is_cut: false,
        checked: Checked::default(),
    };
    let mut documents: Vec<Map<String, Value>> = Vec::new();
    for (index, source) in sources.iter().enumerate() {
        documents.push(desk.open(index, source));
    }
    // Read the venues of all documents first, then all offers, and so on, so that every object is known
    // before it is referenced.
    for list in LISTS {
        for (index, document) in documents.iter_mut().enumerate() {
            desk.read_list(index, list, document.remove(list));
        }
    }
    desk.mistakes.finish()?;
    Ok(desk.checked)
}

/// Validation state shared by all documents of an import.
struct Desk<'s> {
    mistakes: Mistakes<'s>,
    selling: &'s Selling,
    /// Index of each object by kind and key. `None` if the object is defined but invalid.
    names: BTreeMap<(&'static str, String), Option<usize>>,
    offers: Vec<Arc<TermsForm>>,
    /// The times at which the imported performances occupy each hall. Relative and fixed start times cannot
    /// be compared, so they are tracked separately.
    times: HallTimes<(usize, bool), usize>,
    /// Whether `PERFORMANCES_MAX` was exceeded.
    is_cut: bool,
    checked: Checked,
}

impl Desk<'_> {
    /// Parses a document and returns its top-level members. Returns an empty map if it is not a catalog
    /// document.
    fn open(&mut self, index: usize, source: &Source) -> Map<String, Value> {
        let value: Value = match serde_json::from_str(&source.text) {
            Ok(value) => value,
            Err(error) => {
                self.mistakes.syntax(index, &error);
                return Map::new();
            }
        };
        let Value::Object(mut document) = value else {
            self.mistakes.at(index, "", "a catalog document must be a JSON object");
            return Map::new();
        };
        match document.remove("marquee_catalog") {
            Some(version) if version == VERSION => {}
            Some(version) => {
                let words =
                    format!("only version {VERSION} of catalog documents is supported, not {version}");
                self.mistakes.at(index, "/marquee_catalog", words);
                return Map::new();
            }
            None => {
                let words =
                    format!("this is not a catalog document: it must have \"marquee_catalog\": {VERSION}");
                self.mistakes.at(index, "", words);
                return Map::new();
            }
        }
        for name in document.keys().filter(|name| !LISTS.contains(&name.as_str())) {
            let words = format!("unknown field; expected one of: {}", LISTS.join(", "));
            self.mistakes.at(index, &format!("/{}", escaped(name)), words);
        }
        document
    }

    fn read_list(&mut self, source: usize, list: &'static str, value: Option<Value>) {
        let items = match value {
            None => return,
            Some(Value::Array(items)) => items,
            Some(_other) => return self.mistakes.at(source, &format!("/{list}"), "must be a list"),
        };
        for (nth, item) in items.into_iter().enumerate() {
            if self.mistakes.is_full() {
                return;
            }
            let at = At { source, pointer: format!("/{list}/{nth}") };
            match list {
                "venues" => self.read_venue(&at, item),
                "offers" => self.read_offer(&at, item),
                "events" => self.read_event(&at, item),
                _performances => self.read_performance(&at, item),
            }
        }
    }

    fn read_venue(&mut self, at: &At, mut item: Value) {
        self.read_image(at, ImageOf::Venue(self.checked.venues.len()), &mut item);
        let halls = item.as_object_mut().and_then(|item| item.remove("halls"));
        let form = self.form::<VenueForm>(at, item);
        let key = form.as_ref().and_then(|form| self.key(at, form.key.clone()));
        let facts = form.and_then(|form| self.faultless(at, |faults| form.facts(faults)));
        // An invalid time zone was already reported while validating the facts.
        let zone = facts.as_ref().and_then(|facts| TimeZone::get(&facts.time_zone).ok());
        let index = self.checked.venues.len();
        let whole = key.clone().zip(facts).zip(zone);
        let is_whole = whole.is_some();
        if let Some(key) = key {
            self.name(at, "venue", &key, is_whole.then_some(index));
        }
        if let Some(((key, facts), zone)) = whole {
            self.checked.venues.push(CheckedVenue { key, facts, zone, known: None });
        }
        match halls {
            None => {}
            Some(Value::Array(halls)) => {
                for (nth, hall) in halls.into_iter().enumerate() {
                    self.read_hall(&at.under(&format!("/halls/{nth}")), hall, is_whole.then_some(index));
                }
            }
            Some(_other) => self.mistakes.at(at.source, &format!("{}/halls", at.pointer), "must be a list"),
        }
    }

    fn read_hall(&mut self, at: &At, item: Value, venue: Option<usize>) {
        let Some(mut entry) = self.form::<HallEntry>(at, item) else { return };
        clear(&mut entry.name);
        let map = self.faultless(at, |faults| {
            faults.key(Some(&entry.key));
            faults.line("/name", &entry.name);
            draw(&entry.seat_map, "/seat_map", faults)
        });
        let index = self.checked.halls.len();
        let whole = venue.zip(map);
        self.name(at, "hall", &entry.key, whole.is_some().then_some(index));
        if let Some((venue, map)) = whole {
            let map = Arc::new(map);
            let hall = CheckedHall { venue, key: entry.key, name: entry.name, map, known: None };
            self.checked.halls.push(hall);
        }
    }

    fn read_offer(&mut self, at: &At, mut item: Value) {
        let key = item.as_object_mut().and_then(|item| item.remove("key"));
        let key = key.and_then(|key| key.as_str().map(str::to_owned));
        let key = self.key(at, key);
        let form = self.form::<TermsForm>(at, item);
        // Validate the terms with a placeholder schedule: the real times come with each performance.
        let time = Schedule::NOMINAL;
        let selling = self.selling;
        let form = form.and_then(|form| {
            self.faultless(at, |faults| form.offer(time, None, selling, faults).map(|_offer| form))
        });
        let index = self.offers.len();
        if let Some(key) = key {
            self.name(at, "offer", &key, form.is_some().then_some(index));
            self.offers.extend(form.map(Arc::new));
        }
    }

    fn read_image(&mut self, at: &At, of: ImageOf, item: &mut Value) {
        let image = item.as_object_mut().and_then(|item| item.remove("image")).unwrap_or_default();
        match address_in(&image) {
            Some(url) => self.checked.images.note(of, url),
            None if image.is_null() => {}
            None => self.mistakes.at(at.source, &format!("{}/image", at.pointer), "must be a URL"),
        }
    }

    fn read_event(&mut self, at: &At, mut item: Value) {
        self.read_image(at, ImageOf::Event(self.checked.events.len()), &mut item);
        let Some(form) = self.form::<EventForm>(at, item) else { return };
        let key = self.key(at, form.key.clone());
        let facts = self.faultless(at, |faults| form.facts(None, faults));
        let Some(key) = key else { return };
        let index = self.checked.events.len();
        self.name(at, "event", &key, facts.is_some().then_some(index));
        self.checked.events.extend(facts.map(|facts| CheckedEvent {
            key,
            facts,
            known: None,
            is_told: true,
        }));
    }

    fn read_performance(&mut self, at: &At, item: Value) {
        let Some(entry) = self.form::<PerformanceEntry>(at, item) else { return };
        let event = self.find(at, "event", &entry.event);
        let hall = self.find(at, "hall", &entry.hall);
        let offer = self.find(at, "offer", &entry.offer);
        let starts = match entry.starts() {
            Ok(starts) => starts,
            Err((pointer, words)) => {
                return self.mistakes.at(at.source, &format!("{}{pointer}", at.pointer), words);
            }
        };
        let (Some(event), Some(hall), Some(offer)) = (event, hall, offer) else { return };
        let mut terms = Arc::clone(&self.offers[offer]);
        if entry.formats.is_some() {
            Arc::make_mut(&mut terms).formats.clone_from(&entry.formats);
            self.faultless(at, |faults| terms.formats(faults));
        }
        self.check_prices(at, &entry, hall, &terms);
        if self.checked.performances.len() + starts.len() > PERFORMANCES_MAX {
            // Report the limit only once.
            if !std::mem::replace(&mut self.is_cut, true) {
                let words = format!(
                    "at most {PERFORMANCES_MAX} performances can be imported at once: import the rest separately"
                );
                self.mistakes.at(at.source, &at.pointer, words);
            }
            return;
        }
        for (written, start) in starts {
            // Any import date works here: a fixed time does not depend on it, and a relative time is always
            // valid.
            let zone = &self.checked.venues[self.checked.halls[hall].venue].zone;
            if let Err(words) = start.instant(Date::constant(2000, 1, 1), zone) {
                self.mistakes.at(at.source, &format!("{}/starts", at.pointer), format!("{written}: {words}"));
                continue;
            }
            let key = format!("{}/{}/{written}", entry.event, entry.hall);
            self.check_hall(at, (event, hall), &start, &terms);
            self.name(at, "performance", &key, Some(self.checked.performances.len()));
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
                made_key: None,
            });
        }
    }

    /// Reports an overlap with another imported performance in the same hall. Relative times are compared as
    /// if all were imported on the same day.
    fn check_hall(&mut self, at: &At, (event, hall): (usize, usize), start: &Start, terms: &TermsForm) {
        let zone = &self.checked.venues[self.checked.halls[hall].venue].zone;
        let Ok(at_ms) = start.instant(Date::constant(2000, 1, 1), zone) else { return };
        let until_ms = at_ms + self.checked.events[event].facts.length_ms();
        let place = (hall, start.is_relative());
        let other = self.times.other(None, place, at_ms, until_ms).filter(|_other| !terms.shares_hall);
        if let Some(other) = other {
            let words = format!(
                "the hall is in use by {} at that time: choose another time, or set \"shares_hall\": \
                 true in the offer",
                Quoted(&self.checked.performances[other].key)
            );
            self.mistakes.at(at.source, &format!("{}/starts", at.pointer), words);
        }
        self.times.put(self.checked.performances.len(), place, at_ms, until_ms);
    }

    fn check_prices(&mut self, at: &At, entry: &PerformanceEntry, hall: usize, terms: &TermsForm) {
        let has =
            |key: &str| self.checked.halls[hall].map.categories.iter().any(|category| category.key == key);
        if let Some(price) = terms.prices.iter().find(|price| !has(&price.category)) {
            let words = format!(
                "the offer {} has a price for {}, which is not a price category of the hall {}",
                Quoted(&entry.offer),
                Quoted(&price.category),
                Quoted(&entry.hall)
            );
            self.mistakes.at(at.source, &format!("{}/offer", at.pointer), words);
        }
    }

    // Helpers shared by all lists.

    fn form<T: DeserializeOwned>(&mut self, at: &At, item: Value) -> Option<T> {
        shape::read(item).map_err(|fault| self.tell(at, &fault)).ok()
    }

    fn faultless<T>(&mut self, at: &At, check: impl FnOnce(&mut Faults) -> Option<T>) -> Option<T> {
        let mut faults = Faults::default();
        let checked = check(&mut faults);
        match faults.finish() {
            Ok(()) => checked,
            Err(list) => {
                list.iter().for_each(|fault| self.tell(at, fault));
                None
            }
        }
    }

    fn tell(&mut self, at: &At, fault: &Fault) {
        self.mistakes.at(at.source, &format!("{}{}", at.pointer, fault.pointer), &*fault.detail);
    }

    fn key(&mut self, at: &At, key: Option<String>) -> Option<String> {
        if key.is_none() {
            self.mistakes.at(at.source, &format!("{}/key", at.pointer), "must have a key");
        }
        key
    }

    /// Registers a key and reports it if it is a duplicate.
    fn name(&mut self, at: &At, kind: &'static str, key: &str, index: Option<usize>) {
        let before = self.names.insert((kind, key.to_owned()), index);
        if before.is_some() {
            let words = format!("there is another {kind} with the key {}", Quoted(key));
            self.mistakes.at(at.source, &format!("{}/key", at.pointer), words);
        }
    }

    fn find(&mut self, at: &At, kind: &'static str, key: &str) -> Option<usize> {
        match self.names.get(&(kind, key.to_owned())) {
            Some(found) => *found,
            None => {
                let words = format!("there is no {kind} with the key {} in these documents", Quoted(key));
                self.mistakes.at(at.source, &format!("{}/{kind}", at.pointer), words);
                None
            }
        }
    }
}

/// Position of an item: document index and JSON pointer.
struct At {
    source: usize,
    pointer: String,
}

impl At {
    fn under(&self, pointer: &str) -> Self {
        Self { source: self.source, pointer: format!("{}{pointer}", self.pointer) }
    }
}

fn escaped(name: &str) -> String {
    name.replace('~', "~0").replace('/', "~1")
}

#[cfg(test)]
mod tests;
