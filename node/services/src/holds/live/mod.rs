//! Live updates: seat changes for open seat maps, and order changes for buyers waiting on a payment.
//!
//! The commit thread publishes every change ([`LiveUpdates::publish`]). It copies only the changes that someone is
//! watching; for the rest it just reads a counter. One task for orders and one for seats do the fan-out, so
//! neither thousands of browsers nor slow ones delay a sale. A [`StreamPacer`] bounds the node's writes to browsers.
//!
//! Nothing is persisted. After a restart, browsers reconnect and start from a snapshot, and waiting buyers
//! reread their order.

mod change_queue;
mod orders;
mod pacer;
mod seats;
#[cfg(test)]
mod tests;

use std::sync::{Arc, Once};

use marquee_cluster::workers::{Worker, Workers};
use marquee_ledger::change::SeatChange;
use marquee_ledger::{Change, OrderId, PerformanceId};
use marquee_replication::GroupId;
use marquee_state::machine::CommitListener;
pub(crate) use orders::OrderWatch;
use orders::OrderWatchRegistry;
pub use pacer::StreamPacer;
use seats::SeatWatchRegistry;
pub use seats::{SeatEvent, SeatSnapshot, SeatStreamItem, SeatWatch};
use tokio_util::sync::{CancellationToken, DropGuard};

/// The hub for live updates. Its two tasks start with the first watcher, on that watcher's runtime, and stop
/// when it is dropped.
pub struct LiveUpdates {
    orders: Arc<OrderWatchRegistry>,
    seats: Arc<SeatWatchRegistry>,
    /// The dispatchers of orders and of seats.
    workers: [Worker; 2],
    tasks: Once,
    end: DropGuard,
}

impl Default for LiveUpdates {
    fn default() -> Self {
        Self::new(&Workers::default(), None)
    }
}

impl LiveUpdates {
    /// Registers the two dispatchers as workers of `group`, or of the node.
    #[must_use]
    pub fn new(workers: &Workers, group: Option<GroupId>) -> Self {
        Self {
            orders: Arc::new(OrderWatchRegistry::new()),
            seats: Arc::new(SeatWatchRegistry::new()),
            workers: ["live-orders", "live-seats"].map(|name| workers.register(group, name)),
            tasks: Once::new(),
            end: CancellationToken::new().drop_guard(),
        }
    }

    /// Publishes committed changes, in order. Never blocks.
    pub fn publish(&self, changes: &[Change]) {
        self.orders.publish(changes);
        self.seats.publish(changes);
    }

    /// Publishes a change committed on another node. `change` covers all sequence numbers from `first_seq`
    /// on. Never blocks.
    pub(crate) fn publish_seats(&self, first_seq: u64, change: SeatChange) {
        self.seats.publish_range(first_seq, change);
    }

    /// Resets all watchers of a performance, so that they restart from a snapshot.
    pub(crate) fn reset_watchers(&self, performance: PerformanceId) {
        self.seats.reset_watchers(performance);
    }

    /// Returns whether a performance's seats are being watched or were watched recently.
    #[must_use]
    pub fn is_watched(&self, performance: PerformanceId) -> bool {
        self.seats.has_channel(performance)
    }

    /// Watches an order. To miss no change, call this first, then read the order, then wait.
    pub(crate) fn watch_order(&self, order: OrderId) -> OrderWatch {
        self.start_dispatchers();
        self.orders.watch(order)
    }

    /// Watches a performance's seats. Returns `None` if there are already `max` seat watchers.
    pub fn watch_seats(&self, performance: PerformanceId, max: usize) -> Option<SeatWatch> {
        self.start_dispatchers();
        self.seats.watch(performance, max)
    }

    fn start_dispatchers(&self) {
        self.tasks.call_once(|| {
            let [for_orders, for_seats] = self.workers.clone();
            let orders = Arc::clone(&self.orders);
            let seats = Arc::clone(&self.seats);
            let end = || self.end.token().clone();
            tokio::spawn(end().run_until_cancelled_owned(async move {
                let mut has_run = false;
                for_orders.run(|| orders.dispatch(std::mem::replace(&mut has_run, true))).await;
            }));
            tokio::spawn(end().run_until_cancelled_owned(async move {
                let mut has_run = false;
                for_seats.run(|| seats.dispatch(std::mem::replace(&mut has_run, true))).await;
            }));
        });
    }
}

impl CommitListener for LiveUpdates {
    fn ledger_changed(&self, changes: &[Change]) {
        self.publish(changes);
    }
}
