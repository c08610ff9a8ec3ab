//! Downloads a file from a URL supplied by an organizer. The URL and every redirect pass the same SSRF check
//! as webhooks.

use std::time::Duration;

use bytes::Bytes;
use http::{HeaderValue, Request, StatusCode, Uri, header};
use http_body_util::{BodyExt, Empty, LengthLimitError, Limited};
use hyper_rustls::HttpsConnector;
use hyper_util::client::legacy::Client;
use hyper_util::client::legacy::connect::HttpConnector;
use hyper_util::rt::TokioExecutor;
use marquee_outbound::{connector_with_resolver, format_error_chain};
use url::Url;

use crate::ssrf::{DestinationPolicy, FilteringResolver, ForbiddenUrl, check_url, filtering_resolver};

const REDIRECTS_MAX: usize = 5;

/// An HTTP client for downloading files.
pub struct Downloader {
    client: Client<HttpsConnector<HttpConnector<FilteringResolver>>, Empty<Bytes>>,
    reach: DestinationPolicy,
    deadline: Duration,
}

/// The reason a download failed.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub enum DownloadError {
    /// The URL or a redirect target is not an HTTP URL.
    #[error("the URL must begin with https://")]
    NoUrl,
    /// The URL or a redirect target is not allowed and was not requested.
    #[error("the URL {0}")]
    Invalid(ForbiddenUrl),
    /// The download timed out. A retry may succeed.
    #[error("the download did not finish within {0:?}")]
    Late(Duration),
    /// The response was neither a success nor a redirect.
    #[error("the server responded with {0}")]
    Status(StatusCode),
    /// Too many redirects, most likely a loop.
    #[error("the URL redirects more than {REDIRECTS_MAX} times")]
    Redirects,
    /// The file exceeds this limit in bytes.
    #[error("the file is larger than {0} bytes")]
    TooLarge(usize),
    /// The host name is unknown or resolves to a private address, or the connection failed.
    #[error("the URL cannot be reached: {0}")]
    Failed(String),
}

impl Downloader {
    /// Creates a downloader. `deadline` limits each download from the first connection to the last byte.
    #[must_use]
    pub fn new(reach: DestinationPolicy, deadline: Duration) -> Self {
        let connector = connector_with_resolver(filtering_resolver(reach), deadline);
        let client = Client::builder(TokioExecutor::new()).pool_max_idle_per_host(0).build(connector);
        Self { client, reach, deadline }
    }

    /// Downloads the file at `url`, which is parsed as a browser would parse it. `accept` is the `Accept`
    /// header.
    pub async fn download(
        &self,
        url: &str,
        accept: &'static str,
        bytes_max: usize,
    ) -> Result<Bytes, DownloadError> {
        let url = Url::parse(url).map_err(|_garbage| DownloadError::NoUrl)?;
        let followed =
            tokio::time::timeout(self.deadline, self.fetch_with_redirects(url, accept, bytes_max)).await;
        followed.unwrap_or(Err(DownloadError::Late(self.deadline)))
    }

    async fn fetch_with_redirects(
        &self,
        mut url: Url,
        accept: &'static str,
        bytes_max: usize,
    ) -> Result<Bytes, DownloadError> {
        for _hop in 0..=REDIRECTS_MAX {
            let mut request = Request::new(Empty::new());
            *request.uri_mut() = checked_uri(url.clone(), self.reach)?;
            request.headers_mut().insert(header::ACCEPT, HeaderValue::from_static(accept));
            request.headers_mut().insert(header::USER_AGENT, HeaderValue::from_static("Marquee/1"));
            let response = self.client.request(request).await;
            let (head, body) =
                response.map_err(|error| DownloadError::Failed(format_error_chain(&error)))?.into_parts();
            if head.status.is_success() {
                return match Limited::new(body, bytes_max).collect().await {
                    Ok(file) => Ok(file.to_bytes()),
                    Err(error) if error.is::<LengthLimitError>() => Err(DownloadError::TooLarge(bytes_max)),
                    Err(error) => Err(DownloadError::Failed(error.to_string())),
                };
            }
            let next = head.headers.get(header::LOCATION).filter(|_next| head.status.is_redirection());
            let next = String::from_utf8_lossy(next.ok_or(DownloadError::Status(head.status))?.as_bytes());
            url = url.join(&next).map_err(|_garbage| DownloadError::NoUrl)?;
        }
        Err(DownloadError::Redirects)
    }
}

/// Returns the checked URI to request. With [`DestinationPolicy::Public`], upgrades `http` to `https`, because old event
/// listings often link to sites that have since moved to `https`.
fn checked_uri(mut url: Url, reach: DestinationPolicy) -> Result<Uri, DownloadError> {
    if reach == DestinationPolicy::Public && url.scheme() == "http" {
        url.set_scheme("https").map_err(|()| DownloadError::NoUrl)?;
    }
    check_url(url.as_str(), reach).map_err(|invalid| match invalid {
        ForbiddenUrl::NoUrl | ForbiddenUrl::Plain => DownloadError::NoUrl,
        ForbiddenUrl::Credentials | ForbiddenUrl::Private => DownloadError::Invalid(invalid),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn redirect_to_private_address_is_rejected() {
        let from = Url::parse("https://example.com/a/b.jpg").unwrap();
        let hop = |location: &str| {
            checked_uri(from.join(location).unwrap(), DestinationPolicy::Public).map(|uri| uri.to_string())
        };
        assert_eq!(hop("../Bühne 1.jpg").unwrap(), "https://example.com/B%C3%BChne%201.jpg");
        assert_eq!(hop("http://example.org/c").unwrap(), "https://example.org/c");
        assert_eq!(hop("file:///poster.jpg"), Err(DownloadError::NoUrl));
        for inside in
            ["//10.0.0.1/", "http://LOCALHOST/", "//0x7f.1/", "//2130706433/", "//[::ffff:10.0.0.1]/"]
        {
            assert_eq!(hop(inside), Err(DownloadError::Invalid(ForbiddenUrl::Private)), "{inside}");
        }
    }
}
