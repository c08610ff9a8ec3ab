//! iCalendar feeds of performances.

use std::collections::BTreeSet;
use std::sync::{Arc, LazyLock};

use axum::extract::State;
use axum::http::{HeaderMap, HeaderValue, header};
use axum::response::Response;
use icalendar::Component;
use marquee_formats::calendar::{format_street_address, new_calendar, to_calendar_entry};
use marquee_http::App;
use marquee_http::caches::document_cache::DocumentCache;
use marquee_http::extract::{CanonicalUrl, ETag, Id, IfNoneMatch, Query};
use marquee_http::responses::streaming;
use marquee_http::responses::streaming::HeaderFooter;
use marquee_ledger::EventId;
use marquee_services::organizations::storefronts::Shop;
use marquee_services::problem::Problem;
use marquee_state::catalog::cache::CatalogIndex;
use marquee_state::catalog::entity::{EntityMetadata, Event, Performance};
use marquee_state::catalog::query::TimeBound;

use super::{CACHE_CONTROL, cacheable_response};
use crate::catalog::home::EventListQuery;
use crate::catalog::storefront::shop_name;

/// Maximum number of events in the site-wide calendar. iCalendar has no paging, so the name of a partial calendar
/// states the limit.
const EVENTS_MAX: usize = 200;
/// Entries per streamed batch.
const BATCH_SIZE: usize = 50;
const CALENDAR_MEDIA_TYPE: &str = "text/calendar; charset=utf-8";
/// The last line of every calendar.
const CALENDAR_FOOTER: &str = "END:VCALENDAR\r\n";
/// A calendar with a larger estimated size is streamed instead of cached.
const CACHED_BYTES_MAX: usize = 6 << 20;
/// An upper estimate of an entry's size without its title, description and location.
const ENTRY_BYTES: usize = 500;

static EVENT_CALENDARS: LazyLock<DocumentCache> =
    LazyLock::new(|| DocumentCache::new(CALENDAR_MEDIA_TYPE, CACHE_CONTROL));

/// Serves the next performance of each event that matches the home page's filters.
pub(crate) async fn serve_site_calendar(
    State(app): State<App>,
    shop: Shop,
    front: CanonicalUrl,
    Query(filter): Query<EventListQuery>,
) -> Result<Response, Problem> {
    let mut wanted = filter.to_event_filter(&app, None)?;
    let now_ms = app.now_ms();
    wanted.from = wanted.from.or(Some(TimeBound::Instant(now_ms)));
    let catalog = app.replica.catalog_cache().read();
    let found = catalog.events_of(shop.seller(), &wanted, None, now_ms, EVENTS_MAX);
    let limit = found.next.map(|_more| format!(" (next {EVENTS_MAX} events only)")).unwrap_or_default();
    let mut calendar = new_calendar(&format!("What’s on{limit} · {}", shop_name(&app, &shop)));
    for listed in &found.items {
        if let Some(next) = &listed.next {
            calendar.push(to_calendar_entry(&catalog, &listed.event, next, &front.0));
        }
    }
    Ok(cacheable_response(CALENDAR_MEDIA_TYPE, calendar.to_string()))
}

/// Serves all upcoming performances of an event.
pub(crate) async fn serve_event_calendar(
    State(app): State<App>,
    shop: Shop,
    front: CanonicalUrl,
    Id(id): Id<EventId>,
    if_none_match: IfNoneMatch,
    headers: HeaderMap,
) -> Result<Response, Problem> {
    let (event, performances, tag, estimated_bytes) = {
        let catalog = app.replica.catalog_cache().read();
        let event = catalog.event(id).filter(|event| shop.includes(event));
        let event = event.cloned().ok_or_else(|| Problem::not_found("event"))?;
        let performances: Vec<_> = catalog.listed_showtimes(id, app.now_ms()).cloned().collect();
        let (tag, estimated_bytes) = tag_and_size(&catalog, &event, &performances, &front.0);
        (event, performances, tag, estimated_bytes)
    };
    let empty = new_calendar(&event.facts.title).to_string();
    // Strip only the suffix, because the title could contain the same text.
    let head = empty.strip_suffix(CALENDAR_FOOTER).unwrap_or(&empty).to_owned();
    let ends = HeaderFooter { head, foot: CALENDAR_FOOTER.to_owned() };
    let write = move |performances: Vec<Arc<Performance>>| {
        let catalog = app.replica.catalog_cache().read();
        let entries =
            performances.iter().map(|performance| to_calendar_entry(&catalog, &event, performance, &front.0));
        let entries: Result<String, _> = entries.map(|entry| entry.try_into_string()).collect();
        entries.map_err(|error| Problem::internal(&error))
    };
    let body = streaming::streamed_body(ends, streaming::stream_batches(performances, BATCH_SIZE), write);
    if estimated_bytes <= CACHED_BYTES_MAX && !if_none_match.matches(&tag) {
        return EVENT_CALENDARS.respond(tag, body, &headers).await;
    }
    let mut response = if_none_match.respond(&tag, || ([(header::CONTENT_TYPE, CALENDAR_MEDIA_TYPE)], body));
    response.headers_mut().insert(header::CACHE_CONTROL, HeaderValue::from_static(CACHE_CONTROL));
    Ok(response)
}

/// Returns a calendar's tag, which covers every record that it shows, and its estimated size in bytes.
fn tag_and_size(
    catalog: &CatalogIndex,
    event: &Event,
    performances: &[Arc<Performance>],
    base_url: &str,
) -> (ETag, usize) {
    let mut versions: Vec<u8> = Vec::new();
    let mut add_version = |id: u128, stamp: &EntityMetadata| {
        versions.extend(id.to_le_bytes());
        versions.extend(stamp.version.to_le_bytes());
        versions.extend(stamp.updated_ms.to_le_bytes());
    };
    add_version(event.id.0, &event.stamp);
    let mut venues = BTreeSet::new();
    let mut location_bytes = 0_usize;
    for performance in performances {
        add_version(performance.id.0, &performance.stamp);
        if venues.insert(performance.venue)
            && let Some(venue) = catalog.venue(performance.venue)
        {
            add_version(venue.id.0, &venue.stamp);
            location_bytes =
                location_bytes.max(venue.facts.name.len() + format_street_address(&venue.facts).len());
        }
    }
    let text_bytes =
        event.facts.title.len() + event.facts.description.len() + location_bytes + base_url.len();
    let tag = ETag::from_parts(&[base_url.as_bytes(), versions.as_slice()]);
    (tag, performances.len().saturating_mul(ENTRY_BYTES + text_bytes))
}
