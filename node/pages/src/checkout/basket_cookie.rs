//! The cookie that lists a browser's holds at all venues, and `/basket`, which leads to their checkouts.
//!
//! The cookie grants nothing: the checkout verifies the owner of each hold. An entry outlives its hold, so that the
//! checkout can name a lost performance. It stays during the payment, because a declined card returns the hold.

use askama::Template;
use axum::http::{HeaderMap, HeaderValue};
use axum::response::Response;
use data_encoding::BASE64URL_NOPAD;
use marquee_http::credentials::cookies;
use marquee_ledger::{HoldId, OrganizationId, PerformanceId};
use marquee_services::problem::Problem;
use marquee_services::sales::PerformanceDetails;
use marquee_views::catalog::display_text::format_venue;
use marquee_views::orders::performance_text::describe_performance;

use super::basket::public_details;
use crate::site::page_context::{HELD_COOKIE_SECONDS, NavItem, PageContext, PageLayout, redirect_to};

const BASKET_COOKIE: &str = "marquee_basket";
/// Keeps the cookie at about 1.6 kB.
const ENTRIES_MAX: usize = 30;
const ENTRY_BYTES: usize = 40;

/// The unverified entries of the cookie, starting with the basket that was opened last.
pub(crate) struct BasketCookie(pub(super) Vec<BasketEntry>);

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) struct BasketEntry {
    pub(crate) hold: HoldId,
    pub(crate) performance: PerformanceId,
    pub(crate) expires_at_ms: u64,
}

/// Leads to the checkout of holds that are paid together.
pub(super) struct BasketLink {
    key: String,
    pub(crate) hold: HoldId,
    pub(crate) venue: String,
    pub(crate) performances: Vec<String>,
}

#[derive(Template)]
#[template(path = "checkout/basket.html")]
struct BasketPage {
    frame: PageLayout,
    baskets: Vec<BasketLink>,
}

/// Redirects to the checkout, unless the visitor has no basket or several.
pub(crate) async fn show_basket(page_context: PageContext) -> Result<Response, Problem> {
    let baskets = basket_links(&page_context, &page_context.basket.0);
    if let [only] = baskets.as_slice() {
        return Ok(redirect_to(&format!("/checkout/{}", only.hold)));
    }
    page_context.render(&BasketPage { frame: page_context.layout(NavItem::Elsewhere), baskets })
}

/// Returns a value that is equal for holds that can be paid together.
pub(super) fn basket_key(hold: HoldId, details: &PerformanceDetails) -> String {
    let seller = OrganizationId::from_owner(details.event.stamp.owner);
    format!("{} {seller} {}", hold.partition(), details.performance.sale.currency.code())
}

/// Groups the entries that have not expired.
pub(super) fn basket_links(page_context: &PageContext, entries: &[BasketEntry]) -> Vec<BasketLink> {
    let mut links = Vec::<BasketLink>::new();
    for entry in entries.iter().filter(|entry| entry.expires_at_ms > page_context.app.now_ms()) {
        let Some(details) = public_details(page_context, entry.performance) else { continue };
        let key = basket_key(entry.hold, &details);
        let name = describe_performance(page_context.texts(), &details, page_context.app.now_ms());
        match links.iter_mut().find(|link| link.key == key) {
            Some(link) => link.performances.push(name),
            None => links.push(BasketLink {
                key,
                hold: entry.hold,
                venue: format_venue(&details),
                performances: vec![name],
            }),
        }
    }
    links
}

impl BasketCookie {
    /// Reads the cookie. A malformed one is empty.
    pub(crate) fn from_headers(headers: &HeaderMap) -> Self {
        let value = cookies::get(headers, BASKET_COOKIE).unwrap_or_default();
        let bytes = BASE64URL_NOPAD.decode(value.as_bytes()).unwrap_or_default();
        Self(bytes.chunks(ENTRY_BYTES).take(ENTRIES_MAX).filter_map(BasketEntry::decode).collect())
    }

    pub(crate) fn find(&self, hold: HoldId) -> Option<BasketEntry> {
        self.0.iter().find(|entry| entry.hold == hold).copied()
    }

    /// Builds the header that stores `entries`, unless the browser already has them.
    pub(super) fn store(page_context: &PageContext, entries: &[BasketEntry]) -> Option<HeaderValue> {
        if entries == page_context.basket.0.as_slice() {
            return None;
        }
        let mut bytes = Vec::<u8>::new();
        for entry in entries.iter().take(ENTRIES_MAX) {
            bytes.extend(entry.hold.0.to_be_bytes());
            bytes.extend(entry.performance.0.to_be_bytes());
            bytes.extend(entry.expires_at_ms.to_be_bytes());
        }
        let seconds = if entries.is_empty() { 0 } else { HELD_COOKIE_SECONDS };
        cookies::set_cookie_header(&page_context.app, BASKET_COOKIE, &BASE64URL_NOPAD.encode(&bytes), seconds)
    }

    /// Builds the header that removes holds.
    pub(crate) fn remove(page_context: &PageContext, holds: &[HoldId]) -> Option<HeaderValue> {
        let mut entries = page_context.basket.0.clone();
        entries.retain(|entry| !holds.contains(&entry.hold));
        Self::store(page_context, &entries)
    }
}

impl BasketEntry {
    fn decode(bytes: &[u8]) -> Option<Self> {
        let (hold, rest) = bytes.split_first_chunk::<16>()?;
        let (performance, expiry) = rest.split_first_chunk::<16>()?;
        Some(Self {
            hold: HoldId(u128::from_be_bytes(*hold)),
            performance: PerformanceId(u128::from_be_bytes(*performance)),
            expires_at_ms: u64::from_be_bytes(expiry.try_into().ok()?),
        })
    }
}
