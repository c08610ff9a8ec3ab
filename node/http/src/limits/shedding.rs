//! Rejects the requests that an overloaded node gives up.
//!
//! Only the node that receives a request from the client rejects it, before anything is forwarded or logged. A
//! rejection therefore never hides an attempt that took effect, and leaves the idempotency key unused. New holds
//! are not rejected here: only the venue's leader can give their buyers a place in the waiting room.

use axum::extract::Request;
use axum::http::request::Parts;
use axum::http::{HeaderMap, header};
use axum::response::{Html, IntoResponse, Response};
use marquee_cluster::load::{GaugeGuard, LoadShedder, WorkClass};
use marquee_ledger::HoldId;
use marquee_services::problem::{Problem, kinds};
use marquee_texts::{Locale, Texts};

use crate::credentials::cookies;
use crate::routing::{Route, RouteMatch, Shedding, find_route};
use crate::{App, routes};

/// The body of a rejected request is read up to this size, so that its connection stays usable. A new connection
/// would cost more than the request.
const DRAINED_BYTES_MAX: usize = 16 << 10;

/// The asset route serves the current file under any hash.
const STYLE_SHEET_LINK: &str = r#"<link rel="stylesheet" href="/assets/current/site.css">"#;
/// Returns to the checkout once the venue responds.
const CHECKOUT_SCRIPT: &str = r#"<script type="module" src="/assets/current/checkout-outage.js"></script>"#;

/// Returns the class of a request that the node must [`reject`].
pub(crate) fn class_to_shed(load: &LoadShedder, route: Option<&Route>) -> Option<WorkClass> {
    let class = route.filter(|_route| load.is_shedding(WorkClass::Browsing))?.work_class()?;
    (class != WorkClass::NewHolds && load.is_shedding(class)).then_some(class)
}

/// Counts a hold or checkout as in flight until the guard is dropped. Checkouts count because every admitted hold
/// becomes one, and they cannot be rejected later.
///
/// Call it only on the node that runs the handler, or an unreachable leader would throttle all other venues.
pub(crate) fn count_purchase(load: &LoadShedder, route: &Route) -> Option<GaugeGuard> {
    matches!(route.policy().shedding, Shedding::Hold | Shedding::Order).then(|| load.purchases.enter())
}

/// Responds with 503: a problem document for the API, and otherwise a page that needs no session or template.
pub(crate) async fn reject(app: &App, class: WorkClass, route: Option<&Route>, request: Request) -> Response {
    app.replica.context().load.record_rejection(class);
    let (parts, body) = request.into_parts();
    // If the body is larger or incomplete, the connection closes after the response.
    _ = axum::body::to_bytes(body, DRAINED_BYTES_MAX).await;
    if route.is_some_and(Route::is_api) {
        return Problem::overloaded().into_response();
    }
    // A style sheet would cost the overloaded node another request.
    plain_page(Problem::overloaded(), &parts.headers, "")
}

/// Responds to a request that failed before it had a session. A rate-limited browser gets a page.
pub(crate) fn page_rejection(problem: Problem, request: &HeaderMap) -> Response {
    if problem.code() == kinds::RATE_LIMITED.code && accepts_html(request) {
        plain_page(problem, request, STYLE_SHEET_LINK)
    } else {
        problem.into_response()
    }
}

/// Gives a browser a page for a problem that the dispatcher reports, because no page handler has seen the request.
pub(crate) fn unreachable_page(problem: Problem, request: &Parts) -> Response {
    let page = find_route(&request.method, request.uri.path())
        .filter(|found| !found.route.is_api() && accepts_html(&request.headers));
    let Some(found) = page else { return problem.into_response() };
    match checkout_url(found) {
        Some(url) if problem.status().is_server_error() => {
            checkout_page(problem, &request.headers, &url, found.is(&routes::PAGE_CHECKOUT_POST))
        }
        Some(_) | None => plain_page(problem, &request.headers, STYLE_SHEET_LINK),
    }
}

/// Returns the relative URL of the checkout that a request belongs to, if any.
fn checkout_url(found: RouteMatch<'_>) -> Option<String> {
    if found.is(&routes::PAGE_CHECKOUT) {
        // The empty URL keeps the query, which can have a payment link's token.
        return Some(String::new());
    }
    let hold: HoldId = found.id?.parse().ok()?;
    found.route.path.starts_with(routes::PAGE_CHECKOUT.path).then(|| format!("/checkout/{hold}"))
}

/// Renders a problem as a page that leads back to the checkout at `url`. It never resends the form.
fn checkout_page(problem: Problem, request: &HeaderMap, url: &str, is_payment: bool) -> Response {
    let texts = request_texts(request);
    // Only this problem is reported before the request is forwarded. After any other, an order may exist.
    let advice = if is_payment && problem.code() == kinds::VENUE_OFFLINE.code {
        escaped_text(texts, "checkout-outage-not-charged")
    } else {
        escaped_text(texts, &format!("problem-{}-words", problem.code()))
    };
    let body = format!(
        "<p>{advice}</p><p data-continues hidden>{}</p><p><a class=\"button\" href=\"{url}\" data-checkout>{}</a></p>",
        escaped_text(texts, "checkout-outage-continues"),
        escaped_text(texts, "checkout-outage-return"),
    );
    render_page(problem, texts, &[STYLE_SHEET_LINK, CHECKOUT_SCRIPT].concat(), &body)
}

fn accepts_html(request: &HeaderMap) -> bool {
    let accept = request.get(header::ACCEPT).and_then(|accept| accept.to_str().ok());
    accept.is_some_and(|accept| accept.contains("text/html"))
}

/// Renders a problem as a page, with the HTML in `head` added to its head.
fn plain_page(problem: Problem, request: &HeaderMap, head: &str) -> Response {
    let texts = request_texts(request);
    let advice = escaped_text(texts, &format!("problem-{}-words", problem.code()));
    render_page(problem, texts, head, &format!("<p>{advice}</p>"))
}

fn request_texts(request: &HeaderMap) -> Texts {
    Texts::for_locale(Locale::negotiate(request, cookies::get(request, cookies::LANGUAGE)))
}

fn escaped_text(texts: Texts, key: &str) -> String {
    texts.t(key).replace('&', "&amp;").replace('<', "&lt;")
}

/// `body` is the HTML below the problem's title.
fn render_page(problem: Problem, texts: Texts, head: &str, body: &str) -> Response {
    let code = problem.code();
    let title = escaped_text(texts, &format!("problem-{code}"));
    let page = format!(
        "<!doctype html><html lang=\"{}\"><meta charset=\"utf-8\">\
         <meta name=\"viewport\" content=\"width=device-width, initial-scale=1\">\
         <meta name=\"color-scheme\" content=\"light dark\"><title>{title}</title>{head}\
         <main class=\"narrow stack\" data-code=\"{code}\"><h1>{title}</h1>{body}</main></html>",
        texts.tag()
    );
    let (mut parts, _document) = problem.into_response().into_parts();
    parts.headers.remove(header::CONTENT_TYPE);
    (parts, Html(page)).into_response()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn holds_and_checkouts_are_counted_but_never_rejected_on_arrival() {
        let load = LoadShedder::default();
        load.set_purchase_limit(1);
        load.shed_up_to(Some(WorkClass::NewHolds));
        assert_eq!(class_to_shed(&load, Some(&routes::PERFORMANCE_HOLDS)), None);
        assert_eq!(class_to_shed(&load, Some(&routes::BOOKINGS)), None);
        let checkout = count_purchase(&load, &routes::BOOKINGS);
        assert!(!load.is_over_purchase_limit());
        let _hold = count_purchase(&load, &routes::PERFORMANCE_HOLDS);
        assert!(load.is_over_purchase_limit());
        let turned_away = load.turned_away.enter();
        assert!(!load.is_over_purchase_limit());
        drop((turned_away, checkout));
        assert!(!load.is_over_purchase_limit());
    }
}
