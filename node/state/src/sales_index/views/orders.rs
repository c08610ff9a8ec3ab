//! Lists of orders by their time of sale, and orders by booking number or hold.
//!
//! A row covers a *block* of 64 consecutive ids, and its sum has one bit for each order. The orders of one log entry
//! have neighboring ids, so a busy on-sale writes a few rows for each entry, not for each order.
//!
//! | view | key |
//! |---|---|
//! | [`View::Orders`] | list, [`Recency`] of the block's last id |
//! | [`View::BookingNumbers`] | counter of the block's last id, that id |
//! | [`View::Holds`] | hold, order; one row for each order that does not closely follow its hold |

use std::ops::Range;

use marquee_ledger::orders::eligibility::Channel;
use marquee_ledger::orders::order::OrderStatus;
use marquee_ledger::store::read::Reader;
use marquee_ledger::{BookingNumber, EventId, FatalError, HoldId, Order, OrderId, PerformanceId};

use super::View;
use crate::sales_index::entries::Entries;
use crate::sales_index::{Direction, IndexRow, KeyRange, Sale, SalesIndex, Scope, bytes_at, id_at};

/// The low bits of an id's counter, which number the ids of a block.
const BLOCK_MASK: u64 = 63;
/// The position of the counter in an id.
const COUNTER_SHIFT: u32 = 8;
/// An order *closely follows* its hold within this many ids and milliseconds. It is found among the next booking numbers,
/// which saves an API purchase a row.
const CLOSE_IDS_MAX: u64 = 1_024;
const CLOSE_MS_MAX: u64 = 1_000;

/// An order's time of sale and id, encoded so that the newest order sorts first. The id alone does not suffice,
/// because a branch's orders have the time of their allotment in it.
pub type Recency = [u8; 24];

/// Returns an order's position in a list.
#[must_use]
pub fn recency(placed_at_ms: u64, order: OrderId) -> Recency {
    let mut bytes = [0; 24];
    bytes[..8].copy_from_slice(&(!placed_at_ms).to_be_bytes());
    bytes[8..].copy_from_slice(&(!order.0).to_be_bytes());
    bytes
}

/// The inverse of [`recency`].
#[must_use]
pub fn split_recency(bytes: &Recency) -> (u64, OrderId) {
    let placed_at_ms = !u64::from_be_bytes(std::array::from_fn(|position| bytes[position]));
    (placed_at_ms, OrderId(!u128::from_be_bytes(std::array::from_fn(|position| bytes[8 + position]))))
}

/// The orders that have one property.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum OrderList {
    /// The orders of a sales channel.
    Channel(Channel),
    /// The orders of an event.
    Event(EventId),
    /// The orders of a performance.
    Performance(PerformanceId),
    /// The orders with a status.
    Status(OrderStatus),
    /// The orders that another system sold. They are in no [`Channel`](Self::Channel) list.
    Imported,
}

impl OrderList {
    /// Disjoint lists that together have all orders.
    pub const ALL_ORDERS: &[Self] = &[
        Self::Channel(Channel::Online),
        Self::Channel(Channel::Counter),
        Self::Channel(Channel::Reseller),
        Self::Imported,
    ];

    /// Returns the lists that an order belongs to.
    #[must_use]
    pub fn of(order: &Order) -> [Self; 4] {
        [
            if order.is_imported() { Self::Imported } else { Self::Channel(order.channel()) },
            Self::Event(order.event),
            Self::Performance(order.performance),
            Self::Status(order.status),
        ]
    }

    /// Returns whether the index has this list. Most orders are booked, so their list would save no work.
    #[must_use]
    pub const fn is_stored(self) -> bool {
        !matches!(self, Self::Status(OrderStatus::Booked))
    }

    fn prefix(self) -> Vec<u8> {
        match self {
            Self::Channel(channel) => vec![0, channel as u8],
            Self::Event(event) => [&[1], &event.0.to_be_bytes()[..]].concat(),
            Self::Performance(performance) => [&[2], &performance.0.to_be_bytes()[..]].concat(),
            Self::Status(status) => vec![3, status as u8],
            Self::Imported => vec![4],
        }
    }
}

pub(super) fn add_order(entries: &mut Entries, order: &Order, counterpart: Option<&Order>, scope: Scope) {
    let counter = BookingNumber::from(order.id).counter();
    let last = OrderId(order.id.0 | (u128::from(BLOCK_MASK) << COUNTER_SHIFT));
    let block = recency(order.placed_at_ms, last);
    let bit = [1_i64 << (!counter & BLOCK_MASK)];
    let shared = counterpart.map(OrderList::of);
    for list in OrderList::of(order) {
        if list.is_stored() && shared.is_none_or(|shared| !shared.contains(&list)) {
            entries.add(View::Orders, scope, &[&list.prefix(), &block], &bit);
        }
    }
    if counterpart.is_some() {
        return;
    }
    entries.add(
        View::BookingNumbers,
        scope,
        &[&(counter | BLOCK_MASK).to_be_bytes(), &last.0.to_be_bytes()],
        &bit,
    );
    if !closely_follows(order.id, order.hold) {
        entries.post(
            View::Holds,
            scope,
            &[&order.hold.0.to_be_bytes(), &order.id.0.to_be_bytes()],
            Vec::new(),
        );
    }
}

fn counter_of(id: u128) -> u64 {
    BookingNumber::from(OrderId(id)).counter()
}

fn closely_follows(order: OrderId, hold: HoldId) -> bool {
    counter_of(order.0).wrapping_sub(counter_of(hold.0)) <= CLOSE_IDS_MAX
        && order.millis().wrapping_sub(hold.millis()) <= CLOSE_MS_MAX
}

/// Returns the orders of the block that ends with the id `last`.
fn block_orders(row: &IndexRow, last: OrderId) -> Result<Vec<OrderId>, FatalError> {
    let [bits] = row.sums::<1>()?;
    let offsets = (0..=BLOCK_MASK).filter(|offset| (bits >> *offset) & 1 == 1);
    Ok(offsets.map(|offset| OrderId(last.0 ^ (u128::from(offset) << COUNTER_SHIFT))).collect())
}

impl SalesIndex {
    /// Returns the first `limit` orders behind the position `after` that are in one of the disjoint `lists`.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt row.
    pub fn newest_orders(
        &self,
        scopes: &[Scope],
        lists: &[OrderList],
        sold_ms: &Range<u64>,
        after: Option<Recency>,
        limit: usize,
    ) -> Result<Vec<Recency>, FatalError> {
        let after = after.unwrap_or_default().max(recency(sold_ms.end, OrderId(0)));
        let (after_ms, after_id) = split_recency(&after);
        let first_block = recency(after_ms, OrderId(after_id.0 | (u128::from(BLOCK_MASK) << COUNTER_SHIFT)));
        let mut orders = Vec::<Recency>::new();
        for list in lists {
            let prefix = list.prefix();
            let key = |block: Recency| [&prefix[..], &block[..]].concat();
            // Once the result is full, a further list can only contribute newer orders.
            let oldest = orders.last().copied().filter(|_oldest| orders.len() == limit);
            let end = oldest.unwrap_or_else(|| recency(sold_ms.start, OrderId(0)));
            let keys = KeyRange::default().starting_at(&key(first_block)).below(&key(end));
            let enough = orders.len() + limit;
            let mut previous = None;
            for row in self.scan(View::Orders, scopes, &keys, Direction::Ascending)? {
                let row = row?;
                let block: Recency = bytes_at(row.key(), prefix.len())?;
                // Several sellers can share a block.
                if previous.replace(block) != Some(block) && orders.len() >= enough {
                    break;
                }
                let (placed_at_ms, last) = split_recency(&block);
                let positions = block_orders(&row, last)?.into_iter().map(|id| recency(placed_at_ms, id));
                orders.extend(positions.filter(|position| *position > after));
            }
            orders.sort_unstable();
            orders.truncate(limit);
        }
        Ok(orders)
    }

    /// Finds the order with a booking number. The result is exact even while the index is incomplete.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt row.
    pub fn order_by_number(
        &self,
        ledger: &Reader<'_>,
        number: BookingNumber,
    ) -> Result<Option<OrderId>, FatalError> {
        let scopes = self.scopes(View::BookingNumbers, &[number.venue], None)?;
        let prefix = (number.counter() | BLOCK_MASK).to_be_bytes();
        for row in
            self.scan(View::BookingNumbers, &scopes, &KeyRange::prefixed(&prefix), Direction::Ascending)?
        {
            let row = row?;
            let orders = block_orders(&row, OrderId(id_at(row.key(), prefix.len())?))?;
            if let Some(order) = orders.into_iter().find(|order| BookingNumber::from(*order) == number) {
                return Ok(Some(order));
            }
        }
        if self.covers(&[number.venue])? { Ok(None) } else { ledger.order_by_number(number) }
    }

    /// Finds the order that was placed from a hold. While the index is incomplete, a miss falls back to
    /// [`Reader::order_of_hold`].
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt row.
    pub fn order_of_hold(&self, ledger: &Reader<'_>, hold: HoldId) -> Result<Option<Order>, FatalError> {
        let venues = [hold.partition()];
        let counter = counter_of(hold.0);
        let mut candidates = Vec::new();
        let scopes = self.scopes(View::BookingNumbers, &venues, None)?;
        let end = ((counter + CLOSE_IDS_MAX) | BLOCK_MASK) + 1;
        let blocks = KeyRange::default().starting_at(&counter.to_be_bytes()).below(&end.to_be_bytes());
        for row in self.scan(View::BookingNumbers, &scopes, &blocks, Direction::Ascending)? {
            let row = row?;
            let orders = block_orders(&row, OrderId(id_at(row.key(), size_of::<u64>())?))?;
            candidates.extend(orders.into_iter().rev().filter(|order| closely_follows(*order, hold)));
        }
        let prefix = hold.0.to_be_bytes();
        for row in self.scan(View::Holds, &scopes, &KeyRange::prefixed(&prefix), Direction::Ascending)? {
            candidates.push(OrderId(id_at(row?.key(), prefix.len())?));
        }
        for id in candidates {
            if let Some(order) = ledger.order(id)?.filter(|order| order.hold == hold && order.claims_hold()) {
                return Ok(Some(order));
            }
        }
        if self.covers(&venues)? { Ok(None) } else { ledger.order_of_hold(hold) }
    }

    /// Returns a performance's venue and seller, if any of its sales are indexed.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt row.
    pub fn scope_of(&self, performance: PerformanceId) -> Result<Option<Scope>, FatalError> {
        let Some(table) = &self.0 else { return Ok(None) };
        Ok(Sale::read(table, performance)?.map(|sale| sale.scope))
    }
}
