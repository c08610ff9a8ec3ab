//! Accounting: the journal, balances, statements and documents.

pub(crate) mod account_mapping;
pub(crate) mod accounting_balances;
pub(crate) mod daily_summary;
pub(crate) mod documents;
pub(crate) mod donations;
pub(crate) mod journal_export;
pub(crate) mod order_documents;
pub(crate) mod settlement_report;
pub(crate) mod statements;
pub(crate) mod ticket_revenue;
