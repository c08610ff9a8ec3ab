//! Sales reports, box office reports and exports.

pub(super) mod analytics;
pub(super) mod csv_exports;
pub(super) mod distributor_report;
mod order_payments;
pub(super) mod order_reader;
pub(super) mod spreadsheet;
pub(super) mod venue_reports;
