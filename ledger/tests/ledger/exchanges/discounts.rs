//! Tiers, codes and group discounts in an exchange at feature level 15.

use marquee_ledger::catalog::terms::Terms;
use marquee_ledger::checkout::input::HoldOptions;
use marquee_ledger::command::CancellingParty::{Buyer, Seller};
use marquee_ledger::command::{HoldRequest, Selection};
use marquee_ledger::exchanges::ExchangeRequest;
use marquee_ledger::pricing::promo_codes::{PromoAction, PromoCode, PromoCommand};
use marquee_ledger::pricing::{GroupDiscount, Percent, PricingRefusal, Reduction, SalesRules, Tier, TierEnd};
use marquee_ledger::{Command, EventId, OrderId, Outcome, VenueId, levels};

use super::{LATER, SUPPORT, Theater, exchange_rules, request, request_one, terms_with};
use crate::fixture::{self, PERFORMANCE, START_MS, VENUE};

fn three_for_two(allows_partial_returns: bool) -> Terms {
    let name = "3 for 2".to_owned();
    let percent = Percent::WHOLE;
    let rule = GroupDiscount { name, min_tickets: 3, percent, cheapest: 1, allows_partial_returns };
    terms_with(SalesRules { group_discounts: vec![rule], ..exchange_rules() })
}

/// Buys seats with a new code that halves the price of one ticket, and has a budget of 12.00.
fn buy_with_code(theater: &mut Theater, seats: &[u32]) -> OrderId {
    buy_with_limits(theater, seats, 1, 1_200)
}

fn buy_with_limits(theater: &mut Theater, seats: &[u32], uses: u32, budget: i64) -> OrderId {
    let Terms { event, currency, .. } = fixture::default_terms();
    let code = PromoCode {
        reduction: Some(Reduction::Percent(Percent(500_000))),
        currency: Some(currency),
        max_uses: Some(uses),
        budget: Some(budget),
        venue: Some(VenueId::from_parts(1, VENUE, 1)),
        is_active: true,
        ..PromoCode::default()
    };
    let action = PromoAction::Create(Box::new(code), vec!["HALF".to_owned()]);
    theater.apply(Command::Promo(Box::new(PromoCommand { partition: VENUE, event, action }))).unwrap();
    let options = HoldOptions { promo_code: "HALF".to_owned(), ..HoldOptions::default() }.boxed();
    let hold = HoldRequest { options, ..fixture::hold_seats("ann", seats) };
    let buyer = fixture::guest_buyer("ann");
    let bought = theater.apply(Command::Buy { hold, buyer, payment: fixture::sandbox_payment() });
    let Ok(Outcome::Ordered { order, .. }) = bought else { panic!("{bought:?}") };
    theater.capture(order);
    order
}

/// Returns the code's uses and spent budget.
fn usage(theater: &Theater) -> (u32, i64) {
    let usage =
        theater.0.read(|reader| reader.code_usage(VENUE, fixture::default_terms().event, "HALF")).unwrap();
    (usage.tickets(), usage.discount())
}

#[test]
fn equal_seats_keep_an_ended_tier_and_a_code() {
    let ends_ms = START_MS + 3_600_000;
    let tier =
        Tier { name: "Early".to_owned(), ends: TierEnd::At(ends_ms), reduction: Reduction::Amount(200) };
    let mut theater = Theater::at_level_15(terms_with(SalesRules { tiers: vec![tier], ..exchange_rules() }));
    let old = buy_with_code(&mut theater, &[0, 1]);
    theater.0.now_ms = ends_ms;
    let new = theater.exchange(request(old, PERFORMANCE, &[2, 3]));
    assert_eq!(theater.order(new).lines(), theater.order(old).lines());
    assert_eq!((theater.cost(new), usage(&theater)), (400 + 800, (1, 400)));
}

#[test]
fn a_code_carries_over_within_its_budget_and_without_a_second_use() {
    let mut theater = Theater::at_level_15(terms_with(exchange_rules()));
    let mut order = buy_with_code(&mut theater, &[0]);
    for (performance, seat, cost, spent) in [
        (PERFORMANCE, 10, 1_000, 1_000),
        (PERFORMANCE, 0, 500, 1_000),
        (PERFORMANCE, 10, 1_000, 1_000),
        (LATER, 10, 6_000 - 1_200, 1_200),
    ] {
        order = theater.exchange(request(order, performance, &[seat]));
        assert_eq!((theater.cost(order), usage(&theater)), (cost, (1, spent)));
    }
    theater.cancel(order, &[], Seller);
    assert_eq!((theater.cost(order), usage(&theater)), (0, (0, 0)));
}

#[test]
fn a_code_reaches_neither_another_ticket_nor_another_event() {
    let mut theater = Theater::at_level_15(terms_with(exchange_rules()));
    let other =
        theater.open_third(Terms { event: EventId::from_parts(3, VENUE, 4), ..fixture::default_terms() });
    let old = buy_with_code(&mut theater, &[0, 1]);
    theater.exchange(request_one(old, 1, PERFORMANCE, 10));
    assert_eq!(theater.cost(old), 500 + 2_000);
    theater.exchange(request(old, other, &[0]));
    assert_eq!(theater.cost(old), 1_000 + 2_000);
}

#[test]
fn a_changed_group_costs_as_much_as_buying_it_directly() {
    for sold_at in [levels::ORDER_LINES, levels::TRANSACTIONS] {
        for (seats, cost) in [
            ([(12, 0), (13, 0), (14, 0)], 4_000),
            ([(1, 0), (2, 0), (12, 0)], 3_000),
            ([(1, 0), (2, 1), (3, 1)], 1_500),
        ] {
            let mut theater = Theater::with_terms(three_for_two(false));
            theater.0.level = sold_at;
            let old = theater.buy(&[0, 10, 11]);
            theater.0.level = levels::TRANSACTIONS;
            let mut change = request(old, PERFORMANCE, &[]);
            change.hold.selection = Selection::Seats(seats.to_vec());
            theater.exchange(change);
            assert_eq!(theater.cost(old), cost, "{seats:?}");
        }
    }
}

#[test]
fn a_group_discount_ends_at_a_performance_without_its_rule() {
    for allows_partial_returns in [false, true] {
        let mut theater = Theater::at_level_15(three_for_two(allows_partial_returns));
        let other = theater.open_third(fixture::default_terms());
        let old = theater.buy(&[0, 1, 2]);
        theater.exchange(request(old, other, &[0, 1, 2]));
        assert_eq!(theater.cost(old), 3_000);
    }
}

#[test]
fn reseating_one_ticket_is_no_way_out_of_its_group() {
    for (sold_at, last_by) in [(levels::ORDER_LINES, Seller), (levels::TRANSACTIONS, Buyer)] {
        let mut theater = Theater::with_terms(three_for_two(false));
        theater.0.level = sold_at;
        let old = theater.buy(&[10, 11, 12]);
        theater.0.level = levels::TRANSACTIONS;
        let refusal = Err(PricingRefusal::PartialGroupReturn.into());
        assert_eq!(theater.hold(request_one(old, 1, PERFORMANCE, 0)), refusal);
        let new = theater.exchange(request_one(old, 0, PERFORMANCE, 13));
        assert_eq!(theater.cost(old), 4_000);
        assert_eq!(theater.hold(request(old, PERFORMANCE, &[0, 1])), refusal);
        theater.cancel(old, &[], Buyer);
        assert_eq!(theater.cost(old), 2_000, "the price of one ticket");
        theater.cancel(new, &[], last_by);
        assert_eq!(theater.cost(old), 0);
    }
}

#[test]
fn a_ticket_that_staff_moved_still_belongs_to_its_group_unless_partial_returns_are_allowed() {
    for (allows_partial_returns, cost) in [(false, 2_000), (true, 1_334)] {
        let mut theater = Theater::at_level_15(three_for_two(allows_partial_returns));
        let old = theater.buy(&[0, 1, 2]);
        let new = theater.exchange(ExchangeRequest { by: SUPPORT, ..request_one(old, 0, LATER, 0) });
        theater.cancel(new, &[], Buyer);
        assert_eq!(theater.cost(old), cost);
    }
}

#[test]
fn taking_back_the_paid_tickets_of_an_old_group_leaves_no_free_ticket() {
    let mut theater = Theater::with_terms(three_for_two(false));
    let order = theater.buy(&[0, 1, 2]);
    theater.0.level = levels::TRANSACTIONS;
    theater.cancel(order, &[1, 2], Seller);
    assert_eq!(theater.cost(order), 666);
    theater.cancel(order, &[], Seller);
    assert_eq!(theater.cost(order), 0);
}

#[test]
fn a_waived_difference_is_not_withheld_as_a_group_discount() {
    let ends = TierEnd::At(START_MS + 3_600_000);
    let tiers = vec![Tier { name: "Early".to_owned(), ends, reduction: Reduction::Amount(100) }];
    for (level, withheld) in [(levels::TRANSACTIONS, 1_200), (levels::BOUNDED_WORK, 0)] {
        let rules = SalesRules { tiers: tiers.clone(), ..three_for_two(false).rules().clone() };
        let mut theater = Theater::with_terms(terms_with(rules));
        theater.0.level = level;
        let old = theater.buy(&[0, 1, 2]);
        let upgrade = request_one(old, 0, PERFORMANCE, 10);
        theater.exchange(ExchangeRequest { by: SUPPORT, waives_difference: true, ..upgrade });
        theater.cancel(old, &[], Buyer);
        assert_eq!(theater.cost(old), 600 + withheld);
    }
}

#[test]
fn canceling_one_upgraded_ticket_returns_its_whole_discount() {
    for (level, spent) in [(levels::TRANSACTIONS, 1_500), (levels::EXCHANGE_BUDGETS, 1_000)] {
        let mut theater = Theater::new();
        theater.0.level = level;
        let old = buy_with_limits(&mut theater, &[0, 1], 2, 5_000);
        let new = theater.exchange(request(old, PERFORMANCE, &[10, 11]));
        assert_eq!(usage(&theater), (2, 2_000));
        theater.cancel(new, &[0], Seller);
        assert_eq!(usage(&theater), (1, spent));
        theater.cancel(new, &[1], Seller);
        assert_eq!(usage(&theater), (0, 0));
    }
}

#[test]
fn a_waived_difference_does_not_stay_spent_when_another_ticket_is_canceled() {
    for (level, spent) in [(levels::EXCHANGE_BUDGETS, 1_500), (levels::WAIVED_BUDGETS, 1_000)] {
        let mut theater = Theater::new();
        theater.0.level = level;
        let old = buy_with_limits(&mut theater, &[0, 1], 2, 5_000);
        let upgrade = request(old, PERFORMANCE, &[10, 11]);
        let new = theater.exchange(ExchangeRequest { by: SUPPORT, waives_difference: true, ..upgrade });
        assert_eq!((theater.cost(new), usage(&theater)), (1_000, (2, 2_000)));
        theater.cancel(new, &[0], Seller);
        assert_eq!(usage(&theater), (1, spent));
        theater.cancel(new, &[1], Seller);
        assert_eq!(usage(&theater), (0, 0));
    }
}

#[test]
fn a_waived_difference_does_not_extend_the_budget_in_a_later_exchange() {
    for (level, discount) in [(levels::EXCHANGE_BUDGETS, 1_700), (levels::WAIVED_BUDGETS, 1_200)] {
        let mut theater = Theater::new();
        theater.0.level = level;
        let old = buy_with_code(&mut theater, &[0]);
        let upgrade = request(old, PERFORMANCE, &[10]);
        let waived = theater.exchange(ExchangeRequest { by: SUPPORT, waives_difference: true, ..upgrade });
        let reseated = theater.exchange(request(waived, PERFORMANCE, &[11]));
        assert_eq!((theater.cost(reseated), usage(&theater)), (500, (1, 1_000)));
        let later = theater.exchange(request(reseated, LATER, &[10]));
        assert_eq!((theater.cost(later), usage(&theater)), (6_000 - discount, (1, 1_200)));
    }
}
