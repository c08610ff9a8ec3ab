//! Serves RPC requests from other nodes.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use marquee_replication::NodeId;
use marquee_replication::transport::{Dispatcher, DuplexStream, TrafficKind, Transport, TransportError};
use marquee_state::catalog::CatalogCache;
use marquee_state::directory::SharedDirectoryView;
use tokio::sync::Semaphore;

use super as rpc;
use super::leader_client::{LocalHandler, RpcResponse};
use super::{Envelope, Reply};
use crate::box_office::admission;
use crate::box_office::budgets::Budgets;
use crate::replica::Failure;
use crate::rpc::read_witness;
use crate::rpc::read_witness::ReadWitness;

/// Maximum concurrent requests. Further ones are dropped, and their senders try another node.
const MAX_CONCURRENT_REQUESTS: usize = 8_192;
/// Upper bound on the timeout that a sender may request.
const MAX_REQUEST_TIMEOUT: Duration = Duration::from_secs(120);

/// Filters a peer's request: returns the request to run.
type RequestFilter = dyn Fn(NodeId, Envelope) -> Result<Envelope, Rejection> + Send + Sync;

enum Rejection {
    NotPermitted,
    OverBudget,
}

/// Serves all requests unfiltered. For transports without certificates, where no node is confined.
pub fn serve(switch: &Dispatcher, local: Arc<dyn LocalHandler>) {
    serve_with_filter(switch, local, Arc::new(|_from, envelope| Ok(envelope)));
}

/// Serves requests, filtering those from confined box offices through [`admission`].
pub fn serve_with_admission(
    switch: &Dispatcher,
    local: Arc<dyn LocalHandler>,
    transport: Arc<dyn Transport>,
    views: Arc<SharedDirectoryView>,
    catalog: Arc<CatalogCache>,
) {
    let budgets = Budgets::default();
    let gate = move |from: NodeId, envelope: Envelope| -> Result<Envelope, Rejection> {
        if !transport.is_confined(from) {
            return Ok(envelope);
        }
        let Envelope { group, wait_ms, request, .. } = envelope;
        let request = admission::admit_request(&views.current(), &catalog, from, group, request)
            .ok_or(Rejection::NotPermitted)?;
        if !budgets.try_spend(from, &request) {
            return Err(Rejection::OverBudget);
        }
        // A confined box office is not trusted as the witness of a read, or with the traces of orders.
        Ok(Envelope { group, wait_ms, request, vote: None, traces: Vec::new() })
    };
    serve_with_filter(switch, local, Arc::new(gate));
}

fn serve_with_filter(switch: &Dispatcher, local: Arc<dyn LocalHandler>, gate: Arc<RequestFilter>) {
    let places = Arc::new(Semaphore::new(MAX_CONCURRENT_REQUESTS));
    switch.on_stream(TrafficKind::Forward, move |from, stream| {
        let Ok(place) = Arc::clone(&places).try_acquire_owned() else {
            tracing::warn!(%from, "rejected a peer request: too many concurrent requests");
            return;
        };
        let local = Arc::clone(&local);
        let gate = Arc::clone(&gate);
        tokio::spawn(async move {
            if let Err(error) = handle_stream(&*local, &*gate, from, stream).await {
                tracing::debug!(%from, %error, "stream of a peer request failed");
            }
            drop(place);
        });
    });
}

async fn handle_stream(
    local: &dyn LocalHandler,
    gate: &RequestFilter,
    from: NodeId,
    mut stream: DuplexStream,
) -> Result<(), TransportError> {
    let frame: Option<Bytes> = stream.receiver.receive().await?;
    let Some(envelope) = frame.as_ref().and_then(rpc::decode_message::<Envelope>) else {
        tracing::debug!(%from, "rejected a peer request: cannot decode it");
        return Ok(());
    };
    let group = envelope.group;
    let Envelope { wait_ms, request, vote, traces, .. } = match gate(from, envelope) {
        Ok(envelope) => envelope,
        Err(rejection) => {
            let (reason, reply) = match rejection {
                Rejection::NotPermitted => {
                    ("not permitted for a confined box office", Reply::Failed(Failure::Confined.to_string()))
                }
                Rejection::OverBudget => (
                    "the box office is over its hourly limit of e-mails or audit log entries",
                    Reply::Overloaded,
                ),
            };
            tracing::warn!(%from, %group, "rejected a peer request: {reason}");
            stream.sender.send(rpc::encode_message(&reply)).await?;
            return stream.sender.finish();
        }
    };
    if !traces.is_empty() {
        local.record_traces(group, &traces);
    }
    let wait = Duration::from_millis(wait_ms).min(MAX_REQUEST_TIMEOUT);
    let witness = vote.map(|vote| ReadWitness { group, node: from, vote });
    let handler = read_witness::scope(witness, local.run(group, request));
    // On timeout the sender has stopped waiting. A command already in the log is still applied.
    let Ok(RpcResponse { reply, rest }) = tokio::time::timeout(wait, handler).await else {
        return Ok(());
    };
    let is_open = reply.has_more_frames();
    stream.sender.send(rpc::encode_message(&reply)).await?;
    if let Some(mut rest) = rest.filter(|_rest| is_open) {
        while let Some(frame) = rest.receive().await? {
            stream.sender.send(frame).await?;
        }
    }
    stream.sender.finish()
}
