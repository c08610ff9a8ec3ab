//! Detects a rush of sales, so that background work can yield before the node is overloaded.

use std::num::NonZeroUsize;
use std::time::Duration;

use parking_lot::Mutex;
use tokio::time::Instant;

/// The period over which orders are counted.
const WINDOW: Duration = Duration::from_millis(250);
/// The number of orders per core within a [`WINDOW`] that counts as a rush: 100 per second.
const RUSH_ORDERS_PER_CORE: usize = 25;
/// How long a rush lasts after the last order that exceeded the rate.
const COOLDOWN: Duration = Duration::from_secs(1);

/// Measures the rate of orders in the groups that this node leads.
#[derive(Debug)]
pub struct RushDetector {
    rush_orders: usize,
    window: Mutex<Window>,
}

#[derive(Debug, Default)]
struct Window {
    ends_at: Option<Instant>,
    orders: usize,
    rush_until: Option<Instant>,
}

impl Default for RushDetector {
    fn default() -> Self {
        let cores = std::thread::available_parallelism().map_or(1, NonZeroUsize::get);
        Self { rush_orders: cores * RUSH_ORDERS_PER_CORE, window: Mutex::default() }
    }
}

impl RushDetector {
    /// Counts a booked order.
    pub fn record_order(&self, now: Instant) {
        let mut window = self.window.lock();
        if window.ends_at.is_none_or(|end| now >= end) {
            window.ends_at = Some(now + WINDOW);
            window.orders = 0;
        }
        window.orders += 1;
        if window.orders >= self.rush_orders {
            window.rush_until = Some(now + COOLDOWN);
        }
    }

    /// Returns whether orders arrived at the rate of a rush within the last second.
    #[must_use]
    pub fn is_rush(&self, now: Instant) -> bool {
        self.window.lock().rush_until.is_some_and(|until| now < until)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_burst_is_a_rush_until_the_cooldown_ends_and_steady_sales_are_not() {
        let detector = RushDetector { rush_orders: 3, window: Mutex::default() };
        let start = Instant::now();
        for nth in 0..10 {
            detector.record_order(start + WINDOW * nth);
        }
        let now = start + WINDOW * 9;
        detector.record_order(now);
        assert!(!detector.is_rush(now));
        detector.record_order(now);
        assert!(detector.is_rush(now + COOLDOWN / 2));
        assert!(!detector.is_rush(now + COOLDOWN));
    }
}
