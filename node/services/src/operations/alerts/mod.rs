//! E-mails the operators when a problem lasts, and when it ends.
//!
//! Alerts must work without a quorum, so they bypass the replicated e-mail queue. Every full node stores the operators'
//! e-mail addresses in a local record. The live one with the lowest id announces new problems over SMTP. The node that
//! has announced a problem also announces its end.

mod emails;
mod owners;
mod tracker;

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use futures_util::future::join_all;
use marquee_cluster::blocking::run_in_place;
use marquee_cluster::context::NodeContext;
use marquee_cluster::local_records::LocalRecords;
use marquee_cluster::queries::ReadQuery;
use marquee_cluster::queries::accounts::OperatorEmailsQuery;
use marquee_compile_once::compile_once;
use marquee_replication::GroupId;
use marquee_state::directory::DIRECTORY_GROUP;
use marquee_state::partition::Partition;
use serde::{Deserialize, Serialize};
use tokio::time::timeout;

use self::emails::{AlertQueue, Sender};
use self::owners::notify_venue_owners;
use self::tracker::ProblemTracker;
use super::operator_accounts::{account_groups, report_missing_second_factors};
use super::{Condition, ConditionKind, backups, collect_cluster_status, recovery_file};
use crate::NodeServices;

const RECORD: &str = "alerts";
/// Under this key, a node gossips whether it has an SMTP server and knows an operator.
const SENDER_GOSSIP_KEY: &str = "sends-alerts";
/// The interval between rounds is a twentieth of `cluster.mail.alert_after`, within these bounds.
const INTERVAL_MIN: Duration = Duration::from_millis(200);
const INTERVAL_MAX: Duration = Duration::from_secs(15);
pub(super) const QUERY_TIMEOUT: Duration = Duration::from_secs(2);

/// The worker's memory, which survives a restart.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
struct AlertState {
    /// The operators' e-mail addresses as last read from each group.
    operators: BTreeMap<GroupId, Vec<String>>,
    problems: ProblemTracker,
    queue: AlertQueue,
}

/// Sends alerts until it is dropped.
#[compile_once]
pub async fn run_alerts(services: &dyn NodeServices) {
    let context = services.replica().context();
    let records = LocalRecords::of_node(context);
    let mut state: AlertState = run_in_place(|| records.read(RECORD)).unwrap_or_default();
    state.problems.resume();
    let mut stored = state.clone();
    let mut settings_changes = context.watch_settings();
    loop {
        let delay = context.settings().cluster.mail.alert_after;
        let interval =
            if delay.is_zero() { INTERVAL_MAX } else { (delay / 20).clamp(INTERVAL_MIN, INTERVAL_MAX) };
        _ = timeout(interval, settings_changes.changed()).await;
        // An offline box office would report that all other nodes are down.
        let is_box_office = context.views.current().is_box_office(services.geo().local_node_id());
        if is_box_office || services.is_confined_box_office() || context.is_restore_unconfirmed() {
            continue;
        }
        state.run_round(services).await;
        report_missing_second_factors(services).await;
        recovery_file::report_outdated(services).await;
        if state != stored {
            match run_in_place(|| records.write(RECORD, &state)) {
                Ok(()) => stored = state.clone(),
                Err(error) => tracing::warn!(%error, "failed to store the state of alerts; will retry"),
            }
        }
    }
}

impl AlertState {
    async fn run_round(&mut self, services: &dyn NodeServices) {
        let context = services.replica().context();
        let delay = context.settings().cluster.mail.alert_after;
        let mailer = services.outbox().providers().mailer.clone().filter(|_mailer| !delay.is_zero());
        if mailer.is_some() {
            self.refresh_operators(context).await;
        }
        let operators: BTreeSet<String> = self.operators.values().flatten().cloned().collect();
        let missing = match (&mailer, operators.is_empty()) {
            (None, _) => Some("server"),
            (Some(_), true) => Some("operator"),
            (Some(_), false) => None,
        };
        report_missing(services, missing.filter(|_missing| !delay.is_zero()));
        let is_sender = elect_sender(services, missing.is_none());
        let Some(mailer) = mailer.filter(|_mailer| missing.is_none()) else { return };

        if !is_sender && self.problems.is_idle() && self.queue.is_empty() {
            return;
        }
        let now_ms = services.replica().clock_ms();
        let mut status = collect_cluster_status(services, 0).await;
        if context.has_test_payments() {
            status.notices.retain(|notice| !backups::is_backup_finding(&notice.code));
        }
        let causes = if is_sender { status.causes() } else { Vec::new() };
        let delay_ms = u64::try_from(delay.as_millis()).unwrap_or(u64::MAX);
        for announcement in self.problems.update(&status, &causes, delay_ms, now_ms) {
            notify_venue_owners(services, &announcement).await;
            self.queue.push(announcement, &operators);
        }
        let sender = Sender { url: services.public_url(), config: context.config_argument() };
        self.queue.send(&mailer, &operators, &status, sender, now_ms).await;
    }

    /// A group that does not respond keeps its earlier list.
    async fn refresh_operators(&mut self, context: &NodeContext) {
        let groups = account_groups(context);
        let mut reads = Vec::new();
        for group in &groups {
            reads.push(read_operators(context, *group));
        }
        let lists = join_all(reads).await;
        self.operators.retain(|group, _emails| groups.contains(group));
        self.operators.extend(groups.iter().zip(lists).filter_map(|(group, emails)| Some((*group, emails?))));
    }
}

/// Prefers this node's own replica, which needs no quorum.
async fn read_operators(context: &NodeContext, group: GroupId) -> Option<Vec<String>> {
    if let Some(replica) = context.replica(group).filter(|replica| !replica.is_replaced()) {
        return run_in_place(|| OperatorEmailsQuery.read(&replica, &replica.snapshot().ok()?).ok());
    }
    timeout(QUERY_TIMEOUT, context.query_owner(group, Partition::Here, OperatorEmailsQuery)).await.ok()?.ok()
}

/// Gossips whether this node can send alerts, and returns whether no live node with a lower id can.
fn elect_sender(services: &dyn NodeServices, can_send: bool) -> bool {
    let Some(net) = services.cluster_network() else { return true };
    net.gossip_authenticated(SENDER_GOSSIP_KEY, &can_send.to_string());
    let own = services.geo().local_node_id();
    let peers = net.authenticated_gossip(SENDER_GOSSIP_KEY);
    !peers.iter().any(|(node, can_send)| *node < own && can_send == "true" && services.is_peer_alive(*node))
}

/// Reports what a live installation lacks for alerts. Only the directory's leader does, so that the notice appears once.
fn report_missing(services: &dyn NodeServices, missing: Option<&str>) {
    let context = services.replica().context();
    let is_reported = !context.has_test_payments() && context.home_client.is_leader(DIRECTORY_GROUP);
    let condition = Condition::new(ConditionKind::AlertsOff, services.replica().clock_ms());
    let conditions = missing.filter(|_missing| is_reported).map(|missing| condition.with_subject(missing));
    services.health().report(ConditionKind::AlertsOff, Vec::from_iter(conditions));
}
