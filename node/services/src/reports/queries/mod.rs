//! Queries for sales, revenue, attendance and campaigns. A group's leader answers them.

pub mod attendance;
pub mod campaigns;
pub mod dashboard;
pub mod extras;
pub mod revenue;
pub mod sales;
pub mod sales_statistics;
pub mod totals;
