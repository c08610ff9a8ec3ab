//! Orders that existed only on a diverged replica either get their seats or are refunded.

use marquee_ledger::command::BuyerChange;
use marquee_ledger::migration::Adoption;
use marquee_ledger::order::{Order, OrderStatus, RefundStatus};
use marquee_ledger::turnover::Clock;
use marquee_ledger::{Command, OrderId, Outcome, Refusal};

use crate::stage::{self, HALL, PERFORMANCE, Stage};

fn selling() -> Stage {
    let mut stage = Stage::new();
    let layout = stage::hall("..........");
    stage.command(Command::DefineLayout { hall: HALL, version: 1, layout }).unwrap();
    stage.command(Command::OpenPerformance { performance: PERFORMANCE, terms: stage::terms() }).unwrap();
    stage
}

fn buy(stage: &mut Stage, who: &str, seats: &[u32], is_paid: bool) -> Order {
    let (hold, buyer) = (stage::hold_seats(who, seats), stage::buyer(who));
    let bought = stage.command(Command::Buy { hold, buyer, payment: stage::choice() });
    let Ok(Outcome::Ordered { order, .. }) = bought else { panic!("{bought:?}") };
    if is_paid {
        stage.command(stage::captured(order, 1_000 * seats.len() as i64)).unwrap();
    }
    read(stage, order)
}

fn read(stage: &Stage, order: OrderId) -> Order {
    stage.read(|reader| reader.order(order)).unwrap().unwrap()
}

fn restore(stage: &mut Stage, order: &Order) -> Result<Order, Refusal> {
    let lost = Adoption { order: order.clone(), layout_version: 1, keeps_day: true };
    let done = stage.command(Command::Restore(Box::new(lost)))?;
    stage.audit();
    let Outcome::Ordered { order, .. } = done else { panic!("{done:?}") };
    Ok(read(stage, order))
}

#[test]
fn paid_order_gets_its_seats_if_they_are_free() {
    let (mut parted, mut right) = (selling(), selling());
    let ann = buy(&mut parted, "ann", &[3, 4], true);
    let restored = restore(&mut right, &ann).unwrap();
    assert_eq!((restored.id, restored.status), (ann.id, OrderStatus::Booked));
    assert_eq!(restored.tickets, ann.tickets, "the ticket codes remain valid");
    assert_eq!(restore(&mut right, &ann), Err(Refusal::AlreadyExists), "once");
}

#[test]
fn order_with_a_changed_buyer_is_not_restored_twice() {
    let (mut parted, mut right) = (selling(), selling());
    let ann = buy(&mut parted, "ann", &[3], true);
    buy(&mut right, "ann", &[3], true);
    for who in ["bob", "cid"] {
        let change = BuyerChange {
            order: ann.id,
            buyer: stage::buyer(who),
            secret: stage::secret(who),
            reason: String::new(),
            by: None,
        };
        right.command(Command::ChangeBuyer(change)).unwrap();
        assert_eq!(read(&right, ann.id).secret, stage::secret(who));
        assert_eq!(restore(&mut right, &ann), Err(Refusal::AlreadyExists), "{who}");
    }
    let renamed = read(&right, ann.id);
    let restored = restore(&mut selling(), &renamed).unwrap();
    assert!(restored.remarks().eq(renamed.remarks()), "audit remarks are restored with the order");
}

#[test]
fn paid_order_is_refunded_if_its_seats_are_taken() {
    let (mut parted, mut right) = (selling(), selling());
    let ann = buy(&mut parted, "ann", &[3, 4], true);
    // Another buyer has the same order id and one of the same seats.
    let bob = buy(&mut right, "bob", &[4], true);
    assert_eq!(ann.id, bob.id);
    let restored = restore(&mut right, &ann).unwrap();
    assert_ne!(restored.id, bob.id);
    assert_eq!(restored.status, OrderStatus::Unfulfilled);
    assert_eq!((restored.refunds[0].amount, &restored.refunds[0].status), (2_000, &RefundStatus::Requested));
    assert_eq!(read(&right, bob.id), bob, "the order that has the seat is unchanged");
}

#[test]
fn unpaid_order_is_not_charged_but_accepts_a_late_payment() {
    let (mut parted, mut right) = (selling(), selling());
    let ann = buy(&mut parted, "ann", &[0], false);
    let restored = restore(&mut right, &ann).unwrap();
    assert_eq!((restored.status, restored.charge_task), (OrderStatus::Lapsed, None));
    right.command(stage::captured(restored.id, 1_000)).unwrap();
    assert_eq!(read(&right, restored.id).status, OrderStatus::Booked);
    right.audit();
}

#[test]
fn restored_order_counts_on_the_day_it_was_paid() {
    const DAY_MS: u64 = 24 * 3_600_000;
    for (keeps_day, sold_on) in [(true, 0), (false, 2)] {
        let (mut parted, mut right) = (selling(), selling());
        let ann = buy(&mut parted, "ann", &[3, 4], true);
        let first = (right.now_ms / DAY_MS) as u32;
        let clock = Clock::default();
        right.command(Command::CountTurnover { performance: PERFORMANCE, clock, limit: 10 }).unwrap();
        right.now_ms += 2 * DAY_MS;
        let lost = Adoption { order: ann, layout_version: 1, keeps_day };
        right.command(Command::Restore(Box::new(lost))).unwrap();
        right.audit();
        let turnover = right.read(|reader| reader.turnover(PERFORMANCE)).unwrap().unwrap();
        let days = turnover.sales.values().flat_map(|sales| &sales.days);
        let days: Vec<_> = days.map(|(day, sold)| (day - first, sold.sold)).collect();
        assert_eq!(days, [(sold_on, 2_000)], "without keeps_day, the sale counts on the day of the restore");
    }
}
