//! Sales reports, box office reports and exports.

pub(crate) mod analytics;
pub(crate) mod csv_exports;
mod order_payments;
mod order_reader;
pub mod seller_export;
