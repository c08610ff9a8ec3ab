//! Health findings: problems in the cluster status that need an operator's attention.

use std::collections::BTreeMap;

use marquee_cluster::placement::check::PlacementProblem;
use marquee_cluster::placement::planning::rebalance::is_rebalance_advisable;
use marquee_cluster::placement::rules::{RuleViolation, find_violation};
use marquee_cluster::rpc::COMMIT_STALL_MS_MAX;
use marquee_cluster::workers::WorkerId;
use marquee_formats::timestamps::format_timestamp;
use marquee_replication::{GroupId, VoterCount};
use marquee_state::catalog::cache::CatalogIndex;
use marquee_state::directory::{DirectoryView, NodeStatus};
use marquee_texts::{Language, Texts};

use super::status_types::{
    ClusterStatusBody, GroupStatusBody, HealthFinding, NodeStatusBody, TakeoverBody, TranslatableMessage,
};
use crate::organizations::payouts::payment_blocks::blocked_sellers;

/// A group's change feed counts as stale if its leader has sent nothing for longer than this.
const FEED_SILENCE_MS_MAX: u64 = 5_000;
/// A replica that is behind by more entries than this is lagging.
const REPLICA_LAG_MAX: u64 = 10_000;
/// Minimum remaining validity of a certificate. Renewal normally happens much earlier.
const CERTIFICATE_VALIDITY_MS_MIN: u64 = 24 * 3_600_000;

const CRITICAL: &str = "critical";
pub(super) const WARNING: &str = "warning";
/// The severity of findings that leave the cluster healthy.
pub(super) const NOTICE: &str = "notice";
/// The severities, from the highest.
pub(super) const SEVERITIES: [&str; 3] = [CRITICAL, WARNING, NOTICE];

/// The voters of each shared group, by group id.
pub(super) type VoterCounts = BTreeMap<String, VoterCount>;

/// Returns the severity of a finding's code, and the translation key of the recommended action.
///
/// Scripts wait for a healthy cluster, so a state that an operator may keep on purpose must be a notice.
pub(super) fn classify(code: &str) -> (&'static str, &'static str) {
    match code {
        "no-home" => (CRITICAL, "advice-start-node"),
        "no-quorum" => (CRITICAL, "advice-recover"),
        "solo-away" | "box-office-offline" => (CRITICAL, "advice-box-office"),
        "box-office-not-open" => (NOTICE, "advice-box-office-not-open"),
        "box-office-off" => (NOTICE, "advice-box-office-off"),
        "assignment-suspended" => (NOTICE, "advice-assign-again"),
        "venue-frozen" => (CRITICAL, "advice-frozen-venue"),
        "move-waiting" => (NOTICE, "advice-waiting-move"),
        "move-cancel-pending" => (NOTICE, "advice-pending-cancellation"),
        "removal-unfinished" => (WARNING, "advice-finish-removal"),
        "commits-stalled" => (CRITICAL, "advice-runbook"),
        "email-missing" | "payments-blocked" => (CRITICAL, "advice-runbook"),
        "venue-missing" | "venue-misplaced" | "shard-misplaced" => (CRITICAL, "advice-restore"),
        "replicas-differ" | "sales-paused" | "time-ahead" => (CRITICAL, "advice-runbook"),
        "gateway-down" => (CRITICAL, "advice-gateway"),
        "email-down" => (CRITICAL, "advice-email"),
        "https-expired" | "https-missing" => (CRITICAL, "advice-https"),
        "https-expiring" => (WARNING, "advice-https"),
        "staff-url-missing" => (WARNING, "advice-staff-url"),
        "https-order-failed" => (WARNING, "advice-https-order"),
        "clock-unconfirmed" => (CRITICAL, "advice-clock"),
        "clock-wrong" => (WARNING, "advice-clock"),
        "node-down" | "one-loss-away" => (WARNING, "advice-start-node"),
        "home-silent" | "replica-lags" | "news-old" => (WARNING, "advice-check-node"),
        "too-few-replicas" | "replica-parted" => (WARNING, "advice-wait"),
        "gateway-slow" => (WARNING, "advice-gateway-limit"),
        "settings-differ" => (NOTICE, "advice-adopt-settings"),
        "settings-file-ignored" => (WARNING, "advice-set-settings"),
        "disk-low" => (WARNING, "advice-disk"),
        "archive-behind" => (WARNING, "advice-archive"),
        "disk-filling" => (NOTICE, "advice-disk"),
        "archive-none" => (NOTICE, "advice-continuous-backup"),
        "restore-unconfirmed" => (WARNING, "advice-confirm-restore"),
        "node-drained" => (NOTICE, "advice-rejoin"),
        "alerts-off" => (NOTICE, "advice-alerts"),
        "second-factor-missing" => (NOTICE, "advice-second-factor"),
        "recovery-file-outdated" => (WARNING, "advice-recovery-file"),
        "backup-old" | "backup-none" => (NOTICE, "advice-backup"),
        "two-voters" | "single-replica" => (NOTICE, "advice-add-node"),
        "unbalanced" => (NOTICE, "advice-rebalance"),
        "geoip-unusable" | "location-missing" => (NOTICE, "advice-runbook"),
        "node-replaced" => (NOTICE, "advice-node-replaced"),
        "repair-paused" => (NOTICE, "advice-resume-repair"),
        "rule-unmet" => (WARNING, "advice-placement-rule"),
        "email-delayed" => (NOTICE, "advice-email"),
        "payments-stuck" => (NOTICE, "advice-stuck-payments"),
        "refunds-failed" => (NOTICE, "advice-failed-refunds"),
        "payout-import-failing" | "sales-indexing" => (NOTICE, "advice-runbook"),
        "webhooks-missed" | "gateway-events-unread" | "card-testing" => (NOTICE, "advice-runbook"),
        "disputes-open" => (NOTICE, "advice-disputes"),
        _other => (WARNING, "advice-runbook"),
    }
}

/// Runs all checks and returns their findings.
pub(crate) fn run_health_checks(
    cluster: &ClusterStatusBody,
    voters: &VoterCounts,
    now_ms: u64,
) -> Vec<HealthFinding> {
    let mut findings: Vec<HealthFinding> =
        cluster.nodes.iter().filter_map(|node| check_node_liveness(cluster, node)).collect();
    findings.extend(cluster.nodes.iter().filter_map(|node| check_certificate_expiry(node, now_ms)));
    findings.extend(cluster.nodes.iter().filter_map(check_node_clock));
    findings.extend(cluster.nodes.iter().filter_map(check_drained_node));
    findings.extend(cluster.groups.iter().filter_map(check_group_time));
    findings.extend(cluster.groups.iter().filter_map(check_paused_sales));
    for group in &cluster.groups {
        check_group(cluster, group, voters.get(&group.id).copied(), &mut findings);
    }
    findings.extend(cluster.groups.iter().filter_map(|group| check_hold_limits(cluster, group)));
    findings.extend(cluster.takeovers.iter().map(takeover_finding));
    findings
}

/// Runs the checks that a box office can make by itself, for its own group.
pub(super) fn check_box_office(
    node: &NodeStatusBody,
    group: &GroupStatusBody,
    needs_clock_confirmation: bool,
    now_ms: u64,
) -> Vec<HealthFinding> {
    let mut findings = if needs_clock_confirmation {
        let named = [("id", node.id.as_str()), ("name", &node.name)];
        vec![new_finding("clock-unconfirmed", "finding-clock-unconfirmed", &named).with_node(&node.id)]
    } else {
        check_commits(group, None)
    };
    findings.extend(check_certificate_expiry(node, now_ms));
    findings.extend(check_node_clock(node));
    findings.extend(check_group_time(group));
    findings.extend(check_paused_sales(group));
    findings
}

/// Adds the findings about placement rules and about the balance between groups.
pub(super) fn check_distribution(
    view: &DirectoryView,
    replicas_wanted: usize,
    findings: &mut Vec<HealthFinding>,
) {
    for group in view.groups().values() {
        let Some(violation) = find_violation(view, group, replicas_wanted) else { continue };
        let unmet = rule_finding(view, group.id, violation);
        if violation != RuleViolation::DependsOnOneRegion {
            // That finding advises waiting, but the rule forbids adding the replicas.
            findings.retain(|finding| finding.code != "too-few-replicas" || finding.group != unmet.group);
        }
        findings.push(unmet);
    }
    if is_rebalance_advisable(view) {
        findings.push(new_finding("unbalanced", "finding-unbalanced", &[]));
    }
}

/// Builds the finding for a group that does not meet its region's placement rule.
#[must_use]
pub fn rule_finding(view: &DirectoryView, group: GroupId, violation: RuleViolation) -> HealthFinding {
    let id = group.to_string();
    let named = [("group", id.as_str()), ("region", view.region_of_group(group).unwrap_or_default())];
    let finding = match violation {
        RuleViolation::ReplicaOutside(node) => {
            let node = node.to_string();
            new_finding("rule-unmet", "finding-replica-outside", &[named[0], named[1], ("node", &node)])
                .with_node(&node)
        }
        RuleViolation::TooFewNodes => new_finding("rule-unmet", "finding-region-too-small", &named),
        RuleViolation::DependsOnOneRegion => new_finding("rule-unmet", "finding-not-spread", &named),
    };
    finding.with_group(&id)
}

/// Reports the sellers whose buyers cannot pay. All those on the operator's blocked account share one finding.
pub(super) fn check_sellers(catalog: &CatalogIndex, now_ms: u64) -> Vec<HealthFinding> {
    let mut sellers = blocked_sellers(catalog, now_ms);
    sellers.sort_by_key(|(_seller, block)| !block.is_shared());
    sellers.dedup_by(|one, other| one.1.is_shared() && other.1.is_shared());
    let findings = sellers.into_iter().map(|(seller, block)| {
        let seller = seller.to_string();
        let named = [("seller", seller.as_str()), ("reason", block.reason.name())];
        let finding = match block.is_shared() {
            true => new_finding("payments-blocked", "finding-payments-blocked", &[]),
            false => new_finding("seller-blocked", "finding-seller-blocked", &named),
        };
        HealthFinding { since: Some(format_timestamp(block.since_ms)), ..finding }
    });
    findings.collect()
}

/// Builds the finding for a background worker that keeps failing.
pub(super) fn failing_worker_finding(node: &NodeStatusBody, worker: &WorkerId) -> HealthFinding {
    let named = [("id", node.id.as_str()), ("name", &node.name), ("worker", &worker.to_string())];
    let finding = new_finding("worker-failing", "finding-worker-failing", &named).with_node(&node.id);
    HealthFinding { group: worker.group.map(|group| group.to_string()), ..finding }
}

/// Builds the finding for a venue or account shard that is not where the directory places it.
pub(super) fn placement_finding(problem: &PlacementProblem) -> HealthFinding {
    let (code, key, number, assigned, found) = match *problem {
        PlacementProblem::VenueMissing { venue, assigned } => {
            ("venue-missing", "finding-venue-missing", venue, assigned, assigned)
        }
        PlacementProblem::VenueMisplaced { venue, assigned, found } => {
            ("venue-misplaced", "finding-venue-misplaced", venue, assigned, found)
        }
        PlacementProblem::ShardIncomplete { shard, assigned } => {
            ("shard-misplaced", "finding-shard-incomplete", shard, assigned, assigned)
        }
        PlacementProblem::ShardMisplaced { shard, assigned, found } => {
            ("shard-misplaced", "finding-shard-misplaced", shard, assigned, found)
        }
    };
    let venue = (code != "shard-misplaced").then_some(number);
    let number = number.to_string();
    let assigned = assigned.to_string();
    let found = found.to_string();
    let named = [("number", number.as_str()), ("assigned", &assigned), ("group", &found)];
    HealthFinding { venue, ..new_finding(code, key, &named).with_group(&found) }
}

/// Builds the finding for a venue that an interrupted move has left frozen.
pub(super) fn frozen_venue_finding(venue: u32, source: GroupId, destination: GroupId) -> HealthFinding {
    let source = source.to_string();
    let named = [("group", source.as_str()), ("venue", &venue.to_string()), ("to", &destination.to_string())];
    HealthFinding {
        venue: Some(venue),
        ..new_finding("venue-frozen", "finding-venue-frozen", &named).with_group(&source)
    }
}

/// Builds the finding for a move whose source is an offline box office.
pub(super) fn waiting_move_finding(venue: u32, source: GroupId, destination: GroupId) -> HealthFinding {
    let source = source.to_string();
    let named = [("group", source.as_str()), ("venue", &venue.to_string()), ("to", &destination.to_string())];
    HealthFinding {
        venue: Some(venue),
        ..new_finding("move-waiting", "finding-move-waiting", &named).with_group(&source)
    }
}

/// Builds the finding for a cancellation that waits for the source of its move.
pub(super) fn pending_cancellation_finding(venue: u32, source: GroupId) -> HealthFinding {
    let source = source.to_string();
    let named = [("group", source.as_str()), ("venue", &venue.to_string())];
    HealthFinding {
        venue: Some(venue),
        ..new_finding("move-cancel-pending", "finding-move-cancel-pending", &named).with_group(&source)
    }
}

/// Reports a group whose hold limits differ from the first group's.
fn check_hold_limits(cluster: &ClusterStatusBody, group: &GroupStatusBody) -> Option<HealthFinding> {
    let default = cluster.groups.iter().find_map(|first| Some((&first.id, first.limits?)));
    let ((first, default), limits) = default.zip(group.limits)?;
    (limits != default).then(|| {
        let named = [("group", group.id.as_str()), ("first", first)];
        new_finding("limits-differ", "finding-limits-differ", &named).with_group(&group.id)
    })
}

/// Builds a finding from a translation key and its arguments. API clients get the English text.
pub(super) fn new_finding(code: &str, key: &'static str, named: &[(&'static str, &str)]) -> HealthFinding {
    let arguments = named.iter().map(|(name, value)| (*name, (*value).to_owned())).collect();
    let mut finding = HealthFinding {
        code: code.to_owned(),
        severity: classify(code).0.to_owned(),
        sentence: TranslatableMessage { key, arguments },
        ..HealthFinding::default()
    };
    let english = Texts::for_language(Language::English);
    finding.words = finding.localized_text(english);
    finding.action = finding.localized_action(english);
    finding
}

impl HealthFinding {
    fn with_node(self, node: &str) -> Self {
        Self { node: Some(node.to_owned()), ..self }
    }

    fn with_group(self, group: &str) -> Self {
        Self { group: Some(group.to_owned()), ..self }
    }
}

fn check_node_liveness(cluster: &ClusterStatusBody, node: &NodeStatusBody) -> Option<HealthFinding> {
    let NodeStatusBody { id, name, .. } = node;
    let key = match node.liveness.as_str() {
        "down" => "finding-node-down",
        "left" => "finding-node-left",
        "unknown" => "finding-node-unknown",
        _alive => return None,
    };
    // A node that has never started has no replicas either, but it also has no group.
    let has_group = cluster.groups.iter().any(|group| group.id.get(1..) == id.get(1..));
    let has_replica =
        cluster.groups.iter().flat_map(|group| &group.replicas).any(|replica| replica.node == *id);
    let (code, key) = if has_group && !has_replica {
        ("node-replaced", "finding-node-replaced")
    } else {
        ("node-down", key)
    };
    Some(new_finding(code, key, &[("id", id), ("name", name)]).with_node(id))
}

fn check_drained_node(node: &NodeStatusBody) -> Option<HealthFinding> {
    let NodeStatusBody { id, name, status, .. } = node;
    (status == NodeStatus::Draining.name()).then(|| {
        new_finding("node-drained", "finding-node-drained", &[("id", id), ("name", name)]).with_node(id)
    })
}

fn check_node_clock(node: &NodeStatusBody) -> Option<HealthFinding> {
    let NodeStatusBody { id, name, clock_ahead_seconds, .. } = node;
    let (ahead, key) = match *clock_ahead_seconds {
        Some(ahead @ 1..) => (ahead, "finding-clock-ahead"),
        Some(behind) => (-behind, "finding-clock-behind"),
        None => return None,
    };
    let named = [("id", id.as_str()), ("name", name), ("minutes", &format_minutes(ahead.unsigned_abs()))];
    Some(new_finding("clock-wrong", key, &named).with_node(id))
}

/// Reports a group whose log time is ahead of the system clock.
fn check_group_time(group: &GroupStatusBody) -> Option<HealthFinding> {
    let GroupStatusBody { id, time_ahead_ms, .. } = group;
    let named = [("group", id.as_str()), ("minutes", &format_minutes(time_ahead_ms / 1_000))];
    (*time_ahead_ms > 0).then(|| new_finding("time-ahead", "finding-time-ahead", &named).with_group(id))
}

fn check_paused_sales(group: &GroupStatusBody) -> Option<HealthFinding> {
    let GroupStatusBody { id, paused_venues, .. } = group;
    (*paused_venues > 0).then(|| {
        new_finding("sales-paused", "finding-sales-paused", &[("group", id.as_str())]).with_group(id)
    })
}

/// Rounds seconds up to minutes, with a minimum of one.
fn format_minutes(seconds: u64) -> String {
    seconds.div_ceil(60).max(1).to_string()
}

fn takeover_finding(takeover: &TakeoverBody) -> HealthFinding {
    let TakeoverBody { name, from, to, base_at, state, open, .. } = takeover;
    let venue = takeover.venue.to_string();
    let taken = [("name", name.as_str()), ("venue", &venue), ("from", from)];
    let [called, numbered, lost_by] = taken;
    // A box office's group has the node's number.
    let office = from.replacen('g', "n", 1);
    let office = ("node", office.as_str());
    let finding = match (state.as_str(), open) {
        ("under-way", _) => {
            new_finding("takeover", "finding-takeover-under-way", &[called, numbered, lost_by, ("to", to)])
        }
        (_, None) => match base_at {
            Some(since) => {
                let named = [called, numbered, lost_by, office, ("since", since)];
                new_finding("loss-unknown", "finding-loss-unknown", &named)
            }
            None => {
                new_finding("loss-unknown", "finding-loss-unknown-time", &[called, numbered, lost_by, office])
            }
        },
        (_, Some(0)) => new_finding("takeover", "finding-taken-over", &taken),
        (_, Some(open)) => {
            let open = open.to_string();
            new_finding("conflicts", "finding-conflicts", &[called, numbered, lost_by, ("open", &open)])
        }
    };
    HealthFinding { venue: Some(takeover.venue), ..finding.with_group(from) }
}

fn check_certificate_expiry(node: &NodeStatusBody, now_ms: u64) -> Option<HealthFinding> {
    let until: jiff::Timestamp = node.certificate_until.as_ref()?.parse().ok()?;
    let left = u64::try_from(until.as_millisecond()).unwrap_or(0).saturating_sub(now_ms);
    let NodeStatusBody { id, name, certificate_until, .. } = node;
    let until = certificate_until.as_deref().unwrap_or_default();
    (left < CERTIFICATE_VALIDITY_MS_MIN).then(|| {
        let named = [("id", id.as_str()), ("name", name), ("until", until)];
        new_finding("certificate-ends", "finding-certificate-ends", &named).with_node(id)
    })
}

/// Returns the findings that mean that a group cannot commit writes, or is not known to.
pub(super) fn check_commits(group: &GroupStatusBody, voters: Option<VoterCount>) -> Vec<HealthFinding> {
    let named = ("group", group.id.as_str());
    let mut findings = Vec::new();
    match &group.home {
        None => findings.push(new_finding("no-home", "finding-no-home", &[named])),
        Some(home) if group.reported_by != "home" => {
            findings.push(
                new_finding("home-silent", "finding-home-silent", &[named, ("node", home)]).with_node(home),
            );
        }
        Some(_home) => {}
    }
    if let Some(voters) = voters.filter(|voters| voters.spare().is_none()) {
        let there = voters.available.to_string();
        let all = voters.total.to_string();
        findings.push(new_finding(
            "no-quorum",
            "finding-no-quorum",
            &[named, ("there", &there), ("all", &all)],
        ));
    } else if let Some(home) = &group.home
        && group.reported_by == "home"
        && group.quorum_silent_ms > Some(COMMIT_STALL_MS_MAX)
    {
        findings.push(
            new_finding("commits-stalled", "finding-commits-stalled", &[named, ("node", home)])
                .with_node(home),
        );
    }
    findings.into_iter().map(|finding| finding.with_group(&group.id)).collect()
}

fn check_group(
    cluster: &ClusterStatusBody,
    group: &GroupStatusBody,
    voters: Option<VoterCount>,
    findings: &mut Vec<HealthFinding>,
) {
    let id = group.id.as_str();
    let named = ("group", id);
    let mut add = |finding: HealthFinding| findings.push(finding.with_group(id));
    let is_alive = |node: &str| {
        let known = cluster.nodes.iter().find(|known| known.id == node);
        known.is_some_and(|node| matches!(node.liveness.as_str(), "alive" | "suspect"))
    };
    check_commits(group, voters).into_iter().for_each(&mut add);
    let is_solo = group.kind == "solo";
    let office = &group.preferred;
    let is_away = group.venues > 0 && !is_alive(office);
    let is_removed = group.reported_by != "home" && cluster.nodes.iter().all(|node| node.id != *office);
    if is_solo && (is_away || is_removed) {
        let code = if is_away { "solo-away" } else { "removal-unfinished" };
        let key = if is_removed { "finding-removal-unfinished" } else { "finding-solo-away" };
        add(new_finding(code, key, &[named, ("node", office)]).with_node(office));
    }
    let counted = |code: &str, key: &'static str, there: usize, all: usize| {
        new_finding(code, key, &[named, ("there", &there.to_string()), ("all", &all.to_string())])
    };
    let (there, of) = voters.map_or((0, 0), |voters| (voters.available, voters.total));
    let is_stopped = voters.is_some_and(|voters| voters.spare().is_none());
    if there < of && voters.and_then(VoterCount::spare) == Some(0) {
        add(counted("one-loss-away", "finding-one-loss-away", there, of));
    }
    // A new replica adds fault tolerance only once it votes and the membership change is complete. The copies of a
    // solo group never vote, and the roles are unknown if no replica has responded.
    let roles = group.replicas.iter().map(|replica| replica.role.as_str());
    let ready = roles
        .filter(|role| *role == "voter" || (is_solo && *role == "learner") || group.reported_by == "nobody");
    let ready = ready.count().min(voters.map_or(usize::MAX, |voters| voters.total));
    // During a move, the old voter counts for as long as it is available and its node is not removed.
    let is_member = |id: &str| cluster.nodes.iter().any(|node| node.id == id && node.status != "removed");
    let leaving =
        group.replicas.iter().filter(|replica| replica.role == "leaving" && is_member(&replica.node));
    let replicas = there.clamp(ready, ready + leaving.count());
    let nodes = cluster.nodes.iter().filter(|node| !node.confined || node.id == group.preferred);
    let nodes = nodes.filter(|node| node.status == "active" && is_alive(&node.id)).count();
    let possible = round_down_to_odd(cluster.replicas_wanted.min(nodes));
    if replicas < possible && !is_stopped {
        add(counted("too-few-replicas", "finding-too-few-replicas", replicas, possible));
    } else if (of, there) == (2, 2) {
        add(new_finding("two-voters", "finding-two-voters", &[named]));
    } else if (of, replicas) == (1, 1) && cluster.replicas_wanted > 1 && cluster.groups.len() > 1 {
        // Every node creates a group, so a cluster with one group has never had a second node.
        add(new_finding("single-replica", "finding-single-replica", &[named]));
    }
    for replica in &group.replicas {
        if let Some(lag) = replica.lag.filter(|lag| *lag > REPLICA_LAG_MAX && is_alive(&replica.node)) {
            let node = &replica.node;
            let lag = lag.to_string();
            let named = [named, ("node", node), ("lag", &lag)];
            add(new_finding("replica-lags", "finding-replica-lags", &named).with_node(node));
        }
    }
    for replica in &group.replicas {
        let reported = [
            (replica.diverged_since, "replica-parted", "finding-replica-parted"),
            (replica.split_since, "replicas-differ", "finding-replicas-differ"),
        ];
        for (since, code, key) in reported {
            if let Some(since) = since.map(|since| since.to_string()) {
                let named = [named, ("node", &replica.node), ("since", &since)];
                add(new_finding(code, key, &named).with_node(&replica.node));
            }
        }
    }
    check_change_feed(cluster, group).into_iter().for_each(add);
}

fn check_change_feed(cluster: &ClusterStatusBody, group: &GroupStatusBody) -> Option<HealthFinding> {
    let is_own = group.home.as_deref() == Some(cluster.answered_by.as_str());
    let sends_webhooks = group.venues > 0 || group.id == "g1";
    let news = group.feed.as_ref().filter(|_feed| sends_webhooks && !is_own)?;
    let named = [("group", group.id.as_str()), ("node", &cluster.answered_by)];
    let [of_group, of_node] = named;
    match news.silent_ms {
        Some(silent_ms) if silent_ms > FEED_SILENCE_MS_MAX => {
            let seconds = (silent_ms / 1_000).to_string();
            Some(new_finding("news-old", "finding-news-old", &[of_group, of_node, ("seconds", &seconds)]))
        }
        None => Some(new_finding("news-old", "finding-news-unheard", &named)),
        Some(_fresh) => None,
    }
}

/// Rounds down to an odd number, because 2n voters tolerate only as many failures as 2n - 1.
const fn round_down_to_odd(number: usize) -> usize {
    if number > 0 && number.is_multiple_of(2) { number - 1 } else { number }
}

#[cfg(test)]
pub(super) mod tests {
    use marquee_replication::{NodeId, Quorum};

    use super::super::status_types::{FeedPositionBody, HoldLimitsBody, ReplicaStatusBody};
    use super::*;

    /// Returns a healthy cluster of three nodes with one group replicated on all of them.
    pub(crate) fn healthy_cluster() -> ClusterStatusBody {
        let node = |id: &str| NodeStatusBody {
            id: id.to_owned(),
            name: format!("node-{id}"),
            status: "active".to_owned(),
            liveness: "alive".to_owned(),
            ..NodeStatusBody::default()
        };
        let replica = |node: &str| ReplicaStatusBody {
            node: node.to_owned(),
            role: "voter".to_owned(),
            lag: Some(0),
            ..ReplicaStatusBody::default()
        };
        let group = GroupStatusBody {
            id: "g2".to_owned(),
            home: Some("n2".to_owned()),
            reported_by: "home".to_owned(),
            replicas: ["n1", "n2", "n3"].map(replica).into(),
            venues: 4,
            feed: Some(FeedPositionBody { epoch: 0, index: 9, silent_ms: Some(300) }),
            ..GroupStatusBody::default()
        };
        ClusterStatusBody {
            answered_by: "n1".to_owned(),
            replicas_wanted: 3,
            nodes: ["n1", "n2", "n3"].map(node).into(),
            groups: vec![group],
            ..ClusterStatusBody::default()
        }
    }

    pub(crate) fn count_voters(cluster: &ClusterStatusBody, group: &GroupStatusBody) -> VoterCount {
        let voters = group.replicas.iter().filter(|replica| replica.role != "learner");
        let voters = voters.map(|replica| NodeId(replica.node[1..].parse().unwrap())).collect();
        Quorum::new([voters].into()).count(&|voter| {
            let node = cluster.nodes.iter().find(|node| node.id == voter.to_string());
            node.is_some_and(|node| matches!(node.liveness.as_str(), "alive" | "suspect"))
        })
    }

    /// Applies `change` to the healthy cluster and asserts the codes of the findings.
    #[track_caller]
    fn assert_findings(change: impl FnOnce(&mut ClusterStatusBody), expected: &[&str]) {
        let mut cluster = healthy_cluster();
        change(&mut cluster);
        let shared = cluster.groups.iter().filter(|group| group.kind != "solo");
        let voters = shared.map(|group| (group.id.clone(), count_voters(&cluster, group)));
        let findings = run_health_checks(&cluster, &voters.collect(), 1_000_000);
        let codes: Vec<_> = findings.iter().map(|finding| finding.code.as_str()).collect();
        assert_eq!(codes, expected, "{findings:?}");
        for finding in &findings {
            let reported =
                Language::ALL.map(|language| finding.localized_text(Texts::for_language(language)));
            assert!(
                reported[0] == finding.words && reported[1] != reported[0] && reported[2] != reported[0],
                "{reported:?}"
            );
            assert!(finding.action.ends_with('.') && !finding.action.contains('{'), "{finding:?}");
            for words in &reported {
                assert!(words.ends_with('.') && !words.contains(['{', '$']), "{words}");
                for (_name, value) in &finding.sentence.arguments {
                    assert!(words.contains(value), "{words} does not contain {value}");
                }
            }
        }
    }

    #[test]
    fn healthy_cluster_has_no_findings() {
        assert_findings(|_cluster| {}, &[]);
        assert_findings(|cluster| cluster.nodes[1].liveness = "suspect".to_owned(), &[]);
        assert_findings(
            |cluster| cluster.nodes[0].certificate_until = Some("2030-01-01T00:00:00Z".to_owned()),
            &[],
        );
        assert_findings(|cluster| cluster.groups[0].replicas[0].lag = Some(REPLICA_LAG_MAX), &[]);
    }

    #[test]
    fn each_problem_is_reported_with_its_code() {
        assert_findings(
            |cluster| cluster.nodes[2].liveness = "down".to_owned(),
            &["node-down", "one-loss-away"],
        );
        assert_findings(
            |cluster| cluster.nodes[1..].iter_mut().for_each(|node| node.liveness = "left".to_owned()),
            &["node-down", "node-down", "no-quorum"],
        );
        assert_findings(|cluster| cluster.nodes[2].status = "draining".to_owned(), &["node-drained"]);
        assert_findings(|cluster| cluster.groups[0].home = None, &["no-home"]);
        assert_findings(|cluster| cluster.groups[0].paused_venues = 1, &["sales-paused"]);
        assert_findings(|cluster| cluster.groups[0].reported_by = "nobody".to_owned(), &["home-silent"]);
        assert_findings(
            |cluster| cluster.groups[0].replicas[2].lag = Some(REPLICA_LAG_MAX + 1),
            &["replica-lags"],
        );
        assert_findings(|cluster| _ = cluster.groups[0].replicas.pop(), &["too-few-replicas"]);
        assert_findings(
            |cluster| {
                cluster.groups[0].feed =
                    Some(FeedPositionBody { silent_ms: Some(5_001), ..FeedPositionBody::default() })
            },
            &["news-old"],
        );
        assert_findings(|cluster| cluster.groups[0].feed = Some(FeedPositionBody::default()), &["news-old"]);
        assert_findings(
            |cluster| cluster.nodes[0].certificate_until = Some("1970-01-01T00:20:00Z".to_owned()),
            &["certificate-ends"],
        );
    }

    #[test]
    fn lost_redundancy_is_reported_except_on_a_single_node() {
        let keep = |nodes: usize, groups: usize| {
            move |cluster: &mut ClusterStatusBody| {
                cluster.nodes.truncate(nodes);
                cluster.groups[0].replicas.truncate(nodes);
                cluster.groups[0].home = Some("n1".to_owned());
                cluster.groups = vec![cluster.groups[0].clone(); groups];
            }
        };
        assert_findings(keep(2, 1), &["two-voters"]);
        assert_findings(keep(1, 2), &["single-replica", "single-replica"]);
        assert_findings(keep(1, 1), &[]);
    }

    #[test]
    fn replica_move_with_three_live_voters_is_healthy() {
        let start_move = |cluster: &mut ClusterStatusBody| {
            let replicas = &mut cluster.groups[0].replicas;
            replicas.push(replicas[2].clone());
            replicas[2].role = "leaving".to_owned();
            replicas[3].node = "n4".to_owned();
            replicas[3].role = "learner".to_owned();
        };
        assert_findings(start_move, &[]);
    }

    #[test]
    fn learners_add_no_redundancy_and_removed_voters_still_count() {
        assert_findings(
            |cluster| cluster.groups[0].replicas[2].role = "learner".to_owned(),
            &["too-few-replicas"],
        );
        let keep = |nodes: usize| {
            move |cluster: &mut ClusterStatusBody| {
                cluster.nodes.truncate(nodes);
                for replica in &mut cluster.groups[0].replicas[nodes..] {
                    replica.role = "leaving".to_owned();
                }
            }
        };
        assert_findings(keep(2), &["one-loss-away"]);
        assert_findings(keep(1), &["no-quorum"]);
    }

    #[test]
    fn a_leader_with_live_voters_is_reported_if_it_cannot_commit() {
        for kind in ["shared", "solo"] {
            let stall = |ms: u64| {
                move |cluster: &mut ClusterStatusBody| {
                    let group = &mut cluster.groups[0];
                    group.kind = kind.to_owned();
                    group.preferred = "n2".to_owned();
                    group.quorum_silent_ms = Some(ms);
                }
            };
            assert_findings(stall(COMMIT_STALL_MS_MAX), &[]);
            assert_findings(stall(COMMIT_STALL_MS_MAX + 1), &["commits-stalled"]);
        }
    }

    #[test]
    fn diverged_replicas_are_reported() {
        assert_findings(
            |cluster| cluster.groups[0].replicas[1].diverged_since = Some(9),
            &["replica-parted"],
        );
        assert_findings(|cluster| cluster.groups[0].replicas[0].split_since = Some(9), &["replicas-differ"]);
    }

    #[test]
    fn groups_with_different_limits_are_reported() {
        let limits = |places_per_hold| Some(HoldLimitsBody { places_per_hold, holds_per_buyer: 5 });
        let with = |second: Option<HoldLimitsBody>| {
            move |cluster: &mut ClusterStatusBody| {
                let mut group = cluster.groups[0].clone();
                cluster.groups[0].limits = limits(50);
                group.id = "g3".to_owned();
                group.limits = second;
                cluster.groups.push(group);
            }
        };
        assert_findings(with(limits(5)), &["limits-differ"]);
        assert_findings(with(limits(50)), &[]);
        assert_findings(with(None), &[]);
    }

    #[test]
    fn offline_box_office_is_reported_as_solo_away() {
        let solo = |cluster: &mut ClusterStatusBody| {
            let group = &mut cluster.groups[0];
            group.kind = "solo".to_owned();
            group.preferred = "n2".to_owned();
            group.replicas[0].role = "learner".to_owned();
            group.replicas[2].role = "learner".to_owned();
        };
        assert_findings(solo, &[]);
        assert_findings(
            |cluster| {
                solo(cluster);
                cluster.nodes[1].liveness = "down".to_owned();
            },
            &["node-down", "solo-away"],
        );
        assert_findings(
            |cluster| {
                solo(cluster);
                cluster.nodes.remove(1);
                cluster.groups[0].reported_by = "replica".to_owned();
                cluster.groups[0].venues = 0;
            },
            &["home-silent", "removal-unfinished"],
        );
    }

    #[test]
    fn takeover_is_reported_until_resolved() {
        let taken = |state: &str, open: Option<u64>| {
            let takeover = TakeoverBody { state: state.to_owned(), open, ..TakeoverBody::default() };
            move |cluster: &mut ClusterStatusBody| cluster.takeovers.push(takeover)
        };
        assert_findings(taken("under-way", None), &["takeover"]);
        assert_findings(taken("unheard", None), &["loss-unknown"]);
        assert_findings(taken("listed", Some(2)), &["conflicts"]);
        assert_findings(taken("listed", Some(0)), &["takeover"]);
    }

    #[test]
    fn feed_is_never_stale_on_the_leader() {
        assert_findings(
            |cluster| {
                cluster.groups[0].home = Some("n1".to_owned());
                cluster.groups[0].feed = Some(FeedPositionBody::default());
            },
            &[],
        );
    }
}
