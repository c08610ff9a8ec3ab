//! Refunds and disputes that originate outside Marquee: a manual refund in the gateway's dashboard, or a
//! buyer's chargeback.
//!
//! An event may be out of date, so the current state is fetched from the gateway and reported to the ledger.

use marquee_ledger::OrderId;
use marquee_ledger::migration::News;
use marquee_ledger::order::GatewayAct;
use marquee_payments::{
    Dispute, DisputeStatus, Fate, GatewayError, IntentId, IntentStatus, Money, Refund, RefundStatus,
};

use super::Outbox;
use super::charges::result_of;

impl Outbox {
    /// Records a refund that was made directly at the gateway. Returns `false` if this must be retried.
    pub(super) async fn refunded_at_gateway(&self, gateway: &str, refund: Refund) -> bool {
        let Some(known) = self.0.gateways.get(gateway) else { return true };
        let refund = match known.refund_status(refund.id).await {
            Ok(refund) => refund,
            Err(error) => return is_in_vain(&error, "a refund"),
        };
        let act = match refund.status {
            RefundStatus::Pending => return true,
            RefundStatus::Succeeded => GatewayAct::Refunded,
            RefundStatus::Failed { .. } => GatewayAct::RefundFailed,
        };
        self.acted(gateway, refund.intent, (refund.id.as_str(), &refund.amount, act)).await
    }

    /// Records a dispute in the ledger. Returns `false` if this must be retried.
    pub(super) async fn disputed(&self, gateway: &str, dispute: Dispute) -> bool {
        let Some(known) = self.0.gateways.get(gateway) else { return true };
        let dispute = match known.dispute(dispute.id).await {
            Ok(dispute) => dispute,
            Err(error) => return is_in_vain(&error, "a dispute"),
        };
        let act = match dispute.status {
            DisputeStatus::Inquiry => return true,
            DisputeStatus::Open => GatewayAct::Disputed,
            DisputeStatus::Won => GatewayAct::DisputeWon,
            DisputeStatus::Lost => GatewayAct::DisputeLost,
        };
        self.acted(gateway, dispute.intent, (dispute.id.as_str(), &dispute.amount, act)).await
    }

    /// Records a refund or dispute against a payment. Settles the payment first, because its own event may
    /// have been lost.
    async fn acted(
        &self,
        gateway: &str,
        payment: IntentId,
        (name, amount, act): (&str, &Money, GatewayAct),
    ) -> bool {
        let Some(known) = self.0.gateways.get(gateway) else { return true };
        let intent = match known.intent(payment).await {
            Ok(intent) => intent,
            Err(error) => return is_in_vain(&error, "a payment"),
        };
        let Ok(order) = intent.order.parse::<OrderId>() else { return true };
        if amount.currency != intent.amount.currency {
            tracing::error!(%order, gateway, name, ?amount, "refund or dispute not recorded: its currency differs from the payment's; check it at the \
             gateway");
            return true;
        }
        if intent.status == IntentStatus::Succeeded {
            self.settle(order, result_of(&intent)).await;
        }
        tracing::info!(%order, gateway, name, ?amount, ?act, "recording a refund or dispute from the gateway");
        let (intent, told) = (intent.id.to_string(), name.to_owned());
        let news = News::AtGateway { intent, name: told, amount: amount.minor, act };
        if let Err(refusal) = self.tell_of(order, news).await {
            tracing::error!(%order, %refusal, "the ledger rejected a refund or dispute from the gateway");
            return true;
        }
        self.tell_organizer(order, name, act).await
    }

    /// Returns the order that an intent pays, if it is a Marquee order.
    pub(super) async fn order_of(
        &self,
        gateway: &str,
        intent: &IntentId,
    ) -> Result<Option<OrderId>, GatewayError> {
        let Some(known) = self.0.gateways.get(gateway) else { return Ok(None) };
        Ok(known.intent(intent.clone()).await?.order.parse().ok())
    }
}

/// Returns whether a retry is pointless. If the gateway refuses to return a payment, refund or dispute, it
/// does not belong to Marquee.
fn is_in_vain(error: &GatewayError, what: &str) -> bool {
    tracing::debug!(%error, "failed to fetch {what} from the gateway");
    error.fate() == Fate::Refused
}
