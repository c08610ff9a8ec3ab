//! Tests of reconciling orders that a release below feature level 9 left wrong.

use futures_util::future::BoxFuture;
use marquee_cluster::rpc::RpcRequest;
use marquee_cluster::rpc::handlers::handle_query;
use marquee_cluster::rpc::leader_client::{LocalHandler, RpcResponse};
use marquee_ledger::command::PaymentResult;
use marquee_ledger::orders::order;
use marquee_ledger::orders::order::GatewayRefundState;
use marquee_ledger::payments::debts::LegacyFault;
use marquee_ledger::payments::debts::LegacyFault::{
    ChargebackKeepsSeats, FailedRefundNotOwed, RefundedAndChargedBack,
};
use marquee_payments::{Dispute, DisputeId, DisputeStatus};
use marquee_replication::GroupId;
use marquee_state::levels;

use super::*;
use crate::payments::charges::to_gateway_money;

type Stage = OutboxFixture<NonIdempotentGateway>;

/// Answers queries for a group's leader from the local replica.
pub(super) struct LocalLeader(pub(super) Replica);

impl LocalHandler for LocalLeader {
    fn is_home(&self, _group: GroupId) -> bool {
        true
    }

    fn run(&self, _group: GroupId, request: RpcRequest) -> BoxFuture<'_, RpcResponse> {
        let RpcRequest::Query(query) = request else { panic!("{request:?}") };
        async { handle_query(Some(&self.0), query).await.into() }.boxed()
    }
}

/// At feature level 8, buys two tickets and cancels one, whose refund ends with `result`.
async fn refund_at_level_8(result: Result<(), String>) -> (Stage, OrderId) {
    let stage = Stage::at_first_level().await;
    let replica = &stage.replica;
    replica.context().home_client.set_local_handler(Arc::new(LocalLeader(replica.clone())));
    let raise = levels::raise_level_command(replica.initial_limits()).encode();
    _ = replica.group().raise_level(levels::COUNTER_SALES, raise).await.unwrap();

    let order = stage.buy_both_seats().await;
    let amount = to_gateway_money(Money { amount: 2 * PRICE, currency: stage.order(order).currency });
    let id = IntentId::new("pi_0");
    let status = IntentStatus::Succeeded;
    stage.gateway.0.lock().charges.push(Intent { id, order: order.to_string(), amount, status });
    let captured = PaymentResult::Captured { intent: "pi_0".to_owned(), amount: 2 * PRICE };
    stage.submit(Command::SettlePayment { order, result: captured }).await;
    let tickets = vec![order.ticket(0)];
    let reason = "ill".to_owned();
    let ground = CancellingParty::Seller;
    stage.submit(Command::CancelTickets { order, tickets, ground, reason, by: None }).await;
    stage.submit(Command::SettleRefund { order, refund: order::RefundId(0), result }).await;
    (stage, order)
}

/// Reconciles all pages after the gateway's events. Returns each legacy fault and whether it was repaired.
async fn reconcile(stage: &Stage, repairs: bool) -> Vec<(LegacyFault, bool)> {
    let mut next = Some(marquee_payments::EventId::new(OrderId(0).to_string()));
    let mut faults = Vec::new();
    while next.is_some() {
        let page = stage.outbox.reconcile("forgetful", Timestamp::UNIX_EPOCH, next, repairs).await.unwrap();
        assert_eq!(page.unread, 0, "{page:?}");
        faults.extend(page.legacy_faults.iter().map(|found| (found.fault, found.is_repaired)));
        next = page.next;
    }
    faults
}

#[tokio::test]
async fn reconciliation_corrects_a_capped_chargeback() {
    let (stage, order) = refund_at_level_8(Ok(())).await;
    let intent = "pi_0".to_owned();
    let name = "dp_0".to_owned();
    let act = GatewayRefundState::DisputeLost;
    stage.submit(Command::NoteAtGateway { order, intent, name, amount: 2 * PRICE, act }).await;
    let Intent { id: intent, amount, .. } = stage.gateway.0.lock().charges[0].clone();
    let lost = Dispute { id: DisputeId::new("dp_0"), intent, amount, status: DisputeStatus::Lost };
    stage.gateway.0.lock().dispute = Some(lost);
    stage.replica.raise_feature_level().await.unwrap();
    let chargeback_and_tickets = || {
        let stored = stage.order(order);
        let valid = stored.valid_tickets().count();
        (stored.refunds[1].amount, valid)
    };

    let planned = reconcile(&stage, false).await;
    assert_eq!(planned, [(ChargebackKeepsSeats, false), (RefundedAndChargedBack, false)]);
    assert_eq!(chargeback_and_tickets(), (PRICE, 1));

    let repaired = reconcile(&stage, true).await;
    assert_eq!(repaired, [(ChargebackKeepsSeats, true), (RefundedAndChargedBack, true)]);
    assert_eq!(chargeback_and_tickets(), (2 * PRICE, 0));
    assert_eq!(stage.order(order).refundable(), -PRICE, "the buyer was repaid twice for one ticket");
    assert!(reconcile(&stage, true).await.is_empty());
    stage.close().await;
}

#[tokio::test]
async fn failed_refund_is_listed_from_the_upgrade_until_it_is_settled() {
    use marquee_ledger::payments::debts::{DebtAction, DebtSettlement};

    let (stage, order) = refund_at_level_8(Err("expired_card".to_owned())).await;
    stage.replica.raise_feature_level().await.unwrap();
    assert_eq!(reconcile(&stage, true).await, [(FailedRefundNotOwed, false)]);

    let action = DebtAction::PaidOtherwise(order::RefundId(0));
    let reason = "Bank transfer".to_owned();
    let by = marquee_ledger::AccountId(1);
    stage.submit(Command::SettleDebt(DebtSettlement { order, action, reason, by })).await;
    assert!(reconcile(&stage, true).await.is_empty());
    stage.close().await;
}
