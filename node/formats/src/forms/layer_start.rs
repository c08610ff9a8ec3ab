//! The start of the notional performance for which shared terms are resolved.

/// The start of the notional performance for which a layer is resolved. No tier ends after it.
pub const DISTANT_START_MS: u64 = u64::MAX / 2;
