//! The explanation of a declined payment, the limits on declines, and the alert about card testing.

use futures_util::future::join_all;
use marquee_state::accounts::Role;
use serde_json::{Value, json};

use crate::back_office::organizer_browser;
use crate::checkout::baskets;
use crate::checkout::visitor_quotas::behind_proxy;
use crate::fixtures::sales_fixture::{HoldTerms, ORGANIZER, SalesFixture};
use crate::fixtures::test_cluster::with_timeout;
use crate::fixtures::test_node::TestResponse;
use crate::messaging::transactional_email::{first_link, start_with_mail, wait_for_email};
use crate::packages::pages::{IMPORTING, SUBSCRIBERS, Season, post};
use crate::web::pages::{Browser, body_text, field_value};

const WIFI: (&str, &str) = ("x-forwarded-for", "203.0.113.9");
const ELSEWHERE: (&str, &str) = ("x-forwarded-for", "203.0.113.10");
const WAIT: (&str, &str) = ("prefer", "wait=30");

async fn open() -> SalesFixture {
    let mut settings = behind_proxy();
    settings.cluster.selling.places_per_address = 0;
    settings.limits.load_shedding = false;
    Box::pin(SalesFixture::open_with(HoldTerms { hold_ms: 600_000, ticket_limit: 0 }, settings)).await
}

/// Buys a standing ticket in one call. Repeats the request while earlier payments are in progress.
async fn buy(show: &SalesFixture, headers: &[(&str, &str)], buyer: usize, method: &str) -> TestResponse {
    let body = json!({
        "performance_id": show.performance, "areas": [{"area": show.seat_map().await["areas"][0]["id"], "quantity": 1}],
        "email": format!("buyer{buyer}@example.com"), "payment": {"method": method},
    });
    let path = format!("/v1/events/{}/bookings", show.event);
    let decided = async {
        loop {
            let response = show.post(&path, headers, &body).await;
            if response.status != 503 {
                return response;
            }
        }
    };
    with_timeout("a decision", decided).await
}

/// Checks out with a good card and another spelling of the first buyer's e-mail address.
async fn pay_on_page(show: &SalesFixture) -> TestResponse {
    let mut browser = Browser::behind_proxy(&show.house, WIFI.1);
    let path = format!("/performances/{}", show.performance);
    let seats = browser.get(&path).await;
    let held = browser.submit(&seats, &format!("{path}/hold"), &[("quantity", "1")]).await;
    let checkout = browser.follow(&held).await;
    let fields = [("method", "card_ok"), ("email", "buyer0+new@example.com"), ("name", "Ada")];
    browser.submit(&checkout, held.header("location"), &fields).await
}

fn booking(hold: &Value, method: &str) -> Value {
    json!({"hold_id": hold["hold_id"], "hold_token": hold["hold_token"], "email": "buyer0@example.com", "payment": {"method": method}})
}

#[tokio::test]
async fn only_staff_see_the_gateways_message() {
    let show = open().await;
    let order = show.book(&show.hold(&[0]).await, "card_unknown").await.json();
    let id = order["id"].as_str().unwrap();
    let message = "there is no test card";
    assert!(order["payment"]["message"].as_str().unwrap().starts_with(message), "{order}");
    let mut buyer = Browser::new(&show.house);
    let opened = buyer.get(&format!("/bookings/{id}?key={}", order["token"].as_str().unwrap())).await;
    let page = buyer.follow(&opened).await;
    assert!(body_text(&page).contains("could not be processed") && !body_text(&page).contains(message));
    let page = organizer_browser(&show.house).get(&format!("/organizer/orders/{id}")).await;
    assert!(body_text(&page).contains(&format!("Declined: {message}")), "{}", body_text(&page));
    show.close().await;
}

#[tokio::test]
async fn a_hold_gets_five_declines_alone_or_in_a_basket_and_retries_do_not_count() {
    let show = open().await;
    let seats = format!("/performances/{}", show.performance);
    let hold = baskets::hold(&show, &seats).await;
    let keyed = [WAIT, ("idempotency-key", "the-first-attempt")];
    let repeat = async || show.post("/v1/bookings", &keyed, &booking(&hold, "card_declined")).await.json();
    let first = repeat().await;
    let basket = baskets::purchase(&[&baskets::hold(&show, &seats).await, &hold], "card_declined");
    for _attempt in 0..4 {
        assert_eq!(repeat().await["id"], first["id"]);
        assert_eq!(
            show.post("/v1/purchases", &[WAIT], &basket).await.json()["bookings"][0]["status"],
            "declined"
        );
    }
    show.post("/v1/purchases", &[ELSEWHERE], &basket).await.assert_problem(429, "too-many-declines");
    let blocked = show.post("/v1/bookings", &[], &booking(&hold, "card_ok")).await;
    blocked.assert_problem(429, "too-many-declines");
    assert!(!blocked.header("retry-after").is_empty());
    assert_eq!(repeat().await["id"], first["id"]);
    show.close().await;
}

/// Has five payments declined at the checkout to which `held` redirects. A good card must then be blocked.
async fn assert_sixth_payment_is_blocked(browser: &mut Browser<'_>, held: &TestResponse) {
    let checkout = held.header("location").split('?').next().unwrap();
    let cookies = browser.cookies.clone();
    let mut statuses = Vec::new();
    for method in ["card_declined"; 5].into_iter().chain(["card_ok"]) {
        // This browser ignores cookie paths, so a declined order's token would replace that of a payment link.
        browser.cookies.extend(cookies.clone());
        let page = Box::pin(browser.follow(held)).await;
        let holds = field_value(&page, "holds");
        let form =
            [("holds", holds.as_str()), ("method", method), ("email", "ada@example.com"), ("name", "Ada")];
        statuses.push(Box::pin(browser.submit_once(&page, checkout, &form)).await.status.as_u16());
    }
    assert_eq!(statuses, [303, 303, 303, 303, 303, 429], "{checkout}");
}

#[tokio::test]
async fn the_limit_covers_renewals_season_tickets_payment_links_and_exchanges() {
    let (show, catcher) = start_with_mail().await;
    let season = Season::new(&show, json!({})).await;
    let package = season.create(&IMPORTING).await;
    season.import(&package, "", SUBSCRIBERS).await;
    let renewals = format!("/organizer{package}/renewals");
    post(&mut organizer_browser(&show.house), &renewals, &[("step", "invite")]).await;
    let link = first_link(&wait_for_email(&catcher, "ada@example.com", "Renew your seats: Fridays").await);
    let mut subscriber = Browser::new(&show.house);
    let held = post(&mut subscriber, &link, &[("seat-0", "adult"), ("seat-1", "")]).await;
    assert_sixth_payment_is_blocked(&mut subscriber, &held).await;

    let mut newcomer = Browser::new(&show.house);
    newcomer.get("/session").await;
    let held = post(&mut newcomer, &format!("{package}/seats"), &[("quantity", "1")]).await;
    assert_sixth_payment_is_blocked(&mut newcomer, &held).await;

    let bearer = show.bearer(ORGANIZER, &[Role::Organizer]);
    let staff = [("authorization", bearer.as_str())];
    let form = json!({"selection": {"seats": [show.seat_id(0).await]}, "name": "Ada"});
    let reservation = show.post(&show.performance_path("reservations"), &staff, &form).await.json();
    let path = format!("/v1/reservations/{}/payment-link", reservation["id"].as_str().unwrap());
    let link = show.post(&path, &staff, &json!({"email": "ada@example.com"})).await.json();
    let url = link["url"].as_str().unwrap();
    let mut caller = Browser::new(&show.house);
    let opened = caller.get(&url[url.find("/checkout/").unwrap()..]).await;
    assert_sixth_payment_is_blocked(&mut caller, &opened).await;

    let seat = |concession: &str| json!({"best_available": {"quantity": 1, "concessions": [concession]}});
    let hold = show.post(&show.performance_path("holds"), &[], &seat("child")).await.json();
    let old = show.book(&hold, "card_ok").await.json();
    let path = format!("/v1/bookings/{}/exchanges", old["id"].as_str().unwrap());
    let hold = show.post(&path, &staff, &json!({"selection": seat("adult")})).await.json();
    let difference =
        json!({"hold_id": hold["id"], "hold_token": hold["token"], "payment": {"method": "card_declined"}});
    for _attempt in 0..5 {
        assert_eq!(show.post("/v1/bookings", &[WAIT], &difference).await.json()["status"], "declined");
    }
    show.post("/v1/bookings", &[WAIT], &difference).await.assert_problem(429, "too-many-declines");
    show.close().await;
}

#[tokio::test]
async fn a_blocked_buyer_gets_free_tickets_and_stops_nobody_else() {
    let show = open().await;
    for _attempt in 0..10 {
        assert_eq!(buy(&show, &[WIFI, WAIT], 0, "card_declined").await.json()["status"], "declined");
    }
    let page = pay_on_page(&show).await;
    assert_eq!(page.status, 429);
    let notice = body_text(&page).split_once("data-code=\"too-many-declines\"").unwrap().1;
    assert!(notice.split("</div>").next().unwrap().contains("you have not been charged"));

    assert_eq!(buy(&show, &[WIFI, WAIT], 1, "card_ok").await.json()["status"], "booked");
    assert_eq!(buy(&show, &[ELSEWHERE, WAIT], 0, "card_ok").await.json()["status"], "booked");

    let prices = json!({"prices": [{"category": "best", "amount": 0}, {"category": "floor", "amount": 0}]});
    let talk = baskets::add_play(&show, "Talk", 1, prices).await;
    let free = [baskets::hold(&show, &talk).await, baskets::hold(&show, &talk).await];
    assert_eq!(show.post("/v1/bookings", &[WIFI], &booking(&free[0], "card_ok")).await.status, 201);
    let mut basket = baskets::purchase(&[&free[1]], "card_ok");
    basket["email"] = json!("buyer0@example.com");
    assert_eq!(show.post("/v1/purchases", &[WIFI], &basket).await.status, 201);
    show.close().await;
}

#[tokio::test]
async fn concurrent_attempts_stop_at_the_limit_and_alert_the_operator() {
    let show = open().await;
    let headers = [WIFI, ("prefer", "wait=0")];
    let responses = join_all((0..60).map(|buyer| buy(&show, &headers, buyer, "card_declined"))).await;
    let count = |status: u16| responses.iter().filter(|response| response.status == status).count();
    assert_eq!((count(201), count(429)), (30, 30));

    let operator = show.bearer(ORGANIZER, &[Role::Operator]);
    let reported = async {
        while !body_text(&show.get("/v1/cluster", &[("authorization", &operator)]).await)
            .contains("card-testing")
        {
            tokio::time::sleep(std::time::Duration::from_millis(100)).await;
        }
    };
    with_timeout("the finding", reported).await;
    show.close().await;
}

#[tokio::test]
async fn a_crowd_on_one_network_keeps_buying_despite_declines() {
    let show = open().await;
    for paid in join_all((0..50).map(|buyer| buy(&show, &[WIFI, WAIT], buyer, "card_ok"))).await {
        assert_eq!(paid.json()["status"], "booked");
    }
    for buyer in 50..90 {
        assert_eq!(buy(&show, &[WIFI, WAIT], buyer, "card_declined").await.json()["status"], "declined");
    }
    assert_eq!(buy(&show, &[WIFI, WAIT], 90, "card_ok").await.json()["status"], "booked");
    assert_eq!(show.house.app.replica.context().merchants.card_testing.suspicious_total(), 0);
    show.close().await;
}

#[tokio::test]
async fn the_checkout_keeps_its_form_while_earlier_payments_are_undecided() {
    let show = open().await;
    for _attempt in 0..10 {
        assert_eq!(buy(&show, &[WIFI, ("prefer", "wait=0")], 0, "card_late").await.status, 201);
    }
    let page = pay_on_page(&show).await;
    assert_eq!(page.status, 503);
    let html = body_text(&page);
    assert!(html.contains("Try again in a few seconds") && html.contains("buyer0+new@example.com"), "{html}");
    show.close().await;
}
