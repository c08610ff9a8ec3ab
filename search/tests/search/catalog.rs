//! The fixed test catalog: parses `relevance/catalog.txt` into documents.

use std::collections::BTreeMap;

use jiff::civil::date;
use jiff::tz::TimeZone;
use jiff::{Timestamp, ToSpan};
use marquee_search::document::{
    Currency, Document, DocumentKey, EntityClass, Kind, PriceRange, Rating, VenueLocation,
};
use marquee_search::fold::fold;
use marquee_search::places::{self, Point};

/// Wednesday, 2 December 2026, 10 AM in Chicago.
pub(crate) const NOW: &str = "2026-12-02T16:00:00Z";

/// The documents, and the names by which tests refer to their ids.
pub(crate) struct TestCatalog {
    pub(crate) documents: Vec<Document>,
    names: BTreeMap<(EntityClass, u128), String>,
}

impl TestCatalog {
    pub(crate) fn load() -> Self {
        Self::parse(include_str!("relevance/catalog.txt"))
    }

    pub(crate) fn parse(text: &str) -> Self {
        let mut catalog = Self { documents: Vec::new(), names: BTreeMap::new() };
        let mut venues: BTreeMap<&str, (u128, VenueLocation)> = BTreeMap::new();
        let mut people: BTreeMap<&str, u64> = BTreeMap::new();
        for line in text.lines() {
            if line.is_empty() || line.starts_with('#') {
                continue;
            }
            let (sort, rest) = line.split_once(' ').unwrap();
            let fields: Vec<&str> = rest.split('|').map(str::trim).collect();
            match sort {
                "venue" => {
                    let place = parse_venue_location(&fields);
                    let id = catalog.add_name(EntityClass::Venue, format!("v:{}", fields[0]));
                    let mut document = Document::new(
                        DocumentKey::standalone(EntityClass::Venue, id),
                        Kind::Venue,
                        fields[1],
                    );
                    document.place = Some(place.clone());
                    document.popularity = 500;
                    catalog.documents.push(document);
                    venues.insert(fields[0], (id, place));
                }
                "event" => {
                    for person in fields[3].split(';').map(str::trim).filter(|person| !person.is_empty()) {
                        let known = people.entry(person).or_default();
                        *known = (*known).max(fields[6].parse().unwrap());
                    }
                    let id = catalog.add_name(EntityClass::Event, fields[0].to_owned());
                    catalog.documents.extend(parse_event_documents(id, &fields, &venues));
                }
                "help" => {
                    let id = catalog.add_name(EntityClass::Help, format!("help:{}", fields[0]));
                    let mut document =
                        Document::new(DocumentKey::standalone(EntityClass::Help, id), Kind::Help, fields[1]);
                    document.description = fields[2].to_owned();
                    catalog.documents.push(document);
                }
                other => panic!("unknown record type {other:?}"),
            }
        }
        for (person, popularity) in people {
            let id = catalog.add_name(EntityClass::Person, format!("p:{}", fold(person).replace(' ', "-")));
            let mut document =
                Document::new(DocumentKey::standalone(EntityClass::Person, id), Kind::Person, person);
            document.popularity = popularity;
            catalog.documents.push(document);
        }
        catalog
    }

    pub(crate) fn name_for_key(&self, key: DocumentKey) -> &str {
        &self.names[&(key.class, key.id)]
    }

    pub(crate) fn contains_name(&self, name: &str) -> bool {
        self.names.values().any(|known| known == name)
    }

    fn add_name(&mut self, class: EntityClass, name: String) -> u128 {
        assert!(!self.contains_name(&name), "{name:?} occurs twice in the catalog");
        // Scatter the ids like real ones.
        let id = (self.names.len() as u128 + 1).wrapping_mul(0x9E37_79B9_7F4A_7C15_F39C_C060_5CED_C835);
        self.names.insert((class, id), name);
        id
    }
}

fn parse_venue_location(fields: &[&str]) -> VenueLocation {
    let point = match fields.get(6) {
        Some(point) => {
            let (lat, lon) = point.split_once(',').unwrap();
            Point::new(lat.trim().parse().unwrap(), lon.trim().parse().unwrap())
        }
        None => places::by_zip(fields[5].parse().unwrap()).unwrap().point,
    };
    VenueLocation {
        venue: fields[1].to_owned(),
        city: fields[2].to_owned(),
        region: fields[3].to_owned(),
        country: fields[4].to_owned(),
        zip: fields[5].to_owned(),
        point,
    }
}

/// Returns the engagements of an event, or a single document if it has no performances.
fn parse_event_documents(
    id: u128,
    fields: &[&str],
    venues: &BTreeMap<&str, (u128, VenueLocation)>,
) -> Vec<Document> {
    let list = |text: &str, diverged_by| {
        text.split(diverged_by)
            .map(str::trim)
            .filter(|part| !part.is_empty())
            .map(str::to_owned)
            .collect::<Vec<_>>()
    };
    let mut document = Document::new(
        DocumentKey::standalone(EntityClass::Event, id),
        Kind::from_word(fields[1]).unwrap(),
        fields[2],
    );
    document.people = list(fields[3], ';');
    document.genres = list(fields[4], ',');
    document.language = fields[5].to_owned();
    document.popularity = fields[6].parse().unwrap();
    let (mean, count) = fields[7].split_once('x').unwrap();
    document.rating = Rating { mean: mean.parse().unwrap(), count: count.parse().unwrap() };
    document.prices = parse_prices(fields[8]);
    document.description = fields[10].to_owned();
    let shows = list(fields[9], ';');
    if shows.is_empty() {
        return vec![document];
    }
    let at_venue = |show: &String| {
        let (venue, when) = show.split_once(' ').unwrap();
        let (venue_id, place) = venues.get(venue).unwrap_or_else(|| panic!("no venue {venue:?}"));
        let mut engagement = document.clone();
        engagement.key = DocumentKey::event_at_venue(id, *venue_id);
        engagement.place = Some(place.clone());
        engagement.starts = parse_start_times(when);
        engagement
    };
    shows.iter().map(at_venue).collect()
}

fn parse_prices(text: &str) -> Option<PriceRange> {
    let (range, currency) = text.split_once(' ')?;
    let (min, max) = range.split_once('-').unwrap();
    let minor = |major: &str| major.parse::<u64>().unwrap() * 100;
    Some(PriceRange {
        currency: Currency::new(currency).unwrap(),
        min_minor: minor(min),
        max_minor: minor(max),
    })
}

fn parse_start_times(when: &str) -> Vec<Timestamp> {
    let zone = TimeZone::get("America/Chicago").unwrap();
    let mut starts = Vec::new();
    let mut time = "";
    for part in when.rsplit(',') {
        // A time applies to the days before it.
        let (part, own_time) = part.split_once('@').unwrap_or((part, time));
        time = own_time;
        let (hour, minute) = time.split_once(':').unwrap_or((time, "0"));
        // A leading minus marks a day before December, not a range.
        let (first, last) = match part.char_indices().skip(1).find(|(_, c)| *c == '-') {
            Some((at, _)) => (&part[..at], &part[at + 1..]),
            None => (part, part),
        };
        for day in first.parse::<i64>().unwrap()..=last.parse::<i64>().unwrap() {
            let date = date(2026, 12, 1).checked_add((day - 1).days()).unwrap();
            let datetime = date.at(hour.parse().unwrap(), minute.parse().unwrap(), 0, 0);
            starts.push(zone.to_timestamp(datetime).unwrap());
        }
    }
    starts
}
