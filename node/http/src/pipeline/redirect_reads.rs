//! Serves the checkout or booking page that follows a form's redirect from the local replica.
//!
//! When the leader redirects a forwarded `POST` to one of these pages, it sets a cookie with a *marker*: its
//! group and its applied log index. The node that receives the `GET` waits briefly for its own replica to
//! apply that index and then renders the page, so the buyer sees their own write without another round trip
//! to the leader. In every other case the request is forwarded as usual.
//!
//! A marker only selects the replica; the page checks the visitor's access as it does on the leader. The
//! marker is signed for one path, with a secret that confined box offices lack. It expires
//! [`MARKER_LIFETIME`] after a quorum last acknowledged the leader, which bounds how old the page can be. The
//! page's response deletes the cookie, so a reload goes to the leader.

use std::time::Duration;

use axum::body::Body;
use axum::extract::Request;
use axum::http::request::Parts;
use axum::http::{HeaderValue, Method, StatusCode, Uri, header};
use axum::response::Response;
use marquee_replication::{DivergenceStatus, GroupId, applied_index};
use marquee_state::partition::Partition;
use tokio::time::Instant;
use tower::ServiceExt;

use crate::credentials::cookies;
use crate::pipeline::group_servers::GroupServers;
use crate::routing::{self, RouteMatch};
use crate::{App, routes};

const MARKER_COOKIE: &str = "marquee_written";
const MARKER_LIFETIME: Duration = Duration::from_secs(5);
/// How long a page waits for the local replica. The leader sends a new commit index at once, so the index
/// normally arrives together with the response to the `POST`.
const REPLICA_WAIT_MAX: Duration = Duration::from_millis(100);

/// The log position that a replica must have applied to show a visitor's write.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct WriteMarker {
    group: GroupId,
    index: u64,
    /// When a quorum last acknowledged the leader, in Unix milliseconds.
    confirmed_ms: u64,
}

/// Adds a marker to the leader's response to a `POST`, if it redirects to a checkout or booking page.
pub(crate) fn add_marker(app: &App, response: &mut Response) {
    if response.status() == StatusCode::SEE_OTHER
        && let Some(cookie) = marker_cookie(app, response)
    {
        response.headers_mut().append(header::SET_COOKIE, cookie);
    }
}

/// Returns whether this is a request for a checkout or booking page that carries a marker, valid or not.
pub(crate) fn has_marker(found: RouteMatch<'_>, parts: &Parts) -> bool {
    is_local_page(found, &parts.uri)
        && cookies::get(&parts.headers, MARKER_COOKIE).is_some_and(|marker| !marker.is_empty())
}

/// Renders the page from the local replica. Returns `None` if the request must be forwarded.
pub(crate) async fn serve_locally(
    front: &App,
    servers: &GroupServers,
    owner: Partition,
    parts: Parts,
) -> Option<Response> {
    let cookie = cookies::get(&parts.headers, MARKER_COOKIE)?;
    let marker = WriteMarker::verify(cookie, &front.request_secret, parts.uri.path(), front.now_ms())?;
    let group = front.replica.context().owning_group(owner, front.replica.id());
    if marker.group != group || front.is_remote_box_office(group) {
        return None;
    }
    let server = servers.current_server(group)?;
    let replica = &server.app.replica;
    let started = Instant::now();
    let mut applied = replica.group().watch_applied_index();
    let reached = async { applied.wait_for(|applied| *applied >= marker.index).await.is_ok() };
    let is_usable = tokio::time::timeout(REPLICA_WAIT_MAX, reached).await.unwrap_or(false)
        && matches!(replica.group().metrics().standing, DivergenceStatus::Agrees { .. })
        && replica.sells_venue(owner.venue()).unwrap_or(false);
    if !is_usable {
        return None;
    }
    let timing = HeaderValue::try_from(format!("replica;dur={}", started.elapsed().as_millis())).ok()?;
    let mut response = match server.router.clone().oneshot(Request::from_parts(parts, Body::empty())).await {
        Ok(response) => response,
        Err(never) => match never {},
    };
    response.headers_mut().append("server-timing", timing);
    // An error may come from this node's catalog copy being behind, so the leader gets to answer instead. A
    // response with cookies is never discarded, because it may have used up the session's refresh token.
    (response.status().is_success() || response.headers().contains_key(header::SET_COOKIE))
        .then_some(response)
}

/// Deletes the marker cookie. A second use could show an older state than the visitor has seen since.
pub(crate) fn delete_marker(app: &App, mut response: Response) -> Response {
    if let Some(cookie) = cookies::set_cookie_header(app, MARKER_COOKIE, "", 0) {
        response.headers_mut().append(header::SET_COOKIE, cookie);
    }
    response
}

fn marker_cookie(app: &App, redirect: &Response) -> Option<HeaderValue> {
    let target: Uri = redirect.headers().get(header::LOCATION)?.to_str().ok()?.parse().ok()?;
    if !is_local_page(routing::find_route(&Method::GET, target.path())?, &target) {
        return None;
    }
    let id = app.replica.id();
    let group = app.replica.group();
    let marker = WriteMarker {
        group: id,
        // Read the index from the state. The handler may have seen a commit that the watch does not show yet.
        index: applied_index(&group.snapshot().ok()?, id).ok()?,
        confirmed_ms: app.now_ms().saturating_sub(group.metrics().quorum_silent_ms?),
    };
    let value = marker.sign(&app.request_secret, target.path());
    cookies::set_cookie_header(app, MARKER_COOKIE, &value, MARKER_LIFETIME.as_secs())
}

/// Returns whether a follower can render the page. With a query it cannot: a buyer who returns from the
/// gateway makes the leader's outbox poll the payment.
fn is_local_page(found: RouteMatch<'_>, uri: &Uri) -> bool {
    (found.is(&routes::PAGE_CHECKOUT) || found.is(&routes::PAGE_BOOKING)) && uri.query().is_none()
}

impl WriteMarker {
    /// Encodes the marker as `group.index.time.signature`.
    fn sign(self, secret: &[u8; 32], path: &str) -> String {
        let fields = format!("{}.{}.{}", self.group.0, self.index, self.confirmed_ms);
        format!("{fields}.{}", signature(secret, &fields, path).to_hex())
    }

    /// Decodes a marker that was signed for `path` and has not expired.
    fn verify(cookie: &str, secret: &[u8; 32], path: &str, now_ms: u64) -> Option<Self> {
        let (fields, signed) = cookie.rsplit_once('.')?;
        // Hashes are compared in constant time.
        if blake3::Hash::from_hex(signed).ok()? != signature(secret, fields, path) {
            return None;
        }
        let mut numbers = fields.split('.');
        let mut next = || numbers.next()?.parse::<u64>().ok();
        let marker = Self { group: GroupId(next()?), index: next()?, confirmed_ms: next()? };
        (Duration::from_millis(now_ms.abs_diff(marker.confirmed_ms)) <= MARKER_LIFETIME).then_some(marker)
    }
}

fn signature(secret: &[u8; 32], fields: &str, path: &str) -> blake3::Hash {
    blake3::keyed_hash(secret, format!("write marker\0{fields}\0{path}").as_bytes())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn marker_is_valid_only_unaltered_for_its_path_and_for_a_few_seconds() {
        let secret = [1; 32];
        let path = "/bookings/a";
        let marker = WriteMarker { group: GroupId(3), index: 70, confirmed_ms: 100_000 };
        let cookie = marker.sign(&secret, path);
        assert_eq!(WriteMarker::verify(&cookie, &secret, path, 105_000), Some(marker));
        assert_eq!(WriteMarker::verify(&cookie, &secret, path, 105_001), None);
        assert_eq!(WriteMarker::verify(&cookie, &secret, path, 94_999), None);
        assert_eq!(WriteMarker::verify(&cookie, &secret, "/bookings/b", 100_000), None);
        assert_eq!(WriteMarker::verify(&cookie, &[2; 32], path, 100_000), None);
        let lower_index = cookie.replace(".70.", ".7.");
        for invalid in ["", ".", "3.70.100000", lower_index.as_str()] {
            assert_eq!(WriteMarker::verify(invalid, &secret, path, 100_000), None, "{invalid}");
        }
    }
}
