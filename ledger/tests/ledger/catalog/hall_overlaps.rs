//! Performances in the same hall must not overlap unless the hall is marked as shared.

use marquee_ledger::catalog::terms::{HallOccupancy, Terms};
use marquee_ledger::{Command, Outcome, PerformanceId, Refusal};

use crate::fixture::{self, HALL, SHOW_START_MS, TestLedger, VENUE};

const HOUR_MS: u64 = 3_600_000;

fn performance_id(number: u64) -> PerformanceId {
    PerformanceId::from_parts(number, VENUE, number)
}

/// Returns terms for a two-hour show that starts `hour` hours after the default start.
fn terms_at_hour(hour: u64, is_shared: bool) -> Terms {
    let starts_at_ms = SHOW_START_MS + hour * HOUR_MS;
    let occupancy =
        Some(HallOccupancy { until_ms: starts_at_ms + 2 * HOUR_MS, is_shared, ends_sale: true, moved: None });
    Terms { starts_at_ms, on_sale_until_ms: starts_at_ms, occupancy, ..fixture::default_terms() }
}

fn open_performance(stage: &mut TestLedger, number: u64, terms: Terms) -> Result<Outcome, Refusal> {
    stage.apply_command(Command::OpenPerformance { performance: performance_id(number), terms })
}

fn amend_performance(stage: &mut TestLedger, number: u64, terms: Terms) -> Result<Outcome, Refusal> {
    stage.apply_command(Command::AmendPerformance {
        performance: performance_id(number),
        terms,
        keeps_kinds: false,
    })
}

fn hall_taken_by(by: u64) -> Result<Outcome, Refusal> {
    Err(Refusal::HallTaken { by: performance_id(by) })
}

#[test]
fn overlapping_shows_are_rejected_unless_the_hall_is_shared() {
    let mut stage = TestLedger::new();
    let layout = fixture::parse_layout("....");
    stage.apply_command(Command::DefineLayout { hall: HALL, version: 1, layout }).unwrap();
    open_performance(&mut stage, 1, terms_at_hour(0, false)).unwrap();
    assert_eq!(open_performance(&mut stage, 2, terms_at_hour(1, false)), hall_taken_by(1));
    open_performance(&mut stage, 2, terms_at_hour(2, false)).unwrap();
    // The rejected command left no trace, and a restarted replica gives the same response.
    stage.reopen();
    assert_eq!(
        open_performance(&mut stage, 3, terms_at_hour(1, false)),
        hall_taken_by(2),
        "the latest overlapping show is reported"
    );
    open_performance(&mut stage, 3, terms_at_hour(1, true)).unwrap();

    assert_eq!(amend_performance(&mut stage, 2, terms_at_hour(0, false)), hall_taken_by(3));
    let dearer = Terms { ticket_limit: 2, ..terms_at_hour(1, false) };
    amend_performance(&mut stage, 3, dearer).unwrap();
    assert_eq!(amend_performance(&mut stage, 3, terms_at_hour(3, false)), hall_taken_by(2));
    amend_performance(&mut stage, 3, terms_at_hour(4, false)).unwrap();
    open_performance(&mut stage, 4, terms_at_hour(6, false)).unwrap();

    let reason = "rain".to_owned();
    stage.apply_command(Command::CancelPerformance { performance: performance_id(1), reason }).unwrap();
    stage.apply_command(Command::WithdrawPerformance { performance: performance_id(2) }).unwrap();
    open_performance(&mut stage, 5, terms_at_hour(1, false)).unwrap();
    stage.audit();
}

#[test]
fn shows_without_an_occupancy_block_the_hall_for_two_hours() {
    let mut stage = TestLedger::new();
    let layout = fixture::parse_layout("....");
    stage.apply_command(Command::DefineLayout { hall: HALL, version: 1, layout }).unwrap();
    let earlier = |hour| Terms { occupancy: None, ..terms_at_hour(hour, false) };
    open_performance(&mut stage, 1, earlier(0)).unwrap();
    open_performance(&mut stage, 2, earlier(1)).unwrap();
    assert_eq!(open_performance(&mut stage, 3, terms_at_hour(2, false)), hall_taken_by(2));
    open_performance(&mut stage, 3, terms_at_hour(3, false)).unwrap();
    // Existing overlapping shows can still change their terms.
    amend_performance(&mut stage, 1, Terms { ticket_limit: 4, ..terms_at_hour(0, false) }).unwrap();
}
