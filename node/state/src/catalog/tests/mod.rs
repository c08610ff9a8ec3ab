//! Tests of catalog commands and queries, using a mock ledger.

mod performance_lists;
mod terms;
mod venue_updates;

use std::collections::BTreeSet;
use std::sync::Arc;

use marquee_ledger::catalog::terms::{HallOccupancy, PerformanceStatus, RefundPolicy};
use marquee_ledger::pricing::{Percent, Tax, TaxRounding};
use marquee_ledger::{AccountId, EventId, FatalError, HallId, LogPosition, PerformanceId, VenueId};
use marquee_replication::Level;
use marquee_search::matching::Query;
use marquee_search::places::CityName;
use redb::ReadableDatabase as _;

use super::cache::{CatalogCache, DirtyEntities, EventScope};
use super::command::{
    Action, ActionRequest, Actor, Change, Command, CreatedEntity, OfferedPrice, Outcome, PerformanceOffer,
    Refusal,
};
use super::component::{Catalog, LedgerAccess};
use super::entity::{Aid, EventDetails, EventKind, HoldTimeouts, Point, Schedule, VenueDetails, VenueKind};
use super::example::small_map;
use super::query::{EventFilter, LocationFilter, PostalCodeArea, TimeBound};
use super::rules::TaxSetting;
use super::tables::{EntityKind, Snapshot};
use crate::component::{Component, EntryContext, NoDependencies};

const OWNER: Actor = Actor { account: AccountId(1), operator: false };
const STRANGER: Actor = Actor { account: AccountId(2), operator: false };
const OPERATOR: Actor = Actor { account: AccountId(3), operator: true };
/// 2026-12-01T00:00:00Z.
const NOW_MS: u64 = 1_796_083_200_000;
const HOUR_MS: u64 = 3_600_000;

/// A mock ledger that records commands, and can be set to refuse the next one.
#[derive(Default)]
struct MockLedger {
    commands: Vec<marquee_ledger::Command>,
    refusal: Option<marquee_ledger::Refusal>,
}

impl LedgerAccess for MockLedger {
    fn ask(
        &mut self,
        command: marquee_ledger::Command,
    ) -> Result<Result<marquee_ledger::Outcome, marquee_ledger::Refusal>, FatalError> {
        self.commands.push(command);
        Ok(self.refusal.take().map_or(Ok(marquee_ledger::Outcome::Done), Err))
    }
}

struct Fixture {
    state: redb::Database,
    part: Catalog,
    copy: Arc<CatalogCache>,
    ledger: MockLedger,
    level: Level,
}

impl Fixture {
    fn new() -> Self {
        let state =
            redb::Database::builder().create_with_backend(redb::backends::InMemoryBackend::new()).unwrap();
        let copy = Arc::new(CatalogCache::default());
        let mut part = Catalog::new("g1");
        let write = state.begin_write().unwrap();
        part.open(&write, &mut Vec::new()).unwrap();
        write.commit().unwrap();
        Self { state, part, copy, ledger: MockLedger::default(), level: Level::FIRST }
    }

    fn apply_command(&mut self, by: Actor, action: Action) -> Result<Outcome, Refusal> {
        let write = self.state.begin_write().unwrap();
        let at = LogPosition { index: 1, now_ms: NOW_MS };
        let mut changes: Vec<Change> = Vec::new();
        let command = Command::Act(ActionRequest { by, action });
        let mut entry = EntryContext {
            state: &write,
            at,
            level: self.level,
            sales: &mut self.ledger,
            residents: &NoDependencies,
        };
        let answer = self.part.apply(&mut entry, &command, &mut changes).unwrap();
        write.commit().unwrap();
        assert!(answer.is_ok() || changes.is_empty(), "a refusal changes nothing");
        self.copy.publish(changes);
        answer
    }

    fn create(&mut self, action: Action) -> CreatedEntity {
        match self.apply_command(OWNER, action) {
            Ok(Outcome::Created(created)) => created[0],
            other => panic!("not created: {other:?}"),
        }
    }

    fn create_venue(&mut self, name: &str, city: &str, zip: &str, at: (f64, f64), zone: &str) -> VenueId {
        let facts = VenueDetails {
            name: name.to_owned(),
            kind: VenueKind::Theater,
            address: "1 Main Street".to_owned(),
            city: city.to_owned(),
            region: String::new(),
            country: "US".to_owned(),
            zip: zip.to_owned(),
            point: Point::from_degrees(at.0, at.1),
            time_zone: zone.to_owned(),
            tax: None,
        };
        let CreatedEntity::Venue(id) = self.create(Action::CreateVenue { number: None, key: None, facts })
        else {
            panic!()
        };
        id
    }

    fn create_hall(&mut self, venue: VenueId) -> HallId {
        let seat_map = Box::new(small_map());
        let create = Action::CreateHall { venue, key: None, name: "Main".to_owned(), seat_map };
        let CreatedEntity::Hall(id) = self.create(create) else { panic!() };
        id
    }

    fn create_event(&mut self, kind: EventKind, title: &str) -> EventId {
        let events = vec![(None, event_details(kind, title))];
        let CreatedEntity::Event(id) = self.create(Action::CreateEvents { events }) else { panic!() };
        id
    }

    fn create_performance(&mut self, event: EventId, hall: HallId, in_hours: u64) -> PerformanceId {
        let create = Action::CreatePerformance {
            key: None,
            event,
            event_owner: None,
            hall,
            offer: offer_in_hours(in_hours),
        };
        let CreatedEntity::Performance(id) = self.create(create) else { panic!() };
        id
    }

    fn matching_titles(&self, filter: &EventFilter) -> Vec<String> {
        let page = self.copy.read().events(filter, None, NOW_MS, 200);
        assert_eq!(page.next, None);
        page.items.into_iter().map(|listed| listed.event.facts.title.clone()).collect()
    }
}

fn event_details(kind: EventKind, title: &str) -> EventDetails {
    EventDetails {
        kind,
        title: title.to_owned(),
        performers: vec!["Zoë Ångström".to_owned()],
        language: "en".to_owned(),
        duration_min: Some(90),
        ..EventDetails::default()
    }
}

fn schedule_in_hours(in_hours: u64) -> Schedule {
    let starts_at_ms = NOW_MS + in_hours * HOUR_MS;
    Schedule {
        starts_at_ms,
        doors_at_ms: None,
        on_sale_from_ms: 0,
        on_sale_until_ms: starts_at_ms,
        occupancy: None,
    }
}

fn offer_in_hours(in_hours: u64) -> PerformanceOffer {
    PerformanceOffer {
        seat_map_version: None,
        schedule: schedule_in_hours(in_hours),
        currency: "USD".parse().unwrap(),
        concessions: vec!["adult".to_owned(), "child".to_owned()],
        prices: vec![
            OfferedPrice { category: "best".to_owned(), concession: "child".to_owned(), amount: 900 },
            OfferedPrice { category: "floor".to_owned(), concession: "adult".to_owned(), amount: 1_500 },
        ],
        refund: RefundPolicy { until_ms_before: 0, share_basis_points: 10_000, halves_up: false },
        ticket_limit: 8,
        pace: HoldTimeouts { hold_ms: 600_000, extension_ms: 300_000, payment_ms: 600_000 },
        accessibility: BTreeSet::from([Aid::Captions]),
        formats: None,
        rules: Vec::new(),
    }
}

/// Sets up a venue in Oakland with one hall, and one event with a performance there in 20 hours.
fn oakland_fixture() -> (Fixture, VenueId, HallId, EventId, PerformanceId) {
    let mut bench = Fixture::new();
    let venue =
        bench.create_venue("Fox Theater", "Oakland", "94612", (37.808, -122.270), "America/Los_Angeles");
    let hall = bench.create_hall(venue);
    let event = bench.create_event(EventKind::Concert, "Harbour Lights");
    let performance = bench.create_performance(event, hall, 20);
    (bench, venue, hall, event, performance)
}

#[test]
fn tax_change_amends_current_performances_by_hall_and_reads_no_past_ones() {
    let mut fixture = Fixture::new();
    let venue = fixture.create_venue("Fox", "Oakland", "94612", (37.8, -122.3), "UTC");
    let first_hall = fixture.create_hall(venue);
    let second_hall = fixture.create_hall(venue);
    let event = fixture.create_event(EventKind::Movie, "Metropolis");
    let before_restart = fixture.create_performance(event, second_hall, 10);
    let write = fixture.state.begin_write().unwrap();
    fixture.part = Catalog::new("g1");
    fixture.part.open(&write, &mut Vec::new()).unwrap();
    write.commit().unwrap();
    let [after_restart, past] = [20, 30].map(|hours| fixture.create_performance(event, first_hall, hours));
    let schedule = Schedule { starts_at_ms: HOUR_MS, on_sale_until_ms: HOUR_MS, ..schedule_in_hours(0) };
    fixture.apply_command(OWNER, Action::Reschedule { performance: past, version: None, schedule }).unwrap();
    let write = fixture.state.begin_write().unwrap();
    let table = redb::TableDefinition::<u128, &[u8]>::new("g1/catalog_performances");
    write.open_table(table).unwrap().insert(past.0, b"unreadable".as_slice()).unwrap();
    write.commit().unwrap();

    let mut facts = fixture.copy.read().venue(venue).unwrap().facts.clone();
    let rate: Percent = "7".parse().unwrap();
    facts.tax = Some(TaxSetting::Set(Tax { rate, is_included: true, rounding: TaxRounding::default() }));
    fixture.ledger.commands.clear();
    fixture.apply_command(OWNER, Action::UpdateVenue { venue, version: None, facts }).unwrap();
    let amended = fixture.ledger.commands.iter().map(|command| {
        let marquee_ledger::Command::AmendPerformance { performance, .. } = command else {
            panic!("{command:?}")
        };
        *performance
    });
    assert_eq!(amended.collect::<Vec<_>>(), [after_restart, before_restart]);
}

#[test]
fn current_listed_events_omit_only_finished_ones() {
    let (mut fixture, _venue, hall, concert, _performance) = oakland_fixture();
    let [announced, exhibition] = ["Soon", "Long"].map(|title| fixture.create_event(EventKind::Movie, title));
    let id = fixture.create_performance(exhibition, hall, 30);
    let mut long = Arc::clone(fixture.copy.read().performance(id).unwrap());
    Arc::make_mut(&mut long).schedule.on_sale_until_ms = NOW_MS + 500 * HOUR_MS;
    fixture.copy.publish([Change::Performance(long)]);
    let catalog = fixture.copy.read();
    let listed = |hours: u64| -> Vec<EventId> {
        catalog.current_listed_events_of(None, NOW_MS + hours * HOUR_MS).map(|event| event.id).collect()
    };
    assert_eq!(listed(0), [concert, announced, exhibition]);
    assert_eq!(listed(400), [announced, exhibition]);
    assert_eq!(listed(2_000), [announced]);
}

#[test]
fn unfinished_schedules_list_a_long_sale_once_until_it_ends() {
    let (mut fixture, _venue, hall, event, short) = oakland_fixture();
    let long = fixture.create_performance(event, hall, 30);
    let mut exhibition = Arc::clone(fixture.copy.read().performance(long).unwrap());
    Arc::make_mut(&mut exhibition).schedule.on_sale_until_ms = NOW_MS + 500 * HOUR_MS;
    fixture.copy.publish([Change::Performance(exhibition)]);
    let catalog = fixture.copy.read();
    for (hours, expected) in
        [(0, vec![short, long]), (20, vec![long]), (54, vec![long]), (499, vec![long]), (500, vec![])]
    {
        let at_ms = NOW_MS + hours * HOUR_MS;
        let sold_by = |seller: Actor| -> Vec<PerformanceId> {
            let seller = marquee_ledger::OrganizationId::from_owner(seller.account);
            catalog.unfinished_organization_schedule(seller, at_ms).map(|found| found.id).collect()
        };
        assert_eq!(catalog.unfinished_schedule(at_ms).map(|found| found.id).collect::<Vec<_>>(), expected);
        assert_eq!(
            catalog.unfinished_event_schedule(event, at_ms).map(|found| found.id).collect::<Vec<_>>(),
            expected
        );
        assert_eq!((sold_by(OWNER), sold_by(STRANGER)), (expected, Vec::new()));
    }
}

#[test]
fn changing_a_venue_reindexes_only_events_with_upcoming_performances() {
    let (mut fixture, venue, hall, _past, _performance) = oakland_fixture();
    let upcoming = fixture.create_event(EventKind::Concert, "Encore");
    fixture.create_performance(upcoming, hall, 500);
    let mut changed = Arc::clone(fixture.copy.read().venue(venue).unwrap());
    // The first event has been over for more than the margin of a week.
    Arc::make_mut(&mut changed).stamp.updated_ms = NOW_MS + 400 * HOUR_MS;
    fixture.copy.drain_dirty();
    fixture.copy.publish([Change::Venue(changed)]);
    assert_eq!(fixture.copy.drain_dirty().events, BTreeSet::from([upcoming]));
}

#[test]
fn ids_contain_the_venue_and_creation_also_updates_the_ledger() {
    let (mut bench, venue, hall, event, performance) = oakland_fixture();
    assert_eq!(
        (hall.partition(), performance.partition(), event.partition()),
        (venue.partition(), venue.partition(), 0)
    );
    let second = bench.create_venue("Club", "Oakland", "94607", (37.8, -122.3), "America/Los_Angeles");
    assert_ne!(second.partition(), venue.partition());
    let asked = std::mem::take(&mut bench.ledger.commands);
    let [marquee_ledger::Command::DefineLayout { hall: defined, version: 1, layout }, open] =
        asked.as_slice()
    else {
        panic!("{asked:?}")
    };
    assert_eq!((*defined, layout.seat_count()), (hall, 5));
    let marquee_ledger::Command::OpenPerformance { performance: opened, terms } = open else { panic!() };
    assert_eq!(*opened, performance);
    let prices: Vec<_> = terms.prices.iter().map(|p| (p.category, p.concession, p.amount)).collect();
    assert_eq!(prices, [(0, 1, 900), (1, 0, 1_500)], "names are resolved to indices");
    let read = bench.state.begin_read().unwrap();
    assert_eq!(Snapshot::new(&read, "g1").seat_map(hall, 1).unwrap(), Some(small_map()));
}

#[test]
fn ledger_refusal_leaves_the_catalog_unchanged() {
    let (mut bench, _, hall, event, performance) = oakland_fixture();
    let before = bench.copy.read().performance(performance).cloned().unwrap();
    let in_use = marquee_ledger::Refusal::SeatsInUse { first: 3, count: 1 };
    let actions = [
        Action::UpdatePerformance { performance, version: Some(1), offer: offer_in_hours(30) },
        Action::Reschedule { performance, version: Some(1), schedule: schedule_in_hours(30) },
        Action::CancelPerformance { performance, version: Some(1), reason: "Fire".to_owned() },
        Action::DeletePerformance { performance, version: Some(1) },
        Action::CreatePerformance {
            key: Some("k".to_owned()),
            event,
            event_owner: None,
            hall,
            offer: offer_in_hours(9),
        },
        Action::PutSeatMap { hall, version: Some(1), seat_map: Box::new(small_map()) },
    ];
    for action in actions {
        bench.ledger.refusal = Some(in_use.clone());
        assert_eq!(bench.apply_command(OWNER, action), Err(Refusal::Sale(in_use.clone())));
    }
    let index = bench.copy.read();
    assert_eq!(index.performance(performance), Some(&before));
    assert_eq!(index.performances_of(event).count(), 1);
    assert_eq!(index.hall(hall).unwrap().maps.len(), 1);
    assert_eq!(index.id_by_external_key(OWNER.account, EntityKind::Performance, "k"), None);
}

#[test]
fn update_with_stale_version_is_refused() {
    let (mut bench, _, _, id, _) = oakland_fixture();
    let write =
        |version| Action::UpdateEvent { event: id, version, facts: event_details(EventKind::Talk, "Second") };
    assert_eq!(bench.apply_command(OWNER, write(Some(1))), Ok(Outcome::Updated { version: 2 }));
    assert_eq!(bench.apply_command(OWNER, write(Some(1))), Err(Refusal::Stale { version: 2 }));
    assert_eq!(bench.apply_command(OWNER, write(None)), Ok(Outcome::Updated { version: 3 }));
    assert_eq!(bench.copy.read().event(id).unwrap().stamp.version, 3);
}

#[test]
fn only_the_owner_or_an_operator_can_modify() {
    let (mut bench, venue, hall, id, performance) = oakland_fixture();
    let actions = || {
        [
            Action::UpdateEvent { event: id, version: None, facts: event_details(EventKind::Talk, "Mine") },
            Action::RenameHall { hall, version: None, name: "Mine".to_owned() },
            Action::CreatePerformance {
                key: None,
                event: id,
                event_owner: None,
                hall,
                offer: offer_in_hours(9),
            },
            Action::Reschedule { performance, version: None, schedule: schedule_in_hours(30) },
            Action::DeletePerformance { performance, version: None },
            Action::DeleteVenue { venue, version: None },
        ]
    };
    for action in actions() {
        assert_eq!(bench.apply_command(STRANGER, action), Err(Refusal::NotYours));
    }
    let renamed = Action::RenameHall { hall, version: None, name: "Great Hall".to_owned() };
    assert!(bench.apply_command(OPERATOR, renamed).is_ok());
    let index = bench.copy.read();
    assert_eq!(index.hall(hall).unwrap().stamp.owner, OWNER.account, "the hall keeps its owner");
}

#[test]
fn authorization_follows_roles_venue_limits_policies_and_shares() {
    use marquee_ledger::OrganizationId;

    use crate::accounts::{Role, Roles};
    use crate::organizations::{
        Denial, Member, MemberRole, Membership, Organization, OrganizationProfile, OrganizationStatus,
        Permission, Principal, Resource, SecurityPolicy, VenueShare, authorize,
    };

    let (mut bench, venue, hall, event, performance) = oakland_fixture();
    let second = bench.create_venue("Roxy", "Oakland", "94612", (37.8, -122.2), "America/Los_Angeles");
    let mut catalog = super::cache::CatalogIndex::default();
    let principal = |account, role| Principal {
        account,
        roles: Roles::default().with(role),
        has_second_factor: false,
        session_age_ms: 10,
    };
    let founder = principal(OWNER.account, Role::Organizer);
    let guest = principal(STRANGER.account, Role::Organizer);
    let [reader, limited] = [8, 9].map(|id| principal(AccountId(id), Role::Customer));
    let [id, guest_id] = [OWNER.account, STRANGER.account].map(OrganizationId::from_owner);
    let denial = |catalog: &super::cache::CatalogIndex, by: Principal, permission, resource| {
        authorize(catalog, &by, permission, resource).err()
    };
    assert_eq!(
        denial(&catalog, founder, Permission::View, Resource::Event(event)),
        Some(Denial::UnknownResource)
    );

    {
        let copy = bench.copy.read();
        let venues = copy.venues_all().cloned().map(Change::Venue);
        let halls = copy.halls().cloned().map(Change::Hall);
        let events = copy.events_all().cloned().map(Change::Event);
        let performances = copy.performances_of(event).cloned().map(Change::Performance);
        venues.chain(halls).chain(events).chain(performances).for_each(|change| catalog.apply_change(change));
    }
    let edit = Permission::EditCatalog;
    let dismissed = principal(OWNER.account, Role::Customer);
    assert_eq!(denial(&catalog, founder, edit, Resource::Hall(hall)), None);
    assert_eq!(denial(&catalog, dismissed, edit, Resource::Hall(hall)), Some(Denial::NotAMember));
    assert_eq!(denial(&catalog, guest, Permission::View, Resource::Event(event)), Some(Denial::NotAMember));
    assert_eq!(
        denial(&catalog, principal(OPERATOR.account, Role::Operator), edit, Resource::Event(event)),
        None
    );
    let guest_grant = authorize(&catalog, &guest, edit, Resource::AnyVenueOf(guest_id)).unwrap();
    assert!(!guest_grant.may_schedule_in(&catalog, hall));

    let member = |by: Principal, role, venues| Member {
        account: by.account,
        membership: Membership { role, venues },
        joined_ms: 0,
    };
    let record = Organization {
        id,
        version: 1,
        created_ms: 0,
        status: OrganizationStatus::Active,
        profile: OrganizationProfile::default(),
        members: vec![
            member(reader, MemberRole::ReadOnly, Vec::new()),
            member(limited, MemberRole::Manager, vec![second]),
        ],
        api_keys: Vec::new(),
        policy: SecurityPolicy::default(),
        payout_account: None,
        fee: None,
        shares: vec![VenueShare { venue, guest: guest_id }],
    };
    catalog.organizations.insert(Arc::new(record.clone()));
    assert!(guest_grant.may_schedule_in(&catalog, hall));
    let sale = Resource::Sale { event, venue: venue.partition() };
    for (by, permission, resource, expected) in [
        (reader, Permission::ViewOrders, sale, None),
        (
            Principal { roles: Roles::BUYER_ONLY, ..reader },
            Permission::ViewOrders,
            sale,
            Some(Denial::NotAMember),
        ),
        (reader, Permission::Refund, sale, Some(Denial::Role(MemberRole::ReadOnly))),
        (limited, edit, Resource::Venue(second), None),
        (limited, Permission::View, Resource::Event(event), None),
        (limited, edit, Resource::Event(event), Some(Denial::Venue)),
        (limited, edit, Resource::Performance(performance), Some(Denial::Venue)),
        (limited, Permission::ViewOrders, sale, Some(Denial::Venue)),
        (limited, Permission::ManageWebhooks, Resource::AnyVenueOf(id), Some(Denial::Venue)),
        (guest, edit, Resource::Hall(hall), Some(Denial::NotAMember)),
    ] {
        assert_eq!(denial(&catalog, by, permission, resource), expected, "{permission:?} {resource:?}");
    }
    assert_eq!(Resource::Event(event).message_owner(&catalog, reader.account), OWNER.account);
    assert_eq!(Resource::Event(event).message_owner(&catalog, guest.account), guest.account);

    let policy =
        |requires_second_factor, session_max_ms| SecurityPolicy { requires_second_factor, session_max_ms };
    for (status, policy, expected) in [
        (OrganizationStatus::Active, policy(true, None), Some(Denial::SecondFactor)),
        (OrganizationStatus::Active, policy(false, Some(9)), Some(Denial::SessionTooOld)),
        (OrganizationStatus::Pending, policy(false, None), None),
        (OrganizationStatus::Declined, policy(false, None), Some(Denial::Pending)),
        (OrganizationStatus::Suspended, policy(false, Some(10)), None),
    ] {
        catalog.organizations.insert(Arc::new(Organization { status, policy, ..record.clone() }));
        assert_eq!(denial(&catalog, limited, edit, Resource::Venue(second)), expected);
    }
}

#[test]
fn entities_with_performances_cannot_be_deleted() {
    let (mut bench, venue, hall, event, performance) = oakland_fixture();
    let remove_venue = || Action::DeleteVenue { venue, version: None };
    for action in [
        remove_venue(),
        Action::DeleteHall { hall, version: None },
        Action::DeleteEvent { event, version: None },
    ] {
        assert_eq!(bench.apply_command(OWNER, action), Err(Refusal::HasPerformances));
    }
    let withdraw = Action::DeletePerformance { performance, version: None };
    assert_eq!(bench.apply_command(OWNER, withdraw), Ok(Outcome::Deleted));
    assert_eq!(bench.apply_command(OWNER, remove_venue()), Ok(Outcome::Deleted));
    assert_eq!(bench.apply_command(OWNER, remove_venue()), Err(Refusal::UnknownVenue));
    let read = bench.state.begin_read().unwrap();
    assert_eq!(Snapshot::new(&read, "g1").seat_map(hall, 1).unwrap(), None, "its halls were deleted with it");
    let index = bench.copy.read();
    assert!(index.venue(venue).is_none() && index.hall(hall).is_none() && index.halls_of(venue).count() == 0);
}

#[test]
fn a_lost_event_gets_an_unlisted_placeholder() {
    let (mut bench, _venue, _hall, _event, performance) = oakland_fixture();
    let event = EventId::from_parts(NOW_MS, 0, 999);
    let mut orphan = Arc::clone(bench.copy.read().performance(performance).unwrap());
    Arc::make_mut(&mut orphan).event = event;
    bench.copy.publish([Change::Performance(orphan)]);
    assert_eq!(bench.copy.read().performances_without_event().len(), 1);

    let preview = super::publication::PreviewKey::from_seed(&[0; 32], event);
    bench.submit(&Command::CreatePlaceholderEvent { event, owner: OWNER.account, preview });
    let index = bench.copy.read();
    assert_eq!(index.draft(event).unwrap().stamp.owner, OWNER.account);
    assert!(index.performances_without_event().is_empty() && index.performance(performance).is_none());
}

#[test]
fn external_key_is_unique_per_owner_and_freed_on_delete() {
    let mut bench = Fixture::new();
    let keyed = |key: &str| (Some(key.to_owned()), event_details(EventKind::Movie, key));
    let create = |keys: &[&str]| Action::CreateEvents { events: keys.iter().map(|key| keyed(key)).collect() };
    let CreatedEntity::Event(first) = bench.create(create(&["a"])) else { panic!() };
    let taken = Refusal::KeyTaken { key: "a".to_owned(), by: CreatedEntity::Event(first) };
    assert_eq!(bench.apply_command(OWNER, create(&["b", "a"])), Err(taken));
    assert!(matches!(bench.apply_command(OWNER, create(&["b", "b"])), Err(Refusal::Invalid(_))));
    assert_eq!(bench.copy.read().events.len(), 1, "a rejected batch creates nothing");
    assert!(bench.apply_command(STRANGER, create(&["a"])).is_ok(), "keys are scoped to their owner");
    assert_eq!(
        bench.apply_command(OWNER, Action::DeleteEvent { event: first, version: None }),
        Ok(Outcome::Deleted)
    );
    assert!(bench.apply_command(OWNER, create(&["a"])).is_ok());
}

#[test]
fn every_earlier_start_is_recorded() {
    let (mut bench, _, _, _, performance) = oakland_fixture();
    let start_ms = |hours| schedule_in_hours(hours).starts_at_ms;
    let mut reschedule = |level, schedule| {
        bench.level = Level(level);
        assert!(
            bench.apply_command(OWNER, Action::Reschedule { performance, version: None, schedule }).is_ok()
        );
        let catalog = bench.copy.read();
        catalog.performance(performance).unwrap().earlier_starts_ms.clone()
    };
    assert!(reschedule(22, schedule_in_hours(21)).is_empty());
    assert_eq!(reschedule(23, schedule_in_hours(22)), [20, 21].map(start_ms));
    // Without `moved`, the change is no rescheduling.
    let occupancy =
        Some(HallOccupancy { until_ms: start_ms(24), is_shared: true, ends_sale: true, moved: None });
    assert_eq!(reschedule(23, Schedule { occupancy, ..schedule_in_hours(23) }), [20, 21, 22].map(start_ms));
}

#[test]
fn seat_map_versions_are_immutable() {
    let (mut bench, _, hall, _, performance) = oakland_fixture();
    let mut wider = small_map();
    wider.width += 500;
    let put =
        |map: &super::SeatMap| Action::PutSeatMap { hall, version: None, seat_map: Box::new(map.clone()) };
    assert!(bench.apply_command(OWNER, put(&wider)).is_ok());
    let read = bench.state.begin_read().unwrap();
    let maps = Snapshot::new(&read, "g1");
    assert_eq!(maps.seat_map(hall, 1).unwrap(), Some(small_map()));
    assert_eq!(maps.seat_map(hall, 2).unwrap().as_ref(), Some(&wider));
    assert_eq!(bench.copy.read().performance(performance).unwrap().seat_map_version, 1);
    let moved = PerformanceOffer { seat_map_version: Some(2), ..offer_in_hours(20) };
    let update = |offer| Action::UpdatePerformance { performance, version: None, offer };
    assert!(bench.apply_command(OWNER, update(moved)).is_ok());
    assert!(bench.apply_command(OWNER, update(offer_in_hours(21))).is_ok());
    assert_eq!(
        bench.copy.read().performance(performance).unwrap().seat_map_version,
        2,
        "an omitted seat map version stays unchanged"
    );
    let ahead = PerformanceOffer { seat_map_version: Some(3), ..offer_in_hours(20) };
    assert_eq!(bench.apply_command(OWNER, update(ahead)), Err(Refusal::UnknownSeatMap { version: 3 }));
    wider.seats.y.pop();
    assert!(matches!(bench.apply_command(OWNER, put(&wider)), Err(Refusal::Invalid(_))));
}

#[test]
fn price_must_refer_to_a_known_category_and_concession() {
    let (mut bench, _, hall, event, _) = oakland_fixture();
    let mut priced = |category: &str, concession: &str| {
        let mut offer = offer_in_hours(20);
        offer.prices[1].category = category.to_owned();
        offer.prices[1].concession = concession.to_owned();
        bench
            .apply_command(
                OWNER,
                Action::CreatePerformance { key: None, event, event_owner: None, hall, offer },
            )
            .map(|_| ())
    };
    let category = Refusal::UnknownCategory { category: "box".to_owned(), price: 1 };
    assert_eq!(priced("box", "adult"), Err(category));
    let concession = Refusal::UnknownConcession { concession: "senior".to_owned(), price: 1 };
    assert_eq!(priced("best", "senior"), Err(concession));
    assert_eq!(priced("best", "adult"), Ok(()));
}

#[test]
fn a_cancelled_performance_is_shown_as_such_and_not_offered() {
    let (mut bench, _, _, event, performance) = oakland_fixture();
    let cancel = Action::CancelPerformance { performance, version: Some(1), reason: "Storm".to_owned() };
    assert_eq!(bench.apply_command(OWNER, cancel), Ok(Outcome::Updated { version: 2 }));
    let again = Action::CancelPerformance { performance, version: None, reason: "Flood".to_owned() };
    let cancelled = Refusal::Sale(marquee_ledger::Refusal::PerformanceCancelled);
    assert_eq!(bench.apply_command(OWNER, again), Err(cancelled));
    let index = bench.copy.read();
    let known = index.performance(performance).unwrap();
    assert_eq!((known.status, known.cancelled_because.as_str()), (PerformanceStatus::Cancelled, "Storm"));
    assert_eq!(index.performances(event, None, None, None, 9).items.len(), 1);
    assert!(index.events(&EventFilter::default(), None, NOW_MS, 9).items[0].next.is_none());
}

#[test]
fn in_memory_copy_is_identical_after_reopening() {
    let (mut bench, venue, hall, event, performance) = oakland_fixture();
    assert!(
        bench
            .apply_command(OWNER, Action::RenameHall { hall, version: None, name: "Big".to_owned() })
            .is_ok()
    );
    let copy = Arc::new(CatalogCache::default());
    let write = bench.state.begin_write().unwrap();
    let mut all = Vec::new();
    Catalog::new("g1").open(&write, &mut all).unwrap();
    copy.publish(all);
    let opened = copy.read();
    let followed = bench.copy.read();
    assert!(opened.venue(venue).is_some());
    assert_eq!(opened.venue(venue), followed.venue(venue));
    assert_eq!(opened.hall(hall), followed.hall(hall));
    assert_eq!(opened.event(event), followed.event(event));
    assert_eq!(opened.performance(performance), followed.performance(performance));
    assert!(opened.schedule(0..u64::MAX).eq(followed.schedule(0..u64::MAX)));
    assert!(opened.performances_of(event).eq(followed.performances_of(event)));
    assert!(opened.upcoming_at_venue(venue, 0).eq(followed.upcoming_at_venue(venue, 0)));
}

#[test]
fn events_are_filtered_by_kind_words_location_and_time() {
    let (mut bench, _, hall, concert, _) = oakland_fixture();
    bench.create_performance(concert, hall, 80);
    let york = bench.create_venue("Radio Hall", "New York", "10020", (40.76, -73.98), "America/New_York");
    let york_hall = bench.create_hall(york);
    let movie = bench.create_event(EventKind::Movie, "Café Noir");
    // 22:00 on December 1 in New York, 03:00 on December 2 in UTC.
    bench.create_performance(movie, york_hall, 27);
    bench.create_performance(movie, hall, 60);
    bench.create_event(EventKind::Talk, "Unscheduled");
    bench.create_performance(movie, york_hall, 10);

    let all = EventFilter::default;
    assert_eq!(bench.matching_titles(&all()), ["Café Noir", "Harbour Lights", "Unscheduled"]);
    let kind = EventFilter { kind: Some(EventKind::Movie), ..all() };
    assert_eq!(bench.matching_titles(&kind), ["Café Noir"]);
    let words = |text: &str| EventFilter { query: Query::new(text), ..all() };
    assert_eq!(bench.matching_titles(&words("cafe")), ["Café Noir"]);
    assert_eq!(
        bench.matching_titles(&words("oakland")),
        ["Harbour Lights", "Café Noir"],
        "by the venue's city"
    );
    assert_eq!(
        bench.matching_titles(&words("radio noir")),
        ["Café Noir"],
        "words match across the event and its venue"
    );
    assert_eq!(bench.matching_titles(&words("radio harbour")), [""; 0]);
    assert_eq!(bench.matching_titles(&words("unsched")), ["Unscheduled"]);
    let city = |city: &str| EventFilter {
        place: LocationFilter { city: Some(CityName::new(city)), zip: None },
        ..all()
    };
    assert_eq!(bench.matching_titles(&city("new york")), ["Café Noir"]);
    assert_eq!(bench.matching_titles(&city("New York, CA")), [""; 0], "the state must match too");
    assert_eq!(bench.matching_titles(&city("york")), [""; 0], "a city matches only by its full name");
    let day = |from: &str, to: &str| EventFilter {
        from: Some(TimeBound::Day(from.parse().unwrap())),
        to: Some(TimeBound::Day(to.parse().unwrap())),
        ..all()
    };
    assert_eq!(bench.matching_titles(&day("2026-12-01", "2026-12-01")), ["Café Noir", "Harbour Lights"]);
    assert_eq!(
        bench.matching_titles(&day("2026-12-02", "2026-12-02")),
        [""; 0],
        "days are in the venue's time zone"
    );
    assert_eq!(bench.matching_titles(&day("2026-12-03", "2026-12-03")), ["Café Noir"]);
    let until = EventFilter { to: Some(TimeBound::Instant(NOW_MS + 10 * HOUR_MS)), ..all() };
    assert_eq!(bench.matching_titles(&until), [""; 0], "the end of the range is exclusive");
    let there = EventFilter { venue: Some(york), ..all() };
    assert_eq!(bench.matching_titles(&there), ["Café Noir"]);
}

#[test]
fn venues_near_a_postal_code_come_nearest_first() {
    let (mut bench, oakland, ..) = oakland_fixture();
    let city =
        bench.create_venue("Opera", "San Francisco", "94102", (37.778, -122.421), "America/Los_Angeles");
    let unknown = bench.create_venue("Barn", "Elsewhere", "94612", (0.0, 0.0), "America/Los_Angeles");
    let list = |radius_km| {
        let zip = PostalCodeArea {
            zip: "94612".to_owned(),
            centre: marquee_search::places::Point::new(37.81, -122.27),
            radius_km,
        };
        let place = LocationFilter { city: None, zip: Some(zip) };
        let found = bench.copy.read().venues(&place, &Query::default(), 0, 10).items;
        found.into_iter().map(|listed| listed.venue.id).collect::<Vec<_>>()
    };
    assert_eq!(
        list(50.0),
        [oakland, city, unknown],
        "a venue with this postal code matches regardless of its coordinates"
    );
    assert_eq!(list(5.0), [oakland, unknown]);
}

#[test]
fn pagination_returns_each_event_once_for_any_page_size() {
    let (mut bench, _, hall, ..) = oakland_fixture();
    for nth in 0..7 {
        let event = bench.create_event(EventKind::Talk, &format!("Talk {nth}"));
        for repeat in 0..nth % 3 {
            bench.create_performance(event, hall, 5 + nth % 2 + repeat);
        }
    }
    let whole = bench.matching_titles(&EventFilter::default());
    assert_eq!(whole.len(), 8);
    for limit in 1..9 {
        let mut seen = Vec::new();
        let mut cursor = None;
        loop {
            // Time passes between pages, but the cursor keeps the first page's reference time.
            let now_ms = NOW_MS + seen.len() as u64 * HOUR_MS;
            let page = bench.copy.read().events(&EventFilter::default(), cursor, now_ms, limit);
            assert!(page.items.len() <= limit);
            seen.extend(page.items.iter().map(|listed| listed.event.facts.title.clone()));
            cursor = page.next;
            if cursor.is_none() {
                break;
            }
        }
        assert_eq!(seen, whole, "pages of {limit}");
    }
}

#[test]
fn performances_are_paginated_by_start_time() {
    let (mut bench, _, hall, event, first) = oakland_fixture();
    let third = bench.create_performance(event, hall, 40);
    let second = bench.create_performance(event, hall, 30);
    let index = bench.copy.read();
    let one = index.performances(event, None, None, None, 2);
    let ids: Vec<_> = one.items.iter().map(|shown| shown.id).collect();
    assert_eq!(ids, [first, second]);
    let two = index.performances(event, None, None, one.next, 2);
    assert_eq!(two.items.iter().map(|shown| shown.id).collect::<Vec<_>>(), [third]);
    assert_eq!(two.next, None);
    let shared = index.performances_of(event).map(|shown| Arc::as_ptr(&shown.sale)).collect::<Vec<_>>();
    assert!(shared.windows(2).all(|pair| pair[0] == pair[1]), "equal terms are stored once");
}

#[test]
fn unknown_ids_are_filtered_and_changes_are_drained_once() {
    let mut bench = Fixture::new();
    let venue = bench.create_venue("Fox", "Oakland", "94612", (37.8, -122.3), "America/Los_Angeles");
    let hall = bench.create_hall(venue);
    let shown = bench.create_event(EventKind::Concert, "Harbour Lights");
    let other = bench.create_event(EventKind::Concert, "Nowhere");
    let performance = bench.create_performance(shown, hall, 24);
    for id in [venue.0, hall.0, shown.0, other.0, performance.0] {
        assert!(bench.copy.may_contain(id));
    }
    let strangers = (0..1_000).filter(|id| bench.copy.may_contain(1 << 100 | *id)).count();
    assert!(strangers < 30, "{strangers} false positives among 1,000 unknown ids");

    let dirty = bench.copy.drain_dirty();
    assert_eq!((dirty.events, dirty.venues), (BTreeSet::from([shown, other]), BTreeSet::from([venue])));
    assert_eq!(bench.copy.drain_dirty(), DirtyEntities::default());
    // Renaming a venue marks all its events as changed.
    let facts = VenueDetails {
        name: "Fox Theater".to_owned(),
        ..bench.copy.read().venue(venue).unwrap().facts.clone()
    };
    bench.apply_command(OWNER, Action::UpdateVenue { venue, version: None, facts }).unwrap();
    let dirty = bench.copy.drain_dirty();
    assert_eq!((dirty.events, dirty.venues), (BTreeSet::from([shown]), BTreeSet::from([venue])));
    bench.apply_command(OWNER, Action::DeletePerformance { performance, version: None }).unwrap();
    assert_eq!(bench.copy.drain_dirty().events, BTreeSet::from([shown]));
    let before = bench.copy.read().upcoming_for_event(shown, 0).count();
    assert_eq!(before, 0);
}

#[test]
fn event_pages_of_a_chain_equal_a_scan_of_all_performances() {
    let mut fixture = Fixture::new();
    let cities = ["Oakland", "Oakland", "Fresno"];
    let venues = cities.map(|city| fixture.create_venue("Rex", city, "94612", (37.8, -122.3), "UTC"));
    let halls = venues.map(|venue| fixture.create_hall(venue));
    // Each film opens after most performances of the one before, and at another venue.
    for film in 0..5_usize {
        let event = fixture.create_event(EventKind::Movie, "Film");
        for nth in 0..18_usize {
            fixture.create_performance(event, halls[(film + nth) % 3], (1 + film * 100 + nth * 7) as u64);
        }
    }
    let catalog = fixture.copy.read();
    let place = LocationFilter { city: Some(CityName::new("Oakland")), zip: None };
    for (filter, matching_venues) in [
        (EventFilter::default(), &venues[..]),
        (EventFilter { place, ..EventFilter::default() }, &venues[..2]),
        (EventFilter { venue: Some(venues[1]), ..EventFilter::default() }, &venues[1..2]),
        (EventFilter { query: Query::new("film fresno"), ..EventFilter::default() }, &venues[2..]),
    ] {
        for (hours, limit) in [(0, 1), (0, 9), (110, 2), (250, 1), (900, 3)] {
            let now_ms = NOW_MS + hours * HOUR_MS;
            let mut seen = BTreeSet::new();
            let expected: Vec<PerformanceId> = catalog
                .schedule(now_ms..u64::MAX)
                .filter(|found| matching_venues.contains(&found.venue) && seen.insert(found.event))
                .map(|found| found.id)
                .collect();
            let mut listed = Vec::<PerformanceId>::new();
            let mut cursor = None;
            loop {
                let page = catalog.events(&filter, cursor, now_ms, limit);
                listed.extend(page.items.iter().filter_map(|item| item.next.as_ref()).map(|next| next.id));
                cursor = page.next;
                if cursor.is_none() {
                    break;
                }
            }
            assert_eq!(listed, expected, "{filter:?} after {hours} hours, {limit} per page");
        }
    }
}

#[test]
fn event_indexes_and_past_usage_follow_changes_in_any_order() {
    let (mut fixture, venue, hall, event, first) = oakland_fixture();
    let last = fixture.create_performance(event, hall, 100);
    let seller = marquee_ledger::OrganizationId::from_owner(OWNER.account);
    let later_ms = NOW_MS + 50 * HOUR_MS;
    let check = |performances: usize, current: usize, past: (u64, u64)| {
        let catalog = fixture.copy.read();
        for scope in
            [EventScope::All, EventScope::Organization(seller), EventScope::performer("zoe angstrom")]
        {
            assert_eq!(catalog.current_events(scope, later_ms).count(), current, "{scope:?}");
            assert_eq!(catalog.events_by_next_performance(scope, later_ms).count(), 1, "{scope:?}");
        }
        assert_eq!(catalog.current_events_at(venue, later_ms).count(), current);
        assert_eq!(catalog.performance_count(event), performances);
        assert_eq!(catalog.organization_schedule(seller, 0..u64::MAX).count(), performances);
        assert_eq!(catalog.venues_played_by(seller).count(), performances.min(1));
        let usage = catalog.past_usage(OWNER.account, later_ms);
        assert_eq!((usage.events, usage.performances), past);
        assert_eq!(usage.bytes == 0, past == (0, 0));
    };
    check(2, 1, (0, 1));
    // The event arrives after its performances, and then again.
    let record = Arc::clone(fixture.copy.read().event(event).unwrap());
    fixture.copy.publish([
        Change::EventGone(event),
        Change::Event(Arc::clone(&record)),
        Change::Event(record),
    ]);
    check(2, 1, (0, 1));
    fixture.copy.publish([Change::PerformanceGone(last)]);
    check(1, 0, (1, 1));
    // A change makes a past performance count toward the quotas again.
    let mut edited = Arc::clone(fixture.copy.read().performance(first).unwrap());
    Arc::make_mut(&mut edited).stamp.updated_ms = later_ms;
    fixture.copy.publish([Change::Performance(edited)]);
    check(1, 0, (1, 0));
    fixture.copy.publish([Change::PerformanceGone(first)]);
    check(0, 0, (0, 0));
}

#[test]
fn a_started_performance_is_listed_until_its_sale_ends() {
    let mut fixture = Fixture::new();
    let venue = fixture.create_venue("Basement", "Oakland", "94612", (37.8, -122.3), "America/Los_Angeles");
    let hall = fixture.create_hall(venue);
    let event = fixture.create_event(EventKind::Concert, "Festival");
    let mut offer = offer_in_hours(10);
    let end_ms = NOW_MS + 30 * HOUR_MS;
    offer.schedule.on_sale_until_ms = end_ms;
    fixture.create(Action::CreatePerformance { key: None, event, event_owner: None, hall, offer });
    let [past, later] = [("Past", 20), ("Later", 50)].map(|(title, hours)| {
        let other = fixture.create_event(EventKind::Concert, title);
        fixture.create_performance(other, hall, hours);
        other
    });

    let catalog = fixture.copy.read();
    let filter = EventFilter { venue: Some(venue), ..EventFilter::default() };
    for (now_ms, expected) in [(end_ms - 1, vec![event, later]), (end_ms, vec![later])] {
        let pages = std::iter::successors(Some(catalog.events(&filter, None, now_ms, 1)), |page| {
            Some(catalog.events(&filter, Some(page.next?), now_ms, 1))
        });
        assert_eq!(pages.map(|page| page.items[0].event.id).collect::<Vec<_>>(), expected);
        assert_eq!(
            catalog.listed_at_venue(venue, now_ms).map(|listed| listed.event).collect::<Vec<_>>(),
            expected
        );
        assert_eq!(catalog.next_performance(event, now_ms).is_some(), now_ms < end_ms);
        assert!(catalog.next_performance(past, now_ms).is_none());
    }
}
