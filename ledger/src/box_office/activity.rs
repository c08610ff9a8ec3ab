//! A summary of box office activity after a given time. When a ledger is replaced by another copy, its orders
//! are carried over but these records are not, so an operator must be informed of them.

use std::collections::BTreeMap;

use redb::ReadableTable;

use super::till::{Receipt, Reservation};
use crate::door::TicketAttendance;
use crate::ids::{HoldId, OfficeId, PerformanceId, TillId};
use crate::store::error::FatalError;
use crate::store::read::Reader;
use crate::store::record;
use crate::store::rows::{BranchOrder, OfficeRecord};
use crate::store::tables::split_pair;

/// A kind of box office activity.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Activity {
    /// A till issued receipts.
    Receipts(TillId),
    /// Tickets of a performance were scanned.
    Scans(PerformanceId),
    /// Seats of a performance were reserved.
    Reservations(PerformanceId),
    /// A branch made sales.
    Sales(OfficeId),
}

impl Reader<'_> {
    /// Returns the count and latest timestamp of each activity after `after_ms`. Scans the rows of all
    /// offices.
    pub fn activity_since(&self, after_ms: u64) -> Result<BTreeMap<Activity, (u32, u64)>, FatalError> {
        let mut all = BTreeMap::new();
        let Some(rows) = self.open_office_table()? else { return Ok(all) };
        for row in rows.iter()? {
            let (key, bytes) = row?;
            let (scope, item) = split_pair(key.value());
            let id = scope & !0xff;
            let bytes = bytes.value();
            let (activity, at_ms) = match scope as u8 {
                Receipt::KIND => (Activity::Receipts(TillId(id)), record::decode::<Receipt>(bytes)?.at_ms),
                TicketAttendance::KIND => (
                    Activity::Scans(PerformanceId(id)),
                    record::decode::<TicketAttendance>(bytes)?.changed_at_ms,
                ),
                Reservation::KIND => (Activity::Reservations(PerformanceId(id)), HoldId(item).millis()),
                BranchOrder::KIND => {
                    (Activity::Sales(OfficeId(id)), record::decode::<BranchOrder>(bytes)?.sale.at_ms)
                }
                _others => continue,
            };
            if at_ms > after_ms {
                let (count, last_ms) = all.entry(activity).or_insert((0, 0));
                *count += 1;
                *last_ms = at_ms.max(*last_ms);
            }
        }
        Ok(all)
    }
}
