//! Serves the public pages to guests from a cache of compressed copies, without entering the router.
//!
//! A page is rendered for a synthetic request that holds only the parts of its cache key. That request has no
//! guest identity, so the page contains no CSRF token and nothing personal; [`csrf`] accepts
//! its forms by their origin. Signed-in users, guests who need a token, holders of a waiting room's pass and all
//! responses other than 200 take the normal path.

use std::net::{IpAddr, Ipv4Addr};
use std::ops::ControlFlow;
use std::sync::Arc;
use std::time::Duration;

use axum::body::{Body, HttpBody};
use axum::extract::Request;
use axum::http::request::Parts;
use axum::http::{HeaderMap, HeaderValue, Method, StatusCode, Uri, header};
use axum::response::Response;
use jiff::civil::Date;
use jiff::tz::TimeZone;
use marquee_cluster::geo::{IpPrefix, LocationSource};
use marquee_cluster::load::WorkClass;
use marquee_ledger::{PackageId, PerformanceId};
use marquee_state::catalog::program_day;
use marquee_texts::{Locale, Texts};
use moka::future::Cache;
use moka::policy::EvictionPolicy;
use tokio::time::Instant;
use tower::ServiceExt;

use crate::caches::page_locale;
use crate::caches::shared_cache::CACHE_BYTES_MAX;
use crate::credentials::{cookies, csrf};
use crate::extract::headers::user_agent;
use crate::extract::{CanonicalUrl, ETag, IfNoneMatch};
use crate::pipeline::group_servers::GroupServer;
use crate::pipeline::request_pipeline::PeerIp;
use crate::pipeline::seller_hosts::SELLER_HOST_HEADER;
use crate::responses::precompressed::CachedBody;
use crate::routing::{self, Caching};
use crate::waiting_room::passes::has_scheduled_pass;
use crate::{App, routes};

/// How long a page is served while the catalog is unchanged.
const PAGE_TTL: Duration = Duration::from_secs(1);
/// Replaces [`PAGE_TTL`] while the node sheds [`WorkClass::Browsing`].
const OVERLOAD_PAGE_TTL: Duration = Duration::from_secs(30);
const DAY_MS: u64 = 24 * 3_600_000;
/// Pages with a longer path and query are not cached.
const URL_BYTES_MAX: usize = 2_048;
/// Allowance for the memory that an entry uses besides its URL and body.
const ENTRY_OVERHEAD_BYTES: usize = 1_024;

/// A CDN may serve the page for a second. Browsers always revalidate.
const SHARED: HeaderValue = HeaderValue::from_static("public, max-age=0, s-maxage=1");
/// A CDN may store the page but revalidates it for each visitor, so that the node counts each view once.
const SHARED_AND_COUNTED: HeaderValue = HeaderValue::from_static("public, max-age=0, must-revalidate");
const PRIVATE: HeaderValue = HeaderValue::from_static("private, no-cache");
const VARY: HeaderValue = HeaderValue::from_static("accept-encoding, accept-language, cookie");

/// Marks the synthetic request that renders a public page, and each response that is served from the cache.
#[derive(Debug, Clone, Copy)]
pub(crate) struct PublicPage;

/// Response extension of a seat map page whose views are counted, so that cache hits are counted too.
#[derive(Debug, Clone, Copy)]
pub struct SeatMapView(pub PerformanceId);

impl SeatMapView {
    /// Counts the view, unless the request comes from a crawler or is a prefetch (`Sec-Purpose`).
    pub fn record(self, app: &App, request: &HeaderMap) {
        if !request.contains_key("sec-purpose") && user_agent(request).is_human() {
            app.views.record(self.0);
        }
    }
}

/// The rendered public pages of a node, limited in total size.
pub struct PageCache(Cache<PageKey, Arc<CachedPage>>);

impl PageCache {
    /// Discards all pages, after a change of settings.
    pub fn clear(&self) {
        self.0.invalidate_all();
    }
}

impl Default for PageCache {
    fn default() -> Self {
        let weigh = |key: &PageKey, page: &Arc<CachedPage>| {
            let overhead = u32::try_from(
                key.url.len() + key.location.as_ref().map_or(0, String::len) + ENTRY_OVERHEAD_BYTES,
            )
            .unwrap_or(u32::MAX);
            page.body.as_ref().map_or(0, CachedBody::cache_weight).saturating_add(overhead)
        };
        // The default policy would prefer popular pages of an outdated catalog to their replacements.
        let cache = Cache::builder().eviction_policy(EvictionPolicy::lru()).time_to_live(OVERLOAD_PAGE_TTL);
        Self(cache.weigher(weigh).max_capacity(CACHE_BYTES_MAX).build())
    }
}

/// Everything that a public page depends on, except for data that may be out of date for [`PAGE_TTL`].
#[derive(Clone, PartialEq, Eq, Hash)]
struct PageKey {
    /// Path and query.
    url: String,
    /// The base URL, which keeps sellers' hosts apart. Unknown hosts share the platform's.
    storefront: String,
    language: &'static str,
    /// The country from `Accept-Language`, which selects units and resolves place names.
    country: Option<String>,
    /// The region of the client's IP address, if the page depends on it and the IP address is in a configured range.
    region: Option<String>,
    /// The location cookie, if the page depends on it.
    location: Option<String>,
    catalog_generation: u64,
    /// Zero for pages that do not use the search index.
    index_generation: u64,
    sale: Option<SaleState>,
}

/// The state of a seat map page's sale. It changes without a catalog change, and must show at once.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
struct SaleState {
    has_opened: bool,
    is_sold_out: bool,
    has_tickets: bool,
    is_box_office_only: bool,
    has_waiting_room: bool,
}

struct CachedPage {
    rendered_at: Instant,
    /// `None` if the status was not 200.
    body: Option<CachedBody>,
    view: Option<SeatMapView>,
}

/// Responds to a guest's request for a public page. Continues with any other request, unchanged.
pub(crate) async fn serve(front: &GroupServer, request: Request) -> ControlFlow<Response, Request> {
    let Some(key) = PageKey::for_request(&front.app, &request) else { return ControlFlow::Continue(request) };
    let (parts, body) = request.into_parts();
    // Boxed, so that rendering does not enlarge the future of every other request.
    let response = Box::pin(respond(front, key, &parts)).await;
    response.map_or_else(|| ControlFlow::Continue(Request::from_parts(parts, body)), ControlFlow::Break)
}

/// Renders a public page in every language, and so also loads the seat maps and lists that it needs.
pub async fn warm(front: &GroupServer, path: &str) {
    for locale in Locale::all() {
        let request = Request::builder().uri(path).header(header::ACCEPT_LANGUAGE, locale.tag());
        let Ok(request) = request.header(header::ACCEPT_ENCODING, "gzip").body(Body::empty()) else { return };
        let _page = serve(front, request).await;
    }
}

/// A page with a promo code shows what the code unlocks, and its lookup counts toward the client's limit on guesses.
pub(crate) fn has_promo_code(query: &str) -> bool {
    form_urlencoded::parse(query.as_bytes()).any(|(name, _value)| name == "code")
}

/// Returns whether this node has the catalog entry and seat map that a performance's page needs.
pub(crate) fn can_render_seat_map(app: &App, id: PerformanceId) -> bool {
    app.selling.performance_details(id).is_some_and(|known| app.selling.seat_map(&known.performance).is_ok())
}

/// Returns whether a URL has any query other than the day picker's link to a day on which its event has performances.
fn has_arbitrary_query(app: &App, uri: &Uri) -> bool {
    let Some(query) = uri.query() else { return false };
    let catalog = app.replica.catalog_cache().read();
    let find_performance = || {
        let day =
            query.strip_prefix("day=")?.parse::<Date>().ok().filter(|day| query == format!("day={day}"))?;
        let event = match uri.path().split('/').collect::<Vec<_>>()[..] {
            ["", "events", id] => id.parse().ok()?,
            ["", "s", seller, slug] => catalog.event_by_slug(catalog.seller_by_slug(seller)?, slug)?.id,
            _ => return None,
        };
        // The venue's day begins within a day of UTC's.
        let start_ms = program_day::start_ms(&TimeZone::UTC, day)?;
        catalog.event_schedule(event, start_ms.saturating_sub(DAY_MS)..start_ms + 2 * DAY_MS).next()
    };
    find_performance().is_none()
}

async fn respond(front: &GroupServer, key: PageKey, request: &Parts) -> Option<Response> {
    let app = &front.app;
    let language = key.language;
    let is_shared = key.region.is_none() && !cookies::has_own_except(&request.headers, &[]);
    let is_overloaded = app.replica.context().load.is_shedding(WorkClass::Browsing);
    let ttl = if is_overloaded { OVERLOAD_PAGE_TTL } else { PAGE_TTL };
    let page = match app.pages.0.get(&key).await {
        Some(page) if !page.is_expired(ttl) => page,
        // Clients can invent any number of queries and locations, so leave these requests to load shedding.
        Some(_) | None
            if is_overloaded && (has_arbitrary_query(app, &request.uri) || key.location.is_some()) =>
        {
            return None;
        }
        Some(_) | None => {
            // Concurrent misses wait for one rendering.
            let rendering = Box::pin(render(front, request, language, key.location.clone()));
            let is_expired = move |page: &Arc<CachedPage>| page.is_expired(ttl);
            app.pages.0.entry(key).or_insert_with_if(rendering, is_expired).await.into_value()
        }
    };
    let cache_control = match (is_shared, page.view) {
        (true, None) => SHARED,
        (true, Some(_)) => SHARED_AND_COUNTED,
        (false, _) => PRIVATE,
    };
    let has = IfNoneMatch::from_headers(&request.headers);
    let mut response = page.body.as_ref()?.respond(&has, &request.headers, cache_control).await.ok()?;
    response.headers_mut().insert(header::VARY, VARY);
    response.headers_mut().insert(header::CONTENT_LANGUAGE, HeaderValue::from_static(language));
    response.extensions_mut().insert(PublicPage);
    if request.method == Method::HEAD {
        let length = std::mem::take(response.body_mut()).size_hint().lower();
        if response.status() == StatusCode::OK {
            response.headers_mut().insert(header::CONTENT_LENGTH, HeaderValue::from(length));
        }
    } else if let Some(view) = page.view {
        view.record(app, &request.headers);
    }
    Some(response)
}

async fn render(
    front: &GroupServer,
    original: &Parts,
    language: &'static str,
    location: Option<String>,
) -> Arc<CachedPage> {
    let mut request = Request::new(Body::empty());
    *request.uri_mut() = original.uri.clone();
    for name in [header::HOST, header::ACCEPT_LANGUAGE, SELLER_HOST_HEADER] {
        if let Some(value) = original.headers.get(&name) {
            request.headers_mut().insert(name, value.clone());
        }
    }
    let location = location.map(|value| format!("; {}={value}", cookies::LOCATION)).unwrap_or_default();
    if let Ok(cookie) = HeaderValue::try_from(format!("{}={language}{location}", cookies::LANGUAGE)) {
        request.headers_mut().insert(header::COOKIE, cookie);
    }
    if let Some(peer) = original.extensions.get::<PeerIp>() {
        request.extensions_mut().insert(*peer);
    }
    request.extensions_mut().insert(PublicPage);
    let response = match front.router.clone().oneshot(request).await {
        Ok(response) => response,
        Err(never) => match never {},
    };
    let view = response.extensions().get::<SeatMapView>().copied();
    let html = match response.status() == StatusCode::OK {
        true => axum::body::to_bytes(response.into_body(), usize::MAX).await.ok(),
        false => None,
    };
    let body = html.map(|html| CachedBody::html(ETag::from_parts(&[&html]), html));
    Arc::new(CachedPage { rendered_at: Instant::now(), body, view })
}

impl CachedPage {
    /// An error is never extended during overload.
    fn is_expired(&self, ttl: Duration) -> bool {
        self.rendered_at.elapsed() >= if self.body.is_some() { ttl } else { PAGE_TTL }
    }
}

impl PageKey {
    /// Returns `None` unless a guest requests a public page that this node can render.
    fn for_request(app: &App, request: &Request) -> Option<Self> {
        let uri = request.uri();
        let headers = request.headers();
        let found = routing::find_route(request.method(), uri.path())?;
        let url = uri.path_and_query()?.as_str();
        if found.route.policy().caching != Caching::Guests
            || url.len() > URL_BYTES_MAX
            || uri.query().is_some_and(has_promo_code)
            || cookies::has_session(headers)
            || csrf::guest_needs_token(headers)
        {
            return None;
        }
        // The response to a location in the home page's query sets a cookie.
        let has_place = |query: &str| query.split('&').any(|pair| pair.starts_with("place="));
        if found.is(&routes::PAGE_EVENTS) && uri.query().is_some_and(has_place) {
            return None;
        }
        // Rendering a package's page would wait for its offline box office.
        let package = found.id.and_then(|id| id.parse::<PackageId>().ok());
        if package.is_some_and(|id| app.is_box_office_only(id.partition())) {
            return None;
        }
        let sale = match found.is(&routes::PAGE_PERFORMANCE) {
            true => Some(SaleState::read(app, headers, found.id?.parse().ok()?)?),
            false => None,
        };
        let mut region = None;
        let mut entered = None;
        let mut index_generation = 0;
        if found.is(&routes::PAGE_EVENTS)
            || found.is(&routes::PAGE_SEARCH)
            || found.is(&routes::PAGE_STOREFRONT_SEARCH)
        {
            let peer = request.extensions().get::<PeerIp>();
            let client = peer.map_or(IpAddr::V4(Ipv4Addr::UNSPECIFIED), |peer| peer.0);
            let location = app.geo.geography().locate_ip(IpPrefix::from_ip(client));
            if location.kind == LocationSource::AddressRange {
                region = location.region;
            }
            entered = cookies::location(headers).map(str::to_owned);
            index_generation = app.finder.generation();
        }
        let locale = page_locale::negotiate(uri.path(), headers);
        let texts = Texts::for_locale(locale).with_browser_country(headers);
        let catalog_generation = app.replica.catalog_cache().read().generation();
        Some(Self {
            url: url.to_owned(),
            storefront: CanonicalUrl::for_request(app, uri, headers).0,
            language: locale.tag(),
            country: texts.country().map(str::to_owned),
            region,
            location: entered,
            catalog_generation,
            index_generation,
            sale,
        })
    }
}

impl SaleState {
    /// Returns `None` for a guest with a pass, because the cached page leads to the waiting room.
    fn read(app: &App, headers: &HeaderMap, id: PerformanceId) -> Option<Self> {
        let has_pass = has_scheduled_pass(app, headers, id);
        if has_pass == Some(true) {
            return None;
        }
        let performance = app.selling.performance(id).filter(|_known| can_render_seat_map(app, id))?;
        let availability = app.replica.public_availability(&performance, app.now_ms());
        Some(Self {
            has_opened: app.now_ms() >= performance.schedule.on_sale_from_ms,
            is_sold_out: availability.is_sold_out(),
            has_tickets: availability.has_tickets(),
            is_box_office_only: app.is_box_office_only(id.partition()),
            has_waiting_room: has_pass.is_some(),
        })
    }
}
