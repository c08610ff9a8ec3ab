//! Incremental maintenance of sales totals.
//!
//! Counting starts when a command [creates](LedgerEntry::count_turnover) the performance's totals. Existing
//! orders are then added in batches. Changes to an order are ignored until the backfill has reached it.

use std::num::NonZeroU64;

use redb::ReadableTable;

use super::{Decided, LedgerEntry};
use crate::broken::Broken;
use crate::command::Outcome;
use crate::ids::{HoldId, OrderId, PerformanceId};
use crate::order::Order;
use crate::record;
use crate::refusal::Refusal;
use crate::tables::{self, PairKey, id_key, order_key, split_pair};
use crate::turnover::{Clock, EVERY_ORDER, Turnover};

impl LedgerEntry<'_> {
    pub(super) fn count_turnover(
        &mut self,
        performance: PerformanceId,
        clock: &Clock,
        limit: u32,
    ) -> Decided {
        if self.tables.offers.get(&id_key(performance.0))?.is_none() {
            return Err(Refusal::UnknownPerformance.into());
        }
        if !clock.is_sound() {
            return Err(Refusal::Invalid("the clock runs backwards, or is set too often".to_owned()).into());
        }
        // All checks passed; no rejection past this point.
        let holds_after = self.numbers.id;
        let known = self.memory.turnover(&self.tables, performance)?;
        let mut turnover = match known.take() {
            Some(known) if known.clock == *clock => known,
            Some(known) => known.begun_again(clock.clone()),
            None => Turnover::new(clock.clone(), holds_after),
        };
        let mut count = 0;
        if !turnover.is_complete() {
            let after = order_key(performance, OrderId(turnover.through.0.saturating_add(1)));
            let end = order_key(performance, OrderId(u128::MAX));
            let rows = self.tables.performance_orders.range::<&PairKey>(&after..=&end)?;
            for row in rows.take(limit as usize) {
                let id = OrderId(split_pair(row?.0.value()).1);
                let order = tables::order_of(&*self.tables.orders, id)?
                    .ok_or_else(|| Broken::contradiction(format!("{performance} has no order {id}")))?;
                turnover.add(&order);
                turnover.through = id;
                count += 1;
            }
            if count < limit {
                turnover.through = EVERY_ORDER;
            }
        }
        *self.memory.turnover(&self.tables, performance)? = Some(turnover);
        Ok(Outcome::Treated { count })
    }

    pub(super) fn count_views(&mut self, performance: PerformanceId, views: u32) -> Decided {
        let Some(turnover) = self.memory.turnover(&self.tables, performance)? else {
            return Ok(Outcome::Treated { count: 0 });
        };
        turnover.views = NonZeroU64::new(turnover.views().saturating_add(views.into()));
        Ok(Outcome::Treated { count: views })
    }

    /// Counts a new hold, or the hold of an imported order.
    pub(super) fn count_hold(&mut self, performance: PerformanceId, hold: HoldId) -> Result<(), Broken> {
        if let Some(turnover) = self.memory.turnover(&self.tables, performance)?
            && turnover.has_seen(hold)
        {
            turnover.holds += 1;
        }
        Ok(())
    }

    /// Updates the sales totals for a changed order: subtracts its stored version and adds the new one. Must
    /// be called before the order is written.
    pub(super) fn count_order(&mut self, order: &Order) -> Result<(), Broken> {
        if let Some(turnover) = self.memory.turnover(&self.tables, order.performance)?
            && order.id <= turnover.through
        {
            if let Some(before) = tables::order_of(&*self.tables.orders, order.id)? {
                turnover.take(&before);
            }
            turnover.add(order);
        }
        Ok(())
    }

    /// Writes the sales totals that the entry may have changed.
    pub(super) fn write_turnovers(&mut self) -> Result<(), Broken> {
        for (performance, turnover) in self.memory.take_turnovers() {
            self.tables.turnovers.insert(&id_key(performance.0), record::encode(&turnover).as_slice())?;
        }
        Ok(())
    }
}
