//! The page on which a seller activates a connected account. The token in its URL is the only credential.

use std::sync::Arc;

use askama::Template;
use axum::{
    Router,
    extract::{Path, State},
    http::{HeaderMap, StatusCode},
    response::{IntoResponse, Redirect, Response},
    routing::get,
};
use marquee_texts::Texts;

use super::{
    approval_page::{browser_texts, is_same_origin, render_notice, secure_html_response},
    records::url_origin,
    server::ServerState,
    wire::AccountState,
};

pub(super) fn router() -> Router<Arc<ServerState>> {
    Router::new().route("/pay/accounts/{id}/{token}", get(show).post(activate))
}

#[derive(Template)]
#[template(path = "onboarding.html")]
struct OnboardingPage<'a> {
    texts: Texts,
    return_url: &'a str,
}

async fn show(
    State(shared): State<Arc<ServerState>>,
    Path((id, token)): Path<(String, String)>,
    headers: HeaderMap,
) -> Response {
    let Some(return_url) = shared.with_state(|book, _| book.onboarding_return_url(&id, &token)) else {
        return render_invalid_link(&headers);
    };
    let page = OnboardingPage { texts: browser_texts(&headers), return_url: &return_url };
    secure_html_response(StatusCode::OK, &url_origin(&return_url).unwrap_or_default(), &page)
}

async fn activate(
    State(shared): State<Arc<ServerState>>,
    Path((id, token)): Path<(String, String)>,
    headers: HeaderMap,
) -> Response {
    let return_url = shared.with_state(|book, now_ms| {
        let return_url = book.onboarding_return_url(&id, &token).filter(|_url| is_same_origin(&headers))?;
        book.set_account_status(now_ms, &id, AccountState::Ready).ok()?;
        Some(return_url)
    });
    return_url.map_or_else(|| render_invalid_link(&headers), |url| Redirect::to(&url).into_response())
}

fn render_invalid_link(headers: &HeaderMap) -> Response {
    render_notice(browser_texts(headers), StatusCode::NOT_FOUND, "bank-onboarding-invalid", "")
}
