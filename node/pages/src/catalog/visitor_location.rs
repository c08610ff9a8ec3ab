//! The location that a visitor entered on the home page, which a cookie remembers.

use axum::http::{HeaderMap, HeaderValue};
use marquee_http::App;
use marquee_http::credentials::cookies;
use marquee_search::places::{Country, Point};
use marquee_views::search::locations::location_parser;

use crate::site::page_context::PageContext;

const COOKIE_SECONDS: u64 = 365 * 24 * 60 * 60;

/// A city or postal code with known coordinates.
pub(crate) struct VisitorLocation {
    /// Text that resolves to this location again, in any language: `94610 Oakland, CA`.
    pub(crate) label: String,
    /// The name for display: `Oakland, CA 94610`.
    pub(crate) name: String,
    pub(crate) point: Point,
}

impl VisitorLocation {
    /// Returns `None` if the text is not a known location, or has no coordinates.
    pub(crate) fn resolve(page_context: &PageContext, text: &str) -> Option<Self> {
        let text = Some(text.trim()).filter(|text| !text.is_empty())?;
        let catalog = page_context.app.replica.catalog_cache().read();
        let place = location_parser(page_context.texts()).resolve(text, &*catalog).ok()?.place;
        let label = place.label();
        let name = if place.country == Country::US && !place.code.is_empty() {
            format!("{}, {} {}", place.city, place.region, place.code)
        } else {
            label.clone()
        };
        Some(Self { label, name, point: place.point? })
    }

    /// Reads the cookie. An invalid value counts as no location.
    pub(crate) fn remembered(page_context: &PageContext, headers: &HeaderMap) -> Option<Self> {
        let (label, _value) = form_urlencoded::parse(cookies::location(headers)?.as_bytes()).next()?;
        Self::resolve(page_context, &label)
    }

    /// Returns the `Set-Cookie` header that remembers this location.
    pub(crate) fn to_cookie(&self, app: &App) -> Option<HeaderValue> {
        let value: String = form_urlencoded::byte_serialize(self.label.as_bytes()).collect();
        cookies::set_cookie_header(app, cookies::LOCATION, &value, COOKIE_SECONDS)
    }
}
