//! An archive in a temporary directory, for unit tests.

use bytes::Bytes;
use marquee_config::ArchiveSettings;
use marquee_replication::{GroupId, Level, NodeId};
use marquee_state::backup::{BackupPreamble, BackupRecord, FORMAT_VERSION};
use serde_json::json;
use tempfile::TempDir;

use super::ArchiveStore;
use super::layout::{Chain, History, Mark, Segment, SnapshotId};

pub(super) struct TestArchive {
    pub(super) store: ArchiveStore,
    _folder: TempDir,
}

impl TestArchive {
    pub(super) fn new() -> Self {
        let folder = tempfile::tempdir().unwrap();
        let key = folder.path().join("key");
        std::fs::write(&key, "a1".repeat(32)).unwrap();
        let location = Some(folder.path().join("archive").display().to_string());
        let settings = ArchiveSettings { location, key_file: Some(key), ..ArchiveSettings::default() };
        Self { store: ArchiveStore::open(&settings, None).unwrap(), _folder: folder }
    }

    /// Writes the header of a history that has one group and last reached the archive at `made_ms`.
    pub(super) async fn add_header(&self, history: &str, made_ms: u64) {
        let header = BackupPreamble {
            format: FORMAT_VERSION,
            version: String::new(),
            made_ms,
            node: NodeId(1),
            cluster: None,
            members: Vec::new(),
            groups: vec![GroupId(1)],
            keys: vec![("ticket-1.key".to_owned(), Bytes::from_static(b"key"))],
        };
        self.store.put(History::header_name(history), header).await.unwrap();
    }

    /// Writes a chain whose mark reaches `until_ms`. Each snapshot is given as its own time and the time of its
    /// last entry. It has no rows, and follows a log segment without entries.
    pub(super) async fn add_chain(&self, directory: &str, until_ms: u64, snapshots: &[(u64, u64)]) {
        let chain = Chain(directory.to_owned());
        self.store.put(chain.mark_name(), Mark { until_ms, index: 0 }).await.unwrap();
        for (index, &(at_ms, now_ms)) in (1_u64..).zip(snapshots) {
            let head = json!({
                "group": 1, "index": index, "term": 1, "now_ms": now_ms, "level": Level::FIRST, "tables": []
            });
            let plain = rmp_serde::to_vec(&BackupRecord::Group(serde_json::from_value(head).unwrap()));
            let packed = zstd::bulk::compress(&plain.unwrap(), 1).unwrap();
            let length = u32::try_from(packed.len()).unwrap().to_le_bytes();
            let record = Bytes::from([&length[..], &packed[..]].concat());
            let snapshot = SnapshotId { at_ms, index };
            let segment = Segment { first: index, last: index };
            self.store.put(chain.segment_name(segment), Vec::<u8>::new()).await.unwrap();
            self.store.put(chain.part_name(snapshot, 0), vec![record]).await.unwrap();
            self.store.put(chain.snapshot_name(snapshot), 1_u64).await.unwrap();
        }
    }
}
