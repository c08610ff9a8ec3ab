//! Refunds and disputes that the gateway reports: the result of one of Marquee's refunds, a manual refund in the
//! gateway's dashboard, or a buyer's chargeback.
//!
//! An event may be out of date, so the current state is fetched from the gateway and reported to the ledger.

use futures_util::future::BoxFuture;
use marquee_ledger::OrderId;
use marquee_ledger::operations::migration::GatewayResult;
use marquee_ledger::orders::order::{GatewayRefundState, RefundStatus as BookedStatus};
use marquee_payments::{
    DisputeId, DisputeStatus, EventId, GatewayError, IntentId, IntentStatus, Money, PaymentGateway,
    PaymentRecord, Refund, RefundId, RefundStatus,
};

use super::call_log::format_refund_status;
use super::charges::to_payment_result;
use super::merchants::{Merchant, is_unknown_to_gateway};
use super::reconciliation::LookupError;
use crate::outbox::Outbox;
use crate::recovery::lost_payments::RecoveryError;
use crate::refunds::gateway_refunds;
use crate::refunds::matching::find_by_key;

impl Outbox {
    /// Records a refund's current state in the ledger. Returns `false` if this must be retried.
    pub(super) async fn record_refund(
        &self,
        merchant: Merchant<'_>,
        refund: RefundId,
        event: Option<&EventId>,
    ) -> bool {
        let Some(known) = self.client(merchant) else { return true };
        let refund = match known.refund_status(refund).await {
            Ok(refund) => refund,
            Err(error) => return is_permanent_error(&error, "a refund"),
        };
        if changes_debts(&refund)
            && !self.record_earlier_refunds(merchant, &*known, &refund.intent, Some(&refund.id)).await
        {
            return false;
        }
        self.record_fetched_refund(merchant, refund, event).await
    }

    /// Records a payment's failed refunds and dashboard refunds that precede `later` at the gateway, or else all of
    /// them. Returns `false` if this must be retried.
    ///
    /// A failure creates a debt and a dashboard refund pays debts, so their order decides what the buyer is owed.
    /// Events arrive in any order, or not at all.
    pub(crate) fn record_earlier_refunds<'a>(
        &'a self,
        merchant: Merchant<'a>,
        gateway: &'a dyn PaymentGateway,
        intent: &'a IntentId,
        later: Option<&'a RefundId>,
    ) -> BoxFuture<'a, bool> {
        Box::pin(async move {
            let history = match gateway.refund_history(intent.clone()).await {
                Ok(history) => history,
                Err(error) => return is_permanent_error(&error, "a payment's refunds"),
            };
            for refund in history {
                if Some(&refund.id) == later {
                    break;
                }
                if changes_debts(&refund) && !self.record_fetched_refund(merchant, refund, None).await {
                    return false;
                }
            }
            true
        })
    }

    /// Prepares `record` for a recovery, which books failures first and lets every lost refund pay their debts.
    ///
    /// Removes each refund that the ledger counts as paid and that failed after Marquee's last refund, because no lost
    /// refund can be its retry. Its own event records the failure. Then records the dashboard refunds that precede a
    /// remaining failure. Returns `false` if this must be retried.
    pub(crate) async fn order_failures_for_recovery(
        &self,
        merchant: Merchant<'_>,
        gateway: &dyn PaymentGateway,
        order: OrderId,
        record: &mut PaymentRecord,
    ) -> Result<bool, RecoveryError> {
        if !record.refunds.iter().any(|(refund, _metadata)| has_failed(refund)) {
            return Ok(true);
        }
        let history = gateway.refund_history(record.intent.id.clone()).await?;
        let Some(order) = self.fetch_order(order).await? else { return Ok(false) };
        for late in history.iter().rev().take_while(|refund| changes_debts(refund)) {
            let own = late.key.as_deref().and_then(|key| find_by_key(&order, key));
            let is_booked_as_paid = own.is_some_and(|own| own.status == BookedStatus::Settled);
            if has_failed(late) && (is_booked_as_paid || order.has_gateway_entry(late.id.as_str())) {
                record.refunds.retain(|(refund, _metadata)| refund.id != late.id);
            }
        }
        if history.iter().any(is_paid_from_dashboard) {
            for (refund, _metadata) in &record.refunds {
                if has_failed(refund)
                    && !self.record_earlier_refunds(merchant, gateway, &refund.intent, Some(&refund.id)).await
                {
                    return Ok(false);
                }
            }
        }
        Ok(true)
    }

    async fn record_fetched_refund(
        &self,
        merchant: Merchant<'_>,
        refund: Refund,
        event: Option<&EventId>,
    ) -> bool {
        let key = refund.key.as_deref().unwrap_or_default();
        let mut own = gateway_refunds::parse_idempotency_key(key);
        if let Some((id, _number)) = own {
            match self.is_merchant_of(merchant, id).await {
                Ok(true) => {}
                other => return other.is_ok(),
            }
            match self.fetch_recording_order(id).await {
                Ok(Some(order)) if find_by_key(&order, key).is_some() => {}
                // A recovered refund is stored like one from the dashboard.
                Ok(Some(order)) if order.has_gateway_entry(refund.id.as_str()) => own = None,
                Ok(_lost) => {
                    tracing::warn!(order = %id, refund = %refund.id, "ignoring a refund that the ledger has lost; run `marquee payments reconcile`");
                    return true;
                }
                Err(LookupError) => return false,
            }
        }
        let Some((order, number)) = own else {
            let Some(act) = to_refund_state(&refund.status) else { return true };
            return self
                .record_reversal(merchant, refund.intent, (refund.id.as_str(), &refund.amount, act))
                .await;
        };
        if let Some(result) = gateway_refunds::to_refund_result(&refund.status) {
            let log = async {
                if let Some(event) = event {
                    self.log_gateway_event(order, event, Some(number), format_refund_status(&refund.status))
                        .await;
                }
            };
            tokio::join!(self.settle_refund(order, number, result), log);
        }
        true
    }

    /// Records a dispute's current state in the ledger. Returns `false` if this must be retried.
    pub(crate) async fn record_dispute(&self, merchant: Merchant<'_>, dispute: DisputeId) -> bool {
        let Some(known) = self.client(merchant) else { return true };
        let dispute = match known.dispute(dispute).await {
            Ok(dispute) => dispute,
            Err(error) => return is_permanent_error(&error, "a dispute"),
        };
        let Some(act) = to_dispute_state(dispute.status) else { return true };
        self.record_reversal(merchant, dispute.intent, (dispute.id.as_str(), &dispute.amount, act)).await
    }

    /// Records a refund or dispute against a payment. Settles the payment first, because its own event may
    /// have been lost.
    async fn record_reversal(
        &self,
        merchant: Merchant<'_>,
        payment: IntentId,
        (name, amount, act): (&str, &Money, GatewayRefundState),
    ) -> bool {
        let Some(known) = self.client(merchant) else { return true };
        let intent = match known.intent(payment).await {
            Ok(intent) => intent,
            Err(error) => return is_permanent_error(&error, "a payment"),
        };
        let Ok(order) = intent.order.parse::<OrderId>() else { return true };
        match self.is_merchant_of(merchant, order).await {
            Ok(true) => {}
            other => return other.is_ok(),
        }
        if amount.currency != intent.amount.currency {
            tracing::error!(%order, gateway = merchant.gateway, name, ?amount, "refund or dispute not recorded: its currency differs from the payment's; check it at the \
             gateway");
            return true;
        }
        if intent.status == IntentStatus::Succeeded {
            self.settle_payment(order, to_payment_result(&intent)).await;
        }
        tracing::info!(%order, gateway = merchant.gateway, name, ?amount, ?act, "recording a refund or dispute from the gateway");
        let intent = intent.id.to_string();
        let gateway_name = name.to_owned();
        let news = GatewayResult::AtGateway { intent, name: gateway_name, amount: amount.minor, act };
        if let Err(refusal) = self.report_gateway_result(order, news).await {
            tracing::error!(%order, %refusal, "the ledger rejected a refund or dispute from the gateway");
            return true;
        }
        self.notify_organizer(order, name, act).await
    }

    /// Returns the order that an intent pays, if it is a Marquee order.
    pub(crate) async fn order_for_intent(
        &self,
        merchant: Merchant<'_>,
        intent: &IntentId,
    ) -> Result<Option<OrderId>, GatewayError> {
        let Some(known) = self.client(merchant) else { return Ok(None) };
        Ok(known.intent(intent.clone()).await?.order.parse().ok())
    }
}

/// Returns the ledger's state for a refund that was made at the gateway, or `None` while it is pending.
pub(super) const fn to_refund_state(status: &RefundStatus) -> Option<GatewayRefundState> {
    match status {
        RefundStatus::Pending => None,
        RefundStatus::Succeeded => Some(GatewayRefundState::Refunded),
        RefundStatus::Failed { .. } => Some(GatewayRefundState::RefundFailed),
    }
}

/// Returns the ledger's state for a dispute, or `None` for an inquiry, which moves no money.
pub(super) const fn to_dispute_state(status: DisputeStatus) -> Option<GatewayRefundState> {
    match status {
        DisputeStatus::Inquiry => None,
        DisputeStatus::Open => Some(GatewayRefundState::Disputed),
        DisputeStatus::Won => Some(GatewayRefundState::DisputeWon),
        DisputeStatus::Lost => Some(GatewayRefundState::DisputeLost),
    }
}

pub(super) fn changes_debts(refund: &Refund) -> bool {
    has_failed(refund) || is_paid_from_dashboard(refund)
}

const fn has_failed(refund: &Refund) -> bool {
    matches!(refund.status, RefundStatus::Failed { .. })
}

fn is_paid_from_dashboard(refund: &Refund) -> bool {
    refund.status == RefundStatus::Succeeded
        && refund.key.as_deref().and_then(gateway_refunds::parse_idempotency_key).is_none()
}

/// Returns whether a retry is pointless. If an accessible account lacks a payment, refund or dispute, it
/// does not belong to Marquee.
fn is_permanent_error(error: &GatewayError, what: &str) -> bool {
    tracing::debug!(%error, "failed to fetch {what} from the gateway");
    is_unknown_to_gateway(error)
}
