//! Linking guest orders to an account.

use super::script::run_transcript;

#[test]
fn guest_order_is_linked_to_one_account_and_anonymized_with_it() {
    run_transcript(
        "
        > hall ..
        > sale
        > buy ann 0,1
        o1 AwaitingPayment 2000
        > captured o1 2000
        Booked
        > transfer o1 0 @ann
        serial 1
        > accept o1 0 1 @ann
        serial 2
        > hands o1
        @ann from ann, ann
        > join o1 @bob
        0 treated
        > join o1 @ann
        1 treated
        > hands o1
        ann, ann
        > join o1 @bob
        0 treated
        > tasks
        2 index o1 of 97
        3 index o1 of 97
        > anonymise o1 @bob
        1 treated
        > hands o1
        ann, ann
        > anonymise o1 @ann
        1 treated
        > hands o1
        nobody, nobody
        > join o1 @bob
        0 treated
        ",
    );
}
