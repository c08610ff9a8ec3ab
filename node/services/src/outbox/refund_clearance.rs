//! Keeps a refund from repeating one that a rollback lost.
//!
//! Before a refund of a purchase from before the rollback is sent, the gateway's refunds for all payments of the purchase
//! are booked. The ledger drops the waiting refund as far as they cover it, and relies on its not having been sent.
//!
//! The payment of a lost exchange can have refunds too, and only a reconciliation finds it. As long as valid tickets could
//! let the operator rebook such an exchange, a new refund therefore also waits until sales reopen.

use marquee_cluster::migration::conflicts::{OwningLedger, ledger_for_order};
use marquee_cluster::queries::payments::GatewayCallsQuery;
use marquee_cluster::replica::Failure;
use marquee_ledger::history::OrderAction;
use marquee_ledger::lost_payments::GatewayRefund;
use marquee_ledger::order::OrderStatus;
use marquee_ledger::rollback::Rollback;
use marquee_ledger::{Command, Order, OrderId, Request, levels};
use marquee_payments::{GatewayError, IntentId, PaymentRecord, RefundStatus};
use marquee_state::partition::Partition;

use super::Outbox;
use super::lost_payments::RefundRecovery;
use super::merchants::{Merchant, is_unknown_to_gateway};
use super::refunds::RefundTask;

/// The call log's entry for a refund that staff must review. Reconciliation searches stored entries for this text.
const TICKETS_UNKNOWN_MESSAGE: &str = "Booked a lost refund whose tickets are unknown.";

impl Outbox {
    /// Returns whether the outbox booked a refund with unknown tickets after sales had reopened, and no ticket was canceled
    /// without a further refund since.
    pub(super) async fn awaits_ticket_review(&self, order: &Order) -> Result<bool, Failure> {
        let recovered = order.refunds.iter().filter(|refund| refund.status.gateway_state().is_some());
        let booked_ms = recovered.map(|refund| refund.requested_at_ms).max().unwrap_or(0);
        if order
            .remarks()
            .any(|(at_ms, remark)| at_ms > booked_ms && matches!(remark.deed, OrderAction::Cancelled { .. }))
        {
            return Ok(false);
        }
        let context = self.0.replica.context();
        let group = context.owning_group(Partition::Venue(order.id.partition()), self.0.replica.id());
        let logs = context.query(group, GatewayCallsQuery(vec![order.id])).await?;
        Ok(logs.iter().flat_map(|(_order, calls)| calls).any(|call| call.said == TICKETS_UNKNOWN_MESSAGE))
    }

    /// Returns whether the refund may be sent. Otherwise the caller must ask again later, unless the ledger has dropped it.
    ///
    /// `is_compared` is set once the ledger has all refunds that the gateway lists. The wait for sales to reopen then
    /// needs no further gateway calls.
    pub(super) async fn clear_refund(
        &self,
        task: &RefundTask,
        is_compared: &mut bool,
    ) -> Result<bool, GatewayError> {
        let (rollback, mut orders) = match self.read_rolled_back_purchase(task.order) {
            Ok(Some(found)) => found,
            Ok(None) => return Ok(true),
            Err(error) => {
                tracing::error!(order = %task.order, %error, "failed to read the purchase of a refund; will retry");
                return Ok(false);
            }
        };
        orders.sort_by_key(|order| order.id != task.order);
        let Some(own) = orders.iter().find(|order| order.id == task.order) else { return Ok(true) };
        if own.refunds.get(usize::from(task.refund.0)).is_none_or(|refund| refund.task.is_none()) {
            return Ok(false);
        }
        let mut may_lack_refund = orders.iter().any(|order| order.status == OrderStatus::Booked);
        let is_new_return = task.epoch == rollback.epoch && own.status != OrderStatus::Unfulfilled;
        let is_paused = rollback.are_sales_paused && is_new_return;
        if *is_compared && is_paused && may_lack_refund {
            return Ok(false);
        }
        for order in &orders {
            let Some(intent) = order.intent.as_deref().filter(|_intent| !order.is_paid_without_gateway())
            else {
                continue;
            };
            let Some(record) = self.list_refunds(order, IntentId::new(intent)).await? else {
                may_lack_refund = true;
                continue;
            };
            let refunds = self.bookable_refunds(&record);
            if order.id == own.id
                && refunds.iter().any(|refund| refund.key == Some((task.refund, task.epoch)))
            {
                // The gateway already has this refund, so only its result is missing.
                return Ok(true);
            }
            if refunds.iter().any(|refund| !refund.has_failed && order.lacks_refund(refund)) {
                self.book_missing_refunds(order, &record.intent.id, refunds, rollback.are_sales_paused).await;
                return Ok(false);
            }
        }
        *is_compared = true;
        Ok(!(is_paused && may_lack_refund))
    }

    /// Returns the venue's latest rollback and the orders of the purchase, if the purchase is older. Returns `None` for a
    /// takeover's conflict, because this ledger has lost nothing.
    fn read_rolled_back_purchase(&self, id: OrderId) -> Result<Option<(Rollback, Vec<Order>)>, Failure> {
        let (replica, venue) = (&self.0.replica, id.partition());
        if replica.feature_level() < levels::REFUND_RECOVERY {
            return Ok(None);
        }
        let state = replica.snapshot()?;
        let ledger = state.ledger()?;
        let Some(rollback) = ledger.rollbacks(venue)?.pop() else { return Ok(None) };
        let orders = ledger.purchase_state(id)?.map(|purchase| purchase.orders).unwrap_or_default();
        // The clock that set the epoch may have been behind the restored data.
        let is_older =
            orders.iter().any(|order| order.id.millis() <= rollback.epoch.max(rollback.lost_since_ms));
        let is_conflict = matches!(ledger_for_order(replica, id)?, OwningLedger::Here(_));
        Ok((is_older && !is_conflict).then_some((rollback, orders)))
    }

    /// Returns `None` if this node cannot list the payment's refunds, as on a confined box office.
    async fn list_refunds(
        &self,
        order: &Order,
        intent: IntentId,
    ) -> Result<Option<PaymentRecord>, GatewayError> {
        let client = self.task_client(order.id, &order.choice.gateway, order.choice.connected.as_deref());
        let Some(client) = client else { return Ok(None) };
        let listed = client.payment_record(intent).await;
        match listed {
            Ok(record) => Ok(Some(record)),
            Err(error) if is_unknown_to_gateway(&error) || error.is_account_unavailable() => Ok(None),
            Err(error) => Err(error),
        }
    }

    /// Returns the refunds that Marquee sent, and the paid ones from the gateway's dashboard.
    fn bookable_refunds(&self, record: &PaymentRecord) -> Vec<GatewayRefund> {
        let mut refunds = Vec::new();
        for ((refund, _history), (listed, _metadata)) in
            self.decode_refunds(record).into_iter().zip(&record.refunds)
        {
            if refund.key.is_some() || listed.status == RefundStatus::Succeeded {
                refunds.push(refund);
            }
        }
        refunds
    }

    /// Books Marquee's own lost refunds or, once there are none, those from the dashboard. Logs a failure.
    async fn book_missing_refunds(
        &self,
        order: &Order,
        intent: &IntentId,
        refunds: Vec<GatewayRefund>,
        are_sales_paused: bool,
    ) {
        let id = order.id;
        if refunds.iter().any(|refund| refund.key.is_some() && order.lacks_refund(refund)) {
            let merchant = Merchant { gateway: &order.choice.gateway, account: order.choice.account() };
            let recovery = self.recover_refunds(merchant, id, intent).await;
            // During the pause, a reconciliation reports the refund without this entry.
            if recovery == RefundRecovery::TicketsUnknown && !are_sales_paused {
                let mut calls = self.start_call_log(None);
                calls.add(TICKETS_UNKNOWN_MESSAGE.to_owned());
                Box::pin(self.log_calls(id, &calls, 0)).await;
            }
            if recovery != RefundRecovery::Complete {
                tracing::warn!(order = %id, ?recovery, "a lost refund needs review; check the order and run `marquee payments reconcile`");
            }
            return;
        }
        let command = Command::RecoverRefunds { order: id, intent: intent.to_string(), refunds };
        let result =
            self.0.replica.submit_ledger(Request { key: None, command }).await.map(|answer| answer.result);
        if !matches!(result, Ok(Ok(_))) {
            tracing::warn!(order = %id, ?result, "failed to book a refund from the gateway's dashboard; will retry");
        }
    }
}
