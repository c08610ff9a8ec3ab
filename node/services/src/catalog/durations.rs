//! Passes an event's duration on to its unfinished performances.
//!
//! Each performance stores its own end, in its venue's group. Every update of the event compares those ends with the
//! duration, so repeating an interrupted update completes it.

use std::sync::Arc;

use futures_util::future::join_all;
use marquee_cluster::replica::Failure;
use marquee_compile_once::compile_once;
use marquee_ledger::EventId;
use marquee_ledger::catalog::terms::{HallOccupancy, PerformanceStatus};
use marquee_state::catalog::ActionRequest;
use marquee_state::catalog::cache::CatalogIndex;
use marquee_state::catalog::command::{Action, Actor};
use marquee_state::catalog::entity::{EventDetails, Performance, Schedule};
use marquee_state::organizations::{Resource, VenueShare, share_terms};

use super::scheduling::IN_FLIGHT_MAX;
use super::{CatalogWriter, WriteError};

/// The maximum number of attempts to write the ends, which concurrent edits can reject.
const ATTEMPTS_MAX: usize = 3;

/// A performance that keeps its end, because its event's duration would make it overlap another.
pub struct DurationOverlap {
    /// The performance that keeps its end.
    pub performance: Arc<Performance>,
    /// The next performance in its hall.
    pub next: Arc<Performance>,
    /// The names of the venue and the hall.
    pub location: String,
}

impl CatalogWriter {
    /// Returns the performances that would keep their end if the event had these details.
    #[must_use]
    pub fn duration_overlaps(&self, event: EventId, facts: &EventDetails) -> Vec<DurationOverlap> {
        let now_ms = self.replica.now_ms();
        let catalog = self.replica.catalog_cache().read();
        let mut overlaps = Vec::new();
        for (performance, occupancy) in outdated_ends(&catalog, event, facts, now_ms) {
            if let Some(next) = find_obstacle(&catalog, &performance, occupancy) {
                let venue = catalog.venue(performance.venue).map_or("", |venue| venue.facts.name.as_str());
                let hall = catalog.hall(performance.hall).map_or("", |hall| hall.name.as_str());
                overlaps.push(DurationOverlap { performance, next, location: format!("{venue}, {hall}") });
            }
        }
        overlaps
    }

    /// Applies the duration of an event that was just saved with `duration_min`, as `version`.
    pub(super) async fn apply_saved_duration(
        &self,
        event: EventId,
        version: u64,
        duration_min: Option<u32>,
    ) -> Result<(), Failure> {
        // The catalog may have a later duration, if this request is a repetition.
        let is_known = move |catalog: &CatalogIndex| {
            catalog.event_or_draft(event).is_none_or(|known| {
                known.stamp.version >= version || known.facts.duration_min == duration_min
            })
        };
        self.replica.context().await_catalog(&is_known).await;
        if !is_known(&self.replica.catalog_cache().read()) {
            return Err(Failure::OutcomeUnknown);
        }
        self.apply_duration(event).await
    }

    /// Completes an earlier update of the event, if the caller may update it.
    pub(crate) async fn complete_duration(&self, event: EventId) -> Result<(), WriteError> {
        let known = self.replica.catalog_cache().read().event_or_draft(event).cloned();
        let Some(known) = known else { return Ok(()) };
        let mut action = Action::UpdateEvent { event, version: None, facts: known.facts.clone() };
        let seller = Resource::Event(event).organization(&self.replica.catalog_cache().read());
        let is_owner = self.by.operator || seller == Some(self.organization());
        if is_owner && self.check_action(&mut action).is_ok() {
            self.apply_duration(event).await?;
        }
        Ok(())
    }

    /// Gives the event's unfinished performances its duration, except those that would overlap. It checks no
    /// permission. Any failure is reported as an unknown outcome, because the event is already saved.
    #[compile_once]
    async fn apply_duration(&self, event: EventId) -> Result<(), Failure> {
        // The permission to edit the event covers the end of each performance, whoever created it.
        let by = Actor { operator: true, ..self.by };
        for _attempt in 0..ATTEMPTS_MAX {
            let changes = self.plan_ends(event);
            let mut is_refused = false;
            let mut is_failed = false;
            for batch in changes.chunks(IN_FLIGHT_MAX) {
                let mut writes = Vec::new();
                for (before, schedule) in batch {
                    let version = Some(before.stamp.version);
                    let action = Action::Reschedule { performance: before.id, version, schedule: *schedule };
                    writes.push(self.replica.submit_catalog(None, ActionRequest { by, action }));
                }
                for result in join_all(writes).await {
                    match result {
                        Ok(answer) => is_refused |= answer.is_err(),
                        Err(failure) => {
                            tracing::warn!(%event, %failure, "failed to change a performance's end; save the event again");
                            is_failed = true;
                        }
                    }
                }
            }
            if is_failed {
                break;
            }
            let is_current = |catalog: &CatalogIndex| {
                changes.iter().all(|(before, _schedule)| {
                    catalog
                        .performance_or_draft(before.id)
                        .is_none_or(|known| known.stamp.version > before.stamp.version)
                })
            };
            self.replica.context().await_catalog(&is_current).await;
            if !is_refused {
                return Ok(());
            }
        }
        Err(Failure::OutcomeUnknown)
    }

    /// Returns the performances whose end must change, with their new schedules.
    fn plan_ends(&self, event: EventId) -> Vec<(Arc<Performance>, Schedule)> {
        let now_ms = self.replica.now_ms();
        let catalog = self.replica.catalog_cache().read();
        let Some(known) = catalog.event_or_draft(event) else { return Vec::new() };
        let mut changes = Vec::new();
        for (performance, occupancy) in outdated_ends(&catalog, event, &known.facts, now_ms) {
            if find_obstacle(&catalog, &performance, occupancy).is_none() {
                let schedule = Schedule { occupancy: Some(occupancy), ..performance.schedule };
                changes.push((performance, schedule));
            }
        }
        changes
    }
}

/// Returns the performances whose end differs from the event's duration, with their new occupancy. A performance is
/// unfinished if either end is in the future.
fn outdated_ends(
    catalog: &CatalogIndex,
    event: EventId,
    facts: &EventDetails,
    now_ms: u64,
) -> Vec<(Arc<Performance>, HallOccupancy)> {
    let mut outdated = Vec::new();
    for venue in catalog.event_venues(event) {
        for performance in catalog.unfinished_in_run(event, venue, now_ms) {
            // Gift cards and performances from before feature level 2 have no end.
            let Some(before) = performance.schedule.occupancy else { continue };
            let after = HallOccupancy {
                until_ms: performance.schedule.starts_at_ms.saturating_add(facts.length_ms()),
                ends_sale: facts.duration_min.is_some(),
                ..before
            };
            if performance.status == PerformanceStatus::Scheduled
                && after != before
                && now_ms < before.until_ms.max(after.until_ms)
            {
                outdated.push((Arc::clone(performance), after));
            }
        }
    }
    outdated
}

/// Returns the performance that prevents `performance` from getting a new `occupancy` with the same start.
pub(super) fn find_obstacle(
    catalog: &CatalogIndex,
    performance: &Performance,
    occupancy: HallOccupancy,
) -> Option<Arc<Performance>> {
    let seller = Resource::Performance(performance.id).organization(catalog);
    let share = seller.map(|guest| VenueShare { venue: performance.venue, guest });
    if occupancy.is_shared && share.is_some_and(|share| share_terms(catalog, share).allows_overlap) {
        return None;
    }
    // The slots of timed entry may overlap the performance that they repeat.
    starting_in_added_time(catalog, performance, occupancy.until_ms)
        .find(|other| other.event != performance.event || !other.schedule.shares_hall())
        .cloned()
}

/// Iterates over the hall's performances that start between the stored end of `performance` and `until_ms`. The ledger
/// checks for overlaps only when a start changes.
pub(crate) fn starting_in_added_time<'c>(
    catalog: &'c CatalogIndex,
    performance: &Performance,
    until_ms: u64,
) -> impl Iterator<Item = &'c Arc<Performance>> {
    let hall = performance.hall;
    let end_ms = performance.schedule.occupied_until_ms();
    catalog.venue_schedule(performance.venue, performance.schedule.starts_at_ms..until_ms).filter(
        move |other| {
            other.hall == hall
                && other.status == PerformanceStatus::Scheduled
                && other.schedule.starts_at_ms >= end_ms
        },
    )
}
