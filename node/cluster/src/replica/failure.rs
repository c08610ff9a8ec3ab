//! Errors of commands and reads.

use marquee_ledger::FatalError;
use marquee_replication::{GroupId, Level, NodeId, ProposeError, StoreError};
use marquee_state::machine::Answer;

/// The reason a command or a read has no result.
#[derive(Debug, thiserror::Error)]
pub enum Failure {
    /// The command queue is full. The command had no effect.
    #[error("too many commands are queued for the log")]
    Overloaded,
    /// The node's clock may be wrong. The command had no effect.
    #[error(
        "the system time is unconfirmed; if this machine's clock is correct, run `marquee clock \
         confirm`"
    )]
    Untimed,
    /// The node is shutting down. The command had no effect.
    #[error("the node is stopping")]
    Stopping,
    /// This node is not the leader, or no leader is reachable. The command had no effect.
    #[error("the leader of group {group} is on another node or temporarily unavailable")]
    NotHome {
        /// The group.
        group: GroupId,
        /// The current leader, if known.
        home: Option<NodeId>,
    },
    /// The venue or account shard is moving or belongs to another group. The command had no effect and can be retried.
    #[error("the venue is moving or has moved away from group {group}")]
    Moved {
        /// The group that received the request.
        group: GroupId,
    },
    /// The command may have been applied. Retry it with the same idempotency key, or check the state.
    #[error("the outcome of the command is unknown")]
    OutcomeUnknown,
    /// The idempotency key was used for another request. The command had no effect.
    #[error("the idempotency key was used for another request")]
    KeyReused,
    /// The command needs a feature level that the group has not reached or this version does not support. It
    /// had no effect.
    ///
    /// Peers recognize this error by its exact text, so the message must not change.
    #[error(
        "group {group} goes by the rules of level {level} until all nodes of the cluster are updated, and this takes a \
         later one"
    )]
    TooNew {
        /// The group that received the request.
        group: GroupId,
        /// The group's feature level.
        level: Level,
    },
    /// This node is a confined box office, and its peers reject this request from it. The command had no
    /// effect.
    ///
    /// Peers recognize this error by its exact text, so the message must not change.
    #[error("this node is a box office that is confined to its venues; ask another node")]
    Confined,
    /// The command exceeds the maximum size of a log entry. It had no effect.
    #[error("the command is too large for the log")]
    TooLarge,
    /// The storage failed or is inconsistent.
    #[error("storage failure")]
    Broken(#[from] FatalError),
    /// A read snapshot could not be opened.
    #[error("cannot open a storage snapshot")]
    Store(#[from] StoreError),
}

/// Converts a response that did not come from the addressed state part into a failure.
pub(super) fn unexpected_answer(answer: &Answer, group: GroupId) -> Failure {
    match answer {
        Answer::KeyReused => Failure::KeyReused,
        Answer::Elsewhere => Failure::NotHome { group, home: None },
        Answer::Ledger(_)
        | Answer::Catalog(_)
        | Answer::Accounts(_)
        | Answer::Audit(_)
        | Answer::Directory(_)
        | Answer::Reviews(_)
        | Answer::Messages(_)
        | Answer::Organizations(_)
        | Answer::Shards(_)
        | Answer::Support(_)
        | Answer::Wallets(_)
        | Answer::Webhooks(_)
        | Answer::Unreadable => Failure::Broken(FatalError::Contradiction {
            what: format!("unexpected response type: {answer:?}"),
        }),
    }
}

/// Converts a proposal error into a failure.
pub(super) fn from_propose_error(group: GroupId, error: ProposeError) -> Failure {
    match error {
        ProposeError::Overloaded => Failure::Overloaded,
        ProposeError::Untimed => Failure::Untimed,
        ProposeError::Stopped => Failure::Stopping,
        ProposeError::NotHome { home } => Failure::NotHome { group, home },
        ProposeError::OutcomeUnknown => Failure::OutcomeUnknown,
        ProposeError::TooLarge { .. } => Failure::TooLarge,
    }
}
