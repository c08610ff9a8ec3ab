//! Opens the box offices that are needed. The directory's leader does this, and records the result of every switch.

use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join_all;
use marquee_compile_once::compile_once;
use marquee_ledger::catalog::terms::PerformanceStatus;
use marquee_retry::Backoff;
use marquee_state::directory::{DirectoryView, NodeStatus, Placement};

use super::activity::{VenueActivity, fetch_activities, has_no_copy};
use super::{Assignment, Assignments, RECORD_NAME};
use crate::context::NodeContext;
use crate::membership::net::PeerLiveness;
use crate::replica::{Failure, Replica};
use crate::workers::Worker;

/// How long before a performance its box office opens.
const LEAD_TIME_MS: u64 = 3 * 3_600_000;
const CHECK_INTERVAL: Duration = Duration::from_secs(1);
/// The delay after failed openings. Each attempt copies the venue again, and may pause its sales.
const FAILURE_BACKOFF: Backoff = Backoff::exponential(Duration::from_secs(10), Duration::from_secs(600));

/// Runs on a replica of the directory's group, until dropped. Only the leader acts.
#[compile_once]
pub async fn run_opening_worker(peers: Arc<dyn PeerLiveness>, replica: Replica) {
    let worker = replica.register_worker("box-office-openings");
    worker.run(|| run_rounds(&worker, &*peers, &replica)).await;
}

async fn run_rounds(worker: &Worker, peers: &dyn PeerLiveness, replica: &Replica) {
    loop {
        if !replica.is_leader() {
            worker.record_success();
        } else if let Err(failure) = worker.try_round(run_round(peers, replica)).await {
            tracing::warn!(%failure, "failed to update the assignments of box offices; will retry");
        }
        tokio::time::sleep(CHECK_INTERVAL).await;
    }
}

async fn run_round(peers: &dyn PeerLiveness, replica: &Replica) -> Result<(), Failure> {
    let record = replica.snapshot()?.directory().named_record(RECORD_NAME)?;
    let before = Assignments::decode(&record)?;
    let context = replica.context();
    let view = context.views.current();
    let closed = before.venues.iter().filter(|(venue, assignment)| {
        let placement = view.placements().get(venue);
        placement.is_some_and(|at| at.group != assignment.office_group() && assignment.is_active(&view, *at))
    });
    let activities =
        fetch_activities(context, &view, closed.map(|(venue, _assignment)| *venue).collect()).await;
    let now_ms = replica.now_ms();
    let mut assignments = before.clone();
    let mut due = Vec::new();
    for (venue, assignment) in &mut assignments.venues {
        let Some(&placement) = view.placements().get(venue) else { continue };
        let activity = activities.get(venue);
        let has_performance =
            activity.is_some() && has_performance_soon(context, *venue, assignment.closed_ms, now_ms);
        if assignment.observe(&view, placement, activity, has_performance, now_ms)
            && peers.is_alive(assignment.office)
        {
            due.push((placement, assignment.office_group()));
        }
    }
    // If somebody else changes the record meanwhile, the next round starts over.
    let mut version = record.version;
    if assignments != before {
        if !assignments.store(replica, version, None).await? {
            return Ok(());
        }
        version += 1;
    }
    let checks: Vec<_> =
        due.iter().map(|(placement, to)| has_no_copy(context, *to, placement.venue)).collect();
    for ((placement, to), is_ready) in due.into_iter().zip(join_all(checks).await) {
        let Some(assignment) = assignments.venues.get_mut(&placement.venue).filter(|_due| is_ready) else {
            continue;
        };
        assignment.region = Some(placement.group);
        assignment.begin_switch(placement, to, replica.now_ms());
        if !assignments.store(replica, version, Some((placement, to))).await? {
            return Ok(());
        }
        version += 1;
        tracing::info!(venue = placement.venue, %to, "opening the venue's box office");
    }
    Ok(())
}

/// Returns whether the lead time of a performance that has not ended began after `closed_ms`.
fn has_performance_soon(context: &NodeContext, venue: u32, closed_ms: u64, now_ms: u64) -> bool {
    let catalog = context.copy.read();
    let Some(venue) = catalog.venue_by_number(venue) else { return false };
    let by_start = catalog.unfinished_at_venue(venue.id, now_ms);
    by_start.take_while(|performance| performance.schedule.starts_at_ms <= now_ms + LEAD_TIME_MS).any(
        |performance| {
            performance.schedule.starts_at_ms >= closed_ms + LEAD_TIME_MS
                && now_ms < performance.schedule.occupied_until_ms()
                && performance.status != PerformanceStatus::Cancelled
                && catalog.is_published(performance)
        },
    )
}

impl Assignment {
    /// Brings the assignment up to date, and returns whether an opening should begin now. `activity` is `None` if the
    /// venue's group has not reported it.
    fn observe(
        &mut self,
        view: &DirectoryView,
        placement: Placement,
        activity: Option<&VenueActivity>,
        has_performance: bool,
        now_ms: u64,
    ) -> bool {
        self.finish_switch(placement, now_ms);
        // The suspension outlasts the takeover.
        self.is_suspended |= placement.seizure.is_some();
        if !self.is_active(view, placement) || self.switch.is_some() {
            return false;
        }
        if placement.group == self.office_group() {
            self.is_requested = false;
            self.due_since_ms = None;
            return false;
        }
        let Some(activity) = activity else { return false };
        if !self.is_requested && !activity.has_open_till && !has_performance {
            self.due_since_ms = None;
            self.failures = 0;
            return false;
        }
        self.due_since_ms.get_or_insert(now_ms);
        let is_backing_off =
            self.failures.checked_sub(1).zip(self.last_switch).is_some_and(|(retries, failed)| {
                now_ms < failed.ended_ms + FAILURE_BACKOFF.delay_ms(retries)
            });
        let is_drained = view.nodes().get(&self.office).is_some_and(|node| node.status != NodeStatus::Active);
        placement.moving_to.is_none() && !activity.has_waiting_room && !is_backing_off && !is_drained
    }
}
