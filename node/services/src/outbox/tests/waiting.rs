//! Tests of payments and refunds that wait for the buyer or the bank.

use super::*;

/// Places an order whose payment stays at `status`. Its first poll is not due before the test times out.
async fn unfinished_payment(status: IntentStatus) -> (OutboxFixture<NonIdempotentGateway>, OrderId) {
    let stage = OutboxFixture::<NonIdempotentGateway>::new().await;
    let century = Duration::from_secs(100 * 365 * 86_400);
    stage.gateway.0.lock().poll_schedule = Some(Backoff::exponential(century, century));
    stage.gateway.0.lock().unfinished = Some(status);
    let order = stage.buy_both_seats().await;
    stage.outbox.launch();
    stage.await_order(order, |order| order.intent.is_some()).await;
    (stage, order)
}

#[tokio::test(start_paused = true)]
async fn returning_buyer_triggers_a_poll() {
    let url = "https://bank.example/".to_owned();
    let (stage, order) = unfinished_payment(IntentStatus::RequiresAction { url }).await;
    stage.gateway.0.lock().charges[0].status = IntentStatus::Succeeded;
    tokio::time::sleep(RetryBackoff::MAX_DELAY * 10).await;
    assert_eq!(stage.order(order).status, OrderStatus::AwaitingPayment);
    stage.outbox.request_payment_poll(order);
    stage.await_order(order, |order| order.status == OrderStatus::Booked).await;
    stage.close().await;
}

#[tokio::test(start_paused = true)]
async fn app_approval_is_canceled_when_the_hold_expires() {
    let (stage, order) = unfinished_payment(IntentStatus::Processing).await;
    stage.now_ms.store(START_MS + 10 * HOLD_MS, Ordering::Relaxed);
    stage.await_order(order, |order| matches!(order.payment, PaymentStatus::Declined { .. })).await;
    assert_eq!(stage.gateway.0.lock().charges[0].status, IntentStatus::Canceled);
    stage.close().await;
}

#[tokio::test(start_paused = true)]
async fn refund_rejected_during_a_dispute_is_paid_afterwards() {
    let stage = OutboxFixture::<NonIdempotentGateway>::new().await;
    stage.gateway.0.lock().is_disputed = true;
    stage.gateway.0.lock().is_solvent = true;
    let order = stage.buy_both_seats().await;
    stage.outbox.launch();
    stage.await_order(order, |order| order.status == OrderStatus::Booked).await;
    let tickets = vec![order.ticket(0)];
    let reason = "ill".to_owned();
    stage
        .submit(Command::CancelTickets { order, tickets, ground: CancellingParty::Seller, reason, by: None })
        .await;
    stage.restart_at(START_MS).await;
    let waiting = stage.await_order(order, |_order| stage.gateway.0.lock().rejected_refunds > 1).await;
    assert_eq!(waiting.refunds[0].status, Returned::Requested);

    stage.gateway.0.lock().is_disputed = false;
    stage.await_order(order, |order| order.refunds[0].status == Returned::Settled).await;
    assert_eq!(stage.gateway.0.lock().refunds.len(), 1);
    stage.close().await;
}

#[tokio::test(start_paused = true)]
async fn sent_refund_is_neither_failed_nor_repeated_while_its_search_is_rejected() {
    let stage = OutboxFixture::<NonIdempotentGateway>::new().await;
    let order = stage.buy_both_seats().await;
    stage.outbox.launch();
    stage.await_order(order, |order| order.status == OrderStatus::Booked).await;
    let tickets = vec![order.ticket(0)];
    let reason = "ill".to_owned();
    stage
        .submit(Command::CancelTickets { order, tickets, ground: CancellingParty::Seller, reason, by: None })
        .await;
    stage.restart_at(START_MS).await;
    stage.await_order(order, |_order| !stage.gateway.0.lock().refunds.is_empty()).await;
    for code in ["permission_denied", "account_invalid", "resource_missing"] {
        stage.gateway.0.lock().refund_search_error = Some(code);
        stage.restart_at(START_MS).await;
        stage.gateway.0.lock().rejected_refunds = 0;
        let waiting = stage.await_order(order, |_order| stage.gateway.0.lock().rejected_refunds > 1).await;
        assert_eq!(waiting.refunds[0].status, Returned::Requested, "{code}");
    }
    stage.gateway.0.lock().refund_search_error = None;
    stage.gateway.0.lock().is_solvent = true;
    stage.await_order(order, |order| order.refunds[0].status == Returned::Settled).await;
    assert_eq!(stage.gateway.0.lock().refunds.len(), 1);
    stage.close().await;
}
