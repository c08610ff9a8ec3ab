//! The order lines of a sale, computed from the seller's rules and the buyer's choices without the ledger's price
//! calculation. The model's rules have one tier, group discount, ticket fee and order fee, and an order has one group.

use std::cmp::Reverse;

use marquee_ledger::catalog::terms::Terms;
use marquee_ledger::checkout::input::HoldOptions;
use marquee_ledger::pricing::{
    CodeUse, Fee, FeeScope, LineKind, LineRefund, OrderLine, Percent, Pricing, SaleKind, TaxRounding, TierEnd,
};

use super::rounding::{WHOLE, apportion, divide, round_shares};
use super::steps::checkout::TIER_DISCOUNT;
use super::steps::codes::CODE_DISCOUNT;
use super::stock::is_comp;

/// A price category and a concession.
pub(super) type TicketType = (u8, u8);

#[derive(Clone, Copy)]
pub(super) struct Tariff<'t> {
    pub(super) terms: &'t Terms,
    pub(super) kind: SaleKind,
    pub(super) at_ms: u64,
    /// The tickets that the tier has left, if it is limited. The most expensive ones get it.
    pub(super) tier_room: Option<usize>,
    /// Whether the rules below feature level 15 apply.
    pub(super) is_older: bool,
}

/// A ticket's amounts before tax is added and a group's discount is spread.
#[derive(Clone, Default)]
pub(super) struct Fare {
    pub(super) list: i64,
    pub(super) paid: i64,
    pub(super) name: String,
    pub(super) has_code_discount: bool,
    pub(super) is_fee_waived: bool,
    pub(super) is_in_group: bool,
}

impl Tariff<'_> {
    /// `uses` and `budget` are what the entered code has left.
    pub(super) fn price_sale(
        &self,
        tickets: &[TicketType],
        options: &HoldOptions,
        (uses, mut budget): (usize, i64),
    ) -> Pricing {
        let rank = |index: usize| (Reverse(self.configured_price(tickets[index])), index);
        let fare = |index: usize| {
            let ahead = (0..tickets.len()).filter(|other| rank(*other) < rank(index)).count();
            Self { tier_room: self.tier_room.map(|room| room.saturating_sub(ahead)), ..*self }
                .fare(tickets[index])
        };
        let listed = Vec::from_iter((0..tickets.len()).map(fare));
        let code = &options.promo_code;
        let mut covered = Vec::from_iter((0..listed.len()).filter(|_index| !code.is_empty()));
        if !self.is_older {
            covered.sort_by_key(|index| Reverse(listed[*index].list));
            covered.retain(|index| {
                let paid = listed[*index].paid;
                let saving = self.gross(paid) - self.gross(self.less(paid, CODE_DISCOUNT));
                let fits = saving <= budget;
                budget -= if fits { saving } else { 0 };
                fits
            });
            covered.truncate(uses);
        }
        let fares = self.discount(listed, code, &covered);
        let mut lines = self.ticket_lines(&fares).concat();
        for (key, quantity) in options.add_ons.clone() {
            let add_on = self.terms.rules().add_ons.iter().find(|add_on| add_on.key == key).unwrap();
            let list = self.gross(self.round(add_on.amount, 1)) * i64::from(quantity);
            lines.push(self.line(
                LineKind::AddOn { key, quantity },
                &add_on.name,
                list,
                self.unless_comp(list),
            ));
        }
        lines.extend(self.order_fee(&fares));
        if options.donation > 0 {
            let line = self.line(LineKind::Donation, "Roof", options.donation, options.donation);
            lines.push(OrderLine { tax_rate: None, refund: LineRefund::Refunded, ..line });
        }
        let tickets =
            covered.iter().filter(|index| self.is_older || self.benefits(&fares, **index)).count() as u32;
        let discounted = fares.iter().filter(|fare| fare.has_code_discount);
        let discount = discounted.map(|fare| self.gross(fare.list) - self.gross(fare.paid)).sum();
        self.split_tax(&mut lines);
        let code = (!code.is_empty()).then(|| Box::new(CodeUse { code: code.clone(), tickets, discount }));
        Pricing { code, ..self.pricing(lines, &fares) }
    }

    pub(super) fn pricing(&self, lines: Vec<OrderLine>, fares: &[Fare]) -> Pricing {
        let rules = self.terms.rules();
        let forbids_partial_returns =
            fares.iter().any(|fare| fare.is_in_group) && !rules.group_discounts[0].allows_partial_returns;
        Pricing { lines, tax: rules.tax, priced_at_ms: self.at_ms, code: None, forbids_partial_returns }
    }

    /// Gives a limited tier its tickets among `replaced` back.
    pub(super) fn replacing<'l>(self, replaced: impl Iterator<Item = (TicketType, &'l OrderLine)>) -> Self {
        let early = replaced.filter(|(ticket, line)| {
            !is_comp(line) && line.list_price < self.gross(self.configured_price(*ticket))
        });
        Self { tier_room: self.tier_room.map(|room| room + early.count()), ..self }
    }

    pub(super) fn configured_price(&self, ticket: TicketType) -> i64 {
        self.terms.prices.iter().find(|price| (price.category, price.concession) == ticket).unwrap().amount
    }

    pub(super) fn fare(&self, ticket: TicketType) -> Fare {
        let tier = self
            .terms
            .rules()
            .tiers
            .iter()
            .find(|tier| matches!(tier.ends, TierEnd::At(end_ms) if self.at_ms < end_ms));
        let tier = tier.filter(|_tier| self.tier_room != Some(0));
        let list = self.round(self.configured_price(ticket) - tier.map_or(0, |_tier| TIER_DISCOUNT), 1);
        let name = tier.map(|tier| tier.name.clone()).unwrap_or_default();
        Fare { list, paid: self.unless_comp(list), name, ..Fare::default() }
    }

    /// Applies the code to the `covered` tickets and the group discount to the others, unless the group alone is cheaper.
    pub(super) fn discount(&self, listed: Vec<Fare>, code: &str, covered: &[usize]) -> Vec<Fare> {
        let mut with_code = listed.clone();
        for index in covered.iter().filter(|index| listed[**index].paid > 0) {
            let fare = &mut with_code[*index];
            fare.paid = self.less(fare.list, CODE_DISCOUNT);
            fare.name = code.to_owned();
            fare.has_code_discount = true;
        }
        // The first wins a tie.
        let choices = if self.is_older { [with_code, listed] } else { [listed, with_code] };
        let grouped = choices.into_iter().map(|fares| self.form_group(fares));
        let mut fares = grouped.min_by_key(|fares| fares.iter().map(|fare| fare.paid).sum::<i64>()).unwrap();
        covered.iter().for_each(|index| fares[*index].is_fee_waived = code == "FEW");
        fares
    }

    /// Returns each ticket's line and fee.
    pub(super) fn ticket_lines(&self, fares: &[Fare]) -> Vec<Vec<OrderLine>> {
        let prices = self.charges(fares, |_fare| true, |price| self.gross(price));
        let mut tickets = Vec::new();
        for (index, (fare, price)) in fares.iter().zip(prices).enumerate() {
            let mut lines =
                vec![self.line(LineKind::Ticket(index as u8), &fare.name, self.gross(fare.list), price)];
            if let Some(fee) = self.fee(FeeScope::Ticket).filter(|_fee| fare.pays_fees()) {
                let amount = self.charges(fares, Fare::pays_fees, |price| self.fee_on(fee, price))[index];
                lines.push(self.fee_line(LineKind::TicketFee(index as u8), fee, amount));
            }
            tickets.push(lines);
        }
        tickets
    }

    pub(super) fn order_fee(&self, fares: &[Fare]) -> Option<OrderLine> {
        let fee = self.fee(FeeScope::Order).filter(|_fee| fares.iter().any(Fare::pays_fees))?;
        Some(self.fee_line(LineKind::OrderFee, fee, self.fee_on(fee, 0)))
    }

    /// Divides the amounts into net and tax, for each line or for each rate.
    pub(super) fn split_tax(&self, lines: &mut [OrderLine]) {
        let is_per_rate = self.terms.rules().tax.is_some_and(|tax| tax.rounding == TaxRounding::Total);
        for index in 0..lines.len() {
            let rate = lines[index].tax_rate;
            let amount = lines[index].amount();
            let is_pooled = |other: usize| other == index || (is_per_rate && lines[other].tax_rate == rate);
            let pool = Vec::from_iter(
                (0..lines.len())
                    .map(|other| if is_pooled(other) { lines[other].amount() * WHOLE } else { 0 }),
            );
            let net =
                round_shares(&pool, with_tax(rate), divide(pool.iter().sum(), with_tax(rate), 1))[index];
            lines[index].net = net;
            lines[index].tax = amount - net;
        }
    }

    pub(super) fn rate(&self) -> Option<Percent> {
        self.terms.rules().tax.map(|tax| tax.rate)
    }

    pub(super) fn gross(&self, configured: i64) -> i64 {
        self.gross_at(configured, self.rate())
    }

    /// Returns the lowest configured price that costs at least `gross`.
    pub(super) fn configured_for(&self, gross: i64) -> i64 {
        let mut prices = (0..=gross).map(|steps| steps * self.terms.currency.price_step());
        prices.find(|price| self.gross(*price) >= gross).unwrap_or(0)
    }

    pub(super) fn line(&self, kind: LineKind, name: &str, list_price: i64, net: i64) -> OrderLine {
        let name = name.to_owned();
        let tax_rate = self.rate();
        let refund = LineRefund::ByPolicy;
        OrderLine { kind, name, list_price, discount: list_price - net, net, tax: 0, tax_rate, refund }
    }

    fn form_group(&self, mut fares: Vec<Fare>) -> Vec<Fare> {
        let mut members =
            Vec::from_iter(fares.iter_mut().filter(|fare| fare.paid > 0 && !fare.has_code_discount));
        let rule = self.terms.rules().group_discounts.first();
        let Some(rule) = rule.filter(|rule| members.len() >= rule.min_tickets.into()) else { return fares };
        members.sort_by_key(|fare| fare.list);
        if rule.cheapest > 0 {
            members.truncate(rule.min_tickets.into());
        }
        for (rank, fare) in members.into_iter().enumerate() {
            fare.is_in_group = true;
            if rule.cheapest == 0 || rank == 0 {
                fare.paid = self.less(fare.list, rule.percent);
            }
            if !self.is_older || fare.paid < fare.list {
                fare.name.clone_from(&rule.name);
            }
        }
        fares
    }

    /// Returns `charge` of each ticket's price. Those of a group that `pay` it share what its cheapest ticket saves.
    fn charges(&self, fares: &[Fare], pay: fn(&Fare) -> bool, charge: impl Fn(i64) -> i64) -> Vec<i64> {
        let shares = |fare: &Fare| {
            fare.is_in_group
                && pay(fare)
                && !self.is_older
                && self.terms.rules().group_discounts[0].cheapest > 0
        };
        let full = |fare: &Fare| charge(if shares(fare) { fare.list } else { fare.paid });
        let saving = fares.iter().map(|fare| full(fare) - charge(fare.paid)).sum();
        let weights =
            Vec::from_iter(fares.iter().map(|fare| if shares(fare) { full(fare) - charge(0) } else { 0 }));
        let savings = apportion(saving, &weights, self.terms.currency.price_step());
        fares.iter().zip(savings).map(|(fare, saving)| full(fare) - saving).collect()
    }

    fn benefits(&self, fares: &[Fare], index: usize) -> bool {
        let saves_order_fee = self.fee(FeeScope::Order).is_some() && self.order_fee(fares).is_none();
        fares[index].has_code_discount
            || (fares[index].is_fee_waived && (self.fee(FeeScope::Ticket).is_some() || saves_order_fee))
    }

    fn fee(&self, scope: FeeScope) -> Option<&Fee> {
        let fee = self.terms.rules().fees.iter().find(|fee| fee.scope == scope)?;
        (self.kind == SaleKind::Online || (self.kind == SaleKind::Counter && !fee.is_online_only))
            .then_some(fee)
    }

    fn fee_on(&self, fee: &Fee, price: i64) -> i64 {
        let percent = i64::from(fee.percent.0);
        let configured = match fee.is_grossed_up {
            true => self.round((price + fee.fixed) * WHOLE, WHOLE - percent) - price,
            false => self.round(fee.fixed, 1) + self.round(price * percent, WHOLE),
        };
        self.gross_at(configured, fee.tax_rate.or_else(|| self.rate()))
    }

    fn fee_line(&self, kind: LineKind, fee: &Fee, amount: i64) -> OrderLine {
        let line = self.line(kind, &fee.name, amount, amount);
        OrderLine { tax_rate: fee.tax_rate.or(line.tax_rate), refund: fee.refund, ..line }
    }

    fn gross_at(&self, configured: i64, rate: Option<Percent>) -> i64 {
        let is_added = self.terms.rules().tax.is_some_and(|tax| !tax.is_included);
        self.round(configured * with_tax(rate.filter(|_rate| is_added)), WHOLE)
    }

    fn less(&self, price: i64, discount: Percent) -> i64 {
        self.round(price * (WHOLE - i64::from(discount.0)), WHOLE)
    }

    fn unless_comp(&self, price: i64) -> i64 {
        if self.kind == SaleKind::Comp { 0 } else { price }
    }

    const fn round(&self, dividend: i64, divisor: i64) -> i64 {
        divide(dividend, divisor, self.terms.currency.price_step())
    }
}

impl Fare {
    const fn pays_fees(&self) -> bool {
        self.list > 0 && !self.is_fee_waived
    }
}

/// Changes a line's discount so that it costs `amount`.
pub(super) fn set_amount(line: &mut OrderLine, amount: i64) {
    let net = divide(amount * WHOLE, with_tax(line.tax_rate), 1);
    line.discount = line.list_price - amount;
    line.net = net;
    line.tax = amount - net;
}

fn with_tax(rate: Option<Percent>) -> i64 {
    WHOLE + i64::from(rate.unwrap_or_default().0)
}
