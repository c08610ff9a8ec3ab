//! The directory's records.

use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;

use marquee_ledger::operations::migration::HandoverPoint;
use marquee_replication::{GroupId, NodeId};
use marquee_schema::Stored;
use serde::Deserialize;

/// The number of account shards. It can never change, because account ids contain their shard.
pub const SHARD_COUNT: u32 = 64;

/// Geographic coordinates, in degrees.
#[derive(Debug, Clone, Copy, PartialEq, Stored, Deserialize)]
#[stored(since = 0, fields = 2)]
pub struct Point {
    /// From -90 to 90.
    pub latitude: f64,
    /// From -180 to 180.
    pub longitude: f64,
}

/// A node's self-description.
#[derive(Debug, Clone, PartialEq, Stored, Deserialize)]
#[stored(since = 0, fields = 6)]
pub struct NodeDescription {
    /// The node's name, unique in the cluster.
    pub name: String,
    /// The region that the node serves.
    pub region: String,
    /// The failure domain within the region.
    pub zone: String,
    /// The node's coordinates, if known.
    pub location: Option<Point>,
    /// The node's public base URL, without a trailing slash.
    pub http: String,
    /// The socket address that peers connect to.
    pub quic: SocketAddr,
}

/// A node's directory record.
#[derive(Debug, Clone, PartialEq, Stored, Deserialize)]
#[stored(since = 0, fields = 4)]
pub struct NodeRecord {
    /// The node's id, which is never reused.
    pub id: NodeId,
    /// The node's self-description.
    pub facts: NodeDescription,
    /// Whether the node is active, draining or removed.
    pub status: NodeStatus,
    /// The time the node joined, in Unix milliseconds.
    pub joined_ms: u64,
    /// The kind of group that the node will found on its first start; `None` once that group exists.
    #[stored(since = 3)]
    #[serde(default)]
    pub founds: Option<GroupKind>,
}

/// A node's membership status.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
pub enum NodeStatus {
    /// The node is eligible to lead groups and hold replicas.
    #[stored(since = 0)]
    Active,
    /// The node transfers leadership of its groups to other nodes, but keeps its replicas.
    #[stored(since = 0)]
    Draining,
    /// The node has permanently left or been lost, and is ignored.
    #[stored(since = 0)]
    Removed,
}

impl NodeStatus {
    /// Returns the name shown to operators.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Active => "active",
            Self::Draining => "draining",
            Self::Removed => "removed",
        }
    }
}

/// A box office node that is confined to its venues and holds none of the cluster's secrets.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 7, fields = 4)]
pub struct ConfinedOffice {
    /// The node; its solo group has the same number.
    pub node: NodeId,
    /// The box office's public keys.
    pub keys: OfficeKeys,
    /// All venues that the box office has ever owned or been authorized to sell for. A venue is never
    /// removed, because tickets that the box office signed may still be in use.
    pub venues: BTreeSet<u32>,
    /// When an operator reported the box office as stolen, in Unix milliseconds.
    pub stolen_ms: Option<u64>,
}

/// A reusable credential that admits edge nodes. The directory has no record of the edge nodes themselves.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 10, fields = 4)]
pub struct EdgeCredentialRecord {
    /// The hash of the credential's secret.
    pub hash: TokenHash,
    /// The operator's label.
    pub name: String,
    /// The creation time, in Unix milliseconds.
    pub created_ms: u64,
    /// The revocation time, in Unix milliseconds. Revocation is permanent.
    pub revoked_ms: Option<u64>,
}

impl EdgeCredentialRecord {
    /// Returns the id of the credential with this hash. Unlike a counter, it cannot repeat after a restore.
    #[must_use]
    pub fn id_for(hash: &TokenHash) -> u64 {
        u64::from_be_bytes(std::array::from_fn(|index| hash[index]))
    }

    /// Returns the id that operators and certificates use for this credential.
    #[must_use]
    pub fn id(&self) -> u64 {
        Self::id_for(&self.hash)
    }
}

/// The public keys of a confined box office (Ed25519).
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 7, fields = 3)]
pub struct OfficeKeys {
    /// The key with which the box office joined the cluster. Its certificates are issued for this key.
    pub identity: JoiningNodeKey,
    /// The key that verifies tickets signed by the box office.
    pub ticket: [u8; 32],
    /// The salt with which the box office's private ticket key is derived from a cluster ticket key; see
    /// [`office_ticket_key`](crate::keys::office_ticket_key).
    pub salt: [u8; 32],
}

impl ConfinedOffice {
    /// The bit that is combined with a box office's node id to form its ticket key number and its own
    /// partition number. It distinguishes them from ordinary key and venue numbers.
    pub const PARTITION_FLAG: u32 = marquee_ledger::ids::GROUP_PARTITION_FLAG;

    /// Returns a box office's own partition number, which is also the number of its ticket key.
    #[must_use]
    pub const fn partition_for_node(node: NodeId) -> u32 {
        Self::PARTITION_FLAG | node.0 as u32
    }

    /// Returns the box office's solo group.
    #[must_use]
    pub const fn group(&self) -> GroupId {
        GroupId(self.node.0)
    }

    /// Returns whether a partition number is that of one of the box office's venues, or of the box office
    /// itself.
    #[must_use]
    pub fn covers_partition(&self, partition: u32) -> bool {
        self.venues.contains(&partition) || partition == Self::partition_for_node(self.node)
    }
}

/// A group's directory record.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 4)]
pub struct GroupRecord {
    /// The group's id, equal to that of the node that founded it.
    pub id: GroupId,
    /// Whether the group fails over automatically.
    pub kind: GroupKind,
    /// The preferred leader.
    pub preferred: NodeId,
    /// The nodes that should hold replicas, starting with `preferred`. Empty if the group was written off or
    /// retired.
    pub replicas: Vec<NodeId>,
}

impl GroupRecord {
    /// Returns whether an operator has given up the group as lost, or has retired it.
    #[must_use]
    pub fn is_written_off(&self) -> bool {
        self.replicas.is_empty()
    }
}

/// A group's failover mode.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Stored, Deserialize)]
pub enum GroupKind {
    /// Any replica can become leader.
    #[default]
    #[stored(since = 0)]
    Shared,
    /// No automatic failover: one node is the only voter, and the others are learners.
    #[stored(since = 0)]
    Solo,
}

impl GroupKind {
    /// Returns the name shown to operators.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Shared => "shared",
            Self::Solo => "solo",
        }
    }

    /// Returns whether this is the default kind. The default is omitted when serializing, so that earlier
    /// versions can read the record.
    #[must_use]
    pub const fn is_default(&self) -> bool {
        matches!(self, Self::Shared)
    }
}

/// The assignment of a venue to a group.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 4)]
pub struct Placement {
    /// The venue's number.
    pub venue: u32,
    /// The owning group; during a move, the source group.
    pub group: GroupId,
    /// Incremented by every move.
    pub epoch: u64,
    /// The destination of a move in progress, which will own the venue at the next epoch.
    pub moving_to: Option<GroupId>,
    /// A current or past forced takeover. Kept until all conflicting sales are reconciled.
    #[stored(since = 0)]
    #[serde(default)]
    pub seizure: Option<ForcedTakeover>,
}

/// A forced takeover of a venue from a solo group that is lost or unreachable.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 5)]
pub struct ForcedTakeover {
    /// The group that loses the venue.
    pub from: GroupId,
    /// The node whose replica of that group supplies the venue's data.
    pub by: NodeId,
    /// The epoch at which the new group owns the venue.
    pub epoch: u64,
    /// The log position of the replica that supplies the data; `None` until that replica has been read.
    pub base: Option<HandoverPoint>,
    /// Whether an earlier move or takeover to the same group was in progress, and may have left data there.
    pub is_overtaking: bool,
}

impl Placement {
    /// Returns the initial placement of a new venue.
    #[must_use]
    pub const fn initial(venue: u32, group: GroupId) -> Self {
        Self { venue, group, epoch: 0, moving_to: None, seizure: None }
    }

    /// Returns the takeover, if one is in progress.
    #[must_use]
    pub fn takeover_in_progress(&self) -> Option<ForcedTakeover> {
        self.seizure.filter(|seizure| seizure.epoch > self.epoch)
    }

    /// Returns the takeover, if it is complete but the previous group's later sales are not yet reconciled.
    #[must_use]
    pub fn unreconciled_takeover(&self) -> Option<ForcedTakeover> {
        self.seizure.filter(|seizure| seizure.epoch <= self.epoch)
    }
}

/// The assignment of account shards to groups.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 1)]
pub struct ShardMap {
    /// The owning group, indexed by shard; [`SHARD_COUNT`] entries.
    pub groups: Vec<GroupId>,
    /// The epoch of the latest shard move. Each move increments it.
    #[stored(since = 10)]
    #[serde(default)]
    pub epoch: u64,
    /// The latest move, until it has ended. The cluster moves one shard at a time.
    #[stored(since = 10)]
    #[serde(default)]
    pub moving: Option<ShardMove>,
    /// For each shard that its owner received in a move, the epoch of that move.
    #[stored(since = 10)]
    #[serde(default)]
    pub arrivals: BTreeMap<u32, u64>,
}

/// A move of an account shard with its data; see [`shards`](crate::shards).
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 10, fields = 3)]
pub struct ShardMove {
    /// The shard's number.
    pub shard: u32,
    /// The source group, whose leader drives the move.
    pub from: GroupId,
    /// The destination group.
    pub to: GroupId,
}

impl Default for ShardMap {
    fn default() -> Self {
        Self {
            groups: vec![super::DIRECTORY_GROUP; SHARD_COUNT as usize],
            epoch: 0,
            moving: None,
            arrivals: BTreeMap::new(),
        }
    }
}

impl ShardMap {
    /// Returns the group that owns a shard. An out-of-range shard maps to the directory's group, which
    /// refuses it.
    #[must_use]
    pub fn group(&self, shard: u32) -> GroupId {
        self.groups.get(shard as usize).copied().unwrap_or(super::DIRECTORY_GROUP)
    }

    /// Returns the move with this epoch, unless it has ended or not begun.
    #[must_use]
    pub fn move_at(&self, epoch: u64) -> Option<ShardMove> {
        self.moving.filter(|_moving| self.epoch == epoch)
    }

    /// Returns the epoch at which a shard's owner received its data, or 0 if it got the shard empty.
    #[must_use]
    pub fn arrival(&self, shard: u32) -> u64 {
        self.arrivals.get(&shard).copied().unwrap_or(0)
    }
}

/// The hash of a join token's secret.
pub type TokenHash = [u8; 32];

/// The Ed25519 public key that a node generates before it requests to join.
pub type JoiningNodeKey = [u8; 32];

/// A token that lets one node join.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 2)]
pub(super) struct JoinTokenRecord {
    /// The expiry time, in Unix milliseconds.
    pub(super) expires_ms: u64,
    /// The node that used the token.
    pub(super) used_by: Option<NodeId>,
    /// Authenticates the joining node if it retries after a lost response. Cleared when the node starts.
    #[stored(since = 1)]
    #[serde(default)]
    pub(super) newcomer: Option<AdmittedNode>,
    /// The venues for which an operator has confirmed a re-enrolling box office's claim.
    #[stored(since = 14)]
    #[serde(default)]
    pub(super) venues: Vec<u32>,
}

/// A node that has been admitted but has not started yet.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 1, fields = 2)]
pub(super) struct AdmittedNode {
    /// The node's public key.
    pub(super) key: JoiningNodeKey,
    /// The admission time, in Unix milliseconds.
    pub(super) joined_ms: u64,
}
