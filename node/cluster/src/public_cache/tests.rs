use marquee_ledger::AccountId;
use marquee_ledger::holds::category_counts::CategoryCounts;
use marquee_replication::NodeId;
use marquee_state::catalog::VenueKind;
use marquee_state::catalog::entity::{EntityMetadata, Venue, VenueDetails};
use marquee_state::directory::{DIRECTORY_GROUP, GroupKind, GroupRecord};

use super::*;

fn group_change(replicas: &[u64]) -> PublicChange {
    let replicas: Vec<NodeId> = replicas.iter().copied().map(NodeId).collect();
    let record = GroupRecord { id: GroupId(3), kind: GroupKind::Shared, preferred: replicas[0], replicas };
    PublicChange::Directory(directory::Change::Group(Arc::new(record)))
}

#[test]
fn last_change_in_an_entry_wins() {
    let views = Arc::<SharedDirectoryView>::default();
    let spread = PublicCache::new(Arc::default(), Arc::clone(&views), Arc::default(), Arc::new(|| 0));
    let replicas = || views.current().replicas(GroupId(3)).to_vec();

    spread.committed(
        DIRECTORY_GROUP,
        vec![(7, group_change(&[3])), (7, group_change(&[3, 1])), (7, group_change(&[4, 3]))],
        &PublicSupplements::default(),
    );
    assert_eq!(replicas(), [NodeId(4), NodeId(3)]);

    // A lagging replica does not undo newer data.
    spread.committed(DIRECTORY_GROUP, vec![(6, group_change(&[3]))], &PublicSupplements::default());
    assert_eq!(replicas(), [NodeId(4), NodeId(3)]);
}

fn venue_change(id: VenueId, name: &str) -> PublicChange {
    let facts = VenueDetails {
        name: name.to_owned(),
        kind: VenueKind::Theater,
        address: String::new(),
        city: "Oakland".to_owned(),
        region: String::new(),
        country: "US".to_owned(),
        zip: String::new(),
        point: None,
        time_zone: "UTC".to_owned(),
        tax: None,
    };
    let stamp = EntityMetadata { version: 1, created_ms: 0, updated_ms: 0, owner: AccountId(1), key: None };
    PublicChange::Catalog(catalog::Change::Venue(Arc::new(Venue {
        id,
        stamp,
        facts,
        images: Vec::new(),
        relocated_ms: None,
    })))
}

#[test]
fn venues_of_a_written_off_group_leave_the_catalog() {
    let copy = Arc::<CatalogCache>::default();
    let spread = PublicCache::new(Arc::clone(&copy), Arc::default(), Arc::default(), Arc::new(|| 0));
    let id = VenueId::from_parts(1, 7, 1);
    let lost = GroupId(3);
    spread.committed(lost, vec![(20, venue_change(id, "Fox"))], &PublicSupplements::default());
    assert!(copy.read().venue(id).is_some());
    let record =
        GroupRecord { id: lost, kind: GroupKind::Shared, preferred: NodeId(3), replicas: Vec::new() };
    let write_off = PublicChange::Directory(directory::Change::Group(Arc::new(record)));
    spread.committed(DIRECTORY_GROUP, vec![(5, write_off)], &PublicSupplements::default());
    spread.committed(lost, vec![(21, venue_change(id, "Fox"))], &PublicSupplements::default());
    assert!(copy.read().venue(id).is_none());
}

#[test]
fn moved_venue_is_not_treated_as_deleted() {
    let copy = Arc::<CatalogCache>::default();
    let spread = PublicCache::new(Arc::clone(&copy), Arc::default(), Arc::default(), Arc::new(|| 0));
    let id = VenueId::from_parts(1, 7, 1);
    let before = GroupId(2);
    let after = GroupId(3);
    spread.committed(before, vec![(20, venue_change(id, "Fox"))], &PublicSupplements::default());

    // This node was down while the venue moved. It first gets a much later snapshot of the old group. The new
    // group's update, which has a lower stamp, arrives afterwards.
    let moved = PublicSnapshot { index: 90, stamp: 90, all: Vec::new(), away: BTreeSet::from([7]) };
    spread.opened(before, moved, &PublicSupplements::default());
    assert!(copy.read().venue(id).is_some(), "the venue should still be listed");
    spread.committed(after, vec![(31, venue_change(id, "Fox Theater"))], &PublicSupplements::default());
    assert_eq!(copy.read().venue(id).unwrap().facts.name, "Fox Theater");

    // A venue that really was deleted is removed.
    spread.opened(
        after,
        PublicSnapshot { index: 95, stamp: 95, ..PublicSnapshot::default() },
        &PublicSupplements::default(),
    );
    assert!(copy.read().venue(id).is_none());
}

fn past_performance(id: u128, key: u128) -> PublicChange {
    use marquee_ledger::catalog::terms::{PerformanceStatus, RefundPolicy};
    use marquee_state::catalog::entity::{HoldTimeouts, Performance, Schedule, TermsOfSale};

    PublicChange::Catalog(catalog::Change::Performance(Arc::new(Performance {
        id: PerformanceId(id),
        stamp: EntityMetadata {
            version: 1,
            created_ms: 0,
            updated_ms: 0,
            owner: AccountId(1),
            key: Some(key.to_string()),
        },
        event: EventId::from_parts(1, 0, 1),
        venue: VenueId(1),
        hall: HallId(1),
        seat_map_version: 1,
        schedule: Schedule::PLACEHOLDER,
        sale: Arc::new(TermsOfSale {
            currency: "USD".parse().unwrap(),
            concessions: Vec::new(),
            prices: Vec::new(),
            refund: RefundPolicy { until_ms_before: 0, share_basis_points: 0, halves_up: false },
            ticket_limit: 0,
            pace: HoldTimeouts { hold_ms: 1, extension_ms: 1, payment_ms: 1 },
            rules: None,
            has_own_tax: false,
        }),
        status: PerformanceStatus::Scheduled,
        cancelled_because: String::new(),
        moved_from_ms: None,
        earlier_starts_ms: Vec::new(),
        accessibility: BTreeSet::new(),
        formats: BTreeSet::new(),
    })))
}

#[test]
fn snapshot_deletes_only_the_compressed_performances_that_it_omits() {
    let copy = Arc::<CatalogCache>::default();
    let cache = PublicCache::new(Arc::clone(&copy), Arc::default(), Arc::default(), Arc::new(|| 0));
    // Performance 128 replaces performance 0, and has its external key.
    for (stamp, ids) in [(10, 0..128_u128), (20, 1..129)] {
        let all = ids.map(|id| past_performance(id, id % 128)).collect();
        cache.opened(
            GroupId(2),
            PublicSnapshot { index: stamp, stamp, all, away: BTreeSet::new() },
            &PublicSupplements::default(),
        );
        copy.compact(u64::MAX);
    }
    // A lagging replica does not undo the deletion.
    cache.committed(GroupId(2), vec![(15, past_performance(0, 0))], &PublicSupplements::default());
    let index = copy.read();
    assert!(index.schedule(0..u64::MAX).map(|performance| performance.id.0).eq(1..129));
    assert_eq!(index.id_by_external_key(AccountId(1), catalog::EntityKind::Performance, "0"), Some(128));
}

#[test]
fn earlier_versions_cannot_decode_a_draft() {
    use marquee_state::catalog::entity::EventDetails;
    use marquee_state::catalog::presentation::EventPresentation;
    use marquee_state::catalog::publication::{DraftState, PreviewKey};

    for draft in [None, Some(DraftState { preview: PreviewKey::random(), publish_at_ms: None })] {
        let stamp =
            EntityMetadata { version: 1, created_ms: 0, updated_ms: 0, owner: AccountId(1), key: None };
        let showcase = EventPresentation { draft, ..EventPresentation::default() };
        let event = catalog::Event { id: EventId(7), stamp, facts: EventDetails::default(), showcase };
        let change = PublicChange::Catalog(catalog::Change::Event(Arc::new(event)));
        let body = encode_change(&change).unwrap();
        assert_eq!(decode::<catalog::Event>(&body).is_some(), draft.is_none());
        assert_eq!(decode_change(&feed_key(kind::EVENT, 7), Some(&body)), Some(change));
    }
}

#[test]
fn organization_travels_with_its_extension_and_earlier_versions_still_decode_it() {
    use marquee_state::organizations::{Organization, OrganizationSupplement};

    let record = Organization::implicit(OrganizationId(7), "Fox".to_owned());
    let mut supplement = OrganizationSupplement::default();
    let mut supplements = PublicSupplements::default();
    supplement.api_key_creators.insert(AccountId(8), AccountId(9));
    supplements.set_organization(&record, supplement.clone());
    let change = PublicChange::Catalog(catalog::Change::Organization(Arc::new(record.clone())));
    let body = encode_with_supplements(&change, &supplements).unwrap();
    assert_eq!(decode::<Organization>(&body), Some(record));

    let copy = Arc::<CatalogCache>::default();
    let cache = PublicCache::new(Arc::clone(&copy), Arc::default(), Arc::default(), Arc::new(|| 0));
    let receive = |index, body| {
        let key = feed_key(kind::ORGANIZATION, 7);
        cache.take(&[FeedObject { key, group: DIRECTORY_GROUP, version: feed_version(index), body }]);
        copy.read().organizations().supplement(OrganizationId(7)).clone()
    };
    assert_eq!(receive(5, Some(body)), supplement);
    assert_eq!(receive(4, encode_change(&change)), supplement, "an older object changes nothing");
    assert_eq!(receive(6, None), OrganizationSupplement::default());
}

fn ephemeral_object(kind: u8, id: u128, body: Bytes) -> EphemeralObject {
    EphemeralObject { group: GroupId(2), key: feed_key(kind, id), seq: (1, 1), body }
}

#[test]
fn sign_out_outlives_its_tokens_and_then_expires() {
    let now_ms = 9 * SIGN_OUT_RETENTION_MS;
    let spread = PublicCache::new(Arc::default(), Arc::default(), Arc::default(), Arc::new(move || now_ms));
    let is_expired =
        |until_ms: u64| spread.is_expired(&ephemeral_object(kind::SESSION, 7, encode(&until_ms)));
    assert!(!is_expired(now_ms + 1));
    assert!(!is_expired(now_ms - 1));
    assert!(is_expired(now_ms - SIGN_OUT_RETENTION_MS));
}

#[test]
fn seat_reports_are_readable_across_versions() {
    let totals = SeatAvailability { free: 5, capacity: 9, is_scheduled: true };
    let by_category = CategoryCounts::from_parts((HallId(3), 1), vec![[7, 3, 1, 1].into()]);
    let report = SeatReport::new(totals, Some(Arc::new(by_category)));
    assert_eq!(decode::<SeatAvailability>(&encode(&report)), Some(totals), "an older node reads the totals");

    let spread = PublicCache::new(Arc::default(), Arc::default(), Arc::default(), Arc::new(|| 0));
    spread.take_fleeting(&[ephemeral_object(kind::AVAILABILITY, 7, encode(&report))]);
    assert_eq!(spread.seat_report(PerformanceId(7)), Some(report));
    spread.take_fleeting(&[ephemeral_object(kind::AVAILABILITY, 7, encode(&totals))]);
    assert_eq!(spread.seat_report(PerformanceId(7)), Some(SeatReport::new(totals, None)));
}

#[test]
fn availability_of_an_unknown_performance_expires_only_if_it_was_deleted() {
    let spread = PublicCache::new(Arc::default(), Arc::default(), Arc::default(), Arc::new(|| u64::MAX));
    let availability = ephemeral_object(kind::AVAILABILITY, 7, Bytes::new());
    assert!(!spread.is_expired(&availability));
    let deleted = PublicChange::Catalog(catalog::Change::PerformanceGone(PerformanceId(7)));
    spread.committed(GroupId(2), vec![(20, deleted)], &PublicSupplements::default());
    assert!(spread.is_expired(&availability));
}

#[test]
fn box_office_group_cannot_grant_roles() {
    use marquee_state::accounts::{Claims, Role};

    let revocations = Arc::<Revocations>::default();
    let cache = PublicCache::new(Arc::default(), Arc::default(), Arc::clone(&revocations), Arc::new(|| 0));
    let keys = directory::OfficeKeys { identity: [0; 32], ticket: [0; 32], salt: [0; 32] };
    let office =
        directory::ConfinedOffice { node: NodeId(3), keys, venues: BTreeSet::new(), stolen_ms: None };
    let confine = PublicChange::Directory(directory::Change::Office(Arc::new(office)));
    cache.committed(DIRECTORY_GROUP, vec![(5, confine)], &PublicSupplements::default());

    let session = SessionId(1);
    let roles = Roles::default().with(Role::Operator);
    let claims = Claims { account: AccountId(1), session, roles: Roles::default(), expires_ms: 10 };
    let grant = || vec![(7, PublicChange::SessionRoles(SessionRoles { session, roles, until_ms: 10 }))];
    cache.committed(GroupId(3), grant(), &PublicSupplements::default());
    assert_eq!(revocations.current_roles(&claims), Some(Roles::default()));
    cache.committed(GroupId(2), grant(), &PublicSupplements::default());
    assert_eq!(revocations.current_roles(&claims), Some(roles));
}
