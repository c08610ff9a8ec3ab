//! Snapshot queries for migrations: exporting all or only the changed rows of a venue, and reading conflicts.

use std::collections::{BTreeMap, BTreeSet};

use redb::{ReadOnlyTable, ReadableTable};

use super::change_tracking::venue_from_key;
use super::digest::Digest;
use super::rows::{Blob, RowKey, RowUpdate, StoredAnswer, TableKind, encode_order_for_transfer};
use super::{Conflict, HandoverPoint, MigrationState, MoveDecision};
use crate::change::OutboxTask;
use crate::holds::hold::CustomerKey;
use crate::ids::{OrderId, PerformanceId};
use crate::store::error::FatalError;
use crate::store::read::{KilledSeats, Reader};
use crate::store::rows::OfficeRows;
use crate::store::rows_read::count_key;
use crate::store::tables::{KillRecord, PairKey, SeatsKey, block_key, customer_key, order_key, split_pair};
use crate::store::{command_log, record, tables};

type RowTable<const N: usize> = ReadOnlyTable<&'static [u8; N], &'static [u8]>;

impl Reader<'_> {
    /// Returns the venue's migration state in this group.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn migration_state(&self, venue: u32) -> Result<MigrationState, FatalError> {
        let standings = self.migration_states_table()?;
        let known = standings.get(venue)?.map(|bytes| record::decode(bytes.value())).transpose()?;
        Ok(known.unwrap_or(MigrationState::NEVER_MIGRATED))
    }

    /// Returns the decision about the venue's migration out of this group.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn move_decision(&self, venue: u32) -> Result<Option<MoveDecision>, FatalError> {
        let states = self.migration_states_table()?;
        let Some(row) = states.get(venue)? else { return Ok(None) };
        MoveDecision::from_row(row.value())
    }

    /// Returns the migration state of every venue that has migrated, or is migrating, to or from this group.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn migration_states(&self) -> Result<BTreeMap<u32, MigrationState>, FatalError> {
        tables::read_migration_states(self.migration_states_table()?)
    }

    /// Returns up to `limit` of a venue's conflicts, open or resolved, sorted by order id and starting after
    /// the cursor `after`.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn conflicts(
        &self,
        venue: u32,
        after: Option<OrderId>,
        limit: usize,
    ) -> Result<Vec<Conflict>, FatalError> {
        let first = after.map_or(0, |order| order.0.saturating_add(1));
        let conflicts = self.state.open_table(self.names.conflicts())?;
        let rows = conflicts.range((venue, first)..=(venue, u128::MAX))?;
        rows.take(limit).map(|row| record::decode(row?.1.value())).collect()
    }

    /// Returns a venue's kills that were made after `after_ms` and are still in effect, each with its
    /// performance.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn killed_since(
        &self,
        venue: u32,
        after_ms: u64,
    ) -> Result<Vec<(PerformanceId, KilledSeats)>, FatalError> {
        let mut killed = Vec::new();
        // A kill's id starts with the time at which it was made.
        let first = tables::id_key(crate::ids::pack(after_ms, 0, 0, 0));
        for row in self.state.open_table(self.names.kills())?.range::<&tables::IdKey>(&first..)? {
            let KillRecord { performance, reason, at_ms, seats } = record::decode(row?.1.value())?;
            if performance.partition() == venue && at_ms > after_ms {
                killed.push((performance, KilledSeats { seats, reason, at_ms }));
            }
        }
        Ok(killed)
    }

    /// Returns the number of unresolved conflicts of a venue.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn open_conflict_count(&self, venue: u32) -> Result<u64, FatalError> {
        let conflicts = self.conflicts(venue, None, usize::MAX)?;
        Ok(conflicts.iter().filter(|conflict| conflict.is_open()).count() as u64)
    }

    /// Returns the conflict recorded for an order, if any.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn conflict(&self, order: OrderId) -> Result<Option<Conflict>, FatalError> {
        let conflicts = self.state.open_table(self.names.conflicts())?;
        let known = conflicts.get((order.partition(), order.0))?;
        known.map(|bytes| record::decode(bytes.value())).transpose()
    }

    /// Returns the log index of the last entry in the journal, or 0 if it is empty.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn last_index(&self) -> Result<u64, FatalError> {
        Ok(self.chain_head()?.map_or(0, |link| link.index))
    }

    /// Returns the id counter and the last link of the journal's hash chain, which a venue's new owner needs,
    /// as of this snapshot.
    ///
    /// # Errors
    /// Fails on a storage error, a corrupt record or an empty journal.
    pub fn handover_point(&self) -> Result<HandoverPoint, FatalError> {
        let link =
            self.chain_head()?.ok_or_else(|| FatalError::contradiction("nobody departs from nothing"))?;
        let memo = command_log::last_memo(self.state, &self.names.journal)?;
        Ok(HandoverPoint { counter: crate::apply::id_counter_from_memo(&memo)?, link })
    }

    /// Calls `visit` for every row of a venue, in transfer encoding. Includes outbox tasks, except those
    /// received by an unfinished incoming migration.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record, or with the error that `visit` returns.
    pub fn each_row<E: From<FatalError>>(
        &self,
        venue: u32,
        mut visit: impl FnMut(RowKey, Vec<u8>) -> Result<(), E>,
    ) -> Result<(), E> {
        visit_venue_rows(&self.open_row_table(self.names.layouts())?, TableKind::Layout, venue, &mut visit)?;
        let offers = self.open_row_table(self.names.performances_table())?;
        visit_venue_rows(&offers, TableKind::Offer, venue, &mut visit)?;
        visit_venue_rows(
            &self.open_row_table(self.names.inventory_counts())?,
            TableKind::Header,
            venue,
            &mut visit,
        )?;
        if let Some(turnovers) = self.sales_totals_table()? {
            visit_venue_rows(turnovers, TableKind::Turnover, venue, &mut visit)?;
        }
        visit_venue_rows(&self.open_row_table(self.names.kills())?, TableKind::Kill, venue, &mut visit)?;
        visit_venue_rows(&self.open_row_table(self.names.holds())?, TableKind::Hold, venue, &mut visit)?;
        for performance in venue_performances(&offers, venue)? {
            self.visit_performance_rows(performance, &mut visit)?;
        }
        if let Some(offices) = self.open_office_table()? {
            offices.each_of(venue, |key, value| {
                visit(RowKey::new(TableKind::Office, key), value.to_vec()).map(|()| true)
            })?;
        }
        let outbox = self.state.open_table(self.names.outbox()).map_err(FatalError::from)?;
        for row in outbox.range::<u64>(..).map_err(FatalError::from)? {
            let (number, bytes) = row.map_err(FatalError::from)?;
            let task: OutboxTask = record::decode(bytes.value())?;
            if task.partition() == venue {
                let name = RowKey::new(TableKind::Task, &number.value().to_be_bytes());
                visit(name, bytes.value().to_vec())?;
            }
        }
        Ok(())
    }

    /// Calls `visit` for a performance's seat blocks, customer counts, orders and gateway call logs.
    fn visit_performance_rows<E: From<FatalError>>(
        &self,
        performance: PerformanceId,
        visit: &mut impl FnMut(RowKey, Vec<u8>) -> Result<(), E>,
    ) -> Result<(), E> {
        let seats: RowTable<20> = self.open_row_table(self.names.seats())?;
        let first = block_key(performance, 0);
        let last = block_key(performance, u32::MAX);
        for row in seats.range::<&SeatsKey>(&first..=&last).map_err(FatalError::from)? {
            let (key, bytes) = row.map_err(FatalError::from)?;
            visit(RowKey::new(TableKind::Seats, key.value()), bytes.value().to_vec())?;
        }
        let customers: RowTable<32> = self.open_row_table(self.names.customers())?;
        let first = customer_key(performance, CustomerKey(0));
        let last = customer_key(performance, CustomerKey(u128::MAX));
        for row in customers.range::<&PairKey>(&first..=&last).map_err(FatalError::from)? {
            let (key, bytes) = row.map_err(FatalError::from)?;
            visit(RowKey::new(TableKind::Customer, key.value()), bytes.value().to_vec())?;
        }
        let orders: RowTable<16> = self.open_row_table(self.names.orders())?;
        let calls = self.calls_table()?;
        let listed = self.state.open_table(self.names.performance_orders()).map_err(FatalError::from)?;
        let first = order_key(performance, OrderId(0));
        let last = order_key(performance, OrderId(u128::MAX));
        for row in listed.range::<&PairKey>(&first..=&last).map_err(FatalError::from)? {
            let (key, ()) = row.map(|(key, _nothing)| (key, ())).map_err(FatalError::from)?;
            let id = tables::id_key(split_pair(key.value()).1);
            let bytes = orders.get(&id).map_err(FatalError::from)?;
            let bytes = bytes.ok_or_else(|| FatalError::contradiction("an order is listed but not there"))?;
            visit(RowKey::new(TableKind::Order, &id), encode_order_for_transfer(bytes.value())?)?;
            let said = calls.as_ref().map_or(Ok(None), |calls| calls.get(&id)).map_err(FatalError::from)?;
            if let Some(said) = said {
                visit(RowKey::new(TableKind::Calls, &id), said.value().to_vec())?;
            }
        }
        Ok(())
    }

    /// Returns the current value of a row, in transfer encoding.
    ///
    /// # Errors
    /// Fails on a storage error, a corrupt record or a malformed key.
    pub fn row(&self, name: RowKey) -> Result<RowUpdate, FatalError> {
        let value = match name.shelf {
            TableKind::Layout => self.read_row_value::<20>(self.names.layouts(), &name)?,
            TableKind::Offer => self.read_row_value::<16>(self.names.performances_table(), &name)?,
            TableKind::Header => self.read_row_value::<16>(self.names.inventory_counts(), &name)?,
            TableKind::Seats => self.read_row_value::<20>(self.names.seats(), &name)?,
            TableKind::Kill => self.read_row_value::<16>(self.names.kills(), &name)?,
            TableKind::Hold => self.read_row_value::<16>(self.names.holds(), &name)?,
            TableKind::Customer => self.read_row_value::<32>(self.names.customers(), &name)?,
            TableKind::Turnover => self.read_row_value::<16>(self.names.sales_totals(), &name)?,
            TableKind::Calls => self.read_row_value::<16>(self.names.gateway_calls(), &name)?,
            TableKind::Office => self.read_row_value::<32>(self.names.offices(), &name)?,
            TableKind::Order => {
                let order = self.read_row_value::<16>(self.names.orders(), &name)?;
                order.map(|bytes| encode_order_for_transfer(&bytes)).transpose()?
            }
            TableKind::Task => {
                let outbox = self.state.open_table(self.names.outbox())?;
                outbox.get(u64::from_be_bytes(*name.key()?))?.map(|bytes| bytes.value().to_vec())
            }
        };
        Ok(RowUpdate { name, value: value.map(Blob) })
    }

    /// Returns the keys of the venue's rows that were written after log index `after` while change tracking
    /// was on.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn changed_row_keys(&self, venue: u32, after: u64) -> Result<BTreeSet<RowKey>, FatalError> {
        let notes = self.state.open_table(self.names.tracked_changes())?;
        let mut names = BTreeSet::new();
        for row in notes.range((venue, after.saturating_add(1))..=(venue, u64::MAX))? {
            names.append(&mut record::decode(row?.1.value())?);
        }
        Ok(names)
    }

    /// Computes the digest of all rows of a venue.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn venue_digest(&self, venue: u32) -> Result<Digest, FatalError> {
        let mut digest = Digest::default();
        self.each_row::<FatalError>(venue, |name, value| {
            digest.add(&name, &value);
            Ok(())
        })?;
        Ok(digest)
    }

    /// Returns the venue's responses stored under idempotency keys after log index `after` and no earlier
    /// than `since_ms`. The result holds the most recent `max` responses, oldest first.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn venue_answers(
        &self,
        venue: u32,
        after: u64,
        since_ms: u64,
        max: usize,
    ) -> Result<Vec<StoredAnswer>, FatalError> {
        command_log::venue_answers(self.state, &self.names.journal, venue, after, since_ms, max)
    }

    fn open_row_table<const N: usize>(
        &self,
        table: redb::TableDefinition<'_, &'static [u8; N], &'static [u8]>,
    ) -> Result<RowTable<N>, FatalError> {
        Ok(self.state.open_table(table)?)
    }

    fn read_row_value<const N: usize>(
        &self,
        table: redb::TableDefinition<'_, &'static [u8; N], &'static [u8]>,
        name: &RowKey,
    ) -> Result<Option<Vec<u8>>, FatalError> {
        Ok(self.open_row_table(table)?.get(name.key::<N>()?)?.map(|bytes| bytes.value().to_vec()))
    }
}

/// Calls `visit` for a venue's rows in one table. Scans all keys, so use it only on small tables.
fn visit_venue_rows<const N: usize, E: From<FatalError>>(
    table: &RowTable<N>,
    shelf: TableKind,
    venue: u32,
    visit: &mut impl FnMut(RowKey, Vec<u8>) -> Result<(), E>,
) -> Result<(), E> {
    for row in table.range::<&[u8; N]>(..).map_err(FatalError::from)?.inspect(count_key) {
        let (key, bytes) = row.map_err(FatalError::from)?;
        if venue_from_key(key.value()) == venue {
            visit(RowKey::new(shelf, key.value()), bytes.value().to_vec())?;
        }
    }
    Ok(())
}

/// Returns the venue's performance ids in ascending order.
fn venue_performances(
    offers: &impl ReadableTable<&'static [u8; 16], &'static [u8]>,
    venue: u32,
) -> Result<Vec<PerformanceId>, FatalError> {
    let mut found = Vec::new();
    for row in offers.range::<&[u8; 16]>(..)?.inspect(count_key) {
        let (key, _offer) = row?;
        if venue_from_key(key.value()) == venue {
            found.push(PerformanceId(u128::from_be_bytes(*key.value())));
        }
    }
    Ok(found)
}
