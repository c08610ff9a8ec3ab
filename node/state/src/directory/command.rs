//! Directory commands and their results.

use std::sync::Arc;

use bytes::Bytes;
use marquee_ledger::operations::migration::HandoverPoint;
use marquee_replication::{GroupId, NodeId};
use marquee_schema::Stored;
use serde::Deserialize;

use super::entity::{
    ConfinedOffice, EdgeCredentialRecord, GroupKind, GroupRecord, JoiningNodeKey, NodeDescription,
    NodeRecord, NodeStatus, OfficeKeys, Placement, ShardMap, TokenHash,
};
use super::office_claims::OfficeClaims;
use super::rules::{PlacementRule, PlacementRules};
use super::signing_keys::{KeyKind, SigningKeyRecord};

/// A directory command. All are idempotent, except `PlaceVenue`, which needs an idempotency key.
#[derive(Debug, Clone, PartialEq, Stored, Deserialize)]
pub enum Command {
    /// Initializes a cluster's directory with its first node.
    #[stored(since = 0)]
    Found(NodeDescription),
    /// Registers a single-use join token.
    #[stored(since = 0, fields = 2)]
    IssueToken {
        /// The hash of the token's secret.
        hash: TokenHash,
        /// The expiry time, in Unix milliseconds.
        expires_ms: u64,
    },
    /// Admits a node to the cluster. It gets its own group and, if that is a shared group, some unused
    /// account shards. From feature level 3, the group and the shards are assigned only when the node first
    /// starts.
    #[stored(since = 0, fields = 2)]
    Join {
        /// The hash of the join token's secret.
        token: TokenHash,
        /// The node's self-description.
        facts: NodeDescription,
        /// The kind of group that the node founds.
        #[stored(since = 0)]
        #[serde(default)]
        group: GroupKind,
    },
    /// Replaces a node's self-description.
    #[stored(since = 0, fields = 2)]
    Describe {
        /// The node to update.
        node: NodeId,
        /// The new self-description.
        facts: NodeDescription,
    },
    /// Sets a node's status. Removal is permanent.
    #[stored(since = 0, fields = 2)]
    SetStatus {
        /// The node to update.
        node: NodeId,
        /// The new status.
        status: NodeStatus,
    },
    /// Sets the nodes that should hold a group's replicas. The first is the preferred leader.
    #[stored(since = 0, fields = 2)]
    SetReplicas {
        /// The group to update.
        group: GroupId,
        /// The replica nodes.
        replicas: Vec<NodeId>,
    },
    /// Allocates a venue number and places the venue in a group.
    #[stored(since = 0, fields = 1)]
    PlaceVenue {
        /// The group that will own the venue.
        group: GroupId,
    },
    /// Starts moving a venue to another group.
    #[stored(since = 0, fields = 2)]
    BeginMove {
        /// The venue number.
        venue: u32,
        /// The destination group.
        to: GroupId,
    },
    /// Completes a move, once the destination group has all of the venue's data.
    #[stored(since = 0, fields = 3)]
    FinishMove {
        /// The venue number.
        venue: u32,
        /// The new epoch.
        epoch: u64,
        /// The destination group.
        to: GroupId,
    },
    /// Aborts a move. The source group has not released the venue, and the destination will never accept it
    /// at this epoch. No later move reuses the epoch.
    #[stored(since = 0, fields = 2)]
    AbortMove {
        /// The venue number.
        venue: u32,
        /// The epoch that the move would have started.
        epoch: u64,
    },
    /// Starts a forced takeover of a venue from a single-voter (solo) group whose leader is lost or
    /// unreachable.
    #[stored(since = 0, fields = 3)]
    Seize {
        /// The venue number.
        venue: u32,
        /// The shared group that will own the venue.
        to: GroupId,
        /// The node whose replica supplies the venue's data.
        by: NodeId,
    },
    /// Records the position of the replica from which a takeover copies the venue. Must be applied before the
    /// new group takes ownership.
    #[stored(since = 0, fields = 3)]
    SetBase {
        /// The venue number.
        venue: u32,
        /// The epoch that the takeover leads to.
        epoch: u64,
        /// The log position of the replica that supplies the venue's data.
        base: HandoverPoint,
    },
    /// Restarts a takeover with the next epoch, because no group can take ownership of the venue at the given
    /// epoch.
    #[stored(since = 0, fields = 2)]
    SeizeAgain {
        /// The venue number.
        venue: u32,
        /// The epoch being abandoned.
        epoch: u64,
    },
    /// Marks a takeover as reconciled: all conflicts with sales that the previous group made after the venue
    /// was copied are resolved.
    #[stored(since = 0, fields = 2)]
    Reconcile {
        /// The venue number.
        venue: u32,
        /// The epoch of the takeover.
        epoch: u64,
    },
    /// Like [`Join`](Self::Join), but lets the joining node retry if the response is lost.
    #[stored(since = 1, fields = 4)]
    JoinWithKey {
        /// The hash of the join token's secret.
        token: TokenHash,
        /// The node's self-description.
        facts: NodeDescription,
        /// The kind of group that the node founds.
        group: GroupKind,
        /// The node's public key. The proposer has verified that the node holds the private key.
        key: JoiningNodeKey,
    },
    /// Like [`IssueToken`](Self::IssueToken), but the token is valid only for
    /// [`JoinOffice`](Self::JoinOffice).
    #[stored(since = 7, fields = 2)]
    IssueOfficeToken {
        /// The hash of the token's secret.
        hash: TokenHash,
        /// The expiry time, in Unix milliseconds.
        expires_ms: u64,
    },
    /// Like [`JoinWithKey`](Self::JoinWithKey), for a confined box office. It founds a solo group.
    #[stored(since = 7, fields = 3)]
    JoinOffice {
        /// The hash of the join token's secret.
        token: TokenHash,
        /// The node's self-description.
        facts: NodeDescription,
        /// The public keys that identify the box office.
        keys: OfficeKeys,
    },
    /// Authorizes a confined box office to sign tickets and send requests for a venue placed in another
    /// group. Does nothing for other groups, which need no authorization.
    #[stored(since = 7, fields = 2)]
    Entrust {
        /// The venue's number.
        venue: u32,
        /// The box office's group.
        to: GroupId,
    },
    /// Removes a stolen confined box office, and revokes its ticket key.
    #[stored(since = 7, fields = 1)]
    ShutOut {
        /// The box office's node, which may already be removed.
        node: NodeId,
    },
    /// Gives up a lost group permanently. Its account shards go to the directory's group. Its venues keep their
    /// placements, so that their numbers lead nowhere else.
    #[stored(since = 9, fields = 1)]
    WriteOff {
        /// Any group except the directory's.
        group: GroupId,
    },
    /// Gives a solo group whose node was removed to the node on which the group was restored.
    #[stored(since = 9, fields = 2)]
    AdoptGroup {
        /// The solo group.
        group: GroupId,
        /// The group's only voter.
        node: NodeId,
    },
    /// Skips the numbers of venues that a rollback may have lost. A new venue with such a number would repeat the
    /// lost venue's booking and receipt numbers.
    #[stored(since = 9, fields = 1)]
    SkipVenueNumbers {
        /// New venues get numbers above this one.
        through: u32,
    },
    /// Starts moving an account shard to a shared group. Does nothing if the shard is there already.
    #[stored(since = 10, fields = 2)]
    BeginShardMove {
        /// The shard's number.
        shard: u32,
        /// The destination group.
        to: GroupId,
    },
    /// Makes the destination the owner of the moving shard, once it has a verified copy.
    #[stored(since = 10, fields = 1)]
    SwitchShard {
        /// The move's epoch.
        epoch: u64,
    },
    /// Cancels a shard move before the switch, or completes it afterward.
    #[stored(since = 10, fields = 2)]
    EndShardMove {
        /// The move's epoch.
        epoch: u64,
        /// The expected owner: the source to cancel the move, or the destination to complete it.
        owner: GroupId,
    },
    /// Registers a reusable credential for edge nodes.
    #[stored(since = 10, fields = 2)]
    IssueEdgeCredential {
        /// The hash of the credential's secret.
        hash: TokenHash,
        /// The operator's label.
        name: String,
    },
    /// Revokes an edge credential. Refused with [`Refusal::UnknownToken`] if it does not exist.
    #[stored(since = 10, fields = 1)]
    RevokeEdgeCredential {
        /// The credential's [id](EdgeCredentialRecord::id).
        id: u64,
    },
    /// Sets or removes a region's placement rule.
    #[stored(since = 10, fields = 2)]
    SetPlacementRule {
        /// The region's name. It need not have nodes yet.
        region: String,
        /// The new rule, or `None` to remove the rule.
        rule: Option<PlacementRule>,
    },
    /// Ends the shared group of a removed node, once nothing is assigned to it. Like a group that was written
    /// off, it has no replicas afterward; in addition, nodes delete its data. The proposer must first confirm
    /// with the group's leader that no work is pending.
    #[stored(since = 10, fields = 1)]
    RetireGroup {
        /// Any shared group except the directory's.
        group: GroupId,
    },
    /// Records a pending signing key under the next number. It replaces any other pending key of its kind.
    #[stored(since = 10, fields = 4)]
    AddSigningKey {
        /// Whether the key signs access tokens or ticket codes.
        kind: KeyKind,
        /// The Ed25519 public key.
        public_key: [u8; 32],
        /// The numbers and public keys of the proposer's key files. Those without a record get one, so that they
        /// can expire or be retired.
        existing: Vec<(u32, [u8; 32])>,
        /// Minimum time until the activation, in milliseconds.
        delay_ms: u64,
    },
    /// Lets a pending key sign. Does nothing if the key is no longer pending.
    #[stored(since = 10, fields = 3)]
    ActivateSigningKey {
        /// Whether the key signs access tokens or ticket codes.
        kind: KeyKind,
        /// The key's number.
        number: u32,
        /// How long the earlier keys stay accepted, in milliseconds. `None` means until they are retired.
        overlap_ms: Option<u64>,
    },
    /// Stops accepting a key's signatures, immediately and permanently.
    #[stored(since = 10, fields = 2)]
    RetireSigningKey {
        /// Whether the key signs access tokens or ticket codes.
        kind: KeyKind,
        /// The key's number.
        number: u32,
    },
    /// Replaces a [`NamedRecord`](super::NamedRecord) by compare-and-set. Repeating the latest write succeeds and
    /// changes nothing.
    #[stored(since = 14, fields = 3, prefixed)]
    PutRecord {
        /// The record's name.
        name: String,
        /// The version to replace, or 0 to create the record.
        expected_version: u64,
        /// The new value.
        value: Bytes,
    },
    /// Applies a command and replaces a [`NamedRecord`](super::NamedRecord), or does neither. A repetition is refused.
    #[stored(since = 14, fields = 5, prefixed)]
    ApplyAndPutRecord {
        /// The record's name.
        name: String,
        /// The version to replace, or 0 to create the record.
        expected_version: u64,
        /// The new value.
        value: Bytes,
        /// The nodes, groups, placements, shard map and placement rules that must still have these values.
        unchanged: Vec<Change>,
        /// The command to apply.
        #[serde(deserialize_with = "marquee_schema::unnested")]
        command: Box<Self>,
    },
    /// Like [`Command::IssueOfficeToken`], and confirms that the box office got these venues after the backup.
    #[stored(since = 14, fields = 3, prefixed)]
    IssueReenrollmentToken {
        /// The hash of the token's secret.
        hash: TokenHash,
        /// The expiry time, in Unix milliseconds.
        expires_ms: u64,
        /// The numbers of existing venues.
        venues: Vec<u32>,
    },
    /// Admits a confined box office that survived a restore as a new node. Until that node starts, repeating the
    /// command with any box office token returns the same outcome.
    #[stored(since = 14, fields = 4, prefixed)]
    ReenrollOffice {
        /// The hash of a box office token.
        token: TokenHash,
        /// The node's self-description.
        facts: Box<NodeDescription>,
        /// The new keys. Their identity key selects the box office's former record.
        keys: OfficeKeys,
        /// The data that the box office brings.
        claims: Box<OfficeClaims>,
    },
    /// Ends a move to a solo group as a takeover by its source, at the epoch after the move's. Idempotent.
    #[stored(since = 20, fields = 4, prefixed)]
    TakeBackVenue {
        /// The venue's number.
        venue: u32,
        /// Target epoch of the move.
        epoch: u64,
        /// A node that has a replica of the source.
        by: NodeId,
        /// A point in the destination's history before it could have sold the venue.
        base: HandoverPoint,
    },
    /// Stores what a survivor remembers of the history that a recovery has lost. Only the recovery's own log entry
    /// has this command.
    #[stored(since = 14, fields = 2, prefixed)]
    RecoverRecords {
        /// The highest node id known to be issued. New nodes get higher ones.
        last_node: NodeId,
        /// The records to insert or replace.
        records: Vec<Change>,
    },
}

/// The result of a successful command.
#[derive(Debug, Clone, PartialEq, Stored, Deserialize)]
pub enum Outcome {
    /// The command was applied.
    #[stored(since = 0)]
    Done,
    /// The node joined with this id. Its group has the same number.
    #[stored(since = 0)]
    Joined(NodeId),
    /// The venue was placed, with this number.
    #[stored(since = 0)]
    Placed(u32),
    /// The venue is moving, as described by this placement.
    #[stored(since = 0)]
    Moving(Placement),
    /// The join was a retry; the node already had this id.
    #[stored(since = 1)]
    JoinedBefore(NodeId),
    /// The account shard is moving, with this epoch.
    #[stored(since = 10)]
    ShardMoving(u64),
    /// A box office was admitted again.
    #[stored(since = 14, fields = 3, prefixed)]
    OfficeReenrolled {
        /// Its new id.
        node: NodeId,
        /// The keys of its first attempt.
        keys: OfficeKeys,
        /// The placements of the accepted claims, each with a takeover from or by its new group.
        placements: Vec<Placement>,
    },
}

/// The reason why a command was refused. A refused command changes nothing.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize, thiserror::Error)]
pub enum Refusal {
    /// The directory was already initialized by another node or cluster. Not retryable.
    #[error("the cluster has a first node already; join it with a token")]
    #[stored(since = 0)]
    AlreadyFounded,
    /// The join token was never issued. Not retryable.
    #[error("no such token was issued; ask for another one with `marquee cluster token`")]
    #[stored(since = 0)]
    UnknownToken,
    /// The join token has expired. Not retryable.
    #[error("the token has expired; ask for another one with `marquee cluster token`")]
    #[stored(since = 0)]
    TokenExpired,
    /// The join token was already used, and this is not a valid retry by the same node. Not retryable.
    #[error(
        "the token was used; ask for another one with `marquee cluster token`. If it was used by this very node, whose \
         answer was lost, take that out first: `marquee cluster remove NAME`"
    )]
    #[stored(since = 0)]
    TokenUsed,
    /// Another node in the cluster has this name. Not retryable.
    #[error(
        "node {node} has the name {name:?} already; choose another node.name, or run `marquee cluster remove {node}` if that node is lost"
    )]
    #[stored(since = 0, fields = 2)]
    NameTaken {
        /// The node that has the name.
        node: NodeId,
        /// The duplicate name.
        name: String,
    },
    /// The node does not exist. Not retryable.
    #[error("there is no such node")]
    #[stored(since = 0)]
    UnknownNode,
    /// The node was permanently removed. Not retryable.
    #[error("the node was permanently removed; it can only join again as a new node")]
    #[stored(since = 0)]
    NodeRemoved,
    /// The group does not exist. Not retryable.
    #[error("there is no such group")]
    #[stored(since = 0)]
    UnknownGroup,
    /// The replica list is invalid: it needs one to seven distinct, eligible nodes. Not retryable.
    #[error("a group needs one to seven replicas, each on a different node that has not been removed")]
    #[stored(since = 0)]
    #[serde(rename = "UnfitReplicas")]
    InvalidReplicas,
    /// The venue does not exist. Not retryable.
    #[error("there is no such venue")]
    #[stored(since = 0)]
    UnknownVenue,
    /// The venue is already moving. Retry later.
    #[error("the venue is moving to group {to} already")]
    #[stored(since = 0, fields = 1)]
    AlreadyMoving {
        /// The destination of the current move.
        to: GroupId,
    },
    /// The venue is already in that group. Not retryable.
    #[error("the venue is owned by that group already")]
    #[stored(since = 0)]
    AlreadyThere,
    /// The venue is not moving, or is moving at a different epoch. Reload its placement.
    #[error("the venue has no move in progress for epoch {epoch}")]
    #[stored(since = 0, fields = 1)]
    NotMoving {
        /// The epoch given in the command.
        epoch: u64,
    },
    /// The venue's group is shared, so it fails over automatically. Not retryable.
    #[error("the venue's group is shared: it fails over automatically")]
    #[stored(since = 0)]
    NotSolo,
    /// A takeover needs a shared destination group, and a replica of the venue's group other than its leader.
    #[error(
        "a takeover needs a follower of the venue's group as the successor and a shared group as the target"
    )]
    #[stored(since = 0)]
    #[serde(rename = "UnfitSuccessor")]
    InvalidSuccessor,
    /// Sales from an earlier takeover still have unresolved conflicts. Retry later.
    #[error("the venue still has unresolved order conflicts from its last takeover")]
    #[stored(since = 0)]
    InConflict,
    /// The takeover already copies the venue from a different replica position. Restart the takeover with the
    /// next epoch.
    #[error("the venue is taken over from another copy at epoch {epoch}")]
    #[stored(since = 0, fields = 1)]
    OtherBase {
        /// The epoch of the takeover.
        epoch: u64,
    },
    /// The leader of a solo group cannot change. Not retryable.
    #[error("the leader of a solo group must stay on the node that created it")]
    #[stored(since = 0)]
    HomeStays,
    /// The shard does not exist, or the destination is a solo group. Not retryable.
    #[error("only an existing account shard can move, and only to a shared group, not to a box office")]
    #[stored(since = 10)]
    InvalidShardMove,
    /// Another shard move is in progress. Retry later.
    #[error("account shard {shard} is moving, and only one shard moves at a time")]
    #[stored(since = 10, fields = 1)]
    ShardMoving {
        /// The shard that is moving.
        shard: u32,
    },
    /// The shard move has ended, or its shard has another owner than expected.
    #[error("the shard move has ended or is at another step")]
    #[stored(since = 10)]
    ShardNotMoving,
    /// The group cannot be retired. Retry once its node is removed and its venues and account shards have moved.
    #[error(
        "only the shared group of a removed node can be retired, once it has no venues or account shards; g1 \
         is never retired"
    )]
    #[stored(since = 10)]
    GroupInUse,
    /// The directory has no record of the signing key. Not retryable.
    #[error("no rotation has recorded this key")]
    #[stored(since = 10)]
    UnknownKey,
    /// The key is the newest active one of its kind. Retry after a rotation.
    #[error("the key still signs; rotate it, and wait until the new key signs")]
    #[stored(since = 10)]
    KeyInUse,
    /// The record no longer has the expected version.
    #[error("the record was changed concurrently")]
    #[stored(since = 14, prefixed)]
    VersionConflict,
    /// No restored group waits for the box office with this key.
    #[error("this box office's group was not restored, or it was reported stolen or has already re-enrolled")]
    #[stored(since = 14, prefixed)]
    OfficeNotRestored,
    /// The box office's token must name all these venues.
    #[error("the restored data does not show that the venues {0:?} were assigned to this box office")]
    #[stored(since = 14, prefixed)]
    UnconfirmedVenues(Vec<u32>),
    /// The directory knows neither the box office nor any of its venues.
    #[error("neither this box office nor any of its venues is in the restored data")]
    #[stored(since = 14, prefixed)]
    NoRestoredVenue,
}

impl Refusal {
    /// Returns the refusal's stable numeric code.
    #[must_use]
    pub const fn code(&self) -> u16 {
        match self {
            Self::AlreadyFounded => 1,
            Self::UnknownToken => 10,
            Self::TokenExpired => 11,
            Self::TokenUsed => 12,
            Self::NameTaken { .. } => 13,
            Self::UnknownKey => 14,
            Self::KeyInUse => 15,
            Self::UnknownNode => 20,
            Self::NodeRemoved => 21,
            Self::UnknownGroup => 30,
            Self::InvalidReplicas => 31,
            Self::HomeStays => 32,
            Self::GroupInUse => 33,
            Self::UnknownVenue => 40,
            Self::AlreadyMoving { .. } => 41,
            Self::AlreadyThere => 42,
            Self::NotMoving { .. } => 43,
            Self::NotSolo => 44,
            Self::InvalidSuccessor => 45,
            Self::InConflict => 46,
            Self::OtherBase { .. } => 47,
            Self::InvalidShardMove => 50,
            Self::ShardMoving { .. } => 51,
            Self::ShardNotMoving => 52,
            Self::VersionConflict => 60,
            Self::OfficeNotRestored => 61,
            Self::UnconfirmedVenues(_) => 62,
            Self::NoRestoredVenue => 63,
        }
    }
}

/// A changed directory record, in full.
#[derive(Debug, Clone, PartialEq, Stored, Deserialize)]
pub enum Change {
    /// A node.
    #[stored(since = 0)]
    Node(Arc<NodeRecord>),
    /// A group.
    #[stored(since = 0)]
    Group(Arc<GroupRecord>),
    /// A venue's placement.
    #[stored(since = 0)]
    Placement(Placement),
    /// The assignment of account shards to groups.
    #[stored(since = 0)]
    Shards(Arc<ShardMap>),
    /// A confined box office.
    #[stored(since = 7)]
    Office(Arc<ConfinedOffice>),
    /// A credential for edge nodes.
    #[stored(since = 10)]
    EdgeCredential(Arc<EdgeCredentialRecord>),
    /// The placement rules of all regions.
    #[stored(since = 10)]
    Rules(Arc<PlacementRules>),
    /// A group that was retired.
    #[stored(since = 10)]
    Retired(GroupId),
    /// The public part of a signing key.
    #[stored(since = 10)]
    SigningKey(SigningKeyRecord),
}
