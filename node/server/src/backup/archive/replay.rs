//! An archive as the source of a restore: each group's newest suitable snapshot, and the log after it.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::atomic::Ordering;

use bytes::Bytes;
use futures_util::{StreamExt, stream};
use marquee_cluster::placement::check::GroupHoldings;
use marquee_formats::timestamps::format_timestamp;
use marquee_ledger::audit;
use marquee_replication::{CommittedEntry, GroupId, NodeId, RestoredGroup};
use marquee_state::backup::{BackupPreamble, BackupRecord, GroupAudit, GroupAudits};
use marquee_state::directory::DIRECTORY_GROUP;
use marquee_state::machine::GroupStateMachine;
use serde::de::DeserializeOwned;
use tokio::runtime::Runtime;

use super::coverage::{Coverage, MARK_TOLERANCE_MS, NearestTimes, Span, format_start};
use super::layout::{Chain, History, SnapshotId, decode_part_record};
use super::{ArchiveError, ArchiveStore};
use crate::backup::decisions::{DecisionList, RestoredPositions};
use crate::backup::restore::{FinalGroups, LoadedGroups, RestoreSource, RestoreTarget, new_machine};
use crate::backup::{RestoreBackupError, StaleCopy};

/// Number of objects that are downloaded at once.
pub(super) const CONCURRENT_DOWNLOADS: usize = 16;

/// The state to restore from an archive.
pub struct RestorePoint {
    /// In Unix milliseconds. `None` for the end of the archive.
    pub until_ms: Option<u64>,
    /// The history's id. Needed only if several histories cover the time.
    pub history: Option<String>,
    /// Whether to restore a group whose archive does not cover the time from its last earlier state, if any.
    pub accept_loss: bool,
}

/// A history whose directory group can be restored.
struct RestorableHistory {
    history: History,
    coverage: Coverage,
}

/// One history of an archive, up to a point in time.
pub struct ArchiveSource {
    runtime: Arc<Runtime>,
    store: ArchiveStore,
    chosen: RestorableHistory,
    point: RestorePoint,
}

impl ArchiveSource {
    /// Chooses the history that covers `point`.
    pub fn open(runtime: Runtime, store: ArchiveStore, point: RestorePoint) -> Result<Self, ArchiveError> {
        let chosen = choose_history(runtime.block_on(read_histories(&store))?, &point)?;
        Ok(Self { runtime: Arc::new(runtime), store, chosen, point })
    }

    /// Chooses the history in which a backup was made. The only history need not reach back to the backup.
    pub(crate) fn after_backup(
        runtime: Arc<Runtime>,
        store: ArchiveStore,
        backup: &BackupPreamble,
    ) -> Result<Self, ArchiveError> {
        let mut histories = runtime.block_on(read_histories(&store))?;
        let point = RestorePoint { until_ms: Some(backup.made_ms), history: None, accept_loss: true };
        let chosen =
            if histories.len() == 1 { histories.remove(0) } else { choose_history(histories, &point)? };
        History::check_cluster(std::slice::from_ref(&chosen.history), backup)?;
        Ok(Self { runtime, store, chosen, point })
    }

    /// Describes the period that the chosen history covers, and each of its gaps.
    pub fn describe(&self) -> Vec<String> {
        let mut lines = vec![format!("The archive has {}.", self.chosen.describe())];
        lines.extend(self.chosen.coverage.describe_gaps());
        lines
    }

    /// Restores a group up to the restore point. Returns `None` if the archive has no state of it from then.
    fn load_group<'t>(
        &self,
        group: GroupId,
        point: &RestorePoint,
        target: &RestoreTarget<'t>,
        stale: &mut BTreeMap<GroupId, StaleCopy>,
    ) -> Result<Option<RestoredGroup<'t, GroupStateMachine>>, RestoreBackupError> {
        let until_ms = point.until_ms.unwrap_or(u64::MAX);
        let Some(span) = self.chosen.coverage.select(group, point)? else { return Ok(None) };
        self.load_snapshot(group, &span.chain, span.snapshot, target)?;
        let machine = new_machine(group);
        let ahead_ms = machine.clock_offset_ms();
        let mut restored = target.restoration.open_group(group, machine)?;
        let is_wanted = |at_ms: u64| at_ms.saturating_sub(ahead_ms.load(Ordering::Acquire)) <= until_ms;
        let has_later_entry = self.replay_log(span, &mut restored, &is_wanted)?;
        if !has_later_entry && let Some(copy) = self.chosen.coverage.check_end(group, span, point)? {
            stale.insert(group, copy);
        }
        Ok(Some(restored))
    }

    fn load_snapshot(
        &self,
        group: GroupId,
        chain: &Chain,
        snapshot: SnapshotId,
        target: &RestoreTarget<'_>,
    ) -> Result<(), RestoreBackupError> {
        let name = chain.snapshot_name(snapshot);
        let parts: u64 = self.runtime.block_on(self.store.get(name.clone()))?;
        let mut restoring = None;
        for part in
            self.download::<Vec<Bytes>>((0..parts).map(|part| chain.part_name(snapshot, part)).collect())
        {
            for framed in part? {
                let record = decode_part_record(&framed).map_err(|why| ArchiveError::damaged(&name, why))?;
                if let BackupRecord::Group(head) = record {
                    restoring = Some(target.restoration.restore_group(head, new_machine(group))?);
                } else if let (BackupRecord::Rows(rows), Some(restoring)) = (record, &mut restoring) {
                    restoring.write_chunk(rows)?;
                }
            }
        }
        let restoring = restoring.ok_or_else(|| ArchiveError::damaged(&name, "it is empty"))?;
        Ok(restoring.finish(self.chosen.history.header.node, 0)?)
    }

    /// Replays the entries after the snapshot. Returns whether it stopped at one that `is_wanted` rejected.
    fn replay_log(
        &self,
        Span { chain, mark, snapshot, .. }: &Span,
        restored: &mut RestoredGroup<'_, GroupStateMachine>,
        is_wanted: &dyn Fn(u64) -> bool,
    ) -> Result<bool, RestoreBackupError> {
        let mut next = snapshot.index + 1;
        let missing = |first: u64, last: u64| {
            let why = format!("the log has a gap: entries {first} to {last} are missing");
            RestoreBackupError::from(ArchiveError::damaged(&format!("{}/log", chain.0), why))
        };
        let segments = self.runtime.block_on(chain.segments(&self.store, next))?;
        let names = segments.iter().map(|segment| chain.segment_name(*segment)).collect();
        for (segment, entries) in segments.iter().zip(self.download::<Vec<CommittedEntry>>(names)) {
            if segment.first > next {
                return Err(missing(next, segment.first - 1));
            }
            if !restored.replay(&entries?, is_wanted)? {
                return Ok(true);
            }
            next = segment.last + 1;
        }
        if next <= mark.index { Err(missing(next, mark.index)) } else { Ok(false) }
    }

    /// Returns the objects in order, and downloads a few ahead.
    fn download<T: DeserializeOwned + 'static>(
        &self,
        names: Vec<String>,
    ) -> impl Iterator<Item = Result<T, ArchiveError>> {
        let downloads = stream::iter(names).map(move |name| self.store.get::<T>(name));
        let mut downloads = Box::pin(downloads.buffered(CONCURRENT_DOWNLOADS));
        std::iter::from_fn(move || self.runtime.block_on(downloads.next()))
    }
}

impl RestoreSource for ArchiveSource {
    fn load(&self, target: &RestoreTarget<'_>) -> Result<LoadedGroups, RestoreBackupError> {
        let History { id, header } = &self.chosen.history;
        let mut stale = BTreeMap::new();
        // The directory at the restore point decides which groups and nodes exist.
        let directory = self.load_group(DIRECTORY_GROUP, &self.point, target, &mut stale)?;
        let directory = directory.ok_or(RestoreBackupError::NoDirectory)?;
        let holdings = GroupHoldings::read(&target.restoration.snapshot()?, DIRECTORY_GROUP, 0)?;
        let mut replicas = holdings.directory.unwrap_or_default().replicas;
        replicas.retain(|_group, nodes| !nodes.is_empty());
        let voters = replicas.get(&DIRECTORY_GROUP).filter(|nodes| !nodes.contains(&header.node));
        let node = voters.and_then(|nodes| nodes.first().copied()).unwrap_or(header.node);
        directory.finish(node, 0)?;
        let mut loaded = vec![DIRECTORY_GROUP];
        for group in replicas.keys().copied().filter(|group| *group != DIRECTORY_GROUP) {
            if let Some(restored) = self.load_group(group, &self.point, target, &mut stale)? {
                restored.finish(node, 0)?;
                loaded.push(group);
            }
        }
        let images = format!("{id}/images");
        let names = self.runtime.block_on(self.store.list(&images, ""))?;
        for master in self.download::<Bytes>(names.iter().map(|name| format!("{images}/{name}")).collect()) {
            target.write_image(&master?)?;
        }
        let state = target.restoration.snapshot()?;
        let mut found = GroupAudits::new();
        for group in loaded {
            let report = audit::audit(&state, &group.table_prefix(), &mut |_progress| {})?;
            found.insert(group, GroupAudit::new(0, report));
        }
        let members: BTreeSet<NodeId> = replicas.values().flatten().copied().collect();
        let members = Vec::from_iter(members);
        let groups = replicas.into_keys().collect();
        Ok(LoadedGroups {
            preamble: BackupPreamble { node, members, groups, ..header.clone() },
            found,
            stale,
        })
    }

    fn until_ms(&self) -> Option<u64> {
        Some(self.chosen.coverage.until_ms.min(self.point.until_ms.unwrap_or(u64::MAX)))
    }

    fn decisions(&self, restored: &RestoredPositions) -> Result<DecisionList, RestoreBackupError> {
        Ok(self.runtime.block_on(self.store.read_decisions(restored))?)
    }

    fn load_final(
        &self,
        restored: &BackupPreamble,
        target: &RestoreTarget<'_>,
    ) -> Result<Option<FinalGroups>, RestoreBackupError> {
        let mut loaded = Vec::new();
        let complete = self.chosen.coverage.complete_groups(self.point.until_ms);
        if self.point.until_ms.is_none() {
            return Ok(Some(FinalGroups { loaded, complete }));
        }
        let end = RestorePoint { until_ms: None, history: None, accept_loss: true };
        for group in self.chosen.coverage.group_ids() {
            if let Some(copy) = self.load_group(group, &end, target, &mut BTreeMap::new())? {
                copy.finish(restored.node, 0)?;
                loaded.push(group);
            }
        }
        Ok(Some(FinalGroups { loaded, complete }))
    }
}

impl RestorableHistory {
    fn describe(&self) -> String {
        let from = format_start(self.coverage.from_ms);
        let until = format_timestamp(self.coverage.until_ms);
        format!("history {} from {from} to {until}", self.history.id)
    }
}

async fn read_histories(store: &ArchiveStore) -> Result<Vec<RestorableHistory>, ArchiveError> {
    let histories = History::list(store).await?;
    if let Some(first) = histories.first() {
        History::check_cluster(&histories, &first.header)?;
    }
    let mut restorable = Vec::new();
    for history in histories {
        if let Some(coverage) = Coverage::read(store, &history.id).await? {
            restorable.push(RestorableHistory { history, coverage });
        }
    }
    Ok(restorable)
}

/// Returns the only history that covers the restore point. Histories overlap if a restored copy ran while the
/// original cluster did.
fn choose_history(
    mut histories: Vec<RestorableHistory>,
    point: &RestorePoint,
) -> Result<RestorableHistory, ArchiveError> {
    let all = histories.iter().map(RestorableHistory::describe).collect::<Vec<_>>().join(", and ");
    let unavailable = |why: &str| ArchiveError::Unavailable(format!("{why}. The archive has {all}"));
    if histories.is_empty() {
        return Err(ArchiveError::Unavailable(
            "the location has no archive with a complete snapshot".to_owned(),
        ));
    }
    histories.retain(|found| point.history.as_ref().is_none_or(|id| *id == found.history.id));
    let Some(latest) = histories.iter().map(|found| &found.coverage).max_by_key(|found| found.until_ms)
    else {
        return Err(unavailable("the history does not exist"));
    };
    let (from_ms, until_ms) = point.until_ms.map_or((latest.from_ms, u64::MAX), |at_ms| (at_ms, at_ms));
    let covers = |found: &RestorableHistory, margin_ms: u64| {
        found.coverage.from_ms <= until_ms && from_ms <= found.coverage.until_ms + margin_ms
    };
    // A log can reach past its mark. The replay of each group decides whether it reaches the time.
    let margin_ms = if histories.iter().any(|found| covers(found, 0)) { 0 } else { MARK_TOLERANCE_MS };
    let (mut covering, others): (Vec<_>, Vec<_>) =
        histories.into_iter().partition(|found| covers(found, margin_ms));
    match (covering.pop(), covering.is_empty()) {
        (Some(only), true) => Ok(only),
        (Some(_), false) => Err(unavailable("several histories overlap; choose one with --history")),
        (None, _) => {
            let times = || others.iter().map(|found| found.coverage.nearest_times(until_ms, true));
            let nearest = NearestTimes {
                before_ms: times().filter_map(|times| times.before_ms).max(),
                after_ms: times().filter_map(|times| times.after_ms).min(),
            };
            let why = "the time is outside the archive; omit --until to restore up to its end";
            Err(unavailable(&format!("{why}. {}", nearest.describe())))
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::backup::archive::fixture::TestArchive;

    #[tokio::test]
    async fn time_just_after_the_last_mark_is_left_to_the_log_and_others_name_the_nearest_times() {
        let archive = TestArchive::new();
        let first = "1".repeat(16);
        let second = "2".repeat(16);
        for (history, from_ms, until_ms) in [(&first, 10_000, 20_000), (&second, 50_000, 59_000)] {
            archive.add_header(history, until_ms).await;
            archive.add_chain(&format!("{history}/g1/1"), until_ms, &[(from_ms, 0)]).await;
            archive.add_chain(&format!("{history}/g2/1"), until_ms - 3_000, &[(from_ms + 1_000, 0)]).await;
        }
        for (at_ms, expected) in [
            (24_000, Ok(&first)),
            (50_000, Ok(&second)),
            (0, Err("time is 1970-01-01T00:00:11Z")),
            (40_000, Err("times are 1970-01-01T00:00:17Z and 1970-01-01T00:00:51Z")),
            (90_000, Err("time is 1970-01-01T00:00:56Z")),
        ] {
            let point = RestorePoint { until_ms: Some(at_ms), history: None, accept_loss: false };
            let chosen = choose_history(read_histories(&archive.store).await.unwrap(), &point);
            let chosen = chosen.map(|found| found.history.id).map_err(|error| error.to_string());
            match expected {
                Ok(id) => assert_eq!(chosen.as_ref(), Ok(id)),
                Err(text) => assert!(chosen.as_ref().is_err_and(|error| error.contains(text)), "{chosen:?}"),
            }
        }
    }
}
