//! Collects the cluster status from this node and from the group leaders.

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, SystemTime};

use futures_util::{FutureExt, StreamExt, stream};
use marquee_cluster::context::NodeContext;
use marquee_cluster::membership::net::ClusterNetwork;
use marquee_cluster::migration::pending_cancellations;
use marquee_cluster::migration::progress::MovePhase;
use marquee_cluster::placement::check;
use marquee_cluster::placement::check::PlacementProblem;
use marquee_cluster::queries::venues::MoveProgressQuery;
use marquee_cluster::recovery::divergence_repair;
use marquee_cluster::rpc::{COMMIT_STALL_MS_MAX, GroupStatus};
use marquee_cluster::timekeeper::Timekeeper;
use marquee_cluster::workers::{self, WorkerId};
use marquee_compile_once::compile_once;
use marquee_formats::timestamps::format_timestamp;
use marquee_replication::membership::Liveness;
use marquee_replication::{GroupId, GroupNetwork, NodeId};
use marquee_state::accounts::Role;
use marquee_state::directory::{
    DIRECTORY_GROUP, DirectoryView, GroupKind, GroupRecord, NodeRecord, NodeStatus, Placement, SHARD_COUNT,
};

use super::health_checks::VoterCounts;
use super::quorums::GroupQuorum;
use super::status_types::{
    ClusterStatusBody, FeedPositionBody, GroupStatusBody, HealthFinding, NetworkCounters, NodeStatusBody,
    ReplicaStatusBody, TakeoverBody, VenuePlacementBody,
};
use super::{CLOCK_OFFSET_GOSSIP_KEY, box_offices, health_checks};
use crate::{NodeServices, Problem, RequestContext};

/// The status is never healthy once a group has been unable to commit for this long. A stalled disk or state machine
/// counts from the first write that waits for it.
pub const DETECTION_TIME: Duration = Duration::from_millis(COMMIT_STALL_MS_MAX + 5_000);
/// Timeout for a leader's status report.
pub const LEADER_TIMEOUT: Duration = Duration::from_millis(800);
/// Number of unresolved takeover conflicts, by the box office's group and then by venue number.
type ConflictCounts = BTreeMap<GroupId, BTreeMap<u32, u64>>;

/// Maximum number of leaders queried concurrently.
pub(super) const MAX_CONCURRENT_QUERIES: usize = 64;

/// Returns the cluster status as this node sees it, with at most `venues_max` venues.
///
/// # Errors
/// Unless the caller is an operator.
pub async fn read_status(context: &RequestContext, venues_max: usize) -> Result<ClusterStatusBody, Problem> {
    context.require(Role::Operator)?;
    Ok(collect_cluster_status(context.node(), venues_max).await)
}

/// Like [`read_status`], for code that has no caller to authorize.
#[compile_once]
pub async fn collect_cluster_status(services: &dyn NodeServices, venues_max: usize) -> ClusterStatusBody {
    let context = services.replica().context();
    let view = context.views.current();
    let own = services.geo().local_node_id();
    let (mut groups, conflicts, voters) = collect_groups(services, &view).await;
    let (venues_total, venues) = collect_venues(services, &view, &mut groups, venues_max);
    let nodes = match view.nodes().is_empty() {
        true => vec![standalone_node_status(services, own)],
        false => view.members().map(|node| member_status(services, node)).collect(),
    };
    let mut cluster = ClusterStatusBody {
        cluster: services.cluster_network().map(|net| net.belonging.cluster_name().to_owned()),
        answered_by: own.to_string(),
        at: format_timestamp(services.replica().clock_ms()),
        replicas_wanted: usize::from(services.settings().cluster.replication.replicas),
        nodes,
        groups,
        venues_total,
        venues,
        takeovers: collect_takeovers(services, &view, &conflicts),
        counters: services.cluster_network().map(collect_counters).unwrap_or_default(),
        ..ClusterStatusBody::default()
    };
    if let Some(net) = services.cluster_network() {
        mark_diverged_replicas(&mut cluster.groups, &net.gossip.watch_values().borrow());
    }
    for node in &mut cluster.nodes {
        let is_home = |group: &&GroupStatusBody| group.home.as_ref() == Some(&node.id);
        node.homes = cluster.groups.iter().filter(is_home).map(|group| group.id.clone()).collect();
        let has = |group: &&GroupStatusBody| group.replicas.iter().any(|replica| replica.node == node.id);
        node.replicas = cluster.groups.iter().filter(has).count();
    }
    let mut findings = health_checks::run_health_checks(&cluster, &voters, services.replica().clock_ms());
    health_checks::check_distribution(&view, cluster.replicas_wanted, &mut findings);
    for (id, failing) in failing_workers(services) {
        let Some(node) = cluster.nodes.iter().find(|node| node.id == id.to_string()) else { continue };
        findings.extend(failing.iter().map(|worker| health_checks::failing_worker_finding(node, worker)));
    }
    findings.extend(health_checks::check_sellers(&context.copy.read(), services.replica().clock_ms()));
    findings.extend(frozen_venues(context, &view).boxed().await);
    let cancellations = waiting_cancellations(services).await;
    findings.extend(waiting_moves(services, &view, &cancellations));
    let problems = placement_problems(services, &cluster.groups).await;
    findings.extend(problems.iter().map(health_checks::placement_finding));
    findings.extend(services.health().findings(services, &cluster));
    findings.extend(super::backups::check_restore(context, &cluster));
    box_offices::check_box_offices(services, &view, &cluster, &mut findings);
    complete_findings(services, &cluster, &mut findings);
    (cluster.notices, cluster.findings) =
        findings.into_iter().partition::<Vec<_>, _>(|finding| finding.severity == health_checks::NOTICE);
    cluster.healthy = cluster.findings.is_empty();
    cluster
}

/// Returns a box office's findings and notices about itself, the most severe first. It sends no request, so it also works
/// offline.
#[must_use]
pub fn box_office_findings(services: &dyn NodeServices, keeper: &Timekeeper) -> Vec<HealthFinding> {
    let replica = services.replica();
    let own = services.geo().local_node_id();
    let node = NodeStatusBody {
        clock_ahead_seconds: Some(-keeper.correction_ms() / 1_000).filter(|seconds| *seconds != 0),
        certificate_until: services.cluster_network().map(certificate_expiry),
        ..standalone_node_status(services, own)
    };
    let record = GroupRecord { id: replica.id(), kind: GroupKind::Solo, preferred: own, replicas: vec![own] };
    let (_id, group) = describe_group(&record, Some((replica.status(), true)), None);
    let mut findings =
        health_checks::check_box_office(&node, &group, keeper.needs_confirmation(), replica.clock_ms());
    let failing = replica.context().workers.failing();
    findings.extend(failing.iter().map(|worker| health_checks::failing_worker_finding(&node, worker)));
    let cluster =
        ClusterStatusBody { nodes: vec![node], groups: vec![group], ..ClusterStatusBody::default() };
    findings.extend(services.health().findings(services, &cluster));
    complete_findings(services, &cluster, &mut findings);
    findings
}

/// Returns the status's findings about a group's ability to commit, without needing an HTTP server. Any of them makes
/// the cluster unhealthy. `alive` has this node and the peers that it considers alive or suspect. `network` is `None`
/// on a confined box office.
#[compile_once]
pub async fn check_group_commits(
    context: &NodeContext,
    network: Option<&GroupNetwork>,
    alive: BTreeSet<NodeId>,
    record: &GroupRecord,
) -> Vec<HealthFinding> {
    let status = context.group_status(record.id, LEADER_TIMEOUT).await;
    let hint = context.home_client.leader_of(record.id);
    let quorum = GroupQuorum::fetch_with(network, alive, record, status.as_ref()).await;
    let (_id, group) = describe_group(record, status, hint);
    health_checks::check_commits(&group, quorum.map(|quorum| quorum.count()))
}

/// Adds start times and venue names, raises a recent loss of redundancy to a warning, and sorts by severity.
fn complete_findings(
    services: &dyn NodeServices,
    cluster: &ClusterStatusBody,
    findings: &mut [HealthFinding],
) {
    for finding in findings.iter_mut().filter(|finding| finding.since.is_none()) {
        finding.since = services.health().onset_ms(finding, cluster).map(format_timestamp);
    }
    for finding in findings.iter_mut().filter(|finding| finding.code == "two-voters") {
        if finding.group.as_ref().is_some_and(|group| {
            services.health().was_recently_redundant(group, services.replica().clock_ms())
        }) {
            finding.severity = health_checks::WARNING.to_owned();
        }
    }
    let affected: BTreeSet<u32> = findings.iter().filter_map(|finding| finding.venue).collect();
    let names = venue_names(services, &affected);
    for finding in findings.iter_mut() {
        finding.venue_name = finding.venue.and_then(|venue| names.get(&venue).cloned());
    }
    findings
        .sort_by_key(|finding| health_checks::SEVERITIES.iter().position(|name| *name == finding.severity));
}

fn venue_names(services: &dyn NodeServices, numbers: &BTreeSet<u32>) -> BTreeMap<u32, String> {
    if numbers.is_empty() {
        return BTreeMap::new();
    }
    let index = services.replica().catalog_cache().read();
    let venues = index.venues_all().filter(|venue| numbers.contains(&venue.id.partition()));
    venues.map(|venue| (venue.id.partition(), venue.facts.name.clone())).collect()
}

/// Reports the venues that sell nowhere, because their move was interrupted during the handover.
async fn frozen_venues(context: &NodeContext, view: &DirectoryView) -> Vec<HealthFinding> {
    let moving: Vec<Placement> =
        view.placements().values().filter(|placement| placement.moving_to.is_some()).copied().collect();
    let checks = stream::iter(moving).map(|placement| async move {
        let query = context.query(placement.group, MoveProgressQuery(placement.venue));
        let progress = tokio::time::timeout(LEADER_TIMEOUT, query).await.ok()?.ok()??;
        let destination = placement.moving_to?;
        let is_stuck = progress.epoch > placement.epoch
            && progress.phase == MovePhase::Frozen
            && progress.halted.is_some();
        is_stuck.then(|| health_checks::frozen_venue_finding(placement.venue, placement.group, destination))
    });
    checks.buffered(MAX_CONCURRENT_QUERIES).filter_map(std::future::ready).collect().await
}

/// Reports the moves and the `cancellations` that wait for an offline box office.
fn waiting_moves(
    services: &dyn NodeServices,
    view: &DirectoryView,
    cancellations: &BTreeMap<u32, GroupId>,
) -> Vec<HealthFinding> {
    let mut findings = Vec::new();
    for (venue, source) in cancellations {
        findings.push(health_checks::pending_cancellation_finding(*venue, *source));
    }
    for placement in view.placements().values() {
        if let Some(destination) = placement.moving_to
            && placement.takeover_in_progress().is_none()
            && !cancellations.contains_key(&placement.venue)
            && services.is_box_office_only(placement.venue)
        {
            findings.push(health_checks::waiting_move_finding(placement.venue, placement.group, destination));
        }
    }
    findings
}

/// Returns the venues whose move has a pending cancellation, each with the group that it waits for. The result is empty
/// if the directory's leader does not respond in time.
#[compile_once]
pub async fn waiting_cancellations(services: &dyn NodeServices) -> BTreeMap<u32, GroupId> {
    let context = services.replica().context();
    let has_box_office = context.views.current().groups().values().any(|group| group.kind == GroupKind::Solo);
    if !has_box_office || services.is_confined_box_office() {
        return BTreeMap::new();
    }
    let pending = tokio::time::timeout(LEADER_TIMEOUT, pending_cancellations::list_pending(context)).await;
    pending.ok().and_then(Result::ok).unwrap_or_default()
}

/// Compares the directory with the data of the groups whose leaders have just responded.
async fn placement_problems(
    services: &dyn NodeServices,
    groups: &[GroupStatusBody],
) -> Vec<PlacementProblem> {
    if services.cluster_network().is_none() || services.is_confined_box_office() {
        return Vec::new();
    }
    let can_answer = |group: &&GroupStatusBody| group.reported_by == "home";
    let id = |group: &GroupStatusBody| group.id.strip_prefix('g')?.parse().ok().map(GroupId);
    let ids: Vec<GroupId> = groups.iter().filter(can_answer).filter_map(id).collect();
    check::check_running_cluster(services.replica().context(), &ids).boxed().await
}

/// Returns the failing background workers of each node. Those of other nodes are learned through gossip.
pub(super) fn failing_workers(services: &dyn NodeServices) -> BTreeMap<NodeId, Vec<WorkerId>> {
    let mut failing = BTreeMap::new();
    if let Some(net) = services.cluster_network() {
        let gossip = net.gossip.watch_values().borrow().clone();
        failing.extend(gossip.iter().map(|(node, values)| (*node, workers::failing_in_gossip(values))));
    }
    failing.insert(services.geo().local_node_id(), services.replica().context().workers.failing());
    failing
}

/// Marks the replicas that report divergence through gossip.
fn mark_diverged_replicas(
    groups: &mut [GroupStatusBody],
    gossiped: &BTreeMap<NodeId, BTreeMap<String, String>>,
) {
    for group in groups {
        let Some(id) = group.id.strip_prefix('g').and_then(|id| id.parse().ok()).map(GroupId) else {
            continue;
        };
        for replica in &mut group.replicas {
            let node = replica.node.strip_prefix('n').and_then(|node| node.parse().ok()).map(NodeId);
            let said = node.and_then(|node| gossiped.get(&node));
            let index = |key: String| said?.get(&key)?.parse().ok();
            replica.diverged_since = index(divergence_repair::diverged_gossip_key(id));
            replica.split_since = index(divergence_repair::no_majority_gossip_key(id));
        }
    }
}

fn standalone_node_status(services: &dyn NodeServices, own: NodeId) -> NodeStatusBody {
    let all = services.geo().all_nodes();
    let candidate = all.iter().find(|candidate| candidate.node == own);
    let settings = &services.settings().node;
    NodeStatusBody {
        id: own.to_string(),
        name: settings.name.to_string(),
        region: settings.region.to_string(),
        zone: settings.zone.to_string(),
        http: candidate.map(|candidate| candidate.url.clone()).unwrap_or_default(),
        status: NodeStatus::Active.name().to_owned(),
        liveness: liveness_name(Some(Liveness::Alive)).to_owned(),
        version: Some(env!("CARGO_PKG_VERSION").to_owned()),
        ..NodeStatusBody::default()
    }
}

fn member_status(services: &dyn NodeServices, node: &NodeRecord) -> NodeStatusBody {
    let net = services.cluster_network();
    let is_own = node.id == services.geo().local_node_id();
    let gossiped = net.map(|net| net.gossip.watch_values());
    let said =
        |key: &str| gossiped.as_ref().and_then(|gossiped| gossiped.borrow().get(&node.id)?.get(key).cloned());
    let round_trip = net.filter(|_net| !is_own).and_then(|net| net.transport.round_trip(node.id));
    NodeStatusBody {
        id: node.id.to_string(),
        name: node.facts.name.clone(),
        region: node.facts.region.clone(),
        zone: node.facts.zone.clone(),
        http: node.facts.http.clone(),
        quic: Some(node.facts.quic.to_string()),
        status: node.status.name().to_owned(),
        liveness: liveness_name(net.and_then(|net| net.liveness(node.id))).to_owned(),
        round_trip_ms: round_trip.map(|trip| (trip.as_secs_f64() * 10_000.0).round() / 10.0),
        load_permille: said("load").and_then(|load| load.parse().ok()),
        confined: services.replica().context().views.current().offices().contains_key(&node.id),
        version: said("version"),
        joined_at: Some(format_timestamp(node.joined_ms)),
        clock_ahead_seconds: said(CLOCK_OFFSET_GOSSIP_KEY).and_then(|ahead| ahead.parse().ok()),
        certificate_until: net.filter(|_net| is_own).map(certificate_expiry),
        ..NodeStatusBody::default()
    }
}

fn certificate_expiry(net: &ClusterNetwork) -> String {
    let since = net.identity.expires_at().duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default();
    format_timestamp(u64::try_from(since.as_millis()).unwrap_or(u64::MAX))
}

const fn liveness_name(state: Option<Liveness>) -> &'static str {
    match state {
        Some(Liveness::Alive) => "alive",
        Some(Liveness::Suspect) => "suspect",
        Some(Liveness::Down) => "down",
        Some(Liveness::Left) => "left",
        None => "unknown",
    }
}

/// Returns the status of every group. A standalone node's group is not in the directory, so it is added here.
async fn collect_groups(
    services: &dyn NodeServices,
    view: &DirectoryView,
) -> (Vec<GroupStatusBody>, ConflictCounts, VoterCounts) {
    let own = services.geo().local_node_id();
    let records: Vec<GroupRecord> = match view.groups().is_empty() {
        true => {
            vec![GroupRecord {
                id: DIRECTORY_GROUP,
                kind: GroupKind::Shared,
                preferred: own,
                replicas: vec![own],
            }]
        }
        false => view.groups().values().map(|group| GroupRecord::clone(group)).collect(),
    };
    let context = services.replica().context();
    let feed_heads = context.spread.feed().map(|feed| feed.heads());
    let statuses = stream::iter(records).map(|record| async move {
        let status = context.group_status(record.id, LEADER_TIMEOUT).await;
        let hint = context.home_client.leader_of(record.id);
        // Only the leader's conflict counts are reliable.
        let conflicts = status.as_ref().filter(|(_status, by_home)| *by_home);
        let conflicts = conflicts.map(|(status, _by_home)| status.conflicts.clone());
        let quorum = GroupQuorum::fetch(services, &record, status.as_ref()).await;
        (describe_group(&record, status, hint), conflicts, quorum)
    });
    let statuses: Vec<_> = statuses.buffered(MAX_CONCURRENT_QUERIES).collect().await;
    let mut conflicts = ConflictCounts::new();
    let mut groups = Vec::with_capacity(statuses.len());
    let mut voters = VoterCounts::new();
    for ((id, mut group), counts, quorum) in statuses {
        // Replicas remember their last leader, which cannot lead without a quorum.
        if quorum.as_ref().is_some_and(|quorum| quorum.count().spare().is_none()) {
            group.home = None;
        }
        voters.extend(quorum.map(|quorum| (group.id.clone(), quorum.count())));
        conflicts.extend(counts.map(|counts| (id, counts)));
        groups.push((id, group));
    }
    for (id, group) in &mut groups {
        group.account_shards = (0..SHARD_COUNT).filter(|shard| view.group_of_shard(*shard) == *id).collect();
        group.feed = feed_heads.as_ref().map(|heads| {
            let head = heads.get(id).copied().unwrap_or_default();
            let silent = context.spread.feed().and_then(|feed| feed.staleness(*id));
            let silent_ms = silent.map(|silent| u64::try_from(silent.as_millis()).unwrap_or(u64::MAX));
            FeedPositionBody { epoch: head.epoch, index: head.index, silent_ms }
        });
    }
    (groups.into_iter().map(|(_id, group)| group).collect(), conflicts, voters)
}

/// Returns the takeovers that are in progress or have unresolved conflicts.
fn collect_takeovers(
    services: &dyn NodeServices,
    view: &DirectoryView,
    conflicts: &ConflictCounts,
) -> Vec<TakeoverBody> {
    let seized: BTreeSet<u32> = view.takeovers().map(|placement| placement.venue).collect();
    let names = venue_names(services, &seized);
    let takeovers = view.takeovers().filter_map(|placement| {
        let counts = conflicts.get(&placement.seizure?.from);
        let open = counts.and_then(|counts| counts.get(&placement.venue)).copied();
        describe_takeover(*placement, names.get(&placement.venue).map_or("", String::as_str), open)
    });
    takeovers.collect()
}

/// Describes a venue's takeover, if it has one. `open` is the number of conflicts that the box office has
/// reported.
#[must_use]
pub fn describe_takeover(placement: Placement, name: &str, open: Option<u64>) -> Option<TakeoverBody> {
    let seizure = placement.seizure?;
    let state = match (placement.takeover_in_progress(), open) {
        (Some(_), _) => "under-way",
        (None, None) => "unheard",
        (None, Some(_)) => "listed",
    };
    let to =
        if placement.takeover_in_progress().is_some() { placement.moving_to } else { Some(placement.group) };
    Some(TakeoverBody {
        venue: placement.venue,
        name: name.to_owned(),
        from: seizure.from.to_string(),
        to: to.map(|to| to.to_string()).unwrap_or_default(),
        by: seizure.by.to_string(),
        base_index: seizure.base.map(|base| base.link.index),
        base_at: seizure.base.map(|base| format_timestamp(base.link.now_ms)),
        state: state.to_owned(),
        open,
    })
}

fn describe_group(
    record: &GroupRecord,
    status: Option<(GroupStatus, bool)>,
    hint: Option<(NodeId, u64)>,
) -> (GroupId, GroupStatusBody) {
    let reported_by = match &status {
        Some((_, true)) => "home",
        Some((_, false)) => "replica",
        None => "nobody",
    };
    let status = status.map(|(status, _by_home)| status).unwrap_or_default();
    // Prefer the leader that this node last learned of, if its Raft term is later than the status report's.
    let hint = hint.filter(|(_home, term)| *term > status.term);
    let (home, term) = hint.map_or((status.home, status.term), |(home, term)| (Some(home), term));
    let body = GroupStatusBody {
        id: record.id.to_string(),
        kind: record.kind.name().to_owned(),
        preferred: record.preferred.to_string(),
        home: home.map(|home| home.to_string()),
        term,
        reported_by: reported_by.to_owned(),
        replicas: describe_replicas(record, &status),
        log_index: status.log_index,
        applied_index: status.applied_index,
        durable_index: status.durable_index,
        commands_waiting: status.commands_waiting,
        commands: status.commands,
        quorum_silent_ms: status.quorum_silent_ms,
        time_ahead_ms: status.time_ahead_ms,
        level: status.level.0,
        limits: status.limits.map(Into::into),
        paused_venues: status.paused_venues,
        ..GroupStatusBody::default()
    };
    (record.id, body)
}

/// Lists the replicas that the cluster directory assigns to the group, followed by Raft members that are
/// being removed.
fn describe_replicas(record: &GroupRecord, status: &GroupStatus) -> Vec<ReplicaStatusBody> {
    let role = |node: &NodeId| match (status.voters.contains(node), status.learners.contains(node)) {
        (true, _) => "voter",
        (false, true) => "learner",
        (false, false) => "joining",
    };
    let named = record.replicas.iter().map(|node| (*node, role(node)));
    let others = status.voters.iter().chain(&status.learners).filter(|node| !record.replicas.contains(node));
    let all = named.chain(others.map(|node| (*node, "leaving")));
    let body = |(node, role): (NodeId, &str)| {
        let lag = if status.home == Some(node) { Some(0) } else { status.lags.get(&node).copied() };
        ReplicaStatusBody {
            node: node.to_string(),
            role: role.to_owned(),
            lag,
            ..ReplicaStatusBody::default()
        }
    };
    all.map(body).collect()
}

/// Counts the venues of each group, and returns the total and the first `max` venues.
fn collect_venues(
    services: &dyn NodeServices,
    view: &DirectoryView,
    groups: &mut [GroupStatusBody],
    max: usize,
) -> (usize, Vec<VenuePlacementBody>) {
    let index = services.replica().catalog_cache().read();
    let mut counts = BTreeMap::<String, usize>::new();
    let mut venues = Vec::new();
    let mut total = 0;
    for venue in index.venues_all() {
        let owner = venue.id.partition();
        let group = view.group_of_venue(owner).to_string();
        *counts.entry(group.clone()).or_default() += 1;
        total += 1;
        if venues.len() < max {
            let placement = view.placements().get(&owner);
            venues.push(VenuePlacementBody {
                id: venue.id.to_string(),
                name: venue.facts.name.clone(),
                city: venue.facts.city.clone(),
                group,
                epoch: view.epoch_of_venue(owner),
                moving_to: placement.and_then(|placement| placement.moving_to).map(|to| to.to_string()),
            });
        }
    }
    for group in groups {
        group.venues = counts.get(&group.id).copied().unwrap_or_default();
    }
    (total, venues)
}

fn collect_counters(net: &ClusterNetwork) -> NetworkCounters {
    let named =
        |counts: &[(&str, u64)]| counts.iter().map(|(name, count)| ((*name).to_owned(), *count)).collect();
    let quic = net.quic.metrics();
    let membership = net.membership.metrics();
    let gossip = net.gossip.metrics();
    let feed = net.feed.metrics();
    let gossiping_nodes = net.gossip.watch_values().borrow().len();
    let refused = quic.refused.iter().map(|(reason, count)| (reason.name().to_owned(), *count));
    let others = [
        ("errands-to-nobody".to_owned(), net.switch.unhandled_count()),
        ("consensus".to_owned(), net.network.metrics().refused),
    ];
    NetworkCounters {
        transport: named(&[
            ("connections", quic.connections as u64),
            ("dials", quic.dials),
            ("dials-failed", quic.dials_failed),
            ("accepted", quic.accepted),
            ("lost", quic.lost),
            ("datagrams-dropped", quic.datagrams_dropped),
        ]),
        refused: refused.chain(others).collect(),
        membership: named(&[
            ("refused", membership.refused),
            ("dropped", membership.dropped),
            ("rejoined", membership.rejoined),
        ]),
        gossip: named(&[
            ("nodes", gossiping_nodes as u64),
            ("refused", gossip.refused),
            ("dropped", gossip.dropped),
            ("unsent", gossip.unsent),
            ("restarts", gossip.restarts),
        ]),
        feed: named(&[
            ("refused", feed.refused),
            ("dropped", feed.dropped),
            ("broadcasts", feed.broadcasts),
            ("pulls", feed.pulls),
            ("pulls-failed", feed.pulls_failed),
            ("snapshots", feed.snapshots),
            ("rebuilds", feed.rebuilds),
        ]),
    }
}
