//! Tracks the orders that have a gateway call in flight. A webhook for such an order is skipped, because the
//! call's response carries the same information. If the response is lost or older than the webhook, the call
//! is repeated immediately.

use std::collections::HashMap;
use std::hash::{BuildHasher, RandomState};

use marquee_ledger::OrderId;
use parking_lot::Mutex;

/// The number of locks, enough that calls for different orders rarely contend.
const SHARDS: usize = 16;

/// The set of orders with a gateway call in flight.
pub(super) struct Asking {
    hasher: RandomState,
    /// For each order, whether a webhook was skipped during the call.
    shards: [Mutex<HashMap<OrderId, bool>>; SHARDS],
}

impl Default for Asking {
    fn default() -> Self {
        Self { hasher: RandomState::new(), shards: Default::default() }
    }
}

/// A guard that marks an order's call as in flight until it is dropped.
pub(super) struct Call<'a> {
    asking: &'a Asking,
    order: OrderId,
}

impl Asking {
    /// Marks a call for `order` as in flight.
    pub(super) fn begin(&self, order: OrderId) -> Call<'_> {
        self.shard(order).lock().insert(order, false);
        Call { asking: self, order }
    }

    /// Returns whether a webhook for `order` should be skipped because a call is in flight, and if so flags
    /// that call.
    pub(super) fn passes_over(&self, order: OrderId) -> bool {
        let mut shard = self.shard(order).lock();
        shard.get_mut(&order).is_some_and(|passed| {
            *passed = true;
            true
        })
    }

    fn shard(&self, order: OrderId) -> &Mutex<HashMap<OrderId, bool>> {
        &self.shards[self.hasher.hash_one(order) as usize % SHARDS]
    }
}

impl Call<'_> {
    /// Returns whether a webhook was skipped since the call began.
    pub(super) fn passed_over(&self) -> bool {
        self.asking.shard(self.order).lock().get(&self.order).is_some_and(|passed| *passed)
    }
}

impl Drop for Call<'_> {
    fn drop(&mut self) {
        self.asking.shard(self.order).lock().remove(&self.order);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn webhook_is_skipped_only_while_call_is_in_flight() {
        let asking = Asking::default();
        let (one, two) = (OrderId(1 << 8), OrderId(2 << 8));
        let call = asking.begin(one);
        assert!(!asking.passes_over(two) && !call.passed_over());
        assert!(asking.passes_over(one) && call.passed_over());
        drop(call);
        assert!(!asking.passes_over(one));
        assert!(!asking.begin(one).passed_over(), "a new call starts unflagged");
    }
}
