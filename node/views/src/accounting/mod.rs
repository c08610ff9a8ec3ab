//! Receipts, invoices and credit notes, and the selection of a seller's books.

pub mod document_pdf;
pub mod documents;
pub mod params;
