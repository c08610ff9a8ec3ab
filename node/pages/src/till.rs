//! `/till`: the point of sale of a box office.
//!
//! The page is a shell for `assets/till/`. It bypasses the session middleware, because renewing an expired
//! token needs the account's home node, and a box office must keep selling while offline.

use askama::Template;
use axum::http::{HeaderMap, Uri, header};
use axum::response::{Html, IntoResponse, Response};
use marquee_http::{Problem, cookies};
use marquee_texts::{Language, Texts};

use super::visit::rendered;
use super::{assets, sheets};

#[derive(Template)]
#[template(path = "till.html")]
struct TillPage {
    texts: Texts,
    assets: &'static str,
    modules: Vec<&'static str>,
    sheets: [&'static str; 5],
}

/// Serves the point-of-sale page. `?lang=` overrides the language, because the form that sets the language
/// cookie needs a session.
pub(super) async fn till(uri: Uri, headers: HeaderMap) -> Result<Response, Problem> {
    let mut query = form_urlencoded::parse(uri.query().unwrap_or_default().as_bytes());
    let named = query.find_map(|(name, tag)| (name == "lang").then_some(tag));
    let chosen = named.as_deref().or_else(|| cookies::get(&headers, cookies::LANGUAGE));
    let language = Language::of_visit(&headers, chosen);
    let page = TillPage {
        texts: Texts::of(language),
        assets: assets::base(),
        modules: assets::modules("till/page.js"),
        sheets: [
            sheets::shared(),
            sheets::sheet("seat-map/map-tools.css"),
            sheets::sheet("seat-map/seat-map.css"),
            sheets::sheet("office/office.css"),
            sheets::sheet("till/till.css"),
        ],
    };
    // Receipts are fetched with the clerk's key and printed from a `blob:` frame that inherits this policy.
    // The page may connect only to this node.
    let policy = format!(
        "default-src 'self'; style-src {}; img-src 'self' data:; frame-src blob:; object-src blob:; \
         base-uri 'none'; form-action 'self'; frame-ancestors 'self'",
        sheets::sources()
    );
    let headers = [
        (header::CONTENT_SECURITY_POLICY, policy.as_str()),
        (header::CONTENT_LANGUAGE, language.tag()),
        (header::CACHE_CONTROL, "no-store"),
    ];
    Ok((headers, Html(rendered(&page)?)).into_response())
}
