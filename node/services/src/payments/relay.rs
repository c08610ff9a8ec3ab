//! Gateway calls that a full node makes for a confined box office, which must not hold the operator's API key.
//!
//! The calls go to the leader of the directory's group. [Admission](marquee_cluster::box_office::admission) has checked
//! that the order's venue is the box office's. The box office controls its own ledger, so the order's account is not
//! trusted: a charge must be on the seller's current account, and any other call must concern a payment that names the
//! order.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use marquee_cluster::rpc::leader_client::RpcError;
use marquee_cluster::rpc::{Reply, RpcRequest};
use marquee_ledger::payments::connected_charge::ConnectedCharge;
use marquee_ledger::{Money, OrderId};
use marquee_payments::{
    GatewayError, HOSTED_PAGE_METHOD, PaymentGateway, RelayTransport, RelayedCall, RelayedGateway,
};
use marquee_state::directory::DIRECTORY_GROUP;
use serde::de::IgnoredAny;
use tokio::time::Instant;

use super::charges::to_gateway_money;
use super::merchants::Merchant;
use crate::outbox::Outbox;

/// The timeout of a relayed call, which may take several calls to the gateway.
const RELAY_TIMEOUT: Duration = Duration::from_secs(60);

impl Outbox {
    /// Has a full node make the gateway calls for orders on connected accounts, and for all other orders too if
    /// `includes_operator` is set. Call it first before the outbox starts.
    pub fn relay_gateway_calls(&self, includes_operator: bool) {
        self.0.relays_connected.store(true, Ordering::Relaxed);
        self.0.relays_operator.store(includes_operator, Ordering::Relaxed);
    }

    /// Returns the client for an order's charge or refund task, or `None` if the gateway is not configured.
    pub(crate) fn task_client(
        &self,
        order: OrderId,
        gateway: &str,
        connected: Option<&ConnectedCharge>,
    ) -> Option<Arc<dyn PaymentGateway>> {
        let relays = if connected.is_some() { &self.0.relays_connected } else { &self.0.relays_operator };
        if !relays.load(Ordering::Relaxed) {
            return self.order_client(gateway, connected);
        }
        let leaders = Arc::clone(&self.0.replica.context().home_client);
        let transport: RelayTransport = Box::new(move |call| {
            let leaders = Arc::clone(&leaders);
            let request = RpcRequest::Gateway { order, call: call.into() };
            Box::pin(async move {
                let response = match leaders
                    .send(DIRECTORY_GROUP, &request, Instant::now() + RELAY_TIMEOUT, false)
                    .await
                {
                    Ok(response) => response,
                    Err(RpcError::NobodyHome(_)) => {
                        return Err(GatewayError::Unreachable {
                            reason: "no full node is reachable".to_owned(),
                        });
                    }
                    Err(RpcError::Unknown | RpcError::Undecided(_)) => return Err(no_response()),
                };
                if let Reply::Answer(bytes) = response.reply {
                    Ok(bytes.to_vec())
                } else {
                    Err(no_response())
                }
            })
        });
        Some(Arc::new(RelayedGateway::new(self.client(Merchant::operator(gateway))?, transport)))
    }

    /// Makes a gateway call for a box office's order, and returns the encoded response.
    pub async fn handle_relayed_call(&self, id: OrderId, call: &[u8]) -> Vec<u8> {
        self.try_relayed_call(id, call).await.unwrap_or_else(RelayedCall::error_response)
    }

    async fn try_relayed_call(&self, id: OrderId, call: &[u8]) -> Result<Vec<u8>, GatewayError> {
        let call = RelayedCall::decode(call).ok_or_else(|| rejection("the call is malformed"))?;
        // The box office retries, because this node's view of the order or of the catalog may lag.
        let retry = |reason: &str| GatewayError::Unreachable { reason: reason.to_owned() };
        let order = self.fetch_order(id).await.ok().flatten().filter(|order| order.id == id);
        let order = order.ok_or_else(|| retry("the full node cannot read the order"))?;
        let choice = &order.choice;
        let client = self.order_client(&choice.gateway, choice.connected.as_deref());
        let client = client.ok_or_else(|| rejection("the full node uses another payment gateway"))?;
        let mut details = None;
        if let RelayedCall::Charge(request, _metadata) = &call {
            let merchant = Merchant { gateway: &choice.gateway, account: choice.account() };
            if !self.sells_performance(merchant, order.performance) {
                return Err(retry("the order is not on its seller's gateway account"));
            }
            let purchase = Box::pin(self.fetch_accounts(&order)).await;
            let purchase = purchase.map_err(|_failure| retry("the full node cannot read the purchase"))?;
            let order_count = purchase.as_ref().map_or(1, |purchase| purchase.accounts.len());
            let amount = purchase.map_or_else(|| order.amount_due(), |purchase| purchase.amount_due(&order));
            if request.amount != to_gateway_money(Money { amount, currency: order.currency }) {
                return Err(rejection("the amount is not the order's total"));
            }
            if request.method == HOSTED_PAGE_METHOD {
                // A purchase's accounts do not name packages, so a season ticket's name stands for the whole basket.
                details = self.describe_purchase(&order, order_count, order_count).map(|details| *details);
            }
        }
        if let RelayedCall::Refund(request, _metadata) = &call
            && !Box::pin(self.clear_relayed_refund(&order, &request.key)).await?
        {
            return Err(retry("the refund may repeat one that a rollback lost"));
        }
        let is_charge = matches!(call, RelayedCall::Charge(..));
        let client = self.with_booking_number(&*client, id).unwrap_or(client);
        let response = call.execute(&*client, &id.to_string(), details).await;
        if is_charge && let Ok(result) = serde_json::from_slice::<Result<IgnoredAny, GatewayError>>(&response)
        {
            self.note_charge_result(choice.account(), result.as_ref().err(), || Some(order.performance));
        }
        Ok(response)
    }
}

fn no_response() -> GatewayError {
    GatewayError::Unknown { reason: "the full node did not respond to the relayed call".to_owned() }
}

fn rejection(message: &str) -> GatewayError {
    GatewayError::Refused { code: "relay_rejected".to_owned(), message: message.to_owned() }
}
