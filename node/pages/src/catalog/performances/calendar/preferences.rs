//! The first weekday and the turnaround, which a cookie remembers between visits.

use axum::http::{HeaderMap, HeaderValue};
use jiff::civil::Date;
use marquee_http::credentials::cookies;
use marquee_http::routes;

use super::{Calendar, parse_day, parse_turnaround};

const COOKIE: &str = "marquee_planner";
const COOKIE_SECONDS: u64 = 365 * 24 * 60 * 60;

#[derive(Clone, Copy)]
pub(super) struct Preferences {
    /// The first day of any week.
    pub(super) first: Date,
    pub(super) turnaround_minutes: i64,
}

impl Preferences {
    /// Returns `None` if the cookie is missing or invalid.
    pub(super) fn from_headers(headers: &HeaderMap) -> Option<Self> {
        let (first, minutes) = cookies::get(headers, COOKIE)?.split_once('_')?;
        Some(Self { first: parse_day(first).ok()?, turnaround_minutes: parse_turnaround(minutes)? })
    }
}

impl Calendar<'_> {
    pub(super) fn preferences_cookie(&self) -> Option<HeaderValue> {
        let app = &self.organizer.app;
        let value = format!("{}_{}", self.first, self.turnaround_minutes);
        cookies::set_host_cookie_header(app, COOKIE, &value, routes::ORGANIZER_CALENDAR.path, COOKIE_SECONDS)
    }
}
