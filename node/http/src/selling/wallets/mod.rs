//! Tickets for Apple Wallet and Google Wallet. `pass_content` builds a pass's text; `apple_web_service`
//! serves Apple devices.

mod apple_web_service;
mod pass_content;

use axum::extract::State;
use axum::http::{HeaderMap, header};
use axum::response::{IntoResponse, Response};
use marquee_compile_once::compile_once;
use marquee_ledger::{PerformanceId, TicketId};
use marquee_services::selling::permissions::CallerCredentials;
use marquee_services::selling::wallets::{PassComposer, pass_auth_token, timestamp_from_ms};
use marquee_state::wallets::{Command, Device, Outcome, PassId, RegistrationKey, Wallets};
use marquee_texts::Language;
use marquee_wallets::{AppleWalletClient, Pass, WalletError};
use serde::Serialize;
use utoipa::ToSchema;

use crate::extract::{Caller, Id};
use crate::routing::Routes;
use crate::routing::erased_handler::routes;
use crate::{App, Problem, kinds, routes, selling::guest_tokens};

pub(crate) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api_route(&routes::TICKET_APPLE, routes!(download_apple_pass))
        .api_route(&routes::TICKET_GOOGLE, routes!(add_google_pass))
        .merge(apple_web_service::router(app))
}

/// Returns the Apple Wallet provider if it is configured and its certificate has not expired.
#[must_use]
pub fn apple_provider(app: &App) -> Option<&AppleWalletClient> {
    app.wallets.apple.as_ref().filter(|apple| timestamp_from_ms(app.now_ms()) < apple.expires_at())
}

/// Returns a ticket as a `.pkpass` download.
///
/// # Errors
/// `wallet-not-offered`; `unknown-ticket` unless the caller holds the ticket.
pub async fn apple_pass_response(
    app: &App,
    ticket: TicketId,
    asker: &CallerCredentials,
    language: Language,
) -> Result<Response, Problem> {
    let apple = apple_provider(app).ok_or_else(wallet_not_offered)?;
    let (_performance, id, pass) = build_pass(app, ticket, asker, language).await?;
    pkpass_response(app, apple, &id, &pass)
}

/// Uploads a ticket to Google Wallet and returns the URL that saves it to a wallet.
///
/// # Errors
/// The errors of [`apple_pass_response`], and `wallet-failed`.
#[compile_once]
pub async fn create_google_link(
    app: &App,
    ticket: TicketId,
    asker: &CallerCredentials,
    language: Language,
) -> Result<String, Problem> {
    let google = app.wallets.google.as_ref().ok_or_else(wallet_not_offered)?;
    let (performance, id, pass) = build_pass(app, ticket, asker, language).await?;
    let now = timestamp_from_ms(app.now_ms());
    let failed = |error: WalletError| {
        tracing::warn!(%ticket, %error, "failed to upload a pass to Google Wallet");
        Problem::new(kinds::WALLET_FAILED)
    };
    google.write_class(&pass.occasion, now).await.map_err(failed)?;
    let written = google.write_new_object(&pass, now).await;
    // Register the pass after the uploads, even if the last one appears to have failed. An upload may have
    // overwritten a newer update at Google, and registering schedules that update again.
    let key = RegistrationKey { performance, pass: id, device: Device::Google };
    submit_command(app, Command::Register { key, push_token: String::new() }).await?;
    written.and_then(|()| google.save_link(&pass, now)).map_err(failed)
}

/// Download a ticket for Apple Wallet
///
/// For the ticket's holder. Returns a signed pass in the language of `Accept-Language`. The pass updates when
/// the performance changes, and becomes void when the ticket is cancelled or a transfer starts.
#[utoipa::path(
    get, operation_id = "apple_pass", path = routes::TICKET_APPLE.path, tag = "selling",
    params(
        ("id" = String, Path, description = "The ticket"),
        ("x-order-token" = Option<String>, Header, description = "A guest's order token"),
        ("x-ticket-token" = Option<String>, Header, description = "A guest's ticket token"),
    ),
    responses((status = 200, description = "The pass", content_type = "application/vnd.apple.pkpass")),
)]
async fn download_apple_pass(
    State(app): State<App>,
    Id(id): Id<TicketId>,
    caller: Caller,
    headers: HeaderMap,
) -> Result<Response, Problem> {
    apple_pass_response(
        &app,
        id,
        &guest_tokens::caller_credentials(&caller, &headers),
        Language::negotiate(&headers, None),
    )
    .await
}

/// A link that saves a pass to Google Wallet.
#[derive(Serialize, ToSchema)]
struct WalletLink {
    /// A Google URL. The first person to open it gets the pass.
    url: String,
}

/// Add a ticket to Google Wallet
///
/// For the ticket's holder. Uploads the ticket to Google in the language of `Accept-Language`. Repeating the
/// request returns a link to the same pass.
#[utoipa::path(
    post, operation_id = "google_pass", path = routes::TICKET_GOOGLE.path, tag = "selling",
    params(
        ("id" = String, Path, description = "The ticket"),
        ("x-order-token" = Option<String>, Header, description = "A guest's order token"),
        ("x-ticket-token" = Option<String>, Header, description = "A guest's ticket token"),
    ),
    responses((status = 200, description = "The link", body = WalletLink)),
)]
async fn add_google_pass(
    State(app): State<App>,
    Id(id): Id<TicketId>,
    caller: Caller,
    headers: HeaderMap,
) -> Result<axum::Json<WalletLink>, Problem> {
    let url = create_google_link(
        &app,
        id,
        &guest_tokens::caller_credentials(&caller, &headers),
        Language::negotiate(&headers, None),
    )
    .await?;
    Ok(axum::Json(WalletLink { url }))
}

/// Builds the wallet pass for the ticket's current code, if the caller may see that code. The pass is built
/// here because the venue's leader may be a box office without wallet keys; only the order is fetched from
/// the leader.
async fn build_pass(
    app: &App,
    ticket: TicketId,
    asker: &CallerCredentials,
    language: Language,
) -> Result<(PerformanceId, PassId, Pass), Problem> {
    let found = app.replica.context().orders(app.replica.id(), &[ticket.order()]).await?.pop();
    let ((order, _receipt), index) = found.zip(ticket.index()).ok_or_else(ticket_not_found)?;
    let performance = app.selling.performance(order.performance).ok_or_else(ticket_not_found)?;
    app.selling.ticket_code(&order, index, &performance, asker).ok_or_else(ticket_not_found)?;
    let id = PassId {
        ticket,
        serial: order.tickets[usize::from(index)].serial,
        language: language.tag().to_owned(),
    };
    let pass = app.pass(&order, &id)?.ok_or_else(ticket_not_found)?;
    Ok((order.performance, id, pass))
}

fn pkpass_response(
    app: &App,
    apple: &AppleWalletClient,
    id: &PassId,
    pass: &Pass,
) -> Result<Response, Problem> {
    let now = timestamp_from_ms(app.now_ms());
    let bytes = apple.pkpass(
        pass,
        apple_web_service::WEB_SERVICE_PATH,
        &pass_auth_token(&app.request_secret, id),
        now,
    );
    // Apple Wallet requires this header. `If-Modified-Since` is ignored, because a pass can change twice in
    // one second.
    let modified = now.strftime("%a, %d %b %Y %H:%M:%S GMT").to_string();
    let headers = [
        (header::CONTENT_TYPE, "application/vnd.apple.pkpass"),
        (header::CONTENT_DISPOSITION, "attachment; filename=\"marquee-ticket.pkpass\""),
        (header::CACHE_CONTROL, "private, no-store"),
        (header::LAST_MODIFIED, &modified),
    ];
    Ok((headers, bytes.map_err(|error| Problem::internal(&error))?).into_response())
}

async fn submit_command(app: &App, command: Command) -> Result<Outcome, Problem> {
    let decision = app.replica.submit::<Wallets>(None, command).await?;
    decision.map_err(|refusal| Problem::new(kinds::INVALID).detail(refusal.to_string()))
}

fn wallet_not_offered() -> Problem {
    Problem::new(kinds::WALLET_NOT_OFFERED)
}

fn ticket_not_found() -> Problem {
    Problem::not_found("ticket")
}
