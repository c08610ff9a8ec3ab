//! Tests of Stripe Connect.

use marquee_retry::BreakerState;
use serde_json::{Value, json};

use super::*;
use crate::{GuardOptions, GuardedGateway};

/// The `Stripe-Account` header and the body of each request.
type Requests = Arc<Mutex<Vec<(Option<String>, String)>>>;

/// Starts a server that records the requests and always sends the same response.
async fn recording(status: u16, response: &'static str) -> (MockStripe, Requests) {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let base_url = format!("http://{}", listener.local_addr().unwrap());
    let requests = Requests::default();
    let received = Arc::clone(&requests);
    let app: Router = Router::new().fallback(move |headers: HeaderMap, body: String| {
        let account = headers.get("stripe-account").map(|value| value.to_str().unwrap().to_owned());
        received.lock().push((account, body));
        std::future::ready(respond(status, response))
    });
    let server = tokio::spawn(async move { axum::serve(listener, app).await.unwrap() }).abort_handle();
    let options = StripeOptions {
        base_url,
        ..StripeOptions::new(Secret::new("sk_test_1"), Secret::new(WEBHOOK_SECRET))
    };
    (MockStripe { stripe: Stripe::new(&options).unwrap(), server }, requests)
}

fn seller(gateway: &dyn PaymentGateway, fee_minor: i64) -> Arc<dyn PaymentGateway> {
    gateway.for_account(AccountScope { account: "acct_1".to_owned(), fee_minor }).unwrap()
}

#[tokio::test]
async fn connected_account_passes_the_contract() {
    let mock = MockStripe::start().await;
    contract_tests::assert_account_contract::<MockStripe>(&*seller(&mock.stripe, 100)).await;
}

#[tokio::test]
async fn calls_name_the_account_and_only_a_positive_fee() {
    let (mock, requests) = recording(400, include_str!("../shapes/error_no_such_intent.json")).await;
    for fee in [100, 0] {
        let gateway = seller(&mock.stripe, fee);
        gateway.charge(charge_request("ord_1", "pm_1")).await.unwrap_err();
        gateway.charge(charge_request("ord_1", HOSTED_PAGE_METHOD)).await.unwrap_err();
        gateway.refund(refund_request("refund_1", &IntentId::new("pi_1"), 500)).await.unwrap_err();
    }
    let requests = requests.lock();
    assert!(requests.iter().all(|(account, _body)| account.as_deref() == Some("acct_1")));
    let fields = [
        "&application_fee_amount=100",
        "data%5Bapplication_fee_amount%5D=100",
        "refund_application_fee=true",
    ];
    for (index, field) in fields.into_iter().enumerate() {
        assert!(requests[index].1.contains(field), "{field}");
        assert!(!requests[index + 3].1.contains("application_fee"));
    }
}

#[tokio::test]
async fn onboarding_creates_an_account_and_a_link() {
    let response = r#"{"id": "acct_1", "details_submitted": true, "charges_enabled": false, "url": "https://connect.example/1"}"#;
    let (mock, requests) = recording(200, response).await;
    let request = AccountRequest { organization: "org_1".to_owned(), email: "ada@example.org".to_owned() };
    let account = mock.stripe.create_account(request).await.unwrap();
    assert!(!account.is_ready);
    let link =
        OnboardingRequest { account: account.id, return_url: "a".to_owned(), refresh_url: "b".to_owned() };
    assert_eq!(mock.stripe.onboarding_link(link).await.unwrap(), "https://connect.example/1");
    let expected = "account=acct_1&type=account_onboarding&return_url=a&refresh_url=b";
    assert_eq!(requests.lock()[1], (None, expected.to_owned()));
}

#[tokio::test]
async fn disconnected_account_does_not_open_the_breaker() {
    let (mock, _requests) =
        recording(403, r#"{"error": {"type": "invalid_request_error", "code": "account_invalid"}}"#).await;
    let options = GuardOptions { failures_to_open: 1, ..GuardOptions::default() };
    let guarded = GuardedGateway::new(Arc::new(mock.stripe.clone()), options);
    assert!(seller(&guarded, 0).intent(IntentId::new("pi_1")).await.unwrap_err().is_account_unavailable());
    assert_eq!(guarded.breaker(), BreakerState::Closed);
    guarded.intent(IntentId::new("pi_1")).await.unwrap_err();
    assert_eq!(guarded.breaker(), BreakerState::Open);
}

#[tokio::test]
async fn missing_permission_is_retried_and_does_not_open_the_breaker() {
    let (mock, _requests) = recording(403, r#"{"error": {"type": "invalid_request_error"}}"#).await;
    let options = GuardOptions { failures_to_open: 1, ..GuardOptions::default() };
    let guarded = GuardedGateway::new(Arc::new(mock.stripe.clone()), options);
    let request = refund_request("refund_1", &IntentId::new("pi_1"), 500);
    assert!(guarded.refund(request.clone()).await.unwrap_err().is_permission_denied());
    let error = seller(&guarded, 0).refund(request).await.unwrap_err();
    assert_eq!((error.outcome(), guarded.breaker()), (FailureOutcome::NotDone, BreakerState::Closed));
    assert!(error.may_be_merchant_fault() && !error.is_account_unavailable());
}

#[tokio::test]
async fn connect_webhook_has_its_own_secret_and_names_its_account() {
    let stripe = |key: &str| {
        Stripe::new(&StripeOptions::new(Secret::new(key), Secret::new("whsec_operator"))).unwrap()
    };
    let connect = |key: &str| stripe(key).with_connect_webhook_secret(Secret::new(WEBHOOK_SECRET));
    let deliver = |stripe: &Stripe, event: &Value| {
        let body = event.to_string();
        let now = Timestamp::now();
        stripe.webhook_delivery(&sign_webhook(&body, now), body.as_bytes(), now)
    };
    let mut event: Value =
        serde_json::from_str(include_str!("../shapes/event_intent_succeeded.json")).unwrap();
    assert_eq!(deliver(&connect("sk_test_1"), &event).unwrap().events, []);
    event["account"] = json!("acct_1");
    event["livemode"] = json!(false);
    assert!(matches!(deliver(&stripe("sk_test_1"), &event), Err(WebhookError::Forged)));
    assert_eq!(deliver(&connect("sk_test_1"), &event).unwrap().events[0].0.as_deref(), Some("acct_1"));
    assert_eq!(deliver(&connect("sk_live_1"), &event).unwrap().events, []);
    event["type"] = json!("account.updated");
    event["data"]["object"] = json!({"id": "acct_1", "charges_enabled": true, "details_submitted": true});
    assert!(deliver(&connect("sk_test_1"), &event).unwrap().accounts[0].is_ready);
    event["type"] = json!("account.application.deauthorized");
    event["data"]["object"] = json!({"id": "ca_1", "object": "application"});
    let account = deliver(&connect("sk_test_1"), &event).unwrap().accounts.remove(0);
    assert_eq!((account.id.as_str(), account.is_ready), ("acct_1", false));
}

#[tokio::test]
async fn a_probe_blames_the_account_only_for_its_own_faults() {
    let probe = |status: u16, response: &'static str| async move {
        let (mock, _requests) = recording(status, response).await;
        let gateway = seller(&mock.stripe, 1);
        gateway.probe_charge(charge_request("ord_1", "pm_1").amount, true).await
    };
    let fee = r#"{"error": {"type": "invalid_request_error", "message": "Stripe doesn't currently support application fees for platforms in ES with connected accounts in MX."}}"#;
    assert!(probe(400, fee).await.unwrap_err().is_fee_unsupported());
    let disabled = r#"{"error": {"type": "invalid_request_error", "message": "Your account cannot currently make live charges."}}"#;
    assert!(probe(400, disabled).await.unwrap_err().is_account_disabled());
    probe(400, r#"{"error": {"type": "invalid_request_error", "code": "amount_too_small"}}"#).await.unwrap();
    for response in [fee, disabled] {
        let (mock, _requests) = recording(400, response).await;
        assert!(
            mock.stripe.charge(charge_request("ord_1", "pm_1")).await.unwrap_err().may_be_merchant_fault()
        );
    }
    for status in [401, 404, 429, 503] {
        assert!(!matches!(probe(status, fee).await.unwrap_err(), GatewayError::Refused { .. }), "{status}");
    }
}

#[tokio::test]
async fn only_an_account_at_risk_is_probed_before_its_first_rejection() {
    let mexico = r#"{"id": "x_1", "country": "MX"}"#;
    let portugal = r#"{"id": "x_1", "country": "PT"}"#;
    for (response, fee, calls) in [(mexico, 1, 3), (portugal, 1, 1), (mexico, 0, 0)] {
        let (mock, requests) = recording(200, response).await;
        seller(&mock.stripe, fee).probe_charge(charge_request("ord_1", "pm_1").amount, false).await.unwrap();
        assert_eq!(requests.lock().len(), calls);
        assert!(requests.lock().iter().all(|(_account, body)| !body.contains("confirm")));
    }
}

#[tokio::test]
async fn an_unknown_token_is_reported_and_its_reason_hidden_from_the_buyer() {
    let (mock, _requests) = recording(400, include_str!("../shapes/error_no_such_method.json")).await;
    let error = mock.stripe.charge(charge_request("ord_1", "pm_1")).await.unwrap_err();
    assert!(error.may_be_merchant_fault());
    assert_eq!(error, GatewayError::refused("resource_missing", PAYMENT_FAILED_MESSAGE));
}
