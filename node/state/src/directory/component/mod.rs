//! The directory component of the state machine. All writes to its tables happen here.

mod edges;
mod offices;
mod rebalancing;
mod records;
mod reenrollment;
mod shard_moves;
mod signing_keys;

use std::collections::BTreeSet;
use std::sync::Arc;

use marquee_ledger::operations::migration::HandoverPoint;
use marquee_ledger::{FatalError, TableVisitor};
use marquee_replication::{GroupId, Level, NodeId};
use redb::{ReadTransaction, WriteTransaction};

use super::command::{Change, Command, Outcome, Refusal};
use super::entity::{
    AdmittedNode, ConfinedOffice, ForcedTakeover, GroupKind, GroupRecord, JoinTokenRecord, JoiningNodeKey,
    NodeDescription, NodeRecord, NodeStatus, Placement, ShardMap, TokenHash,
};
use super::tables::{Snapshot, TableNames, Tables};
use crate::apply_error::{self, PartRefusal, split_refusal};
use crate::component::{Component, EntryContext};
use crate::levels;
use crate::machine::PublicChange;
use crate::partition::Partition;

/// The maximum number of replicas per group.
const REPLICAS_MAX: usize = 7;
/// How long an expired token is kept, so that a late join fails as expired rather than unknown.
const TOKEN_RETENTION_MS: u64 = 30 * 24 * 3_600_000;

/// How long a joining node can retry after a lost response.
const JOIN_RETRY_WINDOW_MS: u64 = 60_000;

/// Reports which account shards are in use. A new group gets only empty shards.
pub trait ShardOccupancy {
    /// Returns the shards that contain data.
    ///
    /// # Errors
    /// Fails on a storage error.
    fn occupied(&self) -> Result<BTreeSet<u32>, FatalError>;

    /// Removes the shards that contain data from `shards`. An implementation can stop reading once none is left.
    ///
    /// # Errors
    /// Fails on a storage error.
    fn retain_empty(&self, shards: &mut BTreeSet<u32>) -> Result<(), FatalError> {
        let occupied = self.occupied()?;
        shards.retain(|shard| !occupied.contains(shard));
        Ok(())
    }
}

/// The directory of one group.
pub struct Directory {
    names: TableNames,
}

impl Directory {
    /// Creates the component with its tables under `namespace`.
    #[must_use]
    pub fn new(namespace: &str) -> Self {
        Self { names: TableNames::new(namespace) }
    }
}

impl Component for Directory {
    type Command = Command;
    type Outcome = Outcome;
    type Refusal = Refusal;
    type Change = Change;

    fn open(&mut self, state: &WriteTransaction, all: &mut Vec<Change>) -> Result<(), FatalError> {
        let tables = Tables::open(state, &self.names)?;
        all.extend(tables.offices.all()?.into_iter().map(|office| Change::Office(Arc::new(office))));
        all.extend(tables.edges.all()?.into_iter().map(|edge| Change::EdgeCredential(Arc::new(edge))));
        all.extend(tables.rules.all()?.into_iter().map(|rules| Change::Rules(Arc::new(rules))));
        all.extend(tables.retired.all()?.into_iter().map(Change::Retired));
        all.extend(tables.keys.all()?.into_iter().map(Change::SigningKey));
        all.extend(tables.nodes.all()?.into_iter().map(|node| Change::Node(Arc::new(node))));
        all.extend(tables.groups.all()?.into_iter().map(|group| Change::Group(Arc::new(group))));
        all.extend(tables.placements.all()?.into_iter().map(Change::Placement));
        let shards = tables.shards()?;
        if shards != ShardMap::default() {
            all.push(Change::Shards(Arc::new(shards)));
        }
        Ok(())
    }

    fn visit_tables<V: TableVisitor>(&self, visitor: &mut V) -> Result<(), V::Error> {
        self.names.visit_tables(visitor)
    }

    fn apply(
        &mut self,
        entry: &mut EntryContext<'_>,
        command: &Command,
        changes: &mut Vec<Change>,
    ) -> Result<Result<Outcome, Refusal>, FatalError> {
        let EntryContext { state, at, level, residents, .. } = *entry;
        let tables = Tables::open(state, &self.names)?;
        let mut step = ApplyContext { tables, now_ms: at.now_ms, level, residents, changes };
        split_refusal(step.apply(command))
    }

    fn partition(_command: &Command) -> Partition {
        Partition::Directory
    }

    fn publish(&mut self, change: Change, _now_ms: u64) -> Option<PublicChange> {
        Some(PublicChange::Directory(change))
    }

    fn news(state: &ReadTransaction, namespace: &str) -> Result<Vec<PublicChange>, FatalError> {
        Ok(Snapshot::new(state, namespace)
            .all_as_changes()?
            .into_iter()
            .map(PublicChange::Directory)
            .collect())
    }

    fn may_repeat(command: &Command) -> bool {
        !matches!(command, Command::PlaceVenue { .. } | Command::RecoverRecords { .. })
    }
}

type ApplyError = apply_error::ApplyError<Refusal>;

impl PartRefusal for Refusal {}

/// The context for applying one command. Every method validates before it writes, and never refuses after its
/// first write.
struct ApplyContext<'t, 's> {
    tables: Tables<'t>,
    now_ms: u64,
    level: Level,
    residents: &'s dyn ShardOccupancy,
    changes: &'s mut Vec<Change>,
}

impl ApplyContext<'_, '_> {
    fn apply(&mut self, command: &Command) -> Result<Outcome, ApplyError> {
        match command {
            Command::Found(facts) => self.bootstrap_cluster(facts),
            Command::IssueToken { hash, expires_ms } => self.issue_token(hash, *expires_ms, &[]),
            Command::Join { token, facts, group } => self.join_node(token, facts, *group, None),
            Command::JoinWithKey { token, facts, group, key } => {
                self.join_node(token, facts, *group, Some(*key))
            }
            Command::Describe { node, facts } => self.update_node_description(*node, facts),
            Command::SetStatus { node, status } => self.set_status(*node, *status),
            Command::SetReplicas { group, replicas } => self.set_replicas(*group, replicas),
            Command::PlaceVenue { group } => self.place_venue(*group),
            Command::BeginMove { venue, to } => self.begin_move(*venue, *to),
            Command::FinishMove { venue, epoch, to } => self.finish_move(*venue, *epoch, *to),
            Command::AbortMove { venue, epoch } => self.abort_move(*venue, *epoch),
            Command::Seize { venue, to, by } => self.begin_takeover(*venue, *to, *by),
            Command::SetBase { venue, epoch, base } => self.set_takeover_base(*venue, *epoch, *base),
            Command::SeizeAgain { venue, epoch } => self.restart_takeover(*venue, *epoch),
            Command::Reconcile { venue, epoch } => self.mark_takeover_reconciled(*venue, *epoch),
            Command::IssueOfficeToken { hash, expires_ms } => self.issue_office_token(hash, *expires_ms, &[]),
            Command::JoinOffice { token, facts, keys } => self.join_office(token, facts, *keys),
            Command::Entrust { venue, to } => self.authorize_office_venue(*venue, *to),
            Command::ShutOut { node } => self.revoke_office(*node),
            Command::IssueEdgeCredential { hash, name } => self.issue_edge_credential(hash, name),
            Command::RevokeEdgeCredential { id } => self.revoke_edge_credential(*id),
            Command::BeginShardMove { shard, to } => self.begin_shard_move(*shard, *to),
            Command::SwitchShard { epoch } => self.switch_shard(*epoch),
            Command::EndShardMove { epoch, owner } => self.end_shard_move(*epoch, *owner),
            Command::AddSigningKey { kind, public_key, existing, delay_ms } => {
                self.add_signing_key(*kind, *public_key, existing, *delay_ms)
            }
            Command::ActivateSigningKey { kind, number, overlap_ms } => {
                self.activate_signing_key(*kind, *number, *overlap_ms)
            }
            Command::RetireSigningKey { kind, number } => self.retire_signing_key(*kind, *number),
            Command::WriteOff { group } => self.write_off_group(*group),
            Command::RetireGroup { group } => self.retire_group(*group),
            Command::SetPlacementRule { region, rule } => self.set_placement_rule(region, *rule),
            Command::AdoptGroup { group, node } => self.adopt_group(*group, *node),
            Command::PutRecord { name, expected_version, value } => {
                self.put_named_record(name, *expected_version, value)
            }
            Command::ApplyAndPutRecord { name, expected_version, value, unchanged, command } => {
                self.check_unchanged(name, *expected_version, unchanged)?;
                self.apply(command)?;
                // No refusals past this point.
                self.put_named_record(name, *expected_version, value)
            }
            Command::IssueReenrollmentToken { hash, expires_ms, venues } => {
                self.issue_office_token(hash, *expires_ms, venues)
            }
            Command::ReenrollOffice { token, facts, keys, claims } => {
                self.reenroll_office(token, facts, *keys, claims)
            }
            Command::TakeBackVenue { venue, epoch, by, base } => {
                self.take_back_venue(*venue, *epoch, *by, *base)
            }
            Command::RecoverRecords { last_node, records } => {
                self.tables.skip_node_ids(*last_node)?;
                records.iter().try_for_each(|record| self.recover_record(record))?;
                Ok(Outcome::Done)
            }
            Command::SkipVenueNumbers { through } => {
                self.tables.skip_venue_numbers(*through)?;
                Ok(Outcome::Done)
            }
        }
    }

    // Nodes.

    fn bootstrap_cluster(&mut self, facts: &NodeDescription) -> Result<Outcome, ApplyError> {
        let nodes: Vec<NodeRecord> = self.tables.nodes.all()?;
        match nodes.as_slice() {
            [] => {}
            [first, ..] if first.facts.name == facts.name => return Ok(Outcome::Joined(first.id)),
            [..] => return Err(Refusal::AlreadyFounded.into()),
        }
        let id = self.tables.next_node_id()?;
        self.admit_node(id, facts, None)?;
        self.create_group(id, GroupKind::Shared)?;
        Ok(Outcome::Joined(id))
    }

    fn issue_token(
        &mut self,
        hash: &TokenHash,
        expires_ms: u64,
        venues: &[u32],
    ) -> Result<Outcome, ApplyError> {
        self.tables.remove_expired_tokens(self.now_ms.saturating_sub(TOKEN_RETENTION_MS))?;
        if self.tables.token(hash)?.is_none() {
            self.tables.put_token(
                hash,
                &JoinTokenRecord { expires_ms, used_by: None, newcomer: None, venues: venues.to_vec() },
            )?;
        }
        Ok(Outcome::Done)
    }

    fn join_node(
        &mut self,
        hash: &TokenHash,
        facts: &NodeDescription,
        kind: GroupKind,
        key: Option<JoiningNodeKey>,
    ) -> Result<Outcome, ApplyError> {
        let mut token = self.tables.token(hash)?.ok_or(Refusal::UnknownToken)?;
        if let Some(id) = token.used_by {
            return self.retry_join(&token, &self.node(id)?, &facts.name, key);
        }
        if token.expires_ms < self.now_ms {
            return Err(Refusal::TokenExpired.into());
        }
        self.check_name_available(&facts.name, None)?;

        // No refusals past this point.
        let id = self.tables.next_node_id()?;
        token.used_by = Some(id);
        token.newcomer = key.map(|key| AdmittedNode { key, joined_ms: self.now_ms });
        self.tables.put_token(hash, &token)?;
        // Defer creating the group: the node may never start, and no other node can found it.
        let founds = (self.level >= levels::DEFERRED_GROUP_CREATION).then_some(kind);
        self.admit_node(id, facts, founds)?;
        if founds.is_none() {
            self.create_group(id, kind)?;
        }
        Ok(Outcome::Joined(id))
    }

    /// Handles a join with an already used token. The response contains all the cluster's keys, so only the
    /// node that originally joined may get it again.
    fn retry_join(
        &self,
        token: &JoinTokenRecord,
        node: &NodeRecord,
        name: &str,
        key: Option<JoiningNodeKey>,
    ) -> Result<Outcome, ApplyError> {
        if self.level < levels::JOIN_KEYS {
            // At this feature level, the name alone identifies the node. The node that forwards a join adds
            // an idempotency key, so a second request with the same token and name is rejected earlier.
            let is_same = node.facts.name == name;
            return if is_same { Ok(Outcome::Joined(node.id)) } else { Err(Refusal::TokenUsed.into()) };
        }
        let is_same = token.newcomer.is_some_and(|newcomer| {
            let until_ms = token.expires_ms.min(newcomer.joined_ms + JOIN_RETRY_WINDOW_MS);
            key == Some(newcomer.key) && self.now_ms <= until_ms && node.status != NodeStatus::Removed
        });
        if is_same { Ok(Outcome::JoinedBefore(node.id)) } else { Err(Refusal::TokenUsed.into()) }
    }

    /// Stores a new node.
    fn admit_node(
        &mut self,
        id: NodeId,
        facts: &NodeDescription,
        founds: Option<GroupKind>,
    ) -> Result<(), FatalError> {
        let facts = facts.clone();
        let joined_ms = self.now_ms;
        self.put_node(NodeRecord { id, facts, status: NodeStatus::Active, joined_ms, founds })
    }

    /// Creates a node's group, and assigns unused account shards to it.
    fn create_group(&mut self, id: NodeId, kind: GroupKind) -> Result<(), FatalError> {
        let shards = match kind {
            // The directory's own group starts with all shards.
            GroupKind::Shared if GroupId(id.0) != super::DIRECTORY_GROUP => self.spare_shards()?,
            // A solo group gets no shards: its accounts could not sign in while it is offline.
            GroupKind::Shared | GroupKind::Solo => Vec::new(),
        };
        self.put_group(GroupRecord { id: GroupId(id.0), kind, preferred: id, replicas: vec![id] })?;
        self.assign_shards(shards, GroupId(id.0))
    }

    /// Returns the empty shards that the directory's group can give to a new group, up to that group's fair
    /// share.
    fn spare_shards(&self) -> Result<Vec<u32>, FatalError> {
        let shards = self.tables.shards()?;
        let all: Vec<GroupRecord> = self.tables.groups.all()?;
        let groups =
            all.iter().filter(|group| group.kind == GroupKind::Shared && !group.is_written_off()).count() + 1;
        let ours = (0u32..).zip(&shards.groups).filter(|(_, group)| **group == super::DIRECTORY_GROUP);
        let moving = shards.moving.map(|moving| moving.shard);
        let mut empty: BTreeSet<u32> =
            ours.map(|(shard, _)| shard).filter(|shard| Some(*shard) != moving).collect();
        self.residents.retain_empty(&mut empty)?;
        Ok(empty.into_iter().take(shards.groups.len() / groups).collect())
    }

    fn assign_shards(&mut self, given: Vec<u32>, to: GroupId) -> Result<(), FatalError> {
        if given.is_empty() {
            return Ok(());
        }
        let mut shards = self.tables.shards()?;
        for shard in given {
            if let Some(group) = shards.groups.get_mut(shard as usize) {
                *group = to;
            }
            shards.arrivals.remove(&shard);
        }
        self.put_shards(shards)
    }

    fn update_node_description(
        &mut self,
        id: NodeId,
        facts: &NodeDescription,
    ) -> Result<Outcome, ApplyError> {
        let mut node = self.node(id)?;
        self.check_name_available(&facts.name, Some(id))?;
        // Only a running node sends this command, so it has received its keys.
        self.tables.clear_join_retry_key(id)?;
        let founds = node.founds.take();
        if node.facts != *facts || founds.is_some() {
            node.facts = facts.clone();
            self.put_node(node)?;
        }
        if let Some(kind) = founds {
            self.create_group(id, kind)?;
        }
        Ok(Outcome::Done)
    }

    fn set_status(&mut self, id: NodeId, status: NodeStatus) -> Result<Outcome, ApplyError> {
        let mut node = self.node(id)?;
        if node.status == status {
            return Ok(Outcome::Done);
        }
        if node.status == NodeStatus::Removed {
            return Err(Refusal::NodeRemoved.into());
        }
        node.status = status;
        self.put_node(node)?;
        Ok(Outcome::Done)
    }

    fn node(&self, id: NodeId) -> Result<NodeRecord, ApplyError> {
        self.tables.nodes.get(id.0)?.ok_or_else(|| Refusal::UnknownNode.into())
    }

    fn check_name_available(&self, name: &str, except: Option<NodeId>) -> Result<(), ApplyError> {
        let nodes: Vec<NodeRecord> = self.tables.nodes.all()?;
        let other = nodes.into_iter().find(|node| {
            node.facts.name == name && Some(node.id) != except && node.status != NodeStatus::Removed
        });
        match other {
            Some(node) => Err(Refusal::NameTaken { node: node.id, name: name.to_owned() }.into()),
            None => Ok(()),
        }
    }

    fn put_node(&mut self, node: NodeRecord) -> Result<(), FatalError> {
        self.tables.nodes.put(node.id.0, &node)?;
        self.changes.push(Change::Node(Arc::new(node)));
        Ok(())
    }

    // Groups.

    fn set_replicas(&mut self, id: GroupId, replicas: &[NodeId]) -> Result<Outcome, ApplyError> {
        let mut group = self.group(id)?.ok_or(Refusal::UnknownGroup)?;
        let different: BTreeSet<_> = replicas.iter().collect();
        if replicas.is_empty() || replicas.len() > REPLICAS_MAX || different.len() != replicas.len() {
            return Err(Refusal::InvalidReplicas.into());
        }
        if group.kind == GroupKind::Solo && replicas[0] != group.preferred {
            return Err(Refusal::HomeStays.into());
        }
        for replica in replicas {
            let is_lost_home = group.kind == GroupKind::Solo && *replica == group.preferred;
            let is_confined =
                replica.0 != id.0 && self.tables.offices.get::<ConfinedOffice>(replica.0)?.is_some();
            if is_confined || (self.node(*replica)?.status == NodeStatus::Removed && !is_lost_home) {
                return Err(Refusal::InvalidReplicas.into());
            }
        }
        if group.replicas != replicas {
            group.replicas = replicas.to_vec();
            group.preferred = replicas[0];
            self.put_group(group)?;
        }
        Ok(Outcome::Done)
    }

    fn adopt_group(&mut self, id: GroupId, node: NodeId) -> Result<Outcome, ApplyError> {
        let group = self.group(id)?.ok_or(Refusal::UnknownGroup)?;
        if group.kind != GroupKind::Solo {
            return Err(Refusal::NotSolo.into());
        }
        if group.preferred == node {
            return Ok(Outcome::Done);
        }
        if self.node(group.preferred)?.status != NodeStatus::Removed {
            return Err(Refusal::HomeStays.into());
        }
        if self.node(node)?.status == NodeStatus::Removed {
            return Err(Refusal::InvalidReplicas.into());
        }
        self.put_group(GroupRecord { preferred: node, replicas: vec![node], ..group })?;
        Ok(Outcome::Done)
    }

    fn write_off_group(&mut self, id: GroupId) -> Result<Outcome, ApplyError> {
        let group: Option<GroupRecord> = self.tables.groups.get(id.0)?;
        let group = group.filter(|_group| id != super::DIRECTORY_GROUP).ok_or(Refusal::UnknownGroup)?;
        if group.is_written_off() {
            return Ok(Outcome::Done);
        }

        // No refusals past this point.
        self.put_group(GroupRecord { replicas: Vec::new(), ..group })?;
        let shards = (0u32..).zip(self.tables.shards()?.groups).filter(|(_shard, owner)| *owner == id);
        self.assign_shards(shards.map(|(shard, _owner)| shard).collect(), super::DIRECTORY_GROUP)?;
        self.end_shard_move_of(id)?;
        // End the moves and takeovers that wait for this group. The source of a move to this group cancels it.
        let placements: Vec<Placement> = self.tables.placements.all()?;
        for before in placements {
            let mut after =
                Placement { seizure: before.seizure.filter(|seizure| seizure.from != id), ..before };
            if after.group == id && after.moving_to.take().is_some() {
                after.epoch += 1;
            }
            if after != before {
                self.put_placement(after)?;
            }
        }
        Ok(Outcome::Done)
    }

    /// Returns a group, unless it is unknown or was written off.
    fn group(&self, id: GroupId) -> Result<Option<GroupRecord>, FatalError> {
        Ok(self.tables.groups.get::<GroupRecord>(id.0)?.filter(|group| !group.is_written_off()))
    }

    fn put_group(&mut self, group: GroupRecord) -> Result<(), FatalError> {
        self.tables.groups.put(group.id.0, &group)?;
        self.changes.push(Change::Group(Arc::new(group)));
        Ok(())
    }

    // Venues.

    fn place_venue(&mut self, group: GroupId) -> Result<Outcome, ApplyError> {
        let is_known = group == super::DIRECTORY_GROUP || self.group(group)?.is_some();
        if !is_known {
            return Err(Refusal::UnknownGroup.into());
        }
        let venue = self.tables.next_venue_number()?;
        self.add_office_venue(group, venue)?;
        self.put_placement(Placement::initial(venue, group))?;
        Ok(Outcome::Placed(venue))
    }

    fn begin_move(&mut self, venue: u32, to: GroupId) -> Result<Outcome, ApplyError> {
        let mut placement = self.placement(venue)?;
        let source: Option<GroupRecord> = self.tables.groups.get(placement.group.0)?;
        if self.group(to)?.is_none() || source.is_some_and(|source| source.is_written_off()) {
            return Err(Refusal::UnknownGroup.into());
        }
        match placement.moving_to {
            Some(moving_to) if moving_to == to => return Ok(Outcome::Moving(placement)),
            Some(moving_to) => return Err(Refusal::AlreadyMoving { to: moving_to }.into()),
            None if placement.group == to => return Err(Refusal::AlreadyThere.into()),
            None => {}
        }
        self.add_office_venue(to, venue)?;
        placement.moving_to = Some(to);
        self.put_placement(placement)?;
        Ok(Outcome::Moving(placement))
    }

    fn finish_move(&mut self, venue: u32, epoch: u64, to: GroupId) -> Result<Outcome, ApplyError> {
        let placement = self.placement(venue)?;
        if placement.epoch == epoch && placement.group == to {
            return Ok(Outcome::Done);
        }
        if placement.moving_to != Some(to) || placement.epoch + 1 != epoch {
            return Err(Refusal::NotMoving { epoch }.into());
        }
        // Drop the takeover record if a regular move completed first, since nothing was taken by force.
        let seizure = placement.seizure.filter(|seizure| seizure.epoch < epoch || seizure.base.is_some());
        self.put_placement(Placement { group: to, epoch, moving_to: None, seizure, ..placement })?;
        Ok(Outcome::Done)
    }

    fn abort_move(&mut self, venue: u32, epoch: u64) -> Result<Outcome, ApplyError> {
        let placement = self.placement(venue)?;
        // A takeover cannot be aborted, not even by the previous leader if it comes back.
        let is_seized = placement.takeover_in_progress().is_some();
        if placement.moving_to.is_none() || placement.epoch + 1 != epoch || is_seized {
            return Err(Refusal::NotMoving { epoch }.into());
        }
        // Advance the epoch, so that delayed steps of this move cannot affect the next one.
        self.put_placement(Placement { epoch, moving_to: None, ..placement })?;
        Ok(Outcome::Done)
    }

    fn begin_takeover(&mut self, venue: u32, to: GroupId, by: NodeId) -> Result<Outcome, ApplyError> {
        let mut placement = self.placement(venue)?;
        let group = self.group(placement.group)?.ok_or(Refusal::UnknownGroup)?;
        let heir = self.group(to)?.ok_or(Refusal::UnknownGroup)?;
        if group.kind != GroupKind::Solo {
            return Err(Refusal::NotSolo.into());
        }
        let has_copy = group.replicas.contains(&by) && by != group.preferred;
        // The destination must be a shared group, or the target of a move in progress, which may already own
        // the venue.
        let is_heir = heir.kind == GroupKind::Shared || placement.moving_to == Some(to);
        if !is_heir || !has_copy || self.node(by)?.status == NodeStatus::Removed {
            return Err(Refusal::InvalidSuccessor.into());
        }
        if placement.unreconciled_takeover().is_some() {
            return Err(Refusal::InConflict.into());
        }
        match placement.moving_to {
            Some(moving_to) if moving_to != to => return Err(Refusal::AlreadyMoving { to: moving_to }.into()),
            Some(_) if placement.takeover_in_progress().is_some_and(|seizure| seizure.by == by) => {
                return Ok(Outcome::Moving(placement));
            }
            Some(_) | None => {}
        }
        // No refusals past this point. An earlier move or takeover may have left data in the destination
        // group, so record whether one is in progress.
        let is_overtaking = placement.moving_to.is_some();
        let epoch = placement.epoch + 1;
        // Keep the replica position of an earlier takeover. It stays valid if that takeover has already
        // completed in the destination group.
        let base = placement.takeover_in_progress().and_then(|earlier| earlier.base);
        placement.seizure = Some(ForcedTakeover { from: placement.group, by, epoch, base, is_overtaking });
        placement.moving_to = Some(to);
        self.put_placement(placement)?;
        Ok(Outcome::Moving(placement))
    }

    fn take_back_venue(
        &mut self,
        venue: u32,
        move_epoch: u64,
        by: NodeId,
        base: HandoverPoint,
    ) -> Result<Outcome, ApplyError> {
        let placement = self.placement(venue)?;
        let epoch = move_epoch.saturating_add(1);
        if let Some(takeover) = placement.seizure {
            let is_repeated = takeover.epoch == epoch && takeover.base == Some(base);
            return if is_repeated { Ok(Outcome::Done) } else { Err(Refusal::InConflict.into()) };
        }
        let from = placement.moving_to.filter(|_to| placement.epoch + 1 == move_epoch);
        let from = from.ok_or(Refusal::NotMoving { epoch: move_epoch })?;
        if self.group(from)?.ok_or(Refusal::UnknownGroup)?.kind != GroupKind::Solo {
            return Err(Refusal::NotSolo.into());
        }
        // No refusals past this point.
        let seizure = Some(ForcedTakeover { from, by, epoch, base: Some(base), is_overtaking: false });
        self.put_placement(Placement { epoch, moving_to: None, seizure, ..placement })?;
        Ok(Outcome::Done)
    }

    fn set_takeover_base(
        &mut self,
        venue: u32,
        epoch: u64,
        base: HandoverPoint,
    ) -> Result<Outcome, ApplyError> {
        let mut placement = self.placement(venue)?;
        let seizure = placement.takeover_in_progress().filter(|seizure| seizure.epoch == epoch);
        let seizure = seizure.ok_or(Refusal::NotMoving { epoch })?;
        if seizure.is_overtaking || seizure.base.is_some_and(|known| known != base) {
            return Err(Refusal::OtherBase { epoch }.into());
        }
        placement.seizure = Some(ForcedTakeover { base: Some(base), ..seizure });
        self.put_placement(placement)?;
        Ok(Outcome::Moving(placement))
    }

    fn restart_takeover(&mut self, venue: u32, epoch: u64) -> Result<Outcome, ApplyError> {
        let mut placement = self.placement(venue)?;
        let seizure = placement.takeover_in_progress().filter(|seizure| seizure.epoch == epoch);
        let seizure = seizure.ok_or(Refusal::NotMoving { epoch })?;
        placement.epoch = epoch;
        placement.seizure =
            Some(ForcedTakeover { epoch: epoch + 1, base: None, is_overtaking: false, ..seizure });
        self.put_placement(placement)?;
        Ok(Outcome::Moving(placement))
    }

    fn mark_takeover_reconciled(&mut self, venue: u32, epoch: u64) -> Result<Outcome, ApplyError> {
        let mut placement = self.placement(venue)?;
        match placement.unreconciled_takeover() {
            Some(seizure) if seizure.epoch == epoch => {}
            Some(_) => return Err(Refusal::NotMoving { epoch }.into()),
            None => return Ok(Outcome::Done),
        }
        placement.seizure = None;
        self.put_placement(placement)?;
        Ok(Outcome::Done)
    }

    fn placement(&self, venue: u32) -> Result<Placement, ApplyError> {
        self.tables.placements.get(u64::from(venue))?.ok_or_else(|| Refusal::UnknownVenue.into())
    }

    fn put_placement(&mut self, placement: Placement) -> Result<(), FatalError> {
        self.tables.placements.put(u64::from(placement.venue), &placement)?;
        self.changes.push(Change::Placement(placement));
        Ok(())
    }
}
