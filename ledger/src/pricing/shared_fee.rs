//! The one order fee of a [basket](crate::basket).

use super::{CodeDiscount, FeeScope, LineKind, OrderLine, Pricing, SaleKind};
use crate::command::PricedSeat;
use crate::error::FatalError;
use crate::ids::PerformanceId;
use crate::office::rows::OfficeRows;
use crate::promo_codes::{PromoCode, code_key, event_scope};
use crate::terms::Terms;

/// One sale of a basket, priced by itself.
pub(crate) struct FeePart<'p> {
    pub(crate) performance: PerformanceId,
    pub(crate) terms: &'p Terms,
    pub(crate) seats: &'p [PricedSeat],
    pub(crate) pricing: &'p mut Pricing,
}

/// Computes the order fees of each part that has any on the tickets of all parts, and keeps only the highest. They
/// stay with their own part, and so with its tax rule.
pub(crate) fn share_order_fee(
    rows: Option<&impl OfficeRows>,
    kind: SaleKind,
    parts: &mut [FeePart<'_>],
) -> Result<(), FatalError> {
    if parts.len() < 2 || !parts.iter().any(FeePart::has_order_fee) {
        return Ok(());
    }
    let base = parts.iter().map(|part| part.fee_base(rows)).sum::<Result<i64, FatalError>>()?;
    let sum = |lines: &[OrderLine]| lines.iter().map(OrderLine::amount).sum::<i64>();
    let mut highest: Vec<OrderLine> = Vec::new();
    let mut owner = 0;
    for (index, part) in parts.iter().enumerate().filter(|(_index, part)| part.has_order_fee()) {
        let prices = part.terms.price_list();
        let fees = prices.fees(FeeScope::Order, kind);
        let lines: Vec<OrderLine> =
            fees.filter_map(|fee| prices.fee_line(LineKind::OrderFee, fee, base)).collect();
        if sum(&lines) > sum(&highest) {
            highest = lines;
            owner = index;
        }
    }
    for (index, part) in parts.iter_mut().enumerate() {
        let lines = &mut part.pricing.lines;
        lines.retain(|line| line.kind != LineKind::OrderFee);
        if index == owner {
            let donation = lines.pop_if(|line| line.kind == LineKind::Donation);
            lines.append(&mut highest);
            lines.extend(donation);
        }
        part.terms.price_list().round_tax(lines);
    }
    Ok(())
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
