//! An S3 client that uses the node's own HTTP stack and cryptography.

use std::error::Error as _;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use data_encoding::BASE64;
use http_body_util::{BodyExt, Full, Limited};
use hyper::header::HeaderValue;
use hyper::{Method, StatusCode};
use hyper_rustls::HttpsConnector;
use hyper_util::client::legacy::Client;
use hyper_util::client::legacy::connect::HttpConnector as TcpConnector;
use hyper_util::rt::TokioExecutor;
use marquee_config::{ArchiveSettings, SecretSource};
use marquee_services::operations::setup::archive::BucketFault;
use md5::{Digest as _, Md5};
use object_store::aws::{AmazonS3, AmazonS3Builder, AwsAuthorizer, AwsCredential};
use object_store::client::{
    CryptoProvider, DigestAlgorithm, DigestContext, HmacContext, HttpClient, HttpConnector, HttpError,
    HttpErrorKind, HttpRequest, HttpRequestBody, HttpResponse, HttpResponseBody, HttpService, Signer,
    SigningAlgorithm,
};
use object_store::{ClientOptions, RetryConfig};
use ring::{digest, hmac};

use super::ArchiveError;
use super::store::OBJECT_BYTES_MAX;

const CONNECT_TIMEOUT: Duration = Duration::from_secs(3);
/// Timeout for a request, including both bodies.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(60);
/// Retries of one request. They are few, because the archiver repeats a failed round.
const MAX_RETRIES: usize = 3;

/// Builds a client for `bucket`. Credentials are required, so the client never asks a metadata service.
pub(super) fn open_bucket(
    settings: &ArchiveSettings,
    session_token: Option<&SecretSource>,
    bucket: &str,
) -> Result<AmazonS3, ArchiveError> {
    let (Some(key_id), Some(secret)) = (&settings.access_key_id, &settings.secret_access_key) else {
        let why = "set access_key_id and secret_access_key in cluster.archive, and use --config";
        return Err(ArchiveError::Settings(why.to_owned()));
    };
    let credential = AwsCredential {
        key_id: key_id.clone(),
        secret_key: secret.read()?.expose().to_owned(),
        token: session_token.map(SecretSource::read).transpose()?.map(|token| token.expose().to_owned()),
    };
    // Both become header values, and the signer panics on an invalid one.
    if credential.token.iter().chain([key_id]).any(|text| text.contains(char::is_control)) {
        let why = "access_key_id and session_token must not contain line breaks or other control characters";
        return Err(ArchiveError::Settings(why.to_owned()));
    }
    let mut builder = AmazonS3Builder::new()
        .with_bucket_name(bucket)
        .with_region(settings.region.as_str())
        .with_access_key_id(key_id.as_str())
        .with_secret_access_key(credential.secret_key.as_str())
        // `RequestSigner` signs instead, after it has added the checksum.
        .with_skip_signature(true)
        .with_retry(RetryConfig { max_retries: MAX_RETRIES, ..RetryConfig::default() })
        // Some compatible servers lack bulk deletion.
        .with_disable_bulk_delete(true)
        .with_crypto_provider(Arc::new(Sha256Provider))
        .with_http_connector(HyperConnector(Arc::new(RequestSigner {
            credential,
            region: settings.region.clone(),
        })));
    if let Some(endpoint) = &settings.endpoint {
        builder = builder.with_endpoint(endpoint.as_str()).with_allow_http(true);
    }
    builder.build().map_err(|error| ArchiveError::Settings(error.to_string()))
}

/// Returns the reason for a failed request, if it is a common one.
pub(super) fn classify_error(error: &object_store::Error) -> Option<BucketFault> {
    use object_store::Error::{NotFound, PermissionDenied, Unauthenticated};

    let causes = || std::iter::successors(error.source(), |&cause| cause.source());
    if matches!(error, PermissionDenied { .. } | Unauthenticated { .. }) {
        Some(BucketFault::AccessDenied)
    } else if matches!(error, NotFound { .. }) {
        Some(BucketFault::NotFound)
    } else if causes().any(|cause| cause.is::<WrongRegion>()) {
        Some(BucketFault::WrongRegion)
    } else {
        causes().any(|cause| cause.is::<HttpError>()).then_some(BucketFault::Unreachable)
    }
}

/// `object_store` has no error of its own for this.
#[derive(Debug, thiserror::Error)]
#[error("the bucket is in the region {0}")]
struct WrongRegion(String);

#[derive(Debug)]
struct RequestSigner {
    credential: AwsCredential,
    region: String,
}

impl RequestSigner {
    /// Adds the signature and, to an upload, the checksum that Object Lock requires. `object_store` can send only
    /// `x-amz-checksum-*`, which some compatible servers reject.
    async fn sign(&self, request: HttpRequest) -> Result<HttpRequest, HttpError> {
        let (mut head, body) = request.into_parts();
        let body: Bytes = body.collect().await?.to_bytes();
        if head.method == Method::PUT {
            let checksum = HeaderValue::from_str(&BASE64.encode(&Md5::digest(&body)));
            head.headers.insert("content-md5", checksum.expect("Base64 is a valid header value"));
        }
        let mut request = HttpRequest::from_parts(head, HttpRequestBody::from(body));
        AwsAuthorizer::new(&self.credential, "s3", &self.region)
            .with_crypto(&Sha256Provider)
            .try_authorize(&mut request, None)
            .map_err(|error| HttpError::new(HttpErrorKind::Unknown, error))?;
        Ok(request)
    }
}

#[derive(Debug)]
struct HyperConnector(Arc<RequestSigner>);

impl HttpConnector for HyperConnector {
    fn connect(&self, _options: &ClientOptions) -> object_store::Result<HttpClient> {
        let client =
            Client::builder(TokioExecutor::new()).build(marquee_outbound::connector(CONNECT_TIMEOUT));
        Ok(HttpClient::new(HyperService { client, signer: Arc::clone(&self.0) }))
    }
}

#[derive(Debug)]
struct HyperService {
    client: Client<HttpsConnector<TcpConnector>, HttpRequestBody>,
    signer: Arc<RequestSigner>,
}

#[async_trait::async_trait]
impl HttpService for HyperService {
    async fn call(&self, request: HttpRequest) -> Result<HttpResponse, HttpError> {
        let response = tokio::time::timeout(REQUEST_TIMEOUT, self.exchange(request)).await;
        response.map_err(|elapsed| HttpError::new(HttpErrorKind::Timeout, elapsed))?
    }
}

impl HyperService {
    async fn exchange(&self, request: HttpRequest) -> Result<HttpResponse, HttpError> {
        let request = self.signer.sign(request).await?;
        // Every request of the archive is safe to repeat.
        let response = self.client.request(request).await;
        let (head, body) =
            response.map_err(|error| HttpError::new(HttpErrorKind::Request, error))?.into_parts();
        if matches!(head.status, StatusCode::MOVED_PERMANENTLY | StatusCode::BAD_REQUEST)
            && let Some(region) =
                head.headers.get("x-amz-bucket-region").and_then(|value| value.to_str().ok())
            && region != self.signer.region
        {
            return Err(HttpError::new(HttpErrorKind::Unknown, WrongRegion(region.to_owned())));
        }
        let body = Limited::new(body, OBJECT_BYTES_MAX).collect().await;
        let body: Bytes =
            body.map_err(|error| HttpError::new_boxed(HttpErrorKind::Interrupted, error))?.to_bytes();
        let body = Full::new(body).map_err(|never| -> HttpError { match never {} });
        Ok(HttpResponse::from_parts(head, HttpResponseBody::new(body)))
    }
}

/// SHA-256 and its HMAC, which is all that S3 signatures need.
#[derive(Debug)]
struct Sha256Provider;

impl CryptoProvider for Sha256Provider {
    fn digest(&self, algorithm: DigestAlgorithm) -> object_store::Result<Box<dyn DigestContext>> {
        let context = (algorithm == DigestAlgorithm::Sha256).then(|| digest::Context::new(&digest::SHA256));
        Ok(Box::new(Sha256(context.ok_or_else(unsupported_algorithm)?, None)))
    }

    fn hmac(&self, algorithm: DigestAlgorithm, secret: &[u8]) -> object_store::Result<Box<dyn HmacContext>> {
        let key = (algorithm == DigestAlgorithm::Sha256).then(|| hmac::Key::new(hmac::HMAC_SHA256, secret));
        Ok(Box::new(HmacSha256(hmac::Context::with_key(&key.ok_or_else(unsupported_algorithm)?), None)))
    }

    fn sign(&self, _algorithm: SigningAlgorithm, _pem: &[u8]) -> object_store::Result<Box<dyn Signer>> {
        Err(unsupported_algorithm())
    }
}

fn unsupported_algorithm() -> object_store::Error {
    object_store::Error::NotSupported { source: "only SHA-256 is supported".into() }
}

struct Sha256(digest::Context, Option<digest::Digest>);

impl DigestContext for Sha256 {
    fn update(&mut self, data: &[u8]) {
        self.0.update(data);
    }

    fn finish(&mut self) -> object_store::Result<&[u8]> {
        Ok(digest::Digest::as_ref(self.1.insert(self.0.clone().finish())))
    }
}

struct HmacSha256(hmac::Context, Option<hmac::Tag>);

impl HmacContext for HmacSha256 {
    fn update(&mut self, data: &[u8]) {
        self.0.update(data);
    }

    fn finish(&mut self) -> object_store::Result<&[u8]> {
        Ok(hmac::Tag::as_ref(self.1.insert(self.0.clone().sign())))
    }
}

#[cfg(test)]
mod tests {
    use hyper::HeaderMap;
    use object_store::ObjectStoreExt;
    use object_store::path::Path;
    use tokio::net::TcpListener;

    use super::*;

    fn open_with_token(listener: &TcpListener, token: &str) -> Result<AmazonS3, ArchiveError> {
        let settings = ArchiveSettings {
            endpoint: Some(format!("http://{}", listener.local_addr().unwrap())),
            access_key_id: Some("test".to_owned()),
            secret_access_key: Some(SecretSource::Text("secret".to_owned().into())),
            ..ArchiveSettings::default()
        };
        open_bucket(&settings, Some(&SecretSource::Text(token.to_owned().into())), "archive")
    }

    #[tokio::test]
    async fn an_upload_has_a_signed_checksum_and_session_token() {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let bucket = open_with_token(&listener, "temporary").unwrap();
        let (sender, mut requests) = tokio::sync::mpsc::unbounded_channel();
        let router: axum::Router = axum::Router::new().fallback(move |headers: HeaderMap, body: Bytes| {
            sender.send((headers, body)).unwrap();
            std::future::ready([("etag", "\"1\"")])
        });
        tokio::spawn(async move { axum::serve(listener, router).await });

        bucket.put(&Path::from("object"), b"abc".to_vec().into()).await.unwrap();
        let (headers, body) = requests.recv().await.unwrap();
        assert_eq!(body, "abc");
        assert_eq!(headers["content-md5"], "kAFQmDzST7DWlj99KOF/cg==");
        assert_eq!(
            headers["x-amz-content-sha256"],
            "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad"
        );
        assert_eq!(headers["x-amz-security-token"], "temporary");
        let signature = headers["authorization"].to_str().unwrap();
        assert!(
            signature.contains("content-md5;") && signature.contains(";x-amz-security-token"),
            "{signature}"
        );
    }

    #[tokio::test]
    async fn a_rejected_upload_is_classified_by_its_response() {
        for (status, region, fault) in [
            (StatusCode::FORBIDDEN, "us-east-1", Some(BucketFault::AccessDenied)),
            (StatusCode::NOT_FOUND, "us-east-1", Some(BucketFault::NotFound)),
            (StatusCode::MOVED_PERMANENTLY, "eu-central-1", Some(BucketFault::WrongRegion)),
            (StatusCode::BAD_REQUEST, "eu-central-1", Some(BucketFault::WrongRegion)),
            (StatusCode::BAD_REQUEST, "us-east-1", None),
        ] {
            let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
            let bucket = open_with_token(&listener, "temporary").unwrap();
            let router: axum::Router = axum::Router::new().fallback(move |_body: Bytes| {
                std::future::ready((status, [("x-amz-bucket-region", region)]))
            });
            tokio::spawn(async move { axum::serve(listener, router).await });

            let error = bucket.put(&Path::from("object"), b"abc".to_vec().into()).await.unwrap_err();
            assert_eq!(classify_error(&error), fault, "{error}");
        }
    }

    #[tokio::test]
    async fn a_session_token_with_a_line_break_is_rejected() {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        assert!(matches!(open_with_token(&listener, "two\nlines"), Err(ArchiveError::Settings(_))));
    }
}
