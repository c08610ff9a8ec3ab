//! Keeps invented `Host` headers from filling an edge node's cache.
//!
//! The full node marks its responses for hosts that are neither the platform's nor a seller's. The edge node caches
//! the first few of those hosts, because an operator need not list every name in the settings.

use std::collections::BTreeSet;

use axum::extract::Request;
use axum::http::{HeaderMap, HeaderName, HeaderValue, header};
use parking_lot::Mutex;

use crate::App;
use crate::extract::StorefrontUrl;
use crate::pipeline::seller_hosts::HostGuard;

/// The response header in which a full node repeats an unknown host.
pub(super) const UNKNOWN_HOST_HEADER: HeaderName = HeaderName::from_static("marquee-unknown-host");
const CACHED_HOSTS_MAX: usize = 16;

/// The unknown hosts whose responses are cached.
#[derive(Default)]
pub(super) struct UnknownHosts(Mutex<BTreeSet<Vec<u8>>>);

/// On a full node: returns the request's host if it is unknown, or a variant of a known one in case or port.
pub(super) fn unknown_host(app: &App, request: &Request) -> Option<HeaderValue> {
    let host = request.headers().get(header::HOST)?;
    let url = match HostGuard::for_request(app, request) {
        Some(HostGuard::Active(seller, _cipher)) => seller.url,
        Some(HostGuard::Closed) | None => StorefrontUrl::on_platform(app, host.to_str().ok()).0,
    };
    url.split_once("://")
        .is_none_or(|(_scheme, known)| known.as_bytes() != host.as_bytes())
        .then(|| host.clone())
}

impl UnknownHosts {
    /// Removes the mark from a response, and forbids storing it if there are too many unknown hosts.
    pub(super) fn restrict(&self, response: &mut HeaderMap) {
        let Some(host) = response.remove(UNKNOWN_HOST_HEADER) else { return };
        let mut cached = self.0.lock();
        if cached.len() < CACHED_HOSTS_MAX {
            cached.insert(host.as_bytes().to_vec());
        } else if !cached.contains(host.as_bytes()) {
            response.insert(header::CACHE_CONTROL, HeaderValue::from_static("no-store"));
        }
    }
}
