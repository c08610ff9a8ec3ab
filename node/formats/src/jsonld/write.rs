//! Exports the catalog as JSON-LD.

use std::collections::BTreeSet;
use std::sync::Arc;

use jiff::{Timestamp, ZonedDateTime};
use marquee_ledger::PerformanceId;
use marquee_ledger::catalog::terms::PerformanceStatus;
use marquee_state::catalog::cache::CatalogIndex;
use marquee_state::catalog::entity::{Aid, Event, EventKind, Performance, Venue};
use marquee_state::catalog::presentation::{CatalogImage, IMAGE_WIDTHS, ImageRole};
use serde_json::{Value, json};

use super::event_details;
use crate::amount::format_decimal;
use crate::performance_end::performance_end_ms;

/// Level of detail of the export.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum DetailLevel {
    /// Summary for search engines, with all-in prices.
    Briefly,
    /// Full detail for other systems and for reimport: adds identifiers and one offer per configured price.
    Fully,
}

/// The tickets of a performance that the public can still buy.
#[derive(Debug, Clone, Default)]
pub struct TicketsLeft {
    /// Whether none are left.
    pub is_sold_out: bool,
    /// Their lowest and highest all-in price in minor units. If `None`, the summary has the range of all public prices.
    pub price_range: Option<(i64, i64)>,
    /// Indices of the price categories that have none.
    pub sold_out_categories: Vec<u8>,
}

/// Builds a JSON-LD graph with one schema.org event per performance. Performances in `full` are sold out.
#[must_use]
pub fn build_graph<'p>(
    catalog: &CatalogIndex,
    performances: impl IntoIterator<Item = (&'p Event, &'p Arc<Performance>)>,
    full: &BTreeSet<PerformanceId>,
    now_ms: u64,
    front: &str,
    detail: DetailLevel,
) -> Value {
    let tickets_left = |performance: &Performance| TicketsLeft {
        is_sold_out: full.contains(&performance.id),
        ..TicketsLeft::default()
    };
    build_graph_with_availability(catalog, performances, &tickets_left, now_ms, front, detail)
}

/// Like [`build_graph`], with the prices and categories of the tickets that are left.
#[must_use]
pub fn build_graph_with_availability<'p>(
    catalog: &CatalogIndex,
    performances: impl IntoIterator<Item = (&'p Event, &'p Arc<Performance>)>,
    tickets_left: &dyn Fn(&Performance) -> TicketsLeft,
    now_ms: u64,
    front: &str,
    detail: DetailLevel,
) -> Value {
    let detail = performances.into_iter().filter_map(|(event, performance)| {
        let venue = catalog.venue(performance.venue)?;
        let left = tickets_left(performance);
        Some(PerformanceExport { catalog, event, performance, venue, left, now_ms, front, detail }.to_json())
    });
    json!({"@context": "https://schema.org", "@graph": detail.collect::<Vec<_>>()})
}

/// A performance with the context needed to export it.
struct PerformanceExport<'s> {
    catalog: &'s CatalogIndex,
    event: &'s Event,
    performance: &'s Performance,
    venue: &'s Venue,
    left: TicketsLeft,
    now_ms: u64,
    front: &'s str,
    detail: DetailLevel,
}

impl PerformanceExport<'_> {
    fn to_json(&self) -> Value {
        let facts = &self.event.facts;
        let starts_ms = self.performance.schedule.starts_at_ms;
        let mut written = json!({
            "@type": schema_type(facts.kind),
            "url": format!("{}/events/{}", self.front, self.event.id),
            "startDate": self.format_time(starts_ms),
            "eventAttendanceMode": "https://schema.org/OfflineEventAttendanceMode",
            "eventStatus": self.status(),
            "location": self.location(),
        });
        if let Some(ends_ms) = performance_end_ms(self.event, self.performance) {
            written["endDate"] = json!(self.format_time(ends_ms));
        }
        if let Some(moved_from_ms) = self.performance.moved_from_ms {
            written["previousStartDate"] = json!(self.format_time(moved_from_ms));
        }
        if let Some(doors_ms) = self.performance.schedule.doors_at_ms {
            written["doorTime"] = json!(self.format_time(doors_ms));
        }
        let features: Vec<_> =
            self.performance.accessibility.iter().map(|aid| accessibility_feature(*aid)).collect();
        let is_movie = facts.kind == EventKind::Movie;
        let work_type = if is_movie { "Movie" } else { "CreativeWork" };
        let mut work = json!({"@type": work_type, "name": facts.title});
        event_details::write(facts, &mut written, &mut work);
        if !features.is_empty() {
            work["accessibilityFeature"] = json!(features);
        }
        if is_movie {
            super::screening::write(facts, self.performance, &mut written, &mut work);
            written["workPresented"] = work;
        } else if !features.is_empty() {
            written["workPerformed"] = work;
        }
        self.add_image_urls(&mut written, &self.event.showcase.images);
        let rating = self.catalog.rating(self.event.id);
        if let Some(mean) = rating.mean() {
            written["aggregateRating"] =
                json!({"@type": "AggregateRating", "ratingValue": mean, "ratingCount": rating.count()});
        }
        if self.detail == DetailLevel::Fully {
            let key = self.event.stamp.key.clone();
            written["identifier"] = json!(key.unwrap_or_else(|| self.event.id.to_string()));
            written["@id"] = json!(format!("{}/performances/{}", self.front, self.performance.id));
        }
        if let Some(offers) = self.offers() {
            written["offers"] = offers;
        }
        written
    }

    /// Adds the URLs of the poster, the hero image and the first gallery image. The rest are omitted because
    /// a page repeats the list for every performance.
    fn add_image_urls(&self, thing: &mut Value, images: &[CatalogImage]) {
        let [.., widest] = IMAGE_WIDTHS;
        let roles = [ImageRole::Poster, ImageRole::Hero, ImageRole::Gallery];
        let chosen = roles.iter().filter_map(|role| images.iter().find(|image| image.role == *role));
        let urls: Vec<_> =
            chosen.map(|image| format!("{}/pictures/{}/{widest}.jpg", self.front, image.hash)).collect();
        if !urls.is_empty() {
            thing["image"] = json!(urls);
        }
    }

    /// Formats a timestamp in the venue's time zone.
    fn format_time(&self, ms: u64) -> String {
        let at = i64::try_from(ms).ok().and_then(|ms| Timestamp::from_millisecond(ms).ok());
        let at = ZonedDateTime::new(at.unwrap_or(Timestamp::MAX), self.catalog.time_zone(self.venue.id));
        at.strftime("%Y-%m-%dT%H:%M:%S%:z").to_string()
    }

    const fn status(&self) -> &'static str {
        match (self.performance.status, self.performance.moved_from_ms) {
            (PerformanceStatus::Cancelled, _) => "https://schema.org/EventCancelled",
            (PerformanceStatus::Scheduled, Some(_)) => "https://schema.org/EventRescheduled",
            (PerformanceStatus::Scheduled, None) => "https://schema.org/EventScheduled",
        }
    }

    fn location(&self) -> Value {
        let facts = &self.venue.facts;
        let mut place = json!({
            "@type": "Place",
            "name": facts.name,
            "address": {
                "@type": "PostalAddress",
                "streetAddress": facts.address,
                "addressLocality": facts.city,
                "addressRegion": facts.region,
                "postalCode": facts.zip,
                "addressCountry": facts.country,
            },
        });
        self.add_image_urls(&mut place, &self.venue.images);
        if let Some(point) = facts.point {
            place["geo"] =
                json!({"@type": "GeoCoordinates", "latitude": point.lat(), "longitude": point.lon()});
        }
        if self.detail == DetailLevel::Fully {
            let hall = self.catalog.hall(self.performance.hall).and_then(|hall| hall.stamp.key.clone());
            place["identifier"] = json!(hall.unwrap_or_else(|| self.performance.hall.to_string()));
        }
        place
    }

    fn offers(&self) -> Option<Value> {
        let Performance { sale, schedule, .. } = self.performance;
        let configured = sale.prices.iter().map(|price| price.amount);
        let (low, high) = match self.detail {
            DetailLevel::Briefly => {
                let listed = || self.catalog.with_open_tiers(self.performance).price_range(self.now_ms);
                self.left.price_range.or_else(listed)?
            }
            // A reimport would add tax and fees to all-in prices a second time.
            DetailLevel::Fully => (configured.clone().min()?, configured.max()?),
        };
        let mut offers = json!({
            "@type": "AggregateOffer",
            "url": format!("{}/performances/{}", self.front, self.performance.id),
            "lowPrice": format_decimal(low, sale.currency),
            "highPrice": format_decimal(high, sale.currency),
            "priceCurrency": sale.currency.code(),
            "validFrom": self.format_time(schedule.on_sale_from_ms),
            "availability": self.availability(self.left.is_sold_out),
        });
        if self.detail == DetailLevel::Fully {
            let hall = self.catalog.hall(self.performance.hall);
            let summary = hall.and_then(|hall| hall.map_summary(self.performance.seat_map_version));
            // Prices of the default concession come first.
            let mut prices: Vec<_> = sale.prices.iter().collect();
            prices.sort_by_key(|price| price.concession);
            let each = prices.into_iter().filter_map(|price| {
                let category = summary?.categories.get(usize::from(price.category))?;
                let concession = sale.concessions.get(usize::from(price.concession))?;
                let is_sold_out =
                    self.left.is_sold_out || self.left.sold_out_categories.contains(&price.category);
                Some(json!({
                    "@type": "Offer",
                    "name": format!("{}, {concession}", category.name),
                    "category": format!("{}/{concession}", category.key),
                    "price": format_decimal(price.amount, sale.currency),
                    "priceCurrency": sale.currency.code(),
                    "availability": self.availability(is_sold_out),
                }))
            });
            offers["offers"] = each.collect();
            offers["offerCount"] = json!(sale.prices.len());
        }
        Some(offers)
    }

    fn availability(&self, is_sold_out: bool) -> &'static str {
        let schedule = &self.performance.schedule;
        match self.performance.status {
            PerformanceStatus::Cancelled => "https://schema.org/Discontinued",
            PerformanceStatus::Scheduled if self.now_ms < schedule.on_sale_from_ms => {
                "https://schema.org/PreSale"
            }
            PerformanceStatus::Scheduled if is_sold_out || self.now_ms >= schedule.sold_until_ms() => {
                "https://schema.org/SoldOut"
            }
            PerformanceStatus::Scheduled => "https://schema.org/InStock",
        }
    }
}

/// Returns the schema.org type for an event kind.
pub(super) const fn schema_type(kind: EventKind) -> &'static str {
    match kind {
        EventKind::Movie => "ScreeningEvent",
        EventKind::Concert => "MusicEvent",
        EventKind::Theatre | EventKind::Musical | EventKind::Opera => "TheaterEvent",
        EventKind::Dance => "DanceEvent",
        EventKind::Sport => "SportsEvent",
        EventKind::Comedy => "ComedyEvent",
        EventKind::Family => "ChildrensEvent",
        EventKind::Festival => "Festival",
        EventKind::Talk => "EducationEvent",
        EventKind::Other => "Event",
    }
}

/// Returns the `accessibilityFeature` value for an accessibility aid. The first three values come from the
/// vocabulary that schema.org refers to.
pub(super) const fn accessibility_feature(aid: Aid) -> &'static str {
    match aid {
        Aid::Captions => "captions",
        Aid::AudioDescription => "audioDescription",
        Aid::SignLanguage => "signLanguage",
        Aid::Hearing => "assistiveListening",
        Aid::Relaxed => "relaxed",
    }
}
