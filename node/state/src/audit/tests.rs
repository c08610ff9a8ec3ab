//! Tests that apply commands to the audit log in isolation.

use marquee_ledger::{AccountId, LogPosition};
use redb::{Database, ReadableDatabase as _};

use super::*;
use crate::component::{Component, EntryContext, NoDependencies};
use crate::levels;

const LOG: OrganizationId = OrganizationId::from_parts(1, 5, 1);

fn database() -> Database {
    Database::builder().create_with_backend(redb::backends::InMemoryBackend::new()).unwrap()
}

fn entry(id: u8, action: &str) -> AuditEntry {
    AuditEntry {
        id: id.into(),
        at_ms: id.into(),
        actor: AccountId((id % 2).into()),
        capacity: Capacity::Member,
        organization: Some(LOG),
        action: action.to_owned(),
        target: format!("ven_{id}"),
        request_id: String::new(),
        detail: String::new(),
        reported_by: None,
    }
}

fn append(
    state: &Database,
    now_ms: u64,
    log: OrganizationId,
    entries: Vec<AuditEntry>,
) -> Result<Outcome, Refusal> {
    let write = state.begin_write().unwrap();
    let mut context = EntryContext {
        state: &write,
        at: LogPosition { index: 1, now_ms },
        level: levels::LATEST,
        sales: &mut NoDependencies,
        residents: &NoDependencies,
    };
    let result =
        Audit::new("g1").apply(&mut context, &Command::Append { log, entries }, &mut Vec::new()).unwrap();
    write.commit().unwrap();
    result
}

/// Returns the ids of all matches, read in pages of two.
fn search(state: &Database, filter: &AuditFilter, now_ms: u64) -> Vec<u128> {
    let read = state.begin_read().unwrap();
    let mut ids = Vec::new();
    let mut before = None;
    loop {
        let page = Snapshot::new(&read, "g1").search(LOG, filter, before, 2, now_ms).unwrap();
        ids.extend(page.entries.iter().map(|entry| entry.id));
        before = page.next;
        if before.is_none() {
            return ids;
        }
    }
}

#[test]
fn search_filters_and_pages_within_one_log() {
    let state = database();
    let all = AuditFilter::default;
    append(&state, 10, LOG, (1..=4).map(|id| entry(id, "venues.update")).collect()).unwrap();
    append(&state, 10, LOG, vec![entry(5, "venues.delete")]).unwrap();
    append(&state, 10, PLATFORM_LOG, vec![entry(6, "venues.update")]).unwrap();
    for (filter, expected) in [
        (all(), vec![5, 4, 3, 2, 1]),
        (AuditFilter { actor: Some(AccountId(0)), ..all() }, vec![4, 2]),
        (AuditFilter { action: "delete".to_owned(), ..all() }, vec![5]),
        (AuditFilter { target: "ven_3".to_owned(), ..all() }, vec![3]),
        (AuditFilter { from_ms: 2, until_ms: Some(4), ..all() }, vec![3, 2]),
        (AuditFilter { from_ms: 4, until_ms: Some(2), ..all() }, vec![]),
    ] {
        assert_eq!(search(&state, &filter, 10), expected, "{filter:?}");
    }
    let write = state.begin_write().unwrap();
    assert!(Audit::new("g1").shards(&write).unwrap().into_iter().eq([0, 5]));
}

#[test]
fn replays_and_oversized_commands_change_nothing() {
    let state = database();
    append(&state, 10, LOG, vec![entry(1, "first")]).unwrap();
    append(&state, 10, LOG, vec![AuditEntry { at_ms: 9, ..entry(1, "second") }]).unwrap();
    assert_eq!(append(&state, 10, LOG, vec![entry(2, "a"); ENTRIES_MAX + 1]), Err(Refusal::TooLarge));
    assert_eq!(
        append(&state, 10, LOG, vec![entry(2, &"a".repeat(TEXT_BYTES_MAX + 1))]),
        Err(Refusal::TooLarge)
    );
    assert_eq!(search(&state, &AuditFilter::default(), 10), [1]);
    assert_eq!(
        search(&state, &AuditFilter { action: "first".to_owned(), ..AuditFilter::default() }, 10),
        [1]
    );
}

#[test]
fn a_box_offices_entry_is_stored_once_and_displaces_no_other() {
    let state = database();
    let reported = AuditEntry { reported_by: Some(marquee_replication::NodeId(3)), ..entry(1, "reported") };
    append(&state, 10, LOG, vec![reported.clone(), reported, entry(1, "verified")]).unwrap();
    for action in ["reported", "verified"] {
        let filter = AuditFilter { action: action.to_owned(), ..AuditFilter::default() };
        assert_eq!(search(&state, &filter, 10).len(), 1, "{action}");
    }
}

#[test]
fn expired_entries_are_hidden_and_then_deleted() {
    let state = database();
    let all = AuditFilter::default();
    append(&state, 10, LOG, vec![entry(1, "a"), entry(2, "a")]).unwrap();
    assert_eq!((search(&state, &all, 10), search(&state, &all, RETENTION_MS + 2)), (vec![2, 1], vec![2]));
    append(&state, RETENTION_MS + 2, PLATFORM_LOG, Vec::new()).unwrap();
    assert_eq!(search(&state, &all, 10), [2]);
}
