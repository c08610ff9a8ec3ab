//! The price of an exchange. The calculation is pure.
//!
//! 1. Each new seat is paired with the most [similar](Similarity) replaced ticket.
//! 2. An equal seat keeps its ticket's lines. The others are priced as a basket of their own, with their tickets' code,
//!    reductions and nonrefundable fees.
//! 3. A group that forbids partial returns is priced again as a whole. Its buyer can only reseat a part of it.
//! 4. A purchase pays its order fees once. If the old order loses its last ticket, its fees and add-ons move to the new
//!    one, but its donation stays. An add-on that the new performance does not offer ends as in a cancellation.
//! 5. The open amount of the old lines pays for the new ones. The seller refunds any surplus. A buyer gets only so
//!    much of it that canceling the new tickets leaves the seller what canceling the old ones would have.
//!
//! The ticket of a package keeps its lines instead, and pays any increase in the regular price.
//! The visit of a pass moves to the new ticket, which costs the visit's value plus its own surcharge.

use std::cmp::Reverse;

use super::Replacement;
use super::entitlements::{Entitlements, GroupPart, OldTicket, PurchaseCode};
use super::lines::{renumber, set_amount, waive};
use super::source::{ExchangeSource, ExchangeTerms};
use crate::box_office::counter_pricing::at_configured_price;
use crate::command::{PricedSeat, SeatOrArea};
use crate::orders::history::Actor;
use crate::pricing::{
    Basket, CodeUse, Fee, FeeScope, InheritedPrice, LineKind, LineRefund, OrderLine, Pricing, PricingRefusal,
};

pub(crate) struct ExchangePricer<'e> {
    pub(super) source: &'e ExchangeSource,
    pub(super) entitlements: &'e Entitlements,
    pub(super) exchange: ExchangeTerms<'e>,
}

/// How much a new seat has in common with a replaced ticket, closest first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Similarity {
    /// The same performance, category and ticket type.
    Reseating,
    /// The same event, ticket type and list price, and the same rules for any group discount.
    SameValue,
    SameType,
    Different,
}

/// A new seat at its configured price, and the ticket that it replaces.
#[derive(Clone, Copy)]
pub(crate) struct Pair<'e> {
    seat: PricedSeat,
    old: &'e OldTicket,
    similarity: Similarity,
}

impl<'e> ExchangePricer<'e> {
    pub(super) fn price(&self, seats: &mut [PricedSeat]) -> Result<(Pricing, Replacement), PricingRefusal> {
        self.source.steps.sort_standing_tickets(self, seats);
        let pairs = self.pair(seats);
        let open = self.entitlements.open - total(&self.entitlements.ended_add_ons);
        let mut pricing = self.price_tickets(&pairs)?;
        pricing.lines.extend(self.entitlements.extras.iter().map(|line| self.at_new_rate(line)));
        if self.exchange.waives_difference {
            waive_increases(&mut pricing.lines, &pairs, open);
            let is_kept =
                |line: &OrderLine| line.ticket().is_none_or(|index| self.keeps_lines(&pairs[index]));
            waive(&mut pricing.lines, open, is_kept);
        }
        keep_visits_whole(&mut pricing.lines, &pairs);
        if pricing.forbids_partial_returns {
            self.source.steps.clear_tier_names(self, &mut pricing.lines, &pairs);
        }
        // A kept line has the tax that its reductions left, or that of another rounding rule.
        pricing.lines.iter_mut().for_each(|line| set_amount(line, line.amount()));
        self.exchange.terms.price_list().round_tax(&mut pricing.lines);
        for (index, seat) in seats.iter_mut().enumerate() {
            seat.price = total(pricing.lines.iter().filter(|line| line.ticket() == Some(index)));
        }
        // The lines add up by construction, but together they can exceed the size of an order.
        if !pricing.is_consistent_with(seats.iter().map(|seat| seat.price), pricing.total()) {
            return Err(PricingRefusal::OrderTooLarge);
        }
        let surplus = (open - pricing.total()).max(0);
        let fee = self.apply_refund_policy(&mut pricing.lines, surplus) + self.fee_for_ended_add_ons();
        let credit = (self.entitlements.open - fee).min(pricing.total());
        let replacement = Replacement {
            order: self.source.order.id,
            tickets: pairs.iter().map(|pair| pair.old.state).collect(),
            by: self.exchange.by.clone(),
            price: self.entitlements.price,
            credit,
            refund: self.entitlements.open - credit - fee,
            fee,
        };
        Ok((pricing, replacement))
    }

    /// Removes the tier's name from comps and from tickets with a waived difference. A named discount counts as the
    /// group's, and would be withheld when the buyer cancels another of its tickets.
    pub(crate) fn clear_tier_names(&self, lines: &mut [OrderLine], pairs: &[Pair<'_>]) {
        let rules = [self.source.terms.rules(), self.exchange.terms.rules()];
        let tickets = lines.iter_mut().filter(|line| matches!(line.kind, LineKind::Ticket(_)));
        for (line, pair) in tickets.zip(pairs) {
            let is_tier = rules.iter().flat_map(|rules| &rules.tiers).any(|tier| tier.name == line.name);
            let is_discount =
                rules.iter().flat_map(|rules| &rules.group_discounts).any(|rule| rule.name == line.name)
                    || self.code().is_some_and(|code| code.text == line.name);
            if is_tier && !is_discount && line.discount > pair.old.reduction {
                line.name.clear();
            }
        }
    }

    /// Puts standing tickets in the order of the tickets that they replace. Numbered seats stay in the order of their row.
    pub(crate) fn sort_standing_tickets(&self, seats: &mut [PricedSeat]) {
        if seats.iter().all(|seat| matches!(seat.place, SeatOrArea::Area(_))) {
            let mut pairs = self.pair(seats);
            pairs.sort_by_key(|pair| pair.old.state.index);
            for (seat, pair) in seats.iter_mut().zip(pairs) {
                *seat = pair.seat;
            }
        }
    }

    /// Returns one pair for each seat. The total does not depend on the order of the seats, which a quote may list
    /// differently than the ledger.
    fn pair(&self, seats: &[PricedSeat]) -> Vec<Pair<'e>> {
        let tickets: &'e [OldTicket] = &self.entitlements.tickets;
        let mut candidates = Vec::new();
        for (position, seat) in seats.iter().enumerate() {
            let list_price = self.exchange.terms.price_list().list_price(seat.price, self.exchange.now_ms);
            let rank = (Reverse(seat.price), seat.category, seat.concession);
            for (index, old) in tickets.iter().enumerate() {
                candidates.push((self.similarity(seat, list_price, old), rank, position, index));
            }
        }
        candidates.sort_unstable();
        let mut pairs: Vec<Option<Pair<'e>>> = vec![None; seats.len()];
        let mut is_paired = vec![false; tickets.len()];
        for (similarity, _rank, position, index) in candidates {
            if pairs[position].is_none() && !is_paired[index] {
                is_paired[index] = true;
                pairs[position] = Some(Pair { seat: seats[position], old: &tickets[index], similarity });
            }
        }
        pairs.into_iter().flatten().collect()
    }

    fn similarity(&self, seat: &PricedSeat, list_price: i64, old: &OldTicket) -> Similarity {
        let order = &self.source.order;
        let terms = self.exchange.terms;
        let index = usize::from(old.state.index);
        if self.source.concession(index) != terms.concessions.get(usize::from(seat.concession)) {
            Similarity::Different
        } else if self.exchange.performance == order.performance
            && seat.category == order.tickets[index].place.category
        {
            Similarity::Reseating
        } else if order.is_package() {
            let has_same_category = seat.category == order.tickets[index].place.category;
            if has_same_category { Similarity::SameValue } else { Similarity::SameType }
        } else if terms.event == order.event
            && old.pass.map_or(list_price, |pass| pass.price_for(list_price)) == old.lines[0].list_price
            && !self.loses_group_discount(old)
        {
            Similarity::SameValue
        } else {
            Similarity::SameType
        }
    }

    /// Returns whether the ticket has a group discount that the new performance does not offer.
    fn loses_group_discount(&self, old: &OldTicket) -> bool {
        let name = &old.lines[0].name;
        let rules = self.source.terms.rules();
        if name.is_empty() || self.is_discounted_by_code(old) || old.lines[0].discount <= old.reduction {
            return false;
        }
        match rules.group_discounts.iter().find(|rule| rule.name == *name) {
            Some(rule) => !self.exchange.terms.rules().group_discounts.contains(rule),
            None => rules.tiers.iter().all(|tier| tier.name != *name),
        }
    }

    fn is_discounted_by_code(&self, old: &OldTicket) -> bool {
        let line = &old.lines[0];
        line.discount > 0 && self.entitlements.code.as_ref().is_some_and(|code| code.text == line.name)
    }

    fn keeps_lines(&self, pair: &Pair<'_>) -> bool {
        match pair.similarity {
            Similarity::Reseating => true,
            // Otherwise a buyer could avoid a performance's fees by buying another one first.
            Similarity::SameValue => self.source.terms.rules().fees == self.exchange.terms.rules().fees,
            Similarity::SameType | Similarity::Different => false,
        }
    }

    fn price_tickets(&self, pairs: &[Pair<'_>]) -> Result<Pricing, PricingRefusal> {
        if self.source.order.is_package() {
            return Ok(self.price_package_tickets(pairs));
        }
        if pairs.iter().all(|pair| pair.similarity == Similarity::Reseating) {
            return self.price_pairs(pairs, false);
        }
        match self.entitlements.group {
            GroupPart::Partial if self.exchange.by == Actor::Buyer => Err(PricingRefusal::PartialGroupReturn),
            GroupPart::Partial => self.price_pairs(pairs, false),
            GroupPart::Whole => self.price_pairs(pairs, !pairs.iter().all(|pair| self.keeps_lines(pair))),
            GroupPart::NoGroup => {
                let separate = self.price_pairs(pairs, false)?;
                let together = self.price_pairs(pairs, true)?;
                let earns_discount =
                    without_fees(&together) < without_fees(&separate) && together.total() < separate.total();
                Ok(if earns_discount { together } else { separate })
            }
        }
    }

    /// A cheaper seat refunds nothing. It keeps the list price, so that changing back is free.
    fn price_package_tickets(&self, pairs: &[Pair<'_>]) -> Pricing {
        let old_terms = &self.source.terms;
        let terms = self.exchange.terms;
        let mut pricing =
            Pricing { tax: terms.rules().tax, priced_at_ms: self.exchange.now_ms, ..Pricing::default() };
        for (index, pair) in (0..=u8::MAX).zip(pairs) {
            let mut lines: Vec<OrderLine> =
                pair.old.lines.iter().map(|line| renumber(self.at_new_rate(line), index)).collect();
            let old_seat = &self.source.order.tickets[usize::from(pair.old.state.index)].place;
            let configured = at_configured_price(old_terms, old_seat).map_or(0, |seat| seat.price);
            let covered = old_terms.price_list().regular_price(configured).max(lines[0].list_price);
            let increase = (terms.price_list().regular_price(pair.seat.price) - covered).max(0);
            let amount = lines[0].amount() + increase;
            lines[0].list_price += increase;
            set_amount(&mut lines[0], amount);
            pricing.lines.extend(lines);
        }
        pricing
    }

    /// Returns the lines of the tickets. With `regroups`, equal seats give up their lines and count toward the group
    /// discounts of the others.
    fn price_pairs(&self, pairs: &[Pair<'_>], regroups: bool) -> Result<Pricing, PricingRefusal> {
        let is_kept = |pair: &Pair<'_>| {
            self.keeps_lines(pair)
                && (!regroups || pair.old.pass.is_some() || self.is_discounted_by_code(pair.old))
        };
        let repriced: Vec<Pair<'_>> = pairs.iter().copied().filter(|pair| !is_kept(pair)).collect();
        let mut pricing = self.price_basket(&repriced)?;
        let basket_lines = std::mem::take(&mut pricing.lines);
        let mut position = 0;
        for (index, pair) in (0..=u8::MAX).zip(pairs) {
            let mut lines: Vec<OrderLine> = Vec::new();
            if is_kept(pair) {
                lines.extend(pair.old.lines.iter().map(|line| self.at_new_rate(line)));
            } else {
                lines.extend(basket_lines.iter().filter(|line| line.ticket() == Some(position)).cloned());
                position += 1;
                if let Some(pass) = pair.old.pass {
                    pass.reprice(&mut lines[0]);
                }
                let reduced = total(&lines) - pair.old.reduction;
                waive(&mut lines, reduced, |_line| false);
                let before = &pair.old.lines[0];
                if pair.similarity == Similarity::SameValue
                    && !regroups
                    && before.amount() < lines[0].amount()
                {
                    lines[0] = self.at_new_rate(before);
                }
                self.keep_nonrefundable_fees(pair.old, &mut lines);
            }
            pricing.lines.extend(lines.into_iter().map(|line| renumber(line, index)));
        }
        if self.exchange.by == Actor::Buyer && basket_lines.iter().any(|line| line.kind == LineKind::OrderFee)
        {
            let fees = self.missing_order_fees(without_fees(&pricing));
            pricing.lines.extend(fees);
        }
        pricing.forbids_partial_returns |= self.entitlements.group != GroupPart::NoGroup && !regroups;
        Ok(pricing)
    }

    /// Returns the order fees that a direct purchase would have cost more, for new tickets that cost `price`.
    fn missing_order_fees(&self, price: i64) -> Vec<OrderLine> {
        let base = price + self.entitlements.other_tickets;
        let mut fees = self.exchange.terms.price_list().order_fees(base, self.exchange.kind);
        let missing = total(&fees) - self.entitlements.order_fees;
        // The fixed fees are likely to be paid already, so the others come last.
        let rules = &self.exchange.terms.rules().fees;
        waive(&mut fees, missing, |line| {
            rules.iter().any(|fee| self.source.steps.is_rule_of(fee, line) && fee.percent.0 > 0)
        });
        let unpaid = fees.into_iter().filter(|fee| fee.amount() > 0);
        unpaid.map(|fee| OrderLine { list_price: fee.amount(), discount: 0, ..fee }).collect()
    }

    /// Prices seats by the rules of the new performance. The code takes no second use.
    fn price_basket(&self, pairs: &[Pair<'_>]) -> Result<Pricing, PricingRefusal> {
        let terms = self.exchange.terms;
        let code = self.code();
        let effect = code.and_then(|code| code.definition.as_ref()?.discount(terms).ok());
        let at_ms = self.exchange.now_ms;
        let kind = self.exchange.kind;
        let basket = Basket { at_ms, kind, code: effect.as_ref(), ..Basket::default() };
        let inherit = |pair: &Pair<'_>| InheritedPrice {
            seat: pair.seat,
            list_price: (pair.similarity == Similarity::Reseating).then_some(pair.old.lines[0].list_price),
            code_discount: pair.old.code_discount,
        };
        let inherited: Vec<InheritedPrice> = pairs.iter().map(inherit).collect();
        let (pricing, discount) =
            terms.price_list().price_replacements(&inherited, &basket, code.map_or(0, |code| code.budget))?;
        let code = code.map(|code| Box::new(CodeUse { code: code.text.clone(), tickets: 0, discount }));
        Ok(Pricing { code, ..pricing })
    }

    /// Returns the purchase's code, if it carries over to a new ticket.
    fn code(&self) -> Option<&PurchaseCode> {
        let has_use = self.entitlements.tickets.iter().any(|ticket| ticket.code_discount.is_some());
        self.entitlements.code.as_ref().filter(|code| has_use && code.event == self.exchange.terms.event)
    }

    /// Replaces a new ticket's nonrefundable fees with the old ticket's, if those are higher.
    fn keep_nonrefundable_fees(&self, old: &OldTicket, lines: &mut Vec<OrderLine>) {
        let is_retained = |line: &&OrderLine| line.refund == LineRefund::Retained;
        let paid: Vec<OrderLine> =
            old.lines.iter().filter(is_retained).map(|fee| self.at_new_rate(fee)).collect();
        if self.has_full_refund() || total(&paid) <= total(lines.iter().filter(is_retained)) {
            return;
        }
        let is_paid = |line: &OrderLine| {
            is_retained(&line)
                || paid.iter().any(|fee| fee.name == line.name && fee.amount() >= line.amount())
        };
        lines.retain(|line| matches!(line.kind, LineKind::Ticket(_)) || !is_paid(line));
        lines.extend(paid);
    }

    /// Copies an old line. If it has the tickets' tax rate, it gets that of the new performance and keeps its amount.
    fn at_new_rate(&self, line: &OrderLine) -> OrderLine {
        let rules = [self.source.terms.rules(), self.exchange.terms.rules()];
        let own_rate = rules.into_iter().find_map(|rules| match &line.kind {
            LineKind::Ticket(_) | LineKind::Donation => None,
            LineKind::TicketFee(_) | LineKind::OrderFee => {
                rules.fees.iter().find(|fee| self.source.steps.is_rule_of(fee, line)).map(|fee| fee.tax_rate)
            }
            LineKind::AddOn { key, .. } => {
                rules.add_ons.iter().find(|add_on| add_on.key == *key).map(|add_on| add_on.tax_rate)
            }
        });
        let old_rate = self.source.order.pricing.as_ref().and_then(|pricing| pricing.tax).map(|tax| tax.rate);
        let new_rate = self.exchange.terms.rules().tax.map(|tax| tax.rate);
        let follows_tickets =
            line.kind != LineKind::Donation && own_rate.flatten().is_none() && line.tax_rate == old_rate;
        let mut copy = line.clone();
        if follows_tickets && new_rate != old_rate {
            copy.tax_rate = new_rate;
            set_amount(&mut copy, line.amount());
        }
        copy
    }

    /// Returns the part of `surplus` that the seller keeps. If it is too small, the new fees that are always refunded
    /// fall under the refund policy, because money that was not refundable pays for them.
    fn apply_refund_policy(&self, lines: &mut [OrderLine], surplus: i64) -> i64 {
        if !self.follows_refund_policy() {
            return 0;
        }
        let order = &self.source.order;
        let retained = |line: &OrderLine| self.retained_by_policy(line);
        let old = self.entitlements.tickets.iter().flat_map(|ticket| &ticket.lines);
        let before: i64 = old.chain(&self.entitlements.extras).map(retained).sum();
        let shortfall = |lines: &[OrderLine]| (before - lines.iter().map(retained).sum::<i64>()).max(0);
        if shortfall(lines) > surplus {
            for line in &mut *lines {
                if line.kind != LineKind::Donation && line.refund == LineRefund::Refunded {
                    line.refund = LineRefund::ByPolicy;
                }
            }
        }
        // Rounding the refund up would pay the buyer for each exchange.
        let step = order.currency.price_step();
        surplus - (surplus - shortfall(lines)).max(0) / step * step
    }

    fn fee_for_ended_add_ons(&self) -> i64 {
        if !self.follows_refund_policy() {
            return 0;
        }
        let fee: i64 = self.entitlements.ended_add_ons.iter().map(|line| self.retained_by_policy(line)).sum();
        fee - fee % self.source.order.currency.price_step()
    }

    fn retained_by_policy(&self, line: &OrderLine) -> i64 {
        match line.refund {
            LineRefund::ByPolicy => {
                line.amount() - self.source.order.refund_for_price(line.amount(), self.exchange.now_ms)
            }
            LineRefund::Refunded => 0,
            LineRefund::Retained => line.amount(),
        }
    }

    fn follows_refund_policy(&self) -> bool {
        self.exchange.by == Actor::Buyer && !self.has_full_refund()
    }

    /// Returns whether a rescheduling lets the buyer get everything back.
    const fn has_full_refund(&self) -> bool {
        self.exchange.now_ms < self.source.order.whole_until_ms
    }
}

/// Lowers the total toward `target`, but no ticket below the one that it replaces. Otherwise one ticket could get the
/// whole discount, and canceling the others would refund its price too.
fn waive_increases(lines: &mut [OrderLine], pairs: &[Pair<'_>], target: i64) {
    let mut excess = total(&*lines) - target;
    for (own, pair) in lines.chunk_by_mut(|first, second| first.ticket() == second.ticket()).zip(pairs) {
        let price = total(&*own);
        let waived = excess.min(price - total(&pair.old.lines)).max(0);
        waive(own, price - waived, |_line| false);
        excess -= waived;
    }
}

/// Moves any waiver or reduction that cuts into the value of a visit to the ticket's fees. Otherwise a part of the
/// visit would be refunded as money.
fn keep_visits_whole(lines: &mut [OrderLine], pairs: &[Pair<'_>]) {
    for (own, pair) in lines.chunk_by_mut(|first, second| first.ticket() == second.ticket()).zip(pairs) {
        if let Some(pass) = pair.old.pass.filter(|pass| own[0].amount() < pass.visit_value) {
            let fees = total(&*own) - pass.visit_value;
            set_amount(&mut own[0], pass.visit_value);
            waive(&mut own[1..], fees, |_line| false);
        }
    }
}

fn without_fees(pricing: &Pricing) -> i64 {
    total(pricing.lines.iter().filter(|line| matches!(line.kind, LineKind::Ticket(_))))
}

fn total<'l>(lines: impl IntoIterator<Item = &'l OrderLine>) -> i64 {
    lines.into_iter().map(OrderLine::amount).sum()
}

impl Fee {
    pub(crate) fn is_rule_of(&self, line: &OrderLine) -> bool {
        self.name == line.name && (self.scope == FeeScope::Order) == (line.kind == LineKind::OrderFee)
    }
}
