//! Simulated customers. They read seats, hold, book and cancel, and retry at another node when one does not
//! respond.
//!
//! Every write has an idempotency key, except for a few holds that are sent exactly once. If the response to
//! one of those is lost, its outcome stays unknown.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use marquee_cluster::replica::Replica;
use marquee_ledger::catalog::layout::SeatIndex;
use marquee_ledger::command::{
    AreaRequest, BestAvailable, CancellingParty, HoldRequest, Holder, OrderRequest, PaymentChoice, Secret,
    Selection,
};
use marquee_ledger::orders::order::{Buyer, OrderStatus};
use marquee_ledger::{Command, HoldId, OrderId, Outcome, Refusal, Request, RequestKey};
use marquee_replication::NodeId;
use marquee_replication::testing::SeededRng;
use parking_lot::Mutex;
use tokio::time::sleep;

use super::auditor::{Auditor, PerformanceSpec};
use super::frontend::{ClientRequest, ClientResponse, NodeEndpoints, RequestError, respond};
use super::gateway::{CARD_DECLINED, CARD_OK, CARD_SLOW};
use super::history::{Reply, SeatAction};
use super::trace::{Trace, note};

/// Number of past requests that a customer remembers in order to repeat them.
const PAST_REQUESTS_MAX: usize = 8;

/// State shared by all simulated clients.
#[derive(Clone)]
pub(crate) struct ClientContext {
    /// Entry points of the nodes.
    pub doors: NodeEndpoints,
    /// The auditor that checks all responses.
    pub auditor: Auditor,
    /// The trace of the run.
    pub trace: Trace,
    /// The phase of the run.
    pub stage: Arc<RunPhase>,
}

/// The phase of a run, and the clients that are still busy.
#[derive(Debug, Default)]
pub(crate) struct RunPhase {
    /// Set when clients must start no new work.
    pub is_closing: AtomicBool,
    /// Set when clients must stop waiting for responses.
    pub is_over: AtomicBool,
    /// The current activity of each busy client.
    at_work: Mutex<BTreeMap<String, String>>,
}

impl RunPhase {
    /// Returns whether clients must start no new work.
    #[must_use]
    pub(crate) fn is_closing(&self) -> bool {
        self.is_closing.load(Ordering::Relaxed)
    }

    /// Records a client's current activity.
    pub(crate) fn mark_busy(&self, who: &str, what: String) {
        self.at_work.lock().insert(who.to_owned(), what);
    }

    /// Records that a client is idle.
    pub(crate) fn mark_idle(&self, who: &str) {
        self.at_work.lock().remove(who);
    }

    /// Returns the busy clients and their activities.
    #[must_use]
    pub(crate) fn busy_clients(&self) -> Vec<(String, String)> {
        self.at_work.lock().iter().map(|(who, what)| (who.clone(), what.clone())).collect()
    }

    fn is_over(&self) -> bool {
        self.is_over.load(Ordering::Relaxed)
    }
}

/// A client that sends requests and switches nodes when one does not respond.
pub(crate) struct SimClient {
    /// State shared by all clients.
    pub public: ClientContext,
    /// The client's random number generator.
    pub dice: SeededRng,
    /// The client's name in the trace.
    pub name: String,
    /// Returns whether the client can reach a node.
    pub reaches: fn(&NodeId) -> bool,
    node: Option<NodeId>,
}

impl SimClient {
    /// Creates a client with the given name.
    #[must_use]
    pub(crate) fn new(name: String, public: ClientContext, dice: SeededRng) -> Self {
        Self { public, dice, name, reaches: |_any| true, node: None }
    }

    /// Sleeps for a random time between `low` and `high` milliseconds.
    pub(crate) async fn sleep_between(&mut self, low: u64, high: u64) {
        sleep(Duration::from_millis(self.dice.between(low, high))).await;
    }

    /// Sends a request to one node without retrying.
    ///
    /// # Errors
    /// Fails if there is no response.
    pub(crate) async fn send_once(&mut self, asked: ClientRequest) -> Result<ClientResponse, RequestError> {
        self.call_once(move |replica| respond(replica, asked)).await
    }

    async fn call_once<T, F>(
        &mut self,
        handler: impl FnOnce(Replica) -> F + Send + 'static,
    ) -> Result<T, RequestError>
    where
        T: Send + 'static,
        F: Future<Output = Result<T, RequestError>> + Send + 'static,
    {
        self.sleep_between(1, 12).await;
        let nodes: Vec<NodeId> = self.public.doors.nodes().into_iter().filter(self.reaches).collect();
        let known = self.node.filter(|node| nodes.contains(node));
        let node = known.or_else(|| self.dice.pick(&nodes).copied()).ok_or(RequestError::NotDone)?;
        self.node = Some(node);
        let patience = Duration::from_millis(self.dice.between(300, 6_000));
        let got = self.public.doors.call(node, handler, patience).await;
        match &got {
            Ok(_) => {}
            Err(RequestError::Broken(why)) => {
                note!(self.public.trace, "{}: node {node} returned an error: {why}", self.name);
                self.node = None;
            }
            Err(RequestError::NotDone | RequestError::Unknown) => self.node = None,
        }
        got
    }

    /// Retries a request until it gets a response. Returns `None` if the run ends first.
    pub(crate) async fn send_with_retries(&mut self, asked: ClientRequest) -> Option<ClientResponse> {
        let activity = format!("{asked:?}");
        self.call_with_retries(activity, move |replica| respond(replica, asked)).await
    }

    /// Like [`send_with_retries`](Self::send_with_retries), for a `handler` that runs on the node.
    pub(super) async fn call_with_retries<T, F>(
        &mut self,
        activity: String,
        handler: impl FnOnce(Replica) -> F + Clone + Send + 'static,
    ) -> Option<T>
    where
        T: Send + 'static,
        F: Future<Output = Result<T, RequestError>> + Send + 'static,
    {
        let mut pause_ms = 20;
        self.public.stage.mark_busy(&self.name, activity);
        loop {
            let attempt = handler.clone();
            if let Ok(got) = self.call_once(attempt).await {
                return Some(got);
            }
            if self.public.stage.is_over() {
                return None;
            }
            self.sleep_between(pause_ms / 2, pause_ms).await;
            pause_ms = (pause_ms * 2).min(1_000);
        }
    }

    /// Sends a ledger command with a new idempotency key and retries until it gets a response.
    pub(crate) async fn send_command(
        &mut self,
        command: Command,
    ) -> Option<(Request, Result<Outcome, Refusal>)> {
        let id = self.dice.next_u128();
        let request = Request { key: Some(RequestKey { id, body: id }), command };
        let result = self.send_ledger_request(request.clone()).await?;
        note!(self.public.trace, "{}: {:?} -> {result:?}", self.name, request.command);
        Some((request, result))
    }

    /// Like [`send_command`](Self::send_command), but returns only the result.
    pub(super) async fn submit(&mut self, command: Command) -> Option<Result<Outcome, Refusal>> {
        self.send_command(command).await.map(|(_request, result)| result)
    }

    /// Sends a ledger request that may have been sent before.
    async fn send_ledger_request(&mut self, request: Request) -> Option<Result<Outcome, Refusal>> {
        let key = request.key.map(|key| key.id);
        let got = self.send_with_retries(ClientRequest::Ledger(request)).await?;
        if let Some(key) = key {
            self.public.auditor.record_response(key, &got);
        }
        match got {
            ClientResponse::Ledger(answer) => Some(answer.result),
            ClientResponse::Catalog(_)
            | ClientResponse::Directory(_)
            | ClientResponse::Orders(_)
            | ClientResponse::Seat(_)
            | ClientResponse::Office(_)
            | ClientResponse::Done => {
                self.public
                    .auditor
                    .record_violation(format!("unexpected response to a ledger command: {got:?}"));
                None
            }
        }
    }
}

/// A simulated customer.
pub(crate) struct Customer {
    visitor: SimClient,
    /// Zero-price performances, sold one seat at a time. Their seat histories are checked for
    /// linearizability.
    plain: Vec<PerformanceSpec>,
    /// Paid performances with multi-seat holds, standing areas and holds that expire.
    lively: Vec<PerformanceSpec>,
    remembered: Vec<Request>,
}

impl Customer {
    /// Creates a customer for the given performances.
    #[must_use]
    pub(crate) fn new(
        name: String,
        public: ClientContext,
        dice: SeededRng,
        shows: Vec<PerformanceSpec>,
    ) -> Self {
        let (plain, lively) = shows.into_iter().partition(|show| show.price == 0);
        Self { visitor: SimClient::new(name, public, dice), plain, lively, remembered: Vec::new() }
    }

    /// Keeps reading seats through one node, even if it fails, until the run enters its final phase.
    pub(crate) async fn poll_seats(mut self, node: NodeId) {
        let stage = Arc::clone(&self.visitor.public.stage);
        while !stage.is_closing() {
            self.visitor.sleep_between(10, 120).await;
            self.visitor.node = Some(node);
            let _seen = self.read_random_seat().await;
        }
    }

    /// Buys tickets until the run enters its final phase.
    pub(crate) async fn run(mut self) {
        let stage = Arc::clone(&self.visitor.public.stage);
        while !stage.is_closing() {
            self.visitor.sleep_between(5, 250).await;
            stage.mark_busy(&self.visitor.name, "choosing an action".to_owned());
            let done = match self.visitor.dice.next_below(100) {
                0..45 => self.buy_single_seat().await,
                45..65 => self.read_random_seat().await,
                65..90 => self.buy_paid_tickets().await,
                90..96 => self.repeat_request().await,
                _ => self.hold_without_key().await,
            };
            if done.is_none() {
                self.visitor
                    .public
                    .auditor
                    .record_violation(format!("{} never got a response", self.visitor.name));
                break;
            }
        }
        stage.mark_idle(&self.visitor.name);
    }

    fn pick_performance(&mut self, is_plain: bool) -> Option<PerformanceSpec> {
        let shows = if is_plain { &self.plain } else { &self.lively };
        self.visitor.dice.pick(shows).cloned()
    }

    async fn send_command(&mut self, command: Command) -> Option<Result<Outcome, Refusal>> {
        let (request, result) = self.visitor.send_command(command).await?;
        if self.remembered.len() == PAST_REQUESTS_MAX {
            self.remembered.remove(0);
        }
        self.remembered.push(request);
        Some(result)
    }

    /// Repeats an earlier request, which must get the same response.
    async fn repeat_request(&mut self) -> Option<()> {
        if let Some(request) = self.visitor.dice.pick(&self.remembered).cloned() {
            self.visitor.node = None;
            let _same = self.visitor.send_ledger_request(request).await?;
        }
        Some(())
    }

    /// Reads a random seat.
    async fn read_random_seat(&mut self) -> Option<()> {
        let Some(show) = self.pick_performance(true) else { return Some(()) };
        let place = (show.performance, self.visitor.dice.next_below(show.seats.into()) as SeatIndex);
        let auditor = self.visitor.public.auditor.clone();
        let operation = auditor.begin_operation(place, SeatAction::Look);
        // Unanswered reads are not retried.
        if let Ok(ClientResponse::Seat(seat)) =
            self.visitor.send_once(ClientRequest::Seat(place.0, place.1)).await
        {
            auditor.end_operation(place, operation, Reply::Seen(seat));
            note!(self.visitor.public.trace, "{} reads seat {}: {seat:?}", self.visitor.name, place.1);
        }
        Some(())
    }

    /// Holds one seat of a zero-price performance, then books or releases it. Most bookings are later
    /// cancelled.
    async fn buy_single_seat(&mut self) -> Option<()> {
        let Some(show) = self.pick_performance(true) else { return Some(()) };
        let seat = self.visitor.dice.next_below(show.seats.into()) as SeatIndex;
        let place = (show.performance, seat);
        let claim = self.visitor.dice.next_u128();
        let auditor = self.visitor.public.auditor.clone();
        auditor.record_request(claim, show.performance, 1, false);
        let hold = hold_request(&show, claim, Selection::Seats(vec![(seat, 0)]));
        let operation = auditor.begin_operation(place, SeatAction::Hold(claim));
        let held = match self.send_command(Command::Hold(hold)).await? {
            Ok(Outcome::Held(held)) => held,
            other => {
                self.record_refusal(place, operation, &other, |why| {
                    matches!(why, Refusal::SeatsTaken { .. })
                });
                return Some(());
            }
        };
        auditor.end_operation(place, operation, Reply::Done);
        auditor.record_hold(held.hold, show.performance, &held.places);
        self.visitor.sleep_between(0, 150).await;
        if self.visitor.dice.chance(250) {
            let operation = auditor.begin_operation(place, SeatAction::Release(claim));
            let release = Command::ReleaseHold { hold: held.hold, secret: Secret(claim) };
            let answer = self.send_command(release).await?;
            self.record_result(place, operation, &answer, is_unknown_hold);
            return Some(());
        }
        let operation = auditor.begin_operation(place, SeatAction::Book(claim));
        let answer = self.send_command(order_command(held.hold, claim, CARD_OK)).await?;
        let Ok(Outcome::Ordered { order, .. }) = answer else {
            self.record_refusal(place, operation, &answer, is_unknown_hold);
            return Some(());
        };
        auditor.end_operation(place, operation, Reply::Done);
        auditor.record_order(order, held.hold);
        auditor.record_booking(order);
        self.visitor.sleep_between(0, 400).await;
        if self.visitor.dice.chance(800) {
            let operation = auditor.begin_operation(place, SeatAction::Cancel(claim));
            let answer = self.cancel(order).await?;
            self.record_result(place, operation, &answer, is_not_booked);
        }
        Some(())
    }

    fn record_result(
        &self,
        place: (marquee_ledger::PerformanceId, SeatIndex),
        operation: usize,
        answer: &Result<Outcome, Refusal>,
        is_fit: impl Fn(&Refusal) -> bool,
    ) {
        if answer.is_ok() {
            self.visitor.public.auditor.end_operation(place, operation, Reply::Done);
        } else {
            self.record_refusal(place, operation, answer, is_fit);
        }
    }

    /// Records a rejected seat operation. A rejection that `is_fit` does not accept is a violation.
    fn record_refusal(
        &self,
        place: (marquee_ledger::PerformanceId, SeatIndex),
        operation: usize,
        answer: &Result<Outcome, Refusal>,
        is_fit: impl Fn(&Refusal) -> bool,
    ) {
        let auditor = &self.visitor.public.auditor;
        match answer {
            Err(why) if is_fit(why) => auditor.end_operation(place, operation, Reply::Refused),
            other => auditor.record_violation(format!("unexpected result for seat {}: {other:?}", place.1)),
        }
    }

    async fn cancel(&mut self, order: OrderId) -> Option<Result<Outcome, Refusal>> {
        let auditor = self.visitor.public.auditor.clone();
        auditor.record_cancel_request(order);
        let reason = "as the customer wishes".to_owned();
        let cancel = Command::CancelTickets {
            order,
            tickets: Vec::new(),
            ground: CancellingParty::Seller,
            reason,
            by: None,
        };
        let answer = self.send_command(cancel).await?;
        auditor.record_cancel_result(order, answer.is_ok());
        Some(answer)
    }

    /// Holds several tickets, pays for them, and sometimes cancels.
    async fn buy_paid_tickets(&mut self) -> Option<()> {
        let Some(show) = self.pick_performance(false) else { return Some(()) };
        let claim = self.visitor.dice.next_u128();
        let auditor = self.visitor.public.auditor.clone();
        let hold = self.random_hold_request(&show, claim);
        let Ok(Outcome::Held(held)) = self.send_command(Command::Hold(hold)).await? else { return Some(()) };
        auditor.record_hold(held.hold, show.performance, &held.places);
        self.visitor.sleep_between(0, 300).await;
        match self.visitor.dice.next_below(10) {
            // Some customers leave and let their hold expire.
            0 => return Some(()),
            1 => {
                let release = Command::ReleaseHold { hold: held.hold, secret: Secret(claim) };
                return self.send_command(release).await.map(|_answer| ());
            }
            _ => {}
        }
        let card = *self.visitor.dice.pick(&[CARD_OK, CARD_OK, CARD_SLOW, CARD_DECLINED])?;
        let answer = self.send_command(order_command(held.hold, claim, card)).await?;
        let Ok(Outcome::Ordered { order, .. }) = answer else { return Some(()) };
        auditor.record_order(order, held.hold);
        if self.wait_for_payment(&show, order).await? != OrderStatus::Booked {
            return Some(());
        }
        auditor.record_booking(order);
        self.visitor.sleep_between(0, 500).await;
        if self.visitor.dice.chance(600) {
            let _answer = self.cancel(order).await?;
        }
        Some(())
    }

    fn random_hold_request(&mut self, show: &PerformanceSpec, claim: u128) -> HoldRequest {
        let auditor = &self.visitor.public.auditor;
        let dice = &mut self.visitor.dice;
        let quantity = dice.between(1, 3) as u32;
        let (selection, of_area) = match dice.next_below(3) {
            0 => {
                let first = dice.next_below(u64::from(show.seats - quantity)) as SeatIndex;
                (Selection::Seats((first..first + quantity).map(|seat| (seat, 0)).collect()), false)
            }
            1 => {
                let concessions = vec![0; quantity as usize];
                let best = BestAvailable { concessions, section: None, category: None, accessible: false };
                (Selection::BestAvailable(best), false)
            }
            _ => {
                let wish = AreaRequest { area: 0, concession: 0, quantity: quantity as u16 };
                (Selection::Areas(vec![wish]), true)
            }
        };
        auditor.record_request(claim, show.performance, quantity, of_area);
        hold_request(show, claim, selection)
    }

    /// Waits until an order's payment succeeds or fails.
    async fn wait_for_payment(&mut self, show: &PerformanceSpec, order: OrderId) -> Option<OrderStatus> {
        loop {
            let asked = ClientRequest::Orders(show.performance, vec![order]);
            if let ClientResponse::Orders(orders) = self.visitor.send_with_retries(asked).await? {
                match orders.first() {
                    Some(order) if order.status == OrderStatus::AwaitingPayment => {}
                    Some(order) => return Some(order.status),
                    None => {
                        let auditor = &self.visitor.public.auditor;
                        auditor.record_violation(format!(
                            "{order} was acknowledged but is missing at the leader"
                        ));
                        return None;
                    }
                }
            }
            self.visitor.sleep_between(100, 400).await;
            if self.visitor.public.stage.is_over() {
                return None;
            }
        }
    }

    /// Sends a hold once, without an idempotency key. Its outcome is known only if the response arrives.
    async fn hold_without_key(&mut self) -> Option<()> {
        let Some(show) = self.pick_performance(false) else { return Some(()) };
        let claim = self.visitor.dice.next_u128();
        self.visitor.public.auditor.record_request(claim, show.performance, 1, true);
        let wish = AreaRequest { area: 0, concession: 0, quantity: 1 };
        let command = Command::Hold(hold_request(&show, claim, Selection::Areas(vec![wish])));
        let got = self.visitor.send_once(ClientRequest::Ledger(Request { key: None, command })).await;
        note!(self.visitor.public.trace, "{} sends a hold without retries: {got:?}", self.visitor.name);
        Some(())
    }
}

const fn is_unknown_hold(why: &Refusal) -> bool {
    matches!(why, Refusal::UnknownHold | Refusal::HoldOrdered { .. })
}

const fn is_not_booked(why: &Refusal) -> bool {
    matches!(why, Refusal::NotBooked | Refusal::UnknownTicket)
}

pub(super) fn hold_request(show: &PerformanceSpec, claim: u128, selection: Selection) -> HoldRequest {
    HoldRequest {
        performance: show.performance,
        holder: Holder::Guest(claim),
        selection,
        secret: Secret(claim),
        options: None,
    }
}

pub(super) fn order_command(hold: HoldId, claim: u128, card: &str) -> Command {
    // Half of the buyers set a language and therefore get e-mail.
    let language = if claim.is_multiple_of(2) { "de" } else { "" }.to_owned();
    let buyer =
        Buyer { account: None, email: format!("{claim:x}@example.org"), name: String::new(), language };
    let payment = PaymentChoice {
        gateway: "sandbox".to_owned(),
        method: card.to_owned(),
        return_url: "https://tickets.example/".to_owned(),
        seller: String::new(),
        connected: None,
        marketing: None,
        checkout: None,
    };
    Command::PlaceOrder(OrderRequest { hold, secret: Secret(claim), buyer, payment })
}
