//! Tests of two sellers with connected accounts.

use marquee_ledger::payments::connected_charge::ConnectedCharge;
use marquee_payments::EventKind;

use super::*;
use crate::recovery::lost_payments::RecoveryOutcome;

type Fixture = OutboxFixture<NonIdempotentGateway>;

const ANN: &str = "acct_ann";
const BOB: &str = "acct_bob";

/// Returns the command that buys a seat on a connected account, with a fee of 2.5 % plus 30.
fn buy_command(seat: u8, account: &str) -> Command {
    let selection = Selection::Seats(vec![(seat.into(), 0)]);
    let hold = HoldRequest {
        performance: PERFORMANCE,
        holder: Holder::Guest(seat.into()),
        selection,
        secret: Secret(1),
        options: None,
    };
    let connected =
        ConnectedCharge { account: account.to_owned(), basis_points: 250, fixed: 30, step: 1, fee: 0 };
    let payment = PaymentChoice {
        gateway: "forgetful".to_owned(),
        method: "card".to_owned(),
        return_url: String::new(),
        seller: String::new(),
        connected: Some(Box::new(connected)),
        marketing: None,
        checkout: None,
    };
    Command::Buy { hold, buyer: Buyer { email: "ann@example.org".to_owned(), ..Buyer::default() }, payment }
}

pub(super) async fn buy(stage: &Fixture, seat: u8, account: &str) -> OrderId {
    let bought = stage.submit(buy_command(seat, account)).await;
    let Outcome::Ordered { order, .. } = bought else { panic!("{bought:?}") };
    order
}

fn account(stage: &Fixture, id: &str) -> Arc<NonIdempotentGateway> {
    Arc::clone(stage.gateway.0.lock().accounts.entry(id.to_owned()).or_default())
}

/// Adds a captured payment that names `order` to an account, and returns its event.
fn add_payment(gateway: &NonIdempotentGateway, order: OrderId) -> GatewayEvent {
    let intent = IntentId::new("pi_0");
    let status = IntentStatus::Succeeded;
    let amount = marquee_payments::Money { minor: PRICE, currency: "EUR".to_owned() };
    let payment = Intent { id: intent.clone(), order: order.to_string(), amount, status: status.clone() };
    gateway.0.lock().charges.push(payment);
    let id = marquee_payments::EventId::new("evt");
    GatewayEvent { id, intent, order: Some(order.to_string()), kind: EventKind::Intent(status) }
}

#[tokio::test(start_paused = true)]
async fn refund_uses_the_account_of_its_charge_after_the_seller_changed_accounts() {
    let stage = Fixture::new().await;
    let first = buy(&stage, 0, ANN).await;
    let second = buy(&stage, 1, BOB).await;
    stage.outbox.launch();
    for order in [first, second] {
        stage.await_order(order, |order| order.status == OrderStatus::Booked).await;
    }
    let ann = account(&stage, ANN);
    let bob = account(&stage, BOB);
    assert_eq!(ann.0.lock().fee_minor, 155);
    ann.0.lock().is_solvent = true;
    let tickets = vec![first.ticket(0)];
    let reason = "ill".to_owned();
    let ground = CancellingParty::Seller;
    stage.submit(Command::CancelTickets { order: first, tickets, ground, reason, by: None }).await;
    stage.restart_at(START_MS).await;
    let refunded = stage.await_order(first, |order| order.refunds[0].status == Returned::Settled).await;
    assert_eq!(refunded.refunded_platform_fee(), 155);
    let counts = [&ann, &bob, &stage.gateway].map(|gateway| {
        let book = gateway.0.lock();
        (book.charges.len(), book.refunds.len())
    });
    assert_eq!(counts, [(1, 1), (1, 0), (0, 0)]);
    stage.close().await;
}

#[tokio::test(start_paused = true)]
async fn events_count_only_from_the_account_of_the_order() {
    let stage = Fixture::new().await;
    let order = buy(&stage, 0, ANN).await;
    let before = stage.order(order);
    for (id, gateway) in [(Some(BOB), account(&stage, BOB)), (None, Arc::clone(&stage.gateway))] {
        let merchant = Merchant { account: id, ..OPERATOR };
        let paid = add_payment(&gateway, order);
        let refund = Refund {
            id: RefundId::new("re_0"),
            intent: paid.intent.clone(),
            key: None,
            amount: marquee_payments::Money { minor: PRICE, currency: "EUR".to_owned() },
            status: RefundStatus::Succeeded,
        };
        gateway.0.lock().refunds.push(refund.clone());
        gateway.0.lock().is_solvent = true;
        let refunded = GatewayEvent { kind: EventKind::Refund(refund), ..paid.clone() };
        for event in [paid, refunded] {
            assert!(stage.outbox.handle_webhook_event(merchant, event).await);
        }
    }
    let page = stage.outbox.reconcile("forgetful", Timestamp::UNIX_EPOCH, None, true).await.unwrap();
    assert_eq!((page.events, page.differences.len()), (2, 0));
    assert_eq!(stage.order(order), before);

    let paid = add_payment(&account(&stage, ANN), order);
    assert!(stage.outbox.handle_webhook_event(Merchant { account: Some(ANN), ..OPERATOR }, paid).await);
    assert_eq!(stage.order(order).status, OrderStatus::Booked);
    stage.close().await;
}

#[tokio::test(start_paused = true)]
async fn made_up_payment_on_a_connected_account_is_not_recovered() {
    let stage = Fixture::new().await;
    let bob = account(&stage, BOB);
    let intent = add_payment(&bob, OrderId::from_parts(START_MS, VENUE, 99)).intent;
    let outcome = stage.outbox.recover_account_payment("forgetful", Some(BOB), intent, false).await;
    assert_eq!(outcome.unwrap(), RecoveryOutcome::NotLost);
    assert!(bob.0.lock().refunds.is_empty());
    stage.close().await;
}

#[tokio::test(start_paused = true)]
async fn order_is_rejected_rather_than_placed_on_the_operators_account() {
    let stage = Fixture::new().await;
    let answer = stage.replica.submit_ledger(Request { key: None, command: buy_command(0, "") }).await;
    assert!(matches!(answer.unwrap().result, Err(Refusal::Invalid(_))));
    stage.close().await;
}
