//! `/operator` and `/operator/cluster`: problems and cluster status for operators.

use std::collections::BTreeMap;

use askama::Template;
use axum::response::Response;
use futures_util::future::join;
use jiff::Timestamp;
use jiff::tz::TimeZone;
use marquee_http::{Problem, routes};
use marquee_services::cluster::status_types::{
    ClusterStatusBody, FeedPositionBody, GroupStatusBody, HealthFinding, NodeStatusBody, ReplicaStatusBody,
    TakeoverBody, VenuePlacementBody,
};
use marquee_services::cluster::{RepairBody, read_repair, read_status, set_repair_paused};
use marquee_state::organizations::OrganizationStatus;
use marquee_texts::Texts;
use serde::Deserialize;

use super::web::visit::{NavItem, PageContext, PageLayout, PostedForm, ok_within_timeout, redirect_to};

/// Maximum number of venues listed.
const LISTED_VENUES_MAX: usize = 300;

#[derive(Template)]
#[template(path = "cluster.html")]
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
    regions: Vec<RegionView>,
    groups: Vec<GroupView>,
    owners: Vec<GroupVenuesView>,
    takeovers: Vec<TakeoverView>,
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

struct RegionView {
    name: String,
    nodes: Vec<NodeView>,
}

struct NodeView {
    id: String,
    name: String,
    /// CSS class of the badge. `state` is its label.
    kind: &'static str,
    state: String,
    http: String,
    round_trip: String,
    homes: String,
    replicas: usize,
    about: String,
}

struct GroupView {
    id: String,
    home: String,
    /// Whether the Raft group's leader is a node other than the preferred one.
    is_away: bool,
    is_solo: bool,
    term: u64,
    replicas: Vec<ReplicaView>,
    log_index: u64,
    venues: usize,
    shards: usize,
    news: String,
}

struct ReplicaView {
    kind: &'static str,
    words: String,
}

/// The venues that one Raft group owns.
struct GroupVenuesView {
    group: String,
    words: String,
    venues: Vec<String>,
    more: usize,
}

/// A venue that was failed over from its box office node to another node.
struct TakeoverView {
    venue: u32,
    name: String,
    from: String,
    to: String,
    as_of: String,
    kind: &'static str,
    state: String,
}

struct CounterView {
    name: String,
    counts: Vec<(String, u64)>,
}

/// Shows the cluster status. Requires the operator role.
pub(super) async fn show_cluster_status(page_context: PageContext) -> Result<Response, Problem> {
    let (context, texts) = (page_context.context(), page_context.texts());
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
    page_context.render(&build_page(page_context.layout(NavItem::Cluster), &cluster, repair, pending))
}

#[derive(Deserialize)]
pub(super) struct RepairForm {
    #[serde(default)]
    paused: String,
}

/// Pauses or resumes self-repair.
pub(super) async fn update_self_repair(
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

fn build_page(
    frame: PageLayout,
    cluster: &ClusterStatusBody,
    repair: Option<RepairBody>,
    pending: usize,
) -> ClusterPage {
    let texts = frame.texts();
    let nodes = cluster.nodes.iter().map(|node| (node.id.as_str(), node.name.as_str()));
    let names = NodeNames { texts, nodes: nodes.collect() };
    let mut regions = BTreeMap::<&str, Vec<NodeView>>::new();
    for node in &cluster.nodes {
        regions.entry(&node.region).or_default().push(NodeView::new(
            texts,
            node,
            node.id == cluster.answered_by,
        ));
    }
    let regions = regions.into_iter().map(|(name, nodes)| RegionView { name: name.to_owned(), nodes });
    let counters = &cluster.counters;
    let counters = [
        ("cluster-count-transport", &counters.transport),
        ("cluster-count-refused", &counters.refused),
        ("cluster-count-membership", &counters.membership),
        ("cluster-count-gossip", &counters.gossip),
        ("cluster-count-feed", &counters.feed),
    ];
    let counters = counters.into_iter().filter(|(_name, counts)| !counts.is_empty());
    ClusterPage {
        frame,
        name: cluster.cluster.clone().unwrap_or_else(|| texts.t("cluster-alone").into_owned()),
        seen_by: names.node_name(&cluster.answered_by),
        at: cluster.at.clone(),
        at_text: localize_timestamp(texts, &cluster.at),
        pending,
        is_healthy: cluster.healthy,
        repair,
        findings: cluster.causes().iter().map(|finding| FindingView::new(texts, finding)).collect(),
        regions: regions.collect(),
        groups: cluster.groups.iter().map(|group| GroupView::new(group, &names)).collect(),
        owners: cluster
            .groups
            .iter()
            .filter_map(|group| GroupVenuesView::new(group, cluster, &names))
            .collect(),
        takeovers: cluster.takeovers.iter().map(|takeover| TakeoverView::new(texts, takeover)).collect(),
        counters: counters
            .map(|(name, counts)| CounterView {
                name: texts.t(name).into_owned(),
                counts: counts.iter().map(|(what, count)| (what.clone(), *count)).collect(),
            })
            .collect(),
        commands: CommandHints {
            conflicts: "marquee cluster conflicts VENUE",
            request: "GET /v1/cluster",
            status: "marquee cluster status",
        },
    }
}

/// Resolves node ids to display names.
struct NodeNames<'c> {
    texts: Texts,
    nodes: BTreeMap<&'c str, &'c str>,
}

impl NodeNames<'_> {
    /// Returns the name of a node, or its id if the name is unknown.
    fn node_name(&self, node: &str) -> String {
        self.nodes.get(node).map_or_else(|| node.to_owned(), |name| (*name).to_owned())
    }

    /// Returns the name of a group's leader.
    fn leader_name(&self, group: &GroupStatusBody) -> String {
        let home = group.home.as_ref();
        home.map_or_else(|| self.texts.t("cluster-nobody").into_owned(), |home| self.node_name(home))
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

impl NodeView {
    fn new(texts: Texts, node: &NodeStatusBody, is_here: bool) -> Self {
        let (kind, state) = match (node.liveness.as_str(), node.status.as_str()) {
            ("alive", "active") => ("good", "alive"),
            ("alive" | "suspect", status) if status != "active" => ("warn", status),
            ("suspect", _) => ("warn", "suspect"),
            (liveness, _) => ("bad", liveness),
        };
        let round_trip = match (is_here, node.round_trip_ms) {
            (true, _) => texts.t("cluster-this-node").into_owned(),
            (false, Some(trip)) => texts.with("cluster-milliseconds", "ms", texts.decimal(trip, 1)),
            (false, None) => texts.t("cluster-not-connected").into_owned(),
        };
        let zone = (!node.zone.is_empty()).then(|| texts.with("cluster-zone", "zone", &node.zone));
        let load = node.load_permille.map(|load| texts.with("cluster-load", "percent", load / 10));
        let version = node.version.as_ref().map(|version| texts.with("cluster-version", "version", version));
        let until = node.certificate_until.as_ref();
        let until =
            until.map(|until| texts.with("cluster-certificate", "until", localize_timestamp(texts, until)));
        let about: Vec<_> = [zone, load, version, until].into_iter().flatten().collect();
        Self {
            id: node.id.clone(),
            name: node.name.clone(),
            kind,
            state: texts.word("node", state),
            http: node.http.clone(),
            round_trip,
            homes: match node.homes.is_empty() {
                true => texts.t("cluster-nothing").into_owned(),
                false => node.homes.join(", "),
            },
            replicas: node.replicas,
            about: about.join(" · "),
        }
    }
}

impl GroupView {
    fn new(group: &GroupStatusBody, names: &NodeNames<'_>) -> Self {
        Self {
            id: group.id.clone(),
            home: names.leader_name(group),
            is_away: group.home.as_ref() != Some(&group.preferred),
            is_solo: group.kind == "solo",
            term: group.term,
            replicas: group.replicas.iter().map(|replica| ReplicaView::new(replica, group, names)).collect(),
            log_index: group.log_index,
            venues: group.venues,
            shards: group.account_shards.len(),
            news: group
                .feed
                .as_ref()
                .map_or_else(|| "–".to_owned(), |feed| describe_feed_state(names.texts, feed)),
        }
    }
}

impl ReplicaView {
    fn new(replica: &ReplicaStatusBody, group: &GroupStatusBody, names: &NodeNames<'_>) -> Self {
        let (texts, node) = (names.texts, names.node_name(&replica.node));
        if group.home.as_ref() == Some(&replica.node) {
            return Self { kind: "good", words: texts.with("cluster-replica-home", "node", node) };
        }
        match (replica.role.as_str(), replica.lag) {
            ("voter", Some(0)) => Self { kind: "", words: texts.with("cluster-replica-even", "node", node) },
            ("voter", Some(lag)) => {
                Self { kind: "", words: texts.with2("cluster-replica-behind", "node", node, "lag", lag) }
            }
            ("voter", None) => Self { kind: "", words: texts.with("cluster-replica-unknown", "node", node) },
            (role, _) => {
                let role = texts.word("replica", role);
                Self { kind: "warn", words: texts.with2("cluster-replica-role", "node", node, "role", role) }
            }
        }
    }
}

fn describe_feed_state(texts: Texts, feed: &FeedPositionBody) -> String {
    match feed.silent_ms {
        Some(silent) if silent < 1_000 => texts.with("cluster-news-current", "index", feed.index),
        Some(silent) => texts.with2("cluster-news-old", "index", feed.index, "seconds", silent / 1_000),
        None => texts.with("cluster-news-unheard", "index", feed.index),
    }
}

impl TakeoverView {
    fn new(texts: Texts, takeover: &TakeoverBody) -> Self {
        let (kind, state) = match (takeover.state.as_str(), takeover.open) {
            ("under-way", _) => ("warn", texts.t("cluster-takeover-under-way").into_owned()),
            (_, None) => ("bad", texts.t("cluster-takeover-unheard").into_owned()),
            (_, Some(0)) => ("", texts.t("cluster-takeover-settled").into_owned()),
            (_, Some(open)) => ("bad", texts.count("cluster-takeover-open", open)),
        };
        Self {
            venue: takeover.venue,
            name: takeover.name.clone(),
            from: takeover.from.clone(),
            to: takeover.to.clone(),
            as_of: localize_timestamp(texts, takeover.base_at.as_deref().unwrap_or("–")),
            kind,
            state,
        }
    }
}

impl GroupVenuesView {
    /// Returns `None` if the group has no venues.
    fn new(group: &GroupStatusBody, cluster: &ClusterStatusBody, names: &NodeNames<'_>) -> Option<Self> {
        if group.venues == 0 {
            return None;
        }
        let texts = names.texts;
        let venues = cluster.venues.iter().filter(|venue| venue.group == group.id);
        let venues: Vec<_> = venues
            .map(|VenuePlacementBody { name, city, moving_to, .. }| match moving_to {
                None => texts.with2("cluster-venue", "venue", name, "city", city),
                Some(to) => {
                    texts.with3("cluster-venue-moving", ("venue", name), ("city", city), ("group", to))
                }
            })
            .collect();
        let count = texts.count("cluster-venue-count", group.venues);
        let home = names.leader_name(group);
        Some(Self {
            group: group.id.clone(),
            words: texts.with3("cluster-venues-of", ("home", home), ("group", &group.id), ("venues", count)),
            more: group.venues.saturating_sub(venues.len()),
            venues,
        })
    }
}
