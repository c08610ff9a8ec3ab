//! Queries for the accounting journal, its sums, invoices and statements. A group's leader answers them.

pub mod book_sums;
pub mod books;
pub mod invoices;
pub mod journal;
pub mod journal_items;
pub mod statements;
