//! Receiving a migrating venue's rows at the destination, before and during the cutover.

use std::collections::BTreeSet;

use redb::ReadableTable;

use crate::apply::{LedgerEntry, Stop};
use crate::broken::Broken;
use crate::change::Task;
use crate::ids::OrderId;
use crate::journal::Found;
use crate::migration::{
    Arrival, Digest, KeptAnswer, NotedRows, Piece, Row, RowName, Shelf, order_to_travel, venue_in,
};
use crate::order::Order;
use crate::record;
use crate::refusal::Refusal;
use crate::tables::{self, Offer, id_key, order_key};

impl LedgerEntry<'_> {
    /// Returns the value that `digest` will have once `rows` are written.
    pub(super) fn digest_with(&self, venue: u32, rows: &[Row], mut digest: Digest) -> Result<Digest, Broken> {
        for Row { name, value } in rows {
            if let Some(before) = self.value_here(venue, name)? {
                digest.take(name, &before);
            }
            if let Some(value) = value {
                digest.add(name, &value.0);
            }
        }
        Ok(digest)
    }

    /// Stores one batch of a migration: its rows and its responses for idempotency keys.
    pub(super) fn put_piece(&mut self, venue: u32, piece: &Piece) -> Result<(), Broken> {
        for row in &piece.rows {
            self.put_row(venue, row)?;
        }
        self.take_answers(venue, &piece.answers)
    }

    fn put_row(&mut self, venue: u32, row: &Row) -> Result<(), Broken> {
        let Row { name, value } = row;
        let value = value.as_ref().map(|value| value.0.as_slice());
        let tables = &mut self.tables;
        match name.shelf {
            Shelf::Layout => put(&mut tables.layouts, name, value),
            Shelf::Offer => {
                self.memory.forget_halls();
                put(&mut tables.offers, name, value)
            }
            Shelf::Header => put(&mut tables.headers, name, value),
            Shelf::Seats => put(&mut tables.seats, name, value),
            Shelf::Kill => put(&mut tables.kills, name, value),
            Shelf::Hold => put(&mut tables.holds, name, value),
            Shelf::Customer => put(&mut tables.customers, name, value),
            Shelf::Turnover => put(&mut tables.turnovers, name, value),
            Shelf::Calls => put(&mut tables.calls, name, value),
            Shelf::Office => put(&mut tables.offices, name, value),
            Shelf::Order => self.put_order(name, value),
            Shelf::Task => {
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
    fn put_order(&mut self, name: &RowName, value: Option<&[u8]>) -> Result<(), Broken> {
        let key = name.key::<16>()?;
        let Some(value) = value else { return Err(Broken::damaged("an order is never removed")) };
        let order: Order = record::decode(value)?;
        let order = Order { changed_at_index: self.at.index, ..order };
        self.tables.performance_orders.insert(&order_key(order.performance, order.id), ())?;
        self.tables.orders.insert(key, record::encode(&order).as_slice())
    }

    /// Returns the local value of a row in its transfer encoding.
    fn value_here(&self, venue: u32, name: &RowName) -> Result<Option<Vec<u8>>, Broken> {
        let tables = &self.tables;
        match name.shelf {
            Shelf::Layout => value_in(&*tables.layouts, name),
            Shelf::Offer => value_in(&*tables.offers, name),
            Shelf::Header => value_in(&*tables.headers, name),
            Shelf::Seats => value_in(&*tables.seats, name),
            Shelf::Kill => value_in(&*tables.kills, name),
            Shelf::Hold => value_in(&*tables.holds, name),
            Shelf::Customer => value_in(&*tables.customers, name),
            Shelf::Turnover => value_in(&*tables.turnovers, name),
            Shelf::Calls => value_in(&*tables.calls, name),
            Shelf::Office => value_in(&*tables.offices, name),
            Shelf::Order => {
                let order = value_in(&*tables.orders, name)?;
                order.map(|bytes| order_to_travel(&bytes)).transpose()
            }
            Shelf::Task => {
                let task = tables.arriving.get((venue, u64::from_be_bytes(*name.key()?)))?;
                Ok(task.map(|bytes| bytes.value().to_vec()))
            }
        }
    }

    /// Imports the source's responses into the journal, so that a retried request gets its original response
    /// here too.
    fn take_answers(&mut self, venue: u32, answers: &[KeptAnswer]) -> Result<(), Broken> {
        for KeptAnswer { key, answer } in answers {
            match self.journal.find(self.state, *key)? {
                Found::Nothing => self.journal.record(*key, venue, &answer.0),
                Found::Answered { .. } | Found::Reused => {}
            }
        }
        Ok(())
    }

    /// Moves the tasks received during the migration into the outbox under new local task numbers, and
    /// updates the records that refer to them.
    pub(super) fn number_tasks(&mut self, venue: u32) -> Result<(), Broken> {
        let mut tasks: Vec<Task> = Vec::new();
        for row in self.tables.arriving.range((venue, 0)..=(venue, u64::MAX))? {
            tasks.push(record::decode(row?.1.value())?);
        }
        self.tables.arriving.retain_in((venue, 0)..=(venue, u64::MAX), |_number, _task| false)?;
        for task in tasks {
            let number = Some(self.adopt_task(task.clone())?);
            match task {
                Task::Charge { order, .. } => {
                    let mut order = self.arrived_order(order)?;
                    order.charge_task = number;
                    self.save_order(&mut order)?;
                }
                Task::Refund { order, refund, .. } => {
                    let mut order = self.arrived_order(order)?;
                    if let Some(refund) = order.refunds.get_mut(usize::from(refund.0)) {
                        refund.task = number;
                    }
                    self.save_order(&mut order)?;
                }
                Task::CancelOrders { performance } => {
                    let offer: Option<Offer> = tables::record_of(&*self.tables.offers, performance.0)?;
                    if let Some(mut offer) = offer
                        && let Some(called_off) = &mut offer.called_off
                    {
                        called_off.task = number;
                        self.tables
                            .offers
                            .insert(&id_key(performance.0), record::encode(&offer).as_slice())?;
                    }
                }
                Task::IndexOrder { .. }
                | Task::Notify { .. }
                | Task::Announce { .. }
                | Task::Report { .. } => {}
            }
        }
        Ok(())
    }

    fn arrived_order(&self, id: OrderId) -> Result<Order, Broken> {
        tables::order_of(&*self.tables.orders, id)?
            .ok_or_else(|| Broken::contradiction(format!("a task is about {id}, which did not arrive")))
    }
}

fn put<const N: usize>(
    table: &mut NotedRows<'_, N>,
    name: &RowName,
    value: Option<&[u8]>,
) -> Result<(), Broken> {
    match value {
        Some(value) => table.insert(name.key::<N>()?, value),
        None => table.remove(name.key::<N>()?),
    }
}

fn value_in<const N: usize>(
    table: &impl ReadableTable<&'static [u8; N], &'static [u8]>,
    name: &RowName,
) -> Result<Option<Vec<u8>>, Broken> {
    Ok(table.get(name.key::<N>()?)?.map(|bytes| bytes.value().to_vec()))
}

/// Validates a batch of migrated rows before any of it is written. Rejects a batch that is out of sequence or
/// corrupt, or that has a malformed row or a row of another venue.
pub(super) fn check_next(venue: u32, arrival: Arrival, piece: &Piece) -> Result<(), Stop> {
    if piece.number != arrival.pieces || !piece.is_sound() {
        return Err(Refusal::Incomplete.into());
    }
    let mut names = BTreeSet::new();
    for Row { name, value } in &piece.rows {
        let key_len = match name.shelf {
            Shelf::Offer
            | Shelf::Header
            | Shelf::Kill
            | Shelf::Hold
            | Shelf::Order
            | Shelf::Turnover
            | Shelf::Calls => 16,
            Shelf::Layout | Shelf::Seats => 20,
            Shelf::Customer | Shelf::Office => 32,
            Shelf::Task => 8,
        };
        let is_its = name.shelf == Shelf::Task || venue_in(&name.key.0) == venue;
        let is_order_sound = match (name.shelf, value) {
            (Shelf::Order, None) => false,
            (Shelf::Order, Some(value)) => record::decode::<Order>(&value.0).is_ok(),
            (
                Shelf::Layout
                | Shelf::Offer
                | Shelf::Header
                | Shelf::Seats
                | Shelf::Kill
                | Shelf::Hold
                | Shelf::Customer
                | Shelf::Task
                | Shelf::Turnover
                | Shelf::Calls
                | Shelf::Office,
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
