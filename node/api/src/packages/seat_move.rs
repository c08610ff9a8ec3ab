//! Moving the subscriber of a booking to other seats.

use axum::extract::State;
use marquee_http::extract::{Id, IdempotencyKey, Json};
use marquee_http::{App, routes};
use marquee_ledger::OrderId;
use marquee_ledger::ids::TICKETS_PER_ORDER_MAX;
use marquee_services::RequestContext;
use marquee_services::packages::seat_moves;
use marquee_services::problem::Problem;
use marquee_texts::{Language, Texts};
use marquee_views::orders::body::OrderBody;
use marquee_views::packages::seat_moves::{SeatMoveForm, describe_refusal};

use crate::constraints::constraints;
use crate::orders::order_response;

constraints!(SeatMoveForm { seats: item_count(1..=TICKETS_PER_ORDER_MAX) });

/// Move a subscriber to other seats
///
/// For the event's organizer and support. Exchanges the tickets of a fixed series at every performance that has not
/// started, or at none. Nothing is charged or refunded. Tickets that were used, transferred or swapped for another
/// performance stay. The buyer gets one e-mail, and the renewal keeps the new seats.
///
/// Fails with `seat-move-impossible`, which names the `performance_id` and the `seat` that prevent the move.
#[utoipa::path(
    post, operation_id = "move_subscriber", path = routes::BOOKING_SEAT_MOVE.path, tag = "organizing",
    params(("id" = String, Path, description = "Any order of the subscription")),
    request_body = SeatMoveForm,
    responses((status = 200, description = "The updated order", body = OrderBody)),
)]
pub(crate) async fn move_subscriber(
    State(app): State<App>,
    Id(id): Id<OrderId>,
    context: RequestContext,
    idempotency: IdempotencyKey,
    Json(form): Json<SeatMoveForm>,
) -> Result<axum::Json<OrderBody>, Problem> {
    seat_moves::move_subscriber(&context, idempotency.key(), id, &form.seats)
        .await?
        .map_err(|refusal| describe_refusal(&app, Texts::for_language(Language::English), &refusal))?;
    order_response(&app, id, &context)
}
