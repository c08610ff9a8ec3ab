//! The messages with which a confined box office gets its HTTPS certificate through a full node.
//!
//! An order takes longer than a request may, so the box office repeats its request until the result is ready. The
//! private key is in neither message.

use std::sync::{Arc, Weak};

use marquee_compile_once::compile_once;
use marquee_replication::NodeId;
use serde::{Deserialize, Serialize};

use crate::key_rotation::{KeyReply, KeyRequest, ask};
use crate::membership::net::ClusterNetwork;

/// A box office's request for a certificate. None of it can be trusted.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct OrderRequest {
    /// The box office's `http.acme.directory`.
    pub directory: String,
    /// The certificate signing request (CSR), in DER format.
    pub csr: Vec<u8>,
}

impl OrderRequest {
    /// Creates a request for the ACME server at `directory`.
    #[must_use]
    pub const fn new(directory: String, csr: Vec<u8>) -> Self {
        Self { directory, csr }
    }
}

/// The state of an order.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum OrderReply {
    /// The order is in progress.
    Pending,
    /// The certificate chain, in PEM format.
    Issued(String),
    /// The order was rejected or has failed.
    Failed {
        /// An explanation for the operator.
        reason: String,
        /// The time before which another request is pointless.
        retry_in_seconds: u64,
    },
}

/// Orders certificates for box offices.
pub trait OrderHandler: Send + Sync {
    /// Starts an order or returns its state, without blocking. `office` is the authenticated sender.
    fn handle(self: Arc<Self>, office: NodeId, request: OrderRequest) -> OrderReply;
}

/// Passes box offices' requests to `handler` for as long as it exists.
pub fn serve_orders(net: &ClusterNetwork, handler: Weak<dyn OrderHandler>) {
    *net.order_handler.lock() = Some(handler);
}

/// Returns `None` if the peer does not respond, does not terminate TLS, or runs an earlier version.
#[compile_once]
pub async fn request_order(net: &ClusterNetwork, peer: NodeId, request: OrderRequest) -> Option<OrderReply> {
    let reply = ask(net, peer, KeyRequest::OfficeOrder(request)).await?;
    if let KeyReply::OfficeOrder(reply) = reply { Some(reply) } else { None }
}

pub(crate) fn handle_order(
    net: &ClusterNetwork,
    office: NodeId,
    request: OrderRequest,
) -> Option<OrderReply> {
    let handler = net.order_handler.lock().as_ref()?.upgrade()?;
    Some(handler.handle(office, request))
}
