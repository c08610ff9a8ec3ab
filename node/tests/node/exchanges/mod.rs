//! Tests of exchanges.

mod api;
mod pages;
