//! Changing the names on a booking's tickets.

use std::collections::BTreeMap;

use axum::extract::State;
use marquee_http::extract::{Id, IdempotencyKey, Json};
use marquee_http::{App, routes};
use marquee_ledger::ids::TICKETS_PER_ORDER_MAX;
use marquee_ledger::{OrderId, TicketId};
use marquee_services::RequestContext;
use marquee_services::orders::access::ActingAs;
use marquee_services::problem::Problem;
use marquee_services::tickets::attendee_use_cases;
use marquee_views::orders::body::OrderBody;
use serde::Deserialize;
use utoipa::ToSchema;

use crate::constraints::constraints;
use crate::orders::order_response;

/// New names for some of a booking's tickets.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = AttendeeNames)]
pub(crate) struct AttendeeNamesForm {
    /// The attendees by ticket id, each one line of at most 200 characters. An empty name removes the attendee.
    #[schema(value_type = BTreeMap<String, String>)]
    names: BTreeMap<TicketId, String>,
    /// Whether a member acts for the seller on an order that they bought. By default, they act as its buyer.
    #[serde(default)]
    as_seller: bool,
}

constraints!(AttendeeNamesForm { names: max_properties(TICKETS_PER_ORDER_MAX) });

/// Change the names on a booking's tickets
///
/// The buyer can change names until the deadline in the event's `ticket_policy`. The event's organizer and support have
/// no deadline. A used ticket keeps its name, unless staff remove it. For a package, the name changes on all its
/// performances. The ticket codes stay valid.
#[utoipa::path(
    patch, operation_id = "name_tickets", path = routes::BOOKING_ATTENDEES.path, tag = "selling",
    params(
        ("id" = String, Path, description = "The order"),
        ("x-order-token" = Option<String>, Header, description = "A guest's order token"),
    ),
    request_body = AttendeeNamesForm,
    responses((status = 200, description = "The updated order", body = OrderBody)),
)]
pub(crate) async fn name_tickets(
    State(app): State<App>,
    Id(id): Id<OrderId>,
    context: RequestContext,
    idempotency: IdempotencyKey,
    Json(body): Json<AttendeeNamesForm>,
) -> Result<axum::Json<OrderBody>, Problem> {
    let acting = ActingAs::seller_if(body.as_seller);
    attendee_use_cases::name_tickets(
        &context,
        idempotency.key(),
        id,
        acting,
        body.names.into_iter().collect(),
    )
    .await?;
    order_response(&app, id, &context)
}
