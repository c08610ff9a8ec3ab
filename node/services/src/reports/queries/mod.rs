//! The queries of this feature, which a group's leader answers.

pub mod attendance;
pub mod campaigns;
pub mod dashboard;
pub mod extras;
pub mod revenue;
pub mod sales;
pub mod sales_statistics;
pub mod totals;
