//! The groups replicated on this node, each with its own router.
//!
//! A group's *server* is the local replica together with the services and router built on it. The server of
//! the group that this node founded (the *front*) handles all requests that need no particular leader. Each
//! other server handles the requests for its own group.

use std::collections::BTreeMap;

use axum::Router;
use axum::body::Body;
use axum::extract::Request;
use axum::http::{HeaderName, HeaderValue, Method, StatusCode, Uri};
use axum::response::{IntoResponse, Response};
use bytes::Bytes;
use futures_util::FutureExt;
use futures_util::future::BoxFuture;
use http_body_util::BodyExt;
use marquee_cluster::replica::Replica;
use marquee_cluster::rpc::leader_client::{LocalHandler, RpcResponse};
use marquee_cluster::rpc::{self, HttpReply, HttpRequest, Reply, RpcRequest, SeatUpdate, handlers};
use marquee_cluster::trace;
use marquee_ledger::store::read::Availability;
use marquee_ledger::{OrderId, PerformanceId};
use marquee_replication::transport::{FrameReceiver, TransportError};
use marquee_replication::{GroupId, LeaderView, NodeId, ObservedVote};
use marquee_services::holds::live::{SeatStreamItem, SeatWatch};
use marquee_services::problem::{CommandDisposition, ProblemCode, kinds};
use marquee_state::directory::DIRECTORY_GROUP;
use marquee_state::partition::Partition;
use parking_lot::RwLock;
use tokio::sync::watch;

use crate::App;
use crate::limits::shedding::count_purchase;
use crate::pipeline::request_pipeline::PeerIp;
use crate::pipeline::request_secrets::RoutedVenue;
use crate::pipeline::{redirect_reads, trace_headers};
use crate::routing::{self, RouteFlag, RoutingInput};

/// A response body up to this size is sent in one message with its headers; a larger one is streamed.
const INLINE_BODY_BYTES_MAX: u64 = 256 << 10;

/// A group's local replica with its router.
#[derive(Clone)]
pub struct GroupServer {
    /// The state of the group's handlers.
    pub app: App,
    /// The router bound to that state.
    pub router: Router,
}

/// The servers of a node, by group.
#[derive(Default)]
pub struct GroupServers {
    servers: RwLock<BTreeMap<GroupId, GroupServer>>,
}

impl GroupServers {
    /// Adds a group's server.
    pub fn add(&self, server: GroupServer) {
        self.servers.write().insert(server.app.replica.id(), server);
    }

    /// Removes a group's server.
    pub fn remove(&self, group: GroupId) -> Option<GroupServer> {
        self.servers.write().remove(&group)
    }

    /// Returns the server of a group.
    #[must_use]
    pub fn server(&self, group: GroupId) -> Option<GroupServer> {
        self.servers.read().get(&group).cloned()
    }

    /// Returns the server of a group, if its replica [can serve reads](Replica::is_current).
    pub(crate) fn current_server(&self, group: GroupId) -> Option<GroupServer> {
        self.server(group).filter(|server| server.app.replica.is_current())
    }

    /// Returns the servers of all groups.
    #[must_use]
    pub fn all(&self) -> Vec<GroupServer> {
        self.servers.read().values().cloned().collect()
    }

    fn local_replica(&self, group: GroupId) -> Option<Replica> {
        self.servers.read().get(&group).map(|server| server.app.replica.clone())
    }

    async fn handle_forwarded(&self, group: GroupId, request: HttpRequest) -> RpcResponse {
        let Some(server) = self.server(group) else { return handlers::not_leader_reply(None).into() };
        let _in_flight = server.app.replica.context().load.begin_request();
        let _reservation = match server.app.limits.reserve_body(request.client, request.body.len()) {
            Ok(reservation) => reservation,
            Err(problem) => return encode_response(problem.into_response()).await,
        };
        let body = request.body.clone();
        let Some(request) = decode_request(request) else {
            return Reply::Failed("malformed forwarded HTTP request".to_owned()).into();
        };
        let venue = requested_venue(&server.app, &request, &body);
        let is_post = request.method() == Method::POST;
        let trace = trace_headers::read(request.headers());
        match trace::scope(Some(trace), handle_as_leader(&server, venue, request)).await {
            Ok(mut response) => {
                if is_post {
                    redirect_reads::add_marker(&server.app, &mut response);
                }
                encode_response(response).await
            }
            Err(CommandDisposition::Unknown) => Reply::Unknown.into(),
            Err(CommandDisposition::Moved) => Reply::Moved.into(),
            Err(CommandDisposition::Sealed | CommandDisposition::NotHome(_)) => {
                handlers::not_leader_reply(Some(&server.app.replica)).into()
            }
        }
    }
}

impl LocalHandler for GroupServers {
    fn is_home(&self, group: GroupId) -> bool {
        self.servers.read().get(&group).is_some_and(|server| server.app.replica.is_leader())
    }

    fn observe_vote(&self, group: GroupId) -> BoxFuture<'_, Option<ObservedVote>> {
        let replica = self.local_replica(group);
        async move { replica?.group().observe_vote().await }.boxed()
    }

    fn record_traces(&self, group: GroupId, traces: &[(OrderId, String)]) {
        if let Some(replica) = self.local_replica(group) {
            replica.context().traces.record_attached(traces);
        }
    }

    fn run(&self, group: GroupId, request: RpcRequest) -> BoxFuture<'_, RpcResponse> {
        async move {
            match request {
                RpcRequest::Command(command) => {
                    handlers::handle_command(self.local_replica(group).as_ref(), command).await.into()
                }
                RpcRequest::Query(query) => {
                    handlers::handle_query(self.local_replica(group).as_ref(), query).await.into()
                }
                RpcRequest::Http(request) => self.handle_forwarded(group, request).await,
                RpcRequest::WhoIsHome => {
                    handlers::not_leader_reply(self.local_replica(group).as_ref()).into()
                }
                RpcRequest::Reconcile { right } => {
                    handlers::handle_reconcile(self.local_replica(group).as_ref(), right).into()
                }
                RpcRequest::Drill { venue } => {
                    handlers::handle_drill(self.local_replica(group).as_ref(), venue).await.into()
                }
                RpcRequest::Gateway { order, call } => {
                    let Some(server) = self.server(group) else {
                        return handlers::not_leader_reply(None).into();
                    };
                    let response = server.app.outbox.handle_relayed_call(order, &call).boxed().await;
                    Reply::Answer(response.into()).into()
                }
                RpcRequest::WatchSeats { performance, after } => {
                    let Some(server) = self.server(group) else {
                        return handlers::not_leader_reply(None).into();
                    };
                    subscribe_to_seats(&server, performance, after).await
                }
            }
        }
        .boxed()
    }
}

/// Streams a performance's seat changes to another node for as long as this node leads the venue's group.
async fn subscribe_to_seats(
    server: &GroupServer,
    performance: PerformanceId,
    after: Option<u64>,
) -> RpcResponse {
    let app = &server.app;
    let replica = &server.app.replica;
    let mut view = replica.watch_leader();
    let LeaderView { term, is_home, .. } = *view.borrow_and_update();
    if !is_home || replica.read_barrier().await.is_err() {
        return handlers::not_leader_reply(Some(replica)).into();
    }
    let venue = performance.partition();
    if replica.sells_venue(venue).is_ok_and(|sells| !sells) || is_venue_elsewhere(app, venue) {
        return Reply::Moved.into();
    }
    let Some(mut watch) = app.selling.watch_seats(performance, app.settings.limits.streams as usize) else {
        return Reply::Overloaded.into();
    };
    // Read after subscribing, so that no change is missed.
    let current = match app.selling.ledger_performance(performance) {
        Ok(Some(sold)) => sold.seq,
        Ok(None) => return Reply::Nothing.into(),
        Err(failure) => return handlers::failure_reply(replica, &failure).into(),
    };
    let mut first = None;
    if !after.is_some_and(|after| watch.resume(after, current)) {
        match app.selling.begin_seat_watch(performance, &mut watch).await {
            Ok(Some(base)) => first = Some(seat_snapshot(&base.availability)),
            Ok(None) => return Reply::Nothing.into(),
            Err(failure) => return handlers::failure_reply(replica, &failure).into(),
        }
    }
    let rest = SeatChangeStream { first, watch, view, term };
    RpcResponse { reply: Reply::Seats, rest: Some(Box::new(rest)) }
}

fn seat_snapshot(now: &Availability) -> SeatUpdate {
    let statuses = now.statuses.iter().map(|status| *status as u8).collect();
    SeatUpdate::All { seq: now.seq, statuses, areas: now.areas.clone() }
}

/// Seat changes, one per frame. The stream ends when this node loses leadership.
struct SeatChangeStream {
    first: Option<SeatUpdate>,
    watch: SeatWatch,
    view: watch::Receiver<LeaderView>,
    term: u64,
}

impl FrameReceiver for SeatChangeStream {
    fn receive(&mut self) -> BoxFuture<'_, Result<Option<Bytes>, TransportError>> {
        async move {
            if let Some(first) = self.first.take() {
                return Ok(Some(rpc::encode_message(&first)));
            }
            let watch = &mut self.watch;
            let term = self.term;
            let is_over = self.view.wait_for(|view| !view.is_home || view.term != term);
            tokio::select! {
                biased;
                // Leadership was lost; the subscriber must find the new leader.
                _over = is_over => Ok(None),
                news = watch.next() => Ok(match news {
                    Some(SeatStreamItem::Seats(event)) => Some(rpc::encode_message(&SeatUpdate::Changed {
                        first_seq: event.first_seq,
                        seq: event.seq,
                        seats: event.seats.iter().map(|(seat, status)| (*seat, *status as u8)).collect(),
                        areas: event.areas.clone(),
                    })),
                    // End the stream. The subscriber reconnects and gets a full snapshot.
                    Some(SeatStreamItem::Reset) | None => None,
                }),
            }
        }
        .boxed()
    }
}

/// Handles a request as the group's leader. `venue` is the venue concerned, or 0 for none. The response is
/// returned only if this node stayed the leader throughout and the group still owns the venue or account shard.
///
/// # Errors
/// If leadership was lost, the venue or shard has moved, or the outcome is unknown.
pub(crate) async fn handle_as_leader(
    server: &GroupServer,
    venue: u32,
    mut request: Request,
) -> Result<Response, CommandDisposition> {
    request.extensions_mut().insert(RoutedVenue(venue));
    let replica = &server.app.replica;
    let LeaderView { term, is_home, .. } = *replica.watch_leader().borrow();
    // `is_home` stays false until a newly elected leader is ready to serve. Also refuse to lead the group of
    // another node's confined box office: if that box office is compromised, it could hand leadership to this
    // replica, and this trusted node would then serve its forged accounts.
    if !is_home || server.app.is_remote_box_office(replica.id()) {
        return Err(CommandDisposition::NotHome(replica.id()));
    }
    super::staleness::await_events(&server.app, venue).await;
    if request.method().is_safe() && replica.read_barrier().await.is_err() {
        return Err(CommandDisposition::NotHome(replica.id()));
    }
    let is_read = request.method().is_safe();
    let shard = request.headers().get(super::dispatch::SHARD_HEADER);
    let shard: Option<u32> = shard.and_then(|shard| shard.to_str().ok()?.parse().ok());
    let is_shard_moved = || {
        shard.is_some_and(|shard| {
            replica
                .snapshot()
                .and_then(|state| replica.can_read_shards(&state, [shard]))
                .is_ok_and(|can_read| !can_read)
        })
    };
    // A venue that is frozen for a move may already be on sale in another group, so the local state may be
    // outdated.
    let is_moved = || {
        is_shard_moved()
            || (venue != 0
                && (replica.sells_venue(venue).is_ok_and(|sells| !sells)
                    || is_venue_elsewhere(&server.app, venue)))
    };
    if is_moved() {
        return Err(CommandDisposition::Moved);
    }
    let _purchase = routing::find_route(request.method(), request.uri().path())
        .and_then(|found| count_purchase(&replica.context().load, found.route));
    let mut response = super::dispatch::handle_locally(server, request).await;
    let fate = response.extensions_mut().remove::<CommandDisposition>().unwrap_or_default();
    let is_home_still = {
        let view = replica.watch_leader();
        let view = view.borrow();
        view.is_home && view.term == term
    };
    let code = response.extensions().get::<ProblemCode>().map(|problem| problem.0);
    let result = match fate {
        CommandDisposition::Unknown => Err(CommandDisposition::Unknown),
        CommandDisposition::Moved => Err(CommandDisposition::Moved),
        // The read may have missed rows that a shard move has deleted since the request began.
        CommandDisposition::Sealed | CommandDisposition::NotHome(_) if is_read && is_shard_moved() => {
            Err(CommandDisposition::Moved)
        }
        // The client error may be caused by the venue having moved away during the request.
        CommandDisposition::Sealed | CommandDisposition::NotHome(_)
            if response.status().is_client_error() && is_moved() =>
        {
            Err(CommandDisposition::Moved)
        }
        CommandDisposition::NotHome(group) if group == replica.id() => Err(fate),
        CommandDisposition::Sealed | CommandDisposition::NotHome(_) if is_home_still => Ok(response),
        // The response may be based on state that a newer leader has superseded.
        CommandDisposition::Sealed | CommandDisposition::NotHome(_) => {
            Err(CommandDisposition::NotHome(replica.id()))
        }
    };
    // The disposition describes only the last command, and an earlier one may have been applied.
    result.map_err(
        |fate| if code == Some(kinds::OUTCOME_UNKNOWN.code) { CommandDisposition::Unknown } else { fate },
    )
}

/// Returns whether a request must be retried, because this node's directory has its venue in another group.
///
/// - A node that has not loaded the placements yet sends all venue requests to the directory's leader.
/// - A confined box office can learn of its opening after the sender. Until then, it would submit its commands to the
///   venue's former group, which rejects them.
fn is_venue_elsewhere(app: &App, venue: u32) -> bool {
    let group = app.replica.id();
    (group == DIRECTORY_GROUP || app.is_confined_box_office())
        && app.replica.context().views.current().group_of_venue(venue) != group
}

/// Returns the number of the venue that a request concerns, or 0 for none.
fn requested_venue(app: &App, request: &Request, body: &[u8]) -> u32 {
    let found = routing::find_route(request.method(), request.uri().path());
    found
        // A confined box office sends these requests to the directory's leader, wherever the venue is.
        .filter(|found| !(found.route.has(RouteFlag::AllVenues) && app.replica.id() == DIRECTORY_GROUP))
        .and_then(|found| RoutingInput { found, headers: request.headers(), body, app }.partition())
        .map_or(0, Partition::venue)
}

/// Normalizes the URI, because the sender may be an older node or a confined box office.
fn method_and_uri(request: &HttpRequest) -> Option<(Method, Uri)> {
    let method = Method::from_bytes(request.method.as_bytes()).ok()?;
    let uri = request.target.parse::<Uri>().ok()?;
    let uri = routing::normalized_uri(&method, &uri).unwrap_or(uri);
    Some((method, uri))
}

/// Rebuilds a forwarded request. Returns `None` if it is malformed.
fn decode_request(request: HttpRequest) -> Option<Request> {
    let (method, uri) = method_and_uri(&request)?;
    let mut built = Request::new(Body::from(request.body));
    *built.method_mut() = method;
    *built.uri_mut() = uri;
    for (name, value) in request.headers {
        let name = HeaderName::from_bytes(name.as_bytes()).ok()?;
        built.headers_mut().append(name, HeaderValue::from_maybe_shared(value).ok()?);
    }
    built.extensions_mut().insert(PeerIp(request.client));
    crate::audit::accept_report_request(&mut built);
    Some(built)
}

async fn encode_response(response: Response) -> RpcResponse {
    let (parts, body) = response.into_parts();
    let headers = parts
        .headers
        .iter()
        .map(|(name, value)| (name.as_str().to_owned(), Bytes::copy_from_slice(value.as_bytes())));
    let mut reply = HttpReply {
        status: parts.status.as_u16(),
        headers: headers.collect(),
        body: Bytes::new(),
        is_open: false,
    };
    let length = http_body::Body::size_hint(&body).exact();
    if length.is_some_and(|length| length <= INLINE_BODY_BYTES_MAX) {
        return match body.collect().await {
            Ok(body) => {
                reply.body = body.to_bytes();
                Reply::Http(reply).into()
            }
            Err(error) => Reply::Failed(error.to_string()).into(),
        };
    }
    reply.is_open = true;
    RpcResponse { reply: Reply::Http(reply), rest: Some(Box::new(BodyFrameStream(body))) }
}

/// Rebuilds the client's response from a forwarded reply.
pub(crate) fn decode_response(reply: HttpReply, rest: Option<Box<dyn FrameReceiver>>) -> Response {
    let body = match rest {
        Some(rest) if reply.is_open => {
            let frames = futures_util::stream::unfold(Some(rest), |rest| async move {
                let mut rest = rest?;
                match rest.receive().await {
                    Ok(Some(frame)) => Some((Ok(frame), Some(rest))),
                    Ok(None) => None,
                    Err(error) => Some((Err(error), None)),
                }
            });
            // The compression layer polls a body again after its end, which makes an unfused `unfold` panic.
            Body::from_stream(futures_util::StreamExt::fuse(frames))
        }
        Some(_) | None => Body::from(reply.body),
    };
    let mut response = Response::new(body);
    *response.status_mut() = StatusCode::from_u16(reply.status).unwrap_or(StatusCode::BAD_GATEWAY);
    for (name, value) in reply.headers {
        let header =
            HeaderName::from_bytes(name.as_bytes()).ok().zip(HeaderValue::from_maybe_shared(value).ok());
        if let Some((name, value)) = header {
            response.headers_mut().append(name, value);
        }
    }
    response
}

/// Streams a response body as RPC frames.
struct BodyFrameStream(Body);

impl FrameReceiver for BodyFrameStream {
    fn receive(&mut self) -> BoxFuture<'_, Result<Option<Bytes>, TransportError>> {
        async move {
            loop {
                match self.0.frame().await {
                    None => return Ok(None),
                    Some(Ok(frame)) => {
                        if let Ok(data) = frame.into_data() {
                            return Ok(Some(data));
                        }
                    }
                    Some(Err(error)) => {
                        let reason = error.to_string();
                        return Err(TransportError::Broken { peer: NodeId(0), reason });
                    }
                }
            }
        }
        .boxed()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn forwarded_stream_can_be_polled_after_its_end() {
        let reply = HttpReply { status: 200, headers: Vec::new(), body: Bytes::new(), is_open: true };
        let rest: Box<dyn FrameReceiver> = Box::new(BodyFrameStream(Body::from("row")));
        let mut body = decode_response(reply, Some(rest)).into_body();
        assert_eq!(body.frame().await.unwrap().unwrap().into_data().unwrap(), "row");
        assert!(body.frame().await.is_none());
        assert!(body.frame().await.is_none());
    }
}
