//! The end of a performance, as exports and pages show it.

use marquee_state::catalog::entity::{Event, Performance};

/// Returns the end of a performance in Unix milliseconds, or `None` if it has no duration.
///
/// A performance keeps its stored end if a new duration of its event would make it overlap another. Performances
/// from before feature level 2 store no end, so theirs follows from the event's duration.
#[must_use]
pub fn performance_end_ms(event: &Event, performance: &Performance) -> Option<u64> {
    let schedule = &performance.schedule;
    if schedule.occupancy.is_some() {
        return schedule.known_end_ms();
    }
    event.facts.duration_min.map(|minutes| schedule.starts_at_ms + u64::from(minutes) * 60_000)
}
