//! Orders that existed only on a diverged replica either get their seats or are refunded.

use marquee_ledger::command::BuyerChange;
use marquee_ledger::operations::migration::OrderImport;
use marquee_ledger::orders::order::{Order, OrderStatus, RefundStatus};
use marquee_ledger::reports::sales_totals::UtcOffsets;
use marquee_ledger::{Command, OrderId, Outcome, Refusal};

use crate::fixture::{self, FirstLevel, HALL, PERFORMANCE, TestLedger};

fn ledger_on_sale() -> TestLedger {
    let mut stage = TestLedger::new();
    let layout = fixture::parse_layout("..........");
    stage.apply_command(Command::DefineLayout { hall: HALL, version: 1, layout }).unwrap();
    stage
        .apply_command(Command::OpenPerformance { performance: PERFORMANCE, terms: fixture::default_terms() })
        .unwrap();
    stage
}

fn buy(stage: &mut TestLedger, who: &str, seats: &[u32], is_paid: bool) -> Order {
    let hold = fixture::hold_seats(who, seats);
    let buyer = fixture::guest_buyer(who);
    let bought = stage.apply_command(Command::Buy { hold, buyer, payment: fixture::sandbox_payment() });
    let Ok(Outcome::Ordered { order, .. }) = bought else { panic!("{bought:?}") };
    if is_paid {
        stage.apply_command(fixture::capture_command(order, 1_000 * seats.len() as i64)).unwrap();
    }
    read_order(stage, order)
}

fn read_order(stage: &TestLedger, order: OrderId) -> Order {
    stage.read(|reader| reader.order(order)).unwrap().unwrap()
}

fn restore_order(stage: &mut TestLedger, order: &Order) -> Result<Order, Refusal> {
    let lost = OrderImport { order: order.clone(), layout_version: 1, keeps_day: true };
    let done = stage.apply_command(Command::Restore(Box::new(lost)))?;
    stage.audit();
    let Outcome::Ordered { order, .. } = done else { panic!("{done:?}") };
    Ok(read_order(stage, order))
}

#[test]
fn order_progress_matches_the_fully_decoded_order() {
    let mut stage = ledger_on_sale();
    for (seat, is_paid) in [(0, false), (9, true)] {
        let order = buy(&mut stage, "ann", &[seat], is_paid);
        let progress = stage.read(|reader| reader.order_progress(order.id)).unwrap();
        assert_eq!(progress, Some((order.status, order.payment)));
    }
}

#[test]
fn paid_order_gets_its_seats_if_they_are_free() {
    let mut diverged = ledger_on_sale();
    let mut right = ledger_on_sale();
    let ann = buy(&mut diverged, "ann", &[3, 4], true);
    let restored = restore_order(&mut right, &ann).unwrap();
    assert_eq!((restored.id, restored.status), (ann.id, OrderStatus::Booked));
    assert_eq!(restored.tickets, ann.tickets, "the ticket codes remain valid");
    assert_eq!(restore_order(&mut right, &ann), Err(Refusal::AlreadyExists), "once");
}

#[test]
fn order_with_a_changed_buyer_is_not_restored_twice() {
    let mut diverged = ledger_on_sale();
    let mut right = ledger_on_sale();
    let ann = buy(&mut diverged, "ann", &[3], true);
    buy(&mut right, "ann", &[3], true);
    for who in ["bob", "cid"] {
        let change = BuyerChange {
            order: ann.id,
            buyer: fixture::guest_buyer(who),
            secret: fixture::secret_for(who),
            reason: String::new(),
            by: None,
            kind: None,
        };
        right.apply_command(Command::ChangeBuyer(change)).unwrap();
        assert_eq!(read_order(&right, ann.id).secret, fixture::secret_for(who));
        assert_eq!(restore_order(&mut right, &ann), Err(Refusal::AlreadyExists), "{who}");
    }
    let renamed = read_order(&right, ann.id);
    let restored = restore_order(&mut ledger_on_sale(), &renamed).unwrap();
    assert!(restored.remarks().eq(renamed.remarks()), "audit remarks are restored with the order");
}

#[test]
fn paid_order_is_refunded_if_its_seats_are_taken() {
    let mut diverged = ledger_on_sale();
    let mut right = ledger_on_sale();
    let ann = buy(&mut diverged, "ann", &[3, 4], true);
    // Another buyer has the same order id and one of the same seats.
    let bob = buy(&mut right, "bob", &[4], true);
    assert_eq!(ann.id, bob.id);
    let restored = restore_order(&mut right, &ann).unwrap();
    assert_ne!(restored.id, bob.id);
    assert_eq!(restored.status, OrderStatus::Unfulfilled);
    assert_eq!((restored.refunds[0].amount, &restored.refunds[0].status), (2_000, &RefundStatus::Requested));
    assert_eq!(read_order(&right, bob.id), bob, "the order that has the seat is unchanged");
}

#[test]
fn unpaid_order_is_not_charged_but_accepts_a_late_payment() {
    let mut diverged = ledger_on_sale();
    let mut right = ledger_on_sale();
    let ann = buy(&mut diverged, "ann", &[0], false);
    let restored = restore_order(&mut right, &ann).unwrap();
    assert_eq!((restored.status, restored.charge_task), (OrderStatus::Expired, None));
    right.apply_command(fixture::capture_command(restored.id, 1_000)).unwrap();
    assert_eq!(read_order(&right, restored.id).status, OrderStatus::Booked);
    right.audit();
}

#[test]
fn restored_order_counts_on_the_day_it_was_paid() {
    let _level = FirstLevel::enter();
    const DAY_MS: u64 = 24 * 3_600_000;
    for (keeps_day, sold_on) in [(true, 0), (false, 2)] {
        let mut diverged = ledger_on_sale();
        let mut right = ledger_on_sale();
        let ann = buy(&mut diverged, "ann", &[3, 4], true);
        let first = (right.now_ms / DAY_MS) as u32;
        let clock = UtcOffsets::default();
        right.apply_command(Command::CountTurnover { performance: PERFORMANCE, clock, limit: 10 }).unwrap();
        right.now_ms += 2 * DAY_MS;
        let lost = OrderImport { order: ann, layout_version: 1, keeps_day };
        right.apply_command(Command::Restore(Box::new(lost))).unwrap();
        right.audit();
        let turnover = right.read(|reader| reader.sales_totals(PERFORMANCE)).unwrap().unwrap();
        let days = turnover.sales.values().flat_map(|sales| &sales.days);
        let days: Vec<_> = days.map(|(day, sold)| (day - first, sold.sold)).collect();
        assert_eq!(days, [(sold_on, 2_000)], "without keeps_day, the sale counts on the day of the restore");
    }
}
