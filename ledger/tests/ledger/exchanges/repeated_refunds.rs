//! Refunds that the gateway has paid without the ledger's knowledge.

use marquee_ledger::command::CancellingParty::Seller;
use marquee_ledger::orders::order::GatewayRefundState::{DisputeLost, DisputeWon, Disputed, Refunded};
use marquee_ledger::orders::order::RefundId;
use marquee_ledger::payments::debts::{DebtAction, DebtSettlement, UNCONFIRMED_REFUND};
use marquee_ledger::pricing::FeeScope;
use marquee_ledger::recovery::lost_payments::{GatewayRefund, PaymentRecovery, RecoveryCommand};
use marquee_ledger::recovery::rollback::RollbackCause;
use marquee_ledger::{Command, Money};

use super::prices::fee;
use super::refunds::open_amounts;
use super::*;

/// Returns a ledger with an order for tickets of 10.00 and 20.00.
fn with_order(rules: SalesRules) -> (Theater, OrderId) {
    let mut theater = Theater::with_terms(terms_with(rules));
    theater.0.level = levels::REFUND_RECOVERY;
    let order = theater.buy(&[0, 10]);
    (theater, order)
}

/// Returns two ledgers with the same order.
fn two_histories(rules: SalesRules) -> (Theater, Theater, OrderId) {
    let (lost, order) = with_order(rules.clone());
    (lost, with_order(rules).0, order)
}

fn roll_back_and_reopen(theater: &mut Theater) {
    let clock_ms = theater.0.now_ms;
    theater.apply(Command::RecordRollback { cause: RollbackCause::Restore, clock_ms }).unwrap();
    theater.apply(Command::ReopenSales).unwrap();
}

/// Returns the queued refunds as the gateway would list them.
fn queued(theater: &Theater) -> Vec<GatewayRefund> {
    let refunds = theater.tasks().into_iter().filter_map(|task| {
        let OutboxTask::Refund { refund, amount, epoch, void_tickets, fees, .. } = task else { return None };
        let name = format!("re_{}_{epoch}", refund.0);
        let key = Some((refund, epoch));
        let amount = amount.amount;
        Some(GatewayRefund { name, key, amount, has_failed: false, void_tickets, fees })
    });
    refunds.collect()
}

/// Books `refunds`, and returns the sum that is still queued.
fn recover(theater: &mut Theater, order: OrderId, refunds: Vec<GatewayRefund>) -> i64 {
    theater.apply(Command::RecoverRefunds { order, intent: format!("pi-{order}"), refunds }).unwrap();
    queued(theater).iter().map(|refund| refund.amount).sum()
}

#[test]
fn a_lost_refund_replaces_only_the_part_that_repeats_it() {
    for (returned, rest) in [(&[0_u8][..], 0), (&[1][..], 2_000), (&[0, 1][..], 2_000)] {
        let (mut lost, mut restored, order) = two_histories(exchange_rules());
        lost.cancel(order, &[0], Seller);
        roll_back_and_reopen(&mut restored);
        restored.cancel(order, returned, Seller);
        for _attempt in 0..2 {
            assert_eq!(recover(&mut restored, order, queued(&lost)), rest);
            assert_eq!(open_amounts(&restored, order), [0, 2_000 - rest]);
        }
    }
}

#[test]
fn a_refund_that_reached_the_gateway_is_not_dropped() {
    let (mut lost, mut restored, order) = two_histories(exchange_rules());
    lost.cancel(order, &[0], Seller);
    roll_back_and_reopen(&mut restored);
    restored.cancel(order, &[0], Seller);
    let listed = [queued(&lost), queued(&restored)].concat();
    assert_eq!(recover(&mut restored, order, listed), 1_000);
}

#[test]
fn the_decision_on_a_dispute_does_not_repeat_a_lost_refund() {
    let (mut lost, mut restored, order) = two_histories(exchange_rules());
    for theater in [&mut lost, &mut restored] {
        theater.cancel(order, &[0], Seller);
        theater.report(order, 300, Disputed);
        let result = Err("disputed".to_owned());
        theater.apply(Command::SettleRefund { order, refund: RefundId(0), result }).unwrap();
    }
    lost.report(order, 300, DisputeLost);
    roll_back_and_reopen(&mut restored);
    restored.report(order, 300, DisputeLost);
    assert_eq!(restored.sent([order]), [700]);
    assert_eq!(recover(&mut restored, order, queued(&lost)), 0);
    assert_eq!(open_amounts(&restored, order), [0, 2_000]);
}

#[test]
fn a_fee_that_was_refunded_after_a_chargeback_does_not_lower_the_reissued_ticket() {
    let rules = SalesRules { fees: vec![fee(FeeScope::Order, 150, "0")], ..exchange_rules() };
    let (mut lost, mut restored, order) = two_histories(rules);
    lost.report(order, 2_000, DisputeLost);
    lost.cancel(order, &[0], Seller);
    roll_back_and_reopen(&mut restored);
    assert_eq!(recover(&mut restored, order, queued(&lost)), 0);
    restored.report(order, 2_000, DisputeLost);
    restored.report(order, 2_000, DisputeWon);
    assert_eq!(open_amounts(&restored, order), [0, 2_000, 0]);
}

#[test]
fn the_late_success_of_a_split_refund_is_booked_unless_it_had_failed() {
    // The amounts are the payment's rest, the debts, the chargeback's balance, and the price of the other ticket.
    for (failure, act, expected) in [
        (UNCONFIRMED_REFUND, DisputeLost, [1_700, 0, 300, 2_000]),
        (UNCONFIRMED_REFUND, Refunded, [1_700, 0, 0, 1_700]),
        ("declined", DisputeLost, [2_700, 700, 0, 2_000]),
    ] {
        let (mut theater, order) = with_order(exchange_rules());
        let settle = |result| Command::SettleRefund { order, refund: RefundId(0), result };
        theater.cancel(order, &[0], Seller);
        theater.apply(settle(Err(failure.to_owned()))).unwrap();
        theater.report(order, 300, act);
        for _attempt in 0..2 {
            theater.apply(settle(Ok(()))).unwrap();
            let purchase = theater.0.read(|reader| reader.purchase_state(order)).unwrap().unwrap().purchase;
            let debts: i64 = theater.order(order).debts().iter().map(|debt| debt.amount).sum();
            let account = &purchase.accounts[0];
            assert_eq!(
                [purchase.payments[0].held, debts, account.charged_back, account.open().gross()],
                expected
            );
        }
    }
}

#[test]
fn a_refund_that_times_out_during_a_dispute_gets_no_successor() {
    let (mut theater, order) = with_order(exchange_rules());
    let settle = |result| Command::SettleRefund { order, refund: RefundId(0), result };
    theater.cancel(order, &[0], Seller);
    theater.report(order, 300, Disputed);
    theater.apply(settle(Err(UNCONFIRMED_REFUND.to_owned()))).unwrap();
    theater.report(order, 300, DisputeWon);
    assert!(!theater.order(order).has_pending_gateway_work());
    theater.apply(settle(Ok(()))).unwrap();
    assert_eq!(theater.order(order).debts(), []);
}

#[test]
fn a_stale_success_does_not_follow_the_failure_of_an_unconfirmed_refund() {
    for charged_back in [0, 300] {
        let (mut theater, order) = with_order(exchange_rules());
        let settle = |result| Command::SettleRefund { order, refund: RefundId(0), result };
        theater.cancel(order, &[0], Seller);
        theater.apply(settle(Err(UNCONFIRMED_REFUND.to_owned()))).unwrap();
        if charged_back > 0 {
            theater.report(order, charged_back, DisputeLost);
        }
        theater.apply(settle(Err("declined".to_owned()))).unwrap();
        theater.apply(settle(Ok(()))).unwrap();
        assert_eq!(theater.order(order).debts()[0].amount, 1_000 - charged_back);
    }
}

#[test]
fn an_exchange_that_followed_a_chargeback_is_rebooked_with_one_order_fee() {
    let fees = vec![fee(FeeScope::Order, 119, "0")];
    let (mut lost, mut restored, old) = two_histories(SalesRules { fees, ..exchange_rules() });
    lost.report(old, 2_000, DisputeLost);
    let order = lost.start(request(old, PERFORMANCE, &[11]));
    rebook(&lost, &mut restored, order);
    assert_eq!(open_amounts(&restored, old), [0, 2_000, 0]);
}

/// Rolls `restored` back, and books an exchange that awaits its payment in `lost`.
fn rebook(lost: &Theater, restored: &mut Theater, order: OrderId) {
    let history = lost.0.read(|reader| reader.task_history(order, None)).unwrap().unwrap();
    let exchange = history.order(order).unwrap().exchange.clone().unwrap();
    let payment = PaymentRecovery {
        order,
        purchase: exchange.purchase,
        gateway: "sandbox".to_owned(),
        intent: format!("pi-{order}"),
        paid: Money { amount: lost.order(order).amount_due(), currency: lost.order(order).currency },
        refunds: Vec::new(),
        rebooks: true,
    };
    roll_back_and_reopen(restored);
    let command = RecoveryCommand::for_exchange(payment, exchange.replacement, exchange.reductions);
    restored.0.submit(None, &Command::Recovery(Box::new(command))).unwrap();
    restored.0.audit();
}

#[test]
fn a_rebooked_exchange_passes_a_lost_reduction_on() {
    let (mut lost, mut restored, old) = two_histories(exchange_rules());
    lost.report(old, 300, Refunded);
    let order = lost.start(request(old, LATER, &[0, 10]));
    rebook(&lost, &mut restored, order);
    let next = restored.exchange(request(order, PERFORMANCE, &[1, 11]));
    assert_eq!(open_amounts(&restored, next), [900, 1_800]);
}

#[test]
fn tickets_that_a_win_refunds_beside_another_chargeback_stay_canceled() {
    let (mut lost, mut restored, order) = two_histories(exchange_rules());
    let second = |act| {
        let intent = format!("pi-{order}");
        let name = "second".to_owned();
        Command::NoteAtGateway { order, intent, name, amount: 3_000, act }
    };
    lost.report(order, 300, DisputeLost);
    lost.apply(second(DisputeLost)).unwrap();
    lost.apply(second(DisputeWon)).unwrap();
    assert_eq!((lost.valid([order]), lost.sent([order])), ([0], [2_000]));
    roll_back_and_reopen(&mut restored);
    assert_eq!(recover(&mut restored, order, queued(&lost)), 0);
    assert_eq!(restored.valid([order]), [0]);
    lost.report(order, 300, DisputeWon);
    assert_eq!((lost.valid([order]), lost.sent([order])), ([0], [3_000]));
}

#[test]
fn a_lost_repayment_that_is_recorded_again_explains_its_refund() {
    let (mut theater, order) = with_order(exchange_rules());
    theater.0.level = levels::LOST_REPAYMENTS;
    let action = DebtAction::InvoicePaid(Some(300));
    let by = SUPPORT.unwrap();
    let repayment = Command::SettleDebt(DebtSettlement { order, action, reason: String::new(), by });
    assert_eq!(theater.apply(repayment.clone()), Err(Refusal::NoDebt));
    let clock_ms = theater.0.now_ms;
    theater.apply(Command::RecordRollback { cause: RollbackCause::Restore, clock_ms }).unwrap();
    theater.apply(repayment).unwrap();
    assert_eq!(queued(&theater), []);
    let name = "re_won".to_owned();
    let key = Some((RefundId(1), 0));
    let void_tickets = Some(Vec::new());
    let refund = GatewayRefund { name, key, amount: 300, has_failed: false, void_tickets, fees: 0 };
    assert_eq!(recover(&mut theater, order, vec![refund]), 0);
    assert_eq!(
        (open_amounts(&theater, order), theater.order(order).debts()),
        (vec![1_000, 2_000], Vec::new())
    );
}

#[test]
fn a_lost_refund_cancels_its_ticket_although_that_has_become_the_last_one() {
    let rules = SalesRules { fees: vec![fee(FeeScope::Order, 150, "0")], ..exchange_rules() };
    let (mut lost, mut restored, order) = two_histories(rules);
    restored.0.level = levels::LOST_CANCELLATIONS;
    lost.cancel(order, &[0], Seller);
    roll_back_and_reopen(&mut restored);
    restored.cancel(order, &[1], Seller);
    assert_eq!(recover(&mut restored, order, queued(&lost)), 2_000);
    assert_eq!((restored.valid([order]), restored.order(order).debts()[0].amount), ([0], 150));
}

#[test]
fn a_lost_refund_reverses_a_write_off_since_the_rollback_before_it_lowers_prices() {
    // The amounts are the write-off and the price of the valid ticket, after each of two lost refunds of 6.00.
    for (level, follows_rollback, expected) in [
        (levels::LOST_CANCELLATIONS, true, [(400, 2_000), (0, 1_800)]),
        (levels::LOST_CANCELLATIONS, false, [(1_000, 1_400), (1_000, 800)]),
        (levels::REFUND_RECOVERY, true, [(1_000, 1_400), (1_000, 800)]),
    ] {
        let (mut theater, order) = with_order(exchange_rules());
        theater.0.level = level;
        theater.cancel(order, &[0], Seller);
        let result = Err("declined".to_owned());
        theater.apply(Command::SettleRefund { order, refund: RefundId(0), result }).unwrap();
        if follows_rollback {
            roll_back_and_reopen(&mut theater);
        }
        let action = DebtAction::WriteOff(RefundId(0));
        let by = SUPPORT.unwrap();
        theater
            .apply(Command::SettleDebt(DebtSettlement { order, action, reason: String::new(), by }))
            .unwrap();
        if !follows_rollback {
            theater.0.now_ms += 1;
            roll_back_and_reopen(&mut theater);
        }
        for (number, expected) in (1..).zip(expected) {
            let name = format!("re_{number}");
            let key = Some((RefundId(number), 0));
            let void_tickets = Some(vec![0]);
            let refund = GatewayRefund { name, key, amount: 600, has_failed: false, void_tickets, fees: 0 };
            assert_eq!(recover(&mut theater, order, vec![refund]), 0);
            let state = theater.0.read(|reader| reader.purchase_state(order)).unwrap().unwrap();
            let written_off = state.purchase.account(order).unwrap().forfeited;
            assert_eq!((written_off, open_amounts(&theater, order)[1]), expected);
        }
    }
}

#[test]
fn a_lost_repayment_that_is_recorded_after_its_refund_restores_the_prices() {
    for (repaid, prices, owed) in
        [(150, [950, 1_900], 0), (300, [1_000, 2_000], 0), (500, [1_000, 2_000], 200)]
    {
        let (mut theater, order) = with_order(exchange_rules());
        roll_back_and_reopen(&mut theater);
        let name = "re_won".to_owned();
        let key = Some((RefundId(1), 0));
        let void_tickets = Some(Vec::new());
        let refund = GatewayRefund { name, key, amount: 300, has_failed: false, void_tickets, fees: 0 };
        recover(&mut theater, order, vec![refund]);
        let action = DebtAction::InvoicePaid(Some(repaid));
        let by = SUPPORT.unwrap();
        let repayment = Command::SettleDebt(DebtSettlement { order, action, reason: String::new(), by });
        assert_eq!(theater.apply(repayment.clone()), Err(Refusal::NoDebt));
        theater.0.level = levels::LOST_REPAYMENTS;
        theater.apply(repayment).unwrap();
        assert_eq!(open_amounts(&theater, order), prices);
        assert_eq!(theater.order(order).debts().iter().map(|debt| debt.amount).sum::<i64>(), owed);
        assert_eq!(queued(&theater), []);
    }
}
