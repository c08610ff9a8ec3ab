//! Tests of ordering a payment's refunds by creation and failure.

use axum::http::{StatusCode, Uri};
use marquee_outbound::Secret;
use serde_json::{Value, json};
use tokio::net::TcpListener;

use crate::stripe::{Stripe, StripeOptions};
use crate::{GatewayError, IntentId, PaymentGateway};

/// Returns the history of three refunds that were created at seconds 10, 20 and 30. The first has failed, and the
/// request for its balance transaction gets the given response.
async fn history(status: StatusCode, transaction: Value) -> Result<Vec<String>, GatewayError> {
    let refund = |id: &str, created: i64, status: &str, failure: Option<&str>| {
        json!({
            "id": id, "created": created, "amount": 100, "currency": "eur", "payment_intent": "pi_1",
            "status": status, "failure_balance_transaction": failure,
        })
    };
    let data = [
        refund("re_third", 30, "succeeded", None),
        refund("re_second", 20, "succeeded", None),
        refund("re_failed", 10, "failed", Some("txn_1")),
    ];
    let list = json!({"data": data, "has_more": false});
    let app: axum::Router = axum::Router::new().fallback(move |uri: Uri| {
        std::future::ready(match uri.path() {
            "/v1/refunds" => (StatusCode::OK, list.to_string()),
            "/v1/balance_transactions/txn_1" => (status, transaction.to_string()),
            other => panic!("unexpected request for {other}"),
        })
    });
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let options = StripeOptions {
        base_url: format!("http://{}", listener.local_addr().unwrap()),
        ..StripeOptions::new(Secret::new("sk_test_1"), Secret::new("whsec_test"))
    };
    let server = tokio::spawn(async move { axum::serve(listener, app).await.unwrap() });
    let history = Stripe::new(&options).unwrap().refund_history(IntentId::new("pi_1")).await;
    server.abort();
    Ok(history?.iter().map(|refund| refund.id.to_string()).collect())
}

#[tokio::test]
async fn failed_refund_is_dated_by_its_balance_transaction() {
    for (failed_at_s, expected) in [
        (20, ["re_failed", "re_second", "re_third"]),
        (21, ["re_second", "re_failed", "re_third"]),
        (31, ["re_second", "re_third", "re_failed"]),
    ] {
        assert_eq!(history(StatusCode::OK, json!({"created": failed_at_s})).await.unwrap(), expected);
    }
}

#[tokio::test]
async fn failure_time_is_skipped_without_permission_but_not_in_an_outage() {
    let error =
        |kind: &str| json!({"error": {"type": kind, "message": "The key lacks the required permissions."}});
    let denied = history(StatusCode::FORBIDDEN, error("invalid_request_error")).await;
    assert_eq!(denied.unwrap(), ["re_failed", "re_second", "re_third"]);
    let unavailable = history(StatusCode::INTERNAL_SERVER_ERROR, error("api_error")).await;
    assert!(matches!(unavailable, Err(GatewayError::Unknown { .. })), "{unavailable:?}");
}
