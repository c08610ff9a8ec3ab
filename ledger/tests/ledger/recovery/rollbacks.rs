//! Identifiers, paused sales and lost tickets after a restore, a recovery or a takeover.

use std::collections::BTreeSet;

use marquee_ledger::change::OutboxTask;
use marquee_ledger::command::{BuyerChange, CancellingParty, OrderRequest};
use marquee_ledger::operations::migration::{Cutover, MigrationAction, OrderImport};
use marquee_ledger::recovery::rollback::RollbackCause;
use marquee_ledger::{BookingNumber, Command, OrderId, Outcome, Refusal, levels};

use crate::fixture::{self, HALL, PERFORMANCE, TestLedger, VENUE};
use crate::operations::migration_coordinator::{TestCoordinator, cutover_command, migration_command};

fn empty_ledger() -> TestLedger {
    let mut stage = TestLedger::new();
    stage.level = levels::AFTER_SALES;
    stage.emits_webhook_events = true;
    stage
}

/// Returns a ledger with one paid order. Every call returns the same state, like a backup.
fn backup() -> (TestLedger, OrderId) {
    let mut stage = empty_ledger();
    let layout = fixture::parse_layout("..........");
    stage.apply_command(Command::DefineLayout { hall: HALL, version: 1, layout }).unwrap();
    let terms = fixture::default_terms();
    stage.apply_command(Command::OpenPerformance { performance: PERFORMANCE, terms }).unwrap();
    let order = buy(&mut stage, "ann", &[0, 1]).unwrap();
    (stage, order)
}

fn buy(stage: &mut TestLedger, who: &str, seats: &[u32]) -> Result<OrderId, Refusal> {
    let hold = fixture::hold_seats(who, seats);
    let buyer = fixture::guest_buyer(who);
    let bought = stage.apply_command(Command::Buy { hold, buyer, payment: fixture::sandbox_payment() })?;
    let Outcome::Ordered { order, total, .. } = bought else { panic!("{bought:?}") };
    stage.apply_command(fixture::capture_command(order, total.amount)).unwrap();
    Ok(order)
}

/// Records a rollback `minutes` after the ledger's last entry, and restarts the ledger.
pub(crate) fn roll_back(stage: &mut TestLedger, cause: RollbackCause, minutes: u64) {
    stage.now_ms += minutes * 60_000;
    stage.apply_command(Command::RecordRollback { cause, clock_ms: stage.now_ms }).unwrap();
    stage.reopen();
}

/// Returns the counter field of an order's id, as a scanner reads it from a code.
pub(crate) const fn id_counter(order: OrderId) -> u64 {
    (order.0 >> 8) as u64 & 0xff_ffff_ffff
}

/// Returns whether offline scanners refuse the order's tickets as lost.
pub(crate) fn is_lost(stage: &TestLedger, order: OrderId) -> bool {
    let ranges = stage.read(|reader| reader.lost_counters(PERFORMANCE)).unwrap();
    ranges.iter().any(|range| range.contains(&id_counter(order)))
}

/// Cancels one ticket. Returns the epoch of the refund task and the index of the notification task.
fn cancel(stage: &mut TestLedger, order: OrderId, ticket: u8) -> (u64, u64) {
    let tickets = vec![order.ticket(ticket)];
    let ground = CancellingParty::Seller;
    stage
        .apply_command(Command::CancelTickets { order, tickets, ground, reason: String::new(), by: None })
        .unwrap();
    let tasks = stage.read(|reader| reader.tasks(0, 100)).unwrap();
    let [.., (_, OutboxTask::Refund { epoch, .. }), (_, OutboxTask::Notify { index, .. })] = &tasks[..]
    else {
        panic!("{tasks:?}")
    };
    (*epoch, *index)
}

#[test]
fn two_restores_of_one_backup_repeat_no_identifier() {
    let mut numbers = BTreeSet::new();
    let mut epochs = BTreeSet::new();
    let mut indices = BTreeSet::new();
    // The original history comes first. Each one has the same number of log entries.
    for minutes in [0, 1, 2] {
        let (mut stage, old) = backup();
        if minutes == 0 {
            stage.index += 1;
        } else {
            roll_back(&mut stage, RollbackCause::Restore, minutes);
        }
        stage.apply_command(Command::ReopenSales).unwrap();
        let (epoch, index) = cancel(&mut stage, old, 0);
        let number = BookingNumber::from(buy(&mut stage, "ben", &[5]).unwrap());
        assert!(numbers.insert(number.to_string()) && epochs.insert(epoch) && indices.insert(index));
        stage.audit();
    }
}

#[test]
fn new_ticket_codes_supersede_every_lost_one() {
    let mut lost = [0, 0];
    // The original history comes first, then two restores of its backup.
    for minutes in [0, 1, 2] {
        let (mut stage, order) = backup();
        if minutes > 0 {
            roll_back(&mut stage, RollbackCause::Restore, minutes);
        }
        let ticket = order.ticket(0);
        let to = fixture::guest_buyer("ben");
        let offered = stage.apply_command(Command::TransferTicket { ticket, to: to.clone() });
        let Ok(Outcome::Transferred { serial }) = offered else { panic!("{offered:?}") };
        assert!(serial > lost[0]);
        let secret = fixture::secret_for("ben");
        stage.apply_command(Command::AcceptTicket { ticket, serial, holder: to, secret }).unwrap();
        let buyer = fixture::guest_buyer("cy");
        let secret = fixture::secret_for("cy");
        let change = BuyerChange { order, buyer, secret, reason: String::new(), by: None, kind: None };
        stage.apply_command(Command::ChangeBuyer(change)).unwrap();

        let tickets = stage.read(|reader| reader.order(order)).unwrap().unwrap().tickets;
        assert!(tickets[1].serial > lost[1]);
        assert_eq!([tickets[0].code_changes(), tickets[1].code_changes()], [2, 1]);
        lost = [tickets[0].serial, tickets[1].serial];
        stage.audit();
    }
}

#[test]
fn refund_from_before_the_rollback_keeps_its_epoch() {
    let (mut stage, order) = backup();
    cancel(&mut stage, order, 0);
    roll_back(&mut stage, RollbackCause::Recovery, 1);
    cancel(&mut stage, order, 1);
    let refunds = stage.read(|reader| reader.order(order)).unwrap().unwrap().refunds;
    assert_eq!([refunds[0].epoch, refunds[1].epoch], [0, stage.now_ms]);
    assert!(buy(&mut stage, "ben", &[5]).is_ok(), "at this feature level, only a restore pauses sales");
}

#[test]
fn restore_pauses_online_sales_until_they_are_reopened_even_after_a_move() {
    let (mut from, _order) = backup();
    let held = from.apply_command(Command::Hold(fixture::hold_seats("ben", &[5])));
    let Ok(Outcome::Held(held)) = held else { panic!("{held:?}") };
    roll_back(&mut from, RollbackCause::Restore, 1);
    roll_back(&mut from, RollbackCause::Recovery, 1);
    let mut to = empty_ledger();
    TestCoordinator::start_attempt(&mut from, 1, 100).finish_migration(&mut from, &mut to);
    assert!(from.read(|reader| reader.paused_venues()).unwrap().is_empty());
    assert_eq!(to.read(|reader| reader.paused_venues()).unwrap(), [VENUE]);

    let order = Command::PlaceOrder(OrderRequest {
        hold: held.hold,
        secret: fixture::secret_for("ben"),
        buyer: fixture::guest_buyer("ben"),
        payment: fixture::sandbox_payment(),
    });
    assert_eq!(to.apply_command(order.clone()), Err(Refusal::SalesPaused));
    assert_eq!(to.apply_command(Command::Hold(fixture::hold_seats("cy", &[6]))), Err(Refusal::SalesPaused));
    for count in [1, 0] {
        assert_eq!(to.apply_command(Command::ReopenSales), Ok(Outcome::Treated { count }));
    }
    to.reopen();
    to.apply_command(order).unwrap();
    to.audit();
}

#[test]
fn recovery_pauses_online_sales_and_refunds_until_the_venue_reopens() {
    let (mut from, order) = backup();
    let mut to = empty_ledger();
    from.level = levels::ROLLBACK_PAUSES;
    to.level = levels::ROLLBACK_PAUSES;
    roll_back(&mut from, RollbackCause::Recovery, 1);
    assert_eq!(buy(&mut from, "ben", &[5]), Err(Refusal::SalesPaused));
    assert_eq!(from.read(|reader| reader.paused_restore_point_ms()).unwrap(), None);
    let refund = Command::RefundOrder { order, amount: Some(1), reason: String::new(), by: None };
    assert_eq!(from.apply_command(refund), Err(Refusal::SalesPaused));

    TestCoordinator::start_attempt(&mut from, 1, 100).finish_migration(&mut from, &mut to);
    to.submit(None, &Command::ReopenVenueSales { venue: VENUE + 1 }).unwrap();
    assert_eq!(buy(&mut to, "ben", &[5]), Err(Refusal::SalesPaused));
    to.submit(None, &Command::ReopenVenueSales { venue: VENUE }).unwrap();
    buy(&mut to, "ben", &[5]).unwrap();
    cancel(&mut to, order, 0);
}

#[test]
fn a_divergence_pauses_online_sales_once() {
    let (mut stage, order) = backup();
    stage.level = levels::ROLLBACK_PAUSES;
    let pause = Command::PauseSales { venue: VENUE, lost_since_ms: stage.now_ms };
    stage.submit(None, &pause).unwrap();
    assert_eq!(buy(&mut stage, "ben", &[5]), Err(Refusal::SalesPaused));
    stage.apply_command(Command::ReopenSales).unwrap();
    stage.submit(None, &pause).unwrap();
    let later = buy(&mut stage, "ben", &[5]).unwrap();
    assert!(!is_lost(&stage, order) && !is_lost(&stage, later));
    stage.audit();
}

#[test]
fn online_order_is_not_refunded_while_sales_are_paused() {
    let (mut stage, order) = backup();
    roll_back(&mut stage, RollbackCause::Restore, 1);
    roll_back(&mut stage, RollbackCause::Recovery, 1);
    let ground = CancellingParty::Seller;
    for command in [
        Command::CancelTickets { order, tickets: Vec::new(), ground, reason: String::new(), by: None },
        Command::RefundOrder { order, amount: None, reason: String::new(), by: None },
    ] {
        assert_eq!(stage.apply_command(command), Err(Refusal::SalesPaused));
    }
    stage.apply_command(Command::ReopenSales).unwrap();
    cancel(&mut stage, order, 0);
}

#[test]
fn lost_order_is_refused_until_it_exists_again() {
    let (mut original, old) = backup();
    let (mut restored, _old) = backup();
    let [lost, rebooked] =
        [("ben", 5), ("cy", 6)].map(|(who, seat)| buy(&mut original, who, &[seat]).unwrap());
    roll_back(&mut restored, RollbackCause::Recovery, 1);
    let later = buy(&mut restored, "dan", &[5]).unwrap();
    assert_eq!(
        [old, lost, rebooked, later].map(|order| is_lost(&restored, order)),
        [false, true, true, false]
    );

    let order = original.read(|reader| reader.order(rebooked)).unwrap().unwrap();
    let import = OrderImport { order, layout_version: 1, keeps_day: true };
    restored.apply_command(Command::Restore(Box::new(import))).unwrap();
    assert_eq!([lost, rebooked].map(|order| is_lost(&restored, order)), [true, false]);
}

#[test]
fn takeover_starts_an_epoch_and_loses_what_the_old_owner_sells_later() {
    let (mut office, old) = backup();
    let (mut replica, _old) = backup();
    let mut heir = empty_ledger();
    let mut coordinator = TestCoordinator::start_attempt(&mut replica, 1, 100);
    coordinator.send_missing_rows(&replica, &mut heir).unwrap();
    let Command::Transfer(step) = cutover_command(&replica, &heir, 1, coordinator.attempt) else { panic!() };
    let MigrationAction::Settle(cutover) = step.act else { panic!() };
    let cutover = Cutover { lost_after: Some(cutover.departure.counter), ..cutover };
    heir.apply_command(migration_command(1, MigrationAction::Settle(cutover))).unwrap();

    office.now_ms += 3_600_000;
    let unknown = buy(&mut office, "ben", &[5]).unwrap();
    let known = buy(&mut heir, "cy", &[5]).unwrap();
    assert_eq!([old, unknown, known].map(|order| is_lost(&heir, order)), [false, true, false]);
    assert_ne!(cancel(&mut office, old, 0).0, cancel(&mut heir, old, 1).0);
    heir.audit();
}
