//! The tiers and add-ons that one hold or order takes.
//!
//! A claim is derived once from the order lines. Orders from a branch, from a restore and from before the first limit
//! therefore count by the same rule as new ones.

use std::cmp::Reverse;

use marquee_schema::Stored;
use serde::Deserialize;

use super::{Stock, StockKind};
use crate::box_office::counter_pricing::at_configured_price;
use crate::catalog::terms::Terms;
use crate::command::PricedSeat;
use crate::money::{Item, read_account};
use crate::orders::order::{Order, TicketStatus};
use crate::pricing::{LineKind, OrderLine, Pricing, QuantityLimits, Tier};
use crate::store::error::FatalError;
use crate::store::rows::OfficeRows;

/// The share of a hold or order in its performance's counters.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 17, fields = 5)]
pub(crate) struct StockClaim {
    /// For each ticket, the index of its tier's counter.
    tiers: Vec<Option<u32>>,
    /// Counter indices and quantities.
    add_ons: Vec<(u32, u32)>,
    /// For each ticket, whether it is held or valid.
    pub(crate) live: Vec<bool>,
    pub(crate) is_sold: bool,
    /// Whether the add-ons stay sold without a valid ticket, because an exchange left the purchase with others.
    pub(crate) outlives_tickets: bool,
}

/// The input from which a claim is derived.
pub(crate) struct ClaimedSale<'s> {
    pub(crate) terms: &'s Terms,
    pub(crate) seats: &'s [PricedSeat],
    pub(crate) pricing: &'s Pricing,
    pub(crate) is_exchange: bool,
    /// In an exchange within the performance, the seat that each new one replaces. Otherwise empty.
    pub(crate) replaced_seats: &'s [PricedSeat],
    /// The claim that the sale replaces. In an exchange, its tickets are in the order of `replaced_seats`.
    pub(crate) replaced: Option<&'s StockClaim>,
}

impl StockClaim {
    /// Returns counter indices with the number of units that count.
    pub(crate) fn units(&self) -> impl Iterator<Item = (u32, u32)> {
        let tickets = self.tiers.iter().zip(&self.live).filter_map(|(tier, live)| tier.filter(|_tier| *live));
        let has_add_ons = self.outlives_tickets || self.live.contains(&true);
        let add_ons = if has_add_ons { self.add_ons.as_slice() } else { &[] };
        tickets.map(|index| (index, 1)).chain(add_ons.iter().copied())
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.add_ons.is_empty() && self.tiers.iter().all(Option::is_none)
    }

    /// Returns the claim as that of the order's valid tickets and sold add-ons. Its purchase must be stored first.
    pub(crate) fn sold_in(self, rows: &impl OfficeRows, order: &Order) -> Result<Self, FatalError> {
        let live: Vec<bool> =
            order.tickets.iter().map(|ticket| ticket.status == TicketStatus::Valid).collect();
        let outlives_tickets = !self.add_ons.is_empty()
            && !live.contains(&true)
            && order.has_other_orders()
            && read_account(rows, order)?.lines.iter().any(|line| line.item == Item::AddOn && line.is_sold);
        Ok(Self { live, is_sold: true, outlives_tickets, ..self })
    }

    pub(crate) fn remove_add_on(&mut self, stock: &Stock, key: &str) {
        let counter = stock.counters.iter().position(|counter| counter.is(StockKind::AddOn, key));
        self.add_ons.retain(|(index, _units)| Some(*index as usize) != counter);
        self.outlives_tickets &= !self.add_ons.is_empty();
    }

    /// Returns the claim of the tickets at `indices`, in that order.
    pub(super) fn part(&self, indices: &[usize]) -> Self {
        let tiers = indices.iter().map(|index| self.tiers.get(*index).copied().flatten()).collect();
        let live = indices.iter().map(|index| self.live.get(*index) == Some(&true)).collect();
        Self { tiers, add_ons: self.add_ons.clone(), live, is_sold: self.is_sold, outlives_tickets: false }
    }
}

impl<'s> ClaimedSale<'s> {
    /// Returns the sale's claim as a hold, and adds the counters that it needs.
    pub(crate) fn claim(&self, stock: &mut Stock) -> StockClaim {
        let mut available = stock.subtract_from(stock.limits.clone(), self.replaced);
        let mut tickets = Vec::with_capacity(self.seats.len());
        for (index, seat) in self.seats.iter().enumerate() {
            let old = self.replaced_seats.get(index);
            let is_reseated =
                old.is_some_and(|old| (old.category, old.concession) == (seat.category, seat.concession));
            let configured = at_configured_price(self.terms, seat).map_or(0, |seat| seat.price);
            tickets.push((is_reseated, configured, Reverse(index)));
        }
        // The price calculation assigns the tiers in the same order.
        tickets.sort_unstable();
        let mut tiers = vec![None; tickets.len()];
        for (is_reseated, configured, Reverse(index)) in tickets.into_iter().rev() {
            let counter = if is_reseated {
                self.replaced.and_then(|claim| claim.tiers.get(index).copied().flatten())
            } else {
                let tier = self.tier_of(index, configured, &available);
                tier.map(|tier| stock.counter_index(StockKind::Tier, &tier.name))
            };
            if let Some(left) = counter.and_then(|counter| stock.quantity_of(counter, &mut available)) {
                *left = left.saturating_sub(1);
            }
            tiers[index] = counter;
        }
        let mut add_ons = Vec::new();
        for (key, quantity) in self.pricing.lines.iter().filter_map(OrderLine::add_on) {
            // A branch can report any key, which must not add a counter.
            if self.terms.rules().add_ons.iter().any(|add_on| add_on.key == key)
                || stock.counters.iter().any(|counter| counter.is(StockKind::AddOn, key))
            {
                add_ons.push((stock.counter_index(StockKind::AddOn, key), u32::from(quantity)));
            }
        }
        StockClaim { live: vec![true; tiers.len()], tiers, add_ons, is_sold: false, outlives_tickets: false }
    }

    /// Returns the tier that lowered a ticket's price. A comp or package has none.
    fn tier_of(&self, index: usize, configured: i64, available: &QuantityLimits) -> Option<&'s Tier> {
        if self.pricing.is_package() {
            return None;
        }
        let is_ticket =
            |line: &&OrderLine| matches!(line.kind, LineKind::Ticket(own) if usize::from(own) == index);
        let line = self.pricing.lines.iter().find(is_ticket)?;
        let list = self.terms.price_list();
        let has_discount_name = self.pricing.code.as_ref().is_some_and(|code| code.code == line.name)
            || list.rules.group_discounts.iter().any(|group| group.name == line.name);
        if !has_discount_name {
            if line.discount > 0 && line.amount() == 0 {
                return None;
            }
            // An exchange can keep a name from another performance.
            let named = list.rules.tiers.iter().find(|tier| tier.name == line.name);
            if !self.is_exchange && (named.is_some() || line.name.is_empty()) {
                return named;
            }
        }
        let gives_price = |tier: &Tier| list.reduced_list_price(configured, tier) == Some(line.list_price);
        let at_ms = self.pricing.priced_at_ms;
        list.first_tier(at_ms, &|tier| gives_price(tier) && available.tier(&tier.name) != Some(0))
            .or_else(|| list.first_tier(at_ms, &gives_price))
    }
}
