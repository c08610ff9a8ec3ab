//! The waits between polls of an unfinished payment or refund.
//!
//! The gateway's adapter sets the schedule, with delays of up to an hour. A task stops waiting early if its
//! order changes in the ledger, or if the buyer returns from the bank's or the gateway's page.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use marquee_ledger::OrderId;
use marquee_payments::{PaymentGateway, PollSubject};
use parking_lot::Mutex;
use tokio::sync::Notify;
use tokio::time::Instant;

use crate::outbox::{Outbox, RetryBackoff};

/// The minimum interval between requested polls of one order, so that reloading a page cannot exhaust the
/// gateway's rate limit.
const REQUESTED_POLL_INTERVAL: Duration = Duration::from_secs(2);

/// The charge tasks that are waiting to poll, by order.
#[derive(Default)]
pub(crate) struct PollRequests(Mutex<HashMap<OrderId, Arc<Notify>>>);

/// Receives the poll requests for one order until it is dropped.
pub(super) struct PollListener<'a> {
    requests: &'a PollRequests,
    order: OrderId,
    requested: Arc<Notify>,
    not_before: Instant,
}

impl Outbox {
    /// Polls an order's payment without waiting for the schedule. Does nothing unless the payment is pending
    /// and this node leads the order's group.
    pub fn request_payment_poll(&self, order: OrderId) {
        self.0.poll_requests.request(order);
    }
}

impl PollRequests {
    pub(super) fn listen(&self, order: OrderId) -> PollListener<'_> {
        let requested = Arc::new(Notify::new());
        self.0.lock().insert(order, Arc::clone(&requested));
        PollListener { requests: self, order, requested, not_before: Instant::now() }
    }

    fn request(&self, order: OrderId) {
        if let Some(requested) = self.0.lock().get(&order) {
            requested.notify_one();
        }
    }
}

impl PollListener<'_> {
    /// Waits for a request. A request that arrived during the previous poll counts too.
    pub(super) async fn next_request(&mut self) {
        tokio::time::sleep_until(self.not_before).await;
        self.requested.notified().await;
        self.not_before = Instant::now() + REQUESTED_POLL_INTERVAL;
    }
}

impl Drop for PollListener<'_> {
    fn drop(&mut self) {
        self.requests.0.lock().remove(&self.order);
    }
}

impl RetryBackoff {
    /// Starts the gateway's polling schedule for `subject`.
    pub(crate) fn for_polls(gateway: &dyn PaymentGateway, subject: PollSubject) -> Self {
        Self(gateway.poll_schedule(subject).delays())
    }

    /// Sleeps for the next delay, or until `has_changed`, which is checked at every `interval`.
    pub(crate) async fn sleep_unless(&mut self, interval: Duration, has_changed: impl Fn() -> bool) {
        let mut left = self.next_delay();
        while left > interval {
            tokio::time::sleep(interval).await;
            if has_changed() {
                return;
            }
            left -= interval;
        }
        tokio::time::sleep(left).await;
    }
}

#[cfg(test)]
mod tests {
    use futures_util::FutureExt as _;

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn repeated_requests_are_merged_and_spaced() {
        let requests = PollRequests::default();
        let order = OrderId(1 << 8);
        let mut listener = requests.listen(order);
        requests.request(order);
        listener.next_request().await;
        requests.request(order);
        requests.request(order);
        assert!(listener.next_request().now_or_never().is_none());
        listener.next_request().await;
        assert!(tokio::time::timeout(REQUESTED_POLL_INTERVAL * 10, listener.next_request()).await.is_err());
        drop(listener);
        assert!(requests.0.lock().is_empty());
    }
}
