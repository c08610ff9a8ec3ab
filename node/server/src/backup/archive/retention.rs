//! Deletes the objects that no restore within the retention period needs.
//!
//! A snapshot is always deleted before the objects that it depends on, so an interrupted deletion leaves nothing
//! that a restore would choose.

use marquee_replication::GroupId;

use super::layout::{Chain, History};
use super::{ArchiveError, ArchiveStore};

/// Deletes everything before the group's newest snapshot from `cutoff_ms` or earlier.
pub(super) async fn expire_group(
    store: &ArchiveStore,
    history: &str,
    group: GroupId,
    cutoff_ms: u64,
) -> Result<(), ArchiveError> {
    let mut chains = Chain::list(store, history, group).await?;
    let mut kept = Vec::new();
    while let Some((chain, _mark)) = chains.pop() {
        kept.push(chain.clone());
        let mut snapshots = chain.snapshots(store).await?;
        snapshots.retain(|snapshot| snapshot.at_ms <= cutoff_ms);
        let Some(base) = snapshots.pop() else { continue };
        // This includes chains that were abandoned before their first mark. Two of them can share a number.
        let directory = format!("{history}/{group}");
        for name in store.subdirectories(&directory).await? {
            let other = Chain(format!("{directory}/{name}"));
            if other.0.split('-').next() <= chain.0.split('-').next() && !kept.contains(&other) {
                delete_chain(store, &other).await?;
            }
        }
        for snapshot in snapshots {
            store.delete(chain.snapshot_name(snapshot)).await?;
        }
        // This includes the parts of uploads that were interrupted.
        let parts = format!("{}/parts", chain.0);
        for part in store.list(&parts, "").await? {
            let name = format!("{parts}/{part}");
            if name < chain.part_name(base, 0) {
                store.delete(name).await?;
            }
        }
        let mut segments = chain.segments(store, 0).await?;
        segments.retain(|segment| segment.last <= base.index);
        for segment in segments {
            store.delete(chain.segment_name(segment)).await?;
        }
        return Ok(());
    }
    Ok(())
}

/// Deletes the groups that have been missing from `active` since before `cutoff_ms`. They have no archiver that would
/// expire their objects. A restore to a time before a write-off needs the group, however old its archive is.
pub(super) async fn expire_retired_groups(
    store: &ArchiveStore,
    history: &str,
    active: &[GroupId],
    now_ms: u64,
    cutoff_ms: u64,
) -> Result<(), ArchiveError> {
    for name in store.subdirectories(history).await? {
        let group = name.strip_prefix('g').and_then(|number| number.parse().ok()).map(GroupId);
        let Some(group) = group.filter(|group| !active.contains(group)) else { continue };
        let marker = format!("{history}/{name}/retired");
        let Some(retired_ms) = store.find::<u64>(marker.clone()).await? else {
            store.put(marker, now_ms).await?;
            continue;
        };
        let chains = Chain::list(store, history, group).await?;
        if retired_ms >= cutoff_ms || chains.iter().any(|(_chain, mark)| mark.until_ms >= cutoff_ms) {
            continue;
        }
        for (chain, _mark) in chains {
            delete_chain(store, &chain).await?;
        }
        store.delete_all(&format!("{history}/{name}")).await?;
    }
    Ok(())
}

/// Deletes the histories other than `current` that ended before `cutoff_ms`.
pub(super) async fn expire_histories(
    store: &ArchiveStore,
    current: &str,
    cutoff_ms: u64,
) -> Result<(), ArchiveError> {
    for History { id, header } in History::list(store).await? {
        if id == current || header.made_ms >= cutoff_ms {
            continue;
        }
        for group in header.groups.clone() {
            for (chain, _mark) in Chain::list(store, &id, group).await? {
                delete_chain(store, &chain).await?;
            }
        }
        store.delete_all(&format!("{id}/images")).await?;
        store.delete_all(&id).await?;
    }
    Ok(())
}

async fn delete_chain(store: &ArchiveStore, chain: &Chain) -> Result<(), ArchiveError> {
    for directory in ["snapshots", "parts", "log"] {
        store.delete_all(&format!("{}/{directory}", chain.0)).await?;
    }
    store.delete(chain.mark_name()).await
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::backup::archive::fixture::TestArchive;

    #[tokio::test]
    async fn group_keeps_its_newest_snapshot_from_before_the_cutoff_and_everything_after_it() {
        let archive = TestArchive::new();
        let kept = Chain("h/g1/2".to_owned());
        archive.add_chain("h/g1/1", 15, &[(10, 0)]).await;
        archive.add_chain(&kept.0, 50, &[(20, 0), (30, 0), (40, 0)]).await;
        let store = &archive.store;
        let mut needed = store.list("h", "").await.unwrap();
        // The first chain's snapshot includes its only log entry.
        needed.retain(|name| !name.starts_with("g1/1/log/"));
        expire_group(store, "h", GroupId(1), 19).await.unwrap();
        assert_eq!(store.list("h", "").await.unwrap(), needed);

        expire_group(store, "h", GroupId(1), 39).await.unwrap();
        assert_eq!(store.subdirectories("h/g1").await.unwrap(), ["2"]);
        let snapshots = kept.snapshots(store).await.unwrap();
        assert_eq!(snapshots.iter().map(|snapshot| snapshot.at_ms).collect::<Vec<_>>(), [30, 40]);
        assert_eq!(store.list("h/g1/2/parts", "").await.unwrap().len(), 2);
        let segments = kept.segments(store, 0).await.unwrap();
        assert_eq!(segments.iter().map(|segment| segment.last).collect::<Vec<_>>(), [3]);
    }

    #[tokio::test]
    async fn idle_group_keeps_no_expired_log_and_retired_group_keeps_nothing() {
        let archive = TestArchive::new();
        let store = &archive.store;
        for (chain, until_ms) in [("h/g1/1-1", 50), ("h/g2/1-1", 50), ("h/g3/1-1", 100)] {
            archive.add_chain(chain, until_ms, &[(10, 0)]).await;
        }
        store.put("h/g1/1-2/log/abandoned".to_owned(), 0_u8).await.unwrap();
        for cutoff_ms in [60, 80] {
            expire_retired_groups(store, "h", &[GroupId(1)], 90, cutoff_ms).await.unwrap();
            assert_eq!(store.subdirectories("h").await.unwrap(), ["g1", "g2", "g3"]);
        }
        expire_retired_groups(store, "h", &[GroupId(1)], 130, 100).await.unwrap();
        assert_eq!(store.subdirectories("h").await.unwrap(), ["g1", "g3"]);
        expire_group(store, "h", GroupId(1), 100).await.unwrap();
        let names = store.list("h/g1", "").await.unwrap();
        assert!(names.len() == 3 && names.iter().all(|name| !name.contains("/log/")), "{names:?}");
    }

    #[tokio::test]
    async fn only_earlier_histories_that_ended_before_the_cutoff_are_deleted() {
        let archive = TestArchive::new();
        let [expired, recent, current] = ["1", "2", "3"].map(|digit| digit.repeat(16));
        for (history, made_ms) in [(&expired, 99), (&recent, 100), (&current, 50)] {
            archive.add_header(history, made_ms).await;
            archive.add_chain(&format!("{history}/g1/1"), made_ms, &[(10, 0)]).await;
            archive.store.put(format!("{history}/images/poster"), 0_u8).await.unwrap();
        }
        let mut expected = archive.store.list("", "").await.unwrap();
        expected.retain(|name| !name.starts_with(&expired));
        expire_histories(&archive.store, &current, 100).await.unwrap();
        assert_eq!(archive.store.list("", "").await.unwrap(), expected);
        assert_eq!(archive.store.subdirectories("").await.unwrap(), [recent, current]);
    }
}
