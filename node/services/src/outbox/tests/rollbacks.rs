//! Tests of refunds whose position in the order a lost refund also had.

use marquee_ledger::rollback::RollbackCause;
use marquee_payments::EventKind;

use super::*;

#[tokio::test(start_paused = true)]
async fn event_of_a_lost_refund_does_not_settle_a_new_one() {
    let stage = OutboxFixture::<NonIdempotentGateway>::new().await;
    let order = stage.buy_both_seats().await;
    stage.outbox.launch();
    stage.await_order(order, |order| order.status == OrderStatus::Booked).await;
    stage.submit(Command::RecordRollback { cause: RollbackCause::Recovery, clock_ms: START_MS }).await;
    stage.submit(Command::RefundOrder { order, amount: None, reason: String::new(), by: None }).await;
    stage.restart_at(START_MS).await;
    stage.await_order(order, |_order| !stage.gateway.0.lock().refunds.is_empty()).await;
    stage.outbox.stop().await;
    let sent = stage.gateway.0.lock().refunds[0].clone();
    assert_eq!(sent.key, Some(format!("{order}-refund-0-{START_MS}")));
    let lost =
        Refund { id: RefundId::new("re_lost"), key: Some(format!("{order}-refund-0")), ..sent.clone() };
    stage.gateway.0.lock().refunds.push(lost.clone());
    stage.gateway.0.lock().is_solvent = true;

    for (refund, expected) in [(lost, Returned::Requested), (sent, Returned::Settled)] {
        let event = GatewayEvent {
            id: marquee_payments::EventId::new(refund.id.as_str()),
            intent: refund.intent.clone(),
            order: None,
            kind: EventKind::Refund(refund),
        };
        assert!(stage.outbox.handle_gateway_event(OPERATOR, event).await);
        assert_eq!(stage.order(order).refunds[0].status, expected);
    }
    stage.close().await;
}
