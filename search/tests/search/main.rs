//! Integration tests for the public API: queries, index maintenance and relevance.

#![allow(clippy::unwrap_used, reason = "tests fail by panicking")]

mod any_text;
mod asking;
mod catalog;
mod keeping;
mod places;
mod relevance;
