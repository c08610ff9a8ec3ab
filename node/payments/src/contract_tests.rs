//! Contract tests that every gateway adapter must pass against its own test server.

use axum::http::HeaderMap;
use bytes::Bytes;
use jiff::{SignedDuration, Timestamp};
use marquee_outbound::WebhookError;

use super::{
    ChargeRequest, EventKind, FailureOutcome, GatewayError, Intent, IntentId, IntentStatus, Money,
    PaymentGateway, Refund, RefundId, RefundRequest, RefundStatus,
};

/// An adapter connected to a test gateway that has no payments yet.
pub(super) trait GatewayFixture {
    const PAYING: &str;
    const DECLINED: &str;
    const TWO_STEP: &str;
    const UNKNOWN: &str;

    fn gateway(&self) -> &dyn PaymentGateway;

    /// Returns a validly signed webhook for the success of `intent`, and its signing time.
    async fn webhook(&self, intent: &Intent) -> (HeaderMap, Bytes, Timestamp);
}

pub(super) async fn assert_gateway_contract<B: GatewayFixture>(bench: &B) {
    let gateway = bench.gateway();
    let paid = assert_charge_is_idempotent(gateway, B::PAYING).await;
    assert_key_reuse_is_rejected(gateway, B::PAYING).await;
    assert_decline_is_not_an_error(gateway, B::DECLINED).await;
    assert_required_action_has_url(gateway, B::TWO_STEP).await;
    assert_unknown_ids_are_rejected(gateway, B::UNKNOWN).await;
    assert_payment_lookup(gateway, &paid).await;
    assert_cancel_keeps_paid_intent(gateway, &paid).await;
    assert_webhook_verification(bench, &paid).await;
    assert_refunds_idempotent_and_capped(gateway, &paid).await;
}

/// Checks a gateway that acts on a connected account. Returns the payment, of which 1,000 are refunded.
pub(super) async fn assert_account_contract<B: GatewayFixture>(gateway: &dyn PaymentGateway) -> Intent {
    let paid = assert_charge_is_idempotent(gateway, B::PAYING).await;
    assert_decline_is_not_an_error(gateway, B::DECLINED).await;
    assert_payment_lookup(gateway, &paid).await;
    assert_cancel_keeps_paid_intent(gateway, &paid).await;
    assert_refunds_idempotent_and_capped(gateway, &paid).await;
    paid
}

pub(super) fn euros(minor: i64) -> Money {
    Money { minor, currency: "EUR".into() }
}

pub(super) fn charge_request(order: &str, method: &str) -> ChargeRequest {
    ChargeRequest {
        key: order.into(),
        order: order.into(),
        amount: euros(2_500),
        method: method.into(),
        email: "ada@example.org".into(),
        return_url: "https://shop.example/orders/1".into(),
    }
}

pub(super) fn refund_request(key: &str, intent: &IntentId, minor: i64) -> RefundRequest {
    RefundRequest {
        key: key.into(),
        order: "ord_paid".into(),
        intent: intent.clone(),
        amount: euros(minor),
        reason: "The customer cancelled.".into(),
    }
}

async fn assert_charge_is_idempotent(gateway: &dyn PaymentGateway, method: &str) -> Intent {
    let first = gateway.charge(charge_request("ord_paid", method)).await.unwrap();
    assert_eq!(first.status, IntentStatus::Succeeded);
    assert_eq!((first.order.as_str(), &first.amount), ("ord_paid", &euros(2_500)));
    assert_eq!(gateway.charge(charge_request("ord_paid", method)).await, Ok(first.clone()));
    first
}

async fn assert_key_reuse_is_rejected(gateway: &dyn PaymentGateway, method: &str) {
    let other = ChargeRequest { amount: euros(9_900), ..charge_request("ord_paid", method) };
    let error = gateway.charge(other).await.unwrap_err();
    assert!(
        matches!(&error, GatewayError::Refused { code, .. } if code == "idempotency_key_reused"),
        "{error}"
    );
}

async fn assert_decline_is_not_an_error(gateway: &dyn PaymentGateway, method: &str) {
    for _ in 0..2 {
        let declined = gateway.charge(charge_request("ord_declined", method)).await.unwrap();
        let IntentStatus::Failed { code, message } = declined.status else { panic!("{declined:?}") };
        assert_eq!(code, "card_declined");
        assert!(message.contains("declined"), "{message}");
    }
}

async fn assert_required_action_has_url(gateway: &dyn PaymentGateway, method: &str) {
    let waiting = gateway.charge(charge_request("ord_two_step", method)).await.unwrap();
    let IntentStatus::RequiresAction { url } = waiting.status else { panic!("{waiting:?}") };
    assert!(url.starts_with("http"), "{url}");
}

async fn assert_unknown_ids_are_rejected(gateway: &dyn PaymentGateway, method: &str) {
    let charged = gateway.charge(charge_request("ord_unknown", method)).await.unwrap_err();
    assert_eq!(charged.outcome(), FailureOutcome::Refused, "{charged}");
    let asked = gateway.intent(IntentId::new("pi_none")).await.unwrap_err();
    assert_eq!(asked.outcome(), FailureOutcome::Refused, "{asked}");
    let strange = gateway.refund_status(RefundId::new("../intents")).await.unwrap_err();
    assert_eq!(strange.outcome(), FailureOutcome::Refused, "{strange}");
}

async fn assert_payment_lookup(gateway: &dyn PaymentGateway, paid: &Intent) {
    assert_eq!(gateway.intent(paid.id.clone()).await.as_ref(), Ok(paid));
    assert_eq!(gateway.find("ord_paid".into()).await, Ok(Some(paid.clone())));
    assert_eq!(gateway.find("ord_never'seen".into()).await, Ok(None));
}

async fn assert_cancel_keeps_paid_intent(gateway: &dyn PaymentGateway, paid: &Intent) {
    assert_eq!(gateway.cancel_intent(paid.id.clone()).await.as_ref(), Ok(paid));
}

async fn assert_webhook_verification<B: GatewayFixture>(bench: &B, paid: &Intent) {
    let gateway = bench.gateway();
    let (headers, body, now) = bench.webhook(paid).await;
    let events = gateway.webhook(&headers, &body, now).unwrap();
    let event =
        events.iter().find(|event| event.intent == paid.id).expect("the payment's event is among them");
    assert_eq!(event.order.as_deref(), Some("ord_paid"));
    assert_eq!(event.kind, EventKind::Intent(IntentStatus::Succeeded));

    let mut altered = body.to_vec();
    *altered.last_mut().unwrap() ^= 1;
    assert!(matches!(gateway.webhook(&headers, &altered, now), Err(WebhookError::Forged)));
    let late = now + SignedDuration::from_secs(310);
    assert!(matches!(gateway.webhook(&headers, &body, late), Err(WebhookError::Stale)));
    assert!(matches!(gateway.webhook(&HeaderMap::new(), &body, now), Err(WebhookError::Unsigned(_))));
}

async fn assert_refunds_idempotent_and_capped(gateway: &dyn PaymentGateway, paid: &Intent) {
    let first: Refund = gateway.refund(refund_request("refund_1", &paid.id, 1_000)).await.unwrap();
    assert_eq!(first.status, RefundStatus::Succeeded);
    assert_eq!(
        (first.key.as_deref(), &first.amount, &first.intent),
        (Some("refund_1"), &euros(1_000), &paid.id)
    );
    assert_eq!(gateway.refund(refund_request("refund_1", &paid.id, 1_000)).await, Ok(first.clone()));
    assert_eq!(gateway.refund_status(first.id.clone()).await, Ok(first.clone()));
    assert_eq!(gateway.find_refund(paid.id.clone(), "refund_1".into()).await, Ok(Some(first)));
    assert_eq!(gateway.find_refund(paid.id.clone(), "refund_none".into()).await, Ok(None));
    let too_much = gateway.refund(refund_request("refund_2", &paid.id, 9_900)).await.unwrap_err();
    assert_eq!(too_much.outcome(), FailureOutcome::Refused, "{too_much}");
    assert!(too_much.is_refund_impossible(), "{too_much}");
}
