//! The requests of one simulated customer.

use std::fmt::Write as _;
use std::net::Ipv4Addr;
use std::time::{Duration, Instant};

use super::connection::{Connection, ExchangeError};
use super::request::Request;
use super::responses::{HoldResponse, Order, QueuePlace, problem_code};

/// How long an order may await payment before it counts as unanswered.
const PAYMENT_TIMEOUT: Duration = Duration::from_secs(30);
/// How long a customer may stay in a waiting room before it counts as unanswered.
const QUEUE_TIMEOUT: Duration = Duration::from_secs(300);
/// Polling interval for an order whose payment was still pending in the response.
const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// The operation that each customer performs.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum CustomerTask {
    /// Only hold seats.
    Hold,
    /// Hold, order and pay, ending with valid tickets.
    Purchase,
}

/// The parameters of each customer's purchase.
#[derive(Debug, Clone)]
pub struct PurchaseParams {
    /// Ids of the performances. Customers are assigned to them round-robin.
    pub performances: Vec<String>,
    /// Number of adjacent seats per customer.
    pub tickets: u32,
    /// The payment method: one of the gateway's test cards.
    pub card: String,
    /// A name that makes this run's customers and idempotency keys unique.
    pub run: String,
}

/// The result of a customer's operation.
#[derive(Debug)]
pub(crate) enum CustomerResult {
    /// The operation succeeded.
    Got(AcquiredSeats),
    /// The node rejected a request.
    Refused {
        /// The HTTP status.
        status: u16,
        /// The problem code.
        code: String,
    },
    /// There was no usable response, for the given reason.
    Unanswered(String),
}

/// An acknowledged hold or order.
#[derive(Debug, PartialEq, Eq)]
pub struct AcquiredSeats {
    /// Index into the `performances` of the `PurchaseParams`.
    pub performance: usize,
    /// Id of the order, or of the hold if no order was placed.
    pub id: String,
    /// Ids of the seats.
    pub seats: Vec<String>,
}

/// A connection with reusable buffers, used by one customer at a time.
#[derive(Debug)]
pub(crate) struct Customer<'a> {
    wish: &'a PurchaseParams,
    connection: Connection,
    path: String,
    key: String,
    body: String,
    hold: String,
    token: String,
    /// Whether the customer keeps a place in a waiting room, or leaves.
    pub(super) is_patient: bool,
}

impl<'a> Customer<'a> {
    /// Creates a customer on a connection.
    #[must_use]
    pub(crate) fn new(wish: &'a PurchaseParams, connection: Connection) -> Self {
        let [path, key, body, hold, token] = [const { String::new() }; 5];
        Self { wish, connection, path, key, body, hold, token, is_patient: true }
    }

    /// Returns whether the connection can serve another customer.
    #[must_use]
    pub(crate) fn is_usable(&self) -> bool {
        self.connection.is_usable()
    }

    /// Performs the operation of the run's `nth` customer.
    pub(crate) async fn run(&mut self, nth: u64, errand: CustomerTask) -> CustomerResult {
        // A waiting room recognizes a guest by IP address. A node that trusts 127.0.0.1 as a proxy sees one for each
        // customer. They are loopback addresses, so `limits.loopback_exempt` covers them.
        self.connection.forward_for(Ipv4Addr::from_bits(0x7f80_0000 | (nth as u32 & 0x007f_ffff)));
        let held = match self.hold(nth).await {
            Ok(held) => held,
            Err(ended) => return ended,
        };
        match errand {
            CustomerTask::Hold => {
                CustomerResult::Got(AcquiredSeats { id: std::mem::take(&mut self.hold), ..held })
            }
            CustomerTask::Purchase => match self.order(nth).await {
                Ok(id) => CustomerResult::Got(AcquiredSeats { id, ..held }),
                Err(ended) => ended,
            },
        }
    }

    /// Holds seats and stores the hold's id and token in `self`.
    async fn hold(&mut self, nth: u64) -> Result<AcquiredSeats, CustomerResult> {
        let PurchaseParams { performances, tickets, run, .. } = self.wish;
        // The remainder is below the slice length, so it fits.
        let performance = (nth % performances.len() as u64) as usize;
        overwrite(&mut self.path, format_args!("/v1/performances/{}/holds", performances[performance]));
        overwrite(&mut self.key, format_args!("{run}-{nth}-hold"));
        overwrite(&mut self.body, format_args!("{{\"best_available\":{{\"quantity\":{tickets}}}}}"));
        let mut pass = None::<String>;
        let deadline = Instant::now() + QUEUE_TIMEOUT;
        let answer = loop {
            let request = Request {
                method: "POST",
                path: &self.path,
                key: Some(&self.key),
                header: pass.as_deref().map(|pass| ("x-queue-pass", pass)),
                body: self.body.as_bytes(),
                ..Request::default()
            };
            let answer = self.connection.exchange(&request).await.map_err(no_response_result)?;
            if !self.is_patient || answer.status != 429 || problem_code(429, answer.body) != "waiting-room" {
                break answer;
            }
            let place = parse_body(answer.body)?;
            pass = Some(self.await_admission(&performances[performance], place, deadline).await?);
        };
        if answer.status != 201 {
            return Err(refusal_result(answer.status, answer.body));
        }
        let held: HoldResponse<'_> = parse_body(answer.body)?;
        overwrite(&mut self.hold, format_args!("{}", held.id));
        overwrite(&mut self.token, format_args!("{}", held.token));
        let seats = held.seats.iter().map(|seat| seat.id.to_owned()).collect();
        Ok(AcquiredSeats { performance, id: String::new(), seats })
    }

    /// Polls a place in the waiting room as often as the node suggests, and returns the pass.
    async fn await_admission(
        &mut self,
        performance: &str,
        mut place: QueuePlace,
        deadline: Instant,
    ) -> Result<String, CustomerResult> {
        let path = format!("/v1/performances/{performance}/queue");
        while Instant::now() < deadline {
            tokio::time::sleep(Duration::from_secs(place.poll_after_seconds.unwrap_or(1))).await;
            let body = serde_json::json!({"token": place.token}).to_string();
            let request =
                Request { method: "POST", path: &path, body: body.as_bytes(), ..Request::default() };
            let answer = self.connection.exchange(&request).await.map_err(no_response_result)?;
            if answer.status != 200 {
                return Err(refusal_result(answer.status, answer.body));
            }
            place = parse_body(answer.body)?;
            if let Some(pass) = place.pass {
                return Ok(pass);
            }
        }
        Err(CustomerResult::Unanswered(format!(
            "still in the waiting room after {} s",
            QUEUE_TIMEOUT.as_secs()
        )))
    }

    /// Orders the held seats and returns the order's id once it is booked.
    async fn order(&mut self, nth: u64) -> Result<String, CustomerResult> {
        let PurchaseParams { card, run, .. } = self.wish;
        overwrite(&mut self.key, format_args!("{run}-{nth}-order"));
        overwrite(
            &mut self.body,
            format_args!(
                "{{\"hold_id\":\"{}\",\"payment\":{{\"method\":\"{card}\"}},\
                 \"email\":\"buyer-{run}-{nth}@example.org\",\"name\":\"Buyer {nth}\"}}",
                self.hold
            ),
        );
        let request = Request {
            method: "POST",
            path: "/v1/bookings",
            key: Some(&self.key),
            header: Some(("x-hold-token", &self.token)),
            body: self.body.as_bytes(),
            ..Request::default()
        };
        let answer = self.connection.exchange(&request).await.map_err(no_response_result)?;
        if answer.status != 201 {
            return Err(refusal_result(answer.status, answer.body));
        }
        let order: Order<'_> = parse_body(answer.body)?;
        match OrderProgress::from_order(&order) {
            OrderProgress::Booked => Ok(order.id.to_owned()),
            OrderProgress::Ended => {
                Err(CustomerResult::Refused { status: 201, code: format!("order-{}", order.status) })
            }
            OrderProgress::Awaited => {
                let id = order.id.to_owned();
                let token = order.token.unwrap_or_default().to_owned();
                self.await_payment(id, &token).await
            }
        }
    }

    async fn await_payment(&mut self, id: String, token: &str) -> Result<String, CustomerResult> {
        overwrite(&mut self.path, format_args!("/v1/bookings/{id}"));
        let until = Instant::now() + PAYMENT_TIMEOUT;
        while Instant::now() < until {
            tokio::time::sleep(POLL_INTERVAL).await;
            let header = Some(("x-order-token", token));
            let request = Request { method: "GET", path: &self.path, header, ..Request::default() };
            let answer = self.connection.exchange(&request).await.map_err(no_response_result)?;
            if answer.status != 200 {
                return Err(refusal_result(answer.status, answer.body));
            }
            let order: Order<'_> = parse_body(answer.body)?;
            match OrderProgress::from_order(&order) {
                OrderProgress::Booked => return Ok(id),
                OrderProgress::Ended => {
                    return Err(CustomerResult::Refused {
                        status: 200,
                        code: format!("order-{}", order.status),
                    });
                }
                OrderProgress::Awaited => {}
            }
        }
        Err(CustomerResult::Unanswered(format!(
            "order {id} was still awaiting payment after {} s",
            PAYMENT_TIMEOUT.as_secs()
        )))
    }
}

enum OrderProgress {
    Awaited,
    Booked,
    Ended,
}

impl OrderProgress {
    fn from_order(order: &Order<'_>) -> Self {
        match order.status {
            "awaiting_payment" => Self::Awaited,
            "booked" if has_valid_tickets(order) => Self::Booked,
            // Expired, declined, unfulfilled or cancelled, or booked without valid tickets, which must never
            // happen.
            _ended => Self::Ended,
        }
    }
}

/// Returns whether the order has tickets and all of them are valid and have a code.
#[must_use]
pub(crate) fn has_valid_tickets(order: &Order<'_>) -> bool {
    let valid = |ticket: &super::responses::Ticket<'_>| {
        ticket.status == "valid" && ticket.code.as_deref().is_some_and(|code| !code.is_empty())
    };
    !order.tickets.is_empty() && order.tickets.iter().all(valid)
}

fn parse_body<'a, T: serde::Deserialize<'a>>(body: &'a [u8]) -> Result<T, CustomerResult> {
    serde_json::from_slice(body)
        .map_err(|error| CustomerResult::Unanswered(format!("a response has an unexpected shape: {error}")))
}

fn refusal_result(status: u16, body: &[u8]) -> CustomerResult {
    CustomerResult::Refused { status, code: problem_code(status, body) }
}

fn no_response_result(why: ExchangeError) -> CustomerResult {
    // Include the whole error chain.
    CustomerResult::Unanswered(format!("{:#}", anyhow::Error::new(why)))
}

/// Replaces the contents of a string and reuses its allocation.
fn overwrite(text: &mut String, with: std::fmt::Arguments<'_>) {
    text.clear();
    // Writing to a string cannot fail.
    let _written = text.write_fmt(with);
}
