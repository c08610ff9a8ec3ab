//! Withdrawing a buyer's marketing consent.

use axum::extract::State;
use axum::http::HeaderMap;
use marquee_ledger::OrderId;
use marquee_services::selling::permissions::OrderRole;
use marquee_state::organizations::Permission;

use super::body::OrderBody;
use super::{load_authorized_order, order_response};
use crate::extract::{Caller, Id, IdempotencyKey};
use crate::problem::Problem;
use crate::selling::guest_tokens;
use crate::{App, routes};

/// Withdraw marketing consent
///
/// Withdraws the buyer's consent to marketing e-mail from the event's organization, whichever order it was given with.
/// For the buyer, and for the organizer and support at the buyer's request.
#[utoipa::path(
    post, operation_id = "withdraw_marketing_consent", path = routes::BOOKING_CONSENT_WITHDRAWAL.path, tag = "selling",
    params(
        ("id" = String, Path, description = "The order"),
        ("x-order-token" = Option<String>, Header, description = "A guest's order token"),
    ),
    responses((status = 200, description = "The updated order", body = OrderBody)),
)]
pub(super) async fn withdraw_consent(
    State(app): State<App>,
    Id(id): Id<OrderId>,
    caller: Caller,
    headers: HeaderMap,
    _idempotency: IdempotencyKey,
) -> Result<axum::Json<OrderBody>, Problem> {
    let asker = guest_tokens::caller_credentials(&caller, &headers);
    let (found, role) = load_authorized_order(&app, id, &asker)?;
    app.authorize_seller(&caller, Permission::EditOrders, &found.order, role)?;
    let by = caller.account_id().filter(|_account| role != OrderRole::Buyer);
    Box::pin(app.selling.withdraw_marketing_consent(&found.order, by)).await?;
    order_response(&app, id, &asker)
}
