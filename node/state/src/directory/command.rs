//! What can be asked of the directory, and what it answers.

use std::sync::Arc;

use marquee_ledger::migration::Departure;
use marquee_replication::{GroupId, NodeId};
use marquee_schema::Stored;
use serde::Deserialize;

use super::entity::{
    GroupKind, GroupRecord, NewcomerKey, NodeFacts, NodeRecord, NodeStatus, Office, OfficeKeys, Placement,
    ShardMap, TokenHash,
};

/// What is asked. Every command is idempotent by what it names.
#[derive(Debug, Clone, PartialEq, Stored, Deserialize)]
pub enum Command {
    /// Makes the directory of a cluster, with its first node.
    #[stored(since = 0)]
    Found(NodeFacts),
    /// Lets whoever has the token's secret join, once.
    #[stored(since = 0, fields = 2)]
    IssueToken {
        /// The hash of its secret.
        hash: TokenHash,
        /// Until when, in milliseconds since 1970.
        expires_ms: u64,
    },
    /// Lets a node join; founds its group and gives it account shards that nobody has used.
    #[stored(since = 0, fields = 2)]
    Join {
        /// The hash of its token's secret.
        token: TokenHash,
        /// What it says of itself.
        facts: NodeFacts,
        /// Who may take over the group that it founds.
        #[stored(since = 0)]
        #[serde(default)]
        group: GroupKind,
    },
    /// Replaces what a node says of itself.
    #[stored(since = 0, fields = 2)]
    Describe {
        /// Which.
        node: NodeId,
        /// What it says.
        facts: NodeFacts,
    },
    /// Says whether a node is to be given work. Removed is for ever.
    #[stored(since = 0, fields = 2)]
    SetStatus {
        /// Which.
        node: NodeId,
        /// Whether.
        status: NodeStatus,
    },
    /// Says who is to hold a group's replicas, and who is home when all is well: the first.
    #[stored(since = 0, fields = 2)]
    SetReplicas {
        /// Which.
        group: GroupId,
        /// Who.
        replicas: Vec<NodeId>,
    },
    /// Gives out a venue's number, and places the venue.
    #[stored(since = 0, fields = 1)]
    PlaceVenue {
        /// The group that will own it.
        group: GroupId,
    },
    /// A venue begins to move.
    #[stored(since = 0, fields = 2)]
    BeginMove {
        /// Which.
        venue: u32,
        /// To which group.
        to: GroupId,
    },
    /// A venue has moved: its new group has it whole.
    #[stored(since = 0, fields = 3)]
    FinishMove {
        /// Which.
        venue: u32,
        /// The epoch that begins.
        epoch: u64,
        /// The group that has it.
        to: GroupId,
    },
    /// A venue stays where it was, and the epoch is given to no other move: its group has not let go of it, and the other
    /// one never takes it at that epoch.
    #[stored(since = 0, fields = 2)]
    AbortMove {
        /// Which.
        venue: u32,
        /// The epoch that would have begun.
        epoch: u64,
    },
    /// A venue is to be taken over without its solo group.
    #[stored(since = 0, fields = 3)]
    Seize {
        /// Which.
        venue: u32,
        /// The shared group that will own it.
        to: GroupId,
        /// The node whose copy is taken for it.
        by: NodeId,
    },
    /// Says which copy is taken for a venue, before any of it settles.
    #[stored(since = 0, fields = 3)]
    SetBase {
        /// Which.
        venue: u32,
        /// The epoch that the seizure leads to.
        epoch: u64,
        /// The copy.
        base: Departure,
    },
    /// A seizure begins anew with the next epoch: at this one the venue settles nowhere.
    #[stored(since = 0, fields = 2)]
    SeizeAgain {
        /// Which.
        venue: u32,
        /// The epoch that would have begun.
        epoch: u64,
    },
    /// Nothing is in conflict any more of what a venue's former group sold after the base.
    #[stored(since = 0, fields = 2)]
    Reconcile {
        /// Which.
        venue: u32,
        /// The epoch of the seizure.
        epoch: u64,
    },
    /// As [`Join`](Self::Join), of a newcomer that can ask again when the answer was lost.
    #[stored(since = 1, fields = 4)]
    JoinWithKey {
        /// The hash of its token's secret.
        token: TokenHash,
        /// What it says of itself.
        facts: NodeFacts,
        /// Who may take over the group that it founds.
        group: GroupKind,
        /// Its key; whoever proposes this has seen the proof that it has the private one.
        key: NewcomerKey,
    },
    /// As [`IssueToken`](Self::IssueToken), of a token that is good for [`JoinOffice`](Self::JoinOffice) only.
    #[stored(since = 7, fields = 2)]
    IssueOfficeToken {
        /// The hash of its secret.
        hash: TokenHash,
        /// Until when, in milliseconds since 1970.
        expires_ms: u64,
    },
    /// As [`JoinWithKey`](Self::JoinWithKey), of a box office that is confined. Its group is a solo one.
    #[stored(since = 7, fields = 3)]
    JoinOffice {
        /// The hash of its token's secret.
        token: TokenHash,
        /// What it says of itself.
        facts: NodeFacts,
        /// What it is known by from here on.
        keys: OfficeKeys,
    },
    /// Lets a confined box office sign tickets of a venue that is placed elsewhere, and speak of it. Other groups may anyway.
    #[stored(since = 7, fields = 2)]
    Entrust {
        /// The venue's number.
        venue: u32,
        /// The box office's group.
        to: GroupId,
    },
    /// Removes a confined box office that was stolen, and ends the trust in its ticket key.
    #[stored(since = 7, fields = 1)]
    ShutOut {
        /// Its node, which may have been removed before.
        node: NodeId,
    },
}

/// What came of a command that was not refused.
#[derive(Debug, Clone, PartialEq, Stored, Deserialize)]
pub enum Outcome {
    /// It is so.
    #[stored(since = 0)]
    Done,
    /// The node has this number, and a group of the same number.
    #[stored(since = 0)]
    Joined(NodeId),
    /// The venue has this number.
    #[stored(since = 0)]
    Placed(u32),
    /// The venue moves: this is how.
    #[stored(since = 0)]
    Moving(Placement),
    /// The node had this number already: it asked again.
    #[stored(since = 1)]
    JoinedBefore(NodeId),
}

/// Why a command was not carried out. A refusal touches nothing.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize, thiserror::Error)]
pub enum Refusal {
    /// There is a directory already, of another cluster or node. A retry is of no use.
    #[error("the cluster has a first node already; join it with a token")]
    #[stored(since = 0)]
    AlreadyFounded,
    /// No such token was issued. A retry is of no use.
    #[error("no such token was issued; ask for another one with `marquee cluster token`")]
    #[stored(since = 0)]
    UnknownToken,
    /// Its time is over. A retry is of no use.
    #[error("the token has expired; ask for another one with `marquee cluster token`")]
    #[stored(since = 0)]
    TokenExpired,
    /// A node joined with it, and it is not for this one to ask again. A retry is of no use.
    #[error(
        "the token was used; ask for another one with `marquee cluster token`. If it was used by this very node, whose \
         answer was lost, take that out first: `marquee cluster remove NAME`"
    )]
    #[stored(since = 0)]
    TokenUsed,
    /// Another node of the cluster has the name. A retry is of no use.
    #[error("node {node} has the name {name:?} already; choose another node.name")]
    #[stored(since = 0, fields = 2)]
    NameTaken {
        /// Who.
        node: NodeId,
        /// The name.
        name: String,
    },
    /// No such node. A retry is of no use.
    #[error("there is no such node")]
    #[stored(since = 0)]
    UnknownNode,
    /// The node was removed, for ever. A retry is of no use.
    #[error("the node was removed for good; it can only join anew, under another number")]
    #[stored(since = 0)]
    NodeRemoved,
    /// No such group. A retry is of no use.
    #[error("there is no such group")]
    #[stored(since = 0)]
    UnknownGroup,
    /// A group needs replicas on nodes that are there. A retry is of no use.
    #[error("a group needs one to seven replicas, each on another node that was not removed")]
    #[stored(since = 0)]
    UnfitReplicas,
    /// No such venue. A retry is of no use.
    #[error("there is no such venue")]
    #[stored(since = 0)]
    UnknownVenue,
    /// The venue moves already. Useful later.
    #[error("the venue is moving to group {to} already")]
    #[stored(since = 0, fields = 1)]
    AlreadyMoving {
        /// Where to.
        to: GroupId,
    },
    /// The venue is there already. A retry is of no use.
    #[error("the venue is owned by that group already")]
    #[stored(since = 0)]
    AlreadyThere,
    /// The venue does not move, or at another epoch. Look again.
    #[error("the venue does not move to epoch {epoch}")]
    #[stored(since = 0, fields = 1)]
    NotMoving {
        /// Which epoch was named.
        epoch: u64,
    },
    /// The venue's group is one that others take over by themselves. A retry is of no use.
    #[error("the venue's group is shared: another replica takes over by itself")]
    #[stored(since = 0)]
    NotSolo,
    /// A venue is taken over into a shared group, by a replica of its own that is not its home.
    #[error("a venue is taken over by a replica of its group that is not its home, into a shared group")]
    #[stored(since = 0)]
    UnfitSuccessor,
    /// What was sold after an earlier seizure is in conflict still. Useful later.
    #[error("orders of the venue are in conflict still since it was taken over the last time")]
    #[stored(since = 0)]
    InConflict,
    /// The venue is taken over from another copy. Begin again with the next epoch.
    #[error("the venue is taken over from another copy at epoch {epoch}")]
    #[stored(since = 0, fields = 1)]
    OtherBase {
        /// The epoch.
        epoch: u64,
    },
    /// The home of a solo group never changes. A retry is of no use.
    #[error("a solo group has its home on the node that founded it")]
    #[stored(since = 0)]
    HomeStays,
}

impl Refusal {
    /// The stable number.
    #[must_use]
    pub const fn code(&self) -> u16 {
        match self {
            Self::AlreadyFounded => 1,
            Self::UnknownToken => 10,
            Self::TokenExpired => 11,
            Self::TokenUsed => 12,
            Self::NameTaken { .. } => 13,
            Self::UnknownNode => 20,
            Self::NodeRemoved => 21,
            Self::UnknownGroup => 30,
            Self::UnfitReplicas => 31,
            Self::HomeStays => 32,
            Self::UnknownVenue => 40,
            Self::AlreadyMoving { .. } => 41,
            Self::AlreadyThere => 42,
            Self::NotMoving { .. } => 43,
            Self::NotSolo => 44,
            Self::UnfitSuccessor => 45,
            Self::InConflict => 46,
            Self::OtherBase { .. } => 47,
        }
    }
}

/// A record that changed, whole.
#[derive(Debug, Clone, PartialEq, Stored, Deserialize)]
pub enum Change {
    /// A node.
    #[stored(since = 0)]
    Node(Arc<NodeRecord>),
    /// A group.
    #[stored(since = 0)]
    Group(Arc<GroupRecord>),
    /// Where a venue is.
    #[stored(since = 0)]
    Placement(Placement),
    /// Where accounts are.
    #[stored(since = 0)]
    Shards(Arc<ShardMap>),
    /// A confined box office.
    #[stored(since = 7)]
    Office(Arc<Office>),
}
