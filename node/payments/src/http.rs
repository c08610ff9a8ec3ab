//! The HTTP client for gateways and webhooks, with connection pooling, a deadline per call and a response
//! size limit.

use std::time::Duration;

use axum::http::{HeaderMap, HeaderValue, Request, StatusCode, Uri, header};
use bytes::Bytes;
use http_body_util::{BodyExt, Full, Limited};
use hyper_rustls::HttpsConnector;
use hyper_util::client::legacy::Client;
use hyper_util::client::legacy::connect::HttpConnector;
use hyper_util::rt::{TokioExecutor, TokioTimer};
use marquee_outbound::{Secret, connector, format_error_chain};

use super::{GatewayError, TraceHeaders};

/// The maximum response size, far above any documented gateway response.
const RESPONSE_BYTES_MAX: usize = 1 << 20;
/// The idle connection timeout, shorter than that of most servers.
const IDLE_TIMEOUT: Duration = Duration::from_secs(30);

/// Sends requests to a gateway or a webhook endpoint.
#[derive(Clone)]
pub(super) struct HttpClient {
    inner: Client<HttpsConnector<HttpConnector>, Full<Bytes>>,
    deadline: Duration,
}

/// A response with its complete body.
pub(super) struct HttpResponse {
    pub(super) status: StatusCode,
    pub(super) headers: HeaderMap,
    pub(super) body: Bytes,
}

impl HttpClient {
    /// Creates a client whose calls each end within `deadline`, including connecting.
    pub(super) fn new(deadline: Duration) -> Self {
        // Connecting times out before the deadline, so a connection failure is distinguishable from a request
        // with an unknown outcome.
        let tls = connector(deadline / 2);
        let inner = Client::builder(TokioExecutor::new())
            .pool_timer(TokioTimer::new())
            .pool_idle_timeout(IDLE_TIMEOUT)
            .build(tls);
        Self { inner, deadline }
    }

    /// Sends one request. Returns `Ok` for any HTTP status. An error indicates whether the request may have
    /// had an effect.
    pub(super) async fn send(&self, request: Request<Full<Bytes>>) -> Result<HttpResponse, GatewayError> {
        match tokio::time::timeout(self.deadline, self.send_without_deadline(request)).await {
            Ok(answer) => answer,
            Err(_elapsed) => Err(GatewayError::unknown(format!("no response within {:?}", self.deadline))),
        }
    }

    /// Sends one request to a gateway. Returns `Ok` for a 2xx or a definite 4xx rejection. Rate limiting and
    /// statuses that leave the outcome unknown become errors, the same for every gateway.
    pub(super) async fn call_gateway(
        &self,
        mut request: Request<Full<Bytes>>,
    ) -> Result<HttpResponse, GatewayError> {
        TraceHeaders::add_current(request.headers_mut());
        let answer = self.send(request).await?;
        match answer.status.as_u16() {
            429 => Err(GatewayError::Busy { retry_after: answer.retry_after() }),
            // 408: the server timed out reading the request. 424: one of its dependencies failed.
            408 | 424 | 500.. => Err(GatewayError::unknown(format!("status {}", answer.status))),
            200..=299 | 400.. => Ok(answer),
            _ => Err(GatewayError::unknown(format!("unexpected HTTP status {}", answer.status))),
        }
    }

    async fn send_without_deadline(
        &self,
        request: Request<Full<Bytes>>,
    ) -> Result<HttpResponse, GatewayError> {
        let response = self.inner.request(request).await.map_err(|error| {
            let reason = format_error_chain(&error);
            if error.is_connect() {
                GatewayError::Unreachable { reason }
            } else {
                GatewayError::Unknown { reason }
            }
        })?;
        let (head, body) = response.into_parts();
        let body = Limited::new(body, RESPONSE_BYTES_MAX).collect().await;
        let body =
            body.map_err(|error| GatewayError::unknown(format!("the response was interrupted: {error}")))?;
        Ok(HttpResponse { status: head.status, headers: head.headers, body: body.to_bytes() })
    }
}

impl HttpResponse {
    /// Parses the body as JSON. A parse failure leaves the outcome unknown, because a proxy may have sent the
    /// response.
    pub(super) fn json<T: serde::de::DeserializeOwned>(&self) -> Result<T, GatewayError> {
        serde_json::from_slice(&self.body)
            .map_err(|error| GatewayError::unknown(format!("status {}, unreadable: {error}", self.status)))
    }

    /// Returns the `Retry-After` header if it is a number of seconds.
    pub(super) fn retry_after(&self) -> Option<Duration> {
        let seconds = self.headers.get(header::RETRY_AFTER)?.to_str().ok()?.parse().ok()?;
        Some(Duration::from_secs(seconds))
    }
}

/// The reason a gateway adapter's options are invalid.
#[derive(Debug, thiserror::Error)]
pub enum InvalidOptions {
    /// The base URL lacks a scheme or host, or has a query.
    #[error("invalid base URL {0:?}: expected a URL such as https://api.example.com")]
    BaseUrl(String),
    /// The API key contains bytes that are not allowed in an HTTP header.
    #[error("the API key contains invalid characters")]
    ApiKey,
    /// The webhook secret is not in the documented format.
    #[error(transparent)]
    WebhookSecret(#[from] marquee_outbound::InvalidWebhookSecret),
}

/// Validates a base URL and removes trailing slashes.
pub(super) fn parse_base_url(url: &str) -> Result<String, InvalidOptions> {
    let invalid = || InvalidOptions::BaseUrl(url.to_owned());
    let uri: Uri = url.parse().ok().ok_or_else(invalid)?;
    let usable =
        matches!(uri.scheme_str(), Some("http" | "https")) && uri.host().is_some() && uri.query().is_none();
    if usable { Ok(url.trim_end_matches('/').to_owned()) } else { Err(invalid()) }
}

/// Builds the `Authorization` header for an API key, marked sensitive so that it is not logged.
pub(super) fn bearer_header(key: &Secret) -> Result<HeaderValue, InvalidOptions> {
    let value = HeaderValue::try_from(format!("Bearer {}", key.expose())).ok();
    let mut value = value.ok_or(InvalidOptions::ApiKey)?;
    value.set_sensitive(true);
    Ok(value)
}

#[cfg(test)]
mod tests {
    use tokio::net::TcpListener;

    use super::*;

    fn get_request(address: std::net::SocketAddr) -> Request<Full<Bytes>> {
        Request::get(format!("http://{address}/")).body(Full::default()).unwrap()
    }

    #[tokio::test]
    async fn gateway_call_carries_the_current_trace() {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap();
        let echo = axum::Router::new().fallback(|headers: HeaderMap| async move {
            format!("{:?} {:?}", headers.get("traceparent"), headers.get("x-request-id"))
        });
        tokio::spawn(async move { axum::serve(listener, echo).await.unwrap() });
        let client = HttpClient::new(Duration::from_secs(60));
        for (trace, sent) in [(TraceHeaders::new("a", "b"), r#"Some("a") Some("b")"#), (None, "None None")] {
            let response = TraceHeaders::scope(trace, client.call_gateway(get_request(address))).await;
            assert_eq!(response.unwrap().body, sent);
        }
    }

    #[tokio::test]
    async fn closed_port_is_unreachable_and_timeout_is_unknown() {
        let client = HttpClient::new(Duration::from_millis(200));
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap();
        // The listener never accepts, but the kernel completes the handshake, so the request is sent and
        // times out.
        let silent = client.send(get_request(address)).await;
        assert!(matches!(silent, Err(GatewayError::Unknown { .. })));
        drop(listener);
        let closed = client.send(get_request(address)).await;
        assert!(matches!(closed, Err(GatewayError::Unreachable { .. })));
    }
}
