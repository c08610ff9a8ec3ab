//! Forced takeover of a venue from a copy of its ledger, while the source keeps selling until it learns of
//! the takeover.

use marquee_ledger::command::{CancellingParty, PaymentResult};
use marquee_ledger::operations::migration::{
    Blob, ConflictCause, ConflictOutcome, ConflictVerdict, Cutover, GatewayResult, HandoverPoint,
    MigrationAction, MigrationPhase as At, OrderImport, RowBatch, RowUpdate,
};
use marquee_ledger::orders::order::{GatewayRefundState, Order, OrderStatus, RefundId, RefundStatus};
use marquee_ledger::payments::debts::{DebtAction, DebtSettlement, UNCONFIRMED_REFUND};
use marquee_ledger::{AccountId, Command, FatalError, OrderId, Outcome, Refusal};

use crate::fixture::{self, FirstLevel, HALL, PERFORMANCE, TestLedger, VENUE};
use crate::operations::migration_coordinator;
use crate::operations::migration_coordinator::migration_command;

const EPOCH: u64 = 1;
/// Gap that a coordinator adds to the id counter, to skip ids that the source may still issue.
const COUNTER_GAP: u64 = 1 << 28;

/// Returns a ledger that sells a hall with two rows of ten seats.
fn ledger_on_sale() -> TestLedger {
    let mut stage = TestLedger::new();
    let layout = fixture::parse_layout(".......... ..........");
    stage.apply_command(Command::DefineLayout { hall: HALL, version: 1, layout }).unwrap();
    stage
        .apply_command(Command::OpenPerformance { performance: PERFORMANCE, terms: fixture::default_terms() })
        .unwrap();
    stage
}

fn place_order(stage: &mut TestLedger, who: &str, seats: &[u32]) -> OrderId {
    let hold = fixture::hold_seats(who, seats);
    let buyer = fixture::guest_buyer(who);
    match stage.apply_command(Command::Buy { hold, buyer, payment: fixture::sandbox_payment() }) {
        Ok(Outcome::Ordered { order, .. }) => order,
        other => panic!("{other:?}"),
    }
}

fn buy(stage: &mut TestLedger, who: &str, seats: &[u32]) -> OrderId {
    let order = place_order(stage, who, seats);
    stage.apply_command(fixture::capture_command(order, 1_000 * seats.len() as i64)).unwrap();
    order
}

fn read_order(stage: &TestLedger, order: OrderId) -> Order {
    stage.read(|reader| reader.order(order)).unwrap().unwrap()
}

/// Makes `to` own the venue as `from` currently has it, without informing `from`. Returns the point in the
/// history of `from` at which the data was copied.
pub(crate) fn take_over(from: &TestLedger, to: &mut TestLedger) -> HandoverPoint {
    to.now_ms = from.now_ms;
    let (rows, digest, base) = from.read(|reader| {
        let mut rows = Vec::new();
        let all = reader.each_row::<FatalError>(VENUE, |name, value| {
            rows.push(RowUpdate { name, value: Some(Blob(value)) });
            Ok(())
        });
        all.unwrap();
        (rows, reader.venue_digest(VENUE).unwrap(), reader.handover_point().unwrap())
    });
    to.apply_command(migration_command(EPOCH, MigrationAction::Await { attempt: 1 })).unwrap();
    let last = RowBatch::new(1, 0, rows, Vec::new(), None);
    let departure = HandoverPoint { counter: base.counter + COUNTER_GAP, ..base };
    to.apply_command(migration_command(
        EPOCH,
        MigrationAction::Settle(Cutover { last, digest, departure, lost_after: None }),
    ))
    .unwrap();
    to.audit();
    base
}

fn list_conflicts(
    stage: &TestLedger,
) -> Vec<(OrderId, ConflictCause, Option<ConflictVerdict>, Option<ConflictOutcome>)> {
    let conflicts = stage.read(|reader| reader.conflicts(VENUE, None, usize::MAX)).unwrap().into_iter();
    conflicts.map(|of| (of.order, of.origin, of.verdict, of.end)).collect()
}

fn adopt_command(stage: &TestLedger, order: OrderId) -> Command {
    migration_command(
        EPOCH,
        MigrationAction::Adopt(Box::new(OrderImport {
            order: read_order(stage, order),
            layout_version: 1,
            keeps_day: false,
        })),
    )
}

fn apply_step(stage: &mut TestLedger, act: MigrationAction) -> Result<Outcome, Refusal> {
    let done = stage.apply_command(migration_command(EPOCH, act));
    stage.audit();
    done
}

fn record_verdict(
    stage: &mut TestLedger,
    order: OrderId,
    verdict: ConflictVerdict,
) -> Result<Outcome, Refusal> {
    apply_step(stage, MigrationAction::Judge { order, verdict })
}

fn close_conflict(stage: &mut TestLedger, order: OrderId, end: ConflictOutcome) -> Result<Outcome, Refusal> {
    apply_step(stage, MigrationAction::Close { order, end })
}

#[test]
fn only_orders_changed_after_the_base_become_conflicts() {
    let mut from = ledger_on_sale();
    let mut to = TestLedger::new();
    let before = buy(&mut from, "ann", &[0]);
    let cancelled = buy(&mut from, "bob", &[1]);
    let base = take_over(&from, &mut to);
    // Both ledgers sell in the same millisecond, and the ids still differ.
    let late = buy(&mut from, "cid", &[2]);
    let other = buy(&mut to, "dee", &[2]);
    assert_ne!(late, other);
    let order = cancelled;
    let tickets = Vec::new();
    let ground = CancellingParty::Buyer;
    from.apply_command(Command::CancelTickets { order, tickets, ground, reason: String::new(), by: None })
        .unwrap();
    from.apply_command(Command::Hold(fixture::hold_seats("eve", &[5]))).unwrap();
    from.now_ms += 1;
    let reason = "broken".to_owned();
    from.apply_command(Command::Kill { performance: PERFORMANCE, seats: vec![8, 9], reason }).unwrap();

    assert!(matches!(apply_step(&mut from, MigrationAction::Yield { base }), Ok(Outcome::Stands(_))));
    assert!(
        matches!(apply_step(&mut from, MigrationAction::Yield { base }), Ok(Outcome::Stands(_))),
        "the step is idempotent"
    );
    assert_eq!(
        list_conflicts(&from),
        [(cancelled, ConflictCause::Changed, None, None), (late, ConflictCause::Late, None, None)]
    );
    let killed = from.read(|reader| reader.killed_since(VENUE, base.link.now_ms)).unwrap();
    assert_eq!(killed.iter().map(|(_of, killed)| killed.seats.clone()).collect::<Vec<_>>(), [[8, 9]]);
    assert_eq!(from.read(|reader| reader.killed_since(VENUE, from.now_ms)).unwrap(), []);
    assert_eq!(from.apply_command(Command::Hold(fixture::hold_seats("fay", &[7]))), Err(Refusal::Moved));
    let order = before;
    let tickets = Vec::new();
    let ground = CancellingParty::Buyer;
    let cancel = Command::CancelTickets { order, tickets, ground, reason: String::new(), by: None };
    assert_eq!(from.apply_command(cancel), Err(Refusal::Moved));
    migration_coordinator::assert_one_owner(&from, &to);
    from.reopen();
    assert_eq!(from.ledger.migration_state(VENUE).stage, At::Yielded(base));
    assert_eq!(apply_step(&mut from, MigrationAction::Forget { limit: 9 }), Err(Refusal::InConflict));
    assert_eq!(apply_step(&mut from, MigrationAction::Prepare), Err(Refusal::StaleStep));
    assert_eq!(
        from.apply_command(migration_command(2, MigrationAction::Await { attempt: 1 })),
        Err(Refusal::LeftOver),
        "the venue's rows are still here"
    );
}

#[test]
fn conflict_is_refunded_at_the_source_and_adopted_as_cancelled() {
    let mut from = ledger_on_sale();
    let mut to = TestLedger::new();
    let base = take_over(&from, &mut to);
    let late = buy(&mut from, "ann", &[3, 4]);
    let there = buy(&mut to, "bob", &[4]);
    apply_step(&mut from, MigrationAction::Yield { base }).unwrap();
    assert_eq!(
        close_conflict(&mut from, late, ConflictOutcome::Refunded),
        Err(Refusal::StaleStep),
        "there is no verdict yet"
    );
    record_verdict(&mut from, late, ConflictVerdict::Refund).unwrap();
    record_verdict(&mut from, late, ConflictVerdict::Refund).unwrap();
    assert_eq!(record_verdict(&mut from, late, ConflictVerdict::Keep), Err(Refusal::Judged));
    let order = read_order(&from, late);
    assert_eq!((order.status, order.refunds.len()), (OrderStatus::Cancelled, 1), "once");
    assert_eq!(
        close_conflict(&mut from, late, ConflictOutcome::Refunded),
        Err(Refusal::StaleStep),
        "the refund is still pending"
    );
    assert!(
        matches!(to.apply_command(adopt_command(&from, late)), Err(Refusal::Invalid(_))),
        "an order with a pending refund cannot be adopted"
    );
    let news = GatewayResult::Refund { refund: RefundId(0), result: Ok(()) };
    apply_step(&mut from, MigrationAction::Late { order: late, news }).unwrap();
    to.apply_command(adopt_command(&from, late)).unwrap();
    to.apply_command(adopt_command(&from, late)).unwrap();
    to.audit();
    let shown = read_order(&to, late);
    assert_eq!((shown.status, &shown.refunds[0].status), (OrderStatus::Cancelled, &RefundStatus::Settled));
    assert_eq!(read_order(&to, there).status, OrderStatus::Booked);
    close_conflict(&mut from, late, ConflictOutcome::Refunded).unwrap();
    close_conflict(&mut from, late, ConflictOutcome::Refunded).unwrap();
    assert_eq!(record_verdict(&mut from, late, ConflictVerdict::Keep), Err(Refusal::NoConflict));
    while apply_step(&mut from, MigrationAction::Forget { limit: 2 }) == Ok(Outcome::Treated { count: 2 }) {}
    assert_eq!(from.ledger.migration_state(VENUE).stage, At::Gone);
    assert_eq!(list_conflicts(&from), []);
    // The venue can later migrate back normally.
    let mut back = migration_coordinator::TestCoordinator::start_attempt(&mut to, 2, 9);
    back.send_missing_rows(&to, &mut from).unwrap();
    back.finish_migration(&mut to, &mut from);
    back.delete_source_rows(&mut to);
    assert_eq!(read_order(&from, late).status, OrderStatus::Cancelled);
}

#[test]
fn a_failed_refund_of_a_conflict_is_retried_or_moves_to_the_new_owner() {
    let _level = FirstLevel::enter();
    let mut from = ledger_on_sale();
    let mut to = TestLedger::new();
    [from.level, to.level] = [marquee_ledger::levels::AFTER_SALES; 2];
    let base = take_over(&from, &mut to);
    let late = buy(&mut from, "ann", &[3]);
    apply_step(&mut from, MigrationAction::Yield { base }).unwrap();
    for attempt in 0..2 {
        record_verdict(&mut from, late, ConflictVerdict::Refund).unwrap();
        let news = GatewayResult::Refund { refund: RefundId(attempt), result: Err("closed".to_owned()) };
        apply_step(&mut from, MigrationAction::Late { order: late, news }).unwrap();
        assert_eq!(list_conflicts(&from), [(late, ConflictCause::Late, None, None)]);
        assert_eq!(close_conflict(&mut from, late, ConflictOutcome::Refunded), Err(Refusal::StaleStep));
    }
    record_verdict(&mut from, late, ConflictVerdict::Keep).unwrap();
    to.apply_command(adopt_command(&from, late)).unwrap();
    to.audit();
    close_conflict(&mut from, late, ConflictOutcome::Kept).unwrap();
    let listed = to.read(|reader| reader.open_balances(VENUE, None, 9)).unwrap();
    let debts: Vec<_> = listed.iter().flat_map(Order::debts).map(|debt| (debt.refund, debt.amount)).collect();
    assert_eq!(debts, [(RefundId(1), 1_000)]);
}

#[test]
fn the_rest_of_an_unconfirmed_refund_is_never_sent() {
    let _level = FirstLevel::enter();
    for act in [GatewayRefundState::Refunded, GatewayRefundState::DisputeLost] {
        let mut from = ledger_on_sale();
        let mut to = TestLedger::new();
        [from.level, to.level] = [marquee_ledger::levels::TRANSACTIONS; 2];
        let base = take_over(&from, &mut to);
        let order = buy(&mut from, "ann", &[3]);
        apply_step(&mut from, MigrationAction::Yield { base }).unwrap();
        // The whole refund keeps its idempotency key, so the second verdict may send it again.
        for _attempt in 0..2 {
            record_verdict(&mut from, order, ConflictVerdict::Refund).unwrap();
            assert_eq!(read_order(&from, order).refunds[0].status, RefundStatus::Requested);
            let news =
                GatewayResult::Refund { refund: RefundId(0), result: Err(UNCONFIRMED_REFUND.to_owned()) };
            apply_step(&mut from, MigrationAction::Late { order, news }).unwrap();
        }
        let intent = format!("pi-{order}");
        let name = "part".to_owned();
        let news = GatewayResult::AtGateway { intent, name, amount: 300, act };
        apply_step(&mut from, MigrationAction::Late { order, news }).unwrap();

        let refunds = read_order(&from, order).refunds;
        record_verdict(&mut from, order, ConflictVerdict::Refund).unwrap();
        assert_eq!(read_order(&from, order).refunds, refunds);
        assert_eq!(list_conflicts(&from), [(order, ConflictCause::Late, None, None)]);

        record_verdict(&mut from, order, ConflictVerdict::Keep).unwrap();
        to.apply_command(adopt_command(&from, order)).unwrap();
        close_conflict(&mut from, order, ConflictOutcome::Kept).unwrap();
        let debt = read_order(&to, order).debts()[0];
        assert_eq!(debt.amount, 700);
        let by = AccountId::from_parts(1, 0, 1);
        let settle =
            |action| Command::SettleDebt(DebtSettlement { order, action, reason: String::new(), by });
        assert_eq!(to.apply_command(settle(DebtAction::Retry(debt.refund))), Err(Refusal::NoDebt));
        to.apply_command(settle(DebtAction::PaidOtherwise(debt.refund))).unwrap();
        to.audit();
    }
}

#[test]
fn an_order_is_kept_if_its_seats_are_free() {
    let mut from = ledger_on_sale();
    let mut to = TestLedger::new();
    let base = take_over(&from, &mut to);
    let free = buy(&mut from, "ann", &[3, 4]);
    let taken = buy(&mut from, "bob", &[7]);
    let there = buy(&mut to, "cid", &[7]);
    apply_step(&mut from, MigrationAction::Yield { base }).unwrap();
    for order in [free, taken] {
        record_verdict(&mut from, order, ConflictVerdict::Keep).unwrap();
    }
    to.apply_command(adopt_command(&from, free)).unwrap();
    to.apply_command(adopt_command(&from, free)).unwrap();
    to.audit();
    let kept = read_order(&to, free);
    assert_eq!(kept.tickets, read_order(&from, free).tickets);
    close_conflict(&mut from, free, ConflictOutcome::Kept).unwrap();

    // The rejection is stored under its key, so a delayed retry is rejected even after the seat becomes free.
    let adopt = adopt_command(&from, taken);
    let refused = Err(Refusal::SeatsTaken { seats: vec![7] });
    assert_eq!(to.apply_with_key(9, 9, adopt.clone()).result, refused);
    apply_step(&mut from, MigrationAction::Withdraw { order: taken, why: "sold".to_owned() }).unwrap();
    assert_eq!(
        apply_step(&mut from, MigrationAction::Withdraw { order: taken, why: "sold".to_owned() }),
        Err(Refusal::StaleStep)
    );
    record_verdict(&mut from, taken, ConflictVerdict::Refund).unwrap();
    let order = there;
    let tickets = Vec::new();
    let ground = CancellingParty::Seller;
    to.apply_command(Command::CancelTickets { order, tickets, ground, reason: String::new(), by: None })
        .unwrap();
    assert_eq!(to.apply_with_key(9, 9, adopt).result, refused);
    assert_eq!(to.read(|reader| reader.order(taken)).unwrap(), None);
    let seats = to.read(|reader| reader.seat_owner(PERFORMANCE, 3)).unwrap().unwrap();
    assert_eq!(seats.1, free.0);
}

#[test]
fn pending_payments_are_completed_at_the_source() {
    let mut from = ledger_on_sale();
    let mut to = TestLedger::new();
    let base = take_over(&from, &mut to);
    let paid = place_order(&mut from, "ann", &[0]);
    let given_up = place_order(&mut from, "bob", &[1]);
    let expiring = place_order(&mut from, "cid", &[2]);
    apply_step(&mut from, MigrationAction::Yield { base }).unwrap();
    assert!(
        matches!(record_verdict(&mut from, paid, ConflictVerdict::Keep), Err(Refusal::Invalid(_))),
        "an unpaid order cannot be kept"
    );
    let captured = |order: OrderId| {
        GatewayResult::Payment(PaymentResult::Captured { intent: format!("pi-{order}"), amount: 1_000 })
    };
    apply_step(&mut from, MigrationAction::Late { order: paid, news: captured(paid) }).unwrap();
    record_verdict(&mut from, paid, ConflictVerdict::Keep).unwrap();
    to.apply_command(adopt_command(&from, paid)).unwrap();
    assert_eq!(read_order(&to, paid).status, OrderStatus::Booked);

    record_verdict(&mut from, given_up, ConflictVerdict::Refund).unwrap();
    assert_eq!(read_order(&from, given_up).status, OrderStatus::Expired);
    assert_eq!(
        close_conflict(&mut from, given_up, ConflictOutcome::Refunded),
        Err(Refusal::StaleStep),
        "the charge is still pending"
    );
    apply_step(&mut from, MigrationAction::Late { order: given_up, news: captured(given_up) }).unwrap();
    let order = read_order(&from, given_up);
    assert_eq!((order.status, order.refunds[0].amount), (OrderStatus::Cancelled, 1_000));

    // Holds of orders unknown to the new owner still expire here, even after a restart.
    from.reopen();
    from.now_ms += 3_600_000;
    assert_eq!(from.apply_command(Command::ExpireHolds { limit: 9 }), Ok(Outcome::Treated { count: 1 }));
    assert_eq!(read_order(&from, expiring).status, OrderStatus::Expired);
    let declined = PaymentResult::Declined { code: "late".to_owned(), message: String::new() };
    apply_step(&mut from, MigrationAction::Late { order: expiring, news: GatewayResult::Payment(declined) })
        .unwrap();
    close_conflict(&mut from, expiring, ConflictOutcome::Void).unwrap();
    to.apply_command(adopt_command(&from, expiring)).unwrap();
    to.audit();
}

#[test]
fn changed_order_is_resolved_as_left_or_same() {
    let mut from = ledger_on_sale();
    let mut to = TestLedger::new();
    let paid = place_order(&mut from, "ann", &[0]);
    let cancelled = buy(&mut from, "bob", &[1]);
    let untouched = place_order(&mut from, "cid", &[2]);
    let base = take_over(&from, &mut to);
    for stage in [&mut from, &mut to] {
        stage.apply_command(fixture::capture_command(paid, 1_000)).unwrap();
    }
    let tickets = Vec::new();
    let ground = CancellingParty::Buyer;
    let cancel =
        Command::CancelTickets { order: cancelled, tickets, ground, reason: String::new(), by: None };
    from.apply_command(cancel).unwrap();
    apply_step(&mut from, MigrationAction::Yield { base }).unwrap();
    assert_eq!(record_verdict(&mut from, untouched, ConflictVerdict::Leave), Err(Refusal::NoConflict));
    for verdict in [ConflictVerdict::Refund, ConflictVerdict::Keep] {
        assert!(matches!(record_verdict(&mut from, paid, verdict), Err(Refusal::Invalid(_))));
    }
    close_conflict(&mut from, paid, ConflictOutcome::Same).unwrap();
    assert!(
        matches!(record_verdict(&mut from, cancelled, ConflictVerdict::Leave), Err(Refusal::Invalid(_))),
        "the refund is still pending"
    );
    let news = GatewayResult::Refund { refund: RefundId(0), result: Ok(()) };
    apply_step(&mut from, MigrationAction::Late { order: cancelled, news }).unwrap();
    record_verdict(&mut from, cancelled, ConflictVerdict::Leave).unwrap();
    close_conflict(&mut from, cancelled, ConflictOutcome::Left).unwrap();
    assert!(matches!(
        apply_step(&mut from, MigrationAction::Forget { limit: 999 }),
        Ok(Outcome::Treated { .. })
    ));
    assert_eq!(from.ledger.migration_state(VENUE).stage, At::Gone);
}

#[test]
fn migrating_venue_can_be_taken_over_at_a_later_epoch() {
    let mut from = ledger_on_sale();
    let mut to = TestLedger::new();
    let mut third = TestLedger::new();
    let mut mover = migration_coordinator::TestCoordinator::start_attempt(&mut from, EPOCH, 9);
    mover.send_missing_rows(&from, &mut third).unwrap();
    from.apply_command(migration_command(EPOCH, MigrationAction::Depart { attempt: 1 })).unwrap();
    let base = take_over(&from, &mut to);
    assert_eq!(
        apply_step(&mut from, MigrationAction::Yield { base }),
        Err(Refusal::StaleStep),
        "the epoch belongs to the migration in progress"
    );
    from.apply_command(migration_command(EPOCH + 1, MigrationAction::Yield { base })).unwrap();
    from.audit();
    assert_eq!(list_conflicts(&from), []);
    let forget = from.apply_command(migration_command(EPOCH + 1, MigrationAction::Forget { limit: 999 }));
    assert!(matches!(forget, Ok(Outcome::Treated { .. })), "{forget:?}");
    migration_coordinator::assert_one_owner(&from, &to);
}
