//! The waitlist for performances that are sold out or not on sale yet.

use axum::extract::State;
use axum::http::StatusCode;
use marquee_http::extract::{Caller, Id, IdempotencyKey, Json};
use marquee_http::routing::Routes;
use marquee_http::{App, api_handler, routes};
use marquee_ledger::PerformanceId;
use marquee_services::RequestContext;
use marquee_services::problem::Problem;
use marquee_services::waitlist::notifications;
use marquee_services::waitlist::use_cases::request_notification;
use marquee_state::messages::WaitlistMember;
use serde::Deserialize;
use utoipa::ToSchema;

use crate::constraints::constraints;

pub(crate) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api_route(&routes::PERFORMANCE_RETURNS_POST, api_handler!(join_waitlist))
        .api_route(&routes::PERFORMANCE_RETURNS_DELETE, api_handler!(leave_waitlist))
}

/// A request to join the waitlist.
#[derive(Debug, Default, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = ReturnsForm)]
struct JoinWaitlistForm {
    /// E-mail address to notify. Omit it when signed in.
    email: Option<String>,
}

constraints!(JoinWaitlistForm { email: email_constraint() });

/// Join a performance's waitlist
///
/// For a performance that is sold out, not on sale yet, or whose box office is offline. You get one e-mail
/// each time seats become available. People are notified in the order in which they joined: five per seat,
/// and more after half an hour if the seat is still available. You leave the waitlist when you buy, when the
/// performance is over, or through the unsubscribe link in the e-mail.
#[utoipa::path(
    post, operation_id = "subscribe_to_returns", path = routes::PERFORMANCE_RETURNS_POST.path, tag = "performances",
    params(("id" = String, Path, description = "The performance")),
    request_body = JoinWaitlistForm,
    responses((status = 202, description = "You are on the waitlist")),
)]
async fn join_waitlist(
    Id(performance): Id<PerformanceId>,
    context: RequestContext,
    // Joining twice adds one entry, with or without an idempotency key.
    _key: IdempotencyKey,
    Json(form): Json<JoinWaitlistForm>,
) -> Result<StatusCode, Problem> {
    request_notification(&context, performance, form.email.as_deref()).await?;
    Ok(StatusCode::ACCEPTED)
}

/// Leave a performance's waitlist
#[utoipa::path(
    delete, operation_id = "ask_no_more", path = routes::PERFORMANCE_RETURNS_DELETE.path, tag = "performances",
    params(("id" = String, Path, description = "The performance")),
    responses((status = 204, description = "You are no longer on the waitlist")),
)]
async fn leave_waitlist(
    State(app): State<App>,
    Id(performance): Id<PerformanceId>,
    caller: Caller,
) -> Result<StatusCode, Problem> {
    let who = WaitlistMember::Account(caller.account()?.account);
    notifications::leave_waitlist(&app.replica, performance, who).await?;
    Ok(StatusCode::NO_CONTENT)
}
