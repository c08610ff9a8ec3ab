//! The picture of the cluster: regions, their nodes and box offices, and the venues that each is home to.

use std::collections::BTreeMap;

use marquee_services::operations::status_types::{
    ClusterStatusBody, GroupStatusBody, NodeStatusBody, ReplicaStatusBody,
};
use marquee_texts::Texts;

use super::node_name;

/// With more nodes, each starts as one line, so that the cluster still fits on a screen.
const EXPANDED_NODES_MAX: usize = 6;
/// A group's further venues are collapsed.
const VISIBLE_VENUES_MAX: usize = 10;

/// By the id of a box office node, the names of the venues that are assigned to it but are at another node now.
pub(super) type ClosedVenues = BTreeMap<String, Vec<String>>;

pub(super) struct Topology {
    pub(super) regions: Vec<RegionView>,
    /// Groups with venues whose node was removed, and that have no new leader.
    pub(super) stranded: Vec<GroupView>,
    pub(super) is_compact: bool,
    pub(super) has_box_office: bool,
}

pub(super) struct RegionView {
    pub(super) name: String,
    pub(super) venues: usize,
    /// Full nodes come first, then box offices.
    pub(super) nodes: Vec<NodeView>,
}

pub(super) struct NodeView {
    pub(super) id: String,
    pub(super) name: String,
    pub(super) is_box_office: bool,
    pub(super) is_down: bool,
    /// CSS class of the card. `state` is its label.
    pub(super) kind: &'static str,
    pub(super) state: String,
    pub(super) venues: usize,
    /// The groups that the node leads, and those without a leader that prefer it.
    pub(super) groups: Vec<GroupView>,
    /// One sentence for each group that prefers this node, but is led by another.
    pub(super) handovers: Vec<String>,
    pub(super) closed_venues: Vec<String>,
}

pub(super) struct GroupView {
    pub(super) id: String,
    /// CSS class: `warn` away from the preferred leader, and `bad` without online sales.
    pub(super) kind: &'static str,
    pub(super) heading: String,
    pub(super) visible: Vec<VenueView>,
    pub(super) collapsed: Vec<VenueView>,
    /// The number of venues that the status does not name.
    pub(super) unlisted: usize,
    /// Whether the replicas are standbys, which do not take over by themselves.
    pub(super) is_solo: bool,
    /// The replicas on other nodes.
    pub(super) replicas: Vec<ReplicaView>,
}

pub(super) struct VenueView {
    pub(super) name: String,
    pub(super) city: String,
    /// The destination of a move in progress, as a phrase.
    pub(super) moving: Option<String>,
}

pub(super) struct ReplicaView {
    pub(super) node: String,
    /// CSS class, which is `good` only for the leader and for a replica that is in sync. `state` is its label.
    pub(super) kind: &'static str,
    pub(super) state: String,
}

impl Topology {
    pub(super) fn new(texts: Texts, cluster: &ClusterStatusBody, closed: &ClosedVenues) -> Self {
        // Regions are in the order in which their first nodes joined, so a new one does not shift the others.
        let mut regions: Vec<RegionView> = Vec::new();
        for node in &cluster.nodes {
            let view = NodeView::new(texts, cluster, node, closed);
            if let Some(region) = regions.iter_mut().find(|region| region.name == node.region) {
                region.venues += view.venues;
                region.nodes.push(view);
            } else {
                regions.push(RegionView {
                    name: node.region.clone(),
                    venues: view.venues,
                    nodes: vec![view],
                });
            }
        }
        for region in &mut regions {
            region.nodes.sort_by_key(|node| node.is_box_office);
        }
        let stranded =
            cluster.groups.iter().filter(|group| group.venues > 0 && cluster.node(host_of(group)).is_none());
        Self {
            regions,
            stranded: stranded.map(|group| GroupView::new(texts, cluster, group)).collect(),
            is_compact: cluster.nodes.len() > EXPANDED_NODES_MAX,
            has_box_office: cluster.nodes.iter().any(|node| cluster.is_box_office(&node.id)),
        }
    }
}

/// Returns the id of the node on whose card a group is drawn.
fn host_of(group: &GroupStatusBody) -> &str {
    group.home.as_deref().unwrap_or(&group.preferred)
}

impl NodeView {
    fn new(texts: Texts, cluster: &ClusterStatusBody, node: &NodeStatusBody, closed: &ClosedVenues) -> Self {
        let is_box_office = cluster.is_box_office(&node.id);
        let is_down = cluster.is_down(&node.id);
        let hosted = || cluster.groups.iter().filter(|group| host_of(group) == node.id);
        let may_be_off = cluster
            .notices
            .iter()
            .any(|notice| notice.code == "box-office-off" && notice.node.as_ref() == Some(&node.id));
        let (kind, state) = match (node.liveness.as_str(), node.status.as_str()) {
            _ if may_be_off => ("", "offline"),
            _ if is_box_office && is_down => ("bad", "offline"),
            (liveness, _) if is_down => ("bad", liveness),
            ("suspect", _) => ("warn", "suspect"),
            (_, "active") if hosted().any(|group| group.home.is_none()) => ("bad", "leaderless"),
            (_, "active") => ("good", "alive"),
            (_, status) => ("warn", status),
        };
        let handed_over = cluster
            .groups
            .iter()
            .filter(|group| group.preferred == node.id && host_of(group) != node.id)
            .map(|group| {
                texts.count_with(
                    "cluster-handed-over",
                    group.venues,
                    "node",
                    node_name(cluster, host_of(group)),
                )
            });
        let mut groups: Vec<_> = hosted().collect();
        groups.sort_by_key(|group| group.preferred != node.id);
        Self {
            id: node.id.clone(),
            name: node.name.clone(),
            is_box_office,
            is_down,
            kind,
            state: texts.word("node", state),
            venues: hosted().map(|group| group.venues).sum(),
            groups: groups.into_iter().map(|group| GroupView::new(texts, cluster, group)).collect(),
            handovers: handed_over.collect(),
            closed_venues: closed.get(&node.id).cloned().unwrap_or_default(),
        }
    }
}

impl GroupView {
    fn new(texts: Texts, cluster: &ClusterStatusBody, group: &GroupStatusBody) -> Self {
        let host = host_of(group);
        let is_reachable = cluster.node(host).is_some() && !cluster.is_down(host);
        let (kind, heading) = if cluster.is_box_office(host) && cluster.is_down(host) {
            (if group.venues > 0 { "bad" } else { "" }, texts.count("cluster-office-only", group.venues))
        } else if group.home.is_none() || !is_reachable {
            ("bad", texts.count("cluster-not-selling", group.venues))
        } else if host == group.preferred {
            ("", texts.count("cluster-home-of", group.venues))
        } else {
            let preferred = node_name(cluster, &group.preferred);
            ("warn", texts.count_with("cluster-took-over", group.venues, "node", preferred))
        };
        let mut venues: Vec<_> = cluster.venues.iter().filter(|venue| venue.group == group.id).collect();
        venues.sort_by_key(|&venue| (venue.moving_to.is_none(), &venue.name));
        let destination = |id: &String| {
            let group = cluster.groups.iter().find(|group| group.id == *id);
            texts.with("cluster-venue-moving", "node", node_name(cluster, group.map_or(id.as_str(), host_of)))
        };
        let mut views = venues.iter().map(|venue| VenueView {
            name: venue.name.clone(),
            city: venue.city.clone(),
            moving: venue.moving_to.as_ref().map(destination),
        });
        let replicas = group.replicas.iter().filter(|replica| replica.node != host);
        Self {
            id: group.id.clone(),
            kind,
            heading,
            visible: views.by_ref().take(VISIBLE_VENUES_MAX).collect(),
            collapsed: views.collect(),
            is_solo: group.kind == "solo",
            unlisted: group.venues.saturating_sub(venues.len()),
            replicas: replicas.map(|replica| ReplicaView::new(texts, cluster, group, replica)).collect(),
        }
    }
}

impl ReplicaView {
    pub(super) fn new(
        texts: Texts,
        cluster: &ClusterStatusBody,
        group: &GroupStatusBody,
        replica: &ReplicaStatusBody,
    ) -> Self {
        let word = |key: &str| texts.t(key).into_owned();
        let liveness = cluster.node(&replica.node).map_or("removed", |node| &node.liveness);
        // The learners of a box office are its standbys, and never become voters.
        let is_member = replica.role == "voter" || (replica.role == "learner" && group.kind == "solo");
        // A leader keeps the last position of a dead node, which looks current until the group's next write.
        let (kind, state) = match replica.lag {
            _ if liveness == "suspect" => ("warn", texts.word("node", liveness)),
            _ if liveness != "alive" => ("bad", texts.word("node", liveness)),
            _ if replica.diverged_since.is_some() || replica.split_since.is_some() => {
                ("bad", word("cluster-replica-diverged"))
            }
            _ if group.home.as_ref() == Some(&replica.node) => ("good", word("cluster-replica-home")),
            _ if !is_member && group.reported_by != "nobody" => {
                ("warn", texts.word("replica", &replica.role))
            }
            Some(0) => ("good", word("cluster-replica-even")),
            Some(lag) => ("", texts.count("cluster-replica-behind", lag)),
            None => ("", word("cluster-replica-unknown")),
        };
        Self { node: node_name(cluster, &replica.node).to_owned(), kind, state }
    }
}

#[cfg(test)]
mod tests {
    use marquee_texts::Language;
    use serde_json::json;

    use super::*;

    /// The full nodes n1 and n2 and the box office n3, each in sync. g1 and g3 have one venue.
    fn cluster() -> ClusterStatusBody {
        let node = |id, name, region| json!({"id": id, "name": name, "region": region, "liveness": "alive", "status": "active"});
        let replicas = |role| ["n1", "n2"].map(|node| json!({"node": node, "role": role, "lag": 0}));
        let group = |id, kind, node, role| json!({"id": id, "kind": kind, "preferred": node, "home": node, "replicas": replicas(role), "venues": 1});
        serde_json::from_value(json!({
            "nodes": [node("n1", "york", "north"), node("n2", "rome", "south"), node("n3", "foyer", "north")],
            "groups": [group("g1", "shared", "n1", "voter"), group("g3", "solo", "n3", "learner")],
            "venues": [{"name": "Fox", "group": "g1"}, {"name": "Roxy", "group": "g3"}],
        }))
        .unwrap()
    }

    /// Returns the text of each node's card.
    fn cards(cluster: &ClusterStatusBody) -> Vec<String> {
        let topology = Topology::new(Texts::for_language(Language::English), cluster, &ClosedVenues::new());
        let describe = |node: &NodeView| {
            let mut parts = vec![format!("{} {}", node.name, node.state)];
            parts.extend(node.handovers.clone());
            for group in &node.groups {
                parts.push(group.heading.clone());
                parts.extend(group.visible.iter().map(|venue| venue.name.clone()));
                parts.extend(
                    group.replicas.iter().map(|replica| format!("{} {}", replica.node, replica.state)),
                );
            }
            parts.join(" | ")
        };
        topology.regions.iter().flat_map(|region| &region.nodes).map(describe).collect()
    }

    #[test]
    fn venues_follow_a_failover_and_a_dead_node_is_never_in_sync() {
        let mut cluster = cluster();
        assert_eq!(cards(&cluster)[0], "york alive | Home of 1 venue | Fox | rome in sync");
        cluster.nodes[0].liveness = "down".to_owned();
        assert_eq!(cards(&cluster)[0], "york down | No leader: 1 venue is not selling | Fox | rome in sync");
        cluster.groups[0].home = Some("n2".to_owned());
        assert_eq!(
            cards(&cluster),
            [
                "york down | Its venue is at rome for now.",
                "foyer alive | Home of 1 venue | Roxy | york down | rome in sync",
                "rome alive | Took over 1 venue from york | Fox | york down",
            ]
        );
    }

    #[test]
    fn an_offline_box_office_keeps_its_venues_until_it_is_removed() {
        let mut cluster = cluster();
        cluster.nodes[2].liveness = "down".to_owned();
        assert!(
            cards(&cluster)[1]
                .starts_with("foyer offline | Box office only: no online sales for 1 venue | Roxy")
        );
        cluster.nodes.pop();
        let topology = Topology::new(Texts::for_language(Language::English), &cluster, &ClosedVenues::new());
        assert_eq!(topology.stranded[0].heading, "No leader: 1 venue is not selling");
    }
}
