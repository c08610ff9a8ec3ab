use marquee_ledger::operations::migration::MigrationPhase::{Copied, Departed, Gone, Owned};
use marquee_ledger::operations::migration::SourceProgress;

use super::*;

const VENUE: u32 = 7;
const G1: GroupId = DIRECTORY_GROUP;
const G2: GroupId = GroupId(2);

/// Builds two groups from the venue's placement and its epoch and stage in each.
fn cluster(
    (group, epoch, moving_to): (GroupId, u64, Option<GroupId>),
    states: [Option<(u64, MigrationPhase)>; 2],
) -> BTreeMap<GroupId, GroupHoldings> {
    let placements =
        BTreeMap::from([(VENUE, Placement { epoch, moving_to, ..Placement::initial(VENUE, group) })]);
    let [mut first, second] = states.map(|state| GroupHoldings {
        venues: state.map(|(epoch, stage)| (VENUE, MigrationState { epoch, stage })).into_iter().collect(),
        ..GroupHoldings::default()
    });
    first.directory = Some(Assignments { placements, ..Assignments::default() });
    BTreeMap::from([(G1, first), (G2, second)])
}

#[test]
fn every_stage_of_a_move_passes_and_mismatched_stages_do_not() {
    let source = SourceProgress { from: 0, attempt: 1, since: 9 };
    let before = (G1, 0, None);
    let moving = (G1, 0, Some(G2));
    let after = (G2, 1, None);
    let missing = |assigned| PlacementProblem::VenueMissing { venue: VENUE, assigned };
    let misplaced = |assigned, found| PlacementProblem::VenueMisplaced { venue: VENUE, assigned, found };
    for (placement, states, expected) in [
        (before, [None, None], vec![]),
        (before, [Some((0, Owned)), None], vec![]),
        (moving, [Some((1, Copied(source))), None], vec![]),
        (moving, [Some((1, Departed(source))), Some((1, Owned))], vec![]),
        (after, [Some((1, Departed(source))), Some((1, Owned))], vec![]),
        (after, [Some((1, Gone)), Some((1, Owned))], vec![]),
        (moving, [Some((1, Copied(source))), Some((1, Owned))], vec![misplaced(G1, G2)]),
        (moving, [Some((1, Gone)), Some((1, Owned))], vec![missing(G1)]),
        (after, [Some((1, Gone)), None], vec![missing(G2)]),
        (after, [Some((1, Gone)), Some((2, Gone))], vec![missing(G2)]),
        (after, [Some((0, Owned)), Some((1, Owned))], vec![misplaced(G2, G1)]),
    ] {
        assert_eq!(check_placements(&cluster(placement, states)), expected, "{placement:?} {states:?}");
    }
}

#[test]
fn accounts_in_another_groups_shard_are_reported() {
    let mut groups = cluster((G1, 0, None), [None, None]);
    groups.values_mut().for_each(|holdings| _ = holdings.shards.insert(5));
    let problem = PlacementProblem::ShardMisplaced { shard: 5, assigned: G1, found: G2 };
    assert_eq!(check_placements(&groups), [problem]);
}

#[test]
fn shard_move_passes_only_if_the_assigned_group_has_a_complete_copy() {
    use crate::placement::check::ShardPhase::{Absent, Deleting, Frozen, Received, Receiving, Serving};

    for (owner, phases, is_valid) in [
        (G1, [Frozen, Receiving], true),
        (G2, [Frozen, Received], true),
        (G2, [Deleting, Serving], true),
        (G2, [Frozen, Receiving], false),
        (G1, [Absent, Received], false),
    ] {
        let mut shards = ShardMap { epoch: 1, ..ShardMap::default() };
        shards.moving = Some(directory::ShardMove { shard: 5, from: G1, to: G2 });
        shards.groups[5] = owner;
        let [mut first, second] = phases.map(|phase| GroupHoldings {
            shards: BTreeSet::from([5]),
            shard_states: BTreeMap::from([(5, ShardState { epoch: 1, phase, ..ShardState::default() })]),
            ..GroupHoldings::default()
        });
        first.directory = Some(Assignments { shards, ..Assignments::default() });
        let problems = check_placements(&BTreeMap::from([(G1, first), (G2, second)]));
        assert_eq!(problems.is_empty(), is_valid, "{owner} {phases:?}: {problems:?}");
    }
}
