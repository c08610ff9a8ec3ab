//! Tests plans through the text that operators see.

use marquee_state::directory::{ForcedTakeover, NodeDescription, Placement, PlacementRule};

use super::*;
use crate::placement::rules::RuleViolation;

/// Builds a view. Nodes are given as `region` or `region:draining`, and groups as node ids with the preferred
/// leader first.
pub(super) fn build_view(nodes: &[&str], groups: &[&[u64]]) -> DirectoryView {
    let mut view = DirectoryView::default();
    for (id, text) in (1..).map(NodeId).zip(nodes) {
        let (region, status) = text.split_once(':').unwrap_or((text, "active"));
        let status = match status {
            "draining" => NodeStatus::Draining,
            "removed" => NodeStatus::Removed,
            _ => NodeStatus::Active,
        };
        let facts = NodeDescription {
            name: format!("{region}-{}", id.0),
            region: region.to_owned(),
            zone: "a".to_owned(),
            location: None,
            http: String::new(),
            quic: "127.0.0.1:7400".parse().unwrap(),
        };
        view = view.with_change(&Change::Node(Arc::new(NodeRecord {
            id,
            facts,
            status,
            joined_ms: 0,
            founds: None,
        })));
    }
    for (id, replicas) in (1..).map(GroupId).zip(groups) {
        let replicas: Vec<_> = replicas.iter().copied().map(NodeId).collect();
        let group = GroupRecord { id, kind: GroupKind::Shared, preferred: replicas[0], replicas };
        view = view.with_change(&Change::Group(Arc::new(group)));
    }
    view
}

/// Renders a plan: its steps, then its warnings prefixed with `!`.
fn render_plan(
    view: &DirectoryView,
    homes: &[u64],
    alive: &[u64],
    decide: impl FnOnce(&ClusterPlanner<'_>) -> Result<Plan, PlanError>,
) -> Vec<String> {
    let homes = (1..).map(GroupId).zip(homes.iter().copied().map(NodeId)).collect();
    let alive = alive.iter().copied().map(NodeId).collect();
    let situation = ClusterPlanner { view, homes: &homes, alive: &alive, replicas_wanted: 3 };
    match decide(&situation) {
        Ok(plan) => {
            let steps = plan.steps.iter().map(|step| step.describe(view));
            steps.chain(plan.warnings.iter().map(|warning| format!("! {}", warning.describe(view)))).collect()
        }
        Err(objection) => vec![format!("refused: {objection}")],
    }
}

const NODE_REGIONS: [&str; 4] = ["us", "eu", "ap", "us"];

fn with_rule(view: &DirectoryView, region: &str, rule: PlacementRule) -> DirectoryView {
    view.with_change(&Change::Rules(Arc::new(view.placement_rules().with_rule(region, Some(rule)))))
}

#[test]
fn replicas_converge_to_a_rule_without_losing_a_copy() {
    let view = build_view(&["eu", "eu", "eu", "us", "ap"], &[&[1, 4, 5], &[2, 1, 3], &[3]]);
    let choose = |view: &DirectoryView, group: u64, down: &[u64]| {
        let is_alive = |node: NodeId| !down.contains(&node.0);
        let replicas = rebalance_replicas(&view.groups()[&GroupId(group)], view, 3, &is_alive);
        replicas.unwrap_or_default().iter().map(|node| node.0).collect::<Vec<_>>()
    };
    assert!(choose(&view, 1, &[]).is_empty() && choose(&view, 2, &[]).is_empty(), "no rule, no change");

    let local = with_rule(&view, "eu", PlacementRule::Local);
    assert_eq!(choose(&local, 1, &[]), [1, 2, 3]);
    assert_eq!(choose(&local, 1, &[2]), [1, 3, 5], "a replica stays until a live node can replace it");
    assert_eq!(choose(&local, 3, &[]), [3, 2, 1]);
    assert!(choose(&local, 3, &[1, 2]).is_empty(), "no replica is added outside the region");

    let spread = with_rule(&view, "eu", PlacementRule::Spread);
    assert_eq!(choose(&spread, 2, &[]), [2, 4, 5]);
    assert!(choose(&spread, 1, &[]).is_empty() && choose(&spread, 2, &[4, 5]).is_empty());
}

#[test]
fn rule_that_cannot_be_met_is_reported() {
    let view = build_view(&["eu", "eu", "us"], &[&[1, 2, 3], &[2]]);
    let homes = BTreeMap::new();
    let alive = BTreeSet::from([1, 2, 3].map(NodeId));
    let planner = ClusterPlanner { view: &view, homes: &homes, alive: &alive, replicas_wanted: 3 };
    assert_eq!(
        planner.set_placement_rule("eu", Some(PlacementRule::Local)).1,
        [(GroupId(1), RuleViolation::ReplicaOutside(NodeId(3))), (GroupId(2), RuleViolation::TooFewNodes)]
    );
    assert_eq!(
        planner.set_placement_rule("eu", Some(PlacementRule::Spread)).1,
        [1, 2].map(|group| (GroupId(group), RuleViolation::DependsOnOneRegion))
    );
    assert!(planner.set_placement_rule("eu", None).1.is_empty());
}

#[test]
fn local_rule_keeps_replicas_and_venues_in_the_region() {
    let view = build_view(&["eu", "eu", "us"], &[&[1], &[2], &[3]]);
    let view = with_rule(&view, "eu", PlacementRule::Local)
        .with_change(&Change::Placement(Placement::initial(7, GroupId(1))));
    let homes = BTreeMap::new();
    let alive = BTreeSet::from([1, 2, 3].map(NodeId));
    let planner = ClusterPlanner { view: &view, homes: &homes, alive: &alive, replicas_wanted: 3 };
    assert!(planner.move_venue(7, GroupId(2)).is_ok());
    assert!(matches!(planner.move_venue(7, GroupId(3)), Err(PlanError::LeavesRegion { .. })));
    let set = |group, nodes: [u64; 2]| planner.set_replicas(GroupId(group), &nodes.map(NodeId));
    assert!(set(1, [1, 2]).is_ok() && set(3, [3, 1]).is_ok());
    assert!(matches!(set(1, [1, 3]), Err(PlanError::BreaksRule { .. })));
}

#[test]
fn drain_moves_leadership_to_the_next_live_replica() {
    let view = build_view(&NODE_REGIONS, &[&[1, 2, 3], &[2, 3, 1], &[3], &[4, 2, 1]]);
    assert_eq!(
        render_plan(&view, &[1, 2, 3, 4], &[1, 2, 3, 4], |now| now.drain(NodeId(2))),
        [
            "n2 (eu-2) gets no new leader roles or replicas.",
            "Leadership of g2 moves from n2 (eu-2) to n3 (ap-3)."
        ]
    );
    assert_eq!(
        render_plan(&view, &[1, 2, 3, 4], &[1, 2, 4], |now| now.drain(NodeId(2)))[1],
        "Leadership of g2 moves from n2 (eu-2) to n1 (us-1).",
        "n3 is down"
    );
    assert_eq!(
        render_plan(&view, &[1, 2, 3, 4], &[1, 2, 3, 4], |now| now.drain(NodeId(3)))[1],
        "! g3 stays on n3 (ap-3): no other replica can become its leader."
    );
}

#[test]
fn a_group_needs_a_node_if_its_other_live_replicas_are_no_majority() {
    let view = build_view(&NODE_REGIONS, &[&[1, 2, 3], &[2, 3, 4], &[1, 3, 4]]);
    let needing_n2 = |alive: &[u64]| {
        let alive = alive.iter().copied().map(NodeId).collect();
        let homes = BTreeMap::new();
        ClusterPlanner { view: &view, homes: &homes, alive: &alive, replicas_wanted: 3 }
            .groups_that_need(NodeId(2))
    };
    assert_eq!(needing_n2(&[1, 2, 3, 4]), []);
    assert_eq!(needing_n2(&[2, 3, 4]), [GroupId(1)]);
}

#[test]
fn unsafe_drain_and_removal_are_rejected() {
    let two = build_view(&["us", "eu:draining", "ap:removed"], &[&[1, 2], &[2]]);
    let check = |node, expected: &str, force| {
        let decide = |now: &ClusterPlanner<'_>| match force {
            None => now.drain(NodeId(node)),
            Some(force) => now.remove(NodeId(node), force),
        };
        assert_eq!(render_plan(&two, &[1, 2], &[1, 2], decide), [format!("refused: {expected}")]);
    };
    check(1, "n1 is the only active node; add another node, or rejoin a drained one", None);
    check(3, "n3 was permanently removed; it can only join again as a new node", None);
    check(9, "there is no such node", None);
    check(2, "n2 has the only replica of g2; add other replicas first", Some(true));
    check(1, "n1 is alive; drain and stop it first, or retry with force=true", Some(false));
    let lone = build_view(&["us"], &[&[1]]);
    let last = render_plan(&lone, &[1], &[1], |now| now.remove(NodeId(1), true));
    assert!(last[0].starts_with("refused: n1 is the only active node"), "{last:?}");
}

#[test]
fn redundant_command_changes_nothing() {
    let view = build_view(&["us", "eu:draining"], &[&[1, 2]]);
    for decide in [
        (|now| now.drain(NodeId(2))) as fn(&ClusterPlanner<'_>) -> Result<Plan, PlanError>,
        |now| now.rejoin(NodeId(1)),
        |now| now.set_replicas(GroupId(1), &[NodeId(1), NodeId(2)]),
    ] {
        assert_eq!(
            render_plan(&view, &[1], &[1, 2], decide),
            ["! Already in the requested state; nothing changes."]
        );
    }
}

#[test]
fn reconcile_copies_the_state_of_the_chosen_replica() {
    let view = build_view(&NODE_REGIONS, &[&[1, 2, 3]]);
    let reported =
        |right| render_plan(&view, &[], &[1, 2, 4], |now| now.reconcile(GroupId(1), NodeId(right)));
    let words = reported(2);
    assert!(words[0].starts_with("n1 (us-1) copies the state of g1 from n2 (eu-2), if"), "{words:?}");
    assert_eq!(words[1..], ["! n3 (ap-3) is unreachable: it will compare its state of g1 when it returns."]);
    assert_eq!(reported(4), ["refused: n4 has no replica of g1"]);
}

#[test]
fn rejoined_node_gets_leadership_back() {
    let view = build_view(&["us", "eu:draining", "ap"], &[&[1, 2, 3], &[2, 3, 1]]);
    let expected = ["n2 (eu-2) becomes active again.", "Leadership of g2 moves from n3 (ap-3) to n2 (eu-2)."];
    assert_eq!(render_plan(&view, &[1, 3], &[1, 2, 3], |now| now.rejoin(NodeId(2))), expected);
    let away = render_plan(&view, &[1, 3], &[1, 3], |now| now.rejoin(NodeId(2)));
    assert_eq!(away[2], "! g2 waits until n2 (eu-2) is reachable.");
}

#[test]
fn removed_node_is_replaced_by_the_least_loaded_one() {
    let view = build_view(&NODE_REGIONS, &[&[1, 2, 3], &[2, 3, 1], &[3, 1, 2], &[4, 2, 3]]);
    assert_eq!(
        render_plan(&view, &[1, 2, 1, 4], &[1, 2, 4], |now| now.remove(NodeId(3), false)),
        [
            "n3 (ap-3) is permanently removed; its id is never reused.",
            "n4 (us-4) gets a replica of g1.",
            "The replica of g1 on n3 (ap-3) is removed.",
            "n4 (us-4) gets a replica of g2.",
            "The replica of g2 on n3 (ap-3) is removed.",
            "n4 (us-4) gets a replica of g3.",
            "The replica of g3 on n3 (ap-3) is removed.",
            "n1 (us-1) gets a replica of g4.",
            "The replica of g4 on n3 (ap-3) is removed.",
        ]
    );
    let three = build_view(&["us", "eu", "ap"], &[&[1, 2, 3]]);
    assert_eq!(
        render_plan(&three, &[1], &[1, 2], |now| now.remove(NodeId(3), false))[2..],
        [
            "! g1 will have 2 of 3 replicas; the cluster adds more as nodes become available.",
            "! g1 will have 2 replicas, which tolerate no failures, the same as 1.",
        ]
    );
    let silent = render_plan(&three, &[1], &[1], |now| now.remove(NodeId(3), false));
    assert!(silent.iter().any(|words| words.starts_with("! g1 has lost its quorum (1 of 3")), "{silent:?}");
}

#[test]
fn venue_move_checks_venue_and_groups() {
    let mut view = build_view(&["us", "eu"], &[&[1], &[2], &[2, 1]]);
    for (venue, moving_to) in [(7, None), (8, Some(GroupId(2)))] {
        let placement = Placement { moving_to, ..Placement::initial(venue, GroupId(1)) };
        view = view.with_change(&Change::Placement(placement));
    }
    let from = GroupId(2);
    let by = NodeId(1);
    let seizure = ForcedTakeover { from, by, epoch: 1, base: None, is_overtaking: false };
    let taken = Placement { epoch: 1, seizure: Some(seizure), ..Placement::initial(10, GroupId(1)) };
    view = view.with_change(&Change::Placement(taken));
    let reported = |venue, to| render_plan(&view, &[1, 2], &[1, 2], |now| now.move_venue(venue, GroupId(to)));
    let moves =
        |venue: u32, to: u64| format!("Venue {venue} moves from g1 to g{to}; sales pause for the handover.");
    assert_eq!(reported(7, 2), [moves(7, 2)]);
    assert_eq!(reported(8, 2), [moves(8, 2)], "the move in progress continues");
    assert_eq!(reported(7, 1), ["! Already in the requested state; nothing changes."]);
    assert_eq!(reported(7, 3)[1], "! g3 has no leader: the change starts once it has one.");
    assert_eq!(reported(8, 3), ["refused: the venue is already moving to g2"]);
    assert_eq!(reported(9, 2), ["refused: there is no such venue"]);
    let conflict = "refused: venue 10 still has unresolved order conflicts from its last takeover";
    assert_eq!(reported(10, 2), [conflict], "the venue was taken over from g2");
    assert_eq!(reported(7, 9), ["refused: there is no such group"]);
}

#[test]
fn replicas_are_copied_before_others_are_dropped() {
    let view = build_view(&NODE_REGIONS, &[&[1, 2, 3]]);
    let set = |nodes: &[u64], alive: &[u64]| {
        let nodes: Vec<_> = nodes.iter().copied().map(NodeId).collect();
        render_plan(&view, &[1], alive, |now| now.set_replicas(GroupId(1), &nodes))
    };
    assert_eq!(
        set(&[2, 3, 4], &[1, 2, 3, 4]),
        [
            "n4 (us-4) gets a replica of g1.",
            "Leadership of g1 moves from n1 (us-1) to n2 (eu-2).",
            "The replica of g1 on n1 (us-1) is removed.",
        ]
    );
    assert_eq!(set(&[1, 4, 2], &[1, 2, 3])[2], "! g1 waits until n4 (us-4) is reachable.");
    assert!(set(&[1, 4], &[1, 2, 3, 4]).iter().any(|words| words.contains("will be in us:")));
    assert_eq!(set(&[], &[1]), ["refused: a group needs 1 to 7 replicas, each on a different node"]);
    assert_eq!(set(&[1, 1], &[1]), ["refused: a group needs 1 to 7 replicas, each on a different node"]);
    assert_eq!(set(&[9], &[1]), ["refused: there is no such node"]);
}

/// Builds a view in which node 3 is a box office that owns venue 7, with replicas on nodes 1 and 2.
fn box_office_view() -> DirectoryView {
    let mut view = build_view(&NODE_REGIONS, &[&[1, 2, 4], &[2, 1, 4]]);
    let replicas = [3, 1, 2].map(NodeId).to_vec();
    let solo = GroupRecord { id: GroupId(3), kind: GroupKind::Solo, preferred: NodeId(3), replicas };
    view = view.with_change(&Change::Group(Arc::new(solo)));
    view.with_change(&Change::Placement(Placement::initial(7, GroupId(3))))
}

#[test]
fn solo_group_keeps_its_leader() {
    let view = box_office_view();
    assert_eq!(
        render_plan(&view, &[1, 2, 3], &[1, 2, 3, 4], |now| now.drain(NodeId(3)))[1],
        "! g3 is a solo group and stays on n3 (ap-3): move its venues first, or their sales stop while \
         the node is down."
    );
    let set = render_plan(&view, &[1, 2, 3], &[1, 2, 3], |now| {
        now.set_replicas(GroupId(3), &[NodeId(1), NodeId(3)])
    });
    assert_eq!(set, ["refused: g3 is a solo group: its leader n3 must be listed first"]);
    let removed = render_plan(&view, &[1, 2], &[1, 2, 4], |now| now.remove(NodeId(3), false));
    assert!(removed[1].starts_with("! g3 is a solo group: its venues cannot sell until"), "{removed:?}");
}

#[test]
fn takeover_uses_the_newest_replica_and_requires_a_down_leader() {
    let view = box_office_view();
    let promote = |view: &DirectoryView, alive: &[u64], wanted: Option<u64>, copies: &[(u64, u64)]| {
        let copies = copies.iter().map(|(node, index)| {
            (NodeId(*node), ReplicaPosition { index: *index, at_ms: 1_764_000_000_000 })
        });
        let copies = copies.collect();
        render_plan(view, &[1, 2], alive, |now| {
            now.promote(7, wanted.map(NodeId), &copies).map(|(plan, _succession)| plan)
        })
    };
    let seizes = |to: u64, by: &str| {
        format!(
            "Venue 7 is taken over from g3 by g{to}, using the replica on {by}. g3 stops selling it as \
             soon as it reconnects."
        )
    };
    let loss = |index: u64| {
        format!(
            "! The replica lacks all changes in g3 after ledger entry {index} (2025-11-24T16:00:00Z). \
             They are merged if the box office returns before it is removed, and are lost otherwise."
        )
    };
    let away = [1, 2, 4];
    assert_eq!(promote(&view, &away, None, &[(1, 40), (2, 41)]), [seizes(2, "n2 (eu-2)"), loss(41)]);
    assert_eq!(promote(&view, &away, None, &[(1, 41), (2, 41)]), [seizes(1, "n1 (us-1)"), loss(41)]);
    assert_eq!(
        promote(&view, &away, Some(1), &[(1, 40), (2, 44)]),
        [seizes(1, "n1 (us-1)"), loss(40), "! The replica on n2 (eu-2) is 4 entries ahead.".to_owned()]
    );
    let refused = |reported: Vec<String>| reported[0].clone();
    assert_eq!(
        refused(promote(&view, &[1, 2, 3], None, &[(1, 40)])),
        "refused: n3, the leader of g3, is alive; move the venue instead"
    );
    assert_eq!(
        refused(promote(&view, &away, Some(2), &[(1, 40)])),
        "refused: n2 is unreachable, has no replica of g3, or has no shared group of its own"
    );
    // The box office cannot be its own successor.
    assert_eq!(
        refused(promote(&view, &away, None, &[(3, 90)])),
        "refused: no reachable node has both a replica of g3 and a shared group of its own"
    );
    let shared = view.with_change(&Change::Placement(Placement::initial(7, GroupId(1))));
    assert_eq!(
        refused(promote(&shared, &away, None, &[(1, 40)])),
        "refused: g1 is a shared group: it fails over automatically"
    );
}
