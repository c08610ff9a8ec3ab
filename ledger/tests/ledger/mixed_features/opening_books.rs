//! The amounts that the rules below feature level 15 leave, according to the model's record of the money.
//!
//! The older rules move credit and chargebacks between the orders of a chain without any payment. For such an order, the
//! share of the chain's money and the chargeback balance come from the postings that predate the upgrade, and the
//! model checks their sums.

use marquee_ledger::money::currency::PostingAccount;
use marquee_ledger::money::{Amount, Tender};
use marquee_ledger::pricing::LineRefund;

use super::books::{LineBooks, OpenBalances, OrderBooks};
use super::oracle::Invariant;
use super::reports::{ByRate, by_rate, percent};
use super::rounding::{apportion, divide, round_shares};
use super::steps::gateway::{GatewayItem, ItemKind, Stage};
use super::world::{Method, Purchase, World};

/// The amounts that decide a purchase's chargeback balance under the older rules.
#[derive(Clone, Copy)]
pub(super) struct DisputeBasis {
    /// The lost disputes, plus the price of the valid tickets.
    claims: i64,
    /// The refunds that are held or have failed.
    debts: i64,
}

impl World {
    /// Returns the books that the conversion of a purchase's order must produce, without their money.
    pub(super) fn opening_books(&self, index: usize) -> OrderBooks {
        let purchase = &self.purchases[index];
        let order = purchase.order.as_ref().unwrap();
        let mut books = OrderBooks::new(order.clone());
        let has_chargeback = order.tickets.iter().any(|ticket| ticket.is_charged_back);
        for line in &mut books.lines {
            line.is_sold = purchase.valid_tickets().any(|valid| line.ticket.is_none_or(|own| own == valid));
            line.is_charged_back =
                !line.is_sold && line.ticket.map_or(has_chargeback, |own| order.tickets[own].is_charged_back);
            line.taken = if line.is_charged_back { line.price.gross() } else { 0 };
            line.open = if line.is_sold { line.price } else { Amount::ZERO };
        }
        retain(&mut books.lines, self.older_fees(index));
        let returned = self.older_reductions(index);
        let reduced = returned.clamp(0, books.open());
        reduce(&mut books.lines, reduced);
        round_lines(&mut books.lines, self.terms.currency.price_step());
        books.lines.iter_mut().filter(|line| line.is_sold).for_each(|line| line.value = line.open.gross());
        books.balances = OpenBalances {
            receivable: purchase.unpaid_invoice(),
            charged_back: self.older_chargeback_balance(index),
            owed: self.older_owed(index),
            bad_debt: purchase.written_off_invoice() + (returned - reduced).max(0),
            forfeited: purchase.debts_written_off + (reduced - returned).max(0),
        };
        books
    }

    /// Compares the opening books' payments with the money, and their reductions with what was granted.
    pub(super) fn check_opening_money(&mut self, index: usize) {
        let purchase = &self.purchases[index];
        let chain = self.linked(index);
        let id = purchase.id;
        let books = &self.books.orders[&purchase.id];
        let tenders: &[Tender] = match purchase.method {
            Method::Web => &[Tender::Gateway],
            Method::Cash => &[Tender::Cash],
            Method::Card => &[Tender::Terminal],
            Method::Split => &[Tender::Cash, Tender::Terminal],
            Method::Reseller => &[Tender::Reseller],
            Method::Transfer | Method::Invoice | Method::Comp | Method::Imported => &[],
        };
        let has_tenders = books
            .money
            .iter()
            .all(|(tender, held)| *held == 0 || *tender == Tender::Bank || tenders.contains(tender));
        let bank = books.held(&[Tender::Bank]) == purchase.transferred_in - purchase.transferred_out;
        // A receipt does not say which payment of a chain it refunds.
        let pool = if purchase.method.is_at_till() { self.till_payers(index) } else { vec![index] };
        let booked = |other: &usize| {
            let books = &self.books.orders[&self.purchases[*other].id];
            books.held(&[Tender::Gateway, Tender::Cash, Tender::Terminal, Tender::Reseller])
        };
        let is_collected = pool.iter().map(booked).sum::<i64>()
            == pool.iter().map(|other| self.reported_money(*other)).sum::<i64>();

        let sum = |amount: &dyn Fn(usize) -> i64| chain.iter().map(|other| amount(*other)).sum::<i64>();
        let at_gateway = |counts: fn(&GatewayItem) -> bool| sum(&|other| self.sum_items(other, counts));
        let lost_disputes = at_gateway(is_lost_dispute);
        let granted = sum(&|other| self.purchases[other].goodwill)
            + at_gateway(|item| item.kind == ItemKind::DashboardRefund && item.delivered.is_some());
        let reduced = sum(&|other| self.older_reductions(other));
        let charged_back = sum(&|other| self.older_chargeback_balance(other));
        // Only a refund or dispute that starts at the gateway moves a reduction to another order.
        let has_own_reductions = at_gateway(|item| !matches!(item.kind, ItemKind::Refund(_))) == 0;
        let checks = [
            has_tenders,
            bank,
            is_collected,
            (0..=lost_disputes).contains(&charged_back),
            (0..=granted + lost_disputes).contains(&(reduced + charged_back)),
            !has_own_reductions || (0..=purchase.goodwill).contains(&self.older_reductions(index)),
        ];
        let details = (id, checks, books.money.clone(), reduced, charged_back);
        self.require(checks == [true; 6], Invariant::ConversionChangesNothing, &details);
    }

    /// Returns the money that pays for an order: all that its chain has received and does not owe back, less the other
    /// orders' shares.
    pub(super) fn older_funds(&self, index: usize) -> i64 {
        let funds = |other: usize| {
            let Purchase { transferred_in, transferred_out, order, .. } = &self.purchases[other];
            let share = if other == index { 0 } else { order.as_ref().unwrap().refundable() };
            self.reported_money(other) + transferred_in - transferred_out - self.older_owed(other) - share
        };
        self.linked(index).into_iter().map(funds).sum()
    }

    pub(super) fn dispute_basis(&self, index: usize) -> DisputeBasis {
        let claims = self.sum_items(index, is_lost_dispute) + self.purchases[index].valid_value();
        DisputeBasis { claims, debts: self.purchases[index].debts() }
    }

    /// Follows a dispute's result or a refund's failure. A chargeback pays for the tickets that it cancels, and then for
    /// all unsent refunds, including one that has just `failed`.
    pub(super) fn offset_older_chargeback(&mut self, index: usize, before: DisputeBasis, failed: i64) {
        let change = self.dispute_basis(index).claims - before.claims - before.debts - failed;
        let balance = &mut self.purchases[index].older_chargeback_balance;
        *balance = (*balance + change).max(0);
    }

    fn older_chargeback_balance(&self, index: usize) -> i64 {
        let purchase = &self.purchases[index];
        let exchanged = purchase.order.as_ref().filter(|order| order.has_exchanges());
        exchanged
            .map_or(purchase.older_chargeback_balance, |order| order.balance(PostingAccount::Chargebacks))
    }

    /// Returns the part of an order's valid tickets and fees that the buyer neither has paid nor owes.
    fn older_reductions(&self, index: usize) -> i64 {
        let purchase = &self.purchases[index];
        purchase.valid_value() + self.older_fees(index) + purchase.debts_written_off
            - purchase.unpaid_invoice()
            - purchase.written_off_invoice()
            - self.older_chargeback_balance(index)
            - self.older_funds(index)
    }

    fn older_fees(&self, index: usize) -> i64 {
        let Purchase { id, fees, .. } = self.purchases[index];
        let exchanges = self.purchases.iter().filter(|new| new.was_booked()).flat_map(|new| &new.replaces);
        fees + exchanges.filter(|quote| quote.order == id).map(|quote| quote.fee).sum::<i64>()
    }

    /// Returns the listed debts, and the refund requests whose result the ledger lacks.
    fn older_owed(&self, index: usize) -> i64 {
        self.purchases[index].debts()
            + self
                .sum_items(index, |item| matches!(item.kind, ItemKind::Refund(_)) && item.delivered.is_none())
    }

    /// Returns [`Purchase::collected`] without the movements whose message is in transit.
    fn reported_money(&self, index: usize) -> i64 {
        let purchase = &self.purchases[index];
        if purchase.method == Method::Web {
            let returned = self.sum_items(index, |item| item.delivered == Some(Stage::Paid));
            i64::from(purchase.is_captured()) * purchase.due() - returned
        } else if purchase.is_voided_at_branch && purchase.method != Method::Invoice {
            purchase.collected + purchase.total()
        } else {
            purchase.collected
        }
    }
}

fn is_lost_dispute(item: &GatewayItem) -> bool {
    item.kind == ItemKind::Dispute && item.delivered == Some(Stage::Paid)
}

/// Puts the fees on the reversed lines. Their tax rates are those of the lines that a policy refunds last. A line that a
/// chargeback reversed takes a part only if the others lack the room.
fn retain(lines: &mut [LineBooks], mut fees: i64) {
    let prices = |counts: &dyn Fn(&LineBooks) -> bool| {
        by_rate(
            lines
                .iter()
                .filter(|line| !line.is_sold && counts(line))
                .map(|line| (percent(line.rate), line.price)),
        )
    };
    let mut parts = Vec::new();
    let room = prices(&|line| !line.is_charged_back);
    for rule in [LineRefund::Retained, LineRefund::ByPolicy, LineRefund::Refunded] {
        let prices = prices(&|line| line.refund == rule);
        let part = fees.min(prices.values().map(|price| price.gross()).sum());
        parts.extend(divide_by_rate(part, &prices));
        fees -= part;
    }
    for (rate, part) in by_rate(parts.into_iter()) {
        let fits = room.get(&rate).is_some_and(|room| part.net <= room.net && part.tax <= room.tax);
        let takes_part =
            |line: &LineBooks| percent(line.rate) == rate && !line.is_sold && !(fits && line.is_charged_back);
        let limits =
            Vec::from_iter(lines.iter().map(|line| if takes_part(line) { line.price } else { Amount::ZERO }));
        lines.iter_mut().zip(spread(part, &limits)).for_each(|(line, share)| line.open += share);
    }
}

/// Lowers the open amounts in proportion, first by tax rate and then by line.
fn reduce(lines: &mut [LineBooks], amount: i64) {
    for (rate, part) in
        divide_by_rate(amount, &by_rate(lines.iter().map(|line| (percent(line.rate), line.open))))
    {
        let limits = Vec::from_iter(
            lines.iter().map(|line| if percent(line.rate) == rate { line.open } else { Amount::ZERO }),
        );
        lines.iter_mut().zip(spread(part, &limits)).for_each(|(line, share)| line.open += -share);
    }
}

/// Rounds each open amount to one that a gateway can refund, and keeps their sum.
fn round_lines(lines: &mut [LineBooks], step: i64) {
    let open = Vec::from_iter(lines.iter().map(|line| line.open.gross()));
    for (line, steps) in lines.iter_mut().zip(round_shares(&open, step, open.iter().sum::<i64>() / step)) {
        if line.open.gross() != steps * step {
            line.open = with_tax_of(steps * step, line.price);
        }
    }
}

/// Divides `amount` in proportion to `weights`. Each rate gets its rounded share of what the lower ones have left.
fn divide_by_rate(mut amount: i64, weights: &ByRate) -> ByRate {
    let mut whole: i64 = weights.values().map(|weight| weight.gross()).sum();
    by_rate(weights.iter().map(|(rate, weight)| {
        let part = divide(amount * weight.gross(), whole, 1);
        amount -= part;
        whole -= weight.gross();
        (*rate, with_tax_of(part, *weight))
    }))
}

fn with_tax_of(gross: i64, whole: Amount) -> Amount {
    let tax = divide(gross * whole.tax, whole.gross(), 1);
    Amount::new(gross - tax, tax)
}

/// Apportions the net amount and the tax separately.
fn spread(amount: Amount, limits: &[Amount]) -> Vec<Amount> {
    let (nets, taxes): (Vec<_>, Vec<_>) = limits.iter().map(|limit| (limit.net, limit.tax)).unzip();
    let shares = apportion(amount.net, &nets, 1).into_iter().zip(apportion(amount.tax, &taxes, 1));
    shares.map(|(net, tax)| Amount::new(net, tax)).collect()
}
