//! Tests of charges and refunds when nodes stop and the gateway expires idempotency keys.

use std::sync::atomic::{AtomicU64, Ordering};

use futures_util::FutureExt as _;
use http::HeaderMap;
use jiff::Timestamp;
use marquee_ledger::catalog::layout::{Layout, Row, Seat, SeatKind};
use marquee_ledger::catalog::terms::{Price, RefundPolicy, Terms};
use marquee_ledger::command::{CancellingParty, HoldRequest, Holder, PaymentChoice, Secret, Selection};
use marquee_ledger::orders::order::{Buyer, OrderStatus, PaymentStatus, RefundStatus as Returned};
use marquee_ledger::{Change, EventId, HallId, Order};
use marquee_outbound::WebhookError;
use marquee_payments::{
    ChargeRequest, EventPage, GatewayError, GatewayEvent, GatewayFuture, Intent, IntentId, IntentStatus,
    PaymentRecord, PurchaseDetails, Refund, RefundId, RefundRequest, RefundStatus,
};
use marquee_state::machine::{CommitListener as _, RegisteredCommand};
use parking_lot::Mutex;

use super::*;
use crate::messaging::forwarding;
use crate::payments::merchants::Merchant;
use crate::refunds::slots;

mod connected_accounts;
mod faults;
mod gateway_webhooks;
mod legacy;
mod lost_payments;
mod reversals;
mod rollbacks;
mod waiting;

const OPERATOR: Merchant<'static> = Merchant::operator("forgetful");
const VENUE: u32 = 7;
const PERFORMANCE: PerformanceId = PerformanceId::from_parts(1, VENUE, 1);
const START_MS: u64 = 1_000_000_000;
const HOLD_MS: u64 = 600_000;
const PRICE: i64 = 5_000;
/// The mock gateway's search lag.
const SEARCH_LAG: Duration = Duration::from_secs(300);

#[tokio::test(start_paused = true)]
async fn outbox_stops_while_ledger_is_unavailable() {
    let (replica, store) = Replica::in_memory().await;
    let outbox = Outbox::new(replica.clone(), Gateways::new(), Arc::default());
    replica.close().await;
    store.close().await.unwrap();

    // Reads fail, so the outbox proposes a hold expiry that never gets a response.
    outbox.launch();
    tokio::time::sleep(RetryBackoff::INITIAL_DELAY * 10).await;
    tokio::time::timeout(RetryBackoff::MAX_DELAY * 10, outbox.stop()).await.unwrap();
}

/// A gateway that ignores idempotency keys, so every charge or refund request moves money again.
#[derive(Default)]
struct NonIdempotentGateway(Mutex<MockGatewayState>);

#[derive(Default)]
struct MockGatewayState {
    charges: Vec<Intent>,
    refunds: Vec<Refund>,
    /// Fails charges with an unknown outcome, without executing them.
    is_broken: bool,
    /// Rate limits all charges.
    is_busy: bool,
    /// Whether refunds succeed instead of staying pending.
    is_solvent: bool,
    /// Whether every refund has failed, whatever its earlier status.
    has_failed_refunds: bool,
    /// Panics after making a charge, and on every search.
    panics: bool,
    /// The status of new charges, if they do not succeed at once.
    unfinished: Option<IntentStatus>,
    /// Rejects refunds because the payment is disputed.
    is_disputed: bool,
    /// Rejects refunds with this code.
    refund_error: Option<&'static str>,
    /// Rejects the search for a refund with this code.
    refund_search_error: Option<&'static str>,
    /// Fails the request for a payment's refund history.
    is_history_unavailable: bool,
    /// The only dispute that the gateway knows.
    dispute: Option<marquee_payments::Dispute>,
    /// Replaces the default list of events.
    events: Option<Vec<GatewayEvent>>,
    /// Replaces the default polling schedule.
    poll_schedule: Option<Backoff>,
    /// The number of refund requests that were rejected.
    rejected_refunds: usize,
    /// The number of times that an intent was fetched.
    intent_reads: usize,
    /// Delays the response to a charge until it is notified.
    charge_gate: Option<Arc<Notify>>,
    /// Rejects a charge that was waiting at the gate, and finds no charge in a search.
    hides_charges: bool,
    /// The metadata of charges and refunds, by idempotency key.
    metadata: BTreeMap<String, String>,
    /// The connected accounts, each with a state of its own.
    accounts: BTreeMap<String, Arc<NonIdempotentGateway>>,
    /// Rejects the list of accounts and the lookup of a payment with this code.
    lookup_error: Option<&'static str>,
    /// The fee of the latest client for this account.
    fee_minor: i64,
}

impl NonIdempotentGateway {
    fn respond<T: Send + 'static>(
        &self,
        work: impl FnOnce(&mut MockGatewayState) -> Result<T, GatewayError>,
    ) -> GatewayFuture<'_, T> {
        let answer = work(&mut self.0.lock());
        async move { answer }.boxed()
    }
}

impl PaymentGateway for NonIdempotentGateway {
    fn name(&self) -> &'static str {
        "forgetful"
    }

    fn charge(&self, request: ChargeRequest) -> GatewayFuture<'_, Intent> {
        self.respond(|book| {
            if book.is_busy {
                return Err(GatewayError::Busy { retry_after: None });
            }
            if book.is_broken {
                return Err(GatewayError::Unknown { reason: "status 500".to_owned() });
            }
            let id = IntentId::new(format!("pi_{}", book.charges.len()));
            let status = book.unfinished.clone().unwrap_or(IntentStatus::Succeeded);
            let intent = Intent { id, order: request.order, amount: request.amount, status };
            book.charges.push(intent.clone());
            assert!(!book.panics);
            Ok(intent)
        })
    }

    fn charge_with_metadata(
        &self,
        request: ChargeRequest,
        _details: Option<PurchaseDetails>,
        metadata: String,
    ) -> GatewayFuture<'_, Intent> {
        self.0.lock().metadata.insert(request.key.clone(), metadata);
        let response = self.charge(request);
        let gate = self.0.lock().charge_gate.clone();
        async move {
            if let Some(gate) = gate {
                gate.notified().await;
                if self.0.lock().hides_charges {
                    return Err(refusal_error("the request is invalid"));
                }
            }
            response.await
        }
        .boxed()
    }

    fn refund_with_metadata(&self, request: RefundRequest, metadata: String) -> GatewayFuture<'_, Refund> {
        self.0.lock().metadata.insert(request.key.clone(), metadata);
        self.refund(request)
    }

    fn payment_record(&self, intent: IntentId) -> GatewayFuture<'_, PaymentRecord> {
        self.respond(|book| {
            let book = &*book;
            let known = book.charges.iter().find(|known| known.id == intent);
            let known = known.ok_or_else(|| refusal_error("no such intent"))?;
            let metadata = |key: &str| book.metadata.get(key).cloned().unwrap_or_default();
            let refunds = book.refunds.iter().filter(|refund| refund.intent == intent).map(|refund| {
                let text = metadata(refund.key.as_deref().unwrap_or_default());
                (current_refund(book, refund), text)
            });
            Ok(PaymentRecord {
                intent: known.clone(),
                metadata: metadata(&known.order),
                refunds: refunds.collect(),
            })
        })
    }

    /// The order of [`MockGatewayState::refunds`] is the history.
    fn refund_history(&self, intent: IntentId) -> GatewayFuture<'_, Vec<Refund>> {
        self.respond(|book| {
            if book.is_history_unavailable {
                return Err(GatewayError::Unknown { reason: "timeout".to_owned() });
            }
            let refunds = book.refunds.iter().filter(|refund| refund.intent == intent);
            Ok(refunds.map(|refund| current_refund(book, refund)).collect())
        })
    }

    /// Lists one event with the current state of each charge and refund.
    fn events(
        &self,
        _since: Timestamp,
        _after: Option<marquee_payments::EventId>,
    ) -> GatewayFuture<'_, EventPage> {
        self.respond(|book| {
            let book = &*book;
            let event = |intent: &IntentId, kind| GatewayEvent {
                id: marquee_payments::EventId::new("evt"),
                intent: intent.clone(),
                order: None,
                kind,
            };
            let charges = book
                .charges
                .iter()
                .map(|known| event(&known.id, marquee_payments::EventKind::Intent(known.status.clone())));
            let refunds = book.refunds.iter().map(|known| {
                let refund = current_refund(book, known);
                event(&known.intent, marquee_payments::EventKind::Refund(refund))
            });
            let events = book.events.clone().unwrap_or_else(|| charges.chain(refunds).collect());
            Ok(EventPage { events, ..EventPage::default() })
        })
    }

    fn intent(&self, intent: IntentId) -> GatewayFuture<'_, Intent> {
        self.respond(|book| {
            book.intent_reads += 1;
            if let Some(code) = book.lookup_error {
                return Err(GatewayError::Refused { code: code.to_owned(), message: String::new() });
            }
            let known = book.charges.iter().find(|known| known.id == intent);
            known.cloned().ok_or_else(|| refusal_error("no such intent"))
        })
    }

    fn find(&self, order: String) -> GatewayFuture<'_, Option<Intent>> {
        self.respond(|book| {
            assert!(!book.panics);
            Ok(book.charges.iter().find(|known| known.order == order && !book.hides_charges).cloned())
        })
    }

    fn poll_schedule(&self, _subject: marquee_payments::PollSubject) -> Backoff {
        let default = Backoff::exponential(RetryBackoff::INITIAL_DELAY, RetryBackoff::MAX_DELAY);
        self.0.lock().poll_schedule.unwrap_or(default)
    }

    fn for_account(&self, scope: marquee_payments::AccountScope) -> Option<Arc<dyn PaymentGateway>> {
        let account = Arc::clone(self.0.lock().accounts.entry(scope.account).or_default());
        account.0.lock().fee_minor = scope.fee_minor;
        Some(account)
    }

    fn connected_accounts(&self, _after: Option<String>) -> GatewayFuture<'_, marquee_payments::AccountPage> {
        self.respond(|book| {
            if let Some(code) = book.lookup_error {
                return Err(GatewayError::Refused { code: code.to_owned(), message: String::new() });
            }
            let mut page = marquee_payments::AccountPage::default();
            for id in book.accounts.keys() {
                let account = marquee_payments::ConnectedAccount { id: id.clone(), is_ready: true };
                page.accounts.push((account, Some("org_lost".to_owned())));
            }
            Ok(page)
        })
    }

    fn has_app_approvals(&self) -> bool {
        true
    }

    fn search_lag(&self) -> Duration {
        SEARCH_LAG
    }

    fn refund(&self, request: RefundRequest) -> GatewayFuture<'_, Refund> {
        self.respond(|book| {
            if let Some(code) = book.is_disputed.then_some("charge_disputed").or(book.refund_error) {
                book.rejected_refunds += 1;
                return Err(GatewayError::Refused { code: code.to_owned(), message: String::new() });
            }
            let refund = Refund {
                id: RefundId::new(format!("re_{}", book.refunds.len())),
                intent: request.intent,
                key: Some(request.key),
                amount: request.amount,
                status: RefundStatus::Pending,
            };
            book.refunds.push(refund.clone());
            Ok(refund)
        })
    }

    fn find_refund(&self, _intent: IntentId, key: String) -> GatewayFuture<'_, Option<Refund>> {
        self.respond(|book| {
            if let Some(code) = book.refund_search_error {
                book.rejected_refunds += 1;
                return Err(GatewayError::Refused { code: code.to_owned(), message: String::new() });
            }
            let known = book.refunds.iter().find(|known| known.key.as_ref() == Some(&key)).cloned();
            Ok(known.map(|refund| current_refund(book, &refund)))
        })
    }

    fn refund_status(&self, refund: RefundId) -> GatewayFuture<'_, Refund> {
        self.respond(|book| {
            let known = book.refunds.iter().find(|known| known.id == refund).cloned();
            let known = known.ok_or_else(|| refusal_error("no such refund"))?;
            Ok(current_refund(book, &known))
        })
    }

    fn dispute(&self, _id: marquee_payments::DisputeId) -> GatewayFuture<'_, marquee_payments::Dispute> {
        self.respond(|book| book.dispute.clone().ok_or_else(|| refusal_error("no such dispute")))
    }

    fn cancel_intent(&self, intent: IntentId) -> GatewayFuture<'_, Intent> {
        for known in &mut self.0.lock().charges {
            if known.id == intent && known.status != IntentStatus::Succeeded {
                known.status = IntentStatus::Canceled;
            }
        }
        self.intent(intent)
    }

    fn webhook(
        &self,
        _headers: &HeaderMap,
        _body: &[u8],
        _now: Timestamp,
    ) -> Result<Vec<GatewayEvent>, WebhookError> {
        Ok(Vec::new())
    }
}

fn refusal_error(what: &str) -> GatewayError {
    GatewayError::Refused { code: "none".to_owned(), message: what.to_owned() }
}

/// A refund that is stored as failed stays so. The others follow the gateway's switches.
fn current_refund(book: &MockGatewayState, stored: &Refund) -> Refund {
    let has_failed = book.has_failed_refunds || matches!(stored.status, RefundStatus::Failed { .. });
    let status = match (has_failed, book.is_solvent) {
        (true, _) => RefundStatus::Failed { code: "expired_card".to_owned() },
        (false, true) => RefundStatus::Succeeded,
        (false, false) => RefundStatus::Pending,
    };
    Refund { status, ..stored.clone() }
}

/// A leader with two seats on sale, its outbox and a mock gateway.
struct OutboxFixture<G> {
    replica: Replica,
    outbox: Outbox,
    gateway: Arc<G>,
    now_ms: Arc<AtomicU64>,
    door: Arc<TaskChannel>,
    store: marquee_replication::Store,
}

impl<G: PaymentGateway + Default> OutboxFixture<G> {
    async fn new() -> Self {
        let stage = Self::at_first_level().await;
        stage.replica.raise_feature_level().await.unwrap();
        stage
    }

    async fn at_first_level() -> Self {
        let now_ms = Arc::new(AtomicU64::new(START_MS));
        let clock = Arc::clone(&now_ms);
        let (replica, store) =
            Replica::in_memory_at_first_level(Arc::new(move || clock.load(Ordering::Relaxed))).await;
        let gateway = Arc::new(G::default());
        let named = Arc::clone(&gateway) as Arc<dyn PaymentGateway>;
        let gateways = Gateways::from([("forgetful".to_owned(), named)]);
        let door = Arc::<TaskChannel>::default();
        let outbox = Outbox::new(replica.clone(), gateways, Arc::clone(&door));
        let stage = Self { replica, outbox, gateway, now_ms, door, store };
        let hall = HallId::from_parts(1, VENUE, 2);
        let seat = |label: &str| Seat {
            label: label.to_owned(),
            category: 0,
            kind: SeatKind::Standard,
            apart: false,
        };
        let layout = Layout {
            sections: vec!["stalls".to_owned()],
            categories: vec!["all".to_owned()],
            rows: vec![Row { section: 0, label: "A".to_owned(), rank: 0, seats: vec![seat("1"), seat("2")] }],
            areas: Vec::new(),
            sight: None,
        };
        stage.submit(Command::DefineLayout { hall, version: 1, layout }).await;
        let terms = Terms {
            event: EventId::from_parts(1, VENUE, 3),
            hall,
            layout_version: 1,
            starts_at_ms: START_MS * 2,
            on_sale_from_ms: 0,
            on_sale_until_ms: START_MS * 2,
            currency: "EUR".parse().unwrap(),
            concessions: vec!["adult".to_owned()],
            prices: vec![Price { category: 0, concession: 0, amount: PRICE }],
            refund: RefundPolicy { until_ms_before: 0, share_basis_points: 10_000, halves_up: false },
            ticket_limit: 0,
            hold_ms: HOLD_MS,
            extension_ms: 0,
            payment_ms: HOLD_MS,
            occupancy: None,
            rules: None,
        };
        stage.submit(Command::OpenPerformance { performance: PERFORMANCE, terms }).await;
        stage
    }

    /// Bypasses the barrier that raises the feature level, so that a test can create old data.
    async fn submit(&self, command: Command) -> Outcome {
        let answer = self.replica.propose_locally(command.with_key(None).encode()).await.unwrap();
        Command::answer(answer).unwrap().result.unwrap()
    }

    async fn buy_both_seats(&self) -> OrderId {
        let selection = Selection::Seats(vec![(0, 0), (1, 0)]);
        let hold = HoldRequest {
            performance: PERFORMANCE,
            holder: Holder::Guest(1),
            selection,
            secret: Secret(1),
            options: None,
        };
        let buyer = Buyer {
            account: None,
            email: "ann@example.org".to_owned(),
            name: String::new(),
            language: String::new(),
        };
        let payment = PaymentChoice {
            gateway: "forgetful".to_owned(),
            method: "card".to_owned(),
            return_url: String::new(),
            seller: String::new(),
            connected: None,
            marketing: None,
            checkout: None,
        };
        let bought = self.submit(Command::Buy { hold, buyer, payment }).await;
        let Outcome::Ordered { order, .. } = bought else { panic!("{bought:?}") };
        order
    }

    fn order(&self, id: OrderId) -> Order {
        self.replica.snapshot().unwrap().ledger().unwrap().order(id).unwrap().unwrap()
    }

    /// Waits in virtual time until the order satisfies `is_wanted`.
    async fn await_order(&self, id: OrderId, is_wanted: impl Fn(&Order) -> bool) -> Order {
        // Virtual time advances while the store's threads work, so the timeout must use real time.
        let begun = std::time::Instant::now();
        loop {
            let order = self.order(id);
            if is_wanted(&order) {
                return order;
            }
            assert!(begun.elapsed() < Duration::from_secs(60), "{order:?}");
            tokio::time::sleep(Duration::from_secs(10)).await;
        }
    }

    /// Passes the stored tasks to the running outbox, as a node does after a commit.
    fn publish_stored_tasks(&self) {
        let tasks = self.replica.snapshot().unwrap().ledger().unwrap().tasks(0, TASK_BATCH_SIZE).unwrap();
        let changes = tasks.into_iter().map(|(number, task)| Change::Task { number, task, is_begun: false });
        self.door.ledger_changed(&changes.collect::<Vec<_>>());
    }

    /// Stops all background work.
    async fn close(self) {
        self.outbox.stop().await;
        self.replica.close().await;
        self.store.close().await.unwrap();
    }

    /// Simulates stopping the node and restarting it at `now_ms`.
    async fn restart_at(&self, now_ms: u64) {
        self.outbox.stop().await;
        self.now_ms.store(now_ms, Ordering::Relaxed);
        self.outbox.launch();
    }
}

#[tokio::test(start_paused = true)]
async fn refund_pending_for_a_day_is_not_paid_twice() {
    let stage = OutboxFixture::<NonIdempotentGateway>::new().await;
    let order = stage.buy_both_seats().await;
    stage.outbox.launch();
    stage.await_order(order, |order| order.status == OrderStatus::Booked).await;
    let tickets = vec![order.ticket(0)];
    let reason = "ill".to_owned();
    stage
        .submit(Command::CancelTickets { order, tickets, ground: CancellingParty::Seller, reason, by: None })
        .await;
    stage.restart_at(START_MS).await;
    stage.await_order(order, |_order| !stage.gateway.0.lock().refunds.is_empty()).await;

    stage.restart_at(START_MS + 25 * 3_600_000).await;
    stage.gateway.0.lock().is_solvent = true;
    let order = stage.await_order(order, |order| order.refunds[0].status == Returned::Settled).await;
    assert_eq!(order.refunds.len(), 1);
    assert_eq!(stage.gateway.0.lock().refunds.len(), 1, "the refund should be paid once");
}

#[tokio::test(start_paused = true)]
async fn charge_overtakes_a_refund_that_waits_for_a_slot() {
    let stage = OutboxFixture::<NonIdempotentGateway>::new().await;
    let first = stage.buy_both_seats().await;
    stage.outbox.launch();
    stage.await_order(first, |order| order.status == OrderStatus::Booked).await;
    let run = stage.outbox.0.work.load_full();
    assert!((1..slots::MAX_CONCURRENT_REFUNDS).all(|_slot| run.refunds.take_or_queue(0)));
    for index in 0..2 {
        let tickets = vec![first.ticket(index)];
        let reason = "ill".to_owned();
        let ground = CancellingParty::Seller;
        stage.submit(Command::CancelTickets { order: first, tickets, ground, reason, by: None }).await;
    }
    let second = stage.buy_both_seats().await;
    stage.publish_stored_tasks();
    let requested = || stage.gateway.0.lock().refunds.len();
    stage.await_order(second, |order| order.status == OrderStatus::Booked && requested() > 0).await;
    assert_eq!(requested(), 1, "the first refund is pending in the last slot");

    stage.gateway.0.lock().is_solvent = true;
    stage.await_order(first, |order| order.refunds[1].status == Returned::Settled).await;
    assert_eq!(requested(), 2);
    stage.close().await;
}

#[tokio::test(start_paused = true)]
async fn a_payment_that_panics_is_reported_and_resumed() {
    let stage = OutboxFixture::<NonIdempotentGateway>::new().await;
    stage.gateway.0.lock().panics = true;
    // The outbox reads the empty table first, so the task arrives as a new one and is charged without a
    // lookup.
    stage.outbox.launch();
    tokio::time::sleep(Duration::from_secs(1)).await;
    let order = stage.buy_both_seats().await;
    // By now a gateway has forgotten the key, so a retry must search for the charge instead of repeating it.
    stage.now_ms.store(START_MS + 25 * 3_600_000, Ordering::Relaxed);
    stage.publish_stored_tasks();
    let failing = || stage.replica.context().workers.failing();
    stage.await_order(order, |_order| failing().iter().any(|id| id.name == TASKS_WORKER_NAME)).await;
    assert_eq!(stage.outbox.running_tasks(), 1);

    stage.gateway.0.lock().panics = false;
    stage.await_order(order, |order| order.charge_task.is_none() && order.intent.is_some()).await;
    assert_eq!(stage.gateway.0.lock().charges.len(), 1);
    stage.await_order(order, |_order| failing().is_empty()).await;
    stage.close().await;
}

#[tokio::test(start_paused = true)]
async fn a_draining_outbox_starts_no_task_and_repeats_no_gateway_call() {
    for is_started in [false, true] {
        let stage = OutboxFixture::<NonIdempotentGateway>::new().await;
        stage.gateway.0.lock().is_broken = true;
        stage.outbox.launch();
        tokio::time::sleep(Duration::from_secs(1)).await;
        let order = stage.buy_both_seats().await;
        if is_started {
            stage.publish_stored_tasks();
            stage.await_order(order, |_order| stage.outbox.running_tasks() == 1).await;
        }
        stage.replica.context().workers.drain_groups().await;
        stage.gateway.0.lock().is_broken = false;
        stage.publish_stored_tasks();
        tokio::time::sleep(RetryBackoff::MAX_DELAY * 10).await;
        assert_eq!(stage.outbox.running_tasks(), usize::from(is_started));
        assert_eq!(stage.gateway.0.lock().charges.len(), 0);
        stage.close().await;
    }
}

#[tokio::test]
async fn a_notice_that_panics_does_not_block_its_batch() {
    let worker = marquee_cluster::workers::Workers::default().register(None, "test");
    let done = &Mutex::new(Vec::<u8>::new());
    let is_done = forwarding::process_batch(&worker, &[1, 2, 3], |items| async move {
        assert!(!items.contains(&2));
        done.lock().extend(items);
    });
    assert!(!is_done.await);
    assert_eq!(*done.lock(), [1, 3]);
}

#[tokio::test(start_paused = true)]
async fn expired_order_is_not_charged_late() {
    let stage = OutboxFixture::<NonIdempotentGateway>::new().await;
    stage.gateway.0.lock().is_broken = true;
    let order = stage.buy_both_seats().await;
    stage.outbox.launch();
    let said = || stage.replica.snapshot().unwrap().ledger().unwrap().gateway_calls(order).unwrap();
    let order_now = stage.await_order(order, |_order| !said().is_empty()).await;
    assert_eq!(order_now.status, OrderStatus::AwaitingPayment);
    assert_eq!((said()[0].tries, said()[0].said.contains("status 500")), (8, true), "{:?}", said());
    assert!(said()[0].next_ms > START_MS, "a retry should be scheduled");

    stage.gateway.0.lock().is_broken = false;
    stage.restart_at(START_MS + 25 * 3_600_000).await;
    let is_over = |order: &Order| matches!(order.payment, PaymentStatus::Declined { .. });
    stage.await_order(order, is_over).await;
    assert_eq!(stage.gateway.0.lock().charges.len(), 0, "released seats must not be charged");
}

#[tokio::test(start_paused = true)]
async fn hold_is_extended_while_gateway_is_rate_limiting() {
    let stage = OutboxFixture::<NonIdempotentGateway>::new().await;
    stage.gateway.0.lock().is_busy = true;
    let order = stage.buy_both_seats().await;
    stage.outbox.launch();
    let end_ms = |order: &Order| {
        stage.replica.snapshot().unwrap().ledger().unwrap().hold(order.hold).unwrap().unwrap().expires_at_ms
    };
    while end_ms(&stage.order(order)) < START_MS + 2 * HOLD_MS {
        let before_ms = end_ms(&stage.order(order));
        stage.now_ms.store(before_ms - 1_000, Ordering::Relaxed);
        stage.await_order(order, |order| end_ms(order) > before_ms).await;
    }
    stage.gateway.0.lock().is_busy = false;
    stage.await_order(order, |order| order.status == OrderStatus::Booked).await;
    assert_eq!(stage.gateway.0.lock().charges.len(), 1);
    stage.close().await;
}

#[tokio::test]
async fn hold_is_extended_to_at_most_half_an_hour() {
    let stage = OutboxFixture::<NonIdempotentGateway>::new().await;
    let command = Command::AwaitTurn { order: stage.buy_both_seats().await };
    let mut ends = Vec::new();
    for minute in 0..40 {
        stage.now_ms.store(START_MS + minute * 60_000, Ordering::Relaxed);
        match stage
            .replica
            .submit_ledger(Request { key: None, command: command.clone() })
            .await
            .unwrap()
            .result
        {
            Ok(Outcome::Extended { expires_at_ms }) => ends.push((expires_at_ms - START_MS) / 60_000),
            refused => assert_eq!(refused, Err(Refusal::NotExtendable)),
        }
    }
    assert_eq!(ends, (11..=30).collect::<Vec<_>>());
    stage.close().await;
}
