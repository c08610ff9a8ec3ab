//! The ticket scanner, and the scans of a postponed performance.

pub(crate) mod earlier_scans;
pub(crate) mod scanner;
