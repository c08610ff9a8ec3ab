//! The conditions and the price of an exchange at feature level 12.

use marquee_ledger::catalog::terms::{RefundPolicy, Terms};
use marquee_ledger::change::{OrderNotice, OutboxTask};
use marquee_ledger::checkout::input::Checkout;
use marquee_ledger::command::{CancellingParty, PaymentChoice};
use marquee_ledger::exchanges::{ExchangeRefusal, ExchangeRequest};
use marquee_ledger::orders::eligibility::Prohibition;
use marquee_ledger::orders::purchase::MAX_ORDERS;
use marquee_ledger::payments::connected_charge::ConnectedCharge;
use marquee_ledger::pricing::{
    Fee, FeeScope, GroupDiscount, LineRefund, Percent, PricingRefusal, Question, SalesRules,
};
use marquee_ledger::{Command, Outcome, PerformanceId, Refusal, levels};

use super::{LATER, SUPPORT, Theater, exchange_rules, request, terms_with};
use crate::fixture::{self, PERFORMANCE, VENUE};

pub(crate) fn fee(scope: FeeScope, fixed: i64, percent: &str) -> Fee {
    Fee {
        name: "Fee".to_owned(),
        scope,
        fixed,
        percent: percent.parse().unwrap(),
        is_grossed_up: false,
        tax_rate: None,
        refund: LineRefund::Retained,
        is_online_only: false,
    }
}

fn with_half_refunds() -> Theater {
    let terms = terms_with(exchange_rules());
    Theater::with_terms(Terms { refund: RefundPolicy { share_basis_points: 5_000, ..terms.refund }, ..terms })
}

#[test]
fn cheaper_seats_are_swapped_at_once_with_one_notice_and_a_refund() {
    let mut theater = Theater::new();
    let old = theater.buy(&[10, 11]);
    let held = theater.hold(request(old, PERFORMANCE, &[0, 12])).unwrap();
    assert_eq!(held.exchange.as_ref().unwrap().difference(held.total.amount), -1_000);
    assert_eq!(theater.valid([old]), [2], "a hold changes nothing");
    let payment = PaymentChoice { method: String::new(), ..fixture::sandbox_payment() };
    let new = theater.place(&held, payment).unwrap();
    assert_eq!((theater.valid([old, new]), theater.sent([old, new])), ([0, 2], [1_000, 0]));
    assert_eq!(theater.order(new).buyer, fixture::guest_buyer("ann"));
    assert_eq!(theater.notices(), [(old, OrderNotice::Booked), (new, OrderNotice::Exchanged)]);
}

#[test]
fn the_gateway_charges_only_the_difference_and_its_fee() {
    let mut theater = Theater::new();
    let old = theater.buy(&[0]);
    let held = theater.hold(request(old, LATER, &[0])).unwrap();
    let unpaid = PaymentChoice { method: String::new(), ..fixture::sandbox_payment() };
    assert_eq!(theater.place(&held, unpaid), Err(ExchangeRefusal::PaymentRequired.into()));
    let checkout = Some(Box::new(Checkout { minimum_charge: 2_001, ..Checkout::default() }));
    let too_small = theater.place(&held, PaymentChoice { checkout, ..fixture::sandbox_payment() });
    assert!(matches!(too_small, Err(Refusal::Pricing(PricingRefusal::BelowMinimum(_)))), "{too_small:?}");

    let account = ConnectedCharge { account: "acct".to_owned(), basis_points: 1_000, ..Default::default() };
    let payment = PaymentChoice { connected: Some(Box::new(account)), ..fixture::sandbox_payment() };
    let new = theater.place(&held, payment).unwrap();
    let is_charge =
        |task: &OutboxTask| matches!(task, OutboxTask::Charge { total, .. } if total.amount == 2_000);
    assert!(theater.tasks().iter().any(is_charge));
    assert_eq!(theater.order(new).choice.connected.unwrap().fee, 200);
    assert_eq!(theater.valid([old, new]), [1, 0]);
    theater.capture(new);
    assert_eq!(theater.valid([old, new]), [0, 1]);
}

#[test]
fn buyers_need_the_rule_and_the_deadline_but_support_does_not() {
    let mut theater = Theater::with_terms(fixture::default_terms());
    let old = theater.buy(&[0]);
    assert_eq!(theater.hold(request(old, LATER, &[0])), Err(ExchangeRefusal::NotAllowed.into()));

    let mut theater = Theater::new();
    let old = theater.buy(&[0]);
    let waiver = ExchangeRequest { waives_difference: true, ..request(old, LATER, &[0]) };
    assert_eq!(theater.hold(waiver.clone()), Err(Prohibition::WrongParty.into()));
    let until_ms = theater.order(old).cancel_until_ms;
    theater.0.now_ms = until_ms;
    assert_eq!(theater.hold(request(old, LATER, &[0])), Err(Refusal::TooLateToCancel { until_ms }));
    let new = theater.start(ExchangeRequest { by: SUPPORT, ..waiver });
    let new = theater.order(new);
    assert_eq!((new.total, new.amount_due(), new.lines()[0].discount), (1_000, 0, 2_000));
}

#[test]
fn the_number_of_tickets_the_venue_and_the_currency_must_match() {
    let mut theater = Theater::new();
    let old = theater.buy(&[0, 1]);
    assert_eq!(theater.hold(request(old, LATER, &[0])), Err(ExchangeRefusal::TicketCount(2).into()));
    let in_euros = PerformanceId::from_parts(2, VENUE, 10);
    let terms = Terms { currency: "EUR".parse().unwrap(), ..fixture::default_terms() };
    theater.apply(Command::OpenPerformance { performance: in_euros, terms }).unwrap();
    for performance in [in_euros, PerformanceId::from_parts(2, VENUE + 1, 2)] {
        let refused = theater.hold(request(old, performance, &[2, 3]));
        assert_eq!(refused, Err(ExchangeRefusal::OtherPerformance.into()));
    }
}

#[test]
fn replaced_tickets_do_not_count_toward_the_limit() {
    let mut theater = Theater::with_terms(Terms { ticket_limit: 2, ..terms_with(exchange_rules()) });
    let old = theater.buy(&[0, 1]);
    let held = theater.hold(request(old, PERFORMANCE, &[2, 3])).unwrap();
    assert_eq!(theater.hold(request(old, PERFORMANCE, &[4, 5])), Err(Refusal::TicketLimit { limit: 2 }));
    theater.place(&held, fixture::sandbox_payment()).unwrap();
    let another = theater.apply(Command::Hold(fixture::hold_seats("ann", &[6])));
    assert_eq!(another, Err(Refusal::TicketLimit { limit: 2 }));
}

#[test]
fn the_order_fee_is_paid_once_and_moves_with_the_last_ticket() {
    let rules = SalesRules { fees: vec![fee(FeeScope::Order, 150, "0")], ..exchange_rules() };
    let mut theater = Theater::with_terms(terms_with(rules));
    let old = theater.buy(&[0, 1]);
    let first = theater
        .exchange(ExchangeRequest { tickets: vec![old.ticket(0)], ..request(old, PERFORMANCE, &[10]) });
    let second = theater.exchange(request(old, PERFORMANCE, &[2]));
    let amounts = [first, second].map(|id| (theater.order(id).total, theater.order(id).amount_due()));
    assert_eq!(amounts, [(2_000, 1_000), (1_150, 0)]);
    assert_eq!((theater.order(second).extras(), theater.order(old).refundable()), (150, 0));
}

#[test]
fn a_discount_survives_but_does_not_earn_a_second_one() {
    let three_for_two = GroupDiscount {
        name: "3 for 2".to_owned(),
        min_tickets: 3,
        percent: Percent::WHOLE,
        cheapest: 1,
        allows_partial_returns: false,
    };
    let rules = SalesRules { group_discounts: vec![three_for_two], ..exchange_rules() };
    let mut theater = Theater::with_terms(terms_with(rules));
    let old = theater.buy(&[10, 11, 12]);
    let partial = ExchangeRequest { tickets: vec![old.ticket(1)], ..request(old, PERFORMANCE, &[13]) };
    assert_eq!(theater.hold(partial), Err(PricingRefusal::PartialGroupReturn.into()));
    let held = theater.hold(request(old, PERFORMANCE, &[0, 13, 14])).unwrap();
    assert_eq!(held.places.iter().map(|seat| seat.price).collect::<Vec<_>>(), [1_000, 0, 2_000]);
}

#[test]
fn cheaper_seats_are_no_way_around_the_refund_policy() {
    let mut theater = with_half_refunds();
    let old = theater.buy(&[10]);
    let new = theater.exchange(request(old, PERFORMANCE, &[0]));
    assert_eq!(theater.sent([old]), [500]);
    theater.cancel(new, &[], CancellingParty::Buyer);
    assert_eq!(theater.sent([old]), [1_000], "as much as canceling the first ticket");

    let old = theater.buy(&[11]);
    theater.exchange(ExchangeRequest { by: SUPPORT, ..request(old, PERFORMANCE, &[1]) });
    assert_eq!(theater.sent([old]), [1_000], "the seller refunds the whole difference");

    let rules = SalesRules { fees: vec![fee(FeeScope::Ticket, 0, "10")], ..exchange_rules() };
    let mut theater = Theater::with_terms(terms_with(rules));
    let old = theater.buy(&[10]);
    theater.exchange(request(old, PERFORMANCE, &[0]));
    assert_eq!(theater.sent([old]), [1_000], "22.00 became 11.00, and the seller retains 1.00 of fees");
}

#[test]
fn the_new_order_inherits_the_stricter_deadline_and_share() {
    let mut theater = with_half_refunds();
    let old = theater.buy(&[0]);
    let new = theater.exchange(request(old, LATER, &[0]));
    let old = theater.order(old);
    let new = theater.order(new);
    assert_eq!((new.cancel_until_ms, new.refund_policy.share_basis_points), (old.cancel_until_ms, 5_000));
}

#[test]
fn credit_is_limited_to_what_the_old_order_still_holds() {
    let mut theater = Theater::new();
    let old = theater.buy(&[0]);
    theater
        .apply(Command::RefundOrder { order: old, amount: Some(300), reason: String::new(), by: None })
        .unwrap();
    let new = theater.exchange(request(old, PERFORMANCE, &[1]));
    assert_eq!((theater.order(new).amount_due(), theater.order(old).refundable()), (300, 0));
}

#[test]
fn an_order_without_lines_keeps_its_price_despite_a_later_fee() {
    let mut theater = Theater::new();
    theater.0.level = levels::ORGANIZATIONS;
    let old = theater.buy(&[0]);
    theater.0.level = levels::ORDER_LINES;
    let terms = terms_with(SalesRules { fees: vec![fee(FeeScope::Ticket, 100, "0")], ..exchange_rules() });
    theater.apply(Command::AmendPerformance { performance: PERFORMANCE, terms, keeps_kinds: true }).unwrap();
    let new = theater.exchange(request(old, PERFORMANCE, &[1]));
    assert_eq!((theater.order(old).lines().len(), theater.order(new).total), (0, 1_000));
}

#[test]
fn answers_and_the_billing_address_are_carried_over() {
    let question = Question {
        key: "diet".to_owned(),
        label: "Diet".to_owned(),
        choices: Vec::new(),
        is_required: true,
        is_shown_at_door: false,
    };
    let mut theater =
        Theater::with_terms(terms_with(SalesRules { questions: vec![question], ..exchange_rules() }));
    let answers = vec![("diet".to_owned(), "vegan".to_owned())];
    let checkout = Checkout { answers, billing_address: "1 Main St".to_owned(), ..Checkout::default() };
    let payment = PaymentChoice { checkout: Some(Box::new(checkout)), ..fixture::sandbox_payment() };
    let hold = fixture::hold_seats("ann", &[0]);
    let buyer = fixture::guest_buyer("ann");
    let Ok(Outcome::Ordered { order: old, .. }) = theater.apply(Command::Buy { hold, buyer, payment }) else {
        panic!()
    };
    theater.capture(old);
    let new = theater.exchange(request(old, PERFORMANCE, &[1]));
    assert_eq!(theater.order(new).details.unwrap(), theater.order(old).details.unwrap());
}

#[test]
fn a_purchase_has_a_limited_number_of_orders() {
    let mut theater = Theater::new();
    let mut order = theater.buy(&[0]);
    for nth in 1..MAX_ORDERS as u32 {
        order = theater.exchange(request(order, PERFORMANCE, &[nth % 2]));
    }
    assert_eq!(
        theater.hold(request(order, PERFORMANCE, &[5])),
        Err(ExchangeRefusal::TooManyExchanges.into())
    );
}
