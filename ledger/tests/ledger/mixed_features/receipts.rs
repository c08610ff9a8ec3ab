//! Compares receipts and till closings with the transactions, by tender and tax rate.

use std::collections::BTreeMap;

use marquee_ledger::accounting::TaxClass;
use marquee_ledger::commerce::{Amount, ChargeKind, Initiator, Tender, Transaction};
use marquee_ledger::office::till::{Receipt, ReceiptEvent, Session};
use marquee_ledger::order::RefundStatus;
use marquee_ledger::{OrderId, TillId};

use super::books::OrderBooks;
use super::counter::TillContents;
use super::oracle::Invariant;
use super::reports::{ByRate, by_rate, percent};
use super::world::World;

pub(super) type TaxShares = BTreeMap<TaxClass, Amount>;

impl World {
    /// Gives each new refund of a chain the tax of the charges that caused it, and lists those that the command paid. A refund
    /// without such charges has the average tax of everything that the chain has given back.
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
        let (mut granted, mut paid) = (Vec::new(), Vec::new());
        for (old, new) in &chain {
            for (index, refund) in new.order.refunds.iter().enumerate() {
                let before = old.order.refunds.get(index).map(|refund| &refund.status);
                if before.is_none() && new.balances.owed > old.balances.owed {
                    granted.push((
                        (new.order.id, index),
                        share(released(transactions.iter().filter(is_own)), refund.amount),
                    ));
                } else if (before, &refund.status) == (Some(&RefundStatus::Requested), &RefundStatus::Settled)
                {
                    let lines = chain
                        .iter()
                        .filter(|(old, _new)| old.was_booked())
                        .flat_map(|(old, _new)| &old.lines);
                    let average =
                        || share(lines.map(|line| (line.rate, line.price - line.open)), refund.amount);
                    let own = self.books.refund_tax.get(&(new.order.id, index)).filter(|tax| !tax.is_empty());
                    paid.push((refund.amount, own.cloned().unwrap_or_else(average)));
                }
            }
        }
        self.books.refund_tax.extend(granted);
        self.books.paid_refunds.extend(paid);
    }

    /// Checks a receipt of the venue's tills. It has the tax of its sale, less that of the earlier refunds that it pays and of
    /// the part of its own return that passes through the till.
    pub(super) fn check_receipt(&mut self, till: TillId, receipt: &Receipt) {
        let own = self.till_transactions(till, |number| number == receipt.number);
        let (paid, moved, earlier) =
            (receipt.payment_totals(), cash_and_card(&own), &self.books.paid_refunds);
        let sales = own
            .iter()
            .flat_map(|transaction| &transaction.charges)
            .filter(|charge| charge.kind == ChargeKind::Sale);
        let sold: Vec<_> = sales.map(|charge| (charge.rate, charge.amount)).collect();
        let returned = sold.iter().map(|(_rate, amount)| amount.gross()).sum::<i64>()
            - receipt.amount
            - earlier.iter().map(|(amount, _tax)| amount).sum::<i64>();
        let is_whole = returned == 0
            || returned == released(own.iter().copied()).map(|(_rate, amount)| amount.gross()).sum::<i64>();
        let shares = share(released(own.iter().copied()), returned)
            .into_iter()
            .chain(earlier.iter().flat_map(|(_amount, tax)| tax.clone()));
        let recorded = shares
            .map(|(rate, amount)| (rate, -amount))
            .chain(sold)
            .filter(|(rate, _amount)| *rate != TaxClass::NotRecorded);
        let (expected, reported) = (
            by_rate(recorded.map(|(rate, amount)| (percent(rate), amount))),
            self.receipt_tax(till, receipt),
        );
        // Each share is rounded twice: between the rates, and between net amount and tax.
        let rounding = 2 * (earlier.len() as i64 + i64::from(!is_whole));
        let errors = by_rate(expected.iter().map(|(rate, amount)| (*rate, -*amount)).chain(reported.clone()));
        let has_lines = own.iter().filter_map(|transaction| transaction.order).all(|order| {
            self.books.orders[&self.books.orders[&order.id].order.purchase_id()].order.pricing.is_some()
        });
        let is_right = moved == [paid.cash + paid.rounding, paid.card]
            && errors.values().all(|error| error.net.abs().max(error.tax.abs()) <= rounding)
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
        let ReceiptEvent::Traded { sold, returned, .. } = &receipt.event else {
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

/// Scales the amounts to the sum `gross`. A part is taken only from the rates that have a positive amount.
fn share(amounts: impl Iterator<Item = (TaxClass, Amount)>, gross: i64) -> TaxShares {
    let mut shares = TaxShares::new();
    amounts
        .filter(|_amount| gross != 0)
        .for_each(|(rate, amount)| *shares.entry(rate).or_default() += amount);
    let total = |shares: &TaxShares| shares.values().map(|amount| amount.gross()).sum::<i64>();
    if total(&shares) != gross {
        shares.retain(|_rate, amount| amount.gross() > 0);
        let whole = total(&shares);
        let scale = |amount: i64| (amount * gross + whole / 2) / whole;
        shares.values_mut().for_each(|amount| *amount = Amount::new(scale(amount.net), scale(amount.tax)));
    }
    shares
}
