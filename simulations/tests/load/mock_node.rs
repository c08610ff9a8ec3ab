//! An in-memory mock of a node's API, with injectable faults.

use std::collections::BTreeMap;
use std::convert::Infallible;
use std::net::SocketAddr;
use std::sync::{Arc, Mutex};

use bytes::Bytes;
use http_body_util::{BodyExt, Full};
use hyper::body::Incoming;
use hyper::service::service_fn;
use hyper::{Method, Request, Response};
use hyper_util::rt::TokioIo;
use serde_json::{Value, json};
use tokio::net::TcpListener;

/// The fault that the mock injects.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum MockBehavior {
    /// No fault.
    Good,
    /// Gives every second buyer the previous buyer's seat.
    SellsTwice,
    /// Loses the order for seat 3.
    Forgets,
    /// Does not show seat 3 as booked although it is sold.
    ShowsFree,
    /// Closes the connection instead of responding to the hold of seat 3.
    HangsUp,
    /// Reports an order as booked only on the third poll.
    PaysLate,
}

pub(crate) struct MockNode {
    pub(crate) address: SocketAddr,
}

#[derive(Debug)]
struct MockState {
    manners: MockBehavior,
    seats: u32,
    holds: u32,
    /// For each order, its seat and how often it has been returned.
    orders: BTreeMap<u32, (u32, u32)>,
}

impl MockNode {
    /// Starts a mock with `seats` seats.
    pub(crate) async fn open(seats: u32, manners: MockBehavior) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap();
        let books = Arc::new(Mutex::new(MockState { manners, seats, holds: 0, orders: BTreeMap::new() }));
        tokio::spawn(async move {
            loop {
                let (stream, _from) = listener.accept().await.unwrap();
                let books = books.clone();
                let service = service_fn(move |request| handle_request(books.clone(), request));
                // Connection errors are ignored, because a finished test may disconnect at any time.
                tokio::spawn(
                    hyper::server::conn::http1::Builder::new()
                        .serve_connection(TokioIo::new(stream), service),
                );
            }
        });
        Self { address }
    }
}

async fn handle_request(
    books: Arc<Mutex<MockState>>,
    request: Request<Incoming>,
) -> Result<Response<Full<Bytes>>, HangUpError> {
    let (parts, body) = request.into_parts();
    let body = body.collect().await.unwrap().to_bytes();
    let body: Value = serde_json::from_slice(&body).unwrap_or_default();
    let (status, body) =
        books.lock().unwrap().respond(&parts.method, parts.uri.path(), &body).ok_or(HangUpError)?;
    let body = Full::new(Bytes::from(body.to_string()));
    Ok(Response::builder().status(status).body(body).unwrap())
}

/// Makes hyper close the connection.
#[derive(Debug)]
struct HangUpError;

impl std::fmt::Display for HangUpError {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("hung up")
    }
}

impl std::error::Error for HangUpError {}

impl From<Infallible> for HangUpError {
    fn from(never: Infallible) -> Self {
        match never {}
    }
}

impl MockState {
    fn respond(&mut self, method: &Method, path: &str, body: &Value) -> Option<(u16, Value)> {
        let parts: Vec<_> = path.trim_start_matches("/v1/").split('/').collect();
        Some(match (method.as_str(), parts.as_slice()) {
            ("POST", ["sessions"]) => (201, json!({"access_token": "t"})),
            ("POST", ["performances", _id, "holds"]) => return self.hold(),
            ("POST", ["bookings"]) => {
                let seat: u32 = body["hold_id"].as_str().unwrap()[4..].parse().unwrap();
                let order = self.orders.len() as u32;
                self.orders.insert(order, (seat, 0));
                (201, self.order(order))
            }
            ("GET", ["bookings", id]) => {
                let order: u32 = id[4..].parse().unwrap();
                let forgotten = self.manners == MockBehavior::Forgets && self.orders[&order].0 == 3;
                if forgotten { (404, json!({"code": "unknown-order"})) } else { (200, self.order(order)) }
            }
            ("GET", ["performances", _id, "seats"]) => (200, self.seat_map()),
            other => panic!("unexpected request: {other:?}"),
        })
    }

    fn hold(&mut self) -> Option<(u16, Value)> {
        let nth = self.holds;
        self.holds += 1;
        let seat = if self.manners == MockBehavior::SellsTwice { nth / 2 } else { nth };
        if self.manners == MockBehavior::HangsUp && seat == 3 {
            return None;
        }
        Some(if seat < self.seats {
            (
                201,
                json!({"id": format!("hld_{seat}"), "token": "secret", "seats": [{"id": format!("x-{seat}")}]}),
            )
        } else {
            (409, json!({"code": "none-side-by-side", "title": "full"}))
        })
    }

    fn order(&mut self, id: u32) -> Value {
        let late = self.manners == MockBehavior::PaysLate;
        let (seat, looks) = self.orders.get_mut(&id).unwrap();
        *looks += 1;
        let (status, ticket, code) = if late && *looks <= 3 {
            ("awaiting_payment", "pending", None)
        } else {
            ("booked", "valid", Some("MQ1.c"))
        };
        let ticket =
            json!({"status": ticket, "section": "A", "row": "1", "number": seat.to_string(), "code": code});
        json!({"id": format!("ord_{id}"), "token": "secret", "status": status, "tickets": [ticket]})
    }

    fn seat_map(&self) -> Value {
        let sold: Vec<u32> = self.orders.values().map(|(seat, _looks)| *seat).collect();
        let seat = |seat: u32| {
            let hidden = self.manners == MockBehavior::ShowsFree && seat == 3;
            let status = if sold.contains(&seat) && !hidden {
                "booked"
            } else if seat < self.holds {
                "held"
            } else {
                "free"
            };
            json!({"id": format!("x-{seat}"), "section": "A", "row": "1", "number": seat.to_string(), "status": status})
        };
        json!({"seq": 1, "seats": (0..self.seats).map(seat).collect::<Vec<_>>()})
    }
}
