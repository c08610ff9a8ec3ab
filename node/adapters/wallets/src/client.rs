//! HTTP client for wallet providers, with connection reuse, a timeout and a response size limit.

use std::error::Error;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use http::{StatusCode, request};
use http_body_util::{BodyExt, Full, Limited};
use hyper_rustls::{HttpsConnector, HttpsConnectorBuilder};
use hyper_util::client::legacy::connect::HttpConnector;
use hyper_util::client::legacy::{self};
use hyper_util::rt::{TokioExecutor, TokioTimer};
use rustls::{ClientConfig, ConfigBuilder, WantsVerifier};
use serde_json::Value;

use crate::WalletError;

const REQUEST_TIMEOUT: Duration = Duration::from_secs(10);
const RESPONSE_BYTES_MAX: usize = 256 << 10;
/// Maximum length of an error response in the log.
const LOGGED_ERROR_CHARS_MAX: usize = 300;

pub(crate) struct Client(legacy::Client<HttpsConnector<HttpConnector>, Full<Bytes>>);

pub(crate) struct ProviderResponse {
    pub(crate) status: StatusCode,
    /// `Null` if the body is not JSON.
    pub(crate) body: Value,
}

pub(crate) fn tls_config_builder() -> Result<ConfigBuilder<ClientConfig, WantsVerifier>, rustls::Error> {
    ClientConfig::builder_with_provider(Arc::new(rustls::crypto::ring::default_provider()))
        .with_safe_default_protocol_versions()
}

impl Client {
    /// Creates an HTTP/2-only client, so all calls share one connection. Apple's push service requires
    /// HTTP/2, and Google supports it.
    pub(crate) fn new(tls: ClientConfig) -> Self {
        let connector =
            HttpsConnectorBuilder::new().with_tls_config(tls).https_or_http().enable_http2().build();
        let mut builder = legacy::Client::builder(TokioExecutor::new());
        // Without pings, a silently dropped connection would be reused indefinitely.
        builder.http2_only(true).timer(TokioTimer::new()).http2_keep_alive_interval(REQUEST_TIMEOUT / 2);
        Self(builder.pool_timer(TokioTimer::new()).build(connector))
    }

    /// Sends a request. Any HTTP status counts as a response, not an error.
    pub(crate) async fn send(
        &self,
        request: request::Builder,
        body: String,
    ) -> Result<ProviderResponse, WalletError> {
        let request = request.body(Full::from(body)).map_err(|error| no_response_error(&error))?;
        let exchange = async {
            let (head, body) =
                self.0.request(request).await.map_err(|error| no_response_error(&error))?.into_parts();
            let body = Limited::new(body, RESPONSE_BYTES_MAX)
                .collect()
                .await
                .map_err(|error| no_response_error(&*error))?;
            Ok(ProviderResponse {
                status: head.status,
                body: serde_json::from_slice(&body.to_bytes()).unwrap_or_default(),
            })
        };
        tokio::time::timeout(REQUEST_TIMEOUT, exchange).await.map_err(|late| no_response_error(&late))?
    }
}

impl ProviderResponse {
    /// Returns the body if the status is a success.
    pub(crate) fn into_success_body(self) -> Result<Value, WalletError> {
        if self.status.is_success() {
            return Ok(self.body);
        }
        Err(WalletError::Refused(
            self.status,
            self.body.to_string().chars().take(LOGGED_ERROR_CHARS_MAX).collect(),
        ))
    }
}

fn no_response_error(error: &(dyn Error + 'static)) -> WalletError {
    let causes: Vec<_> =
        std::iter::successors(Some(error), |&error| error.source()).map(ToString::to_string).collect();
    WalletError::Unreached(format!("no response: {}", causes.join(": ")))
}
