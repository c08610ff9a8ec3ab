//! Selects the locale of a page. The page cache and the page itself must agree on it.

use axum::http::HeaderMap;
use marquee_texts::{Language, Locale};

use crate::credentials::cookies;

/// The first path segments of the pages for staff and operators.
const STAFF_SECTIONS: [&str; 10] = [
    "cluster",
    "demo",
    "door",
    "invitations",
    "operator",
    "organizer",
    "sell",
    "styleguide",
    "support",
    "till",
];

/// Returns whether a page exists only in the complete languages.
#[must_use]
pub fn is_staff_page(path: &str) -> bool {
    path.split('/').nth(1).is_some_and(|section| STAFF_SECTIONS.contains(&section))
}

/// Returns the locale that the visitor has chosen, or else the browser's, among those that the page has.
#[must_use]
pub fn negotiate(path: &str, headers: &HeaderMap) -> Locale {
    let chosen = cookies::get(headers, cookies::LANGUAGE);
    if is_staff_page(path) {
        Language::negotiate(headers, chosen).into()
    } else {
        Locale::negotiate(headers, chosen)
    }
}
