//! The accounting journal, documents and sales totals.

mod accounting;
mod campaigns;
pub(super) mod documents;
mod invoices;
mod periods;
mod sales_totals;
mod statements;
