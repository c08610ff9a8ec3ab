//! Tests of responses that depend on the Stripe account or that are newer than the pinned API version.

use serde_json::{Value, json};

use super::*;

/// The request bodies that a scripted server has received.
type Requests = Arc<Mutex<Vec<String>>>;

/// Starts a server that computes each response from the request's body.
async fn scripted(script: fn(&str) -> (u16, Value)) -> (MockStripe, Requests) {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let base_url = format!("http://{}", listener.local_addr().unwrap());
    let requests = Requests::default();
    let received = Arc::clone(&requests);
    let app: Router = Router::new().fallback(move |body: String| {
        let (status, response) = script(&body);
        received.lock().push(body);
        std::future::ready((StatusCode::from_u16(status).unwrap(), response.to_string()))
    });
    let server = tokio::spawn(async move { axum::serve(listener, app).await.unwrap() }).abort_handle();
    let options = StripeOptions {
        base_url,
        publishable_key: Some("pk_test_1".to_owned()),
        ..StripeOptions::new(Secret::new("sk_test_1"), Secret::new(WEBHOOK_SECRET))
    };
    (MockStripe { stripe: Stripe::new(&options).unwrap(), server }, requests)
}

fn open_session() -> (u16, Value) {
    (200, serde_json::from_str(include_str!("../shapes/checkout_open.json")).unwrap())
}

fn invalid_request(code: &str, param: &str) -> (u16, Value) {
    let error =
        json!({"type": "invalid_request_error", "code": code, "param": param, "message": "For developers."});
    (400, json!({ "error": error }))
}

#[tokio::test]
async fn checkout_describes_the_order_and_turns_off_managed_payments() {
    let (mock, requests) = scripted(|_body| open_session()).await;
    let details = PurchaseDetails {
        title: "Faust".to_owned(),
        starts_at_ms: 1_764_000_000_000,
        zone: jiff::tz::TimeZone::UTC,
        booking_number: "7K2M9QX".to_owned(),
        language: "de".to_owned(),
    };
    mock.stripe.charge_with_details(charge_request("ord_1", HOSTED_PAGE_METHOD), details).await.unwrap();
    let body = requests.lock().remove(0);
    let form: HashMap<String, String> = form_urlencoded::parse(body.as_bytes()).into_owned().collect();
    assert_eq!(form["managed_payments[enabled]"], "false");
    assert_eq!(form["locale"], "de");
    assert_eq!(form["line_items[0][price_data][product_data][name]"], "Faust");
    let description = &form["line_items[0][price_data][product_data][description]"];
    assert!(description.contains("2025") && description.ends_with("7K2M9QX"), "{description}");
}

#[tokio::test]
async fn managed_payments_is_left_out_after_stripe_rejects_it() {
    let (mock, requests) = scripted(|body| {
        if body.contains("managed_payments") {
            invalid_request("parameter_unknown", "managed_payments")
        } else {
            open_session()
        }
    })
    .await;
    for _ in 0..2 {
        mock.charge(HOSTED_PAGE_METHOD).await.unwrap();
    }
    let sent: Vec<bool> = requests.lock().iter().map(|body| body.contains("managed_payments")).collect();
    assert_eq!(sent, [true, false, false]);
}

#[tokio::test]
async fn buyer_does_not_see_a_message_for_developers() {
    let (mock, requests) = scripted(|_body| invalid_request("parameter_missing", "tax_code")).await;
    let error = mock.charge(HOSTED_PAGE_METHOD).await.unwrap_err();
    assert_eq!(error, GatewayError::refused("parameter_missing", PAYMENT_FAILED_MESSAGE));
    assert_eq!(requests.lock().len(), 1);
}

#[tokio::test]
async fn app_approvals_and_upi_are_not_canceled() {
    let (mock, requests) = scripted(|body| {
        let action = if body.contains("pm_mb_way") {
            json!({"type": "mb_way_await_authorization"})
        } else if body.contains("pm_bizum") {
            json!({"type": "await_authorization"})
        } else {
            json!({"upi_handle_redirect_or_display_qr_code": {"hosted_instructions_url": "https://upi.example/"}})
        };
        let intent = json!({"id": "pi_1", "amount": 2500, "currency": "eur", "created": 1,
            "status": "requires_action", "metadata": {"order": "ord_1"}, "next_action": action});
        (200, intent)
    })
    .await;
    for method in ["pm_mb_way", "pm_bizum"] {
        assert_eq!(mock.charge(method).await.unwrap().status, IntentStatus::Processing);
    }
    let url = "https://upi.example/".to_owned();
    assert_eq!(mock.charge("pm_upi").await.unwrap().status, IntentStatus::RequiresAction { url });
    assert_eq!(requests.lock().len(), 3, "no intent should be canceled");
}

#[tokio::test]
async fn refund_of_a_disputed_payment_can_be_retried() {
    let (mock, _requests) = scripted(|_body| invalid_request("charge_disputed", "charge")).await;
    let request = refund_request("refund_1", &IntentId::new(PAID_INTENT_ID), 1_000);
    assert_eq!(mock.stripe.refund(request).await.unwrap_err().outcome(), FailureOutcome::NotDone);
}

#[tokio::test]
async fn unreadable_events_are_listed_and_the_others_parsed() {
    let (mock, _requests) = scripted(|_body| {
        let event = |id: &str, kind: &str, status: Value| {
            let object = json!({"id": "x_1", "amount": 2500, "currency": "eur", "payment_intent": "pi_1",
                "status": status, "metadata": null});
            json!({"id": id, "type": kind, "data": {"object": object}})
        };
        let data = [
            event("evt_1", "charge.dispute.updated", json!(7)),
            event("evt_2", "charge.dispute.updated", json!("in_arbitration")),
            event("evt_3", "charge.dispute.updated", json!("appeal_needs_response")),
            event("evt_4", "charge.dispute.updated", json!("appeal_under_review")),
            event("evt_5", "charge.dispute.funds_reinstated", json!("won")),
            event("evt_6", "refund.created", json!("succeeded")),
        ];
        (200, json!({"data": data, "has_more": false}))
    })
    .await;
    let page = mock.stripe.events(Timestamp::UNIX_EPOCH, None).await.unwrap();
    let unreadable: Vec<&str> = page.unreadable.iter().map(|line| &line[..5]).collect();
    assert_eq!(unreadable, ["evt_1", "evt_2"]);
    let dispute_status = |event: &GatewayEvent| match &event.kind {
        EventKind::Dispute(dispute) => Some(dispute.status),
        EventKind::Intent(_) | EventKind::Refund(_) => None,
    };
    let statuses: Vec<_> = page.events.iter().map(dispute_status).collect();
    assert_eq!(
        statuses,
        [Some(DisputeStatus::Open), Some(DisputeStatus::Open), Some(DisputeStatus::Won), None]
    );
}

#[tokio::test]
async fn form_allows_the_hosts_of_link() {
    let (mock, _requests) = scripted(|_body| open_session()).await;
    let sources = mock.stripe.form(&contract_tests::euros(2_500)).unwrap().sources;
    for directive in [sources.frames, sources.connections] {
        assert!(directive.contains("https://link.com https://*.link.com"), "{directive}");
    }
}

fn account_request() -> AccountRequest {
    AccountRequest { organization: "org_1".to_owned(), email: "ada@example.org".to_owned() }
}

#[tokio::test]
async fn new_platform_creates_a_v2_account_in_the_sellers_country() {
    let (mock, requests) = scripted(|body| match serde_json::from_str::<Value>(body) {
        Ok(body) if body["identity"]["country"] == "pt" => (200, json!({"id": "acct_2", "metadata": null})),
        Ok(_) => (400, json!({"error": {"code": "identity_country_required", "message": "No country."}})),
        Err(_) => invalid_request("", ""),
    })
    .await;
    assert!(mock.stripe.create_account(account_request()).await.unwrap_err().is_country_rejected());
    let options = AccountOptions::new(1, Some("PT".to_owned()));
    let account = mock.stripe.create_account_with(account_request(), options).await.unwrap();
    assert_eq!((account.id.as_str(), account.is_ready), ("acct_2", false));
    let body: Value = serde_json::from_str(&requests.lock()[3]).unwrap();
    assert_eq!(body["metadata"]["organization"], "org_1");
    assert_eq!(body["defaults"]["responsibilities"]["losses_collector"], "stripe");
}

#[tokio::test]
async fn unknown_outcome_creates_no_second_account() {
    let (mock, requests) = scripted(|_body| (409, invalid_request("idempotency_key_in_use", "").1)).await;
    let error = mock.stripe.create_account(account_request()).await.unwrap_err();
    assert_eq!((error.outcome(), requests.lock().len()), (FailureOutcome::Unknown, 1));
}

#[tokio::test]
async fn listed_accounts_name_their_organizations() {
    let (mock, _requests) = scripted(|_body| {
        let data = json!([{"id": "acct_1", "metadata": {"organization": "org_1"}}, {"id": "acct_2"}]);
        (200, json!({"data": data, "has_more": true}))
    })
    .await;
    let page = mock.stripe.connected_accounts(None).await.unwrap();
    assert_eq!([page.accounts[0].1.as_deref(), page.accounts[1].1.as_deref()], [Some("org_1"), None]);
    assert_eq!(page.next.as_deref(), Some("acct_2"));
}

#[tokio::test]
async fn a_charge_that_began_without_a_description_is_repeated_without_one() {
    let (mock, requests) = scripted(|body| {
        if body.contains("7K2M9QX") {
            (400, json!({"error": {"type": "idempotency_error"}}))
        } else if body.contains("success_url") {
            open_session()
        } else {
            (200, serde_json::from_str(include_str!("../shapes/intent_succeeded.json")).unwrap())
        }
    })
    .await;
    let guarded = crate::GuardedGateway::new(Arc::new(mock.stripe.clone()), crate::GuardOptions::default());
    let described = guarded.with_description("7K2M9QX").unwrap();
    for method in ["ctoken_1", HOSTED_PAGE_METHOD] {
        let first = guarded.charge(charge_request("ord_1", method)).await.unwrap();
        assert_eq!(described.charge(charge_request("ord_1", method)).await.unwrap(), first);
        let sent = std::mem::take(&mut *requests.lock());
        assert!(sent[1].contains("7K2M9QX") && !sent[1].contains("receipt_email"), "{sent:?}");
        assert_eq!(sent[2], sent[0]);
    }
}
