//! Gateway-initiated refunds and disputes are recorded exactly once, even if events are duplicated, late or
//! reordered.

use marquee_ledger::orders::order::{GatewayRefundState, Order, OrderStatus, RefundId};
use marquee_ledger::reports::sales_totals::UtcOffsets;
use marquee_ledger::{Command, OrderId, Outcome, Refusal};

use crate::fixture::{self, FirstLevel, HALL, PERFORMANCE, TestLedger};

/// Orders two seats for 20.00 and captures the payment if `is_paid`.
fn ledger_with_order(is_paid: bool) -> (TestLedger, OrderId) {
    let mut stage = TestLedger::new();
    let layout = fixture::parse_layout("....");
    stage.apply_command(Command::DefineLayout { hall: HALL, version: 1, layout }).unwrap();
    stage
        .apply_command(Command::OpenPerformance { performance: PERFORMANCE, terms: fixture::default_terms() })
        .unwrap();
    let hold = fixture::hold_seats("ann", &[0, 1]);
    let buyer = fixture::guest_buyer("ann");
    let bought = stage.apply_command(Command::Buy { hold, buyer, payment: fixture::sandbox_payment() });
    let Ok(Outcome::Ordered { order, .. }) = bought else { panic!("{bought:?}") };
    if is_paid {
        stage.apply_command(fixture::capture_command(order, 2_000)).unwrap();
    }
    (stage, order)
}

fn read_order(stage: &TestLedger, order: OrderId) -> Order {
    stage.read(|reader| reader.order(order)).unwrap().unwrap()
}

fn record_gateway_update(
    stage: &mut TestLedger,
    order: OrderId,
    name: &str,
    amount: i64,
    act: GatewayRefundState,
) -> Result<Outcome, Refusal> {
    let intent = read_order(stage, order).intent.unwrap_or_default();
    let name = name.to_owned();
    let done = stage.apply_command(Command::NoteAtGateway { order, intent, name, amount, act });
    stage.audit();
    done
}

#[test]
fn every_event_sequence_ends_in_the_gateways_state() {
    let _level = FirstLevel::enter();
    use marquee_ledger::orders::order::GatewayRefundState::{
        DisputeLost, DisputeWon, Disputed, RefundFailed, Refunded,
    };
    for (news, refunded, is_blocked) in [
        (&[Refunded][..], 500, false),
        (&[Refunded, Refunded], 500, false),
        (&[Refunded, RefundFailed, Refunded], 0, false),
        (&[RefundFailed, Refunded], 0, false),
        (&[Disputed], 0, true),
        (&[Disputed, DisputeWon, Disputed], 0, false),
        (&[DisputeWon, Disputed], 0, false),
        (&[Disputed, DisputeLost, DisputeWon], 500, true),
        (&[DisputeLost, Disputed, DisputeLost], 500, true),
    ] {
        let (mut stage, order) = ledger_with_order(true);
        for act in news {
            record_gateway_update(&mut stage, order, "x1", 500, *act).unwrap();
        }
        let order = read_order(&stage, order);
        let settled = order.refunds.iter().filter(|refund| refund.status.is_refunded());
        assert_eq!(settled.map(|refund| refund.amount).sum::<i64>(), refunded, "{news:?}");
        assert_eq!((order.is_blocked(), order.status), (is_blocked, OrderStatus::Booked), "{news:?}");
        assert_eq!(order.refundable(), 2_000 - refunded, "{news:?}");
    }
}

#[test]
fn gateway_refund_racing_with_a_local_refund_keeps_the_order_balanced() {
    let (mut stage, order) = ledger_with_order(true);
    let all = Command::RefundOrder { order, amount: None, reason: "sorry".to_owned(), by: None };
    stage.apply_command(all).unwrap();
    record_gateway_update(&mut stage, order, "re_1", 2_000, GatewayRefundState::Refunded).unwrap();
    let refund = RefundId(0);
    let result = Err("nothing is left".to_owned());
    stage.apply_command(Command::SettleRefund { order, refund, result }).unwrap();
    stage.audit();
    assert_eq!(read_order(&stage, order).refundable(), 0);
}

#[test]
fn chargeback_is_capped_at_the_order_balance() {
    let _level = FirstLevel::enter();
    let (mut stage, order) = ledger_with_order(true);
    record_gateway_update(&mut stage, order, "re_1", 500, GatewayRefundState::Refunded).unwrap();
    record_gateway_update(&mut stage, order, "dp_1", 2_100, GatewayRefundState::DisputeLost).unwrap();
    let known = read_order(&stage, order);
    assert_eq!((known.refundable(), known.refunds[1].amount, known.is_charged_back()), (0, 1_500, true));
}

#[test]
fn lost_dispute_counts_on_the_day_it_was_lost() {
    let _level = FirstLevel::enter();
    const DAY_MS: u64 = 24 * 3_600_000;
    let (mut stage, order) = ledger_with_order(true);
    let first = (stage.now_ms / DAY_MS) as u32;
    let clock = UtcOffsets::default();
    stage.apply_command(Command::CountTurnover { performance: PERFORMANCE, clock, limit: 10 }).unwrap();
    record_gateway_update(&mut stage, order, "dp_1", 500, GatewayRefundState::Disputed).unwrap();
    stage.now_ms += 3 * DAY_MS;
    record_gateway_update(&mut stage, order, "dp_1", 500, GatewayRefundState::DisputeLost).unwrap();
    let turnover = stage.read(|reader| reader.sales_totals(PERFORMANCE)).unwrap().unwrap();
    let sales = &turnover.sales[&"USD".parse().unwrap()];
    let refunded = sales.days.iter().map(|(day, sales)| (day - first, sales.refunded));
    assert_eq!(refunded.collect::<Vec<_>>(), [(0, 0), (3, 500)]);
    assert_eq!(sales.types.len(), 0, "charged-back tickets are not counted as valid");
}

#[test]
fn event_for_a_different_payment_is_rejected() {
    let (mut stage, order) = ledger_with_order(true);
    let intent = "another".to_owned();
    let name = "dp_1".to_owned();
    let reported =
        Command::NoteAtGateway { order, intent, name, amount: 500, act: GatewayRefundState::Disputed };
    assert_eq!(stage.apply_command(reported), Err(Refusal::AmountMismatch));
}

#[test]
fn event_for_an_unpaid_order_or_zero_amount_is_rejected() {
    let (mut stage, order) = ledger_with_order(false);
    assert_eq!(
        record_gateway_update(&mut stage, order, "x1", 500, GatewayRefundState::Refunded),
        Err(Refusal::AmountMismatch)
    );
    let (mut stage, order) = ledger_with_order(true);
    assert_eq!(
        record_gateway_update(&mut stage, order, "x1", 0, GatewayRefundState::Disputed),
        Err(Refusal::AmountMismatch)
    );
}
