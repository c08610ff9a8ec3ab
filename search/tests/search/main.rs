//! Integration tests for the public API: queries, index maintenance and relevance.

#![allow(clippy::unwrap_used, reason = "tests fail by panicking")]

mod any_text;
mod catalog;
mod conditions;
mod everyday_queries;
mod own_catalogs;
mod persistence;
mod places;
mod queries;
mod relevance;
