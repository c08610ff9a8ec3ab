//! The sandbox's embeddable payment form: a script for the shop's page, and a card form in an iframe served
//! by the sandbox.
//!
//! The token it returns is the name of a test card. Any site may embed it, because no real money is involved.

use askama::Template;
use axum::{
    Router,
    extract::Query,
    http::{HeaderMap, StatusCode, header},
    response::{Html, IntoResponse, Response},
    routing::get,
};
use marquee_texts::{Locale, Texts};
use serde::Deserialize;

/// A test card offered in the form.
struct TestCard {
    number: &'static str,
    method: &'static str,
    /// The translation keys of the card's name and description.
    name: &'static str,
    hint: &'static str,
}

const fn test_card(
    number: &'static str,
    method: &'static str,
    name: &'static str,
    hint: &'static str,
) -> TestCard {
    TestCard { number, method, name, hint }
}

/// The test cards that the form offers. Their numbers are not real, but pass the Luhn check.
const TEST_CARDS: &[TestCard] = &[
    test_card("4242424242424242", "card_ok", "card-ok", "card-ok-hint"),
    test_card("4000002760003184", "card_two_step", "card-two-step", "card-two-step-hint"),
    test_card("4000000000000002", "card_declined", "card-declined", "card-declined-hint"),
    test_card("4000000000003410", "card_slow", "card-slow", "card-slow-hint"),
    test_card("4000000000009805", "card_late", "card-late", "card-late-hint"),
    test_card("4000000000002230", "card_twice", "card-twice", "card-twice-hint"),
    test_card("4000000000005076", "card_lost", "card-lost", "card-lost-hint"),
];

pub(super) fn router<S: Clone + Send + Sync + 'static>() -> Router<S> {
    Router::new()
        .route(
            "/form.js",
            get(async || static_file_response("text/javascript; charset=utf-8", include_str!("form.js"))),
        )
        .route(
            "/form/card.js",
            get(async || static_file_response("text/javascript; charset=utf-8", include_str!("card.js"))),
        )
        .route(
            "/form/card.css",
            get(async || static_file_response("text/css; charset=utf-8", include_str!("card.css"))),
        )
        .route("/form", get(show_card_form))
}

fn static_file_response(kind: &'static str, text: &'static str) -> Response {
    let headers = [
        (header::CONTENT_TYPE, kind),
        (header::CACHE_CONTROL, "max-age=3600"),
        (header::X_CONTENT_TYPE_OPTIONS, "nosniff"),
    ];
    (headers, text).into_response()
}

#[derive(Deserialize)]
struct CardFormParams {
    lang: Option<String>,
}

#[derive(Template)]
#[template(path = "card.html")]
struct CardForm {
    texts: Texts,
    cards: &'static [TestCard],
}

async fn show_card_form(Query(asked): Query<CardFormParams>, headers: HeaderMap) -> Response {
    let texts = Texts::for_locale(Locale::negotiate(&headers, asked.lang.as_deref()));
    let Ok(html) = (CardForm { texts, cards: TEST_CARDS }).render() else {
        return StatusCode::INTERNAL_SERVER_ERROR.into_response();
    };
    let headers = [
        (
            header::CONTENT_SECURITY_POLICY,
            "default-src 'none'; script-src 'self'; style-src 'self'; base-uri 'none'",
        ),
        (header::CACHE_CONTROL, "no-store"),
        (header::REFERRER_POLICY, "no-referrer"),
        (header::VARY, "accept-language"),
        (header::X_CONTENT_TYPE_OPTIONS, "nosniff"),
    ];
    (headers, Html(html)).into_response()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sandbox::records::TestCardKind;

    #[test]
    fn each_card_passes_luhn_check_and_is_known() {
        for card in TEST_CARDS {
            let sum: u32 = (card.number.bytes().rev().enumerate())
                .map(|(place, digit)| u32::from(digit - b'0') * if place % 2 == 1 { 2 } else { 1 })
                .map(|value| value / 10 + value % 10)
                .sum();
            assert_eq!(sum % 10, 0, "{}", card.number);
            assert!(TestCardKind::parse(card.method).is_some(), "{}", card.method);
        }
    }
}
