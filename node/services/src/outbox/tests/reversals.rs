//! Tests of refunds that meet a dispute or fail.

use marquee_cluster::queries::ReadQuery as _;
use marquee_ledger::orders::order;
use marquee_ledger::orders::order::GatewayRefundState;
use marquee_ledger::orders::order::GatewayRefundState::{DisputeLost, DisputeWon, Disputed};
use marquee_ledger::payments::debts::{
    DebtAction, DebtKind, DebtSettlement, LegacyFault, UNCONFIRMED_REFUND,
};
use marquee_ledger::recovery::rollback::RollbackCause;
use marquee_payments::EventKind;

use super::*;
use crate::payments::charges;
use crate::payments::queries::debts::LegacyFaultsQuery;

type Stage = OutboxFixture<NonIdempotentGateway>;

/// Buys two tickets and cancels one while the outbox is stopped, so that its refund is queued but not sent.
async fn queue_refund(stage: &Stage) -> OrderId {
    let order = stage.buy_both_seats().await;
    let result =
        marquee_ledger::command::PaymentResult::Captured { intent: "pi_0".to_owned(), amount: 2 * PRICE };
    stage.submit(Command::SettlePayment { order, result }).await;
    let tickets = vec![order.ticket(0)];
    let reason = "ill".to_owned();
    stage
        .submit(Command::CancelTickets { order, tickets, ground: CancellingParty::Seller, reason, by: None })
        .await;
    stage.gateway.0.lock().is_solvent = true;
    order
}

async fn report_dispute(stage: &Stage, order: OrderId, amount: i64, act: GatewayRefundState) {
    let intent = "pi_0".to_owned();
    let name = "dp_0".to_owned();
    stage.submit(Command::NoteAtGateway { order, intent, name, amount, act }).await;
}

fn has_no_refund_task(order: &Order) -> bool {
    order.refunds.iter().all(|refund| refund.task.is_none())
}

#[tokio::test(start_paused = true)]
async fn queued_refund_waits_for_the_outcome_of_a_dispute() {
    for (outcome, payments) in [(DisputeWon, 1), (DisputeLost, 0)] {
        let stage = Stage::new().await;
        let order = queue_refund(&stage).await;
        report_dispute(&stage, order, 2 * PRICE, Disputed).await;
        stage.outbox.launch();
        let held = stage.await_order(order, has_no_refund_task).await;
        assert_eq!(held.debts()[0].kind, DebtKind::Held);
        assert_eq!(stage.gateway.0.lock().refunds.len(), 0);

        report_dispute(&stage, order, 2 * PRICE, outcome).await;
        stage.restart_at(START_MS).await;
        assert!(stage.await_order(order, has_no_refund_task).await.debts().is_empty());
        assert_eq!(stage.gateway.0.lock().refunds.len(), payments, "{outcome:?}");
        stage.close().await;
    }
}

#[tokio::test(start_paused = true)]
async fn held_refund_that_lost_history_sent_is_not_paid_twice() {
    let stage = Stage::new().await;
    let order = queue_refund(&stage).await;
    report_dispute(&stage, order, 2 * PRICE, Disputed).await;
    stage.outbox.launch();
    let held = stage.await_order(order, has_no_refund_task).await;
    let number = held.refunds.iter().position(|refund| refund.status == Returned::Held).unwrap();
    stage.gateway.0.lock().refunds.push(Refund {
        id: RefundId::new("re_lost"),
        intent: IntentId::new("pi_0"),
        key: Some(format!("{order}-refund-{number}")),
        amount: charges::to_gateway_money(Money { amount: PRICE, currency: held.currency }),
        status: RefundStatus::Succeeded,
    });
    stage.submit(Command::RecordRollback { cause: RollbackCause::Recovery, clock_ms: START_MS }).await;

    report_dispute(&stage, order, 2 * PRICE, DisputeWon).await;
    stage.publish_stored_tasks();
    assert_eq!(stage.await_order(order, has_no_refund_task).await.refunds[number].status, Returned::Settled);
    assert_eq!(stage.gateway.0.lock().refunds.len(), 1);
    stage.close().await;
}

#[tokio::test(start_paused = true)]
async fn queued_refund_is_dropped_after_a_chargeback() {
    let stage = Stage::new().await;
    let order = queue_refund(&stage).await;
    report_dispute(&stage, order, 2 * PRICE, DisputeLost).await;
    stage.outbox.launch();
    assert_eq!(stage.await_order(order, has_no_refund_task).await.refunds[0].status, Returned::Dropped);
    assert_eq!(stage.gateway.0.lock().refunds.len(), 0);
    stage.close().await;
}

#[tokio::test(start_paused = true)]
async fn refund_that_exists_at_the_gateway_is_not_held() {
    let stage = Stage::new().await;
    let order = queue_refund(&stage).await;
    stage.gateway.0.lock().is_solvent = false;
    stage.outbox.launch();
    stage.await_order(order, |_order| !stage.gateway.0.lock().refunds.is_empty()).await;
    report_dispute(&stage, order, 2 * PRICE, Disputed).await;
    stage.restart_at(START_MS).await;
    stage.gateway.0.lock().is_solvent = true;
    assert_eq!(stage.await_order(order, has_no_refund_task).await.refunds[0].status, Returned::Settled);
    assert_eq!(stage.gateway.0.lock().refunds.len(), 1);
    stage.close().await;
}

#[tokio::test(start_paused = true)]
async fn queued_refund_stays_owed_less_a_partial_chargeback() {
    let stage = Stage::new().await;
    let order = queue_refund(&stage).await;
    stage.gateway.0.lock().is_disputed = true;
    report_dispute(&stage, order, 1_000, DisputeLost).await;
    stage.outbox.launch();
    let debts = stage.await_order(order, has_no_refund_task).await.debts();
    let debts: Vec<_> = debts.iter().map(|debt| (debt.kind, debt.amount)).collect();
    assert_eq!(debts, [(DebtKind::Failed, PRICE - 1_000)]);
    let order = stage.order(order);
    assert_eq!((order.valid_tickets().count(), order.is_blocked()), (1, false));
    assert_eq!(stage.gateway.0.lock().rejected_refunds, 0);
    stage.close().await;
}

#[tokio::test(start_paused = true)]
async fn rejected_refund_becomes_a_debt_if_a_ticket_outlives_the_chargeback() {
    let stage = Stage::new().await;
    let order = stage.buy_both_seats().await;
    let result =
        marquee_ledger::command::PaymentResult::Captured { intent: "pi_0".to_owned(), amount: 2 * PRICE };
    stage.submit(Command::SettlePayment { order, result }).await;
    stage.gateway.0.lock().is_disputed = true;
    report_dispute(&stage, order, PRICE, DisputeLost).await;
    stage.submit(Command::RefundOrder { order, amount: Some(100), reason: String::new(), by: None }).await;
    stage.outbox.launch();
    let order = stage.await_order(order, has_no_refund_task).await;
    assert_eq!((order.valid_tickets().count(), order.debts()[0].kind), (1, DebtKind::Failed));
    stage.close().await;
}

#[tokio::test(start_paused = true)]
async fn stale_refund_event_is_not_trusted() {
    let stage = Stage::new().await;
    let order = queue_refund(&stage).await;
    stage.outbox.launch();
    stage.await_order(order, has_no_refund_task).await;
    stage.gateway.0.lock().has_failed_refunds = true;
    let stale = Refund { status: RefundStatus::Succeeded, ..stage.gateway.0.lock().refunds[0].clone() };
    let id = marquee_payments::EventId::new("evt_1");
    let intent = stale.intent.clone();
    let event = GatewayEvent { id, intent, order: None, kind: EventKind::Refund(stale) };
    assert!(stage.outbox.handle_gateway_event(OPERATOR, event).await);
    assert_eq!(stage.order(order).debts()[0].kind, DebtKind::Failed);
    stage.close().await;
}

/// Returns whether the event was acknowledged.
async fn deliver_refund_event(stage: &Stage, index: usize) -> bool {
    let refund = stage.gateway.0.lock().refunds[index].clone();
    let id = marquee_payments::EventId::new(format!("evt_{index}"));
    let intent = refund.intent.clone();
    let event = GatewayEvent { id, intent, order: None, kind: EventKind::Refund(refund) };
    stage.outbox.handle_gateway_event(OPERATOR, event).await
}

/// Makes the payment of [`queue_refund`] known to the gateway.
fn add_charge(stage: &Stage, order: OrderId) {
    let currency = stage.order(order).currency;
    stage.gateway.0.lock().charges.push(Intent {
        id: IntentId::new("pi_0"),
        order: order.to_string(),
        amount: charges::to_gateway_money(Money { amount: 2 * PRICE, currency }),
        status: IntentStatus::Succeeded,
    });
}

/// Refunds 100 minor units in the dashboard, and then fails Marquee's own refund.
fn refund_goodwill_then_fail(stage: &Stage) {
    let book = &mut *stage.gateway.0.lock();
    let mut goodwill = Refund { id: RefundId::new("re_goodwill"), key: None, ..book.refunds[0].clone() };
    goodwill.amount.minor = 100;
    book.refunds[0].status = RefundStatus::Failed { code: "expired_card".to_owned() };
    book.refunds.insert(0, goodwill);
    book.is_solvent = true;
}

fn assert_failed_refund_is_owed_in_full(order: &Order) {
    assert!(order.has_gateway_entry("re_goodwill"), "{order:?}");
    let debts: Vec<i64> = order.debts().iter().map(|debt| debt.amount).collect();
    assert_eq!((debts, order.refundable()), (vec![PRICE], PRICE - 100), "{order:?}");
}

#[tokio::test(start_paused = true)]
async fn dashboard_refund_does_not_pay_a_later_failure_in_any_order_of_events() {
    for events in [&[0, 1][..], &[1, 0], &[1]] {
        let stage = Stage::new().await;
        let order = queue_refund(&stage).await;
        add_charge(&stage, order);
        stage.outbox.launch();
        let settled = stage.await_order(order, has_no_refund_task).await;
        refund_goodwill_then_fail(&stage);

        stage.gateway.0.lock().is_history_unavailable = true;
        assert!(!deliver_refund_event(&stage, events[0]).await);
        assert_eq!(stage.order(order).refunds, settled.refunds);
        stage.gateway.0.lock().is_history_unavailable = false;

        for index in events {
            assert!(deliver_refund_event(&stage, *index).await);
        }
        assert_failed_refund_is_owed_in_full(&stage.order(order));
        stage.close().await;
    }
}

#[tokio::test(start_paused = true)]
async fn polled_failure_is_recorded_after_an_earlier_dashboard_refund() {
    let stage = Stage::new().await;
    let order = queue_refund(&stage).await;
    add_charge(&stage, order);
    stage.gateway.0.lock().is_solvent = false;
    stage.outbox.launch();
    stage.await_order(order, |_order| !stage.gateway.0.lock().refunds.is_empty()).await;
    refund_goodwill_then_fail(&stage);
    assert_failed_refund_is_owed_in_full(&stage.await_order(order, has_no_refund_task).await);
    stage.close().await;
}

#[tokio::test(start_paused = true)]
async fn rejected_refund_is_recorded_after_an_earlier_dashboard_refund() {
    let stage = Stage::new().await;
    let order = queue_refund(&stage).await;
    add_charge(&stage, order);
    let amount = charges::to_gateway_money(Money { amount: 100, currency: stage.order(order).currency });
    let id = RefundId::new("re_goodwill");
    let intent = IntentId::new("pi_0");
    stage.gateway.0.lock().refunds.push(Refund {
        id,
        intent,
        key: None,
        amount,
        status: RefundStatus::Succeeded,
    });
    stage.gateway.0.lock().refund_error = Some("charge_not_refundable");
    stage.outbox.launch();
    assert_failed_refund_is_owed_in_full(&stage.await_order(order, has_no_refund_task).await);
    stage.close().await;
}

#[tokio::test(start_paused = true)]
async fn dashboard_refund_replaces_a_failed_one_in_either_order_of_events() {
    for is_newest_first in [false, true] {
        let stage = Stage::new().await;
        let order = queue_refund(&stage).await;
        stage.outbox.launch();
        stage.await_order(order, has_no_refund_task).await;
        add_charge(&stage, order);
        // Marquee's own refund fails, and then its replacement from the dashboard.
        for (failed, replacement) in [(0, 1), (1, 2)] {
            {
                let refunds = &mut stage.gateway.0.lock().refunds;
                let id = RefundId::new(format!("re_{replacement}"));
                refunds.push(Refund { id, key: None, ..refunds[failed].clone() });
                refunds[failed].status = RefundStatus::Failed { code: "expired_card".to_owned() };
            }
            for index in if is_newest_first { [replacement, failed] } else { [failed, replacement] } {
                assert!(deliver_refund_event(&stage, index).await);
            }
            let stored = stage.order(order);
            assert!(stored.has_gateway_entry(&format!("re_{replacement}")));
            assert_eq!((stored.debts().len(), stored.refundable()), (0, PRICE), "{stored:?}");
        }
        stage.close().await;
    }
}

#[tokio::test(start_paused = true)]
async fn refund_that_failed_before_the_upgrade_is_found() {
    let stage = Stage::at_first_level().await;
    let order = queue_refund(&stage).await;
    let refund = order::RefundId(0);
    let result = Err("expired_card".to_owned());
    stage.submit(Command::SettleRefund { order, refund, result }).await;
    stage.replica.raise_feature_level().await.unwrap();
    let scan = |after| {
        LegacyFaultsQuery { after, limit: 1 }
            .read(&stage.replica, &stage.replica.snapshot().unwrap())
            .unwrap()
    };
    let first = scan(OrderId(0));
    let second = scan(order);
    assert_eq!(first.orders[0].faults, [LegacyFault::FailedRefundNotOwed]);
    assert_eq!((first.stopped_at, second.stopped_at, second.orders.len()), (Some(order), None, 0));
    stage.close().await;
}

#[tokio::test(start_paused = true)]
async fn unconfirmed_refund_that_was_paid_is_settled_by_a_retry_or_a_webhook() {
    for is_retried in [true, false] {
        let stage = Stage::new().await;
        let order = queue_refund(&stage).await;
        let refund = order::RefundId(0);
        let result = Err(UNCONFIRMED_REFUND.to_owned());
        stage.submit(Command::SettleRefund { order, refund, result }).await;
        let paid = Refund {
            id: RefundId::new("re_paid"),
            intent: IntentId::new("pi_0"),
            key: Some(format!("{order}-refund-0")),
            amount: charges::to_gateway_money(Money { amount: PRICE, currency: stage.order(order).currency }),
            status: RefundStatus::Succeeded,
        };
        stage.gateway.0.lock().refunds.push(paid.clone());
        if is_retried {
            let action = DebtAction::Retry(refund);
            let by = marquee_ledger::AccountId(5);
            stage
                .submit(Command::SettleDebt(DebtSettlement { order, action, reason: String::new(), by }))
                .await;
        } else {
            let id = marquee_payments::EventId::new("evt_1");
            let intent = paid.intent.clone();
            let event = GatewayEvent { id, intent, order: None, kind: EventKind::Refund(paid) };
            assert!(stage.outbox.handle_gateway_event(OPERATOR, event).await);
        }
        stage.outbox.launch();
        assert_eq!(stage.await_order(order, has_no_refund_task).await.refunds[0].status, Returned::Settled);
        assert_eq!(stage.gateway.0.lock().refunds.len(), 1);
        stage.close().await;
    }
}
