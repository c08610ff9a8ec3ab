//! Checks exported JSON-LD against the schema.org vocabulary, and tests common deviations in imported data.

use std::collections::BTreeSet;
use std::sync::Arc;

use marquee_ledger::catalog::terms::{PerformanceStatus, Price, RefundPolicy};
use marquee_ledger::{AccountId, EventId, HallId, PerformanceId, VenueId};
use marquee_state::catalog::cache::CatalogCache;
use marquee_state::catalog::entity::{
    Aid, EntityMetadata, Event, EventDetails, HoldTimeouts, Performance, Point, Schedule, TermsOfSale, Venue,
    VenueDetails,
};
use marquee_state::catalog::{Change, EventKind};
use marquee_state::reviews::RatingSummary;
use serde_json::Value;

use super::read::{all_day_date, find_status_marker};
use super::{DetailLevel, build_graph};
use crate::json_document::JsonDocument;
use crate::json_node::JsonNode;
use crate::sale_status::SkipReason;

/// Loads the vocabulary: classes with their parents and properties, and enumerations with their members.
fn load_vocabulary() -> Value {
    serde_json::from_str(include_str!("vocabulary.json")).unwrap()
}

/// Returns `class` and all its ancestors.
fn class_ancestry<'v>(vocabulary: &'v Value, class: &'v str) -> Vec<&'v str> {
    let known = &vocabulary["classes"][class];
    assert!(known.is_object(), "{class} is not a schema.org class listed in vocabulary.json");
    let parents = known["parents"].as_array().unwrap().iter().map(|parent| parent.as_str().unwrap());
    std::iter::once(class).chain(parents.flat_map(|parent| class_ancestry(vocabulary, parent))).collect()
}

/// Checks recursively that an object's class is known and that its properties and their values are allowed
/// for that class.
fn assert_matches_vocabulary(vocabulary: &Value, thing: &Value, at: &str) {
    let class = thing["@type"].as_str().unwrap_or_else(|| panic!("{at} has no @type"));
    let line = class_ancestry(vocabulary, class);
    for (property, value) in thing.as_object().unwrap().iter().filter(|(name, _value)| !name.starts_with('@'))
    {
        let at = format!("{at}/{property}");
        let ranges = line.iter().find_map(|class| vocabulary["classes"][class]["properties"].get(property));
        let ranges = ranges.unwrap_or_else(|| panic!("{at}: {class} has no such property"));
        let ranges: Vec<&str> =
            ranges.as_array().unwrap().iter().map(|range| range.as_str().unwrap()).collect();
        let values = value.as_array().cloned().unwrap_or_else(|| vec![value.clone()]);
        for value in &values {
            assert!(is_allowed_value(vocabulary, value, &ranges), "{at}: {value} is none of {ranges:?}");
            if value.is_object() {
                assert_matches_vocabulary(vocabulary, value, &at);
            }
        }
    }
}

fn is_allowed_value(vocabulary: &Value, value: &Value, ranges: &[&str]) -> bool {
    let has = |names: &[&str]| names.iter().any(|name| ranges.contains(name));
    match value {
        Value::Object(_) => {
            let line = class_ancestry(vocabulary, value["@type"].as_str().unwrap());
            line.iter().any(|class| ranges.contains(class))
        }
        Value::String(text) => {
            let member = text.strip_prefix("https://schema.org/");
            let is_member = |name: &&str| {
                let members = vocabulary["enumerations"][*name].as_array();
                members.is_some_and(|members| members.iter().any(|known| known.as_str() == member))
            };
            match member {
                Some(_word) => ranges.iter().any(is_member),
                None if has(&["Text", "URL"]) => true,
                None if has(&["Number"]) => text.parse::<f64>().is_ok(),
                None if has(&["DateTime", "Date", "Time"]) => text.parse::<jiff::Timestamp>().is_ok(),
                None if has(&["Duration"]) => text.parse::<jiff::Span>().is_ok(),
                None => false,
            }
        }
        Value::Number(_) => has(&["Number", "Integer", "Float"]),
        Value::Bool(_) => has(&["Boolean"]),
        Value::Null | Value::Array(_) => false,
    }
}

fn sample_stamp() -> EntityMetadata {
    EntityMetadata { version: 1, created_ms: 1, updated_ms: 1, owner: AccountId(7), key: None }
}

fn sample_venue() -> Venue {
    let facts = VenueDetails {
        name: "Fox Theater".to_owned(),
        kind: marquee_state::catalog::VenueKind::Theater,
        address: "1807 Telegraph Ave".to_owned(),
        city: "Oakland".to_owned(),
        region: "CA".to_owned(),
        country: "US".to_owned(),
        zip: "94612".to_owned(),
        point: Point::from_degrees(37.8, -122.3),
        time_zone: "America/Los_Angeles".to_owned(),
        tax: None,
    };
    Venue { id: VenueId(3), stamp: sample_stamp(), facts, images: Vec::new(), relocated_ms: None }
}

fn sample_event() -> Event {
    let facts = EventDetails {
        kind: EventKind::Other,
        title: "Harbour <Lights> 🎭".to_owned(),
        description: "A night.".to_owned(),
        host: "The Company".to_owned(),
        performers: vec!["Ada".to_owned(), "Grace".to_owned()],
        genres: vec!["jazz".to_owned()],
        language: "en".to_owned(),
        duration_min: Some(90),
        age_rating: "PG".to_owned(),
        subtitle_languages: vec!["de".to_owned(), "fr".to_owned()],
        reminder_hours: None,
        waitlist_offers: false,
        trailer: String::new(),
    };
    Event { id: EventId(4), stamp: sample_stamp(), facts, showcase: Default::default() }
}

fn sample_performance() -> Performance {
    let price = Price { category: 0, concession: 0, amount: 4_500 };
    Performance {
        id: PerformanceId(5),
        stamp: sample_stamp(),
        event: EventId(4),
        venue: VenueId(3),
        hall: HallId(6),
        seat_map_version: 1,
        schedule: Schedule {
            starts_at_ms: 1_796_500_000_000,
            doors_at_ms: Some(1_796_496_400_000),
            on_sale_from_ms: 1,
            on_sale_until_ms: 1_796_500_000_000,
            occupancy: None,
        },
        sale: Arc::new(TermsOfSale {
            currency: "USD".parse().unwrap(),
            concessions: vec!["adult".to_owned()],
            prices: vec![price],
            refund: RefundPolicy { until_ms_before: 0, share_basis_points: 0, halves_up: false },
            ticket_limit: 0,
            pace: HoldTimeouts { hold_ms: 1, extension_ms: 1, payment_ms: 1 },
            rules: None,
            has_own_tax: false,
        }),
        status: PerformanceStatus::Scheduled,
        cancelled_because: String::new(),
        moved_from_ms: None,
        earlier_starts_ms: Vec::new(),
        accessibility: Aid::ALL.iter().copied().collect(),
        formats: Default::default(),
    }
}

#[test]
fn export_conforms_to_schema_org() {
    let vocabulary = load_vocabulary();
    let event = sample_event();
    let performance = sample_performance();
    let copy = CatalogCache::default();
    let rating = Change::Rating(event.id, RatingSummary { counts: [0, 0, 1, 2, 3] });
    copy.publish([Change::Venue(Arc::new(sample_venue())), Change::Event(Arc::new(event.clone())), rating]);
    let catalog = copy.read();
    let mut statuses = Vec::new();
    for kind in EventKind::ALL {
        for detail in [DetailLevel::Briefly, DetailLevel::Fully] {
            let mut event = event.clone();
            event.facts.kind = *kind;
            let change = |change: fn(&mut Performance)| {
                let mut performance = performance.clone();
                change(&mut performance);
                Arc::new(performance)
            };
            let performances = [
                change(|_same| ()),
                change(|moved| moved.moved_from_ms = Some(1_796_171_400_000)),
                change(|off| off.status = PerformanceStatus::Cancelled),
            ];
            let notify = |full| {
                let shown = performances.iter().map(|performance| (&event, performance));
                build_graph(&catalog, shown, &full, 1_790_000_000_000, "https://tickets.example", detail)
            };
            let full = notify(BTreeSet::from([performance.id]));
            assert_eq!(full["@graph"][0]["offers"]["availability"], "https://schema.org/SoldOut");
            let written = notify(BTreeSet::new());
            assert_eq!(written["@graph"][0]["offers"]["availability"], "https://schema.org/InStock");
            assert_eq!(written["@context"], "https://schema.org");
            let things = written["@graph"].as_array().unwrap();
            assert_eq!(things.len(), 3);
            for thing in things {
                assert_matches_vocabulary(&vocabulary, thing, kind.word());
                statuses.push(thing["eventStatus"].as_str().unwrap().rsplit_once('/').unwrap().1.to_owned());
            }
            // The performance stores no end, so the event's 90 minutes apply.
            assert_eq!(things[0]["endDate"], "2026-12-05T13:16:40-08:00");
            assert_eq!(things[0].get("previousStartDate"), None);
            assert_eq!(things[1]["previousStartDate"], "2026-12-01T16:30:00-08:00");
            assert_eq!(things[2]["offers"]["availability"], "https://schema.org/Discontinued");
        }
    }
    assert_eq!(statuses[..3], ["EventScheduled", "EventRescheduled", "EventCancelled"]);
}

#[test]
#[should_panic(expected = "has no such property")]
fn check_rejects_property_of_another_class() {
    let thing = serde_json::json!({"@type": "MusicEvent", "name": "x", "videoFormat": "3D"});
    assert_matches_vocabulary(&load_vocabulary(), &thing, "");
}

#[test]
fn status_word_in_name_applies_unless_part_of_event_title() {
    for (name, own, why) in [
        ("CANCELLED: Swan Lake", None, Some(SkipReason::Cancelled)),
        ("Swan Lake (postponed)", Some("Swan Lake"), Some(SkipReason::Postponed)),
        ("Sold Out: The Musical", Some("Sold Out: The Musical"), None),
        ("Sold Out!", None, None),
    ] {
        let own = own.map(|title: &str| EventDetails { title: title.to_owned(), ..EventDetails::default() });
        assert_eq!(find_status_marker(name, own.as_ref()), why, "{name}");
    }
}

#[test]
fn all_day_entry_has_no_start_time() {
    for (start, end, day) in [
        ("2027-05-08T00:00:00-04:00", "2027-05-08T23:59:59-04:00", Some("2027-05-08")),
        ("2027-05-08T00:00Z", "2027-05-10T23:59Z", Some("2027-05-08")),
        ("2027-05-08T00:00", "2027-05-08T02:00", None),
        ("2027-05-08T20:00", "2027-05-08T23:59", None),
    ] {
        let entry: JsonDocument =
            serde_json::from_value(serde_json::json!({"startDate": start, "endDate": end})).unwrap();
        assert_eq!(all_day_date(&JsonNode::root(&entry)).as_deref(), day, "{start}");
    }
}
