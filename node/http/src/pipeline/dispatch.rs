//! Sends a request to a local handler, or forwards it to the leader on another node.
//!
//! In a cluster, a `POST` or `DELETE` carries an idempotency key, either the client's or a generated one. It can
//! therefore be resent to a new leader after a failure and is still applied only once. If no leader is
//! reachable, a read is served from the local replica, if there is one, and marked as stale.
//!
//! A handler's response reports whether its command was applied ([`CommandDisposition`]). A response from a node that is
//! not, or no longer, the leader is discarded, and the request is resent to the next leader. A request for a
//! venue that is being moved is retried until the venue is on sale again.

use std::net::IpAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering};
use std::time::Duration;

use axum::body::Body;
use axum::extract::Request;
use axum::http::request::Parts;
use axum::http::{HeaderMap, HeaderName, HeaderValue, Method, header};
use axum::response::{IntoResponse, Response};
use bytes::Bytes;
use marquee_cluster::replica::{Failure, follow_leader, request_writes};
use marquee_cluster::rpc::leader_client::{RpcError, RpcResponse};
use marquee_cluster::rpc::move_retry::{AttemptOutcome, retry_while_moving};
use marquee_cluster::rpc::{HttpRequest, Reply, RpcRequest, move_retry};
use marquee_cluster::trace;
use marquee_replication::{GroupId, NodeId};
use marquee_services::problem::{CommandDisposition, Problem, kinds};
use marquee_state::accounts::EmailAddress;
use marquee_state::catalog::command::{CreatedEntity, Outcome};
use marquee_state::directory::DIRECTORY_GROUP;
use marquee_state::organizations::Permission;
use marquee_state::partition::Partition;
use tokio::time::Instant;
use tower::ServiceExt;

use crate::caches::page_cache::{can_render_seat_map, has_promo_code};
use crate::credentials::page_session;
use crate::limits::shedding;
use crate::pipeline::confined_relay::ConfinedRelay;
use crate::pipeline::group_servers::{GroupServer, GroupServers, decode_response, handle_as_leader};
use crate::pipeline::request_pipeline::PeerIp;
use crate::pipeline::{redirect_reads, trace_headers};
use crate::routing::{self, Route, RouteMatch};
use crate::{audit, extract, routes};

pub(crate) const IDEMPOTENCY_KEY: HeaderName = HeaderName::from_static("idempotency-key");
/// Tells the leader which account shard a request was routed by, so that it can detect an outdated directory.
pub(crate) const SHARD_HEADER: HeaderName = HeaderName::from_static("marquee-shard");
/// RFC 9111 made this header obsolete, but its code 110 is still the simplest way to flag a stale response.
pub(crate) const WARNING_HEADER: HeaderName = HeaderName::from_static("warning");
pub(crate) const STALE_WARNING: HeaderValue = HeaderValue::from_static("110 - \"Response is Stale\"");
/// Time reserved before the deadline for sending an error response.
const DEADLINE_MARGIN: Duration = Duration::from_millis(500);
/// How long a request keeps trying one Raft group before it looks up the owning group again, in case the
/// venue or account shard has moved.
const GROUP_LOOKUP_INTERVAL: Duration = Duration::from_secs(2);
/// How long a request waits for a leader with a quorum. Failover takes much less time. A group that still has
/// no leader probably cannot elect one, so the client should not wait for the full request timeout.
const MAX_LEADER_WAIT: Duration = Duration::from_secs(6);
/// How long a read waits for a leader before it is served from the local replica.
const STALE_READ_DELAY: Duration = Duration::from_secs(2);
/// When to retry a page whose box office is offline.
const OFFLINE_RETRY_AFTER: Duration = Duration::from_secs(60);

tokio::task_local! {
    static IS_STALE: ();
}

/// Returns whether the current request is served from a replica that may be behind.
pub(crate) fn is_stale() -> bool {
    IS_STALE.try_with(|&()| ()).is_ok()
}

/// Handles a request received by this node, locally or by forwarding it.
pub(crate) async fn dispatch(
    front: &GroupServer,
    servers: &Arc<GroupServers>,
    route: Option<&'static Route>,
    request: Request,
) -> Response {
    let context = front.app.replica.context();
    if let Some(class) = shedding::class_to_shed(&context.load, route) {
        return Box::pin(shedding::reject(&front.app, class, route, request)).await;
    }
    if context.home_client.is_standalone() {
        let _purchase = route.and_then(|route| shedding::count_purchase(&context.load, route));
        return handle_locally(front, request).await;
    }
    // Boxed, because the future is large and every layer between here and the connection would copy it.
    Box::pin(dispatch_in_cluster(front, servers, request)).await
}

async fn dispatch_in_cluster(front: &GroupServer, servers: &Arc<GroupServers>, request: Request) -> Response {
    let (mut parts, body) = request.into_parts();
    let address = parts.uri.clone();
    let found = routing::find_route(&parts.method, address.path())
        .filter(|found| !found.route.decider.is_handled_locally(front.app.is_confined_box_office()));
    let Some(found) = found else { return handle_anywhere(front, parts, body).await };
    if found.route.body == routing::BodyLimit::Large
        && let Err(problem) = routing::authorize(&front.app, found.route, &mut parts).await
    {
        return problem.into_response();
    }
    let body = match extract::read_body(&front.app, &parts, body, found.route.body).await {
        Ok(body) => body,
        Err(problem) => return problem.into_response(),
    };
    let asked = routing::RoutingInput { found, headers: &parts.headers, body: &body, app: &front.app };
    let forms = asked.sign_in_email_variants();
    let mut owner = asked.partition();
    if found.route.has(routing::RouteFlag::AllVenues) {
        owner = owner.and_then(|venue| avoid_box_office(&front.app, venue));
    }
    match owner {
        None => handle_anywhere(front, parts, Body::from(body)).await,
        Some(owner) => {
            if let Some(extract::Caller::Account(signed)) = parts.extensions.get::<extract::Caller>()
                && let Some(client) = parts.extensions.get::<PeerIp>()
            {
                // The leader authenticates the upload again and counts it.
                front.app.limits.uncount_account_request(signed.account.0, client.0);
            }
            let known = if forms.is_empty() || front.app.is_confined_box_office() {
                None
            } else {
                find_account_shard(front, &forms).await
            };
            let app = &front.app;
            let owner = known.unwrap_or(owner);
            if is_queue_served_here(app, found, owner) {
                return handle_locally(front, Request::from_parts(parts, Body::from(body))).await;
            }
            let is_page = !found.route.is_api();
            let mut changed = Vec::new();
            if is_page
                && app.is_remote_box_office(app.replica.context().owning_group(owner, app.replica.id()))
            {
                match Box::pin(page_session::refresh_before_forwarding(app, &mut parts.headers)).await {
                    Ok(cookies) => changed = cookies,
                    Err(problem) => return problem.into_response(),
                }
            }
            let mut response = route_to_leader(front, servers, found, owner, parts, body).await;
            let edits_catalog = found.route.permission == Some(Permission::EditCatalog);
            let created = if edits_catalog { created_entity(response.headers()) } else { None };
            if let Some(created) = created {
                // The client's next request may refer to it, and be handled here.
                app.replica.context().await_catalog_update(&Outcome::Created(vec![created])).await;
            }
            for cookie in changed {
                response.headers_mut().append(header::SET_COOKIE, cookie);
            }
            response
        }
    }
}

/// Returns the partition whose leader handles a route with [`AllVenues`](crate::routing::RouteFlag::AllVenues), or
/// `None` for this node.
fn avoid_box_office(app: &crate::App, owner: Partition) -> Option<Partition> {
    let context = app.replica.context();
    if !app.is_confined_box_office() {
        return (!app.is_remote_box_office(context.owning_group(owner, app.replica.id()))).then_some(owner);
    }
    let view = context.views.current();
    let directory = view.groups().get(&DIRECTORY_GROUP);
    let is_online = directory.is_some_and(|group| group.replicas.iter().any(|node| app.is_peer_alive(*node)));
    Some(if is_online { Partition::Directory } else { owner })
}

/// Returns the catalog entity that the `Location` of an API response names.
fn created_entity(headers: &HeaderMap) -> Option<CreatedEntity> {
    let path = headers.get(header::LOCATION)?.to_str().ok()?.strip_prefix("/v1/")?;
    let (_collection, id) = path.split_once('/')?;
    id.parse()
        .map(CreatedEntity::Performance)
        .or_else(|_other| id.parse().map(CreatedEntity::Event))
        .or_else(|_other| id.parse().map(CreatedEntity::Hall))
        .ok()
}

/// Returns whether the request is for a waiting room's queue and this node has the key that the venue's leader uses.
/// A confined box office that lacks its venue's secret has a key of its own.
fn is_queue_served_here(app: &crate::App, found: RouteMatch<'_>, owner: Partition) -> bool {
    [routes::PERFORMANCE_QUEUE.path, routes::PAGE_QUEUE.path].contains(&found.route.path)
        && !app.is_confined_box_office()
        && !app.is_remote_box_office(app.replica.context().owning_group(owner, app.replica.id()))
}

/// Finds the shard of the account registered under one of these spellings of an e-mail address. Hashing the
/// e-mail address is not enough: an account stays in its shard when its e-mail address changes, and each
/// spelling hashes differently.
async fn find_account_shard(front: &GroupServer, forms: &[EmailAddress]) -> Option<Partition> {
    let here = &front.app.replica;
    let account = here.context().account_by_any_email(here.id(), forms).await.ok()??;
    Some(Partition::Shard(account.id.partition()))
}

/// Handles a request that belongs to the leader of `owner`. Seat streams and statuses are served locally, and
/// concurrent requests for a remote seat map are coalesced.
async fn route_to_leader(
    front: &GroupServer,
    servers: &Arc<GroupServers>,
    found: RouteMatch<'_>,
    owner: Partition,
    parts: Parts,
    body: Bytes,
) -> Response {
    if found.is(&routes::PERFORMANCE_SEATS_STREAM) || found.is(&routes::PERFORMANCE_SEATS_STATUS) {
        let server = local_server_for(front, servers, owner).await;
        return handle_locally(
            server.as_ref().unwrap_or(front),
            Request::from_parts(parts, Body::from(body)),
        )
        .await;
    }
    if found.is(&routes::PAGE_PERFORMANCE) && front.app.is_box_office_only(owner.venue()) {
        return serve_stale(front, Request::from_parts(parts, Body::from(body))).await;
    }
    // A confined box office cannot refresh a session, so it leaves the page to the leader. A page with a promo code
    // also goes there, because the leader has the venue's codes and counts wrong guesses.
    if found.is(&routes::PAGE_PERFORMANCE)
        && !front.app.is_confined_box_office()
        && !parts.uri.query().is_some_and(has_promo_code)
        && let Some(Ok(performance)) = found.id.map(str::parse)
        && can_render_seat_map(&front.app, performance)
    {
        return handle_locally(front, Request::from_parts(parts, Body::from(body))).await;
    }
    let context = front.app.replica.context();
    if found.is(&routes::PERFORMANCE_SEATS)
        && parts.method == Method::GET
        && let Some(Ok(performance)) = found.id.map(str::parse)
        && !context.home_client.is_leader(context.owning_group(owner, front.app.replica.id()))
    {
        if front.app.is_box_office_only(owner.venue()) {
            // The leader is known to be offline, so do not wait for it.
            if let Some(server) = servers.current_server(context.owning_group(owner, front.app.replica.id()))
            {
                return serve_stale(&server, Request::from_parts(parts, Body::from(body))).await;
            }
            if let Some(stale) = front.app.distant_maps.stale(performance, &parts.headers) {
                return stale;
            }
        }
        let client = parts.headers.clone();
        let mut parts = parts;
        let ask = |headers| {
            parts.headers = headers;
            forward_to_leader(front, servers, owner, parts, body)
        };
        return front.app.distant_maps.get(performance, &client, ask).await;
    }
    if !found.route.is_api() && front.app.is_box_office_only(owner.venue()) {
        return serve_offline_page(front, servers, found, owner, parts).await;
    }
    if redirect_reads::has_marker(found, &parts) {
        let local = Box::pin(redirect_reads::serve_locally(&front.app, servers, owner, parts.clone())).await;
        let response = match local {
            Some(response) => response,
            None => forward_and_audit(front, servers, found, owner, parts, body).await,
        };
        return redirect_reads::delete_marker(&front.app, response);
    }
    forward_and_audit(front, servers, found, owner, parts, body).await
}

/// Like [`forward_to_leader`], and writes the audit log entry if a confined box office handles the request.
async fn forward_and_audit(
    front: &GroupServer,
    servers: &Arc<GroupServers>,
    found: RouteMatch<'_>,
    owner: Partition,
    parts: Parts,
    body: Bytes,
) -> Response {
    let app = &front.app;
    let context = app.replica.context();
    // A venue can move to a box office while the request waits.
    let may_reach_box_office = || {
        app.is_remote_box_office(context.owning_group(owner, app.replica.id()))
            || (owner.venue() != 0 && !context.views.current().offices().is_empty())
    };
    if found.route.policy().auditing.action().is_none() || !may_reach_box_office() {
        return forward_to_leader(front, servers, owner, parts, body).await;
    }
    let server = front.clone();
    let servers = Arc::clone(servers);
    let forward = move |parts| async move { forward_to_leader(&server, &servers, owner, parts, body).await };
    Box::pin(audit::record_forwarded(app, found.route, parts, forward)).await
}

/// Serves a page of an offline box office's venue from the local standby if possible, without waiting for the leader.
async fn serve_offline_page(
    front: &GroupServer,
    servers: &GroupServers,
    found: RouteMatch<'_>,
    owner: Partition,
    parts: Parts,
) -> Response {
    let needs_leader = !parts.method.is_safe()
        || found.is(&routes::PAGE_PACKAGE)
        || found.is(&routes::PAGE_PACKAGE_SEATS)
        || found.is(&routes::PAGE_RENEWAL);
    let group = front.app.replica.context().owning_group(owner, front.app.replica.id());
    if !needs_leader && let Some(server) = servers.current_server(group) {
        let response = serve_stale(&server, Request::from_parts(parts.clone(), Body::empty())).await;
        // The standby may lack a hold or booking that the box office has acknowledged.
        if !matches!(response.status().as_u16(), 404 | 410 | 503) {
            return response;
        }
    }
    shedding::unreachable_page(Problem::new(kinds::VENUE_OFFLINE).retry_after(OFFLINE_RETRY_AFTER), &parts)
}

/// Returns the local server of the group that owns the partition, if this node has a replica of it. If the
/// venue has just moved, waits until this node's copy of the cluster directory shows its new group.
async fn local_server_for(
    front: &GroupServer,
    servers: &Arc<GroupServers>,
    owner: Partition,
) -> Option<GroupServer> {
    let context = front.app.replica.context();
    let venue = owner.venue();
    let look = || async {
        let server = servers.current_server(context.owning_group(owner, front.app.replica.id()));
        let is_moved = venue != 0
            && server
                .as_ref()
                .is_some_and(|server| server.app.replica.sells_venue(venue).is_ok_and(|sells| !sells));
        if is_moved { AttemptOutcome::Moved(server) } else { AttemptOutcome::Answered(server) }
    };
    retry_while_moving(&context.views, move_retry::default_deadline(), look).await
}

/// Handles a request that needs no particular leader. The handler runs once, so its commands must survive a change of
/// leader by themselves.
async fn handle_anywhere(front: &GroupServer, mut parts: Parts, body: Body) -> Response {
    let reads = parts.method.is_safe();
    make_retryable(&mut parts, reads);
    follow_leader::enable(handle_locally(front, Request::from_parts(parts, body))).await
}

pub(super) async fn handle_locally(server: &GroupServer, request: Request) -> Response {
    let is_read = request.method().is_safe();
    let handled = server.router.clone().oneshot(request);
    let result = if is_read { handled.await } else { request_writes::track(handled).await };
    match result {
        Ok(response) => response,
        Err(never) => match never {},
    }
}

/// Delivers a request to the leader of `owner`, following leader changes and venue moves.
async fn forward_to_leader(
    front: &GroupServer,
    servers: &Arc<GroupServers>,
    owner: Partition,
    mut parts: Parts,
    body: Bytes,
) -> Response {
    let reads = parts.method.is_safe();
    let again = make_retryable(&mut parts, reads);
    parts.headers.remove(SHARD_HEADER);
    if let Partition::Shard(shard) = owner {
        parts.headers.insert(SHARD_HEADER, HeaderValue::from(shard));
    }
    let started = Instant::now();
    let deadline = started + front.app.settings.limits.request_timeout.saturating_sub(DEADLINE_MARGIN);
    let trip = ForwardedRequest {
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
        slow_attempts: AtomicU32::new(0),
    };
    retry_while_moving(&front.app.replica.context().views, deadline, || trip.try_once()).await
}

/// A request being delivered to the leader of its partition.
struct ForwardedRequest<'s> {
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
    /// The attempts that a live group did not answer in time. Each doubles the wait, so that a slow handler can finish.
    slow_attempts: AtomicU32,
}

impl ForwardedRequest<'_> {
    /// Makes one attempt, at the currently known leader of the partition's group.
    async fn try_once(&self) -> AttemptOutcome<Response> {
        let here = &self.front.app.replica;
        let group = here.context().owning_group(self.owner, here.id());
        if here.context().views.current().is_written_off(group) {
            return AttemptOutcome::Answered(Problem::new(kinds::NOT_FOUND).into_response());
        }
        if here.context().home_client.is_leader(group)
            && let Some(server) = self.servers.server(group)
        {
            match handle_as_leader(&server, self.owner.venue(), self.to_request()).await {
                Ok(response) => return AttemptOutcome::Answered(response),
                Err(CommandDisposition::Moved) => return self.wait_for_move(group),
                Err(CommandDisposition::Unknown) if !self.again => {
                    return AttemptOutcome::Answered(self.reject(Problem::new(kinds::OUTCOME_UNKNOWN)));
                }
                Err(CommandDisposition::Unknown) => self.in_doubt.store(true, Ordering::Relaxed),
                Err(_on_the_way) => {}
            }
        }
        let (relay, request) = if self.front.app.is_remote_box_office(group) {
            let (relay, mut parts) = ConfinedRelay::new(&self.front.app, &self.parts, self.owner.venue());
            relay.scope_tokens(&mut parts.headers, NodeId(group.0));
            (Some(relay), to_rpc_request(&parts, &self.body))
        } else {
            (None, to_rpc_request(&self.parts, &self.body))
        };
        let request = RpcRequest::Http(request);
        let wait = GROUP_LOOKUP_INTERVAL * 2_u32.saturating_pow(self.slow_attempts.load(Ordering::Relaxed));
        let until = self.deadline.min(Instant::now() + wait);
        // A request that cannot be resent has only one attempt, so a live group gets all the remaining time.
        let deadline = if !self.again && self.is_group_alive(group) { self.deadline } else { until };
        match here
            .context()
            .home_client
            .send_with_deadlines(group, &request, until, deadline, self.again)
            .await
        {
            Ok(RpcResponse { reply: Reply::Moved, .. }) => self.wait_for_move(group),
            Ok(response) => {
                let response = reply_to_response(group, response);
                AttemptOutcome::Answered(match relay {
                    Some(relay) => relay.restrict(response),
                    None => response,
                })
            }
            Err(RpcError::Unknown | RpcError::Undecided(_)) if !self.again => {
                AttemptOutcome::Answered(self.reject(Problem::new(kinds::OUTCOME_UNKNOWN)))
            }
            Err(lost) => {
                if self.reads
                    && self.started.elapsed() >= STALE_READ_DELAY
                    && let Some(server) = self.servers.current_server(group)
                {
                    let response = serve_stale(&server, self.to_request()).await;
                    // The replica may lack a hold or booking that the leader has acknowledged.
                    if !matches!(response.status().as_u16(), 404 | 410) {
                        return AttemptOutcome::Answered(response);
                    }
                }
                self.in_doubt.fetch_or(!matches!(lost, RpcError::NobodyHome(_)), Ordering::Relaxed);
                let is_slow = lost == RpcError::Unknown && self.is_group_alive(group);
                self.slow_attempts.fetch_add(u32::from(is_slow), Ordering::Relaxed);
                let is_homeless = !is_slow && self.started.elapsed() >= MAX_LEADER_WAIT;
                if Instant::now() < self.deadline && !is_homeless {
                    return AttemptOutcome::Again;
                }
                // A command sent by an earlier attempt may still commit, even if the last attempt found no
                // leader.
                AttemptOutcome::Answered(match self.in_doubt.load(Ordering::Relaxed) {
                    true => self.reject(Problem::new(kinds::OUTCOME_UNKNOWN)),
                    false => self.reject(self.explain_missing_leader(Failure::from(lost).into())),
                })
            }
        }
    }

    /// Decides how to continue after `group` reported that it does not sell the venue. Only a move that can
    /// finish is worth waiting for until the deadline.
    fn wait_for_move(&self, group: GroupId) -> AttemptOutcome<Response> {
        let response = match self.in_doubt.load(Ordering::Relaxed) {
            true => self.reject(Problem::new(kinds::OUTCOME_UNKNOWN)),
            false => self.reject(Failure::Moved { group }.into()),
        };
        let view = self.front.app.replica.context().views.current();
        let can_finish = view.placements().get(&self.owner.venue()).is_some_and(|placement| {
            let is_moving = |to| self.is_group_alive(to) && self.is_group_alive(DIRECTORY_GROUP);
            placement.group != group || placement.moving_to.is_some_and(is_moving)
        });
        match can_finish || self.started.elapsed() < MAX_LEADER_WAIT {
            true => AttemptOutcome::Moved(response),
            false => AttemptOutcome::Answered(response),
        }
    }

    /// Returns whether the group may still respond. This distinguishes a slow group, which is worth waiting
    /// for, from one that has lost its nodes.
    fn is_group_alive(&self, group: GroupId) -> bool {
        let app = &self.front.app;
        match self.servers.current_server(group) {
            Some(server) => app.has_live_quorum(&server.app.replica),
            None => app
                .replica
                .context()
                .home_client
                .leader_of(group)
                .is_some_and(|(home, _term)| app.is_peer_alive(home)),
        }
    }

    /// Names the cause if the leader is an offline box office, which has no failover.
    fn explain_missing_leader(&self, problem: Problem) -> Problem {
        if !self.front.app.is_box_office_only(self.owner.venue()) {
            return problem;
        }
        problem.detail("The venue's box office is offline.")
    }

    fn reject(&self, problem: Problem) -> Response {
        shedding::unreachable_page(problem, &self.parts)
    }

    fn to_request(&self) -> Request {
        let mut request = Request::new(Body::from(self.body.clone()));
        *request.method_mut() = self.parts.method.clone();
        *request.uri_mut() = self.parts.uri.clone();
        *request.headers_mut() = self.parts.headers.clone();
        if let Some(peer) = self.parts.extensions.get::<PeerIp>() {
            request.extensions_mut().insert(*peer);
        }
        request
    }
}

/// Converts a leader's reply into an HTTP response.
fn reply_to_response(group: GroupId, response: RpcResponse) -> Response {
    match response.reply {
        Reply::Http(reply) => decode_response(reply, response.rest),
        Reply::Overloaded => Problem::from(Failure::Overloaded).into_response(),
        Reply::Moved => Problem::from(Failure::Moved { group }).into_response(),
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
    }
}

/// Returns whether the request may be sent more than once, and adds an idempotency key to a `POST` or
/// `DELETE` that has none. `PUT` and `PATCH` are never resent, because a second attempt could get a different
/// response.
fn make_retryable(parts: &mut Parts, reads: bool) -> bool {
    if reads {
        return true;
    }
    if !matches!(parts.method, Method::POST | Method::DELETE) {
        return false;
    }
    if !parts.headers.contains_key(&IDEMPOTENCY_KEY) {
        let key = u128::from_be_bytes(marquee_state::keys::random_bytes());
        // Alphanumeric text is always a valid header value.
        if let Ok(key) = HeaderValue::try_from(format!("node-{key:032x}")) {
            parts.headers.insert(IDEMPOTENCY_KEY, key);
        }
    }
    true
}

/// Returns the random key that [`make_retryable`] added. All attempts to deliver one request have the same key.
pub(crate) fn forwarding_key(headers: &HeaderMap) -> Option<&[u8]> {
    headers.get(IDEMPOTENCY_KEY)?.as_bytes().strip_prefix(b"node-").filter(|key| key.len() == 32)
}

/// Serves a read from a replica that may be behind, and marks the response as stale.
async fn serve_stale(server: &GroupServer, request: Request) -> Response {
    let mut response = IS_STALE.scope((), handle_locally(server, request)).await;
    response.headers_mut().insert(WARNING_HEADER, STALE_WARNING);
    response
}

fn to_rpc_request(parts: &Parts, body: &Bytes) -> HttpRequest {
    let trace = trace::current();
    let headers = trace_headers::replace(&parts.headers, trace.as_ref())
        .map(|(name, value)| (name.to_owned(), Bytes::copy_from_slice(value)));
    HttpRequest {
        method: parts.method.as_str().to_owned(),
        target: parts.uri.path_and_query().map_or("/", |target| target.as_str()).to_owned(),
        headers: headers.collect(),
        body: body.clone(),
        client: parts.extensions.get::<PeerIp>().map_or(IpAddr::from([0, 0, 0, 0]), |peer| peer.0),
    }
}
