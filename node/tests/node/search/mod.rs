//! Tests of search.

mod demo;
mod locations;
pub(crate) mod queries;
