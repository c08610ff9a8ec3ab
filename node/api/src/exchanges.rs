//! Exchanges: replacing a booking's tickets with other seats or another performance.

use axum::extract::State;
use axum::http::HeaderMap;
use axum::response::Response;
use marquee_http::credentials::guest_tokens;
use marquee_http::extract::{Id, IdempotencyKey, Json};
use marquee_http::routing::Routes;
use marquee_http::waiting_room::passes::pass_from;
use marquee_http::{App, api_handler, routes};
use marquee_ledger::command::PricedSeat;
use marquee_ledger::ids::TICKETS_PER_ORDER_MAX;
use marquee_ledger::{OrderId, PerformanceId, TicketId};
use marquee_services::RequestContext;
use marquee_services::holds::use_cases;
use marquee_services::holds::use_cases::ExchangeInput;
use marquee_services::orders::access::ActingAs;
use marquee_services::problem::Problem;
use marquee_state::catalog::entity::Performance;
use marquee_views::holds::body::HoldBody;
use marquee_views::holds::selection::{SeatResolver, SeatSelectionBody};
use serde::Deserialize;
use utoipa::ToSchema;

use crate::constraints::constraints;
use crate::created::created_response;

pub(crate) fn router(app: &App) -> Routes {
    Routes::new(app).api_route(&routes::BOOKING_EXCHANGES, api_handler!(start_exchange))
}

/// Tickets to exchange, and their new seats.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct ExchangeForm {
    /// Ids of the tickets to exchange. Defaults to all valid tickets that were not transferred.
    #[schema(value_type = Option<Vec<String>>)]
    tickets: Option<Vec<TicketId>>,
    /// The new performance. Defaults to the booking's.
    #[schema(value_type = Option<String>)]
    performance_id: Option<PerformanceId>,
    /// The new seats, one for each ticket. Seats that name no concession keep those of the exchanged tickets.
    selection: SeatSelectionBody,
    /// Whether to discount the new tickets so that the buyer pays nothing more. For the event's organizer and support.
    #[serde(default)]
    waive_difference: bool,
    /// Whether a member acts for the seller on an order that they bought. By default, they act as its buyer.
    #[serde(default)]
    as_seller: bool,
}

constraints!(ExchangeForm {
    tickets: array_of(1..=TICKETS_PER_ORDER_MAX, prefixed_id(TicketId::PREFIX)),
    performance_id: prefixed_id(PerformanceId::PREFIX)
});

/// Start an exchange
///
/// Holds new seats for tickets of a booking, within one venue, seller and currency. The hold's `exchange` states the
/// difference. Book the hold with `POST /v1/bookings` to swap the tickets; until then, the old ones stay valid. A buyer
/// can exchange the order's `exchangeable_tickets`. The event's organizer and support are not bound by the
/// performance's rules or the cancellation deadline.
#[utoipa::path(
    post, operation_id = "start_exchange", path = routes::BOOKING_EXCHANGES.path, tag = "selling",
    params(
        ("id" = String, Path, description = "The order"),
        ("x-order-token" = Option<String>, Header, description = "A guest's order token"),
        ("x-queue-pass" = Option<String>, Header, description = "The pass, if the new performance has a waiting room"),
    ),
    request_body = ExchangeForm,
    responses((status = 201, description = "The new seats are held", body = HoldBody<'_>)),
)]
async fn start_exchange(
    State(app): State<App>,
    Id(id): Id<OrderId>,
    context: RequestContext,
    headers: HeaderMap,
    idempotency: IdempotencyKey,
    Json(body): Json<ExchangeForm>,
) -> Result<Response, Problem> {
    let input = ExchangeInput {
        tickets: body.tickets.clone(),
        performance: body.performance_id,
        waives_difference: body.waive_difference,
    };
    let select = |performance| {
        let resolver = SeatResolver::for_published(&app, performance)?;
        let replaced = replaced_seats(&app, id, body.tickets.as_deref(), &resolver.performance)?;
        let selection = resolver.resolve_exchange_selection(&body.selection, replaced)?;
        Ok((selection, pass_from(&app, &headers, performance)))
    };
    let key = idempotency.key();
    let secret = guest_tokens::new_secret(&idempotency);
    let (performance, held) = use_cases::start_exchange(
        &context,
        key,
        secret,
        id,
        ActingAs::seller_if(body.as_seller),
        input,
        &select,
    )
    .await?;
    let resolver = SeatResolver::for_published(&app, performance)?;
    created_response(format!("/v1/holds/{}", held.hold), &resolver.render_new_hold(&held, secret))
}

/// Returns the seats of the tickets to exchange, with the concessions that they get at `target` by default.
fn replaced_seats(
    app: &App,
    id: OrderId,
    tickets: Option<&[TicketId]>,
    target: &Performance,
) -> Result<Vec<PricedSeat>, Problem> {
    let order = app.selling.order_with_receipt(id)?.ok_or_else(|| Problem::not_found("order"))?.order;
    let mut seats = Vec::new();
    for (index, ticket) in order.valid_tickets() {
        // The cast is safe: an order has at most 200 tickets.
        if tickets.map_or(ticket.transferred.is_none(), |chosen| chosen.contains(&id.ticket(index as u8))) {
            let concession = app.selling.exchange_concession(&order, index, target);
            seats.push(PricedSeat { concession, ..ticket.place });
        }
    }
    Ok(seats)
}
