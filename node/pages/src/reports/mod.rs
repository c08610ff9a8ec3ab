//! Sales reports, order exports and the export of all of a seller's data.

pub(crate) mod analytics;
pub(crate) mod csv_exports;
mod order_payments;
mod order_reader;
pub mod seller_export;
