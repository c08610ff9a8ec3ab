//! The one meaning of "sold out", "left" and "from": the seats that the public can buy, and their prices.
//!
//! The ledger counts free seats by price category, and its leader publishes the counts to every node as a
//! [`SeatReport`]. [`PublicAvailability::new`] combines a report with the catalog's current prices when it is read, so
//! a price change shows without a sale.

use std::sync::Arc;

use marquee_ledger::HallId;
use marquee_ledger::catalog::terms::PerformanceStatus;
use marquee_ledger::holds::category_counts::{CategoryCount, CategoryCounts};
use marquee_ledger::store::read;
use marquee_ledger::store::tables::AreaCount;
use marquee_state::catalog::cache::CatalogIndex;
use marquee_state::catalog::entity::Performance;
use serde::{Deserialize, Serialize};

use crate::public_cache::SeatAvailability;

/// A performance is nearly sold out once at most one in this many seats is left.
const NEARLY_SOLD_OUT_ONE_IN: u32 = 10;

/// A performance's free seats, regardless of prices. The feed distributes it to all nodes.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SeatReport {
    free: u32,
    capacity: u32,
    is_scheduled: bool,
    /// `None` if the reporting node has no counts by price category.
    #[serde(default)]
    by_category: Option<ReportedCounts>,
}

/// The ledger never stores its counts, so only the feed gives them an encoding.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(from = "EncodedCounts", into = "EncodedCounts")]
struct ReportedCounts(Arc<CategoryCounts>);

#[derive(Serialize, Deserialize)]
struct EncodedCounts {
    layout: (HallId, u32),
    categories: Vec<[u32; 4]>,
}

impl From<EncodedCounts> for ReportedCounts {
    fn from(EncodedCounts { layout, categories }: EncodedCounts) -> Self {
        let categories = categories.into_iter().map(CategoryCount::from).collect();
        Self(Arc::new(CategoryCounts::from_parts(layout, categories)))
    }
}

impl From<ReportedCounts> for EncodedCounts {
    fn from(ReportedCounts(counts): ReportedCounts) -> Self {
        Self {
            layout: counts.layout,
            categories: counts.categories.iter().copied().map(Into::into).collect(),
        }
    }
}

/// The tickets of a performance that the public can buy.
///
/// A seat counts if it is free, is neither a wheelchair space nor a companion seat, and its category has a price that
/// needs no promo code. Standing places count like seats. Sale times and stopped sales are not considered.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct PublicAvailability {
    totals: Option<SeatAvailability>,
    left: Option<u32>,
    capacity: u32,
    wheelchair_spaces: u32,
    needs_code: bool,
    price_range: Option<(i64, i64)>,
    sold_out_categories: Vec<u8>,
}

impl From<&read::Performance> for SeatAvailability {
    fn from(sold: &read::Performance) -> Self {
        let sum = |count: fn(&read::AreaCounts) -> u32| {
            sold.areas.iter().fold(0u32, |sum, area| sum.saturating_add(count(area)))
        };
        let is_scheduled = sold.status == PerformanceStatus::Scheduled;
        let free = sold.seats.free.saturating_add(sum(|area| area.free));
        Self {
            free: if is_scheduled { free } else { 0 },
            capacity: sold.seats.capacity().saturating_add(sum(|area| area.free + area.held + area.booked)),
            is_scheduled,
        }
    }
}

impl SeatAvailability {
    /// Adds the withheld tickets to the capacity, because a
    /// [`read::Performance`] lacks them.
    #[must_use]
    pub fn with_withheld(self, areas: &[AreaCount]) -> Self {
        Self {
            capacity: areas.iter().fold(self.capacity, |sum, area| sum.saturating_add(area.withheld)),
            ..self
        }
    }
}

impl SeatReport {
    pub(crate) fn new(totals: SeatAvailability, by_category: Option<Arc<CategoryCounts>>) -> Self {
        let SeatAvailability { free, capacity, is_scheduled } = totals;
        Self { free, capacity, is_scheduled, by_category: by_category.map(ReportedCounts) }
    }

    /// Returns the counts of all seats, including those that the public cannot buy.
    #[must_use]
    pub const fn totals(&self) -> SeatAvailability {
        SeatAvailability { free: self.free, capacity: self.capacity, is_scheduled: self.is_scheduled }
    }

    /// Returns `None` unless the categories are those to which the performance's prices refer. The report and the
    /// catalog arrive separately, so they can disagree for a moment after a change of seat map.
    fn categories_for(&self, performance: &Performance) -> Option<&[CategoryCount]> {
        let ReportedCounts(counts) = self.by_category.as_ref().filter(|_counts| self.is_scheduled)?;
        (counts.layout == (performance.hall, performance.seat_map_version)).then_some(&counts.categories[..])
    }
}

impl PublicAvailability {
    /// Combines a report with the prices at `now_ms`. `unlocked` lists the hidden concessions that a buyer's promo code
    /// gives access to. If the report has no categories, every free seat counts.
    #[must_use]
    pub fn new(
        catalog: &CatalogIndex,
        performance: &Performance,
        report: Option<&SeatReport>,
        unlocked: &[u8],
        now_ms: u64,
    ) -> Self {
        let priced = catalog.with_open_tiers(performance);
        let totals = report.map(SeatReport::totals);
        let Some(categories) = report.and_then(|report| report.categories_for(performance)) else {
            let all = totals.map(Self::from).unwrap_or_default();
            return Self {
                price_range: priced.price_range(now_ms).filter(|_range| !all.is_sold_out()),
                ..all
            };
        };
        let sale = &performance.sale;
        let mut is_public = [false; 1 << u8::BITS];
        for price in &sale.prices {
            is_public[usize::from(price.category)] |=
                !sale.is_hidden(price.concession) || unlocked.contains(&price.concession);
        }
        let public = (0..=u8::MAX).zip(categories).filter(|(index, _count)| is_public[usize::from(*index)]);
        let sum = |field: fn(&CategoryCount) -> u32| {
            public.clone().fold(0u32, |sum, (_index, count)| sum.saturating_add(field(count)))
        };
        let has_seats =
            |category: u8| categories.get(usize::from(category)).is_some_and(|count| count.standard > 0);
        let sold_out = public.clone().filter(|(index, count)| count.capacity > 0 && !has_seats(*index));
        Self {
            totals,
            left: Some(sum(|count| count.standard)),
            capacity: sum(|count| count.capacity),
            wheelchair_spaces: sum(|count| count.wheelchair),
            needs_code: public.clone().next().is_none()
                && sale.prices.iter().any(|price| has_seats(price.category)),
            price_range: priced.price_range_in(&has_seats, now_ms),
            sold_out_categories: sold_out.map(|(index, _count)| index).collect(),
        }
    }

    /// Returns the number of tickets left, without wheelchair spaces, or `None` if this node has no counts yet.
    #[must_use]
    pub const fn left(&self) -> Option<u32> {
        self.left
    }

    /// Returns the number of tickets that the public could buy if no seat were taken.
    #[must_use]
    pub const fn capacity(&self) -> u32 {
        self.capacity
    }

    /// Returns the number of free wheelchair spaces with a public price. They stay on sale after a sell-out.
    #[must_use]
    pub const fn wheelchair_spaces(&self) -> u32 {
        self.wheelchair_spaces
    }

    /// Returns whether no ticket is left, except possibly wheelchair spaces. This includes a canceled performance, but
    /// not one that [needs a code](Self::needs_code) or whose counts are unknown.
    #[must_use]
    pub const fn is_sold_out(&self) -> bool {
        self.has_none_left() && !self.needs_code
    }

    /// Returns whether the performance is [sold out](Self::is_sold_out) or [needs a code](Self::needs_code).
    #[must_use]
    pub const fn has_none_left(&self) -> bool {
        matches!(self.left, Some(0))
    }

    /// Returns whether some tickets are left, but at most a tenth of the [capacity](Self::capacity).
    #[must_use]
    pub const fn is_nearly_sold_out(&self) -> bool {
        matches!(self.left, Some(left) if left > 0 && left <= self.capacity / NEARLY_SOLD_OUT_ONE_IN)
    }

    /// Returns whether the public can buy anything, if only a wheelchair space. Unknown counts as yes.
    #[must_use]
    pub const fn has_tickets(&self) -> bool {
        !self.has_none_left() || self.wheelchair_spaces > 0
    }

    /// Returns whether seats are free, but the performance has no price that is offered without a promo code.
    #[must_use]
    pub const fn needs_code(&self) -> bool {
        self.needs_code
    }

    /// Returns the "from" price in minor units: the lowest all-in price of the default ticket type among the tickets
    /// that are left. Returns `None` if none are left.
    #[must_use]
    pub fn starting_price(&self) -> Option<i64> {
        self.price_range.map(|(lowest, _highest)| lowest)
    }

    /// Returns the [starting price](Self::starting_price) and the highest price of the tickets that are left.
    #[must_use]
    pub const fn price_range(&self) -> Option<(i64, i64)> {
        self.price_range
    }

    /// Returns the indices of the categories that have a public price, and no ticket left.
    #[must_use]
    pub fn sold_out_categories(&self) -> &[u8] {
        &self.sold_out_categories
    }

    /// Returns the counts of all seats, for the API's `free` and `capacity`. Never show them to a buyer.
    #[must_use]
    pub const fn totals(&self) -> Option<SeatAvailability> {
        self.totals
    }
}

impl From<SeatAvailability> for PublicAvailability {
    /// Counts every free seat, because totals have no categories. The result has no prices.
    fn from(totals: SeatAvailability) -> Self {
        Self { totals: Some(totals), left: Some(totals.free), capacity: totals.capacity, ..Self::default() }
    }
}
