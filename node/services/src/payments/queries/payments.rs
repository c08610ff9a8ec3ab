//! Payment queries, answered by the leader of the group whose outbox processes the payments.

use marquee_cluster::box_office::admission::is_order_trusted;
use marquee_cluster::queries::ReadQuery;
use marquee_cluster::remote_query;
use marquee_cluster::replica::{Failure, Replica, Snapshot};
use marquee_ledger::change::OutboxTask;
use marquee_ledger::orders::order::{PaymentStatus, RefundId};
use marquee_ledger::payments::gateway_calls::GatewayCall;
use marquee_ledger::store::command_log::ChainLink;
use marquee_ledger::{Money, Order, OrderId};
use marquee_replication::GroupId;
use marquee_state::directory::DirectoryView;
use serde::{Deserialize, Serialize};

/// Number of tasks read at a time.
const TASK_BATCH_SIZE: usize = 1_000;
/// Number of orders read at a time.
const ORDER_BATCH_SIZE: usize = 200;

/// Lists payments and refunds that have been pending since before `before_ms`, oldest first.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct PendingPaymentsQuery {
    /// Cutoff time, in Unix milliseconds.
    pub before_ms: u64,
    /// Maximum number of results.
    pub limit: usize,
}

/// Lists the paid orders of all venues that this group sells, in the order they were placed.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct PaidOrdersQuery {
    /// Pagination cursor: return only orders after this one.
    pub after: OrderId,
    /// Maximum number of results.
    pub limit: usize,
}

remote_query!(PaidAfter(PaidOrdersQuery) -> Orders);

impl ReadQuery for PaidOrdersQuery {
    /// The hash chain links are always `None`.
    type Answer = Vec<(Order, Option<ChainLink>)>;

    const READS_MANY: bool = true;

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        let ledger = state.ledger()?;
        let standings = ledger.migration_states()?;
        let is_sold_here =
            |order: &Order| standings.get(&order.id.partition()).is_none_or(|standing| standing.is_selling());
        let is_paid = |order: &Order| matches!(order.payment, PaymentStatus::Captured { .. });
        let mut paid = Vec::new();
        let mut after = self.after;
        loop {
            let orders = ledger.orders_after(after, ORDER_BATCH_SIZE)?;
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

    fn is_answer_trusted(orders: &Self::Answer, view: &DirectoryView, group: GroupId) -> bool {
        orders.iter().all(|(order, _receipt)| is_order_trusted(view, group, order))
    }
}

/// Fetches the recorded gateway calls of orders. Orders without any are skipped.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct GatewayCallsQuery(pub Vec<OrderId>);

remote_query!(CallsOf(GatewayCallsQuery) -> Calls);

impl ReadQuery for GatewayCallsQuery {
    type Answer = Vec<(OrderId, Vec<GatewayCall>)>;

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        let ledger = state.ledger()?;
        let mut said = Vec::new();
        for order in self.0 {
            let calls = ledger.gateway_calls(order)?;
            if !calls.is_empty() {
                said.push((order, calls));
            }
        }
        Ok(said)
    }
}

/// A payment or refund that is pending at the gateway.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct PendingPayment {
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

remote_query!(OpenPayments(PendingPaymentsQuery) -> OpenPayments);

impl ReadQuery for PendingPaymentsQuery {
    type Answer = Vec<PendingPayment>;

    const READS_MANY: bool = true;

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        let ledger = state.ledger()?;
        let mut open = Vec::new();
        let mut after = 0;
        loop {
            let tasks = ledger.tasks(after, TASK_BATCH_SIZE)?;
            let is_end = tasks.len() < TASK_BATCH_SIZE;
            for (number, task) in tasks {
                after = number;
                let (id, refund, amount, gateway) = match task {
                    OutboxTask::Charge { order, total, choice, .. } => (order, None, total, choice.gateway),
                    OutboxTask::Refund { order, refund, amount, gateway, .. } => {
                        (order, Some(refund), amount, gateway)
                    }
                    OutboxTask::IndexOrder { .. }
                    | OutboxTask::CancelOrders { .. }
                    | OutboxTask::Notify { .. }
                    | OutboxTask::Announce { .. }
                    | OutboxTask::AnnounceVenueChange { .. }
                    | OutboxTask::NotifyReservations { .. }
                    | OutboxTask::ForgetRecipient { .. }
                    | OutboxTask::Report { .. } => continue,
                };
                let Some(order) = ledger.order(id)? else { continue };
                let asked = refund.and_then(|refund| order.refunds.get(usize::from(refund.0)));
                let since_ms = asked.map_or(order.placed_at_ms, |refund| refund.requested_at_ms);
                if since_ms < self.before_ms {
                    open.push(PendingPayment {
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
