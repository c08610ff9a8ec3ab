//! Canceling a venue's migration at the source, and taking the venue back.

use marquee_ledger::operations::migration::{Cutover, MigrationAction, MoveDecision};
use marquee_ledger::{Command, Outcome, Refusal};
use marquee_schema::Level;

use crate::fixture::{FirstLevel, TestLedger, VENUE};
use crate::operations::migration_coordinator::{TestCoordinator, cutover_command, migration_command};
use crate::operations::venue_migration::{buy, ledger_on_sale};

fn decide(source: &mut TestLedger, decision: MoveDecision) -> Option<MoveDecision> {
    let command = Command::DecideMove { venue: VENUE, epoch: 1, decision };
    let Ok(Outcome::MoveDecided(decision)) = source.submit(None, &command) else {
        return None;
    };
    Some(decision)
}

/// Returns a source that froze its venue after recording `decision`, and the cutover that it would send.
fn frozen_source(decision: Option<MoveDecision>) -> (TestLedger, Cutover) {
    let mut source = ledger_on_sale(2);
    let mut destination = TestLedger::new();
    source.level = Level(20);
    let mut coordinator = TestCoordinator::start_attempt(&mut source, 1, 100);
    coordinator.send_missing_rows(&source, &mut destination).unwrap();
    if let Some(decision) = decision {
        assert_eq!(decide(&mut source, decision), Some(decision));
    }
    source.apply_command(migration_command(1, MigrationAction::Depart { attempt: 1 })).unwrap();
    let Command::Transfer(step) = cutover_command(&source, &destination, 1, 1) else { panic!() };
    let MigrationAction::Settle(cutover) = step.act else { panic!() };
    (source, cutover)
}

#[test]
fn a_canceled_move_is_never_handed_over() {
    let _level = FirstLevel::enter();
    let (mut source, cutover) = frozen_source(Some(MoveDecision::Pending));
    assert_eq!(decide(&mut source, MoveDecision::Cancel), Some(MoveDecision::Cancel));
    assert_eq!(decide(&mut source, MoveDecision::HandOver(cutover.departure)), Some(MoveDecision::Cancel));
    source.apply_command(migration_command(1, MigrationAction::Stay)).unwrap();
    assert_eq!(decide(&mut source, MoveDecision::HandOver(cutover.departure)), None);
    buy(&mut source, "ann", &[3]).unwrap();
}

#[test]
fn a_handover_cannot_be_canceled_even_in_a_later_attempt() {
    let _level = FirstLevel::enter();
    let (mut source, cutover) = frozen_source(Some(MoveDecision::Pending));
    let handover = MoveDecision::HandOver(cutover.departure);
    assert_eq!(decide(&mut source, handover), Some(handover));
    source.reopen();
    source.apply_command(migration_command(1, MigrationAction::Prepare)).unwrap();
    assert_eq!(decide(&mut source, MoveDecision::Cancel), Some(handover));
    source.apply_command(migration_command(1, MigrationAction::Forget { limit: 1_000 })).unwrap();
    source.audit();
}

#[test]
fn a_venue_that_was_frozen_without_a_decision_cannot_be_resumed() {
    let _level = FirstLevel::enter();
    let (mut source, _cutover) = frozen_source(None);
    assert_eq!(decide(&mut source, MoveDecision::Pending), None);
    assert_eq!(decide(&mut source, MoveDecision::Cancel), None);
}

#[test]
fn taking_a_venue_back_pauses_its_online_sales() {
    let _level = FirstLevel::enter();
    let (mut source, cutover) = frozen_source(Some(MoveDecision::Pending));
    let departure = cutover.departure;
    let takeover = Cutover { lost_after: Some(departure.counter), ..cutover };
    let take_back = migration_command(2, MigrationAction::Settle(takeover));
    assert_eq!(source.apply_command(take_back.clone()), Err(Refusal::StaleStep));
    decide(&mut source, MoveDecision::HandOver(departure)).unwrap();
    source.apply_command(take_back).unwrap();
    assert_eq!(buy(&mut source, "ann", &[3]), Err(Refusal::SalesPaused));
    source.apply_command(Command::ReopenSales).unwrap();
    buy(&mut source, "ann", &[3]).unwrap();
    source.audit();
}
