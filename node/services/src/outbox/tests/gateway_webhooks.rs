//! Tests of webhooks that race with the response to their charge.

use marquee_payments::EventKind;

use super::*;

type Fixture = OutboxFixture<NonIdempotentGateway>;

/// Starts a charge whose response, with `status`, is held back until the returned gate is notified.
async fn charge_in_flight(status: IntentStatus) -> (Fixture, OrderId, Arc<Notify>) {
    let stage = Fixture::new().await;
    let gate = Arc::new(Notify::new());
    stage.gateway.0.lock().unfinished = Some(status);
    stage.gateway.0.lock().charge_gate = Some(Arc::clone(&gate));
    let order = stage.buy_both_seats().await;
    stage.outbox.launch();
    stage.await_order(order, |_order| !stage.gateway.0.lock().charges.is_empty()).await;
    (stage, order, gate)
}

fn success_event(order: OrderId) -> GatewayEvent {
    GatewayEvent {
        id: marquee_payments::EventId::new("evt"),
        intent: IntentId::new("pi_0"),
        order: Some(order.to_string()),
        kind: EventKind::Intent(IntentStatus::Succeeded),
    }
}

/// Returns an outbox that shares the ledger but not the memory of the one that charges.
fn other_node(stage: &Fixture) -> Outbox {
    Outbox::new(stage.replica.clone(), stage.outbox.providers().gateways.clone(), Arc::default())
}

#[tokio::test(start_paused = true)]
async fn early_webhook_at_another_node_costs_no_call_and_no_command() {
    let (stage, order, gate) = charge_in_flight(IntentStatus::Succeeded).await;
    let other = other_node(&stage);
    let commands = stage.replica.status().commands;
    let mut webhook = Box::pin(other.handle_webhook_event(OPERATOR, success_event(order)));
    assert_eq!(webhook.as_mut().now_or_never(), None);
    gate.notify_one();
    // Yield instead of sleeping, so that virtual time stands still while the store commits.
    while stage.order(order).status != OrderStatus::Booked {
        tokio::task::yield_now().await;
    }
    assert!(webhook.await);
    assert_eq!((stage.gateway.0.lock().intent_reads, stage.replica.status().commands), (0, commands + 1));
    stage.close().await;
}

#[tokio::test(start_paused = true)]
async fn webhook_settles_a_charge_whose_response_never_arrives() {
    let (stage, order, _gate) = charge_in_flight(IntentStatus::Succeeded).await;
    assert!(other_node(&stage).handle_webhook_event(OPERATOR, success_event(order)).await);
    assert_eq!(stage.order(order).status, OrderStatus::Booked);
    stage.close().await;
}

#[tokio::test(start_paused = true)]
async fn capture_that_overtakes_a_decline_is_booked() {
    let failed = IntentStatus::Failed { code: "card_declined".to_owned(), message: String::new() };
    let (stage, order, gate) = charge_in_flight(failed).await;
    stage.gateway.0.lock().charges[0].status = IntentStatus::Succeeded;
    assert!(stage.outbox.handle_gateway_event(OPERATOR, success_event(order)).await);
    gate.notify_one();
    let settled = stage.await_order(order, |order| order.charge_task.is_none()).await;
    assert_eq!(settled.status, OrderStatus::Booked);
    stage.close().await;
}

#[tokio::test(start_paused = true)]
async fn capture_during_a_rejected_call_is_booked_although_no_search_finds_it() {
    let (stage, order, gate) = charge_in_flight(IntentStatus::Succeeded).await;
    stage.gateway.0.lock().hides_charges = true;
    assert!(stage.outbox.handle_gateway_event(OPERATOR, success_event(order)).await);
    gate.notify_one();
    let settled = stage.await_order(order, |order| order.charge_task.is_none()).await;
    assert_eq!((settled.status, stage.gateway.0.lock().charges.len()), (OrderStatus::Booked, 1));
    stage.close().await;
}
