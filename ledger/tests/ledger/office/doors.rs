//! Ticket scans and door rules.

use super::script::run_script;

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
        enter 1          => GivenAway
        enter 1 serial 1 => GivenAway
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
