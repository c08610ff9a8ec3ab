//! Pricing tickets at their shares of a package's price.

use super::calculation::{Basket, PriceList, SaleKind, TicketPrice};
use super::lines::{LineKind, Pricing};
use super::percent::scale;
use super::refusal::PricingRefusal;
use super::sales_rules::LineRefund;
use crate::command::PricedSeat;

/// Splits `amount`, a multiple of `step`, in proportion to `weights`, or evenly if all are 0. Rounding the running
/// total makes the parts sum to the amount.
pub(crate) fn split_price(amount: i64, weights: &[i64], step: i64) -> Vec<i64> {
    let extra = i64::from(weights.iter().all(|weight| *weight == 0));
    let whole: i64 = weights.iter().map(|weight| weight + extra).sum();
    let mut parts: Vec<i64> = Vec::new();
    let mut reached = 0;
    for weight in weights {
        reached += weight + extra;
        parts.push(scale(amount, reached, whole, step) - parts.iter().sum::<i64>());
    }
    parts
}

impl PriceList<'_> {
    /// Lowers each seat's configured price to that of the tier at `at_ms`, so that a package's discount is what its buyer
    /// really saves.
    pub(crate) fn lower_to_tier(&self, seats: &mut [PricedSeat], at_ms: u64) {
        let Some(tier) = self.tier_at(at_ms) else { return };
        for seat in seats {
            seat.price = self.reduce(seat.price, tier.reduction);
        }
    }

    /// Discounts each seat from its single price to its share. No tier, code or group discount lowers a share.
    pub(crate) fn price_shares(
        &self,
        name: &str,
        seats: &mut [PricedSeat],
        shares: &[i64],
        basket: &Basket<'_>,
    ) -> Result<Pricing, PricingRefusal> {
        let at_share = |(seat, share): (&PricedSeat, &i64)| TicketPrice {
            list: seat.price.max(*share),
            paid: if basket.kind == SaleKind::Comp { 0 } else { *share },
            name,
            pays_fees: *share > 0,
            is_covered_by_code: false,
            is_discounted_by_code: false,
            is_code_use: false,
            is_used: true,
            group: None,
            forbids_partial_returns: false,
        };
        let tickets: Vec<TicketPrice<'_>> = seats.iter().zip(shares).map(at_share).collect();
        let mut pricing = self.build_lines(seats, &tickets, basket)?;
        for line in pricing.lines.iter_mut().filter(|line| matches!(line.kind, LineKind::Ticket(_))) {
            line.refund = LineRefund::Retained;
        }
        Ok(pricing)
    }

    /// Returns a configured price with tax, and without tiers or fees.
    pub(crate) fn regular_price(&self, configured: i64) -> i64 {
        self.with_tax(configured, None)
    }
}
