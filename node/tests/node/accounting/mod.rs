//! Tests of accounting and documents.

mod daily_summary;
pub(crate) mod documents;
pub(crate) mod donations;
mod invoices;
mod journal;
