//! The Apple Wallet web service that devices call. Apple defines its paths, bodies and statuses, so it is not
//! in the OpenAPI document.
//!
//! These requests are routed to the node that sends the push notifications, so a notified phone never reads
//! from a node whose catalog does not have the change yet.

use axum::extract::{Path, State};
use axum::http::{HeaderMap, StatusCode, header};
use axum::response::{IntoResponse, Response};
use marquee_cluster::replica::Failure;
use marquee_http::extract::{Json, Query};
use marquee_http::routing::Routes;
use marquee_http::{App, routes};
use marquee_ledger::Order;
use marquee_services::NodeServices as _;
use marquee_services::orders::remote_records::RemoteRecords;
use marquee_services::problem::{Problem, kinds};
use marquee_services::tickets::wallets::use_cases::submit_wallet_command;
use marquee_services::tickets::wallets::{fetch_orders, pass_auth_token};
use marquee_state::wallets::{Command, Device, Outcome, PassId, RegistrationKey};
use marquee_views::tickets::apple_pass::{pkpass_response, usable_apple_provider, wallet_not_offered};
use serde::Deserialize;
use serde_json::json;
use subtle::ConstantTimeEq;

use super::ticket_not_found;

/// Maximum length of a device identifier or a push token.
const IDENTIFIER_BYTES_MAX: usize = 200;
const LOG_ENTRIES_MAX: usize = 5;
const LOG_ENTRY_CHARS_MAX: usize = 500;

pub(super) fn router(app: &App) -> Routes {
    Routes::new(app)
        .undocumented_api_route(&routes::APPLE_REGISTER, register_device)
        .undocumented_api_route(&routes::APPLE_UNREGISTER, unregister_device)
        .undocumented_api_route(&routes::APPLE_CHANGES, list_updated_passes)
        .undocumented_api_route(&routes::APPLE_PASS, read_latest_pass)
        .undocumented_api_route(&routes::APPLE_LOG, log_device_errors)
}

/// Path parameters: device identifier, pass type and pass id.
type RegistrationPath = Path<(String, String, String)>;

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct PushTokenBody {
    push_token: String,
}

async fn register_device(
    State(app): State<App>,
    path: RegistrationPath,
    headers: HeaderMap,
    Json(PushTokenBody { push_token }): Json<PushTokenBody>,
) -> Result<StatusCode, Problem> {
    let key = authorize_registration(&app, path, &headers).await?;
    // Validate strictly, because the token becomes part of a URL path at the push service.
    if !is_valid_identifier(&push_token, u8::is_ascii_hexdigit) {
        return Err(Problem::invalid(
            "/pushToken",
            &format!("must be 1 to {IDENTIFIER_BYTES_MAX} hexadecimal digits"),
        ));
    }
    Ok(match submit_wallet_command(&app, Command::Register { key, push_token }).await? {
        Outcome::Created => StatusCode::CREATED,
        Outcome::Noted => StatusCode::OK,
    })
}

async fn unregister_device(
    State(app): State<App>,
    path: RegistrationPath,
    headers: HeaderMap,
) -> Result<StatusCode, Problem> {
    let key = authorize_registration(&app, path, &headers).await?;
    submit_wallet_command(&app, Command::Unregister(vec![key])).await?;
    Ok(StatusCode::OK)
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct UpdatedSinceQuery {
    #[serde(default)]
    passes_updated_since: String,
}

/// Lists a device's changed passes. The device identifier is the only credential, which is safe because a
/// pass id grants no access.
async fn list_updated_passes(
    State(app): State<App>,
    Path((device, pass_type)): Path<(String, String)>,
    Query(since): Query<UpdatedSinceQuery>,
) -> Result<Response, Problem> {
    check_pass_type(&app, &pass_type)?;
    let passes = app.replica.snapshot()?.wallets().passes_on_device(&device).map_err(Failure::from)?;
    let latest = passes.iter().map(|(_pass, revision)| *revision).max().unwrap_or(0);
    // Ignore a `passesUpdatedSince` value newer than the latest revision, which can occur after a backup is
    // restored.
    let seen = since.passes_updated_since.parse().ok().filter(|seen| *seen <= latest).unwrap_or(0_u64);
    let changed: Vec<_> =
        passes.into_iter().filter_map(|(pass, revision)| (revision > seen).then_some(pass)).collect();
    if changed.is_empty() {
        return Ok(StatusCode::NO_CONTENT.into_response());
    }
    Ok(axum::Json(json!({"serialNumbers": changed, "lastUpdated": latest.to_string()})).into_response())
}

async fn read_latest_pass(
    State(app): State<App>,
    Path((pass_type, pass)): Path<(String, String)>,
    headers: HeaderMap,
) -> Result<Response, Problem> {
    let (id, order) = authenticate_pass(&app, &pass_type, &pass, &headers).await?;
    let records = RemoteRecords::fetch(&app.replica, &[order.id]).await?;
    let providers = app.outbox.providers();
    let apple = usable_apple_provider(&app, &providers.wallets).ok_or_else(wallet_not_offered)?;
    let pass = app.pass_composer().pass_with_records(&order, &records, &id)?.ok_or_else(ticket_not_found)?;
    pkpass_response(&app, apple, order.performance, &id, &pass).await
}

#[derive(Deserialize)]
struct DeviceLogBody {
    logs: Vec<String>,
}

/// Logs errors reported by devices. The route is unauthenticated, so it logs only at debug level.
async fn log_device_errors(
    State(app): State<App>,
    Json(complaints): Json<DeviceLogBody>,
) -> Result<StatusCode, Problem> {
    app.outbox.providers().wallets.apple.as_ref().ok_or_else(wallet_not_offered)?;
    for complaint in complaints.logs.iter().take(LOG_ENTRIES_MAX) {
        let words: String = complaint.chars().take(LOG_ENTRY_CHARS_MAX).collect();
        tracing::debug!(?words, "device reported an Apple Wallet pass error");
    }
    Ok(StatusCode::OK)
}

async fn authorize_registration(
    app: &App,
    Path((device, pass_type, pass)): RegistrationPath,
    headers: &HeaderMap,
) -> Result<RegistrationKey, Problem> {
    let (pass, order) = authenticate_pass(app, &pass_type, &pass, headers).await?;
    if !is_valid_identifier(&device, u8::is_ascii_graphic) {
        return Err(Problem::new(kinds::INVALID).detail("invalid device identifier"));
    }
    Ok(RegistrationKey { performance: order.performance, pass, device: Device::Apple(device) })
}

/// Verifies the pass's authentication token, and returns the pass id and its order.
async fn authenticate_pass(
    app: &App,
    pass_type: &str,
    pass: &str,
    headers: &HeaderMap,
) -> Result<(PassId, Order), Problem> {
    check_pass_type(app, pass_type)?;
    let shown =
        headers.get(header::AUTHORIZATION).and_then(|value| value.as_bytes().strip_prefix(b"ApplePass "));
    let is_proved = |id: &PassId| {
        pass_auth_token(&app.request_secret, id).as_bytes().ct_eq(shown.unwrap_or_default()).into()
    };
    let Some(id) = PassId::parse(pass).filter(is_proved) else {
        return Err(Problem::new(kinds::TOKEN_INVALID).detail("the token does not match the pass"));
    };
    let order =
        fetch_orders(&app.replica, vec![id.ticket.order()]).await?.pop().ok_or_else(ticket_not_found)?;
    Ok((id, order))
}

fn check_pass_type(app: &App, pass_type: &str) -> Result<(), Problem> {
    app.outbox
        .providers()
        .wallets
        .apple
        .as_ref()
        .filter(|apple| apple.pass_type() == pass_type)
        .map(drop)
        .ok_or_else(wallet_not_offered)
}

fn is_valid_identifier(text: &str, is_letter: fn(&u8) -> bool) -> bool {
    (1..=IDENTIFIER_BYTES_MAX).contains(&text.len()) && text.as_bytes().iter().all(is_letter)
}
