//! Till sessions, sales, returns and reservations.

use super::script::run_script;
use crate::fixture::FirstLevel;

#[test]
fn session_totals_add_up_and_receipt_numbers_continue() {
    run_script(
        "......",
        "
        sell 0                            => TillClosed
        open -1                           => Invalid
        open 5000                         => #1 5000
        open 5000                         => TillOpen
        sell 0,1 given 1999               => OtherAmount
        sell 0,1 expected 1500            => OtherAmount
        sell 0,1 given 5000 expected 2000 => #2 2000
        sell 1,2                          => SeatsTaken
        sell 2 child invoice              => #3 500
        sell 3 free                       => #4 0
        move -7001                        => DrawerShort
        move -4000                        => #5 -4000
        seats                             => BBBB..
        close 2950                        => #6 closing 1: cash 2000 card 0 invoice 500 difference -50
        move 1                            => TillClosed
        open 0 in EUR                     => #7 0
        sell 4                            => Invalid
        close 0                           => #8 closing 2: cash 0 card 0 invoice 0 difference 0
        ",
    );
}

#[test]
fn exchanges_are_atomic_and_refunds_use_the_original_method() {
    run_script(
        "...,,",
        "
        open 0            => #1 0
        sell 0,1          => #2 2000
        buy 2
        return 0.0 sell 2 => SeatsTaken
        return 0.0 card   => OtherTender
        seats             => BBB..
        return 0.0 sell 3 => #3 1000
        return 0.0        => UnknownTicket
        return 0          => #4 -1000
        return 0          => NotBooked
        order 0           => Cancelled owed 0
        tasks             => 0
        # What was paid online goes back through its gateway.
        return 1          => #5 0
        tasks             => 1
        move -2000        => #6 -2000
        return 2          => DrawerShort
        seats             => ...B.
        ",
    );
}

#[test]
fn card_is_refunded_only_what_it_paid() {
    let _level = FirstLevel::enter();
    run_script(
        "...,",
        "
        open 0               => #1 0
        open 0 till 2        => #1 0
        sell 0 card          => #2 1000
        seats                => B...
        close 0              => CardsOpen
        return 0 card till 2 => Invalid
        return 0 card        => #3 -1000
        unpaid               => []
        sell 0 card          => #4 1000
        paid 4 of 1000
        paid 4 of 1000
        return 1 sell 3 card => #5 1000
        return 2 card        => #6 -2000
        unpaid               => [-1000]
        paid 7 of 1          => Unknown
        paid 6 of -1000
        close 0              => #7 closing 1: cash 0 card 0 invoice 0 difference 0
        ",
    );
}

#[test]
fn cancelled_till_order_is_owed_until_a_till_pays_out() {
    run_script(
        "...",
        "
        open 0   => #1 0
        sell 0,1 => #2 2000
        call-off
        order 0  => Cancelled owed 2000
        tasks    => 0
        sell 2   => PerformanceCancelled
        return 0 => #3 -2000
        order 0  => Cancelled owed 0
        return 0 => NotBooked
        ",
    );
}

#[test]
fn clock_correction_does_not_shift_reservation_expiry() {
    // Log time is 300 minutes ahead, so log time 269 minutes after the start is really 31 minutes before it.
    run_script("..", "reserve 0 \n set-back 300 \n time 269 \n seats => h. \n time 270 \n seats => ..");
    run_script("..", "earlier-rules \n reserve 0 \n set-back 300 \n time 269 \n seats => ..");
}

#[test]
fn counter_sales_and_reservations_leave_the_online_funnel_at_level_11() {
    let _level = FirstLevel::enter();
    for (level, funnel) in [(10, "(4, 3)"), (11, "(1, 1)")] {
        run_script(
            "....",
            &format!(
                "
                level {level}
                count
                open 0        => #1 0
                sell 0        => #2 1000
                reserve 1
                sell reserved => #3 1000
                reserve 2
                buy 3
                return 0      => #4 -1000
                funnel        => {funnel}
                "
            ),
        );
    }
}

#[test]
fn reservation_is_collected_or_expires_relative_to_the_current_start() {
    run_script(
        "....",
        "
        open 0        => #1 0
        reserve 0,1
        buy 0         => SeatsTaken
        sell reserved => #2 2000
        sell reserved => UnknownHold
        order 0       => Booked owed 0 Ann
        reserve 2
        amend start 60
        time 29
        seats         => BBh.
        time 30
        seats         => BB..
        reservations  => 0
        reserve 2     => Invalid
        # Latecomers buy at the counter.
        buy 2         => SaleOver
        sell 2        => #3 1000
        time 1501
        sell 3        => SaleOver
        ",
    );
}

#[test]
fn changed_reservation_keeps_its_seats_until_it_is_sold() {
    run_script(
        "......",
        "
        level 23
        open 0                         => #1 0
        sell 5                         => #2 1000
        reserve 0,1,2
        sell 0,5 instead               => SeatsTaken
        sell 0,1 instead expected 3000 => OtherAmount
        seats                          => hhh..B
        sell 1,2,3,4 instead           => #3 4000
        seats                          => .BBBBB
        order 1                        => Booked owed 0 Ann
        sell 0 instead                 => UnknownHold
        reserve 0
        sell 0 instead child           => #4 500
        reservations                   => 0
        ",
    );
}

#[test]
fn changed_reservation_counts_its_own_standing_tickets_as_available() {
    run_script(
        ".. area:4",
        "
        level 23
        open 0                  => #1 0
        reserve standing 3
        sell standing 5 instead => AreaFull
        sell standing 4 instead => #2 4000
        sell standing 1         => AreaFull
        ",
    );
}

#[test]
fn changed_reservation_frees_its_other_seats_while_a_card_payment_is_open() {
    run_script(
        "....",
        "
        level 23
        open 0                         => #1 0
        sell 0 card                    => #2 1000
        paid 2 of 1000
        reserve 1,2
        return 0 sell 2,3 instead card => #3 1000
        seats                          => B.hh
        paid 3 of 1000
        seats                          => ..BB
        ",
    );
}

#[test]
fn tills_doors_and_allotments_migrate_with_their_venue() {
    run_script(
        ".....",
        "
        open 0        => #1 0
        sell 0        => #2 1000
        enter 0
        reserve 1
        allot 2,3
        branch accept 0
        branch resell 2
        migrate       => #3 1
        enter 0       => Used, first at main
        sell reserved => #4 1000
        report 0      => has 1
        seats         => BBBx.
        close 2001    => #5 closing 1: cash 2000 card 0 invoice 0 difference 0
        ",
    );
}

#[test]
fn card_payment_confirmed_after_its_void_is_refunded() {
    run_script(
        "...",
        "
        open 0                 => #1 0
        sell 0,1 card          => #2 2000
        hand-out 0             => CardsOpen
        return 0.0 sell 2 card => CardsOpen
        return 0 card          => #3 -2000
        paid 2 of 2000
        paid 2 of 2000
        unpaid                 => [-2000]
        paid 2 of -2000
        unpaid                 => []
        ",
    );
}

#[test]
fn activity_after_a_given_time_is_counted() {
    let house = run_script(
        "..",
        "open 0 => #1 0 \n time -60 \n sell 0 => #2 1000 \n move 5 => #3 5 \n enter 0 \n reserve 1",
    );
    let done = house.venue.read(|ledger| ledger.activity_since(crate::fixture::START_MS)).unwrap();
    assert_eq!(done.values().map(|(count, _last_ms)| *count).collect::<Vec<_>>(), [2, 1, 1], "{done:?}");
}
