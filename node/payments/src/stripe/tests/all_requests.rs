//! Makes every request that the adapter has, with all optional parameters. If `MARQUEE_STRIPE_LOG` names a file, it gets
//! the requests as the server received them. `tests/counterparts/stripe_requests.py` compares them with Stripe's SDK,
//! and reports any path or parameter in the adapter's source that this test misses. Each request must also have a probe
//! in the table of permissions.

use serde_json::{Value, json};

use super::*;
use crate::stripe::permissions::{Need, PERMISSIONS, Permission};

type Requests = Arc<Mutex<Vec<Value>>>;

/// Responds so that each call goes on to its further requests.
async fn record(State(requests): State<Requests>, request: Request) -> Response {
    let (head, body) = request.into_parts();
    let body = axum::body::to_bytes(body, 1 << 20).await.unwrap();
    requests.lock().push(json!({
        "method": head.method.as_str(),
        "path": head.uri.path(),
        "query": head.uri.query(),
        "version": head.headers["stripe-version"].to_str().unwrap(),
        "is_connected": head.headers.contains_key("stripe-account"),
        "body": str::from_utf8(&body).unwrap(),
    }));
    let response = match (head.method.as_str(), head.uri.path()) {
        ("POST", "/v1/accounts" | "/v1/account_links") => {
            return respond(400, include_str!("../shapes/error_no_such_method.json"));
        }
        ("POST", INTENTS_PATH) => include_str!("../shapes/intent_succeeded.json"),
        ("POST", SESSIONS_PATH) => include_str!("../shapes/checkout_open.json"),
        ("POST", "/v1/payment_method_domains") => include_str!("../shapes/domain.json"),
        ("GET", "/v1/refunds") => {
            let mut failed: Value = include_str!("../shapes/refund_failed.json").parse().unwrap();
            failed["failure_balance_transaction"] = json!("txn_1");
            let has_more = !head.uri.query().unwrap().contains("starting_after");
            return json!({"data": [failed], "has_more": has_more}).to_string().into_response();
        }
        ("GET", "/v1/webhook_endpoints") => {
            r#"{"has_more": false, "data": [
                {"url": "https://shop.example/v1/webhooks/stripe", "status": "enabled", "enabled_events": ["*"]}
            ]}"#
        }
        _other => r#"{"id": "ctoken_1", "data": [], "has_more": false, "country": "MX"}"#,
    };
    respond(200, response)
}

async fn pay_and_refund(gateway: &dyn PaymentGateway) {
    for method in ["pm_1", "ctoken_1", HOSTED_PAGE_METHOD] {
        for language in ["en", "de", "es"] {
            let details = PurchaseDetails {
                title: "Faust".to_owned(),
                starts_at_ms: 1_764_000_000_000,
                zone: jiff::tz::TimeZone::UTC,
                booking_number: "7K2M9QX".to_owned(),
                language: language.to_owned(),
            };
            let request = charge_request("ord_1", method);
            gateway.charge_with_metadata(request, Some(details), "x".repeat(600)).await.unwrap();
        }
    }
    _ = gateway
        .refund_with_metadata(refund_request("refund_1", &IntentId::new("pi_1"), 500), "x".into())
        .await;
    gateway.probe_charge(charge_request("ord_1", "pm_1").amount, false).await.unwrap();
    gateway.probe_charge(charge_request("ord_1", "pm_1").amount, true).await.unwrap();
}

/// The responses do not matter here, and most are invalid.
async fn make_other_calls(gateway: &dyn PaymentGateway) {
    for id in ["pi_1", "cs_1"] {
        _ = gateway.intent(IntentId::new(id)).await;
        _ = gateway.cancel_intent(IntentId::new(id)).await;
    }
    _ = gateway.find("ord_1".to_owned()).await;
    _ = gateway.refund_history(IntentId::new("pi_1")).await;
    _ = gateway.refund_status(RefundId::new("re_1")).await;
    _ = gateway.dispute(DisputeId::new("dp_1")).await;
    let [start, end] = [1_764_000_000, 1_765_000_000].map(|second| Timestamp::from_second(second).unwrap());
    _ = gateway.reversal_events(start, Some(EventId::new("evt_1"))).await;
    for cursor in ["payment_intents/pi_1", "refunds/re_1", "disputes/dp_1"] {
        _ = gateway.dated_events(start..end, Some(EventId::new(cursor))).await;
    }
    _ = gateway.register_domain("shop.example".to_owned()).await;
}

async fn manage_accounts(gateway: &dyn PaymentGateway) {
    let request = AccountRequest { organization: "org_1".to_owned(), email: "ada@example.org".to_owned() };
    _ = gateway.create_account_with(request, AccountOptions::new(0, Some("PT".to_owned()))).await;
    let url = || "https://shop.example/payouts".to_owned();
    let request = OnboardingRequest { account: "acct_1".to_owned(), return_url: url(), refresh_url: url() };
    _ = gateway.onboarding_link(request).await;
    _ = gateway.account("acct_1".to_owned()).await;
    _ = gateway.connected_accounts(Some("acct_1".to_owned())).await;
}

/// Returns the row that allows a recorded request, and its need on the request's account.
fn permission_of(request: &Value) -> (&'static Permission, Need) {
    let method: Method = request["method"].as_str().unwrap().parse().unwrap();
    let path =
        format!("{}?{}", request["path"].as_str().unwrap(), request["query"].as_str().unwrap_or_default());
    let permission = Permission::for_request(&method, &path).unwrap_or_else(|| panic!("no probe: {request}"));
    (permission, permission.need(request["is_connected"].as_bool().unwrap()))
}

#[tokio::test]
async fn every_request_pins_its_api_version() {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let options = StripeOptions {
        base_url: format!("http://{}", listener.local_addr().unwrap()),
        ..StripeOptions::new(Secret::new("sk_test_1"), Secret::new(WEBHOOK_SECRET))
    };
    let requests = Requests::default();
    let app = Router::new().fallback(record).with_state(Arc::clone(&requests));
    let server = tokio::spawn(async move { axum::serve(listener, app).await.unwrap() }).abort_handle();
    let mock = MockStripe { stripe: Stripe { is_live: true, ..Stripe::new(&options).unwrap() }, server };

    pay_and_refund(&mock.stripe).await;
    let seller =
        mock.stripe.for_account(AccountScope { account: "acct_1".to_owned(), fee_minor: 100 }).unwrap();
    pay_and_refund(&*seller.with_description("7K2M9QX").unwrap()).await;
    make_other_calls(&mock.stripe).await;
    make_other_calls(&*seller).await;
    manage_accounts(&mock.stripe).await;
    _ = seller.balance_transactions(Timestamp::UNIX_EPOCH..Timestamp::now(), Some("txn_1".to_owned())).await;
    for request in requests.lock().iter() {
        assert!(!matches!(permission_of(request).1, Need::Never | Need::Rehearsal), "{request}");
    }

    _ = mock.stripe.list_endpoints("cluster").await;
    for kind in [EndpointKind::Account, EndpointKind::Connect] {
        _ = mock.stripe.create_endpoint("cluster", kind, "https://shop.example").await;
        mock.stripe.repair_endpoint("we_1", kind, "https://shop.example").await.unwrap();
    }
    mock.stripe.delete_endpoint("we_1").await.unwrap();

    let rehearsal = Rehearsal::new(&options, "EUR", Duration::ZERO, &|_step| ()).unwrap();
    rehearsal.test_payments().await;
    let used: Vec<&Permission> = requests.lock().iter().map(|request| permission_of(request).0).collect();
    for permission in &PERMISSIONS {
        assert!(used.iter().any(|used| std::ptr::eq(*used, permission)), "no request needs {permission:?}");
    }
    rehearsal.test_permissions(true).await;
    mock.stripe.missing_permissions(&[Need::Endpoints]).await.unwrap();
    let connected = Stripe {
        scope: Some(AccountScope { account: "acct_1".to_owned(), fee_minor: 0 }),
        ..mock.stripe.clone()
    };
    connected.missing_permissions(&[Need::Connect]).await.unwrap();

    let requests = std::mem::take(&mut *requests.lock());
    for request in &requests {
        let is_v2 = request["path"].as_str().unwrap().starts_with("/v2/");
        assert_eq!(
            request["version"],
            if is_v2 { "2026-12-16.endive" } else { "2025-09-30.clover" },
            "{request}"
        );
    }
    if let Some(file) = std::env::var_os("MARQUEE_STRIPE_LOG") {
        std::fs::write(file, Value::Array(requests).to_string()).unwrap();
    }
}
