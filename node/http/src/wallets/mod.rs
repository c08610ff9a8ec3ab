//! Tickets for Apple Wallet and Google Wallet. `composing` builds a pass's text; `devices` serves Apple
//! devices.

mod composing;
mod devices;

use axum::extract::State;
use axum::http::{HeaderMap, header};
use axum::response::{IntoResponse, Response};
use marquee_ledger::{PerformanceId, TicketId};
use marquee_services::selling::rights::Asker;
use marquee_services::wallets::{Composer, timestamp, token};
use marquee_state::wallets::{Command, Device, Outcome, PassId, RegistrationKey, Wallets};
use marquee_texts::Language;
use marquee_wallets::{Apple, Pass, WalletError};
use serde::Serialize;
use utoipa::ToSchema;
use utoipa_axum::routes;

use super::extract::{Caller, Id};
use super::routing::Routes;
use super::{App, Problem, kinds, routes, tokens};

pub(crate) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api(&routes::TICKET_APPLE, routes!(apple_pass))
        .api(&routes::TICKET_GOOGLE, routes!(google_pass))
        .merge(devices::router(app))
}

/// Returns the Apple Wallet provider if it is configured and its certificate has not expired.
#[must_use]
pub fn apple(app: &App) -> Option<&Apple> {
    app.wallets.apple.as_ref().filter(|apple| timestamp(app.now_ms()) < apple.expires_at())
}

/// Returns a ticket as a `.pkpass` download.
///
/// # Errors
/// `wallet-not-offered`; `unknown-ticket` unless the caller holds the ticket.
pub async fn pkpass(
    app: &App,
    ticket: TicketId,
    asker: &Asker,
    language: Language,
) -> Result<Response, Problem> {
    let apple = apple(app).ok_or_else(not_offered)?;
    let (_performance, id, pass) = issued(app, ticket, asker, language).await?;
    packed(app, apple, &id, &pass)
}

/// Uploads a ticket to Google Wallet and returns the URL that saves it to a wallet.
///
/// # Errors
/// The errors of [`pkpass`], and `wallet-failed`.
pub async fn google_link(
    app: &App,
    ticket: TicketId,
    asker: &Asker,
    language: Language,
) -> Result<String, Problem> {
    let google = app.wallets.google.as_ref().ok_or_else(not_offered)?;
    let (performance, id, pass) = issued(app, ticket, asker, language).await?;
    let now = timestamp(app.now_ms());
    let failed = |error: WalletError| {
        tracing::warn!(%ticket, %error, "failed to upload a pass to Google Wallet");
        Problem::new(kinds::WALLET_FAILED)
    };
    google.write_class(&pass.occasion, now).await.map_err(failed)?;
    let written = google.write_object(&pass, now).await;
    // Register the pass after the uploads, even if the last one appears to have failed. An upload may have
    // overwritten a newer update at Google, and registering schedules that update again.
    let key = RegistrationKey { performance, pass: id, device: Device::Google };
    ask(app, Command::Register { key, push_token: String::new() }).await?;
    written.and_then(|()| google.link(&pass, now)).map_err(failed)
}

/// Download a ticket for Apple Wallet
///
/// For the ticket's holder. Returns a signed pass in the language of `Accept-Language`. The pass updates when
/// the performance changes, and becomes void when the ticket is cancelled or a transfer starts.
#[utoipa::path(
    get, path = routes::TICKET_APPLE.path, tag = "selling",
    params(
        ("id" = String, Path, description = "The ticket"),
        ("x-order-token" = Option<String>, Header, description = "A guest's order token"),
        ("x-ticket-token" = Option<String>, Header, description = "A guest's ticket token"),
    ),
    responses((status = 200, description = "The pass", content_type = "application/vnd.apple.pkpass")),
)]
async fn apple_pass(
    State(app): State<App>,
    Id(id): Id<TicketId>,
    caller: Caller,
    headers: HeaderMap,
) -> Result<Response, Problem> {
    pkpass(&app, id, &tokens::asker(&caller, &headers), Language::of_visit(&headers, None)).await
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
    post, path = routes::TICKET_GOOGLE.path, tag = "selling",
    params(
        ("id" = String, Path, description = "The ticket"),
        ("x-order-token" = Option<String>, Header, description = "A guest's order token"),
        ("x-ticket-token" = Option<String>, Header, description = "A guest's ticket token"),
    ),
    responses((status = 200, description = "The link", body = WalletLink)),
)]
async fn google_pass(
    State(app): State<App>,
    Id(id): Id<TicketId>,
    caller: Caller,
    headers: HeaderMap,
) -> Result<axum::Json<WalletLink>, Problem> {
    let url =
        google_link(&app, id, &tokens::asker(&caller, &headers), Language::of_visit(&headers, None)).await?;
    Ok(axum::Json(WalletLink { url }))
}

/// Builds the wallet pass for the ticket's current code, if the caller may see that code. The pass is built
/// here because the venue's leader may be a box office without wallet keys; only the order is fetched from
/// the leader.
async fn issued(
    app: &App,
    ticket: TicketId,
    asker: &Asker,
    language: Language,
) -> Result<(PerformanceId, PassId, Pass), Problem> {
    let found = app.replica.context().orders(app.replica.id(), &[ticket.order()]).await?.pop();
    let ((order, _receipt), index) = found.zip(ticket.index()).ok_or_else(unknown)?;
    let performance = app.selling.performance(order.performance).ok_or_else(unknown)?;
    app.selling.code(&order, index, &performance, asker).ok_or_else(unknown)?;
    let id = PassId {
        ticket,
        serial: order.tickets[usize::from(index)].serial,
        language: language.tag().to_owned(),
    };
    let pass = app.pass(&order, &id)?.ok_or_else(unknown)?;
    Ok((order.performance, id, pass))
}

fn packed(app: &App, apple: &Apple, id: &PassId, pass: &Pass) -> Result<Response, Problem> {
    let now = timestamp(app.now_ms());
    let bytes = apple.pkpass(pass, devices::ROOT, &token(&app.request_secret, id), now);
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

async fn ask(app: &App, command: Command) -> Result<Outcome, Problem> {
    let decision = app.replica.ask::<Wallets>(None, command).await?;
    decision.map_err(|refusal| Problem::new(kinds::INVALID).detail(refusal.to_string()))
}

fn not_offered() -> Problem {
    Problem::new(kinds::WALLET_NOT_OFFERED)
}

fn unknown() -> Problem {
    Problem::not_found("ticket")
}
