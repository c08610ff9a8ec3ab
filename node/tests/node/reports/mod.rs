//! Tests of reports and exports.

mod analytics;
mod attendance;
mod campaigns;
mod incomplete_index;
mod sales;
pub(crate) mod seller_export;
