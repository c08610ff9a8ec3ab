//! Routes for two-factor authentication, and the confirmation of sensitive changes.

use axum::extract::State;
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse, Response};
use marquee_http::extract::{Caller, IdempotencyKey, Json};
use marquee_http::routing::Routes;
use marquee_http::{App, api_handler, routes};
use marquee_services::RequestContext;
use marquee_services::accounts::second_factor::Status;
use marquee_services::accounts::use_cases;
use marquee_services::problem::Problem;
use marquee_state::accounts::Password;
use marquee_views::accounts::bodies::deserialize_password;
use marquee_views::accounts::second_factor::enrollment_url;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::TargetAccount;

pub(crate) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api_route(&routes::TWO_FACTOR, api_handler!(read_two_factor))
        .api_route(&routes::TWO_FACTOR_KEY, api_handler!(read_enrollment_key))
        .api_route(&routes::TWO_FACTOR_POST, api_handler!(enable_two_factor))
        .api_route(&routes::TWO_FACTOR_DELETE, api_handler!(disable_two_factor))
        .api_route(&routes::RECOVERY_CODES, api_handler!(replace_recovery_codes))
        .api_route(&routes::TWO_FACTOR_RESET, api_handler!(reset_two_factor))
}

/// The state of your two-factor authentication.
#[derive(Serialize, ToSchema)]
#[schema(as = TwoFactor)]
struct TwoFactorBody {
    /// Whether signing in requires a one-time code.
    enabled: bool,
    /// The number of unused recovery codes.
    recovery_codes_left: usize,
}

/// The key to add to an authenticator app.
#[derive(Serialize, ToSchema)]
#[schema(as = TwoFactorKey)]
struct EnrollmentKeyBody {
    /// The TOTP key, in base32.
    secret: String,
    /// The same key as an `otpauth://` URL, for a QR code.
    otpauth_url: String,
}

/// Confirmation for enabling two-factor authentication.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = TwoFactorEnrollment)]
struct EnrollmentForm {
    #[serde(deserialize_with = "deserialize_password")]
    #[schema(value_type = String, format = Password, example = "correct horse battery staple")]
    current_password: Password,
    /// The current code from the authenticator app.
    #[schema(example = "287082")]
    code: String,
}

/// Confirmation for reading the key to enroll, or for disabling two-factor authentication.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = TwoFactorConfirmation)]
struct ConfirmationForm {
    #[serde(deserialize_with = "deserialize_password")]
    #[schema(value_type = String, format = Password, example = "correct horse battery staple")]
    current_password: Password,
}

/// A new set of recovery codes.
#[derive(Serialize, ToSchema)]
#[schema(as = RecoveryCodes)]
struct RecoveryCodesBody {
    /// Ten codes, shown only once. Each replaces one code from the authenticator app.
    recovery_codes: Vec<String>,
}

/// Get your two-factor authentication status
#[utoipa::path(
    get, path = routes::TWO_FACTOR.path, tag = "accounts",
    responses((status = 200, description = "The status", body = TwoFactorBody)),
)]
async fn read_two_factor(State(app): State<App>, caller: Caller) -> Result<Response, Problem> {
    let body = match app.accounts().second_factor_status(caller.account()?)? {
        Status::Enabled { recovery_codes_left } => TwoFactorBody { enabled: true, recovery_codes_left },
        Status::Disabled => TwoFactorBody { enabled: false, recovery_codes_left: 0 },
    };
    Ok(([(header::CACHE_CONTROL, "no-store")], axum::Json(body)).into_response())
}

/// Get the key to enroll
///
/// The key is valid for this session, until the account changes.
#[utoipa::path(
    post, path = routes::TWO_FACTOR_KEY.path, tag = "accounts",
    request_body = ConfirmationForm,
    responses((status = 200, description = "The key", body = EnrollmentKeyBody)),
)]
async fn read_enrollment_key(
    context: RequestContext,
    State(app): State<App>,
    _key: IdempotencyKey,
    Json(body): Json<ConfirmationForm>,
) -> Result<Response, Problem> {
    let (secret, email) = use_cases::enrollment_key(&context, Some(body.current_password)).await?;
    let body =
        EnrollmentKeyBody { secret: secret.to_base32(), otpauth_url: enrollment_url(&app, &secret, &email) };
    Ok(([(header::CACHE_CONTROL, "no-store")], axum::Json(body)).into_response())
}

/// Enable two-factor authentication
///
/// Enrolls the key from `POST /v1/accounts/me/two-factor/key`, and ends your other sessions.
#[utoipa::path(
    post, path = routes::TWO_FACTOR_POST.path, tag = "accounts",
    request_body = EnrollmentForm,
    responses((status = 200, description = "The recovery codes", body = RecoveryCodesBody)),
)]
async fn enable_two_factor(
    context: RequestContext,
    idempotency: IdempotencyKey,
    Json(body): Json<EnrollmentForm>,
) -> Result<axum::Json<RecoveryCodesBody>, Problem> {
    let key = idempotency.key();
    let seed = idempotency.derive_secret("recovery codes");
    let context = context.with_code(Some(&body.code));
    let password = Some(body.current_password);
    let recovery_codes = use_cases::enable_second_factor(&context, key, password, seed).await?;
    Ok(axum::Json(RecoveryCodesBody { recovery_codes }))
}

/// Disable two-factor authentication
///
/// Also ends your other sessions.
#[utoipa::path(
    delete, path = routes::TWO_FACTOR_DELETE.path, tag = "accounts",
    params(("Marquee-OTP" = Option<String>, Header, description = "A one-time code")),
    request_body = ConfirmationForm,
    responses((status = 204, description = "Two-factor authentication is off")),
)]
async fn disable_two_factor(
    context: RequestContext,
    idempotency: IdempotencyKey,
    Json(body): Json<ConfirmationForm>,
) -> Result<StatusCode, Problem> {
    use_cases::disable_second_factor(&context, idempotency.key(), Some(body.current_password)).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Replace your recovery codes
///
/// The previous codes stop working.
#[utoipa::path(
    post, path = routes::RECOVERY_CODES.path, tag = "accounts",
    params(("Marquee-OTP" = Option<String>, Header, description = "A one-time code")),
    responses((status = 200, description = "The new recovery codes", body = RecoveryCodesBody)),
)]
async fn replace_recovery_codes(
    context: RequestContext,
    idempotency: IdempotencyKey,
) -> Result<axum::Json<RecoveryCodesBody>, Problem> {
    let key = idempotency.key();
    let seed = idempotency.derive_secret("recovery codes");
    let recovery_codes = use_cases::replace_recovery_codes(&context, key, seed).await?;
    Ok(axum::Json(RecoveryCodesBody { recovery_codes }))
}

/// Reset an account's two-factor authentication
///
/// For operators, after the owner has lost both the device and the recovery codes. Removes the second factor, ends
/// the account's sessions and notifies the owner. Verify the owner's identity first.
#[utoipa::path(
    post, path = routes::TWO_FACTOR_RESET.path, tag = "accounts",
    params(
        ("id" = String, Path, description = "An account's id"),
        ("Marquee-OTP" = Option<String>, Header, description = "A one-time code, if you use two-factor authentication"),
    ),
    responses((status = 204, description = "The password alone signs in again")),
)]
async fn reset_two_factor(
    context: RequestContext,
    subject: TargetAccount,
    idempotency: IdempotencyKey,
) -> Result<StatusCode, Problem> {
    use_cases::reset_second_factor(&context, idempotency.key(), subject.account).await?;
    Ok(StatusCode::NO_CONTENT)
}
