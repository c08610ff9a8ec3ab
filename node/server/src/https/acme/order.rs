//! One certificate order, from the account to the issued chain.

use std::collections::BTreeSet;
use std::io;
use std::path::{Path, PathBuf};
use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use http_body_util::Limited;
use hyper::header::RETRY_AFTER;
use hyper::{Request, Response};
use hyper_rustls::HttpsConnector;
use hyper_util::client::legacy::Client;
use hyper_util::client::legacy::connect::HttpConnector;
use hyper_util::rt::TokioExecutor;
use instant_acme::{
    Account, AccountCredentials, AuthorizationStatus, BodyWrapper, BytesResponse, ChallengeType, HttpClient,
    Identifier, NewAccount, NewOrder, Order, OrderStatus, RetryPolicy,
};
use jiff::Timestamp;
use jiff::fmt::rfc2822;
use marquee_http::listener::tls::TlsError;
use marquee_state::secret_files::SecretFiles;
use parking_lot::Mutex;
use zeroize::Zeroizing;

use super::challenges::{Challenges, Digest};
use super::{AcmeClient, write_private_file};

const CONNECT_TIMEOUT: Duration = Duration::from_secs(10);
/// Timeout for a whole order, which also covers a server that stops responding.
pub(super) const ORDER_TIMEOUT: Duration = Duration::from_secs(600);
/// The schedule for polling a validation or an issuance.
const POLLING: RetryPolicy = RetryPolicy::new().backoff(1.5).timeout(Duration::from_secs(120));
const RESPONSE_BYTES_MAX: usize = 1 << 20;
const UNKNOWN_ACCOUNT: &str = "urn:ietf:params:acme:error:accountDoesNotExist";

#[derive(Debug, thiserror::Error)]
pub(super) enum OrderError {
    #[error(transparent)]
    Acme(#[from] instant_acme::Error),
    #[error("cannot access the ACME account in {}", path.display())]
    AccountFile { path: PathBuf, source: io::Error },
    #[error("the ACME server offers no TLS-ALPN-01 challenge for {0}")]
    NoChallenge(String),
    #[error("validation failed ({0}); check that each domain name leads to this node's cluster on port 443")]
    Validation(String),
    #[error("the order did not finish within {} seconds", ORDER_TIMEOUT.as_secs())]
    Timeout,
    #[error("the order was abandoned, because a peer has a certificate to fetch")]
    Superseded,
    #[error("cannot generate a key")]
    Key(#[from] rcgen::Error),
    #[error("the issued certificate is unusable")]
    Certificate(#[from] TlsError),
}

/// The time until which the CA asked the client to wait when it rejected a request. `instant_acme` omits the
/// `Retry-After` header from its errors, so the HTTP client records it here.
#[derive(Clone, Default)]
pub(super) struct RetryAfter(Arc<Mutex<Option<i64>>>);

impl RetryAfter {
    /// Returns the time in Unix seconds.
    pub(super) fn get(&self) -> Option<i64> {
        *self.0.lock()
    }

    fn record<B>(&self, response: &Response<B>, now: i64) {
        // In a successful response, the header is a polling interval.
        let value = response.headers().get(RETRY_AFTER).filter(|_value| !response.status().is_success());
        let Some(text) = value.and_then(|value| value.to_str().ok()) else { return };
        let time = match text.parse::<u64>() {
            Ok(seconds) => Some(now.saturating_add_unsigned(seconds)),
            Err(_) => rfc2822::parse(text).ok().map(|date| date.timestamp().as_second()),
        };
        let mut latest = self.0.lock();
        *latest = time.max(*latest);
    }
}

/// Orders a certificate for `domains`, and returns its chain in PEM format. `csr` must request exactly these names.
pub(super) async fn order_certificate(
    client: &AcmeClient,
    domains: &BTreeSet<String>,
    csr: &[u8],
    retry_after: &RetryAfter,
) -> Result<String, OrderError> {
    let ordering = Box::pin(run_order(client, domains, csr, retry_after));
    tokio::time::timeout(ORDER_TIMEOUT, ordering).await.unwrap_or(Err(OrderError::Timeout))
}

async fn run_order(
    client: &AcmeClient,
    domains: &BTreeSet<String>,
    csr: &[u8],
    retry_after: &RetryAfter,
) -> Result<String, OrderError> {
    let account_lock = client.account_lock.lock().await;
    let account = match read_account(&client.files, &client.account_file())? {
        Some(credentials) => {
            Account::builder_with_http(http_client(retry_after)).from_credentials(credentials).await?
        }
        None => create_account(client, retry_after).await?,
    };
    let identifiers: Vec<Identifier> = domains.iter().cloned().map(Identifier::Dns).collect();
    let request = NewOrder::new(&identifiers);
    let mut order = match account.new_order(&request).await {
        Err(instant_acme::Error::Api(problem)) if problem.r#type.as_deref() == Some(UNKNOWN_ACCOUNT) => {
            create_account(client, retry_after).await?.new_order(&request).await?
        }
        result => result?,
    };
    drop(account_lock);
    validate(&mut order, &client.challenges).await?;
    order.finalize_csr(csr).await?;
    Ok(order.poll_certificate(&POLLING).await?)
}

/// Returns `None` if the file is missing, corrupt or encrypted with another key. A new account then replaces it.
fn read_account(files: &SecretFiles, file: &Path) -> Result<Option<AccountCredentials>, OrderError> {
    match files.read(file) {
        Ok(json) => Ok(serde_json::from_slice(&json).ok()),
        Err(error) if matches!(error.kind(), io::ErrorKind::NotFound | io::ErrorKind::InvalidData) => {
            Ok(None)
        }
        Err(source) => Err(OrderError::AccountFile { path: file.to_owned(), source }),
    }
}

async fn create_account(client: &AcmeClient, retry_after: &RetryAfter) -> Result<Account, OrderError> {
    let settings = &client.settings;
    let path = client.account_file();
    let mailto = settings.email.as_ref().map(|email| format!("mailto:{email}"));
    let contact = mailto.as_deref();
    let request = NewAccount {
        contact: contact.as_slice(),
        terms_of_service_agreed: true,
        only_return_existing: false,
    };
    let builder = Account::builder_with_http(http_client(retry_after));
    let (account, credentials) = builder.create(&request, settings.directory.clone(), None).await?;
    let json = Zeroizing::new(serde_json::to_vec(&credentials).map_err(instant_acme::Error::Json)?);
    write_private_file(&client.files, &path, &json)
        .map_err(|source| OrderError::AccountFile { path, source })?;
    tracing::info!(account = account.id(), "created an ACME account");
    Ok(account)
}

/// Proves control of each domain name that the CA has not validated recently.
async fn validate(order: &mut Order, challenges: &Challenges) -> Result<(), OrderError> {
    let mut pending = challenges.begin();
    let mut authorizations = order.authorizations();
    while let Some(authorization) = authorizations.next().await {
        let mut authorization = authorization?;
        if authorization.status != AuthorizationStatus::Pending {
            continue;
        }
        let domain = authorization.identifier().to_string();
        let Some(mut challenge) = authorization.challenge(ChallengeType::TlsAlpn01) else {
            return Err(OrderError::NoChallenge(domain));
        };
        let mut digest = Digest::default();
        digest.copy_from_slice(challenge.key_authorization().digest().as_ref());
        pending.publish(&domain, digest).await;
        challenge.set_ready().await?;
    }
    let status = order.poll_ready(&POLLING).await;
    if matches!(status, Ok(OrderStatus::Ready)) {
        return Ok(());
    }
    // The reason for a failed validation is in the challenge, and not always in the order.
    let mut reasons = Vec::new();
    let mut authorizations = order.authorizations();
    while let Some(Ok(mut authorization)) = authorizations.next().await {
        let state = authorization.refresh().await?;
        for challenge in &state.challenges {
            if let Some(problem) = &challenge.error {
                reasons.push(format!("{}: {problem}", state.identifier()));
            }
        }
    }
    if reasons.is_empty() {
        reasons.push(format!("the order is {:?}", status?));
    }
    Err(OrderError::Validation(reasons.join("; ")))
}

fn http_client(retry_after: &RetryAfter) -> Box<dyn HttpClient> {
    let connector = marquee_outbound::connector(CONNECT_TIMEOUT);
    Box::new(AcmeHttpClient(Client::builder(TokioExecutor::new()).build(connector), retry_after.clone()))
}

struct AcmeHttpClient(Client<HttpsConnector<HttpConnector>, BodyWrapper<Bytes>>, RetryAfter);

impl HttpClient for AcmeHttpClient {
    fn request(
        &self,
        request: Request<BodyWrapper<Bytes>>,
    ) -> Pin<Box<dyn Future<Output = Result<BytesResponse, instant_acme::Error>> + Send>> {
        let response = self.0.request(request);
        let retry_after = self.1.clone();
        Box::pin(async move {
            match response.await {
                Ok(response) => {
                    retry_after.record(&response, Timestamp::now().as_second());
                    Ok(BytesResponse::from(response.map(|body| Limited::new(body, RESPONSE_BYTES_MAX))))
                }
                Err(error) => Err(instant_acme::Error::Other(Box::new(error))),
            }
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_retry_time_of_a_rejection_is_recorded() {
        for (status, value, expected) in [
            (429_u16, "7200", Some(8_200)),
            (503, "Sun, 06 Nov 1994 08:49:37 GMT", Some(784_111_777)),
            (429, "soon", None),
            (200, "3", None),
        ] {
            let retry_after = RetryAfter::default();
            retry_after.record(
                &Response::builder().status(status).header(RETRY_AFTER, value).body(()).unwrap(),
                1_000,
            );
            assert_eq!(retry_after.get(), expected, "{status} {value}");
        }
    }
}
