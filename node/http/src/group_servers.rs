//! The groups replicated on this node, each with its own router.
//!
//! A group's *server* is the local replica together with the services and router built on it. The server of
//! the group that this node founded (the *front*) handles all requests that need no particular leader. Each
//! other server handles the requests for its own group.

use std::collections::BTreeMap;

use axum::Router;
use axum::body::Body;
use axum::extract::Request;
use axum::http::{HeaderMap, HeaderName, HeaderValue, Method, StatusCode, Uri};
use axum::response::Response;
use bytes::Bytes;
use futures_util::FutureExt;
use futures_util::future::BoxFuture;
use http_body_util::BodyExt;
use marquee_cluster::answering;
use marquee_cluster::home_client::{Local, RpcResponse};
use marquee_cluster::replica::Replica;
use marquee_cluster::rpc::{self, HttpReply, HttpRequest, Reply, RpcRequest, SeatNews};
use marquee_ledger::PerformanceId;
use marquee_ledger::read::Availability;
use marquee_replication::transport::{FrameReceiver, TransportError};
use marquee_replication::{GroupId, HomeView, NodeId};
use marquee_services::selling::live::{News, SeatWatch};
use marquee_state::directory::DIRECTORY;
use marquee_state::partition::Partition;
use parking_lot::RwLock;
use tokio::sync::watch;
use tower::ServiceExt;

use super::App;
use super::front::Peer;
use super::problem::Fate;
use super::routing::{self, Asked};

/// A response body up to this size is sent in one message with its headers; a larger one is streamed.
const BODY_AT_ONCE_MAX: u64 = 256 << 10;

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

    /// Returns the servers of all groups.
    #[must_use]
    pub fn all(&self) -> Vec<GroupServer> {
        self.servers.read().values().cloned().collect()
    }

    fn home(&self, group: GroupId) -> Option<Replica> {
        self.servers.read().get(&group).map(|server| server.app.replica.clone())
    }

    async fn http(&self, group: GroupId, request: HttpRequest) -> RpcResponse {
        let Some(server) = self.server(group) else { return answering::not_home(None).into() };
        let venue = venue_asked_for(&server, &request);
        let Some(request) = to_request(request) else {
            return Reply::Failed("malformed forwarded HTTP request".to_owned()).into();
        };
        match answer_at_home(&server, venue, request).await {
            Ok(response) => to_reply(response).await,
            Err(Fate::Unknown) => Reply::Unknown.into(),
            Err(Fate::Moved) => Reply::Moved.into(),
            Err(Fate::Sealed | Fate::NotHome(_)) => answering::not_home(Some(&server.app.replica)).into(),
        }
    }
}

impl Local for GroupServers {
    fn is_home(&self, group: GroupId) -> bool {
        self.servers.read().get(&group).is_some_and(|server| server.app.replica.is_home())
    }

    fn run(&self, group: GroupId, request: RpcRequest) -> BoxFuture<'_, RpcResponse> {
        async move {
            match request {
                RpcRequest::Command(command) => {
                    answering::command(self.home(group).as_ref(), command).await.into()
                }
                RpcRequest::Query(query) => answering::query(self.home(group).as_ref(), query).await.into(),
                RpcRequest::Http(request) => self.http(group, request).await,
                RpcRequest::WhoIsHome => answering::not_home(self.home(group).as_ref()).into(),
                RpcRequest::Reconcile { right } => {
                    answering::reconcile(self.home(group).as_ref(), right).into()
                }
                RpcRequest::Drill { venue } => {
                    answering::drill(self.home(group).as_ref(), venue).await.into()
                }
                RpcRequest::WatchSeats { performance, after } => {
                    let Some(server) = self.server(group) else { return answering::not_home(None).into() };
                    subscribe(&server, performance, after).await
                }
            }
        }
        .boxed()
    }
}

/// Streams a performance's seat changes to another node for as long as this node leads the venue's group.
async fn subscribe(server: &GroupServer, performance: PerformanceId, after: Option<u64>) -> RpcResponse {
    let (app, replica) = (&server.app, &server.app.replica);
    let mut view = replica.watch();
    let HomeView { term, is_home, .. } = *view.borrow_and_update();
    if !is_home || replica.read_barrier().await.is_err() {
        return answering::not_home(Some(replica)).into();
    }
    let venue = performance.partition();
    if replica.sells(venue).is_ok_and(|sells| !sells) || is_elsewhere(replica, venue) {
        return Reply::Moved.into();
    }
    let Some(mut watch) = app.selling.watch_seats(performance, app.settings.limits.streams as usize) else {
        return Reply::Overloaded.into();
    };
    // Read after subscribing, so that no change is missed.
    let current = match app.selling.sold(performance) {
        Ok(Some(sold)) => sold.seq,
        Ok(None) => return Reply::Nothing.into(),
        Err(failure) => return answering::failed(replica, &failure).into(),
    };
    let mut first = None;
    if !after.is_some_and(|after| watch.resume(after, current)) {
        match app.selling.begin_watch(performance, &mut watch).await {
            Ok(Some(base)) => first = Some(all_seats(&base.availability)),
            Ok(None) => return Reply::Nothing.into(),
            Err(failure) => return answering::failed(replica, &failure).into(),
        }
    }
    let rest = SeatFrames { first, watch, view, term };
    RpcResponse { reply: Reply::Seats, rest: Some(Box::new(rest)) }
}

fn all_seats(now: &Availability) -> SeatNews {
    let statuses = now.statuses.iter().map(|status| *status as u8).collect();
    SeatNews::All { seq: now.seq, statuses, areas: now.areas.clone() }
}

/// Seat changes, one per frame. The stream ends when this node loses leadership.
struct SeatFrames {
    first: Option<SeatNews>,
    watch: SeatWatch,
    view: watch::Receiver<HomeView>,
    term: u64,
}

impl FrameReceiver for SeatFrames {
    fn receive(&mut self) -> BoxFuture<'_, Result<Option<Bytes>, TransportError>> {
        async move {
            if let Some(first) = self.first.take() {
                return Ok(Some(rpc::write(&first)));
            }
            let (watch, term) = (&mut self.watch, self.term);
            let is_over = self.view.wait_for(|view| !view.is_home || view.term != term);
            tokio::select! {
                biased;
                // Leadership was lost; the subscriber must find the new leader.
                _over = is_over => Ok(None),
                news = watch.next() => Ok(match news {
                    Some(News::Seats(event)) => Some(rpc::write(&SeatNews::Changed {
                        first_seq: event.first_seq,
                        seq: event.seq,
                        seats: event.seats.iter().map(|(seat, status)| (*seat, *status as u8)).collect(),
                        areas: event.areas.clone(),
                    })),
                    // End the stream. The subscriber reconnects and gets a full snapshot.
                    Some(News::Reset) | None => None,
                }),
            }
        }
        .boxed()
    }
}

/// Handles a request as the group's leader. `venue` is the venue concerned, or 0 for none. The response is
/// returned only if this node stayed the leader throughout and the group still owns the venue.
///
/// # Errors
/// If leadership was lost, the venue has moved, or the outcome is unknown.
pub(super) async fn answer_at_home(
    server: &GroupServer,
    venue: u32,
    request: Request,
) -> Result<Response, Fate> {
    let replica = &server.app.replica;
    let HomeView { term, is_home, .. } = *replica.watch().borrow();
    // `is_home` stays false until a newly elected leader is ready to serve. Also refuse to lead the group of
    // another node's confined box office: if that box office is compromised, it could hand leadership to this
    // replica, and this trusted node would then serve its forged accounts.
    if !is_home || server.app.is_office_elsewhere(replica.id()) {
        return Err(Fate::NotHome(replica.id()));
    }
    if request.method().is_safe() && replica.read_barrier().await.is_err() {
        return Err(Fate::NotHome(replica.id()));
    }
    // A venue that is frozen for a move may already be on sale in another group, so the local state may be
    // outdated.
    let is_moved =
        || venue != 0 && (replica.sells(venue).is_ok_and(|sells| !sells) || is_elsewhere(replica, venue));
    if is_moved() {
        return Err(Fate::Moved);
    }
    let mut response = match server.router.clone().oneshot(request).await {
        Ok(response) => response,
        Err(never) => match never {},
    };
    let fate = response.extensions_mut().remove::<Fate>().unwrap_or_default();
    let is_home_still = {
        let view = replica.watch();
        let view = view.borrow();
        view.is_home && view.term == term
    };
    match fate {
        Fate::Unknown => Err(Fate::Unknown),
        Fate::Moved => Err(Fate::Moved),
        // The client error may be caused by the venue having moved away during the request.
        Fate::Sealed | Fate::NotHome(_) if response.status().is_client_error() && is_moved() => {
            Err(Fate::Moved)
        }
        Fate::NotHome(group) if group == replica.id() => Err(fate),
        Fate::Sealed | Fate::NotHome(_) if is_home_still => Ok(response),
        // The response may be based on state that a newer leader has superseded.
        Fate::Sealed | Fate::NotHome(_) => Err(Fate::NotHome(replica.id())),
    }
}

/// Returns whether `replica` belongs to the directory group although another group owns the venue. This
/// happens because a node that has not loaded the venue placements yet sends all venue requests to the
/// directory's leader.
fn is_elsewhere(replica: &Replica, venue: u32) -> bool {
    let view = replica.context().views.now();
    replica.id() == DIRECTORY && view.group_of_venue(venue) != DIRECTORY
}

/// Returns the number of the venue that a request concerns, or 0 for none.
fn venue_asked_for(server: &GroupServer, request: &HttpRequest) -> u32 {
    let (Ok(method), Ok(target)) =
        (Method::from_bytes(request.method.as_bytes()), request.target.parse::<Uri>())
    else {
        return 0;
    };
    let (body, tokens) = (request.body.as_ref(), &server.app.tokens);
    // Headers are used only to route by session, which never yields a venue, so omit them.
    let headers = HeaderMap::new();
    let found = routing::find(&method, target.path());
    found
        .and_then(|found| Asked { found, headers: &headers, body, tokens }.partition())
        .map_or(0, Partition::venue)
}

/// Rebuilds a forwarded request. Returns `None` if it is malformed.
fn to_request(request: HttpRequest) -> Option<Request> {
    let mut built = Request::new(Body::from(request.body));
    *built.method_mut() = Method::from_bytes(request.method.as_bytes()).ok()?;
    *built.uri_mut() = request.target.parse::<Uri>().ok()?;
    for (name, value) in request.headers {
        let name = HeaderName::from_bytes(name.as_bytes()).ok()?;
        built.headers_mut().append(name, HeaderValue::from_maybe_shared(value).ok()?);
    }
    built.extensions_mut().insert(Peer(request.client));
    Some(built)
}

async fn to_reply(response: Response) -> RpcResponse {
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
    if length.is_some_and(|length| length <= BODY_AT_ONCE_MAX) {
        return match body.collect().await {
            Ok(body) => {
                reply.body = body.to_bytes();
                Reply::Http(reply).into()
            }
            Err(error) => Reply::Failed(error.to_string()).into(),
        };
    }
    reply.is_open = true;
    RpcResponse { reply: Reply::Http(reply), rest: Some(Box::new(BodyFrames(body))) }
}

/// Rebuilds the client's response from a forwarded reply.
pub(super) fn to_response(reply: HttpReply, rest: Option<Box<dyn FrameReceiver>>) -> Response {
    let body = match rest {
        Some(rest) if reply.is_open => {
            Body::from_stream(futures_util::stream::unfold(Some(rest), |rest| async move {
                let mut rest = rest?;
                match rest.receive().await {
                    Ok(Some(frame)) => Some((Ok(frame), Some(rest))),
                    Ok(None) => None,
                    Err(error) => Some((Err(error), None)),
                }
            }))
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
struct BodyFrames(Body);

impl FrameReceiver for BodyFrames {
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
