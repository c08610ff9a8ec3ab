//! The gateway call log: deduplication, size limits, retention and migration.

use marquee_ledger::payments::gateway_calls::{GatewayCall, MAX_CALLS_PER_ORDER, MAX_RESPONSE_BYTES};
use marquee_ledger::{Command, OrderId, Outcome, Refusal};

use crate::fixture::{self, HALL, PERFORMANCE, TestLedger};
use crate::operations::migration_coordinator::TestCoordinator;

const YEAR_MS: u64 = 365 * 24 * 3_600_000;

fn ledger_on_sale() -> TestLedger {
    let mut stage = TestLedger::new();
    let layout = fixture::parse_layout("..........");
    stage.apply_command(Command::DefineLayout { hall: HALL, version: 1, layout }).unwrap();
    let mut terms = fixture::default_terms();
    let starts_at_ms = stage.now_ms + 9 * YEAR_MS;
    terms.starts_at_ms = starts_at_ms;
    terms.on_sale_until_ms = starts_at_ms;
    stage.apply_command(Command::OpenPerformance { performance: PERFORMANCE, terms }).unwrap();
    stage
}

fn place_order(stage: &mut TestLedger, who: &str, seat: u32) -> OrderId {
    let hold = fixture::hold_seats(who, &[seat]);
    let buyer = fixture::guest_buyer(who);
    let bought = stage.apply_command(Command::Buy { hold, buyer, payment: fixture::sandbox_payment() });
    let Ok(Outcome::Ordered { order, .. }) = bought else { panic!("{bought:?}") };
    order
}

fn gateway_call(from_ms: u64, tries: u32, said: &str) -> GatewayCall {
    let event = String::new();
    let said = said.to_owned();
    GatewayCall { refund: None, event, from_ms, at_ms: from_ms + u64::from(tries), tries, next_ms: 0, said }
}

fn logged_responses(stage: &TestLedger, order: OrderId) -> Vec<(u32, String)> {
    let calls = stage.read(|reader| reader.gateway_calls(order)).unwrap();
    calls.into_iter().map(|call| (call.tries, call.said)).collect()
}

#[test]
fn retries_and_duplicate_events_share_one_record() {
    let mut stage = ledger_on_sale();
    let order = place_order(&mut stage, "ann", 0);
    for (from_ms, tries, words) in
        [(5, 8, "status 500"), (5, 9, "paid"), (5, 8, "status 500"), (6, 1, "none")]
    {
        stage.apply_command(Command::NoteCall { order, call: gateway_call(from_ms, tries, words) }).unwrap();
    }
    let event = GatewayCall { event: "evt_1".to_owned(), ..gateway_call(7, 1, "paid") };
    for at_ms in [7, 8] {
        let call = GatewayCall { from_ms: at_ms, at_ms, ..event.clone() };
        stage.apply_command(Command::NoteCall { order, call }).unwrap();
    }
    let words = |tries, words: &str| (tries, words.to_owned());
    assert_eq!(logged_responses(&stage, order), [words(9, "paid"), words(1, "none"), words(1, "paid")]);
    let unknown = Command::NoteCall { order: OrderId(7), call: gateway_call(1, 1, "") };
    assert_eq!(stage.apply_command(unknown), Err(Refusal::UnknownOrder));
    stage.audit();
}

#[test]
fn call_log_is_bounded_in_count_length_and_age() {
    let mut stage = ledger_on_sale();
    let first = place_order(&mut stage, "ann", 0);
    for from_ms in 1..=MAX_CALLS_PER_ORDER as u64 + 3 {
        let call = gateway_call(from_ms, 1, &"ü".repeat(MAX_RESPONSE_BYTES));
        stage.apply_command(Command::NoteCall { order: first, call }).unwrap();
    }
    let calls = stage.read(|reader| reader.gateway_calls(first)).unwrap();
    assert_eq!(
        (calls.len(), calls[0].from_ms),
        (MAX_CALLS_PER_ORDER, 4),
        "the most recent calls are retained"
    );
    assert!(calls.iter().all(|call| call.said.len() == MAX_RESPONSE_BYTES));

    stage.now_ms += YEAR_MS;
    let second = place_order(&mut stage, "bob", 1);
    stage.apply_command(Command::NoteCall { order: second, call: gateway_call(1, 1, "paid") }).unwrap();
    assert_eq!(logged_responses(&stage, first).len(), MAX_CALLS_PER_ORDER);
    stage.now_ms += YEAR_MS + 1;
    stage.apply_command(Command::NoteCall { order: second, call: gateway_call(2, 1, "paid") }).unwrap();
    assert_eq!((logged_responses(&stage, first).len(), logged_responses(&stage, second).len()), (0, 2));
}

#[test]
fn call_log_migrates_with_its_venue() {
    let mut from = ledger_on_sale();
    let mut to = TestLedger::new();
    let first = place_order(&mut from, "ann", 0);
    from.apply_command(Command::NoteCall { order: first, call: gateway_call(1, 8, "status 500") }).unwrap();
    let mut mover = TestCoordinator::start_attempt(&mut from, 1, 9);
    mover.send_missing_rows(&from, &mut to).unwrap();
    from.apply_command(Command::NoteCall { order: first, call: gateway_call(1, 9, "paid") }).unwrap();
    mover.finish_migration(&mut from, &mut to);
    assert_eq!(logged_responses(&to, first), [(9, "paid".to_owned())]);
    mover.delete_source_rows(&mut from);
    assert_eq!(logged_responses(&from, first), []);
    to.audit();
}
