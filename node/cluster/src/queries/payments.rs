//! Payment queries, answered by the leader of the group whose outbox processes the payments.

use marquee_ledger::calls::Call;
use marquee_ledger::change::Task;
use marquee_ledger::journal::ChainLink;
use marquee_ledger::order::{PaymentStatus, RefundId};
use marquee_ledger::{Money, Order, OrderId};
use serde::{Deserialize, Serialize};

use super::Ask;
use crate::replica::{Failure, Replica, Snapshot};

/// Number of tasks read at a time.
const TASKS_READ: usize = 1_000;
/// Number of orders read at a time.
const ORDERS_READ: usize = 200;

/// Lists payments and refunds that have been pending since before `before_ms`, oldest first.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct OpenPayments {
    /// Cutoff time, in Unix milliseconds.
    pub before_ms: u64,
    /// Maximum number of results.
    pub limit: usize,
}

/// Lists the paid orders of all venues that this group sells, in the order they were placed.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct PaidAfter {
    /// Pagination cursor: return only orders after this one.
    pub after: OrderId,
    /// Maximum number of results.
    pub limit: usize,
}

impl Ask for PaidAfter {
    /// The hash chain links are always `None`.
    type Answer = Vec<(Order, Option<ChainLink>)>;

    const READS_MANY: bool = true;

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        let ledger = state.ledger()?;
        let standings = ledger.standings()?;
        let is_sold_here =
            |order: &Order| standings.get(&order.id.partition()).is_none_or(|standing| standing.sells());
        let is_paid = |order: &Order| matches!(order.payment, PaymentStatus::Captured { .. });
        let (mut paid, mut after) = (Vec::new(), self.after);
        loop {
            let orders = ledger.orders_after(after, ORDERS_READ)?;
            let Some(last) = orders.last().map(|last| last.id) else { return Ok(paid) };
            after = last;
            for order in orders.into_iter().filter(|order| is_paid(order) && is_sold_here(order)) {
                paid.push((order, None));
                if paid.len() >= self.limit {
                    return Ok(paid);
                }
            }
        }
    }
}

/// Fetches the recorded gateway calls of orders. Orders without any are skipped.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct CallsOf(pub Vec<OrderId>);

impl Ask for CallsOf {
    type Answer = Vec<(OrderId, Vec<Call>)>;

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        let ledger = state.ledger()?;
        let mut said = Vec::new();
        for order in self.0 {
            let calls = ledger.calls(order)?;
            if !calls.is_empty() {
                said.push((order, calls));
            }
        }
        Ok(said)
    }
}

/// A payment or refund that is pending at the gateway.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct OpenPayment {
    /// The order that it belongs to.
    pub order: OrderId,
    /// The refund, or `None` for the payment.
    pub refund: Option<RefundId>,
    /// The amount to charge or refund.
    pub amount: Money,
    /// The gateway's name.
    pub gateway: String,
    /// The gateway's id for the payment, once known.
    pub intent: Option<String>,
    /// When it became pending, in Unix milliseconds.
    pub since_ms: u64,
}

impl Ask for OpenPayments {
    type Answer = Vec<OpenPayment>;

    const READS_MANY: bool = true;

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        let ledger = state.ledger()?;
        let (mut open, mut after) = (Vec::new(), 0);
        loop {
            let tasks = ledger.tasks(after, TASKS_READ)?;
            let is_end = tasks.len() < TASKS_READ;
            for (number, task) in tasks {
                after = number;
                let (id, refund, amount, gateway) = match task {
                    Task::Charge { order, total, choice, .. } => (order, None, total, choice.gateway),
                    Task::Refund { order, refund, amount, gateway, .. } => {
                        (order, Some(refund), amount, gateway)
                    }
                    Task::IndexOrder { .. }
                    | Task::CancelOrders { .. }
                    | Task::Notify { .. }
                    | Task::Announce { .. }
                    | Task::Report { .. } => continue,
                };
                let Some(order) = ledger.order(id)? else { continue };
                let asked = refund.and_then(|refund| order.refunds.get(usize::from(refund.0)));
                let since_ms = asked.map_or(order.placed_at_ms, |refund| refund.requested_at_ms);
                if since_ms < self.before_ms {
                    open.push(OpenPayment {
                        order: id,
                        refund,
                        amount,
                        gateway,
                        intent: order.intent,
                        since_ms,
                    });
                }
                if open.len() >= self.limit {
                    return Ok(open);
                }
            }
            if is_end {
                return Ok(open);
            }
        }
    }
}
