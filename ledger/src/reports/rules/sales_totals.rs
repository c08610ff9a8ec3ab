//! Incremental maintenance of sales totals.
//!
//! Counting starts when a command [creates](LedgerEntry::backfill_sales_totals) the performance's totals. Existing
//! orders are then added in batches. The totals ignore an order until the backfill has reached it.

use std::collections::BTreeMap;
use std::num::NonZeroU64;

use redb::ReadableTable;

use super::campaigns::recount_campaign;
use crate::apply::{CommandResult, LedgerEntry};
use crate::command::Outcome;
use crate::ids::{HoldId, OrderId, PerformanceId};
use crate::levels;
use crate::money::{OrderAccount, read_purchase};
use crate::orders::order::{Order, OrderStatus};
use crate::refusal::Refusal;
use crate::reports::sales_totals::{ALL_ORDERS_COUNTED, OrderSales, SalesTotals, UtcOffsets};
use crate::store::error::FatalError;
use crate::store::order_progress::read_order_progress;
use crate::store::tables::{PairKey, id_key, order_key, split_pair};
use crate::store::{record, tables};

impl LedgerEntry<'_> {
    pub(crate) fn backfill_sales_totals(
        &mut self,
        performance: PerformanceId,
        clock: &UtcOffsets,
        limit: u32,
    ) -> CommandResult {
        if self.tables.offers.get(&id_key(performance.0))?.is_none() {
            return Err(Refusal::UnknownPerformance.into());
        }
        if !clock.is_valid() {
            return Err(Refusal::Invalid("the clock runs backwards, or is set too often".to_owned()).into());
        }
        // All checks passed; no rejection past this point.
        let holds_after = self.numbers.id;
        let known = self.memory.sales_totals_mut(&self.tables, performance)?;
        let mut turnover = match known.take() {
            Some(known) if known.clock == *clock => known,
            Some(known) => known.reset_for_recount(clock.clone()),
            None => SalesTotals::new(clock.clone(), holds_after),
        };
        let mut count = 0;
        if !turnover.is_complete() {
            let after = order_key(performance, OrderId(turnover.through.0.saturating_add(1)));
            let end = order_key(performance, OrderId(u128::MAX));
            let rows = self.tables.performance_orders.range::<&PairKey>(&after..=&end)?;
            for row in rows.take(limit as usize) {
                let id = OrderId(split_pair(row?.0.value()).1);
                let order = tables::read_order(&*self.tables.orders, id)?
                    .ok_or_else(|| FatalError::contradiction(format!("{performance} has no order {id}")))?;
                turnover.tally_order(&order, &OrderSales::read(Some(&*self.tables.offices), &order)?, 1);
                recount_campaign(&mut self.tables.offices, &order, clock)?;
                turnover.through = id;
                count += 1;
            }
            if count < limit {
                turnover.through = ALL_ORDERS_COUNTED;
            }
        }
        *self.memory.sales_totals_mut(&self.tables, performance)? = Some(turnover);
        Ok(Outcome::Treated { count: self.count_earlier_orders(performance, limit)?.max(count) })
    }

    pub(crate) fn add_seat_map_views(&mut self, performance: PerformanceId, views: u32) -> CommandResult {
        let Some(turnover) = self.memory.sales_totals_mut(&self.tables, performance)? else {
            return Ok(Outcome::Treated { count: 0 });
        };
        turnover.views = NonZeroU64::new(turnover.views().saturating_add(views.into()));
        Ok(Outcome::Treated { count: views })
    }

    /// Counts the hold of an imported order, or of a sale by a till or reseller.
    pub(crate) fn count_order_hold(&mut self, order: &Order) -> Result<(), FatalError> {
        self.count_hold(order.performance, order.hold)?;
        if (order.is_paid_at_counter() || order.is_imported())
            && self.separates_counter_sales()
            && let Some(totals) = self.memory.sales_totals_mut(&self.tables, order.performance)?
            && totals.counts_hold(order.hold)
        {
            totals.counter_sales += 1;
        }
        Ok(())
    }

    /// Returns whether counter sales are counted separately. A reservation then counts only once it is sold.
    pub(crate) fn separates_counter_sales(&self) -> bool {
        self.level >= levels::ORGANIZATIONS
    }

    /// Counts a new hold.
    pub(crate) fn count_hold(&mut self, performance: PerformanceId, hold: HoldId) -> Result<(), FatalError> {
        if let Some(turnover) = self.memory.sales_totals_mut(&self.tables, performance)?
            && turnover.counts_hold(hold)
        {
            turnover.holds += 1;
        }
        Ok(())
    }

    /// Counts the difference to the order's stored version at the current time, which is also that of its transactions.
    /// The time is recorded even if no totals include the order yet, because the backfill needs it.
    ///
    /// An imported order is sold at its original time, and an undo removes it from all days.
    pub(crate) fn update_sales_totals(&mut self, order: &Order) -> Result<(), FatalError> {
        if self.level < levels::TRANSACTIONS {
            return self.recount_order(order);
        }
        let status = read_order_progress(&*self.tables.orders, order.id)?.map(|progress| progress.0);
        if matches!(status, None | Some(OrderStatus::AwaitingPayment))
            && order.is_plain_purchase(self.at.now_ms)
        {
            if let Some(totals) = self.totals_counting(order)? {
                if status.is_some() {
                    totals.subtract_waiting();
                }
                totals.add(order);
            }
            return Ok(());
        }
        let before = tables::read_order(&*self.tables.orders, order.id)?;
        let stored = OrderSales::read_stored(&*self.tables.offices, order)?;
        let counted = stored.clone().or_else(|| before.as_ref().map(OrderSales::derive)).unwrap_or_default();
        let mut sales = if order.is_undone_import() { OrderSales::default() } else { counted.clone() };
        let at_ms = if before.is_none() && order.is_imported() { order.placed_at_ms } else { self.at.now_ms };
        let purchase = read_purchase(&*self.tables.offices, order)?;
        let mut carried: BTreeMap<OrderId, i64> =
            purchase.iter().flat_map(|purchase| self.steps.carried_extras(purchase)).collect();
        let accounts =
            purchase.map_or_else(|| vec![OrderAccount::from_order(order)], |purchase| purchase.accounts);
        let mut at_stake = OrderSales::amounts_at_stake(&accounts);
        sales.update(order, at_stake.remove(&order.id).unwrap_or(0), at_ms);
        sales.set_carried(carried.remove(&order.id).unwrap_or(0), at_ms);
        if sales != stored.unwrap_or_else(|| OrderSales::derive(order)) {
            self.tables.offices.put_record(order.performance.office().0, order.id.0, &sales)?;
        }
        if let Some(totals) = self.totals_counting(order)? {
            if let Some(before) = &before {
                totals.tally_order(before, &counted, -1);
            }
            totals.tally_order(order, &sales, 1);
        }
        if order.is_in_basket() && before.is_none_or(|before| !before.was_booked()) {
            // The sale of a basket saves each of its orders.
            return Ok(());
        }
        for other in carried.keys() {
            at_stake.entry(*other).or_default();
        }
        for (other, amount) in at_stake {
            self.recount_other_order(other, amount, carried.get(&other).copied().unwrap_or(0))?;
        }
        Ok(())
    }

    /// Updates the figures of another order of the purchase. An order that is being sold may not be stored yet.
    fn recount_other_order(&mut self, id: OrderId, at_stake: i64, carried: i64) -> Result<(), FatalError> {
        let Some(order) = tables::read_order(&*self.tables.orders, id)? else { return Ok(()) };
        let counted = OrderSales::read(Some(&*self.tables.offices), &order)?;
        let mut sales = counted.clone();
        sales.set_at_stake(&order, at_stake);
        if order.was_booked() {
            sales.set_carried(carried, self.at.now_ms);
        }
        if sales == counted {
            return Ok(());
        }
        self.tables.offices.put_record(order.performance.office().0, id.0, &sales)?;
        if let Some(totals) = self.totals_counting(&order)? {
            totals.tally_order(&order, &counted, -1);
            totals.tally_order(&order, &sales, 1);
        }
        Ok(())
    }

    /// Returns the totals of the order's performance, once the backfill has reached the order.
    fn totals_counting(&mut self, order: &Order) -> Result<Option<&mut SalesTotals>, FatalError> {
        let totals = self.memory.sales_totals_mut(&self.tables, order.performance)?;
        Ok(totals.as_mut().filter(|totals| order.id <= totals.through && order.kind().is_admission()))
    }

    /// Writes the sales totals that the entry may have changed.
    pub(crate) fn write_sales_totals(&mut self) -> Result<(), FatalError> {
        for (performance, turnover) in self.memory.take_sales_totals() {
            self.tables.turnovers.insert(&id_key(performance.0), record::encode(&turnover).as_slice())?;
        }
        Ok(())
    }
}
