//! Handles a gateway's webhooks. They may arrive early, late, twice or never, so the ledger checks each event
//! against its own state.

use futures_util::{StreamExt, stream};
use http::HeaderMap;
use jiff::Timestamp;
use marquee_payments::{EventKind, GatewayEvent, IntentStatus, WebhookError};

use super::calls::{intent_words, refund_words};
use super::{End, Outbox, charges, refunds};

/// The number of events from one webhook request that are processed concurrently, so that they share log
/// entries.
const AT_ONCE: usize = 512;

/// The reason a webhook delivery was not accepted.
#[derive(Debug, thiserror::Error)]
pub enum WebhookRefused {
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
    /// Processes a gateway's webhook delivery. Returns once the ledger has all of its events.
    ///
    /// # Errors
    /// If the delivery is invalid, in which case none of it was used, or if it must be redelivered.
    pub async fn webhook(
        &self,
        gateway: &str,
        headers: &HeaderMap,
        body: &[u8],
    ) -> Result<(), WebhookRefused> {
        let known = self.0.gateways.get(gateway).ok_or(WebhookRefused::UnknownGateway)?;
        let events = known.webhook(headers, body, Timestamp::now())?;
        let known = stream::iter(events).map(|event| self.event(gateway, event)).buffer_unordered(AT_ONCE);
        let all = known.fold(true, |all, is_known| async move { all && is_known }).await;
        if all { Ok(()) } else { Err(WebhookRefused::NotYet) }
    }

    /// Reports an event to the ledger. Returns `false` if the event must be redelivered.
    pub(super) async fn event(&self, gateway: &str, event: GatewayEvent) -> bool {
        let order = event.order.as_deref().and_then(|order| order.parse().ok());
        match event.kind {
            EventKind::Intent(as_it_was) => {
                let Some(order) = order else {
                    tracing::warn!(gateway, event = %event.id, "ignoring a gateway event without a Marquee order id");
                    return true;
                };
                // A call in flight for this order gets the same result and reports it to the ledger.
                let end = if as_it_was == IntentStatus::Succeeded { End::Captured } else { End::Declined };
                if self.is_settled(order, end) || self.0.asking.passes_over(order) {
                    return true;
                }
                // The event may be stale and has no amount, so fetch the intent.
                let Some(known) = self.0.gateways.get(gateway) else { return true };
                match known.intent(event.intent).await {
                    Ok(intent) => {
                        let result = charges::result_of(&intent);
                        let is_end = charges::end_of(&result).is_some();
                        let keep = async {
                            if is_end {
                                let said = intent_words(&intent.status);
                                self.keep_event(order, &event.id, None, said).await;
                            }
                        };
                        tokio::join!(self.settle(order, result), keep);
                    }
                    // If the charge task is still running, it polls again.
                    Err(error) => {
                        tracing::debug!(%order, %error, "failed to fetch the payment intent of a gateway event");
                        return !self.is_left_alone(order);
                    }
                }
            }
            EventKind::Refund(refund) => {
                let named = refund.key.as_deref().and_then(refunds::read_key);
                let Some((order, number)) = named else {
                    return self.refunded_at_gateway(gateway, refund).await;
                };
                if let Some(result) = refunds::result_of(&refund.status) {
                    let said = refund_words(&refund.status);
                    let settle = self.refunded(order, number, result);
                    tokio::join!(settle, self.keep_event(order, &event.id, Some(number), said));
                }
            }
            EventKind::Dispute(dispute) => return self.disputed(gateway, dispute).await,
        }
        true
    }
}
