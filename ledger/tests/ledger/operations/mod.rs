//! Tests of venue moves.

pub(crate) mod migration_coordinator;
mod move_decisions;
mod untrusted_handover;
mod venue_migration;
