//! Moving a subscriber to other seats at a till.

use axum::extract::State;
use axum::http::StatusCode;
use marquee_http::extract::{Id, IdempotencyKey, Json};
use marquee_http::routing::Routes;
use marquee_http::{App, api_handler, routes};
use marquee_ledger::OrderId;
use marquee_services::RequestContext;
use marquee_services::box_office::tills::products;
use marquee_services::problem::Problem;
use marquee_views::packages::seat_moves::{SeatMoveForm, describe_refusal};

use super::fields::RequestLanguage;

pub(super) fn router(app: &App) -> Routes {
    Routes::new(app).api_route(&routes::BOOKING_TILL_SEAT_MOVE, api_handler!(move_subscriber_at_till))
}

/// Move a subscriber to other seats at a till
///
/// Like `POST /v1/bookings/{id}/seat-move`, for a clerk who may refund. No money moves, so there is no receipt.
#[utoipa::path(
    post, operation_id = "move_subscriber_at_till", path = routes::BOOKING_TILL_SEAT_MOVE.path, tag = "box office",
    params(("id" = String, Path, description = "Any order of the subscription")),
    request_body = SeatMoveForm,
    responses((status = 204, description = "The subscriber has the new seats")),
)]
async fn move_subscriber_at_till(
    State(app): State<App>,
    Id(id): Id<OrderId>,
    context: RequestContext,
    RequestLanguage(texts): RequestLanguage,
    key: IdempotencyKey,
    Json(form): Json<SeatMoveForm>,
) -> Result<StatusCode, Problem> {
    products::move_subscriber(&context, key.key(), id, &form.seats)
        .await?
        .map_err(|refusal| describe_refusal(&app, texts, &refusal))?;
    Ok(StatusCode::NO_CONTENT)
}
