//! In-memory caches and indexes affect only speed, never results.

use marquee_ledger::catalog::terms::{HallOccupancy, Terms};
use marquee_ledger::holds::category_counts::SeatCounter;
use marquee_ledger::operations::migration::{MigrationAction, MigrationPhase};
use marquee_ledger::store::rows_read::RowCounter;
use marquee_ledger::{Command, HallId, Options, Outcome, PerformanceId, Refusal, levels};
use marquee_schema::Level;
use redb::{ReadableTable, TableDefinition};

use crate::fixture::{self, HALL, TestLedger};
use crate::operations::migration_coordinator::migration_command;

/// Holds a few seats in each of ten performances, alternating between them.
fn hold_across_performances(seats_cached_max: usize) -> TestLedger {
    let mut stage = TestLedger::with_options(Options { seats_cached_max, ..Options::default() });
    let layout =
        fixture::parse_layout(".................................... ....................................");
    stage.apply_command(Command::DefineLayout { hall: HALL, version: 1, layout }).unwrap();
    let performances: Vec<_> = (0..10).map(|nth| PerformanceId::from_parts(2, fixture::VENUE, nth)).collect();
    for performance in &performances {
        let performance = *performance;
        let terms = fixture::default_terms();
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
fn seats_are_counted_once_and_not_after_a_sale() {
    let mut stage = TestLedger::with_options(Options::default());
    let layout = fixture::parse_layout("...@c ,, area:5");
    stage.apply_command(Command::DefineLayout { hall: HALL, version: 1, layout }).unwrap();
    let performance = fixture::PERFORMANCE;
    stage.apply_command(Command::OpenPerformance { performance, terms: fixture::default_terms() }).unwrap();
    stage.apply_command(Command::Hold(fixture::hold_seats("ann", &[0, 4, 5]))).unwrap();
    let rows_read_by = |counter: &SeatCounter| {
        let rows = RowCounter::named("test", "seat-counter");
        let before = rows.rows();
        let counts = stage.read(|reader| {
            let _attribution = rows.enter();
            counter.counts(reader, performance).unwrap().unwrap()
        });
        assert_eq!(counts.categories, [[8, 7, 1, 0].into(), [2, 1, 0, 0].into()]);
        rows.rows() - before
    };
    assert_eq!(rows_read_by(&stage.ledger.seat_counter()), 1, "only the totals are read");
    let after_restart = SeatCounter::default();
    assert!(rows_read_by(&after_restart) > 1);
    assert_eq!(rows_read_by(&after_restart), 1);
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
    let performance = fixture::PERFORMANCE;
    let terms = fixture::default_terms();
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
    let hall = HallId::from_parts(number, venue, 1);
    let performance = PerformanceId::from_parts(number, venue, 2);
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

/// Deletes venue 7, whose three performances lie between `others` of another venue. Every step but the last must
/// use its limit. Returns the ledger and the most rows that one step read.
fn delete_among_others(level: Level, others: usize, limit: u32, restarts: bool) -> (TestLedger, u64) {
    let mut stage = TestLedger { level, ..TestLedger::new() };
    let half = [vec![7], vec![8; others / 2]].concat();
    for (number, venue) in (1..).zip(half.iter().chain(&half).chain(&[7])) {
        open_with_kills_and_hold(&mut stage, *venue, number);
    }
    stage.apply_command(migration_command(1, MigrationAction::Prepare)).unwrap();
    stage.apply_command(migration_command(1, MigrationAction::Depart { attempt: 1 })).unwrap();
    // Concurrent tests need separate counters.
    let counter = RowCounter::named("test", format!("delete {level} {others} {restarts}").leak());
    let mut rows_max = 0;
    while stage.ledger.migration_state(7).stage != MigrationPhase::Gone {
        if restarts {
            stage.reopen();
        }
        let before = counter.rows();
        let _attribution = counter.enter();
        let outcome = stage.apply_command(migration_command(1, MigrationAction::Forget { limit })).unwrap();
        rows_max = rows_max.max(counter.rows() - before);
        let is_gone = stage.ledger.migration_state(7).stage == MigrationPhase::Gone;
        assert_eq!(outcome == Outcome::Treated { count: limit }, !is_gone);
    }
    assert_eq!(stage.read(|reader| reader.performances(None, 999).unwrap().len()), others);
    stage.audit();
    (stage, rows_max)
}

#[test]
fn restarts_do_not_affect_the_deletion_of_a_moved_venue() {
    for level in [Level::FIRST, levels::BOUNDED_CLEANUP] {
        let [resumed, restarted] =
            [false, true].map(|restarts| delete_among_others(level, 2, 2, restarts).0.ledger.chain_head());
        assert_eq!(resumed, restarted);
    }
}

#[test]
fn deleting_a_moved_venue_reads_no_more_rows_per_entry_in_a_larger_group() {
    let (_stage, small) = delete_among_others(levels::BOUNDED_CLEANUP, 20, 10, false);
    let (mut stage, large) = delete_among_others(levels::BOUNDED_CLEANUP, 100, 10, false);
    assert!(small >= 10 && small.max(large) <= 30, "{small} and {large} rows");
    let (_stage, unbounded) = delete_among_others(levels::CAMPAIGNS, 100, 10, false);
    assert!(unbounded >= 50, "{unbounded} rows");
    let repeated = stage.apply_command(migration_command(1, MigrationAction::Forget { limit: 10 }));
    assert_eq!(repeated, Ok(Outcome::Treated { count: 0 }));
}

#[test]
fn first_overlap_check_after_a_restart_reads_no_other_performance() {
    let mut stage = TestLedger::new();
    open_with_kills_and_hold(&mut stage, 7, 1);
    stage.reopen();
    toggle_corruption(&stage);
    open_with_kills_and_hold(&mut stage, 7, 2);
}
