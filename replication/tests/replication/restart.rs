//! Tests of restarts and log purging.

use std::fs;

use bytes::Bytes;
use marquee_replication::{
    Group, GroupError, GroupId, GroupNetwork, GroupOptions, NodeId, Store, inspect_state,
};
use redb::{Database, ReadableDatabase, ReadableTableMetadata, TableDefinition};

use crate::journal::{JournalMachine, read_apply_counts, read_lines};
use crate::{ManualClock, group_options, store_options};

const LOG_ENTRIES_TABLE: TableDefinition<'_, (u64, u64), &[u8]> = TableDefinition::new("log.entries");

#[tokio::test]
async fn restart_resumes_the_log_and_time_never_decreases() {
    let folder = tempfile::tempdir().unwrap();
    let clock = ManualClock::default();
    for (start, now_ms) in [500, 100, 700, 3].into_iter().enumerate() {
        let store = Store::open(store_options(folder.path())).unwrap();
        let group = Group::open_or_create(
            &store,
            &GroupNetwork::standalone(),
            group_options(&clock),
            JournalMachine::new(GroupId(1)),
        )
        .await
        .unwrap();
        clock.set(now_ms);
        for number in 0..10_u64 {
            let written = group.propose(Bytes::from(format!("{start}/{number}"))).await.unwrap();
            assert_eq!(written.line, start as u64 * 10 + number);
        }
        group.close().await;
        store.close().await.unwrap();
    }
    let inspection = inspect_state(&store_options(folder.path())).unwrap();
    let lines = read_lines(&inspection.begin_read().unwrap(), GroupId(1));
    let times: Vec<_> = lines.iter().map(|line| line.now_ms).step_by(10).collect();
    assert_eq!(times, [500, 500, 700, 700]);
    assert!(lines.is_sorted_by_key(|line| (line.index, line.now_ms)));
}

#[tokio::test]
async fn group_can_be_reopened_on_the_same_store() {
    let folder = tempfile::tempdir().unwrap();
    let store = Store::open(store_options(folder.path())).unwrap();
    for round in 0..5_u64 {
        let group = Group::open_or_create(
            &store,
            &GroupNetwork::standalone(),
            group_options(&ManualClock::default()),
            JournalMachine::new(GroupId(1)),
        )
        .await
        .unwrap();
        assert_eq!(group.propose(Bytes::from(round.to_string())).await.unwrap().line, round);
        group.close().await;
    }
    store.close().await.unwrap();
}

#[tokio::test]
async fn files_id_is_stable_and_differs_between_folders() {
    let folder = tempfile::tempdir().unwrap();
    let other = tempfile::tempdir().unwrap();
    for fresh in [7, 8, 9] {
        let store = Store::open(store_options(folder.path())).unwrap();
        assert_eq!(store.files_id(fresh).unwrap(), 7);
        store.close().await.unwrap();
    }
    let store = Store::open(store_options(other.path())).unwrap();
    assert_eq!(store.files_id(8).unwrap(), 8);
    store.close().await.unwrap();
}

#[tokio::test]
async fn log_is_purged_behind_the_durable_state() {
    const KEPT: u64 = 8;
    let folder = tempfile::tempdir().unwrap();
    let options = || GroupOptions { log_entries_kept: KEPT, ..group_options(&ManualClock::default()) };
    let store = Store::open(store_options(folder.path())).unwrap();
    let group = Group::open_or_create(
        &store,
        &GroupNetwork::standalone(),
        options(),
        JournalMachine::new(GroupId(1)),
    )
    .await
    .unwrap();
    let mut commands = 0_u64;
    while group.metrics().first_index < 200 {
        group.propose(Bytes::from(commands.to_string())).await.unwrap();
        commands += 1;
    }
    let metrics = group.metrics();
    assert!(metrics.first_index + KEPT <= metrics.durable_index + 1, "{metrics:?}");
    assert!(metrics.durable_index <= metrics.applied_index, "{metrics:?}");
    group.close().await;
    store.close().await.unwrap();

    let log = Database::open(folder.path().join("log.redb")).unwrap();
    let entries = log.begin_read().unwrap().open_table(LOG_ENTRIES_TABLE).unwrap();
    assert!(
        entries.len().unwrap() <= metrics.last_index - metrics.first_index + KEPT,
        "purged entries are gone"
    );
    drop((entries, log));

    let store = Store::open(store_options(folder.path())).unwrap();
    let group = Group::open_or_create(
        &store,
        &GroupNetwork::standalone(),
        options(),
        JournalMachine::new(GroupId(1)),
    )
    .await
    .unwrap();
    assert!(group.metrics().first_index >= 200, "what was purged stays purged");
    assert_eq!(group.propose(Bytes::from_static(b"after")).await.unwrap().line, commands);
    let seen = read_apply_counts(&group.snapshot().unwrap(), GroupId(1));
    assert_eq!(seen.len() as u64, commands + 1);
    assert!(seen.values().all(|times| *times == 1));
    group.close().await;
    store.close().await.unwrap();
}

#[tokio::test]
async fn mismatched_log_and_state_files_are_rejected() {
    let folder = tempfile::tempdir().unwrap();
    let run = async |command: &'static str| {
        let store = Store::open(store_options(folder.path())).unwrap();
        let opened = Group::open_or_create(
            &store,
            &GroupNetwork::standalone(),
            group_options(&ManualClock::default()),
            JournalMachine::new(GroupId(1)),
        )
        .await;
        let ran = match opened {
            Ok(group) => {
                group.propose(Bytes::from_static(command.as_bytes())).await.unwrap();
                group.close().await;
                Ok(())
            }
            Err(refused) => Err(refused),
        };
        // Close the store after an error too: the files are only released once its threads have exited.
        store.close().await.unwrap();
        ran
    };
    run("first").await.unwrap();
    let log = folder.path().join("log.redb");
    let earlier = fs::read(&log).unwrap();
    run("second").await.unwrap();

    fs::write(&log, earlier).unwrap();
    // Remove the witness, which would otherwise detect the older log first.
    fs::remove_file(folder.path().join("log.witness")).unwrap();
    let refused = run("third").await.unwrap_err();
    assert!(matches!(refused, GroupError::FilesDisagree { .. }), "{refused}");
    fs::remove_file(&log).unwrap();
    let refused = run("third").await.unwrap_err();
    assert!(refused.to_string().contains("but the log is empty"), "{refused}");
}

#[tokio::test]
async fn a_node_refuses_another_nodes_files() {
    let folder = tempfile::tempdir().unwrap();
    let store = Store::open(store_options(folder.path())).unwrap();
    let group = Group::open_or_create(
        &store,
        &GroupNetwork::standalone(),
        group_options(&ManualClock::default()),
        JournalMachine::new(GroupId(1)),
    )
    .await
    .unwrap();
    group.close().await;
    let options = GroupOptions { node: NodeId(8), ..group_options(&ManualClock::default()) };
    let refused =
        Group::open_or_create(&store, &GroupNetwork::standalone(), options, JournalMachine::new(GroupId(1)))
            .await
            .unwrap_err();
    assert!(matches!(refused, GroupError::NotMember { node: NodeId(8), .. }), "{refused}");
    store.close().await.unwrap();
}
