//! Gateway calls that one node makes for another that has no API key.
//!
//! The sender is not trusted. A relay is limited to one order, and [`RelayedCall::execute`] touches and returns only
//! the payments that name that order.

use std::sync::Arc;
use std::time::Duration;

use axum::http::HeaderMap;
use jiff::Timestamp;
use marquee_outbound::WebhookError;
use marquee_retry::Backoff;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use crate::{
    ChargeRequest, GatewayError, GatewayEvent, GatewayFuture, Intent, IntentId, PaymentGateway, PollSubject,
    PurchaseDetails, Refund, RefundId, RefundRequest,
};

/// Sends an encoded [`RelayedCall`] to the node with the key, and returns that node's response.
pub type RelayTransport = Box<dyn Fn(Vec<u8>) -> GatewayFuture<'static, Vec<u8>> + Send + Sync>;

/// A call about one order. The names of the variants and of their fields are sent between nodes.
#[derive(Debug, Serialize, Deserialize)]
pub enum RelayedCall {
    /// A charge with its metadata.
    Charge(ChargeRequest, String),
    /// See [`PaymentGateway::intent`].
    Intent(IntentId),
    /// See [`PaymentGateway::find`].
    Find,
    /// See [`PaymentGateway::cancel_intent`].
    Cancel(IntentId),
    /// A refund with its metadata.
    Refund(RefundRequest, String),
    /// See [`PaymentGateway::find_refund`].
    FindRefund(IntentId, String),
    /// See [`PaymentGateway::refund_status`].
    RefundStatus(RefundId),
}

impl RelayedCall {
    /// Decodes a call that a [`RelayedGateway`] sent.
    pub fn decode(bytes: &[u8]) -> Option<Self> {
        serde_json::from_slice(bytes).ok()
    }

    /// Encodes the response to a call that failed or was not made.
    pub fn error_response(error: GatewayError) -> Vec<u8> {
        encode(&Err::<(), _>(error))
    }

    /// Makes the call if it concerns `order`, and returns the encoded response. `details` describe a charge.
    pub async fn execute(
        self,
        gateway: &dyn PaymentGateway,
        order: &str,
        details: Option<PurchaseDetails>,
    ) -> Vec<u8> {
        self.try_execute(gateway, order, details).await.unwrap_or_else(Self::error_response)
    }

    async fn try_execute(
        self,
        gateway: &dyn PaymentGateway,
        order: &str,
        details: Option<PurchaseDetails>,
    ) -> Result<Vec<u8>, GatewayError> {
        Ok(match self {
            Self::Charge(request, metadata) => {
                require(request.order == order && request.key == order)?;
                success(&gateway.charge_with_metadata(request, details, metadata).await?)
            }
            Self::Intent(intent) => success(&intent_of_order(gateway, order, &intent).await?),
            Self::Find => success(&gateway.find(order.to_owned()).await?),
            Self::Cancel(intent) => {
                intent_of_order(gateway, order, &intent).await?;
                success(&gateway.cancel_intent(intent).await?)
            }
            Self::Refund(request, metadata) => {
                require(request.order == order && request.key.starts_with(order))?;
                intent_of_order(gateway, order, &request.intent).await?;
                success(&gateway.refund_with_metadata(request, metadata).await?)
            }
            Self::FindRefund(intent, key) => {
                intent_of_order(gateway, order, &intent).await?;
                success(&gateway.find_refund(intent, key).await?)
            }
            Self::RefundStatus(refund) => {
                let refund = gateway.refund_status(refund).await?;
                intent_of_order(gateway, order, &refund.intent).await?;
                success(&refund)
            }
        })
    }
}

/// The gateway for one order, on a node that does not call the gateway itself.
pub struct RelayedGateway {
    local: Arc<dyn PaymentGateway>,
    transport: RelayTransport,
}

impl RelayedGateway {
    /// Creates the relay. `local` supplies only the gateway's name and timing, and makes no call.
    pub fn new(local: Arc<dyn PaymentGateway>, transport: RelayTransport) -> Self {
        Self { local, transport }
    }

    fn send<T: DeserializeOwned + Send + 'static>(&self, call: &RelayedCall) -> GatewayFuture<'_, T> {
        let response = (self.transport)(encode(call));
        Box::pin(async move {
            let bytes = response.await?;
            serde_json::from_slice::<Result<T, GatewayError>>(&bytes)
                .unwrap_or_else(|error| Err(GatewayError::unknown(error.to_string())))
        })
    }
}

impl PaymentGateway for RelayedGateway {
    fn name(&self) -> &'static str {
        self.local.name()
    }

    fn charge(&self, request: ChargeRequest) -> GatewayFuture<'_, Intent> {
        self.charge_with_metadata(request, None, String::new())
    }

    fn charge_with_metadata(
        &self,
        request: ChargeRequest,
        _details: Option<PurchaseDetails>,
        metadata: String,
    ) -> GatewayFuture<'_, Intent> {
        self.send(&RelayedCall::Charge(request, metadata))
    }

    fn poll_schedule(&self, subject: PollSubject) -> Backoff {
        self.local.poll_schedule(subject)
    }

    fn intent(&self, intent: IntentId) -> GatewayFuture<'_, Intent> {
        self.send(&RelayedCall::Intent(intent))
    }

    fn find(&self, _order: String) -> GatewayFuture<'_, Option<Intent>> {
        self.send(&RelayedCall::Find)
    }

    fn search_lag(&self) -> Duration {
        self.local.search_lag()
    }

    fn refund(&self, request: RefundRequest) -> GatewayFuture<'_, Refund> {
        self.refund_with_metadata(request, String::new())
    }

    fn refund_with_metadata(&self, request: RefundRequest, metadata: String) -> GatewayFuture<'_, Refund> {
        self.send(&RelayedCall::Refund(request, metadata))
    }

    fn find_refund(&self, intent: IntentId, key: String) -> GatewayFuture<'_, Option<Refund>> {
        self.send(&RelayedCall::FindRefund(intent, key))
    }

    fn refund_status(&self, refund: RefundId) -> GatewayFuture<'_, Refund> {
        self.send(&RelayedCall::RefundStatus(refund))
    }

    fn cancel_intent(&self, intent: IntentId) -> GatewayFuture<'_, Intent> {
        self.send(&RelayedCall::Cancel(intent))
    }

    fn has_app_approvals(&self) -> bool {
        self.local.has_app_approvals()
    }

    fn webhook(
        &self,
        _headers: &HeaderMap,
        _body: &[u8],
        _now: Timestamp,
    ) -> Result<Vec<GatewayEvent>, WebhookError> {
        Err(WebhookError::Forged)
    }
}

async fn intent_of_order(
    gateway: &dyn PaymentGateway,
    order: &str,
    intent: &IntentId,
) -> Result<Intent, GatewayError> {
    let intent = gateway.intent(intent.clone()).await?;
    require(intent.order == order)?;
    Ok(intent)
}

fn require(is_of_order: bool) -> Result<(), GatewayError> {
    if is_of_order {
        Ok(())
    } else {
        Err(GatewayError::refused("other_order", "the call concerns another order"))
    }
}

fn success(value: &impl Serialize) -> Vec<u8> {
    encode(&Ok::<_, GatewayError>(value))
}

fn encode(value: &impl Serialize) -> Vec<u8> {
    // Encoding strings and numbers cannot fail.
    serde_json::to_vec(value).unwrap_or_default()
}
