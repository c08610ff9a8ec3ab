//! Webhooks that notify organizers' systems of their sales.

use std::sync::Arc;
use std::time::Duration;

use axum::Router;
use axum::body::Bytes;
use axum::http::{HeaderMap, StatusCode, header};
use axum::response::{IntoResponse, Response};
use data_encoding::BASE64;
use marquee_cluster::replica::Replica;
use marquee_config::{AllowedEndpoints, Settings};
use marquee_ledger::AccountId;
use marquee_services::outbox::{Gateways, Outbox};
use marquee_services::webhooks::WebhookEndpoints;
use marquee_services::webhooks::delivery::run_webhook_worker;
use marquee_state::accounts::Role;
use marquee_state::webhooks::{DeliveryStatus, EndpointId, Secret, WebhookEventType};
use marquee_webhooks::{DestinationPolicy, WebhookClient};
use parking_lot::Mutex;
use serde_json::{Value, json};
use sha2::{Digest, Sha256};
use tokio::net::TcpListener;
use tokio::sync::mpsc;
use tokio::task::JoinHandle;

use crate::back_office::{expect_redirect, signed_in_browser};
use crate::fixtures::sales_fixture::{HoldTerms, ORGANIZER, STRANGER, SalesFixture};
use crate::fixtures::test_node::TestResponse;
use crate::messaging::notifications::ReplicaFixture;
use crate::web::pages::{Browser, body_text};

/// Timeout for any step, long enough for a busy machine.
const STEP_TIMEOUT: Duration = Duration::from_secs(60);
pub(crate) const ENDPOINTS_PATH: &str = "/v1/webhook-endpoints";

/// A scripted response to a delivery.
pub(crate) enum ScriptedResponse {
    Status(u16),
    /// Redirects to this URL.
    Elsewhere(String),
    /// Never responds.
    Nothing,
}

/// A mock webhook endpoint. It gives the scripted responses in order, and 200 after that.
pub(crate) struct MockEndpoint {
    pub(crate) url: String,
    heard: mpsc::UnboundedReceiver<(HeaderMap, Bytes)>,
    serving: JoinHandle<()>,
}

impl MockEndpoint {
    pub(crate) async fn start(says: Vec<ScriptedResponse>) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("http://{}/hook", listener.local_addr().unwrap());
        let (hears, heard) = mpsc::unbounded_channel();
        let says = Arc::new(Mutex::new(says.into_iter()));
        let answer = move |headers: HeaderMap, body: Bytes| async move {
            let said = says.lock().next();
            hears.send((headers, body)).unwrap();
            build_response(said).await
        };
        let router = Router::new().fallback(answer);
        let serving = tokio::spawn(async move { axum::serve(listener, router).await.unwrap() });
        Self { url, heard, serving }
    }

    /// Returns the id, headers and body of the next delivery.
    pub(crate) async fn next_delivery(&mut self) -> (String, HeaderMap, Bytes) {
        let next = tokio::time::timeout(STEP_TIMEOUT, self.heard.recv()).await;
        let (headers, body) = next.expect("the endpoint receives a delivery").unwrap();
        (headers["webhook-id"].to_str().unwrap().to_owned(), headers, body)
    }
}

impl Drop for MockEndpoint {
    fn drop(&mut self) {
        self.serving.abort();
    }
}

async fn build_response(said: Option<ScriptedResponse>) -> Response {
    match said {
        Some(ScriptedResponse::Status(status)) => StatusCode::from_u16(status).unwrap().into_response(),
        Some(ScriptedResponse::Elsewhere(url)) => {
            (StatusCode::TEMPORARY_REDIRECT, [(header::LOCATION, url)]).into_response()
        }
        Some(ScriptedResponse::Nothing) => std::future::pending().await,
        None => StatusCode::OK.into_response(),
    }
}

/// Computes HMAC-SHA256 directly from its definition in RFC 2104.
pub(crate) fn hmac(key: &[u8], message: &[u8]) -> Vec<u8> {
    let padded = |with: u8| -> Vec<u8> {
        (0..64).map(|nth| key.get(nth).copied().unwrap_or_default() ^ with).collect()
    };
    let inner = Sha256::digest([padded(0x36), message.to_vec()].concat());
    Sha256::digest([padded(0x5c), inner.to_vec()].concat()).to_vec()
}

/// Starts a node that may deliver webhooks to loopback. Also returns the organizer's bearer token.
pub(crate) async fn start_node() -> (SalesFixture, String) {
    let mut settings = Settings::default();
    settings.cluster.webhooks.receivers = AllowedEndpoints::Any;
    settings.cluster.webhooks.timeout = Duration::from_secs(2);
    let show = SalesFixture::open_with(HoldTerms { hold_ms: 600_000, ticket_limit: 0 }, settings).await;
    let organizer = show.bearer(ORGANIZER, &[Role::Organizer]);
    (show, organizer)
}

/// Registers an endpoint for all event types except `*scheduled`, because such events from the fixture's
/// setup may still be in flight.
pub(crate) async fn add_endpoint(show: &SalesFixture, by: &str, url: &str) -> Value {
    let kinds: Vec<&str> = WebhookEventType::ALL
        .map(WebhookEventType::as_str)
        .into_iter()
        .filter(|word| !word.ends_with("scheduled"))
        .collect();
    let form = json!({ "url": url, "kinds": kinds });
    let added = show.post(ENDPOINTS_PATH, &[("authorization", by)], &form).await;
    assert_eq!(added.status, 201, "{added:?}");
    added.json()
}

/// Polls an endpoint's delivery log until it satisfies `is_so`.
async fn poll_delivery_log(
    show: &SalesFixture,
    by: &str,
    endpoint: &Value,
    is_so: impl Fn(&Value) -> bool,
) -> Value {
    let path = format!("{ENDPOINTS_PATH}/{}/deliveries", endpoint["id"].as_str().unwrap());
    let looks = async {
        loop {
            let log = show.get(&path, &[("authorization", by)]).await.json();
            if is_so(&log["items"]) {
                return log["items"].clone();
            }
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    };
    tokio::time::timeout(STEP_TIMEOUT, looks).await.expect("the delivery log reaches the expected state")
}

#[tokio::test]
async fn endpoint_gets_signed_events_for_its_organizers_sales() {
    let (show, organizer) = start_node().await;
    let stranger = show.bearer(STRANGER, &[Role::Organizer]);
    let mut own = MockEndpoint::start(Vec::new()).await;
    let mut other = MockEndpoint::start(Vec::new()).await;
    let endpoint = add_endpoint(&show, &organizer, &own.url).await;
    let of_stranger = add_endpoint(&show, &stranger, &other.url).await;
    let booked = show.book(&show.hold(&[0, 1]).await, "card_ok").await.json();

    let (id, headers, body) = own.next_delivery().await;
    let reported: Value = serde_json::from_slice(&body).unwrap();
    let amount = json!({"amount": 9_000, "currency": "USD"});
    assert_eq!(
        (&reported["type"], &reported["data"]["amount"]),
        (&json!("booking.paid"), &amount),
        "{reported}"
    );
    assert_eq!(reported["data"]["booking_id"], booked["id"]);
    for field in ["net", "tax", "tax_totals", "promo_code", "lines"] {
        assert_eq!(reported["data"][field], booked[field], "{field}");
    }
    assert_eq!(reported["data"]["event_id"], show.event.to_string());
    assert!(!reported.to_string().contains("ada"), "the payload must not contain personal data: {reported}");
    let secret = endpoint["secret"].as_str().unwrap().strip_prefix("whsec_").unwrap();
    let signed = [id.as_bytes(), headers["webhook-timestamp"].as_bytes(), &body].join(&b"."[..]);
    let signature = BASE64.encode(&hmac(&BASE64.decode(secret.as_bytes()).unwrap(), &signed));
    assert_eq!(headers["webhook-signature"], format!("v1,{signature}"));

    let asks = [("authorization", &*organizer)];
    let cancel = format!("/v1/bookings/{}/cancellation", booked["id"].as_str().unwrap());
    let first = json!({"tickets": [booked["tickets"][0]["id"]], "reason": "A lamp stands there"});
    assert_eq!(show.post(&cancel, &asks, &first).await.status, 200);
    let refund = format!("/v1/bookings/{}/refunds", booked["id"].as_str().unwrap());
    assert_eq!(show.post(&refund, &asks, &json!({"amount": 100, "reason": "Rain"})).await.status, 200);
    let off = format!("/v1/performances/{}/cancellation", show.other_performance);
    assert_eq!(show.post(&off, &asks, &json!({"reason": "Storm"})).await.status, 200);
    let mut types = Vec::new();
    for _happening in 0..3 {
        let reported: Value = serde_json::from_slice(&own.next_delivery().await.2).unwrap();
        types.push(reported["type"].as_str().unwrap().to_owned());
    }
    types.sort();
    assert_eq!(types, ["booking.cancelled", "booking.refunded", "performance.cancelled"]);

    // Everything has been delivered by now, and nothing went to the other organizer.
    assert_eq!(poll_delivery_log(&show, &stranger, &of_stranger, |_log| true).await, json!([]));
    assert!(other.heard.try_recv().is_err());
    let of_other = format!("{ENDPOINTS_PATH}/{}", of_stranger["id"].as_str().unwrap());
    show.get(&of_other, &asks).await.assert_problem(404, "not-found");
    let read =
        show.get(&format!("{ENDPOINTS_PATH}/{}", endpoint["id"].as_str().unwrap()), &asks).await.json();
    assert_eq!(read["secret"], Value::Null, "the secret is shown only once");

    // Replay all events, as after data loss at the endpoint.
    let since = json!({"since": "1970-01-01T00:00:00Z"});
    let replay = format!("{ENDPOINTS_PATH}/{}/replay", endpoint["id"].as_str().unwrap());
    assert_eq!(show.post(&replay, &asks, &since).await.json()["count"], 4);
    let mut again = Vec::new();
    for _happening in 0..4 {
        again.push(own.next_delivery().await.0);
    }
    assert!(again.contains(&id), "replays keep their ids");
    show.close().await;
}

#[tokio::test]
async fn failing_endpoint_does_not_affect_the_others() {
    let (show, organizer) = start_node().await;
    let mut target = MockEndpoint::start(Vec::new()).await;
    let mut failing = MockEndpoint::start(vec![ScriptedResponse::Status(500)]).await;
    let mut gone = MockEndpoint::start(vec![ScriptedResponse::Status(410)]).await;
    let silent = MockEndpoint::start((0..100).map(|_nth| ScriptedResponse::Nothing).collect()).await;
    let elsewhere = MockEndpoint::start(vec![ScriptedResponse::Elsewhere(target.url.clone())]).await;
    let mut well = MockEndpoint::start(Vec::new()).await;
    let mut endpoints = Vec::new();
    for program in [&failing, &gone, &silent, &elsewhere, &well] {
        endpoints.push(add_endpoint(&show, &organizer, &program.url).await);
    }
    for seat in 0..4 {
        assert_eq!(show.book(&show.hold(&[seat]).await, "card_ok").await.status, 201);
    }
    for _booking in 0..4 {
        well.next_delivery().await;
    }
    let first = failing.next_delivery().await.0;
    let is_tried = |log: &Value| log[3]["attempts"].as_array().is_some_and(|attempts| !attempts.is_empty());
    let tried = poll_delivery_log(&show, &organizer, &endpoints[2], is_tried).await;
    assert_eq!(tried[3]["status"], "waiting", "{tried}");
    assert!(tried[3]["attempts"][0]["answer"].as_str().unwrap().contains("no answer within 2s"), "{tried}");
    let followed = poll_delivery_log(&show, &organizer, &endpoints[3], is_tried).await;
    assert_eq!(followed[3]["attempts"][0]["answer"], "redirects are not followed");
    assert!(target.heard.try_recv().is_err());

    // The first failure is retried after five seconds with the same id.
    let mut later = Vec::new();
    while !later.contains(&first) {
        later.push(failing.next_delivery().await.0);
    }
    let taken = |log: &Value| log.as_array().unwrap().iter().all(|one| one["status"] == "delivered");
    poll_delivery_log(&show, &organizer, &endpoints[0], taken).await;

    gone.next_delivery().await;
    let asks = [("authorization", &*organizer)];
    let path = format!("{ENDPOINTS_PATH}/{}", endpoints[1]["id"].as_str().unwrap());
    let is_off = |log: &Value| log.as_array().unwrap().iter().any(|one| one["attempts"][0]["status"] == 410);
    poll_delivery_log(&show, &organizer, &endpoints[1], is_off).await;
    assert_eq!(show.get(&path, &asks).await.json()["status"], "gone");
    assert_eq!(show.send("PATCH", &path, &asks, &json!({"enabled": true})).await.json()["status"], "on");
    poll_delivery_log(&show, &organizer, &endpoints[1], taken).await;
    show.close().await;
}

#[tokio::test]
async fn new_leader_resends_an_interrupted_delivery() {
    let (replica, _store) = Replica::in_memory().await;
    let mut program = MockEndpoint::start(vec![ScriptedResponse::Nothing]).await;
    let webhooks = WebhookEndpoints::for_account(&replica, AccountId::from_parts(1, 5, 1));
    let id = EndpointId(1);
    let secret = Secret([7; 32]);
    webhooks.add(id, program.url.clone(), WebhookEventType::ALL.into_iter().collect(), secret).await.unwrap();
    let delivery = webhooks.send_test_event(id).await.unwrap();
    let sender = Arc::new(WebhookClient::new(DestinationPolicy::Any, STEP_TIMEOUT));
    let home = || tokio::spawn(run_webhook_worker(replica.clone(), Arc::clone(&sender), Arc::default()));
    let first = home();
    assert_eq!(program.next_delivery().await.0, delivery.to_string());
    first.abort();
    let _second = home();
    assert_eq!(program.next_delivery().await.0, delivery.to_string());
    let state = || webhooks.delivery_log(id, None, 1).unwrap()[0].state;
    let noted = async {
        while state() != DeliveryStatus::Delivered {
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
    };
    tokio::time::timeout(STEP_TIMEOUT, noted).await.unwrap();
}

#[tokio::test]
async fn events_from_a_leaderless_period_are_queued_once() {
    let stage = ReplicaFixture::start_at("2026-06-01T12:00:00Z").await;
    let webhooks = WebhookEndpoints::for_account(&stage.replica, ORGANIZER);
    let id = EndpointId(1);
    let url = "https://example.com/".to_owned();
    webhooks.add(id, url, WebhookEventType::ALL.into_iter().collect(), Secret([7; 32])).await.unwrap();
    let performance = stage.create_performance("2026-06-12T19:30:00-07:00").await;
    stage.book(performance, 0, "ann").await;
    assert_eq!(webhooks.delivery_log(id, None, 10).unwrap(), []);
    // Run two outboxes, as if the old leader had not yet noticed that it was replaced.
    let homes = [(); 2].map(|()| Outbox::new(stage.replica.clone(), Gateways::new(), Arc::default()));
    homes.iter().for_each(Outbox::launch);
    let tasks = || stage.replica.snapshot().unwrap().ledger().unwrap().tasks(0, 10).unwrap();
    let brought = async {
        while !tasks().is_empty() {
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
    };
    tokio::time::timeout(STEP_TIMEOUT, brought).await.unwrap();
    for home in homes {
        home.stop().await;
    }
    let mut reported: Vec<_> =
        webhooks.delivery_log(id, None, 10).unwrap().iter().map(|reported| reported.happening.kind).collect();
    reported.sort();
    assert_eq!(reported, [WebhookEventType::BookingPaid, WebhookEventType::PerformanceScheduled]);
}

#[tokio::test]
async fn organizers_manage_endpoints_through_pages() {
    let (show, _organizer) = start_node().await;
    let mut program = MockEndpoint::start(vec![ScriptedResponse::Status(503)]).await;
    let mut browser = signed_in_browser(&show.house, ORGANIZER, &[Role::Organizer]);
    let list = browser.get("/organizer/webhooks").await;
    let kinds = ("kinds", "booking.refunded");
    let wrong = browser.submit(&list, "/organizer/webhooks", &[("url", "example.com"), kinds]).await;
    assert!(
        wrong.status == 422 && body_text(&wrong).contains("data-testid=\"problem\""),
        "{}",
        body_text(&wrong)
    );
    let added = browser.submit(&list, "/organizer/webhooks", &[("url", &program.url), kinds]).await;
    assert!(added.status == 200 && body_text(&added).contains("whsec_"), "{}", body_text(&added));
    let list = browser.get("/organizer/webhooks").await;
    let (_before, rest) = body_text(&list).split_once("/organizer/webhooks/whe_").unwrap();
    let path = format!("/organizer/webhooks/whe_{}", rest.split('"').next().unwrap());

    let page = browser.get(&path).await;
    assert!(!body_text(&page).contains("whsec_"), "the secret is shown only once");
    expect_redirect(&browser.submit(&page, &path, &[("test", "yes")]).await);
    program.next_delivery().await;
    let page = poll_page(&mut browser, &path, "503").await;
    let (_before, rest) = body_text(&page).split_once("data-id=\"").unwrap();
    let delivery = rest.split('"').next().unwrap().to_owned();
    expect_redirect(&browser.submit(&page, &path, &[("delivery", &delivery)]).await);
    assert_eq!(program.next_delivery().await.0, delivery);
    poll_page(&mut browser, &path, "data-state=\"delivered\"").await;
    expect_redirect(&browser.submit(&page, &path, &[("url", &program.url), kinds]).await);
    assert!(!body_text(&browser.get(&path).await).contains("name=\"enabled\" value=\"on\" checked"));
    let rolled = browser.submit(&page, &path, &[("secret", "another")]).await;
    assert!(body_text(&rolled).contains("whsec_"), "{}", body_text(&rolled));
    assert_eq!(
        expect_redirect(&browser.submit(&page, &path, &[("remove", "yes")]).await),
        "/organizer/webhooks"
    );
    assert_eq!(browser.get(&path).await.status, 404);
    show.close().await;
}

/// Polls a page until it contains `said`.
async fn poll_page(browser: &mut Browser<'_>, path: &str, said: &str) -> TestResponse {
    let looks = async {
        loop {
            let page = browser.get(path).await;
            if body_text(&page).contains(said) {
                return page;
            }
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    };
    tokio::time::timeout(STEP_TIMEOUT, looks).await.expect("the page shows the expected text")
}

#[tokio::test]
async fn private_urls_are_rejected_by_default() {
    let show = SalesFixture::open().await;
    let organizer = show.bearer(ORGANIZER, &[Role::Organizer]);
    let asks = [("authorization", &*organizer)];
    for url in
        ["https://127.0.0.1/hook", "https://[::1]/hook", "https://localhost/hook", "http://example.com/"]
    {
        let refused =
            show.post(ENDPOINTS_PATH, &asks, &json!({ "url": url })).await.assert_problem(422, "invalid");
        assert_eq!(refused["errors"][0]["pointer"], "/url", "{refused}");
    }
    let kinds = json!({"url": "https://example.com/", "kinds": ["booking.lost"]});
    show.post(ENDPOINTS_PATH, &asks, &kinds).await.assert_problem(422, "invalid");
    show.get(ENDPOINTS_PATH, &[]).await.assert_problem(401, "unauthenticated");
    let buyer = show.bearer(STRANGER, &[]);
    show.get(ENDPOINTS_PATH, &[("authorization", &buyer)]).await.assert_problem(403, "forbidden");
    show.close().await;
}
