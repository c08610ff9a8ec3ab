//! Tests that a group's feature level is stored in its log, and that a replica that does not support it
//! stops.

use std::sync::Arc;

use bytes::Bytes;
use marquee_replication::{Group, GroupId, GroupNetwork, Level, Store};

use crate::journal::{Journal, read_lines};
use crate::{Clock, group_options, store_options};

const ONE: GroupId = GroupId(1);

async fn found(store: &Store, machine: Journal) -> Result<Group<Journal>, String> {
    let group = Group::found(store, &GroupNetwork::alone(), group_options(&Clock::default()), machine).await;
    group.map_err(|error| error.to_string())
}

#[tokio::test]
async fn feature_level_is_raised_by_an_entry_and_persists() {
    let folder = tempfile::tempdir().unwrap();
    let store = Store::open(store_options(folder.path())).unwrap();
    let machine = Journal::knowing(ONE, Level(2));
    let levels = Arc::clone(&machine.levels);
    let group = found(&store, machine).await.unwrap();
    group.propose(Bytes::from_static(b"before")).await.unwrap();
    assert_eq!(group.level(), Level(0));
    group.raise(Level(2), Bytes::from_static(b"raising")).await.unwrap();
    assert_eq!(group.level(), Level(2));
    group.propose(Bytes::from_static(b"after")).await.unwrap();
    assert_eq!(*levels.lock().unwrap(), [Level(0), Level(2), Level(2)]);
    group.close().await;
    store.close().await.unwrap();

    let store = Store::open(store_options(folder.path())).unwrap();
    let group = found(&store, Journal::knowing(ONE, Level(2))).await.unwrap();
    assert_eq!(group.level(), Level(2), "the level survives a restart");
    group.close().await;
    store.close().await.unwrap();
}

#[tokio::test]
async fn older_version_rejects_a_state_of_a_higher_level() {
    let folder = tempfile::tempdir().unwrap();
    let store = Store::open(store_options(folder.path())).unwrap();
    let group = found(&store, Journal::knowing(ONE, Level(2))).await.unwrap();
    group.raise(Level(2), Bytes::from_static(b"raising")).await.unwrap();
    group.close().await;
    store.close().await.unwrap();

    let store = Store::open(store_options(folder.path())).unwrap();
    let refused = found(&store, Journal::knowing(ONE, Level(1))).await.unwrap_err();
    assert!(refused.contains("level 2") && refused.contains("up to 1"), "{refused}");
    // The failed attempt must not have damaged the state.
    let _failed = store.close().await;
    let store = Store::open(store_options(folder.path())).unwrap();
    let group = found(&store, Journal::knowing(ONE, Level(2))).await.unwrap();
    assert_eq!(read_lines(&group.snapshot().unwrap(), ONE).len(), 1);
    group.close().await;
    store.close().await.unwrap();
}

#[tokio::test]
async fn entry_of_an_unsupported_level_stops_the_replica() {
    let folder = tempfile::tempdir().unwrap();
    let store = Store::open(store_options(folder.path())).unwrap();
    let group = found(&store, Journal::knowing(ONE, Level(1))).await.unwrap();
    group.raise(Level(2), Bytes::from_static(b"raising")).await.unwrap_err();
    let failure = store.failed().await.to_string();
    assert!(failure.contains("level 2"), "{failure}");
    let _failed = store.close().await;
}
