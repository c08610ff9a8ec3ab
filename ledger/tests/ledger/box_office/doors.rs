//! Ticket scans and door rules.

use super::script::run_script;
use crate::fixture::FirstLevel;

#[test]
fn ticket_admits_once_across_all_gates() {
    run_script(
        "...",
        "
        buy 0,1
        leave 0.0          => NotInside
        enter 0.0 at north key 1
        enter 0.0 at north key 1
        enter 0.0 at south => Used, first at north
        enter 0.1 at south
        leave 0.0
        leave 0.0          => NotInside, first at north
        visitors           => Visitors { admitted: 2, inside: 1, objections: 0 }
        enter 0.0
        cancel 0           => TicketUsed
        give 0.1           => TicketUsed
        ",
    );
}

#[test]
fn denied_scans_report_the_reason() {
    run_script(
        "....",
        "
        buy 0
        buy 1
        buy 2
        enter 9          => Unknown
        enter 0.1        => Unknown
        cancel 0
        enter 0          => Cancelled
        give 1
        enter 1          => Transferred
        enter 1 serial 1 => Transferred
        call-back 1
        enter 1 serial 2
        block 2
        enter 2          => Blocked
        call-off
        enter 2          => Cancelled
        ",
    );
}

#[test]
fn door_rules_restrict_time_gate_and_entry_count() {
    run_script(
        "..,",
        "
        buy 0,1,2
        rules entries 0    => Invalid
        rules opens -60 closes 15 entries 2 gate Boxes only B
        time -61
        enter 0.0          => TooEarly
        time -60
        enter 0.0 at boxes => OtherGate
        enter 0.2 at boxes
        enter 0.0
        time 15
        enter 0.0
        leave 0.0
        enter 0.0          => Used, first at main
        time 16
        enter 0.1          => TooLate
        rules tonight closes 30
        rules closes 0
        enter 0.1
        ",
    );
}

#[test]
fn door_and_till_stay_open_until_two_hours_after_a_festival() {
    let _level = FirstLevel::enter();
    run_script(
        "....",
        "
        level 8
        amend end 4320
        buy 0,1
        open 0    => #1 0
        time 1800
        enter 0.0 => TooLate
        sell 2    => SaleOver
        level 9
        time 4440
        enter 0.0
        sell 2    => #2 1000
        time 4441
        enter 0.1 => TooLate
        sell 3    => SaleOver
        ",
    );
}

#[test]
fn stored_closing_and_unknown_end_count_from_the_start() {
    let _level = FirstLevel::enter();
    run_script(
        "....",
        "
        level 9
        amend end 120
        buy 0,1,2
        time 241
        enter 0.0 => TooLate
        rules closes 300
        enter 0.0
        rules default-closing closes 300
        enter 0.1 => TooLate
        amend end 120 estimated
        time 1440
        enter 0.1
        time 1441
        enter 0.2 => TooLate
        ",
    );
}

#[test]
fn daily_rule_admits_once_on_each_day() {
    let _level = FirstLevel::enter();
    run_script(
        "..",
        "
        level 9
        amend end 4320
        buy 0,1
        rules default-closing daily entries 31 => Invalid
        rules default-closing daily
        time 0
        enter 0.0 day -600
        leave 0.0 day -600
        time 839
        enter 0.0 day -600 => Used, first at main
        time 840
        enter 0.0 day 840
        enter 0.0 day 840  => Used, first at main
        # An offline entry counts on the day on which it happened.
        enter 0.1 day 840
        enter 0.1 day -600 alone 10
        # Leaving after a night on the site does not earn a second entry.
        rules default-closing daily reentry
        time 2280
        leave 0.0 day 2280
        enter 0.0 day 2280
        enter 0.0 day 2280 => Used, first at main
        leave 0.0 day 2280
        enter 0.0 day 2280
        ",
    );
}

#[test]
fn undone_scan_stays_visible_and_leaves_the_ticket_unused() {
    let _level = FirstLevel::enter();
    run_script(
        "..",
        "
        level 9
        buy 0
        buy 1
        undo 0         => Unknown
        enter 0 key 1 by Ann
        leave 0 key 2 by Bea
        undo 0 key 1   => Invalid
        undo 0
        give 0         => TicketUsed
        undo 0 key 1
        undo 0 key 1
        enter 0 key 1 alone 0
        visitors       => Visitors { admitted: 0, inside: 0, objections: 0 }
        give 0
        enter 1 by Ann
        enter 1 by Bea alone 0 => Used, first at main
        undo 1
        visitors       => Visitors { admitted: 1, inside: 1, objections: 0 }
        scans 1        => Bea (undone by Kim), Ann
        migrate        => TillClosed
        scans 1        => Bea (undone by Kim), Ann
        undo 1
        cancel 1
        ",
    );
}

#[test]
fn offline_entries_are_recorded_with_any_denial_reason() {
    run_script(
        "...",
        "
        buy 0,1,2
        rules closes 10
        time -5
        enter 0.0 at north
        # Its answer was lost, so the scanner decided by itself.
        enter 0.1 at south key 7
        time 60
        enter 0.1 at south key 7 alone -5
        enter 0.0 at south key 8 alone -9 => Used, first at north
        enter 0.0 at south key 8 alone -9 => Used, first at north
        enter 0.2 at south alone 0
        enter 0.0                         => Used, first at south
        visitors                          => Visitors { admitted: 3, inside: 4, objections: 1 }
        ",
    );
}

#[test]
fn entry_on_an_unreported_sale_is_a_conflict_while_its_allotment_is_seized() {
    let _level = FirstLevel::enter();
    run_script(
        "....",
        "
        level 9
        allot 0,1,2,3
        branch accept 0
        branch resell 0
        report 0        => has 1
        branch resell 1
        branch resell 2
        branch resell 3
        enter 0
        enter 1
        leave 1
        enter 2
        conflicts       => []
        seize 0
        conflicts       => [Unknown, Unknown]
        undo 2
        conflicts       => [Unknown]
        report 0        => has 4
        conflicts       => []
        ",
    );
}
