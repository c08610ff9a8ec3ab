//! Tests of restores, rollbacks and takeovers.

pub(crate) mod venue_takeover;
