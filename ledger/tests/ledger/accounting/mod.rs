//! Tests of accounting and documents.

pub(crate) mod documents;
mod journal;
mod statements;
mod transactions;
