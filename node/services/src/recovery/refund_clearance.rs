//! Keeps a refund from repeating one that a rollback lost.
//!
//! Before a refund of a purchase from before the rollback is sent, the gateway's refunds for all payments of the purchase
//! are booked. The ledger drops the waiting refund as far as they cover it, and relies on its not having been sent.
//!
//! The payment of a lost exchange can have refunds too, and only a reconciliation finds it. As long as valid tickets could
//! let the operator rebook such an exchange, a new refund therefore also waits until sales reopen. Once it is sent, that
//! exchange can only be refunded.
//!
//! A confined box office cannot list refunds, so the full node that relays its request makes the comparison.
//!
//! If the ledger rejects a lost refund, the new one waits for the operator, and becomes a debt if sales reopen first.

use marquee_cluster::migration::conflicts::{OwningLedger, ledger_for_order};
use marquee_cluster::replica::Failure;
use marquee_ledger::money::Purchase;
use marquee_ledger::orders::history::OrderAction;
use marquee_ledger::orders::order::{OrderStatus, RefundId};
use marquee_ledger::orders::purchase::MAX_BASKET_ORDERS;
use marquee_ledger::recovery::lost_payments::GatewayRefund;
use marquee_ledger::recovery::rollback::Rollback;
use marquee_ledger::{Command, Order, OrderId, Request};
use marquee_payments::{GatewayError, IntentId, PaymentRecord, RefundStatus};
use marquee_state::partition::Partition;

use super::lost_payments::RefundRecovery;
use crate::orders::queries::order_records::OrderRecordsQuery;
use crate::outbox::Outbox;
use crate::payments::merchants::{Merchant, is_unknown_to_gateway};
use crate::payments::queries::payments::GatewayCallsQuery;
use crate::refunds::gateway_refunds::{RefundTask, parse_number_and_epoch};

/// The call log's entry for a refund that staff must review. Reconciliation searches stored entries for this text.
const TICKETS_UNKNOWN_MESSAGE: &str = "Booked a lost refund whose tickets are unknown.";
/// The failure message of a refund whose lost predecessor the ledger rejects.
const UNBOOKED_MESSAGE: &str = "Not sent: the gateway has a refund of this purchase that cannot be booked. Check it there, and reconcile before you pay.";

/// The result of comparing a purchase's refunds with the gateway's.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Comparison {
    Equal,
    /// The refunds of one payment cannot be listed. The others are equal.
    Incomplete,
    /// The gateway already has the waiting refund, so only its result is missing.
    Sent,
    /// The ledger lacked a refund, and may have dropped or failed the waiting one.
    Different,
}

impl Outbox {
    /// Returns whether the outbox booked a refund with unknown tickets after sales had reopened, and no ticket was canceled
    /// without a further refund since.
    pub(crate) async fn awaits_ticket_review(&self, order: &Order) -> Result<bool, Failure> {
        let recovered = order.refunds.iter().filter(|refund| refund.status.gateway_state().is_some());
        let booked_ms = recovered.map(|refund| refund.requested_at_ms).max().unwrap_or(0);
        if order.remarks().any(|(at_ms, remark)| {
            at_ms > booked_ms && matches!(remark.action, OrderAction::Cancelled { .. })
        }) {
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
    pub(crate) async fn clear_refund(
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
        let may_lack_refund = orders.iter().any(|order| order.status == OrderStatus::Booked);
        let is_new_return = task.epoch == rollback.epoch && own.status != OrderStatus::Unfulfilled;
        let is_paused = rollback.are_sales_paused && is_new_return;
        if *is_compared && is_paused && may_lack_refund {
            return Ok(false);
        }
        let is_complete = match self
            .compare_refunds(&orders, (task.refund, task.epoch), rollback.are_sales_paused)
            .await?
        {
            Comparison::Sent => return Ok(true),
            Comparison::Different => return Ok(false),
            Comparison::Equal => true,
            Comparison::Incomplete => false,
        };
        *is_compared = true;
        Ok(!is_paused || (is_complete && !may_lack_refund))
    }

    /// Returns whether a box office's refund with this idempotency key may be sent. Otherwise it must ask again.
    pub(crate) async fn clear_relayed_refund(&self, order: &Order, key: &str) -> Result<bool, GatewayError> {
        let Some((number, epoch @ 1..)) = parse_number_and_epoch(key) else { return Ok(true) };
        // The venue's owner lacks the refund of a takeover's conflict.
        let Some(refund) = order.requested_refund(number, epoch) else { return Ok(true) };
        if refund.task.is_none() {
            return Ok(false);
        }
        let mut orders = vec![order.clone()];
        if order.has_other_orders() {
            let Ok(linked) = self.fetch_purchase(order.purchase_id()).await else { return Ok(false) };
            orders.extend(
                linked
                    .into_iter()
                    .filter(|other| other.id != order.id && other.id.partition() == order.id.partition()),
            );
        }
        Ok(self.compare_refunds(&orders, (number, epoch), false).await? != Comparison::Different)
    }

    /// Reads the booked orders of a purchase from their group's leader.
    pub(super) async fn fetch_purchase(&self, first: OrderId) -> Result<Vec<Order>, Failure> {
        let Some(order) = self.fetch_order(first).await? else { return Ok(Vec::new()) };
        let accounts =
            self.fetch_accounts(&order).await?.map(|purchase| purchase.accounts).unwrap_or_default();
        let mut orders = vec![order];
        let mut seen = vec![first];
        while seen.len() < MAX_BASKET_ORDERS {
            let mut members: Vec<OrderId> = accounts.iter().map(|account| account.order).collect();
            // Below feature level 15, only the exchange links name the members.
            members.extend(orders.iter().flat_map(Order::successors).map(|successor| successor.order));
            let Some(id) = members.into_iter().find(|id| !seen.contains(id)) else { break };
            seen.push(id);
            orders.extend(self.fetch_order(id).await?);
        }
        Ok(orders)
    }

    /// Reads the accounts and payments of a purchase with several orders. Returns `None` below feature level 15.
    pub(crate) async fn fetch_accounts(&self, order: &Order) -> Result<Option<Purchase>, Failure> {
        let is_pending_exchange = order.replacement().is_some() && order.charge_task.is_some();
        if !order.has_other_orders() && !is_pending_exchange {
            return Ok(None);
        }
        let replica = &self.0.replica;
        let query = OrderRecordsQuery::new(vec![order.id]);
        let venue = Partition::Venue(order.id.partition());
        let mut records = replica.context().query_owner(replica.id(), venue, query).await?;
        Ok(records.pop().flatten().and_then(|records| records.state).map(|state| state.purchase))
    }

    /// Books the refunds that one of `orders` lacks. `waiting` is the number and epoch of a refund of the first order. It
    /// becomes a debt if the ledger rejects them.
    async fn compare_refunds(
        &self,
        orders: &[Order],
        waiting: (RefundId, u64),
        are_sales_paused: bool,
    ) -> Result<Comparison, GatewayError> {
        let mut comparison = Comparison::Equal;
        for order in orders {
            let Some(intent) = order.intent.as_deref().filter(|_intent| !order.is_paid_without_gateway())
            else {
                continue;
            };
            let Some(record) = self.list_refunds(order, IntentId::new(intent)).await? else {
                comparison = Comparison::Incomplete;
                continue;
            };
            let refunds = self.bookable_refunds(&record);
            if order.id == orders[0].id && refunds.iter().any(|refund| refund.key == Some(waiting)) {
                return Ok(Comparison::Sent);
            }
            if refunds.iter().any(|refund| !refund.has_failed && order.lacks_refund(refund)) {
                let is_rejected =
                    self.book_missing_refunds(order, &record.intent.id, refunds, are_sales_paused).await;
                // During the pause, the operator is about to resolve the rejection.
                if is_rejected && !are_sales_paused {
                    Box::pin(self.settle_refund(orders[0].id, waiting.0, Err(UNBOOKED_MESSAGE.to_owned())))
                        .await;
                }
                return Ok(Comparison::Different);
            }
        }
        Ok(comparison)
    }

    /// Returns the venue's latest rollback and the orders of the purchase, if the purchase is older. Returns `None` for a
    /// takeover's conflict, because this ledger has lost nothing.
    fn read_rolled_back_purchase(&self, id: OrderId) -> Result<Option<(Rollback, Vec<Order>)>, Failure> {
        let replica = &self.0.replica;
        let venue = id.partition();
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
    pub(super) async fn list_refunds(
        &self,
        order: &Order,
        intent: IntentId,
    ) -> Result<Option<PaymentRecord>, GatewayError> {
        let client = self.task_client(order.id, &order.choice.gateway, order.choice.connected.as_deref());
        let Some(client) = client else { return Ok(None) };
        let listed = client.payment_record(intent).await;
        match listed {
            // A box office could name any payment in its order.
            Ok(record) => Ok(record
                .intent
                .order
                .parse::<OrderId>()
                .is_ok_and(|named| named.partition() == order.id.partition())
                .then_some(record)),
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

    /// Books Marquee's own lost refunds or, once there are none, those from the dashboard. Logs a failure, and returns
    /// whether the ledger rejected them.
    async fn book_missing_refunds(
        &self,
        order: &Order,
        intent: &IntentId,
        refunds: Vec<GatewayRefund>,
        are_sales_paused: bool,
    ) -> bool {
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
            return matches!(recovery, RefundRecovery::Rejected | RefundRecovery::ExchangeRejected(_));
        }
        let command = Command::RecoverRefunds { order: id, intent: intent.to_string(), refunds };
        let result =
            self.0.replica.submit_ledger(Request { key: None, command }).await.map(|answer| answer.result);
        if !matches!(result, Ok(Ok(_))) {
            tracing::warn!(order = %id, ?result, "failed to book a refund from the gateway's dashboard; review it there");
        }
        matches!(result, Ok(Err(_)))
    }
}
