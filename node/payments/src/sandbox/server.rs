//! Startup, background tasks and shutdown of the sandbox server.

use std::io;
use std::net::SocketAddr;
use std::sync::Arc;

use axum::serve::ListenerExt;
use jiff::Timestamp;
use marquee_outbound::{InvalidWebhookSecret, Secret};
use parking_lot::Mutex;
use tokio::net::TcpListener;
use tokio::sync::Notify;
use tokio::task::JoinSet;
use tokio::time::Instant;
use tokio_util::sync::{CancellationToken, DropGuard};

use super::deliveries::{self, WebhookSender};
use super::settings::RunConfig;
use super::state::SandboxState;
use super::{Delays, Faults, Limits, handlers};

/// Settings of a sandbox server.
#[derive(Debug)]
pub struct SandboxOptions {
    /// The API key that callers must present.
    pub api_key: Secret,
    /// The webhook endpoint. With `None`, callers must poll.
    pub webhooks: Option<WebhookTarget>,
    /// The base URL for browsers. Defaults to the listening address.
    pub public_url: Option<String>,
    /// The delays of the test cards.
    pub delays: Delays,
    /// The storage and delivery limits.
    pub limits: Limits,
    /// The faults to inject from the start.
    pub faults: Faults,
}

/// The endpoint that receives the sandbox's webhooks.
#[derive(Clone, Debug)]
pub struct WebhookTarget {
    /// The URL to which events are posted.
    pub url: String,
    /// The signing secret: `whsec_` followed by base64.
    pub secret: Secret,
}

impl SandboxOptions {
    /// Returns the default options, with no faults and no webhooks.
    pub fn new(api_key: Secret) -> Self {
        Self {
            api_key,
            webhooks: None,
            public_url: None,
            delays: Delays::default(),
            limits: Limits::default(),
            faults: Faults::default(),
        }
    }
}

/// The reason a sandbox failed to start.
#[derive(Debug, thiserror::Error)]
pub enum StartError {
    /// The listener's local address could not be read.
    #[error("failed to read the address of the sandbox's listener")]
    Listener(#[source] io::Error),
    /// The system's random number generator failed.
    #[error("failed to generate random ids for the sandbox")]
    Randomness(#[source] getrandom::Error),
    /// The webhook URL is invalid.
    #[error("invalid webhook URL {0:?}")]
    WebhookUrl(String),
    /// The webhook secret is invalid.
    #[error(transparent)]
    WebhookSecret(#[from] InvalidWebhookSecret),
}

/// A running sandbox. Dropping it stops it; [`stop`](Self::stop) also waits for the calls in flight.
pub struct Server {
    address: SocketAddr,
    stopping: DropGuard,
    tasks: JoinSet<()>,
}

impl Server {
    /// Serves on `listener` until stopped. Must be called within a Tokio runtime.
    pub fn start(listener: TcpListener, options: SandboxOptions) -> Result<Self, StartError> {
        let address = listener.local_addr().map_err(StartError::Listener)?;
        let stopping = CancellationToken::new();
        let sender =
            options.webhooks.as_ref().map(|to| WebhookSender::new(to, options.limits)).transpose()?;
        let public_url = options.public_url.unwrap_or_else(|| format!("http://{address}"));
        let setup = RunConfig {
            run: format!("{:08x}", getrandom::u32().map_err(StartError::Randomness)?),
            pages: format!("{}/pay", public_url.trim_end_matches('/')),
            page_key: random_key()?,
            delays: options.delays,
            limits: options.limits,
            webhooks: sender.is_some(),
        };
        let shared = Arc::new(ServerState {
            book: Mutex::new(SandboxState::new(setup)),
            faults: Mutex::new(options.faults),
            authorization: Secret::new(format!("Bearer {}", options.api_key.expose())),
            clock: Clock::start(),
            due_changed: Notify::new(),
            deliverable: Notify::new(),
            stopping: stopping.clone(),
        });

        let mut tasks = JoinSet::new();
        tasks.spawn(serve(listener, Arc::clone(&shared)));
        tasks.spawn(run_timers(Arc::clone(&shared)));
        if let Some(sender) = sender {
            tasks.spawn(deliveries::run(shared, sender));
        }
        Ok(Self { address, stopping: stopping.drop_guard(), tasks })
    }

    /// Returns the listening address.
    pub fn address(&self) -> SocketAddr {
        self.address
    }

    /// Returns the base URL for a [`Client`](super::Client) on this machine.
    pub fn base_url(&self) -> String {
        format!("http://{}", self.address)
    }

    /// Stops accepting connections, finishes the calls in flight and drops pending webhook deliveries.
    pub async fn stop(mut self) {
        drop(self.stopping);
        while self.tasks.join_next().await.is_some() {}
    }
}

/// The state shared by the handlers and background tasks.
pub(super) struct ServerState {
    book: Mutex<SandboxState>,
    pub(super) faults: Mutex<Faults>,
    /// The expected `Authorization` header.
    pub(super) authorization: Secret,
    clock: Clock,
    /// Notified when the next timer's due time changes.
    due_changed: Notify,
    /// Notified when events are waiting for delivery.
    pub(super) deliverable: Notify,
    pub(super) stopping: CancellationToken,
}

impl ServerState {
    /// Runs `work` on the state with the current time, then wakes the background tasks that have work to do.
    pub(super) fn with_state<R>(&self, work: impl FnOnce(&mut SandboxState, i64) -> R) -> R {
        let now_ms = self.clock.now_ms();
        let mut book = self.book.lock();
        let due_before = book.next_due_ms();
        let result = work(&mut book, now_ms);
        let due_changed = book.next_due_ms() != due_before;
        let deliverable = book.has_undelivered();
        drop(book);
        if due_changed {
            self.due_changed.notify_one();
        }
        if deliverable {
            self.deliverable.notify_one();
        }
        result
    }
}

/// A monotonic wall clock. It reads the system time once and then advances with Tokio's clock, which tests
/// can pause.
struct Clock {
    started_ms: i64,
    started: Instant,
}

impl Clock {
    fn start() -> Self {
        Self { started_ms: Timestamp::now().as_millisecond(), started: Instant::now() }
    }

    fn now_ms(&self) -> i64 {
        let elapsed_ms = i64::try_from(self.started.elapsed().as_millis()).unwrap_or(i64::MAX);
        self.started_ms.saturating_add(elapsed_ms)
    }

    /// Returns the instant at which [`now_ms`](Self::now_ms) reaches `at_ms`.
    fn instant_at(&self, at_ms: i64) -> Instant {
        self.started + std::time::Duration::from_millis(at_ms.abs_diff(self.started_ms))
    }
}

async fn serve(listener: TcpListener, shared: Arc<ServerState>) {
    let stopping = shared.stopping.clone();
    let listener = listener.tap_io(|connection| {
        // Failing to set `TCP_NODELAY` only affects latency, so keep the connection.
        let _ = connection.set_nodelay(true);
    });
    let server = axum::serve(listener, handlers::router(shared));
    if let Err(error) = server.with_graceful_shutdown(stopping.cancelled_owned()).await {
        tracing::error!(%error, "the sandbox gateway's server stopped unexpectedly");
    }
}

/// Runs all timers, sleeping until the next one is due.
async fn run_timers(shared: Arc<ServerState>) {
    loop {
        let due = shared.book.lock().next_due_ms().map(|due_ms| shared.clock.instant_at(due_ms));
        let wait = async {
            match due {
                Some(due) => tokio::time::sleep_until(due).await,
                None => std::future::pending().await,
            }
        };
        tokio::select! {
            () = shared.stopping.cancelled() => return,
            () = shared.due_changed.notified() => {}
            () = wait => shared.with_state(|book, now_ms| book.fire_due_timers(now_ms)),
        }
    }
}

fn random_key() -> Result<[u8; 32], StartError> {
    let mut key = [0; 32];
    getrandom::fill(&mut key).map_err(StartError::Randomness)?;
    Ok(key)
}
