//! Wakes requests that are waiting for an order to change.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use marquee_ledger::{Change, OrderId};
use parking_lot::Mutex;
use tokio::sync::oneshot;

use super::change_queue::ChangeQueue;

/// The maximum number of queued order changes. On overflow, all watchers are woken.
const MAX_QUEUED_CHANGES: usize = 65_536;

/// The registry of order watchers.
pub(super) struct OrderWatchRegistry {
    door: ChangeQueue<QueuedOrderChange>,
    watches: Mutex<WatcherTable>,
    // The number of watchers. While it is 0, the commit thread reads nothing else.
    count: AtomicUsize,
}

enum QueuedOrderChange {
    Changed(OrderId),
    /// The venue is no longer sold by this group.
    Departed(u32),
}

#[derive(Default)]
struct WatcherTable {
    by_order: BTreeMap<(OrderId, u64), oneshot::Sender<()>>,
    last: u64,
}

/// Waits for the next change of an order.
pub(crate) struct OrderWatch {
    orders: Arc<OrderWatchRegistry>,
    key: (OrderId, u64),
    notified: oneshot::Receiver<()>,
}

impl OrderWatchRegistry {
    pub(super) fn new() -> Self {
        Self {
            door: ChangeQueue::new(MAX_QUEUED_CHANGES),
            watches: Mutex::default(),
            count: AtomicUsize::new(0),
        }
    }

    pub(super) fn publish(&self, changes: &[Change]) {
        // A watcher increments `count` before it reads the order. So either this check sees the watcher, or
        // the watcher's read includes the commit being published.
        if self.count.load(Ordering::SeqCst) == 0 {
            return;
        }
        self.door.push_all(changes.iter().filter_map(|change| match change {
            Change::Order { order, .. } => Some((QueuedOrderChange::Changed(*order), 1)),
            Change::Venue { venue, standing } if !standing.is_selling() => {
                Some((QueuedOrderChange::Departed(*venue), 1))
            }
            Change::Seats(_)
            | Change::Performance(_)
            | Change::Task { .. }
            | Change::NextExpiry(_)
            | Change::Venue { .. } => None,
        }));
    }

    /// Wakes watchers as changes arrive. Never returns.
    pub(super) async fn dispatch(&self, is_restart: bool) {
        if is_restart {
            // The crashed dispatcher may have dropped changes.
            self.door.mark_lost();
        }
        let wake = |(_key, watch): ((OrderId, u64), oneshot::Sender<()>)| {
            self.count.fetch_sub(1, Ordering::SeqCst);
            // The watcher may already be gone.
            _ = watch.send(());
        };
        loop {
            let taken = self.door.take().await;
            let mut watches = self.watches.lock();
            if taken.lost {
                std::mem::take(&mut watches.by_order).into_iter().for_each(wake);
                continue;
            }
            for left in taken.news {
                match left {
                    QueuedOrderChange::Changed(order) => {
                        let watching = (order, 0)..=(order, u64::MAX);
                        watches.by_order.extract_if(watching, |_key, _watch| true).for_each(wake);
                    }
                    QueuedOrderChange::Departed(venue) => {
                        watches
                            .by_order
                            .extract_if(.., |key, _watch| key.0.partition() == venue)
                            .for_each(wake);
                    }
                }
            }
        }
    }

    pub(super) fn watch(self: &Arc<Self>, order: OrderId) -> OrderWatch {
        let (notify, notified) = oneshot::channel();
        let mut watches = self.watches.lock();
        watches.last += 1;
        let key = (order, watches.last);
        watches.by_order.insert(key, notify);
        self.count.fetch_add(1, Ordering::SeqCst);
        drop(watches);
        OrderWatch { orders: Arc::clone(self), key, notified }
    }

    #[cfg(test)]
    pub(super) fn watcher_count(&self) -> usize {
        assert_eq!(self.watches.lock().by_order.len(), self.count.load(Ordering::SeqCst));
        self.count.load(Ordering::SeqCst)
    }
}

impl OrderWatch {
    /// Resolves once a change has been committed since the watch began. It may also resolve without one, if
    /// the queue overflowed or the venue moved to another group, so always reread the order.
    pub(crate) async fn changed(mut self) {
        // The sender is dropped only with the whole registry, and then there is nothing to wait for.
        _ = (&mut self.notified).await;
    }
}

impl Drop for OrderWatch {
    fn drop(&mut self) {
        // The dispatcher removes a watch before it wakes the watcher.
        if self.notified.is_terminated() {
            return;
        }
        let mut watches = self.orders.watches.lock();
        if watches.by_order.remove(&self.key).is_some() {
            self.orders.count.fetch_sub(1, Ordering::SeqCst);
        }
    }
}
