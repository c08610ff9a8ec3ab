//! Changing the buyer's name or e-mail address on an order, for the event's organizer and support.

use axum::extract::State;
use marquee_ledger::OrderId;
use marquee_services::RequestContext;
use marquee_services::selling::use_cases::{self, BuyerEdit};
use serde::Deserialize;
use utoipa::ToSchema;

use super::body::OrderBody;
use super::order_response;
use crate::extract::{Id, IdempotencyKey, Json};
pub use crate::selling::compat::change_buyer;
use crate::{App, Problem, routes, selling::guest_tokens};

/// Buyer details to change. Omitted fields are unchanged.
#[derive(Debug, Clone, Deserialize, ToSchema)]
#[schema(as = BuyerChange)]
#[serde(deny_unknown_fields)]
pub struct BuyerChangeForm {
    /// The name on the tickets.
    #[schema(example = "Ada Lovelace")]
    pub name: Option<String>,
    /// E-mail address that receives the tickets.
    #[schema(example = "ada@example.com")]
    pub email: Option<String>,
    /// Whether to detach the order from the buyer's account because someone else will attend.
    /// The new recipient opens the order through the link in their e-mail.
    #[serde(default)]
    pub leaves_account: bool,
    /// The reason, for the order's history.
    #[schema(example = "The address was mistyped")]
    pub reason: String,
}

impl BuyerChangeForm {
    pub(crate) fn into_edit(self) -> BuyerEdit {
        let mut edit = BuyerEdit::default();
        (edit.name, edit.email) = (self.name, self.email);
        (edit.leaves_account, edit.reason) = (self.leaves_account, self.reason);
        edit
    }
}

/// Change an order's name or e-mail address
///
/// For the event's organizer and support, when the e-mail address was mistyped or someone else will attend.
/// The order gets a new link and new ticket codes, pending transfers are cancelled, and the tickets are sent
/// to the order's new e-mail address. Tickets that were already transferred stay with their holders.
#[utoipa::path(
    patch, operation_id = "patch", path = routes::BOOKING_PATCH.path, tag = "organizing",
    params(("id" = String, Path, description = "The order")),
    request_body = BuyerChangeForm,
    responses((status = 200, description = "The updated order", body = OrderBody)),
)]
pub(super) async fn patch_buyer(
    State(app): State<App>,
    Id(id): Id<OrderId>,
    context: RequestContext,
    idempotency: IdempotencyKey,
    Json(form): Json<BuyerChangeForm>,
) -> Result<axum::Json<OrderBody>, Problem> {
    let (key, secret) = (idempotency.key(), guest_tokens::new_secret(&idempotency));
    use_cases::change_buyer(&context, key, secret, id, &form.into_edit()).await?;
    order_response(&app, id, &context)
}
