//! Tests of payment and refund results that arrive around a rollback.

use futures_util::future::BoxFuture;
use marquee_cluster::rpc::RpcRequest;
use marquee_cluster::rpc::handlers::handle_command;
use marquee_cluster::rpc::leader_client::{LocalHandler, RpcResponse};
use marquee_ledger::command::PaymentResult;
use marquee_ledger::recovery::rollback::RollbackCause;
use marquee_payments::EventKind;
use marquee_replication::{GroupId, NodeId};
use marquee_state::directory::{self, GroupKind, GroupRecord, Placement};

use super::*;

type Stage = OutboxFixture<NonIdempotentGateway>;

/// Applies forwarded commands to a box office's replica.
struct BoxOffice(Replica);

impl LocalHandler for BoxOffice {
    fn is_home(&self, _group: GroupId) -> bool {
        true
    }

    fn run(&self, _group: GroupId, request: RpcRequest) -> BoxFuture<'_, RpcResponse> {
        let RpcRequest::Command(command) = request else { panic!("{request:?}") };
        async { handle_command(Some(&self.0), command).await.into() }.boxed()
    }
}

#[tokio::test]
async fn a_capture_that_only_the_box_office_got_is_recorded_from_the_cutover_on() {
    let office = Stage::new().await;
    let successor = Stage::new().await;
    let order = office.buy_both_seats().await;
    assert_eq!(successor.buy_both_seats().await, order);
    let context = successor.replica.context();
    let id = GroupId(4);
    let preferred = NodeId(4);
    context.home_client.set_local_handler(Arc::new(BoxOffice(office.replica.clone())));
    context.views.apply_changes(&[
        directory::Change::Group(Arc::new(GroupRecord {
            id,
            kind: GroupKind::Solo,
            preferred,
            replicas: vec![preferred],
        })),
        directory::Change::Placement(Placement::initial(VENUE, id)),
    ]);
    let capture = PaymentResult::Captured { intent: "pi_0".to_owned(), amount: 2 * PRICE };
    successor.outbox.settle_payment(order, capture.clone()).await;
    assert_eq!(office.order(order).status, OrderStatus::Booked);
    assert_eq!(successor.order(order).status, OrderStatus::AwaitingPayment);

    // Like a cutover, these steps make the successor the owner at an epoch that the directory lacks.
    for act in [MigrationAction::Prepare, MigrationAction::Stay] {
        let step = Command::Transfer(Box::new(MigrationStep { venue: VENUE, epoch: 1, act }));
        let answer = successor.replica.submit_ledger_to_group(successor.replica.id(), step).await;
        answer.unwrap().result.unwrap();
    }
    successor.outbox.settle_payment(order, capture).await;
    assert_eq!(successor.order(order).status, OrderStatus::Booked);
    office.close().await;
    successor.close().await;
}

#[tokio::test(start_paused = true)]
async fn event_of_a_lost_refund_does_not_settle_a_new_one() {
    let stage = OutboxFixture::<NonIdempotentGateway>::new().await;
    let order = stage.buy_both_seats().await;
    stage.outbox.launch();
    stage.await_order(order, |order| order.status == OrderStatus::Booked).await;
    stage.submit(Command::RecordRollback { cause: RollbackCause::Recovery, clock_ms: START_MS }).await;
    stage.submit(Command::ReopenSales).await;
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
