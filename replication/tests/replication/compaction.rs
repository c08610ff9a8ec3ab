//! Tests of compacting a stopped node's files.

use std::fs;

use bytes::Bytes;
use marquee_replication::{
    DatabaseFile, Group, GroupId, GroupNetwork, StorageKey, Store, StoreError, StoreOptions, compact_store,
    inspect_state,
};

use crate::journal::{JournalMachine, read_lines};
use crate::{ManualClock, group_options, store_options};

/// Opens the store, appends a line and returns the line's number.
async fn open_and_write(options: &StoreOptions) -> u64 {
    let store = Store::open(options.clone()).unwrap();
    let network = GroupNetwork::standalone();
    let machine = JournalMachine::new(GroupId(1));
    let group = Group::open_or_create(&store, &network, group_options(&ManualClock::default()), machine)
        .await
        .unwrap();
    let line = group.propose(Bytes::from_static(b"sale")).await.unwrap().line;
    group.close().await;
    store.close().await.unwrap();
    line
}

#[tokio::test]
async fn compaction_keeps_the_data_with_and_without_encryption() {
    let key = StorageKey::new(std::array::from_fn(|nth| nth as u8)).unwrap();
    for key in [None, Some(key)] {
        let folder = tempfile::tempdir().unwrap();
        let options = StoreOptions { key, ..store_options(folder.path()) };
        open_and_write(&options).await;
        let witness = fs::read(folder.path().join("log.witness")).unwrap();
        fs::write(folder.path().join("state.redb.new"), "left by an interrupted run").unwrap();

        let compacted = compact_store(&options).unwrap();
        let files: Vec<_> = compacted.iter().map(|compacted| compacted.file).collect();
        assert_eq!(files, [DatabaseFile::State, DatabaseFile::Log]);
        assert_eq!(fs::metadata(folder.path().join("state.redb")).unwrap().len(), compacted[0].bytes_after);
        assert_eq!(fs::read(folder.path().join("log.witness")).unwrap(), witness);
        assert!(
            !folder.path().join("state.parity").exists() && !folder.path().join("state.redb.new").exists()
        );

        assert_eq!(open_and_write(&options).await, 1);
        let inspection = inspect_state(&options).unwrap();
        assert_eq!(read_lines(&inspection.begin_read().unwrap(), GroupId(1)).len(), 2);
    }
}

#[tokio::test]
async fn compaction_releases_free_pages() {
    const FILLER: redb::TableDefinition<'_, u32, &[u8]> = redb::TableDefinition::new("filler");
    let folder = tempfile::tempdir().unwrap();
    let options = store_options(folder.path());
    open_and_write(&options).await;
    // An unencrypted log is a plain database. Keep the last row, so that the free pages are not at the end.
    let log = redb::Database::open(folder.path().join("log.redb")).unwrap();
    let write = log.begin_write().unwrap();
    for row in 0..64u32 {
        write.open_table(FILLER).unwrap().insert(row, [1u8; 60_000].as_slice()).unwrap();
    }
    write.commit().unwrap();
    let write = log.begin_write().unwrap();
    write.open_table(FILLER).unwrap().retain(|row, _value| row == 63).unwrap();
    write.commit().unwrap();
    drop(log);

    let log = *compact_store(&options).unwrap().last().unwrap();
    assert!(log.bytes_after < log.bytes_before / 2, "{log:?}");
    assert_eq!(open_and_write(&options).await, 1);
}

#[tokio::test]
async fn node_starts_after_a_failed_compaction() {
    let folder = tempfile::tempdir().unwrap();
    let options = store_options(folder.path());
    assert!(matches!(compact_store(&options), Err(StoreError::Missing { .. })));
    open_and_write(&options).await;

    let running = Store::open(options.clone()).unwrap();
    assert!(matches!(compact_store(&options), Err(StoreError::InUse { .. })));
    running.close().await.unwrap();

    // A directory in the copy's place stands in for a full disk, after the state was replaced.
    fs::create_dir(folder.path().join("log.redb.new")).unwrap();
    assert!(matches!(compact_store(&options), Err(StoreError::Io { .. })));
    assert_eq!(open_and_write(&options).await, 1);
}

#[tokio::test]
async fn outdated_log_is_rejected() {
    let folder = tempfile::tempdir().unwrap();
    let options = store_options(folder.path());
    open_and_write(&options).await;
    let older = fs::read(folder.path().join("log.redb")).unwrap();
    open_and_write(&options).await;
    fs::write(folder.path().join("log.redb"), older).unwrap();
    assert!(matches!(compact_store(&options), Err(StoreError::Damaged { .. })));
}
