//! `/embed.js` and `/embed/venues/{id}`: a venue's schedule, embedded in its own website.
//!
//! This is the only page that other sites may frame. It bypasses the session middleware, uses no cookies and
//! has no forms, so clickjacking can do nothing but open one of our pages.

use std::collections::BTreeSet;
use std::sync::Arc;

use askama::Template;
use axum::extract::State;
use axum::http::{HeaderMap, header};
use axum::response::{Html, IntoResponse, Response};
use marquee_http::api::display_text::presentation_formats_text;
use marquee_http::extract::{ETag, Id, IfNoneMatch, Query};
use marquee_http::{App, Problem};
use marquee_ledger::terms::PerformanceStatus;
use marquee_ledger::{EventId, PerformanceId, VenueId};
use marquee_state::catalog::cache::CatalogIndex;
use marquee_state::catalog::presentation::ImageRole;
use marquee_state::catalog::query::EventFilter;
use marquee_state::catalog::{Event, Performance};
use marquee_texts::{FormattedTime, Language, Texts};
use serde::Deserialize;

use crate::web::visit::{PageContext, render_template};
use crate::{web::assets, web::style_sheets};

/// Maximum number of events shown, and of days and showtimes per event. The page links to the full schedule.
const EVENTS_MAX: usize = 24;
const DAYS_MAX: usize = 3;
const SHOWTIMES_MAX: usize = 24;

#[derive(Template)]
#[template(path = "embed.html")]
struct EmbeddedSchedulePage {
    texts: Texts,
    assets: &'static str,
    sheet: &'static str,
    theme: &'static str,
    venue: VenueId,
    name: String,
    bills: Vec<EmbeddedEvent>,
    sold_out: BTreeSet<PerformanceId>,
}

/// An event with its next showtimes at the venue.
struct EmbeddedEvent {
    event: EventId,
    title: String,
    facts: String,
    poster: String,
    /// Showtimes grouped by day. No day is empty.
    days: Vec<Vec<Showtime>>,
    has_more: bool,
}

struct Showtime {
    id: PerformanceId,
    when: FormattedTime,
    formats: String,
    /// The reason tickets are not on sale now, or empty if they are.
    closed: String,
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
    assets::serve_worker_script("programme/embed.js", "default-src 'none'", &has)
}

/// Shows the embedded schedule.
pub(crate) async fn show_embedded_schedule(
    State(app): State<App>,
    Id(venue): Id<VenueId>,
    Query(host): Query<EmbedQuery>,
    has: IfNoneMatch,
    headers: HeaderMap,
) -> Result<Response, Problem> {
    let language = Language::negotiate(&headers, host.lang.split('-').next());
    let (texts, now_ms) = (Texts::for_language(language), app.now_ms());
    let (name, bills) = {
        let catalog = app.replica.catalog_cache().read();
        let name = catalog.venue(venue).ok_or_else(|| Problem::not_found("venue"))?.facts.name.clone();
        let filter = EventFilter { venue: Some(venue), ..EventFilter::default() };
        let found = catalog.events(&filter, None, now_ms, EVENTS_MAX).items;
        let bills =
            found.iter().map(|listed| EmbeddedEvent::new(&catalog, texts, &listed.event, venue, now_ms));
        (name, bills.collect::<Vec<_>>())
    };
    let showtimes = bills.iter().flat_map(|bill| &bill.days).flatten();
    let html = render_template(&EmbeddedSchedulePage {
        texts,
        assets: assets::url_prefix(),
        sheet: style_sheets::style_sheet("programme/embedded.css"),
        theme: ["light", "dark"].into_iter().find(|theme| *theme == host.theme).unwrap_or_default(),
        venue,
        name,
        sold_out: app.selling.sold_out_performances(showtimes.map(|showtime| showtime.id))?,
        bills,
    })?;
    let policy = format!(
        "default-src 'none'; script-src 'self'; img-src 'self'; style-src {}; base-uri 'none'; \
         form-action 'none'; frame-ancestors *",
        style_sheets::csp_style_sources()
    );
    let headers = [
        (header::CONTENT_SECURITY_POLICY, policy.as_str()),
        (header::CONTENT_LANGUAGE, language.tag()),
        (header::VARY, "accept-language"),
        (header::CACHE_CONTROL, "public, max-age=30"),
    ];
    let tag = ETag::from_parts(&[html.as_bytes()]);
    Ok((headers, has.respond(&tag, || Html(html))).into_response())
}

impl EmbeddedSchedulePage {
    fn availability_note(&self, showtime: &Showtime) -> String {
        if self.sold_out.contains(&showtime.id) {
            self.texts.t("sold-out").into_owned()
        } else {
            showtime.closed.clone()
        }
    }
}

impl EmbeddedEvent {
    fn new(catalog: &CatalogIndex, texts: Texts, event: &Event, venue: VenueId, now_ms: u64) -> Self {
        let is_scheduled = |date: &&Arc<Performance>| date.status == PerformanceStatus::Scheduled;
        let dates = || catalog.run_schedule(event.id, venue, now_ms..u64::MAX).filter(is_scheduled);
        let mut days: Vec<Vec<Showtime>> = Vec::new();
        for date in dates().take(SHOWTIMES_MAX) {
            let showtime = Showtime::new(catalog, texts, date, now_ms);
            let is_full = days.len() == DAYS_MAX;
            match days.last_mut() {
                Some(day) if day[0].when.date == showtime.when.date => day.push(showtime),
                _another if is_full => break,
                _another => days.push(vec![showtime]),
            }
        }
        let facts = [
            Some(texts.word("kind", event.facts.kind.word())),
            event.facts.duration_min.map(|minutes| texts.with("only-minutes", "minutes", minutes)),
            Some(event.facts.age_rating.clone()).filter(|rating| !rating.is_empty()),
        ];
        let poster = event.showcase.pictures.iter().find(|picture| picture.role == ImageRole::Poster);
        Self {
            event: event.id,
            title: event.facts.title.clone(),
            facts: facts.into_iter().flatten().collect::<Vec<_>>().join(" · "),
            poster: match poster {
                Some(picture) => format!("/pictures/{}/320.webp", picture.hash),
                None => format!("/events/{}/poster.svg?v={}", event.id, event.stamp.version),
            },
            has_more: dates().nth(days.iter().map(Vec::len).sum()).is_some(),
            days,
        }
    }
}

impl Showtime {
    fn new(catalog: &CatalogIndex, texts: Texts, date: &Performance, now_ms: u64) -> Self {
        let closed = if now_ms < date.schedule.on_sale_from_ms {
            texts.t("embed-soon").into_owned()
        } else if now_ms >= date.schedule.sold_until_ms() {
            texts.t("sale-is-over").into_owned()
        } else {
            String::new()
        };
        let when = texts.format_time(date.schedule.starts_at_ms, &catalog.time_zone(date.venue), now_ms);
        Self { id: date.id, when, formats: presentation_formats_text(texts, date), closed }
    }
}
