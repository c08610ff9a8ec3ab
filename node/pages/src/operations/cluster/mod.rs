//! `/operator` and `/operator/cluster`: problems and cluster status for operators.

mod tables;
mod topology;

use std::collections::BTreeMap;

use askama::Template;
use axum::response::Response;
use futures_util::future::join;
use jiff::Timestamp;
use jiff::tz::TimeZone;
use marquee_cluster::box_office::assignments::BoxOfficeState;
use marquee_http::routes;
use marquee_services::operations::status_types::{ClusterStatusBody, HealthFinding};
use marquee_services::operations::{RepairBody, read_repair, read_status, set_repair_paused};
use marquee_services::problem::Problem;
use marquee_state::organizations::OrganizationStatus;
use marquee_texts::Texts;
use serde::Deserialize;
use tables::{CounterView, GroupRow, NodeRow, TakeoverRow};
use topology::{ClosedVenues, Topology};

use crate::site::page_context::{
    NavItem, PageContext, PageLayout, PostedForm, ok_within_timeout, redirect_to,
};

/// Maximum number of venues that the page names. It only counts the others.
const LISTED_VENUES_MAX: usize = 2_000;

#[derive(Template)]
#[template(path = "operations/cluster.html")]
struct ClusterPage {
    frame: PageLayout,
    name: String,
    seen_by: String,
    at: String,
    at_text: String,
    /// The number of organizations that wait for approval.
    pending: usize,
    is_healthy: bool,
    findings: Vec<FindingView>,
    /// `None` on a standalone node, and if the directory's leader does not respond.
    repair: Option<RepairBody>,
    topology: Topology,
    nodes: Vec<NodeRow>,
    groups: Vec<GroupRow>,
    takeovers: Vec<TakeoverRow>,
    counters: Vec<CounterView>,
    commands: CommandHints,
}

/// CLI commands and API requests that the page suggests to operators. They are not translated.
struct CommandHints {
    conflicts: &'static str,
    request: &'static str,
    status: &'static str,
}

struct FindingView {
    code: String,
    /// CSS class for the severity. `severity` is its label.
    kind: &'static str,
    severity: String,
    /// The affected venue and the start time, as far as they are known.
    details: String,
    description: String,
    action: String,
}

/// Shows the cluster status. Requires the operator role.
pub(crate) async fn show_cluster_status(page_context: PageContext) -> Result<Response, Problem> {
    let context = page_context.context();
    let texts = page_context.texts();
    let (cluster, mut repair) =
        join(read_status(&context, LISTED_VENUES_MAX), ok_within_timeout(read_repair(&context, texts))).await;
    let cluster = cluster?;
    for decision in repair.iter_mut().flat_map(|repair| &mut repair.decisions) {
        decision.at = decision.at.as_deref().map(|at| localize_timestamp(texts, at));
    }
    let pending = {
        let catalog = page_context.app.replica.catalog_cache().read();
        catalog.organizations().all().filter(|record| record.status == OrganizationStatus::Pending).count()
    };
    let topology = Topology::new(texts, &cluster, &closed_venues(&page_context));
    let mut frame = page_context.layout(NavItem::Cluster);
    // The buyers' warning about an old catalog would not be refreshed, and the page shows its cause.
    frame.stale = None;
    page_context.render(&build_page(frame, &cluster, topology, repair, pending))
}

fn closed_venues(page_context: &PageContext) -> ClosedVenues {
    let context = page_context.app.replica.context();
    let view = context.views.current();
    let assignments = context.assignments();
    let catalog = page_context.app.replica.catalog_cache().read();
    let mut closed: ClosedVenues = BTreeMap::new();
    for number in assignments.venues() {
        if let Some(status) = assignments.status(&view, number)
            && matches!(
                status.state,
                BoxOfficeState::Closed | BoxOfficeState::Waiting | BoxOfficeState::Opening
            )
            && !status.is_suspended
            && let Some(venue) = catalog.venue_by_number(number)
        {
            closed.entry(status.node.to_string()).or_default().push(venue.facts.name.clone());
        }
    }
    closed
}

#[derive(Deserialize)]
pub(crate) struct RepairForm {
    #[serde(default)]
    paused: String,
}

/// Pauses or resumes self-repair.
pub(crate) async fn update_self_repair(
    page_context: PageContext,
    posted: PostedForm<RepairForm>,
) -> Result<Response, Problem> {
    let is_paused = posted
        .form
        .paused
        .parse()
        .map_err(|_invalid| Problem::invalid("/paused", "must be true or false"))?;
    set_repair_paused(&page_context.context(), is_paused).await?;
    Ok(redirect_to(routes::PAGE_OPERATOR.path))
}

/// Formats an RFC 3339 timestamp of the API in the visitor's language, in UTC. Other text is returned as it is.
fn localize_timestamp(texts: Texts, text: &str) -> String {
    let at_ms = text.parse::<Timestamp>().ok().and_then(|at| u64::try_from(at.as_millisecond()).ok());
    at_ms.map_or_else(|| text.to_owned(), |at_ms| texts.format_time(at_ms, &TimeZone::UTC, 0).text)
}

/// Returns the name of a node, or its id if the node was removed.
fn node_name<'c>(cluster: &'c ClusterStatusBody, id: &'c str) -> &'c str {
    cluster.node(id).map_or(id, |node| &node.name)
}

fn build_page(
    frame: PageLayout,
    cluster: &ClusterStatusBody,
    topology: Topology,
    repair: Option<RepairBody>,
    pending: usize,
) -> ClusterPage {
    let texts = frame.texts();
    ClusterPage {
        frame,
        name: cluster.cluster.clone().unwrap_or_else(|| texts.t("cluster-alone").into_owned()),
        seen_by: node_name(cluster, &cluster.answered_by).to_owned(),
        at: cluster.at.clone(),
        at_text: localize_timestamp(texts, &cluster.at),
        pending,
        is_healthy: cluster.healthy,
        repair,
        findings: cluster.causes().iter().map(|finding| FindingView::new(texts, finding)).collect(),
        topology,
        nodes: cluster.nodes.iter().map(|node| NodeRow::new(texts, cluster, node)).collect(),
        groups: cluster.groups.iter().map(|group| GroupRow::new(texts, cluster, group)).collect(),
        takeovers: cluster.takeovers.iter().map(|takeover| TakeoverRow::new(texts, takeover)).collect(),
        counters: CounterView::all(texts, &cluster.counters),
        commands: CommandHints {
            conflicts: "marquee cluster conflicts VENUE",
            request: "GET /v1/cluster",
            status: "marquee cluster status",
        },
    }
}

impl FindingView {
    fn new(texts: Texts, finding: &HealthFinding) -> Self {
        let (kind, severity) = match finding.severity.as_str() {
            "critical" => ("bad", "cluster-severity-critical"),
            "warning" => ("warn", "cluster-severity-warning"),
            _notice => ("", "cluster-severity-notice"),
        };
        let since = finding
            .since
            .as_ref()
            .map(|since| texts.with("cluster-since", "time", localize_timestamp(texts, since)));
        let details: Vec<String> = finding.venue_name.iter().cloned().chain(since).collect();
        Self {
            code: finding.code.clone(),
            kind,
            severity: texts.t(severity).into_owned(),
            details: details.join(" · "),
            description: finding.localized_text(texts),
            action: finding.localized_action(texts),
        }
    }
}
