//! The steps of the price calculation, which the [module documentation](super) lists.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use marquee_schema::Level;

use super::code_benefits::CodeAllowance;
use super::lines::{CodeUse, LineKind, OrderLine, Pricing, are_within_limits};
use super::percent::{Percent, scale};
use super::quantity_limits::QuantityLimits;
use super::refusal::PricingRefusal;
use super::sales_rules::{
    AddOn, Fee, FeeScope, LineRefund, Reduction, SalesRules, TaxRounding, Tier, TierEnd, is_amount,
};
use crate::command::{PricedSeat, SeatOrArea};
use crate::money::currency::Currency;
use crate::pricing::stock::StockKind;
use crate::{legacy, levels};

/// The part of a performance's terms that turns configured prices into all-in prices.
#[derive(Debug, Clone, Copy)]
pub struct PriceList<'r> {
    /// Rules that have passed [`SalesRules::check`].
    pub rules: &'r SalesRules,
    /// The currency, which determines the rounding step.
    pub currency: Currency,
    /// Start of the performance, in Unix milliseconds.
    pub starts_at_ms: u64,
}

/// The buyer's choices besides the seats.
#[derive(Debug, Clone, Copy, Default)]
pub struct Basket<'b> {
    /// The time that selects the tier, in Unix milliseconds.
    pub at_ms: u64,
    /// Where and how the tickets are sold.
    pub kind: SaleKind,
    /// The effect of a promo code that the caller has looked up.
    pub code: Option<&'b CodeDiscount>,
    /// Keys and quantities of add-ons.
    pub add_ons: &'b [(String, u16)],
    /// The donation, or 0.
    pub donation: i64,
}

/// The circumstances that decide which fees apply.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum SaleKind {
    /// On the website or through the API.
    #[default]
    Online,
    /// At a till or by a reseller.
    Counter,
    /// Complimentary tickets, which are discounted to zero and have no fees.
    Comp,
}

/// The effect of a promo code on prices.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct CodeDiscount {
    /// The code in its normalized spelling.
    pub code: String,
    /// `None` for a code that only grants access.
    pub reduction: Option<Reduction>,
    /// Indices of the concessions that the code covers, or `None` for all.
    pub concessions: Option<Vec<u8>>,
    /// Whether the covered tickets pay no fees.
    pub waives_fees: bool,
}

/// A ticket's configured amounts, before any tax is added.
#[derive(Clone, Copy)]
pub(crate) struct TicketPrice<'n> {
    pub(crate) list: i64,
    /// The price before a group's discount is spread.
    pub(crate) paid: i64,
    /// Name of the tier or discount.
    pub(crate) name: &'n str,
    pub(crate) pays_fees: bool,
    pub(crate) is_covered_by_code: bool,
    pub(crate) is_discounted_by_code: bool,
    pub(crate) is_code_use: bool,
    /// Whether a discount has used the ticket, so that no other one can.
    pub(crate) is_used: bool,
    /// Tickets with the same number share their discount.
    pub(crate) group: Option<usize>,
    pub(crate) forbids_partial_returns: bool,
}

impl CodeDiscount {
    /// Returns whether the code applies to the seat's ticket type.
    pub(crate) fn covers(&self, seat: &PricedSeat) -> bool {
        self.concessions.as_ref().is_none_or(|covered| covered.contains(&seat.concession))
    }
}

const WHOLE: i64 = Percent::WHOLE.0 as i64;

impl<'r> PriceList<'r> {
    /// Prices a basket by the rules of feature level 12.
    ///
    /// # Errors
    /// See [`price_at_level`](Self::price_at_level).
    pub fn price(&self, seats: &mut [PricedSeat], basket: &Basket<'_>) -> Result<Pricing, PricingRefusal> {
        self.price_at_level(levels::ORDER_LINES, seats, basket)
    }

    /// Prices a basket as a ledger at this feature level does, if the code has no limits. The `price` of each seat
    /// must be its configured price, and becomes its all-in price. There are at most 200 seats.
    ///
    /// # Errors
    /// If an add-on or the donation is invalid, or the order would be too large. The caller must then discard the
    /// seats.
    pub fn price_at_level(
        &self,
        level: Level,
        seats: &mut [PricedSeat],
        basket: &Basket<'_>,
    ) -> Result<Pricing, PricingRefusal> {
        self.price_within(level, seats, basket, CodeAllowance::UNLIMITED, &QuantityLimits::default())
    }

    /// Like [`price_at_level`](Self::price_at_level), for any code and the `available` quantities. The caller must
    /// still check the result against the code's limits.
    pub(crate) fn price_within(
        &self,
        level: Level,
        seats: &mut [PricedSeat],
        basket: &Basket<'_>,
        allowance: CodeAllowance<'_>,
        available: &QuantityLimits,
    ) -> Result<Pricing, PricingRefusal> {
        let listed = self.at_list_prices(seats, basket, available);
        let tickets = if level < levels::TRANSACTIONS {
            legacy::discounts::apply_discounts(self, listed, basket.code)
        } else {
            self.apply_discounts(listed, basket, allowance)
        };
        let pricing = self.build_lines(seats, &tickets, basket)?;
        available.check_add_ons(&pricing.lines)?;
        Ok(pricing)
    }

    /// Adds fees, tax and the basket's extras to discounted tickets.
    pub(super) fn build_lines(
        &self,
        seats: &mut [PricedSeat],
        tickets: &[TicketPrice<'_>],
        basket: &Basket<'_>,
    ) -> Result<Pricing, PricingRefusal> {
        let add_ons = self.add_on_lines(basket)?;
        let donation = self.donation_line(basket.donation)?;
        let spread = self.spread_discounts(tickets, basket.kind);

        let mut lines = Vec::with_capacity(seats.len());
        let mut code =
            basket.code.map(|code| Box::new(CodeUse { code: code.code.clone(), ..CodeUse::default() }));
        for ((index, seat), ticket) in (0..=u8::MAX).zip(seats).zip(tickets) {
            let first = lines.len();
            let spread_amount = |fee: Option<usize>| spread.get(&(usize::from(index), fee)).copied();
            let list = self.with_tax(ticket.list, None);
            let paid = spread_amount(None).unwrap_or_else(|| self.with_tax(ticket.paid, None));
            lines.push(split_line(LineKind::Ticket(index), ticket.name, list, paid, self.rate(None)));
            if ticket.pays_fees {
                for (position, fee) in self.fees(FeeScope::Ticket, basket.kind).enumerate() {
                    let kind = LineKind::TicketFee(index);
                    lines.extend(match spread_amount(Some(position)) {
                        Some(amount) => (amount > 0).then(|| self.taxed_fee_line(kind, fee, amount)),
                        None => self.fee_line(kind, fee, ticket.paid),
                    });
                }
            }
            seat.price = lines[first..].iter().map(OrderLine::amount).sum();
            if let Some(code) = &mut code {
                code.tickets += u32::from(ticket.is_code_use);
                code.discount += if ticket.is_discounted_by_code { lines[first].discount } else { 0 };
            }
        }
        lines.extend(add_ons);
        if tickets.iter().any(|ticket| ticket.pays_fees) {
            let base = tickets.iter().filter(|ticket| ticket.pays_fees).map(|ticket| ticket.paid).sum();
            let fees = self.fees(FeeScope::Order, basket.kind);
            lines.extend(fees.filter_map(|fee| self.fee_line(LineKind::OrderFee, fee, base)));
        }
        lines.extend(donation);
        if !are_within_limits(&lines) {
            return Err(PricingRefusal::OrderTooLarge);
        }
        self.round_tax(&mut lines);
        let forbids_partial_returns = tickets.iter().any(|ticket| ticket.forbids_partial_returns);
        Ok(Pricing { lines, tax: self.rules.tax, priced_at_ms: basket.at_ms, code, forbids_partial_returns })
    }

    /// Returns the displayed price of one ticket with this configured price: after the tier, with tax and
    /// per-ticket fees.
    #[must_use]
    pub fn ticket_price(&self, configured: i64, at_ms: u64, kind: SaleKind) -> i64 {
        let SalesRules { tax, fees, tiers, group_discounts, .. } = self.rules;
        if tax.is_none_or(|tax| tax.is_included)
            && fees.is_empty()
            && tiers.is_empty()
            && group_discounts.is_empty()
        {
            return if kind == SaleKind::Comp { 0 } else { configured };
        }
        let mut seats =
            [PricedSeat { place: SeatOrArea::Area(0), category: 0, concession: 0, price: configured }];
        // One ticket without add-ons or a donation is never rejected.
        self.price_at_level(levels::TRANSACTIONS, &mut seats, &Basket { at_ms, kind, ..Basket::default() })
            .map_or(configured, |_pricing| seats[0].price)
    }

    /// Returns the displayed price of one unit of an add-on.
    #[must_use]
    pub fn add_on_price(&self, add_on: &AddOn) -> i64 {
        self.with_tax(self.round(add_on.amount), add_on.tax_rate)
    }

    /// Returns the displayed amount of a fee's fixed part.
    #[must_use]
    pub fn fixed_fee(&self, fee: &Fee) -> i64 {
        self.with_tax(self.round(fee.fixed), fee.tax_rate)
    }

    /// Returns the fees of one scope that a sale pays.
    pub fn fees(&self, scope: FeeScope, kind: SaleKind) -> impl Iterator<Item = &'r Fee> + use<'r> {
        self.rules.fees.iter().filter(move |fee| {
            fee.scope == scope
                && match kind {
                    SaleKind::Online => true,
                    SaleKind::Counter => !fee.is_online_only,
                    SaleKind::Comp => false,
                }
        })
    }

    /// Returns the tier that applies at `at_ms`.
    #[must_use]
    pub fn tier_at(&self, at_ms: u64) -> Option<&'r Tier> {
        self.first_tier(at_ms, &|_tier| true)
    }

    /// Returns the tier that would apply at `at_ms` if only the `eligible` ones existed.
    pub(crate) fn first_tier(&self, at_ms: u64, eligible: &dyn Fn(&Tier) -> bool) -> Option<&'r Tier> {
        let mut first = None;
        let mut earliest_ms = u64::MAX;
        for tier in self.rules.tiers.iter().rev() {
            let end_ms = tier.ends.at_ms(self.starts_at_ms);
            if at_ms < end_ms && (end_ms <= earliest_ms || tier.ends == TierEnd::NEVER) && eligible(tier) {
                first = Some(tier);
                earliest_ms = earliest_ms.min(end_ms);
            }
        }
        first
    }

    /// Returns a ticket's list price in `tier`, with tax, if the tier lowers its configured price.
    pub(crate) fn reduced_list_price(&self, configured: i64, tier: &Tier) -> Option<i64> {
        let reduced = self.reduce(configured, tier.reduction);
        (reduced < configured).then(|| self.with_tax(reduced, None))
    }

    /// Rounds the tax of an order's lines once per rate, if the rules ask for that.
    pub(crate) fn round_tax(&self, lines: &mut [OrderLine]) {
        if self.rules.tax.is_some_and(|tax| tax.rounding == TaxRounding::Total) {
            round_tax_per_rate(lines);
        }
    }

    pub(super) fn at_list_prices(
        &self,
        seats: &[PricedSeat],
        basket: &Basket<'_>,
        available: &QuantityLimits,
    ) -> Vec<TicketPrice<'r>> {
        let at_list_price = |seat: &PricedSeat, tier: Option<&'r Tier>| {
            let list = tier.map_or(seat.price, |tier| self.reduce(seat.price, tier.reduction));
            TicketPrice {
                list,
                paid: if basket.kind == SaleKind::Comp { 0 } else { list },
                name: tier.filter(|_tier| list < seat.price).map_or("", |tier| &tier.name),
                pays_fees: list > 0,
                is_covered_by_code: basket.code.is_some_and(|code| code.covers(seat)),
                is_discounted_by_code: false,
                is_code_use: false,
                is_used: list == 0 || basket.kind == SaleKind::Comp,
                group: None,
                forbids_partial_returns: false,
            }
        };
        let current = self.tier_at(basket.at_ms);
        let mut tickets: Vec<_> = seats.iter().map(|seat| at_list_price(seat, current)).collect();
        if !available.is_empty() {
            let mut available = available.clone();
            let mut by_price: Vec<_> = seats.iter().map(|seat| Reverse(seat.price)).zip(0_usize..).collect();
            by_price.sort_unstable();
            for (_price, index) in by_price {
                let tier = self.first_tier(basket.at_ms, &|tier| available.tier(&tier.name) != Some(0));
                tickets[index] = at_list_price(&seats[index], tier);
                // A ticket that the tier does not make cheaper has no name.
                if let Some(left) = available.quantity_mut(StockKind::Tier, tickets[index].name) {
                    *left -= 1;
                }
            }
        }
        tickets
    }

    pub(crate) fn reduce(&self, price: i64, reduction: Reduction) -> i64 {
        let reduced = match reduction {
            Reduction::Percent(off) => {
                scale(price, (WHOLE - i64::from(off.0)).max(0), WHOLE, self.currency.price_step())
            }
            Reduction::Amount(off) => self.round(price.saturating_sub(off).max(0)),
            Reduction::SetPrice(amount) => self.round(amount),
        };
        reduced.min(price).max(0)
    }

    fn round(&self, amount: i64) -> i64 {
        scale(amount, 1, 1, self.currency.price_step())
    }

    /// Returns the fee on tickets that cost `base`, before any tax is added.
    pub(super) fn fee_amount(&self, fee: &Fee, base: i64) -> i64 {
        let percent = i64::from(fee.percent.0);
        let step = self.currency.price_step();
        if fee.is_grossed_up {
            (scale(base + fee.fixed, WHOLE, WHOLE - percent, step) - base).max(0)
        } else {
            self.round(fee.fixed) + scale(base, percent, WHOLE, step)
        }
    }

    pub(super) fn fee_line(&self, kind: LineKind, fee: &Fee, base: i64) -> Option<OrderLine> {
        let amount = self.fee_amount(fee, base);
        (amount > 0).then(|| self.taxed_fee_line(kind, fee, self.with_tax(amount, fee.tax_rate)))
    }

    pub(super) fn taxed_fee_line(&self, kind: LineKind, fee: &Fee, amount: i64) -> OrderLine {
        OrderLine {
            refund: fee.refund,
            ..split_line(kind, &fee.name, amount, amount, self.rate(fee.tax_rate))
        }
    }

    fn add_on_lines(&self, basket: &Basket<'_>) -> Result<Vec<OrderLine>, PricingRefusal> {
        let mut lines = Vec::new();
        let mut seen = BTreeSet::new();
        for (key, quantity) in basket.add_ons {
            let add_on =
                self.rules.add_ons.iter().find(|add_on| add_on.key == *key).filter(|_known| seen.insert(key));
            let add_on = add_on.ok_or_else(|| PricingRefusal::UnknownAddOn(key.clone()))?;
            if *quantity > add_on.max_per_order {
                return Err(PricingRefusal::TooManyAddOns { key: key.clone(), max: add_on.max_per_order });
            }
            if *quantity > 0 {
                // Tax is added per unit, so that the line is a multiple of the displayed price.
                let list = self.add_on_price(add_on) * i64::from(*quantity);
                let paid = if basket.kind == SaleKind::Comp { 0 } else { list };
                let kind = LineKind::AddOn { key: key.clone(), quantity: *quantity };
                lines.push(split_line(kind, &add_on.name, list, paid, self.rate(add_on.tax_rate)));
            }
        }
        Ok(lines)
    }

    fn donation_line(&self, amount: i64) -> Result<Option<OrderLine>, PricingRefusal> {
        if amount == 0 {
            return Ok(None);
        }
        let is_valid = is_amount(amount) && amount % self.currency.price_step() == 0;
        let cause =
            self.rules.donation.as_ref().filter(|_cause| is_valid).ok_or(PricingRefusal::InvalidDonation)?;
        let line = split_line(LineKind::Donation, &cause.name, amount, amount, None);
        Ok(Some(OrderLine { refund: LineRefund::Refunded, ..line }))
    }

    fn rate(&self, own_rate: Option<Percent>) -> Option<Percent> {
        own_rate.or_else(|| self.rules.tax.map(|tax| tax.rate))
    }

    pub(super) fn with_tax(&self, configured: i64, own_rate: Option<Percent>) -> i64 {
        match self.rules.tax.filter(|tax| !tax.is_included) {
            Some(tax) => scale(
                configured,
                own_rate.unwrap_or(tax.rate).with_whole(),
                WHOLE,
                self.currency.price_step(),
            ),
            None => configured,
        }
    }
}

/// Builds a line from amounts that include tax.
pub(super) fn split_line(
    kind: LineKind,
    name: &str,
    list_price: i64,
    paid: i64,
    tax_rate: Option<Percent>,
) -> OrderLine {
    let net = tax_rate.map_or(paid, |rate| rate.net_of(paid));
    let name = name.to_owned();
    let discount = list_price - paid;
    let refund = LineRefund::ByPolicy;
    OrderLine { kind, name, list_price, discount, net, tax: paid - net, tax_rate, refund }
}

/// Rounds the net amount once per rate. Each line gets its exact share rounded down, and the lines with the largest
/// remainders get one more minor unit.
fn round_tax_per_rate(lines: &mut [OrderLine]) {
    let rates: BTreeSet<Percent> = lines.iter().filter_map(|line| line.tax_rate).collect();
    for rate in rates {
        let mut taxed: Vec<_> = lines.iter_mut().filter(|line| line.tax_rate == Some(rate)).collect();
        let divisor = i128::from(rate.with_whole());
        let dividend = |line: &OrderLine| i128::from(line.amount()) * i128::from(WHOLE);
        // The cast is safe: the quotient is at most the line's amount.
        let floor = |line: &OrderLine| (dividend(line) / divisor) as i64;
        let net = rate.net_of(taxed.iter().map(|line| line.amount()).sum());
        let spare = net - taxed.iter().map(|line| floor(line)).sum::<i64>();
        taxed.sort_by_key(|line| Reverse(dividend(line) % divisor));
        for (rank, line) in (0..).zip(taxed) {
            let amount = line.amount();
            let net = floor(line) + i64::from(rank < spare);
            line.net = net;
            line.tax = amount - net;
        }
    }
}
