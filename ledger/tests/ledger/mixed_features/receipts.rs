//! Compares receipts and till closings with the transactions, by tender and tax rate.

use std::collections::BTreeMap;

use marquee_ledger::accounting::TaxClass;
use marquee_ledger::box_office::till::{Receipt, ReceiptEvent, Session};
use marquee_ledger::money::quote::Payout;
use marquee_ledger::money::{Amount, ChargeKind, Initiator, Tender, Transaction};
use marquee_ledger::orders::order::RefundStatus;
use marquee_ledger::{OrderId, TillId};

use super::books::OrderBooks;
use super::oracle::Invariant;
use super::reports::{ByRate, by_rate, percent};
use super::rounding::{apportion, divide};
use super::steps::counter::{BRANCH_TILL, TillContents};
use super::world::World;

pub(super) type TaxShares = BTreeMap<TaxClass, Amount>;

impl World {
    /// Gives each new refund of a chain the tax of the charges that caused it, and lists those that the command paid. A refund
    /// that such charges do not cover has the average tax of everything that the chain has given back.
    pub(super) fn track_refund_tax(
        &mut self,
        first: OrderId,
        earlier: &BTreeMap<OrderId, OrderBooks>,
        transactions: &[Transaction],
    ) {
        let chain: Vec<_> = self
            .books
            .chain(first)
            .map(|books| (earlier.get(&books.order.id).unwrap_or(books), books))
            .collect();
        let is_own = |transaction: &&Transaction| {
            chain.iter().any(|(old, _new)| transaction.order.is_some_and(|order| order.id == old.order.id))
        };
        let mut granted = Vec::new();
        let mut paid = Vec::new();
        let booked = chain.iter().filter(|(old, _new)| old.was_booked()).flat_map(|(old, _new)| &old.lines);
        let mut given_back = sum_shares(booked.map(|line| (line.rate, line.price - line.open)));
        for (old, new) in &chain {
            for (index, (before, refund)) in old.order.refunds.iter().zip(&new.order.refunds).enumerate() {
                if (&before.status, &refund.status) == (&RefundStatus::Requested, &RefundStatus::Settled) {
                    let average = take_share(&mut given_back, refund.amount);
                    let own = self.books.refund_tax.get(&(new.order.id, index)).filter(|tax| {
                        tax.values().map(|amount| amount.gross()).sum::<i64>() == refund.amount
                    });
                    paid.push((refund.amount, own.cloned().unwrap_or(average)));
                }
            }
        }
        // The refund from the newest payment takes its share first.
        let mut caused = sum_shares(released(transactions.iter().filter(is_own)));
        for (old, new) in chain.iter().rev().filter(|(old, new)| {
            new.balances.owed > old.balances.owed && new.order.payout() == Payout::BoxOffice
        }) {
            for (index, refund) in new.order.refunds.iter().enumerate().skip(old.order.refunds.len()) {
                granted.push(((new.order.id, index), take_share(&mut caused, refund.amount)));
            }
        }
        self.books.refund_tax.extend(granted);
        self.books.paid_refunds.extend(paid);
    }

    /// Checks a receipt of the venue's tills. It has the tax of its sale, less that of the earlier refunds that it pays and of
    /// the part of its own return that passes through the till.
    pub(super) fn check_receipt(&mut self, till: TillId, receipt: &Receipt) {
        let own = self.till_transactions(till, |number| number == receipt.number);
        let paid = receipt.payment_totals();
        let moved = cash_and_card(&own);
        let earlier = &self.books.paid_refunds;
        let sales = own
            .iter()
            .flat_map(|transaction| &transaction.charges)
            .filter(|charge| charge.kind == ChargeKind::Sale);
        let sold: Vec<_> = sales.map(|charge| (charge.rate, charge.amount)).collect();
        let returned = sold.iter().map(|(_rate, amount)| amount.gross()).sum::<i64>() - receipt.amount;
        let own_part = returned - earlier.iter().map(|(amount, _tax)| amount).sum::<i64>();
        // Charges that add up to zero can still move an amount between rates. A receipt that returns money includes them.
        let charges = released(own.iter().copied()).filter(|_charge| returned != 0);
        let shares = take_share(&mut sum_shares(charges), own_part)
            .into_iter()
            .chain(earlier.iter().flat_map(|(_amount, tax)| tax.clone()));
        let recorded = shares
            .map(|(rate, amount)| (rate, -amount))
            .chain(sold)
            .filter(|(rate, _amount)| *rate != TaxClass::NotRecorded);
        let expected = by_rate(recorded.map(|(rate, amount)| (percent(rate), amount)));
        let reported = self.receipt_tax(till, receipt);
        let has_lines = own.iter().filter_map(|transaction| transaction.order).all(|order| {
            self.books.orders[&self.books.orders[&order.id].order.purchase_id()].order.pricing.is_some()
        });
        let is_right = moved == [paid.cash + paid.rounding, paid.card]
            && expected == reported
            && (!has_lines || reported.values().map(|amount| amount.gross()).sum::<i64>() == receipt.amount);
        self.require(is_right, Invariant::ReportsAgree, &(moved, paid, &expected, &reported));
    }

    /// Checks that a closing has the tax of its receipts.
    pub(super) fn check_session_tax(&mut self, till: TillId, session: &Session) {
        let sums = self.ledger.read(|reader| {
            let tax = |first, last| {
                reader
                    .receipts_tax(till, first, last)
                    .unwrap()
                    .into_iter()
                    .map(|total| (total.rate, Amount::new(total.net, total.tax)))
            };
            let numbers = reader.receipt_numbers(till, u64::MAX, 999).unwrap();
            let receipts = numbers.into_iter().filter(|number| *number >= session.first_receipt);
            [
                by_rate(tax(session.first_receipt, u64::MAX)),
                by_rate(receipts.flat_map(|number| tax(number, number))),
            ]
        });
        self.require(sums[0] == sums[1], Invariant::ReportsAgree, &sums);
    }

    /// A branch sells and voids whole orders, so its receipt has the tax of the lines that it reports to the venue.
    pub(super) fn check_branch_receipt(&mut self, till: TillId, receipt: &Receipt) {
        let ReceiptEvent::Transacted { sold, returned, .. } = &receipt.event else {
            panic!("the receipt is not a trade")
        };
        let (order, sign) =
            sold.as_ref().map_or_else(|| (returned.as_ref().unwrap().order, -1), |sold| (sold.order, 1));
        let lines = self.branch_lines(order);
        let taxed = lines.iter().map(|line| (line.tax_rate, Amount::new(sign * line.net, sign * line.tax)));
        // Without sales rules, the branch reports no lines, and the sale is untaxed.
        let is_new =
            sold.is_some() || self.purchases[self.index_of(order)].placed_at_ms >= self.upgraded_at_ms;
        let untaxed = (lines.is_empty() && is_new).then(|| (None, Amount::new(receipt.amount, 0)));
        let sums = (by_rate(taxed.chain(untaxed)), self.receipt_tax(till, receipt));
        self.require(sums.0 == sums.1, Invariant::ReportsAgree, &sums);
    }

    fn receipt_tax(&self, till: TillId, receipt: &Receipt) -> ByRate {
        let totals =
            self.ledger.read(|reader| reader.receipts_tax(till, receipt.number, receipt.number)).unwrap();
        by_rate(totals.iter().map(|total| (total.rate, Amount::new(total.net, total.tax))))
    }

    /// Checks that a session's transactions, and its trades from before the upgrade, leave the drawer empty.
    pub(super) fn check_closing(&mut self, till: &TillContents, session: &Session) {
        let moved = cash_and_card(&self.till_transactions(till.id, |number| number >= session.first_receipt));
        let [cash, card] = till.before_upgrade;
        self.require(moved == [-cash, session.card - card], Invariant::ReportsAgree, &(moved, session));
    }

    /// Checks the takings of each of the branch's sessions against the venue's journal, once everything is reported.
    pub(super) fn check_branch_closings(&mut self) {
        let till = self.counters.tills[BRANCH_TILL].id;
        let mut end = u64::MAX;
        let open = self.ledger.read(|reader| reader.till(till)).unwrap().session;
        for session in self.counters.branch_closings.clone().into_iter().chain(open).rev() {
            let numbers = session.first_receipt..std::mem::replace(&mut end, session.first_receipt);
            let mut booked = cash_and_card(&self.till_transactions(till, |number| numbers.contains(&number)));
            let older =
                self.counters.older_branch_sales.iter().filter(|receipt| numbers.contains(&receipt.number));
            for paid in older.map(Receipt::payment_totals) {
                booked = [booked[0] + paid.cash + paid.rounding, booked[1] + paid.card];
            }
            self.require(
                booked == [session.cash + session.rounding, session.card],
                Invariant::ReportsAgree,
                &(booked, session),
            );
        }
    }

    fn till_transactions(&self, till: TillId, includes: impl Fn(u64) -> bool) -> Vec<&Transaction> {
        let is_own =
            |by| matches!(by, Initiator::Clerk(Some((id, number))) if id == till && includes(number));
        self.books.transactions.iter().filter(|transaction| is_own(transaction.by)).collect()
    }
}

fn cash_and_card(transactions: &[&Transaction]) -> [i64; 2] {
    [Tender::Cash, Tender::Terminal].map(|tender| {
        let movements = transactions.iter().flat_map(|transaction| &transaction.movements);
        movements
            .filter(|movement| movement.tender == tender)
            .map(|movement| movement.amount + movement.rounding)
            .sum()
    })
}

/// Returns the amounts that the transactions give back to the buyer.
fn released<'t>(
    transactions: impl Iterator<Item = &'t Transaction>,
) -> impl Iterator<Item = (TaxClass, Amount)> {
    let charges = transactions.flat_map(|transaction| &transaction.charges);
    charges
        .filter(|charge| charge.line.is_some() && charge.kind != ChargeKind::Sale)
        .map(|charge| (charge.rate, -charge.amount))
}

fn sum_shares(amounts: impl Iterator<Item = (TaxClass, Amount)>) -> TaxShares {
    let mut sums = TaxShares::new();
    amounts.for_each(|(rate, amount)| *sums.entry(rate).or_default() += amount);
    sums
}

/// Removes and returns `gross`. A part is taken only from the rates that have a positive amount.
fn take_share(rest: &mut TaxShares, gross: i64) -> TaxShares {
    let weights = Vec::from_iter(rest.values().map(|amount| amount.gross()));
    if weights.iter().sum::<i64>() == gross {
        return std::mem::take(rest);
    }
    let parts = rest.iter_mut().zip(apportion(gross, &weights, 1)).filter(|(_amount, part)| *part > 0);
    parts
        .map(|((rate, amount), part)| {
            let tax = divide(part * amount.tax, amount.gross(), 1);
            *amount = *amount - Amount::new(part - tax, tax);
            (*rate, Amount::new(part - tax, tax))
        })
        .collect()
}
