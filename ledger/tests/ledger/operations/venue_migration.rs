//! Venue migration, including retries, aborts and corrupt or missing data.

use marquee_ledger::audit::find_ownership_conflicts;
use marquee_ledger::catalog::terms::Terms;
use marquee_ledger::change::Change;
use marquee_ledger::operations::migration::{MigrationAction, MigrationPhase as At, RowBatch, RowUpdate};
use marquee_ledger::{Command, HallId, Outcome, PerformanceId, Refusal, Request, RequestKey};

use crate::fixture::{self, HALL, PERFORMANCE, TestLedger, VENUE};
use crate::operations::migration_coordinator;
use crate::operations::migration_coordinator::{TestCoordinator, migration_command};

/// Returns a ledger that sells a hall with `rows` rows of ten seats.
pub(crate) fn ledger_on_sale(rows: usize) -> TestLedger {
    let mut stage = TestLedger::new();
    let layout = fixture::parse_layout(&vec![".........."; rows].join(" "));
    stage.apply_command(Command::DefineLayout { hall: HALL, version: 1, layout }).unwrap();
    stage
        .apply_command(Command::OpenPerformance { performance: PERFORMANCE, terms: fixture::default_terms() })
        .unwrap();
    stage
}

pub(crate) fn buy(stage: &mut TestLedger, who: &str, seats: &[u32]) -> Result<Outcome, Refusal> {
    let hold = fixture::hold_seats(who, seats);
    let buyer = fixture::guest_buyer(who);
    stage.apply_command(Command::Buy { hold, buyer, payment: fixture::sandbox_payment() })
}

#[test]
fn only_changed_rows_are_sent_while_the_venue_is_frozen() {
    let mut from = ledger_on_sale(200);
    let mut to = TestLedger::new();
    for seat in 0..1_000 {
        buy(&mut from, "ann", &[seat]).unwrap();
    }
    let mut mover = TestCoordinator::start_attempt(&mut from, 1, 100);
    assert!(
        mover.send_missing_rows(&from, &mut to).unwrap() > 2_000,
        "the full copy includes seats, holds, orders and tasks"
    );
    buy(&mut from, "bob", &[1_000, 1_001]).unwrap();
    from.apply_command(migration_command(1, MigrationAction::Depart { attempt: 1 })).unwrap();
    // At most a seat block, the counts, a hold, an order, and the order's charge and index tasks.
    let rows = mover.send_missing_rows(&from, &mut to).unwrap();
    assert!(rows <= 6, "{rows} rows");
    to.apply_command(migration_coordinator::cutover_command(&from, &to, 1, 1)).unwrap();
    to.audit();
    assert_eq!(buy(&mut to, "cid", &[1_001]), Err(Refusal::SeatsTaken { seats: vec![1_001] }));
}

#[test]
fn frozen_venue_rejects_requests_without_storing_the_rejection() {
    let mut from = ledger_on_sale(2);
    let mut to = TestLedger::new();
    let mut mover = TestCoordinator::start_attempt(&mut from, 1, 9);
    mover.send_missing_rows(&from, &mut to).unwrap();
    from.apply_command(migration_command(1, MigrationAction::Depart { attempt: 1 })).unwrap();
    let wish = Command::Hold(fixture::hold_seats("ann", &[3]));
    assert_eq!(from.apply_with_key(5, 5, wish.clone()).result, Err(Refusal::Moved));
    assert!(Refusal::Moved.is_transient());
    mover.finish_migration(&mut from, &mut to);
    assert_eq!(from.apply_with_key(5, 5, wish.clone()).result, Err(Refusal::Moved));
    let held = to.apply_with_key(5, 5, wish.clone());
    assert!(matches!(held.result, Ok(Outcome::Held(_))), "{held:?}");
    assert_eq!(to.apply_with_key(5, 5, wish), held);
}

#[test]
fn idempotency_keys_survive_a_migration() {
    let mut from = ledger_on_sale(2);
    let mut to = TestLedger::new();
    let wish = Command::Hold(fixture::hold_seats("ann", &[3]));
    let first = from.apply_with_key(5, 5, wish.clone());
    let mut mover = TestCoordinator::start_attempt(&mut from, 1, 9);
    mover.send_missing_rows(&from, &mut to).unwrap();
    let late = Command::Hold(fixture::hold_seats("bob", &[4]));
    let second = from.apply_with_key(6, 6, late.clone());
    mover.finish_migration(&mut from, &mut to);
    to.reopen();
    assert_eq!(to.apply_with_key(5, 5, wish.clone()).result, first.result);
    assert_eq!(to.apply_with_key(6, 6, late).result, second.result);
    assert_eq!(to.apply_with_key(5, 9, wish.clone()).result, Err(Refusal::KeyReused));
    // The source still returns the same response.
    assert_eq!(from.apply_with_key(5, 5, wish), first);
}

#[test]
fn ids_stay_unique_after_a_migration() {
    let mut from = ledger_on_sale(2);
    let mut to = TestLedger::new();
    let hold = |stage: &mut TestLedger, seat| match stage
        .apply_command(Command::Hold(fixture::hold_seats("ann", &[seat])))
    {
        Ok(Outcome::Held(held)) => held.hold,
        other => panic!("{other:?}"),
    };
    let first = hold(&mut from, 1);
    TestCoordinator::start_attempt(&mut from, 1, 9).finish_migration(&mut from, &mut to);
    // The destination's clock shows the same millisecond.
    to.now_ms = from.now_ms;
    assert_ne!(hold(&mut to, 2), first);
}

#[test]
fn duplicate_corrupt_or_missing_pieces_are_handled() {
    let mut from = ledger_on_sale(2);
    let mut to = TestLedger::new();
    buy(&mut from, "ann", &[0]).unwrap();
    let mut mover = TestCoordinator::start_attempt(&mut from, 1, 2);
    mover.send_missing_rows(&from, &mut to).unwrap();
    let pieces = mover.pieces;
    let piece = |number| RowBatch::new(1, number, Vec::new(), Vec::new(), None);
    assert!(
        matches!(
            to.apply_command(migration_command(1, MigrationAction::Arrive(piece(0)))),
            Ok(Outcome::Stands(_))
        ),
        "a duplicate piece is ignored"
    );
    assert_eq!(
        to.apply_command(migration_command(1, MigrationAction::Arrive(piece(pieces + 1)))),
        Err(Refusal::Incomplete)
    );
    let damaged = RowBatch { through: Some(99), ..piece(pieces) };
    assert_eq!(
        to.apply_command(migration_command(1, MigrationAction::Arrive(damaged))),
        Err(Refusal::Incomplete)
    );
    let other_attempt = RowBatch::new(2, pieces, Vec::new(), Vec::new(), None);
    assert_eq!(
        to.apply_command(migration_command(1, MigrationAction::Arrive(other_attempt))),
        Err(Refusal::StaleStep)
    );
    assert_eq!(
        to.apply_command(migration_command(2, MigrationAction::Arrive(piece(pieces)))),
        Err(Refusal::StaleStep),
        "the epoch is wrong"
    );

    // The digest reveals that the sale after the last piece is missing.
    buy(&mut from, "bob", &[1]).unwrap();
    from.apply_command(migration_command(1, MigrationAction::Depart { attempt: 1 })).unwrap();
    assert_eq!(
        to.apply_command(migration_coordinator::cutover_command(&from, &to, 1, 1)),
        Err(Refusal::Incomplete)
    );
    mover.send_missing_rows(&from, &mut to).unwrap();
    to.apply_command(migration_coordinator::cutover_command(&from, &to, 1, 1)).unwrap();
    migration_coordinator::assert_one_owner(&from, &to);
}

#[test]
fn later_attempt_fences_off_an_earlier_one() {
    let mut from = ledger_on_sale(2);
    let mut to = TestLedger::new();
    let mut first = TestCoordinator::start_attempt(&mut from, 1, 2);
    first.send_missing_rows(&from, &mut to).unwrap();
    let settle = migration_coordinator::cutover_command(&from, &to, 1, 1);
    let mut second = TestCoordinator::start_attempt(&mut from, 1, 2);
    assert_eq!(second.attempt, 2);
    assert_eq!(
        from.apply_command(migration_command(1, MigrationAction::Depart { attempt: 1 })),
        Err(Refusal::StaleStep)
    );
    second.send_missing_rows(&from, &mut to).unwrap();
    assert_eq!(first.send_missing_rows(&from, &mut to), Err(Refusal::StaleStep));
    assert_eq!(to.apply_command(settle), Err(Refusal::StaleStep));
    second.finish_migration(&mut from, &mut to);
    migration_coordinator::assert_one_owner(&from, &to);
}

#[test]
fn aborted_migration_never_cuts_over() {
    let mut from = ledger_on_sale(2);
    let mut to = TestLedger::new();
    buy(&mut from, "ann", &[0]).unwrap();
    let mut mover = TestCoordinator::start_attempt(&mut from, 1, 2);
    mover.send_missing_rows(&from, &mut to).unwrap();
    from.apply_command(migration_command(1, MigrationAction::Depart { attempt: 1 })).unwrap();
    mover.send_missing_rows(&from, &mut to).unwrap();
    let settle = migration_coordinator::cutover_command(&from, &to, 1, 1);
    while to.apply_command(migration_command(1, MigrationAction::Discard { limit: 2 }))
        == Ok(Outcome::Treated { count: 2 })
    {
        to.audit();
    }
    assert_eq!(to.ledger.migration_state(VENUE).stage, At::Gone);
    from.apply_command(migration_command(1, MigrationAction::Stay)).unwrap();
    assert_eq!(to.apply_command(settle), Err(Refusal::StaleStep));
    assert_eq!(
        to.apply_command(migration_command(1, MigrationAction::Await { attempt: 7 })),
        Err(Refusal::StaleStep)
    );
    migration_coordinator::assert_one_owner(&from, &to);
    buy(&mut from, "bob", &[1]).unwrap();
    // A new migration needs a new epoch.
    assert_eq!(from.apply_command(migration_command(1, MigrationAction::Prepare)), Err(Refusal::StaleStep));
    let mut mover = TestCoordinator::start_attempt(&mut from, 2, 3);
    mover.send_missing_rows(&from, &mut to).unwrap();
    mover.finish_migration(&mut from, &mut to);
    mover.delete_source_rows(&mut from);
    migration_coordinator::assert_one_owner(&from, &to);
    assert_eq!(buy(&mut to, "cid", &[1]), Err(Refusal::SeatsTaken { seats: vec![1] }));
}

#[test]
fn destination_with_leftover_rows_rejects_the_migration() {
    let mut from = ledger_on_sale(2);
    let mut to = TestLedger::new();
    let mut there = TestCoordinator::start_attempt(&mut from, 1, 3);
    there.finish_migration(&mut from, &mut to);
    let mut back = TestCoordinator::start_attempt(&mut to, 2, 3);
    assert_eq!(
        back.send_missing_rows(&to, &mut from),
        Err(Refusal::LeftOver),
        "the old source has not deleted its rows yet"
    );
    there.delete_source_rows(&mut from);
    back.send_missing_rows(&to, &mut from).unwrap();
    back.finish_migration(&mut to, &mut from);
    back.delete_source_rows(&mut to);
    buy(&mut from, "ann", &[0]).unwrap();
    let mut made_here = ledger_on_sale(1);
    assert_eq!(
        made_here.apply_command(migration_command(1, MigrationAction::Await { attempt: 1 })),
        Err(Refusal::LeftOver)
    );
    assert_eq!(
        made_here.apply_command(migration_command(1, MigrationAction::Discard { limit: 9 })),
        Err(Refusal::LeftOver)
    );
}

#[test]
fn migration_does_not_affect_other_venues() {
    let mut from = ledger_on_sale(2);
    let mut to = TestLedger::new();
    let other_hall = HallId::from_parts(1, VENUE + 1, 1);
    let other = PerformanceId::from_parts(2, VENUE + 1, 2);
    let layout = fixture::parse_layout("....");
    to.apply_command(Command::DefineLayout { hall: other_hall, version: 1, layout }).unwrap();
    let terms = Terms { hall: other_hall, ..fixture::default_terms() };
    to.apply_command(Command::OpenPerformance { performance: other, terms }).unwrap();
    let wish = |seat| {
        let hold = fixture::hold_seats("zoe", &[seat]);
        Command::Hold(marquee_ledger::command::HoldRequest { performance: other, ..hold })
    };
    to.apply_command(wish(0)).unwrap();
    let mut mover = TestCoordinator::start_attempt(&mut from, 1, 2);
    mover.send_missing_rows(&from, &mut to).unwrap();
    to.apply_command(wish(1)).unwrap();
    mover.finish_migration(&mut from, &mut to);
    mover.delete_source_rows(&mut from);
    to.apply_command(wish(2)).unwrap();
    let mut back = TestCoordinator::start_attempt(&mut to, 2, 2);
    back.send_missing_rows(&to, &mut from).unwrap();
    back.finish_migration(&mut to, &mut from);
    to.apply_command(wish(3)).unwrap();
    back.delete_source_rows(&mut to);
    let taken = to.read(|reader| reader.availability(other)).unwrap().unwrap();
    assert!(taken.statuses.iter().all(|status| *status != marquee_ledger::change::SeatStatus::Free));
    migration_coordinator::assert_one_owner(&from, &to);
}

#[test]
fn migrated_order_has_a_receipt_in_both_journals() {
    let mut from = ledger_on_sale(2);
    let mut to = TestLedger::new();
    let Ok(Outcome::Ordered { order, total, .. }) = buy(&mut from, "ann", &[0]) else { panic!() };
    from.apply_command(fixture::capture_command(order, total.amount)).unwrap();
    let before = from.read(|reader| reader.order(order)).unwrap().unwrap();
    let receipt = from.read(|reader| reader.chain_link_at(before.changed_at_index)).unwrap().unwrap();
    TestCoordinator::start_attempt(&mut from, 1, 2).finish_migration(&mut from, &mut to);
    let after = to.read(|reader| reader.order(order)).unwrap().unwrap();
    let proof = to.read(|reader| reader.chain_link_at(after.changed_at_index)).unwrap();
    assert!(proof.is_some());
    // The old receipt is still in the source's journal, whose chain continues.
    assert_eq!(from.read(|reader| reader.chain_link_at(receipt.index)).unwrap(), Some(receipt));
    assert!(from.audit().head.unwrap().index > receipt.index);
}

#[test]
fn cutover_emits_change_events() {
    let mut from = ledger_on_sale(2);
    let mut to = TestLedger::new();
    buy(&mut from, "ann", &[0]).unwrap();
    let mut mover = TestCoordinator::start_attempt(&mut from, 1, 9);
    mover.send_missing_rows(&from, &mut to).unwrap();
    mover.finish_migration(&mut from, &mut to);
    let reported = &to.changes;
    assert!(reported.iter().any(|change| matches!(change, Change::Performance(id) if *id == PERFORMANCE)));
    assert!(
        reported.iter().any(|change| matches!(change, Change::Task { is_begun: true, .. })),
        "{reported:?}"
    );
    assert!(reported.iter().any(|change| matches!(change, Change::NextExpiry(at_ms) if *at_ms != u64::MAX)));
    assert!(
        reported
            .iter()
            .any(|change| matches!(change, Change::Venue { standing, .. } if standing.is_selling()))
    );
    assert_eq!(
        from.ledger.migration_state(VENUE).ownership_epoch(),
        Some(0),
        "the source records its ownership epoch until its rows are deleted"
    );
    assert!(!from.ledger.migration_state(VENUE).is_selling());
}

#[test]
fn audit_detects_a_venue_sold_by_two_groups() {
    let one = ledger_on_sale(1);
    let other = ledger_on_sale(1);
    let reports = [("g1".to_owned(), &one.audit()), ("g2".to_owned(), &other.audit())];
    assert_eq!(find_ownership_conflicts(&reports), ["venue 7 is sold by g1 at epoch 0 and by g2 at epoch 0"]);
}

#[test]
fn freeze_takes_effect_in_the_middle_of_an_entry() {
    let mut from = ledger_on_sale(2);
    let mut to = TestLedger::new();
    let mut mover = TestCoordinator::start_attempt(&mut from, 1, 9);
    mover.send_missing_rows(&from, &mut to).unwrap();
    let keyed = |id: u128, command| Request { key: Some(RequestKey { id, body: id }), command };
    let wish = |seat| Command::Hold(fixture::hold_seats("ann", &[seat]));
    let depart = Request { key: None, command: migration_command(1, MigrationAction::Depart { attempt: 1 }) };
    let answers = from.apply_entry(&[keyed(1, wish(1)), depart, keyed(2, wish(2))]);
    assert!(answers[0].result.is_ok());
    assert_eq!(answers[2].result, Err(Refusal::Moved));
    mover.finish_migration(&mut from, &mut to);
    let taken = Err(Refusal::SeatsTaken { seats: vec![1] });
    assert_eq!(to.apply_command(wish(1)), taken);
    assert!(to.apply_entry(&[keyed(2, wish(2))]).remove(0).result.is_ok());
}

#[test]
fn audit_detects_a_leftover_row_of_a_deleted_venue() {
    let mut from = ledger_on_sale(2);
    let mut to = TestLedger::new();
    buy(&mut from, "ann", &[0]).unwrap();
    let seats = redb::TableDefinition::<&[u8; 20], &[u8]>::new("g1/ledger_seats");
    let (key, block) = {
        use redb::ReadableTable;
        let rows = from.snapshot().open_table(seats).unwrap();
        let (key, block) = rows.iter().unwrap().next().unwrap().unwrap();
        (*key.value(), block.value().to_vec())
    };
    let mut mover = TestCoordinator::start_attempt(&mut from, 1, 9);
    mover.finish_migration(&mut from, &mut to);
    mover.delete_source_rows(&mut from);
    let state = from.state.begin_write().unwrap();
    state.open_table(seats).unwrap().insert(&key, block.as_slice()).unwrap();
    state.commit().unwrap();
    let report =
        marquee_ledger::audit::audit(&from.snapshot(), fixture::NAMESPACE, &mut |_progress| {}).unwrap();
    assert_eq!(report.violations.len(), 1, "{:?}", report.violations);
}

#[test]
fn last_piece_is_applied_atomically_with_the_cutover() {
    let mut from = ledger_on_sale(2);
    let mut to = TestLedger::new();
    let mut mover = TestCoordinator::start_attempt(&mut from, 1, 9);
    mover.send_missing_rows(&from, &mut to).unwrap();
    let At::Arriving(before) = to.ledger.migration_state(VENUE).stage else { panic!() };
    buy(&mut from, "bob", &[4]).unwrap();
    from.apply_command(migration_command(1, MigrationAction::Depart { attempt: 1 })).unwrap();
    let rows: Vec<RowUpdate> = from.read(|reader| {
        let noted = reader.changed_row_keys(VENUE, before.through).unwrap();
        noted.into_iter().map(|name| reader.row(name).unwrap()).collect()
    });
    assert!(rows.len() > 2);
    let settle = |rows: &[RowUpdate]| {
        let Command::Transfer(mut step) = migration_coordinator::cutover_command(&from, &to, 1, 1) else {
            panic!()
        };
        let MigrationAction::Settle(settlement) = &mut step.act else { panic!() };
        settlement.last = RowBatch::new(1, before.pieces, rows.to_vec(), Vec::new(), None);
        Command::Transfer(step)
    };
    let lacks = settle(&rows[1..]);
    let whole = settle(&rows);
    let twice = settle(&[&rows[..], &rows[..1]].concat());
    assert_eq!(to.apply_command(lacks), Err(Refusal::Incomplete));
    assert!(matches!(to.apply_command(twice), Err(Refusal::Invalid(_))));
    assert_eq!(
        to.ledger.migration_state(VENUE).stage,
        At::Arriving(before),
        "the rejected cutovers wrote nothing"
    );
    to.apply_command(whole).unwrap();
    to.audit();
    assert_eq!(buy(&mut to, "cid", &[4]), Err(Refusal::SeatsTaken { seats: vec![4] }));
}
