//! Changing the buyer's name or e-mail address on an order, for the event's organizer and support.

use axum::extract::State;
use axum::http::HeaderMap;
use marquee_ledger::command::{BuyerChange, Secret};
use marquee_ledger::order::Buyer;
use marquee_ledger::{AccountId, Order, OrderId, RequestKey};
use marquee_state::organizations::Permission;
use serde::Deserialize;
use utoipa::ToSchema;

use super::body::OrderBody;
use super::{load_authorized_order, order_response, validate_contact, validate_required_reason};
use crate::extract::{Caller, Id, IdempotencyKey, Json};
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
    /// Validates the change and returns the new buyer and the reason.
    ///
    /// # Errors
    /// `invalid` with a pointer to the field.
    pub fn validate(&self, app: &App, order: &Order) -> Result<(Buyer, String), Problem> {
        let before = &order.buyer;
        let reason = validate_required_reason(&self.reason)?;
        let name = self.name.clone().unwrap_or_else(|| before.name.clone());
        let account = before.account.filter(|_account| !self.leaves_account);
        // Deleting an account clears the buyer's language, so fall back to English.
        let language = if before.language.is_empty() {
            app.selling.order_language("en")
        } else {
            before.language.clone()
        };
        let changed = validate_contact(self.email.as_ref().unwrap_or(&before.email), Some(name))?;
        Ok((Buyer { account, language, ..changed }, reason))
    }
}

/// Changes the buyer of an order and e-mails the tickets to the new buyer.
///
/// # Errors
/// If the ledger rejects the command or is unavailable.
pub async fn change_buyer(
    app: &App,
    (key, secret): (Option<RequestKey>, Secret),
    order: OrderId,
    (buyer, reason): (Buyer, String),
    by: Option<AccountId>,
) -> Result<(), Problem> {
    Ok(app.selling.change_buyer(key, BuyerChange { order, buyer, secret, reason, by }).await?)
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
    caller: Caller,
    headers: HeaderMap,
    idempotency: IdempotencyKey,
    Json(wish): Json<BuyerChangeForm>,
) -> Result<axum::Json<OrderBody>, Problem> {
    let asker = guest_tokens::caller_credentials(&caller, &headers);
    let (proved, standing) = load_authorized_order(&app, id, &asker)?;
    app.authorize_seller(&caller, Permission::EditOrders, &proved.order, standing)?;
    if !standing.may_act_for_seller() {
        tracing::info!(order = %id, account = ?caller.account_id(), "buyer change rejected: the caller is not the organizer or support");
        return Err(Problem::forbidden(
            "only the event's organizer and support can change the buyer of an order",
        ));
    }
    let changed = wish.validate(&app, &proved.order)?;
    change_buyer(
        &app,
        (idempotency.key(), guest_tokens::new_secret(&idempotency)),
        id,
        changed,
        caller.account_id(),
    )
    .await?;
    order_response(&app, id, &asker)
}
