//! The placement of venues and account shards, as tracked inside the directory's own group.
//!
//! A node with an outdated view of the directory sends commands to this group even though the data lives
//! elsewhere. The answer must then be "elsewhere", not "not found".

use std::collections::BTreeMap;
use std::sync::Arc;

use marquee_replication::GroupId;

use crate::directory::{Change, DIRECTORY_GROUP, ShardMap};
use crate::partition::Partition;

/// The current placements. Empty in every group except the directory's, since other groups only hold what was
/// assigned to them.
#[derive(Debug, Default)]
pub(super) struct PlacementTracker {
    is_directory: bool,
    shards: Option<Arc<ShardMap>>,
    venues: BTreeMap<u32, GroupId>,
}

impl PlacementTracker {
    pub(super) fn for_group(group: GroupId) -> Self {
        Self { is_directory: group == DIRECTORY_GROUP, ..Self::default() }
    }

    /// Forgets all placements, before they are reloaded from a newly opened state.
    pub(super) fn clear(&mut self) {
        self.shards = None;
        self.venues.clear();
    }

    /// Applies directory changes.
    pub(super) fn apply_changes(&mut self, changes: &[Change]) {
        if !self.is_directory {
            return;
        }
        for change in changes {
            match change {
                Change::Shards(map) => self.shards = Some(Arc::clone(map)),
                Change::Placement(placement) => _ = self.venues.insert(placement.venue, placement.group),
                Change::Node(_)
                | Change::Group(_)
                | Change::Office(_)
                | Change::EdgeCredential(_)
                | Change::SigningKey(_)
                | Change::Rules(_)
                | Change::Retired(_) => {}
            }
        }
    }

    /// Returns whether the partition is a venue placed in another group.
    pub(super) fn is_venue_elsewhere(&self, owner: Partition) -> bool {
        match owner {
            Partition::Venue(venue) => self.venues.get(&venue).is_some_and(|group| *group != DIRECTORY_GROUP),
            Partition::Here | Partition::Shard(_) | Partition::Directory => false,
        }
    }

    /// Returns whether the partition is an account shard, or the directory, that another group owns.
    pub(super) fn is_owned_elsewhere(&self, owner: Partition) -> bool {
        match owner {
            Partition::Shard(shard) => {
                self.shards.as_ref().is_some_and(|map| map.group(shard) != DIRECTORY_GROUP)
            }
            Partition::Directory => !self.is_directory,
            Partition::Here | Partition::Venue(_) => false,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn shard_map_applies_only_in_directory_group_until_cleared() {
        let given = ShardMap { groups: vec![GroupId(2)], ..ShardMap::default() };
        for (group, is_complimentary) in [(DIRECTORY_GROUP, true), (GroupId(2), false)] {
            let mut placed = PlacementTracker::for_group(group);
            placed.apply_changes(&[Change::Shards(Arc::new(given.clone()))]);
            assert_eq!(placed.is_owned_elsewhere(Partition::Shard(0)), is_complimentary, "{group}");
            placed.clear();
            assert!(!placed.is_owned_elsewhere(Partition::Shard(0)), "{group}");
        }
    }
}
