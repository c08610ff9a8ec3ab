//! Canceling all remaining dates of a booking's purchase.

use axum::extract::State;
use marquee_http::extract::{Id, IdempotencyKey, Json};
use marquee_http::{App, routes};
use marquee_ledger::OrderId;
use marquee_services::RequestContext;
use marquee_services::problem::Problem;
use marquee_services::refunds::use_cases::{RefundInput, RefundScope, refund};
use marquee_services::sales::input::REASON_CHARS_MAX;
use marquee_views::orders::body::OrderBody;
use serde::Deserialize;
use utoipa::ToSchema;

use crate::constraints::constraints;
use crate::orders::order_response;

/// The options for canceling a purchase's remaining performances.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = PurchaseCancellation)]
pub(super) struct PurchaseCancellationForm {
    /// The reason shown to the buyer.
    #[serde(default)]
    reason: String,
    /// Whether the buyer gets one credit code instead of money. Parts that gift cards paid return to those cards.
    #[serde(default)]
    as_credit: bool,
}

constraints!(PurchaseCancellationForm { reason: optional_line(REASON_CHARS_MAX) });

/// Cancel all remaining performances of a purchase
///
/// For the event's organizer and support. Cancels and fully refunds the purchase's unused tickets for every
/// performance that has not started, including exchanged and transferred ones. All of them are canceled, or none.
/// Gift cards and passes that were bought with them stay valid. A season ticket's subscription ends, so its seats are
/// not kept for the next season. The buyer gets one e-mail, and each booking has its own webhook events.
///
/// Fails with `not-booked` if no such ticket is left.
#[utoipa::path(
    post, operation_id = "cancel_purchase", path = routes::BOOKING_PURCHASE_CANCELLATION.path, tag = "organizing",
    params(("id" = String, Path, description = "Any order of the purchase")),
    request_body = PurchaseCancellationForm,
    responses((status = 200, description = "The updated order", body = OrderBody)),
)]
pub(super) async fn cancel_purchase(
    State(app): State<App>,
    Id(id): Id<OrderId>,
    context: RequestContext,
    idempotency: IdempotencyKey,
    Json(body): Json<PurchaseCancellationForm>,
) -> Result<axum::Json<OrderBody>, Problem> {
    let input = RefundInput {
        scope: RefundScope::RemainingDates,
        reason: Some(body.reason),
        is_credit: body.as_credit,
    };
    refund(&context, idempotency.key(), id, input).await?;
    order_response(&app, id, &context)
}
