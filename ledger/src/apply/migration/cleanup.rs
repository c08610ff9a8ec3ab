//! Batched deletion of the rows of a venue that this group does not sell.

use redb::ReadableTable;

use crate::apply::LedgerEntry;
use crate::apply::erased_tables::Erased;
use crate::change::OutboxTask;
use crate::command::Outcome;
use crate::error::FatalError;
use crate::hold::CustomerKey;
use crate::ids::{OrderId, PerformanceId};
use crate::migration::{MigrationPhase, MigrationState, TrackedTable, venue_from_key};
use crate::office::rows::OfficeRows;
use crate::record;
use crate::tables::{PairKey, SeatsKey, block_key, customer_key, id_key, order_key, split_pair};

impl LedgerEntry<'_> {
    /// Deletes up to `limit` rows of the venue. A count below `limit` means that none remain.
    pub(super) fn delete_venue_rows(
        &mut self,
        venue: u32,
        epoch: u64,
        limit: u32,
    ) -> Result<Outcome, FatalError> {
        let mut cursors = self.memory.cleanups.remove(&venue).unwrap_or_default();
        self.save_migration_state(venue, MigrationState { epoch, stage: MigrationPhase::Leaving })?;
        self.note_erased(Erased::Buyer);
        let mut left = limit as usize;
        let performances = self.memory.venue_performances(venue);
        let first = performances.partition_point(|performance| performance.0 < cursors.performances);
        for performance in &performances[first..] {
            if left == 0 {
                break;
            }
            cursors.performances = performance.0;
            self.delete_performance_rows(*performance, &mut left)?;
        }
        left -= delete_table_rows(&mut self.tables.kills, venue, &mut cursors.kills, left)?;
        left -= delete_table_rows(&mut self.tables.holds, venue, &mut cursors.holds, left)?;
        left -= delete_table_rows(&mut self.tables.turnovers, venue, &mut cursors.sales_totals, left)?;
        left -= self.delete_office_rows(venue, &mut cursors.offices, left)?;
        left -= self.delete_venue_tasks(venue, left)?;
        // Delete the performances last, because their ids are needed to find their orders, seats and customer
        // counts.
        if left > 0 {
            performances.iter().for_each(|performance| self.memory.evict_performance(*performance));
            left -= delete_table_rows(&mut self.tables.headers, venue, &mut cursors.inventory_counts, left)?;
        }
        for performance in performances.into_iter().take(left) {
            self.tables.offers.remove(&id_key(performance.0))?;
            self.memory.unindex_performance(performance);
            left -= 1;
        }
        left -= delete_table_rows(&mut self.tables.layouts, venue, &mut cursors.layouts, left)?;
        if left == 0 {
            self.memory.cleanups.insert(venue, cursors);
        } else {
            self.delete_tracked_changes(venue)?;
            self.delete_conflicts(venue)?;
            self.save_migration_state(venue, MigrationState { epoch, stage: MigrationPhase::Gone })?;
        }
        Ok(Outcome::Treated { count: limit - left as u32 })
    }

    fn delete_performance_rows(
        &mut self,
        performance: PerformanceId,
        left: &mut usize,
    ) -> Result<(), FatalError> {
        let (first, last) = (order_key(performance, OrderId(0)), order_key(performance, OrderId(u128::MAX)));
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
        let (first, last) = (block_key(performance, 0), block_key(performance, u32::MAX));
        let mut blocks: Vec<SeatsKey> = Vec::new();
        for row in self.tables.seats.range::<&SeatsKey>(&first..=&last)?.take(*left) {
            blocks.push(*row?.0.value());
        }
        for key in &blocks {
            self.tables.seats.remove(key)?;
        }
        *left -= blocks.len();
        Ok(())
    }

    fn delete_office_rows(
        &mut self,
        venue: u32,
        cursor: &mut u128,
        limit: usize,
    ) -> Result<usize, FatalError> {
        if limit == 0 {
            return Ok(0);
        }
        let mut keys: Vec<PairKey> = Vec::new();
        self.tables.offices.each_of::<FatalError>(venue, *cursor, |key, _value| {
            keys.push(*key);
            Ok(keys.len() < limit)
        })?;
        *cursor = next_cursor(&keys, limit);
        for key in &keys {
            self.tables.offices.remove(key)?;
        }
        Ok(keys.len())
    }

    /// Deletes up to `limit` of the venue's outbox tasks, including those received by an unfinished
    /// migration. Returns the number deleted.
    fn delete_venue_tasks(&mut self, venue: u32, limit: usize) -> Result<usize, FatalError> {
        let mut numbers = Vec::new();
        for row in self.tables.outbox.flush()?.range::<u64>(..)? {
            if numbers.len() == limit {
                break;
            }
            let (number, bytes) = row?;
            if record::decode::<OutboxTask>(bytes.value())?.partition() == venue {
                numbers.push(number.value());
            }
        }
        for number in &numbers {
            self.tables.outbox.remove(*number)?;
        }
        let mut arrived = Vec::new();
        let arriving = self.tables.arriving.range((venue, 0)..=(venue, u64::MAX))?;
        for row in arriving.take(limit - numbers.len()) {
            arrived.push(row?.0.value());
        }
        for key in &arrived {
            self.tables.arriving.remove(*key)?;
        }
        Ok(numbers.len() + arrived.len())
    }
}

/// Deletes up to `limit` of a venue's rows and returns the number deleted. Scans the keys of all venues from the
/// id `cursor` on, and advances it.
fn delete_table_rows<const N: usize>(
    table: &mut TrackedTable<'_, N>,
    venue: u32,
    cursor: &mut u128,
    limit: usize,
) -> Result<usize, FatalError> {
    if limit == 0 {
        return Ok(0);
    }
    let mut first = [0_u8; N];
    first[..16].copy_from_slice(&id_key(*cursor));
    let mut keys: Vec<[u8; N]> = Vec::new();
    for row in table.range::<&[u8; N]>(&first..)? {
        if keys.len() == limit {
            break;
        }
        let key = *row?.0.value();
        if venue_from_key(&key) == venue {
            keys.push(key);
        }
    }
    *cursor = next_cursor(&keys, limit);
    for key in &keys {
        table.remove(key)?;
    }
    Ok(keys.len())
}

/// Returns the id at which to resume a search for `limit` rows that found `keys`.
fn next_cursor<const N: usize>(keys: &[[u8; N]], limit: usize) -> u128 {
    let last = keys.last().filter(|_last| keys.len() == limit);
    last.and_then(|key| key.first_chunk::<16>()).map_or(u128::MAX, |id| u128::from_be_bytes(*id))
}
