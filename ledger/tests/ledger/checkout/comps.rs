//! Complimentary tickets that an organizer issues.

use marquee_ledger::catalog::terms::Terms;
use marquee_ledger::checkout::comps::CompRequest;
use marquee_ledger::orders::history::OrderAction;
use marquee_ledger::orders::order::OrderStatus;
use marquee_ledger::{AccountId, Command, Outcome, Refusal, levels};

use crate::fixture::{self, HALL, PERFORMANCE, START_MS, TestLedger};

#[test]
fn comps_ignore_the_sale_period_and_the_ticket_limit_but_not_taken_seats() {
    let mut ledger = TestLedger::new();
    ledger.level = levels::ORDER_LINES;
    let layout = fixture::parse_layout("....");
    ledger.apply_command(Command::DefineLayout { hall: HALL, version: 1, layout }).unwrap();
    let terms = Terms { on_sale_from_ms: START_MS + 3_600_000, ticket_limit: 1, ..fixture::default_terms() };
    ledger.apply_command(Command::OpenPerformance { performance: PERFORMANCE, terms }).unwrap();
    let hold = fixture::hold_seats("ann", &[0, 1]);
    let command = Command::IssueComps(Box::new(CompRequest {
        performance: PERFORMANCE,
        selection: hold.selection,
        secret: hold.secret,
        recipient: fixture::guest_buyer("ann"),
        reason: "Press".to_owned(),
        by: AccountId(9),
    }));
    let issued = ledger.apply_command(command.clone());
    let Ok(Outcome::Ordered { order, .. }) = issued else { panic!("{issued:?}") };
    ledger.audit();
    let order = ledger.read(|reader| reader.order(order)).unwrap().unwrap();
    assert_eq!((order.status, order.total, order.is_comp()), (OrderStatus::Booked, 0, true));
    let (_at_ms, remark) = order.remarks().next().unwrap();
    assert_eq!(
        (remark.action, remark.reason.as_str(), remark.by),
        (OrderAction::Comped, "Press", Some(AccountId(9)))
    );
    assert!(matches!(ledger.apply_command(command), Err(Refusal::SeatsTaken { .. })));
}
