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
use marquee_ledger::change::SeatStatus;
use marquee_ledger::layout::SeatIndex;
use marquee_ledger::office::OfficeAct;
use marquee_ledger::{Command as LedgerCommand, Key, OfficeId, Order, OrderId, PerformanceId, Request};
use marquee_node::cluster::answering;
use marquee_node::cluster::context::NodeContext;
use marquee_node::cluster::home_client::{Local, RpcResponse};
use marquee_node::cluster::partition::Partition;
use marquee_node::cluster::queries::orders::Orders;
use marquee_node::cluster::reconciling;
use marquee_node::cluster::rpc::{GroupStatus, HttpReply, HttpRequest, Reply, RpcRequest};
use marquee_node::machine::{Command, encode_command};
use marquee_node::replica::{Failure, Replica};
use marquee_node::{catalog, directory};
use marquee_replication::{GroupId, NodeId};
use parking_lot::Mutex;
use tokio::sync::{mpsc, oneshot};
use tokio::time::Instant;

use super::history::Seat;
use super::office::counter;

/// Timeout for reading a seat or a group's status.
const LOOK_MAX: Duration = Duration::from_secs(3);

/// A request to a node.
#[derive(Clone, Debug)]
pub enum Asked {
    /// A ledger command.
    Ledger(Request),
    /// A catalog command.
    Catalog(Option<Key>, catalog::Command),
    /// A directory command.
    Directory(Option<Key>, directory::Command),
    /// A box office action with its idempotency key.
    Office(u128, OfficeId, Box<OfficeAct>),
    /// An encoded command for a specific group, regardless of which group owns its subject.
    Command(GroupId, Bytes),
    /// A read of orders.
    Orders(PerformanceId, Vec<OrderId>),
    /// A read of one seat.
    Seat(PerformanceId, SeatIndex),
    /// A no-op command for a group.
    Touch(GroupId),
    /// A read of a group's status.
    Status(GroupId),
    /// A leadership transfer to another voter. It must be sent to the group's leader.
    HandOver(GroupId, NodeId),
    /// A request that all replicas of a group adopt the given node's state.
    Reconcile(GroupId, NodeId),
}

/// A response from a node.
#[derive(Clone, Debug, PartialEq)]
pub enum Got {
    /// The result of a ledger command.
    Ledger(marquee_ledger::Answer),
    /// The result of a catalog command.
    Catalog(Result<catalog::Outcome, catalog::Refusal>),
    /// The result of a directory command.
    Directory(Result<directory::Outcome, directory::Refusal>),
    /// The result of a box office action.
    Office(Box<counter::Answered>),
    /// The requested orders.
    Orders(Vec<Order>),
    /// The state of the requested seat.
    Seat(Seat),
    /// Success without a value.
    Done,
    /// A group's status.
    Status(GroupStatus),
}

/// The reason why a request has no response.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Miss {
    /// The request was not executed.
    NotDone,
    /// The request may have been executed.
    Unknown,
    /// The node reported an error.
    Broken(String),
}

struct Visit {
    asked: Asked,
    answer: oneshot::Sender<Result<Got, Miss>>,
}

/// The entry points of all nodes. Clones share them.
#[derive(Clone, Default)]
pub struct Doors(Arc<Mutex<BTreeMap<NodeId, mpsc::UnboundedSender<Visit>>>>);

impl Doors {
    /// Returns the nodes that accept requests.
    #[must_use]
    pub fn nodes(&self) -> Vec<NodeId> {
        self.0.lock().keys().copied().collect()
    }

    /// Stops a node from accepting requests.
    pub fn close(&self, node: NodeId) {
        self.0.lock().remove(&node);
    }

    /// Sends a request to a node and waits up to `patience` for the response.
    ///
    /// # Errors
    /// Fails if there is no response.
    pub async fn ask(&self, node: NodeId, asked: Asked, patience: Duration) -> Result<Got, Miss> {
        let (answer, answered) = oneshot::channel();
        let door = self.0.lock().get(&node).cloned().ok_or(Miss::NotDone)?;
        door.send(Visit { asked, answer }).map_err(|_closed| Miss::NotDone)?;
        match tokio::time::timeout(patience, answered).await {
            Ok(Ok(answer)) => answer,
            // The node crashed or timed out.
            Ok(Err(_)) | Err(_) => Err(Miss::Unknown),
        }
    }

    /// Registers a node's entry point and serves requests until the node crashes.
    pub async fn serve(self, node: NodeId, replica: Replica) {
        let (sender, mut visits) = mpsc::unbounded_channel::<Visit>();
        self.0.lock().insert(node, sender);
        while let Some(Visit { asked, answer }) = visits.recv().await {
            let replica = replica.clone();
            tokio::spawn(async move {
                let answered = run(&replica, asked).await;
                // The client may have stopped waiting.
                let _ = answer.send(answered);
            });
        }
    }
}

async fn run(replica: &Replica, asked: Asked) -> Result<Got, Miss> {
    let context = replica.context();
    match asked {
        Asked::Ledger(request) => {
            let answer = match (replica.ledger(request.clone()).await, unwritten(request)) {
                (Err(Failure::TooNew { .. } | Failure::Broken(_)), Some(plain)) => {
                    replica.ledger(plain).await
                }
                (answer, _plain) => answer,
            };
            answer.map(Got::Ledger).map_err(|why| miss(&why))
        }
        Asked::Catalog(key, command) => {
            replica.catalog(key, command).await.map(Got::Catalog).map_err(|why| miss(&why))
        }
        Asked::Directory(key, command) => {
            replica.directory(key, command).await.map(Got::Directory).map_err(|why| miss(&why))
        }
        Asked::Office(key, office, act) => counter::ask(replica, key, office, &act).await.map(Got::Office),
        Asked::Command(group, command) => {
            context.command(group, command, true).await.map(|_answer| Got::Done).map_err(|why| miss(&why))
        }
        Asked::Orders(performance, ids) => {
            let group = context.group(Partition::Venue(performance.partition()), replica.id());
            let orders = context.query(group, Orders(ids)).await.map_err(|why| miss(&why))?;
            Ok(Got::Orders(orders.into_iter().map(|(order, _)| order).collect()))
        }
        Asked::Seat(performance, seat) => look(replica, performance, seat).await,
        Asked::Touch(group) => {
            let command = LedgerCommand::FinishTasks { tasks: Vec::new() };
            let command = encode_command(&Command::Ledger(Request { key: None, command }));
            context.command(group, command, true).await.map(|_answer| Got::Done).map_err(|why| miss(&why))
        }
        Asked::Status(group) => {
            let status = context.group_status(group, LOOK_MAX).await;
            let status = status.filter(|(_status, is_homes)| *is_homes).ok_or(Miss::NotDone)?;
            Ok(Got::Status(status.0))
        }
        Asked::HandOver(group, to) => {
            let replica = context.replica(group).ok_or(Miss::NotDone)?;
            replica.group().hand_over(to).await.map(|()| Got::Done).map_err(|_error| Miss::NotDone)
        }
        Asked::Reconcile(group, right) => {
            let decided = reconciling::reconcile(context, group, right).await;
            decided.map(|_silent| Got::Done).map_err(|_undecided| Miss::NotDone)
        }
    }
}

/// Removes the buyer's language from an order, for groups whose feature level predates e-mail. Returns `None`
/// if the request is not an order or has no language.
fn unwritten(request: Request) -> Option<Request> {
    let Request { key, command: LedgerCommand::PlaceOrder(mut order) } = request else { return None };
    let language = std::mem::take(&mut order.buyer.language);
    (!language.is_empty()).then_some(Request { key, command: LedgerCommand::PlaceOrder(order) })
}

fn miss(failure: &Failure) -> Miss {
    match failure {
        Failure::OutcomeUnknown => Miss::Unknown,
        Failure::Overloaded
        | Failure::Untimed
        | Failure::Stopping
        | Failure::NotHome { .. }
        | Failure::Moved { .. } => Miss::NotDone,
        Failure::KeyReused
        | Failure::Confined
        | Failure::TooLarge
        | Failure::TooNew { .. }
        | Failure::Broken(_)
        | Failure::Store(_) => Miss::Broken(failure.to_string()),
    }
}

/// Reads a seat at the leader, as a GET request does.
async fn look(replica: &Replica, performance: PerformanceId, seat: SeatIndex) -> Result<Got, Miss> {
    let context = replica.context();
    let group = context.group(Partition::Venue(performance.partition()), replica.id());
    let request = HttpRequest {
        method: "GET".to_owned(),
        target: format!("{}/{seat}", performance.0),
        headers: Vec::new(),
        body: Bytes::new(),
        client: std::net::Ipv4Addr::LOCALHOST.into(),
    };
    let request = RpcRequest::Http(request);
    let response = context.home_client.send(group, &request, Instant::now() + LOOK_MAX, true).await;
    match response.map_err(|_lost| Miss::NotDone)?.reply {
        Reply::Http(HttpReply { body, .. }) => {
            let seat = std::str::from_utf8(&body).ok().and_then(read_seat);
            seat.map(Got::Seat).ok_or_else(|| Miss::Broken("failed to parse the seat state".to_owned()))
        }
        Reply::Failed(why) => Err(Miss::Broken(why)),
        Reply::Answer(_)
        | Reply::Found(_)
        | Reply::NotHome { .. }
        | Reply::Unknown
        | Reply::Overloaded
        | Reply::TooLarge
        | Reply::Seats
        | Reply::Nothing
        | Reply::Moved => Err(Miss::NotDone),
    }
}

fn write_seat(seat: Seat) -> String {
    match seat {
        Seat::Free => "free".to_owned(),
        Seat::Held(claim) => format!("held {claim}"),
        Seat::Booked(claim) => format!("booked {claim}"),
    }
}

fn read_seat(text: &str) -> Option<Seat> {
    let claim = |claim: &str| claim.parse().ok();
    match text.split_once(' ') {
        None => (text == "free").then_some(Seat::Free),
        Some(("held", held)) => claim(held).map(Seat::Held),
        Some(("booked", sold)) => claim(sold).map(Seat::Booked),
        Some(_) => None,
    }
}

/// Executes forwarded requests on this node's replicas, in place of the HTTP servers. It implements two HTTP
/// requests itself: seat reads and box office actions.
pub struct Replicas(pub std::sync::Weak<NodeContext>);

impl Replicas {
    fn replica(&self, group: GroupId) -> Option<Replica> {
        self.0.upgrade()?.replica(group)
    }
}

impl Local for Replicas {
    fn is_home(&self, group: GroupId) -> bool {
        self.replica(group).is_some_and(|replica| replica.is_home())
    }

    fn run(&self, group: GroupId, request: RpcRequest) -> BoxFuture<'_, RpcResponse> {
        let replica = self.replica(group);
        async move {
            let replica = replica.as_ref();
            match request {
                RpcRequest::Command(command) => answering::command(replica, command).await,
                RpcRequest::Query(query) => answering::query(replica, query).await,
                RpcRequest::WhoIsHome => answering::not_home(replica),
                RpcRequest::Drill { venue } => answering::drill(replica, venue).await,
                RpcRequest::Reconcile { right } => answering::reconcile(replica, right),
                RpcRequest::Http(request) if request.method == "POST" => {
                    counter::serve(replica, &request.body).await
                }
                RpcRequest::Http(request) => get_seat(replica, &request.target).await,
                // Live seat maps are streamed to browsers, which are not simulated.
                RpcRequest::WatchSeats { .. } => Reply::Nothing,
            }
            .into()
        }
        .boxed()
    }
}

async fn get_seat(replica: Option<&Replica>, target: &str) -> Reply {
    let Some(replica) = replica else { return answering::not_home(None) };
    if let Err(failure) = replica.read_barrier().await {
        return answering::failed(replica, &failure);
    }
    let place = target.split_once('/');
    let place = place.and_then(|(show, seat)| Some((PerformanceId(show.parse().ok()?), seat.parse().ok()?)));
    let Some((performance, seat)) = place else { return Reply::Failed("invalid request target".to_owned()) };
    let view = replica.context().views.now();
    let is_here = view.group_of_venue(performance.partition()) == replica.id();
    if !is_here || replica.sells(performance.partition()).is_ok_and(|sells| !sells) {
        return Reply::Moved;
    }
    match seat_at(replica, performance, seat) {
        Ok(seat) => Reply::Http(HttpReply {
            status: 200,
            headers: Vec::new(),
            body: write_seat(seat).into(),
            is_open: false,
        }),
        Err(failure) => answering::failed(replica, &failure),
    }
}

/// Returns a seat's state in a replica, including the secret of the hold or order that owns it.
///
/// # Errors
/// Fails if the storage cannot be read.
pub fn seat_at(replica: &Replica, performance: PerformanceId, seat: SeatIndex) -> Result<Seat, Failure> {
    let snapshot = replica.snapshot()?;
    let ledger = snapshot.ledger()?;
    Ok(match ledger.seat_owner(performance, seat)? {
        None | Some((SeatStatus::Free | SeatStatus::Killed, _)) => Seat::Free,
        Some((SeatStatus::Held, hold)) => {
            let hold = ledger.hold(marquee_ledger::HoldId(hold))?;
            hold.map_or(Seat::Free, |hold| Seat::Held(hold.secret.0))
        }
        Some((SeatStatus::Booked, order)) => {
            let order = ledger.order(OrderId(order))?;
            order.map_or(Seat::Free, |order| Seat::Booked(order.secret.0))
        }
    })
}
