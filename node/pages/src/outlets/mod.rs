//! Event listings for external software: calendars, feed readers and search engines.
//!
//! | path | content | used by |
//! |---|---|---|
//! | `/calendar.ics`, `/events/{id}/calendar.ics` | performances, as iCalendar (RFC 5545) | calendars |
//! | `/feed.atom` | events, newest first, as Atom (RFC 4287) | feed readers |
//! | `/events/{id}/picture.png`, `/picture.png` | a 1200×630 image | link previews |
//! | `/events/{id}/poster.svg`, `…/backdrop.svg`, `/venues/{id}/backdrop.svg` | generated artwork | pages and embedded schedules |
//! | `/sitemap.xml`, `/sitemap-{part}.xml`, `/robots.txt` | all indexable pages | search engines |
//!
//! Event pages also embed their data as JSON-LD ([`structured`]). The lists accept the same filters as the
//! home page.

pub(super) mod art;
mod calendar;
mod feed;
mod pictures;
mod sitemap;
pub(super) mod structured;

use axum::body::Body;
use axum::http::header;
use axum::response::{IntoResponse, Response};
pub(super) use calendar::{calendar, event_calendar};
pub(super) use feed::feed;
pub(super) use pictures::{event_picture, site_picture};
pub(super) use sitemap::{robots, sitemap, sitemap_part};

/// Builds a response that may be cached for five minutes.
fn document(content_type: &'static str, body: impl Into<Body>) -> Response {
    let headers = [(header::CONTENT_TYPE, content_type), (header::CACHE_CONTROL, "public, max-age=300")];
    (headers, body.into()).into_response()
}
