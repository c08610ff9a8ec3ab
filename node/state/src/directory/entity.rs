//! The directory's records.

use std::collections::BTreeSet;
use std::net::SocketAddr;

use marquee_ledger::migration::Departure;
use marquee_replication::{GroupId, NodeId};
use marquee_schema::Stored;
use serde::Deserialize;

/// How many account shards there are. Never changes: an account's id names its shard.
pub const SHARDS: u32 = 64;

/// A place on earth, in degrees.
#[derive(Debug, Clone, Copy, PartialEq, Stored, Deserialize)]
#[stored(since = 0, fields = 2)]
pub struct Point {
    /// From -90 to 90.
    pub latitude: f64,
    /// From -180 to 180.
    pub longitude: f64,
}

/// What a node says of itself.
#[derive(Debug, Clone, PartialEq, Stored, Deserialize)]
#[stored(since = 0, fields = 6)]
pub struct NodeFacts {
    /// Its name, unique in the cluster.
    pub name: String,
    /// The region that it serves.
    pub region: String,
    /// What fails together within a region.
    pub zone: String,
    /// Where it stands, if that is known.
    pub location: Option<Point>,
    /// The address that customers know it by, without a slash at its end.
    pub http: String,
    /// Where peers reach it.
    pub quic: SocketAddr,
}

/// A node.
#[derive(Debug, Clone, PartialEq, Stored, Deserialize)]
#[stored(since = 0, fields = 4)]
pub struct NodeRecord {
    /// Its number, never used again.
    pub id: NodeId,
    /// What it says of itself.
    pub facts: NodeFacts,
    /// Whether it is to be given work.
    pub status: NodeStatus,
    /// When it joined, in milliseconds since 1970.
    pub joined_ms: u64,
    /// The group that it founds when it starts for the first time.
    #[stored(since = 3)]
    #[serde(default)]
    pub founds: Option<GroupKind>,
}

/// Whether a node is to be given work.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
pub enum NodeStatus {
    /// Homes and replicas are placed on it.
    #[stored(since = 0)]
    Active,
    /// What it is home of goes elsewhere; its replicas stay.
    #[stored(since = 0)]
    Draining,
    /// It left for good, or is lost: nothing of it counts any more.
    #[stored(since = 0)]
    Removed,
}

impl NodeStatus {
    /// As operators read it.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Active => "active",
            Self::Draining => "draining",
            Self::Removed => "removed",
        }
    }
}

/// The node of a box office that is confined to its venues: it has none of the cluster's secrets.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 7, fields = 4)]
pub struct Office {
    /// The node; its solo group has the same number.
    pub node: NodeId,
    /// What it is known by.
    pub keys: OfficeKeys,
    /// The venues that were ever placed in its group, or entrusted to it. None is taken out: tickets that it signed are about.
    pub venues: BTreeSet<u32>,
    /// When an operator said that it was stolen, in milliseconds since 1970.
    pub stolen_ms: Option<u64>,
}

/// The public keys of a confined box office (Ed25519).
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 7, fields = 3)]
pub struct OfficeKeys {
    /// The key that it joined with, and that its certificates are for.
    pub identity: NewcomerKey,
    /// Verifies the tickets that it signs.
    pub ticket: [u8; 32],
    /// With a ticket key of the cluster, it gives the private one: see [`office_ticket_key`](crate::keys::office_ticket_key).
    pub salt: [u8; 32],
}

impl Office {
    /// Set in numbers that stand for a box office itself: that of its ticket key, and the partition that names its group.
    pub const MARK: u32 = marquee_ledger::ids::GROUP_PARTITIONS;

    /// The number that stands for a box office's node.
    #[must_use]
    pub const fn number_of(node: NodeId) -> u32 {
        Self::MARK | node.0 as u32
    }

    /// Its solo group.
    #[must_use]
    pub const fn group(&self) -> GroupId {
        GroupId(self.node.0)
    }

    /// Whether the partition of an id is one of its venues, or its own.
    #[must_use]
    pub fn has(&self, partition: u32) -> bool {
        self.venues.contains(&partition) || partition == Self::number_of(self.node)
    }
}

/// A group.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 4)]
pub struct GroupRecord {
    /// Its number, that of the node that founded it.
    pub id: GroupId,
    /// Who may take over.
    pub kind: GroupKind,
    /// Who is home when all is well.
    pub preferred: NodeId,
    /// Who is to hold replicas, `preferred` first.
    pub replicas: Vec<NodeId>,
}

/// Who may take over a group.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Stored, Deserialize)]
pub enum GroupKind {
    /// Any replica.
    #[default]
    #[stored(since = 0)]
    Shared,
    /// Nobody by itself: one voter, and the others only learn.
    #[stored(since = 0)]
    Solo,
}

impl GroupKind {
    /// As operators read it.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Shared => "shared",
            Self::Solo => "solo",
        }
    }

    /// Whether it is what groups are unless somebody says otherwise: that is not written, so that nodes of an earlier
    /// version read what is.
    #[must_use]
    pub const fn is_usual(&self) -> bool {
        matches!(self, Self::Shared)
    }
}

/// Which group owns a venue.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 4)]
pub struct Placement {
    /// The venue's number.
    pub venue: u32,
    /// The group that owns it; while it moves, the group that it leaves.
    pub group: GroupId,
    /// Grows with every move.
    pub epoch: u64,
    /// The group that it moves to, which will own it at the next epoch.
    pub moving_to: Option<GroupId>,
    /// That it is, or was, taken over without its group. Known until nothing that was sold meanwhile is in conflict.
    #[stored(since = 0)]
    #[serde(default)]
    pub seizure: Option<Seizure>,
}

/// That a venue is taken over without the solo group that has it, since that is lost or cut off.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 5)]
pub struct Seizure {
    /// The group that loses it.
    pub from: GroupId,
    /// The node whose copy of that group's state is taken for it.
    pub by: NodeId,
    /// The epoch at which it is another group's.
    pub epoch: u64,
    /// What the copy is; nothing until it has been looked at.
    pub base: Option<Departure>,
    /// Whether it was on an ordinary move to that other group, whose pieces may be there.
    pub is_overtaking: bool,
}

impl Placement {
    /// A venue that was just placed in a group.
    #[must_use]
    pub const fn first(venue: u32, group: GroupId) -> Self {
        Self { venue, group, epoch: 0, moving_to: None, seizure: None }
    }

    /// Its seizure, if that is under way.
    #[must_use]
    pub fn under_seizure(&self) -> Option<Seizure> {
        self.seizure.filter(|seizure| seizure.epoch > self.epoch)
    }

    /// Its seizure, if it is over, and its former group owes an account of what it sold meanwhile.
    #[must_use]
    pub fn seized(&self) -> Option<Seizure> {
        self.seizure.filter(|seizure| seizure.epoch <= self.epoch)
    }
}

/// Which group owns each account shard.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 1)]
pub struct ShardMap {
    /// By shard: [`SHARDS`] of them.
    pub groups: Vec<GroupId>,
}

impl Default for ShardMap {
    fn default() -> Self {
        Self { groups: vec![super::DIRECTORY; SHARDS as usize] }
    }
}

impl ShardMap {
    /// The group that owns a shard. A number beyond the last belongs to the directory's group, which refuses it.
    #[must_use]
    pub fn group(&self, shard: u32) -> GroupId {
        self.groups.get(shard as usize).copied().unwrap_or(super::DIRECTORY)
    }
}

/// The hash of a join token's secret.
pub type TokenHash = [u8; 32];

/// The public key that a newcomer makes before it asks to join (Ed25519).
pub type NewcomerKey = [u8; 32];

/// A token that lets one node join.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 2)]
pub(super) struct Token {
    /// Until when, in milliseconds since 1970.
    pub(super) expires_ms: u64,
    /// Who used it.
    pub(super) used_by: Option<NodeId>,
    /// What that node has to prove if it asks again, since the answer was lost. Forgotten when it starts.
    #[stored(since = 1)]
    #[serde(default)]
    pub(super) newcomer: Option<Newcomer>,
}

/// A node that was let in, and has not started yet.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 1, fields = 2)]
pub(super) struct Newcomer {
    /// Its key.
    pub(super) key: NewcomerKey,
    /// When it was let in, in milliseconds since 1970.
    pub(super) joined_ms: u64,
}
