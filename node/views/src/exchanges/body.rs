//! The JSON form of an exchange, and the seats that a request selects for one.

use marquee_http::App;
use marquee_ledger::command::Selection;
use marquee_ledger::exchanges::Replacement;
use marquee_ledger::{Currency, OrderId, PerformanceId, TicketId};
use marquee_services::problem::{Problem, kinds};
use serde::Serialize;
use utoipa::ToSchema;

use crate::holds::selection::{SeatResolver, SeatSelectionBody};
use crate::references::MoneyBody;

/// The tickets that a hold or order replaces, and the resulting payment or refund.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Exchange)]
pub struct ExchangeBody {
    /// The order that has the replaced tickets.
    #[schema(value_type = String)]
    booking_id: OrderId,
    /// Ids of the replaced tickets.
    #[schema(value_type = Vec<String>)]
    pub tickets: Vec<TicketId>,
    /// The part of `total` that the replaced tickets pay for.
    credit: MoneyBody,
    /// The amount that the buyer pays. It is negative if the buyer gets a refund.
    difference: MoneyBody,
    /// The amount that the seller keeps under the refund policy: of a lower price, and of add-ons that end because the
    /// new performance does not offer them.
    retained: MoneyBody,
}

/// Converts the JSON form of a seat selection, which the seat page submits in a form field.
///
/// # Errors
/// If the text is not a selection, or if the performance lacks one of its seats, areas or ticket types.
pub fn parse_selection(app: &App, performance: PerformanceId, json: &str) -> Result<Selection, Problem> {
    let body: SeatSelectionBody = serde_json::from_str(json)
        .map_err(|error| Problem::new(kinds::INVALID_BODY).detail(error.to_string()))?;
    SeatResolver::for_published(app, performance)?.resolve_selection(&body)
}

impl ExchangeBody {
    /// Describes an exchange for new tickets that cost `total`.
    pub fn new(replacement: &Replacement, total: i64, currency: Currency) -> Self {
        Self {
            booking_id: replacement.order,
            tickets: replacement.tickets.iter().map(|old| replacement.order.ticket(old.index)).collect(),
            credit: MoneyBody::new(replacement.credit, currency),
            difference: MoneyBody::new(replacement.difference(total), currency),
            retained: MoneyBody::new(replacement.fee, currency),
        }
    }
}
