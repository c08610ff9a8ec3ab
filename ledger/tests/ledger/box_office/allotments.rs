//! Allotting seats to a branch and reclaiming them.

use std::collections::BTreeSet;

use marquee_ledger::box_office::OfficeCommand;
use marquee_ledger::box_office::allotment::{AllotmentCommand, BranchRequest, CounterSale, SalesLogEntry};
use marquee_ledger::box_office::payments::PaymentTotals;
use marquee_ledger::command::SeatOrArea;
use marquee_ledger::operations::migration::{ConflictVerdict, MigrationAction, OrderImport};

use super::script::{ScriptRunner, continue_script, run_script};
use crate::fixture::{FirstLevel, PERFORMANCE};
use crate::operations::migration_coordinator::migration_command;

#[test]
fn venue_and_branch_both_sell_and_steps_are_idempotent() {
    run_script(
        "......",
        "
        allot 0,1,2,3
        allot 3,4          => SeatsTaken
        buy 0              => SeatsTaken
        revive 0           => Allotted
        withdraw           => Allotted
        branch open 0      => #1 0
        branch sell 0      => SeatsTaken
        branch accept 0
        branch sell best 2 => #2 2000
        branch accept 0 late
        branch sell 0      => SeatsTaken
        branch sell 4      => SeatsTaken
        branch resell 2
        buy 4
        # The door believes a ticket that is not reported yet.
        enter 0
        report 0 from 1    => has 0
        report 0 only 1    => has 1
        enter 0            => Used, first at main
        recall 0
        time 9999
        seats              => BBxxB.
        branch settle 0    => StaleStep
        branch relinquish 0
        branch relinquish 0
        reclaim 0          => Incomplete
        report 0           => has 2
        reclaim 0
        reclaim 0
        branch settle 0
        branch accept 0 late
        branch sell 3      => SeatsTaken
        report 0           => has 2
        seats              => BBB.B.
        order 1            => Booked owed 0
        ",
    );
}

#[test]
fn a_voided_seat_returns_to_the_venue() {
    run_script(
        "....",
        "
        allot 0,1,2,3
        branch accept 0
        branch open 0          => #1 0
        branch sell 0          => #2 1000
        branch void 0          => OtherOffice
        branch return 0 sell 1 => #3 0
        branch return 0        => NotBooked
        branch sell 0          => SeatsTaken
        report 0               => has 3
        seats                  => .Bxx
        order 0                => Cancelled owed 0
        # Both sides pay it back: a person has to see to that.
        open 1000              => #1 1000
        return 1               => #2 -1000
        buy 1
        branch return 1        => #4 -1000
        report 0               => has 4
        clashes                => 1
        seats                  => .Bxx
        ",
    );
}

#[test]
fn a_sale_that_both_sides_paid_back_leaves_a_bad_debt() {
    let _level = FirstLevel::enter();
    let runner = run_script(
        "....",
        "
        level 15
        allot 0,1
        branch accept 0
        branch open 0   => #1 0
        branch sell 0   => #2 1000
        report 0        => has 1
        open 1000       => #1 1000
        return 0        => #2 -1000
        branch return 0 => #3 -1000
        report 0        => has 2
        clashes         => 1
        ",
    );
    let purchase =
        runner.venue.read(|reader| reader.purchase_state(runner.orders[0])).unwrap().unwrap().purchase;
    assert_eq!((purchase.accounts[0].bad_debt, purchase.payments[0].held), (1_000, -1_000));
}

#[test]
fn give_back_stops_sales_but_waits_for_unconfirmed_card_payments() {
    run_script(
        ".....",
        "
        allot 0,1,2
        allot 3,4
        branch accept 0
        branch accept 1
        branch open 0        => #1 0
        branch sell 0 card   => #2 1000
        branch sell 1 card   => #3 1000
        branch give-back 0
        branch sell 2        => SeatsTaken
        branch accept 0
        branch sell 2        => SeatsTaken
        report 0             => has 2
        reclaim 0            => Incomplete
        branch give-back 1
        reclaim 1
        branch return 0 card => #4 -1000
        branch paid 3 of 1000
        branch give-back 0
        branch give-back 0
        report 0             => has 3
        reclaim 0
        seats                => .B...
        ",
    );
}

#[test]
fn layout_cannot_change_while_a_seized_allotment_may_have_unreported_sales() {
    let seized = "allot 0,1 \n branch accept 0 \n seize 0";
    run_script("...", &format!("{seized} \n replan => Allotted"));
    run_script("...", &format!("{seized} \n branch relinquish 0 \n reclaim 0 \n replan"));
    run_script("...", &format!("{seized} \n earlier-rules \n replan"));
}

#[test]
fn writing_off_a_seized_allotment_unlocks_the_layout_and_later_sales_clash() {
    run_script(
        "...",
        "
        allot 0,1
        branch accept 0
        branch resell 0
        write-off-allotment 0 => Invalid
        seize 0
        write-off-allotment 0
        write-off-allotment 0
        replan
        report 0              => has 1
        order 0               => Cancelled owed 1000
        clashes               => 1
        seats                 => ....
        branch relinquish 0
        reclaim 0
        ",
    );
}

#[test]
fn branch_sells_on_the_latest_terms_it_received() {
    run_script(
        "...",
        "
        allot 0,1,2
        branch accept 0
        branch open 0   => #1 0
        amend price 1200
        branch sell 0   => #2 1000
        branch accept 0
        branch accept 0 late
        branch sell 1   => #3 1200
        call-off
        report 0        => has 2
        order 1         => Cancelled owed 1200
        time 0
        branch resell 2 => SaleOver
        ",
    );
}

#[test]
fn sale_from_a_seized_allotment_gets_its_seats_or_is_a_clash() {
    run_script(
        "...",
        "
        allot 0,1,2
        branch accept 0
        branch resell 0
        branch resell 1
        seize 0
        enter 0  => Unknown
        buy 1
        report 0 => has 2
        order 0  => Booked owed 0
        order 1  => Cancelled owed 1000
        order 2  => Booked owed 0 web
        clashes  => 1
        seats    => BB.
        ",
    );
}

#[test]
fn used_sale_of_seized_seats_is_a_clash_after_the_performance_is_cancelled() {
    let _level = FirstLevel::enter();
    // Order 0 shares its seat with order 2. Order 1 is unused, so it is never a clash.
    let resold = "seize 0 \n buy 0 \n enter 2";
    for (level, meanwhile, clashes) in [(9, resold, 1), (8, resold, 0), (9, "recall 0", 0)] {
        run_script(
            "..",
            &format!(
                "
                level {level}
                allot 0,1
                branch accept 0
                branch resell 0
                branch resell 1
                enter 0
                {meanwhile}
                call-off
                report 0 => has 2
                clashes  => {clashes}
                order 0  => Cancelled owed 1000
                order 1  => Cancelled owed 1000
                seats    => ..
                "
            ),
        );
    }
}

#[test]
fn standing_rule_allots_once_and_respects_the_limit() {
    run_script(
        "...... @c...... ......",
        "
        by-rule                        => Unknown
        name limit 9 percent 50 from r0 to R1
        by-rule
        by-rule
        seats                          => xxxx....xxx.........
        allot percent 50 from R7 to R8 => Invalid
        allot percent 50 from R2 to R2 => AllotmentLimit
        allot 18,19
        branch accept 0
        branch accept 2
        branch resell 0,18             => Invalid
        branch resell best 5           => NoneSideBySide
        ",
    );
}

#[test]
fn branch_cannot_report_foreign_seats_or_orders() {
    let mut house = run_script("...", "buy 2 \n allot 0,1 \n branch accept 0 \n branch resell 0");
    let branch = house.branch;
    let id = house.allotments[0];
    let other = house.orders[0];
    let entries = house.away.read(|ledger| ledger.sales_log_entries(branch, id, 0, 1)).unwrap();
    let [SalesLogEntry::Sold(sale)] = &entries[..] else { panic!("{entries:?}") };
    let changed = |change: &dyn Fn(&mut CounterSale)| {
        let mut sale = sale.clone();
        change(&mut sale);
        SalesLogEntry::Sold(sale)
    };
    for (entry, answer) in [
        (SalesLogEntry::Voided(other), "Invalid"),
        (changed(&|sale| sale.order = other), "Invalid"),
        (changed(&|sale| sale.places[0].price = -1), "Invalid"),
        (changed(&|sale| sale.places.push(sale.places[0])), "Invalid"),
        (changed(&|sale| sale.places[0].place = SeatOrArea::Area(0)), "Invalid"),
        (changed(&|sale| sale.places[0].place = SeatOrArea::Seat(2)), "Invalid"),
        (SalesLogEntry::Voided(sale.order), "has 1"),
    ] {
        let report = AllotmentCommand::Claim(branch, PERFORMANCE, BranchRequest::Report(id, 0, vec![entry]));
        assert_eq!(house.run_office_command(PERFORMANCE.office(), OfficeCommand::Venue(report)), answer);
        house.venue.audit();
    }
    assert_eq!(
        [house.run_line("seats"), house.run_line("clashes"), house.run_line("order 0")],
        ["xxB", "1", "Booked owed 0 web"]
    );
}

#[test]
fn random_step_order_never_double_sells_or_loses_a_sale() {
    let mut resold = 0;
    for seed in 0..12 {
        let mut dice = fastrand::Rng::with_seed(seed);
        let mut house = ScriptRunner::new("............");
        let mut given_back = BTreeSet::new();
        house.run_line("allot 0,1,2,3,4,5");
        for _step in 0..80 {
            let seat = dice.u32(..11);
            let block = dice.usize(..house.allotments.len());
            let order = dice.usize(..=house.orders.len());
            let action = match dice.u8(..16) {
                0 | 1 => format!("allot {seat},{}", seat + 1),
                2..=4 => format!("branch accept {block} late"),
                5..=8 => format!("branch resell {seat}"),
                9 => format!("buy {seat}"),
                10 => format!("branch void {order}"),
                11 => format!("cancel {order} seller"),
                12 | 13 => format!("report {block} from {} only {}", dice.u8(..2), dice.u8(1..4)),
                14 => format!("branch relinquish {block}"),
                _ => format!("reclaim {block}"),
            };
            if house.run_line(&action) == "ok" {
                resold += usize::from(action.contains("resell"));
                given_back.extend((action.contains("void") || action.contains("cancel")).then_some(order));
            }
        }
        for block in 0..house.allotments.len() {
            let steps = ["branch accept", "branch relinquish", "report", "reclaim"]
                .map(|step| house.run_line(&format!("{step} {block}")));
            assert_eq!(steps[3], "ok", "seed {seed}: {steps:?}");
        }
        for order in 0..house.orders.len() {
            let is_booked = house.run_line(&format!("order {order}")).starts_with("Booked");
            assert_eq!(is_booked, !given_back.contains(&order), "seed {seed}, order {order}");
        }
        assert!(!house.run_line("seats").contains('x'), "seed {seed}");
        house.venue.audit();
    }
    assert!(resold > 20, "the branch made only {resold} sales, too few for a meaningful test");
}

#[test]
fn voiding_a_used_or_cancelled_order_is_a_clash() {
    let _level = FirstLevel::enter();
    run_script(
        "..",
        "
        allot 0,1
        branch accept 0
        branch resell 0
        branch resell 1
        report 0 => has 2
        enter 0
        cancel 1
        branch void 0
        branch void 1
        report 0 => has 4
        clashes  => 2
        ",
    );
}

#[test]
fn adopting_an_already_reported_order_applies_or_rejects_the_verdict() {
    let sold = "allot 0 \n branch accept 0 \n branch resell 0 \n report 0 => has 1";
    let refunded = format!("{sold} \n cancel 0 seller");
    for (there, here, is_taken) in [(refunded.as_str(), sold, true), (sold, refunded.as_str(), false)] {
        let there = run_script(".", there);
        let mut here = run_script(".", here);
        let order = there.venue.read(|ledger| ledger.order(there.orders[0])).unwrap().unwrap();
        let adopt =
            MigrationAction::Adopt(Box::new(OrderImport { order, layout_version: 1, keeps_day: false }));
        assert_eq!(here.venue.apply_command(migration_command(1, adopt)).is_ok(), is_taken);
        assert_eq!(here.run_line("order 0"), "Cancelled owed 1000");
        here.venue.audit();
    }
}

#[test]
fn a_sale_that_was_reported_after_a_takeover_can_be_kept() {
    let mut house = run_script(".", "allot 0 \n branch accept 0 \n branch resell 0");
    let base = house.venue.read(|ledger| ledger.handover_point()).unwrap();
    assert_eq!(house.run_line("report 0"), "has 1");
    house.venue.apply_command(migration_command(1, MigrationAction::Yield { base })).unwrap();
    assert!(
        house
            .venue
            .apply_command(migration_command(
                1,
                MigrationAction::Judge { order: house.orders[0], verdict: ConflictVerdict::Keep }
            ))
            .is_ok()
    );
}

#[test]
fn void_of_a_partly_returned_sale_reverses_each_tender_once() {
    let _level = FirstLevel::enter();
    let mut house = ScriptRunner::new("..");
    for ledger in [&mut house.venue, &mut house.away] {
        ledger.level = marquee_ledger::levels::EXACT_VOIDS;
    }
    let house = continue_script(
        house,
        "
        allot 0,1
        branch accept 0
        branch open 0 rounding 5   => #1 0
        branch sell 0,1 split 502  => #2 2000
        report 0                   => has 1
        cancel 0.0 seller
        debt 0.0 transferred
        branch return 0 split      => #3 -2000
        report 0                   => has 2
        ",
    );
    let order = house.venue.read(|ledger| ledger.order(house.orders[0])).unwrap().unwrap();
    let held: PaymentTotals = order.till_payments().iter().collect();
    assert_eq!([held.card, held.cash, held.rounding], [0; 3]);
}
