//! Reductions, fees and refund terms in an exchange at feature level 15.

use marquee_ledger::catalog::terms::{HallOccupancy, RefundPolicy, Rescheduling, Terms};
use marquee_ledger::command::CancellingParty::Buyer;
use marquee_ledger::exchanges::ExchangeRequest;
use marquee_ledger::orders::order::OrderStatus;
use marquee_ledger::pricing::{Fee, FeeScope, LineRefund, Percent, SalesRules, Tax, TaxRounding};
use marquee_ledger::{Command, OrderId, Refusal, levels};

use super::prices::fee;
use super::{LATER, SUPPORT, Theater, WEEK_MS, exchange_rules, request, request_one, terms_with};
use crate::fixture::{PERFORMANCE, SHOW_START_MS};

fn with_share(share_basis_points: u16) -> Terms {
    let terms = terms_with(exchange_rules());
    Terms { refund: RefundPolicy { share_basis_points, ..terms.refund }, ..terms }
}

fn with_fees(fees: Vec<Fee>) -> Terms {
    terms_with(SalesRules { fees, ..exchange_rules() })
}

fn reduce(theater: &mut Theater, order: OrderId, amount: i64) {
    theater
        .apply(Command::RefundOrder { order, amount: Some(amount), reason: String::new(), by: None })
        .unwrap();
}

#[test]
fn a_reduction_stays_with_the_ticket_through_every_exchange() {
    let mut theater = Theater::at_level_15(with_share(10_000));
    let mut order = theater.buy(&[10]);
    reduce(&mut theater, order, 1_200);
    for (performance, seat, cost) in [(PERFORMANCE, 11, 800), (PERFORMANCE, 0, 0), (LATER, 0, 1_800)] {
        order = theater.exchange(request(order, performance, &[seat]));
        assert_eq!((theater.cost(order), theater.order(order).total), (cost, cost));
    }
}

#[test]
fn a_waived_difference_makes_no_ticket_cheaper_than_the_one_that_it_replaces() {
    let mut theater = Theater::at_level_15(terms_with(exchange_rules()));
    let old = theater.buy(&[0, 1]);
    let waiver =
        ExchangeRequest { by: SUPPORT, waives_difference: true, ..request(old, PERFORMANCE, &[10, 11]) };
    let new = theater.exchange(waiver);
    theater.cancel(new, &[1], Buyer);
    assert_eq!((theater.valid([new]), theater.sent([old, new])), ([1], [1_000, 0]));
}

#[test]
fn a_waived_difference_survives_reseating_and_is_never_paid_out() {
    let mut theater = Theater::at_level_15(with_share(10_000));
    let old = theater.buy(&[0]);
    let waiver = ExchangeRequest { by: SUPPORT, waives_difference: true, ..request(old, PERFORMANCE, &[10]) };
    let mut order = theater.exchange(waiver);
    for seat in [11, 0] {
        order = theater.exchange(request(order, PERFORMANCE, &[seat]));
        assert_eq!(theater.cost(order), 1_000);
    }
}

#[test]
fn only_another_performance_makes_the_refund_terms_stricter() {
    let mut theater = Theater::at_level_15(with_share(10_000));
    let strict = theater.open_third(with_share(5_000));
    let old = theater.buy(&[0, 1]);
    theater.amend(with_share(0));
    for (ticket, performance, cost) in [(0, PERFORMANCE, 1_000), (1, strict, 500)] {
        let new = theater.exchange(request_one(old, ticket, performance, 2));
        theater.cancel(new, &[], Buyer);
        assert_eq!(theater.cost(old), cost);
    }
}

#[test]
fn reseating_keeps_the_full_refund_and_the_confirmation_after_a_rescheduling() {
    let mut theater = Theater::at_level_15(with_share(0));
    let mut order = theater.buy(&[0]);
    theater.0.now_ms += 60_000;
    let starts_at_ms = SHOW_START_MS + 2 * WEEK_MS;
    let moved = Some(Rescheduling { bought_before_ms: theater.0.now_ms, whole_until_ms: SHOW_START_MS });
    let occupancy =
        Some(HallOccupancy { until_ms: starts_at_ms + 1, is_shared: true, ends_sale: true, moved });
    theater.amend(Terms { starts_at_ms, occupancy, ..with_share(0) });
    for seat in [1, 2] {
        theater.apply(Command::NoteComing { order }).unwrap();
        order = theater.exchange(request(order, PERFORMANCE, &[seat]));
        assert_eq!(theater.0.read(|reader| reader.performance(PERFORMANCE)).unwrap().unwrap().coming, 1);
    }
    theater.cancel(order, &[], Buyer);
    assert_eq!(theater.cost(order), 0);
}

#[test]
fn exchanging_first_returns_no_more_than_the_policy_allows() {
    let mut theater = Theater::at_level_15(with_share(5_000));
    let old = theater.buy(&[0]);
    let upgraded = theater.exchange(request(old, LATER, &[10]));
    let downgraded = theater.exchange(request(upgraded, LATER, &[0]));
    assert_eq!(theater.cost(old), 4_500);
    theater.cancel(downgraded, &[], Buyer);
    assert_eq!(theater.cost(old), 3_000);

    let mut theater = Theater::at_level_15(with_share(0));
    let refunded = Fee { refund: LineRefund::Refunded, ..fee(FeeScope::Ticket, 300, "0") };
    let other = theater.open_third(with_fees(vec![refunded]));
    let old = theater.buy(&[10]);
    let new = theater.exchange(request(old, other, &[0]));
    theater.cancel(new, &[], Buyer);
    assert_eq!(theater.cost(old), 2_000, "a nonrefundable ticket paid for the fee");
}

#[test]
fn a_fee_that_is_never_refunded_stays_so_at_a_performance_without_fees() {
    let mut theater = Theater::at_level_15(with_fees(vec![fee(FeeScope::Ticket, 500, "0")]));
    let old = theater.buy(&[0]);
    let new = theater.exchange(request(old, LATER, &[0]));
    assert_eq!(theater.cost(old), 3_500);
    theater.cancel(new, &[], Buyer);
    assert_eq!(theater.cost(old), 500);
}

#[test]
fn moving_from_a_performance_without_fees_pays_each_fee_once() {
    let mut theater = Theater::at_level_15(with_share(10_000));
    let fees = vec![fee(FeeScope::Ticket, 100, "0"), fee(FeeScope::Order, 150, "10")];
    let other = theater.open_third(with_fees(fees));
    let old = theater.buy(&[0, 1]);
    theater.exchange(request_one(old, 0, other, 0));
    theater.exchange(request(old, other, &[10]));
    assert_eq!(theater.cost(old), 3_000 + 200 + 150 + 300);
}

#[test]
fn only_fees_at_the_tickets_rate_follow_the_new_rate() {
    let low = Percent(70_000);
    let high = Percent(190_000);
    let taxed = |rate| {
        let own = Fee { name: "Own".to_owned(), tax_rate: Some(low), ..fee(FeeScope::Ticket, 107, "0") };
        let fees = vec![fee(FeeScope::Ticket, 119, "0"), own, fee(FeeScope::Order, 238, "0")];
        let tax = Some(Tax { rate, is_included: true, rounding: TaxRounding::Line });
        terms_with(SalesRules { tax, fees, ..exchange_rules() })
    };
    let mut theater = Theater::at_level_15(taxed(low));
    let other = theater.open_third(taxed(high));
    let old = theater.buy(&[0]);
    let new = theater.exchange(request(old, other, &[0]));
    let taxes: Vec<i64> = theater.order(new).lines().iter().map(|line| line.tax).collect();
    assert_eq!((taxes, theater.order(new).amount_due()), (vec![160, 19, 7, 38], 0));
}

#[test]
fn an_exchange_that_was_priced_before_the_upgrade_completes() {
    let mut theater = Theater::new();
    let old = theater.buy(&[0, 1]);
    reduce(&mut theater, old, 600);
    let new = theater.start(request_one(old, 0, PERFORMANCE, 10));
    theater.0.level = levels::TRANSACTIONS;
    assert_eq!((theater.capture(new), theater.cost(old)), (OrderStatus::Booked, 2_400));
    theater.exchange(request(new, LATER, &[0]));
    assert_eq!(theater.cost(old), 3_400, "the reduction counts once");
}

#[test]
fn moving_into_a_rescheduled_performance_gains_no_full_refund() {
    let mut theater = Theater::at_level_15(with_share(0));
    let old = theater.buy(&[0]);
    let away = theater.exchange(request(old, LATER, &[0]));
    let from_ms = theater.0.now_ms + 60_000;
    let starts_at_ms = SHOW_START_MS + 2 * WEEK_MS;
    let moved = Some(Rescheduling { bought_before_ms: from_ms, whole_until_ms: SHOW_START_MS });
    let occupancy =
        Some(HallOccupancy { until_ms: starts_at_ms + 1, is_shared: true, ends_sale: true, moved });
    theater.amend(Terms { starts_at_ms, occupancy, ..with_share(0) });
    assert_eq!(theater.hold(request(away, PERFORMANCE, &[1])), Err(Refusal::NotOnSaleYet { from_ms }));
    theater.0.now_ms = from_ms;
    let back = theater.exchange(request(away, PERFORMANCE, &[1]));
    theater.cancel(back, &[], Buyer);
    assert_eq!(theater.cost(old), 3_000);
}
