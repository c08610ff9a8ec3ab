//! `/docs`: the API reference. The viewer Scalar shows the OpenAPI document, and the page itself lists the problem
//! codes, so that an error's `type` opens its entry without scripts.

pub(crate) mod descriptions;

use std::sync::LazyLock;

use axum::http::{HeaderMap, HeaderValue, header};
use axum::response::Response;
use bytes::Bytes;
use marquee_http::extract::{ETag, IfNoneMatch};
use marquee_http::responses::precompressed::CachedBody;
use marquee_services::problem::{Problem, kinds};

/// The viewer creates its style sheets at run time. It can load from and connect to this node only.
const POLICY: HeaderValue = HeaderValue::from_static(
    "default-src 'self'; base-uri 'none'; frame-ancestors 'none'; form-action 'none'; \
     style-src 'self' 'unsafe-inline'; img-src 'self' data: blob:; object-src 'none'",
);

pub(super) async fn serve_page(has: IfNoneMatch, headers: HeaderMap) -> Result<Response, Problem> {
    static PAGE: LazyLock<CachedBody> = LazyLock::new(|| {
        let html = include_str!("page.html").replace("<!--problems-->", &render_problem_codes());
        cached(html, "text/html; charset=utf-8").with_header(Some((header::CONTENT_SECURITY_POLICY, POLICY)))
    });
    respond(&PAGE, &has, &headers).await
}

pub(super) async fn serve_style(has: IfNoneMatch, headers: HeaderMap) -> Result<Response, Problem> {
    static STYLE: LazyLock<CachedBody> =
        LazyLock::new(|| cached(include_str!("style.css"), "text/css; charset=utf-8"));
    respond(&STYLE, &has, &headers).await
}

/// Serves the script that configures the viewer, followed by the viewer itself.
pub(super) async fn serve_viewer(has: IfNoneMatch, headers: HeaderMap) -> Result<Response, Problem> {
    static VIEWER: LazyLock<Option<CachedBody>> = LazyLock::new(|| {
        let viewer = scalar_api_reference::get_asset("scalar.js")?;
        let script = [include_bytes!("start.js").as_slice(), viewer.as_slice()].concat();
        Some(cached(script, "text/javascript; charset=utf-8"))
    });
    // A debug build reads the viewer from Cargo's cache, which may have been deleted.
    let viewer = VIEWER.as_ref().ok_or_else(|| Problem::new(kinds::NOT_FOUND))?;
    respond(viewer, &has, &headers).await
}

/// Prepares a file that changes only with the release.
pub(super) fn cached(bytes: impl Into<Bytes>, content_type: &'static str) -> CachedBody {
    let bytes = bytes.into();
    CachedBody::new(ETag::from_parts(&[&bytes]), bytes).with_content_type(content_type).with_default_level()
}

pub(super) async fn respond(
    file: &CachedBody,
    has: &IfNoneMatch,
    headers: &HeaderMap,
) -> Result<Response, Problem> {
    file.respond(has, headers, HeaderValue::from_static("public, max-age=60")).await
}

fn render_problem_codes() -> String {
    let entries = kinds::ALL.iter().map(|kind| {
        let text = format!("{}. {}", kind.title, kind.advice).replace('&', "&amp;").replace('<', "&lt;");
        format!("<dt id=\"problem-{0}\"><code>{0}</code> {1}</dt><dd>{text}</dd>", kind.code, kind.status)
    });
    entries.collect::<Vec<_>>().join("\n")
}
