//! The records of past on-sales.

use marquee_ledger::waiting_room::on_sales::{OnSaleRecord, RECORDS_PER_VENUE_MAX};
use marquee_ledger::{Command, EventId, levels};

use crate::fixture::{self, HALL, PERFORMANCE, TestLedger};

#[test]
fn a_venue_keeps_its_latest_on_sales_and_their_first_outcomes() {
    let mut stage = TestLedger::new();
    stage.level = levels::WAITING_ROOMS;
    let layout = fixture::parse_layout("....");
    stage.apply_command(Command::DefineLayout { hall: HALL, version: 1, layout }).unwrap();
    let terms = fixture::default_terms();
    stage.apply_command(Command::OpenPerformance { performance: PERFORMANCE, terms }).unwrap();
    let last = RECORDS_PER_VENUE_MAX as u64;
    let outcomes = (0..=last).map(|opens_at_ms| (opens_at_ms, Some(7)));
    for (opens_at_ms, visitors) in outcomes.chain([(last, None), (last, Some(8))]) {
        let record = OnSaleRecord {
            performance: PERFORMANCE,
            event: EventId(1),
            opens_at_ms,
            seats: 4,
            followers: None,
            reminders: None,
            views: None,
            earlier_visits: 0,
            visitors,
        };
        stage.apply_command(Command::RecordOnSale(Box::new(record))).unwrap();
    }
    let history = stage.read(|reader| reader.past_on_sales(&[], 1_000)).unwrap();
    let history: Vec<_> = history.iter().map(|record| (record.opens_at_ms, record.visitors)).collect();
    assert_eq!(history, (1..=last).rev().map(|opens_at_ms| (opens_at_ms, Some(7))).collect::<Vec<_>>());
}
