//! Properties of the rebalance plan on random directories.

use std::sync::Arc;

use marquee_replication::NodeId;
use marquee_state::directory::{Change, GroupRecord, Placement, ShardMap};
use proptest::prelude::*;

use super::*;
use crate::placement::planning::tests::build_view;

/// A node whose group is solo.
const BOX_OFFICE: &str = "eu:box-office";

/// Builds a directory in which each node has a group. `shards` and `venues` name the owner of each.
fn build_directory(nodes: &[&str], shards: &[u64], venues: &[u64]) -> DirectoryView {
    let mut view = build_view(nodes, &[]);
    for (id, node) in (1..).zip(nodes) {
        let kind = if *node == BOX_OFFICE { GroupKind::Solo } else { GroupKind::Shared };
        let group = GroupRecord { id: GroupId(id), kind, preferred: NodeId(id), replicas: vec![NodeId(id)] };
        view = view.with_change(&Change::Group(Arc::new(group)));
    }
    for (venue, group) in (1..).zip(venues) {
        view = view.with_change(&Change::Placement(Placement::initial(venue, GroupId(*group))));
    }
    let groups = shards.iter().copied().map(GroupId).collect();
    view.with_change(&Change::Shards(Arc::new(ShardMap { groups, ..ShardMap::default() })))
}

/// Returns shard owners for groups that have these numbers of shards.
fn shard_owners(counts: &[usize]) -> Vec<u64> {
    (1..).zip(counts).flat_map(|(group, count)| vec![group; *count]).collect()
}

fn any_directory() -> impl Strategy<Value = (DirectoryView, BTreeSet<u32>)> {
    let node =
        prop::sample::select(vec!["eu", "eu", "us", "eu:removed", "us:removed", "eu:draining", BOX_OFFICE]);
    let owners = |count: std::ops::Range<usize>| prop::collection::vec(0..1_000_u64, count);
    let pinned = prop::collection::btree_set(1..30_u32, 0..6);
    (prop::collection::vec(node, 1..8), owners(64..65), owners(0..30), pinned).prop_map(
        |(nodes, shards, venues, pinned)| {
            // The remainder of a square is uneven, so that some groups have much more than others.
            let assign = |owners: &[u64]| -> Vec<u64> {
                owners.iter().map(|owner| owner * owner / 7 % nodes.len() as u64 + 1).collect()
            };
            (build_directory(&nodes, &assign(&shards), &assign(&venues)), pinned)
        },
    )
}

/// Applies the first `steps` steps of a plan.
fn execute(view: &DirectoryView, plan: &RebalancePlan, steps: usize) -> DirectoryView {
    let mut groups: Vec<GroupId> = (0..SHARD_COUNT).map(|shard| view.group_of_shard(shard)).collect();
    let mut changes = Vec::new();
    for step in &plan.shards {
        assert_eq!(std::mem::replace(&mut groups[step.number as usize], step.to), step.from);
        changes.push(Change::Shards(Arc::new(ShardMap { groups: groups.clone(), ..ShardMap::default() })));
    }
    for step in &plan.venues {
        assert_eq!(view.group_of_venue(step.number), step.from);
        changes.push(Change::Placement(Placement::initial(step.number, step.to)));
    }
    for group in &plan.retirements {
        let record = GroupRecord { replicas: Vec::new(), ..GroupRecord::clone(&view.groups()[group]) };
        changes.push(Change::Group(Arc::new(record)));
    }
    changes.iter().take(steps).fold(view.clone(), |view, change| view.with_change(change))
}

fn count_steps(plan: &RebalancePlan) -> usize {
    plan.shards.len() + plan.venues.len() + plan.retirements.len()
}

fn count_shards(view: &DirectoryView, group: GroupId) -> usize {
    (0..SHARD_COUNT).filter(|shard| view.group_of_shard(*shard) == group).count()
}

/// Returns the shared groups whose founders have a status. The directory's group outlives its founder.
fn groups_with_status(view: &DirectoryView, wanted: NodeStatus) -> Vec<GroupId> {
    let status = |group: GroupId| {
        let status = view.founder(group).unwrap().status;
        if group == DIRECTORY_GROUP && status == NodeStatus::Removed { NodeStatus::Active } else { status }
    };
    let shared = view.groups().values().filter(|group| group.kind == GroupKind::Shared);
    shared.map(|group| group.id).filter(|group| status(*group) == wanted).collect()
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(128))]

    #[test]
    fn shards_become_even_with_the_fewest_moves((view, pinned) in any_directory()) {
        let plan = plan_rebalance(&view, &pinned);
        let active = groups_with_status(&view, NodeStatus::Active);
        let after = execute(&view, &plan, usize::MAX);
        let mut target: Vec<usize> = active.iter().map(|group| count_shards(&after, *group)).collect();
        let mut before: Vec<usize> = active.iter().map(|group| count_shards(&view, *group)).collect();
        target.sort_unstable();
        before.sort_unstable();
        prop_assert!(target.iter().all(|count| count - target[0] <= 1));
        // Every missing shard needs a move, and the fewest are missing if the fullest groups get the larger shares.
        let missing: usize = target.iter().zip(&before).map(|(target, before)| target.saturating_sub(*before)).sum();
        prop_assert_eq!(plan.shards.len(), missing);
    }

    #[test]
    fn moves_obey_the_constraints((view, pinned) in any_directory()) {
        let plan = plan_rebalance(&view, &pinned);
        let active = groups_with_status(&view, NodeStatus::Active);
        let removed = groups_with_status(&view, NodeStatus::Removed);
        for step in plan.shards.iter().chain(&plan.venues) {
            prop_assert!(active.contains(&step.to));
            prop_assert!(active.contains(&step.from) || removed.contains(&step.from));
        }
        for step in &plan.venues {
            prop_assert!(!pinned.contains(&step.number));
            prop_assert_eq!(view.region_of_group(step.from), view.region_of_group(step.to));
        }
        let after = execute(&view, &plan, usize::MAX);
        for group in &removed {
            let is_empty = count_shards(&after, *group) == 0
                && after.placements().values().all(|placement| placement.group != *group);
            prop_assert_eq!(plan.retirements.contains(group), is_empty);
            prop_assert_eq!(plan.blocked.contains_key(group), !is_empty);
        }
        prop_assert!(plan.retirements.iter().all(|group| removed.contains(group)));
    }

    #[test]
    fn rerun_plans_only_the_remaining_steps((view, pinned) in any_directory(), done in 0..40_usize) {
        let plan = plan_rebalance(&view, &pinned);
        for done in [done, usize::MAX] {
            let rerun = plan_rebalance(&execute(&view, &plan, done), &pinned);
            prop_assert_eq!(count_steps(&rerun), count_steps(&plan).saturating_sub(done));
        }
    }
}

#[test]
fn fresh_five_node_cluster_is_evened_out() {
    let view = build_directory(&["eu"; 5], &shard_owners(&[2, 32, 21, 9, 0]), &[1; 10]);
    assert!(is_rebalance_advisable(&view));
    let plan = plan_rebalance(&view, &BTreeSet::new());
    assert_eq!((plan.shards.len(), plan.venues.len()), (27, 8));
    assert!(!is_rebalance_advisable(&execute(&view, &plan, usize::MAX)));
}

#[test]
fn status_suggests_only_a_worthwhile_rebalance() {
    let is_advisable = |nodes: &[&str], shards: &[usize], venues: &[u64]| {
        is_rebalance_advisable(&build_directory(nodes, &shard_owners(shards), venues))
    };
    assert!(!is_advisable(&["eu"], &[64], &[1; 9]));
    assert!(!is_advisable(&["eu", "eu:removed"], &[32, 32], &[]), "a single node");
    assert!(!is_advisable(&["eu", "us", "ap"], &[11, 32, 21], &[1; 9]), "a fresh cluster of three");
    assert!(!is_advisable(&["eu", BOX_OFFICE], &[64], &[2; 9]));
    assert!(is_advisable(&["eu", "eu"], &[32, 32], &[1; 9]));
    assert!(is_advisable(&["eu", "us", "us:removed"], &[32, 32], &[]));
}

#[test]
fn venue_in_transit_counts_for_its_destination() {
    let moving = Placement { moving_to: Some(GroupId(2)), ..Placement::initial(1, GroupId(1)) };
    let view = build_directory(&["eu", "eu"], &shard_owners(&[32, 32]), &[1, 1]);
    assert_eq!(plan_rebalance(&view, &BTreeSet::new()).venues.len(), 1);
    let view = view.with_change(&Change::Placement(moving));
    assert_eq!(plan_rebalance(&view, &BTreeSet::new()), RebalancePlan::default());
}
