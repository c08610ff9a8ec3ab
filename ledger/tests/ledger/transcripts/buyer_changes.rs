//! Changing an order's buyer, and the audit remarks stored with an order.

use super::script::run_transcript;
use crate::fixture::FirstLevel;

#[test]
fn changing_the_buyer_reissues_the_tickets_and_invalidates_old_codes() {
    let _level = FirstLevel::enter();
    run_transcript(
        "
        > hall ....
        > sale
        > buy ~ann 0,1,2,3
        o1 AwaitingPayment 4000
        > change o1 ~bob
        refused 62: the order is not booked
        > captured o1 4000
        Booked
        > transfer o1 1 cid
        serial 1
        > accept o1 1 1 cid
        serial 2
        > transfer o1 2 dan
        serial 1
        > cancel o1 seller 3
        refund 0 of 1000
        > change o1 ~bob
        > hands o1
        bob, cid from ann, bob, bob
        > accept o1 2 1 dan
        refused 67: the ticket is not being offered, or the offer has ended
        > transfer o1 0 eve
        serial 2
        > transfer o1 1 eve
        serial 3
        > transfer o1 2 eve
        serial 3
        > show o1
        Booked of bob, tickets VVVC, Gateway 4000, Sales -3000, Owed -1000; refunds 1000 Requested; another buyer by 9: mistyped
        > tasks
        2 write of o1: Booked
        3 refund o1 0 of 1000 by pi-o1
        4 write of o1: Cancelled { refund: Some(RefundId(0)) }
        5 write of o1: Booked
        ",
    );
}

#[test]
fn changing_the_buyer_updates_the_account_index_and_ticket_limit() {
    run_transcript(
        "
        > hall ......
        > sale limit=2
        > buy ann 0,1
        o1 AwaitingPayment 2000
        > captured o1 2000
        Booked
        > change o1 @bob
        > tasks
        2 index o1 of 98
        > buy @bob 2
        refused 43: at most 2 tickets per customer
        > change o1 @bob
        > tasks
        2 index o1 of 98
        > change o1 cid
        > buy @bob 2
        o2 AwaitingPayment 1000
        > cancel o1 seller
        refund 0 of 2000
        > buy cid 3,4
        o3 AwaitingPayment 2000
        ",
    );
}

#[test]
fn cancellation_without_a_refund_is_recorded_as_a_remark() {
    let _level = FirstLevel::enter();
    run_transcript(
        "
        > hall ...
        > sale free
        > buy ann 0,1,2
        o1 Booked 0
        > cancel o1 seller 0
        nothing comes back
        > show o1
        Booked of ann, tickets CVV
        > give-back o1 seller 1
        nothing comes back
        > give-back o1 buyer
        nothing comes back
        > show o1
        Cancelled of ann, tickets CCC; 1 cancelled by 9: wish; 1 cancelled: wish
        > change o1 bob
        refused 62: the order is not booked
        ",
    );
}

#[test]
fn cancellation_with_a_refund_adds_no_remark() {
    run_transcript(
        "
        > hall ..
        > sale
        > buy ann 0,1
        o1 AwaitingPayment 2000
        > captured o1 2000
        Booked
        > give-back o1 seller 0
        refund 0 of 1000
        > show o1
        Booked of ann, tickets CV, Gateway 2000, Sales -1000, Owed -1000; refunds 1000 Requested
        ",
    );
}
