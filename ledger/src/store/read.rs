//! Read-only queries against a snapshot of the ledger.
//!
//! A [`Reader`] opens only the tables that its queries need, and keeps the most used ones open. The readers of a
//! [`LedgerSnapshot`](crate::LedgerSnapshot) share them. Results reflect the state after the last entry in the
//! snapshot.

use std::collections::BTreeSet;
use std::sync::Arc;

use redb::{ReadTransaction, ReadableTable, ReadableTableMetadata};

use crate::catalog::layout::{Layout, SeatIndex};
use crate::catalog::terms::{PerformanceStatus, Terms};
use crate::change::{OutboxTask, SeatStatus};
use crate::command::{Command, RequestKey};
use crate::holds::hold::Hold;
use crate::holds::limits::{self, Limits};
use crate::ids::{AllotmentId, EventId, HallId, HoldId, OrderId, PerformanceId};
use crate::money::Seller;
use crate::orders::booking_number::BookingNumber;
use crate::orders::order::Order;
use crate::payments::gateway_calls::GatewayCall;
use crate::reports::sales_totals;
use crate::reports::sales_totals::SalesTotals;
use crate::store::codec::AsLogged;
use crate::store::command_log::ChainLink;
use crate::store::error::FatalError;
use crate::store::rows::OfficeRows;
use crate::store::rows_read::count_key;
use crate::store::snapshot::{IdTable, ReadCache};
use crate::store::tables::{
    IdKey, InventoryCounts, KillRecord, PairKey, PerformanceRecord, SEATS_PER_BLOCK, TableNames, id_key,
    order_key, split_pair,
};
use crate::store::{codec, command_log, record, rows_read, tables};

/// Number of outbox tasks read at a time to find the oldest one with a time.
const TASK_BATCH_SIZE: usize = 100;
/// How far a step of the search for a booking number looks for an order of the number's venue.
const BOOKING_NUMBER_PROBE_ORDERS: usize = 256;

/// A read-only view of a ledger's tables in one snapshot.
pub struct Reader<'t> {
    pub(crate) state: &'t ReadTransaction,
    pub(crate) names: Arc<TableNames>,
    pub(crate) cache: Arc<ReadCache>,
}

type PerformanceWithCounts = (Arc<PerformanceRecord>, Arc<InventoryCounts>);

/// Current sales state of a performance.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Performance {
    /// The current sales terms.
    pub terms: Terms,
    /// Whether the performance is scheduled or cancelled.
    pub status: PerformanceStatus,
    /// The cancellation reason, if the performance was cancelled.
    pub cancelled_because: Option<String>,
    /// Sequence number, which increases with every change.
    pub seq: u64,
    /// Counts of numbered seats by status.
    pub seats: SeatCounts,
    /// Counts for each area, by area index.
    pub areas: Vec<AreaCounts>,
    /// Whether the performance ever had an order. If so, it can be cancelled but not withdrawn.
    pub has_orders: bool,
    /// Number of tickets whose buyers confirmed attendance after the latest rescheduling.
    pub coming: u32,
}

/// Record counts of a ledger.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct RecordCounts {
    /// Open holds.
    pub holds: u64,
    /// Orders of any status.
    pub orders: u64,
    /// Pending outbox tasks.
    pub tasks: u64,
}

/// Counts of numbered seats by status. They sum to the capacity.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct SeatCounts {
    /// For sale.
    pub free: u32,
    /// Held for a customer.
    pub held: u32,
    /// Sold.
    pub booked: u32,
    /// Taken off sale.
    pub killed: u32,
}

/// Counts of an area's admissions by status. With the [withheld tickets](Reader::area_counts), they sum to the
/// capacity.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct AreaCounts {
    /// For sale.
    pub free: u32,
    /// Held for a customer.
    pub held: u32,
    /// Sold.
    pub booked: u32,
}

/// A snapshot of all seats and areas of a performance.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Availability {
    /// The performance's sequence number.
    pub seq: u64,
    /// Status of each seat, by seat index.
    pub statuses: Vec<SeatStatus>,
    /// Remaining capacity of each area, by area index.
    pub areas: Vec<u32>,
}

/// Seats that one command took off sale.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct KilledSeats {
    /// The seats that are still off sale, sorted by index.
    pub seats: Vec<SeatIndex>,
    /// Reason for taking the seats off sale.
    pub reason: String,
    /// Time at which the seats were taken off sale, in Unix milliseconds.
    pub at_ms: u64,
}

impl SeatCounts {
    /// Returns the total number of seats.
    #[must_use]
    pub const fn capacity(self) -> u32 {
        self.free + self.held + self.booked + self.killed
    }
}

/// Maximum number of orders scanned from each end to find a hold's order. A full scan takes a few milliseconds.
const HOLD_ORDER_SCAN_LIMIT: usize = 3_000;

impl<'t> Reader<'t> {
    /// Opens the ledger whose tables are in `namespace`.
    ///
    /// # Errors
    /// Fails on a storage error or if no ledger exists in that namespace.
    pub fn open(state: &'t ReadTransaction, namespace: &str) -> Result<Self, FatalError> {
        Self::with_cache(state, Arc::new(TableNames::new(namespace)), Arc::default())
    }

    /// Opens a ledger whose tables were renamed. `name` maps each original table name to its new name.
    ///
    /// # Errors
    /// Fails on a storage error or if the ledger does not exist.
    pub fn open_renamed(
        state: &'t ReadTransaction,
        namespace: &str,
        name: impl Fn(&str) -> String,
    ) -> Result<Self, FatalError> {
        Self::with_cache(state, Arc::new(TableNames::new(namespace).renamed(name)), Arc::default())
    }

    /// Returns the orders placed or changed at log index `index` or later. Scans all orders.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn orders_since(&self, index: u64) -> Result<Vec<Order>, FatalError> {
        let table = self.state.open_table(self.names.orders())?;
        let mut orders = Vec::new();
        for row in table.iter()? {
            let order: Order = record::decode(row?.1.value())?;
            if order.changed_at_index >= index {
                orders.push(order);
            }
        }
        Ok(orders)
    }

    /// Returns the group's limits, or `None` if no command has set them.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn limits(&self) -> Result<Option<Limits>, FatalError> {
        limits::read_from_snapshot(self.state, &self.names.limits)
    }

    /// Returns an order. Its `cancel_until_ms` and `whole_until_ms` reflect the performance's current start
    /// time.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn order(&self, id: OrderId) -> Result<Option<Order>, FatalError> {
        let Some(order) = tables::read_order(self.orders_table()?, id)? else { return Ok(None) };
        Ok(Some(match self.performance_record(order.performance)? {
            Some(offer) => order.with_current_deadlines(&offer.terms),
            None => order,
        }))
    }

    /// Returns the orders with these ids, in the same sequence, skipping ids that do not exist.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn orders(&self, ids: &[OrderId]) -> Result<Vec<Order>, FatalError> {
        // An order is large, so growing the vector would be costly.
        let mut orders = Vec::with_capacity(ids.len());
        for id in ids {
            orders.extend(self.order(*id)?);
        }
        Ok(orders)
    }

    /// Returns an event's seller at a venue. It has no organization until it is recorded.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn event_seller(&self, venue: u32, event: EventId) -> Result<Seller, FatalError> {
        let Some(rows) = self.open_office_table()? else { return Ok(Seller::default()) };
        rows.event_seller(venue, event)
    }

    /// Returns up to `limit` orders of a performance, oldest first, starting after the cursor `after`.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn performance_orders(
        &self,
        performance: PerformanceId,
        after: Option<OrderId>,
        limit: usize,
    ) -> Result<Vec<Order>, FatalError> {
        let first = after.map_or(0, |order| order.0.saturating_add(1));
        let first = order_key(performance, OrderId(first));
        let last = order_key(performance, OrderId(u128::MAX));
        let index = self.state.open_table(self.names.performance_orders())?;
        let mut orders = Vec::new();
        for row in index.range::<&PairKey>(&first..=&last)?.take(limit) {
            let id = OrderId(split_pair(row?.0.value()).1);
            let order = self.order(id)?;
            orders.push(
                order.ok_or_else(|| FatalError::contradiction(format!("{performance} has no order {id}")))?,
            );
        }
        Ok(orders)
    }

    /// Returns the last of a performance's [orders](Self::performance_orders), without reading any.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn newest_performance_order(
        &self,
        performance: PerformanceId,
    ) -> Result<Option<OrderId>, FatalError> {
        let [first, last] = [0, u128::MAX].map(|id| order_key(performance, OrderId(id)));
        let index = self.state.open_table(self.names.performance_orders())?;
        let row = index.range::<&PairKey>(&first..=&last)?.next_back().transpose()?;
        Ok(row.map(|(key, _value)| OrderId(split_pair(key.value()).1)))
    }

    /// Finds the order with this booking number.
    ///
    /// Runs a binary search over all orders, because counters normally ascend with order ids. Restored orders, venue
    /// moves and wrong clocks can break that ordering, so a miss reads the ids of all orders. A node therefore asks its
    /// sales index first.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn order_by_number(&self, number: BookingNumber) -> Result<Option<OrderId>, FatalError> {
        let orders = self.orders_table()?;
        let mut low = 0_u128;
        let mut high = u128::MAX;
        while low < high {
            let middle = low + (high - low) / 2;
            let mut pivot = None;
            let first = id_key(middle);
            let end = id_key(high);
            // Another venue's counter is only a fallback, because it may come from another group.
            for (skipped, row) in orders.range::<&IdKey>(&first..&end)?.enumerate() {
                let order = OrderId(u128::from_be_bytes(*row?.0.value()));
                rows_read::count(1);
                if order.partition() == number.venue || skipped == BOOKING_NUMBER_PROBE_ORDERS {
                    pivot = Some(order);
                    break;
                }
            }
            match pivot {
                Some(order) if BookingNumber::from(order) == number => return Ok(Some(order)),
                Some(order) if order.counter() < number.counter() => low = order.0 + 1,
                _ => high = middle,
            }
        }
        let index = self.state.open_table(self.names.performance_orders())?;
        for row in index.iter()?.rev() {
            let order = OrderId(split_pair(row?.0.value()).1);
            rows_read::count(1);
            if BookingNumber::from(order) == number {
                return Ok(Some(order));
            }
        }
        Ok(None)
    }

    /// Finds the order that was placed from a hold. Scans only the first orders placed after the hold and the
    /// newest ones, so the lookup can miss an order from the middle of a sales rush. A node asks its sales index first.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn order_of_hold(&self, hold: HoldId) -> Result<Option<Order>, FatalError> {
        let table = self.state.open_table(self.names.orders())?;
        // Ids sort by creation time, so the order comes after the hold's id.
        let first = id_key(hold.0);
        let mut rows = table.range::<&IdKey>(&first..)?;
        for is_newest in [false, true].into_iter().cycle().take(2 * HOLD_ORDER_SCAN_LIMIT) {
            let row = if is_newest { rows.next_back() } else { rows.next() };
            let Some(row) = row else { break };
            let order: Order = record::decode(row?.1.value())?;
            if order.hold == hold && order.claims_hold() {
                return Ok(Some(order));
            }
        }
        Ok(None)
    }

    /// Returns an open hold. It may be past its expiry time but not yet removed, so check `expires_at_ms`.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn hold(&self, id: HoldId) -> Result<Option<Hold>, FatalError> {
        tables::read_hold(self.holds_table()?, id.0)
    }

    /// Returns a performance with its seat counts.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn performance(&self, id: PerformanceId) -> Result<Option<Performance>, FatalError> {
        let Some((offer, header)) = self.load_performance(id)? else { return Ok(None) };
        let [free, held, booked, killed] = header.seats;
        let areas = header.areas.iter();
        let areas =
            areas.map(|count| AreaCounts { free: count.free(), held: count.held, booked: count.booked });
        Ok(Some(Performance {
            seq: header.seq,
            seats: SeatCounts { free, held, booked, killed },
            areas: areas.collect(),
            has_orders: self.has_orders(id)?,
            terms: offer.terms.clone(),
            status: offer.status,
            cancelled_because: offer.called_off.as_ref().map(|called_off| called_off.reason.clone()),
            coming: offer.coming,
        }))
    }

    /// Returns one version of a hall's layout.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn layout(&self, hall: HallId, version: u32) -> Result<Option<Layout>, FatalError> {
        tables::read_layout(&self.state.open_table(self.names.layouts())?, hall, version)
    }

    /// Returns the status of every seat and area of a performance.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn availability(&self, performance: PerformanceId) -> Result<Option<Availability>, FatalError> {
        let Some((_offer, header)) = self.load_performance(performance)? else { return Ok(None) };
        let mut statuses = vec![SeatStatus::Free; header.seats.iter().sum::<u32>() as usize];
        let blocks = self.state.open_table(self.names.seats())?;
        tables::for_each_block(&blocks, performance, |block, content| {
            let seats = statuses.iter_mut().skip(block as usize * SEATS_PER_BLOCK);
            seats.zip(content.seats).for_each(|(known, (status, _owner))| *known = status);
            Ok(())
        })?;
        let areas = header.areas.iter().copied().map(tables::AreaCount::free).collect();
        Ok(Some(Availability { seq: header.seq, statuses, areas }))
    }

    /// Returns a seat's status and the id of the hold, order or kill that owns it, or `None` if the seat is
    /// free.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn seat_owner(
        &self,
        performance: PerformanceId,
        seat: SeatIndex,
    ) -> Result<Option<(SeatStatus, u128)>, FatalError> {
        let key = tables::block_key(performance, seat / SEATS_PER_BLOCK as u32);
        let blocks = self.state.open_table(self.names.seats())?;
        let Some(bytes) = blocks.get(&key)? else { return Ok(None) };
        let block = tables::SeatBlock::decode(bytes.value())?;
        let owned = block.seats[seat as usize % SEATS_PER_BLOCK];
        Ok(Some(owned).filter(|(status, _owner)| *status != SeatStatus::Free))
    }

    /// Returns a performance's killed seats with their reasons, excluding allotments.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn killed_seats(&self, performance: PerformanceId) -> Result<Vec<KilledSeats>, FatalError> {
        let mut ids = BTreeSet::new();
        let blocks = self.state.open_table(self.names.seats())?;
        tables::for_each_block(&blocks, performance, |_block, content| {
            let seats = content.seats.into_iter().filter(|(status, _owner)| *status == SeatStatus::Killed);
            ids.extend(seats.map(|(_status, kill)| kill));
            Ok(())
        })?;
        let kills = self.state.open_table(self.names.kills())?;
        let mut killed = Vec::new();
        for id in ids {
            if let Some(kill) = tables::read_record::<KillRecord>(&kills, id)?
                && self.allotment(AllotmentId(id))?.is_none()
            {
                killed.push(KilledSeats { seats: kill.seats, reason: kill.reason, at_ms: kill.at_ms });
            }
        }
        Ok(killed)
    }

    /// Returns up to `limit` outbox tasks numbered above `after`, in ascending order.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn tasks(&self, after: u64, limit: usize) -> Result<Vec<(u64, OutboxTask)>, FatalError> {
        tables::tasks_after(&self.state.open_table(self.names.outbox())?, after, limit)
    }

    /// Returns the creation time of the oldest pending outbox task, in Unix milliseconds, or `None` if there
    /// is none or its time is unknown. Tasks have no timestamp, so the time is read from the task's order.
    /// Notifications and mass cancellations are skipped, because no order has a timestamp for them.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn oldest_task_time_ms(&self) -> Result<Option<u64>, FatalError> {
        let mut after = 0;
        let (order, refund) = loop {
            let tasks = self.tasks(after, TASK_BATCH_SIZE)?;
            let Some(&(last, _)) = tasks.last() else { return Ok(None) };
            after = last;
            let first = tasks.into_iter().find_map(|(_number, task)| match task {
                OutboxTask::Charge { order, .. } | OutboxTask::IndexOrder { order, .. } => {
                    Some((order, None))
                }
                OutboxTask::Refund { order, refund, .. } => Some((order, Some(refund))),
                OutboxTask::CancelOrders { .. }
                | OutboxTask::Notify { .. }
                | OutboxTask::Announce { .. }
                | OutboxTask::AnnounceVenueChange { .. }
                | OutboxTask::NotifyReservations { .. }
                | OutboxTask::ForgetRecipient { .. }
                | OutboxTask::Report { .. } => None,
            });
            if let Some(first) = first {
                break first;
            }
        };
        let order = self.order(order)?;
        Ok(order.map(|order| {
            let refund = refund.and_then(|refund| order.refunds.get(usize::from(refund.0)));
            refund.map_or(order.placed_at_ms, |refund| refund.requested_at_ms)
        }))
    }

    /// Returns a performance's sales totals, or `None` if they have not been created yet.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn sales_totals(&self, id: PerformanceId) -> Result<Option<SalesTotals>, FatalError> {
        let Some(table) = self.sales_totals_table()? else { return Ok(None) };
        table.get(&id_key(id.0))?.map(|bytes| sales_totals::decode_sales_totals(bytes.value())).transpose()
    }

    /// Returns up to `limit` performance ids in ascending order, starting after the cursor `after`.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn performances(
        &self,
        after: Option<PerformanceId>,
        limit: usize,
    ) -> Result<Vec<PerformanceId>, FatalError> {
        let first = id_key(after.map_or(0, |performance| performance.0.saturating_add(1)));
        let offers = self.state.open_table(self.names.performances_table())?;
        let rows = offers.range::<&IdKey>(&first..)?.take(limit).inspect(count_key);
        rows.map(|row| Ok(PerformanceId(u128::from_be_bytes(*row?.0.value())))).collect()
    }

    /// Returns whether a performance ever had an order.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn has_orders(&self, id: PerformanceId) -> Result<bool, FatalError> {
        let first = order_key(id, OrderId(0));
        let last = order_key(id, OrderId(u128::MAX));
        let index = self.state.open_table(self.names.performance_orders())?;
        let first_order = index.range::<&PairKey>(&first..=&last)?.next();
        Ok(first_order.transpose()?.is_some())
    }

    /// Returns whether a performance has orders, and all of them belong to undone imports.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn has_only_undone_orders(&self, id: PerformanceId) -> Result<bool, FatalError> {
        let index = self.state.open_table(self.names.performance_orders())?;
        has_only_undone_orders(&index, id, &|order| self.order(order))
    }

    /// Returns the logged gateway calls and events of an order, oldest first.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn gateway_calls(&self, id: OrderId) -> Result<Vec<GatewayCall>, FatalError> {
        let known = self.calls_table()?.map_or(Ok(None), |table| tables::read_record(&table, id.0))?;
        Ok(known.unwrap_or_default())
    }

    /// Returns up to `limit` orders of all performances, oldest first, starting after the cursor `after`.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn orders_after(&self, after: OrderId, limit: usize) -> Result<Vec<Order>, FatalError> {
        let first = id_key(after.0.saturating_add(1));
        let orders = self.state.open_table(self.names.orders())?;
        let rows = orders.range::<&IdKey>(&first..)?.take(limit);
        rows.map(|row| record::decode(row?.1.value())).collect()
    }

    /// Opens the table of gateway calls. Returns `None` if the database predates that table.
    pub(crate) fn calls_table(&self) -> Result<Option<IdTable>, FatalError> {
        self.open_if_exists(self.names.gateway_calls())
    }

    /// Returns the number of open holds, orders and outbox tasks.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn counts(&self) -> Result<RecordCounts, FatalError> {
        Ok(RecordCounts {
            holds: self.state.open_table(self.names.holds())?.len()?,
            orders: self.state.open_table(self.names.orders())?.len()?,
            tasks: self.state.open_table(self.names.outbox())?.len()?,
        })
    }

    /// Returns the earliest hold expiry, in Unix milliseconds. Scans every open hold, so call it once at
    /// startup and then follow [`Change::NextExpiry`](crate::Change::NextExpiry).
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn next_expiry(&self) -> Result<Option<u64>, FatalError> {
        let mut next = None;
        for row in self.state.open_table(self.names.holds())?.iter()? {
            let hold: Hold = record::decode(row?.1.value())?;
            next = Some(next.map_or(hold.expires_at_ms, |at_ms: u64| at_ms.min(hold.expires_at_ms)));
        }
        Ok(next)
    }

    /// Returns the last link of the hash chain, or `None` if the journal is empty.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn chain_head(&self) -> Result<Option<ChainLink>, FatalError> {
        command_log::head(self.state, &self.names.journal)
    }

    /// Returns whether entry `index` carried out a command, as opposed to rejecting it or answering a retry.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn has_accepted(
        &self,
        index: u64,
        key: Option<RequestKey>,
        command: &Command,
    ) -> Result<bool, FatalError> {
        let answer = command_log::answer_at(
            self.state,
            &self.names.journal,
            index,
            key,
            command_log::hash_command(&AsLogged(command)),
        )?;
        answer.map_or(Ok(false), |answer| Ok(codec::decode_result(&answer)?.is_ok()))
    }

    /// Returns the last link of the hash chain at or before this log index, if any.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn chain_link_up_to(&self, index: u64) -> Result<Option<ChainLink>, FatalError> {
        command_log::link_upto(self.state, &self.names.journal, index)
    }

    fn load_performance(&self, id: PerformanceId) -> Result<Option<PerformanceWithCounts>, FatalError> {
        let Some(offer) = self.performance_record(id)? else { return Ok(None) };
        let header = self.inventory_counts(id)?;
        if header.is_none() && self.migration_state(id.partition())?.is_selling() {
            return Err(FatalError::contradiction(format!("the counts of {id} are missing")));
        }
        // While a venue is migrating here, its counts may not have arrived yet.
        Ok(Some((offer, header.unwrap_or_default())))
    }
}

/// Reads the newest order first, because a sale or a repeated import usually follows an undo.
pub(crate) fn has_only_undone_orders(
    index: &impl ReadableTable<&'static PairKey, ()>,
    performance: PerformanceId,
    read_order: &dyn Fn(OrderId) -> Result<Option<Order>, FatalError>,
) -> Result<bool, FatalError> {
    let first = order_key(performance, OrderId(0));
    let last = order_key(performance, OrderId(u128::MAX));
    let mut has_orders = false;
    for row in index.range::<&PairKey>(&first..=&last)?.rev() {
        let id = OrderId(split_pair(row?.0.value()).1);
        if !read_order(id)?.is_some_and(|order| order.is_undone_import()) {
            return Ok(false);
        }
        has_orders = true;
    }
    Ok(has_orders)
}
