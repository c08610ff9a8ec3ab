//! The ledger's integration tests, built as one binary.
//!
//! - [`fixture`] is the shared fixture: an in-memory ledger that can audit itself.
//! - [`transcripts`] specify the rules as scripts of commands and expected output, with an audit after every
//!   command.
//! - [`properties`] compares the ledger with a reference model, the [`reference_model`], on random command sequences.
//! - [`mixed_features`] mixes all sales channels, scans, refunds and disputes, and compares the books with a model of
//!   the outside world.
//! - [`idempotency`], [`limits`], [`hall_overlaps`] and [`occupancy_rules`] cover retries, replicated limits, hall overlaps
//!   and the rules tied to hall occupancy.
//! - [`order_lines`] has worked examples of the price calculation, and follows the lines through an order's life.
//! - [`venue_migration`] migrates a venue between ledgers using a test coordinator, the [`migration_coordinator`].
//! - [`models`] checks the migration and allotment protocols exhaustively.
//! - [`tampering`] verifies that the audit detects corruption.

#![allow(clippy::unwrap_used, reason = "tests may panic")]

mod accounting;
mod bank_transfers;
mod baskets;
mod booking_numbers;
mod buyer_corrections;
mod caches;
mod capacity;
mod category_renumbering;
mod commerce;
mod comps;
mod customers;
mod documents;
mod erasure;
mod exchanges;
mod fixture;
mod gateway_calls;
mod gateway_updates;
mod gift_card_products;
mod gift_cards;
mod guest_list;
mod hall_overlaps;
mod hold_previews;
mod hold_resizing;
mod idempotency;
mod imported_orders;
mod limits;
mod member_creators;
mod migration_coordinator;
mod mixed_features;
mod models;
mod move_decisions;
mod occupancy_rules;
mod office;
mod on_sales;
mod order_lines;
mod order_recovery;
mod packages;
mod people;
mod phone_orders;
mod promo_codes;
mod properties;
mod reference_model;
mod rollbacks;
mod statements;
mod takeover;
mod tampering;
mod transcripts;
mod two_histories;
mod untrusted_handover;
mod venue_migration;
mod waiting_rooms;
mod waitlists;
