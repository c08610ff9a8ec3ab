//! Tracks the orders that have a gateway call in flight. A webhook for such an order is skipped, because the
//! call's response carries the same information. If the response is lost or older than the webhook, the call
//! is repeated immediately, or the webhook's captured payment is fetched. Also remembers the payments that were
//! settled recently, whose webhooks add nothing.

use std::collections::HashMap;
use std::hash::{BuildHasher, RandomState};

use marquee_ledger::OrderId;
use marquee_payments::IntentId;
use parking_lot::Mutex;

use crate::outbox::FinalPaymentStatus;

/// The number of locks, enough that calls for different orders rarely contend.
const LOCK_SHARDS: usize = 16;
/// The number of settled payments that are remembered at least. A webhook for an older one reads the ledger.
const SETTLED_GENERATION_LEN: usize = 28_000;

/// The result that a skipped webhook reported. The gateway does not deliver that webhook again.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum SkippedWebhook {
    /// This payment was captured.
    Captured(IntentId),
    /// A payment has any other status.
    NotCaptured,
}

/// For each order, its connected account and the result of the webhooks that were skipped during its call.
type SkippedWebhooks = HashMap<OrderId, (Option<String>, Option<SkippedWebhook>)>;

/// The set of orders with a gateway call in flight.
pub(crate) struct InFlightCalls {
    hasher: RandomState,
    shards: [Mutex<SkippedWebhooks>; LOCK_SHARDS],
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
    pub(super) fn begin(&self, order: OrderId, account: Option<&str>) -> InFlightGuard<'_> {
        self.shard(order).lock().insert(order, (account.map(str::to_owned), None));
        InFlightGuard { asking: self, order }
    }

    /// Returns whether a webhook for `order` should be skipped because a call is in flight on the same account,
    /// and if so flags that call.
    pub(super) fn try_skip_webhook(
        &self,
        order: OrderId,
        account: Option<&str>,
        reported: FinalPaymentStatus,
        intent: &IntentId,
    ) -> bool {
        let mut shard = self.shard(order).lock();
        shard.get_mut(&order).filter(|call| call.0.as_deref() == account).is_some_and(
            |(_account, skipped)| {
                if reported == FinalPaymentStatus::Captured {
                    *skipped = Some(SkippedWebhook::Captured(intent.clone()));
                } else if skipped.is_none() {
                    *skipped = Some(SkippedWebhook::NotCaptured);
                }
                true
            },
        )
    }

    fn shard(&self, order: OrderId) -> &Mutex<SkippedWebhooks> {
        &self.shards[self.hasher.hash_one(order) as usize % LOCK_SHARDS]
    }
}

impl InFlightGuard<'_> {
    /// Ends the call, and returns the result of the webhooks that were skipped during it, if any.
    pub(super) fn finish(self) -> Option<SkippedWebhook> {
        let skipped = self.asking.shard(self.order).lock().remove(&self.order);
        skipped?.1
    }
}

impl Drop for InFlightGuard<'_> {
    fn drop(&mut self) {
        self.asking.shard(self.order).lock().remove(&self.order);
    }
}

/// The final results that this outbox reported to its own group's ledger, in two generations, the younger first.
#[derive(Default)]
pub(crate) struct SettledPayments(Mutex<[HashMap<OrderId, FinalPaymentStatus>; 2]>);

impl SettledPayments {
    pub(crate) fn insert(&self, order: OrderId, status: FinalPaymentStatus) {
        let mut generations = self.0.lock();
        if generations[0].len() >= SETTLED_GENERATION_LEN {
            generations.swap(0, 1);
            generations[0].clear();
        }
        generations[0].insert(order, status);
    }

    pub(crate) fn status(&self, order: OrderId) -> Option<FinalPaymentStatus> {
        self.0.lock().iter().find_map(|generation| generation.get(&order).copied())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn webhook_is_skipped_only_while_call_is_in_flight() {
        use crate::payments::in_flight::FinalPaymentStatus::{Captured, Declined};
        let asking = InFlightCalls::default();
        let intent = IntentId::new("pi_0");
        let one = OrderId(1 << 8);
        let two = OrderId(2 << 8);
        let skip = |order, reported| asking.try_skip_webhook(order, None, reported, &intent);
        let call = asking.begin(one, None);
        assert!(!skip(two, Captured));
        assert!(!asking.try_skip_webhook(one, Some("acct_other"), Captured, &intent));
        assert!(skip(one, Captured) && skip(one, Declined));
        let capture = SkippedWebhook::Captured(intent.clone());
        assert_eq!(call.finish(), Some(capture), "a late decline does not hide the capture");
        assert!(!skip(one, Captured));
        assert_eq!(asking.begin(one, None).finish(), None, "a new call starts unflagged");
    }

    #[test]
    fn only_recent_payments_are_remembered() {
        let settled = SettledPayments::default();
        let generation = SETTLED_GENERATION_LEN as u128;
        (0..=2 * generation).for_each(|id| settled.insert(OrderId(id), FinalPaymentStatus::Captured));
        assert_eq!(settled.status(OrderId(generation - 1)), None);
        assert_eq!(settled.status(OrderId(generation)), Some(FinalPaymentStatus::Captured));
    }
}
