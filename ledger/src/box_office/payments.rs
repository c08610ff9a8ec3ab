//! Split payments and cash rounding. Tills and their quotes use the same pure functions.
//!
//! Rounding changes only the cash that enters or leaves the drawer, never the amounts of an order. An `increment` is
//! the smallest cash amount of a till session in minor units, or 0 if the session does not round.

use super::till::Tender;
use crate::money::currency::PostingAccount;
use crate::orders::order::Order;
use crate::orders::purchase::{PurchasePart, TillMethod, TillPayment};
use crate::refusal::Refusal;

/// Payment method of orders that were paid partly in cash and partly by card.
pub const SPLIT_METHOD: &str = "split";
/// Maximum cash rounding increment, in minor units.
pub const MAX_CASH_INCREMENT: i64 = 100_000;

/// The money that some [`TillPayment`]s move, in minor units. Payouts are negative.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct PaymentTotals {
    /// The part of the price that is settled in cash.
    pub cash: i64,
    /// The part of the price that is settled by card.
    pub card: i64,
    /// The cash that enters the drawer beyond `cash`.
    pub rounding: i64,
}

impl<'p> FromIterator<&'p TillPayment> for PaymentTotals {
    fn from_iter<I: IntoIterator<Item = &'p TillPayment>>(payments: I) -> Self {
        let mut totals = Self::default();
        for payment in payments {
            match payment.method {
                TillMethod::Cash => totals.cash += payment.amount,
                TillMethod::Card => totals.card += payment.amount,
            }
            totals.rounding += payment.rounding;
        }
        totals
    }
}

impl PaymentTotals {
    /// Lists the totals as one payment for each method that moves money.
    pub(crate) fn to_payments(self) -> Vec<TillPayment> {
        let card = TillPayment { method: TillMethod::Card, amount: self.card, rounding: 0 };
        let cash = TillPayment { method: TillMethod::Cash, amount: self.cash, rounding: self.rounding };
        [card, cash].into_iter().filter(|payment| payment.amount != 0 || payment.rounding != 0).collect()
    }
}

impl Tender {
    /// Returns the payments for a sale of `total`, or none if it is neither split nor rounded.
    ///
    /// # Errors
    /// If the card part of a split payment is not a proper part of the total.
    pub fn sale_payments(&self, total: i64, increment: i64) -> Result<Vec<TillPayment>, Refusal> {
        let cash = |amount| TillPayment {
            method: TillMethod::Cash,
            amount,
            rounding: round_cash(amount, increment) - amount,
        };
        match *self {
            Self::Split { card, .. } if (1..total).contains(&card) => Ok(vec![
                TillPayment { method: TillMethod::Card, amount: card, rounding: 0 },
                cash(total - card),
            ]),
            Self::Split { .. } => {
                Err(Refusal::Invalid("the card part must be above zero and below the total".to_owned()))
            }
            Self::Cash { .. } if cash(total).rounding != 0 => Ok(vec![cash(total)]),
            Self::Cash { .. } | Self::Card | Self::Invoice { .. } | Self::Free { .. } => Ok(Vec::new()),
        }
    }
}

impl Order {
    /// See [`PurchasePart::till_payments`].
    #[must_use]
    pub fn till_payments(&self) -> &[TillPayment] {
        self.purchase.as_ref().map_or(&[], |purchase| &purchase.till_payments)
    }

    /// Returns the payouts with which a till refunds `amount`, or none if the order's money was never split or
    /// rounded and is not now.
    ///
    /// The card is refunded first, up to what it paid. The last cash payout also evens out earlier rounding, so the
    /// customer gets back exactly the cash that they paid, as far as `increment` allows.
    #[must_use]
    pub(crate) fn till_payouts(&self, amount: i64, increment: i64) -> Vec<TillPayment> {
        let plain = self.plain_till_payment();
        let held: PaymentTotals = self.till_payments().iter().chain(&plain).collect();
        let card = amount.min(held.card).max(0);
        let cash = (amount - card).min(held.cash).max(0);
        let in_drawer = (held.cash + held.rounding).max(0);
        let paid = round_cash(if cash == held.cash { in_drawer } else { cash.min(in_drawer) }, increment);
        let mut payouts = vec![
            TillPayment { method: TillMethod::Card, amount: -card, rounding: 0 },
            TillPayment { method: TillMethod::Cash, amount: -cash, rounding: cash - paid },
        ];
        let is_plain = plain.is_some() && self.choice.method != SPLIT_METHOD;
        payouts.retain(|payout| payout.amount != 0 && (!is_plain || payout.rounding != 0));
        payouts
    }

    /// Records the result of [`till_payouts`](Self::till_payouts). Call it before the payouts are posted.
    pub(crate) fn record_till_payouts(&mut self, payouts: Vec<TillPayment>) {
        if !payouts.is_empty() {
            self.add_till_payments(self.plain_till_payment().into_iter().chain(payouts).collect());
        }
    }

    pub(crate) fn add_till_payments(&mut self, payments: Vec<TillPayment>) {
        if !payments.is_empty() {
            let first_order = self.id;
            let part = || Box::new(PurchasePart::new(first_order));
            self.purchase.get_or_insert_with(part).till_payments.extend(payments);
        }
    }

    /// Returns the money that tills hold for an order that lists no payments.
    fn plain_till_payment(&self) -> Option<TillPayment> {
        let method = match self.choice.method.as_str() {
            "cash" | SPLIT_METHOD => TillMethod::Cash,
            "card" => TillMethod::Card,
            _other => return None,
        };
        (self.is_paid_at_counter() && self.till_payments().is_empty()).then(|| TillPayment {
            method,
            amount: self.balance(PostingAccount::Gateway),
            rounding: 0,
        })
    }
}

/// Rounds an amount that is not negative to the nearest multiple of `increment`. Halves round up.
pub(crate) const fn round_cash(amount: i64, increment: i64) -> i64 {
    if increment > 1 { (amount + increment / 2) / increment * increment } else { amount }
}
