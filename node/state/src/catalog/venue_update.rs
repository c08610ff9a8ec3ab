//! The progress of passing a venue's change on to its performances.

use marquee_ledger::PerformanceId;
use marquee_ledger::change::VenueChange;
use marquee_schema::Stored;
use serde::Deserialize;

use super::entity::Schedule;
use super::terms::RecordSupplement;

/// The number of performances that one command updates from feature level 17 on. It affects hashed state.
pub const VENUE_UPDATE_BATCH_SIZE: usize = 20;

/// The remaining work, in the order of performance ids. It is stored in the venue's row, so it moves with the venue.
#[derive(Debug, Clone, Default, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 17, fields = 3)]
pub struct VenueUpdate {
    /// The first performance that has yet to inherit the tax.
    pub tax_from: Option<PerformanceId>,
    /// The first performance whose ticket holders have yet to be notified.
    pub notice_from: Option<PerformanceId>,
    /// The subject of those notifications.
    pub notice: Option<VenueChange>,
    /// The move to the same local times in a new time zone.
    #[stored(since = 23)]
    #[serde(default)]
    pub time_shift: Option<TimeShift>,
}

/// Keeps performances at their local times when their venue's time zone changes. It carries the offsets, because the
/// time zone database differs between nodes.
#[derive(Debug, Clone, Default, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 23, fields = 3)]
pub struct TimeShift {
    /// The milliseconds to add to a time, from each instant on. Sorted by that instant, in Unix milliseconds.
    pub offsets: Vec<(u64, i64)>,
    /// When the time zone changed. Performances that were created later are already in the new zone.
    pub changed_ms: u64,
    /// The first performance that has yet to move.
    pub from: Option<PerformanceId>,
}

impl TimeShift {
    /// Returns the stored end after which a performance may have to move. It can be in the past, because tonight's
    /// performance may already have ended in the wrong time zone.
    pub(super) fn earliest_end_ms(&self) -> u64 {
        let delays = self.offsets.iter().filter_map(|(_from_ms, offset_ms)| u64::try_from(*offset_ms).ok());
        self.changed_ms.saturating_sub(delays.max().unwrap_or(0))
    }

    /// Returns the moved schedule. It keeps its last rescheduling, and a sale that has begun stays open.
    pub(super) fn apply(&self, mut schedule: Schedule) -> Schedule {
        let offset_at = |at_ms: u64| {
            let step = self.offsets.iter().rev().find(|(from_ms, _offset_ms)| *from_ms <= at_ms);
            step.map_or(0, |(_from_ms, offset_ms)| *offset_ms)
        };
        let offset_ms = offset_at(schedule.starts_at_ms);
        schedule.starts_at_ms = schedule.starts_at_ms.saturating_add_signed(offset_ms);
        schedule.doors_at_ms = schedule.doors_at_ms.map(|at_ms| at_ms.saturating_add_signed(offset_ms));
        if let Some(occupancy) = &mut schedule.occupancy {
            occupancy.until_ms = occupancy.until_ms.saturating_add_signed(offset_ms);
        }
        let shift = |at_ms: u64| at_ms.saturating_add_signed(offset_at(at_ms));
        let is_planned = schedule.is_planned();
        schedule.on_sale_until_ms = shift(schedule.on_sale_until_ms);
        if is_planned {
            return schedule.into_planned();
        }
        if schedule.on_sale_from_ms > self.changed_ms {
            schedule.on_sale_from_ms = shift(schedule.on_sale_from_ms);
        }
        // An empty sales window would mark the performance as planned.
        schedule.on_sale_from_ms = schedule.on_sale_from_ms.min(schedule.on_sale_until_ms.saturating_sub(1));
        schedule
    }
}

impl RecordSupplement {
    /// Returns the supplement with which the update of a venue moves its performances. Each of the sorted `offsets` has
    /// an instant, and the milliseconds to add to the times from then on.
    #[must_use]
    pub fn for_time_shift(offsets: Vec<(u64, i64)>) -> Self {
        let time_shift = Some(TimeShift { offsets, ..TimeShift::default() });
        let update = VenueUpdate { time_shift, ..VenueUpdate::default() };
        Self { venue_update: Some(Box::new(update)), ..Self::default() }
    }
}
