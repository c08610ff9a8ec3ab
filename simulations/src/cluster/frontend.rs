//! The entry point through which simulated clients reach a node. It replaces the HTTP layer.
//!
//! Requests go to the node's real services, which forward them to the leader. If a node crashes, its pending
//! requests are lost and the clients do not know whether they were executed.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures_util::FutureExt as _;
use futures_util::future::BoxFuture;
use marquee_cluster::context::NodeContext;
use marquee_cluster::queries::stored_orders::OrdersByIdQuery;
use marquee_cluster::recovery::divergence_resolution;
use marquee_cluster::replica::{Failure, Replica};
use marquee_cluster::rpc::leader_client::{LocalHandler, RpcResponse};
use marquee_cluster::rpc::{HttpReply, HttpRequest, Reply, RpcRequest, handlers};
use marquee_ledger::box_office::OfficeCommand;
use marquee_ledger::catalog::layout::SeatIndex;
use marquee_ledger::change::SeatStatus;
use marquee_ledger::{
    Command as LedgerCommand, OfficeId, Order, OrderId, PerformanceId, Request, RequestKey,
};
use marquee_replication::{GroupId, NodeId, ObservedVote};
use marquee_state::directory;
use marquee_state::machine::Command;
use marquee_state::partition::Partition;
use parking_lot::Mutex;
use tokio::sync::{mpsc, oneshot};
use tokio::time::Instant;

use super::history::SeatState;
use super::office::routing;

/// Timeout for reading a seat or a group's status.
const READ_TIMEOUT: Duration = Duration::from_secs(3);

/// A request to a node.
#[derive(Clone, Debug)]
pub(crate) enum ClientRequest {
    /// A ledger command.
    Ledger(Request),
    /// A catalog command.
    Catalog(Option<RequestKey>, marquee_state::catalog::ActionRequest),
    /// A directory command.
    Directory(Option<RequestKey>, directory::Command),
    /// A box office action with its idempotency key.
    Office(u128, OfficeId, Box<OfficeCommand>),
    /// An encoded command for a specific group, regardless of which group owns its subject.
    Command(GroupId, Bytes),
    /// A read of orders.
    Orders(PerformanceId, Vec<OrderId>),
    /// A read of one seat.
    Seat(PerformanceId, SeatIndex),
    /// A no-op command for a group.
    Touch(GroupId),
    /// A leadership transfer to another voter. It must be sent to the group's leader.
    HandOver(GroupId, NodeId),
    /// A request that all replicas of a group adopt the given node's state.
    Reconcile(GroupId, NodeId),
}

/// A response from a node.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum ClientResponse {
    /// The result of a ledger command.
    Ledger(marquee_ledger::Answer),
    /// The result of a catalog command.
    Catalog(Result<marquee_state::catalog::Outcome, marquee_state::catalog::Refusal>),
    /// The result of a directory command.
    Directory(Result<directory::Outcome, directory::Refusal>),
    /// The result of a box office action.
    Office(Box<routing::OfficeResponse>),
    /// The requested orders.
    Orders(Vec<Order>),
    /// The state of the requested seat.
    Seat(SeatState),
    /// Success without a value.
    Done,
}

/// The reason why a request has no response.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum RequestError {
    /// The request was not executed.
    NotDone,
    /// The request may have been executed.
    Unknown,
    /// The node reported an error.
    Broken(String),
}

/// Handles a request with the replica of the node's own group, and sends the response.
type PendingRequest = Box<dyn FnOnce(Replica) -> BoxFuture<'static, ()> + Send>;

/// The entry points of all nodes. Clones share them.
#[derive(Clone, Default)]
pub(crate) struct NodeEndpoints(Arc<Mutex<BTreeMap<NodeId, mpsc::UnboundedSender<PendingRequest>>>>);

impl NodeEndpoints {
    /// Returns the nodes that accept requests.
    #[must_use]
    pub(crate) fn nodes(&self) -> Vec<NodeId> {
        self.0.lock().keys().copied().collect()
    }

    /// Stops a node from accepting requests.
    pub(crate) fn close(&self, node: NodeId) {
        self.0.lock().remove(&node);
    }

    /// Sends a request to a node and waits up to `patience` for the response.
    ///
    /// # Errors
    /// Fails if there is no response.
    pub(crate) async fn send(
        &self,
        node: NodeId,
        asked: ClientRequest,
        patience: Duration,
    ) -> Result<ClientResponse, RequestError> {
        self.call(node, move |replica| respond(replica, asked), patience).await
    }

    /// Like [`send`](Self::send), for a request that [`ClientRequest`] lacks. `handler` runs on the node.
    pub(super) async fn call<T, F>(
        &self,
        node: NodeId,
        handler: impl FnOnce(Replica) -> F + Send + 'static,
        patience: Duration,
    ) -> Result<T, RequestError>
    where
        T: Send + 'static,
        F: Future<Output = Result<T, RequestError>> + Send + 'static,
    {
        let (answer, answered) = oneshot::channel();
        let door = self.0.lock().get(&node).cloned().ok_or(RequestError::NotDone)?;
        // The client may have stopped waiting.
        let request: PendingRequest =
            Box::new(move |replica| async move { _ = answer.send(handler(replica).await) }.boxed());
        door.send(request).map_err(|_closed| RequestError::NotDone)?;
        match tokio::time::timeout(patience, answered).await {
            Ok(Ok(answer)) => answer,
            // The node crashed or timed out.
            Ok(Err(_)) | Err(_) => Err(RequestError::Unknown),
        }
    }

    /// Registers a node's entry point and serves requests until the node crashes.
    pub(crate) async fn serve(self, node: NodeId, replica: Replica) {
        let (sender, mut visits) = mpsc::unbounded_channel::<PendingRequest>();
        self.0.lock().insert(node, sender);
        while let Some(request) = visits.recv().await {
            tokio::spawn(request(replica.clone()));
        }
    }
}

/// Handles a request on the node whose own group has this replica.
pub(super) fn respond(
    replica: Replica,
    request: ClientRequest,
) -> BoxFuture<'static, Result<ClientResponse, RequestError>> {
    async move { handle_request(&replica, request).await }.boxed()
}

async fn handle_request(replica: &Replica, asked: ClientRequest) -> Result<ClientResponse, RequestError> {
    let context = replica.context();
    match asked {
        ClientRequest::Ledger(request) => {
            let answer = replica.submit_ledger(request).await;
            answer.map(ClientResponse::Ledger).map_err(|why| classify_failure(&why))
        }
        ClientRequest::Catalog(key, command) => replica
            .submit_catalog(key, command)
            .await
            .map(ClientResponse::Catalog)
            .map_err(|why| classify_failure(&why)),
        ClientRequest::Directory(key, command) => replica
            .submit_directory(key, command)
            .await
            .map(ClientResponse::Directory)
            .map_err(|why| classify_failure(&why)),
        ClientRequest::Office(key, office, act) => {
            routing::forward_to_leader(replica, key, office, &act).await.map(ClientResponse::Office)
        }
        ClientRequest::Command(group, command) => context
            .send_command(group, command, true)
            .await
            .map(|_answer| ClientResponse::Done)
            .map_err(|why| classify_failure(&why)),
        ClientRequest::Orders(performance, ids) => {
            let group = context.owning_group(Partition::Venue(performance.partition()), replica.id());
            let orders =
                context.query(group, OrdersByIdQuery(ids)).await.map_err(|why| classify_failure(&why))?;
            Ok(ClientResponse::Orders(orders.into_iter().map(|(order, _)| order).collect()))
        }
        ClientRequest::Seat(performance, seat) => read_seat_at_leader(replica, performance, seat).await,
        ClientRequest::Touch(group) => {
            let command = LedgerCommand::FinishTasks { tasks: Vec::new() };
            let command = Command::Ledger(Request { key: None, command }).encode();
            context
                .send_command(group, command, true)
                .await
                .map(|_answer| ClientResponse::Done)
                .map_err(|why| classify_failure(&why))
        }
        ClientRequest::HandOver(group, to) => {
            let replica = context.replica(group).ok_or(RequestError::NotDone)?;
            replica
                .group()
                .transfer_leadership(to)
                .await
                .map(|()| ClientResponse::Done)
                .map_err(|_error| RequestError::NotDone)
        }
        ClientRequest::Reconcile(group, right) => {
            let decided = divergence_resolution::reconcile(context, group, right).await;
            decided.map(|_silent| ClientResponse::Done).map_err(|_undecided| RequestError::NotDone)
        }
    }
}

fn classify_failure(failure: &Failure) -> RequestError {
    match failure {
        Failure::OutcomeUnknown => RequestError::Unknown,
        Failure::Overloaded
        | Failure::Untimed
        | Failure::Stopping
        | Failure::NotHome { .. }
        | Failure::Moved { .. } => RequestError::NotDone,
        Failure::KeyReused
        | Failure::Confined
        | Failure::TooLarge
        | Failure::TooNew { .. }
        | Failure::Broken(_)
        | Failure::Store(_) => RequestError::Broken(failure.to_string()),
    }
}

/// Reads a seat at the leader, as a GET request does.
async fn read_seat_at_leader(
    replica: &Replica,
    performance: PerformanceId,
    seat: SeatIndex,
) -> Result<ClientResponse, RequestError> {
    let context = replica.context();
    let group = context.owning_group(Partition::Venue(performance.partition()), replica.id());
    let request = HttpRequest {
        method: "GET".to_owned(),
        target: format!("{}/{seat}", performance.0),
        headers: Vec::new(),
        body: Bytes::new(),
        client: std::net::Ipv4Addr::LOCALHOST.into(),
    };
    let request = RpcRequest::Http(request);
    let response = context.home_client.send(group, &request, Instant::now() + READ_TIMEOUT, true).await;
    match response.map_err(|_lost| RequestError::NotDone)?.reply {
        Reply::Http(HttpReply { body, .. }) => {
            let seat = std::str::from_utf8(&body).ok().and_then(parse_seat);
            seat.map(ClientResponse::Seat)
                .ok_or_else(|| RequestError::Broken("failed to parse the seat state".to_owned()))
        }
        Reply::Failed(why) => Err(RequestError::Broken(why)),
        Reply::Answer(_)
        | Reply::Found(_)
        | Reply::NotHome { .. }
        | Reply::Unknown
        | Reply::Overloaded
        | Reply::TooLarge
        | Reply::Seats
        | Reply::Nothing
        | Reply::Moved => Err(RequestError::NotDone),
    }
}

fn format_seat(seat: SeatState) -> String {
    match seat {
        SeatState::Free => "free".to_owned(),
        SeatState::Held(claim) => format!("held {claim}"),
        SeatState::Booked(claim) => format!("booked {claim}"),
    }
}

fn parse_seat(text: &str) -> Option<SeatState> {
    let claim = |claim: &str| claim.parse().ok();
    match text.split_once(' ') {
        None => (text == "free").then_some(SeatState::Free),
        Some(("held", held)) => claim(held).map(SeatState::Held),
        Some(("booked", sold)) => claim(sold).map(SeatState::Booked),
        Some(_) => None,
    }
}

/// Executes forwarded requests on this node's replicas, in place of the HTTP servers. It implements two HTTP
/// requests itself: seat reads and box office actions.
pub(crate) struct LocalRpcHandler(pub std::sync::Weak<NodeContext>);

impl LocalRpcHandler {
    fn replica(&self, group: GroupId) -> Option<Replica> {
        self.0.upgrade()?.replica(group)
    }
}

impl LocalHandler for LocalRpcHandler {
    fn is_home(&self, group: GroupId) -> bool {
        self.replica(group).is_some_and(|replica| replica.is_leader())
    }

    fn observe_vote(&self, group: GroupId) -> BoxFuture<'_, Option<ObservedVote>> {
        let replica = self.replica(group);
        async move { replica?.group().observe_vote().await }.boxed()
    }

    fn run(&self, group: GroupId, request: RpcRequest) -> BoxFuture<'_, RpcResponse> {
        let replica = self.replica(group);
        async move {
            let replica = replica.as_ref();
            match request {
                RpcRequest::Command(command) => handlers::handle_command(replica, command).await,
                RpcRequest::Query(query) => handlers::handle_query(replica, query).await,
                RpcRequest::WhoIsHome => handlers::not_leader_reply(replica),
                RpcRequest::Drill { venue } => handlers::handle_drill(replica, venue).await,
                RpcRequest::Reconcile { right } => handlers::handle_reconcile(replica, right),
                RpcRequest::Http(request) if request.method == "POST" => {
                    routing::handle_forwarded(replica, &request.body).await
                }
                RpcRequest::Http(request) => get_seat(replica, &request.target).await,
                // Live seat maps are streamed to browsers, which are not simulated.
                RpcRequest::WatchSeats { .. } | RpcRequest::Gateway { .. } => Reply::Nothing,
            }
            .into()
        }
        .boxed()
    }
}

async fn get_seat(replica: Option<&Replica>, target: &str) -> Reply {
    let Some(replica) = replica else { return handlers::not_leader_reply(None) };
    if let Err(failure) = replica.read_barrier().await {
        return handlers::failure_reply(replica, &failure);
    }
    let place = target.split_once('/');
    let place = place.and_then(|(show, seat)| Some((PerformanceId(show.parse().ok()?), seat.parse().ok()?)));
    let Some((performance, seat)) = place else { return Reply::Failed("invalid request target".to_owned()) };
    let view = replica.context().views.current();
    let is_here = view.group_of_venue(performance.partition()) == replica.id();
    if !is_here || replica.sells_venue(performance.partition()).is_ok_and(|sells| !sells) {
        return Reply::Moved;
    }
    match seat_state(replica, performance, seat) {
        Ok(seat) => Reply::Http(HttpReply {
            status: 200,
            headers: Vec::new(),
            body: format_seat(seat).into(),
            is_open: false,
        }),
        Err(failure) => handlers::failure_reply(replica, &failure),
    }
}

/// Returns a seat's state in a replica, including the secret of the hold or order that owns it.
///
/// # Errors
/// Fails if the storage cannot be read.
pub(crate) fn seat_state(
    replica: &Replica,
    performance: PerformanceId,
    seat: SeatIndex,
) -> Result<SeatState, Failure> {
    let snapshot = replica.snapshot()?;
    let ledger = snapshot.ledger()?;
    Ok(match ledger.seat_owner(performance, seat)? {
        None | Some((SeatStatus::Free | SeatStatus::Killed, _)) => SeatState::Free,
        Some((SeatStatus::Held, hold)) => {
            let hold = ledger.hold(marquee_ledger::HoldId(hold))?;
            hold.map_or(SeatState::Free, |hold| SeatState::Held(hold.secret.0))
        }
        Some((SeatStatus::Booked, order)) => {
            let order = ledger.order(OrderId(order))?;
            order.map_or(SeatState::Free, |order| SeatState::Booked(order.secret.0))
        }
    })
}
