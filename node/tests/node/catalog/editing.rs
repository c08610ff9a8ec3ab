//! The catalog over real sockets: organizers write it, everyone reads it.

use axum::http::Request;
use bytes::Bytes;
use http_body_util::Full;
use marquee_config::{CatalogQuotas, Settings};
use marquee_ledger::command::{HoldRequest, Holder, PaymentChoice, Secret, Selection};
use marquee_ledger::orders::order::Buyer;
use marquee_ledger::{AccountId, Command, Request as LedgerRequest};
use marquee_state::accounts::{Claims, Role, Roles, SessionId};
use serde_json::{Value, json};

use crate::fixtures::test_node::{TestNode, TestResponse, build_request};

const HOUR_MS: u64 = 60 * 60 * 1_000;

/// An API client for a test node, with an optional access token.
pub(crate) struct CatalogClient<'h> {
    house: &'h TestNode,
    token: Option<String>,
}

impl<'h> CatalogClient<'h> {
    pub(crate) fn guest(house: &'h TestNode) -> Self {
        Self { house, token: None }
    }

    pub(crate) fn with_bearer(house: &'h TestNode, bearer: &str) -> Self {
        Self { house, token: bearer.strip_prefix("Bearer ").map(str::to_owned) }
    }

    fn with_roles(house: &'h TestNode, account: u64, roles: &[Role]) -> Self {
        let now_ms = house.app.now_ms();
        let claims = Claims {
            account: AccountId::from_parts(now_ms, 1, account),
            session: SessionId::random(now_ms),
            roles: roles.iter().copied().collect::<Roles>(),
            expires_ms: now_ms + HOUR_MS,
        };
        Self { house, token: Some(house.app.tokens.sign(&claims)) }
    }

    pub(crate) fn organizer(house: &'h TestNode, account: u64) -> Self {
        Self::with_roles(house, account, &[Role::Organizer])
    }

    async fn send(
        &self,
        method: &str,
        path: &str,
        headers: &[(&str, &str)],
        body: Option<Value>,
    ) -> TestResponse {
        let mut request = build_request(method, path);
        if let Some(token) = &self.token {
            request = request.header("authorization", format!("Bearer {token}"));
        }
        for (name, value) in headers {
            request = request.header(*name, *value);
        }
        let request: Request<Full<Bytes>> = match body {
            Some(body) => {
                request.header("content-type", "application/json").body(Full::from(body.to_string()))
            }
            None => request.body(Full::default()),
        }
        .unwrap();
        self.house.send(request).await
    }

    pub(crate) async fn get(&self, path: &str) -> TestResponse {
        self.send("GET", path, &[], None).await
    }

    pub(crate) async fn post(&self, path: &str, body: Value) -> TestResponse {
        self.send("POST", path, &[], Some(body)).await
    }

    pub(crate) async fn put(&self, path: &str, etag: &str, body: Value) -> TestResponse {
        self.send("PUT", path, &[("if-match", etag)], Some(body)).await
    }

    async fn delete(&self, path: &str) -> TestResponse {
        self.send("DELETE", path, &[], None).await
    }

    /// Creates a resource and returns its id.
    async fn create(&self, path: &str, body: Value) -> String {
        let made = self.post(path, body).await;
        assert_eq!(made.status, 201, "{made:?}");
        let id = made.json()["id"].as_str().unwrap().to_owned();
        assert!(made.header("location").ends_with(&id), "{made:?}");
        assert_eq!(made.header("etag"), "\"1\"");
        id
    }

    /// Creates a hall in Oakland, an event, and a performance at 19:30 on a day far in the future.
    pub(crate) async fn create_fixture(&self) -> CatalogFixture {
        let venue = self.create("/v1/venues", venue_body("Fox Theater", "Oakland", "94612")).await;
        let hall = self.create(&format!("/v1/venues/{venue}/halls"), hall_body()).await;
        let event = self.create("/v1/events", event_body("Hamlet", "theatre")).await;
        let performance = self.create("/v1/performances", performance_body(&event, &hall)).await;
        CatalogFixture { venue, hall, event, performance }
    }
}

pub(crate) struct CatalogFixture {
    pub(crate) venue: String,
    pub(crate) hall: String,
    pub(crate) event: String,
    pub(crate) performance: String,
}

pub(crate) fn venue_body(name: &str, city: &str, zip: &str) -> Value {
    json!({"kind": "theater", "name": name, "address": "1 Main Street", "city": city, "region": "CA", "country": "US",
           "zip": zip, "point": {"lat": 37.808, "lon": -122.27}, "time_zone": "America/Los_Angeles"})
}

fn hall_body() -> Value {
    json!({"name": "Main hall", "seat_map": seat_map_body("A-C")})
}

fn seat_map_body(rows: &str) -> Value {
    json!({"price_categories": [{"key": "stalls", "name": "Stalls", "color": "#aa0000"}],
           "sections": [{"key": "s", "name": "Stalls", "price_category": "stalls",
                         "blocks": [{"rows": rows, "seats": 5, "at": [0, 4]}],
                         "areas": [{"key": "pit", "name": "Pit", "capacity": 20,
                                    "outline": [[0, 0], [4, 0], [4, 2]]}]}]})
}

fn event_body(title: &str, kind: &str) -> Value {
    json!({"title": title, "kind": kind, "description": "To be or not.", "performers": ["Ida Quist"]})
}

pub(crate) fn performance_body(event: &str, hall: &str) -> Value {
    json!({"event_id": event, "hall_id": hall, "starts_at": "2099-06-05T19:30", "doors_at": "2099-06-05T18:30",
           "currency": "USD", "concessions": ["adult", "child"],
           "prices": [{"category": "stalls", "amount": 4500},
                      {"category": "stalls", "concession": "child", "amount": 2000}]})
}

#[tokio::test]
async fn published_catalog_is_publicly_readable() {
    let house = TestNode::start().await;
    let host = CatalogClient::organizer(&house, 1);
    let guest = CatalogClient::guest(&house);
    let made = host.create_fixture().await;

    let read = guest.get(&format!("/v1/performances/{}", made.performance)).await;
    assert_eq!(read.header("cache-control"), "public, max-age=5, stale-while-revalidate=30");
    let shown = read.json();
    assert_eq!(shown["starts_at"], "2099-06-06T02:30:00Z");
    assert_eq!(shown["local_starts_at"], "2099-06-05T19:30:00");
    assert_eq!([&shown["availability"]["capacity"], &shown["availability"]["free"]], [35, 35]);
    assert_eq!((&shown["event"]["title"], &shown["venue"]["zip"]), (&json!("Hamlet"), &json!("94612")));
    assert_eq!(shown["prices"][1], json!({"category": "stalls", "concession": "child", "amount": 2000}));
    assert_eq!(shown["refund_policy"], json!({"until_hours_before": 24, "share_percent": 100}));
    assert_eq!(
        (&shown["status"], &shown["version"], &shown["hold_minutes"]),
        (&json!("scheduled"), &json!(1), &json!(10))
    );

    let unchanged = guest
        .send(
            "GET",
            &format!("/v1/performances/{}", made.performance),
            &[("if-none-match", read.header("etag"))],
            None,
        )
        .await;
    assert_eq!((unchanged.status.as_u16(), unchanged.body.len()), (304, 0));

    let listed = guest
        .get("/v1/events?kind=theatre&q=ham%20oak&city=oakland&from=2099-06-05&to=2099-06-05")
        .await
        .json();
    assert_eq!(listed["items"][0]["id"], made.event);
    assert_eq!(
        listed["items"][0]["next_performance"]["from_price"],
        json!({"amount": 4500, "currency": "USD"})
    );
    assert_eq!(listed["next"], Value::Null);
    let near = guest.get("/v1/theaters?zip=94610").await.json();
    assert_eq!(near["items"][0]["id"], made.venue);
    assert!(near["items"][0]["distance_km"].as_f64().unwrap() < 10.0);
    assert_eq!(near["items"][0]["halls"][0]["capacity"], 35);
    let there = guest.get(&format!("/v1/venues/{}/events", made.venue)).await.json();
    assert_eq!(there["items"][0]["id"], made.event);
    let shown = guest.get(&format!("/v1/events/{}/performances", made.event)).await.json();
    assert_eq!(shown["items"][0]["id"], made.performance);
    assert_eq!(guest.get(&format!("/v1/events/{}/details", made.event)).await.json()["title"], "Hamlet");
    house.close().await;
}

#[tokio::test]
async fn a_website_lists_a_venues_week_in_one_request() {
    let house = TestNode::start().await;
    let host = CatalogClient::organizer(&house, 1);
    let made = host.create_fixture().await;
    let other_venue = host.create("/v1/venues", venue_body("Paramount", "Oakland", "94612")).await;
    let other_hall = host.create(&format!("/v1/venues/{other_venue}/halls"), hall_body()).await;
    let on_tour = host.create("/v1/performances", performance_body(&made.event, &other_hall)).await;
    host.create("/v1/events", event_body("Macbeth", "theatre")).await;

    let guest = CatalogClient::guest(&house);
    let week = format!("/v1/performances?venue_id={}&from=2099-06-01&to=2099-06-07", made.venue);
    let listed = guest.get(&week).await.json();
    let single = guest.get(&format!("/v1/performances/{}", made.performance)).await.json();
    assert_eq!(listed, json!({"items": [single], "next": null}));
    assert_eq!(single["url"], format!("{}/performances/{}", house.app.shop_url(), made.performance));
    let event = guest.get(&format!("/v1/events/{}", made.event)).await.json();
    let page = event["url"].as_str().unwrap().strip_prefix(&house.app.shop_url()).unwrap();
    assert_eq!(guest.get(page).await.status, 200, "{page}");

    for (path, expected) in [
        (format!("/v1/performances?event_id={}&", made.event), &on_tour),
        (format!("/v1/events/{}/performances?", made.event), &on_tour),
        ("/v1/events?".to_owned(), &made.event),
    ] {
        let list = guest.get(&format!("{path}venue_id={other_venue}")).await.json();
        let ids: Vec<_> = list["items"].as_array().unwrap().iter().map(|item| item["id"].clone()).collect();
        assert_eq!(ids, [json!(expected)], "{path}");
        guest.get(&format!("{path}venue_id=paramount")).await.assert_problem(400, "invalid-query");
    }
    house.close().await;
}

#[tokio::test]
async fn movies_are_events_of_kind_movie() {
    let house = TestNode::start().await;
    let host = CatalogClient::organizer(&house, 1);
    let guest = CatalogClient::guest(&house);
    let play = host.create("/v1/events", event_body("Hamlet", "theatre")).await;
    let movie = host.create("/v1/movies", json!({"title": "The General"})).await;
    assert_eq!(guest.get(&format!("/v1/movies/{movie}")).await.json()["kind"], "movie");
    guest.get(&format!("/v1/movies/{play}")).await.assert_problem(404, "unknown-event");
    let movies = guest.get("/v1/movies").await.json();
    assert_eq!(movies["items"].as_array().unwrap().len(), 1);
    host.post("/v1/movies", event_body("Hamlet", "theatre")).await.assert_problem(422, "invalid");
    guest.get("/v1/movies?kind=concert").await.assert_problem(400, "invalid-query");
    house.close().await;
}

#[tokio::test]
async fn only_the_owner_and_operators_write() {
    let house = TestNode::start().await;
    let host = CatalogClient::organizer(&house, 1);
    let made = host.create_fixture().await;
    let path = format!("/v1/venues/{}", made.venue);
    CatalogClient::guest(&house)
        .post("/v1/venues", venue_body("X", "Y", "94612"))
        .await
        .assert_problem(401, "unauthenticated");
    CatalogClient::with_roles(&house, 3, &[])
        .post("/v1/venues", venue_body("X", "Y", "94612"))
        .await
        .assert_problem(403, "forbidden");
    let other = CatalogClient::organizer(&house, 2);
    other.put(&path, "*", venue_body("Mine", "Oakland", "94612")).await.assert_problem(403, "forbidden");
    other.delete(&format!("/v1/performances/{}", made.performance)).await.assert_problem(403, "forbidden");
    let theirs = other.create("/v1/events", event_body("Macbeth", "theatre")).await;
    other
        .post("/v1/performances", performance_body(&theirs, &made.hall))
        .await
        .assert_problem(403, "forbidden");
    let operator = CatalogClient::with_roles(&house, 4, &[Role::Operator]);
    let written = operator.put(&path, "\"1\"", venue_body("Fox", "Oakland", "94612")).await;
    assert_eq!((written.status.as_u16(), &written.json()["name"]), (200, &json!("Fox")));
    house.close().await;
}

#[tokio::test]
async fn updates_require_the_current_version() {
    let house = TestNode::start().await;
    let host = CatalogClient::organizer(&house, 1);
    let made = host.create_fixture().await;
    for (path, body) in [
        (format!("/v1/venues/{}", made.venue), venue_body("Fox", "Oakland", "94612")),
        (format!("/v1/events/{}", made.event), event_body("Hamlet, Prince of Denmark", "theatre")),
        (format!("/v1/halls/{}", made.hall), json!({"name": "Great hall"})),
        (format!("/v1/performances/{}", made.performance), performance_body(&made.event, &made.hall)),
    ] {
        host.send("PUT", &path, &[], Some(body.clone())).await.assert_problem(428, "precondition-required");
        // The `ETag` of a read is accepted even if it contains more than the version.
        let etag = host.get(&path).await.header("etag").to_owned();
        let written = host.put(&path, &etag, body.clone()).await;
        assert_eq!((written.status.as_u16(), written.header("etag")), (200, "\"2\""), "{written:?}");
        let stale = host.put(&path, &etag, body.clone()).await.assert_problem(412, "precondition-failed");
        assert_eq!(stale["version"], 2);
        host.send("DELETE", &path, &[("if-match", "\"1\"")], None)
            .await
            .assert_problem(412, "precondition-failed");
        assert_eq!(host.put(&path, "*", body).await.header("etag"), "\"3\"");
    }
    house.close().await;
}

#[tokio::test]
async fn venue_hall_and_event_with_performances_cannot_be_deleted() {
    let house = TestNode::start().await;
    let host = CatalogClient::organizer(&house, 1);
    let made = host.create_fixture().await;
    let venue = format!("/v1/venues/{}", made.venue);
    let hall = format!("/v1/halls/{}", made.hall);
    let event = format!("/v1/events/{}", made.event);
    for path in [&venue, &hall, &event] {
        host.delete(path).await.assert_problem(409, "has-performances");
    }
    assert_eq!(host.delete(&format!("/v1/performances/{}", made.performance)).await.status, 204);
    host.get(&format!("/v1/performances/{}", made.performance))
        .await
        .assert_problem(404, "unknown-performance");
    assert_eq!(host.delete(&event).await.status, 204);
    assert_eq!(host.delete(&venue).await.status, 204);
    host.get(&hall).await.assert_problem(404, "unknown-hall");
    house.close().await;
}

#[tokio::test]
async fn performance_is_rescheduled_and_cancelled() {
    let house = TestNode::start().await;
    let host = CatalogClient::organizer(&house, 1);
    let made = host.create_fixture().await;
    let path = format!("/v1/performances/{}", made.performance);
    let moved =
        host.post(&format!("{path}/reschedule"), json!({"starts_at": "2099-06-06T20:00"})).await.json();
    assert_eq!(
        (&moved["local_starts_at"], &moved["doors_at"]),
        (&json!("2099-06-06T20:00:00"), &json!("2099-06-07T02:00:00Z"))
    );
    assert_eq!(moved["on_sale_until"], moved["starts_at"]);
    host.post(&format!("{path}/cancellation"), json!({"reason": " "})).await.assert_problem(422, "invalid");
    let off = host.post(&format!("{path}/cancellation"), json!({"reason": "Snow."})).await.json();
    assert_eq!((&off["status"], &off["cancelled_because"]), (&json!("cancelled"), &json!("Snow.")));
    assert_eq!(off["availability"]["free"], 0);
    host.post(&format!("{path}/cancellation"), json!({"reason": "Rain."}))
        .await
        .assert_problem(409, "performance-cancelled");
    house.close().await;
}

#[tokio::test]
async fn performance_with_orders_cannot_be_deleted_or_lose_sold_seats() {
    let house = TestNode::start().await;
    let host = CatalogClient::organizer(&house, 1);
    let made = host.create_fixture().await;
    let path = format!("/v1/performances/{}", made.performance);
    let buy = Command::Buy {
        hold: HoldRequest {
            performance: made.performance.parse().unwrap(),
            holder: Holder::Guest(9),
            // The last seat of the last row.
            selection: Selection::Seats(vec![(14, 0)]),
            secret: Secret(7),
            options: None,
        },
        buyer: Buyer {
            account: None,
            email: "ada@example.org".to_owned(),
            name: "Ada".to_owned(),
            language: String::new(),
        },
        payment: PaymentChoice {
            gateway: "sandbox".to_owned(),
            method: "card_ok".to_owned(),
            return_url: String::new(),
            seller: String::new(),
            connected: None,
            marketing: None,
            checkout: None,
        },
    };
    let answer = house.app.replica.submit_ledger(LedgerRequest { key: None, command: buy }).await.unwrap();
    assert!(answer.result.is_ok(), "{answer:?}");
    assert_eq!(host.get(&path).await.json()["availability"]["free"], 34);

    host.delete(&path).await.assert_problem(409, "has-orders");
    let hall = host.put(&format!("/v1/halls/{}/seat-map", made.hall), "*", seat_map_body("A-B")).await.json();
    assert_eq!(hall["seat_map_version"], 2);
    let mut smaller = performance_body(&made.event, &made.hall);
    smaller["seat_map_version"] = json!(2);
    host.put(&path, "*", smaller).await.assert_problem(409, "seats-in-use");
    let kept = host.get(&path).await.json();
    assert_eq!((&kept["seat_map_version"], &kept["version"]), (&json!(1), &json!(1)));
    let off = host.post(&format!("{path}/cancellation"), json!({"reason": "Snow."})).await.json();
    assert_eq!(off["status"], "cancelled");
    house.close().await;
}

#[tokio::test]
async fn organizer_kills_and_restores_seats() {
    let house = TestNode::start().await;
    let host = CatalogClient::organizer(&house, 1);
    let other = CatalogClient::organizer(&house, 2);
    let made = host.create_fixture().await;
    let elsewhere = host.create_fixture().await;
    let seats = async |performance: &str| -> Vec<String> {
        let map = host.get(&format!("/v1/performances/{performance}/seats")).await.json();
        let seats = map["seats"].as_array().unwrap().iter();
        seats.map(|seat| seat["id"].as_str().unwrap().to_owned()).collect()
    };
    let here = seats(&made.performance).await;
    let there = seats(&elsewhere.performance).await;
    let path = format!("/v1/performances/{}/kills", made.performance);
    let kill = json!({"seats": &here[..2], "reason": "Sound desk."});
    other.post(&path, kill.clone()).await.assert_problem(403, "forbidden");
    CatalogClient::guest(&house).get(&path).await.assert_problem(401, "unauthenticated");
    let wrong = host.post(&path, json!({"seats": [here[0], there[0]], "reason": "X"})).await;
    assert_eq!(wrong.assert_problem(422, "unknown-seat")["errors"][0]["pointer"], "/seats/1");
    host.post(&path, json!({"seats": [], "reason": "X"})).await.assert_problem(422, "empty-selection");
    host.post(&path, json!({"seats": &here[..2], "reason": ""})).await.assert_problem(422, "invalid");
    let killed = host.post(&path, kill.clone()).await;
    assert_eq!(killed.status, 204, "{killed:?}");
    host.post(&path, kill).await.assert_problem(409, "seats-taken");
    let listed = host.get(&path).await.json();
    assert_eq!(
        (&listed["items"][0]["seats"], &listed["items"][0]["reason"]),
        (&json!(&here[..2]), &json!("Sound desk."))
    );
    let free = async || {
        host.get(&format!("/v1/performances/{}", made.performance)).await.json()["availability"]["free"]
            .clone()
    };
    assert_eq!(free().await, 33);
    let revived = host.send("DELETE", &path, &[], Some(json!({"seats": [here[1]]}))).await;
    assert_eq!(revived.status, 204, "{revived:?}");
    assert_eq!(free().await, 34);
    house.close().await;
}

#[tokio::test]
async fn seat_map_round_trips() {
    let house = TestNode::start().await;
    let host = CatalogClient::organizer(&house, 1);
    let made = host.create_fixture().await;
    let path = format!("/v1/halls/{}/seat-map", made.hall);
    let read = host.get(&path).await;
    let mut drawing = read.json();
    assert_eq!(drawing["sections"][0]["rows"].as_array().unwrap().len(), 3);
    let drawn = host.get(&format!("{path}?as_drawn=true")).await.json();
    assert_eq!(drawn["sections"][0]["blocks"].as_array().unwrap().len(), 1, "{drawn}");
    drawing["sections"][0]["rows"].as_array_mut().unwrap().pop();
    let hall = host.put(&path, read.header("etag"), drawing).await.json();
    assert_eq!((&hall["seat_map_version"], &hall["seats"]), (&json!(2), &json!(10)));
    let single = host.get(&format!("{path}?as_drawn=true")).await.json();
    assert_eq!(
        single["sections"][0]["rows"].as_array().unwrap().len(),
        2,
        "a map saved as single rows has no block form"
    );
    let earlier = host.get(&format!("{path}?version=1")).await.json();
    assert_eq!(earlier["sections"][0]["rows"].as_array().unwrap().len(), 3);
    host.get(&format!("{path}?version=3")).await.assert_problem(404, "unknown-seat-map");
    let wrong = host.put(&path, "*", seat_map_body("A-9")).await.assert_problem(422, "invalid");
    assert_eq!(wrong["errors"][0]["pointer"], "/sections/0/blocks/0/rows");
    house.close().await;
}

#[tokio::test]
async fn invalid_input_is_reported_field_by_field_and_changes_nothing() {
    let house = TestNode::start().await;
    let host = CatalogClient::organizer(&house, 1);
    let made = host.create_fixture().await;
    let pointers = |problem: &Value| -> Vec<String> {
        let errors = problem["errors"].as_array().unwrap().iter();
        errors.map(|error| error["pointer"].as_str().unwrap().to_owned()).collect()
    };
    let wrong = json!({"kind": "circus", "name": "", "city": "O", "country": "utopia", "time_zone": "America/Gotham"});
    let reported = host.post("/v1/venues", wrong).await.assert_problem(422, "invalid");
    assert_eq!(pointers(&reported), ["/kind", "/name", "/country", "/time_zone"]);
    let reported = host.post("/v1/events", json!({"title": "X", "kind": "talk", "rating": 5})).await;
    assert_eq!(pointers(&reported.assert_problem(422, "invalid-body")), ["/rating"]);

    let with = |field: &str, value: Value| {
        let mut body = performance_body(&made.event, &made.hall);
        body[field] = value;
        body
    };
    for (field, value, pointer) in [
        // In California, daylight saving time starts on 8 March 2099 and ends on 1 November.
        ("starts_at", json!("2099-03-08T02:30"), "/starts_at"),
        ("starts_at", json!("2099-11-01T01:30"), "/starts_at"),
        ("starts_at", json!("soon"), "/starts_at"),
        ("doors_at", json!("2099-06-05T20:30"), "/doors_at"),
        ("on_sale_from", json!("2099-06-06T20:30"), "/on_sale_until"),
        ("currency", json!("ZZZ"), "/currency"),
        ("event_id", json!("evt_1"), "/event_id"),
        ("prices", json!([]), "/prices"),
        ("prices", json!([{"category": "stalls", "amount": -1}]), "/prices/0/amount"),
        ("prices", json!([{"category": "boxes", "amount": 1}]), "/prices/0/category"),
        ("prices", json!([{"category": "stalls", "concession": "dog", "amount": 1}]), "/prices/0/concession"),
        (
            "refund_policy",
            json!({"until_hours_before": 1, "share_percent": 101}),
            "/refund_policy/share_percent",
        ),
        ("hold_minutes", json!(0), "/hold_minutes"),
    ] {
        let reported =
            host.post("/v1/performances", with(field, value.clone())).await.assert_problem(422, "invalid");
        assert_eq!(pointers(&reported), [pointer], "{field}: {value}");
    }
    house.app.replica.context().set_price_validator(marquee_payments::stripe::check_price);
    let unpaid = with("prices", json!([{"category": "stalls", "amount": 20}]));
    let reported = host.post("/v1/performances", unpaid).await.assert_problem(422, "invalid");
    assert_eq!(reported["errors"][0]["pointer"], "/prices/0/amount");
    assert!(
        reported["errors"][0]["detail"].as_str().unwrap().contains("Stripe's minimum charge is"),
        "{reported}"
    );
    host.post("/v1/performances", with("seat_map_version", json!(9)))
        .await
        .assert_problem(404, "unknown-seat-map");
    host.post("/v1/performances", with("hall_id", json!("hal_00000000000000000000000000")))
        .await
        .assert_problem(404, "unknown-hall");
    let kept = host.get(&format!("/v1/events/{}/performances", made.event)).await.json();
    assert_eq!(kept["items"].as_array().unwrap().len(), 1);
    house.close().await;
}

#[tokio::test]
async fn quotas_apply_to_each_organizer_and_deleting_frees_them() {
    let mut settings = Settings::default();
    settings.cluster.catalog =
        CatalogQuotas { venues: 1, halls: 1, events: 2, performances: 1, ..CatalogQuotas::default() };
    let house = TestNode::start_with(settings, None, |_app, router| router).await;
    let host = CatalogClient::organizer(&house, 1);
    let made = host.create_fixture().await;
    let venue = venue_body("Annex", "Oakland", "94612");
    let event = event_body("Talk", "talk");
    for (path, body, quota) in [
        ("/v1/venues".to_owned(), venue.clone(), "venues"),
        (format!("/v1/venues/{}/halls", made.venue), hall_body(), "halls"),
        ("/v1/events/batch".to_owned(), json!({"events": [event, event]}), "events"),
        ("/v1/performances".to_owned(), performance_body(&made.event, &made.hall), "performances"),
    ] {
        assert_eq!(host.post(&path, body).await.assert_problem(409, "quota-exceeded")["quota"], quota);
    }
    let second = host.create("/v1/events", event.clone()).await;
    host.post("/v1/drafts", event.clone()).await.assert_problem(409, "quota-exceeded");
    assert_eq!(host.delete(&format!("/v1/events/{second}")).await.status, 204);
    host.create("/v1/events", event).await;
    CatalogClient::organizer(&house, 2).create("/v1/venues", venue).await;
    house.close().await;
}

#[tokio::test]
async fn batch_creation_is_atomic() {
    let house = TestNode::start().await;
    let host = CatalogClient::organizer(&house, 1);
    let titles = ["One", "Two", "Three"].map(|title| event_body(title, "talk"));
    let mut broken = titles.clone();
    broken[1]["title"] = json!("");
    broken[2]["kind"] = json!("circus");
    let reported =
        host.post("/v1/events/batch", json!({"events": broken})).await.assert_problem(422, "invalid");
    assert_eq!(
        (&reported["errors"][0]["pointer"], &reported["errors"][1]["pointer"]),
        (&json!("/events/1/title"), &json!("/events/2/kind"))
    );
    host.post("/v1/events/batch", json!({"events": []})).await.assert_problem(422, "invalid");
    let mut taken = titles.clone();
    taken[0]["key"] = json!("same");
    taken[2]["key"] = json!("same");
    host.post("/v1/events/batch", json!({"events": taken})).await.assert_problem(422, "invalid");
    assert_eq!(host.get("/v1/events").await.json()["items"], json!([]));
    let made = host.post("/v1/events/batch", json!({"events": titles})).await;
    assert_eq!((made.status.as_u16(), made.json()["items"].as_array().unwrap().len()), (201, 3));
    house.close().await;
}

#[tokio::test]
async fn retried_request_creates_no_duplicate() {
    let house = TestNode::start().await;
    let host = CatalogClient::organizer(&house, 1);
    let make = async |title: &str| {
        host.send("POST", "/v1/events", &[("idempotency-key", "k1")], Some(event_body(title, "talk"))).await
    };
    let first = make("One").await.json();
    let again = make("One").await.json();
    assert_eq!(first["id"], again["id"]);
    make("Two").await.assert_problem(422, "key-reused");
    let mut keyed = event_body("Three", "talk");
    keyed["key"] = json!("three");
    let three = host.create("/v1/events", keyed.clone()).await;
    assert_eq!(host.post("/v1/events", keyed).await.assert_problem(409, "already-exists")["id"], three);
    assert_eq!(host.get("/v1/events").await.json()["items"].as_array().unwrap().len(), 2);
    house.close().await;
}

#[tokio::test]
async fn lists_are_paginated_and_filtered_by_location() {
    let house = TestNode::start().await;
    let host = CatalogClient::organizer(&house, 1);
    let guest = CatalogClient::guest(&house);
    let events: Vec<_> = (0..7).map(|nth| event_body(&format!("Talk {nth}"), "talk")).collect();
    host.post("/v1/events/batch", json!({"events": events})).await;
    let made = host.create_fixture().await;
    let mut seen = Vec::new();
    let mut cursor = String::new();
    loop {
        let page = guest.get(&format!("/v1/events?limit=3{cursor}")).await.json();
        seen.extend(
            page["items"].as_array().unwrap().iter().map(|item| item["id"].as_str().unwrap().to_owned()),
        );
        let Some(next) = page["next"].as_str() else { break };
        cursor = format!("&cursor={next}");
    }
    assert_eq!((seen.len(), &seen[0]), (8, &made.event));
    seen.sort();
    seen.dedup();
    assert_eq!(seen.len(), 8);
    guest.get("/v1/events?cursor=xyz").await.assert_problem(400, "invalid-cursor");
    guest.get("/v1/events?limit=0").await.assert_problem(400, "invalid-query");
    guest.get("/v1/events?kind=circus").await.assert_problem(400, "invalid-query");
    guest.get("/v1/events?from=soon").await.assert_problem(400, "invalid-query");
    guest.get("/v1/venues?zip=94612&radius_km=-1").await.assert_problem(400, "invalid-query");

    let unknown = guest.get("/v1/events?zip=94600").await.assert_problem(422, "unknown-zip");
    assert!(unknown["near"].as_array().unwrap().contains(&json!("94601")), "{unknown}");
    guest.get("/v1/venues?zip=nowhere").await.assert_problem(422, "unknown-zip");
    let abroad = host
        .create(
            "/v1/venues",
            json!({"kind": "theater", "name": "Royal Albert Hall", "city": "London", "zip": "SW7 2AP"}),
        )
        .await;
    let found = guest.get("/v1/venues?zip=SW7%202AP").await.json();
    assert_eq!((found["items"].as_array().unwrap().len(), &found["items"][0]["id"]), (1, &json!(abroad)));
    // HTML forms send empty fields too.
    assert_eq!(guest.get("/v1/venues?city=&zip=&q=").await.json()["items"].as_array().unwrap().len(), 2);
    house.close().await;
}

#[tokio::test]
async fn overlapping_performances_in_a_hall_are_rejected() {
    let house = TestNode::start().await;
    let host = CatalogClient::organizer(&house, 1);
    let made = host.create_fixture().await;
    let jazz = json!({"title": "Jazz", "kind": "concert", "duration_min": 60});
    let jazz = host.create("/v1/events", jazz).await;
    let at = |starts: &str, more: Value| {
        let mut form = performance_body(&jazz, &made.hall);
        form["starts_at"] = json!(starts);
        form["doors_at"] = Value::Null;
        form.as_object_mut().unwrap().extend(more.as_object().unwrap().clone());
        form
    };

    // Hamlet has no duration, so it occupies the hall for two hours.
    let refused = host.post("/v1/performances", at("2099-06-05T21:00", json!({}))).await;
    let problem = refused.assert_problem(409, "hall-taken");
    assert_eq!(problem["errors"][0]["pointer"], "/starts_at");
    let reported = "from 2099-06-05 19:30 until 21:30 the hall has Hamlet";
    assert_eq!(problem["errors"][0]["detail"], reported);
    assert_eq!(problem["performance"], json!(made.performance));
    host.create("/v1/performances", at("2099-06-05T18:30", json!({}))).await;
    let late = host.create("/v1/performances", at("2099-06-05T21:30", json!({}))).await;
    let shown = host.get(&format!("/v1/performances/{late}")).await.json();
    assert_eq!(shown["ends_at"], "2099-06-06T05:30:00Z");

    let both = host.create("/v1/performances", at("2099-06-05T21:00", json!({"shares_hall": true}))).await;
    assert_eq!(host.get(&format!("/v1/performances/{both}")).await.json()["shares_hall"], json!(true));
    let move_to = |starts: &str| json!({ "starts_at": starts });
    let there = format!("/v1/performances/{late}/reschedule");
    host.post(&there, move_to("2099-06-05T20:00")).await.assert_problem(409, "hall-taken");
    assert_eq!(host.post(&there, move_to("2099-06-06T20:00")).await.status, 200);
}
