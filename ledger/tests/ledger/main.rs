//! The ledger's integration tests, built as one binary.
//!
//! - [`stage`] is the shared fixture: an in-memory ledger that can audit itself.
//! - [`transcripts`] specify the rules as scripts of commands and expected output, with an audit after every
//!   command.
//! - [`properties`] compares the ledger with a reference model, the [`auditor`], on random command sequences.
//! - [`idempotency`], [`limits`], [`halls`] and [`fairness`] cover retries, replicated limits, hall overlaps
//!   and the rules tied to hall occupancy.
//! - [`moving`] migrates a venue between ledgers using a test coordinator, the [`mover`].
//! - [`models`] checks the migration and allotment protocols exhaustively.
//! - [`tampering`] verifies that the audit detects corruption.

#![allow(clippy::unwrap_used, reason = "tests may panic")]

mod at_gateway;
mod auditor;
mod booking_numbers;
mod calls;
mod fairness;
mod halls;
mod idempotency;
mod kinds;
mod limits;
mod memory;
mod models;
mod mover;
mod moving;
mod office;
mod properties;
mod restoring;
mod stage;
mod tampering;
mod transcripts;
mod yielding;
