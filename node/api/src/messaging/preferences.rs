//! SMS and push preferences, the account's mobile number, and extra reminders. The leader of the account's
//! Raft group handles these requests.

use axum::extract::State;
use axum::http::StatusCode;
use marquee_http::extract::{Caller, IdempotencyKey, Json};
use marquee_http::routing::Routes;
use marquee_http::{App, api_handler, routes};
use marquee_services::RequestContext;
use marquee_services::messaging::preferences;
use marquee_services::problem::Problem;
use marquee_state::messages::command::ProfileChange;
use marquee_state::messages::preferences::{NotificationKind, ReminderLeadTime};
use marquee_views::messaging::preferences::{PhoneBody, PreferencesBody};
use serde::Deserialize;
use utoipa::ToSchema;

use crate::constraints::constraints;

pub(crate) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api_route(&routes::NOTIFICATION_PREFERENCES, api_handler!(read_preferences))
        .api_route(&routes::NOTIFICATION_PREFERENCES_PUT, api_handler!(put_preferences))
        .api_route(&routes::PHONE, api_handler!(read_phone))
        .api_route(&routes::PHONE_PUT, api_handler!(put_phone))
        .api_route(&routes::PHONE_DELETE, api_handler!(delete_phone))
        .api_route(&routes::PHONE_PROOF, api_handler!(verify_phone))
}

constraints!(PreferencesBody {
    sms: each_item(one_of(NotificationKind::ALL.map(NotificationKind::name))),
    push: each_item(one_of(NotificationKind::ALL.map(NotificationKind::name))),
    reminders: each_item(one_of(ReminderLeadTime::ALL.map(ReminderLeadTime::name)))
});

/// A mobile number for SMS.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct PhoneForm {
    /// A mobile number with its country code.
    number: String,
}

constraints!(PhoneForm { number: matching_pattern("[+][1-9][0-9]{6,14}", "+12025550143") });

/// A verification code for a mobile number.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = PhoneProof)]
struct PhoneVerificationForm {
    /// The six-digit code sent to the number.
    code: String,
}

constraints!(PhoneVerificationForm { code: matching_pattern("[0-9]{6}", "204816") });

/// Get your SMS, push and reminder preferences
#[utoipa::path(
    get, path = routes::NOTIFICATION_PREFERENCES.path, tag = "accounts",
    responses((status = 200, description = "Your preferences", body = PreferencesBody)),
)]
async fn read_preferences(
    State(app): State<App>,
    caller: Caller,
) -> Result<axum::Json<PreferencesBody>, Problem> {
    let (profile, _written) = preferences::load_profile(&app, caller.account()?)?;
    Ok(axum::Json((&profile.preferences).into()))
}

/// Set your SMS, push and reminder preferences
///
/// SMS and push messages use the first supported language in `Accept-Language`.
#[utoipa::path(
    put, path = routes::NOTIFICATION_PREFERENCES_PUT.path, tag = "accounts",
    request_body = PreferencesBody,
    responses((status = 200, description = "Your preferences", body = PreferencesBody)),
)]
async fn put_preferences(
    context: RequestContext,
    Json(body): Json<PreferencesBody>,
) -> Result<axum::Json<PreferencesBody>, Problem> {
    let chosen = body.to_preferences(context.locale())?;
    let body = (&chosen).into();
    preferences::update_profile(&context, ProfileChange::Prefer(chosen)).await?;
    Ok(axum::Json(body))
}

/// Get your mobile number and recent messages
#[utoipa::path(
    get, path = routes::PHONE.path, tag = "accounts",
    responses((status = 200, description = "Your mobile number and recent messages", body = PhoneBody)),
)]
async fn read_phone(State(app): State<App>, caller: Caller) -> Result<axum::Json<PhoneBody>, Problem> {
    let (profile, written) = preferences::load_profile(&app, caller.account()?)?;
    Ok(axum::Json(PhoneBody::new(&app, &profile, &written)))
}

/// Set your mobile number
///
/// Sends a verification code that is valid for ten minutes, at most five times a day. Your e-mail address
/// must be confirmed first.
#[utoipa::path(
    put, path = routes::PHONE_PUT.path, tag = "accounts",
    request_body = PhoneForm,
    responses((status = 202, description = "A code is being sent, unless the number is already verified")),
)]
async fn put_phone(context: RequestContext, Json(form): Json<PhoneForm>) -> Result<StatusCode, Problem> {
    preferences::send_verification_code(&context, &form.number).await?;
    Ok(StatusCode::ACCEPTED)
}

/// Verify your mobile number
#[utoipa::path(
    post, operation_id = "prove_phone", path = routes::PHONE_PROOF.path, tag = "accounts",
    request_body = PhoneVerificationForm,
    responses((status = 204, description = "The number is verified")),
)]
async fn verify_phone(
    context: RequestContext,
    // Verifying is idempotent, with or without a key.
    _key: IdempotencyKey,
    Json(form): Json<PhoneVerificationForm>,
) -> Result<StatusCode, Problem> {
    preferences::verify_code(&context, &form.code).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Remove your mobile number
#[utoipa::path(
    delete, path = routes::PHONE_DELETE.path, tag = "accounts",
    responses((status = 204, description = "The number was removed")),
)]
async fn delete_phone(context: RequestContext) -> Result<StatusCode, Problem> {
    preferences::update_profile(&context, ProfileChange::RemovePhone).await?;
    Ok(StatusCode::NO_CONTENT)
}
