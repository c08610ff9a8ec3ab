//! An HTTP load generator that simulates buyers and measures the results.

pub mod answers;
pub mod audit;
pub mod chart;
pub mod connection;
pub mod crowd;
pub mod customer;
pub mod meter;
pub mod report;
pub mod request;
pub mod session;
