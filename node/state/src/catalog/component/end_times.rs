//! An in-memory index of when performances end, so that a change to a venue reads none of its past ones.

use std::collections::BTreeMap;

use marquee_ledger::catalog::terms::PerformanceStatus;
use marquee_ledger::gift_cards::products::UNDATED_MS;
use marquee_ledger::store::packed_map::PackedMap;
use marquee_ledger::{FatalError, PerformanceId, VenueId};

use super::ApplyContext;
use crate::catalog::command::Change;
use crate::catalog::entity::Performance;

/// By venue number, the time at which each performance has ended and is no longer on sale. It covers every venue that
/// this group owns, and may still list performances that have moved away.
#[derive(Default)]
pub(super) struct EndTimes(BTreeMap<u32, PackedMap<PerformanceId, u64>>);

impl EndTimes {
    pub(super) fn insert(&mut self, performance: &Performance) {
        let id = performance.id;
        let schedule = &performance.schedule;
        let end_ms = schedule.occupied_until_ms().max(schedule.sold_until_ms());
        self.0.entry(id.partition()).or_default().insert(id, end_ms);
    }

    pub(super) fn apply_changes(&mut self, changes: &[Change]) {
        for change in changes {
            if let Change::Performance(performance) = change {
                self.insert(performance);
            } else if let Change::PerformanceGone(id) = change
                && let Some(performances) = self.0.get_mut(&id.partition())
            {
                performances.remove(id);
            }
        }
    }
}

impl ApplyContext<'_, '_> {
    pub(super) fn has_card_products(&self, venue: VenueId) -> Result<bool, FatalError> {
        for (id, end_ms) in self.end_times.0.get(&venue.partition()).into_iter().flat_map(PackedMap::iter) {
            if *end_ms >= UNDATED_MS && self.tables.performances.get::<Performance>(id.0)?.is_some() {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Returns the venue's scheduled performances that have not ended or are still on sale. They are sorted by hall
    /// and id, which determines the order of the ledger's hashed commands. One call returns a batch that starts
    /// at `cursor`, and advances the cursor, to `None` at the end.
    pub(super) fn current_performances(
        &self,
        venue: VenueId,
        cursor: &mut Option<PerformanceId>,
    ) -> Result<Vec<Performance>, FatalError> {
        self.performances_current_at(venue, self.now_ms, cursor)
    }

    /// Like [`current_performances`](Self::current_performances), at the time `at_ms`.
    pub(super) fn performances_current_at(
        &self,
        venue: VenueId,
        at_ms: u64,
        cursor: &mut Option<PerformanceId>,
    ) -> Result<Vec<Performance>, FatalError> {
        let mut current: Vec<Performance> = Vec::new();
        let Some((first, end_times)) = cursor.take().zip(self.end_times.0.get(&venue.partition())) else {
            return Ok(current);
        };
        for (id, end_ms) in end_times.range(first..) {
            if at_ms < *end_ms
                && let Some(performance) = self.tables.performances.get::<Performance>(id.0)?
                && performance.venue == venue
                && !performance.is_undated()
                && performance.status == PerformanceStatus::Scheduled
            {
                if current.len() == self.venue_batch_size {
                    *cursor = Some(*id);
                    break;
                }
                current.push(performance);
            }
        }
        current.sort_unstable_by_key(|performance| (performance.hall, performance.id));
        Ok(current)
    }
}
