//! Setting quantity limits, and updating the [stock](crate::pricing::stock) as holds and orders change.

use std::collections::BTreeMap;

use redb::ReadableTable;

use crate::apply::{ApplyError, CommandResult, LedgerEntry};
use crate::catalog::terms::Terms;
use crate::change::Change;
use crate::command::{Outcome, PricedSeat};
use crate::exchanges::Replacement;
use crate::holds::hold::Hold;
use crate::ids::{HoldId, OrderId, PerformanceId};
use crate::levels;
use crate::money::{Item, PurchaseState};
use crate::orders::order::{Order, OrderStatus};
use crate::pricing::stock::{ClaimedSale, Replaced, Stock, StockClaim};
use crate::pricing::{Pricing, QuantityLimits};
use crate::store::error::FatalError;
use crate::store::order_progress::read_order_progress;
use crate::store::rows::OfficeRows;
use crate::store::tables;
use crate::store::tables::{PairKey, order_key, split_pair};

/// The number of earlier orders that a performance's first limit counts at once.
const FIRST_BATCH_ORDERS: u32 = 200;

/// The claim of a hold that the current command has removed. A sale with the same lines takes it over.
pub(crate) struct ReleasedClaim {
    performance: PerformanceId,
    pricing: Option<Box<Pricing>>,
    claim: Option<StockClaim>,
}

/// The parts of a hold or order that its claim depends on.
struct Claimant<'c> {
    performance: PerformanceId,
    seats: Vec<PricedSeat>,
    pricing: Option<&'c Pricing>,
    replacement: Option<&'c Replacement>,
    /// The hold whose claim it replaces.
    hold: HoldId,
}

impl<'c> Claimant<'c> {
    fn from_order(order: &'c Order) -> Self {
        Self {
            performance: order.performance,
            seats: order.tickets.iter().map(|ticket| ticket.place).collect(),
            pricing: order.pricing.as_deref(),
            replacement: order.replacement(),
            hold: order.hold,
        }
    }
}

impl LedgerEntry<'_> {
    /// Returns the performances whose sold-out tiers have changed since the last call, with the names of those tiers.
    /// Also reports each as a [`Change::Performance`], because its prices may have changed.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn take_sold_out_tiers(&mut self) -> Result<Vec<(PerformanceId, Vec<String>)>, FatalError> {
        let mut changed = Vec::new();
        for (performance, before) in std::mem::take(&mut self.sold_out_before) {
            let after = self.sold_out_tiers(performance)?;
            if before.as_ref() != Some(&after) {
                self.changes.push(Change::Performance(performance));
                changed.push((performance, after));
            }
        }
        Ok(changed)
    }

    pub(crate) fn limit_quantities(
        &mut self,
        performance: PerformanceId,
        limits: &QuantityLimits,
    ) -> CommandResult {
        let limits = limits.for_rules(self.inventory(performance)?.offer.terms.rules());
        // All checks passed; no rejection past this point.
        let known = self.load_stock(performance)?;
        if known.as_ref().map_or(limits.is_empty(), |stock| stock.limits == limits) {
            return Ok(Outcome::Done);
        }
        self.sold_out_before.insert(performance, None);
        let inventory = self.inventory_mut(performance)?;
        inventory.has_stock = !limits.is_empty();
        // Branches take new terms only with a higher sequence number.
        inventory.mark_changed();
        if limits.is_empty() {
            self.tables.offices.delete_record::<Stock>(performance.0, 0)?;
            self.tables.offices.delete_records::<StockClaim>(performance.0)?;
        } else if let Some(stock) = known {
            self.save_stock(performance, &Stock { limits, ..stock })?;
        } else {
            let stock = Stock { limits, counters: Vec::new(), next_uncounted: Some(OrderId(0)) };
            self.save_stock(performance, &stock)?;
            self.count_earlier_orders(performance, FIRST_BATCH_ORDERS)?;
            for (id, hold) in self.performance_holds(performance)? {
                self.reserve_stock(id, &hold, hold.exchange.as_deref())?;
            }
        }
        Ok(Outcome::Done)
    }

    /// Sets the sold and held quantities to zero. The caller deletes their claims.
    pub(crate) fn reset_stock(&mut self, performance: PerformanceId) -> Result<(), FatalError> {
        let Some(mut stock) = self.load_stock(performance)? else { return Ok(()) };
        stock.counters.clear();
        stock.next_uncounted = None;
        self.save_stock(performance, &stock)
    }

    pub(crate) fn amend_stock(
        &mut self,
        performance: PerformanceId,
        before: &Terms,
        after: &Terms,
    ) -> Result<(), FatalError> {
        let Some(mut stock) = self.load_stock(performance)? else { return Ok(()) };
        stock.follow_renamed_tiers(before.rules(), after.rules());
        self.save_stock(performance, &stock)
    }

    /// Returns the quantities that a sale may take.
    pub(crate) fn available_quantities(
        &mut self,
        performance: PerformanceId,
        replaced: Replaced<'_>,
    ) -> Result<QuantityLimits, ApplyError> {
        let has_stock = self.inventory(performance)?.has_stock;
        Ok(replaced.available(has_stock.then_some(&*self.tables.offices), performance)?)
    }

    /// Counts a hold in place of its previous claim. `replacement` describes the exchange that the hold is for.
    pub(crate) fn reserve_stock(
        &mut self,
        id: HoldId,
        hold: &Hold,
        replacement: Option<&Replacement>,
    ) -> Result<(), FatalError> {
        let performance = hold.performance;
        let pricing = hold.pricing.as_deref();
        let Some(mut stock) = self.load_stock(performance)? else { return Ok(()) };
        if let Some(replacement) = replacement {
            self.count_earlier_order(performance, &mut stock, replacement.order)?;
            self.replace_stock_claim(performance, &mut stock, id.0, None)?;
        }
        let claimant = Claimant { performance, seats: hold.places.clone(), pricing, replacement, hold: id };
        let claim = self.derive_stock_claim(&mut stock, &claimant)?;
        self.replace_stock_claim(performance, &mut stock, id.0, claim.as_ref())?;
        self.save_stock(performance, &stock)
    }

    pub(crate) fn release_stock(&mut self, id: HoldId, hold: &Hold) -> Result<(), FatalError> {
        let performance = hold.performance;
        let Some(mut stock) = self.load_stock(performance)? else { return Ok(()) };
        let claim = self.replace_stock_claim(performance, &mut stock, id.0, None)?;
        if self.level < levels::BASKETS {
            self.released_claims.clear();
        }
        self.released_claims.push(ReleasedClaim { performance, pricing: hold.pricing.clone(), claim });
        self.save_stock(performance, &stock)
    }

    /// Counts an order's valid tickets and sold add-ons. Call it before the order is written.
    pub(crate) fn update_stock(&mut self, order: &Order) -> Result<(), FatalError> {
        let Some(mut stock) = self.load_stock(order.performance)? else { return Ok(()) };
        let mut claim = self.tables.offices.one::<StockClaim>(order.performance.0, order.id.0)?;
        if claim.is_none()
            && was_sold(order.status)
            && !read_order_progress(&*self.tables.orders, order.id)?.is_some_and(|stored| was_sold(stored.0))
        {
            if let Some(replacement) = order.replacement().filter(|_replacement| stock.is_counting()) {
                self.count_earlier_order(order.performance, &mut stock, replacement.order)?;
                self.save_stock(order.performance, &stock)?;
            }
            claim = self.derive_stock_claim(&mut stock, &Claimant::from_order(order))?;
        }
        let Some(claim) = claim else { return Ok(()) };
        let mut claim = claim.sold_in(&*self.tables.offices, order)?;
        self.steps.drop_refunded_add_ons(self, &stock, order, &mut claim)?;
        self.replace_stock_claim(order.performance, &mut stock, order.id.0, Some(&claim))?;
        self.save_stock(order.performance, &stock)
    }

    /// Removes the add-ons that have ended for good from an order's claim.
    pub(crate) fn drop_refunded_add_ons(
        &self,
        stock: &Stock,
        order: &Order,
        claim: &mut StockClaim,
    ) -> Result<(), FatalError> {
        if !order.has_detached_extras() {
            return Ok(());
        }
        for (ordered, line) in order.lines().iter().zip(self.order_account(order)?.lines) {
            if let Some((key, _units)) = ordered.add_on()
                && !line.is_sold
                && line.charged_back.is_none()
            {
                claim.remove_add_on(stock, key);
            }
        }
        Ok(())
    }

    /// Returns whether an order can still have its tiers and add-ons. Its `hold` may be gone or repriced.
    pub(crate) fn has_stock_for(&mut self, order: &Order, hold: Option<&Hold>) -> Result<bool, FatalError> {
        let Some(mut stock) = self.load_stock(order.performance)? else { return Ok(true) };
        if hold.is_some_and(|hold| {
            hold.pricing == order.pricing || (order.is_in_basket() && hold.order == Some(order.id))
        }) {
            return Ok(true);
        }
        let claimant = Claimant::from_order(order);
        let own = self.replaced_stock_claim(&claimant)?;
        let claim = self.derive_stock_claim(&mut stock, &claimant)?;
        Ok(claim.is_none_or(|claim| stock.has_room_for(&claim, own.as_ref())))
    }

    /// Returns whether an order's charged-back tickets can have their tiers and add-ons again. `planned` has the
    /// counts that include the orders accepted so far. The first order also restores the purchase's add-ons that had
    /// outlived their own tickets.
    pub(crate) fn has_stock_to_reissue(
        &mut self,
        state: &PurchaseState,
        reissued: OrderId,
        is_first: bool,
        planned: &mut BTreeMap<PerformanceId, Stock>,
    ) -> Result<bool, FatalError> {
        let mut stocks = planned.clone();
        for (order, account) in state.orders.iter().zip(&state.purchase.accounts) {
            let has_lost = |item: Item| {
                account.lines.iter().any(|line| line.item == item && line.charged_back.is_some())
            };
            let outlives_tickets = is_first && has_lost(Item::AddOn) && !has_lost(Item::Ticket);
            if (order.id == reissued || outlives_tickets)
                && let Some(stored) = self.load_stock(order.performance)?
                && let Some(own) = self.tables.offices.one::<StockClaim>(order.performance.0, order.id.0)?
            {
                let stock = stocks.entry(order.performance).or_insert(stored);
                let mut restored = own.clone();
                restored.outlives_tickets = outlives_tickets;
                for (is_live, ticket) in restored.live.iter_mut().zip(&order.tickets) {
                    *is_live |= ticket.is_charged_back;
                }
                if !stock.has_room_for(&restored, Some(&own)) {
                    return Ok(false);
                }
                stock.tally(&own, u32::checked_sub)?;
                stock.tally(&restored, u32::checked_add)?;
            }
        }
        *planned = stocks;
        Ok(true)
    }

    /// Counts up to `limit` more of the orders from before a performance's first limit. Returns how many it read.
    pub(crate) fn count_earlier_orders(
        &mut self,
        performance: PerformanceId,
        limit: u32,
    ) -> Result<u32, FatalError> {
        let Some(mut stock) = self.load_stock(performance)? else { return Ok(0) };
        let Some(next) = stock.next_uncounted else { return Ok(0) };
        let first = order_key(performance, next);
        let last = order_key(performance, OrderId(u128::MAX));
        let mut ids = Vec::new();
        let limit = limit as usize;
        for row in
            self.tables.performance_orders.range::<&PairKey>(&first..=&last)?.take(limit.saturating_add(1))
        {
            ids.push(OrderId(split_pair(row?.0.value()).1));
        }
        for id in ids.iter().take(limit) {
            self.count_earlier_order(performance, &mut stock, *id)?;
        }
        stock.next_uncounted = ids.get(limit).copied();
        self.save_stock(performance, &stock)?;
        Ok(ids.len().min(limit) as u32)
    }

    /// Counts a stored order unless it is counted. The orders that it replaces come first, because an exchange inherits
    /// their tiers. The caller must save `stock`.
    fn count_earlier_order(
        &mut self,
        performance: PerformanceId,
        stock: &mut Stock,
        id: OrderId,
    ) -> Result<(), FatalError> {
        let mut chain = Vec::new();
        let mut next = Some(id);
        while let Some(id) = next
            && stock.next_uncounted.is_some_and(|first| first.0 <= id.0)
            && self.tables.offices.one::<StockClaim>(performance.0, id.0)?.is_none()
            && let Some(order) = tables::read_order(&*self.tables.orders, id)?
            && order.performance == performance
            && was_sold(order.status)
        {
            next = order.replacement().map(|replacement| replacement.order).filter(|old| old.0 < id.0);
            chain.push(order);
        }
        for order in chain.iter().rev() {
            if let Some(claim) = self.derive_stock_claim(stock, &Claimant::from_order(order))? {
                let mut claim = claim.sold_in(&*self.tables.offices, order)?;
                self.steps.drop_refunded_add_ons(self, stock, order, &mut claim)?;
                self.replace_stock_claim(performance, stock, order.id.0, Some(&claim))?;
            }
        }
        Ok(())
    }

    /// Returns `None` if the sale takes nothing.
    fn derive_stock_claim(
        &mut self,
        stock: &mut Stock,
        claimant: &Claimant<'_>,
    ) -> Result<Option<StockClaim>, FatalError> {
        let (performance, Some(pricing)) = (claimant.performance, claimant.pricing) else { return Ok(None) };
        let is_same_sale = |released: &ReleasedClaim| {
            released.performance == performance && released.pricing.as_deref() == Some(pricing)
        };
        if let Some(index) = self.released_claims.iter().rposition(is_same_sale) {
            return Ok(self.released_claims.remove(index).claim);
        }
        let mut replaced_seats = Vec::new();
        if let Some(replacement) = claimant.replacement
            && let Some(old) = tables::read_order(&*self.tables.orders, replacement.order)?
            && old.performance == performance
        {
            let tickets =
                replacement.tickets.iter().filter_map(|ticket| old.tickets.get(usize::from(ticket.index)));
            replaced_seats.extend(tickets.map(|ticket| ticket.place));
        }
        let replaced = self.replaced_stock_claim(claimant)?;
        let Some(inventory) = self.memory.inventory(&self.tables, performance, self.at.index)? else {
            return Ok(None);
        };
        let sale = ClaimedSale {
            terms: &inventory.offer.terms,
            seats: &claimant.seats,
            pricing,
            is_exchange: claimant.replacement.is_some(),
            replaced_seats: &replaced_seats,
            replaced: replaced.as_ref(),
        };
        Ok(Some(sale.claim(stock)).filter(|claim| !claim.is_empty()))
    }

    fn replaced_stock_claim(&self, claimant: &Claimant<'_>) -> Result<Option<StockClaim>, FatalError> {
        let replaced = match claimant.replacement {
            Some(replacement) => Replaced::Tickets(replacement.order, &replacement.tickets),
            None => Replaced::Hold(Some(claimant.hold)),
        };
        replaced.claim(&*self.tables.offices, claimant.performance)
    }

    /// Stores the claim of a hold or order, and returns its previous one. The caller must save `stock`.
    fn replace_stock_claim(
        &mut self,
        performance: PerformanceId,
        stock: &mut Stock,
        owner: u128,
        claim: Option<&StockClaim>,
    ) -> Result<Option<StockClaim>, FatalError> {
        let previous = self.tables.offices.one::<StockClaim>(performance.0, owner)?;
        if let Some(previous) = &previous {
            stock.tally(previous, u32::checked_sub)?;
        }
        if let Some(claim) = claim {
            stock.tally(claim, u32::checked_add)?;
            self.tables.offices.put_record(performance.0, owner, claim)?;
        } else {
            self.tables.offices.delete_record::<StockClaim>(performance.0, owner)?;
        }
        Ok(previous)
    }

    /// Reads no table for a cached performance without limits.
    pub(crate) fn load_stock(&mut self, performance: PerformanceId) -> Result<Option<Stock>, FatalError> {
        if self.level < levels::QUANTITY_LIMITS
            || self.memory.cached_inventory(performance).is_some_and(|inventory| !inventory.has_stock)
        {
            return Ok(None);
        }
        self.tables.offices.one(performance.0, 0)
    }

    fn save_stock(&mut self, performance: PerformanceId, stock: &Stock) -> Result<(), FatalError> {
        if !self.sold_out_before.contains_key(&performance) {
            let before = self.sold_out_tiers(performance)?;
            self.sold_out_before.insert(performance, Some(before));
        }
        self.tables.offices.put_record(performance.0, 0, stock)
    }

    fn sold_out_tiers(&mut self, performance: PerformanceId) -> Result<Vec<String>, FatalError> {
        Ok(self.load_stock(performance)?.map_or_else(Vec::new, |stock| stock.remaining().sold_out_tiers()))
    }
}

const fn was_sold(status: OrderStatus) -> bool {
    matches!(status, OrderStatus::Booked | OrderStatus::Cancelled)
}
