//! Refunds, disputes and totals across the orders of a purchase.

use marquee_ledger::command::CancellingParty;
use marquee_ledger::exchanges::ExchangeRequest;
use marquee_ledger::orders::eligibility::Prohibition;
use marquee_ledger::orders::order::GatewayRefundState::{DisputeLost, DisputeWon, Disputed, Refunded};
use marquee_ledger::orders::order::{Order, RefundId};
use marquee_ledger::privacy::erasure::Erasure;
use marquee_ledger::{Command, OrderId};

use super::{LATER, Theater, request};
use crate::fixture::PERFORMANCE;

/// Returns a chain of three orders whose payments are 10.00, 10.00 and 40.00.
fn chain() -> (Theater, [OrderId; 3]) {
    let mut theater = Theater::new();
    let first = theater.buy(&[0]);
    let second = theater.exchange(request(first, PERFORMANCE, &[10]));
    let third = theater.exchange(request(second, LATER, &[10]));
    (theater, [first, second, third])
}

fn refund(theater: &mut Theater, order: OrderId, amount: i64) -> bool {
    theater
        .apply(Command::RefundOrder { order, amount: Some(amount), reason: String::new(), by: None })
        .is_ok()
}

#[test]
fn refunds_draw_on_the_newest_payment_first() {
    let (mut theater, orders) = chain();
    assert!(!refund(&mut theater, orders[0], 1), "its money pays for the third order");
    assert!(!refund(&mut theater, orders[2], 6_001));
    assert!(refund(&mut theater, orders[2], 4_500));
    assert_eq!(theater.sent(orders), [0, 500, 4_000]);
    theater.cancel(orders[2], &[], CancellingParty::Seller);
    assert_eq!(theater.sent(orders), [1_000, 1_000, 4_000]);
}

#[test]
fn the_difference_of_a_later_exchange_draws_on_earlier_payments() {
    let (mut theater, orders) = chain();
    let notices = theater.notices().len();
    let last = theater.exchange(request(orders[2], PERFORMANCE, &[1]));
    assert_eq!((theater.sent(orders), theater.notices().len()), ([0, 1_000, 4_000], notices + 1));
    assert!(refund(&mut theater, last, 1_000), "an order that credit paid for can be refunded");
    assert_eq!(theater.sent(orders), [1_000, 1_000, 4_000]);
}

#[test]
fn only_canceling_the_new_performance_refunds_the_purchase() {
    let (mut theater, orders) = chain();
    for (performance, sent) in [(PERFORMANCE, [0; 3]), (LATER, [1_000, 1_000, 4_000])] {
        theater.apply(Command::CancelPerformance { performance, reason: "Snow".to_owned() }).unwrap();
        theater.apply(Command::CancelOrders { performance, limit: 9 }).unwrap();
        assert_eq!(theater.sent(orders), sent);
    }
}

#[test]
fn a_dispute_on_any_payment_blocks_the_purchase_until_it_is_won() {
    for index in 0..3 {
        let (mut theater, orders) = chain();
        theater.report(orders[index], 1_000, Disputed);
        assert_eq!(theater.hold(request(orders[2], LATER, &[11])), Err(Prohibition::Disputed.into()));
        assert!(refund(&mut theater, orders[2], 5_500));
        assert_eq!(theater.sent(orders), [0; 3]);
        theater.report(orders[index], 1_000, DisputeWon);
        assert!(!theater.order(orders[2]).is_blocked());
        assert_eq!(theater.sent(orders), [500, 1_000, 4_000]);
    }
}

#[test]
fn a_lost_dispute_cancels_the_purchase_and_refunds_the_other_payments() {
    for (index, is_cancelled_first) in (0..3).flat_map(|index| [(index, false), (index, true)]) {
        let (mut theater, orders) = chain();
        let mut payments = [1_000, 1_000, 4_000];
        let amount = std::mem::take(&mut payments[index]);
        theater.report(orders[index], amount, Disputed);
        if is_cancelled_first {
            theater.cancel(orders[2], &[], CancellingParty::Seller);
        }
        theater.report(orders[index], amount, DisputeLost);
        assert_eq!((theater.valid(orders), theater.sent(orders)), ([0; 3], payments), "payment {index}");
        assert_eq!(orders.map(|id| theater.order(id).refundable()), [0; 3]);
    }
}

#[test]
fn a_held_refund_moves_to_another_payment_if_its_own_was_charged_back() {
    let (mut theater, orders) = chain();
    theater.report(orders[2], 4_000, Disputed);
    assert!(refund(&mut theater, orders[2], 500));
    theater.report(orders[2], 4_000, DisputeLost);
    assert_eq!(theater.sent(orders), [1_000, 1_000, 0]);
}

#[test]
fn a_lost_dispute_also_cancels_the_tickets_that_stayed_and_a_reversal_reissues_all() {
    let mut theater = Theater::new();
    let old = theater.buy(&[0, 1]);
    let new =
        theater.exchange(ExchangeRequest { tickets: vec![old.ticket(1)], ..request(old, PERFORMANCE, &[2]) });
    theater.report(old, 2_000, DisputeLost);
    assert_eq!((theater.valid([old, new]), theater.sent([old, new])), ([0, 0], [0, 0]));
    theater.report(old, 2_000, DisputeWon);
    assert_eq!((theater.valid([old, new]), theater.sent([old, new])), ([1, 1], [0, 0]));
    assert_eq!([old, new].map(|id| theater.order(id).refundable()), [1_000, 1_000]);
}

#[test]
fn a_refund_in_the_dashboard_is_not_paid_again() {
    let (mut theater, orders) = chain();
    theater.report(orders[0], 1_000, Refunded);
    assert_eq!(orders.map(|id| theater.order(id).refundable()), [0, 0, 5_000]);
    theater.cancel(orders[2], &[], CancellingParty::Seller);
    assert_eq!(theater.sent(orders), [0, 1_000, 4_000]);
}

#[test]
fn sales_totals_count_each_ticket_and_payment_once() {
    let (mut theater, orders) = chain();
    assert!(refund(&mut theater, orders[2], 4_500));
    let totals = [PERFORMANCE, LATER].map(|performance| {
        let totals = theater.0.read(|reader| reader.sales_totals(performance)).unwrap().unwrap();
        let sales = totals.sales.into_values().next().unwrap_or_default();
        let day = sales.days.into_values().next().unwrap_or_default();
        [totals.booked, totals.cancelled, day.tickets, day.sold, day.refunded, sales.sums.net]
    });
    assert_eq!(totals, [[0; 6], [1, 0, 1, 6_000, 4_500, 1_500]]);
}

#[test]
fn every_order_leads_to_the_whole_purchase() {
    let (theater, orders) = chain();
    for id in orders {
        let purchase = theater.0.read(|reader| reader.purchase(id)).unwrap().unwrap();
        let ids: Vec<OrderId> = purchase.orders.iter().map(|order| order.id).collect();
        let amounts: Vec<i64> = purchase.payments.iter().map(|payment| payment.amount).collect();
        assert_eq!((purchase.id, ids, amounts), (orders[0], orders.to_vec(), vec![1_000, 1_000, 4_000]));
    }
}

#[test]
fn erasing_the_buyer_covers_the_orders_that_were_exchanged() {
    let (mut theater, orders) = chain();
    let erasure =
        Some(Erasure { scope: theater.order(orders[2]).buyer_erasure_scope(), invoices_before_ms: 0 });
    theater.apply(Command::Anonymise { orders: vec![orders[2]], account: None, erasure }).unwrap();
    assert!(orders.map(|id| theater.order(id)).iter().all(|order: &Order| order.buyer.email.is_empty()));
}

#[test]
fn refund_that_fails_during_a_chargeback_is_owed_again_when_the_bank_reverses_it() {
    let mut theater = Theater::new();
    let old = theater.buy(&[0, 1]);
    theater.exchange(ExchangeRequest { tickets: vec![old.ticket(0)], ..request(old, PERFORMANCE, &[2]) });
    theater.cancel(old, &[1], CancellingParty::Seller);
    let dispute = |name: &str, act| Command::NoteAtGateway {
        order: old,
        intent: format!("pi-{old}"),
        name: name.to_owned(),
        amount: 2_000,
        act,
    };
    let refund = RefundId(0);
    let result = Err("declined".to_owned());
    for command in [
        dispute("first", DisputeLost),
        dispute("second", Disputed),
        Command::SettleRefund { order: old, refund, result },
        dispute("first", DisputeWon),
        dispute("second", DisputeWon),
    ] {
        theater.apply(command).unwrap();
    }
    assert_eq!(theater.sent([old]), [1_000]);
}
