//! Session routes: sign-in, token refresh and sign-out.

use axum::extract::{Path, State};
use axum::http::{HeaderMap, HeaderValue, StatusCode, header};
use axum::response::{AppendHeaders, IntoResponse, Response};
use marquee_formats::timestamps::format_timestamp;
use marquee_http::credentials::cookies;
use marquee_http::extract::headers::user_agent;
use marquee_http::extract::{Caller, IdempotencyKey, Json};
use marquee_http::routing::Routes;
use marquee_http::{App, api_handler, routes};
use marquee_services::accounts::sign_in::SessionRequest;
use marquee_services::accounts::{Error, SessionTokens, authentication};
use marquee_services::problem::{Problem, kinds};
use marquee_state::accounts::second_factor::OneTimeCode;
use marquee_state::accounts::{Password, RefreshToken, SessionId};
use marquee_views::accounts::bodies::{SessionInfoBody, deserialize_password};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::accounts::GuestContext;

pub(crate) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api_route(&routes::SESSIONS, api_handler!(list_sessions))
        .api_route(&routes::SESSIONS_POST, api_handler!(sign_in))
        .api_route(&routes::SESSIONS_DELETE, api_handler!(sign_out_everywhere))
        .api_route(&routes::SESSION_REFRESH, api_handler!(refresh_session))
        .api_route(&routes::SESSION_CURRENT, api_handler!(sign_out))
        .api_route(&routes::SESSION, api_handler!(end_session))
}

/// Sign-in credentials.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = SignIn)]
struct SignInForm {
    #[schema(example = "ann@example.com")]
    email: String,
    #[serde(deserialize_with = "deserialize_password")]
    #[schema(value_type = String, format = Password, example = "correct horse battery staple")]
    password: Password,
    /// A code from the authenticator app, or a recovery code. Only for accounts with two-factor authentication.
    code: Option<String>,
}

/// A request to refresh a session's tokens.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = Refresh)]
struct RefreshTokenForm {
    /// The refresh token from the last sign-in or refresh.
    refresh_token: String,
}

/// The tokens of a session.
#[derive(Serialize, ToSchema)]
#[schema(as = Session)]
struct SessionTokensBody {
    /// Authenticates requests. Send it as `Authorization: Bearer ...`.
    access_token: String,
    /// Can be exchanged once for new tokens. Protect it like a password.
    refresh_token: String,
    /// Expiry time of the access token.
    #[schema(example = "2026-12-05T19:30:00Z")]
    expires_at: String,
    #[schema(example = "acc_01hqj8p6q80000040000000080")]
    account_id: String,
}

/// Your active sessions.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Stays)]
struct SessionListBody {
    /// Up to 20 sessions, most recently used first.
    items: Vec<SessionInfoBody>,
}

/// List your sessions
///
/// Lists the devices on which you are signed in.
#[utoipa::path(
    operation_id = "list_sessions",
    get, path = routes::SESSIONS.path, tag = "accounts",
    responses((status = 200, description = "The active sessions", body = SessionListBody)),
)]
async fn list_sessions(
    State(app): State<App>,
    caller: Caller,
) -> Result<axum::Json<SessionListBody>, Problem> {
    let by = caller.account()?;
    let sessions = app.accounts().sessions(by)?;
    Ok(axum::Json(SessionListBody {
        items: sessions.iter().map(|session| SessionInfoBody::new(session, by)).collect(),
    }))
}

/// End one of your sessions
///
/// Signs out that device. Succeeds even if the session has already ended.
#[utoipa::path(
    delete, operation_id = "end_session", path = routes::SESSION.path, tag = "accounts",
    params(("id" = String, Path, description = "The session")),
    responses((status = 204, description = "The session has ended")),
)]
async fn end_session(
    State(app): State<App>,
    Path(id): Path<String>,
    caller: Caller,
) -> Result<StatusCode, Problem> {
    let by = caller.account()?;
    let id: SessionId = id.parse().map_err(|_error| Problem::not_found("session"))?;
    app.accounts().end_session(by, id).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Sign in
///
/// Starts a session. An account can have 20 sessions; a further one ends the least recently used. A sign-in
/// from a new device triggers an e-mail to the account. A device is new if it lacks the cookie set by this
/// response or, for API clients, if its user agent or network is new.
///
/// If the password is correct and the account uses two-factor authentication, a request without `code` fails with
/// `code-required`.
#[utoipa::path(
    post, path = routes::SESSIONS_POST.path, tag = "accounts",
    request_body = SignInForm,
    responses((status = 201, description = "The session's tokens", body = SessionTokensBody,
        headers(("Location" = String, description = "URL to delete in order to sign out")))),
)]
async fn sign_in(
    GuestContext(context): GuestContext,
    State(app): State<App>,
    idempotency: IdempotencyKey,
    headers: HeaderMap,
    Json(body): Json<SignInForm>,
) -> Result<Response, Problem> {
    let is_known = |email: &str| cookies::is_known_browser(&app, &headers, email);
    let key = idempotency.key();
    let secret = idempotency.derive_secret("refresh token");
    let code = body.code.as_deref().and_then(OneTimeCode::parse);
    let request = SessionRequest { key, secret, agent: user_agent(&headers), code };
    let step = authentication::sign_in(&context, request, &body.email, body.password, &is_known).await?;
    let (signed_in, folded) = step.map_err(Error::CodeRequired)?;
    let location = (header::LOCATION, HeaderValue::from_static(routes::SESSION_CURRENT.path));
    let known =
        cookies::known_browser_cookie(&app, &headers, &folded).map(|cookie| (header::SET_COOKIE, cookie));
    let cookie = AppendHeaders(known);
    Ok((StatusCode::CREATED, [location], cookie, axum::Json(session_tokens_body(signed_in))).into_response())
}

/// Refresh a session
///
/// Exchanges the refresh token for new tokens. If the response is lost, you can repeat the request within 30
/// seconds. After that, reusing the token ends the session, because it indicates that the token was stolen.
#[utoipa::path(
    post, operation_id = "refresh_session", path = routes::SESSION_REFRESH.path, tag = "accounts",
    request_body = RefreshTokenForm,
    responses((status = 200, description = "The session's new tokens", body = SessionTokensBody)),
)]
async fn refresh_session(
    State(app): State<App>,
    idempotency: IdempotencyKey,
    Json(body): Json<RefreshTokenForm>,
) -> Result<axum::Json<SessionTokensBody>, Problem> {
    let token: RefreshToken =
        body.refresh_token.parse().map_err(|_garbage| Problem::new(kinds::REFRESH_INVALID))?;
    Ok(axum::Json(session_tokens_body(app.accounts().refresh(idempotency.key(), &token).await?)))
}

/// Sign out
///
/// Ends the current session. Its tokens are no longer accepted.
#[utoipa::path(
    delete, path = routes::SESSION_CURRENT.path, tag = "accounts",
    responses((status = 204, description = "The session has ended")),
)]
async fn sign_out(State(app): State<App>, caller: Caller) -> Result<StatusCode, Problem> {
    let by = caller.account()?;
    app.accounts().end_session(by, by.session).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Sign out everywhere
///
/// Ends all your sessions, including the current one.
#[utoipa::path(
    delete, path = routes::SESSIONS_DELETE.path, tag = "accounts",
    responses((status = 204, description = "All sessions have ended")),
)]
async fn sign_out_everywhere(State(app): State<App>, caller: Caller) -> Result<StatusCode, Problem> {
    app.accounts().end_sessions(caller.account()?, false).await?;
    Ok(StatusCode::NO_CONTENT)
}

fn session_tokens_body(signed_in: SessionTokens) -> SessionTokensBody {
    SessionTokensBody {
        access_token: signed_in.access_token,
        refresh_token: signed_in.refresh_token,
        expires_at: format_timestamp(signed_in.claims.expires_ms),
        account_id: signed_in.claims.account.to_string(),
    }
}
