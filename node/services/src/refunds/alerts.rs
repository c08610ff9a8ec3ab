//! E-mails the organizer about refunds that need a decision.
//!
//! Each [`RefundAlert`] is derived from a notice to the buyer. The notice's task stays in the table until the alert is
//! queued, and the message id is derived from the alert, so it is sent once.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::Ordering;

use marquee_cluster::replica::Failure;
use marquee_ledger::change::OrderNotice;
use marquee_ledger::orders::order::GatewayRefundState;
use marquee_ledger::{AccountId, Order, OrderId};
use marquee_state::accounts::EmailAddress;
use marquee_state::messages::{MessageDraft, MessageId, MessageSubject, RefundAlert};

use crate::messaging::forwarding::{NotificationContent, NotificationTask};
use crate::messaging::queueing::{MessageFanout, SHARD_TIMEOUT, UnresponsiveShards, account_contact};
use crate::outbox::Outbox;

/// An alert that is not queued yet.
#[derive(Clone, Copy)]
struct PendingAlert<'o> {
    /// The number of the notice's task.
    task: u64,
    order: &'o Order,
    alert: RefundAlert,
}

impl Outbox {
    /// Queues the organizers' alerts for these notifications. Returns the numbers of the tasks to retry.
    pub(crate) async fn queue_refund_alerts(
        &self,
        tasks: &[NotificationTask],
        orders: &BTreeMap<OrderId, Order>,
        unresponsive: &UnresponsiveShards,
    ) -> BTreeSet<u64> {
        let replica = &self.0.replica;
        let mut left = BTreeSet::new();
        if !self.0.writes.load(Ordering::Relaxed) {
            return left;
        }
        let mut linked = Vec::new();
        for task in tasks {
            match self.other_refunded_orders(task, orders) {
                Ok(others) => linked.extend(others.into_iter().map(|order| (task.number, order))),
                Err(error) => {
                    tracing::error!(%error, "failed to read a purchase for a refund alert; will retry");
                    left.insert(task.number);
                }
            }
        }
        let alert = RefundAlert::TicketsStillValid;
        let alerts: Vec<_> = tasks
            .iter()
            .filter_map(|task| PendingAlert::from_task(task, orders))
            .chain(linked.iter().map(|(task, order)| PendingAlert { task: *task, order, alert }))
            .collect();
        let mut by_organizer: BTreeMap<AccountId, Vec<PendingAlert<'_>>> = BTreeMap::new();
        for pending in alerts {
            let event = pending.order.event;
            let owner = replica.catalog_cache().read().event_or_draft(event).map(|event| event.stamp.owner);
            match owner {
                Some(owner) => {
                    for member in self.members_to_alert(owner, pending.order) {
                        by_organizer.entry(member).or_default().push(pending);
                    }
                }
                // This node's catalog is behind.
                None => _ = left.insert(pending.task),
            }
        }
        for (owner, alerts) in by_organizer {
            if !self.queue_organizer_alerts(owner, &alerts, unresponsive).await {
                left.extend(alerts.iter().map(|pending| pending.task));
            }
        }
        left
    }

    /// After a refund in the gateway's dashboard, returns the purchase's other orders whose valid tickets are now unpaid.
    fn other_refunded_orders(
        &self,
        task: &NotificationTask,
        orders: &BTreeMap<OrderId, Order>,
    ) -> Result<Vec<Order>, Failure> {
        let NotificationContent::Notice { order, notice: OrderNotice::Refunded { refund } } = task.said
        else {
            return Ok(Vec::new());
        };
        let payer = orders.get(&order).filter(|payer| payer.has_other_orders());
        let entry = payer.and_then(|payer| payer.refunds.get(usize::from(refund.0)));
        if entry.and_then(|entry| entry.status.gateway_state()) != Some(GatewayRefundState::Refunded) {
            return Ok(Vec::new());
        }
        let purchase = self.0.replica.snapshot()?.ledger()?.purchase(order)?;
        let mut others = purchase.map_or_else(Vec::new, |purchase| purchase.orders);
        others.retain(|other| {
            other.id != order && other.total > 0 && RefundAlert::TicketsStillValid.applies_to(other)
        });
        Ok(others)
    }

    /// Queues one organizer's alerts. Returns `false` if this must be retried.
    async fn queue_organizer_alerts(
        &self,
        owner: AccountId,
        alerts: &[PendingAlert<'_>],
        unresponsive: &UnresponsiveShards,
    ) -> bool {
        if unresponsive.contains(owner.partition()) {
            return false;
        }
        let Ok(Ok(contact)) =
            tokio::time::timeout(SHARD_TIMEOUT, account_contact(&self.0.replica, owner)).await
        else {
            unresponsive.insert(owner.partition());
            return false;
        };
        let Some((to, language)) = contact else { return true };
        let drafts: Vec<MessageDraft> =
            alerts.iter().map(|pending| pending.draft(owner, &to, &language)).collect();
        let mut fanout = MessageFanout::with_unresponsive_shards(unresponsive);
        fanout.enqueue(&self.0.replica, drafts).await;
        fanout.finish_pass().is_ok()
    }
}

impl<'o> PendingAlert<'o> {
    fn from_task(task: &NotificationTask, orders: &'o BTreeMap<OrderId, Order>) -> Option<Self> {
        let NotificationContent::Notice { order, notice } = task.said else { return None };
        let order = orders.get(&order)?;
        Some(Self { task: task.number, order, alert: RefundAlert::from_notice(order, notice)? })
    }

    fn draft(&self, owner: AccountId, to: &EmailAddress, language: &str) -> MessageDraft {
        let order = self.order.id;
        let alert = self.alert;
        let (refund, epoch) = match alert {
            RefundAlert::Failed(refund) => {
                let entry = self.order.refunds.get(usize::from(refund.0));
                (u32::from(refund.0) + 1, entry.map_or(0, |entry| entry.epoch))
            }
            RefundAlert::TicketsStillValid => (0, 0),
        };
        MessageDraft {
            id: derive_message_id(to, order, refund, epoch),
            to: to.clone(),
            account: Some(owner),
            language: language.to_owned(),
            about: MessageSubject::RefundAlert { order, alert },
            performance: Some(self.order.performance),
        }
    }
}

/// Derives an alert's message id. The refund's rollback epoch tells it from a lost refund with the same number.
fn derive_message_id(to: &EmailAddress, order: OrderId, refund: u32, epoch: u64) -> MessageId {
    let mut refund = refund.to_be_bytes().to_vec();
    if epoch > 0 {
        refund.extend(epoch.to_be_bytes());
    }
    MessageId::from_cause(to, &[b"refund-alert", &order.0.to_be_bytes(), &refund])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn message_id_changes_only_after_a_rollback() {
        let to: EmailAddress = "olga@example.com".parse().unwrap();
        let [original, first, second] = [0, 5, 6].map(|epoch| derive_message_id(&to, OrderId(7), 1, epoch));
        let released = MessageId::from_cause(&to, &[b"refund-alert", &7_u128.to_be_bytes(), &[0, 0, 0, 1]]);
        assert_eq!(original, released);
        assert!(original != first && first != second);
    }
}
