//! A comparison with the gateway that is too large for one request. It stores its results after each day.

use std::collections::BTreeMap;
use std::ops::Range;

use jiff::tz::TimeZone;
use marquee_cluster::replica::{Failure, Replica};
use marquee_compile_once::compile_once;
use marquee_ledger::{Currency, OrganizationId};
use marquee_payments::GatewayError;
use serde::{Deserialize, Serialize};

use super::comparison_tally::{DAY_MS, Tally};
use super::gateway_jobs::{Checkpoint, Job, Pace};
use super::settlement::{ComparisonError, GatewayComparison, Scope, Window};
use crate::NodeServices;
use crate::accounting::books::Books;
use crate::accounting::settlement::local_date;
use crate::outbox::Outbox;
use crate::reports::params::time_of_days;

/// The number of comparisons that are stored for each seller.
const SLOTS: u8 = 3;
/// The lifetime of a result for a time that was not over. Other results, and jobs without progress, last a day.
const OPEN_RESULT_LIFETIME_MS: u64 = 3_600_000;

/// The state of a comparison that runs in the background.
#[derive(Debug, Clone)]
pub struct ComparisonProgress {
    /// Money that moved after this time is not compared. In Unix milliseconds.
    pub started_ms: u64,
    /// The number of days that were read.
    pub days_done: usize,
    /// The number of days to read, including those around the selected time.
    pub days_total: usize,
    /// The [name](ComparisonError::name) of the error that stopped the last attempt.
    pub error: Option<String>,
    /// Whether too many orders differ to list them all. The totals are still exact.
    pub is_truncated: bool,
    /// The journal's and the gateway's totals by date. Empty until the job is finished.
    pub days: BTreeMap<(String, Currency), (i64, i64)>,
}

/// The result is [`ComparisonError::TooLarge`] until the job is finished.
type ComparisonState = (Result<GatewayComparison, ComparisonError>, Option<ComparisonProgress>);

type Slot = Checkpoint<Option<ComparisonJob>>;

#[derive(Clone, Serialize, Deserialize)]
struct ComparisonJob {
    scope: Scope,
    started_ms: u64,
    progressed_ms: u64,
    days_total: usize,
    /// In ascending order. The last one is read next.
    days_left: Vec<Range<u64>>,
    tally: Tally,
    error: Option<String>,
    /// `None` until the first step.
    reads_operator_account: Option<bool>,
}

/// Starts a job for `books` unless one is running, and discards an earlier result. Does nothing on a node that cannot
/// start jobs.
///
/// # Errors
/// If the directory does not respond.
#[compile_once]
pub async fn start_comparison(node: &dyn NodeServices, books: &Books) -> Result<(), Failure> {
    if let Some(scope) = job_scope(node, books) {
        find_or_start(books, scope, true).await?;
    }
    Ok(())
}

/// Returns the state of the job for `books`. If there is none, compares at once, and starts a job if that takes too
/// long.
#[compile_once]
pub(crate) async fn compare_or_resume(node: &dyn NodeServices, books: &Books) -> ComparisonState {
    let outbox = node.outbox();
    let gateway = node.selling().gateway_name();
    let Some(scope) = job_scope(node, books) else {
        return (outbox.compare_settlement(gateway, books).await, None);
    };
    // A small comparison works even if the directory does not respond.
    let has_job = load_slots(books).await.is_ok_and(|slots| find_job(&slots, &scope).is_some());
    if !has_job {
        match outbox.compare_settlement(gateway, books).await {
            Err(ComparisonError::TooLarge | ComparisonError::Gateway(GatewayError::Busy { .. })) => {}
            result => return (result, None),
        }
    }
    match find_or_start(books, scope, false).await {
        Ok(Some(job)) if job.days_left.is_empty() => {
            (job.tally.to_comparison(books).await, Some(job.progress()))
        }
        Ok(job) => (Err(ComparisonError::TooLarge), job.as_ref().map(ComparisonJob::progress)),
        Err(failure) => (Err(failure.into()), None),
    }
}

impl ComparisonProgress {
    /// Returns whether every day was read.
    #[must_use]
    pub const fn is_finished(&self) -> bool {
        self.days_done == self.days_total
    }
}

impl Outbox {
    /// Compares one day and stores the result. Returns whether the job needs no further step.
    #[compile_once]
    pub(super) async fn compare_next_day(
        &self,
        seller: OrganizationId,
        number: u8,
    ) -> Result<bool, ComparisonError> {
        let replica = &self.0.replica;
        let mut slot = load_slot(replica, seller, number).await?;
        let Some(job) = &mut slot.value else { return Ok(true) };
        let Some(time) = job.days_left.last().cloned() else { return Ok(true) };
        // The two sides are read minutes apart, so sales during the job would appear on only one.
        let books = Books::of_seller(replica, seller);
        let scope = job.scope.through(job.started_ms);
        let reads_operator_account = match job.reads_operator_account {
            Some(known) => known,
            // Reading the account is always correct, and only slower.
            None => scope.needs_operator_account(&books).await.unwrap_or(true),
        };
        job.reads_operator_account = Some(reads_operator_account);
        let window = Window {
            time,
            is_oldest: job.days_left.len() == 1,
            pace: Pace::Background,
            reads_operator_account,
        };
        match self.compare_window(&books, &scope, &window, job.tally.clone()).await {
            Ok(tally) => {
                job.days_left.pop();
                job.tally = tally;
                job.error = None;
                job.progressed_ms = replica.now_ms();
                slot.save(replica).await?;
                Ok(false)
            }
            Err(error) => {
                if job.error.replace(error.name().to_owned()).as_deref() != Some(error.name()) {
                    slot.save(replica).await?;
                }
                Err(error)
            }
        }
    }
}

impl ComparisonJob {
    fn new(books: &Books, scope: Scope) -> Self {
        let now_ms = books.replica.now_ms();
        let zone = books.venues.first().map_or(TimeZone::UTC, |venue| venue.zone.clone());
        let opened_ms = books.venues.iter().map(|venue| venue.id.millis()).min().unwrap_or(0);
        let days_left = split_into_days(&scope.time_to_read(now_ms), opened_ms..now_ms, &zone);
        Self {
            scope,
            started_ms: now_ms,
            progressed_ms: now_ms,
            days_total: days_left.len(),
            days_left,
            tally: Tally::default(),
            error: None,
            reads_operator_account: None,
        }
    }

    fn is_expired(&self, now_ms: u64) -> bool {
        let is_open = self.days_left.is_empty() && self.scope.through(self.started_ms) != self.scope;
        now_ms.abs_diff(self.progressed_ms) > if is_open { OPEN_RESULT_LIFETIME_MS } else { DAY_MS }
    }

    fn progress(&self) -> ComparisonProgress {
        ComparisonProgress {
            started_ms: self.started_ms,
            days_done: self.days_total - self.days_left.len(),
            days_total: self.days_total,
            error: self.error.clone(),
            is_truncated: self.tally.is_truncated,
            days: if self.days_left.is_empty() { self.tally.days.clone() } else { BTreeMap::new() },
        }
    }
}

/// Returns `None` if there is nothing to compare, or this node cannot start jobs.
fn job_scope(node: &dyn NodeServices, books: &Books) -> Option<Scope> {
    let scope = node.outbox().comparison_scope(node.selling().gateway_name(), books);
    let has_jobs = !node.is_confined_box_office();
    (has_jobs && !scope.times.is_empty()).then_some(scope)
}

/// Returns `None` if all of the seller's slots have unfinished jobs.
async fn find_or_start(
    books: &Books,
    scope: Scope,
    replaces_result: bool,
) -> Result<Option<ComparisonJob>, Failure> {
    loop {
        let mut slots = load_slots(books).await?;
        let found = find_job(&slots, &scope);
        let Some(index) = found.or_else(|| free_slot(&slots)) else { return Ok(None) };
        let mut slot = slots.swap_remove(index);
        let job = match slot.value.take() {
            Some(job) if found.is_some() && !(replaces_result && job.days_left.is_empty()) => job,
            Some(_) | None => {
                let job = ComparisonJob::new(books, scope.clone());
                slot.value = Some(job.clone());
                if !slot.save(&books.replica).await? {
                    // Another request has taken the slot.
                    continue;
                }
                job
            }
        };
        if !job.days_left.is_empty() {
            // The cast is safe: there are only `SLOTS` slots.
            Job::Comparison(books.seller, index as u8).enqueue(&books.replica, job.started_ms).await?;
        }
        return Ok(Some(job));
    }
}

fn find_job(slots: &[Slot], scope: &Scope) -> Option<usize> {
    slots.iter().position(|slot| slot.value.as_ref().is_some_and(|job| job.scope == *scope))
}

/// Returns an empty slot, or else the one with the oldest result or failing job.
fn free_slot(slots: &[Slot]) -> Option<usize> {
    let job = |index: usize| slots[index].value.as_ref();
    (0..slots.len())
        .filter(|index| job(*index).is_none_or(|job| job.days_left.is_empty() || job.error.is_some()))
        .min_by_key(|index| job(*index).map(|job| job.progressed_ms))
}

async fn load_slots(books: &Books) -> Result<Vec<Slot>, Failure> {
    let mut slots = Vec::new();
    for number in 0..SLOTS {
        slots.push(load_slot(&books.replica, books.seller, number).await?);
    }
    Ok(slots)
}

/// Reads a slot, without its job if that has expired.
async fn load_slot(replica: &Replica, seller: OrganizationId, number: u8) -> Result<Slot, Failure> {
    let mut slot = Slot::load(replica, format!("gateway-comparison/{seller}/{number}")).await?;
    slot.value.take_if(|job| job.is_expired(replica.now_ms()));
    Ok(slot)
}

/// Splits `time` at the start of each day that touches `active`, outside of which no sales are expected.
fn split_into_days(time: &Range<u64>, active: Range<u64>, zone: &TimeZone) -> Vec<Range<u64>> {
    let mut days = Vec::new();
    let mut end = time.end;
    while end > time.start {
        let last_ms = (end - 1).min(active.end);
        let day = local_date(last_ms, zone);
        let midnight = time_of_days(day, day, zone).start.min(last_ms);
        let start = if end > active.start { midnight.max(time.start) } else { time.start };
        days.push(start..end);
        end = start;
    }
    days.reverse();
    days
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn days_cover_the_time_without_gaps_and_skip_the_years_before_the_first_venue() {
        let days =
            split_into_days(&(5..902 * DAY_MS + 7), 900 * DAY_MS + 3..901 * DAY_MS + 7, &TimeZone::UTC);
        assert_eq!(days, [5..900 * DAY_MS, 900 * DAY_MS..901 * DAY_MS, 901 * DAY_MS..902 * DAY_MS + 7]);
    }
}
