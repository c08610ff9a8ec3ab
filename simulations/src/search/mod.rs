//! Benchmarks search on a large synthetic catalog: build time, index size and query latency, compared with
//! Postgres full-text search on the same documents.
//!
//! [`catalog`] generates venues, events and performances from a seed, and can be reused wherever a large
//! catalog is needed. [`queries`] generates typical visitor queries. [`measure`] runs them against the
//! index, [`postgres`] against a database server that it starts, and [`over_http`] against a full node.
//! [`report`] compares the index with Postgres.

pub mod catalog;
pub mod measure;
pub mod over_http;
pub mod postgres;
pub mod queries;
pub mod report;
mod words;
