//! Merging a box office's changes into the group that took over its venue.

use marquee_ledger::command::{AreaRequest, CancellingParty, HoldRequest, Selection};
use marquee_ledger::operations::migration::{MergeStep, MigrationAction, OrderImport, SeatClaim};
use marquee_ledger::orders::order::{OrderStatus, RefundId};
use marquee_ledger::{Command, OrderId, Outcome, Refusal, levels};

use super::Theater;
use super::races::scan;
use crate::fixture::{self, HALL, PERFORMANCE, TestLedger, VENUE};
use crate::operations::migration_coordinator::migration_command;
use crate::recovery::takeover::take_over;

/// Returns the box office, the new owner, and an order for seats 0 and 1 that both have.
fn histories() -> (Theater, Theater, OrderId) {
    let mut office = Theater::new();
    office.0.level = levels::TAKEOVER_MERGE;
    let known = office.buy(&[0, 1]);
    let owner = new_owner(&office);
    (office, owner, known)
}

fn new_owner(office: &Theater) -> Theater {
    let mut owner = Theater(TestLedger::new());
    owner.0.level = levels::TAKEOVER_MERGE;
    take_over(&office.0, &mut owner.0);
    owner
}

fn place_order(theater: &mut Theater, hold: HoldRequest) -> Result<OrderId, Refusal> {
    let buyer = fixture::guest_buyer("ann");
    let outcome = theater.apply(Command::Buy { hold, buyer, payment: fixture::sandbox_payment() })?;
    let Outcome::Ordered { order, .. } = outcome else { panic!("{outcome:?}") };
    Ok(order)
}

fn buy_admissions(theater: &mut Theater, quantity: u16) -> Result<OrderId, Refusal> {
    let selection = Selection::Areas(vec![AreaRequest { area: 0, concession: 0, quantity }]);
    let order = place_order(theater, fixture::hold_request("ann", selection))?;
    theater.capture(order);
    Ok(order)
}

fn claim(office: &Theater, order: OrderId) -> MergeStep {
    MergeStep::ClaimSeats(vec![SeatClaim::of(&office.order(order)).unwrap()])
}

/// Applies a step twice, as a retry would, and returns whether it was accepted.
fn merge(owner: &mut Theater, step: MergeStep) -> bool {
    let command = Command::Merge { venue: VENUE, step: Box::new(step) };
    let result = owner.0.submit(None, &command);
    assert_eq!(owner.0.submit(None, &command), result);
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
    let is_due = |owner: &Theater| owner.0.read(|reader| reader.is_claim_due(VENUE, &claims[0])).unwrap();
    let adopt = migration_command(1, MigrationAction::Adopt(Box::new(import(&office, kept))));
    assert!(!is_due(&owner) && owner.apply(adopt.clone()).is_err());

    let release = Command::Revive { performance: PERFORMANCE, seats: vec![2] };
    assert_eq!(owner.apply(release), Err(Refusal::InConflict));

    owner.0.reopen();
    owner.cancel(rival, &[0], CancellingParty::Seller);
    assert_eq!(killed_seats(&owner), [2, 3, 5], "the contested seat is never on sale");
    assert!(is_due(&owner));
    owner.apply(adopt).unwrap();
    assert_eq!(killed_seats(&owner), [5]);
    assert!(merge(&mut owner, finish(&office, refunded)));
    assert!(killed_seats(&owner).is_empty());
}

#[test]
fn claimed_admissions_are_off_sale_until_their_order_is_adopted_or_the_claims_end() {
    let mut office = Theater(TestLedger::new());
    office.0.level = levels::TAKEOVER_MERGE;
    let layout = fixture::parse_layout(".. ,, area:4");
    office.apply(Command::DefineLayout { hall: HALL, version: 1, layout }).unwrap();
    office
        .apply(Command::OpenPerformance { performance: PERFORMANCE, terms: fixture::default_terms() })
        .unwrap();
    let mut owner = new_owner(&office);
    let kept = buy_admissions(&mut office, 3).unwrap();
    let lost = buy_admissions(&mut office, 1).unwrap();
    let rival = buy_admissions(&mut owner, 2).unwrap();
    assert!(merge(&mut owner, claim(&office, kept)));
    assert!(merge(&mut owner, claim(&office, lost)));
    let adopt = migration_command(1, MigrationAction::Adopt(Box::new(import(&office, kept))));
    assert!(owner.apply(adopt.clone()).is_err());

    owner.cancel(rival, &[0, 1], CancellingParty::Seller);
    assert_eq!(buy_admissions(&mut owner, 1), Err(Refusal::AreaFull { area: 0, free: 0 }));
    owner.apply(adopt).unwrap();
    assert!(merge(&mut owner, MergeStep::EndClaims));
    assert_eq!(buy_admissions(&mut owner, 2), Err(Refusal::AreaFull { area: 0, free: 1 }));
}

#[test]
fn an_order_that_was_paid_offline_keeps_its_seats_until_the_owner_records_the_payment() {
    let (mut office, ..) = histories();
    let order = place_order(&mut office, fixture::hold_seats("ann", &[2])).unwrap();
    let mut owner = new_owner(&office);
    office.capture(order);
    assert!(merge(&mut owner, claim(&office, order)));
    owner.0.now_ms += 3_600_000;
    owner.apply(Command::ExpireHolds { limit: 10 }).unwrap();
    assert_eq!(killed_seats(&owner), [2]);
    assert_eq!(owner.capture(order), OrderStatus::Booked);
    assert!(!owner.0.read(|reader| reader.has_seat_claims(VENUE)).unwrap());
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
