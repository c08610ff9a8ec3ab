//! What is live: seats for those who look at a map, orders for those who wait for their payment.
//!
//! The thread that commits tells of every change ([`Live::publish`]) and pays for those that somebody wants to hear of:
//! a look at a counter for all others. What it leaves, a task each for orders and seats picks up, so that neither the
//! fan-out to thousands of browsers nor their slowness is ever felt by a sale.
//!
//! Nothing here is kept: after a restart browsers come back and begin with a snapshot, and who waits for an order reads
//! it.

mod door;
mod orders;
mod seats;
#[cfg(test)]
mod tests;

use std::sync::{Arc, Once};

use marquee_cluster::workers::{Worker, Workers};
use marquee_ledger::change::SeatChange;
use marquee_ledger::{Change, OrderId, PerformanceId};
use marquee_replication::GroupId;
use marquee_state::machine::Listener;
pub use orders::OrderWatch;
use orders::Orders;
use seats::Seats;
pub use seats::{Base, News, SeatEvent, SeatWatch};
use tokio_util::sync::{CancellationToken, DropGuard};

/// What is live. Its two tasks begin with the first who watches, on the runtime that they are on, and end with it.
pub struct Live {
    orders: Arc<Orders>,
    seats: Arc<Seats>,
    /// The dispatchers of orders and of seats.
    workers: [Worker; 2],
    tasks: Once,
    end: DropGuard,
}

impl Default for Live {
    fn default() -> Self {
        Self::new(&Workers::default(), None)
    }
}

impl Live {
    /// Registers the two dispatchers as workers of `group`, or of the node.
    #[must_use]
    pub fn new(workers: &Workers, group: Option<GroupId>) -> Self {
        Self {
            orders: Arc::new(Orders::new()),
            seats: Arc::new(Seats::new()),
            workers: ["live-orders", "live-seats"].map(|name| workers.register(group, name)),
            tasks: Once::new(),
            end: CancellationToken::new().drop_guard(),
        }
    }

    /// Tells what was committed, in order. Never waits.
    pub fn publish(&self, changes: &[Change]) {
        self.orders.publish(changes);
        self.seats.publish(changes);
    }

    /// Tells what was committed elsewhere: `change` has everything from `first_seq` on. Never waits.
    pub fn publish_seats(&self, first_seq: u64, change: SeatChange) {
        self.seats.publish_from(first_seq, change);
    }

    /// Lets everybody who watches a performance begin anew.
    pub fn begin_anew(&self, performance: PerformanceId) {
        self.seats.begin_anew(performance);
    }

    /// Whether somebody watches a performance's seats, or did a moment ago.
    #[must_use]
    pub fn is_watched(&self, performance: PerformanceId) -> bool {
        self.seats.has_channel(performance)
    }

    /// Watches an order. Watch first, then read the order, then wait: so no change is missed.
    pub fn watch_order(&self, order: OrderId) -> OrderWatch {
        self.begin();
        self.orders.watch(order)
    }

    /// Watches the seats of a performance. None if `max` watch seats already.
    pub fn watch_seats(&self, performance: PerformanceId, max: usize) -> Option<SeatWatch> {
        self.begin();
        self.seats.watch(performance, max)
    }

    fn begin(&self) {
        self.tasks.call_once(|| {
            let [for_orders, for_seats] = self.workers.clone();
            let (orders, seats) = (Arc::clone(&self.orders), Arc::clone(&self.seats));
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

impl Listener for Live {
    fn ledger_changed(&self, changes: &[Change]) {
        self.publish(changes);
    }
}
