//! Problems that only one node can observe, such as a failing payment gateway or a full disk.
//!
//! Each node publishes its [`Condition`]s to its [`HealthBoard`] and to gossip, so any node reports the whole
//! cluster without sending a request.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, OnceLock};

use marquee_replication::NodeId;
use marquee_replication::membership::Liveness;
use parking_lot::Mutex;
use serde::Serialize;
use serde::de::DeserializeOwned;

use super::CLOCK_OFFSET_GOSSIP_KEY;
use super::backups::check_backup_age;
use super::condition_kinds::{Condition, ConditionKind};
use super::setup::checks::SetupChecker;
use super::status_collection::failing_workers;
use super::status_types::{ClusterStatusBody, HealthFinding, NodeStatusBody};
use crate::NodeServices;

/// The gossip key of the conditions that a node's health monitor publishes, as a JSON array. It is absent if there are none.
const CONDITIONS_GOSSIP_KEY: &str = "conditions";
/// The same for those that its workers report.
const REPORTED_GOSSIP_KEY: &str = "extended-conditions";
/// The gossip key of the Unix time in milliseconds of the last backup taken on a node.
const BACKUP_GOSSIP_KEY: &str = "last-backup";
/// Maximum number of conditions accepted from one node.
const CONDITIONS_MAX: usize = 64;
/// Further reported conditions of a kind are only counted, so that they cannot displace the other kinds.
const CONDITIONS_PER_KIND_MAX: usize = 10;
/// The time for which a group that has shrunk to two voters is expected to get a replacement.
const REPLACEMENT_WINDOW_MS: u64 = 3_600_000;

/// A lasting state of a node or group, identified by its id as text. It dates the findings about replication.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Symptom {
    NodeDown(String),
    ClockWrong(String),
    /// The node and the worker.
    WorkerFailing(String, String),
    Leaderless(String),
    /// The group and its number of replicas.
    ReplicaCount(String, usize),
}

/// This node's latest observations for the cluster status.
#[derive(Debug, Default)]
pub struct HealthBoard {
    conditions: Mutex<Vec<Condition>>,
    /// Sorted by kind, so that the order of the reports causes no gossip.
    reported: Mutex<Vec<Condition>>,
    /// The time at which this node first observed each current symptom, in Unix milliseconds.
    onsets: Mutex<BTreeMap<Symptom, u64>>,
    /// The time of the newest backup on any node, or 0. It is kept while that node is down.
    last_backup_ms: AtomicU64,
    /// The time at which this node last saw each group with three or more replicas, in Unix milliseconds.
    redundant_at_ms: Mutex<BTreeMap<String, u64>>,
    is_published: AtomicBool,
    pub(super) setup_checker: OnceLock<SetupChecker>,
}

impl HealthBoard {
    /// Sets the function that runs the checks of the setup forms. Only the first call has an effect.
    pub fn set_setup_checker(&self, checker: SetupChecker) {
        self.setup_checker.get_or_init(|| checker);
    }

    /// Replaces this node's conditions of one kind; an empty list clears them. Other nodes learn of the change with
    /// the next [`Self::publish`], which the health monitor calls every few seconds.
    pub fn report(&self, kind: ConditionKind, mut conditions: Vec<Condition>) {
        debug_assert!(conditions.iter().all(|condition| condition.kind == kind));
        let omitted = conditions.len().saturating_sub(CONDITIONS_PER_KIND_MAX);
        conditions.truncate(CONDITIONS_PER_KIND_MAX);
        if let Some(last) = conditions.last_mut() {
            last.omitted = omitted;
        }
        let mut reported = self.reported.lock();
        for condition in &mut conditions {
            if let Some(known) = reported.iter().find(|known| known.is_same_problem(condition)) {
                condition.since_ms = known.since_ms;
            }
        }
        reported.retain(|known| known.kind != kind);
        reported.append(&mut conditions);
        reported.sort_by_key(|condition| condition.kind);
    }

    /// Replaces this node's conditions, and notes which nodes and groups are failing. `last_backup_ms` is the time
    /// of the last backup taken on this node.
    pub fn publish(
        &self,
        services: &dyn NodeServices,
        conditions: Vec<Condition>,
        last_backup_ms: Option<u64>,
    ) {
        let now_ms = services.replica().clock_ms();
        let mut backups = Vec::from_iter(last_backup_ms);
        let reported = self.reported.lock().clone();
        gossip_conditions(services, CONDITIONS_GOSSIP_KEY, &conditions);
        gossip_conditions(services, REPORTED_GOSSIP_KEY, &reported);
        if let Some(net) = services.cluster_network() {
            net.gossip_authenticated(BACKUP_GOSSIP_KEY, &last_backup_ms.unwrap_or(0).to_string());
            let peers = net.authenticated_gossip(BACKUP_GOSSIP_KEY);
            backups.extend(peers.iter().filter_map(|(_node, at_ms)| at_ms.parse::<u64>().ok()));
        }
        // A time in the future comes from a wrong clock, and would hide that backups have stopped.
        let newest_ms = backups.into_iter().filter(|at_ms| *at_ms <= now_ms).max();
        self.last_backup_ms.fetch_max(newest_ms.unwrap_or(0), Ordering::Relaxed);
        *self.conditions.lock() = conditions;

        self.record_symptoms(current_symptoms(services), now_ms);
        self.is_published.store(true, Ordering::Release);
    }

    /// Returns whether the node has observed its conditions since it started.
    #[must_use]
    pub fn is_published(&self) -> bool {
        self.is_published.load(Ordering::Acquire)
    }

    /// Returns the number of this node's reported conditions for each finding code.
    #[must_use]
    pub fn condition_counts(&self) -> BTreeMap<&'static str, u64> {
        let mut counts = BTreeMap::<&'static str, u64>::new();
        for condition in self.reported.lock().iter() {
            *counts.entry(condition.kind.code_and_key().0).or_default() += 1;
        }
        counts
    }

    fn record_symptoms(&self, symptoms: Vec<Symptom>, now_ms: u64) {
        for symptom in &symptoms {
            if let Symptom::ReplicaCount(group, 3..) = symptom {
                self.redundant_at_ms.lock().insert(group.clone(), now_ms);
            }
        }
        let mut onsets = self.onsets.lock();
        let dated = symptoms.into_iter().map(|symptom| {
            let since_ms = onsets.get(&symptom).copied().unwrap_or(now_ms);
            (symptom, since_ms)
        });
        *onsets = dated.collect();
    }

    /// Returns whether the group had three or more replicas recently. Otherwise, its size counts as deliberate.
    pub(super) fn was_recently_redundant(&self, group: &str, now_ms: u64) -> bool {
        let at_ms = self.redundant_at_ms.lock().get(group).copied();
        at_ms.is_some_and(|at_ms| now_ms.saturating_sub(at_ms) < REPLACEMENT_WINDOW_MS)
    }

    /// Returns the findings for the conditions of all live nodes, and for missing backups.
    pub(super) fn findings(
        &self,
        services: &dyn NodeServices,
        cluster: &ClusterStatusBody,
    ) -> Vec<HealthFinding> {
        let conditions = self.conditions.lock().clone();
        let reported = self.reported.lock().clone();
        let mut findings = Vec::new();
        for (key, own) in [(CONDITIONS_GOSSIP_KEY, conditions), (REPORTED_GOSSIP_KEY, reported)] {
            for (node, condition) in collect_conditions(services, cluster, key, own) {
                findings.push(condition.to_finding(node));
                findings.extend(condition.omission_finding(node));
            }
        }
        findings.extend(self.backup_finding(services));
        findings
    }

    /// Returns the time of the newest backup that this node knows of, in Unix milliseconds.
    #[must_use]
    pub fn last_backup_ms(&self) -> Option<u64> {
        Some(self.last_backup_ms.load(Ordering::Relaxed)).filter(|at_ms| *at_ms > 0)
    }

    /// Returns the finding about a missing or overdue backup. In test mode, a new node has time to make its first.
    #[must_use]
    pub fn backup_finding(&self, services: &dyn NodeServices) -> Option<HealthFinding> {
        let settings = services.settings();
        let max_age = settings.storage.backup_max_age;
        let is_new_test = services.replica().context().has_test_payments()
            && self.last_backup_ms().is_none()
            && services.uptime() <= max_age;
        // A box office cannot back up the cluster, and continuous backup has its own condition.
        if services.is_confined_box_office()
            || settings.cluster.archive.location.is_some()
            || is_new_test
            || !self.is_published()
        {
            return None;
        }
        check_backup_age(self.last_backup_ms(), max_age, services.replica().clock_ms())
    }

    /// Returns the time at which a finding about replication, clocks or workers began, if this node knows it.
    pub(super) fn onset_ms(&self, finding: &HealthFinding, cluster: &ClusterStatusBody) -> Option<u64> {
        let onsets = self.onsets.lock();
        let onset = |symptom: Symptom| onsets.get(&symptom).copied();
        let group = cluster.groups.iter().find(|group| finding.group.as_ref() == Some(&group.id));
        let last_loss = || {
            let replicas = group?.replicas.iter();
            replicas.filter_map(|replica| onset(Symptom::NodeDown(replica.node.clone()))).max()
        };
        match finding.code.as_str() {
            "node-down" | "node-replaced" | "solo-away" | "home-silent" => {
                onset(Symptom::NodeDown(finding.node.clone()?))
            }
            "no-quorum" | "one-loss-away" => last_loss(),
            "no-home" => onset(Symptom::Leaderless(finding.group.clone()?)).or_else(last_loss),
            "two-voters" | "single-replica" | "too-few-replicas" => {
                onset(Symptom::ReplicaCount(group?.id.clone(), group?.replicas.len()))
            }
            "clock-wrong" => onset(Symptom::ClockWrong(finding.node.clone()?)),
            "worker-failing" => {
                let mut arguments = finding.sentence.arguments.iter();
                let (_name, worker) = arguments.find(|(name, _value)| *name == "worker")?;
                onset(Symptom::WorkerFailing(finding.node.clone()?, worker.clone()))
            }
            _other => None,
        }
    }
}

fn current_symptoms(services: &dyn NodeServices) -> Vec<Symptom> {
    let context = services.replica().context();
    let mut symptoms = Vec::new();
    if let Some(net) = services.cluster_network() {
        let view = context.views.current();
        let gossip = Arc::clone(&net.gossip.watch_values().borrow());
        for node in view.members() {
            if !net.liveness(node.id).is_some_and(Liveness::is_active) {
                symptoms.push(Symptom::NodeDown(node.id.to_string()));
            }
            if gossip.get(&node.id).is_some_and(|values| values.contains_key(CLOCK_OFFSET_GOSSIP_KEY)) {
                symptoms.push(Symptom::ClockWrong(node.id.to_string()));
            }
        }
        for group in view.groups().values() {
            symptoms.push(Symptom::ReplicaCount(group.id.to_string(), group.replicas.len()));
        }
    }
    for (node, workers) in failing_workers(services) {
        symptoms.extend(
            workers.iter().map(|worker| Symptom::WorkerFailing(node.to_string(), worker.to_string())),
        );
    }
    for replica in context.replicas() {
        if replica.group().metrics().home.is_none() && !replica.is_replaced() {
            symptoms.push(Symptom::Leaderless(replica.id().to_string()));
        }
    }
    symptoms
}

fn gossip_conditions<T: Serialize>(services: &dyn NodeServices, key: &str, conditions: &[T]) {
    let Some(net) = services.cluster_network() else { return };
    match conditions.is_empty() {
        true => net.gossip.remove(key),
        // Encoding numbers, ids and strings cannot fail.
        false => net.gossip.set(key, serde_json::to_string(conditions).unwrap_or_default()),
    }
}

/// Returns this node's `local` conditions and those that the other nodes gossip under `key`, each with its node.
fn collect_conditions<'a, T: DeserializeOwned>(
    services: &dyn NodeServices,
    cluster: &'a ClusterStatusBody,
    key: &str,
    local: Vec<T>,
) -> Vec<(&'a NodeStatusBody, T)> {
    let mut reports = BTreeMap::<NodeId, Vec<T>>::new();
    if let Some(net) = services.cluster_network() {
        let gossip = Arc::clone(&net.gossip.watch_values().borrow());
        reports.extend(
            gossip.iter().filter_map(|(node, values)| Some((*node, parse_conditions::<T>(values.get(key)?)))),
        );
    }
    reports.insert(services.geo().local_node_id(), local);
    let mut collected = Vec::new();
    for (id, conditions) in reports {
        let id = id.to_string();
        let Some(node) = cluster.nodes.iter().find(|node| node.id == id) else { continue };
        collected.extend(conditions.into_iter().map(|condition| (node, condition)));
    }
    collected
}

/// Reads another node's conditions. Entries that are malformed or of a later version are skipped.
fn parse_conditions<T: DeserializeOwned>(text: &str) -> Vec<T> {
    let entries: Vec<serde_json::Value> = serde_json::from_str(text).unwrap_or_default();
    entries.into_iter().take(CONDITIONS_MAX).filter_map(|entry| serde_json::from_value(entry).ok()).collect()
}

#[cfg(test)]
mod tests {
    use marquee_ledger::OrderId;

    use super::*;

    #[test]
    fn unknown_and_malformed_conditions_are_skipped() {
        let known = Condition {
            venue: Some(3),
            order: Some(OrderId(1 << 8)),
            ..Condition::new(ConditionKind::DisputesOpen, 5).with_amount(2)
        };
        let entry = serde_json::to_string(&known).unwrap();
        let text = format!(r#"[{{"kind":"later","since_ms":1,"amount":0}}, 7, {entry}]"#);
        assert_eq!(parse_conditions::<Condition>(&text), std::slice::from_ref(&known));
        assert!(parse_conditions::<Condition>("no JSON").is_empty());
        assert_eq!(
            parse_conditions::<Condition>(&serde_json::to_string(&vec![known; 100]).unwrap()).len(),
            CONDITIONS_MAX
        );
    }

    #[test]
    fn conditions_beyond_the_limit_are_counted() {
        let board = HealthBoard::default();
        let kind = ConditionKind::PayoutImportFailing;
        let omissions = |count: usize| -> Vec<HealthFinding> {
            let condition = |seller: usize| Condition::new(kind, 5).with_subject(&seller.to_string());
            board.report(kind, (0..count).map(condition).collect());
            let gossip = serde_json::to_string(&*board.reported.lock()).unwrap();
            let received = parse_conditions::<Condition>(&gossip);
            received
                .iter()
                .filter_map(|condition| condition.omission_finding(&NodeStatusBody::default()))
                .collect()
        };
        let findings = omissions(CONDITIONS_PER_KIND_MAX + 37);
        assert_eq!((findings.len(), findings[0].code.as_str()), (1, "payout-import-failing"));
        assert!(findings[0].words.contains("37"), "{}", findings[0].words);
        assert!(omissions(CONDITIONS_PER_KIND_MAX).is_empty());

        let from_older_node =
            r#"[{"kind":"payout-import-failing","since_ms":5,"amount":0,"group":null,"subject":""}]"#;
        assert_eq!(parse_conditions::<Condition>(from_older_node), [Condition::new(kind, 5)]);
    }

    #[test]
    fn only_a_group_that_has_just_shrunk_awaits_a_replacement() {
        let board = HealthBoard::default();
        let count = |group: &str, replicas: usize| Symptom::ReplicaCount(group.to_owned(), replicas);
        board.record_symptoms(vec![count("g1", 3), count("g2", 2)], 1_000);
        board.record_symptoms(vec![count("g1", 2), count("g2", 2)], 3_000);
        assert!(board.was_recently_redundant("g1", 3_000));
        assert!(!board.was_recently_redundant("g2", 3_000));
        assert!(!board.was_recently_redundant("g1", 1_000 + REPLACEMENT_WINDOW_MS));
    }
}
