//! The requests of one simulated customer.

use std::fmt::Write as _;
use std::time::{Duration, Instant};

use super::answers::{Held, Order, problem_code};
use super::connection::{Connection, Unanswered};
use super::request::Request;

/// How long an order may await payment before it counts as unanswered.
const PAYMENT_PATIENCE: Duration = Duration::from_secs(30);
/// Polling interval for an order whose payment was still pending in the response.
const LOOK_AGAIN: Duration = Duration::from_millis(50);

/// The operation that each customer performs.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Errand {
    /// Only hold seats.
    Hold,
    /// Hold, order and pay, ending with valid tickets.
    Purchase,
}

/// The parameters of each customer's purchase.
#[derive(Debug, Clone)]
pub struct Wish {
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
pub enum Ended {
    /// The operation succeeded.
    Got(Possession),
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
pub struct Possession {
    /// Index into the `performances` of the `Wish`.
    pub performance: usize,
    /// Id of the order, or of the hold if no order was placed.
    pub id: String,
    /// Ids of the seats.
    pub seats: Vec<String>,
}

/// A connection with reusable buffers, used by one customer at a time.
#[derive(Debug)]
pub struct Customer<'a> {
    wish: &'a Wish,
    connection: Connection,
    path: String,
    key: String,
    body: String,
    hold: String,
    token: String,
}

impl<'a> Customer<'a> {
    /// Creates a customer on a connection.
    #[must_use]
    pub fn new(wish: &'a Wish, connection: Connection) -> Self {
        let [path, key, body, hold, token] = [const { String::new() }; 5];
        Self { wish, connection, path, key, body, hold, token }
    }

    /// Returns whether the connection can serve another customer.
    #[must_use]
    pub fn is_usable(&self) -> bool {
        self.connection.is_usable()
    }

    /// Performs the operation of the run's `nth` customer.
    pub async fn run(&mut self, nth: u64, errand: Errand) -> Ended {
        let held = match self.hold(nth).await {
            Ok(held) => held,
            Err(ended) => return ended,
        };
        match errand {
            Errand::Hold => Ended::Got(Possession { id: std::mem::take(&mut self.hold), ..held }),
            Errand::Purchase => match self.order(nth).await {
                Ok(id) => Ended::Got(Possession { id, ..held }),
                Err(ended) => ended,
            },
        }
    }

    /// Holds seats and stores the hold's id and token in `self`.
    async fn hold(&mut self, nth: u64) -> Result<Possession, Ended> {
        let Wish { performances, tickets, run, .. } = self.wish;
        // The remainder is below the slice length, so it fits.
        let performance = (nth % performances.len() as u64) as usize;
        set(&mut self.path, format_args!("/v1/performances/{}/holds", performances[performance]));
        set(&mut self.key, format_args!("{run}-{nth}-hold"));
        set(&mut self.body, format_args!("{{\"best_available\":{{\"quantity\":{tickets}}}}}"));
        let request = Request {
            method: "POST",
            path: &self.path,
            key: Some(&self.key),
            body: self.body.as_bytes(),
            ..Request::default()
        };
        let answer = self.connection.exchange(&request).await.map_err(unanswered)?;
        if answer.status != 201 {
            return Err(refused(answer.status, answer.body));
        }
        let held: Held<'_> = read(answer.body)?;
        set(&mut self.hold, format_args!("{}", held.id));
        set(&mut self.token, format_args!("{}", held.token));
        let seats = held.seats.iter().map(|seat| seat.id.to_owned()).collect();
        Ok(Possession { performance, id: String::new(), seats })
    }

    /// Orders the held seats and returns the order's id once it is booked.
    async fn order(&mut self, nth: u64) -> Result<String, Ended> {
        let Wish { card, run, .. } = self.wish;
        set(&mut self.key, format_args!("{run}-{nth}-order"));
        set(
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
        let answer = self.connection.exchange(&request).await.map_err(unanswered)?;
        if answer.status != 201 {
            return Err(refused(answer.status, answer.body));
        }
        let order: Order<'_> = read(answer.body)?;
        match Progress::of(&order) {
            Progress::Booked => Ok(order.id.to_owned()),
            Progress::Ended => Err(Ended::Refused { status: 201, code: format!("order-{}", order.status) }),
            Progress::Awaited => {
                let (id, token) = (order.id.to_owned(), order.token.unwrap_or_default().to_owned());
                self.await_payment(id, &token).await
            }
        }
    }

    async fn await_payment(&mut self, id: String, token: &str) -> Result<String, Ended> {
        set(&mut self.path, format_args!("/v1/bookings/{id}"));
        let until = Instant::now() + PAYMENT_PATIENCE;
        while Instant::now() < until {
            tokio::time::sleep(LOOK_AGAIN).await;
            let header = Some(("x-order-token", token));
            let request = Request { method: "GET", path: &self.path, header, ..Request::default() };
            let answer = self.connection.exchange(&request).await.map_err(unanswered)?;
            if answer.status != 200 {
                return Err(refused(answer.status, answer.body));
            }
            let order: Order<'_> = read(answer.body)?;
            match Progress::of(&order) {
                Progress::Booked => return Ok(id),
                Progress::Ended => {
                    return Err(Ended::Refused { status: 200, code: format!("order-{}", order.status) });
                }
                Progress::Awaited => {}
            }
        }
        Err(Ended::Unanswered(format!(
            "order {id} was still awaiting payment after {} s",
            PAYMENT_PATIENCE.as_secs()
        )))
    }
}

enum Progress {
    Awaited,
    Booked,
    Ended,
}

impl Progress {
    fn of(order: &Order<'_>) -> Self {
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
pub fn has_valid_tickets(order: &Order<'_>) -> bool {
    let valid = |ticket: &super::answers::Ticket<'_>| {
        ticket.status == "valid" && ticket.code.as_deref().is_some_and(|code| !code.is_empty())
    };
    !order.tickets.is_empty() && order.tickets.iter().all(valid)
}

fn read<'a, T: serde::Deserialize<'a>>(body: &'a [u8]) -> Result<T, Ended> {
    serde_json::from_slice(body)
        .map_err(|error| Ended::Unanswered(format!("a response has an unexpected shape: {error}")))
}

fn refused(status: u16, body: &[u8]) -> Ended {
    Ended::Refused { status, code: problem_code(status, body) }
}

fn unanswered(why: Unanswered) -> Ended {
    // Include the whole error chain.
    Ended::Unanswered(format!("{:#}", anyhow::Error::new(why)))
}

/// Replaces the contents of a string and reuses its allocation.
fn set(text: &mut String, with: std::fmt::Arguments<'_>) {
    text.clear();
    // Writing to a string cannot fail.
    let _written = text.write_fmt(with);
}
