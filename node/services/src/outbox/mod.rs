//! The transactional outbox, which performs the external side effects of the ledger's decisions.
//!
//! The ledger stores an [`OutboxTask`], such as charging an order or paying a refund, in the same commit as
//! the decision. The leader executes each task at least once, with an idempotency key derived from the order.
//! It reports the result to the ledger as a command, which removes the task. No lock, transaction or log
//! entry ever waits for an external service.
//!
//! Only a group's leader runs the outbox. It [starts](Outbox::launch) when the node becomes leader and
//! [stops](Outbox::stop) when the node loses leadership.
//!
//! A task arrives through the [`TaskChannel`] right after its commit. At startup, and whenever the channel
//! overflows, tasks are read from the task table instead, so none is lost and they need not all fit in
//! memory. Task numbers increase, so each task is started once per run of the outbox.
//!
//! This module schedules the tasks. Their handlers are in the folders of their features:
//!
//! | work | module |
//! |---|---|
//! | Charging an order, and polling its payment | `payments::charges` |
//! | Paying a refund | `refunds::gateway_refunds` |
//! | E-mailing organizers about disputes and refunds | `payments::disputes`, `refunds::alerts` |
//! | Queueing e-mails to customers | `messaging::forwarding` |
//! | E-mailing the reservations of a canceled performance | `box_office::reservation_notices` |
//! | Queueing webhooks to organizers' endpoints | `webhooks::forwarding` |
//! | Expiring holds | `holds::expiry` |
//! | Indexing an account's orders, and anonymizing those of deleted accounts | `accounts::account_orders` |

pub(crate) mod task_channel;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use arc_swap::ArcSwap;
use marquee_cluster::load::pacing::{COMMAND_COST, Lane, SLICE_COST};
use marquee_cluster::migration::conflicts::{OwningLedger, ledger_for_order};
use marquee_cluster::opaque_arc::OpaqueArc;
use marquee_cluster::replica::{Failure, Replica};
use marquee_cluster::trace::{self, TraceContext};
use marquee_cluster::workers::Worker;
use marquee_ledger::change::{OrderNotice, OutboxTask, TicketNotice};
use marquee_ledger::operations::migration::{GatewayResult, MigrationAction, MigrationStep};
use marquee_ledger::{Command, Money, OrderId, Outcome, PerformanceId, Refusal, Request};
use marquee_payments::{PaymentForm, PaymentGateway, TraceHeaders};
use marquee_retry::{Backoff, Delays, jitter};
pub use task_channel::TaskChannel;
use tokio::sync::{Notify, Semaphore, mpsc};
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

use crate::ProviderClients;
use crate::messaging::forwarding;
use crate::messaging::forwarding::NotificationTask;
use crate::payments::in_flight::{InFlightCalls, SettledPayments};
use crate::payments::{charges, gateway_metadata, polling};
use crate::refunds::{gateway_refunds, slots};
use crate::sales::SalesService;

/// The maximum number of concurrent tasks; the rest wait in the table. Most are payments waiting for their
/// customer, at a few hundred bytes each.
pub(crate) const MAX_CONCURRENT_TASKS: usize = 100_000;
/// The batch size for reading the task table.
const TASK_BATCH_SIZE: usize = 1_000;
/// The number of orders of a canceled performance that one command cancels.
const CANCEL_BATCH_SIZE: u32 = 20;
/// The pacing cost of a refund: reading its purchase, the gateway call, the webhook and the command with the result.
const REFUND_COST: usize = 4 * COMMAND_COST;
const TASKS_WORKER_NAME: &str = "outbox-tasks";

/// The configured payment gateways, by name.
pub type Gateways = BTreeMap<String, Arc<dyn PaymentGateway>>;

/// Executes the ledger's tasks. Cheap to clone.
#[derive(Clone)]
pub struct Outbox(pub(crate) OpaqueArc<Inner>);

pub(crate) struct Inner {
    pub(crate) replica: Replica,
    /// Reports the health of the dispatcher and of the tasks that it starts.
    pub(crate) worker: Worker,
    pub(crate) providers: ArcSwap<ProviderClients>,
    /// Whether a full node makes the gateway calls for orders on connected accounts, and on the operator's.
    pub(crate) relays_connected: AtomicBool,
    pub(crate) relays_operator: AtomicBool,
    pub(crate) metadata_key: OnceLock<gateway_metadata::MetadataKey>,
    pub(crate) cluster_tag: OnceLock<String>,
    pub(crate) sales: OnceLock<SalesService>,
    pub(crate) settled: SettledPayments,
    under_way: AtomicUsize,
    /// The orders with a gateway call in flight.
    pub(crate) asking: InFlightCalls,
    pub(crate) poll_requests: polling::PollRequests,
    pub(crate) deletions: Notify,
    pub(crate) notices: mpsc::Sender<NotificationTask>,
    /// Whether the task table has notification tasks that are not queued in memory.
    pub(crate) notices_left: AtomicBool,
    /// Whether dispute and refund e-mails to organizers are enabled.
    pub(crate) writes: AtomicBool,
    pub(crate) noticed: tokio::sync::Mutex<mpsc::Receiver<NotificationTask>>,
    door: Arc<TaskChannel>,
    /// The current or most recent run.
    pub(crate) work: ArcSwap<RunHandle>,
}

/// The tasks and stop signal of one run, from `begin` to `rest`.
#[derive(Default)]
pub(crate) struct RunHandle {
    tracker: TaskTracker,
    stopping: CancellationToken,
    pub(crate) refunds: slots::RefundSlots,
}

/// The dispatcher's progress. It survives a restart of the dispatcher, so that no task runs twice at the same
/// time.
struct DispatcherState {
    tasks: task_channel::TaskReceiver,
    places: Arc<Semaphore>,
    /// The number of the last task that was started.
    last: u64,
}

/// The final result of a payment.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum FinalPaymentStatus {
    /// The money was captured.
    Captured,
    /// The payment was declined. A later capture must still be reported.
    Declined,
}

impl FinalPaymentStatus {
    /// Returns whether the ledger needs no report of `other` once it has this result.
    pub(crate) fn supersedes(self, other: Self) -> bool {
        self == Self::Captured || self == other
    }
}

/// Whether a task may already have been started.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum PriorAttempt {
    /// The task is new: it was committed while this outbox was running.
    NotYet,
    /// The task may have been started: it was read from the table or moved here with its venue. A previous
    /// leader may have been executing it, and may have captured money without recording it.
    Perhaps,
}

impl Outbox {
    /// Creates a stopped outbox.
    #[must_use]
    pub fn new(replica: Replica, gateways: Gateways, door: Arc<TaskChannel>) -> Self {
        let (notices, noticed) = mpsc::channel(forwarding::QUEUE_CAPACITY);
        Self(OpaqueArc::new(Inner {
            worker: replica.register_worker(TASKS_WORKER_NAME),
            replica,
            providers: ArcSwap::from_pointee(ProviderClients { gateways, ..ProviderClients::default() }),
            relays_connected: AtomicBool::new(false),
            relays_operator: AtomicBool::new(false),
            metadata_key: OnceLock::new(),
            cluster_tag: OnceLock::new(),
            sales: OnceLock::new(),
            settled: SettledPayments::default(),
            under_way: AtomicUsize::new(0),
            asking: InFlightCalls::default(),
            poll_requests: polling::PollRequests::default(),
            deletions: Notify::new(),
            notices,
            notices_left: AtomicBool::new(false),
            writes: AtomicBool::new(false),
            noticed: noticed.into(),
            door,
            work: ArcSwap::default(),
        }))
    }

    /// Returns the clients in effect. Keep them for one operation only.
    #[must_use]
    pub fn providers(&self) -> Arc<ProviderClients> {
        self.0.providers.load_full()
    }

    /// Replaces the clients. Calls in flight finish with the previous ones.
    pub fn set_providers(&self, providers: Arc<ProviderClients>) {
        self.0.writes.store(providers.sends_email, Ordering::Relaxed);
        self.0.providers.store(providers);
    }

    /// Sets the cluster's secret from which the key for gateway metadata is derived. Call it once, before the outbox
    /// starts. Without it, a recovered order gets a new guest token.
    pub fn set_metadata_secret(&self, secret: &[u8]) {
        self.0.metadata_key.get_or_init(|| blake3::derive_key("marquee gateway metadata v1", secret));
    }

    /// Sets the service that issues automatic invoices. Call it once, before the outbox starts.
    pub fn set_sales_service(&self, sales: SalesService) {
        self.0.sales.get_or_init(|| sales);
    }

    /// Marks this cluster's payments, so that recovery ignores those of another cluster on the same gateway account.
    /// Every node, including a confined box office, must pass the same secret. Call it once, before the outbox starts.
    pub fn set_cluster_tag(&self, cluster_secret: &[u8]) {
        self.0.cluster_tag.get_or_init(|| gateway_metadata::cluster_tag(cluster_secret));
    }

    pub(crate) fn cluster_tag(&self) -> Option<&str> {
        self.0.cluster_tag.get().map(String::as_str)
    }

    /// Starts executing tasks, beginning with those in the table. The outbox must be stopped.
    pub fn launch(&self) {
        let work = Arc::new(RunHandle::default());
        self.0.work.store(Arc::clone(&work));
        let (tasks, expiries) = self.0.door.attach().split();
        let places = Arc::new(Semaphore::new(MAX_CONCURRENT_TASKS));
        let dispatch = Arc::new(tokio::sync::Mutex::new(DispatcherState { tasks, places, last: 0 }));
        self.supervise(TASKS_WORKER_NAME, move |outbox, _worker| {
            let dispatch = Arc::clone(&dispatch);
            async move { outbox.dispatch(&mut *dispatch.lock().await).await }
        });
        self.supervise("hold-expiry", move |outbox, worker| {
            let expiries = expiries.clone();
            async move { outbox.run_hold_expiry(&worker, expiries).await }
        });
        self.supervise("anonymization", |outbox, worker| async move {
            futures_util::future::join(outbox.run_anonymization(&worker), outbox.run_pending_erasures())
                .await;
        });
        self.supervise("order-notices", |outbox, worker| async move {
            outbox.run_notification_loop(&worker).await
        });
    }

    /// Runs a loop as a supervised worker until the outbox stops.
    fn supervise<F: Future<Output = ()> + Send>(
        &self,
        name: &'static str,
        start: impl Fn(Self, Worker) -> F + Send + Sync + 'static,
    ) {
        let outbox = self.clone();
        let worker = self.0.replica.register_worker(name).with_stop_token(self.stop_token());
        let supervised = async move { worker.run(|| start(outbox.clone(), worker.clone())).await };
        // These loops are canceled on stop, because each may be waiting for a ledger response that will never
        // come.
        self.0.work.load().tracker.spawn(self.stop_token().run_until_cancelled_owned(supervised));
    }

    /// Returns a gateway's embeddable payment form, if it has one.
    #[must_use]
    pub fn payment_form(&self, gateway: &str, amount: Money) -> Option<PaymentForm> {
        self.providers().gateways.get(gateway)?.form(&charges::to_gateway_money(amount))
    }

    /// Returns the number of running tasks.
    #[must_use]
    #[cfg(test)]
    pub(crate) fn running_tasks(&self) -> usize {
        self.0.under_way.load(Ordering::Relaxed)
    }

    /// Stops the outbox without waiting for external calls. The next leader repeats them with the same
    /// idempotency keys.
    pub async fn stop(&self) {
        let work = self.0.work.load_full();
        work.stopping.cancel();
        self.0.door.detach();
        work.tracker.close();
        work.tracker.wait().await;
    }

    pub(crate) fn stop_token(&self) -> CancellationToken {
        self.0.work.load().stopping.clone()
    }

    /// Starts every task once, in order.
    async fn dispatch(&self, DispatcherState { tasks, places, last }: &mut DispatcherState) {
        let stopping = self.stop_token();
        // A task that was received just before a crash is still in the table.
        tasks.request_rescan();
        loop {
            let next = tokio::select! {
                next = tasks.next() => next,
                () = stopping.cancelled() => return,
            };
            match next {
                task_channel::ChannelEvent::Task(number, task, asked) => {
                    if number > *last {
                        *last = number;
                        if self.spawn_task(places, number, (task, asked)).await.is_none() {
                            return;
                        }
                    }
                }
                task_channel::ChannelEvent::InTable => {
                    if self.spawn_stored_tasks(places, last).await.is_none() {
                        return;
                    }
                }
                task_channel::ChannelEvent::Closed => return,
            }
        }
    }

    /// Starts the stored tasks after `last` and advances `last`. Returns `None` when the outbox stops.
    async fn spawn_stored_tasks(&self, places: &Arc<Semaphore>, last: &mut u64) -> Option<()> {
        let mut pause = RetryBackoff::new();
        loop {
            let read = self
                .0
                .replica
                .snapshot()
                .and_then(|state| Ok(state.ledger()?.tasks(*last, TASK_BATCH_SIZE)?));
            let tasks = match self.0.worker.record_result(read) {
                Ok(tasks) => tasks,
                Err(error) => {
                    tracing::error!(%error, "failed to read the outbox's task table; will retry");
                    self.back_off(&mut pause).await?;
                    continue;
                }
            };
            let is_end = tasks.len() < TASK_BATCH_SIZE;
            for (number, task) in tasks {
                *last = number;
                self.spawn_task(places, number, (task, PriorAttempt::Perhaps)).await?;
            }
            if is_end {
                return Some(());
            }
        }
    }

    /// Starts a task, or queues it if it is a notification. Returns `None` when the outbox stops.
    async fn spawn_task(
        &self,
        places: &Arc<Semaphore>,
        number: u64,
        (task, asked): (OutboxTask, PriorAttempt),
    ) -> Option<()> {
        drop(self.0.worker.begin_work().await);
        if let Some(notification) = NotificationTask::from_task((number, &task)) {
            self.notify(notification);
            return Some(());
        }
        let is_refund = matches!(task, OutboxTask::Refund { .. });
        if is_refund && !self.0.work.load().refunds.take_or_queue(number) {
            return Some(());
        }
        let stopping = self.stop_token();
        let place = tokio::select! {
            place = Arc::clone(places).acquire_owned() => place.ok()?,
            () = stopping.cancelled() => return None,
        };
        let outbox = self.clone();
        self.0.work.load().tracker.spawn(async move {
            outbox.0.under_way.fetch_add(1, Ordering::Relaxed);
            let trace = outbox.trace_of(&task);
            let headers =
                trace.as_ref().and_then(|trace| TraceHeaders::new(trace.traceparent(), trace.request_id()));
            tokio::select! {
                () = trace::scope(
                    trace,
                    TraceHeaders::scope(headers, outbox.execute_catching_panics(number, &task, asked)),
                ) => {}
                () = stopping.cancelled() => {}
            }
            if is_refund && !stopping.is_cancelled() {
                stopping.run_until_cancelled(Box::pin(outbox.execute_queued_refunds())).await;
            }
            outbox.0.under_way.fetch_sub(1, Ordering::Relaxed);
            drop(place);
        });
        Some(())
    }

    /// Returns the context of the request that caused a charge or refund, if this node handled it.
    fn trace_of(&self, task: &OutboxTask) -> Option<TraceContext> {
        let traces = &self.0.replica.context().traces;
        match task {
            OutboxTask::Charge { order, purchase: Some(purchase), .. } => {
                traces.resolve(*order, purchase.secret)
            }
            OutboxTask::Charge { order, .. } | OutboxTask::Refund { order, .. } => traces.get(*order),
            OutboxTask::IndexOrder { .. }
            | OutboxTask::Announce { .. }
            | OutboxTask::AnnounceVenueChange { .. }
            | OutboxTask::NotifyReservations { .. }
            | OutboxTask::ForgetRecipient { .. }
            | OutboxTask::CancelOrders { .. }
            | OutboxTask::Notify { .. }
            | OutboxTask::Report { .. } => None,
        }
    }

    /// Executes a task, and retries it after a panic. The interrupted attempt may have reached the gateway,
    /// so the retry resumes the task as a new leader would.
    pub(crate) async fn execute_catching_panics(
        &self,
        number: u64,
        task: &OutboxTask,
        mut asked: PriorAttempt,
    ) {
        let mut pause = RetryBackoff::new();
        while self.0.worker.catch_panic(self.execute_task(number, task, asked)).await.is_err() {
            asked = PriorAttempt::Perhaps;
            self.back_off_in_task(&mut pause).await;
        }
    }

    /// Charges are by far the most frequent tasks. The others are boxed, so that they do not enlarge a charge's future.
    async fn execute_task(&self, number: u64, task: &OutboxTask, asked: PriorAttempt) {
        if matches!(task, OutboxTask::Refund { .. }) {
            self.0.replica.context().pacer.admit(Lane::Outbox, REFUND_COST).await;
        } else if matches!(task, OutboxTask::Announce { .. } | OutboxTask::AnnounceVenueChange { .. }) {
            self.0.replica.context().pacer.admit(Lane::Outbox, COMMAND_COST).await;
        }
        match *task {
            OutboxTask::Charge { order, total, ref choice, ref email, ref purchase } => {
                let key = self.0.metadata_key.get();
                let mut metadata = purchase
                    .as_deref()
                    .map(|purchase| gateway_metadata::encode_purchase(order, purchase, key))
                    .map(|text| gateway_metadata::add_tag(self.cluster_tag(), &text))
                    .unwrap_or_default();
                if purchase.as_ref().is_some_and(|purchase| purchase.replaces.is_some())
                    && let Some(history) = Box::pin(self.encoded_history(order, None)).await
                {
                    metadata = gateway_metadata::add_history(metadata, &history);
                }
                self.charge(&charges::ChargeTask { order, total, choice, email, metadata }, asked).await;
            }
            OutboxTask::Refund {
                order,
                refund,
                amount,
                ref gateway,
                ref intent,
                epoch,
                ref void_tickets,
                fees,
                ref connected,
            } => {
                let metadata = match (Box::pin(self.encoded_history(order, Some(refund))).await, void_tickets)
                {
                    (Some(history), _) => gateway_metadata::add_history(String::new(), &history),
                    (None, Some(tickets)) => gateway_metadata::encode_cancellations(tickets, fees),
                    (None, None) => String::new(),
                };
                let gateway = gateway.clone();
                let intent = intent.clone();
                let connected = connected.clone();
                let task = gateway_refunds::RefundTask {
                    order,
                    refund,
                    amount,
                    gateway,
                    connected,
                    intent,
                    epoch,
                    metadata,
                };
                Box::pin(self.refund(task, asked)).await;
            }
            OutboxTask::IndexOrder { account, order } => {
                Box::pin(self.index_order(number, account, order)).await
            }
            OutboxTask::ForgetRecipient { order, ref email, was_buyer } => {
                Box::pin(self.forget_recipient(number, order, email, was_buyer)).await;
            }
            OutboxTask::Announce { performance, from_ms, index } => {
                let notices = (OrderNotice::Moved { from_ms }, TicketNotice::Moved { from_ms });
                Box::pin(self.notify_ticket_holders(number, performance, notices, index)).await;
            }
            OutboxTask::AnnounceVenueChange { performance, change, index } => {
                let notices = (OrderNotice::VenueChanged(change), TicketNotice::VenueChanged(change));
                Box::pin(self.notify_ticket_holders(number, performance, notices, index)).await;
            }
            OutboxTask::CancelOrders { performance } => Box::pin(self.cancel_orders(performance)).await,
            OutboxTask::NotifyReservations { performance } => {
                Box::pin(self.notify_reservations(number, performance)).await;
            }
            // Queued by the dispatcher.
            OutboxTask::Notify { .. } | OutboxTask::Report { .. } => {}
        }
    }

    async fn cancel_orders(&self, performance: PerformanceId) {
        let command = Command::CancelOrders { performance, limit: CANCEL_BATCH_SIZE };
        loop {
            // The previous batch's refunds wait in the same lane, so cancellations cannot outrun them.
            self.0.replica.context().pacer.admit(Lane::Outbox, SLICE_COST).await;
            match self.submit_with_retry(command.clone()).await {
                Ok(Outcome::Treated { count }) if count < CANCEL_BATCH_SIZE => return,
                Ok(_more) => {}
                Err(refusal) => {
                    tracing::error!(%performance, %refusal, "the ledger rejected canceling the orders of a canceled performance");
                    return;
                }
            }
        }
    }

    /// Proposes a command without an idempotency key, retrying until there is a response. Use only for
    /// inherently idempotent commands.
    pub(crate) async fn submit_with_retry(&self, command: Command) -> Result<Outcome, Refusal> {
        let mut pause = RetryBackoff::new();
        loop {
            match self.0.replica.submit_ledger(Request { key: None, command: command.clone() }).await {
                Ok(answer) => {
                    self.0.worker.record_success();
                    return answer.result;
                }
                Err(failure @ (Failure::Broken(_) | Failure::Store(_))) => {
                    self.0.worker.record_error();
                    tracing::error!(%failure, "the outbox cannot write to the ledger; will retry");
                }
                Err(failure) => tracing::debug!(%failure, "an outbox command failed; will retry"),
            }
            self.back_off_in_task(&mut pause).await;
        }
    }

    /// Reports a payment, refund or dispute result to the ledger of the group that owns the venue. If the
    /// venue was taken over and only this group has the order, reports it to this group's ledger.
    pub(crate) async fn report_gateway_result(
        &self,
        order: OrderId,
        news: GatewayResult,
    ) -> Result<Outcome, Refusal> {
        let mut pause = RetryBackoff::new();
        loop {
            let command = match (ledger_for_order(&self.0.replica, order), &news) {
                (Ok(OwningLedger::Here(epoch)), _) => {
                    let act = MigrationAction::Late { order, news: news.clone() };
                    Command::Transfer(Box::new(MigrationStep { venue: order.partition(), epoch, act }))
                }
                (Ok(OwningLedger::Partition), GatewayResult::Payment(result)) => {
                    Command::SettlePayment { order, result: result.clone() }
                }
                (Ok(OwningLedger::Partition), GatewayResult::Refund { refund, result }) => {
                    Command::SettleRefund { order, refund: *refund, result: result.clone() }
                }
                (Ok(OwningLedger::Partition), GatewayResult::AtGateway { intent, name, amount, act }) => {
                    let intent = intent.clone();
                    let name = name.clone();
                    Command::NoteAtGateway { order, intent, name, amount: *amount, act: *act }
                }
                (Ok(OwningLedger::NotYet), _) => {
                    self.back_off_in_task(&mut pause).await;
                    continue;
                }
                (Err(failure), _) => {
                    self.0.worker.record_error();
                    tracing::error!(%order, %failure, "failed to determine which group owns an order; will retry");
                    self.back_off_in_task(&mut pause).await;
                    continue;
                }
            };
            return self.submit_with_retry(command).await;
        }
    }

    /// Backs off within a task. If the outbox stops, never returns, and the task is dropped.
    pub(crate) async fn back_off_in_task(&self, pause: &mut RetryBackoff) {
        if self.back_off(pause).await.is_none() {
            std::future::pending::<()>().await;
        }
    }

    /// Backs off. Returns `None` if the outbox stops.
    pub(crate) async fn back_off(&self, pause: &mut RetryBackoff) -> Option<()> {
        let stopping = self.stop_token();
        tokio::select! {
            () = tokio::time::sleep(pause.next_delay()) => Some(()),
            () = stopping.cancelled() => None,
        }
    }
}

/// Exponential backoff from 100 ms to 30 s, with jitter so that tasks that failed together do not retry
/// together.
pub(crate) struct RetryBackoff(pub(crate) Delays);

impl RetryBackoff {
    const INITIAL_DELAY: Duration = Duration::from_millis(100);
    pub(crate) const MAX_DELAY: Duration = Duration::from_secs(30);

    pub(crate) const fn new() -> Self {
        Self(Backoff::exponential(Self::INITIAL_DELAY, Self::MAX_DELAY).delays())
    }

    pub(crate) fn next_delay(&mut self) -> Duration {
        jitter(self.0.advance(), 0.25, marquee_state::keys::random_bytes())
    }
}
