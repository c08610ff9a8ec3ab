//! `/till`: the point of sale of a box office.
//!
//! The page is a shell for `assets/till/`. It bypasses the session middleware, because renewing an expired
//! token needs the account's home node, and a box office must keep selling while offline.

use askama::Template;
use axum::extract::State;
use axum::http::{HeaderMap, Uri, header};
use axum::response::{Html, IntoResponse, Response};
use marquee_http::App;
use marquee_http::credentials::cookies;
use marquee_services::organizations::branding::Branding;
use marquee_services::problem::Problem;
use marquee_texts::{Language, Texts};

use crate::operations::demo::is_enabled;
use crate::site::page_context::render_template;
use crate::site::{assets, style_sheets};

#[derive(Template)]
#[template(path = "box_office/till.html")]
struct TillPage {
    texts: Texts,
    site_name: String,
    is_test_mode: bool,
    is_demo: bool,
    /// This node's id, if it is a box office.
    box_office: Option<String>,
    /// Whether this node has a printer, card terminal or signer, which work only while it sells.
    has_devices: bool,
    assets: &'static str,
    modules: Vec<&'static str>,
    sheets: [&'static str; 4],
}

/// Serves the point-of-sale page. `?lang=` overrides the language, because the form that sets the language
/// cookie needs a session.
pub(crate) async fn show_till(
    State(app): State<App>,
    uri: Uri,
    headers: HeaderMap,
) -> Result<Response, Problem> {
    let mut query = form_urlencoded::parse(uri.query().unwrap_or_default().as_bytes());
    let named = query.find_map(|(name, tag)| (name == "lang").then_some(tag));
    let chosen = named.as_deref().or_else(|| cookies::get(&headers, cookies::LANGUAGE));
    let language = Language::negotiate(&headers, chosen);
    let page = TillPage {
        texts: Texts::for_language(language),
        site_name: Branding::for_site(&app.selling).name,
        is_test_mode: app.is_test_mode(),
        is_demo: is_enabled(),
        box_office: app.is_box_office().then(|| app.geo.local_node_id().to_string()),
        has_devices: !app.settings.tills.is_empty(),
        assets: assets::url_prefix(),
        modules: assets::modules_to_preload("till/page.js"),
        sheets: [
            style_sheets::shared_style_sheet(),
            style_sheets::style_sheet("seat-map/map-tools.css"),
            style_sheets::style_sheet("office/office.css"),
            style_sheets::style_sheet("till/till.css"),
        ],
    };
    // Receipts are fetched with the clerk's key and printed from a `blob:` frame that inherits this policy.
    // The page may connect only to this node.
    let policy = format!(
        "default-src 'self'; style-src {}; img-src 'self' data:; frame-src blob:; object-src blob:; \
         base-uri 'none'; form-action 'self'; frame-ancestors 'self'",
        style_sheets::csp_style_sources()
    );
    let headers = [
        (header::CONTENT_SECURITY_POLICY, policy.as_str()),
        (header::CONTENT_LANGUAGE, page.texts.tag()),
        (header::CACHE_CONTROL, "no-store"),
    ];
    Ok((headers, Html(render_template(&page)?)).into_response())
}
