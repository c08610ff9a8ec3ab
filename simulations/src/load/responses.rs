//! The parts of API responses that the load generator needs, borrowed from the response bytes.

use std::borrow::Cow;

use serde::Deserialize;

/// A granted hold.
#[derive(Debug, Deserialize)]
pub(crate) struct HoldResponse<'a> {
    /// Id of the hold.
    #[serde(borrow)]
    pub id: &'a str,
    /// The token needed to order the hold.
    pub token: &'a str,
    /// The held seats, excluding standing areas.
    #[serde(default)]
    pub seats: Vec<HeldSeat<'a>>,
}

/// A seat of a hold.
#[derive(Debug, Deserialize)]
pub(crate) struct HeldSeat<'a> {
    /// Id of the seat.
    pub id: &'a str,
}

/// A place in a waiting room, from a rejected hold or from the queue.
#[derive(Debug, Deserialize)]
pub(super) struct QueuePlace {
    pub(super) token: Option<String>,
    /// Present once the customer is admitted.
    pub(super) pass: Option<String>,
    pub(super) poll_after_seconds: Option<u64>,
}

/// An order.
#[derive(Debug, Deserialize)]
pub(crate) struct Order<'a> {
    /// Id of the order.
    pub id: &'a str,
    /// Status of the order: `booked` once it is paid.
    pub status: &'a str,
    /// A guest's order token. Only the response that creates the order includes it.
    #[serde(default)]
    pub token: Option<&'a str>,
    /// The order's tickets.
    #[serde(borrow, default)]
    pub tickets: Vec<Ticket<'a>>,
}

/// A ticket of an order.
#[derive(Debug, Deserialize)]
pub(crate) struct Ticket<'a> {
    /// Status of the ticket: `valid` if it grants admission.
    pub status: &'a str,
    /// Name of the section.
    #[serde(borrow, default)]
    pub section: Option<Cow<'a, str>>,
    /// Label of the row.
    #[serde(borrow, default)]
    pub row: Option<Cow<'a, str>>,
    /// Label of the seat.
    #[serde(borrow, default)]
    pub number: Option<Cow<'a, str>>,
    /// The code scanned at the door. Present once the order is paid.
    #[serde(borrow, default)]
    pub code: Option<Cow<'a, str>>,
}

/// A problem document.
#[derive(Debug, Deserialize)]
pub(crate) struct Problem<'a> {
    /// The stable problem code.
    #[serde(borrow)]
    pub code: Cow<'a, str>,
}

/// The live seat map of a performance.
#[derive(Debug, Deserialize)]
pub(crate) struct SeatMap<'a> {
    /// All seats with their status.
    #[serde(borrow)]
    pub seats: Vec<Seat<'a>>,
}

/// A seat of a performance.
#[derive(Debug, Deserialize)]
pub(crate) struct Seat<'a> {
    /// Id of the seat.
    pub id: &'a str,
    /// Name of the section.
    #[serde(borrow)]
    pub section: Cow<'a, str>,
    /// Label of the row.
    #[serde(borrow)]
    pub row: Cow<'a, str>,
    /// Label of the seat.
    #[serde(borrow)]
    pub number: Cow<'a, str>,
    /// `free`, `held`, `booked` or `killed`.
    pub status: &'a str,
}

/// Returns the code of a problem document, or `status-NNN` if the body cannot be parsed.
#[must_use]
pub(crate) fn problem_code(status: u16, body: &[u8]) -> String {
    match serde_json::from_slice::<Problem<'_>>(body) {
        Ok(problem) => problem.code.into_owned(),
        Err(_unreadable) => format!("status-{status}"),
    }
}
