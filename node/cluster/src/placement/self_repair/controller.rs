//! The control loop: observes the cluster, plans, and submits the plan's steps.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join_all;
use marquee_compile_once::compile_once;
use marquee_replication::{GroupId, NodeId};
use marquee_state::directory::{Change, Command, DirectoryView};
use marquee_state::partition::Partition;
use serde::{Deserialize, Serialize};
use tokio::time::Instant;

use super::state::{RECORD_NAME, RepairState, Step};
use crate::membership::net::PeerLiveness;
use crate::placement::planning::repair::{Liveness, RepairPlanner, Wait};
use crate::placement::rebalancer::is_eligible_node;
use crate::queries::ReadQuery;
use crate::remote_query;
use crate::replica::{Failure, Replica, Snapshot};
use crate::waiting_room::queue::{Sale, SaleState};
use crate::waiting_room::read_sale;
use crate::workers::Worker;

/// The interval between rounds is a twentieth of `cluster.repair.dead_after`, within these bounds.
const INTERVAL_MIN: Duration = Duration::from_millis(100);
const INTERVAL_MAX: Duration = Duration::from_secs(2);
const OBSERVATION_TIMEOUT: Duration = Duration::from_secs(2);
/// A longer gap between two samples means that this process was frozen, which reveals nothing about other nodes.
const SAMPLE_GAP_MAX: Duration = Duration::from_secs(5);
/// A scheduled waiting room is active for this long before and after its sale opens, even without a queue.
const OPENING_WINDOW_MS: u64 = 15 * 60_000;

/// Runs the controller on a replica of the directory's group, until dropped. Only the leader acts. Followers measure
/// downtime too, so that an election does not restart the grace period.
#[compile_once]
pub async fn run_repair_controller(peers: Arc<dyn PeerLiveness>, replica: Replica) {
    let worker = replica.register_worker("self-repair");
    worker.run(|| run_rounds(&*peers, &replica, &worker)).await;
}

/// Reads a group's actual membership. Like every query, it succeeds only if a quorum confirms the leader.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct ObserveGroupQuery;

/// The result of [`ObserveGroupQuery`].
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct GroupObservation {
    pub(crate) leader: Option<NodeId>,
    pub(crate) voters: BTreeSet<NodeId>,
    pub(crate) learners: BTreeSet<NodeId>,
    /// Whether the group is in a joint configuration.
    pub(crate) is_changing: bool,
    /// Whether the leader has yet to raise the group's feature level.
    pub(crate) is_upgrading: bool,
    /// A venue with an active waiting room.
    pub(crate) busy_venue: Option<u32>,
    pub(crate) has_paused_sales: bool,
}

remote_query!(ObserveGroup(ObserveGroupQuery));

impl ReadQuery for ObserveGroupQuery {
    type Answer = GroupObservation;

    fn read(self, replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        let members = replica.group().members();
        Ok(GroupObservation {
            leader: replica.group().leader_view().home,
            voters: members.voters,
            learners: members.learners,
            is_changing: members.is_changing,
            is_upgrading: replica.group().level() < replica.max_feature_level(),
            busy_venue: busy_venues(replica, state)?.pop_first(),
            has_paused_sales: !replica.paused_venues()?.is_empty(),
        })
    }
}

/// Returns the group's venues whose waiting room is in use.
pub(crate) fn busy_venues(replica: &Replica, state: &Snapshot) -> Result<BTreeSet<u32>, Failure> {
    let ledger = state.ledger()?;
    let rooms = &replica.context().rooms;
    let now_ms = replica.now_ms();
    let mut venues = rooms.venues_with_unscheduled_room(replica.id());
    for room in ledger.waiting_rooms()? {
        let sale = read_sale(&ledger, &room.performances, now_ms)?;
        if sale.is_some_and(|sale| is_room_active(sale, rooms.has_queue(replica.id(), room.id), now_ms)) {
            venues.extend(room.performances.iter().map(|performance| performance.partition()));
        }
    }
    Ok(venues)
}

/// A room can be scheduled months ahead and stays until its sale ends, so its existence alone means no load.
fn is_room_active(sale: Sale, has_queue: bool, now_ms: u64) -> bool {
    let is_opening = now_ms.abs_diff(sale.opens_at_ms) <= OPENING_WINDOW_MS;
    sale.state == SaleState::Selling && (is_opening || (has_queue && now_ms >= sale.opens_at_ms))
}

async fn run_rounds(peers: &dyn PeerLiveness, replica: &Replica, worker: &Worker) {
    let context = replica.context();
    let mut nodes = BTreeMap::new();
    let mut sampled_at = Instant::now();
    loop {
        nodes = sample_liveness(peers, replica, &nodes, sampled_at.elapsed());
        sampled_at = Instant::now();
        let settings = context.settings();
        if settings.cluster.repair.enabled && replica.is_leader() {
            match worker.try_round(run_round(replica, &nodes, settings.cluster.repair.dead_after)).await {
                Ok(waits) => *context.repair_waits.lock() = waits,
                Err(failure) => tracing::warn!(%failure, "a round of self-repair failed; will retry"),
            }
        } else {
            context.repair_waits.lock().clear();
            worker.record_success();
        }
        tokio::time::sleep((settings.cluster.repair.dead_after / 20).clamp(INTERVAL_MIN, INTERVAL_MAX)).await;
    }
}

fn sample_liveness(
    peers: &dyn PeerLiveness,
    replica: &Replica,
    previous: &BTreeMap<NodeId, Liveness>,
    elapsed: Duration,
) -> BTreeMap<NodeId, Liveness> {
    let voters = replica.group().members().voters;
    // A node that is cut off from the majority would count its own outage as the downtime of others.
    let is_connected = 2 * voters.iter().filter(|node| peers.is_alive(**node)).count() > voters.len();
    let elapsed = if is_connected { elapsed.min(SAMPLE_GAP_MAX) } else { Duration::ZERO };
    let sample = |node: NodeId| match (peers.is_alive(node), previous.get(&node)) {
        (false, Some(Liveness::Down(duration))) => Liveness::Down(*duration + elapsed),
        (false, _) => Liveness::Down(Duration::ZERO),
        _ if peers.is_shutting_down(node) || !is_eligible_node(peers, replica, node) => Liveness::Unusable,
        (true, Some(Liveness::Up(duration))) => Liveness::Up(*duration + elapsed),
        (true, _) => Liveness::Up(Duration::ZERO),
    };
    let view = replica.context().views.current();
    view.members().map(|node| (node.id, sample(node.id))).collect()
}

/// Plans and submits the next steps, and returns the reasons for waiting with the others.
async fn run_round(
    replica: &Replica,
    nodes: &BTreeMap<NodeId, Liveness>,
    dead_after: Duration,
) -> Result<Vec<Wait>, Failure> {
    let term = replica.group().leader_view().term;
    let record = replica.snapshot()?.directory().named_record(RECORD_NAME)?;
    let mut state = RepairState::decode(&record)?;
    let view = replica.context().views.current();
    let mut planner = RepairPlanner {
        view: &view,
        state: &state,
        nodes,
        groups: BTreeMap::new(),
        venues: BTreeSet::new(),
        replicas_wanted: replica.context().settings().cluster.replication.replicas.into(),
        dead_after,
        now_ms: replica.now_ms(),
    };
    // Query only the groups that a plan depends on, so that a stable cluster sends no requests.
    let mut plan = planner.plan();
    let mut queried = BTreeSet::new();
    let mut needed = plan.unobserved_groups();
    while !needed.is_empty() {
        let requests: Vec<_> = needed.iter().map(|group| observe_group(replica, *group)).collect();
        let observations = join_all(requests).await;
        planner.groups.extend(observations.into_iter().flatten());
        planner.venues = catalog_venues(replica);
        plan = planner.plan();
        queried.append(&mut needed);
        needed = &plan.unobserved_groups() - &queried;
    }
    for (expected_version, step) in (record.version..).zip(plan.steps) {
        // A former leader's command would be forwarded, although its view of the nodes may be wrong.
        if !replica.is_leader() || replica.group().leader_view().term != term {
            break;
        }
        state.record(step.clone(), replica.now_ms());
        let name = RECORD_NAME.to_owned();
        let value = state.encode();
        let command = match directory_change(&view, &step) {
            Some((command, unchanged)) => {
                let command = Box::new(command);
                Command::ApplyAndPutRecord { name, expected_version, value, unchanged, command }
            }
            None => Command::PutRecord { name, expected_version, value },
        };
        if let Err(refusal) = replica.submit(None, command).await? {
            tracing::info!(?step, %refusal, "the directory rejected a step of self-repair; will plan again");
            break;
        }
        tracing::info!(?step, "self-repair made a decision");
    }
    Ok(plan.waits)
}

async fn observe_group(replica: &Replica, group: GroupId) -> Option<(GroupId, GroupObservation)> {
    let request = replica.context().query_owner(group, Partition::Here, ObserveGroupQuery);
    Some((group, tokio::time::timeout(OBSERVATION_TIMEOUT, request).await.ok()?.ok()?))
}

fn catalog_venues(replica: &Replica) -> BTreeSet<u32> {
    let catalog = replica.catalog_cache().read();
    catalog.venues_all().map(|venue| venue.id.partition()).collect()
}

/// Returns the command that carries out a step, and the records that the step depends on.
fn directory_change(view: &DirectoryView, step: &Step) -> Option<(Command, Vec<Change>)> {
    let node_record = |node: NodeId| view.nodes().get(&node).cloned().map(Change::Node);
    let group_record = |group: GroupId| view.groups().get(&group).cloned().map(Change::Group);
    let (command, records) = match *step {
        Step::DeclareDead { .. } | Step::Readmit { .. } | Step::FinishBalancing { .. } => return None,
        Step::MoveReplica { group, to, ref replicas, .. } => {
            let rules = Change::Rules(Arc::new(view.placement_rules().clone()));
            let command = Command::SetReplicas { group, replicas: replicas.clone() };
            (command, [Some(rules), group_record(group), node_record(to)])
        }
        Step::MoveShard { shard, to, .. } => {
            let shards = Change::Shards(Arc::new(view.shards().clone()));
            (
                Command::BeginShardMove { shard, to },
                [Some(shards), group_record(to), node_record(NodeId(to.0))],
            )
        }
        Step::MoveVenue { venue, to, .. } => {
            let placement = view.placements().get(&venue).copied().map(Change::Placement);
            (Command::BeginMove { venue, to }, [placement, group_record(to), node_record(NodeId(to.0))])
        }
    };
    Some((command, records.into_iter().flatten().collect()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn scheduled_room_is_active_around_its_opening_and_then_while_it_has_a_queue() {
        let sale = Sale { state: SaleState::Selling, opens_at_ms: 60 * 60_000, free_seats: 1, held_seats: 0 };
        let by_minute = |sale: Sale, has_queue: bool| {
            [44_u64, 45, 75, 76].map(|minute| is_room_active(sale, has_queue, minute * 60_000))
        };
        assert_eq!(by_minute(sale, false), [false, true, true, false]);
        assert_eq!(by_minute(sale, true), [false, true, true, true]);
        assert_eq!(by_minute(Sale { state: SaleState::SoldOut, ..sale }, true), [false; 4]);
    }
}
