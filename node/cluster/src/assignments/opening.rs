//! Opens the box offices that are needed. The directory's leader does this, and records the result of every switch.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join_all;
use marquee_compile_once::compile_once;
use marquee_ledger::OfficeId;
use marquee_ledger::migration::MigrationPhase;
use marquee_ledger::terms::PerformanceStatus;
use marquee_replication::GroupId;
use marquee_retry::Backoff;
use marquee_state::directory::{DirectoryView, NodeStatus, Placement};
use marquee_state::partition::Partition;
use serde::{Deserialize, Serialize};
use tokio::time::timeout;

use super::{Assignment, Assignments, RECORD_NAME};
use crate::context::NodeContext;
use crate::net::PeerLiveness;
use crate::queries::ReadQuery;
use crate::queries::venues::VenueStateQuery;
use crate::replica::{Failure, Replica, Snapshot};
use crate::self_repair::busy_venues;
use crate::workers::Worker;

/// How long before a performance its box office opens.
const LEAD_TIME_MS: u64 = 3 * 3_600_000;
const CHECK_INTERVAL: Duration = Duration::from_secs(1);
const QUERY_TIMEOUT: Duration = Duration::from_secs(3);
/// The delay after failed openings. Each attempt copies the venue again, and may pause its sales.
const FAILURE_BACKOFF: Backoff = Backoff::exponential(Duration::from_secs(10), Duration::from_secs(600));

/// Fetches the activity of the venues with these numbers. The result omits those that the group does not sell.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct VenueActivityQuery(Vec<u32>);

/// The facts about a venue that start or hold back a switch.
#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
pub struct VenueActivity {
    pub(super) has_open_till: bool,
    pub(super) has_waiting_room: bool,
}

impl ReadQuery for VenueActivityQuery {
    type Answer = BTreeMap<u32, VenueActivity>;

    fn read(self, replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        let ledger = state.ledger()?;
        let busy = busy_venues(replica, state)?;
        let mut venues = BTreeMap::new();
        for venue in self.0 {
            if ledger.migration_state(venue)?.is_selling() {
                let tills = ledger.tills(OfficeId::for_venue(venue))?;
                let has_open_till = tills.iter().any(|(_id, till)| till.session.is_some());
                venues
                    .insert(venue, VenueActivity { has_open_till, has_waiting_room: busy.contains(&venue) });
            }
        }
        Ok(venues)
    }
}

/// Returns the activity of those `venues` that `group` sells, or nothing if its leader does not respond.
pub(super) async fn fetch_activity(
    context: &NodeContext,
    group: GroupId,
    venues: Vec<u32>,
) -> BTreeMap<u32, VenueActivity> {
    let request = context.query_extended(group, Partition::Here, VenueActivityQuery(venues));
    timeout(QUERY_TIMEOUT, request).await.ok().and_then(Result::ok).unwrap_or_default()
}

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
    let activities = fetch_closed_venues(context, &view, &before).await;
    let now_ms = replica.now_ms();
    let mut assignments = before.clone();
    let mut due = Vec::new();
    for (venue, assignment) in &mut assignments.venues {
        let Some(&placement) = view.placements().get(venue) else { continue };
        let has_performance = has_performance_soon(context, *venue, assignment.closed_ms, now_ms);
        let activity = activities.get(venue).copied();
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
        due.iter().map(|(placement, to)| can_receive(context, *to, placement.venue)).collect();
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

/// Queries each group once for the assigned venues that it sells in place of their box offices.
async fn fetch_closed_venues(
    context: &NodeContext,
    view: &DirectoryView,
    assignments: &Assignments,
) -> BTreeMap<u32, VenueActivity> {
    let mut by_group = BTreeMap::<GroupId, Vec<u32>>::new();
    for (venue, assignment) in &assignments.venues {
        if let Some(placement) = view.placements().get(venue)
            && assignment.is_active(view, *placement)
            && placement.group != assignment.office_group()
        {
            by_group.entry(placement.group).or_default().push(*venue);
        }
    }
    let requests: Vec<_> =
        by_group.into_iter().map(|(group, venues)| fetch_activity(context, group, venues)).collect();
    join_all(requests).await.into_iter().flatten().collect()
}

/// Returns whether the lead time of a performance that has not ended began after `closed_ms`.
fn has_performance_soon(context: &NodeContext, venue: u32, closed_ms: u64, now_ms: u64) -> bool {
    let catalog = context.copy.read();
    let Some(venue) = catalog.venue_by_number(venue) else { return false };
    catalog.unfinished_at_venue(venue.id, now_ms).any(|performance| {
        (closed_ms..=now_ms).contains(&performance.schedule.starts_at_ms.saturating_sub(LEAD_TIME_MS))
            && now_ms < performance.schedule.occupied_until_ms()
            && performance.status != PerformanceStatus::Cancelled
            && catalog.is_published(performance)
    })
}

/// Returns whether the box office responds, and has deleted its copy from the last time.
async fn can_receive(context: &NodeContext, office: GroupId, venue: u32) -> bool {
    let state = timeout(QUERY_TIMEOUT, context.query(office, VenueStateQuery(venue))).await;
    matches!(state, Ok(Ok(state)) if state.stage == MigrationPhase::Gone || state.epoch == 0)
}

impl Assignment {
    /// Brings the assignment up to date, and returns whether an opening should begin now. `activity` is `None` if the
    /// venue's group has not reported it.
    fn observe(
        &mut self,
        view: &DirectoryView,
        placement: Placement,
        activity: Option<VenueActivity>,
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
