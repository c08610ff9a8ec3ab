//! Runs the planner against a model of the cluster, which checks every step.

use marquee_state::directory::{Command, NodeRecord, Placement, PlacementRule, SHARD_COUNT, ShardMap};
use proptest::prelude::*;
use proptest::test_runner::RngSeed;

use super::*;
use crate::placement::planning::tests::build_view;
use crate::placement::rules::permits_replica;

const TICK: Duration = Duration::from_secs(60);
const DEAD_AFTER: Duration = Duration::from_secs(300);
const REGIONS: [&str; 3] = ["eu", "us", "ap"];

#[derive(Default)]
struct Model {
    view: DirectoryView,
    state: RepairState,
    nodes: BTreeMap<NodeId, Liveness>,
    /// Raft's voters, which follow the directory with a delay.
    voters: BTreeMap<GroupId, BTreeSet<NodeId>>,
    is_catch_up_stalled: bool,
    do_moves_fail: bool,
    /// Every group reports this venue.
    busy_venue: Option<u32>,
    /// Only this group reports venue 2.
    busy_group: Option<GroupId>,
    now_ms: u64,
    waits: Vec<Wait>,
}

impl Model {
    /// Returns a balanced cluster with two venues per node.
    fn new(regions: &[&str]) -> Self {
        let mut model = Self::default();
        for region in regions {
            let id = model.join(region, GroupKind::Shared);
            model.place_venue(2 * id as u32, GroupId(id));
            model.place_venue(2 * id as u32 + 1, GroupId(id));
        }
        for shard in 0..SHARD_COUNT {
            model.place_shard(shard, GroupId(u64::from(shard) % regions.len() as u64 + 1));
        }
        model.settle();
        model
    }

    fn apply(&mut self, change: &Change) {
        self.view = self.view.with_change(change);
    }

    fn join(&mut self, region: &str, kind: GroupKind) -> u64 {
        let id = NodeId(self.nodes.len() as u64 + 1);
        let template = NodeRecord::clone(&build_view(&[region], &[]).nodes()[&NodeId(1)]);
        self.apply(&Change::Node(Arc::new(NodeRecord { id, ..template })));
        let group = GroupRecord { id: GroupId(id.0), kind, preferred: id, replicas: vec![id] };
        self.voters.insert(group.id, BTreeSet::from([id]));
        self.apply(&Change::Group(Arc::new(group)));
        self.start(id.0);
        id.0
    }

    fn start(&mut self, node: u64) {
        self.nodes.insert(NodeId(node), Liveness::Up(Duration::ZERO));
    }

    fn kill(&mut self, node: u64) {
        self.nodes.insert(NodeId(node), Liveness::Down(Duration::ZERO));
    }

    fn place_venue(&mut self, venue: u32, group: GroupId) {
        self.apply(&Change::Placement(Placement::initial(venue, group)));
    }

    fn place_shard(&mut self, shard: u32, group: GroupId) {
        let mut shards = ShardMap::clone(self.view.shards());
        shards.groups[shard as usize] = group;
        self.apply(&Change::Shards(Arc::new(shards)));
    }

    fn set_replicas(&mut self, group: GroupId, replicas: &[NodeId]) {
        let record = with_replicas(&self.view.groups()[&group], replicas);
        self.apply(&Change::Group(Arc::new(record)));
    }

    fn is_up(&self, node: NodeId) -> bool {
        matches!(self.nodes[&node], Liveness::Up(_))
    }

    fn count_up<'a>(&self, nodes: impl IntoIterator<Item = &'a NodeId>) -> usize {
        nodes.into_iter().filter(|node| self.is_up(**node)).count()
    }

    fn has_quorum(&self, group: GroupId) -> bool {
        2 * self.count_up(&self.voters[&group]) > self.voters[&group].len()
    }

    /// Counts a node's votes, and the account shards and venues of its group.
    fn load(&self, node: u64) -> [usize; 3] {
        [
            self.voters.values().filter(|voters| voters.contains(&NodeId(node))).count(),
            self.view.shards().groups.iter().filter(|group| group.0 == node).count(),
            self.view.placements().values().filter(|placement| placement.group.0 == node).count(),
        ]
    }

    /// Runs the rebalancer and the controller once, and returns whether they changed anything.
    fn tick(&mut self) -> bool {
        self.now_ms += 60_000;
        for liveness in self.nodes.values_mut() {
            if let Liveness::Up(duration) | Liveness::Down(duration) = liveness {
                *duration += TICK;
            }
        }
        let has_rebalanced = self.run_rebalancer();
        let available = self.voters.iter().filter(|(group, _voters)| self.has_quorum(**group));
        let groups = available.map(|(group, voters)| {
            let voters = voters.clone();
            let busy_venue = if self.busy_group == Some(*group) { Some(2) } else { self.busy_venue };
            (*group, GroupObservation { voters, busy_venue, ..GroupObservation::default() })
        });
        let RepairPlan { steps, waits } = RepairPlanner {
            view: &self.view,
            state: &self.state,
            nodes: &self.nodes,
            groups: groups.collect(),
            venues: self.view.placements().keys().copied().collect(),
            replicas_wanted: 3,
            dead_after: DEAD_AFTER,
            now_ms: self.now_ms,
        }
        .plan();
        self.waits = waits;
        for step in &steps {
            self.check_and_execute(step);
            self.state.record(step.clone(), self.now_ms);
        }
        has_rebalanced || !steps.is_empty()
    }

    fn run_rebalancer(&mut self) -> bool {
        let mut has_changed = false;
        let before = self.view.clone();
        for group in before.groups().values() {
            let assigned: BTreeSet<NodeId> = group.replicas.iter().copied().collect();
            let can_change = group.kind == GroupKind::Shared
                && !self.is_catch_up_stalled
                && self.has_quorum(group.id)
                && assigned.difference(&self.voters[&group.id]).all(|node| self.is_up(*node));
            if can_change && assigned != self.voters[&group.id] {
                self.voters.insert(group.id, assigned);
                has_changed = true;
            }
            let replicas = rebalance_replicas(group, &self.view, 3, &|node| self.is_up(node));
            if let Some(replicas) = replicas {
                self.set_replicas(group.id, &replicas);
                has_changed = true;
            }
        }
        has_changed
    }

    fn check_and_execute(&mut self, step: &Step) {
        match *step {
            Step::MoveReplica { group, from, to, ref replicas, reason } => {
                let before = self.view.replicas(group);
                let voters = &self.voters[&group];
                assert!(self.has_quorum(group), "{step:?}");
                assert_eq!(replicas.iter().collect::<BTreeSet<_>>().len(), before.len(), "{step:?}");
                assert!(self.count_up(replicas) >= self.count_up(before), "{step:?}");
                assert!(replicas.iter().all(|node| *node == to || before.contains(node)), "{step:?}");
                assert!(self.is_up(to) && !self.view.is_box_office(to), "{step:?}");
                assert!(permits_replica(&self.view, group, to), "{step:?}");
                let is_settled = *voters == before.iter().copied().collect::<BTreeSet<_>>();
                assert!(is_settled || !(self.is_up(from) || voters.contains(&from)), "{step:?}");
                self.set_replicas(group, replicas);
                if reason == ReplicaReason::Uneven {
                    let record = &self.view.groups()[&group];
                    assert_eq!(rebalance_replicas(record, &self.view, 3, &|node| self.is_up(node)), None);
                    assert!(self.busy_venue.is_none() && !self.state.pinned_groups.contains(&group));
                }
            }
            Step::MoveShard { shard, from, to, .. } => {
                self.check_destination(to);
                self.place_shard(shard, if self.do_moves_fail { from } else { to });
            }
            Step::MoveVenue { venue, from, to, .. } => {
                self.check_destination(to);
                assert_eq!(self.view.groups()[&from].kind, GroupKind::Shared);
                assert_eq!(self.view.region_of_group(from), self.view.region_of_group(to));
                self.place_venue(venue, to);
            }
            Step::DeclareDead { node, down_seconds } => assert!(!self.is_up(node) && down_seconds >= 300),
            Step::Readmit { .. } | Step::FinishBalancing { .. } => {}
        }
    }

    fn check_destination(&self, group: GroupId) {
        assert!(self.busy_venue.is_none());
        assert!(self.has_quorum(group) && self.voters[&group].len() == 3, "{group}");
        assert!(group.0 == 1 || self.is_up(NodeId(group.0)), "{group}");
    }

    fn run(&mut self, ticks: usize) -> usize {
        (0..ticks).filter(|_tick| self.tick()).count()
    }

    /// Runs until nothing has changed for longer than the grace period.
    fn settle(&mut self) {
        assert!((0..50).any(|_period| self.run(7) == 0), "data keeps moving: {:?}", self.state.decisions);
    }
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), ..ProptestConfig::with_cases(96) })]

    #[test]
    fn every_step_is_safe_and_the_cluster_comes_to_rest(
        regions in prop::collection::vec(prop::sample::select(REGIONS.to_vec()), 3..7),
        events in prop::collection::vec((0..10_u8, 0..1_000_u64, 0..9_usize), 1..10),
    ) {
        let mut model = Model::new(&regions);
        for (kind, choice, ticks) in events {
            let node = choice % model.nodes.len() as u64 + 1;
            let region = REGIONS[choice as usize % 3];
            match kind {
                0 | 1 => model.kill(node),
                2 => (1..=node).for_each(|node| model.start(node)),
                3 | 4 => _ = model.join(region, GroupKind::Shared),
                5 => {
                    let office = model.join(region, GroupKind::Solo);
                    model.place_venue(2, GroupId(office));
                }
                6 => {
                    let rule = if choice < 500 { PlacementRule::Local } else { PlacementRule::Spread };
                    let rules = model.view.placement_rules().with_rule(region, Some(rule));
                    model.apply(&Change::Rules(Arc::new(rules)));
                }
                7 => model.state.pin(&model.view, &Command::SetReplicas { group: GroupId(node), replicas: vec![] }),
                8 => model.is_catch_up_stalled ^= true,
                _ => model.busy_venue = model.busy_venue.xor(Some(3)),
            }
            model.run(ticks);
        }
        model.is_catch_up_stalled = false;
        model.busy_venue = None;
        model.settle();
        for (group, voters) in &model.voters {
            let is_explained = model.waits.contains(&Wait::NoSpareNode(*group))
                || matches!(model.waits[..], [Wait::ManyNodesDown { .. }]);
            let is_repaired = model.count_up(voters) == voters.len();
            prop_assert!(is_repaired || is_explained || !model.has_quorum(*group));
        }
        (1..=model.nodes.len() as u64).for_each(|node| model.start(node));
        model.settle();
        prop_assert_eq!(&model.waits, &Vec::<Wait>::new());
        for group in model.view.groups().values() {
            prop_assert!(group.preferred.0 == group.id.0 || model.state.pinned_groups.contains(&group.id));
        }
    }
}

#[test]
fn five_nodes_survive_two_losses_in_turn_and_fill_a_new_node() {
    for (first, second) in [(1, 2), (2, 1), (3, 5), (5, 4)] {
        let mut model = Model::new(&["eu"; 5]);
        let office = model.join("eu", GroupKind::Solo);
        model.settle();
        model.kill(office);
        for node in [first, second] {
            model.kill(node);
            assert_eq!(model.run(4), 0, "the grace period");
            model.settle();
            assert!((1..=5).all(|group| model.count_up(&model.voters[&GroupId(group)]) == 3));
        }
        let new = model.join("eu", GroupKind::Shared);
        model.settle();
        let [votes, shards, venues] = model.load(new);
        assert!(votes >= 4 && shards >= 12 && venues >= 2, "{votes} {shards} {venues}");

        model.start(first);
        model.settle();
        assert_eq!(model.view.replicas(GroupId(first))[0], NodeId(first));
        assert!(model.load(first).iter().all(|count| *count > 0));
    }
}

#[test]
fn nothing_changes_while_many_nodes_are_down_or_repair_is_paused() {
    let mut model = Model::new(&["eu"; 5]);
    model.kill(4);
    model.kill(5);
    assert_eq!(model.run(20), 0);
    assert_eq!(model.waits, [Wait::ManyNodesDown { down: 2, total: 5 }]);
    model.start(4);
    model.state.is_paused = true;
    assert_eq!(model.run(20), 0);
    model.state.is_paused = false;
    model.settle();
    assert_eq!(model.load(5)[0], 0);
}

#[test]
fn waiting_room_postpones_balancing_but_not_repair() {
    let mut model = Model::new(&["eu"; 3]);
    model.busy_venue = Some(2);
    model.kill(3);
    model.settle();
    assert!(model.waits.contains(&Wait::NoSpareNode(GroupId(1))));
    // A new leader has not measured the downtime itself.
    model.kill(3);
    model.join("eu", GroupKind::Shared);
    model.run(3);
    assert_eq!(model.load(4), [4, 0, 0]);
    assert!(model.waits.contains(&Wait::WaitingRoom { venue: 2 }));
    model.busy_venue = None;
    model.settle();
    assert_eq!((model.load(3), model.load(4)), ([0, 0, 0], [4, 21, 2]));
}

#[test]
fn waiting_room_postpones_only_the_moves_that_involve_its_nodes() {
    let mut model = Model::new(&["eu"; 6]);
    model.join("eu", GroupKind::Shared);
    for replicas in [[1, 2, 3], [2, 1, 3], [3, 1, 2], [4, 5, 6], [5, 4, 6], [6, 4, 5], [7, 4, 5]] {
        model.set_replicas(GroupId(replicas[0]), &replicas.map(NodeId));
    }
    model.busy_group = Some(GroupId(1));
    model.settle();
    assert_eq!([1, 2, 3].map(|node| model.load(node)), [[3, 11, 2]; 3]);
    assert!(model.load(7)[0] > 1 && model.load(7)[1] > 0);
    assert_eq!(model.waits, [Wait::WaitingRoom { venue: 2 }]);
    model.busy_group = None;
    model.settle();
    assert_eq!(model.load(7)[1], 9);
}

#[test]
fn replacement_that_dies_while_catching_up_is_replaced() {
    let mut model = Model::new(&["eu"; 5]);
    let group = GroupId(5);
    model.is_catch_up_stalled = true;
    model.kill(5);
    model.settle();
    let learner =
        *model.view.replicas(group).iter().find(|node| !model.voters[&group].contains(*node)).unwrap();
    model.kill(learner.0);
    model.is_catch_up_stalled = false;
    model.settle();
    assert_eq!(model.count_up(&model.voters[&group]), 3);
}

#[test]
fn standby_replica_is_replaced_only_while_its_box_office_is_online() {
    let mut model = Model::new(&["eu"; 4]);
    let office = GroupId(model.join("eu", GroupKind::Solo));
    model.settle();
    let standby = model.view.replicas(office)[1];
    model.kill(office.0);
    model.kill(standby.0);
    model.settle();
    assert_eq!(model.waits, [Wait::GroupUnavailable(office)]);
    model.start(office.0);
    model.settle();
    assert_eq!(model.count_up(model.view.replicas(office)), 3);
}

#[test]
fn manual_moves_stay_until_another_node_joins() {
    let mut model = Model::new(&["eu"; 3]);
    model.join("eu", GroupKind::Shared);
    for venue in 2..8 {
        model.state.pin(&model.view, &Command::BeginMove { venue, to: GroupId(2) });
        model.place_venue(venue, GroupId(2));
    }
    for shard in 0..30 {
        model.state.pin(&model.view, &Command::BeginShardMove { shard, to: GroupId(2) });
        model.place_shard(shard, GroupId(2));
    }
    model.settle();
    assert_eq!(model.load(2)[1..], [30, 6]);
    model.join("eu", GroupKind::Shared);
    model.settle();
    assert_eq!(model.load(2)[1..], [13, 2]);
}

#[test]
fn failed_move_is_retried_once_per_grace_period() {
    let mut model = Model::new(&["eu"; 3]);
    model.do_moves_fail = true;
    model.join("eu", GroupKind::Shared);
    model.run(10);
    assert_eq!(model.run(20), 4);
}
