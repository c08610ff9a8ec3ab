//! An HTTP load generator that simulates buyers and measures the results.

pub mod audit;
pub mod chart;
pub mod connection;
pub mod customer;
pub mod generator;
pub mod meter;
pub mod report;
pub mod request;
pub mod responses;
pub mod session;
