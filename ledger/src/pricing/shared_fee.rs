//! The order fees of a [basket](crate::checkout::basket). Each performance has its own percentage, and one has the
//! fixed part.

use super::{CodeDiscount, FeeScope, LineKind, OrderLine, Pricing, SaleKind};
use crate::catalog::terms::Terms;
use crate::command::PricedSeat;
use crate::ids::PerformanceId;
use crate::legacy::Steps;
use crate::pricing::promo_codes::{PromoCode, code_key, event_scope};
use crate::store::error::FatalError;
use crate::store::rows::OfficeRows;

/// One sale of a basket, priced by itself.
pub(crate) struct FeePart<'p> {
    pub(crate) performance: PerformanceId,
    pub(crate) terms: &'p Terms,
    pub(crate) seats: &'p [PricedSeat],
    pub(crate) pricing: &'p mut Pricing,
}

/// The inputs of a basket's order fees.
pub(crate) struct FeeSplit {
    kind: SaleKind,
    /// The price of each part's tickets that pay fees.
    bases: Vec<i64>,
}

/// Replaces the order fees that the parts have by themselves with those of a basket. A fee stays with the part that
/// defines it, and so with its tax rule.
pub(crate) fn share_order_fee(
    rows: Option<&impl OfficeRows>,
    kind: SaleKind,
    parts: &mut [FeePart<'_>],
    steps: Steps,
) -> Result<(), FatalError> {
    if parts.len() < 2 || !parts.iter().any(FeePart::has_order_fee) {
        return Ok(());
    }
    let bases = parts.iter().map(|part| part.fee_base(rows)).collect::<Result<_, FatalError>>()?;
    let fees = steps.order_fees(&FeeSplit { kind, bases }, parts);
    for (part, fees) in parts.iter_mut().zip(fees) {
        let lines = &mut part.pricing.lines;
        lines.retain(|line| line.kind != LineKind::OrderFee);
        let donation = lines.pop_if(|line| line.kind == LineKind::Donation);
        lines.extend(fees);
        lines.extend(donation);
        part.terms.price_list().round_tax(lines);
    }
    Ok(())
}

/// Returns the fixed parts of the order fees that have the highest sum, and the index of the first terms with that sum.
pub(crate) fn highest_fixed_fees<'t>(
    candidates: impl Iterator<Item = (usize, &'t Terms)>,
    kind: SaleKind,
) -> (usize, Vec<OrderLine>) {
    highest_fees(candidates, kind, 0)
}

fn highest_fees<'t>(
    candidates: impl Iterator<Item = (usize, &'t Terms)>,
    kind: SaleKind,
    base: i64,
) -> (usize, Vec<OrderLine>) {
    let sum = |lines: &[OrderLine]| lines.iter().map(OrderLine::amount).sum::<i64>();
    let mut highest = (0, Vec::new());
    for (index, terms) in candidates {
        let prices = terms.price_list();
        let fees = prices.fees(FeeScope::Order, kind);
        let lines: Vec<OrderLine> =
            fees.filter_map(|fee| prices.fee_line(LineKind::OrderFee, fee, base)).collect();
        if sum(&lines) > sum(&highest.1) {
            highest = (index, lines);
        }
    }
    highest
}

impl FeeSplit {
    /// Returns each part's fee lines: the percentages of its own tickets, and after them the fixed parts if it has
    /// the highest.
    pub(crate) fn order_fees(&self, parts: &[FeePart<'_>]) -> Vec<Vec<OrderLine>> {
        let mut lines = vec![Vec::new(); parts.len()];
        for (index, terms) in charging_terms(parts) {
            let prices = terms.price_list();
            for fee in prices.fees(FeeScope::Order, self.kind) {
                let with_tax = |base| prices.with_tax(prices.fee_amount(fee, base), fee.tax_rate);
                let amount = with_tax(self.bases[index]) - with_tax(0);
                lines[index]
                    .extend((amount > 0).then(|| prices.taxed_fee_line(LineKind::OrderFee, fee, amount)));
            }
        }
        let (owner, fixed) = highest_fixed_fees(charging_terms(parts), self.kind);
        lines[owner].extend(fixed);
        lines
    }

    /// The frozen rule of feature level 20: computes each part's fees on all tickets, and keeps only the highest.
    pub(crate) fn highest_on_all_tickets(&self, parts: &[FeePart<'_>]) -> Vec<Vec<OrderLine>> {
        let mut lines = vec![Vec::new(); parts.len()];
        let (owner, highest) = highest_fees(charging_terms(parts), self.kind, self.bases.iter().sum());
        lines[owner] = highest;
        lines
    }
}

/// Returns the index and terms of each part that has an order fee by itself.
fn charging_terms<'p>(parts: &'p [FeePart<'_>]) -> impl Iterator<Item = (usize, &'p Terms)> {
    parts
        .iter()
        .enumerate()
        .filter(|(_index, part)| part.has_order_fee())
        .map(|(index, part)| (index, part.terms))
}

impl FeePart<'_> {
    fn has_order_fee(&self) -> bool {
        self.pricing.lines.iter().any(|line| line.kind == LineKind::OrderFee)
    }

    /// Returns the discounted price of the tickets that pay fees, before any tax is added.
    fn fee_base(&self, rows: Option<&impl OfficeRows>) -> Result<i64, FatalError> {
        if self.terms.is_undated() {
            return Ok(0);
        }
        let waiver = self.fee_waiver(rows)?;
        let is_tax_added = self.pricing.tax.is_some_and(|tax| !tax.is_included);
        let tickets = self.pricing.lines.iter().filter(|line| matches!(line.kind, LineKind::Ticket(_)));
        let charged = tickets
            .zip(self.seats)
            .filter(|(_line, seat)| waiver.as_ref().is_none_or(|code| !code.covers(seat)));
        Ok(charged.map(|(line, _seat)| if is_tax_added { line.net } else { line.amount() }).sum())
    }

    fn fee_waiver(&self, rows: Option<&impl OfficeRows>) -> Result<Option<CodeDiscount>, FatalError> {
        let Some((rows, used)) = rows.zip(self.pricing.code.as_deref()) else { return Ok(None) };
        let scope = event_scope(self.performance.partition(), self.terms.event);
        let code = rows.one::<PromoCode>(scope, code_key(&used.code))?;
        Ok(code.filter(|code| code.waives_fees).and_then(|code| code.discount(self.terms).ok()))
    }
}
