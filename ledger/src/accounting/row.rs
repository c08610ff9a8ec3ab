//! A row of the journal, and the double-entry lines that every report sums.

use std::collections::BTreeMap;

use marquee_schema::Stored;
use serde::Deserialize;

use super::{Account, AccountLine, Channel, JournalAccount, JournalEntry, JournalLine, Method, TaxClass};
use crate::ids::OrganizationId;
use crate::money::currency::Currency;
use crate::money::{Amount, Initiator, Item, Movement, OrderReference, Seller, Tender, Transaction, spread};

/// One numbered row of a venue's journal.
///
/// Closed periods are exported from the results of these methods, so the result for a stored row must never change.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[expect(clippy::large_enum_variant, reason = "most rows are transactions")]
pub enum JournalRow {
    /// A row from feature levels 12 to 14.
    #[stored(since = 15)]
    Entry(JournalEntry),
    /// A row from feature level 15 on.
    #[stored(since = 15)]
    Transaction(Transaction),
}

impl JournalRow {
    /// Returns the time of the change, in Unix milliseconds.
    #[must_use]
    pub const fn at_ms(&self) -> u64 {
        match self {
            Self::Entry(entry) => entry.at_ms,
            Self::Transaction(transaction) => transaction.at_ms,
        }
    }

    /// Returns the time on the bank statement in Unix milliseconds, or else the time of the change.
    #[must_use]
    pub fn value_at_ms(&self) -> u64 {
        self.transaction().and_then(|transaction| transaction.value_at_ms).unwrap_or(self.at_ms())
    }

    /// Returns the currency of all amounts.
    #[must_use]
    pub const fn currency(&self) -> Currency {
        match self {
            Self::Entry(entry) => entry.currency,
            Self::Transaction(transaction) => transaction.currency,
        }
    }

    /// Returns `None` for an older entry.
    #[must_use]
    pub const fn transaction(&self) -> Option<&Transaction> {
        match self {
            Self::Entry(_) => None,
            Self::Transaction(transaction) => Some(transaction),
        }
    }

    /// Returns the stored seller. An older entry names no organization.
    #[must_use]
    pub fn seller(&self) -> Seller {
        self.transaction().map(|transaction| transaction.seller).unwrap_or_default()
    }

    /// Names the seller of a transaction that was written before the ledger knew it.
    pub fn assume_seller(&mut self, seller: OrganizationId, venue_owner: Option<OrganizationId>) {
        if let Self::Transaction(transaction) = self {
            transaction.seller =
                Seller { organization: Some(seller), host: venue_owner.filter(|owner| *owner != seller) };
        }
    }

    /// Returns the order that changed. An older entry records neither `is_connected` nor `first_order`.
    #[must_use]
    pub fn order(&self) -> Option<OrderReference> {
        match self {
            Self::Entry(entry) => Some(OrderReference {
                id: entry.order,
                performance: entry.performance,
                event: entry.event,
                sold_at_ms: entry.sold_at_ms,
                channel: entry.channel,
                is_connected: false,
                first_order: None,
                is_basket_member: false,
                method: entry.method.into(),
            }),
            Self::Transaction(transaction) => transaction.order,
        }
    }

    /// Returns the method by which the row's money moved, or the order's method if none moved. Returns `None` without
    /// an order.
    #[must_use]
    pub fn method(&self) -> Option<Method> {
        let chosen = self.order()?.method;
        let Self::Transaction(transaction) = self else { return Some(chosen) };
        let payments = self.payments();
        let shared = transaction.exchange_credit();
        Some(match payments.first() {
            Some((first, _)) if payments.iter().all(|(method, _)| method == first) => *first,
            Some(_) => Method::Split,
            None if shared != 0 && shared == transaction.charged() => Method::Credit,
            None => transaction.shared_return.map_or(chosen, |(method, _amount)| method),
        })
    }

    /// Returns the gateway's id for the payment or payout. It is empty for a transaction that moves no gateway money.
    #[must_use]
    pub fn gateway_reference(&self) -> &str {
        match self {
            Self::Entry(entry) => &entry.gateway_reference,
            Self::Transaction(transaction) => {
                let movement =
                    transaction.movements.iter().find(|movement| movement.tender == Tender::Gateway);
                movement.map_or("", |movement| movement.reference.as_str())
            }
        }
    }

    /// Returns the reference of any tender: the gateway's id, the reference on a statement, or a reseller's name.
    #[must_use]
    pub fn reference(&self) -> &str {
        let mut references = self.movements().iter().map(|movement| movement.reference.as_str());
        references.rfind(|reference| !reference.is_empty()).unwrap_or(self.gateway_reference())
    }

    /// Returns the lines in the seller's books, ordered by account and tax rate. They sum to zero, and none is zero.
    #[must_use]
    pub fn lines(&self) -> Vec<AccountLine> {
        self.seller_lines(|tender| {
            let is_with_host = self.seller().host.is_some() && host_account(tender).is_some();
            if is_with_host { Account::DueFromHost } else { Account::of_tender(self.held_as(tender)) }
        })
    }

    /// Returns the lines in the [host's](Seller::host) books: the money that it took or paid, against a payable.
    #[must_use]
    pub fn host_lines(&self) -> Vec<AccountLine> {
        let mut lines = Lines::default();
        if self.seller().host.is_some() {
            for movement in self.movements() {
                let Some(account) = host_account(self.held_as(movement.tender)) else { continue };
                lines.add(account, movement.amount + movement.rounding);
                lines.add(Account::DueToGuests, -movement.amount - movement.rounding);
            }
        }
        lines.finish()
    }

    /// Returns the change in the gateway money that the operator holds for the seller. It is 0 for an older entry.
    #[must_use]
    pub(crate) fn due_from_operator(&self) -> i64 {
        let is_unconnected = self.order().is_some_and(|order| !order.is_connected);
        let is_held = |movement: &&Movement| {
            movement.tender == Tender::Operator || (movement.tender == Tender::Gateway && is_unconnected)
        };
        self.movements().iter().filter(is_held).map(|movement| movement.amount).sum()
    }

    /// Returns the money that the buyer paid, with cash rounding. Refunds and chargebacks are negative.
    #[must_use]
    pub fn payments(&self) -> Vec<(Method, i64)> {
        let payment =
            |account: Account, amount: i64| Method::of_account(account).map(|method| (method, amount));
        match self {
            Self::Entry(entry) => {
                entry.lines.iter().filter_map(|line| payment(line.account.into(), line.amount)).collect()
            }
            Self::Transaction(Transaction { order: None, .. }) => Vec::new(),
            Self::Transaction(transaction) => transaction
                .movements
                .iter()
                .filter_map(|movement| {
                    payment(Account::of_tender(movement.tender), movement.amount + movement.rounding)
                })
                .collect(),
        }
    }

    /// Returns the revenue and its tax. Exchange credit and each movement get the part that they pay for, and the
    /// order's method gets the rest. Cancellations are negative.
    #[must_use]
    pub fn revenue(&self) -> Vec<(Method, TaxClass, Amount)> {
        let Some(order) = self.order() else { return Vec::new() };
        let mut rest: BTreeMap<TaxClass, Amount> = BTreeMap::new();
        for line in self.lines() {
            if line.account == Account::Tax {
                rest.entry(line.tax).or_default().tax -= line.amount;
            } else if line.account.is_revenue() {
                rest.entry(line.tax).or_default().net -= line.amount;
            }
        }
        let credit = self.transaction().map(|transaction| (Method::Credit, transaction.exchange_credit()));
        let returned = self.transaction().and_then(|transaction| transaction.shared_return);
        let moved = self.movements().iter().filter_map(|movement| {
            Method::of_account(Account::of_tender(movement.tender)).map(|method| (method, movement.amount))
        });
        let mut parts = Vec::new();
        for (method, paid) in
            credit.into_iter().chain(returned).chain(moved).filter(|(_method, paid)| *paid != 0)
        {
            let signed = |amount: Amount| if paid < 0 { -amount } else { amount };
            let limits: Vec<i64> = rest.values().map(|amount| signed(*amount).gross()).collect();
            for ((rate, amount), share) in rest.iter_mut().zip(spread(paid.saturating_abs(), &limits)) {
                let part = signed(signed(*amount).part(share));
                *amount += -part;
                parts.push((method, *rate, part));
            }
        }
        parts.extend(rest.into_iter().map(|(rate, amount)| (order.method, rate, amount)));
        // Closed periods were exported with the zero sums of older entries.
        parts.retain(|(_method, _rate, amount)| *amount != Amount::ZERO || self.transaction().is_none());
        parts
    }

    /// Returns the net revenue that is earned with the order's performance, which is all but donations and imported sales.
    #[must_use]
    pub fn performance_revenue(&self) -> i64 {
        match self {
            Self::Entry(entry) => entry
                .lines
                .iter()
                .filter(|line| line.account.is_revenue() && line.account != JournalAccount::Donations)
                .map(|line| -line.amount)
                .sum(),
            Self::Transaction(Transaction { is_imported: true, .. }) => 0,
            Self::Transaction(transaction) => transaction
                .charges
                .iter()
                .filter(|charge| Account::of_charge(charge).is_revenue())
                .filter(|charge| !matches!(charge.line, Some((_, Item::Donation))))
                .map(|charge| charge.amount.net)
                .sum(),
        }
    }

    /// Returns the row as an entry, unless it has no order. Write-offs appear as goodwill, a guest's till money on the
    /// account of its tender, and a transaction has no `earlier_postings`.
    #[must_use]
    pub fn into_entry(self) -> Option<JournalEntry> {
        if let Self::Entry(entry) = self {
            return Some(entry);
        }
        let order = self.order()?;
        let lines =
            self.seller_lines(Account::of_tender).into_iter().map(|AccountLine { account, tax, amount }| {
                JournalLine {
                    account: account.nearest_base().unwrap_or(JournalAccount::Goodwill),
                    tax,
                    amount,
                }
            });
        Some(JournalEntry {
            at_ms: self.at_ms(),
            sold_at_ms: order.sold_at_ms,
            order: order.id,
            performance: order.performance,
            event: order.event,
            channel: order.channel,
            method: self.method()?.base(),
            gateway_reference: self.gateway_reference().to_owned(),
            currency: self.currency(),
            lines: lines.collect(),
            earlier_postings: 0,
        })
    }

    fn movements(&self) -> &[Movement] {
        self.transaction().map(|transaction| transaction.movements.as_slice()).unwrap_or_default()
    }

    /// Returns the tender whose account has the money. A branch owes its takings until it pays them, like a reseller.
    fn held_as(&self, tender: Tender) -> Tender {
        let is_at_branch = self.transaction().is_some_and(|transaction| {
            transaction.order.is_some_and(|order| order.channel == Channel::Branch)
                && !matches!(transaction.by, Initiator::Clerk(Some((till, _))) if till.office().is_venue_office())
        });
        if is_at_branch && matches!(tender, Tender::Cash | Tender::Terminal) {
            Tender::Reseller
        } else {
            tender
        }
    }

    fn seller_lines(&self, account_of: impl Fn(Tender) -> Account) -> Vec<AccountLine> {
        let mut lines = Lines::default();
        let transaction = match self {
            Self::Entry(entry) => {
                entry
                    .lines
                    .iter()
                    .for_each(|line| lines.add_taxed(line.account.into(), line.tax, line.amount));
                return lines.finish();
            }
            Self::Transaction(transaction) => transaction,
        };
        let is_imported = transaction.order.is_some_and(|order| order.method == Method::Elsewhere);
        for charge in &transaction.charges {
            let account = Account::of_charge(charge);
            // An exchange records the tax, and is booked against the accounts of the new tickets.
            let is_gross = is_imported && charge.rate == TaxClass::NotRecorded;
            let account = if is_gross && account.is_revenue() { Account::ImportedSales } else { account };
            lines.add_taxed(account, charge.rate, -charge.amount.net);
            lines.add_taxed(Account::Tax, charge.rate, -charge.amount.tax);
        }
        for movement in &transaction.movements {
            lines.add(account_of(movement.tender), movement.amount + movement.rounding);
            lines.add(Account::CashRounding, -movement.rounding);
        }
        lines.add(Account::Receivable, transaction.balances.receivable);
        lines.add(Account::Chargebacks, transaction.balances.charged_back);
        lines.add(Account::RefundsOwed, -transaction.balances.owed);
        lines.add(Account::ExchangeClearing, transaction.balances.shared);
        lines.add(Account::PlatformFee, transaction.platform_fee);
        lines.add(Account::PlatformFeeWithheld, -transaction.platform_fee);
        lines.finish()
    }
}

/// Returns the host's account that a guest's movement changes, if the money passes through the host.
fn host_account(tender: Tender) -> Option<Account> {
    if tender == Tender::Host {
        return Some(Account::Bank);
    }
    matches!(tender, Tender::Cash | Tender::Terminal | Tender::Reseller).then_some(Account::of_tender(tender))
}

/// At most one line for each account and tax rate.
#[derive(Default)]
struct Lines(Vec<AccountLine>);

impl Lines {
    fn add(&mut self, account: Account, amount: i64) {
        self.add_taxed(account, TaxClass::None, amount);
    }

    fn add_taxed(&mut self, account: Account, tax: TaxClass, amount: i64) {
        if amount == 0 {
            return;
        }
        match self.0.iter_mut().find(|line| line.account == account && line.tax == tax) {
            Some(line) => line.amount += amount,
            None => self.0.push(AccountLine { account, tax, amount }),
        }
    }

    fn finish(mut self) -> Vec<AccountLine> {
        self.0.retain(|line| line.amount != 0);
        self.0.sort_unstable_by_key(|line| (line.account, line.tax));
        self.0
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::ids::{EventId, OrderId, PerformanceId};
    use crate::money::{Charge, ChargeKind, TransactionCause};
    use crate::pricing::Percent;

    const RATE: TaxClass = TaxClass::Rate(Percent(7));

    /// Returns a sale of 107.00, with 7.00 of tax and without a payment.
    fn sale(change: impl FnOnce(&mut Transaction)) -> JournalRow {
        let seller = Seller { organization: Some(OrganizationId(1)), host: None };
        let mut sale =
            Transaction::new(0, seller, TransactionCause::Sale, Initiator::Buyer, "EUR".parse().unwrap());
        sale.order = Some(OrderReference {
            id: OrderId(1),
            performance: PerformanceId(1),
            event: EventId(1),
            sold_at_ms: 0,
            channel: Channel::Online,
            is_connected: false,
            first_order: None,
            is_basket_member: false,
            method: Method::BankTransfer,
        });
        let line = Some((0, Item::Ticket));
        let amount = Amount::new(10_000, 700);
        sale.charges.push(Charge { kind: ChargeKind::Sale, line, rate: RATE, amount });
        change(&mut sale);
        JournalRow::Transaction(sale)
    }

    fn amounts(lines: &[AccountLine]) -> Vec<(&'static str, i64)> {
        lines.iter().map(|line| (line.account.name(), line.amount)).collect()
    }

    #[test]
    fn each_method_gets_the_revenue_that_it_paid() {
        let upgrade = sale(|sale| {
            sale.balances.shared = 10_593;
            sale.movements.push(Movement::new(Tender::Cash, 107));
        });
        let expected =
            [(Method::Credit, RATE, Amount::new(9_900, 693)), (Method::Cash, RATE, Amount::new(100, 7))];
        assert_eq!(upgrade.revenue(), expected);
        assert_eq!(upgrade.payments(), [(Method::Cash, 107)]);

        let unpaid = sale(|sale| sale.balances.receivable = 10_700);
        assert_eq!(unpaid.revenue(), [(Method::BankTransfer, RATE, Amount::new(10_000, 700))]);
        assert!(unpaid.payments().is_empty());
        assert_eq!(unpaid.into_entry().unwrap().method.name(), "invoice");
    }

    #[test]
    fn the_hosts_payable_mirrors_the_guests_receivable() {
        let hosted = sale(|sale| {
            sale.seller.host = Some(OrganizationId(2));
            sale.movements.push(Movement { rounding: 2, ..Movement::new(Tender::Cash, 10_700) });
        });
        let expected =
            [("tickets", -10_000), ("tax", -700), ("cash_rounding", -2), ("due_from_host", 10_702)];
        assert_eq!(amounts(&hosted.lines()), expected);
        assert_eq!(amounts(&hosted.host_lines()), [("cash", 10_702), ("due_to_guests", -10_702)]);

        let paid = sale(|payment| {
            payment.seller.host = Some(OrganizationId(2));
            payment.order = None;
            payment.charges = Vec::new();
            payment.movements = vec![Movement::new(Tender::Host, -500), Movement::new(Tender::Bank, 500)];
        });
        assert_eq!(amounts(&paid.lines()), [("bank", 500), ("due_from_host", -500)]);
        assert_eq!(amounts(&paid.host_lines()), [("bank", -500), ("due_to_guests", 500)]);
        assert_eq!(paid.into_entry(), None);
    }

    #[test]
    fn a_branch_owes_its_cash_like_a_reseller() {
        let row = sale(|sale| {
            sale.order.as_mut().unwrap().channel = Channel::Branch;
            sale.movements.push(Movement::new(Tender::Cash, 10_700));
        });
        assert_eq!(amounts(&row.lines()), [("resellers", 10_700), ("tickets", -10_000), ("tax", -700)]);
        assert_eq!(row.payments(), [(Method::Cash, 10_700)]);
    }

    #[test]
    fn the_operator_owes_only_unconnected_sellers() {
        for (is_connected, expected) in [(false, 10_700), (true, 0)] {
            let online = sale(|sale| {
                sale.order.as_mut().unwrap().is_connected = is_connected;
                sale.movements.push(Movement::new(Tender::Gateway, 10_700));
            });
            assert_eq!(online.due_from_operator(), expected);
        }
    }

    #[test]
    fn a_bad_debt_leaves_revenue_unchanged() {
        let written_off = sale(|write_off| {
            let amount = Amount::new(-10_700, 0);
            write_off.charges =
                vec![Charge { kind: ChargeKind::BadDebt, line: None, rate: TaxClass::None, amount }];
            write_off.balances.receivable = -10_700;
        });
        assert_eq!(amounts(&written_off.lines()), [("receivable", -10_700), ("bad_debts", 10_700)]);
        assert!(written_off.revenue().is_empty());
        assert_eq!(written_off.performance_revenue(), 0);
    }
}
