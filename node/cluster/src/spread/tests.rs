use marquee_ledger::AccountId;
use marquee_replication::NodeId;
use marquee_state::catalog::VenueKind;
use marquee_state::catalog::entity::{Stamp, Venue, VenueFacts};
use marquee_state::directory::{DIRECTORY, GroupKind, GroupRecord};

use super::*;

fn group(replicas: &[u64]) -> Public {
    let replicas: Vec<NodeId> = replicas.iter().copied().map(NodeId).collect();
    let record = GroupRecord { id: GroupId(3), kind: GroupKind::Shared, preferred: replicas[0], replicas };
    Public::Directory(directory::Change::Group(Arc::new(record)))
}

#[test]
fn last_change_in_an_entry_wins() {
    let views = Arc::<Views>::default();
    let spread = Spread::new(Arc::default(), Arc::clone(&views), Arc::default(), Arc::new(|| 0));
    let replicas = || views.now().replicas(GroupId(3)).to_vec();

    spread.committed(DIRECTORY, vec![(7, group(&[3])), (7, group(&[3, 1])), (7, group(&[4, 3]))]);
    assert_eq!(replicas(), [NodeId(4), NodeId(3)]);

    // A lagging replica does not undo newer data.
    spread.committed(DIRECTORY, vec![(6, group(&[3]))]);
    assert_eq!(replicas(), [NodeId(4), NodeId(3)]);
}

fn venue(id: VenueId, name: &str) -> Public {
    let facts = VenueFacts {
        name: name.to_owned(),
        kind: VenueKind::Theater,
        address: String::new(),
        city: "Oakland".to_owned(),
        region: String::new(),
        country: "US".to_owned(),
        zip: String::new(),
        point: None,
        time_zone: "UTC".to_owned(),
    };
    let stamp = Stamp { version: 1, created_ms: 0, updated_ms: 0, owner: AccountId(1), key: None };
    Public::Catalog(catalog::Change::Venue(Arc::new(Venue { id, stamp, facts, pictures: Vec::new() })))
}

#[test]
fn moved_venue_is_not_treated_as_deleted() {
    let copy = Arc::<CatalogCopy>::default();
    let spread = Spread::new(Arc::clone(&copy), Arc::default(), Arc::default(), Arc::new(|| 0));
    let id = VenueId::from_parts(1, 7, 1);
    let (before, after) = (GroupId(2), GroupId(3));
    spread.committed(before, vec![(20, venue(id, "Fox"))]);

    // This node was down while the venue moved. It first gets a much later snapshot of the old group. The new
    // group's update, which has a lower stamp, arrives afterwards.
    let moved = Opened { index: 90, stamp: 90, all: Vec::new(), away: BTreeSet::from([7]) };
    spread.opened(before, moved);
    assert!(copy.read().venue(id).is_some(), "the venue should still be listed");
    spread.committed(after, vec![(31, venue(id, "Fox Theater"))]);
    assert_eq!(copy.read().venue(id).unwrap().facts.name, "Fox Theater");

    // A venue that really was deleted is removed.
    spread.opened(after, Opened { index: 95, stamp: 95, ..Opened::default() });
    assert!(copy.read().venue(id).is_none());
}

#[test]
fn earlier_versions_cannot_decode_a_draft() {
    use catalog::entity::EventFacts;
    use catalog::programme::{Draft, PreviewKey};
    use catalog::showcase::Showcase;

    for draft in [None, Some(Draft { preview: PreviewKey::random(), publish_at_ms: None })] {
        let stamp = Stamp { version: 1, created_ms: 0, updated_ms: 0, owner: AccountId(1), key: None };
        let showcase = Showcase { draft, ..Showcase::default() };
        let event = catalog::Event { id: EventId(7), stamp, facts: EventFacts::default(), showcase };
        let change = Public::Catalog(catalog::Change::Event(Arc::new(event)));
        let body = body_of(&change).unwrap();
        assert_eq!(decode::<catalog::Event>(&body).is_some(), draft.is_none());
        assert_eq!(read(&key(kind::EVENT, 7), Some(&body)), Some(change));
    }
}
