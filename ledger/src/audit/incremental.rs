//! An incremental consistency check for live nodes. It verifies that a performance's order index, orders and
//! seats agree.
//!
//! Each step reads its own snapshot and compares only records that are changed in the same commit. Sales
//! between steps therefore cause no false positives, and no snapshot lives long enough to make the database
//! file grow.

use std::collections::BTreeSet;

use redb::{ReadOnlyTable, ReadTransaction};

use super::money;
use crate::change::SeatStatus;
use crate::command::SeatOrArea;
use crate::ids::{OrderId, PerformanceId};
use crate::orders::order::Order;
use crate::store::error::FatalError;
use crate::store::read::Reader;
use crate::store::tables;
use crate::store::tables::{
    IdKey, PairKey, SEATS_PER_BLOCK, SeatBlock, SeatsKey, TableNames, block_key, order_key,
};

/// A resumable consistency check of one performance.
#[derive(Debug, Clone)]
pub struct IncrementalCheck {
    performance: PerformanceId,
    next: Option<CheckCursor>,
}

#[derive(Debug, Clone, Copy)]
enum CheckCursor {
    /// Check, starting at this order, that each indexed order exists and owns its seats.
    Orders(OrderId),
    /// Check, starting at this block, that each booked seat has a ticket in an indexed order.
    Seats(u32),
}

impl IncrementalCheck {
    /// Starts a check of `performance`.
    #[must_use]
    pub const fn for_performance(performance: PerformanceId) -> Self {
        Self { performance, next: Some(CheckCursor::Orders(OrderId(0))) }
    }

    /// Checks the next `limit` or so orders or seats and returns descriptions of the violations. Returns
    /// `None` if the check is complete or this group does not sell the venue.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn step(
        &mut self,
        state: &ReadTransaction,
        namespace: &str,
        limit: usize,
    ) -> Result<Option<Vec<String>>, FatalError> {
        let ledger = Reader::open(state, namespace)?;
        let is_sold = ledger.migration_state(self.performance.partition())?.is_selling();
        let Some(next) = self.next.filter(|_next| is_sold) else { return Ok(None) };
        let names = TableNames::new(namespace);
        let rows = PerformanceTables {
            performance: self.performance,
            index: state.open_table(names.performance_orders())?,
            orders: state.open_table(names.orders())?,
            seats: state.open_table(names.seats())?,
        };
        let mut wrong = Vec::new();
        self.next = match next {
            CheckCursor::Orders(from) => Some(rows.check_orders(&ledger, from, limit.max(1), &mut wrong)?),
            CheckCursor::Seats(from) => {
                rows.check_seats(from, limit.div_ceil(SEATS_PER_BLOCK).max(1), &mut wrong)?
            }
        };
        Ok(Some(wrong))
    }
}

struct PerformanceTables {
    performance: PerformanceId,
    index: ReadOnlyTable<&'static PairKey, ()>,
    orders: ReadOnlyTable<&'static IdKey, &'static [u8]>,
    seats: ReadOnlyTable<&'static SeatsKey, &'static [u8]>,
}

impl PerformanceTables {
    fn check_orders(
        &self,
        ledger: &Reader<'_>,
        from: OrderId,
        limit: usize,
        wrong: &mut Vec<String>,
    ) -> Result<CheckCursor, FatalError> {
        let performance = self.performance;
        let first = order_key(performance, from);
        let last = order_key(performance, OrderId(u128::MAX));
        for (nth, row) in self.index.range::<&PairKey>(&first..=&last)?.enumerate() {
            let id = OrderId(tables::split_pair(row?.0.value()).1);
            if nth == limit {
                return Ok(CheckCursor::Orders(id));
            }
            let Some(order) = self.load_order(id)? else {
                wrong.push(format!("{id} is in the list of {performance}, and is none of its orders"));
                continue;
            };
            wrong.extend(money::find_violations(&order, ledger.open_office_table()?));
            for seat in booked_seats(&order) {
                let block = self.seats.get(&block_key(performance, (seat / SEATS_PER_BLOCK) as u32))?;
                let block = block.map(|bytes| SeatBlock::decode(bytes.value())).transpose()?;
                if block.map(|block| block.seats[seat % SEATS_PER_BLOCK]) != Some((SeatStatus::Booked, id.0))
                {
                    wrong.push(format!("{id} has seat {seat} of {performance}, but the seat says otherwise"));
                }
            }
        }
        Ok(CheckCursor::Seats(0))
    }

    fn check_seats(
        &self,
        from: u32,
        blocks: usize,
        wrong: &mut Vec<String>,
    ) -> Result<Option<CheckCursor>, FatalError> {
        let performance = self.performance;
        let first = block_key(performance, from);
        let last = block_key(performance, u32::MAX);
        for (nth, row) in self.seats.range::<&SeatsKey>(&first..=&last)?.enumerate() {
            let (key, bytes) = row?;
            let (_performance, number) = tables::split_block_key(key.value());
            if nth == blocks {
                return Ok(Some(CheckCursor::Seats(number)));
            }
            let seats = (number as usize * SEATS_PER_BLOCK..).zip(SeatBlock::decode(bytes.value())?.seats);
            let mut owners = BTreeSet::new();
            for (seat, (_booked, owner)) in
                seats.filter(|(_seat, (status, _owner))| *status == SeatStatus::Booked)
            {
                let id = OrderId(owner);
                if !self.load_order(id)?.is_some_and(|order| booked_seats(&order).any(|own| own == seat)) {
                    wrong.push(format!(
                        "seat {seat} of {performance} is booked by {id}, which has no ticket for it"
                    ));
                } else if owners.insert(id) && self.index.get(&order_key(performance, id))?.is_none() {
                    wrong.push(format!("{id} is missing in the list of {performance}"));
                }
            }
        }
        Ok(None)
    }

    fn load_order(&self, id: OrderId) -> Result<Option<Order>, FatalError> {
        let order = tables::read_order(&self.orders, id)?;
        Ok(order.filter(|order| order.id == id && order.performance == self.performance))
    }
}

fn booked_seats(order: &Order) -> impl Iterator<Item = usize> {
    order.valid_tickets().filter_map(|(_index, ticket)| match ticket.place.place {
        SeatOrArea::Seat(seat) => Some(seat as usize),
        SeatOrArea::Area(_) => None,
    })
}
