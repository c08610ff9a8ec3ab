//! Pricing the new tickets of an exchange, which inherit a list price or a use of a promo code.

use super::calculation::{Basket, PriceList, SaleKind};
use super::code_benefits::CodeAllowance;
use super::lines::{LineKind, OrderLine, Pricing};
use super::percent::{Percent, scale};
use super::quantity_limits::QuantityLimits;
use super::refusal::PricingRefusal;
use super::sales_rules::FeeScope;
use crate::command::PricedSeat;

/// A seat at its configured price, and what it takes over from the ticket that it replaces. Amounts include tax.
pub(crate) struct InheritedPrice {
    pub(crate) seat: PricedSeat,
    /// Replaces the current list price.
    pub(crate) list_price: Option<i64>,
    /// The discount that needs no further budget, or `None` if the ticket has no use of the code.
    pub(crate) code_discount: Option<i64>,
}

impl PriceList<'_> {
    /// Returns the list price of a ticket with this configured price: after the tier, with tax and without fees.
    pub(crate) fn list_price(&self, configured: i64, at_ms: u64) -> i64 {
        let tier = self.tier_at(at_ms);
        self.with_tax(tier.map_or(configured, |tier| self.reduce(configured, tier.reduction)), None)
    }

    /// Prices the seats. The code's discounts grow by at most `budget`; the second result is that growth.
    pub(crate) fn price_replacements(
        &self,
        inherited: &[InheritedPrice],
        basket: &Basket<'_>,
        budget: i64,
    ) -> Result<(Pricing, i64), PricingRefusal> {
        let mut seats: Vec<PricedSeat> = inherited.iter().map(|old| old.seat).collect();
        let mut listed = self.at_list_prices(&seats, basket, &QuantityLimits::default());
        for (ticket, old) in listed.iter_mut().zip(inherited) {
            ticket.is_covered_by_code &= old.code_discount.is_some();
            if let Some(price) = old.list_price.filter(|price| *price != self.with_tax(ticket.list, None)) {
                let list = self.without_tax(price);
                ticket.list = list;
                ticket.paid = list;
                ticket.name = "";
                ticket.pays_fees = list > 0;
                ticket.is_used = list == 0;
            }
        }
        let mut tickets = self.apply_discounts(listed, basket, CodeAllowance::UNLIMITED);
        let mut growth = 0;
        for (ticket, old) in tickets.iter_mut().zip(inherited) {
            let Some(counted) = old.code_discount.filter(|_use| ticket.is_discounted_by_code) else {
                continue;
            };
            let list_price = self.with_tax(ticket.list, None);
            let lowest = (list_price - counted).saturating_sub(budget - growth).max(0);
            ticket.paid = ticket.paid.max(self.without_tax(lowest)).min(ticket.list);
            growth += (list_price - self.with_tax(ticket.paid, None) - counted).max(0);
        }
        Ok((self.build_lines(&mut seats, &tickets, basket)?, growth))
    }

    /// Returns the order fees for tickets that cost `gross`, with tax and without their own fees.
    pub(crate) fn order_fees(&self, gross: i64, kind: SaleKind) -> Vec<OrderLine> {
        let base = self.without_tax(gross);
        self.fees(FeeScope::Order, kind)
            .filter_map(|fee| self.fee_line(LineKind::OrderFee, fee, base))
            .collect()
    }

    /// Returns the lowest configured price, in steps of the currency, that costs at least `gross` with tax.
    fn without_tax(&self, gross: i64) -> i64 {
        let whole = i64::from(Percent::WHOLE.0);
        let step = self.currency.price_step();
        let added = self.rules.tax.filter(|tax| !tax.is_included);
        let nearest = scale(gross, whole, added.map_or(whole, |tax| tax.rate.with_whole()), step);
        if self.with_tax(nearest, None) < gross { nearest + step } else { nearest }
    }
}
