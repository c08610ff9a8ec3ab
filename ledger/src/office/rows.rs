//! How offices are kept: all in one table, so that an entry of the log opens one, and a venue that moves takes one along.
//!
//! A key is the id of a *scope*, with the kind of the row in the place of its ordinal, and the number of an *item*. Both are big-endian.
//! The list below names scope and item of each kind.

use marquee_schema::Stored;
use redb::ReadableTable;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use super::allotment::{Allotment, Branch, Consignment, CounterSale, Lot};
use super::door::{Attendance, Rules, Visitors};
use super::member::Member;
use super::till::{Endorsements, Job, Note, Receipt, Reservation, Till, Unpaid};
use crate::broken::Broken;
use crate::ids::{AllotmentId, OrderId, PerformanceId, pack};
use crate::migration::{NotedRows, venue_in};
use crate::record;
use crate::tables::{PairKey, pair_key, split_pair};

/// A kind of row.
pub(crate) trait Kept: Serialize + DeserializeOwned {
    const KIND: u8;
}

macro_rules! kinds {
    ($($kind:literal $row:ty;)*) => {
        $(impl Kept for $row { const KIND: u8 = $kind; })*
    };
}

kinds! {
    1 Member;       // office, its number
    2 Till;         // office, its number
    3 Receipt;      // till, its number
    4 Endorsements; // till, the receipt's number
    5 Job;          // till, the receipt's number
    6 Reservation;  // performance, hold
    7 Note;         // performance, order
    8 Rules;        // performance or own office, 0
    9 Attendance;   // performance, ticket
    10 Visitors;    // performance, 0
    11 Branch;      // own office, branch
    12 Allotment;   // own office, allotment
    13 Listed;      // performance, allotment
    14 Open;        // office, allotment
    15 Lots;        // office, allotment
    16 Founded;     // `group_scope`, branch
    17 Consignment; // branch, allotment
    18 BranchOrder; // branch, order
    19 Logged;      // branch, `entry_item`
    20 Reported;    // performance, order
    21 Undone;      // till, the receipt's number
}

/// A performance has or had this allotment.
#[derive(Stored, Deserialize)]
#[stored(since = 7)]
pub(crate) struct Listed;

/// An allotment of this performance is still to be looked after.
#[derive(Stored, Deserialize)]
#[stored(since = 7)]
pub(crate) struct Open(pub(crate) PerformanceId);

/// At the venue all seats of an allotment, until it is reclaimed; at the branch those that it can still sell.
#[derive(Default, Stored, Deserialize)]
#[stored(since = 7)]
pub(crate) struct Lots(pub(crate) Vec<Lot>);

/// The group has a branch of this name.
#[derive(Stored, Deserialize)]
#[stored(since = 7)]
pub(crate) struct Founded(pub(crate) String);

/// An order, as the branch knows it that sold it.
#[derive(Stored, Deserialize)]
#[stored(since = 7, fields = 4)]
pub(crate) struct BranchOrder {
    pub(crate) allotment: AllotmentId,
    pub(crate) sale: CounterSale,
    /// The numbers of the till and the session that can void it; none for a reseller's.
    pub(crate) session: Option<(u8, u32)>,
    pub(crate) is_void: bool,
}

/// The order came with a report of this allotment, which alone can void it.
#[derive(Stored, Deserialize)]
#[stored(since = 7)]
pub(crate) struct Reported(pub(crate) AllotmentId);

/// The receipt's sale was taken back before its card had paid. Should the card pay after all, this is what makes up for it.
#[derive(Stored, Deserialize)]
#[stored(since = 7)]
pub(crate) struct Undone(pub(crate) Unpaid);

/// An entry of a consignment.
#[derive(Stored, Deserialize)]
#[stored(since = 7, fields = 2)]
pub(crate) struct Logged {
    pub(crate) order: OrderId,
    pub(crate) is_void: bool,
}

/// The scope of what belongs to all branches with this partition.
pub(crate) const fn group_scope(partition: u32) -> u128 {
    pack(0, partition, 0, 0)
}

/// An allotment's id with the number of an entry in the place of the venue's, which the scope says.
pub(crate) const fn entry_item(allotment: AllotmentId, entry: u32) -> u128 {
    pack(allotment.millis(), entry, OrderId(allotment.0).counter(), 0)
}

fn key<T: Kept>(scope: u128, item: u128) -> PairKey {
    pair_key(scope & !0xff | u128::from(T::KIND), item)
}

/// Reading the table, in a snapshot or in an entry.
pub(crate) trait OfficeRows: ReadableTable<&'static PairKey, &'static [u8]> {
    fn one<T: Kept>(&self, scope: u128, item: u128) -> Result<Option<T>, Broken> {
        self.get(&key::<T>(scope, item))?.map(|bytes| record::decode(bytes.value())).transpose()
    }

    /// At most so many rows of a scope from an item on, with their items.
    fn some<T: Kept>(&self, scope: u128, first: u128, limit: usize) -> Result<Vec<(u128, T)>, Broken> {
        let rows = self.range::<&PairKey>(&key::<T>(scope, first)..=&key::<T>(scope, u128::MAX))?;
        let rows = rows.take(limit).map(|row| {
            let (key, bytes) = row?;
            Ok((split_pair(key.value()).1, record::decode(bytes.value())?))
        });
        rows.collect()
    }

    fn all<T: Kept>(&self, scope: u128) -> Result<Vec<(u128, T)>, Broken> {
        self.some(scope, 0, usize::MAX)
    }

    /// Every allotment that a performance ever had.
    fn allotments(&self, performance: PerformanceId) -> Result<Vec<Allotment>, Broken> {
        let listed = self.all::<Listed>(performance.0)?.into_iter();
        listed.filter_map(|(id, Listed)| self.one(performance.office().0, id).transpose()).collect()
    }

    /// The rules of a performance's doors: its own, or else its venue's.
    fn rules(&self, performance: PerformanceId) -> Result<Rules, Broken> {
        match self.one(performance.0, 0)? {
            Some(own) => Ok(own),
            None => Ok(self.one(performance.office().0, 0)?.unwrap_or_default()),
        }
    }

    /// Shows a venue's rows as long as `visit` says to go on. Of other venues, one row of each scope is looked at.
    fn each_of<E: From<Broken>>(
        &self,
        venue: u32,
        mut visit: impl FnMut(&PairKey, &[u8]) -> Result<bool, E>,
    ) -> Result<(), E> {
        let mut next = Some(0);
        while let Some(scope) = next.take() {
            for row in self.range::<&PairKey>(&pair_key(scope, 0)..).map_err(Broken::from)? {
                let (key, bytes) = row.map_err(Broken::from)?;
                if venue_in(key.value()) != venue {
                    next = (split_pair(key.value()).0 | 0xff).checked_add(1);
                    break;
                }
                if !visit(key.value(), bytes.value())? {
                    break;
                }
            }
        }
        Ok(())
    }
}

impl<T: ReadableTable<&'static PairKey, &'static [u8]>> OfficeRows for T {}

impl NotedRows<'_, 32> {
    pub(crate) fn keep<T: Kept>(&mut self, scope: u128, item: u128, row: &T) -> Result<(), Broken> {
        self.insert(&key::<T>(scope, item), &record::encode(row))
    }

    /// Removes a row. One that is not there is not noted: a venue may be moving to a group that knows no offices.
    pub(crate) fn discard<T: Kept>(&mut self, scope: u128, item: u128) -> Result<(), Broken> {
        let key = key::<T>(scope, item);
        self.remove_range(&key, &key)
    }

    /// Removes the rows of all kinds of a scope.
    pub(crate) fn discard_scope(&mut self, scope: u128) -> Result<(), Broken> {
        self.remove_range(&pair_key(scope, 0), &pair_key(scope | 0xff, u128::MAX))
    }
}
