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
use marquee_services::orders::buyer_change::{BuyerEdit, change_buyer};
use marquee_services::problem::Problem;
use marquee_services::sales::input::{NAME_CHARS_MAX, REASON_CHARS_MAX};
use marquee_views::checkout::input::validate_answers;
use marquee_views::orders::body::OrderBody;
use serde::Deserialize;
use utoipa::ToSchema;

use super::order_response;
use crate::constraints::constraints;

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
    /// Whether the order goes to another person, which deletes the former buyer's answers, billing address, attendees'
    /// names, contact details and marketing consent. A correction keeps them. Defaults to `true` if both the name and the
    /// e-mail address change, or with `leaves_account`. An explicit `true` also detaches the order from its account.
    handover: Option<bool>,
    /// Whether to detach the order from the buyer's account.
    /// The new recipient opens the order through the link in their e-mail.
    #[serde(default)]
    leaves_account: bool,
    /// New answers to checkout questions, by key. An empty answer is removed. Cannot be combined with `name`, `email`,
    /// `handover` or `leaves_account`.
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
/// For the event's organizer and support, to correct the buyer of all bookings of a checkout, or to hand them over to
/// another person. If someone else attends one performance, use `POST /v1/tickets/{id}/transfer` instead.
/// The order gets a new link and new ticket codes, pending transfers are cancelled, and the tickets are sent
/// to the order's new e-mail address. Tickets that were already transferred stay with their holders.
///
/// A request with `answers` changes only those, which are validated as at checkout. The link and the codes stay valid.
#[utoipa::path(
    patch, operation_id = "update_booking", path = routes::BOOKING_PATCH.path, tag = "organizing",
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
    let OrderPatch { name, email, handover, leaves_account, answers, reason } = patch;
    let key = idempotency.key();
    if let Some(answers) = answers {
        if name.is_some() || email.is_some() || handover.is_some() || leaves_account {
            return Err(Problem::invalid(
                "/answers",
                "change the answers and the buyer in separate requests",
            ));
        }
        after_sales::correct_answers(&context, key, id, validate_answers(answers)?, &reason).await?;
    } else {
        let edit = BuyerEdit { name, email, is_handover: handover, leaves_account, reason };
        change_buyer(&context, key, guest_tokens::new_secret(&idempotency), id, &edit).await?;
    }
    order_response(&app, id, &context)
}
