//! Delivers the sandbox's events as webhooks, in batches, with bounded concurrency and retries.

use std::sync::Arc;
use std::time::Duration;

use axum::http::{HeaderValue, Request, Uri, header};
use bytes::Bytes;
use http_body_util::Full;
use jiff::Timestamp;
use marquee_outbound::StandardWebhook;
use marquee_retry::Backoff;
use tokio::task::JoinSet;

use super::server::{ServerState, StartError};
use super::wire::{EventView, WebhookBody, WebhookKind};
use super::{Limits, WebhookTarget};
use crate::http::HttpClient;

/// The timeout of one delivery attempt.
const ATTEMPT_TIMEOUT: Duration = Duration::from_secs(10);
const BACKOFF_MAX: Duration = Duration::from_secs(60);

/// Signs and sends webhooks to the configured endpoint.
pub(super) struct WebhookSender {
    client: HttpClient,
    url: Uri,
    signer: StandardWebhook,
    limits: Limits,
}

impl WebhookSender {
    pub(super) fn new(to: &WebhookTarget, limits: Limits) -> Result<Self, StartError> {
        let url: Option<Uri> = to.url.parse().ok().filter(|url: &Uri| url.host().is_some());
        Ok(Self {
            client: HttpClient::new(ATTEMPT_TIMEOUT),
            url: url.ok_or_else(|| StartError::WebhookUrl(to.url.clone()))?,
            signer: StandardWebhook::new(&to.secret)?,
            limits,
        })
    }

    /// Retries until the endpoint responds with 2xx or the attempts run out. Returns whether it succeeded.
    async fn deliver(&self, id: &str, body: &Bytes) -> bool {
        let first = self.limits.backoff;
        let mut delays = Backoff::exponential(first, BACKOFF_MAX.max(first)).delays();
        for attempt in 1..=self.limits.attempts {
            if attempt > 1 {
                tokio::time::sleep(delays.advance()).await;
            }
            match self.client.send(self.build_request(id, body)).await {
                Ok(answer) if answer.status.is_success() => return true,
                Ok(answer) => {
                    tracing::debug!(id, attempt, status = %answer.status, "webhook endpoint rejected a delivery")
                }
                Err(error) => tracing::debug!(id, attempt, %error, "webhook delivery failed"),
            }
        }
        tracing::warn!(id, url = %self.url, "giving up on a webhook delivery after the last retry");
        false
    }

    /// Builds the request. Each attempt is signed again, so that its timestamp is current.
    fn build_request(&self, id: &str, body: &Bytes) -> Request<Full<Bytes>> {
        let mut request = Request::new(Full::new(body.clone()));
        *request.method_mut() = axum::http::Method::POST;
        *request.uri_mut() = self.url.clone();
        *request.headers_mut() = self.signer.sign(id, body, Timestamp::now());
        request.headers_mut().insert(header::CONTENT_TYPE, HeaderValue::from_static("application/json"));
        request
    }
}

/// Delivers events until the server stops. Deliveries in flight or queued at that point are dropped.
pub(super) async fn run(shared: Arc<ServerState>, sender: WebhookSender) {
    let sender = Arc::new(sender);
    let mut under_way = JoinSet::new();
    loop {
        tokio::select! {
            () = shared.stopping.cancelled() => return,
            Some(_) = under_way.join_next(), if !under_way.is_empty() => {}
            () = shared.deliverable.notified(), if under_way.len() < sender.limits.deliveries_in_flight.max(1) => {
                // If events remain after this batch, `with_state` wakes this task again.
                let batch = shared.with_state(|book, _| book.take_event_batch());
                if !batch.is_empty() {
                    under_way.spawn(deliver_batch(Arc::clone(&shared), Arc::clone(&sender), batch));
                }
            }
        }
    }
}

async fn deliver_batch(shared: Arc<ServerState>, sender: Arc<WebhookSender>, batch: Vec<Arc<EventView>>) {
    let data: Vec<&EventView> = batch.iter().map(AsRef::as_ref).collect();
    let Some(first) = data.first() else { return };
    let id = format!("msg_{}", first.id);
    let delivery = WebhookBody { kind: WebhookKind::Events, timestamp: Timestamp::now(), data };
    // The views contain only strings and numbers.
    let body = serde_json::to_vec(&delivery).expect("a struct of strings and numbers serializes to JSON");
    drop(batch);
    let taken = sender.deliver(&id, &body.into()).await;
    shared.with_state(|book, _| {
        book.stats.deliveries += 1;
        book.stats.deliveries_given_up += u64::from(!taken);
    });
}
