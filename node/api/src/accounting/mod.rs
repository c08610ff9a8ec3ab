//! Routes for the accounting journal, balances, statements and documents.

pub(crate) mod balances;
pub(crate) mod daily_summary;
pub mod documents;
pub(crate) mod items;
pub mod journal;
pub(crate) mod statements;
