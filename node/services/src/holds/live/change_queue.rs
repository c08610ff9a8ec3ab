//! A bounded queue from the commit thread to an async task.

use parking_lot::Mutex;
use tokio::sync::Notify;

/// A queue of changes, bounded by total weight. Pushing takes a short lock, wakes the consumer only if the
/// queue was empty, and never waits for it. On overflow, items are dropped and the consumer is notified of
/// the loss.
pub(super) struct ChangeQueue<T> {
    pile: Mutex<QueueState<T>>,
    bell: Notify,
    weight_max: usize,
}

struct QueueState<T> {
    news: Vec<T>,
    weight: usize,
    lost: bool,
}

/// The items queued since the last take.
pub(super) struct DrainedItems<T> {
    pub(super) news: Vec<T>,
    /// Whether items were dropped.
    pub(super) lost: bool,
}

impl<T> ChangeQueue<T> {
    pub(super) fn new(weight_max: usize) -> Self {
        let pile = QueueState { news: Vec::new(), weight: 0, lost: false };
        Self { pile: Mutex::new(pile), bell: Notify::new(), weight_max }
    }

    /// Queues items, each with its weight.
    pub(super) fn push_all(&self, news: impl Iterator<Item = (T, usize)>) {
        let mut news = news.peekable();
        if news.peek().is_none() {
            return;
        }
        let was_empty = {
            let mut pile = self.pile.lock();
            let was_empty = pile.news.is_empty() && !pile.lost;
            for (item, weight) in news {
                if pile.weight + weight > self.weight_max {
                    pile.lost = true;
                    break;
                }
                pile.weight += weight;
                pile.news.push(item);
            }
            was_empty
        };
        if was_empty {
            self.bell.notify_one();
        }
    }

    /// Reports a loss to the next [`take`](Self::take). Call it only while no `take` is waiting.
    pub(super) fn mark_lost(&self) {
        self.pile.lock().lost = true;
    }

    /// Waits until the queue has items or has overflowed, then takes everything. It is cancel safe.
    pub(super) async fn take(&self) -> DrainedItems<T> {
        loop {
            {
                let mut pile = self.pile.lock();
                if !pile.news.is_empty() || pile.lost {
                    pile.weight = 0;
                    let lost = std::mem::take(&mut pile.lost);
                    return DrainedItems { news: std::mem::take(&mut pile.news), lost };
                }
            }
            self.bell.notified().await;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn overflow_is_reported() {
        let door = ChangeQueue::new(3);
        door.push_all([("a", 1), ("b", 2), ("c", 1)].into_iter());
        let taken = door.take().await;
        assert_eq!((taken.news, taken.lost), (vec!["a", "b"], true));
        door.push_all(std::iter::once(("d", 3)));
        let taken = door.take().await;
        assert_eq!((taken.news, taken.lost), (vec!["d"], false));
    }

    #[tokio::test]
    async fn wakeup_before_waiting_is_not_lost() {
        let door = std::sync::Arc::new(ChangeQueue::new(10));
        for round in 0..100 {
            let other = std::sync::Arc::clone(&door);
            let waiting = tokio::spawn(async move { other.take().await.news });
            if round % 2 == 0 {
                tokio::task::yield_now().await;
            }
            door.push_all(std::iter::once((round, 1)));
            assert_eq!(waiting.await.unwrap(), [round]);
        }
    }
}
