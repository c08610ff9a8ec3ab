//! Tests that a group's feature level is stored in its log, and that a replica that does not support it
//! stops.

use std::sync::Arc;

use bytes::Bytes;
use marquee_replication::{Group, GroupId, GroupNetwork, Level, Store};

use crate::journal::{JournalMachine, read_lines};
use crate::{ManualClock, group_options, store_options};

const GROUP_ID: GroupId = GroupId(1);

async fn open_group(store: &Store, machine: JournalMachine) -> Result<Group<JournalMachine>, String> {
    let group = Group::open_or_create(
        store,
        &GroupNetwork::standalone(),
        group_options(&ManualClock::default()),
        machine,
    )
    .await;
    group.map_err(|error| error.to_string())
}

#[tokio::test]
async fn feature_level_is_raised_by_an_entry_and_persists() {
    let folder = tempfile::tempdir().unwrap();
    let store = Store::open(store_options(folder.path())).unwrap();
    let machine = JournalMachine::with_max_level(GROUP_ID, Level(2));
    let levels = Arc::clone(&machine.levels);
    let group = open_group(&store, machine).await.unwrap();
    group.propose(Bytes::from_static(b"before")).await.unwrap();
    assert_eq!(group.level(), Level(0));
    group.raise_level(Level(2), Bytes::from_static(b"raising")).await.unwrap();
    assert_eq!(group.level(), Level(2));
    group.propose(Bytes::from_static(b"after")).await.unwrap();
    assert_eq!(*levels.lock().unwrap(), [Level(0), Level(2), Level(2)]);
    group.close().await;
    store.close().await.unwrap();

    let store = Store::open(store_options(folder.path())).unwrap();
    let group = open_group(&store, JournalMachine::with_max_level(GROUP_ID, Level(2))).await.unwrap();
    assert_eq!(group.level(), Level(2), "the level survives a restart");
    group.close().await;
    store.close().await.unwrap();
}

#[tokio::test]
async fn older_version_rejects_a_state_of_a_higher_level() {
    let folder = tempfile::tempdir().unwrap();
    let store = Store::open(store_options(folder.path())).unwrap();
    let group = open_group(&store, JournalMachine::with_max_level(GROUP_ID, Level(2))).await.unwrap();
    group.raise_level(Level(2), Bytes::from_static(b"raising")).await.unwrap();
    group.close().await;
    store.close().await.unwrap();

    let store = Store::open(store_options(folder.path())).unwrap();
    let refused = open_group(&store, JournalMachine::with_max_level(GROUP_ID, Level(1))).await.unwrap_err();
    assert!(refused.contains("level 2") && refused.contains("up to 1"), "{refused}");
    // The failed attempt must not have damaged the state.
    let _failed = store.close().await;
    let store = Store::open(store_options(folder.path())).unwrap();
    let group = open_group(&store, JournalMachine::with_max_level(GROUP_ID, Level(2))).await.unwrap();
    assert_eq!(read_lines(&group.snapshot().unwrap(), GROUP_ID).len(), 1);
    group.close().await;
    store.close().await.unwrap();
}

#[tokio::test]
async fn entry_of_an_unsupported_level_stops_the_replica() {
    let folder = tempfile::tempdir().unwrap();
    let store = Store::open(store_options(folder.path())).unwrap();
    let group = open_group(&store, JournalMachine::with_max_level(GROUP_ID, Level(1))).await.unwrap();
    group.raise_level(Level(2), Bytes::from_static(b"raising")).await.unwrap_err();
    let failure = store.wait_for_failure().await.to_string();
    assert!(failure.contains("level 2"), "{failure}");
    let _failed = store.close().await;
}
