//! Receiving a migrating venue's rows at the destination, before and during the cutover.

use std::collections::BTreeSet;

use redb::ReadableTable;

use crate::apply::{ApplyError, LedgerEntry};
use crate::change::OutboxTask;
use crate::ids::{OrderId, PerformanceId};
use crate::levels;
use crate::operations::migration::{
    DestinationProgress, Digest, RowBatch, RowKey, RowUpdate, StoredAnswer, TableKind, TrackedTable,
    encode_order_for_transfer, venue_from_key,
};
use crate::orders::order::Order;
use crate::privacy::rules::erased_tables::Erased;
use crate::refusal::Refusal;
use crate::store::command_log::KeyLookup;
use crate::store::error::FatalError;
use crate::store::tables::{PerformanceRecord, id_key, order_key};
use crate::store::{record, tables};

impl LedgerEntry<'_> {
    /// Returns the value that `digest` will have once `rows` are written.
    pub(super) fn digest_after_rows(
        &self,
        venue: u32,
        rows: &[RowUpdate],
        mut digest: Digest,
    ) -> Result<Digest, FatalError> {
        for RowUpdate { name, value } in rows {
            if let Some(before) = self.local_row_value(venue, name)? {
                digest.subtract(name, &before);
            }
            if let Some(value) = value {
                digest.add(name, &value.0);
            }
        }
        Ok(digest)
    }

    /// Stores one batch of a migration: its rows and its responses for idempotency keys.
    pub(super) fn import_batch(&mut self, venue: u32, piece: &RowBatch) -> Result<(), FatalError> {
        // A row can replace an earlier copy from before an erasure.
        self.note_erased(Erased::Buyer);
        for row in &piece.rows {
            self.import_row(venue, row)?;
        }
        self.import_answers(venue, &piece.answers)
    }

    fn import_row(&mut self, venue: u32, row: &RowUpdate) -> Result<(), FatalError> {
        let RowUpdate { name, value } = row;
        let value = value.as_ref().map(|value| value.0.as_slice());
        let tables = &mut self.tables;
        match name.shelf {
            TableKind::Layout => write_row(&mut tables.layouts, name, value),
            TableKind::Offer => {
                let performance = PerformanceId(u128::from_be_bytes(*name.key::<16>()?));
                self.memory.import_performance(performance, value);
                write_row(&mut tables.offers, name, value)
            }
            TableKind::Header => write_row(&mut tables.headers, name, value),
            TableKind::Seats => write_row(&mut tables.seats, name, value),
            TableKind::Kill => write_row(&mut tables.kills, name, value),
            TableKind::Hold => write_row(&mut tables.holds, name, value),
            TableKind::Customer => write_row(&mut tables.customers, name, value),
            TableKind::Turnover => write_row(&mut tables.turnovers, name, value),
            TableKind::Calls => write_row(&mut tables.calls, name, value),
            TableKind::Office => write_row(&mut tables.offices, name, value),
            TableKind::Order => self.import_order(name, value),
            TableKind::Task => {
                let key = (venue, u64::from_be_bytes(*name.key()?));
                match value {
                    Some(value) => drop(tables.arriving.insert(key, value)?),
                    None => drop(tables.arriving.remove(key)?),
                }
                Ok(())
            }
        }
    }

    /// Stores an incoming order. Its `changed_at_index` is set to the current log index, because the source's
    /// indices mean nothing in this group's journal.
    fn import_order(&mut self, name: &RowKey, value: Option<&[u8]>) -> Result<(), FatalError> {
        let key = name.key::<16>()?;
        let Some(value) = value else { return Err(FatalError::damaged("an order is never removed")) };
        let order: Order = record::decode(value)?;
        let order = Order { changed_at_index: self.at.index, ..order };
        self.tables.performance_orders.insert(&order_key(order.performance, order.id), ())?;
        self.tables.orders.insert(key, record::encode(&order).as_slice())
    }

    /// Returns the local value of a row in its transfer encoding.
    fn local_row_value(&self, venue: u32, name: &RowKey) -> Result<Option<Vec<u8>>, FatalError> {
        let tables = &self.tables;
        match name.shelf {
            TableKind::Layout => read_row(&*tables.layouts, name),
            TableKind::Offer => read_row(&*tables.offers, name),
            TableKind::Header => read_row(&*tables.headers, name),
            TableKind::Seats => read_row(&*tables.seats, name),
            TableKind::Kill => read_row(&*tables.kills, name),
            TableKind::Hold => read_row(&*tables.holds, name),
            TableKind::Customer => read_row(&*tables.customers, name),
            TableKind::Turnover => read_row(&*tables.turnovers, name),
            TableKind::Calls => read_row(&*tables.calls, name),
            TableKind::Office => read_row(&*tables.offices, name),
            TableKind::Order => {
                let order = read_row(&*tables.orders, name)?;
                order.map(|bytes| encode_order_for_transfer(&bytes)).transpose()
            }
            TableKind::Task => {
                let task = tables.arriving.get((venue, u64::from_be_bytes(*name.key()?)))?;
                Ok(task.map(|bytes| bytes.value().to_vec()))
            }
        }
    }

    /// Imports the source's responses into the journal, so that a retried request gets its original response
    /// here too.
    fn import_answers(&mut self, venue: u32, answers: &[StoredAnswer]) -> Result<(), FatalError> {
        for StoredAnswer { key, answer } in answers {
            match self.journal.find(self.state, *key)? {
                KeyLookup::Nothing => self.journal.record(*key, venue, &answer.0),
                KeyLookup::Answered { .. } | KeyLookup::Reused => {}
            }
        }
        Ok(())
    }

    /// Moves the tasks received during the migration into the outbox under new local task numbers, and
    /// updates the records that refer to them.
    pub(super) fn enqueue_staged_tasks(&mut self, venue: u32) -> Result<(), FatalError> {
        let mut tasks: Vec<OutboxTask> = Vec::new();
        for row in self.tables.arriving.range((venue, 0)..=(venue, u64::MAX))? {
            tasks.push(record::decode(row?.1.value())?);
        }
        self.tables.arriving.retain_in((venue, 0)..=(venue, u64::MAX), |_number, _task| false)?;
        for task in tasks {
            // A takeover cannot reject its data, and a compromised box office must not be able to stop this group.
            if self.level >= levels::ASSIGNED_VENUES
                && let OutboxTask::Charge { order, .. } | OutboxTask::Refund { order, .. } = &task
                && tables::read_order(&*self.tables.orders, *order)?.is_none()
            {
                continue;
            }
            let number = Some(self.add_migrated_task(task.clone())?);
            match task {
                OutboxTask::Charge { order, .. } => {
                    let mut order = self.load_imported_order(order)?;
                    order.charge_task = number;
                    self.save_order(&mut order)?;
                }
                OutboxTask::Refund { order, refund, .. } => {
                    let mut order = self.load_imported_order(order)?;
                    if let Some(refund) = order.refunds.get_mut(usize::from(refund.0)) {
                        refund.task = number;
                    }
                    self.save_order(&mut order)?;
                }
                OutboxTask::CancelOrders { performance } => {
                    let offer: Option<PerformanceRecord> =
                        tables::read_record(&*self.tables.offers, performance.0)?;
                    if let Some(mut offer) = offer
                        && let Some(called_off) = &mut offer.called_off
                    {
                        called_off.task = number;
                        self.tables
                            .offers
                            .insert(&id_key(performance.0), record::encode(&offer).as_slice())?;
                    }
                }
                OutboxTask::IndexOrder { .. }
                | OutboxTask::Notify { .. }
                | OutboxTask::Announce { .. }
                | OutboxTask::AnnounceVenueChange { .. }
                | OutboxTask::NotifyReservations { .. }
                | OutboxTask::ForgetRecipient { .. }
                | OutboxTask::Report { .. } => {}
            }
        }
        Ok(())
    }

    fn load_imported_order(&self, id: OrderId) -> Result<Order, FatalError> {
        tables::read_order(&*self.tables.orders, id)?
            .ok_or_else(|| FatalError::contradiction(format!("a task is about {id}, which did not arrive")))
    }
}

fn write_row<const N: usize>(
    table: &mut TrackedTable<'_, N>,
    name: &RowKey,
    value: Option<&[u8]>,
) -> Result<(), FatalError> {
    match value {
        Some(value) => table.insert(name.key::<N>()?, value),
        None => table.remove(name.key::<N>()?),
    }
}

fn read_row<const N: usize>(
    table: &impl ReadableTable<&'static [u8; N], &'static [u8]>,
    name: &RowKey,
) -> Result<Option<Vec<u8>>, FatalError> {
    Ok(table.get(name.key::<N>()?)?.map(|bytes| bytes.value().to_vec()))
}

/// Validates a batch of migrated rows before any of it is written. Rejects a batch that is out of sequence or
/// corrupt, or that has a malformed row or a row of another venue.
pub(super) fn validate_batch(
    venue: u32,
    arrival: DestinationProgress,
    piece: &RowBatch,
) -> Result<(), ApplyError> {
    if piece.number != arrival.pieces || !piece.has_valid_checksum() {
        return Err(Refusal::Incomplete.into());
    }
    let mut names = BTreeSet::new();
    for RowUpdate { name, value } in &piece.rows {
        let key_len = match name.shelf {
            TableKind::Offer
            | TableKind::Header
            | TableKind::Kill
            | TableKind::Hold
            | TableKind::Order
            | TableKind::Turnover
            | TableKind::Calls => 16,
            TableKind::Layout | TableKind::Seats => 20,
            TableKind::Customer | TableKind::Office => 32,
            TableKind::Task => 8,
        };
        let is_its = name.shelf == TableKind::Task || venue_from_key(&name.key.0) == venue;
        let is_order_sound = match (name.shelf, value) {
            (TableKind::Order, None) => false,
            (TableKind::Order, Some(value)) => record::decode::<Order>(&value.0).is_ok(),
            (
                TableKind::Layout
                | TableKind::Offer
                | TableKind::Header
                | TableKind::Seats
                | TableKind::Kill
                | TableKind::Hold
                | TableKind::Customer
                | TableKind::Task
                | TableKind::Turnover
                | TableKind::Calls
                | TableKind::Office,
                _,
            ) => true,
        };
        // A duplicate row would be counted twice in the digest.
        if name.key.0.len() != key_len || !is_its || !is_order_sound || !names.insert(name) {
            return Err(Refusal::Invalid("a row of a piece is not one of the venue's".to_owned()).into());
        }
    }
    Ok(())
}
