//! What formats of others say, put together with what the catalog has.
//!
//! A table or a calendar has performances of events and halls that are in the catalog: they are named by their owner's key
//! or by their id. What comes out is [`Checked`], as from our own documents, so that the same [`Plan`](super::Plan)
//! compares it and carries it out.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::sync::Arc;

use jiff::tz::TimeZone;
use jiff::{Timestamp, ZonedDateTime};
use marquee_cluster::replica::Replica;
use marquee_config::Selling;
use marquee_ledger::halls::HallTimes;
use marquee_ledger::terms::PerformanceStatus;
use marquee_ledger::{AccountId, EventId, HallId, PerformanceId, VenueId};
use marquee_search::fold::fold;
use marquee_state::catalog::checks::{self, Fault, Faults};
use marquee_state::catalog::entity::{Category, EventFacts, Schedule};
use marquee_state::catalog::{EntityKind, SeatMap};
use marquee_state::quoted::Quoted;
use marquee_state::visible::plain;

use super::check::{Checked, CheckedEvent, CheckedHall, CheckedPerformance, CheckedVenue};
use super::mistake::{MISTAKES_MAX, Mistake};
use super::pictures::ImageOf;
use super::starts::Start;
use crate::forms::TermsForm;
use crate::moments;

/// The longest key that a performance can have.
const KEY_CHARS_MAX: usize = 200;
/// The most performances of one file.
const PERFORMANCES_MAX: usize = 100_000;

/// For whom something is read, and when.
#[derive(Clone, Copy)]
pub struct Reader<'k> {
    /// The catalog.
    pub replica: &'k Replica,
    /// Whose the things will be.
    pub owner: AccountId,
    /// What is before is over.
    pub now_ms: u64,
    /// What the house does when nothing else is said.
    pub selling: &'k Selling,
}

/// A place in a file.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Spot {
    /// The line, from 1.
    pub line: usize,
    /// The column, from 1.
    pub column: usize,
    /// The field: a column's name, a property's, a JSON pointer.
    pub field: String,
}

/// A performance as a file has it.
#[derive(Debug, Clone, Default)]
pub struct Wanted {
    /// Its id, if the file knows it.
    pub id: Option<PerformanceId>,
    /// Its owner's key; made of event, hall and start unless it is said.
    pub key: Option<String>,
    /// What [`Intake::event`] or [`Intake::make_event`] gave.
    pub event: usize,
    /// What [`Intake::hall`] gave.
    pub hall: usize,
    /// An instant, or a time by the clock of the venue.
    pub starts_at: String,
    /// The doors open so many minutes before.
    pub doors_minutes: Option<u32>,
    /// The sale begins so many days before; at once if it is not said.
    pub on_sale_days: Option<u32>,
    /// The same as a time, which counts more.
    pub on_sale_from: Option<String>,
    /// On which terms it is sold.
    pub terms: TermsForm,
}

/// Takes in what a file says.
pub struct Intake<'k> {
    reader: Reader<'k>,
    file: String,
    checked: Checked,
    venues: BTreeMap<VenueId, usize>,
    halls: BTreeMap<HallId, usize>,
    events: BTreeMap<String, usize>,
    keys: BTreeMap<String, usize>,
    /// When the file's performances have which of its halls.
    times: HallTimes<usize, usize>,
    mistakes: Vec<Mistake>,
    /// How many performances are left out since they are over.
    over: usize,
    /// How many notes there are beyond those that are told.
    untold: usize,
    /// Whether there are more performances than are imported at once.
    is_cut: bool,
}

impl<'k> Intake<'k> {
    /// Takes in a file of this name.
    #[must_use]
    pub fn new(reader: Reader<'k>, file: &str) -> Self {
        Self {
            reader,
            file: file.to_owned(),
            checked: Checked::default(),
            venues: BTreeMap::new(),
            halls: BTreeMap::new(),
            events: BTreeMap::new(),
            keys: BTreeMap::new(),
            times: HallTimes::default(),
            mistakes: Vec::new(),
            over: 0,
            untold: 0,
            is_cut: false,
        }
    }

    fn said(&self, spot: &Spot, detail: String) -> Mistake {
        Mistake {
            file: self.file.clone(),
            line: spot.line,
            column: spot.column,
            pointer: spot.field.clone(),
            detail,
        }
    }

    /// When the file is read.
    #[must_use]
    pub const fn now_ms(&self) -> u64 {
        self.reader.now_ms
    }

    /// Notes a mistake.
    pub fn mistake(&mut self, spot: &Spot, detail: impl Into<String>) {
        if !self.is_full() {
            let mistake = self.said(spot, detail.into());
            self.mistakes.push(mistake);
        }
    }

    /// Notes what is left out, or read otherwise than it may be meant: whoever imports the file is told.
    pub fn note(&mut self, spot: &Spot, detail: impl Into<String>) {
        if self.takes_notes() {
            let note = self.said(spot, detail.into());
            self.checked.notes.push(note);
        } else {
            self.untold += 1;
        }
    }

    /// Whether another note would be told, and not only counted.
    pub(crate) const fn takes_notes(&self) -> bool {
        self.checked.notes.len() < MISTAKES_MAX
    }

    /// Whether more would not be told.
    #[must_use]
    pub const fn is_full(&self) -> bool {
        self.mistakes.len() >= MISTAKES_MAX
    }

    /// A venue of the catalog.
    ///
    /// # Errors
    /// In words, when there is none.
    pub fn venue(&mut self, word: &str) -> Result<usize, String> {
        let catalog = self.reader.replica.catalog_copy().read();
        let keyed = catalog.keyed(self.reader.owner, EntityKind::Venue, word).map(VenueId);
        let venue = keyed.or_else(|| word.parse().ok()).and_then(|id| catalog.venue(id)).cloned();
        drop(catalog);
        let venue = venue.ok_or_else(|| no_such("venue", word))?;
        Ok(match self.venues.entry(venue.id) {
            Entry::Occupied(known) => *known.get(),
            Entry::Vacant(unknown) => {
                let key = venue.stamp.key.clone().unwrap_or_else(|| venue.id.to_string());
                // The catalog has no zone that is none.
                let zone = TimeZone::get(&venue.facts.time_zone).unwrap_or(TimeZone::UTC);
                self.checked.venues.push(CheckedVenue {
                    key,
                    facts: venue.facts.clone(),
                    zone,
                    known: Some(venue.id),
                });
                *unknown.insert(self.checked.venues.len() - 1)
            }
        })
    }

    /// A hall of the catalog, with its latest seat map.
    ///
    /// # Errors
    /// In words, when there is none, or it cannot be read.
    pub fn hall(&mut self, word: &str) -> Result<usize, String> {
        let catalog = self.reader.replica.catalog_copy().read();
        let keyed = catalog.keyed(self.reader.owner, EntityKind::Hall, word).map(HallId);
        let hall = keyed.or_else(|| word.parse().ok()).and_then(|id| catalog.hall(id)).cloned();
        drop(catalog);
        let hall = hall.ok_or_else(|| no_such("hall", word))?;
        if let Some(known) = self.halls.get(&hall.id) {
            return Ok(*known);
        }
        let map = self
            .reader
            .replica
            .seat_map(hall.id, hall.latest_map())
            .map_err(|failure| failure.to_string())?;
        let map = map.ok_or_else(|| {
            format!("the seat map of {} is not here: import where its venue is sold", Quoted(word))
        })?;
        let venue = self.venue(&hall.venue.to_string())?;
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

    /// The only hall of the owner's only venue with this name.
    ///
    /// # Errors
    /// In words, when there are none or several.
    pub fn hall_at(&mut self, venue: &str) -> Result<usize, String> {
        let name = Quoted(venue);
        match self.halls_at(venue).as_slice() {
            [hall] => self.hall(&hall.to_string()),
            [] => Err(format!("you have no venue {name} with a hall: make it first, or name a hall")),
            _several => Err(format!("{name} has several halls: name the one that is meant")),
        }
    }

    fn halls_at(&self, venue: &str) -> Vec<HallId> {
        let catalog = self.reader.replica.catalog_copy().read();
        let venues = catalog.venues_all().filter(|known| known.stamp.owner == self.reader.owner);
        let venues = venues.filter(|known| is_called(&known.facts.name, venue));
        venues.flat_map(|venue| catalog.halls_of(venue.id).map(|hall| hall.id)).collect()
    }

    /// A hall by its key or id, or by what people call it: its own name, or the name of the venue whose only hall it is.
    ///
    /// # Errors
    /// In words, when there is none, or several are called so.
    pub fn hall_called(&mut self, word: &str) -> Result<usize, String> {
        let unknown = match self.hall(word) {
            Ok(hall) => return Ok(hall),
            Err(unknown) => unknown,
        };
        let named: Vec<HallId> = {
            let catalog = self.reader.replica.catalog_copy().read();
            let own = catalog.halls().filter(|hall| hall.stamp.owner == self.reader.owner);
            own.filter(|hall| is_called(&hall.name, word)).map(|hall| hall.id).collect()
        };
        let [hall] = named.as_slice() else {
            if !self.halls_at(word).is_empty() {
                return self.hall_at(word);
            }
            if named.is_empty() {
                return self.hall(&as_key(word)).or(Err(unknown));
            }
            return Err(format!(
                "several halls are called {}: write the key of the one that is meant",
                Quoted(word)
            ));
        };
        self.hall(&hall.to_string())
    }

    /// An event by its key or id, or by its title.
    ///
    /// # Errors
    /// In words, when there is none, or several have the title.
    pub fn event_called(&mut self, word: &str) -> Result<usize, String> {
        let unknown = match self.event(word) {
            Ok(event) => return Ok(event),
            Err(unknown) => unknown,
        };
        let titled: Vec<EventId> = {
            let catalog = self.reader.replica.catalog_copy().read();
            let own = catalog.events_and_drafts().filter(|event| event.stamp.owner == self.reader.owner);
            own.filter(|event| is_called(&event.facts.title, word)).map(|event| event.id).collect()
        };
        match titled.as_slice() {
            [event] => self.event(&event.to_string()),
            [] => self.event(&as_key(word)).or(Err(unknown)),
            _several => Err(format!(
                "several events are called {}: write the key of the one that is meant",
                Quoted(word)
            )),
        }
    }

    /// An event of the catalog.
    ///
    /// # Errors
    /// In words, when there is none.
    pub fn event(&mut self, word: &str) -> Result<usize, String> {
        if let Some(known) = self.events.get(word) {
            return Ok(*known);
        }
        let catalog = self.reader.replica.catalog_copy().read();
        let keyed = catalog.keyed(self.reader.owner, EntityKind::Event, word).map(EventId);
        let event = keyed.or_else(|| word.parse().ok()).and_then(|id| catalog.event_or_draft(id)).cloned();
        drop(catalog);
        let event = event.ok_or_else(|| no_such("event", word))?;
        let key = event.stamp.key.clone().unwrap_or_else(|| event.id.to_string());
        let names = [word.to_owned(), key.clone(), event.id.to_string()];
        let index = self.events.get(&key).copied().unwrap_or(self.checked.events.len());
        if index == self.checked.events.len() {
            let known = Some(event.id);
            self.checked.events.push(CheckedEvent { key, facts: event.facts.clone(), known, is_told: false });
        }
        names.into_iter().for_each(|name| _ = self.events.insert(name, index));
        Ok(index)
    }

    /// An event that the file describes. Told again with other facts, the first ones count.
    pub fn make_event(&mut self, key: &str, facts: EventFacts) -> usize {
        match self.events.entry(key.to_owned()) {
            Entry::Occupied(known) => *known.get(),
            Entry::Vacant(unknown) => {
                let event = CheckedEvent { key: key.to_owned(), facts, known: None, is_told: true };
                self.checked.events.push(event);
                *unknown.insert(self.checked.events.len() - 1)
            }
        }
    }

    /// Takes the address of an event's picture, which may be empty. Of several, the first counts.
    pub fn image(&mut self, event: usize, url: &str) {
        self.checked.images.note(ImageOf::Event(event), url);
    }

    /// What is known of an event.
    #[must_use]
    pub fn facts(&self, event: usize) -> &EventFacts {
        &self.checked.events[event].facts
    }

    /// Takes what the file tells of an event of the catalog. Told again with other facts, the first ones count.
    pub fn describe(&mut self, event: usize, facts: EventFacts) {
        let event = &mut self.checked.events[event];
        if !event.is_told {
            (event.facts, event.is_told) = (facts, true);
        }
    }

    /// A performance of the catalog that takes place, by its id or its owner's key.
    #[must_use]
    pub fn on_sale(&self, word: &str) -> Option<PerformanceId> {
        let catalog = self.reader.replica.catalog_copy().read();
        let keyed = catalog.keyed(self.reader.owner, EntityKind::Performance, word).map(PerformanceId);
        let known = catalog.performance_or_draft(keyed.or_else(|| word.parse().ok())?)?;
        (known.status == PerformanceStatus::Scheduled).then_some(known.id)
    }

    /// The performance of an event that takes place in a hall at a time.
    #[must_use]
    pub fn performance_at(&self, event: usize, hall: usize, starts_at: &str) -> Option<PerformanceId> {
        let (event, known) = (self.checked.events[event].known?, self.checked.halls[hall].known?);
        let at_ms = moments::instant(starts_at, self.zone(hall)).ok()?;
        let catalog = self.reader.replica.catalog_copy().read();
        let mut then =
            catalog.ahead_of(event, at_ms).take_while(|other| other.schedule.starts_at_ms == at_ms);
        then.find(|other| other.hall == known && other.status == PerformanceStatus::Scheduled)
            .map(|found| found.id)
    }

    /// A hall that the file describes.
    pub fn make_hall(&mut self, venue: usize, key: String, name: String, map: SeatMap) {
        self.checked.halls.push(CheckedHall { venue, key, name, map: Arc::new(map), known: None });
    }

    /// By which clock a hall's performances are.
    #[must_use]
    pub fn zone(&self, hall: usize) -> &TimeZone {
        &self.checked.venues[self.checked.halls[hall].venue].zone
    }

    /// The country of a hall.
    #[must_use]
    pub fn country(&self, hall: usize) -> &str {
        &self.checked.venues[self.checked.halls[hall].venue].facts.country
    }

    /// The seat map by which a hall's performances are sold.
    #[must_use]
    pub fn map(&self, hall: usize) -> &SeatMap {
        &self.checked.halls[hall].map
    }

    /// On which terms an event was last sold in a hall.
    #[must_use]
    pub fn usual_terms(&self, event: usize, hall: usize) -> Option<TermsForm> {
        let (event, hall) = (self.checked.events.get(event)?.known?, self.checked.halls.get(hall)?.known?);
        let catalog = self.reader.replica.catalog_copy().read();
        let performances = catalog.performances_of(event).filter(|known| known.hall == hall);
        let last = performances.max_by_key(|known| known.schedule.starts_at_ms)?;
        let summary = catalog.hall(hall)?.map(last.seat_map_version)?;
        Some(TermsForm::of(&last.sale, summary))
    }

    /// Takes in a performance.
    ///
    /// # Errors
    /// Everything that is wrong with it, by the names of the fields: `/starts_at`, `/prices/0/amount`.
    pub fn performance(&mut self, mut wanted: Wanted) -> Result<(), Vec<Fault>> {
        if self.checked.performances.len() >= PERFORMANCES_MAX {
            // Told once, however many more there are.
            let words =
                format!("at most {PERFORMANCES_MAX} performances are imported at once: split the file");
            let fault = Fault { pointer: String::new(), detail: words };
            return if std::mem::replace(&mut self.is_cut, true) { Ok(()) } else { Err(vec![fault]) };
        }
        let mut faults = Faults::default();
        let hall = &self.checked.halls[wanted.hall];
        let zone = &self.checked.venues[hall.venue].zone;
        key_prices(&mut wanted.terms, &hall.map.categories);
        wanted.starts_at = moments::moment(&wanted.starts_at, None);
        let at_ms = faults.take("/starts_at", moments::instant(&wanted.starts_at, zone));
        if at_ms.is_some() && !wanted.starts_at.contains(':') {
            let words = match wanted.starts_at.split_once(['T', 't', ' ']) {
                Some((_day, time)) => moments::Unclear::NoTime(time.to_owned()).to_string(),
                None => format!(
                    "{0} is a date: a performance needs a time of day, such as {0}T19:30",
                    wanted.starts_at
                ),
            };
            faults.add("/starts_at", words);
        } else if at_ms.is_some_and(|at_ms| at_ms <= self.reader.now_ms) {
            self.over += 1;
            return Ok(());
        }
        let on_sale_from =
            wanted.on_sale_from.as_deref().map(|text| moments::instant(text, zone)).transpose();
        let on_sale_from_ms = faults.take("/on_sale_from", on_sale_from).flatten();
        // The terms are checked without their times, as those of documents are.
        let time = Schedule::NOMINAL;
        _ = wanted.terms.offer(time, None, self.reader.selling, &mut faults);
        for (nth, price) in wanted.terms.prices.iter().enumerate() {
            let known = &hall.map.categories;
            if !known.iter().any(|category| category.key == price.category) {
                let keys: Vec<_> = known.iter().map(|category| category.key.as_str()).collect();
                let words = format!(
                    "{} is no price category of the hall {}; there are: {}",
                    Quoted(&price.category),
                    Quoted(&hall.key),
                    keys.join(", ")
                );
                faults.add(format!("/prices/{nth}/category"), words);
            }
        }
        if let Some(id) = wanted.id
            && let Some(known) = self.reader.replica.catalog_copy().read().performance_or_draft(id)
            && (self.checked.events[wanted.event].known != Some(known.event)
                || hall.known != Some(known.hall))
        {
            faults.add("/id", format!("{id} is a performance of another event, or in another hall"));
        }
        let made_key = at_ms.map(|at_ms| {
            let rest = format!("/{}/{}", hall.key, local(at_ms, zone));
            // Hall and start are enough to tell two apart.
            let room = KEY_CHARS_MAX.saturating_sub(rest.chars().count());
            self.checked.events[wanted.event].key.chars().take(room).chain(rest.chars()).collect::<String>()
        });
        let key = wanted.key.clone().or_else(|| made_key.clone());
        faults.key(key.as_deref());
        if let Some(key) = &key
            && self.keys.contains_key(key)
        {
            faults.add("/key", format!("there is another performance {} in this file", Quoted(key)));
        }
        let index = self.checked.performances.len();
        if let Some(at_ms) = at_ms {
            let until_ms = at_ms + self.checked.events[wanted.event].facts.length_ms();
            if !wanted.terms.shares_hall
                && let Some(other) = self.has_hall(&wanted, &[&key, &made_key], at_ms, until_ms)
            {
                faults.add("/starts_at", other);
            }
            // What is refused gets no index, so nothing can be told to collide with it.
            if faults.is_empty() {
                self.times.put(index, wanted.hall, at_ms, until_ms);
            }
        }
        faults.finish()?;
        let key = key.unwrap_or_default();
        self.keys.insert(key.clone(), self.checked.performances.len());
        self.checked.performances.push(CheckedPerformance {
            key,
            event: wanted.event,
            hall: wanted.hall,
            terms: Arc::new(wanted.terms),
            start: Start::Fixed(wanted.starts_at),
            doors_minutes: wanted.doors_minutes,
            on_sale_days: wanted.on_sale_days,
            on_sale_from_ms,
            known: wanted.id,
            made_key,
        });
        Ok(())
    }

    /// Who else has the hall, in words. What the catalog has at that time already stays.
    fn has_hall(
        &self,
        wanted: &Wanted,
        keys: &[&Option<String>],
        at_ms: u64,
        until_ms: u64,
    ) -> Option<String> {
        let other = match self.times.other(None, wanted.hall, at_ms, until_ms) {
            Some(other) => self.checked.performances[other].key.clone(),
            None => {
                let catalog = self.reader.replica.catalog_copy().read();
                let mut keys = keys.iter().copied().flatten();
                let keyed =
                    keys.find_map(|key| catalog.keyed(self.reader.owner, EntityKind::Performance, key));
                let known = wanted.id.or(keyed.map(PerformanceId));
                let known = known.and_then(|id| catalog.performance_or_draft(id));
                if known.is_some_and(|known| known.schedule.starts_at_ms == at_ms) {
                    return None;
                }
                let hall = catalog.hall(self.checked.halls[wanted.hall].known?)?;
                let other = catalog.in_hall(hall, known.map(|known| known.id), at_ms, until_ms)?;
                // One that the file has as well may have another time there.
                let key = other.stamp.key.clone().unwrap_or_else(|| other.id.to_string());
                if self.keys.contains_key(&key) {
                    return None;
                }
                key
            }
        };
        let other = Quoted(&other);
        Some(format!("the hall has {other} then: choose another time, or say that they share it"))
    }

    /// What the file says.
    ///
    /// # Errors
    /// All mistakes, in the order of the file.
    pub fn finish(mut self) -> Result<Checked, Vec<Mistake>> {
        if self.mistakes.is_empty() {
            if self.over > 0 {
                let words = match self.over {
                    1 => "a performance is over, and is left out".to_owned(),
                    over => format!("{over} performances are over, and are left out"),
                };
                let note = self.said(&Spot { line: 1, column: 1, field: String::new() }, words);
                self.checked.notes.push(note);
            }
            if self.untold > 0 {
                let words = format!("there are more notes than are shown: {}", self.untold);
                let note = self.said(&Spot { line: 1, column: 1, field: String::new() }, words);
                self.checked.notes.push(note);
            }
            return Ok(self.checked);
        }
        self.mistakes.sort_by_key(|mistake| (mistake.line, mistake.column));
        Err(self.mistakes)
    }
}

fn no_such(kind: &str, word: &str) -> String {
    format!("there is no {kind} {}: write the key of one of yours, or an id", Quoted(word))
}

/// A key as it was before a keyboard gave it a capital or a full stop.
fn as_key(word: &str) -> String {
    plain(word).trim_end_matches('.').to_lowercase()
}

/// Gives prices the keys of the categories that they name in other letters, or by what people read.
fn key_prices(terms: &mut TermsForm, categories: &[Category]) {
    for price in
        terms.prices.iter_mut().filter(|price| categories.iter().all(|known| known.key != price.category))
    {
        let is_meant = |known: &&Category| {
            is_called(&known.key, &price.category) || is_called(&known.name, &price.category)
        };
        let meant: Vec<&Category> = categories.iter().filter(is_meant).collect();
        if let [only] = meant[..] {
            price.category.clone_from(&only.key);
        }
    }
}

/// Whether something has a name, however it is written.
fn is_called(name: &str, word: &str) -> bool {
    let folded = fold(word);
    if folded.is_empty() { name.trim() == word.trim() } else { fold(name) == folded }
}

/// A time by the clock of a place, as [`checks::instant`] reads it: with the offset where the clock shows it twice.
pub fn local(at_ms: u64, zone: &TimeZone) -> String {
    let at = i64::try_from(at_ms).ok().and_then(|ms| Timestamp::from_millisecond(ms).ok());
    let at = ZonedDateTime::new(at.unwrap_or(Timestamp::MAX), zone.clone());
    let seconds = if at.second() == 0 { "" } else { ":%S" };
    let text = at.strftime(&format!("%Y-%m-%dT%H:%M{seconds}")).to_string();
    if checks::instant(&text, zone) == Ok(at_ms) {
        text
    } else {
        at.strftime("%Y-%m-%dT%H:%M:%S%:z").to_string()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn local_times_come_back_even_when_the_clock_shows_them_twice() {
        let york = TimeZone::get("America/New_York").unwrap();
        for (text, written) in [
            ("2026-12-05T19:30", "2026-12-05T19:30"),
            ("2026-12-05T19:30:07", "2026-12-05T19:30:07"),
            ("2026-11-01T01:30-04:00", "2026-11-01T01:30:00-04:00"),
            ("2026-11-01T01:30-05:00", "2026-11-01T01:30:00-05:00"),
        ] {
            let at_ms = checks::instant(text, &york).unwrap();
            assert_eq!(local(at_ms, &york), written);
            assert_eq!(checks::instant(&local(at_ms, &york), &york), Ok(at_ms));
        }
    }
}
