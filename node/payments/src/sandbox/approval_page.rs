//! The page on which the customer approves or declines a `card_two_step` payment.
//!
//! The URL contains a token known only to the shop and the customer. To prevent CSRF and clickjacking, the
//! form contains a second token, is accepted only from the page's own origin, and cannot be framed.

use std::sync::Arc;

use askama::Template;
use axum::{
    Form, Router,
    extract::{Path, State},
    http::{HeaderMap, StatusCode, Uri, header},
    response::{Html, IntoResponse, Redirect, Response},
    routing::get,
};
use marquee_texts::{Locale, Texts};
use serde::Deserialize;

use super::{
    records::{Rejection, url_origin},
    server::ServerState,
    state::{ApprovalPageData, constant_time_eq},
    wire::IntentState,
};
use crate::currency;

pub(super) fn router() -> Router<Arc<ServerState>> {
    Router::new()
        .route("/pay/page.css", get(serve_stylesheet))
        .route("/pay/{id}/{token}", get(show).post(submit_decision))
}

async fn serve_stylesheet() -> Response {
    let headers =
        [(header::CONTENT_TYPE, "text/css; charset=utf-8"), (header::CACHE_CONTROL, "max-age=3600")];
    (headers, include_str!("page.css")).into_response()
}

async fn show(
    State(shared): State<Arc<ServerState>>,
    Path((id, token)): Path<(String, String)>,
    headers: HeaderMap,
) -> Response {
    let texts = browser_texts(&headers);
    let page = shared.with_state(|book, _| {
        let page = book.approval_page(&id, &token)?;
        Ok::<_, Rejection>((page, book.page_secret("form", &id)?))
    });
    match page {
        Ok((page, form_token)) => render(texts, &page, form_token),
        Err(_) => render_not_found(texts),
    }
}

#[derive(Deserialize)]
struct DecisionForm {
    form_token: String,
    decision: ApprovalChoice,
}

#[derive(Clone, Copy, Deserialize, PartialEq, Eq)]
#[serde(rename_all = "snake_case")]
enum ApprovalChoice {
    Approve,
    Decline,
}

async fn submit_decision(
    State(shared): State<Arc<ServerState>>,
    Path((id, token)): Path<(String, String)>,
    headers: HeaderMap,
    Form(form): Form<DecisionForm>,
) -> Response {
    let outcome = shared.with_state(|book, now_ms| {
        let page = book.approval_page(&id, &token)?;
        let genuine = constant_time_eq(form.form_token.as_bytes(), book.page_secret("form", &id)?.as_bytes());
        if !genuine || !is_same_origin(&headers) {
            return Ok(None);
        }
        // After a second click or on a stale page, the payment has already settled. Nothing changes, and the
        // shop's page shows the result.
        match book.complete(now_ms, &id, form.decision == ApprovalChoice::Approve) {
            Ok(_) | Err(Rejection::NotOpen) => Ok(Some(page.return_url)),
            Err(other) => Err(other),
        }
    });
    match outcome {
        Ok(Some(return_url)) => Redirect::to(&return_url).into_response(),
        Ok(None) => render_notice(
            browser_texts(&headers),
            StatusCode::FORBIDDEN,
            "bank-foreign",
            "bank-foreign-words",
        ),
        Err(_) => render_not_found(browser_texts(&headers)),
    }
}

/// Returns whether the form was submitted from this origin. A request with neither `Sec-Fetch-Site` nor
/// `Origin` is accepted: it does not come from a browser, so the form token is sufficient.
pub(super) fn is_same_origin(headers: &HeaderMap) -> bool {
    let text = |name: &str| headers.get(name).and_then(|value| value.to_str().ok());
    if let Some(site) = text("sec-fetch-site") {
        return site == "same-origin";
    }
    match text("origin") {
        Some(origin) => {
            let uri: Option<Uri> = origin.parse().ok();
            uri.and_then(|uri| uri.authority().map(ToString::to_string)).as_deref() == text("host")
        }
        None => true,
    }
}

#[derive(Template)]
#[template(path = "bank.html")]
struct ApprovalPage<'a> {
    texts: Texts,
    /// The translation keys of the title and text.
    title: &'a str,
    text: &'a str,
    payment: Option<PaymentDetails<'a>>,
}

struct PaymentDetails<'a> {
    amount: String,
    order: &'a str,
    shop: &'a str,
    open: bool,
    form_token: String,
    return_url: &'a str,
}

fn render(texts: Texts, page: &ApprovalPageData, form_token: String) -> Response {
    let intent = &page.intent;
    let (title, text, open) = match intent.status {
        IntentState::RequiresAction => ("bank-requires-action", "", true),
        IntentState::Succeeded | IntentState::RequiresCapture => {
            ("bank-succeeded", "bank-succeeded-words", false)
        }
        IntentState::Failed => ("bank-failed", "bank-failed-words", false),
        IntentState::Canceled => ("bank-cancelled", "bank-cancelled-words", false),
        IntentState::Processing => ("bank-under-way", "bank-under-way-words", false),
    };
    // The return URL was validated when the intent was created, so it has an origin. Without one, the browser
    // would block the redirect.
    let shop = url_origin(&page.return_url).unwrap_or_default();
    let payment = PaymentDetails {
        amount: currency::format_amount(intent.amount_minor, &intent.currency),
        order: &intent.order,
        shop: shop.split_once("://").map_or("", |(_, host)| host),
        open,
        form_token,
        return_url: &page.return_url,
    };
    secure_html_response(StatusCode::OK, &shop, &ApprovalPage { texts, title, text, payment: Some(payment) })
}

fn render_not_found(texts: Texts) -> Response {
    render_notice(texts, StatusCode::NOT_FOUND, "bank-unknown", "bank-unknown-words")
}

pub(super) fn render_notice(texts: Texts, status: StatusCode, title: &str, text: &str) -> Response {
    secure_html_response(status, "", &ApprovalPage { texts, title, text, payment: None })
}

/// Selects the browser's language. Like a real bank, the page does not know the language chosen in the shop.
pub(super) fn browser_texts(headers: &HeaderMap) -> Texts {
    Texts::for_locale(Locale::negotiate(headers, None))
}

/// Renders a page with security headers. Chrome also applies `form-action` to the *redirect* after a form, so
/// the policy includes the shop's origin.
pub(super) fn secure_html_response(status: StatusCode, shop_origin: &str, page: &impl Template) -> Response {
    let policy = format!(
        "default-src 'none'; style-src 'self'; form-action 'self' {shop_origin}; base-uri 'none'; frame-ancestors 'none'"
    );
    let Ok(html) = page.render() else {
        return StatusCode::INTERNAL_SERVER_ERROR.into_response();
    };
    let headers = [
        (header::CONTENT_SECURITY_POLICY, policy.as_str()),
        (header::CACHE_CONTROL, "no-store"),
        // With `no-referrer`, the browser would submit the form with `Origin: null`, which fails the
        // same-origin check.
        (header::REFERRER_POLICY, "same-origin"),
        (header::VARY, "accept-language"),
        (header::X_CONTENT_TYPE_OPTIONS, "nosniff"),
        (header::X_FRAME_OPTIONS, "DENY"),
    ];
    (status, headers, Html(html)).into_response()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn form_is_accepted_only_from_same_origin() {
        let taken = |pairs: &[(&'static str, &str)]| {
            let headers = pairs
                .iter()
                .map(|(name, value)| (axum::http::HeaderName::from_static(name), value.parse().unwrap()));
            is_same_origin(&headers.collect())
        };
        assert!(taken(&[]));
        assert!(taken(&[("sec-fetch-site", "same-origin"), ("origin", "null")]));
        assert!(!taken(&[("sec-fetch-site", "cross-site")]));
        assert!(!taken(&[("sec-fetch-site", "same-site")]));
        assert!(taken(&[("origin", "http://127.0.0.1:8081"), ("host", "127.0.0.1:8081")]));
        assert!(!taken(&[("origin", "http://evil.example"), ("host", "127.0.0.1:8081")]));
        assert!(!taken(&[("origin", "null"), ("host", "127.0.0.1:8081")]));
    }
}
