//! The recent rate of holds or purchases, from which an unscheduled room derives its admission rate.

use std::collections::VecDeque;
use std::time::Duration;

use parking_lot::Mutex;
use tokio::time::Instant;

/// The period over which the peak is counted.
const WINDOW: Duration = Duration::from_millis(500);
/// How long a time is remembered. This exceeds [`WINDOW`], because holds slow down just before a room starts, and
/// because a busy node completes purchases in large batches.
const RETENTION: Duration = Duration::from_secs(2);

/// The times of this node's holds or purchases, oldest first.
#[derive(Debug, Default)]
pub(super) struct RecentRate(Mutex<VecDeque<Instant>>);

impl RecentRate {
    pub(super) fn record(&self) {
        let mut times = self.0.lock();
        forget_old(&mut times);
        times.push_back(Instant::now());
    }

    /// Returns the rate in the busiest recent window. A rush can overload a node within one window, so fixed intervals
    /// would split its holds and report as little as half of the rate.
    pub(super) fn peak_per_second(&self) -> f64 {
        let mut times = self.0.lock();
        forget_old(&mut times);
        let counts = times
            .iter()
            .enumerate()
            .map(|(first, start)| times.partition_point(|time| *time < *start + WINDOW) - first);
        counts.max().unwrap_or(0) as f64 / WINDOW.as_secs_f64()
    }

    /// Returns the average rate, which batches do not inflate.
    pub(super) fn mean_per_second(&self) -> f64 {
        let mut times = self.0.lock();
        forget_old(&mut times);
        times.len() as f64 / RETENTION.as_secs_f64()
    }
}

fn forget_old(times: &mut VecDeque<Instant>) {
    let now = Instant::now();
    while times.pop_front_if(|time| now - *time >= RETENTION).is_some() {}
}

#[cfg(test)]
mod tests {
    use tokio::time::advance;

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_sudden_rush_has_its_full_rate_whenever_it_begins() {
        for idle_ms in (0..500).step_by(50) {
            let rate = RecentRate::default();
            advance(Duration::from_millis(idle_ms)).await;
            for _hold in 0..250 {
                rate.record();
                advance(Duration::from_millis(2)).await;
            }
            advance(Duration::from_millis(400)).await;
            assert_eq!(rate.peak_per_second().round() as u32, 500, "after {idle_ms} ms");
            advance(RETENTION).await;
            assert_eq!(rate.peak_per_second().round() as u32, 0);
        }
    }
}
