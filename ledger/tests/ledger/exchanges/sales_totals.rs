//! Daily sales figures, which follow the journal and never change a past day.

use std::collections::BTreeMap;
use std::ops::ControlFlow;

use marquee_ledger::accounting::{Account, JournalSelection};
use marquee_ledger::operations::migration::OrderImport;
use marquee_ledger::orders::order::{BANK_TRANSFER_GATEWAY, RefundId};
use marquee_ledger::payments::debts::{DebtAction, DebtSettlement};
use marquee_ledger::pricing::PayLater;

use super::*;
use crate::fixture::START_MS;

const DAY_MS: u64 = 24 * 3_600_000;

/// Returns a theater that accepts bank transfers, and whose seats 10 to 19 are free of charge.
fn open_theater() -> Theater {
    let pay_later = Some(PayLater { days: 7, max_tickets: 5, instructions: "IBAN DE00".to_owned() });
    let mut terms = terms_with(SalesRules { pay_later, ..exchange_rules() });
    terms.prices[2].amount = 0;
    let mut theater = Theater::with_terms(terms);
    theater.0.level = levels::TRANSACTIONS;
    theater
}

fn place_order(theater: &mut Theater, seats: &[u32], gateway: &str) -> OrderId {
    let buyer = Buyer { account: Some(AccountId(1)), ..fixture::guest_buyer("ann") };
    let payment = PaymentChoice { gateway: gateway.to_owned(), ..fixture::sandbox_payment() };
    let bought = theater.apply(Command::Buy { hold: fixture::hold_seats("ann", seats), buyer, payment });
    let Ok(Outcome::Ordered { order, .. }) = bought else { panic!("{bought:?}") };
    order
}

fn settle_debt(theater: &mut Theater, order: OrderId, action: DebtAction) {
    let settlement = DebtSettlement { order, action, reason: String::new(), by: AccountId(9) };
    theater.apply(Command::SettleDebt(settlement)).unwrap();
}

/// Returns each day's number, tickets sold, tickets canceled, gross sales and refunds. Checks that they agree with the
/// journal, and that a recount in batches has the same result.
#[track_caller]
fn daily_sales(theater: &mut Theater, performance: PerformanceId) -> Vec<[i64; 5]> {
    let read =
        |theater: &Theater| theater.0.read(|reader| reader.sales_totals(performance)).unwrap().unwrap();
    let live = read(theater);
    for clock in [UtcOffsets(vec![(0, -43_200)]), UtcOffsets::default()] {
        let count = Command::CountTurnover { performance, clock, limit: 1 };
        while theater.apply(count.clone()).unwrap() != (Outcome::Treated { count: 0 }) {}
    }
    assert_eq!(read(theater), live);

    let days = live.sales.values().next().map(|sales| sales.days.clone()).unwrap_or_default();
    let mut differences: BTreeMap<u32, i64> =
        days.iter().map(|(day, sales)| (*day, sales.sold - sales.refunded)).collect();
    let others = [Account::Tax, Account::Chargebacks, Account::BadDebts, Account::ForfeitedRefunds];
    let rest = theater.0.read(|reader| {
        reader.scan_journal_rows(VENUE, &JournalSelection::Numbers(1..=1_000), 0, |_number, row| {
            let is_own = row.order().is_some_and(|order| order.performance == performance);
            for line in row.lines() {
                if is_own && (line.account.is_revenue() || others.contains(&line.account)) {
                    *differences.entry(live.clock.day(row.at_ms())).or_default() += line.amount;
                }
            }
            ControlFlow::Continue(())
        })
    });
    assert_eq!(rest.unwrap(), None);
    assert!(differences.values().all(|amount| *amount == 0), "{differences:?}");
    let first = live.clock.day(START_MS);
    days.into_iter()
        .map(|(day, sales)| {
            [i64::from(day - first), sales.tickets, sales.cancelled, sales.sold, sales.refunded]
        })
        .collect()
}

#[test]
fn an_exchange_counts_on_its_own_day() {
    for level in [levels::ORDER_LINES, levels::TRANSACTIONS] {
        let mut theater = Theater::new();
        theater.0.level = level;
        let order = theater.buy(&[0]);
        theater.0.level = levels::TRANSACTIONS;
        theater.0.now_ms += DAY_MS;
        let upgraded = theater.exchange(request(order, PERFORMANCE, &[10]));
        theater.0.now_ms += DAY_MS;
        theater.exchange(request(upgraded, LATER, &[0]));
        let expected = [[0, 1, 0, 1_000, 0], [1, 0, 0, 1_000, 0], [2, -1, 0, -2_000, 0]];
        assert_eq!(daily_sales(&mut theater, PERFORMANCE), expected);
        assert_eq!(daily_sales(&mut theater, LATER), [[2, 1, 0, 3_000, 0]]);
    }
}

#[test]
fn figures_from_before_the_upgrade_stay() {
    let mut theater = Theater::new();
    let order = theater.buy(&[0, 1]);
    theater.0.now_ms += DAY_MS;
    theater.cancel(order, &[0], CancellingParty::Seller);
    let mut expected = vec![[0, 2, 1, 2_000, 0], [1, 0, 0, 0, 1_000]];
    assert_eq!(daily_sales(&mut theater, PERFORMANCE), expected);
    theater.0.level = levels::TRANSACTIONS;
    theater.0.now_ms += DAY_MS;
    theater.cancel(order, &[1], CancellingParty::Seller);
    expected.push([2, 0, 1, 0, 1_000]);
    assert_eq!(daily_sales(&mut theater, PERFORMANCE), expected);
}

#[test]
fn a_failed_refund_stays_on_its_day_until_a_write_off_offsets_it() {
    let mut theater = open_theater();
    let order = theater.buy(&[0]);
    theater.cancel(order, &[], CancellingParty::Seller);
    theater.0.now_ms += DAY_MS;
    let fail = |refund| Command::SettleRefund { order, refund, result: Err("closed".to_owned()) };
    theater.apply(fail(RefundId(0))).unwrap();
    settle_debt(&mut theater, order, DebtAction::Retry(RefundId(0)));
    theater.apply(fail(RefundId(1))).unwrap();
    assert_eq!(daily_sales(&mut theater, PERFORMANCE), [[0, 1, 1, 1_000, 1_000]]);
    settle_debt(&mut theater, order, DebtAction::WriteOff(RefundId(1)));
    assert_eq!(daily_sales(&mut theater, PERFORMANCE), [[0, 1, 1, 1_000, 1_000], [1, 0, 0, 0, -1_000]]);
}

#[test]
fn a_chargeback_and_its_reversal_count_when_the_bank_decides() {
    let mut theater = open_theater();
    let order = theater.buy(&[0]);
    for state in
        [GatewayRefundState::Disputed, GatewayRefundState::DisputeLost, GatewayRefundState::DisputeWon]
    {
        theater.0.now_ms += DAY_MS;
        theater.report(order, 1_000, state);
    }
    let expected = [[0, 1, 0, 1_000, 0], [2, 0, 1, 0, 1_000], [3, 0, -1, 0, -1_000]];
    assert_eq!(daily_sales(&mut theater, PERFORMANCE), expected);
}

#[test]
fn a_bank_transfer_is_sold_when_ordered_and_subtracted_when_withdrawn() {
    let mut theater = open_theater();
    let paid = place_order(&mut theater, &[0, 1], BANK_TRANSFER_GATEWAY);
    let unpaid = place_order(&mut theater, &[2], BANK_TRANSFER_GATEWAY);
    assert_eq!(daily_sales(&mut theater, PERFORMANCE), [[0, 3, 0, 3_000, 0]]);
    theater.0.now_ms += DAY_MS;
    settle_debt(&mut theater, paid, DebtAction::InvoicePaid(Some(2_050)));
    theater.cancel(unpaid, &[], CancellingParty::Buyer);
    assert_eq!(daily_sales(&mut theater, PERFORMANCE), [[0, 3, 0, 3_000, 0], [1, -1, 0, -1_000, 0]]);
    assert_eq!([paid, unpaid].map(|id| theater.order(id).refunded_total()), [0, 0]);
}

#[test]
fn a_bank_transfer_from_before_the_upgrade_is_sold_when_it_arrives() {
    let mut theater = open_theater();
    theater.0.level = levels::ORDER_LINES;
    let order = place_order(&mut theater, &[0], BANK_TRANSFER_GATEWAY);
    theater.0.level = levels::TRANSACTIONS;
    theater.0.now_ms += DAY_MS;
    settle_debt(&mut theater, order, DebtAction::InvoicePaid(None));
    assert_eq!(daily_sales(&mut theater, PERFORMANCE), [[1, 1, 0, 1_000, 0]]);
}

#[test]
fn free_tickets_are_dated_without_journal_rows() {
    let mut theater = open_theater();
    let order = place_order(&mut theater, &[10, 11], "sandbox");
    theater.0.now_ms += DAY_MS;
    theater.cancel(order, &[0], CancellingParty::Seller);
    assert_eq!(daily_sales(&mut theater, PERFORMANCE), [[0, 2, 0, 0, 0], [1, 0, 1, 0, 0]]);
}

#[test]
fn a_restored_order_counts_on_the_day_of_its_journal_entry() {
    let mut diverged = open_theater();
    let mut theater = open_theater();
    let id = diverged.buy(&[0]);
    theater.0.now_ms += DAY_MS;
    let lost = OrderImport { order: diverged.order(id), layout_version: 1, keeps_day: true };
    theater.apply(Command::Restore(Box::new(lost))).unwrap();
    assert_eq!(daily_sales(&mut theater, PERFORMANCE), [[1, 1, 0, 1_000, 0]]);
}

#[test]
fn a_debt_on_another_order_lowers_the_amount_at_stake() {
    let mut theater = open_theater();
    let old = theater.buy(&[0, 1]);
    let new = theater.exchange(request_one(old, 0, LATER, 0));
    let at_stake = |theater: &Theater| -> i64 {
        let totals = theater.0.read(|reader| reader.sales_totals(PERFORMANCE)).unwrap().unwrap();
        totals.sales.values().map(|sales| sales.sums.at_stake).sum()
    };
    // The chargeback exceeds the new ticket's price by 400.
    theater.report(new, 3_400, GatewayRefundState::DisputeLost);
    assert_eq!(at_stake(&theater), 600);
    settle_debt(&mut theater, new, DebtAction::InvoicePaid(None));
    assert_eq!(at_stake(&theater), 1_000);
}
