//! The tickets that an exchange replaces, with everything that their price depends on.

use std::sync::Arc;

use marquee_schema::Level;

use super::entitlements::Entitlements;
use super::pricing::ExchangePricer;
use super::{ReplacedTicket, Replacement};
use crate::catalog::terms::Terms;
use crate::command::PricedSeat;
use crate::ids::{OrderId, PerformanceId};
use crate::legacy::Steps;
use crate::levels;
use crate::money::PurchaseState;
use crate::orders::history::Actor;
use crate::orders::order::Order;
use crate::pricing::stock::Replaced;
use crate::pricing::{OrderLine, Pricing, PricingRefusal, QuantityLimits, SaleKind};
use crate::refusal::Refusal;
use crate::store::error::FatalError;
use crate::store::rows::OfficeRows;

/// Tickets that may be exchanged.
pub(crate) struct ExchangeSource {
    /// Their order, with its current deadlines.
    pub(crate) order: Order,
    pub(crate) tickets: Vec<ReplacedTicket>,
    /// The terms of the order's performance.
    pub(crate) terms: Terms,
    /// `None` below feature level 15, which selects the frozen rules.
    entitlements: Option<Entitlements>,
    pub(super) steps: Steps,
}

/// The performance of the new tickets.
#[derive(Clone, Copy)]
pub(crate) struct ExchangeTarget<'t> {
    pub(crate) performance: PerformanceId,
    pub(crate) terms: &'t Terms,
    /// The new order's lines, or none if the exchange has yet to be priced.
    pub(crate) quoted: &'t [OrderLine],
}

/// The circumstances of an exchange that affect its price.
pub(crate) struct ExchangeTerms<'t> {
    pub(crate) performance: PerformanceId,
    /// The terms of the new performance.
    pub(crate) terms: &'t Terms,
    /// The remaining quantities of the new performance, plus those of the replaced tickets.
    pub(crate) available: &'t QuantityLimits,
    pub(crate) kind: SaleKind,
    pub(crate) by: Actor,
    pub(crate) waives_difference: bool,
    pub(crate) now_ms: u64,
}

impl ExchangeSource {
    /// `tickets` must be valid tickets of `order`, and `terms` those of its performance. `rows` is the record table,
    /// and `load` reads the other orders of the purchase.
    pub(crate) fn read(
        level: Level,
        order: Order,
        mut tickets: Vec<ReplacedTicket>,
        terms: Terms,
        target: ExchangeTarget<'_>,
        rows: Option<&impl OfficeRows>,
        load: impl Fn(OrderId) -> Result<Order, FatalError>,
    ) -> Result<Self, FatalError> {
        tickets.sort_by_key(|ticket| ticket.index);
        let order = order.with_current_deadlines(&terms);
        let mut source = Self { order, tickets, terms, entitlements: None, steps: Steps::at(level) };
        if level >= levels::TRANSACTIONS {
            let state = PurchaseState::read(rows, &source.order, load)?;
            source.entitlements = Some(Entitlements::read(&source, &state, target, rows)?);
        }
        Ok(source)
    }

    pub(crate) fn indices(&self) -> Vec<usize> {
        self.tickets.iter().map(|ticket| ticket.index.into()).collect()
    }

    pub(crate) fn replaced(&self) -> Replaced<'_> {
        Replaced::Tickets(self.order.id, &self.tickets)
    }

    /// Returns the concession key of the order's ticket at `index`.
    pub(crate) fn concession(&self, index: usize) -> Option<&String> {
        self.terms.concessions.get(usize::from(self.order.tickets[index].place.concession))
    }

    /// Prices `seats`, one for each ticket. Their configured prices become all-in prices. A limited tier applies only
    /// if it has room for all of them.
    pub(crate) fn price(
        &self,
        seats: &mut [PricedSeat],
        exchange: ExchangeTerms<'_>,
    ) -> Result<(Pricing, Replacement), PricingRefusal> {
        let Some(entitlements) = &self.entitlements else { return self.legacy_price(seats, exchange) };
        let terms = exchange.terms;
        let available = exchange.available;
        let rules = available.rules_with_room(terms.rules(), seats.len());
        let with_room = rules.map(|rules| Terms { rules: Some(Arc::new(rules)), ..terms.clone() });
        let exchange = ExchangeTerms { terms: with_room.as_ref().unwrap_or(terms), ..exchange };
        let (pricing, replacement) = ExchangePricer { source: self, entitlements, exchange }.price(seats)?;
        available.check_add_ons(&pricing.lines)?;
        Ok((pricing, replacement))
    }

    /// Returns whether the tickets and their money are as they were when `replacement` was priced. That may have been
    /// below feature level 15, unless the purchase has changed at that level.
    pub(crate) fn is_unchanged_since(&self, replacement: &Replacement) -> bool {
        let value = (replacement.price, replacement.credit + replacement.refund + replacement.fee);
        self.tickets.len() == replacement.tickets.len()
            && self.tickets.iter().all(|ticket| replacement.tickets.contains(ticket))
            && (self.entitlements.as_ref().is_some_and(|current| (current.price, current.open) == value)
                || (self.entitlements.as_ref().is_none_or(|current| !current.is_stored)
                    && self.legacy_value() == value))
    }

    /// Returns whether the extras move to the new order as `quoted`. That changes when the tickets become their order's
    /// last ones, or cease to be. If the extras are free, no amount shows it.
    pub(crate) fn moves_same_extras(&self, quoted: Option<&Pricing>) -> bool {
        let Some(current) = &self.entitlements else { return true };
        let extras =
            || quoted.iter().flat_map(|pricing| &pricing.lines).filter(|line| line.ticket().is_none());
        if current.extras.is_empty() {
            // The exchange may add an order fee, which is never free.
            return extras().all(|line| line.amount() > 0);
        }
        current
            .extras
            .iter()
            .all(|old| extras().any(|new| new.kind == old.kind && new.list_price == old.list_price))
    }

    /// Rejects an exchange into a performance with `terms` shortly after its rescheduling. The new order would get the
    /// full refund, which is meant for checkouts in progress.
    pub(crate) fn check_no_full_refund_gained(&self, terms: &Terms, now_ms: u64) -> Result<(), Refusal> {
        if let Some(moved) = terms.last_rescheduling()
            && now_ms < moved.bought_before_ms
            && self.order.whole_until_ms < moved.whole_until_ms
        {
            return Err(Refusal::NotOnSaleYet { from_ms: moved.bought_before_ms });
        }
        Ok(())
    }

    /// Returns whether `seats` have more tickets of a hidden type than the buyer gives up. From feature level 15 on,
    /// access to such a type ends with its event, like the code that granted it.
    pub(crate) fn gains_hidden_concession(&self, seats: &[PricedSeat], terms: &Terms) -> bool {
        let keeps_access = self.entitlements.is_none() || terms.event == self.order.event;
        let given_up = if keeps_access { self.indices() } else { Vec::new() };
        terms.rules().hidden_concessions.iter().any(|hidden| {
            let key = terms.concessions.get(usize::from(*hidden));
            seats.iter().filter(|seat| seat.concession == *hidden).count()
                > given_up.iter().filter(|index| self.concession(**index) == key).count()
        })
    }
}
