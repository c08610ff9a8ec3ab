//! Remembers the latest request for each recent order, so that the order's background work continues its trace.
//!
//! The table is in memory only. A new leader starts without it, and logs only the order id.
//!
//! E-mails and webhooks are sent by the leader of an account shard. A command that queues them on another node
//! takes the traces of its orders along in the RPC envelope.

use std::collections::HashMap;

use marquee_ledger::OrderId;
use marquee_ledger::command::Secret;
use marquee_state::machine::Command;
use marquee_state::{messages, webhooks};
use parking_lot::Mutex;
use tokio::task::futures::TaskLocalFuture;

use super::{TRACEPARENT_BYTES, TraceContext, current};

/// The number of orders that are remembered at least. The table holds at most twice as many.
const GENERATION_LEN: usize = 14_000;

/// Orders with the text of their [`TraceContext`], as sent between nodes.
type AttachedTraces = Vec<(OrderId, String)>;

tokio::task_local! {
    static ATTACHED: AttachedTraces;
}

/// Attaches `traces` to the RPC requests that `future` sends.
pub(crate) fn with_attached_traces<F: Future>(
    traces: AttachedTraces,
    future: F,
) -> TaskLocalFuture<AttachedTraces, F> {
    ATTACHED.scope(traces, future)
}

pub(crate) fn attached_traces() -> AttachedTraces {
    ATTACHED.try_with(Clone::clone).unwrap_or_default()
}

/// The trace contexts of the orders that this node handled recently.
#[derive(Default)]
pub struct OrderTraces(Mutex<Tables>);

#[derive(Default)]
struct Tables {
    /// Orders that are being placed, by the secret of their hold. A charge can start before the request that
    /// placed the order learns the order's id.
    pending: HashMap<u128, TraceContext>,
    recent: HashMap<OrderId, TraceContext>,
    older: HashMap<OrderId, TraceContext>,
}

/// An order that is being placed. Dropping it forgets the request.
pub struct PendingOrder<'t> {
    traces: &'t OrderTraces,
    secret: Secret,
}

impl OrderTraces {
    /// Records that the current request is about to order the hold with this secret.
    #[must_use]
    pub fn begin_order(&self, secret: Secret) -> PendingOrder<'_> {
        if let Some(trace) = current() {
            self.0.lock().pending.insert(secret.0, trace);
        }
        PendingOrder { traces: self, secret }
    }

    /// Makes the current request the latest one for `order`. Call this before submitting the request's command.
    pub fn record(&self, order: OrderId) {
        if let Some(trace) = current() {
            self.0.lock().insert(order, trace);
        }
    }

    /// Records the traces that another node attached to a request.
    pub fn record_attached(&self, traces: &[(OrderId, String)]) {
        for (order, text) in traces {
            if let Some((traceparent, request_id)) = text.as_bytes().split_at_checked(TRACEPARENT_BYTES) {
                let trace = TraceContext::new(Some(traceparent), Some(request_id));
                self.0.lock().insert(*order, trace);
            }
        }
    }

    /// Returns the context of the latest request for `order`.
    #[must_use]
    pub fn get(&self, order: OrderId) -> Option<TraceContext> {
        self.0.lock().get(order)
    }

    /// Like [`get`](Self::get), but also finds and records the request that is still placing the order.
    pub fn resolve(&self, order: OrderId, secret: Secret) -> Option<TraceContext> {
        let mut tables = self.0.lock();
        tables.get(order).or_else(|| {
            let trace = tables.pending.get(&secret.0)?.clone();
            tables.insert(order, trace.clone());
            Some(trace)
        })
    }

    /// Returns the traces of the orders for which `command` queues e-mails or webhooks.
    pub(crate) fn to_attach(&self, command: &Command) -> AttachedTraces {
        let entry = |order: OrderId| Some((order, str::to_owned(&self.get(order)?.0)));
        if let Command::Messages(messages::Command::Write { messages, .. }) = command {
            messages.iter().filter_map(|draft| entry(draft.about.order()?)).collect()
        } else if let Command::Webhooks(webhooks::Command::Notify { deliveries, .. }) = command {
            deliveries.iter().filter_map(|(_id, event)| entry(event.order?)).collect()
        } else {
            Vec::new()
        }
    }
}

impl Tables {
    fn get(&self, order: OrderId) -> Option<TraceContext> {
        self.recent.get(&order).or_else(|| self.older.get(&order)).cloned()
    }

    fn insert(&mut self, order: OrderId, trace: TraceContext) {
        if self.recent.len() >= GENERATION_LEN {
            std::mem::swap(&mut self.recent, &mut self.older);
            self.recent.clear();
        }
        self.recent.insert(order, trace);
    }
}

impl PendingOrder<'_> {
    /// Records the id that the ledger gave the order.
    pub fn finish(self, order: OrderId) {
        self.traces.record(order);
        tracing::debug!(target: super::BOOKING_TARGET, %order, "placed an order");
    }
}

impl Drop for PendingOrder<'_> {
    fn drop(&mut self) {
        self.traces.0.lock().pending.remove(&self.secret.0);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::trace::scope;

    #[tokio::test]
    async fn charge_finds_the_request_before_and_after_the_order_id_is_known() {
        let traces = OrderTraces::default();
        let trace = Some(TraceContext::new(None, None));
        let requests = async {
            let pending = traces.begin_order(Secret(1));
            assert_eq!(traces.resolve(OrderId(1), Secret(1)), trace);
            drop(pending);
            traces.begin_order(Secret(2)).finish(OrderId(2));
        };
        scope(trace.clone(), requests).await;
        assert_eq!(traces.get(OrderId(1)), trace);
        assert_eq!(traces.resolve(OrderId(2), Secret(2)), trace);
        assert!(traces.0.lock().pending.is_empty());
    }

    #[test]
    fn old_orders_are_forgotten() {
        let mut tables = Tables::default();
        let trace = TraceContext::new(None, None);
        for order in 0..=2 * GENERATION_LEN as u128 {
            tables.insert(OrderId(order), trace.clone());
        }
        assert_eq!(tables.get(OrderId(0)), None);
        assert_eq!(tables.get(OrderId(GENERATION_LEN as u128)), Some(trace));
    }
}
