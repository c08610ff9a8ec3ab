//! Routes for sales reports.

pub mod analytics;
