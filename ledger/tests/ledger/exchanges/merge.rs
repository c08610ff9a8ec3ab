//! Merging a box office's changes into the group that took over its venue.

use marquee_ledger::command::CancellingParty;
use marquee_ledger::migration::{MergeStep, MigrationAction, OrderImport, SeatClaim};
use marquee_ledger::order::RefundId;
use marquee_ledger::{Command, ExtendedCommand, OrderId, levels};

use super::Theater;
use super::races::scan;
use crate::fixture::{self, PERFORMANCE, TestLedger, VENUE};
use crate::migration_coordinator::migration_command;
use crate::takeover::take_over;

/// Returns the box office, the new owner, and an order for seats 0 and 1 that both have.
fn histories() -> (Theater, Theater, OrderId) {
    let mut office = Theater::new();
    office.0.level = levels::TAKEOVER_MERGE;
    let known = office.buy(&[0, 1]);
    let mut owner = Theater(TestLedger::new());
    owner.0.level = levels::TAKEOVER_MERGE;
    take_over(&office.0, &mut owner.0);
    (office, owner, known)
}

/// Applies a step twice, as a retry would, and returns whether it was accepted.
fn merge(owner: &mut Theater, step: MergeStep) -> bool {
    let command = ExtendedCommand::Merge { venue: VENUE, step: Box::new(step) };
    let result = owner.0.apply_extended(None, &command);
    assert_eq!(owner.0.apply_extended(None, &command), result);
    owner.0.audit();
    result.is_ok()
}

fn import(office: &Theater, order: OrderId) -> OrderImport {
    OrderImport { order: office.order(order), layout_version: 1, keeps_day: false }
}

fn returns(office: &Theater, order: OrderId) -> MergeStep {
    let state = office.0.read(|reader| reader.purchase_state(order)).unwrap().unwrap();
    MergeStep::Returns {
        orders: vec![import(office, order)],
        record: Some(Box::new(state.purchase)),
        rows: Vec::new(),
    }
}

fn finish(office: &Theater, order: OrderId) -> MergeStep {
    MergeStep::Finish(Box::new(
        office.0.read(|reader| reader.remaining_records(&office.order(order))).unwrap(),
    ))
}

fn settle_refund(office: &mut Theater, order: OrderId) {
    office.apply(Command::SettleRefund { order, refund: RefundId(0), result: Ok(()) }).unwrap();
}

fn killed_seats(owner: &Theater) -> Vec<u32> {
    let kills = owner.0.read(|reader| reader.killed_seats(PERFORMANCE)).unwrap();
    kills.into_iter().flat_map(|kill| kill.seats).collect()
}

#[test]
fn a_return_is_merged_once_its_refund_is_paid() {
    let (mut office, mut owner, known) = histories();
    office.cancel(known, &[0], CancellingParty::Seller);
    assert!(!merge(&mut owner, returns(&office, known)));
    settle_refund(&mut office, known);
    let tasks = owner.tasks();
    assert!(merge(&mut owner, returns(&office, known)));
    assert_eq!(owner.valid([known]), [1]);
    assert_eq!(owner.tasks(), tasks, "the merge sends no money");
}

#[test]
fn a_return_is_not_merged_after_a_refund_or_an_erasure_at_the_owner() {
    for erases in [false, true] {
        let (mut office, mut owner, known) = histories();
        office.cancel(known, &[0], CancellingParty::Seller);
        settle_refund(&mut office, known);
        if erases {
            owner.apply(Command::Anonymise { orders: vec![known], account: None, erasure: None }).unwrap();
        } else {
            owner.cancel(known, &[1], CancellingParty::Seller);
        }
        let before = owner.order(known);
        assert!(!merge(&mut owner, returns(&office, known)));
        assert_eq!(owner.order(known), before);
    }
}

#[test]
fn claimed_seats_are_off_sale_until_their_order_is_adopted_or_given_up() {
    let (mut office, mut owner, _known) = histories();
    let kept = office.buy(&[2, 3]);
    let refunded = office.buy(&[4, 5]);
    let rival = owner.buy(&[3, 4]);
    let claims = [kept, refunded].map(|order| SeatClaim::of(&office.order(order)).unwrap());
    assert!(merge(&mut owner, MergeStep::ClaimSeats(claims.to_vec())));
    assert_eq!(killed_seats(&owner), [2, 5]);
    let is_due =
        |owner: &Theater| owner.0.read(|reader| reader.has_unclaimed_seats(VENUE, &claims[0])).unwrap();
    let adopt = migration_command(1, MigrationAction::Adopt(Box::new(import(&office, kept))));
    assert!(!is_due(&owner) && owner.apply(adopt.clone()).is_err());

    owner.cancel(rival, &[0], CancellingParty::Seller);
    assert!(is_due(&owner));
    owner.apply(adopt).unwrap();
    assert_eq!(killed_seats(&owner), [5]);
    assert!(merge(&mut owner, finish(&office, refunded)));
    assert!(killed_seats(&owner).is_empty());
}

#[test]
fn a_scan_lists_its_order_and_is_merged() {
    let (mut office, mut owner, known) = histories();
    let base = office.0.read(|reader| reader.handover_point()).unwrap();
    office.0.now_ms = fixture::default_terms().starts_at_ms;
    assert!(scan(&mut office, known));
    office.apply(migration_command(1, MigrationAction::Yield { base })).unwrap();
    assert!(office.0.read(|reader| reader.conflict(known)).unwrap().is_some());
    assert!(merge(&mut owner, finish(&office, known)));
    assert_eq!(owner.0.read(|reader| reader.visitors(PERFORMANCE)).unwrap().admitted, 1);
}
