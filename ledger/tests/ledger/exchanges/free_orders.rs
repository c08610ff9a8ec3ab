//! The cancellation deadline of free orders, and of the tickets that replace them.

use marquee_ledger::catalog::terms::Terms;
use marquee_ledger::command::CancellingParty;
use marquee_ledger::{Command, OrderId, Outcome, Refusal, levels};

use super::{LATER, Theater, WEEK_MS, exchange_rules, request, terms_with};
use crate::fixture::{self, PERFORMANCE, SHOW_START_MS};

const DAY_BEFORE_MS: u64 = SHOW_START_MS - 24 * 3_600_000;

/// Returns terms under which seats 0 to 9 are free.
fn free_terms() -> Terms {
    let mut terms = terms_with(exchange_rules());
    terms.prices[0].amount = 0;
    terms
}

fn open(terms: Terms) -> Theater {
    let mut theater = Theater::with_terms(terms);
    theater.0.level = levels::FREE_CANCELLATIONS;
    theater
}

fn order(theater: &mut Theater, seats: &[u32]) -> OrderId {
    let hold = fixture::hold_seats("ann", seats);
    let bought = theater.apply(Command::Buy {
        hold,
        buyer: fixture::guest_buyer("ann"),
        payment: fixture::sandbox_payment(),
    });
    let Ok(Outcome::Ordered { order, .. }) = bought else { panic!("{bought:?}") };
    order
}

fn deadline_ms(theater: &mut Theater, seats: &[u32]) -> u64 {
    let id = order(theater, seats);
    theater.order(id).cancel_until_ms
}

#[test]
fn a_free_ticket_returns_to_sale_until_the_start() {
    let mut theater = open(free_terms());
    let early = order(&mut theater, &[0]);
    let late = order(&mut theater, &[1]);
    let cancel = |order| Command::CancelTickets {
        order,
        tickets: Vec::new(),
        ground: CancellingParty::Buyer,
        reason: String::new(),
        by: None,
    };
    theater.0.now_ms = SHOW_START_MS - 1;
    theater.apply(cancel(early)).unwrap();
    order(&mut theater, &[0]);
    theater.0.now_ms = SHOW_START_MS;
    assert_eq!(theater.apply(cancel(late)), Err(Refusal::TooLateToCancel { until_ms: SHOW_START_MS }));
}

#[test]
fn the_deadline_stays_with_a_paid_ticket_a_policy_without_refunds_or_an_older_level() {
    assert_eq!(deadline_ms(&mut open(free_terms()), &[0, 10]), DAY_BEFORE_MS);

    let mut strict = free_terms();
    strict.refund.share_basis_points = 0;
    assert_eq!(deadline_ms(&mut open(strict), &[0]), DAY_BEFORE_MS);

    let mut older = open(free_terms());
    older.0.level = levels::SHARED_RECOVERY;
    assert_eq!(deadline_ms(&mut older, &[0]), DAY_BEFORE_MS);
}

#[test]
fn an_exchange_never_gives_paid_tickets_the_late_deadline() {
    let mut theater = open(free_terms());
    let free = order(&mut theater, &[0]);
    let reseated = theater.exchange(request(free, PERFORMANCE, &[1]));
    assert_eq!(theater.order(reseated).cancel_until_ms, SHOW_START_MS);
    let paid = theater.exchange(request(reseated, PERFORMANCE, &[10]));
    assert_eq!(theater.order(paid).cancel_until_ms, DAY_BEFORE_MS);
    let free_again = theater.exchange(request(paid, PERFORMANCE, &[1]));
    assert_eq!(theater.order(free_again).cancel_until_ms, DAY_BEFORE_MS);
}

#[test]
fn free_tickets_for_another_performance_get_its_start_as_their_deadline() {
    let mut theater = open(free_terms());
    let mut terms = free_terms();
    terms.starts_at_ms += WEEK_MS;
    theater.apply(Command::AmendPerformance { performance: LATER, terms, keeps_kinds: true }).unwrap();
    let free = order(&mut theater, &[0]);
    let moved = theater.exchange(request(free, LATER, &[1]));
    assert_eq!(theater.order(moved).cancel_until_ms, SHOW_START_MS + WEEK_MS);
}
