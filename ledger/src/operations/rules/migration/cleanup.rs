//! Batched deletion of the rows of a venue that this group does not sell.

use redb::ReadableTable;

use crate::apply::LedgerEntry;
use crate::change::OutboxTask;
use crate::command::Outcome;
use crate::holds::hold::CustomerKey;
use crate::ids::{OrderId, PerformanceId};
use crate::levels;
use crate::operations::migration::{
    CleanupCursors, MigrationPhase, MigrationState, TrackedTable, venue_from_key,
};
use crate::privacy::rules::erased_tables::Erased;
use crate::store::error::FatalError;
use crate::store::tables::{PairKey, SeatsKey, block_key, customer_key, id_key, order_key, split_pair};
use crate::store::{record, rows_read};

/// The work that is left to one step.
struct Budget {
    left: usize,
    /// The cost of a key that is read but not deleted: 1 from feature level 19 on, and 0 before.
    skip_cost: usize,
}

impl LedgerEntry<'_> {
    /// Deletes or skips up to `limit` rows. A count below `limit` means that the venue has none left.
    pub(super) fn delete_venue_rows(
        &mut self,
        venue: u32,
        epoch: u64,
        limit: u32,
    ) -> Result<Outcome, FatalError> {
        let is_bounded = self.level >= levels::BOUNDED_CLEANUP;
        let [leaving, gone] =
            [MigrationPhase::Leaving, MigrationPhase::Gone].map(|stage| MigrationState { epoch, stage });
        if is_bounded && self.migration_state(venue).stage == MigrationPhase::Gone {
            self.save_migration_state(venue, gone)?;
            return Ok(Outcome::Treated { count: 0 });
        }
        let mut cursors = match is_bounded {
            true => self.stored_cursors(venue)?,
            false => self.memory.cleanups.remove(&venue).unwrap_or_default(),
        };
        self.save_migration_state(venue, leaving)?;
        self.note_erased(Erased::Buyer);
        let mut budget = Budget { left: limit as usize, skip_cost: usize::from(is_bounded) };
        self.delete_next_rows(venue, &mut cursors, &mut budget)?;
        if budget.left > 0 {
            self.delete_tracked_changes(venue)?;
            self.delete_conflicts(venue)?;
            self.save_migration_state(venue, gone)?;
        } else if is_bounded {
            let row =
                record::join_trailer(&record::encode_without_checksum(&leaving), &record::encode(&cursors));
            self.tables.standings.insert(venue, row.as_slice())?;
        } else {
            self.memory.cleanups.insert(venue, cursors);
        }
        Ok(Outcome::Treated { count: limit - budget.left as u32 })
    }

    fn stored_cursors(&self, venue: u32) -> Result<CleanupCursors, FatalError> {
        // In earlier stages, the trailer holds the decision about the move.
        if self.migration_state(venue).stage != MigrationPhase::Leaving {
            return Ok(CleanupCursors::default());
        }
        let Some(row) = self.tables.standings.get(venue)? else { return Ok(CleanupCursors::default()) };
        let (_state, trailer) = record::split_trailer(row.value())?;
        if trailer.is_empty() { Ok(CleanupCursors::default()) } else { record::decode(trailer) }
    }

    fn delete_next_rows(
        &mut self,
        venue: u32,
        cursors: &mut CleanupCursors,
        budget: &mut Budget,
    ) -> Result<(), FatalError> {
        let performances = self.memory.venue_performances(venue);
        let first = performances.partition_point(|performance| performance.0 < cursors.performances);
        for performance in &performances[first..] {
            self.delete_performance_rows(*performance, &mut budget.left)?;
            if budget.left == 0 {
                break;
            }
            cursors.performances = performance.0.saturating_add(1);
            budget.left -= budget.skip_cost;
        }
        delete_table_rows(&mut self.tables.kills, venue, &mut cursors.kills, budget)?;
        delete_table_rows(&mut self.tables.holds, venue, &mut cursors.holds, budget)?;
        delete_table_rows(&mut self.tables.turnovers, venue, &mut cursors.sales_totals, budget)?;
        delete_table_rows(&mut self.tables.offices, venue, &mut cursors.offices, budget)?;
        self.delete_venue_tasks(venue, &mut cursors.tasks, budget)?;
        // Delete the performances last, because their ids are needed to find their orders, seats and customer
        // counts.
        if budget.left > 0 {
            performances.iter().for_each(|performance| self.memory.evict_performance(*performance));
            delete_table_rows(&mut self.tables.headers, venue, &mut cursors.inventory_counts, budget)?;
        }
        for performance in performances.into_iter().take(budget.left) {
            self.tables.offers.remove(&id_key(performance.0))?;
            self.memory.unindex_performance(performance);
            budget.left -= 1;
        }
        delete_table_rows(&mut self.tables.layouts, venue, &mut cursors.layouts, budget)
    }

    fn delete_performance_rows(
        &mut self,
        performance: PerformanceId,
        left: &mut usize,
    ) -> Result<(), FatalError> {
        let first = order_key(performance, OrderId(0));
        let last = order_key(performance, OrderId(u128::MAX));
        let mut orders: Vec<PairKey> = Vec::new();
        for row in self.tables.performance_orders.range::<&PairKey>(&first..=&last)?.take(*left) {
            orders.push(*row?.0.value());
        }
        for key in &orders {
            self.tables.performance_orders.remove(key)?;
            let order = id_key(split_pair(key).1);
            self.tables.orders.remove(&order)?;
            self.tables.calls.remove(&order)?;
        }
        *left -= orders.len();
        let first = customer_key(performance, CustomerKey(0));
        let last = customer_key(performance, CustomerKey(u128::MAX));
        let mut customers: Vec<PairKey> = Vec::new();
        for row in self.tables.customers.range::<&PairKey>(&first..=&last)?.take(*left) {
            customers.push(*row?.0.value());
        }
        for key in &customers {
            self.tables.customers.remove(key)?;
        }
        *left -= customers.len();
        let first = block_key(performance, 0);
        let last = block_key(performance, u32::MAX);
        let mut blocks: Vec<SeatsKey> = Vec::new();
        for row in self.tables.seats.range::<&SeatsKey>(&first..=&last)?.take(*left) {
            blocks.push(*row?.0.value());
        }
        for key in &blocks {
            self.tables.seats.remove(key)?;
        }
        *left -= blocks.len();
        rows_read::count((orders.len() + customers.len() + blocks.len()) as u64);
        Ok(())
    }

    /// Deletes the venue's outbox tasks, including those received by an unfinished migration.
    fn delete_venue_tasks(
        &mut self,
        venue: u32,
        cursor: &mut u64,
        budget: &mut Budget,
    ) -> Result<(), FatalError> {
        let mut numbers = Vec::new();
        for row in self.tables.outbox.flush()?.range::<u64>(*cursor..)? {
            if budget.left == 0 {
                break;
            }
            let (number, bytes) = row?;
            *cursor = number.value().saturating_add(1);
            if record::decode::<OutboxTask>(bytes.value())?.partition() == venue {
                numbers.push(number.value());
                budget.left -= 1;
            } else {
                budget.left -= budget.skip_cost;
            }
        }
        for number in &numbers {
            self.tables.outbox.remove(*number)?;
        }
        let mut arrived = Vec::new();
        let arriving = self.tables.arriving.range((venue, 0)..=(venue, u64::MAX))?;
        for row in arriving.take(budget.left) {
            arrived.push(row?.0.value());
        }
        for key in &arrived {
            self.tables.arriving.remove(*key)?;
        }
        budget.left -= arrived.len();
        Ok(())
    }
}

/// Deletes a venue's rows from the id `cursor` on, and advances it. Reads one key of each id of another venue.
fn delete_table_rows<const N: usize>(
    table: &mut TrackedTable<'_, N>,
    venue: u32,
    cursor: &mut u128,
    budget: &mut Budget,
) -> Result<(), FatalError> {
    while budget.left > 0 && *cursor < u128::MAX {
        let mut first = [0_u8; N];
        first[..16].copy_from_slice(&id_key(*cursor));
        let next = table.range::<&[u8; N]>(&first..)?.next().transpose()?.map(|row| *row.0.value());
        let Some(key) = next else {
            *cursor = u128::MAX;
            break;
        };
        rows_read::count(1);
        let id = key.first_chunk::<16>().map_or(u128::MAX, |id| u128::from_be_bytes(*id));
        if venue_from_key(&key) == venue {
            table.remove(&key)?;
            *cursor = id;
            budget.left -= 1;
        } else {
            // In the record table, the last byte of the id is the kind of the record.
            *cursor = (id | 0xff).saturating_add(1);
            budget.left -= budget.skip_cost;
        }
    }
    Ok(())
}
