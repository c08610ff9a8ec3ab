//! A part of the audit in small steps, for a node that sells: do a performance's index of orders, its orders and its seats agree?
//!
//! Each step reads a snapshot of its own and compares only what one commit changes together. So sales between the steps are no
//! findings, and no snapshot lives long enough to make the file grow.

use std::collections::BTreeSet;

use redb::{ReadOnlyTable, ReadTransaction};

use super::money;
use crate::broken::Broken;
use crate::change::SeatStatus;
use crate::command::Place;
use crate::ids::{OrderId, PerformanceId};
use crate::order::Order;
use crate::read::Reader;
use crate::tables::{self, BLOCK_SEATS, IdKey, Names, PairKey, SeatBlock, SeatsKey, block_key, order_key};

/// A walk through one performance.
#[derive(Debug, Clone)]
pub struct Patrol {
    performance: PerformanceId,
    next: Option<Next>,
}

#[derive(Debug, Clone, Copy)]
enum Next {
    /// The index, from this order on: each is there, and has its seats.
    Orders(OrderId),
    /// The seats, from this block on: each that is booked has a ticket, of an order in the index.
    Seats(u32),
}

impl Patrol {
    /// At its beginning.
    #[must_use]
    pub const fn of(performance: PerformanceId) -> Self {
        Self { performance, next: Some(Next::Orders(OrderId(0))) }
    }

    /// Reads some `limit` orders, and tells what is wrong in words; none when the walk is over, or the venue is not sold here.
    ///
    /// # Errors
    /// When the storage failed or a record is damaged.
    pub fn step(
        &mut self,
        state: &ReadTransaction,
        namespace: &str,
        limit: usize,
    ) -> Result<Option<Vec<String>>, Broken> {
        let is_sold = Reader::open(state, namespace)?.standing(self.performance.partition())?.sells();
        let Some(next) = self.next.filter(|_next| is_sold) else { return Ok(None) };
        let names = Names::new(namespace);
        let rows = Rows {
            performance: self.performance,
            index: state.open_table(names.performance_orders())?,
            orders: state.open_table(names.orders())?,
            seats: state.open_table(names.seats())?,
        };
        let mut wrong = Vec::new();
        self.next = match next {
            Next::Orders(from) => Some(rows.check_orders(from, limit.max(1), &mut wrong)?),
            Next::Seats(from) => rows.check_seats(from, limit.div_ceil(BLOCK_SEATS).max(1), &mut wrong)?,
        };
        Ok(Some(wrong))
    }
}

struct Rows {
    performance: PerformanceId,
    index: ReadOnlyTable<&'static PairKey, ()>,
    orders: ReadOnlyTable<&'static IdKey, &'static [u8]>,
    seats: ReadOnlyTable<&'static SeatsKey, &'static [u8]>,
}

impl Rows {
    fn check_orders(&self, from: OrderId, limit: usize, wrong: &mut Vec<String>) -> Result<Next, Broken> {
        let performance = self.performance;
        let (first, last) = (order_key(performance, from), order_key(performance, OrderId(u128::MAX)));
        for (nth, row) in self.index.range::<&PairKey>(&first..=&last)?.enumerate() {
            let id = OrderId(tables::split_pair(row?.0.value()).1);
            if nth == limit {
                return Ok(Next::Orders(id));
            }
            let Some(order) = self.order(id)? else {
                wrong.push(format!("{id} is in the list of {performance}, and is none of its orders"));
                continue;
            };
            wrong.extend(money::faults(&order));
            for seat in seats_of(&order) {
                let block = self.seats.get(&block_key(performance, (seat / BLOCK_SEATS) as u32))?;
                let block = block.map(|bytes| SeatBlock::decode(bytes.value())).transpose()?;
                if block.map(|block| block.seats[seat % BLOCK_SEATS]) != Some((SeatStatus::Booked, id.0)) {
                    wrong.push(format!("{id} has seat {seat} of {performance}, but the seat says otherwise"));
                }
            }
        }
        Ok(Next::Seats(0))
    }

    fn check_seats(&self, from: u32, blocks: usize, wrong: &mut Vec<String>) -> Result<Option<Next>, Broken> {
        let performance = self.performance;
        let (first, last) = (block_key(performance, from), block_key(performance, u32::MAX));
        for (nth, row) in self.seats.range::<&SeatsKey>(&first..=&last)?.enumerate() {
            let (key, bytes) = row?;
            let (_performance, number) = tables::split_block_key(key.value());
            if nth == blocks {
                return Ok(Some(Next::Seats(number)));
            }
            let seats = (number as usize * BLOCK_SEATS..).zip(SeatBlock::decode(bytes.value())?.seats);
            let mut owners = BTreeSet::new();
            for (seat, (_booked, owner)) in
                seats.filter(|(_seat, (status, _owner))| *status == SeatStatus::Booked)
            {
                let id = OrderId(owner);
                if !self.order(id)?.is_some_and(|order| seats_of(&order).any(|own| own == seat)) {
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

    fn order(&self, id: OrderId) -> Result<Option<Order>, Broken> {
        let order = tables::order_of(&self.orders, id)?;
        Ok(order.filter(|order| order.id == id && order.performance == self.performance))
    }
}

fn seats_of(order: &Order) -> impl Iterator<Item = usize> {
    order.valid_tickets().filter_map(|(_index, ticket)| match ticket.place.place {
        Place::Seat(seat) => Some(seat as usize),
        Place::Area(_) => None,
    })
}
