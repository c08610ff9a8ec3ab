//! Tills and branches after a restore.

use marquee_ledger::box_office::OfficeOutcome;
use marquee_ledger::box_office::allotment::{RecoveredSales, SalesLogEntry};
use marquee_ledger::recovery::rollback::RollbackCause;
use marquee_ledger::{Command, OfficeId, Outcome, Refusal, levels};

use super::script::{ScriptRunner, continue_script, run_script};
use crate::fixture::{FirstLevel, VENUE, secret_for};
use crate::recovery::rollbacks::{is_lost, roll_back};

#[test]
fn till_keeps_selling_and_starts_a_new_receipt_series() {
    let mut house = run_script("......", "open 0 => #1 0");
    roll_back(&mut house.venue, RollbackCause::Restore, 1);
    let first = house.venue.read(|ledger| ledger.rollbacks(VENUE)).unwrap()[0].next_counter + 1;
    assert_eq!(house.run_line("buy 0"), "SalesPaused");
    assert_eq!(house.run_line("sell 0"), format!("#{first} 1000"));
    assert_eq!(house.run_line("sell 1"), format!("#{} 1000", first + 1));
    let till = OfficeId::for_venue(VENUE).till(1);
    let numbers = house.venue.read(|ledger| ledger.receipt_numbers(till, u64::MAX, 9)).unwrap();
    assert_eq!(numbers, [first + 1, first, 1]);
    house.venue.audit();
}

#[test]
fn till_session_numbers_do_not_recur() {
    let mut lost = 1;
    for minutes in [0, 1, 2] {
        let mut house = run_script("......", "open 0 => #1 0");
        if minutes > 0 {
            roll_back(&mut house.venue, RollbackCause::Restore, minutes);
        }
        assert!(house.run_line("close 0").contains("closing 1:"), "an open session keeps its number");
        house.run_line("open 0");
        let till = OfficeId::for_venue(VENUE).till(1);
        let session = house.venue.read(|ledger| ledger.till(till)).unwrap().sessions;
        assert!(session > lost);
        lost = session;
        house.venue.audit();
    }
}

#[test]
fn branch_stops_selling_and_its_unreported_ids_are_lost_once_the_allotment_closes() {
    let script = "
        allot 0,1,2,3
        branch open 0      => #1 0
        branch accept 0
        branch sell best 2 => #2 2000
        report 0           => has 1
    ";
    let mut house = run_script("......", script);
    roll_back(&mut house.venue, RollbackCause::Restore, 1);
    roll_back(&mut house.away, RollbackCause::Restore, 1);
    assert_eq!(house.run_line("branch sell 3"), "SeatsTaken");
    let orders = [0, 1, 3].map(|number| house.allotments[0].order(number));
    assert_eq!(orders.map(|order| is_lost(&house.venue, order)), [false; 3]);
    assert_eq!(house.run_line("seize 0"), "ok");
    assert_eq!(orders.map(|order| is_lost(&house.venue, order)), [false, true, true]);
}

#[test]
fn restored_branch_sells_only_allotments_made_after_the_restore() {
    let _level = FirstLevel::enter();
    for (level, outcome) in [(levels::PEOPLE, "ok"), (levels::BRANCH_RECOVERY, "SeatsTaken")] {
        let mut house = run_script("....", "allot 0,1");
        house.away.level = level;
        roll_back(&mut house.venue, RollbackCause::Restore, 1);
        roll_back(&mut house.away, RollbackCause::Restore, 1);
        let house = continue_script(house, &format!("branch accept 0 \n branch resell 0 => {outcome}"));
        continue_script(house, "allot 2,3 \n branch accept 1 \n branch resell 2");
    }
}

/// The history that a surviving branch shares with its restored copy.
const BEFORE_BACKUP: &str = "allot 0,1,2,3 \n branch accept 0 \n branch resell 0 \n report 0 => has 1";

/// Returns the sales log of the surviving branch, which runs `script` after the backup.
fn surviving_log(script: &str) -> Vec<SalesLogEntry> {
    let house = continue_script(run_script("....", BEFORE_BACKUP), script);
    house
        .away
        .read(|ledger| ledger.sales_log_entries(house.branch, house.allotments[0], 0, u32::MAX))
        .unwrap()
}

fn recover(house: &mut ScriptRunner, first: u32, entries: &[SalesLogEntry]) -> Result<Outcome, Refusal> {
    let consignment =
        house.away.read(|ledger| ledger.consignment(house.branch, house.allotments[0])).unwrap().unwrap();
    let sales = RecoveredSales::new(house.branch, "Kiosk", &consignment, first, entries.to_vec());
    house.venue.level = levels::BRANCH_RECOVERY;
    house.venue.submit(None, &Command::RecoverBranchSales(Box::new(sales)))
}

fn next_entry(number: u32) -> Outcome {
    OfficeOutcome::Reported(number).into()
}

#[test]
fn recovered_sales_of_a_reclaimed_allotment_get_their_seats_or_clash() {
    let _level = FirstLevel::enter();
    let log = surviving_log("branch resell 1 \n branch resell 2 \n branch void 0");
    let mut house =
        continue_script(run_script("....", BEFORE_BACKUP), "branch relinquish 0 \n reclaim 0 \n buy 2");
    assert_eq!(recover(&mut house, 2, &log[2..]), Ok(next_entry(1)), "a gap");
    for _attempt in 0..2 {
        assert_eq!(recover(&mut house, 0, &log), Ok(next_entry(4)));
        house = continue_script(house, "seats => .BB. \n clashes => 1");
    }
}

#[test]
fn recovered_sale_is_booked_although_the_restored_branch_used_its_entry_number() {
    let _level = FirstLevel::enter();
    let log = surviving_log("branch resell 1");
    let mut house = continue_script(run_script("....", BEFORE_BACKUP), "branch void 0 \n report 0 => has 2");
    assert_eq!(recover(&mut house, 0, &log[..1]), Ok(next_entry(1)));
    assert_eq!(recover(&mut house, 1, &log[1..]), Ok(next_entry(2)));
    continue_script(house, "seats => .Bxx \n branch relinquish 0 \n reclaim 0");
}

#[test]
fn recovered_sale_is_rejected_if_another_sale_has_its_order_id() {
    let _level = FirstLevel::enter();
    let mut log = surviving_log("branch resell 1");
    let SalesLogEntry::Sold(sale) = &mut log[1] else { panic!("not a sale") };
    sale.secret = secret_for("survivor");
    let mut house =
        continue_script(run_script("....", BEFORE_BACKUP), "branch resell 2 \n report 0 => has 2");
    assert_eq!(recover(&mut house, 0, &log), Err(Refusal::AlreadyExists));
    continue_script(house, "seats => BxBx");
}
