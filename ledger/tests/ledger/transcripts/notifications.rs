//! Customer notifications and webhook events.

use super::script::run_transcript;
use crate::fixture::FirstLevel;

#[test]
fn buyer_with_a_language_is_notified_once_per_event() {
    run_transcript(
        "
        > hall .....
        > sale
        > buy ~ann 0,1
        o1 AwaitingPayment 2000
        > buy bob 2
        o2 AwaitingPayment 1000
        > captured o1 2000
        Booked
        > captured o1 2000
        Booked
        > captured o2 1000
        Booked
        > tasks
        3 write of o1: Booked
        > cancel o1 seller 0
        refund 0 of 1000
        > refund o1 300
        refund 1 of 300
        > announce 90000
        > tasks
        3 write of o1: Booked
        4 refund o1 0 of 1000 by pi-o1
        5 write of o1: Cancelled { refund: Some(RefundId(0)) }
        6 refund o1 1 of 300 by pi-o1
        7 write of o1: Refunded { refund: RefundId(1) }
        8 write to all: moved from 90000
        ",
    );
}

#[test]
fn buyer_is_notified_when_a_late_payment_is_refunded() {
    run_transcript(
        "
        > hall .
        > sale
        > buy ~ann 0
        o1 AwaitingPayment 1000
        > at 600
        > expire
        1 treated
        > buy bob 0
        o2 AwaitingPayment 1000
        > captured o1 1000
        Unfulfilled
        > tasks
        2 charge o2 1000 of \"bob@example.org\"
        3 refund o1 0 of 1000 by pi-o1
        4 write of o1: Unfulfilled
        > anonymise o1
        1 treated
        ",
    );
}

#[test]
fn webhooks_get_events_for_all_orders_and_the_performance() {
    run_transcript(
        "
        > hall ...
        > programs
        > sale
        > sale
        > buy bob 0,1
        o1 AwaitingPayment 2000
        > captured o1 2000
        Booked
        > transfer o1 1 eve
        serial 1
        > accept o1 1 1 eve
        serial 2
        > cancel o1 seller 0
        refund 0 of 1000
        > amend limit=5
        > amend limit=5
        > call-off
        > cancel-orders 10
        1 treated
        > tasks
        1 tell programs: opened
        3 write of o1: Booked
        4 tell programs: ticket 1 of o1 passed
        5 refund o1 0 of 1000 by pi-o1
        6 write of o1: Cancelled { refund: Some(RefundId(0)) }
        7 tell programs: amended
        9 tell programs: called off
        10 refund o1 1 of 1000 by pi-o1
        11 write of o1: Cancelled { refund: Some(RefundId(1)) }
        ",
    );
}

#[test]
fn transfer_recipients_are_notified() {
    let _level = FirstLevel::enter();
    run_transcript(
        "
        > hall .....
        > sale
        > to-all
        > buy ~ann 0,1,2,3
        o1 AwaitingPayment 4000
        > captured o1 4000
        Booked
        > transfer o1 0 ~bob
        serial 1
        > accept o1 0 1 ~bob
        serial 2
        > transfer o1 1 eve
        serial 1
        > accept o1 1 1 eve
        serial 2
        > cancel o1 buyer 0,2
        refund 0 of 2000
        > call-off
        > cancel-orders 10
        1 treated
        > tasks
        2 write of o1: Booked
        3 write of o1: Ticket { ticket: 0, what: Offered }
        4 write of o1: Ticket { ticket: 0, what: Accepted }
        5 write of o1: Ticket { ticket: 0, what: Cancelled }
        6 refund o1 0 of 2000 by pi-o1
        7 write of o1: Cancelled { refund: Some(RefundId(0)) }
        9 write of o1: Ticket { ticket: 1, what: Cancelled }
        10 refund o1 1 of 2000 by pi-o1
        11 write of o1: Cancelled { refund: Some(RefundId(1)) }
        ",
    );
}

#[test]
fn buyer_is_notified_of_a_late_decline() {
    run_transcript(
        "
        > hall .....
        > sale pay=900
        > buy ~ann 0
        o1 AwaitingPayment 1000
        > at 61
        > declined o1 stolen_card
        Declined
        > to-all
        > buy ~ann 1
        o2 AwaitingPayment 1000
        > buy ~bob 2
        o3 AwaitingPayment 1000
        > buy eve 3
        o4 AwaitingPayment 1000
        > at 121
        > declined o2 stolen_card
        Declined
        > at 122
        > declined o3 stolen_card
        Declined
        > declined o4 stolen_card
        Declined
        > buy ~cat 4
        o5 AwaitingPayment 1000
        > at 2000
        > expire
        5 treated
        > declined o5 stolen_card
        Expired
        > declined o5 stolen_card
        Expired
        > tasks
        5 write of o3: Declined
        7 write of o5: Declined
        ",
    );
}

#[test]
fn attendance_confirmations_are_counted_until_the_next_rescheduling() {
    run_transcript(
        "
        > hall .....
        > sale
        > buy ann 0,1,2
        o1 AwaitingPayment 3000
        > captured o1 3000
        Booked
        > coming o1
        refused 13: the start was not moved since the order
        > transfer o1 2 bob
        serial 1
        > accept o1 2 1 bob
        serial 2
        > at 10
        > amend starts=400000 moved=900
        > coming o1
        2 treated
        > coming o1
        0 treated
        > expected
        2 come
        > cancel o1 seller 0,2
        refund 0 of 2000
        > expected
        1 come
        > at 20
        > amend starts=500000 moved=910
        > expected
        0 come
        > cancel o1 seller 1
        refund 1 of 1000
        > expected
        0 come
        > coming o1
        refused 62: the order is not booked
        ",
    );
}
