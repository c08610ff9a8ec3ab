//! Tests of recovering what a rollback lost. Two fixtures start from the same state: one makes the history that is
//! lost, and the other is the restored backup.

use marquee_ledger::command::OrderRequest;
use marquee_ledger::exchanges::ExchangeRequest;
use marquee_ledger::money::currency::PostingAccount;
use marquee_ledger::orders::order::TicketStatus::{Cancelled, Valid};
use marquee_ledger::orders::order::{GatewayRefundState, TicketStatus};
use marquee_ledger::recovery::rollback::RollbackCause;
use marquee_payments::{Dispute, DisputeId, DisputeStatus, EventKind, RelayedCall};

use super::legacy::LocalLeader;
use super::*;
use crate::payments::reconciliation::{Discrepancy, DiscrepancyKind, ReconciliationPage};
use crate::payments::{charges, gateway_metadata, missed_events};
use crate::recovery::lost_payments::{LostPayment, RecoveryOutcome};

type Stage = OutboxFixture<NonIdempotentGateway>;

const DISPUTED: i64 = 300;
const OTHER_PERFORMANCE: PerformanceId = PerformanceId::from_parts(1, VENUE, 9);

async fn new_stage() -> Stage {
    let stage = Stage::new().await;
    stage.replica.context().home_client.set_local_handler(Arc::new(LocalLeader(stage.replica.clone())));
    stage.outbox.set_metadata_secret(b"cluster");
    stage.outbox.set_cluster_tag(b"cluster");
    stage.gateway.0.lock().is_solvent = true;
    stage
}

/// Runs the outbox until the order is paid and has no pending refund.
async fn settle(stage: &Stage, order: OrderId) {
    // Only this wait uses virtual time, in which a query to the leader could time out.
    tokio::time::pause();
    stage.restart_at(START_MS).await;
    stage.await_order(order, |order| !order.has_pending_gateway_work()).await;
    stage.outbox.stop().await;
    tokio::time::resume();
}

/// Like [`settle`], in real time, because the refund's task queries the leader.
async fn send_refunds(stage: &Stage, order: OrderId) {
    stage.outbox.launch();
    let begun = std::time::Instant::now();
    while stage.order(order).has_pending_gateway_work() {
        assert!(begun.elapsed() < Duration::from_secs(60), "{:?}", stage.order(order));
        tokio::time::sleep(Duration::from_millis(20)).await;
        stage.publish_stored_tasks();
    }
}

async fn cancel(stage: &Stage, order: OrderId, ticket: u8) {
    let tickets = vec![order.ticket(ticket)];
    let reason = String::new();
    let ground = CancellingParty::Seller;
    stage.submit(Command::CancelTickets { order, tickets, ground, reason, by: None }).await;
}

/// Buys two tickets and cancels `tickets` one by one, then returns a restored ledger with the same gateway records.
async fn restore_after(is_order_in_backup: bool, tickets: &[u8]) -> (Stage, OrderId) {
    let lost = new_stage().await;
    let restored = new_stage().await;
    let order = lost.buy_both_seats().await;
    settle(&lost, order).await;
    for ticket in tickets {
        cancel(&lost, order, *ticket).await;
        settle(&lost, order).await;
    }
    if is_order_in_backup {
        assert_eq!(restored.buy_both_seats().await, order);
        settle(&restored, order).await;
    }
    roll_back(lost, &restored, START_MS).await;
    (restored, order)
}

/// Restores an order whose payment has a partial dispute and a lost refund without metadata. The gateway lists only the
/// dispute's event, as if the refund's event were on a later page.
async fn restore_with_dispute(status: DisputeStatus, refunded: i64) -> (Stage, OrderId) {
    let (stage, order) = restore_after(true, &[]).await;
    let intent = IntentId::new("pi_0");
    let currency = stage.order(order).currency;
    let money = |amount| charges::to_gateway_money(Money { amount, currency });
    let dispute =
        Dispute { id: DisputeId::new("dp_0"), intent: intent.clone(), amount: money(DISPUTED), status };
    stage.gateway.0.lock().dispute = Some(dispute.clone());
    stage.gateway.0.lock().refunds.push(Refund {
        id: RefundId::new("re_lost"),
        intent: intent.clone(),
        key: Some(format!("{order}-refund-1")),
        amount: money(refunded),
        status: RefundStatus::Succeeded,
    });
    let id = marquee_payments::EventId::new("evt");
    let event = GatewayEvent { id, intent, order: None, kind: EventKind::Dispute(dispute) };
    stage.gateway.0.lock().events = Some(vec![event]);
    (stage, order)
}

fn summarize(page: &ReconciliationPage) -> Vec<(DiscrepancyKind, bool)> {
    page.differences.iter().map(|found| (found.kind, found.is_mended)).collect()
}

async fn reconcile(stage: &Stage) -> ReconciliationPage {
    let page = stage.outbox.reconcile("forgetful", Timestamp::UNIX_EPOCH, None, true).await.unwrap();
    assert_eq!(page.unread, 0, "{page:?}");
    page
}

async fn recover(stage: &Stage, rebooks: bool) -> RecoveryOutcome {
    stage.outbox.recover_payment("forgetful", IntentId::new("pi_0"), rebooks).await.unwrap()
}

/// Returns the statuses of the tickets, and the amount that the buyer has paid net.
fn tickets_and_balance(stage: &Stage, order: OrderId) -> (Vec<TicketStatus>, i64) {
    let order = stage.order(order);
    (order.tickets.iter().map(|ticket| ticket.status).collect(), order.balance(PostingAccount::Gateway))
}

#[tokio::test]
async fn lost_refund_cancels_its_ticket_and_is_owed_if_it_fails_later() {
    let (stage, order) = restore_after(true, &[1]).await;
    assert!(matches!(reconcile(&stage).await.differences[..], [Discrepancy { is_mended: true, .. }]));
    assert!(reconcile(&stage).await.differences.is_empty());
    assert_eq!(tickets_and_balance(&stage, order), (vec![Valid, Cancelled], PRICE));
    assert_eq!(stage.order(order).balance(PostingAccount::Goodwill), 0);

    stage.gateway.0.lock().has_failed_refunds = true;
    reconcile(&stage).await;
    assert_eq!(stage.order(order).balance(PostingAccount::Owed), -PRICE);
    stage.close().await;
}

#[tokio::test]
async fn ticket_that_is_returned_again_before_the_reconciliation_is_refunded_once() {
    for (returned, refunds, kept) in [(&[0_u8][..], 1, PRICE), (&[1][..], 2, 0), (&[0, 1][..], 2, 0)] {
        let (stage, order) = restore_after(true, &[0]).await;
        stage.submit(Command::ReopenSales).await;
        let tickets = returned.iter().map(|index| order.ticket(*index)).collect();
        let reason = String::new();
        let ground = CancellingParty::Seller;
        stage.submit(Command::CancelTickets { order, tickets, ground, reason, by: None }).await;
        send_refunds(&stage, order).await;
        let paid: Vec<i64> =
            stage.gateway.0.lock().refunds.iter().map(|refund| refund.amount.minor).collect();
        assert_eq!((paid, tickets_and_balance(&stage, order).1), (vec![PRICE; refunds], kept));
        assert!(reconcile(&stage).await.differences.is_empty());
        stage.close().await;
    }
}

#[tokio::test]
async fn lost_refunds_do_not_pay_a_later_failure() {
    let lost = new_stage().await;
    let restored = new_stage().await;
    let mut order = OrderId(0);
    for stage in [&lost, &restored] {
        order = stage.buy_both_seats().await;
        settle(stage, order).await;
        cancel(stage, order, 0).await;
        settle(stage, order).await;
    }
    let amount = Some(200);
    let reason = String::new();
    lost.submit(Command::RefundOrder { order, amount, reason, by: None }).await;
    settle(&lost, order).await;
    roll_back(lost, &restored, START_MS).await;
    {
        let book = &mut *restored.gateway.0.lock();
        let mut failed = book.refunds[0].clone();
        let lost = book.refunds[1].clone();
        let mut goodwill = Refund { id: RefundId::new("re_goodwill"), key: None, ..failed.clone() };
        goodwill.amount.minor = 100;
        failed.status = RefundStatus::Failed { code: "expired_card".to_owned() };
        book.refunds = vec![lost, goodwill, failed];
    }
    restored.outbox.recover_refunds(OPERATOR, order, &IntentId::new("pi_0")).await;
    reconcile(&restored).await;
    let debts: Vec<i64> = restored.order(order).debts().iter().map(|debt| debt.amount).collect();
    assert_eq!(debts, [PRICE], "{:?}", restored.order(order));
    restored.close().await;
}

#[tokio::test]
async fn relayed_refund_does_not_repeat_a_lost_one() {
    for (ticket, expected) in [(0, 1), (1, 2)] {
        let (stage, order) = restore_after(true, &[0]).await;
        stage.submit(Command::ReopenSales).await;
        cancel(&stage, order, ticket).await;
        let request = RefundRequest {
            key: format!("{order}-refund-0-{START_MS}"),
            order: order.to_string(),
            intent: IntentId::new("pi_0"),
            amount: charges::to_gateway_money(Money { amount: PRICE, currency: stage.order(order).currency }),
            reason: String::new(),
        };
        let call = serde_json::to_vec(&RelayedCall::Refund(request, String::new())).unwrap();
        // The first attempt only books the lost refund.
        for count in [1, expected] {
            stage.outbox.handle_relayed_call(order, &call).await;
            assert_eq!(stage.gateway.0.lock().refunds.len(), count);
        }
        stage.close().await;
    }
}

#[tokio::test]
async fn refund_becomes_a_debt_if_the_ledger_rejects_its_lost_predecessor() {
    let (stage, order) = restore_after(true, &[0]).await;
    stage.gateway.0.lock().refunds[0].amount.minor = 3 * PRICE;
    stage.submit(Command::ReopenSales).await;
    cancel(&stage, order, 1).await;
    send_refunds(&stage, order).await;
    assert_eq!(stage.order(order).debts()[0].amount, PRICE);
    assert_eq!(stage.gateway.0.lock().refunds.len(), 1);
    stage.close().await;
}

async fn open_other_performance(stage: &Stage, price: i64) {
    let snapshot = stage.replica.snapshot().unwrap();
    let mut terms = snapshot.ledger().unwrap().performance(PERFORMANCE).unwrap().unwrap().terms;
    drop(snapshot);
    terms.prices[0].amount = price;
    stage.submit(Command::OpenPerformance { performance: OTHER_PERFORMANCE, terms }).await;
}

/// Buys both seats, and opens another performance whose seats cost `price`.
async fn buy_before_exchange(stage: &Stage, price: i64) -> OrderId {
    open_other_performance(stage, price).await;
    let order = stage.buy_both_seats().await;
    settle(stage, order).await;
    order
}

/// Exchanges the first ticket for one of the other performance, and returns the new order.
async fn exchange(stage: &Stage, order: OrderId) -> OrderId {
    exchange_into(stage, order, OTHER_PERFORMANCE).await
}

async fn exchange_into(stage: &Stage, order: OrderId, performance: PerformanceId) -> OrderId {
    let selection = Selection::Seats(vec![(0, 0)]);
    let secret = Secret(2);
    let hold = HoldRequest { performance, holder: Holder::Guest(1), selection, secret, options: None };
    let tickets = vec![order.ticket(0)];
    let by = Some(marquee_ledger::AccountId::from_parts(1, 0, 1));
    let request = ExchangeRequest { order, tickets, hold, pass: None, by, waives_difference: false };
    let Outcome::Held(held) = stage.submit(Command::Exchange(Box::new(request))).await else {
        panic!("the exchange has no hold")
    };
    let old = stage.order(order);
    let request = OrderRequest { hold: held.hold, secret, buyer: old.buyer, payment: old.choice };
    let Outcome::Ordered { order: new, .. } = stage.submit(Command::PlaceOrder(request)).await else {
        panic!("the exchange has no order")
    };
    new
}

/// Replaces the ledger `lost` with `restored`. The gateway keeps its records.
async fn roll_back(lost: Stage, restored: &Stage, clock_ms: u64) {
    let records = std::mem::take(&mut *lost.gateway.0.lock());
    *restored.gateway.0.lock() = records;
    lost.close().await;
    restored.submit(Command::RecordRollback { cause: RollbackCause::Recovery, clock_ms }).await;
}

#[tokio::test]
async fn second_rollback_does_not_rebook_an_exchange_that_the_first_gave_up() {
    let first = new_stage().await;
    let second = new_stage().await;
    let third = new_stage().await;
    let mut order = OrderId(0);
    for stage in [&first, &second, &third] {
        order = buy_before_exchange(stage, PRICE / 2).await;
    }
    exchange(&first, order).await;
    settle(&first, order).await;

    roll_back(first, &second, START_MS + 1_000).await;
    second.submit(Command::ReopenSales).await;
    let tickets = Vec::new();
    let reason = String::new();
    let ground = CancellingParty::Seller;
    second.submit(Command::CancelTickets { order, tickets, ground, reason, by: None }).await;
    assert_eq!(recover(&second, false).await, RecoveryOutcome::Refunded);
    send_refunds(&second, order).await;

    roll_back(second, &third, START_MS + 2_000).await;
    reconcile(&third).await;
    assert_eq!(tickets_and_balance(&third, order), (vec![Cancelled, Cancelled], 0));
    assert!(!third.order(order).has_exchanges());
    third.close().await;
}

#[tokio::test]
async fn exchange_that_was_given_up_is_not_rebooked_with_its_lost_order() {
    let first = new_stage().await;
    let second = new_stage().await;
    let third = new_stage().await;
    let order = buy_before_exchange(&first, PRICE / 2).await;
    assert_eq!(buy_before_exchange(&second, PRICE / 2).await, order);
    open_other_performance(&third, PRICE / 2).await;
    exchange(&first, order).await;
    settle(&first, order).await;

    roll_back(first, &second, START_MS + 1_000).await;
    second.submit(Command::ReopenSales).await;
    // Another buyer takes the seat of the exchange.
    let performance = OTHER_PERFORMANCE;
    let selection = Selection::Seats(vec![(0, 0)]);
    let secret = Secret(3);
    let hold = HoldRequest { performance, holder: Holder::Guest(2), selection, secret, options: None };
    second.submit(Command::Hold(hold)).await;
    assert_eq!(recover(&second, false).await, RecoveryOutcome::Refunded);
    cancel(&second, order, 1).await;
    send_refunds(&second, order).await;
    let expected = tickets_and_balance(&second, order);
    assert_eq!(expected.0, [Valid, Cancelled]);

    roll_back(second, &third, START_MS + 2_000).await;
    assert_eq!(recover(&third, true).await, RecoveryOutcome::Rebooked);
    assert_eq!(tickets_and_balance(&third, order), expected);
    assert!(!third.order(order).has_exchanges());
    third.close().await;
}

#[tokio::test]
async fn exchange_that_was_given_up_is_not_rebooked_for_a_later_payment() {
    let lost = new_stage().await;
    let stage = new_stage().await;
    let order = buy_before_exchange(&lost, PRICE / 2).await;
    assert_eq!(buy_before_exchange(&stage, PRICE / 2).await, order);
    let cheaper = exchange(&lost, order).await;
    settle(&lost, order).await;
    let back = exchange_into(&lost, cheaper, PERFORMANCE).await;
    settle(&lost, back).await;

    roll_back(lost, &stage, START_MS + 1_000).await;
    stage.submit(Command::ReopenSales).await;
    // Another buyer holds the seat of the first exchange until the operator has given that up.
    let performance = OTHER_PERFORMANCE;
    let selection = Selection::Seats(vec![(0, 0)]);
    let secret = Secret(3);
    let hold = HoldRequest { performance, holder: Holder::Guest(2), selection, secret, options: None };
    let Outcome::Held(held) = stage.submit(Command::Hold(hold)).await else { panic!("the seat is taken") };
    assert_eq!(recover(&stage, false).await, RecoveryOutcome::Refunded);
    stage.submit(Command::ReleaseHold { hold: held.hold, secret }).await;

    let resolve = |rebooks| stage.outbox.recover_payment("forgetful", IntentId::new("pi_1"), rebooks);
    assert!(matches!(resolve(true).await.unwrap(), RecoveryOutcome::Rejected(_)));
    assert_eq!(resolve(false).await.unwrap(), RecoveryOutcome::RefundedAtGateway);
    assert_eq!(tickets_and_balance(&stage, order), (vec![Valid, Valid], 2 * PRICE - PRICE / 2));
    assert!(stage.order(order).debts().is_empty());
    stage.close().await;
}

#[tokio::test]
async fn lost_exchange_is_not_rebooked_once_its_refund_was_repeated() {
    for is_repeated in [false, true] {
        let lost = new_stage().await;
        let stage = new_stage().await;
        let order = buy_before_exchange(&lost, 3 * PRICE).await;
        assert_eq!(buy_before_exchange(&stage, 3 * PRICE).await, order);
        let new = exchange(&lost, order).await;
        settle(&lost, new).await;
        // The refund draws on the exchange's payment.
        let refund =
            |order| Command::RefundOrder { order, amount: Some(PRICE), reason: String::new(), by: None };
        lost.submit(refund(new)).await;
        settle(&lost, new).await;

        roll_back(lost, &stage, START_MS + 1_000).await;
        stage.submit(Command::ReopenSales).await;
        if is_repeated {
            stage.submit(refund(order)).await;
            send_refunds(&stage, order).await;
        }
        let resolve = |rebooks| stage.outbox.recover_payment("forgetful", IntentId::new("pi_1"), rebooks);
        assert_eq!(resolve(true).await.unwrap() == RecoveryOutcome::Rebooked, !is_repeated);
        resolve(false).await.unwrap();
        // The buyer paid four times the price, and keeps either the old ticket or the new one.
        let refunded: i64 = stage.gateway.0.lock().refunds.iter().map(|refund| refund.amount.minor).sum();
        assert_eq!(refunded, if is_repeated { 3 * PRICE } else { PRICE });
        stage.close().await;
    }
}

#[tokio::test]
async fn cancellation_beside_a_lost_upgrade_is_refunded_once() {
    let lost = new_stage().await;
    let stage = new_stage().await;
    let order = buy_before_exchange(&lost, 3 * PRICE).await;
    assert_eq!(buy_before_exchange(&stage, 3 * PRICE).await, order);
    let new = exchange(&lost, order).await;
    settle(&lost, new).await;
    cancel(&lost, order, 1).await;
    settle(&lost, order).await;

    roll_back(lost, &stage, START_MS + 1_000).await;
    stage.submit(Command::ReopenSales).await;
    cancel(&stage, order, 1).await;
    send_refunds(&stage, order).await;
    let paid: Vec<i64> = stage.gateway.0.lock().refunds.iter().map(|refund| refund.amount.minor).collect();
    assert_eq!(paid, [PRICE]);
    assert_eq!(tickets_and_balance(&stage, order), (vec![Cancelled; 2], PRICE));
    assert_eq!(tickets_and_balance(&stage, new), (vec![Valid], 2 * PRICE));
    stage.close().await;
}

#[tokio::test]
async fn unknown_tickets_are_reported_if_the_outbox_books_the_refund_after_reopening() {
    let (stage, order) = restore_after(true, &[0]).await;
    stage.gateway.0.lock().metadata.clear();
    stage.submit(Command::ReopenSales).await;
    let tickets = vec![order.ticket(1)];
    let reason = String::new();
    let ground = CancellingParty::Seller;
    stage.submit(Command::CancelTickets { order, tickets, ground, reason, by: None }).await;
    stage.outbox.launch();
    let begun = std::time::Instant::now();
    while stage.order(order).has_pending_gateway_work()
        || !stage.outbox.awaits_ticket_review(&stage.order(order)).await.unwrap()
    {
        assert!(begun.elapsed() < Duration::from_secs(60), "{:?}", stage.order(order));
        tokio::time::sleep(Duration::from_millis(20)).await;
        stage.publish_stored_tasks();
    }
    assert_eq!(summarize(&reconcile(&stage).await), [(DiscrepancyKind::TicketsUnknown, false)]);
    stage.close().await;
}

#[tokio::test]
async fn lost_refund_that_never_reached_the_gateway_is_owed() {
    let (stage, order) = restore_after(true, &[0, 1]).await;
    stage.gateway.0.lock().refunds.remove(0);
    reconcile(&stage).await;
    assert_eq!(tickets_and_balance(&stage, order), (vec![Cancelled; 2], PRICE));
    let order = stage.order(order);
    assert_eq!(order.debts().iter().map(|debt| debt.amount).collect::<Vec<_>>(), [PRICE]);
    assert_eq!(order.balance(PostingAccount::Fees), 0);
    stage.close().await;
}

#[tokio::test]
async fn refunds_without_metadata_cancel_all_tickets_or_none() {
    for (tickets, expected) in
        [(&[0_u8][..], (vec![Valid; 2], PRICE)), (&[0, 1][..], (vec![Cancelled; 2], 0))]
    {
        let (stage, order) = restore_after(true, tickets).await;
        stage.gateway.0.lock().metadata.clear();
        let differences = reconcile(&stage).await.differences;
        let is_unclear = differences.iter().any(|found| found.kind == DiscrepancyKind::TicketsUnknown);
        assert_eq!(is_unclear, tickets.len() == 1);
        let repeated = is_unclear.then_some((DiscrepancyKind::TicketsUnknown, false));
        assert_eq!(summarize(&reconcile(&stage).await), repeated.as_slice());
        stage.submit(Command::ReopenSales).await;
        assert!(reconcile(&stage).await.differences.is_empty());
        assert_eq!(tickets_and_balance(&stage, order), expected);
        stage.close().await;
    }
}

#[tokio::test]
async fn lost_refund_after_a_partial_chargeback_is_not_requested_again() {
    // The comparison of paid orders also replays the decision on a dispute that the ledger has as open.
    for is_open_in_ledger in [false, true] {
        let (stage, order) = restore_with_dispute(DisputeStatus::Lost, 2 * PRICE - DISPUTED).await;
        let page = if is_open_in_ledger {
            let intent = "pi_0".to_owned();
            let name = "dp_0".to_owned();
            let act = GatewayRefundState::Disputed;
            stage.submit(Command::NoteAtGateway { order, intent, name, amount: DISPUTED, act }).await;
            stage.outbox.compare_paid_orders("forgetful", OrderId(0), true).await
        } else {
            reconcile(&stage).await
        };
        assert_eq!(summarize(&page), [(DiscrepancyKind::Disputed, true)]);
        assert!(reconcile(&stage).await.differences.is_empty());
        assert!(!stage.order(order).has_pending_gateway_work());
        assert_eq!(tickets_and_balance(&stage, order), (vec![Cancelled; 2], 0));
        stage.close().await;
    }
}

#[tokio::test]
async fn dispute_is_not_replayed_if_the_ledger_rejects_a_lost_refund() {
    let (stage, order) = restore_with_dispute(DisputeStatus::Lost, 3 * PRICE).await;
    assert_eq!(summarize(&reconcile(&stage).await), [(DiscrepancyKind::Disputed, false)]);
    assert!(stage.order(order).refunds.is_empty());
    stage.close().await;
}

#[tokio::test]
async fn replayed_dispute_reports_a_lost_refund_with_unknown_tickets() {
    let (stage, order) = restore_with_dispute(DisputeStatus::Open, PRICE).await;
    assert_eq!(summarize(&reconcile(&stage).await), [(DiscrepancyKind::TicketsUnknown, false)]);
    assert!(stage.order(order).has_gateway_entry("dp_0"));
    stage.close().await;
}

#[tokio::test]
async fn lost_payment_is_rebooked_without_its_refunded_ticket() {
    let (stage, order) = restore_after(false, &[0]).await;
    let listed = reconcile(&stage).await.lost_payments;
    let [LostPayment { purchase: Some(purchase), refunded: PRICE, .. }] = &listed[..] else {
        panic!("{listed:?}")
    };
    assert_eq!((purchase.buyer.email.as_str(), purchase.seats.len()), ("ann@example.org", 2));

    assert_eq!(recover(&stage, true).await, RecoveryOutcome::Rebooked);
    assert_eq!(recover(&stage, false).await, RecoveryOutcome::NotLost);
    assert_eq!(tickets_and_balance(&stage, order), (vec![Cancelled, Valid], PRICE));
    assert_eq!(stage.order(order).secret, Secret(1));
    assert!(reconcile(&stage).await.differences.is_empty());
    stage.close().await;
}

#[tokio::test]
async fn lost_payment_whose_seats_are_taken_can_only_be_refunded() {
    let (stage, order) = restore_after(false, &[0]).await;
    stage.submit(Command::ReopenSales).await;
    stage.buy_both_seats().await;
    assert!(matches!(recover(&stage, true).await, RecoveryOutcome::Rejected(_)));
    assert_eq!(recover(&stage, false).await, RecoveryOutcome::Refunded);
    settle(&stage, order).await;
    assert_eq!(tickets_and_balance(&stage, order), (vec![Cancelled; 2], 0));
    assert_eq!(stage.gateway.0.lock().refunds.len(), 2);
    stage.close().await;
}

#[tokio::test]
async fn lost_payment_without_metadata_is_refunded_once_at_the_gateway() {
    let (stage, _order) = restore_after(false, &[]).await;
    stage.gateway.0.lock().metadata.clear();
    assert_eq!(recover(&stage, true).await, RecoveryOutcome::SeatsUnknown);
    assert_eq!(recover(&stage, false).await, RecoveryOutcome::RefundedAtGateway);
    assert_eq!(recover(&stage, false).await, RecoveryOutcome::NotLost);
    assert!(reconcile(&stage).await.differences.is_empty());
    stage.close().await;
}

#[tokio::test]
async fn payment_with_the_tag_of_an_earlier_key_is_rebooked() {
    let (stage, _order) = restore_after(false, &[]).await;
    let [own, other] = ["cluster", "other"].map(|secret| gateway_metadata::cluster_tag(secret.as_bytes()));
    stage.gateway.0.lock().metadata.values_mut().for_each(|text| *text = text.replace(&own, &other));
    assert_eq!(reconcile(&stage).await.lost_payments.len(), 1);
    assert_eq!(recover(&stage, true).await, RecoveryOutcome::Rebooked);
    stage.close().await;
}

#[tokio::test]
async fn payment_of_an_unknown_cluster_is_reported_during_the_pause_and_never_refunded() {
    let (stage, order) = restore_after(false, &[]).await;
    let mut purchase = reconcile(&stage).await.lost_payments.remove(0).purchase.unwrap();
    purchase.performance.0 += 1 << 8;
    let foreign =
        gateway_metadata::add_tag(Some("other"), &gateway_metadata::encode_purchase(order, &purchase, None));
    stage.gateway.0.lock().metadata.values_mut().for_each(|text| text.clone_from(&foreign));
    let page = reconcile(&stage).await;
    assert_eq!((summarize(&page), page.lost_payments.len()), (vec![(DiscrepancyKind::Paid, false)], 0));
    stage.submit(Command::ReopenSales).await;
    assert!(reconcile(&stage).await.differences.is_empty());
    assert_eq!(recover(&stage, false).await, RecoveryOutcome::NotLost);
    assert!(stage.gateway.0.lock().refunds.is_empty());
    stage.close().await;
}

#[tokio::test]
async fn unlinked_account_is_compared_or_reported_as_inaccessible() {
    let lost = new_stage().await;
    let stage = new_stage().await;
    let order = connected_accounts::buy(&lost, 0, "acct_ann").await;
    settle(&lost, order).await;
    let account = Arc::clone(&lost.gateway.0.lock().accounts["acct_ann"]);
    stage.gateway.0.lock().accounts.insert("acct_ann".to_owned(), Arc::clone(&account));
    lost.close().await;
    // The performance was lost together with the link.
    for text in account.0.lock().metadata.values_mut() {
        let encoded = gateway_metadata::strip_tag(None, text).0;
        let mut purchase = gateway_metadata::decode_purchase(order, encoded, None).unwrap();
        purchase.performance.0 += 1 << 8;
        *text = gateway_metadata::encode_purchase(order, &purchase, None);
    }
    let follow = async |page: &ReconciliationPage| {
        stage.outbox.reconcile("forgetful", Timestamp::UNIX_EPOCH, page.next.clone(), true).await.unwrap()
    };
    let first = reconcile(&stage).await;
    let listing = follow(&first).await;
    assert_eq!(follow(&listing).await.lost_payments[0].order, order);

    account.0.lock().lookup_error = Some("account_invalid");
    assert_eq!(follow(&listing).await.failed_accounts, ["acct_ann"]);
    stage.gateway.0.lock().lookup_error = Some("permission_denied");
    assert_eq!((listing.unreadable.len(), follow(&first).await.unreadable.len()), (0, 1));
    stage.close().await;
}

#[tokio::test]
async fn polling_records_a_missed_dispute_once_and_only_after_sales_reopen() {
    let (stage, order) = restore_with_dispute(DisputeStatus::Open, 100).await;
    let poll = async || {
        let mut result = missed_events::PollResult::default();
        stage.outbox.record_missed_events(OPERATOR, Timestamp::UNIX_EPOCH, &mut result).await.unwrap();
        (result.has_missed, result.is_incomplete)
    };
    assert_eq!(poll().await, (false, true));
    assert!(!stage.order(order).has_gateway_entry("dp_0"));

    stage.submit(Command::ReopenSales).await;
    assert_eq!(poll().await, (true, false));
    assert!(stage.order(order).has_gateway_entry("dp_0"));
    assert!(!stage.order(order).has_gateway_entry("re_lost"));
    assert_eq!(poll().await, (false, false));
    stage.close().await;
}
