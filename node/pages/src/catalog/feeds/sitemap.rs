//! Sitemaps and `robots.txt`. Sitemap parts are streamed. They list canonical URLs, and so omit the sellers that have
//! another host. They also omit past events.
//!
//! A sitemap may only list URLs at or below its own directory, so all parts are at the root. They are also
//! served under `/sitemap/0` and so on, for search engines that have stored those URLs.

use std::collections::BTreeSet;
use std::fmt::Write;
use std::sync::Arc;

use axum::extract::{Path, State};
use axum::response::Response;
use marquee_formats::timestamps::format_timestamp;
use marquee_http::extract::CanonicalUrl;
use marquee_http::responses::streaming;
use marquee_http::responses::streaming::HeaderFooter;
use marquee_http::routing::RouteFlag;
use marquee_http::{App, routes};
use marquee_ledger::OrganizationId;
use marquee_services::organizations::storefronts::{Shop, event_url};
use marquee_services::problem::{Problem, kinds};
use marquee_state::catalog::entity::Event;

use super::cacheable_response;

/// Events per part. Each can add its storefront's URL, and the protocol allows 50,000 URLs.
const EVENTS_PER_PART: usize = 20_000;
/// URLs per streamed batch.
const BATCH_SIZE: usize = 250;

/// Serves the sitemap index.
pub(crate) async fn serve_sitemap_index(State(app): State<App>, shop: Shop, front: CanonicalUrl) -> Response {
    let now_ms = app.now_ms();
    let events = app.replica.catalog_cache().read().current_listed_events_of(shop.seller(), now_ms).count();
    let mut text = xml_header("sitemapindex");
    for part in 0..events.div_ceil(EVENTS_PER_PART).max(1) {
        _ = write!(text, "<sitemap><loc>{}/sitemap-{part}.xml</loc></sitemap>", front.0);
    }
    text.push_str("</sitemapindex>");
    cacheable_response("application/xml; charset=utf-8", text)
}

/// Serves one part of the sitemap. Part 0 also lists the pages that belong to no event.
pub(crate) async fn serve_sitemap_part(
    State(app): State<App>,
    shop: Shop,
    front: CanonicalUrl,
    Path(part): Path<String>,
) -> Result<Response, Problem> {
    let nothing = || Problem::new(kinds::NOT_FOUND);
    let part = part.strip_suffix(".xml").unwrap_or(&part);
    let part: usize = part.parse().map_err(|_no_number| nothing())?;
    let events: Vec<Arc<Event>> = {
        let now_ms = app.now_ms();
        let catalog = app.replica.catalog_cache().read();
        let events = catalog.current_listed_events_of(shop.seller(), now_ms);
        events.skip(part.saturating_mul(EVENTS_PER_PART)).take(EVENTS_PER_PART).cloned().collect()
    };
    if events.is_empty() && part > 0 {
        return Err(nothing());
    }
    let root = format!("{}/", front.0);
    let mut pages = BTreeSet::<String>::new();
    if part == 0 {
        pages.extend([root.clone(), format!("{root}help")]);
    }
    let owners: BTreeSet<_> = events.iter().map(|event| event.stamp.owner).collect();
    for owner in owners.into_iter().filter(|_owner| shop.seller().is_none()) {
        let storefront = Shop::of_seller(&app.replica, OrganizationId::from_owner(owner));
        pages.insert(storefront.canonical_url(&app.replica, &front.0, &storefront.path("/")));
    }
    let mut text = xml_header("urlset");
    for url in pages.iter().filter(|url| url.starts_with(&root)) {
        _ = write!(text, "<url><loc>{url}</loc></url>");
    }
    let write = move |events: Vec<Arc<Event>>| {
        let mut piece = String::new();
        for event in events {
            let url = event_url(&app.replica, &front.0, &event);
            let updated = format_timestamp(event.stamp.updated_ms);
            if url.starts_with(&root) {
                _ = write!(piece, "<url><loc>{url}</loc><lastmod>{updated}</lastmod></url>");
            }
        }
        Ok(piece)
    };
    let ends = HeaderFooter { head: text, foot: "</urlset>".to_owned() };
    let body = streaming::streamed_body(ends, streaming::stream_batches(events, BATCH_SIZE), write);
    Ok(cacheable_response("application/xml; charset=utf-8", body))
}

/// Serves `robots.txt`, which disallows every top-level path without an indexed route.
pub(crate) async fn serve_robots_txt(front: CanonicalUrl) -> Response {
    let mut text = String::from("User-agent: *\n");
    let reads = routes::ALL.iter().filter(|route| route.method.is_safe());
    let mut roots: BTreeSet<_> = reads.filter_map(|route| route.path.split('/').nth(1)).collect();
    for route in routes::ALL.iter().filter(|route| route.has(RouteFlag::Indexed)) {
        // A rule matches every path that starts with it, also within a segment.
        roots.retain(|root| !route.path.trim_start_matches('/').starts_with(root));
    }
    for root in roots {
        _ = writeln!(text, "Disallow: /{root}");
    }
    _ = writeln!(text, "Sitemap: {}/sitemap.xml", front.0);
    cacheable_response("text/plain; charset=utf-8", text)
}

fn xml_header(element: &str) -> String {
    format!(
        "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n\
         <{element} xmlns=\"http://www.sitemaps.org/schemas/sitemap/0.9\">"
    )
}
