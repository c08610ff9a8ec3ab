//! Localized notes that belong beside ticket prices: the current early-bird tier, and the fees per order.

use jiff::tz::TimeZone;
use marquee_ledger::pricing::{Fee, FeeScope, Percent, PriceList, QuantityLimits, SaleKind};
use marquee_state::catalog::entity::Performance;
use marquee_texts::Texts;

/// Describes the fees that an online order pays besides its tickets: `plus $2.00 service fee per order`. Returns
/// `None` if there are none, or if all tickets are free.
#[must_use]
pub fn order_fee_notice(texts: Texts, performance: &Performance) -> Option<String> {
    let list = performance.price_list();
    let fees = list.fees(FeeScope::Order, SaleKind::Online).filter_map(|fee| describe_fee(texts, list, fee));
    let fees: Vec<String> = fees.collect();
    let is_charged = !fees.is_empty() && performance.sale.prices.iter().any(|price| price.amount > 0);
    is_charged.then(|| texts.with("price-note-order-fees", "fees", texts.list(&fees)))
}

/// Joins the current early-bird tier and the [`order_fee_notice`] into one line, which is empty if neither applies. Warns
/// that a limited tier can sell out before its end.
#[must_use]
pub fn price_notice_with_limits(
    texts: Texts,
    performance: &Performance,
    limits: &QuantityLimits,
    zone: &TimeZone,
    now_ms: u64,
) -> String {
    let notices =
        [describe_tier(texts, performance, limits, zone, now_ms), order_fee_notice(texts, performance)];
    notices.into_iter().flatten().collect::<Vec<_>>().join(" · ")
}

fn describe_tier(
    texts: Texts,
    performance: &Performance,
    limits: &QuantityLimits,
    zone: &TimeZone,
    now_ms: u64,
) -> Option<String> {
    let (tier, ends_ms) = performance.current_tier(now_ms)?;
    if ends_ms == u64::MAX {
        return Some(texts.with("price-note-tier-quantity", "name", &tier.name));
    }
    let when = texts.format_time(ends_ms, zone, now_ms).text;
    Some(match limits.tier(&tier.name) {
        Some(_) => texts.with2("price-note-tier-limited", "name", &tier.name, "when", when),
        None => texts.with2("price-note-tier", "name", &tier.name, "when", when),
    })
}

/// Describes a fee as the buyer pays it: with tax, and with a grossed-up percentage converted to a surcharge. Both
/// parts are rounded up.
fn describe_fee(texts: Texts, list: PriceList<'_>, fee: &Fee) -> Option<String> {
    let whole = u128::from(Percent::WHOLE.0);
    let base = if fee.is_grossed_up { whole.saturating_sub(fee.percent.0.into()).max(1) } else { whole };
    let fixed = (u128::try_from(list.fixed_fee(fee)).ok()? * whole).div_ceil(base);
    // If tax is added, the fee and the tickets that it is compared with may grow by different rates.
    let (fee_rate, ticket_rate) = match list.rules.tax.filter(|tax| !tax.is_included) {
        Some(tax) => (u128::from(fee.tax_rate.unwrap_or(tax.rate).0), u128::from(tax.rate.0)),
        None => (0, 0),
    };
    let basis_points =
        (u128::from(fee.percent.0) * 10_000 * (whole + fee_rate)).div_ceil(base * (whole + ticket_rate));
    let fixed = i64::try_from(fixed).ok()?;
    let basis_points = u16::try_from(basis_points).ok()?;
    let parts = [
        (fixed > 0).then(|| texts.money(fixed, list.currency)),
        (basis_points > 0).then(|| texts.percentage(basis_points)),
    ];
    let amount = parts.into_iter().flatten().collect::<Vec<_>>().join(" + ");
    (!amount.is_empty()).then(|| texts.with2("price-note-fee", "amount", &amount, "name", &fee.name))
}
