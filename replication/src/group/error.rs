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
        "group {group}: the state has come to entry {applied}, but the log {log}; log.redb and state.redb are not \
         from the same moment; let this node join its cluster anew, or restore a backup if it stands alone"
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
        "the files have group {group} of other nodes ({members}), and this node is {node}; a node keeps its own \
         files, and joins under a new number when it lost them"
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
    #[error("group {group}: the timeouts do not fit together: {reason}")]
    Timeouts {
        /// The affected group.
        group: GroupId,
        /// The constraint that is violated.
        reason: String,
    },
    /// The operation requires another node to be the leader. Nothing was changed.
    #[error("nobody else is home of group {group}; nothing was changed")]
    NotFollowing {
        /// The affected group.
        group: GroupId,
    },
    /// Raft stopped while the group was opening.
    #[error("group {group} stopped while it opened: {reason}")]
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
    #[error("too many commands are waiting; nothing was done, try again in a moment")]
    Overloaded,
    /// This node's clock is not verified. The command was not applied; retry later.
    #[error("it is not sure what time it is; nothing was done")]
    Untimed,
    /// The group is closed or its store has failed. The command was not applied.
    #[error("the group has stopped; nothing was done")]
    Stopped,
    /// The command exceeds the size limit. It was not applied, and retrying will not help.
    #[error("the command has {bytes} bytes and may have {bytes_max}; nothing was done")]
    TooLarge {
        /// The command's size, in bytes.
        bytes: usize,
        /// The size limit, in bytes.
        bytes_max: usize,
    },
    /// The command may be in the log and may still be applied, possibly after a restart. Retry with the same
    /// idempotency key.
    #[error("it is unknown whether the command was carried out; ask again with the same key")]
    OutcomeUnknown,
    /// Another node is the leader, or there is currently no leader. The command was not applied.
    #[error("this node is not the group's home; nothing was done")]
    NotHome {
        /// The leader, if known.
        home: Option<NodeId>,
    },
}
