//! Tracks the orders that have a gateway call in flight. A webhook for such an order is skipped, because the
//! call's response carries the same information. If the response is lost or older than the webhook, the call
//! is repeated immediately.

use std::collections::HashMap;
use std::hash::{BuildHasher, RandomState};

use marquee_ledger::OrderId;
use parking_lot::Mutex;

/// The number of locks, enough that calls for different orders rarely contend.
const LOCK_SHARDS: usize = 16;

/// The set of orders with a gateway call in flight.
pub(super) struct InFlightCalls {
    hasher: RandomState,
    /// For each order, whether a webhook was skipped during the call.
    shards: [Mutex<HashMap<OrderId, bool>>; LOCK_SHARDS],
}

impl Default for InFlightCalls {
    fn default() -> Self {
        Self { hasher: RandomState::new(), shards: Default::default() }
    }
}

/// A guard that marks an order's call as in flight until it is dropped.
pub(super) struct InFlightGuard<'a> {
    asking: &'a InFlightCalls,
    order: OrderId,
}

impl InFlightCalls {
    /// Marks a call for `order` as in flight.
    pub(super) fn begin(&self, order: OrderId) -> InFlightGuard<'_> {
        self.shard(order).lock().insert(order, false);
        InFlightGuard { asking: self, order }
    }

    /// Returns whether a webhook for `order` should be skipped because a call is in flight, and if so flags
    /// that call.
    pub(super) fn try_skip_webhook(&self, order: OrderId) -> bool {
        let mut shard = self.shard(order).lock();
        shard.get_mut(&order).is_some_and(|passed| {
            *passed = true;
            true
        })
    }

    fn shard(&self, order: OrderId) -> &Mutex<HashMap<OrderId, bool>> {
        &self.shards[self.hasher.hash_one(order) as usize % LOCK_SHARDS]
    }
}

impl InFlightGuard<'_> {
    /// Returns whether a webhook was skipped since the call began.
    pub(super) fn was_webhook_skipped(&self) -> bool {
        self.asking.shard(self.order).lock().get(&self.order).is_some_and(|passed| *passed)
    }
}

impl Drop for InFlightGuard<'_> {
    fn drop(&mut self) {
        self.asking.shard(self.order).lock().remove(&self.order);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn webhook_is_skipped_only_while_call_is_in_flight() {
        let asking = InFlightCalls::default();
        let (one, two) = (OrderId(1 << 8), OrderId(2 << 8));
        let call = asking.begin(one);
        assert!(!asking.try_skip_webhook(two) && !call.was_webhook_skipped());
        assert!(asking.try_skip_webhook(one) && call.was_webhook_skipped());
        drop(call);
        assert!(!asking.try_skip_webhook(one));
        assert!(!asking.begin(one).was_webhook_skipped(), "a new call starts unflagged");
    }
}
