//! Online sales with `gateway = "none"`. An adult's seat costs $45.00, and a child's $20.00.

use marquee_services::accounts::signed_links::{AccountLink, LinkAction};
use marquee_state::accounts::Role;
use serde_json::{Value, json};

use crate::accounts::email_verification::{sign_in_browser, verify_email};
use crate::checkout::page::{add_performance, assert_shows, submit};
use crate::fixtures::sales_fixture::{ORGANIZER, SalesFixture};
use crate::fixtures::test_node::TestResponse;
use crate::gift_cards::spending::issue;
use crate::messaging::transactional_email::start_with_mail;
use crate::packages::pages::wait_until;
use crate::pricing::promo_codes::manage;
use crate::web::pages::{Browser, body_text, field_value};

const NO_GATEWAY: &str = "no-payment-gateway";

pub(crate) async fn turn_gateway_off(show: &SalesFixture) {
    let context = show.house.app.replica.context();
    context.change_settings(|settings| {
        settings.cluster.payments.gateway = marquee_config::GatewayKind::None;
    });
    wait_until(async || !context.has_gateway()).await;
}

async fn pay_with_card(show: &SalesFixture, hold: &Value, card: &Value) -> TestResponse {
    let body = json!({
        "hold_id": hold["id"], "hold_token": hold["token"], "gift_cards": [card["code"]],
        "payment": {"method": "card_ok"}, "email": "ada@example.com",
    });
    Box::pin(show.post("/v1/bookings", &[], &body)).await
}

#[tokio::test]
async fn no_order_or_payment_link_waits_for_a_card_payment() {
    let show = Box::pin(SalesFixture::open()).await;
    turn_gateway_off(&show).await;
    let performance = show.get(&format!("/v1/performances/{}", show.performance), &[]).await.json();
    assert_eq!(performance["online_payment_blocked"], true);

    let body = json!({
        "performance_id": show.performance, "seats": [show.seat_id(0).await],
        "payment": {"method": "card_ok"}, "email": "ada@example.com",
    });
    let before = show.seat_statuses().await;
    show.post(&format!("/v1/events/{}/bookings", show.event), &[], &body)
        .await
        .assert_problem(409, NO_GATEWAY);
    assert_eq!(show.seat_statuses().await, before);

    let first = show.hold(&[0]).await;
    let second = show.hold(&[1]).await;
    show.book(&first, "card_ok").await.assert_problem(409, NO_GATEWAY);
    let holds = [&first, &second].map(|hold| json!({"hold_id": hold["id"], "hold_token": hold["token"]}));
    let basket = json!({"holds": holds, "payment": {"method": "card_ok"}, "email": "ada@example.com"});
    show.post("/v1/purchases", &[], &basket).await.assert_problem(409, NO_GATEWAY);
    pay_with_card(&show, &first, &issue(&show, 4_499).await).await.assert_problem(409, NO_GATEWAY);

    let bearer = show.bearer(ORGANIZER, &[Role::Organizer]);
    let clerk = [("authorization", bearer.as_str())];
    let at_till = show.get(&format!("/v1/offices/{}/performances", show.performance.office()), &clerk).await;
    assert_eq!(at_till.json()["items"][0]["accepts_payment_link"], false);
    let form = json!({"selection": {"seats": [show.seat_id(2).await]}, "name": "Eve"});
    let reservation = show.post(&show.performance_path("reservations"), &clerk, &form).await.json();
    let link = format!("/v1/reservations/{}/payment-link", reservation["id"].as_str().unwrap());
    show.post(&link, &clerk, &json!({"email": "eve@example.com"})).await.assert_problem(409, NO_GATEWAY);
    assert_eq!(show.house.app.replica.snapshot().unwrap().ledger().unwrap().counts().unwrap().orders, 0);
    show.close().await;
}

#[tokio::test]
async fn gift_card_pays_an_order_that_can_be_exchanged_without_a_surcharge() {
    let show = Box::pin(SalesFixture::open()).await;
    turn_gateway_off(&show).await;
    let seat = |concession: &str| json!({"best_available": {"quantity": 1, "concessions": [concession]}});
    let hold = show.post(&show.performance_path("holds"), &[], &seat("child")).await.json();
    let order = pay_with_card(&show, &hold, &issue(&show, 2_000).await).await.json();
    assert_eq!(order["status"], "booked", "{order}");

    let bearer = show.bearer(ORGANIZER, &[Role::Organizer]);
    let seller = [("authorization", bearer.as_str())];
    let exchanges = format!("/v1/bookings/{}/exchanges", order["id"].as_str().unwrap());
    let dearer = show.post(&exchanges, &seller, &json!({"selection": seat("adult")})).await.json();
    show.book(&dearer, "card_ok").await.assert_problem(409, NO_GATEWAY);
    let equal = show.post(&exchanges, &seller, &json!({"selection": seat("child")})).await.json();
    assert_eq!(show.book(&equal, "card_ok").await.json()["status"], "booked");
    show.close().await;
}

#[tokio::test]
async fn shop_offers_what_can_be_paid_or_points_to_the_box_office() {
    let (show, _catcher) = Box::pin(start_with_mail()).await;
    turn_gateway_off(&show).await;
    let mut guest = Browser::new(&show.house);
    let page = guest.get(&format!("/performances/{}", show.performance)).await;
    assert_shows(&page, 200, &["data-testid=\"closed\"", "Please buy them at the box office"]);
    assert!(!body_text(&page).contains("Every sale is a test"));
    let page = guest.get(&format!("/events/{}", show.event)).await;
    assert_shows(&page, 200, &["Box office only", "schema.org/InStoreOnly"]);
    for (code, percent, is_closed) in [("HALF", 50, true), ("GUEST", 100, false)] {
        let form = json!({"code": code, "percent_off": percent});
        assert_eq!(manage(&show, "POST", "", form).await.status, 201);
        let page = guest.get(&format!("/performances/{}?code={code}", show.performance)).await;
        assert_eq!(body_text(&page).contains("Please buy them at the box office"), is_closed, "{code}");
    }

    let terms = json!({"pay_later": {"days": 7, "max_tickets": 4, "instructions": "Our bank"}});
    let seats = Box::pin(add_performance(&show, &terms)).await;
    let page = guest.get(&seats).await;
    assert_shows(&page, 200, &["you pay by bank transfer"]);
    let held = guest.submit(&page, &format!("{seats}/hold"), &[("quantity", "1")]).await;
    let page = guest.follow(&held).await;
    assert_shows(&page, 200, &["id=\"unpayable\""]);
    let page = submit(&mut guest, &page, held.header("location"), &[]).await;
    assert_shows(&page, 409, &["This site takes no card payments online"]);

    let token = show.sign_up("ann@example.com", "Ann").await;
    let me = show.get("/v1/accounts/me", &[("authorization", token.as_str())]).await.json();
    let app = &show.house.app;
    let link = AccountLink::new(
        me["id"].as_str().unwrap().parse().unwrap(),
        LinkAction::ProveAddress,
        &"ann@example.com".parse().unwrap(),
        app.now_ms(),
    );
    let mut ann = Box::pin(sign_in_browser(&show, "ann@example.com")).await;
    let proof = format!("/account/address/proof?token={}", link.token(&app.request_secret));
    assert_eq!(Box::pin(verify_email(&mut ann, &proof)).await.status, 303);
    let page = ann.get(&seats).await;
    let held = ann.submit(&page, &format!("{seats}/hold"), &[("quantity", "1")]).await;
    let page = ann.follow(&held).await;
    assert!(!body_text(&page).contains("id=\"unpayable\""));
    let pay_later = field_value(&page, "pay_later");
    let total = field_value(&page, "expected_total");
    let fields =
        [("method", "hosted"), ("pay_later", pay_later.as_str()), ("expected_total", total.as_str())];
    let ordered = ann.submit(&page, held.header("location"), &fields).await;
    assert_shows(&ann.follow(&ordered).await, 200, &["Your tickets are reserved"]);
    show.close().await;
}
