//! Buyers that retry with the same idempotency key, switching nodes if necessary, until they get a definite
//! response.

use std::net::SocketAddr;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

use tokio::task::JoinSet;
use tokio_util::sync::CancellationToken;

use crate::fleet::buyer;
use crate::load::connection::Connection;
use crate::load::customer::{AcquiredSeats, has_valid_tickets};
use crate::load::request::Request;
use crate::load::responses::{HoldResponse, Order, problem_code};

/// Pause between two purchases.
const THINK_TIME: Duration = Duration::from_millis(20);
/// Delay before a retry.
const RETRY_DELAY: Duration = Duration::from_millis(5);
/// Response timeout, after which a buyer tries another node.
pub(super) const RESPONSE_TIMEOUT: Duration = Duration::from_secs(15);

/// A completed purchase and its timing.
#[derive(Debug)]
pub(crate) struct CompletedPurchase {
    /// The order and its seats.
    pub possession: AcquiredSeats,
    /// When the hold was requested.
    pub asked_at: Instant,
    /// When the hold was granted.
    pub held_at: Instant,
    /// When the order was booked and paid.
    pub booked_at: Instant,
}

/// The record of all buyers' results.
#[derive(Debug, Default)]
pub(crate) struct PurchaseLog {
    /// Purchases in order of acknowledgment.
    pub bought: Vec<CompletedPurchase>,
    /// Status and code of each definite rejection. There should be none.
    pub refused: Vec<String>,
    /// Number of retries after a lost, late or inconclusive response.
    pub asked_again: u64,
}

/// A set of running buyers.
#[derive(Debug)]
pub(crate) struct Buyers {
    book: Arc<Mutex<PurchaseLog>>,
    tasks: JoinSet<()>,
    stop: CancellationToken,
}

impl Buyers {
    /// Starts `each` buyers at each node. They buy single seats for one performance. `run` makes their
    /// idempotency keys unique.
    #[must_use]
    pub(crate) fn start(nodes: &[SocketAddr], each: usize, performance: &str, run: &str) -> Self {
        let book = Arc::<Mutex<PurchaseLog>>::default();
        let stop = CancellationToken::new();
        let mut tasks = JoinSet::new();
        for buyer in 0..nodes.len() * each {
            let buyer = Buyer {
                nodes: nodes.to_vec(),
                at: buyer % nodes.len(),
                connection: None,
                performance: performance.to_owned(),
                name: format!("{run}-{buyer}"),
                book: Arc::clone(&book),
            };
            tasks.spawn(buyer.run(stop.clone()));
        }
        Self { book, tasks, stop }
    }

    /// Returns the number of completed purchases.
    #[must_use]
    pub(crate) fn purchase_count(&self) -> usize {
        lock(&self.book).bought.len()
    }

    /// Returns whether a purchase that started after `instant` has completed.
    #[must_use]
    pub(crate) fn has_bought_since(&self, instant: Instant) -> bool {
        lock(&self.book).bought.iter().rev().any(|bought| bought.asked_at > instant)
    }

    /// Returns the first definite rejection. A rejected buyer stops.
    pub(super) fn first_rejection(&self) -> Option<String> {
        lock(&self.book).refused.first().cloned()
    }

    /// Lets every buyer finish its current purchase and returns the results.
    pub(crate) async fn stop(mut self) -> PurchaseLog {
        self.stop.cancel();
        while self.tasks.join_next().await.is_some() {}
        std::mem::take(&mut *lock(&self.book))
    }
}

fn lock(book: &Mutex<PurchaseLog>) -> std::sync::MutexGuard<'_, PurchaseLog> {
    book.lock().unwrap_or_else(PoisonError::into_inner)
}

struct Buyer {
    nodes: Vec<SocketAddr>,
    at: usize,
    connection: Option<Connection>,
    performance: String,
    name: String,
    book: Arc<Mutex<PurchaseLog>>,
}

impl Buyer {
    async fn run(mut self, stop: CancellationToken) {
        for nth in 0_u64.. {
            if stop.is_cancelled() {
                return;
            }
            match self.purchase(nth).await {
                Ok(bought) => lock(&self.book).bought.push(bought),
                Err(code) => {
                    lock(&self.book).refused.push(code);
                    return;
                }
            }
            tokio::time::sleep(THINK_TIME).await;
        }
    }

    async fn purchase(&mut self, nth: u64) -> Result<CompletedPurchase, String> {
        let asked_at = Instant::now();
        let path = format!("/v1/performances/{}/holds", self.performance);
        let key = format!("{}-{nth}-hold", self.name);
        let request = Request {
            method: "POST",
            path: &path,
            key: Some(&key),
            body: b"{\"best_available\":{\"quantity\":1}}",
            ..Request::default()
        };
        let held = self.send_with_retries(&request, 201).await?;
        let held_at = Instant::now();
        let held: HoldResponse<'_> = serde_json::from_slice(&held).map_err(|error| error.to_string())?;
        let seats = held.seats.iter().map(|seat| seat.id.to_owned()).collect();

        let key = format!("{}-{nth}-order", self.name);
        let body = format!(
            "{{\"hold_id\":\"{}\",\"payment\":{{\"method\":\"card_ok\"}},\"email\":\"{}-{nth}@example.org\"}}",
            held.id, self.name
        );
        let request = Request {
            method: "POST",
            path: "/v1/bookings",
            key: Some(&key),
            header: Some(("x-hold-token", held.token)),
            body: body.as_bytes(),
            ..Request::default()
        };
        let ordered = self.send_with_retries(&request, 201).await?;
        let order: Order<'_> = serde_json::from_slice(&ordered).map_err(|error| error.to_string())?;
        let id = order.id.to_owned();
        let token = order.token.unwrap_or_default().to_owned();
        self.await_payment(&id, &token, &order).await?;
        let possession = AcquiredSeats { performance: 0, id, seats };
        Ok(CompletedPurchase { possession, asked_at, held_at, booked_at: Instant::now() })
    }

    async fn await_payment(&mut self, id: &str, token: &str, order: &Order<'_>) -> Result<(), String> {
        let path = format!("/v1/bookings/{id}");
        let header = Some(("x-order-token", token));
        let request = Request { method: "GET", path: &path, header, ..Request::default() };
        let mut is_booked = is_booked(order)?;
        while !is_booked {
            tokio::time::sleep(RETRY_DELAY).await;
            let seen = self.send_with_retries(&request, 200).await?;
            let order: Order<'_> = serde_json::from_slice(&seen).map_err(|error| error.to_string())?;
            is_booked = buyer::is_booked(&order)?;
        }
        Ok(())
    }

    /// Retries until the response is definite. Returns the body if the status is `wanted`.
    async fn send_with_retries(&mut self, request: &Request<'_>, wanted: u16) -> Result<Vec<u8>, String> {
        loop {
            match self.send_once(request).await {
                Some((status, body)) if status == wanted => return Ok(body),
                // The request was not executed or its outcome is unknown. The idempotency key makes a retry
                // safe.
                Some((202 | 429 | 500..=599, _)) | None => {
                    lock(&self.book).asked_again += 1;
                    tokio::time::sleep(RETRY_DELAY).await;
                }
                Some((status, body)) => {
                    return Err(format!("{status} {}", problem_code(status, &body)));
                }
            }
        }
    }

    /// Sends the request once. If there is no response, returns `None` and switches to the next node.
    async fn send_once(&mut self, request: &Request<'_>) -> Option<(u16, Vec<u8>)> {
        let address = self.nodes[self.at];
        let asked = async {
            let mut connection = match self.connection.take() {
                Some(connection) if connection.is_usable() => connection,
                _none => Connection::open(address).await.ok()?,
            };
            let answer = connection.exchange(request).await.ok()?;
            let answered = (answer.status, answer.body.to_vec());
            Some((connection, answered))
        };
        let answered = tokio::time::timeout(RESPONSE_TIMEOUT, asked).await.ok().flatten();
        let Some((connection, answered)) = answered else {
            self.at = (self.at + 1) % self.nodes.len();
            return None;
        };
        self.connection = Some(connection);
        Some(answered)
    }
}

fn is_booked(order: &Order<'_>) -> Result<bool, String> {
    match order.status {
        "awaiting_payment" => Ok(false),
        "booked" if has_valid_tickets(order) => Ok(true),
        other => Err(format!("order-{other}")),
    }
}
