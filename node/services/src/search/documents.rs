//! Builds the search documents for events, venues and performers.

use std::collections::{BTreeMap, BTreeSet};

use jiff::Timestamp;
use marquee_ledger::catalog::terms::PerformanceStatus;
use marquee_ledger::{EventId, PerformanceId, VenueId};
use marquee_search::document::{
    Accessibility, Currency, Document, DocumentKey, DocumentSupplement, EntityClass, Kind, PriceRange,
    Rating, VenueLocation,
};
use marquee_search::fold::fold;
use marquee_search::places::Point;
use marquee_state::catalog::cache::CatalogIndex;
use marquee_state::catalog::entity::{Aid, Event, Performance, Venue};

/// A lookup of the number of seats sold for a performance.
pub(crate) type SoldSeatsLookup<'a> = &'a dyn Fn(PerformanceId) -> u64;

/// Returns an event's documents: one per venue with upcoming performances, or one without a location if there
/// are none.
pub(crate) fn event_documents(
    catalog: &CatalogIndex,
    id: EventId,
    sold: SoldSeatsLookup<'_>,
    now_ms: u64,
) -> Vec<Document> {
    let Some(event) = catalog.listed_event(id) else { return Vec::new() };
    let mut by_venue: BTreeMap<VenueId, Vec<&Performance>> = BTreeMap::new();
    // Only listed performances are indexed, so past seasons cost nothing.
    for performance in catalog.listed_showtimes(id, now_ms) {
        if performance.status == PerformanceStatus::Scheduled {
            by_venue.entry(performance.venue).or_default().push(performance);
        }
    }
    let rating = catalog.rating(id);
    let rating = Rating { mean: rating.mean().unwrap_or_default(), count: rating.count() };
    let mut documents: Vec<Document> = by_venue
        .into_iter()
        .map(|(venue, shown)| Document {
            accessibility: accessibility_flags(catalog, &shown),
            prices: price_range(catalog, &shown, now_ms),
            ..event_at_venue_document(event, catalog.venue(venue).map(|venue| &**venue), venue, &shown, sold)
        })
        .collect();
    if documents.is_empty() {
        documents.push(base_document(event, DocumentKey::event_at_venue(id.0, 0)));
    }
    for document in &mut documents {
        document.rating = rating;
    }
    documents
}

/// Returns when an event's documents must be rebuilt: an early-bird tier ends, or its last performance is no longer
/// listed. Search does not find a document whose performances have all passed.
pub(super) fn documents_expiry_ms(catalog: &CatalogIndex, id: EventId, now_ms: u64) -> Option<u64> {
    let tier_ends = catalog
        .listed_showtimes(id, now_ms)
        .filter_map(|shown| Some(catalog.with_open_tiers(shown).current_tier(now_ms)?.1));
    let listing_end = catalog
        .listed_showtimes(id, now_ms)
        .filter(|shown| shown.status == PerformanceStatus::Scheduled)
        .map(|shown| shown.schedule.sold_until_ms().max(shown.schedule.starts_at_ms.saturating_add(1)))
        .max();
    tier_ends.chain(listing_end).min().filter(|ends_ms| *ends_ms < u64::MAX)
}

/// Returns an event's age rating, and the periods in which its performances have started and are still on sale.
pub(super) fn document_supplement(
    catalog: &CatalogIndex,
    key: DocumentKey,
    now_ms: u64,
) -> DocumentSupplement {
    let mut supplement = DocumentSupplement::default();
    let Some(event) = catalog.event(EventId(key.id)).filter(|_event| key.class == EntityClass::Event) else {
        return supplement;
    };
    supplement.age_rating.clone_from(&event.facts.age_rating);
    let period = |performance: &Performance| {
        let schedule = performance.schedule;
        Some(timestamp_from_ms(schedule.starts_at_ms)?..timestamp_from_ms(schedule.sold_until_ms())?)
    };
    supplement.late_sales = catalog
        .listed_showtimes_at(event.id, VenueId(key.at), now_ms)
        .filter(|performance| performance.status == PerformanceStatus::Scheduled)
        .filter_map(|performance| period(performance))
        .filter(|period| !period.is_empty())
        .collect();
    supplement
}

fn base_document(event: &Event, key: DocumentKey) -> Document {
    let facts = &event.facts;
    let kind = Kind::from_word(facts.kind.word()).unwrap_or(Kind::Other);
    Document {
        people: facts.performers.clone(),
        genres: facts.genres.clone(),
        description: facts.description.clone(),
        language: facts.language.clone(),
        ..Document::new(key, kind, facts.title.clone())
    }
}

fn event_at_venue_document(
    event: &Event,
    venue: Option<&Venue>,
    at: VenueId,
    shown: &[&Performance],
    sold: SoldSeatsLookup<'_>,
) -> Document {
    Document {
        description: searchable_description(event, shown),
        place: venue.map(venue_location),
        starts: shown.iter().filter_map(|shown| timestamp_from_ms(shown.schedule.starts_at_ms)).collect(),
        popularity: shown.iter().map(|shown| sold(shown.id)).sum(),
        ..base_document(event, DocumentKey::event_at_venue(event.id.0, at.0))
    }
}

/// Appends the other facts that people search for, such as "IMAX". A result's excerpt then shows why it matched.
fn searchable_description(event: &Event, shown: &[&Performance]) -> String {
    let facts = &event.facts;
    let mut parts = vec![facts.description.clone(), facts.host.clone(), facts.age_rating.clone()];
    let formats: BTreeSet<_> = shown.iter().flat_map(|shown| &shown.formats).collect();
    parts.extend(formats.into_iter().map(|format| format.word().to_uppercase()));
    parts.retain(|part| !part.is_empty());
    parts.join(" · ")
}

/// Returns the union of the halls' and performances' accessibility features.
pub(super) fn accessibility_flags(catalog: &CatalogIndex, shown: &[&Performance]) -> Accessibility {
    let has_wheelchairs = shown.iter().any(|shown| {
        let map = catalog.hall(shown.hall).and_then(|hall| hall.map_summary(shown.seat_map_version));
        map.is_some_and(|map| map.accessible > 0)
    });
    let places = if has_wheelchairs { Accessibility::WHEELCHAIR } else { Accessibility::NONE };
    let aids = shown.iter().flat_map(|shown| &shown.accessibility);
    aids.fold(places, |all, aid| all.with(accessibility_flag_for(*aid)))
}

/// Converts an accessibility aid to its search flag.
pub const fn accessibility_flag_for(aid: Aid) -> Accessibility {
    match aid {
        Aid::Captions => Accessibility::CAPTIONS,
        Aid::AudioDescription => Accessibility::AUDIO_DESCRIPTION,
        Aid::SignLanguage => Accessibility::SIGN_LANGUAGE,
        Aid::Hearing => Accessibility::HEARING,
        Aid::Relaxed => Accessibility::RELAXED,
    }
}

/// Returns a venue's document. Its popularity is its number of upcoming performances.
pub(crate) fn venue_document(catalog: &CatalogIndex, id: VenueId, now_ms: u64) -> Option<Document> {
    let venue = catalog.listed_venue(id)?;
    let key = DocumentKey::standalone(EntityClass::Venue, id.0);
    Some(Document {
        place: Some(venue_location(venue)),
        popularity: catalog.count_upcoming(id, now_ms) as u64,
        ..Document::new(key, Kind::Venue, venue.facts.name.clone())
    })
}

/// Returns a performer's document. Performers are identified by name.
#[must_use]
pub(crate) fn performer_document(name: &str, popularity: u64) -> Document {
    Document { popularity, ..Document::new(performer_key(name), Kind::Person, name) }
}

/// Returns a performer's document key, which ignores the name's case and accents.
#[must_use]
pub(crate) fn performer_key(name: &str) -> DocumentKey {
    let mut id = [0; 16];
    blake3::Hasher::new_derive_key("marquee 2026 performer")
        .update(fold(name).as_bytes())
        .finalize_xof()
        .fill(&mut id);
    DocumentKey::standalone(EntityClass::Person, u128::from_be_bytes(id))
}

fn venue_location(venue: &Venue) -> VenueLocation {
    let facts = &venue.facts;
    VenueLocation {
        venue: facts.name.clone(),
        city: facts.city.clone(),
        region: facts.region.clone(),
        country: facts.country.clone(),
        zip: facts.zip.clone(),
        point: venue_coordinates(venue),
    }
}

/// Returns a venue's coordinates, falling back to the center of its postal code or city.
#[must_use]
pub(crate) fn venue_coordinates(venue: &Venue) -> Option<Point> {
    venue.facts.coordinates()
}

/// Returns the all-in price range of the performances that use the first performance's currency.
fn price_range(catalog: &CatalogIndex, shown: &[&Performance], now_ms: u64) -> Option<PriceRange> {
    let code = shown.first()?.sale.currency;
    let same = shown.iter().filter(|shown| shown.sale.currency == code);
    let ranges = same.filter_map(|shown| catalog.with_open_tiers(shown).price_range(now_ms));
    let (min, max) = ranges.reduce(|(min, max), (low, high)| (min.min(low), max.max(high)))?;
    Some(PriceRange {
        currency: Currency::new(code.code())?,
        min_minor: u64::try_from(min).unwrap_or(0),
        max_minor: u64::try_from(max).unwrap_or(0),
    })
}

/// Converts Unix milliseconds to a timestamp. Returns `None` if out of range.
#[must_use]
pub fn timestamp_from_ms(ms: u64) -> Option<Timestamp> {
    Timestamp::from_millisecond(i64::try_from(ms).ok()?).ok()
}
