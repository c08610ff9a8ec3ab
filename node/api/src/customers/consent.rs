//! Withdrawing the marketing consent of a buyer or a customer.

use axum::extract::State;
use axum::http::StatusCode;
use marquee_http::extract::{Id, IdempotencyKey, Query};
use marquee_http::{App, routes};
use marquee_ledger::OrderId;
use marquee_services::RequestContext;
use marquee_services::customers::consent;
use marquee_services::orders::access::ActingAs;
use marquee_services::orders::after_sales;
use marquee_services::problem::Problem;
use marquee_views::customers::bodies::CustomerReference;
use marquee_views::orders::body::OrderBody;
use serde::Deserialize;

use crate::orders::order_response;

/// Options for withdrawing consent.
#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
pub(crate) struct WithdrawalQuery {
    /// Whether a member acts for the seller on an order that they bought. By default, they act as its buyer.
    as_seller: Option<bool>,
}

/// Withdraw marketing consent
///
/// Withdraws the buyer's consent to marketing e-mail from the event's organization, whichever order it was given with.
/// For the buyer, and for the organizer and support at the buyer's request.
#[utoipa::path(
    post, operation_id = "withdraw_marketing_consent", path = routes::BOOKING_CONSENT_WITHDRAWAL.path, tag = "selling",
    params(
        WithdrawalQuery,
        ("id" = String, Path, description = "The order"),
        ("x-order-token" = Option<String>, Header, description = "A guest's order token"),
    ),
    responses((status = 200, description = "The updated order", body = OrderBody)),
)]
pub(crate) async fn withdraw_consent(
    State(app): State<App>,
    Id(id): Id<OrderId>,
    context: RequestContext,
    Query(query): Query<WithdrawalQuery>,
    _idempotency: IdempotencyKey,
) -> Result<axum::Json<OrderBody>, Problem> {
    after_sales::withdraw_consent(&context, id, ActingAs::seller_if(query.as_seller == Some(true))).await?;
    order_response(&app, id, &context)
}

/// Withdraw a customer's marketing consent
///
/// Withdraws the consent of all of the customer's e-mail addresses, also for other people who share one. If a venue does
/// not respond, the request may fail after withdrawing some of them. Repeat it then.
#[utoipa::path(
    post, operation_id = "withdraw_customer_consent", path = routes::CUSTOMER_CONSENT_WITHDRAWAL.path, tag = "organizing",
    params(("id" = String, Path, description = "One of the customer's bookings, or a package's id, a dot and a renewal's id")),
    responses((status = 204, description = "None of the customer's e-mail addresses has consent")),
)]
pub(super) async fn withdraw_customer_consent(
    path: CustomerReference,
    context: RequestContext,
    _idempotency: IdempotencyKey,
) -> Result<StatusCode, Problem> {
    consent::withdraw_consents(&context, path.record).await?;
    Ok(StatusCode::NO_CONTENT)
}
