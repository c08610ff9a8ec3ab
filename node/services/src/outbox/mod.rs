//! The outbox: what the ledger decided must happen outside of it, carried out.
//!
//! The ledger writes a [`Task`] in the same commit as the decision (ask for this order's money, pay that refund back).
//! The home carries tasks out, at least once and each under the order's own key at the gateway, and reports the result
//! to the ledger as a command, which takes the task off. Nothing waits for the outside under a lock, in a transaction or
//! in the log.
//!
//! Only the home of a group works: an outbox [begins](Outbox::begin) when its node becomes home, and [rests](Outbox::rest)
//! when it is not home any more.
//!
//! A task comes through the [`Door`] right after its commit. Behind it stands the table: at the start, and whenever the
//! door was too narrow, tasks are read from there, so none is lost and none must fit into memory. Numbers ascend, so a
//! task is begun once each time that the outbox begins.
//!
//! | module | task |
//! |---|---|
//! | `charges` | an order's payment: asked for, polled, called off when its time is over |
//! | `turns` | its places, kept while the gateway takes no more calls |
//! | `refunds` | money that goes back |
//! | `webhooks` | what a gateway tells by itself |
//! | `at_gateway` | refunds and disputes that nobody here asked for |
//! | `calls` | what gateways say, written down for people to look at |
//! | `disputes` | organizers who hear of them |
//! | `reconciling`, `paid` | what a gateway tells once more, against the books; and the books against it |
//! | `expiry` | holds whose time is over |
//! | `notices` | what people are to be written |
//! | `programs` | what organizers' own programs are to hear |
//! | `people` | an account's orders; the names on a deleted account's |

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

/// How many tasks are under way at the same time; the others wait in the table. Most of them are payments that wait for
/// their customer, some hundred bytes each.
const UNDER_WAY_MAX: usize = 100_000;
/// How many tasks are read from the table at a time.
const TASKS_READ: usize = 1_000;
/// How many orders of a performance that was called off are cancelled by one command.
const CANCELLED_AT_ONCE: u32 = 200;
/// How many settled payments are remembered, so that a webhook that tells nothing new costs no command.
const SETTLED_REMEMBERED: u64 = 200_000;
const TASKS_WORKER: &str = "outbox-tasks";

/// The gateways by name.
pub type Gateways = BTreeMap<String, Arc<dyn PaymentGateway>>;

/// Carries out what the ledger decided. Cheap to clone.
#[derive(Clone)]
pub struct Outbox(Arc<Inner>);

struct Inner {
    replica: Replica,
    /// Reports the health of the dispatcher and of the tasks that it starts.
    worker: Worker,
    gateways: Gateways,
    /// Orders whose payment was captured or declined, as far as this process remembers.
    settled: Cache<OrderId, End>,
    under_way: AtomicUsize,
    /// Orders whose payment a gateway is being asked for just now.
    asking: Asking,
    deletions: Notify,
    notices: mpsc::Sender<Noticed>,
    /// Whether notices are in the table that nobody brings just now.
    notices_left: AtomicBool,
    /// Whether organizers are written to.
    writes: AtomicBool,
    noticed: tokio::sync::Mutex<mpsc::Receiver<Noticed>>,
    door: Arc<Door>,
    /// Of the work that was begun last.
    work: ArcSwap<Work>,
}

/// What an outbox does from its beginning to its rest.
#[derive(Default)]
struct Work {
    tracker: TaskTracker,
    stopping: CancellationToken,
}

/// The dispatcher's progress. It survives a restart of the dispatcher, so that no task runs twice at the same time.
struct Dispatch {
    tasks: door::Tasks,
    places: Arc<Semaphore>,
    /// The number of the last task that was started.
    last: u64,
}

/// How a payment ended.
#[derive(Clone, Copy, PartialEq, Eq)]
enum End {
    /// The money is here.
    Captured,
    /// It will not come, as far as could be seen: if it comes all the same, that is news.
    Declined,
}

/// Whether somebody may have begun a task before.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Asked {
    /// It was committed while this outbox worked.
    NotYet,
    /// It was in the table, or came with its venue: an earlier home may have been in the middle of it, and may have been given
    /// money that nobody has written down.
    Perhaps,
}

impl Outbox {
    /// An outbox that rests.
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

    /// Begins to carry tasks out, those that are in the table first. It must be resting.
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

    /// Runs a loop as a supervised worker until the outbox rests.
    fn supervise<F: Future<Output = ()> + Send>(
        &self,
        name: &'static str,
        start: impl Fn(Self, Worker) -> F + Send + Sync + 'static,
    ) {
        let (outbox, worker) = (self.clone(), self.0.replica.worker(name).until(self.stopping()));
        let supervised = async move { worker.run(|| start(outbox.clone(), worker.clone())).await };
        // Each may be in the middle of telling the ledger something, which nobody hears any more: none waits for that.
        self.0.work.load().tracker.spawn(self.stopping().run_until_cancelled_owned(supervised));
    }

    /// Makes a domain known to a gateway, so that wallets are offered there.
    ///
    /// # Errors
    /// When the gateway refuses or does not answer.
    pub async fn register_domain(&self, gateway: &str, domain: String) -> Result<DomainStatus, GatewayError> {
        match self.0.gateways.get(gateway) {
            Some(known) => known.register_domain(domain).await,
            None => Err(GatewayError::Refused {
                code: "gateway_unknown".to_owned(),
                message: format!("the gateway {gateway} is not configured"),
            }),
        }
    }

    /// A gateway's form for the means of payment, if it has one that a page can show.
    #[must_use]
    pub fn form(&self, gateway: &str, amount: Money) -> Option<PaymentForm> {
        self.0.gateways.get(gateway)?.form(&charges::money_of(amount))
    }

    /// How many tasks are under way.
    #[must_use]
    pub fn under_way(&self) -> usize {
        self.0.under_way.load(Ordering::Relaxed)
    }

    /// Ends without waiting for what is under way outside: it is done again, with the same keys, by whoever begins next.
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

    /// Begins every task once, in order.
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
                    tracing::error!(%error, "the outbox cannot be read");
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

    /// Retries a task after a panic. The interrupted attempt may have reached the gateway, so the retry resumes the task as a new
    /// leader would.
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
            // Lined up above.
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
                    tracing::error!(%performance, %refusal, "orders of a cancelled performance remain");
                    return;
                }
            }
        }
    }

    /// Proposes a command without a key until it is answered. Only for commands that are idempotent by nature.
    async fn tell(&self, command: Command) -> Result<Outcome, Refusal> {
        let mut pause = Pause::new();
        loop {
            match self.0.replica.ledger(Request { key: None, command: command.clone() }).await {
                Ok(answer) => return answer.result,
                Err(failure @ (Failure::Broken(_) | Failure::Store(_))) => {
                    tracing::error!(%failure, "the outbox cannot report");
                }
                Err(failure) => tracing::debug!(%failure, "the outbox reports again"),
            }
            self.pause_in_task(&mut pause).await;
        }
    }

    /// Tells what became of an order's money: the ledger of the venue's owner; or this one, if the venue was taken over and the order
    /// is one that only this group knows of.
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
                    tracing::error!(%order, %failure, "it is not known whose an order is");
                    self.pause_in_task(&mut pause).await;
                    continue;
                }
            };
            return self.tell(command).await;
        }
    }

    /// Waits within a task, which is dropped with the next poll when the node stops.
    async fn pause_in_task(&self, pause: &mut Pause) {
        if self.pause(pause).await.is_none() {
            std::future::pending::<()>().await;
        }
    }

    /// Waits; none when the node stops.
    async fn pause(&self, pause: &mut Pause) -> Option<()> {
        let stopping = self.stopping();
        tokio::select! {
            () = tokio::time::sleep(pause.next()) => Some(()),
            () = stopping.cancelled() => None,
        }
    }
}

/// Pauses that double from a tenth of a second to half a minute, each shortened at random so that what failed together
/// is not repeated together.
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
