//! Refunds that the gateway must be able to pay, and those that cross an exchange, at feature level 15.

use std::collections::BTreeMap;
use std::ops::ControlFlow;

use marquee_ledger::accounting::{JournalSelection, Method};
use marquee_ledger::catalog::terms::Terms;
use marquee_ledger::change::OutboxTask;
use marquee_ledger::command::CancellingParty::{Buyer, Seller};
use marquee_ledger::exchanges::ExchangeRefusal;
use marquee_ledger::orders::order::GatewayRefundState::{
    DisputeLost, DisputeWon, Disputed, RefundFailed, Refunded,
};
use marquee_ledger::orders::order::RefundId;
use marquee_ledger::payments::debts::{DebtAction, DebtSettlement, UNCONFIRMED_REFUND};
use marquee_ledger::pricing::{FeeScope, Percent, SalesRules, Tax, TaxRounding};
use marquee_ledger::recovery::lost_payments::GatewayRefund;
use marquee_ledger::{AccountId, Command, OrderId, Refusal, levels};

use super::prices::fee;
use super::{SUPPORT, Theater, exchange_rules, request, request_one, terms_with};
use crate::fixture::{PERFORMANCE, VENUE, sandbox_payment};

fn in_dinars() -> Terms {
    Terms { currency: "KWD".parse().unwrap(), ..terms_with(exchange_rules()) }
}

fn goodwill(order: OrderId, amount: i64) -> Command {
    Command::RefundOrder { order, amount: Some(amount), reason: String::new(), by: SUPPORT }
}

pub(super) fn open_amounts(theater: &Theater, order: OrderId) -> Vec<i64> {
    let account = theater.0.read(|reader| reader.order_account(&theater.order(order))).unwrap();
    account.lines.iter().map(|line| line.open().gross()).collect()
}

#[test]
fn each_retained_amount_is_a_multiple_of_the_currencys_step() {
    let mut terms = in_dinars();
    terms.refund.share_basis_points = 3_350;
    let mut theater = Theater::at_level_15(terms);
    let order = theater.buy(&[0, 1]);
    theater.cancel(order, &[], Buyer);
    assert_eq!((theater.sent([order]), open_amounts(&theater, order)), ([670], vec![670, 660]));
}

#[test]
fn a_converted_reduction_leaves_multiples_of_the_currencys_step() {
    let mut theater = Theater::with_terms(in_dinars());
    let order = theater.buy(&[0, 1, 2]);
    theater.apply(goodwill(order, 100)).unwrap();
    theater.0.level = levels::TRANSACTIONS;
    theater.cancel(order, &[0], Seller);
    assert_eq!((theater.sent([order]), open_amounts(&theater, order)), ([1_060], vec![0, 970, 970]));
}

#[test]
fn audit_accepts_a_transfer_for_a_failed_dashboard_refund_of_an_upgrade() {
    let mut theater = Theater::at_level_15(terms_with(exchange_rules()));
    let old = theater.buy(&[0, 1]);
    let order = theater.exchange(request_one(old, 0, PERFORMANCE, 10));
    theater.cancel(order, &[], Seller);
    theater.report(order, 400, Refunded);
    theater.report(order, 400, RefundFailed);
    let action = DebtAction::PaidOtherwise(RefundId(2));
    let by = AccountId(5);
    theater.apply(Command::SettleDebt(DebtSettlement { order, action, reason: String::new(), by })).unwrap();
    theater.apply(Command::SettleRefund { order, refund: RefundId(0), result: Ok(()) }).unwrap();
    assert_eq!((theater.sent([old]), open_amounts(&theater, old)), ([1_000], vec![0, 600]));
}

#[test]
fn a_lost_retry_and_a_chargeback_leave_the_same_balance_in_either_order() {
    for is_recovered_first in [true, false] {
        let mut terms = terms_with(exchange_rules());
        terms.refund.share_basis_points = 5_000;
        let mut theater = Theater::with_terms(terms);
        theater.0.level = levels::BOUNDED_WORK;
        let order = theater.buy(&[0]);
        theater.cancel(order, &[], Buyer);
        let result = Err("declined".to_owned());
        theater.apply(Command::SettleRefund { order, refund: RefundId(0), result }).unwrap();
        if !is_recovered_first {
            theater.report(order, 1_000, DisputeLost);
        }
        let name = "re_1".to_owned();
        let key = Some((RefundId(1), 0));
        let void_tickets = Some(vec![0]);
        let refunds =
            vec![GatewayRefund { name, key, amount: 500, has_failed: false, void_tickets, fees: 500 }];
        theater.apply(Command::RecoverRefunds { order, intent: format!("pi-{order}"), refunds }).unwrap();
        theater.report(order, 1_000, DisputeLost);
        let account = theater.0.read(|reader| reader.order_account(&theater.order(order))).unwrap();
        assert_eq!((account.charged_back, open_amounts(&theater, order)), (1_000, vec![500]));
    }
}

#[test]
fn an_unconfirmed_refund_is_not_sent_again_when_its_offset_is_reversed() {
    for (offset, reversal) in [(DisputeLost, DisputeWon), (Refunded, RefundFailed)] {
        let mut theater = Theater::new();
        theater.0.level = levels::REFUND_RECOVERY;
        let order = theater.buy(&[0]);
        let settle = |result| Command::SettleRefund { order, refund: RefundId(0), result };
        theater.apply(goodwill(order, 460)).unwrap();
        theater.apply(settle(Err(UNCONFIRMED_REFUND.to_owned()))).unwrap();
        theater.report(order, 300, offset);
        theater.report(order, 300, reversal);
        let debts = theater.order(order).debts();
        assert_eq!((theater.sent([order]), debts.iter().map(|debt| debt.amount).sum::<i64>()), ([0], 460));
        for debt in debts {
            let action = DebtAction::Retry(debt.refund);
            let by = AccountId(5);
            let retry = DebtSettlement { order, action, reason: String::new(), by };
            assert_eq!(theater.apply(Command::SettleDebt(retry)), Err(Refusal::NoDebt));
        }
        theater.apply(settle(Ok(()))).unwrap();
        assert_eq!((theater.order(order).debts().len(), open_amounts(&theater, order)), (0, vec![540]));
    }
}

#[test]
fn a_reduction_invalidates_the_quote_of_an_exchange() {
    let mut theater = Theater::at_level_15(terms_with(exchange_rules()));
    let order = theater.buy(&[10, 11]);
    let held = theater.hold(request_one(order, 0, PERFORMANCE, 0)).unwrap();
    theater.apply(goodwill(order, 300)).unwrap();
    assert_eq!(theater.place(&held, sandbox_payment()), Err(ExchangeRefusal::TicketsChanged.into()));
}

#[test]
fn a_ticket_that_has_become_the_last_one_needs_a_new_quote_that_moves_its_free_extras() {
    let rules = SalesRules { fees: vec![fee(FeeScope::Order, 150, "0")], ..exchange_rules() };
    let mut theater = Theater::with_terms(terms_with(rules));
    theater.0.level = levels::IMPORTED_ORDERS;
    let first = theater.buy(&[0, 1]);
    theater.apply(goodwill(first, 2_150)).unwrap();
    let free = theater.exchange(request(first, PERFORMANCE, &[2, 3]));
    let held = theater.hold(request_one(free, 0, PERFORMANCE, 4)).unwrap();
    theater.cancel(free, &[1], Seller);
    assert_eq!(theater.place(&held, sandbox_payment()), Err(ExchangeRefusal::TicketsChanged.into()));

    let moved = theater.exchange(request_one(free, 0, PERFORMANCE, 5));
    let upgraded = theater.exchange(request(moved, PERFORMANCE, &[10]));
    assert_eq!(open_amounts(&theater, upgraded), [1_000, 0]);
}

#[test]
fn an_upgrade_that_the_lost_history_refunded_is_unpaid_and_not_free() {
    let mut theater = Theater::at_level_15(terms_with(exchange_rules()));
    let old = theater.buy(&[0]);
    let order = theater.exchange(request(old, PERFORMANCE, &[10]));
    let name = "re_1".to_owned();
    let key = Some((RefundId(0), 0));
    let void_tickets = Some(vec![0]);
    let refunds = vec![GatewayRefund { name, key, amount: 1_000, has_failed: false, void_tickets, fees: 0 }];
    theater.apply(Command::RecoverRefunds { order, intent: format!("pi-{order}"), refunds }).unwrap();
    assert_eq!(open_amounts(&theater, order), [2_000]);
    theater.cancel(order, &[], Seller);
    assert_eq!(theater.sent([old, order]), [1_000, 0]);
}

#[test]
fn a_repaid_chargeback_that_waited_for_another_dispute_is_not_sent_to_the_gateway() {
    let mut theater = Theater::at_level_15(terms_with(exchange_rules()));
    let order = theater.buy(&[0]);
    theater.cancel(order, &[], Seller);
    theater.apply(Command::SettleRefund { order, refund: RefundId(0), result: Ok(()) }).unwrap();
    theater.report(order, 1_000, DisputeLost);
    let action = DebtAction::InvoicePaid(None);
    let by = AccountId(5);
    theater.apply(Command::SettleDebt(DebtSettlement { order, action, reason: String::new(), by })).unwrap();
    let other = |act| Command::NoteAtGateway {
        order,
        intent: format!("pi-{order}"),
        name: "dp_2".to_owned(),
        amount: 10,
        act,
    };
    theater.apply(other(Disputed)).unwrap();
    theater.report(order, 1_000, DisputeWon);
    theater.apply(other(DisputeWon)).unwrap();
    assert_eq!((theater.sent([order]), theater.order(order).debts()[0].amount), ([0], 1_000));
}

#[test]
fn the_lost_refund_of_a_late_win_is_not_paid_again() {
    let mut terms = terms_with(exchange_rules());
    terms.refund.share_basis_points = 5_000;
    let mut theater = Theater::at_level_15(terms);
    let order = theater.buy(&[0]);
    theater.cancel(order, &[], Buyer);
    theater
        .apply(Command::SettleRefund { order, refund: RefundId(0), result: Err("declined".to_owned()) })
        .unwrap();
    theater.report(order, 500, DisputeLost);
    let name = "re_1".to_owned();
    let key = Some((RefundId(2), 0));
    let void_tickets = Some(vec![0]);
    let refunds = vec![GatewayRefund { name, key, amount: 500, has_failed: false, void_tickets, fees: 500 }];
    theater.apply(Command::RecoverRefunds { order, intent: format!("pi-{order}"), refunds }).unwrap();
    theater.report(order, 500, DisputeWon);
    assert_eq!((theater.sent([order]), open_amounts(&theater, order)), ([0], vec![500]));
}

#[test]
fn the_remainder_of_a_chargeback_is_not_recovered_as_a_cancellation_fee() {
    for is_chargeback_lost in [false, true] {
        let mut terms = terms_with(exchange_rules());
        terms.refund.share_basis_points = 5_000;
        let mut lost = Theater::at_level_15(terms.clone());
        let mut restored = Theater::at_level_15(terms);
        let order = lost.buy(&[0, 10]);
        assert_eq!(restored.buy(&[0, 10]), order);
        lost.report(order, 1_900, DisputeLost);
        lost.cancel(order, &[0], Buyer);
        let refunds = lost.tasks().into_iter().filter_map(|task| {
            let OutboxTask::Refund { refund, amount, void_tickets, fees, .. } = task else { return None };
            let name = "re_1".to_owned();
            let key = Some((refund, 0));
            let amount = amount.amount;
            Some(GatewayRefund { name, key, amount, has_failed: false, void_tickets, fees })
        });
        if !is_chargeback_lost {
            restored.report(order, 1_900, DisputeLost);
        }
        let intent = format!("pi-{order}");
        let refunds = refunds.collect();
        restored.apply(Command::RecoverRefunds { order, intent, refunds }).unwrap();
        restored.report(order, 1_900, DisputeLost);
        assert_eq!(open_amounts(&restored, order), [500, 100]);
    }
}

#[test]
fn a_reduced_ticket_has_rounded_tax_in_its_new_order() {
    let tax = Some(Tax { rate: Percent(70_000), is_included: true, rounding: TaxRounding::Line });
    let mut theater = Theater::at_level_15(terms_with(SalesRules { tax, ..exchange_rules() }));
    let old = theater.buy(&[0]);
    theater.apply(goodwill(old, 300)).unwrap();
    let new = theater.exchange(request(old, PERFORMANCE, &[1]));
    let line = theater.order(new).lines()[0].clone();
    assert_eq!((line.net, line.tax), (654, 46));
}

#[test]
fn the_lost_retry_of_a_refund_that_failed_late_is_not_owed_again() {
    let mut theater = Theater::at_level_15(terms_with(exchange_rules()));
    let order = theater.buy(&[0, 1]);
    theater.cancel(order, &[0], Seller);
    let settle = |result| Command::SettleRefund { order, refund: RefundId(0), result };
    theater.apply(settle(Ok(()))).unwrap();
    let refund = |number, has_failed| {
        let name = format!("re_{number}");
        let key = Some((RefundId(number), 0));
        GatewayRefund { name, key, amount: 1_000, has_failed, void_tickets: Some(vec![0]), fees: 0 }
    };
    let refunds = vec![refund(0, true), refund(1, false)];
    theater.apply(Command::RecoverRefunds { order, intent: format!("pi-{order}"), refunds }).unwrap();
    theater.apply(settle(Err("account closed".to_owned()))).unwrap();
    assert_eq!((theater.order(order).debts().len(), open_amounts(&theater, order)), (0, vec![0, 1_000]));
}

#[test]
fn a_refund_after_an_exchange_lowers_the_revenue_of_the_method_that_paid() {
    let mut theater = Theater::new();
    theater.0.level = levels::TRACEABLE_EXCHANGES;
    let first = theater.buy(&[10, 11]);
    let moved = theater.exchange(request(first, PERFORMANCE, &[12, 13]));
    theater.cancel(moved, &[0], Seller);
    theater.exchange(request_one(moved, 1, PERFORMANCE, 0));

    let mut revenue = BTreeMap::<Method, i64>::new();
    let scanned = theater.0.read(|reader| {
        reader.scan_journal_rows(VENUE, &JournalSelection::Numbers(1..=u64::MAX), 0, |_number, row| {
            for (method, _rate, amount) in row.revenue() {
                *revenue.entry(method).or_default() += amount.gross();
            }
            ControlFlow::Continue(())
        })
    });
    assert_eq!(scanned.unwrap(), None);
    assert_eq!(revenue, BTreeMap::from([(Method::Gateway, 1_000), (Method::Credit, 0)]));
}
