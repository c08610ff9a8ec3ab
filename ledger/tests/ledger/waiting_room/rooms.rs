//! Waiting rooms: the draw, passes and their limits, room time and venue moves.

use marquee_ledger::catalog::terms::Terms;
use marquee_ledger::command::{PlacedHold, Secret};
use marquee_ledger::holds::hold::CustomerKey;
use marquee_ledger::waiting_room::{DRAW_DELAY_MS, RoomCommand, RoomPass, RoomSettings, WaitingRoom};
use marquee_ledger::{Command, HoldPreview, Options, Outcome, Refusal, Request, RequestKey, levels};

use crate::fixture::{self, HALL, PERFORMANCE, START_MS, TestLedger};
use crate::operations::migration_coordinator::TestCoordinator;

const HOLDS_MAX: usize = 2;
const TICKETS_MAX: usize = 3;

fn empty_ledger() -> TestLedger {
    let options = Options { holds_per_holder_max: HOLDS_MAX as u32, ..Options::default() };
    let mut stage = TestLedger::with_options(options);
    stage.level = levels::WAITING_ROOMS;
    stage
}

/// Returns a ledger with a room for a sale that opens at `on_sale_from_ms`.
fn ledger_with_room(on_sale_from_ms: u64) -> TestLedger {
    let mut stage = empty_ledger();
    let layout = fixture::parse_layout(&".".repeat(40));
    stage.apply_command(Command::DefineLayout { hall: HALL, version: 1, layout }).unwrap();
    let terms = Terms { on_sale_from_ms, ticket_limit: TICKETS_MAX as u16, ..fixture::default_terms() };
    stage.apply_command(Command::OpenPerformance { performance: PERFORMANCE, terms }).unwrap();
    schedule(&mut stage, 1);
    stage
}

fn apply(stage: &mut TestLedger, command: RoomCommand) {
    stage.apply_command(Command::Room(PERFORMANCE, Box::new(command))).unwrap();
}

fn schedule(stage: &mut TestLedger, seed: u128) {
    let settings = RoomSettings { admissions_per_minute: None, require_account: false };
    apply(stage, RoomCommand::Schedule { settings, shared_with: None, seed: Secret(seed) });
}

fn advance(stage: &mut TestLedger, threshold: u64) {
    let room = room(stage).id;
    apply(stage, RoomCommand::Advance { room, threshold });
}

fn room(stage: &TestLedger) -> WaitingRoom {
    stage.read(|reader| reader.waiting_room(PERFORMANCE)).unwrap().unwrap()
}

fn pass(stage: &TestLedger, place: u64) -> Option<RoomPass> {
    Some(RoomPass { room: room(stage).id, owner: CustomerKey(place.into()), place })
}

#[test]
fn nobody_is_admitted_before_the_draw_and_rescheduling_keeps_the_seed() {
    let mut stage = ledger_with_room(START_MS + 60_000);
    stage.now_ms += 60_000 + DRAW_DELAY_MS - 1;
    advance(&mut stage, 5);
    assert_eq!((room(&stage).is_drawn, room(&stage).admissions.threshold), (false, 0));
    stage.now_ms += 1;
    advance(&mut stage, 5);
    schedule(&mut stage, 2);
    let after = room(&stage);
    assert_eq!((after.is_drawn, after.admissions.threshold, after.seed), (true, 5, Secret(1)));
    stage.apply_command(Command::WithdrawPerformance { performance: PERFORMANCE }).unwrap();
    assert!(stage.read(|reader| reader.waiting_rooms()).unwrap().is_empty());
}

#[test]
fn previews_match_the_command_with_and_without_a_pass() {
    let mut stage = ledger_with_room(START_MS + 1_000);
    let hold = Command::Hold(fixture::hold_seats("ann", &[0]));
    for command in [hold.clone(), hold.with_pass(pass(&stage, 0))] {
        let refusal = stage.apply_command(command.clone()).unwrap_err();
        let preview = stage.ledger.preview_hold(&Request { key: None, command }, stage.now_ms);
        assert_eq!(preview, HoldPreview::Refused(refusal));
    }
    let key = RequestKey { id: 1, body: 1 };
    assert!(stage.ledger.is_key_unused(PERFORMANCE.partition(), key));
    stage.apply_with_key(1, 1, Command::Room(PERFORMANCE, Box::new(RoomCommand::Close))).result.unwrap();
    assert!(!stage.ledger.is_key_unused(PERFORMANCE.partition(), key));
}

#[test]
fn a_pass_expires_in_room_time_and_a_retry_keeps_its_answer() {
    let mut stage = ledger_with_room(START_MS);
    let hold = Command::Hold(fixture::hold_seats("ann", &[0]));
    let with_pass = hold.clone().with_pass(pass(&stage, 0));
    assert_eq!(stage.apply_with_key(1, 1, hold.clone()).result, Err(Refusal::PassRequired));
    advance(&mut stage, 1);
    // An hour without a quorum.
    stage.now_ms += 3_600_000;
    advance(&mut stage, 0);
    let first = stage.apply_with_key(1, 1, with_pass.clone());
    assert!(first.result.is_ok(), "{first:?}");
    for _heartbeat in 0..64 {
        stage.now_ms += 10_000;
        advance(&mut stage, 0);
    }
    assert!(!room(&stage).admissions.is_heartbeat_due(stage.now_ms + 60_000));
    let another = Command::Hold(fixture::hold_seats("ann", &[1])).with_pass(pass(&stage, 0));
    assert_eq!(stage.apply_command(another), Err(Refusal::PassRequired));
    for retry in [with_pass, hold] {
        assert_eq!(stage.apply_with_key(1, 1, retry), first);
    }
}

#[test]
fn anonymizing_an_order_unlinks_it_from_the_owner_of_the_pass() {
    let mut stage = ledger_with_room(START_MS);
    advance(&mut stage, 1);
    let pass = pass(&stage, 0);
    let buy = |who: &str, seat: u32| {
        let hold = fixture::hold_seats(who, &[seat]);
        let buyer = fixture::guest_buyer(who);
        Command::Buy { hold, buyer, payment: fixture::sandbox_payment() }.with_pass(pass)
    };
    let bought = stage.apply_command(buy("ann", 0));
    let Ok(Outcome::Ordered { order, .. }) = bought else { panic!("{bought:?}") };
    stage.apply_command(buy("bob", 1)).unwrap();
    assert_eq!(stage.apply_command(buy("cat", 2)), Err(Refusal::TooManyHolds { max: HOLDS_MAX as u32 }));
    stage.apply_command(Command::Anonymise { orders: vec![order], account: None, erasure: None }).unwrap();
    stage.apply_command(buy("cat", 2)).unwrap();
    stage.audit();
}

/// Every hold has another holder, so only the pass can enforce the limits.
#[test]
fn random_commands_match_a_model_across_restarts_and_a_venue_move() {
    for seed in 0..6 {
        let mut rng = fastrand::Rng::with_seed(seed);
        let mut stage = ledger_with_room(START_MS);
        let mut threshold = 0;
        let mut is_paused = false;
        let mut holds: Vec<(u64, String, PlacedHold)> = Vec::new();
        for step in 0..80 {
            stage.now_ms += 1_000;
            if step == 40 {
                let mut to = empty_ledger();
                to.now_ms = stage.now_ms;
                TestCoordinator::start_attempt(&mut stage, 1, 100).finish_migration(&mut stage, &mut to);
                stage = to;
            }
            match rng.u8(..10) {
                0 | 1 => {
                    let wanted = rng.u64(..4);
                    advance(&mut stage, wanted);
                    threshold = if is_paused { threshold } else { wanted.max(threshold) };
                }
                2 => {
                    is_paused = rng.u8(..3) == 0;
                    apply(&mut stage, RoomCommand::Control { is_paused: Some(is_paused), message: None });
                    stage.reopen();
                }
                3 if !holds.is_empty() => {
                    let (_place, who, held) = holds.swap_remove(rng.usize(..holds.len()));
                    let release = Command::ReleaseHold { hold: held.hold, secret: fixture::secret_for(&who) };
                    stage.apply_command(release).unwrap();
                }
                _ => {
                    let place = rng.u64(..4);
                    let count = rng.usize(1..3);
                    let who = format!("g{step}");
                    let is_free = |seat: &u32| {
                        let seat = marquee_ledger::command::SeatOrArea::Seat(*seat);
                        holds.iter().all(|(_, _, held)| held.places.iter().all(|priced| priced.place != seat))
                    };
                    let seats: Vec<_> = (0..40).filter(is_free).take(count).collect();
                    let own = holds.iter().filter(|(owner, ..)| *owner == place);
                    let own: Vec<_> = own.map(|(_, _, held)| held.places.len()).collect();
                    let expected = if place >= threshold {
                        Some(Refusal::PassRequired)
                    } else if own.iter().sum::<usize>() + count > TICKETS_MAX {
                        Some(Refusal::TicketLimit { limit: TICKETS_MAX as u16 })
                    } else {
                        (own.len() >= HOLDS_MAX).then_some(Refusal::TooManyHolds { max: HOLDS_MAX as u32 })
                    };
                    let command =
                        Command::Hold(fixture::hold_seats(&who, &seats)).with_pass(pass(&stage, place));
                    let result = stage.apply_command(command);
                    assert_eq!(result.as_ref().err(), expected.as_ref(), "seed {seed}, step {step}");
                    if let Ok(Outcome::Held(held)) = result {
                        holds.push((place, who, held));
                    }
                }
            }
            assert_eq!(room(&stage).admissions.threshold, threshold, "seed {seed}, step {step}");
        }
        stage.audit();
    }
}
