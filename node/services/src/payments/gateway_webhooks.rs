//! Handles a gateway's webhooks. They may arrive early, late, twice or never, so the ledger checks each event
//! against its own state.
//!
//! Most payment events repeat the response to a charge, and must cost neither a gateway call nor a command. The
//! outbox that made the charge recognizes them from memory. Any other outbox reads the order, and waits briefly if
//! the charge's response is not recorded yet. Every remaining event is checked at the gateway.

use std::time::Duration;

use futures_util::{StreamExt, stream};
use http::HeaderMap;
use jiff::Timestamp;
use marquee_cluster::migration::conflicts::{OwningLedger, ledger_for_order};
use marquee_cluster::replica::Failure;
use marquee_compile_once::compile_once;
use marquee_ledger::orders::order::PaymentStatus;
use marquee_ledger::{Order, OrderId, OrganizationId};
use marquee_outbound::WebhookError;
use marquee_payments::{EventKind, GatewayEvent, IntentId, IntentStatus};
use marquee_retry::Backoff;
use marquee_state::organizations::PayoutAccount;
use marquee_state::partition::Partition;

use super::call_log::format_intent_status;
use super::charges;
use super::merchants::Merchant;
use crate::outbox::{FinalPaymentStatus, Outbox};

/// The number of events from one webhook request that are processed concurrently, so that they share log
/// entries.
const MAX_CONCURRENT_EVENTS: usize = 512;
/// How long an event waits for the ledger to record the response to its charge.
const CHARGE_RESPONSE_WAIT: Duration = Duration::from_secs(2);
/// The delays before a waiting event reads its order again.
const REREAD_BACKOFF: Backoff = Backoff::exponential(Duration::from_millis(25), CHARGE_RESPONSE_WAIT);
/// An unknown order that is younger than this may not have reached this node's replica yet.
const REPLICATION_LAG_MS_MAX: u64 = 10_000;

/// The reason a webhook delivery was not accepted.
#[derive(Debug, thiserror::Error)]
pub enum GatewayWebhookError {
    /// No such gateway is configured.
    #[error("no gateway of this name is configured")]
    UnknownGateway,
    /// The signature or the body is invalid.
    #[error(transparent)]
    NotBelieved(#[from] WebhookError),
    /// The webhook is valid, but an event could not be processed yet. The gateway must redeliver it.
    #[error("the payment's result is not known yet")]
    NotYet,
}

impl Outbox {
    /// Processes a gateway's webhook delivery, until the ledger has each event or a charge task that will report it.
    /// Returns the payout accounts that the delivery reports as
    /// ready although their organizations do not. The caller must store them.
    ///
    /// # Errors
    /// If the delivery is invalid, in which case none of it was used, or if it must be redelivered.
    #[compile_once]
    pub async fn handle_delivery(
        &self,
        gateway: &str,
        headers: &HeaderMap,
        body: &[u8],
    ) -> Result<Vec<(OrganizationId, PayoutAccount)>, GatewayWebhookError> {
        let providers = self.providers();
        let known = providers.gateways.get(gateway).ok_or(GatewayWebhookError::UnknownGateway)?;
        let mut delivery = known.webhook_delivery(headers, body, Timestamp::now())?;
        delivery.events.retain(|(account, event)| {
            let merchant = Merchant { gateway, account: account.as_deref() };
            !payment_report(event)
                .is_some_and(|(order, end)| self.try_skip_event(merchant, order, end, &event.intent))
        });
        let known = stream::iter(delivery.events)
            .map(|(account, event)| async move {
                self.handle_webhook_event(Merchant { gateway, account: account.as_deref() }, event).await
            })
            .buffer_unordered(MAX_CONCURRENT_EVENTS);
        if !known.fold(true, |all, is_known| async move { all && is_known }).await {
            return Err(GatewayWebhookError::NotYet);
        }
        // An account never becomes unready again, because its seller's orders would then go to the operator's account.
        let mut ready = Vec::new();
        for changed in &delivery.accounts {
            let mut stored = self.payout_accounts(gateway).into_iter();
            let Some((id, payout)) = stored.find(|(_id, payout)| payout.account == changed.id) else {
                continue;
            };
            if payout.is_ready {
                // Events arrive out of order, so only the account's current state can block or unblock it.
                self.0.replica.context().merchants.request_check(id, false);
            } else if changed.is_ready {
                ready.push((id, PayoutAccount { is_ready: true, ..payout }));
            }
        }
        Ok(ready)
    }

    /// Like [`handle_gateway_event`](Self::handle_gateway_event), but skips a payment result that the ledger has or
    /// is about to get.
    pub(crate) async fn handle_webhook_event(&self, merchant: Merchant<'_>, event: GatewayEvent) -> bool {
        if let Some((order, end)) = payment_report(&event) {
            let recorded = self.await_recorded_result(order, event.intent.as_str());
            if let Ok(Some(recorded)) = tokio::time::timeout(CHARGE_RESPONSE_WAIT, recorded).await
                && recorded.supersedes(end)
            {
                return true;
            }
        }
        Box::pin(self.handle_gateway_event(merchant, event)).await
    }

    /// Returns whether this outbox has reported the result, or has a call in flight that will learn it.
    fn try_skip_event(
        &self,
        merchant: Merchant<'_>,
        order: OrderId,
        end: FinalPaymentStatus,
        intent: &IntentId,
    ) -> bool {
        // A capture is marked as settled before its call ends, so this order of checks leaves no gap.
        self.0.asking.try_skip_webhook(order, merchant.account, end, intent) || self.is_settled(order, end)
    }

    /// Waits until the ledger has the response to an order's charge. Returns the final result of the payment
    /// `intent`, or `None` if the ledger has none or cannot be read.
    async fn await_recorded_result(&self, id: OrderId, intent: &str) -> Option<FinalPaymentStatus> {
        // After a takeover, the result may belong in another ledger than the one that is read here.
        if !matches!(ledger_for_order(&self.0.replica, id), Ok(OwningLedger::Partition)) {
            return None;
        }
        let mut delays = REREAD_BACKOFF.delays();
        loop {
            match self.read_nearest_order(id).await.ok()? {
                Some(order) if order.charge_task.is_some() && order.intent.is_none() => {}
                Some(order) => return recorded_result(&order, intent),
                None if self.0.replica.now_ms().abs_diff(id.millis()) < REPLICATION_LAG_MS_MAX => {}
                None => return None,
            }
            tokio::time::sleep(delays.advance()).await;
        }
    }

    /// Reads an order from this node's replica of its group, which may lag, or else from the group's leader.
    async fn read_nearest_order(&self, id: OrderId) -> Result<Option<Order>, Failure> {
        match self.0.replica.replica_for(Partition::Venue(id.partition())) {
            Some(replica) => Ok(replica.snapshot()?.ledger()?.order(id)?),
            None => Box::pin(self.fetch_order(id)).await,
        }
    }

    /// Reports an event to the ledger. Returns `false` if the event must be redelivered.
    pub(crate) async fn handle_gateway_event(&self, merchant: Merchant<'_>, event: GatewayEvent) -> bool {
        let report = payment_report(&event);
        match event.kind {
            EventKind::Intent(_) => {
                let Some((order, end)) = report else {
                    tracing::warn!(gateway = merchant.gateway, event = %event.id, "ignoring a gateway event without a Marquee order id");
                    return true;
                };
                if self.try_skip_event(merchant, order, end, &event.intent) {
                    return true;
                }
                match self.is_merchant_of(merchant, order).await {
                    Ok(true) => {}
                    other => return other.is_ok(),
                }
                // The event may be stale and has no amount, so fetch the intent.
                let Some(known) = self.client(merchant) else { return true };
                match known.intent(event.intent).await {
                    Ok(intent) => {
                        let result = charges::to_payment_result(&intent);
                        let is_end = charges::final_status(&result).is_some();
                        let keep = async {
                            if is_end {
                                let said = format_intent_status(&intent.status);
                                self.log_gateway_event(order, &event.id, None, said).await;
                            }
                        };
                        tokio::join!(self.settle_payment(order, result), keep);
                    }
                    // If the charge task is still running, it polls again.
                    Err(error) => {
                        tracing::debug!(%order, %error, "failed to fetch the payment intent of a gateway event");
                        self.request_payment_poll(order);
                        return !self.has_no_charge_task(order);
                    }
                }
            }
            EventKind::Refund(refund) => {
                return self.record_refund(merchant, refund.id, Some(&event.id)).await;
            }
            EventKind::Dispute(dispute) => return self.record_dispute(merchant, dispute.id).await,
        }
        true
    }
}

/// Returns the order of a payment event, and the final result that makes the event redundant.
fn payment_report(event: &GatewayEvent) -> Option<(OrderId, FinalPaymentStatus)> {
    let EventKind::Intent(status) = &event.kind else { return None };
    let end = if *status == IntentStatus::Succeeded {
        FinalPaymentStatus::Captured
    } else {
        FinalPaymentStatus::Declined
    };
    Some((event.order.as_deref()?.parse().ok()?, end))
}

/// Returns the final result that an order has for the payment `intent`. A decline does not record its intent.
fn recorded_result(order: &Order, intent: &str) -> Option<FinalPaymentStatus> {
    match order.payment {
        PaymentStatus::Captured { .. } => {
            (order.intent.as_deref() == Some(intent)).then_some(FinalPaymentStatus::Captured)
        }
        PaymentStatus::Declined { .. } => Some(FinalPaymentStatus::Declined),
        PaymentStatus::Free
        | PaymentStatus::Invoiced
        | PaymentStatus::Pending
        | PaymentStatus::ActionRequired { .. } => None,
    }
}
