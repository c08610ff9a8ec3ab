//! Load shedding: which work an overloaded node gives up.
//!
//! [`run_load_monitor`] measures queueing delay and the request backlog, and feeds them to a controller that
//! decides the level. The code that does the work asks [`LoadShedder::is_shedding`].

mod controller;
mod monitor;
pub mod pacing;
pub(crate) mod sales_rush;

use std::sync::Arc;
use std::sync::atomic::{AtomicU8, AtomicU32, AtomicU64, Ordering};
use std::time::Duration;

use parking_lot::Mutex;

pub use self::monitor::run_load_monitor;

/// The purchase limit allows for a slow gateway. On a node that is short of CPU time, more than a quarter of that many
/// purchases add much latency and little throughput.
const DELAYED_LIMIT_DIVISOR: usize = 4;

/// Work that an overloaded node may give up, cheapest loss first. Payments, checkouts of existing holds, scans and
/// consensus have no class, because they are never shed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum WorkClass {
    /// E-mail and search indexing. They slow down, and catch up later.
    Background,
    /// Updates of open seat maps. They are sent less often.
    LiveUpdates,
    /// Searches, reports, exports and pages that are not cached.
    Browsing,
    /// New accounts.
    SignUps,
    /// New holds without a waiting room pass.
    NewHolds,
}

/// The current overload of a node.
#[derive(Debug, Default)]
pub struct LoadShedder {
    /// The number of [`WorkClass`] values, counted from the first, that are being shed.
    shed_classes: AtomicU8,
    /// Open client connections.
    pub connections: Gauge,
    /// Holds and checkouts that this node is handling as a leader.
    pub purchases: Gauge,
    /// Holds that were turned away, and only wait for the check of their idempotency key.
    pub turned_away: Gauge,
    /// 0 means no limit.
    purchases_max: AtomicU32,
    requests: Gauge,
    requests_started: AtomicU64,
    /// Rejected requests, indexed by [`WorkClass`].
    rejected: [AtomicU64; WorkClass::NewHolds as usize + 1],
    latest: Mutex<LoadSample>,
}

/// One measurement of a node's load.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct LoadSample {
    /// How long a runnable task waited for a worker thread.
    pub scheduler_delay: Duration,
    /// How much longer than on a quiet node log entries took to commit, in the slowest group.
    pub commit_delay: Duration,
    /// The number of requests that were in flight or waiting for a worker thread.
    pub backlog: usize,
}

/// Counts live [`GaugeGuard`]s.
#[derive(Debug, Default)]
pub struct Gauge(Arc<()>);

/// Counts toward a [`Gauge`] until it is dropped.
#[derive(Debug)]
#[must_use]
pub struct GaugeGuard {
    _counted: Arc<()>,
}

impl Gauge {
    /// Raises the count by one until the guard is dropped.
    pub fn enter(&self) -> GaugeGuard {
        GaugeGuard { _counted: Arc::clone(&self.0) }
    }

    /// Returns the number of live guards.
    #[must_use]
    pub fn count(&self) -> usize {
        Arc::strong_count(&self.0) - 1
    }
}

impl LoadShedder {
    /// Returns whether the node is shedding work of this class.
    #[must_use]
    pub fn is_shedding(&self, class: WorkClass) -> bool {
        self.shed_classes.load(Ordering::Relaxed) > class as u8
    }

    /// Sheds `class` and all cheaper classes, or nothing.
    pub fn shed_up_to(&self, class: Option<WorkClass>) {
        self.shed_classes.store(class.map_or(0, |class| class as u8 + 1), Ordering::Relaxed);
    }

    /// Sets the number of [`purchases`](Self::purchases) above which new buyers must wait; 0 means no limit.
    pub fn set_purchase_limit(&self, max: u32) {
        self.purchases_max.store(max, Ordering::Relaxed);
    }

    /// Returns whether too many purchases are in flight. Unlike the shedding level, this reacts to a surge at once.
    #[must_use]
    pub fn is_over_purchase_limit(&self) -> bool {
        self.exceeds_purchase_limit(1)
    }

    /// Returns whether another purchase would mostly lengthen the queue of those in flight.
    pub(crate) fn has_enough_purchases(&self) -> bool {
        let is_delayed = self.is_shedding(WorkClass::LiveUpdates);
        self.exceeds_purchase_limit(if is_delayed { DELAYED_LIMIT_DIVISOR } else { 1 })
    }

    fn exceeds_purchase_limit(&self, divisor: usize) -> bool {
        let max = self.purchases_max.load(Ordering::Relaxed) as usize;
        max > 0 && self.purchases.count().saturating_sub(self.turned_away.count()) > max / divisor
    }

    /// Returns the number of classes that are being shed.
    #[must_use]
    pub fn level(&self) -> u8 {
        self.shed_classes.load(Ordering::Relaxed)
    }

    /// Counts an HTTP request as in flight until the guard is dropped.
    pub fn begin_request(&self) -> GaugeGuard {
        self.requests_started.fetch_add(1, Ordering::Relaxed);
        self.requests.enter()
    }

    /// Returns the number of HTTP requests in flight, including those forwarded by other nodes.
    #[must_use]
    pub fn requests_in_flight(&self) -> usize {
        self.requests.count()
    }

    /// Counts a request that was rejected to shed load.
    pub fn record_rejection(&self, class: WorkClass) {
        self.rejected[class as usize].fetch_add(1, Ordering::Relaxed);
    }

    /// Returns the number of rejected requests of a class since startup.
    #[must_use]
    pub fn rejections(&self, class: WorkClass) -> u64 {
        self.rejected[class as usize].load(Ordering::Relaxed)
    }

    /// Returns the most recent measurement.
    #[must_use]
    pub fn latest_sample(&self) -> LoadSample {
        *self.latest.lock()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_delayed_node_has_enough_purchases_below_its_limit() {
        let delayed = Some(WorkClass::LiveUpdates);
        for (limit, shed, in_flight, expected) in [
            (100, Some(WorkClass::Background), 100, false),
            (100, None, 101, true),
            (100, delayed, 25, false),
            (100, delayed, 26, true),
            (0, delayed, 26, false),
        ] {
            let load = LoadShedder::default();
            load.set_purchase_limit(limit);
            load.shed_up_to(shed);
            let _purchases: Vec<_> = (0..in_flight).map(|_purchase| load.purchases.enter()).collect();
            assert_eq!(load.has_enough_purchases(), expected, "{in_flight} of {limit}, shedding {shed:?}");
        }
    }
}
