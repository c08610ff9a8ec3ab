//! The JSON form of a ticket with its performance.

use marquee_formats::timestamps::{format_local_time, format_timestamp};
use marquee_http::App;
use marquee_http::extract::VerifiedClaims;
use marquee_ledger::orders::order::Order;
use marquee_ledger::{EventId, OrderId, PerformanceId};
use marquee_services::orders::permissions::CallerCredentials;
use marquee_services::orders::remote_records::RemoteRecords;
use marquee_services::orders::view::OrderView;
use marquee_services::problem::Problem;
use marquee_services::transfers::offers::tickets_transferred_to;
use serde::Serialize;
use utoipa::ToSchema;

use crate::orders::body::{OrderRenderer, TicketBody};

/// A single ticket with its performance.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = LoneTicket)]
pub struct TicketDetailsBody {
    /// A guest's access token for the ticket. Returned only when a guest accepts a transfer.
    pub token: Option<String>,
    /// The ticket's order.
    #[schema(value_type = String)]
    order_id: OrderId,
    /// The performance.
    #[schema(value_type = String)]
    performance_id: PerformanceId,
    /// The event.
    #[schema(value_type = String)]
    event_id: EventId,
    /// Title of the event.
    event_title: String,
    /// The venue's name.
    venue_name: String,
    /// The hall's name.
    hall_name: String,
    /// Start time of the performance.
    starts_at: String,
    /// Start time in the venue's time zone.
    local_starts_at: String,
    #[serde(flatten)]
    ticket: TicketBody,
}

/// Renders the tickets of an order that were transferred to the caller.
pub fn render_received_tickets(
    app: &App,
    order: &Order,
    records: &RemoteRecords,
    by: &VerifiedClaims,
) -> Result<Vec<TicketDetailsBody>, Problem> {
    let credentials = CallerCredentials::from_claims(by);
    tickets_transferred_to(order, by.account)
        .map(|index| render_ticket(app, order, records, index, &credentials))
        .collect()
}

/// Describes the order's ticket at `index` with its performance. `credentials` decide whether its code is included.
///
/// # Errors
/// If the ticket or its performance is unknown, or reading the state fails.
pub fn render_ticket(
    app: &App,
    order: &Order,
    records: &RemoteRecords,
    index: u8,
    credentials: &CallerCredentials,
) -> Result<TicketDetailsBody, Problem> {
    let renderer = OrderRenderer::for_performance(app, order.performance)?;
    let ticket = order.tickets.get(usize::from(index)).ok_or_else(|| Problem::not_found("ticket"))?;
    let ticket = renderer.render_ticket(
        &OrderView::new(order),
        index,
        ticket,
        &records.door_status(&app.selling, order)?,
        &records.attendees(&app.selling, order)?,
        credentials,
    );
    let details = renderer.details();
    let starts_at_ms = details.performance.schedule.starts_at_ms;
    Ok(TicketDetailsBody {
        token: None,
        order_id: order.id,
        performance_id: order.performance,
        event_id: order.event,
        event_title: details.event.facts.title.clone(),
        venue_name: details.venue.facts.name.clone(),
        hall_name: details.hall.name.clone(),
        starts_at: format_timestamp(starts_at_ms),
        local_starts_at: format_local_time(starts_at_ms, &details.zone),
        ticket,
    })
}
