//! Accounting: the journal, balances, statements and documents.

pub(super) mod account_mapping;
pub(super) mod accounting;
pub(super) mod accounting_balances;
pub(super) mod balances;
pub(super) mod daily_summary;
pub(super) mod documents;
pub(super) mod donations;
pub(super) mod journal_export;
pub(super) mod statements;
pub(super) mod ticket_revenue;
