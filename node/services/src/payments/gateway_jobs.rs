//! Runs long reads of the gateway's history on the directory's leader: large comparisons and the import of payouts.
//!
//! The queue and each job's progress are named records of the directory, so the next leader continues where this one
//! stopped. Jobs take turns, and pause during a rush.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::time::Duration;

use futures_util::stream::{FuturesUnordered, StreamExt};
use jiff::Timestamp;
use marquee_cluster::load::WorkClass;
use marquee_cluster::replica::{Failure, Replica};
use marquee_compile_once::compile_once;
use marquee_ledger::{FatalError, OrganizationId};
use marquee_payments::{FailureOutcome, GatewayError};
use marquee_state::directory::{DIRECTORY_GROUP, NamedRecord};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use tokio::time::Instant;

use super::settlement::ComparisonError;
use crate::NodeServices;
use crate::operations::{Condition, ConditionKind};

const QUEUE_RECORD: &str = "gateway-jobs";
const ROUND_INTERVAL: Duration = Duration::from_secs(2);
/// A job starts no further step after this time, until the other jobs have had their turn.
const TURN_DURATION: Duration = Duration::from_secs(10);
/// With [`CALL_INTERVAL`], this allows 12 calls a second. The rest of the gateway's rate limit is for payments.
const CONCURRENT_JOBS_MAX: usize = 3;
pub(super) const CALL_INTERVAL: Duration = Duration::from_millis(250);
const ATTEMPTS_MAX: u32 = 5;
const RETRY_DELAY: Duration = Duration::from_secs(30);
const FIRST_IMPORT_DELAY: Duration = Duration::from_secs(600);
const IMPORT_RETRY_DELAY: Duration = Duration::from_secs(600);
const IMPORT_INTERVAL: Duration = Duration::from_secs(6 * 3_600);
const RECORD_TIMEOUT: Duration = Duration::from_secs(5);

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(super) enum Job {
    /// The seller's comparison in this slot.
    Comparison(OrganizationId, u8),
    PayoutImport(OrganizationId),
}

/// The requested jobs, each with the time of its request in Unix milliseconds.
type Queue = BTreeMap<Job, u64>;

/// The value of a named record, which only replaces the version that was read. Its fields are encoded by position, so
/// a new one goes last and needs a default.
pub(crate) struct Checkpoint<T> {
    name: String,
    version: u64,
    pub(crate) value: T,
}

/// The urgency of gateway calls.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Pace {
    /// A client is waiting.
    Request,
    /// Calls are spaced out, and repeated if they fail.
    Background,
}

/// The leader's timers. Losing them only changes when a job runs.
#[derive(Default)]
struct Schedule {
    retries: BTreeMap<Job, Instant>,
    imports: BTreeMap<OrganizationId, Instant>,
    /// The sellers whose last import failed.
    failing: BTreeSet<OrganizationId>,
}

/// Runs the jobs while this node leads the directory.
#[compile_once]
pub async fn run_gateway_jobs(node: &dyn NodeServices) {
    let context = node.replica().context();
    let mut schedule = Schedule::default();
    loop {
        let is_busy = context.load.is_shedding(WorkClass::Background) || context.rush.is_rush(Instant::now());
        let directory = context
            .replica(DIRECTORY_GROUP)
            .filter(|_directory| context.has_gateway())
            .filter(|directory| directory.is_leader());
        if directory.is_none() {
            schedule.failing.clear();
        }
        if let Some(directory) = directory
            && !is_busy
            && let Err(failure) = schedule.run_round(node, &directory).await
        {
            tracing::warn!(%failure, "failed to update the queue of gateway jobs; will retry");
        }
        schedule.report_failures(node);
        tokio::time::sleep(ROUND_INTERVAL).await;
    }
}

impl Job {
    /// Has the directory's leader run the job until it is finished. Idempotent.
    pub(crate) async fn enqueue(self, replica: &Replica, requested_ms: u64) -> Result<(), Failure> {
        update_queue(replica, move |queue| queue.insert(self, requested_ms) != Some(requested_ms)).await
    }

    /// Returns the job, and whether it is finished.
    #[compile_once]
    async fn take_turn(self, node: &dyn NodeServices) -> (Self, Result<bool, ComparisonError>) {
        let outbox = node.outbox();
        let started = Instant::now();
        loop {
            let result = match self {
                Self::Comparison(seller, slot) => outbox.compare_next_day(seller, slot).await,
                Self::PayoutImport(seller) => {
                    outbox.import_next_week(node.selling().gateway_name(), seller).await
                }
            };
            if !matches!(result, Ok(false)) || started.elapsed() >= TURN_DURATION {
                return (self, result);
            }
        }
    }
}

impl Schedule {
    async fn run_round(&mut self, node: &dyn NodeServices, directory: &Replica) -> Result<(), Failure> {
        let record = directory.snapshot()?.directory().named_record(QUEUE_RECORD)?;
        let queue: Queue = decode(QUEUE_RECORD, &record)?;
        let mut waiting = self.due_jobs(node, &queue);
        let mut running = FuturesUnordered::new();
        loop {
            while running.len() < CONCURRENT_JOBS_MAX
                && let Some(job) = waiting.pop_first()
            {
                running.push(job.take_turn(node));
            }
            let Some((job, result)) = running.next().await else { return Ok(()) };
            if self.record_turn(job, result)
                && let Some(&requested_ms) = queue.get(&job)
            {
                // A job that was requested again in the meantime stays.
                let remove = move |queue: &mut Queue| queue.remove(&job) == Some(requested_ms);
                update_queue(directory, remove).await?;
            }
        }
    }

    fn report_failures(&self, node: &dyn NodeServices) {
        let kind = ConditionKind::PayoutImportFailing;
        let now_ms = node.replica().clock_ms();
        let conditions =
            self.failing.iter().map(|seller| Condition::new(kind, now_ms).with_subject(&seller.to_string()));
        node.health().report(kind, conditions.collect());
    }

    fn due_jobs(&mut self, node: &dyn NodeServices, queue: &Queue) -> BTreeSet<Job> {
        let now = Instant::now();
        self.retries.retain(|_job, due| *due > now);
        let mut imports = Vec::new();
        let accounts = node.outbox().payout_accounts(node.selling().gateway_name()).into_iter();
        let connected = accounts.filter_map(|(seller, payout)| payout.is_ready.then_some(seller));
        let sellers: BTreeSet<OrganizationId> =
            connected.chain(node.outbox().operator_account_importer()).collect();
        self.failing.retain(|seller| sellers.contains(seller));
        for seller in sellers {
            let due = *self.imports.entry(seller).or_insert(now + FIRST_IMPORT_DELAY);
            if due <= now {
                imports.push((due, Job::PayoutImport(seller)));
            }
        }
        imports.sort_unstable();
        let periodic = imports.into_iter().take(CONCURRENT_JOBS_MAX).map(|(_due, job)| job);
        queue.keys().copied().filter(|job| !self.retries.contains_key(job)).chain(periodic).collect()
    }

    /// Schedules the job's next turn, and returns whether it leaves the queue.
    fn record_turn(&mut self, job: Job, result: Result<bool, ComparisonError>) -> bool {
        if let Err(error) = &result {
            tracing::warn!(?job, %error, "a gateway job failed; will retry");
        }
        match (job, result) {
            (Job::PayoutImport(seller), Err(_logged)) => {
                self.failing.insert(seller);
                self.imports.insert(seller, Instant::now() + IMPORT_RETRY_DELAY);
                true
            }
            (Job::PayoutImport(seller), Ok(pauses)) => {
                self.failing.remove(&seller);
                self.imports
                    .insert(seller, Instant::now() + if pauses { IMPORT_INTERVAL } else { Duration::ZERO });
                pauses
            }
            (Job::Comparison(..), Ok(is_finished)) => is_finished,
            (Job::Comparison(..), Err(_logged)) => {
                self.retries.insert(job, Instant::now() + RETRY_DELAY);
                false
            }
        }
    }
}

impl<T: Default + Serialize + DeserializeOwned> Checkpoint<T> {
    /// Reads the record. One that does not exist has the default value.
    pub(crate) async fn load(replica: &Replica, name: String) -> Result<Self, Failure> {
        let record = tokio::time::timeout(RECORD_TIMEOUT, replica.context().named_record(&name)).await;
        let record = record.map_err(|_elapsed| Failure::Overloaded)??;
        Ok(Self { value: decode(&name, &record)?, version: record.version, name })
    }

    /// Returns `false` if another node has changed the record.
    pub(crate) async fn save(self, replica: &Replica) -> Result<bool, Failure> {
        let bytes = rmp_serde::to_vec(&self.value).expect("numbers, strings and collections can be encoded");
        replica.put_named_record(&self.name, self.version, bytes.into()).await
    }
}

impl Pace {
    /// Makes a call that changes nothing at the gateway.
    pub(super) async fn call<T, F: Future<Output = Result<T, GatewayError>>>(
        self,
        call: impl Fn() -> F,
    ) -> Result<T, GatewayError> {
        if self == Self::Request {
            return call().await;
        }
        let mut delay = CALL_INTERVAL;
        let mut attempts = 0;
        loop {
            tokio::time::sleep(delay).await;
            attempts += 1;
            let error = match call().await {
                Err(error) if attempts < ATTEMPTS_MAX && error.outcome() != FailureOutcome::Refused => error,
                result => return result,
            };
            let wanted = if let GatewayError::Busy { retry_after } = error { retry_after } else { None };
            delay = (delay * 2).max(wanted.unwrap_or_default()).min(RETRY_DELAY);
        }
    }
}

/// Converts Unix milliseconds.
pub(super) fn to_timestamps(time: &Range<u64>) -> Range<Timestamp> {
    let convert = |at_ms: u64| Timestamp::from_millisecond(at_ms as i64).unwrap_or(Timestamp::MAX);
    convert(time.start)..convert(time.end)
}

/// Stores the queue if `change` returns `true`.
async fn update_queue(replica: &Replica, change: impl Fn(&mut Queue) -> bool) -> Result<(), Failure> {
    for _attempt in 0..ATTEMPTS_MAX {
        let mut queue = Checkpoint::<Queue>::load(replica, QUEUE_RECORD.to_owned()).await?;
        if !change(&mut queue.value) || queue.save(replica).await? {
            return Ok(());
        }
    }
    Err(Failure::Overloaded)
}

pub(crate) fn decode<T: Default + DeserializeOwned>(name: &str, record: &NamedRecord) -> Result<T, Failure> {
    if record.version == 0 {
        return Ok(T::default());
    }
    rmp_serde::from_slice(&record.value)
        .map_err(|error| Failure::Broken(FatalError::Damaged { what: format!("the record {name}: {error}") }))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_import_counts_as_failing_until_it_succeeds() {
        let mut schedule = Schedule::default();
        let seller = OrganizationId(1);
        schedule.record_turn(Job::PayoutImport(seller), Err(Failure::Overloaded.into()));
        assert!(schedule.failing.contains(&seller));
        assert!(schedule.imports[&seller] <= Instant::now() + IMPORT_RETRY_DELAY);
        schedule.record_turn(Job::PayoutImport(seller), Ok(true));
        assert!(schedule.failing.is_empty());
    }
}
