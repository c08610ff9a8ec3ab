//! Changing the buyer's name, e-mail address or answers on an order, for the event's organizer and support.

use std::collections::BTreeMap;

use axum::extract::State;
use marquee_http::credentials::guest_tokens;
use marquee_http::extract::{Id, IdempotencyKey, Json};
use marquee_http::{App, routes};
use marquee_ledger::OrderId;
use marquee_ledger::pricing::MAX_RULES;
use marquee_services::RequestContext;
use marquee_services::orders::after_sales;
use marquee_services::orders::after_sales::BuyerEdit;
use marquee_services::problem::Problem;
use marquee_services::sales::input::{NAME_CHARS_MAX, REASON_CHARS_MAX};
use marquee_views::checkout::input::validate_answers;
use marquee_views::orders::body::OrderBody;
use serde::Deserialize;
use utoipa::ToSchema;

use super::order_response;
use crate::constraints::constraints;

/// Buyer details to change. Omitted fields are unchanged.
#[derive(Debug, Clone, Deserialize, ToSchema)]
#[schema(as = BuyerChange)]
#[serde(deny_unknown_fields)]
pub(crate) struct BuyerChangeForm {
    /// The name on the tickets.
    #[schema(example = "Ada Lovelace")]
    pub name: Option<String>,
    /// E-mail address that receives the tickets.
    #[schema(example = "ada@example.com")]
    pub email: Option<String>,
    /// Whether to detach the order from the buyer's account.
    /// The new recipient opens the order through the link in their e-mail.
    #[serde(default)]
    pub leaves_account: bool,
    /// The reason, for the order's history.
    #[schema(example = "The address was mistyped")]
    pub reason: String,
}

impl BuyerChangeForm {
    pub(crate) fn into_edit(self) -> BuyerEdit {
        BuyerEdit {
            name: self.name,
            email: self.email,
            leaves_account: self.leaves_account,
            reason: self.reason,
        }
    }
}

/// Buyer details to change. Omitted fields are unchanged.
#[derive(Debug, Deserialize, ToSchema)]
#[schema(as = BuyerChange)]
#[serde(deny_unknown_fields)]
pub(super) struct OrderPatch {
    /// The name on the tickets.
    #[schema(example = "Ada Lovelace")]
    name: Option<String>,
    /// E-mail address that receives the tickets.
    #[schema(example = "ada@example.com")]
    email: Option<String>,
    /// Whether to detach the order from the buyer's account.
    /// The new recipient opens the order through the link in their e-mail.
    #[serde(default)]
    leaves_account: bool,
    /// New answers to checkout questions, by key. An empty answer is removed. Cannot be combined with `name`, `email`
    /// or `leaves_account`.
    answers: Option<BTreeMap<String, String>>,
    /// The reason, for the order's history.
    #[schema(example = "The address was mistyped")]
    reason: String,
}

constraints!(OrderPatch {
    email: email_constraint(),
    name: optional_line(NAME_CHARS_MAX),
    reason: non_blank_line(REASON_CHARS_MAX),
    answers: max_properties(MAX_RULES)
});

/// Change an order's name, e-mail address or answers
///
/// For the event's organizer and support, to correct the buyer of all bookings of a checkout. If someone else
/// attends one performance, use `POST /v1/tickets/{id}/transfer` instead.
/// The order gets a new link and new ticket codes, pending transfers are cancelled, and the tickets are sent
/// to the order's new e-mail address. Tickets that were already transferred stay with their holders.
///
/// A request with `answers` changes only those, which are validated as at checkout. The link and the codes stay valid.
#[utoipa::path(
    patch, operation_id = "patch", path = routes::BOOKING_PATCH.path, tag = "organizing",
    params(("id" = String, Path, description = "The order")),
    request_body = OrderPatch,
    responses((status = 200, description = "The updated order", body = OrderBody)),
)]
pub(super) async fn patch_buyer(
    State(app): State<App>,
    Id(id): Id<OrderId>,
    context: RequestContext,
    idempotency: IdempotencyKey,
    Json(patch): Json<OrderPatch>,
) -> Result<axum::Json<OrderBody>, Problem> {
    let OrderPatch { name, email, leaves_account, answers, reason } = patch;
    let key = idempotency.key();
    if let Some(answers) = answers {
        if name.is_some() || email.is_some() || leaves_account {
            return Err(Problem::invalid(
                "/answers",
                "change the answers and the buyer in separate requests",
            ));
        }
        after_sales::correct_answers(&context, key, id, validate_answers(answers)?, &reason).await?;
    } else {
        let edit = BuyerChangeForm { name, email, leaves_account, reason }.into_edit();
        after_sales::change_buyer(&context, key, guest_tokens::new_secret(&idempotency), id, &edit).await?;
    }
    order_response(&app, id, &context)
}
