//! Performances in the same hall must not overlap unless the hall is marked as shared.

use marquee_ledger::terms::{Occupancy, Terms};
use marquee_ledger::{Command, Outcome, PerformanceId, Refusal};

use crate::stage::{self, HALL, SHOW_MS, Stage, VENUE};

const HOUR_MS: u64 = 3_600_000;

fn show(number: u64) -> PerformanceId {
    PerformanceId::from_parts(number, VENUE, number)
}

/// Returns terms for a two-hour show that starts `hour` hours after the default start.
fn at(hour: u64, is_shared: bool) -> Terms {
    let starts_at_ms = SHOW_MS + hour * HOUR_MS;
    let occupancy =
        Some(Occupancy { until_ms: starts_at_ms + 2 * HOUR_MS, is_shared, ends_sale: true, moved: None });
    Terms { starts_at_ms, on_sale_until_ms: starts_at_ms, occupancy, ..stage::terms() }
}

fn open(stage: &mut Stage, number: u64, terms: Terms) -> Result<Outcome, Refusal> {
    stage.command(Command::OpenPerformance { performance: show(number), terms })
}

fn amend(stage: &mut Stage, number: u64, terms: Terms) -> Result<Outcome, Refusal> {
    stage.command(Command::AmendPerformance { performance: show(number), terms, keeps_kinds: false })
}

fn taken(by: u64) -> Result<Outcome, Refusal> {
    Err(Refusal::HallTaken { by: show(by) })
}

#[test]
fn overlapping_shows_are_rejected_unless_the_hall_is_shared() {
    let mut stage = Stage::new();
    let layout = stage::hall("....");
    stage.command(Command::DefineLayout { hall: HALL, version: 1, layout }).unwrap();
    open(&mut stage, 1, at(0, false)).unwrap();
    assert_eq!(open(&mut stage, 2, at(1, false)), taken(1));
    open(&mut stage, 2, at(2, false)).unwrap();
    // The rejected command left no trace, and a restarted replica gives the same response.
    stage.reopen();
    assert_eq!(open(&mut stage, 3, at(1, false)), taken(2), "the latest overlapping show is reported");
    open(&mut stage, 3, at(1, true)).unwrap();

    assert_eq!(amend(&mut stage, 2, at(0, false)), taken(3));
    let dearer = Terms { ticket_limit: 2, ..at(1, false) };
    amend(&mut stage, 3, dearer).unwrap();
    assert_eq!(amend(&mut stage, 3, at(3, false)), taken(2));
    amend(&mut stage, 3, at(4, false)).unwrap();
    open(&mut stage, 4, at(6, false)).unwrap();

    let reason = "rain".to_owned();
    stage.command(Command::CancelPerformance { performance: show(1), reason }).unwrap();
    stage.command(Command::WithdrawPerformance { performance: show(2) }).unwrap();
    open(&mut stage, 5, at(1, false)).unwrap();
    stage.audit();
}

#[test]
fn shows_without_an_occupancy_block_the_hall_for_two_hours() {
    let mut stage = Stage::new();
    let layout = stage::hall("....");
    stage.command(Command::DefineLayout { hall: HALL, version: 1, layout }).unwrap();
    let earlier = |hour| Terms { occupancy: None, ..at(hour, false) };
    open(&mut stage, 1, earlier(0)).unwrap();
    open(&mut stage, 2, earlier(1)).unwrap();
    assert_eq!(open(&mut stage, 3, at(2, false)), taken(2));
    open(&mut stage, 3, at(3, false)).unwrap();
    // Existing overlapping shows can still change their terms.
    amend(&mut stage, 1, Terms { ticket_limit: 4, ..at(0, false) }).unwrap();
}
