//! Link preview images: one per event, and one for the site.
//!
//! Rendering takes tens of milliseconds of CPU time, so concurrency and queue length are limited, and images
//! are cached by their content.

use std::sync::LazyLock;
use std::sync::atomic::{AtomicUsize, Ordering};

use axum::extract::State;
use axum::http::{HeaderValue, header};
use axum::response::{IntoResponse, Response};
use bytes::Bytes;
use marquee_http::App;
use marquee_http::extract::{ETag, Id, IfNoneMatch};
use marquee_ledger::EventId;
use marquee_ledger::plural::counted;
use marquee_print::link_preview::{Card, render_branded_png};
use marquee_services::organizations::branding::Branding;
use marquee_services::problem::{Problem, kinds};
use marquee_state::catalog::EventKind;
use marquee_state::catalog::cache::CatalogIndex;
use marquee_state::catalog::entity::{Event, Performance};
use marquee_texts::{Language, Texts, to_sentence_case as title};
use moka::sync::Cache;
use tokio::sync::Semaphore;

/// Maximum concurrent renders, and maximum waiting requests.
const CONCURRENT_RENDERS_MAX: usize = 2;
const QUEUED_RENDERS_MAX: usize = 64;
/// Cache size in bytes, enough for about 500 images.
const CACHE_BYTES_MAX: u64 = 48 << 20;

static RENDER_PERMITS: Semaphore = Semaphore::const_new(CONCURRENT_RENDERS_MAX);
static QUEUED_RENDERS: AtomicUsize = AtomicUsize::new(0);
static IMAGE_CACHE: LazyLock<Cache<BrandedCard, Bytes>> = LazyLock::new(|| {
    let weigh = |card: &BrandedCard, bytes: &Bytes| {
        u32::try_from(card.text.title.len() + bytes.len() + 256).unwrap_or(u32::MAX)
    };
    Cache::builder().weigher(weigh).max_capacity(CACHE_BYTES_MAX).build()
});

#[derive(Debug, PartialEq, Eq, Hash)]
struct BrandedCard {
    text: Card,
    name: String,
    color: Option<[u8; 3]>,
}

/// Serves the preview image of an event.
pub(crate) async fn serve_event_image(
    State(app): State<App>,
    Id(id): Id<EventId>,
    has: IfNoneMatch,
) -> Result<Response, Problem> {
    let (card, branding) = {
        let catalog = app.replica.catalog_cache().read();
        let event = catalog.event(id).ok_or_else(|| Problem::not_found("event"))?;
        (build_event_card(&catalog, event, app.now_ms()), Branding::for_event(&app.selling, event))
    };
    png_response(card, branding, &has).await
}

/// Serves the preview image of the site.
pub(crate) async fn serve_site_image(State(app): State<App>, has: IfNoneMatch) -> Result<Response, Problem> {
    let card = Card {
        kicker: "Movies, concerts, plays and more".to_owned(),
        title: "Tickets for what’s on near you".to_owned(),
        notes: vec!["Every seat is sold once. Prices are what you pay.".to_owned()],
    };
    png_response(card, Branding::for_site(&app.selling), &has).await
}

/// Builds the text of an event's image: its upcoming date range and venues.
fn build_event_card(catalog: &CatalogIndex, event: &Event, now_ms: u64) -> Card {
    let mut ahead = catalog.listed_showtimes(event.id, now_ms);
    let first = ahead.next();
    let last = ahead.next_back().or(first);
    let mut venues: Vec<_> = catalog.event_venues(event.id).collect();
    venues.retain(|venue| catalog.listed_showtimes_at(event.id, *venue, now_ms).next().is_some());
    let place = match venues.as_slice() {
        [] => None,
        [venue] => catalog.venue(*venue).map(|venue| format!("{}, {}", venue.facts.name, venue.facts.city)),
        several => Some(counted(several.len(), "venue", "venues")),
    };
    let date = |performance: &Performance| {
        let zone = catalog.time_zone(performance.venue);
        Texts::for_language(Language::English).format_time(performance.schedule.starts_at_ms, &zone, 0)
    };
    let dates = first.zip(last).map(|(first, last)| {
        let first = date(first);
        let last = date(last);
        let year = last.iso.get(..4).unwrap_or_default();
        match first.iso.get(..10) == last.iso.get(..10) {
            true => format!("{} {}, {year}, {}", first.month, first.day, first.time),
            false => format!("{} {} – {} {}, {year}", first.month, first.day, last.month, last.day),
        }
    });
    Card {
        kicker: if event.facts.kind == EventKind::Other {
            String::new()
        } else {
            title(event.facts.kind.word())
        },
        title: event.facts.title.clone(),
        notes: [place, dates].into_iter().flatten().collect(),
    }
}

async fn png_response(text: Card, branding: Branding, has: &IfNoneMatch) -> Result<Response, Problem> {
    let color = branding.dark_color();
    let card = BrandedCard { text, name: branding.name, color };
    let words = format!("{card:?}");
    let tag = ETag::from_parts(&[words.as_bytes()]);
    let bytes = if has.matches(&tag) { Bytes::new() } else { render_cached(card).await? };
    let mut response = has.respond(&tag, || ([(header::CONTENT_TYPE, "image/png")], bytes).into_response());
    response.headers_mut().insert(header::CACHE_CONTROL, HeaderValue::from_static("public, max-age=3600"));
    Ok(response)
}

async fn render_cached(card: BrandedCard) -> Result<Bytes, Problem> {
    if let Some(kept) = IMAGE_CACHE.get(&card) {
        return Ok(kept);
    }
    let _place = RenderQueueSlot::try_acquire().ok_or_else(|| Problem::new(kinds::OVERLOADED))?;
    let _permit = RENDER_PERMITS.acquire().await.map_err(|closed| Problem::internal(&closed))?;
    // Another request may have rendered the same image while this one waited.
    if let Some(kept) = IMAGE_CACHE.get(&card) {
        return Ok(kept);
    }
    let (card, painted) = tokio::task::spawn_blocking(move || {
        let painted = render_branded_png(&card.text, &card.name, card.color);
        (card, painted)
    })
    .await
    .map_err(|panicked| Problem::internal(&panicked))?;
    let bytes = Bytes::from(painted.map_err(|error| Problem::internal(&error))?);
    IMAGE_CACHE.insert(card, bytes.clone());
    Ok(bytes)
}

/// Guard that holds a slot in the render queue.
struct RenderQueueSlot;

impl RenderQueueSlot {
    fn try_acquire() -> Option<Self> {
        if QUEUED_RENDERS.fetch_add(1, Ordering::Relaxed) < QUEUED_RENDERS_MAX {
            return Some(Self);
        }
        QUEUED_RENDERS.fetch_sub(1, Ordering::Relaxed);
        None
    }
}

impl Drop for RenderQueueSlot {
    fn drop(&mut self) {
        QUEUED_RENDERS.fetch_sub(1, Ordering::Relaxed);
    }
}
