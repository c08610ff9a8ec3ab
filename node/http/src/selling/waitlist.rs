//! The waitlist for performances that are sold out or not on sale yet.

use axum::extract::State;
use axum::http::{HeaderMap, StatusCode};
use marquee_compile_once::compile_once;
use marquee_ledger::PerformanceId;
use marquee_ledger::terms::PerformanceStatus;
use marquee_services::selling::waitlist;
use marquee_state::accounts::EmailAddress;
use marquee_state::messages::WaitlistMember;
use marquee_texts::Language;
use serde::Deserialize;
use utoipa::ToSchema;

use crate::extract::{Caller, ClientIp, Id, IdempotencyKey, Json};
use crate::messaging::announcements::require_email_enabled;
use crate::problem::Problem;
use crate::routing::Routes;
use crate::routing::erased_handler::routes;
use crate::{App, kinds, routes};

pub(crate) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api_route(&routes::PERFORMANCE_RETURNS_POST, routes!(join_waitlist))
        .api_route(&routes::PERFORMANCE_RETURNS_DELETE, routes!(leave_waitlist))
}

/// A request to join the waitlist.
#[derive(Debug, Default, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = ReturnsForm)]
struct JoinWaitlistForm {
    /// E-mail address to notify. Omit it when signed in.
    email: Option<String>,
}

/// Adds an account, or a guest's e-mail address, to a performance's waitlist.
///
/// # Errors
/// `not-sold-out` while tickets are available; `line-full` if the waitlist is full; `invalid` for an invalid
/// e-mail address; `rate-limited` after too many guest requests from one network.
#[compile_once]
pub async fn add_to_waitlist(
    app: &App,
    (caller, ClientIp(address)): (&Caller, ClientIp),
    id: PerformanceId,
    email: Option<&str>,
    language: Language,
) -> Result<(), Problem> {
    require_email_enabled(app)?;
    let performance = app.selling.performance(id).ok_or_else(|| Problem::not_found("performance"))?;
    if performance.status == PerformanceStatus::Cancelled {
        return Err(Problem::new(kinds::PERFORMANCE_CANCELLED));
    }
    if app.now_ms() >= performance.schedule.sold_until_ms() {
        return Err(Problem::new(kinds::SALE_OVER));
    }
    let who = match caller.account_id() {
        Some(account) => WaitlistMember::Account(account),
        None => {
            let email = email.unwrap_or_default().parse::<EmailAddress>();
            let email = email.map_err(|error| Problem::invalid("/email", &error.to_string()))?;
            // Rate-limit guests so that this cannot be used to flood other people's inboxes.
            app.limits.count_sign_up(address)?;
            WaitlistMember::Guest(email)
        }
    };
    let has_begun = app.now_ms() >= performance.schedule.on_sale_from_ms;
    if has_begun
        && app.selling.sold_out_performances([id])?.is_empty()
        && !app.is_box_office_only(id.partition())
    {
        return Err(Problem::new(kinds::NOT_SOLD_OUT));
    }
    let wished = waitlist::join_waitlist(&app.replica, id, who, language.tag()).await?;
    wished.map_err(|refusal| Problem::new(kinds::LINE_FULL).detail(refusal.to_string()))
}

/// Join a performance's waitlist
///
/// For a performance that is sold out, not on sale yet, or whose box office is offline. You get one e-mail
/// each time seats become available. People are notified in the order in which they joined: five per seat,
/// and more after half an hour if the seat is still available. You leave the waitlist when you buy, when the
/// performance is over, or through the unsubscribe link in the e-mail.
#[utoipa::path(
    post, operation_id = "ask", path = routes::PERFORMANCE_RETURNS_POST.path, tag = "performances",
    params(("id" = String, Path, description = "The performance")),
    request_body = JoinWaitlistForm,
    responses((status = 202, description = "You are on the waitlist")),
)]
async fn join_waitlist(
    State(app): State<App>,
    Id(performance): Id<PerformanceId>,
    caller: Caller,
    address: ClientIp,
    headers: HeaderMap,
    // Joining twice adds one entry, with or without an idempotency key.
    _key: IdempotencyKey,
    Json(form): Json<JoinWaitlistForm>,
) -> Result<StatusCode, Problem> {
    let language = Language::negotiate(&headers, None);
    add_to_waitlist(&app, (&caller, address), performance, form.email.as_deref(), language).await?;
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
    waitlist::leave_waitlist(&app.replica, performance, who).await?;
    Ok(StatusCode::NO_CONTENT)
}
