//! The rules of feature level 9: disputes, debts, invoices, clerks' permissions and the limits of an order's history.

use marquee_ledger::command::BuyerChange;
use marquee_ledger::orders::history::{MAX_BUYER_CHANGES, MAX_REMARKS_FOR_TRANSFERS};
use marquee_ledger::{Command, Refusal, Request};

use super::script::run_script;
use crate::fixture::{FirstLevel, guest_buyer, secret_for};

#[test]
fn a_refund_waits_for_a_dispute_and_is_dropped_if_it_is_lost() {
    let _level = FirstLevel::enter();
    run_script(
        "....",
        "level 9
        buy 0,1
        dispute 0 opened 2000
        cancel 0 seller
        refunds 0                    => Disputed 2000, Held 2000
        debt 0.1 transferred         => Disputed
        dispute 0 lost 2100
        refunds 0                    => DisputeLost 2100, Dropped 2000
        open-balances                => 0
        dispute 0 won 2100
        refunds 0                    => DisputeWon 2100, Dropped 2000, Requested 2000",
    );
}

#[test]
fn a_reversed_chargeback_reissues_tickets_only_if_their_seats_are_free() {
    let _level = FirstLevel::enter();
    run_script(
        "....",
        "level 9
        buy 0
        buy 1
        dispute 0 lost 1000
        dispute 1 lost 1000
        seats                        => ....
        buy 1
        dispute 0 won 1000
        dispute 1 won 1000
        enter 0                      => Transferred
        enter 0 serial 1
        refunds 1                    => DisputeWon 1000, Requested 1000",
    );
}

#[test]
fn a_chargeback_of_a_used_ticket_is_listed_while_its_seat_can_be_sold() {
    let _level = FirstLevel::enter();
    run_script(
        "....",
        "level 9
        buy 0
        buy 1
        enter 0
        enter 1
        dispute 0 lost 1000
        used-returns                 => 1
        time 9000
        dispute 1 lost 1000
        used-returns                 => 1
        seats                        => ....",
    );
}

#[test]
fn a_counter_buyer_cannot_cancel_online() {
    let _level = FirstLevel::enter();
    run_script(
        "....",
        "level 9
        open 0                       => #1 0
        sell 0                       => #2 1000
        cancel 0                     => SoldAtCounter
        seats                        => B...",
    );
}

#[test]
fn returning_a_used_ticket_needs_a_permission_and_keeps_its_seat_off_sale() {
    let _level = FirstLevel::enter();
    run_script(
        "....",
        "level 9
        open 0                       => #1 0
        sell 0,1                     => #2 2000
        enter 0.0
        enter 0.1
        return 0                     => NeedsPermission(ReturnUsed)
        return 0.0 with return_used  => #3 -1000
        return 0.1 with return_used freeing => #4 -1000
        seats                        => x...
        used-returns                 => 1",
    );
}

#[test]
fn a_failed_refund_stays_owed_despite_a_late_success_and_a_venue_move() {
    let _level = FirstLevel::enter();
    run_script(
        "....",
        "level 9
        open 0                       => #1 0
        buy 0
        cancel 0
        gateway 0.0 failed
        gateway 0.0 paid
        refunds 0                    => Unpaid 1000
        migrate                      => #2 1
        open-balances                => 1
        debt 0.0 retried
        debt 0.0 retried             => NoDebt
        gateway 0.1 paid
        refunds 0                    => Retried 1000, Settled 1000
        open-balances                => 0",
    );
}

#[test]
fn a_payment_after_a_write_off_is_not_owed_back() {
    let _level = FirstLevel::enter();
    run_script(
        "....",
        "level 9
        open 0                       => #1 0
        sell 0,1 invoice             => #2 2000
        invoice 0 paid 500
        open-balances                => 1
        invoice 0 written-off
        invoice 0 paid 1500
        open-balances                => 0
        invoice 0 paid 300
        refunds 0                    => Requested 300",
    );
}

#[test]
fn a_return_reverses_a_write_off_before_it_refunds_anything() {
    let _level = FirstLevel::enter();
    run_script(
        "....",
        "level 9
        open 0                       => #1 0
        sell 0,1 invoice             => #2 2000
        invoice 0 paid 1200
        invoice 0 written-off
        return 0.0 invoice           => #3 0
        refunds 0                    => Requested 200",
    );
}

#[test]
fn each_permission_guards_its_action() {
    let _level = FirstLevel::enter();
    run_script(
        "....",
        "level 9
        open 500                     => #1 500
        sell 0                       => #2 1000
        buy 1
        return 0 without void        => NeedsPermission(Void)
        return 1 without refund      => NeedsPermission(Refund)
        sell 2 free without comp     => NeedsPermission(Comp)
        move -1 without cash_out     => NeedsPermission(CashOut)
        note 0 blocked without block => NeedsPermission(Block)
        note 0 without block
        move 1 without cash_out      => #3 1
        return 0 without refund      => #4 -1000
        return 1 without void        => #5 0",
    );
}

#[test]
fn a_reservation_outlasts_the_cancellation_of_its_performance() {
    let _level = FirstLevel::enter();
    run_script(
        "....",
        "level 9
        open 0                       => #1 0
        reserve 0
        call-off
        reservations                 => 1
        sell reserved                => PerformanceCancelled",
    );
}

#[test]
fn an_orders_history_is_bounded() {
    let _level = FirstLevel::enter();
    let mut runner = run_script("....", "level 9\nbuy 0");
    let order = runner.orders[0];
    let mut count_accepted = |command: Command, times| {
        let answers = runner.venue.apply_entry(&vec![Request { key: None, command }; times]);
        assert_eq!(answers.last().unwrap().result, Err(Refusal::HistoryFull));
        answers.iter().filter(|answer| answer.result.is_ok()).count()
    };
    let change = BuyerChange {
        order,
        buyer: guest_buyer("bob"),
        secret: secret_for("bob"),
        reason: String::new(),
        by: None,
        kind: None,
    };
    assert_eq!(count_accepted(Command::ChangeBuyer(change), MAX_BUYER_CHANGES + 1), MAX_BUYER_CHANGES);
    let transfer = Command::TransferTicket { ticket: order.ticket(0), to: guest_buyer("cid") };
    assert_eq!(
        count_accepted(transfer, MAX_REMARKS_FOR_TRANSFERS),
        MAX_REMARKS_FOR_TRANSFERS - MAX_BUYER_CHANGES
    );
    assert_eq!(runner.run_line("note 0"), "ok", "ticket holders cannot lock staff out");
    assert_eq!(runner.run_line("call-back 0"), "ok");
    assert_eq!(runner.run_line("cancel 0"), "ok");
}
