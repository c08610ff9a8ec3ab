//! A form that is submitted again, with the cookies of the first attempt, gets the first outcome.
//!
//! [`Browser::submit`] sends every accepted form twice unless its row in `decisions/routes.txt` has
//! `replay never`. The calling test then sees any second effect.

use std::collections::BTreeMap;

use axum::http::Method;
use http_body_util::Full;
use marquee_http::routes;
use marquee_http::routing::find_route;
use marquee_state::accounts::Role;
use serde_json::json;

use crate::back_office::{expect_redirect, organizer_browser, signed_in_browser};
use crate::checkout::page::add_performance;
use crate::decisions::route_table::{ROWS, Replay, TABLE};
use crate::fixtures::sales_fixture::{STRANGER, SalesFixture};
use crate::fixtures::test_node::{TestResponse, build_request};
use crate::operations::administration::create_and_sign_in;
use crate::web::pages::{Browser, body_text, field_value};

/// Returns whether the form was accepted and must get the same outcome again.
pub(crate) fn must_replay(url: &str, first: &TestResponse) -> bool {
    let route = find_route(&Method::POST, url.split(['?', '#']).next().unwrap()).map(|found| found.route);
    // The checkout responds with 200 when it asks the buyer to confirm a new total.
    let is_checkout = route.is_some_and(|route| route.path == routes::PAGE_CHECKOUT_POST.path);
    let is_accepted = first.status == 303 || (first.status == 200 && !is_checkout);
    let is_exempt =
        |index| ROWS.iter().any(|row| row.route.index == index && row.replay == Some(Replay::Never));
    is_accepted && route.is_some_and(|route| !is_exempt(route.index))
}

/// Asserts that both responses have the same status, redirect and cookies.
pub(crate) fn assert_same_outcome(url: &str, first: &TestResponse, second: &TestResponse) {
    let [expected, actual] =
        [first, second].map(|response| (response.status, response.header("location"), cookies(response)));
    assert_eq!(
        actual,
        expected,
        "the form at {url} got another outcome when repeated: {}",
        body_text(second)
    );
}

fn cookies(response: &TestResponse) -> BTreeMap<&str, &str> {
    let lines = response.headers.get_all("set-cookie").iter();
    let cookies = lines.filter_map(|line| line.to_str().ok()?.split(';').next()?.split_once('='));
    // These values contain the time at which they were issued.
    let is_dated = |name: &str| {
        ["marquee_access", "marquee_queue_", "marquee_pass_"].iter().any(|start| name.starts_with(start))
    };
    cookies.map(|(name, value)| (name, if is_dated(name) { "" } else { value })).collect()
}

#[test]
fn every_form_is_listed() {
    let mut wrong = Vec::new();
    for row in ROWS.iter() {
        let is_form = row.route.method == Method::POST && !row.route.path.starts_with("/v1/");
        if is_form != row.replay.is_some() {
            wrong.push(row.name());
        }
    }
    assert!(wrong.is_empty(), "submit each new form in a test, and update `replay` in {TABLE} for {wrong:?}");
}

#[tokio::test]
async fn staff_exchange_an_order_and_change_its_buyer() {
    let show = Box::pin(SalesFixture::open()).await;
    let agent = signed_in_browser(&show.house, STRANGER, &[Role::Support]);
    for (seat, root, mut staff) in [(0, "organizer", organizer_browser(&show.house)), (1, "support", agent)] {
        let old = show.book(&show.hold(&[seat]).await, "card_ok").await.json();
        let path = format!("/{root}/orders/{}/exchange", old["id"].as_str().unwrap());
        let form = staff.get(&path).await;
        let target = show.other_performance.to_string();
        let held = staff.submit(&form, &path, &[("ticket", "0"), ("performance", &target)]).await;
        let review = staff.follow(&held).await;
        let order =
            expect_redirect(&staff.submit(&review, &path, &[("hold", &field_value(&review, "hold"))]).await);
        assert!(!path.starts_with(&order), "the redirect leads to the new order");

        let path = format!("{order}/buyer");
        let [name, email, kind, reason] =
            [("name", "Bo"), ("email", "bo@example.com"), ("kind", "handover"), ("reason", "Gift")];
        let form = staff.get(&path).await;
        let review = staff.submit(&form, &path, &[name, email, kind, reason]).await;
        expect_redirect(
            &staff
                .submit(&review, &path, &[name, email, kind, reason, ("seen", &field_value(&review, "seen"))])
                .await,
        );
    }
    show.close().await;
}

#[tokio::test]
async fn a_customer_follows_an_event_and_exchanges_a_ticket() {
    let show = Box::pin(SalesFixture::without_webhooks()).await;
    let mut browser = Browser::new(&show.house);
    let token = create_and_sign_in(&show.house, "ann@example.com", None).await;
    browser.cookies.insert("marquee_access".to_owned(), token);
    let event = show.event.to_string();
    let back = ("back", "/");
    let page = browser.get(&format!("/events/{event}")).await;
    for path in [format!("/events/{event}/follow"), "/account/following".to_owned()] {
        expect_redirect(
            &browser.submit(&page, &path, &[("kind", "event"), ("id", &event), ("follow", "on"), back]).await,
        );
    }
    for edit in ["add", "share"] {
        expect_redirect(
            &browser
                .submit(
                    &page,
                    "/account/lists",
                    &[("list", "Summer"), ("edit", edit), ("event", &event), back],
                )
                .await,
        );
    }

    let seats = add_performance(&show, &json!({"allows_exchange": true})).await;
    let page = browser.get(&seats).await;
    let held = browser.submit(&page, &format!("{seats}/hold"), &[("quantity", "1")]).await;
    let page = browser.follow(&held).await;
    let changes = format!("{}/changes", held.header("location"));
    assert_eq!(browser.submit(&page, &changes, &[]).await.status, 200);
    let paid = browser.submit(&page, held.header("location"), &[("method", "card_ok")]).await;
    let path = format!("{}/exchange", expect_redirect(&paid));
    let page = browser.get(&path).await;
    let target = show.other_performance.to_string();
    let held = browser.submit(&page, &path, &[("ticket", "0"), ("performance", &target)]).await;
    let page = browser.follow(&held).await;
    expect_redirect(&browser.submit(&page, held.header("location"), &[("method", "card_ok")]).await);
    show.close().await;
}

#[tokio::test]
async fn a_form_without_a_request_field_uses_the_key_of_the_forwarding_node() {
    let show = Box::pin(SalesFixture::open()).await;
    let send = |key| {
        let request = build_request("POST", &format!("/performances/{}/hold", show.performance));
        let request = request.header("cookie", "marquee_guest=x").header("idempotency-key", key);
        show.house.send(request.body(Full::from("quantity=1")).unwrap())
    };
    let first = expect_redirect(&send("node-1").await);
    assert_eq!(expect_redirect(&send("node-1").await), first);
    assert_ne!(expect_redirect(&send("node-2").await), first);
    show.close().await;
}

#[tokio::test]
async fn a_forwarded_form_of_a_new_guest_gets_the_same_hold_and_cookie_again() {
    let show = Box::pin(SalesFixture::open()).await;
    let path = format!("/performances/{}/hold", show.performance);
    let send = |key: &str| {
        let request = build_request("POST", &path).header("idempotency-key", key);
        show.house.send(request.body(Full::from("quantity=1&request=shared")).unwrap())
    };
    let [key, other_key] = [1, 2].map(|number| format!("node-{number:032x}"));
    let first = send(&key).await;
    assert_same_outcome(&path, &first, &send(&key).await);
    assert_ne!(expect_redirect(&send(&other_key).await), expect_redirect(&first));
    // Two clients may choose the same key of their own.
    assert_ne!(
        cookies(&send("node-1").await)["marquee_guest"],
        cookies(&send("node-1").await)["marquee_guest"]
    );
    show.close().await;
}
