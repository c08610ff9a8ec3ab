//! A performance's own capacity of a general admission area, and its withheld tickets.
//!
//! Both are part of the performance's counts. They need no seat map version, so packages and area ids are unaffected.
//!
//! Withheld tickets are not free. An organizer's comps take them first, and return them when they are canceled. An
//! order that is recovered from another history takes them last, because its buyer already has the tickets.

use marquee_schema::Stored;
use serde::Deserialize;

use crate::catalog::compiled_layout::AREA_CAPACITY_MAX;
use crate::catalog::layout::{Area, Layout};
use crate::ids::PerformanceId;
use crate::store::error::FatalError;
use crate::store::read::Reader;
use crate::store::tables::AreaCount;

/// The highest capacity of an area.
pub const CAPACITY_MAX: u32 = AREA_CAPACITY_MAX;

/// Arguments of [`Command::SetCapacity`](crate::Command::SetCapacity).
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 22, fields = 3)]
pub struct CapacityChange {
    /// A scheduled performance.
    pub performance: PerformanceId,
    /// The layout version to which the area indices refer.
    pub layout_version: u32,
    /// Applied in order. Other areas stay as they are.
    pub areas: Vec<AreaChange>,
}

/// New numbers for one area. `None` keeps the current number.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 22, fields = 3)]
pub struct AreaChange {
    /// Index of the area in the layout.
    pub area: u16,
    /// From 1 to [`CAPACITY_MAX`].
    pub capacity: Option<u32>,
    /// With 0, comps that are canceled later go on sale too.
    pub withheld: Option<u32>,
}

/// The reason why a [`CapacityChange`] was refused.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize, thiserror::Error)]
pub enum CapacityRefusal {
    /// The performance has another layout version, or its layout lacks the area.
    #[error("the performance's seat map has no such area")]
    #[stored(since = 22)]
    UnknownArea,
    /// The capacity is 0 or above [`CAPACITY_MAX`].
    #[error("the capacity is out of range")]
    #[stored(since = 22)]
    OutOfRange,
    /// More tickets are sold or held than the new capacity allows.
    #[error("{taken} tickets are sold or held")]
    #[stored(since = 22, fields = 2)]
    BelowTaken {
        /// Index of the area.
        area: u16,
        /// The number of sold and held tickets.
        taken: u32,
    },
    /// The withheld tickets do not fit beside the sold and held ones.
    #[error("at most {max} tickets can be withheld")]
    #[stored(since = 22, fields = 2)]
    TooManyWithheld {
        /// Index of the area.
        area: u16,
        /// The number of tickets that are neither sold nor held at the new capacity.
        max: u32,
    },
}

impl CapacityChange {
    /// Describes a change to some areas of a performance.
    #[must_use]
    pub const fn new(performance: PerformanceId, layout_version: u32, areas: Vec<AreaChange>) -> Self {
        Self { performance, layout_version, areas }
    }

    /// Returns the counts of all areas after the change.
    ///
    /// # Errors
    /// Returns the first rule that an area would break.
    pub fn apply_to(&self, counts: &[AreaCount]) -> Result<Vec<AreaCount>, CapacityRefusal> {
        let mut counts = counts.to_vec();
        for &AreaChange { area, capacity, withheld } in &self.areas {
            let count = counts.get_mut(usize::from(area)).ok_or(CapacityRefusal::UnknownArea)?;
            if capacity.is_some_and(|capacity| !(1..=CAPACITY_MAX).contains(&capacity)) {
                return Err(CapacityRefusal::OutOfRange);
            }
            count.capacity = capacity.unwrap_or(count.capacity);
            count.withheld = withheld.unwrap_or(count.withheld);
            if withheld == Some(0) {
                count.comped = 0;
            }
            if count.capacity < count.taken() {
                return Err(CapacityRefusal::BelowTaken { area, taken: count.taken() });
            }
            if count.withheld > count.unsold() {
                return Err(CapacityRefusal::TooManyWithheld { area, max: count.unsold() });
            }
        }
        Ok(counts)
    }
}

impl AreaChange {
    /// Describes the new numbers of an area.
    #[must_use]
    pub const fn new(area: u16, capacity: Option<u32>, withheld: Option<u32>) -> Self {
        Self { area, capacity, withheld }
    }
}

impl AreaCount {
    /// Returns the counts of an area whose tickets are all free.
    #[must_use]
    pub fn with_capacity(capacity: u32) -> Self {
        Self { capacity, ..Self::default() }
    }

    /// Returns the number of held and booked tickets.
    #[must_use]
    pub const fn taken(self) -> u32 {
        self.held + self.booked
    }

    /// Returns the number of tickets that are for sale.
    #[must_use]
    pub const fn free(self) -> u32 {
        self.unsold().saturating_sub(self.withheld)
    }

    /// Returns the number of free and withheld tickets.
    #[must_use]
    pub const fn unsold(self) -> u32 {
        self.capacity.saturating_sub(self.taken())
    }

    /// Returns the number of withheld tickets, including those that comps have taken.
    #[must_use]
    pub const fn withheld_with_comps(self) -> u32 {
        self.withheld.saturating_add(self.comped)
    }

    /// Frees a withheld ticket, if there is one, for a comp that takes it in the same command.
    pub(crate) const fn release_for_comp(&mut self) {
        if self.withheld > 0 {
            self.withheld -= 1;
            self.comped += 1;
        }
    }

    /// Withholds up to `count` tickets that comps have just freed.
    pub(crate) fn return_comps(&mut self, count: u32) {
        let returned = count.min(self.comped).min(self.free());
        self.comped -= returned;
        self.withheld += returned;
    }
}

impl Reader<'_> {
    /// Returns a performance's counts by area index. The list is empty for an unknown performance.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn area_counts(&self, id: PerformanceId) -> Result<Vec<AreaCount>, FatalError> {
        Ok(self.inventory_counts(id)?.map(|counts| counts.areas.clone()).unwrap_or_default())
    }
}

/// Returns the counts of a performance that moves to the layout `after`.
///
/// An area keeps the withheld tickets that still fit. It keeps its own capacity only if both layouts give it the same
/// one, because API clients resize a performance by changing its layout.
pub(crate) fn counts_after_layout_change(
    counts: &[AreaCount],
    before: &Layout,
    after: &Layout,
) -> Vec<AreaCount> {
    let carry_over = |(index, area): (usize, &Area)| {
        let AreaCount { held, booked, .. } = counts.get(index).copied().unwrap_or_default();
        let mut count = AreaCount { capacity: area.capacity, held, booked, ..AreaCount::default() };
        let mut previous = before.areas.iter().zip(counts);
        let has_same_name = |(old, _count): &(&Area, &AreaCount)| old.name == area.name;
        let in_place = previous.clone().nth(index);
        let renamed = in_place.filter(|(old, _count)| after.areas.iter().all(|new| new.name != old.name));
        let same = in_place.filter(has_same_name).or_else(|| previous.find(has_same_name)).or(renamed);
        if let Some((old_area, old)) = same {
            if old_area.capacity == area.capacity {
                count.capacity = old.capacity;
                count.is_overridden = old.is_overridden;
            }
            count.withheld = old.withheld.min(count.unsold());
            count.comped = old.comped;
            count.set_at_ms = old.set_at_ms;
        }
        count
    };
    after.areas.iter().enumerate().map(carry_over).collect()
}
