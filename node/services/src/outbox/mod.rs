//! The transactional outbox, which performs the external side effects of the ledger's decisions.
//!
//! The ledger stores a [`Task`], such as charging an order or paying a refund, in the same commit as the
//! decision. The leader executes each task at least once, with an idempotency key derived from the order. It
//! reports the result to the ledger as a command, which removes the task. No lock, transaction or log entry
//! ever waits for an external service.
//!
//! Only a group's leader runs the outbox. It [starts](Outbox::begin) when the node becomes leader and
//! [stops](Outbox::rest) when the node loses leadership.
//!
//! A task arrives through the [`Door`] channel right after its commit. At startup, and whenever the channel
//! overflows, tasks are read from the task table instead, so none is lost and they need not all fit in
//! memory. Task numbers increase, so each task is started once per run of the outbox.
//!
//! | module | responsibility |
//! |---|---|
//! | `charges` | charges an order, polls the payment, and cancels it when the hold expires |
//! | `turns` | extends holds while the gateway is rate limiting |
//! | `refunds` | pays refunds |
//! | `webhooks` | handles the gateway's webhooks |
//! | `at_gateway` | records refunds and disputes that originate at the gateway |
//! | `calls` | logs gateway responses for troubleshooting |
//! | `disputes` | e-mails organizers about disputes |
//! | `reconciling`, `paid` | reconcile the gateway's events with the ledger, and paid orders with the gateway |
//! | `expiry` | expires holds |
//! | `notices` | queues e-mails to customers |
//! | `programs` | queues webhooks to organizers' endpoints |
//! | `people` | indexes an account's orders and anonymizes those of deleted accounts |

mod asking;
mod at_gateway;
mod calls;
mod charges;
mod disputes;
mod door;
mod expiry;
mod notices;
mod paid;
mod people;
mod programs;
mod reconciling;
mod refunds;
#[cfg(test)]
mod tests;
mod turns;
mod webhooks;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::time::Duration;

use arc_swap::ArcSwap;
use asking::Asking;
pub use door::Door;
use marquee_cluster::migration::reconciling::{Books, books_of};
use marquee_cluster::replica::{Failure, Replica};
use marquee_cluster::workers::Worker;
use marquee_ledger::change::Task;
use marquee_ledger::migration::{Act, News, Step};
use marquee_ledger::{Command, Money, OrderId, Outcome, PerformanceId, Refusal, Request};
use marquee_payments::{DomainStatus, GatewayError, PaymentForm, PaymentGateway};
use marquee_retry::{Backoff, Delays, jitter};
use moka::sync::Cache;
use notices::Noticed;
pub use reconciling::{Compared, Difference, Told};
use tokio::sync::{Notify, Semaphore, mpsc};
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;
pub use webhooks::WebhookRefused;

/// The maximum number of concurrent tasks; the rest wait in the table. Most are payments waiting for their
/// customer, at a few hundred bytes each.
const UNDER_WAY_MAX: usize = 100_000;
/// The batch size for reading the task table.
const TASKS_READ: usize = 1_000;
/// The number of orders of a canceled performance that one command cancels.
const CANCELLED_AT_ONCE: u32 = 200;
/// The number of settled payments cached, so that a redundant webhook causes no ledger command.
const SETTLED_REMEMBERED: u64 = 200_000;
const TASKS_WORKER: &str = "outbox-tasks";

/// The configured payment gateways, by name.
pub type Gateways = BTreeMap<String, Arc<dyn PaymentGateway>>;

/// Executes the ledger's tasks. Cheap to clone.
#[derive(Clone)]
pub struct Outbox(Arc<Inner>);

struct Inner {
    replica: Replica,
    /// Reports the health of the dispatcher and of the tasks that it starts.
    worker: Worker,
    gateways: Gateways,
    /// A cache of orders whose payment was captured or declined.
    settled: Cache<OrderId, End>,
    under_way: AtomicUsize,
    /// The orders with a gateway call in flight.
    asking: Asking,
    deletions: Notify,
    notices: mpsc::Sender<Noticed>,
    /// Whether the task table has notification tasks that are not queued in memory.
    notices_left: AtomicBool,
    /// Whether dispute e-mails to organizers are enabled.
    writes: AtomicBool,
    noticed: tokio::sync::Mutex<mpsc::Receiver<Noticed>>,
    door: Arc<Door>,
    /// The current or most recent run.
    work: ArcSwap<Work>,
}

/// The tasks and stop signal of one run, from `begin` to `rest`.
#[derive(Default)]
struct Work {
    tracker: TaskTracker,
    stopping: CancellationToken,
}

/// The dispatcher's progress. It survives a restart of the dispatcher, so that no task runs twice at the same
/// time.
struct Dispatch {
    tasks: door::Tasks,
    places: Arc<Semaphore>,
    /// The number of the last task that was started.
    last: u64,
}

/// The final result of a payment.
#[derive(Clone, Copy, PartialEq, Eq)]
enum End {
    /// The money was captured.
    Captured,
    /// The payment was declined. A later capture must still be reported.
    Declined,
}

/// Whether a task may already have been started.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Asked {
    /// The task is new: it was committed while this outbox was running.
    NotYet,
    /// The task may have been started: it was read from the table or moved here with its venue. A previous
    /// leader may have been executing it, and may have captured money without recording it.
    Perhaps,
}

impl Outbox {
    /// Creates a stopped outbox.
    #[must_use]
    pub fn new(replica: Replica, gateways: Gateways, door: Arc<Door>) -> Self {
        let (notices, noticed) = mpsc::channel(notices::WAITING_MAX);
        Self(Arc::new(Inner {
            worker: replica.worker(TASKS_WORKER),
            replica,
            gateways,
            settled: Cache::new(SETTLED_REMEMBERED),
            under_way: AtomicUsize::new(0),
            asking: Asking::default(),
            deletions: Notify::new(),
            notices,
            notices_left: AtomicBool::new(false),
            writes: AtomicBool::new(false),
            noticed: noticed.into(),
            door,
            work: ArcSwap::default(),
        }))
    }

    /// Starts executing tasks, beginning with those in the table. The outbox must be stopped.
    pub fn begin(&self) {
        let work = Arc::new(Work::default());
        self.0.work.store(Arc::clone(&work));
        let (tasks, expiries) = self.0.door.attach().split();
        let places = Arc::new(Semaphore::new(UNDER_WAY_MAX));
        let dispatch = Arc::new(tokio::sync::Mutex::new(Dispatch { tasks, places, last: 0 }));
        self.supervise(TASKS_WORKER, move |outbox, _worker| {
            let dispatch = Arc::clone(&dispatch);
            async move { outbox.dispatch(&mut *dispatch.lock().await).await }
        });
        self.supervise("hold-expiry", move |outbox, worker| {
            let expiries = expiries.clone();
            async move { outbox.expire(&worker, expiries).await }
        });
        self.supervise("anonymization", |outbox, worker| async move { outbox.anonymise(&worker).await });
        self.supervise("order-notices", |outbox, worker| async move { outbox.bring_notices(&worker).await });
    }

    /// Runs a loop as a supervised worker until the outbox stops.
    fn supervise<F: Future<Output = ()> + Send>(
        &self,
        name: &'static str,
        start: impl Fn(Self, Worker) -> F + Send + Sync + 'static,
    ) {
        let (outbox, worker) = (self.clone(), self.0.replica.worker(name).until(self.stopping()));
        let supervised = async move { worker.run(|| start(outbox.clone(), worker.clone())).await };
        // These loops are canceled on stop, because each may be waiting for a ledger response that will never
        // come.
        self.0.work.load().tracker.spawn(self.stopping().run_until_cancelled_owned(supervised));
    }

    /// Registers a domain with a gateway, so that payment wallets are offered on it.
    ///
    /// # Errors
    /// If the gateway is not configured, rejects the request or does not respond.
    pub async fn register_domain(&self, gateway: &str, domain: String) -> Result<DomainStatus, GatewayError> {
        match self.0.gateways.get(gateway) {
            Some(known) => known.register_domain(domain).await,
            None => Err(GatewayError::Refused {
                code: "gateway_unknown".to_owned(),
                message: format!("the gateway {gateway} is not configured"),
            }),
        }
    }

    /// Returns a gateway's embeddable payment form, if it has one.
    #[must_use]
    pub fn form(&self, gateway: &str, amount: Money) -> Option<PaymentForm> {
        self.0.gateways.get(gateway)?.form(&charges::money_of(amount))
    }

    /// Returns the number of running tasks.
    #[must_use]
    pub fn under_way(&self) -> usize {
        self.0.under_way.load(Ordering::Relaxed)
    }

    /// Stops the outbox without waiting for external calls. The next leader repeats them with the same
    /// idempotency keys.
    pub async fn rest(&self) {
        let work = self.0.work.load_full();
        work.stopping.cancel();
        self.0.door.detach();
        work.tracker.close();
        work.tracker.wait().await;
    }

    fn stopping(&self) -> CancellationToken {
        self.0.work.load().stopping.clone()
    }

    /// Starts every task once, in order.
    async fn dispatch(&self, Dispatch { tasks, places, last }: &mut Dispatch) {
        let stopping = self.stopping();
        // A task that was received just before a crash is still in the table.
        tasks.rescan();
        loop {
            let next = tokio::select! {
                next = tasks.next() => next,
                () = stopping.cancelled() => return,
            };
            match next {
                door::Next::Task(number, task, asked) => {
                    if number > *last {
                        *last = number;
                        if self.start(places, number, (task, asked)).await.is_none() {
                            return;
                        }
                    }
                }
                door::Next::InTable => {
                    if self.begin_from_table(places, last).await.is_none() {
                        return;
                    }
                }
                door::Next::Closed => return,
            }
        }
    }

    /// Starts the stored tasks after `last` and advances `last`. Returns `None` when the outbox stops.
    async fn begin_from_table(&self, places: &Arc<Semaphore>, last: &mut u64) -> Option<()> {
        let mut pause = Pause::new();
        loop {
            let read =
                self.0.replica.snapshot().and_then(|state| Ok(state.ledger()?.tasks(*last, TASKS_READ)?));
            let tasks = match self.0.worker.record(read) {
                Ok(tasks) => tasks,
                Err(error) => {
                    tracing::error!(%error, "failed to read the outbox's task table; will retry");
                    self.pause(&mut pause).await?;
                    continue;
                }
            };
            let is_end = tasks.len() < TASKS_READ;
            for (number, task) in tasks {
                *last = number;
                self.start(places, number, (task, Asked::Perhaps)).await?;
            }
            if is_end {
                return Some(());
            }
        }
    }

    async fn start(&self, places: &Arc<Semaphore>, number: u64, task: (Task, Asked)) -> Option<()> {
        let stopping = self.stopping();
        let place = tokio::select! {
            place = Arc::clone(places).acquire_owned() => place.ok()?,
            () = stopping.cancelled() => return None,
        };
        drop(self.0.worker.admit().await);
        let outbox = self.clone();
        self.0.work.load().tracker.spawn(async move {
            outbox.0.under_way.fetch_add(1, Ordering::Relaxed);
            tokio::select! {
                () = outbox.carry_out_isolated(number, task) => {}
                () = stopping.cancelled() => {}
            }
            outbox.0.under_way.fetch_sub(1, Ordering::Relaxed);
            drop(place);
        });
        Some(())
    }

    /// Executes a task, and retries it after a panic. The interrupted attempt may have reached the gateway,
    /// so the retry resumes the task as a new leader would.
    async fn carry_out_isolated(&self, number: u64, (task, mut asked): (Task, Asked)) {
        let mut pause = Pause::new();
        while self.0.worker.isolate(self.carry_out(number, (task.clone(), asked))).await.is_err() {
            asked = Asked::Perhaps;
            self.pause_in_task(&mut pause).await;
        }
    }

    async fn carry_out(&self, number: u64, (task, asked): (Task, Asked)) {
        if let Some(noticed) = Noticed::of((number, &task)) {
            return self.notify(noticed);
        }
        match task {
            Task::Charge { order, total, choice, email } => {
                self.charge(charges::Charge { order, total, choice, email }, asked).await;
            }
            Task::Refund { order, refund, amount, gateway, intent } => {
                self.refund(refunds::Payback { order, refund, amount, gateway, intent }, asked).await;
            }
            Task::IndexOrder { account, order } => self.index_order(number, account, order).await,
            Task::Announce { performance, from_ms, index } => {
                self.announce(number, performance, from_ms, index).await;
            }
            Task::CancelOrders { performance } => self.cancel_orders(performance).await,
            // Queued above.
            Task::Notify { .. } | Task::Report { .. } => {}
        }
    }

    async fn cancel_orders(&self, performance: PerformanceId) {
        let command = Command::CancelOrders { performance, limit: CANCELLED_AT_ONCE };
        loop {
            match self.tell(command.clone()).await {
                Ok(Outcome::Treated { count }) if count < CANCELLED_AT_ONCE => return,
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
    async fn tell(&self, command: Command) -> Result<Outcome, Refusal> {
        let mut pause = Pause::new();
        loop {
            match self.0.replica.ledger(Request { key: None, command: command.clone() }).await {
                Ok(answer) => {
                    self.0.worker.succeeded();
                    return answer.result;
                }
                Err(failure @ (Failure::Broken(_) | Failure::Store(_))) => {
                    self.0.worker.failed();
                    tracing::error!(%failure, "the outbox cannot write to the ledger; will retry");
                }
                Err(failure) => tracing::debug!(%failure, "an outbox command failed; will retry"),
            }
            self.pause_in_task(&mut pause).await;
        }
    }

    /// Reports a payment, refund or dispute result to the ledger of the group that owns the venue. If the
    /// venue was taken over and only this group has the order, reports it to this group's ledger.
    async fn tell_of(&self, order: OrderId, news: News) -> Result<Outcome, Refusal> {
        let mut pause = Pause::new();
        loop {
            let command = match (books_of(&self.0.replica, order), &news) {
                (Ok(Books::Here(epoch)), _) => {
                    let act = Act::Late { order, news: news.clone() };
                    Command::Transfer(Box::new(Step { venue: order.partition(), epoch, act }))
                }
                (Ok(Books::Partition), News::Payment(result)) => {
                    Command::SettlePayment { order, result: result.clone() }
                }
                (Ok(Books::Partition), News::Refund { refund, result }) => {
                    Command::SettleRefund { order, refund: *refund, result: result.clone() }
                }
                (Ok(Books::Partition), News::AtGateway { intent, name, amount, act }) => {
                    let (intent, name) = (intent.clone(), name.clone());
                    Command::NoteAtGateway { order, intent, name, amount: *amount, act: *act }
                }
                (Ok(Books::NotYet), _) => {
                    self.pause_in_task(&mut pause).await;
                    continue;
                }
                (Err(failure), _) => {
                    self.0.worker.failed();
                    tracing::error!(%order, %failure, "failed to determine which group owns an order; will retry");
                    self.pause_in_task(&mut pause).await;
                    continue;
                }
            };
            return self.tell(command).await;
        }
    }

    /// Backs off within a task. If the outbox stops, never returns, and the task is dropped.
    async fn pause_in_task(&self, pause: &mut Pause) {
        if self.pause(pause).await.is_none() {
            std::future::pending::<()>().await;
        }
    }

    /// Backs off. Returns `None` if the outbox stops.
    async fn pause(&self, pause: &mut Pause) -> Option<()> {
        let stopping = self.stopping();
        tokio::select! {
            () = tokio::time::sleep(pause.next()) => Some(()),
            () = stopping.cancelled() => None,
        }
    }
}

/// Exponential backoff from 100 ms to 30 s, with jitter so that tasks that failed together do not retry
/// together.
struct Pause(Delays);

impl Pause {
    const FIRST: Duration = Duration::from_millis(100);
    const LONGEST: Duration = Duration::from_secs(30);

    const fn new() -> Self {
        Self(Backoff::exponential(Self::FIRST, Self::LONGEST).delays())
    }

    fn next(&mut self) -> Duration {
        jitter(self.0.advance(), 0.25, marquee_state::keys::random())
    }
}
