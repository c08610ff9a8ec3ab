//! Creates many performances at one venue, for a series or the week planner.
//!
//! All of them are checked before the first write, because a series is on sale at once and cannot be rolled back. A
//! performance that already exists is skipped, so a request is safe to repeat.

use std::collections::BTreeMap;
use std::sync::{Arc, Weak};

use futures_util::future::join_all;
use marquee_compile_once::compile_once;
use marquee_ledger::catalog::terms::{DEFAULT_DURATION_MS, PerformanceStatus};
use marquee_ledger::{EventId, HallId, PerformanceId, RequestKey};
use marquee_state::catalog::cache::CatalogIndex;
use marquee_state::catalog::command::{Action, Outcome, PerformanceOffer, PerformanceSetup};
use marquee_state::catalog::entity::{Performance, Schedule};
use marquee_state::catalog::terms::RecordSupplement;
use tokio::sync::Mutex;

use super::step_keys::derive_key;
use super::{CatalogWriter, WriteError};
use crate::Problem;

/// Maximum number of commands in flight. The Raft leader paces and batches them.
pub(super) const IN_FLIGHT_MAX: usize = 128;
pub(super) const HALL_IN_USE: &str = "the hall is in use at that time";

/// A performance to create.
#[derive(Clone)]
pub struct NewPerformance {
    pub(crate) event: EventId,
    pub(crate) hall: HallId,
    pub(crate) offer: PerformanceOffer,
    supplement: RecordSupplement,
    pub(super) setup: PerformanceSetup,
    /// Whether it shares the hall only with its own event, as the slots of timed entry do.
    pub(super) is_timed_slot: bool,
}

/// Whether a new performance fits into its hall.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum SlotStatus {
    /// The hall is free, or the performance shares it.
    Free,
    /// The event already has a performance with this hall and start.
    Exists,
    /// It overlaps a stored performance, or an earlier one of the same request.
    HallInUse,
}

/// Checks the slots of one request in turn.
pub(super) struct SlotChecker<'c> {
    catalog: &'c CatalogIndex,
    /// The end of each accepted slot, by hall and start. These slots do not overlap.
    ends_ms: BTreeMap<(HallId, u64), u64>,
}

impl NewPerformance {
    /// Describes a performance with the resolved `offer` and `supplement`.
    #[must_use]
    pub fn new(event: EventId, hall: HallId, offer: PerformanceOffer, supplement: RecordSupplement) -> Self {
        Self { event, hall, offer, supplement, setup: PerformanceSetup::default(), is_timed_slot: false }
    }

    /// Returns a stored performance that occupies the hall at that time. A timed slot ignores those of its own event.
    #[must_use]
    pub fn find_obstacle(&self, catalog: &CatalogIndex) -> Option<PerformanceId> {
        let schedule = self.offer.schedule;
        if !self.is_timed_slot {
            return find_conflict(catalog, self.event, self.hall, schedule);
        }
        let until_ms = end_ms(catalog, self.event, schedule);
        catalog
            .unfinished_at_venue(catalog.hall(self.hall)?.venue, schedule.starts_at_ms)
            .take_while(|other| other.schedule.starts_at_ms < until_ms)
            .find(|other| {
                other.hall == self.hall
                    && other.event != self.event
                    && other.status == PerformanceStatus::Scheduled
                    && other.schedule.occupied_until_ms() > schedule.starts_at_ms
            })
            .map(|other| other.id)
    }

    /// Returns the start in Unix milliseconds.
    #[must_use]
    pub const fn starts_at_ms(&self) -> u64 {
        self.offer.schedule.starts_at_ms
    }

    fn to_action(&self) -> Action {
        let Self { event, hall, .. } = *self;
        Action::CreatePerformance { key: None, event, event_owner: None, hall, offer: self.offer.clone() }
    }

    fn exists(&self, catalog: &CatalogIndex) -> bool {
        find_existing(catalog, self.event, self.hall, self.offer.schedule.starts_at_ms).is_some()
    }
}

impl CatalogWriter {
    /// Returns the status of each performance, in the same order.
    #[must_use]
    pub fn check_slots(&self, performances: &[NewPerformance]) -> Vec<SlotStatus> {
        let catalog = self.replica.catalog_cache().read();
        let mut checker = SlotChecker::new(&catalog);
        let status = |new: &NewPerformance| {
            let status = checker.claim(new.event, new.hall, new.offer.schedule);
            let is_blocked =
                status == SlotStatus::Free && new.is_timed_slot && new.find_obstacle(&catalog).is_some();
            if is_blocked { SlotStatus::HallInUse } else { status }
        };
        performances.iter().map(status).collect()
    }

    /// Runs the checks of [`create_performances`](Self::create_performances), and writes nothing.
    ///
    /// # Errors
    /// If a hall is in use, a performance is invalid or not permitted, or together they exceed a quota.
    pub fn check_performances(&self, performances: &[NewPerformance]) -> Result<(), Problem> {
        self.prepare_creation(performances).map(drop)
    }

    /// Creates the performances that do not exist yet, and adds the outcome of each creation to `created`.
    ///
    /// # Errors
    /// If a [check](Self::check_performances) fails; nothing is then created. After a server error or a concurrent
    /// change, some may exist, and repeating the call creates the rest.
    #[compile_once]
    pub async fn create_performances(
        &self,
        key: Option<RequestKey>,
        performances: &[NewPerformance],
        created: &mut Vec<Outcome>,
    ) -> Result<(), Problem> {
        let Some(first) = performances.first() else { return Ok(()) };
        let _turn = venue_lock(first.hall.partition()).lock_owned().await;
        let (writer, missing) = self.prepare_creation(performances)?;
        // The ledger accepts an overlap only from the performance that shares the hall, so that one must come second.
        let (sharing, exclusive): (Vec<&NewPerformance>, Vec<&NewPerformance>) =
            missing.into_iter().partition(|new| new.offer.schedule.shares_hall());
        for batch in exclusive.chunks(IN_FLIGHT_MAX).chain(sharing.chunks(IN_FLIGHT_MAX)) {
            let mut writes = Vec::new();
            for new in batch {
                let key = derive_key(key, [new.event.0, new.hall.0, new.offer.schedule.starts_at_ms.into()]);
                writes.push(writer.create_with_setup(
                    key,
                    new.to_action(),
                    new.supplement.clone(),
                    new.setup.clone(),
                ));
            }
            let mut failure = None;
            for (result, new) in join_all(writes).await.into_iter().zip(batch) {
                match result {
                    Ok(outcome) => created.push(outcome),
                    // A concurrent request created the same performance.
                    Err(WriteError::HallTaken { .. }) if new.exists(&self.replica.catalog_cache().read()) => {
                    }
                    Err(error) => failure = Some(error),
                }
            }
            if let Some(error) = failure {
                return Err(error.into());
            }
        }
        Ok(())
    }

    /// Returns the performances that do not exist yet, and the writer for them.
    fn prepare_creation<'p>(
        &self,
        performances: &'p [NewPerformance],
    ) -> Result<(Self, Vec<&'p NewPerformance>), Problem> {
        let mut missing = Vec::new();
        for (new, status) in performances.iter().zip(self.check_slots(performances)) {
            match status {
                SlotStatus::Free => missing.push(new),
                SlotStatus::Exists => {}
                SlotStatus::HallInUse => return Err(self.describe_overlap(new)),
            }
        }
        for new in &missing {
            let mut action = new.to_action();
            self.check_action(&mut action)?;
            self.check_share_terms(&mut action)?;
        }
        let writer =
            self.check_total_quotas(missing.iter().map(|new| (new.to_action(), Some(&new.supplement))))?;
        Ok((writer, missing))
    }

    /// Names the stored performance that occupies the hall. Without one, the request overlaps itself.
    fn describe_overlap(&self, new: &NewPerformance) -> Problem {
        match new.find_obstacle(&self.replica.catalog_cache().read()) {
            Some(by) => WriteError::HallTaken { by, detail: self.describe_hall_conflict(by) }.into(),
            None => Problem::invalid("/starts_at", HALL_IN_USE),
        }
    }
}

impl<'c> SlotChecker<'c> {
    pub(crate) const fn new(catalog: &'c CatalogIndex) -> Self {
        Self { catalog, ends_ms: BTreeMap::new() }
    }

    /// Returns a slot's status. A free slot then occupies its hall for the later ones, unless it shares the hall.
    pub(super) fn claim(&mut self, event: EventId, hall: HallId, schedule: Schedule) -> SlotStatus {
        let from_ms = schedule.starts_at_ms;
        if find_existing(self.catalog, event, hall, from_ms).is_some() {
            return SlotStatus::Exists;
        }
        if schedule.shares_hall() {
            return SlotStatus::Free;
        }
        let until_ms = end_ms(self.catalog, event, schedule);
        let previous = self.ends_ms.range((hall, 0)..(hall, until_ms)).next_back();
        if previous.is_some_and(|(_start, previous_end_ms)| *previous_end_ms > from_ms)
            || find_conflict(self.catalog, event, hall, schedule).is_some()
        {
            return SlotStatus::HallInUse;
        }
        self.ends_ms.insert((hall, from_ms), until_ms);
        SlotStatus::Free
    }
}

/// Returns the performance of an event that starts in a hall at this instant, unless it is canceled.
pub(super) fn find_existing(
    catalog: &CatalogIndex,
    event: EventId,
    hall: HallId,
    starts_at_ms: u64,
) -> Option<&Arc<Performance>> {
    catalog
        .run_schedule(event, catalog.hall(hall)?.venue, starts_at_ms..starts_at_ms + 1)
        .find(|known| known.hall == hall && known.status == PerformanceStatus::Scheduled)
}

fn find_conflict(
    catalog: &CatalogIndex,
    event: EventId,
    hall: HallId,
    schedule: Schedule,
) -> Option<PerformanceId> {
    let until_ms = end_ms(catalog, event, schedule);
    Some(catalog.find_hall_conflict(catalog.hall(hall)?, None, schedule.starts_at_ms, until_ms)?.id)
}

pub(super) fn end_ms(catalog: &CatalogIndex, event: EventId, schedule: Schedule) -> u64 {
    let length_ms =
        catalog.event_or_draft(event).map_or(DEFAULT_DURATION_MS, |event| event.facts.length_ms());
    schedule.starts_at_ms.saturating_add(length_ms)
}

/// Makes a venue's requests on this node take turns. The ledger accepts duplicates that share their hall, so a repeated
/// request must not run its check while the first one still writes.
fn venue_lock(venue: u32) -> Arc<Mutex<()>> {
    static LOCKS: parking_lot::Mutex<BTreeMap<u32, Weak<Mutex<()>>>> =
        parking_lot::Mutex::new(BTreeMap::new());
    let mut locks = LOCKS.lock();
    locks.retain(|_venue, lock| lock.strong_count() > 0);
    let lock = locks.get(&venue).and_then(Weak::upgrade).unwrap_or_default();
    locks.insert(venue, Arc::downgrade(&lock));
    lock
}
