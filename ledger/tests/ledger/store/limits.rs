//! A group's limits come from its log, so a replica's local options cannot affect responses.

use marquee_ledger::{Command, Limits, Options, Outcome, Refusal};

use crate::fixture::{self, HALL, TestLedger};

const SMALL_LIMITS: Limits =
    Limits { places_per_hold_max: 2, holds_per_holder_max: 3, keys_max: 4, ahead_ms: 0 };

/// Sets the limits, then places and retries holds until the limits are exceeded.
fn hold_past_limits(options: Options) -> TestLedger {
    let mut stage = TestLedger::with_options(options);
    stage.apply_command(Command::SetLimits(SMALL_LIMITS)).unwrap();
    let layout = fixture::parse_layout("..........");
    stage.apply_command(Command::DefineLayout { hall: HALL, version: 1, layout }).unwrap();
    let performance = fixture::PERFORMANCE;
    let terms = fixture::default_terms();
    stage.apply_command(Command::OpenPerformance { performance, terms }).unwrap();
    for seats in [&[0, 1, 2][..], &[0, 1], &[2], &[3], &[4]] {
        let id = u128::from(seats[0]) + 10 * seats.len() as u128;
        for _time in 0..2 {
            // The hash chain records the response, whether it is a success or a rejection.
            stage.apply_with_key(id, id, Command::Hold(fixture::hold_seats("ann", seats)));
        }
        stage.reopen();
    }
    // The first key has been evicted by now on every replica.
    stage.apply_with_key(30, 30, Command::Hold(fixture::hold_seats("bob", &[5, 6])));
    stage.audit();
    stage
}

#[test]
fn local_options_do_not_affect_the_ledger_once_limits_are_set() {
    let default = hold_past_limits(Options::default()).ledger.chain_head();
    for (keys_max, places_per_hold_max, holds_per_holder_max) in [(2, 1, 1), (1 << 20, 100, 0), (6, 5, 2)] {
        let options = Options { keys_max, places_per_hold_max, holds_per_holder_max, seats_cached_max: 1 };
        assert_eq!(hold_past_limits(options).ledger.chain_head(), default, "{options:?}");
    }
}

#[test]
fn new_limits_apply_from_the_next_entry() {
    let mut stage = hold_past_limits(Options::default());
    assert_eq!(stage.read(|ledger| ledger.limits().unwrap()), Some(SMALL_LIMITS));
    let hold = |stage: &mut TestLedger, seats: &[u32]| {
        stage.apply_command(Command::Hold(fixture::hold_seats("eve", seats))).map(|_held| ())
    };
    assert_eq!(hold(&mut stage, &[7, 8, 9]), Err(Refusal::TooManyPlaces { max: 2 }));
    let more = Limits { places_per_hold_max: 3, ..SMALL_LIMITS };
    assert_eq!(stage.apply_command(Command::SetLimits(more)), Ok(Outcome::Done));
    assert_eq!(hold(&mut stage, &[7, 8, 9]), Ok(()));
}

#[test]
fn invalid_limits_are_rejected() {
    let mut stage = TestLedger::new();
    for limits in [Limits { places_per_hold_max: 0, ..SMALL_LIMITS }, Limits { keys_max: 1, ..SMALL_LIMITS }]
    {
        assert!(
            matches!(stage.apply_command(Command::SetLimits(limits)), Err(Refusal::Invalid(_))),
            "{limits:?}"
        );
        assert_eq!(stage.read(|ledger| ledger.limits().unwrap()), None);
    }
}

#[test]
fn clock_correction_undoes_a_forward_jump_and_preserves_hold_lifetimes() {
    const DAY_MS: u64 = 24 * 3_600_000;
    let mut stage = hold_past_limits(Options::default());
    let before = stage.apply_command(Command::Hold(fixture::hold_seats("eve", &[7]))).unwrap();
    let Outcome::Held(before) = before else { panic!("{before:?}") };
    // The clock jumps ahead briefly, and log time cannot go back afterwards.
    stage.now_ms += 400 * DAY_MS;
    let wrong = stage.apply_command(Command::Hold(fixture::hold_seats("fay", &[8])));
    assert!(matches!(wrong, Err(Refusal::SaleOver)), "{wrong:?}");
    stage.apply_command(Command::SetLimits(SMALL_LIMITS)).unwrap();
    stage.now_ms -= 400 * DAY_MS;
    assert!(matches!(
        stage.apply_command(Command::Hold(fixture::hold_seats("fay", &[8]))),
        Err(Refusal::SaleOver)
    ));

    stage.apply_command(Command::SetLimits(Limits { ahead_ms: 400 * DAY_MS, ..SMALL_LIMITS })).unwrap();
    // From now on, the leader adds the correction to its clock when it timestamps entries.
    stage.now_ms += 400 * DAY_MS;
    for _start in 0..2 {
        let held = stage.apply_command(Command::Hold(fixture::hold_seats("fay", &[8])));
        let Ok(Outcome::Held(held)) = held else { panic!("{held:?}") };
        assert_eq!(held.expires_at_ms, before.expires_at_ms, "the expiry is based on the corrected time");
        stage
            .apply_command(Command::ReleaseHold { hold: held.hold, secret: fixture::secret_for("fay") })
            .unwrap();
        stage.reopen();
    }
    stage.audit();
}
