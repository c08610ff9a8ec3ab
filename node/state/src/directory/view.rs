//! The in-memory directory that every node keeps.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use arc_swap::ArcSwap;
use marquee_replication::{GroupId, NodeId};
use marquee_search::places::Point;
use tokio::sync::watch;

use super::command::Change;
use super::entity::{
    ConfinedOffice, EdgeCredentialRecord, GroupKind, GroupRecord, NodeRecord, NodeStatus, Placement, ShardMap,
};
use super::rules::{PlacementRule, PlacementRules};
use super::signing_keys::{KeyKind, SigningKeyRecord};
use crate::catalog::entity;

/// This node's view of the directory at one point in time.
#[derive(Debug, Clone, Default)]
pub struct DirectoryView {
    nodes: BTreeMap<NodeId, Arc<NodeRecord>>,
    groups: BTreeMap<GroupId, Arc<GroupRecord>>,
    written_off: BTreeSet<GroupId>,
    retired: BTreeSet<GroupId>,
    rules: Arc<PlacementRules>,
    placements: BTreeMap<u32, Placement>,
    /// The venues whose placement has a takeover record.
    seized: BTreeSet<u32>,
    shards: Arc<ShardMap>,
    offices: BTreeMap<NodeId, Arc<ConfinedOffice>>,
    edge_credentials: BTreeMap<u64, Arc<EdgeCredentialRecord>>,
    signing_keys: BTreeMap<(KeyKind, u32), SigningKeyRecord>,
}

impl DirectoryView {
    /// Returns all nodes, including removed ones.
    #[must_use]
    pub const fn nodes(&self) -> &BTreeMap<NodeId, Arc<NodeRecord>> {
        &self.nodes
    }

    /// Returns all groups except those that were written off or retired.
    #[must_use]
    pub const fn groups(&self) -> &BTreeMap<GroupId, Arc<GroupRecord>> {
        &self.groups
    }

    /// Returns whether an operator has given up a group as lost, or has retired it. A lost group's venues are
    /// still placed in it.
    #[must_use]
    pub fn is_written_off(&self, group: GroupId) -> bool {
        self.written_off.contains(&group)
    }

    /// Returns the groups that were emptied and retired, whose data nodes may delete.
    #[must_use]
    pub const fn retired_groups(&self) -> &BTreeSet<GroupId> {
        &self.retired
    }

    /// Returns the node that founded a group, even if it was removed.
    #[must_use]
    pub fn founder(&self, group: GroupId) -> Option<&NodeRecord> {
        self.nodes.get(&NodeId(group.0)).map(Arc::as_ref)
    }

    /// Returns whether a shared group's founder was removed, or has had its replicas of all shared groups replaced.
    #[must_use]
    pub fn is_founder_gone(&self, group: GroupId) -> bool {
        let Some(founder) = self.founder(group) else { return false };
        // The founder's own group comes first, because it usually ends the search.
        let mut groups = self.groups.get(&group).into_iter().chain(self.groups.values());
        founder.status == NodeStatus::Removed
            || !groups.any(|group| group.kind == GroupKind::Shared && group.replicas.contains(&founder.id))
    }

    /// Returns the region of a group's founder. Unlike the leader's region, it does not change with a failover.
    #[must_use]
    pub fn region_of_group(&self, group: GroupId) -> Option<&str> {
        self.founder(group).map(|node| node.facts.region.as_str())
    }

    /// Returns the placement rules of all regions.
    #[must_use]
    pub fn placement_rules(&self) -> &PlacementRules {
        &self.rules
    }

    /// Returns a group's region with its placement rule, if the region has one.
    #[must_use]
    pub fn rule_of_group(&self, group: GroupId) -> Option<(&str, PlacementRule)> {
        let region = self.region_of_group(group)?;
        Some((region, self.rules.rule(region)?))
    }

    /// Returns all placements by venue number.
    #[must_use]
    pub const fn placements(&self) -> &BTreeMap<u32, Placement> {
        &self.placements
    }

    /// Iterates over the placements with an ongoing or unreconciled takeover. There are rarely more than a
    /// few.
    pub fn takeovers(&self) -> impl Iterator<Item = &Placement> {
        self.seized.iter().filter_map(|venue| self.placements.get(venue))
    }

    /// Returns the group that owns a partition. `owner` is the partition number contained in an id: a venue
    /// or branch number, or 0 for events.
    #[must_use]
    pub fn group_of_venue(&self, owner: u32) -> GroupId {
        if let Some(group) =
            owner.checked_sub(marquee_ledger::ids::GROUP_PARTITION_FLAG).map(|group| GroupId(group.into()))
            && self.groups().contains_key(&group)
        {
            return group;
        }
        self.placements.get(&owner).map_or(super::DIRECTORY_GROUP, |placement| placement.group)
    }

    /// Returns the epoch of a venue's placement.
    #[must_use]
    pub fn epoch_of_venue(&self, owner: u32) -> u64 {
        self.placements.get(&owner).map_or(0, |placement| placement.epoch)
    }

    /// Returns the group that owns an account shard.
    #[must_use]
    pub fn group_of_shard(&self, shard: u32) -> GroupId {
        self.shards.group(shard)
    }

    /// Returns the owners of all account shards, and the shard move in progress.
    #[must_use]
    pub fn shards(&self) -> &ShardMap {
        &self.shards
    }

    /// Returns the nodes that should hold a group's replicas.
    #[must_use]
    pub fn replicas(&self, group: GroupId) -> &[NodeId] {
        self.groups.get(&group).map_or(&[], |group| &group.replicas)
    }

    /// Iterates over the nodes that have not been removed.
    pub fn members(&self) -> impl Iterator<Item = &Arc<NodeRecord>> {
        self.nodes.values().filter(|node| node.status != NodeStatus::Removed)
    }

    /// Returns whether a node is a box office, meaning that its own group is a solo group.
    #[must_use]
    pub fn is_box_office(&self, node: NodeId) -> bool {
        self.groups.get(&GroupId(node.0)).is_some_and(|group| group.kind == GroupKind::Solo)
    }

    /// Returns whether a confined box office runs the group.
    #[must_use]
    pub fn is_run_by_office(&self, group: GroupId) -> bool {
        self.office_of(group).is_some() && !self.is_adopted(group)
    }

    /// Returns whether a restore gave a box office's group to another node.
    #[must_use]
    pub fn is_adopted(&self, group: GroupId) -> bool {
        self.groups
            .get(&group)
            .is_some_and(|record| record.kind == GroupKind::Solo && record.preferred.0 != group.0)
    }

    /// Returns the confined box offices, including removed ones.
    #[must_use]
    pub const fn offices(&self) -> &BTreeMap<NodeId, Arc<ConfinedOffice>> {
        &self.offices
    }

    /// Returns the confined box office that owns this group, if any.
    #[must_use]
    pub fn office_of(&self, group: GroupId) -> Option<&ConfinedOffice> {
        self.offices.get(&NodeId(group.0)).map(Arc::as_ref)
    }

    /// Returns the credentials of edge nodes by id, including revoked ones.
    #[must_use]
    pub const fn edge_credentials(&self) -> &BTreeMap<u64, Arc<EdgeCredentialRecord>> {
        &self.edge_credentials
    }

    /// Returns an edge credential, unless it is unknown or revoked.
    #[must_use]
    pub fn valid_edge_credential(&self, id: u64) -> Option<&EdgeCredentialRecord> {
        self.edge_credentials.get(&id).map(Arc::as_ref).filter(|record| record.revoked_ms.is_none())
    }

    /// Iterates over the recorded signing keys of a kind in ascending order, including retired ones.
    pub fn signing_keys(&self, kind: KeyKind) -> impl Iterator<Item = &SigningKeyRecord> {
        self.signing_keys.values().filter(move |key| key.kind == kind)
    }

    /// Returns the record of a signing key. There are none before the first rotation of its kind.
    #[must_use]
    pub fn signing_key(&self, kind: KeyKind, number: u32) -> Option<&SigningKeyRecord> {
        self.signing_keys.get(&(kind, number))
    }

    /// Returns whether a node may hold a replica of a group. A confined box office may hold only its own.
    #[must_use]
    pub fn may_hold_replica(&self, node: NodeId, group: GroupId) -> bool {
        self.offices.get(&node).is_none_or(|office| office.group() == group)
    }

    /// Chooses the group for a new venue. `here` is the group whose leader received the request. A box office
    /// keeps the venue in its own group, so that it can sell offline. Otherwise the nearest shared group is
    /// chosen.
    #[must_use]
    pub fn group_for_venue(&self, here: GroupId, point: Option<entity::Point>) -> GroupId {
        if self.groups.get(&here).is_some_and(|group| group.kind == GroupKind::Solo) {
            return here;
        }
        self.nearest_group(point).unwrap_or(here)
    }

    /// Returns the shared group whose preferred leader is nearest to a point, or `None` if the locations are
    /// unknown. A group whose founder [is gone](Self::is_founder_gone) gets no new venues.
    #[must_use]
    pub(crate) fn nearest_group(&self, point: Option<entity::Point>) -> Option<GroupId> {
        let groups = self.groups.values().filter(|group| group.kind == GroupKind::Shared);
        groups
            .filter(|group| !self.is_founder_gone(group.id))
            .filter_map(|group| Some((self.distance_km(group, point)?, group.id)))
            .min_by(|one, other| one.0.total_cmp(&other.0))
            .map(|(_distance, group)| group)
    }

    /// Lists the groups that may take a new venue, best first: the choice of
    /// [`group_for_venue`](Self::group_for_venue), then the other shared groups by distance. Groups whose founder is
    /// gone come last. If that choice has the `local` placement rule, the list is limited to its region.
    #[must_use]
    pub fn groups_for_venue(&self, here: GroupId, point: Option<entity::Point>) -> Vec<GroupId> {
        let first = self.group_for_venue(here, point);
        let is_foreign = |group: GroupId| self.region_of_group(group) != self.region_of_group(first);
        let is_local = matches!(self.rule_of_group(first), Some((_, PlacementRule::Local)));
        let mut groups: Vec<&Arc<GroupRecord>> = self.groups.values().collect();
        groups.retain(|group| group.kind == GroupKind::Shared && !(is_local && is_foreign(group.id)));
        groups.sort_by_cached_key(|group| {
            let distance_km = self.distance_km(group, point).map_or(u64::MAX, |km| km as u64);
            (self.is_founder_gone(group.id), group.id != first, distance_km, is_foreign(group.id))
        });
        groups.into_iter().map(|group| group.id).collect()
    }

    /// Returns the distance to a group's preferred leader, if that node is active and both locations are known.
    fn distance_km(&self, group: &GroupRecord, point: Option<entity::Point>) -> Option<f64> {
        let degrees = |micro: i32| f64::from(micro) / 1e6;
        let place = point.and_then(|at| Point::new(degrees(at.lat_micro), degrees(at.lon_micro)))?;
        let node = self.nodes.get(&group.preferred).filter(|node| node.status == NodeStatus::Active)?;
        let location = node.facts.location?;
        Some(place.distance_km(Point::new(location.latitude, location.longitude)?))
    }

    /// Returns a copy of the view with a change applied, to preview its effect.
    #[must_use]
    pub fn with_change(&self, change: &Change) -> Self {
        let mut changed = self.clone();
        changed.apply_change(change);
        changed
    }

    /// Returns the records that bring a recovered directory from its `stored` records up to this view. The feed carries
    /// only committed records, and the groups that kept their quorum have acted on them.
    ///
    /// A move between two `recovered` groups is left out, because both may have lost it.
    #[must_use]
    pub fn records_to_recover(&self, stored: &[Change], recovered: &BTreeSet<GroupId>) -> Vec<Change> {
        fn changed<K: Ord, V: Clone + PartialEq>(
            new: &BTreeMap<K, V>,
            old: &BTreeMap<K, V>,
        ) -> std::vec::IntoIter<V> {
            let mut changed = Vec::new();
            for (key, value) in new {
                if old.get(key) != Some(value) {
                    changed.push(value.clone());
                }
            }
            changed.into_iter()
        }
        let mut old = Self::default();
        for record in stored {
            old.apply_change(record);
        }
        let is_lost_move =
            |from: GroupId, to: GroupId| from != to && recovered.contains(&from) && recovered.contains(&to);
        let mut records: Vec<Change> = changed(&self.offices, &old.offices).map(Change::Office).collect();
        records.extend(changed(&self.edge_credentials, &old.edge_credentials).map(Change::EdgeCredential));
        records.extend(changed(&self.signing_keys, &old.signing_keys).map(Change::SigningKey));
        records.extend(changed(&self.nodes, &old.nodes).map(Change::Node));
        records.extend(changed(&self.groups, &old.groups).map(Change::Group));
        for group in old.groups.values().filter(|group| self.is_written_off(group.id)) {
            records.push(Change::Group(Arc::new(GroupRecord {
                replicas: Vec::new(),
                ..GroupRecord::clone(group)
            })));
        }
        records.extend(self.retired.difference(&old.retired).copied().map(Change::Retired));
        for placement in changed(&self.placements, &old.placements) {
            match old.placements.get(&placement.venue) {
                Some(before) if is_lost_move(before.group, placement.group) => {
                    // Views ignore a lower epoch. A move in progress keeps its epoch, so that it can resume.
                    if before.moving_to.is_none() {
                        records.push(Change::Placement(Placement { epoch: placement.epoch, ..*before }));
                    }
                }
                _ => records.push(Change::Placement(placement)),
            }
        }
        let mut owners = old.shards.groups.iter().zip(&self.shards.groups);
        if self.shards != old.shards && !owners.any(|(from, to)| is_lost_move(*from, *to)) {
            records.push(Change::Shards(Arc::clone(&self.shards)));
        }
        if self.rules != old.rules {
            records.push(Change::Rules(Arc::clone(&self.rules)));
        }
        records
    }

    fn apply_change(&mut self, change: &Change) {
        match change {
            Change::Node(node) => _ = self.nodes.insert(node.id, Arc::clone(node)),
            Change::Group(group) if group.is_written_off() => {
                self.groups.remove(&group.id);
                self.written_off.insert(group.id);
            }
            Change::Group(group) => _ = self.groups.insert(group.id, Arc::clone(group)),
            Change::Placement(placement) => self.apply_placement(*placement),
            Change::Rules(rules) => self.rules = Arc::clone(rules),
            Change::Retired(group) => _ = self.retired.insert(*group),
            Change::Office(office) => _ = self.offices.insert(office.node, Arc::clone(office)),
            Change::EdgeCredential(record) => {
                _ = self.edge_credentials.insert(record.id(), Arc::clone(record))
            }
            Change::SigningKey(key) => _ = self.signing_keys.insert((key.kind, key.number), *key),
            Change::Shards(shards) => self.shards = Arc::clone(shards),
        }
    }

    /// Stores a placement unless a newer epoch is already known, since changes can arrive out of order.
    fn apply_placement(&mut self, placement: Placement) {
        let known = self.placements.entry(placement.venue).or_insert(placement);
        if known.epoch <= placement.epoch {
            *known = placement;
            match placement.seizure {
                Some(_) => self.seized.insert(placement.venue),
                None => self.seized.remove(&placement.venue),
            };
        }
    }
}

/// Holds the current directory view. Reads are lock-free.
pub struct SharedDirectoryView {
    view: ArcSwap<DirectoryView>,
    changed: watch::Sender<u64>,
}

impl Default for SharedDirectoryView {
    fn default() -> Self {
        Self { view: ArcSwap::default(), changed: watch::Sender::new(0) }
    }
}

impl SharedDirectoryView {
    /// Returns the current view.
    #[must_use]
    pub fn current(&self) -> Arc<DirectoryView> {
        self.view.load_full()
    }

    /// Returns the record of a signing key. Every authenticated request calls this, so unlike
    /// [`current`](Self::current) it does not write to a reference count that all threads share.
    pub(crate) fn signing_key(&self, kind: KeyKind, number: u32) -> Option<SigningKeyRecord> {
        self.view.load().signing_key(kind, number).copied()
    }

    /// Returns a receiver that is notified of every change.
    #[must_use]
    pub fn subscribe(&self) -> watch::Receiver<u64> {
        self.changed.subscribe()
    }

    /// Applies changed records.
    pub fn apply_changes(&self, changes: &[Change]) {
        if changes.is_empty() {
            return;
        }
        // Changes are rare and concurrent ones rarer still, so retrying on conflict is cheap.
        self.view.rcu(|view| {
            let mut next = DirectoryView::clone(view);
            changes.iter().for_each(|change| next.apply_change(change));
            next
        });
        self.changed.send_modify(|generation| *generation += 1);
    }
}
