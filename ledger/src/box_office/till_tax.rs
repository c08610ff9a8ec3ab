//! The tax of the money that passes through a till. It is a share of the charges that the journal has.

use std::collections::BTreeSet;

use marquee_schema::Stored;
use serde::Deserialize;

use super::till::{ReceiptEvent, ReceiptLines, Tender};
use crate::accounting::TaxClass;
use crate::ids::{OrderId, TillId};
use crate::money::{Amount, ChargeKind, Transaction, spread};
use crate::orders::eligibility::Channel;
use crate::orders::order::RefundId;
use crate::pricing::{OrderLine, TaxTotal};
use crate::store::error::FatalError;
use crate::store::read::Reader;

/// Amounts by tax rate, in the order of the rates. As a row, it divides the amount that a receipt returned.
#[derive(Debug, Clone, Default, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 15)]
pub(crate) struct TaxShares(Vec<(TaxClass, Amount)>);

/// The tax of an order's refunds that were granted before a till paid them out.
#[derive(Default, Stored, Deserialize)]
#[stored(since = 15)]
pub(crate) struct RefundTax(pub(crate) Vec<(RefundId, TaxShares)>);

impl TaxShares {
    /// Returns whether shares from another ledger are small enough to be summed.
    pub(crate) fn is_in_range(&self) -> bool {
        let sizes = self.0.iter().flat_map(|(_rate, amount)| [amount.net, amount.tax]).map(i64::unsigned_abs);
        sizes.fold(0, u64::saturating_add) < 1 << 52
    }

    pub(crate) fn of_lines(lines: &[OrderLine]) -> Self {
        let rate = |line: &OrderLine| line.tax_rate.map_or(TaxClass::None, TaxClass::Rate);
        lines.iter().map(|line| (rate(line), Amount::new(line.net, line.tax))).collect()
    }

    /// Returns the amounts that a change gives back to the buyer, as a refund or as credit.
    pub(crate) fn released_by(transactions: &[Transaction]) -> Self {
        let charges = transactions.iter().flat_map(|transaction| &transaction.charges);
        charges
            .filter(|charge| charge.line.is_some() && charge.kind != ChargeKind::Sale)
            .map(|charge| (charge.rate, -charge.amount))
            .collect()
    }

    /// Returns whether the shares add up to `gross`.
    pub(crate) fn covers(&self, gross: i64) -> bool {
        self.0.iter().map(|(_rate, amount)| amount.gross()).sum::<i64>() == gross
    }

    /// Removes and returns up to `gross`, in proportion to the amounts.
    pub(crate) fn take(&mut self, gross: i64) -> Self {
        if self.covers(gross) {
            return std::mem::take(self);
        }
        let limits: Vec<i64> = self.0.iter().map(|(_rate, amount)| amount.gross()).collect();
        let shares = self.0.iter().zip(spread(gross, &limits));
        let taken: Self = shares.map(|((rate, amount), share)| (*rate, amount.part(share))).collect();
        self.subtract(&taken);
        taken
    }

    pub(crate) fn add(&mut self, other: &Self) {
        other.0.iter().for_each(|(rate, amount)| self.add_amount(*rate, *amount));
    }

    pub(crate) fn subtract(&mut self, other: &Self) {
        other.0.iter().for_each(|(rate, amount)| self.add_amount(*rate, -*amount));
    }

    fn add_amount(&mut self, rate: TaxClass, amount: Amount) {
        match self.0.binary_search_by_key(&rate, |share| share.0) {
            Ok(index) => self.0[index].1 += amount,
            Err(index) => self.0.insert(index, (rate, amount)),
        }
    }

    /// Leaves out amounts whose tax was not recorded.
    fn into_totals(self) -> Vec<TaxTotal> {
        let total = |(class, Amount { net, tax }): (TaxClass, Amount)| match class {
            TaxClass::Rate(rate) => Some(TaxTotal { rate: Some(rate), net, tax }),
            TaxClass::None => Some(TaxTotal { rate: None, net, tax }),
            TaxClass::NotRecorded => None,
        };
        let mut totals: Vec<TaxTotal> = self.0.into_iter().filter_map(total).collect();
        totals.sort_by_key(|total| total.rate);
        totals
    }
}

impl FromIterator<(TaxClass, Amount)> for TaxShares {
    fn from_iter<I: IntoIterator<Item = (TaxClass, Amount)>>(amounts: I) -> Self {
        let mut shares = Self::default();
        for (rate, amount) in amounts {
            shares.add_amount(rate, amount);
        }
        shares
    }
}

impl Reader<'_> {
    /// Sums a till's receipts with the numbers `first..=last` by tax rate, sales minus returns. Money that did not pass
    /// through the till is left out, but payments by gift card or pass count. The sale of a card does not.
    pub fn receipts_tax(&self, till: TillId, first: u64, last: u64) -> Result<Vec<TaxTotal>, FatalError> {
        Ok(self.receipts_takings(till, first, last)?.0)
    }

    /// Returns [`receipts_tax`](Self::receipts_tax), and the price of the gift cards and passes sold minus those
    /// returned.
    pub fn receipts_takings(
        &self,
        till: TillId,
        first: u64,
        last: u64,
    ) -> Result<(Vec<TaxTotal>, i64), FatalError> {
        let has_sold_cards = |lines: &ReceiptLines| -> Result<bool, FatalError> {
            Ok(lines.places.is_empty() && self.order(lines.order)?.is_some_and(|order| order.is_card_sale()))
        };
        let mut cards_sold = 0;
        let mut sums = TaxShares::default();
        let mut up_to = last;
        // Without sales rules, a branch's void has no lines. Its sale has them, earlier in the same session.
        let mut voided = BTreeSet::<OrderId>::new();
        while let Some(number) = self.receipt_numbers(till, up_to, 1)?.pop()
            && (number >= first || !voided.is_empty())
        {
            up_to = number - 1;
            let event = self.till_receipt(till, number)?.map(|(receipt, _annotations)| receipt.event);
            let Some(ReceiptEvent::Transacted { sold, returned, .. }) = event else { continue };
            let has_cards = self.receipt_supplement(till, number)?.is_some_and(|more| !more.cards.is_empty());
            if let Some(sold) = sold.filter(|sold| sold.amount != 0 || has_cards) {
                match (number >= first, voided.remove(&sold.order)) {
                    (true, false) if has_sold_cards(&sold)? => cards_sold += sold.amount,
                    (true, false) => sums.add(&TaxShares::of_lines(&sold.lines)),
                    (false, true) => sums.subtract(&TaxShares::of_lines(&sold.lines)),
                    (true, true) | (false, false) => {}
                }
            }
            if let Some(returned) =
                returned.filter(|returned| number >= first && (returned.amount != 0 || has_cards))
            {
                if returned.lines.is_empty() && !till.office().is_venue_office() {
                    voided.insert(returned.order);
                }
                let stored: Option<TaxShares> = self.read_office_record(till.0, number.into())?;
                let mut shares = stored.unwrap_or_else(|| TaxShares::of_lines(&returned.lines));
                if has_sold_cards(&returned)? {
                    // The receipt can also pay out earlier refunds for tickets.
                    let untaxed = shares.0.extract_if(.., |share| share.0 == TaxClass::None);
                    cards_sold -= untaxed.map(|share| share.1.gross()).sum::<i64>();
                }
                sums.subtract(&shares);
            }
        }
        Ok((sums.into_totals(), cards_sold))
    }

    /// Sums the returns that a till's receipts `first..=last` credited to resellers. They have the tender `invoice`.
    pub fn reseller_returns(&self, till: TillId, first: u64, last: u64) -> Result<i64, FatalError> {
        let mut sum = 0;
        let mut up_to = last;
        while let Some(number) = self.receipt_numbers(till, up_to, 1)?.pop().filter(|number| *number >= first)
        {
            up_to = number - 1;
            let event = self.till_receipt(till, number)?.map(|(receipt, _annotations)| receipt.event);
            if let Some(ReceiptEvent::Transacted {
                returned: Some(lines),
                tender: Tender::Invoice { .. },
                ..
            }) = event
                && self
                    .office_order(till.office(), lines.order)?
                    .is_some_and(|order| order.channel() == Channel::Reseller)
            {
                sum += lines.amount;
            }
        }
        Ok(sum)
    }

    /// Divides the amount that a receipt returned by tax rate. Returns `None` if it returned no money, at a branch and
    /// for a receipt from before feature level 15. The receipt's lines then have the tax.
    pub fn returned_tax(&self, till: TillId, number: u64) -> Result<Option<Vec<TaxTotal>>, FatalError> {
        Ok(self.read_office_record(till.0, number.into())?.map(TaxShares::into_totals))
    }
}
