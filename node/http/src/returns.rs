//! The waitlist for performances that are sold out or not on sale yet.

use axum::extract::State;
use axum::http::{HeaderMap, StatusCode};
use marquee_ledger::PerformanceId;
use marquee_ledger::terms::PerformanceStatus;
use marquee_services::waiting;
use marquee_state::accounts::EmailAddress;
use marquee_state::messages::Wisher;
use marquee_texts::Language;
use serde::Deserialize;
use utoipa::ToSchema;
use utoipa_axum::routes;

use super::announcements::sends;
use super::extract::{Caller, Client, Id, Idempotency, Json};
use super::problem::Problem;
use super::routing::Routes;
use super::{App, kinds, routes};

pub(crate) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api(&routes::PERFORMANCE_RETURNS_POST, routes!(ask))
        .api(&routes::PERFORMANCE_RETURNS_DELETE, routes!(ask_no_more))
}

/// A request to join the waitlist.
#[derive(Debug, Default, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct ReturnsForm {
    /// E-mail address to notify. Omit it when signed in.
    email: Option<String>,
}

/// Adds an account, or a guest's e-mail address, to a performance's waitlist.
///
/// # Errors
/// `not-sold-out` while tickets are available; `line-full` if the waitlist is full; `invalid` for an invalid
/// e-mail address; `rate-limited` after too many guest requests from one network.
pub async fn wish(
    app: &App,
    (caller, Client(address)): (&Caller, Client),
    id: PerformanceId,
    email: Option<&str>,
    language: Language,
) -> Result<(), Problem> {
    sends(app)?;
    let performance = app.selling.performance(id).ok_or_else(|| Problem::not_found("performance"))?;
    if performance.status == PerformanceStatus::Cancelled {
        return Err(Problem::new(kinds::PERFORMANCE_CANCELLED));
    }
    if app.now_ms() >= performance.schedule.sold_until_ms() {
        return Err(Problem::new(kinds::SALE_OVER));
    }
    let who = match caller.account_id() {
        Some(account) => Wisher::Account(account),
        None => {
            let email = email.unwrap_or_default().parse::<EmailAddress>();
            let email = email.map_err(|error| Problem::invalid("/email", &error.to_string()))?;
            // Rate-limit guests so that this cannot be used to flood other people's inboxes.
            app.limits.sign_up(address)?;
            Wisher::Guest(email)
        }
    };
    let has_begun = app.now_ms() >= performance.schedule.on_sale_from_ms;
    if has_begun && app.selling.full([id])?.is_empty() && !app.is_box_office_only(id.partition()) {
        return Err(Problem::new(kinds::NOT_SOLD_OUT));
    }
    let wished = waiting::wish(&app.replica, id, who, language.tag()).await?;
    wished.map_err(|refusal| Problem::new(kinds::LINE_FULL).detail(refusal.to_string()))
}

/// Join a performance's waitlist
///
/// For a performance that is sold out, not on sale yet, or whose box office is offline. You get one e-mail
/// each time seats become available. People are notified in the order in which they joined: five per seat,
/// and more after half an hour if the seat is still available. You leave the waitlist when you buy, when the
/// performance is over, or through the unsubscribe link in the e-mail.
#[utoipa::path(
    post, path = routes::PERFORMANCE_RETURNS_POST.path, tag = "performances",
    params(("id" = String, Path, description = "The performance")),
    request_body = ReturnsForm,
    responses((status = 202, description = "You are on the waitlist")),
)]
async fn ask(
    State(app): State<App>,
    Id(performance): Id<PerformanceId>,
    caller: Caller,
    address: Client,
    headers: HeaderMap,
    // Joining twice adds one entry, with or without an idempotency key.
    _key: Idempotency,
    Json(form): Json<ReturnsForm>,
) -> Result<StatusCode, Problem> {
    let language = Language::of_visit(&headers, None);
    wish(&app, (&caller, address), performance, form.email.as_deref(), language).await?;
    Ok(StatusCode::ACCEPTED)
}

/// Leave a performance's waitlist
#[utoipa::path(
    delete, path = routes::PERFORMANCE_RETURNS_DELETE.path, tag = "performances",
    params(("id" = String, Path, description = "The performance")),
    responses((status = 204, description = "You are no longer on the waitlist")),
)]
async fn ask_no_more(
    State(app): State<App>,
    Id(performance): Id<PerformanceId>,
    caller: Caller,
) -> Result<StatusCode, Problem> {
    let who = Wisher::Account(caller.account()?.account);
    waiting::unwish(&app.replica, performance, who).await?;
    Ok(StatusCode::NO_CONTENT)
}
