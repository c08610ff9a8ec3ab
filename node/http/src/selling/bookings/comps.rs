//! Complimentary tickets that an organizer issues.

use axum::extract::State;
use axum::http::HeaderMap;
use axum::response::Response;
use marquee_compile_once::compile_once;
use marquee_ledger::command::Secret;
use marquee_ledger::comps::CompRequest;
use marquee_ledger::order::Buyer;
use marquee_ledger::{AccountId, OrderId, PerformanceId, RequestKey};
use marquee_services::quotas::Quotas;
use marquee_services::selling::permissions::CallerCredentials;
use marquee_state::organizations::Permission;
use marquee_texts::Language;
use serde::Deserialize;
use utoipa::ToSchema;

use super::body::OrderBody;
use super::{order_response, validate_contact, validate_required_reason};
use crate::api::created::created_response;
use crate::extract::{Caller, Id, IdempotencyKey, Json};
use crate::routing::Routes;
use crate::routing::erased_handler::routes;
use crate::selling::guest_tokens;
use crate::selling::kills::authorize_performance;
use crate::selling::selection::{
    AreaTicketsRequest, BestAvailableRequest, SeatRequest, SeatRequestSchema, SeatResolver, SeatSelectionBody,
};
use crate::{App, Problem, routes};

pub(super) fn router(app: &App) -> Routes {
    Routes::new(app).api_route(&routes::PERFORMANCE_COMPS, routes!(create_comps))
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
    caller: Caller,
    headers: HeaderMap,
    idempotency: IdempotencyKey,
    Json(form): Json<CompForm>,
) -> Result<Response, Problem> {
    authorize_performance(&app, &caller, Permission::EditOrders, performance)?;
    let signed = caller.account()?;
    let keys = (idempotency.key(), guest_tokens::new_secret(&idempotency));
    let language = Language::negotiate(&headers, None);
    let id = Box::pin(issue_comps(&app, keys, performance, form, language, signed.account)).await?;
    let axum::Json(body) = order_response(&app, id, &CallerCredentials::from_claims(signed))?;
    created_response(format!("/v1/bookings/{id}"), &body)
}

/// Books complimentary tickets for a published performance. The caller must have authorized the request.
///
/// # Errors
/// If the form is invalid, a message quota is used up, or the ledger rejects the order.
#[compile_once]
pub async fn issue_comps(
    app: &App,
    (key, secret): (Option<RequestKey>, Secret),
    performance: PerformanceId,
    form: CompForm,
    language: Language,
    by: AccountId,
) -> Result<OrderId, Problem> {
    let CompForm { seats, best_available, areas, email, name, reason } = form;
    let language = app.selling.order_language(language.tag());
    let recipient = Buyer { language, ..validate_contact(&email, name)? };
    let reason = validate_required_reason(&reason)?;
    let resolver = SeatResolver::for_published(app, performance)?;
    let selection = resolver.resolve_selection(&SeatSelectionBody { seats, best_available, areas })?;
    let quotas = Quotas::for_comps(app, by, &recipient).await;
    let request = CompRequest { performance, selection, secret, recipient, reason, by };
    let issue = async {
        app.selling.issue_comps(key, request).await.map_err(|error| resolver.error_to_problem(error))
    };
    quotas.enforce(key, issue).await
}
