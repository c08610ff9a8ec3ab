//! Cross-origin access between the nodes of a cluster (*siblings*).
//!
//! A web page keeps working when the node that served it fails: its scripts then make cross-origin requests
//! to another node. A node's content security policy therefore allows connections to its siblings, and every
//! node accepts CORS requests with credentials from its siblings' origins. No other origin is allowed.
//!
//! The origins change rarely, so they are cached and recomputed when the cluster's node list changes.

use std::collections::BTreeSet;
use std::sync::Arc;

use axum::http::{HeaderMap, HeaderValue, Method, StatusCode, header};
use axum::response::{IntoResponse, Response};
use marquee_cluster::geo::{Candidate, Geo, Nodes};
use marquee_payments::{FormSources, PaymentForm};
use parking_lot::RwLock;

/// Maximum number of other nodes listed in the content security policy, nearest first. It is limited because
/// the policy is sent with every page.
const CONNECT_MAX: usize = 16;

/// Request headers that a page served by another cluster node may send.
const SENT_HEADERS: HeaderValue = HeaderValue::from_static(
    "content-type, idempotency-key, if-match, prefer, x-csrf-token, x-hold-token, x-order-token, x-ticket-token",
);
const METHODS: HeaderValue = HeaderValue::from_static("GET, HEAD, POST, PUT, PATCH, DELETE");
const READ_HEADERS: HeaderValue = HeaderValue::from_static("etag, location, retry-after, x-request-id");
/// How long a browser may cache a preflight response.
const PREFLIGHT_SECONDS: HeaderValue = HeaderValue::from_static("600");

/// The origins of the other nodes, and the content security policy that allows them.
pub struct Siblings {
    /// The `style-src` sources of the pages.
    styles: &'static str,
    known: RwLock<Known>,
}

#[derive(Default, Clone)]
struct Known {
    /// The node list from which the other fields were computed.
    all: Option<Nodes>,
    origins: Arc<BTreeSet<String>>,
    policy: Option<HeaderValue>,
}

impl Siblings {
    /// Creates an empty cache. `styles` lists the allowed `style-src` sources, in policy syntax.
    #[must_use]
    pub fn new(styles: &'static str) -> Self {
        Self { styles, known: RwLock::default() }
    }

    /// Returns the content security policy for pages. Resources must come from this node, the only inline
    /// content is the built-in style sheets, framing is forbidden, and scripts may connect to this node and
    /// its siblings.
    pub(crate) fn page_policy(&self, geo: &Geo) -> Option<HeaderValue> {
        self.known(geo).policy
    }

    /// Returns the page policy extended for a payment gateway's form.
    pub fn payment_policy(&self, geo: &Geo, form: &PaymentForm) -> Option<HeaderValue> {
        let policy = self.page_policy(geo)?;
        let FormSources { scripts, frames, connections } = &form.sources;
        // The policy ends with `connect-src`, so appending extends that directive.
        let policy = [policy.to_str().ok()?, connections].join(" ");
        HeaderValue::try_from(format!("{policy}; script-src 'self' {scripts}; frame-src {frames}")).ok()
    }

    /// Returns the request's `Origin` header if it is the origin of another cluster node.
    pub(crate) fn origin(&self, geo: &Geo, headers: &HeaderMap) -> Option<HeaderValue> {
        let origin = headers.get(header::ORIGIN)?;
        self.known(geo).origins.contains(origin.to_str().ok()?).then(|| origin.clone())
    }

    /// Returns whether the cluster has other nodes with a different origin.
    pub fn exist(&self, geo: &Geo) -> bool {
        !self.known(geo).origins.is_empty()
    }

    fn known(&self, geo: &Geo) -> Known {
        let all = geo.all();
        let known = self.known.read().clone();
        if known.all.as_ref().is_some_and(|seen| Arc::ptr_eq(seen, &all)) {
            return known;
        }
        let known = Known::new(geo, all, self.styles);
        *self.known.write() = known.clone();
        known
    }
}

impl Known {
    fn new(geo: &Geo, all: Nodes, styles: &str) -> Self {
        let own = geo.own();
        // Ignore health: a node that is down now may be up when a page needs it.
        let is_own = |url: &str| all.iter().any(|node| node.node == own && node.url == url);
        let others = all.iter().filter(|node| node.node != own && !is_own(&node.url));
        let others: Vec<Arc<Candidate>> =
            others.map(|node| Arc::new(Candidate { healthy: true, ..(**node).clone() })).collect();
        let origins = others.iter().map(|node| origin(&node.url)).collect();
        let nearest = marquee_cluster::geo::rank(geo.geography(), &others, &geo.geography().here());
        let connect: BTreeSet<String> =
            nearest.iter().take(CONNECT_MAX).map(|near| origin(&near.candidate.url)).collect();
        let connect: String = connect.iter().map(|origin| format!(" {origin}")).collect();
        let policy = format!(
            "default-src 'self'; base-uri 'none'; frame-ancestors 'none'; form-action 'self'; \
             style-src 'self' {styles}; img-src 'self' data:; object-src 'none'; connect-src 'self'{connect}"
        );
        Self { all: Some(all), origins: Arc::new(origins), policy: HeaderValue::try_from(policy).ok() }
    }
}

/// Normalizes a URL as browsers do for `Origin`: lowercase, and without the default port.
fn origin(url: &str) -> String {
    let url = url.to_ascii_lowercase();
    let usual_port = if url.starts_with("https://") { ":443" } else { ":80" };
    url.strip_suffix(usual_port).unwrap_or(&url).to_owned()
}

/// Returns the response to a CORS preflight request, or `None` if the request is not one.
pub(crate) fn preflight(method: &Method, headers: &HeaderMap) -> Option<Response> {
    let asks = method == Method::OPTIONS && headers.contains_key(header::ACCESS_CONTROL_REQUEST_METHOD);
    asks.then(|| {
        let allowed = [
            (header::ACCESS_CONTROL_ALLOW_METHODS, METHODS),
            (header::ACCESS_CONTROL_ALLOW_HEADERS, SENT_HEADERS),
            (header::ACCESS_CONTROL_MAX_AGE, PREFLIGHT_SECONDS),
        ];
        (StatusCode::NO_CONTENT, allowed).into_response()
    })
}

/// Adds the CORS headers that let a page served by another cluster node read the response.
pub(crate) fn allow(headers: &mut HeaderMap, origin: HeaderValue) {
    headers.insert(header::ACCESS_CONTROL_ALLOW_ORIGIN, origin);
    headers.insert(header::ACCESS_CONTROL_ALLOW_CREDENTIALS, HeaderValue::from_static("true"));
    headers.insert(header::ACCESS_CONTROL_EXPOSE_HEADERS, READ_HEADERS);
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn origins_are_normalized_like_browsers_do() {
        for (url, expected) in [
            ("https://Tickets.example.com", "https://tickets.example.com"),
            ("https://a.example.com:443", "https://a.example.com"),
            ("http://a.example.com:443", "http://a.example.com:443"),
            ("http://127.0.0.1:8081", "http://127.0.0.1:8081"),
            ("http://a:80", "http://a"),
        ] {
            assert_eq!(origin(url), expected);
        }
    }
}
