//! The queries of this feature, which a group's leader answers.

pub mod book_sums;
pub mod books;
pub mod invoices;
pub mod journal;
pub mod journal_items;
pub mod statements;
