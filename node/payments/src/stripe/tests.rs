//! Tests of the adapter against a local server that replays responses modeled on Stripe's API reference.

use std::collections::HashMap;
use std::sync::Arc;

use axum::Router;
use axum::extract::{Request, State};
use axum::http::HeaderMap;
use axum::response::{IntoResponse, Response};
use data_encoding::HEXLOWER;
use hmac::Mac;
use marquee_outbound::signature::hmac_sha256;
use parking_lot::Mutex;
use tokio::net::TcpListener;
use tokio::task::AbortHandle;

use super::*;
use crate::contract_tests::{GatewayFixture, charge_request, refund_request};
use crate::{DisputeStatus, EventKind, FailureOutcome, Money, RefundStatus, contract_tests};

mod account_variants;
mod all_requests;
mod balance;
mod connected_accounts;
mod key_permissions;
mod refund_history;

macro_rules! shape {
    ($name:literal) => {
        include_str!(concat!("shapes/", $name, ".json"))
    };
}

const WEBHOOK_SECRET: &str = "whsec_test";
const PAID_INTENT_ID: &str = "pi_3SpaidKwdIwHu7ix28a3tqPa";

/// An expected request and its response.
struct MockExchange {
    method: &'static str,
    /// The exact path, or a prefix of the path and query.
    path: &'static str,
    /// Fields that the form must have.
    form: &'static [(&'static str, &'static str)],
    status: u16,
    body: &'static str,
}

const fn mock_exchange(
    method: &'static str,
    path: &'static str,
    form: &'static [(&'static str, &'static str)],
    status: u16,
    body: &'static str,
) -> MockExchange {
    MockExchange { method, path, form, status, body }
}

const INTENTS_PATH: &str = "/v1/payment_intents";
const SESSIONS_PATH: &str = "/v1/checkout/sessions";
const MOCK_EXCHANGES: &[MockExchange] = &[
    mock_exchange(
        "POST",
        INTENTS_PATH,
        &[
            ("amount", "2500"),
            ("currency", "eur"),
            ("payment_method", "pm_paying"),
            ("confirm", "true"),
            ("automatic_payment_methods[enabled]", "true"),
            ("return_url", "https://shop.example/orders/1"),
            ("receipt_email", "ada@example.org"),
            ("metadata[order]", "ord_paid"),
        ],
        200,
        shape!("intent_succeeded"),
    ),
    mock_exchange(
        "POST",
        INTENTS_PATH,
        &[("payment_method", "pm_declined")],
        402,
        shape!("error_card_declined"),
    ),
    mock_exchange(
        "POST",
        INTENTS_PATH,
        &[("payment_method", "pm_two_step")],
        200,
        shape!("intent_requires_action"),
    ),
    mock_exchange(
        "POST",
        INTENTS_PATH,
        &[("payment_method", "pm_none")],
        400,
        shape!("error_no_such_method"),
    ),
    mock_exchange("POST", INTENTS_PATH, &[("payment_method", "pm_sepa")], 200, shape!("intent_processing")),
    mock_exchange("POST", INTENTS_PATH, &[("payment_method", "pm_sdk")], 200, shape!("intent_requires_sdk")),
    mock_exchange(
        "POST",
        "/v1/payment_intents/pi_3SsdkKwdIwHu7ix28a3tqPc/cancel",
        &[],
        200,
        shape!("intent_canceled"),
    ),
    mock_exchange("POST", INTENTS_PATH, &[("payment_method", "pm_rush")], 429, shape!("error_rate_limit")),
    mock_exchange("POST", INTENTS_PATH, &[("payment_method", "pm_busy")], 409, shape!("error_key_in_use")),
    mock_exchange("POST", INTENTS_PATH, &[("payment_method", "pm_500")], 500, shape!("error_api")),
    mock_exchange("POST", INTENTS_PATH, &[("payment_method", "pm_401")], 401, shape!("error_invalid_key")),
    mock_exchange("POST", INTENTS_PATH, &[("payment_method", "pm_html")], 200, "<html>a proxy's page</html>"),
    mock_exchange(
        "GET",
        "/v1/payment_intents/pi_3SpaidKwdIwHu7ix28a3tqPa",
        &[],
        200,
        shape!("intent_succeeded"),
    ),
    mock_exchange("GET", "/v1/payment_intents/pi_declined", &[], 200, shape!("intent_declined")),
    mock_exchange("GET", "/v1/payment_intents/pi_none", &[], 404, shape!("error_no_such_intent")),
    mock_exchange(
        "GET",
        "/v1/payment_intents/search?query=metadata%5B%27order%27%5D%3A%27ord_paid%27&",
        &[],
        200,
        shape!("search_one"),
    ),
    mock_exchange(
        "GET",
        "/v1/payment_intents/search?query=metadata%5B%27order%27%5D%3A%27ord_never%5C%27seen%27&",
        &[],
        200,
        shape!("search_none"),
    ),
    mock_exchange(
        "POST",
        "/v1/payment_intents/pi_3SpaidKwdIwHu7ix28a3tqPa/cancel",
        &[],
        400,
        shape!("error_unexpected_state"),
    ),
    mock_exchange(
        "POST",
        "/v1/refunds",
        &[
            ("payment_intent", PAID_INTENT_ID),
            ("amount", "1000"),
            ("metadata[order]", "ord_paid"),
            ("metadata[key]", "refund_1"),
            ("metadata[reason]", "The customer cancelled."),
        ],
        200,
        shape!("refund_succeeded"),
    ),
    mock_exchange("POST", "/v1/refunds", &[("amount", "9900")], 400, shape!("error_refund_too_large")),
    mock_exchange(
        "POST",
        "/v1/refunds",
        &[("metadata[key]", "refund_pending")],
        200,
        shape!("refund_pending"),
    ),
    mock_exchange(
        "GET",
        "/v1/refunds?payment_intent=pi_3SpaidKwdIwHu7ix28a3tqPa&limit=100&starting_after=re_3SpendKwdIwHu7ix0",
        &[],
        200,
        shape!("refunds_last"),
    ),
    mock_exchange(
        "GET",
        "/v1/refunds?payment_intent=pi_3SpaidKwdIwHu7ix28a3tqPa&limit=100",
        &[],
        200,
        shape!("refunds_first"),
    ),
    mock_exchange(
        "POST",
        INTENTS_PATH,
        &[
            ("confirmation_token", "ctoken_1"),
            ("use_stripe_sdk", "false"),
            ("excluded_payment_method_types[]", "wechat_pay"),
        ],
        200,
        shape!("intent_requires_action"),
    ),
    mock_exchange(
        "POST",
        SESSIONS_PATH,
        &[
            ("mode", "payment"),
            ("line_items[0][quantity]", "1"),
            ("line_items[0][price_data][unit_amount]", "2500"),
            ("line_items[0][price_data][currency]", "eur"),
            ("success_url", "https://shop.example/orders/1?back=yes"),
            ("cancel_url", "https://shop.example/orders/1"),
            ("customer_email", "ada@example.org"),
            ("payment_intent_data[metadata][order]", "ord_hosted"),
            ("payment_intent_data[metadata][page]", "checkout"),
        ],
        200,
        shape!("checkout_open"),
    ),
    mock_exchange("GET", "/v1/checkout/sessions/cs_test_a1Hosted", &[], 200, shape!("checkout_open")),
    mock_exchange("GET", "/v1/checkout/sessions/cs_test_a1Paid", &[], 200, shape!("checkout_paid")),
    mock_exchange(
        "POST",
        "/v1/checkout/sessions/cs_test_a1Hosted/expire",
        &[],
        200,
        shape!("checkout_expired"),
    ),
    mock_exchange(
        "POST",
        "/v1/checkout/sessions/cs_test_a1Paid/expire",
        &[],
        400,
        shape!("error_checkout_not_open"),
    ),
    mock_exchange(
        "GET",
        "/v1/payment_intents?created%5Bgte%5D=1764000000&created%5Blte%5D=1765000000&limit=100&starting_after=pi_3SpaidKwdIwHu7ix28a3tqPa",
        &[],
        200,
        concat!(r#"{"has_more": false, "data": ["#, "]}"),
    ),
    mock_exchange(
        "GET",
        "/v1/payment_intents?created%5Bgte%5D=1764000000&created%5Blte%5D=1765000000&limit=100",
        &[],
        200,
        concat!(r#"{"has_more": true, "data": ["#, shape!("intent_succeeded"), "]}"),
    ),
    mock_exchange(
        "GET",
        "/v1/refunds?created%5Bgte%5D=1764000000&created%5Blte%5D=1765000000&limit=100",
        &[],
        200,
        concat!(r#"{"has_more": false, "data": ["#, shape!("refund_failed"), "]}"),
    ),
    mock_exchange(
        "GET",
        "/v1/disputes?created%5Bgte%5D=1748448000&created%5Blte%5D=1765000000&limit=100",
        &[],
        200,
        concat!(r#"{"has_more": false, "data": ["#, shape!("dispute_lost"), "]}"),
    ),
    mock_exchange("GET", "/v1/disputes/dp_1Mlost", &[], 200, shape!("dispute_lost")),
    mock_exchange(
        "GET",
        "/v1/events?created%5Bgte%5D=1764000000&limit=100&starting_after=evt_3Scustomer",
        &[],
        200,
        shape!("events_last"),
    ),
    mock_exchange(
        "GET",
        "/v1/events?created%5Bgte%5D=1764000000&limit=100",
        &[],
        200,
        shape!("events_first"),
    ),
    mock_exchange(
        "POST",
        "/v1/payment_method_domains",
        &[("domain_name", "tickets.example.com")],
        200,
        shape!("domain"),
    ),
    mock_exchange("POST", "/v1/payment_method_domains/pmd_1Nnr/validate", &[], 200, shape!("domain")),
    mock_exchange("GET", "/v1/refunds/re_3SoneKwdIwHu7ix0", &[], 200, shape!("refund_succeeded")),
    mock_exchange("GET", "/v1/refunds/re_3SpendKwdIwHu7ix0", &[], 200, shape!("refund_pending")),
    mock_exchange("GET", "/v1/refunds/re_3SfailKwdIwHu7ix0", &[], 200, shape!("refund_failed")),
];

/// The request path, request body and response for each idempotency key.
type IdempotencyCache = Arc<Mutex<HashMap<String, (String, String, u16, &'static str)>>>;

struct MockStripe {
    stripe: Stripe,
    server: AbortHandle,
}

impl MockStripe {
    async fn start() -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let base_url = format!("http://{}/", listener.local_addr().unwrap());
        let app = Router::new().fallback(handle_mock_request).with_state(IdempotencyCache::default());
        let server = tokio::spawn(async move { axum::serve(listener, app).await.unwrap() }).abort_handle();
        let options = StripeOptions {
            base_url,
            deadline: Duration::from_secs(5),
            ..StripeOptions::new(Secret::new("sk_test_1"), Secret::new(WEBHOOK_SECRET))
        };
        Self { stripe: Stripe::new(&options).unwrap(), server }
    }

    async fn charge(&self, method: &str) -> Result<Intent, GatewayError> {
        self.stripe.charge(charge_request(&format!("ord_{method}"), method)).await
    }
}

impl Drop for MockStripe {
    fn drop(&mut self) {
        self.server.abort();
    }
}

async fn handle_mock_request(State(answered): State<IdempotencyCache>, request: Request) -> Response {
    let (head, body) = request.into_parts();
    let body = axum::body::to_bytes(body, 1 << 20).await.unwrap();
    let body = String::from_utf8(body.to_vec()).unwrap();
    let header = |name: &str| head.headers.get(name).map(|value| value.to_str().unwrap().to_owned());
    assert_eq!(header("authorization").as_deref(), Some("Bearer sk_test_1"));
    assert_eq!(header("stripe-version").as_deref(), Some("2025-09-30.clover"));
    let path = head.uri.path_and_query().unwrap().as_str().to_owned();

    let key = header("idempotency-key");
    if let Some((first_path, first_body, status, answer)) =
        key.as_ref().and_then(|key| answered.lock().get(key).cloned())
    {
        let same = (first_path.as_str(), first_body.as_str()) == (path.as_str(), body.as_str());
        return if same { respond(status, answer) } else { respond(400, shape!("error_idempotency")) };
    }
    let form: HashMap<_, _> = form_urlencoded::parse(body.as_bytes()).into_owned().collect();
    let found = MOCK_EXCHANGES.iter().find(|exchange| {
        let is_path =
            if exchange.path.contains('?') { path.starts_with(exchange.path) } else { path == exchange.path };
        let has = |(name, value): &(&str, &str)| form.get(*name).is_some_and(|sent| sent == value);
        exchange.method == head.method.as_str() && is_path && exchange.form.iter().all(has)
    });
    let Some(exchange) = found else {
        return respond(418, "no such exchange");
    };
    if let Some(key) = key {
        answered.lock().insert(key, (path, body, exchange.status, exchange.body));
    }
    respond(exchange.status, exchange.body)
}

fn respond(status: u16, body: &'static str) -> Response {
    let retry = if status == 429 { "7" } else { "0" };
    (StatusCode::from_u16(status).unwrap(), [(header::RETRY_AFTER, retry)], body).into_response()
}

fn sign_webhook(body: &str, now: Timestamp) -> HeaderMap {
    let t = now.as_second();
    let tag =
        hmac_sha256(WEBHOOK_SECRET.as_bytes(), &[format!("{t}.{body}").as_bytes()]).finalize().into_bytes();
    let header = format!("t={t},v1={},v0=00", HEXLOWER.encode(&tag));
    HeaderMap::from_iter([(axum::http::HeaderName::from_static("stripe-signature"), header.parse().unwrap())])
}

impl GatewayFixture for MockStripe {
    const PAYING: &str = "pm_paying";
    const DECLINED: &str = "pm_declined";
    const TWO_STEP: &str = "pm_two_step";
    const UNKNOWN: &str = "pm_none";

    fn gateway(&self) -> &dyn PaymentGateway {
        &self.stripe
    }

    async fn webhook(&self, _: &Intent) -> (HeaderMap, Bytes, Timestamp) {
        let body = shape!("event_intent_succeeded");
        let now = Timestamp::now();
        (sign_webhook(body, now), Bytes::from_static(body.as_bytes()), now)
    }
}

#[tokio::test]
async fn passes_gateway_contract() {
    contract_tests::assert_gateway_contract(&MockStripe::start().await).await;
}

#[tokio::test]
async fn statuses_are_mapped_as_documented() {
    let replay = MockStripe::start().await;
    assert_eq!(replay.charge("pm_sepa").await.unwrap().status, IntentStatus::Processing);
    let sdk_only = replay.charge("pm_sdk").await.unwrap().status;
    assert!(matches!(sdk_only, IntentStatus::Failed { code, .. } if code == "action_not_supported"));
    let declined = replay.stripe.intent(IntentId::new("pi_declined")).await.unwrap().status;
    assert!(matches!(declined, IntentStatus::Failed { code, .. } if code == "card_declined"));
}

#[test]
fn a_decline_has_its_reason_unless_that_suggests_fraud() {
    for (reason, expected) in [
        ("insufficient_funds", "insufficient_funds"),
        ("lost_card", "card_declined"),
        ("stolen_card", "card_declined"),
        ("fraudulent", "card_declined"),
        ("a_future_reason", "card_declined"),
    ] {
        let json = shape!("intent_declined").replace("generic_decline", reason);
        let intent = Intent::try_from(serde_json::from_str::<IntentObject>(&json).unwrap()).unwrap();
        assert!(matches!(intent.status, IntentStatus::Failed { code, .. } if code == expected), "{reason}");
    }
}

#[tokio::test]
async fn errors_map_to_expected_outcomes() {
    let replay = MockStripe::start().await;
    let rush = replay.charge("pm_rush").await.unwrap_err();
    assert_eq!(rush, GatewayError::Busy { retry_after: Some(Duration::from_secs(7)) });
    for (method, fate) in [
        ("pm_busy", FailureOutcome::Unknown),
        ("pm_500", FailureOutcome::Unknown),
        ("pm_html", FailureOutcome::Unknown),
    ] {
        assert_eq!(replay.charge(method).await.unwrap_err().outcome(), fate, "{method}");
    }
    assert!(matches!(replay.charge("pm_401").await, Err(GatewayError::Unauthorized { .. })));
    let inexpressible = ChargeRequest {
        amount: Money { minor: 5_124, currency: "KWD".into() },
        ..charge_request("ord_kwd", "pm_paying")
    };
    assert_eq!(replay.stripe.charge(inexpressible).await.unwrap_err().outcome(), FailureOutcome::Refused);
}

#[tokio::test]
async fn confirmation_token_is_charged_and_redirects_to_bank() {
    let replay = MockStripe::start().await;
    let asked = replay.charge("ctoken_1").await.unwrap().status;
    assert!(
        matches!(asked, IntentStatus::RequiresAction { url } if url.starts_with("https://hooks.stripe.com/"))
    );
    let form = |minor, currency: &str| replay.stripe.form(&Money { minor, currency: currency.into() });
    assert_eq!(form(2_500, "EUR"), None, "without a publishable key there is no form");
}

#[test]
fn form_amount_matches_charge_amount() {
    let mut options = StripeOptions::new(Secret::new("sk_test_1"), Secret::new(WEBHOOK_SECRET));
    options.publishable_key = Some("pk_test_1".to_owned());
    let stripe = Stripe::new(&options).unwrap();
    let form = |minor, currency: &str| stripe.form(&Money { minor, currency: currency.into() });
    let reported = |form: PaymentForm| (form.key, form.amount, form.currency);
    assert_eq!(form(2_500, "EUR").map(reported), Some(("pk_test_1".into(), 2_500, "eur".into())));
    assert_eq!(form(500, "ISK").map(reported), Some(("pk_test_1".into(), 50_000, "isk".into())));
    assert_eq!(form(5_124, "KWD"), None, "an amount that cannot be charged has no form");
}

#[tokio::test]
async fn checkout_session_is_the_intent_until_paid() {
    let replay = MockStripe::start().await;
    let open = replay.charge(HOSTED_PAGE_METHOD).await.unwrap();
    let url = "https://checkout.stripe.com/c/pay/cs_test_a1Hosted#fid".to_owned();
    assert_eq!((open.id.as_str(), &open.status), ("cs_test_a1Hosted", &IntentStatus::RequiresAction { url }));
    assert_eq!(replay.stripe.intent(open.id.clone()).await.unwrap(), open);
    assert_eq!(replay.stripe.cancel_intent(open.id).await.unwrap().status, IntentStatus::Canceled);

    let paid = IntentId::new("cs_test_a1Paid");
    for known in [replay.stripe.intent(paid.clone()).await, replay.stripe.cancel_intent(paid).await] {
        let known = known.unwrap();
        assert_eq!((known.id.as_str(), known.status), (PAID_INTENT_ID, IntentStatus::Succeeded));
    }
    // A decline on Checkout is not final, because the customer can try another card.
    let tried = shape!("event_intent_tried_on_page");
    let now = Timestamp::now();
    assert_eq!(replay.stripe.webhook(&sign_webhook(tried, now), tried.as_bytes(), now).unwrap(), []);
}

#[tokio::test]
async fn events_are_paginated() {
    let replay = MockStripe::start().await;
    let since = Timestamp::from_second(1_764_000_000).unwrap();
    let first = replay.stripe.events(since, None).await.unwrap();
    let EventKind::Dispute(dispute) = &first.events[0].kind else { panic!("{first:?}") };
    assert_eq!((dispute.intent.as_str(), dispute.status), (PAID_INTENT_ID, DisputeStatus::Open));
    assert_eq!(first.events.len(), 1, "other events are left out");
    let last = replay.stripe.events(since, first.next).await.unwrap();
    assert_eq!((last.events[0].order.as_deref(), last.next), (Some("ord_paid"), None));
    let lost = replay.stripe.dispute(dispute.id.clone()).await.unwrap();
    assert_eq!(lost.status, DisputeStatus::Lost);
}

#[tokio::test]
async fn domain_registration_reports_wallet_status() {
    let replay = MockStripe::start().await;
    let reported = replay.stripe.register_domain("tickets.example.com".to_owned()).await.unwrap();
    let missing = "The domain association file was not found.".to_owned();
    let wallets = vec![("Apple Pay", Err(missing)), ("Google Pay", Ok(())), ("Link", Ok(()))];
    assert_eq!(reported, DomainStatus { domain: "tickets.example.com".to_owned(), wallets });
}

#[tokio::test]
async fn refund_statuses_are_mapped() {
    let replay = MockStripe::start().await;
    let pending = replay
        .stripe
        .refund(refund_request("refund_pending", &IntentId::new(PAID_INTENT_ID), 1_000))
        .await
        .unwrap();
    assert_eq!(pending.status, RefundStatus::Pending);
    let failed = replay.stripe.refund_status(RefundId::new("re_3SfailKwdIwHu7ix0")).await.unwrap();
    assert_eq!(failed.status, RefundStatus::Failed { code: "expired_or_canceled_card".into() });
}

#[tokio::test]
async fn events_are_parsed_and_unrelated_ones_ignored() {
    let replay = MockStripe::start().await;
    let read = |body: &str| {
        let now = Timestamp::now();
        replay.stripe.webhook(&sign_webhook(body, now), body.as_bytes(), now)
    };
    let failed = read(shape!("event_intent_failed")).unwrap().remove(0);
    assert!(
        matches!(failed.kind, EventKind::Intent(IntentStatus::Failed { code, .. }) if code == "card_declined")
    );

    let refunded = read(shape!("event_refund_failed")).unwrap().remove(0);
    assert_eq!((refunded.order.as_deref(), refunded.intent.as_str()), (Some("ord_paid"), PAID_INTENT_ID));
    let EventKind::Refund(refund) = refunded.kind else { panic!("a refund's event") };
    assert_eq!(refund.key.as_deref(), Some("refund_failed"));
    assert_eq!(refund.status, RefundStatus::Failed { code: "expired_or_canceled_card".into() });

    let by_dashboard = read(shape!("event_refund_by_dashboard")).unwrap().remove(0);
    assert_eq!((by_dashboard.order, by_dashboard.intent.as_str()), (None, PAID_INTENT_ID));

    assert_eq!(read(shape!("event_intent_foreign")).unwrap(), []);
    assert_eq!(read(shape!("event_customer_created")).unwrap(), []);
    assert!(matches!(read("{}"), Err(WebhookError::Malformed(_))));

    let thin =
        |kind: &str| read(&format!(r#"{{"id": "evt_1", "object": "v2.core.event", "type": "{kind}"}}"#));
    let rejected = thin("v1.charge.dispute.created");
    assert!(
        matches!(rejected, Err(WebhookError::Malformed(error)) if error.to_string().contains("thin event"))
    );
    assert_eq!(thin("v2.core.event_destination.ping").unwrap(), []);
}

#[test]
fn keys_are_not_printed() {
    let options = StripeOptions::new(Secret::new("sk_live_x"), Secret::new("whsec_x"));
    let printed = format!("{options:?}");
    assert!(!printed.contains("sk_live") && !printed.contains("whsec"), "{printed}");
}

#[tokio::test]
async fn the_history_pages_through_intents_refunds_and_disputes() {
    let mock = MockStripe::start().await;
    let [start, end] = [1_764_000_000, 1_765_000_000].map(|second| Timestamp::from_second(second).unwrap());
    let mut events = Vec::new();
    let mut after = None;
    for _page in 0..4 {
        let page = mock.stripe.dated_events(start..end, after).await.unwrap();
        events.extend(page.events);
        after = page.next;
    }
    assert_eq!(after, None);
    let times: Vec<i64> = events.iter().map(|dated| dated.created_ms).collect();
    assert_eq!(times, [1_764_000_000_000, 1_764_000_100_000, 1_764_000_600_000]);
    assert!(events.iter().all(|dated| dated.event.intent.as_str() == PAID_INTENT_ID));
    assert_eq!(events[0].intent_amount.as_ref().map(|amount| amount.minor), Some(2_500));
    assert!(matches!(&events[2].event.kind, EventKind::Dispute(lost) if lost.status == DisputeStatus::Lost));
}
