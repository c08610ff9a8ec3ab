//! The money and discounts that replaced tickets bring into an exchange.

use super::ReplacedTicket;
use super::source::{ExchangeSource, ExchangeTarget};
use crate::catalog::terms::Terms;
use crate::gift_cards::{Card, PassTerms};
use crate::ids::EventId;
use crate::legacy::Steps;
use crate::money::{Item, Line, OrderAccount, PurchaseState};
use crate::orders::order::Order;
use crate::pricing::promo_codes::{PromoCode, code_key, event_scope, find_code};
use crate::pricing::{LineKind, LineRefund, OrderLine};
use crate::store::error::FatalError;
use crate::store::rows::OfficeRows;

pub(super) struct Entitlements {
    pub(super) tickets: Vec<OldTicket>,
    /// The order fees and add-ons that move to the new order, at their open amounts.
    pub(super) extras: Vec<OrderLine>,
    /// The add-ons that end instead, because the new performance does not offer them.
    pub(super) ended_add_ons: Vec<OrderLine>,
    /// The price of all lines that the exchange reverses.
    pub(super) price: i64,
    /// The part of `price` that no reduction has returned.
    pub(super) open: i64,
    /// The order fees that the purchase was charged, before any reduction or waiver.
    pub(super) order_fees: i64,
    /// The open amount of the purchase's other valid tickets, without fees.
    pub(super) other_tickets: i64,
    pub(super) code: Option<PurchaseCode>,
    pub(super) group: GroupPart,
    /// See [`PurchaseState::is_stored`].
    pub(super) is_stored: bool,
}

pub(super) struct OldTicket {
    pub(super) state: ReplacedTicket,
    /// The ticket's line, followed by its fees, at their open amounts.
    pub(super) lines: Vec<OrderLine>,
    /// The reductions of this ticket and of those that it replaced.
    pub(super) reduction: i64,
    /// If the ticket has a use of the purchase's code, the discount that the code's budget has already paid for.
    pub(super) code_discount: Option<i64>,
    /// The pass that paid for the ticket.
    pub(super) pass: Option<PassTerms>,
}

/// The promo code that the tickets were bought with. An exchange cannot enter another one.
pub(super) struct PurchaseCode {
    pub(super) text: String,
    pub(super) event: EventId,
    /// `None` if the code was deleted.
    pub(super) definition: Option<PromoCode>,
    /// The further discount that the code can grant. It is 0 for an inactive code.
    pub(super) budget: i64,
}

/// The replaced tickets' part of a group that forbids partial returns.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum GroupPart {
    NoGroup,
    Partial,
    Whole,
}

impl Entitlements {
    pub(super) fn read(
        source: &ExchangeSource,
        state: &PurchaseState,
        target: ExchangeTarget<'_>,
        rows: Option<&impl OfficeRows>,
    ) -> Result<Self, FatalError> {
        let order = &source.order;
        let indices = source.indices();
        let missing = || FatalError::contradiction(format!("the purchase of {} lacks its lines", order.id));
        let account = state.purchase.account(order.id).ok_or_else(missing)?;
        let position = state.orders.iter().position(|other| other.id == order.id).ok_or_else(missing)?;
        let mut reversed = source.steps.exchanged_lines(state, position, &indices, target.performance);
        source.steps.leave_donation(state, &mut reversed, target.quoted);
        let open_lines = |ticket: Option<u8>| -> Vec<OrderLine> {
            let own = reversed.iter().filter(|id| state.line(**id).ticket == ticket);
            own.map(|id| open_line(state.orders[id.0].lines().get(id.1), state.line(*id))).collect()
        };
        let (ended_add_ons, extras): (Vec<OrderLine>, Vec<OrderLine>) =
            open_lines(None).into_iter().partition(|line| {
                target.performance != order.performance && source.steps.lacks_add_on(target.terms, line)
            });
        let discounts = code_discounts(state, order, source.steps);
        let describe = |ticket: &ReplacedTicket| OldTicket {
            state: *ticket,
            lines: open_lines(Some(ticket.index)),
            reduction: account.sum_for_ticket(ticket.index, |line| line.inherited + line.reduced.gross()),
            code_discount: discounts.get(usize::from(ticket.index)).copied().flatten(),
            pass: None,
        };
        let mut tickets: Vec<OldTicket> = source.tickets.iter().map(describe).collect();
        for ticket in &mut tickets {
            if let Some((payment, rows)) =
                state.purchase.pass_payment(order.id.ticket(ticket.state.index)).zip(rows)
            {
                let card: Option<Card> = rows.one(order.performance.office().0, payment.card.0)?;
                // The placeholder for a card that a restore lost has no terms.
                ticket.pass = card
                    .and_then(|card| card.pass)
                    .or_else(|| Some(PassTerms::new(payment.visit_value(), 1)));
            }
        }
        if tickets.iter().any(|ticket| ticket.lines.is_empty()) {
            return Err(missing());
        }
        let replaced: i64 = tickets.iter().map(|ticket| ticket.lines[0].amount()).sum();
        Ok(Self {
            tickets,
            order_fees: sum_sold(state, order, Item::OrderFee, |line| line.list_price),
            other_tickets: sum_sold(state, order, Item::Ticket, OrderLine::amount) - replaced,
            extras,
            ended_add_ons,
            price: reversed.iter().map(|id| state.line(*id).price.gross()).sum(),
            open: reversed.iter().map(|id| state.line(*id).open().gross()).sum(),
            code: rows.map(|rows| PurchaseCode::read(state, order, rows)).transpose()?.flatten(),
            is_stored: state.is_stored,
            group: group_part(state, order, indices.len()),
        })
    }
}

impl Terms {
    /// Returns whether `line` is an add-on that the performance does not offer.
    pub(crate) fn lacks_add_on(&self, line: &OrderLine) -> bool {
        line.add_on()
            .is_some_and(|(key, _units)| self.rules().add_ons.iter().all(|offered| offered.key != key))
    }
}

impl PurchaseCode {
    fn read(
        state: &PurchaseState,
        order: &Order,
        rows: &impl OfficeRows,
    ) -> Result<Option<Self>, FatalError> {
        let Some(text) = state.code(order).map(|taken| taken.code.clone()) else { return Ok(None) };
        let venue = order.performance.partition();
        let event = state.origin(order).event;
        let definition = find_code(rows, venue, event, &text)?;
        let usage = rows.one(event_scope(venue, event), code_key(&text))?.unwrap_or_default();
        let active = definition.as_ref().filter(|code| code.applies_at(venue));
        let budget = active.map_or(0, |code| code.allowance(usage, None).budget);
        Ok(Some(Self { text, event, definition, budget }))
    }
}

impl PurchaseState {
    /// Returns how far the exchange `order` raised the code's discount on each of its tickets.
    pub(crate) fn code_discount_growth(&self, order: &Order, steps: Steps) -> Vec<i64> {
        let Some(old) = self.predecessor(order) else { return Vec::new() };
        let earlier = code_discounts(self, old, steps);
        let growth = |(discount, origin): (Option<i64>, u8)| {
            discount.unwrap_or(0) - earlier.get(usize::from(origin)).copied().flatten().unwrap_or(0)
        };
        code_discounts(self, order, steps).into_iter().zip(order.ticket_origins(old)).map(growth).collect()
    }

    /// Lowers the `growth` of each ticket's discount to its part of the budget that the exchange `order` took. A line does
    /// not record how much of its discount was waived, so the parts are proportional.
    pub(crate) fn exclude_waivers(&self, order: &Order, growth: &mut [i64]) {
        let taken = order.pricing.as_ref().and_then(|pricing| pricing.code.as_deref());
        let (Some(taken), Some(old)) = (taken, self.predecessor(order)) else { return };
        let list_price = |order: &Order, ticket: u8| order.ticket_line(ticket).map(|line| line.list_price);
        for ((ticket, origin), amount) in (0..=u8::MAX).zip(order.ticket_origins(old)).zip(growth.iter_mut())
        {
            // A ticket that keeps its price carries an earlier waiver along, and takes no budget.
            if list_price(order, ticket) == list_price(old, origin)
                && named_discount(self, order, ticket) <= named_discount(self, old, origin)
            {
                *amount = 0;
            }
        }
        let step = order.currency.price_step();
        let mut budget = taken.discount.max(0);
        let mut total: i64 = growth.iter().sum();
        for amount in growth {
            if total > budget {
                // The cast is safe: the quotient is at most `amount`.
                let part = (i128::from(*amount) * i128::from(budget) / i128::from(total)) as i64;
                total -= std::mem::replace(amount, part / step * step);
                budget -= *amount;
            }
        }
    }
}

impl Order {
    /// Returns the ticket of `old` that each of this order's tickets replaced, for tracing a code's uses. An exchange
    /// from before feature level 15 names no code and recorded no pairs, so equal discounts are paired first.
    pub(crate) fn ticket_origins(&self, old: &Self) -> Vec<u8> {
        let replaced = self.replacement().into_iter().flat_map(|replacement| &replacement.tickets);
        let mut unpaired: Vec<u8> = replaced.map(|ticket| ticket.index).collect();
        if self.pricing.as_ref().is_some_and(|pricing| pricing.code.is_some()) {
            return unpaired;
        }
        let pair = |index: u8| {
            let name = self.discount_name(index);
            let position = unpaired.iter().position(|other| old.discount_name(*other) == name)?;
            Some(unpaired.remove(position))
        };
        let paired: Vec<Option<u8>> = (0..=u8::MAX).take(self.tickets.len()).map(pair).collect();
        let mut rest = unpaired.into_iter();
        paired.into_iter().filter_map(|origin| origin.or_else(|| rest.next())).collect()
    }

    fn ticket_line(&self, ticket: u8) -> Option<&OrderLine> {
        self.lines().iter().find(|line| line.kind == LineKind::Ticket(ticket))
    }

    fn discount_name(&self, ticket: u8) -> &str {
        self.ticket_line(ticket).map_or("", |line| &line.name)
    }
}

/// Sums the sold lines of `item` that count toward the order fees of `exchanged`.
fn sum_sold(state: &PurchaseState, exchanged: &Order, item: Item, amount: fn(&OrderLine) -> i64) -> i64 {
    let of_order = |(order, account): (&Order, &OrderAccount)| -> i64 {
        let counts = |line: &Line| line.is_shared || state.share_fees(exchanged, order);
        let sold = account
            .lines
            .iter()
            .enumerate()
            .filter(|(_index, line)| line.is_sold && line.item == item && counts(line));
        sold.map(|(index, line)| amount(&open_line(order.lines().get(index), line))).sum()
    };
    state.orders.iter().zip(&state.purchase.accounts).map(of_order).sum()
}

/// Turns a line's reductions into a discount. `ordered` is `None` for a ticket from before feature level 12.
fn open_line(ordered: Option<&OrderLine>, line: &Line) -> OrderLine {
    let open = line.open();
    let list_price = ordered.map_or(line.price.gross(), |ordered| ordered.list_price);
    OrderLine {
        kind: ordered.map_or(LineKind::Ticket(0), |ordered| ordered.kind.clone()),
        name: ordered.map(|ordered| ordered.name.clone()).unwrap_or_default(),
        list_price,
        discount: list_price - open.gross(),
        net: open.net,
        tax: open.tax,
        tax_rate: ordered.and_then(|ordered| ordered.tax_rate),
        refund: ordered.map_or(LineRefund::ByPolicy, |ordered| ordered.refund),
    }
}

/// Returns, for each ticket of `order`, the highest discount that the code gave it or its predecessors. It is `None` if
/// the first of them had no use.
fn code_discounts(state: &PurchaseState, order: &Order, steps: Steps) -> Vec<Option<i64>> {
    let Some(taken) = state.code(order) else { return Vec::new() };
    let own = (0..=u8::MAX).take(order.tickets.len()).map(|ticket| named_discount(state, order, ticket));
    let Some(old) = state.predecessor(order) else {
        // A use for access or fees may have the name of a tier instead.
        let unnamed = (taken.tickets as usize == order.tickets.len()).then_some(0);
        return own.map(|discount| discount.or(unnamed)).collect();
    };
    let earlier = code_discounts(state, old, steps);
    let mut inherited = Vec::new();
    let mut growth = Vec::new();
    for (discount, origin) in own.zip(order.ticket_origins(old)) {
        let counted = earlier.get(usize::from(origin)).copied().flatten();
        growth.push(counted.map_or(0, |counted| counted.max(discount.unwrap_or(0)) - counted));
        inherited.push(counted);
    }
    steps.exclude_waivers(state, order, &mut growth);
    inherited.into_iter().zip(growth).map(|(counted, growth)| Some(counted? + growth)).collect()
}

/// Returns the discount of a ticket whose line names the purchase's code. It includes waived differences, but no
/// inherited reductions.
fn named_discount(state: &PurchaseState, order: &Order, ticket: u8) -> Option<i64> {
    let taken = state.code(order)?;
    let named = order.ticket_line(ticket).filter(|line| line.name == taken.code)?;
    Some(named.discount - state.purchase.account(order.id)?.sum_for_ticket(ticket, |line| line.inherited))
}

fn group_part(state: &PurchaseState, order: &Order, exchanged: usize) -> GroupPart {
    let group = state.group_of(order);
    let lines = || group.iter().flat_map(|index| &state.purchase.accounts[*index].lines);
    let valid = lines().filter(|line| line.is_sold && line.item == Item::Ticket).count();
    if group.is_empty() {
        GroupPart::NoGroup
    } else if valid == exchanged && lines().all(|line| line.withheld == 0) {
        GroupPart::Whole
    } else {
        GroupPart::Partial
    }
}
