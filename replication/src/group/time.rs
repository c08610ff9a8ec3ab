//! A group's monotonic time.
//!
//! Group time never decreases. While the wall clock is behind it, group time would stall and nothing would
//! expire. It therefore advances on its own, slightly slower than real time, until the clock catches up.

use std::time::Duration;

use parking_lot::Mutex;
use tokio::time::Instant;

/// The largest lag of the wall clock behind the group's last timestamp, in milliseconds, for which timestamps
/// simply stall until the clock catches up. With a larger lag, they advance without the clock.
const CLOCK_LAG_MS_MAX: u64 = 5_000;

/// The source of a group's timestamps. While the wall clock is far behind, it holds the timestamp and the
/// monotonic instant from which elapsed time is counted.
#[derive(Debug, Default)]
pub(super) struct GroupTime(Mutex<Option<(u64, Instant)>>);

impl GroupTime {
    /// Returns the next timestamp, given the wall clock and the latest timestamp in the state.
    pub(super) fn now_ms(&self, clock_ms: u64, state_ms: u64) -> u64 {
        let mut by_itself = self.0.lock();
        if clock_ms.saturating_add(CLOCK_LAG_MS_MAX) >= state_ms {
            *by_itself = None;
            return clock_ms.max(state_ms);
        }
        let (from_ms, since) = *by_itself.get_or_insert_with(|| (state_ms, Instant::now()));
        let passed: Duration = since.elapsed() / 8 * 7;
        from_ms.saturating_add(u64::try_from(passed.as_millis()).unwrap_or(u64::MAX)).max(state_ms)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn group_time_advances_while_the_clock_is_behind() {
        let time = GroupTime::default();
        assert_eq!(time.now_ms(100_000, 90_000), 100_000);
        assert_eq!(
            time.now_ms(100_000, 104_000),
            104_000,
            "time stalls while the clock is only slightly behind"
        );
        assert_eq!(time.now_ms(100_000, 900_000), 900_000);
        tokio::time::advance(Duration::from_secs(80)).await;
        assert_eq!(time.now_ms(180_000, 900_000), 970_000);
        assert_eq!(time.now_ms(180_000, 975_000), 975_000, "another leader stamped a later time");
        assert_eq!(time.now_ms(976_000, 975_000), 976_000);
        assert_eq!(
            time.now_ms(100_000, 976_000),
            976_000,
            "time starts advancing from the state's time again"
        );
    }
}
