//! Tests of the sandbox server and client over real sockets.

use std::net::SocketAddr;
use std::time::Duration;

use axum::Router;
use axum::body::Bytes;
use axum::extract::State;
use axum::http::{HeaderMap, Request, StatusCode, header};
use axum::routing::post;
use http_body_util::Full;
use jiff::Timestamp;
use marquee_outbound::Secret;
use serde_json::{Value, json};
use tokio::net::TcpListener;
use tokio::sync::mpsc;
use tokio::task::AbortHandle;

use super::{Client, ClientOptions, Delays, Faults, Limits, SandboxOptions, Server, WebhookTarget};
use crate::contract_tests::{GatewayFixture, charge_request, refund_request};
use crate::http::{HttpClient, HttpResponse};
use crate::{
    DisputeStatus, EventKind, FailureOutcome, GatewayError, GatewayEvent, Intent, IntentStatus,
    PaymentGateway, RefundStatus, contract_tests,
};

mod connected_accounts;

const API_KEY: &str = "sk_sandbox";
const WEBHOOK_SECRET: &str = "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw";
/// The timeout after which a test fails, far longer than any step takes.
const TEST_TIMEOUT: Duration = Duration::from_secs(20);

type ReceivedWebhook = (HeaderMap, Bytes, Timestamp);

/// A sandbox, its client, and a webhook endpoint with scripted responses.
struct SandboxFixture {
    server: Server,
    client: Client,
    http: HttpClient,
    delivered: tokio::sync::Mutex<mpsc::UnboundedReceiver<ReceivedWebhook>>,
    answers: mpsc::UnboundedSender<StatusCode>,
    receiver: AbortHandle,
}

impl SandboxFixture {
    async fn start(change: impl FnOnce(&mut SandboxOptions)) -> Self {
        let receiver = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let (deliver, delivered) = mpsc::unbounded_channel();
        let (answers, script) = mpsc::unbounded_channel();
        let mut options = SandboxOptions::new(Secret::new(API_KEY));
        options.webhooks = Some(WebhookTarget {
            url: format!("http://{}/hook", receiver.local_addr().unwrap()),
            secret: Secret::new(WEBHOOK_SECRET),
        });
        options.delays =
            Delays { slow: Duration::from_millis(40), twice: Duration::from_millis(10), ..Delays::default() };
        options.limits = Limits { backoff: Duration::from_millis(5), ..Limits::default() };
        change(&mut options);

        let script = std::sync::Arc::new(tokio::sync::Mutex::new(script));
        let app = Router::new().route("/hook", post(receive_webhook)).with_state((deliver, script));
        let receiver = tokio::spawn(async move { axum::serve(receiver, app).await.unwrap() }).abort_handle();
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let server = Server::start(listener, options).unwrap();
        let client = Client::new(&ClientOptions {
            base_url: server.base_url(),
            public_url: None,
            api_key: Secret::new(API_KEY),
            webhook_secret: Secret::new(WEBHOOK_SECRET),
            deadline: Duration::from_millis(500),
        });
        let delivered = tokio::sync::Mutex::new(delivered);
        Self {
            server,
            client: client.unwrap(),
            http: HttpClient::new(TEST_TIMEOUT),
            delivered,
            answers,
            receiver,
        }
    }

    async fn next_webhook(&self) -> ReceivedWebhook {
        let wait = async { self.delivered.lock().await.recv().await.unwrap() };
        tokio::time::timeout(TEST_TIMEOUT, wait).await.expect("a webhook should be delivered")
    }

    async fn next_events(&self) -> Vec<GatewayEvent> {
        let (headers, body, now) = self.next_webhook().await;
        self.client.webhook(&headers, &body, now).unwrap()
    }

    /// Collects at least `count` events, across any number of deliveries.
    async fn collect_events(&self, count: usize) -> Vec<GatewayEvent> {
        let mut events = Vec::new();
        while events.len() < count {
            events.extend(self.next_events().await);
        }
        events
    }

    async fn post(&self, path: &str, body: Value) -> HttpResponse {
        let request = Request::post(format!("{}{path}", self.server.base_url()))
            .header(header::AUTHORIZATION, format!("Bearer {API_KEY}"))
            .header("idempotency-key", "k")
            .body(Full::from(body.to_string()))
            .unwrap();
        self.http.send(request).await.unwrap()
    }

    async fn intent_status(&self, intent: &Intent) -> IntentStatus {
        self.client.intent(intent.id.clone()).await.unwrap().status
    }
}

impl Drop for SandboxFixture {
    fn drop(&mut self) {
        self.receiver.abort();
    }
}

type ScriptedStatuses = std::sync::Arc<tokio::sync::Mutex<mpsc::UnboundedReceiver<StatusCode>>>;

/// Passes a delivery to the test and responds with the next scripted status, or 204 if there is none.
async fn receive_webhook(
    State((deliver, script)): State<(mpsc::UnboundedSender<ReceivedWebhook>, ScriptedStatuses)>,
    headers: HeaderMap,
    body: Bytes,
) -> StatusCode {
    let answer = script.lock().await.try_recv().unwrap_or(StatusCode::NO_CONTENT);
    // The test may have ended.
    let _ = deliver.send((headers, body, Timestamp::now()));
    answer
}

impl GatewayFixture for SandboxFixture {
    const PAYING: &str = "card_ok";
    const DECLINED: &str = "card_declined";
    const TWO_STEP: &str = "card_two_step";
    const UNKNOWN: &str = "card_of_nobody";

    fn gateway(&self) -> &dyn PaymentGateway {
        &self.client
    }

    async fn webhook(&self, intent: &Intent) -> ReceivedWebhook {
        loop {
            let delivery = self.next_webhook().await;
            if String::from_utf8_lossy(&delivery.1).contains(intent.id.as_str()) {
                return delivery;
            }
        }
    }
}

#[tokio::test]
async fn passes_gateway_contract() {
    contract_tests::assert_gateway_contract(&SandboxFixture::start(|_| {}).await).await;
}

#[tokio::test]
async fn a_slow_card_succeeds_by_webhook() {
    let rig = SandboxFixture::start(|_| {}).await;
    let intent = rig.client.charge(charge_request("o", "card_slow")).await.unwrap();
    assert_eq!(intent.status, IntentStatus::Processing);
    let events = rig.next_events().await;
    assert_eq!(events.len(), 1);
    assert_eq!((&events[0].intent, events[0].order.as_deref()), (&intent.id, Some("o")));
    assert_eq!(events[0].kind, EventKind::Intent(IntentStatus::Succeeded));
}

#[tokio::test]
async fn the_webhook_of_card_twice_comes_twice_under_one_id() {
    let rig = SandboxFixture::start(|_| {}).await;
    rig.client.charge(charge_request("o", "card_twice")).await.unwrap();
    let events = rig.collect_events(2).await;
    assert_eq!(events.len(), 2);
    assert_eq!(events[0], events[1]);
}

#[tokio::test]
async fn card_lost_is_found_by_polling() {
    let rig = SandboxFixture::start(|_| {}).await;
    let intent = rig.client.charge(charge_request("o", "card_lost")).await.unwrap();
    assert_eq!(intent.status, IntentStatus::Processing);
    assert_eq!(rig.intent_status(&intent).await, IntentStatus::Succeeded);
    assert_eq!(rig.client.find("o".into()).await.unwrap().unwrap().status, IntentStatus::Succeeded);
}

#[tokio::test]
async fn card_late_is_completed_by_control_endpoint() {
    let rig = SandboxFixture::start(|_| {}).await;
    let intent = rig.client.charge(charge_request("o", "card_late")).await.unwrap();
    let path = format!("/control/intents/{}/complete", intent.id);
    assert_eq!(rig.post(&path, json!({})).await.status, StatusCode::OK);
    assert_eq!(rig.next_events().await[0].kind, EventKind::Intent(IntentStatus::Succeeded));
    assert_eq!(rig.post(&path, json!({})).await.status, StatusCode::CONFLICT);
}

#[tokio::test]
async fn refund_failure_arrives_by_webhook_with_its_key() {
    let rig = SandboxFixture::start(|_| {}).await;
    let intent = rig.client.charge(charge_request("ord_paid", "card_refund_fails")).await.unwrap();
    rig.next_events().await;
    let pending = rig.client.refund(refund_request("r1", &intent.id, 700)).await.unwrap();
    assert_eq!(pending.status, RefundStatus::Pending);
    let ends = rig.collect_events(2).await.into_iter().map(|event| match event.kind {
        EventKind::Refund(refund) => (refund.key.unwrap(), refund.status),
        other @ (EventKind::Intent(_) | EventKind::Dispute(_)) => panic!("{other:?}"),
    });
    let failed = RefundStatus::Failed { code: "declined_by_bank".into() };
    assert!(ends.eq([("r1".to_owned(), RefundStatus::Pending), ("r1".to_owned(), failed)]));
}

#[tokio::test]
async fn refund_history_dates_a_failed_refund_at_its_failure() {
    let rig = SandboxFixture::start(|_| {}).await;
    let intent = rig.client.charge(charge_request("ord_paid", "card_ok")).await.unwrap();
    let refund = async |key| rig.client.refund(refund_request(key, &intent.id, 100)).await.unwrap().id;
    let failed = refund("r1").await;
    let before = refund("r2").await;
    assert!(rig.post(&format!("/control/refunds/{failed}/fail"), json!({})).await.status.is_success());
    let after = refund("r3").await;
    let history = rig.client.refund_history(intent.id.clone()).await.unwrap();
    assert_eq!(history.into_iter().map(|refund| refund.id).collect::<Vec<_>>(), [before, failed, after]);
}

#[tokio::test]
async fn delivery_is_retried_until_accepted_then_queue_drains() {
    let rig = SandboxFixture::start(|options| options.limits.deliveries_in_flight = 1).await;
    for _ in 0..3 {
        rig.answers.send(StatusCode::SERVICE_UNAVAILABLE).unwrap();
    }
    rig.client.charge(charge_request("o0", "card_ok")).await.unwrap();
    let (first, body, _) = rig.next_webhook().await;
    // These events queue while the only delivery slot is retrying. A retry has the same body as the first
    // attempt.
    for number in 1..=5 {
        rig.client.charge(charge_request(&format!("o{number}"), "card_ok")).await.unwrap();
    }
    for _ in 0..3 {
        let (again, same_body, _) = rig.next_webhook().await;
        assert_eq!((&again["webhook-id"], &same_body), (&first["webhook-id"], &body));
    }
    let orders: Vec<_> = rig.collect_events(5).await.into_iter().map(|event| event.order.unwrap()).collect();
    assert_eq!(orders, ["o1", "o2", "o3", "o4", "o5"]);
}

#[tokio::test]
async fn delivery_is_dropped_after_last_attempt() {
    let rig = SandboxFixture::start(|options| options.limits.attempts = 2).await;
    for _ in 0..2 {
        rig.answers.send(StatusCode::INTERNAL_SERVER_ERROR).unwrap();
    }
    rig.client.charge(charge_request("o0", "card_ok")).await.unwrap();
    let (first, ..) = rig.next_webhook().await;
    let (second, ..) = rig.next_webhook().await;
    assert_eq!(first["webhook-id"], second["webhook-id"]);
    rig.client.charge(charge_request("o1", "card_ok")).await.unwrap();
    assert_eq!(rig.next_events().await[0].order.as_deref(), Some("o1"));
}

#[tokio::test]
async fn injected_faults_map_to_expected_outcomes() {
    let rig =
        SandboxFixture::start(|options| options.faults = Faults { unavailable_next: 1, ..Faults::default() })
            .await;
    let charge_it = || rig.client.charge(charge_request("o", "card_ok"));
    assert_eq!(charge_it().await.unwrap_err().outcome(), FailureOutcome::Unknown);
    assert_eq!(rig.client.find("o".into()).await, Ok(None), "503 before anything was done");

    for (fault, fate) in [
        (json!({"rate_limited_next": 1}), FailureOutcome::NotDone),
        (json!({"answer_lost_next": 1}), FailureOutcome::Unknown),
        (json!({"hang_next": 1}), FailureOutcome::Unknown),
    ] {
        assert_eq!(rig.post("/control/faults", fault.clone()).await.status, StatusCode::NO_CONTENT);
        assert_eq!(charge_it().await.unwrap_err().outcome(), fate, "{fault}");
    }
    let found = rig.client.find("o".into()).await.unwrap().unwrap();
    assert_eq!(charge_it().await, Ok(found), "the retry should return the charge whose response was lost");
    assert_eq!(rig.next_events().await.len(), 1, "the order should be charged once");
    assert_eq!(rig.post("/control/faults", json!({"nonsense": 1})).await.status, StatusCode::BAD_REQUEST);
}

#[tokio::test]
async fn wrong_api_key_is_unauthorized() {
    let rig = SandboxFixture::start(|_| {}).await;
    let stranger = Client::new(&ClientOptions {
        base_url: rig.server.base_url(),
        public_url: None,
        api_key: Secret::new("guess"),
        webhook_secret: Secret::new(WEBHOOK_SECRET),
        deadline: TEST_TIMEOUT,
    })
    .unwrap();
    let refused = stranger.charge(charge_request("o", "card_ok")).await;
    assert!(matches!(refused, Err(GatewayError::Unauthorized { .. })), "{refused:?}");
    for path in ["/v1/events", "/control/stats"] {
        let request = Request::get(format!("{}{path}", rig.server.base_url())).body(Full::default()).unwrap();
        assert_eq!(rig.http.send(request).await.unwrap().status, StatusCode::UNAUTHORIZED, "{path}");
    }
}

#[tokio::test]
async fn invalid_bodies_are_rejected_with_specific_codes() {
    let rig = SandboxFixture::start(|_| {}).await;
    let good = json!({"order": "o", "amount_minor": 1, "currency": "EUR", "method": "card_ok",
        "email": "a@b.c", "return_url": "https://shop.example/"});
    for (field, value, code) in [
        ("amount_minor", json!(0), "invalid_amount"),
        ("amount_minor", json!(1.5), "malformed"),
        ("amount_minor", json!(i64::MIN), "invalid_amount"),
        ("currency", json!("eur"), "invalid_currency"),
        ("order", json!(""), "invalid_order"),
        ("order", json!("o".repeat(256)), "invalid_order"),
        ("method", json!("4242424242424242"), "unknown_method"),
        ("return_url", json!("javascript:alert(1)"), "invalid_return_url"),
        ("surprise", json!(1), "malformed"),
    ] {
        let mut body = good.clone();
        body[field] = value;
        let answer = rig.post("/v1/intents", body).await;
        let error: Value = answer.json().unwrap();
        assert_eq!(error["error"]["code"], code, "{field}");
        assert!(answer.status.is_client_error());
    }
    let huge = json!({"order": "o".repeat(70_000)});
    assert_eq!(rig.post("/v1/intents", huge).await.status, StatusCode::PAYLOAD_TOO_LARGE);
    assert_eq!(
        rig.post("/v1/intents", good).await.status,
        StatusCode::OK,
        "a rejected request must not consume the key"
    );
}

/// A browser's visit to the approval page of a `card_two_step` payment.
struct ApprovalPageVisit<'a> {
    rig: &'a SandboxFixture,
    intent: Intent,
    url: String,
    headers: HeaderMap,
    html: String,
}

impl<'a> ApprovalPageVisit<'a> {
    async fn open(rig: &'a SandboxFixture) -> Self {
        let intent = rig.client.charge(charge_request("o<1>", "card_two_step")).await.unwrap();
        let IntentStatus::RequiresAction { url } = intent.status.clone() else { panic!("{intent:?}") };
        let request = Request::get(&url).body(Full::default()).unwrap();
        let answer = rig.http.send(request).await.unwrap();
        assert_eq!(answer.status, StatusCode::OK);
        let html = String::from_utf8(answer.body.to_vec()).unwrap();
        Self { rig, intent, url, headers: answer.headers, html }
    }

    fn form_token(&self) -> &str {
        let rest = self.html.split("name=\"form_token\" value=\"").nth(1).unwrap();
        rest.split('"').next().unwrap()
    }

    async fn submit_decision(&self, decision: &str, form_token: &str, site: &str) -> HttpResponse {
        let request = Request::post(&self.url)
            .header(header::CONTENT_TYPE, "application/x-www-form-urlencoded")
            .header("sec-fetch-site", site)
            .body(Full::from(format!("form_token={form_token}&decision={decision}")))
            .unwrap();
        self.rig.http.send(request).await.unwrap()
    }
}

#[tokio::test]
async fn approval_page_settles_payment_and_redirects() {
    for (decision, expected) in [
        ("approve", IntentStatus::Succeeded),
        (
            "decline",
            IntentStatus::Failed { code: "card_declined".into(), message: "The card was declined.".into() },
        ),
    ] {
        let rig = SandboxFixture::start(|_| {}).await;
        let visit = ApprovalPageVisit::open(&rig).await;
        assert!(visit.html.contains("EUR 25.00") && visit.html.contains("shop.example"), "{}", visit.html);
        assert!(!visit.html.contains("o<1>"), "the order id should be escaped");
        let policy = visit.headers[header::CONTENT_SECURITY_POLICY].to_str().unwrap();
        assert!(policy.contains("form-action 'self' https://shop.example;"), "{policy}");

        for _ in 0..2 {
            let answer = visit.submit_decision(decision, visit.form_token(), "same-origin").await;
            assert_eq!(answer.status, StatusCode::SEE_OTHER, "a second click does no harm");
            assert_eq!(answer.headers[header::LOCATION], "https://shop.example/orders/1");
        }
        assert_eq!(rig.next_events().await[0].kind, EventKind::Intent(expected.clone()));
        assert_eq!(rig.intent_status(&visit.intent).await, expected);
    }
}

#[tokio::test]
async fn approval_page_rejects_cross_site_and_forged_forms() {
    let rig = SandboxFixture::start(|_| {}).await;
    let visit = ApprovalPageVisit::open(&rig).await;
    let page_token = visit.url.rsplit('/').next().unwrap();
    for (token, site) in
        [(visit.form_token(), "cross-site"), (page_token, "same-origin"), ("", "same-origin")]
    {
        assert_eq!(visit.submit_decision("approve", token, site).await.status, StatusCode::FORBIDDEN);
    }
    assert!(matches!(rig.intent_status(&visit.intent).await, IntentStatus::RequiresAction { .. }));
    let guessed = Request::get(format!("{}x", visit.url)).body(Full::default()).unwrap();
    assert_eq!(rig.http.send(guessed).await.unwrap().status, StatusCode::NOT_FOUND);
}

#[tokio::test]
async fn stop_does_not_wait_for_hanging_calls() {
    let mut rig =
        SandboxFixture::start(|options| options.faults = Faults { hang_next: 1, ..Faults::default() }).await;
    let address: SocketAddr = rig.server.address();
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let spare = Server::start(listener, SandboxOptions::new(Secret::new("spare"))).unwrap();
    let server = std::mem::replace(&mut rig.server, spare);
    let patient = Client::new(&ClientOptions {
        base_url: server.base_url(),
        public_url: None,
        api_key: Secret::new(API_KEY),
        webhook_secret: Secret::new(WEBHOOK_SECRET),
        deadline: TEST_TIMEOUT * 2,
    })
    .unwrap();
    let (hung, stopped) = tokio::join!(patient.charge(charge_request("o", "card_ok")), async {
        // Once its event arrives, the call has been executed and is hanging.
        rig.next_webhook().await;
        tokio::time::timeout(TEST_TIMEOUT, server.stop()).await
    });
    assert!(stopped.is_ok(), "the server stops");
    assert_eq!(hung.unwrap_err().outcome(), FailureOutcome::Unknown);
    assert!(
        tokio::net::TcpStream::connect(address).await.is_err(),
        "the server should no longer be listening"
    );
}

#[tokio::test]
async fn manual_refunds_and_disputes_are_delivered_and_listed() {
    let rig = SandboxFixture::start(|_| {}).await;
    let paid = rig.client.charge(charge_request("ord_1", "card_ok")).await.unwrap();
    rig.next_events().await;
    let act = async |what: &str, body| {
        let done = rig.post(&format!("/control/intents/{}/{what}", paid.id), body).await;
        assert_eq!(done.status, StatusCode::OK, "{what}");
    };
    act("refund", json!({"amount_minor": 700})).await;
    act("dispute", json!({"status": "open"})).await;
    let reported = rig.collect_events(2).await;
    let EventKind::Dispute(dispute) = &reported[1].kind else { panic!("{reported:?}") };
    assert_eq!((&dispute.intent, dispute.status), (&paid.id, DisputeStatus::Open));
    act("dispute", json!({"status": "won"})).await;
    assert_eq!(rig.client.dispute(dispute.id.clone()).await.unwrap().status, DisputeStatus::Won);
    let listed = rig.client.events(Timestamp::UNIX_EPOCH, None).await.unwrap();
    assert_eq!((listed.events.len(), listed.next), (4, None));
    assert_eq!(rig.client.events(Timestamp::MAX, None).await.unwrap().events, []);
}

#[tokio::test]
async fn partial_dispute_keeps_its_amount_until_it_is_decided() {
    let fixture = SandboxFixture::start(|options| options.webhooks = None).await;
    let paid = fixture.client.charge(charge_request("ord_1", "card_ok")).await.unwrap();
    let path = format!("/control/intents/{}/dispute", paid.id);
    for (amount, is_valid) in [(100, true), (0, false), (paid.amount.minor + 1, false)] {
        let response = fixture.post(&path, json!({"status": "open", "amount_minor": amount})).await;
        assert_eq!(response.status.is_success(), is_valid, "{amount}");
    }
    let lost: Value = fixture.post(&path, json!({"status": "lost"})).await.json().unwrap();
    assert_eq!(lost["amount_minor"], 100);
}
