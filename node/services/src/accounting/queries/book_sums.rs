//! Sums of the entries in an organization's [books](crate::accounting::queries::books). Amounts are in minor units, and
//! saturate.

use std::collections::BTreeMap;

use jiff::Timestamp;
use jiff::civil::Date;
use jiff::tz::TimeZone;
use marquee_ledger::accounting::{Account, Channel, Figure, Method, TaxClass};
use marquee_ledger::money::Amount;
use marquee_ledger::{Currency, OrderId, OrganizationId, PerformanceId};
use serde::{Deserialize, Serialize};

use crate::accounting::queries::books::BookEntry;

/// The changes during a time.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct BookSums {
    /// All lines, by the day in the venue's time zone. Each day balances in each currency.
    pub days: BTreeMap<(Date, Currency, Account, TaxClass), Sides>,
    /// Revenue from the organization's own events. Cancellations are negative.
    pub sales: BTreeMap<(Currency, Channel, Method, TaxClass), Amount>,
    /// Buyers' payments for those events as debits, and their refunds and chargebacks as credits.
    pub payments: BTreeMap<(Currency, Method), Sides>,
    /// The balances of [`Account::BadDebts`] and [`Account::ForfeitedRefunds`], by day and order.
    pub write_offs: BTreeMap<(Date, OrderId, Currency, Account), i64>,
}

/// The amounts that are summed from the journal's start.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct BookBalances {
    /// The net revenue that each performance earns. It is complete only for those that start after the selection.
    pub performances: BTreeMap<(PerformanceId, Currency), i64>,
    /// The money that was collected for a seller as debits, and paid to it as credits.
    pub debts: BTreeMap<Debt, Sides>,
    /// Whether a gateway payment was on the operator's account, or is too old to name its account.
    pub has_unconnected_payments: bool,
    /// The balances of gift cards, credit and passes.
    #[serde(default)]
    pub card_liability: BTreeMap<Currency, i64>,
}

/// The parties and currency of money that was collected for a seller.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Debt {
    /// The organization that is owed the money.
    pub seller: OrganizationId,
    /// The host that collected it, or `None` for the operator.
    pub host: Option<OrganizationId>,
    /// Currency of the amounts.
    pub currency: Currency,
}

/// The two sides of an account.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Sides {
    /// The sum of the debits.
    pub debit: i64,
    /// The sum of the credits.
    pub credit: i64,
}

impl Sides {
    /// Returns the debits minus the credits.
    #[must_use]
    pub const fn balance(self) -> i64 {
        self.debit.saturating_sub(self.credit)
    }
}

impl BookSums {
    /// Adds the sums of other entries.
    pub fn merge(&mut self, other: Self) {
        add_all(&mut self.days, other.days);
        add_all(&mut self.sales, other.sales);
        add_all(&mut self.payments, other.payments);
        add_all(&mut self.write_offs, other.write_offs);
    }

    /// Returns the sums of all days and tax rates.
    #[must_use]
    pub fn accounts(&self) -> BTreeMap<(Currency, Account), Sides> {
        let mut accounts = BTreeMap::new();
        let days = self.days.iter();
        add_all(
            &mut accounts,
            days.map(|(&(_day, currency, account, _rate), sides)| ((currency, account), *sides)),
        );
        accounts
    }

    pub(crate) fn add(&mut self, entry: &BookEntry, zone: &TimeZone) {
        self.add_figures(entry.row.at_ms(), zone, entry.row.currency(), &entry.row.figures(entry.is_own));
    }

    pub(crate) fn add_figures(
        &mut self,
        at_ms: u64,
        zone: &TimeZone,
        currency: Currency,
        figures: &[(Figure, [i64; 2])],
    ) {
        let day =
            zone.to_datetime(Timestamp::from_millisecond(at_ms as i64).unwrap_or(Timestamp::MAX)).date();
        for &(figure, [first, second]) in figures {
            let sides = Sides { debit: first, credit: second };
            if let Figure::Line(account, rate) = figure {
                add_all(&mut self.days, [((day, currency, account, rate), sides)]);
            } else if let Figure::Revenue(channel, method, rate) = figure {
                add_all(&mut self.sales, [((currency, channel, method, rate), Amount::new(first, second))]);
            } else if let Figure::Payment(method) = figure {
                add_all(&mut self.payments, [((currency, method), sides)]);
            } else if let Figure::WriteOff(order, account) = figure {
                add_all(&mut self.write_offs, [((day, order, currency, account), first)]);
            }
        }
    }
}

impl BookBalances {
    /// Adds the balances of other entries.
    pub fn merge(&mut self, other: Self) {
        add_all(&mut self.performances, other.performances);
        add_all(&mut self.debts, other.debts);
        add_all(&mut self.card_liability, other.card_liability);
        self.has_unconnected_payments |= other.has_unconnected_payments;
    }

    pub(crate) fn add(&mut self, entry: &BookEntry) {
        let row = &entry.row;
        self.add_figures(entry.seller, row.currency(), &row.figures(entry.is_own));
        if let Some(order) = row.order().filter(|_order| entry.is_own) {
            self.add_revenue(order.performance, row.currency(), row.performance_revenue());
        }
    }

    pub(crate) fn add_operator_debt(&mut self, entry: &BookEntry) {
        let mut figures = entry.row.figures(true);
        figures.retain(|(figure, _amounts)| *figure == Figure::OperatorDebt);
        self.add_figures(entry.seller, entry.row.currency(), &figures);
    }

    pub(crate) fn add_revenue(&mut self, performance: PerformanceId, currency: Currency, net: i64) {
        add_all(&mut self.performances, [((performance, currency), net)]);
    }

    pub(crate) fn add_figures(
        &mut self,
        seller: OrganizationId,
        currency: Currency,
        figures: &[(Figure, [i64; 2])],
    ) {
        for &(figure, [debit, credit]) in figures {
            self.has_unconnected_payments |= figure == Figure::UnconnectedPayment;
            if matches!(figure, Figure::Line(Account::StoredValue, _)) {
                add_all(&mut self.card_liability, [(currency, credit.saturating_sub(debit))]);
            }
            let debt = if let Figure::HostDebt { guest, host } = figure {
                Some(Debt { seller: guest, host: Some(host), currency })
            } else {
                (figure == Figure::OperatorDebt).then_some(Debt { seller, host: None, currency })
            };
            add_all(&mut self.debts, debt.map(|debt| (debt, Sides { debit, credit })));
        }
    }
}

trait Total: Copy + Default {
    fn plus(self, other: Self) -> Self;
}

impl Total for i64 {
    fn plus(self, other: Self) -> Self {
        self.saturating_add(other)
    }
}

impl Total for Sides {
    fn plus(self, other: Self) -> Self {
        Self { debit: self.debit.plus(other.debit), credit: self.credit.plus(other.credit) }
    }
}

impl Total for Amount {
    fn plus(self, other: Self) -> Self {
        Self::new(self.net.plus(other.net), self.tax.plus(other.tax))
    }
}

fn add_all<K: Ord, V: Total>(totals: &mut BTreeMap<K, V>, amounts: impl IntoIterator<Item = (K, V)>) {
    for (key, amount) in amounts {
        let total = totals.entry(key).or_default();
        *total = total.plus(amount);
    }
}
