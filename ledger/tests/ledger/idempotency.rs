//! The same idempotency key gets the same response, including after a restart.

use marquee_ledger::{Command, Outcome, Refusal};

use crate::stage::{self, HALL, PERFORMANCE, Stage, secret};

fn hold(seat: u32) -> Command {
    Command::Hold(stage::hold_seats("ann", &[seat]))
}

fn on_sale() -> Stage {
    let mut stage = Stage::new();
    let layout = stage::hall(".....");
    stage.command(Command::DefineLayout { hall: HALL, version: 1, layout }).unwrap();
    stage.command(Command::OpenPerformance { performance: PERFORMANCE, terms: stage::terms() }).unwrap();
    stage
}

#[test]
fn retry_gets_the_original_response() {
    let mut stage = on_sale();
    let first = stage.keyed(1, 10, hold(2));
    assert!(matches!(first.result, Ok(Outcome::Held(_))));
    assert_eq!(stage.keyed(1, 10, hold(2)), first);
    stage.reopen();
    stage.now_ms += 1;
    assert_eq!(stage.keyed(1, 10, hold(2)), first);
}

#[test]
fn retry_gets_the_original_rejection() {
    let mut stage = on_sale();
    let held = stage.keyed(1, 10, hold(2));
    let refused = stage.keyed(2, 20, hold(2));
    assert_eq!(refused.result, Err(Refusal::SeatsTaken { seats: vec![2] }));
    let Ok(Outcome::Held(held)) = held.result else { panic!() };
    stage.command(Command::ReleaseHold { hold: held.hold, secret: secret("ann") }).unwrap();
    assert_eq!(
        stage.keyed(2, 20, hold(2)),
        refused,
        "the rejection is replayed although the seat is now free"
    );
}

#[test]
fn reusing_a_key_for_another_request_is_rejected() {
    let mut stage = on_sale();
    stage.keyed(1, 10, hold(2));
    assert_eq!(stage.keyed(1, 11, hold(3)).result, Err(Refusal::KeyReused));
    assert!(stage.keyed(3, 11, hold(3)).result.is_ok(), "the rejected request held no seat");
}

#[test]
fn retry_within_one_entry_is_deduplicated() {
    use marquee_ledger::{Key, Request};
    let mut stage = on_sale();
    let request = Request { key: Some(Key { id: 5, body: 5 }), command: hold(0) };
    let answers = stage.entry(&[request.clone(), request]);
    assert!(answers[0].result.is_ok());
    assert_eq!(answers[0], answers[1]);
}
