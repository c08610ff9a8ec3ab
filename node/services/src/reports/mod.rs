//! Sales reports, attendance and the records of a seller's export.

pub mod analysis;
pub mod attendance;
mod campaigns;
pub mod extras;
pub mod figures;
pub mod params;
pub mod queries;
pub mod sales_totals;
pub mod scope;
pub mod seller_records;
pub mod view_counts;
