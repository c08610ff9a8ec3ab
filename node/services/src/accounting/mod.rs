//! A seller's books, statements and documents, and the daily summary for accounting programs.

pub mod balances;
pub mod books;
pub mod daily_summary;
pub mod document_use_cases;
pub(crate) mod documents;
pub(crate) mod donors;
pub mod items;
pub mod queries;
pub mod settlement;
pub mod statements;
pub mod waiting_invoices;
