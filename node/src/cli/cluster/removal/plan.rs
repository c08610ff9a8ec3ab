//! Works out the steps of a node's removal from the cluster status. Planning again after an interruption yields the
//! remaining steps.

use marquee_api::operations::status_types::PlanStepBody;
use marquee_services::operations::status_types::{ClusterStatusBody, GroupStatusBody, NodeStatusBody};

/// One step. Venues, nodes and groups are given by id.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Step {
    Drain,
    CancelMove { venue: String, source: String },
    MoveVenue { venue: String, to: String },
    Promote { venue: String },
    SetReplicas { group: String, nodes: Vec<String> },
    Remove,
    WriteOff { group: String },
    Retire { group: String },
}

pub(super) struct RemovalPlan {
    pub(super) node: String,
    pub(super) is_running: bool,
    pub(super) steps: Vec<Step>,
    /// Whether the node may have sales that no other node has.
    pub(super) risks_loss: bool,
}

impl RemovalPlan {
    /// Plans the removal of the node with this id, which may already be removed. An error names the next command.
    pub(super) fn new(cluster: &ClusterStatusBody, node: &str) -> Result<Self, String> {
        check_quorums(cluster)?;
        let member = cluster.nodes.iter().find(|member| member.id == node);
        let mut plan = Self {
            node: node.to_owned(),
            is_running: member.is_some_and(is_running),
            steps: Vec::new(),
            risks_loss: false,
        };
        if plan.is_running {
            plan.check_others_can_continue(cluster)?;
            plan.steps.push(Step::Drain);
        }
        let solo_groups = || cluster.groups.iter().filter(|group| is_solo_group_of(group, node));
        for group in solo_groups() {
            if !plan.is_running && group.venues > 0 {
                check_has_standby(cluster, group)?;
            }
            plan.add_venue_steps(cluster, &group.id)?;
        }
        if member.is_some() {
            for group in cluster.groups.iter().filter(|group| has_replica(group, node)) {
                plan.add_replica_step(cluster, group)?;
            }
            plan.steps.push(Step::Remove);
        }
        plan.steps.extend(solo_groups().map(|group| Step::WriteOff { group: group.id.clone() }));
        let founded = cluster.groups.iter().find(|group| is_founded_by(group, node));
        if let Some(group) = founded.filter(|group| group.kind == "shared" && group.id != "g1") {
            plan.steps.push(Step::Retire { group: group.id.clone() });
        }
        Ok(plan)
    }

    pub(super) fn describe(&self, step: &Step, cluster: &ClusterStatusBody) -> PlanStepBody {
        let node = &self.node;
        let name = |id: &String| {
            let venue = cluster.venues.iter().find(|venue| venue.id == *id);
            format!("{:?}", venue.map_or(id, |venue| &venue.name))
        };
        let (kind, words) = match step {
            Step::Drain => ("drain", format!("Drain {node}.")),
            Step::CancelMove { venue, source } => {
                ("cancel-move", format!("Cancel the move of {} from {source}.", name(venue)))
            }
            Step::MoveVenue { venue, to } => ("move-venue", format!("Move {} to {to}.", name(venue))),
            Step::Promote { venue } => {
                ("promote", format!("Take over {} from a standby, and pause its online sales.", name(venue)))
            }
            Step::SetReplicas { group, nodes } => {
                ("set-replicas", format!("Set the replicas of {group} to {}.", nodes.join(", ")))
            }
            Step::Remove => ("remove", format!("Remove {node} permanently.")),
            Step::WriteOff { group } => ("retire-group", format!("Retire {group}.")),
            Step::Retire { group } => (
                "retire-group",
                format!("Move the accounts and venues of {group} to other groups, and retire it."),
            ),
        };
        PlanStepBody { kind: kind.to_owned(), words, ..PlanStepBody::default() }
    }

    /// The status does not list branches, so every box office gets this warning.
    pub(super) fn branch_warning(&self) -> Option<PlanStepBody> {
        self.steps.iter().any(|step| matches!(step, Step::WriteOff { .. })).then(|| PlanStepBody {
            kind: "branch-allotments".to_owned(),
            words: format!(
                "If {} hosts a branch, its allotted seats stay off sale until the venue recalls them.",
                self.node
            ),
            ..PlanStepBody::default()
        })
    }

    /// Returns the commands that give a box office's venues to a new machine.
    pub(super) fn replacement_advice(&self) -> Option<String> {
        let mut venues = Vec::new();
        for step in &self.steps {
            if let Step::Promote { venue } | Step::MoveVenue { venue, .. } = step {
                venues.push(venue.as_str());
            }
        }
        (!venues.is_empty()).then(|| {
            format!(
                "\nTo replace the box office, run `marquee cluster token --box-office`, join and start the new \
                 machine, and run `marquee cluster move {} --to NODE`. For a venue that was assigned, run the \
                 command that `marquee cluster status` prints instead.\n",
                venues.join(" ")
            )
        })
    }

    fn check_others_can_continue(&self, cluster: &ClusterStatusBody) -> Result<(), String> {
        let node = &self.node;
        let (_group, successor) = self.successor(cluster)?;
        if cluster.answered_by == *node {
            return Err(format!(
                "{node} cannot remove itself. On the machine of {}, run `marquee cluster remove {node} --config FILE`",
                successor.name
            ));
        }
        for group in cluster.groups.iter().filter(|group| has_replica(group, node)) {
            if has_finding(cluster, "one-loss-away", group)
                && let Some(down) = stopped_nodes(cluster, group).next()
            {
                return Err(format!(
                    "{} needs {node} for its quorum while {down} is down. Start {down}, or first run \
                     `marquee cluster remove {down}`",
                    group.id
                ));
            }
        }
        Ok(())
    }

    /// Adds the steps that leave a solo group without venues.
    fn add_venue_steps(&mut self, cluster: &ClusterStatusBody, group: &str) -> Result<(), String> {
        if let Some(takeover) = cluster.takeovers.iter().find(|takeover| takeover.from == group) {
            if self.is_running {
                return Err(format!(
                    "{} has sales that are not merged yet. First run `marquee cluster conflicts {}`",
                    self.node, takeover.venue
                ));
            }
            self.risks_loss = true;
        }
        for placement in &cluster.venues {
            let venue = placement.id.clone();
            if placement.moving_to.as_deref() == Some(group) {
                self.steps.push(Step::CancelMove { venue, source: placement.group.clone() });
            } else if placement.group == group && self.is_running {
                let (successor, _node) = self.successor(cluster)?;
                let to = placement.moving_to.as_ref().unwrap_or(&successor.id).clone();
                self.steps.push(Step::MoveVenue { venue, to });
            } else if placement.group == group {
                self.steps.push(Step::Promote { venue });
                self.risks_loss = true;
            }
        }
        Ok(())
    }

    /// Changes the replicas of a group that cannot replace the node after its removal.
    fn add_replica_step(
        &mut self,
        cluster: &ClusterStatusBody,
        group: &GroupStatusBody,
    ) -> Result<(), String> {
        let is_own = is_solo_group_of(group, &self.node);
        let others =
            group.replicas.iter().filter(|replica| replica.node != self.node && replica.role != "leaving");
        let mut nodes: Vec<String> = others.map(|replica| replica.node.clone()).collect();
        let is_needed = if group.kind == "solo" { is_own && nodes.is_empty() } else { nodes.len() < 2 };
        if !is_needed {
            return Ok(());
        }
        if nodes.is_empty() {
            nodes.push(self.successor(cluster)?.1.id.clone());
        }
        if is_own {
            nodes.insert(0, self.node.clone());
        }
        self.steps.push(Step::SetReplicas { group: group.id.clone(), nodes });
        Ok(())
    }

    /// Returns the shared group and the node that take over, preferably in the same region.
    fn successor<'c>(
        &self,
        cluster: &'c ClusterStatusBody,
    ) -> Result<(&'c GroupStatusBody, &'c NodeStatusBody), String> {
        let region = cluster.nodes.iter().find(|node| node.id == self.node).map(|node| &node.region);
        let candidates = cluster.groups.iter().filter(|group| group.kind == "shared").filter_map(|group| {
            let node = cluster.nodes.iter().find(|node| node.id == group.preferred)?;
            (node.id != self.node && node.status == "active" && is_running(node)).then_some((group, node))
        });
        let best = candidates.min_by_key(|(group, node)| {
            (Some(&node.region) != region, !is_founded_by(group, &node.id), group.venues)
        });
        best.ok_or_else(|| {
            format!(
                "no active full node can take over from {}. To add one, run `marquee cluster token`",
                self.node
            )
        })
    }
}

pub(super) fn has_replica(group: &GroupStatusBody, node: &str) -> bool {
    group.replicas.iter().any(|replica| replica.node == node)
}

fn is_solo_group_of(group: &GroupStatusBody, node: &str) -> bool {
    group.kind == "solo" && group.preferred == node
}

fn is_founded_by(group: &GroupStatusBody, node: &str) -> bool {
    group.id.strip_prefix('g') == node.strip_prefix('n')
}

fn is_running(node: &NodeStatusBody) -> bool {
    matches!(node.liveness.as_str(), "alive" | "suspect")
}

fn has_finding(cluster: &ClusterStatusBody, code: &str, group: &GroupStatusBody) -> bool {
    cluster.findings.iter().any(|finding| finding.code == code && finding.group.as_ref() == Some(&group.id))
}

fn stopped_nodes<'c>(
    cluster: &'c ClusterStatusBody,
    group: &'c GroupStatusBody,
) -> impl Iterator<Item = &'c str> {
    let stopped = cluster.nodes.iter().filter(move |node| !is_running(node) && has_replica(group, &node.id));
    stopped.map(|node| node.id.as_str())
}

/// Fails unless a running node can take over the venues of a stopped box office's `group`.
fn check_has_standby(cluster: &ClusterStatusBody, group: &GroupStatusBody) -> Result<(), String> {
    if cluster.nodes.iter().any(|node| is_running(node) && has_replica(group, &node.id)) {
        return Ok(());
    }
    let stopped: Vec<&str> = stopped_nodes(cluster, group).collect();
    let start = if stopped.is_empty() {
        String::new()
    } else {
        format!(" If you can, start {}.", stopped.join(" or "))
    };
    Err(format!(
        "no running node has a copy of the venues of {office}.{start} If only a backup has them, restore the cluster \
         with `marquee restore`. To give up these venues and all their orders, run \
         `marquee cluster write-off {id} --accept-loss`, and then `marquee cluster remove {office} --yes`",
        office = group.preferred,
        id = group.id
    ))
}

fn check_quorums(cluster: &ClusterStatusBody) -> Result<(), String> {
    let Some(group) = cluster.groups.iter().find(|group| has_finding(cluster, "no-quorum", group)) else {
        return Ok(());
    };
    // A recovery must name every voter that does not respond.
    let shared = cluster.groups.iter().filter(|group| group.kind == "shared");
    let mut lost: Vec<&str> = shared.flat_map(|group| stopped_nodes(cluster, group)).collect();
    lost.sort_unstable();
    lost.dedup();
    if lost.is_empty() {
        return Err(format!(
            "{} has no quorum, although its nodes run. See `marquee cluster status`",
            group.id
        ));
    }
    Err(format!(
        "{} has no quorum. Start the nodes that are down, which loses no data. If they are permanently lost, run \
         `marquee cluster recover --config FILE --lost {}` on a surviving full node",
        group.id,
        lost.join(" ")
    ))
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    /// Returns two full nodes, and the box office `n3` with one venue.
    fn cluster(down: &str, findings: &Value) -> ClusterStatusBody {
        let node = |id: &str| json!({"id": id, "status": "active", "liveness": if id == down { "down" } else { "alive" }});
        let group = |id: &str, kind: &str, first: &str, second: &str| json!({"id": id, "kind": kind, "preferred": first, "replicas": [{"node": first}, {"node": second}]});
        let groups = [
            group("g1", "shared", "n1", "n2"),
            group("g2", "shared", "n2", "n1"),
            group("g3", "solo", "n3", "n1"),
        ];
        let status = json!({
            "answered_by": "n1", "nodes": [node("n1"), node("n2"), node("n3")], "groups": groups,
            "venues": [{"id": "v", "group": "g3"}], "findings": findings,
        });
        serde_json::from_value(status).unwrap()
    }

    #[test]
    fn only_a_lost_box_office_risks_data() {
        for (down, node, expected, risks_loss) in [
            ("", "n2", "drain set-replicas set-replicas remove retire-group", false),
            ("", "n3", "drain move-venue remove retire-group", false),
            ("n3", "n3", "promote remove retire-group", true),
        ] {
            let cluster = cluster(down, &json!([]));
            let plan = RemovalPlan::new(&cluster, node).unwrap();
            let kinds: Vec<_> = plan.steps.iter().map(|step| plan.describe(step, &cluster).kind).collect();
            assert_eq!(kinds.join(" "), expected);
            assert_eq!(plan.risks_loss, risks_loss);
        }
    }

    #[test]
    fn a_refusal_names_the_next_command() {
        let stopped = cluster("n2", &json!([{"code": "no-quorum", "group": "g1"}]));
        assert!(RemovalPlan::new(&stopped, "n2").is_err_and(|advice| advice.contains("--lost n2`")));
        let mut unreplicated = cluster("n3", &json!([]));
        unreplicated.groups[2].replicas.pop();
        unreplicated.groups[2].venues = 1;
        assert!(RemovalPlan::new(&unreplicated, "n3").is_err_and(|advice| advice.contains("write-off g3")));
        let healthy = cluster("", &json!([]));
        assert!(
            RemovalPlan::new(&healthy, "n1").is_err_and(|advice| advice.contains("cannot remove itself"))
        );
    }
}
