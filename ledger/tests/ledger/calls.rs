//! The gateway call log: deduplication, size limits, retention and migration.

use marquee_ledger::calls::{CALLS_MAX, Call, SAID_BYTES_MAX};
use marquee_ledger::{Command, OrderId, Outcome, Refusal};

use crate::mover::Mover;
use crate::stage::{self, HALL, PERFORMANCE, Stage};

const YEAR_MS: u64 = 365 * 24 * 3_600_000;

fn selling() -> Stage {
    let mut stage = Stage::new();
    let layout = stage::hall("..........");
    stage.command(Command::DefineLayout { hall: HALL, version: 1, layout }).unwrap();
    let mut terms = stage::terms();
    let starts_at_ms = stage.now_ms + 9 * YEAR_MS;
    (terms.starts_at_ms, terms.on_sale_until_ms) = (starts_at_ms, starts_at_ms);
    stage.command(Command::OpenPerformance { performance: PERFORMANCE, terms }).unwrap();
    stage
}

fn order(stage: &mut Stage, who: &str, seat: u32) -> OrderId {
    let (hold, buyer) = (stage::hold_seats(who, &[seat]), stage::buyer(who));
    let bought = stage.command(Command::Buy { hold, buyer, payment: stage::choice() });
    let Ok(Outcome::Ordered { order, .. }) = bought else { panic!("{bought:?}") };
    order
}

fn asked(from_ms: u64, tries: u32, said: &str) -> Call {
    let (event, said) = (String::new(), said.to_owned());
    Call { refund: None, event, from_ms, at_ms: from_ms + u64::from(tries), tries, next_ms: 0, said }
}

fn said(stage: &Stage, order: OrderId) -> Vec<(u32, String)> {
    let calls = stage.read(|reader| reader.calls(order)).unwrap();
    calls.into_iter().map(|call| (call.tries, call.said)).collect()
}

#[test]
fn retries_and_duplicate_events_share_one_record() {
    let mut stage = selling();
    let order = order(&mut stage, "ann", 0);
    for (from_ms, tries, words) in
        [(5, 8, "status 500"), (5, 9, "paid"), (5, 8, "status 500"), (6, 1, "none")]
    {
        stage.command(Command::NoteCall { order, call: asked(from_ms, tries, words) }).unwrap();
    }
    let event = Call { event: "evt_1".to_owned(), ..asked(7, 1, "paid") };
    for at_ms in [7, 8] {
        let call = Call { from_ms: at_ms, at_ms, ..event.clone() };
        stage.command(Command::NoteCall { order, call }).unwrap();
    }
    let words = |tries, words: &str| (tries, words.to_owned());
    assert_eq!(said(&stage, order), [words(9, "paid"), words(1, "none"), words(1, "paid")]);
    let unknown = Command::NoteCall { order: OrderId(7), call: asked(1, 1, "") };
    assert_eq!(stage.command(unknown), Err(Refusal::UnknownOrder));
    stage.audit();
}

#[test]
fn call_log_is_bounded_in_count_length_and_age() {
    let mut stage = selling();
    let first = order(&mut stage, "ann", 0);
    for from_ms in 1..=CALLS_MAX as u64 + 3 {
        let call = asked(from_ms, 1, &"ü".repeat(SAID_BYTES_MAX));
        stage.command(Command::NoteCall { order: first, call }).unwrap();
    }
    let calls = stage.read(|reader| reader.calls(first)).unwrap();
    assert_eq!((calls.len(), calls[0].from_ms), (CALLS_MAX, 4), "the most recent calls are retained");
    assert!(calls.iter().all(|call| call.said.len() == SAID_BYTES_MAX));

    stage.now_ms += YEAR_MS;
    let second = order(&mut stage, "bob", 1);
    stage.command(Command::NoteCall { order: second, call: asked(1, 1, "paid") }).unwrap();
    assert_eq!(said(&stage, first).len(), CALLS_MAX);
    stage.now_ms += YEAR_MS + 1;
    stage.command(Command::NoteCall { order: second, call: asked(2, 1, "paid") }).unwrap();
    assert_eq!((said(&stage, first).len(), said(&stage, second).len()), (0, 2));
}

#[test]
fn call_log_migrates_with_its_venue() {
    let (mut from, mut to) = (selling(), Stage::new());
    let first = order(&mut from, "ann", 0);
    from.command(Command::NoteCall { order: first, call: asked(1, 8, "status 500") }).unwrap();
    let mut mover = Mover::prepare(&mut from, 1, 9);
    mover.round(&from, &mut to).unwrap();
    from.command(Command::NoteCall { order: first, call: asked(1, 9, "paid") }).unwrap();
    mover.finish(&mut from, &mut to);
    assert_eq!(said(&to, first), [(9, "paid".to_owned())]);
    mover.forget(&mut from);
    assert_eq!(said(&from, first), []);
    to.audit();
}
