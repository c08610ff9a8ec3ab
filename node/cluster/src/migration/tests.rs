//! Moves a venue step by step between complete state machines, covering both catalog and ledger.

use std::collections::BTreeMap;
use std::convert::Infallible;
use std::sync::Arc;

use marquee_ledger::operations::migration::{
    Blob, Cutover, MigrationAction, MigrationPhase, MigrationState, MigrationStep, RowBatch, RowUpdate,
};
use marquee_ledger::store::command_log::venue_answers;
use marquee_ledger::store::read::Reader;
use marquee_ledger::{AccountId, FatalError, RequestKey};
use marquee_replication::{EntryPosition, GroupId, Level, Machine as _};
use marquee_state::accounts::Revocations;
use marquee_state::catalog::entity::VenueDetails;
use marquee_state::catalog::example::small_map;
use marquee_state::catalog::migration::{CatalogRecord, Manifest};
use marquee_state::catalog::{self, Action, Actor, Change, CreatedEntity, Outcome, Refusal, VenueKind};
use marquee_state::component::Component;
use marquee_state::directory::{self, Directory, GroupKind, NodeDescription};
use marquee_state::machine::{
    Answer, ChangePublisher, Command, GroupStateMachine, PublicChange, PublicSnapshot, PublicSupplements,
    RegisteredComponent, Subscribers, parts_journal_name,
};
use parking_lot::Mutex;
use redb::{Database, ReadTransaction, ReadableDatabase};

use super::restored::resolve_moves;
use crate::placement::check::{GroupHoldings, check_placements, directory_of};

const VENUE: u32 = 7;
const EPOCH: u64 = 1;
const ORGANIZER: Actor = Actor { account: AccountId(1), operator: false };

/// Collects the change events that a group publishes, with their stamps.
#[derive(Default)]
struct ChangeCollector(Mutex<Vec<(u64, PublicChange)>>);

impl ChangePublisher for ChangeCollector {
    fn opened(&self, _group: GroupId, _opened: PublicSnapshot, _extensions: &PublicSupplements) {}

    fn committed(&self, _group: GroupId, changes: Vec<(u64, PublicChange)>, _extensions: &PublicSupplements) {
        self.0.lock().extend(changes);
    }
}

struct TestGroup {
    group: GroupId,
    state: Database,
    machine: GroupStateMachine,
    index: u64,
    level: Level,
    news: Arc<ChangeCollector>,
}

impl TestGroup {
    fn new(group: u64) -> Self {
        let state = Database::builder().create_with_backend(redb::backends::InMemoryBackend::new()).unwrap();
        let group = GroupId(group);
        let news = Arc::<ChangeCollector>::default();
        let audience = Subscribers {
            revocations: Arc::<Revocations>::default(),
            listeners: Vec::new(),
            publisher: Arc::clone(&news) as _,
        };
        let machine = GroupStateMachine::new(group, marquee_ledger::Options::default(), audience);
        let mut bench = Self { group, state, machine, index: 0, level: Level::FIRST, news };
        let write = bench.state.begin_write().unwrap();
        bench.machine.open(&write).unwrap();
        write.commit().unwrap();
        bench
    }

    fn apply_action(&mut self, key: Option<u128>, action: Action) -> Result<Outcome, Refusal> {
        let key = key.map(|id| RequestKey { id, body: id });
        let command = Command::Catalog {
            key,
            command: catalog::Command::Act(catalog::ActionRequest { by: ORGANIZER, action }),
        };
        let answer = self.apply_encoded(command.encode());
        let Answer::Catalog(result) = answer else { panic!("{answer:?}") };
        result
    }

    fn apply_to_directory(&mut self, command: directory::Command) {
        let answer = self.apply_encoded(Directory::command(None, command).encode());
        Directory::decision(answer).unwrap().unwrap();
    }

    fn apply_encoded(&mut self, command: bytes::Bytes) -> Answer {
        self.index += 1;
        let at = EntryPosition { index: self.index, now_ms: 1_800_000_000_000, level: self.level };
        let write = self.state.begin_write().unwrap();
        let mut answers = Vec::new();
        self.machine.apply(&write, at, &[command], &mut answers).unwrap();
        write.commit().unwrap();
        self.machine.committed();
        answers.remove(0)
    }

    fn create_entity(&mut self, action: Action) -> CreatedEntity {
        let Ok(Outcome::Created(made)) = self.apply_action(None, action) else { panic!() };
        made[0]
    }

    fn apply_step(
        &mut self,
        act: MigrationAction,
        items: Vec<CatalogRecord>,
        manifest: Option<Manifest>,
    ) -> Result<Outcome, Refusal> {
        let ledger = MigrationStep { venue: VENUE, epoch: EPOCH, act };
        let step = catalog::migration::CatalogMigrationStep { ledger, items, manifest, answers: Vec::new() };
        self.apply_action(None, Action::Transfer(Box::new(step)))
    }

    fn snapshot(&self) -> ReadTransaction {
        self.state.begin_read().unwrap()
    }

    fn change_stamp(&self) -> u64 {
        let state = self.snapshot();
        self.index + catalog::Snapshot::new(&state, &self.group.table_prefix()).change_stamp_offset().unwrap()
    }

    fn manifest(&self) -> Manifest {
        let state = self.snapshot();
        let catalog = catalog::Snapshot::new(&state, &self.group.table_prefix());
        let items = catalog.manifest(VENUE).unwrap();
        let counter = catalog.last_id_counter().unwrap();
        Manifest { items, counter, stamp: self.change_stamp() }
    }

    fn catalog_items(&self) -> Vec<CatalogRecord> {
        let state = self.snapshot();
        let catalog = catalog::Snapshot::new(&state, &self.group.table_prefix());
        let names = self.manifest().items.into_iter();
        names
            .map(|(name, _)| CatalogRecord { name, record: Blob(catalog.raw_record(name).unwrap().unwrap()) })
            .collect()
    }

    fn ledger_rows(&self) -> Vec<RowUpdate> {
        let state = self.snapshot();
        let ledger = Reader::open(&state, &self.group.table_prefix()).unwrap();
        let mut rows = Vec::new();
        let all = ledger.each_row::<FatalError>(VENUE, |name, value| {
            rows.push(RowUpdate { name, value: Some(Blob(value)) });
            Ok(())
        });
        all.unwrap();
        rows
    }

    /// Builds the `Settle` step, with the given ledger rows in its last batch.
    fn handover_step(&self, number: u64, rows: Vec<RowUpdate>) -> MigrationAction {
        let state = self.snapshot();
        let ledger = Reader::open(&state, &self.group.table_prefix()).unwrap();
        let digest = ledger.venue_digest(VENUE).unwrap();
        let departure = ledger.handover_point().unwrap();
        MigrationAction::Settle(Cutover {
            last: RowBatch::new(1, number, rows, Vec::new(), None),
            digest,
            departure,
            lost_after: None,
        })
    }

    /// Returns the epoch at which this group owns the venue.
    fn ownership_epoch(&self) -> u64 {
        let state = self.snapshot();
        let ledger = Reader::open(&state, &self.group.table_prefix()).unwrap();
        let MigrationState { epoch, stage } = ledger.migration_state(VENUE).unwrap();
        assert_eq!(stage, MigrationPhase::Owned);
        epoch
    }

    fn take_published_changes(&self) -> Vec<(u64, Change)> {
        let reported = std::mem::take(&mut *self.news.0.lock()).into_iter();
        reported
            .filter_map(|(stamp, change)| match change {
                PublicChange::Catalog(change) => Some((stamp, change)),
                PublicChange::Directory(_)
                | PublicChange::SessionEnded { .. }
                | PublicChange::SessionRoles(_) => None,
            })
            .collect()
    }
}

fn venue_details(name: &str) -> VenueDetails {
    VenueDetails {
        name: name.to_owned(),
        kind: VenueKind::Theater,
        address: String::new(),
        city: "Oakland".to_owned(),
        region: "CA".to_owned(),
        country: "US".to_owned(),
        zip: "94612".to_owned(),
        point: None,
        time_zone: "America/Los_Angeles".to_owned(),
        tax: None,
    }
}

fn is_refused(answer: &Result<Outcome, Refusal>, by: &marquee_ledger::Refusal) -> bool {
    matches!(answer, Err(Refusal::Sale(refusal)) if refusal == by)
}

/// Returns a source group with a venue that has two halls, an empty destination group, the venue and its main
/// hall.
fn source_and_destination() -> (TestGroup, TestGroup, CreatedEntity, CreatedEntity) {
    let mut from = TestGroup::new(2);
    let to = TestGroup::new(3);
    let create = Action::CreateVenue {
        number: Some(VENUE),
        key: Some("house".to_owned()),
        facts: venue_details("Fox"),
    };
    let venue = from.create_entity(create);
    let hall = |name: &str| Action::CreateHall {
        venue: venue.venue().unwrap(),
        key: Some(name.to_owned()),
        name: name.to_owned(),
        seat_map: Box::new(small_map()),
    };
    let main = from.create_entity(hall("main"));
    from.create_entity(hall("studio"));
    (from, to, venue, main)
}

#[test]
fn replica_that_missed_a_venues_arrival_cannot_supply_its_takeover() {
    let (creator, lagging, _venue, _hall) = source_and_destination();
    let has_venue = |replica: &TestGroup, epoch: u64, is_published: bool| {
        let state = replica.snapshot();
        let prefix = replica.group.table_prefix();
        let ledger = Reader::open(&state, &prefix).unwrap();
        let catalog = catalog::Snapshot::new(&state, &prefix);
        let placement = directory::Placement { epoch, ..directory::Placement::initial(VENUE, replica.group) };
        super::takeover::has_venue(&ledger, &catalog, &placement, is_published).unwrap()
    };
    assert!(has_venue(&creator, 0, true));
    assert!(has_venue(&creator, 1, true), "it missed only a canceled move");
    assert!(!has_venue(&creator, 2, true), "the venue has left and returned");
    assert!(!has_venue(&lagging, 1, false), "it missed the arrival");
    assert!(!has_venue(&lagging, 0, true), "it missed the creation");
    assert!(has_venue(&lagging, 0, false), "an unused placement must not block the promotion of a node");
}

#[test]
fn catalog_moves_with_the_ledger() {
    let (mut from, mut to, venue, main) = source_and_destination();
    let venue = venue.venue().unwrap();
    let rename = |name: &str| Action::UpdateVenue { venue, version: None, facts: venue_details(name) };
    let renamed = from.apply_action(Some(4), rename("Fox Theater")).unwrap();
    from.apply_step(MigrationAction::Prepare, Vec::new(), None).unwrap();
    to.apply_step(MigrationAction::Await { attempt: 1 }, Vec::new(), None).unwrap();
    let piece = RowBatch::new(1, 0, Vec::new(), Vec::new(), None);
    to.apply_step(MigrationAction::Arrive(piece), from.catalog_items(), None).unwrap();
    // During the copy, the venue is renamed and a hall is deleted.
    from.apply_action(None, rename("Fox Oakland")).unwrap();
    from.apply_action(None, Action::DeleteHall { hall: main.hall().unwrap(), version: None }).unwrap();
    from.take_published_changes();
    from.apply_step(MigrationAction::Depart { attempt: 1 }, Vec::new(), None).unwrap();
    let frozen = from.apply_action(Some(5), rename("Too late"));
    assert!(is_refused(&frozen, &marquee_ledger::Refusal::Moved), "{frozen:?}");
    assert!(frozen.unwrap_err().is_transient());

    // Without those changes, the handover is rejected and nothing is published.
    let settle = from.handover_step(1, from.ledger_rows());
    let lacks = to.apply_step(settle.clone(), Vec::new(), Some(from.manifest()));
    assert!(is_refused(&lacks, &marquee_ledger::Refusal::Incomplete), "{lacks:?}");
    let none = to.apply_step(settle.clone(), from.catalog_items(), None);
    assert!(is_refused(&none, &marquee_ledger::Refusal::Incomplete), "{none:?}");
    assert_eq!(to.take_published_changes(), []);
    let changed: Vec<CatalogRecord> = from
        .catalog_items()
        .into_iter()
        .filter(|item| item.name.kind == catalog::migration::RecordKind::Venue)
        .collect();
    let before = from.change_stamp();
    to.apply_step(settle, changed, Some(from.manifest())).unwrap();

    let reported = to.take_published_changes();
    assert!(
        reported.iter().all(|(stamp, _change)| *stamp > before),
        "stamps must be newer than the source's"
    );
    let reported: Vec<_> = reported.iter().map(|(_stamp, change)| change).collect();
    assert!(matches!(reported[..], [Change::Venue(_), Change::Hall(_), Change::SeatMap(..)]), "{reported:?}");
    let Change::Venue(known) = reported[0] else { panic!() };
    assert_eq!(known.facts.name, "Fox Oakland");
    assert_eq!(to.manifest().items, from.manifest().items);

    // The destination now accepts writes, and the organizer's entity keys have moved with the venue.
    assert!(matches!(to.apply_action(Some(5), rename("In time")), Ok(Outcome::Updated { version: 4 })));
    let again = Action::CreateHall {
        venue,
        key: Some("studio".to_owned()),
        name: "Studio".to_owned(),
        seat_map: Box::new(small_map()),
    };
    assert!(matches!(to.apply_action(None, again), Err(Refusal::KeyTaken { .. })));
    assert!(is_refused(&from.apply_action(None, rename("Here")), &marquee_ledger::Refusal::Moved));
    assert!(matches!(renamed, Outcome::Updated { version: 2 }));
    assert_eq!((to.ownership_epoch(), from.take_published_changes().len()), (EPOCH, 0));

    while let Ok(Outcome::Transferred(marquee_ledger::Outcome::Treated { count: 1 })) =
        from.apply_step(MigrationAction::Forget { limit: 1 }, Vec::new(), None)
    {}
    assert_eq!(from.manifest().items, []);
    assert_eq!(from.take_published_changes(), [], "deleting the moved rows must not publish changes");
}

#[test]
fn catalog_is_deleted_in_steps_before_the_ledger_finishes() {
    for others in [4, 40] {
        let (mut from, ..) = source_and_destination();
        for number in (VENUE + 1..).take(others) {
            from.create_entity(Action::CreateVenue {
                number: Some(number),
                key: None,
                facts: venue_details("Other"),
            });
        }
        from.apply_step(MigrationAction::Prepare, Vec::new(), None).unwrap();
        from.apply_step(MigrationAction::Depart { attempt: 1 }, Vec::new(), None).unwrap();
        from.level = marquee_state::levels::BOUNDED_CLEANUP;
        let prefix = from.group.table_prefix();
        // A new leader continues for as long as the ledger's stage is not `Gone`.
        let is_gone = |group: &TestGroup| {
            let state = group.snapshot();
            let ledger = Reader::open(&state, &prefix).unwrap();
            ledger.migration_state(VENUE).unwrap().stage == MigrationPhase::Gone
        };
        let mut steps = 0;
        while !is_gone(&from) {
            from.apply_step(MigrationAction::Forget { limit: 2 }, Vec::new(), None).unwrap();
            steps += 1;
            assert!(steps < others / 2 + 10, "each step resumes at the cursor");
        }
        assert!(steps > others / 2, "other venues' records count toward the limit");
        assert_eq!(from.manifest().items, []);
        assert_eq!(from.ledger_rows(), []);
        let state = from.snapshot();
        assert_eq!(catalog::Snapshot::new(&state, &prefix).manifest(VENUE + 1).unwrap().len(), 1);
        let repeated = from.apply_step(MigrationAction::Forget { limit: 2 }, Vec::new(), None);
        assert_eq!(repeated, Ok(Outcome::Transferred(marquee_ledger::Outcome::Treated { count: 0 })));
    }
}

#[test]
fn catalog_idempotency_records_move_with_the_venue() {
    let (mut from, mut to, venue, _main) = source_and_destination();
    let facts = venue_details("Fox Theater");
    let rename = Action::UpdateVenue { venue: venue.venue().unwrap(), version: None, facts };
    let first = from.apply_action(Some(4), rename.clone()).unwrap();
    from.apply_step(MigrationAction::Prepare, Vec::new(), None).unwrap();
    from.apply_step(MigrationAction::Depart { attempt: 1 }, Vec::new(), None).unwrap();
    to.apply_step(MigrationAction::Await { attempt: 1 }, Vec::new(), None).unwrap();
    let ledger = MigrationStep { venue: VENUE, epoch: EPOCH, act: from.handover_step(0, from.ledger_rows()) };
    let table = parts_journal_name(&from.group.table_prefix());
    let answers = venue_answers(&from.snapshot(), &table, VENUE, 0, 0, usize::MAX).unwrap();
    assert!(!answers.is_empty());
    let items = from.catalog_items();
    let manifest = Some(from.manifest());
    let step = catalog::migration::CatalogMigrationStep { ledger, items, manifest, answers };
    to.apply_action(None, Action::Transfer(Box::new(step))).unwrap();
    assert_eq!(to.apply_action(Some(4), rename), Ok(first), "a retry must return the original response");
}

#[test]
fn yielded_venue_rejects_writes_and_is_not_published() {
    let (mut from, mut to, venue, main) = source_and_destination();
    let venue = venue.venue().unwrap();
    let rename = |name: &str| Action::UpdateVenue { venue, version: None, facts: venue_details(name) };
    // The venue is taken over from a snapshot while the box office keeps running.
    let base = {
        let state = from.snapshot();
        let ledger = Reader::open(&state, &from.group.table_prefix()).unwrap();
        ledger.handover_point().unwrap()
    };
    to.apply_step(MigrationAction::Await { attempt: 1 }, Vec::new(), None).unwrap();
    to.apply_step(from.handover_step(0, from.ledger_rows()), from.catalog_items(), Some(from.manifest()))
        .unwrap();
    from.apply_action(None, rename("Fox Counter")).unwrap();
    let yielded = from.apply_step(MigrationAction::Yield { base }, Vec::new(), None).unwrap();
    assert!(matches!(yielded, Outcome::Transferred(marquee_ledger::Outcome::Stands(_))), "{yielded:?}");
    from.take_published_changes();
    assert!(is_refused(&from.apply_action(None, rename("Too late")), &marquee_ledger::Refusal::Moved));
    let hall = Action::RenameHall { hall: main.hall().unwrap(), version: None, name: "Late".to_owned() };
    assert!(is_refused(&from.apply_action(None, hall), &marquee_ledger::Refusal::Moved));

    // It is not published after a restart either, and the differences can be listed until its rows are
    // deleted.
    let state = from.state.begin_write().unwrap();
    let mut all = Vec::new();
    catalog::Catalog::new(&from.group.table_prefix()).open(&state, &mut all).unwrap();
    assert_eq!(all, []);
    drop(state);
    let state = from.snapshot();
    let changed = catalog::Snapshot::new(&state, &from.group.table_prefix()).changed_since(VENUE, 0).unwrap();
    let owners = to.manifest().items;
    let differing: Vec<_> =
        super::conflicts::unmerged_changes(changed, &owners).map(|item| item.label).collect();
    assert_eq!(differing, ["Fox Counter"], "the halls are the same");
    assert_eq!(from.take_published_changes(), []);
    while let Ok(Outcome::Transferred(marquee_ledger::Outcome::Treated { count: 1 })) =
        from.apply_step(MigrationAction::Forget { limit: 1 }, Vec::new(), None)
    {}
    assert_eq!(from.manifest().items, []);
}

#[test]
fn frozen_venue_is_not_republished_with_newer_stamps() {
    let (mut from, mut to, venue, _main) = source_and_destination();
    let notified_again = |from: &TestGroup| {
        let state = from.state.begin_write().unwrap();
        let mut all = Vec::new();
        catalog::Catalog::new(&from.group.table_prefix()).open(&state, &mut all).unwrap();
        let snapshot = from.snapshot();
        let published =
            catalog::Snapshot::new(&snapshot, &from.group.table_prefix()).all_as_changes().unwrap();
        assert_eq!(all, published, "opening and publishing a replica must yield the same changes");
        all.iter().filter(|change| matches!(change, Change::Venue(_) | Change::Hall(_))).count()
    };
    from.apply_step(MigrationAction::Prepare, Vec::new(), None).unwrap();
    assert_eq!(notified_again(&from), 3);
    from.apply_step(MigrationAction::Depart { attempt: 1 }, Vec::new(), None).unwrap();
    to.apply_step(MigrationAction::Await { attempt: 1 }, Vec::new(), None).unwrap();
    to.apply_step(from.handover_step(0, from.ledger_rows()), from.catalog_items(), Some(from.manifest()))
        .unwrap();
    // The source applies unrelated commands, so its stamp passes that of the destination's first event for
    // the venue.
    for _again in 0..5 {
        from.apply_action(None, Action::CreateEvents { events: Vec::new() }).ok();
    }
    assert!(to.take_published_changes().iter().any(|(stamp, _change)| *stamp < from.change_stamp()));
    assert_eq!(notified_again(&from), 0);

    // If the move is cancelled, the venue is published again.
    let (mut stays, _to, ..) = source_and_destination();
    stays.apply_step(MigrationAction::Prepare, Vec::new(), None).unwrap();
    stays.apply_step(MigrationAction::Depart { attempt: 1 }, Vec::new(), None).unwrap();
    stays.take_published_changes();
    stays.apply_step(MigrationAction::Stay, Vec::new(), None).unwrap();
    let reported = stays.take_published_changes();
    let is_venue =
        |change: &Change| matches!(change, Change::Venue(known) if known.id == venue.venue().unwrap());
    assert!(
        reported.iter().any(|(stamp, change)| *stamp == stays.change_stamp() && is_venue(change)),
        "{reported:?}"
    );
}

/// Returns a directory in which the venue is moving from g2 to g3.
fn directory_with_a_move() -> TestGroup {
    let facts = |name: &str| NodeDescription {
        name: name.to_owned(),
        region: String::new(),
        zone: String::new(),
        location: None,
        http: String::new(),
        quic: ([127, 0, 0, 1], 7400).into(),
    };
    let mut first = TestGroup::new(1);
    first.apply_to_directory(directory::Command::Found(facts("first")));
    for (token, name) in [([2; 32], "second"), ([3; 32], "third")] {
        first.apply_to_directory(directory::Command::IssueToken { hash: token, expires_ms: u64::MAX });
        first.apply_to_directory(directory::Command::Join {
            token,
            facts: facts(name),
            group: GroupKind::Shared,
        });
    }
    for _venue in 1..=VENUE {
        first.apply_to_directory(directory::Command::PlaceVenue { group: GroupId(2) });
    }
    first.apply_to_directory(directory::Command::BeginMove { venue: VENUE, to: GroupId(3) });
    first
}

fn read_holdings(groups: &[TestGroup]) -> BTreeMap<GroupId, GroupHoldings> {
    groups
        .iter()
        .map(|one| (one.group, GroupHoldings::read(&one.snapshot(), one.group, 0).unwrap()))
        .collect()
}

#[test]
fn restore_resolves_a_move_from_any_combination_of_stages() {
    for combination in 0..12_usize {
        let source_stage = combination / 4;
        let has_settled = combination & 2 != 0;
        let is_recorded = combination & 1 != 0;
        let (mut from, mut to, ..) = source_and_destination();
        from.apply_step(MigrationAction::Prepare, Vec::new(), None).unwrap();
        to.apply_step(MigrationAction::Await { attempt: 1 }, Vec::new(), None).unwrap();
        if has_settled {
            let settle = from.handover_step(0, from.ledger_rows());
            to.apply_step(settle, from.catalog_items(), Some(from.manifest())).unwrap();
        }
        let source_steps = [MigrationAction::Depart { attempt: 1 }, MigrationAction::Forget { limit: 1_000 }];
        for step in source_steps.into_iter().take(source_stage) {
            from.apply_step(step, Vec::new(), None).unwrap();
        }
        let mut first = directory_with_a_move();
        if is_recorded {
            first.apply_to_directory(directory::Command::FinishMove {
                venue: VENUE,
                epoch: EPOCH,
                to: GroupId(3),
            });
        }

        let mut groups = [first, from, to];
        let before = read_holdings(&groups);
        let mut apply = |group: GroupId, command: bytes::Bytes| {
            Ok::<Answer, Infallible>(groups[group.0 as usize - 1].apply_encoded(command))
        };
        resolve_moves(&before, &mut apply).unwrap();
        let after = read_holdings(&groups);
        let is_lost = source_stage == 2 && !has_settled;
        assert_eq!(check_placements(&after).is_empty(), !is_lost, "combination {combination}");
        if !is_lost {
            let placement = directory_of(&after).unwrap().placement(VENUE);
            let owner = GroupId(if has_settled { 3 } else { 2 });
            assert_eq!((placement.group, placement.moving_to), (owner, None), "combination {combination}");
            let has_records = groups.each_ref().map(|group| !group.manifest().items.is_empty());
            assert_eq!(has_records, [false, !has_settled, has_settled], "combination {combination}");
        }
    }
}
