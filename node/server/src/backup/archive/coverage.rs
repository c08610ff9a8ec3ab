//! The times that one history of an archive can restore.

use std::collections::BTreeMap;
use std::ops::Range;

use marquee_formats::timestamps::format_timestamp;
use marquee_replication::GroupId;
use marquee_state::directory::DIRECTORY_GROUP;

use super::layout::{Chain, Mark, SnapshotId};
use super::{ArchiveError, ArchiveStore, RestorePoint};
use crate::backup::StaleCopy;

/// How far a connected group's mark can trail the others or the group's log, in milliseconds.
pub(super) const MARK_TOLERANCE_MS: u64 = 15_000;

/// A snapshot and the log that follows it.
pub(super) struct Span {
    pub(super) chain: Chain,
    pub(super) mark: Mark,
    pub(super) snapshot: SnapshotId,
    /// The earliest time to restore from the snapshot. It precedes the snapshot if the group was idle.
    from_ms: u64,
}

impl Span {
    /// Returns the latest time that the span is known to cover without reading its log.
    fn until_ms(&self) -> u64 {
        self.mark.until_ms.max(self.snapshot.at_ms)
    }
}

/// The spans of a history whose directory group can be restored.
pub(super) struct Coverage {
    /// Each group's spans, oldest first.
    groups: BTreeMap<GroupId, Vec<Span>>,
    /// The start of the directory group's archive.
    pub(super) from_ms: u64,
    /// The latest end of any group's archive.
    pub(super) until_ms: u64,
}

impl Coverage {
    /// Returns `None` if the directory group has no complete snapshot.
    pub(super) async fn read(store: &ArchiveStore, history: &str) -> Result<Option<Self>, ArchiveError> {
        let mut groups: BTreeMap<GroupId, Vec<Span>> = BTreeMap::new();
        for name in store.subdirectories(history).await? {
            let Some(group) = name.strip_prefix('g').and_then(|id| id.parse().ok()).map(GroupId) else {
                continue;
            };
            let spans = groups.entry(group).or_default();
            for (chain, mark) in Chain::list(store, history, group).await? {
                for snapshot in chain.snapshots(store).await? {
                    let mut from_ms = snapshot.at_ms;
                    // A snapshot has the group's state at every time since its last entry. If the group was
                    // idle, that closes the gap after the previous mark.
                    if let Some(covered_ms) = spans.last().map(Span::until_ms)
                        && covered_ms < from_ms
                        && let Some(last_entry_ms) = chain.last_entry_ms(store, snapshot).await?
                    {
                        from_ms = last_entry_ms.clamp(covered_ms, from_ms);
                    }
                    spans.push(Span { chain: chain.clone(), mark, snapshot, from_ms });
                }
            }
        }
        let Some(first) = groups.get(&DIRECTORY_GROUP).and_then(|spans| spans.first()) else {
            return Ok(None);
        };
        let from_ms = first.from_ms;
        let until_ms = groups.values().flatten().map(Span::until_ms).max().unwrap_or(from_ms);
        Ok(Some(Self { groups, from_ms, until_ms }))
    }

    pub(super) fn group_ids(&self) -> impl Iterator<Item = GroupId> {
        self.groups.keys().copied()
    }

    /// Returns the groups that were archived until the history ended, and at least until `restored_ms`.
    pub(super) fn complete_groups(&self, restored_ms: Option<u64>) -> Vec<GroupId> {
        let end_ms = self.until_ms.max(restored_ms.unwrap_or(0));
        let reaches_end = |span: &Span| end_ms <= span.until_ms() + MARK_TOLERANCE_MS;
        self.group_ids().filter(|group| self.spans(*group).last().is_some_and(reaches_end)).collect()
    }

    pub(super) fn describe_gaps(&self) -> Vec<String> {
        let mut lines = Vec::new();
        for (group, spans) in &self.groups {
            for (before, after) in spans.iter().zip(spans.iter().skip(1)) {
                if before.chain != after.chain && before.until_ms() < after.from_ms {
                    lines.push(describe_gap(*group, before.until_ms(), after.from_ms) + ".");
                }
            }
        }
        lines
    }

    /// Returns the span to restore a group from, or `None` if the restore omits the group.
    pub(super) fn select(&self, group: GroupId, point: &RestorePoint) -> Result<Option<&Span>, ArchiveError> {
        let spans = self.spans(group);
        let wanted_ms = point.until_ms.unwrap_or(u64::MAX);
        let found = spans.iter().rfind(|span| span.from_ms <= wanted_ms);
        if let (None, Some(first), false) = (found, spans.first(), point.accept_loss) {
            let why = format!("The archive of {group} starts at {}", format_start(first.from_ms));
            return Err(uncovered(&why, self.nearest_times(wanted_ms, true)));
        }
        Ok(found)
    }

    /// Checks a span whose log has no entry after the restore point. Only its mark or its snapshot then shows
    /// that no entry is missing. Returns the copy's age if the restore continues although one may be.
    pub(super) fn check_end(
        &self,
        group: GroupId,
        span: &Span,
        point: &RestorePoint,
    ) -> Result<Option<StaleCopy>, ArchiveError> {
        let covered_ms = span.until_ms();
        let Some(wanted_ms) = point.until_ms else {
            return Ok((!self.is_connected(span)).then(|| StaleCopy::new(covered_ms, self.until_ms)));
        };
        if wanted_ms <= covered_ms {
            return Ok(None);
        }
        let next = self.spans(group).iter().find(|next| next.from_ms > wanted_ms);
        if point.accept_loss || (next.is_none() && !self.is_connected(span)) {
            return Ok(Some(StaleCopy::new(covered_ms, wanted_ms)));
        }
        let why = match next {
            Some(next) => describe_gap(group, covered_ms, next.from_ms),
            None => format!("The archive of {group} ends at {}", format_timestamp(covered_ms)),
        };
        Err(uncovered(&why, self.nearest_times(wanted_ms, false)))
    }

    /// Returns the nearest times before and after `at_ms` that every group covers.
    ///
    /// A group whose archive starts after `at_ms` is assumed not to exist yet, unless `all_groups` is set. Set
    /// it for a time before the start of a group's archive, because the groups' snapshots expire separately.
    pub(super) fn nearest_times(&self, at_ms: u64, all_groups: bool) -> NearestTimes {
        let mut uncovered: Vec<Range<u64>> = vec![0..self.from_ms, self.until_ms + 1..u64::MAX];
        for spans in self.groups.values() {
            let Some((first, last)) = spans.first().zip(spans.last()) else { continue };
            if all_groups || first.from_ms <= at_ms {
                uncovered.push(0..first.from_ms);
                let pairs = spans.iter().zip(spans.iter().skip(1));
                uncovered.extend(pairs.map(|(before, after)| before.until_ms() + 1..after.from_ms));
                uncovered.extend(self.is_connected(last).then(|| last.until_ms() + 1..u64::MAX));
            }
        }
        let search = |step: fn(&Range<u64>) -> Option<u64>| {
            let mut time_ms = at_ms;
            while let Some(period) = uncovered.iter().find(|period| period.contains(&time_ms)) {
                time_ms = step(period)?;
            }
            Some(time_ms)
        };
        NearestTimes {
            before_ms: search(|period| period.start.checked_sub(1)),
            after_ms: search(|period| Some(period.end).filter(|end| *end < u64::MAX)),
        }
    }

    fn spans(&self, group: GroupId) -> &[Span] {
        self.groups.get(&group).map_or(&[][..], Vec::as_slice)
    }

    /// Returns whether the span was still being archived when the history ended.
    fn is_connected(&self, span: &Span) -> bool {
        self.until_ms <= span.until_ms() + MARK_TOLERANCE_MS
    }
}

/// The restorable times on either side of a rejected one, in Unix milliseconds.
#[derive(Clone, Copy)]
pub(super) struct NearestTimes {
    pub(super) before_ms: Option<u64>,
    pub(super) after_ms: Option<u64>,
}

impl NearestTimes {
    /// The times keep their milliseconds, because a rounded time may not be restorable.
    pub(super) fn describe(self) -> String {
        let format = |at_ms: u64| jiff::Timestamp::from_millisecond(i64::try_from(at_ms).ok()?).ok();
        match (self.before_ms.and_then(format), self.after_ms.and_then(format)) {
            (Some(before), Some(after)) => format!("The nearest restorable times are {before} and {after}"),
            (Some(only), None) | (None, Some(only)) => format!("The nearest restorable time is {only}"),
            (None, None) => "No time is archived for every group".to_owned(),
        }
    }
}

fn describe_gap(group: GroupId, from_ms: u64, until_ms: u64) -> String {
    let from = format_timestamp(from_ms);
    let until = format_start(until_ms);
    format!("The archive of {group} has a gap from {from} to {until}")
}

fn uncovered(why: &str, nearest: NearestTimes) -> ArchiveError {
    let nearest = nearest.describe();
    let advice = "Choose another time, or restore the rest with --accept-loss";
    ArchiveError::Unavailable(format!("a group is not archived at that time. {why}. {nearest}. {advice}"))
}

/// Formats the start of a period. It is rounded up, so the printed time is within the period.
pub(super) fn format_start(at_ms: u64) -> String {
    format_timestamp(at_ms.saturating_add(999))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::backup::archive::fixture::TestArchive;

    fn until(at_ms: u64) -> RestorePoint {
        RestorePoint { until_ms: Some(at_ms), history: None, accept_loss: false }
    }

    async fn read(archive: &TestArchive) -> Coverage {
        Coverage::read(&archive.store, "h").await.unwrap().unwrap()
    }

    /// Returns the time of the snapshot that restores an idle group, and whether the copy may be outdated.
    fn restore(coverage: &Coverage, group: u64, point: &RestorePoint) -> Result<(u64, bool), String> {
        let span = coverage.select(GroupId(group), point).map_err(|error| error.to_string())?.unwrap();
        let stale = coverage.check_end(GroupId(group), span, point).map_err(|error| error.to_string())?;
        Ok((span.snapshot.at_ms, stale.is_some()))
    }

    fn assert_rejected(coverage: &Coverage, group: u64, at_ms: u64, expected: &str) {
        let error = restore(coverage, group, &until(at_ms)).unwrap_err();
        assert!(error.contains(expected), "{error}");
    }

    #[tokio::test]
    async fn idle_time_between_a_mark_and_a_snapshot_is_no_gap() {
        let archive = TestArchive::new();
        // The new leader of g1 starts another chain. The last snapshot of g2 follows its last mark.
        archive.add_chain("h/g1/1", 20_000, &[(10_000, 5_000)]).await;
        archive.add_chain("h/g1/2", 30_000, &[(26_000, 15_000)]).await;
        archive.add_chain("h/g2/1", 22_000, &[(10_000, 5_000), (26_000, 5_000)]).await;
        let coverage = read(&archive).await;
        assert_eq!(coverage.describe_gaps(), Vec::<String>::new());
        for group in [1, 2] {
            assert_eq!(restore(&coverage, group, &until(12_000)), Ok((10_000, false)));
            assert_eq!(restore(&coverage, group, &until(23_000)), Ok((26_000, false)));
        }
    }

    #[tokio::test]
    async fn time_in_a_gap_is_rejected_with_the_nearest_times_that_every_group_covers() {
        let archive = TestArchive::new();
        archive.add_chain("h/g1/1", 20_000, &[(10_000, 5_000)]).await;
        archive.add_chain("h/g1/2", 59_000, &[(35_000, 30_000)]).await;
        archive.add_chain("h/g2/1", 18_500, &[(11_000, 5_000)]).await;
        archive.add_chain("h/g2/2", 59_000, &[(36_000, 32_250)]).await;
        // This group's node joined after the gaps.
        archive.add_chain("h/g3/1", 59_000, &[(50_000, 49_000)]).await;
        let coverage = read(&archive).await;
        assert_eq!(coverage.describe_gaps().len(), 2);
        assert_rejected(&coverage, 1, 29_999, "times are 1970-01-01T00:00:18.5Z and 1970-01-01T00:00:32.25Z");
        for group in [1, 2] {
            for at_ms in [18_500, 32_250] {
                assert!(matches!(restore(&coverage, group, &until(at_ms)), Ok((_, false))));
            }
        }
        let accepted = RestorePoint { accept_loss: true, ..until(25_000) };
        assert_eq!(restore(&coverage, 1, &accepted), Ok((10_000, true)));
    }

    #[tokio::test]
    async fn archive_that_ends_before_the_others_or_before_the_backup_is_incomplete() {
        let archive = TestArchive::new();
        for (chain, until_ms) in [("h/g1/1", 59_000), ("h/g2/1", 55_000), ("h/g3/1", 30_000)] {
            archive.add_chain(chain, until_ms, &[(10_000, 5_000)]).await;
        }
        let coverage = read(&archive).await;
        for restored_ms in [None, Some(20_000), Some(60_000)] {
            assert_eq!(coverage.complete_groups(restored_ms), [GroupId(1), GroupId(2)]);
        }
        assert!(coverage.complete_groups(Some(90_000)).is_empty());
    }

    #[tokio::test]
    async fn time_beyond_a_connected_groups_archive_is_rejected_and_an_offline_group_is_named() {
        let archive = TestArchive::new();
        archive.add_chain("h/g1/1", 59_000, &[(10_000, 5_000)]).await;
        archive.add_chain("h/g2/1", 55_000, &[(11_000, 5_000)]).await;
        archive.add_chain("h/g3/1", 30_000, &[(12_000, 5_000)]).await;
        let coverage = read(&archive).await;
        assert_rejected(&coverage, 2, 10_500, "time is 1970-01-01T00:00:12Z");
        assert_rejected(&coverage, 2, 55_001, "time is 1970-01-01T00:00:55Z");
        assert_eq!(restore(&coverage, 2, &until(55_000)), Ok((11_000, false)));
        assert_eq!(restore(&coverage, 3, &until(30_001)), Ok((12_000, true)));
        let end = RestorePoint { until_ms: None, ..until(0) };
        assert_eq!(restore(&coverage, 2, &end), Ok((11_000, false)));
        assert_eq!(restore(&coverage, 3, &end), Ok((12_000, true)));
    }
}
