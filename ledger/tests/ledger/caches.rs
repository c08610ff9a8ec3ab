//! In-memory caches and indexes affect only speed, never results.

use marquee_ledger::migration::{MigrationAction, MigrationPhase, MigrationState, MigrationStep};
use marquee_ledger::terms::{HallOccupancy, Terms};
use marquee_ledger::{Command, HallId, Options, Outcome, PerformanceId, Refusal};
use redb::{ReadableTable, TableDefinition};

use crate::fixture::{self, HALL, TestLedger};

/// Holds a few seats in each of ten performances, alternating between them.
fn hold_across_performances(seats_cached_max: usize) -> TestLedger {
    let mut stage = TestLedger::with_options(Options { seats_cached_max, ..Options::default() });
    let layout =
        fixture::parse_layout(".................................... ....................................");
    stage.apply_command(Command::DefineLayout { hall: HALL, version: 1, layout }).unwrap();
    let performances: Vec<_> = (0..10).map(|nth| PerformanceId::from_parts(2, fixture::VENUE, nth)).collect();
    for performance in &performances {
        let (performance, terms) = (*performance, fixture::default_terms());
        stage.apply_command(Command::OpenPerformance { performance, terms }).unwrap();
    }
    for seat in [0, 31, 32, 71] {
        for performance in &performances {
            let mut hold = fixture::hold_seats("ann", &[seat]);
            hold.performance = *performance;
            stage.apply_command(Command::Hold(hold.clone())).unwrap();
            stage
                .apply_command(Command::Hold(hold))
                .expect_err("the seat is still taken after the inventory is reloaded");
        }
    }
    stage.audit();
    stage
}

#[test]
fn cache_size_does_not_affect_the_ledger() {
    assert_eq!(
        hold_across_performances(1).ledger.chain_head(),
        hold_across_performances(1_000_000).ledger.chain_head()
    );
}

#[test]
fn past_performances_are_evicted_and_reloaded_on_demand() {
    let mut stage = hold_across_performances(1_000_000);
    let idle_until = |stage: &mut TestLedger, now_ms: u64| {
        for hour in 0..3 {
            stage.now_ms = now_ms + hour * 3_600_000;
            stage.apply_command(Command::ExpireHolds { limit: 100 }).unwrap();
        }
        stage.ledger.cached_performance_count()
    };
    assert_eq!(idle_until(&mut stage, fixture::START_MS + 3_600_000), 10, "upcoming performances stay");
    assert_eq!(idle_until(&mut stage, fixture::SHOW_START_MS + 48 * 3_600_000), 0);

    let mut hold = fixture::hold_seats("ann", &[0]);
    hold.performance = PerformanceId::from_parts(2, fixture::VENUE, 0);
    stage.apply_command(Command::Hold(hold)).expect_err("the sale has ended");
    assert_eq!(stage.ledger.cached_performance_count(), 1);
    stage.audit();
}

#[test]
fn open_holds_per_holder_are_limited() {
    let mut stage = TestLedger::with_options(Options { holds_per_holder_max: 2, ..Options::default() });
    let layout = fixture::parse_layout(".....");
    stage.apply_command(Command::DefineLayout { hall: HALL, version: 1, layout }).unwrap();
    let (performance, terms) = (fixture::PERFORMANCE, fixture::default_terms());
    stage.apply_command(Command::OpenPerformance { performance, terms }).unwrap();
    let hold = |stage: &mut TestLedger, who: &str, seat| {
        let outcome = stage.apply_command(Command::Hold(fixture::hold_seats(who, &[seat])))?;
        let Outcome::Held(held) = outcome else { panic!("{outcome:?}") };
        Ok::<_, Refusal>(held.hold)
    };
    let first = hold(&mut stage, "ann", 0).unwrap();
    hold(&mut stage, "ann", 1).unwrap();
    assert_eq!(hold(&mut stage, "ann", 2), Err(Refusal::TooManyHolds { max: 2 }));
    stage.reopen();
    assert_eq!(
        hold(&mut stage, "ann", 2),
        Err(Refusal::TooManyHolds { max: 2 }),
        "the limit still applies after a restart"
    );
    hold(&mut stage, "bob", 2).expect("another holder is not affected");
    stage.apply_command(Command::ReleaseHold { hold: first, secret: fixture::secret_for("ann") }).unwrap();
    hold(&mut stage, "ann", 0).expect("releasing a hold allows a new one");
    stage.now_ms += 600_000;
    stage.apply_command(Command::ExpireHolds { limit: 100 }).unwrap();
    hold(&mut stage, "ann", 3).expect("expired holds no longer count");
    stage.audit();
}

/// Opens a performance in a hall of its own, with two kills and a hold.
fn open_with_kills_and_hold(stage: &mut TestLedger, venue: u32, number: u64) -> PerformanceId {
    let (hall, performance) =
        (HallId::from_parts(number, venue, 1), PerformanceId::from_parts(number, venue, 2));
    let layout = fixture::parse_layout(".....");
    stage.apply_command(Command::DefineLayout { hall, version: 1, layout }).unwrap();
    let until_ms = fixture::SHOW_START_MS + 3_600_000;
    let occupancy = Some(HallOccupancy { until_ms, is_shared: false, ends_sale: true, moved: None });
    let terms = Terms { hall, occupancy, ..fixture::default_terms() };
    stage.apply_command(Command::OpenPerformance { performance, terms }).unwrap();
    for seats in [vec![3, 4], vec![2]] {
        stage.apply_command(Command::Kill { performance, seats, reason: "house".to_owned() }).unwrap();
    }
    let mut hold = fixture::hold_seats(&format!("guest{number}"), &[0, 1]);
    hold.performance = performance;
    stage.apply_command(Command::Hold(hold)).unwrap();
    performance
}

/// Makes all performances, kills and holds unreadable, or readable again.
fn toggle_corruption(stage: &TestLedger) {
    let state = stage.state.begin_write().unwrap();
    for name in ["g1/ledger_performances", "g1/ledger_kills", "g1/ledger_holds"] {
        let mut table = state.open_table(TableDefinition::<&[u8; 16], &[u8]>::new(name)).unwrap();
        let rows = table.iter().unwrap().map(Result::unwrap);
        let rows: Vec<_> = rows.map(|(key, bytes)| (*key.value(), bytes.value().to_vec())).collect();
        for (key, mut bytes) in rows {
            bytes[0] ^= 1;
            table.insert(&key, bytes.as_slice()).unwrap();
        }
    }
    state.commit().unwrap();
}

#[test]
fn commands_for_a_performance_read_no_rows_of_other_venues() {
    let mut stage = TestLedger::new();
    let other = open_with_kills_and_hold(&mut stage, 8, 1);
    stage.reopen();
    toggle_corruption(&stage);
    assert!(stage.read(|reader| reader.killed_seats(other).is_err()));

    let [withdrawn, canceled] = [2, 3].map(|number| open_with_kills_and_hold(&mut stage, 7, number));
    let kills = stage.read(|reader| reader.killed_seats(withdrawn).unwrap());
    assert_eq!(kills.into_iter().map(|kill| kill.seats).collect::<Vec<_>>(), [vec![3, 4], vec![2]]);
    stage
        .apply_command(Command::CancelPerformance { performance: canceled, reason: "storm".to_owned() })
        .unwrap();
    assert_eq!(stage.read(|reader| reader.counts().unwrap().holds), 2);
    for performance in [withdrawn, canceled] {
        stage.apply_command(Command::WithdrawPerformance { performance }).unwrap();
    }
    // A row that was left behind is corrupt now, and fails the audit.
    toggle_corruption(&stage);
    stage.audit();
}

#[test]
fn restarts_do_not_affect_the_deletion_of_a_moved_venue() {
    let [resumed, restarted] = [false, true].map(|restarts| {
        let mut stage = TestLedger::new();
        for (number, venue) in (1..).zip([7, 8, 7, 8, 7]) {
            open_with_kills_and_hold(&mut stage, venue, number);
        }
        let mut step = |act| {
            if restarts {
                stage.reopen();
            }
            stage
                .apply_command(Command::Transfer(Box::new(MigrationStep { venue: 7, epoch: 1, act })))
                .unwrap()
        };
        let prepared = step(MigrationAction::Prepare);
        let Outcome::Stands(MigrationState { stage: MigrationPhase::Copied(progress), .. }) = prepared else {
            panic!("{prepared:?}")
        };
        step(MigrationAction::Depart { attempt: progress.attempt });
        while step(MigrationAction::Forget { limit: 2 }) == (Outcome::Treated { count: 2 }) {}
        assert_eq!(stage.read(|reader| reader.performances(None, 9).unwrap().len()), 2);
        stage.audit();
        stage.ledger.chain_head()
    });
    assert_eq!(resumed, restarted);
}

#[test]
fn first_overlap_check_after_a_restart_reads_no_other_performance() {
    let mut stage = TestLedger::new();
    open_with_kills_and_hold(&mut stage, 7, 1);
    stage.reopen();
    toggle_corruption(&stage);
    open_with_kills_and_hold(&mut stage, 7, 2);
}
