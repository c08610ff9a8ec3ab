//! `/embed.js` and `/embed/venues/{id}`: a venue's schedule, embedded in its own website.
//!
//! This is the only page that other sites may frame. It bypasses the session middleware, uses no cookies and
//! has no forms, so clickjacking can do nothing but open one of our pages.

use askama::Template;
use axum::extract::State;
use axum::http::{HeaderMap, header};
use axum::response::{Html, IntoResponse, Response};
use data_encoding::BASE64;
use marquee_http::App;
use marquee_http::extract::{CanonicalUrl, ETag, Id, IfNoneMatch, Query};
use marquee_ledger::catalog::terms::PerformanceStatus;
use marquee_ledger::{OrganizationId, VenueId};
use marquee_services::organizations::branding::{Branding, Palette};
use marquee_services::organizations::host_names::url_of_seller;
use marquee_services::organizations::storefronts::{Shop, event_path, storefront_path};
use marquee_services::problem::Problem;
use marquee_state::catalog::Event;
use marquee_state::catalog::entity::Venue;
use marquee_state::catalog::presentation::ImageRole;
use marquee_state::catalog::query::EventFilter;
use marquee_texts::{Locale, Texts};
use serde::Deserialize;
use sha2::{Digest, Sha256};

use super::event::showtimes::{ShowtimeButton, shared_price_notice};
use crate::site::formatting::type_label;
use crate::site::page_context::{PageContext, render_template};
use crate::site::{assets, style_sheets};

/// Maximum number of events shown, and of days and showtimes per event. The page links to the full schedule.
const EVENTS_MAX: usize = 24;
const DAYS_MAX: usize = 3;
const SHOWTIMES_MAX: usize = 24;

#[derive(Template)]
#[template(path = "catalog/embed.html")]
struct EmbeddedSchedulePage {
    texts: Texts,
    assets: &'static str,
    sheet: &'static str,
    accent_sheet: String,
    theme: &'static str,
    name: String,
    branding: Branding,
    storefront_href: String,
    bills: Vec<EmbeddedEvent>,
}

/// An event with its next showtimes at the venue.
struct EmbeddedEvent {
    /// The base URL of the seller's own host name, or empty.
    origin: String,
    path: String,
    /// Whether another organization than the venue's sells it. Its links then omit the website's campaign.
    has_other_seller: bool,
    title: String,
    facts: String,
    poster: String,
    showtimes: Vec<ShowtimeButton>,
    has_more: bool,
}

/// Theme and language of the embedding site. Unknown values fall back to the browser's preferences.
#[derive(Default, Deserialize)]
#[serde(default)]
pub(crate) struct EmbedQuery {
    theme: String,
    lang: String,
}

/// Returns the embed code for a venue's website.
pub(crate) fn embed_snippet(page_context: &PageContext, venue: VenueId) -> String {
    format!(
        "<script src=\"{}\" data-venue=\"{venue}\" async></script>",
        page_context.absolute_url("/embed.js")
    )
}

/// Serves the embed script. Its URL never changes, so browsers must revalidate it.
pub(crate) async fn serve_embed_script(has: IfNoneMatch) -> Result<Response, Problem> {
    assets::serve_worker_script("schedule/embed.js", "default-src 'none'", &has)
}

/// Shows the embedded schedule.
pub(crate) async fn show_embedded_schedule(
    State(app): State<App>,
    shop: Shop,
    Id(id): Id<VenueId>,
    CanonicalUrl(platform_url): CanonicalUrl,
    Query(host): Query<EmbedQuery>,
    has: IfNoneMatch,
    headers: HeaderMap,
) -> Result<Response, Problem> {
    let texts = Texts::for_locale(Locale::negotiate(&headers, Some(&host.lang)));
    let (venue, events) = {
        let catalog = app.replica.catalog_cache().read();
        let venue = catalog.venue(id).cloned().ok_or_else(|| Problem::not_found("venue"))?;
        let filter = EventFilter { venue: Some(id), ..EventFilter::default() };
        (venue, catalog.events_of(shop.seller(), &filter, None, app.now_ms(), EVENTS_MAX).items)
    };
    let owner = OrganizationId::from_owner(venue.stamp.owner);
    let seller = shop.seller().unwrap_or(owner);
    if seller != owner && events.is_empty() {
        return Err(Problem::not_found("venue"));
    }
    let branding = Branding::for_seller(&app.selling, seller);
    let bills =
        events.iter().map(|listed| EmbeddedEvent::new(&app, texts, &listed.event, &venue, &platform_url));
    let page = EmbeddedSchedulePage {
        texts,
        assets: assets::url_prefix(),
        sheet: style_sheets::style_sheet("schedule/embedded.css"),
        accent_sheet: branding.palette().map(accent_sheet).unwrap_or_default(),
        theme: ["light", "dark"].into_iter().find(|theme| *theme == host.theme).unwrap_or_default(),
        name: venue.facts.name.clone(),
        branding,
        storefront_href: url_of_seller(&app.replica, seller, &platform_url)
            .unwrap_or_else(|| storefront_path(&app.replica.catalog_cache().read(), seller)),
        bills: bills.collect(),
    };
    let html = render_template(&page)?;
    let policy = format!(
        "default-src 'none'; script-src 'self'; img-src 'self'; style-src {} 'sha256-{}'; base-uri 'none'; \
         form-action 'none'; frame-ancestors *",
        style_sheets::csp_style_sources(),
        BASE64.encode(&Sha256::digest(&page.accent_sheet))
    );
    let headers = [
        (header::CONTENT_SECURITY_POLICY, policy.as_str()),
        (header::CONTENT_LANGUAGE, texts.tag()),
        (header::VARY, "accept-language"),
        (header::CACHE_CONTROL, "public, max-age=30"),
    ];
    let tag = ETag::from_parts(&[html.as_bytes()]);
    Ok((headers, has.respond(&tag, || Html(html))).into_response())
}

fn accent_sheet(palette: Palette) -> String {
    format!(":root{{--accent:light-dark({},{})}}", palette.light.accent, palette.dark.accent)
}

impl EmbeddedEvent {
    fn new(app: &App, texts: Texts, event: &Event, venue: &Venue, platform_url: &str) -> Self {
        let facts = [
            Some(type_label(texts, "kind", event.facts.kind.word())).filter(|label| !label.is_empty()),
            event.facts.duration_min.map(|minutes| texts.with("only-minutes", "minutes", minutes)),
            Some(event.facts.age_rating.clone()).filter(|rating| !rating.is_empty()),
        ];
        let with_role = |role: ImageRole| event.showcase.images.iter().find(|image| image.role == role);
        let poster = with_role(ImageRole::Poster).or_else(|| with_role(ImageRole::Hero));
        let path = event_path(&app.replica.catalog_cache().read(), event);
        let seller = OrganizationId::from_owner(event.stamp.owner);
        let mut showtimes = next_showtimes(app, texts, event, venue.id);
        let within_days: usize = showtimes.chunk_by(is_same_day).take(DAYS_MAX).map(<[_]>::len).sum();
        let shown = within_days.min(SHOWTIMES_MAX);
        let has_more = showtimes.len() > shown;
        showtimes.truncate(shown);
        Self {
            origin: url_of_seller(&app.replica, seller, platform_url).unwrap_or_default(),
            path,
            has_other_seller: event.stamp.owner != venue.stamp.owner,
            title: event.facts.title.clone(),
            facts: facts.into_iter().flatten().collect::<Vec<_>>().join(" · "),
            poster: match poster {
                Some(image) => format!("/pictures/{}/320.webp", image.hash),
                None => format!("/events/{}/poster.svg?v={}", event.id, event.stamp.version),
            },
            showtimes,
            has_more,
        }
    }

    fn days(&self) -> Vec<&[ShowtimeButton]> {
        self.showtimes.chunk_by(is_same_day).collect()
    }

    fn shared_price_notice(&self) -> &str {
        shared_price_notice(&self.showtimes)
    }
}

/// Returns up to one more showtime than is shown.
fn next_showtimes(app: &App, texts: Texts, event: &Event, venue: VenueId) -> Vec<ShowtimeButton> {
    let now_ms = app.now_ms();
    let catalog = app.replica.catalog_cache().read();
    catalog
        .listed_showtimes_at(event.id, venue, now_ms)
        .filter(|performance| performance.status == PerformanceStatus::Scheduled)
        .take(SHOWTIMES_MAX + 1)
        .map(|performance| ShowtimeButton::new(app, &catalog, texts, performance, now_ms))
        .collect()
}

fn is_same_day(one: &ShowtimeButton, other: &ShowtimeButton) -> bool {
    one.day.date == other.day.date
}
