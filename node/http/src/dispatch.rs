//! Sends a request to a local handler, or forwards it to the leader on another node.
//!
//! A forwarded `POST` or `DELETE` carries an idempotency key, either the client's or a generated one. It can
//! therefore be resent to a new leader after a failure and is still applied only once. If no leader is
//! reachable, a read is served from the local replica, if there is one, and marked as stale.
//!
//! A handler's response reports whether its command was applied ([`Fate`]). A response from a node that is
//! not, or no longer, the leader is discarded, and the request is resent to the next leader. A request for a
//! venue that is being moved is retried until the venue is on sale again.

use std::net::IpAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use axum::body::Body;
use axum::extract::Request;
use axum::http::request::Parts;
use axum::http::{HeaderName, HeaderValue, Method, header};
use axum::response::{IntoResponse, Response};
use bytes::Bytes;
use marquee_cluster::following::{self, Asked, follow};
use marquee_cluster::home_client::{RpcError, RpcResponse};
use marquee_cluster::replica::Failure;
use marquee_cluster::rpc::{HttpRequest, Reply, RpcRequest};
use marquee_replication::GroupId;
use marquee_state::accounts::EmailAddress;
use marquee_state::partition::Partition;
use tokio::time::Instant;
use tower::ServiceExt;

use super::front::Peer;
use super::group_servers::{GroupServer, GroupServers, answer_at_home, to_response};
use super::kinds;
use super::problem::{Fate, Problem};
use super::routing::{self, Found};
use super::{cookies, extract, page_session, routes};

const IDEMPOTENCY_KEY: HeaderName = HeaderName::from_static("idempotency-key");
/// RFC 9111 made this header obsolete, but its code 110 is still the simplest way to flag a stale response.
pub(super) const WARNING: HeaderName = HeaderName::from_static("warning");
pub(super) const STALE: HeaderValue = HeaderValue::from_static("110 - \"Response is Stale\"");
/// Time reserved before the deadline for sending an error response.
const LAST_WORDS: Duration = Duration::from_millis(500);
/// How long a request keeps trying one Raft group before it looks up the owning group again, in case the
/// venue or account shard has moved.
const LOOK_AGAIN: Duration = Duration::from_secs(2);
/// How long a request waits for a leader with a quorum. Failover takes much less time. A group that still has
/// no leader probably cannot elect one, so the client should not wait for the full request timeout.
const HOMELESS_MAX: Duration = Duration::from_secs(6);
/// How long a read waits for a leader before it is served from the local replica.
const STALE_AFTER: Duration = Duration::from_secs(2);

tokio::task_local! {
    static IS_STALE: ();
}

/// Returns whether the current request is served from a replica that may be behind.
pub(crate) fn is_stale() -> bool {
    IS_STALE.try_with(|&()| ()).is_ok()
}

/// Handles a request received by this node, locally or by forwarding it.
pub(super) async fn dispatch(front: &GroupServer, servers: &Arc<GroupServers>, request: Request) -> Response {
    if front.app.replica.context().home_client.is_lone() {
        return here(front, request).await;
    }
    let (mut parts, body) = request.into_parts();
    let address = parts.uri.clone();
    let found = routing::find(&parts.method, address.path())
        .filter(|found| !found.route.decider.is_anybody(front.app.is_confined()));
    let Some(found) = found else { return here(front, Request::from_parts(parts, body)).await };
    if found.route.body == routing::Body::Large
        && let Err(problem) = routing::admit(&front.app, found.route, &mut parts).await
    {
        return problem.into_response();
    }
    let body = match extract::read(&parts.headers, body, found.route.body, &front.app.settings.limits).await {
        Ok(body) => body,
        Err(problem) => return problem.into_response(),
    };
    let asked = routing::Asked { found, headers: &parts.headers, body: &body, tokens: &front.app.tokens };
    let forms = asked.sign_in_forms();
    match asked.partition() {
        None => here(front, Request::from_parts(parts, Body::from(body))).await,
        Some(owner) => {
            let known = if forms.is_empty() || front.app.is_confined() {
                None
            } else {
                whoever_has(front, &forms).await
            };
            let (app, owner) = (&front.app, known.unwrap_or(owner));
            let is_page = !found.route.path.starts_with("/v1/");
            let mut changed = Vec::new();
            if is_page && app.is_office_elsewhere(app.replica.context().group(owner, app.replica.id())) {
                match Box::pin(page_session::exchange_ahead(app, &mut parts.headers)).await {
                    Ok(cookies) => changed = cookies,
                    Err(problem) => return problem.into_response(),
                }
            }
            let mut response = at_home(front, servers, found, owner, parts, body).await;
            for cookie in changed {
                response.headers_mut().append(header::SET_COOKIE, cookie);
            }
            response
        }
    }
}

/// Finds the shard of the account registered under one of these spellings of an e-mail address. Hashing the
/// e-mail address is not enough: an account stays in its shard when its e-mail address changes, and each
/// spelling hashes differently.
async fn whoever_has(front: &GroupServer, forms: &[EmailAddress]) -> Option<Partition> {
    let here = &front.app.replica;
    let account = here.context().account_known_as(here.id(), forms).await.ok()??;
    Some(Partition::Shard(account.id.partition()))
}

/// Handles a request that belongs to the leader of `owner`. Seat streams are always served locally, and
/// concurrent requests for a remote seat map are coalesced.
async fn at_home(
    front: &GroupServer,
    servers: &Arc<GroupServers>,
    found: Found<'_>,
    owner: Partition,
    parts: Parts,
    body: Bytes,
) -> Response {
    if found.is(&routes::PERFORMANCE_SEATS_STREAM) {
        let server = server_that_sells(front, servers, owner).await;
        return here(server.as_ref().unwrap_or(front), Request::from_parts(parts, Body::from(body))).await;
    }
    if found.is(&routes::PAGE_PERFORMANCE) && front.app.is_box_office_only(owner.venue()) {
        return stale(front, Request::from_parts(parts, Body::from(body))).await;
    }
    let context = front.app.replica.context();
    if found.is(&routes::PERFORMANCE_SEATS)
        && parts.method == Method::GET
        && let Some(Ok(performance)) = found.id.map(str::parse)
        && !context.home_client.is_home(context.group(owner, front.app.replica.id()))
    {
        let client = parts.headers.clone();
        let mut parts = parts;
        let ask = |headers| {
            parts.headers = headers;
            travel(front, servers, owner, parts, body)
        };
        return front.app.distant_maps.get(performance, &client, ask).await;
    }
    travel(front, servers, owner, parts, body).await
}

/// Returns the local server of the group that owns the partition, if this node has a replica of it. If the
/// venue has just moved, waits until this node's copy of the cluster directory shows its new group.
async fn server_that_sells(
    front: &GroupServer,
    servers: &Arc<GroupServers>,
    owner: Partition,
) -> Option<GroupServer> {
    let context = front.app.replica.context();
    let venue = owner.venue();
    let look = || async {
        let server = servers.server(context.group(owner, front.app.replica.id()));
        let is_moved = venue != 0
            && server
                .as_ref()
                .is_some_and(|server| server.app.replica.sells(venue).is_ok_and(|sells| !sells));
        if is_moved { Asked::Moved(server) } else { Asked::Answered(server) }
    };
    follow(&context.views, following::deadline(), look).await
}

async fn here(server: &GroupServer, request: Request) -> Response {
    match server.router.clone().oneshot(request).await {
        Ok(response) => response,
        Err(never) => match never {},
    }
}

/// Delivers a request to the leader of `owner`, following leader changes and venue moves.
async fn travel(
    front: &GroupServer,
    servers: &Arc<GroupServers>,
    owner: Partition,
    mut parts: Parts,
    body: Bytes,
) -> Response {
    let reads = parts.method.is_safe();
    let again = may_repeat(&mut parts, reads);
    let started = Instant::now();
    let deadline = started + front.app.settings.limits.request_timeout.saturating_sub(LAST_WORDS);
    let trip = Trip {
        front,
        servers,
        owner,
        parts,
        body,
        reads,
        again,
        started,
        deadline,
        in_doubt: AtomicBool::new(false),
    };
    follow(&front.app.replica.context().views, deadline, || trip.ask()).await
}

/// A request being delivered to the leader of its partition.
struct Trip<'s> {
    front: &'s GroupServer,
    servers: &'s Arc<GroupServers>,
    owner: Partition,
    parts: Parts,
    body: Bytes,
    reads: bool,
    /// Whether the request is safe to send more than once.
    again: bool,
    started: Instant,
    deadline: Instant,
    /// Whether an earlier attempt may have been applied.
    in_doubt: AtomicBool,
}

impl Trip<'_> {
    /// Makes one attempt, at the currently known leader of the partition's group.
    async fn ask(&self) -> Asked<Response> {
        let here = &self.front.app.replica;
        let group = here.context().group(self.owner, here.id());
        if here.context().home_client.is_home(group)
            && let Some(server) = self.servers.server(group)
        {
            match answer_at_home(&server, self.owner.venue(), self.rebuilt()).await {
                Ok(response) => return Asked::Answered(response),
                Err(Fate::Moved) => return Asked::Moved(moving(group)),
                Err(Fate::Unknown) if !self.again => return Asked::Answered(unknown()),
                Err(Fate::Unknown) => self.in_doubt.store(true, Ordering::Relaxed),
                Err(_on_the_way) => {}
            }
        }
        let request = RpcRequest::Http(if self.front.app.is_office_elsewhere(group) {
            // Do not forward the refresh token: a thief who stole the box office machine could use it for
            // weeks.
            let mut parts = self.parts.clone();
            cookies::remove(&mut parts.headers, cookies::REFRESH);
            to_rpc(&parts, &self.body)
        } else {
            to_rpc(&self.parts, &self.body)
        });
        let until = self.deadline.min(Instant::now() + LOOK_AGAIN);
        match here.context().home_client.send(group, &request, until, self.again).await {
            Ok(response) => answered(group, response),
            Err(RpcError::Unknown | RpcError::Undecided(_)) if !self.again => Asked::Answered(unknown()),
            Err(lost) => {
                if self.reads
                    && self.started.elapsed() >= STALE_AFTER
                    && let Some(server) = self.servers.server(group)
                {
                    return Asked::Answered(stale(&server, self.rebuilt()).await);
                }
                self.in_doubt.fetch_or(!matches!(lost, RpcError::NobodyHome(_)), Ordering::Relaxed);
                let is_slow = lost == RpcError::Unknown && self.is_alive(group);
                let is_homeless = !is_slow && self.started.elapsed() >= HOMELESS_MAX;
                if Instant::now() < self.deadline && !is_homeless {
                    return Asked::Again;
                }
                // A command sent by an earlier attempt may still commit, even if the last attempt found no
                // leader.
                Asked::Answered(match self.in_doubt.load(Ordering::Relaxed) {
                    true => unknown(),
                    false => Problem::from(Failure::from(lost)).into_response(),
                })
            }
        }
    }

    /// Returns whether the group may still respond. This distinguishes a slow group, which is worth waiting
    /// for, from one that has lost its nodes.
    fn is_alive(&self, group: GroupId) -> bool {
        let app = &self.front.app;
        match self.servers.server(group) {
            Some(server) => app.hears_quorum(&server.app.replica),
            None => {
                app.replica.context().home_client.home_of(group).is_some_and(|(home, _term)| app.hears(home))
            }
        }
    }

    fn rebuilt(&self) -> Request {
        let mut request = Request::new(Body::from(self.body.clone()));
        *request.method_mut() = self.parts.method.clone();
        *request.uri_mut() = self.parts.uri.clone();
        *request.headers_mut() = self.parts.headers.clone();
        if let Some(peer) = self.parts.extensions.get::<Peer>() {
            request.extensions_mut().insert(*peer);
        }
        request
    }
}

/// Converts a leader's reply into an HTTP response.
fn answered(group: GroupId, response: RpcResponse) -> Asked<Response> {
    Asked::Answered(match response.reply {
        Reply::Http(reply) => to_response(reply, response.rest),
        Reply::Overloaded => Problem::from(Failure::Overloaded).into_response(),
        Reply::Moved => return Asked::Moved(moving(group)),
        Reply::Failed(why) => {
            tracing::error!(%group, why, "forwarded request failed on the group's leader");
            Problem::new(kinds::INTERNAL).into_response()
        }
        Reply::Answer(_)
        | Reply::Found(_)
        | Reply::NotHome { .. }
        | Reply::Unknown
        | Reply::TooLarge
        | Reply::Seats
        | Reply::Nothing => Problem::new(kinds::INTERNAL).into_response(),
    })
}

/// Returns the response for a venue move that outlasts the request's deadline.
fn moving(group: GroupId) -> Response {
    Problem::from(Failure::Moved { group }).into_response()
}

fn unknown() -> Response {
    Problem::new(kinds::OUTCOME_UNKNOWN).into_response()
}

/// Returns whether the request may be sent more than once, and adds an idempotency key to a `POST` or
/// `DELETE` that has none. `PUT` and `PATCH` are never resent, because a second attempt could get a different
/// response.
fn may_repeat(parts: &mut Parts, reads: bool) -> bool {
    if reads {
        return true;
    }
    if !matches!(parts.method, Method::POST | Method::DELETE) {
        return false;
    }
    if !parts.headers.contains_key(&IDEMPOTENCY_KEY) {
        let key = u128::from_be_bytes(marquee_state::keys::random());
        // Alphanumeric text is always a valid header value.
        if let Ok(key) = HeaderValue::try_from(format!("node-{key:032x}")) {
            parts.headers.insert(IDEMPOTENCY_KEY, key);
        }
    }
    true
}

/// Serves a read from a replica that may be behind, and marks the response as stale.
async fn stale(server: &GroupServer, request: Request) -> Response {
    let mut response = IS_STALE.scope((), here(server, request)).await;
    response.headers_mut().insert(WARNING, STALE);
    response
}

fn to_rpc(parts: &Parts, body: &Bytes) -> HttpRequest {
    let headers = parts
        .headers
        .iter()
        .map(|(name, value)| (name.as_str().to_owned(), Bytes::copy_from_slice(value.as_bytes())));
    HttpRequest {
        method: parts.method.as_str().to_owned(),
        target: parts.uri.path_and_query().map_or("/", |target| target.as_str()).to_owned(),
        headers: headers.collect(),
        body: body.clone(),
        client: parts.extensions.get::<Peer>().map_or(IpAddr::from([0, 0, 0, 0]), |peer| peer.0),
    }
}
