//! Compares orders with their [quotes](super::quotes), and checks that no later change undercuts those prices.

use marquee_ledger::exchanges::Replacement;
use marquee_ledger::pricing::{LineKind, OrderLine, Pricing};
use marquee_ledger::{Order, OrderId};

use super::books::OrderBooks;
use super::oracle::Invariant;
use super::quotes::quote_key;
use super::rounding::apportion;
use super::steps::codes::code_use;
use super::world::World;

/// The model's price for a sale or exchange.
#[derive(Clone)]
pub(crate) struct Quote {
    pub(super) pricing: Pricing,
    pub(super) offers: Vec<TicketOffer>,
    /// Whether it predates feature level 15.
    pub(super) is_older: bool,
    /// The price, credit, refund and fee of the replaced tickets, in an exchange that predates feature level 15.
    pub(super) older_settlement: Option<[i64; 4]>,
    pub(super) has_full_refund: bool,
    /// Whether the exchange takes the old order's fees and add-ons along.
    pub(super) moves_extras: bool,
    /// Whether a history has had the order.
    pub(super) is_ordered: bool,
}

/// A ticket's price without fees. Amounts include tax.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct TicketOffer {
    pub(super) list: i64,
    /// The price after discounts and before reductions.
    pub(super) price: i64,
    /// The reductions of the tickets that this one replaced.
    pub(super) inherited: i64,
    /// If the ticket has a use of a code, the highest discount that it has had.
    pub(super) code_discount: Option<i64>,
    /// Whether the price depends on the buyer keeping the whole group.
    pub(super) needs_group: bool,
    /// Whether an exchange priced the ticket again. Otherwise it has the price and conditions of the replaced one.
    pub(super) is_repriced: bool,
    /// The discount that is withheld if the buyer cancels another order of the group.
    pub(super) group_discount: i64,
    /// The index of the replaced ticket.
    pub(super) origin: usize,
}

impl Quote {
    pub(super) fn of_sale(pricing: Pricing, is_older: bool) -> Self {
        let tickets = pricing.lines.iter().filter(|line| matches!(line.kind, LineKind::Ticket(_)));
        let offer = |line: &OrderLine| TicketOffer {
            list: line.list_price,
            price: line.amount(),
            code_discount: pricing.code.as_ref().and_then(|taken| match line.name == taken.code {
                true => Some(line.discount),
                false => (taken.tickets as usize == tickets.clone().count()).then_some(0),
            }),
            needs_group: line.name == "Group" && pricing.forbids_partial_returns,
            group_discount: if line.name == "Group" { line.discount } else { 0 },
            ..TicketOffer::default()
        };
        Self {
            offers: tickets.clone().map(offer).collect(),
            pricing,
            is_older,
            older_settlement: None,
            has_full_refund: false,
            moves_extras: false,
            is_ordered: false,
        }
    }
}

impl World {
    pub(super) fn has_older_prices(&self, order: &Order) -> bool {
        self.quotes[&order.id].is_older
    }

    /// Checks a new order's lines and refund terms. A recovered order has the lines of the history that priced it.
    pub(super) fn check_prices(&mut self, order: &Order) -> Vec<TicketOffer> {
        let key = quote_key(order.performance, order.tickets[0].place);
        let quote = self.quotes.entry(order.id).or_insert_with(|| self.shop.quotes[&key].1.clone()).clone();
        let offers = if quote.is_ordered { quote.offers } else { self.accept_quote(order) };
        let is_quoted = match order.pricing.as_deref() {
            // The gateway does not store the time of plain lines.
            Some(pricing) => {
                *pricing == Pricing { priced_at_ms: pricing.priced_at_ms, ..quote.pricing.clone() }
            }
            None => order.tickets.iter().map(|ticket| ticket.place.price).eq(quote
                .pricing
                .lines
                .iter()
                .map(OrderLine::amount)),
        };
        let pairs = order
            .replacement()
            .filter(|_replacement| !quote.is_older)
            .map(|replacement| &replacement.tickets);
        let is_paired = pairs
            .into_iter()
            .flatten()
            .zip(&offers)
            .all(|(old, offer)| usize::from(old.index) == offer.origin);
        let older = order.replacement().filter(|_replacement| quote.is_older);
        let settlement = older.map(|older| [older.price, older.credit, older.refund, older.fee]);
        self.require(
            is_quoted && is_paired && settlement == quote.older_settlement,
            Invariant::BuyerPaysOfferedPrice,
            &(order.id, &order.pricing, quote.pricing, settlement, quote.older_settlement),
        );
        offers
    }

    fn accept_quote(&mut self, order: &Order) -> Vec<TicketOffer> {
        let old = order.replacement().map(|replacement| &self.books.orders[&replacement.order]);
        let share = self.terms_of(order.performance).refund.share_basis_points;
        let inherited = old.map(|old| &old.order).filter(|old| old.has_online_terms());
        let share = inherited.map_or(share, |old| share.min(old.refund_policy.share_basis_points));
        let quote = self.quotes.get_mut(&order.id).unwrap();
        quote.is_ordered = true;
        if quote.is_older {
            quote.offers = older_offers(order, old);
        }
        let has_terms = !order.has_online_terms() || order.refund_policy.share_basis_points == share;
        self.require(has_terms, Invariant::RefundFollowsPolicy, &(order.id, order.refund_policy, share));
        self.quotes[&order.id].offers.clone()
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
        let holds = paid + reduced >= offered;
        self.require(holds, Invariant::BuyerPaysOfferedPrice, &(first, paid, reduced, valid));
    }

    /// Passes reductions on in an exchange that the frozen rules priced. The new tickets get those that both the
    /// quote and the `old` order have.
    pub(super) fn inherit_reductions(&mut self, old: &OrderBooks, new: OrderId) {
        let step = self.terms.currency.price_step();
        let books = self.books.orders.get_mut(&new).unwrap();
        let quote = books.order.replacement().unwrap();
        let reduced = quote.tickets.iter().map(|ticket| old.ticket_amounts(ticket.index.into()));
        let reduced: Vec<i64> = reduced.map(|[price, open]| price - open).collect();
        let quoted = apportion(quote.price - quote.credit - quote.refund - quote.fee, &reduced, step);
        for (index, share) in quoted.into_iter().enumerate() {
            let offer = &mut books.tickets[index];
            let line = ticket_lines(&books.order)[index];
            offer.inherited = old.tickets[usize::from(quote.tickets[index].index)].inherited + share;
            if line.name == "Group" || offer.group_discount > 0 {
                offer.group_discount = (line.discount - offer.inherited).max(0);
            }
            if has_code_name(&line.name) {
                let earlier = old.tickets[offer.origin].code_discount;
                offer.code_discount = earlier.max(Some((line.discount - offer.inherited).max(0)));
            }
        }
    }

    /// Passes on a waiver that the replaced tickets got after their exchange was priced.
    pub(super) fn inherit_waiver(&mut self, new: OrderId) {
        let old = self.books.orders[&new].order.replacement().unwrap().order;
        let replaced = self.books.orders[&old].tickets.clone();
        for offer in &mut self.books.orders.get_mut(&new).unwrap().tickets {
            offer.needs_group &= offer.is_repriced || replaced[offer.origin].needs_group;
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

fn has_code_name(name: &str) -> bool {
    !["", "Tier", "Group"].contains(&name)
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
        let origin = origin.or_else(|| unpaired.next()).unwrap_or(0);
        let name = name(order, index);
        let [list, price] = ticket_lines(order)
            .get(index)
            .map_or([order.tickets[index].place.price; 2], |line| [line.list_price, line.amount()]);
        let has_code = has_code_name(&name);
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
