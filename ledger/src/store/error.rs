//! Fatal errors: storage failures and corrupt or inconsistent records.

/// A fatal storage error. The state can no longer be trusted, so the node stops. Rejected commands never use
/// this type.
#[derive(Debug, thiserror::Error)]
pub enum FatalError {
    /// A table could not be read or written.
    #[error("the storage failed")]
    Storage(#[from] redb::StorageError),
    /// A table could not be opened.
    #[error("a table could not be opened")]
    Table(#[from] redb::TableError),
    /// A transaction could not be started.
    #[error("a transaction could not be begun")]
    Transaction(#[from] redb::TransactionError),
    /// A record is corrupt.
    #[error("a record is damaged: {what}")]
    Damaged {
        /// Description of the corruption.
        what: String,
    },
    /// Intact records contradict each other, or a log entry was applied out of order.
    #[error("the records contradict each other: {what}")]
    Contradiction {
        /// Description of the inconsistency.
        what: String,
    },
}

impl FatalError {
    pub(crate) fn damaged(what: impl Into<String>) -> Self {
        Self::Damaged { what: what.into() }
    }

    pub(crate) fn contradiction(what: impl Into<String>) -> Self {
        Self::Contradiction { what: what.into() }
    }
}
