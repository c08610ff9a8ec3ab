//! Previews of holds, compared with the results of the commands.

use marquee_ledger::command::{AreaRequest, BestAvailable, Selection};
use marquee_ledger::{Command, HoldPreview, Refusal, Request, RequestKey};

use crate::fixture::{
    HALL, PERFORMANCE, START_MS, TestLedger, default_terms, hold_request, hold_seats, parse_layout,
};

/// Opens a performance with two seats and two standing places, on sale from `on_sale_from_ms`.
fn open_performance(on_sale_from_ms: u64) -> TestLedger {
    let mut stage = TestLedger::new();
    stage
        .apply_command(Command::DefineLayout { hall: HALL, version: 1, layout: parse_layout(".. area:2") })
        .unwrap();
    let mut terms = default_terms();
    terms.on_sale_from_ms = on_sale_from_ms;
    stage.apply_command(Command::OpenPerformance { performance: PERFORMANCE, terms }).unwrap();
    stage
}

fn preview(stage: &TestLedger, key: Option<RequestKey>, command: &Command) -> HoldPreview {
    stage.ledger.preview_hold(&Request { key, command: command.clone() }, stage.now_ms)
}

#[track_caller]
fn assert_predicted(stage: &mut TestLedger, command: Command) {
    assert!(stage.read(|ledger| ledger.may_refuse_hold(&command, stage.now_ms)).unwrap());
    let predicted = preview(stage, None, &command);
    assert_eq!(predicted, HoldPreview::Refused(stage.apply_command(command).unwrap_err()));
}

#[test]
fn preview_matches_the_command_before_the_sale() {
    let mut stage = open_performance(START_MS + 1_000);
    let hold = Command::Hold(hold_seats("ann", &[0]));
    assert_eq!(stage.apply_command(hold.clone()), Err(Refusal::NotOnSaleYet { from_ms: START_MS + 1_000 }));
    assert_predicted(&mut stage, hold.clone());
    stage.now_ms += 1_000;
    assert!(!stage.read(|ledger| ledger.may_refuse_hold(&hold, stage.now_ms)).unwrap());
    assert_eq!(preview(&stage, None, &hold), HoldPreview::Undecided);
}

#[test]
fn sold_out_is_predicted_except_for_retries_and_expired_holds() {
    let mut stage = open_performance(START_MS);
    let first = Command::Hold(hold_seats("ann", &[0]));
    let second = Command::Hold(hold_seats("bob", &[1]));
    stage.apply_with_key(1, 1, first.clone()).result.unwrap();
    assert_eq!(preview(&stage, None, &first), HoldPreview::Undecided, "another seat is left");
    stage.apply_command(second.clone()).unwrap();

    let best = BestAvailable { concessions: vec![0], section: None, category: None, accessible: false };
    let standing = vec![AreaRequest { area: 0, concession: 0, quantity: 3 }];
    for selection in
        [Selection::Seats(vec![(1, 0)]), Selection::BestAvailable(best), Selection::Areas(standing)]
    {
        assert_predicted(&mut stage, Command::Hold(hold_request("cy", selection)));
    }
    assert_eq!(preview(&stage, Some(RequestKey { id: 1, body: 1 }), &first), HoldPreview::Undecided);
    stage.now_ms += default_terms().hold_ms;
    assert_eq!(preview(&stage, None, &second), HoldPreview::AwaitsExpiry);
}
