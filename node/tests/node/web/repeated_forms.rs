//! A form that is submitted again, with the cookies of the first attempt, gets the first outcome.
//!
//! [`Browser::submit`] sends every accepted form twice unless its route is listed in
//! [`NOT_REPLAYED`]. The calling test then sees any second effect.

use std::collections::{BTreeMap, BTreeSet};

use axum::http::Method;
use http_body_util::Full;
use marquee_node::accounts::Role;
use marquee_node::http::routes;
use marquee_node::http::routing::find_route;
use serde_json::json;

use crate::cluster::administration::create_and_sign_in;
use crate::fixtures::sales_fixture::{STRANGER, SalesFixture};
use crate::fixtures::test_node::{TestResponse, build_request};
use crate::organizer::{expect_redirect, organizer_browser, signed_in_browser};
use crate::selling::checkout_page::add_performance;
use crate::web::pages::{Browser, body_text, field_value};

/// Forms that some test submits successfully with `Browser::submit`.
const REPLAYED: &[&str] = &[
    "/account/address/letter",
    "/account/following",
    "/account/lists",
    "/account/notifications/choices",
    "/account/notifications/read",
    "/account/phone",
    "/account/phone/removal",
    "/account/preferences",
    "/account/two-factor",
    "/bookings",
    "/bookings/{id}/attendees",
    "/bookings/{id}/cancel",
    "/bookings/{id}/coming",
    "/bookings/{id}/consent-withdrawal",
    "/bookings/{id}/documents",
    "/bookings/{id}/email",
    "/bookings/{id}/exchange",
    "/bookings/{id}/letters",
    "/bookings/{id}/tickets/{index}/call-back",
    "/bookings/{id}/tickets/{index}/transfer",
    "/bookings/{id}/withdrawal",
    "/checkout/{id}",
    "/checkout/{id}/changes",
    "/checkout/{id}/extension",
    "/confirm-email/{token}",
    "/conversations/new",
    "/conversations/{id}",
    "/events/{id}/follow",
    "/events/{id}/review",
    "/find-bookings",
    "/forgotten-password",
    "/invitations/{token}",
    "/language",
    "/letters/{token}",
    "/operator/organizations",
    "/operator/repair",
    "/operator/seller-payments",
    "/operator/site",
    "/organizer/account-mapping",
    "/organizer/packages/new",
    "/organizer/packages/{id}",
    "/organizer/packages/{id}/renewals",
    "/organizer/packages/{id}/renewals/{renewal}/customer",
    "/packages/{id}/renewal",
    "/packages/{id}/seats",
    "/organizer/accounting/statement-entries",
    "/organizer/api-keys",
    "/organizer/calendar",
    "/organizer/customers/{id}/email",
    "/organizer/customers/{id}/erasure",
    "/organizer/customers/{id}/merge",
    "/organizer/customers/{id}/move",
    "/organizer/drafts",
    "/organizer/events/new",
    "/organizer/events/new-standing",
    "/organizer/events/{id}/bulk-edit",
    "/organizer/events/{id}/duplication",
    "/organizer/events/{id}/edit",
    "/organizer/events/{id}/messages",
    "/organizer/events/{id}/performances/new",
    "/organizer/events/{id}/promo-codes",
    "/organizer/events/{id}/series",
    "/organizer/events/{id}/terms",
    "/organizer/gift-cards",
    "/organizer/gift-cards/{id}",
    "/organizer/halls/{id}/capacity",
    "/organizer/host-name",
    "/organizer/invoicing",
    "/organizer/orders/{id}/answers",
    "/organizer/orders/{id}/attendees",
    "/organizer/orders/{id}/buyer",
    "/organizer/orders/{id}/consent-withdrawal",
    "/organizer/orders/{id}/customer",
    "/organizer/orders/{id}/exchange",
    "/organizer/orders/{id}/letters",
    "/organizer/orders/{id}/refund",
    "/organizer/orders/{id}/scan-undo",
    "/organizer/orders/{id}/seats",
    "/organizer/orders/{id}/settlement",
    "/organizer/orders/{id}/transfer",
    "/organizer/payouts",
    "/organizer/performances/{id}/announcements",
    "/organizer/performances/{id}/cancellation",
    "/organizer/performances/{id}/capacity",
    "/organizer/performances/{id}/comps",
    "/organizer/performances/{id}/edit",
    "/organizer/performances/{id}/guest-removal",
    "/organizer/performances/{id}/guests",
    "/organizer/performances/{id}/reschedule",
    "/organizer/performances/{id}/scan-undo",
    "/organizer/performances/{id}/waiting-room",
    "/organizer/price-lists/new",
    "/organizer/price-lists/updates",
    "/organizer/price-lists/{id}",
    "/organizer/price-lists/{id}/deletion",
    "/organizer/programme",
    "/organizer/search",
    "/organizer/settings",
    "/organizer/settings/policy",
    "/organizer/settings/shares",
    "/organizer/storefront",
    "/organizer/switch",
    "/organizer/team",
    "/organizer/terms",
    "/organizer/venues/new",
    "/organizer/venues/{id}/card-products",
    "/organizer/venues/{id}/gift-cards/new",
    "/organizer/venues/{id}/gift-cards/write-off",
    "/organizer/venues/{id}/terms",
    "/organizer/venues/{id}",
    "/organizer/venues/{id}/waiting-invoices",
    "/organizer/webhooks",
    "/organizer/webhooks/{id}",
    "/performances/{id}/hold",
    "/performances/{id}/queue",
    "/performances/{id}/returns",
    "/performances/{id}/waitlist",
    "/sell",
    "/sign-in/code",
    "/sign-up",
    "/support/accounts/{id}/sign-out",
    "/support/orders/{id}/answers",
    "/support/orders/{id}/attendees",
    "/support/orders/{id}/buyer",
    "/support/orders/{id}/exchange",
    "/support/orders/{id}/letters",
    "/support/orders/{id}/refund",
    "/support/orders/{id}/settlement",
    "/support/orders/{id}/transfer",
    "/support/{id}",
    "/tickets/{id}/acceptance",
    "/tickets/{id}/call-back",
    "/venues/{id}/gift-cards",
    "/tickets/{id}/transfer",
    "/venues/{id}/balance",
    "/waitlist/{id}",
    "/waitlist/{id}/confirmation",
];

/// Forms that must be replayed too, but that no node test submits successfully.
const UNTESTED: &[&str] = &["/demo", "/organizer/venues/{id}/accounting-periods"];

/// Forms whose second submission may get another response. None of them may create something or move money.
const NOT_REPLAYED: &[&str] = &[
    // The form carries a version, so the second submission reports a conflict.
    "/account",
    "/account/address",
    "/account/password",
    "/support/accounts/{id}/roles",
    // The first submission uses up the link or code.
    "/new-password",
    "/keep-address",
    "/account/address/proof",
    "/account/phone/proof",
    // The first submission removes the object, or the access to it.
    "/sign-out",
    "/account/sessions",
    "/account/deletion",
    "/organizer/card-products/{id}/deletion",
    "/bookings/{id}/erasure",
    "/tickets/{id}/erasure",
    "/checkout/{id}/release",
    "/organizer/venues/{id}/deletion",
    "/organizer/events/{id}/deletion",
    "/organizer/packages/{id}/deletion",
    "/organizer/performances/{id}/deletion",
    "/organizer/team/removal",
    // The save is replayed, but the redirect to the bulk edit preselects the rules that differ from the stored ones.
    "/organizer/performances/{id}/rules",
    // Each submission issues another code.
    "/continue/{id}",
    // Each submission checks the password and opens a session of its own.
    "/sign-in",
];

/// Returns whether the form was accepted and must get the same outcome again.
pub(crate) fn must_replay(url: &str, first: &TestResponse) -> bool {
    let route = find_route(&Method::POST, url.split(['?', '#']).next().unwrap()).map(|found| found.route);
    // The checkout responds with 200 when it asks the buyer to confirm a new total.
    let is_checkout = route.is_some_and(|route| route.path == routes::PAGE_CHECKOUT_POST.path);
    let is_accepted = first.status == 303 || (first.status == 200 && !is_checkout);
    is_accepted && route.is_some_and(|route| !NOT_REPLAYED.contains(&route.path))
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
    let forms =
        routes::ALL.iter().filter(|route| route.method == Method::POST && !route.path.starts_with("/v1/"));
    let forms: BTreeSet<_> = forms.map(|route| route.path).collect();
    let listed: BTreeSet<_> = REPLAYED.iter().chain(UNTESTED).chain(NOT_REPLAYED).copied().collect();
    let unlisted: Vec<_> = forms.symmetric_difference(&listed).collect();
    assert!(unlisted.is_empty(), "submit each new form in a test, and update the lists for {unlisted:?}");
}

#[tokio::test]
async fn staff_exchange_an_order_and_change_its_buyer() {
    let show = Box::pin(SalesFixture::open()).await;
    let agent = signed_in_browser(&show.house, STRANGER, &[Role::Support]);
    for (seat, root, mut staff) in [(0, "organizer", organizer_browser(&show.house)), (1, "support", agent)] {
        let old = show.book(&show.hold(&[seat]).await, "card_ok").await.json();
        let path = format!("/{root}/orders/{}/exchange", old["id"].as_str().unwrap());
        let (form, target) = (staff.get(&path).await, show.other_performance.to_string());
        let held = staff.submit(&form, &path, &[("ticket", "0"), ("performance", &target)]).await;
        let review = staff.follow(&held).await;
        let order =
            expect_redirect(&staff.submit(&review, &path, &[("hold", &field_value(&review, "hold"))]).await);
        assert!(!path.starts_with(&order), "the redirect leads to the new order");

        let path = format!("{order}/buyer");
        let [name, email, reason] = [("name", "Bo"), ("email", "bo@example.com"), ("reason", "Typo")];
        let form = staff.get(&path).await;
        let review = staff.submit(&form, &path, &[name, email, reason]).await;
        expect_redirect(
            &staff
                .submit(&review, &path, &[name, email, reason, ("seen", &field_value(&review, "seen"))])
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
    let (event, back) = (show.event.to_string(), ("back", "/"));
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
    let (page, target) = (browser.get(&path).await, show.other_performance.to_string());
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
