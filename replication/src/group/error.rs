//! Errors opening a group or proposing a command.

use crate::identity::{GroupId, NodeId};
use crate::store::StoreError;

/// An error opening a group.
#[derive(Debug, thiserror::Error)]
pub enum GroupError {
    /// The store is closed, failed or corrupt, or the state machine cannot be opened.
    #[error("group {group} cannot be opened: {source}")]
    Store {
        /// The affected group.
        group: GroupId,
        /// The underlying store error.
        source: StoreError,
    },
    /// The log file and the state file do not match.
    #[error(
        "group {group}: the state is at entry {applied}, but the log {log}; log.redb and state.redb are \
         from different points in time; join this node to its cluster again, or restore a backup if it is \
         a standalone node"
    )]
    FilesDisagree {
        /// The affected group.
        group: GroupId,
        /// The index of the last applied entry.
        applied: u64,
        /// A description of the log's extent.
        log: String,
    },
    /// The files belong to another node.
    #[error(
        "the stored group {group} belongs to other nodes ({members}), but this node is {node}; a node \
         must use its own data files, and must rejoin under a new node id if they are lost"
    )]
    NotMember {
        /// The affected group.
        group: GroupId,
        /// This node's id.
        node: NodeId,
        /// The group's members.
        members: String,
    },
    /// The configured timeouts are inconsistent.
    #[error("group {group}: inconsistent timeouts: {reason}")]
    Timeouts {
        /// The affected group.
        group: GroupId,
        /// The constraint that is violated.
        reason: String,
    },
    /// The operation requires another node to be the leader. Nothing was changed.
    #[error("no other node is the leader of group {group}; nothing was changed")]
    NotFollowing {
        /// The affected group.
        group: GroupId,
    },
    /// Raft stopped while the group was opening.
    #[error("group {group} stopped while opening: {reason}")]
    Stopped {
        /// The affected group.
        group: GroupId,
        /// The reason it stopped.
        reason: String,
    },
}

/// An error proposing a command. Only after [`OutcomeUnknown`](Self::OutcomeUnknown) may the command have
/// been applied, or be applied later.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ProposeError {
    /// The command queue is full. The command was not applied; retry later.
    #[error("too many commands are queued; nothing was done, try again in a moment")]
    Overloaded,
    /// This node's clock is not verified. The command was not applied; retry later.
    #[error("this node's clock is not verified; nothing was done")]
    Untimed,
    /// The group is closed or its store has failed. The command was not applied.
    #[error("the group has stopped; nothing was done")]
    Stopped,
    /// The command exceeds the size limit. It was not applied, and retrying will not help.
    #[error("the command is {bytes} bytes long, but the limit is {bytes_max}; nothing was done")]
    TooLarge {
        /// The command's size, in bytes.
        bytes: usize,
        /// The size limit, in bytes.
        bytes_max: usize,
    },
    /// The command may be in the log and may still be applied, possibly after a restart. Retry with the same
    /// idempotency key.
    #[error("the outcome of the command is unknown; retry with the same idempotency key")]
    OutcomeUnknown,
    /// Another node is the leader, or there is currently no leader. The command was not applied.
    #[error("this node is not the group's leader; nothing was done")]
    NotHome {
        /// The leader, if known.
        home: Option<NodeId>,
    },
}
