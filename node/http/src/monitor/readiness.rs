//! Decides whether this node should receive customers, for `/readyz` and the built-in DNS server alike.
//!
//! Only the node's own faults count. A failing gateway or mail server affects all nodes, so moving customers would
//! not help. A missing certificate counts only while a peer can serve the name instead: the CA must be able to reach
//! some node, or no node would ever get a certificate.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use marquee_cluster::replica::Replica;
use marquee_compile_once::compile_once;
use marquee_replication::{DivergenceStatus, NodeId};
use marquee_state::directory::DIRECTORY_GROUP;
use serde::{Deserialize, Serialize};
use tokio::time::Instant;

use crate::App;
use crate::listener::host_names::NameCoverage;
use crate::pipeline::staleness::warm_up_reason;

const GOSSIP_KEY: &str = "readiness";
const REPORT_INTERVAL: Duration = Duration::from_millis(500);
/// Time for peers to fetch a certificate with a new name. Without it, the ordering node would briefly get all customers.
const NEW_NAME_DELAY: Duration = Duration::from_secs(5);

/// A node's gossiped readiness. A node that is unavailable for a reason other than certificates lists no names.
#[derive(Debug, Default, Serialize, Deserialize)]
struct Report {
    /// Whether DNS should list the node under the shared names.
    is_listed: bool,
    /// Whether browsers cannot use the node's own URL.
    lacks_own_certificate: bool,
    served: BTreeSet<String>,
    missing: BTreeSet<String>,
}

/// Gossips this node's readiness, and passes that of all nodes to the router. Runs until it is dropped.
#[compile_once]
pub async fn report_readiness(app: &App) {
    let mut last_missing = BTreeMap::<String, Instant>::new();
    loop {
        let coverage = app.name_coverage();
        let now = Instant::now();
        last_missing.retain(|_name, at| now < *at + NEW_NAME_DELAY);
        last_missing.extend(coverage.missing.iter().map(|name| (name.clone(), now)));
        let lacks_own_certificate = app.own_host().is_some_and(|host| coverage.missing.contains(&host));
        let mut report = Report { lacks_own_certificate, ..Report::default() };
        if unavailable_reason(app).is_none() {
            let serves_nothing = coverage.served.is_empty() && !coverage.missing.is_empty();
            let is_listed = !serves_nothing && certificate_reason(app, &coverage).is_none();
            report = Report {
                is_listed,
                lacks_own_certificate,
                served: coverage.served,
                missing: coverage.missing,
            };
            report.served.retain(|name| !last_missing.contains_key(name));
        }
        if let Some(net) = &app.net {
            // Encoding strings cannot fail.
            net.gossip_authenticated(GOSSIP_KEY, &serde_json::to_string(&report).unwrap_or_default());
        }
        // A confined box office cannot verify the reports.
        if !app.is_confined_box_office() {
            update_routing(app, report);
        }
        tokio::time::sleep(REPORT_INTERVAL).await;
    }
}

/// Returns the reason why `/readyz` fails, or `None` if the node is ready.
#[must_use]
pub fn not_ready_reason(app: &App) -> Option<String> {
    unavailable_reason(app).or_else(|| certificate_reason(app, &app.name_coverage()))
}

fn unavailable_reason(app: &App) -> Option<String> {
    let own = app.geo.local_node_id();
    if app.stopping.is_cancelled() || app.net.as_ref().is_some_and(|net| net.is_shutting_down(own)) {
        return Some("the node is shutting down".to_owned());
    }
    if app.keeper.needs_confirmation() {
        return Some("the clock is far ahead of the last log entry: see `marquee clock confirm`".to_owned());
    }
    if app.geo.all_nodes().iter().any(|node| node.node == own && !node.healthy) {
        return Some("the node is drained: see `marquee cluster status`".to_owned());
    }
    let mut groups = app.replica.context().replicas();
    groups.retain(Replica::is_current);
    if groups.is_empty() && app.replica.is_replaced() && can_reach_directory(app) {
        return warm_up_reason(app).map(str::to_owned);
    }
    let serves = |standing| matches!(standing, DivergenceStatus::Agrees { .. });
    let is_served = groups.iter().any(|replica| {
        let metrics = replica.group().metrics();
        metrics.home.is_some() && app.has_live_quorum(replica) && serves(metrics.standing)
    });
    if !is_served {
        return Some("every replica on this node lacks a leader or a quorum, or has diverged".to_owned());
    }
    warm_up_reason(app).map(str::to_owned)
}

/// A node without replicas forwards all sales, so it only needs a connection to the cluster.
fn can_reach_directory(app: &App) -> bool {
    let view = app.replica.context().views.current();
    let voters: BTreeSet<NodeId> = view.replicas(DIRECTORY_GROUP).iter().copied().collect();
    2 * app.count_live_voters(&voters) > voters.len()
}

fn certificate_reason(app: &App, coverage: &NameCoverage) -> Option<String> {
    if coverage.missing.is_empty() || app.is_box_office() {
        return None;
    }
    let uses_acme = app.settings.http.acme.is_some();
    let is_replaceable = peer_reports(app).values().any(|peer| can_replace(peer, coverage, uses_acme));
    let names = Vec::from_iter(coverage.missing.iter().map(String::as_str)).join(", ");
    is_replaceable.then(|| format!("the node has no valid HTTPS certificate for {names}"))
}

/// Returns whether a peer serves this node's customers better. It is never true in both directions.
fn can_replace(peer: &Report, coverage: &NameCoverage, uses_acme: bool) -> bool {
    // No CA has to reach a node with certificate files, and it may not know the name that it shares.
    if !uses_acme && coverage.served.is_empty() {
        return !peer.served.is_empty();
    }
    !peer.served.is_disjoint(&coverage.missing) && peer.missing.is_disjoint(&coverage.served)
}

/// Returns the reports of the live peers that customers can be routed to.
fn peer_reports(app: &App) -> BTreeMap<NodeId, Report> {
    let Some(net) = &app.net else { return BTreeMap::new() };
    let nodes = app.geo.all_nodes();
    net.authenticated_gossip(GOSSIP_KEY)
        .into_iter()
        .filter(|(peer, _json)| nodes.iter().any(|node| node.node == *peer && node.healthy))
        .filter_map(|(peer, json)| Some((peer, serde_json::from_str(&json).ok()?)))
        .collect()
}

fn update_routing(app: &App, own_report: Report) {
    let mut reports = peer_reports(app);
    reports.insert(app.geo.local_node_id(), own_report);
    let lacking = reports.iter().filter(|(_node, report)| report.lacks_own_certificate);
    app.geo.set_nodes_without_certificate(lacking.map(|(node, _report)| *node).collect());
    // A node without a report is still starting.
    let mut ready: BTreeSet<NodeId> = app.geo.all_nodes().iter().map(|node| node.node).collect();
    ready.retain(|node| reports.get(node).is_some_and(|report| report.is_listed));
    app.geo.set_ready_nodes(ready);
    app.geo.set_shop_hosts(app.replica.context().shop_names().hosts().map(str::to_owned).collect());
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_missing_certificate_counts_only_while_a_peer_serves_the_name() {
        let names = |text: &str| text.split_whitespace().map(str::to_owned).collect::<BTreeSet<_>>();
        // Each pair has the served and the missing names.
        for (case, own, peer, uses_acme, expected) in [
            ("a joining node", ("", "shop two"), ("shop one", ""), true, true),
            ("the first certificate", ("", "shop two"), ("one", "shop"), true, false),
            ("only the node's own name", ("shop", "two"), ("shop one", ""), true, false),
            ("no shared name", ("", "two"), ("one", ""), true, false),
            ("a name that no node has yet", ("shop", "www"), ("shop", "www"), true, false),
            ("each lacks another name", ("shop", "www"), ("www", "shop"), true, false),
            ("an expired file", ("", "two"), ("one", ""), false, true),
            ("all files expired", ("", "two"), ("", "one"), false, false),
        ] {
            let coverage = NameCoverage { served: names(own.0), missing: names(own.1), validity: None };
            let peer = Report { served: names(peer.0), missing: names(peer.1), ..Report::default() };
            assert_eq!(can_replace(&peer, &coverage, uses_acme), expected, "{case}");
        }
    }
}
