//! Complimentary tickets that an organizer issues.

use axum::extract::State;
use axum::response::Response;
use marquee_http::credentials::guest_tokens;
use marquee_http::extract::{Id, IdempotencyKey, Json};
use marquee_http::routing::Routes;
use marquee_http::{App, api_handler, routes};
use marquee_ledger::checkout::comps::CompRequest;
use marquee_ledger::command::Secret;
use marquee_ledger::ids::TICKETS_PER_ORDER_MAX;
use marquee_ledger::orders::order::Buyer;
use marquee_ledger::{AccountId, OrderId, PerformanceId, RequestKey};
use marquee_services::RequestContext;
use marquee_services::holds::inventory;
use marquee_services::problem::Problem;
use marquee_services::sales::input::{Contact, NAME_CHARS_MAX, REASON_CHARS_MAX, validate_contact};
use marquee_texts::Language;
use marquee_views::holds::selection::{
    AreaTicketsRequest, BestAvailableRequest, SeatRequest, SeatRequestSchema, SeatResolver, SeatSelectionBody,
};
use marquee_views::orders::body::OrderBody;
use serde::Deserialize;
use utoipa::ToSchema;

use crate::constraints::constraints;
use crate::created::created_response;
use crate::orders::order_response;

pub(crate) fn router(app: &App) -> Routes {
    Routes::new(app).api_route(&routes::PERFORMANCE_COMPS, api_handler!(create_comps))
}

/// Complimentary tickets to issue. Specify exactly one of `seats`, `best_available` and `areas`.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct CompForm {
    /// Specific seats, all or none.
    #[schema(value_type = Option<Vec<SeatRequestSchema>>)]
    seats: Option<Vec<SeatRequest>>,
    /// The best available adjacent seats.
    best_available: Option<BestAvailableRequest>,
    /// General-admission tickets.
    areas: Option<Vec<AreaTicketsRequest>>,
    /// The recipient's e-mail address.
    #[schema(example = "ada@example.com")]
    email: String,
    /// The name on the tickets.
    name: Option<String>,
    /// A note that only staff see.
    #[schema(example = "Press")]
    reason: String,
}

constraints!(CompForm {
    seats: item_count(1..=TICKETS_PER_ORDER_MAX),
    areas: item_count(1..=TICKETS_PER_ORDER_MAX),
    email: email_constraint(),
    name: optional_line(NAME_CHARS_MAX),
    reason: non_blank_line(REASON_CHARS_MAX)
});

/// Issue complimentary tickets
///
/// Books free tickets and e-mails them to the recipient, in the language of the request. The sale period, the waiting
/// room and the ticket limit do not apply.
#[utoipa::path(
    post, operation_id = "issue_comps", path = routes::PERFORMANCE_COMPS.path, tag = "organizing",
    params(("id" = String, Path, description = "The performance")),
    request_body = CompForm,
    responses((status = 201, description = "The order", body = OrderBody)),
)]
async fn create_comps(
    State(app): State<App>,
    Id(performance): Id<PerformanceId>,
    context: RequestContext,
    idempotency: IdempotencyKey,
    Json(form): Json<CompForm>,
) -> Result<Response, Problem> {
    let CompForm { seats, best_available, areas, email, name, reason } = form;
    let resolver = SeatResolver::for_published(&app, performance)?;
    let selection = resolver.resolve_selection(&SeatSelectionBody { seats, best_available, areas })?;
    let key = idempotency.key();
    let secret = guest_tokens::new_secret(&idempotency);
    let recipient = Contact::new(Some(email), name);
    let id =
        inventory::issue_comps(&context, key, secret, performance, selection, recipient, &reason).await?;
    created_response(format!("/v1/bookings/{id}"), &order_response(&app, id, &context)?.0)
}

/// Books complimentary tickets for a published performance. The caller must have authorized the request.
pub async fn issue_comps(
    app: &App,
    (key, secret): (Option<RequestKey>, Secret),
    performance: PerformanceId,
    form: CompForm,
    language: Language,
    by: AccountId,
) -> Result<OrderId, Problem> {
    let CompForm { seats, best_available, areas, email, name, reason } = form;
    let resolver = SeatResolver::for_published(app, performance)?;
    let selection = resolver.resolve_selection(&SeatSelectionBody { seats, best_available, areas })?;
    let recipient = Buyer { language: language.tag().to_owned(), ..validate_contact(&email, name)? };
    inventory::submit_comps(app, key, CompRequest { performance, selection, secret, recipient, reason, by })
        .await
}
