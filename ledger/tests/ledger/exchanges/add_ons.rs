//! Refunding, moving and ending add-ons, and the payment that a refund draws on. Two parking spaces cost 2.00.

use marquee_ledger::Command;
use marquee_ledger::pricing::{FeeScope, LineRefund};
use marquee_ledger::refunds::command::RefundCommand;

use super::stock::tier_rules;
use super::*;
use crate::pricing::order_lines::sale::sale;

/// Returns an order with two tickets and parking, under a policy that refunds 80%.
fn order_with_parking() -> (Theater, OrderId) {
    let mut theater = Theater::new().with_stock();
    theater.0.level = levels::PURCHASE_CORRECTIONS;
    let mut terms = terms_with(tier_rules());
    terms.refund.share_basis_points = 8_000;
    theater.amend(terms);
    let order = theater.buy_with_parking(&[0, 1], 2);
    (theater, order)
}

#[test]
fn a_refunded_add_on_returns_to_stock_and_to_the_payment_that_paid_for_it() {
    let (mut theater, first) = order_with_parking();
    let order = theater.exchange(request(first, PERFORMANCE, &[10, 11]));
    for (lines, is_accepted) in [(vec![], false), (vec![2, 3], false), (vec![2], true), (vec![2], false)] {
        let command = RefundCommand::Lines { order, lines, amount: None, reason: String::new(), by: SUPPORT };
        let result = theater.0.submit(None, &Command::Refund(Box::new(command)));
        assert_eq!(result.is_ok(), is_accepted, "{result:?}");
    }
    theater.0.audit();
    assert_eq!((theater.sent([first, order]), theater.counts()[2]), ([200, 0], (0, 0)));
    assert!(theater.0.read(|reader| reader.sold_extras(&theater.order(order))).unwrap().is_empty());
}

#[test]
fn a_cancellation_does_not_draw_on_the_upgrade_of_another_ticket() {
    for (level, sent) in [(levels::STRANDED_ADD_ONS, [0, 1_000]), (levels::PURCHASE_CORRECTIONS, [1_000, 0])]
    {
        let mut theater = Theater::new();
        theater.0.level = level;
        let order = theater.buy(&[0, 1]);
        let upgrade = theater.exchange(request_one(order, 0, PERFORMANCE, 10));
        theater.cancel(order, &[1], CancellingParty::Seller);
        assert_eq!(theater.sent([order, upgrade]), sent);
    }
}

#[test]
fn an_add_on_that_the_new_performance_lacks_ends_within_the_quote() {
    for (by, fee, refund) in [(None, 40, 0), (SUPPORT, 0, 200)] {
        let (mut theater, order) = order_with_parking();
        let waives_difference = by.is_some();
        let new =
            theater.exchange(ExchangeRequest { by, waives_difference, ..request(order, LATER, &[0, 1]) });
        let new = theater.order(new);
        let quote = new.replacement().unwrap();
        assert_eq!((new.extras(), quote.fee, quote.refund), (0, fee, refund));
        let account = theater.0.read(|reader| reader.order_account(&theater.order(order))).unwrap();
        assert_eq!((account.lines[2].retained.gross(), theater.sent([order])), (fee, [refund]));
    }
}

#[test]
fn an_add_on_moves_with_the_last_ticket_for_its_performance() {
    let (mut theater, order) = order_with_parking();
    let third = theater.open_third(terms_with(tier_rules()));
    let reseated = theater.exchange(request_one(order, 0, PERFORMANCE, 2));
    let first = theater.exchange(request_one(order, 1, third, 0));
    assert_eq!((theater.order(first).extras(), theater.counts()[2]), (0, (0, 2)));
    let last = theater.exchange(request(reseated, third, &[1]));
    assert_eq!((theater.order(last).extras(), theater.counts()[2]), (200, (0, 0)));
    assert_eq!(theater.sent([order, reseated]), [0; 2]);
    assert_eq!([order, reseated].map(|id| theater.order(id).refunded_total()), [0; 2]);
}

#[test]
fn a_downgrade_retains_from_the_ticket_and_not_from_the_fee_that_moves() {
    let fees = sale("EUR", &[]).fee(FeeScope::Ticket, 150, "0").refund(LineRefund::Retained).rules.fees;
    let mut terms = terms_with(SalesRules { fees, ..exchange_rules() });
    terms.refund.share_basis_points = 8_000;
    let mut theater = Theater::with_terms(terms);
    theater.0.level = levels::PURCHASE_CORRECTIONS;
    let order = theater.buy(&[10]);
    theater.exchange(request(order, PERFORMANCE, &[0]));
    let account = theater.0.read(|reader| reader.order_account(&theater.order(order))).unwrap();
    assert_eq!(Vec::from_iter(account.lines.iter().map(|line| line.retained.gross())), [200, 0]);
}
