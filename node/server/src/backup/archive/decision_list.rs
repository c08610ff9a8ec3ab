//! The archive's list of irreversible decisions. All histories share it, because a restore of any of them must not undo
//! one. It contains only ids and hashes and is never deleted, so it also covers backup files of any age.
//!
//! Revocations have their own directory, which earlier versions ignore. Every sign-out adds one, so they are sorted by
//! time, and a restore reads only those that it lacks.

use futures_util::{StreamExt, TryStreamExt, stream};
use marquee_replication::{CommittedEntry, GroupId};
use serde::de::DeserializeOwned;

use super::replay::CONCURRENT_DOWNLOADS;
use super::{ArchiveError, ArchiveStore};
use crate::backup::decisions::{DecisionList, RestoredPositions, Revocations};
use crate::backup::erasures::Erasure;

const ERASURES: &str = "erasures";
const REVOCATIONS: &str = "revocations";

impl ArchiveStore {
    /// Adds the decisions that were found in `entries` to the list.
    pub(super) async fn add_decisions(
        &self,
        history: &str,
        group: GroupId,
        entries: &[CommittedEntry],
        DecisionList { erasures, revocations, .. }: DecisionList,
    ) -> Result<(), ArchiveError> {
        let (Some(first), Some(last)) = (entries.first(), entries.last()) else { return Ok(()) };
        // The time distinguishes entries that got the same index after a disaster recovery.
        let at_ms = last.decode().map_or(0, |(at_ms, _commands)| at_ms);
        let range = format!("{}-{}", first.index, last.index);
        let erasures: Vec<Erasure> = erasures.into_iter().map(|(_group, erasure)| erasure).collect();
        if !erasures.is_empty() {
            self.put(format!("{ERASURES}/{history}-{group}-{range}-{at_ms}"), erasures).await?;
        }
        if !revocations.items.is_empty() || !revocations.requests.is_empty() {
            self.put(format!("{REVOCATIONS}/{group}/{at_ms:020}-{history}-{range}"), revocations).await?;
        }
        Ok(())
    }

    /// Returns every erasure, and at least the revocations after `restored`. Some may appear more than once.
    pub async fn read_decisions(&self, restored: &RestoredPositions) -> Result<DecisionList, ArchiveError> {
        let mut list = DecisionList { hash_key: self.erasure_hash_key(), ..DecisionList::default() };
        for (name, erasures) in self.read_objects::<Vec<Erasure>>(ERASURES, "").await? {
            let group = name.split('-').nth(1).and_then(parse_group);
            let end_ms = name.rsplit('-').next().and_then(|time| time.parse::<u64>().ok());
            let (group, end_ms) =
                group.zip(end_ms).ok_or_else(|| ArchiveError::damaged(&name, "its name is malformed"))?;
            for mut erasure in erasures {
                if let Erasure::Account { at_ms, .. } = &mut erasure
                    && *at_ms == 0
                {
                    *at_ms = end_ms;
                }
                list.erasures.push((group, erasure));
            }
        }
        for name in self.subdirectories(REVOCATIONS).await? {
            let Some(group) = parse_group(&name) else { continue };
            let directory = format!("{REVOCATIONS}/{name}");
            let after = format!("{:020}", restored.time_ms(group));
            for (_name, listed) in self.read_objects::<Revocations>(&directory, &after).await? {
                list.revocations.items.extend(listed.items);
                list.revocations.requests.extend(listed.requests);
            }
        }
        Ok(list)
    }

    async fn read_objects<T: DeserializeOwned>(
        &self,
        directory: &str,
        after: &str,
    ) -> Result<Vec<(String, T)>, ArchiveError> {
        let names = self.list(directory, after).await?;
        let downloads = stream::iter(&names).map(|name| self.get::<T>(format!("{directory}/{name}")));
        let objects: Vec<T> = downloads.buffered(CONCURRENT_DOWNLOADS).try_collect().await?;
        Ok(names.into_iter().zip(objects).collect())
    }
}

fn parse_group(name: &str) -> Option<GroupId> {
    name.strip_prefix('g')?.parse().ok().map(GroupId)
}
