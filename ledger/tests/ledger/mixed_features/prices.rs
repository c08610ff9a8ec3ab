//! The price that the seller's rules and staff offer for each ticket, from feature level 15 on.
//!
//! A line's name claims a discount. The model checks that the ticket is entitled to it, and computes the amount itself.

use marquee_ledger::exchange::Replacement;
use marquee_ledger::pricing::{GroupDiscount, LineKind, OrderLine, TierEnd};
use marquee_ledger::terms::Terms;
use marquee_ledger::{Order, OrderId};

use super::books::OrderBooks;
use super::checkout::TIER_DISCOUNT;
use super::codes::{CODE_DISCOUNT, code_use};
use super::fees::{has_order_fee, has_ticket_fee};
use super::oracle::Invariant;
use super::world::World;
use crate::fixture::sandbox_payment;

/// 100 % in millionths.
pub(super) const WHOLE: i64 = 1_000_000;

/// The choices and circumstances of a sale or exchange that its order does not show.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct PriceRequest {
    pub(super) is_comp: bool,
    pub(super) waives_difference: bool,
    pub(super) has_full_refund: bool,
    /// The unused part of the code `BUDGET`.
    pub(super) budget: i64,
}

/// A ticket's price without fees. Amounts include tax.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct TicketOffer {
    list: i64,
    /// The price after discounts and before reductions.
    pub(super) price: i64,
    /// The reductions of the tickets that this one replaced.
    pub(super) inherited: i64,
    /// If the ticket has a use of a code, the highest discount that it has had.
    pub(super) code_discount: Option<i64>,
    /// Whether the price depends on the buyer keeping the whole group.
    pub(super) needs_group: bool,
    /// The discount that is withheld if the buyer cancels another order of the group.
    pub(super) group_discount: i64,
    /// The index of the replaced ticket.
    pub(super) origin: usize,
}

impl World {
    /// Records the request that the next command prices. No two requests have the same time.
    pub(super) fn request_price(&mut self, request: PriceRequest) {
        self.price_requests
            .insert(self.ledger.now_ms, PriceRequest { budget: self.unused_budget(), ..request });
    }

    pub(super) fn price_request(&self, order: &Order) -> PriceRequest {
        // A waiting party's offer can have the time of another request.
        let is_web_sale = order.replacement().is_none() && order.choice.gateway == sandbox_payment().gateway;
        self.price_requests
            .get(&self.priced_at_ms(order))
            .copied()
            .filter(|_request| !is_web_sale)
            .unwrap_or_default()
    }

    pub(super) fn has_older_prices(&self, order: &Order) -> bool {
        self.priced_at_ms(order) < self.upgraded_at_ms
    }

    fn priced_at_ms(&self, order: &Order) -> u64 {
        if self.counters.is_branch_order(order.id) {
            return self.purchases[self.index_of(order.id)].placed_at_ms;
        }
        order.pricing.as_ref().map_or(0, |pricing| pricing.priced_at_ms)
    }

    /// Checks a new order's prices and refund terms. A recovered order has those of the history that priced it.
    pub(super) fn check_prices(&mut self, order: &Order) -> Vec<TicketOffer> {
        if let Some(offers) = self.offers.get(&order.id) {
            return offers.clone();
        }
        let old = order.replacement().map(|replacement| &self.books.orders[&replacement.order]);
        let share = self.terms_of(order.performance).refund.share_basis_points;
        let inherited = old.map(|old| &old.order).filter(|old| old.has_online_terms());
        let share = inherited.map_or(share, |old| share.min(old.refund_policy.share_basis_points));
        let offers = match self.has_older_prices(order) {
            true => Ok(older_offers(order, old)),
            // A branch without sales rules reports no lines. `check_changed_order` compares the total with the price list.
            false if order.pricing.is_none() => Ok(older_offers(order, old)),
            false => self.offer_tickets(order, old, false).or_else(|separate| {
                self.offer_tickets(order, old, true).map_err(|together| [separate, together])
            }),
        };
        let has_terms = !order.has_online_terms() || order.refund_policy.share_basis_points == share;
        self.require(has_terms, Invariant::RefundFollowsPolicy, &(order.id, order.refund_policy, share));
        self.require(offers.is_ok(), Invariant::BuyerPaysOfferedPrice, &(order.id, &offers, order.lines()));
        let offers = offers.unwrap_or_else(|[separate, _together]| separate);
        self.offers.insert(order.id, offers.clone());
        offers
    }

    /// Prices an order's tickets, and fails if its lines differ. With `regroups`, equal seats give up their prices to form
    /// a group with the others.
    fn offer_tickets(
        &self,
        order: &Order,
        old: Option<&OrderBooks>,
        regroups: bool,
    ) -> Result<Vec<TicketOffer>, Vec<TicketOffer>> {
        let (lines, request) = (ticket_lines(order), self.price_request(order));
        let terms = match self.counters.is_branch_order(order.id) {
            true => &self.allotted_terms,
            false => self.terms_of(order.performance),
        };
        let (code, rounding) = (code_use(order).map(|taken| &taken.code), self.price_rounding());
        let mut budget = if code.is_some_and(|code| code == "BUDGET") { request.budget } else { WHOLE };
        let (mut offers, mut repriced, mut undiscounted, mut is_right) =
            (Vec::new(), Vec::new(), Vec::new(), true);
        for (index, line) in lines.iter().enumerate() {
            let (list, has_code) = (self.list_price(terms, order, index), code == Some(&line.name));
            // A branch without sales rules reports only the paid price, so its comp has no list price.
            let is_unlisted =
                request.is_comp && terms.rules.is_none() && self.counters.is_branch_order(order.id);
            let list = if is_unlisted { 0 } else { list };
            let mut offer = TicketOffer { list, ..TicketOffer::default() };
            if let Some((old, replacement)) = old.zip(order.replacement()) {
                let origin = usize::from(replacement.tickets[index].index);
                let (before, [price, open]) = (old.tickets[origin], old.ticket_amounts(origin));
                let (seat, old_seat) = (order.tickets[index].place, old.order.tickets[origin].place);
                let is_same_type = seat.concession == old_seat.concession;
                if is_same_type
                    && (order.performance, seat.category) == (old.order.performance, old_seat.category)
                {
                    offer.list = before.list;
                }
                (offer.origin, offer.inherited) = (origin, before.inherited + price - open);
                offer.code_discount = before.code_discount;
                let old_name = ticket_lines(&old.order).get(origin).map(|line| &line.name);
                if is_same_type && offer.list == before.list && (!regroups || (has_code && old_name == code))
                {
                    is_right &= seat.price == open
                        && (line.name == "Group") == old_name.is_some_and(|name| name == "Group");
                    offers.push(TicketOffer { origin, inherited: offer.inherited, ..before });
                    continue;
                }
            } else if has_code || code_use(order).is_some_and(|taken| taken.tickets as usize == lines.len()) {
                offer.code_discount = Some(0);
            }
            is_right &= (line.list_price - offer.list).abs() <= if regroups { rounding } else { 0 };
            (offer.list, offer.price) = (line.list_price, if request.is_comp { 0 } else { line.list_price });
            if let Some(counted) = offer.code_discount.filter(|_use| has_code) {
                let full = offer.price * i64::from(CODE_DISCOUNT.0) / WHOLE;
                let discount = if old.is_some() { full.min(counted + budget) } else { full };
                budget -= (discount - counted).max(0);
                offer.price -= discount;
            } else if !request.is_comp {
                undiscounted.push(index);
            }
            repriced.push(index);
            offers.push(offer);
        }
        if let Some(rule) = terms.rules().group_discounts.first() {
            is_right &= discount_group(rule, &lines, &undiscounted, &mut offers);
        }
        let is_waived =
            request.waives_difference && order.replacement().is_some_and(|quote| quote.refund == 0);
        is_right &= !request.waives_difference || order.amount_due() == 0;
        is_right &= has_order_fee(terms, order, request);
        for index in repriced {
            let replaced = old.map(|old| (old, offers[index].origin));
            is_right &= has_ticket_fee(terms, order, request, index, &offers, replaced);
            let (offer, amount) = (&mut offers[index], lines[index].amount());
            let missing = (offer.price - offer.inherited).max(0) - amount;
            // A waiver makes the order cost what the old tickets did, and takes no ticket below the one that it replaces.
            if is_waived
                && missing > 0
                && order.tickets[index].place.price >= old.unwrap().ticket_amounts(offer.origin)[1]
            {
                (offer.price, offer.needs_group) = (offer.price - missing, false);
            } else {
                is_right &=
                    missing.abs() <= if [0, offer.list].contains(&offer.price) { 0 } else { rounding };
            }
        }
        for (offer, line) in offers.iter_mut().zip(lines) {
            let discount = (line.discount - offer.inherited).max(0);
            offer.group_discount = if line.name == "Group" { discount } else { 0 };
            if code == Some(&line.name) {
                offer.code_discount = offer.code_discount.max(Some(discount));
            }
        }
        if is_right { Ok(offers) } else { Err(offers) }
    }

    fn list_price(&self, terms: &Terms, order: &Order, ticket: usize) -> i64 {
        let (seat, step, at_ms) =
            (order.tickets[ticket].place, terms.currency.price_step(), self.priced_at_ms(order));
        let round = |millionths: i64| (millionths + WHOLE * step / 2) / (WHOLE * step) * step;
        let price = terms
            .prices
            .iter()
            .find(|price| (price.category, price.concession) == (seat.category, seat.concession));
        let is_early =
            terms.rules().tiers.iter().any(|tier| matches!(tier.ends, TierEnd::At(end_ms) if at_ms < end_ms));
        let net = round((price.unwrap().amount - if is_early { TIER_DISCOUNT } else { 0 }) * WHOLE);
        let added = order.pricing.as_ref().and_then(|pricing| pricing.tax).filter(|tax| !tax.is_included);
        round(net * (WHOLE + added.map_or(0, |tax| i64::from(tax.rate.0))))
    }

    /// Returns how far rounding a discount, its tax and its spread can move one ticket's price.
    const fn price_rounding(&self) -> i64 {
        2 * self.terms.currency.price_step()
    }

    /// Checks that the seller has the price of the valid tickets, less the `reduced` amount that staff granted. A buyer
    /// who broke a group up pays the list price for its remaining tickets.
    pub(super) fn check_lowest_price(&mut self, first: OrderId, reduced: i64) {
        let chain = || self.books.chain(first);
        let valid = chain()
            .flat_map(|books| books.order.valid_tickets().map(|(index, _ticket)| books.tickets[index]));
        let valid: Vec<TicketOffer> = valid.collect();
        let size = self.terms.rules().group_discounts.first().map_or(0, |rule| rule.min_tickets);
        let is_broken = valid.len() < usize::from(size);
        let offered: i64 = valid
            .iter()
            .map(|offer| if offer.needs_group && is_broken { offer.list } else { offer.price })
            .sum();
        let lines = chain().flat_map(|books| &books.lines).filter(|line| line.is_ticket || !line.is_sold);
        let paid: i64 = lines.map(|line| line.open.gross()).sum();
        let holds = paid + reduced + self.price_rounding() * valid.len() as i64 >= offered;
        self.require(holds, Invariant::BuyerPaysOfferedPrice, &(first, paid, reduced, valid));
    }

    /// Passes reductions on in an exchange that the frozen rules priced. The new tickets get those that both the
    /// quote and the `old` order have.
    pub(super) fn inherit_reductions(&mut self, old: &OrderBooks, new: OrderId) {
        let (step, books) = (self.terms.currency.price_step(), self.books.orders.get_mut(&new).unwrap());
        let quote = books.order.replacement().unwrap();
        let reduced = quote.tickets.iter().map(|ticket| old.ticket_amounts(ticket.index.into()));
        let reduced: Vec<i64> = reduced.map(|[price, open]| (price - open) / step).collect();
        let whole: i64 = reduced.iter().sum();
        let (quoted, whole) =
            (whole.min((quote.price - quote.credit - quote.refund - quote.fee) / step), whole.max(1));
        let spare = quoted - reduced.iter().map(|own| own * quoted / whole).sum::<i64>();
        let mut ranking = Vec::from_iter(0..reduced.len());
        ranking.sort_by_key(|index| -(reduced[*index] * quoted % whole));
        for (rank, index) in (0..).zip(ranking) {
            let (offer, line) = (&mut books.tickets[index], ticket_lines(&books.order)[index]);
            offer.inherited = old.tickets[usize::from(quote.tickets[index].index)].inherited
                + (reduced[index] * quoted / whole + i64::from(rank < spare)) * step;
            if line.name == "Group" || offer.group_discount > 0 {
                offer.group_discount = (line.discount - offer.inherited).max(0);
            }
        }
    }

    /// Lets a group's tickets keep their prices, because somebody other than the buyer has broken it up.
    pub(super) fn waive_group_condition(&mut self, first: OrderId) {
        let chain = self.books.orders.values_mut().filter(|books| books.order.purchase_id() == first);
        chain.flat_map(|books| &mut books.tickets).for_each(|offer| offer.needs_group = false);
    }
}

pub(super) fn ticket_lines(order: &Order) -> Vec<&OrderLine> {
    order.lines().iter().filter(|line| matches!(line.kind, LineKind::Ticket(_))).collect()
}

/// Spreads the discount over the `candidates` that claim it. Returns whether the right number of them does.
fn discount_group(
    rule: &GroupDiscount,
    lines: &[&OrderLine],
    candidates: &[usize],
    offers: &mut [TicketOffer],
) -> bool {
    let members: Vec<usize> =
        candidates.iter().copied().filter(|index| lines[*index].name == rule.name).collect();
    let total: i64 = members.iter().map(|index| offers[*index].list).sum();
    let (count, base) = match (usize::from(rule.min_tickets), rule.cheapest) {
        (size, _) if candidates.len() < size => (0, 0),
        (_, 0) => (candidates.len(), total),
        (size, _) => (size, candidates.iter().map(|index| offers[*index].list).min().unwrap()),
    };
    for index in &members {
        let offer = &mut offers[*index];
        offer.price -= base * i64::from(rule.percent.0) * offer.list / total / WHOLE;
        offer.needs_group = !rule.allows_partial_returns;
    }
    members.len() == count
}

/// Returns the prices that a buyer agreed to under the frozen rules, which paired tickets by their discount's name.
fn older_offers(order: &Order, old: Option<&OrderBooks>) -> Vec<TicketOffer> {
    let name = |order: &Order, index: usize| {
        ticket_lines(order).get(index).map(|line| line.name.clone()).unwrap_or_default()
    };
    let mut unpaired = order.replacement().map(Replacement::indices).unwrap_or_default();
    let pair = |index| {
        let old = &old?.order;
        Some(unpaired.remove(unpaired.iter().position(|other| name(old, *other) == name(order, index))?))
    };
    let paired: Vec<Option<usize>> = (0..order.tickets.len()).map(pair).collect();
    let mut unpaired = unpaired.into_iter();
    let offer = |(index, origin): (usize, Option<usize>)| {
        let (origin, name) = (origin.or_else(|| unpaired.next()).unwrap_or(0), name(order, index));
        let [list, price] = ticket_lines(order)
            .get(index)
            .map_or([order.tickets[index].place.price; 2], |line| [line.list_price, line.amount()]);
        let has_code = !["", "Tier", "Group"].contains(&name.as_str());
        let earlier =
            old.map_or_else(|| code_use(order).map(|_taken| 0), |old| old.tickets[origin].code_discount);
        TicketOffer {
            list,
            price,
            origin,
            code_discount: earlier.max(has_code.then_some(list - price)),
            group_discount: if has_code || name.is_empty() { 0 } else { list - price },
            ..TicketOffer::default()
        }
    };
    paired.into_iter().enumerate().map(offer).collect()
}
