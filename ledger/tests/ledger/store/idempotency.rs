//! The same idempotency key gets the same response, including after a restart.

use marquee_ledger::{Command, Outcome, Refusal};

use crate::fixture::{self, HALL, PERFORMANCE, TestLedger, secret_for};

fn hold_command(seat: u32) -> Command {
    Command::Hold(fixture::hold_seats("ann", &[seat]))
}

fn ledger_on_sale() -> TestLedger {
    let mut stage = TestLedger::new();
    let layout = fixture::parse_layout(".....");
    stage.apply_command(Command::DefineLayout { hall: HALL, version: 1, layout }).unwrap();
    stage
        .apply_command(Command::OpenPerformance { performance: PERFORMANCE, terms: fixture::default_terms() })
        .unwrap();
    stage
}

#[test]
fn retry_gets_the_original_response() {
    let mut stage = ledger_on_sale();
    let first = stage.apply_with_key(1, 10, hold_command(2));
    assert!(matches!(first.result, Ok(Outcome::Held(_))));
    assert_eq!(stage.apply_with_key(1, 10, hold_command(2)), first);
    stage.reopen();
    stage.now_ms += 1;
    assert_eq!(stage.apply_with_key(1, 10, hold_command(2)), first);
}

#[test]
fn retry_gets_the_original_rejection() {
    let mut stage = ledger_on_sale();
    let held = stage.apply_with_key(1, 10, hold_command(2));
    let refused = stage.apply_with_key(2, 20, hold_command(2));
    assert_eq!(refused.result, Err(Refusal::SeatsTaken { seats: vec![2] }));
    let Ok(Outcome::Held(held)) = held.result else { panic!() };
    stage.apply_command(Command::ReleaseHold { hold: held.hold, secret: secret_for("ann") }).unwrap();
    assert_eq!(
        stage.apply_with_key(2, 20, hold_command(2)),
        refused,
        "the rejection is replayed although the seat is now free"
    );
}

#[test]
fn reusing_a_key_for_another_request_is_rejected() {
    let mut stage = ledger_on_sale();
    stage.apply_with_key(1, 10, hold_command(2));
    assert_eq!(stage.apply_with_key(1, 11, hold_command(3)).result, Err(Refusal::KeyReused));
    assert!(stage.apply_with_key(3, 11, hold_command(3)).result.is_ok(), "the rejected request held no seat");
}

#[test]
fn retry_within_one_entry_is_deduplicated() {
    use marquee_ledger::{Request, RequestKey};
    let mut stage = ledger_on_sale();
    let request = Request { key: Some(RequestKey { id: 5, body: 5 }), command: hold_command(0) };
    let answers = stage.apply_entry(&[request.clone(), request]);
    assert!(answers[0].result.is_ok());
    assert_eq!(answers[0], answers[1]);
}
