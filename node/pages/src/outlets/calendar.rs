//! iCalendar feeds of performances.

use std::sync::Arc;

use axum::extract::State;
use axum::response::Response;
use icalendar::Component;
use marquee_formats::calendar::{begin, entry};
use marquee_http::extract::{Id, Query, Storefront};
use marquee_http::long::{self, Ends};
use marquee_http::{App, Problem};
use marquee_ledger::EventId;
use marquee_state::catalog::entity::Performance;

use super::document;
use crate::events::Filter;

/// Maximum number of events in the site-wide calendar.
const EVENTS: usize = 200;
/// Entries per streamed batch.
const AT_A_TIME: usize = 50;
const CALENDAR: &str = "text/calendar; charset=utf-8";
/// The last line of every calendar.
const END: &str = "END:VCALENDAR\r\n";

/// Serves the next performance of each event that matches the home page's filters.
pub(crate) async fn calendar(
    State(app): State<App>,
    front: Storefront,
    Query(filter): Query<Filter>,
) -> Result<Response, Problem> {
    let wanted = filter.read(&app, None)?;
    let now_ms = app.now_ms();
    let catalog = app.replica.catalog_copy().read();
    let found = catalog.events(&wanted, None, now_ms, EVENTS);
    let mut calendar = begin("What’s on · Marquee");
    for listed in &found.items {
        if let Some(next) = &listed.next {
            calendar.push(entry(&catalog, &listed.event, next, &front.0));
        }
    }
    Ok(document(CALENDAR, calendar.to_string()))
}

/// Streams all upcoming performances of an event.
pub(crate) async fn event_calendar(
    State(app): State<App>,
    front: Storefront,
    Id(id): Id<EventId>,
) -> Result<Response, Problem> {
    let (event, performances) = {
        let catalog = app.replica.catalog_copy().read();
        let event = catalog.event(id).cloned().ok_or_else(|| Problem::not_found("event"))?;
        let performances: Vec<_> = catalog.ahead_of(id, app.now_ms()).cloned().collect();
        (event, performances)
    };
    let empty = begin(&event.facts.title).to_string();
    // Strip only the suffix, because the title could contain the same text.
    let head = empty.strip_suffix(END).unwrap_or(&empty).to_owned();
    let ends = Ends { head, foot: END.to_owned() };
    let write = move |performances: Vec<Arc<Performance>>| {
        let catalog = app.replica.catalog_copy().read();
        let entries = performances.iter().map(|performance| entry(&catalog, &event, performance, &front.0));
        let entries: Result<String, _> = entries.map(|entry| entry.try_into_string()).collect();
        entries.map_err(|error| Problem::internal(&error))
    };
    Ok(document(CALENDAR, long::body(ends, long::known(performances, AT_A_TIME), write)))
}
