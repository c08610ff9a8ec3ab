//! The recent rate of holds, at which an unscheduled room starts to admit visitors.

use std::collections::VecDeque;
use std::time::Duration;

use parking_lot::Mutex;
use tokio::time::Instant;

/// The period over which holds are counted.
const WINDOW: Duration = Duration::from_millis(500);
/// How long a hold is remembered. This exceeds [`WINDOW`], because holds slow down just before a room starts.
const RETENTION: Duration = Duration::from_secs(1);

/// The times of the holds that this node has placed, oldest first.
#[derive(Debug, Default)]
pub(super) struct HoldRate(Mutex<VecDeque<Instant>>);

impl HoldRate {
    pub(super) fn record(&self) {
        let mut times = self.0.lock();
        forget_old(&mut times);
        times.push_back(Instant::now());
    }

    /// Returns the rate in the busiest recent window. A rush can overload a node within one window, so fixed intervals
    /// would split its holds and report as little as half of the rate.
    pub(super) fn per_second(&self) -> f64 {
        let mut times = self.0.lock();
        forget_old(&mut times);
        let counts = times
            .iter()
            .enumerate()
            .map(|(first, start)| times.partition_point(|time| *time < *start + WINDOW) - first);
        counts.max().unwrap_or(0) as f64 / WINDOW.as_secs_f64()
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
            let rate = HoldRate::default();
            advance(Duration::from_millis(idle_ms)).await;
            for _hold in 0..250 {
                rate.record();
                advance(Duration::from_millis(2)).await;
            }
            advance(Duration::from_millis(400)).await;
            assert_eq!(rate.per_second().round() as u32, 500, "after {idle_ms} ms");
            advance(RETENTION).await;
            assert_eq!(rate.per_second().round() as u32, 0);
        }
    }
}
