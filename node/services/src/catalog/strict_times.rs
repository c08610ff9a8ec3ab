//! Optional checks that catch mistyped dates. The forms always apply them, and the API on request.

use marquee_state::catalog::entity::Schedule;
use marquee_state::catalog::validation::FieldFaults;

const MINUTE_MS: u64 = 60_000;
const SALE_AFTER_START_MAX_MS: u64 = 24 * 60 * MINUTE_MS;

/// Records a start in the past, and a sale that ends more than a day after the start. An edit may keep its
/// `current_start_ms`, which forms show to the minute.
pub fn check(schedule: &Schedule, current_start_ms: Option<u64>, now_ms: u64, faults: &mut FieldFaults) {
    let is_unchanged = current_start_ms.is_some_and(|ms| ms / MINUTE_MS == schedule.starts_at_ms / MINUTE_MS);
    if schedule.starts_at_ms <= now_ms && !is_unchanged {
        faults.add("/starts_at", "must be in the future");
    }
    if schedule.on_sale_until_ms.saturating_sub(schedule.starts_at_ms) > SALE_AFTER_START_MAX_MS {
        faults.add("/on_sale_until", "must be within a day of the start");
    }
}
