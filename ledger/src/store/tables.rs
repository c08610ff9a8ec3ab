//! The ledger's tables, keys and record types.
//!
//! Keys are big-endian, so byte order matches numeric order. Ids are time-ordered, so holds, orders, tasks
//! and the journal are appended at the end of their tables, and a commit touches few pages. Every record ends
//! with a checksum.
//!
//! Seats are stored in fixed-size blocks, because a commit during a sales rush touches neighboring seats and
//! a block can be overwritten in place. A block is not stored until one of its seats changes.

use std::collections::BTreeMap;
use std::rc::Rc;

use marquee_schema::Stored;
use redb::{ReadableTable, Table, TableDefinition, WriteTransaction};
use serde::Deserialize;
use serde::de::DeserializeOwned;

use crate::catalog::layout::{Layout, SeatIndex};
use crate::catalog::terms::{PerformanceStatus, Terms};
use crate::change::{OutboxTask, SeatStatus};
use crate::gift_cards::products::CardProduct;
use crate::holds::hold::{CustomerKey, Hold};
use crate::ids::{HallId, OrderId, PerformanceId};
use crate::operations::migration::{ChangeTracker, MigrationState, TableKind, TrackedOutbox, TrackedTable};
use crate::orders::order::Order;
use crate::store::command_log::ChunkKey;
use crate::store::error::FatalError;
use crate::store::record;
use crate::store::visitor::TableVisitor;

pub(crate) type IdKey = [u8; 16];
pub(crate) type SeatsKey = [u8; 20];
pub(crate) type PairKey = [u8; 32];
type Bytes = &'static [u8];

/// Declares [`TableNames`], with a field for each table's name and a method for its definition. Never change the stored
/// name or the types of a released table, or the order of the rows, in which the tables are visited.
macro_rules! table_names {
    ($($(#[$doc:meta])* $visibility:vis $table:ident: $name:literal, $key:ty => $value:ty;)+) => {
        /// The namespaced names of a ledger's tables.
        pub(crate) struct TableNames {
            $($visibility $table: String,)+
        }

        impl TableNames {
            pub(crate) fn new(namespace: &str) -> Self {
                Self { $($table: [namespace, "/", $name].concat(),)+ }
            }

            /// Returns the names with `name` applied to each.
            pub(crate) fn renamed(self, name: impl Fn(&str) -> String) -> Self {
                Self { $($table: name(&self.$table),)+ }
            }

            /// Passes every table to `visitor`.
            pub(crate) fn visit<V: TableVisitor>(&self, visitor: &mut V) -> Result<(), V::Error> {
                $(visitor.table(self.$table())?;)+
                Ok(())
            }

            $(
                $(#[$doc])*
                pub(crate) fn $table(&self) -> TableDefinition<'_, $key, $value> {
                    TableDefinition::new(&self.$table)
                }
            )+
        }
    };
}

table_names! {
    /// Log index, chunk → command responses; see [`journal`](crate::store::command_log).
    pub(crate) journal: "ledger_journal", &'static ChunkKey => Bytes;
    /// Hall, version → [`Layout`].
    layouts: "ledger_layouts", &'static SeatsKey => Bytes;
    /// Performance → [`PerformanceRecord`].
    performances_table: "ledger_performances", &'static IdKey => Bytes;
    /// Performance → [`InventoryCounts`].
    inventory_counts: "ledger_inventories", &'static IdKey => Bytes;
    /// Performance, block → [`SeatBlock`].
    seats: "ledger_seats", &'static SeatsKey => Bytes;
    /// Kill → [`KillRecord`].
    kills: "ledger_kills", &'static IdKey => Bytes;
    /// Hold → [`Hold`], while it is open.
    holds: "ledger_holds", &'static IdKey => Bytes;
    /// Order → [`Order`].
    orders: "ledger_orders", &'static IdKey => Bytes;
    /// Performance, order. Indexes orders by performance.
    performance_orders: "ledger_performance_orders", &'static PairKey => ();
    /// Performance, customer → the number of live tickets, if there is a ticket limit.
    customers: "ledger_customers", &'static PairKey => Bytes;
    /// Performance → [`SalesTotals`](crate::reports::sales_totals::SalesTotals), once counting has started.
    sales_totals: "ledger_turnovers", &'static IdKey => Bytes;
    /// Task number → [`OutboxTask`].
    outbox: "ledger_outbox", u64 => Bytes;
    /// Order → its log of [`GatewayCall`](crate::payments::gateway_calls::GatewayCall)s.
    gateway_calls: "ledger_calls", &'static IdKey => Bytes;
    /// Scope and kind, item → all records without a table of their own. This is the *record table*; see
    /// `store/rows.rs`.
    offices: "ledger_offices", &'static PairKey => Bytes;
    /// Venue → [`MigrationState`], followed by the decision about its move or the cursors of its deletion.
    migration_states: "ledger_standings", u32 => Bytes;
    /// Venue, log index → the keys of the rows that an entry wrote during a migration.
    tracked_changes: "ledger_notes", (u32, u64) => Bytes;
    /// Venue, the source's task number → [`OutboxTask`] staged by an incoming migration.
    staged_tasks: "ledger_arriving", (u32, u64) => Bytes;
    /// Venue, order → [`Conflict`](crate::operations::migration::Conflict) left by a forced takeover.
    conflicts: "ledger_conflicts", (u32, u128) => Bytes;
    /// The [`Limits`](crate::Limits), once they have been set.
    pub(crate) limits: "ledger_limits", () => Bytes;
}

/// The tables that an entry may write, opened once per entry. Most of them track changed rows for venues that
/// are migrating. The order index needs no tracking, because the destination rebuilds it from the orders.
pub(crate) struct Tables<'t> {
    pub(crate) layouts: TrackedTable<'t, 20>,
    pub(crate) offers: TrackedTable<'t, 16>,
    pub(crate) headers: TrackedTable<'t, 16>,
    pub(crate) seats: TrackedTable<'t, 20>,
    pub(crate) kills: TrackedTable<'t, 16>,
    pub(crate) holds: TrackedTable<'t, 16>,
    pub(crate) orders: TrackedTable<'t, 16>,
    pub(crate) performance_orders: Table<'t, &'static PairKey, ()>,
    pub(crate) customers: TrackedTable<'t, 32>,
    pub(crate) turnovers: TrackedTable<'t, 16>,
    pub(crate) outbox: TrackedOutbox<'t>,
    pub(crate) calls: TrackedTable<'t, 16>,
    pub(crate) offices: TrackedTable<'t, 32>,
    pub(crate) standings: Table<'t, u32, Bytes>,
    pub(crate) notes: Table<'t, (u32, u64), Bytes>,
    pub(crate) arriving: Table<'t, (u32, u64), Bytes>,
    pub(crate) conflicts: Table<'t, (u32, u128), Bytes>,
}

impl<'t> Tables<'t> {
    pub(crate) fn open(
        state: &'t WriteTransaction,
        names: &TableNames,
        notebook: &Rc<ChangeTracker>,
    ) -> Result<Self, FatalError> {
        Ok(Self {
            layouts: track_table(state.open_table(names.layouts())?, TableKind::Layout, notebook),
            offers: track_table(state.open_table(names.performances_table())?, TableKind::Offer, notebook),
            headers: track_table(state.open_table(names.inventory_counts())?, TableKind::Header, notebook),
            seats: track_table(state.open_table(names.seats())?, TableKind::Seats, notebook),
            kills: track_table(state.open_table(names.kills())?, TableKind::Kill, notebook),
            holds: track_table(state.open_table(names.holds())?, TableKind::Hold, notebook),
            orders: track_table(state.open_table(names.orders())?, TableKind::Order, notebook),
            performance_orders: state.open_table(names.performance_orders())?,
            customers: track_table(state.open_table(names.customers())?, TableKind::Customer, notebook),
            turnovers: track_table(state.open_table(names.sales_totals())?, TableKind::Turnover, notebook),
            outbox: TrackedOutbox::new(state.open_table(names.outbox())?, Rc::clone(notebook)),
            calls: track_table(state.open_table(names.gateway_calls())?, TableKind::Calls, notebook),
            offices: track_table(state.open_table(names.offices())?, TableKind::Office, notebook),
            standings: state.open_table(names.migration_states())?,
            notes: state.open_table(names.tracked_changes())?,
            arriving: state.open_table(names.staged_tasks())?,
            conflicts: state.open_table(names.conflicts())?,
        })
    }

    /// Stores the keys of the rows that this log entry changed in migrating venues, so that the migration can
    /// resend those rows.
    pub(crate) fn write_tracked_changes(
        &mut self,
        notebook: &ChangeTracker,
        index: u64,
    ) -> Result<(), FatalError> {
        for (venue, names) in notebook.take_changed_rows() {
            self.notes.insert((venue, index), record::encode(&names).as_slice())?;
        }
        Ok(())
    }
}

fn track_table<'t, const N: usize>(
    rows: Table<'t, &'static [u8; N], Bytes>,
    shelf: TableKind,
    notebook: &Rc<ChangeTracker>,
) -> TrackedTable<'t, N> {
    TrackedTable::new(rows, shelf, Rc::clone(notebook))
}

/// The stored terms and status of a performance.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 3)]
pub(crate) struct PerformanceRecord {
    pub(crate) terms: Terms,
    pub(crate) status: PerformanceStatus,
    pub(crate) called_off: Option<CancellationProgress>,
    /// Number of tickets whose buyers confirmed attendance after the latest rescheduling.
    #[stored(since = 6)]
    #[serde(default)]
    pub(crate) coming: u32,
    /// The product that an undated performance sells.
    #[stored(since = 20)]
    #[serde(default)]
    pub(crate) card_product: Option<Box<CardProduct>>,
}

/// Progress of cancelling the orders of a cancelled performance.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 3)]
pub(crate) struct CancellationProgress {
    pub(crate) reason: String,
    /// The last order processed.
    pub(crate) through: OrderId,
    /// Number of the outbox task, until all orders are processed.
    pub(crate) task: Option<u64>,
    /// Time of the cancellation, in Unix milliseconds.
    #[stored(since = 22)]
    #[serde(default)]
    pub(crate) at_ms: Option<u64>,
}

/// Sequence number and seat counts of a performance.
#[derive(Debug, Clone, Default, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 3)]
pub(crate) struct InventoryCounts {
    /// Incremented by every entry that touches the performance.
    pub(crate) seq: u64,
    /// Seat counts, indexed by [`SeatStatus`].
    pub(crate) seats: [u32; 4],
    pub(crate) areas: Vec<AreaCount>,
}

/// Capacity and occupancy of a general-admission area.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 3)]
pub struct AreaCount {
    /// The sum of the free, held, booked and withheld tickets.
    pub capacity: u32,
    /// Tickets that are held for a customer.
    pub held: u32,
    /// Sold tickets and comps.
    pub booked: u32,
    /// Tickets that are kept off sale for comps.
    #[stored(since = 22)]
    #[serde(default)]
    pub withheld: u32,
    /// The number of valid comps that took a withheld ticket.
    #[stored(since = 22)]
    #[serde(default)]
    pub(crate) comped: u32,
    /// Whether the capacity differs from the layout's.
    #[stored(since = 22)]
    #[serde(default)]
    pub is_overridden: bool,
    /// When staff last set the capacity or the withheld tickets, in Unix milliseconds.
    #[stored(since = 22)]
    #[serde(default)]
    pub set_at_ms: u64,
}

/// Seats that one command took off sale.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 4)]
pub(crate) struct KillRecord {
    pub(crate) performance: PerformanceId,
    pub(crate) reason: String,
    pub(crate) at_ms: u64,
    /// The seats that are still off sale, sorted by index.
    pub(crate) seats: Vec<SeatIndex>,
}

/// Number of seats per block.
pub(crate) const SEATS_PER_BLOCK: usize = 32;

/// Statuses and owners of consecutive seats. The owner is the id of a hold, order or kill, or 0 for a free
/// seat.
pub(crate) struct SeatBlock {
    pub(crate) seats: [(SeatStatus, u128); SEATS_PER_BLOCK],
}

impl SeatBlock {
    pub(crate) const FREE: Self = Self { seats: [(SeatStatus::Free, 0); SEATS_PER_BLOCK] };

    /// Encodes the block at a fixed length: one status byte per seat, 16 owner bytes per seat, then the
    /// checksum.
    pub(crate) fn encode(&self) -> Vec<u8> {
        let mut bytes = Vec::with_capacity(SEATS_PER_BLOCK * 17 + record::CHECKSUM_BYTES);
        bytes.extend(self.seats.iter().map(|(status, _owner)| *status as u8));
        self.seats.iter().for_each(|(_status, owner)| bytes.extend_from_slice(&owner.to_be_bytes()));
        record::append_checksum(&mut bytes);
        bytes
    }

    pub(crate) fn decode(bytes: &[u8]) -> Result<Self, FatalError> {
        let wrong = || FatalError::damaged("a block of seats is not one");
        let content = record::verify_checksum(bytes)?;
        let (statuses, owners) = content.split_at_checked(SEATS_PER_BLOCK).ok_or_else(wrong)?;
        let (owners, rest) = owners.as_chunks::<16>();
        if owners.len() != SEATS_PER_BLOCK || !rest.is_empty() {
            return Err(wrong());
        }
        let mut block = Self::FREE;
        for ((seat, status), owner) in block.seats.iter_mut().zip(statuses).zip(owners) {
            *seat = (SeatStatus::from_byte(*status).ok_or_else(wrong)?, u128::from_be_bytes(*owner));
        }
        Ok(block)
    }
}

pub(crate) const fn id_key(id: u128) -> IdKey {
    id.to_be_bytes()
}

pub(crate) fn layout_key(hall: HallId, version: u32) -> SeatsKey {
    id_and_number_key(hall.0, version)
}

pub(crate) fn block_key(performance: PerformanceId, block: u32) -> SeatsKey {
    id_and_number_key(performance.0, block)
}

pub(crate) fn split_block_key(key: &SeatsKey) -> (PerformanceId, u32) {
    let (id, number) = split_id_and_number(key);
    (PerformanceId(id), number)
}

pub(crate) fn split_layout_key(key: &SeatsKey) -> (HallId, u32) {
    let (id, number) = split_id_and_number(key);
    (HallId(id), number)
}

pub(crate) fn order_key(performance: PerformanceId, order: OrderId) -> PairKey {
    pair_key(performance.0, order.0)
}

pub(crate) fn customer_key(performance: PerformanceId, customer: CustomerKey) -> PairKey {
    pair_key(performance.0, customer.0)
}

/// Splits a key into its two 128-bit halves.
pub(crate) fn split_pair(key: &PairKey) -> (u128, u128) {
    let mut first = [0; 16];
    let mut second = [0; 16];
    first.copy_from_slice(&key[..16]);
    second.copy_from_slice(&key[16..]);
    (u128::from_be_bytes(first), u128::from_be_bytes(second))
}

fn id_and_number_key(id: u128, number: u32) -> SeatsKey {
    let mut key = [0; 20];
    key[..16].copy_from_slice(&id.to_be_bytes());
    key[16..].copy_from_slice(&number.to_be_bytes());
    key
}

fn split_id_and_number(key: &SeatsKey) -> (u128, u32) {
    let mut id = [0; 16];
    let mut number = [0; 4];
    id.copy_from_slice(&key[..16]);
    number.copy_from_slice(&key[16..]);
    (u128::from_be_bytes(id), u32::from_be_bytes(number))
}

pub(crate) fn pair_key(first: u128, second: u128) -> PairKey {
    let mut key = [0; 32];
    key[..16].copy_from_slice(&first.to_be_bytes());
    key[16..].copy_from_slice(&second.to_be_bytes());
    key
}

/// Reads a record by its id.
pub(crate) fn read_record<T: DeserializeOwned>(
    table: &impl ReadableTable<&'static IdKey, Bytes>,
    id: u128,
) -> Result<Option<T>, FatalError> {
    table.get(&id_key(id))?.map(|bytes| record::decode(bytes.value())).transpose()
}

pub(crate) fn read_hold(
    table: &impl ReadableTable<&'static IdKey, Bytes>,
    id: u128,
) -> Result<Option<Hold>, FatalError> {
    read_record(table, id)
}

pub(crate) fn read_order(
    table: &impl ReadableTable<&'static IdKey, Bytes>,
    id: OrderId,
) -> Result<Option<Order>, FatalError> {
    read_record(table, id.0)
}

pub(crate) fn read_layout(
    table: &impl ReadableTable<&'static SeatsKey, Bytes>,
    hall: HallId,
    version: u32,
) -> Result<Option<Layout>, FatalError> {
    table.get(&layout_key(hall, version))?.map(|bytes| record::decode(bytes.value())).transpose()
}

/// Returns up to `limit` tasks numbered above `after`, in ascending order.
pub(crate) fn tasks_after(
    table: &impl ReadableTable<u64, Bytes>,
    after: u64,
    limit: usize,
) -> Result<Vec<(u64, OutboxTask)>, FatalError> {
    let rows = table.range(after.saturating_add(1)..)?.take(limit);
    rows.map(|row| {
        let (number, task) = row?;
        Ok((number.value(), record::decode(task.value())?))
    })
    .collect()
}

/// Reads all stored migration states, keyed by venue number.
pub(crate) fn read_migration_states(
    table: &impl ReadableTable<u32, Bytes>,
) -> Result<BTreeMap<u32, MigrationState>, FatalError> {
    let rows = table.range::<u32>(..)?.map(|row| {
        let (venue, bytes) = row?;
        Ok((venue.value(), record::decode(bytes.value())?))
    });
    rows.collect()
}

/// Calls `take` for each stored seat block of a performance, in block order.
pub(crate) fn for_each_block(
    table: &impl ReadableTable<&'static SeatsKey, Bytes>,
    performance: PerformanceId,
    mut take: impl FnMut(u32, SeatBlock) -> Result<(), FatalError>,
) -> Result<(), FatalError> {
    let first = block_key(performance, 0);
    let last = block_key(performance, u32::MAX);
    for row in table.range::<&SeatsKey>(&first..=&last)? {
        let (key, bytes) = row?;
        take(split_block_key(key.value()).1, SeatBlock::decode(bytes.value())?)?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn seat_block_round_trips_and_keys_sort_numerically() {
        let mut block = SeatBlock::FREE;
        block.seats[3] = (SeatStatus::Booked, u128::MAX - 7);
        block.seats[31] = (SeatStatus::Killed, 1);
        let bytes = block.encode();
        assert_eq!(SeatBlock::decode(&bytes).unwrap().seats, block.seats);
        assert!(SeatBlock::decode(&bytes[1..]).is_err());
        assert!(block_key(PerformanceId(1), 300) < block_key(PerformanceId(2), 0));
        assert_eq!(split_block_key(&block_key(PerformanceId(1), 300)), (PerformanceId(1), 300));
        assert_eq!(split_pair(&order_key(PerformanceId(9), OrderId(4))), (9, 4));
    }
}
