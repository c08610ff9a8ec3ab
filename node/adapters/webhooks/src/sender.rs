//! Signs and sends webhook requests.

use std::time::Duration;

use bytes::Bytes;
use data_encoding::BASE64;
use http::{HeaderMap, HeaderValue, Request, StatusCode, Uri, header};
use http_body_util::{BodyExt, Full};
use hyper_rustls::HttpsConnector;
use hyper_util::client::legacy::Client;
use hyper_util::client::legacy::connect::HttpConnector;
use hyper_util::rt::{TokioExecutor, TokioTimer};
use jiff::Timestamp;
use marquee_outbound::{Secret, StandardWebhook, connector_with_resolver, format_error_chain};

use crate::payload::WebhookPayload;
use crate::ssrf::{DestinationPolicy, FilteringResolver, ForbiddenUrl, check_url, filtering_resolver};

/// The maximum number of bytes read from a response body.
const RESPONSE_BYTES_MAX: usize = 4 << 10;
/// The timeout for idle connections, and their maximum number per host.
const IDLE_TIMEOUT: Duration = Duration::from_secs(30);
const IDLE_CONNECTIONS_MAX: usize = 4;
const SIGNATURE_HEADER: &str = "webhook-signature";

/// An HTTP client that delivers webhooks.
pub struct WebhookClient {
    client: Client<HttpsConnector<HttpConnector<FilteringResolver>>, Full<Bytes>>,
    reach: DestinationPolicy,
    deadline: Duration,
}

/// A webhook endpoint and its signing secrets.
#[derive(Clone)]
pub struct WebhookTarget {
    /// The endpoint's URL.
    pub url: String,
    /// The signing secrets: two during a rotation, otherwise one.
    pub secrets: Vec<[u8; 32]>,
}

/// An endpoint's response.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ReceiverResponse {
    /// The HTTP status.
    pub status: StatusCode,
    /// The start of the response body.
    pub text: String,
}

/// The reason a request got no response.
#[derive(Debug, thiserror::Error)]
pub enum NoResponseError {
    /// Nothing was sent because the URL is not an allowed destination.
    #[error("nothing is sent: the address {0}")]
    Invalid(#[from] ForbiddenUrl),
    /// The request timed out.
    #[error("no answer within {0:?}")]
    Late(Duration),
    /// The connection failed.
    #[error("{0}")]
    Failed(String),
}

/// Formats a secret as it is shown to the endpoint's owner: `whsec_` followed by base64.
#[must_use]
pub fn format_secret(secret: &[u8; 32]) -> String {
    format!("whsec_{}", BASE64.encode(secret))
}

impl WebhookClient {
    /// Creates a sender restricted to `reach`. `deadline` limits each request, including connecting.
    #[must_use]
    pub fn new(reach: DestinationPolicy, deadline: Duration) -> Self {
        let client = Client::builder(TokioExecutor::new())
            .pool_timer(TokioTimer::new())
            .pool_idle_timeout(IDLE_TIMEOUT)
            .pool_max_idle_per_host(IDLE_CONNECTIONS_MAX)
            .build(connector_with_resolver(filtering_resolver(reach), deadline));
        Self { client, reach, deadline }
    }

    /// Sends `notice` to an endpoint, signed with the timestamp `now`. Returns `Ok` for any HTTP status.
    ///
    /// # Errors
    /// If there is no response.
    pub async fn send(
        &self,
        receiver: &WebhookTarget,
        notice: &WebhookPayload,
        now: Timestamp,
    ) -> Result<ReceiverResponse, NoResponseError> {
        let uri = check_url(&receiver.url, self.reach)?;
        // Serializing strings and numbers cannot fail.
        let body = serde_json::to_vec(notice).unwrap_or_default();
        self.post(uri, signature_headers(&receiver.secrets, &notice.id, &body, now), body).await
    }

    /// Posts JSON to a URL that the caller has already checked.
    pub(crate) async fn post(
        &self,
        uri: Uri,
        signature: HeaderMap,
        body: Vec<u8>,
    ) -> Result<ReceiverResponse, NoResponseError> {
        let mut request = Request::post(uri);
        if let Some(headers) = request.headers_mut() {
            headers.extend(signature);
            headers.insert(header::CONTENT_TYPE, HeaderValue::from_static("application/json"));
            headers.insert(header::USER_AGENT, HeaderValue::from_static("Marquee-Webhooks/1"));
        }
        let request =
            request.body(Full::from(body)).map_err(|error| NoResponseError::Failed(error.to_string()))?;
        let exchanged = tokio::time::timeout(self.deadline, self.send_request(request)).await;
        exchanged.unwrap_or(Err(NoResponseError::Late(self.deadline)))
    }

    async fn send_request(&self, request: Request<Full<Bytes>>) -> Result<ReceiverResponse, NoResponseError> {
        let response = self.client.request(request).await;
        let response = response.map_err(|error| NoResponseError::Failed(format_error_chain(&error)))?;
        let (head, mut body) = response.into_parts();
        let mut text = Vec::new();
        // Only the status matters, so a response whose body is cut off still counts.
        while let Some(Ok(frame)) = body.frame().await {
            let Ok(data) = frame.into_data() else { continue };
            text.extend_from_slice(&data[..data.len().min(RESPONSE_BYTES_MAX - text.len())]);
            if text.len() == RESPONSE_BYTES_MAX {
                break;
            }
        }
        Ok(ReceiverResponse { status: head.status, text: String::from_utf8_lossy(&text).into_owned() })
    }
}

/// Returns the signature headers, with one signature per secret.
fn signature_headers(secrets: &[[u8; 32]], id: &str, body: &[u8], now: Timestamp) -> HeaderMap {
    let keys =
        secrets.iter().filter_map(|secret| StandardWebhook::new(&Secret::new(format_secret(secret))).ok());
    let mut all: Vec<HeaderMap> = keys.map(|key| key.sign(id, body, now)).collect();
    let signatures: Vec<&str> =
        all.iter().filter_map(|headers| headers.get(SIGNATURE_HEADER)?.to_str().ok()).collect();
    let signatures = HeaderValue::try_from(signatures.join(" ")).ok();
    let mut headers = all.pop().unwrap_or_default();
    if let Some(signatures) = signatures {
        headers.insert(SIGNATURE_HEADER, signatures);
    }
    headers
}

#[cfg(test)]
mod tests {
    use tokio::io::{AsyncReadExt, AsyncWriteExt};
    use tokio::net::TcpListener;

    use super::*;
    use crate::payload::PayloadData;

    const NOW: Timestamp = Timestamp::UNIX_EPOCH;

    fn sample_payload() -> WebhookPayload {
        WebhookPayload {
            id: "whd_1".to_owned(),
            r#type: "test",
            timestamp: NOW,
            data: PayloadData::default(),
        }
    }

    /// Starts an endpoint that responds to one request with `answer`. Its task returns the request.
    async fn spawn_endpoint(answer: Vec<u8>) -> (WebhookTarget, tokio::task::JoinHandle<String>) {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("http://{}/hook", listener.local_addr().unwrap());
        let asked = tokio::spawn(async move {
            let (mut stream, _from) = listener.accept().await.unwrap();
            let mut asked = vec![0; 4_096];
            let mut length = 0;
            while !asked[..length].ends_with(b"}}") {
                length += stream.read(&mut asked[length..]).await.unwrap();
            }
            // The client may disconnect after reading only the start.
            let _ = stream.write_all(&answer).await;
            String::from_utf8_lossy(&asked[..length]).into_owned()
        });
        (WebhookTarget { url, secrets: vec![[7; 32], [8; 32]] }, asked)
    }

    #[tokio::test]
    async fn both_secrets_sign_during_rotation() {
        let (receiver, asked) = spawn_endpoint(b"HTTP/1.1 204 No Content\r\n\r\n".to_vec()).await;
        let sender = WebhookClient::new(DestinationPolicy::Any, Duration::from_secs(10));
        let answer = sender.send(&receiver, &sample_payload(), NOW).await.unwrap();
        assert_eq!(answer.status, StatusCode::NO_CONTENT);
        let asked = asked.await.unwrap();
        let (head, body) = asked.split_once("\r\n\r\n").unwrap();
        assert_eq!(body, r#"{"type":"test","timestamp":"1970-01-01T00:00:00Z","data":{}}"#);
        let mut headers = HeaderMap::new();
        for (name, value) in head.lines().skip(1).filter_map(|line| line.split_once(": ")) {
            headers.insert(http::HeaderName::try_from(name).unwrap(), value.parse().unwrap());
        }
        assert_eq!(headers["webhook-id"], "whd_1");
        for (secret, is_believed) in [([7; 32], true), ([8; 32], true), ([9; 32], false)] {
            let key = StandardWebhook::new(&Secret::new(format_secret(&secret))).unwrap();
            assert_eq!(key.verify(&headers, body.as_bytes(), NOW).is_ok(), is_believed);
        }
    }

    #[tokio::test]
    async fn only_start_of_response_is_read() {
        let mut long = b"HTTP/1.1 500 Oops\r\ncontent-length: 900000000\r\n\r\n".to_vec();
        long.extend(std::iter::repeat_n(b'x', 1 << 20));
        let (receiver, _asked) = spawn_endpoint(long).await;
        let sender = WebhookClient::new(DestinationPolicy::Any, Duration::from_secs(10));
        let answer = sender.send(&receiver, &sample_payload(), NOW).await.unwrap();
        assert_eq!((answer.status.as_u16(), answer.text.len()), (500, RESPONSE_BYTES_MAX));
    }

    #[tokio::test]
    async fn nothing_is_sent_to_private_address() {
        let listener = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
        listener.set_nonblocking(true).unwrap();
        let url = format!("https://{}/", listener.local_addr().unwrap());
        let sender = WebhookClient::new(DestinationPolicy::Public, Duration::from_secs(10));
        let receiver = WebhookTarget { url, secrets: vec![[7; 32]] };
        let refused = sender.send(&receiver, &sample_payload(), NOW).await;
        assert!(matches!(refused, Err(NoResponseError::Invalid(ForbiddenUrl::Private))), "{refused:?}");
        let nobody = listener.accept().map(drop).map_err(|error| error.kind());
        assert_eq!(nobody, Err(std::io::ErrorKind::WouldBlock), "no connection should be made");
    }
}
