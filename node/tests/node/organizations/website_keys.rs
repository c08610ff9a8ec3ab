//! Selling from a seller's own website, with a Website key and a return URL.

use http_body_util::Full;
use marquee_config::Settings;
use marquee_http::routes;
use marquee_http::routing::{AccessRule, RouteFlag};
use marquee_ledger::{AccountId, OrganizationId};
use marquee_state::accounts::Role;
use marquee_state::catalog::command::{Action, CreatedEntity};
use serde_json::{Value, json};

use crate::back_office::organizer_browser;
use crate::fixtures::sales_fixture::{
    HoldTerms, ORGANIZER, STRANGER, SalesFixture, create_in_catalog, venue_facts,
};
use crate::fixtures::test_node::{TestResponse, build_request};
use crate::web::pages::body_text;

const ORIGIN: &str = "https://cinema.example";

/// Returns the `Authorization` header of a new Website key, which is limited to `venues` if there are any.
async fn create_key(show: &SalesFixture, owner: AccountId, venues: &[&str]) -> String {
    let path = format!("/v1/organizations/{}/api-keys", OrganizationId::from_owner(owner));
    let bearer = show.bearer(owner, &[Role::Organizer]);
    let mut form = json!({"name": "Website", "role": "website", "return_origins": [ORIGIN]});
    if !venues.is_empty() {
        form["venues"] = json!(venues);
    }
    let created = show.post(&path, &[("authorization", bearer.as_str())], &form).await;
    assert_eq!(created.status, 201, "{created:?}");
    format!("Bearer {}", created.json()["key"].as_str().unwrap())
}

async fn post_for(show: &SalesFixture, key: &str, visitor: &str, path: &str, body: &Value) -> TestResponse {
    let headers = [("authorization", key), ("marquee-visitor-ip", visitor), ("prefer", "wait=30")];
    show.post(path, &headers, body).await
}

fn booking(hold: &Value, payment: &Value) -> Value {
    json!({"hold_id": hold["id"], "hold_token": hold["token"], "email": "ada@example.com", "payment": payment})
}

/// Returns the URL to which the gateway sends the buyer of a booking.
fn return_url(show: &SalesFixture, booking: &Value) -> String {
    let id = booking["id"].as_str().unwrap();
    let stored = show.house.app.selling.order_with_receipt(id.parse().unwrap()).unwrap().unwrap();
    format!("{}{id}", stored.order.choice.return_url)
}

#[tokio::test]
async fn a_website_key_sells_its_own_events_and_returns_the_buyer() {
    let show = Box::pin(SalesFixture::open()).await;
    let mut organizer = organizer_browser(&show.house);
    let form = organizer.get("/organizer/api-keys").await;
    let seller = OrganizationId::from_owner(ORGANIZER).to_string();
    let fields = [
        ("organization", seller.as_str()),
        ("name", "Website"),
        ("role", "website"),
        ("return_origins", "https://Cinema.example/"),
    ];
    let page = body_text(&organizer.submit(&form, "/organizer/api-keys", &fields).await).to_owned();
    let secret = page.split_once(r#"data-testid="secret">"#).unwrap().1.split_once('<').unwrap().0;
    let key = format!("Bearer {secret}");
    let foreign = create_key(&show, STRANGER, &[]).await;
    let visitor = "203.0.113.9";

    let holds = show.performance_path("holds");
    let seats = json!({"seats": [show.seat_id(0).await]});
    show.post(&holds, &[("authorization", key.as_str())], &seats).await.assert_problem(400, "invalid-header");
    post_for(&show, &foreign, visitor, &holds, &seats).await.assert_problem(403, "forbidden");
    let purchase = json!({
        "performance_id": show.performance, "seats": seats["seats"], "email": "ada@example.com",
        "payment": {"method": "card_ok"},
    });
    let purchases = format!("/v1/events/{}/bookings", show.event);
    post_for(&show, &foreign, visitor, &purchases, &purchase).await.assert_problem(403, "forbidden");
    let hold = post_for(&show, &key, visitor, &holds, &seats).await.json();

    let hosted = booking(&hold, &json!({"method": "hosted", "return_url": format!("{ORIGIN}/thanks")}));
    post_for(&show, &foreign, visitor, "/v1/bookings", &hosted).await.assert_problem(403, "forbidden");
    show.post("/v1/bookings", &[], &hosted).await.assert_problem(422, "invalid");
    for (method, url) in [("hosted", "https://other.example/"), ("card_ok", ORIGIN)] {
        let body = booking(&hold, &json!({"method": method, "return_url": url}));
        post_for(&show, &key, visitor, "/v1/bookings", &body).await.assert_problem(422, "invalid");
    }
    let booked = post_for(&show, &key, visitor, "/v1/bookings", &hosted).await.json();
    assert_eq!(booked["payment"]["status"], "action_required", "{booked}");
    let id = booked["id"].as_str().unwrap();
    assert_eq!(return_url(&show, &booked), format!("{ORIGIN}/thanks?booking={id}"));

    let path = format!("/v1/bookings/{id}");
    let with_token = [("authorization", key.as_str()), ("x-order-token", booked["token"].as_str().unwrap())];
    assert_eq!(show.get(&path, &with_token).await.status, 200);
    assert!(show.get(&path, &with_token[..1]).await.status.is_client_error(), "the key alone reads no order");

    for route in routes::ALL {
        if route.has(RouteFlag::Website) || (route.who == AccessRule::Anyone && route.method.is_safe()) {
            continue;
        }
        let request = build_request(route.method.as_str(), &route.path.replace(['{', '}'], ""));
        let request = request.header("authorization", key.as_str()).body(Full::default()).unwrap();
        let response = show.house.send(request).await;
        assert_eq!(response.json()["code"], "api-key-refused", "{route:?}");
    }

    let guest = show.book(&show.hold(&[1]).await, "hosted").await.json();
    let url = return_url(&show, &guest);
    let returned = show.get(&url[url.find("/payment-return/").unwrap()..], &[]).await;
    let page = show.get(returned.header("location"), &[]).await;
    assert!(page.status == 200 && body_text(&page).contains("How to get your tickets"), "{page:?}");
    assert!(body_text(&page).contains("payment-pending"), "{page:?}");
    let other = show.get(&format!("/bookings/{id}?back=yes"), &[]).await;
    assert!(!body_text(&other).contains("payment-pending"), "this buyer returns to the website");
    let declined = show.book(&show.hold(&[2]).await, "card_declined").await.json();
    let page = show.get(&format!("/bookings/{}?back=yes", declined["id"].as_str().unwrap()), &[]).await;
    assert!(body_text(&page).contains("The payment did not go through"), "{page:?}");
    show.close().await;
}

#[tokio::test]
async fn a_website_key_has_the_limits_of_guests_and_of_its_venues() {
    let terms = HoldTerms { hold_ms: 600_000, ticket_limit: 0 };
    let mut settings = Settings::default();
    settings.cluster.selling.places_per_address = 4;
    let show = Box::pin(SalesFixture::open_with(terms, settings)).await;
    let venue = show.house.app.selling.performance(show.performance).unwrap().venue.to_string();
    let key = create_key(&show, ORGANIZER, &[venue.as_str()]).await;
    let holds = show.performance_path("holds");
    let places = json!({"areas": [{"area": show.seat_map().await["areas"][0]["id"], "quantity": 3}]});
    // The node exempts its own loopback clients, but not a reported one.
    assert_eq!(post_for(&show, &key, "127.0.0.1", &holds, &places).await.status, 201);
    post_for(&show, &key, "127.0.0.1", &holds, &places).await.assert_problem(429, "too-much-unpaid");
    assert_eq!(post_for(&show, &key, "203.0.113.9", &holds, &places).await.status, 201);

    let organizer = show.bearer(ORGANIZER, &[Role::Organizer]);
    let action = Action::CreateVenue { number: None, key: None, facts: venue_facts("Paramount") };
    let CreatedEntity::Venue(other) = create_in_catalog(&show.house, action).await else { panic!() };
    let elsewhere = create_key(&show, ORGANIZER, &[other.to_string().as_str()]).await;
    post_for(&show, &elsewhere, "203.0.113.11", &holds, &places).await.assert_problem(403, "forbidden");
    let lookup = show.performance_path("promo-codes/SPRING");
    show.get(&lookup, &[("authorization", elsewhere.as_str())]).await.assert_problem(403, "forbidden");

    let path = show.performance_path("waiting-room");
    let form = json!({"admissions_per_minute": 60, "require_account": false});
    let room = show.send("PUT", &path, &[("authorization", organizer.as_str())], &form).await;
    assert!(room.status.is_success(), "{room:?}");
    post_for(&show, &key, "203.0.113.10", &holds, &places).await.assert_problem(429, "waiting-room");

    // The website's server is exempt, so only the visitor's own limit can reject a join.
    let queue = show.performance_path("queue");
    let empty = json!({});
    let mut joins = 0;
    while post_for(&show, &key, "203.0.113.10", &queue, &empty).await.status.is_success() {
        joins += 1;
        assert!(joins < 2_000, "the visitor's joins are not limited");
    }
    assert!(joins >= 200, "rejected after {joins} joins");
    assert!(post_for(&show, &key, "203.0.113.12", &queue, &empty).await.status.is_success());
    show.close().await;
}
