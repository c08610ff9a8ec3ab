//! The connector behind all outgoing HTTP clients.

use std::time::Duration;

use hyper_rustls::{HttpsConnector, HttpsConnectorBuilder};
use hyper_util::client::legacy::connect::HttpConnector;
use hyper_util::client::legacy::connect::dns::GaiResolver;

use crate::trust;

/// Returns a connector with the given connect timeout. It uses TLS for `https` URLs.
pub fn connector(connect_timeout: Duration) -> HttpsConnector<HttpConnector> {
    connector_with_resolver(GaiResolver::new(), connect_timeout)
}

/// Like [`connector`], but resolves host names with `resolver`.
pub fn connector_with_resolver<R>(
    resolver: R,
    connect_timeout: Duration,
) -> HttpsConnector<HttpConnector<R>> {
    let mut tcp = HttpConnector::new_with_resolver(resolver);
    tcp.enforce_http(false);
    tcp.set_nodelay(true);
    tcp.set_connect_timeout(Some(connect_timeout));
    HttpsConnectorBuilder::new()
        .with_tls_config(trust::client_config_builder().with_no_client_auth())
        .https_or_http()
        .enable_http1()
        .wrap_connector(tcp)
}

/// Formats an error with its chain of sources, where hyper puts the useful detail.
pub fn format_error_chain(error: &dyn std::error::Error) -> String {
    std::iter::successors(Some(error), |error| error.source())
        .map(ToString::to_string)
        .collect::<Vec<_>>()
        .join(": ")
}
