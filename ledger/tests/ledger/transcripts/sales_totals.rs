//! Incrementally maintained sales totals. The audit after each command recomputes them from the orders.

use super::script::run_transcript;
use crate::fixture::FirstLevel;

#[test]
fn sales_are_counted_by_day_and_price_type() {
    let _level = FirstLevel::enter();
    run_transcript(
        "
        > count 5
        refused 10: there is no such performance
        > hall ...,,,
        > sale share=80 until=3600
        > sold
        nobody counts
        > count 5
        0 treated
        > buy ann 0,1c
        o1 AwaitingPayment 1500
        > hold bob 3
        h1 keeps 3 for 2000 until 600
        > sold
        2 holds, 0 bought; 0 booked, 1 waiting, 0 cancelled
        > captured o1 1500
        Booked
        > sold
        2 holds, 1 bought; 1 booked, 0 waiting, 0 cancelled
        USD 1500, back 0, at stake 1500
        day 0: 2 for 1500, 0 cancelled, back 0
        type 0.0: 1 for 1000
        type 0.1: 1 for 500
        > at 86400
        > cancel o1 buyer 1
        refund 0 of 400
        > buy cid 4
        o2 AwaitingPayment 2000
        > captured o2 2000
        Booked
        > sold
        3 holds, 2 bought; 2 booked, 0 waiting, 0 cancelled
        USD 3100, back 400, at stake 3000
        day 0: 2 for 1500, 1 cancelled, back 0
        day 1: 1 for 2000, 0 cancelled, back 400
        type 0.0: 1 for 1000
        type 1.0: 1 for 2000
        > refund-failed o1 0
        > sold
        3 holds, 2 bought; 2 booked, 0 waiting, 0 cancelled
        USD 3500, back 0, at stake 3000
        day 0: 2 for 1500, 1 cancelled, back 0
        day 1: 1 for 2000, 0 cancelled, back 0
        type 0.0: 1 for 1000
        type 1.0: 1 for 2000
        ",
    );
}

#[test]
fn existing_orders_are_backfilled_in_batches_while_sales_continue() {
    run_transcript(
        "
        > hall ......
        > sale
        > buy ann 0
        o1 AwaitingPayment 1000
        > captured o1 1000
        Booked
        > buy bob 1
        o2 AwaitingPayment 1000
        > captured o2 1000
        Booked
        > buy cid 2
        o3 AwaitingPayment 1000
        > count 2
        2 treated
        > sold
        0 holds, 0 bought; 2 booked, 0 waiting, 0 cancelled
        USD 2000, back 0, at stake 2000
        day 0: 2 for 2000, 0 cancelled, back 0
        type 0.0: 2 for 2000
        > cancel o2 seller
        refund 0 of 1000
        > captured o3 1000
        Booked
        > sold
        0 holds, 0 bought; 1 booked, 0 waiting, 1 cancelled
        USD 1000, back 1000, at stake 1000
        day 0: 2 for 2000, 1 cancelled, back 1000
        type 0.0: 1 for 1000
        > count 2
        1 treated
        > count 2
        0 treated
        > buy dan 3
        o4 AwaitingPayment 1000
        > captured o4 1000
        Booked
        > sold
        1 holds, 1 bought; 3 booked, 0 waiting, 1 cancelled
        USD 3000, back 1000, at stake 3000
        day 0: 4 for 4000, 1 cancelled, back 1000
        type 0.0: 3 for 3000
        ",
    );
}

#[test]
fn changing_the_time_zone_recounts_orders_but_keeps_hold_counts() {
    run_transcript(
        "
        > hall ......
        > sale
        > count 9
        0 treated
        > buy ann 0
        o1 AwaitingPayment 1000
        > captured o1 1000
        Booked
        > count 9
        0 treated
        > count 9 86400
        1 treated
        > sold
        1 holds, 1 bought; 1 booked, 0 waiting, 0 cancelled
        USD 1000, back 0, at stake 1000
        day 0: 1 for 1000, 0 cancelled, back 0
        type 0.0: 1 for 1000
        ",
    );
}

#[test]
fn unfulfilled_order_is_not_counted_as_a_sale() {
    run_transcript(
        "
        > hall ..
        > sale hold=10 pay=10
        > count 9
        0 treated
        > buy ann 0
        o1 AwaitingPayment 1000
        > at 20
        > expire
        1 treated
        > buy bob 0
        o2 AwaitingPayment 1000
        > captured o1 1000
        Unfulfilled
        > refunded o1 0
        > sold
        2 holds, 0 bought; 0 booked, 1 waiting, 0 cancelled
        USD 0, back 1000, at stake 0
        ",
    );
}

#[test]
fn turnover_migrates_with_its_venue() {
    let _level = FirstLevel::enter();
    run_transcript(
        "
        > hall ..
        > sale
        > count 9
        0 treated
        > buy ann 0
        o1 AwaitingPayment 1000
        > captured o1 1000
        Booked
        > prepare 1
        copied to 1, attempt 1
        > there await 1 1
        arriving at 1, attempt 1, 0 pieces
        > copy 1 1
        6 rows
        > buy bob 1
        o2 AwaitingPayment 1000
        > captured o2 1000
        Booked
        > depart 1 1
        departed to 1, attempt 1
        > copy 1 1
        6 rows
        > there settle 1 1
        owned at 1
        > forget 1 99
        7 treated
        > sold
        nobody counts
        > there sold
        2 holds, 2 bought; 2 booked, 0 waiting, 0 cancelled
        USD 2000, back 0, at stake 2000
        day 0: 2 for 2000, 0 cancelled, back 0
        type 0.0: 2 for 2000
        ",
    );
}

#[test]
fn view_counts_accumulate_and_survive_a_recount() {
    run_transcript(
        "
        > hall ...,,,
        > sale share=80 until=3600
        > seen 9
        0 treated
        > count 5
        0 treated
        > seen 3
        3 treated
        > count 5 3600
        0 treated
        > seen 4
        4 treated
        > sold
        0 holds, 0 bought; 0 booked, 0 waiting, 0 cancelled; seen 7 times
        ",
    );
}
