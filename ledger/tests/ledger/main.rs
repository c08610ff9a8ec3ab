//! The ledger's integration tests, built as one binary.
//!
//! - [`fixture`] is the shared fixture: an in-memory ledger that can audit itself.
//! - [`transcripts`] specify the rules as scripts of commands and expected output, with an audit after every
//!   command.
//! - [`properties`] compares the ledger with a reference model, the [`reference_model`], on random command sequences.
//! - [`mixed_features`] mixes all sales channels, scans, refunds and disputes, and compares the books with a model of
//!   the outside world.
//! - [`models`] checks the migration and allotment protocols exhaustively.
//! - [`store`] covers retries, replicated limits and the audit's detection of corruption.
//!
//! Every other module tests the feature that it is named after.

#![allow(clippy::unwrap_used, reason = "tests may panic")]

mod accounting;
mod box_office;
mod catalog;
mod checkout;
mod customers;
mod exchanges;
mod fixture;
mod gift_cards;
mod holds;
mod imports;
mod mixed_features;
mod models;
mod operations;
mod orders;
mod organizations;
mod packages;
mod payments;
mod pricing;
mod privacy;
mod properties;
mod recovery;
mod reference_model;
mod store;
mod transcripts;
mod waiting_room;
mod waitlist;
