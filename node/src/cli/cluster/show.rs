//! Renders the cluster status for a terminal.

use std::collections::BTreeMap;
use std::process::ExitCode;

use marquee_ledger::VenueId;
use marquee_ledger::plural::counted;
use marquee_services::operations::status_types::{
    ClusterStatusBody, GroupStatusBody, HealthFinding, NodeStatusBody, ReplicaStatusBody, VenuePlacementBody,
};
use serde_json::{Value, json};

use super::table::Table;
use crate::cli::output;

/// Value of the `venues` query parameter that is high enough to list every venue of any cluster.
pub(super) const ALL_VENUES_LIMIT: usize = 100_000;

pub(super) type ClusterStatus = ClusterStatusBody;

/// A command's output, as both text and JSON.
pub(super) struct CommandOutput {
    pub(super) words: String,
    pub(super) value: Value,
    /// Whether the exit status is 0.
    pub(super) is_well: bool,
}

impl CommandOutput {
    pub(super) fn print(&self, json: bool) -> ExitCode {
        if json {
            output::json(&self.value);
        } else {
            output::text(&self.words);
        }
        if self.is_well { ExitCode::SUCCESS } else { ExitCode::FAILURE }
    }
}

fn success_output(words: String, value: Value) -> CommandOutput {
    CommandOutput { words, value, is_well: true }
}

/// Renders the cluster's health and any problems.
pub(super) fn render_status(cluster: &ClusterStatus) -> CommandOutput {
    let mut words = format_heading(cluster);
    words.push_str(&format_findings(cluster));
    CommandOutput { words, value: json!(cluster), is_well: cluster.healthy }
}

fn format_heading(cluster: &ClusterStatus) -> String {
    let by = node_label(cluster, &cluster.answered_by);
    let name = match &cluster.cluster {
        Some(name) => format!("Cluster {name:?}"),
        None => "Standalone node".to_owned(),
    };
    let alive = cluster.nodes.iter().filter(|node| node.liveness == "alive").count();
    // An offline box office is still the last known leader of its group.
    let homes =
        cluster.groups.iter().filter(|group| group.home.is_some() && group.reported_by == "home").count();
    let offices = match cluster.nodes.iter().filter(|node| cluster.is_box_office(&node.id)).count() {
        0 => String::new(),
        count => format!(" (including {})", counted(count, "box office", "box offices")),
    };
    format!(
        "{name}, as reported by {by} at {}\n{alive} of {}{offices} alive, {homes} of {} with a \
         leader, {}.\n",
        cluster.at,
        counted(cluster.nodes.len(), "node", "nodes"),
        counted(cluster.groups.len(), "group", "groups"),
        counted(cluster.venues_total, "venue", "venues")
    )
}

fn format_findings(cluster: &ClusterStatus) -> String {
    let mut text =
        if cluster.findings.is_empty() { "The cluster is healthy.\n" } else { "DEGRADED:\n" }.to_owned();
    let causes = cluster.causes();
    let (notices, findings): (Vec<_>, Vec<_>) = causes.iter().partition(|cause| cause.severity == "notice");
    text.extend(findings.into_iter().map(format_finding));
    if !notices.is_empty() {
        text.push_str("Notices:\n");
        text.extend(notices.into_iter().map(format_finding));
    }
    if causes.len() < cluster.findings.len() + cluster.notices.len() {
        text.push_str(
            "Only the causes are listed. `marquee cluster status --json` also lists their consequences.\n",
        );
    }
    text
}

/// Formats a finding with its details and action below it.
pub(super) fn format_finding(finding: &HealthFinding) -> String {
    let mut details = finding.severity.clone();
    if let Some(venue) = finding.venue {
        // Organizers choose the name, so control characters are escaped.
        let name = finding.venue_name.as_ref().map(|name| format!(" {name:?}")).unwrap_or_default();
        details.push_str(&format!(", venue {venue}{name}"));
    }
    if let Some(since) = &finding.since {
        details.push_str(&format!(", since {since}"));
    }
    let mut text = format!("  {:<17} {}\n", finding.code, finding.words);
    for line in [&details, &finding.action] {
        text.push_str(&format!("{:20}{line}\n", ""));
    }
    text
}

/// Renders the node table.
pub(super) fn render_nodes(cluster: &ClusterStatus) -> CommandOutput {
    success_output(nodes_table(cluster).render(), json!(cluster.nodes))
}

fn nodes_table(cluster: &ClusterStatus) -> Table {
    let mut table = Table::new(&[
        "node",
        "name",
        "region",
        "zone",
        "state",
        "kind",
        "rtt#",
        "load#",
        "leader of",
        "replicas#",
        "version",
        "address",
    ]);
    for node in &cluster.nodes {
        let is_down = cluster.is_down(&node.id);
        let round_trip = match node.round_trip_ms {
            _ if node.id == cluster.answered_by => "here".to_owned(),
            Some(trip) if !is_down => format!("{trip:.1} ms"),
            Some(_) | None => "–".to_owned(),
        };
        let load = node.load_permille.filter(|_load| !is_down);
        let load = load.map_or_else(|| "–".to_owned(), |load| format!("{} %", load / 10));
        table.add_row([
            node.id.clone(),
            node.name.clone(),
            node.region.clone(),
            node.zone.clone(),
            format_node_state(node),
            if cluster.is_box_office(&node.id) { "box office" } else { "regional" }.to_owned(),
            round_trip,
            load,
            dash_if_empty(node.homes.join(" ")),
            node.replicas.to_string(),
            node.version.clone().unwrap_or_else(|| "–".to_owned()),
            node.http.clone(),
        ]);
    }
    table
}

fn format_node_state(node: &NodeStatusBody) -> String {
    match (node.liveness.as_str(), node.status.as_str()) {
        ("alive", "active") => "alive".to_owned(),
        (liveness, "active") => liveness.to_uppercase(),
        ("alive", status) => status.to_owned(),
        (liveness, status) => format!("{}, {status}", liveness.to_uppercase()),
    }
}

/// Renders the group table.
pub(super) fn render_groups(cluster: &ClusterStatus) -> CommandOutput {
    success_output(groups_table(cluster).render(), json!(cluster.groups))
}

fn groups_table(cluster: &ClusterStatus) -> Table {
    let mut table = Table::new(&[
        "group",
        "leader",
        "term#",
        "replicas (entries behind)",
        "log#",
        "applied#",
        "waiting#",
        "venues#",
        "feed lag",
    ]);
    for group in &cluster.groups {
        let mut home = leader_label(cluster, &group.id);
        if group.home.as_ref().is_some_and(|home| *home != group.preferred) {
            home.push_str(&format!(" (preferred: {})", group.preferred));
        }
        if group.kind == "solo" && !group.home.as_ref().is_some_and(|home| cluster.is_box_office(home)) {
            home.push_str(" (solo)");
        }
        let replicas: Vec<_> = group.replicas.iter().map(|of| format_replica(cluster, of, group)).collect();
        table.add_row([
            group.id.clone(),
            home,
            group.term.to_string(),
            replicas.join(" "),
            group.log_index.to_string(),
            group.applied_index.to_string(),
            group.commands_waiting.to_string(),
            group.venues.to_string(),
            format_feed_lag(group),
        ]);
    }
    table
}

fn format_replica(cluster: &ClusterStatus, replica: &ReplicaStatusBody, group: &GroupStatusBody) -> String {
    let ReplicaStatusBody { node, role, lag, .. } = replica;
    // A leader keeps the last position of a dead node, which looks current until the group's next write.
    let liveness = cluster.node(node).map_or("removed", |node| &node.liveness);
    if liveness != "alive" {
        return format!("{node}({})", liveness.to_uppercase());
    }
    if replica.diverged_since.is_some() || replica.split_since.is_some() {
        return format!("{node}(DIFFERS)");
    }
    let is_home = group.home.as_ref() == Some(node);
    match (role.as_str(), lag) {
        ("voter", _) if is_home => format!("{node}*"),
        ("voter", Some(0)) => node.clone(),
        ("voter", Some(lag)) => format!("{node}(-{lag})"),
        ("voter", None) => format!("{node}(?)"),
        (role, _) => format!("{node}({role})"),
    }
}

fn format_feed_lag(group: &GroupStatusBody) -> String {
    match group.feed.as_ref().map(|feed| feed.silent_ms) {
        None => "–".to_owned(),
        Some(None) => "never received".to_owned(),
        Some(Some(silent)) if silent < 1_000 => "current".to_owned(),
        Some(Some(silent)) => format!("{} s old", silent / 1_000),
    }
}

/// Renders the venue table, optionally for one group.
pub(super) fn render_venues(cluster: &ClusterStatus, group: Option<&str>) -> CommandOutput {
    let mut table =
        Table::new(&["venue", "number#", "name", "city", "group", "leader", "epoch#", "moving to"]);
    let venues = cluster.venues.iter();
    let venues: Vec<_> = venues.filter(|venue| group.is_none_or(|group| venue.group == group)).collect();
    for venue in &venues {
        table.add_row([
            venue.id.clone(),
            dash_if_empty(venue_number(venue).map(|number| number.to_string()).unwrap_or_default()),
            venue.name.clone(),
            venue.city.clone(),
            venue.group.clone(),
            leader_label(cluster, &venue.group),
            venue.epoch.to_string(),
            venue.moving_to.clone().unwrap_or_default(),
        ]);
    }
    let words = if venues.is_empty() { "No venues found.\n".to_owned() } else { table.render() };
    success_output(words, json!(venues))
}

/// Renders the venues and account shards of each group.
pub(super) fn render_placements(cluster: &ClusterStatus) -> CommandOutput {
    let mut table = Table::new(&["group", "leader", "venues#", "shards#", "account shards", "moving away"]);
    let mut values = Vec::with_capacity(cluster.groups.len());
    for group in &cluster.groups {
        let moving =
            cluster.venues.iter().filter(|venue| venue.group == group.id && venue.moving_to.is_some());
        let names: Vec<_> = moving.clone().map(|venue| format!("{:?}", venue.name)).collect();
        let moving: Vec<_> = moving.map(|venue| venue.id.clone()).collect();
        table.add_row([
            group.id.clone(),
            leader_label(cluster, &group.id),
            group.venues.to_string(),
            group.account_shards.len().to_string(),
            dash_if_empty(format_ranges(&group.account_shards)),
            dash_if_empty(names.join(" ")),
        ]);
        values.push(json!({
            "group": group.id, "home": group.home, "venues": group.venues,
            "account_shards": group.account_shards, "moving": moving,
        }));
    }
    success_output(table.render(), json!(values))
}

/// Renders health, nodes and groups together, for `watch`.
pub(super) fn render_overview(cluster: &ClusterStatus) -> CommandOutput {
    let parts = [
        format_heading(cluster),
        format_findings(cluster),
        "\n".to_owned(),
        nodes_table(cluster).render(),
        "\n".to_owned(),
        groups_table(cluster).render(),
    ];
    CommandOutput { words: parts.concat(), value: json!(cluster), is_well: cluster.healthy }
}

/// Returns the names of the listed venues, by number.
pub(super) fn venue_names(cluster: &ClusterStatus) -> BTreeMap<u32, String> {
    cluster.venues.iter().filter_map(|venue| Some((venue_number(venue)?, venue.name.clone()))).collect()
}

fn venue_number(venue: &VenuePlacementBody) -> Option<u32> {
    venue.id.parse::<VenueId>().ok().map(|id| id.partition())
}

fn node_label(cluster: &ClusterStatus, id: &str) -> String {
    cluster.node(id).map_or_else(|| id.to_owned(), |node| format!("{id} {}", node.name))
}

/// Names the leader of a group, and marks it if it is a box office or is down.
pub(super) fn leader_label(cluster: &ClusterStatus, id: &str) -> String {
    let group = cluster.groups.iter().find(|group| group.id == id);
    let Some(home) = group.and_then(|group| group.home.as_ref()) else { return "NONE".to_owned() };
    let mark = match (cluster.is_box_office(home), cluster.is_down(home)) {
        (true, true) => " (box office, OFFLINE)",
        (true, false) => " (box office)",
        (false, true) => " (DOWN)",
        (false, false) => "",
    };
    format!("{}{mark}", node_label(cluster, home))
}

fn dash_if_empty(text: String) -> String {
    if text.is_empty() { "–".to_owned() } else { text }
}

/// Formats sorted numbers as ranges, such as `0-3 7 9-10`.
fn format_ranges(numbers: &[u32]) -> String {
    let mut ranges: Vec<(u32, u32)> = Vec::new();
    for number in numbers {
        match ranges.last_mut() {
            Some((_from, to)) if *to + 1 == *number => *to = *number,
            Some(_) | None => ranges.push((*number, *number)),
        }
    }
    let text = |(from, to): (u32, u32)| if from == to { from.to_string() } else { format!("{from}-{to}") };
    ranges.into_iter().map(text).collect::<Vec<_>>().join(" ")
}

#[cfg(test)]
mod tests {
    use marquee_services::operations::status_types::FeedPositionBody;

    use super::*;

    fn sample_cluster() -> ClusterStatus {
        let text = str::to_owned;
        let node = |id: &str, name: &str, liveness: &str, status: &str, homes: &[&str]| NodeStatusBody {
            id: text(id),
            name: text(name),
            region: text(name),
            zone: text("a"),
            http: format!("http://{name}.test"),
            status: text(status),
            liveness: text(liveness),
            round_trip_ms: (id == "n2").then_some(76.25),
            load_permille: (id == "n1").then_some(125),
            version: Some(text("0.1.0")),
            homes: homes.iter().map(|home| text(home)).collect(),
            replicas: 2,
            ..NodeStatusBody::default()
        };
        let voter = |node: &str, lag: Option<u64>| ReplicaStatusBody {
            node: text(node),
            role: text("voter"),
            lag,
            ..ReplicaStatusBody::default()
        };
        let group = |id: &str,
                     home: Option<&str>,
                     replicas: Vec<ReplicaStatusBody>,
                     silent_ms: Option<u64>| GroupStatusBody {
            id: text(id),
            preferred: text("n1"),
            home: home.map(text),
            term: 4,
            reported_by: text("home"),
            replicas,
            log_index: 1_200,
            applied_index: 1_199,
            commands_waiting: 1,
            venues: 1,
            account_shards: vec![0, 1, 2, 5, 63],
            feed: Some(FeedPositionBody { epoch: 0, index: 7, silent_ms }),
            ..GroupStatusBody::default()
        };
        let venue = |id: &str, group: &str, moving_to: Option<&str>| VenuePlacementBody {
            id: text(id),
            name: format!("Hall {id}"),
            city: text("Oakland"),
            group: text(group),
            epoch: 1,
            moving_to: moving_to.map(text),
        };
        ClusterStatus {
            cluster: Some(text("stage")),
            answered_by: text("n1"),
            at: text("2026-12-05T19:30:00Z"),
            findings: vec![HealthFinding {
                code: text("node-down"),
                words: text("n3 is away."),
                severity: text("warning"),
                action: text("Start it."),
                ..HealthFinding::default()
            }],
            nodes: vec![
                node("n1", "us-east", "alive", "active", &["g1"]),
                node("n2", "eu-west", "alive", "draining", &[]),
                node("n3", "ap-south", "down", "active", &[]),
            ],
            groups: vec![
                group(
                    "g1",
                    Some("n1"),
                    vec![voter("n1", Some(0)), voter("n2", Some(3)), voter("n3", Some(0))],
                    Some(40),
                ),
                group("g2", None, vec![voter("n2", None)], Some(7_900)),
            ],
            venues_total: 2,
            venues: vec![venue("v1", "g1", Some("g2")), venue("v2", "g2", None)],
            ..ClusterStatus::default()
        }
    }

    #[test]
    fn status_lists_problems_and_fails() {
        let mut cluster = sample_cluster();
        let output = render_status(&cluster);
        assert!(!output.is_well);
        assert_eq!(
            output.words,
            "Cluster \"stage\", as reported by n1 us-east at 2026-12-05T19:30:00Z\n\
             2 of 3 nodes alive, 1 of 2 groups with a leader, 2 venues.\n\
             DEGRADED:\n  node-down         n3 is away.\n                    warning\n                    Start it.\n"
        );
        cluster.findings.clear();
        cluster.healthy = true;
        assert!(
            render_status(&cluster).is_well
                && render_status(&cluster).words.ends_with("The cluster is healthy.\n")
        );
    }

    #[test]
    fn notices_are_listed_with_their_details_and_do_not_fail() {
        let notice = HealthFinding {
            code: "disputes-open".to_owned(),
            severity: "notice".to_owned(),
            words: "Disputes.".to_owned(),
            action: "Respond.".to_owned(),
            since: Some("2026-12-01T00:00:00Z".to_owned()),
            venue: Some(4),
            venue_name: Some("Fox".to_owned()),
            ..HealthFinding::default()
        };
        let output = render_status(&ClusterStatus {
            healthy: true,
            notices: vec![notice],
            ..ClusterStatus::default()
        });
        let lines: Vec<_> = output.words.lines().skip(2).map(str::trim).collect();
        let details = "notice, venue 4 \"Fox\", since 2026-12-01T00:00:00Z";
        assert_eq!(
            lines,
            ["The cluster is healthy.", "Notices:", "disputes-open     Disputes.", details, "Respond."]
        );
        assert!(output.is_well);
    }

    #[test]
    fn nodes_render_as_a_table() {
        assert_eq!(
            render_nodes(&sample_cluster()).words,
            "NODE  NAME      REGION    ZONE  STATE     KIND          RTT  LOAD  LEADER OF  REPLICAS  VERSION  ADDRESS\n\
             n1    us-east   us-east   a     alive     regional     here  12 %  g1                2  0.1.0    http://us-east.test\n\
             n2    eu-west   eu-west   a     draining  regional  76.2 ms     –  –                 2  0.1.0    http://eu-west.test\n\
             n3    ap-south  ap-south  a     DOWN      regional        –     –  –                 2  0.1.0    http://ap-south.test\n"
        );
    }

    #[test]
    fn groups_render_as_a_table() {
        assert_eq!(
            render_groups(&sample_cluster()).words,
            "GROUP  LEADER      TERM  REPLICAS (ENTRIES BEHIND)   LOG  APPLIED  WAITING  VENUES  FEED LAG\n\
             g1     n1 us-east     4  n1* n2(-3) n3(DOWN)        1200     1199        1       1  current\n\
             g2     NONE           4  n2(?)                      1200     1199        1       1  7 s old\n"
        );
    }

    #[test]
    fn a_box_office_is_marked_and_its_venue_has_a_number() {
        let mut cluster = sample_cluster();
        let solo = json!({"id": "g3", "kind": "solo", "preferred": "n3", "home": "n3"});
        cluster.groups.push(serde_json::from_value(solo).unwrap());
        cluster.venues[1].id = VenueId(7 << 48).to_string();
        cluster.venues[1].group = "g3".to_owned();
        assert!(render_status(&cluster).words.contains("2 of 3 nodes (including 1 box office) alive"));
        assert!(render_nodes(&cluster).words.contains("DOWN      box office"));
        let venues = render_venues(&cluster, Some("g3")).words;
        assert!(
            venues.contains(" 7  Hall v2  Oakland  g3     n3 ap-south (box office, OFFLINE)"),
            "{venues}"
        );
    }

    #[test]
    fn venues_and_placements_render_as_tables() {
        let cluster = sample_cluster();
        assert_eq!(
            render_venues(&cluster, None).words,
            "VENUE  NUMBER  NAME     CITY     GROUP  LEADER      EPOCH  MOVING TO\n\
             v1          –  Hall v1  Oakland  g1     n1 us-east      1  g2\n\
             v2          –  Hall v2  Oakland  g2     NONE            1\n"
        );
        assert_eq!(render_venues(&cluster, Some("g1")).value.as_array().unwrap().len(), 1);
        assert_eq!(render_venues(&cluster, Some("g9")).words, "No venues found.\n");
        assert_eq!(
            render_placements(&cluster).words,
            "GROUP  LEADER      VENUES  SHARDS  ACCOUNT SHARDS  MOVING AWAY\n\
             g1     n1 us-east       1       5  0-2 5 63        \"Hall v1\"\n\
             g2     NONE             1       5  0-2 5 63        –\n"
        );
    }
}
