//! Tests that apply directory commands to real tables.

use std::borrow::Borrow;
use std::collections::BTreeSet;

use marquee_ledger::operations::migration::{HandoverPoint, MigrationState};
use marquee_ledger::store::command_log::ChainLink;
use marquee_ledger::{FatalError, LogPosition};
use marquee_replication::{GroupId, Level, NodeId};
use redb::Database;
use redb::backends::InMemoryBackend;

use super::*;
use crate::component::{Component, EntryContext, NoDependencies};
use crate::levels;

/// A fixed set of occupied shards.
struct FixedOccupancy(BTreeSet<u32>);

impl ShardOccupancy for FixedOccupancy {
    fn occupied(&self) -> Result<BTreeSet<u32>, FatalError> {
        Ok(self.0.clone())
    }
}

/// The test fixture: a directory and its in-memory view.
struct Fixture {
    database: Database,
    directory: Directory,
    town: FixedOccupancy,
    views: SharedDirectoryView,
    index: u64,
    now_ms: u64,
    level: Level,
}

impl Fixture {
    fn new() -> Self {
        let database = Database::builder().create_with_backend(InMemoryBackend::new()).unwrap();
        let town = FixedOccupancy(BTreeSet::new());
        let directory = Directory::new("g1");
        Self {
            database,
            directory,
            town,
            views: SharedDirectoryView::default(),
            index: 0,
            now_ms: 1_000,
            level: levels::LATEST,
        }
    }

    fn apply_command(&mut self, command: impl Borrow<Command>) -> Result<Outcome, Refusal> {
        self.index += 1;
        let state = self.database.begin_write().unwrap();
        let at = LogPosition { index: self.index, now_ms: self.now_ms };
        let mut changes = Vec::new();
        let directory = &mut self.directory;
        let mut entry = EntryContext {
            state: &state,
            at,
            level: self.level,
            sales: &mut NoDependencies,
            residents: &self.town,
        };
        let outcome = directory.apply(&mut entry, command.borrow(), &mut changes);
        let outcome = outcome.unwrap();
        assert!(outcome.is_ok() || changes.is_empty(), "a refusal changes nothing");
        state.commit().unwrap();
        self.views.apply_changes(&changes);
        outcome
    }

    /// Creates a cluster with only its first node.
    fn with_first_node() -> Self {
        let mut office = Self::new();
        assert_eq!(
            office.apply_command(Command::Found(node_description("east"))),
            Ok(Outcome::Joined(NodeId(1)))
        );
        office
    }

    fn join(&mut self, name: &str) -> Result<Outcome, Refusal> {
        self.join_with_group_kind(name, GroupKind::Shared)
    }

    /// Joins a node and starts it.
    fn join_with_group_kind(&mut self, name: &str, group: GroupKind) -> Result<Outcome, Refusal> {
        let joined = self.join_without_starting(name, group)?;
        if let Outcome::Joined(node) = joined {
            self.apply_command(Command::Describe { node, facts: node_description(name) })?;
        }
        Ok(joined)
    }

    fn join_without_starting(&mut self, name: &str, group: GroupKind) -> Result<Outcome, Refusal> {
        let token = [self.index as u8; 32];
        let expires_ms = self.now_ms + 100;
        self.apply_command(Command::IssueToken { hash: token, expires_ms }).unwrap();
        self.apply_command(Command::Join { token, facts: node_description(name), group })
    }
}

fn join_command(token: TokenHash, name: &str) -> Command {
    Command::Join { token, facts: node_description(name), group: GroupKind::Shared }
}

fn node_description(name: &str) -> NodeDescription {
    NodeDescription {
        name: name.to_owned(),
        region: name.to_owned(),
        zone: "a".to_owned(),
        location: None,
        http: format!("http://{name}.test"),
        quic: "127.0.0.1:7400".parse().unwrap(),
    }
}

#[test]
fn named_record_changes_by_compare_and_set() {
    let mut fixture = Fixture::with_first_node();
    let mut put = |expected_version, value: &'static str| {
        let command = Command::PutRecord { name: "a".into(), expected_version, value: value.into() };
        fixture.apply_command(command).is_ok()
    };
    assert!(!put(1, "early"));
    assert!(put(0, "first"));
    assert!(put(0, "first"), "a retry succeeds");
    assert!(!put(0, "concurrent"));
    assert!(put(1, "second"));
    assert!(!put(0, "first"));

    let state = redb::ReadableDatabase::begin_read(&fixture.database).unwrap();
    let snapshot = Snapshot::new(&state, "g1");
    let expected = NamedRecord { version: 2, changed_ms: 1_000, value: "second".into() };
    assert_eq!(snapshot.named_record("a").unwrap(), expected);
    assert_eq!(snapshot.named_record("b").unwrap().version, 0);
}

#[test]
fn command_and_record_change_together_or_not_at_all() {
    let mut fixture = Fixture::with_first_node();
    fixture.join("west").unwrap();
    let planned_from = Change::Group(fixture.views.current().groups()[&GroupId(2)].clone());
    let mut submit = |expected_version, node| {
        fixture.apply_command(Command::ApplyAndPutRecord {
            name: "a".into(),
            expected_version,
            value: "decision".into(),
            unchanged: vec![planned_from.clone()],
            command: Box::new(Command::SetReplicas { group: GroupId(2), replicas: vec![NodeId(node)] }),
        })
    };
    assert_eq!(submit(1, 1), Err(Refusal::VersionConflict));
    assert_eq!(submit(0, 9), Err(Refusal::UnknownNode));
    assert!(submit(0, 1).is_ok());
    assert_eq!(submit(1, 2), Err(Refusal::VersionConflict), "the group has changed");
    let view = fixture.views.current();
    assert_eq!([1, 2].map(|group| view.is_founder_gone(GroupId(group))), [false, true]);
}

#[test]
fn empty_directory_maps_everything_to_the_first_group() {
    let view = DirectoryView::default();
    assert_eq!(
        (view.group_of_venue(0), view.group_of_venue(9), view.group_of_shard(63)),
        (DIRECTORY_GROUP, DIRECTORY_GROUP, DIRECTORY_GROUP)
    );
}

#[test]
fn a_cluster_is_founded_once() {
    let mut office = Fixture::with_first_node();
    assert_eq!(
        office.apply_command(Command::Found(node_description("east"))),
        Ok(Outcome::Joined(NodeId(1))),
        "a retry is idempotent"
    );
    assert_eq!(office.apply_command(Command::Found(node_description("west"))), Err(Refusal::AlreadyFounded));
    let view = office.views.current();
    assert_eq!((view.nodes().len(), view.replicas(DIRECTORY_GROUP)), (1, &[NodeId(1)][..]));
}

#[test]
fn node_gets_its_group_and_shards_on_first_start() {
    let mut office = Fixture::with_first_node();
    assert_eq!(office.join_without_starting("west", GroupKind::Shared), Ok(Outcome::Joined(NodeId(2))));
    let view = office.views.current();
    assert!(view.members().any(|node| node.id == NodeId(2)), "the node is a member");
    assert!(!view.groups().contains_key(&GroupId(2)), "the group does not exist until the node starts");
    assert!(
        (0..64).all(|shard| view.group_of_shard(shard) == DIRECTORY_GROUP),
        "all account shards stay in a group that exists"
    );
    for _start in 0..2 {
        office.apply_command(Command::Describe { node: NodeId(2), facts: node_description("west") }).unwrap();
        let view = office.views.current();
        let given = (0..64).filter(|shard| view.group_of_shard(*shard) == GroupId(2)).count();
        assert_eq!((view.replicas(GroupId(2)), given), (&[NodeId(2)][..], 32));
    }

    let mut earlier = Fixture { level: Level::FIRST, ..Fixture::with_first_node() };
    earlier.join_without_starting("west", GroupKind::Shared).unwrap();
    assert!(
        earlier.views.current().groups().contains_key(&GroupId(2)),
        "the first feature level creates the group on joining"
    );
}

#[test]
fn join_token_is_single_use_and_expires() {
    let mut office = Fixture::with_first_node();
    let token = [7; 32];
    assert_eq!(office.apply_command(join_command(token, "west")), Err(Refusal::UnknownToken));
    office.apply_command(Command::IssueToken { hash: token, expires_ms: 1_100 }).unwrap();
    let taken = Refusal::NameTaken { node: NodeId(1), name: "east".to_owned() };
    assert_eq!(office.apply_command(join_command(token, "east")), Err(taken));
    let west = join_command(token, "west");
    assert_eq!(office.apply_command(&west), Ok(Outcome::Joined(NodeId(2))));
    assert_eq!(
        office.apply_command(&west),
        Err(Refusal::TokenUsed),
        "a retry without a key cannot be distinguished from another node"
    );
    assert_eq!(office.apply_command(join_command(token, "south")), Err(Refusal::TokenUsed));
    office.level = Level::FIRST;
    assert_eq!(
        office.apply_command(west),
        Ok(Outcome::Joined(NodeId(2))),
        "at the first feature level, the name identifies a retry"
    );
    let late = [8; 32];
    office.apply_command(Command::IssueToken { hash: late, expires_ms: 1_100 }).unwrap();
    office.now_ms = 1_101;
    assert_eq!(office.apply_command(join_command(late, "south")), Err(Refusal::TokenExpired));
}

#[test]
fn join_can_be_retried_with_the_same_key_for_a_minute_until_the_node_starts() {
    const LATER_MS: u64 = 1_000 + 60_000;
    let token = [7; 32];
    let own = [1; 32];
    let strange = [2; 32];
    let removed = Command::SetStatus { node: NodeId(2), status: NodeStatus::Removed };
    let started = Command::Describe { node: NodeId(2), facts: node_description("west") };
    for (what, meanwhile, expires_ms, now_ms, key, is_answered) in [
        ("the answer was lost", None, 99_000, 1_001, own, true),
        ("at the last moment", None, 99_000, LATER_MS, own, true),
        ("too late", None, 99_000, LATER_MS + 1, own, false),
        ("the token has expired", None, 1_500, 1_501, own, false),
        ("somebody else with the same name", None, 99_000, 1_001, strange, false),
        ("the node was removed", Some(removed), 99_000, 1_001, own, false),
        ("the node has started", Some(started), 99_000, 1_001, own, false),
    ] {
        let mut office = Fixture::with_first_node();
        let join = |key| Command::JoinWithKey {
            token,
            facts: node_description("west"),
            group: GroupKind::Shared,
            key,
        };
        office.apply_command(Command::IssueToken { hash: token, expires_ms }).unwrap();
        assert_eq!(office.apply_command(join(own)), Ok(Outcome::Joined(NodeId(2))), "{what}");
        if let Some(command) = meanwhile {
            office.apply_command(command).unwrap();
        }
        office.now_ms = now_ms;
        let expected =
            if is_answered { Ok(Outcome::JoinedBefore(NodeId(2))) } else { Err(Refusal::TokenUsed) };
        assert_eq!(office.apply_command(join(key)), expected, "{what}");
    }
}

#[test]
fn new_nodes_get_only_empty_shards() {
    let mut office = Fixture::with_first_node();
    office.town.0 = BTreeSet::from([0, 2]);
    office.join("west").unwrap();
    office.join("south").unwrap();
    let view = office.views.current();
    let mut owned = [0usize; 4];
    for shard in 0..SHARD_COUNT {
        owned[view.group_of_shard(shard).0 as usize] += 1;
    }
    assert_eq!((view.group_of_shard(0), view.group_of_shard(2)), (DIRECTORY_GROUP, DIRECTORY_GROUP));
    assert_eq!(owned, [0, 11, 32, 21]);
}

#[test]
fn node_ids_are_never_reused() {
    let mut office = Fixture::with_first_node();
    office.join("west").unwrap();
    let removed = Command::SetStatus { node: NodeId(2), status: NodeStatus::Removed };
    assert_eq!(office.apply_command(removed), Ok(Outcome::Done));
    let back = Command::SetStatus { node: NodeId(2), status: NodeStatus::Active };
    assert_eq!(office.apply_command(back), Err(Refusal::NodeRemoved));
    assert_eq!(office.join("west"), Ok(Outcome::Joined(NodeId(3))), "its name can be reused, but not its id");
}

#[test]
fn replicas_must_be_distinct_existing_nodes() {
    let mut office = Fixture::with_first_node();
    office.join("west").unwrap();
    let set = |replicas: &[u64]| Command::SetReplicas {
        group: DIRECTORY_GROUP,
        replicas: replicas.iter().copied().map(NodeId).collect(),
    };
    for invalid in [&[][..], &[1, 1], &[1, 2, 1]] {
        assert_eq!(office.apply_command(set(invalid)), Err(Refusal::InvalidReplicas), "{invalid:?}");
    }
    assert_eq!(office.apply_command(set(&[1, 9])), Err(Refusal::UnknownNode));
    assert_eq!(office.apply_command(set(&[2, 1])), Ok(Outcome::Done));
    assert_eq!(office.views.current().groups()[&DIRECTORY_GROUP].preferred, NodeId(2));
}

#[test]
fn venue_has_one_move_at_a_time_and_its_epoch_increases() {
    let mut office = Fixture::with_first_node();
    office.join("west").unwrap();
    let west = GroupId(2);
    assert_eq!(office.apply_command(Command::PlaceVenue { group: DIRECTORY_GROUP }), Ok(Outcome::Placed(1)));
    let begin = |to| Command::BeginMove { venue: 1, to };
    assert_eq!(office.apply_command(begin(DIRECTORY_GROUP)), Err(Refusal::AlreadyThere));
    assert_eq!(office.apply_command(begin(GroupId(9))), Err(Refusal::UnknownGroup));
    let moving = Placement { moving_to: Some(west), ..Placement::initial(1, DIRECTORY_GROUP) };
    assert_eq!(office.apply_command(begin(west)), Ok(Outcome::Moving(moving)));
    assert_eq!(office.apply_command(begin(west)), Ok(Outcome::Moving(moving)), "a retry is idempotent");
    assert_eq!(
        office.views.current().group_of_venue(1),
        DIRECTORY_GROUP,
        "the placement is unchanged until the move finishes"
    );
    let finish = |epoch| Command::FinishMove { venue: 1, epoch, to: west };
    assert_eq!(office.apply_command(finish(2)), Err(Refusal::NotMoving { epoch: 2 }));
    assert_eq!(office.apply_command(finish(1)), Ok(Outcome::Done));
    assert_eq!(office.apply_command(finish(1)), Ok(Outcome::Done), "a retry is idempotent");
    let view = office.views.current();
    assert_eq!((view.group_of_venue(1), view.epoch_of_venue(1)), (west, 1));
    assert_eq!(
        office.apply_command(Command::AbortMove { venue: 1, epoch: 2 }),
        Err(Refusal::NotMoving { epoch: 2 })
    );
}

#[test]
fn epoch_of_an_aborted_move_is_not_reused() {
    let mut office = Fixture::with_first_node();
    office.join("west").unwrap();
    let venue = 1;
    let west = GroupId(2);
    office.apply_command(Command::PlaceVenue { group: DIRECTORY_GROUP }).unwrap();
    office.apply_command(Command::BeginMove { venue, to: west }).unwrap();
    assert_eq!(office.apply_command(Command::AbortMove { venue, epoch: 1 }), Ok(Outcome::Done));
    let stays = Placement { epoch: 1, ..Placement::initial(venue, DIRECTORY_GROUP) };
    assert_eq!(office.views.current().placements()[&venue], stays);
    // A late attempt to finish the aborted move is refused.
    let finish = |epoch| Command::FinishMove { venue, epoch, to: west };
    assert_eq!(office.apply_command(finish(1)), Err(Refusal::NotMoving { epoch: 1 }));
    office.apply_command(Command::BeginMove { venue, to: west }).unwrap();
    assert_eq!(office.apply_command(finish(1)), Err(Refusal::NotMoving { epoch: 1 }));
    assert_eq!(office.apply_command(finish(2)), Ok(Outcome::Done));
}

/// Sets up node 3 as a box office. Its group owns the venue and has replicas on nodes 1 and 2.
fn box_office_fixture() -> Fixture {
    let mut office = Fixture::with_first_node();
    office.join("west").unwrap();
    assert_eq!(office.join_with_group_kind("counter", GroupKind::Solo), Ok(Outcome::Joined(NodeId(3))));
    let replicas = [3, 1, 2].map(NodeId).to_vec();
    office.apply_command(Command::SetReplicas { group: BOX_OFFICE_GROUP, replicas }).unwrap();
    assert_eq!(office.apply_command(Command::PlaceVenue { group: BOX_OFFICE_GROUP }), Ok(Outcome::Placed(1)));
    office
}

const BOX_OFFICE_GROUP: GroupId = GroupId(3);
const WEST_GROUP: GroupId = GroupId(2);

fn replica_position(index: u64) -> HandoverPoint {
    HandoverPoint { counter: index, link: ChainLink { index, now_ms: index, hash: [index as u8; 32] } }
}

fn takeover_command(by: u64) -> Command {
    Command::Seize { venue: 1, to: WEST_GROUP, by: NodeId(by) }
}

fn venue_placement(office: &Fixture) -> Placement {
    office.views.current().placements()[&1]
}

#[test]
fn solo_group_is_adopted_only_after_its_node_was_removed() {
    let mut office = box_office_fixture();
    let adopt = || Command::AdoptGroup { group: BOX_OFFICE_GROUP, node: NodeId(1) };
    assert_eq!(office.apply_command(adopt()), Err(Refusal::HomeStays));
    office.apply_command(Command::SetStatus { node: NodeId(3), status: NodeStatus::Removed }).unwrap();
    for _attempt in 0..2 {
        assert_eq!(office.apply_command(adopt()), Ok(Outcome::Done));
    }
    let view = office.views.current();
    assert_eq!(view.groups()[&BOX_OFFICE_GROUP].preferred, NodeId(1));
    assert_eq!(view.replicas(BOX_OFFICE_GROUP), [NodeId(1)]);
}

#[test]
fn box_office_has_a_fixed_leader_and_no_account_shards() {
    let mut office = box_office_fixture();
    let view = office.views.current();
    assert_eq!(view.groups()[&BOX_OFFICE_GROUP].kind, GroupKind::Solo);
    assert!((0..SHARD_COUNT).all(|shard| view.group_of_shard(shard) != BOX_OFFICE_GROUP));
    let set = |replicas: [u64; 2]| Command::SetReplicas {
        group: BOX_OFFICE_GROUP,
        replicas: replicas.map(NodeId).to_vec(),
    };
    assert_eq!(office.apply_command(set([1, 3])), Err(Refusal::HomeStays));
    assert_eq!(office.apply_command(set([3, 2])), Ok(Outcome::Done));
    // A removed box office stays the group's preferred leader, while the other replicas can still be changed.
    office.apply_command(Command::SetStatus { node: NodeId(3), status: NodeStatus::Removed }).unwrap();
    assert_eq!(office.apply_command(set([3, 1])), Ok(Outcome::Done));
    assert_eq!(office.apply_command(set([1, 2])), Err(Refusal::HomeStays));
    office.join("south").unwrap();
    let shards = (0..SHARD_COUNT).filter(|shard| office.views.current().group_of_shard(*shard) == GroupId(4));
    assert_eq!(shards.count(), 64 / 3, "a box office gets no share of the account shards");
}

#[test]
fn takeover_needs_a_solo_group_and_one_of_its_replicas() {
    let mut office = box_office_fixture();
    office.apply_command(Command::PlaceVenue { group: WEST_GROUP }).unwrap();
    let seize = |venue, to, by| Command::Seize { venue, to: GroupId(to), by: NodeId(by) };
    for (command, refusal) in [
        (seize(9, 2, 1), Refusal::UnknownVenue),
        (seize(2, 1, 1), Refusal::NotSolo),
        (seize(1, 9, 1), Refusal::UnknownGroup),
        (seize(1, 3, 1), Refusal::InvalidSuccessor),
        (seize(1, 2, 3), Refusal::InvalidSuccessor),
        (seize(1, 2, 4), Refusal::InvalidSuccessor),
    ] {
        assert_eq!(office.apply_command(&command), Err(refusal), "{command:?}");
    }
}

#[test]
fn takeover_has_one_base_state_and_stays_in_conflict_until_reconciled() {
    let mut office = box_office_fixture();
    assert!(matches!(office.apply_command(takeover_command(2)), Ok(Outcome::Moving(_))));
    assert!(
        matches!(office.apply_command(takeover_command(2)), Ok(Outcome::Moving(_))),
        "a retry is idempotent"
    );
    let base = |epoch, index| Command::SetBase { venue: 1, epoch, base: replica_position(index) };
    assert_eq!(office.apply_command(base(2, 7)), Err(Refusal::NotMoving { epoch: 2 }));
    assert!(office.apply_command(base(1, 7)).is_ok() && office.apply_command(base(1, 7)).is_ok());
    assert_eq!(office.apply_command(base(1, 8)), Err(Refusal::OtherBase { epoch: 1 }));
    // The old leader cannot abort the takeover if it comes back midway.
    assert_eq!(
        office.apply_command(Command::AbortMove { venue: 1, epoch: 1 }),
        Err(Refusal::NotMoving { epoch: 1 })
    );
    let again = Command::SeizeAgain { venue: 1, epoch: 1 };
    assert!(office.apply_command(&again).is_ok());
    assert_eq!(office.apply_command(again), Err(Refusal::NotMoving { epoch: 1 }), "a retry is idempotent");
    let finish = |epoch| Command::FinishMove { venue: 1, epoch, to: WEST_GROUP };
    assert_eq!(office.apply_command(finish(1)), Err(Refusal::NotMoving { epoch: 1 }));
    office.apply_command(base(2, 8)).unwrap();
    assert_eq!(office.apply_command(finish(2)), Ok(Outcome::Done));
    let seized = venue_placement(&office);
    let seizure = ForcedTakeover {
        from: BOX_OFFICE_GROUP,
        by: NodeId(2),
        epoch: 2,
        base: Some(replica_position(8)),
        is_overtaking: false,
    };
    assert_eq!((seized.group, seized.epoch, seized.unreconciled_takeover()), (WEST_GROUP, 2, Some(seizure)));
    // The venue can still move, and keeps its unresolved takeover.
    office.apply_command(Command::BeginMove { venue: 1, to: BOX_OFFICE_GROUP }).unwrap();
    office.apply_command(Command::FinishMove { venue: 1, epoch: 3, to: BOX_OFFICE_GROUP }).unwrap();
    assert_eq!(office.apply_command(takeover_command(2)), Err(Refusal::InConflict));
    let reconcile = |epoch| Command::Reconcile { venue: 1, epoch };
    assert_eq!(office.apply_command(reconcile(1)), Err(Refusal::NotMoving { epoch: 1 }));
    assert_eq!(office.apply_command(reconcile(2)), Ok(Outcome::Done));
    assert_eq!(office.apply_command(reconcile(2)), Ok(Outcome::Done), "a retry is idempotent");
    assert_eq!(venue_placement(&office), Placement { epoch: 3, ..Placement::initial(1, BOX_OFFICE_GROUP) });
}

#[test]
fn takeover_respects_an_earlier_move_or_takeover() {
    // A regular move to the same group is in progress, and may already have completed.
    let mut office = box_office_fixture();
    office.apply_command(Command::BeginMove { venue: 1, to: WEST_GROUP }).unwrap();
    let elsewhere = Command::Seize { venue: 1, to: DIRECTORY_GROUP, by: NodeId(2) };
    assert_eq!(office.apply_command(elsewhere), Err(Refusal::AlreadyMoving { to: WEST_GROUP }));
    office.apply_command(takeover_command(2)).unwrap();
    let base = Command::SetBase { venue: 1, epoch: 1, base: replica_position(7) };
    assert_eq!(office.apply_command(base), Err(Refusal::OtherBase { epoch: 1 }), "the base is not known yet");
    office.apply_command(Command::FinishMove { venue: 1, epoch: 1, to: WEST_GROUP }).unwrap();
    assert_eq!(
        venue_placement(&office),
        Placement { epoch: 1, ..Placement::initial(1, WEST_GROUP) },
        "the placement records no takeover"
    );

    // During a move to another box office, a takeover may target the destination, which may already own the
    // venue.
    let mut office = box_office_fixture();
    office.join_with_group_kind("kiosk", GroupKind::Solo).unwrap();
    let to_kiosk = Command::Seize { venue: 1, to: GroupId(4), by: NodeId(2) };
    assert_eq!(office.apply_command(&to_kiosk), Err(Refusal::InvalidSuccessor));
    office.apply_command(Command::BeginMove { venue: 1, to: GroupId(4) }).unwrap();
    assert!(office.apply_command(&to_kiosk).is_ok());

    // Another node started a takeover first. If it completes, its replica position is kept.
    let mut office = box_office_fixture();
    office.apply_command(takeover_command(2)).unwrap();
    office.apply_command(Command::SetBase { venue: 1, epoch: 1, base: replica_position(7) }).unwrap();
    office.apply_command(takeover_command(1)).unwrap();
    let other = Command::SetBase { venue: 1, epoch: 1, base: replica_position(7) };
    assert_eq!(office.apply_command(other), Err(Refusal::OtherBase { epoch: 1 }));
    office.apply_command(Command::FinishMove { venue: 1, epoch: 1, to: WEST_GROUP }).unwrap();
    assert_eq!(
        venue_placement(&office).unreconciled_takeover().and_then(|seizure| seizure.base),
        Some(replica_position(7))
    );
}

#[test]
fn placement_without_takeover_keeps_the_old_encoding() {
    #[derive(serde::Serialize)]
    struct Earlier(u32, GroupId, u64, Option<GroupId>);
    let earlier = rmp_serde::to_vec(&Earlier(1, WEST_GROUP, 4, None)).unwrap();
    let placed = Placement { epoch: 4, ..Placement::initial(1, WEST_GROUP) };
    assert_eq!(rmp_serde::to_vec(&placed).unwrap(), earlier);
    assert_eq!(rmp_serde::from_slice::<Placement>(&earlier).unwrap(), placed);
}

#[test]
fn venue_numbers_are_skipped_but_never_set_back() {
    let mut fixture = Fixture::with_first_node();
    for (through, venue) in [(500, 501), (20, 502)] {
        assert_eq!(fixture.apply_command(Command::SkipVenueNumbers { through }), Ok(Outcome::Done));
        let placed = fixture.apply_command(Command::PlaceVenue { group: DIRECTORY_GROUP });
        assert_eq!(placed, Ok(Outcome::Placed(venue)));
    }
}

#[test]
fn placement_rule_applies_to_the_groups_that_a_region_founded() {
    let mut fixture = Fixture::with_first_node();
    fixture.join("west").unwrap();
    for rule in [Some(PlacementRule::Spread), Some(PlacementRule::Local), None] {
        fixture.apply_command(Command::SetPlacementRule { region: "west".to_owned(), rule }).unwrap();
        fixture.apply_command(Command::SetReplicas { group: GroupId(2), replicas: vec![NodeId(1)] }).unwrap();
        let stored = Snapshot::new(&redb::ReadableDatabase::begin_read(&fixture.database).unwrap(), "g1")
            .all_as_changes()
            .unwrap();
        let reopened = SharedDirectoryView::default();
        reopened.apply_changes(&stored);
        for view in [fixture.views.current(), reopened.current()] {
            assert_eq!(view.rule_of_group(GroupId(2)), rule.map(|rule| ("west", rule)));
            assert_eq!(view.rule_of_group(DIRECTORY_GROUP), None);
        }
    }
}

#[test]
fn only_the_empty_group_of_a_removed_node_is_retired() {
    let mut fixture = Fixture::with_first_node();
    fixture.join("with-shards").unwrap();
    fixture.town.0.extend(0..SHARD_COUNT);
    fixture.join("empty").unwrap();
    fixture.join_with_group_kind("box-office", GroupKind::Solo).unwrap();
    let group = GroupId(3);
    let retire = |group| Command::RetireGroup { group };
    assert_eq!(fixture.apply_command(retire(group)), Err(Refusal::GroupInUse), "its node is a member");
    for node in (1..=4).map(NodeId) {
        fixture.apply_command(Command::SetStatus { node, status: NodeStatus::Removed }).unwrap();
    }
    for kept in [1, 2, 4].map(GroupId) {
        assert_eq!(fixture.apply_command(retire(kept)), Err(Refusal::GroupInUse), "{kept}");
    }

    let venue = 1;
    let to = DIRECTORY_GROUP;
    fixture.apply_command(Command::PlaceVenue { group: to }).unwrap();
    for command in [
        Command::BeginMove { venue, to: group },
        Command::FinishMove { venue, epoch: 1, to: group },
        Command::BeginMove { venue, to },
    ] {
        fixture.apply_command(&command).unwrap();
        assert_eq!(fixture.apply_command(retire(group)), Err(Refusal::GroupInUse), "after {command:?}");
    }
    fixture.apply_command(Command::FinishMove { venue, epoch: 2, to }).unwrap();
    fixture.apply_command(Command::BeginShardMove { shard: 0, to: group }).unwrap();
    assert_eq!(fixture.apply_command(retire(group)), Err(Refusal::GroupInUse), "a shard is arriving");
    fixture.apply_command(Command::EndShardMove { epoch: 1, owner: GroupId(2) }).unwrap();
    for _repeat in 0..2 {
        assert_eq!(fixture.apply_command(retire(group)), Ok(Outcome::Done));
    }
    assert_eq!(fixture.apply_command(Command::PlaceVenue { group }), Err(Refusal::UnknownGroup));

    fixture.apply_command(Command::WriteOff { group: GroupId(2) }).unwrap();
    assert_eq!(fixture.apply_command(retire(GroupId(2))), Err(Refusal::UnknownGroup));
    let view = fixture.views.current();
    assert_eq!(view.retired_groups(), &BTreeSet::from([group]), "a lost group's data is not deleted");
    assert!(!view.groups().contains_key(&group));
}

#[test]
fn written_off_group_loses_its_shards_and_accepts_nothing() {
    let mut fixture = Fixture::with_first_node();
    fixture.join("west").unwrap();
    let lost = GroupId(2);
    let Ok(Outcome::Placed(venue)) = fixture.apply_command(Command::PlaceVenue { group: lost }) else {
        panic!("the venue was not placed");
    };
    fixture.apply_command(Command::BeginMove { venue, to: DIRECTORY_GROUP }).unwrap();
    let has_shards = |view: &DirectoryView| (0..SHARD_COUNT).any(|shard| view.group_of_shard(shard) == lost);
    assert!(has_shards(&fixture.views.current()));

    for _repeat in 0..2 {
        assert_eq!(fixture.apply_command(Command::WriteOff { group: lost }), Ok(Outcome::Done));
    }
    let view = fixture.views.current();
    assert!(view.is_written_off(lost) && !view.groups().contains_key(&lost) && !has_shards(&view));
    assert_eq!(view.placements()[&venue], Placement { epoch: 1, ..Placement::initial(venue, lost) });
    for command in [
        Command::WriteOff { group: DIRECTORY_GROUP },
        Command::PlaceVenue { group: lost },
        Command::BeginMove { venue, to: DIRECTORY_GROUP },
        Command::SetReplicas { group: lost, replicas: vec![NodeId(1)] },
    ] {
        assert_eq!(fixture.apply_command(&command), Err(Refusal::UnknownGroup), "{command:?}");
    }
}

#[test]
fn signing_keys_are_added_activated_and_retired() {
    let mut fixture = Fixture::new();
    let kind = KeyKind::Token;
    let add = |byte| Command::AddSigningKey {
        kind,
        public_key: [byte; 32],
        existing: vec![(4, [4; 32])],
        delay_ms: 50,
    };
    let activate = |number| Command::ActivateSigningKey { kind, number, overlap_ms: Some(900) };
    let retire = |number| Command::RetireSigningKey { kind, number };
    let keys = |fixture: &Fixture| -> Vec<_> {
        let view = fixture.views.current();
        view.signing_keys(kind).map(|key| (key.number, key.activated_ms, key.expires_ms)).collect()
    };
    // The repeated command changes nothing, and the replaced key is never activated.
    for command in [add(5), add(5), add(6), activate(5)] {
        assert_eq!(fixture.apply_command(command), Ok(Outcome::Done));
    }
    assert_eq!(keys(&fixture), [(4, Some(0), None), (5, None, Some(0)), (6, None, None)]);
    assert_eq!(fixture.apply_command(retire(4)), Err(Refusal::KeyInUse));
    assert_eq!(fixture.apply_command(retire(7)), Err(Refusal::UnknownKey));

    for now_ms in [2_000, 3_000] {
        fixture.now_ms = now_ms;
        assert_eq!(fixture.apply_command(activate(6)), Ok(Outcome::Done));
        assert_eq!(keys(&fixture), [(4, Some(0), Some(2_900)), (5, None, Some(0)), (6, Some(2_000), None)]);
    }
    assert_eq!(fixture.apply_command(retire(6)), Err(Refusal::KeyInUse));
    assert_eq!(fixture.apply_command(retire(4)), Ok(Outcome::Done));
    assert_eq!(keys(&fixture)[0], (4, Some(0), Some(0)));
}

#[test]
fn reenrolled_box_office_gets_only_its_own_or_confirmed_venues() {
    let mut fixture = Fixture::with_first_node();
    let keys = |id: u8| OfficeKeys { identity: [id; 32], ticket: [id; 32], salt: [id; 32] };
    for id in [2, 3, 8, 9] {
        fixture.apply_command(Command::IssueOfficeToken { hash: [id; 32], expires_ms: 9_000 }).unwrap();
    }
    for id in [2_u8, 3] {
        let node = NodeId(id.into());
        let facts = node_description(&format!("office-{id}"));
        fixture
            .apply_command(Command::JoinOffice { token: [id; 32], facts: facts.clone(), keys: keys(id) })
            .unwrap();
        fixture.apply_command(Command::Describe { node, facts }).unwrap();
    }
    let venues = [2, 2, 3].map(|group| {
        let Ok(Outcome::Placed(venue)) = fixture.apply_command(Command::PlaceVenue { group: GroupId(group) })
        else {
            panic!()
        };
        venue
    });
    let [kept, moved, foreign] = venues;
    let base = HandoverPoint { counter: 4, link: ChainLink { index: 9, now_ms: 9, hash: [9; 32] } };
    let owned = MigrationState::NEVER_MIGRATED;
    let claim = |token: u8, office: u8, venues: &[u32]| Command::ReenrollOffice {
        token: [token; 32],
        facts: Box::new(node_description("returned")),
        keys: keys(office),
        claims: Box::new(OfficeClaims::new(
            NodeId(office.into()),
            [77; 32],
            venues.iter().map(|venue| VenueClaim::new(*venue, owned, base)).collect(),
            Vec::new(),
        )),
    };
    let reenroll = |token: u8, office: u8| claim(token, office, &[kept, moved]);
    let not_restored = Err(Refusal::OfficeNotRestored);
    assert_eq!(fixture.apply_command(reenroll(8, 2)), not_restored);

    for id in [2, 3] {
        fixture.apply_command(Command::SetStatus { node: NodeId(id), status: NodeStatus::Removed }).unwrap();
        fixture.apply_command(Command::AdoptGroup { group: GroupId(id), node: NodeId(1) }).unwrap();
    }
    fixture.apply_command(Command::ShutOut { node: NodeId(3) }).unwrap();
    fixture.apply_command(Command::BeginMove { venue: moved, to: DIRECTORY_GROUP }).unwrap();
    fixture.apply_command(Command::FinishMove { venue: moved, epoch: 1, to: DIRECTORY_GROUP }).unwrap();
    assert_eq!(fixture.apply_command(reenroll(8, 3)), not_restored, "stolen");
    let unconfirmed =
        |venues: &[u32]| -> Result<Outcome, Refusal> { Err(Refusal::UnconfirmedVenues(venues.to_vec())) };
    assert_eq!(fixture.apply_command(reenroll(8, 7)), unconfirmed(&[kept, moved]), "unknown key");
    assert_eq!(fixture.apply_command(claim(8, 2, &venues)), unconfirmed(&[foreign]));
    assert_eq!(fixture.apply_command(claim(8, 7, &[])), Err(Refusal::NoRestoredVenue));
    assert_eq!(fixture.apply_command(reenroll(7, 2)), Err(Refusal::UnknownToken));
    assert_eq!(fixture.apply_command(reenroll(3, 2)), Err(Refusal::TokenUsed));

    let outcome = fixture.apply_command(reenroll(8, 2)).unwrap();
    let view = fixture.views.current();
    let sides = |venue: u32| {
        (
            view.group_of_venue(venue).0,
            view.placements()[&venue].unreconciled_takeover().map(|takeover| takeover.from.0),
        )
    };
    assert_eq!([kept, moved, foreign].map(sides), [(4, Some(2)), (1, Some(4)), (3, None)]);
    assert_eq!(view.offices()[&NodeId(4)].venues, BTreeSet::from([kept, moved]));
    assert_eq!(fixture.apply_command(reenroll(9, 2)), Ok(outcome), "a retry");
    fixture
        .apply_command(Command::Describe { node: NodeId(4), facts: node_description("returned") })
        .unwrap();
    assert_eq!(fixture.apply_command(reenroll(9, 2)), not_restored, "a copy of the old data");

    // Node 7 joined after the backup.
    let issue = |venue: u32| Command::IssueReenrollmentToken {
        hash: [10; 32],
        expires_ms: 9_000,
        venues: vec![venue],
    };
    assert_eq!(fixture.apply_command(issue(99)), Err(Refusal::UnknownVenue));
    fixture.apply_command(issue(foreign)).unwrap();
    fixture.apply_command(Command::Describe { node: NodeId(4), facts: node_description("renamed") }).unwrap();
    let outcome = fixture.apply_command(claim(10, 7, &[foreign])).unwrap();
    assert_eq!(fixture.apply_command(claim(10, 7, &[])), Ok(outcome), "a retry");
    let view = fixture.views.current();
    assert_eq!(view.group_of_venue(foreign), GroupId(8));
    let former = &view.offices()[&NodeId(7)];
    assert_eq!((former.keys.ticket, &former.venues), ([77; 32], &BTreeSet::from([foreign])));

    fixture.apply_command(Command::ShutOut { node: NodeId(8) }).unwrap();
    let view = fixture.views.current();
    let is_revoked = |id: u64| view.offices()[&NodeId(id)].stolen_ms.is_some();
    assert_eq!([2, 4, 7, 8].map(is_revoked), [false, false, true, true]);
}

#[test]
fn recovery_keeps_the_records_that_a_survivor_remembers() {
    let join = |fixture: &mut Fixture, id: u8| {
        let node = NodeId(id.into());
        let facts = node_description(&format!("node-{id}"));
        fixture.apply_command(Command::IssueToken { hash: [id; 32], expires_ms: 9_000 }).unwrap();
        let command = Command::Join { token: [id; 32], facts: facts.clone(), group: GroupKind::Shared };
        assert_eq!(fixture.apply_command(command), Ok(Outcome::Joined(node)));
        fixture.apply_command(Command::Describe { node, facts }).unwrap();
    };
    let stored = |fixture: &mut Fixture| {
        let mut records = Vec::new();
        fixture.directory.open(&fixture.database.begin_write().unwrap(), &mut records).unwrap();
        records
    };
    let mut lost = Fixture::with_first_node();
    let mut survivor = Fixture::with_first_node();
    for fixture in [&mut lost, &mut survivor] {
        assert_eq!(
            fixture.apply_command(Command::PlaceVenue { group: DIRECTORY_GROUP }),
            Ok(Outcome::Placed(1))
        );
    }
    join(&mut lost, 2);
    lost.apply_command(Command::BeginMove { venue: 1, to: GroupId(2) }).unwrap();
    lost.apply_command(Command::FinishMove { venue: 1, epoch: 1, to: GroupId(2) }).unwrap();

    let view = lost.views.current();
    let before = stored(&mut survivor);
    let unmoved = Change::Placement(Placement { epoch: 1, ..Placement::initial(1, DIRECTORY_GROUP) });
    assert!(
        view.records_to_recover(&before, &BTreeSet::from([DIRECTORY_GROUP, GroupId(2)])).contains(&unmoved)
    );
    let records = view.records_to_recover(&before, &BTreeSet::from([DIRECTORY_GROUP]));
    survivor.apply_command(Command::RecoverRecords { last_node: NodeId(2), records }).unwrap();
    assert_eq!(stored(&mut survivor), stored(&mut lost));
    join(&mut survivor, 3);
}
