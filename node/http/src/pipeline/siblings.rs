//! Cross-origin access between the nodes of a cluster (*siblings*).
//!
//! A web page keeps working when the node that served it fails: its scripts then make cross-origin requests
//! to another node. A node's content security policy therefore allows connections to its siblings, and every
//! node accepts CORS requests with credentials from its siblings' origins and the shop's. Other origins get only
//! the API's public reads, without credentials.
//!
//! The origins change rarely, so they are cached and recomputed when the cluster's node list changes.

use std::collections::BTreeSet;
use std::sync::Arc;

use axum::http::{HeaderMap, HeaderValue, Method, StatusCode, header};
use axum::response::{IntoResponse, Response};
use marquee_cluster::geo::{CandidateNode, GeoRouter, NodeList};
use marquee_payments::{FormCspSources, PaymentForm};
use parking_lot::RwLock;

use crate::App;

/// Maximum number of other nodes listed in the content security policy, nearest first. It is limited because
/// the policy is sent with every page.
const CSP_ORIGINS_MAX: usize = 16;

/// Request headers that a page served by another cluster node may send.
const ALLOWED_HEADERS: HeaderValue = HeaderValue::from_static(
    "content-type, idempotency-key, if-match, marquee-otp, prefer, x-csrf-token, x-hold-token, x-order-token, x-ticket-token",
);
const ALLOWED_METHODS: HeaderValue = HeaderValue::from_static("GET, HEAD, POST, PUT, PATCH, DELETE");
pub(super) const EXPOSED_HEADERS: HeaderValue =
    HeaderValue::from_static("etag, location, retry-after, x-request-id");
/// How long a browser may cache a preflight response.
pub(super) const PREFLIGHT_MAX_AGE: HeaderValue = HeaderValue::from_static("600");

/// The origins of the other nodes, and the content security policy that allows them.
pub struct PeerOrigins {
    /// The `style-src` sources of the pages.
    styles: &'static str,
    known: RwLock<OriginsSnapshot>,
}

#[derive(Default, Clone)]
struct OriginsSnapshot {
    /// The node list from which the other fields were computed.
    all: Option<NodeList>,
    origins: Arc<BTreeSet<String>>,
    policy: Option<HeaderValue>,
}

impl PeerOrigins {
    /// Creates an empty cache. `styles` lists the allowed `style-src` sources, in policy syntax.
    #[must_use]
    pub fn new(styles: &'static str) -> Self {
        Self { styles, known: RwLock::default() }
    }

    /// Returns the content security policy for pages. Resources must come from this node, the only inline
    /// content is the built-in style sheets, framing is forbidden, and scripts may connect to this node and
    /// its siblings.
    pub(crate) fn page_csp(&self, geo: &GeoRouter) -> Option<HeaderValue> {
        self.snapshot(geo).policy
    }

    /// Returns the page policy extended for a payment gateway's form.
    pub fn payment_page_csp(&self, geo: &GeoRouter, form: &PaymentForm) -> Option<HeaderValue> {
        let policy = self.page_csp(geo)?;
        let FormCspSources { scripts, frames, connections } = &form.sources;
        // The policy ends with `connect-src`, so appending extends that directive.
        let policy = [policy.to_str().ok()?, connections].join(" ");
        let policy = policy.replacen("img-src", &format!("img-src {frames}"), 1);
        HeaderValue::try_from(format!("{policy}; script-src 'self' {scripts}; frame-src {frames}")).ok()
    }

    /// Returns the page policy for a form whose response redirects to `origin`.
    pub fn redirecting_form_csp(&self, geo: &GeoRouter, origin: &str) -> Option<HeaderValue> {
        let policy = self.page_csp(geo)?;
        HeaderValue::try_from(policy.to_str().ok()?.replacen(
            "form-action",
            &format!("form-action {origin}"),
            1,
        ))
        .ok()
    }

    /// Returns the policy for a confined box office's page. It allows any inline style sheet, because the box office
    /// may run another version.
    pub(super) fn relayed_page_csp(&self, geo: &GeoRouter, form: Option<&PaymentForm>) -> Option<String> {
        let policy = form.map_or_else(|| self.page_csp(geo), |form| self.payment_page_csp(geo, form))?;
        let styles = format!("style-src 'self' {}", self.styles);
        Some(policy.to_str().ok()?.replacen(&styles, "style-src 'self' 'unsafe-inline'", 1))
    }

    /// Returns the request's `Origin` header if another cluster node serves pages from that origin.
    pub(crate) fn allowed_origin(&self, app: &App, headers: &HeaderMap) -> Option<HeaderValue> {
        let value = headers.get(header::ORIGIN)?;
        let origin = value.to_str().ok()?;
        let siblings = self.snapshot(&app.geo).origins;
        // Without siblings, none of the cluster's pages sends cross-origin requests, and responses lack `Vary: origin`.
        let is_allowed = siblings.contains(origin) || (!siblings.is_empty() && is_shop_origin(app, origin));
        is_allowed.then(|| value.clone())
    }

    /// Returns whether the cluster has other nodes with a different origin.
    pub fn has_peers(&self, geo: &GeoRouter) -> bool {
        !self.snapshot(geo).origins.is_empty()
    }

    fn snapshot(&self, geo: &GeoRouter) -> OriginsSnapshot {
        let all = geo.all_nodes();
        let known = self.known.read().clone();
        if known.all.as_ref().is_some_and(|seen| Arc::ptr_eq(seen, &all)) {
            return known;
        }
        let known = OriginsSnapshot::new(geo, all, self.styles);
        *self.known.write() = known.clone();
        known
    }
}

impl OriginsSnapshot {
    fn new(geo: &GeoRouter, all: NodeList, styles: &str) -> Self {
        let own = geo.local_node_id();
        // Ignore health: a node that is down now may be up when a page needs it.
        let is_own = |url: &str| all.iter().any(|node| node.node == own && node.url == url);
        let others = all.iter().filter(|node| node.node != own && !is_own(&node.url));
        let others: Vec<Arc<CandidateNode>> =
            others.map(|node| Arc::new(CandidateNode { healthy: true, ..(**node).clone() })).collect();
        let origins = others.iter().map(|node| normalize_origin(&node.url)).collect();
        let nearest =
            marquee_cluster::geo::rank_nodes(geo.geography(), &others, &geo.geography().default_location());
        let connect: BTreeSet<String> =
            nearest.iter().take(CSP_ORIGINS_MAX).map(|near| normalize_origin(&near.candidate.url)).collect();
        let connect: String = connect.iter().map(|origin| format!(" {origin}")).collect();
        let policy = format!(
            "default-src 'self'; base-uri 'none'; frame-ancestors 'none'; form-action 'self'; \
             style-src 'self' {styles}; img-src 'self' data:; object-src 'none'; connect-src 'self'{connect}"
        );
        Self { all: Some(all), origins: Arc::new(origins), policy: HeaderValue::try_from(policy).ok() }
    }
}

/// Lets a payment gateway's form open a wallet popup and see the shop's origin.
pub fn allow_payment_popups(headers: &mut HeaderMap) {
    headers.insert(header::REFERRER_POLICY, HeaderValue::from_static("strict-origin-when-cross-origin"));
    headers.insert("cross-origin-opener-policy", HeaderValue::from_static("same-origin-allow-popups"));
}

pub(crate) fn is_shop_origin(app: &App, origin: &str) -> bool {
    app.replica.context().shop_names().urls().any(|url| normalize_origin(url) == origin)
}

/// Normalizes a URL as browsers do for `Origin`: lowercase, and without the default port.
fn normalize_origin(url: &str) -> String {
    let url = url.to_ascii_lowercase();
    let default_port = if url.starts_with("https://") { ":443" } else { ":80" };
    url.strip_suffix(default_port).unwrap_or(&url).to_owned()
}

/// Returns the response to a CORS preflight request, or `None` if the request is not one.
pub(crate) fn preflight_response(method: &Method, headers: &HeaderMap) -> Option<Response> {
    let asks = method == Method::OPTIONS && headers.contains_key(header::ACCESS_CONTROL_REQUEST_METHOD);
    asks.then(|| {
        let allowed = [
            (header::ACCESS_CONTROL_ALLOW_METHODS, ALLOWED_METHODS),
            (header::ACCESS_CONTROL_ALLOW_HEADERS, ALLOWED_HEADERS),
            (header::ACCESS_CONTROL_MAX_AGE, PREFLIGHT_MAX_AGE),
        ];
        (StatusCode::NO_CONTENT, allowed).into_response()
    })
}

/// Adds the CORS headers that let a page served by another cluster node read the response.
pub(crate) fn add_cors_headers(headers: &mut HeaderMap, origin: HeaderValue) {
    headers.insert(header::ACCESS_CONTROL_ALLOW_ORIGIN, origin);
    headers.insert(header::ACCESS_CONTROL_ALLOW_CREDENTIALS, HeaderValue::from_static("true"));
    headers.insert(header::ACCESS_CONTROL_EXPOSE_HEADERS, EXPOSED_HEADERS);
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
            assert_eq!(normalize_origin(url), expected);
        }
    }
}
