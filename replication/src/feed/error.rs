//! Errors of the feed store.

use super::record::CorruptRecord;
use crate::store::StoreError;

/// An error using the feed's file. No data is lost, because the rest of the cluster has a copy.
#[derive(Debug, thiserror::Error)]
pub enum FeedStoreError {
    /// The file cannot be opened or created.
    #[error(transparent)]
    Open(#[from] StoreError),
    /// A database operation failed.
    #[error("database error in feed.redb: {0}")]
    Database(Box<redb::Error>),
    /// A record is corrupt.
    #[error("feed.redb is damaged")]
    Damaged,
    /// The store was closed.
    #[error("the feed store is closed")]
    Closed,
}

impl From<CorruptRecord> for FeedStoreError {
    fn from(_damaged: CorruptRecord) -> Self {
        Self::Damaged
    }
}

impl FeedStoreError {
    pub(super) fn from_database_error(error: impl Into<redb::Error>) -> Self {
        Self::Database(Box::new(error.into()))
    }
}

macro_rules! from_database {
    ($($error:ty),*) => {
        $(impl From<$error> for FeedStoreError {
            fn from(error: $error) -> Self {
                Self::from_database_error(error)
            }
        })*
    };
}

from_database!(
    redb::StorageError,
    redb::TableError,
    redb::TransactionError,
    redb::CommitError,
    redb::DatabaseError,
    redb::SetDurabilityError
);
