//! Tests of listing balance transactions.

use axum::http::Uri;
use jiff::Timestamp;
use marquee_outbound::Secret;
use serde_json::{Value, json};
use tokio::net::TcpListener;

use crate::stripe::{Stripe, StripeOptions};
use crate::{BalanceKind, Money, PaymentGateway};

fn object(category: &str, kind: &str, amount: i64, fees: [i64; 2], source: &Value) -> Value {
    json!({
        "id": format!("txn_{category}"), "created": 15, "amount": amount, "currency": "eur", "type": kind,
        "reporting_category": category, "fee": fees[0] + fees[1], "source": source,
        "fee_details": [{"type": "stripe_fee", "amount": fees[0]}, {"type": "application_fee", "amount": fees[1]}],
    })
}

#[tokio::test]
async fn balance_transactions_separate_fees_payouts_and_conversions() {
    let payout = json!({"id": "po_1", "amount": 700, "currency": "eur", "arrival_date": 86_400});
    let charge = json!({"id": "ch_1", "amount": 1_000, "currency": "usd", "application_fee_amount": 101});
    let data = [
        object("payout_reversal", "payout_failure", 700, [0, 0], &payout),
        object("payout", "payout", -700, [0, 0], &payout),
        object("dispute", "adjustment", -920, [1_500, 0], &json!({"amount": 1_000, "currency": "usd"})),
        object("fee", "adjustment", 45, [0, 0], &Value::Null),
        object("fee", "stripe_fee", -5, [0, 0], &Value::Null),
        object("risk_reserved_funds", "reserved_funds", -60, [0, 0], &Value::Null),
        object("charge", "charge", 900, [30, 91], &charge),
    ];
    let body = json!({"data": data, "has_more": true}).to_string();
    let app: axum::Router = axum::Router::new().fallback(move |uri: Uri| {
        let query =
            "created%5Bgte%5D=10&created%5Blt%5D=20&expand%5B%5D=data.source&limit=100&starting_after=txn_9";
        assert_eq!((uri.path(), uri.query()), ("/v1/balance_transactions", Some(query)));
        std::future::ready(body.clone())
    });
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let options = StripeOptions {
        base_url: format!("http://{}", listener.local_addr().unwrap()),
        ..StripeOptions::new(Secret::new("sk_test_1"), Secret::new("whsec_test"))
    };
    let server = tokio::spawn(async move { axum::serve(listener, app).await.unwrap() });

    let [start, end] = [10, 20].map(|second| Timestamp::from_second(second).unwrap());
    let stripe = Stripe::new(&options).unwrap();
    let page = stripe.balance_transactions(start..end, Some("txn_9".to_owned())).await.unwrap();
    assert_eq!(page.next.as_deref(), Some("txn_charge"));
    let listed: Vec<_> = page
        .transactions
        .into_iter()
        .map(|one| (one.kind, [one.amount.minor, one.fee_minor, one.platform_fee_minor], one.converted))
        .collect();
    let dollars = |minor: i64, fee: i64| Some((Money { minor, currency: "USD".to_owned() }, fee));
    let expected = [
        (BalanceKind::PayoutFailure("po_1".to_owned()), [700, 0, 0], None),
        (BalanceKind::Payout { id: "po_1".to_owned(), arrival_ms: 86_400_000 }, [-700, 0, 0], None),
        (BalanceKind::Dispute, [-920, 1_500, 0], dollars(-1_000, 0)),
        (BalanceKind::Other, [0, 0, -45], None),
        (BalanceKind::Other, [0, 5, 0], None),
        (BalanceKind::Other, [-60, 0, 0], None),
        (BalanceKind::Payment, [900, 30, 91], dollars(1_000, 101)),
    ];
    assert_eq!(listed, expected);
    server.abort();
}
