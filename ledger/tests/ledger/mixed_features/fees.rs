//! The booking fees that the seller's rules charge, from feature level 15 on.

use marquee_ledger::Order;
use marquee_ledger::history::Actor;
use marquee_ledger::pricing::{Fee, FeeScope, LineKind, LineRefund};
use marquee_ledger::terms::Terms;

use super::books::OrderBooks;
use super::codes::code_use;
use super::prices::{PriceRequest, TicketOffer, WHOLE, ticket_lines};

/// Checks the fee of a ticket that was priced again, possibly in exchange for the `replaced` one.
pub(super) fn has_ticket_fee(
    terms: &Terms,
    order: &Order,
    request: PriceRequest,
    ticket: usize,
    offers: &[TicketOffer],
    replaced: Option<(&OrderBooks, usize)>,
) -> bool {
    let fee_of = |index: usize| listed(order, &LineKind::TicketFee(index as u8));
    let (offer, charged) = (offers[ticket], fee_of(ticket));
    let rule = applicable_fee(terms, order, request, FeeScope::Ticket);
    let is_waived = |index: usize| {
        waived_tickets(order).is_some()
            && if replaced.is_some() { offers[index].code_discount.is_some() } else { fee_of(index) == 0 }
    };
    let base = shared_fee_base(order, terms, ticket, is_waived).unwrap_or(offer.price);
    let expected = rule.filter(|_fee| !is_waived(ticket)).map_or(0, |fee| amount(fee, order, base));
    let rounding = if expected == 0 { 0 } else { 2 * terms.currency.price_step() };
    // A nonrefundable fee moves to the new ticket, unless that has a higher one.
    if let Some((old, origin)) = replaced.filter(|_old| !request.has_full_refund) {
        let retained =
            old.lines.iter().find(|line| line.ticket == Some(origin) && line.refund == LineRefund::Retained);
        let paid = retained.map_or(0, |line| line.open.gross());
        let due = expected.min(offer.price + expected - offer.inherited);
        if paid > 0
            && paid + 2 * rounding >= due
            && charged == listed(&old.order, &LineKind::TicketFee(origin as u8))
        {
            return true;
        } else if paid > charged {
            return false;
        }
    }
    (charged - expected).abs() <= rounding
}

/// Checks a sale's order fee, and the number of tickets whose fees its code waives. An exchange only moves or completes
/// that fee.
pub(super) fn has_order_fee(terms: &Terms, order: &Order, request: PriceRequest) -> bool {
    if order.replacement().is_some() {
        return true;
    }
    let paying = order.tickets.len() - waived_tickets(order).unwrap_or(0);
    let fee = |scope| applicable_fee(terms, order, request, scope).filter(|_fee| paying > 0);
    let ticket_fees = order.lines().iter().filter(|line| matches!(line.kind, LineKind::TicketFee(_)));
    ticket_fees.count() == fee(FeeScope::Ticket).map_or(0, |_fee| paying)
        && listed(order, &LineKind::OrderFee) == fee(FeeScope::Order).map_or(0, |fee| amount(fee, order, 0))
}

/// Returns the price that a group's ticket pays its fee on, if a code waives the fees of others. The discount on the
/// cheapest ticket saves a fee only if that ticket pays one, and the paying tickets share the saving.
fn shared_fee_base(
    order: &Order,
    terms: &Terms,
    ticket: usize,
    is_waived: impl Fn(usize) -> bool,
) -> Option<i64> {
    let rule = terms.rules().group_discounts.first().filter(|rule| rule.cheapest > 0)?;
    let lines = ticket_lines(order);
    let members = || (0..lines.len()).filter(|index| lines[*index].name == rule.name);
    members().find(|index| is_waived(*index))?;
    let paying = Vec::from_iter(members().filter(|index| !is_waived(*index)));
    let cheapest = members().min_by_key(|index| lines[*index].list_price)?;
    let discount = lines[cheapest].list_price * i64::from(rule.percent.0) / WHOLE;
    let total: i64 = paying.iter().map(|index| lines[*index].list_price).sum();
    let base = total - if paying.contains(&cheapest) { discount } else { 0 };
    paying.contains(&ticket).then(|| base * lines[ticket].list_price / total)
}

/// Returns the uses that the order takes, if it has the code that waives fees.
fn waived_tickets(order: &Order) -> Option<usize> {
    code_use(order).filter(|taken| taken.code == "FEW").map(|taken| taken.tickets as usize)
}

fn applicable_fee<'t>(
    terms: &'t Terms,
    order: &Order,
    request: PriceRequest,
    scope: FeeScope,
) -> Option<&'t Fee> {
    let is_online = order
        .replacement()
        .map_or_else(|| order.has_online_terms(), |quote| !matches!(quote.by, Actor::Clerk { .. }));
    terms
        .rules()
        .fees
        .iter()
        .find(|fee| fee.scope == scope && !request.is_comp && (is_online || !fee.is_online_only))
}

/// Returns the fee on `price`. Both include tax.
fn amount(fee: &Fee, order: &Order, price: i64) -> i64 {
    let (step, percent) = (order.currency.price_step(), i64::from(fee.percent.0));
    let round = |dividend: i64, divisor: i64| (dividend + divisor * step / 2) / (divisor * step) * step;
    let added = order.pricing.as_ref().and_then(|pricing| pricing.tax).filter(|tax| !tax.is_included);
    let base = round(price * WHOLE, WHOLE + added.map_or(0, |tax| i64::from(tax.rate.0)));
    let net = match fee.is_grossed_up {
        true => round((base + fee.fixed) * WHOLE, WHOLE - percent) - base,
        false => round(fee.fixed, 1) + round(base * percent, WHOLE),
    };
    round(net * (WHOLE + added.map_or(0, |tax| i64::from(fee.tax_rate.unwrap_or(tax.rate).0))), WHOLE)
}

fn listed(order: &Order, kind: &LineKind) -> i64 {
    order.lines().iter().filter(|line| line.kind == *kind).map(|line| line.list_price).sum()
}
