//! Compares the transactions with the money, and with the journal's lines, sales totals and documents.

use std::collections::BTreeMap;

use marquee_ledger::accounting::{Account, JournalRow, TaxClass, TicketRevenue};
use marquee_ledger::money::{Amount, Tender, TransactionCause};
use marquee_ledger::pricing::{LineKind, Percent};
use marquee_ledger::reports::sales_totals::{Day, SalesTotals};
use marquee_ledger::{Order, OrderId};

use super::books::{OrderBooks, journal_rows};
use super::oracle::Invariant;
use super::world::{Method, Purchase, World};

/// The venue's day ends after 45 steps.
pub(super) const UTC_OFFSET_S: i32 = -(8 * 60 + 45) * 60;

pub(super) type ByRate = BTreeMap<Option<Percent>, Amount>;

pub(super) const fn local_day(at_ms: u64) -> Day {
    ((at_ms as i64 / 1_000 + UTC_OFFSET_S as i64) / 86_400) as Day
}

impl World {
    /// Checks the views of a new row, which the exports and the settlement sum.
    pub(super) fn check_row(&mut self, row: &JournalRow) {
        let transaction = row.transaction().unwrap();
        let revenue =
            by_rate(row.revenue().into_iter().map(|(_method, rate, amount)| (percent(rate), amount)));
        let moved: i64 =
            transaction.movements.iter().map(|movement| movement.amount + movement.rounding).sum();
        let is_right = row.at_ms() == self.ledger.now_ms
            && row.currency() == self.terms.currency
            && row.lines().iter().map(|line| line.amount).sum::<i64>() == 0
            && revenue == journal_revenue([row])
            && (row.order().is_none()
                || row.payments().iter().map(|payment| payment.1).sum::<i64>() == moved);
        self.require(is_right, Invariant::ReportsAgree, row);
    }

    /// Call it after every change to an order, so that its documents agree with the journal on each day.
    pub(super) fn check_billed_amounts(&mut self, id: OrderId) {
        let (Some(billed), books) = (self.billed_amounts(id), &self.books.orders[&id]) else { return };
        // A bank transfer from before the upgrade is invoiced in full, and charged with its first payment.
        let is_awaited = books.order.awaits_transfer();
        let charged = by_rate(
            books
                .lines
                .iter()
                .map(|line| (percent(line.rate), if is_awaited { line.price } else { line.open })),
        );
        let rows = &self.books.transactions;
        let is_converted = rows.iter().any(|row| row.order.is_some_and(|order| order.id == id));
        let journaled = || {
            let rows = journal_rows(&self.ledger, 0);
            journal_revenue(rows.values().filter(|row| row.order().is_some_and(|order| order.id == id)))
        };
        // The books open with the converted amounts, which the journal gets with an order's first transaction.
        // Documents from before the upgrade change only once the purchase is stored, which may need no transaction.
        let expected = if !is_converted && books.was_booked() && books.order.pricing.is_some() {
            let is_stored = self.ledger.read(|reader| reader.purchase_state(id)).unwrap().unwrap().is_stored;
            self.books.older_bills.get(&id).filter(|_billed| !is_stored).cloned().unwrap_or_else(journaled)
        } else {
            charged
        };
        self.require(billed == expected, Invariant::ReportsAgree, &(id, is_converted, &billed, &expected));
    }

    pub(super) fn billed_amounts(&self, id: OrderId) -> Option<ByRate> {
        let documents = self.ledger.read(|reader| reader.order_documents(id)).unwrap();
        let lines = documents.iter().flat_map(|document| &document.lines);
        (!documents.is_empty())
            .then(|| by_rate(lines.map(|line| (line.tax_rate, Amount::new(line.net, line.tax)))))
    }

    pub(super) fn daily_sales(&self) -> BTreeMap<Day, i64> {
        let totals = self.sales_totals();
        let mut days = BTreeMap::new();
        for (day, sales) in
            totals.iter().flat_map(|totals| totals.sales.values()).flat_map(|sales| &sales.days)
        {
            *days.entry(*day).or_default() += sales.sold - sales.refunded;
        }
        days.retain(|_day, amount| *amount != 0);
        days
    }

    fn sales_totals(&self) -> Vec<SalesTotals> {
        self.ledger
            .read(|reader| self.performances().map(|id| reader.sales_totals(id).unwrap().unwrap()).collect())
    }

    /// Checks the money of each purchase once all messages have arrived. `listed` are the orders with an open balance.
    pub(super) fn check_money(&mut self, index: usize, listed: &[Order]) {
        let purchase = &self.purchases[index];
        let Some(books) = self.books.orders.get(&purchase.id) else {
            let is_settled = purchase.is_lost && (purchase.method != Method::Web || purchase.collected <= 0);
            return self.check(is_settled, Invariant::BuyerLosesNothing, index);
        };
        // A receipt does not say which payment of a chain it refunds.
        let at_offices: Vec<&Purchase> = self
            .linked(index)
            .into_iter()
            .map(|other| &self.purchases[other])
            .filter(|other| !matches!(other.method, Method::Web | Method::Imported))
            .collect();
        let booked_at_offices = self
            .books
            .chain(books.order.purchase_id())
            .map(|books| books.held(&[Tender::Cash, Tender::Terminal, Tender::Reseller]));
        let listed = listed.iter().find(|order| order.id == purchase.id);
        let real = [
            if purchase.method == Method::Imported { purchase.collected } else { 0 },
            if purchase.method == Method::Web { purchase.collected } else { 0 },
            purchase.transferred_in - purchase.transferred_out,
            at_offices.iter().map(|other| other.collected).sum(),
            listed.iter().flat_map(|order| order.debts()).map(|debt| debt.amount).sum(),
            listed.map_or(0, Order::receivable),
        ];
        let booked = [
            books.held(&[Tender::Elsewhere]),
            books.held(&[Tender::Gateway]),
            books.held(&[Tender::Bank]),
            booked_at_offices.sum(),
            books.balances.owed,
            books.balances.receivable,
        ];
        let details = (purchase.id, purchase.method, real, booked);
        self.require(real == booked, Invariant::BooksMatchMoney, &details);
    }

    pub(super) fn check_reports(&mut self) {
        let mut expected = self.books.days.clone();
        for (day, amount) in self.books.imported_days.values().flatten() {
            *expected.entry(*day).or_default() += amount;
        }
        expected.retain(|_day, amount| *amount != 0);
        let days = (self.daily_sales(), expected);
        self.require(days.0 == days.1, Invariant::SalesTotalsMatch, &days);
        self.reached.extend((days.0.len() > 1).then_some("SoldOnTwoDays"));
        let totals = self.sales_totals();
        let net: i64 =
            totals.iter().flat_map(|totals| totals.sales.values()).map(|sales| sales.sums.net).sum();
        let held: i64 = self.books.orders.values().map(OrderBooks::net_revenue).sum();
        self.require(net == held, Invariant::SalesTotalsMatch, &(net, held));

        let rows = journal_rows(&self.ledger, 0);
        for (id, books) in self.books.orders.clone() {
            let own = || rows.values().filter(|row| row.order().is_some_and(|order| order.id == id));
            self.check_item_reports(&books, &Vec::from_iter(own()));
            if books.order.pricing.is_none() {
                // A correction applies to the charges that predate the journal.
                let changes = own().filter(|row| {
                    row.transaction().is_none_or(|change| change.cause != TransactionCause::Correction)
                });
                let exchanged: Amount = books.exchanged_imports.values().copied().sum();
                self.reached.extend((exchanged.tax < 0).then_some("ImportedTaxReversed"));
                let untaxed = Amount::new(books.open() - books.unjournaled - exchanged.gross(), 0);
                let expected = by_rate(books.exchanged_imports.into_iter().chain([(None, untaxed)]));
                let sums = (journal_revenue(changes), expected);
                self.require(sums.0 == sums.1, Invariant::JournalMatchesOrders, &(id, &sums));
            } else if own().any(|row| row.transaction().is_some()) {
                // An order's first transaction corrects its older entries.
                let sums = (
                    journal_revenue(own()),
                    by_rate(books.lines.iter().map(|line| (percent(line.rate), line.open))),
                );
                self.require(sums.0 == sums.1, Invariant::JournalMatchesOrders, &(id, &sums));
            } else {
                // The older entries count write-offs as revenue.
                let revenue: i64 = journal_revenue(own()).values().map(|amount| amount.gross()).sum();
                let expected = books.open() - books.balances.bad_debt + books.balances.forfeited;
                self.require(revenue == expected, Invariant::JournalMatchesOrders, &(id, revenue, expected));
            }
        }
        let lines = rows.values().filter(|row| row.order().is_none()).flat_map(JournalRow::lines);
        let bank: i64 = lines.filter(|line| line.account == Account::Bank).map(|line| line.amount).sum();
        self.require(bank == self.books.statements.values().sum::<i64>(), Invariant::BooksMatchMoney, &bank);
    }

    /// Compares an order's part of the list of donations and of the ticket revenue report with the accounts of its
    /// `rows`, and with its lines.
    fn check_item_reports(&mut self, books: &OrderBooks, rows: &[&JournalRow]) {
        let credit = |account: Account| -> i64 {
            let lines = rows.iter().flat_map(|row| row.lines());
            lines.filter(|line| line.account == account).map(|line| -line.amount).sum()
        };
        let donations = Vec::from_iter(rows.iter().filter_map(|row| row.donation_change()));
        let mut revenue = TicketRevenue::default();
        for row in rows {
            revenue += self.ledger.read(|reader| reader.ticket_revenue(row)).unwrap();
        }
        let reported = [donations.iter().map(|change| change.booked).sum(), revenue.sales, revenue.imported];
        let booked = [Account::Donations, Account::Tickets, Account::ImportedSales].map(credit);
        self.require(reported == booked, Invariant::ReportsAgree, &(books.order.id, reported, booked));

        // The refunds in older entries name no line, and an order without lines has no tax.
        if books.order.pricing.is_none() || rows.iter().any(|row| row.transaction().is_none()) {
            return;
        }
        let lines = || books.order.lines().iter().zip(&books.lines);
        let given = lines().filter(|(ordered, _line)| ordered.kind == LineKind::Donation);
        let tickets = lines().filter(|(_ordered, line)| line.is_ticket && line.is_sold);
        let expected: [i64; 2] = [
            given.map(|(_ordered, line)| line.open.gross()).sum(),
            tickets.map(|(_ordered, line)| line.open.net).sum(),
        ];
        let reported = [donations.iter().map(|change| change.amount).sum(), revenue.net()];
        self.require(reported == expected, Invariant::ReportsAgree, &(books.order.id, reported, expected));
        self.reached.extend(donations.iter().any(|change| change.amount < 0).then_some("DonationRefunded"));
    }
}

fn journal_revenue<'r>(rows: impl IntoIterator<Item = &'r JournalRow>) -> ByRate {
    by_rate(rows.into_iter().flat_map(JournalRow::lines).map(|line| {
        let credit = |counts: bool| if counts { -line.amount } else { 0 };
        (
            percent(line.tax),
            Amount::new(credit(line.account.is_revenue()), credit(line.account == Account::Tax)),
        )
    }))
}

pub(super) fn by_rate(amounts: impl Iterator<Item = (Option<Percent>, Amount)>) -> ByRate {
    let mut sums = ByRate::new();
    amounts.for_each(|(rate, amount)| *sums.entry(rate).or_default() += amount);
    sums.retain(|_rate, amount| *amount != Amount::ZERO);
    sums
}

pub(super) const fn percent(class: TaxClass) -> Option<Percent> {
    if let TaxClass::Rate(rate) = class { Some(rate) } else { None }
}
