//! Integration tests for the public API: queries, index maintenance and relevance.

#![allow(clippy::unwrap_used, reason = "a test that cannot go on says so by a panic")]

mod any_text;
mod asking;
mod catalog;
mod keeping;
mod places;
mod relevance;
