//! Buyers who correct their own e-mail address.

use marquee_ledger::command::BuyerChange;
use marquee_ledger::orders::buyer_correction::BUYER_CORRECTION_WINDOW_MS;
use marquee_ledger::orders::eligibility::Prohibition;
use marquee_ledger::{AccountId, Command, OrderId, Outcome, Refusal, Request, levels};

use crate::fixture::{self, HALL, PERFORMANCE, TestLedger};

const STAFF_ONLY: Refusal = Refusal::Prohibited(Prohibition::WrongParty);

fn book() -> (TestLedger, OrderId) {
    let mut ledger = TestLedger::new();
    ledger.level = levels::ORDER_LINES;
    let layout = fixture::parse_layout("....");
    let terms = fixture::default_terms();
    ledger.apply_command(Command::DefineLayout { hall: HALL, version: 1, layout }).unwrap();
    ledger.apply_command(Command::OpenPerformance { performance: PERFORMANCE, terms }).unwrap();
    let hold = fixture::hold_seats("ann", &[0, 1]);
    let buyer = fixture::guest_buyer("ann");
    let bought = ledger.apply_command(Command::Buy { hold, buyer, payment: fixture::sandbox_payment() });
    let Ok(Outcome::Ordered { order, .. }) = bought else { panic!("{bought:?}") };
    ledger.apply_command(fixture::capture_command(order, 2_000)).unwrap();
    (ledger, order)
}

fn change_to(order: OrderId, name: &str) -> BuyerChange {
    let buyer = fixture::guest_buyer(name);
    let secret = fixture::secret_for(name);
    BuyerChange { order, buyer, secret, reason: String::new(), by: None, kind: None }
}

#[test]
fn only_two_of_three_concurrent_corrections_succeed() {
    let (mut ledger, order) = book();
    let requests = ["bob", "cid", "dan"]
        .map(|name| Request { key: None, command: Command::CorrectBuyer(change_to(order, name)) });
    let results: Vec<_> = ledger.apply_entry(&requests).into_iter().map(|answer| answer.result).collect();
    assert_eq!(results, [Ok(Outcome::Done), Ok(Outcome::Done), Err(Refusal::HistoryFull)]);
}

#[test]
fn corrections_end_an_hour_after_the_order() {
    let (mut ledger, order) = book();
    ledger.now_ms += BUYER_CORRECTION_WINDOW_MS - 1;
    assert_eq!(ledger.apply_command(Command::CorrectBuyer(change_to(order, "bob"))), Ok(Outcome::Done));
    ledger.now_ms += 1;
    assert_eq!(ledger.apply_command(Command::CorrectBuyer(change_to(order, "cid"))), Err(STAFF_ONLY));
    assert_eq!(ledger.apply_command(Command::ChangeBuyer(change_to(order, "cid"))), Ok(Outcome::Done));
}

#[test]
fn a_buyer_cannot_undo_a_change_by_staff() {
    let (mut ledger, order) = book();
    let by_staff = BuyerChange { by: Some(AccountId(7)), ..change_to(order, "bob") };
    ledger.apply_command(Command::ChangeBuyer(by_staff)).unwrap();
    assert_eq!(ledger.apply_command(Command::CorrectBuyer(change_to(order, "ann"))), Err(STAFF_ONLY));
}
