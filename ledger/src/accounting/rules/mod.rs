//! Writing the accounting journal, closing its periods and issuing documents.

pub(crate) mod documents;
mod donors;
mod invoices;
mod journal;
mod periods;
mod statements;
