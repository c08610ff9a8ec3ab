//! Checks a guest seller's schedule against the terms of the venue's host.

use marquee_state::catalog::entity::Performance;
use marquee_state::catalog::validation::FieldFaults;
use marquee_state::organizations::ShareTerms;

/// The error message for a guest seller's `shares_hall`, if the host allows no overlaps.
pub const OVERLAP_FAULT: &str = "only the venue's host can allow an overlap";

/// Checks the start and `shares_hall` of a new or changed performance against the host's terms.
pub fn check_start(
    terms: ShareTerms,
    before: Option<&Performance>,
    starts_at_ms: u64,
    shares_hall: bool,
    faults: &mut FieldFaults,
) {
    if shares_hall && !terms.allows_overlap && before.is_none_or(|before| !before.schedule.shares_hall()) {
        faults.add("/shares_hall", OVERLAP_FAULT);
    }
    if terms.has_ended && before.is_some_and(|before| before.schedule.starts_at_ms != starts_at_ms) {
        faults.add("/starts_at", "cannot change, because the host no longer shares the venue");
    }
}
