//! Seeded random exchanges by a buyer between two performances with different prices, fees, refund terms and tax.

use marquee_ledger::catalog::terms::Terms;
use marquee_ledger::command::CancellingParty::Buyer;
use marquee_ledger::pricing::{Fee, FeeScope, LineKind, LineRefund, Percent, SalesRules, Tax, TaxRounding};
use marquee_ledger::{Order, OrderId};

use super::prices::fee;
use super::{Theater, exchange_rules, request, request_one, terms_with};
use crate::fixture::PERFORMANCE;

const SEQUENCES: u64 = 50;
const EXCHANGES: u32 = 4;
/// Each exchange and the cancellation may round one minor unit for each of the two tickets in the buyer's favor.
const ROUNDING_MAX: i64 = 2 * (EXCHANGES as i64 + 1);

#[test]
fn random_exchanges_between_performances_follow_both_terms() {
    let fails = |seed: &u64| std::panic::catch_unwind(|| run_sequence(*seed)).is_err();
    let failed: Vec<u64> = (0..SEQUENCES).filter(fails).collect();
    assert!(failed.is_empty(), "failing seeds: {failed:?}");
}

fn run_sequence(seed: u64) {
    let mut rng = fastrand::Rng::with_seed(seed);
    let terms = [pick_terms(&mut rng), pick_terms(&mut rng)];
    let mut theater = Theater::at_level_15(terms[0].clone());
    let performances = [PERFORMANCE, theater.open_third(terms[1].clone())];
    let seats = pick_seats(&mut rng, 0);
    let first = theater.buy(&seats);
    let mut trace = format!("seed {seed}: {terms:?}\n{:?}", theater.order(first).lines());
    for step in 1..=EXCHANGES {
        let old = rng.choice(valid_orders(&theater, first)).unwrap();
        let tickets = old.valid_ticket_indices();
        let target = rng.usize(..2);
        let seats = pick_seats(&mut rng, step);
        let new = theater.exchange(match rng.bool() {
            true => request(old.id, performances[target], &seats[..tickets.len()]),
            false => request_one(old.id, tickets[0] as u8, performances[target], seats[0]),
        });
        let new = theater.order(new);
        let offered = &terms[target];
        trace = format!("{trace}\nto {target}: {:?} {:?}", new.replacement(), new.lines());

        let share = old.refund_policy.share_basis_points.min(offered.refund.share_basis_points);
        let until_ms = old.cancel_until_ms.min(offered.starts_at_ms - offered.refund.until_ms_before);
        assert_eq!((new.refund_policy.share_basis_points, new.cancel_until_ms), (share, until_ms), "{trace}");
        let tax = offered.rules().tax;
        let added = tax.filter(|tax| !tax.is_included).map_or(0, |tax| i64::from(tax.rate.0));
        for line in new.lines() {
            let LineKind::Ticket(index) = line.kind else { continue };
            let kind = (new.tickets[usize::from(index)].place.category, 0);
            let price =
                offered.prices.iter().find(|price| (price.category, price.concession) == kind).unwrap();
            let gross = price.amount * (1_000_000 + added) / 1_000_000;
            assert_eq!((line.amount(), line.tax_rate), (gross, tax.map(|tax| tax.rate)), "{trace}");
        }
        check_charges(&theater, first, &trace);
    }
    for order in valid_orders(&theater, first) {
        theater.cancel(order.id, &[], Buyer);
        check_charges(&theater, first, &trace);
    }

    let mut direct = Theater::at_level_15(terms[0].clone());
    let canceled = direct.buy(&seats);
    direct.cancel(canceled, &[], Buyer);
    let cost = theater.cost(first);
    let least = direct.cost(canceled);
    assert!(cost + ROUNDING_MAX >= least, "paid {cost}, but canceling at once costs {least}; {trace}");
}

/// Checks that the buyer's money equals the charges, and that no line's net amount or tax is negative.
fn check_charges(theater: &Theater, order: OrderId, trace: &str) {
    let purchase = theater.0.read(|reader| reader.purchase_state(order)).unwrap().unwrap().purchase;
    let mut charged = 0;
    for line in purchase.accounts.iter().flat_map(|account| &account.lines) {
        assert!(line.open().net >= 0 && line.open().tax >= 0, "{line:?}; {trace}");
        charged += line.open().gross();
    }
    assert_eq!(theater.cost(order), charged, "{trace}");
}

fn valid_orders(theater: &Theater, order: OrderId) -> Vec<Order> {
    let purchase = theater.0.read(|reader| reader.purchase(order)).unwrap().unwrap();
    purchase.orders.into_iter().filter(|order| order.valid_tickets().next().is_some()).collect()
}

/// Picks two seats of any category that no other step uses.
fn pick_seats(rng: &mut fastrand::Rng, step: u32) -> [u32; 2] {
    let mut seats = [0, 1].map(|offset| 10 * rng.u32(..2) + 2 * step + offset);
    seats.sort_unstable();
    seats
}

fn pick_terms(rng: &mut fastrand::Rng) -> Terms {
    let rate = [0, 70_000, 190_000].get(rng.usize(..4)).copied().map(Percent);
    let rounding = if rng.bool() { TaxRounding::Line } else { TaxRounding::Total };
    let tax = rate.map(|rate| Tax { rate, is_included: rng.bool(), rounding });
    let fees = [FeeScope::Ticket, FeeScope::Order].into_iter().filter_map(|scope| {
        let refund =
            *[LineRefund::ByPolicy, LineRefund::Refunded, LineRefund::Retained].get(rng.usize(..4))?;
        Some(Fee { refund, ..fee(scope, [119, 333][rng.usize(..2)], "0") })
    });
    let mut terms = terms_with(SalesRules { tax, fees: fees.collect(), ..exchange_rules() });
    terms.refund.share_basis_points = [10_000, 8_000, 5_000, 0][rng.usize(..4)];
    terms.refund.until_ms_before = rng.u64(1..48) * 3_600_000;
    terms.starts_at_ms += rng.u64(..48) * 3_600_000;
    let factor = rng.i64(1..=2);
    terms.prices.iter_mut().for_each(|price| price.amount *= factor);
    terms
}
