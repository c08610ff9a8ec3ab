//! Reduces the findings to their causes, for people. Scripts get all findings from the API.

use std::collections::BTreeSet;

use super::health_checks::new_finding;
use super::status_types::{ClusterStatusBody, GroupStatusBody, HealthFinding};

impl ClusterStatusBody {
    /// Returns the findings and notices that do not follow from another one, the most severe first. All groups that
    /// have lost their quorum share one finding.
    #[must_use]
    pub fn causes(&self) -> Vec<HealthFinding> {
        let lost_quorum = self.lost_quorum();
        let is_merged = |finding: &HealthFinding| lost_quorum.is_some() && finding.code == "no-quorum";
        let others =
            self.all_findings().filter(|finding| !is_merged(finding) && !self.is_consequence(finding));
        lost_quorum.iter().chain(others).cloned().collect()
    }

    pub(super) fn all_findings(&self) -> impl Iterator<Item = &HealthFinding> {
        self.findings.iter().chain(&self.notices)
    }

    pub(super) fn has_finding(&self, code: &str) -> bool {
        self.all_findings().any(|finding| finding.code == code)
    }

    fn group_has(&self, group: &GroupStatusBody, code: &str) -> bool {
        self.findings.iter().any(|finding| finding.code == code && finding.group.as_ref() == Some(&group.id))
    }

    fn groups_without_quorum(&self) -> impl Iterator<Item = &GroupStatusBody> {
        self.groups.iter().filter(|group| self.group_has(group, "no-quorum"))
    }

    /// Returns the nodes that are down and have a replica of a group without a quorum.
    fn missing_voters(&self) -> BTreeSet<&str> {
        let replicas = self.groups_without_quorum().flat_map(|group| &group.replicas);
        replicas.map(|replica| replica.node.as_str()).filter(|node| self.is_down(node)).collect()
    }

    /// Returns `None` unless nodes that are down have cost a group its quorum.
    fn lost_quorum(&self) -> Option<HealthFinding> {
        let missing = self.missing_voters();
        let nodes = self.nodes.iter().filter(|node| missing.contains(node.id.as_str()));
        let nodes: Vec<String> = nodes.map(|node| format!("{} ({})", node.id, node.name)).collect();
        let groups: Vec<&str> = self.groups_without_quorum().map(|group| group.id.as_str()).collect();
        let losses = self.findings.iter().filter(|finding| finding.code == "no-quorum");
        let since = losses.filter_map(|finding| finding.since.clone()).min();
        (!nodes.is_empty()).then(|| {
            let nodes = nodes.join(", ");
            let groups = groups.join(", ");
            let named = [("nodes", nodes.as_str()), ("groups", &groups)];
            HealthFinding { since, ..new_finding("no-quorum", "finding-quorum-lost", &named) }
        })
    }

    fn is_consequence(&self, finding: &HealthFinding) -> bool {
        let node = finding.node.as_deref().unwrap_or_default();
        let node_has =
            |code: &str| self.all_findings().any(|other| other.code == code && other.node == finding.node);
        let group = self.groups.iter().find(|group| finding.group.as_ref() == Some(&group.id));
        let is_group_lost = group.is_some_and(|group| {
            ["no-quorum", "solo-away", "removal-unfinished"].iter().any(|code| self.group_has(group, code))
                || (group.kind == "solo" && self.is_down(&group.preferred))
        });
        match finding.code.as_str() {
            "node-down" => node_has("solo-away") || self.missing_voters().contains(node),
            "solo-away" => node_has("box-office-offline"),
            // A node without a quorum may be the one that is cut off.
            "box-office-offline" | "box-office-not-open" => self.lost_quorum().is_some(),
            "no-home" | "too-few-replicas" | "replica-lags" => is_group_lost,
            "home-silent" | "news-old" => {
                is_group_lost
                    || group.and_then(|group| group.home.as_deref()).is_some_and(|id| self.is_down(id))
            }
            // An absent box office raises no alert for days, so it must not hide this risk.
            "one-loss-away" => group.is_some_and(|group| {
                group
                    .replicas
                    .iter()
                    .any(|replica| self.is_down(&replica.node) && !self.is_box_office(&replica.node))
            }),
            // Workers write to other groups too.
            "worker-failing" | "repair-blocked" => is_group_lost || self.has_finding("no-quorum"),
            "email-delayed" => node_has("email-down"),
            "disk-filling" => node_has("disk-low"),
            "archive-none" => self.has_finding("archive-missing"),
            "alerts-off" => self.has_finding("email-missing"),
            _other => false,
        }
    }
}

#[cfg(test)]
pub(super) mod tests {
    use super::super::health_checks::run_health_checks;
    use super::super::health_checks::tests::{count_voters, healthy_cluster};
    use super::super::status_types::{FeedPositionBody, NodeStatusBody};
    use super::*;

    /// Returns the status of the full nodes n1 to n3 with two groups, and of the box office n4.
    pub(crate) fn status_without(down: &[&str]) -> ClusterStatusBody {
        let mut cluster = healthy_cluster();
        let office = NodeStatusBody { id: "n4".to_owned(), confined: true, ..cluster.nodes[0].clone() };
        cluster.nodes.push(office);
        let shared = cluster.groups[0].clone();
        let mut solo = GroupStatusBody { id: "g4".to_owned(), kind: "solo".to_owned(), ..shared.clone() };
        solo.preferred = "n4".to_owned();
        solo.home = Some("n4".to_owned());
        solo.replicas[0].node = "n4".to_owned();
        cluster.groups.extend([GroupStatusBody { id: "g3".to_owned(), ..shared }, solo]);
        for node in cluster.nodes.iter_mut().filter(|node| down.contains(&node.id.as_str())) {
            node.liveness = "down".to_owned();
        }
        for group in &mut cluster.groups {
            if down.contains(&group.home.as_deref().unwrap()) {
                group.reported_by = "replica".to_owned();
                group.feed = Some(FeedPositionBody::default());
            }
        }
        let shared = cluster.groups.iter().filter(|group| group.kind != "solo");
        let voters = shared.map(|group| (group.id.clone(), count_voters(&cluster, group))).collect();
        cluster.findings = run_health_checks(&cluster, &voters, 0);
        cluster
    }

    #[test]
    fn each_cause_is_listed_once() {
        let cases: [(&[&str], usize, &[&str]); 6] = [
            (&[], 0, &[]),
            (&["n3"], 3, &["node-down"]),
            (&["n2"], 7, &["node-down"]),
            (&["n4"], 4, &["solo-away"]),
            (&["n2", "n3"], 8, &["no-quorum"]),
            (&["n2", "n3", "n4"], 12, &["no-quorum", "solo-away"]),
        ];
        for (down, findings, expected) in cases {
            let cluster = status_without(down);
            let codes: Vec<String> = cluster.causes().into_iter().map(|cause| cause.code).collect();
            assert_eq!(codes, expected, "{down:?}");
            assert_eq!(cluster.findings.len(), findings, "{down:?}");
        }
    }

    #[test]
    fn a_lost_quorum_names_its_nodes_and_groups_and_advises_recovery() {
        let cause = status_without(&["n2", "n3"]).causes().remove(0);
        assert!(
            cause.words.contains("n2 (node-n2), n3 (node-n3)") && cause.words.contains("g2, g3"),
            "{cause:?}"
        );
        assert!(cause.action.contains("marquee cluster recover"), "{cause:?}");
    }
}
