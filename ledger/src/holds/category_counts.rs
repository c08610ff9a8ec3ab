//! The free seats of a performance by price category and seat kind.
//!
//! The tables store only totals. An inventory updates these counts with every seat that changes, and a [`SeatCounter`]
//! passes them on to readers. A reader therefore counts seats only if the performance has not changed since the ledger
//! was opened, and then only once.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use crate::catalog::compiled_layout::{CompiledLayout, CompiledSeat};
use crate::catalog::layout::SeatKind;
use crate::catalog::terms::Terms;
use crate::change::{Change, SeatStatus};
use crate::holds::inventory::Inventory;
use crate::ids::{HallId, PerformanceId};
use crate::store::error::FatalError;
use crate::store::read::Reader;
use crate::store::tables::AreaCount;

/// Maximum number of performances whose counts are cached. A further one replaces the oldest.
const PERFORMANCES_MAX: usize = 200_000;
/// Maximum number of layouts that are cached for counting. A further one empties the cache.
const LAYOUTS_MAX: usize = 32;

/// The seats of one price category. A standing place counts as a standard seat.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct CategoryCount {
    /// Standard seats of any status.
    pub capacity: u32,
    /// Free standard seats.
    pub standard: u32,
    /// Free wheelchair spaces.
    pub wheelchair: u32,
    /// Free companion seats.
    pub companion: u32,
}

/// The seats of a performance by price category.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CategoryCounts {
    /// The hall and version of the layout that defines the categories.
    pub layout: (HallId, u32),
    /// The counts by category index.
    pub categories: Vec<CategoryCount>,
}

/// The latest [`CategoryCounts`] of one ledger's performances.
#[derive(Default)]
pub struct SeatCounter {
    performances: Mutex<BTreeMap<PerformanceId, CachedCounts>>,
    layouts: Mutex<BTreeMap<(HallId, u32), Arc<CompiledLayout>>>,
}

struct CachedCounts {
    seq: u64,
    counts: Arc<CategoryCounts>,
    /// Whether the counts come from an applied entry, and so supersede those of an older snapshot. A reader's own
    /// counts do not, because its snapshot may belong to a state that has been replaced.
    is_applied: bool,
}

impl CategoryCount {
    /// Returns the free seats of all kinds.
    #[must_use]
    pub const fn free(self) -> u32 {
        self.standard.saturating_add(self.wheelchair).saturating_add(self.companion)
    }

    pub(crate) const fn free_mut(&mut self, kind: SeatKind) -> &mut u32 {
        match kind {
            SeatKind::Standard => &mut self.standard,
            SeatKind::Accessible => &mut self.wheelchair,
            SeatKind::Companion => &mut self.companion,
        }
    }
}

impl From<[u32; 4]> for CategoryCount {
    fn from([capacity, standard, wheelchair, companion]: [u32; 4]) -> Self {
        Self { capacity, standard, wheelchair, companion }
    }
}

impl From<CategoryCount> for [u32; 4] {
    fn from(CategoryCount { capacity, standard, wheelchair, companion }: CategoryCount) -> Self {
        [capacity, standard, wheelchair, companion]
    }
}

impl CategoryCounts {
    /// Restores the counts that another node has reported.
    #[must_use]
    pub const fn from_parts(layout: (HallId, u32), categories: Vec<CategoryCount>) -> Self {
        Self { layout, categories }
    }

    /// Adds the areas to the counts of the numbered seats.
    pub(crate) fn new(
        terms: &Terms,
        plan: &CompiledLayout,
        mut categories: Vec<CategoryCount>,
        areas: &[AreaCount],
    ) -> Self {
        for (area, count) in plan.areas.iter().zip(areas) {
            let category = &mut categories[usize::from(area.category)];
            category.capacity += count.capacity;
            category.standard += count.free();
        }
        Self { layout: (terms.hall, terms.layout_version), categories }
    }
}

impl SeatCounter {
    /// Returns a performance's counts, or `None` if the ledger lacks it. They are at least as new as the snapshot.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn counts(
        &self,
        ledger: &Reader<'_>,
        id: PerformanceId,
    ) -> Result<Option<Arc<CategoryCounts>>, FatalError> {
        let Some(header) = ledger.inventory_counts(id)? else { return Ok(None) };
        if let Some(cached) = lock(&self.performances).get(&id).filter(|cached| cached.covers(header.seq)) {
            return Ok(Some(Arc::clone(&cached.counts)));
        }
        let Some(record) = ledger.performance_record(id)? else { return Ok(None) };
        let Some(plan) = self.layout(ledger, &record.terms)? else { return Ok(None) };
        let Some(seats) = ledger.availability(id)? else { return Ok(None) };
        let numbered = count_numbered_seats(&plan, &seats.statuses);
        let counts = Arc::new(CategoryCounts::new(&record.terms, &plan, numbered, &header.areas));
        let mut performances = lock(&self.performances);
        if !performances.get(&id).is_some_and(|cached| cached.covers(header.seq)) {
            let cached = CachedCounts { seq: header.seq, counts: Arc::clone(&counts), is_applied: false };
            insert_bounded(&mut performances, id, cached);
        }
        Ok(Some(counts))
    }

    /// Takes over the counts of the performances that an entry has changed.
    pub(crate) fn record<'i>(
        &self,
        changes: &[Change],
        inventory: impl Fn(PerformanceId) -> Option<&'i Inventory>,
    ) {
        for change in changes {
            let id = match change {
                Change::Seats(seats) => seats.performance,
                Change::Performance(id) => *id,
                // A move writes seats without an inventory.
                Change::Venue { venue, .. } => {
                    lock(&self.performances).retain(|id, _cached| id.partition() != *venue);
                    continue;
                }
                Change::Order { .. } | Change::Task { .. } | Change::NextExpiry(_) => continue,
            };
            if let Some(inventory) = inventory(id) {
                let counts = Arc::new(inventory.category_counts());
                let cached = CachedCounts { seq: inventory.seq(), counts, is_applied: true };
                insert_bounded(&mut lock(&self.performances), id, cached);
            } else {
                lock(&self.performances).remove(&id);
            }
        }
    }

    /// Forgets everything, because the ledger's state was replaced.
    pub(crate) fn clear(&self) {
        lock(&self.performances).clear();
        lock(&self.layouts).clear();
    }

    fn layout(&self, ledger: &Reader<'_>, terms: &Terms) -> Result<Option<Arc<CompiledLayout>>, FatalError> {
        let key = (terms.hall, terms.layout_version);
        if let Some(plan) = lock(&self.layouts).get(&key) {
            return Ok(Some(Arc::clone(plan)));
        }
        let Some(layout) = ledger.layout(terms.hall, terms.layout_version)? else { return Ok(None) };
        let plan = Arc::new(CompiledLayout::new(&layout));
        let mut layouts = lock(&self.layouts);
        if layouts.len() >= LAYOUTS_MAX {
            layouts.clear();
        }
        layouts.insert(key, Arc::clone(&plan));
        Ok(Some(plan))
    }
}

impl CachedCounts {
    /// Returns whether the counts are valid for a snapshot in which the performance has this sequence number.
    const fn covers(&self, seq: u64) -> bool {
        self.seq == seq || (self.is_applied && self.seq > seq)
    }
}

pub(crate) fn count_numbered_seats(plan: &CompiledLayout, statuses: &[SeatStatus]) -> Vec<CategoryCount> {
    let mut categories = vec![CategoryCount::default(); usize::from(plan.categories)];
    for (&CompiledSeat { category, kind, .. }, status) in plan.seats.iter().zip(statuses) {
        let count = &mut categories[usize::from(category)];
        count.capacity += u32::from(kind == SeatKind::Standard);
        *count.free_mut(kind) += u32::from(*status == SeatStatus::Free);
    }
    categories
}

fn insert_bounded(
    cache: &mut BTreeMap<PerformanceId, CachedCounts>,
    id: PerformanceId,
    counts: CachedCounts,
) {
    if cache.len() >= PERFORMANCES_MAX && !cache.contains_key(&id) {
        cache.pop_first();
    }
    cache.insert(id, counts);
}

/// A cache stays valid if a thread panics while it holds the lock.
fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
