//! Performances as iCalendar entries and JSON-LD items, with their own end.
//!
//! A performance keeps its end if a new duration of its event would make it overlap another. Performances from before
//! feature level 2 store no end, so theirs follows from the duration.

use std::sync::Arc;

use icalendar::Component;
use jiff::Timestamp;
use jiff::tz::TimeZone;
use marquee_formats::calendar::to_calendar_entry;
use marquee_state::catalog::cache::CatalogIndex;
use marquee_state::catalog::entity::{Event, Performance};
use serde_json::Value;

/// Converts a performance to a calendar entry. `front` is the site's base URL.
#[must_use]
pub fn calendar_entry(
    catalog: &CatalogIndex,
    event: &Event,
    performance: &Performance,
    front: &str,
) -> icalendar::Event {
    let mut entry = to_calendar_entry(catalog, event, performance, front);
    if let Some(occupancy) = performance.schedule.occupancy {
        entry.add_property("DTEND", format_instant(occupancy.until_ms, TimeZone::UTC, "%Y%m%dT%H%M%SZ"));
    }
    entry
}

/// Sets `endDate` in a JSON-LD graph that was built from `performances`, in the same order.
pub fn set_json_ld_ends<'p>(
    document: &mut Value,
    catalog: &CatalogIndex,
    performances: impl IntoIterator<Item = &'p Arc<Performance>>,
) {
    let Some(items) = document.get_mut("@graph").and_then(Value::as_array_mut) else { return };
    // The graph omits a performance whose venue this node does not know yet.
    let described = performances.into_iter().filter(|performance| catalog.venue(performance.venue).is_some());
    for (item, performance) in items.iter_mut().filter_map(Value::as_object_mut).zip(described) {
        if let Some(end_ms) = performance.schedule.known_end_ms() {
            let end = format_instant(end_ms, catalog.time_zone(performance.venue), "%Y-%m-%dT%H:%M:%S%:z");
            item.insert("endDate".to_owned(), end.into());
        } else if performance.schedule.occupancy.is_some() {
            item.remove("endDate");
        }
    }
}

fn format_instant(at_ms: u64, zone: TimeZone, format: &str) -> String {
    let at = i64::try_from(at_ms).ok().and_then(|ms| Timestamp::from_millisecond(ms).ok());
    at.unwrap_or(Timestamp::MAX).to_zoned(zone).strftime(format).to_string()
}
