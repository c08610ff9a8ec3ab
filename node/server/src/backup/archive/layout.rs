//! The names and contents of an archive's objects. Numbers are padded, so names sort in numeric order.

use bytes::Bytes;
use marquee_replication::GroupId;
use marquee_state::backup::{BackupPreamble, BackupRecord, FORMAT_VERSION, decode_record};
use serde::{Deserialize, Serialize};

use super::{ArchiveError, ArchiveStore};

/// Number of hexadecimal digits in a history's id.
pub(super) const HISTORY_ID_LENGTH: usize = 16;

/// A history that has a header.
pub(super) struct History {
    pub(super) id: String,
    /// Its `made_ms` is the last time that the cluster reached the archive.
    pub(super) header: BackupPreamble,
}

impl History {
    pub(super) async fn list(store: &ArchiveStore) -> Result<Vec<Self>, ArchiveError> {
        let mut histories = Vec::new();
        for id in store.subdirectories("").await? {
            if id.len() == HISTORY_ID_LENGTH
                && let Some(header) = store.find::<BackupPreamble>(Self::header_name(&id)).await?
            {
                if header.format > FORMAT_VERSION {
                    let why = format!("it was written by a later version ({})", header.version);
                    return Err(ArchiveError::damaged(&Self::header_name(&id), why));
                }
                histories.push(Self { id, header });
            }
        }
        Ok(histories)
    }

    pub(super) fn header_name(id: &str) -> String {
        format!("{id}/header")
    }

    /// Fails unless all histories belong to the cluster of `header`. Two clusters never share a key, and a
    /// restore preserves the keys.
    pub(super) fn check_cluster(histories: &[Self], header: &BackupPreamble) -> Result<(), ArchiveError> {
        let is_same = |other: &Self| other.header.keys.iter().any(|key| header.keys.contains(key));
        if histories.iter().all(is_same) { Ok(()) } else { Err(ArchiveError::OtherCluster) }
    }
}

/// How far a chain reached when its archiver last reported. It tells an idle group from one that is not
/// archived, and reveals missing segments at the end of the log.
#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
pub(super) struct Mark {
    /// The chain has all entries up to this time, in Unix milliseconds.
    pub(super) until_ms: u64,
    /// Index of the last of those entries.
    pub(super) index: u64,
}

/// Identifies a snapshot within its chain.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct SnapshotId {
    /// When the snapshot was opened, in Unix milliseconds.
    pub(super) at_ms: u64,
    /// Index of the last entry included.
    pub(super) index: u64,
}

/// The range of log indexes that a segment covers, inclusive. Segments can overlap.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Segment {
    pub(super) first: u64,
    pub(super) last: u64,
}

/// The directory of a chain.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Chain(pub(super) String);

impl Chain {
    /// Returns the chain after `previous`. Its number orders it, and a random suffix separates two archivers
    /// that start a chain at once.
    pub(super) fn after(previous: Option<&Self>, history: &str, group: GroupId) -> Self {
        let name = previous.and_then(|previous| previous.0.rsplit('/').next());
        let number = name.and_then(parse_pair).map_or(0, |(number, _suffix)| number) + 1;
        let suffix = u64::from_le_bytes(marquee_state::keys::random_bytes());
        Self(format!("{history}/{group}/{}", format_pair(number, suffix)))
    }

    /// Returns a group's chains, oldest first, each with its mark.
    pub(super) async fn list(
        store: &ArchiveStore,
        history: &str,
        group: GroupId,
    ) -> Result<Vec<(Self, Mark)>, ArchiveError> {
        let directory = format!("{history}/{group}");
        let mut chains = Vec::new();
        for name in store.subdirectories(&directory).await? {
            let chain = Self(format!("{directory}/{name}"));
            match store.find::<Mark>(chain.mark_name()).await? {
                Some(mark) => chains.push((chain, mark)),
                // The mark is written before the first snapshot, and deleted after the last.
                None if chain.snapshots(store).await?.is_empty() => {}
                None => return Err(ArchiveError::damaged(&chain.mark_name(), "it is missing")),
            }
        }
        Ok(chains)
    }

    /// Returns the complete snapshots, oldest first.
    pub(super) async fn snapshots(&self, store: &ArchiveStore) -> Result<Vec<SnapshotId>, ArchiveError> {
        let names = store.list(&format!("{}/snapshots", self.0), "").await?;
        let pairs = names.iter().filter_map(|name| parse_pair(name));
        Ok(pairs.map(|(at_ms, index)| SnapshotId { at_ms, index }).collect())
    }

    /// Returns the group time of a snapshot's last entry, which is never before the real time of that entry.
    /// Returns `None` if the snapshot is damaged, which must fail only the restores that use it.
    pub(super) async fn last_entry_ms(
        &self,
        store: &ArchiveStore,
        snapshot: SnapshotId,
    ) -> Result<Option<u64>, ArchiveError> {
        let part = match store.get::<Vec<Bytes>>(self.part_name(snapshot, 0)).await {
            Ok(part) => part,
            Err(ArchiveError::Damaged { .. }) => return Ok(None),
            Err(error) => return Err(error),
        };
        let first = part.first().and_then(|framed| decode_part_record(framed).ok());
        Ok(if let Some(BackupRecord::Group(head)) = first { Some(head.now_ms) } else { None })
    }

    /// Returns the segments that end at or after `index`, in order.
    pub(super) async fn segments(
        &self,
        store: &ArchiveStore,
        index: u64,
    ) -> Result<Vec<Segment>, ArchiveError> {
        let names = store.list(&format!("{}/log", self.0), &format!("{index:020}")).await?;
        let pairs = names.iter().filter_map(|name| parse_pair(name));
        Ok(pairs.map(|(last, first)| Segment { first, last }).collect())
    }

    pub(super) fn mark_name(&self) -> String {
        format!("{}/mark", self.0)
    }

    pub(super) fn segment_name(&self, segment: Segment) -> String {
        format!("{}/log/{}", self.0, format_pair(segment.last, segment.first))
    }

    pub(super) fn snapshot_name(&self, snapshot: SnapshotId) -> String {
        format!("{}/snapshots/{}", self.0, format_pair(snapshot.at_ms, snapshot.index))
    }

    pub(super) fn part_name(&self, snapshot: SnapshotId, part: u64) -> String {
        format!("{}/parts/{}/{part}", self.0, format_pair(snapshot.at_ms, snapshot.index))
    }
}

/// Decodes a record of a snapshot part, where each is prefixed with its length.
pub(super) fn decode_part_record(framed: &[u8]) -> Result<BackupRecord, String> {
    decode_record(framed.get(4..).unwrap_or_default())
}

fn format_pair(first: u64, second: u64) -> String {
    format!("{first:020}-{second:020}")
}

fn parse_pair(name: &str) -> Option<(u64, u64)> {
    let (first, second) = name.split_once('-')?;
    Some((first.parse().ok()?, second.parse().ok()?))
}
